/*
 * Reads one JSON object: a row as commands print it in JSON lines.
 *
 * The object becomes a flat list of fields.
 * `{"id":"a","spec":{"restart":"permanent"},"tags":["x","y"]}` has the fields id, spec.restart and
 * tags ("x,y"). An array of objects has fields such as tags.0.name. Values are kept as text.
 *
 * The input comes from another process and is not trusted. Limits: PH_JSON_LINE_MAX bytes,
 * PH_JSON_FIELDS_MAX fields and PH_JSON_DEPTH_MAX levels. Anything else is refused with its
 * position. Only for one thread.
 */
#ifndef PH_TUI_VIEW_JSON_H
#define PH_TUI_VIEW_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/error.h"
#include "engine/base/text.h"

enum {
    PH_JSON_LINE_MAX = 1024 * 1024,
    PH_JSON_FIELDS_MAX = 1024,
    PH_JSON_DEPTH_MAX = 16,
};

enum ph_json_type { PH_JSON_NULL, PH_JSON_BOOL, PH_JSON_NUMBER, PH_JSON_TEXT, PH_JSON_LIST };

struct ph_json_field {
    uint32_t key, value; /* offsets in `text`; both texts end with a NUL */
    enum ph_json_type type;
};

struct ph_json {
    struct ph_text text;
    struct ph_json_field *fields;
    size_t count, capacity;
};

/* Reads one object. After an error `json` is empty. Call ph_json_fini in both cases. */
PH_MUST_CHECK int ph_json_read(const char *line, size_t length, struct ph_json *json,
                               struct ph_error *error);
void ph_json_fini(struct ph_json *);

const char *ph_json_key_at(const struct ph_json *, size_t index);
const char *ph_json_value_at(const struct ph_json *, size_t index); /* "" for null */

/* The text of the value; NULL: the field does not exist or is null. Valid as long as the object. */
const char *ph_json_text(const struct ph_json *, const char *key);
/* The same with "" instead of NULL. In all these functions a NULL object has no fields. */
const char *ph_json_str(const struct ph_json *, const char *key);
bool ph_json_is(const struct ph_json *, const char *key, const char *text);
/* A time in milliseconds since 1970, or 0. */
int64_t ph_json_time(const struct ph_json *, const char *key);
/* The number, or `fallback` if there is no such field or it is not an unsigned number. */
uint64_t ph_json_uint(const struct ph_json *, const char *key, uint64_t fallback);
bool ph_json_bool(const struct ph_json *, const char *key); /* false if there is no such field */

#endif
