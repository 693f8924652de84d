/* Finds children in the registry or the directory, and chooses the placement that is shown
 * (subject.h). */
#include "ipc/command/subject.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/labels.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "engine/spec/spec.h"

/* ---- Placements ----------------------------------------------------------------------------- */

static bool in_view(const struct ph_subject *subject, const struct ph_placement *placement)
{
    return placement->member < subject->members->count &&
           subject->members->list[placement->member].in_view;
}

static void speak(struct ph_subject *subject, const struct ph_placement *placement)
{
    subject->placement = placement;
    subject->replica = NULL;
    subject->child = NULL;
    subject->looked = false;
    if (!placement)
        subject->state = PH_STATE_STARTING;
    else if (in_view(subject, placement))
        /* Relaxed: no other data depends on the state. */
        subject->state = (enum ph_state)atomic_load_explicit(
            &((struct ph_placement *)(uintptr_t)placement)->state, memory_order_relaxed);
    else
        subject->state = PH_STATE_UNKNOWN;
}

/* The next placement from `at` on: one in the view, or one outside of it if `lost`. */
static const struct ph_placement *counting(const struct ph_subject *subject,
                                           const struct ph_placement *at, bool lost)
{
    while (at && in_view(subject, at) == lost)
        at = ph_placement_next_rcu(at);
    return at;
}

bool ph_subject_first_rcu(struct ph_subject *subject)
{
    if (!subject->entry)
        return subject->child != NULL;
    const struct ph_placement *first = ph_entry_first_rcu(subject->entry);
    const struct ph_placement *found = counting(subject, first, false);
    if (!found)
        found = counting(subject, first, true);
    if (found)
        speak(subject, found);
    return found != NULL;
}

bool ph_subject_next_rcu(struct ph_subject *subject)
{
    const struct ph_placement *found = NULL;
    if (!subject->entry)
        return false;
    if (subject->placement)
        found = counting(subject, ph_placement_next_rcu(subject->placement),
                         !in_view(subject, subject->placement));
    if (!found)
        ph_subject_reset_rcu(subject);
    else
        speak(subject, found);
    return found != NULL;
}

/* ---- Replicas ------------------------------------------------------------------------------- */

bool ph_subjects_have_replicas(const struct ph_hub *hub)
{
    ph_rcu_enter();
    bool wants = ph_hub_directory(hub) && ph_members_rcu(hub)->replica_factor;
    ph_rcu_exit();
    return wants;
}

const struct ph_replica *ph_subject_replica_rcu(const struct ph_subject *subject,
                                                const struct ph_replica *after)
{
    if (!subject->entry)
        return NULL;
    const struct ph_members *members = subject->members;
    const struct ph_replica *at =
        after ? ph_replica_next_rcu(after) : ph_entry_first_replica_rcu(subject->entry);
    while (at && !(at->member < members->count && members->list[at->member].in_view))
        at = ph_replica_next_rcu(at);
    return at;
}

void ph_subject_set_replica_rcu(struct ph_subject *subject, const struct ph_replica *replica)
{
    speak(subject, NULL);
    subject->replica = replica;
    subject->state = replica->report.state;
}

bool ph_subject_is_replica(const struct ph_subject *subject)
{
    return subject->entry ? subject->replica != NULL : ph_child_is_replica(subject->child);
}

/* ---- Whom it is about ------------------------------------------------------------------------ */

void ph_subject_open_rcu(struct ph_subject *subject, const struct ph_hub *hub)
{
    subject->hub = hub;
    subject->members = ph_members_rcu(hub);
    subject->entry = NULL;
    subject->placement = NULL;
    subject->replica = NULL;
    subject->child = NULL;
    subject->looked = true;
}

void ph_subject_fini(struct ph_subject *subject)
{
    ph_text_fini(&subject->scratch);
}

void ph_subject_reset_rcu(struct ph_subject *subject)
{
    subject->replica = NULL;
    subject->child = NULL;
    subject->looked = false;
    subject->placement = ph_entry_shown_rcu(subject->members, subject->entry, &subject->state);
}

/* Selects an entry of the directory. False: its child is not wanted any more. */
static bool set_entry(struct ph_subject *subject, const struct ph_entry *entry)
{
    subject->entry = entry;
    subject->spec = ph_labels_shown_rcu(entry);
    ph_subject_reset_rcu(subject);
    return subject->spec != NULL;
}

void ph_subject_set_child_rcu(struct ph_subject *subject, const struct ph_child *child)
{
    subject->entry = NULL;
    subject->placement = NULL;
    subject->replica = NULL;
    subject->child = child;
    subject->spec = ph_child_spec_rcu(child);
    subject->looked = true;
    subject->state = ph_child_state(child);
}

bool ph_subject_find_rcu(struct ph_subject *subject, const char *id, size_t length)
{
    if (!subject->members) {
        const struct ph_child *child = ph_registry_find_rcu(subject->hub->registry, id, length);
        if (child)
            ph_subject_set_child_rcu(subject, child);
        return child != NULL;
    }
    const struct ph_entry *entry =
        ph_directory_find_rcu(ph_hub_directory(subject->hub), id, length);
    return entry && set_entry(subject, entry);
}

/* Selects a child that has ended here. False: it is wanted again, on any node. */
static bool set_past(struct ph_subject *subject, const struct ph_child *child)
{
    if (!child || ph_cluster_wanted_spec(subject->hub, child->id, child->id_length))
        return false;
    ph_subject_set_child_rcu(subject, child);
    return true;
}

bool ph_subject_find_past_rcu(struct ph_subject *subject, const char *id, size_t length)
{
    return set_past(subject, ph_registry_find_past_rcu(subject->hub->registry, id, length));
}

bool ph_subject_lingers_rcu(const struct ph_subject *subject, const char *id, size_t length)
{
    const struct ph_entry *entry =
        subject->members ? ph_directory_find_rcu(ph_hub_directory(subject->hub), id, length) : NULL;
    return entry && !ph_entry_spec_rcu(entry) &&
           counting(subject, ph_entry_first_rcu(entry), false);
}

static void fetch_slice(struct ph_subject *subject, struct ph_id_walk *walk)
{
    struct ph_ahead *ahead = &walk->ahead;
    size_t count = 0;
    for (; count < PH_AHEAD_MAX && walk->cursor < walk->ids->length; count++)
        ahead->ids[count] = ph_ids_next(walk->ids, &walk->cursor, &ahead->lengths[count]);
    ahead->count = count;
    walk->next = 0;
    ph_rcu_exit();
    ph_rcu_enter();
    ph_subject_open_rcu(subject, subject->hub);
    ph_table_prefetch_rcu(ph_registry_table(subject->hub->registry), ahead, 0);
    size_t id_at = subject->members ? offsetof(struct ph_entry, id) : offsetof(struct ph_child, id);
    for (size_t i = 0; i < count; i++)
        ph_table_prefetch_record(ahead->likely[i], id_at);
}

const char *ph_subject_next_id_rcu(struct ph_subject *subject, struct ph_id_walk *walk,
                                   size_t *length)
{
    if (walk->next == walk->ahead.count)
        fetch_slice(subject, walk);
    if (!walk->ahead.count)
        return NULL;
    *length = walk->ahead.lengths[walk->next];
    return walk->ahead.ids[walk->next++];
}

struct walk {
    struct ph_subject *subject;
    ph_subject_fn fn;
    void *arg;
};

static bool visit_entry(void *arg, struct ph_entry *entry)
{
    struct walk *walk = arg;
    return !set_entry(walk->subject, entry) || walk->fn(walk->arg, walk->subject);
}

static bool visit_child(void *arg, struct ph_child *child)
{
    struct walk *walk = arg;
    ph_subject_set_child_rcu(walk->subject, child);
    return walk->fn(walk->arg, walk->subject);
}

static bool visit_past(void *arg, struct ph_child *child)
{
    struct walk *walk = arg;
    return !set_past(walk->subject, child) || walk->fn(walk->arg, walk->subject);
}

void ph_subject_each_past_rcu(struct ph_subject *subject, ph_subject_fn fn, void *arg)
{
    struct walk walk = {.subject = subject, .fn = fn, .arg = arg};
    ph_registry_each_past_rcu(subject->hub->registry, visit_past, &walk);
}

void ph_subject_each_rcu(struct ph_subject *subject, bool local, ph_subject_fn fn, void *arg)
{
    struct walk walk = {.subject = subject, .fn = fn, .arg = arg};
    if (subject->members && !local)
        ph_directory_each_rcu(ph_hub_directory(subject->hub), visit_entry, &walk);
    else
        ph_registry_each_rcu(subject->hub->registry, visit_child, &walk);
}

/* ---- What it is ------------------------------------------------------------------------------ */

const char *ph_subject_id(const struct ph_subject *subject, size_t *length)
{
    *length = subject->entry ? subject->entry->id_length : subject->child->id_length;
    return subject->entry ? subject->entry->id : subject->child->id;
}

const struct ph_spec *ph_subject_spec_rcu(const struct ph_subject *subject)
{
    return subject->spec;
}

const char *ph_subject_kind(const struct ph_subject *subject)
{
    if (!subject->entry)
        return ph_child_kind(subject->child)->name;
    return subject->spec->argc ? "process" : "module";
}

static uint16_t current_member(const struct ph_subject *subject)
{
    if (subject->placement)
        return subject->placement->member;
    return subject->replica ? subject->replica->member : PH_NO_MEMBER;
}

const struct ph_child *ph_subject_local_rcu(struct ph_subject *subject)
{
    if (!subject->looked) {
        subject->looked = true;
        if (current_member(subject) == 0)
            subject->child = ph_registry_find_rcu(subject->hub->registry, subject->entry->id,
                                                  subject->entry->id_length);
    }
    return subject->child;
}

const char *ph_subject_node_rcu(const struct ph_subject *subject)
{
    if (!subject->entry)
        return ph_host_of(subject->hub)->node->name;
    uint16_t member = current_member(subject);
    return member < subject->members->count ? subject->members->list[member].name : NULL;
}

bool ph_subject_is_on_rcu(const struct ph_subject *subject, const char *node)
{
    const char *name;
    if (!subject->entry)
        return strcmp(ph_subject_node_rcu(subject), node) == 0;
    struct ph_subject each = *subject;
    for (bool more = ph_subject_first_rcu(&each); more; more = ph_subject_next_rcu(&each))
        if ((name = ph_subject_node_rcu(&each)) && strcmp(name, node) == 0)
            return true;
    return false;
}

static void read_placed(const struct ph_subject *subject, struct ph_child_info *info)
{
    struct ph_placed placed = {0};
    if (subject->placement)
        ph_placement_read_rcu(subject->placement, &placed);
    else if (subject->replica)
        placed = (struct ph_placed){.pid = subject->replica->report.pid,
                                    .instance = subject->replica->report.instance,
                                    .restarts = subject->replica->report.restarts};
    *info = (struct ph_child_info){
        .pid = placed.pid,
        .instance = placed.instance,
        .epoch = placed.epoch,
        .restarts = placed.restarts,
        .since_ms = placed.since_ms,
    };
    memcpy(info->id, subject->entry->id, subject->entry->id_length + 1u);
}

void ph_subject_info_rcu(struct ph_subject *subject, struct ph_child_info *info)
{
    const struct ph_child *child = ph_subject_local_rcu(subject);
    if (child)
        ph_child_inspect_rcu(child, info);
    else
        read_placed(subject, info);
    if (subject->entry)
        info->state = subject->state;
}

const char *ph_subject_mode(const struct ph_subject *subject)
{
    bool passive = subject->entry ? subject->replica && subject->replica->report.passive
                                  : ph_child_role(subject->child) == PH_ROLE_PASSIVE;
    return passive ? "passive" : "active";
}

void ph_subject_instances_rcu(const struct ph_subject *subject,
                              void (*fn)(void *arg, const struct ph_instance_item *), void *arg)
{
    struct ph_subject each = *subject;
    struct ph_child_info info;
    for (bool more = ph_subject_first_rcu(&each); more; more = ph_subject_next_rcu(&each)) {
        const char *node = ph_subject_node_rcu(&each);
        ph_subject_info_rcu(&each, &info);
        if (node)
            fn(arg, &(struct ph_instance_item){node, info.state, true, false, info.epoch, info.pid,
                                               info.instance});
    }
    for (const struct ph_replica *at = NULL; (at = ph_subject_replica_rcu(subject, at));)
        fn(arg, &(struct ph_instance_item){subject->members->list[at->member].name,
                                           at->report.state, !at->report.passive, true, 0,
                                           at->report.pid, at->report.instance});
}

void ph_subject_put_epoch(const struct ph_subject *subject, uint64_t epoch, struct ph_text *out)
{
    const char *node = ph_subject_node_rcu(subject);
    if (node)
        ph_text_printf(out, "%llu.%s", (unsigned long long)epoch, node);
}
