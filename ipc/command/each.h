/*
 * `start … each=yes`: the values and the program of the line differ from child to child.
 *
 * In them %i is the number in the id, %n the id and %% a percent sign. The number is the one that a
 * range counts, with its leading zeros; in a single id it is the last one. %{a,b,c} is a list
 * with a value for each id of the line, in which %, and %} stand for these two signs. For any
 * thread.
 */
#ifndef PH_IPC_COMMAND_EACH_H
#define PH_IPC_COMMAND_EACH_H

#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/prochub.h"
#include "ipc/language/target_word.h"

/* How far the lists of a line are read, so that no id passes the values before its own again. */
struct ph_each_lists {
    struct ph_each_list *places; /* in the order of the line; the owner frees them */
    size_t count;
    /* The owner sets it to 0 for each id, and fills the same texts in the same order. */
    size_t next;
};

/* One of the ids that a word stands for. */
struct ph_each {
    char id[2 * PH_ID_MAX];       /* a longer one is cut, and refused as an id */
    size_t number, number_length; /* position of the number in the id; length 0: it has none */
    struct ph_target_word word;
    uint64_t at;
    uint64_t count;              /* for lists: the ids of the line; 0: unknown yet */
    struct ph_each_lists *lists; /* borrowed; NULL: lists give their first values */
};

/* The first id of the word. Any word that is no range is an id. */
void ph_each_begin(struct ph_each *, const struct ph_word *);
/* How many ids the word stands for. */
uint64_t ph_each_count(const struct ph_word *);
/* The next one. False: there is none. */
bool ph_each_next(struct ph_each *);

/* Appends the text with its %i, %n, %% and lists replaced. PH_EUSAGE for any other percent sign,
 * for the number of an id without one, and for a list of another length than the ids. */
PH_MUST_CHECK int ph_each_fill(const struct ph_each *, const char *text, struct ph_text *out,
                               struct ph_error *);

#endif
