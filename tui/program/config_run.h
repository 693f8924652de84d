/*
 * The configuration (-c) in this process: when the node starts, on SIGHUP, and for the commands
 * `reload` and `diff`. ipc/command/configure.h applies it; only main does so, whoever asked for it.
 */
#ifndef PH_TUI_PROGRAM_CONFIG_RUN_H
#define PH_TUI_PROGRAM_CONFIG_RUN_H

#include "ipc/command/configure.h"
#include "tui/program/state.h"

/* Runs the configuration of a node that starts. Returns an exit code if it cannot go on. */
int ph_config_first(struct ph_program *, const struct ph_first_hubs *);

/* Main: applies the configuration again for each request since the last call, and for SIGHUP.
 * Returns whether there was any. */
bool ph_config_serve(struct ph_program *);

/* Main: settles what a run had to leave open. Returns when to call it again; UINT64_MAX: only after
 * the next run. */
uint64_t ph_config_tick(struct ph_program *);

/* `reload` and `diff`, on any thread. Waits until main has done it. */
void ph_config_on_reload(void *program, struct ph_reload *);

#endif
