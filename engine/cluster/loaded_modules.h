/*
 * Modules that a member is known to have loaded. A node unloads none, so it need not be asked again
 * whether it can run their children (fit.h). Only the last few are remembered.
 * The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_LOADED_MODULES_H
#define PH_ENGINE_CLUSTER_LOADED_MODULES_H

#include <stdbool.h>
#include <stdint.h>

enum { PH_LOADED_MODULES = 16 };

struct ph_loaded_modules {
    uint64_t generation;               /* of the member; another one begins without modules */
    uint64_t added;                    /* in that generation */
    uint64_t names[PH_LOADED_MODULES]; /* a ring of hashes */
};

bool ph_loaded_modules_have(const struct ph_loaded_modules *, uint64_t generation,
                            const char *name);
void ph_loaded_modules_add(struct ph_loaded_modules *, uint64_t generation, const char *name);

#endif
