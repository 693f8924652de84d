/*
 * The line editor for the `:` prompt and the filter prompt.
 *
 * It turns keys into text, and neither draws nor runs anything. Pasted text arrives as keys between
 * two marks and is only inserted, so pasting never runs a command. Line ends in pasted text are
 * kept if `lines` is set, else they become blanks; one at the end is dropped. Limits: PH_LINE_MAX
 * bytes, PH_LINE_HISTORY old lines. Only for the UI thread.
 */
#ifndef PH_TUI_TERMINAL_LINE_H
#define PH_TUI_TERMINAL_LINE_H

#include <stdbool.h>
#include <stddef.h>

#include "engine/base/text.h"

enum { PH_LINE_MAX = 8192, PH_LINE_HISTORY = 200 };

struct ph_line {
    struct ph_text text;
    size_t cursor; /* byte offset */
    char *history[PH_LINE_HISTORY];
    size_t history_count;
    size_t history_at;    /* == history_count: the new line is shown */
    struct ph_text draft; /* the new line, kept while an old one is shown */
    struct ph_text hint;  /* possible completions, shown after Tab */
    bool lines;           /* the text may have several lines */
    bool pasting;
    bool cut;        /* something did not fit: Enter does nothing until the line is empty again */
    bool line_ended; /* a line end was pasted; it is inserted only if more text follows */
};

enum ph_line_result {
    PH_LINE_EDITED,
    PH_LINE_ACCEPTED, /* Enter: the line is complete */
    PH_LINE_CANCELED, /* Esc, or Backspace on an empty line */
    PH_LINE_COMPLETE, /* Tab: call ph_line_complete with the names */
    PH_LINE_IGNORED,
};

void ph_line_init(struct ph_line *);
void ph_line_fini(struct ph_line *);

/* Begins a new line with `text`. */
void ph_line_open(struct ph_line *, const char *text);
enum ph_line_result ph_line_key(struct ph_line *, int key);
/* Adds the text to the history, unless it is empty or the same as the latest entry. */
void ph_line_remember(struct ph_line *);

/* Completes the text between offset `from` and the cursor as far as all matching names agree. If
 * there are several, `hint` lists them. Each of the names ends with a line feed. False: none
 * matches. */
bool ph_line_complete(struct ph_line *, size_t from, const char *names);

#endif
