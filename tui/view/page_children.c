/*
 * The children page: a window of a list that the node sorts, filters and groups.
 *
 * Only the visible rows and one screen before and after them are fetched, so a million children
 * cost no more than a hundred. While the operator reads or has tags, the order is *held*: the
 * window is not fetched again, and only the values of its children are, by their ids.
 */
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "ipc/command/top_fields.h"
#include "tui/view/preview.h"

enum { HOLD_MS = 3000, FIELD_MAX = 80, PREVIEW_ROWS_MIN = 16, SKIPPED_MAX = 8 };

struct children {
    struct ph_list list;
    struct ph_table_view table;
    char filter[PH_FILTER_MAX];
    char sort[FIELD_MAX], group[FIELD_MAX]; /* "": by id, and no groups */
    bool reverse, failures_first, no_preview;
    uint64_t window, window_rows; /* the rows that are wanted */
    bool hold;                    /* the operator has asked for it */
    uint64_t reads_until_ms;
    bool held;
};

static void draw_reason(struct ph_grid *cell, const struct ph_json *row,
                        const struct ph_model *model)
{
    (void)model;
    const char *reason = ph_json_text(row, "reason");
    enum ph_style style = reason ? ph_theme_state(ph_json_str(row, "state"))->style : PH_STYLE_DIM;
    if (reason && ph_json_is(row, "state", "running")) /* it is about a replica */
        style = PH_STYLE_WARN;
    ph_grid_put(cell, 0, 0, cell->cols, (uint16_t)style,
                reason ? ph_short_reason(reason) : ph_json_str(row, "command"));
}

/* A node of an earlier version names the place in `nodes`. */
static void draw_node(struct ph_grid *cell, const struct ph_json *row, const struct ph_model *model)
{
    (void)model;
    const char *node = ph_json_str(row, ph_json_text(row, "node") ? "node" : "nodes");
    ph_grid_put(cell, 0, 0, cell->cols, PH_STYLE_TEXT, *node ? node : "-");
}

static void draw_ready(struct ph_grid *cell, const struct ph_json *row,
                       const struct ph_model *model)
{
    (void)model;
    unsigned long long ready = ph_json_uint(row, "ready", 0),
                       wanted = ph_json_uint(row, "wanted", 0);
    if (wanted)
        ph_grid_printf(cell, 0, 0, cell->cols, ready < wanted ? PH_STYLE_WARN : PH_STYLE_TEXT,
                       "%llu/%llu", ready, wanted);
    else
        ph_grid_put(cell, 0, 0, cell->cols, PH_STYLE_TEXT, "-");
}

const struct ph_table_column ph_children_columns[] = {
    PH_COLUMN("CHILD", "id", 12, 0, PH_AS_TEXT, 48, "id"),
    PH_COLUMN("STATE", "state", 10, 0, PH_AS_STATE, 0, "state"),
    PH_COLUMN("NODE", "node", 6, 1, PH_AS_TEXT, 24, "node", draw_node),
    PH_COLUMN("READY", "ready", 5, 1, PH_AS_TEXT, 0, "ready", draw_ready, "replicated"),
    PH_COLUMN("CPU", "cpu_percent", 5, 2, PH_AS_PERCENT, 0, "cpu"),
    PH_COLUMN("MEM", "memory_bytes", 5, 3, PH_AS_BYTES, 0, "memory"),
    PH_COLUMN("EV/s", "rate", 6, 6, PH_AS_SHORT, 0, "rate"),
    PH_COLUMN("REST", "restarts", 5, 4, PH_AS_SHORT, 0, "restarts"),
    PH_COLUMN("QUEUE", "queue", 6, 10, PH_AS_SHORT, 0, "queue"),
    PH_COLUMN("SINCE", "since", 8, 11, PH_AS_SINCE, 0, "since"),
    PH_COLUMN("PID", "pid", 7, 12, PH_AS_NUMBER, 0, "pid"),
    PH_COLUMN("KIND", "kind", 7, 14, PH_AS_TEXT, 0, "kind"),
    PH_COLUMN("TAGS", "tags", 10, 13, PH_AS_TEXT, 24, "tag"),
    PH_COLUMN("REASON or COMMAND", "command", 20, 5, PH_AS_TEXT, PH_GRID_MAX, "command",
              draw_reason),
    {0},
};

/* What children used is not kept, so the past has room for when and why. */
static const struct ph_table_column past_columns[] = {
    PH_COLUMN("CHILD", "id", 12, 0, PH_AS_TEXT, 48, "id"),
    PH_COLUMN("STATE", "state", 10, 0, PH_AS_STATE, 0, "state"),
    PH_COLUMN("NODE", "node", 6, 1, PH_AS_TEXT, 24, "node"),
    PH_COLUMN("SINCE", "since", 8, 2, PH_AS_SINCE, 0, "since"),
    PH_COLUMN("WHY", "reason", 10, 9, PH_AS_TEXT, PH_GRID_MAX, "reason"),
    {0},
};

static const struct ph_table_column group_columns[] = {
    PH_COLUMN("GROUP", "name", 12, 0, PH_AS_TEXT, 48, "id"),
    PH_COLUMN("CHILDREN", "children", 9, 0, PH_AS_COUNT),
    PH_COLUMN("UNWELL", "unwell", 7, 1, PH_AS_SHORT, 0, "unwell"),
    PH_COLUMN("CPU", "cpu_percent", 6, 2, PH_AS_PERCENT, 0, "cpu"),
    PH_COLUMN("MEM", "memory_bytes", 6, 3, PH_AS_BYTES, 0, "memory"),
    PH_COLUMN("EV/s", "rate", 7, 5, PH_AS_SHORT, 0, "rate"),
    PH_COLUMN("REST", "restarts", 7, 4, PH_AS_SHORT, 0, "restarts"),
    PH_COLUMN("QUEUE", "queue", 7, 9, PH_AS_SHORT, 0, "queue"),
    {0},
};

static const char *sort_of(const struct children *children)
{
    return *children->sort ? children->sort : "id";
}

/* ---- Data ----------------------------------------------------------------------------------- */

static uint64_t first_row(const struct ph_data *data)
{
    return data ? (uint32_t)data->tag : 0;
}

/* A row of the window with its latest values. NULL: it is held, but does not exist any more. */
static const struct ph_json *renewed(const struct ph_data *held, const struct ph_json *row)
{
    return held && !held->code ? ph_data_find(held, "id", ph_json_str(row, "id")) : row;
}

static void put_where(const struct children *children, struct ph_text *out)
{
    ph_put_filter(out, children->filter, "unwell", (const char *const[]){"id", NULL});
}

static void want_topic(const struct children *children, const struct ph_model *model,
                       struct ph_wants *wants)
{
    struct ph_text where = PH_TEXT_INIT;
    put_where(children, &where);
    ph_want(wants, PH_SLOT_CHILDREN, PH_LIVE, "top sort=%s%s%s%s%s%s", children->reverse ? "-" : "",
            sort_of(children), children->failures_first ? " first=failures" : "",
            *children->group ? " by=" : "", children->group, ph_text_str(&where));
    ph_want_whole(wants, PH_SLOT_CHILDREN, "");
    if (model->tags.pending)
        ph_want(wants, PH_SLOT_MATCHES, PH_ONCE, "top limit=%d%s", PH_TAGGED_MAX,
                ph_text_str(&where));
    ph_text_fini(&where);
}

static void want_window(struct children *children, struct ph_wants *wants)
{
    uint64_t shown = (uint64_t)children->list.rows, top = children->list.top;
    if (top < children->window || top > children->window + 2 * shown ||
        children->window_rows != 3 * shown) {
        children->window = top > shown ? top - shown : 0;
        children->window_rows = 3 * shown;
    }
    ph_want_window(wants, PH_SLOT_CHILDREN, (uint32_t)children->window, "limit=%llu offset=%llu",
                   (unsigned long long)children->window_rows, (unsigned long long)children->window);
}

static bool wants_hold(const struct children *children, const struct ph_model *model)
{
    bool may_change =
        strcmp(sort_of(children), "id") != 0 || children->failures_first || *children->filter;
    bool reads = model->tags.count || model->now_ms < children->reads_until_ms;
    return !model->at_ms && !*children->group && (children->hold || (may_change && reads));
}

static void want_held(const struct ph_data *window, struct ph_wants *wants)
{
    struct ph_text ids = PH_TEXT_INIT;
    for (size_t i = 0; i < window->count; i++) {
        ph_text_put(&ids, " ");
        ph_put_target(&ids, NULL, &window->rows[i]);
    }
    wants->slot[PH_SLOT_CHILDREN].pace = PH_ONCE;
    ph_want(wants, PH_SLOT_HELD, PH_LIVE, "top%s", ids.data);
    ph_text_fini(&ids);
}

/* A node of an earlier version gives no total: then a window that is not full is the last one. */
static uint64_t count_of(const struct children *children, const struct ph_model *model,
                         const struct ph_data *data)
{
    uint64_t all = ph_model_uint(model, "children");
    if (!data)
        return all > children->list.count ? all : children->list.count;
    return ph_json_uint(&data->total, "count",
                        data->count < children->window_rows ? first_row(data) + data->count : all);
}

/* Rows that stand still lack the latest matches, and no tag may be hidden. If the window has the
 * whole list, only its rows are tagged. A longer one cannot tell which are new, so it is renewed.
 */
static void tag_matches(const struct children *children, struct ph_model *model,
                        struct ph_wants *wants)
{
    const struct ph_data *matches = ph_wanted(wants, model, PH_SLOT_MATCHES);
    const struct ph_data *window = ph_wanted(wants, model, PH_SLOT_CHILDREN);
    if (!matches)
        return;
    bool whole = window && window->count >= count_of(children, model, window);
    for (size_t i = 0; i < matches->count; i++) {
        const struct ph_json *row = &matches->rows[i];
        if (whole)
            row = ph_data_find(window, "id", ph_json_str(row, "id"));
        if (whole && row)
            row = renewed(model->data[PH_SLOT_HELD], row);
        if (row)
            ph_tags_add(&model->tags, row);
    }
    if (children->held && !whole)
        ph_model_drop(model, PH_SLOT_CHILDREN);
    model->tags.pending = false;
    ph_text_clear(&wants->slot[PH_SLOT_MATCHES].command);
}

/* Places the list, and returns the rows of the preview. */
static int lay_out(struct children *children, int rows, int cols)
{
    bool preview = !children->no_preview && !*children->group;
    bool beside = preview && cols >= PH_WIDE_COLS;
    int below = preview && !beside && rows >= PREVIEW_ROWS_MIN ? rows / 3 : 0;
    ph_list_place(&children->list, 2, 0, rows - 2 - below, beside ? cols / 2 + 18 : cols);
    return beside ? rows : below;
}

static void children_update(void *state, struct ph_model *model, int rows, int cols,
                            struct ph_wants *wants)
{
    struct children *children = state;
    int preview_rows = lay_out(children, rows, cols);
    want_topic(children, model, wants);
    tag_matches(children, model, wants);
    const struct ph_data *data = ph_wanted(wants, model, PH_SLOT_CHILDREN);
    const struct ph_json *row =
        ph_list_follow(&children->list, data, first_row(data), count_of(children, model, data));
    want_window(children, wants);
    children->held = ph_data_count(data) && wants_hold(children, model);
    if (children->held)
        want_held(data, wants);
    wants->row = renewed(ph_wanted(wants, model, PH_SLOT_HELD), row);
    wants->list = &children->list;
    ph_preview_want(wants, wants->row, preview_rows);
    children->table.columns = *children->group ? group_columns
                              : model->at_ms   ? past_columns
                                               : ph_children_columns;
    children->table.model = model;
    children->table.sorted = sort_of(children);
    ph_table_fit(&children->table, data, children->list.cols);
}

/* ---- Keys ----------------------------------------------------------------------------------- */

typedef enum ph_reaction action_fn(struct children *, struct ph_model *, struct ph_request *);

/* Goes back to the top, because the list will have other rows. */
static enum ph_reaction restart_list(struct children *children, struct ph_model *model)
{
    ph_list_reset(&children->list);
    children->reads_until_ms = 0;
    model->tags.pending = false;
    return PH_REACT_UPDATE;
}

static bool is_field(const char *name)
{
    return ph_top_resolver.known(name) && strlen(name) < FIELD_MAX && !strpbrk(name, " '\"$\\\n");
}

static enum ph_reaction refuse_field(struct ph_request *request)
{
    ph_text_printf(&request->text, "%s is no field; one of %s", request->argument,
                   ph_top_resolver.fields);
    return PH_REACT_REFUSE;
}

static const struct ph_table_column *column_of(const struct children *children, const char *field)
{
    const struct ph_table_column *column = children->table.columns;
    while (column->title && !(column->field && strcmp(column->field, field) == 0))
        column++;
    return column;
}

static const char *next_field(const struct children *children)
{
    const struct ph_table_column *column = column_of(children, sort_of(children));
    while (column->title && !((++column)->field && ph_table_has(&children->table, column)))
        continue;
    return column->title ? column->field : "id";
}

/* Numbers begin with the largest. The same field again, as by a second click, turns the order. */
static enum ph_reaction sort(struct children *children, struct ph_model *model,
                             struct ph_request *request)
{
    bool minus = *request->argument == '-';
    const char *field = *request->argument ? request->argument + minus : next_field(children);
    if (!is_field(field))
        return refuse_field(request);
    bool same = strcmp(field, sort_of(children)) == 0;
    children->reverse =
        minus || (same ? !children->reverse : column_of(children, field)->format >= PH_AS_SINCE);
    snprintf(children->sort, sizeof children->sort, "%s", field);
    return restart_list(children, model);
}

static enum ph_reaction group(struct children *children, struct ph_model *model,
                              struct ph_request *request)
{
    static const char *const cycle[] = {"", "node", "tag", "prefix"};
    const char *field = strcmp(request->argument, "none") == 0 ? "" : request->argument;
    for (size_t i = 0; !*request->argument && i + 1 < PH_COUNT_OF(cycle); i++)
        if (strcmp(cycle[i], children->group) == 0)
            field = cycle[i + 1];
    if (*field && !is_field(field))
        return refuse_field(request);
    snprintf(children->group, sizeof children->group, "%s", field);
    return restart_list(children, model);
}

static enum ph_reaction set_filter(struct children *children, struct ph_model *model,
                                   struct ph_request *request, const char *text)
{
    if (strlen(text) >= sizeof children->filter)
        return ph_page_refuse(request, "the filter is too long");
    snprintf(children->filter, sizeof children->filter, "%s", text);
    return restart_list(children, model);
}

static enum ph_reaction filter(struct children *children, struct ph_model *model,
                               struct ph_request *request)
{
    return set_filter(children, model, request, request->argument);
}

/* Lists the children of the group at the cursor. */
static enum ph_reaction open_group(struct children *children, struct ph_model *model,
                                   struct ph_request *request)
{
    struct ph_text where = PH_TEXT_INIT;
    if (!*children->group || !request->row)
        return PH_REACT_NONE;
    put_where(children, &where);
    ph_text_printf(&request->text, "%s = ", children->group);
    ph_put_word(&request->text, ph_json_str(request->row, "name"));
    if (strcmp(children->group, "tag") != 0 && strcmp(children->group, "prefix") != 0)
        ph_put_primary(&request->text, model); /* groups go by its values */
    if (where.length)
        ph_text_printf(&request->text, " and ( %s )", where.data + strlen(" where "));
    ph_text_fini(&where);
    *children->group = '\0';
    return set_filter(children, model, request, request->text.data);
}

/* Shows the child of an alert: the newest failures come first, so it is in the first window. */
static enum ph_reaction seek(struct children *children, struct ph_model *model,
                             struct ph_request *request)
{
    (void)model;
    *children = (struct children){.sort = "since", .reverse = true, .failures_first = true};
    children->list.chosen = true;
    children->list.mark = ph_hash_text(0, request->argument);
    return PH_REACT_UPDATE;
}

static enum ph_reaction toggle(struct children *children, struct ph_model *model,
                               struct ph_request *request)
{
    enum ph_action action = request->action;
    int *skipped = &children->table.skipped;
    children->reverse ^= action == PH_ACTION_REVERSE;
    children->failures_first ^= action == PH_ACTION_FAILURES;
    children->hold ^= action == PH_ACTION_HOLD_ORDER;
    children->no_preview ^= action == PH_ACTION_PREVIEW;
    if (action == PH_ACTION_LEFT || action == PH_ACTION_RIGHT)
        *skipped = action == PH_ACTION_RIGHT ? SKIPPED_MAX : 0;
    return action == PH_ACTION_REVERSE || action == PH_ACTION_FAILURES
               ? restart_list(children, model)
               : PH_REACT_UPDATE;
}

static enum ph_reaction tag(struct children *children, struct ph_model *model,
                            struct ph_request *request)
{
    static const char too_many[] = "at most 1,000 can be tagged; for more, type :stop where EXPR";
    if (!ph_json_text(request->row, "id"))
        return ph_page_refuse(request, "no child under the cursor");
    if (request->action == PH_ACTION_TAG_ALL) {
        model->tags.pending = children->list.count + model->tags.count <= PH_TAGGED_MAX;
        return model->tags.pending ? PH_REACT_UPDATE : ph_page_refuse(request, too_many);
    }
    if (ph_tags_find(&model->tags, request->row))
        ph_tags_remove(&model->tags, request->row);
    else if (!ph_tags_add(&model->tags, request->row))
        return ph_page_refuse(request, too_many);
    ph_list_key(&children->list, PH_ACTION_DOWN);
    return PH_REACT_UPDATE;
}

static enum ph_reaction command(struct children *children, struct ph_model *model,
                                struct ph_request *request)
{
    /* The operator completes those that have a rest. */
    static const struct {
        const char *verb, *rest;
    } commands[PH_ACTIONS] = {
        [PH_ACTION_STOP] = {"stop", ""},           [PH_ACTION_RESTART] = {"restart", ""},
        [PH_ACTION_UNPIN] = {"unpin", ""},         [PH_ACTION_SIGNAL] = {"signal", " TERM"},
        [PH_ACTION_MIGRATE] = {"migrate", " to "}, [PH_ACTION_SEND] = {"send", " "},
    };
    const char *rest = commands[request->action].rest;
    if (model->tags.pending)
        return ph_page_refuse(request, "the tags are still being set");
    ph_text_printf(&request->text, "%s ", commands[request->action].verb);
    /* ID stands for the tagged, because a thousand ids do not fit into the prompt. */
    if (*rest && model->tags.count && request->action != PH_ACTION_SEND)
        ph_text_put(&request->text, "ID");
    else if (!ph_put_target(&request->text, *rest ? NULL : &model->tags, request->row))
        return ph_page_refuse(request, "no child under the cursor");
    ph_text_put(&request->text, rest);
    ph_list_key(&children->list, PH_ACTION_SELECT);
    return *rest ? PH_REACT_EDIT : PH_REACT_RUN;
}

static enum ph_reaction edit(struct children *children, struct ph_model *model,
                             struct ph_request *request)
{
    const char *spec = ph_json_text(ph_data_row(model->data[PH_SLOT_PREVIEW], 0), "spec");
    if (!spec)
        return ph_page_refuse(request, "no spec is known for this row");
    ph_page_run(request, "start", "id");
    ph_text_printf(&request->text, " if_exists=replace %s", spec);
    ph_list_key(&children->list, PH_ACTION_SELECT);
    return PH_REACT_EDIT;
}

static enum ph_reaction children_key(void *state, struct ph_model *model,
                                     struct ph_request *request)
{
    static action_fn *const actions[PH_ACTIONS] = {
        [PH_ACTION_SORT] = sort,       [PH_ACTION_GROUP] = group,
        [PH_ACTION_FILTER] = filter,   [PH_ACTION_OPEN] = open_group,
        [PH_ACTION_SEEK] = seek,       [PH_ACTION_REVERSE] = toggle,
        [PH_ACTION_FAILURES] = toggle, [PH_ACTION_HOLD_ORDER] = toggle,
        [PH_ACTION_PREVIEW] = toggle,  [PH_ACTION_LEFT] = toggle,
        [PH_ACTION_RIGHT] = toggle,    [PH_ACTION_TAG] = tag,
        [PH_ACTION_TAG_ALL] = tag,     [PH_ACTION_STOP] = command,
        [PH_ACTION_RESTART] = command, [PH_ACTION_UNPIN] = command,
        [PH_ACTION_SIGNAL] = command,  [PH_ACTION_MIGRATE] = command,
        [PH_ACTION_SEND] = command,    [PH_ACTION_EDIT] = edit,
    };
    struct children *children = state;
    if (ph_list_key(&children->list, request->action)) {
        children->reads_until_ms = model->now_ms + HOLD_MS;
        return PH_REACT_UPDATE;
    }
    return actions[request->action] ? actions[request->action](children, model, request)
                                    : PH_REACT_NONE;
}

static const char *children_heading_at(const void *state, int row, int col)
{
    const struct children *children = state;
    const struct ph_table_column *column =
        row == 1 ? ph_table_column_at(&children->table, col) : NULL;
    return column ? column->field : NULL;
}

/* ---- Drawing -------------------------------------------------------------------------------- */

static void draw_summary(struct ph_grid *grid, const struct children *children,
                         const struct ph_model *model)
{
    const struct ph_data *data = model->data[PH_SLOT_CHILDREN];
    struct ph_text left = PH_TEXT_INIT, right = PH_TEXT_INIT;
    ph_text_printf(&left, "/ %s", *children->filter ? children->filter : "all children");
    if (model->tags.count)
        ph_text_printf(&right, "%zu tagged  ", model->tags.count);
    ph_text_put(&right, children->held ? "ORDER HELD  " : "");
    ph_text_put(&right, data && !data->code ? ph_human_count(children->list.count, PH_HUMAN) : "?");
    if (*children->group)
        ph_text_printf(&right, " by %s", children->group);
    else
        ph_text_printf(&right, " of %s",
                       ph_human_count(ph_model_uint(model, "children"), PH_HUMAN));
    ph_text_printf(&right, "  sort %s%s %s", children->failures_first ? "failures, " : "",
                   sort_of(children), children->reverse ? "desc" : "asc");
    ph_page_summary(grid, left.data, right.data);
    ph_text_fini(&left);
    ph_text_fini(&right);
}

static void draw_child(struct ph_grid *grid, int y, const struct children *children,
                       const struct ph_model *model, const struct ph_json *listed)
{
    const struct ph_json *row = renewed(model->data[PH_SLOT_HELD], listed);
    enum ph_tagged tagged = ph_tags_find(&model->tags, row ? row : listed);
    if (row)
        ph_table_draw_row(&children->table, grid, y, row);
    else
        ph_grid_printf(grid, y, 2, grid->cols - 2, PH_STYLE_DIM, "%s%s", ph_json_str(listed, "id"),
                       listed ? "  is gone" : "...");
    if (!tagged)
        return;
    ph_grid_put(grid, y, 1, 1, PH_STYLE_WARN, tagged == PH_TAGGED_SAME ? "*" : "~");
    ph_grid_mark(grid, y, 2, children->table.widths[0], PH_TAGGED);
}

static void children_draw(const void *state, const struct ph_model *model, struct ph_grid *grid)
{
    const struct children *children = state;
    const struct ph_list *list = &children->list;
    const struct ph_data *data = model->data[PH_SLOT_CHILDREN];
    struct ph_grid below = *grid, beside = ph_page_beside(&below, list->cols);
    struct ph_grid table = ph_grid_cut(&below, list->row + list->rows);
    draw_summary(&table, children, model);
    ph_table_draw_row(&children->table, &table, 1, NULL);
    ph_table_draw_empty(&table, 2, data,
                        *children->filter ? "no child matches"
                        : model->at_ms    ? "no children then"
                                          : "no children yet  (:start ID SPEC)");
    if (!ph_data_count(data))
        return;
    for (uint64_t i = list->top; i < list->count && i - list->top < (uint64_t)list->rows; i++)
        draw_child(&table, 2 + (int)(i - list->top), children, model,
                   ph_data_row(data, i - first_row(data)));
    ph_list_draw_cursor(list, grid);
    ph_preview_draw(
        beside.cols ? &beside : &below, model,
        renewed(model->data[PH_SLOT_HELD], ph_data_row(data, list->cursor - first_row(data))));
}

const struct ph_page ph_page_children = {
    .name = "children",
    .title = "Children",
    .state_bytes = sizeof(struct children),
    .update = children_update,
    .key = children_key,
    .draw = children_draw,
    .heading_at = children_heading_at,
};
