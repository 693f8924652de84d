/* One shelf for each size. The lock is never held while memory is allocated. See supply.h. */
#include "engine/base/supply.h"

#include <pthread.h>
#include <stdatomic.h>

#include "engine/base/alloc.h"

struct shelf {
    size_t alignment, bytes; /* 0: not used yet */
    size_t taken;            /* so far */
    size_t demand;           /* taken since the last refill */
    size_t count;
    void *blocks[PH_SUPPLY_BLOCKS];
};

static struct {
    pthread_mutex_t lock;
    struct shelf shelves[PH_SUPPLY_SIZES];
    /* Relaxed: they only decide when a refill runs. */
    atomic_bool low, claimed;
} supply = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void *create_block(size_t alignment, size_t bytes)
{
    void *block = ph_alloc_aligned(alignment, bytes);
    ph_prefault(block, bytes);
    return block;
}

/* NULL: all shelves have other sizes. */
static struct shelf *shelf_for(size_t alignment, size_t bytes)
{
    for (struct shelf *shelf = supply.shelves; shelf < supply.shelves + PH_SUPPLY_SIZES; shelf++) {
        if (!shelf->bytes)
            *shelf = (struct shelf){.alignment = alignment, .bytes = bytes};
        if (shelf->alignment == alignment && shelf->bytes == bytes)
            return shelf;
    }
    return NULL;
}

void *ph_supply_take(size_t alignment, size_t bytes)
{
    pthread_mutex_lock(&supply.lock);
    struct shelf *shelf = shelf_for(alignment, bytes);
    void *block = shelf && shelf->count ? shelf->blocks[--shelf->count] : NULL;
    if (shelf && ++shelf->taken > PH_SUPPLY_AFTER) {
        shelf->demand++;
        atomic_store_explicit(&supply.low, true, memory_order_relaxed);
    }
    pthread_mutex_unlock(&supply.lock);
    return block ? block : create_block(alignment, bytes);
}

bool ph_supply_claim_refill(void)
{
    return atomic_load_explicit(&supply.low, memory_order_relaxed) &&
           !atomic_exchange_explicit(&supply.claimed, true, memory_order_relaxed);
}

/* Up to twice the last demand: the next run takes its share while the refill after it is still to
 * come. Only one refill runs at a time, so the room stays while the lock is released. */
static void refill_shelf(struct shelf *shelf)
{
    size_t wanted = 2 * shelf->demand < PH_SUPPLY_BLOCKS ? 2 * shelf->demand : PH_SUPPLY_BLOCKS;
    size_t alignment = shelf->alignment, bytes = shelf->bytes;
    shelf->demand = 0;
    for (size_t made = shelf->count; made < wanted; made++) {
        pthread_mutex_unlock(&supply.lock);
        void *block = create_block(alignment, bytes);
        pthread_mutex_lock(&supply.lock);
        shelf->blocks[shelf->count++] = block;
    }
}

void ph_supply_refill(void)
{
    pthread_mutex_lock(&supply.lock);
    atomic_store_explicit(&supply.low, false, memory_order_relaxed);
    for (size_t i = 0; i < PH_SUPPLY_SIZES; i++)
        refill_shelf(&supply.shelves[i]);
    atomic_store_explicit(&supply.claimed, false, memory_order_relaxed);
    pthread_mutex_unlock(&supply.lock);
}

size_t ph_supply_count(size_t bytes)
{
    size_t count = 0;
    pthread_mutex_lock(&supply.lock);
    for (size_t i = 0; i < PH_SUPPLY_SIZES; i++)
        count += supply.shelves[i].bytes == bytes ? supply.shelves[i].count : 0;
    pthread_mutex_unlock(&supply.lock);
    return count;
}
