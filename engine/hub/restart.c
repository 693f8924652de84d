/*
 * What follows when an instance has ended by itself: the restart policy says whether, when and how
 * often the child is restarted.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/hub/role.h"
#include "engine/hub/supervisor_inside.h"
#include "engine/spec/spec.h"

enum {
    SECOND_US = 1000000,
    RETRY_MAX_MS = 600000,    /* limit for doubled delays; a longer `retry=` is used as it is */
    REPLICA_RETRY_MS = 60000, /* no request reaches a replica, so it is always tried again */
    HAND_ON_MS = 15000,       /* time for another node to take over a child that cannot run here */
};

bool ph_restart_is_wanted(const struct ph_spec *spec, const struct ph_exit *exit)
{
    switch (spec->restart) {
    case PH_RESTART_PERMANENT:
        return !spec->every;
    case PH_RESTART_TRANSIENT:
        return !ph_exit_is_normal(exit, spec);
    case PH_RESTART_TEMPORARY:
        return false;
    }
    return false;
}

static void forget_old(const struct ph_hub *hub, struct ph_supervision *supervision,
                       uint64_t window_ms)
{
    uint32_t old = 0;
    while (old < supervision->restart_count &&
           supervision->restarts[old] + window_ms <= hub->now_ms)
        old++;
    if (old == 0)
        return; /* also if there is no array yet */
    supervision->restart_count -= old;
    memmove(supervision->restarts, supervision->restarts + old,
            supervision->restart_count * sizeof *supervision->restarts);
}

static void note_restart(const struct ph_hub *hub, struct ph_supervision *supervision)
{
    if (supervision->restart_count == supervision->restart_capacity) {
        supervision->restart_capacity =
            supervision->restart_capacity ? supervision->restart_capacity * 2 : 4;
        supervision->restarts = ph_realloc(
            supervision->restarts, supervision->restart_capacity * sizeof *supervision->restarts);
    }
    supervision->restarts[supervision->restart_count++] = hub->now_ms;
}

static void plan_restart(struct ph_supervision *supervision, uint64_t at_ms)
{
    supervision->restart_ms = at_ms;
    supervision->planned = true;
}

/* The delay is D, 2D, 4D, … up to `backoff_max`. Each one is extended by up to a half at random, so
 * that many children that failed together do not start together. It is never shorter than the
 * previous one. */
static uint64_t backoff_delay(struct ph_hub *hub, const struct ph_spec *spec, uint32_t failures)
{
    if (failures == 0)
        return 0;
    uint32_t doublings = failures - 1 < 32 ? failures - 1 : 32;
    uint64_t delay = spec->backoff_ms << doublings;
    if (delay >= spec->backoff_max_ms || delay >> doublings != spec->backoff_ms)
        return spec->backoff_max_ms;
    delay += ph_prng_below(&hub->prng, delay / 2 + 1);
    return delay < spec->backoff_max_ms ? delay : spec->backoff_max_ms;
}

static uint64_t retry_delay(uint64_t first, uint32_t retries)
{
    uint64_t delay = first;
    while (retries-- && delay < RETRY_MAX_MS)
        delay *= 2;
    if (delay <= RETRY_MAX_MS)
        return delay;
    return first > RETRY_MAX_MS ? first : RETRY_MAX_MS;
}

static uint64_t restart_delay(struct ph_hub *hub, const struct ph_supervision *supervision,
                              uint32_t failures)
{
    uint64_t backoff = backoff_delay(hub, ph_child_spec_rcu(supervision->child), failures);
    uint64_t rate = supervision->turn_ms > hub->now_ms ? supervision->turn_ms - hub->now_ms : 0;
    return rate > backoff ? rate : backoff;
}

/* ---- An instance that ended by itself -------------------------------------------------------- */

/* Refuses the unread calls, because nobody would answer them. Other messages wait for the next
 * start. */
static void refuse_calls(struct ph_child *child)
{
    struct ph_queue unread;
    struct ph_queue_node *node;
    ph_queue_init(&unread);
    ph_child_kind(child)->forward(child, &unread);
    while (ph_queue_pop(&unread, &node) == PH_QUEUE_OK) {
        struct ph_message_box *box = ph_container_of(node, struct ph_message_box, link);
        int rc = box->op ? PH_EGAVEUP : ph_child_kind(child)->deliver(child, box);
        if (rc)
            ph_message_box_destroy(box, rc, ph_error_text(rc));
    }
}

/* One that is to be tried again keeps its state until it runs. */
static void retry_later(struct ph_hub *hub, struct ph_child *child)
{
    uint64_t first = ph_spec_retry_ms(ph_child_spec_rcu(child));
    if (!first && !ph_child_is_replica(child))
        return;
    uint64_t delay =
        retry_delay(first ? first : REPLICA_RETRY_MS, ph_super_record_of(child)->retries++);
    struct ph_text when = PH_TEXT_INIT;
    ph_text_duration(&when, delay);
    child->cause = ph_hub_record(hub, "child_retry", child->id, child->cause,
                                 "is tried again in %s", ph_text_str(&when));
    ph_text_fini(&when);
    ph_super_set_deadline(hub, child, delay);
}

static void wait_to_be_moved(struct ph_hub *hub, struct ph_child *child)
{
    ph_super_record_of(child)->restarting = false;
    plan_restart(child->supervision, hub->now_ms); /* in case no other node takes it */
    ph_super_set_state(hub, child, PH_STATE_BACKOFF);
    ph_super_set_deadline(hub, child, HAND_ON_MS);
}

static void give_up(struct ph_hub *hub, struct ph_child *child, const struct ph_exit *exit,
                    uint64_t cause)
{
    struct ph_text why = PH_TEXT_INIT;
    ph_exit_reason(exit, true, &why);
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    if ((ph_spec_retry_ms(spec) || ph_hub_replicates(hub, spec)) &&
        hub->watch->gives_up(hub, child, ph_text_str(&why))) {
        ph_text_fini(&why);
        wait_to_be_moved(hub, child);
        return;
    }
    ph_super_set_state(hub, child, PH_STATE_FAILED);
    hub->snapshot.gave_up++;
    child->cause = ph_hub_record(hub, "child_failed", child->id, cause, "%s", ph_text_str(&why));
    ph_super_fire_hook(hub, PH_HOOK_CHILD_FAILED, child, ph_text_str(&why));
    ph_text_fini(&why);
    refuse_calls(child);
    retry_later(hub, child);
}

/* It was tried once more, in vain: nothing is new but the time of the next try. */
static void fail_again(struct ph_hub *hub, struct ph_child *child, uint64_t cause)
{
    child->supervision->retrying = child->supervision->restarting = false;
    child->cause = cause;
    hub->watch->changed(hub, child);
    retry_later(hub, child);
}

static void restart_later(struct ph_hub *hub, struct ph_child *child,
                          struct ph_supervision *supervision, uint64_t cause)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    uint64_t wait_ms =
        ph_restart_queue_take(hub->restart_queue, hub->options.restart_rate, hub->now_ms);
    supervision->turn_ms = wait_ms ? hub->now_ms + wait_ms : 0;
    uint64_t delay = restart_delay(hub, supervision, supervision->failures);
    supervision->failures++;
    supervision->restarting = true;
    plan_restart(supervision, hub->now_ms + delay);
    note_restart(hub, supervision);
    if (delay == 0) {
        child->cause = cause;
        ph_super_launch(hub, child);
        return;
    }
    struct ph_text window = PH_TEXT_INIT;
    ph_text_duration(&window, spec->max_seconds_ms);
    ph_super_set_state(hub, child, PH_STATE_BACKOFF);
    child->cause =
        ph_hub_record(hub, "child_backoff", child->id, cause,
                      "starts again in %llu ms (restart %u of %u in %s)", (unsigned long long)delay,
                      supervision->restart_count, spec->max_restarts, ph_text_str(&window));
    ph_text_fini(&window);
    ph_super_set_deadline(hub, child, delay);
}

/* A restart that is planned only comes sooner, and only within the restart rate. The tries of one
 * that was given up begin anew. */
void ph_restart_follow_edit(struct ph_hub *hub, struct ph_child *child,
                            const struct ph_spec *before)
{
    struct ph_supervision *supervision = child->supervision;
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    if (!supervision || !ph_super_is_idle(child))
        return;
    bool failed = ph_child_state(child) == PH_STATE_FAILED;
    bool shorter =
        spec->backoff_ms < before->backoff_ms || spec->backoff_max_ms < before->backoff_max_ms;
    if (failed && spec->every && !before->every) {
        ph_super_count_anew(supervision);
        ph_super_set_state(hub, child, PH_STATE_BACKOFF);
        ph_super_set_deadline(hub, child, 0);
    } else if (failed && ph_spec_retry_ms(spec) != ph_spec_retry_ms(before)) {
        supervision->retries = 0;
        ph_super_clear_deadline(hub, child);
        retry_later(hub, child);
    } else if (!failed && shorter && ph_super_restarts(child) && supervision->failures > 1) {
        uint64_t delay = restart_delay(hub, supervision, supervision->failures - 1);
        if (hub->now_ms + delay >= supervision->deadline.timer.deadline_ms)
            return;
        plan_restart(supervision, hub->now_ms + delay);
        ph_super_set_deadline(hub, child, delay);
    }
}

/* A try that is due begins at once, or the next move would put it off again. */
void ph_restart_stay_failed(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_supervision *supervision = child->supervision;
    ph_super_set_state(hub, child, PH_STATE_FAILED);
    refuse_calls(child);
    if (supervision->retry_at_ms <= hub->now_ms)
        hub->child_deadline(hub, &supervision->deadline);
    else if (supervision->retry_at_ms != PH_NEVER)
        ph_super_set_deadline(hub, child, supervision->retry_at_ms - hub->now_ms);
}

/* Leaves a child to another node, if this one cannot run it and another one may. The child waits
 * here until it has been moved. */
bool ph_restart_hand_on(struct ph_hub *hub, struct ph_child *child, struct ph_exit *exit,
                        uint64_t life_ms)
{
    if (!hub->watch->hands_on(hub, child, exit, life_ms) ||
        (ph_super_is_tried(child) && ph_restart_is_wanted(ph_child_spec_rcu(child), exit)))
        return false;
    ph_super_publish_exit(hub, child, exit);
    wait_to_be_moved(hub, child);
    return true;
}

/* Fails the requests that wait for a job which has ended. A normal end alone would explain nothing.
 */
static void fail_requests(struct ph_hub *hub, struct ph_child *child, bool normal, const char *why)
{
    struct ph_text text = PH_TEXT_INIT;
    if (normal && ph_super_is_starting(child))
        ph_text_put(&text, "ended before it was ready: ");
    ph_text_put(&text, why);
    ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_EFAILED, ph_text_str(&text));
    ph_text_fini(&text);
}

/* A job has ended, and is not restarted; `exit` is moved. One with `every=` waits for its next run.
 */
static void end_job(struct ph_hub *hub, struct ph_child *child, struct ph_exit *exit,
                    const char *why)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    bool normal = ph_exit_is_normal(exit, spec);
    bool unready = ph_super_is_starting(child) && !spec->exit_ok &&
                   (spec->check || spec->ready_notify || spec->socket);
    hub->past.runs_ok += normal && !unready;
    hub->past.runs_failed += !normal || unready;
    /* With another code than 0 it may have ended before it counted as started. */
    if (normal && spec->exit_ok)
        ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, NULL);
    else
        fail_requests(hub, child, normal, why);
    if (spec->every) {
        ph_repeat_ends(hub, child, exit);
        ph_super_publish_exit(hub, child, exit);
        ph_super_count_anew(child->supervision);
        ph_super_launch(hub, child);
        return;
    }
    ph_after_ended(hub, child->id, child->id_length, !normal);
    ph_super_publish_exit(hub, child, exit);
    hub->watch->ended(hub, child, why);
    ph_super_retire_as(hub, child, PH_CHILD_DONE);
}

bool ph_restart_end_last_run(struct ph_hub *hub, struct ph_child *child, struct ph_super_call *call)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    struct ph_exit *exit = call->exit;
    const struct ph_supervision *supervision = child->supervision;
    if (!supervision->by_hub_end || supervision->again || supervision->standby || hub->fenced ||
        ph_child_is_replica(child))
        return false;
    if (!exit || !exit->unasked || exit->how != PH_EXIT_CODE || !ph_exit_is_normal(exit, spec) ||
        ph_restart_is_wanted(spec, exit))
        return false;
    if (spec->every) {
        ph_repeat_ends(hub, child, exit);
        return false;
    }
    call->exit = NULL;
    ph_super_settle(hub, child, PH_OUTCOME_CHANGED, 0, NULL);
    ph_restart_recover(hub, child, exit, 0);
    return true;
}

/* Is it a job that was taken over, and cannot be executed here? It has not ended by that: beyond a
 * partition it may still run, and its tombstone would stop it there. */
static bool is_stranded(struct ph_hub *hub, const struct ph_child *child,
                        const struct ph_exit *exit)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    return exit->how == PH_EXIT_EXEC && spec->restart == PH_RESTART_TEMPORARY && !spec->every &&
           !child->announced && hub->watch->may_run_elsewhere(hub, child);
}

/* The lease was renewed in time, but the keeper has heard of that too late. As after a fence, the
 * child starts again whatever its policy. The pause lets the renewal arrive. `exit` is moved. */
static void restart_after_lease(struct ph_hub *hub, struct ph_child *child, struct ph_exit *exit,
                                uint64_t cause)
{
    enum { PAUSE_MS = 100 };
    ph_super_publish_exit(hub, child, exit);
    ph_super_record_of(child)->restarting = true;
    ph_super_set_state(hub, child, PH_STATE_BACKOFF);
    child->cause =
        ph_hub_record(hub, "child_backoff", child->id, cause,
                      "starts again in %d ms, which max_restarts does not count", PAUSE_MS);
    ph_super_set_deadline(hub, child, PAUSE_MS);
}

static uint64_t record_exit(struct ph_hub *hub, const struct ph_child *child,
                            const struct ph_exit *exit)
{
    struct ph_text how = PH_TEXT_INIT;
    ph_exit_describe(exit, &how);
    ph_exit_note_allowed(exit, ph_child_spec_rcu(child), &how);
    uint64_t seq = ph_hub_record_text(hub, "child_exited", child->id, child->cause, how.data);
    ph_text_fini(&how);
    return seq;
}

/* An instance has ended by itself. Without a quorum the child is removed; if another node may run
 * it, that node gets it; then the restart policy decides. */
void ph_restart_recover(struct ph_hub *hub, struct ph_child *child, struct ph_exit *exit,
                        uint64_t life_ms)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    struct ph_text why = PH_TEXT_INIT;
    ph_exit_describe(exit, &why);
    uint64_t seq = record_exit(hub, child, exit);
    if (hub->fenced) {
        ph_text_fini(&why);
        ph_free(exit);
        ph_super_lose_place(hub, child);
        return;
    }
    if (exit->lease_over) {
        ph_text_fini(&why);
        restart_after_lease(hub, child, exit, seq);
        return;
    }
    if (ph_restart_hand_on(hub, child, exit, life_ms)) {
        ph_text_fini(&why);
        return;
    }
    struct ph_supervision *supervision = ph_super_record_of(child);
    forget_old(hub, supervision, spec->max_seconds_ms);
    bool stranded = is_stranded(hub, child, exit);
    if ((!stranded && !ph_restart_is_wanted(spec, exit)) ||
        (spec->every && supervision->restart_count >= spec->max_restarts)) {
        end_job(hub, child, exit, ph_text_str(&why));
        ph_text_fini(&why);
        return;
    }
    exit->restarts = stranded ? 0 : spec->max_restarts;
    exit->window_ms = spec->max_seconds_ms;
    ph_super_publish_exit(hub, child, exit);
    if (life_ms >= spec->max_seconds_ms)
        supervision->failures = supervision->retries = 0;
    /* `life_ms` lacks the time of the start, and what came before a promotion or a failed move. But
     * an instance that has never come up was not stable, however long it has tried. */
    if (life_ms && ph_age_ms(supervision->restart_ms, hub->now_ms) >= spec->max_seconds_ms)
        supervision->failures = 0;
    if (supervision->retrying)
        fail_again(hub, child, seq);
    else if (stranded || supervision->restart_count >= spec->max_restarts)
        give_up(hub, child, exit, seq);
    else
        restart_later(hub, child, supervision, seq);
    ph_super_settle(hub, child, PH_OUTCOME_FAILED, PH_EFAILED, ph_text_str(&why));
    ph_text_fini(&why);
}
