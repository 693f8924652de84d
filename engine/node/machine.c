/*
 * The steps of a hub: how an event passes the gate, and which function handles each type.
 */
#include "engine/node/machine.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/adopt.h"
#include "engine/cluster/balancer.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/consent.h"
#include "engine/cluster/directory.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/fence.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/gossip.h"
#include "engine/cluster/moves.h"
#include "engine/cluster/options.h"
#include "engine/cluster/outdated.h"
#include "engine/cluster/replicas.h"
#include "engine/hub/job.h"
#include "engine/hub/locks.h"
#include "engine/hub/role.h"
#include "engine/hub/supervisor.h"
#include "engine/node/configured.h"
#include "engine/node/job_late.h"
#include "engine/node/jobs.h"
#include "engine/spec/spec.h"
#include "engine/strategy/strategy.h"

enum { DEADLINES_PER_STEP = 128, RELEASES_PER_WORK = 128 };

void ph_hub_init(struct ph_hub *hub, const struct ph_hub_setup *setup)
{
    static const struct ph_traits plain = {.weight = 1};
    *hub = (struct ph_hub){
        .node_name = setup->node_name ? setup->node_name : "",
        .traits = setup->traits ? setup->traits : &plain,
        .strategies = ph_strategies_complete(&setup->strategies),
        .child_host.slabs = ph_registry_slabs(setup->registry),
        .child_host.lease.until_ms = UINT64_MAX,
        .options = setup->options,
        .ports = setup->ports,
        .registry = setup->registry,
        .history = setup->history,
        .directory = setup->directory,
        .kind_of = setup->kind_of,
        .post = setup->post,
        .watch = &ph_cluster_watch,
        .child_deadline = ph_super_deadline,
        .now_ms = setup->now_ms,
    };
    memcpy(hub->name, setup->name, strnlen(setup->name, PH_NAME_MAX));
    hub->restart_queue = setup->restart_queue ? setup->restart_queue : &hub->own_queue;
    ph_prng_init(&hub->prng, setup->seed);
    ph_gate_init(&hub->gate);
    ph_after_init(&hub->after);
    ph_hooks_init(&hub->hooks, ph_super_altered);
    ph_wheel_init(&hub->wheel, setup->now_ms);
    ph_jobs_init(&hub->jobs);
    hub->done_last = &hub->done;
    hub->snapshot = (struct ph_status){.nodes = 1, .settled = true};
    hub->last_epoch = setup->clock;
    hub->epoch_offset_ms = setup->clock - setup->now_ms;
    hub->keeps_time = setup->clock != 0;
    if (setup->cluster)
        ph_cluster_create(hub, setup->cluster);
    ph_options_begin(hub);
    ph_recovery_begin(hub);
    ph_hub_show_directory(hub);
}

static bool forget_child(void *arg, struct ph_child *child)
{
    (void)arg;
    ph_super_forget(child);
    return true;
}

static void complete_ops(struct ph_hub *hub)
{
    struct ph_op *op = hub->done;
    hub->done = NULL;
    hub->done_last = &hub->done;
    while (op) {
        struct ph_op *next = op->next;
        char *text = op->finish_text;
        ph_op_complete(op, op->finish_code, text);
        ph_free(text);
        op = next;
    }
}

/* Requests fail when their events are destroyed. */
static void drop_held(struct ph_hub *hub)
{
    for (struct ph_gated *gated; (gated = ph_gate_take_all(&hub->gate));) {
        struct ph_event *event = ph_container_of(gated, struct ph_event, gated);
        if (hub->stopped && event->type == PH_EVENT_START)
            ph_hub_drop_held_start(hub, event);
        ph_event_destroy(event);
    }
}

void ph_hub_fini(struct ph_hub *hub)
{
    /* Timers are linked to each other, so cancelling one would write to a record that is freed. */
    ph_wheel_clear(&hub->wheel);
    drop_held(hub);
    ph_gate_fini(&hub->gate);
    ph_rcu_enter();
    ph_registry_each_rcu(hub->registry, forget_child, NULL);
    ph_rcu_exit();
    ph_hub_jobs_fini(hub);
    ph_past_fini(&hub->past);
    for (struct ph_hook_handler *handler = hub->hooks.handlers; handler; handler = handler->next)
        ph_hub_finish_op(hub, handler->removal, PH_ESTOPPING, "the hub is ending");
    ph_hooks_fini(hub);
    ph_after_fini(&hub->after);
    ph_options_end(hub);
    ph_cluster_destroy(hub);
    ph_hub_finish_op(hub, hub->shutdown, PH_ESTOPPING, "the node is ending");
    complete_ops(hub);
}

void ph_hub_end_batch(struct ph_hub *hub)
{
    ph_cluster_flush(hub);
    complete_ops(hub);
}

/* ---- What each event does ------------------------------------------------------------------ */

static bool is_for_us(const struct ph_hub *hub, const struct ph_event *event)
{
    switch (event->dispatch.members) {
    case PH_MEMBERS_GLOBAL:
    case PH_MEMBERS_LOCAL:
        return true;
    case PH_MEMBERS_EXTERNAL:
        return false;
    case PH_MEMBERS_NODES:
        return !hub->cluster || ph_cluster_is_named(hub, event->dispatch.nodes);
    }
    return true;
}

/* Takes the lock that comes with a dispatch, and answers. */
static void answer_with_lock(struct ph_hub *hub, struct ph_event *event)
{
    const struct ph_lock *lock;
    struct ph_error error = {0};
    int rc = ph_hub_take_lock(hub, event->dispatch.lock, &lock, &error);
    ph_hub_answer(hub, event, rc, rc ? error.text : NULL);
}

static bool goes_to_others(const struct ph_hub *hub, const struct ph_event *event)
{
    return event->dispatch.members != PH_MEMBERS_LOCAL && hub->cluster;
}

/* Tells hooks, other nodes and the caller of a dispatch. */
static __attribute__((noinline)) void announce(struct ph_hub *hub, struct ph_event *event,
                                               const struct ph_record *record)
{
    if (hub->hooks.custom && is_for_us(hub, event))
        ph_hooks_fire_custom(hub, record);
    if (goes_to_others(hub, event))
        ph_cluster_dispatch(hub, event);
    if (event->op)
        ph_op_set_reply(event->op, "passed", 6);
    if (event->dispatch.lock)
        answer_with_lock(hub, event);
    else if (event->op)
        ph_hub_answer(hub, event, 0, NULL);
}

static void on_dispatch(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_record record = {
        .custom = true,
        .priority = event->gated.priority,
        .type = event->dispatch.name,
        .id = "",
        .text = event->dispatch.payload ? event->dispatch.payload : "",
    };
    const struct ph_record_sizes sizes = {
        .type = event->dispatch.name_length,
        .text = event->dispatch.payload ? (uint32_t)strlen(record.text) : 0,
    };
    ph_hub_append_sized(hub, &record, sizes);
    if (hub->hooks.custom || goes_to_others(hub, event) || event->op || event->dispatch.lock)
        announce(hub, event, &record);
}

static void on_child(struct ph_hub *hub, struct ph_event *event)
{
    static const enum ph_super_event events[PH_EVENT_TYPES] = {
        [PH_EVENT_CHILD_UP] = PH_SUPER_UP,
        [PH_EVENT_CHILD_DOWN] = PH_SUPER_DOWN,
        [PH_EVENT_CHILD_NOT_SAVED] = PH_SUPER_NOT_SAVED,
        [PH_EVENT_CHILD_COPIED] = PH_SUPER_COPIED,
        [PH_EVENT_CHILD_ENDING] = PH_SUPER_ENDING,
        [PH_EVENT_CHILD_ASKS_TIME] = PH_SUPER_ASKS_TIME,
    };
    struct ph_child *child = event->child.child;
    if (atomic_load_explicit(&child->instance, memory_order_relaxed) != event->child.instance)
        return;
    struct ph_super_call call = {
        .event = events[event->type],
        .exit = event->child.exit,
        .saved = &event->child.saved,
        .hashes = &event->child.hashes,
        .more_ms = event->child.more_ms,
    };
    event->child.exit = NULL;
    ph_super_handle(hub, child, &call);
}

static void on_ending(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_child *child = event->child.child;
    if (atomic_load_explicit(&child->instance, memory_order_relaxed) == event->child.instance)
        ph_move_has_size(hub, child, event->child.bytes);
    on_child(hub, event);
}

/* For a passive replica that is all of its start. */
static void stands_by(struct ph_hub *hub, struct ph_child *child)
{
    if (ph_child_is_replica(child))
        ph_super_handle(hub, child, &(struct ph_super_call){.event = PH_SUPER_UP});
    else
        ph_cluster_child_prepared(hub, child);
}

static void on_prepared(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_child *child = event->child.child;
    if (atomic_load_explicit(&child->instance, memory_order_relaxed) == event->child.instance)
        stands_by(hub, child);
}

static void on_reports(struct ph_hub *hub, struct ph_event *event)
{
    for (unsigned i = 0; i < event->reports.count; i++) {
        struct ph_plain_report *report = &event->reports.list[i];
        struct ph_child *child = report->child;
        ph_super_prefetch(&event->reports, i);
        if (hub->cluster)
            ph_entries_prefetch_reported(&event->reports, i);
        struct ph_super_call call = {
            .event = report->type == PH_REPORT_UP ? PH_SUPER_UP : PH_SUPER_DOWN,
            .saved = &report->state,
        };
        if (atomic_load_explicit(&child->instance, memory_order_relaxed) != report->instance)
            continue;
        if (report->type == PH_REPORT_STANDBY)
            stands_by(hub, child);
        else
            ph_super_handle(hub, child, &call);
    }
}

static void on_merged(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_child *child = event->child.child;
    if (atomic_load_explicit(&child->instance, memory_order_relaxed) == event->child.instance)
        ph_cluster_child_merged(hub, child, event->child.exit->value, event->child.exit->text);
}

static void on_note(struct ph_hub *hub, struct ph_event *event)
{
    ph_hub_record(hub, event->note.type, event->note.id, 0, "%s", event->note.text);
}

static void on_work_done(struct ph_hub *hub, struct ph_event *event)
{
    (void)event;
    if (hub->cluster)
        ph_parting_end_grace(&hub->cluster->mail.parting);
}

static void on_inspect(struct ph_hub *hub, struct ph_event *event)
{
    if (event->op)
        event->inspect(hub, &event->op->reply);
    ph_hub_answer(hub, event, 0, NULL);
}

static void on_tick(struct ph_hub *hub, struct ph_event *event)
{
    (void)event;
    ph_hub_expire_locks(hub);
    for (unsigned left = ph_hub_slice(hub, DEADLINES_PER_STEP); left; left--) {
        struct ph_wheel_timer *timer = ph_wheel_expire(&hub->wheel, hub->now_ms);
        if (!timer)
            return;
        struct ph_hub_timer *deadline = ph_container_of(timer, struct ph_hub_timer, timer);
        if (hub->now_ms >= timer->deadline_ms + PH_STALL_MS)
            hub->woke_ms = hub->now_ms;
        if (!hub->stopped || ph_hooks_is_time_limit(deadline)) /* see check_stopped */
            deadline->fire(hub, deadline);
    }
}

/* Of the requests that may have to wait: see held_orders.h. */
static void (*const order_handlers[PH_EVENT_TYPES])(struct ph_hub *, struct ph_event *) = {
    [PH_EVENT_DRAIN] = ph_cluster_on_drain,   [PH_EVENT_LEAVE] = ph_cluster_on_leave,
    [PH_EVENT_MOVES] = ph_cluster_on_moves,   [PH_EVENT_OPTIONS] = ph_options_on_set,
    [PH_EVENT_QUORUM] = ph_cluster_on_quorum,
};

static void on_order(struct ph_hub *hub, struct ph_event *event)
{
    if (!ph_orders_hold(hub, event))
        order_handlers[event->type](hub, event);
}

static void on_job(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_event *order = ph_orders_release(hub);
    (void)event;
    if (order) { /* before the jobs that have waited with it */
        order_handlers[order->type](hub, order);
        ph_event_destroy(order);
        return;
    }
    ph_hub_jobs_run(hub);
    if (ph_cluster_has_work(hub))
        ph_cluster_work(hub);
}

static void shutdown_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    (void)timer;
    char text[PH_NAME_MAX + 128] = "requests for children on other nodes have not ended in time";
    const char *late = ph_cluster_flush_awaits(hub);
    if (late && !hub->snapshot.children)
        snprintf(text, sizeof text, "%s has not answered in time: messages may be lost", late);
    else if (hub->snapshot.children && hub->cluster && !ph_cluster_is_abandoned(hub))
        snprintf(text, sizeof text,
                 "children not handed over within shutdown.timeout: %llu; they are stopped, and "
                 "their states may be lost",
                 (unsigned long long)hub->snapshot.children);
    else if (hub->snapshot.children)
        snprintf(text, sizeof text, "%llu children have not ended in time",
                 (unsigned long long)hub->snapshot.children);
    else if (!ph_hub_jobs_active(hub))
        snprintf(text, sizeof text, "other nodes, the disk or hooks have not answered in time");
    ph_hub_record(hub, "shutdown_late", "", 0, "%s", text);
    if (hub->cluster) {
        ph_hub_stop_all(hub); /* no other node has taken the children over */
        ph_cluster_end_handover(hub);
        ph_cluster_requests_end(hub);
    }
    ph_hub_finish_op(hub, hub->shutdown, PH_ETIMEOUT, text);
    hub->shutdown = NULL;
}

static void on_shutdown(struct ph_hub *hub, struct ph_event *event)
{
    if (hub->stopping) {
        ph_hub_answer(hub, event, PH_ESTOPPING, "the hub is stopping already");
        return;
    }
    hub->stopping = true;
    hub->snapshot.stopping = true;
    hub->jobs.quorum_came = true; /* jobs that wait for a quorum are refused now */
    ph_orders_fail(hub);
    hub->shutdown = event->op;
    event->op = NULL;
    ph_hub_record(hub, "hub_stopping", "", 0, "%llu children",
                  (unsigned long long)hub->snapshot.children);
    ph_hooks_fire(hub, PH_HOOK_COORDINATOR_SHUTDOWN, "\"reason\":\"stop\"");
    ph_hooks_release_soon(hub);
    hub->shutdown_timer.fire = shutdown_late;
    ph_wheel_add(&hub->wheel, &hub->shutdown_timer.timer,
                 hub->now_ms + hub->options.shutdown_timeout_ms);
    if (!ph_cluster_hand_over(hub))
        ph_hub_stop_all(hub);
}

static void (*const handlers[PH_EVENT_TYPES])(struct ph_hub *, struct ph_event *) = {
    [PH_EVENT_START] = ph_hub_on_start,
    [PH_EVENT_STOP] = ph_hub_on_target,
    [PH_EVENT_RESTART] = ph_hub_on_target,
    [PH_EVENT_SIGNAL] = ph_hub_on_target,
    [PH_EVENT_DISPATCH] = on_dispatch,
    [PH_EVENT_LOCK] = ph_hub_on_lock,
    [PH_EVENT_UNLOCK] = ph_hub_on_unlock,
    [PH_EVENT_HOOK_ADD] = ph_hooks_on_add,
    [PH_EVENT_HOOK_REMOVE] = ph_hooks_on_remove,
    [PH_EVENT_HOOK_DONE] = ph_hooks_on_done,
    [PH_EVENT_CHILD_UP] = on_child,
    [PH_EVENT_CHILD_PREPARED] = on_prepared,
    [PH_EVENT_CHILD_DOWN] = on_child,
    [PH_EVENT_CHILD_ENDING] = on_ending,
    [PH_EVENT_CHILD_ASKS_TIME] = on_child,
    [PH_EVENT_CHILD_NOT_SAVED] = on_child,
    [PH_EVENT_CHILD_COPIED] = on_child,
    [PH_EVENT_CHILD_MERGED] = on_merged,
    [PH_EVENT_REPORTS] = on_reports,
    [PH_EVENT_CHILD_NOTE] = on_note,
    [PH_EVENT_WORK_DONE] = on_work_done,
    [PH_EVENT_INSPECT] = on_inspect,
    [PH_EVENT_JUDGE] = ph_hub_on_judge,
    [PH_EVENT_LIST_HELD] = ph_hub_on_list_held,
    [PH_EVENT_OUTDATED] = ph_cluster_on_outdated,
    [PH_EVENT_RELEASED] = ph_cluster_on_released,
    [PH_EVENT_TICK] = on_tick,
    [PH_EVENT_JOB] = on_job,
    [PH_EVENT_SHUTDOWN] = on_shutdown,
    [PH_EVENT_LINKED] = ph_cluster_on_linked,
    [PH_EVENT_PEER_UP] = ph_cluster_on_peer,
    [PH_EVENT_PEER_DOWN] = ph_cluster_on_peer,
    [PH_EVENT_FRAME] = ph_cluster_on_frame,
    [PH_EVENT_PREPARED] = ph_cluster_on_prepared,
    [PH_EVENT_NAME_TAKEN] = ph_cluster_on_name_taken,
    [PH_EVENT_VIEW] = ph_cluster_on_view,
    [PH_EVENT_PIN] = ph_hub_on_target,
    [PH_EVENT_DRAIN] = on_order,
    [PH_EVENT_LEAVE] = on_order,
    [PH_EVENT_RETRY_MOVE] = ph_hub_on_target,
    [PH_EVENT_FORGET] = ph_hub_on_target,
    [PH_EVENT_MOVES] = on_order,
    [PH_EVENT_QUORUM] = on_order,
    [PH_EVENT_SEND] = ph_cluster_on_send,
    [PH_EVENT_ANSWER] = ph_cluster_on_answer,
    [PH_EVENT_CONFLICT] = ph_cluster_on_conflict,
    [PH_EVENT_JOURNAL] = ph_cluster_on_journal,
    [PH_EVENT_OPTIONS] = on_order,
    [PH_EVENT_LOOKED] = ph_fit_looked,
    [PH_EVENT_CHILD_SNAPSHOT] = ph_stream_on_snapshot,
    [PH_EVENT_LOAD] = ph_balancer_on_load,
    [PH_EVENT_CHILD_CONSENTS] = ph_consent_on_given,
};

/* ---- Gate and steps -------------------------------------------------------------------------- */

/* No other node takes the children over. The cluster half stops them in any order. */
static void stop_in_order(struct ph_hub *hub)
{
    if (!hub->jobs.stops_all && ph_cluster_is_abandoned(hub) &&
        ph_directory_has_order(hub->directory))
        ph_hub_stop_all(hub);
}

/* A hub that has stopped lives as long as somebody holds it, but its links and its journal belong
 * to other hubs then. So its cluster half rests, and its only deadlines are those of the hooks
 * that ph_dispatch still calls. A renewal of the journal that is under way is left, as after a
 * crash. */
static void check_stopped(struct ph_hub *hub)
{
    if (!hub->stopping || hub->stopped || hub->snapshot.children || ph_hub_jobs_active(hub) ||
        !ph_cluster_is_quiet(hub) || !ph_hooks_have_ended(hub))
        return;
    hub->stopped = true;
    uint32_t held = ph_hub_count_held(hub, true);
    if (held)
        ph_hub_record(hub, "gate_dropped", "", 0, "%u events that a lock has held", held);
    drop_held(hub);
    if (hub->cluster) {
        ph_cluster_goodbye(hub);
        ph_mail_end(hub);
    }
    ph_hub_jobs_end(hub); /* again: those that are not durable fail now */
    ph_wheel_cancel(&hub->wheel, &hub->past.trimming.timer);
    ph_wheel_cancel(&hub->wheel, &hub->shutdown_timer.timer);
    ph_hub_finish_op(hub, hub->shutdown, 0, NULL);
    hub->shutdown = NULL;
}

/* A hub that has ended still lists the children of other nodes, but reaches none of them. The
 * request fails when its event is destroyed. */
static bool comes_too_late(const struct ph_hub *hub, enum ph_event_type type)
{
    return hub->stopped && hub->cluster &&
           (type == PH_EVENT_SEND || type == PH_EVENT_STOP || type == PH_EVENT_RESTART ||
            type == PH_EVENT_SIGNAL || type == PH_EVENT_PIN || type == PH_EVENT_DRAIN ||
            type == PH_EVENT_MOVES || type == PH_EVENT_RETRY_MOVE || type == PH_EVENT_QUORUM ||
            type == PH_EVENT_FORGET);
}

static __attribute__((noinline)) void handle_and_review(struct ph_hub *hub, struct ph_event *event)
{
    ph_registry_open(hub->registry);
    ph_cluster_begin_step(hub);
    if (!comes_too_late(hub, event->type))
        handlers[event->type](hub, event);
    ph_cluster_end_step(hub);
    stop_in_order(hub);
    ph_hub_jobs_end(hub);
    check_stopped(hub);
    if (hub->past.ended)
        ph_past_end_step(&hub->past);
    ph_registry_reclaim(hub->registry);
    ph_registry_close(hub->registry);
}

/* Flattened for light events, whose calls would cost as much as their work. */
__attribute__((flatten)) void ph_hub_step(struct ph_hub *hub, struct ph_event *event)
{
    ph_assert(!hub->stepping);
    hub->stepping = true;
    hub->now_ms = event->now_ms;
    if (ph_event_is_light(event))
        on_dispatch(hub, event);
    else
        handle_and_review(hub, event);
    hub->snapshot.steps++;
    hub->stepping = false;
    ph_event_destroy(event);
}

/* Answers the caller of an event that the gate does not let through now. */
static void answer_verdict(struct ph_hub *hub, struct ph_event *event, const char *outcome,
                           int code, const char *text)
{
    if (event->type == PH_EVENT_DISPATCH && code != PH_ELIMIT) {
        ph_op_set_reply(event->op, outcome, strlen(outcome));
        code = 0;
        text = NULL;
    }
    ph_hub_answer(hub, event, code, text);
}

/* A dispatch that is held is answered at once. The lock that was to be taken with it is dropped. */
static void answer_held(struct ph_hub *hub, struct ph_event *event)
{
    answer_verdict(hub, event, "held", 0, NULL);
    if (event->dispatch.lock)
        ph_event_destroy(event->dispatch.lock);
    event->dispatch.lock = NULL;
}

/* Nobody may wait for the answer to a request. Only the first is recorded, as with `gate_full`. */
static void tell_discarded(struct ph_hub *hub, const struct ph_event *event)
{
    if (event->type == PH_EVENT_DISPATCH || hub->gate.discard_told)
        return;
    hub->gate.discard_told = true;
    hub->now_ms = event->now_ms;
    ph_hub_record(hub, "gate_discarded", "", 0, "the first is `%s`; `status` counts them",
                  ph_event_name(event->type));
}

static bool release_one(struct ph_hub *hub, uint64_t now_ms)
{
    struct ph_gated *gated = ph_gate_next(&hub->gate);
    if (!gated)
        return false;
    struct ph_event *event = ph_container_of(gated, struct ph_event, gated);
    event->now_ms = now_ms;
    ph_hub_step(hub, event);
    return true;
}

/* A heartbeat may pass the hub's queue, and so the held events. Releasing them all first would be
 * one long step. */
static bool overtakes(const struct ph_event *event)
{
    return event->type == PH_EVENT_FRAME && ph_frame_is_heartbeat(&event->frame.bytes);
}

static __attribute__((noinline)) void ask_gate(struct ph_hub *hub, struct ph_event *event,
                                               uint64_t now_ms)
{
    while (!overtakes(event) && release_one(hub, now_ms)) {
    }
    char full[96];
    switch (ph_gate_admit(&hub->gate, &event->gated, now_ms)) {
    case PH_GATE_PASS:
        ph_hub_step(hub, event);
        return;
    case PH_GATE_HELD:
        if (event->type == PH_EVENT_DISPATCH)
            answer_held(hub, event);
        if (hub->stopped)
            drop_held(hub);
        return;
    case PH_GATE_DISCARD:
        answer_verdict(hub, event, "discarded", PH_EREFUSED, "discarded by a lock of the gate");
        tell_discarded(hub, event);
        break;
    case PH_GATE_REFUSED:
        snprintf(full, sizeof full, "%d events wait behind the gate already: release its locks",
                 PH_GATE_HELD_MAX);
        answer_verdict(hub, event, "refused", PH_ELIMIT, full);
        hub->now_ms = now_ms;
        if (hub->gate.refused_in_a_row == 1) /* nobody may wait for the answer */
            ph_hub_record_text(hub, "gate_full", "", 0, full);
        break;
    }
    ph_event_destroy(event);
}

void ph_hub_submit(struct ph_hub *hub, struct ph_event *event, uint64_t now_ms)
{
    event->now_ms = now_ms;
    if (ph_gate_try_pass(&hub->gate, &event->gated))
        ph_hub_step(hub, event);
    else
        ask_gate(hub, event, now_ms);
}

bool ph_hub_has_work(const struct ph_hub *hub, uint64_t now_ms)
{
    return ph_hub_jobs_runnable(hub) || ph_hub_next_deadline(hub) <= now_ms ||
           ph_gate_releasing(&hub->gate) || ph_cluster_has_work(hub) || ph_cluster_wants_view(hub);
}

void ph_hub_work(struct ph_hub *hub, uint64_t now_ms)
{
    if (ph_hub_next_deadline(hub) <= now_ms) {
        struct ph_event *tick = ph_event_create(PH_EVENT_TICK);
        tick->now_ms = now_ms;
        ph_hub_step(hub, tick);
    }
    unsigned left = ph_hub_slice(hub, RELEASES_PER_WORK);
    while (left && release_one(hub, now_ms))
        left--;
    if (ph_cluster_wants_view(hub))
        ph_hub_submit(hub, ph_cluster_view_event(hub), now_ms);
    if (ph_hub_jobs_runnable(hub) || ph_cluster_has_work(hub)) {
        struct ph_event *job = ph_event_create(PH_EVENT_JOB);
        job->now_ms = now_ms;
        ph_hub_step(hub, job);
    }
}

uint64_t ph_hub_next_deadline(const struct ph_hub *hub)
{
    uint64_t gate = ph_gate_deadline(&hub->gate);
    uint64_t wheel = ph_wheel_next(&hub->wheel);
    return gate < wheel ? gate : wheel;
}

void ph_hub_snapshot(const struct ph_hub *hub, struct ph_status *status)
{
    *status = hub->snapshot;
    status->now_ms = hub->now_ms;
    status->local = status->children;
    status->level = hub->gate.level;
    status->locks = hub->gate.lock_count;
    status->held = hub->gate.held_count;
    status->held_total = hub->gate.held_total;
    status->discarded = hub->gate.discarded;
    status->refused = hub->gate.refused;
    status->expired = hub->gate.expired;
    status->deadline_ms = PH_NEVER;
    status->settled = status->by_state[PH_STATE_STARTING] == 0 &&
                      status->by_state[PH_STATE_STOPPING] <= hub->hanging &&
                      !ph_hub_jobs_active(hub);
    if (hub->cluster)
        ph_cluster_snapshot(hub, status);
    const struct ph_lock *holder = ph_gate_holder(&hub->gate);
    if (holder) {
        memcpy(status->holder, holder->name, sizeof status->holder);
        memcpy(status->reason, holder->reason, sizeof status->reason);
        status->deadline_ms = holder->deadline_ms;
    }
}
