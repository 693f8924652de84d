/*
 * Keys for the nodes of a measurement (`--keys`): a directory for each, in a temporary one, where
 * every node is allowed by all others.
 *
 * The processes of a measurement open their own before they link; then the files are not needed any
 * more and are removed. Their lists are the same, so no node writes to them.
 */
#ifndef PH_BENCH_KEYRING_H
#define PH_BENCH_KEYRING_H

#include <stddef.h>

#include "bench/scratch.h"
#include "bench/suite.h"

struct ph_keys;

enum { PH_KEYRING_NODES_MAX = 8 };

struct ph_keyring {
    char directory[PH_SCRATCH_PATH_BYTES + 16]; /* "": the measurement is one without keys */
};

/* Makes keys for nodes of those names, if the measurement is one with keys. */
void ph_keyring_make(struct ph_keyring *, const struct ph_bench_setup *, const char *const *names,
                     size_t count);
/* Those of one node, for its links; NULL without keys. Any process of the measurement. */
struct ph_keys *ph_keyring_open(const struct ph_keyring *, const struct ph_bench_setup *,
                                const char *name);
/* Removes the files. */
void ph_keyring_remove(const struct ph_keyring *);

#endif
