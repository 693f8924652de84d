/* The machine that a figure was measured on, so that saved results can be judged later. */
#ifndef PH_BENCH_MACHINE_H
#define PH_BENCH_MACHINE_H

#include "ipc/output/row.h"

/* Puts the next value of a row: a JSON object with processor, memory, kernel, load and compiler. */
void ph_bench_put_machine(struct ph_rows *);

#endif
