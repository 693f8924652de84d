/*
 * Compressed references: 32 bits in place of a pointer into a slab (slab.h), for the records that a
 * hub has millions of. The upper bits number the slab, the lower ones count words within it. So a
 * process can have 28 GiB of slabs; beyond that it aborts, as it does without memory.
 *
 * Any thread may use a reference wherever it could use the pointer.
 */
#ifndef PH_ENGINE_BASE_REF_H
#define PH_ENGINE_BASE_REF_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

typedef uint32_t ph_ref; /* 0 is NULL */

/* The neighbours in a doubly linked list, in the room of one pointer. */
struct ph_ref_links {
    ph_ref older, newer;
};

enum {
    PH_REF_WORD = 8,
    PH_REF_SHIFT = 13, /* bits for the words of a slab */
    PH_SLAB_ALIGNMENT = PH_REF_WORD << PH_REF_SHIFT,
    PH_SLABS_MAX = 1 << (32 - PH_REF_SHIFT),
};

/* For each slab, what turns its references into addresses. A slab begins with a copy of it. The
 * offset is stored before anybody has a reference into the slab. */
extern __attribute__((visibility("hidden"))) uintptr_t ph_ref_offsets[PH_SLABS_MAX];

static inline void *ph_deref(ph_ref ref)
{
    return (void *)(ph_ref_offsets[ref >> PH_REF_SHIFT] + (uintptr_t)ref * PH_REF_WORD);
}

/* `at` is NULL, or lies in a record at a multiple of 8. */
static inline ph_ref ph_ref_of(const void *at)
{
    const uintptr_t *slab = (const uintptr_t *)((uintptr_t)at & -(uintptr_t)PH_SLAB_ALIGNMENT);
    return at ? (ph_ref)(((uintptr_t)at - *slab) / PH_REF_WORD) : 0;
}

/* As ph_rcu_load and ph_rcu_publish. */
static inline void *ph_ref_load(const _Atomic ph_ref *ref)
{
    return ph_deref(atomic_load_explicit(ref, memory_order_acquire));
}

/* The same, and faster if it is mostly NULL. */
static inline void *ph_ref_load_rare(const _Atomic ph_ref *ref)
{
    ph_ref loaded = atomic_load_explicit(ref, memory_order_acquire);
    return loaded ? ph_deref(loaded) : NULL;
}

static inline void ph_ref_publish(_Atomic ph_ref *ref, const void *record)
{
    atomic_store_explicit(ref, ph_ref_of(record), memory_order_release);
}

/* For slab.c, any thread: numbers a new slab and returns its offset; gives the number back. */
uintptr_t ph_ref_add_slab(const void *slab);
void ph_ref_remove_slab(const void *slab);

#endif
