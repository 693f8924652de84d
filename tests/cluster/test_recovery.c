/* recovery.wait: the hook pre_recovery holds the first starts of a node back. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct service {
    bool up;
    unsigned asked, released;
};

static int probe(void *arg, const struct ph_hook_call *call)
{
    struct service *service = arg;
    (void)call;
    service->asked++;
    return service->up ? 0 : PH_EFAILED;
}

/* A node that comes back from its journal, with a handler that asks the service. */
static struct fake_cluster *come_back(struct service *service)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    fc_add(c, 0);
    fc_start_many(c, 3, "");
    fc_kill(c, 0, false);
    fc_begin(c, 0, "recovery.wait=30s");
    fc_listen(c, 0, "pre_recovery", probe, service);
    fc_listen(c, 0, "post_recovery", fc_count_call, &service->released);
    return c;
}

/* The handler is asked once a second, and the children say what they wait for. */
static void children_wait_until_the_hook_succeeds(void **state)
{
    (void)state;
    struct service service = {0};
    struct fake_cluster *c = come_back(&service);
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), 0);
    assert_int_equal(service.asked, 10);
    assert_string_equal(fake_last(fc_hub(c, 0), "child_waits", "c-1")->text,
                        "waits for the hook pre_recovery");
    service.up = true;
    fc_run(c, 1200);
    assert_int_equal(fc_count_on(c, 3, 0), 3);
    fc_run(c, 40000);
    assert_int_equal(service.asked, 11);
    assert_int_equal(service.released, 1);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "recovery_released"), 1);
    fc_destroy(c);
}

/* A round that began without a handler does not speak for it. */
static void handler_that_comes_in_a_round_is_asked_too(void **state)
{
    (void)state;
    struct service first = {.up = true}, second = {0};
    struct fake_cluster *c = come_back(&first);
    while (!first.asked)
        fc_run(c, 1);
    fc_listen(c, 0, "pre_recovery", probe, &second);
    fc_run(c, 5000);
    assert_int_equal(fc_starts(c), 0);
    assert_int_not_equal(second.asked, 0);
    fc_destroy(c);
}

/* A service that never comes keeps nothing down for ever. The limit cuts the pause after a failed
 * round short. */
static void wait_ends_at_its_limit(void **state)
{
    (void)state;
    struct service service = {0};
    struct fake_cluster *c = come_back(&service);
    fc_run(c, 29900);
    assert_int_equal(fc_starts(c), 0);
    fc_run(c, 150);
    assert_int_equal(fc_count_on(c, 3, 0), 3);
    assert_int_equal(service.released, 1);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "recovery_forced"), 1);
    fc_destroy(c);
}

/* One handler that fails holds the children back, whatever the others say. */
static void all_handlers_have_to_succeed(void **state)
{
    (void)state;
    struct service first = {.up = true}, second = {0};
    struct fake_cluster *c = come_back(&first);
    fc_listen(c, 0, "pre_recovery", probe, &second);
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), 0);
    fc_destroy(c);
}

/* A healthy child is not stopped in order to wait on the node that has come. */
static void moved_children_do_not_wait(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "recovery.wait=30s");
    fc_run(c, 31000);
    fc_start_many(c, 20, "");
    fc_add(c, 1);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "recovery_forced"), 0);
    assert_true(fc_local(c, 1) > 0);
    fc_assert_copies(c, 20, 1, false);
    fc_destroy(c);
}

/* It has come to n2 by a move. Its move back fails, and it must not wait there with its state. */
static void child_goes_on_after_a_failed_move(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "recovery.wait=30s");
    fc_run(c, 31000);
    fc_start_many(c, 1, "");
    fc_add(c, 1);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", "n2"), 5000), 0);
    c->nodes[0]->fails = "c-1";
    fc_pin(c, 0, "c-1", "n1");
    fc_run(c, 500);
    assert_true(fake_count_records(fc_hub(c, 1), "move_aborted") > 0);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "child_waits"), 0);
    assert_int_equal(fc_where(c, "c-1"), 1);
    fc_destroy(c);
}

/* Half of these children are created by the other node, and sent to n1. */
static void node_of_the_child_decides(void **state)
{
    (void)state;
    for (unsigned ready = 0; ready < 2; ready++) {
        struct service services[2] = {{.up = ready == 0}, {.up = ready == 1}};
        struct fake_cluster *c = fc_create_settled(2, "recovery.wait=30s");
        for (unsigned node = 0; node < 2; node++)
            fc_listen(c, node, "pre_recovery", probe, &services[node]);
        fc_run(c, 1000);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 1), "c-[1..12]", "on=n1"), 500), 0);
        fc_run(c, 3000);
        assert_int_equal(fc_starts(c), ready == 0 ? 12 : 0);
        services[0].up = true;
        fc_run(c, 3000);
        assert_int_equal(fc_count_on(c, 12, 0), 12);
        fc_destroy(c);
    }
}

/* The child waits on n1, and gets a rule there that sends it to n2. It has not run anywhere. */
static void new_rule_does_not_end_the_wait(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(2, "recovery.wait=30s");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "c", "on=n1"), 500), 0);
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, 0), "c", "on=n2", replace), 500), 0);
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), 0);
    fc_run(c, 21000);
    assert_int_equal(fc_where(c, "c"), 1);
    fc_destroy(c);
}

/* What `hub set` has stored counts at the next start of the node. */
static void option_of_the_journal_holds_too(void **state)
{
    (void)state;
    struct service service = {0};
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    fc_add(c, 0);
    assert_int_equal(fc_set(c, 0, "recovery.wait=30s\n"), 0);
    fc_start_many(c, 3, "");
    fc_kill(c, 0, false);
    fc_begin(c, 0, "");
    fc_listen(c, 0, "pre_recovery", probe, &service);
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), 0);
    service.up = true;
    fc_run(c, 1200);
    assert_int_equal(fc_count_on(c, 3, 0), 3);
    fc_destroy(c);
}

/* A new node needs no option of its own. */
static void option_of_the_joined_hub_holds_too(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_set(c, 0, "recovery.wait=30s\n"), 0);
    c->expects = 1;
    fc_add(c, 2);
    fake_start(fc_hub(c, 0), "c", "on=n3");
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), 0);
    fc_run(c, 25000);
    assert_int_equal(fc_where(c, "c"), 2);
    fc_destroy(c);
}

/* n3 has come, and holds its replicas. The other two have ended their wait. */
static struct fake_cluster *join_replicas(struct service *service)
{
    struct fake_cluster *c =
        fc_create_settled(2, "recovery.wait=60s redundancy=replica replica.model=active_passive");
    fc_run(c, 61000);
    fc_start_many(c, 12, "");
    fc_begin(c, 2, c->options);
    fc_listen(c, 2, "pre_recovery", probe, service);
    fc_link_all(c);
    fc_run(c, 40000);
    return c;
}

/* Primaries that work do not go to a node that is not ready for their replicas. */
static void primaries_wait_for_held_replicas(void **state)
{
    (void)state;
    struct service service = {0};
    struct fake_cluster *c = join_replicas(&service);
    assert_int_equal(c->nodes[2]->starts, 0);
    service.up = true;
    fc_run(c, 2000);
    assert_true(fc_count_on(c, 12, 2) > 0);
    fc_assert_copies(c, 12, 2, false);
    fc_destroy(c);
}

/* An operator's order does not wait. */
static void pinned_primary_passes_a_held_replica(void **state)
{
    (void)state;
    struct service service = {0};
    struct fake_cluster *c = join_replicas(&service);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..12]", "n3"), 2000), 0);
    assert_int_equal(fc_count_on(c, 12, 2), 12);
    fc_destroy(c);
}

/* The node of the hash creates it, and its own recovery must not hold it. */
static void pinned_job_passes_the_recovery_of_its_starter(void **state)
{
    (void)state;
    struct service service = {.up = true};
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < 2; node++)
        fc_add(c, node);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "job", "restart=temporary"), 2000), 0);
    unsigned pinned = 1 - (unsigned)fc_where(c, "job");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "job", pinned ? "n2" : "n1"), 5000), 0);
    fc_run(c, 1000);
    for (unsigned node = 0; node < 2; node++)
        fc_kill(c, node, true);
    for (unsigned node = 0; node < 2; node++)
        fc_begin(c, node, "recovery.wait=10m");
    fc_listen(c, pinned, "pre_recovery", probe, &service);
    fc_link_all(c);
    fc_run(c, 30000);
    assert_int_equal(c->nodes[pinned]->starts, 1);
    fc_destroy(c);
}

/* The replicas come up only after a node in its recovery has taken their primaries over. */
static void replica_takes_over_from_a_held_primary(void **state)
{
    (void)state;
    static const char *const distributions[] = {"hash", "balancer"};
    for (unsigned i = 0; i < 2; i++) {
        char options[128];
        snprintf(options, sizeof options,
                 "recovery.wait=10m redundancy=replica replica.factor=3 distribution=%s",
                 distributions[i]);
        struct fake_cluster *c = fc_create_settled(1, options);
        struct service service = {.up = true};
        fc_listen(c, 0, "pre_recovery", probe, &service);
        fc_start_many(c, 12, "");
        for (unsigned node = 1; node < 3; node++)
            fc_begin(c, node, options);
        fc_listen(c, 1, "pre_recovery", probe, &service);
        c->nodes[1]->slow = true;
        fc_link_all(c);
        fc_run(c, 5000);
        fc_kill(c, 0, true);
        fc_run(c, 5000);
        c->nodes[1]->slow = false;
        bool comes_up[12];
        unsigned held = 0;
        for (unsigned k = 0; k < 12; k++) {
            comes_up[k] = fake_state(fc_hub(c, 1), fc_id(k + 1)) == PH_STATE_STARTING;
            const struct ph_child *other = fake_child(fc_hub(c, 2), fc_id(k + 1));
            held += comes_up[k] && other && !ph_child_is_replica(other);
            if (comes_up[k])
                fake_up(fc_hub(c, 1), fc_id(k + 1));
        }
        assert_true(held > 0);
        fc_run(c, 10000);
        for (unsigned k = 0; k < 12; k++)
            assert_true(!comes_up[k] || fc_where(c, fc_id(k + 1)) == 1);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_wait_until_the_hook_succeeds),
        cmocka_unit_test(handler_that_comes_in_a_round_is_asked_too),
        cmocka_unit_test(wait_ends_at_its_limit),
        cmocka_unit_test(all_handlers_have_to_succeed),
        cmocka_unit_test(moved_children_do_not_wait),
        cmocka_unit_test(child_goes_on_after_a_failed_move),
        cmocka_unit_test(node_of_the_child_decides),
        cmocka_unit_test(new_rule_does_not_end_the_wait),
        cmocka_unit_test(option_of_the_journal_holds_too),
        cmocka_unit_test(option_of_the_joined_hub_holds_too),
        cmocka_unit_test(primaries_wait_for_held_replicas),
        cmocka_unit_test(pinned_primary_passes_a_held_replica),
        cmocka_unit_test(pinned_job_passes_the_recovery_of_its_starter),
        cmocka_unit_test(replica_takes_over_from_a_held_primary),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
