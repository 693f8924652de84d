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

/* Unless `lost` is 0, adds a row `gap` in the JSON forms, and else the note "LOST WHAT". Negative:
 * the sink has failed. */
int ph_gap_say(struct ph_session *, struct ph_rows *, uint64_t lost, const char *what);

#endif
