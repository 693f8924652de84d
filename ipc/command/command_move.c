/* The commands migrate, unpin, drain, undrain and migrations, which move children between nodes. On
 * a node without links, moving a child to that node changes nothing, and any other node is an
 * error. */
#include "ipc/command/command_run.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/cluster.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "ipc/command/command_check.h"
#include "ipc/command/command_result.h"
#include "ipc/command/meeting.h"
#include "ipc/command/move_wait.h"
#include "ipc/command/subject.h"

static int no_node(struct ph_session *session, const struct ph_word *node)
{
    return ph_session_error(session, node, PH_ENOTFOUND,
                            "there is no node %s; this one, %s, has no links", node->text,
                            session->node->name);
}

/* The result of a request that has nothing to change, for a node without links. */
static struct ph_op *unchanged(struct ph_hub *hub, const char *verb, struct ph_ids *ids)
{
    struct ph_op *op = ph_op_create();
    struct ph_child_info info;
    size_t cursor = 0;
    ph_op_describe(op, verb, ids, ph_host_of(hub)->node->name);
    for (const char *id; (id = ph_ids_next(ids, &cursor, NULL));) {
        if (ph_lookup(hub, id, &info) == PH_ENOTFOUND) {
            ph_op_fail(op, id, PH_ENOTFOUND, "there is no such child");
            continue;
        }
        ph_op_same(op, id);
        ph_op_place(op, &(struct ph_op_place){.node = "", .pid = info.pid});
    }
    ph_op_complete(op, 0, NULL);
    return op;
}

static enum ph_move_mode mode_of(const struct ph_args *args)
{
    const char *mode = ph_args_text(args, "mode");
    if (!mode)
        return PH_MOVE_ANY;
    return strcmp(mode, "hot") == 0 ? PH_MOVE_HOT : PH_MOVE_COLD;
}

int ph_command_migrate(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *node = args->words[args->word_count - 1];
    struct ph_hub *hub;
    struct ph_ids ids = {0};
    struct ph_op *op = NULL;
    struct ph_error error = {0};
    int rc = ph_session_hub(session, &hub);
    if (rc == 0)
        rc = ph_meeting_await_node(session, args, node->text);
    if (rc == 0)
        rc = ph_session_targets(session, args, args->word_count - 2, &hub, &ids);
    if (rc < 0)
        return rc;
    if (ph_hub_directory(hub))
        rc = ph_migrate(hub, &ids, node->text, mode_of(args), ph_args_op(args, &op), &error);
    else if (strcmp(node->text, session->node->name) == 0)
        op = unchanged(hub, "migrate", &ids);
    else
        rc = no_node(session, node);
    ph_ids_fini(&ids);
    if (rc < 0)
        return ph_hub_directory(hub) ? ph_session_refuse(session, node, rc, &error) : rc;
    rc = ph_session_keep(session, args, &op);
    if (rc < 0)
        return rc;
    return ph_session_report_moves(session, op, (struct ph_way){.to = node->text}, "migrated",
                                   ph_args_timeout(args, UINT64_MAX));
}

int ph_command_unpin(struct ph_session *session, const struct ph_args *args)
{
    struct ph_ids ids = {0};
    struct ph_id_set *missing = NULL;
    struct ph_op *op = NULL;
    int rc = ph_session_select(session, args, &ids, &missing);
    if (rc < 0)
        return rc;
    if (ph_hub_directory(session->hub)) {
        rc = ph_hub_unpin_selected(session->hub, &ids, missing, ph_args_waits(args) ? &op : NULL);
    } else {
        op = unchanged(session->hub, "unpin", &ids);
        ph_id_set_destroy(missing);
    }
    ph_ids_fini(&ids);
    return ph_session_outcome(session, NULL, rc, op, "unpinned", ph_args_timeout(args, UINT64_MAX));
}

/* ---- drain, undrain ------------------------------------------------------------------------- */

/* How long the moves may take that are forced at the deadline. */
static uint64_t forced_ms(struct ph_hub *hub)
{
    struct ph_hub_options options;
    ph_hub_options_now(hub, &options, NULL);
    return options.consent_interval_ms + options.migrate_timeout_ms;
}

int ph_command_drain(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *node = args->words[0];
    struct ph_hub *hub = session->hub;
    struct ph_op *op;
    struct ph_error error = {0};
    uint64_t deadline_ms = UINT64_MAX;
    if (!ph_hub_directory(hub) && strcmp(node->text, session->node->name) != 0)
        return no_node(session, node);
    if (!ph_hub_directory(hub))
        return ph_session_error(session, node, PH_EREFUSED,
                                "nowhere to go: this node has no links to others");
    ph_args_number(args, "deadline", &deadline_ms);
    int rc = ph_meeting_await_node(session, args, node->text);
    if (rc < 0)
        return rc;
    rc = deadline_ms == UINT64_MAX ? ph_drain(hub, node->text, true, &op, &error)
                                   : ph_drain_within(hub, node->text, deadline_ms, &op, &error);
    if (rc < 0)
        return ph_session_refuse(session, node, rc, &error);
    uint64_t waited_ms =
        ph_session_watch_moves(session, op, (struct ph_way){.from = node->text}, deadline_ms);
    uint64_t left_ms = deadline_ms == UINT64_MAX ? UINT64_MAX : deadline_ms - waited_ms;
    if (left_ms != UINT64_MAX && ph_op_wait(op, left_ms, &session->waiter) == PH_ETIMEOUT) {
        waited_ms = deadline_ms;
        left_ms = forced_ms(hub);
    }
    return ph_session_report_rest(session, op, "drained", false, waited_ms, left_ms);
}

int ph_command_undrain(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *node = args->words[0];
    struct ph_hub *hub = session->hub;
    struct ph_op *op;
    struct ph_error error = {0};
    if (!ph_hub_directory(hub) && strcmp(node->text, session->node->name) != 0)
        return no_node(session, node);
    if (!ph_hub_directory(hub))
        return ph_session_under_way(session, "undrained", false);
    int rc = ph_meeting_await_node(session, args, node->text);
    if (rc < 0)
        return rc;
    rc = ph_drain(hub, node->text, false, &op, &error);
    if (rc < 0)
        return ph_session_refuse(session, node, rc, &error);
    return ph_session_report(session, op, "undrained", false, ph_args_timeout(args, UINT64_MAX));
}

/* ---- migrations ----------------------------------------------------------------------------- */

static const struct ph_column migration_columns[] = {
    {.key = "id", .type = PH_COLUMN_TEXT, .optional = true},
    {.key = "from", .type = PH_COLUMN_TEXT, .optional = true},
    {.key = "to", .type = PH_COLUMN_TEXT, .optional = true},
    {.key = "phase", .type = PH_COLUMN_TEXT, .optional = true},
    {.key = "mode", .type = PH_COLUMN_TEXT, .optional = true},
    {.key = "bytes", .type = PH_COLUMN_BYTES},
    {.key = "age_ms", .type = PH_COLUMN_DURATION},
    {.key = "error", .type = PH_COLUMN_TEXT, .optional = true},
};

static int order_moves(struct ph_session *session, const struct ph_args *args, unsigned order)
{
    struct ph_hub *hub;
    struct ph_op *op = NULL;
    int rc = ph_session_hub(session, &hub);
    if (rc == 0)
        rc = ph_moves(hub, (enum ph_moves_order)order, &op);
    return ph_session_outcome(session, args->words[0], rc, op, "migrations",
                              ph_args_timeout(args, UINT64_MAX));
}

/* Runs `migrations retry` or `abort`. All words after the first one are the TARGET. */
static int retry_or_abort(struct ph_session *session, const struct ph_args *args, bool abort)
{
    struct ph_args rest = *args;
    struct ph_hub *hub;
    struct ph_ids ids = {0};
    struct ph_op *op = NULL;
    rest.words++;
    int rc = ph_session_targets(session, &rest, args->word_count - 1, &hub, &ids);
    if (rc < 0)
        return rc;
    rc = abort ? ph_moves_abort(hub, &ids, &op) : ph_moves_retry(hub, &ids, &op);
    ph_ids_fini(&ids);
    return ph_session_outcome(session, args->words[0], rc, op, "migrations",
                              ph_args_timeout(args, UINT64_MAX));
}

static int change_moves(struct ph_session *session, const struct ph_args *args)
{
    unsigned verb = ph_migrations_verb(args);
    return verb >= PH_MIGRATIONS_RETRY ? retry_or_abort(session, args, verb == PH_MIGRATIONS_ABORT)
                                       : order_moves(session, args, verb);
}

int ph_command_migrations(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub;
    if (args->word_count)
        return change_moves(session, args);
    int rc = ph_session_hub(session, &hub);
    if (rc < 0)
        return rc;
    return ph_session_table(session, "migration", migration_columns, PH_COUNT_OF(migration_columns),
                            ph_hub_directory(hub) ? ph_moves_inspect : NULL);
}
