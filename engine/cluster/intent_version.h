/* The version of an intent, which decides between two intents for one child, and the terms
 * that many intents share. */
#ifndef PH_ENGINE_CLUSTER_INTENT_VERSION_H
#define PH_ENGINE_CLUSTER_INTENT_VERSION_H

#include <stdbool.h>
#include <stdint.h>

/* When an intent was written, and by which node. The higher clock wins, then the higher author. */
struct ph_version {
    uint64_t clock;
    uint64_t author; /* hash of the node's name (ph_name_hash) */
};

static inline int ph_version_compare(struct ph_version a, struct ph_version b)
{
    if (a.clock != b.clock)
        return a.clock < b.clock ? -1 : 1;
    return (a.author > b.author) - (a.author < b.author);
}

/* A lifted version (withdraw.h) has this mark and an origin in place of its author. Fixed. */
#define PH_LIFTED_MARK UINT64_C(0xfffff00000000000)

static inline struct ph_version ph_version_lifted(uint64_t clock, uint64_t origin)
{
    return (struct ph_version){.clock = clock, .author = PH_LIFTED_MARK | origin};
}

static inline bool ph_version_is_lifted(struct ph_version version)
{
    return (version.author & PH_LIFTED_MARK) == PH_LIFTED_MARK;
}

/* The clock at which the intent was asked for. */
static inline uint64_t ph_version_origin(struct ph_version version)
{
    return ph_version_is_lifted(version) ? version.author & ~PH_LIFTED_MARK : version.clock;
}

/* What entries have in common that were asked for together. Constant, except for `users`. */
struct ph_terms {
    struct ph_spec *spec; /* the spec to run; NULL: stopped */
    uint64_t author;      /* of the version */
    /* With a spec, which hub may start the child (titles.h). Of a tombstone, when it arrived. */
    uint64_t title_or_ms;
    uint32_t users; /* for the hub's actor */
};

#endif
