#include "ipc/command/log_trail.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "ipc/command/command_run.h"
#include "ipc/command/subject.h"

enum {
    LOOK_MS = 20,  /* between two looks at a child that is on its way */
    LAG_MS = 1000, /* so long this node may still see it on the one that it has left */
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

/* Another node gets the statement of the session. */
static int show_since(struct ph_session *session, const struct ph_args *args, uint64_t since_ms,
                      ph_log_show_fn *show)
{
    struct ph_log_statement copy = {0};
    uint64_t ago_ms = ph_now_ms() - since_ms + 1;
    ph_log_statement_write(&copy, args, ago_ms);
    session->statement = &copy.statement;
    int rc = show(session, args, ago_ms);
    session->statement = args->statement;
    ph_log_statement_fini(&copy);
    return rc;
}

/* A child that arrives at a node begins with no stored lines. One that was started again on the
 * same node may have kept those that were shown. */
int ph_log_trail_follow(struct ph_session *session, const struct ph_args *args,
                        ph_log_show_fn *show)
{
    const struct ph_word *id = args->words[0];
    uint64_t began_ms = ph_now_ms();
    struct sighting last = sight(session->hub, id), next;
    int rc = show(session, args, 0);
    while (rc == 0 && last.wanted) {
        uint64_t ended_ms = ph_now_ms();
        rc = await_next(session, id, last.node, &next);
        if (rc < 0 || !next.wanted)
            break;
        bool moved = strcmp(next.node, last.node) != 0;
        if (moved)
            ph_session_note(session, "%s is on node %s now", ph_word_shown(id).text, next.node);
        last = next;
        rc = show_since(session, args, moved ? began_ms : ended_ms, show);
    }
    return rc;
}
