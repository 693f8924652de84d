/*
 * The throughput graph: the events of all nodes over time, and under it bands that show when a gate
 * was raised, and when children restarted, moved or failed. The nodes count, so it also shows the
 * time before the console was opened. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_GRAPH_H
#define PH_TUI_VIEW_GRAPH_H

#include "tui/view/page.h"

enum { PH_GRAPH_ZOOMS = 4, PH_GRAPH_ROWS_MIN = 7 };

/* A larger `zoom` puts a longer time into each column. */
void ph_graph_want(struct ph_wants *, unsigned zoom, int cols);
void ph_graph_draw(struct ph_grid *, const struct ph_model *, unsigned zoom);

#endif
