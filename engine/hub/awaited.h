/*
 * Lists of waiting children, one for each id that some of them wait for (after.h). So a change of a
 * child costs one lookup, however many others are waited for.
 *
 * A child leaves its list by cds_list_del. A list that is empty then stays until it is taken, at
 * the latest in the next round. Only for the hub's actor.
 */
#ifndef PH_ENGINE_HUB_AWAITED_H
#define PH_ENGINE_HUB_AWAITED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <urcu/list.h>

struct ph_awaited;

struct ph_awaited *ph_awaited_create(uint64_t secret); /* that of table.h */
void ph_awaited_destroy(struct ph_awaited *);          /* touches no child; NULL is fine */
bool ph_awaited_is_empty(const struct ph_awaited *);

/* The list for that id, which is made if there is none. */
struct cds_list_head *ph_awaited_open(struct ph_awaited *, const char *id, size_t length);
/* Moves the children that wait for that id to the end of `into`. */
void ph_awaited_take(struct ph_awaited *, const char *id, size_t length,
                     struct cds_list_head *into);

/* A round takes all lists that exist at its beginning, one with each call. */
void ph_awaited_begin_round(struct ph_awaited *);
void ph_awaited_take_next(struct ph_awaited *, struct cds_list_head *into); /* only in a round */
bool ph_awaited_is_in_round(const struct ph_awaited *);

#endif
