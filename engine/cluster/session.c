/*
 * Sessions: a session with a member begins with the first hello on a link. It ends with the link,
 * with a goodbye, or when the member is removed from the view.
 *
 *   state       meaning                          ends when
 *   none        no link (info.peer is 0)         the link is up: options and a hello are sent
 *   greeting    linked, but not `connected`      a hello with the same options arrives
 *   connected   intents and placements are sent  all have arrived, and a heartbeat was echoed
 *   reachable   the member may be in the view    a condition of ph_member_is_heard fails
 *
 * The order ensures that a node in the view knows all intents and placements of the others. After a
 * lost link all of this begins again, because frames may have been lost with it.
 */
#include <stdio.h>

#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/requests.h"

static void peer_up(struct ph_hub *hub, const struct ph_peer *peer)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_member *member = ph_member_by_name(cluster, peer->name);
    if (!member && !(member = ph_member_add(hub, peer->name, peer->endpoint))) {
        ph_hub_record(hub, "member_refused", "", 0, "%s: a hub has %d members at most", peer->name,
                      PH_MEMBERS_MAX);
        return;
    }
    if (member->info.self)
        return;
    member->link_peer = peer->number;
    member->protocol = peer->protocol;
    snprintf(member->info.endpoint, sizeof member->info.endpoint, "%s", peer->endpoint);
    if (!cluster->away)
        ph_member_connect(hub, member);
}

/* Ends the session with a member that is not in the view any more. The link is reset, so that
 * nothing that was in transit reaches the next generation of the member, or arrives after a
 * partition. If the member has left, only its hub ended: the link belongs to the node and may serve
 * other hubs. A session with its next generation goes on: others would accept that one meanwhile,
 * and leave this node out for not reaching it. */
void ph_session_end(struct ph_hub *hub, struct ph_member *member)
{
    if (!member->info.peer || ph_member_is_back(member) ||
        ph_member_is_heard(hub->cluster, member, hub->now_ms))
        return;
    if (!member->left) {
        hub->ports.link->reset(hub->ports.context, member->info.peer);
        member->info.peer = member->link_peer = 0;
    }
    member->connected = false;
    ph_directory_log_close(hub->directory, member->slot);
}

/* PH_PEER_LOST means that the link broke, and the member may still run. In all other cases its node
 * said goodbye, or nothing listens at its endpoint. Then it is removed from the view at once, not
 * after dead-after. */
static void peer_down(struct ph_hub *hub, uint64_t peer, enum ph_peer_end why)
{
    for (uint16_t slot = 1; slot < hub->cluster->count; slot++)
        if (hub->cluster->members[slot]->link_peer == peer)
            hub->cluster->members[slot]->link_peer = 0;
    struct ph_member *member = ph_member_by_peer(hub->cluster, peer);
    if (!member)
        return;
    if (why == PH_PEER_LOST && member->connected && member->info.in_view)
        ph_hub_record(hub, "session_lost", "", 0, "%s: messages in transit are lost",
                      member->info.name);
    member->info.peer = 0;
    member->connected = false;
    ph_sync_end(member);
    ph_directory_log_close(hub->directory, member->slot);
    ph_view_rows_changed(hub->cluster);
    ph_cluster_session_lost(hub, member->slot);
    ph_mail_lost(hub, member->slot);
    if (why != PH_PEER_LOST && !member->gone) {
        member->gone = true;
        member->gone_ms = hub->now_ms;
    }
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
}

void ph_session_heard(struct ph_hub *hub, struct ph_member *member, uint64_t generation,
                      uint64_t clock)
{
    member->sender = generation;
    member->clock = clock;
    member->heard_ms = hub->now_ms;
}

void ph_cluster_on_peer(struct ph_hub *hub, struct ph_event *event)
{
    if (!hub->cluster || hub->stopped)
        return; /* this hub has said goodbye, and begins no new session */
    if (event->type == PH_EVENT_PEER_UP)
        peer_up(hub, &event->peer.peer);
    else
        peer_down(hub, event->peer.peer.number, event->peer.why);
}

static void note_goodbye(struct ph_hub *hub, struct ph_member *member, bool remembers)
{
    member->connected = false;
    member->gone = true;
    member->gone_ms = hub->now_ms;
    member->left = true;
    member->remembers = remembers;
    ph_view_rows_changed(hub->cluster);
    ph_directory_log_close(hub->directory, member->slot);
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
}

/* BYE: whether the member's journal stays, so that it may still want children later. */
void ph_cluster_read_bye(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    bool remembers = ph_unpack_bool(frame);
    if (ph_unpack_end(frame) < 0)
        return;
    member->bye_session = ph_member_session(member);
    member->bye_generation = member->info.generation;
    note_goodbye(hub, member, remembers);
    if (!remembers)
        ph_departures_note(hub, member);
}

/* A member of the view is lost as any other first: its goodbye may still come, and without one its
 * last messages may be missing. */
void ph_session_review_departures(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (ph_member_has_departed(member) && ph_member_may_want(member) && !member->info.in_view &&
            !member->connected)
            note_goodbye(hub, member, false);
    }
}
