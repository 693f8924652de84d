/* Creates and frees children, and replaces their specs. A child is one block of memory: the struct,
 * its id, and the part of its kind. */
#include "engine/child/child.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/slab.h"
#include "engine/base/tsan.h"
#include "engine/spec/spec.h"

static size_t aligned(size_t bytes)
{
    return (bytes + 7) & ~(size_t)7;
}

static uint8_t number_of(struct ph_child_host *host, const struct ph_kind *kind)
{
    uint8_t number = 0;
    while (number < PH_KINDS_MAX && host->kinds[number] && host->kinds[number] != kind)
        number++;
    ph_assert(number < PH_KINDS_MAX);
    if (!host->kinds[number])
        host->kinds[number] = kind;
    return number;
}

struct ph_child *ph_child_create(struct ph_child_host *host, const struct ph_kind *kind,
                                 const char *id, size_t length, struct ph_spec *spec)
{
    size_t tail = aligned(offsetof(struct ph_child, id) + length + 1);
    struct ph_child *child = ph_slab_alloc(host->slabs, tail + kind->child_bytes);
    child->host = host;
    child->kind_number = number_of(host, kind);
    child->id_length = (uint8_t)length;
    child->tail_words = (uint8_t)(tail / PH_REF_WORD);
    memcpy(child->id, id, length);
    atomic_init(&child->spec, ph_spec_get(spec));
    kind->init(child);
    return child;
}

void ph_child_free(struct ph_child *child)
{
    ph_spec_put(ph_child_spec_rcu(child));
    struct ph_exit_slot *slot = ph_ref_load(&child->last_exit);
    if (slot) {
        ph_free(ph_rcu_load(&slot->exit));
        ph_slab_free(slot);
    }
    ph_slab_free(child);
}

void ph_child_set_exit(struct ph_child *child, struct ph_exit *exit)
{
    struct ph_exit_slot *slot = ph_ref_load(&child->last_exit);
    if (!slot && !exit)
        return;
    if (!slot) {
        slot = ph_slab_alloc(child->host->slabs, sizeof *slot);
        ph_ref_publish(&child->last_exit, slot);
    }
    ph_rcu_free(atomic_exchange_explicit(&slot->exit, exit, memory_order_acq_rel));
}

struct old_spec {
    struct rcu_head rcu;
    struct ph_spec *spec;
};

static void put_old_spec(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct old_spec *old = ph_container_of(head, struct old_spec, rcu);
    PH_TSAN_ACQUIRE(head);
    ph_spec_put(old->spec);
    ph_free(old);
    ph_rcu_callback_end();
}

void ph_child_replace_spec(struct ph_child *child, struct ph_spec *spec)
{
    struct old_spec *old = ph_alloc(sizeof *old);
    old->spec = atomic_exchange_explicit(&child->spec, spec, memory_order_acq_rel);
    ph_rcu_call(&old->rcu, put_old_spec);
}

void ph_child_update_spec(struct ph_child *child, struct ph_spec *spec)
{
    ph_child_replace_spec(child, spec);
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_UPDATE});
}

/* Field by field, because compilers clear a struct of this size with a slow string instruction. */
void ph_child_figures_rcu(const struct ph_child *child, struct ph_child_info *info)
{
    info->pid = info->handled = info->queue = 0;
    memset(info->reserved, 0, sizeof info->reserved);
    info->state = ph_child_state(child);
    info->instance = atomic_load_explicit(&child->instance, memory_order_relaxed);
    info->epoch = atomic_load_explicit(&child->epoch, memory_order_relaxed);
    info->restarts = atomic_load_explicit(&child->restarts, memory_order_relaxed);
    info->since_ms = atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    ph_child_kind(child)->inspect(child, info);
}

void ph_child_inspect_rcu(const struct ph_child *child, struct ph_child_info *info)
{
    memcpy(info->id, child->id, child->id_length + 1u);
    ph_child_figures_rcu(child, info);
}
