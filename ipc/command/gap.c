/* See gap.h. */
#include "ipc/command/gap.h"

#include "engine/base/base.h"
#include "engine/node/host.h"

static bool read_oldest(void *arg, const struct ph_record *record)
{
    *(struct ph_gap *)arg = (struct ph_gap){record->seq - 1, ph_wall_of(record->now_ms)};
    return false;
}

struct ph_gap ph_gap_of_history(const struct ph_hub *hub)
{
    struct ph_gap gap = {0};
    ph_rcu_enter();
    ph_history_each_rcu(hub->history, 0, read_oldest, &gap);
    ph_rcu_exit();
    return gap;
}

void ph_gap_note(struct ph_session *session, uint64_t lost, const char *what)
{
    if (lost)
        ph_session_note(session, "%llu %s", (unsigned long long)lost, what);
}
