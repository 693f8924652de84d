/* See move_time.h. */
#include "engine/cluster/move_time.h"

static uint64_t allow_for(uint64_t needed_ms, uint64_t option_ms)
{
    if (2 * needed_ms <= option_ms)
        return option_ms;
    uint64_t most_ms = PH_MOVE_TIME_FACTOR_MAX * option_ms;
    return 2 * needed_ms < most_ms ? 2 * needed_ms : most_ms;
}

uint64_t ph_move_time_to_save_ms(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return allow_for(ph_entry_rare(entry)->save_ms, hub->options.hot_state_timeout_ms);
}

uint64_t ph_move_time_to_start_ms(const struct ph_hub *hub, const struct ph_entry *entry)
{
    uint64_t needed_ms = hub->cluster->leaving ? 0 : ph_entry_rare(entry)->start_ms;
    return allow_for(needed_ms, hub->options.migrate_timeout_ms);
}

bool ph_move_time_remains(const struct ph_hub *hub, const struct ph_transfer *move)
{
    uint64_t time_ms = ph_move_time_to_start_ms(hub, move->entry);
    return !move->confirmed && time_ms > hub->options.migrate_timeout_ms &&
           hub->now_ms - move->taken_ms < time_ms;
}

/* The time of a save includes the wait for the standby instance, which errs on the safe side. */
void ph_move_time_failed(const struct ph_hub *hub, const struct ph_transfer *move)
{
    uint64_t took_ms = hub->now_ms - move->began_ms;
    if (move->late)
        ph_entry_edit(move->entry)->save_ms = took_ms;
    else if (move->refused && took_ms >= hub->options.migrate_timeout_ms)
        ph_entry_edit(move->entry)->resumed_ms = hub->now_ms;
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
    if (ph_entry_rare(entry)->resumed_ms)
        ph_move_time_up(hub, entry);
}

void ph_move_time_forget(struct ph_entry *entry)
{
    if (!ph_entry_has_rare(entry))
        return;
    struct ph_rare *rare = ph_entry_edit(entry);
    rare->save_ms = rare->start_ms = rare->resumed_ms = 0;
}
