/* What becomes of other nodes and requests while the log of one node is late. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/lib/narrow.h"

#define MANY "a-[1..8192]"

enum { N1, N2, N3, N4, N5, MANY_COUNT = 8192, LONG_MS = 12000 };

static struct fake_cluster *create_large(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start(c, N1, MANY);
    fc_settle(c);
    fc_run(c, 7000);
    return c;
}

static void begin_slow_newcomer(struct fake_cluster *c, unsigned node, const char *options)
{
    c->expects = 1;
    narrow_begin(c, 1u << node);
    fc_begin(c, node, options);
    fc_link_all(c);
    narrow_run(c, 2000);
}

/* A test proves nothing if its slow nodes have learned all children before its end. */
static void destroy(struct fake_cluster *c)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->pipes[N1][node].narrow)
            assert_true(ph_members_catch_up(fc_hub(c, node)->hub.cluster, c->now_ms));
    fc_destroy(c);
}

/* ---- A node that has caught up, beside one that has not -------------------------------------- */

/* N3 knows where all children run, for however long it has to wait outside of the view. */
static void node_that_joins_again_doubles_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_large(3, "");
    assert_int_equal(fc_wait(c, fc_leave(c, N3), 30000), 0);
    fc_run(c, 2000);
    begin_slow_newcomer(c, N4, "");
    uint64_t doubled = c->doubled;
    fc_join(c, N3);
    narrow_run(c, LONG_MS);
    assert_int_equal(c->doubled - doubled, 0);
    destroy(c);
}

/* N3 and N4 have each other in their view, so their wait for a meeting ends at its deadline. */
static void two_quick_newcomers_double_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_large(2, "");
    begin_slow_newcomer(c, N5, "");
    fc_begin(c, N3, "");
    fc_begin(c, N4, "");
    fc_link(c, N3, N4);
    fc_run(c, 100);
    fc_link_all(c);
    narrow_run(c, LONG_MS);
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* N3 was told of no other node, and is found by them. */
static void node_that_is_found_doubles_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_large(2, "");
    begin_slow_newcomer(c, N4, "");
    c->expects = 0;
    fc_begin(c, N3, "");
    fc_link_all(c);
    narrow_run(c, LONG_MS);
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* N2 soon knows all of N1, but cannot admit it before N3 does. */
static void side_with_a_slow_member_doubles_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_split(c, 1 << N1);
    fc_run(c, 7000);
    fc_start(c, N1, MANY);
    narrow_begin(c, 1 << N3);
    fc_heal(c);
    narrow_run(c, LONG_MS);
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* A pause fences N3 for a moment. It must not end up with another view than N1 and N2. */
static void short_fence_amid_joins_keeps_no_child_down(void **state)
{
    (void)state;
    struct fake_cluster *c = create_large(3, "partition=majority");
    begin_slow_newcomer(c, N4, "partition=majority");
    fc_begin(c, N5, "partition=majority");
    fc_link_all(c);
    narrow_run(c, 3000);
    fc_hub(c, N3)->hub.slice_max = 4; /* its scan takes two seconds */
    c->nodes[N3]->paused_ms = c->now_ms + 2450;
    narrow_run(c, 5000);
    fc_hub(c, N3)->hub.slice_max = fc_hub(c, N1)->hub.slice_max;
    narrow_run(c, LONG_MS);
    assert_int_equal(fc_hub(c, N3)->hub.cluster->fences, 1);
    assert_int_equal(fc_local(c, N1) + fc_local(c, N2) + fc_local(c, N3) + fc_local(c, N5),
                     MANY_COUNT);
    destroy(c);
}

/* N2 has been back for long when N3 dies, so two of three nodes work all the time. */
static void restarted_member_votes_beside_a_slow_newcomer(void **state)
{
    (void)state;
    struct fake_cluster *c = create_large(3, "partition=majority");
    begin_slow_newcomer(c, N4, "partition=majority");
    fc_kill(c, N2, false);
    narrow_run(c, 1000);
    fc_begin(c, N2, "partition=majority");
    fc_link_all(c);
    narrow_run(c, LONG_MS);
    fc_kill(c, N3, false);
    narrow_run(c, 3000);
    assert_int_equal(fc_hub(c, N1)->hub.cluster->fences, 0);
    destroy(c);
}

/* ---- A member that catches up itself --------------------------------------------------------- */

/* N2 to N4 are a hub, and N2 learns slowly of the many children of N1. */
static struct fake_cluster *create_slow_member(const char *options)
{
    struct fake_cluster *c = fc_create(4, options);
    fc_link(c, N2, N3);
    fc_link(c, N2, N4);
    fc_link(c, N3, N4);
    assert_true(fc_settle_some(c, 1 << N2 | 1 << N3 | 1 << N4, 3, 10000));
    fc_start(c, N1, MANY);
    fc_run(c, 7000);
    narrow_begin(c, 1 << N2);
    fc_link_all(c);
    narrow_run(c, 2000);
    return c;
}

/* Three hubs meet: N1, N2 with N3, and N4 with N5. N2 learns slowly of the children of N1. */
static struct fake_cluster *create_three_sides(void)
{
    struct fake_cluster *c = fc_create(5, "");
    fc_link(c, N2, N3);
    fc_link(c, N4, N5);
    fc_start(c, N1, MANY);
    fc_run(c, 7000);
    narrow_begin(c, 1 << N2);
    c->turns = 1;
    fc_link_all(c);
    narrow_run(c, 5000);
    return c;
}

/* N3 knows all, but cannot join before N2 does. N4 and N5 do not count on it meanwhile. */
static void three_sides_double_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_three_sides();
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N4), "c-[1..16]", ""), 3000), 0);
    narrow_run(c, 3000);
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* N1 waits outside of the view. It gets each intent before the row of the node that starts it. */
static void side_that_waits_starts_no_child_of_the_other(void **state)
{
    (void)state;
    struct fake_cluster *c = create_slow_member("");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N4), "b-[1..16]", ""), 3000), 0);
    narrow_run(c, 1000);
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* N4 admits N3 after its restart. Unless N2 does so too, their views differ and nothing starts. */
static void member_that_catches_up_holds_up_no_start(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        const char *options = majority ? "partition=majority" : "";
        struct fake_cluster *c = create_slow_member(options);
        fc_kill(c, N3, false);
        narrow_run(c, 1000);
        fc_begin(c, N3, options);
        fc_link_all(c);
        narrow_run(c, LONG_MS);
        struct ph_op *start = fake_start(fc_hub(c, N4), "c-[1..16]", "");
        narrow_run(c, LONG_MS);
        assert_int_equal(fake_code(start), 0);
        destroy(c);
    }
}

/* N1 has seen the first instances run, which says nothing about the new ones. */
static void side_that_waits_starts_no_id_that_is_used_again(void **state)
{
    (void)state;
    struct fake_cluster *c = create_slow_member("");
    for (unsigned round = 0; round < 2; round++) {
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N4), "b-[1..16]", ""), 3000), 0);
        narrow_run(c, 1000);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N4), "b-[1..16]"), 3000), 0);
        narrow_run(c, 1000);
    }
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* After its restart N3 learns the children of N1 as slowly as N2, and admits nobody meanwhile. */
static void restarted_member_that_catches_up_holds_up_no_start(void **state)
{
    (void)state;
    struct fake_cluster *c = create_slow_member("");
    fc_kill(c, N3, false);
    narrow_run(c, 1000);
    fc_begin(c, N3, "");
    narrow_begin(c, 1 << N2 | 1 << N3);
    fc_link_all(c);
    narrow_run(c, 6000);
    struct ph_op *start = fake_start(fc_hub(c, N4), "c-[1..16]", "");
    narrow_run(c, LONG_MS);
    assert_int_equal(fake_code(start), 0);
    destroy(c);
}

/* A lock makes N4 admit N3 late, when the matrix is stable and N2 prefers no members any more. */
static void member_that_catches_up_follows_a_late_admission(void **state)
{
    (void)state;
    struct fake_cluster *c = create_slow_member("");
    fc_kill(c, N3, false);
    narrow_run(c, 1000);
    struct ph_event *event = ph_event_create(PH_EVENT_LOCK);
    memcpy(event->lock.name, "work", sizeof "work");
    event->lock.level = PH_PRIORITY_LOCKED;
    event->lock.for_ms = 5000;
    fc_post_event(&fc_hub(c, N4)->hub, event);
    fc_begin(c, N3, "");
    fc_link_all(c);
    narrow_run(c, 7000);
    struct ph_op *start = fake_start(fc_hub(c, N4), "c-[1..16]", "");
    narrow_run(c, LONG_MS);
    assert_int_equal(fake_code(start), 0);
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* ---- Ids that are used again ----------------------------------------------------------------- */

static struct fake_cluster *create_used_ids(const char *spec)
{
    struct fake_cluster *c = create_slow_member("");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N4), "b-[1..16]", spec), 3000), 0);
    narrow_run(c, 1000);
    assert_int_equal(c->doubled, 0);
    return c;
}

static void start_again_and_destroy(struct fake_cluster *c)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N4), "b-[1..16]", ""), 3000), 0);
    narrow_run(c, 1000);
    assert_int_equal(c->doubled, 0);
    destroy(c);
}

/* N1 sees the instances end before it hears why. */
static void side_that_waits_revives_no_stopped_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_used_ids("");
    size_t starts = c->nodes[N1]->starts;
    c->pipes[N4][N1].stream_ms = 20;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N4), "b-[1..16]"), 3000), 0);
    narrow_run(c, 1000);
    assert_int_equal(c->nodes[N1]->starts - starts, 0);
    destroy(c);
}

/* The second start overtakes the stop on its way to N1. */
static void side_that_waits_and_misses_a_stop_doubles_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_used_ids("");
    c->pipes[N3][N1].stream_ms = 200;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N3), "b-[1..16]"), 3000), 0);
    fc_run(c, 100);
    start_again_and_destroy(c);
}

/* The tombstone of such a child is older than its instance. */
static void side_that_waits_doubles_no_child_that_had_ended(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_used_ids("restart=temporary");
    for (unsigned i = 1; i <= 16; i++) {
        snprintf(id, sizeof id, "b-%u", i);
        fc_exit(c, (unsigned)fc_where(c, id), id, 0);
    }
    narrow_run(c, 1000);
    start_again_and_destroy(c);
}

/* N1 hears that the first instances run only after their stop. */
static void side_that_waits_is_not_misled_by_a_late_row(void **state)
{
    (void)state;
    struct fake_cluster *c = create_slow_member("");
    c->pipes[N2][N1].stream_ms = c->pipes[N3][N1].stream_ms = 200;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N4), "b-[1..16]", ""), 3000), 0);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N4), "b-[1..16]"), 3000), 0);
    narrow_run(c, 1000);
    c->pipes[N2][N1].stream_ms = c->pipes[N3][N1].stream_ms = 0;
    assert_int_equal(c->doubled, 0);
    start_again_and_destroy(c);
}

/* N1 has been a member, and returns from a partition with many children. */
static void former_member_doubles_no_child_that_had_ended(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(4, "");
    fc_split(c, 1 << N1);
    fc_run(c, 7000);
    fc_start(c, N1, MANY);
    narrow_begin(c, 1 << N2);
    fc_heal(c);
    narrow_run(c, 3000);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N4), "b-[1..16]", "restart=temporary"), 3000),
                     0);
    narrow_run(c, 1000);
    assert_int_equal(c->doubled, 0);
    for (unsigned i = 1; i <= 16; i++) {
        snprintf(id, sizeof id, "b-%u", i);
        fc_exit(c, (unsigned)fc_where(c, id), id, 0);
    }
    narrow_run(c, 1000);
    start_again_and_destroy(c);
}

/* ---- Drains ---------------------------------------------------------------------------------- */

/* Nothing is left on N1, but its last rows are late. */
static void drain_of_an_empty_node_blames_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    c->pipes[N1][N2].full = true;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N1), "a", "on=n1"), 3000), 0);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N1), "a"), 3000), 0);
    struct ph_op *drain = fc_drain(c, N2, "n1", true);
    fc_run(c, 7000);
    c->pipes[N1][N2].full = false;
    assert_int_equal(fc_wait(c, drain, 3000), 0);
    fc_destroy(c);
}

/* N1 drops the rows that say where its children went while it has no session with N3, and sends a
 * snapshot in their place. The rows of N2, which runs them, come later than that. */
static void snapshot_of_a_source_doubles_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start(c, N1, "a-[1..60]");
    assert_int_equal(fc_wait(c, fc_pin(c, N1, "a-[1..60]", "n1"), 5000), 0);
    fc_settle(c);
    fc_cut(c, N1, N3);
    fc_cut(c, N3, N1);
    fc_break(c, N1, N3);
    c->pipes[N2][N3].stream_ms = 2500;
    assert_int_equal(fc_wait(c, fc_pin(c, N1, "a-[1..60]", "n2"), 500), 0);
    fc_run(c, 1000);
    assert_true(ph_directory_log_floor(c->nodes[N1]->directory) > 60);
    uint64_t doubled = c->doubled;
    fc_heal(c);
    fc_run(c, 3000);
    c->pipes[N2][N3].stream_ms = 0;
    fc_settle(c);
    assert_int_equal(c->doubled - doubled, 0);
    assert_int_equal(fc_local(c, N2), 60);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(node_that_joins_again_doubles_no_child),
        cmocka_unit_test(two_quick_newcomers_double_no_child),
        cmocka_unit_test(node_that_is_found_doubles_no_child),
        cmocka_unit_test(side_with_a_slow_member_doubles_no_child),
        cmocka_unit_test(short_fence_amid_joins_keeps_no_child_down),
        cmocka_unit_test(restarted_member_votes_beside_a_slow_newcomer),
        cmocka_unit_test(three_sides_double_no_child),
        cmocka_unit_test(side_that_waits_starts_no_child_of_the_other),
        cmocka_unit_test(member_that_catches_up_holds_up_no_start),
        cmocka_unit_test(side_that_waits_starts_no_id_that_is_used_again),
        cmocka_unit_test(restarted_member_that_catches_up_holds_up_no_start),
        cmocka_unit_test(member_that_catches_up_follows_a_late_admission),
        cmocka_unit_test(side_that_waits_revives_no_stopped_child),
        cmocka_unit_test(side_that_waits_and_misses_a_stop_doubles_no_child),
        cmocka_unit_test(side_that_waits_doubles_no_child_that_had_ended),
        cmocka_unit_test(side_that_waits_is_not_misled_by_a_late_row),
        cmocka_unit_test(former_member_doubles_no_child_that_had_ended),
        cmocka_unit_test(drain_of_an_empty_node_blames_no_child),
        cmocka_unit_test(snapshot_of_a_source_doubles_no_child),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
