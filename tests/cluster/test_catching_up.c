/* A node learns of more children than fit a frame, over a link that takes its time. Sessions break
 * and children change meanwhile. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/cluster/frames.h"
#include "tests/lib/narrow.h"

enum { CHILDREN = 4 * PH_SERIES_SENT, SENDER = 0, READER = 1 };

#define ALL "a-[1..1024]"

static void let_pass(struct fake_cluster *c, unsigned turns)
{
    c->turns = turns;
    fc_run(c, 20);
}

static struct ph_member *member_at(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster->members[1];
}

/* SENDER runs all children, and READER has not met it yet. */
static int set_up(void **state)
{
    struct fake_cluster *c = *state = fc_create(2, "");
    fc_start(c, SENDER, ALL);
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* Then the log cannot be read on from the middle of a snapshot. */
static void make_log_forget(struct fake_cluster *c)
{
    fc_start(c, SENDER, "gone");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, SENDER), "gone"), 1000), 0);
    fc_run(c, 2000);
    assert_true(ph_directory_log_floor(c->nodes[SENDER]->directory) > CHILDREN);
}

static void send_half_a_snapshot(struct fake_cluster *c)
{
    narrow_begin(c, ~0u);
    fc_link_all(c);
    let_pass(c, 2);
    assert_true(member_at(c, READER)->sync.log_round);
    assert_true(member_at(c, READER)->sync.log_hi > 0);
}

static void assert_meet(struct fake_cluster *c)
{
    c->turns = UINT32_MAX;
    fc_settle(c);
    fc_assert_listed_everywhere(c, ALL);
    assert_int_equal(c->doubled, 0);
}

/* The next session sends only the rest. */
static void snapshot_goes_on_after_a_broken_session(void **state)
{
    struct fake_cluster *c = *state;
    send_half_a_snapshot(c);
    uint32_t round = member_at(c, READER)->sync.log_round;
    fc_break(c, SENDER, READER);
    let_pass(c, 1);
    assert_int_equal(member_at(c, READER)->sync.log_round, round);
    assert_meet(c);
}

/* What the log has forgotten may be among the rows that have arrived. */
static void snapshot_begins_anew_if_the_log_has_forgotten(void **state)
{
    struct fake_cluster *c = *state;
    make_log_forget(c);
    send_half_a_snapshot(c);
    uint32_t round = member_at(c, READER)->sync.log_round;
    fc_break(c, SENDER, READER);
    let_pass(c, 1);
    assert_int_not_equal(member_at(c, READER)->sync.log_round, round);
    assert_meet(c);
}

/* Options and differing hashes cause hellos within a session. */
static void snapshot_ends_however_often_its_reader_says_hello(void **state)
{
    struct fake_cluster *c = *state;
    make_log_forget(c);
    send_half_a_snapshot(c);
    for (unsigned frames = 2; member_at(c, READER)->sync.log_round; frames++) {
        assert_true(frames <= CHILDREN / PH_SERIES_SENT);
        ph_member_hello_later(fc_hub(c, READER)->hub.cluster, member_at(c, READER));
        fc_run(c, 600);
        let_pass(c, 1);
    }
    assert_meet(c);
}

/* Each hello would have all intents sent once more, on a link that is too slow for them anyway. */
static void slow_repair_is_not_asked_for_again(void **state)
{
    struct fake_cluster *c = *state;
    narrow_begin(c, ~0u);
    fc_link_all(c);
    fc_run(c, 20);
    uint64_t hellos = c->sent[PH_FRAME_HELLO];
    for (unsigned turns = 0; !member_at(c, READER)->sync.repaired; turns++) {
        assert_true(turns < 10);
        let_pass(c, 1);
        fc_run(c, 1000);
    }
    assert_int_equal(c->sent[PH_FRAME_HELLO], hellos);
    assert_meet(c);
}

/* A row that is replaced goes to the end of the log. So a frame may pass the number that READER
 * waits for, and yet lack children that ran before. */
static void child_that_has_changed_again_is_not_missed(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "partition=majority");
    assert_int_equal(fc_wait(c, fc_drain(c, SENDER, "n2", true), 1000), 0);
    fc_settle(c);
    narrow_begin(c, ~0u);
    c->nodes[SENDER]->slow = true;
    fake_start(fc_hub(c, SENDER), ALL, "");
    fc_run(c, 100);
    fc_drain(c, SENDER, "n2", false);
    fc_run(c, 100);
    c->nodes[SENDER]->slow = false;
    for (unsigned i = 1; i <= CHILDREN; i++) {
        char id[16];
        snprintf(id, sizeof id, "a-%u", i);
        fake_up(fc_hub(c, SENDER), id);
    }
    let_pass(c, 1);
    assert_int_equal(c->doubled, 0);
    assert_meet(c);
    fc_destroy(c);
}

/* New children begin in every millisecond, so the newest row always waits for its successor. */
static void endless_starts_do_not_delay_an_agreement(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fc_drain(c, SENDER, "n2", true), 1000), 0);
    fc_settle(c);
    c->nodes[SENDER]->slow = true;
    for (unsigned ms = 0; ms < 100; ms++) {
        char ids[32];
        snprintf(ids, sizeof ids, "a-%u-[1..8]", ms);
        fake_start(fc_hub(c, SENDER), ids, "on=n1");
        if (ms == 90)
            fc_drain(c, SENDER, "n2", false);
        fc_run(c, 1);
    }
    assert_true(ph_member_may_own(fc_hub(c, READER)->hub.cluster->members[0]));
    assert_true(fc_hub(c, READER)->hub.cluster->agreed);
    fc_destroy(c);
}

static bool is_caught_up(struct fake_cluster *c, unsigned node)
{
    const struct ph_member *sender = ph_member_by_name(fc_hub(c, node)->hub.cluster, "n1");
    return sender && sender->sync.repaired && sender->sync.caught_up;
}

/* One turn a second, until SENDER has sent all to the nodes from `first` on. */
static void feed_slowly(struct fake_cluster *c, unsigned first)
{
    for (unsigned node = first; c->nodes[node]; node++)
        for (unsigned turns = 0; !is_caught_up(c, node); turns++) {
            assert_true(turns < 30);
            let_pass(c, 1);
            fc_run(c, 1000);
            assert_false(fc_members(c, SENDER)->partitioned);
            assert_int_equal(c->doubled, 0);
        }
}

/* The newcomers soon list n2, which has little to tell. Without SENDER the three would be the
 * largest view. */
static void two_newcomers_drive_no_member_out(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(4, "");
    fc_link(c, SENDER, READER);
    assert_true(fc_settle_some(c, 3, 2, 10000));
    fc_start(c, SENDER, ALL);
    assert_true(fc_settle_some(c, 3, 2, 10000));
    narrow_begin(c, ~0u);
    fc_link_all(c);
    feed_slowly(c, 2);
    assert_meet(c);
    assert_int_equal(fake_count_records(fc_hub(c, READER), "node_down"), 0);
    fc_destroy(c);
}

/* They meet each other at once, and know intents long before they know who runs the children. */
static void newcomers_start_nothing_while_they_catch_up(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(3, "");
    fc_start(c, SENDER, ALL);
    narrow_begin(c, ~0u);
    fc_link_all(c);
    feed_slowly(c, READER);
    assert_meet(c);
    fc_destroy(c);
}

/* It has written the intents itself, so only the placements of SENDER can keep it from starting
 * the children. */
static void node_that_joins_again_waits_for_all_placements(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, READER, "a-[1..4096]");
    assert_int_equal(fc_wait(c, fc_leave(c, READER), 30000), 0);
    fc_run(c, 1000);
    narrow_begin(c, ~0u);
    fc_join(c, READER);
    fc_break(c, SENDER, READER);
    fc_run(c, 20);
    fake_start(fc_hub(c, READER), "a-[1..4096]", "");
    feed_slowly(c, READER);
    assert_meet(c);
    fc_destroy(c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(snapshot_goes_on_after_a_broken_session),
        TEST(snapshot_begins_anew_if_the_log_has_forgotten),
        TEST(snapshot_ends_however_often_its_reader_says_hello),
        TEST(slow_repair_is_not_asked_for_again),
        cmocka_unit_test(child_that_has_changed_again_is_not_missed),
        cmocka_unit_test(endless_starts_do_not_delay_an_agreement),
        cmocka_unit_test(two_newcomers_drive_no_member_out),
        cmocka_unit_test(newcomers_start_nothing_while_they_catch_up),
        cmocka_unit_test(node_that_joins_again_waits_for_all_placements),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
