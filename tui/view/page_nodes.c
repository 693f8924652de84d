/*
 * The nodes page: the members of the hub with their load, those that are down below the others, and
 * for the node at the cursor its labels and what its drain would do.
 */
#include <string.h>

#include "tui/view/page.h"

enum { TRAITS_ROWS = 2, PLAN_ROWS = 4, PLAN_FROM_ROWS = 12 };

/* ---- Lines: the live nodes, then a heading and those that are down --------------------------- */

static size_t count_live(const struct ph_data *nodes)
{
    size_t live = 0;
    for (size_t i = 0; i < ph_data_count(nodes); i++)
        live += !ph_json_is(&nodes->rows[i], "state", "down");
    return live;
}

static size_t count_lines(const struct ph_data *nodes)
{
    return ph_data_count(nodes) + (count_live(nodes) < ph_data_count(nodes));
}

/* NULL for the heading, and behind the last line. */
static const struct ph_json *node_at(const struct ph_data *nodes, uint64_t line)
{
    bool down = line > count_live(nodes);
    line -= down ? count_live(nodes) + 1 : 0;
    for (size_t i = 0; i < ph_data_count(nodes); i++)
        if (ph_json_is(&nodes->rows[i], "state", "down") == down && !line--)
            return &nodes->rows[i];
    return NULL;
}

/* ---- Columns -------------------------------------------------------------------------------- */

static void draw_name(struct ph_grid *cell, const struct ph_json *node,
                      const struct ph_model *model)
{
    (void)model;
    int used = ph_grid_put(cell, 0, 0, cell->cols, PH_STYLE_TEXT, ph_json_str(node, "name"));
    ph_grid_put(cell, 0, used + 1, 1, PH_STYLE_TEXT, ph_json_bool(node, "self") ? "*" : "");
}

static void draw_share(struct ph_grid *cell, const struct ph_json *node,
                       const struct ph_model *model)
{
    ph_grid_bar(
        cell, 0, 0, cell->cols, PH_STYLE_GOOD,
        (struct ph_share){ph_json_uint(node, "children", 0), ph_model_uint(model, "children")});
}

static void draw_load(struct ph_grid *cell, const struct ph_json *node,
                      const struct ph_model *model)
{
    const struct ph_json *load =
        ph_data_find(model->data[PH_SLOT_LOAD], "name", ph_json_str(node, "name"));
    if (ph_json_text(load, "memory_bytes"))
        ph_grid_printf(cell, 0, 0, cell->cols, PH_STYLE_TEXT, "%4s%% %5s",
                       ph_json_str(load, "cpu_percent"),
                       ph_human_bytes(ph_json_uint(load, "memory_bytes", 0), PH_HUMAN));
    if (ph_json_text(load, "rate"))
        ph_grid_put_right(cell, 0, 0, cell->cols, PH_STYLE_TEXT,
                          ph_human_short(ph_json_uint(load, "rate", 0), PH_HUMAN));
}

static void draw_rtt(struct ph_grid *cell, const struct ph_json *node, const struct ph_model *model)
{
    (void)model;
    uint64_t us = ph_json_uint(node, "rtt_us", UINT64_MAX);
    ph_grid_put_right(cell, 0, 0, cell->cols, PH_STYLE_TEXT,
                      us == UINT64_MAX ? "-"
                      : us < 1000      ? "<1 ms"
                                       : ph_human_duration(us / 1000, PH_HUMAN));
}

/* The columns of rank 1 change by themselves. */
static const struct ph_table_column columns[] = {
    PH_COLUMN("NODE", "name", 8, 0, PH_AS_TEXT, 24, .draw = draw_name),
    PH_COLUMN("STATE", "state", 10, 0, PH_AS_STATE),
    PH_COLUMN("SINCE", "since", 8, 3, PH_AS_SINCE),
    PH_COLUMN("CHILDREN", "children", 9, 0, PH_AS_COUNT),
    PH_COLUMN("", "", 14, 4, .draw = draw_share),
    PH_COLUMN("  CPU   MEM   EV/s", "", 18, 2, .draw = draw_load),
    PH_COLUMN("RTT", "", 7, 1, PH_AS_NUMBER, .draw = draw_rtt),
    PH_COLUMN("UPTIME", "uptime_ms", 9, 1, PH_AS_DURATION),
    PH_COLUMN("ENDPOINT", "endpoint", 22, 5, PH_AS_TEXT, PH_GRID_MAX),
    {0},
};

size_t ph_nodes_rows(const struct ph_model *model)
{
    return 1 + count_lines(model->data[PH_SLOT_NODES]);
}

void ph_nodes_draw(struct ph_grid *grid, const struct ph_model *model, uint64_t top, bool quiet)
{
    const struct ph_data *nodes = model->data[PH_SLOT_NODES];
    struct ph_table_view table = {.columns = columns, .model = model};
    table.skipped = model->at_ms || (quiet && !model->data[PH_SLOT_LOAD]) ? 2 : quiet;
    ph_table_fit(&table, nodes, grid->cols);
    ph_table_draw_row(&table, grid, 0, NULL);
    ph_table_draw_empty(grid, 1, nodes, "no nodes then");
    for (int y = 1; y < grid->rows && top < count_lines(nodes); y++, top++) {
        if (quiet && y + 1 == grid->rows && top + 1 < count_lines(nodes))
            ph_grid_put(grid, y, 2, grid->cols - 2, PH_STYLE_DIM, "more in view 7");
        else if (node_at(nodes, top))
            ph_table_draw_row(&table, grid, y, node_at(nodes, top));
        else
            ph_grid_rule(grid, y, PH_STYLE_BAD, "DOWN");
    }
}

void ph_nodes_put_plan(const struct ph_json *plan, struct ph_text *out)
{
    const char *between = ": ";
    uint64_t moves = ph_json_uint(plan, "moves", 0), homeless = ph_json_uint(plan, "homeless", 0);
    ph_text_printf(out, "It moves %s %s", ph_human_count(moves, PH_HUMAN),
                   moves == 1 ? "child" : "children");
    for (size_t i = 0; i < plan->count; i++) {
        if (strncmp(ph_json_key_at(plan, i), "to.", 3) != 0)
            continue;
        ph_text_printf(out, "%s%s to %s", between, ph_json_value_at(plan, i),
                       ph_json_key_at(plan, i) + 3);
        between = ", ";
    }
    ph_text_put(out, ".");
    if (homeless)
        ph_text_printf(out, " No other node can run %s of them.",
                       ph_human_count(homeless, PH_HUMAN));
}

/* ---- The page ------------------------------------------------------------------------------- */

static const struct ph_json *follow_node(struct ph_list *list, const struct ph_data *nodes)
{
    for (size_t line = 0; list->mark && line < count_lines(nodes); line++)
        if (ph_list_mark(node_at(nodes, line)) == list->mark)
            list->cursor = line;
    ph_list_settle(list, count_lines(nodes));
    if (nodes)
        list->mark = ph_list_mark(node_at(nodes, list->cursor));
    return node_at(nodes, list->cursor);
}

static void nodes_update(void *state, struct ph_model *model, int rows, int cols,
                         struct ph_wants *wants)
{
    struct ph_text name = PH_TEXT_INIT;
    ph_list_place(state, 2, 0, rows - 2 - (rows >= PLAN_FROM_ROWS ? PLAN_ROWS : 0), cols);
    ph_want(wants, PH_SLOT_NODES, PH_ON_CHANGE | PH_FOLLOWED, "nodes");
    ph_want_whole(wants, PH_SLOT_NODES, "");
    wants->row = follow_node(state, ph_wanted(wants, model, PH_SLOT_NODES));
    wants->list = state;
    if (model->at_ms)
        return;
    ph_want(wants, PH_SLOT_LOAD, PH_POLLED, "top by=node");
    ph_put_word(&name, ph_json_str(wants->row, "name"));
    if (ph_json_is(wants->row, "state", "up") && ph_model_uint(model, "nodes") > 1)
        ph_want(wants, PH_SLOT_PLAN, PH_ON_CHANGE, "plan drain %s limit=0", name.data);
    ph_text_fini(&name);
}

static enum ph_reaction nodes_key(void *state, struct ph_model *model, struct ph_request *request)
{
    struct ph_list *list = state;
    if (request->action == PH_ACTION_PLAN)
        return ph_page_run(request, "plan drain", "name");
    if (request->action == PH_ACTION_DRAIN)
        return ph_page_run(request, ph_json_bool(request->row, "draining") ? "undrain" : "drain",
                           "name");
    if (request->action == PH_ACTION_OPEN) {
        request->page = PH_PAGE_CHILDREN;
        request->then = PH_ACTION_FILTER;
        if (ph_page_run(request, "node =", "name") != PH_REACT_RUN)
            return PH_REACT_REFUSE;
        ph_put_primary(&request->text, model);
        return PH_REACT_GO;
    }
    if (!ph_list_key(list, request->action))
        return PH_REACT_NONE;
    if (!node_at(model->data[PH_SLOT_NODES], list->cursor))
        ph_list_key(list, request->action == PH_ACTION_UP ? PH_ACTION_UP : PH_ACTION_DOWN);
    return PH_REACT_UPDATE;
}

static void draw_plan(struct ph_grid *rest, const struct ph_json *plan)
{
    struct ph_text text = PH_TEXT_INIT;
    struct ph_grid pane = ph_page_pane(rest, rest->rows, "PLAN for a drain of this node");
    ph_nodes_put_plan(plan, &text);
    ph_grid_wrap(&pane, 0, 1, PH_STYLE_TEXT, text.data);
    ph_text_fini(&text);
}

/* What decides which children the node gets, as far as it is not the default. */
static void put_traits(const struct ph_json *node, struct ph_text *out)
{
    if (*ph_json_str(node, "labels"))
        ph_text_printf(out, "labels %s  ", ph_json_str(node, "labels"));
    if (ph_json_uint(node, "weight", 1) != 1)
        ph_text_printf(out, "weight %s  ", ph_json_str(node, "weight"));
    if (ph_json_text(node, "load_percent"))
        ph_text_printf(out, "balancer load %s%%  ", ph_json_str(node, "load_percent"));
    if (ph_json_bool(node, "leader"))
        ph_text_put(out, "leader");
}

static void draw_traits(struct ph_grid *rest, const struct ph_json *node)
{
    struct ph_text text = PH_TEXT_INIT;
    put_traits(node, &text);
    if (text.length && rest->rows > 1) {
        struct ph_grid pane = ph_page_pane(rest, TRAITS_ROWS, "PLACEMENT on this node");
        ph_grid_wrap(&pane, 0, 1, PH_STYLE_TEXT, text.data);
    }
    ph_text_fini(&text);
}

static void nodes_draw(const void *state, const struct ph_model *model, struct ph_grid *grid)
{
    const struct ph_list *list = state;
    struct ph_text text = PH_TEXT_INIT;
    struct ph_grid rest = *grid, summary = ph_grid_cut(&rest, 1);
    struct ph_grid table = ph_grid_cut(
        &rest, 1 + (list->count < (uint64_t)list->rows ? (int)list->count + 1 : list->rows));
    ph_text_printf(&text, "%s in the view  %s migrating%s", ph_model_text(model, "nodes"),
                   ph_human_count(ph_model_uint(model, "migrating"), PH_HUMAN),
                   ph_model_flag(model, "partitioned") ? "  PARTITIONED" : "");
    ph_page_summary(&summary, "Nodes", text.data);
    ph_nodes_draw(&table, model, list->top, false);
    ph_list_draw_cursor(list, grid);
    draw_traits(&rest, node_at(model->data[PH_SLOT_NODES], list->cursor));
    if (ph_data_count(model->data[PH_SLOT_PLAN]) && rest.rows > 1)
        draw_plan(&rest, ph_data_row(model->data[PH_SLOT_PLAN], 0));
    ph_text_fini(&text);
}

const struct ph_page ph_page_nodes = {
    .name = "nodes",
    .title = "Nodes",
    .state_bytes = sizeof(struct ph_list),
    .update = nodes_update,
    .key = nodes_key,
    .draw = nodes_draw,
};
