/* Calls pre_recovery in rounds, and reads the outcome from the counters of its handlers. See
 * recovery.h. */
#include "engine/hub/recovery.h"

#include "engine/hub/hub.h"

enum { LOOK_MS = 20, PAUSE_MS = 1000 /* after a round that has failed */ };

struct tally {
    uint64_t calls, failures, waiting;
    bool unasked; /* a handler has come after the round began */
};

static struct tally tally(const struct ph_hub *hub)
{
    struct tally sum = {0};
    for (const struct ph_hook_handler *at = hub->hooks.handlers; at; at = at->next) {
        if (at->hook != PH_HOOK_PRE_RECOVERY)
            continue;
        sum.calls += at->calls;
        sum.failures += at->failures;
        sum.waiting += at->waiting;
        sum.unasked |= at->number >= hub->after.recovery.later_number;
    }
    return sum;
}

static void release(struct ph_hub *hub, bool forced)
{
    struct ph_recovery *recovery = &hub->after.recovery;
    uint64_t waited_ms = hub->now_ms - recovery->began_ms;
    recovery->holds = false;
    if (forced)
        ph_hub_record(hub, "recovery_forced", "", 0, "pre_recovery has not succeeded in %llu ms",
                      (unsigned long long)waited_ms);
    else
        ph_hub_record(hub, "recovery_released", "", 0, "after %llu ms",
                      (unsigned long long)waited_ms);
    ph_hooks_tell(hub, PH_HOOK_POST_RECOVERY, PH_HOOK_NUMBER("waited_ms", waited_ms),
                  PH_HOOK_TEXT("reason", forced ? "timeout" : "hook"));
    ph_after_changed(hub, NULL, 0);
}

static void begin_round(struct ph_hub *hub, struct tally before)
{
    struct ph_recovery *recovery = &hub->after.recovery;
    recovery->asking = true;
    recovery->calls = before.calls;
    recovery->failures = before.failures;
    recovery->later_number = hub->hooks.next_number;
    recovery->rounds++;
    ph_hooks_tell(hub, PH_HOOK_PRE_RECOVERY, PH_HOOK_NUMBER("attempt", recovery->rounds));
}

/* Without a handler it waits for one, because a configuration adds them after the hub has begun. */
static void look(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_recovery *recovery = &hub->after.recovery;
    struct tally now = tally(hub);
    bool ended = recovery->asking && !now.waiting;
    bool well = ended && now.calls > recovery->calls && now.failures == recovery->failures;
    if (hub->stopping)
        return;
    uint64_t waited_ms = hub->now_ms - recovery->began_ms;
    well &= !now.unasked;
    if (well || waited_ms >= hub->options.recovery_wait_ms) {
        release(hub, !well);
        return;
    }
    uint64_t left_ms = hub->options.recovery_wait_ms - waited_ms;
    if (ended)
        recovery->asking = false;
    else if (!recovery->asking && ph_hooks_wanted(hub, PH_HOOK_PRE_RECOVERY))
        begin_round(hub, now);
    uint64_t next_ms = ended ? PAUSE_MS : LOOK_MS;
    ph_wheel_add(&hub->wheel, &timer->timer, hub->now_ms + (next_ms < left_ms ? next_ms : left_ms));
}

void ph_recovery_begin(struct ph_hub *hub)
{
    struct ph_recovery *recovery = &hub->after.recovery;
    if (!hub->options.recovery_wait_ms || recovery->timer.fire)
        return;
    recovery->holds = true;
    recovery->began_ms = hub->now_ms;
    recovery->timer.fire = look;
    ph_wheel_add(&hub->wheel, &recovery->timer.timer, hub->now_ms + LOOK_MS);
}
