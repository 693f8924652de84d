/* Fields are accessed by their offset and size, with memcpy, because the table does not know their
 * C type. */
#include "engine/spec/spec_field.h"

#include <string.h>

char **ph_spec_field_text(struct ph_spec *spec, const struct ph_spec_key *row)
{
    return (void *)((char *)spec + row->offset);
}

const char *ph_spec_text_in(const struct ph_spec *spec, const struct ph_spec_key *row)
{
    char *text;
    memcpy(&text, (const char *)spec + row->offset, sizeof text);
    return text;
}

uint64_t ph_spec_load_number(const void *fields, const struct ph_spec_key *row)
{
    const void *field = (const char *)fields + row->offset;
    bool flag;
    uint32_t narrow;
    uint64_t number = row->fallback;
    if (row->size == sizeof flag) {
        memcpy(&flag, field, sizeof flag);
        number = flag;
    } else if (row->size == sizeof narrow) {
        memcpy(&narrow, field, sizeof narrow);
        number = narrow;
    } else if (row->size == sizeof number) {
        memcpy(&number, field, sizeof number);
    }
    return number;
}

struct ph_spec_pairs ph_spec_field_pairs(struct ph_spec *spec, const struct ph_spec_key *row)
{
    if (row->offset == offsetof(struct ph_spec, env))
        return (struct ph_spec_pairs){.list = &spec->env, .count = &spec->env_count};
    if (row->offset == offsetof(struct ph_spec, limits))
        return (struct ph_spec_pairs){.list = &spec->limits, .count = &spec->limit_count};
    return (struct ph_spec_pairs){.list = &spec->meta, .count = &spec->meta_count};
}

const struct ph_pair *ph_spec_pairs_in(const struct ph_spec *spec, const struct ph_spec_key *row,
                                       size_t *count)
{
    struct ph_spec_pairs pairs = ph_spec_field_pairs((struct ph_spec *)(uintptr_t)spec, row);
    *count = *pairs.count;
    return *pairs.list;
}

bool ph_spec_is_default(const struct ph_spec *spec, const struct ph_spec_key *row)
{
    size_t count;
    if (row->type == PH_KEY_TEXT)
        return !ph_spec_text_in(spec, row);
    if (row->type == PH_KEY_TAGS)
        return spec->tag_count == 0;
    if (row->type != PH_KEY_PAIR)
        return ph_spec_load_number(spec, row) == row->fallback;
    (void)ph_spec_pairs_in(spec, row, &count);
    return count == 0;
}

size_t ph_spec_pair_place(const struct ph_pair *pairs, size_t count, const char *key, bool *found)
{
    size_t low = 0, high = count;
    *found = false;
    while (low < high && !*found) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(pairs[middle].key, key);
        *found = order == 0;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return *found ? high : low;
}

const char *ph_spec_pair_value(const struct ph_pair *pairs, size_t count, const char *key)
{
    bool found;
    size_t place = ph_spec_pair_place(pairs, count, key, &found);
    return found ? pairs[place].value : NULL;
}
