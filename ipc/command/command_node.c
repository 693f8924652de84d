/* The commands modules, module load, stats, config and node, for the node as a whole. */
#include "ipc/command/command_run.h"
#include "ipc/command/configuration.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/child/modules.h"
#include "engine/child/process/monitor.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/members.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "ipc/command/changes.h"
#include "ipc/command/settings.h"
#include "ipc/link/discovery.h"
#include "ipc/link/links.h"

/* ---- modules -------------------------------------------------------------------------------- */

static void put_module(void *arg, const struct ph_module *module, const char *path)
{
    struct ph_rows *rows = arg;
    ph_rows_str(rows, module->name);
    ph_rows_str(rows, module->summary);
    ph_rows_str(rows, *path ? path : NULL);
    ph_rows_uint(rows, module->abi);
    ph_rows_bool(rows, module->save != NULL);
    ph_rows_end_row(rows);
}

int ph_command_modules(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "name", .type = PH_COLUMN_TEXT},
        {.key = "summary", .type = PH_COLUMN_TEXT},
        {.key = "path", .type = PH_COLUMN_TEXT},
        {.key = "abi", .type = PH_COLUMN_UINT, .wide = true},
        {.key = "saves", .type = PH_COLUMN_BOOL, .wide = true},
    };
    (void)args;
    struct ph_rows *rows = ph_session_rows(session, "module", columns, PH_COUNT_OF(columns), false);
    ph_modules_each(session->node->modules, put_module, rows);
    return ph_rows_finish(rows);
}

int ph_command_module_load(struct ph_session *session, const struct ph_args *args)
{
    struct ph_error error = {0};
    const char *path = args->words[0]->text;
    int rc = ph_module_load(session->node, path, &error);
    if (rc < 0)
        return ph_session_refuse(session, args->words[0], rc, &error);
    return ph_session_answer(session, NULL, "module_loaded", PH_VALUES(PH_STR("path", path)));
}

/* ---- stats ---------------------------------------------------------------------------------- */

static void json_number(struct ph_text *out, const char *key, uint64_t number)
{
    char last = out->length ? out->data[out->length - 1] : '{';
    ph_text_printf(out, "%s\"%s\":%llu", last == '{' ? "" : ",", key, (unsigned long long)number);
}

static void put_types(struct ph_text *out, const uint64_t *count)
{
    ph_text_put(out, "{");
    for (int type = 0; type < PH_EVENT_TYPES; type++)
        if (count[type])
            json_number(out, ph_event_name((enum ph_event_type)type), count[type]);
    ph_text_put(out, "}");
}

static void put_workers(struct ph_text *out, const struct ph_stats_sum *sum)
{
    const char *comma = "";
    ph_text_put(out, "[");
    for (int worker = 0; worker < PH_STATS_WORKERS; worker++) {
        if (!sum->per_worker[worker])
            continue;
        ph_text_printf(out, "%s{\"worker\":%d,\"steps\":%llu,\"by_type\":", comma, worker,
                       (unsigned long long)sum->per_worker[worker]);
        put_types(out, sum->per_worker_type[worker]);
        ph_text_put(out, "}");
        comma = ",";
    }
    ph_text_put(out, "]");
}

static void put_scheduler(struct ph_text *out, const struct ph_sched *sched)
{
    struct ph_sched_stats stats;
    ph_sched_stats(sched, &stats);
    ph_text_put(out, "{");
    json_number(out, "workers", stats.workers);
    json_number(out, "spares", stats.spares);
    json_number(out, "runs", stats.runs);
    json_number(out, "parks", stats.parks);
    json_number(out, "slow", stats.slow);
    ph_text_put(out, "}");
}

static void put_monitor(struct ph_text *out, const struct ph_monitor *monitor)
{
    struct ph_monitor_stats stats;
    ph_monitor_stats_any(monitor, &stats);
    ph_text_put(out, "{");
    json_number(out, "spawned", stats.spawned);
    json_number(out, "reaped", stats.reaped);
    json_number(out, "alive", stats.alive);
    json_number(out, "keeper_starts", stats.keeper_starts);
    json_number(out, "strays_killed", stats.strays_killed);
    json_number(out, "notify_invalid", stats.notify_invalid);
    json_number(out, "log_bytes", stats.log_bytes);
    ph_text_put(out, "}");
}

/* Prints the cluster figures of a hub; null on a node without links. */
static void put_cluster(struct ph_text *out, const struct ph_status *status, char *figures)
{
    const char *figure[2]; /* name and number */
    if (!figures) {
        ph_text_put(out, "null");
        return;
    }
    ph_text_put(out, "{");
    json_number(out, "nodes", status->nodes);
    json_number(out, "local", status->local);
    json_number(out, "migrating", status->migrating);
    while (ph_field_next(&figures, figure, PH_COUNT_OF(figure)))
        json_number(out, figure[0], strtoull(figure[1], NULL, 10));
    ph_text_put(out, "}");
}

static void put_link(struct ph_text *out, const struct ph_mesh_stats *stats)
{
    json_number(out, "rtt_us", stats->rtt_ms * 1000);
    json_number(out, "bytes_in", stats->bytes_in);
    json_number(out, "bytes_out", stats->bytes_out);
    json_number(out, "messages_in", stats->messages_in);
    json_number(out, "messages_out", stats->messages_out);
    json_number(out, "retransmits", stats->retransmits);
    json_number(out, "queued_bytes", stats->queued_bytes);
}

struct link_names {
    struct {
        char name[PH_NAME_MAX + 1];
        uint64_t peer;
    } list[PH_MEMBERS_MAX];
    size_t count;
};

static void copy_link_names(struct link_names *names, struct ph_hub *hub)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    for (uint16_t slot = 0; members && slot < members->count; slot++) {
        const struct ph_member_info *info = &members->list[slot];
        if (!info->peer)
            continue;
        memcpy(names->list[names->count].name, info->name, sizeof info->name);
        names->list[names->count++].peer = info->peer;
    }
    ph_rcu_exit();
}

/* Prints the figures of discovery; null if the node does not use it. */
static void put_beacon(struct ph_text *out, struct ph_links *links)
{
    struct ph_discovery_stats stats;
    if (!ph_links_beacon_stats(links, &stats)) {
        ph_text_put(out, "null");
        return;
    }
    ph_text_put(out, "{");
    json_number(out, "sent", stats.sent);
    json_number(out, "heard", stats.heard);
    json_number(out, "malformed", stats.malformed);
    json_number(out, "foreign", stats.foreign);
    json_number(out, "called", stats.called);
    json_number(out, "limited", stats.limited);
    ph_text_put(out, "}");
}

/* Prints the figures of all links together, of each link by the name of its node, and the dropped
 * frames by reason. */
static void put_links(struct ph_text *out, struct ph_session *session)
{
    struct ph_links *links = ph_session_links(session);
    struct ph_mesh_stats stats = {0};
    if (!links) {
        ph_text_put(out, "null");
        return;
    }
    struct link_names *names = ph_alloc(sizeof *names);
    copy_link_names(names, session->hub);
    ph_links_stats(links, 0, &stats);
    ph_text_put(out, "{");
    put_link(out, &stats);
    ph_text_put(out, ",\"refused\":{");
    for (int reason = 0; reason < PH_MESH_REFUSALS; reason++)
        json_number(out, ph_mesh_refusal_name((enum ph_mesh_refusal)reason), stats.refused[reason]);
    ph_text_put(out, "},\"beacon\":");
    put_beacon(out, links);
    ph_text_put(out, ",\"peers\":{");
    for (size_t i = 0; i < names->count; i++) {
        ph_links_stats(links, names->list[i].peer, &stats);
        ph_text_printf(out, "%s\"%s\":{", i ? "," : "", names->list[i].name);
        put_link(out, &stats);
        ph_text_put(out, "}");
    }
    ph_text_put(out, "}}");
    ph_free(names);
}

static const char *name_if(uint64_t any, enum ph_event_type type)
{
    return any ? ph_event_name(type) : NULL;
}

static int say_stats(struct ph_session *session, const struct ph_stats_sum *sum, char *figures)
{
    const struct ph_host *host = ph_host_of(session->hub);
    struct ph_text types = PH_TEXT_INIT, workers = PH_TEXT_INIT, scheduler = PH_TEXT_INIT;
    struct ph_text monitor = PH_TEXT_INIT, cluster = PH_TEXT_INIT, links = PH_TEXT_INIT;
    struct ph_text *const texts[] = {&types, &workers, &scheduler, &monitor, &cluster, &links};
    struct ph_status status;
    ph_status(session->hub, &status);
    put_types(&types, sum->count);
    put_workers(&workers, sum);
    put_scheduler(&scheduler, session->node->sched);
    put_monitor(&monitor, session->node->monitor);
    put_cluster(&cluster, &status, figures);
    put_links(&links, session);
    const struct ph_object_value values[] = {
        PH_STR("node", ph_node_name(session->node)),
        PH_STR("hub", ph_hub_name(session->hub)),
        PH_NUMBER("uptime_ms", DURATION, ph_node_uptime_ms(session->node)),
        PH_NUMBER("children", UINT, status.children),
        PH_NUMBER("steps", UINT, sum->steps),
        PH_NUMBER("step_total_ns", UINT, sum->ns),
        PH_NUMBER("step_p50_ns", UINT, sum->p50_ns),
        PH_NUMBER("step_p99_ns", UINT, sum->p99_ns),
        PH_NUMBER("step_max_ns", UINT, sum->max_ns),
        PH_STR("step_max_type", name_if(sum->max_ns, sum->max_type)),
        PH_NUMBER("step_max_cpu_ns", UINT, sum->max_cpu_ns),
        PH_STR("step_max_cpu_type", name_if(sum->max_cpu_ns, sum->max_cpu_type)),
        /* Relaxed: the figure is only displayed. */
        PH_NUMBER("queued", UINT, atomic_load_explicit(&host->queued, memory_order_relaxed)),
        PH_NUMBER("events", UINT, status.events),
        PH_NUMBER("starts", UINT, status.starts),
        PH_NUMBER("restarts", UINT, status.restarts),
        PH_NUMBER("gave_up", UINT, status.gave_up),
        PH_NUMBER("held_total", UINT, status.held_total),
        PH_NUMBER("discarded", UINT, status.discarded),
        PH_NUMBER("refused", UINT, status.refused),
        PH_NUMBER("expired", UINT, status.expired),
        PH_NUMBER("stray_writes", UINT, ph_registry_stray_writes(session->hub->registry)),
        PH_JSON("by_type", types.data),
        PH_JSON("by_worker", workers.data),
        PH_JSON("scheduler", scheduler.data),
        PH_JSON("monitor", monitor.data),
        PH_JSON("cluster", cluster.data),
        PH_JSON("links", links.data),
        PH_NUMBER("step_max_entries", UINT, sum->max_entries),
        PH_STR("step_max_entries_type", name_if(sum->max_entries, sum->max_entries_type)),
        {.text = NULL},
    };
    int rc = ph_session_object(session, "stats", values);
    for (size_t i = 0; i < PH_COUNT_OF(texts); i++)
        ph_text_fini(texts[i]);
    return rc;
}

int ph_command_stats(struct ph_session *session, const struct ph_args *args)
{
    (void)args;
    struct ph_hub *hub = session->hub;
    struct ph_stats_sum sum;
    int rc = 0;
    struct ph_text figures = PH_TEXT_INIT; /* figures of the cluster */
    if (ph_hub_directory(hub))
        rc = ph_session_inspect(session, hub, ph_cluster_inspect, &figures);
    if (rc < 0)
        return rc;
    ph_stats_read(ph_host_of(hub)->stats, &sum);
    rc = say_stats(session, &sum, figures.data);
    ph_text_fini(&figures);
    return rc;
}

/* ---- config, node --------------------------------------------------------------------------- */

static const struct ph_column config_columns[] = {
    {.key = "scope", .type = PH_COLUMN_TEXT},  {.key = "key", .type = PH_COLUMN_TEXT},
    {.key = "value", .type = PH_COLUMN_TEXT},  {.key = "unit", .type = PH_COLUMN_TEXT},
    {.key = "source", .type = PH_COLUMN_TEXT},
};

static void put_setting(struct ph_rows *rows, const char *const *fields)
{
    for (size_t i = 0; i < PH_COUNT_OF(config_columns); i++)
        ph_rows_str(rows, fields[i] && *fields[i] ? fields[i] : NULL);
    ph_rows_end_row(rows);
}

static void put_node_settings(struct ph_session *session, struct ph_rows *rows)
{
    const struct ph_settings *settings = session->place.settings;
    const struct ph_links *links = ph_session_links(session);
    for (int key = 0; settings && key < PH_SETTINGS; key++) {
        enum ph_setting_key name = (enum ph_setting_key)key;
        const char *value = settings->list[key].value, *source = settings->list[key].source;
        if (name == PH_SETTING_ADVERTISE && !value && links) {
            value = ph_links_endpoint(links);
            source = "listen"; /* the command */
        }
        const char *const fields[] = {"node", ph_setting_name(name), value, ph_setting_unit(name),
                                      source};
        put_setting(rows, fields);
    }
}

/* Is the value, a number in `unit`, equal to the default in its written form? */
static bool is_default(const char *value, const char *fallback, const char *unit)
{
    uint64_t said, given;
    bool known = strcmp(unit, "ms") == 0          ? ph_parse_duration(fallback, &said)
                 : strncmp(unit, "bytes", 5) == 0 ? ph_parse_size(fallback, &said)
                                                  : false;
    if (known && ph_parse_uint(value, UINT64_MAX, &given))
        return said == given;
    return strcmp(value, fallback) == 0;
}

static void put_hub_settings(struct ph_hub *hub, struct ph_rows *rows)
{
    struct ph_text text = PH_TEXT_INIT;
    const char *option[4]; /* key, value, default, unit */
    struct ph_hub_options options;
    ph_hub_options_now(hub, &options, NULL);
    ph_hub_options_print(&options, &text);
    char *cursor = text.data;
    while (ph_field_next(&cursor, option, PH_COUNT_OF(option))) {
        bool same = is_default(option[1], option[2], option[3]);
        const char *const fields[] = {hub->name, option[0], option[1], option[3],
                                      same ? "default" : "option"};
        put_setting(rows, fields);
    }
    ph_text_fini(&text);
}

static void put_limits(struct ph_rows *rows)
{
    static const struct {
        const char *key;
        unsigned long long value;
        const char *unit;
    } limits[] = {
        {"hubs", PH_HUBS_MAX, "hubs"},
        {"children", PH_CHILDREN_MAX, "children of a hub"},
        {"message", PH_MESSAGE_BYTES_MAX, "bytes"},
        {"mailbox", PH_MAILBOX_MAX, "messages"},
        {"unread", PH_UNREAD_BYTES_MAX, "bytes sent to a node"},
        {"spec", PH_SPEC_BYTES_MAX, "bytes"},
        {"locks", PH_LOCKS_MAX, "locks"},
        {"held", PH_GATE_HELD_MAX, "events"},
        {"queue", PH_QUEUE_MAX, "requests"},
        {"hooks", PH_HOOKS_MAX, "handlers"},
        {"history", (unsigned long long)PH_HISTORY_CHUNK_BYTES * PH_HISTORY_CHUNKS, "bytes"},
    };
    for (size_t i = 0; i < PH_COUNT_OF(limits); i++) {
        char value[24];
        snprintf(value, sizeof value, "%llu", limits[i].value);
        const char *const fields[] = {"limit", limits[i].key, value, limits[i].unit, "built-in"};
        put_setting(rows, fields);
    }
}

static void put_bound(struct ph_rows *rows, const char *key, uint64_t ms, const char *source)
{
    char value[24];
    snprintf(value, sizeof value, "%llu", (unsigned long long)ms);
    const char *const fields[] = {"bound", key, value, "ms", source};
    put_setting(rows, fields);
}

/* Silence after which a node is suspected. It leaves the others enough time to agree on a new view
 * before the node counts as dead. */
static uint64_t suspicion_ms(const struct ph_node *node)
{
    uint64_t margin_ms = 2 * node->heartbeat_ms;
    return node->dead_after_ms > 2 * margin_ms ? node->dead_after_ms - margin_ms
                                               : node->dead_after_ms / 2;
}

/* Prints the times that follow from the settings of failure detection. */
static void put_bounds(const struct ph_node *node, struct ph_rows *rows)
{
    put_bound(rows, "suspicion", suspicion_ms(node), "silence after which a node is a suspect");
    put_bound(rows, "failover", node->dead_after_ms + node->heartbeat_ms,
              "at worst, from a node's end to the start of its children elsewhere");
    put_bound(rows, "fencing", node->lease_ms,
              "without a quorum (any partition but diverge) a node stops its children after that");
    put_bound(rows, "fencing_margin", node->dead_after_ms - node->lease_ms,
              "between their end here and their start elsewhere");
}

int ph_command_config(struct ph_session *session, const struct ph_args *args)
{
    (void)args;
    struct ph_rows *rows =
        ph_session_rows(session, "setting", config_columns, PH_COUNT_OF(config_columns), false);
    put_node_settings(session, rows);
    if (session->hub)
        put_hub_settings(session->hub, rows);
    if (ph_session_links(session))
        put_bounds(session->node, rows);
    put_limits(rows);
    return ph_rows_finish(rows);
}

static bool is_sourced(const struct ph_session *session)
{
    return strcmp(session->script, session->place.main_file) != 0;
}

/* Would a restart of the node not take this setting of its configuration either? */
static bool is_passed_over(const struct ph_session *session, const char *key, const char *value,
                           struct ph_error *why)
{
    return session->place.configuration &&
           ph_settings_pass_over(
               session->place.settings,
               is_sourced(session) ? NULL : ph_configuration_settings(session->place.lines), key,
               value, why);
}

/* Checks a setting of a `node` line. The node already runs with its settings when the configuration
 * runs, so the line only has to agree with them. */
static int check_setting(const struct ph_session *session, const char *key, const char *value,
                         struct ph_error *error)
{
    static const struct ph_settings none = {0};
    const struct ph_settings *settings = session->place.settings;
    const char *have = NULL;
    bool differ = false;
    int rc = ph_settings_differ(settings ? settings : &none, key, value, &differ, &have, error);
    if (rc < 0)
        return rc;
    if (strcmp(key, "name") == 0 && strcmp(value, ph_node_name(session->node)) == 0)
        return 0;
    if (!differ)
        return 0;
    if (is_passed_over(session, key, value, error))
        return PH_EREFUSED;
    return ph_error_set(error, PH_EREFUSED,
                        "%s is set when the node starts: it is %s, restart the node to change it",
                        key, have ? have : "not set");
}

/* The first pass. It warns of a setting without effect, unless a second pass will refuse it. */
static void see_setting(struct ph_session *session, const char *key, const char *value)
{
    const struct ph_word *first = &session->statement->words[0];
    struct ph_error why = {0}, refusal = {0};
    if (!is_sourced(session))
        ph_configuration_see_setting(session->place.lines, key, value);
    if (is_passed_over(session, key, value, &why) &&
        (ph_configuration_changes(session->place.lines)->explains ||
         check_setting(session, key, value, &refusal) == 0))
        ph_session_warn(session, first, "%s", why.text);
}

int ph_command_node(struct ph_session *session, const struct ph_args *args)
{
    for (size_t i = 0; i < args->key_count; i++) {
        char pair[1024];
        snprintf(pair, sizeof pair, "%s", args->keys[i]);
        char *value = strchr(pair, '=');
        if (!value)
            continue;
        *value++ = '\0';
        struct ph_error error = {0};
        int rc = 0;
        if (session->place.looks)
            see_setting(session, pair, value);
        else
            rc = check_setting(session, pair, value, &error);
        if (rc < 0)
            return ph_session_error(session, NULL, rc, "%s", error.text);
    }
    return 0;
}
