/* A directory without a hub, with a registry of its own. */
#ifndef PH_TESTS_LIB_LONE_DIRECTORY_H
#define PH_TESTS_LIB_LONE_DIRECTORY_H

#include "engine/cluster/directory_inside.h"
#include "engine/hub/registry.h"

static inline struct ph_directory *lone_directory_create(uint64_t secret)
{
    return ph_directory_create(ph_registry_create(secret));
}

static inline void lone_directory_destroy(struct ph_directory *directory)
{
    ph_registry_destroy(directory->registry);
    ph_directory_destroy(directory);
}

#endif
