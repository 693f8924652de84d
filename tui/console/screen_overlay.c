/* Draws the parts that cover a page: help, the details of a child, the action menu, and the output
 * pane. */
#include <stdio.h>
#include <string.h>

#include "tui/console/screen.h"
#include "tui/terminal/theme.h"

/* ---- Help: the keys of a page with their commands, as the key table has them ---- */

enum { NAMES_COL = 2, COMMAND_COL = 13, WHAT_COL = 34 };

/* Position in the help while it is drawn. Without a grid, the lines are only counted. */
struct help {
    struct ph_grid *grid;
    uint64_t scroll, line;
};

static int row_of(struct help *help)
{
    uint64_t line = help->line++;
    if (!help->grid || line < help->scroll)
        return -1;
    return line - help->scroll < (uint64_t)help->grid->rows ? (int)(line - help->scroll) : -1;
}

static void put_binding(struct help *help, const struct ph_binding *binding)
{
    int row = row_of(help);
    if (row < 0)
        return;
    ph_grid_put(help->grid, row, NAMES_COL, COMMAND_COL - NAMES_COL - 1, PH_STYLE_KEY,
                binding->names);
    ph_grid_printf(help->grid, row, COMMAND_COL,
                   binding->what[0] ? WHAT_COL - COMMAND_COL - 1 : help->grid->cols, PH_STYLE_TEXT,
                   "%s %s", binding->command,
                   binding->takes   ? binding->takes
                   : binding->given ? binding->given
                                    : "");
    ph_grid_put(help->grid, row, WHAT_COL, help->grid->cols - WHAT_COL, PH_STYLE_DIM,
                binding->what);
}

static void put_group(struct help *help, enum ph_key_group group, unsigned page)
{
    bool headed = false;
    for (const struct ph_binding *binding = NULL; (binding = ph_keys_next(binding, page));) {
        if (binding->group != group)
            continue;
        int row = headed ? -1 : row_of(help);
        if (row >= 0)
            ph_grid_put(help->grid, row, 1, help->grid->cols, PH_STYLE_HEAD, ph_keys_group(group));
        headed = true;
        put_binding(help, binding);
    }
}

static void put_states(struct help *help)
{
    int row = row_of(help);
    if (row >= 0)
        ph_grid_put(help->grid, row, 1, help->grid->cols, PH_STYLE_HEAD, "STATES");
    const struct ph_state_look *look;
    int col = NAMES_COL;
    row = row_of(help);
    for (unsigned i = 0; row >= 0 && (look = ph_theme_state_at(i)); i++) {
        ph_grid_rune(help->grid, row, col, (uint16_t)look->style, look->glyph, look->ascii);
        col += 2 + ph_grid_printf(help->grid, row, col + 2, help->grid->cols - col - 2,
                                  (uint16_t)look->style, "%s ", look->state);
    }
}

static uint64_t put_all(struct ph_grid *grid, const struct ph_screen *screen)
{
    struct help help = {.grid = grid, .scroll = screen->scroll};
    for (size_t i = 0; i < screen->keymap.count; i++) {
        const struct ph_bound_key *bound = &screen->keymap.list[i];
        if (bound->pages & 1u << screen->page)
            put_binding(&help, &(struct ph_binding){
                                   .names = bound->name, .command = bound->command, .what = ""});
    }
    for (enum ph_key_group group = 0; group < PH_GROUPS; group++)
        put_group(&help, group, screen->page);
    put_states(&help);
    return help.line;
}

uint64_t ph_help_rows(const struct ph_screen *screen)
{
    return put_all(NULL, screen);
}

static void draw_help(const struct ph_screen *screen, struct ph_grid *grid)
{
    char text[128];
    ph_grid_fill(grid, 0, 0, grid->rows, grid->cols, PH_STYLE_TEXT);
    uint64_t rows = ph_help_rows(screen), scroll = screen->scroll;
    int room = grid->rows - 2;
    uint64_t last = scroll + (uint64_t)(room > 0 ? room : 0);
    snprintf(text, sizeof text, "HELP for %s: a key, its command, what it does",
             ph_page_at(screen->page)->title);
    ph_grid_rule(grid, 0, PH_STYLE_HEAD, text);
    struct ph_grid part = ph_grid_part(grid, 1, 0, room, grid->cols);
    put_all(&part, screen);
    snprintf(text, sizeof text, "%llu-%llu of %llu  j k=scroll  Esc=close",
             (unsigned long long)scroll + 1, (unsigned long long)(last < rows ? last : rows),
             (unsigned long long)rows);
    ph_grid_rule(grid, grid->rows - 1, PH_STYLE_HEAD, text);
}

/* ---- Detail of a child ---- */

static int key_width(const struct ph_json *row)
{
    int width = 8;
    for (size_t i = 0; i < row->count; i++) {
        int length = (int)strlen(ph_json_key_at(row, i));
        width = length > width && length <= 28 ? length : width;
    }
    return width;
}

/* That of the child, or of one of its instances. */
static bool is_state(const char *key)
{
    bool of_instance = strncmp(key, "placements.", strlen("placements.")) == 0;
    return strcmp(of_instance ? strrchr(key, '.') + 1 : key, "state") == 0;
}

static void draw_field(struct ph_grid *grid, int row, int width, const struct ph_json *object,
                       size_t index)
{
    char human[PH_HUMAN_MAX];
    const char *key = ph_json_key_at(object, index), *value = ph_json_value_at(object, index);
    size_t length = strlen(key);
    bool duration = length > 3 && !strcmp(key + length - 3, "_ms");
    uint16_t style = is_state(key) ? (uint16_t)ph_theme_state(value)->style : PH_STYLE_TEXT;
    if (duration && object->fields[index].type == PH_JSON_NUMBER)
        value = ph_human_duration(ph_json_uint(object, key, 0), human);
    ph_grid_put(grid, row, 1, width, PH_STYLE_DIM, key);
    ph_grid_put(grid, row, width + 3, grid->cols - width - 3, style, *value ? value : "-");
}

static void draw_detail(const struct ph_screen *screen, struct ph_grid *grid)
{
    char heading[PH_ID_MAX + 16];
    const struct ph_data *data = screen->model.data[PH_SLOT_DETAIL];
    snprintf(heading, sizeof heading, "child %s", screen->detail_id);
    ph_grid_box(grid, PH_STYLE_TEXT, heading);
    struct ph_grid part = ph_grid_part(grid, 1, 1, grid->rows - 2, grid->cols - 2);
    if (!data || data->code || !data->count) {
        ph_grid_put(&part, 0, 1, part.cols - 2, data ? PH_STYLE_BAD : PH_STYLE_DIM,
                    !data        ? "..."
                    : data->code ? ph_text_str(&data->error)
                                 : "nothing to say");
        return;
    }
    const struct ph_json *row = &data->rows[0];
    int width = key_width(row);
    for (int y = 0; y < part.rows; y++) {
        /* Without the first field, the type "t". */
        uint64_t index = screen->scroll + 1 + (uint64_t)y;
        if (index < row->count)
            draw_field(&part, y, width, row, index);
    }
    ph_grid_put_right(grid, grid->rows - 1, 2, grid->cols - 4, PH_STYLE_DIM,
                      " j k=scroll  Esc=close ");
}

/* ---- The action menu ---- */

static void put_subject(const struct ph_screen *screen, struct ph_text *out)
{
    const struct ph_json *row = screen->wants.row;
    if (screen->page == PH_PAGE_CHILDREN && screen->model.tags.count)
        ph_text_printf(out, "%zu tagged", screen->model.tags.count);
    else
        ph_text_printf(out, "%s%s", ph_json_str(row, "id"), ph_json_str(row, "name"));
}

static void draw_menu(const struct ph_screen *screen, struct ph_grid *grid)
{
    struct ph_text subject = PH_TEXT_INIT;
    int count = 0, cols = grid->cols < 42 ? grid->cols : 42, choice = (int)screen->scroll;
    while (ph_keys_menu(screen->page, (size_t)count) && count + 2 < grid->rows)
        count++;
    struct ph_grid box =
        ph_grid_part(grid, (grid->rows - count - 2) / 2, (grid->cols - cols) / 2, count + 2, cols);
    int top = choice < count ? 0 : choice - count + 1;
    put_subject(screen, &subject);
    ph_grid_box(&box, PH_STYLE_TEXT, subject.data);
    for (int i = 0; i < count; i++) {
        const struct ph_binding *binding = ph_keys_menu(screen->page, (size_t)top + (size_t)i);
        ph_grid_printf(&box, 1 + i, 1, cols - 2, top + i == choice ? PH_CURSOR : 0, "%c %s  %s ",
                       top + i == choice ? '>' : ' ', binding->names, binding->what);
    }
    ph_text_fini(&subject);
}

void ph_overlay_draw(const struct ph_screen *screen, struct ph_grid *grid)
{
    switch (screen->overlay) {
    case PH_OVERLAY_NONE:
        return;
    case PH_OVERLAY_HELP:
        draw_help(screen, grid);
        return;
    case PH_OVERLAY_MENU:
        draw_menu(screen, grid);
        return;
    case PH_OVERLAY_DETAIL:
        draw_detail(screen, grid);
        return;
    case PH_OVERLAY_CONFIRM:
        ph_question_draw(&screen->question, &screen->model, grid);
        return;
    }
}

/* ---- The output pane ---- */

static uint64_t count_lines(const struct ph_text *text)
{
    uint64_t lines = 0;
    for (size_t i = 0; i < text->length; i++)
        lines += text->data[i] == '\n';
    return lines + (text->length && text->data[text->length - 1] != '\n');
}

int ph_output_rows(const struct ph_screen *screen, int rows)
{
    if (!screen->output_open)
        return 0;
    uint64_t lines = count_lines(&screen->output) + 1;
    int most = rows * 3 / 5;
    return lines < (uint64_t)most ? (int)lines : most;
}

/* Draws the last rows of the output, or earlier ones if it is scrolled by `output_scroll` lines. */
void ph_output_draw(const struct ph_screen *screen, struct ph_grid *grid)
{
    uint64_t lines = count_lines(&screen->output), room = (uint64_t)(grid->rows - 1), line = 0;
    uint64_t end = lines > screen->output_scroll ? lines - screen->output_scroll : 0;
    end = end < room ? (room < lines ? room : lines) : end;
    uint64_t first = end > room ? end - room : 0;
    char heading[96];
    snprintf(heading, sizeof heading, "OUTPUT  %llu lines  %sEsc=close", (unsigned long long)lines,
             lines > room ? "j k=scroll  " : "");
    ph_grid_fill(grid, 0, 0, grid->rows, grid->cols, PH_STYLE_TEXT);
    ph_grid_rule(grid, 0, PH_STYLE_HEAD, heading);
    const char *at = ph_text_str(&screen->output), *stop = at + screen->output.length;
    for (; at < stop && line < end; line++) {
        const char *eol = memchr(at, '\n', (size_t)(stop - at));
        size_t length = eol ? (size_t)(eol - at) : (size_t)(stop - at);
        if (line >= first)
            ph_grid_printf(grid, 1 + (int)(line - first), 1, grid->cols - 1, PH_STYLE_TEXT, "%.*s",
                           (int)(length < 2000 ? length : 2000), at);
        at += length + (eol ? 1 : 0);
    }
}
