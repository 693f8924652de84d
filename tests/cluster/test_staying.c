/* replica.model=active_active with children that are spread: which primaries stay where they are.
 */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/extras.h"

#define ACTIVE "redundancy=replica replica.model=active_active "

enum { NODES = 5, CHILDREN = 20 };

struct layout {
    const char *options, *spec;
};

static const struct layout layouts[] = {
    {.options = ACTIVE "distribution=even", .spec = ""},
    {.options = ACTIVE, .spec = "spread=node"},
    {.options = ACTIVE, .spec = "spread=node not_on=n2"},
    {.options = ACTIVE, .spec = "spread=label:zone"},
    {.options = ACTIVE "replica.factor=3", .spec = "spread=node"},
};

/* What happens to one child. Returns how many instances that has to start. */
typedef unsigned (*upset_fn)(struct fake_cluster *, const char *id, const char *spec);

/* The last two nodes join when the children run, and each of them brings a zone. */
static struct fake_cluster *create_grown_with(const struct layout *layout, uint32_t first_protocol)
{
    static const char *const zones[NODES] = {"zone=a", "zone=a", "zone=b", "zone=c", "zone=d"};
    struct fake_cluster *c = fc_create(0, layout->options);
    c->protocols[0] = first_protocol;
    for (unsigned node = 0; node < NODES; node++) {
        assert_int_equal(ph_traits_set(&c->traits[node], 1, zones[node], NULL), 0);
        if (node == NODES - 2)
            fc_start_many(c, CHILDREN, layout->spec);
        fc_add(c, node);
    }
    return c;
}

static struct fake_cluster *create_grown(const struct layout *layout)
{
    return create_grown_with(layout, PH_PROTOCOL_MAX);
}

static unsigned primary_of(const struct fake_cluster *c, const char *id)
{
    assert_true(fc_where(c, id) >= 0);
    return (unsigned)fc_where(c, id);
}

static unsigned copies_of(const struct fake_cluster *c, const char *id)
{
    return 1 + (unsigned)__builtin_popcount(fc_replicas(c, id, true));
}

static uint64_t count_moves(struct fake_cluster *c)
{
    uint64_t moves = 0;
    for (unsigned node = 0; node < NODES; node++)
        moves += fc_hub(c, node)->hub.cluster->moves.moved_in;
    return moves;
}

static void come_to_rest(struct fake_cluster *c)
{
    fc_run(c, 1000);
    fc_settle(c);
}

/* Upsets each child in turn. No primary moves, and no other instance is started. */
static void assert_all_stay(struct fake_cluster *c, const struct layout *layout, upset_fn upset)
{
    unsigned primaries[CHILDREN];
    come_to_rest(c);
    for (unsigned i = 0; i < CHILDREN; i++)
        primaries[i] = primary_of(c, fc_id(i + 1));
    for (unsigned number = 1; number <= CHILDREN; number++) {
        uint64_t starts = fc_starts(c);
        starts += upset(c, fc_id(number), layout->spec);
        come_to_rest(c);
        for (unsigned i = 0; i < CHILDREN; i++)
            if (primary_of(c, fc_id(i + 1)) != primaries[i])
                fail_msg("%s %s: c-%u has moved for c-%u", layout->options, layout->spec, i + 1,
                         number);
        assert_int_equal(fc_starts(c), starts);
    }
}

/* Both joins and a loss leave the primaries uneven. */
static void assert_nothing_moves(upset_fn upset)
{
    for (size_t i = 0; i < PH_COUNT_OF(layouts); i++) {
        struct fake_cluster *c = create_grown(&layouts[i]);
        assert_all_stay(c, &layouts[i], upset);
        fc_kill(c, 2, false);
        assert_all_stay(c, &layouts[i], upset);
        fc_destroy(c);
    }
}

static unsigned restart(struct fake_cluster *c, const char *id, const char *spec)
{
    (void)spec;
    unsigned copies = copies_of(c, id);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 5000), 0);
    return copies;
}

static unsigned replace(struct fake_cluster *c, const char *id, const char *spec)
{
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE};
    unsigned copies = copies_of(c, id);
    char other[96];
    snprintf(other, sizeof other, "args=%llu %s", (unsigned long long)c->now_ms, spec);
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, 0), id, other, options), 5000), 0);
    return copies;
}

static unsigned crash(struct fake_cluster *c, const char *id, const char *spec)
{
    (void)spec;
    fc_crash(c, primary_of(c, id), id);
    return 1;
}

static unsigned back_off(struct fake_cluster *c, const char *id, const char *spec)
{
    (void)spec;
    unsigned primary = primary_of(c, id), crashes = 0;
    enum ph_state shown = PH_STATE_RUNNING;
    for (; shown != PH_STATE_BACKOFF; crashes++) {
        assert_in_range(crashes, 0, 2);
        fc_crash(c, primary, id);
        fc_run(c, 20);
        assert_int_equal(fc_listed(c, 0, id, &shown), primary);
    }
    return crashes;
}

/* The new instance is the youngest on its node, which may be above its share. */
static void restart_moves_no_primary(void **state)
{
    (void)state;
    assert_nothing_moves(restart);
}

/* Nor does a new spec with the same rules. */
static void replacement_moves_no_primary(void **state)
{
    (void)state;
    assert_nothing_moves(replace);
}

/* The replicas go on, too. */
static void crash_moves_no_primary(void **state)
{
    (void)state;
    assert_nothing_moves(crash);
}

/* Neither while it has no instance, nor with the next one. */
static void backoff_moves_no_primary(void **state)
{
    (void)state;
    assert_nothing_moves(back_off);
}

/* The next node has a replica meanwhile, so the nodes that should have an instance are others. */
static void failing_replica_moves_no_primary(void **state)
{
    (void)state;
    struct fake_cluster *c = create_grown(&layouts[0]);
    uint64_t moves = count_moves(c);
    for (unsigned number = 1; number <= CHILDREN; number++) {
        const char *id = fc_id(number);
        unsigned replicas = fc_replicas(c, id, true), node = (unsigned)__builtin_ctz(replicas);
        c->nodes[node]->fails = id;
        fc_crash(c, node, id);
        come_to_rest(c);
        assert_int_not_equal(fc_replicas(c, id, true), replicas);
        c->nodes[node]->fails = NULL;
        fc_run(c, 10000);
        assert_int_equal(fc_replicas(c, id, true), replicas);
    }
    assert_int_equal(count_moves(c), moves);
    fc_destroy(c);
}

/* Without active replicas nothing keeps a primary above the share of its node. */
static void primaries_become_even_without_active_replicas(void **state)
{
    (void)state;
    static const char *const lines[] = {"replica.model=active_passive\n", "replica.factor=1\n",
                                        "redundancy=single\n"};
    for (size_t i = 0; i < PH_COUNT_OF(lines); i++) {
        struct fake_cluster *c = create_grown(&layouts[0]);
        assert_true(fc_count_on(c, CHILDREN, NODES - 1) < CHILDREN / NODES);
        assert_int_equal(fc_set(c, 0, lines[i]), 0);
        come_to_rest(c);
        for (int node = 0; node < NODES; node++)
            assert_int_equal(fc_count_on(c, CHILDREN, node), CHILDREN / NODES);
        fc_destroy(c);
    }
}

/* A member with protocol 5 decides by age, and all have to expect each child on the same node. */
static void rule_waits_for_the_last_older_member(void **state)
{
    (void)state;
    struct fake_cluster *c = create_grown_with(&layouts[0], 5);
    for (unsigned node = 1; node < NODES; node++)
        assert_false(fc_members(c, node)->keeps_primaries);
    fc_kill(c, 0, false);
    c->protocols[0] = PH_PROTOCOL_MAX;
    fc_add(c, 0);
    assert_all_stay(c, &layouts[0], crash);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restart_moves_no_primary),
        cmocka_unit_test(replacement_moves_no_primary),
        cmocka_unit_test(crash_moves_no_primary),
        cmocka_unit_test(backoff_moves_no_primary),
        cmocka_unit_test(failing_replica_moves_no_primary),
        cmocka_unit_test(primaries_become_even_without_active_replicas),
        cmocka_unit_test(rule_waits_for_the_last_older_member),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
