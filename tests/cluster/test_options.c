/*
 * One hub has one set of options, whatever the configurations of its nodes say, and `hub set`
 * changes it on all of them.
 */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/base/op.h"
#include "engine/base/prng.h"
#include "engine/cluster/options.h"

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* `lines`: each ended by a line end, as struct ph_hub_options has them. */
static struct ph_op *begin_set(struct fake_cluster *c, unsigned node, const char *lines,
                               bool configured)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_OPTIONS, &op);
    event->options.said = ph_copy_text(lines, strlen(lines));
    event->options.configured = configured;
    fc_post_event(&c->nodes[node]->fake.hub, event);
    return op;
}

static int set(struct fake_cluster *c, unsigned node, const char *lines)
{
    return fc_wait(c, begin_set(c, node, lines, false), 2000);
}

static const struct ph_hub_options *options(struct fake_cluster *c, unsigned node)
{
    return &fc_hub(c, node)->hub.options;
}

static const char *last(struct fake_cluster *c, unsigned node, const char *type)
{
    return fake_last(fc_hub(c, node), type, NULL)->text;
}

static void assert_said(struct fake_cluster *c, unsigned node, const char *type, const char *part)
{
    if (!strstr(last(c, node, type), part))
        fail_msg("n%u, %s: '%s' lacks '%s'", node + 1, type, last(c, node, type), part);
}

/* ---- Joining -------------------------------------------------------------------------------- */

/* Who comes with another configuration takes the hub's options, and says so; what runs goes on,
 * once. */
static void newcomer_takes_the_hubs_options(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..40]");
    fc_settle(c);
    fc_begin(c, 3, "partition=majority majority.initial_size=3 move.rate=7");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_members(c, 0)->in_view, 4);
    assert_int_equal(options(c, 3)->partition, PH_PARTITION_DIVERGE);
    assert_int_equal(options(c, 3)->move_rate, 0);
    assert_said(c, 3, "options_taken", "partition=diverge instead of majority");
    assert_said(c, 3, "options_taken", "move.rate=0 instead of 7");
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(options(c, node)->move_rate, 0);
        assert_string_equal(last(c, node, "options_taken"), "");
        assert_string_equal(last(c, node, "member_refused"), "");
    }
    assert_int_equal(c->doubled, 0);
    fc_assert_listed_everywhere(c, "a-[1..40]");
}

/* Also one whose wall clock is far behind, so that its hub seems to be the older one. */
static void newcomer_with_a_slow_clock_changes_nothing(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t numbers = c->numbers;
    c->numbers = 0;
    fc_begin(c, 3, "migration=hot");
    c->numbers = numbers;
    fc_link_all(c);
    fc_settle(c);
    for (unsigned node = 0; node < 4; node++)
        assert_int_equal(options(c, node)->migration, PH_MIGRATION_COLD);
}

/* Also when the newcomer is heard of by one node before the others: whom it had to refuse for its
 * options it greets again. */
static void newcomer_agrees_with_one_node_after_the_other(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 3, "partition=majority");
    fc_link(c, 3, 2);
    fc_run(c, 50);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(options(c, 3)->partition, PH_PARTITION_DIVERGE);
}

/* Two versions may read the same lines differently. They stay apart, and greet each other seldom.
 */
static void same_lines_with_another_meaning_cause_few_hellos(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    fc_run(c, 100);
    fc_hub(c, 1)->hub.cluster->options_hash ^= 1;
    fc_link_all(c);
    fc_run(c, 3010);
    assert_in_range(c->sent[PH_FRAME_HELLO], 2, 20);
    fc_destroy(c);
}

/* Two nodes exchange their options while each is joined by another one. Each record is then older
 * than that of its receiver, which several nodes hold by now. */
static void hubs_agree_that_grow_while_they_meet(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    for (unsigned node = 0; node < 4; node++)
        fc_begin(c, node, node % 2 ? "" : "move.rate=7");
    c->pipes[0][1].late_ms = 500;
    fc_link(c, 0, 1);
    fc_run(c, 10);
    fc_link(c, 0, 2);
    fc_link(c, 1, 3);
    fc_run(c, 1000);
    for (unsigned node = 0; node < 4; node++)
        assert_int_equal(options(c, node)->move_rate, 7);
    fc_destroy(c);
}

/* A hub that needs a quorum takes a newcomer that knew of none, and stops nothing. */
static void newcomer_learns_that_a_quorum_is_needed(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    uint64_t fences = c->nodes[0]->fake.hub.cluster->fences;
    fc_start(c, 0, "a-[1..20]");
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(options(c, 3)->partition, PH_PARTITION_MAJORITY);
    assert_int_equal(fc_members(c, 3)->quorum_needed, 3);
    assert_int_equal(c->nodes[0]->fake.hub.cluster->fences, fences);
    assert_int_equal(c->nodes[3]->fake.hub.cluster->fences, 0);
    fc_destroy(c);
}

/* ---- `hub set` ------------------------------------------------------------------------------- */

/* It is done when every member has it, and holds for those that come later, too. */
static void set_reaches_all_and_those_that_come_later(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    uint64_t starts = fc_starts(c);
    struct ph_op *op = begin_set(c, 1, "migration=hot\npartition=majority\n", false);
    assert_int_equal(fc_wait(c, op, 2000), 0);
    assert_int_equal(ph_op_result(op)->changed, 2);
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(options(c, node)->partition, PH_PARTITION_MAJORITY);
        assert_int_equal(options(c, node)->migration, PH_MIGRATION_HOT);
        assert_int_equal(fc_members(c, node)->quorum_needed, 2);
        assert_said(c, node, "options_set", "partition=majority instead of diverge");
    }
    fc_run(c, 10000);
    assert_int_equal(fc_starts(c), starts);
    fc_kill(c, 0, false);
    fc_settle(c);
    fc_begin(c, 0, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(options(c, 0)->migration, PH_MIGRATION_HOT);
    assert_said(c, 0, "options_taken", "migration=hot instead of cold");
}

/* What says nothing new changes nothing and tells nobody. */
static void set_of_what_is_so_already_changes_nothing(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t sent = c->sent[PH_FRAME_OPTIONS];
    struct ph_op *op = begin_set(c, 0, "partition=diverge\nlock.timeout=1m\n", false);
    assert_int_equal(fc_wait(c, op, 1000), 0);
    assert_int_equal(ph_op_result(op)->changed, 0);
    assert_int_equal(c->sent[PH_FRAME_OPTIONS], sent);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "options_set"), 0);
}

/* Such is each reload of a configuration. It ends on any node, in whichever order they have met. */
static void set_of_what_is_so_already_ends_everywhere(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct fake_cluster *c = fc_create(4, "move.rate=7");
        struct ph_prng prng;
        ph_prng_init(&prng, seed);
        for (unsigned from = 0; from < 4; from++)
            for (unsigned to = 0; to < 4; to++)
                c->pipes[from][to].late_ms = ph_prng_below(&prng, 20);
        fc_link_all(c);
        fc_settle(c);
        for (unsigned node = 0; node < 4; node++)
            assert_int_equal(set(c, node, "move.rate=7\n"), 0);
        fc_destroy(c);
    }
}

/* A quorum counts from the same step on. */
static void fence_follows_the_partition_strategy(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(set(c, 0, "partition=majority\n"), 0);
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_true(fc_members(c, 0)->partitioned);
    assert_false(fc_members(c, 1)->partitioned);
    assert_int_equal(set(c, 0, "partition=diverge\n"), 0);
    assert_false(fc_members(c, 0)->partitioned);
}

/* No option stops what is healthy: a side that would lose its right to run keeps its options. */
static void set_that_would_stop_everything_is_refused(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..10]");
    fc_kill(c, 1, false);
    fc_kill(c, 2, false);
    fc_settle(c);
    struct ph_op *op = begin_set(c, 0, "partition=majority\n", false);
    assert_int_equal(fc_wait(c, op, 1000), PH_EREFUSED);
    assert_non_null(strstr(ph_op_result(op)->text, "of 3 nodes 1 are here"));
    assert_int_equal(options(c, 0)->partition, PH_PARTITION_DIVERGE);
    assert_int_equal(fc_local(c, 0), 10);
}

/* ---- Halves ---------------------------------------------------------------------------------- */

/* Two sides set the same option: the later one counts when they meet, and the other side says that
 * it has taken it. */
static void later_set_counts_after_a_heal(void **state)
{
    struct fake_cluster *c = *state;
    fc_split(c, 1);
    fc_run(c, 8000);
    assert_int_equal(set(c, 0, "move.rate=5\n"), 0);
    fc_run(c, 100);
    fc_start(c, 1, "b-[1..20]"); /* the clock of this side goes on */
    assert_int_equal(set(c, 1, "move.rate=9\n"), 0);
    fc_heal(c);
    fc_settle(c);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(options(c, node)->move_rate, 9);
    assert_said(c, 0, "options_taken", "move.rate=9 instead of 5");
}

static void assert_said_everywhere(struct fake_cluster *c, unsigned nodes, const char *said)
{
    for (unsigned node = 0; node < nodes; node++)
        assert_string_equal(options(c, node)->said, said);
}

/* Both commands have succeeded, so neither change may be lost. */
static void sets_of_both_sides_count_after_a_heal(void **state)
{
    struct fake_cluster *c = *state;
    fc_split(c, 1);
    fc_run(c, 8000);
    assert_int_equal(set(c, 0, "migration=hot\n"), 0);
    assert_int_equal(set(c, 1, "partition=majority\n"), 0);
    fc_heal(c);
    fc_settle(c);
    assert_said_everywhere(c, 3, "migration=hot\npartition=majority\n");
    assert_int_equal(c->nodes[0]->fake.hub.cluster->fences, 0);
}

/* None of them has heard of the others when it is accepted. */
static void sets_at_the_same_time_all_count(void **state)
{
    struct fake_cluster *c = *state;
    static const char *const keys[] = {"move.rate", "remember", "restart.rate"};
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (unsigned round = 1; round <= 200; round++) {
        struct ph_op *ops[PH_COUNT_OF(keys)];
        char lines[PH_COUNT_OF(keys)][24], all[80];
        for (unsigned node = 0; node < PH_COUNT_OF(keys); node++) {
            for (unsigned to = 0; to < PH_COUNT_OF(keys); to++)
                c->pipes[node][to].late_ms = ph_prng_below(&prng, 10);
            snprintf(lines[node], sizeof lines[node], "%s=%u\n", keys[node], round);
            ops[node] = begin_set(c, node, lines[node], false);
        }
        for (size_t i = 0; i < PH_COUNT_OF(ops); i++)
            assert_int_equal(fc_wait(c, ops[i], 1000), 0);
        snprintf(all, sizeof all, "%s%s%s", lines[0], lines[1], lines[2]);
        assert_said_everywhere(c, 3, all);
    }
}

/* It brings what was set, and takes the rest from the hub. */
static void set_on_a_lone_node_keeps_the_hubs_other_options(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    fc_begin(c, 3, "partition=diverge");
    assert_int_equal(set(c, 3, "static.size=5\n"), 0);
    fc_link_all(c);
    fc_settle(c);
    assert_said_everywhere(c, 4, "partition=majority\nstatic.size=5\n");
    assert_string_equal(last(c, 0, "options_taken"), "static.size=5 instead of 0, as n4 has it");
    assert_int_equal(options(c, 0)->static_size, 5);
    fc_destroy(c);
}

/* The later record counts as a whole then. */
static void sets_that_do_not_fit_together_end_in_agreement(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "static.size=1");
    begin_set(c, 0, "partition=static\n", false);
    begin_set(c, 1, "static.size=0\n", false);
    fc_run(c, 1000);
    assert_said_everywhere(c, 2, options(c, 0)->said);
    assert_int_equal(ph_hub_options_check(options(c, 0), NULL), 0);
    fc_destroy(c);
}

/* A side that learns of a quorum when it comes back is not stopped for it: what it has done joins
 * what the others have. */
static void side_that_comes_back_joins_before_a_quorum_counts(void **state)
{
    struct fake_cluster *c = *state;
    c->merges = true;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    fc_split(c, 1);
    fc_run(c, 8000);
    assert_int_equal(fc_local(c, 0), 20);
    assert_int_equal(set(c, 1, "partition=majority\n"), 0);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(options(c, 0)->partition, PH_PARTITION_MAJORITY);
    assert_int_equal(c->nodes[0]->fake.hub.cluster->fences, 0);
    fc_assert_listed_everywhere(c, "a-[1..20]");
}

/* ---- Versions -------------------------------------------------------------------------------- */

/* A member of the first protocol cannot agree: hubs with other options stay apart and say why, as
 * they always did. */
static void other_options_keep_an_old_version_apart(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    c->protocols[2] = 1;
    fc_begin(c, 2, "partition=majority");
    fc_link_all(c);
    assert_true(fc_settle_some(c, 3, 2, 5000));
    fc_run(c, 5000);
    assert_int_equal(fc_members(c, 2)->in_view, 1);
    assert_said(c, 0, "member_refused", "n3 has the hub with other strategies");
    assert_int_equal(fake_count_records(fc_hub(c, 0), "member_refused"), 1);
    fc_destroy(c);
}

/* While one is a member nothing is changed that it would not learn of; and it is sent no frame that
 * it does not know. */
static void nothing_is_set_beside_an_old_version(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    c->protocols[1] = 1;
    fc_link_all(c);
    fc_settle(c);
    struct ph_op *op = begin_set(c, 0, "move.rate=5\n", false);
    assert_int_equal(fc_wait(c, op, 1000), PH_EREFUSED);
    assert_non_null(strstr(ph_op_result(op)->text, "n2 is of a version"));
    assert_int_equal(options(c, 0)->move_rate, 0);
    assert_int_equal(c->sent[PH_FRAME_OPTIONS], 0);
    fc_destroy(c);
}

/* Options as an earlier version would send them, with one clock for all. */
static void inject_at(struct fake_cluster *c, unsigned from, unsigned to, const char *lines,
                      uint64_t clock, bool asks)
{
    struct ph_text frame = PH_TEXT_INIT;
    ph_frame_start(&fc_hub(c, from)->hub, &frame, PH_FRAME_OPTIONS, 0);
    ph_pack_bool(&frame, asks);
    ph_pack_uint(&frame, clock);
    ph_pack_uint(&frame, 0);
    ph_pack_uint(&frame, 1);
    ph_pack_str(&frame, lines, strlen(lines));
    ph_pack_extras(&frame, NULL, 0);
    fc_inject(c, from, to, &frame);
}

static void inject(struct fake_cluster *c, unsigned from, unsigned to, const char *lines)
{
    inject_at(c, from, to, lines, fc_hub(c, from)->hub.last_epoch + 100, true);
}

/* Their sender may have kept them because it was sent a version that has risen since. */
static void losing_options_are_answered_unasked(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t sent = c->sent[PH_FRAME_OPTIONS];
    inject_at(c, 0, 1, "move.rate=7\n", 0, false);
    fc_run(c, 100);
    assert_int_equal(c->sent[PH_FRAME_OPTIONS], sent + 1);
    assert_int_equal(options(c, 1)->move_rate, 0);
}

/* Keys of a later version are kept and passed on, also when others are set here. */
static void unknown_keys_are_passed_on(void **state)
{
    struct fake_cluster *c = *state;
    inject(c, 0, 1, "move.rate=3\nzeta.size=12\n");
    fc_run(c, 100);
    assert_string_equal(options(c, 2)->said, "move.rate=3\nzeta.size=12\n");
    assert_int_equal(set(c, 2, "migration=hot\n"), 0);
    assert_string_equal(options(c, 0)->said, "migration=hot\nmove.rate=3\nzeta.size=12\n");
}

/* A value that this version does not have is refused with the name of who has it. */
static void unknown_values_are_refused_by_name(void **state)
{
    struct fake_cluster *c = *state;
    inject(c, 0, 1, "partition=later\n");
    fc_run(c, 100);
    assert_int_equal(options(c, 1)->partition, PH_PARTITION_DIVERGE);
    assert_said(c, 1, "member_refused", "n1 has the hub with other options: partition=later");
    fc_settle(c);
}

/* ---- Chance ---------------------------------------------------------------------------------- */

static const char *const words[] = {"", "move.rate=5", "partition=majority", "migration=hot",
                                    "partition=diverge move.rate=7"};
static const char *const lines[] = {"move.rate=3\n", "partition=majority\n", "partition=diverge\n",
                                    "migration=cold\n", "migration=hot\nmove.rate=9\n"};

static void act(struct fake_cluster *c, struct ph_prng *prng)
{
    unsigned node = (unsigned)ph_prng_below(prng, FC_NODES);
    switch (ph_prng_below(prng, 6)) {
    case 0:
        fc_split(c, (unsigned)ph_prng_below(prng, 16));
        break;
    case 1:
        fc_heal(c);
        break;
    case 2:
        fc_break(c, node, (node + 1) % FC_NODES);
        break;
    case 3:
        fc_kill(c, node, ph_prng_below(prng, 2));
        fc_begin(c, node, words[ph_prng_below(prng, PH_COUNT_OF(words))]);
        fc_link_all(c);
        break;
    default:
        begin_set(c, node, lines[ph_prng_below(prng, PH_COUNT_OF(lines))], false);
    }
    fc_run(c, ph_prng_below(prng, 2) ? ph_prng_below(prng, 20) : ph_prng_below(prng, 5000));
}

/* Whatever is set, cut and begun anew where and when: nodes that can speak end with one record, and
 * in one hub. */
static void all_end_with_one_set_of_options(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 60; seed++) {
        struct fake_cluster *c = fc_create(FC_NODES, "");
        struct ph_prng prng;
        ph_prng_init(&prng, seed);
        c->keeps = seed % 2;
        fc_link_all(c);
        for (unsigned i = 0; i < 30; i++)
            act(c, &prng);
        fc_heal(c);
        fc_link_all(c);
        if (!fc_settle_some(c, 15, FC_NODES, 60000)) {
            fc_dump(c);
            fail_msg("seed %u: no hub of all nodes", seed);
        }
        for (unsigned node = 1; node < FC_NODES; node++)
            if (strcmp(options(c, node)->said, options(c, 0)->said) != 0 ||
                options(c, node)->partition != options(c, 0)->partition)
                fail_msg("seed %u: n1 has '%s', n%u has '%s'", seed, options(c, 0)->said, node + 1,
                         options(c, node)->said);
        fc_destroy(c);
    }
}

/* ---- What outlives a node -------------------------------------------------------------------- */

static struct fake_cluster *create_with_journals(void)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < 3; node++)
        fc_begin(c, node, "move.rate=5");
    fc_link_all(c);
    fc_settle(c);
    return c;
}

static void begin_again(struct fake_cluster *c, unsigned node, const char *configuration)
{
    fc_begin(c, node, configuration);
    fc_link_all(c);
    fc_settle(c);
}

/* A configuration that says something new is a `hub set` for all. What it says as before is none,
 * though others have set that since. */
static void configuration_that_changed_is_a_set(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    assert_int_equal(set(c, 0, "move.rate=6\n"), 0);
    fc_kill(c, 2, false);
    begin_again(c, 2, "move.rate=5");
    assert_int_equal(options(c, 2)->move_rate, 6);
    assert_int_equal(options(c, 0)->move_rate, 6);
    fc_kill(c, 2, false);
    begin_again(c, 2, "move.rate=5 migration=hot");
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(options(c, node)->move_rate, 6);
        assert_int_equal(options(c, node)->migration, PH_MIGRATION_HOT);
    }
    fc_destroy(c);
}

/* The edit changes only its own keys, although the node's journal lacks the last `hub set`. */
static void edit_keeps_a_set_that_the_node_has_missed(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(set(c, 0, "partition=majority\nmove.rate=6\n"), 0);
    fc_run(c, 100);
    begin_again(c, 2, "move.rate=8");
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(options(c, node)->partition, PH_PARTITION_MAJORITY);
        assert_int_equal(options(c, node)->move_rate, 8);
    }
    fc_destroy(c);
}

/* The journal has the clock of each line, so it does not matter how often the node restarts. */
static void edit_and_missed_set_outlive_restarts(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(set(c, 0, "move.rate=6\n"), 0);
    for (unsigned i = 0; i < 3; i++) {
        fc_begin(c, 2, "move.rate=5 migration=hot");
        fc_run(c, 1000);
        fc_kill(c, 2, false);
    }
    begin_again(c, 2, "move.rate=5 migration=hot");
    assert_said_everywhere(c, 3, "migration=hot\nmove.rate=6\n");
    fc_destroy(c);
}

/* The strategy that was set needs the size that the edit takes away. */
static void edit_that_does_not_fit_is_left_out(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    assert_int_equal(set(c, 0, "partition=static\nstatic.size=2\n"), 0);
    fc_run(c, 100);
    fc_kill(c, 2, false);
    begin_again(c, 2, "move.rate=5 static.size=0");
    assert_said_everywhere(c, 3, "move.rate=5\npartition=static\nstatic.size=2\n");
    fc_destroy(c);
}

/* Both nodes were edited while they were down, and n2 has missed a `hub set`. */
static void later_of_two_edits_wins(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    fc_kill(c, 1, false);
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(set(c, 0, "migration=hot\n"), 0);
    fc_run(c, 100);
    fc_kill(c, 0, false);
    fc_begin(c, 1, "move.rate=8");
    fc_run(c, 1000);
    begin_again(c, 0, "move.rate=9");
    for (unsigned node = 0; node < 2; node++) {
        assert_int_equal(options(c, node)->migration, PH_MIGRATION_HOT);
        assert_int_equal(options(c, node)->move_rate, 9);
    }
    fc_destroy(c);
}

/* The strategy that it has missed applies only when it has joined those who have it. */
static void edited_node_keeps_its_children_when_it_meets_the_others(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(set(c, 0, "partition=static\nstatic.size=2\nstatic.startup_confirm=true\n"),
                     0);
    fc_begin(c, 2, "move.rate=8");
    fc_run(c, 10000);
    fc_start(c, 2, "a-[1..10]");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(options(c, 2)->partition, PH_PARTITION_STATIC);
    assert_int_equal(fake_count_records(fc_hub(c, 2), "child_stopped"), 0);
    fc_destroy(c);
}

/* Also when the node went with a goodbye, and left what it wanted to the others. */
static void configuration_is_remembered_over_a_graceful_end(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    fc_start(c, 0, "a-[1..10]");
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 2)), 10000), 0);
    fc_run(c, 100);
    fc_kill(c, 2, false);
    begin_again(c, 2, "move.rate=8");
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(options(c, node)->move_rate, 8);
    fc_destroy(c);
}

/* What was set holds when all nodes begin again. */
static void set_outlives_all_nodes(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals();
    assert_int_equal(set(c, 0, "partition=majority\n"), 0);
    fc_run(c, 100);
    for (unsigned node = 0; node < 3; node++)
        fc_kill(c, node, true);
    for (unsigned node = 0; node < 3; node++)
        fc_begin(c, node, "move.rate=5");
    fc_link_all(c);
    fc_settle(c);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(options(c, node)->partition, PH_PARTITION_MAJORITY);
    fc_destroy(c);
}

/* The same at run time, when a configuration is read again: only its news count. */
static void configuration_that_is_read_again_sets_its_news(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, begin_set(c, 0, "move.rate=5\n", true), 1000), 0);
    assert_int_equal(set(c, 1, "move.rate=6\n"), 0);
    assert_int_equal(fc_wait(c, begin_set(c, 0, "move.rate=5\n", true), 1000), 0);
    assert_int_equal(options(c, 2)->move_rate, 6);
    assert_int_equal(fc_wait(c, begin_set(c, 0, "move.rate=4\n", true), 1000), 0);
    assert_int_equal(options(c, 2)->move_rate, 4);
}

/* The next reload tries it again. A restart does not, since nothing would check it. */
static void refused_configuration_stays_new_for_a_reload(void **state)
{
    (void)state;
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        struct fake_cluster *c = create_with_journals();
        const char *edit =
            "move.rate=5\npartition=static\nstatic.size=3\nstatic.startup_confirm=true\n";
        fc_kill(c, 2, false);
        fc_settle(c);
        for (unsigned tries = 0; tries < 2; tries++)
            assert_int_equal(fc_wait(c, begin_set(c, 0, edit, true), 1000), PH_EREFUSED);
        fc_run(c, 100);
        if (restarts)
            fc_kill(c, 0, true);
        begin_again(c, restarts ? 0 : 2,
                    restarts
                        ? "move.rate=5 partition=static static.size=3 static.startup_confirm=true"
                        : "move.rate=5");
        assert_int_equal(fc_wait(c, begin_set(c, 0, edit, true), 1000), 0);
        assert_int_equal(options(c, 1)->partition == PH_PARTITION_STATIC, !restarts);
        fc_destroy(c);
    }
}

/* A set that restores former values is not confirmed by a late answer to those. */
static void old_answer_does_not_end_a_set(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    c->pipes[1][0].stream_ms = 200;
    begin_set(c, 0, "move.rate=5\n", false);
    fc_run(c, 50);
    begin_set(c, 0, "move.rate=6\n", false);
    fc_run(c, 50);
    fc_cut(c, 0, 1);
    struct ph_op *back = begin_set(c, 0, "move.rate=5\n", false);
    assert_int_equal(fc_wait(c, back, 400), 1);
    assert_int_equal(options(c, 1)->move_rate, 6);
    fc_heal(c);
    assert_int_equal(fc_wait(c, back, 1000), 0);
    assert_int_equal(options(c, 1)->move_rate, 5);
    fc_destroy(c);
}

#define OPTIONS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* A node that has lost its disk and its time may give two `hub set` the same clock. */
static void sets_with_one_clock_end_in_agreement(void **state)
{
    struct fake_cluster *c = *state;
    const uint64_t ahead = 100 * (uint64_t)FC_MS;
    fc_hub(c, 0)->hub.last_epoch = ahead;
    assert_int_equal(set(c, 0, "move.rate=6\n"), 0);
    fc_kill(c, 0, false);
    fc_begin(c, 0, "");
    fc_hub(c, 0)->hub.last_epoch = ahead;
    assert_int_equal(set(c, 0, "move.rate=7\n"), 0);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(options(c, 0)->move_rate, options(c, 1)->move_rate);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OPTIONS_TEST(newcomer_takes_the_hubs_options),
        OPTIONS_TEST(newcomer_with_a_slow_clock_changes_nothing),
        OPTIONS_TEST(newcomer_agrees_with_one_node_after_the_other),
        cmocka_unit_test(set_of_what_is_so_already_ends_everywhere),
        OPTIONS_TEST(losing_options_are_answered_unasked),
        cmocka_unit_test(same_lines_with_another_meaning_cause_few_hellos),
        cmocka_unit_test(hubs_agree_that_grow_while_they_meet),
        cmocka_unit_test(newcomer_learns_that_a_quorum_is_needed),
        OPTIONS_TEST(set_reaches_all_and_those_that_come_later),
        OPTIONS_TEST(set_of_what_is_so_already_changes_nothing),
        OPTIONS_TEST(fence_follows_the_partition_strategy),
        OPTIONS_TEST(set_that_would_stop_everything_is_refused),
        OPTIONS_TEST(later_set_counts_after_a_heal),
        OPTIONS_TEST(sets_of_both_sides_count_after_a_heal),
        OPTIONS_TEST(sets_at_the_same_time_all_count),
        cmocka_unit_test(set_on_a_lone_node_keeps_the_hubs_other_options),
        cmocka_unit_test(sets_that_do_not_fit_together_end_in_agreement),
        OPTIONS_TEST(side_that_comes_back_joins_before_a_quorum_counts),
        cmocka_unit_test(other_options_keep_an_old_version_apart),
        cmocka_unit_test(nothing_is_set_beside_an_old_version),
        OPTIONS_TEST(unknown_keys_are_passed_on),
        OPTIONS_TEST(unknown_values_are_refused_by_name),
        cmocka_unit_test(all_end_with_one_set_of_options),
        cmocka_unit_test(configuration_that_changed_is_a_set),
        cmocka_unit_test(edit_keeps_a_set_that_the_node_has_missed),
        cmocka_unit_test(edit_and_missed_set_outlive_restarts),
        cmocka_unit_test(edit_that_does_not_fit_is_left_out),
        cmocka_unit_test(later_of_two_edits_wins),
        cmocka_unit_test(edited_node_keeps_its_children_when_it_meets_the_others),
        cmocka_unit_test(configuration_is_remembered_over_a_graceful_end),
        cmocka_unit_test(set_outlives_all_nodes),
        OPTIONS_TEST(configuration_that_is_read_again_sets_its_news),
        cmocka_unit_test(old_answer_does_not_end_a_set),
        cmocka_unit_test(refused_configuration_stays_new_for_a_reload),
        OPTIONS_TEST(sets_with_one_clock_end_in_agreement),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
