/*
 * A route decides how the messages of this node reach a child: straight into its mailbox, or
 * through the hub. After a move some messages still have to go through the hub. New ones must then
 * do the same, or they would overtake the older ones.
 *
 * The lower half counts the messages that go through the hub and have not arrived. Its three
 * highest bits are flags, which send all new messages through the hub. The upper half is a key that
 * is never used again. By it a message for this child is not taken for one of a later child with
 * the same id.
 */
#ifndef PH_ENGINE_CHILD_ROUTE_H
#define PH_ENGINE_CHILD_ROUTE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define PH_ROUTE_CLOSED UINT64_C(0x80000000)
#define PH_ROUTE_DRAINED UINT64_C(0x40000000) /* closed for good, and the mailbox stays empty */
/* The child is being stopped, and does not restart, or hangs. */
#define PH_ROUTE_ENDING UINT64_C(0x20000000)

static inline uint32_t ph_route_key(_Atomic uint64_t *route)
{
    return (uint32_t)(atomic_load_explicit(route, memory_order_relaxed) >> 32);
}

static inline bool ph_route_is_open(_Atomic uint64_t *route)
{
    /* Acquire: earlier messages are in the mailbox already. */
    return !(uint32_t)atomic_load_explicit(route, memory_order_acquire);
}

static inline bool ph_route_is_closed(_Atomic uint64_t *route)
{
    return atomic_load_explicit(route, memory_order_relaxed) & PH_ROUTE_CLOSED;
}

/* Does the child take no more messages? Behind a closed route that is for the hub to decide. */
static inline bool ph_route_refuses(_Atomic uint64_t *route)
{
    return (atomic_load_explicit(route, memory_order_relaxed) &
            (PH_ROUTE_ENDING | PH_ROUTE_CLOSED)) == PH_ROUTE_ENDING;
}

/* Any thread: returns 0 if a message may go straight into the mailbox. Otherwise the message is
 * counted, and its event must contain the key that is returned. */
static inline uint32_t ph_route_enter(_Atomic uint64_t *route)
{
    if (ph_route_is_open(route))
        return 0;
    return (uint32_t)(atomic_fetch_add_explicit(route, 1, memory_order_relaxed) >> 32);
}

/* A counted message has arrived. */
static inline void ph_route_leave(_Atomic uint64_t *route, uint32_t key)
{
    /* Release: a thread that finds the route open also finds this message in the mailbox. */
    if (key == ph_route_key(route))
        atomic_fetch_sub_explicit(route, 1, memory_order_release);
}

#endif
