/*
 * An asymmetric fence: a light and a heavy one together order memory as two full fences do. For a
 * handshake in which one thread takes part all the time, and the other one rarely. Any thread.
 *
 * The light one costs nothing where the kernel has membarrier(2), which liburcu has found out. The
 * heavy one then interrupts every running thread of the process.
 */
#ifndef PH_ENGINE_BASE_FENCE_H
#define PH_ENGINE_BASE_FENCE_H

#include <linux/membarrier.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/rcu.h"

#ifdef PH_TSAN
#define PH_HAS_MEMBARRIER 0
#else
#define PH_HAS_MEMBARRIER urcu_memb_has_sys_membarrier
#endif

static inline void ph_fence_light(void)
{
    if (__builtin_expect(PH_HAS_MEMBARRIER, 1))
        atomic_signal_fence(memory_order_seq_cst);
    else
        atomic_thread_fence(memory_order_seq_cst);
}

static inline void ph_fence_heavy(void)
{
    atomic_thread_fence(memory_order_seq_cst);
    if (!PH_HAS_MEMBARRIER || syscall(SYS_membarrier, MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0, 0) == 0)
        return;
    long rc = syscall(SYS_membarrier, MEMBARRIER_CMD_GLOBAL, 0, 0); /* kernels before 4.14 */
    ph_assert(rc == 0);
}

#endif
