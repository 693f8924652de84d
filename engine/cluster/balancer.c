/* Samples, scores and the scoreboard. See balancer.h; owner.c asks `choose`. */
#include "engine/cluster/balancer.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/prng.h"
#include "engine/cluster/inside.h"
#include "engine/strategy/strategy.h"

enum { GATHER_MS = 100 }; /* the leader passes on the score of a new member after this time */

struct ph_scoreboard {
    struct ph_hub_timer sample, push;
    uint64_t interval_ms;
    bool measuring;
    struct ph_machine_load last;
    struct ph_load *history; /* the newest first */
    size_t count;
    uint16_t leader;
    uint64_t view; /* for which this node has sent its score */
    /* By slot, in thousandths: this node's score, and on the leader those that it was sent. */
    uint16_t scores[PH_MEMBERS_MAX];
    uint64_t scored[PH_MEMBERS_MAX]; /* the generation that has sent it */
};

/* ---- The scoreboard -------------------------------------------------------------------------- */

/* A generation begins with the time at which its hub did, so all members find the same one. */
static uint16_t find_leader(const struct ph_cluster *cluster)
{
    const struct ph_member *eldest = cluster->members[0];
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool earlier = member->view_generation != eldest->view_generation
                           ? member->view_generation < eldest->view_generation
                           : member->info.name_hash < eldest->info.name_hash;
        if (member->info.in_view && earlier)
            eldest = member;
    }
    return eldest->slot;
}

static void set_load(struct ph_member *member, uint16_t load)
{
    member->info.load = load;
    member->info.has_load = true;
}

/* A member without a score gets the mean of the view. If it counted as idle, it would draw most of
 * the children that start as it joins, and they would stay there. A score from before an absence
 * says as little. */
static void estimate_loads(struct ph_cluster *cluster)
{
    unsigned sum = 0, count = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        struct ph_member_info *info = &cluster->members[slot]->info;
        info->has_load &= info->in_view;
        if (info->has_load) {
            sum += info->load;
            count++;
        }
    }
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        if (!cluster->members[slot]->info.has_load)
            cluster->members[slot]->info.load = (uint16_t)(count ? sum / count : 0);
}

static void tell_hook(struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    const char *leader = cluster->members[cluster->scoreboard->leader]->info.name;
    struct ph_text fields = PH_TEXT_INIT;
    ph_text_put(&fields, "\"leader\":");
    ph_text_json(&fields, leader, strlen(leader));
    ph_text_put(&fields, ",\"loads\":{");
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member_info *info = &cluster->members[slot]->info;
        if (!info->in_view)
            continue;
        ph_text_put(&fields, slot ? "," : "");
        ph_text_json(&fields, info->name, strlen(info->name));
        ph_text_printf(&fields, ":%u.%03u", info->load / PH_LOAD_FULL, info->load % PH_LOAD_FULL);
    }
    ph_text_put(&fields, "}");
    ph_hooks_fire(hub, PH_HOOK_SCOREBOARD_UPDATED, ph_text_str(&fields));
    ph_text_fini(&fields);
}

static void board_has_come(struct ph_hub *hub)
{
    ph_due_at_end(hub->cluster, PH_DUE_PUBLISH);
    if (ph_hooks_wanted(hub, PH_HOOK_SCOREBOARD_UPDATED))
        tell_hook(hub);
}

/* LOADS: a list of name hashes with their scores. The leader sends all, the others their own. */
static void send_loads(struct ph_hub *hub, struct ph_member *to, const struct ph_text *list)
{
    struct ph_text frame = PH_TEXT_INIT;
    if (!to->info.in_view || !ph_member_is_linked(to) || to->protocol < PH_PROTOCOL_STRATEGIES)
        return;
    ph_frame_start(hub, &frame, PH_FRAME_LOADS, to->info.generation);
    ph_text_append(&frame, list->data, list->length);
    ph_member_send(hub, to, PH_LINK_STREAM, &frame);
}

static void pack_load(struct ph_text *list, const struct ph_member *member, uint16_t load)
{
    ph_pack_uint(list, member->info.name_hash);
    ph_pack_uint(list, load);
}

/* For a member that has not reported to this leader yet, the last scoreboard holds. */
static void push_board(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_scoreboard *board = ph_container_of(timer, struct ph_scoreboard, push);
    struct ph_text list = PH_TEXT_INIT;
    if (board->leader != 0)
        return;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        if (board->scored[slot] && board->scored[slot] == cluster->members[slot]->info.generation)
            set_load(cluster->members[slot], board->scores[slot]);
    estimate_loads(cluster);
    ph_pack_array(&list, cluster->count);
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        pack_load(&list, cluster->members[slot], cluster->members[slot]->info.load);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        send_loads(hub, cluster->members[slot], &list);
    ph_text_fini(&list);
    board_has_come(hub);
}

static void push_soon(struct ph_hub *hub, struct ph_scoreboard *board)
{
    if (!ph_wheel_is_armed(&board->push.timer))
        ph_wheel_add(&hub->wheel, &board->push.timer, hub->now_ms + GATHER_MS);
}

static void report(struct ph_hub *hub, struct ph_scoreboard *board)
{
    struct ph_text list = PH_TEXT_INIT;
    if (!board->count)
        return;
    if (board->leader == 0) {
        push_soon(hub, board);
        return;
    }
    ph_pack_array(&list, 1);
    pack_load(&list, hub->cluster->members[0], board->scores[0]);
    send_loads(hub, hub->cluster->members[board->leader], &list);
    ph_text_fini(&list);
}

/* A score is kept also if this node does not know yet that it leads. */
static void take_score(struct ph_hub *hub, const struct ph_member *member, uint16_t load)
{
    struct ph_scoreboard *board = hub->cluster->scoreboard;
    if (board->scored[member->slot] != member->info.generation)
        push_soon(hub, board);
    board->scores[member->slot] = load;
    board->scored[member->slot] = member->info.generation;
}

void ph_cluster_read_loads(struct ph_hub *hub, struct ph_member *from, struct ph_unpack *frame)
{
    const struct ph_scoreboard *board = hub->cluster->scoreboard;
    bool leads = board && board->leader == from->slot;
    uint32_t count = ph_unpack_array(frame, PH_MEMBERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct ph_member *member =
            ph_member_by_hash(hub->cluster, ph_unpack_uint(frame, UINT64_MAX));
        uint16_t load = (uint16_t)ph_unpack_uint(frame, PH_LOAD_FULL);
        if (frame->broken)
            return;
        if (member && leads)
            set_load(member, load);
        else if (board && member == from)
            take_score(hub, from, load);
    }
    if (leads)
        board_has_come(hub);
}

/* ---- Samples --------------------------------------------------------------------------------- */

/* The first sample has no earlier one, and takes the time since the boot. */
static struct ph_load sample_of(const struct ph_hub *hub, const struct ph_machine_load *now,
                                const struct ph_machine_load *last)
{
    double ticks = (double)now->all_ticks - (double)last->all_ticks;
    double busy = (double)now->busy_ticks - (double)last->busy_ticks;
    return (struct ph_load){
        .processor = ticks > 0 ? ph_share(busy, ticks) : 0,
        .run_queue = now->processors ? (double)now->runnable / (double)now->processors : 0,
        .memory = 1 - ph_share((double)now->available_kib, (double)now->memory_kib),
        .children = hub->snapshot.children,
    };
}

void ph_balancer_on_load(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_scoreboard *board = hub->cluster ? hub->cluster->scoreboard : NULL;
    size_t most = hub->options.balancer_history;
    if (!board || hub->stopped)
        return;
    board->measuring = false;
    board->count = board->count < most ? board->count + 1 : most;
    board->history = ph_realloc(board->history, board->count * sizeof *board->history);
    memmove(board->history + 1, board->history, (board->count - 1) * sizeof *board->history);
    board->history[0] = sample_of(hub, &event->load, &board->last);
    board->last = event->load;
    double load = hub->strategies.balancer->score(board->history, board->count,
                                                  (double)hub->options.balancer_decay / 1000);
    take_score(hub, hub->cluster->members[0], (uint16_t)(ph_share(load, 1) * PH_LOAD_FULL + 0.5));
    report(hub, board);
}

static void measure(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_scoreboard *board = ph_container_of(timer, struct ph_scoreboard, sample);
    if (hub->stopping)
        return;
    if (!board->measuring)
        hub->ports.work->measure(hub->ports.context);
    board->measuring = true;
    ph_wheel_add(&hub->wheel, &timer->timer, hub->now_ms + board->interval_ms);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static struct ph_scoreboard *board_of(struct ph_cluster *cluster)
{
    if (!cluster->scoreboard) {
        cluster->scoreboard = ph_alloc(sizeof *cluster->scoreboard);
        cluster->scoreboard->sample.fire = measure;
        cluster->scoreboard->push.fire = push_board;
        cluster->scoreboard->leader = PH_NO_MEMBER;
        for (uint16_t slot = 0; slot < cluster->count; slot++)
            cluster->members[slot]->info.has_load = false; /* the hub may have balanced before */
    }
    return cluster->scoreboard;
}

uint16_t ph_balancer_review(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (hub->options.distribution != PH_DISTRIBUTION_BALANCER) {
        ph_balancer_fini(hub);
        return PH_NO_MEMBER;
    }
    struct ph_scoreboard *board = board_of(cluster);
    uint16_t leader = find_leader(cluster);
    if (board->interval_ms != hub->options.balancer_push_interval_ms)
        ph_wheel_add(&hub->wheel, &board->sample.timer, hub->now_ms + 1);
    board->interval_ms = hub->options.balancer_push_interval_ms;
    if (leader != board->leader)
        ph_hub_record(hub, "leader_elected", "", 0, "%s", cluster->members[leader]->info.name);
    board->leader = leader;
    if (board->view != cluster->view)
        report(hub, board);
    board->view = cluster->view;
    estimate_loads(cluster);
    return leader;
}

void ph_balancer_fini(struct ph_hub *hub)
{
    struct ph_scoreboard *board = hub->cluster->scoreboard;
    if (!board)
        return;
    ph_wheel_cancel(&hub->wheel, &board->sample.timer);
    ph_wheel_cancel(&hub->wheel, &board->push.timer);
    ph_free(board->history);
    ph_free(board);
    hub->cluster->scoreboard = NULL;
}
