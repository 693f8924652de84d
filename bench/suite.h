/*
 * Suites of benchmarks: what measure.c needs to know of them.
 *
 * A case has one or more figures, filled together by one function: once for ours, once for the
 * ceiling. Each call runs in a fresh process (see measure.h), so it may start threads, leak and
 * leave its memory as it is.
 */
#ifndef PH_BENCH_SUITE_H
#define PH_BENCH_SUITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/prochub.h"

enum { PH_BENCH_FIGURES_MAX = 4 };

/* How children move in `migrate` and `curve`. */
struct ph_bench_move {
    uint64_t state_bytes; /* of each child; 0: the case is no such move */
    unsigned nodes;       /* the children leave one of them, and each other one takes a share */
    bool load;            /* they are called all the time */
    bool each;            /* each has a spec of its own */
};

/* What a measurement is made with. */
struct ph_ending;

struct ph_bench_setup {
    uint64_t children;
    unsigned threads;        /* of the case: readers, or workers of the node */
    double seconds;          /* about how long a measurement should take */
    const char *keeper_path; /* NULL: beside the program, else from PATH */
    const char *hub_option;  /* KEY=VALUE of the hub on all nodes, or NULL */
    bool keys;               /* the links have keys (keyring.h) */
    bool files;              /* it needs a directory */
    const char *directory;   /* of a measuring process with `files`: it is removed afterwards */
    int answer_fd;           /* of a measuring process: where its values or its failure go */
    const struct ph_ending *ending;
    struct ph_bench_move move;
    unsigned round;                              /* from 0 */
    void (*progress)(void *arg, unsigned round); /* before each round, and each second; or NULL */
    void *progress_arg;
};

/* Fills one value per figure, in its unit. What fails ends the measuring process at once. */
typedef void (*ph_bench_fn)(const struct ph_bench_setup *, double *values);

/* In a measuring process: the measurement has failed, for that reason. */
_Noreturn void ph_bench_fail(const struct ph_bench_setup *, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same unless `rc` is 0; for the reason in the error, or that of the code. */
void ph_bench_check(const struct ph_bench_setup *, int rc, const struct ph_error *);

struct ph_bench_figure {
    const char *name; /* NULL: no more figures */
    const char *unit;
    bool cost; /* less is better */
};

struct ph_bench_case {
    struct ph_bench_figure figures[PH_BENCH_FIGURES_MAX];
    ph_bench_fn ours, ceiling;
    uint64_t children; /* at the end of the figures' names; 0: no matter */
    bool fixed;        /* --children does not change it */
    bool at_most;      /* --children only lowers it, since each one takes long */
    unsigned threads;
    const char *mode;          /* measured for this --mode only; NULL: for each */
    struct ph_bench_move move; /* described behind the figure's name; options may change it */
};

struct ph_bench_suite {
    const char *name, *summary;
    const struct ph_bench_case *cases; /* the first figure of the first one is the headline */
    size_t case_count;
    bool all_modes; /* without --mode it runs both */
    bool apart;     /* it takes long, and `all` leaves it out */
    bool linked;    /* its nodes are linked, so it can be measured with keys */
    bool files;     /* it needs a directory even without keys */
};

/* The least sample that more than `percent` of them do not exceed; for 100 the greatest. Sorts. */
double ph_bench_percentile(double *samples, size_t count, unsigned percent);

extern const struct ph_bench_suite ph_bench_curve;

/* Not under ThreadSanitizer: PH_BENCH_LINK tells. */
extern const struct ph_bench_suite ph_bench_link;

extern const struct ph_bench_suite ph_bench_start, ph_bench_memory, ph_bench_hooks,
    ph_bench_registry, ph_bench_gate, ph_bench_messages, ph_bench_owners, ph_bench_spawn,
    ph_bench_migrate, ph_bench_recover, ph_bench_sync, ph_bench_steps, ph_bench_console;

#endif
