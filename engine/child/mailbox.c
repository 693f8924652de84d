/*
 * A sender first makes its message the last one, and then links it to the one before (Vyukov's
 * queue for many producers). An *end* has an address in its upper bits and a count in the others.
 * The counts wrap around; only their difference matters.
 */
#include "engine/child/mailbox.h"

#include <sched.h>

#include "engine/base/base.h"
#include "engine/base/limits.h"

enum {
    /* Linux gives a process no address beyond 48 bits unless it asks for one. */
    ADDRESS_SHIFT = 64 - 48,
    /* 19 bits: the count also has those that the alignment of a message leaves free. */
    COUNT_MASK = (_Alignof(struct ph_message_box) << ADDRESS_SHIFT) - 1,
    FORWARD_TRIES = 1000, /* attempts while a sender has not finished adding its message */
};

_Static_assert(2 * (int)PH_MAILBOX_MAX < (int)COUNT_MASK,
               "a full mailbox differs from an empty one");

static uint64_t end_of(const struct ph_message_box *box, uint64_t count)
{
    return (uint64_t)(uintptr_t)box << ADDRESS_SHIFT | (count & COUNT_MASK);
}

static struct ph_message_box *box_at(uint64_t end)
{
    return (struct ph_message_box *)(uintptr_t)((end & ~(uint64_t)COUNT_MASK) >> ADDRESS_SHIFT);
}

/* Acquire, for both ends: a later look at the other one finds nothing that is older. */
static uint64_t first_of(const struct ph_mailbox *mailbox)
{
    return atomic_load_explicit(&mailbox->first, memory_order_acquire);
}

static uint64_t last_of(const struct ph_mailbox *mailbox)
{
    return atomic_load_explicit(&mailbox->last, memory_order_acquire);
}

/* ---- Senders --------------------------------------------------------------------------------- */

/* If `last` is outdated, the reader may have passed it, and the difference means nothing. */
static bool is_full(const struct ph_mailbox *mailbox, uint64_t last)
{
    return box_at(last) && ((last - first_of(mailbox)) & COUNT_MASK) >= PH_MAILBOX_MAX &&
           last == last_of(mailbox);
}

enum ph_mailbox_result ph_mailbox_put(struct ph_mailbox *mailbox, struct ph_message_box *box)
{
    uint64_t last = last_of(mailbox);
    atomic_store_explicit(&box->next, NULL, memory_order_relaxed);
    /* acq_rel: the previous sender has cleared the link before this one writes it. */
    do {
        if (is_full(mailbox, last))
            return PH_MAILBOX_FULL;
    } while (!atomic_compare_exchange_weak_explicit(&mailbox->last, &last, end_of(box, last + 1),
                                                    memory_order_acq_rel, memory_order_acquire));
    /* Release: both pair with the reader's loads. */
    if (box_at(last)) {
        atomic_store_explicit(&box_at(last)->next, box, memory_order_release);
        return PH_MAILBOX_BEHIND;
    }
    atomic_store_explicit(&mailbox->first, end_of(box, last), memory_order_release);
    return PH_MAILBOX_FIRST;
}

unsigned ph_mailbox_count(const struct ph_mailbox *mailbox)
{
    uint64_t first = first_of(mailbox), last = last_of(mailbox);
    uint64_t count = box_at(last) ? (last - first) & COUNT_MASK : 0;
    return count < PH_MAILBOX_MAX ? (unsigned)count : PH_MAILBOX_MAX;
}

/* ---- The reader ------------------------------------------------------------------------------ */

/* Empties a mailbox whose first message has no successor. False: a sender is about to link one to
 * it, so it has to stay. */
static bool take_only(struct ph_mailbox *mailbox, uint64_t first)
{
    uint64_t only = end_of(box_at(first), first + 1);
    /* Before the exchange, since afterwards a sender may write it. That one also sets the count. */
    atomic_store_explicit(&mailbox->first, end_of(NULL, first), memory_order_release);
    if (atomic_compare_exchange_strong_explicit(&mailbox->last, &only, end_of(NULL, only),
                                                memory_order_release, memory_order_relaxed))
        return true;
    atomic_store_explicit(&mailbox->first, first, memory_order_release);
    return false;
}

struct ph_message_box *ph_mailbox_take(struct ph_mailbox *mailbox)
{
    uint64_t first = first_of(mailbox);
    struct ph_message_box *box = box_at(first);
    if (!box)
        return NULL;
    struct ph_message_box *next = atomic_load_explicit(&box->next, memory_order_acquire);
    if (!next)
        return take_only(mailbox, first) ? box : NULL;
    atomic_store_explicit(&mailbox->first, end_of(next, first + 1), memory_order_release);
    return box;
}

bool ph_mailbox_has_more(const struct ph_mailbox *mailbox)
{
    return box_at(first_of(mailbox));
}

void ph_mailbox_forward(struct ph_mailbox *mailbox, struct ph_queue *into)
{
    for (unsigned tries = 0; box_at(last_of(mailbox));) {
        struct ph_message_box *box = ph_mailbox_take(mailbox);
        if (box)
            ph_queue_push(into, &box->link);
        else if (++tries == FORWARD_TRIES)
            break; /* the sender has no processor now: do not wait for it */
        else
            sched_yield();
    }
}

void ph_mailbox_clear(struct ph_mailbox *mailbox, int code, const char *text)
{
    struct ph_message_box *box;
    while ((box = ph_mailbox_take(mailbox)))
        ph_message_box_destroy(box, code, text);
}
