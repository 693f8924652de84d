/* The states of a child, as a table of functions for each state and event. See supervisor.h for the
 * states. moving.c has most functions for moves, launch.c the actions that all consist of. */
#include "engine/hub/supervisor.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/hub/moving.h"
#include "engine/hub/repeat.h"
#include "engine/hub/role.h"
#include "engine/hub/supervisor_inside.h"
#include "engine/spec/spec.h"

/* ---- The fence: a node without a quorum may not run any child -------------------------------- */

static void active_fence(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    ph_super_begin_stop(hub, child, call, false);
    if (child->supervision->altering)
        return;
    child->supervision->killed = true;
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_KILL});
    ph_super_set_deadline(hub, child, PH_KILL_WAIT_MS);
}

/* A child that only waits to be placed has not begun, so its way to another node is no news. */
static void idle_fence(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    child->cause = call->cause;
    if (!hub->fenced && ph_child_state(child) == PH_STATE_FAILED)
        ph_super_record_stop(hub, child, "it was given up here, and this node is being emptied");
    ph_super_lose_place(hub, child);
}

/* Fences a child that is being moved. If its state was sent, the child may already run on the other
 * node, and nothing of it runs here. So it remains until that node answers or has left the view. */
static void moving_fence(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    if (ph_moving_is_saving(child))
        active_fence(hub, child, call);
    else if (hub->stopping)
        ph_super_lose_place(hub, child);
    else /* the fence also stops those that it needs */
        ph_super_record_of(child)->waits_again = true;
}

static void stopping_fence(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)call;
    if (child->supervision->again) /* requests that wait for its next start get an error */
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_EREFUSED, "this node is partitioned");
    ph_super_set_again(child, false);
    if (child->supervision->killed || child->supervision->altering)
        return;
    child->supervision->killed = true;
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_KILL});
    ph_super_set_deadline(hub, child, PH_KILL_WAIT_MS);
}

/* ---- The table ----------------------------------------------------------------------------- */

static struct ph_exit *exit_of(struct ph_super_call *call)
{
    struct ph_exit *exit = call->exit ? call->exit : ph_alloc(sizeof *exit);
    call->exit = NULL;
    return exit;
}

static void ignore(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)hub;
    (void)child;
    (void)call;
}

static void record_start(struct ph_hub *hub, struct ph_child *child, bool promoted)
{
    uint32_t instance = atomic_load_explicit(&child->instance, memory_order_relaxed);
    if (instance <= 1 && !promoted && !ph_child_is_replica(child)) {
        child->cause = ph_hub_record_key(hub, "child_started", child->id, child->cause, "");
        return;
    }
    bool resumes = child->supervision && child->supervision->resumes;
    const char *type = resumes ? "child_resumed" : "child_restarted";
    char which[32] = "";
    if (instance > 1)
        snprintf(which, sizeof which, "instance %u", instance);
    if (promoted || ph_child_is_replica(child))
        type = promoted ? "replica_promoted" : "replica_started";
    child->cause = ph_hub_record_text(hub, type, child->id, child->cause, which);
}

/* For replica.signal. A program that has just been executed may not catch the signal yet, and would
 * die of it. So at its start only one that says when it is ready gets one. */
static void signal_role(struct ph_hub *hub, struct ph_child *child, bool promoted)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    bool passive = ph_child_role(child) == PH_ROLE_PASSIVE;
    if (!ph_hub_replicates(hub, spec) || ph_child_takes_calls(child) ||
        !(spec->ready_notify || (promoted && ph_super_hears_promotion(hub, child))) ||
        !(hub->options.replica_signal & (passive ? PH_SIGNAL_PASSIVE : PH_SIGNAL_ACTIVE)))
        return;
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_SIGNAL,
                                            .signal_number = passive ? SIGUSR2 : SIGUSR1});
}

/* When its instance is up, or has failed to come up. */
static void count_restart(struct ph_hub *hub, struct ph_child *child)
{
    if (!child->supervision || !child->supervision->restarting)
        return;
    atomic_fetch_add_explicit(&child->restarts, 1, memory_order_relaxed);
    hub->snapshot.restarts++;
}

static void starting_up(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)call;
    struct ph_supervision *supervision = child->supervision;
    bool promoted = supervision && supervision->promoted;
    ph_super_set_state(hub, child, PH_STATE_RUNNING);
    count_restart(hub, child);
    if (supervision) {
        supervision->restarting = supervision->accepted = supervision->promoted = false;
        supervision->restored = supervision->anew = false;
        supervision->was_past = 0;
    }
    if (supervision && supervision->retrying)
        ph_super_end_try(supervision);
    hub->snapshot.starts++;
    record_start(hub, child, promoted);
    if (supervision)
        supervision->resumes = false;
    if (hub->options.redundancy != PH_REDUNDANCY_SINGLE) {
        signal_role(hub, child, promoted);
        hub->watch->awaits_replicas(hub, child);
    }
    ph_super_fire_hook(hub, PH_HOOK_PROCESS_STARTUPS, child, NULL);
    ph_super_fire_hook(hub, child->announced ? PH_HOOK_PID_UPDATE : PH_HOOK_REGISTRY_PID_INSERT,
                       child, NULL);
    child->announced = true;
    ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, NULL);
    hub->watch->up(hub, child);
    ph_super_maybe_forget(child);
}

/* The instance outlives its move, in the state that it has reached. */
static void go_on(struct ph_hub *hub, struct ph_child *child)
{
    ph_super_clear_deadline(hub, child);
    struct ph_supervision *supervision = ph_super_record_of(child);
    uint64_t since_ms = supervision->running_since_ms;
    bool unready = supervision->unready;
    supervision->saving = supervision->unready = false;
    ph_super_set_state(hub, child, unready ? PH_STATE_STARTING : PH_STATE_RUNNING);
    atomic_store_explicit(&child->since_ms, since_ms, memory_order_relaxed); /* its uptime */
    if (unready && supervision->came_up)
        starting_up(hub, child, NULL);
}

static void moving_not_saved(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    if (ph_super_record_of(child)->killed)
        return; /* it cannot go on: its end follows, and it moves without its state */
    go_on(hub, child);
    if (call->exit && call->exit->value == PH_SAVE_DEFERRED)
        hub->watch->deferred(hub, child, call->exit->text);
    else if (call->exit && call->exit->value == PH_SAVE_CROWDED)
        hub->watch->crowded(hub, child);
    else
        hub->watch->not_saved(hub, child, call->exit ? call->exit->text : "");
}

static void moving_copied(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    go_on(hub, child);
    hub->watch->copied(hub, child, call->saved);
}

/* A job that has ended just before the order to save is done, and must not begin again elsewhere.
 */
static void moving_down(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_exit *exit = call->exit;
    if (!exit || !exit->unasked || !ph_moving_is_saving(child) || child->supervision->unloading ||
        ph_restart_is_wanted(ph_child_spec_rcu(child), exit)) {
        ph_moving_down(hub, child, call);
        return;
    }
    exit->unasked = false;
    call->exit = NULL;
    go_on(hub, child);
    hub->watch->not_saved(hub, child, "it has ended by itself");
    ph_super_handle(
        hub, child,
        &(struct ph_super_call){.event = PH_SUPER_DOWN, .exit = exit, .saved = call->saved});
}

/* Keeps a state that the instance could not load, for the next one, here or on another node. */
static void keep_unused(struct ph_child *child, struct ph_text *state)
{
    if (!state || !state->data)
        return;
    ph_super_record_of(child)->unused = ph_text_take(state);
}

static void note_crash(struct ph_hub *hub, struct ph_child *child)
{
    bool kept = ph_super_keeps_state(child);
    hub->watch->crashed(hub, child);
    if (!kept && ph_super_keeps_state(child))
        child->supervision->restored = true;
}

/* The error code of a failed start: "not found" if there is no such module. */
static int code_of(const struct ph_exit *exit)
{
    return exit->how == PH_EXIT_EXEC && exit->value == PH_ENOTFOUND ? PH_ENOTFOUND : PH_EFAILED;
}

/* Is the state gone with an instance that could not load it? A process that ends while it loads is
 * not handed on. */
static bool drops_state(struct ph_hub *hub, const struct ph_child *child,
                        const struct ph_exit *exit)
{
    return exit->unloadable &&
           (exit->how != PH_EXIT_EXEC || hub->watch->arrives(child) ||
            ph_super_begins_anew(child) || !hub->watch->passes_state_on(hub, child));
}

/* The source of a child that arrives still has the state, and so has a replica's primary. */
static void record_unloadable(struct ph_hub *hub, const struct ph_child *child,
                              const struct ph_exit *exit)
{
    struct ph_text why = PH_TEXT_INIT;
    if (hub->watch->arrives(child) || ph_child_is_replica(child))
        return;
    ph_exit_describe(exit, &why);
    ph_hub_record(hub, "state_lost", child->id, child->cause, "it could not start with it: %s",
                  ph_text_str(&why));
    ph_text_fini(&why);
}

/* A first instance that never ran leaves nothing behind, but for one that is to be tried again
 * (`retry=`), or whose start was answered before (`after=`); nor does one whose move fails by that:
 * it goes on where it was. Any other is a failure like all others. */
static void starting_down(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_exit *exit = exit_of(call);
    bool left = hub->watch->stays(hub, child, call->saved && call->saved->data);
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    bool accepted = child->supervision && child->supervision->accepted;
    /* Otherwise it stays wanted. */
    bool asked = !ph_spec_is_patient(spec) && !accepted && !ph_child_is_replica(child);
    bool never_ran =
        asked && !left && exit->how == PH_EXIT_EXEC && hub->watch->never_ran(hub, child);
    if (child->supervision)
        child->supervision->resumes = false;
    count_restart(hub, child);
    bool dropped = left || never_ran ? exit->unloadable : drops_state(hub, child, exit);
    if (dropped && !left)
        record_unloadable(hub, child, exit);
    if (!never_ran && !hub->watch->arrives(child)) {
        keep_unused(child, call->saved);
        if (!dropped && !ph_super_begins_anew(child))
            note_crash(hub, child);
        ph_restart_recover(hub, child, exit, 0);
        return;
    }
    if (ph_restart_hand_on(hub, child, exit, 0)) {
        keep_unused(child, call->saved);
        return;
    }
    struct ph_text why = PH_TEXT_INIT;
    ph_exit_describe(exit, &why);
    ph_hub_record(hub, "start_failed", child->id, child->cause, "%s", ph_text_str(&why));
    ph_super_settle(hub, child, PH_OUTCOME_FAILED, code_of(exit), ph_text_str(&why));
    bool arrives = hub->watch->arrives(child);
    uint8_t was_past = child->supervision ? child->supervision->was_past : 0;
    if (!arrives)
        ph_after_ended(hub, child->id, child->id_length, spec->restart != PH_RESTART_PERMANENT);
    hub->watch->failed_start(hub, child, code_of(exit), ph_text_str(&why));
    ph_text_fini(&why);
    ph_super_publish_exit(hub, child, exit);
    if (!arrives && was_past)
        ph_super_retire_as(hub, child, (enum ph_child_past)was_past);
    else
        ph_super_retire(hub, child);
}

/* After an update the hooks have answered for the wrong spec, and the child may have to wait now,
 * or belong elsewhere: its launch begins again. */
static void starting_altered(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    supervision->altering = false;
    if (supervision->updated) {
        hub->watch->changed(hub, child); /* a try may end without another state */
        ph_super_relaunch(hub, child);
        return;
    }
    if (call->spec) {
        ph_spec_put(supervision->next_spec);
        supervision->next_spec = call->spec;
        call->spec = NULL;
    }
    if (hub->fenced) {
        ph_super_lose_place(hub, child);
        return;
    }
    ph_super_start_instance(hub, child);
    hub->watch->changed(hub, child); /* its epoch has changed, not its state */
}

static void running_down(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    uint64_t since = atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    note_crash(hub, child);
    ph_restart_recover(hub, child, exit_of(call), hub->now_ms - since);
}

static void active_stop(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    ph_super_begin_stop(hub, child, call, false);
}

/* Its rules were changed while it ran, and allow no node. */
static bool is_homeless(struct ph_hub *hub, const struct ph_child *child)
{
    struct ph_text why = PH_TEXT_INIT;
    bool homeless = ph_hub_guides(hub, ph_child_spec_rcu(child)) &&
                    hub->watch->fitting(hub, child, &why) == PH_FITS_NOWHERE;
    ph_text_fini(&why);
    return homeless;
}

static void begin_anew(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    ph_super_record_of(child)->anew = true;
    ph_super_begin_stop(hub, child, call, true);
}

static const char being_moved[] = "is being moved: try again";

static bool is_held_by_move(const struct ph_hub *hub, const struct ph_child *child)
{
    return ph_child_state(child) == PH_STATE_MOVING &&
           (!ph_moving_is_saving(child) || child->supervision->unloading ||
            !hub->watch->saves_in_vain(child));
}

const char *ph_super_why_no_restart(struct ph_hub *hub, const struct ph_child *child)
{
    enum ph_state state = ph_child_state(child);
    if (state == PH_STATE_BACKOFF || state == PH_STATE_FAILED)
        return NULL;
    if (state == PH_STATE_STOPPING && !child->supervision->again)
        return "is being stopped";
    /* The source of a child that arrives still has the state, and may yet call the move off. */
    if (is_held_by_move(hub, child) || hub->watch->arrives(child))
        return being_moved;
    if (state != PH_STATE_STOPPING && is_homeless(hub, child))
        return "no node could start it again: change its on= or not_on=";
    return NULL;
}

static void active_restart(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    const char *why = ph_super_why_no_restart(hub, child);
    if (why)
        ph_super_refuse(hub, child, call, why);
    else
        begin_anew(hub, child, call);
}

/* Starts a child with another spec (if_exists=replace), by stopping its present instance first. */
static void active_start(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    ph_super_begin_stop(hub, child, call, true);
    child->supervision->next_spec = call->spec;
    call->spec = NULL;
}

/* A child that hangs in its save can be restarted and replaced, once its move is called off. */
static void moving_anew(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    if (is_held_by_move(hub, child)) {
        ph_super_refuse(hub, child, call, being_moved);
        return;
    }
    (call->event == PH_SUPER_START ? active_start : active_restart)(hub, child, call);
    if (ph_child_state(child) != PH_STATE_MOVING) /* or it was refused */
        hub->watch->not_saved(hub, child, "it was not saved in time, and begins anew");
}

static void removed(struct ph_hub *hub, struct ph_child *child, const char *how)
{
    ph_super_record_stop(hub, child, how);
    if (ph_child_is_replica(child)) {
        ph_super_retire(hub, child);
        return;
    }
    enum ph_child_past past = ph_past_after_stop(ph_child_spec_rcu(child), ph_child_state(child));
    if (!hub->cluster) /* there the node that writes the stop does it */
        ph_after_ended(hub, child->id, child->id_length, false);
    ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, NULL);
    if (ph_super_next_spec(child)) /* `start ID` must not bring back what was being replaced */
        ph_child_replace_spec(child, ph_spec_get(ph_super_next_spec(child)));
    ph_super_retire_as(hub, child, past);
}

static void idle_stop(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    ph_super_fail_starts(hub, child);
    ph_super_await(child, call);
    child->cause = call->cause;
    removed(hub, child, "");
}

/* A stored state (`fdstore=`) passes to another executable, as in a replacement at rest. */
static bool may_take_state(const struct ph_spec *a, const struct ph_spec *b)
{
    if (a->module || b->module)
        return a->module && b->module && strcmp(a->module, b->module) == 0;
    return strcmp(a->argv[0], b->argv[0]) == 0 ||
           (a->fdstore && b->fdstore && !a->socket && !b->socket);
}

/* The state that a move has brought may be the only copy. It outlasts a restart and other options,
 * with which an operator may want to get the child going. */
static void review_state(struct ph_hub *hub, struct ph_child *child,
                         const struct ph_super_call *call)
{
    struct ph_supervision *supervision = child->supervision;
    const struct ph_spec *has = ph_spec_asked(ph_child_spec_rcu(child));
    bool restarts = call->event == PH_SUPER_RESTART;
    supervision->anew |= restarts;
    if (supervision->restored && (restarts || (call->spec && !ph_spec_equal(call->spec, has)))) {
        ph_text_fini(&supervision->unused);
    } else if (supervision->unused.data && call->spec && !may_take_state(call->spec, has)) {
        ph_hub_record_text(hub, "state_lost", child->id, call->cause, "it has got another program");
        ph_text_fini(&supervision->unused);
    }
}

/* A request starts a child without an instance. Earlier failures do not count any more. */
static void idle_launch(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    ph_super_await(child, call);
    child->cause = call->cause;
    ph_super_count_anew(supervision);
    if (!call->goes_on)
        review_state(hub, child, call);
    if (call->event == PH_SUPER_RESTART && ph_child_spec_rcu(child)->every)
        ph_repeat_begins(hub, child);
    if (call->spec) {
        ph_spec_put(supervision->next_spec);
        supervision->next_spec = call->spec;
        call->spec = NULL;
    }
    ph_super_relaunch(hub, child);
}

static void backoff_deadline(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)call;
    ph_super_relaunch(hub, child);
}

static void failed_deadline(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)call;
    child->supervision->retrying = child->supervision->restarting = true;
    ph_super_relaunch(hub, child);
}

static void stopped(struct ph_hub *hub, struct ph_child *child, const char *how)
{
    if (child->supervision->again && hub->stopping) /* another node starts it, if any */
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_ESTOPPING,
                        hub->cluster ? "its node ends: it starts on another one, if there is any"
                                     : "the hub is stopping");
    if (!child->supervision->again || hub->stopping) {
        removed(hub, child, how);
        return;
    }
    ph_super_set_again(child, true); /* it may have hung */
    child->supervision->again = false;
    ph_super_relaunch(hub, child);
}

static void stopping_down(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    const char *how = call->exit ? call->exit->text : "";
    hub->hanging -= child->supervision->hangs;
    child->supervision->hangs = child->supervision->saving = false;
    ph_super_note_end(hub, child);
    if (ph_restart_end_last_run(hub, child, call))
        return;
    if (call->exit && child->supervision->again)
        ph_super_publish_exit(hub, child, exit_of(call));
    stopped(hub, child, how);
}

static void stopping_altered(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)call;
    child->supervision->altering = false;
    stopped(hub, child, "");
}

static void stopping_deadline(struct ph_hub *hub, struct ph_child *child,
                              struct ph_super_call *call)
{
    (void)call;
    if (child->supervision->killed) {
        hub->hanging += !child->supervision->hangs;
        child->supervision->hangs = true;
        ph_super_set_again(child, child->supervision->again);
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_ETIMEOUT,
                        ph_child_kind(child) == &ph_kind_process
                            ? "does not end although it was killed"
                            : "does not end: its handler is still running");
        hub->watch->changed(hub, child); /* the source of a move may wait for its end */
        return;
    }
    ph_super_kill_late(hub, child);
}

/* Another request waits for the end. If the time after the kill is over already, kills once more,
 * so that this request gets an answer, too. */
static void await_end(struct ph_hub *hub, struct ph_child *child, const struct ph_super_call *call)
{
    struct ph_supervision *supervision = child->supervision;
    ph_super_await(child, call);
    if (!supervision->killed || ph_wheel_is_armed(&supervision->deadline.timer))
        return;
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_KILL});
    ph_super_set_deadline(hub, child, PH_KILL_WAIT_MS);
}

static void stopping_stop(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    if (child->supervision->again)
        ph_super_fail_starts(hub, child);
    ph_super_set_again(child, false);
    await_end(hub, child, call);
}

static void stopping_restart(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    const char *why = ph_super_why_no_restart(hub, child);
    if (why)
        ph_super_refuse(hub, child, call, why);
    else
        await_end(hub, child, call);
}

/* The child will start again anyway, so it starts with this spec. */
static void stopping_start(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_supervision *supervision = child->supervision;
    if (!supervision->again) {
        ph_super_refuse(hub, child, call, "is being stopped");
        return;
    }
    if (call->spec) {
        ph_spec_put(supervision->next_spec);
        supervision->next_spec = call->spec;
        call->spec = NULL;
    }
    await_end(hub, child, call);
}

bool ph_super_ends(const struct ph_child *child)
{
    return ph_child_state(child) == PH_STATE_STOPPING && !child->supervision->again;
}

struct ph_spec *ph_super_next_spec(const struct ph_child *child)
{
    return child->supervision ? child->supervision->next_spec : NULL;
}

bool ph_super_has_next_spec(const struct ph_child *child, const struct ph_spec *spec)
{
    return ph_super_next_spec(child) && ph_spec_equal(ph_super_next_spec(child), spec);
}

bool ph_super_keeps_state(const struct ph_child *child)
{
    return child->supervision && child->supervision->unused.data;
}

bool ph_super_stores_state(const struct ph_child *child)
{
    return ph_child_kind(child)->stores_state && ph_child_kind(child)->stores_state(child);
}

bool ph_super_begins_anew(const struct ph_child *child)
{
    return child->supervision && child->supervision->anew;
}

/* Missing entries are events that cannot happen in that state (DOWN without an instance), or that
 * change nothing (a late UP). */
static const ph_super_transition table[PH_STATES][PH_SUPER_EVENTS] = {
    [PH_STATE_STARTING] =
        {
            [PH_SUPER_START] = active_start,
            [PH_SUPER_UP] = starting_up,
            [PH_SUPER_DOWN] = starting_down,
            [PH_SUPER_STOP] = active_stop,
            [PH_SUPER_RESTART] = active_restart,
            [PH_SUPER_ALTERED] = starting_altered,
            [PH_SUPER_ACTIVATE] = ph_moving_activate,
            [PH_SUPER_MOVE] = ph_moving_from_starting,
            [PH_SUPER_FENCE] = active_fence,
        },
    [PH_STATE_RUNNING] =
        {
            [PH_SUPER_START] = active_start,
            [PH_SUPER_DOWN] = running_down,
            [PH_SUPER_STOP] = active_stop,
            [PH_SUPER_RESTART] = active_restart,
            [PH_SUPER_MOVE] = ph_moving_from_running,
            [PH_SUPER_FENCE] = active_fence,
        },
    [PH_STATE_BACKOFF] =
        {
            [PH_SUPER_START] = idle_launch,
            [PH_SUPER_STOP] = idle_stop,
            [PH_SUPER_RESTART] = idle_launch,
            [PH_SUPER_DEADLINE] = backoff_deadline,
            [PH_SUPER_MOVE] = ph_moving_from_idle,
            [PH_SUPER_FENCE] = idle_fence,
        },
    [PH_STATE_STOPPING] =
        {
            [PH_SUPER_START] = stopping_start,
            [PH_SUPER_DOWN] = stopping_down,
            [PH_SUPER_STOP] = stopping_stop,
            [PH_SUPER_RESTART] = stopping_restart,
            [PH_SUPER_DEADLINE] = stopping_deadline,
            [PH_SUPER_ALTERED] = stopping_altered,
            [PH_SUPER_ASKS_TIME] = ph_moving_asks_time,
            [PH_SUPER_FENCE] = stopping_fence,
        },
    [PH_STATE_MOVING] =
        {
            [PH_SUPER_START] = moving_anew,
            [PH_SUPER_UP] = ph_moving_up,
            [PH_SUPER_DOWN] = moving_down,
            [PH_SUPER_STOP] = ph_moving_stop,
            [PH_SUPER_RESTART] = moving_anew,
            [PH_SUPER_DEADLINE] = ph_moving_deadline,
            [PH_SUPER_ENDING] = ph_moving_ending,
            [PH_SUPER_ASKS_TIME] = ph_moving_asks_time,
            [PH_SUPER_NOT_SAVED] = moving_not_saved,
            [PH_SUPER_COPIED] = moving_copied,
            [PH_SUPER_MOVED] = ph_moving_moved,
            [PH_SUPER_RETURN] = ph_moving_return,
            [PH_SUPER_FENCE] = moving_fence,
        },
    [PH_STATE_FAILED] =
        {
            [PH_SUPER_START] = idle_launch,
            [PH_SUPER_STOP] = idle_stop,
            [PH_SUPER_RESTART] = idle_launch,
            [PH_SUPER_DEADLINE] = failed_deadline,
            [PH_SUPER_MOVE] = ph_moving_from_idle,
            [PH_SUPER_FENCE] = idle_fence,
        },
};

void ph_super_handle(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    enum ph_state state = ph_super_is_tried(child) ? PH_STATE_STARTING : ph_child_state(child);
    ph_super_transition act = table[state][call->event];
    (act ? act : ignore)(hub, child, call);
    ph_free(call->exit);
    if (call->spec)
        ph_spec_put(call->spec);
}

/* First the child, then what it points to. */
void ph_super_prefetch(const struct ph_plain_reports *reports, unsigned at)
{
    enum { FAR = 9, NEAR = 6 };
    if (at + FAR < reports->count) {
        ph_prefetch_bytes(reports->list[at + FAR].state.data, PH_CACHE_LINE);
        ph_child_prefetch(reports->list[at + FAR].child);
    }
    if (at + NEAR >= reports->count)
        return;
    const struct ph_child *child = reports->list[at + NEAR].child;
    ph_prefetch_bytes(child->supervision, 3 * PH_CACHE_LINE);
    ph_prefetch_bytes(ph_child_entry(child), 2 * PH_CACHE_LINE);
}

void ph_super_deadline(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_supervision *supervision = ph_container_of(timer, struct ph_supervision, deadline);
    struct ph_super_call call = {.event = PH_SUPER_DEADLINE};
    ph_super_handle(hub, supervision->child, &call);
}

void ph_super_update(struct ph_hub *hub, struct ph_child *child, struct ph_spec *spec)
{
    struct ph_spec *has = ph_child_spec_rcu(child);
    if (ph_super_next_spec(child)) {
        ph_spec_put(child->supervision->next_spec);
        child->supervision->next_spec = spec;
        if (!ph_spec_runs_same(ph_spec_asked(has), spec))
            return; /* the instance that is being replaced ends by its own spec */
        ph_spec_get(spec);
    }
    spec = ph_spec_keep_altered(spec, has);
    ph_repeat_changes(hub, child, spec);
    ph_spec_get(has);
    ph_child_update_spec(child, spec);
    ph_restart_follow_edit(hub, child, has);
    ph_spec_put(has);
    if (child->supervision) {
        child->supervision->updated = true;
        ph_after_review(hub, child->supervision);
    }
    /* It may wait for another time or place now. */
    if ((child->supervision && child->supervision->next_ms) || ph_super_is_barred(child))
        ph_super_deadline(hub, &child->supervision->deadline);
}

void ph_super_altered(struct ph_hub *hub, struct ph_child *child, struct ph_spec *spec)
{
    struct ph_super_call call = {.event = PH_SUPER_ALTERED, .spec = spec};
    ph_super_handle(hub, child, &call);
}

/* A child that is being stopped or saved takes signals, too: SIGKILL ends it before `shutdown=`
 * does. While an alter hook runs it has no instance. */
static bool takes_signals(const struct ph_child *child)
{
    enum ph_state state = ph_child_state(child);
    const struct ph_supervision *supervision = child->supervision;
    if (state == PH_STATE_MOVING)
        return supervision && supervision->saving && !supervision->unloading;
    return state == PH_STATE_RUNNING ||
           ((state == PH_STATE_STOPPING || ph_super_is_starting(child)) &&
            !(supervision && supervision->altering));
}

int ph_super_signal(struct ph_child *child, int signal, const char **why)
{
    bool moves = ph_child_state(child) == PH_STATE_MOVING;
    int rc = PH_EREFUSED;
    if (takes_signals(child))
        rc = ph_child_order(child,
                            (struct ph_order){.type = PH_ORDER_SIGNAL, .signal_number = signal});
    *why = rc == 0                 ? ""
           : rc == PH_EUNSUPPORTED ? "a module child takes no signals"
           : moves                 ? being_moved
                                   : "does not run";
    return rc;
}
