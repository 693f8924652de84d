/*
 * Extras: numbers that later versions of the protocol add to a record of a frame. Any thread.
 *
 * They are an array behind the record's other fields, and are sent only to members that speak
 * protocol 2 or later. The meaning of each place in the array never changes. A reader ignores the
 * numbers that it does not know, and takes 0 for those that are missing. So a later version can add
 * a number without a new protocol.
 */
#ifndef PH_ENGINE_BASE_EXTRAS_H
#define PH_ENGINE_BASE_EXTRAS_H

#include "engine/base/pack.h"

/* The protocol between the hubs of two nodes. Each node announces the range that it speaks, and
 * both use the highest version that they have in common. Since version 2 records may end with
 * extras. Version 3 has frames for batches of children, and docs/wire.md lists the later ones. */
enum { PH_PROTOCOL_MIN = 1, PH_PROTOCOL_MAX = 11 };
enum { PH_EXTRAS_MAX = 64, PH_PROTOCOL_EXTRAS = 2, PH_PROTOCOL_BATCHES = 3 };
enum { PH_PROTOCOL_TITLES = 3 };      /* see cluster/titles.h */
enum { PH_PROTOCOL_TRAITS = 4 };      /* see spec/rules.h */
enum { PH_PROTOCOL_STRATEGIES = 4 };  /* static and dynamic quorums, other distributions */
enum { PH_PROTOCOL_RANKED = 5 };      /* replicas follow the preference of distribution=guided */
enum { PH_PROTOCOL_SAME_REACH = 6 };  /* see cluster/reach.h */
enum { PH_PROTOCOL_STAYING = 6 };     /* active replicas keep a spread primary in place */
enum { PH_PROTOCOL_RELIEF = 7 };      /* an older spread child goes for one that is tied down */
enum { PH_PROTOCOL_ATTACHMENTS = 8 }; /* see cluster/attachment.h */
enum { PH_PROTOCOL_LOG_ENDS = 9 };    /* see ph_pace_end_log_by */
enum { PH_PROTOCOL_DEPARTURES = 10 }; /* see cluster/departures.c */
enum { PH_PROTOCOL_RELAY = 11 };      /* see cluster/replica_stream.c */
enum { PH_PROTOCOL_TIMES = 11 };      /* see cluster/times.h */

static inline void ph_pack_extras(struct ph_text *out, const uint64_t *values, uint32_t count)
{
    while (count && !values[count - 1])
        count--; /* the reader takes 0 for what is missing */
    ph_pack_array(out, count);
    for (uint32_t i = 0; i < count; i++)
        ph_pack_uint(out, values[i]);
}

static inline void ph_unpack_extras(struct ph_unpack *in, uint64_t *values, uint32_t known)
{
    uint32_t count = ph_unpack_array(in, PH_EXTRAS_MAX);
    for (uint32_t i = 0; i < known; i++)
        values[i] = i < count ? ph_unpack_uint(in, UINT64_MAX) : 0;
    for (uint32_t i = known; i < count && !in->broken; i++)
        ph_unpack_skip(in);
}

#endif
