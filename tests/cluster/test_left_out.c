/* Under diverge, the states of a node that the others leave out for a broken link. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static int set_up(void **state)
{
    struct fake_cluster *c = fc_create_settled(3, "");
    c->merges = true;
    *state = c;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* n1 and n3 do not reach each other. Returns the one that is left out, once it is fenced. */
static unsigned cut_one_pair(struct fake_cluster *c)
{
    fc_cut(c, 0, 2);
    fc_cut(c, 2, 0);
    fc_run(c, 30000);
    unsigned out = fc_hub(c, 0)->hub.fenced ? 0 : 2;
    assert_true(fc_hub(c, out)->hub.fenced);
    return out;
}

/* The same with children that have worked. `had`: so many were on that node. */
static unsigned break_one_pair(struct fake_cluster *c, const char *ids, uint64_t *had)
{
    fc_start(c, 0, ids);
    fc_settle(c);
    const uint64_t before[] = {fc_local(c, 0), 0, fc_local(c, 2)};
    for (unsigned i = 1; fc_where(c, fc_id(i)) >= 0; i++)
        fc_send(c, 1, fc_id(i), "work");
    fc_run(c, 100);
    unsigned out = cut_one_pair(c);
    *had = before[out];
    return out;
}

/* Also more of them than may be merged at once. */
static void states_of_a_node_that_is_left_out_are_merged(void **state)
{
    enum { MANY = 4 * PH_MERGE_WINDOW };
    struct fake_cluster *c = *state;
    uint64_t had, merged = 0;
    unsigned out = break_one_pair(c, "c-[1..4096]", &had);
    for (unsigned i = 1; i <= MANY; i++)
        assert_true(fc_where(c, fc_id(i)) >= 0 && fc_where(c, fc_id(i)) != (int)out);
    fc_heal(c);
    fc_settle(c);
    for (unsigned i = 1; i <= MANY; i++)
        merged += strstr(fc_state(c, fc_id(i)), " + ") != NULL;
    assert_int_equal(merged, had);
}

/* Nobody else runs them any more. */
static void node_that_was_left_out_resumes_with_its_states(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t had;
    unsigned out = break_one_pair(c, "c-[1..30]", &had);
    fc_kill(c, 1, false);
    fc_kill(c, 2 - out, false);
    fc_run(c, 20000);
    assert_int_equal(fc_local(c, out), 30);
    assert_int_equal(fake_count_records(fc_hub(c, out), "merge_aborted"), had);
}

static void stream_states(struct fake_cluster *c)
{
    assert_int_equal(
        fc_set(c, 0, "redundancy=replica\nreplica.model=active_passive\nreplica.stream=1s"), 0);
}

/* Returns the node that a broken pair leaves out, which it tries once. */
static unsigned start_replicated(struct fake_cluster *c, const char *ids)
{
    uint64_t had;
    stream_states(c);
    unsigned out = break_one_pair(c, ids, &had);
    fc_heal(c);
    fc_settle(c);
    return out;
}

/* The number of a child whose primary is there. */
static unsigned first_on(struct fake_cluster *c, unsigned node)
{
    unsigned number = 1;
    while (fc_where(c, fc_id(number)) != (int)node)
        assert_true(++number <= 30);
    return number;
}

/* Its successor has begun with the streamed state, which a merge would count twice. With a long
 * dead-after its node hears of that before it finds itself left out. */
static void child_with_a_warm_replica_is_not_merged(void **state)
{
    struct fake_cluster *c = *state;
    unsigned out = start_replicated(c, "c-[1..30]");
    fc_hub(c, out)->hub.cluster->dead_after_ms *= 4;
    assert_int_equal(cut_one_pair(c), out);
    fc_heal(c);
    fc_settle(c);
    for (unsigned i = 1; i <= 30; i++)
        assert_null(strstr(fc_state(c, fc_id(i)), " + "));
}

/* It is left out only when the first link returns, long after it has lost its replicas. */
static void child_is_not_merged_after_a_heal_in_two_steps(void **state)
{
    struct fake_cluster *c = *state;
    unsigned out = start_replicated(c, "c-[1..30]");
    unsigned own = first_on(c, out);
    fc_split(c, 1u << out);
    fc_run(c, 20000);
    fc_heal(c);
    assert_int_equal(cut_one_pair(c), out);
    fc_heal(c);
    fc_settle(c);
    assert_null(strstr(fc_state(c, fc_id(own)), " + "));
}

static void drain_others(struct fake_cluster *c, unsigned out)
{
    assert_int_equal(fc_wait(c, fc_drain(c, 1, "n2", true), 10000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 1, out ? "n1" : "n3", true), 10000), 0);
    fc_settle(c);
}

/* The row of a promotion may overtake the heartbeat with the new view, and looks like this end. */
static void replica_that_has_just_gone_counts_as_promoted(void **state)
{
    struct fake_cluster *c = *state;
    unsigned out = start_replicated(c, "c-[1..30]"), own = first_on(c, out);
    drain_others(c, out);
    fc_run(c, 1000);
    assert_int_equal(cut_one_pair(c), out);
    assert_null(fake_child(fc_hub(c, out), fc_id(own))); /* one that is saved would stay */
}

/* The drain of the others has ended its replica. */
static void child_that_has_lost_its_replica_is_saved(void **state)
{
    struct fake_cluster *c = *state;
    unsigned out = start_replicated(c, "c-[1..3]");
    drain_others(c, out);
    fc_send(c, 1, "c-1", "work");
    fc_run(c, 10000);
    char *before = strdup(fc_state(c, "c-1"));
    assert_int_equal(cut_one_pair(c), out);
    fc_heal(c);
    fc_settle(c);
    assert_non_null(strstr(fc_state(c, "c-1"), before));
    free(before);
}

/* It gets its state back, since the other side could only let it wait, and has no replica. */
static void child_that_is_tied_to_a_left_out_node_resumes(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t had;
    stream_states(c);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "on1", "on=n1"), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "on3", "on=n3"), 1000), 0);
    fc_send(c, 1, "on1", "work");
    fc_send(c, 1, "on3", "work");
    unsigned out = break_one_pair(c, "c-[1..30]", &had);
    fc_heal(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, out ? "on3" : "on1"), out ? "born n3 n3" : "born n1 n1");
    assert_int_equal(fake_count_records(fc_hub(c, out), "child_conflict"), 0);
}

/* Otherwise the request would wait for the heal, and a later start get the old state. */
static void stop_removes_the_state_of_a_left_out_node(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t had;
    unsigned out = break_one_pair(c, "c-[1..30]", &had);
    assert_int_equal(fc_local(c, out), had);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), "c-[1..30]"), 5000), 0);
    fc_run(c, 1000);
    assert_int_equal(fc_local(c, out), 0);
}

/* The fence comes in its time all the same. */
static void save_that_a_fence_ends_is_told(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t had;
    c->nodes[0]->busy = c->nodes[2]->busy = true;
    unsigned out = break_one_pair(c, "c-[1..30]", &had);
    assert_int_equal(fc_local(c, out), 0);
    assert_int_equal(fake_count_records(fc_hub(c, out), "state_lost"), had);
}

/* The states that wait do not hold it up. */
static void node_that_is_left_out_ends_at_once(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t had;
    unsigned out = break_one_pair(c, "c-[1..30]", &had);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, out)), 100), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(states_of_a_node_that_is_left_out_are_merged),
        TEST(node_that_was_left_out_resumes_with_its_states),
        TEST(child_with_a_warm_replica_is_not_merged),
        TEST(child_is_not_merged_after_a_heal_in_two_steps),
        TEST(replica_that_has_just_gone_counts_as_promoted),
        TEST(child_that_has_lost_its_replica_is_saved),
        TEST(child_that_is_tied_to_a_left_out_node_resumes),
        TEST(stop_removes_the_state_of_a_left_out_node),
        TEST(save_that_a_fence_ends_is_told),
        TEST(node_that_is_left_out_ends_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
