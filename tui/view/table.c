#include "tui/view/table.h"

#include <stdio.h>
#include <string.h>

#include "tui/terminal/theme.h"
#include "tui/view/human.h"

enum { MARGIN = 2, ROWS_MEASURED = 600 };

static bool is_sorted(const struct ph_table_view *table, const struct ph_table_column *column)
{
    return table->sorted && column->field && strcmp(column->field, table->sorted) == 0;
}

/* Takes the columns of one rank that fit, and returns the room that is left. */
static int take_rank(struct ph_table_view *table, int rank, int room)
{
    for (int i = 0; table->columns[i].title; i++) {
        const struct ph_table_column *column = &table->columns[i];
        if ((is_sorted(table, column) ? 0 : column->rank) != rank || column->width > room ||
            !ph_table_has(table, column))
            continue;
        table->widths[i] = column->width;
        room -= column->width + 1;
    }
    return room;
}

/* Widens a column that is shown to its longest value, and returns the room that is left. */
static int grow(struct ph_table_view *table, int index, const struct ph_data *data, int room)
{
    const struct ph_table_column *column = &table->columns[index];
    int longest = 0;
    for (size_t i = 0; column->grows_to && i < ph_data_count(data) && i < ROWS_MEASURED; i++) {
        int length =
            (int)strnlen(ph_json_str(&data->rows[i], column->key), (size_t)column->grows_to);
        longest = length > longest ? length : longest;
    }
    int more = longest - table->widths[index] < room ? longest - table->widths[index] : room;
    if (more <= 0 || !table->widths[index])
        return room;
    table->widths[index] += more;
    return room - more;
}

static const char *format(const struct ph_table_view *table, const struct ph_table_column *column,
                          const struct ph_json *row, char *out)
{
    const char *text = ph_json_str(row, column->key);
    uint64_t number = ph_json_uint(row, column->key, 0);
    switch (*text ? column->format : PH_AS_TEXT) {
    case PH_AS_CLOCK:
        return ph_human_clock(ph_json_time(row, column->key), out);
    case PH_AS_SINCE:
        return ph_human_since(ph_json_time(row, column->key), ph_model_wall_ms(table->model), out);
    case PH_AS_COUNT:
        return ph_human_count(number, out);
    case PH_AS_SHORT:
        return ph_human_short(number, out);
    case PH_AS_BYTES:
        return ph_human_bytes(number, out);
    case PH_AS_DURATION:
        return ph_human_duration(number, out);
    case PH_AS_PERCENT:
        snprintf(out, PH_HUMAN_MAX, "%llu%%", (unsigned long long)number);
        return out;
    case PH_AS_TEXT:
    case PH_AS_STATE:
    case PH_AS_NUMBER:
        break;
    }
    return *text ? text : "-";
}

static void draw_cell(const struct ph_table_view *table, const struct ph_table_column *column,
                      struct ph_grid *cell, const struct ph_json *row)
{
    char human[PH_HUMAN_MAX];
    const char *text = row ? format(table, column, row, human) : column->title;
    uint16_t style = row                        ? PH_STYLE_TEXT
                     : is_sorted(table, column) ? PH_STYLE_HEAD | PH_TAGGED
                                                : PH_STYLE_HEAD;
    if (row && column->draw) {
        column->draw(cell, row, table->model);
    } else if (row && column->format == PH_AS_STATE) {
        const struct ph_state_look *look = ph_theme_state(text);
        ph_grid_rune(cell, 0, 0, (uint16_t)look->style, look->glyph, look->ascii);
        ph_grid_put(cell, 0, 2, cell->cols - 2, (uint16_t)look->style, text);
    } else if (column->format >= PH_AS_NUMBER) {
        ph_grid_put_right(cell, 0, 0, cell->cols, style, text);
    } else {
        ph_grid_put(cell, 0, 0, cell->cols, style, text);
    }
}

bool ph_table_has(const struct ph_table_view *table, const struct ph_table_column *column)
{
    return !column->only_if || ph_model_flag(table->model, column->only_if);
}

void ph_table_fit(struct ph_table_view *table, const struct ph_data *data, int cols)
{
    memset(table->widths, 0, sizeof table->widths);
    /* The first column names the row, so it may grow before less important ones are taken. */
    int room = grow(table, 0, data, take_rank(table, 0, cols - MARGIN));
    for (int rank = table->skipped + 1; rank < PH_TABLE_COLUMNS_MAX; rank++)
        room = take_rank(table, rank, room);
    for (int i = 1; table->columns[i].title; i++)
        if (!table->columns[i + 1].title && table->widths[i] && table->columns[i].grows_to)
            table->widths[i] += room + 1;
        else
            room = grow(table, i, data, room);
}

void ph_table_draw_row(const struct ph_table_view *table, struct ph_grid *grid, int y,
                       const struct ph_json *row)
{
    for (int i = 0, x = MARGIN; table->columns[i].title; i++) {
        struct ph_grid cell = ph_grid_part(grid, y, x, 1, table->widths[i]);
        if (!table->widths[i])
            continue;
        draw_cell(table, &table->columns[i], &cell, row);
        x += table->widths[i] + 1;
    }
}

const struct ph_table_column *ph_table_column_at(const struct ph_table_view *table, int x)
{
    for (int i = 0, end = MARGIN; table->columns[i].title; i++) {
        end += table->widths[i] ? table->widths[i] + 1 : 0;
        if (x < end)
            return &table->columns[i];
    }
    return NULL;
}

void ph_table_draw(struct ph_grid *grid, const struct ph_table_column *columns,
                   const struct ph_model *model, enum ph_slot slot, uint64_t top,
                   const char *if_empty)
{
    const struct ph_data *data = model->data[slot];
    struct ph_table_view table = {.columns = columns, .model = model};
    ph_table_fit(&table, data, grid->cols);
    ph_table_draw_row(&table, grid, 0, NULL);
    ph_table_draw_empty(grid, 1, data, if_empty);
    for (int y = 1; y < grid->rows && top < ph_data_count(data); y++)
        ph_table_draw_row(&table, grid, y, &data->rows[top++]);
}

void ph_table_draw_empty(struct ph_grid *grid, int y, const struct ph_data *data,
                         const char *if_empty)
{
    if (data && data->code)
        ph_grid_wrap(grid, y, MARGIN, PH_STYLE_BAD, ph_text_str(&data->error));
    else if (!ph_data_count(data))
        ph_grid_put(grid, y, MARGIN, grid->cols - MARGIN, PH_STYLE_DIM, data ? if_empty : "...");
}
