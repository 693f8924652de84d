/* partition=dynamic: a side needs dynamic.percent of the nodes that it has, or has lost within
 * dynamic.window. */
#include "engine/strategy/strategy.h"

enum { PERCENT = 100 };

static uint64_t needed(const struct ph_quorum_options *options, uint64_t nodes)
{
    return (nodes * options->percent + PERCENT - 1) / PERCENT;
}

/* A node that said goodbye is on no other side. */
static uint64_t counts_ms(const struct ph_quorum_options *options, bool left)
{
    return left ? 0 : options->window_ms;
}

const struct ph_quorum_rule ph_quorum_dynamic = {.needed = needed, .counts_ms = counts_ms};
