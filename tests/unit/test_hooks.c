#include "engine/hub/hooks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "tests/lib/fakehub_hooks.h"

/* Custom events "note" with the priorities from..to-1, by which their calls can be told apart. */
static void send_notes(struct fake_hub *fake, int from, int to)
{
    for (int i = from; i < to; i++)
        fake_dispatch(fake, "note", (uint8_t)(i % 100));
}

/* The next call is one of this handler, for that note. */
static void end_note_of(struct fake_hub *fake, const char *id, int note)
{
    char wanted[32];
    snprintf(wanted, sizeof wanted, "\"priority\":%d,", note % 100);
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_non_null(call);
    assert_int_equal(call->number, handler_of(fake, id)->number);
    assert_non_null(strstr(call->text, wanted));
    fake_hook_done(fake, call->number, 0, NULL);
}

/* ---- Order --------------------------------------------------------------------------------- */

/* Higher priorities first, equal ones in the order of their registration; each is called when the
 * one before has ended, be it a function or an executable. */
static void handlers_are_called_by_priority_then_registration(void **state)
{
    static const char *const order[] = {"high", "first", "second", "low"};
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "low", -5, 0);
    add_executable(fake, "note", "first", 0, 0);
    fake_hook_add(fake, "other", "other", 50, 0);
    add_executable(fake, "note", "high", 100, 0);
    fake_hook_add(fake, "note", "second", 0, 0);
    fake_dispatch(fake, "note", 0);
    for (size_t i = 0; i < PH_COUNT_OF(order); i++) {
        uint64_t number = assert_called(fake, order[i]);
        assert_no_call(fake);
        fake_hook_done(fake, number, i % 2 ? PH_EFAILED : 0, NULL);
    }
    assert_no_call(fake);
}

/* While one handler is at an event, those before it are at later ones; each has them in order. */
static void handlers_work_on_several_events_at_a_time(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "note", "one", 1, 0);
    fake_hook_add(fake, "note", "two", 0, 0);
    send_notes(fake, 0, 3);
    end_note_of(fake, "one", 0);
    uint64_t two = assert_called(fake, "two"), one = assert_called(fake, "one");
    fake_hook_done(fake, one, 0, NULL);
    end_note_of(fake, "one", 2);
    fake_hook_done(fake, two, 0, NULL);
    end_note_of(fake, "two", 1);
    end_note_of(fake, "two", 2);
    assert_no_call(fake);
    assert_int_equal(fake->hub.hooks.busy, 0);
}

/* A handler is told of what happens after it came, also when others are still at what was before.
 */
static void new_handler_is_told_of_no_old_event(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "old", 1, 0);
    send_notes(fake, 0, 1);
    fake_hook_add(fake, "note", "new", 0, 0);
    send_notes(fake, 1, 2);
    end_note_of(fake, "old", 0);
    end_note_of(fake, "old", 1);
    end_note_of(fake, "new", 1);
    assert_no_call(fake);
}

/* The calls of one handler come one at a time and in order. */
static void calls_of_one_handler_come_one_at_a_time(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "process_startups", "h", 0, 0);
    fake_start(fake, "a b c", "");
    fake_up_all(fake);
    static const char *const ids[] = {"\"id\":\"a\"", "\"id\":\"b\"", "\"id\":\"c\""};
    for (size_t i = 0; i < PH_COUNT_OF(ids); i++) {
        const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
        assert_non_null(call);
        assert_int_equal(strncmp(call->text, ids[i], strlen(ids[i])), 0);
        assert_no_call(fake);
        fake_hook_done(fake, call->number, 0, NULL);
    }
    assert_int_equal(handler_of(fake, "h")->calls, 3);
}

static void answer_all(struct fake_hub *fake)
{
    const struct fake_call *call;
    while ((call = fake_take_verb(fake, FAKE_HOOK)))
        fake_hook_done(fake, call->number, 0, NULL);
}

/* What is inserted is removed: a child that never ran is neither, and the first instance that runs
 * is the one that is inserted. */
static void only_what_ran_is_inserted_and_removed(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "registry_pid_insert", "insert", 0, 0);
    fake_hook_add(fake, "registry_pid_remove", "remove", 0, 0);
    fake_start(fake, "never", "");
    fake_down(fake, "never", PH_EXIT_EXEC, -2);
    assert_no_call(fake);
    fake_start(fake, "late", "");
    fake_down(fake, "late", PH_EXIT_FAILED, -5);
    assert_no_call(fake);
    fake_up(fake, "late");
    fake_hook_done(fake, assert_called(fake, "insert"), 0, NULL);
    fake_stop(fake, "late");
    fake_down(fake, "late", PH_EXIT_CODE, 0);
    fake_hook_done(fake, assert_called(fake, "remove"), 0, NULL);
    assert_no_call(fake);
}

/* The hooks of a start are told how many children it is about, and the ids of the first ones. */
static void hooks_of_a_large_start_count_all_children(void **state)
{
    static const char begin[] = "\"count\":150,\"ids\":[\"w-1\",\"w-2\"";
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "pre_children_start", "pre", 0, 0);
    fake_hook_add(fake, "post_children_start", "post", 0, 0);
    fake_start(fake, "w-[1..150]", "");
    assert_int_equal(strncmp(fake_take_verb(fake, FAKE_HOOK)->text, begin, strlen(begin)), 0);
    fake_up_all(fake);
    assert_int_equal(strncmp(fake_take_verb(fake, FAKE_HOOK)->text, begin, strlen(begin)), 0);
}

/* A life tells its hooks in this order. */
static void life_of_a_child_fires_its_hooks(void **state)
{
    static const char *const hooks[] = {
        "pre_children_start",  "process_startups",    "registry_pid_insert",
        "post_children_start", "process_startups",    "child_process_pid_update",
        "child_failed",        "registry_pid_remove", "coordinator_shutdown",
    };
    struct fake_hub *fake = *state;
    for (int i = 0; i < PH_HOOKS; i++)
        if (i != PH_HOOK_CHILD_DATA_ALTER)
            fake_hook_add(fake, ph_hook_name((enum ph_hook)i), "", 0, 0);
    fake_start(fake, "c", "max_restarts=1");
    fake_up(fake, "c");
    answer_all(fake);
    fake_down(fake, "c", PH_EXIT_CODE, 1);
    fake_up(fake, "c");
    answer_all(fake);
    fake_down(fake, "c", PH_EXIT_CODE, 1);
    fake_stop(fake, "c");
    fake_shutdown(fake);
    fake->taken = 0;
    for (size_t i = 0; i < PH_COUNT_OF(hooks); i++)
        assert_string_equal(fake_take_verb(fake, FAKE_HOOK)->id, hooks[i]);
    assert_no_call(fake);
}

/* ---- Failures ------------------------------------------------------------------------------ */

/* A failure is counted and recorded; the next call comes all the same, the child is not touched. */
static void failing_handler_harms_nothing(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "process_startups", "h", 0, 0);
    fake_start(fake, "a b", "");
    fake_up_all(fake);
    fake_hook_done(fake, assert_called(fake, "h"), PH_EFAILED, NULL);
    assert_called(fake, "h");
    assert_int_equal(handler_of(fake, "h")->failures, 1);
    assert_string_equal(handler_of(fake, "h")->last_error, "it broke");
    assert_string_equal(fake_last(fake, "hook_failed", NULL)->text,
                        "h on process_startups: it broke");
    assert_int_equal(fake_state(fake, "a"), PH_STATE_RUNNING);
}

/* A late handler is recorded once, and waited for no longer: the handlers behind it are told of
 * this event and of all that follow. Its own next call waits for its answer, and none is left out.
 */
static void late_handler_harms_nothing(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "slow", 1, 1000);
    fake_hook_add(fake, "note", "quick", 0, 1000);
    send_notes(fake, 0, 2);
    uint64_t slow = assert_called(fake, "slow");
    assert_no_call(fake);
    fake_advance(fake, 1000);
    assert_string_equal(fake_last(fake, "hook_failed", NULL)->text,
                        "slow on note: no answer within 1000 ms");
    send_notes(fake, 2, 3);
    for (int note = 0; note < 3; note++)
        end_note_of(fake, "quick", note);
    fake_advance(fake, 5000);
    assert_int_equal(fake_count_records(fake, "hook_failed"), 1);
    assert_no_call(fake);
    fake_hook_done(fake, slow, PH_EFAILED, NULL);
    assert_int_equal(handler_of(fake, "slow")->failures, 1);
    end_note_of(fake, "slow", 1);
    end_note_of(fake, "slow", 2);
    assert_no_call(fake);
    assert_int_equal(handler_of(fake, "slow")->dropped, 0);
}

/* An answer that nobody waits for changes nothing. */
static void stray_answers_are_ignored(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "h", 0, 0);
    fake_hook_done(fake, handler_of(fake, "h")->number, PH_EFAILED, NULL);
    fake_hook_done(fake, 12345, 0, NULL);
    assert_int_equal(handler_of(fake, "h")->failures, 0);
}

/* ---- Many events at once ------------------------------------------------------------------- */

/* A C function is called for every event, however many come at once. */
static void function_is_called_for_every_event(void **state)
{
    enum { MANY = 100000 };
    struct fake_hub *fake = *state;
    fake->quiet = true;
    fake_hook_add(fake, "process_startups", "h", 0, 0);
    fake_start(fake, "c-[1..100000]", "");
    fake_up_all(fake);
    assert_int_equal(handler_of(fake, "h")->waiting, MANY);
    for (int i = 1; i <= MANY; i++) {
        char id[32];
        snprintf(id, sizeof id, "\"id\":\"c-%d\",", i);
        const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
        assert_non_null(call);
        assert_int_equal(strncmp(call->text, id, strlen(id)), 0);
        fake_hook_done(fake, call->number, 0, NULL);
    }
    assert_int_equal(handler_of(fake, "h")->calls, MANY);
    assert_int_equal(handler_of(fake, "h")->dropped, 0);
    assert_int_equal(fake->hub.hooks.busy, 0);
}

/* The queue of an executable is bounded: the oldest call that waits is lost and counted. */
static void full_queue_of_an_executable_loses_the_oldest_call(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "note", "h", 0, 0);
    send_notes(fake, 0, PH_HOOK_BACKLOG_MAX + 10);
    assert_int_equal(handler_of(fake, "h")->waiting, PH_HOOK_BACKLOG_MAX);
    assert_int_equal(handler_of(fake, "h")->dropped, 10);
    assert_int_equal(fake->hub.hooks.busy, PH_HOOK_BACKLOG_MAX);
    end_note_of(fake, "h", 0);
    end_note_of(fake, "h", 11); /* 1..10 are lost */
}

/* One event tells of a burst of lost calls, and of how many they were; the next burst has its own.
 */
static void lost_calls_are_told_of_once(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "note", "h", 0, 100000);
    send_notes(fake, 0, PH_HOOK_BACKLOG_MAX + 10);
    fake_advance(fake, 600);
    send_notes(fake, 0, 7);
    fake_advance(fake, 900);
    assert_int_equal(fake_count_records(fake, "hook_dropped"), 0);
    fake_advance(fake, 100);
    assert_string_equal(fake_last(fake, "hook_dropped", NULL)->text,
                        "h on note: not called for 17 events: more waited than its queue holds");
    fake_advance(fake, 10000);
    assert_int_equal(fake_count_records(fake, "hook_dropped"), 1);
    send_notes(fake, 0, 1);
    fake_advance(fake, 1000);
    assert_string_equal(fake_last(fake, "hook_dropped", NULL)->text,
                        "h on note: not called for 1 event: more waited than its queue holds");
    assert_int_equal(fake_count_records(fake, "hook_dropped"), 2);
}

/* A burst that does not end is told of all the same, once a minute. */
static void lasting_loss_is_told_of_every_minute(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "note", "h", 0, 1000000);
    send_notes(fake, 0, PH_HOOK_BACKLOG_MAX);
    for (int i = 0; i < 250; i++) {
        send_notes(fake, 0, 1);
        fake_advance(fake, 500);
    }
    assert_int_equal(fake_count_records(fake, "hook_dropped"), 2);
}

/* What an executable is not called for, the functions behind it are, in order. */
static void lost_call_is_lost_for_its_handler_alone(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "note", "full", 1, 0);
    fake_hook_add(fake, "note", "all", 0, 0);
    send_notes(fake, 0, PH_HOOK_BACKLOG_MAX + 10);
    end_note_of(fake, "full", 0);
    end_note_of(fake, "all", 0);
    uint64_t full = assert_called(fake, "full"); /* for the eleventh */
    for (int note = 1; note <= 10; note++)
        end_note_of(fake, "all", note);
    assert_no_call(fake);
    fake_hook_done(fake, full, 0, NULL);
    end_note_of(fake, "all", 11);
    assert_int_equal(handler_of(fake, "all")->dropped, 0);
}

/* ---- Adding and removing ------------------------------------------------------------------- */

/* A handler's name is given or made up, and unique. */
static void handlers_have_names(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op = fake_hook_add(fake, "note", "mine", 0, 0);
    assert_string_equal(ph_op_result(op)->reply, "mine");
    assert_int_equal(fake_code(fake_hook_add(fake, "other", "mine", 0, 0)), PH_EEXISTS);
    op = fake_hook_add(fake, "note", "", 0, 0);
    assert_int_equal(strncmp(ph_op_result(op)->reply, "hook-", 5), 0);
    assert_int_equal(fake_code(fake_hook_remove(fake, "nobody")), PH_ENOTFOUND);
}

/* The number of handlers is bounded, and the refusal names it. */
static void too_many_handlers_are_refused(void **state)
{
    struct fake_hub *fake = *state;
    for (int i = 0; i < PH_HOOKS_MAX; i++)
        assert_int_equal(fake_code(fake_hook_add(fake, "note", "", 0, 0)), 0);
    assert_int_equal(fake_code(fake_hook_add(fake, "note", "", 0, 0)), PH_ELIMIT);
}

/* A removal waits for the running call; afterwards the handler is never called again. */
static void removal_waits_for_the_running_call(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "h", 0, 0);
    fake_dispatch(fake, "note", 0);
    uint64_t number = assert_called(fake, "h");
    struct ph_op *op = fake_hook_remove(fake, "h");
    assert_int_equal(fake_code(op), 1);
    assert_int_equal(fake_code(fake_hook_remove(fake, "h")), PH_ENOTFOUND);
    fake_dispatch(fake, "note", 0);
    fake_hook_done(fake, number, 0, NULL);
    assert_int_equal(fake_code(op), 0);
    assert_no_call(fake);
    assert_int_equal(fake->hub.hooks.busy, 0);
}

/* A removal of a handler that is not running is done at once. */
static void removal_of_an_idle_handler_is_immediate(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "h", 0, 0);
    assert_int_equal(fake_code(fake_hook_remove(fake, "h")), 0);
    fake_dispatch(fake, "note", 0);
    assert_no_call(fake);
}

/* An executable that is removed is not called for what waits; that is told, and harms no other. */
static void removed_executable_leaves_its_queue(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "note", "gone", 1, 0);
    fake_hook_add(fake, "note", "all", 0, 0);
    send_notes(fake, 0, 4);
    struct ph_op *op = fake_hook_remove(fake, "gone");
    end_call_of(fake, "gone");
    assert_int_equal(fake_code(op), 0);
    assert_string_equal(fake_last(fake, "hook_dropped", NULL)->text,
                        "gone on note: not called for 3 events: it was removed");
    for (int note = 0; note < 4; note++)
        end_note_of(fake, "all", note);
    assert_no_call(fake);
}

/* ---- The end of the hub -------------------------------------------------------------------- */

/* A hub that ends waits for its hook calls. */
static void shutdown_waits_for_its_calls(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "coordinator_shutdown", "one", 0, 0);
    add_executable(fake, "coordinator_shutdown", "two", 0, 0);
    struct ph_op *op = fake_shutdown(fake);
    end_call_of(fake, "one");
    assert_int_equal(fake_code(op), 1);
    end_call_of(fake, "two");
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(fake_count_records(fake, "hook_dropped"), 0);
}

/* It waits for all of them together no longer than PH_HOOKS_END_MS, however many they are and
 * however long each may take. What was not called by then is counted and told. */
static void shutdown_waits_once_for_all_calls(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "process_startups", "slow", 1, 1000);
    fake_hook_add(fake, "process_startups", "behind", 0, 100000);
    fake_start(fake, "c-[1..30]", "");
    fake_up_all(fake);
    struct ph_op *op = fake_shutdown(fake);
    for (int i = 1; i <= 30; i++) {
        char id[16];
        snprintf(id, sizeof id, "c-%d", i);
        fake_down(fake, id, PH_EXIT_CODE, 0);
    }
    end_call_of(fake, "slow");
    fake_advance(fake, PH_HOOKS_END_MS - 1);
    assert_int_equal(fake_code(op), 1);
    fake_advance(fake, 1);
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(handler_of(fake, "slow")->dropped, 28);
    assert_int_equal(handler_of(fake, "behind")->dropped, 29);
    assert_int_equal(fake_count_records(fake, "hook_dropped"), 2);
    assert_string_equal(fake_last(fake, "hook_dropped", NULL)->text,
                        "behind on process_startups: not called for 29 events: the hub ended");
    fake_hook_done(fake, handler_of(fake, "slow")->number, 0, NULL); /* nobody waits for it */
    assert_int_equal(handler_of(fake, "slow")->calls, 2);
}

/* A call that still runs then is told of, unless it has been as late. */
static void shutdown_tells_of_the_call_that_it_leaves(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "coordinator_shutdown", "late", 1, 1000);
    add_executable(fake, "coordinator_shutdown", "long", 0, 60000);
    struct ph_op *op = fake_shutdown(fake);
    fake_advance(fake, PH_HOOKS_END_MS);
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(fake_count_records(fake, "hook_failed"), 2);
    assert_string_equal(fake_last(fake, "hook_failed", NULL)->text,
                        "long on coordinator_shutdown: it still ran when the hub ended");
}

/* Children that wait for an alter handler when the hub ends are not held up by one after the other.
 */
static void shutdown_waits_for_one_alter_call(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "one", 1, 1000);
    fake_hook_add(fake, "child_data_alter", "two", 0, 1000);
    fake_start(fake, "a b c", "");
    struct ph_op *op = fake_shutdown(fake);
    fake_advance(fake, 1000);
    assert_called(fake, "one");
    assert_no_call(fake);
    assert_int_equal(fake->hub.snapshot.children, 0);
    fake_advance(fake, PH_HOOKS_END_MS);
    assert_int_equal(fake_code(op), 0);
}

/* An alter call that hangs holds up the end like any other call, also if its child was stopped. */
static void shutdown_does_not_wait_for_the_timeout_of_an_alter_call(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "child_data_alter", "h", 0, 120000);
    fake_start(fake, "hangs", "");
    fake_stop(fake, "hangs");
    fake_advance(fake, 1000);
    struct ph_op *op = fake_shutdown(fake);
    fake_advance(fake, 200);
    assert_int_equal(fake->hub.snapshot.children, 0);
    fake_advance(fake, PH_HOOKS_END_MS);
    assert_int_equal(fake_code(op), 0);
}

/* The answer of such a call concerns no child any more. */
static void alter_call_may_answer_after_its_child_has_ended(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "child_data_alter", "h", 0, 120000);
    fake_start(fake, "a b", "");
    struct ph_op *op = fake_shutdown(fake);
    fake_advance(fake, 200);
    assert_int_equal(fake->hub.snapshot.children, 0);
    fake_hook_done(fake, assert_called(fake, "h"), 0, fake_spec("args=1"));
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), 0);
}

/* ---- Listeners of custom events ------------------------------------------------------------ */

/* A custom event reaches the listeners of its name, with its payload, and no others. */
static void custom_events_reach_their_listeners(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "deploy", "d", 0, 0);
    fake_hook_add(fake, "other", "o", 0, 0);
    struct ph_event *event = fake_custom(fake, "deploy", NULL);
    event->dispatch.payload = ph_copy_text("v1 \"quoted\"", 11);
    event->gated.priority = 3;
    fake_submit(fake, event);
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_int_equal(call->number, handler_of(fake, "d")->number);
    assert_non_null(strstr(call->text, ",\"priority\":3,\"payload\":\"v1 \\\"quoted\\\"\""));
    assert_no_call(fake);
}

/* Members: local and global are heard here, external is not. */
static void members_choose_who_hears_a_custom_event(void **state)
{
    static const struct {
        enum ph_audience members;
        size_t here;
    } cases[] = {{PH_MEMBERS_GLOBAL, 1}, {PH_MEMBERS_LOCAL, 1}, {PH_MEMBERS_EXTERNAL, 0}};
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct fake_hub *fake = fake_create("", 7);
        fake_hook_add(fake, "note", "h", 0, 0);
        struct ph_event *event = fake_custom(fake, "note", NULL);
        event->dispatch.members = cases[i].members;
        fake_submit(fake, event);
        assert_int_equal(fake_count_calls(fake, FAKE_HOOK, NULL), cases[i].here);
        fake_destroy(fake);
    }
    (void)state;
}

/* A program may dispatch on a hub that it has stopped. */
static void call_on_a_stopped_hub_times_out(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "note", "hangs", 1, 1000);
    fake_hook_add(fake, "note", "next", 0, 0);
    assert_int_equal(fake_code(fake_shutdown(fake)), 0);
    send_notes(fake, 0, 1);
    assert_called(fake, "hangs");
    fake_advance(fake, 1000);
    end_note_of(fake, "next", 0);
}

#define NARRATIVE(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

/* It does not wrap around into the past. */
static void timeout_beyond_the_clock_never_ends(void **state)
{
    struct fake_hub *fake = *state;
    fake_advance(fake, 1000);
    fake_hook_add(fake, "note", "patient", 0, UINT64_MAX);
    send_notes(fake, 0, 1);
    fake_advance(fake, 60000);
    end_note_of(fake, "patient", 0);
    assert_int_equal(fake_count_records(fake, "hook_failed"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NARRATIVE(handlers_are_called_by_priority_then_registration),
        NARRATIVE(handlers_work_on_several_events_at_a_time),
        NARRATIVE(new_handler_is_told_of_no_old_event),
        NARRATIVE(calls_of_one_handler_come_one_at_a_time),
        NARRATIVE(only_what_ran_is_inserted_and_removed),
        NARRATIVE(hooks_of_a_large_start_count_all_children),
        NARRATIVE(life_of_a_child_fires_its_hooks),
        NARRATIVE(failing_handler_harms_nothing),
        NARRATIVE(late_handler_harms_nothing),
        NARRATIVE(timeout_beyond_the_clock_never_ends),
        NARRATIVE(call_on_a_stopped_hub_times_out),
        NARRATIVE(stray_answers_are_ignored),
        NARRATIVE(function_is_called_for_every_event),
        NARRATIVE(full_queue_of_an_executable_loses_the_oldest_call),
        NARRATIVE(lost_calls_are_told_of_once),
        NARRATIVE(lasting_loss_is_told_of_every_minute),
        NARRATIVE(lost_call_is_lost_for_its_handler_alone),
        NARRATIVE(handlers_have_names),
        NARRATIVE(too_many_handlers_are_refused),
        NARRATIVE(removal_waits_for_the_running_call),
        NARRATIVE(removal_of_an_idle_handler_is_immediate),
        NARRATIVE(removed_executable_leaves_its_queue),
        NARRATIVE(shutdown_waits_for_its_calls),
        NARRATIVE(shutdown_waits_once_for_all_calls),
        NARRATIVE(shutdown_tells_of_the_call_that_it_leaves),
        NARRATIVE(shutdown_waits_for_one_alter_call),
        NARRATIVE(shutdown_does_not_wait_for_the_timeout_of_an_alter_call),
        NARRATIVE(alter_call_may_answer_after_its_child_has_ended),
        NARRATIVE(custom_events_reach_their_listeners),
        NARRATIVE(members_choose_who_hears_a_custom_event),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
