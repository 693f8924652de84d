/* A list of specs, one for each id of a request. It holds a reference to each. For one thread at a
 * time. */
#ifndef PH_ENGINE_SPEC_SPECS_H
#define PH_ENGINE_SPEC_SPECS_H

#include <stddef.h>

#include "engine/base/rcu.h"
#include "engine/spec/spec.h"

struct ph_specs {
    size_t count, room, next; /* `next`: index of the next id's */
    /* From ph_specs_create: each placement (rules.h) of the list at least once, and mostly only
     * once. So a hub need not look at every spec to check them all. */
    struct ph_specs *samples;
    struct rcu_head dropped;
    struct ph_spec *list[];
};

struct ph_specs *ph_specs_create(struct ph_spec *const *specs, size_t count);
/* An empty list, to which so many can be added without a copy. */
struct ph_specs *ph_specs_create_empty(size_t room);
/* Appends to such a list, or makes one if `*specs` is NULL. It may have NULL for an id. */
void ph_specs_add(struct ph_specs **specs, struct ph_spec *);
/* NULL is allowed. The work is left to liburcu's thread, since it may be too much for a step. */
void ph_specs_destroy(struct ph_specs *);

#endif
