#include "ipc/command/top_groups.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "ipc/command/command_run.h"
#include "ipc/command/natural.h"

enum { UNWELL, SUMS = 6 };

/* The fields that are added up, in the order of their columns. */
static const char *const summed[SUMS] = {"unwell", "restarts", "cpu", "memory", "rate", "queue"};

static const struct ph_column columns[] = {
    {.key = "name", .type = PH_COLUMN_TEXT},
    {.key = "children", .type = PH_COLUMN_UINT},
    {.key = "unwell", .type = PH_COLUMN_UINT},
    {.key = "restarts", .type = PH_COLUMN_UINT},
    {.key = "cpu_percent", .type = PH_COLUMN_UINT},
    {.key = "memory_bytes", .type = PH_COLUMN_BYTES},
    {.key = "rate", .type = PH_COLUMN_UINT},
    {.key = "queue", .type = PH_COLUMN_UINT},
};

struct ph_top_group {
    const char *name;
    size_t length;
    uint64_t children, sums[SUMS];
    bool known[SUMS]; /* some child has a value */
    char text[];
};

struct order {
    size_t sum; /* SUMS: by name */
    bool descending, failures_first;
};

static int compare_names(const void *a, const void *b)
{
    const struct ph_top_group *x = a, *y = b;
    return x->length == y->length  ? memcmp(x->name, y->name, x->length)
           : x->length < y->length ? -1
                                   : 1;
}

static struct ph_top_group *group_for(struct ph_top_groups *groups, const char *name, size_t length)
{
    struct ph_top_group key = {.name = name, .length = length};
    struct ph_top_group **found = tfind(&key, &groups->tree, compare_names);
    if (found)
        return *found;
    struct ph_top_group *group = ph_alloc(sizeof *group + length + 1);
    group->name = memcpy(group->text, name, length);
    group->length = length;
    void *added = tsearch(group, &groups->tree, compare_names);
    ph_assert(added);
    if (groups->count == groups->capacity) {
        groups->capacity = groups->capacity ? groups->capacity * 2 : 16;
        groups->list = ph_realloc(groups->list, groups->capacity * sizeof *groups->list);
    }
    return groups->list[groups->count++] = group;
}

static void add_to(struct ph_top_group *group, struct ph_top_child *child)
{
    group->children++;
    for (size_t i = 0; i < SUMS; i++) {
        struct ph_value value = ph_top_field(child, summed[i]);
        group->sums[i] += value.number;
        group->known[i] |= value.type != PH_VALUE_NONE;
    }
}

static int compare_groups(const void *a, const void *b, void *arg)
{
    const struct ph_top_group *x = *(void *const *)a, *y = *(void *const *)b;
    const struct order *order = arg;
    size_t sum = order->sum;
    if (order->failures_first && !x->sums[UNWELL] != !y->sums[UNWELL])
        return x->sums[UNWELL] ? -1 : 1;
    if (sum < SUMS && x->sums[sum] != y->sums[sum])
        return (x->sums[sum] < y->sums[sum]) != order->descending ? -1 : 1;
    return ph_natural_compare(x->name, y->name) * (order->descending && sum == SUMS ? -1 : 1);
}

static int put_group(struct ph_rows *rows, const struct ph_top_group *group)
{
    ph_rows_str(rows, group->name);
    ph_rows_uint(rows, group->children);
    for (size_t i = 0; i < SUMS; i++) {
        if (group->known[i])
            ph_rows_uint(rows, group->sums[i]);
        else
            ph_rows_str(rows, NULL);
    }
    return ph_rows_end_row(rows);
}

void ph_top_groups_fini(struct ph_top_groups *groups)
{
    tdestroy(groups->tree, ph_free);
    ph_free(groups->list);
}

void ph_top_groups_add(struct ph_top_groups *groups, struct ph_top_child *child)
{
    char digits[24] = "";
    struct ph_value value = ph_top_field(child, groups->field);
    if (value.type == PH_VALUE_NUMBER || value.type == PH_VALUE_BOOL)
        snprintf(digits, sizeof digits, "%llu", (unsigned long long)value.number);
    const char *name = value.text ? value.text : digits;
    do {
        size_t length = strcspn(name, value.type == PH_VALUE_LIST ? "\x1f" : "");
        add_to(group_for(groups, name, length), child);
        name += length;
    } while (*name++);
}

void ph_top_groups_sort(struct ph_top_groups *groups, const char *field, bool descending,
                        bool failures_first)
{
    struct order order = {.descending = descending, .failures_first = failures_first};
    while (order.sum < SUMS && strcmp(summed[order.sum], field) != 0)
        order.sum++;
    if (groups->count)
        qsort_r(groups->list, groups->count, sizeof *groups->list, compare_groups, &order);
}

struct ph_rows *ph_top_groups_print(const struct ph_top_groups *groups, struct ph_session *session,
                                    uint64_t offset, uint64_t limit)
{
    struct ph_rows *rows = ph_session_rows(session, "group", columns, PH_COUNT_OF(columns), false);
    for (uint64_t i = offset; i < groups->count && i - offset < limit; i++)
        if (put_group(rows, groups->list[i]) < 0)
            break;
    return rows;
}
