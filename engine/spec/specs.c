/* See specs.h. */
#include "engine/spec/specs.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

enum { SAMPLES_COMPARED = 64 }; /* the newest ones */

static bool is_same_rule(const char *a, const char *b)
{
    return a && b ? strcmp(a, b) == 0 : a == b;
}

static bool is_placed_alike(const struct ph_spec *a, const struct ph_spec *b)
{
    return is_same_rule(a->on, b->on) && is_same_rule(a->not_on, b->not_on) &&
           is_same_rule(a->spread, b->spread) && ph_spec_is_patient(a) == ph_spec_is_patient(b);
}

static bool has_sample(const struct ph_specs *samples, const struct ph_spec *spec)
{
    for (size_t back = 1; samples && back <= samples->count && back <= SAMPLES_COMPARED; back++) {
        if (is_placed_alike(samples->list[samples->count - back], spec))
            return true;
    }
    return false;
}

struct ph_specs *ph_specs_create_empty(size_t room)
{
    struct ph_specs *specs = ph_alloc_raw(sizeof *specs + room * sizeof(struct ph_spec *));
    *specs = (struct ph_specs){.room = room};
    return specs;
}

struct ph_specs *ph_specs_create(struct ph_spec *const *specs, size_t count)
{
    struct ph_specs *copy = ph_specs_create_empty(count);
    for (; copy->count < count; copy->count++) {
        struct ph_spec *spec = specs[copy->count];
        copy->list[copy->count] = ph_spec_get(spec);
        if (!has_sample(copy->samples, spec))
            ph_specs_add(&copy->samples, spec);
    }
    return copy;
}

void ph_specs_add(struct ph_specs **specs, struct ph_spec *spec)
{
    if (!*specs)
        *specs = ph_specs_create_empty(1);
    if ((*specs)->count == (*specs)->room) {
        size_t room = 2 * (*specs)->room + 1;
        *specs = ph_realloc(*specs, sizeof **specs + room * sizeof(struct ph_spec *));
        (*specs)->room = room;
    }
    (*specs)->list[(*specs)->count++] = spec ? ph_spec_get(spec) : NULL;
}

static void free_list(struct ph_specs *specs)
{
    for (size_t i = 0; specs && i < specs->count; i++)
        ph_spec_put(specs->list[i]);
    ph_free(specs);
}

static void free_dropped(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    PH_TSAN_ACQUIRE(head);
    struct ph_specs *specs = ph_container_of(head, struct ph_specs, dropped);
    free_list(specs->samples);
    free_list(specs);
    ph_rcu_callback_end();
}

void ph_specs_destroy(struct ph_specs *specs)
{
    if (specs)
        ph_rcu_call(&specs->dropped, free_dropped);
}
