/* Draws what is around the page: title bar, message line or prompt, and key bar (screen.h). */
#include <stdio.h>
#include <string.h>

#include "tui/console/screen.h"
#include "tui/view/alerts.h"

enum { WORD_MAX = 48, NAME_COLS_MAX = 26, ALL_TABS_COLS = 56, FEW_TABS_COLS = 23 };

/* The title bar: the name of node and hub, the pages, and a word for the state of the data. */
struct title {
    char name[2 * PH_NAME_MAX + 2], word[WORD_MAX];
    uint16_t style;
    int name_cols;
    bool narrow; /* only the current page has its name */
};

static const char *link_word(const struct ph_model *model, uint16_t *style)
{
    *style = PH_STYLE_ALARM;
    if (model->link == PH_LINK_LOST)
        return model->data[PH_SLOT_STATUS] ? "DISCONNECTED" : "NO CONNECTION";
    if (model->lag == PH_LAG_SILENT && !model->paused)
        return "NO ANSWER";
    if (!model->at_ms && !model->paused && ph_model_flag(model, "partitioned"))
        return "PARTITION";
    if (!model->at_ms && !model->paused && model->lag == PH_LAG_STALE)
        return "STALE";
    *style = model->at_ms || model->paused ? PH_STYLE_PAUSED : PH_STYLE_TITLE;
    return model->at_ms                  ? NULL
           : model->paused               ? "PAUSED"
           : model->link == PH_LINK_LIVE ? "LIVE"
                                         : "opening";
}

static struct title title_of(const struct ph_screen *screen)
{
    const struct ph_json *status = ph_data_row(screen->model.data[PH_SLOT_STATUS], 0);
    struct title title;
    const char *word = link_word(&screen->model, &title.style);
    snprintf(title.word, sizeof title.word, "%s%.8s", word ? word : "AS OF ",
             word ? "" : ph_human_clock(screen->model.at_ms, PH_HUMAN));
    int room = screen->cols - (int)strlen(title.word) - 4;
    title.narrow = room < ALL_TABS_COLS + 4;
    room -= title.narrow ? FEW_TABS_COLS : ALL_TABS_COLS;
    room = room < NAME_COLS_MAX ? room : NAME_COLS_MAX;
    snprintf(title.name, sizeof title.name, "%s/%s",
             status ? ph_json_str(status, "node") : "prochub", ph_json_str(status, "hub"));
    if (!status || (int)strlen(title.name) > room)
        title.name[strcspn(title.name, "/")] = '\0';
    title.name_cols = room > 0 ? (int)strnlen(title.name, (size_t)room) : 0;
    return title;
}

static const char *tab_name(const struct ph_screen *screen, const struct title *title,
                            unsigned page)
{
    return title->narrow && page != screen->page ? "" : ph_page_at(page)->title;
}

static void draw_title(const struct ph_screen *screen, struct ph_grid *grid)
{
    struct title title = title_of(screen);
    int col = 2 + ph_grid_put(grid, 0, 1, title.name_cols, PH_STYLE_TITLE, title.name);
    for (unsigned i = 0; i < PH_PAGES; i++)
        col += ph_grid_printf(grid, 0, col, grid->cols, PH_STYLE_TITLE, "%c%u%s",
                              i == screen->page       ? '['
                              : i == screen->page + 1 ? ']'
                                                      : ' ',
                              i + 1, tab_name(screen, &title, i));
    ph_grid_put(grid, 0, col, 1, PH_STYLE_TITLE, screen->page == PH_PAGES - 1 ? "]" : "");
    ph_grid_put_right(grid, 0, 0, grid->cols - 1, title.style, title.word);
}

static void draw_bar(const struct ph_screen *screen, struct ph_grid *grid, int row)
{
    int col = 1;
    if (screen->prompt != PH_PROMPT_NONE) {
        ph_grid_printf(grid, row, 1, grid->cols - 2, PH_STYLE_TEXT,
                       "Enter=%s  Tab=complete  Up=history  Esc=close",
                       screen->prompt == PH_PROMPT_FILTER ? "filter (empty: all)" : "run");
        return;
    }
    for (const struct ph_binding *binding = NULL;
         (binding = ph_keys_next(binding, screen->page));) {
        int key = (int)strcspn(binding->names, " ");
        if (!binding->bar || col + key + 1 + (int)strlen(binding->bar) >= grid->cols)
            continue;
        col += ph_grid_printf(grid, row, col, key, PH_STYLE_KEY, "%.*s", key, binding->names);
        col += ph_grid_printf(grid, row, col, grid->cols, PH_STYLE_TEXT, " %s  ", binding->bar);
    }
}

/* Says what the page does not know, or how to leave the past. */
static void put_caveat(const struct ph_model *model, struct ph_text *out)
{
    int64_t reach_ms = ph_json_time(ph_model_status(model), "history_since");
    int64_t now_ms = model->zero_ms + (int64_t)model->now_ms;
    for (enum ph_slot slot = 0; slot < PH_SLOTS && !out->length; slot++) {
        const struct ph_data *data = model->data[slot];
        if (data && data->missing.count)
            ph_text_printf(out, "no answer from %s  ", ph_json_str(&data->missing, "nodes"));
        else if (data && data->cut)
            ph_text_put(out, "not all rows fit: e exports all  ");
    }
    if (reach_ms)
        ph_text_printf(out, "%s %s  [ ] second  { } minute  0 live",
                       model->at_ms < reach_ms ? "BEFORE the history, which begins"
                                               : "history since",
                       ph_human_since(reach_ms, now_ms, PH_HUMAN));
}

/* Prints several lines as one, with ';' between them, which also separates commands. */
static void put_joined(struct ph_text *out, const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++)
        ph_text_append(out, text[i] == '\n' ? " ; " : text + i, text[i] == '\n' ? 3 : 1);
}

/* Draws the message line: the last command and its result, or the reason why the connection is
 * lost. */
static void draw_message(const struct ph_screen *screen, struct ph_grid *grid, int row)
{
    const struct ph_model *model = &screen->model;
    int col = 1, room = grid->cols - 2;
    if (model->link == PH_LINK_LOST && !screen->message.length) {
        ph_grid_put(grid, row, col, room, PH_STYLE_BAD, ph_text_str(&model->problem));
        return;
    }
    if ((screen->running || screen->message_is_result) && screen->overlay != PH_OVERLAY_CONFIRM) {
        struct ph_text command = PH_TEXT_INIT;
        put_joined(&command, screen->command.data, screen->command.length);
        col += ph_grid_printf(grid, row, col, room * 2 / 5, PH_STYLE_HEAD, ":%s", command.data) + 2;
        ph_text_fini(&command);
    }
    const char *said = ph_text_str(&screen->message);
    if (screen->running) {
        col += ph_grid_put(grid, row, col, grid->cols - col - 1, PH_STYLE_BUSY,
                           "running  (Ctrl-C ends it)  ");
        if (screen->waiting_count)
            col += ph_grid_printf(grid, row, col, grid->cols - col - 1, PH_STYLE_BUSY,
                                  "next: %s%s  ", ph_text_str(&screen->waiting[0]),
                                  screen->waiting_count > 1 ? " ..." : "");
    }
    ph_grid_put(grid, row, col, grid->cols - col - 1,
                screen->message_kind == PH_MESSAGE_BAD ? PH_STYLE_BAD : PH_STYLE_TEXT, said);
}

/* Draws the prompt. A long line is scrolled sideways, so that the cursor stays visible. */
static void draw_prompt(const struct ph_screen *screen, struct ph_grid *grid, int row,
                        struct ph_cursor *cursor)
{
    bool filter = screen->prompt == PH_PROMPT_FILTER;
    const struct ph_line *line = filter ? &screen->filter_line : &screen->line;
    struct ph_text before = PH_TEXT_INIT, whole = PH_TEXT_INIT;
    put_joined(&before, ph_text_str(&line->text), line->cursor);
    put_joined(&whole, ph_text_str(&line->text), line->text.length);
    const char *start = ph_text_str(&whole);
    const char *visible = ph_text_str(&before);
    while (*visible && ph_grid_width(grid, visible) > grid->cols - 4) {
        uint32_t rune;
        size_t length = ph_utf8_next(visible, strlen(visible), &rune);
        visible += length ? length : 1;
        start += length ? length : 1;
    }
    ph_grid_put(grid, row, 0, 1, PH_STYLE_KEY, filter ? "/" : ":");
    int used = ph_grid_put(grid, row, 1, grid->cols - 1, PH_STYLE_TEXT, start);
    cursor->shown = true;
    cursor->row = row;
    cursor->col = 1 + ph_grid_width(grid, visible);
    if (line->cut) /* over the text, which fills the row */
        ph_grid_printf(grid, row, 1, grid->cols - 1, PH_STYLE_BAD,
                       "more than %d bytes, so it does not run: Esc, then source FILE  ",
                       PH_LINE_MAX);
    else if (line->hint.length)
        ph_grid_put(grid, row, used + 4, grid->cols - used - 4, PH_STYLE_DIM,
                    ph_text_str(&line->hint));
    ph_text_fini(&before);
    ph_text_fini(&whole);
}

static void draw_line(const struct ph_screen *screen, struct ph_grid *grid, int row)
{
    struct ph_text caveat = PH_TEXT_INIT;
    put_caveat(&screen->model, &caveat);
    int width = screen->message.length && screen->model.at_ms
                    ? 0
                    : ph_grid_width(grid, ph_text_str(&caveat));
    width = width < grid->cols ? width : grid->cols - 1;
    struct ph_grid left = ph_grid_part(grid, row, 0, 1, grid->cols - width);
    draw_message(screen, &left, 0);
    ph_grid_put(grid, row, left.cols - 1, width, PH_STYLE_WARN, ph_text_str(&caveat));
    ph_text_fini(&caveat);
}

static void draw_tiny(const struct ph_screen *screen, struct ph_grid *grid,
                      struct ph_cursor *cursor)
{
    const struct ph_model *model = &screen->model;
    struct title title = title_of(screen);
    struct ph_grid rest = ph_grid_part(grid, 2, 0, grid->rows, grid->cols);
    ph_grid_printf(grid, 0, 0, grid->cols, title.style, "%s %s %s", title.word,
                   ph_model_text(model, "node"), ph_page_at(screen->page)->title);
    ph_grid_printf(grid, 1, 0, grid->cols, PH_STYLE_TEXT, "%s children%s",
                   ph_human_short(ph_model_uint(model, "children"), PH_HUMAN),
                   ph_model_uint(model, "level") ? ", gate" : "");
    if (screen->alerts->count)
        ph_alerts_draw(screen->alerts, model, &rest, 0);
    else
        ph_grid_printf(&rest, 0, 0, rest.cols, PH_STYLE_DIM, "views need %dx%d", PH_SCREEN_COLS_MIN,
                       PH_SCREEN_ROWS_MIN);
    ph_overlay_draw(screen, grid);
    if (screen->prompt == PH_PROMPT_NONE)
        return;
    ph_grid_fill(grid, grid->rows - 1, 0, 1, grid->cols, PH_STYLE_TEXT);
    draw_prompt(screen, grid, grid->rows - 1, cursor);
}

bool ph_screen_is_tiny(const struct ph_screen *screen)
{
    return screen->rows < PH_SCREEN_ROWS_MIN || screen->cols < PH_SCREEN_COLS_MIN;
}

int ph_screen_page_rows(const struct ph_screen *screen)
{
    return screen->rows - 3 - ph_output_rows(screen, screen->rows - 3);
}

unsigned ph_screen_tab_at(const struct ph_screen *screen, int col)
{
    struct title title = title_of(screen);
    unsigned page = 0;
    for (col -= 2 + title.name_cols; page < PH_PAGES; page++)
        if ((col -= 2 + (int)strlen(tab_name(screen, &title, page))) < 0)
            break;
    return page;
}

void ph_screen_draw(const struct ph_screen *screen, struct ph_grid *grid, struct ph_cursor *cursor)
{
    *cursor = (struct ph_cursor){0};
    ph_grid_fill(grid, 0, 0, grid->rows, grid->cols, PH_STYLE_TEXT);
    if (ph_screen_is_tiny(screen)) {
        draw_tiny(screen, grid, cursor);
        return;
    }
    struct ph_grid middle = ph_grid_part(grid, 1, 0, grid->rows - 3, grid->cols), output = middle;
    struct ph_grid page = ph_grid_cut(&output, ph_screen_page_rows(screen));
    draw_title(screen, grid);
    ph_page_at(screen->page)->draw(screen->states[screen->page], &screen->model, &page);
    if (screen->output_open)
        ph_output_draw(screen, &output);
    ph_overlay_draw(screen, &middle);
    if (screen->prompt != PH_PROMPT_NONE)
        draw_prompt(screen, grid, grid->rows - 2, cursor);
    else
        draw_line(screen, grid, grid->rows - 2);
    draw_bar(screen, grid, grid->rows - 1);
}
