/* Derives from placements and owners where a child belongs, and what operators are shown. See
 * placement.h. */
#include "engine/cluster/placement.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/base/prng.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/replicas.h"
#include "engine/hub/role.h"
#include "engine/spec/replaced.h"
#include "engine/spec/spec.h"

uint16_t ph_cluster_owner(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    struct ph_cluster *writable = (struct ph_cluster *)(uintptr_t)cluster;
    const struct ph_members *members = ph_rcu_load(&writable->published);
    const struct ph_owners *owners = &members->owners;
    bool only_one = owners->count == 1 && !owners->weighted;
    uint32_t owner = only_one ? 0 : ph_owners_find_pin(owners, ph_entry_pin(entry));
    if (owner < owners->count && !ph_entry_has_rare(entry) &&
        !ph_rules_exist(ph_entry_spec_rcu(entry)))
        return members->owner_slot[owner]; /* this saves hashing the id */
    return ph_members_owner(members, ph_entry_hash(entry), entry);
}

/* The node that starts a child that runs nowhere. Pins, rules and announcements of unfit nodes are
 * ignored: members may not know the same ones yet, and would choose different nodes. The child
 * moves to its owner afterwards. */
uint16_t ph_cluster_starter(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    struct ph_cluster *writable = (struct ph_cluster *)(uintptr_t)cluster;
    return ph_members_owner(ph_rcu_load(&writable->published), ph_entry_hash(entry), NULL);
}

static bool counts(const struct ph_cluster *cluster, const struct ph_placement *placement)
{
    return ph_cluster_in_view(cluster, placement->member) &&
           !ph_directory_is_void(cluster->directory, placement);
}

/* Prefers an instance that is not being moved, then the highest epoch: a node that moves the child
 * away is about to lose it. Not inline, since most children have a single placement. */
static __attribute__((noinline)) bool is_preferred(const struct ph_placement *one,
                                                   const struct ph_placement *other)
{
    bool moves = ph_placement_state(one) == PH_STATE_MOVING;
    if (moves != (ph_placement_state(other) == PH_STATE_MOVING))
        return !moves;
    return ph_placement_epoch(one) > ph_placement_epoch(other);
}

static inline struct ph_survey survey(const struct ph_cluster *cluster,
                                      const struct ph_entry *entry, uint16_t but)
{
    const struct ph_placement *best = NULL;
    unsigned count = 0;
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at)) {
        if (at->member == but || !counts(cluster, at))
            continue;
        count++;
        if (!best || is_preferred(at, best))
            best = at;
    }
    return (struct ph_survey){best, count};
}

struct ph_survey ph_cluster_survey(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    return survey(cluster, entry, PH_NO_MEMBER);
}

const struct ph_placement *ph_cluster_live_placement(const struct ph_cluster *cluster,
                                                     const struct ph_entry *entry, uint16_t but)
{
    return survey(cluster, entry, but).live;
}

bool ph_placement_says_it_waits(const struct ph_placement *at)
{
    const char *reason = ph_placement_reason_rcu(at);
    return reason && strncmp(reason, PH_WAITS_FOR, strlen(PH_WAITS_FOR)) == 0;
}

/* For a child in `backoff` that has had an instance, only the reason in its row tells that. */
static bool waits_for_others(const struct ph_placement *at)
{
    return !atomic_load_explicit(&at->instance, memory_order_relaxed) ||
           ph_placement_says_it_waits(at);
}

/* A child that has failed for good stays on a node that can run it. One that waits for others
 * (`after=`) stays on its starter until it runs. */
static bool may_stay(const struct ph_cluster *cluster, const struct ph_entry *entry,
                     const struct ph_placement *at)
{
    if (ph_placement_state(at) == PH_STATE_FAILED)
        return !ph_entry_unfit_rcu(entry, at->member) &&
               !cluster->members[at->member]->info.draining;
    return ph_placement_state(at) == PH_STATE_BACKOFF && ph_entry_spec_rcu(entry)->after &&
           waits_for_others(at) && at->member == ph_cluster_starter(cluster, entry);
}

/* Is the child in transit, duplicated, missing, or on another node than its owner? */
static bool is_misplaced(const struct ph_cluster *cluster, const struct ph_entry *entry,
                         struct ph_survey found)
{
    const struct ph_placement *live = found.live;
    if (found.count != 1 || ph_placement_state(live) == PH_STATE_MOVING)
        return true;
    uint16_t owner = ph_cluster_owner(cluster, entry);
    return owner != PH_NO_MEMBER && owner != live->member && !may_stay(cluster, entry, live);
}

static enum ph_state shown_state(const struct ph_entry *entry, const struct ph_placement *live)
{
    if (live)
        return ph_placement_state(live);
    return ph_entry_first_rcu(entry) ? PH_STATE_UNKNOWN : PH_STATE_STARTING;
}

void ph_cluster_count(struct ph_hub *hub, struct ph_entry *entry, enum ph_state shown,
                      bool misplaced)
{
    struct ph_cluster *cluster = hub->cluster;
    if (entry->misplaced != misplaced) {
        cluster->misplaced += misplaced ? 1 : -(uint64_t)1;
        entry->misplaced = misplaced;
    }
    if (entry->shown == shown)
        return;
    if (entry->shown != PH_STATES)
        cluster->by_state[entry->shown]--;
    if (shown != PH_STATES)
        cluster->by_state[shown]++;
    ph_after_changed(hub, entry->id, entry->id_length);
    entry->shown = shown & 15u;
}

void ph_cluster_recount(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    bool wanted = ph_entry_spec_rcu(entry) != NULL;
    struct ph_survey found = survey(cluster, entry, PH_NO_MEMBER);
    bool misplaced = wanted && !hub->fenced &&
                     (is_misplaced(cluster, entry, found) ||
                      (ph_replicas_matter(hub, entry) && ph_replicas_change(hub, entry)));
    ph_cluster_count(hub, entry, wanted ? shown_state(entry, found.live) : PH_STATES, misplaced);
}

/* See placement.h. While messages wait for an earlier one, the digest is inverted: no other member
 * has that value, so the hub is not settled on any node. */
uint64_t ph_cluster_digest(const struct ph_cluster *cluster)
{
    uint64_t digest = ph_mix(cluster->view, ph_directory_hash(cluster->directory));
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        uint64_t hi = slot ? member->sync.log_hi : ph_directory_log_hi(cluster->directory);
        if (member->info.in_view)
            digest ^= ph_mix(ph_mix(member->info.name_hash, member->info.generation), hi);
    }
    return cluster->mail.early ? ~digest : digest;
}

bool ph_cluster_has_other_spec(const struct ph_entry *entry)
{
    struct ph_spec *wanted = ph_entry_spec_rcu(entry);
    struct ph_spec *asked = ph_spec_asked(ph_child_spec_rcu(ph_entry_child(entry)));
    return asked != wanted && (!ph_spec_equal(asked, wanted) || ph_spec_adopts(wanted, asked));
}

bool ph_cluster_is_to_be_replaced(const struct ph_entry *entry)
{
    const struct ph_spec *wanted = ph_entry_spec_rcu(entry);
    const struct ph_spec *asked = ph_spec_asked(ph_child_spec_rcu(ph_entry_child(entry)));
    return ph_spec_replaces(wanted, asked);
}

bool ph_cluster_is_other_kind(const struct ph_hub *hub, const struct ph_entry *entry,
                              const struct ph_child *child)
{
    return ph_child_kind(child) != hub->kind_of(ph_entry_spec_rcu(entry));
}

bool ph_cluster_begins_anew(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *wanted = ph_entry_spec_rcu(entry);
    const struct ph_child *child = ph_entry_child(entry);
    if (ph_cluster_is_other_kind(hub, entry, child))
        return true;
    if (!ph_spec_is_job(wanted) || wanted->every || ph_hub_guides(hub, wanted) ||
        ph_child_takes_calls(child) || ph_super_stores_state(child) || ph_entry_move(entry))
        return false;
    if (ph_entry_more(entry)->pin && ph_cluster_owner(hub->cluster, entry) == 0)
        return false;
    uint16_t starter = ph_cluster_starter(hub->cluster, entry);
    return starter != 0 && starter != PH_NO_MEMBER;
}

bool ph_cluster_keeps_crashing(const struct ph_child *child)
{
    return ph_super_restarts(child) && !ph_entry_move(ph_child_entry(child)) &&
           !ph_cluster_is_to_be_replaced(ph_child_entry(child));
}

void ph_cluster_tell_failure(const struct ph_child *child, struct ph_text *why)
{
    bool given_up = ph_child_state(child) == PH_STATE_FAILED;
    ph_exit_reason(ph_child_exit_rcu(child), given_up, why);
}
