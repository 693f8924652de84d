/* A hub outlives any number of nodes that come under new names and leave again. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "ipc/command/plan.h"

enum { GUEST = 2, FREE_SLOTS = 4, MORE_THAN_FIT = 3 * FREE_SLOTS };

/* Nodes that are down, and seem young, fill most slots. That saves time. Hellos spread their names.
 */
static void fill_roster(struct fake_cluster *c)
{
    for (unsigned i = 0; i < PH_MEMBERS_MAX - 2 - FREE_SLOTS; i++) {
        char name[16];
        snprintf(name, sizeof name, "down%u", i);
        for (unsigned node = 0; node < 2; node++)
            ph_member_restore(&fc_hub(c, node)->hub, name, "", UINT64_MAX / 4);
    }
}

static struct fake_cluster *create(const char *options, bool keeps)
{
    struct fake_cluster *c = fc_create(0, options);
    c->keeps = keeps;
    fc_begin(c, 0, options);
    fc_begin(c, 1, options);
    fc_link_all(c);
    fc_settle(c);
    fc_start(c, 0, "a-[1..6]");
    fill_roster(c);
    return c;
}

static void begin_guest(struct fake_cluster *c)
{
    c->renamed[GUEST]++;
    fakedisk_lose(&c->disks[GUEST]);
    fc_begin(c, GUEST, "");
    fc_link_all(c);
}

static void pass_guests(struct fake_cluster *c, unsigned count, bool crash)
{
    for (unsigned i = 0; i < count; i++) {
        begin_guest(c);
        fc_settle(c);
        if (!crash)
            assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, GUEST)), 10000), 0);
        fc_run(c, 10);
        fc_kill(c, GUEST, false);
        fc_run(c, fc_hub(c, 0)->hub.cluster->dead_after_ms / 2);
    }
}

static bool knows(const struct fake_cluster *c, unsigned node, const char *name)
{
    return ph_members_find(fc_members(c, node), name, strlen(name)) != PH_NO_MEMBER;
}

/* Children go to each guest and back, under each way to count the nodes. */
static void nodes_that_have_left_make_room(void **state)
{
    (void)state;
    const char *const options[] = {"", "partition=majority redundancy=replica",
                                   "partition=dynamic dynamic.percent=50 sync=gossip"};
    for (size_t i = 0; i < PH_COUNT_OF(options); i++) {
        struct fake_cluster *c = create(options[i], i == 1);
        pass_guests(c, MORE_THAN_FIT, false);
        assert_int_equal(fc_members(c, 0)->count, PH_MEMBERS_MAX);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "member_refused"), 0);
        assert_int_equal(c->doubled, 0);
        fc_assert_listed_everywhere(c, "a-[1..6]");
        fc_destroy(c);
    }
}

/* Its disk may still want a child that was stopped, so the tombstone has to wait for it. */
static void crashed_node_outlasts_those_that_left(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", true);
    fc_run(c, 100);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-1"), 1000), 0);
    pass_guests(c, MORE_THAN_FIT, false);
    assert_true(knows(c, 0, "down0") && knows(c, 0, "n2"));
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, "a-1"), FC_NOWHERE);
    fc_destroy(c);
}

/* The earlier records of the journal name members that the later ones have replaced. */
static void journal_keeps_the_latest_members(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", true);
    pass_guests(c, MORE_THAN_FIT, false);
    pass_guests(c, MORE_THAN_FIT, true);
    begin_guest(c);
    fc_settle(c);
    fc_run(c, 100);
    struct ph_member_info guest = fc_members(c, GUEST)->list[0];
    fc_kill(c, 0, false);
    fc_begin(c, 0, "");
    fc_run(c, 100);
    assert_true(knows(c, 0, "n2"));
    assert_true(knows(c, 0, guest.name));
    fc_link_all(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..6]");
    fc_destroy(c);
}

/* A hello may name a node that was forgotten here. That pushes out none that is younger. */
static void crashed_nodes_make_room_last(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", false);
    pass_guests(c, MORE_THAN_FIT, true);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "member_refused"), 0);
    ph_member_restore(&fc_hub(c, 0)->hub, "earlier", "", 1);
    assert_null(ph_member_by_name(fc_hub(c, 0)->hub.cluster, "earlier"));
    begin_guest(c);
    fc_settle(c);
    assert_false(knows(c, 0, "down0"));
    fc_assert_listed_everywhere(c, "a-[1..6]");
    fc_destroy(c);
}

static uint64_t count_rows(struct fake_cluster *c)
{
    const struct ph_cluster *cluster = fc_hub(c, 0)->hub.cluster;
    uint64_t rows = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        rows += ph_directory_placed(cluster->directory, slot) +
                ph_directory_replicas(cluster->directory, slot);
    return rows;
}

/* The next node that joins finds none of them. */
static void rows_of_killed_nodes_do_not_pile_up(void **state)
{
    (void)state;
    const char *const options[] = {"", "redundancy=replica"};
    for (size_t i = 0; i < PH_COUNT_OF(options); i++) {
        struct fake_cluster *c = create(options[i], false);
        fc_start(c, 0, "b-[1..30]");
        fc_settle(c);
        uint64_t rows = count_rows(c);
        pass_guests(c, FREE_SLOTS - 1, true);
        fc_run(c, fc_hub(c, 0)->hub.cluster->dead_after_ms);
        assert_true(count_rows(c) > rows);
        begin_guest(c);
        fc_settle(c);
        assert_int_equal(count_rows(c), rows);
        fc_destroy(c);
    }
}

/* As if they had links. Then only guests can make room on the first node. */
static void keep_fillers(struct fake_cluster *c)
{
    struct ph_cluster *cluster = fc_hub(c, 0)->hub.cluster;
    for (uint16_t slot = 2; slot < cluster->count; slot++)
        cluster->members[slot]->link_peer = UINT64_MAX;
}

static void lose_silent_guests(struct fake_cluster *c, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        begin_guest(c);
        fc_settle(c);
        fc_kill(c, GUEST, true);
        fc_run(c, 2 * fc_hub(c, 0)->hub.cluster->dead_after_ms);
    }
    fc_settle(c);
}

/* Otherwise `nodes` would list them as the children of the new member. */
static void slot_loses_its_rows_before_any_hello(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", false);
    fc_start(c, 0, "b-[1..30]");
    keep_fillers(c);
    lose_silent_guests(c, FREE_SLOTS);
    const struct ph_member *member = ph_member_add(&fc_hub(c, 0)->hub, "mute", "");
    assert_non_null(member);
    assert_true(ph_directory_placed(fc_hub(c, 0)->hub.directory, member->slot) > 0);
    fc_run(c, 1000);
    assert_int_equal(ph_directory_placed(fc_hub(c, 0)->hub.directory, member->slot), 0);
    fc_destroy(c);
}

/* It may be on another side, which counts it, too. */
static void voter_keeps_its_slot_under_a_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = create("partition=majority", false);
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    keep_fillers(c);
    lose_silent_guests(c, 1);
    for (unsigned i = 1; i < FREE_SLOTS; i++) {
        char name[16];
        snprintf(name, sizeof name, "linked%u", i);
        ph_member_add(hub, name, "")->link_peer = UINT64_MAX;
    }
    assert_null(ph_member_add(hub, "late", ""));
    fc_destroy(c);
}

/* They may only be cut off, so their rows stay. */
static void silent_nodes_with_rows_make_room(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", false);
    fc_start(c, 0, "b-[1..30]");
    keep_fillers(c);
    lose_silent_guests(c, FREE_SLOTS + 2);
    assert_true(knows(c, 0, "down0"));
    assert_true(count_rows(c) > 2 * (uint64_t)30);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "member_refused"), 0);
    fc_assert_listed_everywhere(c, "b-[1..30]");
    fc_destroy(c);
}

/* A firewall has rejected its calls. Its log has not changed meanwhile, but is needed again. */
static void node_that_seemed_to_have_ended_returns(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", false);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a-[1..6]", "n2"), 1000), 0);
    fc_settle(c);
    fc_split(c, 1u << 1);
    fc_refuse(c, 0, 1);
    fc_run(c, 2 * fc_hub(c, 0)->hub.cluster->dead_after_ms);
    fc_begin(c, GUEST, "");
    fc_link(c, 0, GUEST);
    assert_true(fc_settle_some(c, 1u | 1u << GUEST, 2, 10000));
    assert_int_equal(count_rows(c), 6);
    assert_int_equal(ph_member_by_name(fc_hub(c, 0)->hub.cluster, "n2")->sync.log_hi, 0);
    fc_heal(c);
    fc_link_all(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..6]");
    fc_destroy(c);
}

/* The node that is left has no quorum until another one returns. */
static void rows_stay_until_their_children_are_taken_over(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    fc_start(c, 0, "b-[1..30]");
    fc_settle(c);
    fc_kill(c, 1, false);
    fc_kill(c, GUEST, false);
    fc_run(c, 3 * fc_hub(c, 0)->hub.cluster->dead_after_ms);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    assert_non_null(strstr(fake_last(fc_hub(c, 0), "child_taken_over", NULL)->text, "from n3"));
    fc_destroy(c);
}

/* The newcomer would get a slot, so it has a plan. */
static void join_is_planned_with_a_full_roster(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", false);
    const struct ph_plan_change change = {.kind = PH_PLAN_JOIN, .node = "n3"};
    struct ph_plan plan;
    pass_guests(c, FREE_SLOTS, false);
    assert_int_equal(fc_members(c, 0)->count, PH_MEMBERS_MAX);
    fc_start(c, 0, "b-[1..30]");
    fc_settle(c);
    assert_int_equal(ph_plan_make(&fc_hub(c, 0)->hub, change, &plan, NULL), 0);
    c->renamed[GUEST] = 0;
    fc_begin(c, GUEST, "");
    fc_link_all(c);
    fc_settle(c);
    assert_true(plan.moves > 0);
    assert_int_equal(plan.moves, fc_local(c, GUEST));
    ph_plan_fini(&plan);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_that_have_left_make_room),
        cmocka_unit_test(crashed_node_outlasts_those_that_left),
        cmocka_unit_test(journal_keeps_the_latest_members),
        cmocka_unit_test(crashed_nodes_make_room_last),
        cmocka_unit_test(rows_of_killed_nodes_do_not_pile_up),
        cmocka_unit_test(slot_loses_its_rows_before_any_hello),
        cmocka_unit_test(voter_keeps_its_slot_under_a_quorum),
        cmocka_unit_test(silent_nodes_with_rows_make_room),
        cmocka_unit_test(node_that_seemed_to_have_ended_returns),
        cmocka_unit_test(rows_stay_until_their_children_are_taken_over),
        cmocka_unit_test(join_is_planned_with_a_full_roster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
