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

/* Writes `count` numbers, and keeps them in `before` for the next record. */
static inline void ph_pack_changes(struct ph_text *out, uint64_t *before, const uint64_t *numbers,
                                   unsigned count)
{
    uint64_t mask = 0;
#pragma GCC unroll 16
    for (unsigned place = count; place > 0; place--)
        mask = 2 * mask + (numbers[place - 1] != before[place - 1]);
    ph_pack_uint(out, mask);
    for (; mask; mask &= mask - 1) {
        int place = __builtin_ctzll(mask);
        uint64_t difference = numbers[place] - before[place];
        ph_pack_uint(out, (difference << 1) ^ -(difference >> 63));
        before[place] = numbers[place];
    }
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
