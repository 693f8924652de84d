/* Runs a statement on the node that has the data, for commands that need more than the directory
 * holds. */
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "ipc/command/command_run.h"
#include "ipc/command/subject.h"

enum { TRIES = 2 }; /* attempts, because a child may move to another node meanwhile */

/* Where a child is. */
enum place {
    PLACE_HERE,    /* on this node, or on none that could be asked */
    PLACE_THERE,   /* on another node */
    PLACE_LOST,    /* on another node, which is not reachable */
    PLACE_UNKNOWN, /* the child does not exist */
};

static enum place find(struct ph_hub *hub, const struct ph_word *word, char node[PH_NAME_MAX + 1])
{
    struct ph_subject subject = {0};
    enum place place = PLACE_HERE;
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    bool found = ph_subject_find_rcu(&subject, word->text, word->length);
    const char *name = found ? ph_subject_node_rcu(&subject) : NULL;
    if (!found)
        place = PLACE_UNKNOWN;
    else if (name && subject.entry && !subject.members->list[subject.placement->member].self)
        place = subject.state == PH_STATE_UNKNOWN ? PLACE_LOST : PLACE_THERE;
    snprintf(node, PH_NAME_MAX + 1, "%s", name ? name : "");
    ph_rcu_exit();
    ph_subject_fini(&subject);
    return place;
}

int ph_session_ask_quietly(struct ph_session *session, const char *node, struct ph_sink *sink)
{
    if (!ph_session_remote(session))
        return PH_ECONNECTION;
    struct ph_remote_question question = {
        .node = node,
        .hub = ph_hub_name(session->hub),
        .script = session->script,
        .statement = session->statement,
        .form = session->form,
        .sink = sink,
        .waiter = &session->waiter,
    };
    return session->place.ask(ph_session_remote(session), &question);
}

static int ask(struct ph_session *session, const char *node)
{
    return ph_session_ask_quietly(session, node, session->sink);
}

/* Prints the errors for which `ask` prints no message. */
static int explain(struct ph_session *session, const struct ph_word *word, const char *node, int rc)
{
    switch (rc) {
    case PH_ECONNECTION:
        return ph_session_error(session, word, rc, "no connection to node %s", node);
    case PH_ECANCELED:
        return ph_session_refuse(session, word, rc, NULL);
    case PH_ELIMIT:
        return ph_session_error(session, word, rc,
                                "node %s runs as many statements for others as it takes", node);
    case PH_EGONE:
        return ph_session_error(session, word, rc, "%s is on its way: it was on %s",
                                word ? word->text : "a child", node);
    default:
        return rc;
    }
}

/* Handles a statement of another node. That node decides where to ask next if the child is not
 * here. */
static int answer_served(struct ph_session *session, const struct ph_word *word)
{
    ph_rcu_enter();
    const struct ph_child *child =
        ph_registry_find_rcu(session->hub->registry, word->text, word->length);
    bool found = child && !ph_child_is_replica(child);
    ph_rcu_exit();
    return found ? 0 : PH_EGONE;
}

int ph_session_elsewhere(struct ph_session *session, const struct ph_word *word, bool *here)
{
    char node[PH_NAME_MAX + 1];
    *here = true;
    if (!ph_hub_directory(session->hub))
        return 0;
    if (session->served) {
        int rc = answer_served(session, word);
        *here = rc == 0;
        return rc;
    }
    int rc = 0;
    for (int tries = 0; tries < TRIES; tries++) {
        enum place place = find(session->hub, word, node);
        *here = place == PLACE_HERE || place == PLACE_UNKNOWN;
        if (*here)
            return 0;
        rc = place == PLACE_LOST ? PH_ECONNECTION : ask(session, node);
        if (rc != PH_EGONE)
            break;
    }
    return rc < 0 ? explain(session, word, node, rc) : 0;
}

int ph_session_on_node(struct ph_session *session, const struct ph_word *word, const char *node,
                       bool *here)
{
    *here = strcmp(node, session->node->name) == 0;
    if (*here)
        return 0;
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(session->hub);
    bool known = members && ph_members_find(members, node, strlen(node)) != PH_NO_MEMBER;
    ph_rcu_exit();
    if (!known)
        return ph_session_error(session, word, PH_ENOTFOUND,
                                "there is no node %s; `nodes` lists them", node);
    int rc = session->served ? PH_EREFUSED : ask(session, node);
    return rc < 0 ? explain(session, word, node, rc) : 0;
}

int ph_session_ask(struct ph_session *session, const char *node, struct ph_sink *sink)
{
    int rc = ph_session_ask_quietly(session, node, sink);
    return rc < 0 ? explain(session, NULL, node, rc) : 0;
}
