/*
 * The actions of the supervisor: how a child is launched, stopped and retired, and the supervision
 * record of children that need one. A launch has three steps:
 *
 *   ph_super_launch          state "starting"; the alter hooks get the spec, if there are any
 *   ph_super_start_instance  a new instance number and epoch, then the order START to its kind
 *   report of the kind       supervisor.c: the child runs, or its start has failed
 */
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/pool.h"
#include "engine/hub/supervisor_inside.h"
#include "engine/spec/spec.h"

enum {
    LEASE_WAIT_MS = 100,  /* pause before the next try while no child may run here */
    HELD_RUN_MS = 100,    /* pause before the next look at a run that another node may have made */
    RETRY_WAIT_MS = 1000, /* pause before the dependencies of a failed child are checked again */
    BACKLOG_MS = 1000,    /* workers that have ended no child for so long have none left to end */
};

/* ---- Supervision records ------------------------------------------------------------------- */

struct ph_supervision *ph_super_record_of(struct ph_child *child)
{
    if (!child->supervision) {
        child->supervision = ph_pool_take_zeroed(sizeof *child->supervision);
        child->supervision->child = child;
    }
    return child->supervision;
}

static void drop_supervision(struct ph_child *child)
{
    struct ph_supervision *supervision = child->supervision;
    ph_assert(!supervision->after_waits);
    child->supervision = NULL;
    if (supervision->next_spec)
        ph_spec_put(supervision->next_spec);
    ph_text_fini(&supervision->unused);
    ph_free(supervision->restarts);
    ph_pool_give(supervision, sizeof *supervision);
}

static bool is_awaited(const struct ph_supervision *supervision)
{
    return supervision && (supervision->job || supervision->waiting);
}

/* Frees the record of a child that runs and has had no trouble lately. So most of a million
 * children have none. */
void ph_super_maybe_forget(struct ph_child *child)
{
    struct ph_supervision *supervision = child->supervision;
    if (supervision && !is_awaited(supervision) && !supervision->restart_count &&
        !supervision->failures && !supervision->retries && !supervision->mark)
        drop_supervision(child);
}

void ph_super_forget(struct ph_child *child)
{
    if (!child->supervision)
        return;
    while (child->supervision->waiting) {
        struct ph_super_waiting *waiting = child->supervision->waiting;
        child->supervision->waiting = waiting->next;
        ph_pool_give(waiting, sizeof *waiting);
    }
    child->supervision->after_waits = false;
    drop_supervision(child);
}

void ph_super_set_deadline(struct ph_hub *hub, struct ph_child *child, uint64_t delay_ms)
{
    struct ph_hub_timer *deadline = &ph_super_record_of(child)->deadline;
    deadline->fire = hub->child_deadline;
    ph_wheel_add(&hub->wheel, &deadline->timer, hub->now_ms + delay_ms);
}

void ph_super_clear_deadline(struct ph_hub *hub, struct ph_child *child)
{
    if (child->supervision)
        ph_wheel_cancel(&hub->wheel, &child->supervision->deadline.timer);
}

void ph_super_give_grace(struct ph_hub *hub, struct ph_child *child)
{
    uint64_t grace_ms = ph_child_spec_rcu(child)->shutdown_ms;
    ph_super_set_deadline(hub, child, grace_ms);
    child->supervision->grace_ms = grace_ms;
    child->supervision->stalls = 0;
}

void ph_super_note_end(struct ph_hub *hub, const struct ph_child *child)
{
    uint64_t took_ms = hub->now_ms - atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    uint64_t until_ms = hub->now_ms + (took_ms < BACKLOG_MS ? took_ms : BACKLOG_MS);
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    if (took_ms >= spec->shutdown_ms / 2 && spec->module && until_ms > hub->backlog_until_ms)
        hub->backlog_until_ms = until_ms;
}

static bool may_be_queued(const struct ph_hub *hub, const struct ph_child *child)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    return spec->module && hub->now_ms < hub->backlog_until_ms &&
           child->supervision->grace_ms <
               ph_deadline(spec->shutdown_ms, hub->options.shutdown_timeout_ms);
}

void ph_super_kill_late(struct ph_hub *hub, struct ph_child *child)
{
    if (ph_hub_allows_for_stall(hub, &child->supervision->deadline,
                                ph_child_spec_rcu(child)->shutdown_ms, &child->supervision->stalls))
        return;
    if (may_be_queued(hub, child)) {
        child->supervision->grace_ms += hub->backlog_until_ms - hub->now_ms;
        ph_super_set_deadline(hub, child, hub->backlog_until_ms - hub->now_ms);
        return;
    }
    child->supervision->killed = true;
    ph_hub_record(hub, "child_killed", child->id, child->cause, "did not end within %llu ms",
                  (unsigned long long)child->supervision->grace_ms);
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_KILL});
    ph_super_set_deadline(hub, child, PH_KILL_WAIT_MS);
}

bool ph_super_outlives_kill(const struct ph_child *child)
{
    const struct ph_supervision *supervision = child->supervision;
    return supervision && supervision->killed && !ph_wheel_is_armed(&supervision->deadline.timer);
}

/* ---- Requests that wait for a child ---------------------------------------------------------- */

static struct ph_super_waiting *add_waiting(struct ph_child *child)
{
    struct ph_super_waiting *waiting = ph_pool_take(sizeof *waiting);
    struct ph_supervision *supervision = ph_super_record_of(child);
    *waiting = (struct ph_super_waiting){.next = supervision->waiting};
    supervision->waiting = waiting;
    return waiting;
}

void ph_super_await_remote(struct ph_child *child, uint16_t member, uint64_t token)
{
    struct ph_super_waiting *waiting = add_waiting(child);
    waiting->member = member;
    waiting->token = token;
}

void ph_super_await(struct ph_child *child, const struct ph_super_call *call)
{
    if (call->job && !is_awaited(child->supervision))
        ph_super_record_of(child)->job = call->job;
    else if (call->job)
        add_waiting(child)->job = call->job;
    else if (call->member)
        ph_super_await_remote(child, call->member, call->token);
}

bool ph_super_has_job(const struct ph_child *child)
{
    const struct ph_super_waiting *at = child->supervision ? child->supervision->waiting : NULL;
    while (at && !at->job)
        at = at->next;
    return at || (child->supervision && child->supervision->job);
}

void ph_super_fail_overtaken(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_job *job;
    while (ph_child_state(child) == PH_STATE_STOPPING && (job = ph_super_take_start(child)))
        ph_job_settle(hub, job, child->id, PH_OUTCOME_FAILED, PH_ESUPERSEDED,
                      "another request changed its spec");
}

struct ph_job *ph_super_take_start(struct ph_child *child)
{
    struct ph_supervision *supervision = child->supervision;
    if (!supervision)
        return NULL;
    struct ph_job *job = supervision->job;
    if (job && job->verb == PH_EVENT_START) {
        supervision->job = NULL;
        return job;
    }
    for (struct ph_super_waiting **link = &supervision->waiting; *link; link = &(*link)->next) {
        struct ph_super_waiting *waiting = *link;
        job = waiting->job;
        if (job && job->verb == PH_EVENT_START) {
            *link = waiting->next;
            ph_pool_give(waiting, sizeof *waiting);
            return job;
        }
    }
    return NULL;
}

static void settle_job(struct ph_hub *hub, struct ph_job *job, const struct ph_child *child,
                       enum ph_outcome outcome, int code, const char *text)
{
    if (ph_child_state(child) != PH_STATE_MOVING) /* otherwise it may be on its target already */
        ph_job_place_here(job, child);
    ph_job_settle(hub, job, child->id, outcome, code, text);
}

void ph_super_settle(struct ph_hub *hub, struct ph_child *child, enum ph_outcome outcome, int code,
                     const char *text)
{
    if (!is_awaited(child->supervision))
        return;
    struct ph_super_waiting *waiting = child->supervision->waiting;
    struct ph_job *job = child->supervision->job;
    child->supervision->job = NULL;
    child->supervision->waiting = NULL;
    hub->watch->settles(hub, child);
    while (waiting) {
        struct ph_super_waiting *next = waiting->next;
        if (waiting->job)
            settle_job(hub, waiting->job, child, outcome, code, text);
        else
            hub->watch->outcome(hub, (struct ph_asker){waiting->member, waiting->token}, child,
                                outcome, code, text);
        ph_pool_give(waiting, sizeof *waiting);
        waiting = next;
    }
    if (job)
        settle_job(hub, job, child, outcome, code, text);
}

/* ---- State and records --------------------------------------------------------------------- */

static void leave_queue(struct ph_hub *hub, struct ph_supervision *supervision)
{
    if (supervision->turn_ms)
        ph_restart_queue_leave(hub->restart_queue, hub->now_ms);
    supervision->turn_ms = 0;
}

/* The back-off begins anew, too: with the longest one the child might never be given up again. */
void ph_super_end_try(struct ph_supervision *supervision)
{
    supervision->retrying = false;
    supervision->failures = supervision->restart_count = 0;
}

void ph_super_set_state(struct ph_hub *hub, struct ph_child *child, enum ph_state state)
{
    hub->snapshot.by_state[ph_child_state(child)]--;
    hub->snapshot.by_state[state]++;
    atomic_store_explicit(&child->since_ms, hub->now_ms, memory_order_relaxed);
    atomic_store_explicit(&child->state, (uint8_t)state, memory_order_relaxed);
    if (child->supervision) {
        ph_after_leave(hub, child->supervision);
        if (state != PH_STATE_BACKOFF)
            leave_queue(hub, child->supervision);
        else if (child->supervision->retrying)
            ph_super_end_try(child->supervision); /* it waits for another node */
    }
    if (state == PH_STATE_RUNNING || state == PH_STATE_FAILED)
        ph_after_changed(hub, child->id, child->id_length);
    hub->watch->changed(hub, child);
}

void ph_super_fire_hook(struct ph_hub *hub, enum ph_hook hook, const struct ph_child *child,
                        const char *reason)
{
    if (!ph_hooks_wanted(hub, hook))
        return;
    struct ph_child_info info;
    struct ph_text fields = PH_TEXT_INIT;
    ph_child_inspect_rcu(child, &info);
    ph_text_put(&fields, "\"id\":");
    ph_text_json(&fields, child->id, child->id_length);
    ph_text_printf(&fields, ",\"instance\":%llu,\"pid\":", (unsigned long long)info.instance);
    if (info.pid)
        ph_text_printf(&fields, "%llu", (unsigned long long)info.pid);
    else
        ph_text_put(&fields, "null");
    if (ph_child_is_replica(child))
        ph_text_put(&fields, ",\"replica\":true");
    if (reason) {
        ph_text_put(&fields, ",\"reason\":");
        ph_text_json(&fields, reason, strlen(reason));
    }
    ph_hooks_fire(hub, hook, ph_text_str(&fields));
    ph_text_fini(&fields);
}

/* Stores how the last instance ended, for other threads to read. */
void ph_super_publish_exit(struct ph_hub *hub, struct ph_child *child, struct ph_exit *exit)
{
    exit->now_ms = hub->now_ms;
    ph_child_set_exit(child, exit);
}

/* Undoes all that refers to a child before it is removed. Returns true if the cluster half releases
 * the child later. */
static bool part(struct ph_hub *hub, struct ph_child *child)
{
    ph_super_clear_deadline(hub, child);
    if (ph_child_kind(child)->retire)
        ph_child_kind(child)->retire(child);
    if (child->announced)
        ph_super_fire_hook(hub, PH_HOOK_REGISTRY_PID_REMOVE, child, NULL);
    hub->snapshot.by_state[ph_child_state(child)]--;
    hub->snapshot.children--;
    if (child->supervision) {
        ph_after_leave(hub, child->supervision);
        leave_queue(hub, child->supervision);
        drop_supervision(child);
    }
    ph_after_changed(hub, child->id, child->id_length);
    return hub->watch->gone(hub, child);
}

/* Voids the addresses that senders keep. The child's grace period begins later, with the end of the
 * step. */
static void count_retired(struct ph_hub *hub)
{
    _Atomic uint64_t *retired = &hub->child_host.retired;
    /* Release: a sender that sees the new number does not find the child. */
    atomic_store_explicit(retired, atomic_load_explicit(retired, memory_order_relaxed) + 1,
                          memory_order_release);
}

void ph_super_retire(struct ph_hub *hub, struct ph_child *child)
{
    bool kept = part(hub, child);
    ph_registry_remove(hub->registry, child);
    if (!kept)
        ph_registry_release(hub->registry, child);
    count_retired(hub);
}

void ph_super_retire_as(struct ph_hub *hub, struct ph_child *child, enum ph_child_past state)
{
    enum ph_state shown;
    if ((hub->stopping || hub->fenced) && /* unless a command has stopped it, or it has ended */
        (!hub->cluster || hub->watch->wanted(hub, child->id, child->id_length, &shown)))
        ph_super_retire(hub, child);
    else if (part(hub, child)) /* it is still wanted, and runs on another node */
        ph_registry_remove(hub->registry, child);
    else
        ph_past_keep(hub, child, state);
    count_retired(hub);
}

/* ---- Launching ----------------------------------------------------------------------------- */

static void use_next_spec(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_supervision *supervision = child->supervision;
    if (!supervision || !supervision->next_spec)
        return;
    ph_repeat_changes(hub, child, supervision->next_spec);
    ph_child_replace_spec(child, supervision->next_spec);
    supervision->next_spec = NULL;
}

static void begin_run(struct ph_hub *hub, struct ph_child *child)
{
    if (child->supervision)
        child->supervision->next_ms = 0;
    if (!ph_child_spec_rcu(child)->every || ph_super_record_of(child)->standby)
        return;
    ph_repeat_begins(hub, child);
}

void ph_super_start_instance(struct ph_hub *hub, struct ph_child *child)
{
    if (hub->fenced) { /* no child may run here: the fence ends this one soon */
        ph_super_set_state(hub, child, PH_STATE_BACKOFF);
        ph_super_set_deadline(hub, child, LEASE_WAIT_MS);
        return;
    }
    use_next_spec(hub, child);
    begin_run(hub, child);
    uint32_t instance = atomic_load_explicit(&child->instance, memory_order_relaxed) + 1;
    atomic_store_explicit(&child->instance, instance, memory_order_relaxed);
    uint64_t epoch = ph_hub_clock(hub);
    atomic_store_explicit(&child->epoch, epoch, memory_order_relaxed);
    if (child->supervision && child->supervision->unused.data) {
        hub->watch->reloads(child);
        ph_child_order(child, (struct ph_order){.type = PH_ORDER_LOAD,
                                                .text = ph_text_take(&child->supervision->unused)});
    }
    if (child->supervision) {
        child->supervision->promoted = child->supervision->waits_again = false;
        child->supervision->launched_ms = hub->now_ms;
    }
    bool standby = (child->supervision && child->supervision->standby) ||
                   ph_child_role(child) == PH_ROLE_PASSIVE;
    ph_child_order(child, (struct ph_order){.type = standby ? PH_ORDER_PREPARE : PH_ORDER_START,
                                            .instance = instance});
    if (ph_super_is_tried(child))
        hub->watch->changed(hub, child); /* its epoch has changed, not its state */
}

bool ph_super_is_tried(const struct ph_child *child)
{
    return child->supervision && child->supervision->retrying;
}

bool ph_super_restarts(const struct ph_child *child)
{
    const struct ph_exit *exit = ph_child_exit_rcu(child);
    return child->supervision && child->supervision->restarting && exit && !exit->waits;
}

bool ph_super_is_coming_up(const struct ph_child *child)
{
    return ph_child_state(child) == PH_STATE_STARTING &&
           !(child->supervision && child->supervision->altering);
}

bool ph_super_is_starting(const struct ph_child *child)
{
    return ph_child_state(child) == PH_STATE_STARTING || ph_super_is_tried(child);
}

uint64_t ph_super_launched_ms(const struct ph_child *child)
{
    const struct ph_supervision *supervision = child->supervision;
    uint64_t since_ms = atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    if (supervision && supervision->altering)
        return PH_NEVER;
    return supervision && supervision->launched_ms > since_ms ? supervision->launched_ms : since_ms;
}

bool ph_super_is_idle(const struct ph_child *child)
{
    enum ph_state state = ph_child_state(child);
    return (state == PH_STATE_BACKOFF || state == PH_STATE_FAILED) && !ph_super_is_tried(child);
}

void ph_super_count_anew(struct ph_supervision *supervision)
{
    supervision->failures = supervision->retries = 0;
    supervision->restart_count = 0;
    supervision->restarting = supervision->retrying = false;
    supervision->planned = false;
}

bool ph_super_waits(const struct ph_child *child)
{
    return child->supervision && child->supervision->after_waits;
}

/* Was it running, and has only a move or merge that failed ended it? */
static bool was_interrupted(const struct ph_child *child)
{
    return child->supervision && child->supervision->resumes && !child->supervision->waits_again;
}

bool ph_super_would_wait(const struct ph_child *child)
{
    return ph_super_waits(child) ||
           (ph_child_spec_rcu(child)->after && ph_super_is_idle(child) && !was_interrupted(child));
}

/* A child that has to wait for its first instance has an epoch, too: other nodes order its rows by
 * that. */
static void give_epoch(struct ph_hub *hub, struct ph_child *child)
{
    if (!atomic_load_explicit(&child->epoch, memory_order_relaxed))
        atomic_store_explicit(&child->epoch, ph_hub_clock(hub), memory_order_relaxed);
}

static void wait_idle(struct ph_hub *hub, struct ph_child *child)
{
    give_epoch(hub, child);
    ph_super_set_state(hub, child, PH_STATE_BACKOFF);
}

static void wait_with_reason(struct ph_hub *hub, struct ph_child *child, const struct ph_text *why)
{
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    exit->how = PH_EXIT_EXEC;
    exit->waits = true;
    snprintf(exit->text, sizeof exit->text, "%s", why->data);
    ph_super_publish_exit(hub, child, exit);
    wait_idle(hub, child);
}

static void accept_waiting(struct ph_hub *hub, struct ph_child *child, const struct ph_text *why)
{
    child->supervision->accepted = true;
    child->cause = ph_hub_record(hub, "child_waits", child->id, child->cause, "%s", why->data);
    ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, why->data);
    hub->watch->waits(hub, child);
}

/* Makes a child wait for its dependencies. The requests for its start are answered now. */
static void wait_for_others(struct ph_hub *hub, struct ph_child *child, const struct ph_text *why)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    if (supervision->retrying) { /* it stays `failed`, and is checked again soon */
        supervision->retrying = false;
        ph_super_set_deadline(hub, child, RETRY_WAIT_MS);
        return;
    }
    wait_with_reason(hub, child, why);
    ph_after_join(hub, supervision);
    accept_waiting(hub, child, why);
}

/* Must the child wait for its dependencies, or for the recovery of this node? */
static bool has_to_wait(struct ph_hub *hub, struct ph_child *child)
{
    const struct ph_supervision *supervision = child->supervision;
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    struct ph_text why = PH_TEXT_INIT;
    if (!(spec->after || hub->after.recovery.holds) || (supervision && supervision->standby))
        return false;
    if (was_interrupted(child))
        return false;
    bool waits = ph_after_holds(hub, child, spec, &why);
    if (waits)
        wait_for_others(hub, child, &why);
    ph_text_fini(&why);
    return waits;
}

/* Must the child wait for the time of its next run? The requests for its start are answered now. */
static bool has_to_wait_for_time(struct ph_hub *hub, struct ph_child *child)
{
    if (!ph_child_spec_rcu(child)->every || ph_super_record_of(child)->standby)
        return false;
    struct ph_supervision *supervision = child->supervision;
    int64_t next_ms = ph_repeat_next(hub, child);
    bool held = !next_ms && ph_repeat_is_held(hub, child);
    if (!next_ms && !held)
        return false;
    ph_super_set_deadline(hub, child, held ? HELD_RUN_MS : ph_repeat_left(hub, next_ms));
    if (held || (supervision->next_ms == next_ms && ph_child_state(child) == PH_STATE_BACKOFF)) {
        ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, NULL); /* a new spec, if anything */
        return true;
    }
    supervision->next_ms = next_ms;
    supervision->accepted = true;
    ph_child_set_exit(child, ph_repeat_exit(hub, child, next_ms));
    wait_idle(hub, child);
    struct ph_text when = PH_TEXT_INIT;
    ph_text_time(&when, next_ms);
    child->cause = ph_hub_record(hub, "child_waits", child->id, child->cause, "next run %s",
                                 ph_text_str(&when));
    ph_text_fini(&when);
    ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, NULL);
    hub->watch->waits(hub, child);
    return true;
}

bool ph_super_is_barred(const struct ph_child *child)
{
    return child->supervision && child->supervision->barred &&
           ph_child_state(child) == PH_STATE_BACKOFF;
}

void ph_super_keep_state(struct ph_child *child, struct ph_text *state)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    ph_text_fini(&supervision->unused);
    supervision->unused = ph_text_take(state);
    supervision->restored = false;
}

/* No node may run the child. It stays wanted, since it may have run on a node that is away. Those
 * who wait for its start are told of a failure, unless its spec says to try again. */
static void fits_nowhere(struct ph_hub *hub, struct ph_child *child, const struct ph_text *why)
{
    if (!ph_spec_is_patient(ph_child_spec_rcu(child))) {
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_EFAILED, why->data);
        hub->watch->homeless(hub, child, why->data);
    }
    accept_waiting(hub, child, why);
}

/* Must the child wait for another node? While it has one, the requests for its start wait, too. */
static bool has_to_wait_for_place(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_text why = PH_TEXT_INIT;
    if (child->supervision && child->supervision->standby)
        return false;
    enum ph_fitting fitting = hub->watch->fitting(hub, child, &why);
    if (fitting == PH_FITS_HERE)
        return false;
    ph_super_record_of(child)->barred = true;
    wait_with_reason(hub, child, &why);
    if (fitting == PH_FITS_NOWHERE)
        fits_nowhere(hub, child, &why);
    else if (hub->watch->arrives(child))
        hub->watch->waits(hub, child);
    ph_text_fini(&why);
    return true;
}

/* The time by which a restart is late, as after a stall, a wait for other children or a failed
 * move, is left out of `max_seconds`. Otherwise the first, quick restarts would be forgotten, the
 * later ones are too far apart to reach the limit, and the child would never be given up. */
static void allow_for_delay(const struct ph_hub *hub, struct ph_supervision *supervision)
{
    uint64_t late_ms = ph_age_ms(supervision->restart_ms, hub->now_ms);
    for (uint32_t i = 0; i < supervision->restart_count; i++)
        supervision->restarts[i] += late_ms;
    supervision->restart_ms = hub->now_ms;
    supervision->planned = false;
}

/* The place comes last, so that a child is only handed on when it could start. */
void ph_super_launch(struct ph_hub *hub, struct ph_child *child)
{
    bool has_socket = ph_child_spec_rcu(child)->listen != NULL;
    ph_super_clear_deadline(hub, child);
    use_next_spec(hub, child);
    if (child->supervision) {
        child->supervision->barred = child->supervision->updated = false;
        leave_queue(hub, child->supervision); /* also if it goes on waiting, for something else */
    }
    if (has_to_wait_for_time(hub, child) || has_to_wait(hub, child) ||
        (ph_hub_checks_place(hub, ph_child_spec_rcu(child)) && has_to_wait_for_place(hub, child))) {
        if (has_socket) /* it may wait for the child that is to take its former port */
            ph_child_order(child, (struct ph_order){.type = PH_ORDER_UPDATE});
        return;
    }
    if (child->supervision && child->supervision->planned)
        allow_for_delay(hub, child->supervision);
    if (!ph_super_is_tried(child))
        ph_super_set_state(hub, child, PH_STATE_STARTING);
    struct ph_spec *plain = NULL;
    if (!ph_hooks_alter(hub, child, &plain)) {
        if (plain)
            ph_super_record_of(child)->next_spec = plain;
        ph_super_start_instance(hub, child);
        return;
    }
    ph_super_record_of(child)->altering = true;
    give_epoch(hub, child);
}

void ph_super_record_stop(struct ph_hub *hub, const struct ph_child *child, const char *how)
{
    if (ph_child_is_replica(child))
        ph_hub_record_text(hub, "replica_stopped", child->id, child->cause, how);
    else if (!child->supervision || !child->supervision->standby) /* operators know no standby */
        ph_hub_record_key(hub, "child_stopped", child->id, child->cause, how);
}

/* Removes a child because no child may run here. It runs again on its proper node, whatever its
 * restart policy says. */
void ph_super_lose_place(struct ph_hub *hub, struct ph_child *child)
{
    if (hub->fenced)
        ph_super_record_stop(hub, child, "");
    ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_EREFUSED, "this node is partitioned");
    ph_super_retire(hub, child);
}

void ph_super_relaunch(struct ph_hub *hub, struct ph_child *child)
{
    if (!hub->fenced)
        ph_super_launch(hub, child);
    else
        ph_super_lose_place(hub, child);
}

bool ph_super_take_place(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_child *past = ph_past_find(hub, child->id, child->id_length);
    if (!past)
        return false;
    if (ph_spec_equal(ph_spec_asked(ph_child_spec_rcu(past)),
                      ph_spec_asked(ph_child_spec_rcu(child))))
        ph_super_record_of(child)->was_past = (uint8_t)ph_child_state(past);
    ph_past_drop(hub, past);
    return true;
}

void ph_super_begin(struct ph_hub *hub, struct ph_child *child, struct ph_job *job, uint64_t cause)
{
    child->cause = cause;
    hub->snapshot.children++;
    hub->snapshot.by_state[PH_STATE_STARTING]++;
    atomic_store_explicit(&child->state, PH_STATE_STARTING, memory_order_relaxed);
    if (job)
        ph_super_await(child, &(struct ph_super_call){.job = job});
    ph_super_launch(hub, child);
}

/* ---- Stopping ------------------------------------------------------------------------------- */

void ph_super_fail_starts(struct ph_hub *hub, struct ph_child *child)
{
    if (hub->fenced)
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_EREFUSED, "this node is partitioned");
    else
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_ESUPERSEDED,
                        hub->stopping ? "stopped with the hub" : "stopped by another request");
}

void ph_super_set_again(struct ph_child *child, bool again)
{
    child->supervision->again = again;
    if (again && !child->supervision->hangs)
        atomic_fetch_and_explicit(&child->route, ~PH_ROUTE_ENDING, memory_order_relaxed);
    else
        atomic_fetch_or_explicit(&child->route, PH_ROUTE_ENDING, memory_order_relaxed);
}

void ph_super_begin_stop(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call,
                         bool again)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    if (call->event == PH_SUPER_START)
        ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_ESUPERSEDED,
                        "another request changed its spec");
    else if (call->event != PH_SUPER_RESTART) /* or the next instance has the spec that they want */
        ph_super_fail_starts(hub, child);
    ph_super_await(child, call);
    ph_super_set_state(hub, child, PH_STATE_STOPPING);
    child->cause = call->cause;
    ph_super_count_anew(supervision);
    ph_super_set_again(child, again);
    supervision->by_hub_end = hub->stopping && !again;
    supervision->killed = supervision->resumes = false;
    if (supervision->altering) { /* it has no instance yet: PH_SUPER_ALTERED ends it */
        ph_hooks_release_soon(hub);
        return;
    }
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_STOP});
    ph_super_give_grace(hub, child);
}

void ph_super_refuse(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call,
                     const char *why)
{
    if (call->job)
        ph_job_settle(hub, call->job, child->id, PH_OUTCOME_FAILED, PH_ESTOPPING, why);
    else if (call->member)
        hub->watch->outcome(hub, (struct ph_asker){call->member, call->token}, child,
                            PH_OUTCOME_FAILED, PH_ESTOPPING, why);
}
