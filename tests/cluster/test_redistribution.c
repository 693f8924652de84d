#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/base/prng.h"
#include "ipc/command/plan.h"

enum { CHILDREN = 200 };

static const char all[] = "c-[1..200]";

/* Where each child is; FC_NOWHERE … */
struct map {
    int where[CHILDREN];
};

static struct map look(const struct fake_cluster *c)
{
    struct map map;
    char id[16];
    for (unsigned i = 0; i < CHILDREN; i++) {
        snprintf(id, sizeof id, "c-%u", i + 1);
        map.where[i] = fc_where(c, id);
    }
    return map;
}

static unsigned differences(const struct map *a, const struct map *b)
{
    unsigned count = 0;
    for (unsigned i = 0; i < CHILDREN; i++)
        count += a->where[i] != b->where[i];
    return count;
}

static struct fake_cluster *begin(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start(c, 0, all);
    fc_settle(c);
    return c;
}

static void join(struct fake_cluster *c, unsigned node)
{
    fc_begin(c, node, c->options);
    fc_link_all(c);
}

/* ---- Pause, resume, cancel ------------------------------------------------------------------- */

/* While moves are paused nothing is redistributed, whichever node said so and whoever comes;
 * starts, takeovers and what operators move themselves go on. Resumed, everything goes where it
 * belongs. */
static void paused_moves_wait_and_go_on(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(2, "migration=hot");
    assert_int_equal(fc_wait(c, fc_moves(c, 1, PH_MOVES_PAUSE), 1000), 0);
    struct map before = look(c);
    join(c, 2);
    fc_run(c, 20000);
    struct map after = look(c);
    assert_int_equal(differences(&before, &after), 0);
    for (unsigned node = 0; node < 3; node++)
        assert_true(fc_hub(c, node)->hub.cluster->moves.order == PH_MOVES_PAUSE);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", "n3"), 5000), 0);
    fc_start(c, 0, "d-[1..30]");
    assert_true(fc_local(c, 2) > 1);
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_RESUME), 1000), 0);
    fc_settle(c);
    assert_in_range(fc_local(c, 2), 50, 110);
    fc_assert_listed_everywhere(c, all);
    fc_destroy(c);
}

/* A cancel calls off what is being prepared; the children never stopped where they are. */
static void canceled_moves_leave_everything_where_it_is(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(2, "migration=hot");
    struct map before = look(c);
    join(c, 2);
    c->nodes[2]->slow = true; /* nothing gets beyond being prepared */
    fc_run(c, 5000);
    assert_true(fc_hub(c, 0)->hub.cluster->moves.out > 0);
    assert_int_equal(fc_wait(c, fc_moves(c, 2, PH_MOVES_CANCEL), 1000), 0);
    fc_run(c, 1000);
    struct map after = look(c);
    assert_int_equal(differences(&before, &after), 0);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fc_hub(c, node)->hub.cluster->moves.out, 0);
    assert_int_equal(fc_hub(c, 2)->hub.snapshot.children, 0); /* nor does anything stand by */
    c->nodes[2]->slow = false;
    fc_moves(c, 0, PH_MOVES_RESUME);
    fc_settle(c);
    assert_in_range(fc_local(c, 2), 40, 100);
    fc_destroy(c);
}

static struct ph_op *retry_or_abort(struct fake_cluster *c, unsigned node, const char *id,
                                    bool abort)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_RETRY_MOVE, &op);
    event->target.ids = fake_ids(id);
    event->target.signal = abort;
    fc_post_event(&c->nodes[node]->fake.hub, event);
    return op;
}

/* Between its tries the child belongs where it is, since the node of its pin cannot run it. */
static void refused_pin_can_be_retried_and_aborted(void **state)
{
    (void)state;
    for (unsigned abort = 0; abort < 2; abort++) {
        struct fake_cluster *c = fc_create_settled(2, "");
        char id[16];
        fc_start_one(c, id);
        c->nodes[1]->fails_all = true;
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), PH_EFAILED);
        fc_run(c, 100);
        c->nodes[1]->fails_all = false;
        assert_int_equal(fc_wait(c, retry_or_abort(c, 0, id, abort), 1000), 0);
        fc_run(c, abort ? 10000 : 100);
        assert_int_equal(fc_where(c, id), !abort);
        fc_destroy(c);
    }
}

/* The source cannot know whether the child has arrived, and is held there by an abort. */
static void retry_is_refused_while_the_state_is_on_its_way(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    c->nodes[1]->slow = true;
    (void)fc_pin_mode(c, 0, id, "n2", PH_MOVE_COLD);
    fc_run(c, 50);
    assert_int_equal(fc_wait(c, retry_or_abort(c, 0, id, false), 100), PH_ESTOPPING);
    fc_destroy(c);
}

/* The third node still has the row of the first source when the child is about to move on. */
static void request_goes_to_the_later_of_two_sources(void **state)
{
    (void)state;
    for (unsigned first = 0; first < 2; first++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        const char *names[] = {"n1", "n2"};
        fc_start(c, 0, "a");
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", names[first]), 1000), 0);
        fc_settle(c);
        c->nodes[!first]->slow = true;
        (void)fc_pin_mode(c, 2, "a", names[!first], PH_MOVE_COLD);
        fc_run(c, 50);
        c->pipes[first][2].stream_ms = 400;
        c->nodes[!first]->lazy = "a";
        fake_up(fc_hub(c, !first), "a");
        (void)fc_pin_mode(c, 2, "a", "n3", PH_MOVE_COLD);
        fc_run(c, 50);
        assert_int_equal(fc_wait(c, retry_or_abort(c, 2, "a", false), 100), 0);
        fc_destroy(c);
    }
}

/* The loss says nothing about the next target, so the children that were sent do not pause. */
static void drain_goes_on_at_once_when_a_target_dies(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start(c, 0, all);
    fc_settle(c);
    c->nodes[2]->slow = true;
    struct ph_op *drain = fc_drain(c, 0, "n2", true);
    assert_int_equal(fc_wait(c, drain, 200), 1);
    fc_kill(c, 2, false);
    assert_int_equal(fc_wait(c, drain, 1000), 0);
    fc_destroy(c);
}

/* The request is lost with the session. */
static void retry_on_another_node_fails_with_its_link(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    fc_cut(c, 1, 0);
    struct ph_op *retry = retry_or_abort(c, 1, id, false);
    fc_run(c, 10);
    fc_break(c, 0, 1);
    assert_int_equal(fc_wait(c, retry, 100), PH_ECONNECTION);
    fc_destroy(c);
}

/* One move is called off, whoever asks: the child stays, unpinned, until its move is tried again.
 * What the other node has been given cannot be called back. */
static void aborted_move_stays_until_it_is_retried(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(2, "migration=hot");
    int there = fc_where(c, "c-1"), other = !there;
    char to[4];
    snprintf(to, sizeof to, "n%d", other + 1);
    c->nodes[other]->slow = true;
    fc_pin(c, 0, "c-1", to);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, retry_or_abort(c, (unsigned)other, "c-1", true), 1000), 0);
    c->nodes[other]->slow = false;
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, "c-1"), there);
    assert_int_equal(fc_owner(c, 0, "c-1"), there);
    assert_int_equal(fc_wait(c, retry_or_abort(c, 0, "c-3", false), 1000), PH_EREFUSED);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-2", to), 5000), 0);
    assert_int_equal(fc_wait(c, retry_or_abort(c, 0, "c-9999", true), 1000), PH_ENOTFOUND);
    fc_pin(c, 0, "c-1", to); /* asked for once more, it waits for the retry */
    fc_run(c, 5000);
    assert_int_equal(fc_where(c, "c-1"), there);
    assert_int_equal(fc_wait(c, retry_or_abort(c, (unsigned)other, "c-1", false), 1000), 0);
    fc_settle(c);
    assert_int_equal(fc_where(c, "c-1"), other);
    fc_destroy(c);
}

/* One child on n1, whose move to n2 was called off. */
static struct fake_cluster *begin_with_aborted_move(char id[16])
{
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    fc_start_one(c, id);
    c->nodes[1]->slow = true;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, retry_or_abort(c, 0, id, true), 1000), 0);
    c->nodes[1]->slow = false;
    return c;
}

/* The hold was for the child that is stopped, whichever node stops it and starts the next one. */
static void abort_does_not_hold_a_later_child(void **state)
{
    (void)state;
    for (unsigned asked = 0; asked < 2; asked++) {
        char id[16];
        struct fake_cluster *c = begin_with_aborted_move(id);
        struct ph_op *stop = fake_stop(fc_hub(c, asked), id);
        if (asked)
            assert_int_equal(fc_wait(c, stop, 1000), 0);
        fc_start(c, asked, id);
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 500), 0);
        fc_destroy(c);
    }
}

/* The abort has removed the pin, so the child is where it belongs. It may move again all the same.
 */
static void retry_frees_an_aborted_child_at_rest(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = begin_with_aborted_move(id);
    fc_settle(c);
    assert_int_equal(fc_wait(c, retry_or_abort(c, 0, id, false), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    fc_destroy(c);
}

/* `migrations cancel` is for the redistribution. */
static void cancel_spares_a_move_that_was_asked_for(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    char id[16];
    fc_start_one(c, id);
    c->nodes[1]->slow = true;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_CANCEL), 1000), 0);
    fc_run(c, 100);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.out, 1);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "move_aborted"), 0);
    fc_destroy(c);
}

/* Neither at the end of its node, where it would lose its state, nor at the deadline of a drain. */
static void aborted_move_keeps_no_child_on_a_node_that_must_be_empty(void **state)
{
    (void)state;
    for (unsigned ends = 0; ends < 2; ends++) {
        char id[16];
        struct fake_cluster *c = begin_with_aborted_move(id);
        struct ph_op *op = ends ? fake_shutdown(fc_hub(c, 0)) : fc_drain_within(c, 0, "n1", 3000);
        assert_int_equal(fc_wait(c, op, 2900), ends ? 0 : 1);
        if (!ends)
            op = fc_drain(c, 0, "n1", true); /* it keeps the deadline */
        assert_int_equal(fc_wait(c, op, 500), 0);
        assert_string_equal(fc_state(c, id), "born n1 n2");
        fc_destroy(c);
    }
}

/* A node that ends hands its children over all the same. */
static void paused_moves_do_not_keep_a_node_from_leaving(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(3, "");
    fc_wait(c, fc_moves(c, 0, PH_MOVES_PAUSE), 1000);
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 20000), 0);
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1), CHILDREN);
    fc_destroy(c);
}

/* ---- Joins ----------------------------------------------------------------------------------- */

/* Nodes that come soon after each other are one redistribution: no child moves twice. */
static void joins_in_a_row_move_each_child_once(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(2, "");
    struct map before = look(c);
    join(c, 2);
    fc_run(c, 300);
    join(c, 3);
    fc_settle(c);
    struct map after = look(c);
    assert_true(differences(&before, &after) > CHILDREN / 3);
    assert_int_equal(fc_starts(c), CHILDREN + differences(&before, &after));
    fc_destroy(c);
}

/* ---- Plans ----------------------------------------------------------------------------------- */

static struct ph_plan plan_for(struct fake_cluster *c, enum ph_plan_kind kind, const char *node)
{
    struct ph_plan plan;
    struct ph_error error = {0};
    if (ph_plan_make(&fc_hub(c, 0)->hub, (struct ph_plan_change){.kind = kind, .node = node}, &plan,
                     &error))
        fail_msg("plan: %s", error.text);
    return plan;
}

/* What moved is exactly what the plan said, from and to where it said. */
static void assert_as_planned(const struct ph_plan *plan, const struct map *before,
                              const struct map *after)
{
    assert_int_equal(plan->moves, differences(before, after));
    assert_int_equal(plan->count, plan->moves);
    for (size_t i = 0; i < plan->count; i++) {
        unsigned child;
        const struct ph_plan_row *row = &plan->rows[i];
        assert_int_equal(sscanf(row->id, "c-%u", &child), 1);
        assert_int_equal(before->where[child - 1], row->from[1] - '1');
        assert_int_equal(after->where[child - 1], row->to[1] - '1');
    }
}

static void pin_some(struct fake_cluster *c, struct ph_prng *prng)
{
    for (unsigned i = 0; i < 10; i++) {
        char id[16], node[4];
        snprintf(id, sizeof id, "c-%u", 1 + (unsigned)ph_prng_below(prng, CHILDREN));
        snprintf(node, sizeof node, "n%u", 1 + (unsigned)ph_prng_below(prng, 3));
        fc_pin_mode(c, 0, id, node, (enum ph_move_mode)ph_prng_below(prng, PH_MOVE_MODES));
    }
    fc_settle(c);
}

static void carry_out(struct fake_cluster *c, enum ph_plan_kind kind, unsigned node)
{
    char name[4];
    snprintf(name, sizeof name, "n%u", node + 1);
    struct ph_plan plan = plan_for(c, kind, name);
    struct map before = look(c);
    if (kind == PH_PLAN_JOIN)
        join(c, node);
    else if (kind == PH_PLAN_DRAIN)
        assert_int_equal(fc_wait(c, fc_drain(c, 0, name, true), 30000), 0);
    else
        assert_int_equal(fc_wait(c, fc_leave(c, node), 30000), 0);
    if (kind == PH_PLAN_LEAVE)
        fc_kill(c, node, false);
    fc_settle(c);
    struct map after = look(c);
    assert_as_planned(&plan, &before, &after);
    ph_plan_fini(&plan);
}

/* A plan and what then happens are the same, whatever is pinned or drained. */
static void what_happens_is_what_was_planned(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct ph_prng prng;
        ph_prng_init(&prng, seed);
        struct fake_cluster *c = begin(3, seed % 2 ? "migration=hot" : "");
        pin_some(c, &prng);
        carry_out(c, PH_PLAN_JOIN, 3);
        carry_out(c, PH_PLAN_DRAIN, 1);
        carry_out(c, PH_PLAN_LEAVE, 2);
        fc_destroy(c);
    }
}

/* What a node had before its crash runs elsewhere, and gives it no claim when it returns. */
static void return_after_a_crash_is_as_planned(void **state)
{
    (void)state;
    static const char *const options[] = {"", "distribution=even", "distribution=balancer"};
    for (size_t i = 0; i < PH_COUNT_OF(options); i++) {
        struct fake_cluster *c = begin(3, options[i]);
        fc_kill(c, 2, false);
        fc_settle(c);
        carry_out(c, PH_PLAN_JOIN, 2);
        fc_destroy(c);
    }
}

/* Above the limit of spreading, a plan places all children by their hashes, as the hub does. */
static void plan_spreads_none_of_too_many(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "c-[1..1100]", "spread=node"), 10000), 0);
    fc_settle(c);
    struct ph_plan plan = plan_for(c, PH_PLAN_JOIN, "n4");
    join(c, 3);
    fc_settle(c);
    assert_int_equal(plan.moves, fc_local(c, 3));
    for (size_t i = 0; i < plan.count; i++)
        assert_int_equal(fc_where(c, plan.rows[i].id), 3);
    ph_plan_fini(&plan);
    fc_destroy(c);
}

/* It does not wrap around into the past. */
static void deadline_beyond_the_clock_forces_no_drain(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    c->nodes[0]->defers = true;
    struct ph_op *op = fc_drain_within(c, 0, "n1", UINT64_MAX);
    assert_int_equal(fc_wait(c, op, 3000), 1);
    c->nodes[0]->defers = false;
    assert_int_equal(fc_wait(c, op, 2000), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "drain_forced"), 0);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(paused_moves_wait_and_go_on),
        cmocka_unit_test(canceled_moves_leave_everything_where_it_is),
        cmocka_unit_test(aborted_move_stays_until_it_is_retried),
        cmocka_unit_test(abort_does_not_hold_a_later_child),
        cmocka_unit_test(retry_frees_an_aborted_child_at_rest),
        cmocka_unit_test(cancel_spares_a_move_that_was_asked_for),
        cmocka_unit_test(aborted_move_keeps_no_child_on_a_node_that_must_be_empty),
        cmocka_unit_test(deadline_beyond_the_clock_forces_no_drain),
        cmocka_unit_test(paused_moves_do_not_keep_a_node_from_leaving),
        cmocka_unit_test(joins_in_a_row_move_each_child_once),
        cmocka_unit_test(what_happens_is_what_was_planned),
        cmocka_unit_test(return_after_a_crash_is_as_planned),
        cmocka_unit_test(plan_spreads_none_of_too_many),
        cmocka_unit_test(refused_pin_can_be_retried_and_aborted),
        cmocka_unit_test(retry_is_refused_while_the_state_is_on_its_way),
        cmocka_unit_test(request_goes_to_the_later_of_two_sources),
        cmocka_unit_test(drain_goes_on_at_once_when_a_target_dies),
        cmocka_unit_test(retry_on_another_node_fails_with_its_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
