/*
 * The temporary directory of one measurement, for its keys and sockets.
 *
 * A measuring process may fail or be killed at any moment, so the directory belongs to its parent,
 * which has no threads. While it exists, the signals that ask the parent to end are held back.
 */
#ifndef PH_BENCH_SCRATCH_H
#define PH_BENCH_SCRATCH_H

#include <signal.h>

#include "engine/prochub.h"

/* With "/node" behind it, the path is short enough for a socket. */
enum { PH_SCRATCH_PATH_BYTES = 102 };

struct ph_scratch {
    char path[PH_SCRATCH_PATH_BYTES];
    int signal_fd;   /* readable once a signal is held back; -1: there is no directory */
    sigset_t before; /* the mask of signals */
};

/* Makes it in TMPDIR; in /tmp if that is not set, not absolute or too long. */
PH_MUST_CHECK int ph_scratch_init(struct ph_scratch *, struct ph_error *);
/* Removes it. Then a signal that was held back ends this process. */
void ph_scratch_fini(const struct ph_scratch *);
/* In the measuring process: signals act as before, and the directory stays. */
void ph_scratch_release(const struct ph_scratch *);

/* Removes a directory with all that is in it. */
void ph_scratch_remove(const char *path);

#endif
