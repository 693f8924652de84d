/*
 * The view decision. See decide.h.
 *
 * Nodes decide without a vote: each computes the view from the reachability matrix that heartbeats
 * spread. They agree when their matrices are equal, so the decision waits where matrices are likely
 * to differ:
 *
 *   1. A member of the view is silent, but not yet dead: wait until it is dead or back. So nodes
 *      that fail together are removed in one change.
 *   2. All pairs reach each other: decide at once.
 *   3. The matrix has changed within the last heartbeat interval: wait, since other rows may
 *      follow. Wait up to 4 intervals while a member's heartbeat is late here: what looks like one
 *      broken link may be a dead node whose last frame did not reach all others.
 *   4. Some node is catching up: it lists another one only when it has all its intents and
 *      placements, which in a large hub takes seconds. So a missing link proves nothing.
 *      Remove only the unreached members, and admit only whom a member has admitted, if
 *        - the steps below would leave out this node, or a member that another member reaches,
 *        - they would add a node to a side that it would not admit in turn, because it catches
 *          up or has a side of its own,
 *        - or this node is the one that catches up.
 *      A fenced node skips this step, since it needs a quorum first.
 *   5. The matrix has changed within the last 4 intervals: decide, but prefer the members of the
 *      present view, because some nodes may not have noticed yet who is silent, or back.
 *      A node that would leave itself out waits, unless a member has left it out already: only the
 *      others can see whether the node that it has lost falls silent for them, too.
 *   6. It has been stable for longer, and all members have the same view: go on preferring them, so
 *      that a node which comes with a broken link drives no member out.
 *   7. A node that is alone prefers the nodes that have a *side*, a view with others. So does a
 *      member, if all sides that it reaches are one, and leave it out.
 *   8. Otherwise decide by the matrix alone, which all nodes have in common.
 *
 * A node that would leave out a member that it reaches waits until those who stay have echoed a
 * heartbeat from after the change: that member may only be the first to know of a death.
 */
#include "engine/cluster/decide.h"

#include <string.h>

#include "engine/base/base.h"

enum {
    NOTICED_HEARTBEATS = 4, /* by then all nodes have noticed a change */
    LATE_HEARTBEATS = 2,    /* a member that is silent for so long has missed a heartbeat */
    AWAKE_HEARTBEATS = 2, /* a suspended node waits this long, to read what has arrived meanwhile */
};

/* The nodes of the matrix, in the order of their name hashes. */
struct nodes {
    uint32_t count, self;
    uint64_t hashes[PH_VIEW_MAX];
    /* NULL: other nodes list it, but it is unknown here. */
    const struct ph_member *members[PH_VIEW_MAX];
    uint16_t places[PH_MEMBERS_MAX]; /* by slot of the member: its index + 1; 0: not among them */
};

/* ---- The matrix ---------------------------------------------------------------------------- */

bool ph_member_has_row(const struct ph_cluster *cluster, const struct ph_member *member,
                       uint64_t now_ms)
{
    return member->connected && !member->gone && member->heartbeat_heard_ms &&
           now_ms - member->heard_ms < ph_cluster_suspect_ms(cluster);
}

bool ph_member_lists(const struct ph_member *member, uint64_t hash)
{
    for (uint32_t i = 0; i < member->hears_count; i++)
        if (member->hears[i] == hash)
            return true;
    return false;
}

static void add_node(struct nodes *nodes, uint64_t hash, const struct ph_member *member)
{
    if (nodes->count == PH_VIEW_MAX || (member && nodes->places[member->slot]))
        return;
    for (uint32_t i = 0; !member && i < nodes->count; i++)
        if (nodes->hashes[i] == hash)
            return;
    nodes->hashes[nodes->count] = hash;
    nodes->members[nodes->count++] = member;
    if (member)
        nodes->places[member->slot] = (uint16_t)nodes->count;
}

/* It ended a moment ago. Members that have not noticed that still list it, and must not bring it
 * back. */
static bool is_surely_gone(const struct ph_cluster *cluster, const struct ph_member *member,
                           uint64_t now_ms)
{
    return member->gone && now_ms - member->gone_ms < cluster->dead_after_ms;
}

/* Adds the nodes that a member reaches, also those that this node does not reach itself. */
static void add_reported(struct ph_cluster *cluster, const struct ph_member *member,
                         uint64_t now_ms, struct nodes *nodes)
{
    for (uint32_t i = 0; i < member->hears_count; i++) {
        const struct ph_member *known = ph_member_by_hash(cluster, member->hears[i]);
        if (!known || !is_surely_gone(cluster, known, now_ms))
            add_node(nodes, member->hears[i], known);
    }
}

static void sort_nodes(struct nodes *nodes)
{
    for (uint32_t i = 1; i < nodes->count; i++) {
        uint64_t hash = nodes->hashes[i];
        const struct ph_member *member = nodes->members[i];
        uint32_t at = i;
        for (; at > 0 && nodes->hashes[at - 1] > hash; at--) {
            nodes->hashes[at] = nodes->hashes[at - 1];
            nodes->members[at] = nodes->members[at - 1];
        }
        nodes->hashes[at] = hash;
        nodes->members[at] = member;
    }
    for (uint32_t i = 0; i < nodes->count; i++)
        if (nodes->members[i])
            nodes->places[nodes->members[i]->slot] = (uint16_t)(i + 1);
}

/* The index of the node, or `count`. */
static uint32_t find_node(struct ph_cluster *cluster, const struct nodes *nodes, uint64_t hash)
{
    const struct ph_member *member = ph_member_by_hash(cluster, hash);
    uint32_t i = member ? nodes->places[member->slot] : 0;
    if (member)
        return i ? i - 1 : nodes->count;
    while (i < nodes->count && nodes->hashes[i] != hash)
        i++;
    return i;
}

static void gather_nodes(struct ph_cluster *cluster, uint64_t now_ms, struct nodes *nodes)
{
    const struct ph_member *self = cluster->members[0];
    *nodes = (struct nodes){0};
    add_node(nodes, self->info.name_hash, self);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (ph_member_is_heard(cluster, cluster->members[slot], now_ms))
            add_node(nodes, cluster->members[slot]->info.name_hash, cluster->members[slot]);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (ph_member_has_row(cluster, cluster->members[slot], now_ms))
            add_reported(cluster, cluster->members[slot], now_ms, nodes);
    sort_nodes(nodes);
    nodes->self = nodes->places[self->slot] - 1u;
}

/* The nodes that node `a` reaches, as it tells or, for this node itself, as it is. Returns false if
 * no row of it is available. */
static bool fill_row(struct ph_cluster *cluster, const struct nodes *nodes, uint32_t a,
                     uint64_t now_ms, struct ph_view_set *row)
{
    const struct ph_member *from = nodes->members[a];
    if (!from || (!from->info.self && !ph_member_has_row(cluster, from, now_ms)))
        return false;
    for (uint32_t i = 0; !from->info.self && i < from->hears_count; i++) {
        uint32_t b = find_node(cluster, nodes, from->hears[i]);
        if (b < nodes->count)
            ph_view_add(row, b);
    }
    for (uint32_t b = 0; from->info.self && b < nodes->count; b++)
        if (nodes->members[b] && ph_member_is_heard(cluster, nodes->members[b], now_ms))
            ph_view_add(row, b);
    return true;
}

/* Fills the matrix. If no row of a node is available, its links are assumed to work in both
 * directions: it reaches the nodes that reach it. Returns true if all pairs reach each other. */
static bool fill_matrix(struct ph_cluster *cluster, const struct nodes *nodes, uint64_t now_ms,
                        struct ph_view_matrix *matrix)
{
    struct ph_view_set told = {{0}};
    bool complete = true;
    memset(matrix, 0, sizeof *matrix);
    matrix->count = nodes->count;
    for (uint32_t a = 0; a < nodes->count; a++)
        if (fill_row(cluster, nodes, a, now_ms, &matrix->hears[a]))
            ph_view_add(&told, a);
    for (uint32_t a = 0; a < nodes->count; a++) {
        for (uint32_t b = 0; b < nodes->count; b++) {
            if (!ph_view_has(&told, a) && ph_view_has(&told, b) &&
                ph_view_has(&matrix->hears[b], a))
                ph_view_add(&matrix->hears[a], b);
            complete &= a == b || ph_view_has(&matrix->hears[a], b);
        }
    }
    return complete;
}

/* Is a row too short to list all nodes that this one reaches? Then the matrix is incomplete. While
 * nodes join, each heartbeat brings a new row, and this test saves filling the matrix for it. */
static bool has_short_row(const struct ph_cluster *cluster, uint64_t now_ms)
{
    uint32_t heard = 0, shortest = UINT32_MAX;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!ph_member_is_heard(cluster, member, now_ms))
            continue;
        heard++;
        shortest = member->hears_count < shortest ? member->hears_count : shortest;
    }
    return shortest < heard;
}

/* ---- The decision -------------------------------------------------------------------------- */

static uint64_t pause_ms(const struct ph_cluster *cluster)
{
    return AWAKE_HEARTBEATS * cluster->heartbeat_ms;
}

/* After a suspension of this node (it was stopped, or its machine slept or was overloaded) all
 * others seem to have been silent. Their frames may still be unread, so it listens before it
 * declares anyone dead. */
bool ph_cluster_note_pause(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t paused_ms = cluster->reviewed_ms ? hub->now_ms - cluster->reviewed_ms : 0;
    bool again = cluster->awake_ms && hub->now_ms - cluster->awake_ms < cluster->dead_after_ms;
    /* Once within dead-after, or a node that is always slow would never decide. */
    if (paused_ms >= pause_ms(cluster) && !again)
        cluster->awake_ms = hub->now_ms;
    cluster->reviewed_ms = hub->now_ms;
    bool missed = paused_ms >= ph_cluster_suspect_ms(cluster);
    if (missed)
        cluster->missed_ms = hub->now_ms;
    return missed;
}

/* Is a member of the view silent, but not for long enough to be dead? Then plans the decision for
 * the time at which it would be. */
static bool anyone_suspect(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t awake_ms = cluster->awake_ms ? cluster->awake_ms + pause_ms(cluster) : 0;
    bool suspect = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!member->info.in_view || member->gone ||
            ph_member_is_heard(cluster, member, hub->now_ms))
            continue;
        uint64_t dead_ms = member->heard_ms + cluster->dead_after_ms;
        uint64_t unreachable_ms = ph_member_unreachable_ms(cluster, member);
        dead_ms = unreachable_ms < dead_ms ? unreachable_ms : dead_ms;
        dead_ms = dead_ms < awake_ms ? awake_ms : dead_ms;
        if (hub->now_ms < dead_ms) {
            suspect = true;
            ph_view_decide_at(cluster, dead_ms);
        }
    }
    return suspect;
}

/* Has this node just left the others? That ends its sessions with them, and until new ones have
 * begun it would take the few nodes that it still reaches for all. Plans the decision. */
static bool has_just_parted(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t until_ms = cluster->excluded_ms + LATE_HEARTBEATS * cluster->heartbeat_ms;
    if (!cluster->excluded || cluster->in_view > 1 || hub->now_ms >= until_ms)
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->dropped_ms >= cluster->excluded_ms && !member->gone &&
            !ph_member_is_heard(cluster, member, hub->now_ms)) {
            ph_view_decide_at(cluster, until_ms);
            return true;
        }
    }
    return false;
}

/* Step 3 above: the earliest decision about an incomplete matrix. */
static uint64_t settled_at_ms(const struct ph_cluster *cluster, uint64_t now_ms)
{
    bool late = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        late |= member->info.in_view && ph_member_is_heard(cluster, member, now_ms) &&
                now_ms - member->heard_ms >= LATE_HEARTBEATS * cluster->heartbeat_ms;
    }
    return cluster->matrix_since_ms + (late ? NOTICED_HEARTBEATS : 1) * cluster->heartbeat_ms;
}

static bool is_view_common(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->info.in_view && cluster->members[slot]->view != cluster->view)
            return false;
    return cluster->in_view > 1;
}

uint64_t ph_member_view_hash(const struct ph_member *member)
{
    return (member->info.name_hash ^ member->info.generation * UINT64_C(0x9e3779b97f4a7c15)) | 1;
}

/* Is the node reached, and in a view with a third one? The hash is 0 until its view first
 * changes. */
static bool has_side(const struct ph_cluster *cluster, const struct ph_member *member,
                     uint64_t now_ms)
{
    uint64_t others = member->view - ph_member_view_hash(member);
    return ph_member_is_heard(cluster, member, now_ms) && member->view && others &&
           others != ph_member_view_hash(cluster->members[0]);
}

/* The sides of the nodes that this one reaches. */
struct sides {
    bool any, differ;
    bool without_self; /* at least half of these nodes leave this one out */
};

static struct sides find_sides(const struct ph_cluster *cluster, uint64_t now_ms)
{
    struct sides sides = {0};
    uint64_t view = 0;
    int votes = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!has_side(cluster, member, now_ms))
            continue;
        sides.differ |= sides.any && member->view != view;
        sides.any = true;
        view = member->view;
        votes += member->flags & PH_HEARTBEAT_IN_VIEW ? 1 : -1;
    }
    sides.without_self = sides.any && votes <= 0;
    return sides;
}

/* Does the node belong to a side, as far as this one can tell? Heartbeats have only the hash of a
 * view. A node that is out of reach is in no view with this one, but may be in any other. */
static bool belongs(const struct ph_cluster *cluster, const struct ph_member *member,
                    struct sides sides, uint64_t now_ms)
{
    if (member && member->info.self)
        return !sides.without_self;
    if (!member || !ph_member_is_heard(cluster, member, now_ms))
        return sides.without_self;
    return has_side(cluster, member, now_ms);
}

/* A node that has restarted is a newcomer, also while the view still has its name. */
static bool is_member(const struct ph_member *member)
{
    return member && member->info.in_view && member->view_generation == member->info.generation;
}

/* Steps 5 to 8 above. Returns whether step 5 applies: a node that is alone has no members to
 * prefer. The views of others cause no decision, so it is repeated while links are missing. */
static bool prefer(struct ph_hub *hub, const struct nodes *nodes, struct ph_view_matrix *matrix)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t noticed_ms = NOTICED_HEARTBEATS * cluster->heartbeat_ms;
    bool recent = hub->now_ms < cluster->matrix_since_ms + noticed_ms;
    bool alone = cluster->in_view == 1, leads = (recent && !alone) || is_view_common(cluster);
    struct sides sides = find_sides(cluster, hub->now_ms);
    bool follows = alone ? sides.any : sides.without_self && !sides.differ;
    ph_view_decide_at(cluster, (recent ? cluster->matrix_since_ms : hub->now_ms) + noticed_ms);
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct ph_member *member = nodes->members[i];
        if (leads ? is_member(member) : follows && belongs(cluster, member, sides, hub->now_ms))
            ph_view_add(&matrix->preferred, i);
    }
    return recent && !alone;
}

/* Do all members that this node reaches still have it in their view? */
static bool is_kept_by_all(const struct ph_cluster *cluster, uint64_t now_ms)
{
    bool any = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!is_member(member) || !ph_member_is_heard(cluster, member, now_ms))
            continue;
        if (!(member->flags & PH_HEARTBEAT_IN_VIEW))
            return false;
        any = true;
    }
    return any;
}

/* Would `view` drop a member that this node reaches, and keep one that may be dead? Or has the link
 * that the member misses been silent for less than dead-after? Rows show it earlier. */
static bool is_premature(const struct ph_cluster *cluster, const struct nodes *nodes,
                         const struct ph_view_set *view, uint64_t now_ms)
{
    uint64_t margin_ms = cluster->least_dead_after_ms - ph_cluster_suspect_ms(cluster);
    bool early = now_ms < cluster->matrix_since_ms + margin_ms;
    bool drops = false, unproven = false;
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct ph_member *member = nodes->members[i];
        if (!member || member->info.self || !member->info.in_view ||
            !ph_member_is_heard(cluster, member, now_ms))
            continue;
        if (ph_view_has(view, i))
            unproven |= member->echoed_ms < cluster->matrix_since_ms;
        else
            drops = true;
    }
    return drops && (unproven || early);
}

static bool anyone_catches_up(const struct ph_cluster *cluster, uint64_t now_ms)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->flags & PH_HEARTBEAT_CATCHES_UP &&
            ph_member_has_row(cluster, cluster->members[slot], now_ms))
            return true;
    return ph_members_catch_up(cluster, now_ms);
}

static bool is_reached_by_a_member(const struct ph_cluster *cluster, const struct ph_member *member,
                                   uint64_t now_ms)
{
    bool reached = ph_member_is_heard(cluster, member, now_ms);
    for (uint16_t slot = 1; !reached && slot < cluster->count; slot++) {
        const struct ph_member *other = cluster->members[slot];
        reached = is_member(other) && ph_member_is_heard(cluster, other, now_ms) &&
                  ph_member_lists(other, member->info.name_hash);
    }
    return reached;
}

/* Does that node share a view with one of the members that stay, and count this node, too? Then
 * nothing starts or moves until this node admits it. */
static bool was_admitted(const struct ph_hub *hub, const struct ph_member *node, const bool *keep)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!(node->flags & PH_HEARTBEAT_IN_VIEW) || !ph_member_is_heard(cluster, node, hub->now_ms))
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (keep[slot] && is_member(cluster->members[slot]) &&
            cluster->members[slot]->view == node->view)
            return true;
    return false;
}

/* A node that catches up admits nobody, and the others of its side wait for it. */
static bool would_not_follow(const struct ph_hub *hub, const struct ph_member *node)
{
    return node->flags & PH_HEARTBEAT_CATCHES_UP ||
           (!(node->flags & PH_HEARTBEAT_IN_VIEW) && has_side(hub->cluster, node, hub->now_ms));
}

static bool is_in(const struct nodes *nodes, const struct ph_view_set *view, uint16_t slot)
{
    return view && nodes->places[slot] && ph_view_has(view, nodes->places[slot] - 1u);
}

/* Step 4 above. Returns true if `keep` is to be taken in place of `view`, which is NULL if
 * it would leave this node out. */
static bool postpone(struct ph_hub *hub, const struct nodes *nodes, const struct ph_view_set *view,
                     bool *keep)
{
    struct ph_cluster *cluster = hub->cluster;
    bool drops = !view, hasty = false;
    if (hub->fenced || !anyone_catches_up(cluster, hub->now_ms))
        return false;
    memset(keep, 0, PH_MEMBERS_MAX * sizeof *keep);
    keep[0] = true;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        keep[slot] = is_member(member) && !member->gone &&
                     is_reached_by_a_member(cluster, member, hub->now_ms);
        drops |= keep[slot] && !is_in(nodes, view, slot);
    }
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *node = cluster->members[slot];
        keep[slot] |= was_admitted(hub, node, keep);
        hasty |= !keep[slot] && is_in(nodes, view, slot) && would_not_follow(hub, node);
    }
    cluster->postponed_ms = hub->now_ms;
    ph_view_decide_at(cluster, hub->now_ms + cluster->heartbeat_ms);
    return drops || (hasty && cluster->in_view > 1) || ph_members_catch_up(cluster, hub->now_ms);
}

/* The steps are listed at the head of this file. */
bool ph_cluster_decide(struct ph_hub *hub, bool *keep)
{
    struct ph_cluster *cluster = hub->cluster;
    struct nodes nodes;
    struct ph_view_matrix matrix;
    struct ph_view_set view = {{0}};
    if (anyone_suspect(hub) || has_just_parted(hub))
        return false;
    uint64_t settled_ms = settled_at_ms(cluster, hub->now_ms);
    bool settled = hub->now_ms >= settled_ms, complete = false;
    if (settled || !has_short_row(cluster, hub->now_ms)) {
        gather_nodes(cluster, hub->now_ms, &nodes);
        complete = fill_matrix(cluster, &nodes, hub->now_ms, &matrix);
    }
    cluster->undecided = !complete && !settled;
    if (cluster->undecided) {
        ph_view_decide_at(cluster, settled_ms);
        return false;
    }
    bool recent = !complete && prefer(hub, &nodes, &matrix);
    bool excluded = ph_view_compute(&matrix, nodes.self, &view);
    if (!complete && postpone(hub, &nodes, excluded ? NULL : &view, keep))
        return true;
    cluster->undecided = excluded && recent && is_kept_by_all(cluster, hub->now_ms);
    if (cluster->undecided)
        return false;
    if (!excluded && is_premature(cluster, &nodes, &view, hub->now_ms)) {
        cluster->undecided = true;
        ph_view_decide_at(cluster, hub->now_ms + cluster->heartbeat_ms);
        return false;
    }
    if (excluded != cluster->excluded)
        cluster->excluded_ms = hub->now_ms;
    cluster->excluded = excluded;
    memset(keep, 0, PH_MEMBERS_MAX * sizeof *keep);
    for (uint32_t i = 0; i < nodes.count; i++)
        if (ph_view_has(&view, i) && nodes.members[i])
            keep[nodes.members[i]->slot] = true;
    return true;
}
