/* sync=gossip: a tree in which each node passes changes on to gossip.recipients others. */
#include "engine/strategy/strategy.h"

static uint32_t parent(uint32_t place, uint32_t recipients)
{
    return (place - 1) / recipients;
}

const struct ph_relay ph_relay_tree = {.parent = parent};
