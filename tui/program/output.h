/*
 * The program's sink: standard output and standard error, without a buffer of its own.
 *
 * When nobody reads any more, the program ends quietly; why else nothing can be written is said
 * once. A node goes on in both cases, without what its configuration prints.
 */
#ifndef PH_TUI_PROGRAM_OUTPUT_H
#define PH_TUI_PROGRAM_OUTPUT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/types.h>

#include "ipc/output/row.h"

struct ph_output_sink {
    struct ph_sink sink;
    bool broken;          /* it was said */
    bool serves;          /* a node has to hear its signals, so it drops notes that nobody reads */
    bool unread;          /* the last one was dropped, so the next one does not wait */
    bool scripted;        /* a node runs its -e, whose output waits for the reader … */
    atomic_bool canceled; /* … until any thread sets this; relaxed, since it publishes nothing */
    /* The exit code for the signal that ends the program, or 0. Set by any thread before it cancels
     * the run, which orders it. */
    atomic_int signal_code;
};

void ph_output_init(struct ph_output_sink *);

/* Writes what a standard descriptor takes without waiting, at most PIPE_BUF bytes. Returns their
 * number, or -errno: -EAGAIN if it is full. For any thread. */
ssize_t ph_output_now(int fd, const char *bytes, size_t length);

/* Reads all of a file (NULL or "-": standard input), up to the size that a script may have. */
struct ph_error;
int ph_input_read(const char *path, struct ph_text *text, struct ph_error *error);

#endif
