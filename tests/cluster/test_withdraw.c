/* A start that fails on one side of a partition takes back nothing but itself. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/cluster/inside.h"

enum { APART_MS = 10000 };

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

/* Nodes reach each other if `sides` has the same letter for them. */
static void part(struct fake_cluster *c, const char *sides)
{
    fc_heal(c);
    for (unsigned from = 0; from < 3; from++)
        for (unsigned to = 0; to < 3; to++)
            if (sides[from] != sides[to])
                fc_cut(c, from, to);
    fc_run(c, APART_MS);
}

static void start(struct fake_cluster *c, unsigned node)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, node), "a", ""), 5000), 0);
    fc_run(c, 100);
}

static void stop_child(struct fake_cluster *c, unsigned node)
{
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, node), "a"), 5000), 0);
    fc_run(c, 100);
}

static void fail_all(struct fake_cluster *c, const char *id)
{
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->fails = id;
}

static void start_in_vain(struct fake_cluster *c, unsigned node)
{
    fail_all(c, "a");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, node), "a", "args=2"), 5000), PH_EFAILED);
    fc_run(c, 100);
    fail_all(c, NULL);
}

/* Heals, and expects that the instance on `owner` goes on: no other one begins. */
static void assert_survives(struct fake_cluster *c, unsigned owner)
{
    uint64_t starts = fc_starts(c);
    part(c, "aaa");
    fc_settle(c);
    assert_int_equal(fc_where(c, "a"), owner);
    assert_int_equal(fc_starts(c), starts);
    fc_assert_listed_everywhere(c, "a");
}

static void assert_stays_away(struct fake_cluster *c)
{
    part(c, "aaa");
    fc_settle(c);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
}

/* Cuts off the node that the child belongs to, and returns it. */
static unsigned isolate_owner(struct fake_cluster *c)
{
    unsigned owner = (unsigned)fc_owner(c, 0, "a");
    fc_split(c, 1u << owner);
    fc_run(c, APART_MS);
    return owner;
}

/* The failed start is the later one, and its side has never heard of the child. */
static void failed_start_stops_no_child_of_the_other_side(void **state)
{
    unsigned owner = isolate_owner(*state);
    start(*state, owner);
    start_in_vain(*state, (owner + 1) % 3);
    assert_survives(*state, owner);
}

/* Users try again: each failure remembers what was known before the first one. */
static void failed_starts_before_and_after_stop_no_child(void **state)
{
    unsigned owner = isolate_owner(*state);
    start_in_vain(*state, (owner + 1) % 3);
    start(*state, owner);
    start_in_vain(*state, (owner + 2) % 3);
    start_in_vain(*state, (owner + 1) % 3);
    assert_survives(*state, owner);
}

/* The failing side knows the child, but only as stopped. */
static void failed_start_of_a_stopped_child_stops_no_newer_one(void **state)
{
    start(*state, 0);
    stop_child(*state, 0);
    unsigned owner = isolate_owner(*state);
    start(*state, owner);
    start_in_vain(*state, (owner + 1) % 3);
    assert_survives(*state, owner);
}

/* The other side has the intent, but no report that the child runs, and cannot run it. */
static void failed_takeover_stops_no_child(void **state)
{
    struct fake_cluster *c = *state;
    unsigned owner = (unsigned)fc_owner(c, 0, "a");
    fail_all(c, "a");
    c->nodes[owner]->fails = NULL;
    c->nodes[owner]->slow = true;
    (void)fake_start(fc_hub(c, owner), "a", "");
    fc_run(c, 100);
    isolate_owner(c);
    part(c, "aaa");
    assert_int_equal(fc_where(c, "a"), owner);
    assert_int_equal(c->nodes[owner]->starts, 1);
}

/* A node that came after the child's last instance has seen no report of it. */
static void newcomer_that_cannot_start_a_child_keeps_it_wanted(void **state)
{
    struct fake_cluster *c = *state;
    enum ph_state shown;
    unsigned owner = (unsigned)fc_owner(c, 0, "a"), asker = (owner + 1) % 3;
    start(c, asker);
    fail_all(c, "a");
    fc_kill(c, owner, true);
    fc_begin(c, owner, "");
    c->nodes[owner]->fails = "a";
    fc_link_all(c);
    fc_run(c, APART_MS);
    assert_int_not_equal(fc_listed(c, asker, "a", &shown), FC_NOWHERE);
}

/* What was stopped before the failed start stays stopped, also on a node that missed it. */
static void failed_start_undoes_no_stop_of_its_side(void **state)
{
    start(*state, 0);
    unsigned owner = isolate_owner(*state);
    stop_child(*state, (owner + 1) % 3);
    start_in_vain(*state, (owner + 1) % 3);
    assert_stays_away(*state);
}

/* The first node runs the child, the second one has stopped it, the third never knew it. */
static void failed_start_undoes_no_stop_of_a_third_side(void **state)
{
    (void)state;
    static const char *const first_to_meet[] = {"aab", "aba", "abb"};
    for (unsigned i = 0; i < 3; i++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        part(c, "aab");
        start(c, 0);
        part(c, "abc");
        stop_child(c, 1);
        start_in_vain(c, 2);
        part(c, first_to_meet[i]);
        assert_stays_away(c);
        fc_destroy(c);
    }
}

/* A node returns alone with an old job, which ends. Another one has started the id anew meanwhile.
 * The tombstone has no author, since the node may have used that clock before its restart. */
static void end_of_an_inherited_job_undoes_no_later_start(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < 2; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a", "restart=transient"), 1000), 0);
    fc_run(c, 100);
    fc_kill(c, 0, false);
    fc_settle(c);
    stop_child(c, 1);
    start(c, 1);
    fc_kill(c, 1, false);
    fc_begin(c, 0, "");
    fc_run(c, APART_MS);
    fc_exit(c, 0, "a", 0);
    fc_run(c, 100);
    const struct ph_entry *entry = ph_directory_find_rcu(fc_hub(c, 0)->hub.directory, "a", 1);
    assert_null(ph_entry_spec_rcu(entry));
    assert_true(ph_version_is_lifted(ph_entry_version(entry)));
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    assert_true(fc_where(c, "a") >= 0);
    fc_destroy(c);
}

/* Its former child has run, which says nothing about the new one, whichever node is asked. */
static void failed_start_of_a_used_id_is_taken_back(void **state)
{
    struct fake_cluster *c = *state;
    for (unsigned node = 0; node < 3; node++) {
        start(c, 0);
        stop_child(c, 0);
        start_in_vain(c, node);
        assert_int_equal(ph_directory_wanted_count(fc_hub(c, node)->hub.directory), 0);
        assert_int_equal(fc_hub(c, node)->hub.cluster->takeovers, 0);
    }
}

/* The row of the new child reaches a node before the stop of the former one. If that node took it
 * for one that never ran, a failed takeover would stop it. */
static void child_whose_row_overtakes_a_stop_has_run(void **state)
{
    struct fake_cluster *c = *state;
    unsigned owner = (unsigned)fc_owner(c, 0, "a"), asker = (owner + 1) % 3, late = (owner + 2) % 3;
    start(c, asker);
    c->pipes[asker][late].stream_ms = 500;
    stop_child(c, asker);
    start(c, asker);
    fc_run(c, 1000);
    assert_true(ph_directory_find_rcu(fc_hub(c, late)->hub.directory, "a", 1)->ran);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(failed_start_stops_no_child_of_the_other_side),
        TEST(failed_start_of_a_used_id_is_taken_back),
        TEST(child_whose_row_overtakes_a_stop_has_run),
        TEST(failed_starts_before_and_after_stop_no_child),
        TEST(failed_start_of_a_stopped_child_stops_no_newer_one),
        cmocka_unit_test(end_of_an_inherited_job_undoes_no_later_start),
        TEST(failed_takeover_stops_no_child),
        TEST(newcomer_that_cannot_start_a_child_keeps_it_wanted),
        TEST(failed_start_undoes_no_stop_of_its_side),
        cmocka_unit_test(failed_start_undoes_no_stop_of_a_third_side),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
