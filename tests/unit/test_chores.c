/* What a job has to do for all of its ids at once is spread over steps (job.h), with the result
 * that one step would have. */
#include "tests/lib/fakehub.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/prng.h"
#include "engine/hub/supervisor.h"
#include "engine/spec/specs.h"

enum { CHILDREN = 1500 };

static size_t stops(struct fake_hub *fake)
{
    return fake_count_calls(fake, FAKE_STOP, NULL);
}

static void run_all(struct fake_hub *fake, const char *ids, const char *spec)
{
    struct ph_op *op = fake_start(fake, ids, spec);
    while (fake_code(op) == 1)
        fake_up_all(fake);
    assert_int_equal(fake_code(op), 0);
}

/* Only the step of the request itself. NULL for `ids`: the end of the hub. */
static struct ph_op *ask_to_stop(struct fake_hub *fake, const char *ids)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fake, ids ? PH_EVENT_STOP : PH_EVENT_SHUTDOWN, &op);
    if (ids)
        event->target.ids = fake_ids(ids);
    fake_submit(fake, event);
    return op;
}

static unsigned steps_to_first_stop(struct fake_hub *fake)
{
    unsigned steps = 0;
    for (; stops(fake) == 0; steps++) {
        assert_true(ph_hub_has_work(&fake->hub, fake->now_ms));
        ph_hub_work(&fake->hub, fake->now_ms);
        ph_hub_end_batch(&fake->hub);
    }
    fake_work(fake);
    return steps;
}

static void end_stopping(struct fake_hub *fake)
{
    for (const struct fake_call *call; (call = fake_take_verb(fake, FAKE_STOP));) {
        char id[sizeof call->id];
        memcpy(id, call->id, sizeof id);
        fake_down(fake, id, PH_EXIT_CODE, 0);
    }
}

/* ---- The order of a stop --------------------------------------------------------------------- */

static const char *id_of(unsigned number, char id[16])
{
    snprintf(id, 16, "c-%u", number);
    return id;
}

/* Each child needs up to two with lower numbers. Fills in the ranks of those from `first` on. */
static void run_random_graph(struct fake_hub *fake, unsigned first, unsigned ranks[CHILDREN])
{
    static unsigned needs[CHILDREN][2];
    struct ph_prng prng;
    char id[16], spec[48];
    ph_prng_init(&prng, first + 1);
    for (unsigned i = 0; i < CHILDREN; i++) {
        bool lone = i < 2 || ph_prng_below(&prng, 4) == 0;
        needs[i][0] = lone ? i : (unsigned)ph_prng_below(&prng, i / 2);
        needs[i][1] = lone ? i : i / 2 + (unsigned)ph_prng_below(&prng, i - i / 2);
        snprintf(spec, sizeof spec, "after=c-%u,c-%u", needs[i][0], needs[i][1]);
        fake_run_child(fake, id_of(i, id), lone ? "" : spec);
    }
    for (unsigned i = CHILDREN; i-- > first;) {
        for (unsigned k = 0; k < 2; k++)
            if (needs[i][k] != i && ranks[needs[i][k]] <= ranks[i])
                ranks[needs[i][k]] = ranks[i] + 1;
    }
}

static void assert_stop_by_ranks(struct fake_hub *fake, unsigned first, const char *ids)
{
    unsigned ranks[CHILDREN] = {0}, ended = 0;
    char id[16];
    run_random_graph(fake, first, ranks);
    struct ph_op *op = ask_to_stop(fake, ids);
    assert_true(steps_to_first_stop(fake) > 10);
    for (unsigned rank = 0; ended < CHILDREN - first; rank++) {
        unsigned wave = 0;
        for (unsigned i = first; i < CHILDREN; i++)
            wave += ranks[i] == rank;
        assert_int_equal(stops(fake), ended + wave);
        for (unsigned i = first; i < CHILDREN; i++) {
            if (ranks[i] != rank)
                continue;
            fake_assert_state(fake, id_of(i, id), PH_STATE_STOPPING);
            fake_down(fake, id, PH_EXIT_CODE, 0);
        }
        ended += wave;
    }
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(fake->hub.snapshot.children, first);
}

/* Each child is stopped as soon as the ranks below it have ended. Those outside do not count. */
static void many_are_stopped_rank_by_rank(void **state)
{
    assert_stop_by_ranks(*state, 100, "c-[100..1499]");
}

/* The end of the hub keeps that order. */
static void hub_ends_rank_by_rank(void **state)
{
    assert_stop_by_ranks(*state, 0, NULL);
}

/* A circle, as two nodes can make it, is stopped after what needs it and before what it needs. */
static void circle_keeps_its_place(void **state)
{
    static const char *const orders[] = {"db a b web", "web b a db", "a db web b", "b web db a"};
    struct fake_hub *fake = *state;
    for (size_t i = 0; i < PH_COUNT_OF(orders); i++) {
        run_all(fake, "db b", "");
        run_all(fake, "a", "after=b");
        run_all(fake, "web", "after=a");
        ph_super_update(&fake->hub, fake_child(fake, "b"), fake_spec("after=a,db"));
        size_t before = stops(fake);
        struct ph_op *op = fake_stop(fake, orders[i]);
        fake_assert_state(fake, "a", PH_STATE_RUNNING);
        fake_assert_state(fake, "web", PH_STATE_STOPPING);
        end_stopping(fake);
        assert_int_equal(fake_code(op), 0);
        assert_int_equal(stops(fake), before + 4);
        size_t b = 0, db = 0;
        for (size_t at = 0; at < fake->call_count; at++) {
            b = fake->calls[at].verb == FAKE_STOP && !strcmp(fake->calls[at].id, "b") ? at : b;
            db = fake->calls[at].verb == FAKE_STOP && !strcmp(fake->calls[at].id, "db") ? at : db;
        }
        assert_true(b < db);
    }
}

/* A later start of one child holds against a stop that is still being sorted. */
static void start_overtakes_the_sorting(void **state)
{
    struct fake_hub *fake = *state;
    run_all(fake, "db", "");
    run_all(fake, "w-[1..1000]", "after=db");
    struct ph_op *stop = ask_to_stop(fake, "db w-[1..1000]");
    assert_int_equal(fake_code(fake_start(fake, "w-1", "after=db")), 0);
    end_stopping(fake);
    assert_int_equal(fake_code(stop), PH_EPARTIAL);
    fake_assert_state(fake, "w-1", PH_STATE_RUNNING);
    assert_int_equal(fake->hub.snapshot.children, 1);
}

/* A hub may be freed in the middle of it. AddressSanitizer sees what would be left. */
static void sorting_is_given_up(void **state)
{
    struct fake_hub *fake = *state;
    run_all(fake, "w-[1..1000]", "after=db");
    assert_int_equal(fake_code(ask_to_stop(fake, "w-[1..1000]")), 1);
    assert_non_null(fake->hub.jobs.runnable->sorting);
}

/* ---- Other work for all ids ------------------------------------------------------------------ */

/* The end of a hub lists its children part by part, and misses none. */
static void end_of_the_hub_finds_all(void **state)
{
    struct fake_hub *fake = *state;
    run_all(fake, "w-[1..12000]", "");
    struct ph_op *op = ask_to_stop(fake, NULL);
    assert_true(steps_to_first_stop(fake) > 4);
    end_stopping(fake);
    assert_int_equal(stops(fake), 12000);
    assert_int_equal(fake_code(op), 0);
}

/* A rollback is answered when all stopped children are remembered as they were. */
static void rollback_remembers_many_as_they_were(void **state)
{
    struct fake_hub *fake = *state;
    char id[16];
    run_all(fake, "c-[1..300]", "args=1");
    fake_stop(fake, "c-[1..300]");
    end_stopping(fake);
    run_all(fake, "other", "args=1");
    struct ph_op *op = fake_start_with(fake, "c-[1..300] other", "args=2",
                                       (struct ph_start_options){.rollback = true});
    fake_up_all(fake);
    end_stopping(fake);
    assert_int_equal(fake_code(op), PH_EPARTIAL);
    assert_true(ph_op_result(op)->rolled_back);
    for (unsigned i = 1; i <= 300; i++) {
        id_of(i, id);
        assert_string_equal(ph_child_spec_rcu(ph_past_find(&fake->hub, id, strlen(id)))->args, "1");
    }
}

/* Of a list of specs a hub checks one for each placement. */
static void each_placement_is_sampled_once(void **state)
{
    static const char *const words[] = {"", "on=a", "on=b", "on=a not_on=b", "on=a retry=1m"};
    struct ph_spec *list[1000];
    (void)state;
    for (size_t i = 0; i < PH_COUNT_OF(list); i++)
        list[i] = fake_spec(i == 999 ? "spread=node" : words[i % PH_COUNT_OF(words)]);
    struct ph_specs *specs = ph_specs_create(list, PH_COUNT_OF(list));
    assert_int_equal(specs->samples->count, PH_COUNT_OF(words) + 1);
    assert_memory_equal(specs->samples->list, list, PH_COUNT_OF(words) * sizeof(void *));
    assert_ptr_equal(specs->samples->list[PH_COUNT_OF(words)], list[999]);
    ph_specs_destroy(specs);
    for (size_t i = 0; i < PH_COUNT_OF(list); i++)
        ph_spec_put(list[i]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(many_are_stopped_rank_by_rank),
        TEST(hub_ends_rank_by_rank),
        TEST(circle_keeps_its_place),
        TEST(start_overtakes_the_sorting),
        TEST(sorting_is_given_up),
        TEST(end_of_the_hub_finds_all),
        TEST(rollback_remembers_many_as_they_were),
        TEST(each_placement_is_sampled_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
