/*
 * Reads and writes the field of a struct that a row of the key table describes, and searches sorted
 * lists of pairs. Used by spec.c, spec_print.c, spec_pack.c and hub_options.c. No locks: a spec is
 * built by one thread, and does not change afterwards.
 */
#ifndef PH_ENGINE_SPEC_SPEC_FIELD_H
#define PH_ENGINE_SPEC_SPEC_FIELD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "engine/spec/spec.h"
#include "engine/spec/spec_keys.h"

/* The field of a row of type PH_KEY_TEXT, and its value. */
char **ph_spec_field_text(struct ph_spec *, const struct ph_spec_key *);
const char *ph_spec_text_in(const struct ph_spec *, const struct ph_spec_key *);

/* The value of a row with a number. `fields` is a spec, or any other struct that the row describes.
 * If the row has no field, the value is its default. */
uint64_t ph_spec_load_number(const void *fields, const struct ph_spec_key *);

static inline void ph_spec_store_number(void *fields, const struct ph_spec_key *row,
                                        uint64_t number)
{
    void *field = (char *)fields + row->offset;
    bool flag = number != 0;
    uint32_t narrow = (uint32_t)number;
    if (row->size == sizeof flag)
        memcpy(field, &flag, sizeof flag);
    else if (row->size == sizeof narrow)
        memcpy(field, &narrow, sizeof narrow);
    else if (row->size == sizeof number)
        memcpy(field, &number, sizeof number);
}

bool ph_spec_is_default(const struct ph_spec *, const struct ph_spec_key *);

/* Appends the value of a row of any type but PH_KEY_PAIR. Returns false if the spec has none. */
bool ph_spec_put_value(const struct ph_spec *, const struct ph_spec_key *, struct ph_text *out);

/* The list of pairs of a row of type PH_KEY_PAIR. */
struct ph_spec_pairs {
    struct ph_pair **list;
    size_t *count;
};
struct ph_spec_pairs ph_spec_field_pairs(struct ph_spec *, const struct ph_spec_key *);
const struct ph_pair *ph_spec_pairs_in(const struct ph_spec *, const struct ph_spec_key *,
                                       size_t *count);

/* ph_spec_pair_place returns the index of `key` in a sorted list, or where it would have to be
 * inserted. ph_spec_pair_value returns its value, or NULL. */
size_t ph_spec_pair_place(const struct ph_pair *, size_t count, const char *key, bool *found);
const char *ph_spec_pair_value(const struct ph_pair *, size_t count, const char *key);

#endif
