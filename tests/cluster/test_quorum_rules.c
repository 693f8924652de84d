/* partition=static and partition=dynamic. Tests that begin with `reference_` are those with that
 * number among the integration tests of ProcessHub. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/base/op.h"
#include "ipc/command/plan.h"

#define STATIC(size) "partition=static static.size=" #size
#define CONFIRMED(size) STATIC(size) " static.startup_confirm=true"
#define DYNAMIC(percent) "partition=dynamic dynamic.window=10s dynamic.percent=" #percent
#define IDS "a-[1..20]"

enum { CHILDREN = 20, LEASE_MS = 2500, DEAD_AFTER_MS = 3000, WINDOW_MS = 10000, ALL = 0x3ff };

/* Each living node of the bit set is fenced, or is not, and needs so many votes. */
static void assert_side(const struct fake_cluster *c, unsigned side, bool fenced, unsigned needed)
{
    for (unsigned node = 0; node < FC_NODES; node++) {
        if (!c->nodes[node] || !(side >> node & 1))
            continue;
        const struct ph_members *members = fc_members(c, node);
        if (members->partitioned != fenced || members->quorum_needed != needed)
            fail_msg("n%u is%s fenced, and needs %u", node + 1, members->partitioned ? "" : " not",
                     members->quorum_needed);
    }
}

static uint64_t children_on(const struct fake_cluster *c, unsigned side)
{
    uint64_t count = 0;
    for (unsigned node = 0; node < FC_NODES; node++)
        count += c->nodes[node] && (side >> node & 1) ? fc_local(c, node) : 0;
    return count;
}

static struct fake_cluster *create_running(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start(c, 0, IDS);
    fc_settle(c);
    return c;
}

static void add_nodes(struct fake_cluster *c, unsigned from, unsigned to, const char *options)
{
    for (unsigned node = from; node < to; node++)
        fc_begin(c, node, options);
    fc_link_all(c);
    fc_run(c, 2000);
}

static void crash(struct fake_cluster *c, unsigned node)
{
    fc_kill(c, node, false);
    fc_run(c, 1000);
}

static struct ph_op *begin_set(struct fake_cluster *c, unsigned node, const char *lines)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_OPTIONS, &op);
    event->options.said = ph_copy_text(lines, strlen(lines));
    fc_post_event(&fc_hub(c, node)->hub, event);
    return op;
}

static int set(struct fake_cluster *c, unsigned node, const char *lines)
{
    return fc_wait(c, begin_set(c, node, lines), 10000);
}

static int reset(struct fake_cluster *c, unsigned node, uint64_t size)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_QUORUM, &op);
    event->place.size = size;
    fc_post_event(&fc_hub(c, node)->hub, event);
    return fc_wait(c, op, 1000);
}

static bool leave_ends_quorum(struct fake_cluster *c)
{
    struct ph_plan plan;
    struct ph_error error = {0};
    assert_int_equal(ph_plan_make(&fc_hub(c, 0)->hub,
                                  (struct ph_plan_change){.kind = PH_PLAN_LEAVE, .node = "n2"},
                                  &plan, &error),
                     0);
    bool ends = plan.ends_quorum;
    ph_plan_fini(&plan);
    return ends;
}

/* ---- The reference -------------------------------------------------------------------------- */

/* Six of seven are partitioned from the start, eight and seven are not, and six are again. */
static void reference_11_static_quorum_with_startup_confirm(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(1, CONFIRMED(7));
    add_nodes(c, 1, 6, CONFIRMED(7));
    assert_side(c, ALL, true, 7);
    add_nodes(c, 6, 8, CONFIRMED(7));
    assert_side(c, ALL, false, 7);
    crash(c, 7);
    assert_side(c, ALL, false, 7);
    crash(c, 6);
    assert_side(c, ALL, true, 7);
    fc_destroy(c);
}

/* Of ten nodes nine and eight are 80 %, and seven are not. */
static void reference_12_dynamic_quorum_of_80_percent(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(6, DYNAMIC(80));
    assert_side(c, ALL, false, 5);
    add_nodes(c, 6, 10, DYNAMIC(80));
    crash(c, 9);
    crash(c, 8);
    assert_side(c, ALL, false, 8);
    assert_int_equal(fc_fences(c), 0);
    crash(c, 7);
    assert_side(c, ALL, true, 8);
    fc_destroy(c);
}

/* The losing side has stopped after a lease, and never starts a child of the other one. */
static void quorum_is_decided_before_any_takeover(void **state)
{
    (void)state;
    static const char *const options[] = {STATIC(3), CONFIRMED(3), DYNAMIC(60)};
    for (unsigned i = 0; i < 3; i++) {
        struct fake_cluster *c = create_running(5, options[i]);
        size_t starts = c->nodes[0]->starts + c->nodes[1]->starts;
        assert_true(children_on(c, 3) > 0);
        fc_split(c, 3);
        fc_run_as_one(c, LEASE_MS);
        assert_int_equal(children_on(c, 3), 0);
        fc_run_as_one(c, 5000);
        assert_side(c, 3, true, 3);
        assert_int_equal(c->nodes[0]->starts + c->nodes[1]->starts, starts);
        assert_int_equal(children_on(c, ALL), CHILDREN);
        fc_heal(c);
        fc_settle(c);
        fc_assert_listed_everywhere(c, IDS);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* Nodes that vanish together all count, and the rest runs when the window is over. */
static void dynamic_quorum_recovers_by_time_without_a_join(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(5, DYNAMIC(60) " dynamic.window=7250ms");
    for (unsigned node = 1; node < 5; node++)
        fc_kill(c, node, false);
    fc_run(c, 7245); /* it ends between two heartbeats */
    assert_side(c, ALL, true, 3);
    assert_int_equal(children_on(c, ALL), 0);
    fc_run(c, 10);
    assert_side(c, ALL, false, 1);
    fc_settle(c);
    assert_int_equal(children_on(c, ALL), CHILDREN);
    fc_destroy(c);
}

/* ---- Who counts ----------------------------------------------------------------------------- */

/* Without startup_confirm a hub runs while it forms, until it loses a node. */
static void static_hub_that_forms_needs_all_its_nodes(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(1, STATIC(4));
    add_nodes(c, 1, 3, STATIC(4));
    assert_side(c, ALL, false, 3);
    assert_int_equal(fc_fences(c), 0);
    fc_split(c, 1);
    fc_run_as_one(c, LEASE_MS);
    assert_side(c, ALL, true, 3);
    fc_destroy(c);
}

/* After the window both sides run, and when they meet the instances that never stopped stay. */
static void dynamic_sides_unite_after_the_window(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(3, DYNAMIC(60));
    fc_split(c, 1);
    fc_run_as_one(c, WINDOW_MS);
    fc_run(c, 2 * DEAD_AFTER_MS);
    assert_int_equal(children_on(c, ALL), 2 * CHILDREN);
    fc_heal(c);
    fc_settle(c);
    for (unsigned i = 1; i <= CHILDREN; i++) {
        char id[16];
        snprintf(id, sizeof id, "a-%u", i);
        assert_null(strstr(fc_state(c, id), "born n1"));
    }
    assert_int_equal(children_on(c, ALL), CHILDREN);
    fc_destroy(c);
}

/* A node that joins a side without a quorum counts its losses, too, and for no longer. */
static void newcomer_counts_what_its_side_has_lost(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(5, DYNAMIC(60));
    for (unsigned node = 1; node < 5; node++)
        fc_kill(c, node, false);
    fc_run(c, 4000);
    add_nodes(c, 5, 6, DYNAMIC(60));
    assert_side(c, ALL, true, 4);
    assert_int_equal(c->nodes[5]->starts, 0);
    fc_run(c, WINDOW_MS - 6000 + 100);
    assert_side(c, ALL, false, 2);
    fc_destroy(c);
}

/* That includes nodes that left before it came, and whose names it never learns. */
static void newcomer_counts_nodes_that_it_never_knew(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(3, STATIC(3));
    fc_end(c, 2);
    fc_end(c, 1);
    add_nodes(c, 3, 4, STATIC(3));
    assert_side(c, ALL, true, 3);
    assert_int_equal(c->nodes[3]->starts, 0);
    add_nodes(c, 4, 5, STATIC(3));
    fc_settle(c);
    assert_int_equal(children_on(c, ALL), CHILDREN);
    fc_destroy(c);
}

/* A node that returns from its journal does not run alone what the others run. */
static void restart_with_a_journal_gives_no_quorum(void **state)
{
    (void)state;
    static const char *const options[] = {STATIC(2), "partition=dynamic dynamic.percent=60"};
    for (unsigned i = 0; i < 2; i++) {
        struct fake_cluster *c = fc_create(0, options[i]);
        c->keeps = true;
        add_nodes(c, 0, 3, options[i]);
        fc_start(c, 0, IDS);
        fc_settle(c);
        crash(c, 2);
        fc_begin(c, 2, options[i]);
        fc_run_as_one(c, 20000);
        assert_side(c, 1 << 2, true, 2);
        fc_link_all(c);
        fc_settle(c);
        fc_destroy(c);
    }
}

/* Nodes that its journal names, and that the hub has long lost, do not keep it fenced. */
static void running_hub_knows_better_than_a_journal(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, DYNAMIC(80));
    c->keeps = true;
    add_nodes(c, 0, 4, DYNAMIC(80));
    for (unsigned node = 1; node < 4; node++)
        crash(c, node);
    fc_run(c, WINDOW_MS);
    add_nodes(c, 1, 2, DYNAMIC(80));
    assert_side(c, ALL, false, 2);
    fc_destroy(c);
}

/* A member that restarts has forgotten the lease that it gave, and waits for its end. */
static void restarted_nodes_wait_for_the_lease_of_an_unknown_one(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(3, CONFIRMED(2));
    fc_split(c, 1);
    for (unsigned node = 1; node < 3; node++) {
        fc_kill(c, node, true);
        fc_begin(c, node, CONFIRMED(2));
    }
    fc_link(c, 1, 2);
    (void)fake_start(fc_hub(c, 1), IDS, "");
    fc_run_as_one(c, 2 * DEAD_AFTER_MS);
    assert_int_equal(children_on(c, 6), CHILDREN);
    fc_destroy(c);
}

/* ---- Commands ------------------------------------------------------------------------------- */

/* An orderly leave is no loss under dynamic, and lowers no static size. `plan leave` says so. */
static void leave_ends_only_a_static_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(3, DYNAMIC(100));
    assert_false(leave_ends_quorum(c));
    fc_end(c, 2);
    fc_settle(c);
    assert_side(c, ALL, false, 2);
    assert_int_equal(fc_fences(c), 0);
    fc_destroy(c);

    c = create_running(3, CONFIRMED(2));
    assert_false(leave_ends_quorum(c));
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 10000), 0);
    fc_run(c, 1000);
    assert_side(c, 3, false, 2);
    assert_side(c, 1 << 2, true, 2);
    assert_true(leave_ends_quorum(c));
    fc_end(c, 1);
    fc_run(c, 100);
    assert_side(c, ALL, true, 2);
    fc_destroy(c);
}

/* On one node it makes the whole side forget the lost ones. There is no size to set. */
static void quorum_reset_forgets_lost_nodes(void **state)
{
    (void)state;
    static const char *const options[] = {STATIC(3), DYNAMIC(60)};
    for (unsigned i = 0; i < 2; i++) {
        struct fake_cluster *c = create_running(4, options[i]);
        crash(c, 3);
        crash(c, 2);
        assert_int_equal(reset(c, 0, 2), PH_EREFUSED);
        assert_side(c, ALL, true, 3);
        assert_int_equal(reset(c, 0, 0), 0);
        fc_run(c, 2000);
        assert_side(c, ALL, false, 2);
        assert_int_equal(children_on(c, ALL), CHILDREN);
        fc_destroy(c);
    }
}

/* A confirmed size is lowered by `hub set` alone, which works behind the fence. */
static void confirmed_size_changes_by_hub_set_only(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(3, CONFIRMED(3));
    crash(c, 2);
    assert_int_equal(reset(c, 0, 0), PH_EREFUSED);
    assert_int_equal(set(c, 0, "static.size=2\n"), 0);
    fc_settle(c);
    assert_int_equal(children_on(c, ALL), CHILDREN);
    assert_int_equal(set(c, 1, "static.size=3\n"), PH_EREFUSED);
    assert_side(c, ALL, false, 2);
    fc_destroy(c);
}

/* Each strategy can follow each other one without a fence or a restart, but not incomplete. */
static void change_of_the_strategy_stops_nothing(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "partition=diverge\n",
        "partition=majority\n",
        "partition=static\nstatic.size=3\n",
        "dynamic.percent=100\npartition=dynamic\n",
    };
    static const unsigned needed[] = {0, 3, 3, 4};
    struct fake_cluster *c = create_running(4, "");
    uint64_t starts = fc_starts(c);
    assert_int_equal(set(c, 0, "partition=static\n"), PH_EUSAGE);
    assert_int_equal(set(c, 0, "partition=dynamic\n"), PH_EUSAGE);
    for (unsigned i = 0; i < 32; i++) {
        unsigned next = i % 2 ? i / 2 % 4 : i / 8;
        assert_int_equal(set(c, i % 3, lines[next]), 0);
        fc_run(c, 600);
        assert_side(c, ALL, false, needed[next]);
    }
    fc_run(c, 3 * DEAD_AFTER_MS);
    assert_int_equal(fc_fences(c), 0);
    assert_int_equal(fc_starts(c), starts);
    fc_destroy(c);
}

/* A node with other options keeps its children while it joins, and stops with a fenced hub. */
static void newcomer_takes_the_rule_when_it_has_joined(void **state)
{
    (void)state;
    static const char *const options[] = {"", STATIC(1), DYNAMIC(50)};
    for (unsigned i = 0; i < 3; i++) {
        struct fake_cluster *c = create_running(3, CONFIRMED(3));
        fc_begin(c, 3, options[i]);
        fc_start(c, 3, "b-[1..5]");
        fc_link_all(c);
        fc_settle(c);
        assert_side(c, ALL, false, 3);
        assert_int_equal(c->nodes[3]->fake.hub.cluster->fences, 0);
        for (unsigned node = 1; node < 4; node++)
            crash(c, node);
        add_nodes(c, 4, 5, options[i]);
        assert_side(c, ALL, true, 3);
        assert_int_equal(c->nodes[4]->starts, 0);
        fc_destroy(c);
    }
}

/* ---- Older versions: members that take no notice of such options ---------------------------- */

static struct fake_cluster *create_with_older_node(unsigned nodes)
{
    struct fake_cluster *c = fc_create(0, "");
    c->protocols[0] = PH_PROTOCOL_STRATEGIES - 1;
    for (unsigned node = 0; node < nodes; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
    return c;
}

/* `hub set` changes nothing until all members know the strategy. */
static void rule_is_refused_beside_a_member_without_it(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_older_node(3);
    assert_int_equal(set(c, 1, "partition=static\nstatic.size=2\n"), PH_EREFUSED);
    assert_int_equal(set(c, 1, "distribution=even\n"), PH_EREFUSED);
    assert_int_equal(fc_hub(c, 2)->hub.options.partition, PH_PARTITION_DIVERGE);
    fc_kill(c, 0, false);
    fc_settle(c);
    assert_int_equal(set(c, 1, "partition=static\nstatic.size=2\n"), 0);
    assert_int_equal(fc_hub(c, 2)->hub.options.partition, PH_PARTITION_STATIC);
    fc_destroy(c);
}

/* A node that adopts the strategy from elsewhere shares no view with such a member. */
static void member_without_the_rule_is_left_out(void **state)
{
    (void)state;
    static const char lines[] = "partition=static\nstatic.size=1\n";
    struct fake_cluster *c = create_with_older_node(2);
    struct ph_text frame = PH_TEXT_INIT;
    ph_frame_start(&fc_hub(c, 0)->hub, &frame, PH_FRAME_OPTIONS, 0);
    ph_pack_bool(&frame, false);
    ph_pack_uint(&frame, fc_hub(c, 0)->hub.last_epoch + 100);
    ph_pack_uint(&frame, 0);
    ph_pack_uint(&frame, 1);
    ph_pack_str(&frame, lines, strlen(lines));
    ph_pack_array(&frame, 0);
    c->drop[PH_FRAME_OPTIONS] = 1000;
    fc_inject(c, 0, 1, &frame);
    fc_run(c, 4 * DEAD_AFTER_MS);
    assert_int_equal(fc_hub(c, 1)->hub.options.partition, PH_PARTITION_STATIC);
    for (unsigned second = 0; second < 10; second++) {
        assert_int_equal(fc_members(c, 0)->in_view + fc_members(c, 1)->in_view, 2);
        fc_run(c, 1000);
    }
    fc_destroy(c);
}

static uint64_t all_of_them(const struct ph_quorum_options *options, uint64_t nodes)
{
    (void)options;
    return nodes;
}

static uint64_t ten_seconds(const struct ph_quorum_options *options, bool left)
{
    (void)options;
    (void)left;
    return 10000;
}

/* An embedder's table takes the place of the share and its window. */
static void own_rule_needs_all_nodes(void **state)
{
    (void)state;
    static const struct ph_quorum_rule own = {.needed = all_of_them, .counts_ms = ten_seconds};
    struct fake_cluster *c = fc_create(0, DYNAMIC(10));
    c->strategies.quorum = &own;
    add_nodes(c, 0, 3, DYNAMIC(10));
    assert_side(c, ALL, false, 3);
    fc_kill(c, 2, false);
    fc_run(c, 5000);
    assert_side(c, ALL, true, 3);
    fc_run(c, 15000);
    assert_side(c, ALL, false, 2);
    fc_destroy(c);
}

/* The same for the fixed size. The table for `dynamic` has no say here. */
static void own_static_rule_needs_all_nodes(void **state)
{
    (void)state;
    static const struct ph_quorum_rule own = {.needed = all_of_them, .counts_ms = ten_seconds};
    for (unsigned is_static = 0; is_static < 2; is_static++) {
        struct fake_cluster *c = fc_create(0, STATIC(2));
        *(is_static ? &c->strategies.static_quorum : &c->strategies.quorum) = &own;
        add_nodes(c, 0, 3, STATIC(2));
        fc_kill(c, 2, false);
        fc_run(c, 5000);
        assert_side(c, ALL, is_static, is_static ? 3 : 2);
        fc_destroy(c);
    }
}

static uint64_t almost_for_ever(const struct ph_quorum_options *options, bool left)
{
    (void)options;
    (void)left;
    return UINT64_MAX - 1;
}

/* The end of that time does not wrap around into the past, which would switch the quorum off. */
static void lost_node_counts_for_a_time_beyond_the_clock(void **state)
{
    (void)state;
    static const struct ph_quorum_rule own = {.needed = all_of_them, .counts_ms = almost_for_ever};
    struct fake_cluster *c = fc_create(0, DYNAMIC(10));
    c->strategies.quorum = &own;
    add_nodes(c, 0, 3, DYNAMIC(10));
    fc_kill(c, 2, false);
    fc_run(c, 20000);
    assert_side(c, ALL, true, 3);
    fc_destroy(c);
}

static uint64_t far_too_many(const struct ph_quorum_options *options, uint64_t nodes)
{
    (void)options;
    return nodes + (UINT64_C(1) << 63);
}

/* Such a number is not cut down to one that the hub has. */
static void rule_may_need_any_number(void **state)
{
    (void)state;
    static const struct ph_quorum_rule own = {.needed = far_too_many, .counts_ms = ten_seconds};
    struct fake_cluster *c = fc_create(0, DYNAMIC(10));
    c->strategies.quorum = &own;
    fc_begin(c, 0, DYNAMIC(10));
    fc_run(c, 1000);
    assert_side(c, 1, true, UINT32_MAX);
    fc_destroy(c);
}

/* A further loss without a quorum, or a further join with one, is no news. */
static void quorum_is_lost_and_regained_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(4, STATIC(3));
    for (unsigned node = 1; node < 4; node++) {
        fc_kill(c, node, false);
        fc_run(c, 10000);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "partitioned"), node >= 2);
    }
    for (unsigned node = 1; node < 4; node++) {
        fc_begin(c, node, STATIC(3));
        fc_link_all(c);
        fc_run(c, 10000);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "quorum_regained"), node >= 2);
    }
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reference_11_static_quorum_with_startup_confirm),
        cmocka_unit_test(reference_12_dynamic_quorum_of_80_percent),
        cmocka_unit_test(quorum_is_decided_before_any_takeover),
        cmocka_unit_test(dynamic_quorum_recovers_by_time_without_a_join),
        cmocka_unit_test(static_hub_that_forms_needs_all_its_nodes),
        cmocka_unit_test(dynamic_sides_unite_after_the_window),
        cmocka_unit_test(newcomer_counts_what_its_side_has_lost),
        cmocka_unit_test(newcomer_counts_nodes_that_it_never_knew),
        cmocka_unit_test(restart_with_a_journal_gives_no_quorum),
        cmocka_unit_test(running_hub_knows_better_than_a_journal),
        cmocka_unit_test(restarted_nodes_wait_for_the_lease_of_an_unknown_one),
        cmocka_unit_test(leave_ends_only_a_static_quorum),
        cmocka_unit_test(rule_may_need_any_number),
        cmocka_unit_test(quorum_is_lost_and_regained_once),
        cmocka_unit_test(quorum_reset_forgets_lost_nodes),
        cmocka_unit_test(confirmed_size_changes_by_hub_set_only),
        cmocka_unit_test(change_of_the_strategy_stops_nothing),
        cmocka_unit_test(newcomer_takes_the_rule_when_it_has_joined),
        cmocka_unit_test(rule_is_refused_beside_a_member_without_it),
        cmocka_unit_test(member_without_the_rule_is_left_out),
        cmocka_unit_test(own_rule_needs_all_nodes),
        cmocka_unit_test(own_static_rule_needs_all_nodes),
        cmocka_unit_test(lost_node_counts_for_a_time_beyond_the_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
