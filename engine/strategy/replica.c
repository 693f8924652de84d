/* redundancy=replica: each child has replica.factor instances. */
#include "engine/strategy/strategy.h"

static uint32_t copies(const char *id, uint32_t factor)
{
    (void)id;
    return factor;
}

const struct ph_redundancy ph_redundancy_by_factor = {.copies = copies};
