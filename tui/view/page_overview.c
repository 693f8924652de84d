/* The overview page: children by state, the gate, nodes, throughput and alerts. A wide screen is a
 * dashboard, which also has the busiest children, moves, events and logs. */
#include <string.h>

#include "tui/view/alerts.h"
#include "tui/view/graph.h"

enum { LOCK_ROWS_MAX = 4, GRAPH_ROWS_MAX = 16, DASHBOARD_ROWS_MIN = 28, EVENT_ROWS_MIN = 5 };

struct overview {
    struct ph_list list; /* of the alerts */
    struct ph_alerts alerts;
    unsigned zoom;
    /* The rows of each part; 0: it is left out. */
    int head_rows, node_rows, graph_rows, event_rows;
    int left_cols; /* of a dashboard; 0: it is none */
};

static int least(int a, int b)
{
    return a < b ? a : b;
}

/* ---- Layout and data ------------------------------------------------------------------------ */

static int gate_rows(const struct ph_model *model, int rows)
{
    int locks = (int)ph_data_count(model->data[PH_SLOT_LOCKS]);
    if (!ph_model_uint(model, "level"))
        return 0;
    return rows < 12 ? 1 : 2 + (locks > 1 ? least(locks, LOCK_ROWS_MAX) : 0);
}

/* Alerts always get rows. Then come the nodes, the graph and the events, as far as there is room.
 */
static void lay_out_column(struct overview *overview, const struct ph_model *model, int rest,
                           int cols)
{
    int nodes = (int)ph_nodes_rows(model), alerts = least(rest, rest / 5 + 2);
    rest -= alerts;
    overview->node_rows = nodes > 2 && rest >= 8 ? least(nodes, rest / 2 - 1) : 0;
    rest -= overview->node_rows;
    overview->graph_rows = rest >= PH_GRAPH_ROWS_MIN ? least(rest, GRAPH_ROWS_MAX - 3) : 0;
    rest -= overview->graph_rows;
    overview->event_rows = rest >= EVENT_ROWS_MIN ? rest : 0;
    ph_list_place(&overview->list,
                  overview->head_rows + overview->node_rows + overview->graph_rows + 1, 0,
                  alerts - 1 + rest - overview->event_rows, cols);
}

static void lay_out_dashboard(struct overview *overview, int rest, int cols)
{
    overview->node_rows = rest / 6 + 1;
    overview->graph_rows = least(rest * 3 / 10, GRAPH_ROWS_MAX);
    overview->event_rows = (rest - overview->node_rows - overview->graph_rows) / 2;
    ph_list_place(&overview->list, overview->head_rows + 1, overview->left_cols + 1,
                  overview->node_rows - 1, cols - overview->left_cols - 1);
}

/* The children of a small hub are cheap to fetch, however long a far node takes to answer. */
static void want_dashboard(const struct overview *overview, const struct ph_model *model,
                           struct ph_wants *wants)
{
    enum { FEW = 1000 };
    bool small = ph_json_uint(ph_model_status(model), "children", 0) <= FEW;
    ph_want(wants, PH_SLOT_BUSIEST, small ? PH_LIVE : PH_POLLED, "top sort=-%s first=failures",
            wants->at_ms ? "since" : "cpu");
    ph_want_window(wants, PH_SLOT_BUSIEST, 0, "limit=%d", overview->event_rows);
    ph_want(wants, PH_SLOT_MOVES, PH_ON_CHANGE, "moves");
    ph_want_window(wants, PH_SLOT_MOVES, 0, "n=%d", overview->event_rows);
    ph_want(wants, PH_SLOT_LOG, PH_POLLED, "tail all");
    ph_want_window(wants, PH_SLOT_LOG, 0, "n=%d", overview->event_rows);
    if (!wants->at_ms)
        ph_want(wants, PH_SLOT_LOAD, PH_POLLED, "top by=node");
}

static void follow_alert(struct ph_list *list, const struct ph_alerts *alerts)
{
    for (size_t i = 0; i < alerts->count; i++)
        if (alerts->list[i].mark == list->mark)
            list->cursor = i;
    ph_list_settle(list, alerts->count);
    list->mark = list->chosen && alerts->count ? alerts->list[list->cursor].mark : 0;
}

static void overview_update(void *state, struct ph_model *model, int rows, int cols,
                            struct ph_wants *wants)
{
    struct overview *overview = state;
    ph_alerts_update(&overview->alerts, model, wants);
    overview->head_rows = 2 + gate_rows(model, rows);
    overview->left_cols =
        cols >= PH_DASHBOARD_COLS && rows >= DASHBOARD_ROWS_MIN ? cols / 2 - 1 : 0;
    if (overview->left_cols) {
        lay_out_dashboard(overview, rows - overview->head_rows, cols);
        want_dashboard(overview, model, wants);
    } else {
        lay_out_column(overview, model, rows - overview->head_rows, cols);
    }
    follow_alert(&overview->list, &overview->alerts);
    ph_graph_want(wants, overview->zoom, cols);
    if (ph_model_uint(model, "locks") > 1)
        ph_want(wants, PH_SLOT_LOCKS, PH_LIVE, "locks");
    if (overview->event_rows) {
        ph_want(wants, PH_SLOT_EVENTS, PH_FOLLOWED, "timeline");
        ph_want_window(wants, PH_SLOT_EVENTS, 0, "n=%d", overview->event_rows);
    }
    ph_want_whole(wants, PH_SLOT_TROUBLE, "");
    wants->list = &overview->list;
}

/* ---- Keys ----------------------------------------------------------------------------------- */

static enum ph_reaction open_alert(const struct overview *overview, struct ph_request *request)
{
    if (!overview->alerts.count)
        return PH_REACT_UPDATE;
    const struct ph_alert *alert = &overview->alerts.list[overview->list.cursor];
    request->page = alert->page;
    request->then = alert->action;
    ph_text_put(&request->text, alert->argument);
    return PH_REACT_GO;
}

static enum ph_reaction zoom(struct overview *overview, struct ph_request *request)
{
    if (strcmp(request->argument, "out") == 0)
        overview->zoom += overview->zoom + 1 < PH_GRAPH_ZOOMS;
    else if (strcmp(request->argument, "in") == 0)
        overview->zoom -= overview->zoom > 0;
    else
        return ph_page_refuse(request, "write: zoom in|out");
    return PH_REACT_UPDATE;
}

static enum ph_reaction overview_key(void *state, struct ph_model *model,
                                     struct ph_request *request)
{
    struct overview *overview = state;
    (void)model;
    if (request->action == PH_ACTION_OPEN)
        return open_alert(overview, request);
    if (request->action == PH_ACTION_ZOOM)
        return zoom(overview, request);
    return ph_list_key(&overview->list, request->action) ? PH_REACT_UPDATE : PH_REACT_NONE;
}

/* ---- Drawing -------------------------------------------------------------------------------- */

static void draw_counts(struct ph_grid *grid, const struct ph_model *model)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "Children %s  Nodes %s",
                   ph_human_count(ph_model_uint(model, "children"), PH_HUMAN),
                   ph_model_text(model, "nodes"));
    if (ph_model_uint(model, "quorum_needed"))
        ph_text_printf(&text, " (quorum %s)", ph_model_text(model, "quorum_needed"));
    if (!ph_model_uint(model, "level"))
        ph_text_put(&text, "  Gate open");
    ph_page_summary(grid, text.data,
                    ph_model_flag(model, "partitioned") ? "PARTITIONED"
                    : model->at_ms                      ? ""
                    : ph_model_flag(model, "settled")   ? "settled"
                                                        : "changing");
    ph_text_fini(&text);
}

static void draw_states(struct ph_grid *grid, int row, const struct ph_model *model)
{
    int col = 1;
    const struct ph_state_look *look;
    for (unsigned i = 0; (look = ph_theme_state_at(i)); i++) {
        uint64_t count = ph_model_uint(model, look->state);
        bool always = !strcmp(look->state, "running") || !strcmp(look->state, "failed");
        if (!count && !always)
            continue;
        uint16_t style = count ? (uint16_t)look->style : PH_STYLE_TEXT;
        ph_grid_rune(grid, row, col, style, look->glyph, look->ascii);
        col += 2 + ph_grid_printf(grid, row, col + 2, grid->cols - col - 2, style, "%s %s  ",
                                  look->state, ph_human_count(count, PH_HUMAN));
    }
}

static void draw_gate(struct ph_grid *grid, int row, const struct ph_model *model)
{
    const char *holder = ph_model_text(model, "holder"), *reason = ph_model_text(model, "reason");
    uint64_t left = ph_model_lock_left(model);
    int width = grid->cols / 3;
    int col = 1 + ph_grid_printf(grid, row, 1, grid->cols - 1, PH_STYLE_WARN,
                                 "Gate at level %s  %s%s%s%s%s  ", ph_model_text(model, "level"),
                                 *holder ? "held by " : "", holder, *reason ? " (" : "", reason,
                                 *reason ? ")" : "");
    if (model->at_ms)
        return;
    ph_grid_printf(grid, row, col, grid->cols - col, PH_STYLE_TEXT, "%s events wait",
                   ph_human_count(ph_model_uint(model, "held"), PH_HUMAN));
    if (left == UINT64_MAX) {
        ph_grid_put(grid, row + 1, 1, grid->cols - 1, PH_STYLE_WARN, "until it is released");
        return;
    }
    ph_grid_bar(grid, row + 1, 1, width, PH_STYLE_WARN,
                (struct ph_share){left, model->lock_whole_ms});
    ph_grid_printf(grid, row + 1, width + 2, grid->cols - width - 2, PH_STYLE_TEXT,
                   "opens in %s of %s", ph_human_duration(left, PH_HUMAN),
                   ph_human_duration(model->lock_whole_ms, PH_HUMAN));
}

static void draw_locks(struct ph_grid *grid, int row, const struct ph_data *locks)
{
    for (size_t i = 0; i < ph_data_count(locks); i++) {
        const struct ph_json *lock = &locks->rows[i];
        uint64_t left = ph_json_uint(lock, "left_ms", UINT64_MAX);
        ph_grid_printf(grid, row++, 3, grid->cols - 3, PH_STYLE_TEXT, "%-16s level %-4s %s  %s",
                       ph_json_str(lock, "name"), ph_json_str(lock, "priority"),
                       left == UINT64_MAX ? "until released" : ph_human_duration(left, PH_HUMAN),
                       ph_json_str(lock, "reason"));
    }
}

static void draw_column(const struct overview *overview, const struct ph_model *model,
                        struct ph_grid *rest)
{
    struct ph_grid pane = ph_grid_cut(rest, overview->node_rows);
    ph_nodes_draw(&pane, model, 0, true);
    pane = ph_grid_cut(rest, overview->graph_rows);
    ph_graph_draw(&pane, model, overview->zoom);
    pane = ph_page_pane(rest, overview->list.rows + 1, "ALERTS");
    ph_alerts_draw(&overview->alerts, model, &pane, overview->list.top);
    pane = ph_page_pane(rest, overview->event_rows, "EVENTS");
    ph_events_draw(&pane, model, 0);
}

static void draw_dashboard(const struct overview *overview, const struct ph_model *model,
                           struct ph_grid *rest)
{
    struct ph_grid left = ph_grid_cut(rest, overview->node_rows),
                   right = ph_page_beside(&left, overview->left_cols);
    struct ph_grid pane = ph_page_pane(&left, left.rows, "NODES");
    ph_nodes_draw(&pane, model, 0, true);
    pane = ph_page_pane(&right, right.rows, "ALERTS");
    ph_alerts_draw(&overview->alerts, model, &pane, overview->list.top);
    pane = ph_grid_cut(rest, overview->graph_rows);
    ph_graph_draw(&pane, model, overview->zoom);
    right = ph_page_beside(rest, overview->left_cols);
    pane = ph_page_pane(rest, overview->event_rows, "CHILDREN");
    ph_table_draw(&pane, ph_children_columns, model, PH_SLOT_BUSIEST, 0, "no children");
    pane = ph_page_pane(rest, rest->rows, "MOVES");
    ph_moves_draw(&pane, model, 0);
    pane = ph_page_pane(&right, overview->event_rows, "LOGS");
    ph_logs_draw_latest(&pane, model, true);
    pane = ph_page_pane(&right, right.rows, "EVENTS");
    ph_events_draw(&pane, model, 0);
}

static void overview_draw(const void *state, const struct ph_model *model, struct ph_grid *grid)
{
    const struct overview *overview = state;
    struct ph_grid rest = *grid, head = ph_grid_cut(&rest, overview->head_rows);
    if (!ph_model_status(model)) {
        ph_table_draw_empty(grid, 0, model->data[PH_SLOT_THEN], "");
        return;
    }
    draw_counts(&head, model);
    draw_states(&head, 1, model);
    draw_gate(&head, 2, model);
    draw_locks(&head, 4, model->data[PH_SLOT_LOCKS]);
    (overview->left_cols ? draw_dashboard : draw_column)(overview, model, &rest);
    ph_list_draw_cursor(&overview->list, grid);
}

const struct ph_page ph_page_overview = {
    .name = "overview",
    .title = "Overview",
    .state_bytes = sizeof(struct overview),
    .update = overview_update,
    .key = overview_key,
    .draw = overview_draw,
};
