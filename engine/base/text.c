/* The text buffer of text.h, its escapes, and UTF-8. Small buffers come from the pool. */
#include "engine/base/text.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/pool.h"
#include "engine/base/rcu.h"

enum {
    PAGE_BYTES = 4096,
    SLICE_BYTES = 64 * 1024,     /* one call maps it, and it is still in the cache for the copy */
    LARGE_BYTES = 512 * 1024,    /* such a buffer mostly gets fresh pages */
    HUGE_BYTES = 2 * 1024 * 1024 /* such a one may go back to the system within free() */
};

void ph_text_reserve(struct ph_text *text, size_t more)
{
    size_t wanted = text->length + more + 1;
    ph_assert(wanted > more);
    if (wanted <= text->capacity)
        return;
    size_t capacity = text->capacity ? text->capacity : 64;
    while (capacity < wanted)
        capacity = capacity > SIZE_MAX / 2 ? wanted : capacity * 2;
    /* A state mostly comes in one piece, and its NUL must not double the buffer. But it may have
     * grown by the next save, when a copy of it would lengthen the pause of its child. */
    if (wanted >= SLICE_BYTES && wanted / 2 > text->capacity)
        capacity = (wanted + wanted / 8) / PAGE_BYTES * PAGE_BYTES;
    text->data = text->data ? ph_realloc(text->data, capacity) : ph_pool_take(capacity);
    text->capacity = capacity;
}

/* A small state is written by one thread and freed by another, which the pool does faster than
 * malloc. A buffer that its owner has allocated may be too small for the size class. */
void ph_text_free_data(const struct ph_text *text)
{
    if (text->capacity % PH_CACHE_LINE == 0)
        ph_pool_give(text->data, text->capacity);
    else
        ph_free(text->data);
}

void ph_text_discard(struct ph_text *text)
{
    if (text->capacity >= HUGE_BYTES)
        ph_rcu_free(ph_text_take(text).data);
    ph_text_fini(text);
}

void ph_text_clear(struct ph_text *text)
{
    text->length = 0;
    if (text->data)
        text->data[0] = '\0';
}

const char *ph_text_str(const struct ph_text *text)
{
    return text->data ? text->data : "";
}

void ph_text_resize(struct ph_text *text, size_t length)
{
    size_t before = text->length;
    ph_text_reserve(text, length > before ? length - before : 0);
    if (length > before)
        memset(text->data + before, 0, length - before);
    text->length = length;
    text->data[length] = '\0';
}

void ph_text_append_bulk(struct ph_text *text, const char *bytes, size_t length)
{
    char *to = ph_text_extend(text, length);
    for (size_t at = 0, slice; at < length; at += slice) {
        slice = length - at < SLICE_BYTES ? length - at : SLICE_BYTES;
        if (text->capacity >= LARGE_BYTES && slice >= SLICE_BYTES / 2)
            ph_prefault(to + at, slice);
        memcpy(to + at, bytes + at, slice);
    }
}

void ph_text_put(struct ph_text *text, const char *string)
{
    ph_text_append(text, string, strlen(string));
}

/* Returns the end of the copy; NULL: it would not end before `end`. */
static inline char *put_piece(char *at, const char *end, const char *piece, size_t length)
{
    if (length >= (size_t)(end - at))
        return NULL;
    ph_copy_short(at, piece, length);
    return at + length;
}

static char *put_number(char *at, const char *end, unsigned long long number)
{
    size_t digits = 1;
    for (unsigned long long rest = number; rest >= 10; rest /= 10)
        digits++;
    if (digits >= (size_t)(end - at))
        return NULL;
    for (size_t i = digits; i > 0; i--, number /= 10)
        at[i - 1] = (char)('0' + number % 10);
    return at + digits;
}

/* False: the format has another conversion, or the text is too long. */
static bool format_plainly(char *at, const char *end, const char *format, va_list args)
{
    while (at && *format) {
        size_t used = 2;
        if (*format != '%') {
            used = (size_t)(strchrnul(format, '%') - format);
            at = put_piece(at, end, format, used);
        } else if (format[1] == 's') {
            const char *text = va_arg(args, const char *);
            at = text ? put_piece(at, end, text, strlen(text)) : NULL;
        } else if (format[1] == 'u') {
            at = put_number(at, end, va_arg(args, unsigned));
        } else if (format[1] == 'l' && format[2] == 'l' && format[3] == 'u') {
            at = put_number(at, end, va_arg(args, unsigned long long));
            used = 4;
        } else {
            return false;
        }
        format += used;
    }
    if (at)
        *at = '\0';
    return at != NULL;
}

void ph_format(char *text, size_t size, const char *format, va_list args)
{
    va_list again;
    va_copy(again, args);
    if (!size || !format_plainly(text, text + size, format, args))
        vsnprintf(text, size, format, again);
    va_end(again);
}

void ph_text_printf(struct ph_text *text, const char *format, ...)
{
    char plain[128];
    va_list args, again;
    va_start(args, format);
    bool is_plain = format_plainly(plain, plain + sizeof plain, format, args);
    va_end(args);
    if (is_plain) {
        ph_text_put(text, plain);
        return;
    }
    va_start(args, format);
    va_copy(again, args);
    int length = vsnprintf(NULL, 0, format, args);
    va_end(args);
    ph_assert(length >= 0);
    ph_text_reserve(text, (size_t)length);
    vsnprintf(text->data + text->length, (size_t)length + 1, format, again);
    va_end(again);
    text->length += (size_t)length;
}

/* Each term sets the top bit of a byte that is: below ' ', DEL, above it, a quote, a backslash. A
 * carry only comes from a byte that is one of these. */
static bool are_plain(uint64_t eight)
{
    const uint64_t each = 0x0101010101010101;
    uint64_t marks = (eight - each * ' ') | (eight + each) | eight | ((eight ^ each * '"') - each) |
                     ((eight ^ each * '\\') - each);
    return !(marks & each * 0x80);
}

size_t ph_plain_length(const char *text, size_t length)
{
    size_t at = 0;
    for (uint64_t eight; length - at >= sizeof eight; at += sizeof eight) {
        memcpy(&eight, text + at, sizeof eight);
        if (!are_plain(eight))
            break;
    }
    while (at < length && text[at] >= ' ' && text[at] <= '~' && text[at] != '"' && text[at] != '\\')
        at++;
    return at;
}

/* Appends the plain bytes from `at` on, and returns where they end. */
static size_t put_plain(struct ph_text *out, const char *text, size_t at, size_t length)
{
    size_t plain = at < length ? ph_plain_length(text + at, length - at) : 0;
    if (plain)
        ph_text_append(out, text + at, plain);
    return at + plain;
}

static void json_rune(struct ph_text *out, const char *bytes, size_t length, uint32_t rune)
{
    if (rune == '"' || rune == '\\')
        ph_text_printf(out, "\\%c", (int)rune);
    /* C1 controls: terminals obey them, too */
    else if (rune < 0x20 || (rune >= 0x7f && rune <= 0x9f))
        ph_text_printf(out, "\\u%04x", (unsigned)rune);
    else
        ph_text_append(out, bytes, length);
}

void ph_text_json(struct ph_text *out, const char *text, size_t length)
{
    ph_text_reserve(out, length + 2);
    ph_text_put(out, "\"");
    for (size_t at = 0; (at = put_plain(out, text, at, length)) < length;) {
        uint32_t rune;
        size_t bytes = ph_utf8_next(text + at, length - at, &rune);
        if (bytes)
            json_rune(out, text + at, bytes, rune);
        else
            ph_text_put(out, "\xef\xbf\xbd");
        at += bytes ? bytes : 1;
    }
    ph_text_put(out, "\"");
}

/* Code points that a terminal does not show as themselves: C1 controls, line separators, invisible
 * and bidirectional formatting, byte order marks, tags. With them a text could look like another
 * one. */
static bool is_deceptive(uint32_t rune)
{
    static const struct {
        uint32_t first, last;
    } ranges[] = {
        {0x80, 0x9f},     {0xad, 0xad},     {0x61c, 0x61c},   {0x180e, 0x180e}, {0x200b, 0x200f},
        {0x2028, 0x202e}, {0x2060, 0x206f}, {0xfeff, 0xfeff}, {0xfff9, 0xfffb}, {0xe0000, 0xe007f},
    };
    for (size_t i = 0; i < PH_COUNT_OF(ranges); i++) {
        if (rune >= ranges[i].first && rune <= ranges[i].last)
            return true;
    }
    return false;
}

void ph_text_printable(struct ph_text *out, const char *text, size_t length)
{
    ph_text_reserve(out, length);
    for (size_t at = 0; (at = put_plain(out, text, at, length)) < length;) {
        uint32_t rune = 0;
        size_t bytes = ph_utf8_next(text + at, length - at, &rune);
        if (!bytes || rune < 0x20 || rune == 0x7f)
            ph_text_printf(out, "\\x%02x", (unsigned)(unsigned char)text[at]);
        else if (rune == '\\')
            ph_text_put(out, "\\\\");
        else if (is_deceptive(rune))
            ph_text_printf(out, "\\u{%04x}", (unsigned)rune);
        else
            ph_text_append(out, text + at, bytes);
        at += bytes ? bytes : 1;
    }
}

void ph_text_time(struct ph_text *out, int64_t wall_ms)
{
    /* RFC 3339 has only the years 0000 to 9999. */
    const int64_t first = -62167219200000, last = 253402300799999;
    int64_t ms = wall_ms < first ? first : wall_ms > last ? last : wall_ms;
    int64_t second = ms / 1000, fraction = ms % 1000;
    if (fraction < 0) {
        fraction += 1000;
        second--;
    }
    time_t when = (time_t)second;
    struct tm date = {0};
    gmtime_r(&when, &date);
    ph_text_printf(out, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", date.tm_year + 1900, date.tm_mon + 1,
                   date.tm_mday, date.tm_hour, date.tm_min, date.tm_sec, (int)fraction);
}

/* The length of the sequence that begins with `lead`, the smallest code point that may be written
 * with so many bytes, and the bits of the code point that `lead` contains. */
static size_t sequence_length(unsigned char lead, uint32_t *smallest, uint32_t *bits)
{
    static const struct {
        unsigned char mask, lead;
        uint32_t smallest;
    } forms[] = {
        {0x80, 0x00, 0},
        {0xe0, 0xc0, 0x80},
        {0xf0, 0xe0, 0x800},
        {0xf8, 0xf0, 0x10000},
    };
    for (size_t i = 0; i < PH_COUNT_OF(forms); i++) {
        if ((lead & forms[i].mask) != forms[i].lead)
            continue;
        *smallest = forms[i].smallest;
        *bits = lead & (unsigned char)~forms[i].mask;
        return i + 1;
    }
    return 0;
}

void ph_text_duration(struct ph_text *text, uint64_t ms)
{
    bool whole = ms % 1000 == 0;
    ph_text_printf(text, "%llu %s", (unsigned long long)(ms / (whole ? 1000 : 1)),
                   whole ? "s" : "ms");
}

size_t ph_utf8_next(const char *text, size_t length, uint32_t *rune)
{
    if (length == 0)
        return 0;
    uint32_t smallest = 0, value = 0;
    size_t bytes = sequence_length((unsigned char)text[0], &smallest, &value);
    if (bytes == 0 || bytes > length)
        return 0;
    for (size_t i = 1; i < bytes; i++) {
        unsigned char byte = (unsigned char)text[i];
        if ((byte & 0xc0) != 0x80)
            return 0;
        value = value << 6 | (byte & 0x3f);
    }
    if (value < smallest || value > 0x10ffff || (value >= 0xd800 && value <= 0xdfff))
        return 0;
    if (rune)
        *rune = value;
    return bytes;
}

size_t ph_utf8_cut(const char *text, size_t most)
{
    size_t length = most;
    while (length && most - length < 3 && ((unsigned char)text[length] & 0xc0) == 0x80)
        length--;
    return length;
}

size_t ph_utf8_put(char bytes[4], uint32_t rune)
{
    if (rune < 0x80) {
        bytes[0] = (char)rune;
        return 1;
    }
    size_t length = rune < 0x800 ? 2 : rune < 0x10000 ? 3 : 4;
    static const unsigned char first[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = length - 1; i > 0; i--, rune >>= 6)
        bytes[i] = (char)(0x80 | (rune & 0x3f));
    bytes[0] = (char)(first[length] | rune);
    return length;
}

/* Reads digits at `*text` and moves `*text` behind them. Returns false if there are none, or if the
 * number exceeds `max`. */
static bool read_digits(const char **text, uint64_t max, uint64_t *value)
{
    const char *at = *text;
    uint64_t sum = 0;
    for (; *at >= '0' && *at <= '9'; at++) {
        uint64_t digit = (uint64_t)(*at - '0');
        if (digit > max || sum > max / 10 || sum * 10 > max - digit)
            return false;
        sum = sum * 10 + digit;
    }
    if (at == *text)
        return false;
    *text = at;
    *value = sum;
    return true;
}

size_t ph_utf8_marks(const char *text)
{
    static const char mark[] = "\xef\xbb\xbf";
    size_t length = 0;
    while (strncmp(text + length, mark, strlen(mark)) == 0)
        length += strlen(mark);
    return length;
}

const char *ph_line_end_of(const char *text)
{
    return strchr(text, '\n') ? "\n" : "\r";
}

bool ph_parse_uint(const char *text, uint64_t max, uint64_t *value)
{
    uint64_t number;
    if (!text || !read_digits(&text, max, &number) || *text != '\0')
        return false;
    *value = number;
    return true;
}

bool ph_parse_digits(const char *text, size_t length, uint64_t *value)
{
    char digits[21];
    if (length == 0 || length >= sizeof digits)
        return false;
    memcpy(digits, text, length);
    digits[length] = '\0';
    return ph_parse_uint(digits, UINT64_MAX, value);
}

void ph_text_hex(struct ph_text *text, const char *bytes, size_t length)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < length; i++) {
        unsigned char byte = (unsigned char)bytes[i];
        ph_text_append(text, (const char[]){digits[byte >> 4], digits[byte & 15]}, 2);
    }
}
