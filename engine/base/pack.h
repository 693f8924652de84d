/*
 * MessagePack (https://github.com/msgpack/msgpack/blob/master/spec.md), the format of every frame
 * between nodes: a writer that appends to a growing buffer, and a reader with bounds. Any thread.
 *
 * The writer chooses the shortest form of each value. The reader trusts nothing: it compares each
 * declared length with the bytes that are left, allocates nothing, and limits the nesting. After
 * the first error every read returns 0 or "", and ph_unpack_end reports it. So a decoder can read a
 * whole record and check once. Texts that are read point into the input and are not NUL-terminated.
 */
#ifndef PH_ENGINE_BASE_PACK_H
#define PH_ENGINE_BASE_PACK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/prochub.h"

enum { PH_UNPACK_DEPTH_MAX = 8 };

void ph_pack_nil(struct ph_text *);
void ph_pack_bool(struct ph_text *, bool value);
static inline void ph_pack_uint(struct ph_text *, uint64_t value);
static inline void ph_pack_str(struct ph_text *, const char *text, size_t length);
void ph_pack_bin(struct ph_text *, const void *bytes, size_t length);
void ph_pack_array(struct ph_text *, uint32_t count); /* the caller then writes `count` values */

struct ph_unpack {
    const unsigned char *at, *end;
    bool broken;
};

void ph_unpack_init(struct ph_unpack *, const void *bytes, size_t length);

/* An unsigned number of at most `max`. */
static inline uint64_t ph_unpack_uint(struct ph_unpack *, uint64_t max);
bool ph_unpack_bool(struct ph_unpack *);
/* A text (str) or bytes (bin) of at most `max` bytes. The result is never NULL: it is "" after an
 * error. */
static inline const char *ph_unpack_str(struct ph_unpack *, size_t max, size_t *length);
const void *ph_unpack_bin(struct ph_unpack *, size_t max, size_t *length);
/* Copies a str of at most `size` - 1 bytes, and terminates it. A NUL inside the str is an error. */
void ph_unpack_name(struct ph_unpack *, char *name, size_t size);
/* The number of elements of the array that follows. It is an error if there are more than `max`, or
 * more than bytes left. */
uint32_t ph_unpack_array(struct ph_unpack *, uint32_t max);
/* If the next value is nil, skips it and returns true. */
bool ph_unpack_nil(struct ph_unpack *);
/* Skips one value of any type, with at most PH_UNPACK_DEPTH_MAX levels of nesting. */
void ph_unpack_skip(struct ph_unpack *);
/* Skips to the next text that is not empty, at whatever depth, and reads it. NULL: there is none.
 */
const char *ph_unpack_next_str(struct ph_unpack *, size_t *length);
/* Marks the input as broken. For values that can be read but make no sense. */
void ph_unpack_fail(struct ph_unpack *);
/* 0, or PH_EUSAGE if the input was broken or has bytes left. */
PH_MUST_CHECK int ph_unpack_end(const struct ph_unpack *);

/* ---- Inline: small numbers and short texts, which are most of a frame ------------------------ */

enum { PH_PACK_SMALL_MAX = 0x7f, PH_PACK_SHORT_STR = 0xa0, PH_PACK_SHORT_MAX = 31 };
enum { PH_PACK_UINT_MAX = 9 }; /* bytes of the longest number */

/* These write into room for PH_PACK_UINT_MAX bytes (ph_text_room), and return the new end. */
char *ph_put_any_uint(char *at, uint64_t value);
/* Puts the number in place of the one byte at `first`, and moves what follows up to `end`. */
char *ph_widen_uint(char *first, const char *end, uint64_t value);

static inline char *ph_put_uint(char *at, uint64_t value)
{
    if (value > PH_PACK_SMALL_MAX)
        return ph_put_any_uint(at, value);
    *at = (char)value;
    return at + 1;
}

void ph_pack_any_uint(struct ph_text *, uint64_t value);
void ph_pack_any_str(struct ph_text *, const char *text, size_t length);
uint64_t ph_unpack_any_uint(struct ph_unpack *, uint64_t max);
const char *ph_unpack_any_str(struct ph_unpack *, size_t max, size_t *length);

static inline void ph_pack_uint(struct ph_text *out, uint64_t value)
{
    if (value <= PH_PACK_SMALL_MAX)
        *ph_text_extend(out, 1) = (char)value;
    else
        ph_pack_any_uint(out, value);
}

static inline void ph_pack_str(struct ph_text *out, const char *text, size_t length)
{
    if (length > PH_PACK_SHORT_MAX) {
        ph_pack_any_str(out, text, length);
        return;
    }
    char *at = ph_text_extend(out, 1 + length);
    at[0] = (char)(PH_PACK_SHORT_STR | length);
    ph_copy_short(at + 1, text, length);
}

/* A broken input has no bytes left, so these two need not ask whether it is. */
static inline uint64_t ph_unpack_uint(struct ph_unpack *in, uint64_t max)
{
    if (in->at != in->end && *in->at <= PH_PACK_SMALL_MAX && *in->at <= max)
        return *in->at++;
    return ph_unpack_any_uint(in, max);
}

static inline const char *ph_unpack_str(struct ph_unpack *in, size_t max, size_t *length)
{
    const unsigned char *at = in->at;
    size_t bytes = at != in->end ? (size_t)(*at ^ PH_PACK_SHORT_STR) : SIZE_MAX;
    if (bytes > PH_PACK_SHORT_MAX || bytes > max || bytes >= (size_t)(in->end - at))
        return ph_unpack_any_str(in, max, length);
    in->at = at + 1 + bytes;
    *length = bytes;
    return (const char *)at + 1;
}

#endif
