/*
 * Memory for the records that a hub has millions of: children, entries, placements.
 *
 * Records of one size lie side by side in a slab of 56 KiB, in steps of 8 bytes and without a
 * head. One thread at a time, the owner, allocates. It takes all free records of a slab at once, so
 * it needs the lock once a slab. Any thread frees, best in a batch. A slab without records goes
 * back to malloc, except for the one of each size that the owner is using up.
 *
 * AddressSanitizer sees a use of a free record, a second free, and an access behind a record's end.
 * A record that is never freed shows as a leak of its slab.
 */
#ifndef PH_ENGINE_BASE_SLAB_H
#define PH_ENGINE_BASE_SLAB_H

#include <stddef.h>

enum {
    /* Less than its alignment, so that what malloc adds does not cost a second 64 KiB of addresses.
     */
    PH_SLAB_BYTES = 56 * 1024,
    PH_SLAB_RECORD_MAX = 2048, /* a larger record gets a slab of its own size */
    PH_SLAB_BATCH = 128,
};

struct ph_slabs;

struct ph_slabs *ph_slabs_create(void);
/* The owner allocates no more. Records may still be freed, and the last one takes the rest along.
 */
void ph_slabs_close(struct ph_slabs *);

/* The owner: zeroed memory at a multiple of 8; `bytes` is not 0. Aborts as ph_alloc. */
void *ph_slab_alloc(struct ph_slabs *, size_t bytes) __attribute__((malloc, returns_nonnull));

/* Any thread, as are the functions below. */
void ph_slab_free(void *record);

/* Between these two calls, what this thread frees is gathered, and takes one lock for many. */
struct ph_slab_batch {
    struct ph_slab_batch *outer;
    size_t count;
    void *records[PH_SLAB_BATCH];
};
void ph_slab_batch_begin(struct ph_slab_batch *);
void ph_slab_batch_end(struct ph_slab_batch *);

/* Where the record came from. */
struct ph_slabs *ph_slabs_of(const void *record);
/* How many slabs there are now. */
size_t ph_slabs_count(struct ph_slabs *);

#endif
