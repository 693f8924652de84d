/*
 * The requests of this node that wait. See requests.h. When each is complete (try_settle):
 *
 *   start    the child runs, in an instance that began after the intent; so do its replicas
 *            failed: another request stopped or replaced it, or its node reports a failure
 *   stop     no member of the view has the child, or a replica
 *            failed: another request started it again
 *   pin      the child is on the target and nowhere else
 *            failed: another request moved or stopped it, or the target cannot take it
 *   others   the node with the child has answered
 *            failed: the node or the session was lost
 *            a restart in turn whose child only waits for news: it runs (try_settle_late_restart)
 *
 * A start and a stop survive the loss of a node or session, because the intent does. A stop that
 * sees an instance before the intent that it follows writes its own intent later, in try_settle.
 */
#include "engine/cluster/pending.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/pool.h"
#include "engine/cluster/ended_start.h"
#include "engine/cluster/implied.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/job_place.h"
#include "engine/cluster/move.h"
#include "engine/cluster/replicas.h"
#include "engine/spec/spec.h"

/* The verb of a start whose child runs, while its replicas do not yet. */
#define AWAITS_REPLICAS PH_EVENT_CHILD_PREPARED
/* That of a restart in turn whose child waits, since its node has yet to hear that others run. */
#define AWAITS_NEWS PH_EVENT_CHILD_UP

const char ph_pending_target_lost[] = "its target was lost: it moves when that is back";

/* ---- Requests that wait here ----------------------------------------------------------------- */

/* The number that an answer refers to. A start and a stop are identified by the clock of their
 * intent. A request to a single node has a number with the highest bit set, so that the two never
 * collide. A pin has none, because its result is seen in the placements. */
static uint64_t token_of(struct ph_cluster *cluster, const struct ph_entry *entry,
                         enum ph_event_type verb)
{
    if (verb == PH_EVENT_PIN)
        return 0;
    if (verb == PH_EVENT_START || verb == PH_EVENT_STOP)
        return entry->clock;
    return ph_cluster_number(cluster) | PH_TO_ONE_NODE;
}

struct ph_pending *ph_pending_add(struct ph_hub *hub, struct ph_entry *entry, struct ph_job *job,
                                  enum ph_event_type verb, uint16_t member)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_pending *pending = ph_pool_take(sizeof *pending);
    *pending = (struct ph_pending){
        .next = ph_entry_more(entry)->pending,
        .after = cluster->pendings,
        .link = &cluster->pendings,
        .entry = entry,
        .job = job,
        .verb = verb,
        .token = token_of(cluster, entry, verb),
        .member = member,
    };
    ph_entry_edit_more(entry)->pending = pending;
    if (pending->after)
        pending->after->link = &pending->after;
    cluster->pendings = pending;
    return pending;
}

static void drop(struct ph_pending *pending)
{
    struct ph_pending **link = &ph_entry_edit_more(pending->entry)->pending;
    while (*link != pending)
        link = &(*link)->next;
    *link = pending->next;
    *pending->link = pending->after;
    if (pending->after)
        pending->after->link = pending->link;
    ph_spec_put(pending->spec);
    ph_pool_give(pending, sizeof *pending);
}

/* That of a child that was given up waits as a restart does. */
static bool is_start(const struct ph_pending *pending)
{
    return pending->verb == PH_EVENT_START ||
           (pending->verb == PH_EVENT_RESTART && pending->job->verb == PH_EVENT_START);
}

static void settle(struct ph_hub *hub, struct ph_pending *pending, enum ph_outcome outcome,
                   int code, const char *text)
{
    struct ph_entry *entry = pending->entry;
    struct ph_job *job = pending->job;
    if (is_start(pending) && outcome == PH_OUTCOME_CHANGED && ph_replicas_matter(hub, entry) &&
        ph_replicas_are_missing(hub, entry)) {
        pending->verb = AWAITS_REPLICAS;
        pending->member = PH_NO_MEMBER;
        pending->token = 0;
        return;
    }
    ph_job_place_entry(hub, job, entry, pending->member);
    drop(pending);
    ph_directory_trim(hub->directory, entry);
    ph_job_settle(hub, job, entry->id, outcome, code, text);
}

/* Has another request changed the spec that this start asked for? Once the primary runs, an edit
 * that restarts nothing does not count. */
static bool is_overtaken(const struct ph_pending *pending)
{
    struct ph_spec *wanted = ph_entry_spec_rcu(pending->entry);
    if (!pending->spec || !wanted || wanted == pending->spec)
        return false;
    return pending->verb == AWAITS_REPLICAS ? ph_spec_replaces(wanted, pending->spec)
                                            : !ph_spec_equal(wanted, pending->spec);
}

/* Does the child run, in an instance that began after the request's intent? An older one may have a
 * higher epoch, too, if it has won against a rival. For a state from before the intent only its
 * node knows which spec runs, and is asked (ask_whether_up). Here an older one will do if it has
 * the spec: a replacement may have been taken back while a move of the child was failing. */
static bool has_started(const struct ph_cluster *cluster, const struct ph_pending *pending)
{
    const struct ph_placement *placement =
        ph_cluster_live_placement(cluster, pending->entry, PH_NO_MEMBER);
    if (!placement || ph_placement_state(placement) != PH_STATE_RUNNING)
        return false;
    bool younger = ph_placement_epoch(placement) > pending->token;
    if (placement->member == 0 && pending->entry->has_child)
        return !ph_cluster_is_to_be_replaced(pending->entry) && (younger || !is_overtaken(pending));
    struct ph_claim claim = ph_placement_claim(placement);
    return younger && (!claim.born || ph_claim_follows(claim, pending->token));
}

/* Is the child on the target of the pin and nowhere else? It may have crashed there already, or
 * wait for its time or for others. */
static bool has_arrived(const struct ph_pending *pending, struct ph_survey found)
{
    const struct ph_placement *placement = found.live;
    if (found.count != 1 || placement->member != pending->member)
        return false;
    enum ph_state state = ph_placement_state(placement);
    if (state != PH_STATE_BACKOFF)
        return state == PH_STATE_RUNNING || state == PH_STATE_FAILED;
    const struct ph_spec *spec = ph_entry_spec_rcu(pending->entry);
    bool ran = atomic_load_explicit(&placement->instance, memory_order_relaxed) > 0;
    bool waits = spec->after && ph_placement_says_it_waits(placement);
    return spec->every || ((ran || waits) && !ph_entry_unfit_rcu(pending->entry, pending->member));
}

/* Has the child here been started for this request, and crashed? That on another node is reported
 * by that node. */
static bool has_failed_here(const struct ph_pending *pending)
{
    const struct ph_child *child = ph_entry_child(pending->entry);
    return pending->verb == PH_EVENT_START && child && ph_child_exit_rcu(child) &&
           (ph_child_state(child) == PH_STATE_FAILED || ph_cluster_keeps_crashing(child)) &&
           atomic_load_explicit(&child->epoch, memory_order_relaxed) > pending->token;
}

static void settle_failed(struct ph_hub *hub, struct ph_pending *pending)
{
    struct ph_text why = PH_TEXT_INIT;
    ph_cluster_tell_failure(ph_entry_child(pending->entry), &why);
    settle(hub, pending, PH_OUTCOME_FAILED, PH_EFAILED, ph_text_str(&why));
    ph_text_fini(&why);
}

static void settle_overtaken(struct ph_hub *hub, struct ph_pending *pending)
{
    settle(hub, pending, PH_OUTCOME_FAILED, PH_ESUPERSEDED, "another request changed its spec");
}

/* The child of a start is not wanted any more. The job of a line may have run for another node. */
static void settle_unwanted(struct ph_hub *hub, struct ph_pending *pending)
{
    if (ph_ended_start_may_hear(hub, pending))
        hub->cluster->outcome_is_late = true;
    else if (pending->job->options.if_exists == PH_IF_EXISTS_KEEP && pending->spec &&
             ph_spec_is_job(pending->spec))
        settle(hub, pending, PH_OUTCOME_SAME, 0, NULL);
    else if (ph_ended_start_is_unheard(hub->cluster, pending))
        settle(hub, pending, PH_OUTCOME_FAILED, PH_ECONNECTION,
               "it has ended, and its node was lost before it said how");
    else
        settle(hub, pending, PH_OUTCOME_FAILED, PH_ESUPERSEDED, "stopped by another request");
}

void ph_pending_unwant(struct ph_hub *hub, struct ph_entry *entry)
{
    ph_after_ended(hub, entry->id, entry->id_length, false);
    ph_marks_forget(hub, entry, ph_entry_spec_rcu(entry));
    if (hub->last_epoch <= entry->clock)
        (void)ph_hub_clock(hub); /* the very next clock would say that it has ended by itself */
    ph_cluster_want(hub, entry, NULL, 0);
}

/* Has the stop seen an instance whose intent is not overruled yet? That was still on its way. */
static bool is_early_stop(const struct ph_pending *pending)
{
    return pending->verb == PH_EVENT_STOP && pending->entry->clock < pending->epoch;
}

bool ph_pending_arrives_unseen(struct ph_hub *hub, const struct ph_entry *entry)
{
    return entry->seen_epoch <= ph_entry_rare(entry)->moved_epoch &&
           ph_cluster_is_on_its_way(hub, entry);
}

/* The child of a stop is wanted: again, or by the intent that the stop was meant for. */
static void stop_again_or_fail(struct ph_hub *hub, struct ph_pending *pending)
{
    struct ph_entry *entry = pending->entry;
    if (!is_early_stop(pending)) {
        settle(hub, pending, PH_OUTCOME_FAILED, PH_ESUPERSEDED, "started again by another request");
        return;
    }
    ph_pending_unwant(hub, entry);
    pending->token = entry->clock;
}

void ph_cluster_stops_follow(const struct ph_entry *entry, uint16_t member, uint64_t epoch)
{
    for (struct ph_pending *at = ph_entry_more(entry)->pending; at; at = at->next)
        if (at->verb == PH_EVENT_STOP && epoch > at->epoch)
            at->member = member;
}

/* No node has the child of a stop. An intent that is still on its way must not start it again. */
static void settle_stopped(struct ph_hub *hub, struct ph_pending *pending)
{
    if (is_early_stop(pending))
        ph_cluster_want_since(hub, pending->entry, NULL, pending->epoch);
    if (pending->spec && pending->lost_node)
        ph_past_add(hub, pending->past, pending->entry->id, pending->entry->id_length,
                    pending->spec, NULL);
    settle(hub, pending, PH_OUTCOME_CHANGED, 0, NULL);
}

const char *ph_pending_why_no_target(const struct ph_member *member)
{
    if (!member->info.in_view)
        return "that node is not up, or does not run the hub";
    if (member->info.draining)
        return "that node is drained";
    return member->leaving ? "that node is leaving" : NULL;
}

/* The reason why the child will not move to the node that it was pinned to, or 0. */
static int pin_refusal(const struct ph_cluster *cluster, const struct ph_pending *pending,
                       const struct ph_placement *placement, const char **why)
{
    const struct ph_member *target = cluster->members[pending->member];
    uint64_t pin = ph_entry_pin(pending->entry);
    *why = "another request moved it, or called it off";
    if (!ph_pin_is_to(pin, target->info.name_hash))
        return PH_ESUPERSEDED;
    *why = ph_pending_why_no_target(target);
    if (*why)
        return PH_EREFUSED;
    const struct ph_spec *spec = ph_entry_spec_rcu(pending->entry);
    *why = "its on= or not_on= does not allow that node any more";
    if (ph_rules_exist(spec) && ph_rcu_load(&cluster->published)->has_traits &&
        !ph_member_may_run(&target->info, spec, NULL))
        return PH_EREFUSED;
    const struct ph_unfit *unfit = ph_entry_unfit_rcu(pending->entry, pending->member);
    *why = unfit ? unfit->why : NULL;
    if (*why)
        return PH_EFAILED; /* it moves there once that node can run it */
    *why = "it has given up and stays where it is: start it again";
    if (placement && placement->member != pending->member &&
        ph_placement_state(placement) == PH_STATE_FAILED)
        return PH_EGAVEUP;
    return 0;
}

static void try_settle_pin(struct ph_hub *hub, struct ph_pending *pending, struct ph_survey found)
{
    const char *why = "it has ended, or was stopped, meanwhile";
    bool wanted = ph_entry_spec_rcu(pending->entry) != NULL;
    if (wanted && has_arrived(pending, found)) {
        settle(hub, pending, PH_OUTCOME_CHANGED, 0, NULL);
        return;
    }
    int refusal = wanted ? pin_refusal(hub->cluster, pending, found.live, &why) : PH_EGONE;
    if (refusal)
        settle(hub, pending, PH_OUTCOME_FAILED, refusal, why);
}

/* The child existed before the start was requested. Whether it satisfies the request is known only
 * to its node, which is asked after it was sent the intent: once per session, and again for each
 * newer instance, since a child that is being restarted gives no answer. So is the node of a child
 * in `backoff`, or one that starts again: no row shows whether it waits or crashes, and the outcome
 * may be lost, also with the node that had the child first. */
static void ask_whether_up(struct ph_hub *hub, struct ph_pending *pending)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_placement *placement =
        ph_cluster_live_placement(cluster, pending->entry, PH_NO_MEMBER);
    if (pending->verb != PH_EVENT_START || !placement || placement->member == 0 ||
        pending->entry->pushing)
        return;
    struct ph_member *member = cluster->members[placement->member];
    enum ph_state state = ph_placement_state(placement);
    bool again = state == PH_STATE_BACKOFF ||
                 (state == PH_STATE_STARTING &&
                  atomic_load_explicit(&placement->instance, memory_order_relaxed) > 1);
    uint64_t backoff_ms =
        again ? atomic_load_explicit(&placement->since_ms, memory_order_relaxed) : 0;
    bool newer = backoff_ms != pending->backoff_ms ||
                 (state == PH_STATE_RUNNING && ph_placement_epoch(placement) > pending->epoch);
    if ((placement->member == pending->member && !newer) || !ph_member_is_linked(member) ||
        (state != PH_STATE_RUNNING && state != PH_STATE_FAILED && !again))
        return;
    pending->backoff_ms = backoff_ms;
    pending->member = placement->member;
    pending->epoch = ph_placement_epoch(placement);
    if (member->sync.repairing) /* it may lack the intent, and would answer for an older one */
        ph_intents_tell_surely(hub, member, pending->entry);
    ph_cluster_ask(member, PH_EVENT_CHILD_UP, 0, pending->entry, pending->token);
}

/* Is the primary lost, out of sight, or between two instances? A node that ends does not wait for
 * the next. */
static bool awaits_primary(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_placement *at = ph_cluster_live_placement(hub->cluster, entry, PH_NO_MEMBER);
    return !hub->stopping && (!at || hub->fenced || ph_placement_state(at) == PH_STATE_STOPPING ||
                              ph_placement_state(at) == PH_STATE_STARTING);
}

/* No replica is missing for a start. That also holds for a child that does not run any more. */
static void try_settle_replicated(struct ph_hub *hub, struct ph_pending *pending)
{
    if (!ph_entry_spec_rcu(pending->entry))
        settle(hub, pending, PH_OUTCOME_FAILED, PH_ESUPERSEDED, "stopped by another request");
    else if (is_overtaken(pending))
        settle_overtaken(hub, pending);
    else if (!awaits_primary(hub, pending->entry))
        settle(hub, pending, PH_OUTCOME_CHANGED, 0, NULL);
}

/* Its node has answered already, so only the rows tell whether the child comes up. */
static void try_settle_late_restart(struct ph_hub *hub, struct ph_pending *pending)
{
    const struct ph_placement *at =
        ph_cluster_live_placement(hub->cluster, pending->entry, PH_NO_MEMBER);
    enum ph_state state = at ? ph_placement_state(at) : PH_STATE_STARTING;
    bool waits = state == PH_STATE_BACKOFF && ph_placement_says_it_waits(at);
    if (!ph_entry_spec_rcu(pending->entry)) {
        settle(hub, pending, PH_OUTCOME_FAILED, PH_ESUPERSEDED, "stopped by another request");
    } else if (state == PH_STATE_RUNNING) {
        settle(hub, pending, PH_OUTCOME_CHANGED, 0, NULL);
    } else if (waits && hub->now_ms < pending->until_ms) {
        ph_due_touch_at(hub, pending->entry, pending->until_ms);
    } else if (state == PH_STATE_BACKOFF || state == PH_STATE_FAILED) {
        const char *why = ph_placement_reason_rcu(at);
        settle(hub, pending, PH_OUTCOME_FAILED, waits ? PH_EREFUSED : PH_EFAILED,
               why ? why : "it has not come up");
    }
}

/* Completes the request if the entry shows its outcome. See the head of this file. False: the
 * child's node may have to be asked. */
static __attribute__((noinline)) bool try_settle(struct ph_hub *hub, struct ph_pending *pending)
{
    const struct ph_cluster *cluster = hub->cluster;
    struct ph_entry *entry = pending->entry;
    bool wanted = ph_entry_spec_rcu(entry) != NULL;
    bool starts = pending->verb == PH_EVENT_START;
    if (pending->verb == PH_EVENT_STOP && wanted)
        stop_again_or_fail(hub, pending);
    else if (pending->verb == AWAITS_NEWS)
        try_settle_late_restart(hub, pending);
    else if (pending->verb == AWAITS_REPLICAS && !ph_replicas_are_missing(hub, entry))
        try_settle_replicated(hub, pending);
    else if (pending->verb == PH_EVENT_STOP && !entry->has_child &&
             !ph_replicas_remain(hub, entry) &&
             !ph_cluster_live_placement(cluster, entry, PH_NO_MEMBER) &&
             !ph_pending_arrives_unseen(hub, entry))
        settle_stopped(hub, pending);
    else if (starts && !wanted)
        settle_unwanted(hub, pending);
    else if (starts && has_started(cluster, pending))
        settle(hub, pending, PH_OUTCOME_CHANGED, 0, NULL);
    else if (is_overtaken(pending))
        settle_overtaken(hub, pending);
    else if (has_failed_here(pending))
        settle_failed(hub, pending);
    else
        return false;
    return true;
}

void ph_cluster_settle_by(struct ph_hub *hub, struct ph_entry *entry, struct ph_survey found)
{
    struct ph_pending *next;
    for (struct ph_pending *pending = ph_entry_more(entry)->pending; pending; pending = next) {
        next = pending->next;
        if (pending->cut_off)
            settle(hub, pending, PH_OUTCOME_FAILED, PH_ECONNECTION, pending->cut_off);
        else if (pending->verb == PH_EVENT_PIN)
            try_settle_pin(hub, pending, found);
        else if (!try_settle(hub, pending))
            ask_whether_up(hub, pending);
    }
}

void ph_cluster_settle(struct ph_hub *hub, struct ph_entry *entry)
{
    ph_cluster_settle_by(hub, entry, ph_cluster_survey(hub->cluster, entry));
}

void ph_cluster_detach_starts(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_job *job;
    while ((job = ph_super_take_start(ph_entry_child(entry))))
        ph_pending_add(hub, entry, job, PH_EVENT_START, PH_NO_MEMBER)->spec =
            ph_spec_get(ph_entry_spec_rcu(entry));
}

void ph_cluster_await_replicas(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    struct ph_job *job;
    if (!entry || !ph_super_has_job(child))
        return;
    ph_cluster_note_own(hub, entry);
    while (ph_replicas_are_missing(hub, entry) && (job = ph_super_take_start(child))) {
        struct ph_pending *pending = ph_pending_add(hub, entry, job, AWAITS_REPLICAS, PH_NO_MEMBER);
        pending->token = 0;
        pending->spec = ph_spec_get(ph_spec_asked(ph_child_spec_rcu(child)));
    }
}

void ph_cluster_end_waiting(struct ph_hub *hub, struct ph_entry *entry, enum ph_event_type verb,
                            int code, const char *why)
{
    struct ph_pending *next;
    for (struct ph_pending *pending = ph_entry_more(entry)->pending; pending; pending = next) {
        next = pending->next;
        if (pending->verb == verb)
            settle(hub, pending, code ? PH_OUTCOME_FAILED : PH_OUTCOME_CHANGED, code, why);
    }
}

/* Thousands may fail at once, which is too much for one step. So the reconciler completes them. */
static void cut_off(struct ph_hub *hub, struct ph_pending *pending, const char *why)
{
    if (!pending->cut_off)
        pending->cut_off = why;
    ph_cluster_touch(hub, pending->entry);
}

/* A start continues on the child's next owner, and a stop is complete when no member has the child.
 * Only a request to the lost node itself has failed. */
void ph_cluster_requests_lost(struct ph_hub *hub, uint16_t member)
{
    for (struct ph_pending *pending = hub->cluster->pendings; pending; pending = pending->after) {
        pending->lost_node |= pending->member == member;
        if (pending->verb == PH_EVENT_STOP)
            ph_cluster_touch(hub, pending->entry);
        else if (pending->member == member && pending->verb == PH_EVENT_START)
            pending->member = PH_NO_MEMBER; /* ask again: the answer is lost */
        else if (pending->member == member)
            cut_off(hub, pending,
                    pending->verb == PH_EVENT_PIN ? ph_pending_target_lost
                                                  : "its node was lost meanwhile");
    }
}

void ph_cluster_session_lost(struct ph_hub *hub, uint16_t member)
{
    for (struct ph_pending *pending = hub->cluster->pendings; pending; pending = pending->after) {
        pending->lost_session = true;
        if (pending->member == member && pending->verb == PH_EVENT_START)
            pending->member = PH_NO_MEMBER; /* ask again in the next session */
        else if (pending->member == member && pending->token & PH_TO_ONE_NODE)
            cut_off(hub, pending, "the link to its node broke meanwhile");
    }
}

void ph_cluster_session_begun(struct ph_hub *hub)
{
    for (struct ph_pending *pending = hub->cluster->pendings; pending; pending = pending->after)
        if (pending->verb == PH_EVENT_START)
            ph_cluster_touch(hub, pending->entry);
}

/* A mass move has thousands of requests and a tick in each millisecond, so the list is walked only
 * if a start waits for a late outcome. settle_unwanted sets the flag again while it does. */
void ph_cluster_review_outcomes(struct ph_hub *hub)
{
    if (!hub->cluster->outcome_is_late)
        return;
    hub->cluster->outcome_is_late = false;
    for (struct ph_pending *pending = hub->cluster->pendings; pending; pending = pending->after)
        if (pending->verb == PH_EVENT_START && !ph_entry_spec_rcu(pending->entry))
            ph_cluster_touch(hub, pending->entry);
}

void ph_cluster_requests_end(struct ph_hub *hub)
{
    const char *why =
        hub->stopping ? "the hub is ending" : "this node has left; the others go on with it";
    while (hub->cluster->pendings)
        settle(hub, hub->cluster->pendings, PH_OUTCOME_FAILED, PH_ESTOPPING, why);
}

/* Does the job's next step depend on the outcomes that it waits for? */
static bool acts_on_outcomes(const struct ph_job *job)
{
    bool takes_turns = job->at_a_time || job->next_pause < job->pause_count;
    return (takes_turns && !job->walked) || (job->options.rollback && !job->rolling_back);
}

/* What is said of a request that other nodes complete by themselves. NULL: it is waited for, since
 * its job needs the outcome, no other node knows of it, or the answer comes at once. If all nodes
 * end, no start has an outcome. */
static const char *parting_words(const struct ph_hub *hub, const struct ph_pending *pending)
{
    enum ph_event_type verb = pending->job->verb;
    bool in_vain = hub->cluster->abandoned && pending->verb == PH_EVENT_START;
    if ((acts_on_outcomes(pending->job) && !in_vain) || is_early_stop(pending) || pending->cut_off)
        return NULL;
    return verb == PH_EVENT_START     ? "the hub is ending on this node; the start goes on"
           : verb == PH_EVENT_STOP    ? "the hub is ending on this node; the stop goes on"
           : verb == PH_EVENT_RESTART ? "the hub is ending on this node; the restart goes on"
           : verb == PH_EVENT_PIN     ? "the hub is ending on this node; the move goes on"
                                      : NULL;
}

void ph_cluster_leave_requests(struct ph_hub *hub)
{
    struct ph_pending *after;
    for (struct ph_pending *pending = hub->cluster->pendings; pending; pending = after) {
        const char *words = parting_words(hub, pending);
        after = pending->after;
        if (words)
            settle(hub, pending, PH_OUTCOME_FAILED, PH_ESTOPPING,
                   hub->cluster->abandoned ? "the hub is ending" : words);
    }
}

void ph_cluster_requests_fini(struct ph_hub *hub)
{
    while (hub->cluster->pendings)
        drop(hub->cluster->pendings);
}

/* ---- Outcomes from other nodes --------------------------------------------------------------- */

static struct ph_pending *find_pending(const struct ph_hub *hub, const char *id, size_t length,
                                       uint64_t token)
{
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    struct ph_pending *pending = entry ? ph_entry_more(entry)->pending : NULL;
    while (pending && pending->token != token)
        pending = pending->next;
    return pending;
}

/* Does the request continue on other nodes although this one has answered? A stop does, because
 * another node may have the child, too. A start does if the node is ending, because another one
 * will start the child, or if the child is being moved. */
static bool goes_on_elsewhere(struct ph_pending *pending, enum ph_outcome outcome, int code)
{
    if (pending->verb == PH_EVENT_START && code == PH_ESTOPPING)
        pending->member = PH_NO_MEMBER; /* ask the next node with the child */
    return pending->verb == PH_EVENT_STOP ? outcome != PH_OUTCOME_FAILED
                                          : pending->verb == PH_EVENT_START && code == PH_ESTOPPING;
}

/* A request to a single node has come to the one that the child has just left. */
static bool has_missed(const struct ph_pending *pending, int code)
{
    return code == PH_EGONE && pending->token & PH_TO_ONE_NODE && ph_entry_spec_rcu(pending->entry);
}

/* Asks its next node, or refuses as its former one did during the move. */
static void follow(struct ph_hub *hub, struct ph_pending *pending)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_placement *at =
        ph_cluster_live_placement(cluster, pending->entry, PH_NO_MEMBER);
    if (!at || at->member == 0 || at->member == pending->member ||
        !ph_member_is_linked(cluster->members[at->member])) {
        settle(hub, pending, PH_OUTCOME_FAILED, PH_ESTOPPING, "is being moved: try again");
        return;
    }
    pending->member = at->member;
    ph_cluster_ask(cluster->members[at->member], pending->job->verb, pending->job->signal,
                   pending->entry, pending->token);
}

/* A restart in turn fails if the child has to wait. But not if this node sees all run that it
 * needs: the job may just have restarted them, on a third node. */
static bool waits_for_news(struct ph_hub *hub, const struct ph_pending *pending, const char *text)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(pending->entry);
    struct ph_text why = PH_TEXT_INIT;
    bool waits = pending->job->at_a_time && *text && spec && spec->after && !ph_spec_is_job(spec) &&
                 !ph_after_lacks(hub, spec, &why);
    ph_text_fini(&why);
    return waits;
}

static void await_news(struct ph_hub *hub, struct ph_pending *pending)
{
    pending->verb = AWAITS_NEWS;
    pending->until_ms = hub->now_ms + hub->cluster->dead_after_ms;
    ph_cluster_touch(hub, pending->entry);
}

/* For the result. A node that has handed the child on answers when that runs on the next one, whose
 * row may come later. */
static uint16_t node_of_success(struct ph_hub *hub, const struct ph_entry *entry,
                                const struct ph_member *answerer)
{
    if (!ph_pending_arrives_unseen(hub, entry))
        return answerer->slot;
    return ph_member_by_hash(hub->cluster, ph_entry_rare(entry)->moved_to)->slot;
}

void ph_cluster_read_outcomes(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, PH_REQUESTS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        size_t length, text_length;
        char text[PH_OUTCOME_TEXT_MAX + 1];
        const char *id = ph_unpack_str(frame, PH_ID_MAX, &length);
        uint64_t token = ph_unpack_uint(frame, UINT64_MAX);
        enum ph_outcome outcome = (enum ph_outcome)ph_unpack_uint(frame, PH_OUTCOME_FAILED);
        int code = -(int)ph_unpack_uint(frame, 1 << 16);
        const char *why = ph_unpack_str(frame, PH_OUTCOME_TEXT_MAX, &text_length);
        if (frame->broken)
            return;
        memcpy(text, why, text_length);
        text[text_length] = '\0';
        if (outcome == PH_OUTCOME_FAILED && code == 0)
            code = PH_EFAILED;
        struct ph_pending *pending = find_pending(hub, id, length, token);
        if (!pending)
            continue;
        if (outcome == PH_OUTCOME_SAME && (pending->replaces || pending->epoch > token))
            outcome = PH_OUTCOME_CHANGED; /* the spec or the instance is new */
        if (goes_on_elsewhere(pending, outcome, code))
            ph_cluster_touch(hub, pending->entry);
        else if (has_missed(pending, code))
            follow(hub, pending);
        else if (code == 0 && is_overtaken(pending))
            ph_cluster_settle(hub, pending->entry);
        else if (code == 0 && waits_for_news(hub, pending, text))
            await_news(hub, pending);
        else {
            pending->member = code ? member->slot : node_of_success(hub, pending->entry, member);
            settle(hub, pending, outcome, code, text);
        }
    }
}
