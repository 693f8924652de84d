/* What a node keeps of a child's streamed state (replica_stream.c). Only for the hub's actor. */
#ifndef PH_ENGINE_CLUSTER_STREAM_H
#define PH_ENGINE_CLUSTER_STREAM_H

#include "engine/base/alloc.h"
#include "engine/base/text.h"
#include "engine/cluster/view.h"
#include "engine/hub/hooks.h"

/* A state that this node has had and dropped. */
struct ph_dropped {
    uint64_t clock; /* of the intent at that time; 0: there is none */
    uint64_t epoch; /* of the primary that saved it */
};

struct ph_stream {
    struct ph_entry *entry;
    struct ph_text state;
    uint64_t clock; /* of the intent that the state is of; 0: none was told yet */
    uint64_t epoch; /* of the primary that saved it */
    bool passed_on; /* it could not be loaded here, and was kept for another node */

    struct ph_hub_timer timer; /* of the next save, or the next relay */

    /* While the child runs nowhere. */
    uint64_t awaits_ms;  /* since when its start here expects a relay; 0: it does not */
    uint16_t relayed_to; /* slot of the starter that lacks the state; 0: none */
    uint16_t relays;     /* doublings of the pause before it is sent there again */
    struct ph_dropped dropped;

    /* On the primary's node. */
    uint64_t asked;          /* number of the instance that is saving; 0: none */
    uint64_t asked_epoch;    /* tells it from one of an earlier child here */
    uint64_t handled;        /* its messages when it was last asked */
    uint64_t cold;           /* hash of those that lacked a state then */
    uint64_t served;         /* hash of those that the last one is for */
    struct ph_view_set owed; /* slots of those that it was not sent to yet */
    uint64_t full_ms;        /* since when one of them has had no room; 0: all had */
    uint64_t due_ms;         /* of the next save */
    uint64_t replicated_ms;  /* until when it had a passive replica, or PH_NEVER; 0: it had none */
    uint32_t lacked_for;     /* intervals for which a replica has lacked it */
    bool again;              /* the next save is due also without news */
    bool failing, retries;   /* the last save has failed; and another one may succeed */
};

static inline void ph_stream_free(struct ph_stream *stream)
{
    if (stream)
        ph_text_fini(&stream->state);
    ph_free(stream);
}

#endif
