/* Carries out actions (screen.h). An action goes to the first of these that knows it: an overlay,
 * the output pane, the page, and the table of those that are the same in all pages. */
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "ipc/language/moment.h"
#include "tui/console/screen.h"

typedef unsigned action_fn(struct ph_screen *, enum ph_action, const char *argument);

static unsigned refuse(struct ph_screen *screen, const char *why)
{
    ph_screen_say(screen, true, why);
    return PH_EFFECT_UPDATE;
}

static unsigned open_prompt(struct ph_screen *screen, enum ph_prompt prompt, const char *text)
{
    screen->prompt = prompt;
    ph_line_open(prompt == PH_PROMPT_FILTER ? &screen->filter_line : &screen->line, text);
    return PH_EFFECT_UPDATE;
}

/* Tags count only where they can be seen. */
static const struct ph_tags *tags_of(const struct ph_screen *screen)
{
    return screen->page == PH_PAGE_CHILDREN && screen->model.tags.count ? &screen->model.tags
                                                                        : NULL;
}

/* ---- Overlays and the output pane ----------------------------------------------------------- */

/* The number of places that an overlay can be scrolled to. */
static uint64_t overlay_places(const struct ph_screen *screen, uint64_t shown)
{
    const struct ph_json *detail = ph_data_row(screen->model.data[PH_SLOT_DETAIL], 0);
    uint64_t lines = screen->overlay == PH_OVERLAY_HELP ? ph_help_rows(screen)
                     : detail                           ? detail->count
                                                        : 0;
    if (screen->overlay != PH_OVERLAY_MENU)
        return lines > shown ? lines - shown + 1 : 1;
    while (ph_keys_menu(screen->page, lines))
        lines++;
    return lines;
}

/* Moves scroll, and every other action closes the overlay. False: it is for what lies below. */
static bool overlay_action(struct ph_screen *screen, enum ph_action action)
{
    uint64_t shown = screen->rows > 6 ? (uint64_t)screen->rows - 5 : 1;
    bool same = action == PH_ACTION_HELP && screen->overlay == PH_OVERLAY_HELP;
    if (ph_cursor_key(action, overlay_places(screen, shown), shown, &screen->scroll))
        return true;
    if (action != PH_ACTION_COMMAND && action != PH_ACTION_SAVE)
        screen->overlay = PH_OVERLAY_NONE;
    return action == PH_ACTION_BACK || action == PH_ACTION_OPEN || same;
}

/* Scrolls output that is longer than its pane, until Esc closes it. */
static bool output_action(struct ph_screen *screen, enum ph_action action)
{
    static const struct {
        enum ph_action action;
        int64_t lines;
    } moves[] = {{PH_ACTION_DOWN, -1},       {PH_ACTION_UP, 1},
                 {PH_ACTION_PAGE_DOWN, -10}, {PH_ACTION_PAGE_UP, 10},
                 {PH_ACTION_TOP, INT32_MAX}, {PH_ACTION_BOTTOM, INT32_MIN}};
    int64_t lines = 0, rows = ph_output_rows(screen, screen->rows - 3) - 1;
    for (size_t i = 0; i < screen->output.length; i++)
        lines += screen->output.data[i] == '\n';
    for (size_t i = 0; i < PH_COUNT_OF(moves) && lines > rows; i++) {
        if (moves[i].action != action)
            continue;
        int64_t at = (int64_t)screen->output_scroll + moves[i].lines;
        at = at > lines - rows ? lines - rows : at;
        screen->output_scroll = at > 0 ? (uint64_t)at : 0;
        return true;
    }
    if (action != PH_ACTION_BACK)
        return false;
    screen->output_open = false;
    return true;
}

static unsigned open_overlay(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    (void)argument;
    screen->overlay = action == PH_ACTION_HELP   ? PH_OVERLAY_HELP
                      : action == PH_ACTION_MENU ? PH_OVERLAY_MENU
                                                 : PH_OVERLAY_DETAIL;
    screen->scroll = 0;
    screen->overlay_row = 0;
    return PH_EFFECT_UPDATE;
}

/* ---- Pages ---------------------------------------------------------------------------------- */

static unsigned go_to(struct ph_screen *screen, unsigned page, enum ph_action then,
                      const char *argument)
{
    struct ph_request request = {.action = then, .argument = argument};
    if (page != screen->page)
        screen->page_before = screen->page;
    screen->page = page;
    screen->model.tags.pending = false; /* the matches may be others by the return */
    screen->output_open = false;
    ph_page_at(page)->key(screen->states[page], &screen->model, &request);
    ph_text_fini(&request.text);
    return PH_EFFECT_UPDATE;
}

/* A filter or a position that was left in the logs would hide the new lines. */
static unsigned show_logs(struct ph_screen *screen, const char *target)
{
    ph_text_clear(&screen->model.log_target);
    ph_text_put(&screen->model.log_target, target);
    go_to(screen, PH_PAGE_LOGS, PH_ACTION_FILTER, "");
    return go_to(screen, PH_PAGE_LOGS, PH_ACTION_BOTTOM, "");
}

static unsigned show_events(struct ph_screen *screen, const char *filter)
{
    go_to(screen, PH_PAGE_EVENTS, PH_ACTION_FILTER, filter);
    return go_to(screen, PH_PAGE_EVENTS, PH_ACTION_TOP, "");
}

static unsigned react(struct ph_screen *screen, enum ph_reaction reaction,
                      const struct ph_request *request)
{
    const char *text = ph_text_str(&request->text);
    switch (reaction) {
    case PH_REACT_UPDATE:
        return PH_EFFECT_UPDATE;
    case PH_REACT_REFUSE:
        return refuse(screen, text);
    case PH_REACT_RUN:
        return ph_screen_submit(screen, text, true, tags_of(screen) ? tags_of(screen)->count : 1);
    case PH_REACT_EDIT:
        ph_question_see(&screen->seen, screen->wants.row);
        return open_prompt(screen, PH_PROMPT_CONFIRM, text);
    case PH_REACT_GO:
        return request->page == PH_PAGE_EVENTS ? show_events(screen, text)
                                               : go_to(screen, request->page, request->then, text);
    case PH_REACT_NONE:
        break;
    }
    return 0;
}

static unsigned act_in_page(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    struct ph_request request = {.action = action, .argument = argument, .row = screen->wants.row};
    enum ph_reaction reaction =
        ph_page_at(screen->page)->key(screen->states[screen->page], &screen->model, &request);
    unsigned effect = react(screen, reaction, &request);
    ph_text_fini(&request.text);
    return effect;
}

/* Shows the logs, the events or the details of the child. Details exist only in the present. */
static unsigned open_child(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_put(&text, action == PH_ACTION_LOGS ? "" : "id = ");
    if (!ph_put_target(&text, action == PH_ACTION_LOGS ? tags_of(screen) : NULL,
                       screen->wants.row)) {
        refuse(screen, "no child under the cursor");
    } else if (action == PH_ACTION_LOGS) {
        show_logs(screen, text.data);
    } else if (action == PH_ACTION_HISTORY || screen->model.at_ms) {
        show_events(screen, text.data);
    } else {
        snprintf(screen->detail_id, sizeof screen->detail_id, "%s",
                 ph_json_str(screen->wants.row, "id"));
        open_overlay(screen, action, argument);
    }
    ph_text_fini(&text);
    return PH_EFFECT_UPDATE;
}

/* ---- Time ----------------------------------------------------------------------------------- */

/* Steps from the present land on whole seconds, which the title bar can name exactly. */
static bool read_step(const struct ph_model *model, const char *text, int64_t *at_ms)
{
    uint64_t step_ms;
    int64_t from_ms = model->at_ms ? model->at_ms : ph_model_wall_ms(model) / 1000 * 1000;
    if ((*text != '-' && *text != '+') || !ph_parse_duration(text + 1, &step_ms))
        return false;
    *at_ms = *text == '-' ? from_ms - (int64_t)step_ms : from_ms + (int64_t)step_ms;
    return true;
}

static unsigned travel(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    struct ph_model *model = &screen->model;
    int64_t now_ms = model->zero_ms + (int64_t)model->now_ms, at_ms = now_ms;
    if (action == PH_ACTION_AT && !ph_moment_parse(argument, now_ms, &at_ms))
        return refuse(screen, "at: " PH_MOMENT_FORMS);
    if (action == PH_ACTION_STEP && !read_step(model, argument, &at_ms))
        return refuse(screen, "write: step -10s, or step +1h");
    if (action == PH_ACTION_THEN && !(at_ms = ph_json_time(screen->wants.row, "time")))
        return refuse(screen, "no row under the cursor");
    if (at_ms <= 0 || (action == PH_ACTION_AT && at_ms > now_ms))
        return refuse(screen, "nothing is known of that time");
    model->at_ms = at_ms < now_ms ? at_ms : 0;
    model->paused = false;
    ph_screen_say(screen, false, "");
    return PH_EFFECT_UPDATE | PH_EFFECT_PAUSE;
}

/* ---- The rest ------------------------------------------------------------------------------- */

static unsigned errand(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    screen->errand = action;
    ph_text_clear(&screen->errand_argument);
    ph_text_put(&screen->errand_argument, argument);
    return PH_EFFECT_ERRAND | PH_EFFECT_UPDATE;
}

static unsigned bind_key(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    struct ph_error error;
    (void)action;
    bool bad = ph_keymap_bind(&screen->keymap, argument, &error) < 0;
    ph_screen_say(screen, bad, bad ? error.text : "? lists the keys");
    return PH_EFFECT_UPDATE;
}

/* The actions that take no argument and need no function of their own. */
static unsigned act_simply(struct ph_screen *screen, enum ph_action action)
{
    static const unsigned effects[PH_ACTIONS] = {
        [PH_ACTION_REDRAW] = PH_EFFECT_REDRAW,
        [PH_ACTION_CANCEL] = PH_EFFECT_CANCEL,
        [PH_ACTION_SUSPEND] = PH_EFFECT_SUSPEND,
        [PH_ACTION_PAUSE] = PH_EFFECT_PAUSE,
    };
    if (action == PH_ACTION_BACK)
        return go_to(screen, screen->page == screen->page_before ? 0 : screen->page_before,
                     PH_ACTION_NONE, "");
    if (action == PH_ACTION_COMMAND)
        return open_prompt(screen, PH_PROMPT_COMMAND, "");
    if (action == PH_ACTION_QUIT)
        return ph_screen_quit(screen);
    if (action == PH_ACTION_UNDO)
        return screen->undo.length ? ph_screen_submit(screen, screen->undo.data, true, 1)
                                   : refuse(screen, "there is nothing to take back");
    if (action == PH_ACTION_OUTPUT && !screen->output.length)
        return refuse(screen, "no output yet: type : and a command");
    if (action == PH_ACTION_UNTAG)
        ph_tags_clear(&screen->model.tags);
    screen->output_open ^= action == PH_ACTION_OUTPUT;
    screen->model.paused ^= action == PH_ACTION_PAUSE;
    return effects[action] | PH_EFFECT_UPDATE;
}

static unsigned act_anywhere(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    static action_fn *const actions[PH_ACTIONS] = {
        [PH_ACTION_OPEN] = open_child,    [PH_ACTION_LOGS] = open_child,
        [PH_ACTION_HISTORY] = open_child, [PH_ACTION_HELP] = open_overlay,
        [PH_ACTION_MENU] = open_overlay,  [PH_ACTION_BIND] = bind_key,
        [PH_ACTION_AT] = travel,          [PH_ACTION_STEP] = travel,
        [PH_ACTION_THEN] = travel,        [PH_ACTION_LIVE] = travel,
        [PH_ACTION_COPY] = errand,        [PH_ACTION_EXPORT] = errand,
        [PH_ACTION_PAGER] = errand,       [PH_ACTION_SAVE] = errand,
        [PH_ACTION_RECORD] = errand,      [PH_ACTION_MOUSE] = errand,
        [PH_ACTION_SYNC] = errand,
    };
    if (action == PH_ACTION_GO + PH_PAGE_LOGS &&
        strcmp(argument, ph_text_str(&screen->model.log_target)) != 0)
        return show_logs(screen, argument);
    if (action >= PH_ACTION_GO && action <= PH_ACTION_GO_LAST)
        return go_to(screen, action - PH_ACTION_GO, PH_ACTION_NONE, "");
    return actions[action] ? actions[action](screen, action, argument) : act_simply(screen, action);
}

/* Copies a line, with the chosen children in place of ID. Returns why that fails, or NULL. */
static const char *expand(const struct ph_screen *screen, const char *text, struct ph_text *out)
{
    const char *rest = text + strcspn(text, " ");
    bool named = strncmp(rest, " ID", 3) == 0 && (rest[3] == ' ' || !rest[3]);
    ph_text_append(out, text, (size_t)(rest - text) + named);
    if (named && screen->model.tags.pending)
        return "the tags are still being set";
    if (named && !ph_put_target(out, tags_of(screen), screen->wants.row))
        return "no child under the cursor";
    ph_text_put(out, named ? rest + 3 : rest);
    return NULL;
}

static unsigned run_line(struct ph_screen *screen, const char *text, bool by_key)
{
    const char *argument;
    const struct ph_binding *binding = ph_keys_command(text, screen->page, &argument);
    if (binding && (*argument || binding->action == PH_ACTION_FILTER))
        return ph_screen_act(screen, binding->action, argument);
    if (binding)
        return ph_screen_press(screen, binding);
    for (unsigned page = 0; page < PH_PAGES; page++)
        if (ph_keys_command(text, page, &argument))
            return refuse(screen, "that is a command of another view: ? lists those of this one");
    return *text ? ph_screen_submit(screen, text, by_key, 0) : 0;
}

unsigned ph_screen_act(struct ph_screen *screen, enum ph_action action, const char *argument)
{
    if (screen->overlay != PH_OVERLAY_NONE ? overlay_action(screen, action)
                                           : screen->output_open && output_action(screen, action))
        return PH_EFFECT_UPDATE;
    unsigned effect = act_in_page(screen, action, argument);
    return (effect ? effect : act_anywhere(screen, action, argument)) | PH_EFFECT_UPDATE;
}

unsigned ph_screen_press(struct ph_screen *screen, const struct ph_binding *binding)
{
    char begun[32];
    if (binding->action == PH_ACTION_FILTER)
        return open_prompt(screen, PH_PROMPT_FILTER, "");
    if (!binding->takes || *binding->takes == '[')
        return ph_screen_act(screen, binding->action, binding->given ? binding->given : "");
    snprintf(begun, sizeof begun, "%s ", binding->command);
    open_prompt(screen, PH_PROMPT_COMMAND, begun);
    ph_text_printf(&screen->line.hint, "%s: %s", binding->takes, binding->what);
    return PH_EFFECT_UPDATE;
}

unsigned ph_screen_line(struct ph_screen *screen, const char *text, bool by_key)
{
    struct ph_text line = PH_TEXT_INIT;
    const char *argument, *why = NULL;
    if (by_key && !ph_keys_command(text, screen->page, &argument))
        why = expand(screen, text, &line);
    else
        ph_text_put(&line, text);
    unsigned effect = why ? refuse(screen, why) : run_line(screen, ph_text_str(&line), by_key);
    ph_text_fini(&line);
    return effect;
}
