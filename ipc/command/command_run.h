/*
 * Shared by the files of the commands: the functions that the rows of the table name, and helpers
 * that read arguments and print results. Only command*.c include it.
 */
#ifndef PH_IPC_COMMAND_COMMAND_RUN_H
#define PH_IPC_COMMAND_COMMAND_RUN_H

#include "engine/base/fields.h"
#include "ipc/command/session.h"
#include "ipc/command/target.h"

/* ---- Arguments (command_say.c) ------------------------------------------------------------- */

/* The value of an option; NULL or false if it was not given. */
const char *ph_args_text(const struct ph_args *, const char *option);
const struct ph_word *ph_args_value(const struct ph_args *, const char *option);
bool ph_args_number(const struct ph_args *, const char *option, uint64_t *number);
bool ph_args_flag(const struct ph_args *, const char *option);

/* The time limit of a request in ms: `timeout=`, or else `fallback_ms`; UINT64_MAX is none. */
uint64_t ph_args_timeout(const struct ph_args *, uint64_t fallback_ms);
/* Does the command wait until its request is done (`wait=`)? */
bool ph_args_waits(const struct ph_args *);

/* ---- Requests for many (command_report.c) -------------------------------------------------- */

/* The ids that the first `count` words and `where` select. */
PH_MUST_CHECK int ph_session_targets(struct ph_session *, const struct ph_args *, size_t count,
                                     struct ph_hub **hub, struct ph_ids *ids);
/* The same for all words. `missing` gets the ids that name no child, see ph_hub_stop_selected. */
PH_MUST_CHECK int ph_session_select(struct ph_session *, const struct ph_args *, struct ph_ids *ids,
                                    struct ph_id_set **missing);
/* The ids of all words, including children that do not run any more. */
PH_MUST_CHECK int ph_session_past_targets(struct ph_session *, const struct ph_args *,
                                          enum ph_target_past, struct ph_hub **hub,
                                          struct ph_ids *ids);
/* Only reads the first `count` words. Needs ph_target_fini after a success. */
PH_MUST_CHECK int ph_session_init_target(struct ph_session *, const struct ph_args *, size_t count,
                                         enum ph_target_past, struct ph_target *);
/* Waits for a request and prints an object of `type` with the numbers of changed children, of
 * unchanged ones (if `same`), and the failures. Releases the op. ph_session_report_rest continues
 * after the caller has waited itself. */
PH_MUST_CHECK int ph_session_report(struct ph_session *, struct ph_op *, const char *type,
                                    bool same, uint64_t timeout_ms);
PH_MUST_CHECK int ph_session_report_rest(struct ph_session *, struct ph_op *, const char *type,
                                         bool same, uint64_t waited_ms, uint64_t left_ms);
/* Prints the result for `wait=no`: the request is accepted, and its outcome is not known yet. */
PH_MUST_CHECK int ph_session_under_way(struct ph_session *, const char *type, bool same);
/* Prints the outcome of a request: the error `rc` at `word`, or that it is accepted (no op), or its
 * result after waiting for it. */
PH_MUST_CHECK int ph_session_outcome(struct ph_session *, const struct ph_word *word, int rc,
                                     struct ph_op *, const char *type, uint64_t timeout_ms);

/* ---- Results (command_say.c) --------------------------------------------------------------- */

/* Begins rows in the output form of the session. */
struct ph_rows *ph_session_rows(struct ph_session *, const char *type,
                                const struct ph_column *columns, size_t count, bool single);
/* Prints one object in the session's form (PH_VALUES). ph_session_answer does so only for JSON; in
 * other forms it prints `line`, or nothing if that is NULL. */
int ph_session_object(struct ph_session *, const char *type, const struct ph_object_value *);
int ph_session_answer(struct ph_session *, const char *line, const char *type,
                      const struct ph_object_value *);

/* Is the form JSON or JSON lines? Then every command prints one object. */
bool ph_session_is_json(const struct ph_session *);

/* Prints one line of escaped text to standard output. */
int ph_session_line(struct ph_session *, const char *text, size_t length);

/* Prints a remark to standard error. */
void ph_session_note(struct ph_session *, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Prints a warning there. With a word it begins with "SCRIPT:LINE:COLUMN: warning: ". */
void ph_session_warn(struct ph_session *, const struct ph_word *, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Waits for a request that has no other result, such as a lock or a hook. Returns 0 or its error,
 * which is printed. The caller keeps the op. */
PH_MUST_CHECK int ph_session_wait(struct ph_session *, struct ph_op *, uint64_t timeout_ms);

/* Runs an inspection inside a step of the hub. `out` gets the rows of fields that it writes. */
PH_MUST_CHECK int ph_session_inspect(struct ph_session *, struct ph_hub *, ph_inspect_fn fn,
                                     struct ph_text *out);

/* Prints the fields as values of the columns, whose types say how to read them. A boolean is true
 * unless its field is empty. A time is one of the node's monotonic clock. */
void ph_field_values(struct ph_rows *, const struct ph_column *, size_t count,
                     const char *const *fields);

/* Prints a list whose columns are these fields, or those of an inspection (NULL: no rows). */
PH_MUST_CHECK int ph_session_fields(struct ph_session *, const char *type, const struct ph_column *,
                                    size_t count, struct ph_text *fields);
PH_MUST_CHECK int ph_session_table(struct ph_session *, const char *type, const struct ph_column *,
                                   size_t count, ph_inspect_fn fn);

/* ---- What another node has to do (command_remote.c) ----------------------------------------- */

/* If the child that `word` names runs on another node, runs the statement there, sets `*here` to
 * false and returns its result. Otherwise sets `*here` to true and returns 0: the command continues
 * on this node. */
PH_MUST_CHECK int ph_session_elsewhere(struct ph_session *, const struct ph_word *word, bool *here);
/* The same for the node with that name. */
PH_MUST_CHECK int ph_session_on_node(struct ph_session *, const struct ph_word *word,
                                     const char *node, bool *here);

/* Runs the statement on that node, too, with output to `sink`. Only the first prints errors. */
PH_MUST_CHECK int ph_session_ask(struct ph_session *, const char *node, struct ph_sink *sink);
PH_MUST_CHECK int ph_session_ask_quietly(struct ph_session *, const char *node, struct ph_sink *);

/* ---- Commands ------------------------------------------------------------------------------ */

/* command_children.c */
ph_command_fn ph_command_start, ph_command_stop, ph_command_restart, ph_command_forget,
    ph_command_signal, ph_command_send, ph_command_call;

/* command_list.c */
ph_command_fn ph_command_children, ph_command_count_children, ph_command_pids, ph_command_registry;
/* Reads the row of the child that `word` names, or prints that there is none. */
struct ph_child_row;
PH_MUST_CHECK int ph_session_child(struct ph_session *, const struct ph_word *word,
                                   struct ph_child_row *row);

/* command_ended.c */
ph_command_fn ph_command_ended, ph_command_recall;
/* For `start … wait=exit`: the ids whose end is waited for. Prepare it before the start, so that an
 * earlier run does not count. */
struct ph_awaited {
    struct ph_ids ids;
    struct ph_awaited_job *jobs; /* one for each id */
    bool shared;                 /* the start has found some that another request had begun */
};
PH_MUST_CHECK int ph_session_prepare_end(struct ph_session *, const struct ph_args *,
                                         const struct ph_ids *, struct ph_awaited *);
/* If the jobs are more than a node remembers, notes their ends until the start is done. Returns how
 * much of the time-out that has taken. */
uint64_t ph_session_watch_ends(struct ph_session *, struct ph_awaited *, struct ph_op *start,
                               uint64_t timeout_ms);
/* Prints what did not end well, in the order of the ids, and returns the first error. */
PH_MUST_CHECK int ph_session_await_end(struct ph_session *, struct ph_awaited *,
                                       uint64_t timeout_ms);
void ph_awaited_fini(struct ph_awaited *);

/* command_child.c */
ph_command_fn ph_command_child;

/* command_logs.c */
ph_command_fn ph_command_logs;
/* Does the statement name one child by its id? Then its lines are printed without the id. */
bool ph_logs_name_one(const struct ph_args *);

/* command_events.c */
extern const struct ph_resolver ph_event_resolver; /* the fields of `events where` */
ph_command_fn ph_command_events, ph_command_history;
/* The latest `limit` records of one child as a JSON array, oldest first. */
void ph_history_json(struct ph_hub *, const char *id, size_t limit, struct ph_text *out);

/* command_gate.c */
ph_command_fn ph_command_lock, ph_command_unlock, ph_command_locks, ph_command_queue,
    ph_command_dispatch, ph_command_hooks, ph_command_hook_add, ph_command_hook_remove;

/* command_hub.c */
ph_command_fn ph_command_status, ph_command_hubs, ph_command_hub_create, ph_command_hub_set,
    ph_command_hub_stop, ph_command_use, ph_command_shutdown;

/* command_cluster.c, command_keys.c, command_link.c */
/* The number of nodes that this side sees, how many it needs for a quorum (0: the hub uses none),
 * and the quorum size from which that follows. */
struct ph_quorum {
    bool partitioned;
    uint64_t seen, needed, size;
};
struct ph_quorum ph_hub_quorum(struct ph_hub *);
ph_command_fn ph_command_nodes, ph_command_owner, ph_command_plan, ph_command_quorum,
    ph_command_listen, ph_command_join, ph_command_leave, ph_command_keys, ph_command_invite,
    ph_command_key_allow, ph_command_key_revoke;

/* command_conflict.c */
ph_command_fn ph_command_conflicts, ph_command_conflict_show, ph_command_conflict_drop;

/* command_move.c */
ph_command_fn ph_command_migrate, ph_command_unpin, ph_command_drain, ph_command_undrain,
    ph_command_migrations;

/* command_configuration.c */
ph_command_fn ph_command_reload, ph_command_diff, ph_command_configured;

/* command_node.c */
ph_command_fn ph_command_modules, ph_command_module_load, ph_command_stats, ph_command_config,
    ph_command_node;

/* command_wait.c */
ph_command_fn ph_command_wait, ph_command_assert;

#endif
