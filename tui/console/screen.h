/*
 * The screen: title bar, page, overlays, message line and key bar, and the effects of keys on them.
 *
 * It holds the whole state of the user interface and does no I/O. Keys go in and effects come out;
 * the model goes in and cells come out. So everything except the terminal and the clients can be
 * tested in unit tests. Only for the UI thread.
 */
#ifndef PH_TUI_CONSOLE_SCREEN_H
#define PH_TUI_CONSOLE_SCREEN_H

#include "tui/console/keymap.h"
#include "tui/console/question.h"
#include "tui/terminal/line.h"
#include "tui/view/page.h"

/* The effects of a key, which the console has to carry out; bits. */
enum {
    PH_EFFECT_DRAW = 1 << 0,
    PH_EFFECT_FETCH = 1 << 1,  /* call ph_screen_update and fetch the wanted data */
    PH_EFFECT_RUN = 1 << 2,    /* run screen->command */
    PH_EFFECT_CANCEL = 1 << 3, /* cancel the current command */
    PH_EFFECT_REDRAW = 1 << 4, /* draw every cell again */
    PH_EFFECT_SUSPEND = 1 << 5,
    PH_EFFECT_QUIT = 1 << 6,
    PH_EFFECT_PAUSE = 1 << 7,  /* model.paused has changed */
    PH_EFFECT_ERRAND = 1 << 8, /* do screen->errand, which needs a file or the terminal */
    PH_EFFECT_UPDATE = PH_EFFECT_DRAW | PH_EFFECT_FETCH,
};

enum ph_overlay {
    PH_OVERLAY_NONE,
    PH_OVERLAY_HELP,
    PH_OVERLAY_DETAIL,
    PH_OVERLAY_MENU,
    PH_OVERLAY_CONFIRM
};
enum ph_prompt { PH_PROMPT_NONE, PH_PROMPT_COMMAND, PH_PROMPT_FILTER, PH_PROMPT_CONFIRM };

/* Smaller screens show only the status and the alerts. */
enum { PH_SCREEN_ROWS_MIN = 8, PH_SCREEN_COLS_MIN = 40 };

/* Most commands that can wait for the current one. */
enum { PH_WAITING_MAX = 16 };

struct ph_screen {
    struct ph_model model;
    void *states[PH_PAGES];
    unsigned page, page_before;
    struct ph_wants wants;
    int rows, cols;
    struct ph_alerts *alerts; /* for a screen that is too small for a page */
    struct ph_keymap keymap;
    enum ph_action errand;
    struct ph_text errand_argument;

    enum ph_overlay overlay;
    uint64_t scroll; /* first visible line of the overlay, or the choice in the menu */
    char detail_id[PH_ID_MAX + 1];
    uint64_t overlay_row; /* ph_list_mark of the row of the details or the menu; 0: none yet */
    struct ph_question question;
    struct ph_text undo; /* takes the last change back; "": nothing does */
    /* The command of that change. If it does nothing, the undo of the one before holds again. */
    struct ph_text undo_of, undo_before, undo_before_of;
    bool yes; /* ask for nothing (--yes) */
    /* The number of children that end with this console, because their node is in this process.
     * NULL: the node is another process. Called when the operator wants to leave. */
    uint64_t (*own_children)(void *arg);
    void *own_arg;

    enum ph_prompt prompt;
    struct ph_line line, filter_line;
    struct ph_tags seen; /* the instance at the cursor when a key filled the prompt */
    bool pasting; /* text is being pasted without an open prompt, so its characters are not keys */

    struct ph_text command; /* the next, current or last command */
    bool running;
    struct ph_text waiting[PH_WAITING_MAX]; /* commands that wait for it, in order */
    size_t waiting_count;
    bool waits_with_rows;  /* one of them was chosen or confirmed by what this hub shows */
    struct ph_text output; /* of the command, and of those before it in the queue */
    bool output_open;
    uint64_t output_scroll; /* in lines from the end */
    struct ph_text message; /* one line */
    enum { PH_MESSAGE_INFO, PH_MESSAGE_BAD } message_kind;
    bool message_is_result; /* of `command` */
};

struct ph_cursor {
    bool shown;
    int row, col;
};

void ph_screen_init(struct ph_screen *);
void ph_screen_fini(struct ph_screen *);

/* Another hub is shown from now on: drops the data, and all that was chosen among it. */
void ph_screen_forget_hub(struct ph_screen *);

/* Updates the pages for this size, and sets screen->wants. */
void ph_screen_update(struct ph_screen *, int rows, int cols);
unsigned ph_screen_key(struct ph_screen *, int key);

/* ---- Actions (screen_act.c) ---- */

unsigned ph_screen_act(struct ph_screen *, enum ph_action, const char *argument);
/* Does what the key of the binding does. */
unsigned ph_screen_press(struct ph_screen *, const struct ph_binding *);
/* Handles a line: the name of an action, or commands for the node. If it comes `by_key`, the word
 * ID behind the verb stands for the chosen children, and every change is asked about. */
unsigned ph_screen_line(struct ph_screen *, const char *text, bool by_key);

/* ---- Commands for the node (screen_run.c) ---- */

/* Runs a line, after a question if it needs one. `children`: how many it affects; 0: not known. */
unsigned ph_screen_submit(struct ph_screen *, const char *text, bool by_key, uint64_t children);
unsigned ph_screen_answer(struct ph_screen *, int key);
/* A command has ended with the exit code `code`; its output is in screen->output. Returns effects,
 * because the next command in the queue may start. */
unsigned ph_screen_done(struct ph_screen *, int code, uint64_t took_ms);
/* Drops the commands that wait for the current one. */
void ph_screen_drop_waiting(struct ph_screen *);
/* The operator wants to leave. Returns PH_EFFECT_QUIT, or asks for consent first. */
unsigned ph_screen_quit(struct ph_screen *);
void ph_screen_say(struct ph_screen *, bool bad, const char *text);

/* ---- Drawing (screen_draw.c) ---- */

bool ph_screen_is_tiny(const struct ph_screen *);
/* Height of the page: without title, message line, key bar and output pane. */
int ph_screen_page_rows(const struct ph_screen *);
/* The page whose name stands in that column of the title bar, or PH_PAGES. */
unsigned ph_screen_tab_at(const struct ph_screen *, int col);
/* Draws the whole screen into a grid of the size of the last update. */
void ph_screen_draw(const struct ph_screen *, struct ph_grid *, struct ph_cursor *);

/* ---- Overlays (screen_overlay.c) ---- */

uint64_t ph_help_rows(const struct ph_screen *);
void ph_overlay_draw(const struct ph_screen *, struct ph_grid *);
/* Height of the output pane on a screen with `rows` rows. */
int ph_output_rows(const struct ph_screen *, int rows);
void ph_output_draw(const struct ph_screen *, struct ph_grid *);

#endif
