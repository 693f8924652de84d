/* The way of a command for the node: the question, the queue and the result (screen.h). */
#include <stdio.h>
#include <string.h>

#include "engine/base/error.h"
#include "tui/console/screen.h"
#include "tui/console/undo.h"

enum { BRIEF_MAX = 60 };

void ph_screen_say(struct ph_screen *screen, bool bad, const char *text)
{
    ph_text_clear(&screen->message);
    ph_text_append(&screen->message, text, strcspn(text, "\n"));
    screen->message_kind = bad ? PH_MESSAGE_BAD : PH_MESSAGE_INFO;
    screen->message_is_result = false;
}

/* ---- Commands ---- */

static void set_text(struct ph_text *text, const char *value)
{
    ph_text_clear(text);
    ph_text_put(text, value);
}

/* A line with several changes may fail after some of them, so its undo is never withdrawn. */
static void set_undo(struct ph_screen *screen, const struct ph_question *question)
{
    set_text(&screen->undo_before, ph_text_str(&screen->undo));
    set_text(&screen->undo_before_of, ph_text_str(&screen->undo_of));
    set_text(&screen->undo, ph_text_str(&question->deed.undo));
    set_text(&screen->undo_of, question->deed.changes == 1 ? question->command.data : "");
}

/* That command has done nothing, so there is nothing of it to take back. */
static void withdraw_undo(struct ph_screen *screen, const struct ph_text *command)
{
    bool last = strcmp(ph_text_str(command), ph_text_str(&screen->undo_of)) == 0;
    if (last) {
        set_text(&screen->undo, ph_text_str(&screen->undo_before));
        set_text(&screen->undo_of, ph_text_str(&screen->undo_before_of));
    }
    if (last || strcmp(ph_text_str(command), ph_text_str(&screen->undo_before_of)) == 0) {
        ph_text_clear(&screen->undo_before);
        ph_text_clear(&screen->undo_before_of);
    }
}

/* The command was done in part. Its undo is the one before if another change waits. */
static void narrow_undo(struct ph_screen *screen)
{
    const char *command = ph_text_str(&screen->command), *output = ph_text_str(&screen->output);
    if (strcmp(command, ph_text_str(&screen->undo_of)) == 0)
        ph_undo_narrow(&screen->undo, output);
    if (strcmp(command, ph_text_str(&screen->undo_before_of)) == 0)
        ph_undo_narrow(&screen->undo_before, output);
}

void ph_screen_drop_waiting(struct ph_screen *screen)
{
    while (screen->waiting_count) {
        struct ph_text *command = &screen->waiting[--screen->waiting_count];
        ph_text_printf(&screen->output, "dropped: %s\n", ph_text_str(command));
        withdraw_undo(screen, command);
    }
}

/* Queues a command while another one runs, and says so. */
static unsigned wait_for_turn(struct ph_screen *screen, const char *command)
{
    if (screen->waiting_count == PH_WAITING_MAX) {
        ph_screen_say(screen, true, "16 commands wait already: this one was not taken");
        return PH_EFFECT_DRAW;
    }
    set_text(&screen->waiting[screen->waiting_count++], command);
    return PH_EFFECT_DRAW;
}

static unsigned begin(struct ph_screen *screen, const char *command)
{
    set_text(&screen->command, command);
    ph_text_clear(&screen->message);
    screen->output_open = false;
    screen->output_scroll = 0;
    screen->running = true;
    return PH_EFFECT_RUN | PH_EFFECT_DRAW;
}

static unsigned run(struct ph_screen *screen, const char *command)
{
    if (screen->running)
        return wait_for_turn(screen, command);
    ph_text_clear(&screen->output);
    return begin(screen, command);
}

/* Runs the next command in the queue. Its output is appended to that of the last one, so that a
 * failure among several commands stays visible. */
static unsigned run_next(struct ph_screen *screen)
{
    struct ph_text next = screen->waiting[0];
    if (!screen->waiting_count)
        return PH_EFFECT_DRAW;
    ph_text_printf(&screen->output, ":%s  %s\n", ph_text_str(&screen->command),
                   ph_text_str(&screen->message));
    screen->waiting_count--;
    memmove(screen->waiting, screen->waiting + 1, screen->waiting_count * sizeof next);
    screen->waiting[screen->waiting_count] = PH_TEXT_INIT;
    unsigned effect = begin(screen, ph_text_str(&next));
    ph_text_fini(&next);
    return effect;
}

/* The few words with which a change is reported fit into the message line. A pane for them would
 * hide the page at the moment when the operator wants to see the effect. */
static bool put_brief(const struct ph_text *output, struct ph_text *out)
{
    const char *text = ph_text_str(output), *progress = strstr(text, " moved\nchanged ");
    if (strcspn(text, "\n") + 1 >= output->length && output->length < BRIEF_MAX) {
        ph_text_put(out, text);
        return true;
    }
    text = progress ? strchr(progress, '\n') + 1 : text;
    if (strlen(text) >= BRIEF_MAX || strncmp(text, "changed ", 8) != 0)
        return false;
    for (; *text; text++)
        if (*text != ' ' || text[1] != ' ')
            ph_text_printf(out, "%c%s", *text == '\n' ? ' ' : *text, *text == '\n' ? " " : "");
    return true;
}

unsigned ph_screen_done(struct ph_screen *screen, int code, uint64_t took_ms)
{
    struct ph_text text = PH_TEXT_INIT;
    screen->running = false;
    if (code == PH_CLASS_USAGE || code == PH_CLASS_NOT_FOUND || code == PH_CLASS_REFUSED)
        withdraw_undo(screen, &screen->command);
    if (code == PH_CLASS_PARTIAL)
        narrow_undo(screen);
    if (code)
        ph_text_printf(&text, "failed (%d)  ", code);
    else
        ph_text_printf(&text, "ok  %s  ", ph_human_duration(took_ms, PH_HUMAN));
    screen->output_open = !put_brief(&screen->output, &text);
    ph_screen_say(screen, code != 0, text.data);
    screen->message_is_result = true;
    ph_text_fini(&text);
    return run_next(screen);
}

static uint64_t own_children(const struct ph_screen *screen)
{
    return screen->own_children ? screen->own_children(screen->own_arg) : 0;
}

/* Runs the command of the question. A drain is something to watch, so its page opens. */
static unsigned consent(struct ph_screen *screen, bool with_rows)
{
    const struct ph_question *question = &screen->question;
    screen->waits_with_rows =
        screen->running && (with_rows || (screen->waiting_count && screen->waits_with_rows));
    if (strcmp(question->command.data, "quit") == 0)
        return PH_EFFECT_QUIT;
    if (question->deed.changes && screen->waiting_count < PH_WAITING_MAX)
        set_undo(screen, question);
    if (ph_deed_is(&question->deed, "drain") && screen->page != PH_PAGE_MOVES) {
        screen->page_before = screen->page;
        screen->page = PH_PAGE_MOVES;
    }
    return run(screen, question->command.data) | PH_EFFECT_FETCH;
}

unsigned ph_screen_submit(struct ph_screen *screen, const char *text, bool by_key,
                          uint64_t children)
{
    struct ph_question *question = &screen->question;
    ph_question_open(question, text, screen->wants.row);
    if (strcmp(text, "quit") == 0)
        question->deed.harm = PH_HARM_EXIT;
    enum ph_harm harm = question->deed.harm;
    question->children =
        harm == PH_HARM_EXIT || harm == PH_HARM_NODE ? own_children(screen) : children;
    bool harms = harm == PH_HARM_EXIT ? question->children : harm != PH_HARM_NONE;
    if (question->deed.changes && screen->model.at_ms) {
        ph_screen_say(screen, true,
                      "this is the past: 0 goes back to the present, where you can act");
        return PH_EFFECT_DRAW;
    }
    if (screen->yes || !(harms || (by_key && question->deed.changes)))
        return consent(screen, by_key);
    screen->overlay = PH_OVERLAY_CONFIRM;
    return PH_EFFECT_UPDATE;
}

unsigned ph_screen_answer(struct ph_screen *screen, int key)
{
    enum ph_answer answer = ph_question_key(&screen->question, &screen->model, key);
    if (answer == PH_ANSWER_OPEN)
        return PH_EFFECT_DRAW;
    screen->overlay = PH_OVERLAY_NONE;
    if (answer == PH_ANSWER_RUN)
        return consent(screen, true);
    ph_screen_say(screen, false, "canceled: nothing was done");
    return PH_EFFECT_UPDATE;
}

unsigned ph_screen_quit(struct ph_screen *screen)
{
    return ph_screen_submit(screen, "quit", true, 0);
}
