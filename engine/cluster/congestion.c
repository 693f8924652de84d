/* Counts what a member has not read yet. See congestion.h. */
#include "engine/cluster/congestion.h"

#include "engine/cluster/inside.h"

enum { PROBES_PER_LIMIT = 64 };

/* The two highest bits of a probe's token. Those of calls are 00, or begin with 1 (calls.c). */
#define PROBE (UINT64_C(1) << 62)

static void probe(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_text frame = PH_TEXT_INIT;
    member->unread.probed = member->unread.sent;
    member->unread.probed_ms = hub->now_ms;
    ph_frame_start(hub, &frame, PH_FRAME_MAIL, member->info.generation);
    ph_pack_array(&frame, 1);
    ph_mail_pack_flush(&frame, PROBE | member->unread.sent);
    ph_member_send(hub, member, PH_LINK_STREAM, &frame);
}

/* What was sent in an earlier session, or without one, is not asked about. */
static void follow_session(struct ph_member *member)
{
    struct ph_unread *unread = &member->unread;
    if (unread->session && unread->session == ph_member_session(member))
        return;
    unread->session = ph_member_session(member);
    unread->read = unread->probed = unread->sent;
}

/* The hubs of a node share the link, whose queue is limited, too. A hub that has sent less than is
 * worth a probe is not the cause, and goes on. */
static uint64_t backlog_of(const struct ph_hub *hub, const struct ph_member *member,
                           uint64_t unread)
{
    if (!hub->ports.link->backlog || unread < hub->cluster->mail.unread_max / PROBES_PER_LIMIT)
        return unread;
    return hub->ports.link->backlog(hub->ports.context, member->info.peer);
}

static void judge(struct ph_hub *hub, struct ph_member *member)
{
    uint64_t limit = hub->cluster->mail.unread_max;
    uint64_t unread = member->unread.sent - member->unread.read;
    uint64_t backlog = backlog_of(hub, member, unread), load = backlog > unread ? backlog : unread;
    bool severe = load >= (member->unread.severe ? limit : limit + limit / 8);
    member->unread.eased |= member->unread.severe && !severe;
    member->unread.severe = severe;
    member->unread.overflows = severe && backlog >= limit;
    if (member->info.congested)
        limit -= limit / 4;
    bool congested = load >= limit;
    if (congested == member->info.congested)
        return;
    member->info.congested = congested;
    hub->cluster->mail.congestions += congested;
    ph_due_at_end(hub->cluster, PH_DUE_PUBLISH);
}

void ph_congestion_sent(struct ph_hub *hub, struct ph_member *member, size_t bytes,
                        uint32_t records)
{
    struct ph_unread *unread = &member->unread;
    follow_session(member);
    if (!unread->session)
        return;
    unread->sent += bytes + (uint64_t)records * PH_RECORD_OVERHEAD;
    if (unread->sent - unread->probed >= hub->cluster->mail.unread_max / PROBES_PER_LIMIT)
        probe(hub, member);
    judge(hub, member);
}

void ph_congestion_answered(struct ph_hub *hub, struct ph_member *member, uint64_t token)
{
    uint64_t position = token - PROBE;
    if (position <= member->unread.read || position > member->unread.sent)
        return;
    member->unread.read = position;
    judge(hub, member);
}

/* A member ignores the frames that come before it has accepted the hello of this node. */
void ph_congestion_review(struct ph_hub *hub, struct ph_member *member)
{
    if (!member->info.congested)
        return;
    follow_session(member);
    judge(hub, member);
    if (member->info.congested &&
        hub->now_ms >= member->unread.probed_ms + hub->cluster->heartbeat_ms)
        probe(hub, member);
}

/* A child would be paused for the whole backlog, and its unread messages could overflow the link.
 * Only the loss of its state is worse: so a hub that ends waits for a backlog that drains, but not
 * for one that is filled again. */
bool ph_congestion_holds_moves(const struct ph_hub *hub, struct ph_member *member)
{
    struct ph_unread *unread = &member->unread;
    if (!hub->ports.link->backlog)
        return false;
    uint64_t backlog = hub->ports.link->backlog(hub->ports.context, member->info.peer);
    if (hub->stopping) {
        if (unread->backlog && backlog > unread->backlog)
            unread->rise += backlog - unread->backlog;
        unread->backlog = backlog;
    }
    return backlog >= PH_BACKLOG_FLOOD && unread->rise < PH_BACKLOG_FLOOD;
}

bool ph_congestion_has_eased(struct ph_unread *unread)
{
    bool eased = unread->eased;
    unread->eased = false;
    return eased;
}
