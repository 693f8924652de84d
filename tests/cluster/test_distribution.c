/* An embedder's table in the place of the hash. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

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
        moves += fc_hub(c, node)->hub.cluster->moved_in;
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

/* As while a program is upgraded node by node. Each node wants the children on the other one. */
static void different_tables_move_no_child_to_and_fro(void **state)
{
    (void)state;
    static const struct ph_distributor tables[] = {{last_by_name}, {first_by_name}};
    for (unsigned run = 0; run < 2; run++) {
        struct fake_cluster *c =
            fc_create(0, run ? "redundancy=replica replica.model=active_passive" : "");
        c->strategies.distribution = &tables[0];
        fc_add(c, 0);
        fc_start_many(c, 12, "");
        c->strategies.distribution = &tables[1];
        fc_begin(c, 1, c->options);
        fc_link_all(c);
        fc_run(c, 20000);
        assert_int_equal(count_moves(c, 2), 0);
        for (unsigned number = 1; number <= 12; number++)
            assert_in_range(strlen(fc_state(c, fc_id(number))), 7, 20); /* few cold tries */
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_follow_the_table),
        cmocka_unit_test(rules_pins_and_drains_come_first),
        cmocka_unit_test(spread_children_ignore_the_table),
        cmocka_unit_test(table_chooses_the_primary),
        cmocka_unit_test(drained_child_goes_straight_to_its_node),
        cmocka_unit_test(different_tables_move_no_child_to_and_fro),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
