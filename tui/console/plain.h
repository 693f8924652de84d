/*
 * The plain console for screen readers, and for terminals that cannot move their cursor. It reads a
 * line, runs it and prints the output, and announces each alert when it comes and when it is over.
 * It runs on the calling thread, and writes no control sequences. A command that needs consent
 * (consent.h) waits until the operator types `yes`.
 */
#ifndef PH_TUI_CONSOLE_PLAIN_H
#define PH_TUI_CONSOLE_PLAIN_H

#include "tui/console/runner.h"
#include "tui/console/source.h"

/* `event_fd` is that of the runner. `signal_fd` receives SIGINT, SIGTERM, SIGHUP and SIGQUIT. `arg`
 * is for own_children of the options. The source is replaced at a change of the hub. Returns the
 * exit code. */
int ph_plain_run(struct ph_runner *, struct ph_source **, int event_fd, int signal_fd,
                 const struct ph_console_options *, void *arg);

#endif
