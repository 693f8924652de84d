/* The commands status, hubs, hub create, hub set, hub stop, use and shutdown. */
#include "ipc/command/command_watch.h"
#include "ipc/command/configuration.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/node/host.h"
#include "engine/node/host_status.h"
#include "engine/node/node.h"
#include "ipc/command/changes.h"
#include "ipc/command/subject.h"
#include "ipc/command/unwaited.h"

enum { SET_TIMEOUT_MS = 30000 };

/* ---- status --------------------------------------------------------------------------------- */

static uint64_t lock_left(const struct ph_status *status)
{
    uint64_t now_ms = ph_now_ms();
    if (!status->level || status->deadline_ms == UINT64_MAX)
        return UINT64_MAX;
    return status->deadline_ms > now_ms ? status->deadline_ms - now_ms : 0;
}

static int say_status(struct ph_session *session, const struct ph_status *status)
{
    const struct ph_hub *hub = session->hub;
    const uint64_t *by_state = status->by_state;
    struct ph_quorum quorum = ph_hub_quorum(session->hub);
    struct ph_hub_options now, wanted;
    uint64_t version;
    struct ph_text taken = PH_TEXT_INIT; /* options that differ from this node's configuration */
    ph_hub_options_now(hub, &now, &wanted);
    ph_hub_options_differ(&now, &wanted, &taken);
    const struct ph_object_value values[] = {
        PH_STR("node", ph_node_name(session->node)),
        PH_STR("hub", ph_hub_name(hub)),
        PH_NUMBER("nodes", UINT, status->nodes),
        PH_NUMBER("children", UINT, status->children),
        PH_NUMBER("local", UINT, ph_hub_directory(hub) ? status->local : status->children),
        PH_NUMBER("starting", UINT, by_state[PH_STATE_STARTING]),
        PH_NUMBER("running", UINT, by_state[PH_STATE_RUNNING]),
        PH_NUMBER("backoff", UINT, by_state[PH_STATE_BACKOFF]),
        PH_NUMBER("stopping", UINT, by_state[PH_STATE_STOPPING]),
        PH_NUMBER("moving", UINT, by_state[PH_STATE_MOVING]),
        PH_NUMBER("failed", UINT, by_state[PH_STATE_FAILED]),
        PH_NUMBER("unknown", UINT, by_state[PH_STATE_UNKNOWN]),
        PH_NUMBER("migrating", UINT, status->migrating),
        PH_NUMBER("settled", BOOL, status->settled),
        PH_NUMBER("partitioned", BOOL, status->partitioned),
        PH_NUMBER("paused", BOOL, status->paused),
        PH_NUMBER("locked", BOOL, status->level > 0),
        PH_NUMBER("level", UINT, status->level),
        PH_STR("holder", status->level ? status->holder : NULL),
        PH_STR("reason", status->level ? status->reason : NULL),
        PH_NUMBER("lock_left_ms", NULLABLE, lock_left(status)),
        PH_NUMBER("locks", UINT, status->locks),
        PH_NUMBER("held", UINT, status->held),
        PH_WIDE("held_total", UINT, status->held_total),
        PH_WIDE("discarded", UINT, status->discarded),
        PH_WIDE("refused", UINT, status->refused),
        PH_WIDE("expired", UINT, status->expired),
        PH_NUMBER("events", UINT, status->events),
        PH_WIDE("steps", UINT, status->steps),
        PH_WIDE("starts", UINT, status->starts),
        PH_NUMBER("restarts", UINT, status->restarts),
        PH_NUMBER("gave_up", UINT, status->gave_up),
        PH_WIDE("stopping_hub", BOOL, status->stopping),
        PH_NUMBER("uptime_ms", DURATION, ph_node_uptime_ms(session->node)),
        PH_WIDE("version", UINT, status->version),
        PH_WIDE("time", TIME, ph_wall_of(status->now_ms)),
        PH_WIDE("quorum_seen", UINT, quorum.seen),
        PH_WIDE("quorum_needed", NULLABLE, quorum.needed ? quorum.needed : UINT64_MAX),
        PH_NUMBER("conflicts", UINT, status->conflicts),
        PH_STR("options_taken", taken.data),
        PH_WIDE("replicated", BOOL, ph_subjects_have_replicas(hub)),
        PH_WIDE("meeting", BOOL, ph_host_is_to_meet(ph_host_of(session->hub), &version)),
        {.text = NULL},
    };
    int rc = ph_session_object(session, "status", values);
    ph_text_fini(&taken);
    return rc;
}

int ph_command_status(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub = session->hub;
    struct ph_status status;
    uint64_t after;
    if (ph_args_value(args, "at"))
        return ph_command_status_at(session, args);
    if (ph_args_number(args, "after", &after)) {
        uint64_t timeout_ms = ph_args_timeout(args, UINT64_MAX);
        int rc = ph_session_await_change(session, after, timeout_ms);
        if (rc == PH_ETIMEOUT)
            return ph_session_error(session, NULL, rc, "no change for %llu ms",
                                    (unsigned long long)timeout_ms);
        if (rc < 0)
            return ph_session_end_wait(session, rc);
    }
    ph_status(hub, &status);
    return say_status(session, &status);
}

/* ---- hubs ----------------------------------------------------------------------------------- */

struct hub_list {
    struct ph_session *session;
    struct ph_rows *rows;
};

static bool put_hub(void *arg, struct ph_hub *hub)
{
    struct hub_list *list = arg;
    struct ph_status status;
    ph_status(hub, &status);
    ph_rows_str(list->rows, ph_hub_name(hub));
    ph_rows_bool(list->rows, hub == list->session->hub);
    ph_rows_str(list->rows, status.stopping ? "stopping" : "running");
    ph_rows_uint(list->rows, status.nodes);
    ph_rows_uint(list->rows, status.children);
    ph_rows_uint(list->rows, status.by_state[PH_STATE_RUNNING]);
    ph_rows_uint(list->rows, status.by_state[PH_STATE_FAILED]);
    ph_rows_bool(list->rows, status.level > 0);
    ph_rows_uint(list->rows, status.events);
    return ph_rows_end_row(list->rows) == 0;
}

int ph_command_hubs(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "name", .type = PH_COLUMN_TEXT},     {.key = "in_use", .type = PH_COLUMN_BOOL},
        {.key = "state", .type = PH_COLUMN_TEXT},    {.key = "nodes", .type = PH_COLUMN_UINT},
        {.key = "children", .type = PH_COLUMN_UINT}, {.key = "running", .type = PH_COLUMN_UINT},
        {.key = "failed", .type = PH_COLUMN_UINT},   {.key = "locked", .type = PH_COLUMN_BOOL},
        {.key = "events", .type = PH_COLUMN_UINT},
    };
    (void)args;
    struct hub_list list = {
        .session = session,
        .rows = ph_session_rows(session, "hub", columns, PH_COUNT_OF(columns), false),
    };
    ph_node_each_hub(session->node, put_hub, &list);
    return ph_rows_finish(list.rows);
}

static int say_hub(struct ph_session *session, const char *type, const char *name, uint64_t changed)
{
    return ph_session_answer(session, NULL, type,
                             PH_VALUES(PH_STR("name", name), PH_NUMBER("changed", UINT, changed)));
}

/* A reload gives the hub all `hub create` lines at once: the earlier ones, and of the later ones
 * what it has already. */
static void put_other_lines(struct ph_session *session, struct ph_hub *hub, struct ph_text *said)
{
    const char *name = ph_hub_name(hub);
    const struct ph_hub_options *earlier = ph_hub_lines_find(&session->hub_lines, name);
    struct ph_hub_options now, wanted;
    ph_hub_options_now(hub, &now, &wanted);
    ph_hub_lines_keep(ph_configuration_hub_lines(session->place.lines), name, &wanted, said);
    ph_text_put(said, earlier ? earlier->said : "");
}

/* Changes options of the hub on all nodes, and waits until all members have them. */
static int set_options(struct ph_session *session, const struct ph_args *args, struct ph_hub *hub,
                       enum ph_options_source source)
{
    struct ph_hub_options asked;
    struct ph_text said = PH_TEXT_INIT;
    struct ph_error error = {0};
    struct ph_op *op;
    const char *type = source == PH_OPTIONS_COMMAND ? "hub_set" : "hub_created";
    int rc = ph_hub_options_parse(&asked, args->keys, args->key_count, &error);
    if (rc < 0)
        return ph_session_error(session, NULL, rc, "%s", error.text);
    if (source == PH_OPTIONS_CONFIGURED)
        put_other_lines(session, hub, &said);
    ph_text_put(&said, asked.said);
    rc = ph_hub_set_options(hub, ph_text_str(&said), source, &op, &error);
    ph_text_fini(&said);
    if (rc < 0)
        return ph_session_error(session, NULL, rc, "%s", error.text);
    uint64_t meeting_ms = 2 * session->node->dead_after_ms; /* it may wait for that first */
    rc = ph_session_wait(session, op, ph_args_timeout(args, meeting_ms + SET_TIMEOUT_MS));
    uint64_t changed = rc == 0 ? ph_op_result(op)->changed : 0;
    ph_op_put(op);
    return rc < 0 ? rc : say_hub(session, type, ph_hub_name(hub), changed);
}

/* A copy of the arguments without their keys, and with room for them. The caller frees `keys`. */
static struct ph_args without_keys(const struct ph_args *args)
{
    struct ph_args rest = *args;
    rest.keys = ph_alloc((args->key_count + 1) * sizeof *rest.keys);
    rest.key_count = 0;
    return rest;
}

/* The start has accepted a further line for a hub. Its keys are not new for the next reload. */
static int add_line(struct ph_session *session, const struct ph_args *args, struct ph_hub *hub,
                    const struct ph_hub_options *wanted)
{
    struct ph_args rest = without_keys(args);
    for (size_t i = 0; i < args->key_count; i++)
        if (!ph_hub_options_line(wanted, args->keys[i]))
            rest.keys[rest.key_count++] = args->keys[i];
    int rc = rest.key_count ? set_options(session, &rest, hub, PH_OPTIONS_ADDED)
                            : say_hub(session, "hub_created", ph_hub_name(hub), 0);
    ph_free(rest.keys);
    return rc;
}

/* Handles `hub create` for a hub that exists. That is no error if the options are the same. If a
 * configuration runs again, its new options are set. */
static int same_hub(struct ph_session *session, const struct ph_args *args, struct ph_hub *hub)
{
    struct ph_hub_options asked, now, wanted;
    struct ph_text ignored = PH_TEXT_INIT;
    struct ph_error error = {0};
    const char *name = args->words[0]->text;
    struct ph_status status;
    if (session->place.again)
        return set_options(session, args, hub, PH_OPTIONS_CONFIGURED);
    ph_status(hub, &status);
    if (status.stopping)
        return ph_session_error(session, args->words[0], PH_ESTOPPING,
                                "the hub %s is being stopped: create it when that is over", name);
    int rc = ph_hub_options_parse(&asked, args->keys, args->key_count, &error);
    if (rc < 0)
        return ph_session_error(session, NULL, rc, "%s", error.text);
    ph_hub_options_now(hub, &now, &wanted);
    bool same = ph_hub_options_differ(&asked, &now, &ignored) == 0 ||
                ph_hub_options_differ(&asked, &wanted, &ignored) == 0;
    ph_text_fini(&ignored);
    if (same && session->place.configuration)
        return add_line(session, args, hub, &wanted);
    if (same)
        return say_hub(session, "hub_created", name, 0);
    return ph_session_error(session, args->words[0], PH_EEXISTS,
                            "there is a hub %s with other options: `hub set` changes them", name);
}

/* A configuration that is only looked at: notes what its `hub create` changes. Only new lines do;
 * an option that the file does not name any more keeps its value. */
static void see_hub(struct ph_session *session, const struct ph_args *args, const char *name)
{
    struct ph_hub *hub = ph_hub_get(session->node, name);
    struct ph_hub_options asked, now, wanted;
    ph_configuration_see_hub(session->place.lines, name);
    if (!hub)
        ph_configuration_see_command(session->place.lines, session);
    else if (ph_hub_options_parse(&asked, args->keys, args->key_count, NULL) == 0) {
        ph_hub_options_now(hub, &now, &wanted);
        struct ph_hub_options next = now;
        struct ph_text news = PH_TEXT_INIT;
        ph_hub_options_news(asked.said, wanted.said, &news);
        if (ph_hub_options_merge(&next, ph_text_str(&news), NULL) == 0)
            ph_configuration_see_options(session->place.lines, name, &next, &now);
        ph_text_fini(&news);
    }
    ph_hub_put(hub);
}

static int create_missing(struct ph_session *session, const struct ph_args *args,
                          struct ph_hub **hub, struct ph_error *error)
{
    struct ph_new_hub wanted = {
        .name = args->words[0]->text, .options = args->keys, .option_count = args->key_count};
    if (session->place.configuration)
        ph_configuration_prepare_hub(session->place.lines, &wanted);
    else if (session->place.lines)
        ph_configuration_prepare_other_hub(session->place.lines, &wanted);
    return ph_hub_create_from(session->node, &wanted, hub, error);
}

static int create_hub(struct ph_session *session, const struct ph_args *args)
{
    const char *name = args->words[0]->text;
    if (session->place.looks) {
        see_hub(session, args, name);
        if (!session->hub && !session->coming[0])
            ph_session_expect_hub(session, name);
        return 0;
    }
    struct ph_hub *hub = ph_hub_get(session->node, name);
    struct ph_error error = {0};
    int rc = hub ? PH_EEXISTS : create_missing(session, args, &hub, &error);
    if (rc == PH_EEXISTS && !hub) /* another session was faster */
        hub = ph_hub_get(session->node, name);
    if (rc < 0 && !hub)
        return ph_session_refuse(session, args->words[0], rc, &error);
    if (rc < 0) {
        int same = same_hub(session, args, hub);
        ph_hub_put(hub);
        return same;
    }
    if (!session->hub && !session->coming[0])
        session->hub = hub;
    else
        ph_hub_put(hub);
    if (session->place.configuration)
        ph_configuration_hub_came(session->place.lines, session);
    return say_hub(session, "hub_created", name, 1);
}

/* A line whose options cannot be set leaves them to the next one, as at the start. */
static bool counts(const struct ph_session *session, int rc, const struct ph_hub_options *options)
{
    struct ph_error ignored = {0};
    return (rc == 0 && !session->place.looks) || ph_hub_options_check(options, &ignored) == 0;
}

/* Refuses an option to which an earlier line has given another value. */
static int refuse_option(struct ph_session *session, const struct ph_word *name, const char *option)
{
    char shown[sizeof "hub create " + PH_NAME_MAX], why[256];
    snprintf(shown, sizeof shown, "hub create %s", name->text);
    snprintf(why, sizeof why,
             "an earlier line of the configuration has another %.*s=, and that line counts; "
             "remove one of the two, or write `hub set`",
             (int)strcspn(option, "="), option);
    if (!session->place.looks)
        return ph_session_error(session, name, PH_EEXISTS, "%s: %s", shown, why);
    ph_changes_add_refused(ph_configuration_changes(session->place.lines), session, name->text,
                           shown, why);
    return 0;
}

/* Applies the options of a line that the `earlier` lines for its hub do not name. */
static int repeat_hub(struct ph_session *session, const struct ph_args *args,
                      struct ph_hub_options *earlier)
{
    const char *refused = NULL;
    struct ph_hub_options all = *earlier;
    struct ph_args rest = without_keys(args);
    for (size_t i = 0; i < args->key_count; i++)
        if (!ph_hub_options_line(earlier, args->keys[i]))
            rest.keys[rest.key_count++] = args->keys[i];
        else if (!refused && ph_hub_line_contradicts(earlier, args->keys[i]))
            refused = args->keys[i];
    int rc = 0;
    if (ph_hub_options_change(&all, rest.keys, rest.key_count, NULL) || rest.key_count)
        rc = create_hub(session, &rest);
    else if (!refused && !session->place.looks)
        rc = say_hub(session, "hub_created", args->words[0]->text, 0);
    if (counts(session, rc, &all))
        *earlier = all;
    ph_free(rest.keys);
    return rc == 0 && refused ? refuse_option(session, args->words[0], refused) : rc;
}

int ph_command_hub_create(struct ph_session *session, const struct ph_args *args)
{
    const char *name = args->words[0]->text;
    struct ph_hub_options *earlier = ph_hub_lines_find(&session->hub_lines, name), asked;
    if (!session->place.again || ph_hub_options_parse(&asked, args->keys, args->key_count, NULL))
        return create_hub(session, args);
    if (earlier)
        return repeat_hub(session, args, earlier);
    int rc = create_hub(session, args);
    if (counts(session, rc, &asked))
        ph_hub_lines_put(&session->hub_lines, name, &asked);
    return rc;
}

static int see_options(struct ph_session *session, const struct ph_args *args,
                       const struct ph_word *name)
{
    struct ph_hub *hub = ph_hub_get(session->node, name           ? name->text
                                                   : session->hub ? ph_hub_name(session->hub)
                                                                  : session->coming);
    struct ph_hub_options now, changed;
    if (!hub) { /* the file creates it */
        ph_configuration_see_command(session->place.lines, session);
        return 0;
    }
    ph_hub_options_now(hub, &now, NULL);
    changed = now;
    if (ph_hub_options_change(&changed, args->keys, args->key_count, NULL) == 0)
        ph_configuration_see_options(session->place.lines, ph_hub_name(hub), &changed, &now);
    ph_hub_put(hub);
    return 0;
}

int ph_command_hub_set(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *name = args->word_count ? args->words[0] : NULL;
    struct ph_hub *hub;
    if (session->place.looks)
        return see_options(session, args, name);
    if (!name) {
        int rc = ph_session_hub(session, &hub);
        return rc < 0 ? rc : set_options(session, args, hub, PH_OPTIONS_COMMAND);
    }
    hub = ph_hub_get(session->node, name->text);
    if (!hub)
        return ph_session_error(session, name, PH_ENOTFOUND,
                                "there is no hub %s; `hubs` lists them", name->text);
    int rc = set_options(session, args, hub, PH_OPTIONS_COMMAND);
    ph_hub_put(hub);
    return rc;
}

static bool say_successor(void *session, struct ph_hub *hub)
{
    ph_session_note(session,
                    "further commands are for the hub %s, unless `use` or `hub create` comes first",
                    ph_hub_name(hub));
    return false;
}

int ph_command_hub_stop(struct ph_session *session, const struct ph_args *args)
{
    const char *name = args->words[0]->text;
    struct ph_op *op;
    struct ph_error error = {0};
    struct ph_hub *hub = ph_hub_get(session->node, name);
    if (!hub && !session->place.looks) /* a configuration may create it */
        return ph_session_error(session, args->words[0], PH_ENOTFOUND,
                                "there is no hub %s; `hubs` lists them", name);
    ph_unwaited_await_hub(hub, &session->waiter, UINT64_MAX);
    ph_configuration_note_ended(session->place.lines, hub);
    int rc = ph_hub_stop(hub, &op, &error);
    if (rc < 0) {
        ph_session_refuse(session, NULL, rc, &error);
    } else {
        rc = ph_session_wait(session, op, UINT64_MAX);
        ph_op_put(op);
    }
    if (rc == 0 && session->hub == hub) {
        ph_hub_put(session->hub);
        session->hub = NULL;
        ph_node_each_hub(session->node, say_successor, session);
    }
    ph_hub_put(hub);
    return rc < 0 ? rc : say_hub(session, "hub_stopped", name, 1);
}

/* The hub runs, because a command or an earlier version of the file has created it. */
static void warn_of_lack(struct ph_session *session, const struct ph_word *name)
{
    if (session->place.looks && !session->statement->tolerated &&
        ph_configuration_lacks_hub(session->place.lines, name->text))
        ph_session_warn(session, name,
                        "no earlier line creates the hub %s, so this one fails at "
                        "the next start of the node; add `hub create %s`",
                        name->text, name->text);
}

int ph_command_use(struct ph_session *session, const struct ph_args *args)
{
    const char *name = args->words[0]->text;
    if (session->place.looks && ph_configuration_creates_hub(session->place.lines, name)) {
        ph_session_expect_hub(session, name);
        return 0;
    }
    struct ph_hub *hub = ph_hub_get(session->node, name);
    /* A configuration goes on after a failure, and must not start its children in another hub. */
    if (!hub && session->place.configuration && !session->statement->tolerated)
        ph_session_expect_hub(session, name);
    if (!hub)
        return ph_session_error(session, args->words[0], PH_ENOTFOUND,
                                "there is no hub %s; `hubs` lists them", name);
    warn_of_lack(session, args->words[0]);
    bool changed = hub != session->hub;
    if (session->hub)
        ph_hub_put(session->hub);
    session->hub = hub;
    session->coming[0] = '\0';
    return say_hub(session, "use", name, changed);
}

/* ---- shutdown ------------------------------------------------------------------------------- */

int ph_command_shutdown(struct ph_session *session, const struct ph_args *args)
{
    (void)args;
    if (!session->place.shutdown)
        return ph_session_error(session, NULL, PH_EREFUSED,
                                "the program around this node ends it; `exit` ends the script");
    ph_unwaited_await_node(session->node, &session->waiter);
    session->place.shutdown(session->place.arg);
    return ph_session_answer(session, NULL, "shutdown",
                             PH_VALUES(PH_STR("node", ph_node_name(session->node))));
}
