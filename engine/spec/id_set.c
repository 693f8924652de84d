/* A sorted list, so that a step of the hub frees even a large set at once. */
#include "engine/spec/id_set.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"

struct ph_id_set {
    struct ph_ids ids;
    const char *sorted[];
};

static int compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

struct ph_id_set *ph_id_set_create(struct ph_ids *ids)
{
    struct ph_id_set *set = ph_alloc(sizeof *set + ids->count * sizeof *set->sorted);
    set->ids = *ids;
    *ids = (struct ph_ids){0};
    for (size_t i = 0, cursor = 0; i < set->ids.count; i++)
        set->sorted[i] = ph_ids_next(&set->ids, &cursor, NULL);
    qsort(set->sorted, set->ids.count, sizeof *set->sorted, compare);
    return set;
}

void ph_id_set_destroy(struct ph_id_set *set)
{
    if (set)
        ph_ids_fini(&set->ids);
    ph_free(set);
}

bool ph_id_set_has(const struct ph_id_set *set, const char *id)
{
    return bsearch(&id, set->sorted, set->ids.count, sizeof *set->sorted, compare) != NULL;
}
