/* Determines which of several instances of a child wins. See rivals.h for the rules. */
#include "engine/cluster/rivals.h"

#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/move.h"

/* ---- The winner ------------------------------------------------------------------------------ */

/* Placements that count. An instance that is being moved away is no rival of the one that it
 * becomes. */
static bool is_rival(const struct ph_cluster *cluster, const struct ph_placement *placement)
{
    return ph_cluster_in_view(cluster, placement->member) &&
           ph_placement_state(placement) != PH_STATE_MOVING &&
           !ph_directory_is_void(cluster->directory, placement);
}

/* Do claims count, or only epochs? See rivals.h. */
static bool claims_count(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (ph_quorum_is_exclusive(hub))
        return false;
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at))
        if (at->member && is_rival(cluster, at) &&
            cluster->members[at->member]->protocol < PH_PROTOCOL_EXTRAS)
            return false;
    return true;
}

static int higher(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

/* The clock of the latest `restart` or replacement that any of the rivals follows. */
static uint64_t last_order(const struct ph_hub *hub, const struct ph_entry *entry)
{
    uint64_t last = 0;
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at))
        if (is_rival(hub->cluster, at) && ph_placement_claim(at).obeys > last)
            last = ph_placement_claim(at).obeys;
    return last;
}

/* Returns more than 0 if `a` wins. The last comparison makes the order total, so that all nodes
 * agree. Between two that have failed for good the epoch decides, because neither can take a higher
 * one. */
static int compare(const struct ph_cluster *cluster, const struct ph_placement *a,
                   const struct ph_placement *b, bool claims, uint64_t order)
{
    bool failed = ph_placement_state(a) == PH_STATE_FAILED;
    int by = higher(!failed, ph_placement_state(b) != PH_STATE_FAILED);
    claims &= !failed;
    if (!by && claims)
        by = higher(ph_claim_follows(ph_placement_claim(a), order),
                    ph_claim_follows(ph_placement_claim(b), order));
    if (!by && claims)
        by = higher(ph_placement_state(a) == PH_STATE_RUNNING,
                    ph_placement_state(b) == PH_STATE_RUNNING);
    if (!by && claims)
        by = higher(b->born, a->born);
    if (!by)
        by = higher(ph_placement_epoch(a), ph_placement_epoch(b));
    return by ? by
              : higher(cluster->members[b->member]->info.name_hash,
                       cluster->members[a->member]->info.name_hash);
}

static const struct ph_placement *find_winner(const struct ph_hub *hub,
                                              const struct ph_entry *entry, bool claims)
{
    const struct ph_placement *best = NULL;
    uint64_t order = claims ? last_order(hub, entry) : 0;
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at))
        if (is_rival(hub->cluster, at) &&
            (!best || compare(hub->cluster, at, best, claims, order) > 0))
            best = at;
    return best;
}

/* A sound instance with the highest epoch neither yields nor needs a higher one. That is the case
 * after each move, so it is checked before any claims are compared. */
static bool is_ahead(const struct ph_entry *entry)
{
    enum ph_state state = ph_child_state(ph_entry_child(entry));
    uint64_t epoch = atomic_load_explicit(&ph_entry_child(entry)->epoch, memory_order_relaxed);
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at))
        if (at->member && ph_placement_epoch(at) >= epoch)
            return false;
    return state == PH_STATE_RUNNING || state == PH_STATE_STARTING;
}

const struct ph_placement *ph_rivals_yields_to(const struct ph_hub *hub,
                                               const struct ph_entry *entry)
{
    if (is_ahead(entry))
        return NULL;
    bool claims = claims_count(hub, entry);
    const struct ph_placement *winner = find_winner(hub, entry, claims);
    if (!winner || winner->member == 0)
        return NULL;
    if (ph_placement_state(winner) == PH_STATE_FAILED)
        return winner; /* this one has failed, too, and has the lower epoch */
    uint64_t epoch = atomic_load_explicit(&ph_entry_child(entry)->epoch, memory_order_relaxed);
    return !claims || ph_placement_epoch(winner) > epoch ? winner : NULL;
}

/* The placement that the child was moved from may still be known, and does not count. */
void ph_rivals_note(struct ph_entry *entry, const struct ph_placement *other)
{
    bool runs = entry->has_child && !ph_move_is_standby(entry);
    if (runs && ph_placement_state(other) != PH_STATE_MOVING &&
        ph_placement_epoch(other) != ph_entry_more(entry)->came_epoch)
        ph_mail_has_rival(entry);
}

void ph_rivals_outlive(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_child *child = ph_entry_child(entry);
    uint64_t highest = 0;
    bool goes = ph_entry_move(entry) && !ph_move_is_early(ph_entry_move(entry));
    if (!child || goes || is_ahead(entry) || ph_entry_rare(entry)->merge ||
        ph_child_state(child) == PH_STATE_FAILED || ph_child_state(child) == PH_STATE_STOPPING ||
        !claims_count(hub, entry))
        return;
    const struct ph_placement *winner = find_winner(hub, entry, true);
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at))
        if (at->member && is_rival(hub->cluster, at) && ph_placement_epoch(at) > highest)
            highest = ph_placement_epoch(at);
    if (!winner || winner->member ||
        highest < atomic_load_explicit(&child->epoch, memory_order_relaxed))
        return;
    /* A move may take long, and the other instance waits for the higher epoch. */
    if (ph_entry_move(entry))
        ph_move_cancel(hub, ph_entry_move(entry), "it runs elsewhere, too, and stays here");
    atomic_store_explicit(&child->epoch, ph_hub_clock(hub), memory_order_relaxed);
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_RENEW});
    ph_cluster_note_own(hub, entry);
    ph_cluster_recount(hub, entry);
}
