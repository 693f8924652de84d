/* The commands nodes, owner, plan and quorum, for the members of a hub. */
#include "ipc/command/command_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/replicas.h"
#include "engine/node/host.h"
#include "ipc/command/node_list.h"
#include "ipc/command/plan.h"
#include "ipc/command/subject.h"
#include "ipc/link/links.h"

/* ---- nodes ---------------------------------------------------------------------------------- */

static const struct ph_column node_columns[] = {
    {.key = "name", .type = PH_COLUMN_TEXT},
    {.key = "endpoint", .type = PH_COLUMN_TEXT},
    {.key = "state", .type = PH_COLUMN_TEXT},
    {.key = "self", .type = PH_COLUMN_BOOL},
    {.key = "children", .type = PH_COLUMN_UINT},
    {.key = "uptime_ms", .type = PH_COLUMN_DURATION},
    {.key = "rtt_us", .type = PH_COLUMN_NULLABLE},
    {.key = "in_view", .type = PH_COLUMN_BOOL, .wide = true},
    {.key = "draining", .type = PH_COLUMN_BOOL, .wide = true},
    {.key = "since", .type = PH_COLUMN_TIME, .wide = true},
    {.key = "weight", .type = PH_COLUMN_NULLABLE, .wide = true},
    {.key = "labels", .type = PH_COLUMN_LIST, .wide = true},
    {.key = "load_percent", .type = PH_COLUMN_NULLABLE, .wide = true},
    {.key = "leader", .type = PH_COLUMN_BOOL, .wide = true},
};

/* The words of a list have blanks between them. */
static void put_labels(struct ph_rows *rows, const char *labels)
{
    char words[PH_LABELS_MAX + 1];
    snprintf(words, sizeof words, "%s", labels);
    for (char *comma = words; (comma = strchr(comma, ','));)
        *comma = ' ';
    ph_rows_str(rows, words);
}

static bool put_member(void *rows, const struct ph_node_item *member)
{
    ph_rows_str(rows, member->name);
    ph_rows_str(rows, *member->endpoint ? member->endpoint : NULL);
    ph_rows_str(rows, member->state);
    ph_rows_bool(rows, member->self);
    ph_rows_uint(rows, member->children);
    ph_rows_uint(rows, member->uptime_ms);
    ph_rows_uint(rows, member->rtt_us);
    ph_rows_bool(rows, member->in_view);
    ph_rows_bool(rows, member->draining);
    ph_rows_time(rows, ph_wall_of(member->since_ms));
    ph_rows_uint(rows, member->weight ? member->weight : UINT64_MAX);
    put_labels(rows, member->labels);
    ph_rows_uint(rows, member->load < 0 ? UINT64_MAX : (uint64_t)(100 * member->load + 0.5));
    ph_rows_bool(rows, member->leader);
    return ph_rows_end_row(rows) == 0;
}

static bool note_link_error(void *arg, const char *endpoint, const char *text)
{
    ph_session_note(arg, "%s: %s", endpoint, text);
    return true;
}

int ph_command_nodes(struct ph_session *session, const struct ph_args *args)
{
    if (ph_args_value(args, "at"))
        return ph_command_nodes_at(session, args);
    struct ph_rows *rows =
        ph_session_rows(session, "node", node_columns, PH_COUNT_OF(node_columns), false);
    ph_node_list(session->hub, ph_session_links(session), put_member, rows);
    int finished = ph_rows_finish(rows);
    if (ph_session_links(session) && !ph_session_is_json(session))
        ph_links_each_error(ph_session_links(session), note_link_error, session);
    return finished;
}

/* ---- owner ---------------------------------------------------------------------------------- */

static void put_owners_rcu(const struct ph_hub *hub, const char *id, size_t length,
                           struct ph_text *out)
{
    const struct ph_members *members = ph_members_rcu(hub);
    const struct ph_entry *entry = ph_directory_find_rcu(ph_hub_directory(hub), id, length);
    uint16_t replicas[PH_OWNERS_MAX];
    uint16_t primary = entry && ph_entry_spec_rcu(entry)
                           ? ph_members_owner(members, ph_entry_hash(entry), entry)
                           : ph_members_new_owner(members, id, entry);
    if (primary >= members->count)
        return;
    ph_text_put(out, members->list[primary].name);
    uint32_t count = ph_replica_nodes_rcu(members, id, entry, primary, replicas);
    for (uint32_t i = 0; i < count; i++)
        ph_text_printf(out, "\x1f%s", members->list[replicas[i]].name);
}

/* Lists the node to which the id belongs, and then those of its replicas; "" if there is none. */
static void find_owners(struct ph_session *session, const char *id, size_t length,
                        struct ph_text *names)
{
    ph_text_clear(names);
    ph_rcu_enter();
    if (ph_hub_directory(session->hub))
        put_owners_rcu(session->hub, id, length, names);
    else
        ph_text_put(names, session->node->name);
    ph_rcu_exit();
}

static int read_ids(struct ph_session *session, const struct ph_args *args, struct ph_ids *ids)
{
    struct ph_error error = {0};
    for (size_t i = 0; i < args->word_count; i++) {
        const struct ph_word *word = args->words[i];
        int rc = word->quoted ? ph_ids_add(ids, word->text, word->length)
                              : ph_ids_add_range(ids, word->text, &error);
        if (rc == PH_EUSAGE && word->quoted)
            return ph_session_error(session, word, rc, "%s: " PH_ID_RULE, ph_word_shown(word).text);
        if (rc < 0)
            return ph_session_refuse(session, word, rc, &error);
    }
    return 0;
}

int ph_command_owner(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},
        {.key = "nodes", .type = PH_COLUMN_LIST},
    };
    struct ph_ids ids = {0};
    int rc = read_ids(session, args, &ids);
    if (rc == 0) {
        struct ph_rows *rows =
            ph_session_rows(session, "owner", columns, PH_COUNT_OF(columns), false);
        size_t cursor = 0, length;
        struct ph_text names = PH_TEXT_INIT;
        for (const char *id; rc == 0 && (id = ph_ids_next(&ids, &cursor, &length));) {
            find_owners(session, id, length, &names);
            ph_rows_text(rows, id, length);
            ph_rows_str(rows, ph_text_str(&names));
            rc = ph_rows_end_row(rows);
        }
        ph_text_fini(&names);
        int finished = ph_rows_finish(rows);
        rc = rc < 0 ? rc : finished;
    }
    ph_ids_fini(&ids);
    return rc;
}

/* ---- plan ----------------------------------------------------------------------------------- */

static void put_plan_json(struct ph_text *rows, struct ph_text *unavailable,
                          const struct ph_plan *plan)
{
    for (size_t i = 0; i < plan->count; i++) {
        const struct ph_plan_row *row = &plan->rows[i];
        ph_text_put(rows, rows->length ? ",{\"id\":" : "[{\"id\":");
        ph_text_json(rows, row->id, strlen(row->id));
        ph_text_printf(rows, ",\"from\":\"%s\",\"to\":", row->from);
        ph_text_printf(rows, row->to[0] ? "\"%s\"}" : "null}", row->to);
        if (row->to[0])
            continue;
        ph_text_put(unavailable, unavailable->length ? "," : "[");
        ph_text_json(unavailable, row->id, strlen(row->id));
    }
    ph_text_put(rows, rows->length ? "]" : "[]");
    ph_text_put(unavailable, unavailable->length ? "]" : "[]");
}

/* Prints a plan as one JSON object. */
static int say_plan_object(struct ph_session *session, const struct ph_plan *plan)
{
    struct ph_text rows_json = PH_TEXT_INIT, unavailable = PH_TEXT_INIT;
    put_plan_json(&rows_json, &unavailable, plan);
    const struct ph_object_value values[] = {
        PH_NUMBER("moves", UINT, plan->moves),
        /* null: only the child knows the size of its state */
        PH_NUMBER("bytes", NULLABLE, UINT64_MAX),
        PH_JSON("unavailable", unavailable.data),
        PH_JSON("rows", rows_json.data),
        PH_NUMBER("ends_quorum", BOOL, plan->ends_quorum),
        PH_NUMBER("homeless", UINT, plan->unavailable),
        PH_JSON("to", plan->targets.data),
        PH_NUMBER("new_replicas", UINT, plan->replicas),
        PH_NUMBER("fewer_replicas", UINT, plan->thinned),
        {.text = NULL},
    };
    int rc = ph_session_object(session, "plan", values);
    ph_text_fini(&rows_json);
    ph_text_fini(&unavailable);
    return rc;
}

static void say_end_of_quorum(struct ph_session *session, const struct ph_plan *plan)
{
    struct ph_hub_options options;
    char cure[96] = "`quorum reset` says that those who are absent do not come back";
    ph_hub_options_now(session->hub, &options, NULL);
    if (options.partition == PH_PARTITION_STATIC)
        snprintf(cure, sizeof cure, "`hub set static.size=%u` lets so few go on", plan->left);
    else if (options.partition == PH_PARTITION_MAJORITY)
        snprintf(cure, sizeof cure, "if no absent node will come back, run `quorum reset %u` first",
                 plan->left);
    ph_session_note(session,
                    "the quorum would end, and everything would stop: %u nodes would be left, %u "
                    "are needed; %s",
                    plan->left, plan->needed, cure);
}

/* Prints the moves as a table, and their number as a remark. */
static int say_plan_rows(struct ph_session *session, const struct ph_plan *plan)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},
        {.key = "from", .type = PH_COLUMN_TEXT},
        {.key = "to", .type = PH_COLUMN_TEXT},
    };
    struct ph_rows *rows =
        ph_session_rows(session, "plan_row", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < plan->count; i++) {
        const struct ph_plan_row *row = &plan->rows[i];
        ph_rows_str(rows, row->id);
        ph_rows_str(rows, row->from);
        ph_rows_str(rows, row->to[0] ? row->to : NULL);
        ph_rows_end_row(rows);
    }
    int rc = ph_rows_finish(rows);
    ph_session_note(session, "%llu children would move%s", (unsigned long long)plan->moves,
                    plan->moves > plan->count ? "; some of them are listed" : "");
    if (plan->unavailable)
        ph_session_note(session, "%llu of them would have no node to run on",
                        (unsigned long long)plan->unavailable);
    if (plan->replicas)
        ph_session_note(session, "new replicas: %llu", (unsigned long long)plan->replicas);
    if (plan->thinned)
        ph_session_note(session, "children with fewer replicas than now: %llu",
                        (unsigned long long)plan->thinned);
    if (plan->ends_quorum)
        say_end_of_quorum(session, plan);
    return rc;
}

static int read_traits(const struct ph_args *args, struct ph_plan_change *change,
                       struct ph_traits *traits, struct ph_error *error)
{
    uint64_t weight = 0;
    const char *labels = ph_args_text(args, "label");
    if (!ph_args_number(args, "weight", &weight) && !labels)
        return 0;
    if (change->kind != PH_PLAN_JOIN)
        return ph_error_set(error, PH_EUSAGE, "label= and weight= are for `plan join`");
    change->traits = traits;
    return ph_traits_set(traits, weight, labels, error);
}

int ph_command_plan(struct ph_session *session, const struct ph_args *args)
{
    static const char *const kinds[] = {
        [PH_PLAN_JOIN] = "join", [PH_PLAN_LEAVE] = "leave", [PH_PLAN_DRAIN] = "drain"};
    const struct ph_word *verb = args->words[0], *node = args->words[1];
    struct ph_hub *hub;
    struct ph_plan plan;
    struct ph_error error = {0};
    size_t kind = 0;
    while (kind < PH_COUNT_OF(kinds) && strcmp(verb->text, kinds[kind]) != 0)
        kind++;
    if (kind == PH_COUNT_OF(kinds))
        return ph_session_error(session, verb, PH_EUSAGE,
                                "plan what? join NAME, leave NODE or drain NODE");
    if (!ph_name_is_valid(node->text))
        return ph_session_error(session, node, PH_EUSAGE, "a node's name is " PH_NAME_RULE);
    int rc = ph_session_hub(session, &hub);
    if (rc < 0)
        return rc;
    struct ph_plan_change change = {.kind = (enum ph_plan_kind)kind, .node = node->text};
    struct ph_traits traits;
    rc = read_traits(args, &change, &traits, &error);
    if (rc == 0)
        rc = ph_plan_make(hub, change, &plan, &error);
    if (rc < 0)
        return ph_session_error(session, node, rc, "%s", error.text);
    uint64_t limit;
    if (ph_args_number(args, "limit", &limit))
        ph_plan_shorten(&plan, limit);
    rc = ph_session_is_json(session) ? say_plan_object(session, &plan)
                                     : say_plan_rows(session, &plan);
    ph_plan_fini(&plan);
    return rc;
}

/* ---- quorum --------------------------------------------------------------------------------- */

struct ph_quorum ph_hub_quorum(struct ph_hub *hub)
{
    struct ph_quorum quorum = {.seen = 1, .size = 1};
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    if (members)
        quorum = (struct ph_quorum){.partitioned = members->partitioned,
                                    .seen = members->quorum_seen,
                                    .needed = members->quorum_needed,
                                    .size = members->quorum_max};
    ph_rcu_exit();
    return quorum;
}

static int say_quorum(struct ph_session *session, struct ph_hub *hub)
{
    struct ph_quorum quorum = ph_hub_quorum(hub);
    struct ph_hub_options options;
    ph_hub_options_now(hub, &options, NULL);
    const struct ph_object_value values[] = {
        PH_NUMBER("partitioned", BOOL, quorum.partitioned),
        PH_NUMBER("seen", UINT, quorum.seen),
        PH_NUMBER("needed", NULLABLE, quorum.needed ? quorum.needed : UINT64_MAX),
        PH_NUMBER("size", UINT, quorum.size),
        PH_STR("strategy", ph_partition_name(options.partition)),
        {.text = NULL},
    };
    return ph_session_object(session, "quorum", values);
}

static int reset_quorum(struct ph_session *session, const struct ph_args *args, struct ph_hub *hub)
{
    uint64_t size = 0;
    struct ph_op *op;
    if (args->word_count > 1)
        size = strtoull(args->words[1]->text, NULL, 10);
    if (!ph_hub_directory(hub))
        return ph_session_error(session, NULL, PH_EREFUSED,
                                "this node has no links: it is always a quorum of its own");
    int rc = ph_quorum_reset(hub, size, &op);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    rc = ph_session_wait(session, op, ph_args_timeout(args, UINT64_MAX));
    ph_op_put(op);
    return rc < 0 ? rc : say_quorum(session, hub);
}

int ph_command_quorum(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub = session->hub;
    return args->word_count ? reset_quorum(session, args, hub) : say_quorum(session, hub);
}
