/* The lines that a configuration no longer has: their children end, and at last they are forgotten.
 */
#include <search.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "ipc/command/configuration_inside.h"
#include "ipc/command/gone.h"

enum { GONE_KEPT = 10000 }; /* see ph_dropped_lines_prune */

struct gone {
    struct ph_named_line **list;
    size_t count;
};

static void append(struct gone *gone, struct ph_named_line *line)
{
    gone->list = ph_realloc(gone->list, (gone->count + 1) * sizeof *gone->list);
    gone->list[gone->count++] = line;
}

static struct ph_hub *get_hub(struct ph_node *node, const struct ph_named_line *line)
{
    char *name = ph_copy_text(line->key, strcspn(line->key, "/"));
    struct ph_hub *hub = ph_hub_get(node, name);
    ph_free(name);
    return hub;
}

/* Those that this run has asked about are not asked about again. */
static void collect_gone(const void *node, VISIT when, void *arg)
{
    struct gone *gone = arg;
    struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if ((when != postorder && when != leaf) || !line->dropped || line->compared ||
        !ph_line_is_named(line))
        return;
    append(gone, line);
}

static void give_up(struct ph_configuration *configuration, struct ph_named_line *line)
{
    pthread_mutex_lock(&configuration->lock);
    line->hash = PH_APPLIED_GONE;
    pthread_mutex_unlock(&configuration->lock);
}

/* Adds the child to `ids`, unless the configuration of another node keeps it, or may keep it. */
static void add_gone(struct ph_configuration *configuration, struct ph_session *session,
                     struct ph_hub *hub, struct ph_named_line *line,
                     const struct ph_gone_child *child, struct ph_ids *ids)
{
    const char *id = child->id;
    enum ph_gone gone = child->gone;
    line->compared = true;
    if (configuration->compares)
        ph_changes_add_gone(&configuration->changes, hub, id, gone != PH_GONE_ENDS, child->node);
    if (configuration->is_copy)
        return;
    bool settled = gone == PH_GONE_ENDS || gone == PH_GONE_NAMED;
    if (gone == PH_GONE_ENDS)
        (void)!ph_ids_add(ids, id, strlen(id));
    if (configuration->retries ? settled : gone != PH_GONE_ENDS)
        ph_gone_say(session, child);
    configuration->open |= !settled;
    line->ends = gone == PH_GONE_ENDS;
    if (gone == PH_GONE_NAMED)
        give_up(configuration, line);
}

/* If the hub refuses, or the node ends while a lock may hold the stop, the lines stay in the list,
 * so that the next run tries again. */
static int stop_children(struct ph_configuration *configuration, struct ph_session *session,
                         struct ph_hub *hub, struct gone gone, struct ph_ids *ids)
{
    bool refused;
    int rc = ph_gone_stop(session, hub, ids, &refused);
    for (size_t i = 0; i < gone.count && !refused && rc != PH_ECANCELED; i++)
        if (gone.list[i]->ends)
            give_up(configuration, gone.list[i]);
    if (refused)
        configuration->refusal = rc;
    return rc;
}

/* At the node's start their children wait to learn whether they end. */
static void release_kept(struct ph_hub *hub, struct gone gone)
{
    struct ph_ids kept = {0};
    for (size_t i = 0; i < gone.count; i++) {
        const char *id = strchr(gone.list[i]->key, '/') + 1;
        if (!gone.list[i]->ends)
            (void)!ph_ids_add(&kept, id, strlen(id));
    }
    if (kept.count)
        ph_hub_release_outdated(hub, &kept);
}

static void add_all_gone(struct ph_configuration *configuration, struct ph_session *session,
                         struct ph_hub *hub, struct gone gone, bool asks, struct ph_ids *ids)
{
    struct ph_gone_question *question = ph_alloc(sizeof *question);
    for (size_t done = 0; done < gone.count; done += question->count) {
        struct ph_named_line **lines = gone.list + done;
        question->count = gone.count - done < PH_INQUIRY_IDS ? gone.count - done : PH_INQUIRY_IDS;
        for (size_t i = 0; i < question->count; i++)
            question->children[i] =
                (struct ph_gone_child){strchr(lines[i]->key, '/') + 1, PH_GONE_CUT_OFF, NULL};
        if (asks)
            ph_gone_ask(session, hub, question);
        for (size_t i = 0; i < question->count; i++)
            add_gone(configuration, session, hub, lines[i], &question->children[i], ids);
    }
    ph_free(question);
    if (!session->place.again)
        release_kept(hub, gone);
}

int ph_dropped_lines_stop(struct ph_configuration *configuration, struct ph_session *session)
{
    struct gone gone = {0};
    bool waits = !configuration->is_copy && !configuration->retries;
    int rc = 0;
    twalk_r(configuration->lines, collect_gone, &gone);
    for (size_t i = 0; i < gone.count && rc != PH_ECANCELED;) {
        char *name = ph_copy_text(gone.list[i]->key, strcspn(gone.list[i]->key, "/"));
        struct ph_hub *hub = ph_hub_get(session->node, name);
        struct ph_ids ids = {0};
        rc = hub ? ph_gone_await_others(session, hub, waits) : 0;
        struct gone of_hub = {.list = gone.list + i};
        for (; i < gone.count && ph_line_is_in_hub(gone.list[i], name); i++)
            of_hub.count++;
        if (hub && rc != PH_ECANCELED)
            add_all_gone(configuration, session, hub, of_hub, rc == 0, &ids);
        if (ids.count)
            rc = stop_children(configuration, session, hub, of_hub, &ids);
        ph_ids_fini(&ids);
        ph_hub_put(hub);
        ph_free(name);
    }
    ph_free(gone.list);
    return rc == PH_ECANCELED ? rc : 0;
}

static void collect_former(const void *node, VISIT when, void *former)
{
    struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if ((when == postorder || when == leaf) && !line->seen && !ph_line_is_named(line))
        append(former, line);
}

/* A line that was removed is kept so that it counts as new if it returns while its child has a
 * tombstone. That may be on another node only, so a list is pruned only when it is long, and not
 * on a node that may be apart from others. */
void ph_dropped_lines_prune(struct ph_configuration *configuration, struct ph_session *session)
{
    struct gone former = {0};
    twalk_r(configuration->lines, collect_former, &former);
    for (size_t i = 0; former.count > GONE_KEPT && i < former.count; i++) {
        struct ph_named_line *line = former.list[i];
        struct ph_hub *hub = get_hub(session->node, line);
        struct ph_status status = {0};
        if (hub)
            ph_status(hub, &status);
        bool apart = status.partitioned || (status.nodes < 2 && ph_session_links(session));
        if (status.settled && !apart && ph_line_is_forgotten(hub, strchr(line->key, '/') + 1)) {
            pthread_mutex_lock(&configuration->lock);
            tdelete(line, &configuration->lines, ph_named_line_compare);
            pthread_mutex_unlock(&configuration->lock);
            ph_named_line_free(line);
        }
        ph_hub_put(hub);
    }
    ph_free(former.list);
}
