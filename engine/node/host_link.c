#include "engine/node/host_link.h"

#include "engine/node/node.h"

static void send_held(struct ph_host *host)
{
    const struct ph_links_port_binding *links = &host->node->links;
    struct ph_held_frames *held = &host->held;
    for (struct ph_held_frame *frame = held->list; frame < held->list + held->count; frame++) {
        bool last = frame + 1 == held->list + held->count;
        (last ? links->port->send : links->port->queue)(links->context, frame->peer, host->hub.name,
                                                        frame->class, &frame->bytes);
    }
    held->count = held->bytes = 0;
}

void ph_host_end_frames(struct ph_host *host, bool report_follows)
{
    struct ph_held_frames *held = &host->held;
    held->lingering =
        report_follows && held->count && held->bytes <= PH_LINGER_BYTES && !held->lingering;
    if (!held->lingering)
        send_held(host);
}

static void link_send(void *context, uint64_t peer, enum ph_link_class class, struct ph_text *frame)
{
    struct ph_host *host = context;
    struct ph_held_frames *held = &host->held;
    held->bytes += frame->length;
    held->list[held->count++] = (struct ph_held_frame){peer, class, ph_text_take(frame)};
    if (class == PH_LINK_HEARTBEAT || held->count == PH_HELD_FRAMES || held->bytes >= PH_HELD_BYTES)
        send_held(host);
}

static void link_send_attached(void *context, uint64_t peer, struct ph_text *frame,
                               struct ph_loan *attachment)
{
    struct ph_host *host = context;
    const struct ph_links_port_binding *links = &host->node->links;
    send_held(host);
    links->port->send_attached(links->context, peer, host->hub.name, frame, attachment);
}

/* All that is held counts, as if it were for this peer. */
static uint64_t less_held(const struct ph_host *host, uint64_t room)
{
    return room > host->held.bytes ? room - host->held.bytes : 0;
}

static uint64_t link_room(void *context, uint64_t peer)
{
    const struct ph_host *host = context;
    const struct ph_links_port_binding *links = &host->node->links;
    return less_held(host, links->port->room(links->context, peer));
}

static struct ph_link_pace link_pace(void *context, uint64_t peer)
{
    const struct ph_host *host = context;
    const struct ph_links_port_binding *links = &host->node->links;
    struct ph_link_pace pace = links->port->pace(links->context, peer);
    pace.headroom = less_held(host, pace.headroom);
    return pace;
}

static uint64_t link_backlog(void *context, uint64_t peer)
{
    const struct ph_host *host = context;
    const struct ph_links_port_binding *links = &host->node->links;
    return links->port->backlog(links->context, peer);
}

static void link_reset(void *context, uint64_t peer)
{
    struct ph_host *host = context;
    const struct ph_links_port_binding *links = &host->node->links;
    send_held(host);
    links->port->reset(links->context, peer);
}

static void link_call(void *context, const char *name, const char *endpoint)
{
    const struct ph_host *host = context;
    const struct ph_links_port_binding *links = &host->node->links;
    links->port->call(links->context, name, endpoint);
}

const struct ph_link_port ph_host_link_port = {
    .send = link_send,
    .room = link_room,
    .pace = link_pace,
    .backlog = link_backlog,
    .reset = link_reset,
    .send_attached = link_send_attached,
    .call = link_call,
};
