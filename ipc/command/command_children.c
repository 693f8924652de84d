#include "ipc/command/command_run.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/replicas.h"
#include "engine/spec/ids.h"
#include "engine/spec/spec_keys.h"
#include "engine/spec/specs.h"
#include "ipc/command/changes.h"
#include "ipc/command/command_result.h"
#include "ipc/command/configuration.h"
#include "ipc/command/inquiry.h"
#include "ipc/command/meeting.h"
#include "ipc/command/starting.h"

enum {
    CALL_TIMEOUT_MS = 5000,
    EXPLAINED_MAX = 1000, /* a start of more children does not say what each one lacks */
    QUORUM_LOOK_MS = 100, /* a configuration looks that often whether it waits for a quorum */
};

/* ---- Requests ----------------------------------------------------------------------------- */

/* Keeps or awaits a request that was made with the result `rc`. */
static int conclude(struct ph_session *session, const struct ph_args *args, int rc,
                    struct ph_op *op, const char *type)
{
    int unkept = ph_session_keep(session, args, &op);
    if (unkept)
        return unkept;
    return ph_session_outcome(session, NULL, rc, op, type, ph_args_timeout(args, UINT64_MAX));
}

/* ---- start ---------------------------------------------------------------------------------- */

static int read_ids(struct ph_session *session, const struct ph_args *args, struct ph_ids *ids)
{
    for (size_t i = 0; i < args->word_count; i++) {
        const struct ph_word *word = args->words[i];
        struct ph_error error = {0};
        int rc = word->quoted ? ph_ids_add(ids, word->text, word->length)
                              : ph_ids_add_range(ids, word->text, &error);
        if (rc == 0)
            continue;
        ph_ids_fini(ids);
        return ph_session_error(session, word, rc, "%s",
                                error.text[0] ? error.text
                                              : "an id is 1 to 255 bytes without spaces");
    }
    return 0;
}

static struct ph_start_options start_options(const struct ph_session *session,
                                             const struct ph_args *args)
{
    const char *if_exists = ph_args_text(args, "if_exists");
    const char *on_failure = ph_args_text(args, "on_failure");
    struct ph_start_options options = {.if_exists = PH_IF_EXISTS_SAME};
    if (!if_exists && session->place.configuration)
        options.if_exists = PH_IF_EXISTS_KEEP;
    if (if_exists && strcmp(if_exists, "fail") == 0)
        options.if_exists = PH_IF_EXISTS_FAIL;
    else if (if_exists && strcmp(if_exists, "replace") == 0)
        options.if_exists = PH_IF_EXISTS_REPLACE;
    options.rollback = on_failure && strcmp(on_failure, "rollback") == 0;
    return options;
}

/* The first quorum may need nodes that begin when this one is ready: its configuration goes on, and
 * what it starts begins with the quorum. */
static bool waits_for_quorum(struct ph_session *session, struct ph_hub *hub, struct ph_op *op,
                             uint64_t timeout_ms)
{
    struct ph_status status;
    if (!session->place.configuration)
        return false;
    for (uint64_t waited_ms = 0; waited_ms < timeout_ms; waited_ms += QUORUM_LOOK_MS) {
        if (ph_op_wait(op, QUORUM_LOOK_MS, &session->waiter) != PH_ETIMEOUT)
            return false;
        ph_status(hub, &status);
        if (status.partitioned)
            return true;
    }
    return false;
}

/* A line of the configuration. `looks`: in its first pass. */
static int configure_line(struct ph_session *session, struct ph_ids *ids, struct ph_spec *spec,
                          bool by_difference)
{
    spec->configured = true;
    if (session->place.looks)
        return ph_configuration_see(session->place.lines, session, ids,
                                    by_difference ? spec : NULL);
    return ph_configuration_start(session->place.lines, session, ids, spec);
}

static int configure(struct ph_session *session, const struct ph_args *args, struct ph_ids *ids,
                     bool by_difference)
{
    size_t cursor = 0, length;
    const char *id;
    int rc = 0;
    if (!args->specs)
        return configure_line(session, ids, args->spec, by_difference);
    for (size_t i = 0; rc == 0 && (id = ph_ids_next(ids, &cursor, &length)); i++) {
        struct ph_ids one = {0};
        rc = ph_ids_add(&one, id, length);
        if (rc == 0)
            rc = configure_line(session, &one, args->specs[i], by_difference);
    }
    return rc;
}

static bool waits_for_end(const struct ph_args *args)
{
    const char *wait = ph_args_text(args, "wait");
    return wait && strcmp(wait, "exit") == 0;
}

/* A child whose end is waited for is a job, so by default it is not restarted. */
static int make_job(struct ph_session *session, struct ph_spec *spec)
{
    const char *rest;
    const struct ph_spec_key *restart = ph_spec_key_find("restart", &rest);
    if (spec->every)
        return ph_session_error(session, NULL, PH_EUSAGE,
                                "with every= it never ends for good: leave out wait=exit");
    bool said = spec->keys & UINT64_C(1) << ph_spec_key_index(restart);
    if (said && spec->restart == PH_RESTART_PERMANENT)
        return ph_session_error(session, NULL, PH_EUSAGE,
                                "with restart=permanent it never ends for good: use "
                                "restart=temporary or transient with wait=exit");
    return said ? 0 : ph_spec_set(spec, "restart", "temporary", NULL);
}

static int make_jobs(struct ph_session *session, const struct ph_args *args)
{
    int rc = make_job(session, args->spec);
    for (size_t i = 0; i < args->spec_count && rc == 0; i++)
        rc = make_job(session, args->specs[i]);
    return rc;
}

static int report_start(struct ph_session *session, const struct ph_args *args,
                        const struct ph_ids *asked, struct ph_awaited *awaited, struct ph_op *op)
{
    uint64_t timeout_ms =
        ph_args_timeout(args, waits_for_end(args) ? UINT64_MAX : PH_START_TIMEOUT_MS);
    int unkept = ph_session_keep(session, args, &op);
    if (unkept)
        return unkept;
    if (!op)
        return ph_session_under_way(session, "started", true);
    if (waits_for_quorum(session, session->hub, op, timeout_ms)) {
        ph_op_put(op);
        ph_session_note(session, "this node waits for a quorum (`quorum` says of how many nodes): "
                                 "what it is to start begins then");
        return ph_session_under_way(session, "started", true);
    }
    uint64_t waited_ms = ph_session_watch_ends(session, awaited, op, timeout_ms);
    int rc;
    ph_op_get(op);
    if (timeout_ms == UINT64_MAX)
        rc = ph_session_report(session, op, "started", true, timeout_ms);
    else if (waited_ms)
        rc =
            ph_session_report_rest(session, op, "started", true, waited_ms, timeout_ms - waited_ms);
    else
        rc = ph_session_await_up(session, op, asked, "started", timeout_ms);
    awaited->shared = ph_op_result(op)->same > 0;
    if (rc == PH_EPARTIAL && waits_for_end(args) && !ph_op_result(op)->rolled_back &&
        !ph_session_is_json(session))
        ph_session_note(session, "the others go on, and are not waited for");
    ph_op_put(op);
    return rc;
}

/* Names the first child whose rules leave too few nodes for its replicas. It is started all the
 * same, since such nodes may come later. */
static void find_lack(struct ph_hub *hub, const struct ph_args *args, const struct ph_ids *ids,
                      struct ph_text *note)
{
    struct ph_text lack = PH_TEXT_INIT;
    size_t cursor = 0;
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    for (size_t i = 0; members && !lack.length && i < (args->specs ? args->spec_count : 1); i++) {
        const struct ph_spec *spec = args->specs ? args->specs[i] : args->spec;
        const char *id = ph_ids_next(ids, &cursor, NULL);
        if (id && (spec->on || spec->not_on) &&
            ph_replica_lacks_nodes_rcu(members, id, NULL, spec, &lack)) {
            ph_text_printf(note, "%s: %s; it has ", id, lack.data);
            ph_rules_print(spec, note);
        }
    }
    ph_rcu_exit();
    ph_text_fini(&lack);
}

static int start_new(struct ph_session *session, const struct ph_args *args, struct ph_ids *ids,
                     struct ph_awaited *awaited)
{
    struct ph_start_options options = start_options(session, args);
    struct ph_op *op = NULL, **result = ph_args_op(args, &op);
    struct ph_error error = {0};
    struct ph_ids asked = {0};
    struct ph_text lack = PH_TEXT_INIT;
    int rc = ph_meeting_await_specs(session, args);
    if (rc)
        return rc;
    find_lack(session->hub, args, ids, &lack);
    rc = result && ids->count <= EXPLAINED_MAX ? ph_ids_add_all(&asked, ids) : 0;
    if (rc == 0)
        rc = args->specs ? ph_start_each(session->hub, ids, args->specs, &options, result, &error)
                         : ph_start(session->hub, ids, args->spec, &options, result, &error);
    rc = rc < 0 ? ph_session_refuse(session, NULL, rc, &error)
                : report_start(session, args, &asked, awaited, op);
    if (rc == 0 && lack.length)
        ph_session_warn(session, NULL,
                        "%s: add or undrain a node that matches, or lower replica.factor",
                        lack.data);
    ph_text_fini(&lack);
    ph_ids_fini(&asked);
    return rc;
}

static int report_up(struct ph_session *session, const struct ph_args *args, struct ph_op *op,
                     const struct ph_ids *asked, const char *type)
{
    int unkept = ph_session_keep(session, args, &op);
    if (unkept)
        return unkept;
    return op ? ph_session_await_up(session, op, asked, type, ph_args_timeout(args, UINT64_MAX))
              : ph_session_outcome(session, NULL, 0, op, type, 0);
}

/* Selects the children that are to begin as they were, and sets `may_return`. A child that `start`
 * names, or the only one of `restart`, is meant in whatever state it is at its turn. */
static int select_up(struct ph_session *session, const struct ph_args *args, struct ph_ids *ids,
                     struct ph_return *how)
{
    struct ph_target target;
    enum ph_target_past past = args->expr ? ph_where_asks_past(args->expr) : PH_PAST_STOPPED;
    int rc = ph_session_init_target(session, args, args->word_count, past, &target);
    if (rc < 0)
        return rc;
    bool only_one = target.ids.count == 1 && !target.matcher_count && !args->expr;
    rc = ph_target_ids_and_absent(&target, how->verb == PH_EVENT_START || only_one, ids,
                                  &how->may_return);
    ph_target_fini(&target);
    return rc < 0 ? ph_session_refuse(session, NULL, rc, NULL) : 0;
}

/* Starts or restarts children with the specs that they had. Moves `ids` and `may_return`. */
static int request_up(struct ph_session *session, const struct ph_args *args, struct ph_ids *ids,
                      struct ph_return *how)
{
    const char *type = how->verb == PH_EVENT_START ? "started" : "restarted";
    struct ph_op *op = NULL, **result = ph_args_op(args, &op);
    struct ph_ids asked = {0};
    int rc = ph_meeting_await_ids(session, args, ids);
    if (rc < 0)
        return rc;
    rc = result ? ph_ids_add_all(&asked, ids) : 0;
    struct ph_start_options options = start_options(session, args);
    how->options.rollback = options.rollback;
    if (options.if_exists == PH_IF_EXISTS_FAIL)
        how->options.if_exists = options.if_exists;
    if (rc == 0 && !args->expr) /* it cannot be tested on a child that another node remembers */
        rc = ph_session_recall(session, ids, ph_args_timeout(args, UINT64_MAX), &how->recalled);
    if (rc == 0) {
        rc = ph_hub_bring_back(session->hub, ids, how, result);
        how->may_return = NULL;
    } else {
        ph_specs_destroy(how->recalled);
    }
    rc = rc < 0 ? ph_session_refuse(session, NULL, rc, NULL)
                : report_up(session, args, op, &asked, type);
    ph_ids_fini(&asked);
    return rc;
}

/* Starts the children and, with wait=exit, waits for their end. `how` is for a start without a
 * spec. */
static int start(struct ph_session *session, const struct ph_args *args, struct ph_ids *ids,
                 struct ph_return *how)
{
    struct ph_awaited awaited = {0};
    uint64_t before_ms = ph_now_ms(), timeout_ms = ph_args_timeout(args, UINT64_MAX);
    bool until_end = waits_for_end(args);
    int rc = until_end && args->spec ? make_jobs(session, args) : 0;
    if (rc == 0 && until_end)
        rc = ph_session_prepare_end(session, args, ids, &awaited);
    if (rc == 0)
        rc = args->spec ? start_new(session, args, ids, &awaited)
                        : request_up(session, args, ids, how);
    uint64_t took_ms = ph_now_ms() - before_ms;
    if (rc == 0 && until_end)
        rc = ph_session_await_end(session, &awaited,
                                  timeout_ms > took_ms ? timeout_ms - took_ms : 0);
    ph_awaited_fini(&awaited);
    return rc;
}

/* A line with if_exists= is not compared: it runs each time, as other commands do. Its row leaves
 * out the spec, which may have secrets. */
static void see_command(struct ph_session *session, const struct ph_args *args)
{
    struct ph_statement shown = {.words = ph_alloc((args->word_count + 2) * sizeof *shown.words)};
    shown.words[shown.count++] = args->statement->words[0];
    for (size_t i = 0; i < args->word_count; i++)
        shown.words[shown.count++] = *args->words[i];
    shown.words[shown.count++] = *ph_args_value(args, "if_exists");
    ph_changes_add_command(ph_configuration_changes(session->place.lines),
                           session->hub ? ph_hub_name(session->hub) : session->coming, &shown);
    ph_free(shown.words);
}

int ph_command_start(struct ph_session *session, const struct ph_args *args)
{
    struct ph_ids ids = {0};
    struct ph_return how = {.verb = PH_EVENT_START};
    bool looks = session->place.looks;
    if (!args->spec && looks)
        return 0;
    int rc = args->spec ? read_ids(session, args, &ids) : select_up(session, args, &ids, &how);
    bool by_difference = args->spec && session->place.configuration &&
                         start_options(session, args).if_exists == PH_IF_EXISTS_KEEP;
    if (rc == 0 && by_difference && ph_args_value(args, "request"))
        rc = ph_session_error(session, ph_args_value(args, "request"), PH_EUSAGE,
                              "a line of a configuration is no request: leave out request=");
    if (rc == 0 && looks && session->place.again && !by_difference)
        see_command(session, args);
    if (rc == 0)
        rc = by_difference || looks ? configure(session, args, &ids, by_difference)
                                    : start(session, args, &ids, &how);
    ph_id_set_destroy(how.may_return);
    ph_ids_fini(&ids);
    return rc;
}

/* ---- stop, restart, signal ------------------------------------------------------------------ */

static int stop(struct ph_session *session, const struct ph_args *args)
{
    struct ph_ids ids = {0};
    struct ph_id_set *missing = NULL;
    struct ph_op *op = NULL;
    int rc = ph_session_select(session, args, &ids, &missing);
    if (rc < 0)
        return rc;
    if (session->place.configuration)
        ph_configuration_prepare_stop(session->place.lines, session, &ids);
    rc = ph_hub_stop_selected(session->hub, &ids, missing, ph_args_op(args, &op));
    ph_ids_fini(&ids);
    return conclude(session, args, rc, op, "stopped");
}

int ph_command_stop(struct ph_session *session, const struct ph_args *args)
{
    struct ph_status status = {0};
    int rc = stop(session, args);
    if (rc == 0 && !session->place.configuration) /* that may run before the first quorum */
        ph_status(session->hub, &status);
    if (status.partitioned)
        ph_session_warn(session, NULL,
                        "this node is partitioned: other nodes may run what was stopped until it "
                        "is back");
    return rc;
}

int ph_command_restart(struct ph_session *session, const struct ph_args *args)
{
    struct ph_ids ids = {0};
    uint64_t at_a_time = 0;
    ph_args_number(args, "at_a_time", &at_a_time);
    struct ph_return how = {.verb = PH_EVENT_RESTART, .at_a_time = (uint32_t)at_a_time};
    int rc = select_up(session, args, &ids, &how);
    if (rc == 0)
        rc = request_up(session, args, &ids, &how);
    ph_id_set_destroy(how.may_return);
    ph_ids_fini(&ids);
    return rc;
}

int ph_command_forget(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub;
    struct ph_ids ids = {0};
    struct ph_op *op = NULL;
    int rc = ph_session_past_targets(session, args, PH_PAST_ONLY, &hub, &ids);
    if (rc < 0)
        return rc;
    rc = ph_forget(hub, &ids, ph_args_op(args, &op));
    ph_ids_fini(&ids);
    return conclude(session, args, rc, op, "forgotten");
}

int ph_command_signal(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *name = args->words[args->word_count - 1];
    struct ph_hub *hub;
    struct ph_ids ids = {0};
    struct ph_op *op = NULL;
    int number;
    int rc = ph_signal_parse(name->text, &number);
    if (rc == 0)
        rc = ph_session_targets(session, args, args->word_count - 1, &hub, &ids);
    if (rc < 0)
        return rc;
    rc = ph_signal(hub, &ids, number, &op);
    ph_ids_fini(&ids);
    return ph_session_outcome(session, NULL, rc, op, "signaled", UINT64_MAX);
}

/* ---- send, call ----------------------------------------------------------------------------- */

static int message_error(struct ph_session *session, const struct ph_word *id, int rc)
{
    struct ph_child_info here;
    switch (rc) {
    case PH_ENOTFOUND:
        return ph_session_error(session, id, rc, "there is no child %s", id->text);
    case PH_EUNSUPPORTED:
        return ph_session_error(session, id, rc,
                                "%s is an OS process without socket=yes: it takes no messages",
                                id->text);
    case PH_ELIMIT:
        if (ph_lookup(session->hub, id->text, &here) == 0)
            return ph_session_error(session, id, rc, "the mailbox of %s is full", id->text);
        return ph_session_error(
            session, id, rc,
            "too many messages are on their way to %s or its node: try again later", id->text);
    default:
        return ph_session_error(session, id, rc, "%s: %s", id->text, ph_error_text(rc));
    }
}

int ph_command_send(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *id = args->words[0];
    struct ph_hub *hub = session->hub;
    int rc = ph_send(hub, id->text, args->text, strlen(args->text));
    if (rc == PH_ENOTFOUND) {
        if ((rc = ph_meeting_await_name(session, args)) < 0)
            return rc;
        rc = ph_send(hub, id->text, args->text, strlen(args->text));
    }
    if (rc < 0)
        return message_error(session, id, rc);
    return ph_session_answer(session, NULL, "sent", PH_VALUES(PH_STR("id", id->text)));
}

static int say_reply(struct ph_session *session, const char *id, const struct ph_op_result *result)
{
    const char *reply = result->reply ? result->reply : "";
    struct ph_object_value said = PH_STR("reply", reply);
    said.length = result->reply_length;
    if (!ph_session_is_json(session))
        return ph_session_line(session, reply, result->reply_length);
    return ph_session_object(session, "reply", PH_VALUES(PH_STR("id", id), said));
}

int ph_command_call(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *id = args->words[0];
    struct ph_hub *hub = session->hub;
    struct ph_op *op;
    int rc = ph_call(hub, id->text, args->text, strlen(args->text), &op);
    if (rc == PH_ENOTFOUND) {
        if ((rc = ph_meeting_await_name(session, args)) < 0)
            return rc;
        rc = ph_call(hub, id->text, args->text, strlen(args->text), &op);
    }
    if (rc < 0)
        return message_error(session, id, rc);
    uint64_t timeout_ms = ph_args_timeout(args, CALL_TIMEOUT_MS);
    rc = ph_op_wait(op, timeout_ms, &session->waiter);
    const struct ph_op_result *result = ph_op_result(op);
    if (rc == PH_ETIMEOUT)
        ph_session_error(session, id, rc, "%s did not answer within %llu ms", id->text,
                         (unsigned long long)timeout_ms);
    else if (rc < 0)
        ph_session_refuse(session, id, rc, NULL);
    else if ((rc = result->code) < 0 && !result->text[0])
        message_error(session, id, rc);
    else if (rc < 0)
        ph_session_error(session, id, rc, "%s: %s", id->text, result->text);
    else
        rc = say_reply(session, id->text, result);
    ph_op_put(op);
    return rc;
}
