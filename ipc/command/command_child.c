#include "ipc/command/command_run.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/child/process/monitor.h"
#include "engine/cluster/move_turns.h"
#include "engine/cluster/replicas.h"
#include "engine/node/host.h"
#include "ipc/command/child_row.h"
#include "ipc/link/links.h"

enum { CHILD_HISTORY = 10 };

/* ---- child ---------------------------------------------------------------------------------- */

static const struct ph_column detail_columns[] = {
    {.key = "instance", .type = PH_COLUMN_UINT},
    {.key = "program", .type = PH_COLUMN_TEXT},
    {.key = "spec", .type = PH_COLUMN_TEXT},
    {.key = "placements", .type = PH_COLUMN_JSON},
    {.key = "why", .type = PH_COLUMN_TEXT},
    {.key = "last_exit", .type = PH_COLUMN_TEXT},
    {.key = "last_exit_time", .type = PH_COLUMN_TEXT},
    {.key = "status", .type = PH_COLUMN_TEXT},
    {.key = "ready", .type = PH_COLUMN_BOOL},
    {.key = "cpu_ms", .type = PH_COLUMN_DURATION},
    {.key = "memory_bytes", .type = PH_COLUMN_BYTES},
    {.key = "log_lines", .type = PH_COLUMN_UINT},
    {.key = "log_dropped", .type = PH_COLUMN_UINT},
    {.key = "history", .type = PH_COLUMN_JSON},
    {.key = "next_run", .type = PH_COLUMN_TEXT},
};

/* A node's name needs no escapes. */
static bool put_instance(void *arg, const struct ph_instance_item *instance)
{
    struct ph_text *out = arg;
    ph_text_printf(out, "%s{\"node\":\"%s\",\"state\":\"%s\",\"mode\":\"%s\",\"pid\":",
                   out->length > 1 ? "," : "", instance->node, ph_state_name(instance->state),
                   instance->active ? "active" : "passive");
    if (instance->pid)
        ph_text_printf(out, "%llu", (unsigned long long)instance->pid);
    else
        ph_text_put(out, "null");
    ph_text_printf(out, ",\"instance\":%llu,\"epoch\":", (unsigned long long)instance->instance);
    if (instance->replica)
        ph_text_put(out, "null}");
    else
        ph_text_printf(out, "\"%llu.%s\"}", (unsigned long long)instance->epoch, instance->node);
    return true;
}

static void put_placements(struct ph_text *out, struct ph_hub *hub, const char *id)
{
    ph_text_put(out, "[");
    ph_instances(hub, id, put_instance, out);
    ph_text_put(out, "]");
}

static void put_rules(const struct ph_members *members, const struct ph_spec *spec,
                      struct ph_text *out)
{
    if (ph_rules_exist(spec) && !members->has_traits) {
        ph_text_put(out, "; its rules wait until all nodes are upgraded");
    } else if (spec && (spec->on || spec->not_on)) {
        ph_text_put(out, "; it has ");
        ph_rules_print(spec, out);
    }
}

struct failure {
    const char *id;
    struct ph_text text; /* of the child's last move; empty if that has not failed */
};

static bool note_failure(void *arg, const struct ph_record *record)
{
    struct failure *failure = arg;
    bool failed = strcmp(record->type, "move_aborted") == 0;
    if ((failed || strcmp(record->type, "child_left") == 0) &&
        strcmp(record->id, failure->id) == 0) {
        ph_text_clear(&failure->text);
        ph_text_put(&failure->text, failed ? record->text : "");
    }
    return true;
}

static void put_failure(struct ph_hub *hub, const char *id, struct ph_text *out)
{
    struct failure failure = {.id = id};
    ph_history_each_rcu(hub->history, 0, note_failure, &failure);
    if (failure.text.length)
        ph_text_printf(out, ": it could not move %s", failure.text.data);
    ph_text_fini(&failure.text);
}

static void put_link(struct ph_links *links, const struct ph_member_info *to, struct ph_text *out)
{
    struct ph_mesh_stats stats = {0};
    if (links && to->peer)
        ph_links_stats(links, to->peer, &stats);
    if (stats.queued_bytes >= stats.lent_bytes + PH_BACKLOG_FLOOD)
        ph_text_put(out, ": its move waits for the backlog on the link");
    else if (stats.queued_bytes && !stats.headroom)
        ph_text_put(out, ": its move waits until the link has time for it");
}

/* Only the child's own node knows what holds it there. */
static void put_delay(const struct ph_session *session, const struct ph_child_row *row,
                      const struct ph_entry *entry, const struct ph_member_info *to,
                      struct ph_text *out)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    bool moving = row->info.state == PH_STATE_MOVING;
    unsigned stage = moving ? PH_COPY_NONE : rare->copy_stage;
    struct ph_status status;
    ph_status(session->hub, &status);
    ph_text_put(out, ", where it is not yet");
    if (stage == PH_COPY_IN_LINE)
        ph_text_put(out, ": its move waits for the copies of other states");
    else if (stage == PH_COPY_GOING)
        ph_text_put(out, ": a copy of its state is on its way, see `moves`");
    else if (rare->retry_ms == PH_NEVER)
        ph_text_put(out, ": its move was aborted, and waits for `migrations retry ID`");
    else if (rare->deferred_ms)
        ph_text_put(out, ": it puts its move off");
    else if (status.paused)
        ph_text_put(out, "; moves are paused until `migrations resume`");
    else if (rare->retry_ms)
        put_failure(session->hub, entry->id, out);
    else if (moving)
        ph_text_put(out, ": it is paused for its move");
    else if (row->here)
        put_link(ph_session_links(session), to, out);
}

/* The child is pinned to a node that does not own it. */
static void put_pin(const struct ph_members *members, const struct ph_entry *entry,
                    struct ph_text *out)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    const struct ph_member_info *to = members->list, *end = to + members->count;
    while (to < end && !ph_pin_is_to(ph_entry_pin(entry), to->name_hash))
        to++;
    if (to == end || !to->in_view)
        ph_text_printf(out, ", since it is pinned to %s, which is not in the hub",
                       to == end ? "another node" : to->name);
    else if (spec && !ph_member_may_run(to, spec, NULL))
        ph_text_printf(out, ", since it is pinned to %s, which its rules do not allow", to->name);
    else if (to->draining || to->leaving)
        ph_text_printf(out, ", since it is pinned to %s, which is %s", to->name,
                       to->leaving ? "leaving" : "drained");
    else
        ph_text_printf(out, ", until %s, to which it is pinned, takes it", to->name);
}

/* Why it is where it is. */
static void put_why(const struct ph_session *session, const struct ph_child_row *row,
                    struct ph_text *out)
{
    struct ph_hub *hub = session->hub;
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    struct ph_entry *entry =
        members ? ph_directory_find_rcu(ph_hub_directory(hub), row->info.id, strlen(row->info.id))
                : NULL;
    if (!entry) {
        ph_text_put(out, "this is the only node");
        ph_rcu_exit();
        return;
    }
    uint16_t slot = ph_members_owner(members, ph_entry_hash(entry), entry);
    const struct ph_member_info *owner = slot < members->count ? &members->list[slot] : NULL;
    /* Relaxed: it is only shown. */
    uint64_t pin = ph_entry_pin(entry);
    if (!owner)
        ph_text_put(out, "no node may have it");
    else if (owner->draining)
        ph_text_printf(out, "%s is drained, but keeps it since no other node can take it",
                       owner->name);
    else if (ph_pin_is_to(pin, owner->name_hash))
        ph_text_printf(out, "it is pinned to %s", owner->name);
    else if (ph_entry_spread_to(entry) == owner->name_hash)
        ph_text_printf(out, "it is spread to %s", owner->name);
    else
        ph_text_printf(out, "the distribution gives it to %s", owner->name);
    if (owner && strcmp(owner->name, row->node) != 0)
        put_delay(session, row, entry, owner, out);
    else if (ph_entry_rare(entry)->retry_ms == PH_NEVER)
        ph_text_put(out, "; a move was aborted, so it stays until `migrations retry ID`");
    else if (owner && !owner->draining && pin && !ph_pin_is_to(pin, owner->name_hash))
        put_pin(members, entry, out);
    put_rules(members, ph_entry_spec_rcu(entry), out);
    struct ph_text lack = PH_TEXT_INIT;
    if (ph_replica_lacks_nodes_rcu(members, entry->id, entry, ph_entry_spec_rcu(entry), &lack))
        ph_text_printf(out, "; %s", lack.data);
    ph_text_fini(&lack);
    for (const struct ph_unfit *unfit = ph_entry_first_unfit_rcu(entry); unfit;
         unfit = ph_unfit_next_rcu(unfit))
        if (unfit->member < members->count)
            ph_text_printf(out, "; %s cannot run it: %s", members->list[unfit->member].name,
                           unfit->why);
    ph_rcu_exit();
}

/* What only OS processes have; a module child's row stays zeroed. */
static void read_process(struct ph_hub *hub, const char *id, struct ph_process_info *info)
{
    ph_rcu_enter();
    const struct ph_child *child = ph_registry_find_rcu(hub->registry, id, strlen(id));
    struct ph_process *process = child ? ph_child_process_rcu(child) : NULL;
    if (process)
        ph_process_inspect_any(process, info);
    ph_rcu_exit();
}

static void put_str_or_null(struct ph_rows *rows, const char *text)
{
    ph_rows_str(rows, *text ? text : NULL);
}

static void put_detail(struct ph_session *session, struct ph_rows *rows,
                       const struct ph_child_row *row)
{
    struct ph_process_info process = {0};
    struct ph_text placements = PH_TEXT_INIT, history = PH_TEXT_INIT, time = PH_TEXT_INIT;
    struct ph_text why = PH_TEXT_INIT, next = PH_TEXT_INIT;
    read_process(session->hub, row->info.id, &process);
    put_placements(&placements, session->hub, row->info.id);
    ph_history_json(session->hub, row->info.id, CHILD_HISTORY, &history);
    if (row->last_exit.length)
        ph_text_time(&time, ph_wall_of(row->last_exit_ms));
    if (row->next_ms)
        ph_text_time(&next, row->next_ms);
    ph_rows_uint(rows, row->info.instance);
    put_str_or_null(rows, ph_text_str(&row->program));
    ph_rows_str(rows, ph_text_str(&row->spec));
    ph_rows_str(rows, placements.data);
    put_why(session, row, &why);
    ph_rows_str(rows, why.data);
    put_str_or_null(rows, ph_text_str(&row->last_exit));
    put_str_or_null(rows, ph_text_str(&time));
    put_str_or_null(rows, process.status);
    ph_rows_bool(rows, row->info.pid ? process.ready : row->info.state == PH_STATE_RUNNING);
    ph_rows_uint(rows, process.cpu_ms);
    ph_rows_uint(rows, process.rss_bytes);
    ph_rows_uint(rows, process.log_seq);
    ph_rows_uint(rows, process.log_dropped);
    ph_rows_str(rows, history.data);
    put_str_or_null(rows, ph_text_str(&next));
    ph_text_fini(&placements);
    ph_text_fini(&history);
    ph_text_fini(&time);
    ph_text_fini(&why);
    ph_text_fini(&next);
}

int ph_command_child(struct ph_session *session, const struct ph_args *args)
{
    struct ph_column columns[PH_CHILD_COLUMNS + PH_COUNT_OF(detail_columns)];
    memcpy(columns, ph_child_columns, sizeof ph_child_columns);
    memcpy(columns + PH_CHILD_COLUMNS, detail_columns, sizeof detail_columns);
    struct ph_child_row row = {.wants_spec = true, .hides_secrets = session->place.reads};
    bool here = true;
    /* Readers get what is known here: another node would show its secrets to this one. */
    int rc = session->place.reads ? 0 : ph_session_elsewhere(session, args->words[0], &here);
    if (rc < 0 || !here)
        return rc;
    rc = ph_session_child(session, args->words[0], &row);
    if (rc == 0) {
        struct ph_rows *rows =
            ph_session_rows(session, "child", columns, PH_COUNT_OF(columns), true);
        ph_child_row_put(rows, &row);
        put_detail(session, rows, &row);
        ph_rows_end_row(rows);
        rc = ph_rows_finish(rows);
    }
    ph_child_row_fini(&row);
    return rc;
}
