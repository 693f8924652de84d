/* A partition strikes while nodes under `diverge` join a hub with partition=majority. Each
 * round draws the nodes, the times of their links, and the cut. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/prng.h"

enum { ROUNDS = 60, CHILDREN = 12, LATE_MS = 25, APART_MS = 12000 };

struct world {
    const char *options; /* of the hub; the newcomers have none */
    unsigned members, newcomers;
    bool cuts, kills; /* a partition strikes; one node also dies then, and restarts at its end */
};

struct round {
    const struct world *world;
    struct fake_cluster *c;
    struct ph_prng prng;
    unsigned nodes;
};

static unsigned draw(struct round *round, unsigned below)
{
    return (unsigned)ph_prng_below(&round->prng, below);
}

static void begin(struct round *round, unsigned node)
{
    const struct world *world = round->world;
    fc_begin(round->c, node, node < world->members ? world->options : "");
}

static void link_among(struct fake_cluster *c, unsigned first, unsigned end)
{
    for (unsigned node = first; node < end; node++)
        for (unsigned other = first; other < node; other++)
            fc_link(c, other, node);
}

/* The newcomers are a hub of their own in half of the rounds. */
static void found_hubs(struct round *round)
{
    struct fake_cluster *c = round->c;
    unsigned members = round->world->members;
    c->keeps = draw(round, 2);
    for (unsigned node = 0; node < members; node++)
        begin(round, node);
    link_among(c, 0, members);
    fc_settle(c);
    fc_start(c, 0, "a-[1..12]");
    fc_run(c, 7000);
    for (unsigned node = members; node < round->nodes; node++)
        begin(round, node);
    if (draw(round, 2))
        link_among(c, members, round->nodes);
    fc_run(c, 200);
    if (draw(round, 2))
        fc_start(c, members, "b-[1..12]");
}

/* Links the newcomers in a drawn order over slow pipes. Returns the node that was killed. */
static unsigned join(struct round *round)
{
    struct fake_cluster *c = round->c;
    unsigned spread_ms = 1 + draw(round, draw(round, 2) ? 10 : 100), at_ms[FC_NODES][FC_NODES];
    unsigned end_ms = spread_ms + 2 * LATE_MS, cut_ms = draw(round, end_ms);
    unsigned victim = draw(round, round->nodes);
    for (unsigned from = 0; from < round->nodes; from++)
        for (unsigned to = 0; to < round->nodes; to++) {
            c->pipes[from][to].late_ms = draw(round, 3) ? 0 : draw(round, LATE_MS);
            at_ms[from][to] = draw(round, spread_ms);
        }
    for (unsigned ms = 0; ms < end_ms; ms++, fc_run(c, 1)) {
        if (ms == cut_ms && round->world->cuts)
            fc_split(c, 1 + draw(round, (1u << round->nodes) - 2));
        if (ms == cut_ms && round->world->kills)
            fc_kill(c, victim, false);
        for (unsigned node = round->world->members; node < round->nodes; node++)
            for (unsigned other = 0; other < node; other++)
                if (at_ms[node][other] == ms && c->nodes[node] && c->nodes[other])
                    fc_link(c, other, node);
    }
    return victim;
}

/* The newcomers' own children may run twice: they were cut apart under `diverge`. */
static void watch(const struct round *round, unsigned seed, uint64_t ms)
{
    for (uint64_t end_ms = round->c->now_ms + ms; round->c->now_ms < end_ms;) {
        uint64_t doubled = round->c->doubled;
        fc_run(round->c, 20);
        for (unsigned i = 1; round->c->doubled != doubled && i <= CHILDREN; i++) {
            char id[16];
            snprintf(id, sizeof id, "a-%u", i);
            if (fc_where(round->c, id) == FC_DOUBLED)
                fail_msg("seed %u: %s runs twice", seed, id);
        }
    }
}

static void play(const struct world *world)
{
    for (unsigned seed = 1; seed <= ROUNDS; seed += FC_STRIDE) {
        struct round round = {.world = world, .nodes = world->members + world->newcomers};
        round.c = fc_create(0, "");
        ph_prng_init(&round.prng, seed);
        found_hubs(&round);
        uint64_t fences = fc_fences(round.c);
        unsigned victim = join(&round);
        watch(&round, seed, world->cuts ? APART_MS : 1000);
        if (!world->cuts && fc_fences(round.c) != fences)
            fail_msg("seed %u: a node was fenced", seed);
        if (world->kills)
            begin(&round, victim);
        fc_heal(round.c);
        fc_link_all(round.c);
        watch(&round, seed, 1000);
        fc_settle(round.c);
        if (!world->kills)
            fc_assert_listed_everywhere(round.c, "a-[1..12]");
        fc_destroy(round.c);
    }
}

/* Two newcomers and a member that is cut off are a majority of five, but lack the title. */
static void newcomers_start_no_child_of_the_hub(void **state)
{
    (void)state;
    play(&(struct world){"partition=majority", 3, 2, .cuts = true});
}

/* A journal that was written under `diverge` would give its node all titles. */
static void nor_do_they_after_a_crash(void **state)
{
    (void)state;
    play(&(struct world){"partition=majority", 3, 2, .cuts = true, .kills = true});
}

/* A lone node has no quorum of that size, so the strategy waits for its join. */
static void nor_while_the_strategy_waits(void **state)
{
    (void)state;
    play(&(struct world){"partition=majority majority.initial_size=3", 3, 1, .cuts = true});
}

/* The hub has titles, since it has outgrown that size. */
static void nor_if_the_hub_has_grown(void **state)
{
    (void)state;
    play(&(struct world){"partition=majority majority.initial_size=3", 4, 2, .cuts = true});
}

/* Each half of the hub would have three of five with the newcomer on its side. */
static void newcomers_fill_no_seat_of_the_initial_size(void **state)
{
    (void)state;
    play(&(struct world){"partition=majority majority.initial_size=4", 4, 2, .cuts = true});
}

/* The second of two linked newcomers learns the options from the first, which is in its view. */
static void without_a_partition_nobody_is_fenced(void **state)
{
    (void)state;
    play(&(struct world){"partition=majority majority.initial_size=4", 4, 2, .cuts = false});
    play(&(struct world){"partition=majority", 3, 2, .cuts = false});
}

/* One newcomer takes the size from the other, which is a guest, and has to become one as well. */
static void pair_gives_a_minority_no_quorum(void **state)
{
    (void)state;
    play(&(struct world){"partition=majority majority.initial_size=5", 5, 2, .cuts = true});
}

/* The hub has no titles. Newcomers that wait for the strategy keep their children meanwhile. */
static void hub_leaves_waiting_nodes_their_children(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(4, "partition=majority majority.initial_size=4");
    for (unsigned node = 4; node < 7; node++)
        fc_begin(c, node, "");
    link_among(c, 4, 7);
    fc_run(c, 7000);
    fc_start(c, 4, "b-[1..12]");
    fc_run(c, 200);
    fc_link_all(c);
    fc_run(c, 7);
    fc_split(c, 1u << 1 | 1u << 3 | 1u << 5);
    fc_run_as_one(c, 2700); /* after dead-after the newcomers are split under `diverge` */
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(newcomers_start_no_child_of_the_hub),
        cmocka_unit_test(nor_do_they_after_a_crash),
        cmocka_unit_test(nor_while_the_strategy_waits),
        cmocka_unit_test(nor_if_the_hub_has_grown),
        cmocka_unit_test(newcomers_fill_no_seat_of_the_initial_size),
        cmocka_unit_test(without_a_partition_nobody_is_fenced),
        cmocka_unit_test(pair_gives_a_minority_no_quorum),
        cmocka_unit_test(hub_leaves_waiting_nodes_their_children),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
