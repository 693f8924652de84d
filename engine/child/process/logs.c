/* Each log has at most one job at a time. What comes meanwhile is collected for the next one. */
#include "engine/child/process/logs.h"

#include <errno.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/text.h"
#include "engine/base/waiter.h"
#include "engine/child/process/log_file.h"

/* What a thread is to do, in this order. */
struct task {
    bool open, look, close;
    struct ph_text bytes; /* written before `look` */
};

struct ph_log {
    struct ph_logs *logs;
    const struct ph_log_calls *calls;
    void *owner; /* NULL: nobody is to be called */
    struct ph_log *next, **link;
    struct task later;
    uint64_t given_bytes; /* by ph_log_write, in all */
    bool busy, full;
    bool late; /* its job takes very long, which was reported */

    /* The thread's while `busy`. */
    struct ph_blocking_job job;
    struct task now;
    struct ph_log_file file;
    int rc; /* of `open` */
};

static void free_log(struct ph_log *log)
{
    ph_log_file_close(&log->file);
    ph_text_fini(&log->now.bytes);
    ph_text_fini(&log->later.bytes);
    ph_free(log->file.path);
    ph_free(log);
}

/* ---- On a thread ----------------------------------------------------------------------------- */

static void run(struct ph_blocking_job *job)
{
    struct ph_log *log = ph_container_of(job, struct ph_log, job);
    const struct task *task = &log->now;
    if (task->open)
        log->rc = ph_log_file_open(&log->file);
    ph_log_file_write(&log->file, task->bytes.data, task->bytes.length);
    if (task->look)
        ph_log_file_look(&log->file);
    if (task->close)
        ph_log_file_close(&log->file);
}

/* The monitor has ended, and does not use the log any more. */
static void lost(struct ph_blocking_job *job)
{
    free_log(ph_container_of(job, struct ph_log, job));
}

/* ---- On the monitor's thread ----------------------------------------------------------------- */

static void go_on(struct ph_log *log)
{
    const struct task *task = &log->later;
    if (log->busy || !(task->open || task->look || task->close || task->bytes.length))
        return;
    log->busy = true;
    log->now = log->later;
    log->later = (struct task){0};
    ph_blocking_begin(log->logs->threads, &log->job);
}

static void leave_list(struct ph_log *log)
{
    struct ph_logs *logs = log->logs;
    *log->link = log->next;
    if (log->next)
        log->next->link = log->link;
    if (!logs->first)
        ph_alarm_cancel(&logs->look);
}

static void count_loss(const struct ph_log *log)
{
    struct ph_logs *logs = log->logs;
    const char *path = log->file.path;
    uint64_t bytes =
        log->given_bytes - atomic_load_explicit(&log->file.settled_bytes, memory_order_relaxed);
    for (size_t i = 0; bytes && i < PH_LOG_LOSSES_MAX; i++) {
        struct ph_log_loss *loss = &logs->losses[i];
        if (!loss->path)
            loss->path = ph_copy_text(path, strlen(path));
        if (strcmp(loss->path, path) == 0) {
            loss->bytes += bytes;
            return;
        }
    }
    logs->other_lost_bytes += bytes;
}

static void tell_failure(struct ph_log *log)
{
    const char *what = log->file.failed;
    log->file.failed = NULL;
    if (what && log->owner)
        log->calls->failed(log->owner, log->file.path, what, log->file.error);
}

static void tell_drained(struct ph_log *log)
{
    if (!log->full || ph_log_is_full(log))
        return;
    log->full = false;
    if (log->owner)
        log->calls->drained(log->owner);
}

/* A call may close the log, but only the job for that, which begins at the end, frees it. */
static void done(struct ph_blocking_job *job)
{
    struct ph_log *log = ph_container_of(job, struct ph_log, job);
    struct task task = log->now;
    log->now = (struct task){0};
    ph_text_fini(&task.bytes);
    tell_failure(log);
    if (task.close) {
        if (log->owner)
            log->calls->closed(log->owner);
        count_loss(log);
        leave_list(log);
        free_log(log);
        return;
    }
    if (task.open && log->owner)
        log->calls->opened(log->owner, log->rc);
    log->busy = log->late = false;
    go_on(log);
    tell_drained(log);
}

/* Operators learn which file a program waits for. */
static void tell_late(struct ph_log *log)
{
    if (!log->busy || log->late || ph_now_ms() - log->job.since_ms < PH_LOG_LOOK_MS)
        return;
    log->late = true;
    if (log->owner)
        log->calls->failed(log->owner, log->file.path, "reach", ETIMEDOUT);
}

void ph_logs_look(struct ph_logs *logs)
{
    for (struct ph_log *log = logs->first; log; log = log->next) {
        tell_late(log);
        log->later.look = !log->later.close;
        go_on(log);
    }
    if (logs->first)
        ph_alarm_set(logs->loop, &logs->look, ph_now_ms() + PH_LOG_LOOK_MS);
}

static void look(struct ph_alarm *alarm)
{
    ph_logs_look(ph_container_of(alarm, struct ph_logs, look));
}

void ph_logs_init(struct ph_logs *logs, struct ph_loop *loop, struct ph_blocking *threads)
{
    *logs = (struct ph_logs){.loop = loop, .threads = threads, .look.ring = look};
}

static uint64_t last_write_ms(const struct ph_logs *logs)
{
    uint64_t last_ms = 0;
    for (const struct ph_log *log = logs->first; log; log = log->next) {
        uint64_t written_ms = atomic_load_explicit(&log->file.written_ms, memory_order_relaxed);
        if (written_ms > last_ms)
            last_ms = written_ms;
    }
    return last_ms;
}

void ph_logs_finish(struct ph_logs *logs, uint64_t quiet_ms, uint64_t until_ms)
{
    for (uint64_t wait_ms = quiet_ms; !ph_blocking_finish(logs->threads, wait_ms);) {
        uint64_t end_ms = last_write_ms(logs) + quiet_ms, now_ms = ph_now_ms();
        if (end_ms > until_ms)
            end_ms = until_ms;
        if (end_ms <= now_ms)
            return;
        wait_ms = end_ms - now_ms;
    }
}

static void put_loss(struct ph_text *losses, uint64_t bytes, const char *path)
{
    if (!losses || !bytes)
        return;
    ph_text_printf(losses, "%llu bytes of output were not written to ", (unsigned long long)bytes);
    if (path)
        ph_text_printf(losses, "log file '%s'", path);
    else
        ph_text_put(losses, "other log files");
    ph_text_append(losses, "", 1);
}

void ph_logs_fini(struct ph_logs *logs, struct ph_text *losses)
{
    for (const struct ph_log *log = logs->first; log; log = log->next)
        count_loss(log);
    for (size_t i = 0; i < PH_LOG_LOSSES_MAX; i++) {
        put_loss(losses, logs->losses[i].bytes, logs->losses[i].path);
        ph_free(logs->losses[i].path);
    }
    put_loss(losses, logs->other_lost_bytes, NULL);
}

struct ph_log *ph_log_open(struct ph_logs *logs, const char *path, uint64_t max, uint64_t keep,
                           const struct ph_log_calls *calls, void *owner)
{
    struct ph_log *log = ph_alloc(sizeof *log);
    log->logs = logs;
    log->calls = calls;
    log->owner = owner;
    log->job = (struct ph_blocking_job){.run = run, .done = done, .lost = lost};
    log->file = (struct ph_log_file){
        .fd = -1, .path = ph_copy_text(path, strlen(path)), .max = max, .keep = keep};
    if (!logs->first)
        ph_alarm_set(logs->loop, &logs->look, ph_now_ms() + PH_LOG_LOOK_MS);
    log->next = logs->first;
    log->link = &logs->first;
    if (log->next)
        log->next->link = &log->next;
    logs->first = log;
    log->later.open = true;
    go_on(log);
    return log;
}

void ph_log_write(struct ph_log *log, const char *bytes, size_t length)
{
    log->given_bytes += length;
    ph_text_append(&log->later.bytes, bytes, length);
    go_on(log);
    log->full |= ph_log_is_full(log);
}

bool ph_log_is_full(const struct ph_log *log)
{
    return log->later.bytes.length > PH_LOG_WAITING_MAX;
}

void ph_log_close(struct ph_log *log)
{
    log->later.close = true;
    log->later.look = false;
    go_on(log);
}

void ph_log_disown(struct ph_log *log)
{
    log->owner = NULL;
}
