/*
 * A growing text buffer, and functions that escape text from outside so that it can be shown
 * safely. One thread; the caller owns the struct.
 *
 * The text is always NUL-terminated. It may also contain NULs, because raw bytes can be appended:
 * use `length`. The buffer grows by doubling. If there is no memory the process aborts (ph_alloc),
 * so callers limit what comes from outside before they append it.
 */
#ifndef PH_ENGINE_BASE_TEXT_H
#define PH_ENGINE_BASE_TEXT_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/units.h" /* for files that parse both numbers and units */

struct ph_text {
    char *data; /* NULL until the first append */
    size_t length;
    size_t capacity;
};

#define PH_TEXT_INIT \
    (struct ph_text) \
    {                \
        0            \
    }

void ph_text_free_data(const struct ph_text *); /* for ph_text_fini */

/* Inline, because most texts of events and orders never get memory. */
static inline void ph_text_fini(struct ph_text *text)
{
    if (text->data)
        ph_text_free_data(text);
    *text = PH_TEXT_INIT;
}

/* The same for a hub's actor. Giving pages back to the system takes 0.1 ms a MiB, so that is left
 * to liburcu's thread. */
void ph_text_discard(struct ph_text *);

void ph_text_clear(struct ph_text *);            /* keeps the memory */
const char *ph_text_str(const struct ph_text *); /* never NULL */

/* Moves the text out and leaves an empty one. */
static inline struct ph_text ph_text_take(struct ph_text *text)
{
    struct ph_text taken = *text;
    *text = PH_TEXT_INIT;
    return taken;
}

void ph_text_reserve(struct ph_text *, size_t more);  /* makes room for `more` bytes and a NUL */
void ph_text_resize(struct ph_text *, size_t length); /* new bytes are 0 */
void ph_text_put(struct ph_text *, const char *text);
void ph_text_printf(struct ph_text *, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Makes the text `more` bytes longer, and returns them for the caller to fill. */
static inline char *ph_text_extend(struct ph_text *text, size_t more)
{
    if (__builtin_expect(text->capacity - text->length <= more, 0))
        ph_text_reserve(text, more);
    char *at = text->data + text->length;
    text->length += more;
    at[more] = '\0';
    return at;
}

/* For a writer that knows only how much it needs at most: returns room for that behind the text.
 * ph_text_end_at then says how far it was filled. */
static inline char *ph_text_room(struct ph_text *text, size_t most)
{
    if (__builtin_expect(text->capacity - text->length <= most, 0))
        ph_text_reserve(text, most);
    return text->data + text->length;
}

static inline void ph_text_end_at(struct ph_text *text, char *end)
{
    text->length = (size_t)(end - text->data);
    *end = '\0';
}

static inline void ph_text_append(struct ph_text *text, const void *bytes, size_t length)
{
    char *at = ph_text_extend(text, length);
    if (length)
        memcpy(at, bytes, length);
}

/* The same for what may be a large state: fresh pages are mapped many at a time. */
void ph_text_append_bulk(struct ph_text *, const char *bytes, size_t length);

/* memcpy, without a call for the few bytes of an id or a name. Both ends are copied, which may
 * overlap in the middle. */
static inline void ph_copy_short(char *to, const char *from, size_t length)
{
    if (length > 16) {
        memcpy(to, from, length);
    } else if (length >= 8) {
        memcpy(to, from, 8);
        memcpy(to + length - 8, from + length - 8, 8);
    } else if (length >= 4) {
        memcpy(to, from, 4);
        memcpy(to + length - 4, from + length - 4, 4);
    } else if (length) {
        to[0] = from[0];
        to[length / 2] = from[length / 2];
        to[length - 1] = from[length - 1];
    }
}

/* Writes what vsnprintf would, but several times as fast if the format has only %s, %u and %llu. */
void ph_format(char *text, size_t size, const char *format, va_list args)
    __attribute__((format(printf, 3, 0)));

/* Appends a JSON string with its quotes. Bytes that are not UTF-8 become U+FFFD, control characters
 * \u00XX. */
void ph_text_json(struct ph_text *, const char *text, size_t length);

/* The number of leading bytes that no output escapes: printable ASCII except " and \. Most texts
 * have no others, and this is much faster than a look at each byte. */
size_t ph_plain_length(const char *text, size_t length);

/* Appends two hexadecimal digits for each byte. */
void ph_text_hex(struct ph_text *, const char *bytes, size_t length);

/* Appends text for a terminal or a field of one line. Control bytes, DEL and bytes that are not
 * UTF-8 become \xNN, characters that are invisible or change the direction \u{XXXX}, a backslash
 * \\. The result never contains a line break. */
void ph_text_printable(struct ph_text *, const char *text, size_t length);

/* Appends a time of the wall clock (milliseconds since 1970) as RFC 3339 in UTC:
 * 2026-11-22T19:12:00.123Z */
void ph_text_time(struct ph_text *, int64_t wall_ms);

/* Appends a duration: "10 s", or "1500 ms" if it is no whole number of seconds. */
void ph_text_duration(struct ph_text *, uint64_t ms);

/* The length in bytes (1 to 4) of the UTF-8 sequence at `text`, and its code point if `rune` is not
 * NULL. Returns 0 if the sequence is malformed, overlong, a surrogate or cut off by `length`. */
size_t ph_utf8_next(const char *text, size_t length, uint32_t *rune);

/* The length to which a text of more than `most` bytes is cut, so that no character is split. */
size_t ph_utf8_cut(const char *text, size_t most);

/* Writes a code point (up to 0x10ffff) as UTF-8 and returns the number of bytes. */
size_t ph_utf8_put(char bytes[4], uint32_t rune);

/* The length of the byte order marks at the start of `text`. Some editors write one before UTF-8,
 * and files that are joined keep theirs. */
size_t ph_utf8_marks(const char *text);

/* What ends the lines of a file, for strsep: "\n", or "\r" if it has none. */
const char *ph_line_end_of(const char *text);

/* Reads an unsigned decimal number of at most `max`. A sign, a space or an empty text is
 * refused. */
bool ph_parse_uint(const char *text, uint64_t max, uint64_t *value);

/* The same for `length` bytes without a NUL behind them, and without a maximum. */
bool ph_parse_digits(const char *text, size_t length, uint64_t *value);

#endif
