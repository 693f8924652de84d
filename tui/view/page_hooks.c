/* The hooks page: the handlers of this node, and the last error of the one at the cursor. */
#include "tui/view/page.h"

enum { ERROR_ROWS = 2 };

static const struct ph_table_column columns[] = {
    PH_COLUMN("ID", "id", 8, 0, PH_AS_TEXT, 24),
    PH_COLUMN("HOOK", "hook", 20, 0, PH_AS_TEXT, 32),
    PH_COLUMN("CALLS", "calls", 6, 1, PH_AS_SHORT),
    PH_COLUMN("FAILED", "failures", 6, 2, PH_AS_SHORT),
    PH_COLUMN("DROPPED", "dropped", 7, 4, PH_AS_SHORT),
    PH_COLUMN("WAIT", "waiting", 5, 5, PH_AS_SHORT),
    PH_COLUMN("PRIO", "priority", 5, 6, PH_AS_NUMBER),
    PH_COLUMN("ELAPSED", "elapsed_ms", 8, 7, PH_AS_DURATION),
    PH_COLUMN("TIMEOUT", "timeout_ms", 8, 8, PH_AS_DURATION),
    PH_COLUMN("PROGRAM", "exec", 16, 3, PH_AS_TEXT, PH_GRID_MAX),
    {0},
};

static void hooks_update(void *state, struct ph_model *model, int rows, int cols,
                         struct ph_wants *wants)
{
    ph_list_place(state, 2, 0, rows - 2 - ERROR_ROWS, cols);
    ph_want(wants, PH_SLOT_HOOKS, PH_LIVE, "hooks");
    ph_want_whole(wants, PH_SLOT_HOOKS, "");
    const struct ph_data *data = ph_wanted(wants, model, PH_SLOT_HOOKS);
    wants->row = ph_list_follow(state, data, 0, ph_data_count(data));
    wants->list = state;
}

static enum ph_reaction hooks_key(void *state, struct ph_model *model, struct ph_request *request)
{
    (void)model;
    return ph_list_key(state, request->action) ? PH_REACT_UPDATE : PH_REACT_NONE;
}

static void hooks_draw(const void *state, const struct ph_model *model, struct ph_grid *grid)
{
    const struct ph_list *list = state;
    struct ph_grid rest = *grid, summary = ph_grid_cut(&rest, 1),
                   table = ph_grid_cut(&rest, list->rows + 1);
    ph_page_summary(&summary, "Hooks of this node", ph_human_count(list->count, PH_HUMAN));
    ph_table_draw(&table, columns, model, PH_SLOT_HOOKS, list->top,
                  "no hooks  (:hook add HOOK exec=PATH)");
    ph_list_draw_cursor(list, grid);
    ph_grid_wrap(&rest, 0, 2, PH_STYLE_BAD,
                 ph_json_str(ph_data_row(model->data[PH_SLOT_HOOKS], list->cursor), "last_error"));
}

const struct ph_page ph_page_hooks = {
    .name = "hooks",
    .title = "Hooks",
    .state_bytes = sizeof(struct ph_list),
    .update = hooks_update,
    .key = hooks_key,
    .draw = hooks_draw,
};
