/* The list of remembered children, oldest first. They are removed from the registry when they leave
 * it. Those of a configuration are only in the registry. */
#include "engine/hub/past.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/base/tsan.h"
#include "engine/hub/hub.h"
#include "engine/hub/supervisor.h"
#include "engine/spec/spec.h"

enum { FETCHED_AHEAD = 32, TRIMMED_PER_STEP = 1024 };

/* ---- Unread messages ------------------------------------------------------------------------- */

static void refuse_messages(struct ph_child *child)
{
    struct ph_queue unread;
    struct ph_queue_node *node;
    ph_queue_init(&unread);
    ph_child_kind(child)->forward(child, &unread);
    while (ph_queue_pop(&unread, &node) == PH_QUEUE_OK)
        ph_message_box_destroy(ph_container_of(node, struct ph_message_box, link), PH_EGONE,
                               "the child was stopped before it read the message");
}

/* Children that share a grace period. */
struct ph_past_ended {
    struct rcu_head head;
    unsigned count;
    struct ph_child *children[PH_ORDER_BATCH];
};

static void refuse_late(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct ph_past_ended *ended = ph_container_of(head, struct ph_past_ended, head);
    PH_TSAN_ACQUIRE(head);
    for (unsigned i = 0; i < ended->count; i++)
        refuse_messages(ended->children[i]);
    ph_free(ended);
    ph_rcu_callback_end();
}

void ph_past_end_step(struct ph_past *past)
{
    ph_rcu_call(&past->ended->head, refuse_late);
    past->ended = NULL;
}

/* Refuses all messages, then once more after a grace period, because a sender that found the child
 * before it ended may still add one until then. The child still exists at that time: it is freed
 * by a later callback. */
static void refuse_all(struct ph_past *past, struct ph_child *child)
{
    refuse_messages(child);
    if (!past->ended) {
        past->ended = ph_alloc_raw(sizeof *past->ended);
        past->ended->count = 0;
    }
    past->ended->children[past->ended->count++] = child;
    if (past->ended->count == PH_COUNT_OF(past->ended->children))
        ph_past_end_step(past);
}

/* ---- The list -------------------------------------------------------------------------------- */

/* Only removes the child from the list, if it is there. Finding out whether one in the middle is on
 * the disk would take a walk, and it does no harm to drop an id that is not. */
static void unlist(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_past *past = &hub->past;
    struct ph_child *older = ph_deref(child->remembered.older), *newer = ph_past_newer(child);
    bool may_be_saved = past->saves && past->unsaved != past->first && past->unsaved != child;
    if (!older && past->first != child)
        return;
    if (older)
        older->remembered.newer = child->remembered.newer;
    else
        past->first = newer;
    if (newer)
        newer->remembered.older = child->remembered.older;
    else
        past->last = older;
    child->remembered = (struct ph_ref_links){0};
    past->count--;
    if (past->unsaved == child)
        past->unsaved = newer;
    if (may_be_saved && ph_ids_add(&past->dropped, child->id, child->id_length) == 0)
        hub->watch->remembers(hub);
}

void ph_past_drop(struct ph_hub *hub, struct ph_child *child)
{
    unlist(hub, child);
    ph_registry_retract(hub->registry, child);
}

/* In a mass stop each child displaces one whose place in the registry has left the cache. */
static void prefetch_oldest(struct ph_hub *hub)
{
    struct ph_ahead ahead;
    const struct ph_child *child = hub->past.first;
    for (ahead.count = 0; child && ahead.count < FETCHED_AHEAD; child = ph_past_newer(child)) {
        ahead.ids[ahead.count] = child->id;
        ahead.lengths[ahead.count++] = child->id_length;
    }
    ph_registry_prefetch(hub->registry, &ahead);
}

void ph_past_trim(struct ph_hub *hub, uint64_t most)
{
    struct ph_past *past = &hub->past;
    for (; most && past->count > hub->options.remember; most--) {
        if (past->displaced++ % FETCHED_AHEAD == 0)
            prefetch_oldest(hub);
        ph_past_drop(hub, past->first);
    }
}

static void trim_more(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    (void)timer;
    ph_past_review(hub);
}

void ph_past_review(struct ph_hub *hub)
{
    struct ph_past *past = &hub->past;
    if (past->restores || hub->stopped)
        return;
    ph_past_trim(hub, ph_hub_slice(hub, TRIMMED_PER_STEP));
    past->trimming.fire = trim_more;
    if (past->count > hub->options.remember)
        ph_wheel_add(&hub->wheel, &past->trimming.timer, hub->now_ms + 1);
}

/* The oldest one makes room for the child. */
static void list(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_past *past = &hub->past;
    child->remembered.older = ph_ref_of(past->last);
    if (past->last)
        past->last->remembered.newer = ph_ref_of(child);
    else
        past->first = child;
    past->last = child;
    past->count++;
    if (past->saves) {
        past->unsaved = past->unsaved ? past->unsaved : child;
        hub->watch->remembers(hub);
    }
    if (!past->restores)
        ph_past_trim(hub, 1);
}

enum ph_child_past ph_past_after_stop(const struct ph_spec *spec, enum ph_state state)
{
    bool stranded = state == PH_STATE_FAILED && spec->restart == PH_RESTART_TEMPORARY;
    return stranded ? PH_CHILD_DONE : PH_CHILD_STOPPED;
}

void ph_past_keep(struct ph_hub *hub, struct ph_child *child, enum ph_child_past state)
{
    atomic_store_explicit(&child->since_ms, hub->now_ms, memory_order_relaxed);
    atomic_store_explicit(&child->state, (uint8_t)state, memory_order_relaxed);
    refuse_all(&hub->past, child);
    child->remembered = (struct ph_ref_links){0};
    if (!ph_spec_asked(ph_child_spec_rcu(child))->configured)
        list(hub, child);
}

void ph_past_update(struct ph_hub *hub, struct ph_child *child, struct ph_spec *spec)
{
    if (spec->configured)
        unlist(hub, child);
    ph_child_replace_spec(child, spec);
}

void ph_past_add(struct ph_hub *hub, enum ph_child_past state, const char *id, size_t length,
                 struct ph_spec *spec, struct ph_exit *exit)
{
    if (ph_past_find(hub, id, length) || ph_registry_find_rcu(hub->registry, id, length)) {
        ph_free(exit);
        return;
    }
    struct ph_child *child =
        ph_child_create(&hub->child_host, hub->kind_of(spec), id, length, spec);
    /* Before it is published, so that nobody takes it for one that runs. */
    atomic_store_explicit(&child->state, (uint8_t)state, memory_order_relaxed);
    ph_child_set_exit(child, exit);
    int rc = ph_registry_publish(hub->registry, child);
    ph_assert(rc == 0); /* the id was looked up, and nobody else writes */
    ph_past_keep(hub, child, state);
}

void ph_past_fini(struct ph_past *past)
{
    ph_ids_fini(&past->dropped);
}

struct ph_child *ph_past_find(const struct ph_hub *hub, const char *id, size_t length)
{
    ph_rcu_enter();
    struct ph_child *child = ph_registry_find_past_rcu(hub->registry, id, length);
    ph_rcu_exit();
    return child; /* valid after the read section, because only this actor removes it */
}

bool ph_past_forget(struct ph_hub *hub, const char *id, size_t length)
{
    struct ph_child *child = ph_past_find(hub, id, length);
    if (child)
        ph_past_drop(hub, child);
    return child != NULL;
}
