/* Keeps ended instances until nobody can send to them any more. See parting.h. */
#include "engine/cluster/parting.h"

#include "engine/cluster/inside.h"

/* With more moves under way than these, early grace periods would lower their rate. */
enum { FEW_MOVES = 32 };

static uint64_t ask_grace(struct ph_parting *parting)
{
    parting->asked = parting->begun + 1;
    return parting->asked;
}

uint64_t ph_parting_prepare(struct ph_hub *hub, struct ph_child *child)
{
    if (hub->cluster->moves.out > FEW_MOVES || !ph_route_is_closed(&child->route))
        return 0;
    return ask_grace(&hub->cluster->mail.parting);
}

void ph_parting_begin_grace(struct ph_hub *hub)
{
    struct ph_parting *parting = &hub->cluster->mail.parting;
    if (parting->asked <= parting->begun || parting->ended < parting->begun || parting->present)
        return;
    parting->begun++;
    parting->present = parting->next;
    parting->next = NULL;
    hub->ports.work->await_grace(hub->ports.context);
}

void ph_parting_end_grace(struct ph_parting *parting)
{
    parting->ended++;
}

static bool has_unread(struct ph_child *child)
{
    struct ph_child_info info;
    ph_child_kind(child)->inspect(child, &info);
    return info.queue;
}

/* A mailbox with messages takes the longer way, which ends with a look at them. */
void ph_parting_drain(struct ph_hub *hub, struct ph_child *child, uint64_t grace)
{
    if (!grace || hub->cluster->mail.parting.ended < grace)
        return;
    if (!has_unread(child)) /* relaxed: to senders the route is closed already */
        atomic_fetch_or_explicit(&child->route, PH_ROUTE_DRAINED, memory_order_relaxed);
}

void ph_parting_fence(struct ph_hub *hub, bool holds)
{
    struct ph_parting *parting = &hub->cluster->mail.parting;
    parting->hold = holds ? PH_HOLD_WAITS : PH_HOLD_FAILED;
    parting->hold_until_ms = hub->now_ms + hub->cluster->dead_after_ms;
}

void ph_parting_review(struct ph_hub *hub)
{
    struct ph_parting *parting = &hub->cluster->mail.parting;
    if (!ph_parting_holds(parting))
        return;
    if (!hub->fenced)
        parting->hold = PH_HOLD_PASSED;
    else if (hub->now_ms >= parting->hold_until_ms)
        parting->hold = PH_HOLD_FAILED;
    else
        ph_cluster_look_again(hub->cluster, parting->hold_until_ms);
}

static bool fence_refuses(const struct ph_hub *hub)
{
    return hub->fenced && hub->cluster->mail.parting.hold == PH_HOLD_FAILED;
}

/* If the child is still wanted, its unread messages are for its next instance, here or elsewhere.
 * Else they fail. */
bool ph_parting_keep(struct ph_hub *hub, struct ph_entry *entry, struct ph_child *child)
{
    struct ph_parting *parting = &hub->cluster->mail.parting;
    bool moved = ph_child_state(child) == PH_STATE_MOVING;
    if (atomic_load_explicit(&child->route, memory_order_relaxed) & PH_ROUTE_DRAINED)
        return false;
    if (!ph_entry_spec_rcu(entry) || fence_refuses(hub) || (hub->cluster->abandoned && !moved)) {
        ph_mail_refuse_unread(hub, child);
        return false;
    }
    ph_entry_edit_more(entry)->parting++;
    child->next_retracted = parting->next;
    parting->next = child;
    (void)ask_grace(parting);
    return true;
}

static struct ph_child *take_first(struct ph_child **list)
{
    struct ph_child *child = *list;
    *list = child->next_retracted;
    ph_child_prefetch(*list);
    return child;
}

static void part(struct ph_hub *hub, struct ph_child *child, bool refuses)
{
    struct ph_entry *entry = ph_child_entry(child); /* it is not purged before this */
    if (refuses)
        ph_mail_refuse_unread(hub, child);
    else
        ph_mail_collect(hub, entry, child);
    ph_registry_release(hub->registry, child);
    ph_entry_edit_more(entry)->parting--;
    if (ph_entry_spec_rcu(entry))
        ph_mail_look(hub, entry);
    else
        ph_mail_drop(hub, entry, PH_EGONE, PH_MAIL_UNREAD);
}

static void part_or_hold(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_parting *parting = &hub->cluster->mail.parting;
    if (ph_parting_holds(parting) && has_unread(child)) {
        child->next_retracted = parting->held;
        parting->held = child;
    } else {
        part(hub, child, fence_refuses(hub));
    }
}

void ph_parting_work(struct ph_hub *hub)
{
    struct ph_parting *parting = &hub->cluster->mail.parting;
    unsigned left = ph_hub_slice(hub, PH_RECONCILE_SLICE);
    while (left-- && ph_parting_has_work(parting))
        if (ph_parting_is_due(parting))
            part_or_hold(hub, take_first(&parting->present));
        else
            part(hub, take_first(&parting->held), parting->hold == PH_HOLD_FAILED);
}

static void release_all(struct ph_hub *hub, struct ph_child *child)
{
    while (child) {
        struct ph_child *next = child->next_retracted;
        ph_registry_release(hub->registry, child);
        child = next;
    }
}

void ph_parting_fini(struct ph_hub *hub)
{
    release_all(hub, hub->cluster->mail.parting.present);
    release_all(hub, hub->cluster->mail.parting.next);
    release_all(hub, hub->cluster->mail.parting.held);
}
