/*
 * A batch is an actor that runs once. Its worker and the watchdog share one word, `progress`: the
 * number of the child whose turn it is. By adding TAKEN to it, the watchdog takes all children
 * before and after that one.
 */
#include "engine/child/module_batch.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/module_child.h"
#include "engine/spec/spec.h"

enum { TAKEN = 1 << 30, FETCH_AHEAD = 4 };

struct batch {
    struct ph_actor actor;
    struct ph_sched *sched; /* the hub may have ended by the time that the actors are released */
    atomic_uint progress;
    unsigned count;
    struct seat {
        struct ph_module_child *self;
        struct ph_plain_report report; /* without a child: none */
        bool more;                     /* messages or timers wait */
    } seats[];
};

static const struct ph_actor_class batch_class;

static void launch(struct ph_sched *sched, struct ph_module_child *const *children, unsigned count)
{
    if (count == 1)
        ph_sched_release(sched, &children[0]->actor, true);
    if (count <= 1)
        return;
    struct batch *batch = ph_alloc(sizeof *batch + count * sizeof *batch->seats);
    ph_actor_init(&batch->actor, &batch_class);
    batch->sched = sched;
    batch->count = count;
    for (unsigned i = 0; i < count; i++)
        batch->seats[i].self = children[i];
    ph_sched_wake(sched, &batch->actor);
}

/* Reports for children that have had their turn, then releases their actors. */
static void hand_in(struct batch *batch, unsigned first, unsigned end)
{
    struct ph_plain_reports reports = {.list = ph_alloc_raw((end - first) * sizeof *reports.list)};
    for (unsigned i = first; i < end; i++)
        if (batch->seats[i].report.child)
            reports.list[reports.count++] = batch->seats[i].report;
    if (reports.count) {
        struct ph_child_host *host = reports.list[0].child->host;
        host->batch->report(host, &reports);
    } else {
        ph_free(reports.list);
    }
    for (unsigned i = first; i < end; i++)
        ph_sched_release(batch->sched, &batch->seats[i].self->actor, batch->seats[i].more);
}

/* In two halves, so that children that take long spread over all workers. */
static void pass_on(struct batch *batch, unsigned first)
{
    struct ph_module_child *rest[PH_ORDER_BATCH];
    unsigned count = 0;
    for (unsigned i = first; i < batch->count; i++)
        rest[count++] = batch->seats[i].self;
    if (!count)
        return;
    launch(batch->sched, rest, count / 2);
    launch(batch->sched, rest + count / 2, count - count / 2);
}

/* Returns false if the watchdog has taken the next child. */
static bool advance(struct batch *batch, unsigned from)
{
    /* Release: the watchdog that takes a child sees what was done for it. */
    return atomic_compare_exchange_strong_explicit(&batch->progress, &from, from + 1,
                                                   memory_order_release, memory_order_relaxed);
}

/* The hub's processor has just written to the child. */
static void fetch(const struct ph_module_child *self)
{
    for (int line = -2; line <= 1; line++)
        ph_prefetch_to_write((const char *)self + (ptrdiff_t)line * PH_CACHE_LINE);
}

static bool run(struct ph_actor *actor)
{
    struct batch *batch = ph_container_of(actor, struct batch, actor);
    struct ph_module_turn turn = {0};
    size_t bytes = 0;
    for (unsigned i = 0;; i++) {
        struct seat *seat = &batch->seats[i];
        if (i + FETCH_AHEAD < batch->count)
            fetch(seat[FETCH_AHEAD].self);
        turn.report = &seat->report;
        seat->more = ph_module_obey(seat->self, &turn);
        bytes += seat->report.state.length;
        if (i + 1 == batch->count || bytes >= PH_ORDER_BATCH_BYTES || !advance(batch, i))
            break;
    }
    ph_spec_put(turn.spec);
    ph_sched_kill(batch->sched, actor);
    return false;
}

/* After the run, so that the watchdog does not look at the batch any more. */
static void finish(struct ph_actor *actor)
{
    struct batch *batch = ph_container_of(actor, struct batch, actor);
    unsigned progress = atomic_load_explicit(&batch->progress, memory_order_relaxed);
    unsigned last = progress % TAKEN;
    if (progress & TAKEN) {
        hand_in(batch, last, last + 1);
    } else {
        hand_in(batch, 0, last + 1);
        pass_on(batch, last + 1);
    }
    ph_free(batch);
}

static void take_others(struct ph_actor *actor)
{
    struct batch *batch = ph_container_of(actor, struct batch, actor);
    /* Acquire: pairs with advance. */
    unsigned progress = atomic_fetch_or_explicit(&batch->progress, TAKEN, memory_order_acquire);
    if (progress & TAKEN)
        return;
    hand_in(batch, 0, progress);
    pass_on(batch, progress + 1);
}

/* Only one child is left by now. */
static void slow(struct ph_actor *actor, uint64_t ms)
{
    struct batch *batch = ph_container_of(actor, struct batch, actor);
    unsigned progress = atomic_load_explicit(&batch->progress, memory_order_relaxed);
    ph_module_actor_class.slow(&batch->seats[progress % TAKEN].self->actor, ms);
}

static const struct ph_actor_class batch_class = {
    .lane = PH_LANE_USER,
    .run = run,
    .dead = finish,
    .lingers = take_others,
    .slow = slow,
};

void ph_module_batch_flush(struct ph_child_host *host)
{
    launch(host->sched, host->batch->children, host->batch->count);
    host->batch->count = 0;
}

void ph_module_batch_add(struct ph_module_child *self)
{
    struct ph_child_host *host = ph_module_child_of(self)->host;
    struct ph_open_batch *open = host->batch;
    if (open)
        open->orders++;
    if (!open || !ph_sched_claim(host->sched, &self->actor)) {
        ph_module_wake(self);
        return;
    }
    open->children[open->count++] = self;
    if (open->count == PH_ORDER_BATCH)
        ph_module_batch_flush(host);
}
