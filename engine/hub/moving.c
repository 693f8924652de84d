/* The transitions of a child that moves to or from another node. The table in supervisor.c says
 * when each one applies. */
#include "engine/hub/moving.h"

#include "engine/base/block_hashes.h"
#include "engine/hub/role.h"
#include "engine/spec/spec.h"

void ph_super_stand_by(struct ph_child *child)
{
    ph_super_record_of(child)->standby = true;
}

bool ph_super_was_failed(const struct ph_child *child)
{
    return child->supervision && child->supervision->was_failed && !child->supervision->stop_waits;
}

void ph_super_start_on_return(struct ph_child *child)
{
    if (!ph_super_was_failed(child))
        return;
    child->supervision->was_failed = false;
    ph_super_count_anew(child->supervision);
}

void ph_moving_activate(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_text *state = call->saved->length ? call->saved : &child->supervision->unused;
    child->supervision->standby = false;
    atomic_store_explicit(&child->epoch, ++hub->last_epoch, memory_order_relaxed);
    ph_child_order(child,
                   (struct ph_order){.type = PH_ORDER_ACTIVATE, .text = ph_text_take(state)});
}

void ph_moving_from_running(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    child->cause = call->cause;
    supervision->saving = true;
    supervision->killed = supervision->unloading = false;
    supervision->hot = call->hot;
    supervision->running_since_ms = atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    ph_super_set_state(hub, child, PH_STATE_MOVING);
    if (call->copy_from)
        ph_child_order(child, (struct ph_order){.type = PH_ORDER_COPY,
                                                .forced = call->forced,
                                                .copy_from = call->copy_from,
                                                .text = ph_text_take(call->room)});
    else
        ph_child_order(child, (struct ph_order){.type = PH_ORDER_SAVE, .forced = call->forced});
    if (!call->hot)
        ph_super_give_grace(hub, child);
}

void ph_super_cancel_save(struct ph_child *child)
{
    if (ph_moving_is_saving(child))
        ph_child_order(child, (struct ph_order){.type = PH_ORDER_CANCEL_SAVE});
}

void ph_super_force_save(struct ph_child *child)
{
    if (ph_moving_is_saving(child))
        ph_child_order(child, (struct ph_order){.type = PH_ORDER_FORCE_SAVE});
}

void ph_moving_from_starting(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    if (call->yields)
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_ESUPERSEDED,
                        "it gives way to an instance on another node");
    ph_super_record_of(child)->unready = true;
    child->supervision->came_up = false;
    if (child->supervision->retrying)
        ph_super_count_anew(child->supervision);
    ph_moving_from_running(hub, child, call);
}

void ph_moving_up(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)hub;
    (void)call;
    ph_super_record_of(child)->came_up = true;
}

static void unload(struct ph_child *child)
{
    child->supervision->saving = child->supervision->unloading = true;
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_UNLOAD});
}

/* The move needs the deadline for itself. */
static void put_retry_aside(struct ph_supervision *supervision)
{
    bool planned = ph_wheel_is_armed(&supervision->deadline.timer);
    supervision->was_failed = true;
    supervision->retry_at_ms = planned ? supervision->deadline.timer.deadline_ms : PH_NEVER;
}

/* Moves a child without an instance, with the state that its next instance would have loaded. */
void ph_moving_from_idle(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_text state = ph_text_take(&ph_super_record_of(child)->unused);
    struct ph_block_hashes none = {0};
    child->supervision->saving = child->supervision->unloading = false;
    child->supervision->waits_again = true;
    if (ph_child_state(child) == PH_STATE_FAILED)
        put_retry_aside(child->supervision);
    child->cause = call->cause;
    ph_super_clear_deadline(hub, child);
    ph_super_set_state(hub, child, PH_STATE_MOVING);
    if (!state.data && ph_child_kind(child)->keeps_state) {
        unload(child);
        return;
    }
    hub->watch->saved(hub, child, &state, &none);
    ph_block_hashes_fini(&none);
    ph_text_fini(&state);
}

void ph_moving_down(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_text nothing = PH_TEXT_INIT;
    struct ph_block_hashes none = {0};
    struct ph_supervision *supervision = ph_super_record_of(child);
    bool by_itself = !call->saved || !call->saved->data;
    ph_super_note_end(hub, child);
    ph_super_clear_deadline(hub, child);
    if (by_itself && !supervision->unloading && ph_child_takes_calls(child))
        hub->watch->unsaved(hub, child, supervision->killed);
    if (by_itself && ph_child_kind(child)->keeps_state && !supervision->unloading) {
        unload(child); /* the instance had ended before it could be saved */
        return;
    }
    supervision->saving = supervision->unloading = false;
    if (ph_super_is_blank(supervision)) /* the next child gets it while it is in the cache */
        ph_super_maybe_forget(child);
    hub->watch->saved(hub, child, call->saved ? call->saved : &nothing,
                      call->hashes ? call->hashes : &none);
    ph_block_hashes_fini(&none); /* a patch makes the hashes that the report lacks */
}

/* The state is saved, and the instance was told to end. It gets as much time for that as in any
 * other stop. */
void ph_moving_ending(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)call;
    if (!ph_moving_is_saving(child))
        return;
    if (!child->supervision->hot) {
        ph_moving_asks_time(
            hub, child, &(struct ph_super_call){.more_ms = ph_child_spec_rcu(child)->shutdown_ms});
        return;
    }
    ph_super_give_grace(hub, child);
    hub->watch->ending(hub, child, child->supervision->grace_ms + PH_KILL_WAIT_MS);
}

/* It never gets less time than it had, and none after the kill. */
void ph_moving_asks_time(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_supervision *supervision = child->supervision;
    uint64_t until_ms = hub->now_ms + call->more_ms;
    if (!supervision || supervision->killed)
        return;
    bool ends = ph_wheel_is_armed(&supervision->deadline.timer); /* a hot save is never killed */
    if (ends && until_ms > supervision->deadline.timer.deadline_ms) {
        supervision->grace_ms += until_ms - supervision->deadline.timer.deadline_ms;
        ph_super_set_deadline(hub, child, call->more_ms);
    }
    if (ph_child_state(child) == PH_STATE_MOVING && supervision->hot && supervision->saving)
        hub->watch->ending(hub, child, call->more_ms + (ends ? PH_KILL_WAIT_MS : 0));
}

void ph_moving_deadline(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    (void)call;
    if (!ph_moving_is_saving(child) || child->supervision->killed)
        return;
    ph_super_kill_late(hub, child);
}

/* Fails the starts that came along with a child that has no instance yet. Only once, since later
 * it is stops that wait. */
static void fail_starts_once(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    if (!supervision->stop_waits)
        ph_super_fail_starts(hub, child);
    supervision->stop_waits = true;
}

void ph_moving_moved(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    if (call->unwanted)
        fail_starts_once(hub, child);
    else if (call->placed && !ph_super_record_of(child)->stop_waits) /* the asker waits on */
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_ESTOPPING, "it begins on another node");
    else if (call->kept && !ph_super_record_of(child)->stop_waits &&
             !ph_spec_is_patient(ph_child_spec_rcu(child)))
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_ESTOPPING,
                        "its node is being emptied, and no other one can run it");
    if (call->ends_here)
        ph_hub_record_key(hub, "child_stopped", child->id, child->cause, "during a move");
    ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, NULL);
    if (call->ends_here)
        ph_super_retire_as(hub, child, PH_CHILD_STOPPED);
    else
        ph_super_retire(hub, child);
}

/* Stops a child that is being moved. After its state was sent, the other node decides about it, and
 * also gets the stop. */
void ph_moving_stop(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    if (ph_moving_is_saving(child)) {
        ph_super_begin_stop(hub, child, call, false);
    } else {
        fail_starts_once(hub, child);
        ph_super_await(child, call);
    }
    if (ph_child_state(child) == PH_STATE_MOVING && hub->stopping && hub->fenced)
        ph_moving_moved(hub, child, call); /* the other node will not answer any more */
}

void ph_moving_return(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    supervision->stop_waits = supervision->unready = supervision->was_failed = false;
    if (call->stays_failed) {
        if (call->saved->data)
            supervision->unused = ph_text_take(call->saved);
        ph_restart_stay_failed(hub, child);
        return;
    }
    supervision->resumes = !supervision->restarting && !supervision->next_ms;
    if (call->may_wait && supervision->planned && supervision->restart_ms > hub->now_ms &&
        !hub->fenced) {
        ph_super_set_state(hub, child, PH_STATE_BACKOFF); /* for the rest of its delay */
        ph_super_set_deadline(hub, child, supervision->restart_ms - hub->now_ms);
        return;
    }
    ph_super_relaunch(hub, child);
}
