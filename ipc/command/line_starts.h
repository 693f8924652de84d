/*
 * The requests that the `start` lines of a configuration make in one run: they are posted without
 * waiting, and their failures are printed at the end, each with the place of its line.
 *
 * A hub does not wait for an id that it does not know. So a line can be held back, to be posted
 * after the later lines that its `after=` names.
 *
 * Only for the thread that runs the configuration. Memory grows with the lines.
 */
#ifndef PH_IPC_COMMAND_LINE_STARTS_H
#define PH_IPC_COMMAND_LINE_STARTS_H

#include <stdbool.h>

#include "ipc/command/session.h"

struct ph_line_hashes {
    uint64_t asked;   /* of the spec */
    uint64_t applied; /* as in the options of the request */
};

/* Begins with all zero but `refused` and `arg`. */
struct ph_line_starts {
    struct ph_line_start *first, *last;
    struct ph_line_start *first_held;
    struct ph_line_start *locked; /* of earlier runs, which a lock has held; the latest first */
    /* Is told the children whose line the hub has not taken, with the hashes of its request. */
    void (*refused)(void *arg, const char *hub, const char *id, struct ph_line_hashes);
    void *arg;
};

/* Requests the children for the session's statement. `early`: its `after=` names a line that is
 * still to come. Takes over `ids`. */
PH_MUST_CHECK int ph_line_starts_add(struct ph_line_starts *, struct ph_session *, struct ph_ids *,
                                     struct ph_spec *, const struct ph_start_options *, bool early);
/* Posts those that are held, each after those that it needs. */
void ph_line_starts_release(struct ph_line_starts *);
/* Releases them, waits a short time for the children to start, prints failures, and returns the
 * first refusal. Requests that take longer continue, and events report their result. */
PH_MUST_CHECK int ph_line_starts_end(struct ph_line_starts *, struct ph_session *);
/* Before a run: lines that a lock has held may have been refused since. */
void ph_line_starts_review_locked(struct ph_line_starts *);
/* The node ends, and its hubs will drop what their locks still hold: those lines count as refused.
 */
void ph_line_starts_drop_locked(struct ph_line_starts *);

#endif
