/* Hubs of one name that were founded separately: no child of one starts in the other before they
 * have united. `test_cluster_titles FIRST COUNT` plays other rounds of the random test. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/extras.h"
#include "engine/base/prng.h"
#include "engine/cluster/move.h"

#define MAJORITY "partition=majority"

enum {
    COUNT = 12,      /* children of each hub */
    LONG_MS = 15000, /* all leases and waits are over by then */
    ALL = (1 << FC_NODES) - 1,
    ROUNDS = 40,
    ACTS = 30,
};

static struct fake_cluster *create(bool journals)
{
    struct fake_cluster *c = fc_create(0, MAJORITY);
    c->keeps = journals;
    return c;
}

static void run(struct fake_cluster *c, uint64_t ms)
{
    fc_run(c, ms);
    assert_int_equal(c->doubled, 0);
}

/* Begins the nodes of a bit set, again if they run, and links them to those of `others`. */
static void begin(struct fake_cluster *c, unsigned set, unsigned others)
{
    for (unsigned node = 0; node < FC_NODES; node++) {
        if (!(set >> node & 1))
            continue;
        if (c->nodes[node])
            fc_kill(c, node, false);
        fc_begin(c, node, MAJORITY);
        for (unsigned other = 0; other < FC_NODES; other++)
            if (other != node && c->nodes[other] && (others >> other & 1))
                fc_link(c, node, other);
    }
}

/* The nodes of the set become a hub with children of its own. */
static void found(struct fake_cluster *c, unsigned set)
{
    char ids[32];
    begin(c, set, set);
    run(c, 1000);
    snprintf(ids, sizeof ids, "of%u-[1..%d]", set, COUNT);
    fc_start(c, (unsigned)__builtin_ctz(set), ids);
}

static uint64_t running(const struct fake_cluster *c, unsigned set)
{
    uint64_t count = 0;
    for (unsigned node = 0; node < FC_NODES; node++)
        count += c->nodes[node] && (set >> node & 1) ? fc_local(c, node) : 0;
    return count;
}

static uint64_t wanted(struct fake_cluster *c, unsigned node)
{
    return ph_directory_wanted_count(fc_hub(c, node)->hub.directory);
}

static void expect_union(struct fake_cluster *c, unsigned hubs)
{
    fc_heal(c);
    fc_link_all(c);
    run(c, LONG_MS);
    assert_int_equal(running(c, ALL), hubs * COUNT);
    fc_destroy(c);
}

/* ---- Contacts that end ----------------------------------------------------------------------- */

/* The contact ends at any point of the union, and all may restart then. */
static void short_contact_doubles_no_child(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 64; round++) {
        unsigned first = round & 1 ? 0x01 : 0x03, second = round & 2 ? 0x04 : 0x0c;
        struct fake_cluster *c = create(true);
        found(c, first);
        found(c, second);
        fc_link_all(c);
        run(c, 2 + round / 8);
        fc_split(c, first);
        if (round & 4)
            begin(c, first | second, ALL);
        run(c, LONG_MS);
        expect_union(c, 2);
    }
}

/* n1 and n2 get the intents of n5, which dies before it has joined. */
static struct fake_cluster *create_visited(bool journals)
{
    struct fake_cluster *c = create(journals);
    found(c, 0x03);
    found(c, 0x10);
    fake_lock(fc_hub(c, 0), "people", 10, 2000);
    fake_lock(fc_hub(c, 1), "people", 10, 2000);
    fc_link_all(c);
    run(c, 1000);
    fc_kill(c, 4, false);
    run(c, LONG_MS);
    assert_int_equal(wanted(c, 0), 2 * COUNT);
    return c;
}

/* Nodes that never met the other hub leave its children alone too, and take over their own. */
static void foreign_children_outwait_all_who_met_their_hub(void **state)
{
    (void)state;
    struct fake_cluster *c = create_visited(true);
    begin(c, 0x0c, ALL);
    run(c, LONG_MS);
    fc_end(c, 0);
    fc_kill(c, 1, true);
    run(c, LONG_MS);
    assert_int_equal(running(c, ALL), COUNT);
    begin(c, 0x0c, ALL);
    run(c, LONG_MS);
    assert_int_equal(running(c, ALL), COUNT);
    begin(c, 0x12, ALL);
    expect_union(c, 2);
}

/* An event says what they wait for, and an operator can end that on any node. */
static void quorum_reset_starts_withheld_children(void **state)
{
    struct ph_op *op;
    (void)state;
    struct fake_cluster *c = create_visited(true);
    assert_int_equal(running(c, ALL), COUNT);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "children_withheld"), 1);
    fake_submit(fc_hub(c, 1), fake_event(fc_hub(c, 1), PH_EVENT_QUORUM, &op));
    assert_int_equal(fc_wait(c, op, 1000), 0);
    expect_union(c, 2);
}

/* n3 joins the hub of n1 and n2, whose locks keep it out for so long. Meanwhile it is asked to
 * start `ids`, unless that is NULL. Returns how often it has reported a wait so far. */
static size_t join_after_lock(struct fake_cluster *c, const char *ids)
{
    for (unsigned node = 0; node < 2; node++)
        fake_lock(fc_hub(c, node), "people", 10, LONG_MS);
    if (c->nodes[2]) {
        assert_int_equal(fc_wait(c, fc_join(c, 2), 1000), 0);
        fc_link_all(c);
    } else {
        begin(c, 0x04, ALL);
    }
    run(c, 500);
    if (ids)
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 2), ids, "module=counter"), 2 * LONG_MS),
                         0);
    run(c, LONG_MS + 1000);
    assert_int_equal(fc_wait(c, fc_leave(c, 2), LONG_MS), 0);
    return fake_count_records(fc_hub(c, 2), "children_withheld");
}

/* A start on a node that a larger hub does not let in waits, and one event says for whom. The hub's
 * own children are no reason for it. */
static void start_that_waits_for_a_join_is_reported(void **state)
{
    (void)state;
    struct fake_cluster *c = create(false);
    found(c, 0x03);
    assert_int_equal(join_after_lock(c, NULL), 0);
    assert_int_equal(join_after_lock(c, "b-[1..12]"), 1);
    assert_int_equal(join_after_lock(c, "c-[1..12]"), 2);
    const char *said = fake_last(fc_hub(c, 2), "children_withheld", "")->text;
    assert_true(strstr(said, "such as c-") && strstr(said, "the hub of n1"));
    fc_destroy(c);
}

/* A node joins a hub, which then joins a still larger one. Locks keep it out for so long each time,
 * while it is asked to start children. Returns how often it has reported a wait. */
static size_t join_twice(uint64_t lock_ms)
{
    struct fake_cluster *c = create(false);
    const unsigned hubs[] = {0x02, 0x1c};
    found(c, hubs[0]);
    found(c, hubs[1]);
    found(c, 0x01);
    for (unsigned met = 0; met < 2; met++) {
        for (unsigned node = 1; node < FC_NODES; node++)
            if (hubs[met] >> node & 1)
                fake_lock(fc_hub(c, node), "people", 10, lock_ms);
        if (met)
            fc_link_all(c);
        else
            fc_link(c, 0, 1);
        run(c, 500);
        struct ph_op *op =
            fake_start(fc_hub(c, 0), met ? "b-[1..12]" : "a-[1..12]", "module=counter");
        assert_int_equal(fc_wait(c, op, 2 * LONG_MS), 0);
        run(c, 1000);
    }
    size_t reports = fake_count_records(fc_hub(c, 0), "children_withheld");
    fc_destroy(c);
    return reports;
}

/* Each wait for a join gets its event, unless it is over within dead-after. */
static void each_long_wait_for_a_join_is_reported(void **state)
{
    (void)state;
    assert_int_equal(join_twice(LONG_MS), 2);
    assert_int_equal(join_twice(2000), 0);
}

/* Without a journal nothing of that hub can return. */
static void children_of_a_hub_that_has_ended_are_taken_over(void **state)
{
    (void)state;
    expect_union(create_visited(false), 2);
}

/* Half of a hub joins a larger one: the other half might do the same elsewhere. */
static void minority_brings_no_title(void **state)
{
    (void)state;
    struct fake_cluster *c = create(true);
    found(c, 0x03);
    found(c, 0x1c);
    fc_split(c, 0x01);
    fc_link_all(c);
    run(c, LONG_MS);
    assert_false(fc_is_fenced(c, 1));
    assert_int_equal(running(c, ALL), COUNT);
    expect_union(c, 2);
}

/* The same, when that half has just sent a state to the other one. */
static void move_in_doubt_waits_for_its_title(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create(true);
    found(c, 0x03);
    fc_start_one(c, id);
    found(c, 0x1c);
    const struct ph_cluster *source = fc_hub(c, 0)->hub.cluster;
    (void)fc_pin(c, 0, id, "n2");
    for (unsigned ms = 0; !source->moves.first || source->moves.first->phase != PH_MOVE_SENT;
         ms++) {
        assert_true(ms < 100);
        run(c, 1);
    }
    fc_split(c, 0x02);
    fc_link_all(c);
    run(c, LONG_MS);
    assert_false(fc_is_fenced(c, 0));
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    fc_heal(c);
    fc_link_all(c);
    run(c, LONG_MS);
    assert_int_equal(source->moves.out, 0);
    assert_int_equal(running(c, ALL), 2 * COUNT + 1);
    fc_destroy(c);
}

/* The founder would return from its disk as a hub of one node. */
static void title_is_not_given_before_the_disk_has_the_size(void **state)
{
    (void)state;
    struct fake_cluster *c = create(true);
    found(c, 0x01);
    run(c, 100);
    c->stalled = 0x01;
    begin(c, 0x06, ALL);
    run(c, 5000);
    fc_kill(c, 0, false);
    c->stalled = 0;
    run(c, LONG_MS);
    begin(c, 0x01, 0);
    run(c, LONG_MS);
    expect_union(c, 1);
}

/* ---- One hub --------------------------------------------------------------------------------- */

/* The node that made the title dies before it has given it to anybody. */
static void first_children_outlive_their_author(void **state)
{
    (void)state;
    struct fake_cluster *c = create(true);
    begin(c, 0x07, ALL);
    run(c, LONG_MS);
    fake_start(fc_hub(c, 0), "a-[1..12]", "");
    while (wanted(c, 1) < COUNT)
        run(c, 1);
    fc_kill(c, 0, true);
    expect_union(c, 1);
}

/* Nodes are upgraded in turn, or all at once from their journals, while one stays dead. */
static void upgraded_hub_holds_its_titles(void **state)
{
    (void)state;
    for (unsigned at_once = 0; at_once < 2; at_once++) {
        struct fake_cluster *c = create(at_once);
        for (unsigned node = 0; node < FC_NODES; node++)
            c->protocols[node] = PH_PROTOCOL_TITLES - 1;
        found(c, ALL);
        fc_kill(c, 4, true);
        run(c, LONG_MS);
        for (unsigned node = 0; node < 4; node++) {
            c->protocols[node] = PH_PROTOCOL_MAX;
            begin(c, 1u << node, ALL);
            if (!at_once)
                run(c, 5000);
        }
        run(c, LONG_MS);
        fc_kill(c, 0, false);
        expect_union(c, 1);
    }
}

/* ---- Anything -------------------------------------------------------------------------------- */

struct play {
    struct fake_cluster *c;
    struct ph_prng prng;
    unsigned dead; /* bit set; they stay away, since without a disk they would know of no quorum */
};

static unsigned draw(struct play *play, unsigned below)
{
    return (unsigned)(ph_prng_next(&play->prng) % below);
}

static void change_node(struct play *play, unsigned node, unsigned act)
{
    struct fake_cluster *c = play->c;
    char ids[32];
    if (play->dead >> node & 1)
        return;
    if (!c->nodes[node]) {
        fc_begin(c, node, MAJORITY);
        snprintf(ids, sizeof ids, "act%u-[1..3]", act);
        fc_run(c, 1);
        if (draw(play, 2))
            fake_start(fc_hub(c, node), ids, "");
    } else if (fc_hub(c, node)->hub.stopped) {
        fc_kill(c, node, false);
    } else if (draw(play, c->keeps ? 2 : 4)) {
        fc_begin_end(c, node);
    } else {
        fc_kill(c, node, draw(play, 2));
        play->dead |= c->keeps ? 0 : 1u << node;
    }
    fc_link_all(c);
}

static void change_links(struct play *play, unsigned node)
{
    struct fake_cluster *c = play->c;
    unsigned to = draw(play, FC_NODES);
    fc_heal(c);
    fc_split(c, draw(play, 2) ? draw(play, ALL + 1) : 0);
    c->pipes[node][to].late_ms = draw(play, 30);
    c->drop[PH_FRAME_HEARTBEAT] = draw(play, 12);
}

static void play_act(struct play *play, unsigned act)
{
    struct fake_cluster *c = play->c;
    unsigned kind = draw(play, 10), node = draw(play, FC_NODES);
    if (kind < 5)
        change_node(play, node, act);
    else if (kind < 9)
        change_links(play, node);
    else if (c->nodes[node] && !fc_hub(c, node)->hub.stopping)
        fake_lock(fc_hub(c, node), "people", 10, 1 + draw(play, 10000));
    fc_run(c, draw(play, draw(play, 2) ? 20 : 6000));
}

/* Does everything run when all nodes are back? */
static bool recovers(struct fake_cluster *c, uint64_t founded)
{
    fc_heal(c);
    fc_run(c, LONG_MS);
    for (unsigned node = 0; node < FC_NODES; node++)
        if (!c->nodes[node] || fc_hub(c, node)->hub.stopping)
            begin(c, 1u << node, 0);
    fc_link_all(c);
    fc_run(c, LONG_MS);
    for (unsigned node = 0; node < FC_NODES; node++)
        if (fc_is_fenced(c, node))
            return false;
    return wanted(c, 0) >= founded && running(c, ALL) == wanted(c, 0);
}

static bool play_round(uint64_t seed)
{
    struct fake_cluster *c = create(seed % 4 != 0);
    struct play play = {.c = c};
    ph_prng_init(&play.prng, seed);
    unsigned first = (2u << draw(&play, 4)) - 1, second = draw(&play, ALL + 1) & ~first;
    found(c, first);
    if (second)
        found(c, second);
    uint64_t founded = running(c, ALL);
    for (unsigned act = 0; act < ACTS; act++)
        play_act(&play, act);
    fc_run(c, 10000);
    bool well = (!c->keeps || recovers(c, founded)) && !c->doubled;
    if (!well)
        print_error("round %llu: %s\n", (unsigned long long)seed,
                    c->doubled ? "a child ran twice" : "not all children run");
    fc_destroy(c);
    return well;
}

struct rounds {
    uint64_t first, count;
};

/* Nodes found hubs, meet, leave, die and return, under locks and cuts. */
static void no_child_runs_in_two_hubs(void **state)
{
    const struct rounds *rounds = *state;
    unsigned failed = 0;
    for (uint64_t round = 0; round < rounds->count; round++)
        failed += !play_round(rounds->first + round);
    assert_int_equal(failed, 0);
}

/* Two holders give an empty seat to different nodes, and then each meets its own. */
static void guessed_voter_is_no_trustee(void **state)
{
    (void)state;
    assert_true(play_round(11566));
    assert_true(play_round(15455));
}

/* A holder without its trustees is fenced while children are still moving away from it. */
static void unfinished_move_keeps_no_node_fenced(void **state)
{
    (void)state;
    assert_true(play_round(17029));
}

int main(int argc, char **argv)
{
    struct rounds rounds = {1, ROUNDS};
    if (argc == 3)
        rounds = (struct rounds){strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10)};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_contact_doubles_no_child),
        cmocka_unit_test(foreign_children_outwait_all_who_met_their_hub),
        cmocka_unit_test(quorum_reset_starts_withheld_children),
        cmocka_unit_test(start_that_waits_for_a_join_is_reported),
        cmocka_unit_test(each_long_wait_for_a_join_is_reported),
        cmocka_unit_test(children_of_a_hub_that_has_ended_are_taken_over),
        cmocka_unit_test(minority_brings_no_title),
        cmocka_unit_test(move_in_doubt_waits_for_its_title),
        cmocka_unit_test(title_is_not_given_before_the_disk_has_the_size),
        cmocka_unit_test(first_children_outlive_their_author),
        cmocka_unit_test(upgraded_hub_holds_its_titles),
        cmocka_unit_test(guessed_voter_is_no_trustee),
        cmocka_unit_test(unfinished_move_keeps_no_node_fenced),
        cmocka_unit_test_prestate(no_child_runs_in_two_hubs, &rounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
