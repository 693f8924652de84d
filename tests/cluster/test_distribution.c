/* An embedder's tables that decide where a child runs, and how it gets there. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"

static size_t last_by_name(const char *id, const struct ph_candidate *nodes, size_t count)
{
    size_t best = 0;
    (void)id;
    for (size_t i = 1; i < count; i++)
        best = strcmp(nodes[i].name, nodes[best].name) > 0 ? i : best;
    return best;
}

/* Three nodes, and the children c-1 to c-12. */
static struct fake_cluster *create(const char *options, const char *spec)
{
    static const struct ph_distributor own = {.choose = last_by_name};
    struct fake_cluster *c = fc_create(0, options);
    c->strategies.distribution = &own;
    for (unsigned node = 0; node < 3; node++)
        fc_add(c, node);
    fc_start_many(c, 12, spec);
    return c;
}

/* Each starts once, at its place; it moves with its state at a join, and is taken over. */
static void children_follow_the_table(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "");
    assert_int_equal(fc_count_on(c, 12, 2), 12);
    assert_int_equal(fc_starts(c), 12);
    const struct ph_members *members = fc_members(c, 0);
    for (unsigned number = 13; number <= 24; number++) /* `owner` of ids without a child */
        assert_string_equal(members->list[ph_members_new_owner(members, fc_id(number), NULL)].name,
                            "n3");
    fc_add(c, 3);
    assert_int_equal(fc_count_on(c, 12, 3), 12);
    assert_string_equal(fc_state(c, "c-1"), "born n3 n4");
    fc_kill(c, 3, false);
    fc_settle(c);
    assert_int_equal(fc_count_on(c, 12, 2), 12);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* The table chooses among the nodes that these leave. */
static void rules_pins_and_drains_come_first(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "not_on=n3");
    assert_int_equal(fc_count_on(c, 12, 1), 12);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", "n1"), 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_where(c, "c-1"), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 5000), 0);
    assert_int_equal(fc_count_on(c, 12, 0), 12);
    fc_destroy(c);
}

/* It stands for the hash, not for spreading. */
static void spread_children_ignore_the_table(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 2; run++) {
        struct fake_cluster *c = create(run ? "distribution=even" : "", run ? "" : "spread=node");
        assert_int_equal(fc_count_on(c, 12, 2), 4);
        fc_destroy(c);
    }
}

/* So an embedder decides which instance is the active one. */
static void table_chooses_the_primary(void **state)
{
    (void)state;
    struct fake_cluster *c = create("redundancy=replica replica.model=active_passive", "");
    assert_int_equal(fc_count_on(c, 12, 2), 12);
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(fc_count_on(c, 12, 1), 12);
    fc_assert_copies(c, 12, 2, false);
    fc_destroy(c);
}

static uint64_t count_moves(struct fake_cluster *c, unsigned nodes)
{
    uint64_t moves = 0;
    for (unsigned node = 0; node < nodes; node++)
        moves += fc_hub(c, node)->hub.cluster->moves.moved_in;
    return moves;
}

/* Not by way of the node that has its replica. */
static void drained_child_goes_straight_to_its_node(void **state)
{
    (void)state;
    struct fake_cluster *c = create("redundancy=replica replica.model=active_passive", "");
    uint64_t moves = count_moves(c, 3);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 30000), 0);
    fc_settle(c);
    assert_int_equal(fc_count_on(c, 12, 1), 12);
    assert_int_equal(count_moves(c, 3), moves + 12);
    fc_destroy(c);
}

static size_t first_by_name(const char *id, const struct ph_candidate *nodes, size_t count)
{
    size_t best = 0;
    (void)id;
    for (size_t i = 1; i < count; i++)
        best = strcmp(nodes[i].name, nodes[best].name) < 0 ? i : best;
    return best;
}

/* ---- The placer and the mover ---------------------------------------------------------------- */

static uint32_t last_selector_first(const char *id, const struct ph_candidate *node,
                                    uint32_t selector)
{
    (void)id;
    (void)node;
    return UINT32_MAX - selector;
}

/* c-1 prefers n1, c-2 prefers n2, …, and then each the nodes that follow. */
static uint32_t by_number(const char *id, const struct ph_candidate *node, uint32_t selector)
{
    (void)selector;
    return (uint32_t)(node->name[1] + 3 - id[2]) % 3;
}

static struct fake_cluster *create_with(const struct ph_strategies *own, const char *options)
{
    struct fake_cluster *c = fc_create(0, options);
    c->strategies = *own;
    for (unsigned node = 0; node < 3; node++)
        fc_add(c, node);
    return c;
}

/* A mapping in the program, as ProcessHub has it. Replicas follow the ranks, too. */
static void guided_children_follow_the_ranks(void **state)
{
    (void)state;
    static const struct ph_placer own = {.rank = by_number};
    struct fake_cluster *c =
        create_with(&(struct ph_strategies){.placer = &own},
                    "distribution=guided redundancy=replica replica.model=active_passive");
    fc_start_many(c, 3, "on=n1,n2,n3");
    for (unsigned node = 0; node < 3; node++) {
        const char *id = fc_id(node + 1);
        assert_int_equal(fc_where(c, id), node);
        assert_non_null(
            ph_registry_find_rcu(fc_hub(c, (node + 1) % 3)->hub.registry, id, strlen(id)));
    }
    fc_assert_copies(c, 3, 2, false);
    fc_destroy(c);
}

/* Five children to each node, in the order of the names, so that the last nodes stay free. */
static void pack(struct ph_domain *domains, size_t count, uint32_t children)
{
    for (size_t i = 0; i < count; i++) {
        uint32_t before = 0;
        for (size_t j = 0; j < count; j++)
            before += strcmp(domains[j].node.name, domains[i].node.name) < 0 ? 5 : 0;
        uint32_t left = children > before ? children - before : 0;
        domains[i].quota = left < 5 ? left : 5;
    }
}

/* Also after a drain and its end. Each move succeeds at its first try, and no other child moves. */
static void spread_children_follow_the_quotas(void **state)
{
    (void)state;
    static const struct ph_placer own = {.set_quotas = pack};
    struct fake_cluster *c =
        create_with(&(struct ph_strategies){.placer = &own}, "distribution=even");
    fc_start_many(c, 8, "");
    assert_int_equal(fc_count_on(c, 8, 0), 5);
    assert_int_equal(fc_count_on(c, 8, 1), 3);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_count_on(c, 8, 1), 5);
    assert_int_equal(fc_count_on(c, 8, 2), 3);
    assert_int_equal(fc_starts(c), 8 + 5);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", false), 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_count_on(c, 8, 0), 5);
    assert_int_equal(fc_starts(c), 8 + 5 + 5);
    fc_destroy(c);
}

static void give_nothing(struct ph_domain *domains, size_t count, uint32_t children)
{
    (void)domains;
    (void)count;
    (void)children;
}

/* Quotas that are too small cost no child its place. */
static void children_without_a_quota_run_all_the_same(void **state)
{
    (void)state;
    static const struct ph_placer own = {.set_quotas = give_nothing};
    struct fake_cluster *c = create_with(&(struct ph_strategies){.placer = &own}, "");
    fc_start_many(c, 8, "spread=node");
    fc_add(c, 3);
    fc_assert_copies(c, 8, 1, false);
    assert_int_equal(fc_starts(c), 8);
    fc_destroy(c);
}

static bool is_hot_to_n2(const char *id, const struct ph_candidate *from,
                         const struct ph_candidate *to)
{
    assert_string_equal(id, "c-1");
    assert_string_not_equal(from->name, to->name);
    return strcmp(to->name, "n2") == 0;
}

/* Only under migration=hot, and not against the mode of `migrate`. */
static void mover_chooses_hot_or_cold(void **state)
{
    (void)state;
    static const struct ph_mover own = {.is_hot = is_hot_to_n2};
    static const struct {
        const char *options;
        unsigned to;
        enum ph_move_mode mode;
        size_t standbys;
    } cases[] = {
        {"migration=hot", 1, PH_MOVE_ANY, 1},  {"migration=hot", 2, PH_MOVE_ANY, 0},
        {"migration=hot", 1, PH_MOVE_COLD, 0}, {"migration=hot", 2, PH_MOVE_HOT, 1},
        {"migration=cold", 1, PH_MOVE_ANY, 0},
    };
    static const struct ph_distributor first = {.choose = first_by_name};
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct fake_cluster *c = create_with(
            &(struct ph_strategies){.distribution = &first, .mover = &own}, cases[i].options);
        const char *to = cases[i].to == 1 ? "n2" : "n3";
        fc_start_many(c, 1, "");
        assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, "c-1", to, cases[i].mode), 5000), 0);
        fc_settle(c);
        assert_int_equal(fc_where(c, "c-1"), cases[i].to);
        assert_int_equal(c->nodes[cases[i].to]->prepares, cases[i].standbys);
        fc_destroy(c);
    }
}

/* ---- Nodes with different tables ------------------------------------------------------------- */

static void all_to(const char *name, struct ph_domain *domains, size_t count, uint32_t children)
{
    for (size_t i = 0; i < count; i++)
        domains[i].quota = count == 1 || strcmp(domains[i].node.name, name) == 0 ? children : 0;
}

static void all_to_n1(struct ph_domain *domains, size_t count, uint32_t children)
{
    all_to("n1", domains, count, children);
}

static void all_to_n2(struct ph_domain *domains, size_t count, uint32_t children)
{
    all_to("n2", domains, count, children);
}

static uint32_t by_selector(const char *id, const struct ph_candidate *node, uint32_t selector)
{
    (void)id;
    (void)node;
    return selector;
}

/* As while a program is upgraded node by node. Each node wants the children on the other one. */
static void different_tables_move_no_child_to_and_fro(void **state)
{
    (void)state;
    static const struct ph_distributor tables[] = {{last_by_name}, {first_by_name}};
    static const struct ph_placer placers[] = {{last_selector_first, all_to_n2},
                                               {by_selector, all_to_n1}};
    static const char *const runs[][2] = {
        {"", ""},
        {"redundancy=replica replica.model=active_passive", ""},
        {"distribution=even", ""},
        {"distribution=guided redundancy=replica replica.model=active_passive", "on=n1,n2"},
    };
    for (size_t run = 0; run < PH_COUNT_OF(runs); run++) {
        struct fake_cluster *c = fc_create(0, runs[run][0]);
        c->strategies = (struct ph_strategies){.distribution = &tables[0], .placer = &placers[0]};
        fc_add(c, 0);
        fc_start_many(c, 12, runs[run][1]);
        c->strategies = (struct ph_strategies){.distribution = &tables[1], .placer = &placers[1]};
        fc_begin(c, 1, c->options);
        fc_link_all(c);
        fc_run(c, 20000);
        assert_in_range(count_moves(c, 2), 0, run == 2 ? 12 : 0); /* spread ones go once */
        for (unsigned number = 1; number <= 12; number++)
            assert_in_range(strlen(fc_state(c, fc_id(number))), 7, 20); /* few cold tries */
        fc_destroy(c);
    }
}

static void assert_honest(struct fake_cluster *c, unsigned node)
{
    struct ph_status status;
    ph_hub_snapshot(&fc_hub(c, node)->hub, &status);
    if (status.nodes == 4 && (status.settled || !status.migrating))
        assert_int_equal(fc_count_on(c, 8, 3), 2);
}

/* Spread children get their nodes a moment after a change. A script must not go on in between. */
static void join_is_not_settled_before_children_are_spread(void **state)
{
    (void)state;
    for (unsigned even = 0; even < 2; even++) {
        struct fake_cluster *c = fc_create_settled(3, even ? "distribution=even" : "");
        fc_start_many(c, 8, even ? "" : "spread=node");
        fc_begin(c, 3, c->options);
        fc_link_all(c);
        for (unsigned ms = 0; ms < 3000; ms++) {
            fc_run(c, 1);
            for (unsigned node = 0; node < 3; node++)
                assert_honest(c, node);
        }
        fc_settle(c);
        assert_int_equal(fc_count_on(c, 8, 3), 2);
        fc_destroy(c);
    }
}

/* The child that was one too many for distribution=even is stopped on the node that has nothing to
 * give away. */
static void all_nodes_notice_that_few_children_are_left(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "distribution=even");
    fc_start(c, 0, "a[1..1000] last");
    fc_settle(c);
    assert_int_not_equal(fc_local(c, 0) / 2, fc_local(c, 1) / 2);
    const char *emptier = fc_local(c, 0) < fc_local(c, 1) ? "n1" : "n2";
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "last", emptier), 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "last"), 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_local(c, 0), 500);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_follow_the_table),
        cmocka_unit_test(rules_pins_and_drains_come_first),
        cmocka_unit_test(spread_children_ignore_the_table),
        cmocka_unit_test(table_chooses_the_primary),
        cmocka_unit_test(drained_child_goes_straight_to_its_node),
        cmocka_unit_test(guided_children_follow_the_ranks),
        cmocka_unit_test(spread_children_follow_the_quotas),
        cmocka_unit_test(children_without_a_quota_run_all_the_same),
        cmocka_unit_test(mover_chooses_hot_or_cold),
        cmocka_unit_test(different_tables_move_no_child_to_and_fro),
        cmocka_unit_test(join_is_not_settled_before_children_are_spread),
        cmocka_unit_test(all_nodes_notice_that_few_children_are_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
