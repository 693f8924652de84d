/* The replicas of an entry, as their nodes report them (replicas.h). Part of the directory. */
#ifndef PH_ENGINE_CLUSTER_REPLICA_LIST_H
#define PH_ENGINE_CLUSTER_REPLICA_LIST_H

#include "engine/cluster/entry.h"

struct ph_directory;

/* Any thread, in a read section. Those of members outside the view are in the list, too. */
static inline struct ph_replica *ph_entry_first_replica_rcu(const struct ph_entry *entry)
{
    return ph_rcu_load(&ph_entry_rare(entry)->replicas);
}

static inline struct ph_replica *ph_entry_replica_rcu(const struct ph_entry *entry, uint16_t member)
{
    struct ph_replica *replica = ph_entry_first_replica_rcu(entry);
    while (replica && replica->member != member)
        replica = ph_replica_next_rcu(replica);
    return replica;
}

/* ---- For the hub's actor --------------------------------------------------------------------- */

/* Notes the member's replica; NULL: it has none. For slot 0 it goes into the own log. Returns
 * whether anything has changed. */
bool ph_directory_note_replica(struct ph_directory *, struct ph_entry *, uint16_t member,
                               const struct ph_replica_report *);
/* Removes those whose round is void; all of them. */
void ph_directory_drop_replicas(struct ph_directory *, struct ph_entry *);
void ph_directory_forget_replicas(struct ph_directory *, struct ph_entry *);
uint64_t ph_directory_replicas(const struct ph_directory *, uint16_t member); /* on that member */

#endif
