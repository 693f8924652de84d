/*
 * A list of rows that come in order of time: events and log lines. Its row 0 is the latest.
 *
 * While it *follows*, only a screenful is fetched, every second. As soon as the operator moves, it
 * stands still at that moment, and PH_STREAM_ROWS are fetched once. So nothing scrolls under a
 * reader, however much is written. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_STREAM_H
#define PH_TUI_VIEW_STREAM_H

#include "tui/view/list.h"
#include "tui/view/want.h"

enum { PH_STREAM_ROWS = 4000, PH_FILTER_MAX = 1000 };

struct ph_stream {
    struct ph_list list;
    int64_t still_ms;  /* time of the latest row since it stands still; 0: it follows */
    int64_t latest_ms; /* time of the latest row */
    int64_t at_ms;     /* the moment and … */
    uint64_t topic;    /* … the topic of the last update */
    char filter[PH_FILTER_MAX], sought[PH_FILTER_MAX];
    int seeks;      /* direction of a search that waits for the rows: 1 older, -1 newer */
    bool from_here; /* the row at the cursor may be the match */
    bool not_found;
};

const struct ph_json *ph_stream_row(const struct ph_data *, uint64_t index);

/* Adds the window to the topic that the page wants in that slot, and keeps the cursor on its row.
 */
void ph_stream_update(struct ph_stream *, const struct ph_model *, struct ph_wants *, enum ph_slot);
/* Handles moves, in which down is older, `follow`, `filter` and searches. False: it is none. */
bool ph_stream_key(struct ph_stream *, enum ph_action, const char *argument);
/* Appends its state for the summary line. */
void ph_stream_describe(const struct ph_stream *, const struct ph_model *, struct ph_text *);

#endif
