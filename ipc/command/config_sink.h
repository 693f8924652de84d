/*
 * The output of a run of the configuration: it goes to the program's output, and its errors also to
 * whoever asked for the run. For the thread of the run.
 */
#ifndef PH_IPC_COMMAND_CONFIG_SINK_H
#define PH_IPC_COMMAND_CONFIG_SINK_H

#include <stdbool.h>

#include "ipc/output/row.h"

/* The notes of a run, as they were printed. */
struct ph_config_notes {
    struct ph_text text;
    enum ph_note_kind gravest;
    size_t gravest_at; /* where the first note of that kind begins */
};

struct ph_config_sink {
    struct ph_sink sink;
    struct ph_sink *outer;         /* NULL: errors only go to `notes` */
    struct ph_config_notes *notes; /* gets the errors, too; or NULL */
    bool looks;                    /* the first pass has no results */
    bool quiet;                    /* errors do not go to `outer` */
};

struct ph_config_sink ph_config_sink(struct ph_sink *outer, struct ph_config_notes *notes);

#endif
