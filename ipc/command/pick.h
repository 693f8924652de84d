/*
 * Picks the children of a list: those that a target selects, sorted by a field, from `offset` on
 * and at most `limit`.
 *
 * With a limit, only the best offset + limit children so far are kept, in a heap. So one page of a
 * million children needs one pass and no full sort. The result has only ids. The caller reads the
 * rows afterwards, and skips children that no longer exist. Only for one thread.
 */
#ifndef PH_IPC_COMMAND_PICK_H
#define PH_IPC_COMMAND_PICK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ipc/command/target.h"

struct ph_pick_entry {
    uint64_t number; /* value of the field if it is a number */
    char *text;      /* value if it is a text, in natural order */
    char *id;
    unsigned tier; /* a lower one comes first, whatever the values are */
};

struct ph_pick {
    const char *field; /* NULL: sort by id */
    bool descending;
    struct ph_pick_entry *entries;
    size_t count, capacity;
    size_t keep;    /* offset + limit; SIZE_MAX: all */
    uint64_t total; /* number of selected children */
};

/* `field` is a field of ph_child_resolver, or NULL. `limit` 0: no limit. */
void ph_pick_run(struct ph_pick *, const struct ph_target *, const char *field, bool descending,
                 uint64_t offset, uint64_t limit);
void ph_pick_fini(struct ph_pick *);

/* The steps of ph_pick_run, for children and values that come from elsewhere. Both are copied. */
void ph_pick_init(struct ph_pick *, const char *field, bool descending, uint64_t offset,
                  uint64_t limit);
void ph_pick_offer(struct ph_pick *, const char *id, const struct ph_value *, unsigned tier);
void ph_pick_sort(struct ph_pick *);

#endif
