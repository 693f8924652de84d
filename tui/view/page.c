/* Helpers for pages: requests and the division of the grid (page.h). */
#include "tui/view/page.h"

#include <string.h>

enum { LABEL_COLS = 11, FACT_ROWS_MAX = 4 };

enum ph_reaction ph_page_refuse(struct ph_request *request, const char *why)
{
    ph_text_clear(&request->text);
    ph_text_put(&request->text, why);
    return PH_REACT_REFUSE;
}

enum ph_reaction ph_page_run(struct ph_request *request, const char *verb, const char *key)
{
    if (!ph_json_text(request->row, key))
        return ph_page_refuse(request, "nothing is under the cursor");
    ph_text_printf(&request->text, "%s ", verb);
    ph_put_word(&request->text, ph_json_text(request->row, key));
    return PH_REACT_RUN;
}

bool ph_put_target(struct ph_text *out, const struct ph_tags *tags, const struct ph_json *row)
{
    size_t count = tags ? tags->count : 0;
    for (size_t i = 0; i < count; i++) {
        ph_text_put(out, i ? " " : "");
        ph_put_word(out, tags->list[i].id);
    }
    if (!count && ph_json_text(row, "id"))
        ph_put_word(out, ph_json_text(row, "id"));
    return count || ph_json_text(row, "id");
}

const char *ph_short_reason(const char *reason)
{
    const char *cause = strncmp(reason, "gave up after ", 14) == 0 ? strstr(reason, ": ") : NULL;
    return cause ? cause + 2 : reason;
}

void ph_page_summary(struct ph_grid *grid, const char *left, const char *right)
{
    int width = ph_grid_width(grid, right);
    width = width < grid->cols - 12 ? width : grid->cols - 12;
    ph_grid_put(grid, 0, 1, grid->cols - width - 4, PH_STYLE_HEAD, left);
    ph_grid_put(grid, 0, grid->cols - width - 1, width, PH_STYLE_TEXT, right);
}

struct ph_grid ph_page_pane(struct ph_grid *rest, int rows, const char *heading)
{
    struct ph_grid pane = ph_grid_cut(rest, rows);
    ph_grid_rule(&pane, 0, PH_STYLE_HEAD, heading);
    ph_grid_cut(&pane, 1);
    return pane;
}

struct ph_grid ph_page_beside(struct ph_grid *rest, int cols)
{
    struct ph_grid side = ph_grid_part(rest, 0, cols + 1, rest->rows, rest->cols);
    for (int y = 0; y < rest->rows; y++)
        ph_grid_rune(rest, y, cols, PH_STYLE_DIM, 0x2502, '|');
    *rest = ph_grid_part(rest, 0, 0, rest->rows, cols);
    return side;
}

void ph_page_fact(struct ph_grid *rest, const char *label, uint16_t style, const char *text)
{
    struct ph_grid room =
        ph_grid_part(rest, 0, 0, rest->rows > 2 * FACT_ROWS_MAX ? FACT_ROWS_MAX : 1, rest->cols);
    if (!*text)
        return;
    ph_grid_put(&room, 0, 1, LABEL_COLS, PH_STYLE_DIM, label);
    ph_grid_cut(rest, ph_grid_wrap(&room, 0, LABEL_COLS, style, text));
}
