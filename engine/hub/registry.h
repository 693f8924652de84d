/*
 * The registry of a hub: a hash table from child ids to children (engine/base/table.h).
 *
 * A hub that spans nodes has the entries of its directory in the same table. An id that has an
 * entry leads to it, and the entry to the child. So a child comes and goes by one store, without a
 * hash or a change of the table.
 *
 * The hub's actor writes, within a step. Any thread may read within a read section, and never
 * waits. A child is published once and removed once. In between its id, host and kind are constant,
 * and only the atomic fields of struct ph_child change. Removed children are freed in
 * batches, each after one grace period.
 */
#ifndef PH_ENGINE_HUB_REGISTRY_H
#define PH_ENGINE_HUB_REGISTRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/table.h"
#include "engine/child/child.h"

struct ph_registry;

struct ph_registry *ph_registry_create(uint64_t secret);

/* The memory for its children, see struct ph_child_host. */
struct ph_slabs *ph_registry_slabs(const struct ph_registry *);

/* Frees the registry and the children in it. Nobody may use it any more. */
void ph_registry_destroy(struct ph_registry *);

/* Any thread, in a read section: the child with that id, or NULL. */
struct ph_child *ph_registry_find_rcu(const struct ph_registry *, const char *id, size_t length);

/* The same for children that have ended and are remembered (past.h), which the other functions
 * skip. */
struct ph_child *ph_registry_find_past_rcu(const struct ph_registry *, const char *id,
                                           size_t length);
void ph_registry_each_past_rcu(const struct ph_registry *, bool (*fn)(void *arg, struct ph_child *),
                               void *arg);

/* Any thread, in a read section: calls `fn` for each child, in no particular order, until it
 * returns false. Children that are added or removed meanwhile may be missed. */
void ph_registry_each_rcu(const struct ph_registry *, bool (*fn)(void *arg, struct ph_child *),
                          void *arg);

/* Hub's actor: the same for one part of the children, see ph_table_each_part. Returns false after
 * the last part. */
bool ph_registry_each_part(const struct ph_registry *, uint64_t *position,
                           bool (*fn)(void *arg, struct ph_child *), void *arg);

/* Hub's actor, in a step: adds a child. PH_EEXISTS if the id is taken; the caller then keeps the
 * child. */
PH_MUST_CHECK int ph_registry_publish(struct ph_registry *, struct ph_child *);

/* The same two for the hub's actor, with the place of the id in the table. */
struct ph_child *ph_registry_find_at(struct ph_table_place);
PH_MUST_CHECK int ph_registry_publish_at(struct ph_registry *, struct ph_table_place,
                                         struct ph_child *);

/* Hub's actor, in a step: removes a child. Other threads may still read it until the grace period
 * that ph_registry_reclaim starts has ended. Then the `fini` of its kind is called. */
void ph_registry_retract(struct ph_registry *, struct ph_child *);
/* The same in two steps: after ph_registry_remove nobody finds the child, after ph_registry_release
 * it may be freed. */
void ph_registry_remove(struct ph_registry *, struct ph_child *);
void ph_registry_release(struct ph_registry *, struct ph_child *);

/* Hub's actor: frees all children that were released since the last call, after a grace period.
 * Costs nothing if there are none. */
void ph_registry_reclaim(struct ph_registry *);

/* Hub's actor: these ids will be looked up soon, here or in the directory. */
void ph_registry_prefetch(const struct ph_registry *, struct ph_ahead *);

/* ---- For the directory ----------------------------------------------------------------------- */

/* The last fields of an entry, which are all that the registry knows of it. */
struct ph_entry_end {
    _Atomic ph_ref published; /* the child with that id, also a remembered one */
    bool is_entry;            /* true; a child has false at this place before its id */
    uint8_t id_length;
    char id[];
};

static inline bool ph_key_is_entry(const char *key)
{
    return key[-2];
}

/* For lookups and walks. */
const struct ph_table *ph_registry_table(const struct ph_registry *);

/* Hub's actor: adds an entry, by the key within it, at a place that has none. A child that is there
 * stays published, and so it does when its entry is removed. */
void ph_registry_add_entry(struct ph_registry *, struct ph_table_place, const struct ph_entry *,
                           char *key);
void ph_registry_remove_entry(struct ph_registry *, const char *key);

/* For tests: writes outside of a step are counted. There must be none. */
void ph_registry_open(struct ph_registry *);  /* begin of a step */
void ph_registry_close(struct ph_registry *); /* end of a step */
uint64_t ph_registry_stray_writes(const struct ph_registry *);

#endif
