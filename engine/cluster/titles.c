#include "engine/cluster/titles.h"

#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/move.h"
#include "engine/cluster/quorum_inside.h"

/* ---- The list -------------------------------------------------------------------------------- */

/* The position of the title; `count`: it is not listed. */
static uint32_t find(const struct ph_titles *titles, uint32_t title)
{
    uint32_t at = 0;
    while (at < titles->count && titles->numbers[at] != title)
        at++;
    return at;
}

static bool is_lacked(const struct ph_titles *titles, uint32_t title)
{
    uint32_t at = find(titles, title);
    return at >= titles->held && at < titles->count;
}

/* Returns true if the title is new. One that does not fit is never lacked. */
static bool add(struct ph_titles *titles, uint32_t title)
{
    if (find(titles, title) < titles->count || titles->count == PH_TITLES_MAX)
        return false;
    titles->numbers[titles->count++] = title;
    return true;
}

/* Returns true if the title was lacked. */
static bool hold(struct ph_titles *titles, uint32_t title)
{
    if (!is_lacked(titles, title))
        return false;
    titles->numbers[find(titles, title)] = titles->numbers[titles->held];
    titles->numbers[titles->held++] = title;
    return true;
}

static void pack_held(const struct ph_titles *titles, struct ph_text *out)
{
    ph_pack_array(out, titles->held);
    for (uint32_t at = 0; at < titles->held; at++)
        ph_pack_uint(out, titles->numbers[at]);
}

/* ---- Trustees and strangers ------------------------------------------------------------------ */

static bool has_trustees(const struct ph_cluster *cluster)
{
    uint64_t votes = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        votes += ph_titles_has_vote(cluster, cluster->members[slot]);
    return votes >= majority_of(cluster->titles.trustees);
}

/* The voters become the trustees. Absent voters may be guessed, by each holder differently. So
 * their seats stay empty, unless they were trustees before, here or at the giver, or `guesses`. A
 * member whose disk may still have the size of another hub stays a stranger. */
static void appoint(struct ph_cluster *cluster, bool guesses)
{
    bool same_hub = has_trustees(cluster);
    cluster->titles.trustees = cluster->quorum.settled;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        bool known = member->info.in_view || (member->trustee && same_hub);
        member->trustee = member->counted && (known || guesses);
        bool saved = !cluster->titles.apply || !(member->flags & PH_HEARTBEAT_KEEPS) ||
                     (member->flags & PH_HEARTBEAT_SAVED);
        if (member->info.in_view && saved)
            member->trusted_generation = member->info.generation;
        else if (!same_hub)
            member->trusted_generation = 0;
    }
}

/* One outside of the view, if there is such a one. */
static const struct ph_member *find_stranger(const struct ph_cluster *cluster)
{
    const struct ph_member *found = NULL;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (ph_member_may_want(member) && member->trusted_generation != member->info.generation &&
            (!member->gone || may_return(member)) && (!found || found->info.in_view))
            found = member;
    }
    return found;
}

/* Has each member said that it knows no stranger, since the lacked titles came? The one that has
 * passed them on knows from where. A holder has given them with that heartbeat. */
static bool are_all_sure(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && (!(member->flags & PH_HEARTBEAT_SURE) ||
                                     member->echoed_ms <= cluster->titles.lacked_ms))
            return false;
    }
    return true;
}

/* While no size is above majority.initial_size, all sides consist of the same configured nodes, so
 * only one has a quorum. */
static bool do_apply(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t first = hub->options.majority_initial_size;
    bool given = cluster->quorum_max > 1 && cluster->quorum_max <= first;
    if (!by_majority(hub) || !hub->options.majority_track_max)
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && member->protocol < PH_PROTOCOL_TITLES)
            return false;
        given &= member->quorum.size <= first || !is_newer(member->quorum, own_size(cluster));
    }
    return !given;
}

/* ---- Intents --------------------------------------------------------------------------------- */

uint32_t ph_titles_choose(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_titles *titles = &cluster->titles;
    uint32_t title = 0;
    if (ph_entry_spec_rcu(entry))
        return ph_entry_title(entry);
    if (titles->apply) {
        for (uint32_t at = 0; at < titles->held; at++)
            if (titles->numbers[at])
                return titles->numbers[at];
        uint64_t maker = ph_mix(cluster->members[0]->info.name_hash, cluster->generation);
        title = (uint32_t)(ph_mix(maker, titles->count) % UINT32_MAX) + 1;
    }
    (void)add(titles, title);
    (void)hold(titles, title);
    return title;
}

void ph_titles_note(struct ph_hub *hub, uint32_t title)
{
    struct ph_titles *titles = &hub->cluster->titles;
    if (!add(titles, title))
        return;
    titles->lacked_ms = hub->now_ms;
    if (titles->apply)
        ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
}

static void say_withheld(struct ph_hub *hub, const struct ph_member *stranger,
                         const struct ph_entry *entry)
{
    ph_hub_record(hub, "children_withheld", "", 0,
                  "the hub of %s may run %s and others: they wait until it joins, or for "
                  "`quorum reset`",
                  stranger ? stranger->info.name : "another node", entry->id);
}

void ph_titles_report_wait(struct ph_hub *hub, const struct ph_member *lost,
                           const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster->titles.waited_ms > lost->heard_ms ||
        hub->now_ms <= lost->heard_ms + cluster->dead_after_ms)
        return;
    cluster->titles.waited_ms = hub->now_ms;
    say_withheld(hub, lost, entry);
}

bool ph_titles_forbid(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_titles *titles = &cluster->titles;
    if (!titles->apply || !is_lacked(titles, ph_entry_title(entry)))
        return false;
    /* Most titles come within a round trip, which is not worth an event. */
    uint64_t since_ms =
        titles->lacked_ms > cluster->basis_ms ? titles->lacked_ms : cluster->basis_ms;
    if (hub->now_ms < since_ms + cluster->dead_after_ms) {
        ph_due_scan_at(cluster, since_ms + cluster->dead_after_ms);
    } else if (!titles->reported) {
        titles->reported = true;
        say_withheld(hub, find_stranger(cluster), entry);
    }
    return true;
}

bool ph_titles_allow_moves(const struct ph_cluster *cluster)
{
    return !cluster->titles.apply || cluster->titles.gives || ph_journal_has_size(cluster);
}

/* ---- Holding --------------------------------------------------------------------------------- */

uint64_t ph_titles_needed(const struct ph_cluster *cluster)
{
    const struct ph_titles *titles = &cluster->titles;
    return titles->apply && titles->held ? majority_of(titles->trustees) : 0;
}

bool ph_titles_has_vote(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return member->info.in_view && !is_left_out(cluster, member) &&
           (member->trustee || member->info.self);
}

/* States that were sent before this node was fenced, and refused or lost with their target. */
static uint64_t moves_in_doubt(const struct ph_hub *hub)
{
    uint64_t count = 0;
    for (const struct ph_transfer *move = hub->cluster->moves.first; move; move = move->next)
        count += move->phase == PH_MOVE_SENT && move->fences != hub->cluster->fences &&
                 (move->refused || !ph_cluster_in_view(hub->cluster, move->member));
    return count;
}

/* Titles are given up only after the fence has ended the children. Those in a move outlast it. One
 * whose move is in doubt waits for its title then; for others it is enough that no other side is
 * left. */
static bool may_give_up(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (!cluster->members[slot]->info.in_view && ph_member_may_want(cluster->members[slot]))
            return hub->snapshot.children == moves_in_doubt(hub);
    return !hub->snapshot.children || (hub->fenced && !cluster->scanning);
}

void ph_titles_review(struct ph_hub *hub, bool has_quorum)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_titles *titles = &cluster->titles;
    if (cluster->journal.restoring)
        return;
    bool applied = titles->apply, switches = by_majority(hub) && titles->other_strategy;
    titles->other_strategy = !by_majority(hub);
    titles->apply = do_apply(hub);
    if (applied && !titles->apply && titles->held < titles->count)
        ph_cluster_scan(hub);
    /* Titles that have come with the strategy are those of another hub. */
    bool untitled = !applied && !hub->fenced && hub->was_whole;
    bool takes = untitled && !switches && !cluster->awaits_majority;
    if (titles->unrecorded || takes)
        ph_titles_take_all(hub);
    else if (untitled)
        appoint(cluster, true);
    titles->unrecorded = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (member->trustee && is_left_out(cluster, member)) {
            member->trustee = false;
            titles->trustees -= titles->trustees > 1;
        }
    }
    /* A guest that has just adopted the strategy has run nothing by a title, so it needs no fence.
     */
    bool is_free = switches && cluster->quorum.guest_ms;
    if (ph_titles_needed(cluster) && has_quorum && !has_trustees(cluster) &&
        (is_free || may_give_up(hub))) {
        titles->held = 0;
        titles->lacked_ms = hub->now_ms;
    }
}

void ph_titles_settle(struct ph_hub *hub, bool settled)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_titles *titles = &cluster->titles;
    settled &= titles->apply && !hub->fenced && !cluster->journal.restoring;
    if (settled)
        appoint(cluster, false);
    titles->view = settled ? cluster->view : 0;
    titles->gives = settled && ph_journal_has_size(cluster);
    bool sure = titles->gives && !find_stranger(cluster);
    if (sure && titles->held < titles->count && are_all_sure(cluster)) {
        titles->held = titles->count;
        ph_cluster_scan(hub);
    }
    bool lacks = settled && titles->held < titles->count;
    unsigned flags = (lacks ? PH_HEARTBEAT_LACKS : 0u) | (titles->gives ? PH_HEARTBEAT_SAVED : 0u);
    if (flags & ~titles->flags)
        ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    titles->flags = flags | (sure ? PH_HEARTBEAT_SURE : 0u);
    titles->reported &= titles->held < titles->count;
}

void ph_titles_take_all(struct ph_hub *hub)
{
    struct ph_titles *titles = &hub->cluster->titles;
    if (titles->apply && titles->held < titles->count)
        ph_cluster_scan(hub);
    titles->held = titles->count;
    appoint(hub->cluster, true);
}

void ph_titles_forget(struct ph_cluster *cluster)
{
    cluster->titles = (struct ph_titles){.apply = cluster->titles.apply};
    appoint(cluster, false);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        cluster->members[slot]->trusted_generation = 0;
}

/* ---- Heartbeats ------------------------------------------------------------------------------ */

void ph_titles_give(const struct ph_cluster *cluster, const struct ph_member *member,
                    struct ph_text *frame)
{
    const struct ph_titles *titles = &cluster->titles;
    if (titles->gives && titles->view == cluster->view && member->info.in_view &&
        member->protocol >= PH_PROTOCOL_TITLES && (member->flags & PH_HEARTBEAT_LACKS))
        ph_titles_pack(cluster, frame);
}

void ph_titles_receive(struct ph_hub *hub, const struct ph_member *member, struct ph_unpack *frame)
{
    struct ph_titles *titles = &hub->cluster->titles;
    if (member->protocol < PH_PROTOCOL_TITLES || frame->at == frame->end)
        return;
    bool united = member->info.in_view && titles->view && member->view == titles->view;
    for (uint32_t left = ph_unpack_array(frame, PH_TITLES_MAX); left; left--) {
        uint32_t title = (uint32_t)ph_unpack_uint(frame, UINT32_MAX);
        if (!frame->broken && united && hold(titles, title))
            ph_cluster_scan(hub);
    }
    united &= ph_unpack_uint(frame, PH_MEMBERS_MAX) == titles->trustees;
    for (uint32_t left = ph_unpack_array(frame, PH_MEMBERS_MAX); left; left--) {
        struct ph_member *named =
            ph_member_by_hash(hub->cluster, ph_unpack_uint(frame, UINT64_MAX));
        if (!frame->broken && united && named)
            named->trustee |= named->counted;
    }
}

/* ---- The journal ----------------------------------------------------------------------------- */

/* A journal without titles gives all, so they are kept from when the strategy is agreed. */
uint64_t ph_titles_digest(const struct ph_cluster *cluster)
{
    const struct ph_titles *titles = &cluster->titles;
    if (!titles->apply && !cluster->awaits_majority)
        return 0;
    uint64_t digest = ph_mix(titles->trustees, titles->held);
    for (uint32_t at = 0; at < titles->held; at++)
        digest = ph_mix(digest, titles->numbers[at]);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        digest = ph_mix(digest, cluster->members[slot]->trustee);
    return digest | 1;
}

/* The held titles, the number of trustees, and the name hashes of the other ones. */
void ph_titles_pack(const struct ph_cluster *cluster, struct ph_text *record)
{
    uint32_t named = 0;
    pack_held(&cluster->titles, record);
    ph_pack_uint(record, cluster->titles.trustees);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        named += cluster->members[slot]->trustee;
    ph_pack_array(record, named);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->trustee)
            ph_pack_uint(record, cluster->members[slot]->info.name_hash);
}

/* Each record replaces what earlier ones said. */
void ph_titles_unpack(struct ph_cluster *cluster, struct ph_unpack *record)
{
    struct ph_titles *titles = &cluster->titles;
    titles->held = 0;
    titles->unrecorded = record->broken || record->at == record->end;
    if (titles->unrecorded)
        return;
    for (uint32_t left = ph_unpack_array(record, PH_TITLES_MAX); left && !record->broken; left--) {
        uint32_t title = (uint32_t)ph_unpack_uint(record, UINT32_MAX);
        (void)add(titles, title);
        (void)hold(titles, title);
    }
    titles->trustees = ph_unpack_uint(record, PH_MEMBERS_MAX);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        cluster->members[slot]->trustee = false;
    for (uint32_t left = ph_unpack_array(record, PH_MEMBERS_MAX); left && !record->broken; left--) {
        struct ph_member *member = ph_member_by_hash(cluster, ph_unpack_uint(record, UINT64_MAX));
        if (member)
            member->trustee = true;
    }
}
