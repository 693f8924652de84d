#include "engine/hub/registry.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/table.h"
#include "engine/base/tsan.h"

struct ph_registry {
    struct ph_table table;
    _Atomic bool open; /* a step of the hub is running */
    _Atomic uint64_t stray_writes;
    struct ph_child *retracted; /* children released since the last ph_registry_reclaim */
};

struct ph_registry *ph_registry_create(uint64_t secret)
{
    struct ph_registry *registry = ph_alloc(sizeof *registry);
    ph_table_init(&registry->table, secret, offsetof(struct ph_child, id_length),
                  offsetof(struct ph_child, id));
    return registry;
}

void ph_registry_destroy(struct ph_registry *registry)
{
    if (!registry)
        return;
    struct ph_table_cursor cursor = {0};
    for (struct ph_child *child; (child = ph_table_next_rcu(&registry->table, &cursor));)
        ph_registry_release(registry, child);
    ph_registry_reclaim(registry);
    ph_rcu_barrier();
    ph_table_fini(&registry->table);
    ph_free(registry);
}

void ph_registry_prefetch(const struct ph_registry *registry, const struct ph_ahead *ahead)
{
    ph_table_prefetch_rcu(&registry->table, ahead);
}

struct ph_child *ph_registry_find_rcu(const struct ph_registry *registry, const char *id,
                                      size_t length)
{
    struct ph_child *child = ph_table_find_rcu(&registry->table, id, length);
    return child && !ph_child_is_past(child) ? child : NULL;
}

struct ph_child *ph_registry_find_past_rcu(const struct ph_registry *registry, const char *id,
                                           size_t length)
{
    struct ph_child *child = ph_table_find_rcu(&registry->table, id, length);
    return child && ph_child_is_past(child) ? child : NULL;
}

static void each(const struct ph_registry *registry, bool past,
                 bool (*fn)(void *arg, struct ph_child *), void *arg)
{
    struct ph_table_cursor cursor = {0};
    for (struct ph_child *child; (child = ph_table_next_rcu(&registry->table, &cursor));) {
        if (ph_child_is_past(child) == past && !fn(arg, child))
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

static void note_write(struct ph_registry *registry)
{
    if (!atomic_load_explicit(&registry->open, memory_order_relaxed))
        atomic_fetch_add_explicit(&registry->stray_writes, 1, memory_order_relaxed);
}

int ph_registry_publish(struct ph_registry *registry, struct ph_child *child)
{
    note_write(registry);
    return ph_table_add(&registry->table, child) ? 0 : PH_EEXISTS;
}

void ph_registry_remove(struct ph_registry *registry, struct ph_child *child)
{
    note_write(registry);
    ph_table_remove(&registry->table, child);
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

static void reclaim(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct ph_child *child = ph_container_of(head, struct ph_child, rcu);
    PH_TSAN_ACQUIRE(head);
    while (child) {
        struct ph_child *next = child->next_retracted;
        PH_TSAN_ACQUIRE(child);
        child->kind->fini(child);
        child = next;
    }
    ph_rcu_callback_end();
}

void ph_registry_reclaim(struct ph_registry *registry)
{
    struct ph_child *first = registry->retracted;
    if (!first)
        return;
    registry->retracted = NULL;
    for (struct ph_child *child = first; child; child = child->next_retracted)
        PH_TSAN_RELEASE(child);
    ph_rcu_call(&first->rcu, reclaim);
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
