/* Nodes that cannot run some children: where those run instead, and what that costs others. */
#include "tests/lib/fakecluster.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/cluster/fit.h"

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

/* The first id that belongs to the one node and, without that, to the other. */
static const char *id_of(const struct fake_cluster *c, unsigned first, unsigned second, char id[16])
{
    const struct ph_owners *owners = &fc_members(c, 0)->owners;
    uint64_t hashes[2];
    for (unsigned i = 0; i < 2; i++) {
        char name[8];
        int length = snprintf(name, sizeof name, "n%u", (i ? second : first) + 1);
        hashes[i] = ph_name_hash(name, (size_t)length);
    }
    for (unsigned i = 0; i < 1000; i++) {
        uint32_t best[2];
        snprintf(id, 16, "p-%u", i);
        ph_owners_of(owners, ph_name_hash(id, strlen(id)), 2, best);
        if (owners->nodes[best[0]] == hashes[0] && owners->nodes[best[1]] == hashes[1])
            return id;
    }
    fail_msg("no id belongs to n%u and then to n%u", first + 1, second + 1);
    return NULL;
}

static const char program[] = "args=program"; /* nodes can see whether they have it */

static void start_with(struct fake_cluster *c, unsigned node, const char *ids, const char *spec)
{
    struct ph_op *op = fake_start(fc_hub(c, node), ids, spec);
    int code = fc_wait(c, op, 5000);
    if (code)
        fail_msg("start %s: %d %s", ids, code, fc_failure(op));
}

static void start_well(struct fake_cluster *c, unsigned node, const char *ids)
{
    start_with(c, node, ids, program);
}

static uint64_t doubled_starts(const struct fake_cluster *c)
{
    return c->doubled;
}

/* ---- Starts ---------------------------------------------------------------------------------- */

/* Whoever asks, and whichever nodes can: one that can is found, and the start is answered when the
 * child runs there. */
static void start_succeeds_when_any_node_can(void **state)
{
    char id[16];
    (void)state;
    for (unsigned asked = 0; asked < 6; asked++) {
        for (unsigned able = 0; able < 3; able++) {
            struct fake_cluster *c = fc_create_settled(3, "");
            for (unsigned node = 0; node < 3; node++)
                c->nodes[node]->fails_all = node != able;
            id_of(c, able == 0 ? 1 : 0, able == 2 ? 1 : 2, id);
            start_with(c, asked % 3, id, asked < 3 ? program : "");
            assert_int_equal(fc_where(c, id), able);
            fc_settle(c);
            assert_int_equal(fc_where(c, id), able);
            assert_int_equal(doubled_starts(c), 0);
            for (unsigned node = 0; node < 3; node++)
                assert_int_equal(fc_owner(c, node, id), able);
            fc_destroy(c);
        }
    }
}

/* The node that cannot says so, and names the one that is next. */
static void start_elsewhere_is_told(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    id_of(c, 1, 2, id);
    c->nodes[1]->fails = id;
    start_well(c, 0, id);
    assert_int_equal(fc_where(c, id), 2);
    assert_string_equal(fake_last(fc_hub(c, 1), "child_unfit", id)->text,
                        "n2 cannot run it: no such program");
    assert_string_equal(fake_last(fc_hub(c, 1), "child_handed_on", id)->text,
                        "n3 is to run it: no such program");
}

/* The job has run and ended on the next node, whose answer is lost with its session. */
static void job_ends_before_its_move(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_run(c, 1000); /* once the members agree, a start waits at the child itself */
    c->nodes[0]->fails = id_of(c, 0, 1, id);
    c->pipes[1][0].stream_ms = 300;
    struct ph_op *op = fake_start(fc_hub(c, 0), id, "restart=temporary");
    fc_run_until_at(c, id, 1);
    fc_exit(c, 1, id, 0);
    fc_break(c, 0, 1);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    assert_int_equal(c->nodes[1]->starts, 1);
}

/* Only when none can it fails, with the reason, and nothing is left. */
static void start_fails_when_no_node_can(void **state)
{
    struct fake_cluster *c = *state;
    enum ph_state shown;
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->fails_all = true;
    for (unsigned asked = 0; asked < 3; asked++) {
        struct ph_op *op = fake_start(fc_hub(c, asked), "bad", program);
        assert_int_equal(fc_wait(c, op, 5000), PH_EFAILED);
        assert_string_equal(fc_failure(op), "no such program; no other node can run it");
        fc_settle(c);
        for (unsigned node = 0; node < 3; node++)
            assert_int_equal(fc_listed(c, node, "bad", &shown), FC_NOWHERE);
    }
}

/* ---- Moves ----------------------------------------------------------------------------------- */

/* A node without the program joins: what runs is left alone, for as long as that is so. */
static void nothing_is_stopped_for_a_node_that_cannot_run_it(void **state)
{
    struct fake_cluster *c = *state;
    fc_kill(c, 2, false);
    fc_settle(c);
    start_well(c, 0, "p-[1..30]");
    uint64_t starts = fc_starts(c);
    fc_begin(c, 2, "");
    c->nodes[2]->fails_all = true;
    fc_link_all(c);
    fc_settle(c);
    fc_run(c, 600000);
    assert_int_equal(fc_starts(c), starts);
    assert_int_equal(fc_local(c, 2), 0);
    fc_assert_listed_everywhere(c, "p-[1..30]");
    for (unsigned node = 0; node < 3; node++)
        assert_true(fc_hub(c, node)->hub.cluster->misplaced == 0);
    assert_in_range(c->nodes[2]->looks, 10, 30 * 20); /* each child's, once a minute in the end */
}

/* It gets the program: what belongs there comes, each child once. */
static void child_comes_back_when_its_owner_can(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[2]->fails_all = true;
    start_well(c, 0, "p-[1..30]");
    fc_settle(c);
    assert_int_equal(fc_local(c, 2), 0);
    fc_run(c, 300000);
    uint64_t starts = fc_starts(c);
    c->nodes[2]->fails_all = false;
    fc_run(c, 65000);
    fc_settle(c);
    assert_in_range(fc_local(c, 2), 3, 20);
    assert_int_equal(fc_starts(c), starts + fc_local(c, 2));
    assert_int_equal(doubled_starts(c), 0);
}

/* Where a look finds nothing wrong and a start fails, trying is the only way: ever more seldom. */
static void move_that_keeps_failing_backs_off(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    id_of(c, 2, 0, id);
    c->nodes[2]->fails = id;
    fc_start(c, 0, id); /* it needs nothing that could be looked for */
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 0);
    uint64_t starts = c->nodes[0]->starts;
    fc_run(c, 3600000);
    assert_int_equal(fc_where(c, id), 0);
    assert_in_range(c->nodes[0]->starts - starts, 2, 6);
}

/* Only failures in a row count: after a start that went well the pause is short again. */
static void start_that_succeeds_ends_the_backoff(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    id_of(c, 2, 0, id);
    c->nodes[2]->fails = id;
    fc_start(c, 0, id);
    fc_run(c, 100000);
    c->nodes[2]->fails = NULL;
    fc_run(c, 100000);
    assert_int_equal(fc_where(c, id), 2);
    c->nodes[2]->fails = id;
    fc_crash(c, 2, id);
    fc_run(c, 1500);
    assert_int_equal(fc_where(c, id), 0);
    c->nodes[2]->fails = NULL;
    fc_run(c, 5000);
    assert_int_equal(fc_where(c, id), 2);
}

/* A shell runs before it finds that its program is missing, which is no start that went well. */
static void shell_without_its_program_backs_off(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    start_well(c, 0, id_of(c, 2, 0, id));
    for (unsigned second = 0; second < 600; second++) {
        if (fc_where(c, id) == 2)
            fc_exit(c, 2, id, 127);
        fc_run(c, 1000);
    }
    assert_int_equal(fc_where(c, id), 0);
    assert_in_range(c->nodes[0]->starts, 2, 6);
}

/* A node of protocol 1 says nothing of itself, so the source backs off. */
static void move_to_an_old_node_backs_off(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    c->protocols[1] = 1;
    fc_start(c, 0, id_of(*state, 1, 0, id));
    c->nodes[1]->fails = id;
    fc_link_all(c);
    fc_run(c, 10000);
    uint64_t starts = c->nodes[0]->starts;
    fc_run(c, 600000);
    assert_int_equal(fc_where(c, id), 0);
    assert_in_range(c->nodes[0]->starts - starts, 2, 8);
    fc_destroy(c);
}

/* A file system that hangs: nothing is stopped, and the hub goes on and settles. */
static void look_that_hangs_holds_up_nothing(void **state)
{
    struct fake_cluster *c = *state;
    char id[16], other[16];
    id_of(c, 0, 1, id);
    start_well(c, 0, id);
    fc_settle(c);
    c->nodes[2]->hangs = true;
    uint64_t starts = fc_starts(c);
    fc_pin(c, 0, id, "n3");
    fc_start(c, 0, id_of(c, 2, 0, other)); /* that node is not held up */
    fc_run(c, 60000);
    assert_int_equal(fc_where(c, id), 0);
    assert_int_equal(fc_starts(c), starts + 1);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fc_hub(c, node)->hub.cluster->misplaced, 0);
}

/* Operators who move a child by hand have it tried there again at once. */
static void migrate_has_it_looked_for_again(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    id_of(c, 2, 0, id);
    c->nodes[2]->fails = id;
    start_well(c, 0, id);
    fc_run(c, 300000);
    assert_int_equal(fc_where(c, id), 0);
    c->nodes[2]->fails = NULL;
    assert_int_equal(fc_wait(c, fc_pin(c, 1, id, "n3"), 500), 0);
    assert_int_equal(fc_where(c, id), 2);
}

/* ---- Losses ---------------------------------------------------------------------------------- */

/* What falls to a node that cannot run it goes on to one that can, and home when that is back. */
static void child_of_a_dead_node_goes_where_it_can_run(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[2]->fails_all = true;
    start_well(c, 0, "p-[1..30]");
    fc_settle(c);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_int_equal(fc_local(c, 0), 30);
    assert_int_equal(fc_local(c, 2), 0);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "p-[1..30]");
    assert_in_range(fc_local(c, 1), 5, 25);
    assert_int_equal(fc_local(c, 2), 0);
}

/* Nobody can run it, and it gives up. As soon as one can, it runs there. */
static void child_that_gave_up_runs_when_a_node_can(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    enum ph_state shown;
    id_of(c, 1, 0, id);
    c->nodes[0]->fails_all = c->nodes[2]->fails_all = true;
    start_well(c, 0, id);
    fc_kill(c, 1, false);
    fc_run(c, 120000);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    fc_settle(c);
    (void)fc_listed(c, 0, id, &shown);
    assert_int_equal(shown, PH_STATE_FAILED);
    c->nodes[2]->fails_all = false;
    fc_run(c, 65000);
    assert_int_equal(fc_where(c, id), 2);
}

/* A node that leaves does not wait for what nobody else can run. */
static void node_leaves_although_nobody_can_run_its_children(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[1]->fails_all = c->nodes[2]->fails_all = true;
    start_well(c, 0, "p-[1..30]");
    fc_start(c, 0, "c-[1..30]");
    c->nodes[1]->fails_all = c->nodes[2]->fails_all = false;
    c->nodes[1]->fails = c->nodes[2]->fails = "p-7";
    fc_run(c, 65000);
    fc_settle(c);
    assert_int_equal(fc_where(c, "p-7"), 0);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 3000), 0);
    fc_kill(c, 0, false);
    fc_run(c, 10000);
    assert_int_equal(fc_local(c, 1) + fc_local(c, 2), 60); /* one of them waits for a node */
}

/* With `retry=` one that keeps crashing is given up when each node has had its try. Then the last
 * one tries again. Where it runs it stays. */
static void crashing_child_is_tried_on_each_node(void **state)
{
    struct fake_cluster *c = *state;
    enum ph_state shown;
    unsigned seen = 0;
    start_with(c, 0, "p-1", "max_restarts=1 backoff=0 retry=10m");
    for (int tries = 0; tries < 3; tries++) {
        int node = fc_where(c, "p-1");
        assert_in_range(node, 0, 2);
        seen |= 1u << node;
        fc_crash(c, (unsigned)node, "p-1");
        fc_run(c, 100);
        assert_int_equal(fc_where(c, "p-1"), node);
        fc_crash(c, (unsigned)node, "p-1");
        fc_run(c, 5000);
    }
    assert_int_equal(seen, 7);
    assert_int_equal(fc_where(c, "p-1"), FC_NOWHERE);
    int last = fc_listed(c, 0, "p-1", &shown);
    assert_int_equal(shown, PH_STATE_FAILED);
    for (int node = 0; node < 3; node++)
        assert_int_equal(fake_count_records(fc_hub(c, (unsigned)node), "child_failed"),
                         node == last);
    fc_run(c, 590000);
    assert_int_equal(fc_where(c, "p-1"), FC_NOWHERE);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, "p-1"), last);
    fc_run(c, 7200000);
    assert_int_equal(fc_where(c, "p-1"), last);
    assert_int_equal(fc_starts(c), 7);
    fc_settle(c);
}

/* A node leaves, and the other one cannot run its child: that keeps the state until it can. So it
 * does when it has said before that it cannot, and when the child comes back in between and cannot
 * begin here either. */
static void state_waits_where_its_node_left_it(void **state)
{
    enum { FINDS_OUT, KNOWS, NEITHER_CAN, CASES };
    (void)state;
    for (unsigned run = FINDS_OUT; run < CASES; run++) {
        struct fake_cluster *c = fc_create_settled(2, "");
        start_well(c, 0, "p-1");
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "p-1", "n1"), 5000), 0);
        fc_settle(c);
        char expected[64];
        snprintf(expected, sizeof expected, "%s n2", fc_state(c, "p-1"));
        c->nodes[1]->fails = "p-1";
        if (run == KNOWS) {
            fc_pin(c, 0, "p-1", "n2");
            fc_run(c, 5000);
            assert_int_equal(fc_where(c, "p-1"), 0);
        }
        if (run == NEITHER_CAN)
            c->nodes[0]->fails = "p-1";
        assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 3000), 0);
        fc_kill(c, 0, false);
        fc_run(c, 5000);
        assert_int_equal(fc_where(c, "p-1"), FC_NOWHERE);
        c->nodes[1]->fails = NULL;
        fc_run(c, 120000);
        assert_int_equal(fc_where(c, "p-1"), 1);
        assert_string_equal(fc_state(c, "p-1"), expected);
        fc_destroy(c);
    }
}

/* The only other node needs longer than migrate.timeout for each start. */
static void slow_target_keeps_the_state_of_a_node_that_ends(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=1s");
    start_well(c, 0, "p-1");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "p-1", "n1"), 5000), 0);
    fc_settle(c);
    c->nodes[1]->slow = true;
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 20000), 0);
    fc_kill(c, 0, false);
    fc_run(c, 5000);
    fake_up(fc_hub(c, 1), "p-1");
    fc_settle(c);
    assert_string_equal(fc_state(c, "p-1"), "born n1 n1 n2"); /* the first try was called back */
    fc_destroy(c);
}

/* The state is lost with a session, so the target says that it never came. */
static void state_is_left_at_the_second_attempt(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=1s");
    start_well(c, 0, "p-1");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "p-1", "n1"), 5000), 0);
    c->nodes[1]->fails = "p-1";
    fc_pin(c, 0, "p-1", "n2");
    fc_run(c, 5000);
    c->nodes[1]->hangs = c->nodes[1]->slow = true;
    c->nodes[1]->fails = NULL;
    c->pipes[0][1].stream_ms = 900;
    struct ph_op *end = fake_shutdown(fc_hub(c, 0));
    for (unsigned ms = 0; ms < 5000 && fc_where(c, "p-1") == 0; ms++)
        fc_run(c, 1);
    fc_run(c, 5);
    c->pipes[0][1].stream_ms = 0;
    fc_break(c, 0, 1);
    c->nodes[1]->slow = false;
    assert_int_equal(fc_wait(c, end, 5000), 0);
    assert_true(fake_count_records(fc_hub(c, 0), "move_aborted") > 1);
    fc_run(c, 5000);
    assert_non_null(strstr(fc_state(c, "p-1"), "n1"));
    fc_destroy(c);
}

/* The only other node has failed to start the child, and would refuse it for some time. The child
 * is stopped for a move only when that node tries again. */
static void leaving_node_waits_for_the_backoff_of_its_target(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, 0, "c");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c", "n1"), 5000), 0);
    fc_settle(c);
    size_t starts = c->nodes[0]->starts, tries = c->nodes[1]->starts;
    c->nodes[1]->fails = "c";
    struct ph_op *op = fake_shutdown(fc_hub(c, 0));
    fc_run(c, 30000);
    assert_int_equal(c->nodes[0]->starts - starts, c->nodes[1]->starts - tries);
    c->nodes[1]->fails = NULL;
    assert_int_equal(fc_wait(c, op, 20000), 0);
    assert_int_equal(fc_where(c, "c"), 1);
    assert_non_null(strstr(fc_state(c, "c"), "n1"));
    fc_destroy(c);
}

/* A child that may not run on its node any more is handed on twice, and rows are slower than
 * answers. Those of the node where it failed say nothing about the next one: if the source let go
 * for them, it would start the child again. */
static void row_of_an_earlier_target_ends_no_move(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    const struct ph_start_options reload = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    start_with(c, 0, id_of(c, 0, 1, id), "configured=yes");
    c->nodes[1]->fails = id;
    c->pipes[1][0].full = c->pipes[2][0].full = true;
    fake_start_with(fc_hub(c, 0), id, "configured=yes not_on=n1", reload);
    fc_run(c, 500);
    assert_int_equal(c->nodes[1]->starts, 1);
    fc_pin(c, 0, id, "n3");
    while (fc_where(c, id) != 2 && c->now_ms < FC_MS + 30000)
        fc_run(c, 10);
    c->pipes[1][0].full = false;
    fc_run(c, 600);
    fc_drain(c, 0, "n2", true); /* so that all children are looked at */
    fc_run(c, 100);
    assert_int_equal(fc_local(c, 0), 1);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_taken_over"), 0);
    c->pipes[2][0].full = false;
    fc_run(c, 600);
    assert_int_equal(fc_local(c, 0), 0);
}

/* The target hands the child on, and gets it back. The rows of that third node end no move either.
 */
static void row_of_a_later_target_ends_no_move(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    c->nodes[1]->fails = c->nodes[2]->fails = id_of(c, 0, 1, id);
    c->pipes[1][0].full = true;
    fake_start(fc_hub(c, 0), id, "not_on=n1 retry=1m");
    fc_run(c, 500);
    assert_int_equal(c->nodes[2]->starts, 1);
    assert_int_equal(fake_state(fc_hub(c, 0), id), PH_STATE_MOVING);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.done_count, 0);
}

/* The child was given up. A node that can run it joins during its next try, which fails too. */
static void child_that_is_tried_again_is_handed_on(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    c->nodes[0]->fails = "p-1";
    fake_start(fc_hub(c, 0), "p-1", "args=program max_restarts=0 retry=10s");
    fc_run(c, 1000);
    fake_assert_state(fc_hub(c, 0), "p-1", PH_STATE_FAILED);
    c->nodes[0]->fails = NULL;
    c->nodes[0]->slow = c->nodes[0]->hangs = true;
    fc_run(c, 10000);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_run(c, 100);
    fake_down(fc_hub(c, 0), "p-1", PH_EXIT_EXEC, -ENOENT);
    fc_run(c, 5000);
    assert_int_equal(fc_local(c, 0), 0);
    fake_assert_state(fc_hub(c, 1), "p-1", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* Both nodes that its rules allow have given it up, and the one that would try again dies. */
static void child_is_tried_again_when_its_last_node_is_lost(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    start_with(c, 0, id_of(c, 0, 1, id), "on=n2,n3 max_restarts=0 retry=10m");
    int node = FC_NOWHERE;
    for (int tries = 0; tries < 2; tries++) {
        node = fc_where(c, id);
        fc_crash(c, (unsigned)node, id);
        fc_run(c, 5000);
    }
    fake_assert_state(fc_hub(c, (unsigned)node), id, PH_STATE_FAILED);
    fc_kill(c, (unsigned)node, false);
    fc_run_until_at(c, id, node == 1 ? 2 : 1);
}

/* A new rule for a child of a configuration, and time to follow it. */
static void send_to(struct fake_cluster *c, const char *id, const char *node)
{
    const struct ph_start_options reload = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    char spec[48];
    snprintf(spec, sizeof spec, "configured=yes on=%s", node);
    fake_start_with(fc_hub(c, 0), id, spec, reload);
    fc_run(c, 200);
}

/* Four nodes and a child on n2, which n1 starts again if it is missing. */
static struct fake_cluster *create_with_bystander(char id[16])
{
    struct fake_cluster *c = fc_create_settled(4, "");
    start_with(c, 0, id_of(c, 0, 1, id), "configured=yes on=n2");
    fc_run(c, 3000); /* moves are held for a while after a join */
    return c;
}

/* The child moves from n2 to n3, and fails to start on n4. n1 has no row of n3. That of n4 is newer
 * than the move, but does not end it, whether it comes before that of n2 or after it: n1 would see
 * the child nowhere, and start it again. */
static void row_of_a_third_node_ends_no_move_for_a_bystander(void **state)
{
    (void)state;
    for (unsigned late = 1; late <= 3; late += 2) {
        char id[16];
        struct fake_cluster *c = create_with_bystander(id);
        c->nodes[3]->fails = id;
        c->pipes[2][0].full = c->pipes[late][0].full = true;
        send_to(c, id, "n3");
        send_to(c, id, "n4");
        assert_int_equal(c->nodes[3]->starts, 1);
        assert_int_equal(fc_local(c, 2), 1);
        size_t taken = fake_count_records(fc_hub(c, 0), "child_taken_over");
        c->pipes[late][0].full = false;
        fc_run(c, 600);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "child_taken_over"), taken);
        assert_int_equal(fc_local(c, 0), 0);
        c->pipes[2][0].full = false;
        send_to(c, id, "n3");
        fc_settle(c);
        assert_int_equal(fc_where(c, id), 2);
        assert_memory_equal(fc_state(c, id), "born n2 n3", 10);
        fc_destroy(c);
    }
}

/* The child has moved from n2 by n3 to n4, and n1 hears of the first move last. That one is over,
 * so n1 does not wait for n3 when n4 dies. */
static void late_row_of_a_finished_move_delays_no_takeover(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_with_bystander(id);
    c->pipes[1][0].full = true;
    send_to(c, id, "n3");
    send_to(c, id, "n4");
    assert_int_equal(fc_where(c, id), 3);
    c->pipes[1][0].full = false;
    fc_run(c, 600);
    fc_kill(c, 3, false);
    send_to(c, id, "n1");
    fc_run(c, 300);
    assert_int_equal(fc_where(c, id), 0);
    fc_destroy(c);
}

/* The source has taken the paused target for lost, and resumed the child. Nobody cancels the move
 * any more, and its instance may never come up. */
static void target_gives_up_a_child_that_its_source_has_resumed(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    c->nodes[1]->slow = true;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    c->nodes[1]->paused_ms = c->now_ms + 5000;
    fc_run(c, 8000);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "child_stopped"), 1);
    c->nodes[1]->slow = false;
    fc_run(c, 30000);
    assert_non_null(strstr(fc_state(c, id), "born n1"));
    fc_destroy(c);
}

/* Its only node dies before it gets there, and the node that has created it leaves. */
static void start_fails_if_its_child_only_went_to_a_keeper(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    c->pipes[0][1].full = true;
    struct ph_op *start = fake_start(fc_hub(c, 2), id_of(c, 0, 2, id), "on=n2");
    fc_run(c, 100);
    fc_leave(c, 0);
    fc_run(c, 100);
    fc_kill(c, 1, false);
    assert_int_equal(fc_wait(c, start, 5000), PH_EFAILED);
    assert_int_equal(fc_local(c, 2), 1);
}

/* The move is under way when the time is up, and fails afterwards. */
static void child_that_comes_back_late_ends_with_its_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "shutdown.timeout=1s migrate.timeout=3s");
    fc_start(c, 0, "c");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c", "n1"), 5000), 0);
    fc_settle(c);
    c->nodes[1]->slow = true;
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 2000), PH_ETIMEOUT);
    assert_int_equal(fc_local(c, 0), 1);
    fc_run(c, 5000);
    assert_int_equal(fc_local(c, 0), 0);
    assert_true(fc_hub(c, 0)->hub.stopped);
    fc_destroy(c);
}

/* Two sides meet, and the instance that stays has been restarted where it cannot begin: the other
 * one makes room for it, and leaves its state to operators. */
static void winner_comes_to_the_node_of_the_loser(void **state)
{
    (void)state;
    for (unsigned loser = 0; loser < 2; loser++) {
        struct fake_cluster *c = fc_create_settled(2, "");
        start_well(c, 0, "p-1");
        fc_settle(c);
        fc_split(c, 1 << 0);
        fc_run(c, 10000);
        c->nodes[!loser]->fails = "p-1";
        fake_restart(fc_hub(c, !loser), "p-1");
        fc_run(c, 1000);
        fc_heal(c);
        fc_run(c, 60000);
        assert_int_equal(fc_where(c, "p-1"), loser);
        assert_int_equal(fc_hub(c, loser)->hub.cluster->merges.conflicts.count, 1);
        fc_settle(c);
        fc_destroy(c);
    }
}

/* A node that comes later is told what others cannot run. */
static void newcomer_is_told(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    id_of(c, 1, 2, id);
    c->nodes[1]->fails = id;
    start_well(c, 0, id);
    fc_run(c, 100000); /* long after everybody else was told */
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_owner(c, 3, id), fc_where(c, id));
    assert_int_equal(fc_owner(c, 0, id), fc_where(c, id));
}

/* What has been stopped leaves nothing behind. */
static void stop_forgets_who_could_not_run_it(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    id_of(c, 1, 2, id);
    c->nodes[1]->fails = id;
    start_well(c, 0, id);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 5000), 0);
    fc_run(c, 200000);
    for (unsigned node = 0; node < 3; node++)
        assert_null(ph_directory_find_rcu(c->nodes[node]->directory, id, strlen(id)));
}

#define FIT_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* Its node leaves, and the one that gets the child can only keep it. */
static void restart_of_a_child_that_is_only_kept_fails(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    start_well(c, 0, id_of(c, 0, 1, id));
    fc_settle(c);
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->fails = id;
    struct ph_op *restart = fake_restart(fc_hub(c, 0), id);
    fc_leave(c, 0);
    assert_true(fc_wait(c, restart, 20000) < 0);
    assert_string_equal(fc_failure(restart),
                        "its node is being emptied, and no other one can run it");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(start_succeeds_when_any_node_can),
        FIT_TEST(start_elsewhere_is_told),
        FIT_TEST(job_ends_before_its_move),
        FIT_TEST(start_fails_when_no_node_can),
        FIT_TEST(nothing_is_stopped_for_a_node_that_cannot_run_it),
        FIT_TEST(child_comes_back_when_its_owner_can),
        FIT_TEST(move_that_keeps_failing_backs_off),
        FIT_TEST(start_that_succeeds_ends_the_backoff),
        FIT_TEST(shell_without_its_program_backs_off),
        FIT_TEST(move_to_an_old_node_backs_off),
        FIT_TEST(look_that_hangs_holds_up_nothing),
        FIT_TEST(migrate_has_it_looked_for_again),
        FIT_TEST(child_of_a_dead_node_goes_where_it_can_run),
        FIT_TEST(child_that_gave_up_runs_when_a_node_can),
        FIT_TEST(node_leaves_although_nobody_can_run_its_children),
        FIT_TEST(crashing_child_is_tried_on_each_node),
        cmocka_unit_test(state_waits_where_its_node_left_it),
        cmocka_unit_test(slow_target_keeps_the_state_of_a_node_that_ends),
        cmocka_unit_test(state_is_left_at_the_second_attempt),
        cmocka_unit_test(leaving_node_waits_for_the_backoff_of_its_target),
        FIT_TEST(row_of_an_earlier_target_ends_no_move),
        FIT_TEST(row_of_a_later_target_ends_no_move),
        cmocka_unit_test(row_of_a_third_node_ends_no_move_for_a_bystander),
        cmocka_unit_test(late_row_of_a_finished_move_delays_no_takeover),
        cmocka_unit_test(target_gives_up_a_child_that_its_source_has_resumed),
        FIT_TEST(start_fails_if_its_child_only_went_to_a_keeper),
        cmocka_unit_test(child_that_comes_back_late_ends_with_its_node),
        cmocka_unit_test(winner_comes_to_the_node_of_the_loser),
        cmocka_unit_test(child_that_is_tried_again_is_handed_on),
        FIT_TEST(child_is_tried_again_when_its_last_node_is_lost),
        FIT_TEST(newcomer_is_told),
        FIT_TEST(stop_forgets_who_could_not_run_it),
        FIT_TEST(restart_of_a_child_that_is_only_kept_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
