/* Counts durations in buckets whose bounds double, from 1 ms to half a minute. For one thread. */
#ifndef PH_ENGINE_BASE_HISTOGRAM_H
#define PH_ENGINE_BASE_HISTOGRAM_H

#include <stdint.h>

enum { PH_HISTOGRAM_BUCKETS = 17 }; /* the last one has no bound */

struct ph_histogram {
    uint64_t buckets[PH_HISTOGRAM_BUCKETS];
    uint64_t sum_ms;
};

/* The longest duration that a bucket counts. */
static inline unsigned ph_histogram_bound_ms(unsigned bucket)
{
    return 1u << bucket;
}

static inline void ph_histogram_add(struct ph_histogram *histogram, uint64_t ms)
{
    unsigned bucket = 0;
    while (bucket < PH_HISTOGRAM_BUCKETS - 1 && ms > ph_histogram_bound_ms(bucket))
        bucket++;
    histogram->buckets[bucket]++;
    histogram->sum_ms += ms;
}

#endif
