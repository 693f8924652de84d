/*
 * Warm passive replicas. Each `replica.stream` the primary saves its state and goes on, unless
 * nothing has changed. Its node keeps that state, and sends it to the nodes with a passive replica.
 * They only keep it, too: it is loaded once, by the promotion. A new replica gets it at once.
 *
 * A state that is lost with a session is sent again the next time. One that finds no room in a link
 * tries again after a random pause, so that the same children do not always come too late. After
 * PATIENCE_MS it also joins the queue of a link that is behind.
 *
 * When the primary is lost, one node has to start the child (ph_cluster_starter), and may lack the
 * state. Then the nodes that have it relay it there, and the start waits for that.
 *
 * A node drops the state with its last instance, as at a fence. It remembers that until it sees the
 * child run, so that it can report the loss if it is the one that begins the child empty.
 */
#include "engine/cluster/replicas.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/prng.h"
#include "engine/cluster/quorum.h"
#include "engine/cluster/stream.h"
#include "engine/hub/role.h"

enum { RESEND_MS = 100, REPEAT_INTERVALS_MAX = 32, PATIENCE_MS = 10000, RELAY_MS = 1000 };

bool ph_stream_applies(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    return hub->options.replica_stream_ms && ph_hub_replicates(hub, spec) &&
           hub->options.replica_model == PH_REPLICA_ACTIVE_PASSIVE &&
           hub->kind_of(spec)->can_prepare(spec);
}

/* Has a `restart` begun an instance since a state was saved? It leaves the intent as it is. To obey
 * that intent is no sign of one: a second `start` may be younger than the instance. */
static bool was_restarted_since(const struct ph_entry *entry, uint64_t clock, uint64_t epoch)
{
    uint64_t saved = clock > epoch ? clock : epoch;
    const struct ph_placement *at = ph_entry_first_rcu(entry);
    while (at && ph_placement_claim(at).obeys <= saved)
        at = ph_placement_next_rcu(at);
    return at != NULL;
}

bool ph_stream_is_warm(const struct ph_entry *entry)
{
    const struct ph_stream *stream = ph_entry_rare(entry)->stream;
    return stream && (stream->clock == entry->clock || ph_entry_is_edit_of(entry, stream->clock)) &&
           !was_restarted_since(entry, stream->clock, stream->epoch);
}

/* A replica that went just before this node found itself left out may have been promoted. */
bool ph_stream_is_replicated(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_stream *stream = ph_entry_rare(entry)->stream;
    return stream && stream->replicated_ms && (stream->state.length || !stream->failing) &&
           ph_deadline(stream->replicated_ms, 2 * cluster->dead_after_ms) > cluster->excluded_ms;
}

static bool has_state(const struct ph_entry *entry)
{
    return ph_stream_is_warm(entry) && ph_entry_rare(entry)->stream->state.length;
}

bool ph_stream_copy(struct ph_hub *hub, const struct ph_entry *entry, struct ph_text *copy)
{
    if (!has_state(entry))
        return false;
    const struct ph_stream *stream = ph_entry_rare(entry)->stream;
    ph_text_append(copy, stream->state.data, stream->state.length);
    ph_hub_record(hub, "child_restored", entry->id, 0, "with its last streamed state, %zu bytes",
                  stream->state.length);
    return true;
}

static bool receives(const struct ph_hub *hub, const struct ph_replica *replica)
{
    return replica->member && replica->report.passive &&
           ph_cluster_in_view(hub->cluster, replica->member);
}

static bool is_warm(const struct ph_replica *replica)
{
    return replica && replica->report.passive && !replica->report.cold;
}

/* Has another member, with that protocol at least, a replica with the state? */
static bool has_holder(const struct ph_hub *hub, const struct ph_entry *entry, uint32_t protocol)
{
    const struct ph_replica *at = ph_entry_first_replica_rcu(entry);
    while (at && !(receives(hub, at) && is_warm(at) &&
                   hub->cluster->members[at->member]->protocol >= protocol))
        at = ph_replica_next_rcu(at);
    return at != NULL;
}

/* Is the child still meant to go on with that state? Not after a stop, a `restart` or a
 * replacement. Where two sides may run it, or a move was under way, a later state may yet come. */
static bool is_missed(const struct ph_hub *hub, const struct ph_entry *entry,
                      struct ph_dropped dropped)
{
    if (!dropped.clock || dropped.clock != entry->clock ||
        ph_entry_more(entry)->anew > dropped.epoch || ph_entry_more(entry)->retained ||
        !ph_stream_applies(hub, entry) || !ph_quorum_is_exclusive(hub) ||
        was_restarted_since(entry, dropped.clock, dropped.epoch))
        return false;
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at))
        if (ph_placement_state(at) == PH_STATE_STOPPING ||
            ph_placement_state(at) == PH_STATE_MOVING)
            return false;
    return hub->fenced || !ph_cluster_live_placement(hub->cluster, entry, 0);
}

void ph_stream_restore(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    struct ph_stream *stream = entry ? ph_entry_rare(entry)->stream : NULL;
    struct ph_text copy = PH_TEXT_INIT;
    if (!stream || ph_super_keeps_state(child))
        return;
    if (ph_stream_copy(hub, entry, &copy))
        ph_super_keep_state(child, &copy);
    else if (is_missed(hub, entry, stream->dropped) && !ph_stream_is_warm(entry) &&
             !has_holder(hub, entry, 0))
        ph_hub_record_text(hub, "state_lost", entry->id, 0,
                           "its streamed state has ended with its instances, so it begins empty");
    stream->dropped = (struct ph_dropped){0};
}

static bool has_other_node(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    for (uint16_t slot = 1; spec && slot < cluster->count; slot++)
        if (ph_member_may_own(cluster->members[slot]) &&
            ph_member_may_run(&cluster->members[slot]->info, spec, entry))
            return true;
    return false;
}

/* Once for each state: a node that cannot load it either sends the child back here. */
bool ph_stream_pass_on(struct ph_hub *hub, const struct ph_child *child)
{
    const struct ph_entry *entry = ph_child_entry(child);
    if (!entry || !has_state(entry) || ph_entry_rare(entry)->stream->passed_on ||
        !has_other_node(hub->cluster, entry))
        return false;
    ph_entry_rare(entry)->stream->passed_on = true;
    return true;
}

void ph_stream_note_change(struct ph_entry *entry)
{
    if (ph_entry_rare(entry)->stream)
        ph_entry_rare(entry)->stream->served = 0;
}

/* ---- The primary ----------------------------------------------------------------------------- */

/* A hash of the primary's instance, and of the sessions with the replicas that receive its state,
 * or only with those that lack one. */
static uint64_t audience_of(const struct ph_hub *hub, const struct ph_entry *entry, bool cold)
{
    uint64_t epoch = atomic_load_explicit(&ph_entry_child(entry)->epoch, memory_order_relaxed);
    uint64_t hash = ph_mix(entry->clock, epoch);
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(entry); at;
         at = ph_replica_next_rcu(at))
        if (receives(hub, at) && (!cold || at->report.cold))
            hash += ph_mix(at->member, hub->cluster->members[at->member]->sessions);
    return hash;
}

static bool has_cold(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_replica *at = ph_entry_first_replica_rcu(entry);
    while (at && !(receives(hub, at) && at->report.cold))
        at = ph_replica_next_rcu(at);
    return at != NULL;
}

static bool runs_here(const struct ph_entry *entry)
{
    return entry->has_child && ph_child_state(ph_entry_child(entry)) == PH_STATE_RUNNING &&
           !ph_cluster_has_other_spec(entry);
}

static void ask(struct ph_hub *hub, struct ph_stream *stream)
{
    struct ph_child *child = ph_entry_child(stream->entry);
    struct ph_child_info info;
    ph_child_figures_rcu(child, &info);
    if (stream->asked == info.instance && stream->asked_epoch == info.epoch)
        return;
    stream->asked = info.instance;
    stream->asked_epoch = info.epoch;
    stream->handled = info.handled;
    stream->cold = audience_of(hub, stream->entry, true);
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_SNAPSHOT});
}

/* A replica that still lacks the state is sent it after 1, 2, 4 … intervals. In a busy hub its
 * report is only late, and states for all such replicas would make it later. A save that has failed
 * is repeated at the same times. */
static bool is_time_to_repeat(const struct ph_hub *hub, struct ph_stream *stream)
{
    bool lacks = stream->retries || has_cold(hub, stream->entry);
    uint32_t waited = stream->lacked_for = lacks ? stream->lacked_for + 1 : 0;
    return waited && ((waited & (waited - 1)) == 0 || waited % REPEAT_INTERVALS_MAX == 0);
}

static bool has_news(const struct ph_hub *hub, const struct ph_stream *stream)
{
    const struct ph_child *child = ph_entry_child(stream->entry);
    struct ph_child_info info;
    ph_child_figures_rcu(child, &info);
    return !ph_child_kind(child)->counts_work || info.handled != stream->handled ||
           stream->served != audience_of(hub, stream->entry, false);
}

/* STATE: id, clock of the intent, epoch of the primary, state. False: the link is full. */
static bool send_state(struct ph_hub *hub, struct ph_member *to, const struct ph_stream *stream)
{
    struct ph_text frame = PH_TEXT_INIT;
    if (!ph_member_is_linked(to) || to->protocol < PH_PROTOCOL_STRATEGIES)
        return true;
    bool starves = stream->full_ms && hub->now_ms >= stream->full_ms + PATIENCE_MS;
    uint64_t wanted = starves ? PH_ROOM_STARVING : 2 * PH_STREAM_BYTES_MAX;
    if (hub->ports.link->room(hub->ports.context, to->info.peer) < wanted)
        return false;
    ph_frame_start(hub, &frame, PH_FRAME_STATE, to->info.generation);
    ph_pack_str(&frame, stream->entry->id, stream->entry->id_length);
    ph_pack_uint(&frame, stream->clock);
    ph_pack_uint(&frame, stream->epoch);
    ph_pack_bin(&frame, ph_text_str(&stream->state), stream->state.length);
    ph_member_send(hub, to, PH_LINK_STREAM, &frame);
    return true;
}

static void send_owed(struct ph_hub *hub, struct ph_stream *stream)
{
    struct ph_view_set full = {{0}};
    uint64_t next_ms = stream->due_ms, soon_ms = hub->now_ms + 1;
    bool waits = false;
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(stream->entry); at;
         at = ph_replica_next_rcu(at)) {
        if (!receives(hub, at) || !ph_view_has(&stream->owed, at->member) ||
            send_state(hub, hub->cluster->members[at->member], stream))
            continue;
        ph_view_add(&full, at->member);
        waits = true;
        next_ms = soon_ms + ph_prng_below(&hub->prng, RESEND_MS);
    }
    if (!waits)
        stream->full_ms = 0;
    else if (!stream->full_ms)
        stream->full_ms = hub->now_ms;
    stream->owed = full;
    ph_wheel_add(&hub->wheel, &stream->timer.timer,
                 next_ms < stream->due_ms ? next_ms : stream->due_ms);
}

static void relay(struct ph_hub *, struct ph_stream *);

static void tick(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_stream *stream = ph_container_of(timer, struct ph_stream, timer);
    if (!ph_stream_applies(hub, stream->entry))
        return; /* the next look at the entry sets the timer again */
    if (!runs_here(stream->entry)) {
        relay(hub, stream);
        return;
    }
    if (stream->due_ms <= hub->now_ms) {
        stream->due_ms = hub->now_ms + hub->options.replica_stream_ms;
        if (is_time_to_repeat(hub, stream) || stream->again || has_news(hub, stream))
            ask(hub, stream);
        stream->again = false;
    }
    send_owed(hub, stream);
}

static struct ph_stream *stream_of(struct ph_entry *entry)
{
    struct ph_stream *stream = ph_entry_rare(entry)->stream;
    if (!stream) {
        stream = ph_entry_edit(entry)->stream = ph_alloc(sizeof *stream);
        stream->timer.fire = tick;
        stream->entry = entry;
    }
    return stream;
}

/* A replica that is new, or was cut off, does not wait for the next interval. The latter looks
 * ready, and may not take a state from this node yet, so it is served then once more. */
static void serve_newcomers(struct ph_hub *hub, struct ph_stream *stream)
{
    const struct ph_entry *entry = stream->entry;
    bool unserved = stream->served != audience_of(hub, entry, false);
    if (stream->cold != audience_of(hub, entry, true)) {
        if (unserved || has_cold(hub, entry))
            ask(hub, stream);
    } else if (unserved && stream->served && !stream->asked) {
        stream->again = true;
        ask(hub, stream);
    }
}

/* A replica that this node has only lost sight of may have been promoted. */
static void note_replicas(const struct ph_hub *hub, struct ph_stream *stream)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_replica *at = ph_entry_first_replica_rcu(stream->entry);
    while (at && !receives(hub, at))
        at = ph_replica_next_rcu(at);
    if (at)
        stream->replicated_ms = PH_NEVER;
    else if (stream->replicated_ms == PH_NEVER && cluster->same_view_ms && cluster->in_view > 1)
        stream->replicated_ms = hub->now_ms;
}

/* The member that has to start the child, if that runs nowhere; else PH_NO_MEMBER. */
static uint16_t starter_of_lost(const struct ph_hub *hub, const struct ph_entry *entry)
{
    if (entry->has_child || ph_cluster_live_placement(hub->cluster, entry, PH_NO_MEMBER))
        return PH_NO_MEMBER;
    return ph_cluster_starter(hub->cluster, entry);
}

static bool starts_here(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return !hub->fenced && starter_of_lost(hub, entry) == 0;
}

/* Without an instance only for a start that gets it by a relay. A node that is cut off is the
 * starter of all children, and the state of its former replica would get old. */
static bool has_use_here(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    bool relayed = rare->stream && rare->stream->awaits_ms && starts_here(hub, entry);
    return ph_stream_applies(hub, entry) &&
           (entry->has_child || ph_entry_own_replica(entry) || relayed);
}

/* Of a state that is missed, only the fact that there was one stays. */
static void drop(struct ph_hub *hub, struct ph_stream *stream)
{
    struct ph_entry *entry = stream->entry;
    struct ph_dropped dropped = stream->dropped;
    if (has_state(entry))
        dropped = (struct ph_dropped){.clock = entry->clock, .epoch = stream->epoch};
    ph_wheel_cancel(&hub->wheel, &stream->timer.timer);
    ph_stream_free(stream);
    ph_entry_edit(entry)->stream = NULL;
    if (is_missed(hub, entry, dropped))
        stream_of(entry)->dropped = dropped;
}

void ph_stream_review(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_stream *stream = ph_entry_rare(entry)->stream;
    if (stream && was_restarted_since(entry, stream->clock, stream->epoch)) {
        ph_text_fini(&stream->state); /* for good: that placement may not last */
        stream->clock = 0;
    }
    if (!has_use_here(hub, entry)) {
        if (stream)
            drop(hub, stream);
    } else if (runs_here(entry)) {
        stream = stream_of(entry);
        stream->awaits_ms = stream->relayed_to = 0;
        stream->dropped = (struct ph_dropped){0};
        uint64_t due_ms = hub->now_ms + hub->options.replica_stream_ms;
        if (!ph_wheel_is_armed(&stream->timer.timer) || due_ms < stream->due_ms) {
            stream->due_ms = due_ms;
            send_owed(hub, stream);
        }
        serve_newcomers(hub, stream);
        note_replicas(hub, stream);
    } else if (stream) {
        relay(hub, stream);
    }
}

/* Without a new state the last one stays, if it is still valid. It is told once. A state that is
 * too large shrinks only by work, so that save is not repeated. */
static void keep(struct ph_hub *hub, struct ph_stream *stream, struct ph_event *event)
{
    const char *why = event->child.exit ? event->child.exit->text : NULL;
    stream->retries = why && event->child.exit->value != PH_ELIMIT;
    if (event->child.saved.length > PH_STREAM_BYTES_MAX)
        why = "its state is larger than 4 MiB";
    if (why && !stream->failing)
        ph_hub_record_text(hub, "stream_failed", stream->entry->id, 0, why);
    stream->failing = why != NULL;
    if (!why || !ph_stream_is_warm(stream->entry))
        ph_text_fini(&stream->state);
    if (!why) {
        stream->state = ph_text_take(&event->child.saved);
        stream->passed_on = false;
    }
    stream->clock = stream->entry->clock;
    stream->epoch = atomic_load_explicit(&event->child.child->epoch, memory_order_relaxed);
}

void ph_stream_on_snapshot(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_entry *entry = ph_child_entry(event->child.child);
    struct ph_stream *stream = entry ? ph_entry_rare(entry)->stream : NULL;
    if (!stream || stream->asked != event->child.instance)
        return;
    stream->asked = 0;
    if (!ph_stream_applies(hub, entry) || !runs_here(entry)) {
        stream->cold = stream->served = 0;
        return;
    }
    keep(hub, stream, event);
    stream->served = audience_of(hub, entry, false);
    memset(&stream->owed, 0xff, sizeof stream->owed);
    send_owed(hub, stream);
}

/* ---- A lost primary -------------------------------------------------------------------------- */

/* A starter without a replica passes the child on to its owner, whose replica may be ready. */
static bool needs_relay(const struct ph_hub *hub, const struct ph_entry *entry, uint16_t starter)
{
    const struct ph_replica *replica = ph_entry_replica_rcu(entry, starter);
    if (replica)
        return !is_warm(replica);
    uint16_t owner = ph_cluster_owner(hub->cluster, entry);
    return owner == PH_NO_MEMBER || !ph_replica_is_ready(ph_entry_replica_rcu(entry, owner));
}

/* Then it only seems to run nowhere, until the row of its target arrives. */
static bool has_just_moved(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    return rare->moved_to && hub->now_ms < rare->moved_ms + hub->cluster->dead_after_ms;
}

/* Not before all have the same view, since the starter takes no state of a child that it sees run.
 * A state may be lost or come too early all the same, so it is repeated after doubling pauses. */
static void relay(struct ph_hub *hub, struct ph_stream *stream)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_entry *entry = stream->entry;
    uint16_t starter = starter_of_lost(hub, entry);
    if (starter != 0)
        stream->awaits_ms = 0;
    if (starter == 0 || starter == PH_NO_MEMBER || !ph_stream_is_warm(entry) ||
        !needs_relay(hub, entry, starter)) {
        stream->relayed_to = 0;
        return;
    }
    if (stream->relayed_to != starter) {
        stream->relayed_to = starter;
        stream->relays = 0;
    } else if (ph_wheel_is_armed(&stream->timer.timer)) {
        return;
    }
    bool sent = cluster->same_view_ms && !has_just_moved(hub, entry) &&
                send_state(hub, cluster->members[starter], stream);
    uint64_t pause_ms =
        sent ? (uint64_t)RELAY_MS << stream->relays : 1 + ph_prng_below(&hub->prng, RESEND_MS);
    if (sent && (1u << stream->relays) < REPEAT_INTERVALS_MAX)
        stream->relays++;
    stream->due_ms = PH_NEVER; /* a promotion sets the timer anew */
    ph_wheel_add(&hub->wheel, &stream->timer.timer, hub->now_ms + pause_ms);
}

bool ph_stream_is_awaited(struct ph_hub *hub, struct ph_entry *entry)
{
    if (!has_holder(hub, entry, PH_PROTOCOL_RELAY) || !ph_stream_applies(hub, entry) ||
        ph_stream_is_warm(entry) || !needs_relay(hub, entry, 0))
        return false;
    struct ph_stream *stream = stream_of(entry);
    if (!stream->awaits_ms)
        stream->awaits_ms = hub->now_ms;
    uint64_t until_ms = ph_deadline(stream->awaits_ms, hub->options.migrate_timeout_ms);
    if (hub->now_ms < until_ms)
        ph_due_touch_at(hub, entry, until_ms);
    else
        ph_hub_record_text(hub, "state_lost", entry->id, 0,
                           "the state of its replica has not arrived within migrate.timeout");
    return hub->now_ms < until_ms;
}

/* ---- A node that gets a state ---------------------------------------------------------------- */

void ph_cluster_read_state(struct ph_hub *hub, struct ph_member *from, struct ph_unpack *frame)
{
    size_t id_length, length;
    const char *id = ph_unpack_str(frame, PH_ID_MAX, &id_length);
    uint64_t clock = ph_unpack_uint(frame, UINT64_MAX), epoch = ph_unpack_uint(frame, UINT64_MAX);
    const void *state = ph_unpack_bin(frame, PH_STREAM_BYTES_MAX, &length);
    if (ph_unpack_end(frame) < 0 || !from->info.in_view)
        return;
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, id_length);
    /* The standby instance of a move may be the replica again, with the state that it has then. */
    if (!entry || !ph_stream_applies(hub, entry) ||
        !(ph_entry_own_replica(entry) || ph_move_is_standby(entry) || starts_here(hub, entry)))
        return;
    struct ph_stream *stream = stream_of(entry);
    if (!stream->awaits_ms && starts_here(hub, entry))
        stream->awaits_ms = hub->now_ms;
    const struct ph_placement *primary = ph_cluster_live_placement(hub->cluster, entry, 0);
    if (epoch < stream->epoch && !(primary && primary->member == from->slot))
        return; /* late, from a primary that has been followed by another one */
    if (stream->clock != clock)
        ph_cluster_touch(hub, entry);
    stream->clock = clock;
    stream->epoch = epoch;
    stream->passed_on = false;
    stream->dropped = (struct ph_dropped){0};
    ph_text_fini(&stream->state);
    ph_text_append(&stream->state, state, length);
}
