/* Draws the rate of moves over the number of children as SVG, on logarithmic axes. Any thread. */
#ifndef PH_TUI_PROGRAM_BENCH_PLOT_H
#define PH_TUI_PROGRAM_BENCH_PLOT_H

#include "engine/base/text.h"

/* A row of saved results. */
struct ph_saved_figure {
    char suite[32], name[128], unit[32], machine[128];
    double value, min, max, ceiling, ratio;
};

/* Draws the first four cases that were measured with several numbers of children, and the ceiling
 * of the first one. Returns how many of the figures it shows; 0: there is no picture. */
size_t ph_bench_plot(const struct ph_saved_figure *, size_t count, struct ph_text *out);

#endif
