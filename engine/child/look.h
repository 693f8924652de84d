/*
 * Looks: checks whether this node can run a child with a certain spec. They start no instance, but
 * look at files and the user database.
 *
 * Such a check may hang for ever, for example on a file server that is gone. So each one has its
 * own thread, up to 64 at a time, and the others wait. A thread that hangs only occupies itself:
 * its caller has a deadline, and closes the looks without waiting for them.
 *
 * Children that ask in a row with the same spec share a check, if it began at most 50 ms before.
 */
#ifndef PH_ENGINE_CHILD_LOOK_H
#define PH_ENGINE_CHILD_LOOK_H

#include <stdint.h>

#include "engine/child/kind.h"
#include "engine/prochub.h"

struct ph_looks;

/* Gets the result of a check; `why` NULL: nothing is missing. Called on the thread of the check,
 * or in ph_looks_begin if there can be none. It must not wait. */
typedef void (*ph_looked_fn)(void *arg, const char *id, uint64_t number, const char *why);

struct ph_looks *ph_looks_create(ph_looked_fn, void *arg);
/* Starts a check. Takes a reference to the spec, and copies the texts. `modules_dir` may be
 * NULL, and is the same in all calls. */
void ph_looks_begin(struct ph_looks *, ph_look_fn, struct ph_spec *, const char *modules_dir,
                    const char *id, uint64_t number);
/* Ends the looks: no result is reported any more. NULL is allowed. */
void ph_looks_close(struct ph_looks *);

#endif
