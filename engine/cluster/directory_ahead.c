/*
 * Children that are started by one request get their entries side by side, on each node, and are
 * mostly moved and stopped in that order, too. So the entry of the next id is first sought beside
 * the last one, which needs neither a hash nor a bucket of the table. See directory_ahead.h.
 */
#include "engine/cluster/directory_ahead.h"

#include "engine/base/table_find.h"
#include "engine/cluster/directory_inside.h"
#include "engine/cluster/move.h"
#include "engine/cluster/requests.h"
#include "engine/spec/spec.h"

enum {
    RUN_MIN = 8, /* after a shorter run of neighbours the table is asked for all other ids */
    FAR = 6,     /* distances at which an entry, its records and their records are loaded */
    NEAR = 4,
    NEXT = 2,
    NEIGHBOUR_BYTES = 2048, /* the same for entries that lie side by side */
};

/* ---- Loading ahead --------------------------------------------------------------------------- */

static void prefetch_records(const struct ph_entry *entry)
{
    ph_prefetch_bytes(ph_placement_next_rcu(&entry->room), sizeof entry->room);
    ph_prefetch_bytes(ph_entry_more(entry), sizeof(struct ph_more));
    ph_prefetch(ph_rcu_load(&entry->terms));
    if (entry->has_child)
        ph_child_prefetch(ph_entry_child(entry));
}

/* A spec that many children share is in the cache. */
static void prefetch_spec(const struct ph_terms *terms)
{
    if (terms->users != 1 || !terms->spec)
        return;
    ph_prefetch_bytes(terms->spec, PH_SPEC_HEAD_BYTES);
    ph_prefetch(&terms->spec->refs);
}

static void prefetch_replicas(const struct ph_entry *entry)
{
    ph_prefetch_bytes(ph_entry_first_replica_rcu(entry), sizeof(struct ph_replica));
    if (ph_entry_own_replica(entry))
        ph_child_prefetch(ph_entry_own_replica(entry));
    if (ph_entry_has_rare(entry)) /* as with `replica.stream` */
        ph_prefetch_bytes(ph_entry_rare(entry), sizeof(struct ph_rare));
}

static void prefetch_changes(const struct ph_entry *entry)
{
    prefetch_spec(ph_rcu_load(&entry->terms));
    ph_prefetch_bytes(ph_entry_more(entry)->pending, sizeof(struct ph_pending));
    ph_prefetch_bytes(ph_entry_move(entry), sizeof(struct ph_transfer));
    ph_prefetch_bytes(ph_entry_more(entry)->retained, PH_CACHE_LINE);
    if (ph_entry_first_replica_rcu(entry))
        prefetch_replicas(entry);
    if (entry->has_child)
        ph_prefetch_bytes(ph_entry_child(entry)->supervision, 2 * (size_t)PH_CACHE_LINE);
}

void ph_entries_prefetch(struct ph_entry *const *entries, size_t at, size_t count)
{
    if (at + FAR < count)
        ph_prefetch_bytes(entries[at + FAR], sizeof **entries);
    if (at + NEAR < count && entries[at + NEAR])
        prefetch_records(entries[at + NEAR]);
    if (at + NEXT < count && entries[at + NEXT])
        prefetch_changes(entries[at + NEXT]);
}

static const struct ph_entry *entry_of_report(const struct ph_plain_reports *reports, size_t at)
{
    const struct ph_child *child = at < reports->count ? reports->list[at].child : NULL;
    bool counts = child && atomic_load_explicit(&child->instance, memory_order_relaxed) ==
                               reports->list[at].instance;
    return counts ? ph_child_entry(child) : NULL;
}

void ph_entries_prefetch_reported(const struct ph_plain_reports *reports, size_t at)
{
    const struct ph_entry *near = entry_of_report(reports, at + NEAR);
    const struct ph_entry *next = entry_of_report(reports, at + NEXT);
    if (near)
        prefetch_records(near);
    if (next)
        prefetch_changes(next);
}

static const struct ph_transfer *after(const struct cds_list_head *list,
                                       const struct ph_transfer *move)
{
    return move && move->queued.next != list
               ? ph_container_of(move->queued.next, struct ph_transfer, queued)
               : NULL;
}

void ph_entries_prefetch_ready(const struct cds_list_head *ready)
{
    const struct ph_transfer *next =
        after(ready, ph_container_of(ready->next, struct ph_transfer, queued));
    const struct ph_transfer *near = after(ready, next);
    ph_prefetch_bytes(after(ready, near), sizeof *near);
    if (near)
        ph_prefetch_bytes(near->entry, sizeof *near->entry);
    if (next)
        prefetch_records(next->entry);
}

/* The first entries have none before them that would load them. */
static void prefetch_first(struct ph_entry *const *entries, size_t count)
{
    for (size_t at = 0; at < FAR && at < count; at++)
        ph_prefetch_bytes(entries[at], sizeof **entries);
    for (size_t at = 0; at < NEAR && at < count; at++)
        if (entries[at])
            prefetch_records(entries[at]);
    for (size_t at = 0; at < NEXT && at < count; at++)
        if (entries[at])
            prefetch_changes(entries[at]);
}

/* ---- Finding --------------------------------------------------------------------------------- */

static bool has_id(const struct ph_entry *entry, const struct ph_ahead *ids, size_t at)
{
    size_t length = ids->lengths[at];
    if (length >= 4 && length <= 8)
        return ph_key_has_words(entry->id, ids->ids[at], length, 4);
    if (length >= 8 && length <= 16)
        return ph_key_has_words(entry->id, ids->ids[at], length, 8);
    return entry->id_length == length && memcmp(entry->id, ids->ids[at], length) == 0;
}

/* NULL: the index is beyond either end. */
static struct ph_entry *entry_at(const struct ph_directory *directory, size_t index)
{
    return index < directory->all_count ? ph_deref(*ph_directory_slot(directory, index)) : NULL;
}

/* Takes the entries that follow the one at `first` in a direction, as long as they have the next
 * ids. Returns the place behind the last one. */
static size_t follow(const struct ph_directory *directory, struct ph_entries_ahead *ahead,
                     size_t first, size_t step)
{
    size_t index = ahead->entries[first]->index + step, at = first + 1;
    for (; at < ahead->ids.count; at++, index += step) {
        struct ph_entry *entry = entry_at(directory, index);
        if (!entry || !has_id(entry, &ahead->ids, at))
            break;
        ph_prefetch((const char *)entry + (ptrdiff_t)step * NEIGHBOUR_BYTES);
        ahead->entries[at] = entry;
    }
    return at;
}

/* Returns the place behind the run of neighbours that begins at `first`. A walk over all entries
 * goes backwards. */
static size_t find_run(const struct ph_directory *directory, struct ph_entries_ahead *ahead,
                       size_t first)
{
    const struct ph_ahead *ids = &ahead->ids;
    ahead->entries[first] = ph_directory_find_rcu(directory, ids->ids[first], ids->lengths[first]);
    if (!ahead->entries[first])
        return first;
    size_t end = follow(directory, ahead, first, 1);
    return end > first + 1 ? end : follow(directory, ahead, first, SIZE_MAX);
}

static void find_by_hash(const struct ph_directory *directory, struct ph_entries_ahead *ahead,
                         size_t first)
{
    struct ph_ahead *ids = &ahead->ids;
    ph_table_prefetch_rcu(directory->table, ids, first);
    for (size_t at = first; at < ids->count; at++)
        ph_prefetch(ids->likely[at]);
    for (size_t at = first; at < ids->count; at++)
        ahead->entries[at] =
            ids->likely[at] ? ph_entry_of_key(ph_table_seek_ahead(directory->table, ids, at).key)
                            : NULL;
}

void ph_directory_find_many(const struct ph_directory *directory, struct ph_entries_ahead *ahead)
{
    size_t found = 0, short_runs = 0;
    while (found < ahead->ids.count && short_runs < 2) {
        size_t end = find_run(directory, ahead, found);
        short_runs += end == found ? 2 : end - found < RUN_MIN;
        found = end;
    }
    find_by_hash(directory, ahead, found);
    prefetch_first(ahead->entries, ahead->ids.count);
}

struct ph_entry *ph_entries_next(const struct ph_directory *directory,
                                 const struct ph_entries_ahead *ahead, size_t at)
{
    ph_entries_prefetch(ahead->entries, at, ahead->ids.count);
    if (ahead->entries[at])
        return ahead->entries[at];
    return ph_entry_of_key(ph_table_seek_ahead(directory->table, &ahead->ids, at).key);
}

struct ph_entry *ph_entries_make_next(struct ph_directory *directory,
                                      const struct ph_entries_ahead *ahead, size_t at)
{
    ph_entries_prefetch(ahead->entries, at, ahead->ids.count);
    if (ahead->entries[at])
        return ahead->entries[at];
    struct ph_table_place place = ph_table_seek_ahead(directory->table, &ahead->ids, at);
    return ph_directory_make_at(directory, place, ahead->ids.ids[at], ahead->ids.lengths[at]);
}
