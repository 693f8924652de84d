/* A slab lies at a multiple of 64 KiB, so the address of a record leads to it. Free records are
 * chained through their first word. See slab.h. */
#include "engine/base/slab.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <urcu/list.h>

#include "engine/base/alloc.h"
#include "engine/base/asan.h"
#include "engine/base/base.h"
#include "engine/base/ref.h"
#include "engine/base/supply.h"

enum { STEP = PH_REF_WORD, SIZES = PH_SLAB_RECORD_MAX / STEP + 1 };
enum { FRESH_AHEAD = 512 }; /* bytes; the processor's own prefetch stops at the end of each page */

/* What the owner has in stock counts as in use. */
struct slab {
    uintptr_t ref_offset; /* first, see ref.h */
    struct ph_slabs *slabs;
    struct stock *stock; /* NULL: it has one large record */
    size_t stride, capacity;
    /* Under the lock. */
    void *free;
    size_t free_count;
    struct cds_list_head link; /* in `with_room` of its stock, while it has free records */
    _Alignas(PH_CACHE_LINE) char records[];
};

/* The records of one size that are handed out next. */
struct stock {
    /* The owner's: records that were used before, or the rest of a new slab. */
    void *used;
    char *fresh;
    size_t fresh_count;
    /* Under the lock. The oldest comes first, since it has had the most time to gather records. */
    struct cds_list_head with_room;
};

struct ph_slabs {
    struct stock *stocks[SIZES]; /* made at the first use of a size */
    pthread_mutex_t lock;
    size_t count;
    bool closed;
};

static _Thread_local struct ph_slab_batch *open_batch;

static struct slab *slab_of(const void *record)
{
    return (struct slab *)((uintptr_t)record & ~(uintptr_t)(PH_SLAB_ALIGNMENT - 1));
}

static void *next_of(void *record)
{
    void *next;
    PH_ASAN_ALLOW(record, sizeof next);
    memcpy((void *)&next, record, sizeof next);
    PH_ASAN_FORBID(record, sizeof next);
    return next;
}

static void set_next(void *record, void *next)
{
    PH_ASAN_ALLOW(record, sizeof next);
    memcpy(record, (void *)&next, sizeof next);
    PH_ASAN_FORBID(record, sizeof next);
}

struct ph_slabs *ph_slabs_create(void)
{
    struct ph_slabs *slabs = ph_alloc(sizeof *slabs);
    pthread_mutex_init(&slabs->lock, NULL);
    return slabs;
}

struct ph_slabs *ph_slabs_of(const void *record)
{
    return slab_of(record)->slabs;
}

size_t ph_slabs_count(struct ph_slabs *slabs)
{
    pthread_mutex_lock(&slabs->lock);
    size_t count = slabs->count;
    pthread_mutex_unlock(&slabs->lock);
    return count;
}

/* ---- Allocating ------------------------------------------------------------------------------ */

/* The first one of a size is not mapped ahead, so a hub with few children touches only one page. */
static struct slab *create_slab(struct ph_slabs *slabs, struct stock *stock, size_t stride)
{
    size_t room = stock ? PH_SLAB_BYTES - sizeof(struct slab) : stride;
    struct slab *slab = stock && stock->fresh
                            ? ph_supply_take(PH_SLAB_ALIGNMENT, PH_SLAB_BYTES)
                            : ph_alloc_aligned(PH_SLAB_ALIGNMENT, sizeof *slab + room);
    *slab = (struct slab){
        .ref_offset = ph_ref_add_slab(slab),
        .slabs = slabs,
        .stock = stock,
        .stride = stride,
        .capacity = room / stride,
    };
    PH_ASAN_FORBID(slab->records, room);
    pthread_mutex_lock(&slabs->lock);
    slabs->count++;
    pthread_mutex_unlock(&slabs->lock);
    return slab;
}

static __attribute__((noinline)) void refill(struct ph_slabs *slabs, struct stock *stock,
                                             size_t stride)
{
    pthread_mutex_lock(&slabs->lock);
    if (!cds_list_empty(&stock->with_room)) {
        struct slab *slab = ph_container_of(stock->with_room.next, struct slab, link);
        cds_list_del(&slab->link);
        stock->used = slab->free;
        slab->free = NULL;
        slab->free_count = 0;
    }
    pthread_mutex_unlock(&slabs->lock);
    if (stock->used)
        return;
    struct slab *slab = create_slab(slabs, stock, stride);
    stock->fresh = slab->records;
    stock->fresh_count = slab->capacity;
}

static void *take(struct ph_slabs *slabs, size_t stride)
{
    struct stock *stock = slabs->stocks[stride / STEP];
    if (!stock) {
        stock = slabs->stocks[stride / STEP] = ph_alloc(sizeof *stock);
        CDS_INIT_LIST_HEAD(&stock->with_room);
    }
    if (!stock->used && !stock->fresh_count)
        refill(slabs, stock, stride);
    void *record = stock->used;
    if (record) {
        stock->used = next_of(record);
        ph_prefetch_to_write(stock->used);
        return record;
    }
    record = stock->fresh;
    stock->fresh += stride;
    stock->fresh_count--;
    ph_prefetch_to_write(stock->fresh + FRESH_AHEAD);
    ph_prefetch_to_write(stock->fresh + FRESH_AHEAD + PH_CACHE_LINE);
    return record;
}

void *ph_slab_alloc(struct ph_slabs *slabs, size_t bytes)
{
    size_t stride = (bytes + PH_ASAN_GAP + STEP - 1) / STEP * STEP;
    void *record = stride <= PH_SLAB_RECORD_MAX ? take(slabs, stride)
                                                : create_slab(slabs, NULL, stride)->records;
    PH_ASAN_ALLOW(record, bytes);
    return memset(record, 0, bytes);
}

/* ---- Freeing --------------------------------------------------------------------------------- */

/* Under the lock: so many records of the slab have become free. */
static void count_free(struct slab *slab, size_t count, struct cds_list_head *empty)
{
    bool listed = slab->free_count != 0;
    slab->free_count += count;
    if (slab->free_count < slab->capacity) {
        if (!listed)
            cds_list_add_tail(&slab->link, &slab->stock->with_room);
        return;
    }
    if (listed)
        cds_list_del(&slab->link);
    cds_list_add(&slab->link, empty);
    slab->slabs->count--;
}

/* Empty slabs are freed outside the lock, because malloc may take long and the owner would wait. */
static void unlock_and_free(struct ph_slabs *slabs, struct cds_list_head *empty)
{
    bool last = slabs->closed && slabs->count == 0;
    pthread_mutex_unlock(&slabs->lock);
    for (struct cds_list_head *at = empty->next, *next; at != empty; at = next) {
        next = at->next;
        struct slab *slab = ph_container_of(at, struct slab, link);
        ph_ref_remove_slab(slab);
        ph_free(slab);
    }
    if (!last)
        return;
    for (size_t i = 0; i < SIZES; i++)
        ph_free(slabs->stocks[i]);
    pthread_mutex_destroy(&slabs->lock);
    ph_free(slabs);
}

static void give_back(void *const *records, size_t count)
{
    for (size_t i = 0; i < count;) {
        struct ph_slabs *slabs = ph_slabs_of(records[i]);
        CDS_LIST_HEAD(empty);
        pthread_mutex_lock(&slabs->lock);
        for (; i < count && ph_slabs_of(records[i]) == slabs; i++) {
            struct slab *slab = slab_of(records[i]);
            set_next(records[i], slab->free);
            slab->free = records[i];
            count_free(slab, 1, &empty);
        }
        unlock_and_free(slabs, &empty);
    }
}

void ph_slab_free(void *record)
{
    struct ph_slab_batch *batch = open_batch;
    /* This fetches the line before the lock is taken, and shows a second free to the sanitizer. */
    *(volatile char *)record = 0;
    PH_ASAN_FORBID(record, slab_of(record)->stride);
    if (!batch) {
        give_back(&record, 1);
        return;
    }
    batch->records[batch->count++] = record;
    if (batch->count == PH_SLAB_BATCH) {
        batch->count = 0;
        give_back(batch->records, PH_SLAB_BATCH);
    }
}

void ph_slab_batch_begin(struct ph_slab_batch *batch)
{
    batch->outer = open_batch;
    batch->count = 0;
    open_batch = batch;
}

void ph_slab_batch_end(struct ph_slab_batch *batch)
{
    open_batch = batch->outer;
    give_back(batch->records, batch->count);
}

void ph_slabs_close(struct ph_slabs *slabs)
{
    CDS_LIST_HEAD(empty);
    pthread_mutex_lock(&slabs->lock);
    for (size_t i = 0; i < SIZES; i++) {
        const struct stock *stock = slabs->stocks[i];
        if (!stock)
            continue;
        if (stock->fresh_count)
            count_free(slab_of(stock->fresh), stock->fresh_count, &empty);
        for (void *record = stock->used; record; record = next_of(record))
            count_free(slab_of(record), 1, &empty);
    }
    slabs->closed = true;
    unlock_and_free(slabs, &empty);
}
