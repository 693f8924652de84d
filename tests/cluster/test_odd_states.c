/* Requests for children that neither run nor are gone: given up, in back-off, or slow to stop. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "tests/lib/fakecluster_many.h"

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* Starts a child that belongs to the first node. */
static void start_first(struct fake_cluster *c, char id[16], const char *spec)
{
    unsigned i = 0;
    while (fc_owner(c, 0, fc_put_id(id, i)) != 0)
        i++;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, spec), 1000), 0);
    fc_settle(c);
}

/* The new spec has another owner. The job begins only there, whichever node is asked. */
static void replaced_job_begins_on_its_owner(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    for (unsigned asked = 0; asked < 3; asked++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char id[16];
        start_first(c, id, "on=n2 args=plain");
        struct ph_op *op =
            fake_start_with(fc_hub(c, asked), id, "restart=temporary args=plain", replace);
        assert_int_equal(fc_wait(c, op, 1000), 0);
        fc_settle(c);
        assert_int_equal(fc_where(c, id), 0);
        assert_int_equal(c->nodes[1]->starts, 1);
        fc_destroy(c);
    }
}

/* A script that lacks its last command has done its work: no other node repeats the run. */
static void scheduled_run_with_code_127_counts(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    start_first(c, id, "every=1h args=program");
    fc_exit(c, 0, id, 127);
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), 1);
}

/* The asking node never sees it run on the target. */
static void migrate_ends_for_a_child_that_crashes_there(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    start_first(c, id, "backoff=1h backoff_max=1h");
    c->pipes[1][2].full = true;
    struct ph_op *pin = fc_pin(c, 2, id, "n2");
    fc_run(c, 100);
    for (unsigned i = 0; i < 2; i++) {
        fc_crash(c, 1, id);
        fc_run(c, 100);
    }
    fake_assert_state(fc_hub(c, 1), id, PH_STATE_BACKOFF);
    assert_int_equal(fake_code(pin), 1);
    c->pipes[1][2].full = false;
    assert_int_equal(fc_wait(c, pin, 1000), 0);
}

/* A signal from another node reaches a child that is slow to stop. */
static void stopping_child_takes_a_signal_from_elsewhere(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    start_first(c, id, "");
    c->nodes[0]->lingers = true;
    fake_stop(fc_hub(c, 1), id);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fake_signal(fc_hub(c, 1), id, SIGKILL), 100), 0);
}

/* A line with other tags does not undo a stop that is under way. */
static void new_tags_leave_a_stopping_child_stopped(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options keep = {.if_exists = PH_IF_EXISTS_KEEP};
    char id[16];
    start_first(c, id, "configured=yes");
    c->nodes[0]->lingers = true;
    fake_stop(fc_hub(c, 0), id);
    fc_run(c, 100);
    struct ph_op *line = fake_start_with(fc_hub(c, 0), id, "configured=yes tags=a", keep);
    assert_int_equal(fc_wait(c, line, 100), 0);
    assert_true(ph_cluster_was_stopped(&fc_hub(c, 0)->hub, id, strlen(id)));
}

#define ODD_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replaced_job_begins_on_its_owner),
        ODD_TEST(scheduled_run_with_code_127_counts),
        ODD_TEST(migrate_ends_for_a_child_that_crashes_there),
        ODD_TEST(stopping_child_takes_a_signal_from_elsewhere),
        ODD_TEST(new_tags_leave_a_stopping_child_stopped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
