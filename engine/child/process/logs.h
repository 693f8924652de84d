/*
 * The log files of a monitor's processes, written on threads of their own (blocking.h), so that a
 * disk or a mount that does not answer only holds up the processes that log to it.
 *
 * Output waits in memory until the thread has written it. If more than PH_LOG_WAITING_MAX bytes
 * wait, the log is full: the owner should read no more output of its process until `drained`. Every
 * PH_LOG_LOOK_MS, and at once on SIGHUP, files that were moved or removed are opened again.
 *
 * Monitor's thread only, also for the calls. A call may use any function below.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_LOGS_H
#define PH_ENGINE_CHILD_PROCESS_LOGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/blocking.h"
#include "engine/base/loop.h"
#include "engine/base/text.h"

enum { PH_LOG_LOOK_MS = 2000, PH_LOG_WAITING_MAX = 1024 * 1024, PH_LOG_LOSSES_MAX = 16 };

struct ph_log;

struct ph_log_calls {
    void (*opened)(void *owner, int rc); /* answers ph_log_open: 0 or -errno */
    void (*failed)(void *owner, const char *path, const char *what, int error);
    void (*drained)(void *owner); /* the log is not full any more */
    void (*closed)(void *owner);  /* answers ph_log_close; the log is gone */
};

/* Output that a file has not got. */
struct ph_log_loss {
    char *path;
    uint64_t bytes;
};

struct ph_logs {
    struct ph_loop *loop;
    struct ph_blocking *threads;
    struct ph_log *first;
    struct ph_alarm look;
    struct ph_log_loss losses[PH_LOG_LOSSES_MAX]; /* of logs that were closed */
    uint64_t other_lost_bytes;                    /* of files that found no place there */
};

void ph_logs_init(struct ph_logs *, struct ph_loop *, struct ph_blocking *threads);
/* Checks all log files now. */
void ph_logs_look(struct ph_logs *);
/* Turns the loop until the threads have no work left, for `quiet_ms` at most. Each write renews
 * that time, but not beyond `until_ms`. */
void ph_logs_finish(struct ph_logs *, uint64_t quiet_ms, uint64_t until_ms);
/* Gives up what is not written yet. Appends a sentence and a NUL to `losses`, unless that is NULL,
 * for each file that has ever lost output. */
void ph_logs_fini(struct ph_logs *, struct ph_text *losses);

/* Opens or creates the file at `path`, which is copied. It is rotated at `max` bytes (0: never),
 * and `keep` old files remain. Also a log that could not be opened is closed by its owner. */
struct ph_log *ph_log_open(struct ph_logs *, const char *path, uint64_t max, uint64_t keep,
                           const struct ph_log_calls *, void *owner);
void ph_log_write(struct ph_log *, const char *bytes, size_t length);
bool ph_log_is_full(const struct ph_log *);
/* Closes the file when everything is written. */
void ph_log_close(struct ph_log *);
/* The owner of a log that is being closed is not called any more. */
void ph_log_disown(struct ph_log *);

#endif
