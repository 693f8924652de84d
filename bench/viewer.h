/*
 * A program on a pseudo-terminal of 80x24, and what it writes there: the real console, attached to
 * the node of a stage, or `cat` as its ceiling. For measuring processes only (measure.h).
 */
#ifndef PH_BENCH_VIEWER_H
#define PH_BENCH_VIEWER_H

#include <sys/types.h>

#include "bench/stage.h"

struct ph_viewer {
    const struct ph_bench_setup *setup;
    struct ph_control *control; /* NULL: it is `cat` */
    pid_t pid;
    int fd;
};

void ph_viewer_open(struct ph_viewer *, struct ph_stage *, bool console);
void ph_viewer_close(struct ph_viewer *);

/* Presses a key and waits until `text` is written. `cat` gets the text itself. */
void ph_viewer_press(struct ph_viewer *, const char *key, const char *text);
/* Reads for that long, and returns the number of bytes. */
double ph_viewer_read(struct ph_viewer *, double seconds);
/* Processor time of the program and of this process, which has the node. */
double ph_viewer_cpu_seconds(const struct ph_viewer *);

#endif
