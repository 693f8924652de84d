/* What the directory removes during a step is collected, and freed together after one RCU grace
 * period. */
#include "engine/base/alloc.h"
#include "engine/base/slab.h"
#include "engine/base/tsan.h"
#include "engine/cluster/directory_inside.h"
#include "engine/spec/spec.h"

enum { GARBAGE_ITEMS = 60 };

/* Removed memory that readers may still use. Freed after one grace period. */
struct garbage {
    struct rcu_head rcu;
    struct garbage *next;
    /* The first of a chain has the directory, and the number of its grace period. */
    struct ph_directory *directory;
    uint32_t grace;
    unsigned count;
    struct {
        void *memory;
        void (*release)(void *memory);
    } items[GARBAGE_ITEMS];
};

/* Garbage with room for an item. That there is any makes the step end with a grace period. */
static struct garbage *open_garbage(struct ph_directory *directory)
{
    struct garbage *garbage = directory->garbage;
    if (!garbage || garbage->count == GARBAGE_ITEMS) {
        garbage = ph_alloc_raw(sizeof *garbage);
        garbage->count = 0;
        garbage->next = directory->garbage;
        directory->garbage = garbage;
    }
    return garbage;
}

void ph_directory_discard(struct ph_directory *directory, void *memory, void (*release)(void *))
{
    if (!memory)
        return;
    struct garbage *garbage = open_garbage(directory);
    garbage->items[garbage->count].memory = memory;
    garbage->items[garbage->count++].release = release;
}

static void collect(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct garbage *garbage = ph_container_of(head, struct garbage, rcu);
    struct ph_slab_batch batch;
    PH_TSAN_ACQUIRE(head);
    /* Release: the readers have left before the hub uses the room of an entry again. */
    atomic_store_explicit(&garbage->directory->graces_over, garbage->grace, memory_order_release);
    ph_slab_batch_begin(&batch);
    while (garbage) {
        struct garbage *next = garbage->next;
        for (unsigned i = 0; i < garbage->count; i++)
            garbage->items[i].release(garbage->items[i].memory);
        ph_free(garbage);
        garbage = next;
    }
    ph_slab_batch_end(&batch);
    ph_rcu_callback_end();
}

void ph_directory_reclaim(struct ph_directory *directory)
{
    struct garbage *garbage = directory->garbage;
    directory->garbage = NULL;
    if (!garbage)
        return;
    garbage->directory = directory;
    garbage->grace = ++directory->graces_begun;
    ph_rcu_call(&garbage->rcu, collect);
}

uint32_t ph_directory_next_grace(struct ph_directory *directory)
{
    open_garbage(directory);
    return directory->graces_begun + 1;
}

static void release_spec(void *memory)
{
    ph_spec_put(memory);
}

void ph_directory_discard_spec(struct ph_directory *directory, struct ph_spec *spec)
{
    ph_directory_discard(directory, spec, release_spec);
}

void ph_directory_trim_more(struct ph_directory *directory, struct ph_entry *entry)
{
    struct ph_more *more = ph_rcu_load(&entry->more);
    struct ph_rare *rare = ph_rcu_load(&more->rare);
    if (rare != &ph_nothing_rare && ph_rare_is_empty(rare)) {
        ph_rcu_publish(&more->rare, ph_rcu_load(&ph_nothing_more.rare));
        ph_directory_discard(directory, rare, ph_slab_free);
    }
    if (ph_more_is_empty(more)) {
        ph_rcu_publish(&entry->more, (struct ph_more *)(uintptr_t)&ph_nothing_more);
        ph_directory_discard(directory, more, ph_slab_free);
    }
}
