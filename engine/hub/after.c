#include "engine/hub/after.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/hub/awaited.h"
#include "engine/hub/hub.h"
#include "engine/hub/supervisor_inside.h"
#include "engine/spec/spec.h"
#include "engine/strategy/rendezvous.h"

enum {
    LOOK_MS = 1000,      /* interval of checks, in case a change was missed */
    SOON_MS = 10,        /* delay, so that changes at the same time cause one check */
    LOOKS_A_STEP = 500,  /* children in one step; then other events are handled */
    NAMES_A_STEP = 1000, /* the same for their dependencies */
    FEW = 100,           /* so many children are checked at any change */
    LOOKS_A_MS = 10,     /* the rounds check no more on average */
};

const char *ph_after_next(const char **rest, size_t *length)
{
    const char *name = *rest;
    if (!name || !*name)
        return NULL;
    *length = strcspn(name, ",");
    *rest = name + *length + (name[*length] == ',');
    return name;
}

const struct ph_spec *ph_after_find(struct ph_hub *hub, const char *id, size_t length,
                                    enum ph_state *state)
{
    if (hub->cluster)
        return hub->watch->wanted(hub, id, length, state);
    struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
    if (!child)
        return NULL;
    *state = ph_child_state(child);
    return ph_spec_asked(ph_child_spec_rcu(child));
}

/* ---- Failed jobs ----------------------------------------------------------------------------- */

/* Its index; the count: there is none. */
static size_t find_failed(const struct ph_after *after, uint64_t hash)
{
    size_t at = 0;
    while (at < after->failed_count && after->failed[at] != hash)
        at++;
    return at;
}

bool ph_after_has_failed(struct ph_hub *hub, const char *id, size_t length)
{
    uint64_t hash = ph_name_hash(id, length);
    if (hub->cluster)
        return hub->watch->has_failed(hub, hash);
    return find_failed(&hub->after, hash) < hub->after.failed_count;
}

static void drop_failed(struct ph_after *after, size_t at)
{
    after->failed_count--;
    memmove(&after->failed[at], &after->failed[at + 1],
            (after->failed_count - at) * sizeof *after->failed);
}

static void note_here(struct ph_after *after, uint64_t hash, bool failed)
{
    size_t at = find_failed(after, hash);
    if (at < after->failed_count)
        drop_failed(after, at);
    if (!failed)
        return;
    if (after->failed_count == PH_FAILED_JOBS)
        drop_failed(after, 0);
    after->failed[after->failed_count++] = hash;
}

void ph_after_ended(struct ph_hub *hub, const char *id, size_t length, bool failed)
{
    if (hub->cluster)
        hub->watch->note_end(hub, ph_name_hash(id, length), failed);
    else if (failed || hub->after.failed_count)
        note_here(&hub->after, ph_name_hash(id, length), failed);
}

/* ---- Dependencies of a child ----------------------------------------------------------------- */

/* Returns why that id blocks others, as a remark for operators (may be ""); NULL if it does not. */
static const char *obstacle(struct ph_hub *hub, const char *id, size_t length)
{
    static const char *const remarks[PH_STATES] = {
        [PH_STATE_STARTING] = "",        [PH_STATE_BACKOFF] = "",
        [PH_STATE_STOPPING] = "",        [PH_STATE_MOVING] = "",
        [PH_STATE_FAILED] = " (failed)", [PH_STATE_UNKNOWN] = " (its node is down)",
    };
    enum ph_state state = PH_STATE_UNKNOWN;
    const struct ph_spec *spec = ph_after_find(hub, id, length, &state);
    if (spec)
        return spec->every ? NULL : remarks[state];
    return ph_after_has_failed(hub, id, length) ? remarks[PH_STATE_FAILED] : NULL;
}

bool ph_after_lacks(struct ph_hub *hub, const struct ph_spec *spec, struct ph_text *why)
{
    const char *rest = spec->after, *name;
    size_t length;
    bool lacks = false;
    while ((name = ph_after_next(&rest, &length))) {
        const char *remark = obstacle(hub, name, length);
        if (remark)
            ph_text_printf(why, "%s%.*s%s", why->length ? ", " : PH_WAITS_FOR, (int)length, name,
                           remark);
        lacks |= remark != NULL;
    }
    return lacks;
}

/* The node on which the child will run decides, not the one that creates it. One that has had an
 * instance here came by a move, and goes on. */
static bool recovery_holds(struct ph_hub *hub, const struct ph_child *child)
{
    if (!hub->after.recovery.holds || atomic_load_explicit(&child->instance, memory_order_relaxed))
        return false;
    if (hub->watch->arrives(child))
        return hub->watch->is_placed(child);
    struct ph_text why = PH_TEXT_INIT;
    bool goes = ph_hub_checks_place(hub, ph_child_spec_rcu(child)) &&
                hub->watch->fitting(hub, child, &why) == PH_FITS_ELSEWHERE;
    ph_text_fini(&why);
    return !goes;
}

bool ph_after_holds(struct ph_hub *hub, const struct ph_child *child, const struct ph_spec *spec,
                    struct ph_text *why)
{
    bool recovers = recovery_holds(hub, child);
    if (recovers)
        ph_text_put(why, PH_WAITS_FOR "the hook pre_recovery");
    return (!hub->watch->has_waited(child) && ph_after_lacks(hub, spec, why)) || recovers;
}

/* ---- Waiting children ------------------------------------------------------------------------ */

void ph_after_init(struct ph_after *after)
{
    CDS_INIT_LIST_HEAD(&after->due);
    CDS_INIT_LIST_HEAD(&after->any);
}

void ph_after_fini(struct ph_after *after)
{
    ph_awaited_destroy(after->awaited);
    after->awaited = NULL;
    after->waiting = 0;
}

static void look_again(struct ph_hub *, struct ph_hub_timer *);

static void arm(struct ph_hub *hub, uint64_t at_ms)
{
    hub->after.timer.fire = look_again;
    ph_wheel_add(&hub->wheel, &hub->after.timer.timer, at_ms);
}

static void plan_round(struct ph_hub *hub)
{
    uint64_t pause_ms = hub->after.waiting / LOOKS_A_MS;
    hub->after.round_ms = hub->now_ms + (pause_ms > LOOK_MS ? pause_ms : LOOK_MS);
}

static const struct ph_spec *next_spec_of(const struct ph_supervision *supervision)
{
    return supervision->next_spec ? supervision->next_spec : ph_child_spec_rcu(supervision->child);
}

/* The list of those that wait for this id. */
static struct cds_list_head *list_of(struct ph_hub *hub, const char *id, size_t length)
{
    if (!hub->after.awaited)
        hub->after.awaited = ph_awaited_create(ph_registry_table(hub->registry)->secret);
    return ph_awaited_open(hub->after.awaited, id, length);
}

/* A child cannot start before its first obstacle is gone, so it is enough to watch that one. */
static struct cds_list_head *list_for(struct ph_hub *hub, const struct ph_supervision *supervision)
{
    const char *rest = next_spec_of(supervision)->after, *name;
    size_t length;
    while (hub->after.waiting >= FEW && (name = ph_after_next(&rest, &length)))
        if (obstacle(hub, name, length))
            return list_of(hub, name, length);
    return &hub->after.any;
}

void ph_after_join(struct ph_hub *hub, struct ph_supervision *supervision)
{
    struct ph_after *after = &hub->after;
    supervision->after_waits = true;
    cds_list_add_tail(&supervision->after_link, list_for(hub, supervision));
    after->waiting++;
    if (after->soon || ph_wheel_is_armed(&after->timer.timer))
        return;
    plan_round(hub);
    arm(hub, after->round_ms);
}

void ph_after_leave(struct ph_hub *hub, struct ph_supervision *supervision)
{
    if (!supervision->after_waits)
        return;
    supervision->after_waits = false;
    cds_list_del(&supervision->after_link);
    hub->after.waiting--;
}

static void make_due(struct ph_after *after, struct cds_list_head *list)
{
    cds_list_splice(list, after->due.prev);
    CDS_INIT_LIST_HEAD(list);
}

static void make_all_due(struct ph_after *after)
{
    make_due(after, &after->any);
    if (after->awaited)
        ph_awaited_begin_round(after->awaited);
}

static bool has_due(struct ph_after *after)
{
    return !cds_list_empty(&after->due) ||
           (after->awaited && ph_awaited_is_in_round(after->awaited));
}

void ph_after_changed(struct ph_hub *hub, const char *id, size_t length)
{
    struct ph_after *after = &hub->after;
    if (!after->waiting)
        return;
    make_due(after, &after->any);
    if (!id)
        make_all_due(after);
    else if (after->awaited)
        ph_awaited_take(after->awaited, id, length, &after->due);
    if (after->soon || !has_due(after))
        return;
    after->soon = true;
    arm(hub, hub->now_ms + (after->waiting > FEW ? 1 : SOON_MS));
}

void ph_after_review(struct ph_hub *hub, struct ph_supervision *supervision)
{
    if (!supervision->after_waits)
        return;
    cds_list_move(&supervision->after_link, &hub->after.any);
    ph_after_changed(hub, supervision->child->id, supervision->child->id_length);
}

static bool is_told(const struct ph_child *child, const struct ph_text *why)
{
    const struct ph_exit *exit = ph_child_exit_rcu(child);
    return exit && exit->waits && strncmp(exit->text, why->data, sizeof exit->text - 1) == 0;
}

/* Checks one waiting child. If the reason for waiting has changed, the child is launched again,
 * which reports the new reason. Returns the number of its dependencies. */
static size_t look_at(struct ph_hub *hub, struct ph_supervision *supervision)
{
    struct ph_child *child = supervision->child;
    struct ph_text why = PH_TEXT_INIT;
    const struct ph_spec *spec = next_spec_of(supervision);
    size_t names = 0, length;
    for (const char *rest = spec->after; ph_after_next(&rest, &length);)
        names++;
    ph_after_leave(hub, supervision);
    if (ph_after_holds(hub, child, spec, &why) && is_told(child, &why))
        ph_after_join(hub, supervision);
    else
        hub->child_deadline(hub, &supervision->deadline);
    ph_text_fini(&why);
    return names;
}

static void look_at_some(struct ph_hub *hub)
{
    struct ph_after *after = &hub->after;
    size_t names = 0;
    for (unsigned left = ph_hub_slice(hub, LOOKS_A_STEP);
         left && names < NAMES_A_STEP && has_due(after); left--) {
        if (cds_list_empty(&after->due))
            ph_awaited_take_next(after->awaited, &after->due);
        if (!cds_list_empty(&after->due))
            names +=
                look_at(hub, cds_list_first_entry(&after->due, struct ph_supervision, after_link));
    }
}

static void look_again(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_after *after = &hub->after;
    (void)timer;
    if (!after->soon || hub->now_ms >= after->round_ms) {
        make_all_due(after);
        after->round_ms = PH_NEVER;
    }
    after->soon = true; /* so that changes during this step do not set the timer */
    look_at_some(hub);
    after->soon = has_due(after);
    if (after->awaited && ph_awaited_is_empty(after->awaited)) {
        ph_awaited_destroy(after->awaited);
        after->awaited = NULL;
    }
    /* Without such lists each change causes a round. */
    if (!after->soon && (after->round_ms == PH_NEVER || !after->awaited))
        plan_round(hub);
    if (after->waiting || after->awaited)
        arm(hub, after->soon ? hub->now_ms + 1 : after->round_ms);
}
