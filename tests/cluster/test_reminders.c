/* A child that waits or retries is looked at in time, and causes no scan of the others. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/cluster/due.h"

static size_t scans(struct fake_cluster *c)
{
    size_t count = 0;
    for (unsigned node = 0; node < FC_NODES; node++)
        count += c->nodes[node] ? fake_count_records(fc_hub(c, node), "reconciled") : 0;
    return count;
}

static const struct ph_reminders *reminders_of(struct fake_cluster *c)
{
    return &fc_hub(c, 0)->hub.cluster->reminders;
}

/* It is asked each second, and forced at the limit. */
static void child_that_puts_its_move_off_causes_no_scan(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(3, "consent.limit=10s");
    fc_start_one(c, id);
    size_t before = scans(c);
    c->nodes[0]->defers = true;
    struct ph_op *move = fc_pin(c, 0, id, "n2");
    fc_run(c, 4500);
    assert_int_equal(c->nodes[0]->asked, 5);
    assert_int_equal(reminders_of(c)->count, 1);
    assert_int_equal(fc_wait(c, move, 6000), 0);
    assert_int_equal(scans(c), before);
    fc_destroy(c);
}

/* It goes from node to node, and each failed move has a pause. */
static void child_that_cannot_start_anywhere_causes_no_scan(void **state)
{
    (void)state;
    static const char *const options[] = {"", "redundancy=replica"};
    for (unsigned i = 0; i < 2; i++) {
        struct fake_cluster *c = fc_create_settled(3, options[i]);
        fc_run(c, 5000); /* the last scan of the nodes' meeting */
        size_t before = scans(c);
        for (unsigned node = 0; node < 3; node++)
            c->nodes[node]->fails = "bad";
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "bad", ""), 1000), PH_EFAILED);
        fc_run(c, 30000);
        assert_int_equal(scans(c), before);
        fc_destroy(c);
    }
}

static struct ph_op *put_moves_off(struct fake_cluster *c, const char *ids)
{
    fc_start(c, 0, ids);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, ids, "n1"), 5000), 0);
    fc_settle(c);
    c->nodes[0]->defers = true;
    struct ph_op *move = fc_pin(c, 0, ids, "n2");
    fc_run(c, 500);
    c->nodes[0]->defers = false;
    return move;
}

/* All are asked again after the interval. */
static void scan_serves_those_for_which_the_list_has_no_room(void **state)
{
    (void)state;
    char ids[32];
    struct fake_cluster *c = fc_create_settled(2, "");
    snprintf(ids, sizeof ids, "c-[1..%d]", 2 * PH_REMINDERS_MAX);
    struct ph_op *move = put_moves_off(c, ids);
    assert_int_equal(reminders_of(c)->count, PH_REMINDERS_MAX);
    assert_int_equal(fc_wait(c, move, 1500), 0);
    assert_int_equal(fc_local(c, 1), 2 * PH_REMINDERS_MAX);
    fc_destroy(c);
}

/* Children that have moved meanwhile were to be looked at when `consent.limit` is over. */
static void outdated_reminders_cost_one_scan(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    fc_start(c, 0, "w-[1..2000]");
    fc_run(c, 5000);
    struct ph_cursor cursor = {0};
    for (struct ph_entry *entry; reminders_of(c)->count < PH_REMINDERS_MAX &&
                                 ph_directory_walk(hub->directory, &cursor, &entry, 1);)
        ph_due_touch_at(hub, entry, c->now_ms + 60000);
    size_t before = scans(c);
    put_moves_off(c, "one");
    c->nodes[0]->defers = true;
    fc_run(c, 10000);
    assert_true(c->nodes[0]->asked >= 10);
    assert_int_equal(scans(c), before + 1);
    fc_destroy(c);
}

/* The second lock outlasts the first, and keeps a child from returning to its owner. */
static void end_of_a_lock_causes_a_scan_only_if_a_move_has_waited(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, fc_start_one(c, id), "n2"), 1000), 0);
    fake_lock(fc_hub(c, 1), "short", 50, 1000);
    fake_lock(fc_hub(c, 1), "long", 20, 2000);
    fc_pin(c, 0, id, "");
    fc_run(c, 1500);
    assert_int_equal(fc_where(c, id), 1);
    fc_run(c, 600);
    assert_int_equal(fc_where(c, id), 0);
    fc_settle(c);
    size_t before = scans(c);
    fake_lock(fc_hub(c, 1), "idle", 50, 100);
    fc_run(c, 200);
    assert_int_equal(scans(c), before);
    fc_destroy(c);
}

static void plan(struct fake_cluster *c, const char *id, uint64_t after_ms)
{
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    ph_due_touch_at(hub, ph_directory_find_rcu(hub->directory, id, 1),
                    ph_deadline(c->now_ms, after_ms));
    ph_due_arm(hub);
}

/* None of these times is that of a heartbeat. */
static void each_id_keeps_its_earliest_time(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    fc_start(c, 0, "a b c");
    plan(c, "a", 30);
    plan(c, "a", 10);
    plan(c, "a", 40);
    plan(c, "b", 20);
    plan(c, "c", PH_NEVER);
    for (unsigned ms = 1; ms <= 20; ms++) {
        fc_run(c, 1);
        assert_int_equal(reminders_of(c)->count, (ms < 10) + (ms < 20));
    }
    fc_destroy(c);
}

/* The tombstone is removed before that time. */
static void reminder_outlives_its_entry(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    fc_start(c, 0, "a");
    plan(c, "a", 300000);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a"), 100), 0);
    fc_run(c, 290000);
    assert_null(ph_directory_find_rcu(fc_hub(c, 0)->hub.directory, "a", 1));
    fc_run(c, 10000);
    assert_int_equal(reminders_of(c)->count, 0);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_that_puts_its_move_off_causes_no_scan),
        cmocka_unit_test(child_that_cannot_start_anywhere_causes_no_scan),
        cmocka_unit_test(scan_serves_those_for_which_the_list_has_no_room),
        cmocka_unit_test(end_of_a_lock_causes_a_scan_only_if_a_move_has_waited),
        cmocka_unit_test(outdated_reminders_cost_one_scan),
        cmocka_unit_test(each_id_keeps_its_earliest_time),
        cmocka_unit_test(reminder_outlives_its_entry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
