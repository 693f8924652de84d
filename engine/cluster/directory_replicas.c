/* The list of an entry's replicas, as their nodes report them. Readers may be in it, so a record is
 * replaced, never changed. See replica_list.h. */
#include "engine/base/slab.h"
#include "engine/base/tsan.h"
#include "engine/cluster/directory_inside.h"

static void count(struct ph_directory *directory, uint16_t member, int change)
{
    directory->replicas[member] += (uint64_t)change;
}

uint64_t ph_directory_replicas(const struct ph_directory *directory, uint16_t member)
{
    return directory->replicas[member];
}

/* Replaces the record in its place, so that a reader meets the old or the new one. `known` or
 * `next` may be NULL. */
static void replace(struct ph_directory *directory, struct ph_entry *entry,
                    struct ph_replica *known, struct ph_replica *next)
{
    _Atomic ph_ref *link = &ph_entry_edit_more(entry)->replicas;
    for (struct ph_replica *at; (at = ph_ref_load(link)) != known;)
        link = &at->next;
    struct ph_replica *rest = known ? ph_replica_next_rcu(known) : NULL;
    if (next) {
        atomic_init(&next->next, ph_ref_of(rest));
        PH_TSAN_RELEASE(next);
    }
    ph_ref_publish(link, next ? next : rest);
    count(directory, next ? next->member : known->member, (next != NULL) - (known != NULL));
    ph_directory_discard(directory, known, ph_slab_free);
}

static bool is_same(const struct ph_replica_report *a, const struct ph_replica_report *b)
{
    return a->state == b->state && a->passive == b->passive && a->cold == b->cold &&
           a->pid == b->pid && a->instance == b->instance && a->restarts == b->restarts &&
           a->obeys == b->obeys;
}

bool ph_directory_note_replica(struct ph_directory *directory, struct ph_entry *entry,
                               uint16_t member, const struct ph_replica_report *report)
{
    struct ph_replica *known = ph_entry_replica_rcu(entry, member), *next = NULL;
    if (known && report && is_same(&known->report, report)) {
        known->round = directory->round[member];
        return false;
    }
    if (!known && !report)
        return false;
    if (report) {
        next = ph_slab_alloc(directory->slabs, sizeof *next);
        next->round = directory->round[member];
        next->member = member;
        next->report = *report;
    }
    replace(directory, entry, known, next);
    if (member == 0)
        ph_directory_log_change(directory, entry, ph_entry_placement(entry, 0));
    return true;
}

void ph_directory_drop_replicas(struct ph_directory *directory, struct ph_entry *entry)
{
    for (struct ph_replica *at = ph_entry_first_replica_rcu(entry), *next; at; at = next) {
        next = ph_replica_next_rcu(at);
        if (at->round < directory->valid_from[at->member])
            replace(directory, entry, at, NULL);
    }
}

void ph_directory_forget_replicas(struct ph_directory *directory, struct ph_entry *entry)
{
    while (ph_entry_first_replica_rcu(entry))
        replace(directory, entry, ph_entry_first_replica_rcu(entry), NULL);
}
