/* A node that has missed the goodbye of another one learns of it from the rest. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"

enum { STAYS, ABSENT, THIRD, GOES, NODES, TOMBSTONE_MS = 70 * 1000 };

static struct fake_cluster *create(const char *options, uint32_t protocol_of_absent)
{
    struct fake_cluster *c = fc_create(0, options);
    c->keeps = true;
    c->protocols[ABSENT] = protocol_of_absent;
    for (unsigned node = 0; node < NODES; node++)
        fc_begin(c, node, options);
    fc_link_all(c);
    fc_settle(c);
    fc_start(c, STAYS, "a-[1..12]");
    fc_run(c, 1000);
    return c;
}

static void leave_and_end(struct fake_cluster *c, unsigned node)
{
    assert_int_equal(fc_wait(c, fc_leave(c, node), 30000), 0);
    fc_run(c, 10);
    fc_kill(c, node, false);
}

static void begin_again(struct fake_cluster *c, unsigned node)
{
    fc_begin(c, node, c->options);
    fc_link_all(c);
    fc_settle(c);
}

static enum ph_member_state state_of_leaver(const struct fake_cluster *c, unsigned node)
{
    const struct ph_members *members = fc_members(c, node);
    uint16_t slot = ph_members_find(members, "n4", 2);
    assert_int_not_equal(slot, PH_NO_MEMBER);
    return members->list[slot].state;
}

static bool keeps_tombstone(struct fake_cluster *c, unsigned node)
{
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, STAYS), "a-1"), 1000), 0);
    fc_run(c, TOMBSTONE_MS);
    return ph_directory_find_rcu(fc_hub(c, node)->hub.directory, "a-1", 3) != NULL;
}

/* Its journal names the other node, under each way to count the nodes. */
static void node_that_was_down_learns_of_a_leave(void **state)
{
    (void)state;
    const char *const options[] = {"", "partition=majority",
                                   "partition=dynamic dynamic.percent=50"};
    for (size_t i = 0; i < PH_COUNT_OF(options); i++) {
        struct fake_cluster *c = create(options[i], PH_PROTOCOL_MAX);
        fc_kill(c, ABSENT, false);
        fc_settle(c);
        leave_and_end(c, GOES);
        begin_again(c, ABSENT);
        assert_int_equal(state_of_leaver(c, ABSENT), PH_MEMBER_LEFT);
        assert_false(keeps_tombstone(c, ABSENT));
        assert_int_equal(c->doubled, 0);
        fc_assert_listed_everywhere(c, "a-[2..12]");
        fc_destroy(c);
    }
}

/* The generation that has left is one that it has never seen. */
static void leave_after_a_restart_counts_too(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", PH_PROTOCOL_MAX);
    fc_kill(c, ABSENT, false);
    fc_kill(c, GOES, false);
    fc_run(c, 1000);
    begin_again(c, GOES);
    leave_and_end(c, GOES);
    begin_again(c, ABSENT);
    assert_int_equal(state_of_leaver(c, ABSENT), PH_MEMBER_LEFT);
    fc_destroy(c);
}

/* It knows the node from the hellos of the others, and these sessions go on. */
static void newcomer_learns_of_a_node_it_never_reached(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", PH_PROTOCOL_MAX);
    leave_and_end(c, ABSENT);
    c->renamed[ABSENT] = 1;
    fc_begin(c, ABSENT, "");
    fc_link(c, ABSENT, STAYS);
    fc_link(c, ABSENT, THIRD);
    fc_run(c, 100);
    assert_int_equal(state_of_leaver(c, ABSENT), PH_MEMBER_DOWN);
    leave_and_end(c, GOES);
    fc_settle(c);
    assert_int_equal(state_of_leaver(c, ABSENT), PH_MEMBER_LEFT);
    fc_destroy(c);
}

/* `quorum reset` on one node proves nothing to another: the disk may come back there. */
static void removal_by_a_reset_is_not_passed_on(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", PH_PROTOCOL_MAX);
    fc_kill(c, ABSENT, false);
    fc_kill(c, GOES, false);
    fc_settle(c);
    struct ph_hub *hub = &fc_hub(c, STAYS)->hub;
    ph_member_remove(hub, ph_member_by_name(hub->cluster, "n4"));
    begin_again(c, ABSENT);
    assert_int_equal(state_of_leaver(c, ABSENT), PH_MEMBER_DOWN);
    assert_true(keeps_tombstone(c, ABSENT));
    fc_destroy(c);
}

/* The node came back after its leave, and has a journal again. */
static void departure_of_an_earlier_generation_is_void(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", PH_PROTOCOL_MAX);
    leave_and_end(c, GOES);
    fc_run(c, 2000);
    begin_again(c, GOES);
    fc_kill(c, GOES, false);
    fc_break(c, STAYS, ABSENT);
    fc_settle(c);
    assert_int_equal(state_of_leaver(c, ABSENT), PH_MEMBER_DOWN);
    assert_true(keeps_tombstone(c, STAYS));
    fc_destroy(c);
}

/* A frame that is refused has no effect; the same one without the extra byte has. */
static void departure_with_an_addition_is_refused(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", PH_PROTOCOL_MAX);
    fc_kill(c, GOES, false);
    fc_settle(c);
    struct ph_hub *from = &fc_hub(c, STAYS)->hub;
    for (unsigned round = 0; round < 2; round++) {
        struct ph_text frame = PH_TEXT_INIT;
        ph_frame_start(from, &frame, PH_FRAME_DEPARTURE,
                       fc_hub(c, ABSENT)->hub.cluster->generation);
        ph_pack_str(&frame, "n4", 2);
        ph_pack_uint(&frame, ph_member_by_name(from->cluster, "n4")->info.generation);
        if (round == 0)
            ph_pack_uint(&frame, 0);
        fc_inject(c, STAYS, ABSENT, &frame);
        fc_run(c, 10);
        assert_int_equal(state_of_leaver(c, ABSENT), round ? PH_MEMBER_LEFT : PH_MEMBER_DOWN);
    }
    fc_destroy(c);
}

/* A leave that all have heard costs no frame, and an older node would refuse it. */
static void only_those_are_told_that_need_and_know_it(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", PH_PROTOCOL_DEPARTURES - 1);
    fc_kill(c, ABSENT, false);
    fc_settle(c);
    leave_and_end(c, GOES);
    begin_again(c, ABSENT);
    assert_int_equal(c->sent[PH_FRAME_DEPARTURE], 0);
    fc_destroy(c);
}

/* It was lost while it was leaving, and is back before it has left the view. */
static void node_that_returns_amid_its_leave_owns_children_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    const struct ph_member *member = fc_hub(c, 0)->hub.cluster->members[1];
    uint64_t generation = member->info.generation;
    fc_start(c, 0, "w-[1..10]");
    c->nodes[1]->busy = true;
    fc_leave(c, 1);
    fc_run(c, 100);
    assert_int_equal(fc_members(c, 0)->owners.count, 1);
    fc_kill(c, 1, true);
    fc_begin(c, 1, "");
    fc_link_all(c);
    for (unsigned ms = 0; ms < 100 && member->info.generation == generation; ms++)
        fc_run(c, 1);
    assert_true(member->info.in_view);
    assert_int_equal(fc_members(c, 0)->owners.count, 2);
    fc_settle(c);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(node_that_was_down_learns_of_a_leave),
        cmocka_unit_test(leave_after_a_restart_counts_too),
        cmocka_unit_test(newcomer_learns_of_a_node_it_never_reached),
        cmocka_unit_test(removal_by_a_reset_is_not_passed_on),
        cmocka_unit_test(departure_of_an_earlier_generation_is_void),
        cmocka_unit_test(departure_with_an_addition_is_refused),
        cmocka_unit_test(only_those_are_told_that_need_and_know_it),
        cmocka_unit_test(node_that_returns_amid_its_leave_owns_children_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
