/*
 * Runs the commands that the operator types, one at a time, on a thread with its own client.
 *
 * Output is available as it is produced, so a command that keeps running can be followed. The
 * latest PH_RUNNER_OUTPUT_MAX bytes are kept. Variables (`let`) exist as long as the runner. Only
 * for the UI thread.
 */
#ifndef PH_TUI_CONSOLE_RUNNER_H
#define PH_TUI_CONSOLE_RUNNER_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "tui/console/console.h"

enum { PH_RUNNER_OUTPUT_MAX = 256 * 1024 };

struct ph_runner;

/* `event_fd` is written when there is new output or a result. The runner keeps a duplicate. */
struct ph_runner *ph_runner_create(ph_console_open open_client, void *arg, int event_fd);
/* False: its thread hangs and is left behind, and may still write to the `fd` of its command. */
bool ph_runner_destroy(struct ph_runner *);

/* Runs a command, whose text is copied. No other command may be running. It fails if the runner
 * has no thread and gets none. */
void ph_runner_start(struct ph_runner *, const char *text);
/* The same, but its rows are written to `fd` in that form. `fd` is borrowed until it has ended. */
void ph_runner_start_into(struct ph_runner *, const char *text, int fd, enum ph_form);
void ph_runner_cancel(struct ph_runner *);
/* The next command opens a new client, because the connection was lost. */
void ph_runner_reopen(struct ph_runner *);
/* New clients use that hub, until a command chooses another. */
void ph_runner_use(struct ph_runner *, const char *hub);

struct ph_runner_result {
    bool done; /* the command has ended; reported once */
    int code;  /* its exit code */
    uint64_t took_ms;
    bool exited;               /* the command was `exit`: the console ends with `code` */
    char hub[PH_NAME_MAX + 1]; /* in use now, if the command may have changed that; or "" */
};

/* Appends new output. True: there was some, or the command has ended. */
bool ph_runner_take(struct ph_runner *, struct ph_text *output, struct ph_runner_result *);

#endif
