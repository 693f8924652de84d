/*
 * The mailbox alone, with several senders and a reader. With few processors a thread is seldom
 * stopped in the middle of a call, so each one has a timer whose signal makes it yield.
 */
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/waiter.h"
#include "engine/child/mailbox.h"

enum {
    SENDERS = 4,
    MESSAGES = 300000,   /* of each sender … */
    BUSY_MS = 200,       /* … unless it takes longer than this */
    SPINS = 200,         /* looks before a waiting thread yields */
    TURN_NS = 20000,     /* from one interruption of a thread to the next */
    DEADLINE_MS = 20000, /* only a test that fails waits so long */
};

struct note {
    unsigned sender, number;
};

struct sender;

/* The counters are relaxed, so that only the mailbox orders a message for ThreadSanitizer. */
struct arena {
    struct ph_mailbox mailbox;
    unsigned window; /* the most unread messages of one sender */
    uint64_t began_ms;
    void (*send)(struct sender *);
    timer_t timer; /* the reader's */
    atomic_bool woken;
    atomic_uint finished; /* senders */
    unsigned taken, disordered;
    struct sender {
        _Alignas(PH_CACHE_LINE) struct arena *arena;
        pthread_t thread;
        timer_t timer;
        unsigned added, firsts, refused;
        _Alignas(PH_CACHE_LINE) atomic_uint read;
    } senders[SENDERS];
};

static bool is_within(const struct arena *arena, uint64_t ms)
{
    return ph_now_ms() - arena->began_ms < ms;
}

/* Mostly spins, so that a thread on another processor is met in the middle of its call. */
static void wait_a_moment(unsigned *looks)
{
    if (++*looks % SPINS == 0)
        sched_yield();
}

/* ---- Interruptions --------------------------------------------------------------------------- */

static void arm(timer_t timer)
{
    timer_settime(timer, 0, &(struct itimerspec){.it_value.tv_nsec = TURN_NS}, NULL);
}

static void on_interrupt(int signal_number, siginfo_t *info, void *context)
{
    (void)signal_number, (void)context;
    int saved = errno;
    sched_yield();
    arm(*(timer_t *)info->si_value.sival_ptr);
    errno = saved;
}

/* For the calling thread. */
static void begin_interrupts(timer_t *timer)
{
    struct sigevent event = {
        .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGUSR1, .sigev_value.sival_ptr = timer};
    event._sigev_un._tid = gettid();
    int rc = timer_create(CLOCK_MONOTONIC, &event, timer);
    ph_assert(rc == 0);
    arm(*timer);
}

/* ---- Senders --------------------------------------------------------------------------------- */

/* Returns false if the mailbox is full. */
static bool send_next(struct sender *sender)
{
    struct arena *arena = sender->arena;
    const struct note note = {(unsigned)(sender - arena->senders), sender->added};
    struct ph_message_box *box = ph_message_box_create(PH_MESSAGE_CAST, &note, sizeof note);
    ph_assert(box);
    enum ph_mailbox_result result = ph_mailbox_put(&arena->mailbox, box);
    if (result == PH_MAILBOX_FULL) {
        ph_message_box_destroy(box, 0, NULL);
        sender->refused++;
        return false;
    }
    if (result == PH_MAILBOX_FIRST) {
        sender->firsts++;
        atomic_store_explicit(&arena->woken, true, memory_order_release);
    }
    sender->added++;
    return true;
}

static void send_all(struct sender *sender)
{
    struct arena *arena = sender->arena;
    for (unsigned i = 0, looks = 0; sender->added < MESSAGES; i++) {
        unsigned unread = sender->added - atomic_load_explicit(&sender->read, memory_order_relaxed);
        if (unread >= arena->window || !send_next(sender))
            wait_a_moment(&looks);
        if (i % SPINS == 0 && sender->added && !is_within(arena, BUSY_MS))
            break;
    }
    atomic_fetch_add_explicit(&arena->finished, 1, memory_order_release);
}

static void send_until_full(struct sender *sender)
{
    while (sender->added <= 2 * PH_MAILBOX_MAX && send_next(sender))
        continue;
}

static void *sender_main(void *arg)
{
    struct sender *sender = arg;
    begin_interrupts(&sender->timer);
    sender->arena->send(sender);
    timer_delete(sender->timer);
    return NULL;
}

static void start_senders(struct arena *arena, void (*send)(struct sender *))
{
    arena->send = send;
    arena->began_ms = ph_now_ms();
    for (struct sender *sender = arena->senders; sender < arena->senders + SENDERS; sender++) {
        sender->arena = arena;
        assert_int_equal(pthread_create(&sender->thread, NULL, sender_main, sender), 0);
    }
    begin_interrupts(&arena->timer);
}

/* Returns the sums of their counters. */
static struct sender join_senders(struct arena *arena)
{
    struct sender sum = {0};
    timer_delete(arena->timer);
    for (struct sender *sender = arena->senders; sender < arena->senders + SENDERS; sender++) {
        pthread_join(sender->thread, NULL);
        sum.added += sender->added;
        sum.firsts += sender->firsts;
        sum.refused += sender->refused;
    }
    return sum;
}

/* ---- The reader ------------------------------------------------------------------------------ */

static void consume(struct arena *arena, struct ph_message_box *box)
{
    struct note note;
    memcpy(&note, box->data, sizeof note);
    ph_message_box_destroy(box, 0, NULL);
    atomic_uint *read = &arena->senders[note.sender].read;
    arena->disordered += note.number != atomic_load_explicit(read, memory_order_relaxed);
    atomic_store_explicit(read, note.number + 1, memory_order_relaxed);
    arena->taken++;
}

/* Returns false if there was no message. */
static bool read_by_take(struct arena *arena)
{
    struct ph_message_box *box = ph_mailbox_take(&arena->mailbox);
    if (box)
        consume(arena, box);
    return box;
}

static bool read_by_forward(struct arena *arena)
{
    struct ph_queue queue;
    struct ph_queue_node *node;
    ph_queue_init(&queue);
    ph_mailbox_forward(&arena->mailbox, &queue);
    bool any = !ph_queue_is_empty(&queue);
    while (ph_queue_pop(&queue, &node) == PH_QUEUE_OK)
        consume(arena, ph_container_of(node, struct ph_message_box, link));
    return any;
}

/* As a module child: looks at the mailbox only after a wake, and as long as it has more. */
static void read_when_woken(struct arena *arena, bool (*read)(struct arena *))
{
    unsigned looks = 0;
    for (bool more = false; looks % SPINS || is_within(arena, DEADLINE_MS);) {
        bool finished = atomic_load_explicit(&arena->finished, memory_order_acquire) == SENDERS;
        bool progress = false;
        if (more || atomic_exchange_explicit(&arena->woken, false, memory_order_acquire)) {
            progress = read(arena);
            more = ph_mailbox_has_more(&arena->mailbox);
        } else if (finished) {
            return;
        }
        if (!progress)
            wait_a_moment(&looks);
    }
}

static void assert_all_were_read(struct arena *arena, unsigned count)
{
    assert_int_equal(arena->taken, count);
    assert_int_equal(arena->disordered, 0);
    assert_int_equal(ph_mailbox_count(&arena->mailbox), 0);
}

static void run_far_from_the_limit(unsigned window, bool (*read)(struct arena *))
{
    struct arena arena = {.window = window};
    start_senders(&arena, send_all);
    read_when_woken(&arena, read);
    struct sender sum = join_senders(&arena);
    print_message("%u of %u messages found the mailbox empty\n", sum.firsts, sum.added);
    assert_all_were_read(&arena, sum.added);
    assert_int_equal(sum.refused, 0);
}

/* A reader that is woken only for PH_MAILBOX_FIRST gets each sender's messages in order, and no
 * sender is refused while few messages are unread. */
static void woken_reader_misses_no_message(void **state)
{
    (void)state;
    run_far_from_the_limit(2000, read_by_take);
}

/* The same if the reader often takes the last message just as the next one arrives. */
static void nearly_empty_mailbox_loses_no_wake(void **state)
{
    (void)state;
    run_far_from_the_limit(2, read_by_take);
}

/* The same if the reader forwards the messages while others arrive. */
static void forwarding_reader_misses_no_message(void **state)
{
    (void)state;
    run_far_from_the_limit(50, read_by_forward);
}

/* Senders that race for the room of an empty mailbox get exactly PH_MAILBOX_MAX messages in, and
 * only one of them has to wake the reader. */
static void racing_senders_fill_it_exactly(void **state)
{
    (void)state;
    struct arena arena = {0};
    start_senders(&arena, send_until_full);
    struct sender sum = join_senders(&arena);
    assert_int_equal(sum.added, PH_MAILBOX_MAX);
    assert_int_equal(sum.firsts, 1);
    while (read_by_take(&arena))
        continue;
    assert_all_were_read(&arena, PH_MAILBOX_MAX);
}

/* Makes room in a full mailbox, a little at a time, and waits until it is full again. */
static void make_room_in_steps(struct arena *arena)
{
    for (unsigned step = 0; step < 200 && (step < 2 || is_within(arena, BUSY_MS)); step++) {
        for (unsigned i = 0; i < 100; i++)
            read_by_take(arena);
        while (ph_mailbox_count(&arena->mailbox) < PH_MAILBOX_MAX && is_within(arena, DEADLINE_MS))
            sched_yield();
    }
}

static void send_until_finished(struct sender *sender)
{
    while (!atomic_load_explicit(&sender->arena->finished, memory_order_relaxed))
        if (!send_next(sender) && sender->refused % 64 == 0)
            sched_yield();
}

/* Before the interruptions begin: on a busy machine each of them gives the processor away. */
static void fill(struct arena *arena)
{
    arena->senders[0].arena = arena;
    send_until_full(&arena->senders[0]);
}

/* Senders that race for the room that the reader makes never get more than that. */
static void limit_holds_while_messages_are_read(void **state)
{
    (void)state;
    struct arena arena = {0};
    fill(&arena);
    start_senders(&arena, send_until_finished);
    make_room_in_steps(&arena);
    atomic_store_explicit(&arena.finished, SENDERS, memory_order_relaxed);
    struct sender sum = join_senders(&arena);
    assert_int_equal(sum.added - arena.taken, PH_MAILBOX_MAX);
    while (read_by_take(&arena))
        continue;
    assert_all_were_read(&arena, sum.added);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(woken_reader_misses_no_message),
        cmocka_unit_test(nearly_empty_mailbox_loses_no_wake),
        cmocka_unit_test(forwarding_reader_misses_no_message),
        cmocka_unit_test(racing_senders_fill_it_exactly),
        cmocka_unit_test(limit_holds_while_messages_are_read),
    };
    sigaction(SIGUSR1, &(struct sigaction){.sa_sigaction = on_interrupt, .sa_flags = SA_SIGINFO},
              NULL);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
