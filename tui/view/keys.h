/*
 * The table of keys: the action of each key in each page, and the command for the same action.
 *
 * The table is used to handle keys, and for the key bar, the help, the menu and the `:` prompt,
 * where an action can be typed by its name ("view children", "sort cpu"). Constant; for any thread.
 */
#ifndef PH_TUI_VIEW_KEYS_H
#define PH_TUI_VIEW_KEYS_H

#include <stdbool.h>
#include <stddef.h>

#include "tui/terminal/key.h"

enum ph_page_index {
    PH_PAGE_OVERVIEW,
    PH_PAGE_CHILDREN,
    PH_PAGE_MOVES,
    PH_PAGE_EVENTS,
    PH_PAGE_HOOKS,
    PH_PAGE_LOGS,
    PH_PAGE_NODES,
    PH_PAGES,
};

enum ph_action {
    PH_ACTION_NONE,
    PH_ACTION_DOWN,
    PH_ACTION_UP,
    PH_ACTION_PAGE_DOWN,
    PH_ACTION_PAGE_UP,
    PH_ACTION_TOP,
    PH_ACTION_BOTTOM,
    PH_ACTION_LEFT,
    PH_ACTION_RIGHT,
    PH_ACTION_SELECT, /* has no key: the row at the cursor was chosen in another way */
    PH_ACTION_SEEK,   /* has no key: another page shows the way to the child in the argument */
    PH_ACTION_GO,     /* PH_ACTION_GO + index of the page */
    PH_ACTION_GO_LAST = PH_ACTION_GO + PH_PAGES - 1,
    PH_ACTION_OPEN,
    PH_ACTION_LOGS,
    PH_ACTION_HISTORY,
    PH_ACTION_BACK,
    PH_ACTION_FILTER,
    PH_ACTION_FIND,
    PH_ACTION_NEXT,
    PH_ACTION_PREVIOUS,
    PH_ACTION_SORT,
    PH_ACTION_REVERSE,
    PH_ACTION_FAILURES,
    PH_ACTION_HOLD_ORDER,
    PH_ACTION_GROUP,
    PH_ACTION_PREVIEW,
    PH_ACTION_FOLLOW,
    PH_ACTION_WRAP,
    PH_ACTION_TIMES,
    PH_ACTION_TAG,
    PH_ACTION_TAG_ALL,
    PH_ACTION_UNTAG,
    PH_ACTION_MENU,
    PH_ACTION_STOP,
    PH_ACTION_RESTART,
    PH_ACTION_SIGNAL,
    PH_ACTION_SEND,
    PH_ACTION_EDIT,
    PH_ACTION_MIGRATE,
    PH_ACTION_UNPIN,
    PH_ACTION_PLAN,
    PH_ACTION_DRAIN,
    PH_ACTION_HOLD,
    PH_ACTION_RETRY,
    PH_ACTION_ABORT,
    PH_ACTION_UNDO,
    PH_ACTION_PAUSE,
    PH_ACTION_AT,
    PH_ACTION_STEP,
    PH_ACTION_THEN,
    PH_ACTION_LIVE,
    PH_ACTION_ZOOM,
    PH_ACTION_COPY,
    PH_ACTION_EXPORT,
    PH_ACTION_PAGER,
    PH_ACTION_SAVE,
    PH_ACTION_RECORD,
    PH_ACTION_BIND,
    PH_ACTION_MOUSE,
    PH_ACTION_SYNC,
    PH_ACTION_COMMAND,
    PH_ACTION_OUTPUT,
    PH_ACTION_HELP,
    PH_ACTION_REDRAW,
    PH_ACTION_CANCEL,
    PH_ACTION_SUSPEND,
    PH_ACTION_QUIT,
    PH_ACTIONS,
};

enum ph_key_group {
    PH_GROUP_FIND,
    PH_GROUP_TAG,
    PH_GROUP_ACT,
    PH_GROUP_TIME,
    PH_GROUP_OUT,
    PH_GROUP_MOVE,
    PH_GROUP_META,
    PH_GROUPS
};

struct ph_binding {
    enum ph_key_group group;
    unsigned pages; /* a bit for each page that has it */
    enum ph_action action;
    const char *names;   /* of its keys, separated by blanks */
    const char *command; /* text for the `:` prompt */
    const char *what;    /* one line for help */
    const char *bar;     /* label in the key bar; NULL: not shown there */
    const char *takes;   /* what may follow the command; without brackets its key asks for it */
    const char *given;   /* the argument that its key gives */
};

/* The key with that name ("x", "^L", "F2", "Enter"), or PH_KEY_NONE. */
int ph_keys_parse(const char *name, size_t length);

/* The binding of a key in a page, or NULL. */
const struct ph_binding *ph_keys_find(int key, unsigned page);
/* The binding of a command, or NULL. `argument` points to the rest of the text. */
const struct ph_binding *ph_keys_command(const char *text, unsigned page, const char **argument);

/* The bindings of a page, one after the other: begin with NULL; NULL after the last one. */
const struct ph_binding *ph_keys_next(const struct ph_binding *, unsigned page);
/* Those that the action menu lists; NULL after the last one. */
const struct ph_binding *ph_keys_menu(unsigned page, size_t index);
const char *ph_keys_group(enum ph_key_group);

#endif
