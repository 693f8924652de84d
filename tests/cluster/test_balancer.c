/* distribution=balancer: the leader, the scores, and where new children go. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/balancer.h"
#include "engine/strategy/strategy.h"

#define OPTIONS "distribution=balancer balancer.push_interval=1s balancer.history=3 "

/* n1 begins first, and each further node two seconds later. */
static struct fake_cluster *create(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create(0, options);
    for (unsigned node = 0; node < nodes; node++) {
        fc_add(c, node);
        fc_run(c, 2000);
    }
    return c;
}

static void assert_leader(const struct fake_cluster *c, const char *name)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->nodes[node])
            assert_string_equal(fc_members(c, node)->list[fc_members(c, node)->leader].name, name);
}

static unsigned load_of(const struct fake_cluster *c, unsigned node, const char *name)
{
    const struct ph_members *members = fc_members(c, node);
    return members->list[ph_members_find(members, name, strlen(name))].load;
}

/* A former leader that is back is the youngest. */
static void eldest_node_leads(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, OPTIONS);
    assert_leader(c, "n1");
    fc_kill(c, 0, true);
    fc_settle(c);
    assert_leader(c, "n2");
    assert_string_equal(fake_last(fc_hub(c, 2), "leader_elected", NULL)->text, "n2");
    fc_add(c, 0);
    assert_leader(c, "n2");
    fc_destroy(c);
}

/* A node with a score of 0.8 gets about a fifth of what an idle one gets. */
static void busy_node_gets_fewer_children(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, OPTIONS);
    c->nodes[1]->load = 100;
    fc_run(c, 5000);
    fc_start_many(c, 1100, "");
    assert_in_range(fc_count_on(c, 1100, 1), 70, 130);
    assert_in_range(fc_count_on(c, 1100, 0), 440, 560);
    fc_assert_copies(c, 1100, 1, false);
    fc_destroy(c);
}

/* n3 begins with a score of 800. In no moment do the others count it with anything but that, or the
 * estimate. */
static void assert_busy_n3_counts_with(struct fake_cluster *c, unsigned estimate)
{
    fc_begin(c, 2, c->options);
    c->nodes[2]->load = 100;
    fc_link_all(c);
    for (unsigned ms = 0; ms < 2000; ms++) {
        for (unsigned node = 0; node < 2; node++)
            if (fc_members(c, node)->in_view == 3)
                assert_true(load_of(c, node, "n3") == estimate || load_of(c, node, "n3") == 800);
        fc_run(c, 1);
    }
    assert_int_equal(fc_members(c, 1)->in_view, 3);
    assert_int_equal(load_of(c, 1, "n3"), 800);
}

/* From its first moment in a view: children that start then would crowd on it, and stay. */
static void new_node_counts_with_the_mean_load_until_its_score_comes(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, OPTIONS);
    c->nodes[0]->load = 100;
    fc_run(c, 5000);
    assert_busy_n3_counts_with(c, 400);
    fc_destroy(c);
}

/* It was idle when it went, and is as busy as the others when it is back. */
static void node_that_returns_does_not_count_with_its_old_score(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, OPTIONS);
    fc_kill(c, 2, true);
    c->nodes[0]->load = c->nodes[1]->load = 100;
    fc_run(c, 5000);
    assert_busy_n3_counts_with(c, 800);
    fc_destroy(c);
}

/* All nodes count alike until there are new ones. */
static void scores_do_not_outlast_another_distribution(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, OPTIONS);
    c->nodes[1]->load = 100;
    fc_run(c, 5000);
    assert_int_equal(fc_set(c, 0, "distribution=hash\n"), 0);
    fc_settle(c);
    c->nodes[1]->load = 0;
    assert_int_equal(fc_set(c, 0, "distribution=balancer\n"), 0);
    assert_int_equal(load_of(c, 0, "n2"), 0);
    fc_destroy(c);
}

static void measure_never(void *context)
{
    (void)context;
}

/* Each scoreboard has the mean of its own scores for a node that has sent none. */
static void estimate_follows_the_other_scores(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, OPTIONS);
    fc_begin(c, 2, c->options);
    struct ph_work_port port = *fc_hub(c, 2)->hub.ports.work;
    port.measure = measure_never;
    fc_hub(c, 2)->hub.ports.work = &port;
    fc_link_all(c);
    fc_settle(c);
    c->nodes[0]->load = 100;
    for (unsigned i = 0; i < 50; i++) {
        fc_run(c, 100);
        assert_int_equal(load_of(c, 1, "n3"), load_of(c, 1, "n1") / 2);
    }
    assert_int_equal(load_of(c, 2, "n3"), 400);
    fc_destroy(c);
}

/* Not all to the one node that is the least loaded in this interval. */
static void single_starts_go_to_all_nodes(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, OPTIONS);
    for (unsigned i = 1; i <= 30; i++)
        fc_start(c, i % 3, fc_id(i));
    for (int node = 0; node < 3; node++)
        assert_in_range(fc_count_on(c, 30, node), 4, 16);
    fc_destroy(c);
}

/* The leader's load is in no other score, and a new leader begins with all histories. */
static void each_score_has_its_own_history(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, OPTIONS "balancer.decay=0.5");
    c->nodes[0]->load = c->nodes[2]->load = 100;
    fc_run(c, 5000);
    assert_int_equal(load_of(c, 1, "n2"), 0);
    assert_int_equal(load_of(c, 1, "n3"), 800);
    c->nodes[2]->load = 0;
    fc_kill(c, 0, false);
    unsigned seen = 0;
    for (unsigned i = 0; i < 500; i++) {
        fc_run(c, 10);
        unsigned load = load_of(c, 1, "n3");
        seen |= load == 343 ? 1u : load == 114 ? 2u : load == 0 ? 4u : load == 800 ? 0 : 8u;
    }
    assert_int_equal(seen, 7); /* 3/7 and 1/7 of 800, then none of it */
    fc_destroy(c);
}

/* Processor, run queue, children and memory count by 4, 3, 2 and 1 tenths. */
static void score_weighs_all_four_figures(void **state)
{
    (void)state;
    static const struct ph_load loads[] = {
        {.processor = 1}, {.run_queue = 9}, {.children = 10000}, {.memory = 1}};
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal((int)(ph_balancer_by_load.score(&loads[i], 1, 0.9) * 10 + 0.5), 4 - i);
}

/* Not for a load that changes, and not for a node that joins. */
static void running_children_stay(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, OPTIONS);
    fc_start_many(c, 100, "");
    c->nodes[0]->load = 100;
    fc_add(c, 2);
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), 100);
    assert_int_equal(fc_local(c, 2), 0);
    fc_destroy(c);
}

/* Also if the lost node was the leader, and the scores change meanwhile. */
static void survivors_start_each_child_once(void **state)
{
    (void)state;
    struct fake_cluster *c = create(4, OPTIONS);
    fc_start_many(c, 400, "");
    c->nodes[1]->load = 90;
    c->pipes[0][2].stream_ms = 900;
    fc_run(c, 1200);
    fc_kill(c, 0, true);
    fc_settle(c);
    fc_assert_copies(c, 400, 1, false);
    assert_int_equal(c->doubled, 0);
    assert_int_equal(fc_starts(c), 400);
    fc_destroy(c);
}

/* The moves of a drain keep to move.rate. */
static void moves_keep_to_the_budget(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, OPTIONS "move.rate=10");
    fc_start_many(c, 300, "");
    uint64_t before = fc_local(c, 2);
    struct ph_op *drain = fc_drain(c, 0, "n3", true);
    fc_run(c, 3000);
    assert_in_range(before - fc_local(c, 2), 20, 42);
    assert_int_equal(fc_wait(c, drain, 20000), 0);
    fc_destroy(c);
}

static int keep_fields(void *text, const struct ph_hook_call *call)
{
    snprintf(text, 200, "%s", call->json);
    return 0;
}

/* On every member, with the leader and all loads. */
static void scoreboard_is_told_to_hooks(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, OPTIONS);
    char told[200] = "";
    fc_listen(c, 1, "scoreboard_updated", keep_fields, told);
    c->nodes[0]->load = 50;
    fc_run(c, 5000);
    assert_string_equal(told, "\"leader\":\"n1\",\"loads\":{\"n2\":0.000,\"n1\":0.400}");
    fc_destroy(c);
}

static double memory_alone(const struct ph_load *history, size_t count, double decay)
{
    (void)count;
    (void)decay;
    return history->memory;
}

static size_t fullest(const char *id, const struct ph_candidate *nodes, size_t count)
{
    size_t best = 0;
    (void)id;
    for (size_t i = 1; i < count; i++)
        best = nodes[i].load > nodes[best].load ? i : best;
    return best;
}

/* An embedder's table scores and chooses. */
static void own_balancer_packs_a_node(void **state)
{
    (void)state;
    static const struct ph_balancer own = {.score = memory_alone, .choose = fullest};
    struct fake_cluster *c = fc_create(0, OPTIONS);
    c->strategies.balancer = &own;
    for (unsigned node = 0; node < 3; node++)
        fc_add(c, node);
    c->nodes[2]->load = 30;
    fc_run(c, 3000);
    fc_start_many(c, 50, "");
    assert_int_equal(load_of(c, 0, "n3"), 300);
    assert_int_equal(fc_local(c, 2), 50);
    fc_destroy(c);
}

/* So `plan` and `owner` still hold after the next scoreboard. */
static void small_change_of_a_load_moves_few_choices(void **state)
{
    (void)state;
    struct ph_candidate nodes[] = {{"n1", "", 1, 0.30}, {"n2", "", 1, 0.20}, {"n3", "", 1, 0.25}};
    unsigned changed = 0;
    for (unsigned number = 1; number <= 1000; number++) {
        nodes[1].load = 0.20;
        size_t before = ph_balancer_by_load.choose(fc_id(number), nodes, 3);
        nodes[1].load = 0.23;
        changed += ph_balancer_by_load.choose(fc_id(number), nodes, 3) != before;
    }
    assert_in_range(changed, 1, 30);
}

/* `owner` of an id that has no child yet. */
static void new_id_goes_where_it_was_expected(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, OPTIONS);
    c->nodes[1]->load = 80;
    fc_run(c, 5000);
    assert_int_equal(fc_set(c, 0, "balancer.push_interval=1h\n"), 0);
    fc_run(c, 2000);
    char expected[100];
    for (unsigned i = 0; i < 100; i++) {
        const struct ph_members *members = fc_members(c, 2);
        expected[i] = members->list[ph_members_new_owner(members, fc_id(i + 1), NULL)].name[1];
    }
    fc_start_many(c, 100, "");
    for (unsigned i = 0; i < 100; i++)
        assert_int_equal('1' + fc_where(c, fc_id(i + 1)), expected[i]);
    fc_destroy(c);
}

/* They have had no instance yet. */
static void jobs_that_wait_for_their_time_stay(void **state)
{
    (void)state;
    struct fake_cluster *c = create(1, OPTIONS);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "r-[1..20]", "every=@yearly"), 2000), 0);
    fc_add(c, 1);
    fc_run(c, 5000);
    assert_int_equal(fc_local(c, 0), 20);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 20000), 0);
    assert_int_equal(fc_local(c, 1), 20);
    fc_destroy(c);
}

/* Their node was chosen before they began to wait. */
static void children_that_wait_for_recovery_stay(void **state)
{
    (void)state;
    struct fake_cluster *c = create(1, OPTIONS "recovery.wait=10m");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "r-[1..20]", ""), 2000), 0);
    fc_add(c, 1);
    fc_run(c, 5000);
    assert_int_equal(fc_local(c, 0), 20);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(eldest_node_leads),
        cmocka_unit_test(busy_node_gets_fewer_children),
        cmocka_unit_test(new_node_counts_with_the_mean_load_until_its_score_comes),
        cmocka_unit_test(node_that_returns_does_not_count_with_its_old_score),
        cmocka_unit_test(scores_do_not_outlast_another_distribution),
        cmocka_unit_test(estimate_follows_the_other_scores),
        cmocka_unit_test(single_starts_go_to_all_nodes),
        cmocka_unit_test(each_score_has_its_own_history),
        cmocka_unit_test(score_weighs_all_four_figures),
        cmocka_unit_test(running_children_stay),
        cmocka_unit_test(jobs_that_wait_for_their_time_stay),
        cmocka_unit_test(children_that_wait_for_recovery_stay),
        cmocka_unit_test(survivors_start_each_child_once),
        cmocka_unit_test(moves_keep_to_the_budget),
        cmocka_unit_test(scoreboard_is_told_to_hooks),
        cmocka_unit_test(own_balancer_packs_a_node),
        cmocka_unit_test(small_change_of_a_load_moves_few_choices),
        cmocka_unit_test(new_id_goes_where_it_was_expected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
