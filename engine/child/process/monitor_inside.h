/*
 * The state of the monitor. Only for the files in this folder.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_MONITOR_INSIDE_H
#define PH_ENGINE_CHILD_PROCESS_MONITOR_INSIDE_H

#include <pthread.h>
#include <stdatomic.h>

#include "engine/base/loop.h"
#include "engine/base/queue.h"
#include "engine/child/keeper/keeper_client.h"
#include "engine/child/keeper/program.h"
#include "engine/child/process/logs.h"
#include "engine/child/process/memory_group.h"
#include "engine/child/process/monitor.h"

enum { PH_MONITOR_READ_BYTES = 64 * 1024 };

struct ph_run;

struct ph_monitor {
    /* Immutable after create. */
    struct ph_environ environ;
    uint64_t own_nofile; /* soft limit of descriptors with which this process was started */
    pthread_t thread;

    /* Any thread. */
    struct ph_queue commands;
    int wake_fd;
    atomic_ullong notify_invalid, log_bytes; /* relaxed: figures for operators */

    /* Monitor's thread. */
    struct ph_loop loop;
    struct ph_keeper_client keeper;
    struct ph_blocking *files;   /* threads for work on files, which may hang */
    struct ph_blocking *closers; /* those of foreign_fd.h, which must not use up the former */
    struct ph_logs logs;
    uint64_t logs_until_ms; /* see ph_monitor_await_logs_any */
    struct ph_text *log_losses;
    struct ph_memory_groups groups;
    struct ph_source wake;
    bool stop;
    char *buffer;                 /* PH_MONITOR_READ_BYTES; scratch memory for one handler */
    struct ph_run *finished_runs; /* freed after the turn */
};

/* run.c, on the monitor's thread. */
void ph_run_start(struct ph_run *);
void ph_run_free_finished(struct ph_monitor *);

/* run.c, on the monitor's thread: kills the process tree of a run. `done` is called later. */
void ph_run_kill(struct ph_run *);

/* run.c, any thread: creates a run for ph_run_start. The request is copied. */
struct ph_run *ph_run_create(struct ph_monitor *, const struct ph_run_request *);

#endif
