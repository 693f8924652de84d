/* Children that do not run any more and are remembered, over a restart of their node. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"

static int set_up(void **state)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    fc_begin(c, 0, "");
    fc_settle(c);
    *state = c;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static int past_state(const struct fake_cluster *c, const char *id)
{
    const struct ph_child *child = ph_past_find(&c->nodes[0]->fake.hub, id, strlen(id));
    return child ? (int)ph_child_state(child) : -1;
}

/* `start ID`, `restart ID` or `forget ID`. */
static void request(struct fake_cluster *c, enum ph_event_type type, const char *id)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, 0), type, &op);
    if (type == PH_EVENT_START)
        event->start.ids = fake_ids(id);
    else
        event->target.ids = fake_ids(id);
    fake_submit(fc_hub(c, 0), event);
    assert_int_equal(fc_wait(c, op, 2000), 0);
}

static void run_and_stop(struct fake_cluster *c, const char *ids, const char *spec)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), ids, spec), 2000), 0);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), ids), 2000), 0);
}

static void begin_again(struct fake_cluster *c)
{
    fc_kill(c, 0, true);
    fc_begin(c, 0, "");
    fc_settle(c);
}

/* Children that do not run any more are remembered with their specs, until they are forgotten, also
 * in a renewed journal. The node names those that a command has stopped. */
static void node_that_died_knows_what_was_stopped(void **state)
{
    struct fake_cluster *c = *state;
    run_and_stop(c, "web", "args=--port tags=blue");
    run_and_stop(c, "api", "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "job", "restart=temporary"), 2000), 0);
    fc_crash(c, 0, "job");
    fc_run(c, 10);
    begin_again(c);
    assert_string_equal(fake_last(fc_hub(c, 0), "children_stopped", NULL)->text, "web, api");
    assert_int_equal(past_state(c, "job"), PH_CHILD_DONE);
    const struct ph_child *job = ph_past_find(&c->nodes[0]->fake.hub, "job", 3);
    assert_int_equal(ph_child_exit_rcu(job)->value, 1);
    request(c, PH_EVENT_START, "web");
    assert_string_equal(ph_child_spec_rcu(fake_child(fc_hub(c, 0), "web"))->args, "--port");
    request(c, PH_EVENT_FORGET, "api");
    fc_hub(c, 0)->hub.cluster->journal.flawed = true; /* renews it */
    fc_run(c, 1000);
    begin_again(c);
    assert_int_equal(fc_where(c, "web"), 0);
    assert_int_equal(past_state(c, "web"), -1);
    assert_int_equal(past_state(c, "api"), -1);
    assert_int_equal(past_state(c, "job"), PH_CHILD_DONE);
    request(c, PH_EVENT_RESTART, "job");
    assert_int_equal(fc_where(c, "job"), 0);
}

/* A child that is dropped before it was written leaves nothing that answers wait for. */
static void node_that_remembers_nothing_answers(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "remember=0");
    c->keeps = true;
    fc_begin(c, 0, "remember=0");
    fc_settle(c);
    for (unsigned i = 0; i < 3; i++)
        run_and_stop(c, "web", "");
    fc_run(c, 100);
    const struct ph_journal *journal = &fc_hub(c, 0)->hub.cluster->journal;
    assert_int_equal(journal->persisted, journal->noted);
    fc_destroy(c);
}

/* The disk has as many as the node remembers, the latest ones. */
static void disk_keeps_no_more_than_the_node(void **state)
{
    struct fake_cluster *c = *state;
    fc_hub(c, 0)->hub.options.remember = 50;
    run_and_stop(c, "a-[1..200]", "");
    begin_again(c);
    assert_int_equal(fc_hub(c, 0)->hub.past.count, 50);
}

/* After a rollback the disk has the former spec of a stopped child again. */
static void former_spec_outlives_a_rollback(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options options = {.rollback = true};
    run_and_stop(c, "web", "args=1");
    c->nodes[0]->fails = "bad";
    struct ph_op *start = fake_start_with(fc_hub(c, 0), "web bad", "args=2", options);
    assert_int_equal(fc_wait(c, start, 2000), PH_EPARTIAL);
    begin_again(c);
    request(c, PH_EVENT_START, "web");
    assert_string_equal(ph_child_spec_rcu(fake_child(fc_hub(c, 0), "web"))->args, "1");
}

/* Children leave the list in any order, before and after they are on the disk. */
static void any_of_them_can_be_forgotten(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    run_and_stop(c, "c-[0..9]", "");
    request(c, PH_EVENT_FORGET, "c-9 c-4 c-0 c-5");
    run_and_stop(c, "c-4 c-10", "");
    request(c, PH_EVENT_FORGET, "c-8 c-10");
    for (int round = 0; round < 2; round++) {
        for (unsigned i = 0; i <= 10; i++) {
            bool kept = (i >= 1 && i <= 4) || i == 6 || i == 7;
            snprintf(id, sizeof id, "c-%u", i);
            assert_int_equal(past_state(c, id), kept ? PH_CHILD_STOPPED : -1);
        }
        assert_int_equal(fc_hub(c, 0)->hub.past.count, 6);
        begin_again(c);
    }
}

/* A node forgets a stopped child that has got another spec elsewhere, and keeps the others. */
static void outdated_spec_is_forgotten(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    run_and_stop(c, "web other", "on=n1 args=1");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 2), "web", "on=n2 args=2"), 2000), 0);
    fc_settle(c);
    assert_int_equal(past_state(c, "web"), -1);
    assert_int_equal(past_state(c, "other"), PH_CHILD_STOPPED);
    fc_destroy(c);
}

#define REMEMBERED_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* The job may have run to its end on the node that was lost first: `start all` must leave it out.
 */
static void failed_job_is_done_if_its_node_is_lost_in_its_stop(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    struct ph_op *start = fake_start(fc_hub(c, 0), "job", "restart=temporary not_on=n1");
    assert_int_equal(fc_wait(c, start, 2000), 0);
    fc_settle(c);
    unsigned first = (unsigned)fc_where(c, "job"), second = 3 - first;
    c->nodes[second]->fails = "job";
    fc_kill(c, first, true);
    fc_run(c, 10000);
    fake_assert_state(fc_hub(c, second), "job", PH_STATE_FAILED);
    fc_kill(c, second, true);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "job"), 10000), 0);
    assert_int_equal(past_state(c, "job"), PH_CHILD_DONE);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REMEMBERED_TEST(node_that_died_knows_what_was_stopped),
        REMEMBERED_TEST(disk_keeps_no_more_than_the_node),
        REMEMBERED_TEST(any_of_them_can_be_forgotten),
        REMEMBERED_TEST(former_spec_outlives_a_rollback),
        cmocka_unit_test(failed_job_is_done_if_its_node_is_lost_in_its_stop),
        cmocka_unit_test(outdated_spec_is_forgotten),
        cmocka_unit_test(node_that_remembers_nothing_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
