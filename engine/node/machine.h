/* What the host has to know of the steps of a hub, beside hub.h. Only for the hub's actor. */
#ifndef PH_ENGINE_NODE_MACHINE_H
#define PH_ENGINE_NODE_MACHINE_H

#include "engine/hub/hub.h"

/* A custom event without a lock changes no child, job or member. So none of them is reviewed after
 * it, and the host handles many such events as one step. */
static inline bool ph_event_is_light(const struct ph_event *event)
{
    return event->type == PH_EVENT_DISPATCH && !event->dispatch.lock;
}

#endif
