/*
 * Looks at entries once more, by the reconciler's full way, which must find nothing to do:
 *
 *   after the short way                      so a rule that only one of them has is noticed
 *   whenever a hub plans no look (`looks`)   so is a change that has not queued its entry
 *
 * The build compiles routine.c with other names for its functions, and the engine calls these.
 */
#include "engine/cluster/directory_log.h"
#include "engine/cluster/move.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/routine.h"
#include "engine/hub/role.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"

void sim_real_touch(struct ph_hub *, struct ph_entry *);
bool sim_real_reconcile(struct ph_hub *, struct ph_entry *);

/* The first facts are actions. The others are notes, which may wait for the next look. */
enum { ACTIONS = 5, FACTS = 12 };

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
        {"`waits_pinned`", entry->waits_pinned},
        {"`left_not`", entry->left_not},
        {"`sole`", entry->sole},
        {"`came_epoch`", ph_entry_more(entry)->came_epoch},
    }};
}

static void look_again(struct ph_hub *hub, struct ph_entry *entry, unsigned facts, const char *what)
{
    const struct sim_node *node = ((struct sim_hub *)hub)->node;
    if (entry->queued)
        return; /* it is not done yet */
    struct facts before = facts_of(hub, entry);
    ph_cluster_reconcile_fully(hub, entry);
    struct facts after = facts_of(hub, entry);
    for (unsigned i = 0; i < facts; i++)
        if (before.of[i].value != after.of[i].value)
            sim_fail(node->sim, "%s %s %s, and a full look changes %s: %llu to %llu", node->name,
                     what, entry->id, before.of[i].name, (unsigned long long)before.of[i].value,
                     (unsigned long long)after.of[i].value);
}

void ph_routine_touch(struct ph_hub *hub, struct ph_entry *entry)
{
    sim_real_touch(hub, entry);
    look_again(hub, entry, FACTS, "took the short way for");
}

bool ph_routine_reconcile(struct ph_hub *hub, struct ph_entry *entry)
{
    bool done = sim_real_reconcile(hub, entry);
    if (done)
        look_again(hub, entry, FACTS, "took the short way for");
    return done;
}

static bool plans_look(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return ph_hub_has_work(hub, hub->now_ms) || cluster->retry_ms != PH_NEVER || cluster->due ||
           cluster->outcome_is_late;
}

/* The budget, the timer of a merge and the next step of a move each cause one. And a change of the
 * loads gives an idle child another owner, but is no reason to move it. A replica may begin once
 * its primary's node has admitted this one, but the scan for it follows when all have. */
static bool may_wait(const struct sim_config *config, const struct ph_hub *hub,
                     const struct ph_entry *entry)
{
    const struct ph_transfer *move = ph_entry_move(entry);
    const struct ph_child *child = ph_entry_child(entry);
    enum ph_state state = child ? ph_child_state(child) : PH_STATES;
    return entry->waiting || entry->waits_pinned || ph_entry_rare(entry)->merge ||
           (state == PH_STATE_MOVING && move && !(move->arrived && move->seen)) ||
           (state == PH_STATE_BACKOFF && sim_has(config, SIM_BALANCER)) ||
           (!child && !hub->cluster->agreed && ph_hub_replicates(hub, ph_entry_spec_rcu(entry)));
}

void sim_check_looks(struct sim_hub *sim_hub)
{
    struct ph_hub *hub = &sim_hub->hub;
    const struct sim_config *config = &sim_hub->node->sim->config;
    struct ph_cursor cursor = {0};
    struct ph_entry *entry;
    if (!sim_has(config, SIM_LOOKS) || hub->stopped || plans_look(hub))
        return;
    /* What these looks plan would hide a missing plan, so it is thrown away. */
    struct ph_reminders planned = hub->cluster->reminders;
    hub->cluster->reminders = (struct ph_reminders){0};
    while (ph_directory_walk(hub->directory, &cursor, &entry, 1))
        if (!may_wait(config, hub, entry) &&
            !ph_reminders_have(&planned, entry->id, entry->id_length))
            look_again(hub, entry, ACTIONS, "is done with");
    ph_reminders_fini(&hub->cluster->reminders);
    hub->cluster->reminders = planned;
    hub->cluster->retry_ms = PH_NEVER;
}
