/*
 * The sink of a command that a caller of the library runs: it drops data, and the last line
 * of errors is kept for a struct ph_error. For one thread.
 */
#ifndef PH_IPC_API_CALLER_SINK_H
#define PH_IPC_API_CALLER_SINK_H

#include "engine/prochub.h"
#include "ipc/output/row.h"

struct ph_caller_sink {
    struct ph_sink sink;
    char line[sizeof(struct ph_error)]; /* the last line of errors, cut */
    size_t length;
    bool ended; /* the line has had its line feed */
};

void ph_caller_sink_init(struct ph_caller_sink *);

/* Returns `code`. If that is a failure, `error` gets the line. */
int ph_caller_sink_result(const struct ph_caller_sink *, int code, struct ph_error *);

#endif
