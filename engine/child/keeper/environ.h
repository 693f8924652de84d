/*
 * The environments of programs: variables of the node, and those of an env_file=.
 *
 * The node's variables are copied once, when it starts. A file is read at each start of its
 * program, so a change applies from the next start on. It has a line NAME=VALUE for each variable,
 * as for Docker and systemd. Empty lines and lines that begin with # or ; are ignored. `export `
 * may precede a name, and a value may be quoted. Variables in values are not expanded.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_ENVIRON_H
#define PH_ENGINE_CHILD_KEEPER_ENVIRON_H

#include <stddef.h>

#include "engine/child/kind.h"
#include "engine/spec/spec.h"

enum { PH_ENV_FILE_MAX = 64 * 1024 };

struct ph_environ {
    struct ph_pair *pairs;
    size_t count;
};

/* Copies the variables that every program gets from the environment of this process. */
void ph_environ_init(struct ph_environ *);
struct ph_environ ph_environ_copy(const struct ph_environ *);
void ph_environ_fini(struct ph_environ *);

/* Sets or replaces a variable. Both texts are copied. */
void ph_environ_set(struct ph_environ *, const char *name, const char *value);
/* The same for many, in their order and at the cost of one sort. A name keeps its first place and
 * gets its last value. */
void ph_environ_set_all(struct ph_environ *, const struct ph_pair *pairs, size_t count);

/* Adds the variables of a file. May wait for the disk. On failure returns a negative code and fills
 * `failure` as PH_EXIT_EXEC with file and line. */
PH_MUST_CHECK int ph_environ_read(struct ph_environ *, const char *path, struct ph_exit *failure);

#endif
