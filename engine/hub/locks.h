/* The locks of a hub's gate, as requests take and release them. Only for the hub's actor. */
#ifndef PH_ENGINE_HUB_LOCKS_H
#define PH_ENGINE_HUB_LOCKS_H

#include "engine/hub/hub.h"

/* Takes the lock that an event describes. `*taken` is borrowed until the gate changes. */
PH_MUST_CHECK int ph_hub_take_lock(struct ph_hub *, const struct ph_event *,
                                   const struct ph_lock **taken, struct ph_error *error);
void ph_hub_on_lock(struct ph_hub *, struct ph_event *);
void ph_hub_on_unlock(struct ph_hub *, struct ph_event *);
void ph_hub_expire_locks(struct ph_hub *);
/* The number of requests that the gate holds. `custom`: and of custom events. */
uint32_t ph_hub_count_held(const struct ph_hub *, bool custom);

/* The reply to ph_hub_list_held (host.h): as many held events as one step lists. */
struct ph_held_page {
    uint64_t next_arrival; /* of the gate: the events from this one on come later */
    size_t count;          /* less than there is room for: it is the last page */
    struct ph_held_row {
        uint64_t arrival, age_ms;
        uint8_t priority;
        char name[PH_NAME_MAX + 1];
    } rows[512];
};
void ph_hub_on_list_held(struct ph_hub *, struct ph_event *);

/* Records the change of the gate's level since `before`, and calls the hook for it. Does nothing if
 * the level is the same. */
void ph_hub_report_level(struct ph_hub *, uint8_t before, uint64_t cause);

#endif
