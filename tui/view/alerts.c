#include "tui/view/alerts.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { UNWELL_ROWS = 50, TROUBLE_ROWS = 100, TIMES_FROM_COLS = 60 };

#define OF_NODES "type =~ '^(node_|partitioned|quorum_)'"
#define REPLICA_FAILS "unwell and state = running"

__attribute__((format(printf, 4, 5))) static void add(struct ph_alerts *alerts,
                                                      const struct ph_alert *head,
                                                      const char *argument, const char *format, ...)
{
    va_list args;
    for (size_t i = 0; i < alerts->count; i++)
        if (alerts->list[i].mark == head->mark)
            return;
    if (alerts->count == PH_ALERTS_MAX)
        return;
    struct ph_alert *alert = &alerts->list[alerts->count++];
    *alert = *head;
    snprintf(alert->argument, sizeof alert->argument, "%s", argument);
    va_start(args, format);
    vsnprintf(alert->text, sizeof alert->text, format, args);
    va_end(args);
}

static struct ph_alert head_of(const char *about, enum ph_style style, int64_t time_ms)
{
    return (struct ph_alert){.mark = ph_hash_text(0, about),
                             .style = style,
                             .time_ms = time_ms,
                             .page = PH_PAGE_EVENTS,
                             .action = PH_ACTION_FILTER};
}

static void add_nodes(struct ph_alerts *alerts, const struct ph_model *model,
                      const struct ph_data *nodes)
{
    struct ph_alert head = head_of("no quorum", PH_STYLE_BAD, 0);
    if (ph_model_flag(model, "partitioned"))
        add(alerts, &head, OF_NODES, "no quorum: nothing may run on this side");
    for (size_t i = 0; i < ph_data_count(nodes); i++) {
        const struct ph_json *node = &nodes->rows[i];
        bool down = ph_json_is(node, "state", "down");
        head = head_of(ph_json_str(node, "name"), down ? PH_STYLE_BAD : PH_STYLE_WARN,
                       ph_json_time(node, "since"));
        if (down || ph_json_is(node, "state", "suspect"))
            add(alerts, &head, OF_NODES, "node %s %s", ph_json_str(node, "name"),
                down ? "is down" : "does not answer");
    }
}

static void add_state(struct ph_alerts *alerts, const struct ph_data *unwell, const char *state,
                      uint64_t count, const char *words)
{
    const struct ph_json *newest = ph_data_find(unwell, "state", state);
    const char *id = ph_json_str(newest, "id"),
               *reason = ph_short_reason(ph_json_str(newest, "reason"));
    struct ph_alert head = head_of(words, strcmp(state, "backoff") ? PH_STYLE_BAD : PH_STYLE_WARN,
                                   ph_json_time(newest, "since"));
    head.page = PH_PAGE_CHILDREN;
    head.action = PH_ACTION_SEEK;
    if (count)
        add(alerts, &head, id, "%s%s%s%s%s%s", ph_human_count(count, PH_HUMAN), words,
            *id ? ", newest: " : "", id, *reason ? ", " : "", reason);
}

/* The status counts resting jobs as in back-off, so the number of the others comes from the list.
 */
static void add_children(struct ph_alerts *alerts, const struct ph_model *model,
                         const struct ph_data *unwell)
{
    uint64_t failed = ph_model_uint(model, "failed"), unknown = ph_model_uint(model, "unknown");
    uint64_t all = unwell ? ph_json_uint(&unwell->total, "count", 0) : 0;
    add_state(alerts, unwell, "failed", failed, " failed");
    add_state(alerts, unwell, "unknown", unknown, " on a lost node");
    if (ph_model_uint(model, "backoff") && all > failed + unknown)
        add_state(alerts, unwell, "backoff", all - failed - unknown, " waiting to start");
}

/* The order by reason puts "replica failed" before "replica backoff". The time of a row is that of
 * the primary, so the alert has none. */
static void add_replicas(struct ph_alerts *alerts, const struct ph_data *children)
{
    const struct ph_json *first = ph_data_row(children, 0);
    bool given_up = strstr(ph_json_str(first, "reason"), "replica failed") != NULL;
    struct ph_alert head = head_of("the replicas", given_up ? PH_STYLE_BAD : PH_STYLE_WARN, 0);
    head.page = PH_PAGE_CHILDREN;
    if (!first)
        return;
    uint64_t count = ph_json_uint(&children->total, "count", 1);
    add(alerts, &head, REPLICA_FAILS, "%s with a failing replica%s %s, %s",
        ph_human_count(count, PH_HUMAN), count > 1 ? ", first:" : ":", ph_json_str(first, "id"),
        ph_json_str(first, "reason"));
}

static void add_hub(struct ph_alerts *alerts, const struct ph_model *model)
{
    struct ph_alert head = head_of("the conflicts", PH_STYLE_WARN, 0);
    if (ph_model_uint(model, "conflicts"))
        add(alerts, &head, "type = child_conflict", "%s unmerged states  (:conflicts)",
            ph_model_text(model, "conflicts"));
    head = head_of("the moves", PH_STYLE_MOVE, 0);
    head.page = PH_PAGE_MOVES;
    head.action = PH_ACTION_NONE;
    if (ph_model_uint(model, "migrating") || ph_model_flag(model, "paused"))
        add(alerts, &head, "", "%s to move%s",
            ph_human_count(ph_model_uint(model, "migrating"), PH_HUMAN),
            ph_model_flag(model, "paused") ? "; moves are paused" : "");
}

/* Only the latest event of each child gets an alert, so that one crash loop does not fill the list.
 */
static void add_event(struct ph_alerts *alerts, const struct ph_json *event)
{
    const char *id = ph_json_str(event, "id"), *type = ph_json_str(event, "type"),
               *text = ph_json_str(event, "text");
    struct ph_text filter = PH_TEXT_INIT;
    ph_text_put(&filter, *id ? "id = " : "type = ");
    ph_put_word(&filter, *id ? id : type);
    struct ph_alert head = head_of(filter.data, PH_STYLE_DIM, ph_json_time(event, "time"));
    head.mark = ph_hash_text(head.mark, *id ? "" : text);
    head.over = true;
    add(alerts, &head, filter.data, "%s%s%s: %s", type, *id ? " " : "", id, text);
    ph_text_fini(&filter);
}

void ph_alerts_update(struct ph_alerts *alerts, const struct ph_model *model,
                      struct ph_wants *wants)
{
    ph_want(wants, PH_SLOT_NODES, PH_ON_CHANGE, "nodes");
    ph_want(wants, PH_SLOT_TROUBLE, ph_model_uint(model, "nodes") > 1 ? PH_LIVE : PH_ON_CHANGE,
            "timeline n=%d where trouble", TROUBLE_ROWS);
    bool replicated = ph_model_flag(model, "replicated");
    if (ph_model_uint(model, "failed") || ph_model_uint(model, "unknown") ||
        ph_model_uint(model, "backoff"))
        ph_want(wants, PH_SLOT_UNWELL, PH_ON_CHANGE,
                "top sort=-since first=failures limit=%d where unwell%s", UNWELL_ROWS,
                replicated ? " and primary and state != running" : "");
    if (replicated) /* a replica changes without a new status */
        ph_want(wants, PH_SLOT_REPLICAS, PH_LIVE, "top sort=-reason limit=1 where " REPLICA_FAILS);
    const struct ph_data *trouble = ph_wanted(wants, model, PH_SLOT_TROUBLE);
    alerts->count = 0;
    add_nodes(alerts, model, ph_wanted(wants, model, PH_SLOT_NODES));
    add_children(alerts, model, ph_wanted(wants, model, PH_SLOT_UNWELL));
    add_replicas(alerts, ph_wanted(wants, model, PH_SLOT_REPLICAS));
    add_hub(alerts, model);
    for (size_t i = 0; i < ph_data_count(trouble); i++)
        add_event(alerts, ph_stream_row(trouble, i));
}

void ph_alerts_draw(const struct ph_alerts *alerts, const struct ph_model *model,
                    struct ph_grid *grid, uint64_t top)
{
    int col = grid->cols >= TIMES_FROM_COLS ? 11 : 1;
    if (!alerts->count)
        ph_grid_put(grid, 0, 2, grid->cols - 2, PH_STYLE_DIM, "none");
    for (int y = 0; y < grid->rows && top < alerts->count; y++) {
        const struct ph_alert *alert = &alerts->list[top++];
        if (alert->time_ms)
            ph_grid_put(grid, y, 2, col - 3, PH_STYLE_DIM,
                        ph_human_since(alert->time_ms, ph_model_wall_ms(model), PH_HUMAN));
        ph_grid_printf(grid, y, col, grid->cols - col, (uint16_t)alert->style, "%c %s",
                       alert->over                     ? '.'
                       : alert->style == PH_STYLE_MOVE ? '^'
                                                       : '!',
                       alert->text);
    }
}
