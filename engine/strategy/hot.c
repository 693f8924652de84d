/* migration=hot: every child that can have a standby instance gets one. */
#include "engine/strategy/strategy.h"

static bool is_hot(const char *id, const struct ph_candidate *from, const struct ph_candidate *to)
{
    (void)id;
    (void)from;
    (void)to;
    return true;
}

const struct ph_mover ph_mover_hot = {.is_hot = is_hot};
