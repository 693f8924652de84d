/* What a request that waits is told when something else happens to its child, or to its node. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/op.h"

static const char replicated[] = "redundancy=replica partition=majority";

static unsigned primary_of(const struct fake_cluster *c)
{
    return (unsigned)fc_owner(c, 0, "p");
}

/* A start on that node whose primary runs, while no replica comes up. */
static struct ph_op *await_replica(struct fake_cluster *c, unsigned asked, const char *spec)
{
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->slow = node != primary_of(c);
    struct ph_op *start = fake_start(fc_hub(c, asked), "p", spec);
    assert_int_equal(fc_wait(c, start, 1000), 1);
    fake_assert_state(fc_hub(c, primary_of(c)), "p", PH_STATE_RUNNING);
    return start;
}

/* A child that is stopped lacks no replica, but has not been started either. */
static void start_that_awaits_a_replica_fails_by_a_stop(void **state)
{
    (void)state;
    for (unsigned asked = 0; asked < 3; asked++) {
        struct fake_cluster *c = fc_create_settled(3, replicated);
        struct ph_op *start = await_replica(c, asked, "");
        unsigned stops = (asked + 1) % 3 == primary_of(c) ? (asked + 2) % 3 : (asked + 1) % 3;
        c->nodes[primary_of(c)]->lingers = true;
        c->pipes[stops][asked].stream_ms = 100; /* it sees the primary stop before it hears why */
        fake_stop(fc_hub(c, stops), "p");
        assert_int_equal(fc_wait(c, start, 5000), PH_ESUPERSEDED);
        assert_string_equal(fc_failure(start), "stopped by another request");
        fc_destroy(c);
    }
}

/* An edit of tags restarts nothing, so the start goes on waiting. */
static void start_that_awaits_a_replica_outlasts_an_edit(void **state)
{
    (void)state;
    const struct ph_start_options keep = {.if_exists = PH_IF_EXISTS_KEEP};
    for (unsigned asked = 0; asked < 3; asked++) {
        struct fake_cluster *c = fc_create_settled(3, replicated);
        struct ph_op *start = await_replica(c, asked, "configured=yes");
        fake_start_with(fc_hub(c, 0), "p", "configured=yes tags=new", keep);
        assert_int_equal(fc_wait(c, start, 1000), 1);
        assert_true(
            ph_spec_has_tag(ph_child_spec_rcu(fake_child(fc_hub(c, primary_of(c)), "p")), "new"));
        fc_destroy(c);
    }
}

/* The replicas that come up will have another spec. */
static void replacement_that_awaits_a_replica_fails_by_a_later_one(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    for (unsigned asked = 0; asked < 3; asked++) {
        struct fake_cluster *c = fc_create_settled(3, replicated);
        await_replica(c, asked, "");
        struct ph_op *start = fake_start_with(fc_hub(c, asked), "p", "args=1", replace);
        assert_int_equal(fc_wait(c, start, 1000), 1);
        fake_start_with(fc_hub(c, 0), "p", "args=2", replace);
        assert_int_equal(fc_wait(c, start, 1000), PH_ESUPERSEDED);
        assert_string_equal(fc_failure(start), "another request changed its spec");
        fc_destroy(c);
    }
}

/* The loss of the primary is no success, nor that of the quorum, which may be a short one. */
static void start_that_awaits_a_replica_waits_for_a_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, replicated);
    unsigned primary = primary_of(c);
    struct ph_op *start = await_replica(c, (primary + 1) % 3, "");
    fc_kill(c, primary, false);
    assert_int_equal(fc_wait(c, start, 1000), 1);
    fc_kill(c, (primary + 2) % 3, false);
    assert_int_equal(fc_wait(c, start, 10000), 1);
    fc_destroy(c);
}

/* The start succeeds when the child runs on the nodes that are left. */
static void start_that_awaits_a_replica_outlasts_its_primary(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, replicated);
    unsigned primary = primary_of(c);
    struct ph_op *start = await_replica(c, (primary + 1) % 3, "");
    fc_kill(c, primary, false);
    assert_int_equal(fc_wait(c, start, 1000), 1);
    c->nodes[(primary + 1) % 3]->slow = c->nodes[(primary + 2) % 3]->slow = false;
    fc_crash(c, (unsigned)fc_owner(c, (primary + 1) % 3, "p"), "p");
    assert_int_equal(fc_wait(c, start, 10000), 0);
    fc_assert_listed_everywhere(c, "p");
    fc_destroy(c);
}

/* The instance that a restart begins has the spec of the start, so both succeed. */
static void start_outlasts_a_restart(void **state)
{
    (void)state;
    const struct ph_start_options options = {.rollback = true};
    for (unsigned node = 0; node < 2; node++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        c->nodes[node]->slow = true;
        struct ph_op *start = fake_start_with(fc_hub(c, 0), "p", node ? "on=n2" : "on=n1", options);
        assert_int_equal(fc_wait(c, start, 1000), 1);
        c->nodes[node]->slow = false;
        assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 2), "p"), 5000), 0);
        assert_int_equal(fc_wait(c, start, 5000), 0);
        fake_assert_state(fc_hub(c, node), "p", PH_STATE_RUNNING);
        fc_destroy(c);
    }
}

/* The instance that comes up after the stop has another spec than the first start asked for. */
static void start_fails_by_a_replacement_during_a_stop(void **state)
{
    (void)state;
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(3, "");
    unsigned own = primary_of(c);
    fc_start(c, own, "p");
    c->nodes[own]->lingers = true;
    struct ph_op *start = fake_start_with(fc_hub(c, own), "p", "args=1", options);
    assert_int_equal(fc_wait(c, start, 100), 1);
    fake_start_with(fc_hub(c, own), "p", "args=2", options);
    assert_int_equal(fc_wait(c, start, 100), PH_ESUPERSEDED);
    fc_destroy(c);
}

/* The source is lost together with what the child needs, so the target has it but cannot start it.
 */
static void move_ends_with_a_child_that_waits_for_others(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "db", "on=n2"), 5000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "after=db"), 5000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "p", "n2"), 5000), 0);
    fc_settle(c);
    c->nodes[1]->busy = true;
    struct ph_op *move = fc_pin(c, 0, "p", "n1"); /* which starts it when n2 is lost */
    assert_int_equal(fc_wait(c, move, 100), 1);
    fc_kill(c, 1, false);
    assert_int_equal(fc_wait(c, move, 10000), 0);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_BACKOFF);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(start_that_awaits_a_replica_fails_by_a_stop),
        cmocka_unit_test(start_that_awaits_a_replica_outlasts_an_edit),
        cmocka_unit_test(replacement_that_awaits_a_replica_fails_by_a_later_one),
        cmocka_unit_test(start_that_awaits_a_replica_waits_for_a_quorum),
        cmocka_unit_test(start_that_awaits_a_replica_outlasts_its_primary),
        cmocka_unit_test(start_outlasts_a_restart),
        cmocka_unit_test(start_fails_by_a_replacement_during_a_stop),
        cmocka_unit_test(move_ends_with_a_child_that_waits_for_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
