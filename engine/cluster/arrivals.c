/* See arrivals.h. */
#include "engine/cluster/arrivals.h"

#include "engine/base/alloc.h"
#include "engine/base/prng.h"

/* Never 0. The epoch tells a move from one of an earlier generation, whose numbers began at 1 too.
 */
static uint32_t hash_of(struct ph_arrival arrival)
{
    /* The number is mixed by itself first, because pairs of small numbers often mix alike. */
    return (uint32_t)ph_mix(ph_mix(arrival.number, 0), arrival.epoch) | 1;
}

void ph_arrivals_note(struct ph_arrivals *arrivals, struct ph_arrival arrival)
{
    uint32_t **table = &arrivals->tables[arrival.source];
    if (!*table)
        *table = ph_alloc(PH_ARRIVALS_KEPT * sizeof **table);
    (*table)[arrival.number % PH_ARRIVALS_KEPT] = hash_of(arrival);
}

enum ph_arrival_answer ph_arrivals_find(const struct ph_arrivals *arrivals,
                                        struct ph_arrival arrival)
{
    const uint32_t *table = arrivals->tables[arrival.source];
    uint32_t found = table ? table[arrival.number % PH_ARRIVALS_KEPT] : 0;
    if (!found)
        return PH_ARRIVAL_NEVER;
    return found == hash_of(arrival) ? PH_ARRIVAL_KNOWN : PH_ARRIVAL_UNSURE;
}

void ph_arrivals_fini(struct ph_arrivals *arrivals)
{
    for (unsigned slot = 0; slot < PH_MEMBERS_MAX; slot++)
        ph_free(arrivals->tables[slot]);
}
