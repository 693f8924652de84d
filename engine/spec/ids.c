/* Child ids: which are valid, and the lists of ids that requests take. A list is one block of
 * memory, in which each id has its length before it and a NUL behind it. */
#include "engine/spec/ids.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/spec/spec.h"

/* Is it a control character, or white space in the sense of Unicode? */
static bool is_space_or_control(uint32_t rune)
{
    static const uint32_t others[] = {0x1680, 0x2028, 0x2029, 0x202f, 0x205f, 0x3000};
    if (rune <= 0x20 || (rune >= 0x7f && rune <= 0xa0) || (rune >= 0x2000 && rune <= 0x200a))
        return true;
    for (size_t i = 0; i < PH_COUNT_OF(others); i++) {
        if (rune == others[i])
            return true;
    }
    return false;
}

/* Are all eight bytes from '!' to '~'? Any other sets its top bit in one of the terms. */
static bool is_plain_word(uint64_t word)
{
    const uint64_t ones = 0x0101010101010101;
    return !((word | (word + ones) | (word - '!' * ones)) & 0x80 * ones);
}

/* The quick way for most ids: four or more bytes of ASCII, read from both ends to the middle. */
static bool is_plain(const char *id, size_t length)
{
    uint32_t front, back;
    if (length < sizeof front)
        return false;
    for (size_t at = 0; 2 * at < length; at += sizeof front) {
        memcpy(&front, id + at, sizeof front);
        memcpy(&back, id + length - sizeof back - at, sizeof back);
        if (!is_plain_word((uint64_t)front << 32 | back))
            return false;
    }
    return true;
}

static __attribute__((noinline)) bool has_valid_runes(const char *id, size_t length)
{
    for (size_t at = 0; at < length;) {
        if (id[at] > ' ' && id[at] <= '~') { /* most ids have nothing else */
            at++;
            continue;
        }
        uint32_t rune = 0;
        size_t bytes = ph_utf8_next(id + at, length - at, &rune);
        if (!bytes || is_space_or_control(rune))
            return false;
        at += bytes;
    }
    return true;
}

bool ph_id_is_valid(const char *id, size_t length)
{
    if (!id || length == 0 || length > PH_ID_MAX)
        return false;
    return is_plain(id, length) || has_valid_runes(id, length);
}

/* Makes room for `more` bytes. The size comes from outside, so a lack of memory is an error and not
 * the end of the process. */
static int reserve(struct ph_ids *ids, size_t more)
{
    if (more <= ids->capacity - ids->length)
        return 0;
    size_t capacity = ids->capacity ? ids->capacity : 256;
    while (capacity - ids->length < more)
        capacity *= 2;
    char *bytes = realloc(ids->bytes, capacity); /* which may spare the copy */
    if (!bytes)
        return -ENOMEM;
    ids->bytes = bytes;
    ids->capacity = capacity;
    return 0;
}

void ph_ids_expect(struct ph_ids *ids, size_t bytes)
{
    if (bytes > ids->capacity)
        (void)reserve(ids, bytes - ids->length);
}

int ph_ids_add(struct ph_ids *ids, const char *id, size_t length)
{
    if (!ph_id_is_valid(id, length))
        return PH_EUSAGE;
    if (ids->count >= PH_IDS_MAX)
        return PH_ELIMIT;
    int rc = reserve(ids, length + 2);
    if (rc)
        return rc;
    char *at = ids->bytes + ids->length;
    at[0] = (char)(unsigned char)length;
    memcpy(at + 1, id, length);
    at[length + 1] = '\0';
    ids->length += length + 2;
    ids->count++;
    return 0;
}

int ph_ids_add_all(struct ph_ids *ids, const struct ph_ids *others)
{
    int rc = others->count > PH_IDS_MAX - ids->count ? PH_ELIMIT : reserve(ids, others->length);
    if (rc || !others->count)
        return rc;
    memcpy(ids->bytes + ids->length, others->bytes, others->length);
    ids->length += others->length;
    ids->count += others->count;
    return 0;
}

/* A range of ids, written as PREFIX[FIRST..LAST]SUFFIX. */
struct range {
    const char *prefix, *suffix;
    size_t prefix_length;
    uint64_t first, last;
    size_t width; /* number of digits with leading zeros; 1: no leading zeros */
};

static int refuse(const char *pattern, int code, const char *why, struct ph_error *error)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printable(&text, pattern, strnlen(pattern, PH_ID_MAX));
    int rc = ph_error_set(error, code, "%s: %s", ph_text_str(&text), why);
    ph_text_fini(&text);
    return rc;
}

static int parse_range(const char *pattern, struct range *range, struct ph_error *error)
{
    static const char form[] = "a range is written PREFIX[FIRST..LAST], as in w-[1..1000]";
    const char *open = strchr(pattern, '['), *close = strchr(pattern, ']');
    if (!open || !close || close < open)
        return refuse(pattern, PH_EUSAGE, form, error);
    if (strpbrk(open + 1, "[") || strpbrk(close + 1, "]"))
        return refuse(pattern, PH_EUSAGE, "use one range, not several", error);
    const char *dots = strstr(open, "..");
    if (!dots || dots > close ||
        !ph_parse_digits(open + 1, (size_t)(dots - (open + 1)), &range->first) ||
        !ph_parse_digits(dots + 2, (size_t)(close - (dots + 2)), &range->last))
        return refuse(pattern, PH_EUSAGE, form, error);
    if (range->first > range->last)
        return refuse(pattern, PH_EUSAGE, "the first number is greater than the last one", error);
    size_t first_digits = (size_t)(dots - open - 1), last_digits = (size_t)(close - dots - 2);
    bool padded = (open[1] == '0' && first_digits > 1) || (dots[2] == '0' && last_digits > 1);
    if (padded && first_digits != last_digits)
        return refuse(pattern, PH_EUSAGE,
                      "with leading zeros, write both numbers with the same number of digits",
                      error);
    range->width = padded ? first_digits : 1;
    range->prefix = pattern;
    range->prefix_length = (size_t)(open - pattern);
    range->suffix = close + 1;
    return 0;
}

/* Makes the message for an error of ph_ids_add. */
static int explain(int rc, const char *pattern, struct ph_error *error)
{
    char why[96];
    if (rc == PH_EUSAGE)
        return refuse(pattern, rc, PH_ID_RULE, error);
    if (rc == PH_ELIMIT) {
        snprintf(why, sizeof why, "one request takes at most %d ids", PH_IDS_MAX);
        return refuse(pattern, rc, why, error);
    }
    return refuse(pattern, rc, ph_error_text(rc), error);
}

static int check_count(const struct ph_ids *ids, const struct range *range, const char *pattern,
                       struct ph_error *error)
{
    /* The number of ids minus 1, which cannot overflow. */
    uint64_t more = range->last - range->first;
    if (more < PH_IDS_MAX - ids->count)
        return 0;
    char why[96];
    uint64_t shown = more == UINT64_MAX ? more : more + 1;
    snprintf(why, sizeof why, "%llu ids are too many; one request takes at most %d",
             (unsigned long long)shown, PH_IDS_MAX);
    return refuse(pattern, PH_ELIMIT, why, error);
}

/* Does not use snprintf, which would take longer than anything else that a request does with an
 * id. */
static int add_all(struct ph_ids *ids, const struct range *range)
{
    char id[PH_ID_MAX + 1], digits[20];
    size_t suffix = strlen(range->suffix);
    memcpy(id, range->prefix, range->prefix_length);
    for (uint64_t number = range->first;; number++) {
        size_t first = sizeof digits;
        for (uint64_t left = number; left || first == sizeof digits; left /= 10)
            digits[--first] = (char)('0' + left % 10);
        size_t count = sizeof digits - first,
               zeros = range->width > count ? range->width - count : 0;
        size_t length = range->prefix_length + zeros + count + suffix;
        if (length > PH_ID_MAX)
            return PH_EUSAGE;
        char *at = id + range->prefix_length;
        memset(at, '0', zeros);
        memcpy(at + zeros, digits + first, count);
        memcpy(at + zeros + count, range->suffix, suffix);
        int rc = ph_ids_add(ids, id, length);
        if (rc || number == range->last)
            return rc;
    }
}

int ph_ids_add_range(struct ph_ids *ids, const char *pattern, struct ph_error *error)
{
    if (!pattern)
        return ph_error_set(error, PH_EUSAGE, "an id is missing");
    struct range range = {0};
    size_t length = ids->length, count = ids->count;
    int rc;
    if (!strpbrk(pattern, "[]")) {
        rc = ph_ids_add(ids, pattern, strlen(pattern));
        return rc ? explain(rc, pattern, error) : 0;
    }
    rc = parse_range(pattern, &range, error);
    if (rc)
        return rc;
    rc = check_count(ids, &range, pattern, error);
    if (rc)
        return rc;
    if (range.prefix_length > PH_ID_MAX || strlen(range.suffix) > PH_ID_MAX)
        rc = PH_EUSAGE;
    else
        rc = add_all(ids, &range);
    if (rc == 0)
        return 0;
    /* Remove the part that was added: a range is added completely or not at all. */
    ids->length = length;
    ids->count = count;
    return explain(rc, pattern, error);
}

const char *ph_ids_next(const struct ph_ids *ids, size_t *cursor, size_t *length)
{
    if (*cursor >= ids->length)
        return NULL;
    size_t bytes = (unsigned char)ids->bytes[*cursor];
    const char *id = ids->bytes + *cursor + 1;
    if (length)
        *length = bytes;
    *cursor += bytes + 2;
    return id;
}

void ph_ids_fini(struct ph_ids *ids)
{
    ph_free(ids->bytes);
    *ids = (struct ph_ids){0};
}

static bool is_name_character(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
}

bool ph_name_is_valid(const char *name)
{
    size_t length = 0;
    while (length <= PH_NAME_MAX && is_name_character(name[length]))
        length++;
    return length >= 1 && length <= PH_NAME_MAX && !name[length];
}
