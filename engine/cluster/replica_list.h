/* The replicas of an entry, as their nodes report them (replicas.h). Part of the directory. */
#ifndef PH_ENGINE_CLUSTER_REPLICA_LIST_H
#define PH_ENGINE_CLUSTER_REPLICA_LIST_H

#include "engine/cluster/entry.h"

struct ph_directory;

/* Any thread, in a read section. Those of members outside the view are in the list, too. */
static inline struct ph_replica *ph_entry_first_replica_rcu(const struct ph_entry *entry)
{
    return ph_ref_load_rare(&ph_rcu_load(&entry->more)->replicas);
}

static inline struct ph_replica *ph_entry_replica_rcu(const struct ph_entry *entry, uint16_t member)
{
    struct ph_replica *replica = ph_entry_first_replica_rcu(entry);
    while (replica && replica->member != member)
        replica = ph_replica_next_rcu(replica);
    return replica;
}

/* ---- For the hub's actor --------------------------------------------------------------------- */

/* The replica on this node, or NULL. */
static inline struct ph_child *ph_entry_own_replica(const struct ph_entry *entry)
{
    return ph_entry_more(entry)->has_replica ? ph_deref(entry->own_published) : NULL;
}

/* Has any node one? That of this node may not be in the list yet. */
static inline bool ph_entry_has_replicas(const struct ph_entry *entry)
{
    const struct ph_more *more = ph_entry_more(entry);
    return more->has_replica || atomic_load_explicit(&more->replicas, memory_order_relaxed);
}

/* Has it neither replicas nor a rare record? */
static inline bool ph_entry_is_plain(const struct ph_entry *entry)
{
    return !ph_entry_has_rare(entry) && !ph_entry_has_replicas(entry);
}

/* Notes the member's replica; NULL: it has none. For slot 0 it goes into the own log. Returns
 * whether anything has changed. */
bool ph_directory_note_replica(struct ph_directory *, struct ph_entry *, uint16_t member,
                               const struct ph_replica_report *);
/* Removes those whose round is void; all of them. */
void ph_directory_drop_replicas(struct ph_directory *, struct ph_entry *);
void ph_directory_forget_replicas(struct ph_directory *, struct ph_entry *);
uint64_t ph_directory_replicas(const struct ph_directory *, uint16_t member); /* on that member */

#endif
