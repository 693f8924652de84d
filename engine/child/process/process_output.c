#include "engine/child/process/process_output.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/process/monitor_inside.h"

enum {
    DRAIN_READS = 64, /* reads after the end of a process; a pipe cannot contain more */
    LAST_LINES = 8,   /* lines that are searched for the last one with text */
};

/* ---- The file -------------------------------------------------------------------------------- */

void ph_process_log_failed(void *owner, const char *path, const char *what, int error)
{
    ph_process_note(owner, "log_failed", "cannot %s log file '%s': %s", what, path,
                    strerror(error));
}

void ph_process_log_drained(void *owner)
{
    struct ph_process *process = owner;
    for (size_t i = 0; i < PH_LOG_STREAMS; i++)
        ph_loop_resume(&process->monitor->loop, &process->outputs[i].source, EPOLLIN);
}

void ph_process_log_open(struct ph_process *process)
{
    const struct ph_spec *spec = process->spec;
    process->log = ph_log_open(&process->monitor->logs, spec->log, spec->log_max, spec->log_keep,
                               process->log_calls, process);
}

void ph_process_log_leave(struct ph_process *process)
{
    struct ph_log *log = process->log;
    process->log = NULL;
    if (!log)
        return;
    ph_log_disown(log);
    ph_log_close(log);
}

/* Writes output to the file. If the disk is slower than the program, or does not answer, the
 * program has to wait, as at any other full pipe. */
static void log_output(struct ph_process *process, const char *bytes, size_t length)
{
    if (!process->log)
        return;
    bool was_full = ph_log_is_full(process->log);
    if (process->line_cut)
        ph_log_write(process->log, "\n", 1);
    ph_log_write(process->log, bytes, length);
    process->line_cut = false;
    process->in_line = bytes[length - 1] != '\n';
    if (was_full || !ph_log_is_full(process->log))
        return;
    for (size_t i = 0; i < PH_LOG_STREAMS; i++)
        ph_loop_pause(&process->monitor->loop, &process->outputs[i].source);
}

/* ---- The pipes ------------------------------------------------------------------------------- */

static void take_output(struct ph_process *process, bool error, const char *bytes, size_t length)
{
    pthread_mutex_lock(&process->lock);
    ph_logring_write(&process->ring, error, bytes, length, ph_wall_ms());
    pthread_mutex_unlock(&process->lock);
    atomic_fetch_add_explicit(&process->monitor->log_bytes, length, memory_order_relaxed);
    log_output(process, bytes, length);
    ph_waitlist_wake(&process->log_waiters);
}

/* Reads once. Returns false if there is nothing to read or the stream has ended. */
static bool read_output(struct ph_output *output)
{
    struct ph_process *process = output->process;
    char *buffer = process->monitor->buffer;
    ssize_t got = read(output->source.fd, buffer, PH_MONITOR_READ_BYTES);
    if (got > 0) {
        take_output(process, output->error, buffer, (size_t)got);
        return true;
    }
    if (got == 0 || (errno != EAGAIN && errno != EINTR))
        ph_loop_remove(&process->monitor->loop, &output->source);
    return false;
}

static void output_ready(struct ph_source *source, uint32_t events)
{
    (void)events;
    read_output(ph_container_of(source, struct ph_output, source));
}

/* Opens a pipe. The monitor reads `output`; the other end is returned in `*write_fd`. */
static int open_pipe(struct ph_process *process, bool error, int *write_fd)
{
    struct ph_output *output = &process->outputs[error];
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return -errno;
    /* Only the end of the monitor: programs expect blocking descriptors. */
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    output->process = process;
    output->error = error;
    output->source.ready = output_ready;
    int rc = ph_loop_add(&process->monitor->loop, &output->source, ends[0], EPOLLIN);
    if (rc < 0)
        close(ends[1]);
    else
        *write_fd = ends[1];
    return rc;
}

/* Opens a standard input that never ends, for programs that exit at its end. The pipe is open for
 * reading and writing, so it always has a writer. */
static int open_stdin(struct ph_packet *packet)
{
    char path[32];
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return -errno;
    snprintf(path, sizeof path, "/proc/self/fd/%d", ends[0]);
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOCTTY);
    int rc = fd < 0 ? -errno : 0;
    close(ends[0]);
    close(ends[1]);
    if (rc == 0)
        ph_packet_add_fd(packet, PH_KEEPER_STDIN, fd);
    return rc;
}

static int open_pipes(struct ph_process *process, struct ph_packet *packet)
{
    int out = -1, err = -1;
    int rc = process->spec->stdin_open ? open_stdin(packet) : 0;
    if (rc == 0)
        rc = open_pipe(process, false, &out);
    if (rc < 0)
        return rc;
    ph_packet_add_fd(packet, PH_KEEPER_STDOUT, out);
    if (process->spec->stderr_split) {
        rc = open_pipe(process, true, &err);
    } else {
        err = fcntl(out, F_DUPFD_CLOEXEC, 0);
        rc = err < 0 ? -errno : 0;
    }
    if (rc == 0)
        ph_packet_add_fd(packet, PH_KEEPER_STDERR, err);
    return rc;
}

int ph_process_output_open(struct ph_process *process, struct ph_packet *packet,
                           struct ph_exit *failure)
{
    int rc = open_pipes(process, packet);
    if (rc < 0)
        return ph_exec_failure(failure, -rc, "cannot make pipes for '%.100s': %s",
                               process->spec->argv[0], strerror(-rc));
    pthread_mutex_lock(&process->lock);
    ph_logring_set_capacity(&process->ring, process->spec->log_bytes);
    pthread_mutex_unlock(&process->lock);
    return 0;
}

static bool is_same_file(const struct ph_spec *a, const struct ph_spec *b)
{
    return a->log_max == b->log_max && a->log_keep == b->log_keep &&
           (a->log && b->log ? strcmp(a->log, b->log) == 0 : a->log == b->log);
}

void ph_process_output_update(struct ph_process *process, const struct ph_spec *old)
{
    pthread_mutex_lock(&process->lock);
    ph_logring_set_capacity(&process->ring, process->spec->log_bytes);
    pthread_mutex_unlock(&process->lock);
    if (is_same_file(old, process->spec))
        return;
    if (process->log && ph_log_is_full(process->log))
        ph_process_log_drained(process);
    ph_process_log_leave(process);
    if (process->spec->log)
        ph_process_log_open(process);
}

void ph_process_output_close(struct ph_process *process)
{
    for (size_t i = 0; i < PH_LOG_STREAMS; i++) {
        struct ph_output *output = &process->outputs[i];
        for (int reads = 0; output->source.fd >= 0 && reads < DRAIN_READS; reads++) {
            if (!read_output(output))
                break;
        }
        ph_loop_remove(&process->monitor->loop, &output->source);
    }
    if (process->log)
        ph_log_close(process->log);
    process->line_cut = process->in_line;
    pthread_mutex_lock(&process->lock);
    ph_logring_flush(&process->ring, ph_wall_ms());
    pthread_mutex_unlock(&process->lock);
    ph_waitlist_wake(&process->log_waiters);
}

/* ---- Readers --------------------------------------------------------------------------------- */

struct reading {
    char *bytes;
    size_t used;
    uint64_t after, last; /* last seq that was read; newest seq at the beginning */
    bool more;
};

static void hand_out(struct reading *reading, void (*fn)(void *arg, const struct ph_log_line *),
                     void *arg)
{
    for (size_t at = 0; at < reading->used;) {
        const struct ph_logcopy *copy =
            (const struct ph_logcopy *)(const void *)(reading->bytes + at);
        struct ph_log_line line = {
            .seq = copy->seq,
            .wall_ms = copy->wall_ms,
            .error = copy->error,
            .partial = copy->partial,
            .text = (const char *)(copy + 1),
            .length = copy->length,
        };
        reading->after = copy->seq;
        at += ph_logcopy_bytes(copy->length);
        fn(arg, &line);
    }
}

static void copy_out(struct ph_process *process, struct reading *reading, size_t limit)
{
    pthread_mutex_lock(&process->lock);
    if (reading->last == 0)
        reading->last = ph_logring_last(&process->ring);
    reading->used = ph_logring_copy(&process->ring, reading->after, limit, reading->bytes,
                                    PH_PROCESS_COPY_BYTES, &reading->more);
    pthread_mutex_unlock(&process->lock);
}

/* Copies in pieces, so that the monitor waits for one piece at most, and only lines that existed at
 * the beginning, so that a fast program cannot hold the caller. */
uint64_t ph_process_log_any(struct ph_process *process, uint64_t after, size_t limit,
                            void (*fn)(void *arg, const struct ph_log_line *), void *arg)
{
    struct reading reading = {.bytes = ph_alloc(PH_PROCESS_COPY_BYTES), .after = after};
    copy_out(process, &reading, limit);
    hand_out(&reading, fn, arg);
    while (reading.more && reading.after < reading.last) {
        copy_out(process, &reading, 0);
        hand_out(&reading, fn, arg);
    }
    ph_free(reading.bytes);
    return reading.after;
}

uint64_t ph_process_log_dropped_any(struct ph_process *process)
{
    pthread_mutex_lock(&process->lock);
    uint64_t dropped = ph_logring_dropped(&process->ring);
    pthread_mutex_unlock(&process->lock);
    return dropped;
}

struct ph_waitlist *ph_process_log_waiters(struct ph_process *process)
{
    return &process->log_waiters;
}

/* Keeps a line that is not blank, without the blanks at its end. */
static void keep_words(void *arg, const struct ph_log_line *line)
{
    struct ph_text *words = arg;
    size_t length = line->length;
    while (length && strchr(" \t\r", line->text[length - 1]))
        length--;
    if (!length)
        return;
    ph_text_clear(words);
    ph_text_printable(words, line->text, length);
}

void ph_process_last_words(struct ph_process *process, struct ph_exit *exit)
{
    struct ph_text words = PH_TEXT_INIT;
    size_t kept = 0;
    if (exit->text[0])
        return; /* the reason of a kill or a failed start is more important */
    ph_process_log_any(process, process->log_before, LAST_LINES, keep_words, &words);
    while (kept < words.length) {
        size_t bytes = ph_utf8_next(words.data + kept, words.length - kept, NULL);
        if (kept + bytes >= sizeof exit->text)
            break;
        kept += bytes;
    }
    if (kept)
        memcpy(exit->text, words.data, kept);
    exit->text[kept] = '\0';
    ph_text_fini(&words);
}
