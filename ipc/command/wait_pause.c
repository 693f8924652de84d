/* See wait_pause.h. */
#include "ipc/command/wait_pause.h"

enum {
    SHARES = 6,
    WAITS_PER_MS = 8, /* waking up costs time, too: so many waits make the pause 1 ms longer */
    MS_NS = 1000000,
};

static uint64_t less_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns the end of the booking. Relaxed: the clock only influences pauses. */
static uint64_t book(_Atomic uint64_t *booked_ns, uint64_t began_ns, uint64_t ended_ns)
{
    uint64_t before_ns = atomic_load_explicit(booked_ns, memory_order_relaxed), until_ns;
    do {
        uint64_t from_ns = before_ns > began_ns ? before_ns : began_ns;
        until_ns = less_of(from_ns + SHARES * (ended_ns - began_ns),
                           ended_ns + (uint64_t)PH_WAIT_PAUSE_MAX_MS * MS_NS);
    } while (!atomic_compare_exchange_weak_explicit(booked_ns, &before_ns, until_ns,
                                                    memory_order_relaxed, memory_order_relaxed));
    return until_ns;
}

uint64_t ph_wait_pause_ms(_Atomic uint64_t *booked_ns, unsigned waits, uint64_t began_ns,
                          uint64_t ended_ns)
{
    /* A cheap wait does not queue behind costly ones: it pauses at most as if all were like it. */
    uint64_t pause_ns = less_of(book(booked_ns, began_ns, ended_ns) - ended_ns,
                                (uint64_t)SHARES * waits * (ended_ns - began_ns));
    return less_of(1 + waits / WAITS_PER_MS + pause_ns / MS_NS, PH_WAIT_PAUSE_MAX_MS);
}
