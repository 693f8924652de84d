/* What a command asks other nodes about children, to use the answer itself. For the thread of the
 * session, which waits meanwhile. Nothing is printed unless a function says so. */
#ifndef PH_IPC_COMMAND_INQUIRY_H
#define PH_IPC_COMMAND_INQUIRY_H

#include "ipc/command/command_run.h"

enum { PH_INQUIRY_IDS = 1024 }; /* of one question; the longest ones fill a quarter of a frame */

/* The statement `VERB ID…` for another node. */
struct ph_inquiry {
    const struct ph_hub *hub;
    const char *node, *verb;
    const char *const *ids;
    size_t count;
    uint64_t deadline_ms; /* 0: as long as the node is linked */
};

/* Runs it, and appends the rows, tab-separated. */
PH_MUST_CHECK int ph_session_inquire(struct ph_session *, const struct ph_inquiry *,
                                     struct ph_text *rows);
/* Rows have the order of the question. If the next one is about this id, takes it off `*rows`,
 * which may be NULL, and returns its other columns. Else NULL. */
const char *ph_inquiry_take_row(char **rows, const char *id);

/* The names of the other nodes in the view. `names` has room for PH_MEMBERS_MAX. */
size_t ph_session_others(struct ph_session *, const struct ph_hub *, char names[][PH_NAME_MAX + 1]);

/* Is it a node of the first version? Its `logs` takes one id, and it lacks `ended`. */
bool ph_session_node_is_old(const struct ph_hub *, const char *node);

/* The spec in a row of `recall`, with one reference. NULL: it is damaged. */
struct ph_spec *ph_recall_read_spec(const char *hex);

/* Asks the other nodes for the ids that this one does not know (command_recall.c). `*recalled` is
 * for ph_hub_bring_back: NULL without other nodes, else for each id its spec or NULL. A node that
 * gives no answer is named in a note. The only error is PH_ECANCELED. */
PH_MUST_CHECK int ph_session_recall(struct ph_session *, const struct ph_ids *, uint64_t timeout_ms,
                                    struct ph_specs **recalled);

#endif
