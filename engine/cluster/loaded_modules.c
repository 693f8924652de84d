/* See loaded_modules.h. */
#include "engine/cluster/loaded_modules.h"

#include <string.h>

#include "engine/strategy/rendezvous.h"

bool ph_loaded_modules_have(const struct ph_loaded_modules *loaded, uint64_t generation,
                            const char *name)
{
    if (loaded->generation != generation)
        return false;
    uint64_t hash = ph_name_hash(name, strlen(name));
    for (uint64_t i = 0; i < loaded->added && i < PH_LOADED_MODULES; i++)
        if (loaded->names[i] == hash)
            return true;
    return false;
}

void ph_loaded_modules_add(struct ph_loaded_modules *loaded, uint64_t generation, const char *name)
{
    if (loaded->generation != generation)
        *loaded = (struct ph_loaded_modules){.generation = generation};
    if (!ph_loaded_modules_have(loaded, generation, name))
        loaded->names[loaded->added++ % PH_LOADED_MODULES] = ph_name_hash(name, strlen(name));
}
