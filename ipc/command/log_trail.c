#include "ipc/command/log_trail.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "ipc/command/command_run.h"
#include "ipc/command/inquiry.h"
#include "ipc/command/subject.h"

enum {
    LOOK_MS = 20,  /* between two looks at a child that is on its way */
    LAG_MS = 1000, /* so long this node may still see it on the one that it has left */
    ASK_MS = 5000, /* for a node's answer whether the child has ended there */
    /* A node counts since= from the moment at which it handles the statement, so much later. */
    TRANSIT_MS = 60000,
};

void ph_log_statement_write(struct ph_log_statement *copy, const struct ph_args *args,
                            uint64_t ago_ms)
{
    const struct ph_statement *asked = args->statement;
    const struct ph_word *n = ph_args_value(args, "n"), *since = ph_args_value(args, "since");
    struct ph_word *words = ph_alloc((asked->count + 1) * sizeof *words);
    size_t count = 0;
    for (size_t i = 0; i < asked->count; i++) {
        const struct ph_word *word = &asked->words[i];
        if (!ago_ms || (word != n && word != since))
            words[count++] = *word;
        if (i > 0 || !ago_ms)
            continue;
        int length =
            snprintf(copy->since, sizeof copy->since, "since=%llums", (unsigned long long)ago_ms);
        words[count] = *word;
        words[count].text = copy->since;
        words[count++].length = (size_t)length;
    }
    ph_free(copy->statement.words);
    copy->statement = (struct ph_statement){.words = words, .count = count, .argv = count};
}

void ph_log_statement_fini(struct ph_log_statement *copy)
{
    ph_free(copy->statement.words);
}

/* ---- From node to node ----------------------------------------------------------------------- */

struct sighting {
    bool wanted;  /* as an OS process */
    bool settled; /* on `node`, and not about to leave */
    char node[PH_NAME_MAX + 1];
};

static struct sighting sight(struct ph_hub *hub, const struct ph_word *id)
{
    struct ph_subject subject = {0};
    struct sighting seen = {0};
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    seen.wanted = ph_subject_find_rcu(&subject, id->text, id->length) &&
                  !ph_subject_spec_rcu(&subject)->module;
    const char *node = seen.wanted ? ph_subject_node_rcu(&subject) : NULL;
    seen.settled = node && subject.state != PH_STATE_MOVING && subject.state != PH_STATE_UNKNOWN &&
                   subject.state != PH_STATE_STOPPING;
    snprintf(seen.node, sizeof seen.node, "%s", node ? node : "");
    ph_rcu_exit();
    ph_subject_fini(&subject);
    return seen;
}

/* Waits until the child has a node again, or is not wanted any more. */
static int await_next(struct ph_session *session, const struct ph_word *id, const char *left,
                      struct sighting *seen)
{
    uint64_t lag_ms = ph_now_ms() + LAG_MS;
    struct ph_status status;
    for (;;) {
        *seen = sight(session->hub, id);
        ph_status(session->hub, &status);
        seen->wanted &= !status.stopping;
        if (!seen->wanted ||
            (seen->settled && (strcmp(seen->node, left) != 0 || ph_now_ms() >= lag_ms)))
            return 0;
        if (ph_waiter_sleep(&session->waiter, ph_now_ms() + LOOK_MS) == PH_ECANCELED)
            return ph_session_refuse(session, NULL, PH_ECANCELED, NULL);
    }
}

/* 1 if the node remembers that the child has ended there, 0 if not, or why it has not answered. */
static int ask_ended(struct ph_session *session, const struct ph_word *id, const char *node)
{
    if (strcmp(node, ph_node_name(session->node)) == 0) {
        ph_rcu_enter();
        bool here = ph_registry_find_past_rcu(session->hub->registry, id->text, id->length);
        ph_rcu_exit();
        return here;
    }
    const char *ids[] = {id->text};
    const struct ph_inquiry inquiry = {.hub = session->hub,
                                       .node = node,
                                       .verb = "ended",
                                       .ids = ids,
                                       .count = 1,
                                       .deadline_ms = ph_now_ms() + ASK_MS};
    struct ph_text rows = PH_TEXT_INIT;
    int rc = ph_session_inquire(session, &inquiry, &rows);
    char *cursor = rows.data;
    if (rc == 0)
        rc = ph_inquiry_take_row(&cursor, id->text) != NULL;
    ph_text_fini(&rows);
    return rc;
}

/* A child may move and end between two looks. Usually it has ended where it was followed, and then
 * no other node is asked. */
static void tell_end_elsewhere(struct ph_session *session, const struct ph_word *id,
                               const char *left)
{
    struct ph_status status;
    ph_status(session->hub, &status);
    if (status.stopping || ask_ended(session, id, left) != 0)
        return;
    char nodes[PH_MEMBERS_MAX + 1][PH_NAME_MAX + 1];
    snprintf(nodes[0], sizeof *nodes, "%s", ph_node_name(session->node));
    size_t count = 1 + ph_session_others(session, session->hub, nodes + 1), at = 0;
    while (at < count && ask_ended(session, id, nodes[at]) != 1)
        at++;
    if (at < count && strcmp(nodes[at], left) != 0)
        ph_session_note(session, "%s has moved to node %s and ended: `tail` has its last lines",
                        ph_word_shown(id).text, nodes[at]);
}

static void add_node(void *nodes, const struct ph_instance_item *instance)
{
    (void)!ph_ids_add(nodes, instance->node, strlen(instance->node));
}

/* Adds the nodes that have an instance of the child, also a replica. */
static void add_holders(struct ph_hub *hub, const struct ph_word *id, struct ph_ids *nodes)
{
    struct ph_subject subject = {0};
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    if (ph_subject_find_rcu(&subject, id->text, id->length))
        ph_subject_instances_rcu(&subject, add_node, nodes);
    ph_rcu_exit();
    ph_subject_fini(&subject);
}

static bool is_among(const struct ph_ids *nodes, const char *node)
{
    size_t cursor = 0;
    const char *at = ph_ids_next(nodes, &cursor, NULL);
    while (at && strcmp(at, node) != 0)
        at = ph_ids_next(nodes, &cursor, NULL);
    return at != NULL;
}

/* Another node gets the statement of the session. */
static int show_since(struct ph_session *session, const struct ph_args *args, uint64_t ago_ms,
                      ph_log_show_fn *show)
{
    struct ph_log_statement copy = {0};
    ph_log_statement_write(&copy, args, ago_ms);
    session->statement = &copy.statement;
    int rc = show(session, args, ago_ms);
    session->statement = args->statement;
    ph_log_statement_fini(&copy);
    return rc;
}

/* A child that arrives at a node begins with no stored lines. One that was started again on the
 * same node may have kept those that were shown. Only a node that had an instance at the
 * beginning can have older lines, so any other is asked for more than enough. */
int ph_log_trail_follow(struct ph_session *session, const struct ph_args *args,
                        ph_log_show_fn *show)
{
    const struct ph_word *id = args->words[0];
    uint64_t began_ms = ph_now_ms();
    struct ph_ids holders = {0};
    add_holders(session->hub, id, &holders);
    struct sighting last = sight(session->hub, id), next;
    int rc = show(session, args, 0);
    while (rc == 0 && last.wanted) {
        uint64_t ended_ms = ph_now_ms();
        rc = await_next(session, id, last.node, &next);
        if (rc == 0 && !next.wanted)
            tell_end_elsewhere(session, id, last.node);
        if (rc < 0 || !next.wanted)
            break;
        bool moved = strcmp(next.node, last.node) != 0;
        if (moved)
            ph_session_note(session, "%s is on node %s now", ph_word_shown(id).text, next.node);
        last = next;
        uint64_t ago_ms = ph_now_ms() - (moved ? began_ms : ended_ms) + 1;
        if (moved && !is_among(&holders, next.node))
            ago_ms += TRANSIT_MS;
        rc = show_since(session, args, ago_ms, show);
    }
    ph_ids_fini(&holders);
    return rc;
}
