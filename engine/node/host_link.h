/*
 * The link port of a hub. Waking the threads between two hubs costs more than a frame does, so the
 * frames of one run of the hub's actor are passed to the links together, in their order.
 *
 * They wait until the run ends, a few bytes maybe for one more, and no longer than until there are
 * PH_HELD_FRAMES of them, PH_HELD_BYTES, a heartbeat or an attachment. Only for the host's actor.
 */
#ifndef PH_ENGINE_NODE_HOST_LINK_H
#define PH_ENGINE_NODE_HOST_LINK_H

#include "engine/hub/ports.h"

enum { PH_HELD_FRAMES = 128, PH_HELD_BYTES = 128 * 1024 };
enum { PH_LINGER_MS = 2, PH_LINGER_BYTES = 512 };

struct ph_host;

struct ph_held_frames {
    size_t count, bytes;
    bool lingering; /* they are of the run before */
    struct ph_held_frame {
        uint64_t peer;
        enum ph_link_class class;
        struct ph_text bytes;
    } list[PH_HELD_FRAMES];
};

extern const struct ph_link_port ph_host_link_port;

/* At the end of a run. If the report of a child follows, a few bytes wait for the next run: mostly
 * that has the report within microseconds, and one packet tells of both. The caller sees to it that
 * there is a next run within PH_LINGER_MS while frames are held. */
void ph_host_end_frames(struct ph_host *, bool report_follows);

#endif
