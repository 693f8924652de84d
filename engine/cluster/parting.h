/*
 * The last messages of an instance that has ended here, while its child is still wanted.
 *
 * Other threads put messages into a mailbox within a read section, so one may arrive after the
 * route was closed or the child removed. The child is therefore kept for a grace period. Then its
 * mailbox is collected, and only then other messages are sent on.
 *
 * While only few children move, each asks for its grace period when its state is sent. Mostly that
 * is over before the target answers, and the child need not be kept.
 *
 * A node that only lacks its lease may have it back before any node counts as lost, and then no
 * message may be lost either. So the children that such a fence kills are *held* with their
 * mailboxes. Once a node or a session is lost their messages fail, since other instances may be
 * handling newer ones.
 *
 * One grace period runs at a time. Part of a hub's cluster half: only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_PARTING_H
#define PH_ENGINE_CLUSTER_PARTING_H

#include <stdbool.h>
#include <stdint.h>

struct ph_child;
struct ph_entry;
struct ph_hub;

/* What becomes of the messages of the children that the last fence has killed. */
enum ph_hold { PH_HOLD_PASSED, PH_HOLD_WAITS, PH_HOLD_FAILED };

struct ph_parting {
    struct ph_child *present, *next; /* kept for the last grace period that began; for the next */
    uint64_t begun, ended, asked;    /* numbers of grace periods */
    struct ph_child *held;
    enum ph_hold hold;
    uint64_t hold_until_ms;
};

void ph_parting_begin_grace(struct ph_hub *); /* at the end of a step, if one is needed */
void ph_parting_end_grace(struct ph_parting *);

/* Returns the number of a grace period after which nobody sends to the child; 0: there is none. */
uint64_t ph_parting_prepare(struct ph_hub *, struct ph_child *);
/* The child is about to be removed, and its route has stayed closed since ph_parting_prepare.
 * Spares it another grace period if possible. */
void ph_parting_drain(struct ph_hub *, struct ph_child *, uint64_t grace);
/* The child is being removed. Returns true if it is kept, and released by ph_parting_work. */
bool ph_parting_keep(struct ph_hub *, struct ph_entry *, struct ph_child *);

/* A fence begins. `holds`: its only reason is that the lease has ended. */
void ph_parting_fence(struct ph_hub *, bool holds);
/* Ends the hold when the fence has ended, or after dead-after. Plans the next review. */
void ph_parting_review(struct ph_hub *);

static inline bool ph_parting_holds(const struct ph_parting *parting)
{
    return parting->hold == PH_HOLD_WAITS;
}

/* The messages that are held fail. */
static inline void ph_parting_give_up(struct ph_parting *parting)
{
    if (ph_parting_holds(parting))
        parting->hold = PH_HOLD_FAILED;
}

static inline bool ph_parting_is_due(const struct ph_parting *parting)
{
    return parting->present && parting->ended == parting->begun;
}

static inline bool ph_parting_has_work(const struct ph_parting *parting)
{
    return ph_parting_is_due(parting) || (parting->held && !ph_parting_holds(parting));
}

void ph_parting_work(struct ph_hub *); /* collects a slice of the mailboxes */
void ph_parting_fini(struct ph_hub *);

#endif
