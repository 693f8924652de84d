#include "tui/view/graph.h"

#include <stdlib.h>

#include "engine/base/base.h"

enum { AXIS_COL = 8, ALL_BANDS_FROM_ROWS = 10 };
enum { EVENTS, LOCKED, RESTARTS, MOVES, FAILURES, SERIES };

static const struct zoom {
    int64_t step_ms;
    const char *unit;
} zooms[PH_GRAPH_ZOOMS] = {{1000, "s"}, {10000, "10s"}, {60000, "min"}, {600000, "10min"}};

static const struct band {
    const char *key, *label;
    uint32_t rune;
    char ascii;
    enum ph_style style;
} bands[SERIES] = {
    [EVENTS] = {.key = "events"},
    [LOCKED] = {"locked", "lock", 0x2580, '=', PH_STYLE_WARN},
    [RESTARTS] = {"restarts", "restart", 'r', 'r', PH_STYLE_BUSY},
    [MOVES] = {"moves", "move", 'm', 'm', PH_STYLE_MOVE},
    [FAILURES] = {"failures", "failure", '!', '!', PH_STYLE_BAD},
};

struct graph {
    const struct zoom *zoom;
    int columns;
    int64_t until_ms;
    uint64_t values[SERIES][PH_GRID_MAX], sums[SERIES], highest;
};

static int columns_of(int cols)
{
    return cols > AXIS_COL + 4 ? cols - AXIS_COL - 2 : 2;
}

/* Adds a list of numbers whose last one belongs into column `last`. */
static void add_series(struct graph *graph, int series, const char *numbers, int64_t last)
{
    int64_t column = last;
    for (const char *c = numbers; *c; c++)
        column -= *c == ',';
    for (char *end; column <= last; column++, numbers = end + (*end == ',')) {
        uint64_t value = strtoull(numbers, &end, 10) & UINT32_MAX;
        if (column < 0)
            continue;
        graph->values[series][column] += value;
        graph->sums[series] += value;
    }
}

static void read_graph(struct graph *graph, const struct ph_data *data)
{
    int64_t step_ms = graph->zoom->step_ms;
    for (size_t i = 0; i < ph_data_count(data); i++)
        if (ph_json_time(&data->rows[i], "until") > graph->until_ms)
            graph->until_ms = ph_json_time(&data->rows[i], "until");
    for (size_t i = 0; i < ph_data_count(data); i++) {
        int64_t behind =
            (graph->until_ms - ph_json_time(&data->rows[i], "until") + step_ms / 2) / step_ms;
        for (int series = 0; series < SERIES; series++)
            add_series(graph, series, ph_json_str(&data->rows[i], bands[series].key),
                       graph->columns - 1 - behind);
    }
    for (int i = 0; i < graph->columns; i++)
        if (graph->values[EVENTS][i] > graph->highest)
            graph->highest = graph->values[EVENTS][i];
}

/* Rounds up for the axis of the graph, to 1, 2 or 5 times a power of ten. */
static uint64_t round_up(uint64_t value)
{
    static const uint64_t steps[] = {1, 2, 5};
    for (uint64_t power = 10;; power *= 10)
        for (size_t i = 0; i < PH_COUNT_OF(steps); i++)
            if (power * steps[i] >= value)
                return power * steps[i];
}

static void draw_plot(struct ph_grid *grid, const struct graph *graph)
{
    uint64_t scale = round_up(graph->highest);
    for (int y = 0; y < grid->rows; y++)
        ph_grid_rune(grid, y, AXIS_COL, PH_STYLE_DIM, 0x2502, '|');
    ph_grid_put_right(grid, 0, 0, AXIS_COL - 1, PH_STYLE_DIM, ph_human_short(scale, PH_HUMAN));
    ph_grid_put_right(grid, grid->rows - 1, 0, AXIS_COL - 1, PH_STYLE_DIM, "0");
    for (int i = 0; i < graph->columns; i++)
        ph_grid_column(grid, AXIS_COL + 1 + i, PH_STYLE_GOOD,
                       (struct ph_share){graph->values[EVENTS][i], scale});
}

/* If rows are scarce, the last ones share a row, and the graver mark covers the other. */
static void draw_bands(struct ph_grid *grid, const struct graph *graph)
{
    for (int series = LOCKED; series < SERIES; series++) {
        const struct band *band = &bands[series];
        bool shared = grid->rows < SERIES - LOCKED && series > LOCKED;
        int y = shared ? 1 : series - LOCKED;
        ph_grid_put_right(grid, y, 0, AXIS_COL, PH_STYLE_DIM, shared ? "r m !" : band->label);
        for (int i = 0; i < graph->columns; i++)
            if (graph->values[series][i])
                ph_grid_rune(grid, y, AXIS_COL + 1 + i, (uint16_t)band->style, band->rune,
                             band->ascii);
    }
}

/* The graph of a quiet hub stands still, so its end is named by the clock. */
static void draw_axis(struct ph_grid *grid, const struct graph *graph, const struct ph_model *model)
{
    uint64_t span_ms = (uint64_t)(graph->columns * graph->zoom->step_ms);
    ph_grid_printf(grid, 0, AXIS_COL + 1, 10, PH_STYLE_DIM, "-%s",
                   ph_human_duration(span_ms, PH_HUMAN));
    if (graph->columns > 40)
        ph_grid_printf(grid, 0, AXIS_COL + 1 + graph->columns / 2, 10, PH_STYLE_DIM, "-%s",
                       ph_human_duration(span_ms / 2, PH_HUMAN));
    if (graph->until_ms)
        ph_grid_put_right(grid, 0, 0, grid->cols - 1, PH_STYLE_DIM,
                          ph_human_since(graph->until_ms - graph->zoom->step_ms,
                                         ph_model_wall_ms(model), PH_HUMAN));
}

void ph_graph_want(struct ph_wants *wants, unsigned zoom, int cols)
{
    ph_want(wants, PH_SLOT_ACTIVITY, PH_FOLLOWED, "activity step=%llds",
            (long long)zooms[zoom].step_ms / 1000);
    ph_want_window(wants, PH_SLOT_ACTIVITY, 0, "n=%d", columns_of(cols));
}

void ph_graph_draw(struct ph_grid *grid, const struct ph_model *model, unsigned zoom)
{
    struct graph graph = {.zoom = &zooms[zoom], .columns = columns_of(grid->cols)};
    struct ph_text heading = PH_TEXT_INIT;
    int band_rows = grid->rows >= ALL_BANDS_FROM_ROWS ? SERIES - LOCKED : 2;
    read_graph(&graph, model->data[PH_SLOT_ACTIVITY]);
    /* The last column is not complete yet. */
    ph_text_printf(&heading, "EVENTS/%s  last %s  max %s", graph.zoom->unit,
                   ph_human_short(graph.values[EVENTS][graph.columns - 2], PH_HUMAN),
                   ph_human_short(graph.highest, PH_HUMAN));
    for (int series = RESTARTS; series < SERIES; series++)
        ph_text_printf(&heading, "  %s %s", bands[series].key,
                       ph_human_short(graph.sums[series], PH_HUMAN));
    struct ph_grid rest = ph_page_pane(grid, grid->rows, heading.data);
    struct ph_grid plot = ph_grid_cut(&rest, rest.rows - band_rows - 1),
                   under = ph_grid_cut(&rest, band_rows);
    draw_plot(&plot, &graph);
    draw_bands(&under, &graph);
    draw_axis(&rest, &graph, model);
    ph_text_fini(&heading);
}
