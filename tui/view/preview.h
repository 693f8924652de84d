/*
 * The preview of a child beside or below a list: what is wrong with it or its replicas, how it last
 * ended, why it is on its node, and the end of its log with its events. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_PREVIEW_H
#define PH_TUI_VIEW_PREVIEW_H

#include "tui/view/page.h"

/* `child` is a row of `top`, or NULL. The log is wanted only if `rows` is not 0. */
void ph_preview_want(struct ph_wants *, const struct ph_json *child, int rows);
void ph_preview_draw(struct ph_grid *, const struct ph_model *, const struct ph_json *child);

#endif
