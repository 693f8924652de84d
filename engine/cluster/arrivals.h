/*
 * What a target remembers of the moves that have come, for a source that has missed the answer and
 * asks again (ph_move_has_come).
 *
 * Each source has a table of its own, so that moves of other nodes displace nothing while it is cut
 * off. A move has its place there by its number, and is displaced only by one of the same source
 * that is a multiple of PH_ARRIVALS_KEPT numbers away. A table takes 128 KiB from the first arrival
 * on. The hub's actor only; constant time.
 */
#ifndef PH_ENGINE_CLUSTER_ARRIVALS_H
#define PH_ENGINE_CLUSTER_ARRIVALS_H

#include <stdint.h>

#include "engine/base/limits.h"

enum { PH_ARRIVALS_KEPT = 32 * 1024 }; /* twice the moves that a source has in flight to a target */

struct ph_arrivals {
    uint32_t *tables[PH_MEMBERS_MAX]; /* hashes of moves, by the source's slot; 0: none */
};

/* A move, as both of its nodes know it. */
struct ph_arrival {
    uint16_t source;
    uint64_t number, epoch;
};

enum ph_arrival_answer {
    PH_ARRIVAL_NEVER,
    PH_ARRIVAL_KNOWN,
    PH_ARRIVAL_UNSURE, /* another move has its place */
};

void ph_arrivals_note(struct ph_arrivals *, struct ph_arrival);
enum ph_arrival_answer ph_arrivals_find(const struct ph_arrivals *, struct ph_arrival);
void ph_arrivals_fini(struct ph_arrivals *);

#endif
