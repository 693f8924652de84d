/*
 * Gathers what each node of a hub knows only of itself, for commands that show the whole hub.
 *
 * Such a command has a *part*: a function that writes this node's share as rows of fields
 * (fields.h). The asking node sends the statement to the others, where the same command prints
 * only its part. A node that does not answer is named beside the result, which is shown without it.
 * Only for the thread of the session.
 */
#ifndef PH_IPC_COMMAND_GATHER_H
#define PH_IPC_COMMAND_GATHER_H

#include "engine/base/fields.h"
#include "ipc/command/gap.h"
#include "ipc/command/session.h"

enum { PH_GATHER_FIELDS = 12, PH_GATHER_BYTES_MAX = 256 * 1024 * 1024 };

/* The value of `at=` if it is not given. */
#define PH_PRESENT INT64_MAX

/* Writes the share of this node at the time `at_ms`. Prints its own errors. */
typedef int ph_part_fn(struct ph_session *, const struct ph_args *, int64_t at_ms,
                       struct ph_text *out);

struct ph_gather_row {
    const char *node;                     /* the node that wrote it */
    const char *fields[PH_GATHER_FIELDS]; /* those that it did not write are "" */
};

struct ph_gather {
    int64_t at_ms;              /* `at=` on the wall clock */
    int64_t from_ms;            /* earlier rows are not asked for; set by ph_gather_latest */
    struct ph_gather_row *rows; /* those of one node stand together, in its order */
    size_t count, capacity;
    struct ph_gather_answer *answers;
    struct ph_text missing; /* names of the nodes that did not answer: "n2, n3" */
};

/* Reads `at=` if it is given, or prints why it cannot. */
PH_MUST_CHECK int ph_gather_read_at(struct ph_session *, const struct ph_args *, int64_t *at_ms);

/* Prints the result of a command from the parts of all nodes. */
typedef int ph_whole_fn(struct ph_session *, const struct ph_args *, struct ph_gather *);

/* Runs a command that consists of these two functions, on the asking or on an asked node. */
PH_MUST_CHECK int ph_gather_run(struct ph_session *, const struct ph_args *, ph_part_fn *,
                                ph_whole_fn *);

/* Names the nodes that did not answer, and then does ph_rows_finish. */
PH_MUST_CHECK int ph_gather_finish(struct ph_session *, const struct ph_gather *, struct ph_rows *);

/* Is it a node of the hub that was asked in vain, or that is down? */
bool ph_gather_lacks(struct ph_session *, const struct ph_gather *, const char *node);

/* A field as a number that is not negative; 0 if it is none. */
int64_t ph_gather_number(const struct ph_gather_row *, size_t field);

/* Sorts the rows by their first two fields, a time and a sequence number. Returns the index from
 * which on the latest `limit` stand. */
size_t ph_gather_latest(struct ph_gather *, uint64_t limit);

/* Ends a part that lacks rows. */
void ph_gather_put_gap(struct ph_text *out, struct ph_gap);

/* How many rows the parts lack, of those gaps that reach into the time that is asked for. */
uint64_t ph_gather_lost(const struct ph_gather *);

#endif
