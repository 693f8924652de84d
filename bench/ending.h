/*
 * The signals that ask `prochub bench` to end. They are held back while it measures, so that it can
 * remove its directory and print the rows that it has. For the parent, which has no threads.
 */
#ifndef PH_BENCH_ENDING_H
#define PH_BENCH_ENDING_H

#include <signal.h>
#include <stdbool.h>

struct ph_ending {
    int fd;          /* readable once a signal is held back; -1: they act at once */
    sigset_t before; /* the mask of signals */
};

void ph_ending_hold(struct ph_ending *);
bool ph_ending_has_come(const struct ph_ending *);
/* Signals act as before, so one that was held back ends this process. A fork has none. */
void ph_ending_release(const struct ph_ending *);

#endif
