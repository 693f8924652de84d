/*
 * The terminal. term.c is the only file that uses ncurses.
 *
 * ncurses writes each frame to a memfd, and from there it goes to the terminal with one write(2).
 * So a frame never appears half drawn, and a slow terminal does not block the UI thread: no new
 * frame is drawn until the old one is written.
 *
 * The terminal is always restored: on close, on suspend, and by a signal handler if SIGSEGV,
 * SIGBUS, SIGFPE, SIGILL or SIGABRT ends the process. Output to stderr is kept while the console
 * runs, and printed afterwards. A process can have only one terminal, because a signal handler has
 * no argument to find it. Only for the UI thread.
 */
#ifndef PH_TUI_TERMINAL_TERM_H
#define PH_TUI_TERMINAL_TERM_H

#include <stdbool.h>

#include "engine/base/error.h"
#include "tui/terminal/cell.h"
#include "tui/terminal/key.h"

struct ph_term;

struct ph_term_options {
    bool monochrome, ascii;
};

/* Opens the terminal on stdin and stdout. PH_EUNSUPPORTED if its cursor cannot be moved. */
PH_MUST_CHECK int ph_term_open(const struct ph_term_options *, struct ph_term **,
                               struct ph_error *);
void ph_term_close(struct ph_term *); /* may be NULL */

/* Restores the terminal, stops the process until it is continued, and opens the terminal again. */
void ph_term_suspend(struct ph_term *);

/* Restores the terminal for another program, and takes it back afterwards. Modes that the program
 * leaves behind are dropped, since it may have been killed. */
void ph_term_lend(struct ph_term *);
void ph_term_take_back(struct ph_term *);

/* The mouse is off at first, so that the terminal's own selection works. */
void ph_term_set_mouse(struct ph_term *, bool on);
/* Marks the begin and end of each frame. It is switched on if the terminal says that it can. */
void ph_term_set_sync(struct ph_term *, bool on);
/* Puts text on the clipboard of the terminal (OSC 52), which may ignore that. */
void ph_term_copy(struct ph_term *, const char *text, size_t length);

/* Opens the terminal again after another process has stopped and continued this one. */
void ph_term_reclaim(struct ph_term *);

bool ph_term_ascii(const struct ph_term *);
/* The current size of the terminal. */
void ph_term_size(const struct ph_term *, int *rows, int *cols);

/* The next key, or PH_KEY_NONE. */
int ph_term_key(struct ph_term *);

/* Draws the grid; only changed cells, unless `repaint` is set. The cursor is hidden if it is
 * outside. Does nothing while an older frame is being written: call it again when ph_term_drain
 * returns false. */
void ph_term_show(struct ph_term *, const struct ph_grid *, int cursor_row, int cursor_col,
                  bool repaint);
/* Continues writing the frame. True: some of it is left, so poll ph_term_output for writing. */
bool ph_term_drain(struct ph_term *);
int ph_term_output(const struct ph_term *);

/* The descriptor that receives stderr, to poll for reading; -1: stderr is unchanged. */
int ph_term_stderr(const struct ph_term *);
void ph_term_keep_stderr(struct ph_term *);

#endif
