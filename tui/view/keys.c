/* The key table (keys.h), and the search by key and by command. */
#include "tui/view/keys.h"

#include <ctype.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/text.h"

enum {
    OVERVIEW = 1 << PH_PAGE_OVERVIEW,
    CHILDREN = 1 << PH_PAGE_CHILDREN,
    MOVES = 1 << PH_PAGE_MOVES,
    EVENTS = 1 << PH_PAGE_EVENTS,
    LOGS = 1 << PH_PAGE_LOGS,
    NODES = 1 << PH_PAGE_NODES,
    ALL = (1 << PH_PAGES) - 1,
    STREAMS = EVENTS | LOGS,
    OF_CHILD = CHILDREN | MOVES | STREAMS, /* their rows are about a child */
};

#define KEY(kind, where, does, ...)                                    \
    {                                                                  \
        .group = PH_GROUP_##kind, where, PH_ACTION_##does, __VA_ARGS__ \
    }

/* The key bar has the order of this table, and is cut at the edge of the screen. */
static const struct ph_binding bindings[] = {
    KEY(META, ALL, HELP, "? F1", "help keys", "this page", "Help"),
    KEY(META, ALL, COMMAND, ":", "command", "a command line", "Command"),

    KEY(FIND, CHILDREN | EVENTS, FILTER, "/", "filter", "a word, or an expression", "Filter",
        "[EXPR]"),
    KEY(FIND, LOGS, FILTER, "/", "filter", "only lines with that text", "Filter", "[TEXT]"),
    KEY(FIND, OVERVIEW, OPEN, "Enter ^J", "open", "the cause of the alert", "Cause"),
    KEY(FIND, NODES, OPEN, "Enter ^J", "open", "children of the node", "Children"),
    KEY(FIND, OF_CHILD, OPEN, "Enter ^J", "child ID", "all about the row"),
    KEY(TAG, CHILDREN, TAG, "Space", "tag", "tag the row, or untag it", "Tag"),
    KEY(TAG, CHILDREN, TAG_ALL, "*", "tag all", "tag all that the filter shows"),
    KEY(TAG, ALL, UNTAG, "u", "untag", "take all tags away"),
    KEY(ACT, CHILDREN | MOVES | NODES, MENU, "a", "actions", "a menu of these", "Act"),
    KEY(FIND, CHILDREN | MOVES | EVENTS, LOGS, "l", "logs ID", "logs of the tagged, or the row",
        "Logs"),
    KEY(FIND, OF_CHILD, HISTORY, "h", "history ID", "its events on all nodes"),
    KEY(FIND, CHILDREN, SORT, "s", "sort", "by the next column, or a field", "Sort", "[FIELD]"),
    KEY(FIND, CHILDREN, REVERSE, "r", "reverse", "the other way round"),
    KEY(FIND, CHILDREN, GROUP, "b", "group", "by node, tag, prefix, none", "Group", "[FIELD]"),
    KEY(FIND, CHILDREN, FAILURES, "!", "failures", "failures first", "Failures"),
    KEY(FIND, EVENTS, FAILURES, "!", "failures", "only what went wrong", "Failures"),
    KEY(FIND, CHILDREN, HOLD_ORDER, "=", "hold", "keep the rows where they are"),
    KEY(FIND, CHILDREN, PREVIEW, "p", "preview", "show or hide the preview"),
    KEY(FIND, STREAMS, FOLLOW, "f", "follow", "stay with the newest row", "Follow"),
    KEY(TIME, STREAMS, THEN, "t", "then", "rewind to the time of the row", "Rewind"),
    KEY(FIND, STREAMS, FIND, "s", "find", "search backwards in time", "Search", "TEXT"),
    KEY(FIND, STREAMS, NEXT, "n", "next", "the next older match"),
    KEY(FIND, STREAMS, PREVIOUS, "N", "previous", "the next newer match"),
    KEY(FIND, LOGS, WRAP, "w", "wrap", "wrap long lines", "Wrap"),
    KEY(FIND, LOGS, TIMES, "i", "times", "show or hide time and name"),

    KEY(ACT, CHILDREN, RESTART, "R", "restart ID", "restart", "Restart"),
    KEY(ACT, CHILDREN, STOP, "K", "stop ID", "stop and remove", "Stop"),
    KEY(ACT, CHILDREN, EDIT, "E", "edit", "change its spec and restart it", "Edit"),
    KEY(ACT, CHILDREN, SIGNAL, "S", "signal ID SIG", "send a signal"),
    KEY(ACT, CHILDREN, SEND, "I", "send ID TEXT", "send a message"),
    KEY(ACT, CHILDREN, MIGRATE, "M", "migrate ID to NODE", "move and pin", "Move"),
    KEY(ACT, CHILDREN, UNPIN, "U", "unpin ID", "take the pin away"),
    KEY(ACT, NODES, PLAN, "P", "plan drain NODE", "list what a drain would move", "Plan"),
    KEY(ACT, NODES, DRAIN, "D", "drain NODE", "empty it, or undrain it", "Drain"),
    KEY(ACT, MOVES, HOLD, "W", "hold", "pause all moves, or resume them", "Hold"),
    KEY(ACT, MOVES, RETRY, "R", "migrations retry ID", "try it again now", "Retry"),
    KEY(ACT, MOVES, ABORT, "X", "migrations abort ID", "call it off: it stays", "Abort"),
    KEY(ACT, ALL, UNDO, "B", "undo", "take the last command back"),

    KEY(TIME, ALL, AT, "@", "at", "rewind to -5m, 03:12, a date", "Time", "TIME"),
    KEY(TIME, ALL, STEP, "[", "step", "a second back", .given = "-1s"),
    KEY(TIME, ALL, STEP, "]", "step", "a second on", .given = "+1s"),
    KEY(TIME, ALL, STEP, "{", "step", "a minute back", .given = "-1m"),
    KEY(TIME, ALL, STEP, "}", "step", "a minute on", .given = "+1m"),
    KEY(TIME, ALL, LIVE, "0", "live", "back to the present"),
    KEY(TIME, OVERVIEW, ZOOM, "-", "zoom", "a longer time in the graph", "Zoom", .given = "out"),
    KEY(TIME, OVERVIEW, ZOOM, "+", "zoom", "a shorter time", .given = "in"),
    KEY(TIME, ALL, PAUSE, "Z", "pause", "freeze the screen", "Pause"),

    KEY(OUT, ALL, COPY, "y", "copy", "the row to the clipboard"),
    KEY(OUT, ALL, PAGER, "|", "pager", "all rows into $PAGER"),
    KEY(OUT, ALL, EXPORT, "e", "export", "all rows: .json .jsonl .tsv, or text", .takes = "FILE"),
    KEY(OUT, ALL, SAVE, "", "screen save", "the screen as text", .takes = "FILE"),
    KEY(OUT, ALL, RECORD, "", "record", "commands from now on, as a script", .takes = "FILE|off"),

    KEY(MOVE, ALL, DOWN, "j Down", "down", "next row"),
    KEY(MOVE, ALL, UP, "k Up", "up", "row before"),
    KEY(MOVE, ALL, PAGE_DOWN, "PgDn ^D", "page down", "next page"),
    KEY(MOVE, ALL, PAGE_UP, "PgUp ^U", "page up", "page before"),
    KEY(MOVE, ALL, TOP, "g Home", "top", "first row"),
    KEY(MOVE, ALL, BOTTOM, "G End", "bottom", "last row"),
    KEY(MOVE, CHILDREN | LOGS, RIGHT, "Right", "right", "what is beyond the edge"),
    KEY(MOVE, CHILDREN | LOGS, LEFT, "Left", "left", "back from there"),
    KEY(MOVE, ALL, GO + PH_PAGE_OVERVIEW, "1", "view overview", "overview"),
    KEY(MOVE, ALL, GO + PH_PAGE_CHILDREN, "2", "view children", "children"),
    KEY(MOVE, ALL, GO + PH_PAGE_MOVES, "3", "view moves", "moves"),
    KEY(MOVE, ALL, GO + PH_PAGE_EVENTS, "4", "view events", "events of all nodes"),
    KEY(MOVE, ALL, GO + PH_PAGE_HOOKS, "5", "view hooks", "hooks"),
    KEY(MOVE, ALL, GO + PH_PAGE_LOGS, "6", "view logs", "logs of all, merged", .takes = "[TARGET]"),
    KEY(MOVE, ALL, GO + PH_PAGE_NODES, "7", "view nodes", "nodes"),

    KEY(META, ALL, OUTPUT, "o", "output", "output of the last command"),
    KEY(META, ALL, BACK, "Esc q", "back", "close, or the view before"),
    KEY(META, ALL, MOUSE, "m", "mouse", "clicks and wheel", .takes = "[on|off]"),
    KEY(META, ALL, SYNC, "", "sync", "synchronized output", .takes = "on|off"),
    KEY(META, ALL, BIND, "", "bind", "give a key a command", .takes = "VIEW KEY CMD"),
    KEY(META, ALL, REDRAW, "^L", "redraw", "paint all anew"),
    KEY(META, ALL, CANCEL, "^C", "cancel", "end the command; twice: quit"),
    KEY(META, ALL, SUSPEND, "^Z", "suspend", "back to the shell"),
    KEY(META, ALL, QUIT, "Q F10", "quit", "leave the console", "Quit"),
};

static bool has_key(const struct ph_binding *binding, int key)
{
    for (const char *name = binding->names; *name; name += strspn(name, " ")) {
        size_t length = strcspn(name, " ");
        if (ph_keys_parse(name, length) == key)
            return true;
        name += length;
    }
    return false;
}

int ph_keys_parse(const char *name, size_t length)
{
    static const struct {
        const char *name;
        int key;
    } names[] = {
        {"Up", PH_KEY_UP},       {"Down", PH_KEY_DOWN},    {"Left", PH_KEY_LEFT},
        {"Right", PH_KEY_RIGHT}, {"PgUp", PH_KEY_PAGE_UP}, {"PgDn", PH_KEY_PAGE_DOWN},
        {"Home", PH_KEY_HOME},   {"End", PH_KEY_END},      {"Enter", PH_KEY_ENTER},
        {"Esc", PH_KEY_ESCAPE},  {"Tab", PH_KEY_TAB},      {"Space", ' '},
    };
    uint32_t rune;
    uint64_t number;
    if (length && ph_utf8_next(name, length, &rune) == length)
        return (int)rune;
    if (length == 2 && *name == '^' && isalpha((unsigned char)name[1]))
        return PH_CTRL(name[1]);
    if (length > 1 && *name == 'F' && ph_parse_digits(name + 1, length - 1, &number) &&
        number - 1 < 10)
        return PH_KEY_F1 + (int)number - 1;
    for (size_t i = 0; i < PH_COUNT_OF(names); i++)
        if (strlen(names[i].name) == length && strncasecmp(names[i].name, name, length) == 0)
            return names[i].key;
    return PH_KEY_NONE;
}

const struct ph_binding *ph_keys_find(int key, unsigned page)
{
    const struct ph_binding *binding = ph_keys_next(NULL, page);
    while (binding && !has_key(binding, key))
        binding = ph_keys_next(binding, page);
    return binding;
}

const struct ph_binding *ph_keys_command(const char *text, unsigned page, const char **argument)
{
    for (const struct ph_binding *binding = NULL; (binding = ph_keys_next(binding, page));) {
        size_t length = strlen(binding->command);
        if (strncmp(binding->command, text, length) != 0)
            continue;
        *argument = text + length + strspn(text + length, " ");
        if (!**argument || (text[length] == ' ' && (binding->takes || binding->given)))
            return binding;
    }
    return NULL;
}

const struct ph_binding *ph_keys_next(const struct ph_binding *binding, unsigned page)
{
    for (binding = binding ? binding + 1 : bindings; binding < bindings + PH_COUNT_OF(bindings);
         binding++)
        if (binding->pages & 1u << page)
            return binding;
    return NULL;
}

const struct ph_binding *ph_keys_menu(unsigned page, size_t index)
{
    for (const struct ph_binding *binding = NULL; (binding = ph_keys_next(binding, page));)
        if (binding->group == PH_GROUP_ACT && binding->action != PH_ACTION_MENU && !index--)
            return binding;
    return NULL;
}

const char *ph_keys_group(enum ph_key_group group)
{
    static const char *const names[PH_GROUPS] = {
        [PH_GROUP_FIND] = "FIND",
        [PH_GROUP_TAG] = "TAG",
        [PH_GROUP_ACT] = "ACT on the tagged, else on the row; a change asks first",
        [PH_GROUP_TIME] = "TIME",
        [PH_GROUP_OUT] = "OUT",
        [PH_GROUP_MOVE] = "MOVE",
        [PH_GROUP_META] = "CONSOLE",
    };
    return names[group];
}
