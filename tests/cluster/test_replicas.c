/* redundancy=replica: where replicas run, and how one becomes the primary. */
#include "tests/lib/fakecluster_many.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/prng.h"
#include "engine/cluster/replicas.h"
#include "tests/lib/fakecluster_quorum.h"

#define PASSIVE "redundancy=replica replica.model=active_passive "
#define WARM PASSIVE "replica.stream=1s "

static struct fake_cluster *create(unsigned nodes, const char *options, unsigned children)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start_many(c, children, "");
    return c;
}

static unsigned primary_of(const struct fake_cluster *c)
{
    assert_true(fc_where(c, "c-1") >= 0);
    return (unsigned)fc_where(c, "c-1");
}

/* The first one. */
static unsigned replica_of(const struct fake_cluster *c)
{
    assert_int_not_equal(fc_replicas(c, "c-1", false), 0);
    return (unsigned)__builtin_ctz(fc_replicas(c, "c-1", false));
}

static struct fc_kid *kid_on(struct fake_cluster *c, unsigned node)
{
    return ph_child_tail(fake_child(fc_hub(c, node), "c-1"));
}

static void set_state(struct fake_cluster *c, const char *text)
{
    struct fc_kid *kid = kid_on(c, primary_of(c));
    snprintf(kid->state, sizeof kid->state, "%s", text);
}

static void assert_state_begins(const struct fake_cluster *c, const char *text)
{
    assert_memory_equal(fc_state(c, "c-1"), text, strlen(text));
}

/* Whoever is told that it has started or stopped can rely on all its instances. */
static void start_and_stop_wait_for_the_replicas(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, PASSIVE "replica.factor=3");
    unsigned slow = (unsigned)(fc_owner(c, 0, "c-1") + 1) % 3;
    c->nodes[slow]->slow = true;
    struct ph_op *start = fake_start(fc_hub(c, 0), "c-1", "");
    assert_int_equal(fc_wait(c, start, 1000), 1);
    c->nodes[slow]->slow = false;
    fc_crash(c, slow, "c-1");
    assert_int_equal(fc_wait(c, start, 5000), 0);
    fc_settle(c);
    fc_assert_copies(c, 1, 3, false);
    fc_stop_many(c, 1);
    fc_destroy(c);
}

/* The instance that stood by goes on: none is started for it but the next replica. */
static void passive_replica_is_promoted_in_place(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, PASSIVE, 1);
    unsigned heir = replica_of(c);
    size_t starts = c->nodes[heir]->starts;
    fc_kill(c, primary_of(c), false);
    fc_settle(c);
    assert_int_equal(primary_of(c), heir);
    assert_int_equal(c->nodes[heir]->starts, starts);
    assert_int_equal(fake_count_records(fc_hub(c, heir), "replica_promoted"), 1);
    fc_assert_copies(c, 1, 2, false);
    fc_destroy(c);
}

/* Also from the node of an active replica. */
static void messages_reach_only_the_primary(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "redundancy=replica replica.factor=all", 1);
    for (unsigned node = 0; node < 3; node++)
        fc_send(c, node, "c-1", "hello");
    fc_run(c, 100);
    assert_int_equal(fc_heard(c, "c-1", "hello"), 3);
    assert_int_equal(c->nodes[primary_of(c)]->heard_count, 3);
    fc_destroy(c);
}

/* Under active_active a loss, and the return of that node, restart no instance of the others. */
static void active_replicas_are_never_disturbed(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "redundancy=replica replica.factor=all", 30);
    fc_kill(c, 2, false);
    fc_settle(c);
    fc_assert_copies(c, 30, 2, true);
    fc_add(c, 2);
    fc_assert_copies(c, 30, 3, true);
    assert_int_equal(fc_starts(c), 90);
    fc_destroy(c);
}

/* Joins, leaves, crashes and cuts at random; no child ever has two active instances. */
static void one_instance_is_active_after_every_change(void **state)
{
    (void)state;
    struct fake_cluster *c = create(5, WARM "partition=majority majority.initial_size=5", 12);
    struct ph_prng prng;
    ph_prng_init(&prng, 20);
    for (unsigned round = 0, away = 0; round < 1000; round++) {
        unsigned node = (unsigned)ph_prng_below(&prng, 5), how = (unsigned)ph_prng_below(&prng, 4);
        if (c->nodes[node] && away == 2)
            for (node = 0; c->nodes[node]; node++)
                continue;
        if (!c->nodes[node]) {
            fc_add(c, node);
            away--;
        } else if (how == 0) {
            fc_split(c, 1u << node);
            fc_run(c, 5000);
            assert_int_equal(fc_local(c, node), 0);
            fc_heal(c);
        } else {
            if (how == 1)
                fc_end(c, node);
            else
                fc_kill(c, node, how == 2);
            away++;
        }
        fc_settle(c);
        fc_assert_copies(c, 12, 2, false);
    }
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* Without a quorum strategy each side has its own, and one is left after the heal. */
static void each_side_of_a_split_has_one_active(void **state)
{
    (void)state;
    struct fake_cluster *c = create(4, PASSIVE, 20);
    fc_split(c, 3);
    assert_true(fc_settle_some(c, ~0u, 2, 20000));
    for (unsigned node = 0; node < 4; node++)
        assert_int_equal(fc_local(c, node), 20);
    assert_int_equal(fc_count_on(c, 20, FC_DOUBLED), 20);
    fc_heal(c);
    fc_settle(c);
    fc_assert_copies(c, 20, 2, false);
    fc_destroy(c);
}

/* A state that is one interval old is with the replica; one of just now is not. */
static void crash_loses_at_most_one_interval(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, WARM, 1);
    set_state(c, "old");
    fc_run(c, 1010);
    set_state(c, "new");
    fc_kill(c, primary_of(c), true);
    fc_settle(c);
    assert_state_begins(c, "old n");
    fc_kill(c, primary_of(c), true);
    fc_settle(c);
    assert_state_begins(c, "old n");
    fc_destroy(c);
}

/* A crash of the child alone costs no more than one of its node. */
static void restarted_primary_has_the_streamed_state(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, WARM, 1);
    set_state(c, "old");
    fc_run(c, 1010);
    fc_crash(c, primary_of(c), "c-1");
    fc_settle(c);
    assert_state_begins(c, "old n");
    fc_destroy(c);
}

/* It does not wait for the next interval. */
static void new_replica_gets_the_state_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, PASSIVE "replica.stream=60s", 1);
    unsigned primary = primary_of(c);
    set_state(c, "work");
    fc_kill(c, replica_of(c), false);
    fc_settle(c);
    fc_kill(c, primary, false);
    fc_settle(c);
    assert_state_begins(c, "work n");
    fc_destroy(c);
}

/* What a child with another spec has saved is not for its successor. */
static void replaced_child_gets_no_streamed_state(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, WARM, 1);
    set_state(c, "work");
    fc_run(c, 1010);
    struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, 0), "c-1", "args=2", replace), 5000), 0);
    fc_kill(c, primary_of(c), false);
    fc_settle(c);
    assert_state_begins(c, "born");
    fc_destroy(c);
}

/* Cold or hot, with the whole state; the source then has the replica. */
static void move_promotes_the_replica_of_the_target(void **state)
{
    (void)state;
    for (enum ph_move_mode mode = PH_MOVE_HOT; mode <= PH_MOVE_COLD; mode++) {
        struct fake_cluster *c = create(2, WARM, 1);
        unsigned target = replica_of(c);
        set_state(c, "new");
        assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, "c-1", target ? "n2" : "n1", mode), 500), 0);
        fc_settle(c);
        assert_state_begins(c, "new n");
        assert_int_equal(c->nodes[target]->starts, 1);
        fc_assert_copies(c, 1, 2, false);
        fc_destroy(c);
    }
}

/* The loss of a zone leaves an instance of each child. */
static void replicas_stand_on_different_labels(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, PASSIVE);
    for (unsigned node = 0; node < 4; node++) {
        assert_int_equal(ph_traits_set(&c->traits[node], 1, node < 2 ? "zone=a" : "zone=b", NULL),
                         0);
        fc_add(c, node);
    }
    fc_start_many(c, 40, "spread=label:zone");
    fc_assert_copies(c, 40, 2, false);
    for (unsigned i = 1; i <= 40; i++)
        assert_true(fc_replicas(c, fc_id(i), false) & (fc_where(c, fc_id(i)) < 2 ? 12u : 3u));
    fc_destroy(c);
}

static unsigned count_replicas_on(const struct fake_cluster *c, unsigned children, unsigned node)
{
    unsigned count = 0;
    for (unsigned i = 1; i <= children; i++)
        count += fc_replicas(c, fc_id(i), false) == 1u << node;
    return count;
}

/* So the replica that is promoted is where the child belongs. An older member chooses by the hash,
 * and all do that until it is upgraded. */
static void replicas_follow_the_guided_preference(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(3, PASSIVE "distribution=guided");
    c->protocols[1] = PH_PROTOCOL_RANKED - 1;
    fc_link_all(c);
    fc_settle(c);
    fc_start_many(c, 20, "on=n3,n1,n2");
    fc_assert_copies(c, 20, 2, false);
    assert_in_range(count_replicas_on(c, 20, 1), 1, 19);
    fc_kill(c, 1, false);
    c->protocols[1] = PH_PROTOCOL_RANKED;
    fc_add(c, 1);
    assert_int_equal(count_replicas_on(c, 20, 0), 20);
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(fc_count_on(c, 20, 0), 20);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.moved_in, 0);
    fc_destroy(c);
}

/* The check of a program may succeed only once it is active. */
static void move_waits_for_a_starting_replica_only_so_long(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, PASSIVE "migrate.timeout=5s");
    unsigned other = (unsigned)!fc_owner(c, 0, "c-1");
    c->nodes[other]->slow = true;
    fake_start(fc_hub(c, 0), "c-1", "");
    fc_run(c, 100);
    c->nodes[other]->slow = false;
    struct ph_op *move = fc_pin(c, 0, "c-1", other ? "n2" : "n1");
    assert_int_equal(fc_wait(c, move, 4500), 1);
    assert_int_equal(fc_wait(c, move, 1000), 0);
    assert_int_equal(primary_of(c), other);
    fc_destroy(c);
}

/* A drain is done when they are gone, too. */
static void drained_node_has_no_replicas(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, PASSIVE, 30);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 10000), 0);
    assert_int_equal(fc_local(c, 2), 0);
    fc_settle(c);
    fc_assert_copies(c, 30, 2, false);
    fc_destroy(c);
}

/* It may have the last state, and be needed next. */
static void drain_spares_the_replica_while_no_primary_runs(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, PASSIVE, 1);
    unsigned primary = primary_of(c), replica = replica_of(c);
    c->nodes[primary]->slow = true;
    fc_crash(c, primary, "c-1");
    fc_run(c, 20);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, replica ? "n2" : "n1", true), 2000), 1);
    assert_int_equal(replica_of(c), replica);
    fc_destroy(c);
}

/* The next node gets one instead, and the first one has it again when it can. */
static void replica_that_fails_is_replaced(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, PASSIVE, 1);
    unsigned first = replica_of(c);
    c->nodes[first]->fails_all = true;
    fc_crash(c, first, "c-1");
    fc_run(c, 30000);
    assert_int_not_equal(replica_of(c), first);
    c->nodes[first]->fails_all = false;
    fc_run(c, 60000);
    assert_int_equal(fc_replicas(c, "c-1", false), 1u << first);
    fc_destroy(c);
}

/* The primaries go on through all of it. */
static void replicas_follow_hub_set(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "", 20);
    static const struct {
        const char *lines;
        unsigned copies;
        bool work;
    } steps[] = {
        {"redundancy=replica\n", 2, true},
        {"replica.factor=all\nreplica.model=active_passive\n", 3, false},
        {"replica.factor=2\n", 2, false},
        {"redundancy=single\n", 1, false},
    };
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(fc_set(c, i % 3, steps[i].lines), 0);
        fc_run(c, 1000);
        fc_settle(c);
        fc_assert_copies(c, 20, steps[i].copies, steps[i].work);
    }
    for (unsigned i = 1; i <= 20; i++)
        assert_int_equal(fake_child(fc_hub(c, (unsigned)fc_where(c, fc_id(i))), fc_id(i))->instance,
                         1);
    fc_destroy(c);
}

/* Each of them would run it. */
static void job_has_no_replicas(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "redundancy=replica");
    fc_start_many(c, 1, "restart=temporary");
    assert_int_equal(fc_starts(c), 1);
    fc_destroy(c);
}

/* It could not read what the others would send. */
static void strategies_are_refused_beside_an_older_member(void **state)
{
    (void)state;
    static const char *const lines[] = {"redundancy=replica\n", "sync=gossip\n",
                                        "distribution=balancer\n"};
    struct fake_cluster *c = fc_create(2, "");
    c->protocols[1] = PH_PROTOCOL_STRATEGIES - 1;
    fc_link_all(c);
    fc_settle(c);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(fc_set(c, 0, lines[i]), PH_EREFUSED);
    fc_destroy(c);
}

static uint32_t three_of_the_first(const char *id, uint32_t factor)
{
    return strcmp(id, "c-1") == 0 ? 3 : factor;
}

/* An embedder's table decides for each child. */
static void own_redundancy_sets_the_copies(void **state)
{
    (void)state;
    static const struct ph_redundancy own = {.copies = three_of_the_first};
    struct fake_cluster *c = fc_create(0, PASSIVE "replica.factor=1");
    c->strategies.redundancy = &own;
    for (unsigned node = 0; node < 4; node++)
        fc_add(c, node);
    fc_start_many(c, 2, "");
    fc_assert_copies(c, 1, 3, false);
    assert_int_equal(fc_replicas(c, "c-2", false), 0);
    fc_destroy(c);
}

/* Nor does a move wait for ever for a replica that never begins, here because the target has
 * another table. Each move has the whole time. */
static void move_waits_for_a_missing_replica_only_so_long(void **state)
{
    (void)state;
    static const struct ph_redundancy own = {.copies = three_of_the_first};
    struct fake_cluster *c = fc_create(0, PASSIVE "replica.factor=1 migrate.timeout=5s");
    c->strategies.redundancy = &own;
    fc_add(c, 0);
    c->strategies.redundancy = NULL;
    fc_add(c, 1);
    fake_start(fc_hub(c, 0), "c-1", "");
    fc_run(c, 100);
    for (unsigned round = 0; round < 2; round++) {
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", "n1"), 1000), 0);
        fc_run(c, 1000);
        struct ph_op *move = fc_pin(c, 0, "c-1", "n2");
        assert_int_equal(fc_wait(c, move, 4500), 1);
        assert_int_equal(fc_wait(c, move, 1000), 0);
        assert_int_equal(primary_of(c), 1);
    }
    fc_destroy(c);
}

/* Each try of a hot move makes the target's replica its standby instance. A passive one is a
 * replica again afterwards. An active one has to be replaced for that, but only once. */
static void move_that_is_put_off_spares_the_replica(void **state)
{
    (void)state;
    static const char *const options[] = {WARM "migration=hot", "redundancy=replica migration=hot"};
    for (unsigned active = 0; active < 2; active++) {
        struct fake_cluster *c = create(2, options[active], 1);
        unsigned source = primary_of(c), target = 1 - source;
        uint64_t starts = c->nodes[target]->starts;
        set_state(c, "work");
        c->nodes[source]->defers = true;
        struct ph_op *move = fc_pin(c, source, "c-1", target ? "n2" : "n1");
        fc_run(c, 4500);
        assert_int_equal(c->nodes[source]->asked, 5);
        assert_int_equal(fc_replicas(c, "c-1", active), 1u << target);
        assert_int_equal(c->nodes[target]->starts, starts + 2 * active);
        c->nodes[source]->defers = false;
        assert_int_equal(fc_wait(c, move, 1000), 0);
        assert_int_equal(primary_of(c), target);
        assert_state_begins(c, "work");
        fc_destroy(c);
    }
}

/* The replica stands by for a move when the primary's node dies. */
static void replica_outlives_the_source_of_a_move(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, WARM "migration=hot", 1);
    unsigned source = primary_of(c), target = replica_of(c);
    set_state(c, "work");
    fc_run(c, 2000);
    uint64_t starts = c->nodes[target]->starts;
    c->drop[PH_FRAME_MOVE_REPLIES] = 1;
    (void)fc_pin(c, source, "c-1", target ? "n2" : "n1");
    fc_run(c, 100);
    assert_int_equal(c->drop[PH_FRAME_MOVE_REPLIES], 0);
    fc_kill(c, source, true);
    fc_run(c, 10000);
    assert_int_equal(primary_of(c), target);
    assert_state_begins(c, "work");
    assert_int_equal(c->nodes[target]->starts, starts);
    fc_destroy(c);
}

/* The last state before the death of the primary arrives while the replica stands by for a move. */
static void replica_that_stands_by_takes_streamed_states(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, WARM "migration=hot", 1);
    unsigned source = primary_of(c), target = replica_of(c);
    fc_run(c, 2000);
    set_state(c, "work");
    c->drop[PH_FRAME_MOVE_REPLIES] = 1;
    c->pipes[target][source].stream_ms = 1200; /* the source still counts on the replica */
    (void)fc_pin(c, source, "c-1", target ? "n2" : "n1");
    fc_run(c, 1100);
    fc_kill(c, source, true);
    fc_run(c, 10000);
    assert_state_begins(c, "work");
    fc_destroy(c);
}

/* An active replica has ended for a standby instance, which still waits for its alter hook. */
static void standby_without_an_instance_becomes_no_replica(void **state)
{
    (void)state;
    struct fake_cluster *c =
        fc_create_settled(2, "redundancy=replica migration=hot hot.child_timeout=1s");
    fc_start_many(c, 1, "shutdown=500ms");
    unsigned source = primary_of(c), target = 1 - source;
    struct fake_hub *hub = fc_hub(c, target);
    assert_int_equal(fc_wait(c, fake_hook_add(hub, "child_data_alter", "slow", 0, 5000), 100), 0);
    c->nodes[target]->hangs = true;
    (void)fc_pin(c, source, "c-1", target ? "n2" : "n1");
    fc_run(c, 2000);
    assert_int_equal(fake_count_records(fc_hub(c, source), "move_aborted"), 1);
    assert_non_null(fake_child(hub, "c-1"));
    assert_false(ph_child_is_replica(fake_child(hub, "c-1")));
    fc_destroy(c);
}

/* It goes as soon as the link has room, not with the next interval. */
static void state_waits_for_a_full_link(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, PASSIVE "replica.stream=10s", 1);
    struct fc_pipe *pipe = &c->pipes[primary_of(c)][replica_of(c)];
    set_state(c, "work");
    pipe->full = true;
    fc_run(c, 11000);
    pipe->full = false;
    fc_run(c, 200);
    fc_kill(c, primary_of(c), false);
    fc_settle(c);
    assert_state_begins(c, "work n");
    fc_destroy(c);
}

/* Some children lose both instances. */
static void two_losses_at_once_leave_enough_replicas(void **state)
{
    (void)state;
    struct fake_cluster *c = create(5, PASSIVE, 200);
    fc_kill(c, 1, true);
    fc_kill(c, 3, false);
    fc_settle(c);
    fc_assert_copies(c, 200, 2, false);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* A save that fails, or is too large, is told once, and the replica keeps the last good state. */
static void failed_stream_leaves_the_last_good_state(void **state)
{
    static const char *const reasons[] = {"out of paper", "its state is larger than 4 MiB"};
    (void)state;
    for (unsigned large = 0; large < 2; large++) {
        struct fake_cluster *c = create(2, WARM, 1);
        unsigned primary = primary_of(c);
        set_state(c, "old");
        fc_run(c, 1010);
        set_state(c, "new");
        c->nodes[primary]->save_fails = large ? NULL : reasons[0];
        c->ballast = large ? PH_STREAM_BYTES_MAX : 0;
        fc_run(c, 3010);
        assert_int_equal(fake_count_records(fc_hub(c, primary), "stream_failed"), 1);
        assert_string_equal(fake_last(fc_hub(c, primary), "stream_failed", "c-1")->text,
                            reasons[large]);
        c->ballast = 0;
        fc_kill(c, primary, false);
        fc_settle(c);
        assert_state_begins(c, "old n");
        fc_destroy(c);
    }
}

/* The next save that succeeds reaches the replica, and the failure after it is told again. */
static void stream_goes_on_after_a_failure(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, WARM, 1);
    unsigned primary = primary_of(c);
    set_state(c, "new");
    for (unsigned round = 0; round < 3; round++) {
        c->nodes[primary]->save_fails = round == 1 ? NULL : "out of paper";
        fc_run(c, 1010);
    }
    assert_int_equal(fake_count_records(fc_hub(c, primary), "stream_failed"), 2);
    fc_kill(c, primary, false);
    fc_settle(c);
    assert_state_begins(c, "new n");
    fc_destroy(c);
}

/* The replica is still starting, so it cannot go on as the primary. */
static void messages_wait_for_a_promotion_that_restarts(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, PASSIVE, 1);
    unsigned primary = primary_of(c), heir = replica_of(c);
    c->nodes[heir]->slow = true;
    fc_crash(c, heir, "c-1");
    fc_run(c, 1000);
    c->nodes[heir]->slow = false;
    c->nodes[heir]->lingers = true;
    fc_kill(c, primary, false);
    fc_run(c, 100);
    fc_send(c, heir, "c-1", "hello");
    fc_run(c, 100);
    c->nodes[heir]->lingers = false;
    fc_run(c, 6000); /* it is killed */
    assert_int_equal(fc_heard(c, "c-1", "hello"), 1);
    fc_destroy(c);
}

/* It could wait for ever behind messages, or behind the states of others. */
static void state_joins_a_link_that_stays_behind(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, WARM, 1);
    c->pipes[primary_of(c)][replica_of(c)].behind = true;
    uint64_t before = c->sent[PH_FRAME_STATE];
    fc_run(c, 9900);
    assert_int_equal(c->sent[PH_FRAME_STATE], before);
    fc_run(c, 10000);
    assert_int_equal(c->sent[PH_FRAME_STATE], before + 1);
    fc_destroy(c);
}

/* An idle primary repeats its state after 1, 2, 4, 8 and 16 intervals, not after each. */
static void state_for_a_cold_replica_is_repeated_ever_more_seldom(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, WARM);
    c->drop[PH_FRAME_STATE] = UINT_MAX;
    struct ph_op *start = fake_start(fc_hub(c, 0), "c-1", "args=module");
    assert_int_equal(fc_wait(c, start, 20000), 1);
    assert_in_range(c->nodes[primary_of(c)]->snapshots, 5, 8);
    c->drop[PH_FRAME_STATE] = 0;
    assert_int_equal(fc_wait(c, start, 20000), 0);
    fc_destroy(c);
}

/* The primary is killed before it has saved its state. */
static void move_without_a_state_uses_the_streamed_one(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, WARM, 1);
    set_state(c, "old");
    fc_run(c, 1010);
    c->nodes[primary_of(c)]->busy = true;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", replica_of(c) ? "n2" : "n1"), 10000), 0);
    assert_state_begins(c, "old n");
    fc_destroy(c);
}

/* Once, and only when the primary runs again. A crash of the primary is no reason. */
static void restart_renews_the_replicas(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, WARM "replica.factor=3", 1);
    unsigned primary = primary_of(c);
    uint64_t starts = fc_starts(c);
    c->nodes[primary]->slow = true;
    (void)fake_restart(fc_hub(c, replica_of(c)), "c-1");
    fc_run(c, 1000);
    assert_int_equal(fc_starts(c), starts + 1);
    c->nodes[primary]->slow = false;
    for (unsigned crashes = 1; crashes <= 2; crashes++) {
        fc_crash(c, primary, "c-1");
        fc_run(c, 1000);
        fc_settle(c);
        assert_int_equal(fc_starts(c), starts + 3 + crashes);
    }
    fc_assert_copies(c, 1, 3, false);
    fc_destroy(c);
}

/* Nor is a configuration that changes only how the child is kept. */
static void update_and_crash_spare_the_replica(void **state)
{
    (void)state;
    const struct ph_start_options reload = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    struct fake_cluster *c = fc_create_settled(2, PASSIVE);
    fc_start_many(c, 1, "configured=yes");
    uint64_t starts = fc_starts(c);
    (void)fake_start_with(fc_hub(c, 0), "c-1", "configured=yes max_restarts=7", reload);
    fc_run(c, 1000);
    fc_crash(c, primary_of(c), "c-1");
    fc_run(c, 1000);
    fc_settle(c);
    assert_int_equal(ph_child_spec_rcu(fake_child(fc_hub(c, replica_of(c)), "c-1"))->max_restarts,
                     7);
    assert_int_equal(fc_starts(c), starts + 1);
    fc_destroy(c);
}

/* Asked for on the primary's node, the replica's, or a third one; also while the old replica is
 * still reported as running. */
static void replacement_waits_for_the_replicas(void **state)
{
    (void)state;
    for (unsigned asker = 0; asker < 3; asker++) {
        struct fake_cluster *c = create(3, PASSIVE, 1);
        unsigned slow = replica_of(c);
        c->nodes[slow]->slow = true;
        for (unsigned node = 0; node < 3; node++)
            c->pipes[slow][node].stream_ms = 100;
        struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
        struct ph_op *start = fake_start_with(fc_hub(c, asker), "c-1", "args=2", replace);
        assert_int_equal(fc_wait(c, start, 1000), 1);
        c->nodes[slow]->slow = false;
        fc_crash(c, slow, "c-1");
        assert_int_equal(fc_wait(c, start, 5000), 0);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(start_and_stop_wait_for_the_replicas),
        cmocka_unit_test(passive_replica_is_promoted_in_place),
        cmocka_unit_test(messages_reach_only_the_primary),
        cmocka_unit_test(active_replicas_are_never_disturbed),
        cmocka_unit_test(one_instance_is_active_after_every_change),
        cmocka_unit_test(each_side_of_a_split_has_one_active),
        cmocka_unit_test(crash_loses_at_most_one_interval),
        cmocka_unit_test(restarted_primary_has_the_streamed_state),
        cmocka_unit_test(new_replica_gets_the_state_at_once),
        cmocka_unit_test(replaced_child_gets_no_streamed_state),
        cmocka_unit_test(move_promotes_the_replica_of_the_target),
        cmocka_unit_test(replicas_stand_on_different_labels),
        cmocka_unit_test(move_waits_for_a_starting_replica_only_so_long),
        cmocka_unit_test(replicas_follow_the_guided_preference),
        cmocka_unit_test(drained_node_has_no_replicas),
        cmocka_unit_test(drain_spares_the_replica_while_no_primary_runs),
        cmocka_unit_test(replica_that_fails_is_replaced),
        cmocka_unit_test(replicas_follow_hub_set),
        cmocka_unit_test(job_has_no_replicas),
        cmocka_unit_test(strategies_are_refused_beside_an_older_member),
        cmocka_unit_test(own_redundancy_sets_the_copies),
        cmocka_unit_test(move_that_is_put_off_spares_the_replica),
        cmocka_unit_test(replica_outlives_the_source_of_a_move),
        cmocka_unit_test(replica_that_stands_by_takes_streamed_states),
        cmocka_unit_test(standby_without_an_instance_becomes_no_replica),
        cmocka_unit_test(move_waits_for_a_missing_replica_only_so_long),
        cmocka_unit_test(state_waits_for_a_full_link),
        cmocka_unit_test(state_joins_a_link_that_stays_behind),
        cmocka_unit_test(two_losses_at_once_leave_enough_replicas),
        cmocka_unit_test(failed_stream_leaves_the_last_good_state),
        cmocka_unit_test(stream_goes_on_after_a_failure),
        cmocka_unit_test(messages_wait_for_a_promotion_that_restarts),
        cmocka_unit_test(state_for_a_cold_replica_is_repeated_ever_more_seldom),
        cmocka_unit_test(move_without_a_state_uses_the_streamed_one),
        cmocka_unit_test(restart_renews_the_replicas),
        cmocka_unit_test(update_and_crash_spare_the_replica),
        cmocka_unit_test(replacement_waits_for_the_replicas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
