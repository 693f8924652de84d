/* The record of a takeover. See origin.h. */
#include "engine/cluster/origin.h"

#include <stdarg.h>
#include <string.h>

#include "engine/cluster/inside.h"

/* Replaces the text from `at` on. */
static __attribute__((format(printf, 3, 4))) void say(struct ph_origin *origin, size_t at,
                                                      const char *format, ...)
{
    va_list args;
    va_start(args, format);
    ph_format(origin->text + at, sizeof origin->text - at, format, args);
    va_end(args);
}

static const struct ph_placement *newest_placement(const struct ph_entry *entry)
{
    const struct ph_placement *newest = ph_entry_first_rcu(entry);
    for (const struct ph_placement *at = newest; at; at = ph_placement_next_rcu(at))
        if (ph_placement_epoch(at) > ph_placement_epoch(newest))
            newest = at;
    return newest;
}

uint64_t ph_origin_record(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_placement *at = newest_placement(entry);
    struct ph_placed placed;
    if (!at || ph_cluster_in_view(hub->cluster, at->member))
        return 0;
    ph_placement_read_rcu(at, &placed);
    /* That child was stopped since, and this is a new one. But a waiting job keeps its epoch when
     * it is replaced. */
    if (!entry->ran && placed.state != PH_STATE_BACKOFF &&
        ph_placement_epoch(at) < ph_entry_more(entry)->anew)
        return 0;
    struct ph_member *member = hub->cluster->members[at->member];
    ph_hooks_tell(hub, PH_HOOK_PRE_CHILDREN_REDISTRIBUTION, PH_HOOK_TEXT("id", entry->id),
                  PH_HOOK_TEXT("from", member->info.name),
                  PH_HOOK_TEXT("to", hub->cluster->members[0]->info.name),
                  PH_HOOK_TEXT("how", "takeover"));
    struct ph_origin *last = &member->origin;
    uint64_t for_ms = ph_age_ms(placed.since_ms, hub->now_ms);
    if (!last->time_at || last->instance != placed.instance || last->state != placed.state) {
        *last = (struct ph_origin){
            .for_ms = PH_NEVER, .instance = placed.instance, .state = placed.state};
        say(last, 0, "from %s, where instance %u was %s for ", member->info.name, placed.instance,
            ph_state_name(placed.state));
        last->time_at = strlen(last->text);
    }
    if (last->for_ms != for_ms)
        say(last, last->time_at, "%llu ms", (unsigned long long)for_ms);
    last->for_ms = for_ms;
    return ph_hub_record_key(hub, "child_taken_over", entry->id, member->change_seq, last->text);
}
