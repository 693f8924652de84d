/* The logs page: what children wrote on any node, merged by time, with their events in between. The
 * latest line is at the bottom, so the list is drawn upwards from its first visible row. */
#include <string.h>

#include "engine/base/base.h"
#include "tui/view/page.h"

enum {
    SIDE_STEP = 20,
    CLOCK_COLS = 12,
    SHORT_CLOCK_COLS = 8,
    NAME_COLS_MAX = 24,
    NARROW_COLS = 70
};

/* How lines are drawn. A width of 0 leaves that column out. */
struct look {
    int clock, node, id;
    int side; /* columns that are scrolled out on the left */
    bool wrap;
    const char *marked; /* text to highlight, or NULL */
};

struct logs {
    struct ph_stream stream;
    struct look look;
    bool bare; /* no time and name, for copying */
};

static int longest(const struct ph_data *data, const char *key, int most)
{
    size_t width = 0;
    for (size_t i = 0; i < ph_data_count(data); i++) {
        size_t length = strnlen(ph_json_str(&data->rows[i], key), (size_t)most);
        width = length > width ? length : width;
    }
    return (int)width;
}

static int text_col(const struct look *look)
{
    return 1 + look->clock + !!look->clock + look->node + !!look->node + look->id + !!look->id;
}

static const char *text_of(const struct ph_grid *grid, const struct look *look,
                           const struct ph_json *line)
{
    const char *text = ph_json_str(line, "text");
    return look->wrap ? text : text + ph_grid_fit(grid, text, look->side);
}

static int indent_of(const struct look *look, const struct ph_json *line)
{
    return text_col(look) + (ph_json_is(line, "stream", "event") ? 3 : 0);
}

static int height_of(const struct ph_grid *grid, const struct look *look,
                     const struct ph_json *line)
{
    return look->wrap ? ph_grid_wrapped_rows(grid, indent_of(look, line), ph_json_str(line, "text"))
                      : 1;
}

/* Wrapped lines take several rows, so fewer of them fit than the list thinks. */
static void keep_cursor_visible(struct logs *logs, const struct ph_model *model,
                                const struct ph_data *data)
{
    struct ph_list *list = &logs->stream.list;
    struct ph_grid size = {.rows = list->rows, .cols = list->cols, .ascii = model->ascii};
    uint64_t top = list->cursor;
    int used = height_of(&size, &logs->look, ph_stream_row(data, top));
    while (top > list->top &&
           (used += height_of(&size, &logs->look, ph_stream_row(data, top - 1))) <= size.rows)
        top--;
    list->top = top;
}

static void logs_update(void *state, struct ph_model *model, int rows, int cols,
                        struct ph_wants *wants)
{
    struct logs *logs = state;
    struct ph_text match = PH_TEXT_INIT;
    ph_list_place(&logs->stream.list, 1, 0, rows - 1, cols);
    if (*logs->stream.filter) {
        ph_text_put(&match, " match=");
        ph_put_word(&match, logs->stream.filter);
    }
    ph_want(wants, PH_SLOT_LOG, PH_ON_CHANGE | PH_FOLLOWED, "tail%s %s", ph_text_str(&match),
            model->log_target.length ? model->log_target.data : "all");
    ph_text_fini(&match);
    ph_stream_update(&logs->stream, model, wants, PH_SLOT_LOG);
    const struct ph_data *data = ph_wanted(wants, model, PH_SLOT_LOG);
    bool narrow = cols < NARROW_COLS;
    logs->look.clock = logs->bare ? 0 : narrow ? SHORT_CLOCK_COLS : CLOCK_COLS;
    logs->look.node = logs->bare || narrow ? 0 : longest(data, "node", cols / 10);
    logs->look.id = logs->bare ? 0 : longest(data, "id", cols / 5);
    logs->look.marked = *logs->stream.sought ? logs->stream.sought : logs->stream.filter;
    keep_cursor_visible(logs, model, data);
}

static enum ph_action upside_down(enum ph_action action)
{
    static const enum ph_action opposites[PH_ACTIONS] = {
        [PH_ACTION_UP] = PH_ACTION_DOWN,           [PH_ACTION_DOWN] = PH_ACTION_UP,
        [PH_ACTION_PAGE_UP] = PH_ACTION_PAGE_DOWN, [PH_ACTION_PAGE_DOWN] = PH_ACTION_PAGE_UP,
        [PH_ACTION_TOP] = PH_ACTION_BOTTOM,        [PH_ACTION_BOTTOM] = PH_ACTION_TOP,
    };
    return opposites[action] ? opposites[action] : action;
}

static enum ph_reaction logs_key(void *state, struct ph_model *model, struct ph_request *request)
{
    struct logs *logs = state;
    (void)model;
    if (request->action == PH_ACTION_RIGHT)
        logs->look.side += SIDE_STEP;
    else if (request->action == PH_ACTION_LEFT)
        logs->look.side -= logs->look.side ? SIDE_STEP : 0;
    else if (request->action == PH_ACTION_WRAP)
        logs->look.wrap = !logs->look.wrap;
    else if (request->action == PH_ACTION_TIMES)
        logs->bare = !logs->bare;
    else if (!ph_stream_key(&logs->stream, upside_down(request->action), request->argument))
        return PH_REACT_NONE;
    return PH_REACT_UPDATE;
}

/* ---- Drawing -------------------------------------------------------------------------------- */

static uint16_t colour_of(const char *id)
{
    static const uint16_t colours[] = {PH_STYLE_GOOD, PH_STYLE_BUSY, PH_STYLE_MOVE};
    return colours[ph_hash_text(0, id) % PH_COUNT_OF(colours)];
}

static void draw_line(struct ph_grid *grid, const struct look *look, const struct ph_json *line)
{
    const char *id = ph_json_str(line, "id"), *text = text_of(grid, look, line);
    bool event = ph_json_is(line, "stream", "event");
    bool marked = look->marked && *look->marked && strcasestr(text, look->marked);
    ph_grid_printf(grid, 0, 1, look->clock, PH_STYLE_DIM, "%.*s", look->clock,
                   ph_human_clock(ph_json_time(line, "time"), PH_HUMAN));
    ph_grid_put(grid, 0, 2 + look->clock, look->node, PH_STYLE_DIM, ph_json_str(line, "node"));
    ph_grid_put(grid, 0, text_col(look) - look->id - 1, look->id, colour_of(id), id);
    if (event)
        ph_grid_put(grid, 0, text_col(look), 2, PH_STYLE_DIM, "--");
    uint16_t style = event                                  ? PH_STYLE_DIM
                     : ph_json_is(line, "stream", "stderr") ? PH_STYLE_WARN
                                                            : PH_STYLE_TEXT;
    ph_grid_wrap(grid, 0, indent_of(look, line), marked ? style | PH_STRONG : style, text);
}

/* Draws the lines from `top` on that fit. `cursor` may be UINT64_MAX. */
static void draw_lines(struct ph_grid *grid, const struct look *look, const struct ph_data *data,
                       uint64_t top, uint64_t cursor)
{
    struct ph_grid rest = *grid;
    uint64_t end = top;
    for (int used = 0; end < ph_data_count(data) &&
                       (used += height_of(grid, look, ph_stream_row(data, end))) <= grid->rows;)
        end++;
    while (end-- > top) {
        struct ph_grid part = ph_grid_cut(&rest, height_of(grid, look, ph_stream_row(data, end)));
        draw_line(&part, look, ph_stream_row(data, end));
        if (end != cursor)
            continue;
        ph_grid_rune(&part, 0, 0, PH_STYLE_TEXT, '>', '>');
        ph_grid_mark(&part, 0, 0, part.cols, PH_CURSOR);
    }
    ph_table_draw_empty(grid, 0, data, "no lines");
}

void ph_logs_draw_latest(struct ph_grid *grid, const struct ph_model *model, bool names)
{
    const struct ph_data *data = model->data[PH_SLOT_LOG];
    struct look look = {.clock = SHORT_CLOCK_COLS,
                        .id = names ? longest(data, "id", NAME_COLS_MAX) : 0,
                        .wrap = !names && grid->rows > 10};
    draw_lines(grid, &look, data, 0, UINT64_MAX);
}

static void logs_draw(const void *state, const struct ph_model *model, struct ph_grid *grid)
{
    const struct logs *logs = state;
    const struct ph_stream *stream = &logs->stream;
    struct ph_text left = PH_TEXT_INIT, right = PH_TEXT_INIT;
    struct ph_grid rest = *grid, summary = ph_grid_cut(&rest, 1);
    if (*stream->filter)
        ph_text_printf(&left, "/ %s  ", stream->filter);
    ph_text_printf(&left, "Logs of %s", model->log_target.length ? model->log_target.data : "all");
    ph_text_put(&right, logs->look.wrap ? "wrap  " : logs->look.side ? "scrolled right  " : "");
    ph_stream_describe(stream, model, &right);
    ph_page_summary(&summary, left.data, right.data);
    draw_lines(&rest, &logs->look, model->data[PH_SLOT_LOG], stream->list.top,
               stream->still_ms ? stream->list.cursor : UINT64_MAX);
    ph_text_fini(&left);
    ph_text_fini(&right);
}

const struct ph_page ph_page_logs = {
    .name = "logs",
    .title = "Logs",
    .state_bytes = sizeof(struct logs),
    .update = logs_update,
    .key = logs_key,
    .draw = logs_draw,
};
