/* When a node dies its children begin elsewhere at once: nothing is waited for but the others'
 * word. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { CHILDREN = 300, DEAD = 2, DEAD_AFTER_MS = 3000, HEARTBEAT_MS = 500 };
enum { AT_ONCE_MS = 100 /* virtual ones: no machine is slow */ };

static bool all_run(const struct fake_cluster *c)
{
    char id[16];
    for (int i = 1; i <= CHILDREN; i++) {
        snprintf(id, sizeof id, "c-%d", i);
        if (fc_where(c, id) < 0)
            return false;
    }
    return true;
}

/* How long it takes until everything runs again after a node's end. */
static uint64_t takeover_ms(const char *options, bool silent)
{
    struct fake_cluster *c = fc_create_settled(3, options);
    fc_start(c, 0, "c-[1..300]");
    fc_settle(c);
    assert_in_range(fc_local(c, DEAD), CHILDREN / 6, CHILDREN / 2);
    fc_kill(c, DEAD, silent);
    uint64_t took_ms = 0;
    for (; !all_run(c); took_ms++) {
        assert_in_range(took_ms, 0, 10 * DEAD_AFTER_MS);
        fc_run(c, 1);
    }
    fc_destroy(c);
    return took_ms;
}

/* Its process is gone: the others agree on that in a few frames, and start what was there. */
static void children_of_a_node_that_is_gone_begin_at_once(void **state)
{
    (void)state;
    assert_in_range(takeover_ms("", false), 0, AT_ONCE_MS);
}

/* It is silent: that is waited for, and nothing after it. */
static void children_of_a_silent_node_begin_when_it_is_dead(void **state)
{
    (void)state;
    assert_in_range(takeover_ms("", true), DEAD_AFTER_MS - HEARTBEAT_MS,
                    DEAD_AFTER_MS + AT_ONCE_MS);
}

/* n1 is removed because it does not hear the others, so it may hold a lease for a while. A node
 * that joins may remember a higher generation of it, from before its clock went back. */
static void rumour_of_a_restart_ends_no_wait_for_a_lease(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    char id[16];
    fc_start_one(c, id);
    uint64_t higher = fc_hub(c, 0)->hub.cluster->generation + 1;
    fc_cut(c, 1, 0);
    fc_cut(c, 2, 0);
    for (unsigned ms = 0; fc_members(c, 1)->in_view + fc_members(c, 2)->in_view > 4; ms++) {
        assert_true(ms < 20000);
        fc_run(c, 1);
    }
    for (unsigned node = 1; node < 3; node++)
        ph_member_restore(&fc_hub(c, node)->hub, "n1", "", higher);
    fc_run(c, DEAD_AFTER_MS - HEARTBEAT_MS);
    assert_int_equal(fc_local(c, 1) + fc_local(c, 2), 0);
    fc_run(c, 2 * HEARTBEAT_MS + AT_ONCE_MS);
    assert_int_equal(fc_local(c, 1) + fc_local(c, 2), 1);
    fc_destroy(c);
}

/* n3 learns of the end of n1 while the children that n1 has sent are on their way to n2. */
static void children_on_their_way_from_a_dead_node_begin_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "c-[1..10]", ""), 2000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..10]", "n1"), 5000), 0);
    fc_settle(c);
    c->pipes[0][1].late_ms = 30;
    fc_pin_mode(c, 0, "c-[1..10]", "n2", PH_MOVE_COLD);
    for (unsigned ms = 0; fc_where(c, "c-1") == 0; ms++) {
        assert_true(ms < 2000);
        fc_run(c, 1);
    }
    fc_run(c, 2);
    c->nodes[0]->paused_ms = c->now_ms + DEAD_AFTER_MS;
    fc_refuse(c, 2, 0);
    fc_run(c, AT_ONCE_MS);
    assert_int_equal(fc_local(c, 1), 10);
    fc_kill(c, 0, false);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* After a crash a node waits for those that it knew. That has ended for good when they are back. */
static void restarted_node_takes_over_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < 3; node++)
        fc_add(c, node);
    fc_start_many(c, CHILDREN, "");
    fc_kill(c, 1, false);
    fc_settle(c);
    uint64_t began_ms = c->now_ms;
    fc_add(c, 1);
    assert_in_range(c->now_ms - began_ms, 0, DEAD_AFTER_MS); /* far from the end of its wait */
    fc_kill(c, DEAD, false);
    fc_run(c, AT_ONCE_MS);
    assert_true(all_run(c));
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

struct causes {
    uint64_t start, stop, down;            /* numbers of these records */
    unsigned started, stopped, taken_over; /* records that name them */
    uint64_t first_taken;                  /* number of the first `child_taken_over` */
    unsigned started_again;                /* starts that name one */
};

static bool note_cause(void *arg, const struct ph_record *record)
{
    struct causes *causes = arg;
    const char *type = record->type;
    causes->start = strcmp(type, "start") == 0 ? record->seq : causes->start;
    causes->stop = strcmp(type, "stop") == 0 ? record->seq : causes->stop;
    causes->down = strcmp(type, "node_down") == 0 ? record->seq : causes->down;
    if (!record->cause)
        return true;
    causes->started += strcmp(type, "child_started") == 0 && record->cause == causes->start;
    causes->stopped += strcmp(type, "child_stopped") == 0 && record->cause == causes->stop;
    if (!causes->first_taken && strcmp(type, "child_taken_over") == 0)
        causes->first_taken = record->seq;
    causes->started_again += strcmp(type, "child_started") == 0 && causes->first_taken &&
                             record->cause >= causes->first_taken;
    causes->taken_over += strcmp(type, "child_taken_over") == 0 && record->cause == causes->down;
    return true;
}

/* On a linked node, too, the events of a child lead back to the request, or to the loss. */
static void events_name_their_causes(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    struct causes causes = {0};
    fc_start(c, 0, "c-[1..30]");
    fc_settle(c);
    uint64_t first = fc_local(c, 0);
    fc_kill(c, DEAD, false);
    fc_settle(c);
    uint64_t all = fc_local(c, 0);
    fc_stop_many(c, 30);
    fc_settle(c);
    ph_history_each_rcu(fc_hub(c, 0)->hub.history, 0, note_cause, &causes);
    assert_true(first > 0 && all > first);
    assert_int_equal(causes.started, first);
    assert_int_equal(causes.taken_over, all - first);
    assert_int_equal(causes.started_again, all - first);
    assert_int_equal(causes.stopped, all);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_of_a_node_that_is_gone_begin_at_once),
        cmocka_unit_test(children_of_a_silent_node_begin_when_it_is_dead),
        cmocka_unit_test(children_on_their_way_from_a_dead_node_begin_once),
        cmocka_unit_test(rumour_of_a_restart_ends_no_wait_for_a_lease),
        cmocka_unit_test(restarted_node_takes_over_at_once),
        cmocka_unit_test(events_name_their_causes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
