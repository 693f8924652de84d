#include "ipc/command/command_result.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/node/host.h"
#include "engine/spec/id_set.h"
#include "ipc/command/command_run.h"

enum { RESULT_TIMEOUT_MS = 30000 };

struct ph_op **ph_args_op(const struct ph_args *args, struct ph_op **op)
{
    return ph_args_waits(args) || ph_args_value(args, "request") ? op : NULL;
}

int ph_session_keep(struct ph_session *session, const struct ph_args *args, struct ph_op **op)
{
    const char *name = ph_args_text(args, "request");
    struct ph_error error = {0};
    if (!name || !*op)
        return 0;
    int rc = ph_op_keep(session->hub, *op, name, &error);
    if (rc < 0 || !ph_args_waits(args)) {
        ph_op_put(*op);
        *op = NULL;
    }
    return rc < 0 ? ph_session_refuse(session, ph_args_value(args, "request"), rc, &error) : 0;
}

/* Runs the statement on the node that `node=` names, unless that is this one. */
static int ask_its_node(struct ph_session *session, const struct ph_args *args, bool *here)
{
    const char *node = ph_args_text(args, "node");
    *here = true;
    return node ? ph_session_on_node(session, ph_args_value(args, "node"), node, here) : 0;
}

/* Not by ph_op_result, which is for one thread at a time until the op is done. */
static unsigned long long so_far(const _Atomic uint64_t *counter)
{
    return atomic_load_explicit(counter, memory_order_relaxed);
}

/* ---- result ---------------------------------------------------------------------------------- */

struct listing {
    struct ph_rows *rows;
    struct ph_id_set *spared; /* by the rollback; NULL: there was none */
    const char *reason;       /* of the request */
    uint64_t other_reasons;   /* children that have failed for another one */
};

static int find_spared(const struct ph_op *op, struct ph_id_set **set)
{
    struct ph_ids ids = {0};
    int rc = 0;
    for (size_t at = 0, length; rc == 0 && at < op->spared.length; at += length + 1) {
        length = strlen(op->spared.data + at);
        rc = ph_ids_add(&ids, op->spared.data + at, length);
    }
    if (rc == 0)
        *set = ph_id_set_create(&ids);
    ph_ids_fini(&ids);
    return rc;
}

static const char *word_for_changed(const struct listing *listing, const char *id)
{
    return listing->spared && !ph_id_set_has(listing->spared, id) ? "rolled-back" : "changed";
}

static bool put_outcome(void *arg, const struct ph_op_outcome *outcome)
{
    struct listing *listing = arg;
    struct ph_rows *rows = listing->rows;
    listing->other_reasons += outcome->code && strcmp(outcome->text, listing->reason) != 0;
    ph_rows_str(rows, outcome->id);
    ph_rows_str(rows, outcome->code      ? "failed"
                      : outcome->changed ? word_for_changed(listing, outcome->id)
                      : outcome->skipped ? "skipped"
                                         : "same");
    ph_rows_str(rows, *outcome->node ? outcome->node : NULL);
    ph_rows_uint(rows, outcome->pid ? outcome->pid : UINT64_MAX);
    ph_rows_str(rows, outcome->code ? ph_class_name(ph_error_class(outcome->code)) : NULL);
    ph_rows_str(rows, !outcome->code   ? NULL
                      : *outcome->text ? outcome->text
                                       : ph_error_text(outcome->code));
    return ph_rows_end_row(rows) == 0;
}

/* Prints the outcomes, and ends with the class of error that the request itself would have had. */
static int say_result(struct ph_session *session, const struct ph_word *name, struct ph_op *op)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},    {.key = "outcome", .type = PH_COLUMN_TEXT},
        {.key = "node", .type = PH_COLUMN_TEXT},  {.key = "pid", .type = PH_COLUMN_NULLABLE},
        {.key = "class", .type = PH_COLUMN_TEXT}, {.key = "reason", .type = PH_COLUMN_TEXT},
    };
    const struct ph_op_result *result = ph_op_result(op);
    struct listing listing = {.reason = result->text};
    int rc = result->rolled_back ? find_spared(op, &listing.spared) : 0;
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    listing.rows = ph_session_rows(session, "outcome", columns, PH_COUNT_OF(columns), false);
    ph_op_each(op, put_outcome, &listing);
    ph_id_set_destroy(listing.spared);
    rc = ph_rows_finish(listing.rows);
    if (rc < 0 || result->code == 0)
        return rc;
    /* Another node takes PH_EGONE for a child that has moved on. */
    int code = result->code == PH_EGONE ? PH_ENOTFOUND : result->code;
    const char *why = *result->text ? result->text : ph_error_text(code);
    if (!result->failed)
        return ph_session_error(session, name, code, "request %s: %s", name->text, why);
    char others[48] = "";
    if (listing.other_reasons)
        snprintf(others, sizeof others, " (%llu for other reasons)",
                 (unsigned long long)listing.other_reasons);
    return ph_session_error(session, name, code, "request %s: %llu of %zu failed: %s%s", name->text,
                            (unsigned long long)result->failed, op->children, why, others);
}

int ph_command_result(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *name = args->words[0];
    struct ph_error error = {0};
    struct ph_op *op;
    bool here;
    int rc = ask_its_node(session, args, &here);
    if (rc < 0 || !here)
        return rc;
    rc = ph_op_find(session->hub, name->text, &op, &error);
    if (rc < 0)
        return ph_session_refuse(session, name, rc == PH_EGONE ? PH_ENOTFOUND : rc, &error);
    rc = ph_op_wait(op, ph_args_timeout(args, RESULT_TIMEOUT_MS), &session->waiter);
    if (rc == PH_ETIMEOUT)
        ph_session_error(session, name, rc,
                         "request %s goes on: %llu of %zu children have a result; ask again, or "
                         "wait longer with timeout=",
                         name->text, so_far(&op->changed) + so_far(&op->same) + so_far(&op->failed),
                         op->children);
    else if (rc < 0)
        ph_session_refuse(session, NULL, rc, NULL);
    else
        rc = say_result(session, name, op);
    ph_op_put(op);
    return rc;
}

/* ---- requests -------------------------------------------------------------------------------- */

static void put_request(void *rows, const struct ph_result *kept)
{
    struct ph_op *op = kept->op;
    bool done = ph_op_is_done(op);
    ph_rows_str(rows, kept->name);
    ph_rows_str(rows, op->verb);
    ph_rows_str(rows, !done ? "running" : ph_op_result(op)->code ? "failed" : "done");
    ph_rows_uint(rows, op->children);
    ph_rows_uint(rows, so_far(&op->changed));
    ph_rows_uint(rows, so_far(&op->same));
    ph_rows_uint(rows, so_far(&op->failed));
    ph_rows_time(rows, ph_wall_of(kept->kept_ms));
    (void)!ph_rows_end_row(rows);
}

int ph_command_requests(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "name", .type = PH_COLUMN_TEXT},    {.key = "verb", .type = PH_COLUMN_TEXT},
        {.key = "state", .type = PH_COLUMN_TEXT},   {.key = "children", .type = PH_COLUMN_UINT},
        {.key = "changed", .type = PH_COLUMN_UINT}, {.key = "same", .type = PH_COLUMN_UINT},
        {.key = "failed", .type = PH_COLUMN_UINT},  {.key = "time", .type = PH_COLUMN_TIME},
    };
    bool here;
    int rc = ask_its_node(session, args, &here);
    if (rc < 0 || !here)
        return rc;
    struct ph_rows *rows =
        ph_session_rows(session, "request", columns, PH_COUNT_OF(columns), false);
    ph_results_each(ph_host_of(session->hub)->results, put_request, rows);
    return ph_rows_finish(rows);
}
