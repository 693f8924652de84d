#include "tui/console/question.h"

#include <string.h>

enum { COLS_MAX = 74, LINES = 5, LINE_ROWS_MAX = 3, TYPED_MAX = 100000000 };

/* ---- What the command would do -------------------------------------------------------------- */

static const struct ph_json *present(const struct ph_model *model)
{
    return ph_data_row(model->data[PH_SLOT_STATUS], 0);
}

static bool ends_node(const struct ph_question *question)
{
    return question->deed.harm == PH_HARM_NODE || question->deed.harm == PH_HARM_EXIT;
}

static bool leaves(const struct ph_question *question)
{
    return ends_node(question) || ph_deed_is(&question->deed, "leave");
}

static bool has_children(const struct ph_question *question)
{
    const struct ph_deed *deed = &question->deed;
    return deed->target.length && !leaves(question) && !ph_deed_is(deed, "drain") &&
           !ph_deed_is(deed, "undrain");
}

static const struct ph_json *plan_of(const struct ph_model *model)
{
    return ph_data_find(model->data[PH_SLOT_QUESTION], "t", "plan");
}

static uint64_t sum_of(const struct ph_model *model, const char *key)
{
    const struct ph_data *nodes = model->data[PH_SLOT_QUESTION];
    uint64_t sum = 0;
    for (size_t i = 0; i < ph_data_count(nodes); i++)
        sum += ph_json_uint(&nodes->rows[i], key, 0);
    return sum;
}

static uint64_t count_of(const struct ph_question *question, const struct ph_model *model)
{
    const struct ph_data *nodes = model->data[PH_SLOT_QUESTION];
    return nodes && !nodes->code ? sum_of(model, "children") : question->children;
}

/* The command would select its children after the meeting, so a count before it says nothing. */
static bool awaits_meeting(const struct ph_question *question, const struct ph_model *model)
{
    return has_children(question) && !question->children && ph_json_bool(present(model), "meeting");
}

/* Consent waits for the figures that decide whether a number has to be typed. */
static bool is_counting(const struct ph_question *question, const struct ph_model *model)
{
    if (awaits_meeting(question, model))
        return true;
    if (model->data[PH_SLOT_QUESTION])
        return false;
    if (leaves(question))
        return ph_json_uint(present(model), "quorum_needed", 0) > 1;
    return has_children(question) && !question->children;
}

/* The number that the operator has to type; 0: none. */
static uint64_t number_needed(const struct ph_question *question, const struct ph_model *model)
{
    uint64_t count = count_of(question, model);
    if (ph_json_bool(plan_of(model), "ends_quorum"))
        return ph_json_uint(present(model), "children", 0);
    return question->deed.interrupts && count > PH_QUESTION_MANY ? count : 0;
}

/* A choice that was made before a child was replaced does not count for the new instance. */
static void read_affected(struct ph_question *question, const struct ph_model *model,
                          const struct ph_data *affected)
{
    size_t replaced = 0;
    bool all = ph_json_uint(&affected->total, "count", UINT64_MAX) <= PH_TAGGED_MAX;
    if (all)
        ph_text_clear(&question->deed.undo);
    for (size_t i = 0; i < affected->count; i++) {
        const struct ph_json *child = &affected->rows[i];
        replaced += ph_tags_find(&model->tags, child) == PH_TAGGED_OTHER ||
                    ph_tags_find(&question->seen, child) == PH_TAGGED_OTHER;
        if (all)
            ph_deed_add_undo(&question->deed, ph_json_str(child, "id"));
    }
    question->consent &= replaced <= question->replaced;
    question->replaced = replaced;
}

/* ---- In words ------------------------------------------------------------------------------- */

static void put_children(struct ph_text *out, const char *before, uint64_t children)
{
    ph_text_printf(out, "%s%s %s.", before, ph_human_count(children, PH_HUMAN),
                   children == 1 ? "child" : "children");
}

static void put_end(const struct ph_question *question, const struct ph_model *model,
                    struct ph_text *out)
{
    bool others = ph_json_uint(present(model), "nodes", 0) > 1 &&
                  !ph_json_bool(plan_of(model), "ends_quorum");
    ph_text_printf(out, "It ends node %s", ph_json_str(present(model), "node"));
    put_children(out, others ? "; other nodes take over its " : " and its ",
                 question->children ? question->children
                                    : ph_json_uint(present(model), "local", 0));
}

static void put_places(const struct ph_data *nodes, struct ph_text *out)
{
    for (size_t i = 0; i < ph_data_count(nodes); i++) {
        const char *name = ph_json_str(&nodes->rows[i], "name");
        ph_text_printf(out, " %s on %s%s", ph_json_str(&nodes->rows[i], "children"),
                       *name ? name : "no node", i + 1 < nodes->count ? "," : ".");
    }
}

static void put_reach(const struct ph_question *question, const struct ph_model *model,
                      struct ph_text *out)
{
    const struct ph_data *data = model->data[PH_SLOT_QUESTION];
    if (ends_node(question)) {
        put_end(question, model, out);
    } else if (awaits_meeting(question, model)) {
        ph_text_put(out, "It works on ... (this node has not met the others yet)");
    } else if (data && data->code) {
        ph_text_printf(out, "Its effect is not known: %s", ph_text_str(&data->error));
    } else if (plan_of(model)) {
        ph_nodes_put_plan(plan_of(model), out);
    } else if (is_counting(question, model) ||
               (ph_deed_is(&question->deed, "drain") && question->deed.target.length)) {
        ph_text_put(out, "It works on ... (being counted)");
    } else if (has_children(question)) {
        put_children(out, "It works on ", count_of(question, model));
        put_places(data, out);
        if (ph_deed_is(&question->deed, "restart") &&
            (question->deed.harm || count_of(question, model) < question->children) &&
            !strstr(question->deed.target.data, " where "))
            ph_text_put(out, " Stopped ones that match start, too.");
    } else if (ph_deed_is(&question->deed, "migrations")) {
        put_children(out, "It works on ", ph_json_uint(present(model), "migrating", 0));
    } else if (question->deed.harm) {
        ph_text_put(out, "It may work on any number of children.");
    }
}

static void put_risks(const struct ph_question *question, const struct ph_model *model,
                      struct ph_text *out)
{
    if (question->replaced)
        ph_text_printf(out, "%zu of them restarted or moved after you chose. ", question->replaced);
    else if (has_children(question) && question->children && !model->data[PH_SLOT_AFFECTED])
        ph_text_put(out, "Not yet checked for restarts. ");
    if (question->deed.interrupts && sum_of(model, "queue"))
        ph_text_printf(out, "They have %s unread messages. ",
                       ph_human_count(sum_of(model, "queue"), PH_HUMAN));
    if (ph_json_bool(plan_of(model), "ends_quorum"))
        put_children(out, "It ends the quorum, which stops the hub's ",
                     ph_json_uint(present(model), "children", 0));
}

static void put_quorum(const struct ph_model *model, struct ph_text *out)
{
    const struct ph_json *status = present(model);
    if (ph_json_text(status, "quorum_needed") && plan_of(model))
        ph_text_printf(out, "Quorum: %s nodes now, %s needed%s", ph_json_str(status, "quorum_seen"),
                       ph_json_str(status, "quorum_needed"),
                       ph_json_bool(plan_of(model), "ends_quorum") ||
                               ph_json_bool(status, "partitioned")
                           ? "."
                           : "; it holds.");
}

static void put_undo(const struct ph_deed *deed, struct ph_text *out)
{
    if (!deed->undo.length) {
        ph_text_put(out, deed->harm || deed->interrupts ? "There is no undo." : "");
        return;
    }
    ph_text_printf(out, "Undo with B: %.*s%s%s",
                   (int)(deed->undo_head ? deed->undo_head : deed->undo.length), deed->undo.data,
                   deed->undo_head ? " and so on" : "",
                   deed->interrupts ? "; state is not restored" : "");
}

static void draw_choice(const struct ph_question *question, const struct ph_model *model,
                        struct ph_grid *grid, int row)
{
    unsigned long long needed = number_needed(question, model);
    if (needed) {
        ph_grid_printf(grid, row, 0, grid->cols, PH_STYLE_BAD,
                       "Type %llu and Enter to run: %.0llu_", needed,
                       (unsigned long long)question->typed);
        return;
    }
    ph_grid_put(grid, row, 0, 10, question->consent ? PH_STYLE_TEXT : PH_STYLE_TEXT | PH_CURSOR,
                "[ Cancel ]");
    ph_grid_put(grid, row, 12, 7, question->consent ? PH_STYLE_BAD | PH_CURSOR : PH_STYLE_TEXT,
                "[ Run ]");
    ph_grid_put(grid, row, 21, grid->cols - 21, PH_STYLE_DIM, "Tab=choose  Esc=cancel");
}

/* Draws the frame around so many rows, and returns its inside. A small screen gets no frame. */
static struct ph_grid open_box(struct ph_grid *grid, int rows, int cols)
{
    if (rows + 2 > grid->rows) {
        ph_grid_fill(grid, 0, 0, grid->rows, grid->cols, PH_STYLE_TEXT);
        return *grid;
    }
    struct ph_grid box = ph_grid_part(grid, (grid->rows - rows - 2) / 2,
                                      (grid->cols - cols - 4) / 2, rows + 2, cols + 4);
    ph_grid_box(&box, PH_STYLE_TEXT, "Run this command?");
    return ph_grid_part(&box, 1, 2, rows, cols);
}

void ph_question_see(struct ph_tags *seen, const struct ph_json *row)
{
    ph_tags_clear(seen);
    if (ph_json_text(row, "epoch"))
        ph_tags_add(seen, row);
}

void ph_question_open(struct ph_question *question, const char *command, const struct ph_json *seen)
{
    ph_question_fini(question);
    ph_text_put(&question->command, command);
    ph_deed_read(&question->deed, command);
    ph_question_see(&question->seen, seen);
}

void ph_question_fini(struct ph_question *question)
{
    ph_text_fini(&question->command);
    ph_deed_fini(&question->deed);
    ph_tags_clear(&question->seen);
    *question = (struct ph_question){0};
}

void ph_question_update(struct ph_question *question, const struct ph_model *model,
                        struct ph_wants *wants)
{
    const char *target = ph_text_str(&question->deed.target);
    if (leaves(question)) {
        ph_want(wants, PH_SLOT_QUESTION, PH_ON_CHANGE, "plan limit=0 leave '%s'",
                ph_json_str(present(model), "node"));
    } else if (ph_deed_is(&question->deed, "drain") && *target) {
        ph_want(wants, PH_SLOT_QUESTION, PH_ON_CHANGE, "plan limit=0 drain%s", target);
    } else if (has_children(question)) {
        ph_want(wants, PH_SLOT_QUESTION, PH_LIVE | PH_UNPAUSED, "top by=node%s", target);
        ph_want(wants, PH_SLOT_AFFECTED, PH_LIVE | PH_UNPAUSED, "top limit=%d%s", PH_TAGGED_MAX,
                target);
    }
    if (ph_wanted(wants, model, PH_SLOT_AFFECTED))
        read_affected(question, model, model->data[PH_SLOT_AFFECTED]);
}

enum ph_answer ph_question_key(struct ph_question *question, const struct ph_model *model, int key)
{
    uint64_t needed = number_needed(question, model);
    bool enter = key == PH_KEY_ENTER || key == '\n';
    if (key == PH_KEY_TAB || key == PH_KEY_LEFT || key == PH_KEY_RIGHT)
        question->consent = !question->consent;
    else if (needed && key >= '0' && key <= '9' && question->typed < TYPED_MAX)
        question->typed = question->typed * 10 + (uint64_t)(key - '0');
    else if (key == PH_KEY_BACKSPACE)
        question->typed /= 10;
    else if (enter && (needed ? question->typed == needed : question->consent))
        return is_counting(question, model) ? PH_ANSWER_OPEN : PH_ANSWER_RUN;
    else if (enter || key == PH_KEY_ESCAPE || key == 'q' || key == 'n' || key == PH_CTRL('c'))
        return PH_ANSWER_CANCEL;
    return PH_ANSWER_OPEN;
}

void ph_question_draw(const struct ph_question *question, const struct ph_model *model,
                      struct ph_grid *grid)
{
    static const uint16_t styles[LINES] = {PH_STYLE_HEAD, PH_STYLE_WARN, PH_STYLE_BAD};
    struct ph_text lines[LINES] = {0};
    struct ph_grid size =
        ph_grid_part(grid, 0, 4, grid->rows > 12 ? LINE_ROWS_MAX : 1, COLS_MAX - 4);
    int heights[LINES], rows = 2;
    ph_text_put(&lines[0], ph_text_str(&question->command));
    put_reach(question, model, &lines[1]);
    put_risks(question, model, &lines[2]);
    put_quorum(model, &lines[3]);
    put_undo(&question->deed, &lines[4]);
    for (int i = 0; i < LINES; i++)
        rows += heights[i] = lines[i].length ? ph_grid_wrapped_rows(&size, 0, lines[i].data) : 0;
    struct ph_grid choice = open_box(grid, rows, size.cols),
                   rest = ph_grid_cut(&choice, choice.rows - 1);
    for (int i = 0; i < LINES; i++) {
        struct ph_grid part = ph_grid_cut(&rest, heights[i]);
        ph_grid_wrap(&part, 0, 0, styles[i], ph_text_str(&lines[i]));
        ph_text_fini(&lines[i]);
    }
    draw_choice(question, model, &choice, 0);
}
