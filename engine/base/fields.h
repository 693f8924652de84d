/*
 * Rows of fields as one text. Inspections of a hub have this form, and so have the answers of other
 * nodes to commands about the whole hub. A row ends with \x1e and a field with \x1f; the last field
 * may lack that. Readers ignore further fields and take missing ones for empty, so a later version
 * may append some.
 */
#ifndef PH_ENGINE_BASE_FIELDS_H
#define PH_ENGINE_BASE_FIELDS_H

#include "engine/base/text.h"

enum { PH_FIELD_END = '\x1f', PH_ROW_END = '\x1e' };

/* Appends a field. The two separators and NUL become \xNN, so no text can add a field or a row. */
void ph_field_bytes(struct ph_text *, const char *text, size_t length);
void ph_field_put(struct ph_text *, const char *text); /* NULL: an empty field */
void ph_field_uint(struct ph_text *, uint64_t number);
void ph_field_row(struct ph_text *); /* ends the row */

/* Splits the next row in place. False: there is none. */
bool ph_field_next(char **cursor, const char **fields, size_t count);

#endif
