/*
 * The link port of a hub. Waking the threads between two hubs costs more than a frame does, so the
 * frames of one run of the hub's actor are passed to the links together, in their order.
 *
 * They wait until the run ends, and no longer than until there are PH_HELD_FRAMES of them, or
 * PH_HELD_BYTES, or a heartbeat. Only for the host's actor.
 */
#ifndef PH_ENGINE_NODE_HOST_LINK_H
#define PH_ENGINE_NODE_HOST_LINK_H

#include "engine/hub/ports.h"

enum { PH_HELD_FRAMES = 128, PH_HELD_BYTES = 128 * 1024 };

struct ph_host;

struct ph_held_frames {
    size_t count, bytes;
    struct ph_held_frame {
        uint64_t peer;
        enum ph_link_class class;
        struct ph_text bytes;
    } list[PH_HELD_FRAMES];
};

extern const struct ph_link_port ph_host_link_port;

/* At the end of a run. */
void ph_host_send_held(struct ph_host *);

#endif
