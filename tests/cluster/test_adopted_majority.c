/* A node that began under `diverge` joins nodes with partition=majority. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/prng.h"

enum { NEW = 4, ROUNDS = 300 / FC_STRIDE };

/* A lone node has a majority by the first, so it switches at once. The second waits for its join.
 */
static char at_once[] = "partition=majority";
static char at_the_join[] = "partition=majority majority.initial_size=3";

/* Node 0 is cut off from its hub of four, and the newcomer reaches only that one. */
static struct fake_cluster *join_a_fenced_side(const char *options, const char *own_children)
{
    struct fake_cluster *c = fc_create_settled(4, options);
    fc_start(c, 0, "a-[1..30]");
    fc_split(c, 1u | 1u << NEW);
    fc_run(c, 10000);
    fc_begin(c, NEW, "");
    if (own_children)
        fc_start(c, NEW, own_children);
    fc_link(c, 0, NEW);
    return c;
}

/* It is fenced with that side, and until then starts none of the children that run on the other. */
static void newcomer_takes_the_fence_of_its_side(void **state)
{
    struct fake_cluster *c = join_a_fenced_side(*state, NULL);
    for (unsigned ms = 0; ms < 20000; ms += 10) {
        fc_run(c, 10);
        assert_int_equal(fc_local(c, NEW), 0);
    }
    assert_true(fc_hub(c, NEW)->hub.fenced);
    fc_destroy(c);
}

/* Its own children put that fence off for a while, and changes of other options no further. */
static void other_options_give_no_more_time(void **state)
{
    struct fake_cluster *c = join_a_fenced_side(*state, "b-[1..10]");
    for (unsigned rate = 1; rate <= 6; rate++) {
        struct ph_text line = PH_TEXT_INIT;
        struct ph_op *op;
        struct ph_event *event = fake_event(fc_hub(c, 0), PH_EVENT_OPTIONS, &op);
        ph_text_printf(&line, "move.rate=%u\n", rate);
        event->options.said = line.data;
        fc_post_event(&fc_hub(c, 0)->hub, event);
        fc_run(c, 1000);
        assert_int_equal(fc_hub(c, NEW)->hub.options.move_rate, rate);
    }
    assert_true(fc_hub(c, NEW)->hub.fenced);
    fc_destroy(c);
}

/* Its own children go on if the rest of the hub links a moment later. */
static void newcomer_gives_a_majority_time_to_gather(void **state)
{
    struct fake_cluster *c = join_a_fenced_side(*state, "b-[1..10]");
    fc_run(c, 500);
    fc_heal(c);
    for (unsigned node = 1; node < NEW; node++)
        fc_link(c, node, NEW);
    fc_settle(c);
    assert_int_equal(fc_hub(c, NEW)->hub.options.partition, PH_PARTITION_MAJORITY);
    assert_int_equal(fc_hub(c, NEW)->hub.cluster->fences, 0);
    fc_destroy(c);
}

static void assert_no_title_after_the_wait(bool restarts)
{
    struct fake_cluster *c = fc_create_settled(4, at_the_join);
    fc_start(c, 0, "a-[1..10]");
    c->keeps = true;
    fc_begin(c, NEW, "");
    fc_link(c, 0, NEW);
    fc_run(c, 100);
    fc_split(c, 1u << NEW);
    if (restarts) {
        fc_kill(c, NEW, true);
        fc_begin(c, NEW, "");
    }
    fc_run(c, 5000);
    const struct ph_hub *hub = &fc_hub(c, NEW)->hub;
    assert_int_equal(hub->options.partition, PH_PARTITION_MAJORITY);
    assert_int_equal(hub->cluster->titles.count, 1);
    assert_int_equal(hub->cluster->titles.held, 0);
    fc_destroy(c);
}

/* With it, further newcomers that give it a quorum would start the children of the hub. */
static void waiting_newcomer_takes_no_title(void **state)
{
    (void)state;
    assert_no_title_after_the_wait(false);
    assert_no_title_after_the_wait(true);
}

static struct fake_cluster *create_uneven(struct ph_prng *prng)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < NEW; node++)
        fc_begin(c, node, "partition=majority");
    fc_link_all(c);
    fc_settle(c);
    fc_start(c, 0, "a-[1..10]");
    fc_run(c, 8000);
    fc_begin(c, NEW, "");
    fc_start(c, NEW, "b-[1..10]");
    for (unsigned from = 0; from <= NEW; from++)
        for (unsigned to = 0; to <= NEW; to++)
            c->pipes[from][to].late_ms = ph_prng_below(prng, 3) ? 0 : ph_prng_below(prng, 25);
    return c;
}

static uint64_t count_fences(struct fake_cluster *c)
{
    uint64_t fences = fc_hub(c, NEW)->hub.cluster->fences;
    for (unsigned node = 0; node < NEW - 1; node++)
        fences += fc_hub(c, node)->hub.cluster->fences;
    return fences;
}

/* The members raise the size one after the other, so the newcomer knows only some as voters. */
static void newcomer_is_not_fenced_by_a_sound_hub(void **state)
{
    (void)state;
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct fake_cluster *c = create_uneven(&prng);
        uint64_t fences = count_fences(c);
        for (unsigned node = 0; node < NEW; node++) {
            fc_link(c, node, NEW);
            fc_run(c, ph_prng_below(&prng, 3));
        }
        fc_settle(c);
        assert_int_equal(fc_hub(c, NEW)->hub.options.partition, PH_PARTITION_MAJORITY);
        assert_int_equal(count_fences(c), fences);
        fc_destroy(c);
    }
}

/* A member that restarts meets the newcomer first, and brings the larger size to the others. */
static void size_of_a_restarted_member_fences_nobody(void **state)
{
    (void)state;
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct fake_cluster *c = create_uneven(&prng);
        uint64_t fences = count_fences(c);
        fc_kill(c, NEW - 1, false);
        fc_run(c, ph_prng_below(&prng, 30));
        fc_begin(c, NEW - 1, "partition=majority");
        fc_link(c, NEW - 1, NEW);
        fc_run(c, 200);
        for (unsigned node = 0; node < NEW - 1; node++) {
            fc_link(c, node, NEW - 1);
            fc_run(c, ph_prng_below(&prng, 3));
            fc_link(c, node, NEW);
        }
        fc_settle(c);
        assert_int_equal(count_fences(c), fences);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(newcomer_takes_the_fence_of_its_side, at_once),
        cmocka_unit_test_prestate(newcomer_takes_the_fence_of_its_side, at_the_join),
        cmocka_unit_test_prestate(other_options_give_no_more_time, at_once),
        cmocka_unit_test_prestate(other_options_give_no_more_time, at_the_join),
        cmocka_unit_test_prestate(newcomer_gives_a_majority_time_to_gather, at_once),
        cmocka_unit_test_prestate(newcomer_gives_a_majority_time_to_gather, at_the_join),
        cmocka_unit_test(waiting_newcomer_takes_no_title),
        cmocka_unit_test(newcomer_is_not_fenced_by_a_sound_hub),
        cmocka_unit_test(size_of_a_restarted_member_fences_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
