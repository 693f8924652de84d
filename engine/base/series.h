/*
 * A series: records whose numbers are written as changes to those of the record before. The
 * children of one request differ in little but their ids and clocks. Any thread.
 *
 * A record has a mask with a bit for each place whose number changes, and then the differences,
 * modulo 2^64: 0, -1, 1, -2 … are written as 0, 1, 2, 3 … Before the first record all numbers are
 * 0. A reader skips places that it does not know, so a later version can add some, as with extras.
 */
#ifndef PH_ENGINE_BASE_SERIES_H
#define PH_ENGINE_BASE_SERIES_H

#include "engine/base/pack.h"

/* Writes `count` numbers, and keeps them in `before` for the next record. The mask mostly has one
 * byte, so the differences are written behind one, in a single pass. */
static inline __attribute__((always_inline)) void
ph_pack_changes(struct ph_text *out, uint64_t *before, const uint64_t *numbers, unsigned count)
{
    char *first = ph_text_room(out, (size_t)(count + 1) * PH_PACK_UINT_MAX), *at = first + 1;
    uint64_t mask = 0;
#pragma GCC unroll 16
    for (unsigned place = 0; place < count; place++) {
        uint64_t difference = numbers[place] - before[place];
        if (!difference)
            continue;
        mask |= UINT64_C(1) << place;
        before[place] = numbers[place];
        at = ph_put_uint(at, (difference << 1) ^ -(difference >> 63));
    }
    *first = (char)mask;
    ph_text_end_at(out, mask <= PH_PACK_SMALL_MAX ? at : ph_widen_uint(first, at, mask));
}

/* Turns the numbers of the record before into those of the next. The caller checks their ranges. */
static inline void ph_unpack_changes(struct ph_unpack *in, uint64_t *numbers, unsigned known)
{
    for (uint64_t mask = ph_unpack_uint(in, UINT64_MAX); mask; mask &= mask - 1) {
        unsigned place = (unsigned)__builtin_ctzll(mask);
        uint64_t written = ph_unpack_uint(in, UINT64_MAX);
        if (place < known)
            numbers[place] += (written >> 1) ^ -(written & 1);
    }
}

#endif
