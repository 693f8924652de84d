/* What an answer lacks because a node keeps or gives only so much, and how a command says that. */
#ifndef PH_IPC_COMMAND_GAP_H
#define PH_IPC_COMMAND_GAP_H

#include "ipc/command/command_run.h"

struct ph_gap {
    uint64_t lost;    /* number of rows; 0: there is no gap */
    int64_t until_ms; /* on the wall clock; none of them is later */
};

#define PH_GAP_EVENTS "events are no longer kept"

/* The records that the history has dropped. */
struct ph_gap ph_gap_of_history(const struct ph_hub *);

/* Unless `lost` is 0, prints the note "LOST WHAT". It is no row in the JSON forms either, because
 * scripts and earlier consoles would take that for an event. */
void ph_gap_note(struct ph_session *, uint64_t lost, const char *what);

#endif
