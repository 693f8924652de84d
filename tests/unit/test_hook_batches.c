/* What a hub does with a backlog of hook calls: batches, and the removal of their handler. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/spec/spec.h"
#include "tests/lib/fakehub_hooks.h"

enum { MANY = 100, LONG = 4000, TIMEOUT_MS = 1000, PASSED_MS = 20 };

/* The next request is a batch of that size that begins with this child; the handler's number. */
static uint64_t assert_offered(struct fake_hub *fake, int first, uint32_t count)
{
    char id[32];
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_non_null(call);
    snprintf(id, sizeof id, "\"id\":\"c-%d\",", first);
    assert_int_equal(strncmp(call->text, id, strlen(id)), 0);
    assert_int_equal(call->offered, count);
    return call->number;
}

/* c-1 has had its call alone, and the others wait. */
static uint64_t make_backlog(struct fake_hub *fake, const char *hook)
{
    fake_hook_add(fake, hook, "h", 0, TIMEOUT_MS);
    fake_start(fake, "c-[1..100]", "");
    fake_up_all(fake);
    fake_hook_done(fake, assert_offered(fake, 1, 1), 0, NULL);
    return assert_offered(fake, 2, PH_HOOK_BATCH_MAX);
}

/* `made` calls were made. If they alter, the first one has set args=0, the next one args=1, … */
static void answer(struct fake_hub *fake, uint64_t handler, uint32_t made, int code, bool alters)
{
    struct ph_event *event = ph_event_create(PH_EVENT_HOOK_DONE);
    event->hook_done.handler = handler;
    event->hook_done.code = code;
    event->hook_done.earlier = made - 1;
    if (alters)
        event->hook_done.earlier_specs = ph_alloc(made * sizeof(struct ph_spec *));
    for (uint32_t i = 0; alters && i < made; i++) {
        char words[32];
        snprintf(words, sizeof words, "args=%u", i);
        *(i + 1 < made ? &event->hook_done.earlier_specs[i] : &event->hook_done.spec) =
            fake_spec(words);
    }
    fake_submit(fake, event);
}

static const char *args_of(struct fake_hub *fake, const char *id)
{
    const char *args = ph_child_spec_rcu(fake_child(fake, id))->args;
    return args ? args : "";
}

/* Calls that the port has not made are offered again. A short line goes one by one. */
static void rest_of_a_batch_waits_again(void **state)
{
    struct fake_hub *fake = *state;
    uint64_t handler = make_backlog(fake, "process_startups");
    answer(fake, handler, 30, PH_EFAILED, false);
    answer(fake, assert_offered(fake, 32, PH_HOOK_BATCH_MAX), PH_HOOK_BATCH_MAX, 0, false);
    for (int i = 96; i <= MANY; i++)
        answer(fake, assert_offered(fake, i, 1), 1, 0, false);
    assert_int_equal(fake->hub.hooks.handlers->calls, MANY);
    assert_int_equal(fake->hub.hooks.handlers->failures, 1);
    assert_int_equal(fake->hub.hooks.busy, 0);
}

/* The next handler is told of the events whose calls were made, and of no other. */
static void next_handler_follows_a_batch(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "process_startups", "first", 1, 0);
    fake_hook_add(fake, "process_startups", "second", 0, 0);
    fake_start(fake, "c-[1..100]", "");
    fake_up_all(fake);
    uint64_t first = assert_offered(fake, 1, 1);
    answer(fake, first, 1, 0, false);
    answer(fake, first, 30, 0, false);
    assert_int_equal(fake->hub.hooks.handlers->next->waiting, 31);
}

/* Each child gets the result of its own call. That of a failed call is ignored. */
static void batch_alters_each_child_by_itself(void **state)
{
    struct fake_hub *fake = *state;
    answer(fake, make_backlog(fake, "child_data_alter"), 3, PH_EFAILED, true);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), 4);
    assert_string_equal(args_of(fake, "c-2"), "0");
    assert_string_equal(args_of(fake, "c-3"), "1");
    assert_string_equal(args_of(fake, "c-4"), "");
    assert_offered(fake, 5, PH_HOOK_BATCH_MAX);
}

/* A batch ends before a child that was stopped. */
static void batch_spares_stopped_children(void **state)
{
    struct fake_hub *fake = *state;
    uint64_t handler = make_backlog(fake, "child_data_alter");
    struct ph_op *stop = fake_stop(fake, "c-[10..19]");
    answer(fake, handler, 1, 0, false);
    answer(fake, assert_offered(fake, 3, 7), 7, 0, false);
    answer(fake, assert_offered(fake, 10, 10), 10, 0, false);
    assert_int_equal(fake_code(stop), 0);
    assert_offered(fake, 20, PH_HOOK_BATCH_MAX);
    assert_int_equal(fake->hub.hooks.handlers->calls, 10);
}

/* The children have gone on without the handler, so its late answer concerns none of them. */
static void late_batch_alters_no_child(void **state)
{
    struct fake_hub *fake = *state;
    uint64_t handler = make_backlog(fake, "child_data_alter");
    fake_advance(fake, TIMEOUT_MS);
    answer(fake, handler, 5, 0, true);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), MANY);
    assert_string_equal(args_of(fake, "c-2"), "");
    assert_int_equal(fake->hub.hooks.busy, 0);
}

/* Only the first child has waited for the handler that is removed. */
static void removal_waits_for_the_batch(void **state)
{
    struct fake_hub *fake = *state;
    uint64_t handler = make_backlog(fake, "child_data_alter");
    struct ph_op *removal = fake_hook_remove(fake, "h");
    assert_false(ph_op_is_done(removal));
    answer(fake, handler, 5, 0, true);
    assert_int_equal(fake_code(removal), 0);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), MANY);
    assert_string_equal(args_of(fake, "c-2"), "0");
    assert_string_equal(args_of(fake, "c-3"), "");
}

/* The next request is for the note of that priority; the handler's number. */
static uint64_t assert_note(struct fake_hub *fake, int priority)
{
    char wanted[32];
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_non_null(call);
    snprintf(wanted, sizeof wanted, "\"priority\":%d,", priority);
    assert_non_null(strstr(call->text, wanted));
    return call->number;
}

/* Later events skip the handler, so the next one gets the earlier ones first. */
static void removal_lets_no_event_overtake(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "last", 0, 0);
    fake_hook_add(fake, "note", "first", 1, 0);
    fake_dispatch(fake, "note", 1);
    fake_dispatch(fake, "note", 2);
    uint64_t first = assert_note(fake, 1);
    struct ph_op *removal = fake_hook_remove(fake, "first");
    fake_dispatch(fake, "note", 3);
    for (int note = 1; note <= 3; note++)
        fake_hook_done(fake, assert_note(fake, note), 0, NULL);
    fake_hook_done(fake, first, 0, NULL);
    fake_hook_done(fake, assert_note(fake, 2), 0, NULL);
    assert_int_equal(fake_code(removal), 0);
    assert_null(fake_take_verb(fake, FAKE_HOOK));
}

/* They still wait at the handler before it. It gets them in its turn, and no later one. */
static void removed_function_gets_all_earlier_events(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "first", 1, 0);
    fake_hook_add(fake, "note", "last", 0, 0);
    fake_dispatch(fake, "note", 1);
    fake_dispatch(fake, "note", 2);
    struct ph_op *removal = fake_hook_remove(fake, "last");
    fake_dispatch(fake, "note", 3);
    uint64_t first = assert_note(fake, 1);
    for (int note = 1; note <= 2; note++) {
        assert_false(ph_op_is_done(removal));
        assert_null(fake_take_verb(fake, FAKE_HOOK));
        fake_hook_done(fake, first, 0, NULL);
        uint64_t last = assert_note(fake, note);
        assert_int_equal(assert_note(fake, note + 1), first);
        fake_hook_done(fake, last, 0, NULL);
    }
    assert_int_equal(fake_code(removal), 0);
    fake_hook_done(fake, first, 0, NULL);
    assert_null(fake_take_verb(fake, FAKE_HOOK));
}

/* An executable does not get them, and that is said. */
static void removed_executable_reports_what_had_not_come_yet(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "first", 1, 0);
    add_executable(fake, "note", "last", 0, 0);
    fake_dispatch(fake, "note", 1);
    fake_dispatch(fake, "note", 2);
    assert_int_equal(fake_code(fake_hook_remove(fake, "last")), 0);
    assert_string_equal(fake_last(fake, "hook_dropped", "")->text,
                        "last on note: not called for 2 events: it was removed");
}

/* The queue of an executable takes the whole backlog that the removed function passes on. */
static void removal_overflows_no_queue(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_event *event = fake_event(fake, PH_EVENT_HOOK_ADD, NULL);
    snprintf(event->hook.hook, sizeof event->hook.hook, "note");
    event->hook.exec = ph_copy_text("/bin/true", 9);
    fake_submit(fake, event);
    fake_hook_add(fake, "note", "first", 1, 0);
    for (unsigned i = 0; i < 2 * PH_HOOK_BACKLOG_MAX; i++)
        fake_dispatch(fake, "note", 1);
    fake_hook_remove(fake, "first");
    fake_advance(fake, PASSED_MS);
    assert_int_equal(fake->hub.hooks.handlers->next->waiting, 2 * PH_HOOK_BACKLOG_MAX);
}

/* The hub does not learn when the call ends. */
static void removal_fails_if_the_hub_ends_first(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "h", 0, 60000);
    fake_hook_add(fake, "other", "later", 0, 60000);
    fake_hook_add(fake, "none", "idle", 0, 60000);
    fake_dispatch(fake, "note", 1);
    fake_dispatch(fake, "other", 1);
    struct ph_op *removal = fake_hook_remove(fake, "h"), *end = fake_shutdown(fake);
    fake_advance(fake, PH_HOOKS_END_MS);
    assert_int_equal(fake_code(end), 0);
    assert_int_equal(fake_code(removal), PH_ETIMEOUT);
    assert_int_equal(fake_code(fake_hook_remove(fake, "later")), PH_ETIMEOUT);
    assert_int_equal(fake_code(fake_hook_remove(fake, "idle")), 0);
}

/* ---- Backlogs that are too long for one step ------------------------------------------------ */

static void add_notes(struct fake_hub *fake, unsigned first, unsigned count)
{
    for (unsigned i = first; i < first + count; i++)
        fake_dispatch(fake, "note", (uint8_t)(i % 100));
}

/* "first" has LONG notes and answers none. Returns the handler behind it. */
static const struct ph_hook_handler *make_long_backlog(struct fake_hub *fake)
{
    fake_hook_add(fake, "note", "first", 1, TIMEOUT_MS);
    fake_hook_add(fake, "note", "last", 0, 100 * TIMEOUT_MS);
    add_notes(fake, 0, LONG);
    assert_note(fake, 0);
    return fake->hub.hooks.handlers->next;
}

/* The handler has only a part of the backlog yet. It gets all, and later notes after it. */
static void assert_passed_in_parts(struct fake_hub *fake, const struct ph_hook_handler *last)
{
    assert_in_range(last->waiting, 1, LONG / 3);
    add_notes(fake, LONG, 3);
    fake_advance(fake, PASSED_MS);
    assert_int_equal(last->waiting, LONG + 3);
    for (int note = 0; note < LONG + 3; note++)
        answer(fake, assert_note(fake, note % 100), 1, 0, false);
}

/* No step takes longer because a handler with many events is late. */
static void late_handler_passes_its_backlog_on_in_parts(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_hook_handler *last = make_long_backlog(fake);
    fake_advance(fake, TIMEOUT_MS);
    assert_passed_in_parts(fake, last);
}

/* The same if it is removed. Later events still have to go through it. */
static void removed_handler_passes_its_backlog_on_in_parts(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_hook_handler *last = make_long_backlog(fake);
    fake_hook_remove(fake, "first");
    assert_passed_in_parts(fake, last);
}

/* An executable that has answered has no call left, but still the events that it has dropped. */
static void removal_waits_until_all_is_passed_on(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "note", "first", 1, 0);
    fake_hook_add(fake, "note", "last", 0, 0);
    add_notes(fake, 0, LONG);
    uint64_t first = assert_note(fake, 0);
    struct ph_op *removal = fake_hook_remove(fake, "first");
    fake_hook_done(fake, first, 0, NULL);
    assert_false(ph_op_is_done(removal));
    assert_passed_in_parts(fake, handler_of(fake, "last"));
    assert_int_equal(fake_code(removal), 0);
    assert_int_equal(fake->hub.hooks.busy, 0);
}

/* Otherwise events that come faster than the timer's parts would pile up. */
static void each_answer_passes_a_part_on(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_hook_handler *last = make_long_backlog(fake);
    fake_advance(fake, TIMEOUT_MS);
    uint32_t before = last->waiting;
    answer(fake, handler_of(fake, "first")->number, 1, 0, false);
    assert_in_range(last->waiting, before + PH_HOOK_BATCH_MAX, LONG / 3);
}

/* The hub does not wait for the parts beyond its time for hooks, and counts what is left. */
static void hub_ends_amid_the_parts(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "first", 1, PH_HOOKS_END_MS - 1);
    fake_hook_add(fake, "note", "last", 0, 0);
    add_notes(fake, 0, LONG);
    struct ph_op *end = fake_shutdown(fake);
    fake_advance(fake, PH_HOOKS_END_MS);
    assert_int_equal(fake_code(end), 0);
    assert_int_equal(handler_of(fake, "last")->dropped, LONG - 1);
}

/* The children behind a late alter call start in several steps, and each is counted once. */
static void children_leave_a_late_handler_in_parts(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, TIMEOUT_MS);
    fake_start(fake, "c-[1..4000]", "");
    fake_advance(fake, TIMEOUT_MS);
    assert_in_range(fake_count_calls(fake, FAKE_START, NULL), 1, LONG / 4);
    fake_advance(fake, PASSED_MS);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), LONG);
    assert_int_equal(handler_of(fake, "h")->dropped, LONG - 1);
    assert_int_equal(fake->hub.hooks.busy, 1);
}

#define NARRATIVE(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        NARRATIVE(rest_of_a_batch_waits_again),
        NARRATIVE(next_handler_follows_a_batch),
        NARRATIVE(batch_alters_each_child_by_itself),
        NARRATIVE(batch_spares_stopped_children),
        NARRATIVE(late_batch_alters_no_child),
        NARRATIVE(removal_waits_for_the_batch),
        NARRATIVE(removal_lets_no_event_overtake),
        NARRATIVE(removed_function_gets_all_earlier_events),
        NARRATIVE(removed_executable_reports_what_had_not_come_yet),
        NARRATIVE(removal_overflows_no_queue),
        NARRATIVE(removal_fails_if_the_hub_ends_first),
        NARRATIVE(late_handler_passes_its_backlog_on_in_parts),
        NARRATIVE(removed_handler_passes_its_backlog_on_in_parts),
        NARRATIVE(removal_waits_until_all_is_passed_on),
        NARRATIVE(each_answer_passes_a_part_on),
        NARRATIVE(hub_ends_amid_the_parts),
        NARRATIVE(children_leave_a_late_handler_in_parts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
