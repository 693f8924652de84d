/*
 * The console: a full-screen user interface for a node in this process or behind a control socket.
 *
 * It uses the node only through clients (ipc/command/client.h). It opens four, each for one
 * thread: one waits for a newer status snapshot, one fetches the rows on the screen, one runs what
 * the operator types, and one writes exports. The calling thread becomes the UI thread. It owns the
 * terminal and never waits for a client, so a node that hangs does not block the console.
 *
 * Signals: while the console runs, its UI thread receives SIGWINCH, SIGTERM, SIGINT, SIGHUP,
 * SIGQUIT, SIGTSTP and SIGCONT through a signalfd. All other threads must block them. A SIGHUP that
 * is ignored stays so. No thread may block SIGSEGV, SIGBUS, SIGFPE, SIGILL and SIGABRT: a handler
 * restores the terminal before they end the process.
 */
#ifndef PH_TUI_CONSOLE_CONSOLE_H
#define PH_TUI_CONSOLE_CONSOLE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/error.h"
#include "ipc/command/client.h"

struct ph_console_options {
    bool monochrome; /* also if NO_COLOR is set and not empty, or the terminal has no colours */
    bool ascii;      /* also if the locale is not UTF-8 */
    bool plain;      /* line by line, for screen readers; also with ACCESSIBLE=1 */
    const char *hub; /* that is shown first; NULL: the one that a new client uses */
    unsigned fps;    /* frames per second while data changes: 1..30; 0: the default of 2 */
    bool yes;        /* do not ask before harmful commands, or before leaving */
    /* The number of children that end with this process, because their node is part of it. NULL:
     * the node is another process. Gets the argument of `open_client`. Called by the thread of
     * ph_console_run; must not wait. */
    uint64_t (*own_children)(void *arg);
};

/* Opens a new client. Called on any thread, and again after a connection was lost. Sets `error` on
 * failure. */
typedef int (*ph_console_open)(void *arg, struct ph_client **client, struct ph_error *error);

/* Runs until the operator quits (0), types `exit N` (N), or SIGTERM, SIGINT, SIGHUP or SIGQUIT
 * arrives (128 + its number). Needs a terminal on stdin and stdout. Without one, it prints the
 * reason and returns the exit code of docs/commands.md. If the terminal cannot move its cursor
 * (TERM=dumb), it reads and answers line by line instead. */
int ph_console_run(ph_console_open open_client, void *arg,
                   const struct ph_console_options *options);

#endif
