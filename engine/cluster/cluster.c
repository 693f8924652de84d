/* Creation and end of the cluster half, its frames, and what it does at the end of each step. See
 * cluster.h. */
#include "engine/cluster/cluster.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/attachment.h"
#include "engine/cluster/balancer.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/gossip.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/option_checks.h"
#include "engine/cluster/options.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/spread.h"

/* ---- Creation and end ---------------------------------------------------------------------- */

static void timer_fired(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    (void)timer;
    ph_due_look(hub);
    ph_cluster_purge(hub);
    ph_cluster_review_outcomes(hub);
    ph_moves_tick(hub->cluster);
    ph_cluster_heartbeat(hub);
    ph_cluster_review(hub);
}

void ph_cluster_create(struct ph_hub *hub, const struct ph_cluster_setup *setup)
{
    struct ph_cluster *cluster = ph_alloc(sizeof *cluster);
    hub->cluster = cluster;
    cluster->directory = hub->directory;
    cluster->generation = setup->generation;
    cluster->seeds = setup->seeds;
    uint64_t began_ms = setup->began_ms ? setup->began_ms : hub->now_ms;
    hub->epoch_offset_ms = ph_incarnation_ms(setup->generation) - began_ms;
    hub->keeps_time = true;
    if (hub->last_epoch < ph_incarnation_ms(setup->generation))
        hub->last_epoch = ph_incarnation_ms(setup->generation);
    cluster->options_hash = ph_options_hash(&hub->options);
    cluster->dead_after_ms = setup->dead_after_ms;
    ph_times_init(cluster,
                  (struct ph_times){setup->heartbeat_ms, setup->lease_ms, setup->dead_after_ms});
    cluster->meets_until_ms = setup->meets_until_ms;
    cluster->expects = setup->expects;
    cluster->moves.attached_from = PH_ATTACHED_FROM_BYTES;
    cluster->moves.copies_max = PH_COPIES_BYTES_MAX;
    cluster->moves.window_base = PH_MOVE_WINDOW_BASE;
    cluster->mail.unread_max = PH_UNREAD_BYTES_MAX;
    cluster->moves.done_last = &cluster->moves.done_first;
    CDS_INIT_LIST_HEAD(&cluster->moves.ready);
    CDS_INIT_LIST_HEAD(&cluster->moves.refused);
    ph_pacer_init(&cluster->moves.pacer);
    cluster->moves.turns_look.fire = ph_turns_look;
    ph_retention_init(&cluster->moves.retention);
    ph_mail_lists_init(&cluster->mail.lists);
    ph_calls_init(&cluster->mail.calls, setup->generation);
    ph_conflicts_init(&cluster->merges.conflicts);
    cluster->timer.fire = timer_fired;
    struct ph_member *self = ph_member_add(hub, setup->node, setup->endpoint);
    self->info.self = true;
    self->info.in_view = true;
    self->info.state = PH_MEMBER_UP;
    self->info.generation = setup->generation;
    self->traits = *hub->traits;
    ph_view_enter(self);
    self->info.started_ms = began_ms;
    cluster->in_view = 1;
    /* A hub that ran alone was a quorum of its own, and stays one until others join. */
    bool alone = setup->began_ms || hub->options.majority_initial_size <= 1;
    cluster->quorum_max = alone ? 1 : hub->options.majority_initial_size;
    cluster->next_heartbeat_ms = hub->now_ms;
    cluster->retry_ms = cluster->purge_ms = PH_NEVER;
    ph_cluster_owners_changed(hub);
    ph_cluster_review(hub);
    ph_due_wake(hub, hub->now_ms + 1);
    ph_journal_begin(hub, setup->journal);
}

void ph_cluster_destroy(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!cluster)
        return;
    ph_orders_fail(hub);
    ph_hub_finish_op(hub, cluster->leave_op, PH_ESTOPPING, "the hub is ending");
    ph_cluster_requests_fini(hub);
    ph_moves_fini(hub);
    ph_merges_fini(hub);
    ph_spread_fini(hub);
    ph_balancer_fini(hub);
    ph_gossip_fini(cluster);
    ph_parting_fini(hub);
    ph_mail_fini(hub);
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        ph_hub_finish_op(hub, cluster->members[slot]->drain, PH_ESTOPPING, "the hub is ending");
        ph_cluster_drop_outcomes(cluster->members[slot]);
        ph_member_fini(cluster->members[slot]);
    }
    ph_text_fini(&cluster->reach.packed);
    ph_intents_fini(cluster);
    ph_fifo_fini(&cluster->push.entries);
    ph_fifo_fini(&cluster->dirty);
    ph_reminders_fini(&cluster->reminders);
    ph_fifo_fini(&cluster->moves.waiting);
    ph_fifo_fini(&cluster->moves.pinned);
    ph_rcu_free(atomic_load_explicit(&cluster->published, memory_order_relaxed));
    ph_journal_fini(&cluster->journal);
    ph_outdated_fini(&cluster->outdated);
    hub->cluster = NULL;
    ph_free(cluster);
}

/* ---- Frames -------------------------------------------------------------------------------- */

typedef void (*frame_reader)(struct ph_hub *, struct ph_member *, struct ph_unpack *);

static const frame_reader readers[PH_FRAMES] = {
#define PH_FRAME_READER(name, function) [name] = ph_cluster_read_##function,
    PH_FRAME_MAP(PH_FRAME_READER)
#undef PH_FRAME_READER
};

/* A hello, and the options before it, may come from a generation that is not known yet. All other
 * frames need a session, and must be for this generation and from that of the session: a restarted
 * hub must not act on frames for the one before. A goodbye may be for any generation. */
static bool is_for_us(const struct ph_hub *hub, const struct ph_member *member, uint64_t type,
                      uint64_t from, uint64_t to)
{
    if (type == PH_FRAME_HELLO || type == PH_FRAME_OPTIONS)
        return to == 0 || to == hub->cluster->generation;
    return member->connected && from == member->info.generation &&
           (to == hub->cluster->generation || (to == 0 && type == PH_FRAME_BYE));
}

/* Nearly all texts of these frames are ids that their reader will look up. Another text does no
 * harm, so the frame need not be understood here. */
static void prefetch_ids(const struct ph_hub *hub, uint64_t type, struct ph_unpack frame)
{
    bool has_ids = type == PH_FRAME_MOVE_REQUESTS || type == PH_FRAME_MOVE_REPLIES ||
                   type == PH_FRAME_REQUEST || type == PH_FRAME_OUTCOMES;
    if (!has_ids)
        return;
    struct ph_ahead ahead;
    ahead.count = 0;
    while (ahead.count < PH_AHEAD_MAX &&
           (ahead.ids[ahead.count] = ph_unpack_next_str(&frame, &ahead.lengths[ahead.count])))
        ahead.count++;
    ph_registry_prefetch(hub->registry, &ahead);
}

void ph_cluster_on_frame(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_member *member = cluster ? ph_member_by_peer(cluster, event->frame.peer) : NULL;
    struct ph_unpack frame;
    if (!member || hub->stopped)
        return;
    if (hub->now_ms - cluster->reviewed_ms >= ph_cluster_suspect_ms(cluster))
        ph_cluster_review(hub); /* notices a suspension before a frame from that time is obeyed */
    ph_unpack_init(&frame, event->frame.bytes.data, event->frame.bytes.length);
    uint64_t type = ph_unpack_uint(&frame, PH_FRAMES - 1);
    uint64_t from = ph_unpack_uint(&frame, UINT64_MAX), to = ph_unpack_uint(&frame, UINT64_MAX);
    uint64_t clock = ph_unpack_uint(&frame, UINT64_MAX / 2);
    if (frame.broken || !is_for_us(hub, member, type, from, to)) {
        ph_cluster_count_refused(cluster);
        /* Its hub began anew, and the hello that said so was refused for options it had then. */
        if (type == PH_FRAME_HEARTBEAT && (member->connected || member->left) &&
            from > member->info.generation)
            ph_member_hello_later(hub->cluster, member);
        return;
    }
    /* A Lamport clock: what this node writes from now on is later than all it has received. */
    if (clock > hub->last_epoch)
        hub->last_epoch = clock;
    if (type == PH_FRAME_HELLO && from != member->info.generation && member->connected &&
        from < member->info.generation) {
        ph_cluster_count_refused(cluster); /* a late frame of an earlier generation */
        return;
    }
    ph_session_heard(hub, member, from, clock);
    prefetch_ids(hub, type, frame);
    member->attachment = &event->frame.attachment;
    readers[type](hub, member, &frame);
    member->attachment = NULL;
    if (ph_unpack_end(&frame) < 0)
        ph_cluster_count_refused(cluster);
}

/* ---- Work and the end of a step -------------------------------------------------------------- */

/* Work that is done in slices, between events. A congestion may begin outside of a full step, and
 * needs one to be published. */
bool ph_cluster_has_work(const struct ph_hub *hub)
{
    return hub->cluster && !hub->stopped &&
           (ph_cluster_reconcile_has_work(hub) || ph_moves_waiting(hub) ||
            ph_parting_has_work(&hub->cluster->mail.parting) ||
            ph_mail_has_work(&hub->cluster->mail) || ph_is_due(hub->cluster, PH_DUE_PUBLISH) ||
            ph_cluster_sync_has_work(hub) || ph_journal_has_work(hub) ||
            (hub->cluster->orders.first && ph_orders_are_due(hub)));
}

void ph_cluster_work(struct ph_hub *hub)
{
    ph_cluster_push_work(hub); /* first, since a move needs the pin on its target */
    if (ph_mail_has_work(&hub->cluster->mail))
        ph_mail_work(hub);
    ph_cluster_reconcile_work(hub);
    ph_moves_work_review(hub);
    ph_moves_work_ready(hub);
    ph_moves_work_waiting(hub);
    ph_parting_work(hub);
    ph_cluster_sync_work(hub);
    ph_journal_work(hub);
}

/* A lock has ended: plans to check everything that may have waited for it. */
static void look_behind_gate(struct ph_hub *hub)
{
    hub->gate_fell = false;
    ph_view_decide_at(hub->cluster, hub->now_ms);
    ph_cluster_look_again(hub->cluster, hub->now_ms);
    ph_due_unlocked(hub);
}

/* The order matters: a task may make later ones due. Intents are sent before the requests that rely
 * on them. The heartbeat comes last, since it tells the result of the step, and then the timer,
 * which depends on everything before. */
void ph_cluster_end_step(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!cluster || hub->stopped)
        return;
    if (hub->gate_fell)
        look_behind_gate(hub);
    if (ph_is_due(cluster, PH_DUE_OWNERS))
        ph_cluster_owners_changed(hub);
    if (ph_is_due(cluster, PH_DUE_REVIEW))
        ph_cluster_review(hub);
    if (ph_is_due(cluster, PH_DUE_PUBLISH))
        ph_cluster_publish(hub);
    if (ph_is_due(cluster, PH_DUE_HELLOS))
        ph_cluster_send_hellos(hub);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        ph_cluster_send_told(hub, cluster->members[slot]);
    ph_cluster_flush_full(hub);
    ph_parting_begin_grace(hub);
    ph_cluster_review_leave(hub);
    if (ph_is_due(cluster, PH_DUE_DRAINS))
        ph_cluster_check_drains(hub);
    if (!ph_cluster_has_work(hub))
        ph_cluster_tell_rest(hub);
    if (ph_is_due(cluster, PH_DUE_HEARTBEAT))
        ph_cluster_heartbeat(hub);
    ph_due_arm(hub);
    ph_directory_reclaim(cluster->directory);
}

/* ---- Counters for `stats` -------------------------------------------------------------------- */

void ph_cluster_inspect(const struct ph_hub *hub, struct ph_text *out)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!cluster)
        return;
    const struct {
        const char *name;
        uint64_t value;
    } figures[] = {
        {"entries", ph_directory_entries(cluster->directory)},
        {"log", ph_directory_log_hi(cluster->directory)},
        {"moved_out", cluster->moves.moved_out},
        {"moved_in", cluster->moves.moved_in},
        {"move_aborts", cluster->moves.aborts},
        {"takeovers", cluster->takeovers},
        {"duplicates", cluster->duplicates},
        {"merged", cluster->merges.joined},
        {"conflicted", cluster->merges.stored},
        {"conflicts", cluster->merges.conflicts.count},
        {"resyncs", cluster->resyncs},
        {"congestions", cluster->mail.congestions},
        {"mail_dropped", cluster->mail.dropped},
        {"mail_gaps", cluster->mail.gaps},
        {"mail_doubled", cluster->mail.doubled},
        {"refused_epoch", cluster->moves.refused_epoch},
        {"refused_frames", cluster->refused_frames},
        {"generation", cluster->generation},
        {"clock", hub->last_epoch},
    };
    for (size_t i = 0; i < PH_COUNT_OF(figures); i++)
        ph_text_printf(out, "%s\x1f%llu\x1e", figures[i].name,
                       (unsigned long long)figures[i].value);
    ph_journal_inspect(&cluster->journal, out);
}
