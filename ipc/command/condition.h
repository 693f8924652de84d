/*
 * Evaluates the conditions of `wait` and `assert`.
 *
 * All fields of one evaluation come from the same status snapshot of the hub. `count(…)` and
 * `child ID FIELD` read the registry or the directory. Some of their fields change without a new
 * snapshot, for example the queue or uptime of a child, all those of a replica, and the sizes of
 * the quorum. `timed` is set if the condition uses such a field: then `wait` also has to evaluate
 * it regularly.
 */
#ifndef PH_IPC_COMMAND_CONDITION_H
#define PH_IPC_COMMAND_CONDITION_H

#include "engine/prochub.h"
#include "ipc/command/subject.h"
#include "ipc/language/expr.h"

/* The fields of conditions. */
extern const struct ph_resolver ph_condition_resolver;

/* The data that ph_condition_resolver reads. */
struct ph_condition {
    struct ph_hub *hub;
    struct ph_status status;
    uint64_t quorum_seen, quorum_needed; /* taken with the snapshot, which lacks them */
    struct ph_subject child;
    struct ph_text text; /* text of the last field of a child */
    bool timed;
};

void ph_condition_init(struct ph_condition *, struct ph_hub *);
void ph_condition_fini(struct ph_condition *);

/* Takes a new snapshot and evaluates the condition. */
bool ph_condition_holds(struct ph_condition *, const struct ph_expr *);

/* Explains the last result with the values that were compared. */
void ph_condition_explain(struct ph_condition *, const struct ph_expr *, struct ph_text *out);

#endif
