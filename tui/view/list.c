#include "tui/view/list.h"

#include "engine/base/base.h"
#include "tui/terminal/theme.h"
#include "tui/view/want.h"

bool ph_cursor_key(enum ph_action action, uint64_t count, uint64_t shown, uint64_t *cursor)
{
    uint64_t last = count ? count - 1 : 0, step = shown > 1 ? shown - 1 : 1;
    uint64_t at = *cursor < last ? *cursor : last;
    if (action == PH_ACTION_DOWN)
        *cursor = at < last ? at + 1 : last;
    else if (action == PH_ACTION_UP)
        *cursor = at ? at - 1 : 0;
    else if (action == PH_ACTION_PAGE_DOWN)
        *cursor = last - at > step ? at + step : last;
    else if (action == PH_ACTION_PAGE_UP)
        *cursor = at > step ? at - step : 0;
    else if (action == PH_ACTION_TOP)
        *cursor = 0;
    else if (action == PH_ACTION_BOTTOM)
        *cursor = last;
    else
        return false;
    return true;
}

void ph_list_place(struct ph_list *list, int row, int col, int rows, int cols)
{
    list->row = row;
    list->col = col;
    list->rows = rows > 1 ? rows : 1;
    list->cols = cols;
}

bool ph_list_key(struct ph_list *list, enum ph_action action)
{
    if (action != PH_ACTION_SELECT &&
        !ph_cursor_key(action, list->count, (uint64_t)list->rows, &list->cursor))
        return false;
    list->chosen = action != PH_ACTION_TOP;
    list->mark = 0;
    return true;
}

bool ph_list_click(struct ph_list *list, int row, int col)
{
    row -= list->row;
    if (row < 0 || row >= list->rows || col < list->col || col >= list->col + list->cols ||
        list->top + (uint64_t)row >= list->count)
        return false;
    list->cursor = list->top + (uint64_t)row;
    return true;
}

void ph_list_reset(struct ph_list *list)
{
    list->cursor = list->top = list->mark = 0;
    list->chosen = false;
}

uint64_t ph_list_mark(const struct ph_json *row)
{
    static const char *const keys[] = {"id", "name", "from", "to", "time", "seq", "text"};
    uint64_t hash = 0;
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++)
        if (ph_json_text(row, keys[i]))
            hash = ph_hash_text(hash, ph_json_text(row, keys[i]));
    return hash;
}

void ph_list_choose(struct ph_list *list, const struct ph_json *row)
{
    list->chosen = true;
    list->mark = ph_list_mark(row);
}

void ph_list_shift(struct ph_list *list, uint64_t cursor)
{
    uint64_t line = list->cursor - list->top;
    list->cursor = cursor;
    list->top = cursor > line ? cursor - line : 0;
}

void ph_list_settle(struct ph_list *list, uint64_t count)
{
    uint64_t shown = (uint64_t)list->rows;
    list->count = count;
    if (list->cursor >= count)
        list->cursor = count ? count - 1 : 0;
    if (list->top > list->cursor)
        list->top = list->cursor;
    if (list->cursor - list->top >= shown)
        list->top = list->cursor - shown + 1;
    if (list->top && count - list->top < shown)
        list->top = count > shown ? count - shown : 0;
}

const struct ph_json *ph_list_follow(struct ph_list *list, const struct ph_data *data,
                                     uint64_t first, uint64_t count)
{
    bool moved = list->mark && ph_list_mark(ph_data_row(data, list->cursor - first)) != list->mark;
    for (size_t i = 0; moved && i < ph_data_count(data); i++) {
        moved = ph_list_mark(&data->rows[i]) != list->mark;
        if (!moved)
            ph_list_shift(list, first + i);
    }
    ph_list_settle(list, count);
    const struct ph_json *row = ph_data_row(data, list->cursor - first);
    if (row && list->chosen)
        list->mark = ph_list_mark(row);
    return row;
}

void ph_list_draw_cursor(const struct ph_list *list, struct ph_grid *page)
{
    int row = list->row + (int)(list->cursor - list->top);
    if (list->cursor >= list->count)
        return;
    ph_grid_rune(page, row, list->col, PH_STYLE_TEXT, '>', '>');
    ph_grid_mark(page, row, list->col, list->cols, PH_CURSOR);
}
