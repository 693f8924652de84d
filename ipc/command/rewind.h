/*
 * A hub at a moment of the past, worked out from the histories of its nodes.
 *
 * Each node turns its records into *clues*: "at this time the child was in that state on that
 * node". The latest clue before the moment decides. If there is none, because the history is too
 * short or was lost with its node, the first clue after the moment does: a child that was taken
 * over from n3 had been on n3. Nodes have clues, too. Nothing is stored for this, so it costs
 * nothing until it is asked for. The clocks of the nodes are taken to agree. For one thread.
 */
#ifndef PH_IPC_COMMAND_REWIND_H
#define PH_IPC_COMMAND_REWIND_H

#include "ipc/command/gather.h"

/* A child or node at that moment. Its texts are borrowed from the gathered rows. */
struct ph_was {
    const char *name, *state;
    const char *node;   /* where a child was */
    const char *reason; /* how it came to that; "": nothing is known */
    int64_t since_ms;   /* 0: not known */
};

struct ph_rewind {
    struct ph_was *children, *nodes; /* each sorted by name */
    size_t child_count, node_count;
    int64_t *began_ms;        /* for each node the start of its present history */
    struct ph_text forgotten; /* names of the nodes that were up, and tell nothing of that time */
    int64_t at_ms;
    int64_t reach_ms; /* from this time on no node that answered has dropped a record */
};

/* Writes the clues of this node. */
ph_part_fn ph_rewind_part;

/* Draws the conclusions from the clues of all nodes, which it sorts. Prints a note if records of
 * the time after the moment are missing. */
void ph_rewind_init(struct ph_rewind *, struct ph_session *, struct ph_gather *);
void ph_rewind_fini(struct ph_rewind *);

#endif
