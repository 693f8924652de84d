/* Lets the copies of large states take turns on a slow link. See move_turns.h. */
#include "engine/cluster/move_turns.h"

#include "engine/cluster/move.h"

enum {
    LOOK_MS = 10,
    OVERLAP_MS = 2000, /* the next copy needs a save and some round trips until it fills the link */
    QUICK_MS = 300,    /* a state that needs no longer makes no long queue, even if it goes whole */
    PATIENCE = 4,      /* room is waited for so many times as long as the state would need */
    LINE_LONG = 8,
    LAP_MS = 250,          /* the rate of copies is measured over at least so long, … */
    RATE_COUNTS_MS = 5000, /* … and then holds for so long */
    /* A copy begins slowly on any link. Small states should not wait for that. */
    LAP_CREDIT_BYTES = 512 * 1024,
    PAUSE_FIRST_MS = 250,
    PAUSE_MAX_MS = 4000, /* each try costs the child a save */
};

static struct ph_turns *turns_of(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return &hub->cluster->members[move->member]->turns;
}

/* Relaxed: it is only shown. */
static void show(const struct ph_transfer *move, enum ph_copy_stage stage)
{
    if (ph_entry_rare(move->entry)->copy_stage != stage)
        atomic_store_explicit(&ph_entry_edit(move->entry)->copy_stage, (uint8_t)stage,
                              memory_order_relaxed);
}

/* A link whose window is not filled overrates itself: an idle one, and one with copies. So their
 * own rate counts. Until a lap has shown it, it is what they have sent in that lap so far. */
static bool takes_at_most(const struct ph_hub *hub, const struct ph_transfer *move, uint64_t bytes,
                          uint64_t ms)
{
    const struct ph_turns *turns = turns_of(hub, move);
    if (hub->now_ms < turns->rate_until_ms)
        return bytes <= turns->rate * ms;
    if (turns->unsent && bytes * LAP_MS > (turns->lap_bytes + LAP_CREDIT_BYTES) * ms)
        return false;
    return ph_pacing_carries(hub, move, bytes, ms);
}

/* After a refusal one copy at a time tries the target. */
static bool is_due(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_turns *turns = turns_of(hub, move);
    if (ph_pacing_is_exempt(hub, move->entry))
        return true;
    bool paused = hub->now_ms < turns->paused_until_ms && !hub->cluster->members[0]->leaving;
    bool fits = !turns->pause_ms && turns->bytes + move->bytes <= hub->cluster->moves.copies_max;
    return !paused && (!turns->bytes || fits) &&
           takes_at_most(hub, move, turns->unsent, OVERLAP_MS);
}

static void set_turn(const struct ph_hub *hub, struct ph_transfer *move, uint64_t bytes)
{
    struct ph_turns *turns = turns_of(hub, move);
    turns->bytes += bytes - move->turn.bytes;
    turns->unsent += bytes - move->turn.unsent;
    move->turn.bytes = move->turn.unsent = (uint32_t)bytes;
}

static void look_later(struct ph_hub *hub)
{
    struct ph_wheel_timer *timer = &hub->cluster->moves.turns_look.timer;
    if (!ph_wheel_is_armed(timer))
        ph_wheel_add(&hub->wheel, timer, hub->now_ms + LOOK_MS);
}

static void join_line(struct ph_hub *hub, struct ph_transfer *move)
{
    move->phase = PH_MOVE_PREPARING;
    move->ready = true;
    cds_list_add_tail(&move->queued, &turns_of(hub, move)->line);
    show(move, PH_COPY_IN_LINE);
    look_later(hub);
}

void ph_turns_init(struct ph_turns *turns)
{
    CDS_INIT_LIST_HEAD(&turns->line);
}

/* Those whose turn has come are saved before the moves that have not waited yet. */
static void give_turns(struct ph_hub *hub, struct ph_turns *turns)
{
    struct cds_list_head *behind = &hub->cluster->moves.ready;
    for (unsigned left = ph_hub_slice(hub, PH_JOB_SLICE); left && !cds_list_empty(&turns->line);
         left--) {
        struct ph_transfer *move = cds_list_first_entry(&turns->line, struct ph_transfer, queued);
        if (!is_due(hub, move))
            return;
        set_turn(hub, move, move->bytes);
        cds_list_move(&move->queued, behind);
        behind = &move->queued;
    }
}

void ph_turns_look(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    (void)timer;
    for (uint16_t slot = 1; slot < hub->cluster->count; slot++) {
        struct ph_turns *turns = &hub->cluster->members[slot]->turns;
        give_turns(hub, turns);
        if (!cds_list_empty(&turns->line))
            look_later(hub);
    }
}

bool ph_turns_line_is_long(const struct ph_turns *turns)
{
    unsigned count = 0;
    for (const struct cds_list_head *at = turns->line.next; at != &turns->line; at = at->next)
        if (++count == LINE_LONG)
            return true;
    return false;
}

bool ph_turn_take(struct ph_hub *hub, struct ph_transfer *move)
{
    bool is_next = cds_list_empty(&turns_of(hub, move)->line) && is_due(hub, move);
    if (!move->turn.bytes && !is_next && !takes_at_most(hub, move, move->bytes, QUICK_MS)) {
        join_line(hub, move);
        return false;
    }
    set_turn(hub, move, move->bytes);
    show(move, PH_COPY_GOING);
    return true;
}

/* Each piece but the first of a copy follows an answer, so they go at the pace of the link. Before
 * a first one the link may have been idle. */
static void measure(struct ph_turns *turns, uint64_t now_ms, uint32_t bytes, bool first)
{
    uint64_t lap_ms = now_ms - turns->lap_began_ms;
    if (lap_ms >= LAP_MS) {
        if (!first) {
            turns->rate = turns->lap_bytes / lap_ms;
            turns->rate_until_ms = now_ms + RATE_COUNTS_MS;
        }
        turns->lap_began_ms = now_ms;
        turns->lap_bytes = 0;
    }
    turns->lap_bytes += bytes;
}

void ph_turn_sent(struct ph_hub *hub, struct ph_transfer *move, uint32_t bytes)
{
    struct ph_turns *turns = turns_of(hub, move);
    measure(turns, hub->now_ms, bytes, move->turn.unsent == move->turn.bytes);
    turns->unsent -= bytes;
    move->turn.unsent -= bytes;
}

void ph_turn_accepted(struct ph_hub *hub, const struct ph_transfer *move)
{
    turns_of(hub, move)->pause_ms = 0;
}

/* Nothing tells when the copies of other sources end, so the target is tried again. That has to be
 * before its standby instances give up, which they do not within migrate.timeout. */
static void pause_line(const struct ph_hub *hub, struct ph_turns *turns)
{
    uint64_t most_ms = hub->options.migrate_timeout_ms;
    most_ms = most_ms < PAUSE_MAX_MS ? most_ms : PAUSE_MAX_MS;
    turns->pause_ms = turns->pause_ms ? 2 * turns->pause_ms : PAUSE_FIRST_MS;
    turns->pause_ms = turns->pause_ms < most_ms ? turns->pause_ms : most_ms;
    turns->paused_until_ms = hub->now_ms + turns->pause_ms;
}

/* Other sources may fill the target for ever. And what is still here when the time of a leave is up
 * loses its state, so that node must not leave its link idle. */
static bool waits_for_room(const struct ph_hub *hub, const struct ph_transfer *move)
{
    uint64_t ms = (hub->now_ms - move->turn.refused_ms) / PATIENCE;
    return !hub->cluster->members[0]->leaving && !ph_pacing_is_exempt(hub, move->entry) &&
           !takes_at_most(hub, move, move->bytes, ms > QUICK_MS ? ms : QUICK_MS);
}

bool ph_turn_refused(struct ph_hub *hub, struct ph_transfer *move)
{
    ph_turn_end(hub, move);
    if (!move->turn.refused_ms)
        move->turn.refused_ms = hub->now_ms;
    if (!waits_for_room(hub, move))
        return false;
    pause_line(hub, turns_of(hub, move));
    join_line(hub, move);
    return true;
}

void ph_turn_end(struct ph_hub *hub, struct ph_transfer *move)
{
    set_turn(hub, move, 0);
    show(move, PH_COPY_NONE);
}
