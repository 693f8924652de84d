/* The commands listen, join and leave: the way of a node into a cluster and out of it. */
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/node/node.h"
#include "ipc/command/command_run.h"
#include "ipc/command/move_wait.h"
#include "ipc/command/settings.h"
#include "ipc/command/unwaited.h"
#include "ipc/link/links.h"

/* The node reads the keys, and may run in another directory. */
static int check_keys(struct ph_session *session, const struct ph_args *args)
{
    const char *keys = ph_args_text(args, "keys");
    if (!keys || keys[0] == '/')
        return 0;
    return ph_session_error(session, ph_args_value(args, "keys"), PH_EUSAGE,
                            "keys=%s: name the directory with its whole path", keys);
}

/* The hub has seen what was posted to it before: it shows its children to other nodes. */
static bool await_hub(void *arg, struct ph_hub *hub)
{
    struct ph_op *op = ph_hub_ping(hub);
    int rc = ph_session_wait(arg, op, UINT64_MAX);
    (void)rc; /* the node listens, also if this hub ends or the wait is cancelled */
    ph_op_put(op);
    return true;
}

int ph_command_listen(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_linking *linking = session->place.linking;
    const struct ph_settings *settings = session->place.settings;
    const struct ph_listen_options listen = {
        .cluster = settings ? ph_settings_get(settings, PH_SETTING_CLUSTER) : NULL,
        .listen = args->words[0]->text,
        .advertise = ph_args_text(args, "advertise"),
        .keys = ph_args_text(args, "keys"),
    };
    struct ph_error error = {0};
    int rc = check_keys(session, args);
    if (rc < 0)
        return rc;
    if (!linking || !linking->listen)
        return ph_session_error(session, NULL, PH_EREFUSED, "this node cannot have links");
    rc = linking->listen(linking->arg, &listen, &error);
    if (rc < 0)
        return ph_session_refuse(session, args->words[0], rc, &error);
    ph_node_each_hub(session->node, await_hub, session);
    const char *endpoint = ph_links_endpoint(ph_session_links(session));
    return ph_session_answer(session, endpoint, "listening",
                             PH_VALUES(PH_STR("endpoint", endpoint)));
}

/* The line names no hub, so the message does. */
static int refuse_join(struct ph_session *session, struct ph_hub *hub, const char *why)
{
    struct ph_status status;
    ph_status(hub, &status);
    return ph_session_error(session, NULL, PH_ESTOPPING,
                            "the hub %s cannot join: %s; repeat this when that is over",
                            ph_hub_name(hub), status.stopping ? "it is being stopped" : why);
}

/* Makes the hub a member again if it has left. It then joins all nodes that are linked, not only
 * the new one. */
static int join_again(struct ph_session *session)
{
    struct ph_hub *hub;
    struct ph_op *op;
    if (session->place.configuration && !session->hub)
        return 0; /* a later line may create the first one */
    int rc = ph_session_hub(session, &hub);
    if (rc < 0)
        return rc;
    rc = ph_join(hub, &op);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    bool ends =
        ph_op_wait(op, UINT64_MAX, &session->waiter) == 0 && ph_op_result(op)->code == PH_ESTOPPING;
    rc = ends ? refuse_join(session, hub, ph_op_result(op)->text)
              : ph_session_wait(session, op, UINT64_MAX);
    ph_op_put(op);
    return rc;
}

int ph_command_join(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *word = args->words[0];
    struct ph_error error = {0};
    struct ph_links *links = ph_session_links(session);
    if (!links)
        return ph_session_error(session, NULL, PH_EREFUSED,
                                "this node has no links: first `listen 'tcp://127.0.0.1:*'`, so "
                                "that the others can reach it");
    int rc = ph_links_check(links, word->text, &error);
    if (rc < 0)
        return ph_session_refuse(session, word, rc, &error);
    /* The hub comes first, since it may refuse, and a link cannot be taken back. A reload's
     * line for a known seed is no wish to take a `leave` back. */
    bool repeated = session->place.again && ph_links_has_seed(links, word->text);
    rc = repeated ? 0 : join_again(session);
    if (rc < 0)
        return rc;
    rc = ph_links_join(links, word->text, &error);
    if (rc < 0)
        return ph_session_refuse(session, word, rc, &error);
    if (rc != PH_LINKS_KNOWN) /* each reload repeats the line */
        ph_node_expect_others(session->node);
    return ph_session_answer(session, NULL, "joining", PH_VALUES(PH_STR("endpoint", word->text)));
}

int ph_command_leave(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub = session->hub;
    struct ph_op *op = NULL;
    if (!ph_hub_directory(hub))
        /* Without links there is nothing to leave. */
        return ph_session_under_way(session, "left", false);
    uint64_t timeout_ms = ph_args_timeout(args, UINT64_MAX);
    ph_unwaited_await_hub(hub, &session->waiter, timeout_ms);
    int rc = ph_leave(hub, &op);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    return ph_session_report_moves(session, op, (struct ph_way){.from = session->node->name},
                                   "left", timeout_ms);
}
