/* Computes a plan from the directory and the distribution's choice of owners (plan.h). */
#include "ipc/command/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/spread.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "ipc/command/natural.h"
#include "ipc/command/subject.h"
#include "ipc/command/target.h"

/* The members as they are and as they would be. A node has the same slot in both. */
struct planner {
    struct ph_plan *plan;
    struct ph_members *before, *after;
    uint64_t arrivals[PH_MEMBERS_MAX];
    uint64_t children;
    uint16_t emptied; /* slot of the node that leaves or is drained, or PH_NO_MEMBER */
    struct ph_spread_child spread[PH_SPREAD_MAX]; /* these are planned together, at the end */
    size_t spread_count;
    bool too_many; /* then none is spread */
};

/* Returns its slot: in a full list that of a former member, or PH_NO_MEMBER. */
static uint16_t add_member(struct ph_members *members, const char *name,
                           const struct ph_traits *traits)
{
    uint16_t slot = members->count < PH_MEMBERS_MAX ? members->count++ : 0;
    while (slot < members->count && members->list[slot].in_view)
        slot++;
    if (slot == members->count)
        return PH_NO_MEMBER;
    struct ph_member_info *info = &members->list[slot];
    *info = (struct ph_member_info){.name_hash = ph_name_hash(name, strlen(name))};
    snprintf(info->name, sizeof info->name, "%s", name);
    info->traits = *traits;
    return slot;
}

/* Adds a member to the owners, or takes it away. */
static void set_owner(struct ph_members *members, uint16_t slot, bool owns)
{
    bool may_own[PH_MEMBERS_MAX] = {false};
    for (uint32_t i = 0; i < members->owners.count; i++)
        may_own[members->owner_slot[i]] = true;
    may_own[slot] = owns;
    ph_members_list_owners(members, may_own);
}

/* Without links, this node is the only member. */
static struct ph_members *read_members_rcu(struct ph_hub *hub)
{
    if (ph_hub_directory(hub))
        return ph_members_copy(ph_members_rcu(hub));
    const struct ph_node *node = ph_host_of(hub)->node;
    struct ph_members *members = ph_alloc(sizeof *members + sizeof *members->list);
    (void)add_member(members, node->name, &node->traits);
    members->list[0].in_view = true;
    set_owner(members, 0, true);
    return members;
}

/* A drain outlasts the end of its node. */
static bool is_drained_rcu(struct ph_hub *hub, const char *node)
{
    char id[PH_DRAIN_ID_BYTES];
    size_t length = ph_drain_id(id, node);
    const struct ph_entry *entry =
        ph_hub_directory(hub) ? ph_directory_find_rcu(ph_hub_directory(hub), id, length) : NULL;
    return entry && ph_entry_setting(entry);
}

static int change_members(struct ph_members *members, const struct ph_plan_change *change,
                          bool drained, struct ph_error *error)
{
    static const struct ph_traits plain = {.weight = 1};
    uint16_t slot = ph_members_find(members, change->node, strlen(change->node));
    bool known = slot != PH_NO_MEMBER && members->list[slot].in_view;
    bool joins = change->kind == PH_PLAN_JOIN;
    if (joins && known)
        return ph_error_set(error, PH_EEXISTS, "node %s is a member already", change->node);
    if (!joins && !known)
        return ph_error_set(error, PH_ENOTFOUND, "there is no node %s; `nodes` lists them",
                            change->node);
    if (slot == PH_NO_MEMBER && (slot = add_member(members, change->node, &plain)) == PH_NO_MEMBER)
        return ph_error_set(error, PH_ELIMIT, "the hub has %d nodes already", PH_MEMBERS_MAX);
    if (joins && change->traits)
        members->list[slot].traits = *change->traits;
    else if (joins && !members->list[slot].traits.weight)
        members->list[slot].traits = plain;
    /* `in_view` stays as it is: what runs on a node that goes is handed over, and a node that
     * returns has lost what is still listed there. */
    set_owner(members, slot, joins && !drained);
    members->list[slot].leaving = change->kind == PH_PLAN_LEAVE;
    members->list[slot].draining = change->kind == PH_PLAN_DRAIN;
    return 0;
}

/* Would the leave of one member end the quorum? */
static void count_quorum(struct ph_hub *hub, struct ph_plan *plan)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    if (members && members->quorum_needed && !members->partitioned && members->in_view > 1) {
        plan->left = members->in_view - 1u;
        plan->needed = members->quorum_needed_left;
        plan->ends_quorum = plan->left < plan->needed;
    }
    ph_rcu_exit();
}

static void note_replicas(struct planner *planner, const struct ph_entry *entry, uint16_t from,
                          uint16_t to)
{
    struct ph_replica_set before, after;
    int gain = 0;
    if (!entry || !planner->before->replica_factor || from == PH_NO_MEMBER || to == PH_NO_MEMBER)
        return;
    ph_replica_set_rcu(planner->before, entry, from, &before);
    ph_replica_set_rcu(planner->after, entry, to, &after);
    for (uint16_t slot = 0; slot < planner->after->count; slot++) {
        planner->plan->replicas += after.has[slot] && !before.has[slot];
        gain += after.has[slot] - before.has[slot];
    }
    planner->plan->thinned += gain < 0;
}

/* A child that was given up stays, unless its node is emptied, or cannot or may not run it. */
static bool stays_failed(const struct planner *planner, const struct ph_entry *entry)
{
    enum ph_state state;
    const struct ph_placement *at =
        entry ? ph_entry_shown_rcu(planner->before, entry, &state) : NULL;
    return at && state == PH_STATE_FAILED && at->member != planner->emptied &&
           !ph_entry_unfit_rcu(entry, at->member) &&
           (!planner->before->has_traits || !ph_entry_spec_rcu(entry) ||
            ph_member_may_run(&planner->before->list[at->member], ph_entry_spec_rcu(entry), NULL));
}

static void note_move(struct planner *planner, const char *id, const struct ph_entry *entry,
                      uint16_t from, uint16_t to)
{
    struct ph_plan *plan = planner->plan;
    const struct ph_member_info *list = planner->after->list;
    if (to == planner->emptied) /* a drained node keeps a child that has no other one */
        to = PH_NO_MEMBER;
    note_replicas(planner, entry, from, to);
    if (from == to || stays_failed(planner, entry))
        return;
    plan->moves++;
    if (to == PH_NO_MEMBER)
        plan->unavailable++;
    else
        planner->arrivals[to]++;
    if (plan->count == PH_PLAN_ROWS_MAX)
        return;
    struct ph_plan_row *row = &plan->rows[plan->count++];
    row->id = ph_copy_text(id, strlen(id));
    snprintf(row->from, sizeof row->from, "%s", from == PH_NO_MEMBER ? "" : list[from].name);
    snprintf(row->to, sizeof row->to, "%s", to == PH_NO_MEMBER ? "" : list[to].name);
}

/* As ph_members_owner, also for a child without an entry. */
static uint16_t owner_of(const struct ph_members *members, const char *id, uint64_t id_hash,
                         const struct ph_entry *entry, const struct ph_spec *spec)
{
    if (!entry && ph_rules_exist(spec))
        return ph_members_ruled_owner(members, id, id_hash, NULL, spec, 0);
    return ph_members_owner(members, id_hash, entry);
}

/* A child may not have reached its owner yet. That move is no part of the plan, unless the change
 * gives it another owner, `to`, or empties its node. */
static uint16_t origin_of(const struct planner *planner, const struct ph_entry *entry,
                          uint16_t owner, uint16_t to)
{
    enum ph_state state;
    const struct ph_placement *at =
        entry ? ph_entry_shown_rcu(planner->before, entry, &state) : NULL;
    if (!at || state == PH_STATE_UNKNOWN)
        return owner;
    return owner != to || at->member == planner->emptied ? at->member : owner;
}

static void plan_alone(struct planner *planner, const char *id, const struct ph_entry *entry,
                       const struct ph_spec *spec)
{
    uint64_t hash = ph_name_hash(id, strlen(id));
    uint16_t owner = owner_of(planner->before, id, hash, entry, spec);
    uint16_t to = owner_of(planner->after, id, hash, entry, spec);
    note_move(planner, id, entry, origin_of(planner, entry, owner, to), to);
}

static void give_up_spreading(struct planner *planner)
{
    for (size_t i = 0; i < planner->spread_count; i++) {
        const struct ph_spread_child *child = &planner->spread[i];
        plan_alone(planner, child->entry->id, child->entry, child->spec);
    }
    planner->spread_count = 0;
    planner->too_many = true;
}

static bool look(void *arg, struct ph_subject *subject)
{
    struct planner *planner = arg;
    struct ph_entry *entry = (struct ph_entry *)(uintptr_t)subject->entry;
    const struct ph_spec *spec = ph_subject_spec_rcu(subject);
    size_t length;
    bool spreads = entry && ph_spread_applies(planner->after, spec, planner->children);
    if (spreads && planner->spread_count == PH_SPREAD_MAX)
        give_up_spreading(planner);
    if (spreads && !planner->too_many)
        planner->spread[planner->spread_count++] =
            (struct ph_spread_child){.entry = entry, .spec = spec};
    else
        plan_alone(planner, ph_subject_id(subject, &length), entry, spec);
    return true;
}

static void look_at_all_rcu(struct planner *planner, struct ph_hub *hub)
{
    struct ph_subject subject = {0};
    planner->children =
        ph_hub_directory(hub) ? ph_directory_wanted_count(ph_hub_directory(hub)) : 0;
    ph_subject_open_rcu(&subject, hub);
    ph_subject_each_rcu(&subject, false, look, planner);
    ph_subject_fini(&subject);
    ph_spread_assign(planner->after, planner->spread, planner->spread_count);
    for (size_t i = 0; i < planner->spread_count; i++) {
        const struct ph_spread_child *child = &planner->spread[i];
        uint16_t to = child->slot;
        if (planner->after->steered)
            to = ph_members_steered_owner(planner->after, child->entry, child->spec, to);
        uint16_t owner = ph_members_owner(planner->before, child->hash, child->entry);
        note_move(planner, child->entry->id, child->entry,
                  origin_of(planner, child->entry, owner, to), to);
    }
}

static int compare_rows(const void *a, const void *b)
{
    const struct ph_plan_row *x = a, *y = b;
    return ph_natural_compare(x->id, y->id);
}

static void put_targets(const struct planner *planner, struct ph_text *out)
{
    ph_text_put(out, "{");
    for (uint16_t slot = 0; slot < planner->after->count; slot++)
        if (planner->arrivals[slot])
            ph_text_printf(out, "%s\"%s\":%llu", out->length > 1 ? "," : "",
                           planner->after->list[slot].name,
                           (unsigned long long)planner->arrivals[slot]);
    ph_text_put(out, "}");
}

int ph_plan_make(struct ph_hub *hub, struct ph_plan_change change, struct ph_plan *plan,
                 struct ph_error *error)
{
    struct planner *planner = ph_alloc(sizeof *planner);
    ph_rcu_enter();
    planner->before = read_members_rcu(hub);
    planner->after = ph_members_copy(planner->before);
    int rc = change_members(planner->after, &change, is_drained_rcu(hub, change.node), error);
    if (rc == 0) {
        *plan = (struct ph_plan){.rows = ph_alloc(PH_PLAN_ROWS_MAX * sizeof *plan->rows)};
        planner->plan = plan;
        planner->emptied = change.kind == PH_PLAN_JOIN
                               ? PH_NO_MEMBER
                               : ph_members_find(planner->before, change.node, strlen(change.node));
        if (change.kind == PH_PLAN_LEAVE)
            count_quorum(hub, plan);
        look_at_all_rcu(planner, hub);
    }
    ph_rcu_exit();
    if (rc == 0) {
        qsort(plan->rows, plan->count, sizeof *plan->rows, compare_rows);
        put_targets(planner, &plan->targets);
    }
    ph_free(planner->before);
    ph_free(planner->after);
    ph_free(planner);
    return rc;
}

void ph_plan_shorten(struct ph_plan *plan, size_t count)
{
    while (plan->count > count)
        ph_free(plan->rows[--plan->count].id);
}

void ph_plan_fini(struct ph_plan *plan)
{
    ph_plan_shorten(plan, 0);
    ph_text_fini(&plan->targets);
    ph_free(plan->rows);
    *plan = (struct ph_plan){0};
}
