/* See retention.h. */
#include "engine/cluster/retention.h"

#include "engine/base/base.h"
#include "engine/base/pool.h"
#include "engine/cluster/move.h"
#include "engine/cluster/rivals.h"

enum { DROPPED_AT_ONCE = 256 }; /* so that the end of a mass move makes no long step */

struct ph_retained {
    struct cds_list_head link;
    struct ph_entry *entry;
    uint64_t since_ms;
    struct ph_version version;
    uint64_t began_clock;  /* of the move */
    struct ph_claim claim; /* of the instance that has left */
    struct ph_text state;
};

static struct ph_retained *oldest(struct ph_retention *retention)
{
    return cds_list_empty(&retention->states)
               ? NULL
               : cds_list_first_entry(&retention->states, struct ph_retained, link);
}

/* Frees the record, and returns its state. */
static struct ph_text release(struct ph_retention *retention, struct ph_retained *retained)
{
    struct ph_text state = retained->state;
    retention->bytes -= state.length + PH_RETAINED_OVERHEAD;
    cds_list_del(&retained->link);
    ph_pool_give(retained, sizeof *retained);
    return state;
}

static struct ph_text detach(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_text state = release(&hub->cluster->moves.retention, ph_entry_more(entry)->retained);
    ph_entry_edit_more(entry)->retained = NULL;
    ph_directory_trim(hub->directory, entry);
    return state;
}

void ph_retention_drop(struct ph_hub *hub, struct ph_entry *entry)
{
    if (!ph_entry_more(entry)->retained)
        return;
    struct ph_text state = detach(hub, entry);
    ph_text_discard(&state);
}

static uint64_t end_of(const struct ph_hub *hub, const struct ph_retained *retained)
{
    return retained->since_ms + hub->options.hot_retention_ms;
}

static void expire(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_retention *retention = &hub->cluster->moves.retention;
    struct ph_retained *next = oldest(retention);
    for (unsigned i = 0; i < DROPPED_AT_ONCE && next && end_of(hub, next) <= hub->now_ms; i++) {
        ph_retention_drop(hub, next->entry);
        next = oldest(retention);
    }
    if (next)
        ph_wheel_add(&hub->wheel, &timer->timer,
                     end_of(hub, next) > hub->now_ms ? end_of(hub, next) : hub->now_ms + 1);
}

void ph_retention_review(struct ph_hub *hub)
{
    struct ph_wheel_timer *timer = &hub->cluster->moves.retention.timer.timer;
    if (ph_wheel_is_armed(timer))
        ph_wheel_add(&hub->wheel, timer, hub->now_ms + 1);
}

void ph_retention_keep(struct ph_hub *hub, const struct ph_transfer *move, struct ph_text *state)
{
    struct ph_entry *entry = move->entry;
    struct ph_retention *retention = &hub->cluster->moves.retention;
    uint64_t bytes = retention->bytes + state->length + PH_RETAINED_OVERHEAD;
    if (!state->length || !hub->options.hot_retention_ms || bytes > PH_RETAINED_BYTES_MAX)
        return;
    struct ph_retained *retained = ph_pool_take(sizeof *retained);
    *retained = (struct ph_retained){
        .entry = entry,
        .since_ms = hub->now_ms,
        .version = move->version,
        .began_clock = move->began_clock,
        .claim = ph_rivals_claim(entry),
        .state = ph_text_take(state),
    };
    if (!ph_wheel_is_armed(&retention->timer.timer))
        ph_wheel_add(&hub->wheel, &retention->timer.timer, end_of(hub, retained));
    cds_list_add_tail(&retained->link, &retention->states);
    retention->bytes = bytes;
    ph_entry_edit_more(entry)->retained = retained;
}

/* The placements of a lost node stay, and say which restart its instance has followed. That
 * of a node which was lost earlier may tell of a restart before the move. */
static bool was_restarted(const struct ph_retained *retained)
{
    for (const struct ph_placement *at = ph_entry_first_rcu(retained->entry); at;
         at = ph_placement_next_rcu(at))
        if (ph_placement_claim(at).obeys > retained->began_clock)
            return true;
    return false;
}

void ph_retention_drop_if_restarted(struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_entry_more(entry)->retained && was_restarted(ph_entry_more(entry)->retained))
        ph_retention_drop(hub, entry);
}

/* The state is void if the child was stopped, replaced or restarted by a request since. */
static bool is_valid(const struct ph_hub *hub, const struct ph_retained *retained)
{
    struct ph_version now = ph_entry_version(retained->entry);
    bool same = ph_version_origin(retained->version) == ph_version_origin(now) &&
                (retained->version.author == now.author || ph_version_is_lifted(now));
    return hub->now_ms < end_of(hub, retained) && !was_restarted(retained) &&
           (same || ph_entry_is_edit_of(retained->entry, retained->version.clock));
}

/* The target may only be cut off. Its instance is further on, so it has to stay the elder, also if
 * it has crashed and begun anew. */
static struct ph_claim younger_claim(const struct ph_retained *retained)
{
    struct ph_claim claim = retained->claim;
    claim.born++;
    for (const struct ph_placement *at = ph_entry_first_rcu(retained->entry); at;
         at = ph_placement_next_rcu(at))
        if (ph_placement_claim(at).born >= claim.born)
            claim.born = ph_placement_claim(at).born + 1;
    return claim;
}

bool ph_retention_take(struct ph_hub *hub, struct ph_entry *entry, struct ph_text *state,
                       struct ph_claim *claim)
{
    const struct ph_retained *retained = ph_entry_more(entry)->retained;
    bool valid = retained && is_valid(hub, retained);
    if (valid) {
        *claim = younger_claim(retained);
        *state = detach(hub, entry);
    }
    ph_retention_drop(hub, entry);
    return valid;
}

void ph_retention_init(struct ph_retention *retention)
{
    CDS_INIT_LIST_HEAD(&retention->states);
    retention->timer.fire = expire;
}

void ph_retention_fini(struct ph_retention *retention)
{
    while (oldest(retention)) {
        struct ph_text state = release(retention, oldest(retention));
        ph_text_fini(&state);
    }
}
