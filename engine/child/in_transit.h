/*
 * The bytes of a hub's saved states that no target has confirmed yet, as its workers see them.
 *
 * The hub learns the size of a state only from the report, and may have ordered thousands of saves
 * by then. So the workers count the bytes as they are written, and begin no save once the limit is
 * passed. They report that (ph_kind_crowded), and the hub orders the save again when there is room.
 *
 * The hub sets the total anew before it orders saves, so an error does not last. That makes it a
 * hint, and all accesses relaxed.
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

/* In units. */
struct ph_in_transit {
    _Atomic uint64_t total;
    _Atomic uint64_t writing; /* of the saves that have not ended yet */
};

/* ---- The hub's actor ------------------------------------------------------------------------- */

static inline uint64_t ph_in_transit_writing(const struct ph_in_transit *transit)
{
    return atomic_load_explicit(&transit->writing, memory_order_relaxed) * PH_IN_TRANSIT_UNIT;
}

/* Before it orders a save: the bytes that were reported, and are still in transit. The limit is
 * passed at the latest when `room` more bytes have been written. */
static inline void ph_in_transit_set(struct ph_in_transit *transit, uint64_t bytes, uint64_t room)
{
    uint64_t total = bytes + ph_in_transit_writing(transit);
    if (room < PH_IN_TRANSIT_MAX && total < PH_IN_TRANSIT_MAX - room)
        total = PH_IN_TRANSIT_MAX - room;
    total /= PH_IN_TRANSIT_UNIT;
    if (atomic_load_explicit(&transit->total, memory_order_relaxed) != total)
        atomic_store_explicit(&transit->total, total, memory_order_relaxed);
}

/* ---- Workers --------------------------------------------------------------------------------- */

static inline bool ph_in_transit_is_full(const struct ph_in_transit *transit)
{
    return atomic_load_explicit(&transit->total, memory_order_relaxed) >
           PH_IN_TRANSIT_MAX / PH_IN_TRANSIT_UNIT;
}

/* A state is about to grow from one length to the other. */
static inline void ph_in_transit_add(struct ph_in_transit *transit, uint64_t from, uint64_t to)
{
    uint64_t units = to / PH_IN_TRANSIT_UNIT - from / PH_IN_TRANSIT_UNIT;
    if (!units)
        return;
    atomic_fetch_add_explicit(&transit->writing, units, memory_order_relaxed);
    atomic_fetch_add_explicit(&transit->total, units, memory_order_relaxed);
}

/* The save of a state of that length ends. A report has to follow, which wakes the hub. */
static inline void ph_in_transit_written(struct ph_in_transit *transit, uint64_t length)
{
    if (length >= PH_IN_TRANSIT_UNIT)
        atomic_fetch_sub_explicit(&transit->writing, length / PH_IN_TRANSIT_UNIT,
                                  memory_order_relaxed);
}

#endif
