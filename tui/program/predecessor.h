/*
 * The node that had this one's control socket or state directory, and is still ending.
 *
 * A new start waits for it before it creates anything. Otherwise children would run twice, and the
 * time in which a node waits for the others would pass unused. For main's thread.
 */
#ifndef PH_TUI_PROGRAM_PREDECESSOR_H
#define PH_TUI_PROGRAM_PREDECESSOR_H

#include "tui/program/state.h"

/* Returns when there is none. False: a signal came first. */
bool ph_predecessor_await(struct ph_program *);

#endif
