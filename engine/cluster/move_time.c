/* See move_time.h. */
#include "engine/cluster/move_time.h"

/* A child that fits the option with room to spare gets no more. */
static uint64_t allow_for(uint64_t needed_ms, uint64_t option_ms)
{
    if (needed_ms <= option_ms - option_ms / 4)
        return option_ms;
    uint64_t most_ms = PH_MOVE_TIME_FACTOR_MAX * option_ms;
    return 2 * needed_ms < most_ms ? 2 * needed_ms : most_ms;
}

uint64_t ph_move_time_to_prepare_ms(const struct ph_hub *hub, const struct ph_entry *entry,
                                    uint16_t member)
{
    const struct ph_replica *replica = ph_entry_replica_rcu(entry, member);
    const struct ph_spec *spec =
        replica && !replica->report.passive ? ph_entry_spec_rcu(entry) : NULL;
    return ph_deadline(hub->options.hot_child_timeout_ms, spec ? spec->shutdown_ms : 0);
}

uint64_t ph_move_time_to_save_ms(const struct ph_hub *hub, const struct ph_entry *entry)
{
    uint64_t time_ms = allow_for(ph_entry_rare(entry)->save_ms, hub->options.hot_state_timeout_ms);
    uint64_t cold_ms = ph_child_spec_rcu(ph_entry_child(entry))->shutdown_ms;
    return ph_entry_move(entry)->hot || time_ms > cold_ms ? time_ms : cold_ms;
}

/* A node that leaves keeps half of its time for the child's return and another try. The source
 * looks once in each migrate.timeout, so that half is rounded down. */
static uint64_t time_to_start_ms(const struct ph_hub *hub, uint64_t needed_ms)
{
    uint64_t option_ms = hub->options.migrate_timeout_ms, time_ms = allow_for(needed_ms, option_ms);
    if (!hub->cluster->leaving || time_ms == option_ms)
        return time_ms;
    uint64_t most_ms = hub->options.shutdown_timeout_ms / 2 / option_ms * option_ms;
    most_ms = most_ms > option_ms ? most_ms : option_ms;
    return time_ms < most_ms ? time_ms : most_ms;
}

uint64_t ph_move_time_to_start_ms(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return time_to_start_ms(hub, ph_entry_rare(entry)->start_ms);
}

static uint64_t needed_on_target_ms(const struct ph_transfer *move)
{
    const struct ph_child *child = ph_entry_child(move->entry);
    const struct ph_kind *kind = ph_child_kind(child);
    uint64_t last_ms = kind->start_ms ? kind->start_ms(child, move->hot) : 0;
    uint64_t resumed_ms = ph_entry_rare(move->entry)->start_ms;
    return last_ms > resumed_ms ? last_ms : resumed_ms;
}

/* A node that ends before the child could return and move again would take the state with it. Only
 * an earlier return tells how long that takes. The hub still has to end if the child hangs. */
static bool ends_too_soon(const struct ph_hub *hub, const struct ph_entry *entry)
{
    uint64_t end_ms = hub->shutdown_timer.timer.deadline_ms;
    uint64_t back_ms = ph_entry_rare(entry)->start_ms;
    return hub->stopping && back_ms && hub->now_ms + back_ms + PH_MOVE_RETRY_MS > end_ms &&
           hub->now_ms < end_ms + PH_MOVE_RETRY_MS;
}

/* In a new session the state or its answer may be lost, and only a CANCEL tells. */
bool ph_move_time_remains(const struct ph_hub *hub, const struct ph_transfer *move)
{
    if (move->confirmed ||
        move->sent_session != ph_member_session(hub->cluster->members[move->member]))
        return false;
    uint64_t time_ms = time_to_start_ms(hub, needed_on_target_ms(move));
    return ends_too_soon(hub, move->entry) ||
           (time_ms > hub->options.migrate_timeout_ms && hub->now_ms - move->taken_ms < time_ms);
}

/* The time of a save includes the wait for the standby instance, which errs on the safe side. */
void ph_move_time_failed(const struct ph_hub *hub, const struct ph_transfer *move)
{
    uint64_t took_ms = hub->now_ms - move->began_ms;
    bool too_slow = move->refused && took_ms >= hub->options.migrate_timeout_ms;
    if (move->late)
        ph_entry_edit(move->entry)->save_ms = took_ms;
    if (move->phase == PH_MOVE_SENT && (too_slow || ph_entry_rare(move->entry)->start_ms))
        ph_entry_edit(move->entry)->resumed_ms = hub->now_ms;
}

void ph_move_time_prepared(const struct ph_transfer *move, bool in_time)
{
    if (move->hot && ph_entry_rare(move->entry)->unprepared == in_time)
        ph_entry_edit(move->entry)->unprepared = !in_time;
}

/* A standby instance may never come, as when it waits for a lock that the active one holds. */
bool ph_move_time_allows_standby(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_member *self = hub->cluster->members[0];
    return !ph_entry_rare(entry)->unprepared || !(self->leaving || self->info.overdue);
}

void ph_move_time_up(const struct ph_hub *hub, struct ph_entry *entry)
{
    if (!ph_entry_has_rare(entry))
        return;
    struct ph_rare *rare = ph_entry_edit(entry);
    rare->start_ms = rare->resumed_ms ? hub->now_ms - rare->resumed_ms : 0;
    rare->resumed_ms = 0;
}

void ph_move_time_begin(const struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    if (rare->resumed_ms && hub->now_ms - rare->resumed_ms > rare->start_ms)
        ph_entry_edit(entry)->start_ms = hub->now_ms - rare->resumed_ms;
}

void ph_move_time_forget(struct ph_entry *entry)
{
    if (!ph_entry_has_rare(entry))
        return;
    struct ph_rare *rare = ph_entry_edit(entry);
    rare->save_ms = rare->start_ms = rare->resumed_ms = 0;
    rare->unprepared = false;
}
