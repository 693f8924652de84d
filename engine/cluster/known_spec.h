/* The cache of specs that intents.c keeps in the cluster half. Only for the hub's actor. */
#ifndef PH_ENGINE_CLUSTER_KNOWN_SPEC_H
#define PH_ENGINE_CLUSTER_KNOWN_SPEC_H

#include <stdint.h>

#include "engine/base/text.h"

enum { PH_SPECS_KNOWN = 32 };

/* A spec that was read lately: thousands of children may have the same one, and then share it. */
struct ph_known_spec {
    uint64_t hash;
    struct ph_text bytes;
    struct ph_spec *spec;
};

#endif
