/*
 * The temporary directory of one measurement, for its keys and sockets.
 *
 * A measuring process may fail or be killed at any moment, so the directory belongs to its parent.
 */
#ifndef PH_BENCH_SCRATCH_H
#define PH_BENCH_SCRATCH_H

#include "engine/prochub.h"

/* With "/node" behind it, the path is short enough for a socket. */
enum { PH_SCRATCH_PATH_BYTES = 102 };

/* Makes it in TMPDIR; in /tmp if that is not set, not absolute or too long. */
PH_MUST_CHECK int ph_scratch_make(char path[PH_SCRATCH_PATH_BYTES], struct ph_error *);
/* Removes a directory with all that is in it. */
void ph_scratch_remove(const char *path);

#endif
