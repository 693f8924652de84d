#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/base/prng.h"

/* A session may break while both nodes go on: what was under way is lost, and another session
 * begins before either is taken for dead. */

enum { MOMENTS = 12 };

static int set_up(void **state)
{
    *state = fc_create_settled(3, "migrate.timeout=5s");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static void break_all(struct fake_cluster *c)
{
    fc_break(c, 0, 1);
    fc_break(c, 0, 2);
    fc_break(c, 1, 2);
}

/* Nobody leaves the view, nothing is started anew. */
static void broken_session_is_no_death(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    for (unsigned i = 0; i < MOMENTS; i++) {
        break_all(c);
        fc_run(c, 40 * i);
    }
    fc_settle(c);
    assert_int_equal(fc_starts(c), 30);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fake_count_records(fc_hub(c, node), "node_down"), 0);
    fc_assert_listed_everywhere(c, "a-[1..30]");
}

/* Nothing else would tell that messages are lost. A death has its own event. */
static void broken_session_is_told(void **state)
{
    struct fake_cluster *c = *state;
    fc_break(c, 0, 1);
    fc_settle(c);
    fc_kill(c, 2, false);
    fc_settle(c);
    for (unsigned node = 0; node < 2; node++)
        assert_int_equal(fake_count_records(fc_hub(c, node), "session_lost"), 1);
    assert_string_equal(fake_last(fc_hub(c, 0), "session_lost", "")->text,
                        "n2: messages in transit are lost");
}

/* The lease that a member gave in the former session lasts while the next one begins. */
static void broken_session_fences_nobody(void **state)
{
    (void)state;
    static const char *const strategies[] = {"partition=majority", "partition=static static.size=2",
                                             "partition=dynamic dynamic.percent=60"};
    for (unsigned round = 0; round < 2 * PH_COUNT_OF(strategies); round++) {
        unsigned nodes = 2 + round % 2;
        struct fake_cluster *c = fc_create_settled(nodes, strategies[round / 2]);
        fc_start(c, 0, "a-[1..30]");
        fc_settle(c);
        for (unsigned i = 0; i < MOMENTS; i++) {
            for (unsigned other = 1; other < nodes; other++)
                fc_break(c, 0, other);
            fc_run(c, 40 * i);
        }
        fc_settle(c);
        for (unsigned node = 0; node < nodes; node++)
            assert_int_equal(fake_count_records(fc_hub(c, node), "partitioned"), 0);
        assert_int_equal(fc_starts(c), 30);
        fc_destroy(c);
    }
}

/* Sessions that begin again and again without an echo do not make that lease longer. */
static void new_sessions_renew_no_lease(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "partition=majority");
    c->drop[PH_FRAME_HEARTBEAT] = UINT32_MAX;
    for (uint64_t ms = 0; ms < fc_hub(c, 0)->hub.cluster->lease_ms; ms += 100) {
        fc_break(c, 0, 1);
        fc_run(c, 100);
    }
    assert_true(fc_is_fenced(c, 0) && fc_is_fenced(c, 1));
    fc_destroy(c);
}

/* The next session takes some heartbeats to begin. A third node leaves out neither of the two. */
static void slow_new_session_drives_nobody_out(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    c->pipes[1][2].stream_ms = c->pipes[2][1].stream_ms = 600;
    for (unsigned i = 0; i < MOMENTS; i++) {
        fc_break(c, 1, 2);
        fc_run(c, 5000 + 40 * i);
    }
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fake_count_records(fc_hub(c, node), "node_down"), 0);
    assert_int_equal(fc_starts(c), 30);
}

/* A job ends, and the outcome of its start is lost with the session. The next one brings only the
 * tombstone, which is not that of a stop. */
static void lost_outcome_blames_no_request(void **state)
{
    struct fake_cluster *c = *state;
    unsigned owner = (unsigned)fc_owner(c, 0, "job"), asker = (owner + 1) % 3;
    fc_cut(c, owner, asker);
    struct ph_op *op = fake_start(fc_hub(c, asker), "job", "restart=temporary");
    fc_run_until_at(c, "job", (int)owner);
    fc_exit(c, owner, "job", 0);
    fc_run(c, 50);
    fc_break(c, owner, asker);
    fc_heal(c);
    assert_int_equal(fc_wait(c, op, 10000), PH_ECONNECTION);
}

/* A start under way is done and acknowledged, whenever the session breaks. */
static void start_survives_a_broken_session(void **state)
{
    struct fake_cluster *c = *state;
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        char ids[24];
        snprintf(ids, sizeof ids, "m%u-[1..9]", moment);
        struct ph_op *op = fake_start(fc_hub(c, moment % 3), ids, "");
        fc_run(c, moment);
        break_all(c);
        assert_int_equal(fc_wait(c, op, 10000), 0);
        fc_settle(c);
        fc_assert_listed_everywhere(c, ids);
    }
    assert_int_equal(fc_starts(c), 9 * MOMENTS);
}

/* A stop under way is done and acknowledged. */
static void stop_survives_a_broken_session(void **state)
{
    struct fake_cluster *c = *state;
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        fc_start(c, 0, "a-[1..9]");
        fc_settle(c);
        struct ph_op *op = fake_stop(fc_hub(c, moment % 3), "a-[1..9]");
        fc_run(c, moment);
        break_all(c);
        assert_int_equal(fc_wait(c, op, 10000), 0);
        fc_settle(c);
        assert_int_equal(fc_local(c, 0) + fc_local(c, 1) + fc_local(c, 2), 0);
    }
}

/* A restart under way is done, or fails with a reason; its caller is told in any case. */
static void restart_is_answered_after_a_broken_session(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..9]");
    fc_settle(c);
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        struct ph_op *op = fake_restart(fc_hub(c, moment % 3), "a-[1..9]");
        fc_run(c, moment);
        break_all(c);
        assert_int_not_equal(fc_wait(c, op, 10000), 1);
        fc_settle(c);
        fc_assert_listed_everywhere(c, "a-[1..9]");
    }
}

/* A call whose answer is lost fails with a reason; it does not wait for ever. */
static void call_is_answered_after_a_broken_session(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..9]");
    fc_settle(c);
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        struct ph_op *calls[9];
        for (unsigned i = 0; i < 9; i++) {
            char id[16];
            snprintf(id, sizeof id, "a-%u", i + 1);
            calls[i] = fc_call(c, moment % 3, id, "question");
        }
        fc_run(c, moment / 3);
        break_all(c);
        for (unsigned i = 0; i < 9; i++) {
            int code = fc_wait(c, calls[i], 5000);
            assert_true(code == 0 || code == PH_ECONNECTION);
        }
    }
}

/* A move under way ends: the child runs on one side, exactly once, and nothing is left pending. */
static void move_ends_after_a_broken_session(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..9]");
    fc_settle(c);
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        char to[8];
        snprintf(to, sizeof to, "n%u", moment % 3 + 1);
        struct ph_op *op = fc_pin(c, 0, "a-[1..9]", to);
        fc_run(c, moment / 2);
        break_all(c);
        assert_int_equal(fc_wait(c, op, 20000), 0);
        fc_settle(c);
        fc_assert_listed_everywhere(c, "a-[1..9]");
        for (unsigned node = 0; node < 3; node++) {
            const struct ph_cluster *cluster = fc_hub(c, node)->hub.cluster;
            assert_int_equal(cluster->moves.in + cluster->moves.out, 0);
        }
    }
}

/* What is asked for while there is no session is done when there is one again. */
static void requests_wait_for_the_next_session(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..9]");
    fc_settle(c);
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        char to[8];
        snprintf(to, sizeof to, "n%u", moment % 3 + 1);
        break_all(c);
        fc_run(c, moment / 3);
        struct ph_op *call = fc_call(c, (moment + 1) % 3, "a-1", "question");
        struct ph_op *pin = fc_pin(c, 0, "a-[1..9]", to);
        struct ph_op *start = fake_start(fc_hub(c, 2), "b-[1..9]", "");
        assert_int_equal(fc_wait(c, pin, 10000), 0);
        assert_int_equal(fc_wait(c, start, 10000), 0);
        assert_int_equal(fc_wait(c, call, 10000), 0);
        fc_settle(c);
        fc_assert_listed_everywhere(c, "a-[1..9] b-[1..9]");
        assert_int_equal(fc_where(c, "a-1"), moment % 3);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "b-[1..9]"), 10000), 0);
    }
}

static struct ph_op *replace(struct fake_cluster *c, unsigned node, const char *id,
                             const char *spec)
{
    return fake_start_with(fc_hub(c, node), id, spec,
                           (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE});
}

/* One child, "r-…", that belongs to n2 and runs there. */
static struct fake_cluster *create(const char *options, char id[16])
{
    struct fake_cluster *c = fc_create_settled(3, options);
    for (unsigned i = 0; snprintf(id, 16, "r-%u", i) && fc_owner(c, 0, id) != 1; i++)
        continue;
    fc_start(c, 0, id);
    fc_settle(c);
    return c;
}

/* A start that the child of that spec, which runs already, has to answer: it is asked at once; the
 * answer is lost when that node falls silent, and it is asked again when it is back. */
static void start_is_answered_when_a_silent_node_is_back(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create("partition=majority", id);
    fc_cut(c, 2, 1);
    replace(c, 2, id, "meta.x=1"); /* n2 does not hear of it before n1 wants the first one again */
    fc_run(c, 3);
    c->drop[PH_FRAME_OUTCOMES] = 1;
    struct ph_op *op = replace(c, 0, id, "");
    fc_run(c, 10);
    assert_int_equal(c->drop[PH_FRAME_OUTCOMES], 0);
    fc_heal(c);
    fc_run(c, 3);
    assert_int_equal(fc_starts(c), 1);
    fc_split(c, 1u << 0);
    fc_run(c, 8000);
    assert_int_equal(fake_code(op), 1);
    fc_heal(c);
    assert_int_equal(fc_wait(c, op, 10000), 0);
    fc_destroy(c);
}

/* A third node has taken a start back before the child's node heard of it, and who asked for it
 * does not know: it is told so, not that all is well. */
static void start_that_was_taken_back_is_no_success(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create("", id);
    c->pipes[0][1].late_ms = 50;
    fc_cut(c, 2, 0);
    struct ph_op *op = replace(c, 0, id, "meta.x=1");
    fc_run(c, 5);
    replace(c, 2, id, "");
    assert_int_equal(fc_wait(c, op, 200), PH_ESUPERSEDED);
    assert_int_equal(fc_starts(c), 1);
    fc_heal(c);
    fc_settle(c);
    fc_destroy(c);
}

/* A replacement is lost with its session, and the old instance must not answer for it in the next.
 */
static void replacement_is_not_answered_by_the_old_instance(void **state)
{
    (void)state;
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        char id[16];
        struct fake_cluster *c = create("", id);
        fc_start(c, 0, "a-[1..3000]"); /* so that a repair takes several steps */
        fc_settle(c);
        c->nodes[1]->slow = true;
        c->pipes[0][1].stream_ms = 20;
        struct ph_op *op = replace(c, 0, id, "args=new");
        fc_run(c, moment);
        fc_break(c, 0, 1);
        assert_int_equal(fc_wait(c, op, 1000), 1);
        c->nodes[1]->slow = false;
        assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 1), id), 5000), 0);
        assert_int_equal(fc_wait(c, op, 5000), 0);
        fc_destroy(c);
    }
}

/* The end of a repair reaches a node that has yet to accept the hello of its sender, and is lost:
 * it is asked for again, and both nodes join. */
static void repair_that_came_too_early_is_asked_for_again(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    c->drop[PH_FRAME_REPAIRED] = 1;
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(c->drop[PH_FRAME_REPAIRED], 0);
    fc_destroy(c);
}

#define SESSION_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void link_in_random_order(struct fake_cluster *c, unsigned nodes, struct ph_prng *prng)
{
    for (unsigned tries = 0; tries < 12; tries++) {
        unsigned a = (unsigned)ph_prng_below(prng, nodes), b = (unsigned)ph_prng_below(prng, nodes);
        if (a != b && !c->pipes[a][b].linked)
            fc_link(c, a, b);
        fc_run(c, ph_prng_below(prng, 4));
    }
    fc_link_all(c);
}

/* Nodes that begin together take options from each other amid their hellos, so one of a pair may
 * accept the session that the other one refuses. That must not last until the next retry. */
static void sessions_begin_as_soon_as_the_options_agree(void **state)
{
    static const char *const own[] = {"", "move.rate=5", "distribution=even", "partition=majority"};
    enum { NODES = PH_COUNT_OF(own) };
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct ph_prng prng;
        ph_prng_init(&prng, seed);
        struct fake_cluster *c = fc_create(0, "");
        for (unsigned node = 0; node < NODES; node++) {
            fc_begin(c, node, own[ph_prng_below(&prng, NODES)]);
            for (unsigned to = 0; to < NODES; to++)
                c->pipes[node][to].late_ms = ph_prng_below(&prng, 12);
        }
        link_in_random_order(c, NODES, &prng);
        fc_run(c, 300);
        for (unsigned node = 0; node < NODES; node++)
            for (uint16_t slot = 1; slot < NODES; slot++)
                if (!fc_hub(c, node)->hub.cluster->members[slot]->connected)
                    fail_msg("seed %u: n%u lacks a session", (unsigned)seed, node + 1);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SESSION_TEST(broken_session_is_no_death),
        SESSION_TEST(broken_session_is_told),
        cmocka_unit_test(broken_session_fences_nobody),
        cmocka_unit_test(new_sessions_renew_no_lease),
        SESSION_TEST(slow_new_session_drives_nobody_out),
        SESSION_TEST(lost_outcome_blames_no_request),
        SESSION_TEST(start_survives_a_broken_session),
        SESSION_TEST(stop_survives_a_broken_session),
        SESSION_TEST(restart_is_answered_after_a_broken_session),
        SESSION_TEST(call_is_answered_after_a_broken_session),
        SESSION_TEST(move_ends_after_a_broken_session),
        SESSION_TEST(requests_wait_for_the_next_session),
        cmocka_unit_test(start_is_answered_when_a_silent_node_is_back),
        cmocka_unit_test(start_that_was_taken_back_is_no_success),
        cmocka_unit_test(replacement_is_not_answered_by_the_old_instance),
        cmocka_unit_test(repair_that_came_too_early_is_asked_for_again),
        cmocka_unit_test(sessions_begin_as_soon_as_the_options_agree),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
