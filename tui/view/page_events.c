/* The events page: those of all nodes with the latest first, and the chain of causes of the event
 * at the cursor. */
#include <string.h>

#include "tui/view/page.h"

enum { DETAIL_ROWS = 6, DETAIL_FROM_ROWS = 16 };

static const struct ph_table_column columns[] = {
    PH_COLUMN("TIME", "time", 12, 2, PH_AS_CLOCK),
    PH_COLUMN("NODE", "node", 4, 3, PH_AS_TEXT, 16),
    PH_COLUMN("TYPE", "type", 16, 0, PH_AS_TEXT, 24),
    PH_COLUMN("CHILD", "id", 12, 1, PH_AS_TEXT, 32),
    PH_COLUMN("WHAT", "text", 8, 4, PH_AS_TEXT, PH_GRID_MAX),
    {0},
};

static void want_causes(struct ph_wants *wants, const struct ph_json *event)
{
    struct ph_text node = PH_TEXT_INIT;
    uint64_t cause = ph_json_uint(event, "cause", 0);
    ph_put_word(&node, ph_json_str(event, "node"));
    if (cause)
        ph_want(wants, PH_SLOT_CAUSES, PH_ONCE, "causes %llu node=%s", (unsigned long long)cause,
                node.data);
    ph_text_fini(&node);
}

static void events_update(void *state, struct ph_model *model, int rows, int cols,
                          struct ph_wants *wants)
{
    struct ph_stream *stream = state;
    struct ph_text where = PH_TEXT_INIT;
    bool beside = cols >= PH_DASHBOARD_COLS;
    ph_list_place(&stream->list, 2, 0,
                  rows - 2 - (!beside && rows >= DETAIL_FROM_ROWS ? DETAIL_ROWS : 0),
                  beside ? cols * 5 / 8 : cols);
    ph_put_filter(&where, stream->filter, "trouble",
                  (const char *const[]){"type", "id", "text", NULL});
    ph_want(wants, PH_SLOT_EVENTS, PH_ON_CHANGE | (where.length ? PH_POLLED : PH_FOLLOWED),
            "timeline%s", ph_text_str(&where));
    ph_text_fini(&where);
    ph_stream_update(stream, model, wants, PH_SLOT_EVENTS);
    want_causes(wants, wants->row);
    wants->list = &stream->list;
}

static enum ph_reaction events_key(void *state, struct ph_model *model, struct ph_request *request)
{
    struct ph_stream *stream = state;
    (void)model;
    if (request->action == PH_ACTION_FAILURES)
        ph_stream_key(stream, PH_ACTION_FILTER, strcmp(stream->filter, "trouble") ? "trouble" : "");
    else if (!ph_stream_key(stream, request->action, request->argument))
        return PH_REACT_NONE;
    return PH_REACT_UPDATE;
}

static void draw_causes(struct ph_grid *rest, const struct ph_data *causes)
{
    struct ph_text text = PH_TEXT_INIT;
    const struct ph_json *cause;
    for (size_t i = 0; (cause = ph_stream_row(causes, i)); i++) {
        ph_text_clear(&text);
        ph_text_printf(&text, "%s %s  %s", ph_human_clock(ph_json_time(cause, "time"), PH_HUMAN),
                       ph_json_str(cause, "type"), ph_json_str(cause, "text"));
        ph_page_fact(rest, i ? "" : "cause", PH_STYLE_TEXT, text.data);
    }
    if (causes && causes->code)
        ph_page_fact(rest, "cause", PH_STYLE_DIM, ph_text_str(&causes->error));
    ph_text_fini(&text);
}

static void draw_detail(struct ph_grid *grid, const struct ph_model *model,
                        const struct ph_json *event)
{
    struct ph_text heading = PH_TEXT_INIT;
    ph_text_printf(&heading, "%s  seq %s  priority %s  %s", ph_json_str(event, "type"),
                   ph_json_str(event, "seq"), ph_json_str(event, "priority"),
                   ph_json_str(event, "id"));
    struct ph_grid rest = ph_page_pane(grid, grid->rows, heading.data);
    ph_page_fact(&rest, "time", PH_STYLE_TEXT, ph_json_str(event, "time"));
    ph_page_fact(&rest, "text", PH_STYLE_TEXT, ph_json_str(event, "text"));
    draw_causes(&rest, model->data[PH_SLOT_CAUSES]);
    ph_text_fini(&heading);
}

void ph_events_draw(struct ph_grid *grid, const struct ph_model *model, uint64_t top)
{
    const struct ph_data *data = model->data[PH_SLOT_EVENTS];
    struct ph_table_view table = {.columns = columns, .model = model};
    ph_table_fit(&table, data, grid->cols);
    ph_table_draw_row(&table, grid, 0, NULL);
    ph_table_draw_empty(grid, 1, data, "no events");
    for (int y = 1; y < grid->rows && top < ph_data_count(data); y++)
        ph_table_draw_row(&table, grid, y, ph_stream_row(data, top++));
}

static void events_draw(const void *state, const struct ph_model *model, struct ph_grid *grid)
{
    const struct ph_stream *stream = state;
    const struct ph_json *event = ph_stream_row(model->data[PH_SLOT_EVENTS], stream->list.cursor);
    struct ph_text left = PH_TEXT_INIT, right = PH_TEXT_INIT;
    struct ph_grid below = *grid, beside = ph_page_beside(&below, stream->list.cols);
    struct ph_grid summary = ph_grid_cut(&below, 1),
                   table = ph_grid_cut(&below, stream->list.rows + 1);
    ph_text_printf(&left, "/ %s", *stream->filter ? stream->filter : "all events");
    ph_stream_describe(stream, model, &right);
    ph_page_summary(&summary, left.data, right.data);
    ph_events_draw(&table, model, stream->list.top);
    if (event) {
        ph_list_draw_cursor(&stream->list, grid);
        draw_detail(beside.cols ? &beside : &below, model, event);
    }
    ph_text_fini(&left);
    ph_text_fini(&right);
}

const struct ph_page ph_page_events = {
    .name = "events",
    .title = "Events",
    .state_bytes = sizeof(struct ph_stream),
    .update = events_update,
    .key = events_key,
    .draw = events_draw,
};
