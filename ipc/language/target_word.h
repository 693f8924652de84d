/*
 * One word of a TARGET, which selects children: an id, a glob, a range, tag:NAME, node:NAME or all.
 *
 * A quoted word is always an id. Otherwise a '[' makes it a range, and '*' or '?' a glob. The
 * result points into the word's text. For any thread.
 */
#ifndef PH_IPC_LANGUAGE_TARGET_WORD_H
#define PH_IPC_LANGUAGE_TARGET_WORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ipc/language/script.h"

enum ph_target_form {
    PH_TARGET_ID,
    PH_TARGET_GLOB,
    PH_TARGET_RANGE, /* PREFIX[FIRST..LAST]SUFFIX */
    PH_TARGET_TAG,
    PH_TARGET_NODE,
    PH_TARGET_ALL,
};

struct ph_target_word {
    enum ph_target_form form;
    const char *text; /* the id, glob or range; for `tag:` and `node:` the name */
    size_t length;
    size_t prefix_length; /* this and the rest are for ranges only */
    const char *suffix;
    uint64_t first, last;
    size_t width; /* number of digits if there are leading zeros; 0: there are none */
};

/* Reads a word whose variables are replaced. PH_EUSAGE with a message that shows the right form. */
PH_MUST_CHECK int ph_target_word_read(const struct ph_word *, struct ph_target_word *,
                                      struct ph_script_error *);

/* Does the word select `id`? False for TAG and NODE, which need more than the id. */
bool ph_target_word_matches(const struct ph_target_word *, const char *id, size_t length);

/* Is the id, written without quotes, a keyword, a selector or an option? For completions, which
 * check for the characters of globs and ranges themselves. */
bool ph_target_word_is_reserved(const char *id);

#endif
