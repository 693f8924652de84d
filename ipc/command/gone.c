#include "ipc/command/gone.h"

#include <stdio.h>

#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/held_orders.h"
#include "engine/node/node.h"
#include "ipc/command/command_run.h"

enum { MEETING_LOOK_MS = 20, QUORUM_LOOK_MS = 200 };

/* ---- Asking ---------------------------------------------------------------------------------- */

static void read_meeting(const struct ph_hub *hub, struct ph_text *out)
{
    ph_text_put(out, ph_cluster_is_to_meet(hub) || ph_orders_await_seed(hub) ? "waits" : "");
}

static bool has_met(struct ph_session *session, struct ph_hub *hub)
{
    struct ph_text waits = PH_TEXT_INIT;
    bool met = ph_session_inspect(session, hub, read_meeting, &waits) == 0 && !waits.length;
    ph_text_fini(&waits);
    return met;
}

int ph_gone_await_others(struct ph_session *session, struct ph_hub *hub, bool waits)
{
    uint64_t until_ms = session->place.again ? 0 : ph_now_ms() + 2 * session->node->dead_after_ms;
    for (;;) {
        struct ph_status status;
        bool met = has_met(session, hub);
        ph_status(hub, &status);
        if (met && !status.partitioned)
            return 0;
        if (!waits || status.stopping || (status.partitioned && ph_now_ms() >= until_ms))
            return PH_EREFUSED;
        if (ph_waiter_sleep(&session->waiter, ph_now_ms() + MEETING_LOOK_MS) == PH_ECANCELED)
            return PH_ECANCELED;
    }
}

/* Asks about the children that no earlier node keeps. A row that fits no id might have kept one, so
 * such an answer counts as none. */
static void ask_node(struct ph_session *session, const struct ph_hub *hub, const char *node,
                     struct ph_gone_question *question)
{
    const char *ids[PH_INQUIRY_IDS];
    struct ph_gone_child *asked[PH_INQUIRY_IDS];
    struct ph_inquiry inquiry = {.hub = hub, .node = node, .verb = "configured", .ids = ids};
    struct ph_text rows = PH_TEXT_INIT;
    for (size_t i = 0; i < question->count; i++) {
        if (question->children[i].gone != PH_GONE_ENDS)
            continue;
        asked[inquiry.count] = &question->children[i];
        ids[inquiry.count++] = question->children[i].id;
    }
    bool answered = inquiry.count && ph_session_inquire(session, &inquiry, &rows) == 0;
    char *rest = answered ? rows.data : NULL;
    for (size_t i = 0; i < inquiry.count; i++)
        if (ph_inquiry_take_row(&rest, ids[i]))
            *asked[i] = (struct ph_gone_child){ids[i], PH_GONE_NAMED, node};
    for (size_t i = 0; i < inquiry.count && (!answered || (rest && *rest)); i++)
        if (asked[i]->gone == PH_GONE_ENDS)
            *asked[i] = (struct ph_gone_child){ids[i], PH_GONE_SILENT, node};
    ph_text_fini(&rows);
}

void ph_gone_ask(struct ph_session *session, const struct ph_hub *hub,
                 struct ph_gone_question *question)
{
    size_t nodes = ph_session_others(session, hub, question->nodes);
    for (size_t i = 0; i < question->count; i++)
        question->children[i] =
            (struct ph_gone_child){question->children[i].id, PH_GONE_ENDS, NULL};
    for (size_t i = 0; i < nodes; i++)
        ask_node(session, hub, question->nodes[i], question);
}

void ph_gone_say(struct ph_session *session, const struct ph_gone_child *child)
{
    const char *id = child->id, *node = child->node;
    enum ph_gone gone = child->gone;
    if (gone == PH_GONE_ENDS)
        ph_session_note(session, "%s is gone from all configurations, and is stopped now", id);
    else if (gone == PH_GONE_NAMED)
        ph_session_note(session, "%s is gone from the configuration, and stays: node %s names it",
                        id, node);
    else if (gone == PH_GONE_SILENT)
        ph_session_note(session,
                        "%s is gone from the configuration, and stays until node %s says "
                        "whether it names it",
                        id, node);
    else
        ph_session_note(session,
                        "%s is gone from the configuration, and stays until this node can "
                        "ask the others whether they name it",
                        id);
}

/* ---- Stopping -------------------------------------------------------------------------------- */

/* If the quorum is lost meanwhile, nothing ends before it is back. */
static int await_end(struct ph_session *session, struct ph_hub *hub, struct ph_op *op)
{
    struct ph_status status = {0};
    int rc = PH_ETIMEOUT;
    while (rc == PH_ETIMEOUT && !status.partitioned) {
        rc = ph_op_wait(op, QUORUM_LOOK_MS, &session->waiter);
        ph_status(hub, &status);
    }
    return rc;
}

/* Any question will do: it follows the intents, so a node that answers has received those, unless
 * its link is congested. */
static void await_all_members(struct ph_session *session, const struct ph_hub *hub, const char *id)
{
    char nodes[PH_MEMBERS_MAX][PH_NAME_MAX + 1];
    struct ph_inquiry inquiry = {.hub = hub,
                                 .verb = "ended",
                                 .ids = &id,
                                 .count = 1,
                                 .deadline_ms = ph_now_ms() + session->node->dead_after_ms};
    struct ph_text rows = PH_TEXT_INIT;
    size_t count = ph_session_others(session, hub, nodes);
    /* After that time the others have had long enough, and could not answer in it. */
    for (size_t i = 0; i < count && ph_now_ms() < inquiry.deadline_ms; i++) {
        inquiry.node = nodes[i];
        int rc = ph_session_inquire(session, &inquiry, &rows);
        if (rc == PH_ETIMEOUT || rc == PH_ECONNECTION)
            ph_session_note(session, "node %s has not confirmed that the lines are gone", nodes[i]);
    }
    ph_text_fini(&rows);
}

/* A node that still sees or remembers the children would take their lines for applied. The request
 * itself waits only for the disk and one other member. */
static int forget(struct ph_session *session, struct ph_hub *hub, struct ph_ids *ids)
{
    char any[PH_ID_MAX + 1];
    size_t cursor = 0;
    struct ph_op *op = NULL;
    snprintf(any, sizeof any, "%s", ids->count ? ph_ids_next(ids, &cursor, NULL) : "");
    int rc = ph_forget(hub, ids, &op) == 0 ? await_end(session, hub, op) : 0;
    ph_op_put(op);
    if (rc == 0 && *any)
        await_all_members(session, hub, any);
    return rc;
}

int ph_gone_stop(struct ph_session *session, struct ph_hub *hub, struct ph_ids *ids, bool *refused)
{
    struct ph_ids stopped = {0};
    struct ph_op *op = NULL;
    size_t cursor = 0, length;
    const char *id;
    while ((id = ph_ids_next(ids, &cursor, &length)))
        (void)!ph_ids_add(&stopped, id, length);
    int rc = ph_stop(hub, ids, &op);
    const char *why = ph_error_text(rc);
    *refused = rc < 0;
    if (rc == 0 && (rc = await_end(session, hub, op)) == 0) {
        const struct ph_op_result *result = ph_op_result(op);
        *refused = ph_error_class(result->code) == PH_CLASS_REFUSED && !result->failure_count;
        rc = *refused ? result->code : 0;
        why = result->text;
    }
    if (*refused)
        ph_session_warn(session, NULL,
                        "children whose lines are gone were not stopped (%s): reload again", why);
    else if (rc == 0)
        rc = forget(session, hub, &stopped);
    else
        (void)!ph_forget(hub, &stopped, NULL); /* the wait was given up */
    ph_op_put(op);
    ph_ids_fini(&stopped);
    return rc;
}
