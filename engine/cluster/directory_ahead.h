/*
 * Many entries at a time. Each one is several cache misses away, so they are found together, and
 * the memory loads the next ones while the present one is handled. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_DIRECTORY_AHEAD_H
#define PH_ENGINE_CLUSTER_DIRECTORY_AHEAD_H

#include <urcu/list.h>

#include "engine/child/report.h"
#include "engine/cluster/directory.h"

/* The caller fills in the ids. Valid until the end of the step. */
struct ph_entries_ahead {
    struct ph_ahead ids;
    struct ph_entry *entries[PH_AHEAD_MAX]; /* NULL: not found yet */
};

void ph_directory_find_many(const struct ph_directory *, struct ph_entries_ahead *);

/* The entry of one of these ids, or NULL. To be asked in their order. */
struct ph_entry *ph_entries_next(const struct ph_directory *, const struct ph_entries_ahead *,
                                 size_t at);
/* The same, but an entry is made if there is none. NULL: the directory is full. */
struct ph_entry *ph_entries_make_next(struct ph_directory *, const struct ph_entries_ahead *,
                                      size_t at);

/* Before the entry at that place is handled: loads later ones, and what nearer ones refer to. */
void ph_entries_prefetch(struct ph_entry *const *entries, size_t at, size_t count);
/* The same before a report is handled, after ph_super_prefetch has loaded the entries. */
void ph_entries_prefetch_reported(const struct ph_plain_reports *, size_t at);
/* The same before the first move of that list is handled. */
void ph_entries_prefetch_ready(const struct cds_list_head *ready);

#endif
