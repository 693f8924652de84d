/* Hook handlers under random events, answers, timeouts, additions and removals. Each listener gets
 * its notes once and in order, and no child, request or call is left waiting. */
#include <stdlib.h>

#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "tests/lib/fakehub_hooks.h"

enum { SEEDS = 200, STEPS = 150, PLACES = 4, CHILDREN = 40, TIMEOUT_MS = 50, ROUNDS_MAX = 100000 };

/* A handler, as the exec port sees it. */
struct listener {
    char id[16];
    bool alters;
    uint64_t number;
    struct ph_op *removal;
    uint32_t offered;                 /* calls that it has yet to answer, … */
    uint64_t seqs[PH_HOOK_BATCH_MAX]; /* … and their notes */
    uint64_t last_seq, heard, owed;
};

struct run {
    struct fake_hub *fake;
    struct ph_prng prng;
    struct listener listeners[PLACES];
    unsigned added;
};

static unsigned below(struct run *run, unsigned bound)
{
    return (unsigned)ph_prng_below(&run->prng, bound);
}

static int never_called(void *arg, const struct ph_hook_call *call)
{
    (void)arg;
    (void)call;
    return 0;
}

static void port_hook(void *context, const struct ph_hook_request *request)
{
    struct listener *listener = request->arg;
    (void)context;
    assert_int_equal(listener->offered, 0);
    listener->number = request->handler;
    listener->offered = request->count;
    for (uint32_t i = 0; !listener->alters && i < request->count; i++)
        listener->seqs[i] = strtoull(request->items[i].fields + strlen("\"seq\":"), NULL, 10);
}

static void add(struct run *run, struct listener *listener, bool alters)
{
    struct ph_event *event = fake_event(run->fake, PH_EVENT_HOOK_ADD, NULL);
    *listener = (struct listener){.alters = alters};
    snprintf(listener->id, sizeof listener->id, "h-%u", ++run->added);
    snprintf(event->hook.id, sizeof event->hook.id, "%s", listener->id);
    snprintf(event->hook.hook, sizeof event->hook.hook, alters ? "child_data_alter" : "note");
    event->hook.priority = (int)below(run, 3);
    event->hook.timeout_ms = below(run, 3) ? TIMEOUT_MS : 2 * PH_HOOKS_END_MS;
    event->hook.arg = listener;
    if (below(run, 2))
        event->hook.function = never_called;
    else
        event->hook.exec = ph_copy_text("/bin/true", 9);
    fake_submit(run->fake, event);
}

static void replace(struct run *run, struct listener *listener)
{
    if (!listener->removal)
        listener->removal = fake_hook_remove(run->fake, listener->id);
    else if (ph_op_is_done(listener->removal))
        add(run, listener, listener->alters);
}

static void dispatch(struct run *run, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        fake_dispatch(run->fake, "note", 1);
    for (unsigned i = 0; i < PLACES; i++)
        run->listeners[i].owed += count;
}

/* Answers the call, or a part of the batch. */
static void answer(struct run *run, struct listener *listener)
{
    if (!listener->offered)
        return;
    uint32_t made = below(run, 2) ? listener->offered : 1 + below(run, listener->offered);
    for (uint32_t i = 0; !listener->alters && i < made; i++) {
        assert_true(listener->seqs[i] > listener->last_seq);
        listener->last_seq = listener->seqs[i];
    }
    listener->heard += made;
    listener->offered = 0;
    struct ph_event *event = ph_event_create(PH_EVENT_HOOK_DONE);
    event->hook_done.handler = listener->number;
    event->hook_done.earlier = made - 1;
    event->hook_done.code = below(run, 8) ? 0 : PH_EFAILED;
    event->hook_done.spec = listener->alters && below(run, 2) ? fake_spec("args=x") : NULL;
    fake_submit(run->fake, event);
    fake_work(run->fake);
}

/* Children begin and end as soon as they are told to. */
static void obey(struct fake_hub *fake)
{
    const struct fake_call *call;
    for (fake_up_all(fake); (call = fake_take_verb(fake, FAKE_STOP)); fake_up_all(fake)) {
        const struct fake_call stop = *call;
        fake_down(fake, stop.id, PH_EXIT_CODE, 0);
    }
}

static void command_children(struct run *run)
{
    char ids[32];
    unsigned first = below(run, CHILDREN / 2), verb = below(run, 5);
    snprintf(ids, sizeof ids, "c-[%u..%u]", first, first + below(run, CHILDREN - first));
    if (verb < 2)
        fake_start(run->fake, ids, "");
    else if (verb < 4)
        fake_stop(run->fake, ids);
    else
        fake_restart(run->fake, ids);
}

static void step(struct run *run)
{
    struct listener *listener = &run->listeners[below(run, PLACES)];
    unsigned kind = below(run, 20);
    if (kind < 9)
        answer(run, listener);
    else if (kind < 11)
        replace(run, listener);
    else if (kind < 15)
        fake_advance(run->fake, below(run, 4) ? 1 : below(run, 4) ? TIMEOUT_MS : 30 * TIMEOUT_MS);
    else if (listener->alters)
        command_children(run);
    else
        dispatch(run, 1 + below(run, below(run, 100) ? 20 : 2 * PH_HOOK_BACKLOG_MAX));
    obey(run->fake);
}

/* Runs the hub until no call is left. Only the first so many listeners answer. */
static void settle(struct run *run, unsigned answering)
{
    for (unsigned round = 0; run->fake->hub.hooks.busy; round++) {
        assert_true(round < ROUNDS_MAX);
        for (unsigned i = 0; i < answering; i++)
            answer(run, &run->listeners[i]);
        fake_advance(run->fake, 1);
        obey(run->fake);
    }
}

static void assert_nothing_waits(struct run *run)
{
    struct fake_hub *fake = run->fake;
    assert_int_equal(fake->hub.snapshot.by_state[PH_STATE_STARTING], 0);
    assert_int_equal(fake->hub.snapshot.by_state[PH_STATE_STOPPING], 0);
    for (size_t i = 0; i < fake->op_count; i++)
        assert_true(ph_op_is_done(fake->ops[i]));
    for (const struct listener *at = run->listeners; at < run->listeners + PLACES; at++)
        if (!at->alters && !at->removal)
            assert_int_equal(at->heard + (at->offered > 0) + handler_of(fake, at->id)->dropped,
                             at->owed);
    assert_true(fake_is_consistent(fake));
}

static void run_seed(uint64_t seed, bool alters)
{
    struct run run = {.fake = fake_create("", seed)};
    struct ph_exec_port port = *run.fake->hub.ports.exec;
    port.hook = port_hook;
    run.fake->hub.ports.exec = &port;
    run.fake->quiet = true;
    ph_prng_init(&run.prng, seed);
    run.fake->hub.slice_max = below(&run, 4);
    for (unsigned i = 0; i < PLACES; i++)
        add(&run, &run.listeners[i], alters);
    for (unsigned i = 0; i < STEPS; i++)
        step(&run);
    bool ends = below(&run, 2);
    if (ends)
        fake_shutdown(run.fake);
    obey(run.fake);
    settle(&run, ends ? below(&run, PLACES + 1) : PLACES);
    assert_nothing_waits(&run);
    fake_destroy(run.fake);
}

/* A note that a listener has not heard is counted as dropped. */
static void notes_come_once_and_in_order(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_seed(seed, false);
}

/* Whatever becomes of the alter handlers, each start and each stop comes to its end. */
static void no_child_is_left_waiting(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_seed(seed, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notes_come_once_and_in_order),
        cmocka_unit_test(no_child_is_left_waiting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
