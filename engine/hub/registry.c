#include "engine/hub/registry.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/slab.h"
#include "engine/base/table_find.h"
#include "engine/base/tsan.h"

_Static_assert(offsetof(struct ph_child, id) - offsetof(struct ph_child, is_entry) == 2,
               "a key tells a child from an entry");

struct ph_registry {
    struct ph_table table;
    struct ph_slabs *slabs;
    /* Each step writes what follows, so it is kept off the line that all readers need. */
    _Alignas(PH_CACHE_LINE) size_t
        entry_id_at;   /* offset of the id in an entry; 0: none was added */
    _Atomic bool open; /* a step of the hub is running */
    _Atomic uint64_t stray_writes;
    struct ph_child *retracted; /* children released since the last ph_registry_reclaim */
};

static struct ph_entry_end *end_of(const char *key)
{
    return (struct ph_entry_end *)((uintptr_t)key - offsetof(struct ph_entry_end, id));
}

static struct ph_child *child_of(const char *key)
{
    if (!key)
        return NULL;
    if (ph_key_is_entry(key))
        return ph_ref_load(&end_of(key)->published);
    return (struct ph_child *)((uintptr_t)key - offsetof(struct ph_child, id));
}

struct ph_registry *ph_registry_create(uint64_t secret)
{
    struct ph_registry *registry = ph_alloc_lines(sizeof *registry);
    ph_table_init(&registry->table, secret);
    registry->slabs = ph_slabs_create();
    return registry;
}

struct ph_slabs *ph_registry_slabs(const struct ph_registry *registry)
{
    return registry->slabs;
}

const struct ph_table *ph_registry_table(const struct ph_registry *registry)
{
    return &registry->table;
}

void ph_registry_destroy(struct ph_registry *registry)
{
    if (!registry)
        return;
    struct ph_table_cursor cursor = {0};
    for (const char *key; (key = ph_table_next_rcu(&registry->table, &cursor));)
        if (child_of(key))
            ph_registry_release(registry, child_of(key));
    ph_registry_reclaim(registry);
    ph_rcu_barrier();
    ph_table_fini(&registry->table);
    ph_slabs_close(registry->slabs);
    ph_free(registry);
}

void ph_registry_prefetch(const struct ph_registry *registry, struct ph_ahead *ahead)
{
    const char **keys = ahead->likely;
    const size_t child_id_at = offsetof(struct ph_child, id);
    ph_table_prefetch_rcu(&registry->table, ahead, 0);
    for (size_t i = 0; i < ahead->count; i++)
        ph_table_prefetch_record(keys[i],
                                 registry->entry_id_at ? registry->entry_id_at : child_id_at);
    for (size_t i = 0; registry->entry_id_at && i < ahead->count; i++) {
        const struct ph_child *child = child_of(keys[i]);
        if (child)
            ph_table_prefetch_record(child->id, child_id_at);
    }
}

static struct ph_child *unless_past(struct ph_child *child)
{
    return child && !ph_child_is_past(child) ? child : NULL;
}

static __attribute__((noinline)) struct ph_child *search(const struct ph_registry *registry,
                                                         const char *id, size_t length)
{
    return unless_past(child_of(ph_table_find_rcu(&registry->table, id, length)));
}

static __attribute__((flatten, noinline)) struct ph_child *
find_longer(const struct ph_registry *registry, const char *id, size_t length)
{
    if (length <= 8 || length > 16)
        return search(registry, id, length);
    const char *key = ph_table_try_rcu(&registry->table, id, length, 8);
    return key ? unless_past(child_of(key)) : search(registry, id, length);
}

/* Each range of lengths has a function of its own, which then needs no stack. */
__attribute__((flatten)) struct ph_child *ph_registry_find_rcu(const struct ph_registry *registry,
                                                               const char *id, size_t length)
{
    if (length < 4 || length > 8)
        return find_longer(registry, id, length);
    const char *key = ph_table_try_rcu(&registry->table, id, length, 4);
    return key ? unless_past(child_of(key)) : search(registry, id, length);
}

struct ph_child *ph_registry_find_past_rcu(const struct ph_registry *registry, const char *id,
                                           size_t length)
{
    struct ph_child *child = child_of(ph_table_find_rcu(&registry->table, id, length));
    return child && ph_child_is_past(child) ? child : NULL;
}

static void each(const struct ph_registry *registry, bool past,
                 bool (*fn)(void *arg, struct ph_child *), void *arg)
{
    struct ph_table_cursor cursor = {0};
    for (const char *key; (key = ph_table_next_rcu(&registry->table, &cursor));) {
        struct ph_child *child = child_of(key);
        if (child && ph_child_is_past(child) == past && !fn(arg, child))
            return;
    }
}

void ph_registry_each_rcu(const struct ph_registry *registry,
                          bool (*fn)(void *arg, struct ph_child *), void *arg)
{
    each(registry, false, fn, arg);
}

void ph_registry_each_past_rcu(const struct ph_registry *registry,
                               bool (*fn)(void *arg, struct ph_child *), void *arg)
{
    each(registry, true, fn, arg);
}

struct visit {
    bool (*fn)(void *arg, struct ph_child *);
    void *arg;
};

static bool visit_child(void *arg, char *key)
{
    const struct visit *visit = arg;
    struct ph_child *child = child_of(key);
    return !child || ph_child_is_past(child) || visit->fn(visit->arg, child);
}

bool ph_registry_each_part(const struct ph_registry *registry, uint64_t *position,
                           bool (*fn)(void *arg, struct ph_child *), void *arg)
{
    return ph_table_each_part(&registry->table, position, visit_child, &(struct visit){fn, arg});
}

static void note_write(struct ph_registry *registry)
{
    if (!atomic_load_explicit(&registry->open, memory_order_relaxed))
        atomic_fetch_add_explicit(&registry->stray_writes, 1, memory_order_relaxed);
}

static struct ph_table_place place_of(const struct ph_registry *registry,
                                      const struct ph_child *child)
{
    if (!child->entry)
        return ph_table_seek(&registry->table, child->id, child->id_length);
    return (struct ph_table_place){.key = (char *)ph_child_entry(child) + registry->entry_id_at};
}

/* Publishes `next` at that place, if `old` is published there. One of them is NULL. */
static bool exchange(struct ph_registry *registry, struct ph_table_place place,
                     const struct ph_child *old, struct ph_child *next)
{
    note_write(registry);
    if (child_of(place.key) != old)
        return false;
    if (place.key && ph_key_is_entry(place.key))
        ph_ref_publish(&end_of(place.key)->published, next);
    else
        ph_table_put(&registry->table, place, next ? next->id : NULL);
    return true;
}

struct ph_child *ph_registry_find_at(struct ph_table_place place)
{
    return unless_past(child_of(place.key));
}

int ph_registry_publish_at(struct ph_registry *registry, struct ph_table_place place,
                           struct ph_child *child)
{
    return exchange(registry, place, NULL, child) ? 0 : PH_EEXISTS;
}

int ph_registry_publish(struct ph_registry *registry, struct ph_child *child)
{
    return ph_registry_publish_at(registry, place_of(registry, child), child);
}

void ph_registry_remove(struct ph_registry *registry, struct ph_child *child)
{
    bool was_published = exchange(registry, place_of(registry, child), child, NULL);
    ph_assert(was_published);
}

void ph_registry_add_entry(struct ph_registry *registry, struct ph_table_place place,
                           const struct ph_entry *entry, char *key)
{
    registry->entry_id_at = (size_t)(key - (const char *)entry);
    atomic_init(&end_of(key)->published, ph_ref_of(child_of(place.key)));
    ph_table_put(&registry->table, place, key);
}

void ph_registry_remove_entry(struct ph_registry *registry, const char *key)
{
    struct ph_child *child = child_of(key);
    struct ph_table_place place = ph_table_seek(&registry->table, key, end_of(key)->id_length);
    ph_table_put(&registry->table, place, child ? child->id : NULL);
}

void ph_registry_release(struct ph_registry *registry, struct ph_child *child)
{
    child->next_retracted = registry->retracted;
    registry->retracted = child;
}

void ph_registry_retract(struct ph_registry *registry, struct ph_child *child)
{
    ph_registry_remove(registry, child);
    ph_registry_release(registry, child);
}

/* The children that wait for one grace period. */
struct retracted {
    struct rcu_head rcu;
    struct ph_child *first;
};

static void reclaim(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct retracted *retracted = ph_container_of(head, struct retracted, rcu);
    struct ph_slab_batch batch;
    PH_TSAN_ACQUIRE(head);
    ph_slab_batch_begin(&batch);
    for (struct ph_child *child = retracted->first, *next; child; child = next) {
        next = child->next_retracted;
        ph_prefetch_to_write(next);
        ph_child_kind(child)->fini(child);
    }
    ph_slab_free(retracted);
    ph_slab_batch_end(&batch);
    ph_rcu_callback_end();
}

void ph_registry_reclaim(struct ph_registry *registry)
{
    if (!registry->retracted)
        return;
    struct retracted *retracted = ph_slab_alloc(registry->slabs, sizeof *retracted);
    retracted->first = registry->retracted;
    registry->retracted = NULL;
    ph_rcu_call(&retracted->rcu, reclaim);
}

void ph_registry_open(struct ph_registry *registry)
{
    atomic_store_explicit(&registry->open, true, memory_order_relaxed);
}

void ph_registry_close(struct ph_registry *registry)
{
    atomic_store_explicit(&registry->open, false, memory_order_relaxed);
}

uint64_t ph_registry_stray_writes(const struct ph_registry *registry)
{
    return atomic_load_explicit(&((struct ph_registry *)(uintptr_t)registry)->stray_writes,
                                memory_order_relaxed);
}
