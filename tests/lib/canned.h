/*
 * A node with canned answers (tests/data/console.txt), so that a screen is the same in every run,
 * and the golden files that screens are compared with. GENERATE=1 writes those anew.
 */
#ifndef PH_TESTS_LIB_CANNED_H
#define PH_TESTS_LIB_CANNED_H

#include <sys/types.h>

#include "engine/base/text.h"

/* Appends the JSON lines for a command. Quotes in it do not matter. */
void canned_answer(const char *command, struct ph_text *rows);

/* Starts a process that gives these answers on a control socket. It ends with the test. */
pid_t canned_serve(const char *path);

/* Appends a file. False: it cannot be read. */
bool read_whole(const char *path, struct ph_text *);

bool golden_matches(const char *name, const char *screen);
void golden_assert(const char *name, const char *screen);

#endif
