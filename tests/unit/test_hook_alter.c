/* The alter hook: what its handlers make of a spec, and who waits for them. */
#include "engine/base/base.h"
#include "engine/hub/supervisor.h"
#include "tests/lib/fakehub_hooks.h"

static const struct ph_spec *spec_of(struct fake_hub *fake, const char *id)
{
    return ph_child_spec_rcu(fake_child(fake, id));
}

/* The spec goes through all handlers in order, each sees what the one before made of it. */
static void alter_handlers_thread_the_spec(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "second", 0, 0);
    fake_hook_add(fake, "child_data_alter", "first", 10, 0);
    fake_start(fake, "c", "args=0");
    assert_int_equal(fake_count_calls(fake, FAKE_START, "c"), 0);
    fake_hook_done(fake, assert_called(fake, "first"), 0, fake_spec("args=1"));
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_string_equal(call->alter->args, "1");
    assert_non_null(strstr(call->text, "\"id\":\"c\",\"spec\":\"module=fake args=1\""));
    fake_hook_done(fake, call->number, 0, fake_spec("args=2"));
    assert_int_equal(fake_count_calls(fake, FAKE_START, "c"), 1);
    assert_string_equal(spec_of(fake, "c")->args, "2");
}

/* What an alter handler makes must be a good spec of the same kind; else it is not used. */
static void bad_alterations_are_refused(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 0);
    fake_start(fake, "a b", "args=0");
    fake_hook_done(fake, assert_called(fake, "h"), 0, ph_spec_create());
    assert_string_equal(spec_of(fake, "a")->args, "0");
    struct ph_spec *other = fake_spec("args=0");
    assert_int_equal(ph_spec_set(other, "module", "another", NULL), 0);
    fake_hook_done(fake, assert_called(fake, "h"), 0, other);
    assert_string_equal(spec_of(fake, "b")->module, "fake");
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), 2);
    assert_int_equal(handler_of(fake, "h")->failures, 2);
    assert_string_equal(fake_last(fake, "hook_failed", NULL)->text,
                        "h on child_data_alter: it may not change the kind of the child");
}

/* A handler that fails or is late leaves the spec as it was; the child starts all the same. */
static void failing_alter_handler_changes_nothing(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 1000);
    fake_start(fake, "a", "args=0");
    uint64_t handler = assert_called(fake, "h");
    fake_hook_done(fake, handler, PH_EFAILED, fake_spec("args=1"));
    assert_string_equal(spec_of(fake, "a")->args, "0");
    fake_start(fake, "b", "args=0");
    fake_advance(fake, 1000);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), 2);
    fake_hook_done(fake, handler, 0, fake_spec("args=1"));
    assert_string_equal(spec_of(fake, "b")->args, "0");
}

/* A handler that never answers holds up nobody: children behind the late call go on without it. */
static void stuck_alter_handler_holds_up_no_child(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "stuck", 10, 1000);
    fake_hook_add(fake, "child_data_alter", "good", 0, 1000);
    fake_start(fake, "a b c", "");
    fake_advance(fake, 1000);
    uint64_t stuck = assert_called(fake, "stuck");
    for (int i = 0; i < 3; i++)
        fake_hook_done(fake, assert_called(fake, "good"), 0, fake_spec("args=good"));
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), 3);
    fake_start(fake, "d", "");
    fake_hook_done(fake, assert_called(fake, "good"), 0, NULL);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "d"), 1);
    fake_hook_done(fake, stuck, 0, NULL); /* it is back, and asked again */
    fake_start(fake, "e", "");
    assert_called(fake, "stuck");
}

/* Otherwise a mass stop, or the next try of a mass move, would wait for all their calls. */
static void alter_handler_is_spared_stopped_children(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 0);
    fake_start(fake, "a b c", "");
    struct ph_op *stop = fake_stop(fake, "b");
    for (int i = 0; i < 3; i++) {
        const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
        assert_int_equal(call->spared, i == 1);
        fake_hook_done(fake, call->number, 0, NULL);
    }
    assert_int_equal(fake_code(stop), 0);
    assert_int_equal(handler_of(fake, "h")->calls, 2);
}

/* Stops do not wait behind the call of another child that hangs, and the rest keeps its order. */
static void stop_does_not_wait_for_the_alter_call_of_another(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "child_data_alter", "h", 0, 120000);
    fake_start(fake, "hangs before c-[1..600] behind last", "");
    uint64_t number = assert_called(fake, "h");
    struct ph_op *many = fake_stop(fake, "c-[1..600] last"), *own = fake_stop(fake, "hangs");
    fake_advance(fake, 200);
    assert_int_equal(fake_code(many), 0);
    assert_int_equal(fake_code(own), 1);
    fake_start(fake, "new", "");
    fake_hook_done(fake, number, 0, NULL);
    assert_int_equal(fake_code(own), 0);
    static const char *const rest[] = {"before", "behind", "new"};
    for (size_t i = 0; i < PH_COUNT_OF(rest); i++) {
        end_call_of(fake, "h");
        assert_int_equal(fake_count_calls(fake, FAKE_START, rest[i]), 1);
    }
    assert_int_equal(fake->hub.hooks.busy, 0);
}

/* Nor does a child that was stopped during its call wait in the line of the next handler. */
static void stop_does_not_wait_at_the_next_alter_handler(void **state)
{
    struct fake_hub *fake = *state;
    add_executable(fake, "child_data_alter", "one", 1, 120000);
    add_executable(fake, "child_data_alter", "two", 0, 120000);
    fake_start(fake, "hangs c", "");
    end_call_of(fake, "one");
    struct ph_op *stop = fake_stop(fake, "c");
    fake_advance(fake, 200);
    fake_hook_done(fake, handler_of(fake, "one")->number, 0, NULL);
    fake_advance(fake, 200);
    assert_int_equal(fake_code(stop), 0);
}

/* Each start begins with the spec that was asked for: alterations do not pile up. */
static void alterations_do_not_pile_up_over_restarts(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 0);
    fake_start(fake, "c", "args=asked");
    fake_hook_done(fake, assert_called(fake, "h"), 0, fake_spec("args=altered"));
    fake_up(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 1);
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_string_equal(call->alter->args, "asked");
    fake_hook_done(fake, call->number, 0, NULL);
    assert_string_equal(spec_of(fake, "c")->args, "asked");
}

/* A child that is restarted while its handler looks at it asks that handler again: one call at a
 * time, and every answer belongs to the call that runs. */
static void restart_of_an_altering_child_asks_once_more(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 0);
    fake_start(fake, "a b", "args=0");
    uint64_t number = assert_called(fake, "h");
    fake_restart(fake, "a");
    fake_hook_done(fake, number, 0, fake_spec("args=old"));
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_non_null(strstr(call->text, "\"id\":\"b\""));
    assert_no_call(fake);
    fake_hook_done(fake, number, 0, fake_spec("args=b"));
    call = fake_take_verb(fake, FAKE_HOOK);
    assert_non_null(strstr(call->text, "\"id\":\"a\""));
    fake_hook_done(fake, number, 0, fake_spec("args=a"));
    assert_no_call(fake);
    assert_string_equal(spec_of(fake, "a")->args, "a");
    assert_string_equal(spec_of(fake, "b")->args, "b");
}

/* A reload changes the options of a child while a handler has its former spec. Whether that call
 * succeeds or fails, the handler is asked again, and the former spec stays as it was. */
static void update_of_an_altering_child_asks_once_more(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 0);
    for (unsigned fails = 0; fails < 2; fails++) {
        const char *id = fails ? "b" : "a";
        fake_start(fake, id, "max_restarts=1");
        uint64_t number = assert_called(fake, "h");
        struct ph_spec *former = ph_spec_get(ph_child_spec_rcu(fake_child(fake, id)));
        ph_super_update(&fake->hub, fake_child(fake, id), fake_spec("max_restarts=2"));
        fake_hook_done(fake, number, fails ? PH_EFAILED : 0, fake_spec("max_restarts=1 args=old"));
        assert_null(former->asked);
        ph_spec_put(former);
        const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
        assert_int_equal(call->alter->max_restarts, 2);
        fake_hook_done(fake, number, 0, fake_spec("max_restarts=2 args=new"));
        assert_string_equal(spec_of(fake, id)->args, "new");
        assert_int_equal(spec_of(fake, id)->asked->max_restarts, 2);
        fake_take_verb(fake, FAKE_START);
    }
}

/* Children that wait for an alter handler go on when it is removed; its running call counts. */
static void removed_alter_handler_holds_up_no_child(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "slow", 0, 0);
    fake_start(fake, "a b c", "args=0");
    uint64_t number = assert_called(fake, "slow");
    struct ph_op *removal = fake_hook_remove(fake, "slow");
    assert_int_equal(fake_count_calls(fake, FAKE_START, "b"), 1);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "c"), 1);
    assert_int_equal(fake_code(removal), 1);
    fake_hook_done(fake, number, 0, fake_spec("args=1"));
    assert_int_equal(fake_code(removal), 0);
    assert_string_equal(spec_of(fake, "a")->args, "1");
    assert_string_equal(spec_of(fake, "b")->args, "0");
    assert_no_call(fake);
}

/* A start compares with what was asked for before, not with what the hooks made of it. */
static void start_of_an_altered_child_stays_idempotent(void **state)
{
    struct fake_hub *fake = *state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 0);
    fake_start(fake, "c", "args=asked");
    fake_hook_done(fake, assert_called(fake, "h"), 0, fake_spec("args=altered"));
    fake_up(fake, "c");
    struct ph_op *op = fake_start(fake, "c", "args=asked");
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(ph_op_result(op)->same, 1);
    assert_int_equal(fake_code(fake_start(fake, "c", "args=altered")), PH_EEXISTS);
}

#define NARRATIVE(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        NARRATIVE(alter_handlers_thread_the_spec),
        NARRATIVE(bad_alterations_are_refused),
        NARRATIVE(failing_alter_handler_changes_nothing),
        NARRATIVE(stuck_alter_handler_holds_up_no_child),
        NARRATIVE(alter_handler_is_spared_stopped_children),
        NARRATIVE(stop_does_not_wait_for_the_alter_call_of_another),
        NARRATIVE(stop_does_not_wait_at_the_next_alter_handler),
        NARRATIVE(alterations_do_not_pile_up_over_restarts),
        NARRATIVE(restart_of_an_altering_child_asks_once_more),
        NARRATIVE(update_of_an_altering_child_asks_once_more),
        NARRATIVE(removed_alter_handler_holds_up_no_child),
        NARRATIVE(start_of_an_altered_child_stays_idempotent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
