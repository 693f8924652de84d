/*
 * The moves page: how many children still have to move and how long that will take, the moves of
 * all nodes with their progress, and how many children went from which node to which.
 */
#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "ipc/command/natural.h"
#include "tui/view/page.h"

enum { LISTED = 500, STEPS = 5, FLOW_FROM_ROWS = 16, FLOW_CELL = 8, FLOW_NAME = 10 };

static const struct phase {
    const char *name;
    unsigned steps; /* number of steps, at most STEPS; a cold move begins with `saving` */
    enum ph_style style;
} phases[] = {
    {"preparing", 1, PH_STYLE_BUSY}, {"standby", 2, PH_STYLE_BUSY}, {"copying", 3, PH_STYLE_BUSY},
    {"saving", 3, PH_STYLE_MOVE},    {"sent", 4, PH_STYLE_MOVE},    {"starting", 4, PH_STYLE_MOVE},
    {"done", STEPS, PH_STYLE_GOOD},  {"failed", 0, PH_STYLE_BAD},   {"deferred", 0, PH_STYLE_BUSY},
};

static const struct phase *phase_of(const struct ph_json *row)
{
    static const struct phase unknown = {"", 0, PH_STYLE_MOVE};
    for (size_t i = 0; i < PH_COUNT_OF(phases); i++)
        if (ph_json_is(row, "phase", phases[i].name))
            return &phases[i];
    return &unknown;
}

static void draw_phase(struct ph_grid *cell, const struct ph_json *move,
                       const struct ph_model *model)
{
    (void)model;
    ph_grid_put(cell, 0, 0, cell->cols, (uint16_t)phase_of(move)->style,
                ph_json_str(move, "phase"));
}

/* A large state is copied piece by piece, and may wait for that with a known size. A small one goes
 * at once, so its phases are its progress. */
static void draw_progress(struct ph_grid *cell, const struct ph_json *move,
                          const struct ph_model *model)
{
    (void)model;
    struct ph_share share = {ph_json_uint(move, "sent_bytes", 0), ph_json_uint(move, "bytes", 0)};
    bool waits = share.whole && ph_json_is(move, "phase", "standby");
    if (!share.part && !waits)
        share = (struct ph_share){phase_of(move)->steps, STEPS};
    ph_grid_bar(cell, 0, 0, cell->cols, (uint16_t)phase_of(move)->style, share);
}

static const struct ph_table_column columns[] = {
    PH_COLUMN("CHILD", "id", 12, 0, PH_AS_TEXT, 32),
    PH_COLUMN("FROM", "from", 5, 1, PH_AS_TEXT, 16),
    PH_COLUMN("TO", "to", 5, 1, PH_AS_TEXT, 16),
    PH_COLUMN("PHASE", "phase", 9, 0, .draw = draw_phase),
    PH_COLUMN("PROGRESS", "", 12, 2, .draw = draw_progress),
    PH_COLUMN("SENT", "sent_bytes", 5, 5, PH_AS_BYTES),
    PH_COLUMN("BYTES", "bytes", 5, 3, PH_AS_BYTES),
    PH_COLUMN("AGE", "age_ms", 7, 6, PH_AS_DURATION),
    PH_COLUMN("LEFT", "left_ms", 7, 4, PH_AS_DURATION),
    PH_COLUMN("MODE", "mode", 4, 7),
    {0},
};

static void moves_update(void *state, struct ph_model *model, int rows, int cols,
                         struct ph_wants *wants)
{
    bool beside = cols >= PH_WIDE_COLS;
    ph_list_place(state, 3, 0, rows - 4 - (!beside && rows >= FLOW_FROM_ROWS ? rows / 3 : 0),
                  beside ? cols / 3 + 38 : cols);
    unsigned pace = ph_model_uint(model, "migrating") ? PH_ON_CHANGE | PH_FOLLOWED : PH_LIVE;
    ph_want(wants, PH_SLOT_MOVES, pace, "moves");
    ph_want_whole(wants, PH_SLOT_MOVES, "n=1000000");
    ph_want_window(wants, PH_SLOT_MOVES, 0, "n=%d", LISTED);
    ph_want(wants, PH_SLOT_FLOW, pace, "flow");
    if (beside)
        ph_want(wants, PH_SLOT_NODES, pace, "nodes");
    const struct ph_data *data = ph_wanted(wants, model, PH_SLOT_MOVES);
    wants->row = ph_list_follow(state, data, 0, ph_data_count(data));
    wants->list = state;
}

static enum ph_reaction moves_key(void *state, struct ph_model *model, struct ph_request *request)
{
    if (request->action == PH_ACTION_HOLD) {
        ph_text_printf(&request->text, "migrations %s",
                       ph_model_flag(model, "paused") ? "resume" : "pause");
        return PH_REACT_RUN;
    }
    if (request->action == PH_ACTION_RETRY)
        return ph_page_run(request, "migrations retry", "id");
    if (request->action == PH_ACTION_ABORT)
        return ph_page_run(request, "migrations abort", "id");
    return ph_list_key(state, request->action) ? PH_REACT_UPDATE : PH_REACT_NONE;
}

/* ---- The flow ------------------------------------------------------------------------------- */

struct flow {
    const char *names[PH_MEMBERS_MAX];
    int count;
    uint64_t moves, bytes;
};

static int place_of(struct flow *flow, const char *name)
{
    int at = 0;
    while (at < flow->count && strcmp(flow->names[at], name) != 0)
        at++;
    if (at == flow->count && at < PH_MEMBERS_MAX)
        flow->names[flow->count++] = name;
    return at;
}

static int compare_names(const void *a, const void *b)
{
    return ph_natural_compare(*(const char *const *)a, *(const char *const *)b);
}

static void read_flow(struct flow *flow, const struct ph_data *data)
{
    for (size_t i = 0; i < ph_data_count(data); i++) {
        place_of(flow, ph_json_str(&data->rows[i], "from"));
        place_of(flow, ph_json_str(&data->rows[i], "to"));
        flow->moves += ph_json_uint(&data->rows[i], "moves", 0);
        flow->bytes += ph_json_uint(&data->rows[i], "bytes", 0);
    }
    qsort(flow->names, (size_t)flow->count, sizeof *flow->names, compare_names);
}

/* A cell at the edge is left out, because half a number would be another number. */
static void put_cell(struct ph_grid *grid, int from, int to, uint16_t style, const char *text)
{
    if (FLOW_NAME + (to + 1) * FLOW_CELL <= grid->cols)
        ph_grid_put_right(grid, 1 + from, FLOW_NAME + to * FLOW_CELL + 1, FLOW_CELL - 1, style,
                          text);
}

static void draw_matrix(struct ph_grid *grid, struct flow *flow, const struct ph_data *data)
{
    for (int i = 0; i < flow->count; i++) {
        put_cell(grid, -1, i, PH_STYLE_HEAD, flow->names[i]);
        ph_grid_put(grid, 1 + i, 1, FLOW_NAME - 1, PH_STYLE_HEAD, flow->names[i]);
        for (int to = 0; to < flow->count; to++)
            put_cell(grid, i, to, PH_STYLE_DIM, to == i ? "-" : "0");
    }
    for (size_t i = 0; i < ph_data_count(data); i++) {
        const struct ph_json *way = &data->rows[i];
        put_cell(grid, place_of(flow, ph_json_str(way, "from")),
                 place_of(flow, ph_json_str(way, "to")), PH_STYLE_TEXT,
                 ph_human_short(ph_json_uint(way, "moves", 0), PH_HUMAN));
    }
    if (flow->count)
        ph_grid_put(grid, 0, 1, FLOW_NAME - 1, PH_STYLE_DIM, "from \\ to");
}

static void draw_flow(struct ph_grid *rest, const struct ph_data *data)
{
    struct flow flow = {0};
    struct ph_text heading = PH_TEXT_INIT;
    read_flow(&flow, data);
    bool cut = flow.count + 2 > rest->rows || FLOW_NAME + flow.count * FLOW_CELL > rest->cols;
    ph_text_printf(&heading, "FLOW  %s moves, %s%s", ph_human_count(flow.moves, PH_HUMAN),
                   ph_human_bytes(flow.bytes, PH_HUMAN), cut ? "  (all: :flow)" : "");
    struct ph_grid pane = ph_page_pane(rest, flow.count + 3, heading.data);
    draw_matrix(&pane, &flow, data);
    ph_table_draw_empty(&pane, 0, data, "");
    ph_text_fini(&heading);
}

/* ---- The page ------------------------------------------------------------------------------- */

static void draw_total(struct ph_grid *grid, const struct ph_model *model)
{
    uint64_t left = ph_model_uint(model, "migrating"), left_ms = ph_model_moves_left(model);
    uint64_t all = model->most_migrating;
    struct ph_text text = PH_TEXT_INIT;
    if (!left) {
        ph_grid_put(grid, 0, 1, grid->cols - 1, PH_STYLE_GOOD,
                    model->at_ms ? "the arrivals until then" : "every child is where it belongs");
        return;
    }
    if (ph_model_moves_may_be_more(model))
        ph_text_printf(&text, "%s or more left", ph_human_short(left, PH_HUMAN));
    else
        ph_text_printf(&text, "%s of %s left", ph_human_short(left, PH_HUMAN),
                       ph_human_short(all, PH_HUMAN));
    if (left_ms != UINT64_MAX)
        ph_text_printf(&text, ", about %s", ph_human_duration(left_ms, PH_HUMAN));
    int bar = grid->cols > 50 ? grid->cols - 40 : 8;
    ph_grid_bar(grid, 0, 1, bar, PH_STYLE_MOVE, (struct ph_share){all - left, all});
    ph_grid_put(grid, 0, bar + 2, grid->cols - bar - 2, PH_STYLE_TEXT, text.data);
    ph_text_fini(&text);
}

static void draw_summary(struct ph_grid *grid, const struct ph_model *model)
{
    const struct ph_data *data = model->data[PH_SLOT_MOVES];
    struct ph_text text = PH_TEXT_INIT;
    unsigned flying = 0, failed = 0;
    for (size_t i = 0; i < ph_data_count(data); i++) {
        failed += phase_of(&data->rows[i])->style == PH_STYLE_BAD;
        flying += phase_of(&data->rows[i])->steps % STEPS != 0;
    }
    ph_text_printf(&text, "%s%u%s in flight  %u failed",
                   ph_model_flag(model, "paused") ? "PAUSED  " : "", flying,
                   flying == LISTED ? "+" : "", failed);
    ph_page_summary(grid, "Moves", text.data);
    ph_text_fini(&text);
}

void ph_moves_draw(struct ph_grid *grid, const struct ph_model *model, uint64_t top)
{
    struct ph_grid rest = *grid, total = ph_grid_cut(&rest, 1);
    draw_total(&total, model);
    ph_table_draw(&rest, columns, model, PH_SLOT_MOVES, top, "no moves yet");
}

static void moves_draw(const void *state, const struct ph_model *model, struct ph_grid *grid)
{
    const struct ph_list *list = state;
    const struct ph_json *move = ph_data_row(model->data[PH_SLOT_MOVES], list->cursor);
    struct ph_grid below = *grid, beside = ph_page_beside(&below, list->cols);
    struct ph_grid summary = ph_grid_cut(&below, 1), table = ph_grid_cut(&below, list->rows + 2),
                   error = ph_grid_cut(&below, 1);
    draw_summary(&summary, model);
    ph_moves_draw(&table, model, list->top);
    ph_list_draw_cursor(list, grid);
    if (ph_json_text(move, "error"))
        ph_grid_printf(&error, 0, 2, error.cols - 2, (uint16_t)phase_of(move)->style, "%s: %s",
                       ph_json_str(move, "id"), ph_json_str(move, "error"));
    draw_flow(beside.cols ? &beside : &below, model->data[PH_SLOT_FLOW]);
    beside = ph_page_pane(&beside, beside.rows, "NODES");
    ph_nodes_draw(&beside, model, 0, true);
}

const struct ph_page ph_page_moves = {
    .name = "moves",
    .title = "Moves",
    .state_bytes = sizeof(struct ph_list),
    .update = moves_update,
    .key = moves_key,
    .draw = moves_draw,
};
