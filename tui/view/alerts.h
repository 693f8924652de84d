/*
 * Alerts: what needs an operator now, and below that what has gone wrong lately, in one sentence
 * each. Every alert knows the way to its cause. They follow from the model alone, and there are at
 * most PH_ALERTS_MAX. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_ALERTS_H
#define PH_TUI_VIEW_ALERTS_H

#include "tui/view/page.h"

enum { PH_ALERTS_MAX = 32, PH_ALERT_TEXT_MAX = 400 };

struct ph_alert {
    char text[PH_ALERT_TEXT_MAX];
    enum ph_style style;
    bool over;       /* it tells of an event, not of a state */
    int64_t time_ms; /* 0: not known */
    uint64_t mark;   /* stays the same while its numbers change */
    /* The page that shows the cause, and the action for that page. */
    unsigned page;
    enum ph_action action;
    char argument[PH_FILTER_MAX];
};

struct ph_alerts {
    struct ph_alert list[PH_ALERTS_MAX];
    size_t count;
};

/* Wants the data for the alerts, and makes them from what has come. */
void ph_alerts_update(struct ph_alerts *, const struct ph_model *, struct ph_wants *);
void ph_alerts_draw(const struct ph_alerts *, const struct ph_model *, struct ph_grid *,
                    uint64_t top);

#endif
