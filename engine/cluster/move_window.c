/* Keeps a source from flooding a slow target. See move_window.h. */
#include "engine/cluster/move_window.h"

#include "engine/cluster/move.h"

enum {
    BASE_ALTERED = 16, /* an alter hook is often a script */
    PERIOD_MIN_MS = 100,
    SILENCE_MS = 1000,
    LOOK_MS = 100,           /* between two looks at all open moves */
    SILENT_PERIOD_MS = 2000, /* at most: the silence may have been a stall of a busy target */
    DOUBLINGS_MAX = 24,
    WHOLE = 1000,
    FORGET_MS = 10 * 60 * 1000,
};

static uint64_t doubled(uint64_t base, uint64_t times)
{
    return base << (times < DOUBLINGS_MAX ? times : DOUBLINGS_MAX);
}

/* ---- Children that are started one after the other ------------------------------------------- */

static void turn_period(struct ph_move_window *window, uint64_t now_ms)
{
    uint64_t period_ms = window->period_ms ? window->period_ms : PERIOD_MIN_MS;
    if (now_ms - window->from_ms < period_ms)
        return;
    window->done_before = now_ms - window->from_ms < 2 * period_ms ? window->done : 0;
    window->done = 0;
    window->from_ms = now_ms;
    if (!window->open && !window->done_before)
        window->period_ms = 0;
}

/* The moves that may be waiting in a queue of the target. */
static uint64_t queued(const struct ph_move_window *window)
{
    uint64_t later = window->begun - window->passed;
    return later < window->open ? later : window->open;
}

static bool has_room(struct ph_move_window *window, uint64_t base, uint64_t now_ms)
{
    turn_period(window, now_ms);
    uint64_t done = window->done > window->done_before ? window->done : window->done_before;
    if (queued(window) < doubled(base, (now_ms - window->active_ms) / SILENCE_MS) + 2 * done)
        return true;
    window->wake_at = (uint32_t)queued(window) / 2 + 1;
    return false;
}

static void enter_window(struct ph_move_window *window, struct ph_transfer *move)
{
    if (!window->open) {
        turn_period(window, move->began_ms);
        window->active_ms = window->own_ms = move->began_ms;
    }
    window->open++;
    move->serial = ++window->begun;
}

/* A long wait behind the children of other sources says nothing about the link. */
static uint64_t time_of(const struct ph_move_window *window, const struct ph_transfer *move)
{
    bool behind =
        window->active_ms >= window->own_ms + SILENCE_MS && window->active_ms > move->began_ms;
    return move->ended_ms - (behind ? window->active_ms : move->began_ms);
}

static void count_success(struct ph_move_window *window, const struct ph_transfer *move)
{
    uint64_t took_ms = time_of(window, move);
    uint64_t silence_ms = move->ended_ms - window->active_ms;
    uint64_t most_ms = silence_ms < SILENT_PERIOD_MS ? silence_ms : SILENT_PERIOD_MS;
    turn_period(window, move->ended_ms);
    if (!window->period_ms || took_ms < window->period_ms)
        window->period_ms = took_ms > PERIOD_MIN_MS ? took_ms : PERIOD_MIN_MS;
    if (silence_ms >= SILENCE_MS && window->period_ms < most_ms)
        window->period_ms = most_ms;
    if (silence_ms >= SILENCE_MS && window->passed < move->serial)
        window->passed = move->serial;
    window->done++;
    window->active_ms = window->own_ms = move->ended_ms;
}

/* A process that the target has launched comes up beside all others, however long that takes. */
static bool is_in_line(const struct ph_cluster *cluster, const struct ph_transfer *move)
{
    if (move->phase != PH_MOVE_PREPARING && move->phase != PH_MOVE_SENT)
        return false;
    const struct ph_spec *spec = ph_entry_spec_rcu(move->entry);
    const struct ph_placement *there =
        ph_directory_placement(cluster->directory, move->entry, move->member);
    return !spec || spec->module || !there ||
           !atomic_load_explicit(&there->instance, memory_order_relaxed);
}

static bool waits_on(const struct ph_cluster *cluster, const struct ph_member *target)
{
    for (const struct ph_transfer *move = cluster->moves.first; move; move = move->next)
        if (move->serial && move->member == target->slot && is_in_line(cluster, move))
            return true;
    return false;
}

/* All sources share the target's queue. If each took the turn of another for a standstill, they
 * would double their windows by turns. Children that are stuck here are in no such queue. */
void ph_move_window_note_other(struct ph_hub *hub, struct ph_member *target)
{
    struct ph_move_window *window = &target->window;
    if (hub->now_ms < window->own_ms + LOOK_MS || hub->now_ms < window->looked_ms + LOOK_MS)
        return;
    window->looked_ms = hub->now_ms;
    if (waits_on(hub->cluster, target))
        window->active_ms = hub->now_ms;
}

static void leave_window(struct ph_hub *hub, struct ph_move_window *window,
                         const struct ph_transfer *move)
{
    if (move->phase == PH_MOVE_DONE)
        count_success(window, move);
    window->open--;
    if (queued(window) < window->wake_at) {
        window->wake_at = 0;
        hub->cluster->moves.hold_ms = 0;
    }
}

/* ---- Further tries --------------------------------------------------------------------------- */

static uint64_t time_out_ms(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->hot ? hub->options.hot_child_timeout_ms : hub->options.migrate_timeout_ms;
}

static bool may_try_again(const struct ph_hub *hub, const struct ph_retry_window *window)
{
    uint64_t silence_ms = hub->options.hot_child_timeout_ms / 3 + 1;
    return window->open <
           doubled(1, (hub->now_ms - window->active_ms) / silence_ms) + window->more / WHOLE;
}

/* On a busy target the time of a try is in proportion to the size. So each success adds what takes
 * the next round to the aim, but at most doubles it. */
static void leave_retries(const struct ph_hub *hub, struct ph_retry_window *window,
                          const struct ph_transfer *move)
{
    uint64_t took_ms = move->ended_ms - move->began_ms, aim_ms = time_out_ms(hub, move) / 3 * 2;
    window->open--;
    if (move->phase != PH_MOVE_DONE)
        return;
    window->active_ms = move->ended_ms;
    if (2 * took_ms <= aim_ms)
        window->more += WHOLE;
    else if (took_ms < aim_ms)
        window->more += WHOLE * (aim_ms - took_ms) / took_ms;
}

/* ---- Which window applies -------------------------------------------------------------------- */

/* A child that does not run loses nothing in the target's queue. */
static bool is_paced(const struct ph_entry *entry, const struct ph_member *target)
{
    const struct ph_child *child = ph_entry_child(entry);
    return (ph_child_spec_rcu(child)->module || target->flags & PH_HEARTBEAT_ALTERS) &&
           ph_child_state(child) == PH_STATE_RUNNING;
}

static bool is_retry(const struct ph_hub *hub, const struct ph_entry *entry,
                     const struct ph_member *target)
{
    return entry->was_late && hub->now_ms < target->retries.until_ms &&
           !ph_super_is_idle(ph_entry_child(entry));
}

/* A child that is asked last may still put its move off for half of the time (consent.h). */
void ph_move_windows_end_soon(struct ph_hub *hub)
{
    uint64_t hurry_ms = ph_deadline(hub->now_ms, hub->options.shutdown_timeout_ms / 4);
    if (!hub->cluster->leaving)
        ph_leave_order_reset(hub);
    if (!hub->cluster->leaving || hurry_ms < hub->cluster->moves.hurry_ms)
        hub->cluster->moves.hurry_ms = hurry_ms; /* the option may be lower than at a `leave` */
}

/* A state that is still here when the time of a leave is up would be lost, and a process may need
 * all of that time to end. After the deadline of a drain, children that were late together would be
 * stopped and late again and again. */
static bool is_in_a_hurry(const struct ph_hub *hub, const struct ph_entry *entry, bool again)
{
    const struct ph_member *self = hub->cluster->members[0];
    if (!self->leaving)
        return self->info.overdue && !again;
    return self->info.overdue || !ph_child_spec_rcu(ph_entry_child(entry))->module ||
           hub->now_ms >= hub->cluster->moves.hurry_ms;
}

bool ph_move_fits_windows(struct ph_hub *hub, const struct ph_entry *entry,
                          struct ph_member *target)
{
    uint32_t base = hub->cluster->moves.window_base;
    if (target->flags & PH_HEARTBEAT_ALTERS && base > BASE_ALTERED)
        base = BASE_ALTERED;
    bool again = is_retry(hub, entry, target);
    if (is_in_a_hurry(hub, entry, again))
        return true;
    if (again && !may_try_again(hub, &target->retries))
        return false;
    return target->window.open < base || !is_paced(entry, target) ||
           has_room(&target->window, base, hub->now_ms);
}

void ph_move_enter_windows(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_member *target = hub->cluster->members[move->member];
    move->again = is_retry(hub, move->entry, target);
    if (move->again && !target->retries.open++)
        target->retries.active_ms = hub->now_ms;
    if (is_paced(move->entry, target))
        enter_window(&target->window, move);
}

void ph_move_leave_windows(struct ph_hub *hub, const struct ph_transfer *move)
{
    struct ph_member *target = hub->cluster->members[move->member];
    struct ph_entry *entry = move->entry;
    if (move->serial)
        leave_window(hub, &target->window, move);
    if (move->again)
        leave_retries(hub, &target->retries, move);
    if (move->phase == PH_MOVE_DONE) {
        entry->was_late = false;
    } else if (move->ended_ms - move->began_ms >= time_out_ms(hub, move)) {
        entry->was_late = true;
        target->retries.more /= 2;
        target->retries.until_ms = hub->now_ms + FORGET_MS;
    }
}
