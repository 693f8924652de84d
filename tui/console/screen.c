/* Updates the screen and hands out its keys (screen.h). A key goes to the first of these that
 * exists: an open prompt, text that is being pasted, the dialog, the operator's bindings, the key
 * table. */
#include "tui/console/screen.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "tui/console/complete.h"
#include "tui/view/alerts.h"

void ph_screen_init(struct ph_screen *screen)
{
    *screen = (struct ph_screen){.alerts = ph_alloc(sizeof *screen->alerts)};
    ph_model_init(&screen->model);
    ph_line_init(&screen->line);
    ph_line_init(&screen->filter_line);
    screen->line.lines = true;
    for (unsigned i = 0; i < PH_PAGES; i++)
        screen->states[i] = ph_alloc(ph_page_at(i)->state_bytes);
}

void ph_screen_fini(struct ph_screen *screen)
{
    for (unsigned i = 0; i < PH_PAGES; i++)
        ph_free(screen->states[i]);
    ph_free(screen->alerts);
    ph_model_fini(&screen->model);
    ph_wants_fini(&screen->wants);
    ph_line_fini(&screen->line);
    ph_line_fini(&screen->filter_line);
    ph_tags_clear(&screen->seen);
    ph_question_fini(&screen->question);
    ph_keymap_fini(&screen->keymap);
    for (size_t i = 0; i < PH_WAITING_MAX; i++)
        ph_text_fini(&screen->waiting[i]);
    ph_text_fini(&screen->errand_argument);
    ph_text_fini(&screen->undo);
    ph_text_fini(&screen->undo_of);
    ph_text_fini(&screen->undo_before);
    ph_text_fini(&screen->undo_before_of);
    ph_text_fini(&screen->command);
    ph_text_fini(&screen->output);
    ph_text_fini(&screen->message);
}

void ph_screen_forget_hub(struct ph_screen *screen)
{
    struct ph_model *model = &screen->model, was = *model;
    ph_model_fini(model);
    ph_model_init(model);
    model->ascii = was.ascii;
    model->now_ms = was.now_ms;
    model->zero_ms = was.zero_ms;
    for (unsigned i = 0; i < PH_PAGES; i++)
        memset(screen->states[i], 0, ph_page_at(i)->state_bytes);
    screen->overlay = PH_OVERLAY_NONE;
    if (screen->prompt == PH_PROMPT_CONFIRM) /* a key has filled it */
        screen->prompt = PH_PROMPT_NONE;
    if (screen->waits_with_rows)
        ph_screen_drop_waiting(screen);
    ph_text_clear(&screen->undo);
    ph_text_clear(&screen->undo_before);
    ph_screen_update(screen, screen->rows, screen->cols);
}

/* An overlay is for the first row that it has shown. When that has gone the cursor is on a
 * neighbour, which no action is meant for. */
static void keep_row(struct ph_screen *screen)
{
    struct ph_wants *wants = &screen->wants;
    if (!screen->overlay_row && wants->row) {
        screen->overlay_row = ph_list_mark(wants->row);
        if (wants->list)
            ph_list_choose(wants->list, wants->row);
    }
    if (ph_list_mark(wants->row) != screen->overlay_row)
        wants->row = NULL;
}

static void want_overlay(struct ph_screen *screen)
{
    if (screen->overlay == PH_OVERLAY_DETAIL || screen->overlay == PH_OVERLAY_MENU)
        keep_row(screen);
    if (screen->overlay == PH_OVERLAY_DETAIL) {
        struct ph_text word = PH_TEXT_INIT;
        ph_put_word(&word, screen->detail_id);
        ph_want(&screen->wants, PH_SLOT_DETAIL, PH_ON_CHANGE, "child %s", word.data);
        ph_text_fini(&word);
    }
    if (screen->overlay == PH_OVERLAY_CONFIRM)
        ph_question_update(&screen->question, &screen->model, &screen->wants);
}

void ph_screen_update(struct ph_screen *screen, int rows, int cols)
{
    struct ph_model *model = &screen->model;
    struct ph_wants *wants = &screen->wants;
    screen->rows = rows;
    screen->cols = cols;
    ph_wants_reset(wants, model->at_ms);
    if (model->at_ms)
        ph_want(wants, PH_SLOT_THEN, PH_ONCE, "status");
    ph_want(wants, PH_SLOT_NODES, PH_ON_CHANGE,
            "nodes"); /* their names can be completed anywhere */
    ph_page_at(screen->page)
        ->update(screen->states[screen->page], model, ph_screen_page_rows(screen), cols, wants);
    if (ph_screen_is_tiny(screen))
        ph_alerts_update(screen->alerts, model, wants);
    want_overlay(screen);
    /* What is left in the model is about the right topic, so drawing need not check that. */
    for (enum ph_slot slot = PH_SLOT_STATUS + 1; slot < PH_SLOTS; slot++)
        if (!ph_wanted(wants, model, slot))
            ph_model_drop(model, slot);
}

static unsigned accept_line(struct ph_screen *screen, struct ph_line *line)
{
    enum ph_prompt prompt = screen->prompt;
    screen->prompt = PH_PROMPT_NONE;
    ph_line_remember(line);
    /* The action may open the prompt again, which would overwrite its text. */
    struct ph_text typed = ph_text_take(&line->text);
    while (typed.length && typed.data[typed.length - 1] == ' ')
        typed.data[--typed.length] = '\0';
    const char *text = ph_text_str(&typed) + strspn(ph_text_str(&typed), " ");
    unsigned effect = prompt == PH_PROMPT_FILTER
                          ? ph_screen_act(screen, PH_ACTION_FILTER, text)
                          : ph_screen_line(screen, text, prompt == PH_PROMPT_CONFIRM);
    /* The operator chose when the prompt opened, and the row has been renewed since. */
    if (prompt == PH_PROMPT_CONFIRM && screen->overlay == PH_OVERLAY_CONFIRM)
        ph_tags_move(&screen->question.seen, &screen->seen);
    ph_text_fini(&typed);
    return effect | PH_EFFECT_DRAW;
}

static unsigned prompt_key(struct ph_screen *screen, int key)
{
    bool filter = screen->prompt == PH_PROMPT_FILTER;
    struct ph_line *line = filter ? &screen->filter_line : &screen->line;
    switch (key == PH_CTRL('c') && !line->pasting ? PH_LINE_CANCELED : ph_line_key(line, key)) {
    case PH_LINE_ACCEPTED:
        return accept_line(screen, line);
    case PH_LINE_CANCELED:
        screen->prompt = PH_PROMPT_NONE;
        return PH_EFFECT_DRAW;
    case PH_LINE_COMPLETE:
        (filter ? ph_complete_filter : ph_complete_command)(line, &screen->model, screen->page);
        return PH_EFFECT_DRAW;
    case PH_LINE_EDITED:
        return PH_EFFECT_DRAW;
    case PH_LINE_IGNORED:
        break;
    }
    return 0;
}

/* Ignores text that is pasted without an open prompt. Otherwise its characters would be handled as
 * keys, and one of them could end the node. Ctrl-C also ends the pasted text, in case the end mark
 * was lost. */
static unsigned paste_key(struct ph_screen *screen, int key)
{
    screen->pasting = key != PH_KEY_PASTE_END && key != PH_CTRL('c');
    if (key != PH_KEY_PASTE_BEGIN)
        return 0;
    ph_screen_say(screen, false, "pasted text is ignored here: type : first, then paste");
    return PH_EFFECT_DRAW;
}

/* A click chooses a view, a column to sort by, or a row. It never changes anything on the node. */
static unsigned click(struct ph_screen *screen, int row, int col)
{
    const struct ph_page *page = ph_page_at(screen->page);
    if (ph_screen_is_tiny(screen) || screen->overlay != PH_OVERLAY_NONE)
        return 0;
    if (row == 0 && ph_screen_tab_at(screen, col) < PH_PAGES)
        return ph_screen_act(screen, PH_ACTION_GO + ph_screen_tab_at(screen, col), "");
    const char *field =
        page->heading_at ? page->heading_at(screen->states[screen->page], row - 1, col) : NULL;
    if (field)
        return ph_screen_act(screen, PH_ACTION_SORT, field);
    bool hit = screen->wants.list && ph_list_click(screen->wants.list, row - 1, col);
    return hit ? ph_screen_act(screen, PH_ACTION_SELECT, "") : 0;
}

static unsigned table_key(struct ph_screen *screen, int key)
{
    char text[64];
    const struct ph_binding *binding = ph_keys_find(key, screen->page);
    if (binding && binding->action == PH_ACTION_OPEN && screen->overlay == PH_OVERLAY_MENU)
        binding = ph_keys_menu(screen->page, screen->scroll);
    if (binding)
        return ph_screen_press(screen, binding);
    if (key <= ' ' || key >= 0x7f)
        return 0;
    snprintf(text, sizeof text, "%c means nothing here: ? lists the keys of this view", key);
    ph_screen_say(screen, false, text);
    return PH_EFFECT_DRAW;
}

unsigned ph_screen_key(struct ph_screen *screen, int key)
{
    if (key == PH_CTRL('l'))
        return PH_EFFECT_REDRAW;
    if (screen->prompt != PH_PROMPT_NONE)
        return prompt_key(screen, key);
    if (screen->pasting || key == PH_KEY_PASTE_BEGIN)
        return paste_key(screen, key);
    if (screen->overlay == PH_OVERLAY_CONFIRM)
        return ph_screen_answer(screen, key);
    if (key >= PH_KEY_CLICK)
        return click(screen, (key - PH_KEY_CLICK) / PH_CLICK_MAX, key % PH_CLICK_MAX);
    const char *bound = ph_keymap_find(&screen->keymap, key, screen->page);
    return bound ? ph_screen_line(screen, bound, true) : table_key(screen, key);
}
