/* partition=static: a side needs static.size nodes, however the others were lost. */
#include "engine/strategy/strategy.h"

/* Without static.startup_confirm a hub runs while it forms, but needs all nodes that it has had. */
static uint64_t needed(const struct ph_quorum_options *options, uint64_t nodes)
{
    bool forms = !options->startup_confirm && nodes < options->size;
    return forms ? nodes : options->size;
}

static uint64_t counts_ms(const struct ph_quorum_options *options, bool left)
{
    (void)options;
    (void)left;
    return UINT64_MAX;
}

const struct ph_quorum_rule ph_quorum_static = {.needed = needed, .counts_ms = counts_ms};
