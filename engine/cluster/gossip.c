/* The tree of members, and the frames that travel along it. See gossip.h. */
#include "engine/cluster/gossip.h"

#include <stdlib.h>

#include "engine/base/alloc.h"
#include "engine/base/extras.h"
#include "engine/cluster/inside.h"

enum { ROOM_WANTED = 512 * 1024 /* with less a member gets its rows from their origin later */ };

struct ph_gossip {
    /* The view, in the order of the name hashes. The origin of a frame has place 0 of its tree. */
    struct seat {
        uint64_t hash;
        uint16_t slot;
    } ring[PH_MEMBERS_MAX];
    uint32_t count;
    uint32_t index[PH_MEMBERS_MAX]; /* in the ring, by slot */
    uint64_t view;
    /* By slot: the member should have the log up to `number` half a heartbeat after `since_ms`. */
    struct owed {
        uint64_t number, since_ms;
    } owed[PH_MEMBERS_MAX];
};

/* The member has this node's log up to that number, or needs no more of it. */
static void skip_to(struct ph_hub *hub, struct ph_member *member, uint64_t number)
{
    member->sync.sent_hi = number;
    ph_directory_log_seek(hub->directory, member->slot, number);
}

/* ---- The ring -------------------------------------------------------------------------------- */

static int by_hash(const void *left, const void *right)
{
    const struct seat *a = left, *b = right;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

static void form_ring(const struct ph_cluster *cluster, struct ph_gossip *gossip)
{
    gossip->count = 0;
    gossip->view = cluster->view;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        if (cluster->members[slot]->info.in_view)
            gossip->ring[gossip->count++] =
                (struct seat){cluster->members[slot]->info.name_hash, slot};
    qsort(gossip->ring, gossip->count, sizeof *gossip->ring, by_hash);
    for (uint32_t i = 0; i < gossip->count; i++)
        gossip->index[gossip->ring[i].slot] = i;
}

/* In a small hub every member would be a recipient. A node that leaves cannot wait for others to
 * pass its last rows on. */
static bool is_wanted(const struct ph_hub *hub)
{
    return hub->options.sync == PH_SYNC_GOSSIP && !hub->cluster->leaving &&
           hub->cluster->in_view > hub->options.gossip_recipients + 1;
}

void ph_gossip_review(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool wanted = is_wanted(hub);
    if (wanted && !cluster->gossip) {
        cluster->gossip = ph_alloc(sizeof *cluster->gossip);
        skip_to(hub, cluster->members[0], ph_directory_log_hi(hub->directory));
    } else if (!wanted && cluster->gossip) {
        ph_directory_log_close(hub->directory, 0);
        ph_gossip_fini(cluster);
    }
    if (wanted)
        form_ring(cluster, cluster->gossip);
}

void ph_gossip_fini(struct ph_cluster *cluster)
{
    ph_free(cluster->gossip);
    cluster->gossip = NULL;
}

/* ---- The direct stream ----------------------------------------------------------------------- */

bool ph_gossip_serves(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct owed *owed = &cluster->gossip->owed[member->slot];
    bool late = member->sync.sent_hi < owed->number &&
                member->heartbeat_heard_ms >= owed->since_ms + cluster->heartbeat_ms / 2;
    return member->info.in_view && member->view == cluster->view && !late &&
           member->flags & PH_HEARTBEAT_HAS_LOG && !member->outcomes_first;
}

void ph_gossip_note_has(struct ph_hub *hub, struct ph_member *member, uint64_t number)
{
    uint64_t hi = ph_directory_log_hi(hub->directory);
    if (!hub->cluster->gossip || member->sync.snapshot || number > hi)
        return;
    struct owed *owed = &hub->cluster->gossip->owed[member->slot];
    if (number > member->sync.sent_hi)
        skip_to(hub, member, number);
    if (member->sync.sent_hi >= owed->number)
        *owed = (struct owed){hi, hub->now_ms};
}

/* ---- Frames ---------------------------------------------------------------------------------- */

/* GOSSIP: name hash and generation of the origin, its view, the fields of a PLACEMENTS frame. */
static void send_to(struct ph_hub *hub, struct ph_member *to, const struct ph_member *origin,
                    const void *rows, size_t length)
{
    struct ph_text frame = PH_TEXT_INIT;
    if (!ph_member_is_linked(to) || to->protocol < PH_PROTOCOL_STRATEGIES ||
        hub->ports.link->room(hub->ports.context, to->info.peer) < ROOM_WANTED)
        return;
    ph_frame_start(hub, &frame, PH_FRAME_GOSSIP, to->info.generation);
    ph_pack_uint(&frame, origin->info.name_hash);
    ph_pack_uint(&frame, origin->info.generation);
    ph_pack_uint(&frame, hub->cluster->gossip->view);
    ph_pack_bin(&frame, rows, length);
    ph_member_send(hub, to, PH_LINK_STREAM, &frame);
}

/* Only to higher places, so that no frame goes in a circle. */
static void pass_on(struct ph_hub *hub, const struct ph_member *origin, const void *rows,
                    size_t length)
{
    const struct ph_gossip *gossip = hub->cluster->gossip;
    uint32_t root = gossip->index[origin->slot];
    uint32_t own = (gossip->index[0] + gossip->count - root) % gossip->count;
    for (uint32_t place = own + 1; place < gossip->count; place++) {
        uint16_t slot = gossip->ring[(root + place) % gossip->count].slot;
        if (hub->strategies.relay->parent(place, (uint32_t)hub->options.gossip_recipients) == own)
            send_to(hub, hub->cluster->members[slot], origin, rows, length);
    }
}

void ph_gossip_send(struct ph_hub *hub, const struct ph_text *rows)
{
    pass_on(hub, hub->cluster->members[0], rows->data, rows->length);
}

struct ph_member *ph_gossip_relay(struct ph_hub *hub, const struct ph_member *from,
                                  struct ph_unpack *frame, struct ph_unpack *fields)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_member *origin = ph_member_by_hash(cluster, ph_unpack_uint(frame, UINT64_MAX));
    uint64_t generation = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t view = ph_unpack_uint(frame, UINT64_MAX);
    size_t length;
    const void *rows = ph_unpack_bin(frame, SIZE_MAX, &length);
    if (ph_unpack_end(frame) < 0 || !origin || origin->info.self || !origin->info.in_view ||
        origin->info.generation != generation || !from->info.in_view)
        return NULL;
    if (cluster->gossip && cluster->gossip->view == view)
        pass_on(hub, origin, rows, length);
    ph_unpack_init(fields, rows, length);
    return origin;
}
