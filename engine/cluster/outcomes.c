/* Serves the requests of other nodes, and sends them their outcomes. See requests.h. */
#include "engine/cluster/requests.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/cluster/implied.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/rivals.h"
#include "engine/cluster/wire_numbers.h"
#include "engine/hub/repeat.h"
#include "engine/spec/spec.h"

/* ---- Outcomes for others -------------------------------------------------------------------- */

/* Outcomes that are sent as one frame. */
struct ph_outcomes {
    struct ph_outcomes *next;
    struct ph_batch batch;
    uint64_t after; /* number in the own log to be sent first */
};

static struct ph_outcomes *outcomes_for(struct ph_member *member)
{
    struct ph_outcomes *last = member->outcomes_last;
    if (last && last->batch.count < PH_JOB_SLICE)
        return last;
    struct ph_outcomes *outcomes = ph_alloc(sizeof *outcomes);
    *(last ? &last->next : &member->outcomes_first) = outcomes;
    member->outcomes_last = outcomes;
    return outcomes;
}

static void drop_outcomes(struct ph_member *member, struct ph_outcomes *first)
{
    member->outcomes_first = first->next;
    if (!first->next)
        member->outcomes_last = NULL;
    ph_text_fini(&first->batch.records);
    ph_free(first);
}

void ph_cluster_drop_outcomes(struct ph_member *member)
{
    while (member->outcomes_first)
        drop_outcomes(member, member->outcomes_first);
}

static bool is_ready(const struct ph_member *member, const struct ph_outcomes *outcomes)
{
    return member->sync.sent_hi >= outcomes->after;
}

void ph_cluster_flush_outcomes(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_outcomes *first;
    if (!ph_member_is_linked(member))
        ph_cluster_drop_outcomes(member);
    while ((first = member->outcomes_first) && is_ready(member, first)) {
        ph_member_flush(hub, member, PH_FRAME_OUTCOMES, &first->batch);
        drop_outcomes(member, first);
    }
}

bool ph_cluster_has_full_outcomes(const struct ph_member *member)
{
    const struct ph_outcomes *first = member->outcomes_first;
    return first && first->batch.count == PH_JOB_SLICE && is_ready(member, first);
}

struct outcome {
    uint64_t token;
    enum ph_outcome what;
    int code;
};

static void put_outcome(struct ph_batch *batch, const char *id, size_t length,
                        const struct outcome *outcome, const char *text)
{
    struct ph_text *records = &batch->records;
    ph_pack_str(records, id, length);
    ph_pack_uint(records, outcome->token);
    ph_pack_uint(records, outcome->what);
    ph_pack_uint(records, (uint64_t)-outcome->code);
    ph_pack_str(records, text ? text : "", text ? strnlen(text, PH_OUTCOME_TEXT_MAX) : 0);
    batch->count++;
}

/* Sent at once, because the change of the intent follows at once. Other outcomes wait for placement
 * updates. */
void ph_cluster_tell_ended(struct ph_hub *hub, struct ph_entry *entry, int code, const char *why)
{
    struct ph_member *author = ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    const struct ph_child *child = ph_entry_child(entry);
    bool ran = child && ph_child_state(child) == PH_STATE_RUNNING;
    struct ph_batch batch = {.count = 0};
    if (!author) /* the intent has no author any more: see ph_cluster_disown */
        author = ph_member_by_hash(hub->cluster, ph_entry_version(entry).author - 1);
    if (author && author->info.self)
        ph_cluster_end_waiting(hub, entry, PH_EVENT_START, ran ? 0 : code, ran ? NULL : why);
    if (!author || author->info.self || !ph_member_is_linked(author))
        return;
    const struct outcome outcome = {
        .token = entry->clock,
        .what = ran ? PH_OUTCOME_CHANGED : PH_OUTCOME_FAILED,
        .code = ran ? 0 : code,
    };
    put_outcome(&batch, entry->id, entry->id_length, &outcome, ran ? NULL : why);
    ph_member_flush(hub, author, PH_FRAME_OUTCOMES, &batch);
    ph_text_fini(&batch.records);
}

/* ---- Requests of other nodes ----------------------------------------------------------------- */

void ph_cluster_outcome(struct ph_hub *hub, struct ph_asker asker, const struct ph_child *child,
                        enum ph_outcome outcome, int code, const char *text)
{
    struct ph_member *member = hub->cluster->members[asker.member];
    if (!ph_member_is_linked(member))
        return;
    if (outcome == PH_OUTCOME_CHANGED &&
        ph_implied_by_row(member, ph_child_entry(child), asker.token))
        return;
    if (ph_child_entry(child))
        ph_cluster_note_own(hub, ph_child_entry(child));
    /* A node that ends or is fenced stops children that are still wanted. The asker of a start goes
     * on waiting then, and sees for itself whether another request has stopped the child. */
    if (code == PH_ESUPERSEDED && hub->stopping) {
        code = PH_ESTOPPING;
        text = "the hub is stopping";
    } else if (code == PH_EREFUSED && hub->fenced) {
        code = asker.token & PH_TO_ONE_NODE ? code : PH_ESTOPPING;
        text = "its node is partitioned";
    }
    struct ph_outcomes *outcomes = outcomes_for(member);
    /* The asker must find the child running when it hears so: the outcome waits for this placement
     * update. */
    if (ph_child_entry(child))
        outcomes->after = ph_directory_log_hi(hub->directory);
    put_outcome(&outcomes->batch, child->id, child->id_length,
                &(struct outcome){asker.token, outcome, code}, text);
}

void ph_cluster_tell_started(struct ph_member *member, const struct ph_entry *entry)
{
    const struct outcome outcome = {.token = entry->clock, .what = PH_OUTCOME_CHANGED};
    put_outcome(&outcomes_for(member)->batch, entry->id, entry->id_length, &outcome, NULL);
}

static void refuse_request(struct ph_member *member, const char *id, size_t length, uint64_t token,
                           int code, const char *text)
{
    const struct outcome outcome = {token, code ? PH_OUTCOME_FAILED : PH_OUTCOME_CHANGED, code};
    put_outcome(&outcomes_for(member)->batch, id, length, &outcome, text);
}

/* Has the request waited through a suspension of this node? Then the others may have taken the
 * child over since, and a restart must not count as later than that. */
static bool may_be_outdated(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    return !member->answered && cluster->awake_ms &&
           hub->now_ms - cluster->awake_ms < cluster->dead_after_ms;
}

static void obey(struct ph_hub *hub, struct ph_member *member, struct ph_child *child,
                 enum ph_event_type verb, uint64_t token)
{
    if (verb == PH_EVENT_RESTART && may_be_outdated(hub, member))
        ph_rivals_note_restart_at(hub, child, member->clock);
    else if (verb == PH_EVENT_RESTART)
        ph_cluster_note_restart(hub, child);
    struct ph_super_call call = {
        .event = verb == PH_EVENT_START ? PH_SUPER_START : PH_SUPER_RESTART,
        .member = member->slot,
        .token = token,
    };
    ph_super_handle(hub, child, &call);
}

static void answer_failed(struct ph_hub *hub, struct ph_asker asker, const struct ph_child *child)
{
    struct ph_text why = PH_TEXT_INIT;
    ph_cluster_tell_failure(child, &why);
    ph_cluster_outcome(hub, asker, child, PH_OUTCOME_FAILED, PH_EFAILED, ph_text_str(&why));
    ph_text_fini(&why);
}

/* Was it given up after an instance that began for this request? Then it needs no other start. */
static bool has_failed_since(const struct ph_child *child, uint64_t token)
{
    return ph_child_exit_rcu(child) &&
           atomic_load_explicit(&child->epoch, memory_order_relaxed) > token;
}

/* Another node has requested a start, and the child exists here already: is the request satisfied?
 * No answer is needed if the child is about to be replaced, because the new instance will be seen.
 * A move may end without one, so then the asker is told to ask again when it sees the child run.
 * If a third node has written a newer intent, the asker is sent that first, so that it does not
 * report success for an outdated request. */
static void answer_whether_up(struct ph_hub *hub, struct ph_member *member, struct ph_child *child,
                              uint64_t token)
{
    enum ph_state state = ph_child_state(child);
    struct ph_super_call call = {.event = PH_SUPER_START, .member = member->slot, .token = token};
    const struct ph_asker asker = {member->slot, token};
    if (!ph_child_entry(child) || !ph_entry_spec_rcu(ph_child_entry(child)))
        return;
    if (state == PH_STATE_MOVING && !has_failed_since(child, token))
        ph_super_start_on_return(child);
    if (state == PH_STATE_MOVING)
        ph_cluster_outcome(hub, asker, child, PH_OUTCOME_FAILED, PH_ESTOPPING, "is being moved");
    if (ph_cluster_is_to_be_replaced(ph_child_entry(child)))
        return;
    if (ph_child_entry(child)->clock > token)
        ph_intents_tell_surely(hub, member, ph_child_entry(child));
    if (state == PH_STATE_RUNNING)
        ph_cluster_outcome(hub, asker, child, PH_OUTCOME_SAME, 0, NULL);
    else if (ph_super_waits(child) || ph_repeat_waits(child))
        ph_cluster_outcome(hub, asker, child, PH_OUTCOME_CHANGED, 0, NULL);
    else if (state == PH_STATE_FAILED ? has_failed_since(child, token)
                                      : ph_cluster_keeps_crashing(child))
        answer_failed(hub, asker, child);
    else if (state == PH_STATE_STARTING && !ph_cluster_child_arrives(child))
        ph_super_await_remote(child, member->slot, token);
    else if (state == PH_STATE_FAILED)
        ph_super_handle(hub, child, &call);
}

/* The asker has seen the child failed. If it has been started since, that instance is left alone.
 */
static void start_if_failed(struct ph_hub *hub, struct ph_member *member, struct ph_child *child,
                            uint64_t token)
{
    if (ph_child_state(child) == PH_STATE_FAILED || ph_super_ends(child)) {
        obey(hub, member, child, PH_EVENT_START, token);
        return;
    }
    ph_super_start_on_return(child);
    ph_cluster_outcome(hub, (struct ph_asker){member->slot, token}, child, PH_OUTCOME_SAME, 0,
                       NULL);
}

static void read_one_request(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    size_t length;
    enum ph_event_type verb = PH_EVENT_TYPES;
    bool known = ph_verb_of_number(ph_unpack_uint(frame, UINT64_MAX), &verb);
    int signal = (int)ph_unpack_uint(frame, 64);
    const char *id = ph_unpack_str(frame, PH_ID_MAX, &length);
    uint64_t token = ph_unpack_uint(frame, UINT64_MAX);
    if (!known || !ph_id_is_valid(id, length))
        ph_unpack_fail(frame);
    if (frame->broken)
        return;
    struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
    if (verb == PH_EVENT_CHILD_UP) {
        if (child && !ph_child_is_replica(child))
            answer_whether_up(hub, member, child, token);
    } else if (!child || ph_cluster_child_is_standby(child)) {
        refuse_request(member, id, length, token, PH_EGONE,
                       ph_cluster_wanted_spec(hub, id, length)
                           ? "it has just left that node"
                           : "it has ended, or was stopped, meanwhile");
    } else if (verb == PH_EVENT_SIGNAL || verb == PH_EVENT_RETRY_MOVE) {
        const char *why = "";
        int rc = verb == PH_EVENT_SIGNAL ? ph_super_signal(child, signal, &why)
                                         : ph_cluster_retry_or_abort(hub, child, signal, &why);
        refuse_request(member, id, length, token, rc, why);
    } else if (verb == PH_EVENT_START) {
        start_if_failed(hub, member, child, token);
    } else {
        obey(hub, member, child, verb, token);
    }
}

void ph_cluster_read_request(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, PH_REQUESTS_MAX);
    for (uint32_t i = 0; i < count && !frame->broken; i++)
        read_one_request(hub, member, frame);
}
