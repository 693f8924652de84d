/* MessagePack. Of the types that prochub does not use itself (maps, floats, extensions) the reader
 * knows only the length, so that it can skip them. */
#include "engine/base/pack.h"

#include <endian.h>
#include <string.h>

/* The first byte of each type. Where it also contains a small value or length, this is the lowest
 * of its range. */
enum first {
    FIX_MAP = 0x80,
    FIX_ARRAY = 0x90,
    FIX_STR = PH_PACK_SHORT_STR,
    NIL = 0xc0,
    UNUSED = 0xc1,
    FALSE = 0xc2,
    TRUE = 0xc3,
    BIN_8 = 0xc4,
    EXT_8 = 0xc7,
    FLOAT_32 = 0xca,
    UINT_8 = 0xcc,
    UINT_16 = 0xcd,
    UINT_32 = 0xce,
    UINT_64 = 0xcf,
    INT_8 = 0xd0,
    INT_64 = 0xd3,
    FIX_EXT_1 = 0xd4,
    STR_8 = 0xd9,
    STR_16 = 0xda,
    STR_32 = 0xdb,
    ARRAY_16 = 0xdc,
    ARRAY_32 = 0xdd,
    MAP_16 = 0xde,
    MAP_32 = 0xdf,
    NEGATIVE = 0xe0,
};

/* ---- The writer ----------------------------------------------------------------------------- */

/* Appends a first byte and `width` bytes of a number, in big endian. */
static inline void put(struct ph_text *out, unsigned first, uint64_t value, unsigned width)
{
    uint64_t big = htobe64(value);
    if (__builtin_expect(out->capacity - out->length < 2 + (size_t)width, 0))
        ph_text_reserve(out, 1 + (size_t)width);
    char *at = out->data + out->length;
    out->length += 1 + (size_t)width;
    at[0] = (char)first;
    memcpy(at + 1, (const char *)&big + sizeof big - width, width);
    at[1 + width] = '\0';
}

void ph_pack_nil(struct ph_text *out)
{
    put(out, NIL, 0, 0);
}

void ph_pack_bool(struct ph_text *out, bool value)
{
    put(out, value ? TRUE : FALSE, 0, 0);
}

char *ph_put_any_uint(char *at, uint64_t value)
{
    unsigned form = value > UINT32_MAX ? 3 : value > UINT16_MAX ? 2 : value > UINT8_MAX;
    uint64_t big = htobe64(value << (64 - (8U << form)));
    at[0] = (char)(UINT_8 + form);
    memcpy(at + 1, &big, sizeof big);
    return at + 1 + (1U << form);
}

char *ph_widen_uint(char *first, const char *end, uint64_t value)
{
    char number[PH_PACK_UINT_MAX];
    size_t bytes = (size_t)(ph_put_uint(number, value) - number), rest = (size_t)(end - first) - 1;
    memmove(first + bytes, first + 1, rest);
    memcpy(first, number, bytes);
    return first + bytes + rest;
}

void ph_pack_any_uint(struct ph_text *out, uint64_t value)
{
    ph_text_end_at(out, ph_put_uint(ph_text_room(out, PH_PACK_UINT_MAX), value));
}

void ph_pack_any_str(struct ph_text *out, const char *text, size_t length)
{
    if (length < 32)
        put(out, FIX_STR | (unsigned)length, 0, 0);
    else if (length <= UINT8_MAX)
        put(out, STR_8, length, 1);
    else if (length <= UINT16_MAX)
        put(out, STR_16, length, 2);
    else
        put(out, STR_32, length, 4);
    ph_text_append(out, text, length);
}

void ph_pack_bin(struct ph_text *out, const void *bytes, size_t length)
{
    if (length <= UINT8_MAX)
        put(out, BIN_8, length, 1);
    else if (length <= UINT16_MAX)
        put(out, BIN_8 + 1, length, 2);
    else
        put(out, BIN_8 + 2, length, 4);
    ph_text_append(out, bytes, length);
}

void ph_pack_array(struct ph_text *out, uint32_t count)
{
    if (count < 16)
        put(out, FIX_ARRAY | count, 0, 0);
    else if (count <= UINT16_MAX)
        put(out, ARRAY_16, count, 2);
    else
        put(out, ARRAY_32, count, 4);
}

/* ---- The reader ----------------------------------------------------------------------------- */

void ph_unpack_init(struct ph_unpack *in, const void *bytes, size_t length)
{
    in->at = bytes ? bytes : (const unsigned char *)"";
    in->end = in->at + (bytes ? length : 0);
    in->broken = false;
}

void ph_unpack_fail(struct ph_unpack *in)
{
    in->broken = true;
    in->at = in->end;
}

static size_t left(const struct ph_unpack *in)
{
    return (size_t)(in->end - in->at);
}

/* The next byte. At the end of the input it is UNUSED, with which no value begins. */
static unsigned take_first(struct ph_unpack *in)
{
    if (in->at == in->end) {
        ph_unpack_fail(in);
        return UNUSED;
    }
    return *in->at++;
}

/* Reads a number of `width` bytes in big endian. */
static inline uint64_t take_number(struct ph_unpack *in, unsigned width)
{
    if (left(in) < width) {
        ph_unpack_fail(in);
        return 0;
    }
    uint64_t value = 0;
    if (left(in) >= sizeof value) { /* one load, whatever the width */
        memcpy(&value, in->at, sizeof value);
        in->at += width;
        return be64toh(value) >> (64 - 8 * width);
    }
    for (unsigned i = 0; i < width; i++)
        value = value << 8 | *in->at++;
    return value;
}

static __attribute__((noinline)) uint64_t take_uint(struct ph_unpack *in, uint64_t max)
{
    unsigned first = take_first(in);
    uint64_t value = 0;
    if (first < FIX_MAP) {
        value = first;
    } else if (first >= UINT_8 && first <= UINT_64) {
        value = take_number(in, 1U << (first - UINT_8));
    } else if (first >= INT_8 && first <= INT_64) {
        /* Other encoders may use a signed type for a positive number. A negative one is an
         * error. */
        unsigned width = 1U << (first - INT_8);
        value = take_number(in, width);
        if (value >> (8 * width - 1))
            ph_unpack_fail(in);
    } else {
        ph_unpack_fail(in);
    }
    if (value > max)
        ph_unpack_fail(in);
    return in->broken ? 0 : value;
}

/* Most are unsigned, and not at the very end of the input. */
uint64_t ph_unpack_any_uint(struct ph_unpack *in, uint64_t max)
{
    unsigned form = left(in) >= PH_PACK_UINT_MAX ? *in->at - (unsigned)UINT_8 : UINT_8;
    if (form > UINT_64 - UINT_8)
        return take_uint(in, max);
    uint64_t value;
    memcpy(&value, in->at + 1, sizeof value);
    value = be64toh(value) >> (64 - (8U << form));
    if (value > max)
        return take_uint(in, max);
    in->at += 1 + (1U << form);
    return value;
}

bool ph_unpack_bool(struct ph_unpack *in)
{
    unsigned first = take_first(in);
    if (first != TRUE && first != FALSE)
        ph_unpack_fail(in);
    return first == TRUE;
}

/* Returns the next `length` bytes, if there are so many and not more than `max`. */
static const void *take_bytes(struct ph_unpack *in, uint64_t length, size_t max, size_t *taken)
{
    if (in->broken || length > max || length > left(in)) {
        ph_unpack_fail(in);
        *taken = 0;
        return "";
    }
    const unsigned char *bytes = in->at;
    in->at += length;
    *taken = (size_t)length;
    return bytes;
}

const char *ph_unpack_any_str(struct ph_unpack *in, size_t max, size_t *length)
{
    unsigned first = take_first(in);
    uint64_t declared = 0;
    if (first >= FIX_STR && first < NIL)
        declared = first & 31;
    else if (first >= STR_8 && first <= STR_32)
        declared = take_number(in, 1U << (first - STR_8));
    else
        ph_unpack_fail(in);
    return take_bytes(in, declared, max, length);
}

const void *ph_unpack_bin(struct ph_unpack *in, size_t max, size_t *length)
{
    unsigned first = take_first(in);
    uint64_t declared = 0;
    if (first >= BIN_8 && first < EXT_8)
        declared = take_number(in, 1U << (first - BIN_8));
    else
        ph_unpack_fail(in);
    return take_bytes(in, declared, max, length);
}

void ph_unpack_name(struct ph_unpack *in, char *name, size_t size)
{
    size_t length;
    const char *text = ph_unpack_str(in, size - 1, &length);
    if (memchr(text, '\0', length)) {
        ph_unpack_fail(in);
        length = 0;
    }
    memcpy(name, text, length);
    name[length] = '\0';
}

uint32_t ph_unpack_array(struct ph_unpack *in, uint32_t max)
{
    unsigned first = take_first(in);
    uint64_t count = 0;
    if (first >= FIX_ARRAY && first < FIX_STR)
        count = first & 15;
    else if (first == ARRAY_16 || first == ARRAY_32)
        count = take_number(in, first == ARRAY_16 ? 2 : 4);
    else
        ph_unpack_fail(in);
    if (count > max || count > left(in))
        ph_unpack_fail(in);
    return in->broken ? 0 : (uint32_t)count;
}

bool ph_unpack_nil(struct ph_unpack *in)
{
    if (in->at == in->end || *in->at != NIL)
        return false;
    in->at++;
    return true;
}

/* What follows the first byte of a value. */
struct shape {
    uint64_t bytes;    /* bytes of the value itself */
    uint64_t elements; /* elements of an array or a map, each a value */
};

/* The shape of a type whose length stands in a number behind the first byte. */
static struct shape declared_shape(struct ph_unpack *in, unsigned first)
{
    if (first >= BIN_8 && first < EXT_8)
        return (struct shape){.bytes = take_number(in, 1U << (first - BIN_8))};
    if (first >= EXT_8 && first < FLOAT_32)
        return (struct shape){.bytes = take_number(in, 1U << (first - EXT_8)) + 1};
    if (first >= STR_8 && first <= STR_32)
        return (struct shape){.bytes = take_number(in, 1U << (first - STR_8))};
    if (first == ARRAY_16 || first == ARRAY_32)
        return (struct shape){.elements = take_number(in, first == ARRAY_16 ? 2 : 4)};
    return (struct shape){.elements = 2 * take_number(in, first == MAP_16 ? 2 : 4)};
}

static struct shape take_shape(struct ph_unpack *in)
{
    unsigned first = take_first(in);
    if (first == UNUSED)
        ph_unpack_fail(in);
    if (first < FIX_MAP || first >= NEGATIVE || (first >= NIL && first <= TRUE))
        return (struct shape){0};
    if (first < FIX_ARRAY)
        return (struct shape){.elements = 2 * (first & 15)};
    if (first < FIX_STR)
        return (struct shape){.elements = first & 15};
    if (first < NIL)
        return (struct shape){.bytes = first & 31};
    if (first >= FLOAT_32 && first < UINT_8)
        return (struct shape){.bytes = 4ULL << (first - FLOAT_32)};
    if (first >= UINT_8 && first <= UINT_64)
        return (struct shape){.bytes = 1ULL << (first - UINT_8)};
    if (first >= INT_8 && first <= INT_64)
        return (struct shape){.bytes = 1ULL << (first - INT_8)};
    if (first >= FIX_EXT_1 && first < STR_8)
        return (struct shape){.bytes = (1ULL << (first - FIX_EXT_1)) + 1};
    return declared_shape(in, first);
}

void ph_unpack_skip(struct ph_unpack *in)
{
    uint64_t waiting[PH_UNPACK_DEPTH_MAX + 1] = {1}; /* values left to skip on each level */
    unsigned depth = 0;
    for (;;) {
        while (waiting[depth] == 0) {
            if (depth == 0)
                return;
            depth--;
        }
        waiting[depth]--;
        struct shape shape = take_shape(in);
        if (in->broken || shape.bytes > left(in) || shape.elements > left(in) ||
            (shape.elements && depth == PH_UNPACK_DEPTH_MAX)) {
            ph_unpack_fail(in);
            return;
        }
        in->at += shape.bytes;
        if (shape.elements)
            waiting[++depth] = shape.elements;
    }
}

const char *ph_unpack_next_str(struct ph_unpack *in, size_t *length)
{
    while (left(in)) {
        unsigned first = *in->at;
        if (first <= FIX_STR) { /* small numbers and the heads of arrays and maps: one byte */
            in->at++;
        } else if (first >= UINT_8 && first <= UINT_64) {
            take_bytes(in, 1 + (1U << (first - UINT_8)), SIZE_MAX, length);
        } else if (first < NIL || (first >= STR_8 && first <= STR_32)) {
            const char *text = ph_unpack_str(in, SIZE_MAX, length);
            if (*length)
                return text;
        } else {
            take_bytes(in, take_shape(in).bytes, SIZE_MAX, length);
        }
    }
    return NULL;
}

int ph_unpack_end(const struct ph_unpack *in)
{
    return in->broken || in->at != in->end ? PH_EUSAGE : 0;
}
