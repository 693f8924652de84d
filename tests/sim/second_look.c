/*
 * Holds the reconciler's short way against the full one: after an entry is done by the short way,
 * the full way must find nothing to do. So a rule that only one of them has is noticed at once.
 *
 * The build compiles routine.c with other names for its functions, and the engine calls these.
 */
#include "engine/cluster/directory_log.h"
#include "engine/cluster/move.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/routine.h"
#include "tests/sim/report.h"

void sim_real_touch(struct ph_hub *, struct ph_entry *);
bool sim_real_reconcile(struct ph_hub *, struct ph_entry *);

enum { FACTS = 10 };

/* What a look can change. */
struct facts {
    struct {
        const char *name;
        uint64_t value;
    } of[FACTS];
};

static uint64_t count_requests(const struct ph_entry *entry)
{
    uint64_t count = 0;
    for (const struct ph_pending *at = ph_entry_more(entry)->pending; at; at = at->next)
        count++;
    return count;
}

static struct facts facts_of(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    const struct ph_transfer *move = ph_entry_move(entry);
    return (struct facts){{
        {"the end of the log", ph_directory_log_hi(hub->directory)},
        {"the end of the history", ph_history_last(hub->history)},
        {"the state of the child", child ? ph_child_state(child) : PH_STATES},
        {"the phase of the move", move ? 1 + (uint64_t)move->phase : 0},
        {"the waiting requests", count_requests(entry)},
        {"the state that is shown", entry->shown},
        {"`misplaced`", entry->misplaced},
        {"`waiting`", entry->waiting},
        {"`sole`", entry->sole},
        {"`came_epoch`", ph_entry_more(entry)->came_epoch},
    }};
}

static void look_again(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct sim_node *node = ((struct sim_hub *)hub)->node;
    if (entry->queued)
        return; /* it is not done yet */
    struct facts before = facts_of(hub, entry);
    ph_cluster_reconcile_fully(hub, entry);
    struct facts after = facts_of(hub, entry);
    for (unsigned i = 0; i < FACTS; i++)
        if (before.of[i].value != after.of[i].value)
            sim_fail(node->sim,
                     "%s took the short way for %s, and the full one changes %s: %llu to %llu",
                     node->name, entry->id, before.of[i].name,
                     (unsigned long long)before.of[i].value, (unsigned long long)after.of[i].value);
}

void ph_routine_touch(struct ph_hub *hub, struct ph_entry *entry)
{
    sim_real_touch(hub, entry);
    look_again(hub, entry);
}

bool ph_routine_reconcile(struct ph_hub *hub, struct ph_entry *entry)
{
    bool done = sim_real_reconcile(hub, entry);
    if (done)
        look_again(hub, entry);
    return done;
}
