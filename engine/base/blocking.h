/*
 * Blocking jobs of an event loop: work on files that may take long, and for ever on a mount that
 * does not answer.
 *
 * A job runs on a thread of the pool. Afterwards `done` is called on the loop's thread. One thread
 * runs the jobs in turn. If one of them hangs and others have waited for PH_BLOCKING_SLOW_MS, the
 * pool doubles its threads, up to PH_BLOCKING_THREADS, so that jobs that hang only hold up
 * themselves. Threads without work end after some seconds.
 *
 * A thread that hangs may outlive the pool. So `run` uses nothing but its job, and `lost` frees a
 * job that comes to its end after the pool was closed.
 */
#ifndef PH_ENGINE_BASE_BLOCKING_H
#define PH_ENGINE_BASE_BLOCKING_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/loop.h"
#include "engine/prochub.h"

enum { PH_BLOCKING_THREADS = 256, PH_BLOCKING_SLOW_MS = 100 };

struct ph_blocking;

struct ph_blocking_job {
    struct ph_blocking_job *next;
    void (*run)(struct ph_blocking_job *);  /* on a thread of the pool */
    void (*done)(struct ph_blocking_job *); /* on the loop's thread; may free the job */
    void (*lost)(struct ph_blocking_job *); /* instead of `done`, on any thread: frees the job */
    uint64_t since_ms;
};

/* No thread is started yet. All functions are for the loop's thread. */
PH_MUST_CHECK int ph_blocking_create(struct ph_loop *, struct ph_blocking **);
/* Starts a job. Its memory belongs to the pool until `done`. */
void ph_blocking_begin(struct ph_blocking *, struct ph_blocking_job *);
/* Turns the loop until no job is left, or until `most_ms` have passed and the alarms of that time
 * have rung. Returns whether no job is left. */
bool ph_blocking_finish(struct ph_blocking *, uint64_t most_ms);
/* Frees the pool. Jobs that have not run never do; those that hang are left to their threads. */
void ph_blocking_close(struct ph_blocking *);

#endif
