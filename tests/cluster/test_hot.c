#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"

enum { SHOWN_FIELDS = 8 }; /* id, from, to, phase, mode, bytes, age, error */

static int set_up(void **state)
{
    *state = fc_create_settled(3, "migration=hot");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static const struct fc_kid *kid_of(const struct fake_cluster *c, unsigned node, const char *id)
{
    const struct ph_child *child =
        ph_registry_find_rcu(c->nodes[node]->fake.hub.registry, id, strlen(id));
    return child ? ph_child_tail(child) : NULL;
}

/* How a node shows the move of a child: "FROM TO PHASE MODE[, ERROR]", of its newest one. */
static void assert_shown(struct fake_cluster *c, unsigned node, const char *id, const char *wanted)
{
    struct ph_text rows = PH_TEXT_INIT;
    char shown[256] = "";
    const char *field[SHOWN_FIELDS];
    ph_moves_inspect(&fc_hub(c, node)->hub, &rows);
    char *rest = rows.data, *row;
    bool ended = true; /* those under way are listed first */
    while (ended && (row = strsep(&rest, "\x1e")) && *row) {
        for (unsigned i = 0; i < SHOWN_FIELDS; i++)
            field[i] = strsep(&row, "\x1f");
        if (strcmp(field[0], id) != 0)
            continue;
        ended = strcmp(field[3], "done") == 0 || strcmp(field[3], "failed") == 0;
        snprintf(shown, sizeof shown, "%s %s %s %s%s%s", field[1], field[2], field[3], field[4],
                 *field[7] ? ", " : "", field[7]);
    }
    assert_string_equal(shown, wanted);
    ph_text_fini(&rows);
}

/* ---- Start before stop ----------------------------------------------------------------------- */

/* The child runs where it is, and answers, until its new node has an instance that stands by. */
static void source_works_until_the_target_stands_by(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    enum ph_state shown;
    fc_start_one(c, id);
    c->nodes[2]->slow = true;
    struct ph_op *move = fc_pin(c, 1, id, "n3");
    fc_run(c, 500);
    assert_true(kid_of(c, 2, id)->standby);
    assert_int_equal(fc_where(c, id), 0);
    assert_int_equal(fc_listed(c, 1, id, &shown), 0);
    assert_int_equal(shown, PH_STATE_RUNNING);
    struct ph_op *call = fc_call(c, 2, id, "who"); /* from the node where it stands by */
    assert_int_equal(fc_wait(c, call, 100), 0);
    assert_string_equal(ph_op_result(call)->reply, "who of n1");
    assert_int_equal(fake_code(move), 1);
    c->nodes[2]->slow = false;
    fc_settle(c); /* it is called off, and tried again */
    assert_int_equal(fc_wait(c, move, 30000), 0);
    assert_string_equal(fc_state(c, id), "born n1 n3");
    assert_int_equal(c->nodes[2]->prepares, 2);
    assert_int_equal(c->doubled, 0);
    fc_assert_at_rest(c);
}

/* Operators see both sides of a move: what it waits for, and that it is hot. */
static void moves_are_shown_with_phase_and_mode(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_cluster *cluster = fc_hub(c, 2)->hub.cluster;
    const uint64_t others = UINT64_C(1) << 40; /* bytes of other states: no room for its own */
    char id[16];
    fc_start_one(c, id);
    c->nodes[2]->slow = true;
    struct ph_op *move = fc_pin(c, 1, id, "n3");
    fc_run(c, 500);
    assert_shown(c, 0, id, "n1 n3 preparing hot");
    assert_shown(c, 2, id, "n1 n3 preparing hot");
    c->nodes[2]->slow = false;
    fc_run(c, 10000); /* it is called off, and tried again */
    assert_int_equal(fc_wait(c, move, 30000), 0);
    fc_settle(c);
    assert_shown(c, 0, id, "n1 n3 done hot");
    move = fc_pin(c, 1, id, "n1");
    for (unsigned ms = 0; ms < 1000 && !cluster->moves.out; ms++)
        fc_run(c, 1);
    cluster->moves.bytes += others;
    fc_run(c, 500);
    assert_shown(c, 2, id, "n3 n1 standby hot"); /* it waits for its turn */
    assert_shown(c, 0, id, "n3 n1 standby hot");
    cluster->moves.bytes -= others;
    assert_int_equal(fc_wait(c, move, 5000), 0);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 1, id, "n2", PH_MOVE_COLD), 5000), 0);
    fc_settle(c);
    assert_shown(c, 1, id, "n1 n2 done cold");
    fc_assert_at_rest(c);
}

/* A child that does not give its state in time is not killed: its move is called off, operators see
 * why, and it goes on with its state when it has given it. */
static void late_state_stays_where_it_is(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    char id[16];
    fc_start_one(c, id);
    c->nodes[0]->busy = true;
    struct ph_op *move = fc_pin(c, 1, id, "n3");
    fc_run(c, hub->options.hot_state_timeout_ms - 500);
    assert_shown(c, 0, id, "n1 n3 saving hot");
    fc_run(c, 1000);
    assert_shown(c, 0, id,
                 "n1 n3 saving hot, called off: it was not saved within hot.state_timeout");
    c->nodes[0]->busy = false;
    ph_child_order(ph_registry_find_rcu(hub->registry, id, strlen(id)),
                   (struct ph_order){.type = PH_ORDER_SAVE});
    fc_run(c, 100);
    assert_int_equal(fc_where(c, id), 0);
    assert_shown(c, 0, id, "n1 n3 failed hot, it was not saved in time");
    assert_string_equal(fc_state(c, id), "born n1 n1");
    assert_int_equal(fc_wait(c, move, 5000), 0);
    assert_string_equal(fc_state(c, id), "born n1 n1 n3");
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    fc_assert_at_rest(c);
}

/* Each such attempt restarts the child, so the pauses grow: 2, 8 and 32 s. The attempts get longer,
 * too; with pauses of 2 s a fourth one would still end within that time. */
static void move_that_is_always_late_backs_off(void **state)
{
    struct fake_cluster *c = *state;
    struct fake_hub *source = fc_hub(c, 0);
    char id[16];
    fc_start_one(c, id);
    fc_pin(c, 1, id, "n3");
    for (unsigned second = 0; second < 80; second++) {
        c->nodes[0]->busy = true;
        fc_run(c, 1000);
        c->nodes[0]->busy = false;
        if (fake_count_records(source, "move_late") > fake_count_records(source, "move_aborted"))
            ph_child_order(fake_child(source, id), (struct ph_order){.type = PH_ORDER_SAVE});
    }
    assert_int_equal(fake_count_records(source, "move_aborted"), 3);
}

/* What the target cannot make leaves it where it is: it was never stopped. */
static void target_that_cannot_make_it_changes_nothing(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    size_t starts = c->nodes[0]->starts;
    c->nodes[2]->fails = id;
    struct ph_op *move = fc_pin(c, 0, id, "n3");
    assert_int_equal(fc_wait(c, move, 1000), PH_EFAILED);
    assert_int_equal(fc_where(c, id), 0);
    assert_string_equal(fc_state(c, id), "born n1");
    assert_int_equal(c->nodes[0]->starts, starts);
    assert_non_null(strstr(fake_last(fc_hub(c, 0), "move_aborted", id)->text, "no such program"));
    c->nodes[2]->fails = NULL;
    fc_run(c, 5000);
    assert_string_equal(fc_state(c, id), "born n1 n3");
    fc_settle(c);
    fc_assert_at_rest(c);
}

/* migrate says how, whatever the hub does otherwise. */
static void mode_of_a_migrate_wins_over_the_hubs(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 1, id, "n3", PH_MOVE_COLD), 5000), 0);
    assert_int_equal(c->nodes[2]->prepares, 0);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 1, id, "n2", PH_MOVE_ANY), 5000), 0);
    assert_int_equal(c->nodes[1]->prepares, 1);
    assert_string_equal(fc_state(c, id), "born n1 n3 n2");
    struct fake_cluster *cold = fc_create_settled(3, "");
    fc_start_one(cold, id);
    assert_int_equal(fc_wait(cold, fc_pin_mode(cold, 1, id, "n3", PH_MOVE_HOT), 5000), 0);
    assert_int_equal(cold->nodes[2]->prepares, 1);
    assert_string_equal(fc_state(cold, id), "born n1 n3");
    fc_destroy(cold);
}

/* Without handover the new instance begins anew; the old one is stopped all the same. */
static void without_handover_it_begins_anew_and_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migration=hot hot.handover=false");
    char id[16];
    fc_start_one(c, id);
    fc_pin(c, 1, id, "n3");
    while (!kid_of(c, 2, id) || !kid_of(c, 2, id)->standby)
        fc_run(c, 1);
    c->nodes[2]->fails = id; /* when it is to go to work: then nothing has changed */
    fc_run(c, 50);
    assert_string_equal(fc_state(c, id), "born n1 n1");
    c->nodes[2]->fails = NULL;
    fc_run(c, 5000);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 2);
    assert_string_equal(fc_state(c, id), "born n3");
    assert_int_equal(c->doubled, 0);
    fc_assert_at_rest(c);
    fc_destroy(c);
}

/* ---- What crosses a move --------------------------------------------------------------------- */

/* A stop that comes while the target makes or has its instance: nothing is left on either side. */
static void stop_ends_both_sides(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    for (unsigned delay = 1; delay < 12; delay++) {
        fc_start_one(c, id);
        fc_pin(c, 1, id, "n3");
        fc_run(c, delay);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, delay % 3), id), 10000), 0);
        fc_settle(c);
        assert_int_equal(fc_where(c, id), FC_NOWHERE);
        assert_null(kid_of(c, 2, id));
        fc_assert_at_rest(c);
    }
}

/* A stop does not wait for a target that makes its instance, whoever asks for it. */
static void stop_does_not_wait_for_a_slow_target(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    c->nodes[2]->slow = true;
    for (unsigned asked = 0; asked < 3; asked++) {
        fc_start_one(c, id);
        fc_pin(c, 1, id, "n3");
        fc_run(c, 100);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, asked), id), 100), 0);
        assert_int_equal(fc_where(c, id), FC_NOWHERE);
    }
}

/* An instance that ends by itself while another one stands by for it is restarted where it is; the
 * move is called off, and succeeds later. */
static void restart_calls_the_move_off(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    c->nodes[2]->slow = true;
    fc_pin(c, 1, id, "n3");
    fc_run(c, 100);
    assert_true(kid_of(c, 2, id)->standby);
    struct ph_op *restart = fake_restart(fc_hub(c, 0), id);
    assert_int_equal(fc_wait(c, restart, 1000), 0);
    assert_int_equal(fc_where(c, id), 0);
    c->nodes[2]->slow = false;
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 2);
    assert_int_equal(c->doubled, 0);
    fc_assert_at_rest(c);
}

/* The source dies while the target stands by: the child is started once, where it belongs. */
static void standby_of_a_dead_source_does_not_run_beside_the_takeover(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    c->nodes[2]->slow = true;
    fc_pin(c, 1, id, "n3");
    fc_run(c, 100);
    assert_true(kid_of(c, 2, id)->standby);
    c->nodes[2]->slow = false;
    fc_kill(c, 0, false);
    fc_settle(c);
    assert_true(fc_where(c, id) > 0);
    assert_int_equal(c->doubled, 0);
    fc_assert_listed_everywhere(c, id);
    fc_assert_at_rest(c);
}

/* The target dies soon after it took over: the source starts the child again with what it gave
 * away; not any more when hot.retention is over. */
static void state_is_kept_for_hot_retention(void **state)
{
    (void)state;
    for (unsigned late = 0; late < 2; late++) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.retention=4s");
        char id[16];
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
        fc_run(c, late ? 5000 : 100);
        fc_kill(c, 1, false);
        fc_settle(c);
        assert_string_equal(fc_state(c, id), late ? "born n1" : "born n1 n1");
        assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.retention.bytes, 0);
        fc_destroy(c);
    }
}

/* A later move outdates the state, also a cold one, and so does a shorter hot.retention. */
static void outdated_state_is_not_restored(void **state)
{
    (void)state;
    for (unsigned cold = 0; cold < 2; cold++) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.retention=1h");
        char id[16];
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
        if (cold) {
            assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n1"), 1000), 0);
            assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, id, "n2", PH_MOVE_COLD), 1000), 0);
        } else {
            assert_int_equal(fc_set(c, 0, "hot.retention=1s\n"), 0);
        }
        fc_run(c, 2000);
        assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.retention.bytes, 0);
        fc_kill(c, 1, false);
        fc_settle(c);
        assert_string_equal(fc_state(c, id), "born n1");
        fc_destroy(c);
    }
}

/* A signal reaches the instance that is being saved. Once that has ended, the refusal says why. */
static void moving_child_takes_signals(void **state)
{
    (void)state;
    for (unsigned saved = 0; saved < 2; saved++) {
        struct fake_cluster *c = fc_create_settled(2, "");
        char id[16];
        fc_start_one(c, id);
        c->nodes[0]->busy = !saved;
        c->nodes[1]->slow = true;
        (void)fc_pin(c, 0, id, "n2");
        fc_run(c, 100);
        fake_assert_state(fc_hub(c, 0), id, PH_STATE_MOVING);
        struct ph_op *signal = fake_signal(fc_hub(c, 0), id, 1);
        assert_int_equal(fc_wait(c, signal, 100), saved ? PH_EREFUSED : 0);
        assert_string_equal(fc_failure(signal), saved ? "is being moved: try again" : "");
        fc_destroy(c);
    }
}

/* A restart on the target throws the state away for good. A crash there does not. */
static void restart_voids_the_kept_state(void **state)
{
    (void)state;
    for (unsigned crash = 0; crash < 2; crash++) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.retention=1h");
        char id[16];
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
        if (crash)
            fc_crash(c, 1, id);
        else
            assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 1000), 0);
        fc_run(c, 1000);
        fc_kill(c, 1, false);
        fc_settle(c);
        assert_string_equal(fc_state(c, id), crash ? "born n1 n1" : "born n1");
        fc_destroy(c);
    }
}

/* Only the placement of the lost target tells of the restart, and it goes when that node returns.
 */
static void restart_voids_the_state_beyond_a_return(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migration=hot hot.retention=1h");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 1000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 1000), 0);
    fc_kill(c, 1, false);
    fc_settle(c);
    fc_begin(c, 1, c->options);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", false), 1000), 0);
    fc_kill(c, 2, false);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1");
    fc_destroy(c);
}

/* The move has discarded the state on purpose, so a takeover does not bring it back. */
static void state_that_is_not_handed_over_is_not_kept(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.handover=false");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1");
    fc_destroy(c);
}

/* The placement of a lost node still tells of a restart from before the move. */
static void earlier_restart_voids_no_state(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migration=hot hot.retention=1h");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, id, "n3", PH_MOVE_COLD), 1000), 0);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 1000), 0);
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n1");
    fc_destroy(c);
}

/* Also those whose moves `migrations` does not list any more. */
static void states_of_a_mass_move_are_all_kept(void **state)
{
    (void)state;
    for (unsigned late = 0; late < 2; late++) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.retention=4s");
        char id[16];
        assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 1000), 0);
        fc_start(c, 0, "w-[1..2500]");
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "w-[1..2500]", "n1"), 1000), 0);
        assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", false), 1000), 0);
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "w-[1..2500]", "n2"), 1000), 0);
        fc_run(c, late ? 4100 : 100);
        fc_kill(c, 1, false);
        fc_settle(c);
        for (unsigned i = 1; i <= 2500; i++) {
            snprintf(id, sizeof id, "w-%u", i);
            assert_string_equal(fc_state(c, id), late ? "born n1" : "born n1 n1");
        }
        fc_destroy(c);
    }
}

/* With hot.confirm=false the source is through when the target has begun with the state; else when
 * it says that the child runs. */
static void confirmation_is_what_the_source_waits_for(void **state)
{
    (void)state;
    for (unsigned confirm = 0; confirm < 2; confirm++) {
        struct fake_cluster *c =
            fc_create_settled(2, confirm ? "migration=hot" : "migration=hot hot.confirm=false");
        char id[16];
        fc_start_one(c, id);
        fc_pin(c, 0, id, "n2");
        while (!kid_of(c, 1, id) || !kid_of(c, 1, id)->standby)
            fc_run(c, 1);
        c->nodes[1]->slow = true; /* it goes to work, and does not say so */
        fc_run(c, 200);
        assert_int_equal(fc_where(c, id), 1);
        assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.out, confirm);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

static const char *id_of(char id[16], unsigned number)
{
    snprintf(id, 16, "s-%u", number);
    return id;
}

/* A child that does not give its state keeps nobody else from leaving with its node: all others are
 * handed over at once, and it goes on where it is. */
static void slow_child_holds_up_no_other(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "s-[1..60]");
    fc_settle(c);
    uint64_t share = fc_local(c, 0);
    char id[16];
    for (unsigned i = 1; fc_where(c, id_of(id, i)) != 0; i++)
        continue;
    c->nodes[0]->lazy = id;
    fc_drain(c, 1, "n1", true);
    fc_run(c, 2000);
    assert_in_range(share, 2, 60);
    assert_int_equal(fc_local(c, 0), 1);
    fc_run(c, 20000);
    assert_int_equal(fc_where(c, id), 0);
    assert_int_equal(fc_starts(c) - c->nodes[1]->prepares - c->nodes[2]->prepares, 60);
}

/* What a node keeps of a child that has moved away is that child's alone: starts, stops and moves
 * of others change nothing. */
static void kept_state_survives_what_others_do(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    fc_start(c, 0, "other-[1..20]");
    fc_wait(c, fc_pin(c, 0, "other-[1..20]", "n2"), 5000);
    fc_wait(c, fake_stop(fc_hub(c, 0), "other-[1..10]"), 5000);
    fc_start(c, 1, "third-[1..20]");
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n1");
    fc_destroy(c);
}

/* A child that was stopped, and is started again, begins anew: what is kept was another one's. */
static void kept_state_ends_with_a_stop(void **state)
{
    (void)state;
    for (unsigned by = 0; by < 2; by++) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot");
        char id[16];
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, by), id), 5000), 0);
        fc_start(c, 1, id);
        fc_settle(c);
        assert_string_equal(fc_state(c, id), "born n1");
        fc_destroy(c);
    }
}

static struct ph_child *child_at(struct fake_cluster *c, unsigned node, const char *id)
{
    return ph_registry_find_rcu(fc_hub(c, node)->hub.registry, id, strlen(id));
}

/* Begins a move of a child that is not saved for long. */
static struct ph_child *begin_saving(struct fake_cluster *c, char id[16])
{
    fc_start_one(c, id);
    c->nodes[0]->busy = true;
    fc_pin(c, 0, id, "n3");
    while (ph_child_state(child_at(c, 0, id)) != PH_STATE_MOVING)
        fc_run(c, 1);
    return child_at(c, 0, id);
}

/* A stop ends also what is being saved for a move, whoever asks for it. */
static void stop_ends_what_is_being_saved(void **state)
{
    (void)state;
    for (unsigned by = 0; by < 3; by++) {
        struct fake_cluster *c = fc_create_settled(3, "migration=hot");
        char id[16];
        begin_saving(c, id);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, by), id), 2000), 0);
        fc_settle(c);
        assert_int_equal(fc_where(c, id), FC_NOWHERE);
        assert_int_equal(fc_local(c, 0), 0);
        fc_destroy(c);
    }
}

/* One that has said its state and does not end is killed like any other that is to end; its state
 * goes on its way also when that takes longer than hot.state_timeout. */
static void saved_child_that_does_not_end_is_killed(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migration=hot hot.state_timeout=1s");
    char id[16];
    struct ph_child *child = begin_saving(c, id);
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_ENDING);
    event->child.child = child;
    event->child.instance = atomic_load(&child->instance);
    fc_post_event(&fc_hub(c, 0)->hub, event);
    fc_run(c, 4000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_killed"), 0);
    c->nodes[0]->busy = false;
    fc_run(c, 1500);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_killed"), 1);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "move_late"), 0);
    fc_destroy(c);
}

/* What stands by is replaced, because another spec is wanted, while the state is on its way: the
 * state is not given to one that is not ready, and comes with the next try. */
static void replaced_standby_takes_no_state(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_pin(c, 0, id, "n3");
    while (!kid_of(c, 2, id) || !kid_of(c, 2, id)->standby)
        fc_run(c, 1);
    c->pipes[0][2].late_ms = 50;
    fc_run(c, 5);
    c->nodes[2]->slow = true; /* the one that is made anew is not ready for long */
    fake_start_with(fc_hub(c, 2), id, "backoff=777",
                    (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE});
    fc_run(c, 100);
    assert_int_not_equal(fc_where(c, id), 2);
    c->nodes[2]->slow = false;
    c->pipes[0][2].late_ms = 0;
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 2);
    assert_int_equal(strncmp(fc_state(c, id), "born n1", 7), 0);
    assert_int_equal(c->doubled, 0);
    fc_assert_at_rest(c);
}

/* A child of n1 begins a hot move, and the frame with its state will be lost. */
static void lose_state_for_n3(struct fake_cluster *c, char id[16])
{
    fc_start_one(c, id);
    fc_pin(c, 0, id, "n3");
    while (!kid_of(c, 2, id) || !kid_of(c, 2, id)->standby)
        fc_run(c, 1);
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
}

/* Without a confirmation the source is through when the target has begun, not when time is up: the
 * state may still be on its way, and somebody else begin without it. */
static void unconfirmed_move_waits_for_the_target_to_begin(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migration=hot hot.confirm=false");
    char id[16];
    lose_state_for_n3(c, id);
    fc_run(c, 4000);
    fc_drain(c, 1, "n2", true); /* everything is looked at again */
    fc_run(c, 4000);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.out, 1);
    fc_run(c, 10000); /* migrate.timeout: it is asked for */
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 2);
    assert_int_equal(strncmp(fc_state(c, id), "born n1", 7), 0);
    fc_destroy(c);
}

/* The state is lost on its way, and a node that was cut off has started the child anew. That is no
 * sign of the move: the source keeps the only state. */
static void instance_on_a_third_node_confirms_no_move(void **state)
{
    (void)state;
    struct fake_cluster *c =
        fc_create_settled(3, "migration=hot hot.confirm=false migrate.timeout=30s");
    char id[16];
    lose_state_for_n3(c, id);
    fc_run(c, 100);
    fc_split(c, 1 << 1);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, id), 1);
    fc_heal(c);
    fc_run(c, 40000);
    fc_settle(c);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_conflict"), 1);
    fc_destroy(c);
}

/* The instance on the target has crashed and begun anew before that node is cut off. */
static void retained_state_gives_way_to_a_restarted_instance(void **state)
{
    struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.retention=1m");
    char id[16];
    (void)state;
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    fc_run(c, 100);
    fc_crash(c, 1, id);
    fc_run(c, 1000);
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_restored"), 1);
    fc_heal(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n2");
    fc_destroy(c);
}

#define HOT_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* Unread calls go with the child and are answered there; those of a move that fails are handled
 * where it stays, once. */
static void unread_calls_are_answered_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migration=hot");
    char id[16];
    fc_start_one(c, id);
    c->nodes[0]->mute = true;
    struct ph_op *call = fc_call(c, 1, id, "a");
    struct ph_op *own = fc_call(c, 0, id, "b");
    fc_run(c, 10);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 5000), 0);
    assert_int_equal(fc_wait(c, call, 100), 0);
    assert_int_equal(fc_wait(c, own, 100), 0);
    assert_string_equal(ph_op_result(call)->reply, "a of n3");
    assert_int_equal(fc_heard(c, id, "a") + fc_heard(c, id, "b"), 2);
    fc_assert_at_rest(c);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        HOT_TEST(source_works_until_the_target_stands_by),
        HOT_TEST(moves_are_shown_with_phase_and_mode),
        HOT_TEST(late_state_stays_where_it_is),
        HOT_TEST(move_that_is_always_late_backs_off),
        HOT_TEST(target_that_cannot_make_it_changes_nothing),
        HOT_TEST(mode_of_a_migrate_wins_over_the_hubs),
        cmocka_unit_test(without_handover_it_begins_anew_and_once),
        HOT_TEST(stop_ends_both_sides),
        HOT_TEST(stop_does_not_wait_for_a_slow_target),
        HOT_TEST(restart_calls_the_move_off),
        HOT_TEST(standby_of_a_dead_source_does_not_run_beside_the_takeover),
        cmocka_unit_test(state_is_kept_for_hot_retention),
        cmocka_unit_test(restart_voids_the_state_beyond_a_return),
        cmocka_unit_test(state_that_is_not_handed_over_is_not_kept),
        cmocka_unit_test(moving_child_takes_signals),
        cmocka_unit_test(earlier_restart_voids_no_state),
        cmocka_unit_test(restart_voids_the_kept_state),
        cmocka_unit_test(outdated_state_is_not_restored),
        cmocka_unit_test(states_of_a_mass_move_are_all_kept),
        cmocka_unit_test(confirmation_is_what_the_source_waits_for),
        HOT_TEST(replaced_standby_takes_no_state),
        cmocka_unit_test(unconfirmed_move_waits_for_the_target_to_begin),
        cmocka_unit_test(retained_state_gives_way_to_a_restarted_instance),
        cmocka_unit_test(instance_on_a_third_node_confirms_no_move),
        HOT_TEST(slow_child_holds_up_no_other),
        cmocka_unit_test(kept_state_survives_what_others_do),
        cmocka_unit_test(kept_state_ends_with_a_stop),
        cmocka_unit_test(stop_ends_what_is_being_saved),
        cmocka_unit_test(saved_child_that_does_not_end_is_killed),
        cmocka_unit_test(unread_calls_are_answered_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
