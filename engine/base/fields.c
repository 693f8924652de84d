/* Writes and splits rows of fields. See fields.h. */
#include "engine/base/fields.h"

#include <string.h>

void ph_field_bytes(struct ph_text *out, const char *text, size_t length)
{
    size_t from = 0;
    for (size_t i = ph_plain_length(text, length); i < length; i++) {
        if (text[i] && text[i] != PH_FIELD_END && text[i] != PH_ROW_END)
            continue;
        ph_text_append(out, text + from, i - from);
        ph_text_printf(out, "\\x%02X", (unsigned)text[i]);
        from = i + 1;
    }
    ph_text_append(out, text + from, length - from);
    ph_text_append(out, &(char){PH_FIELD_END}, 1);
}

void ph_field_put(struct ph_text *out, const char *text)
{
    ph_field_bytes(out, text ? text : "", text ? strlen(text) : 0);
}

void ph_field_uint(struct ph_text *out, uint64_t number)
{
    ph_text_printf(out, "%llu%c", (unsigned long long)number, PH_FIELD_END);
}

void ph_field_row(struct ph_text *out)
{
    ph_text_append(out, &(char){PH_ROW_END}, 1);
}

bool ph_field_next(char **cursor, const char **fields, size_t count)
{
    /* This is no strchr, because a sanitizer would read all the rows that follow, for each row. */
    char *end = *cursor;
    while (end && *end && *end != PH_ROW_END)
        end++;
    if (!end || !*end)
        return false;
    *end = '\0';
    char *field = *cursor;
    for (size_t i = 0; i < count; i++) {
        size_t length = strcspn(field, (const char[]){PH_FIELD_END, '\0'});
        bool more = field[length] != '\0';
        fields[i] = field;
        field[length] = '\0';
        field += length + more; /* stays at the end, so missing fields are empty */
    }
    *cursor = end + 1;
    return true;
}
