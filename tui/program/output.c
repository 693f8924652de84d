#include "tui/program/output.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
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

static int output_note(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_output_sink *output = ph_container_of(sink, struct ph_output_sink, sink);
    struct pollfd ready = {.fd = STDERR_FILENO, .events = POLLOUT};
    int rc = 0;
    if (!output->serves)
        return write_all(STDERR_FILENO, bytes, length);
    /* A pipe that is ready takes PIPE_BUF bytes without waiting. */
    for (size_t at = 0; at < length && rc == 0; at += PIPE_BUF) {
        output->unread = poll(&ready, 1, output->unread ? 0 : PATIENCE_MS) == 0;
        if (output->unread)
            break;
        rc = write_all(STDERR_FILENO, bytes + at, length - at < PIPE_BUF ? length - at : PIPE_BUF);
    }
    return rc;
}

static void say_broken(struct ph_output_sink *output, int rc)
{
    char line[128];
    int length = snprintf(line, sizeof line, "prochub: failed: cannot write standard output: %s\n",
                          strerror(-rc));
    output->broken = true;
    (void)output_note(&output->sink, line, (size_t)length);
}

static int output_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_output_sink *output = ph_container_of(sink, struct ph_output_sink, sink);
    int rc = write_all(STDOUT_FILENO, bytes, length);
    if (rc < 0 && rc != -EPIPE && !output->broken)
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
