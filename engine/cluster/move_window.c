/* Keeps a source from flooding a slow target. See move_window.h. */
#include "engine/cluster/move_window.h"

#include "engine/cluster/move.h"

enum {
    BASE_ALTERED = 16, /* an alter hook is often a script */
    PERIOD_MIN_MS = 100,
    SILENCE_MS = 1000,
    DOUBLINGS_MAX = 24,
};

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

static bool has_room(struct ph_move_window *window, uint64_t base, uint64_t now_ms)
{
    turn_period(window, now_ms);
    uint64_t done = window->done > window->done_before ? window->done : window->done_before;
    uint64_t doublings = (now_ms - window->active_ms) / SILENCE_MS;
    if (doublings > DOUBLINGS_MAX || window->open < (base << doublings) + 2 * done)
        return true;
    window->wake_at = window->open / 2 + 1;
    return false;
}

static void count_success(struct ph_move_window *window, uint64_t took_ms, uint64_t now_ms)
{
    turn_period(window, now_ms);
    if (!window->period_ms || took_ms < window->period_ms)
        window->period_ms = took_ms > PERIOD_MIN_MS ? took_ms : PERIOD_MIN_MS;
    window->done++;
    window->active_ms = now_ms;
}

static void leave_window(struct ph_hub *hub, struct ph_move_window *window,
                         const struct ph_transfer *move)
{
    if (move->phase == PH_MOVE_DONE)
        count_success(window, hub->now_ms - move->began_ms, hub->now_ms);
    if (--window->open < window->wake_at) {
        window->wake_at = 0;
        hub->cluster->moves.hold_ms = 0;
    }
}

/* ---- Further tries --------------------------------------------------------------------------- */

/* On a busy target a round of twice the size takes twice as long, and must still be in time. */
static void leave_retries(struct ph_hub *hub, struct ph_retry_window *window,
                          const struct ph_transfer *move)
{
    uint64_t took_ms = hub->now_ms - move->began_ms;
    uint64_t limit_ms =
        move->hot ? hub->options.hot_child_timeout_ms : hub->options.migrate_timeout_ms;
    window->open--;
    if (move->phase != PH_MOVE_DONE)
        return;
    if (!window->fastest_ms || took_ms < window->fastest_ms)
        window->fastest_ms = took_ms;
    window->more += took_ms <= limit_ms / 3 || took_ms <= window->fastest_ms / 2 * 3;
}

/* ---- Which window applies -------------------------------------------------------------------- */

/* A node whose time runs out has to get rid of its states. A hot move cannot do that before the
 * target has prepared it, though. */
static bool is_in_a_hurry(const struct ph_hub *hub)
{
    const struct ph_member *self = hub->cluster->members[0];
    return self->info.overdue || (self->leaving && hub->options.migration != PH_MIGRATION_HOT);
}

/* A child that does not run loses nothing in the target's queue. */
static bool is_paced(const struct ph_entry *entry, const struct ph_member *target)
{
    const struct ph_child *child = ph_entry_child(entry);
    return (ph_child_spec_rcu(child)->module || target->flags & PH_HEARTBEAT_ALTERS) &&
           ph_child_state(child) == PH_STATE_RUNNING;
}

bool ph_move_fits_windows(struct ph_hub *hub, const struct ph_entry *entry,
                          struct ph_member *target)
{
    uint32_t base = hub->cluster->moves.window_base;
    if (target->flags & PH_HEARTBEAT_ALTERS && base > BASE_ALTERED)
        base = BASE_ALTERED;
    if (is_in_a_hurry(hub))
        return true;
    if (entry->was_late && target->retries.open > target->retries.more)
        return false;
    return target->window.open < base || !is_paced(entry, target) ||
           has_room(&target->window, base, hub->now_ms);
}

void ph_move_enter_windows(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_member *target = hub->cluster->members[move->member];
    move->again = move->entry->was_late;
    move->paced = is_paced(move->entry, target);
    target->retries.open += move->again;
    if (move->paced && !target->window.open) {
        turn_period(&target->window, hub->now_ms);
        target->window.active_ms = hub->now_ms;
    }
    target->window.open += move->paced;
}

void ph_move_leave_windows(struct ph_hub *hub, const struct ph_transfer *move)
{
    struct ph_member *target = hub->cluster->members[move->member];
    struct ph_entry *entry = move->entry;
    if (move->paced)
        leave_window(hub, &target->window, move);
    if (move->again)
        leave_retries(hub, &target->retries, move);
    if (move->phase == PH_MOVE_DONE) {
        entry->was_late = false;
    } else if (move->unanswered) {
        entry->was_late = true;
        target->retries.more /= 2;
        target->retries.fastest_ms = 0;
    }
}
