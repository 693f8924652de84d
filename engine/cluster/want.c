/* Writes intents of this node: what it wants of the hub's children. Each gets a version above all
 * that this node has seen, is queued for the other members and for the journal, and causes a look
 * at the entry. */
#include "engine/base/base.h"
#include "engine/cluster/ended_line.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/job_versions.h"
#include "engine/cluster/journal.h"

void ph_cluster_push(struct ph_cluster *cluster, struct ph_entry *entry)
{
    if (entry->pushing)
        return;
    entry->pushing = true;
    ph_fifo_put(&cluster->push.entries, entry);
    cluster->push.queued++;
}

static void write_intent(struct ph_hub *hub, struct ph_entry *entry, const struct ph_intent *intent)
{
    bool taken = ph_directory_want(hub->directory, entry, intent, hub->now_ms);
    ph_assert(taken); /* the hub's clock is above every version seen so far */
    if (intent->version.clock)
        entry->written = true;
    ph_ended_line_review(hub, entry);
    if (!cds_list_empty(&hub->jobs.versions))
        ph_job_versions_follow(hub, entry);
    ph_cluster_push(hub->cluster, entry);
    ph_journal_note(hub, entry);
    ph_cluster_touch(hub, entry);
}

static struct ph_version next_version(struct ph_hub *hub)
{
    return (struct ph_version){
        .clock = ph_hub_clock(hub),
        .author = hub->cluster->members[0]->info.name_hash,
    };
}

/* An equal hash is written again, because another node may be dropping it. */
static bool write_line_setting(struct ph_hub *hub, const char *id, size_t length,
                               struct ph_line_to_keep kept, unsigned number)
{
    uint64_t value;
    struct ph_entry *setting = ph_ended_line_setting(hub, id, length, kept, number, &value);
    if (setting)
        write_intent(hub, setting,
                     &(struct ph_intent){.version = next_version(hub), .setting = value});
    return setting != NULL;
}

/* Writes the settings for the line of a child, or drops them: see ended_line.h. False: there was
 * nothing to write. */
static bool write_line(struct ph_hub *hub, const char *id, size_t length,
                       struct ph_line_to_keep kept)
{
    unsigned number = 0;
    while (number < PH_ENDED_LINE_ONCE && write_line_setting(hub, id, length, kept, number))
        number++;
    if (!number)
        return false;
    (void)write_line_setting(hub, id, length, kept, PH_ENDED_LINE_ONCE);
    (void)write_line_setting(hub, id, length, kept, PH_ENDED_LINE_HASH);
    return true;
}

/* Before the tombstone of the entry is written, or a command replaces its line. The spec of that
 * command stands for the line from then on, unless it is rolled back. */
static void keep_line(struct ph_hub *hub, const struct ph_entry *entry, bool cut_short)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (spec &&
        (spec->configured || (spec->replaced && !ph_spec_is_ad_hoc(spec) && !hub->jobs.rolls_back &&
                              ph_ended_line_find(hub, entry->id, entry->id_length).runs)))
        (void)write_line(hub, entry->id, entry->id_length,
                         (struct ph_line_to_keep){spec, cut_short});
}

void ph_cluster_restore_line(struct ph_hub *hub, const char *id, size_t length,
                             const struct ph_spec *line)
{
    if (hub->cluster && !ph_ended_line_find(hub, id, length).runs)
        (void)write_line(hub, id, length, (struct ph_line_to_keep){.line = line});
}

void ph_cluster_want(struct ph_hub *hub, struct ph_entry *entry, struct ph_spec *spec,
                     uint64_t setting)
{
    const struct ph_spec *before = ph_entry_spec_rcu(entry);
    if (before && (!spec || (before->configured && !spec->configured)))
        keep_line(hub, entry, ph_past_after_stop(before, entry->shown) == PH_CHILD_STOPPED);
    const struct ph_intent intent = {
        .version = next_version(hub),
        .spec = spec,
        .setting = spec ? ph_titles_choose(hub, entry) : setting,
    };
    write_intent(hub, entry, &intent);
}

void ph_cluster_want_since(struct ph_hub *hub, struct ph_entry *entry, struct ph_spec *spec,
                           uint64_t clock)
{
    const struct ph_intent intent = {
        .version = {.clock = clock, .author = hub->cluster->members[0]->info.name_hash},
        .spec = spec,
        .setting = spec ? ph_titles_choose(hub, entry) : 0,
    };
    /* No member holds it yet, however old its clock is: a new session has to push it again. */
    if (clock && clock <= hub->cluster->push.held_clock)
        hub->cluster->push.held_clock = clock - 1;
    write_intent(hub, entry, &intent);
}

static void want_none_at(struct ph_hub *hub, struct ph_entry *entry, struct ph_version version)
{
    keep_line(hub, entry, false);
    (void)ph_hub_clock(hub); /* no intent may be ahead of the clock */
    write_intent(hub, entry, &(struct ph_intent){.version = version});
}

/* Is the intent from before this generation? Then an earlier one may have used the next clock, and
 * this node may have missed what others wrote since. */
static bool is_inherited(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return entry->clock < ph_incarnation_ms(hub->cluster->generation);
}

void ph_cluster_want_no_more(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_version version = {entry->clock + 1, hub->cluster->members[0]->info.name_hash};
    if (is_inherited(hub, entry))
        version = ph_version_lifted(version.clock, ph_version_origin(ph_entry_version(entry)));
    want_none_at(hub, entry, version);
}

/* What was known before the wanted intent is recorded only if that intent changed something. */
void ph_cluster_withdraw(struct ph_hub *hub, struct ph_entry *entry)
{
    uint64_t clock = entry->clock;
    const struct ph_more *more = ph_entry_more(entry);
    bool changed = entry->first || more->anew == clock;
    if (changed && !is_inherited(hub, entry))
        want_none_at(hub, entry, ph_version_lifted(clock + 1, entry->first ? 0 : more->replaced));
    else
        ph_cluster_want_no_more(hub, entry);
}

/* A node that knows no other one could not ask whether their files name the child. So its stop is
 * turned into one that takes back only its own starts, and spares those of a hub that it joins. */
bool ph_cluster_forget_line(struct ph_hub *hub, const char *id, size_t length)
{
    if (!hub->cluster || !write_line(hub, id, length, (struct ph_line_to_keep){0}))
        return false;
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    if (hub->cluster->count == 1 && entry && entry->clock)
        want_none_at(hub, entry, ph_version_lifted(entry->clock + 1, 0));
    return true;
}

void ph_cluster_pin(struct ph_hub *hub, struct ph_entry *entry, uint64_t pin)
{
    const struct ph_intent intent = {
        .pinned = next_version(hub),
        .pin = pin,
    };
    write_intent(hub, entry, &intent);
}

bool ph_cluster_is_unheld(const struct ph_cluster *cluster, struct ph_version version)
{
    return version.author == cluster->members[0]->info.name_hash &&
           version.clock > cluster->push.held_clock;
}

static bool runs(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    struct ph_placed placed = {.state = PH_STATE_UNKNOWN};
    const struct ph_placement *placement = ph_cluster_live_placement(cluster, entry, PH_NO_MEMBER);
    if (placement)
        ph_placement_read_rcu(placement, &placed);
    return placed.state == PH_STATE_RUNNING;
}

/*
 * For members of protocol 1: rewrites the intent of a running child so that no node is its author.
 *
 * Such a member, when it joins, starts a child at once if it knows the intent's author as a member,
 * although a node that it has not met yet may run the child. So the author becomes a number that no
 * node has: the former one plus 1, which keeps the order of versions.
 */
void ph_cluster_disown(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_intent nobodys = {
        .version = {.clock = entry->clock, .author = ph_entry_version(entry).author + 1},
        .spec = ph_entry_spec_rcu(entry),
        .setting = ph_entry_title(entry),
    };
    /* Requests, moves and kept states refer to the present version, so the intent must not change
     * under them. One that no other member holds keeps its author, too, or it would not be pushed
     * again. */
    bool waits = ph_entry_more(entry)->pending || ph_entry_move(entry) ||
                 ph_entry_more(entry)->retained ||
                 ph_cluster_is_unheld(cluster, ph_entry_version(entry)) ||
                 (ph_entry_child(entry) && ph_cluster_owner(cluster, entry) != 0);
    if (nobodys.spec && cluster->agreed && !waits &&
        ph_member_by_hash(cluster, ph_entry_version(entry).author) && runs(cluster, entry))
        write_intent(hub, entry, &nobodys);
}

/* An instance from before the intent may be about to be replaced. Only its node knows. */
static bool may_be_replaced(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    if (entry->has_child)
        return ph_cluster_is_to_be_replaced(entry);
    const struct ph_placement *placement = ph_cluster_live_placement(cluster, entry, PH_NO_MEMBER);
    return placement && ph_placement_epoch(placement) <= entry->clock;
}

/* The node of the child needs the author, to tell it how the replacement has ended. */
void ph_cluster_disown_unless_replacing(struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_entry_spec_rcu(entry) && !may_be_replaced(hub->cluster, entry))
        ph_cluster_disown(hub, entry);
}

static const struct ph_entry *find_shown(const struct ph_hub *hub, const char *id, size_t length)
{
    const struct ph_directory *directory = ph_hub_directory(hub);
    return directory ? ph_directory_find_rcu(directory, id, length) : NULL;
}

struct ph_spec *ph_cluster_wanted_spec(const struct ph_hub *hub, const char *id, size_t length)
{
    const struct ph_entry *entry = find_shown(hub, id, length);
    return entry ? ph_entry_spec_rcu(entry) : NULL;
}

bool ph_cluster_was_stopped(const struct ph_hub *hub, const char *id, size_t length)
{
    const struct ph_entry *entry = find_shown(hub, id, length);
    return entry && !ph_entry_spec_rcu(entry) && __atomic_load_n(&entry->clock, __ATOMIC_RELAXED);
}
