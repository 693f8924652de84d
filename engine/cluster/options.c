/*
 * Shared options: exchange, decision and effect. See options.h for the rules.
 *
 *   agreed         the options that all members share
 *   hub->options   those in effect: the agreed ones, except a `partition` that has to wait
 *                  (partition_waits)
 *   wanted         the lines of this node's configuration
 */
#include "engine/cluster/options.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/rcu.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/option_checks.h"
#include "engine/cluster/option_record.h"

/* Interval of checks while something is expected soon: answers of members, a write to the disk. */
enum { LOOK_MS = 20 };

/* What readers see. Immutable. */
struct shown {
    struct ph_hub_options options, wanted;
};

struct ph_shared_options {
    struct ph_option_record record;
    struct ph_option_version changed;        /* the version in which the lines last changed here */
    struct ph_hub_options agreed;            /* the values of the record */
    struct ph_hub_options wanted;            /* configuration of this node */
    struct ph_option_record stored;          /* as read from the journal */
    char stored_wanted[PH_OPTIONS_SAID_MAX]; /* configuration at that time */
    /* A configuration that was refused, or "". It is not `wanted`, so a reload tries it again. But
     * it is saved as such, since a restart would apply it unchecked. */
    char declined[PH_OPTIONS_SAID_MAX];
    bool was_stored, unsaved;
    uint64_t saved_call; /* number of the journal write with the last record */
    uint16_t from; /* member that the agreed options came from; its `partition` may have to wait */
    uint64_t joined_ms;           /* since when it waits with that member in the view, or 0 */
    bool has[PH_MEMBERS_MAX];     /* members that are known to have these options */
    bool differs[PH_MEMBERS_MAX]; /* members that told other lines last */
    /* Session in which the refusal of a member was reported, so that it is reported once. */
    uint64_t refused[PH_MEMBERS_MAX];
    bool parts;        /* sessions with members that do not know these options are to be ended */
    uint64_t again_ms; /* next hello to refused members; 0: none was refused */
    struct ph_op *waiting;             /* `hub set` requests that wait for members */
    struct ph_hub_timer timer;         /* for all that waits */
    _Atomic(struct shown *) published; /* release by the hub, acquire by readers */
};

/* ---- Versions -------------------------------------------------------------------------------- */

static struct ph_option_version own_version(const struct ph_hub *hub, uint64_t clock)
{
    if (!hub->cluster)
        return (struct ph_option_version){0};
    return (struct ph_option_version){
        .clock = clock,
        .began = hub->cluster->generation,
        .author = hub->cluster->members[0]->info.name_hash,
    };
}

/* The key of a strategy that came with protocol 4, if they have one; else NULL. */
static const char *new_strategy(const struct ph_hub_options *options)
{
    if (ph_rule_applies(options))
        return "partition";
    if (options->distribution != PH_DISTRIBUTION_HASH)
        return "distribution";
    if (options->redundancy != PH_REDUNDANCY_SINGLE)
        return "redundancy";
    return options->sync != PH_SYNC_PUBSUB ? "sync" : NULL;
}

/* ---- Taking effect --------------------------------------------------------------------------- */

static void publish(struct ph_hub *hub)
{
    struct ph_shared_options *shared = hub->shared;
    struct shown *shown = ph_alloc(sizeof *shown);
    shown->options = hub->options;
    shown->wanted = shared->wanted;
    ph_rcu_free(atomic_exchange_explicit(&shared->published, shown, memory_order_acq_rel));
}

/* The number of nodes that have this one in their view, itself included. */
static unsigned count_answering(const struct ph_cluster *cluster)
{
    unsigned count = 1;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        count +=
            member->info.in_view && member->echoed_ms && (member->flags & PH_HEARTBEAT_IN_VIEW);
    }
    return count;
}

/* Is the agreed strategy in effect, with the options of its rule? */
static bool is_in_effect(const struct ph_hub *hub)
{
    const struct ph_hub_options *agreed = &hub->shared->agreed;
    return hub->options.partition == agreed->partition &&
           ph_options_hash_rule(&hub->options) == ph_options_hash_rule(agreed);
}

static void keep_strategy(struct ph_hub_options *options, const struct ph_hub_options *before)
{
    options->partition = before->partition;
    options->majority_initial_size = before->majority_initial_size;
    options->static_size = before->static_size;
    options->static_startup_confirm = before->static_startup_confirm;
    options->dynamic_percent = before->dynamic_percent;
    options->dynamic_window_ms = before->dynamic_window_ms;
}

/* Are so many nodes a majority by the agreed options? majority.initial_size counts the nodes of the
 * hub that it comes from, so these must not fill its seats. */
static bool are_enough(const struct ph_hub *hub, unsigned nodes)
{
    uint64_t size = hub->cluster->quorum_max;
    return nodes > size / 2 &&
           size == ph_quorum_size_by(hub->cluster, hub->options.majority_initial_size,
                                     hub->shared->agreed.majority_initial_size);
}

/* Are answers of members missing that the agreed strategy needs for a lease? Once all have
 * answered, a side without a quorum has to stop. But a majority first gets `dead-after` to gather:
 * the nodes of a hub link one after the other, and which of them vote is not known yet. */
static bool lacks_answers(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_shared_options *shared = hub->shared;
    unsigned answering = count_answering(cluster);
    bool lacks_some = answering < cluster->in_view;
    if (ph_rule_applies(&shared->agreed))
        return lacks_some && answering < ph_rule_needed(hub, &shared->agreed, answering);
    if (shared->agreed.partition != PH_PARTITION_MAJORITY)
        return false;
    bool too_few = !are_enough(hub, answering);
    bool gathers = !shared->joined_ms || hub->now_ms < shared->joined_ms + cluster->dead_after_ms;
    return gathers ? lacks_some || too_few : lacks_some && too_few;
}

/* Does this side run, and has it a majority of its own by the agreed options? It is then a hub that
 * was founded separately, and only the rules for those (quorum.h) keep it apart from the other. */
static bool has_own_majority(const struct ph_hub *hub)
{
    unsigned answering = count_answering(hub->cluster);
    return hub->shared->agreed.partition == PH_PARTITION_MAJORITY && !hub->fenced &&
           answering == hub->cluster->in_view && are_enough(hub, answering);
}

/* Any other new partition strategy from nodes outside of the view must wait until this node has
 * joined them, or they are silent. Otherwise this side would stop all its children for lack of a
 * quorum, or run all of them without a fence. */
static bool partition_waits(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_member *from = cluster ? cluster->members[hub->shared->from] : NULL;
    if (!from || from->info.self || hub->now_ms >= from->heard_ms + cluster->lease_ms)
        return false;
    return from->info.in_view ? lacks_answers(hub) : !has_own_majority(hub);
}

/* Sets the timer while an option, a request or a refused member waits. */
static void arm(struct ph_hub *hub)
{
    struct ph_shared_options *shared = hub->shared;
    bool waits = !is_in_effect(hub) || shared->waiting || shared->parts;
    if (!hub->cluster || hub->stopped || (!waits && !shared->again_ms))
        return;
    uint64_t pause_ms = waits ? LOOK_MS : hub->cluster->heartbeat_ms;
    ph_wheel_add(&hub->wheel, &shared->timer.timer, hub->now_ms + pause_ms);
}

/* Applies the agreed options, in the same step. */
static void take_effect(struct ph_hub *hub)
{
    struct ph_shared_options *shared = hub->shared;
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_hub_options before = hub->options;
    bool keeps = !is_in_effect(hub) && partition_waits(hub);
    hub->options = shared->agreed;
    if (keeps)
        keep_strategy(&hub->options, &before);
    shared->parts = cluster && new_strategy(&shared->agreed);
    publish(hub);
    arm(hub);
    ph_past_review(hub);
    if (!cluster)
        return;
    if (!cluster->met) /* they are those of the hub that this node joins */
        ph_recovery_begin(hub);
    ph_retention_review(hub);
    if (hub->options.partition != before.partition)
        ph_rule_forget_absent(cluster);
    cluster->options_hash = ph_options_hash(&shared->agreed);
    cluster->awaits_majority = keeps && shared->agreed.partition == PH_PARTITION_MAJORITY;
    ph_quorum_take_first(cluster, before.majority_initial_size, hub->options.majority_initial_size);
}

void ph_options_review(struct ph_hub *hub)
{
    struct ph_shared_options *shared = hub->shared;
    if (!shared)
        return; /* the hub is being created */
    if (!shared->record.of_several && hub->cluster->in_view > 1) {
        shared->record.of_several = shared->unsaved = true;
        if (shared->record.version.clock == PH_CLOCK_OF_ONE)
            shared->record.version.clock = PH_CLOCK_OF_SEVERAL;
    }
    if (is_in_effect(hub))
        return;
    if (!shared->joined_ms && hub->cluster->members[shared->from]->info.in_view)
        shared->joined_ms = hub->now_ms;
    if (partition_waits(hub))
        return;
    take_effect(hub);
    ph_cluster_publish(hub);
}

/* Reviews what depends on options, but is otherwise only checked when something else changes. */
static void review(struct ph_hub *hub)
{
    if (!hub->cluster)
        return;
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
    ph_cluster_publish(hub);
}

/* ---- Exchange with members ------------------------------------------------------------------- */

/* OPTIONS: asks for options in return; version: clock of the last change, generation of the hub
 * that began, hash of its node's name; lines KEY=VALUE; extras with their clocks. */
void ph_options_tell(struct ph_hub *hub, struct ph_member *member, bool asks)
{
    const struct ph_option_record *record = &hub->shared->record;
    struct ph_text frame = PH_TEXT_INIT;
    if (member->protocol < PH_PROTOCOL_EXTRAS)
        return;
    ph_frame_start(hub, &frame, PH_FRAME_OPTIONS, 0);
    ph_pack_bool(&frame, asks);
    ph_pack_uint(&frame, record->version.clock);
    ph_pack_uint(&frame, record->version.began);
    ph_pack_uint(&frame, record->version.author);
    ph_pack_str(&frame, record->said, strlen(record->said));
    ph_option_record_pack_clocks(record, &frame);
    ph_member_send(hub, member, PH_LINK_STREAM, &frame);
}

/* Sends a hello to members that were refused but are able to adopt options. */
static void connect_again(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    hub->shared->again_ms = 0; /* a member that is refused again sets it again */
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (member->info.peer && !member->connected && member->protocol >= PH_PROTOCOL_EXTRAS)
            ph_member_hello_later(hub->cluster, member);
    }
}

/* Sends the options to all members, and a hello to those that were refused for other options. */
static void spread(struct ph_hub *hub, const struct ph_member *from)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; cluster && slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (member->info.peer && !member->connected)
            ph_member_hello_later(hub->cluster, member);
        else if (member->info.peer && member != from)
            ph_options_tell(hub, member, true);
    }
}

static bool may_lack(const struct ph_hub *hub, uint16_t slot)
{
    const struct ph_member *member = hub->cluster->members[slot];
    return member->info.in_view && !hub->shared->has[slot] &&
           member->protocol >= PH_PROTOCOL_EXTRAS;
}

static bool everybody_has(const struct ph_hub *hub)
{
    for (uint16_t slot = 1; hub->cluster && slot < hub->cluster->count; slot++)
        if (may_lack(hub, slot))
            return false;
    return true;
}

/* A member that has taken the options from a third one has not told this one. */
static void ask_who_may_lack(struct ph_hub *hub)
{
    for (uint16_t slot = 1; hub->cluster && slot < hub->cluster->count; slot++)
        if (may_lack(hub, slot) && hub->cluster->members[slot]->info.peer)
            ph_options_tell(hub, hub->cluster->members[slot], true);
}

/* Is the record on the disk? Also true without a journal, or if the disk fails, so that nobody
 * waits in vain. */
static bool is_saved(const struct ph_hub *hub)
{
    const struct ph_journal *journal = hub->cluster ? &hub->cluster->journal : NULL;
    return !journal || !journal->on || journal->failed || journal->emptied ||
           (!hub->shared->unsaved && journal->done >= hub->shared->saved_call);
}

static void answer(struct ph_hub *hub)
{
    struct ph_op *op = hub->shared->waiting;
    if (!op || !everybody_has(hub) || !is_saved(hub))
        return;
    hub->shared->waiting = NULL;
    const char *unkept = ph_cluster_not_durable(hub, (struct ph_commit_point){.record = true});
    for (struct ph_op *next; op; op = next) {
        bool fails = unkept && atomic_load_explicit(&op->changed, memory_order_relaxed);
        next = op->next;
        ph_hub_finish_op(hub, op, fails ? PH_EFAILED : 0, fails ? unkept : NULL);
    }
}

/* ---- Agreeing -------------------------------------------------------------------------------- */

static void refuse(struct ph_hub *hub, const struct ph_member *member, const char *why)
{
    struct ph_shared_options *shared = hub->shared;
    if (member->protocol >= PH_PROTOCOL_EXTRAS)
        shared->again_ms = hub->now_ms + hub->cluster->dead_after_ms;
    arm(hub);
    if (shared->refused[member->slot] == member->info.peer)
        return;
    shared->refused[member->slot] = member->info.peer;
    ph_hub_record(hub, "member_refused", "", 0, "%s has the hub with other %s", member->info.name,
                  why);
}

void ph_options_refuse(struct ph_hub *hub, struct ph_member *member, bool asks)
{
    if (member->protocol < PH_PROTOCOL_EXTRAS)
        refuse(hub, member, "strategies: give all nodes the same options");
    else if (!asks)
        refuse(hub, member, "options, and does not take those of this one: see its events");
}

/* Ends the sessions with members that do not know the agreed strategy. */
static void part_from_old(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    hub->shared->parts = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (!ph_member_is_linked(member) || member->protocol >= PH_PROTOCOL_STRATEGIES)
            continue;
        refuse(hub, member, "options, and does not know their strategy: upgrade it");
        ph_member_disconnect(member);
        ph_sync_end(member);
        ph_due_at_end(cluster, PH_DUE_REVIEW);
    }
}

static int read_options(const struct ph_hub *hub, const struct ph_option_record *record,
                        struct ph_hub_options *options, struct ph_error *error)
{
    int rc = ph_option_record_read(record, options, error);
    const struct ph_member *old = rc == 0 ? ph_options_old_member(hub) : NULL;
    if (old && ph_options_hash(options) != hub->cluster->options_hash)
        return ph_error_set(error, PH_EREFUSED, "%s is of a version that cannot change them",
                            old->info.name);
    return rc;
}

/* The lines of the record have changed, and `options` are their values. */
static void agree(struct ph_hub *hub, const struct ph_hub_options *options, uint16_t from)
{
    struct ph_shared_options *shared = hub->shared;
    if (options->partition != shared->agreed.partition)
        shared->joined_ms = 0;
    shared->agreed = *options;
    shared->from = from;
    shared->unsaved = true;
    shared->changed = shared->record.version;
    memset(shared->has, 0, sizeof shared->has);
    take_effect(hub);
}

static int adopt(struct ph_hub *hub, struct ph_member *member,
                 const struct ph_option_record *record, struct ph_error *error)
{
    struct ph_shared_options *shared = hub->shared;
    struct ph_text changes = PH_TEXT_INIT;
    struct ph_hub_options options;
    if (strcmp(record->said, shared->record.said) == 0) {
        shared->unsaved |= ph_option_version_is_later(&record->version, &shared->record.version);
        shared->record = *record;
        return 0;
    }
    int rc = read_options(hub, record, &options, error);
    if (rc)
        return rc;
    bool in_view = member->info.in_view;
    unsigned count = ph_hub_options_differ(&options, &shared->agreed, &changes);
    shared->record = *record;
    agree(hub, &options, member->slot);
    if (count)
        ph_hub_record(hub, in_view ? "options_set" : "options_taken", "", 0, "%s, as %s has it",
                      ph_text_str(&changes), member->info.name);
    ph_text_fini(&changes);
    spread(hub, member);
    review(hub);
    return 0;
}

/* If the two records cannot be joined, the later one counts as a whole. If that has values that
 * this version does not know, the two nodes stay apart. */
static void take(struct ph_hub *hub, struct ph_member *member,
                 const struct ph_option_record *theirs)
{
    const struct ph_option_record *ours = &hub->shared->record;
    struct ph_option_record joined;
    struct ph_error error = {0};
    char why[sizeof error.text + 16];
    if (ph_option_record_join(ours, theirs, own_version(hub, 0), &joined) &&
        adopt(hub, member, &joined, &error) == 0)
        return;
    if (ph_option_version_is_later(&theirs->version, &ours->version) &&
        adopt(hub, member, theirs, &error)) {
        snprintf(why, sizeof why, "options: %s", error.text);
        refuse(hub, member, why);
    }
}

/* A member that takes its session for begun does not greet again when it adopts options, but only
 * tells them. The frame before a hello does not ask, and equal lines are news only once, so hellos
 * cannot chase each other. */
static void greet_if_agreed(struct ph_hub *hub, struct ph_member *member, bool same, bool asks)
{
    struct ph_shared_options *shared = hub->shared;
    bool news = asks || shared->differs[member->slot];
    shared->differs[member->slot] = !same;
    if (same && news && !member->connected && shared->refused[member->slot] == member->info.peer)
        ph_member_hello_later(hub->cluster, member);
}

void ph_cluster_read_options(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    struct ph_shared_options *shared = hub->shared;
    const struct ph_option_version *version = &shared->record.version, before = *version;
    struct ph_option_record theirs = {0};
    bool asks = ph_unpack_bool(frame);
    theirs.version.clock = ph_unpack_uint(frame, UINT64_MAX / 2);
    theirs.version.began = ph_unpack_uint(frame, UINT64_MAX);
    theirs.version.author = ph_unpack_uint(frame, UINT64_MAX);
    ph_unpack_name(frame, theirs.said, sizeof theirs.said);
    ph_option_record_unpack_clocks(&theirs, frame);
    if (ph_unpack_end(frame) < 0)
        return;
    take(hub, member, &theirs);
    bool taken = ph_option_version_is_later(version, &before);
    bool same = strcmp(theirs.said, shared->record.said) == 0;
    bool outdated = ph_option_version_is_later(version, &theirs.version);
    shared->has[member->slot] =
        same && !(outdated && ph_option_version_is_later(&shared->changed, &theirs.version));
    /* A version rises without a frame when a second node joins. A member that was sent the lower
     * one has kept its own options, and learns of the higher one now. */
    bool behind = outdated && !same;
    /* A member that makes the same join, or gets it from a third one, says so only if asked. */
    bool awaited = shared->waiting && !shared->has[member->slot] && (same || taken);
    if (asks || taken || behind || awaited)
        ph_options_tell(hub, member, awaited);
    greet_if_agreed(hub, member, same, asks);
    answer(hub);
}

/* ---- `hub set` ------------------------------------------------------------------------------- */

/* Later than all that the record has, also if the hub's clock has lost its time. */
static uint64_t next_clock(struct ph_hub *hub)
{
    uint64_t latest = ph_option_record_latest(&hub->shared->record);
    if (latest < PH_CLOCK_OF_FIRST_SET)
        latest = PH_CLOCK_OF_FIRST_SET;
    if (hub->last_epoch < latest)
        hub->last_epoch = latest;
    return hub->cluster ? ph_hub_clock(hub) : 0;
}

/* The record has the lines of `next`. */
static void announce(struct ph_hub *hub, const struct ph_hub_options *next, const char *changes)
{
    agree(hub, next, 0);
    ph_hub_record(hub, "options_set", "", 0, "%s", changes);
    spread(hub, NULL);
    review(hub);
}

static void set(struct ph_hub *hub, const struct ph_hub_options *next, const char *lines,
                const char *changes)
{
    uint64_t clock = next_clock(hub);
    ph_option_record_set(&hub->shared->record, next, lines, clock);
    hub->shared->record.version = own_version(hub, clock);
    announce(hub, next, changes);
}

/* Finds the lines that are new in the configuration, and stores the configuration. */
static int read_line(struct ph_hub *hub, const char *said, struct ph_text *news,
                     struct ph_error *error)
{
    struct ph_shared_options *shared = hub->shared;
    struct ph_hub_options wanted;
    int rc = ph_hub_options_parse(&wanted, NULL, 0, error);
    if (rc == 0)
        rc = ph_hub_options_merge(&wanted, said, error);
    if (rc)
        return rc;
    ph_hub_options_news(wanted.said, shared->wanted.said, news);
    shared->wanted = wanted;
    shared->declined[0] = '\0';
    shared->unsaved = true;
    return 0;
}

/* Adds lines to the configuration with which the hub has begun. One that was written while the node
 * was down is left out, so that the next reload finds it new. */
static int add_lines(struct ph_hub *hub, const char *said, struct ph_error *error)
{
    struct ph_shared_options *shared = hub->shared;
    struct ph_text known = PH_TEXT_INIT;
    ph_hub_options_common(said, shared->was_stored ? shared->stored_wanted : said, &known);
    int rc = ph_hub_options_merge(&shared->wanted, ph_text_str(&known), error);
    shared->unsaved = true;
    ph_text_fini(&known);
    return rc;
}

static void wait_for_members(struct ph_hub *hub, struct ph_op *op)
{
    if (!op)
        return;
    op->next = hub->shared->waiting;
    hub->shared->waiting = op;
    answer(hub);
    arm(hub);
}

/* Sets the lines, and completes the op when the members have them. Returns its error. */
static int set_lines(struct ph_hub *hub, const char *lines, struct ph_op *op)
{
    struct ph_hub_options next = hub->shared->agreed;
    struct ph_text changes = PH_TEXT_INIT;
    struct ph_error error = {0};
    unsigned count = 0;
    int rc = ph_hub_options_merge(&next, lines, &error);
    if (rc == 0)
        rc = ph_hub_options_check(&next, &error);
    if (rc == 0)
        count = ph_hub_options_differ(&next, &hub->shared->agreed, &changes);
    if (count)
        rc = ph_options_check_change(hub, &next, &error);
    if (rc == 0 && count && new_strategy(&next) && !new_strategy(&hub->shared->agreed))
        rc = ph_intents_check_protocol(hub, PH_PROTOCOL_STRATEGIES, new_strategy(&next), &error);
    if (rc) {
        ph_hub_finish_op(hub, op, rc, error.text);
    } else {
        if (count)
            set(hub, &next, lines, ph_text_str(&changes));
        else
            ask_who_may_lack(hub);
        for (unsigned i = 0; op && i < count; i++)
            ph_op_changed(op, NULL);
        wait_for_members(hub, op);
    }
    ph_text_fini(&changes);
    return rc;
}

/* A configuration that is invalid in itself is not saved. A restart leaves it out, too, and must
 * find all of it new once it is mended. */
static void decline(struct ph_hub *hub, const struct ph_hub_options *former)
{
    struct ph_shared_options *shared = hub->shared;
    struct ph_hub_options all = shared->agreed;
    struct ph_error error = {0};
    if (ph_hub_options_merge(&all, shared->wanted.said, &error) == 0 &&
        ph_hub_options_check(&all, &error) == 0)
        memcpy(shared->declined, shared->wanted.said, sizeof shared->declined);
    shared->wanted = *former;
    publish(hub);
}

/* For `hub set`, and for the options of this node's configuration (`configured`). Of a
 * configuration only lines that are new apply, so that it never overrides a later `hub set`. */
void ph_options_on_set(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_text news = PH_TEXT_INIT;
    struct ph_error error = {0};
    const struct ph_hub_options former = hub->shared->wanted;
    int rc = 0;
    if (event->options.adds)
        rc = add_lines(hub, event->options.said, &error);
    else if (event->options.configured)
        rc = read_line(hub, event->options.said, &news, &error);
    else
        ph_text_put(&news, event->options.said);
    publish(hub);
    if (rc || event->options.adds)
        ph_hub_finish_op(hub, event->op, rc, error.text);
    else if (set_lines(hub, ph_text_str(&news), event->op) < 0 && event->options.configured)
        decline(hub, &former);
    event->op = NULL;
    ph_text_fini(&news);
}

/* ---- The journal ----------------------------------------------------------------------------- */

bool ph_options_are_unsaved(const struct ph_hub *hub)
{
    return hub->shared && hub->shared->unsaved;
}

/* Record OPTIONS: clock of the last change, lines of the options, lines of the node's
 * configuration; extras with the clocks of the lines. */
void ph_options_save(struct ph_hub *hub, struct ph_text *record)
{
    struct ph_shared_options *shared = hub->shared;
    shared->unsaved = false;
    shared->saved_call = hub->cluster->journal.calls + 1;
    ph_pack_uint(record, shared->record.version.clock);
    ph_pack_str(record, shared->record.said, strlen(shared->record.said));
    const char *wanted = shared->declined[0] ? shared->declined : shared->wanted.said;
    ph_pack_str(record, wanted, strlen(wanted));
    ph_option_record_pack_clocks(&shared->record, record);
}

void ph_options_restore(struct ph_hub *hub, struct ph_unpack *record)
{
    struct ph_shared_options *shared = hub->shared;
    struct ph_option_record stored = {.version.clock = ph_unpack_uint(record, UINT64_MAX / 2)};
    struct ph_hub_options options;
    struct ph_error error = {0};
    ph_unpack_name(record, stored.said, sizeof stored.said);
    ph_unpack_name(record, shared->stored_wanted, sizeof shared->stored_wanted);
    ph_option_record_unpack_clocks(&stored, record);
    if (record->broken)
        return;
    shared->stored = stored;
    shared->was_stored = read_options(hub, &stored, &options, &error) == 0;
    if (!shared->was_stored)
        ph_hub_record(hub, "journal_refused", "", 0, "hub options: %s", error.text);
}

/* Applies lines of the configuration to the `stored` values like a `hub set`, if they fit and
 * change something. Until the first join the version stays below any that the node has missed,
 * because a member of an earlier program would take the record as a whole. */
static bool apply_edit(struct ph_hub *hub, const struct ph_hub_options *stored, const char *lines)
{
    struct ph_option_record *record = &hub->shared->record;
    struct ph_hub_options next = *stored;
    struct ph_text changes = PH_TEXT_INIT;
    struct ph_error error = {0};
    if (ph_hub_options_merge(&next, lines, &error) || ph_hub_options_check(&next, &error))
        return false;
    if (ph_hub_options_differ(&next, stored, &changes)) {
        uint64_t clock = record->version.clock;
        ph_option_record_set(record, &next, lines, next_clock(hub));
        record->version.clock = clock < PH_CLOCK_OF_FIRST_SET ? PH_CLOCK_OF_FIRST_SET : clock + 1;
        announce(hub, &next, ph_text_str(&changes));
    } else if (strcmp(stored->said, hub->shared->agreed.said) != 0) {
        bool differ = ph_hub_options_differ(stored, &hub->shared->agreed, &changes);
        hub->shared->agreed = *stored;
        take_effect(hub);
        if (differ)
            ph_hub_record(hub, "options_taken", "", 0, "%s, as the hub had it last",
                          ph_text_str(&changes));
        review(hub);
    }
    ph_text_fini(&changes);
    return true;
}

/* Restores the options that the node had when it ended, with the lines of its configuration that
 * have changed since. A new strategy may need older lines, too. An edit that does not fit even
 * then is left out. */
static void take_stored(struct ph_hub *hub)
{
    struct ph_shared_options *shared = hub->shared;
    struct ph_text news = PH_TEXT_INIT;
    struct ph_hub_options stored;
    struct ph_error error = {0};
    int rc = ph_option_record_read(&shared->stored, &stored, &error);
    ph_assert(rc == 0); /* ph_options_restore has read it */
    shared->record = shared->stored;
    shared->record.version = own_version(hub, shared->stored.version.clock);
    ph_hub_options_news(shared->wanted.said, shared->stored_wanted, &news);
    if (!apply_edit(hub, &stored, ph_text_str(&news)) &&
        !apply_edit(hub, &stored, shared->wanted.said))
        (void)apply_edit(hub, &stored, "");
    ph_text_fini(&news);
}

void ph_options_restored(struct ph_hub *hub)
{
    if (hub->shared->was_stored)
        take_stored(hub);
    ph_recovery_begin(hub);
    if (ph_rule_applies(&hub->options))
        ph_rule_guess_absent(hub);
}

/* ---- Creation and end ------------------------------------------------------------------------ */

static void timer_fired(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_shared_options *shared = hub->shared;
    (void)timer;
    if (!is_in_effect(hub))
        review(hub);
    answer(hub);
    if (shared->parts)
        part_from_old(hub);
    if (shared->again_ms && hub->now_ms >= shared->again_ms)
        connect_again(hub);
    arm(hub);
}

void ph_options_adopt(struct ph_hub *hub)
{
    hub->shared->record.version = own_version(hub, PH_CLOCK_OF_ONE);
}

void ph_options_begin(struct ph_hub *hub)
{
    struct ph_shared_options *shared = ph_alloc(sizeof *shared);
    hub->shared = shared;
    shared->agreed = shared->wanted = hub->options;
    ph_option_record_set(&shared->record, &hub->options, "", 0);
    shared->unsaved = true;
    shared->timer.fire = timer_fired;
    if (hub->cluster)
        ph_options_adopt(hub);
    publish(hub);
}

void ph_options_end(struct ph_hub *hub)
{
    struct ph_shared_options *shared = hub->shared;
    for (struct ph_op *op = shared->waiting, *next; op; op = next) {
        next = op->next;
        ph_hub_finish_op(hub, op, PH_ESTOPPING, "the hub is ending");
    }
    ph_rcu_free(atomic_load_explicit(&shared->published, memory_order_relaxed));
    hub->shared = NULL;
    ph_free(shared);
}

void ph_hub_options_now(const struct ph_hub *hub, struct ph_hub_options *options,
                        struct ph_hub_options *wanted)
{
    ph_rcu_enter();
    const struct shown *shown = ph_rcu_load(&hub->shared->published);
    *options = shown->options;
    if (wanted)
        *wanted = shown->wanted;
    ph_rcu_exit();
}
