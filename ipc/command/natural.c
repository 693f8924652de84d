/*
 * Comparing a million ids with each other takes longer than stopping their children. So long lists
 * get a radix sort, by keys of 64 bits that are made of what follows the common prefix. Ids with
 * equal keys are then sorted in the same way, by what follows their longer prefix.
 */
#include "ipc/command/natural.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"

enum {
    RADIX_MIN = 64, /* fewer ids are compared with each other */
    KEY_BITS = 64,
    DIGIT_BITS = 4,
    FETCH_AHEAD = 16,
};

/* ---- Comparing ------------------------------------------------------------------------------ */

static size_t digits_at(const char *text, size_t *zeros)
{
    size_t zero = 0, end;
    while (text[zero] == '0')
        zero++;
    for (end = zero; text[end] >= '0' && text[end] <= '9'; end++)
        ;
    *zeros = zero;
    return end;
}

/* Compares two numbers by value, and moves both texts behind them. */
static int compare_numbers(const char **a, const char **b)
{
    size_t zeros_a, zeros_b;
    size_t end_a = digits_at(*a, &zeros_a), end_b = digits_at(*b, &zeros_b);
    size_t length_a = end_a - zeros_a, length_b = end_b - zeros_b;
    int order = 0;
    if (length_a != length_b)
        order = length_a < length_b ? -1 : 1;
    else
        order = memcmp(*a + zeros_a, *b + zeros_b, length_a);
    *a += end_a;
    *b += end_b;
    return order;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

int ph_natural_compare(const char *a, const char *b)
{
    const char *whole_a = a, *whole_b = b;
    while (*a && *b) {
        if (is_digit(*a) && is_digit(*b)) {
            int order = compare_numbers(&a, &b);
            if (order)
                return order;
        } else if (*a != *b) {
            return (unsigned char)*a < (unsigned char)*b ? -1 : 1;
        } else {
            a++;
            b++;
        }
    }
    if (*a || *b)
        return *a ? 1 : -1;
    return strcmp(whole_a, whole_b); /* 07 and 7 are equal numbers, but different texts */
}

/* ---- Keys ----------------------------------------------------------------------------------- */

struct key {
    uint64_t bits;
    int room; /* bits that are still free; what does not fit is cut off */
};

static void append(struct key *key, uint64_t value, int bits)
{
    key->room -= bits;
    if (key->room > -bits)
        key->bits |= key->room >= 0 ? value << key->room : value >> -key->room;
}

/* A lower key means a lower text. A number is written as any digit, for the comparison with other
 * characters, then as its length and its digits without leading zeros. */
static uint64_t key_of(const char *text)
{
    struct key key = {.room = KEY_BITS};
    while (*text && key.room > 0) {
        if (!is_digit(*text)) {
            append(&key, (unsigned char)*text++, CHAR_BIT);
            continue;
        }
        size_t zeros, end = digits_at(text, &zeros);
        append(&key, '0', CHAR_BIT);
        append(&key, end - zeros, CHAR_BIT);
        for (size_t at = zeros; at < end; at++)
            append(&key, (uint64_t)(text[at] - '0'), DIGIT_BITS);
        text += end;
    }
    return key.bits;
}

_Static_assert(PH_ID_MAX <= UCHAR_MAX, "the length of a number fits its byte");

/* ---- Sorting -------------------------------------------------------------------------------- */

struct item {
    uint64_t key;
    const char *id;
};

/* Items with the same first `common` bytes, and as much room to work in. */
struct group {
    struct item *items, *spare;
    size_t count, common;
};

/* Ends before a number, since a part of one says nothing about its value. */
static size_t common_prefix(struct group group)
{
    const char *first = group.items[0].id;
    size_t length = strlen(first);
    for (size_t i = 1; i < group.count; i++) {
        size_t same = group.common;
        while (same < length && group.items[i].id[same] == first[same])
            same++;
        length = same;
    }
    while (length > 0 && is_digit(first[length - 1]))
        length--;
    return length;
}

/* Returns the bits in which the keys differ. */
static uint64_t make_keys(struct group group)
{
    uint64_t differing = 0;
    for (size_t i = 0; i < group.count; i++) {
        group.items[i].key = key_of(group.items[i].id + group.common);
        differing |= group.items[i].key ^ group.items[0].key;
    }
    return differing;
}

/* A stable counting sort by one byte of the keys. */
static void sort_by_byte(const struct item *from, struct item *to, size_t count, unsigned shift)
{
    size_t places[UCHAR_MAX + 2] = {0};
    for (size_t i = 0; i < count; i++)
        places[(from[i].key >> shift & UCHAR_MAX) + 1]++;
    for (size_t byte = 1; byte <= UCHAR_MAX; byte++)
        places[byte] += places[byte - 1];
    for (size_t i = 0; i < count; i++)
        to[places[from[i].key >> shift & UCHAR_MAX]++] = from[i];
}

/* Not inlined, so that the recursion needs little stack. */
static __attribute__((noinline)) void sort_by_keys(struct group group, uint64_t differing)
{
    struct item *from = group.items, *to = group.spare;
    for (unsigned shift = 0; shift < KEY_BITS; shift += CHAR_BIT) {
        if (!(differing >> shift & UCHAR_MAX))
            continue;
        struct item *sorted = to;
        sort_by_byte(from, sorted, group.count, shift);
        to = from;
        from = sorted;
    }
    if (from != group.items)
        memcpy(group.items, from, group.count * sizeof *from);
}

static int compare_items(const void *a, const void *b)
{
    return ph_natural_compare(((const struct item *)a)->id, ((const struct item *)b)->id);
}

/* Equal keys become different only behind a longer prefix, so the length of ids bounds the depth.
 */
static void sort_group(struct group group)
{
    uint64_t differing = 0;
    if (group.count >= RADIX_MIN) {
        group.common = common_prefix(group);
        differing = make_keys(group);
    }
    if (!differing) {
        qsort(group.items, group.count, sizeof *group.items, compare_items);
        return;
    }
    sort_by_keys(group, differing);
    for (size_t first = 0, end = 1; first < group.count; first = end++) {
        while (end < group.count && group.items[end].key == group.items[first].key)
            end++;
        if (end - first > 1)
            sort_group((struct group){group.items + first, group.spare, end - first, group.common});
    }
}

static void copy_unique(const struct item *items, size_t count, struct ph_ids *ids)
{
    for (size_t i = 0; i < count; i++) {
        const char *id = items[i].id;
        if (i + FETCH_AHEAD < count)
            ph_prefetch(items[i + FETCH_AHEAD].id);
        if (i > 0 && items[i - 1].key == items[i].key && strcmp(items[i - 1].id, id) == 0)
            continue;
        size_t bytes = (unsigned char)id[-1] + 2u; /* with its length and its NUL */
        memcpy(ids->bytes + ids->length, id - 1, bytes);
        ids->length += bytes;
        ids->count++;
    }
}

void ph_natural_sort(struct ph_ids *ids)
{
    if (ids->count < 2)
        return;
    struct item *items = ph_alloc_raw(2 * ids->count * sizeof *items);
    for (size_t i = 0, cursor = 0; i < ids->count; i++)
        items[i] = (struct item){.id = ph_ids_next(ids, &cursor, NULL)};
    sort_group((struct group){.items = items, .spare = items + ids->count, .count = ids->count});
    struct ph_ids sorted = {.bytes = ph_alloc_raw(ids->length), .capacity = ids->length};
    copy_unique(items, ids->count, &sorted);
    ph_free(items);
    ph_ids_fini(ids);
    *ids = sorted;
}
