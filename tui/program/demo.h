/*
 * `prochub --demo`: the node of this process and two more, linked over loopback, with services that
 * write logs, actors that get messages, a crash, locks and moves.
 *
 * All of it is real: a thread runs an ordinary script, over and over. Nothing is written to disk.
 * Main's thread starts and stops it.
 */
#ifndef PH_TUI_PROGRAM_DEMO_H
#define PH_TUI_PROGRAM_DEMO_H

#include "tui/program/state.h"

/* Gives the first node its settings. PH_EUSAGE for options that would mix the demo with real work.
 */
PH_MUST_CHECK int ph_demo_prepare(struct ph_options *, struct ph_error *);

/* Starts the rest once the first node runs. Call ph_demo_stop also after a failure. */
PH_MUST_CHECK int ph_demo_start(struct ph_program *, struct ph_error *);
/* Before the first node ends. Does nothing without a demo. */
void ph_demo_stop(struct ph_program *);

#endif
