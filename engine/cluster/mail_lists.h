/*
 * Which children's mail (struct ph_mail) waits for something: a way, or a missing message. Each
 * child that has had a message from or to another node has a record, but few wait. Only those are
 * visited when the ways may have changed, in a *round* that takes several steps.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_MAIL_LISTS_H
#define PH_ENGINE_CLUSTER_MAIL_LISTS_H

#include <stdbool.h>
#include <stdint.h>
#include <urcu/list.h>

struct ph_mail;

struct ph_mail_place {
    struct cds_list_head link;
    bool waits; /* which list it is in */
};

struct ph_mail_lists {
    struct cds_list_head idle, waiting;
    uint32_t waiting_count;
    uint32_t round_left; /* so many from the front of `waiting` are still to be visited, at most */
};

void ph_mail_lists_init(struct ph_mail_lists *);
void ph_mail_lists_add(struct ph_mail_lists *, struct ph_mail *); /* as idle */
void ph_mail_lists_remove(struct ph_mail_lists *, struct ph_mail *);

bool ph_mail_waits(const struct ph_mail *);
/* Moves it to the right list. Must follow each change that can make it wait. */
void ph_mail_lists_file(struct ph_mail_lists *, struct ph_mail *);

/* A round visits all that wait now and still do at their turn. It replaces one under way. */
void ph_mail_lists_begin_round(struct ph_mail_lists *);
struct ph_mail *ph_mail_lists_visit(struct ph_mail_lists *); /* NULL: the round is over */

bool ph_mail_lists_hold_messages(const struct ph_mail_lists *); /* that wait for a way */

/* The one after that, or the first after NULL: first those that wait, then the idle ones. */
struct ph_mail *ph_mail_lists_next(const struct ph_mail_lists *, const struct ph_mail *);

#endif
