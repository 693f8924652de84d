#include "tui/view/preview.h"

#include <stdio.h>
#include <string.h>

enum { ROOMY_ROWS = 12 };

static void draw_last_exit(struct ph_grid *rest, const struct ph_model *model,
                           const struct ph_json *detail)
{
    struct ph_text text = PH_TEXT_INIT;
    if (ph_json_text(detail, "last_exit"))
        ph_text_printf(&text, "%s %s",
                       ph_human_since(ph_json_time(detail, "last_exit_time"),
                                      ph_model_wall_ms(model), PH_HUMAN),
                       ph_json_str(detail, "last_exit"));
    ph_page_fact(rest, "last exit", PH_STYLE_TEXT, ph_text_str(&text));
    ph_text_fini(&text);
}

static const char *placement_text(const struct ph_json *detail, unsigned index, const char *field)
{
    char key[48];
    snprintf(key, sizeof key, "placements.%u.%s", index, field);
    return ph_json_text(detail, key);
}

/* The row of a child has only the state of its primary. A replica is an instance without an epoch,
 * and gets a line unless it runs. */
static void draw_replicas(struct ph_grid *rest, const struct ph_json *detail)
{
    const char *state;
    for (unsigned i = 0; (state = placement_text(detail, i, "state")); i++) {
        const char *node = placement_text(detail, i, "node");
        if (!node || placement_text(detail, i, "epoch") || strcmp(state, "running") == 0)
            continue;
        struct ph_text text = PH_TEXT_INIT;
        ph_text_printf(&text, "%s on %s", state, node);
        ph_page_fact(rest, "replica", (uint16_t)ph_theme_state(state)->style, text.data);
        ph_text_fini(&text);
    }
}

void ph_preview_want(struct ph_wants *wants, const struct ph_json *child, int rows)
{
    struct ph_text id = PH_TEXT_INIT;
    if (!ph_put_target(&id, NULL, child))
        return;
    if (!wants->at_ms)
        ph_want(wants, PH_SLOT_PREVIEW, PH_LIVE, "child %s", id.data);
    if (rows) {
        ph_want(wants, PH_SLOT_LOG, PH_LIVE, "tail %s", id.data);
        ph_want_window(wants, PH_SLOT_LOG, 0, "n=%d", rows);
    }
    ph_text_fini(&id);
}

void ph_preview_draw(struct ph_grid *grid, const struct ph_model *model,
                     const struct ph_json *child)
{
    const struct ph_json *detail = ph_data_row(model->data[PH_SLOT_PREVIEW], 0);
    const char *reason = ph_json_str(child, "reason");
    bool roomy = grid->rows >= ROOMY_ROWS;
    struct ph_grid rest = ph_page_pane(grid, grid->rows, ph_json_str(child, "id"));
    if (!child)
        return;
    if (ph_json_is(child, "state", "running") && ph_json_text(child, "wanted"))
        reason = ""; /* it is about a replica, which gets a line of its own */
    ph_page_fact(&rest, ph_json_str(child, "state"),
                 (uint16_t)ph_theme_state(ph_json_str(child, "state"))->style, reason);
    draw_replicas(&rest, detail);
    if (roomy || !*reason)
        draw_last_exit(&rest, model, detail);
    if (roomy) {
        ph_page_fact(&rest, "command", PH_STYLE_TEXT, ph_json_str(child, "command"));
        ph_page_fact(&rest, "status", PH_STYLE_TEXT, ph_json_str(detail, "status"));
        ph_page_fact(&rest, "node", PH_STYLE_TEXT, ph_json_str(detail, "why"));
        ph_page_fact(&rest, "tags", PH_STYLE_TEXT, ph_json_str(child, "tags"));
        rest = ph_page_pane(&rest, rest.rows, "LOG");
    }
    ph_logs_draw_latest(&rest, model, false);
}
