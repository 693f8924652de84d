/*
 * `prochub bench compare OLD NEW` and `prochub bench plot FILE`: what is made of results that
 * `prochub bench -o json` or `-o jsonl` has saved, PH_BENCH_SAVED_MAX rows a file at most. Main's
 * thread.
 */
#ifndef PH_TUI_PROGRAM_BENCH_REPORT_H
#define PH_TUI_PROGRAM_BENCH_REPORT_H

#include "engine/prochub.h"

enum { PH_BENCH_SAVED_MAX = 1000 };

bool ph_bench_is_report(const char *verb);
/* `argv[0]` is the verb. */
PH_MUST_CHECK int ph_bench_report_main(int argc, char **argv, struct ph_error *);

#endif
