/* Finds circles of dependencies (`after=`) before a start makes them. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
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

struct chain {
    struct link links[PH_AFTER_CHAIN];
    int count;
};

static bool is_same(const char *id, size_t length, const char *other, size_t other_length)
{
    return length == other_length && memcmp(id, other, length) == 0;
}

static void add_needed(struct chain *chain, const struct ph_spec *spec, int by)
{
    const char *rest = spec->after, *name;
    size_t length;
    while ((name = ph_after_next(&rest, &length)) && chain->count < PH_AFTER_CHAIN) {
        bool known = false;
        for (int i = 0; i < chain->count && !known; i++)
            known = is_same(chain->links[i].id, chain->links[i].length, name, length);
        if (!known)
            chain->links[chain->count++] = (struct link){.id = name, .length = length, .by = by};
    }
}

static bool has_id(const struct ph_ids *ids, const char *wanted, size_t wanted_length)
{
    size_t cursor = 0, length;
    const char *id;
    while ((id = ph_ids_next(ids, &cursor, &length))) {
        if (is_same(id, length, wanted, wanted_length))
            return true;
    }
    return false;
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
    int rc = 0;
    if (!spec->after)
        return 0;
    hub->after.used = true;
    struct chain *chain = ph_alloc(sizeof *chain);
    add_needed(chain, spec, -1);
    for (int i = 0; i < chain->count && rc == 0; i++) {
        const struct link *link = &chain->links[i];
        enum ph_state state;
        if (has_id(ids, link->id, link->length)) {
            rc = refuse_circle(chain, i, error);
            continue;
        }
        const struct ph_spec *next = ph_after_find(hub, link->id, link->length, &state);
        if (next)
            add_needed(chain, next, i);
    }
    ph_free(chain);
    return rc;
}
