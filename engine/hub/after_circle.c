/* Finds circles of dependencies (`after=`) before a start makes them. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/table_find.h"
#include "engine/hub/after.h"
#include "engine/hub/hub.h"
#include "engine/hub/supervisor.h"
#include "engine/spec/spec.h"

/* An id in a chain of dependencies. The link at `by` depends on it, or (-1) the requested spec. */
struct link {
    const char *id;
    size_t length;
    int by;
};

enum { SLOTS = 4096 };
_Static_assert(SLOTS >= 4 * PH_AFTER_CHAIN, "most searches end at their first slot");

struct chain {
    const struct ph_table *hasher;
    uint16_t slots[SLOTS]; /* a hash table of the links, by their numbers from 1 */
    bool marks[256];       /* of the links' ids: most other ids then need no hash */
    int count;
    struct link links[PH_AFTER_CHAIN];
};

static uint8_t mark_of(const char *id, size_t length)
{
    return (uint8_t)((uint8_t)id[0] + 37 * length);
}

/* The slot of that id's link, or the free one for it. */
static uint16_t *slot_of(struct chain *chain, const char *id, size_t length)
{
    for (uint32_t at = ph_table_hash(chain->hasher, id, length);; at++) {
        uint16_t *slot = &chain->slots[at % SLOTS];
        const struct link *link = *slot ? &chain->links[*slot - 1] : NULL;
        if (!link || (link->length == length && memcmp(link->id, id, length) == 0))
            return slot;
    }
}

static void add_needed(struct chain *chain, const struct ph_spec *spec, int by)
{
    const char *rest = spec->after, *name;
    size_t length;
    while ((name = ph_after_next(&rest, &length)) && chain->count < PH_AFTER_CHAIN) {
        uint16_t *slot = slot_of(chain, name, length);
        if (*slot)
            continue;
        chain->links[chain->count++] = (struct link){.id = name, .length = length, .by = by};
        *slot = (uint16_t)chain->count;
        chain->marks[mark_of(name, length)] = true;
    }
}

/* In a hub without a cluster a child keeps its former spec while it is being replaced. */
static const struct ph_spec *coming_spec(struct ph_hub *hub, const struct link *link)
{
    enum ph_state state;
    const struct ph_spec *spec = ph_after_find(hub, link->id, link->length, &state);
    if (!spec || hub->cluster || state == PH_STATE_RUNNING)
        return spec;
    struct ph_child *child = ph_registry_find_rcu(hub->registry, link->id, link->length);
    struct ph_spec *next = ph_super_ends(child) ? NULL : ph_super_next_spec(child);
    return next ? ph_spec_asked(next) : spec;
}

/* All that a child with that spec would wait for, the nearest first. */
static struct chain *follow(struct ph_hub *hub, const struct ph_spec *spec)
{
    struct chain *chain = ph_alloc_raw(sizeof *chain);
    memset(chain, 0, offsetof(struct chain, links));
    chain->hasher = ph_registry_table(hub->registry);
    add_needed(chain, spec, -1);
    for (int i = 0; i < chain->count; i++) {
        const struct ph_spec *next = coming_spec(hub, &chain->links[i]);
        if (next)
            add_needed(chain, next, i);
    }
    return chain;
}

/* The nearest link that is one of the ids, or -1. */
static int find_nearest(struct chain *chain, const struct ph_ids *ids)
{
    size_t cursor = 0, length;
    int nearest = -1;
    for (const char *id; (id = ph_ids_next(ids, &cursor, &length));) {
        int at = chain->marks[mark_of(id, length)] ? *slot_of(chain, id, length) - 1 : -1;
        if (at >= 0 && (nearest < 0 || at < nearest))
            nearest = at;
    }
    return nearest;
}

/* Fills the error with the path of the circle, which begins and ends with the same id. */
static int refuse_circle(const struct chain *chain, int last, struct ph_error *error)
{
    struct ph_text path = PH_TEXT_INIT;
    int steps[PH_AFTER_CHAIN], count = 0;
    const struct link *end = &chain->links[last];
    for (int at = last; at >= 0; at = chain->links[at].by)
        steps[count++] = at;
    ph_text_append(&path, end->id, end->length);
    while (count--) {
        const struct link *link = &chain->links[steps[count]];
        ph_text_printf(&path, " -> %.*s", (int)link->length, link->id);
    }
    int rc = ph_error_set(error, PH_EREFUSED, "after: a circle, each waits for the next: %s",
                          ph_text_str(&path));
    ph_text_fini(&path);
    return rc;
}

int ph_after_check(struct ph_hub *hub, const struct ph_ids *ids, const struct ph_spec *spec,
                   struct ph_error *error)
{
    if (!spec->after)
        return 0;
    hub->after.used = true;
    struct chain *chain = follow(hub, spec);
    int nearest = find_nearest(chain, ids);
    int rc = nearest < 0 ? 0 : refuse_circle(chain, nearest, error);
    ph_free(chain);
    return rc;
}
