/*
 * The lines on PROCHUB_SOCKET (docs/processes.md): a verb, maybe a blank and a text, and a line
 * feed.
 *
 * In a text a byte that is not printable ASCII is written as \0ooo with three octal digits, a
 * backslash as two, and a blank at either end as \0040. `printf %b` and `read -r` of a POSIX shell
 * understand this. The parser also accepts \n, \t, \r, and every other byte except NUL as it is.
 * Any thread.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_LINE_H
#define PH_ENGINE_CHILD_PROCESS_LINE_H

#include <stddef.h>

#include "engine/base/limits.h"
#include "engine/base/text.h"

enum {
    PH_LINE_TEXT_MAX = PH_MESSAGE_BYTES_MAX, /* bytes of a decoded text */
    PH_LINE_BYTES_MAX = 16 + 5 * PH_LINE_TEXT_MAX,
};

/* The verbs that a program may send. */
enum ph_line_verb {
    PH_LINE_OK,      /* the request has succeeded; the text is the reply */
    PH_LINE_ERROR,   /* the request has failed; the text is the reason */
    PH_LINE_LATER,   /* the program puts its move off; the text is the reason */
    PH_LINE_STATE,   /* a piece of the program's state; OK or ERROR follows */
    PH_LINE_CONSENT, /* no answer: the program is ready for the move that it has put off */
    PH_LINE_VERBS,
};

/* Appends "VERB TEXT\n". */
void ph_line_put(struct ph_text *out, const char *verb, const char *text, size_t length);

struct ph_line {
    enum ph_line_verb verb;
    const char *text; /* within the parsed line, with a NUL after it */
    size_t length;
};

/* Parses a line of `length` bytes in place; also overwrites the line feed after it. Returns NULL,
 * or what is wrong with the line (static text). */
const char *ph_line_parse(char *bytes, size_t length, struct ph_line *);

#endif
