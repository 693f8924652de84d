#include "tui/program/output.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/waiter.h"
#include "ipc/language/script.h"

enum { READ_BYTES = 64 * 1024, PATIENCE_MS = 1000 };

/* Writes all of it, also to a descriptor that somebody made non-blocking. */
static int write_all(int fd, const char *bytes, size_t length)
{
    while (length) {
        ssize_t written = write(fd, bytes, length);
        if (written < 0 && errno == EAGAIN) {
            struct pollfd ready = {.fd = fd, .events = POLLOUT};
            poll(&ready, 1, -1);
            continue;
        }
        if (written < 0 && errno == EINTR)
            continue;
        if (written < 0)
            return -errno;
        bytes += written;
        length -= (size_t)written;
    }
    return 0;
}

/* Opens a pipe or terminal again, since others share the flags of its descriptor and must not get
 * O_NONBLOCK. -1: it is neither, or belongs to another user. */
static int open_privately(int fd, mode_t mode)
{
    enum { FLAGS = O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC };
    char path[32];
    unsigned number;
    /* The master side of a pseudo-terminal cannot be opened again: that would make a new one. */
    bool terminal = S_ISCHR(mode) && isatty(fd) && ioctl(fd, TIOCGPTN, &number) < 0;
    if (!terminal && !S_ISFIFO(mode))
        return -1;
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    int own = open(path, FLAGS);
    /* After su the terminal is another user's, but still the controlling one. */
    return own < 0 && terminal && tcgetpgrp(fd) >= 0 ? open("/dev/tty", FLAGS) : own;
}

/* POLLOUT alone is not enough: a terminal may have room for one byte, and another writer may fill a
 * pipe first. */
ssize_t ph_output_now(int fd, const char *bytes, size_t length)
{
    struct pollfd ready = {.fd = fd, .events = POLLOUT};
    struct stat file;
    if (poll(&ready, 1, 0) != 1)
        return -EAGAIN;
    if (fstat(fd, &file) < 0)
        return -errno;
    length = length < PIPE_BUF ? length : PIPE_BUF;
    int own = open_privately(fd, file.st_mode);
    ssize_t written = S_ISSOCK(file.st_mode) ? send(fd, bytes, length, MSG_DONTWAIT | MSG_NOSIGNAL)
                                             : write(own < 0 ? fd : own, bytes, length);
    if (written < 0)
        written = -errno;
    if (own >= 0)
        close(own);
    return written;
}

/* Writes all of it, unless the reader pauses for `patience_ms`: then -EAGAIN. `done` counts the
 * bytes that are written. */
static int write_within(int fd, const char *bytes, size_t length, int patience_ms, size_t *done)
{
    struct pollfd ready = {.fd = fd, .events = POLLOUT};
    uint64_t until_ms = ph_now_ms() + (uint64_t)patience_ms;
    while (*done < length) {
        ssize_t written = ph_output_now(fd, bytes + *done, length - *done);
        if (written > 0) {
            *done += (size_t)written;
            until_ms = ph_now_ms() + (uint64_t)patience_ms;
        } else if (written < 0 && written != -EAGAIN && written != -EINTR) {
            return (int)written;
        } else if (ph_now_ms() >= until_ms || poll(&ready, 1, patience_ms) == 0) {
            return -EAGAIN;
        }
    }
    return 0;
}

static int write_note(struct ph_output_sink *output, const char *bytes, size_t length)
{
    size_t done = 0;
    if (!output->serves)
        return write_all(STDERR_FILENO, bytes, length);
    int rc = write_within(STDERR_FILENO, bytes, length, output->unread ? 0 : PATIENCE_MS, &done);
    output->unread = rc == -EAGAIN;
    return output->unread ? 0 : rc;
}

static int output_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes,
                       size_t length)
{
    (void)kind;
    struct ph_output_sink *output = ph_container_of(sink, struct ph_output_sink, sink);
    struct ph_text amended = PH_TEXT_INIT;
    int code = atomic_load_explicit(&output->signal_code, memory_order_relaxed);
    int rc = code && ph_error_amend_exit(bytes, length, code, &amended)
                 ? write_note(output, amended.data, amended.length)
                 : write_note(output, bytes, length);
    ph_text_fini(&amended);
    return rc;
}

static void say_broken(struct ph_output_sink *output, int rc)
{
    char line[128];
    int length = snprintf(line, sizeof line, "prochub: failed: cannot write standard output: %s\n",
                          strerror(-rc));
    output->broken = true;
    (void)output->sink.note(&output->sink, PH_NOTE_ERROR, line, (size_t)length);
}

/* A line of the configuration has done its work, whether or not anybody sees its output. */
static void write_or_drop(struct ph_output_sink *output, const char *bytes, size_t length)
{
    char line[160];
    size_t done = 0;
    int rc = write_within(STDOUT_FILENO, bytes, length, output->broken ? 0 : PATIENCE_MS, &done);
    if (rc < 0 && !output->broken) {
        snprintf(line, sizeof line,
                 "prochub: what the configuration prints is dropped: standard output: %s\n",
                 rc == -EAGAIN ? "nobody reads it" : strerror(-rc));
        (void)output->sink.note(&output->sink, PH_NOTE_WARNING, line, strlen(line));
    }
    if (length)
        output->broken = rc < 0;
}

static int write_until_canceled(struct ph_output_sink *output, const char *bytes, size_t length)
{
    size_t done = 0;
    int rc;
    while ((rc = write_within(STDOUT_FILENO, bytes, length, PATIENCE_MS, &done)) == -EAGAIN)
        if (atomic_load_explicit(&output->canceled, memory_order_relaxed))
            return PH_ECANCELED;
    return rc;
}

static int output_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_output_sink *output = ph_container_of(sink, struct ph_output_sink, sink);
    if (output->serves && !output->scripted) {
        write_or_drop(output, bytes, length);
        return 0;
    }
    int rc = output->serves ? write_until_canceled(output, bytes, length)
                            : write_all(STDOUT_FILENO, bytes, length);
    if (rc < 0 && rc != -EPIPE && rc != PH_ECANCELED && !output->broken)
        say_broken(output, rc);
    return rc;
}

void ph_output_init(struct ph_output_sink *output)
{
    const char *no_color = getenv("NO_COLOR"), *type = getenv("TERM");
    bool terminal = isatty(STDOUT_FILENO);
    bool colours = terminal && type && strcmp(type, "dumb") != 0 && !(no_color && *no_color);
    *output = (struct ph_output_sink){
        .sink = {
            .data = output_data, .note = output_note, .terminal = terminal, .colours = colours}};
}

static int read_all(int fd, const char *name, struct ph_text *text, struct ph_error *error)
{
    char piece[READ_BYTES];
    for (;;) {
        ssize_t got = read(fd, piece, sizeof piece);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0) {
            int rc = -errno;
            return ph_error_set(error, rc, "cannot read %s: %s", name, strerror(-rc));
        }
        if (got == 0)
            return 0;
        ph_text_append(text, piece, (size_t)got);
        if (text->length > PH_SCRIPT_BYTES_MAX)
            return ph_error_set(error, PH_EUSAGE, "%s: longer than the limit of %d MiB", name,
                                PH_SCRIPT_BYTES_MAX / 1024 / 1024);
    }
}

int ph_input_read(const char *path, struct ph_text *text, struct ph_error *error)
{
    if (!path || strcmp(path, "-") == 0)
        return read_all(STDIN_FILENO, "standard input", text, error);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        int rc = errno == ENOENT ? PH_ENOTFOUND : -errno;
        return ph_error_set(error, rc, "cannot open %s: %s", path, strerror(errno));
    }
    int rc = read_all(fd, path, text, error);
    close(fd);
    return rc;
}
