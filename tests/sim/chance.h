/* Chance. Each purpose has a generator, so that one kind of fault does not shift the others. */
#ifndef PH_TESTS_SIM_CHANCE_H
#define PH_TESTS_SIM_CHANCE_H

#include <stdbool.h>

#include "engine/base/prng.h"

static inline bool sim_chance(struct ph_prng *prng, unsigned thousandths)
{
    return ph_prng_below(prng, 1000) < thousandths;
}
static inline uint64_t sim_between(struct ph_prng *prng, uint64_t low, uint64_t high)
{
    return low + ph_prng_below(prng, high - low + 1);
}
/* Exponential with that mean, in whole numbers. */
uint64_t sim_exponential(struct ph_prng *, uint64_t mean);

#endif
