/* `status`, `nodes` and `hooks` at a moment of the past. They have those members of the present
 * forms that the history can tell. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "ipc/command/command_watch.h"
#include "ipc/command/rewind.h"

/* A value at the moment. The first later record that changes it tells what it was, and without one
 * it is as at present. So it does not matter which earlier records were dropped. */
struct setting {
    uint64_t value;
    bool told; /* by such a record */
};

/* What this node's own records say about its gate, quorum and hooks. */
struct replay {
    int64_t until_ms; /* on the monotonic clock */
    uint64_t events;
    struct setting level, partitioned, paused;
    bool locks_change; /* after the moment */
    bool moves_wait;   /* by the last record so far */
    char locker[PH_NAME_MAX + 1], holder[PH_NAME_MAX + 1];
    struct hook {
        char id[PH_NAME_MAX + 1], name[PH_NAME_MAX + 1];
    } hooks[PH_HOOKS_MAX];
    size_t hook_count;
};

static void replay_hook(struct replay *replay, const char *text, bool added)
{
    struct hook hook;
    if (sscanf(text, "%64s on %64s", hook.id, hook.name) != 2)
        return;
    for (size_t i = 0; i < replay->hook_count; i++)
        if (strcmp(replay->hooks[i].id, hook.id) == 0)
            replay->hooks[i] = replay->hooks[--replay->hook_count];
    if (added && replay->hook_count < PH_HOOKS_MAX)
        replay->hooks[replay->hook_count++] = hook;
}

/* The lock that has raised the gate holds it. The records do not say who does after it has fallen.
 */
static void replay_level(struct replay *replay, const char *text)
{
    unsigned before, level;
    if (sscanf(text, "%3u -> %3u", &before, &level) != 2)
        return;
    memcpy(replay->holder, replay->locker, sizeof replay->holder);
    replay->locker[0] = '\0';
    if (level < before)
        replay->holder[0] = '\0';
}

static bool is_unlock(const char *type)
{
    return strcmp(type, "gate_unlocked") == 0 || strcmp(type, "gate_expired") == 0;
}

static void replay_earlier(struct replay *replay, const char *type, const char *text)
{
    char lock[PH_NAME_MAX + 1];
    int length = (int)strcspn(text, " ");
    if (strcmp(type, "gate_expired") == 0 && length)
        length--; /* a colon follows the name */
    snprintf(lock, sizeof lock, "%.*s", length, text);
    if (strcmp(type, "gate_locked") == 0)
        memcpy(replay->locker, lock, sizeof lock);
    else if (is_unlock(type) && strcmp(lock, replay->holder) == 0)
        replay->holder[0] = '\0';
    else if (strcmp(type, "gate_level") == 0)
        replay_level(replay, text);
    else if (strncmp(type, "moves_", 6) == 0)
        replay->moves_wait = strcmp(type, "moves_resumed") != 0;
    else if (strcmp(type, "hook_added") == 0 || strcmp(type, "hook_removed") == 0)
        replay_hook(replay, text, strcmp(type, "hook_added") == 0);
}

static void tell(struct setting *setting, uint64_t value)
{
    if (!setting->told)
        *setting = (struct setting){.value = value, .told = true};
}

static void replay_later(struct replay *replay, const char *type, const char *text)
{
    replay->locks_change |=
        is_unlock(type) || strcmp(type, "gate_locked") == 0 || strcmp(type, "gate_level") == 0;
    if (strcmp(type, "gate_level") == 0)
        tell(&replay->level, strtoul(text, NULL, 10));
    else if (strcmp(type, "partitioned") == 0 || strcmp(type, "quorum_regained") == 0)
        tell(&replay->partitioned, strcmp(type, "quorum_regained") == 0);
    else if (strncmp(type, "moves_", 6) == 0) /* a cancel may follow a pause */
        tell(&replay->paused, replay->moves_wait || strcmp(type, "moves_resumed") == 0);
}

static bool replay_record(void *arg, const struct ph_record *record)
{
    struct replay *replay = arg;
    bool later = (int64_t)record->now_ms > replay->until_ms;
    replay->events = later ? replay->events : record->seq;
    if (!record->custom)
        (later ? replay_later : replay_earlier)(replay, record->type, record->text);
    return true;
}

static struct replay *replay_until(const struct ph_hub *hub, int64_t at_ms)
{
    struct ph_status now;
    struct replay *replay = ph_alloc(sizeof *replay);
    replay->until_ms = at_ms - ph_wall_of(0);
    ph_status(hub, &now); /* first, so that a change meanwhile is among the records */
    ph_rcu_enter();
    ph_history_each_rcu(hub->history, 0, replay_record, replay);
    ph_rcu_exit();
    tell(&replay->level, now.level);
    tell(&replay->partitioned, now.partitioned);
    tell(&replay->paused, now.paused);
    if (!replay->locks_change)
        snprintf(replay->holder, sizeof replay->holder, "%s", now.level ? now.holder : "");
    return replay;
}

static uint64_t count_state(const struct ph_was *list, size_t count, const char *state)
{
    uint64_t found = 0;
    for (size_t i = 0; i < count; i++)
        found += strcmp(list[i].state, state) == 0;
    return found;
}

static int say_status(struct ph_session *session, const struct ph_args *args,
                      struct ph_gather *gather)
{
    (void)args;
    struct ph_rewind then;
    struct replay *replay = replay_until(session->hub, gather->at_ms);
    ph_rewind_init(&then, session, gather);
#define STATE(name) PH_NUMBER(name, UINT, count_state(then.children, then.child_count, name))
    const struct ph_object_value values[] = {
        PH_STR("node", session->node->name),
        PH_STR("hub", ph_hub_name(session->hub)),
        PH_NUMBER("nodes", UINT,
                  then.node_count - count_state(then.nodes, then.node_count, "down")),
        PH_NUMBER("children", UINT, then.child_count),
        STATE("starting"),
        STATE("running"),
        STATE("backoff"),
        STATE("failed"),
        STATE("unknown"),
        PH_NUMBER("partitioned", BOOL, replay->partitioned.value),
        PH_NUMBER("paused", BOOL, replay->paused.value),
        PH_NUMBER("level", UINT, replay->level.value),
        PH_STR("holder", *replay->holder ? replay->holder : NULL),
        PH_NUMBER("events", UINT, replay->events),
        PH_NUMBER("time", TIME, gather->at_ms),
        PH_NUMBER("history_since", TIME, then.reach_ms),
        PH_STR("missing", gather->missing.data),
        {.text = NULL},
    };
#undef STATE
    int rc = ph_session_object(session, "status", values);
    ph_rewind_fini(&then);
    ph_free(replay);
    return rc;
}

static void put_node(struct ph_rows *rows, const struct ph_rewind *then, const struct ph_was *node,
                     const char *self)
{
    uint64_t children = 0;
    for (size_t i = 0; i < then->child_count; i++)
        children += strcmp(then->children[i].node, node->name) == 0;
    ph_rows_str(rows, node->name);
    ph_rows_str(rows, node->state);
    ph_rows_bool(rows, strcmp(node->name, self) == 0);
    ph_rows_uint(rows, children);
    if (node->since_ms)
        ph_rows_time(rows, node->since_ms);
    ph_rows_end_row(rows);
}

static int say_nodes(struct ph_session *session, const struct ph_args *args,
                     struct ph_gather *gather)
{
    static const struct ph_column columns[] = {
        {.key = "name", .type = PH_COLUMN_TEXT},  {.key = "state", .type = PH_COLUMN_TEXT},
        {.key = "self", .type = PH_COLUMN_BOOL},  {.key = "children", .type = PH_COLUMN_UINT},
        {.key = "since", .type = PH_COLUMN_TIME},
    };
    (void)args;
    struct ph_rewind then;
    struct ph_rows *rows = ph_session_rows(session, "node", columns, PH_COUNT_OF(columns), false);
    ph_rewind_init(&then, session, gather);
    for (size_t i = 0; i < then.node_count; i++)
        put_node(rows, &then, &then.nodes[i], session->node->name);
    ph_rewind_fini(&then);
    return ph_gather_finish(session, gather, rows);
}

int ph_command_status_at(struct ph_session *session, const struct ph_args *args)
{
    if (ph_args_value(args, "after"))
        return ph_session_error(session, NULL, PH_EUSAGE, "after= or at=: one of the two");
    return ph_gather_run(session, args, ph_rewind_part, say_status);
}

int ph_command_nodes_at(struct ph_session *session, const struct ph_args *args)
{
    return ph_gather_run(session, args, ph_rewind_part, say_nodes);
}

int ph_command_hooks_at(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},
        {.key = "hook", .type = PH_COLUMN_TEXT},
    };
    int64_t at_ms;
    int rc = ph_gather_read_at(session, args, &at_ms);
    if (rc < 0)
        return rc;
    struct replay *replay = replay_until(session->hub, at_ms);
    ph_gap_note(session, ph_gap_of_history(session->hub).lost, PH_GAP_EVENTS);
    struct ph_rows *rows = ph_session_rows(session, "hook", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < replay->hook_count; i++) {
        ph_rows_str(rows, replay->hooks[i].id);
        ph_rows_str(rows, replay->hooks[i].name);
        ph_rows_end_row(rows);
    }
    ph_free(replay);
    return ph_rows_finish(rows);
}
