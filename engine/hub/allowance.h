/*
 * A limit for work that many callers may ask for in one hub step, so that none of them can count it
 * alone. For the hub's actor only.
 */
#ifndef PH_ENGINE_HUB_ALLOWANCE_H
#define PH_ENGINE_HUB_ALLOWANCE_H

#include <stdbool.h>
#include <stdint.h>

struct ph_hub;

struct ph_allowance {
    uint64_t step;
    unsigned spent; /* in that step */
};

/* Takes one unit. False: this step has had its slice of `usual` (ph_hub_slice). */
bool ph_allowance_take(struct ph_allowance *, const struct ph_hub *, unsigned usual);

#endif
