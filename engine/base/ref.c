/* Numbers the slabs of the process. Free numbers are chained through their offsets. See ref.h. */
#include "engine/base/ref.h"

#include <pthread.h>

#include "engine/base/base.h"

uintptr_t ph_ref_offsets[PH_SLABS_MAX];

static struct {
    pthread_mutex_t lock;
    uintptr_t highest, first_free; /* no slab has the number 0 */
} numbers = {.lock = PTHREAD_MUTEX_INITIALIZER};

uintptr_t ph_ref_add_slab(const void *slab)
{
    pthread_mutex_lock(&numbers.lock);
    uintptr_t number = numbers.first_free ? numbers.first_free : ++numbers.highest;
    ph_assert(number < PH_SLABS_MAX);
    uintptr_t offset = (uintptr_t)slab - number * PH_SLAB_ALIGNMENT;
    numbers.first_free = ph_ref_offsets[number];
    ph_ref_offsets[number] = offset;
    pthread_mutex_unlock(&numbers.lock);
    return offset;
}

void ph_ref_remove_slab(const void *slab)
{
    uintptr_t number = ph_ref_of(slab) >> PH_REF_SHIFT;
    pthread_mutex_lock(&numbers.lock);
    ph_ref_offsets[number] = numbers.first_free;
    numbers.first_free = number;
    pthread_mutex_unlock(&numbers.lock);
}
