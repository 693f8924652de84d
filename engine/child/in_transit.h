/*
 * The bytes of a hub's saved states that no target has confirmed yet, as its workers see them.
 *
 * The hub learns the size of a state only from the report, and may have ordered thousands of saves
 * by then. So the workers add to the count as states are written, and begin no save once the limit
 * is passed. They report that (ph_kind_crowded), and the hub orders the save again when there is
 * room.
 *
 * The hub overwrites the count with each order, so an error does not last. That makes it a hint,
 * and all accesses relaxed.
 */
#ifndef PH_ENGINE_CHILD_IN_TRANSIT_H
#define PH_ENGINE_CHILD_IN_TRANSIT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    PH_IN_TRANSIT_MAX = 64 * 1024 * 1024,
    PH_IN_TRANSIT_UNIT = 4096, /* less is not worth a write to a shared cache line */
};

struct ph_in_transit {
    _Atomic uint64_t units;
    _Atomic uint64_t last_bytes; /* of the state that was last added to, so far */
};

/* The hub's actor, before it orders a save. */
static inline void ph_in_transit_set(struct ph_in_transit *transit, uint64_t bytes)
{
    if (atomic_load_explicit(&transit->units, memory_order_relaxed) != bytes / PH_IN_TRANSIT_UNIT)
        atomic_store_explicit(&transit->units, bytes / PH_IN_TRANSIT_UNIT, memory_order_relaxed);
}

/* A state is about to grow from one length to the other. */
static inline void ph_in_transit_add(struct ph_in_transit *transit, uint64_t from, uint64_t to)
{
    uint64_t units = to / PH_IN_TRANSIT_UNIT - from / PH_IN_TRANSIT_UNIT;
    if (!units)
        return;
    atomic_store_explicit(&transit->last_bytes, to, memory_order_relaxed);
    atomic_fetch_add_explicit(&transit->units, units, memory_order_relaxed);
}

static inline uint64_t ph_in_transit_last(struct ph_in_transit *transit)
{
    return atomic_load_explicit(&transit->last_bytes, memory_order_relaxed);
}

static inline bool ph_in_transit_is_full(struct ph_in_transit *transit)
{
    return atomic_load_explicit(&transit->units, memory_order_relaxed) >
           PH_IN_TRANSIT_MAX / PH_IN_TRANSIT_UNIT;
}

#endif
