/* Runs a hub: its actor and most of its ports (host_exec.c has the exec port).
 * host.h shows the way of an event. */
#include "engine/node/host.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/base/supply.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/directory.h"
#include "engine/cluster/pace.h"
#include "engine/node/host_exec.h"
#include "engine/node/host_status.h"
#include "engine/node/jobs.h"
#include "engine/node/load.h"
#include "engine/node/machine.h"
#include "engine/node/node.h"

enum {
    ENTRIES_PER_EVENT = 4, /* so many entries of a frame count as one event of a run */
    LIGHT_PER_STEP = 32,
    LIGHT_PAYLOAD_MAX = 256,   /* bytes; a longer one may take long to escape or send */
    LONG_STEP_NS = 100 * 1000, /* the processor time of a step is measured from this duration on */
};

/* ---- Ports --------------------------------------------------------------------------------- */

/* Long work: an actor of its own on the user lane, so that it does not delay any hub. */
struct bulk {
    struct ph_actor actor;
    struct ph_host *host;
    void (*work)(struct ph_event *answer);
    struct ph_event *answer; /* for the hub, afterwards; may be NULL */
};

static bool run_bulk(struct ph_actor *actor)
{
    struct bulk *bulk = ph_container_of(actor, struct bulk, actor);
    bulk->work(bulk->answer);
    ph_sched_kill(bulk->host->node->sched, actor);
    return false;
}

static void finish_bulk(struct ph_actor *actor)
{
    struct bulk *bulk = ph_container_of(actor, struct bulk, actor);
    if (bulk->answer)
        ph_host_post_system(bulk->host, bulk->answer);
    ph_host_put(bulk->host);
    ph_free(bulk);
}

static const struct ph_actor_class bulk_class = {
    .lane = PH_LANE_USER,
    .run = run_bulk,
    .dead = finish_bulk,
};

static void begin_bulk(struct ph_host *host, void (*work)(struct ph_event *),
                       struct ph_event *answer)
{
    struct bulk *bulk = ph_alloc(sizeof *bulk);
    ph_actor_init(&bulk->actor, &bulk_class);
    bulk->host = host;
    bulk->work = work;
    bulk->answer = answer;
    ph_host_get(host);
    ph_sched_wake(host->node->sched, &bulk->actor);
}

static void refill_supply(struct ph_event *answer)
{
    (void)answer;
    ph_supply_refill();
}

static void synchronize(struct ph_event *answer)
{
    (void)answer;
    ph_rcu_synchronize();
}

static void read_load(struct ph_event *answer)
{
    ph_load_measure("/proc", &answer->load);
}

static void await_grace(void *context)
{
    begin_bulk(context, synchronize, ph_event_create(PH_EVENT_WORK_DONE));
}

static void measure(void *context)
{
    begin_bulk(context, read_load, ph_event_create(PH_EVENT_LOAD));
}

static const struct ph_work_port work_port = {
    .await_grace = await_grace,
    .measure = measure,
};

static void journal_call(void *context, enum ph_journal_verb verb, struct ph_journal_mark mark,
                         struct ph_text *record)
{
    struct ph_host *host = context;
    ph_journal_call(host->journal, verb, mark, record);
}

static const struct ph_journal_port journal_port = {
    .call = journal_call,
};

/* Of a child that goes on elsewhere: it has moved away, or could not start after its move here. */
static void keep_output(struct ph_host *host, const struct ph_record *record)
{
    bool failed = strcmp(record->type, "start_failed") == 0;
    if (!failed && strcmp(record->type, "child_left") != 0)
        return;
    const struct ph_child *child =
        ph_registry_find_rcu(host->hub.registry, record->id, strlen(record->id));
    if (child && (!failed || host->hub.watch->arrives(child)))
        ph_left_logs_keep(&host->left_logs, child);
}

static void trace_record(void *context, const struct ph_record *record)
{
    struct ph_host *host = context;
    ph_activity_count(host->activity, record, host->hub.snapshot.restarts,
                      host->hub.gate.level > 0);
    if (host->hub.child_host.has_processes)
        keep_output(host, record);
    if (host->node->trace)
        host->node->trace(host->node->trace_arg, &host->hub, record);
}

static const struct ph_trace_port trace_port = {
    .record = trace_record,
};

/* ---- The actor ----------------------------------------------------------------------------- */

/* Measures the steps of a run, by the clock and by the thread's processor time. Reading the
 * processor time is a system call. So it is read after long steps, and the clock is used for short
 * ones. A run leaves a reading to the next one, since nobody waits for its end. */
struct step_clock {
    uint64_t now_ns;
    uint64_t cpu_ns;   /* processor time when it was last read; 0: unknown */
    uint64_t since_ns; /* duration of the steps since then, by the clock */
    uint64_t touched;  /* directory entries handled before the step */
    bool needed;       /* a step of this run may have been long */
};

static uint64_t entries_touched(const struct ph_host *host)
{
    return host->hub.directory ? ph_directory_touched(host->hub.directory) : 0;
}

static void begin_step(const struct ph_host *host, struct step_clock *clock, bool may_be_long)
{
    if (may_be_long && !clock->cpu_ns)
        clock->cpu_ns = ph_thread_cpu_ns();
    clock->needed |= may_be_long;
    clock->touched = entries_touched(host);
}

/* The processor time of the last step, as far as it is known. */
static uint64_t step_cpu_ns(struct step_clock *clock, uint64_t ns)
{
    if (ns < LONG_STEP_NS) {
        clock->since_ns += ns;
        return ns;
    }
    uint64_t before_ns = clock->cpu_ns + clock->since_ns;
    clock->cpu_ns = ph_thread_cpu_ns();
    clock->since_ns = 0;
    uint64_t used_ns = clock->cpu_ns > before_ns ? clock->cpu_ns - before_ns : 0;
    return used_ns < ns ? used_ns : ns; /* it includes what the thread did between two runs */
}

static void end_step(struct ph_host *host, struct step_clock *clock, enum ph_event_type type,
                     bool may_be_long)
{
    uint64_t after_ns = ph_now_ns(), ns = after_ns - clock->now_ns;
    clock->now_ns = after_ns;
    ph_stats_step(host->stats, ph_sched_worker(), type, ns);
    if (ns >= PH_SLOW_STEP_MS * UINT64_C(1000000))
        ph_pace_note_slow_step(&host->hub, after_ns / 1000000);
    uint64_t cpu_ns = clock->cpu_ns ? step_cpu_ns(clock, ns) : 0;
    if (may_be_long)
        ph_stats_cpu(host->stats, ph_sched_worker(), type, cpu_ns);
    if (host->hub.directory)
        ph_stats_entries(host->stats, ph_sched_worker(), type,
                         ph_directory_touched(host->hub.directory) - clock->touched);
}

static bool shares_step(const struct ph_event *event)
{
    return event && ph_event_is_light(event) &&
           (!event->dispatch.payload ||
            strnlen(event->dispatch.payload, LIGHT_PAYLOAD_MAX) < LIGHT_PAYLOAD_MAX);
}

/* Light events that follow each other are one step, because measuring a step costs more than one of
 * them. Returns their number. */
static unsigned submit_light(struct ph_host *host, struct step_clock *clock)
{
    unsigned count = 0;
    uint64_t now_ms = clock->now_ns / 1000000;
    begin_step(host, clock, false);
    do
        ph_hub_submit(&host->hub, ph_host_next_event(host), now_ms);
    while (++count < LIGHT_PER_STEP && shares_step(ph_host_peek_event(host)));
    end_step(host, clock, PH_EVENT_DISPATCH, false);
    ph_stats_more(host->stats, ph_sched_worker(), PH_EVENT_DISPATCH, count - 1);
    return count;
}

/* The reports for a slice of a job count as much as that slice. */
static unsigned weight_of_replies(uint64_t children)
{
    return (unsigned)(children * PH_JOB_SLICE / PH_JOB_STEP);
}

/* Returns for how many events of a run it counts. */
static unsigned timed_submit(struct ph_host *host, struct ph_event *event, struct step_clock *clock)
{
    enum ph_event_type type = event->type;
    unsigned weight = 1 + weight_of_replies(type == PH_EVENT_REPORTS ? event->reports.count : 0);
    unsigned orders = host->batch.orders;
    begin_step(host, clock, true);
    ph_hub_submit(&host->hub, event, clock->now_ns / 1000000);
    end_step(host, clock, type, true);
    if (type != PH_EVENT_FRAME)
        return weight;
    host->peers_orders += host->batch.orders - orders;
    return weight + (unsigned)(entries_touched(host) - clock->touched) / ENTRIES_PER_EVENT;
}

static void timed_work(struct ph_host *host, struct step_clock *clock)
{
    bool job = ph_hub_jobs_runnable(&host->hub) || ph_cluster_has_work(&host->hub);
    begin_step(host, clock, true);
    ph_hub_work(&host->hub, clock->now_ns / 1000000);
    end_step(host, clock, job ? PH_EVENT_JOB : PH_EVENT_TICK, true);
}

/* Does a time limit run that begins again after a stall? See ph_hub_allows_for_stall. A hub of
 * module children has none to kill, and the order of its runs must not depend on the clock. */
static bool has_limits(const struct ph_hub *hub)
{
    bool stops = hub->snapshot.by_state[PH_STATE_STOPPING] > hub->hanging;
    return (stops && hub->child_host.has_processes) || hub->hooks.busy;
}

/* Sets the alarm to the hub's next deadline. One that is not needed any more is left, and only
 * wakes the actor once for nothing. Only an alarm that is late shows a stall, so there are some
 * more while one would matter. Moves need none: their nodes have heartbeats. */
static void set_alarm(struct ph_host *host, uint64_t now_ms)
{
    uint64_t deadline = ph_hub_next_deadline(&host->hub);
    uint64_t pulse_ms = (now_ms / PH_STALL_MS + 1) * PH_STALL_MS;
    if (deadline > pulse_ms && has_limits(&host->hub))
        deadline = pulse_ms;
    if (host->held.count && deadline > host->hub.now_ms + PH_LINGER_MS)
        deadline = host->hub.now_ms + PH_LINGER_MS;
    if (deadline == host->alarm_ms)
        return;
    host->alarm_ms = deadline;
    if (deadline != PH_NEVER)
        ph_timers_set(host->node->timers, &host->alarm, deadline);
}

static void alarm_fired(struct ph_timers_alarm *alarm)
{
    struct ph_host *host = ph_container_of(alarm, struct ph_host, alarm);
    ph_sched_wake(host->node->sched, &host->actor);
}

/* The hub has handled its journal. Threads that wait for it find a complete snapshot. */
static void end_reading(struct ph_host *host)
{
    /* Release: pairs with the acquire in ph_host_await_journal. */
    atomic_store_explicit(&host->reading, false, memory_order_release);
    atomic_fetch_sub_explicit(&host->node->reading, 1, memory_order_release);
    ph_waitlist_wake(&host->changes);
}

static bool is_reading(const struct ph_host *host)
{
    return atomic_load_explicit(&((struct ph_host *)(uintptr_t)host)->reading,
                                memory_order_acquire);
}

int ph_host_await_journal(struct ph_host *host, struct ph_waiter *waiter)
{
    struct ph_wait_entry entry;
    int rc = 0;
    ph_waitlist_join(&host->changes, &entry, waiter);
    while (is_reading(host) && rc == 0)
        rc = ph_waiter_sleep(waiter, UINT64_MAX);
    ph_waitlist_leave(&host->changes, &entry);
    return rc;
}

/* Ends a batch: publishes the snapshot, then completes ops, so that callers find their own changes.
 * Requests that only read, which a console sends all the time, wake nobody who waits for changes.
 *
 * Each thread that is woken may take the processor. So the workers come first, whose reports the
 * hub waits for, and the links last, which wake a chain of others. */
static void end_batch(struct ph_host *host, bool changed, bool report_follows)
{
    ph_host_free_places(host);
    bool news = changed && ph_host_publish(host);
    if (is_reading(host) && !host->hub.cluster->journal.restoring)
        end_reading(host);
    ph_module_batch_flush(&host->hub.child_host);
    ph_sched_flush(host->node->sched);
    ph_hub_end_batch(&host->hub);
    if (news)
        ph_waitlist_wake(&host->changes);
    ph_host_end_frames(host, report_follows);
}

/* The reports and answers that are to come for the children here. */
static uint64_t replies_due(const struct ph_hub *hub)
{
    const uint64_t *counts = hub->snapshot.by_state;
    return counts[PH_STATE_STARTING] + counts[PH_STATE_MOVING] +
           (hub->cluster ? hub->cluster->moves.out : 0);
}

/* Does a part of the hub's own work: deadlines, events that the gate releases, a slice of a job. It
 * counts as much as the replies that it has asked for, so that these keep up with it. */
static unsigned work_once(struct ph_host *host, struct step_clock *clock)
{
    uint64_t before = replies_due(&host->hub);
    timed_work(host, clock);
    uint64_t after = replies_due(&host->hub);
    return after > before + PH_JOB_STEP ? weight_of_replies(after - before) : PH_JOB_SLICE;
}

/* Has this run started a child, or given an order to a module child? A hub that has ended may not
 * run again. */
static bool expects_report(struct ph_host *host, uint64_t starting_before)
{
    bool ordered = host->batch.orders;
    host->batch.orders = 0;
    return !host->hub.stopped &&
           (ordered || host->hub.snapshot.by_state[PH_STATE_STARTING] > starting_before);
}

/* They come before the deadlines, which they may put off. */
static bool read_heartbeats(struct ph_host *host, struct step_clock *clock)
{
    unsigned count = 0;
    for (struct ph_event *event; count < PH_HUB_BATCH && (event = ph_host_next_heartbeat(host));)
        count += timed_submit(host, event, clock);
    return count > 0;
}

/* Returns that time, or the next one that no generation of the node has had. */
static uint64_t use_generation(struct ph_node *node, uint64_t wanted_ms)
{
    uint64_t last_ms = atomic_load(&node->generation_ms), next_ms;
    do
        next_ms = wanted_ms > last_ms ? wanted_ms : last_ms + 1;
    while (!atomic_compare_exchange_weak(&node->generation_ms, &last_ms, next_ms));
    return next_ms;
}

/* A `leave` raises the generation. The next hub of that name must not get the same one. */
static void note_last_generation(const struct ph_host *host)
{
    if (host->hub.cluster)
        (void)use_generation(host->node,
                             ph_incarnation_ms(ph_members_rcu(&host->hub)->list[0].generation));
}

static bool run_host(struct ph_actor *actor)
{
    struct ph_host *host = ph_container_of(actor, struct ph_host, actor);
    struct step_clock clock = {.now_ns = ph_now_ns(), .cpu_ns = host->node->lane_cpu_ns};
    uint64_t began_ms = clock.now_ns / 1000000;
    uint64_t starting = host->hub.snapshot.by_state[PH_STATE_STARTING];
    host->hub.wall_offset_ms = ph_wall_of(0);
    host->peers_orders = 0;
    if (began_ms >= ph_deadline(host->alarm_ms, PH_STALL_MS))
        host->hub.woke_ms = began_ms;
    bool changed = read_heartbeats(host, &clock);
    unsigned done = changed;
    while (ph_hub_has_work(&host->hub, clock.now_ns / 1000000) && done < PH_HUB_BATCH) {
        done += work_once(host, &clock);
        changed = true;
    }
    /* Jobs and new events take turns. Events that the gate releases are older, and come before new
     * ones. */
    struct ph_event *event;
    while (done < 2 * PH_HUB_BATCH) {
        if (ph_gate_releasing(&host->hub.gate)) {
            done += work_once(host, &clock);
        } else if (shares_step(ph_host_peek_event(host))) {
            done += submit_light(host, &clock);
            changed = true;
        } else if ((event = ph_host_next_event(host))) {
            changed |= !ph_event_only_reads(event);
            done += timed_submit(host, event, &clock);
        } else if (done < PH_HUB_BATCH && ph_hub_has_work(&host->hub, clock.now_ns / 1000000)) {
            /* What follows from the events shares their snapshot and their packet. */
            done += work_once(host, &clock);
            changed = true;
        } else {
            break;
        }
    }
    if (host->hub.stopped && !atomic_exchange_explicit(&host->gone, true, memory_order_relaxed)) {
        ph_host_close_looks(host);
        note_last_generation(host);
        host->ended(host); /* before the stop is answered, so that the name is free then */
        changed = true;
    }
    if (done || host->held.count)
        end_batch(host, changed, expects_report(host, starting));
    if (!host->hub.stopped && ph_supply_claim_refill())
        begin_bulk(host, refill_supply, NULL);
    /* A stall within a step makes no alarm late, since the next one is set after it. */
    if (clock.now_ns / 1000000 >= began_ms + PH_STALL_MS)
        host->hub.woke_ms = clock.now_ns / 1000000;
    /* An alarm that has fired is not set any more, so the same deadline must be set again. */
    if (host->alarm_ms <= clock.now_ns / 1000000)
        host->alarm_ms = PH_NEVER;
    set_alarm(host, clock.now_ns / 1000000);
    /* A hub that has ended may be freed on this thread, which is not the work of the next one. */
    host->node->lane_cpu_ns = clock.needed && !host->hub.stopped ? ph_thread_cpu_ns() : 0;
    return ph_host_end_run(host, clock.now_ns / 1000000) ||
           ph_hub_has_work(&host->hub, clock.now_ns / 1000000);
}

static void drop_events(struct ph_host *host)
{
    host->peers_orders = 0;
    for (struct ph_event *event; (event = ph_host_next_event(host));)
        ph_event_destroy(event);
    for (struct ph_event *event; (event = ph_host_next_heartbeat(host));)
        ph_event_destroy(event);
}

static void destroy(struct ph_actor *actor)
{
    struct ph_host *host = ph_container_of(actor, struct ph_host, actor);
    ph_timers_cancel(host->node->timers, &host->alarm);
    ph_host_close_looks(host);
    /* Before the queue is emptied: the journal may still post answers. */
    ph_journal_close(host->journal);
    if (is_reading(host)) /* the journal could not be read */
        end_reading(host);
    drop_events(host);
    ph_hub_fini(&host->hub);
    ph_registry_destroy(host->hub.registry);
    drop_events(host); /* the answers to calls of other nodes that have just failed */
    ph_directory_destroy(host->directory);
    ph_host_free_snapshots(host);
    ph_history_destroy(host->hub.history);
    ph_stats_destroy(host->stats);
    ph_activity_destroy(host->activity);
    ph_usage_destroy(host->usage);
    ph_results_destroy(host->results);
    ph_left_logs_fini(&host->left_logs);
    ph_waitlist_fini(&host->changes);
    ph_host_lease(host, UINT64_MAX); /* another hub will get the lease's number */
    host->freed(host);
    ph_free(host);
}

static const struct ph_actor_class host_class = {
    .lane = PH_LANE_SYSTEM,
    .run = run_host,
    .dead = destroy,
};

/* ---- Life ---------------------------------------------------------------------------------- */

/* The generation of a new hub is the time of day by the node's clock, since it also tells the age
 * of the hub. But it is higher than that of all earlier hubs of the node. */
static uint64_t generation_of(struct ph_node *node)
{
    uint64_t now_ms = ph_incarnation_ms(node->incarnation) + ph_now_ms() - node->started_ms;
    return ph_incarnation_at(node->incarnation, use_generation(node, now_ms));
}

static const struct ph_kind *kind_of(const struct ph_spec *spec)
{
    return spec->module ? &ph_kind_module : &ph_kind_process;
}

static void post(struct ph_hub *hub, struct ph_event *event)
{
    ph_host_post_system(ph_host_of(hub), event);
}

/* Until when a new hub waits for other nodes, before it starts children that may run there. A hub
 * that is created long after the node's start gets answers from its peers at once, so a heartbeat
 * is enough. A node that is refused for its name may be let in soon (ph_cluster_meet_later). */
static uint64_t meets_until_ms(struct ph_node *node)
{
    pthread_mutex_lock(&node->lock);
    bool has_peers = node->peers != NULL;
    pthread_mutex_unlock(&node->lock);
    uint64_t now_ms = ph_now_ms();
    uint64_t until_ms = node->started_ms + PH_JOURNAL_AWAIT * node->dead_after_ms;
    uint64_t refused_ms = atomic_load_explicit(&node->refused_ms, memory_order_relaxed);
    if (refused_ms && !has_peers && until_ms < refused_ms + PH_NAME_TAKEN_MS)
        until_ms = refused_ms + PH_NAME_TAKEN_MS;
    if (!node->links.expects || until_ms < now_ms)
        until_ms = 0;
    return !until_ms && has_peers ? now_ms + node->heartbeat_ms : until_ms;
}

static struct ph_cluster_setup cluster_setup(const struct ph_host *host)
{
    const struct ph_node *node = host->node;
    return (struct ph_cluster_setup){
        .node = node->name,
        .endpoint = node->listen,
        .generation = host->generation,
        .heartbeat_ms = node->heartbeat_ms,
        .dead_after_ms = node->dead_after_ms,
        .lease_ms = node->lease_ms,
        .seeds = node->links.seeds,
        .journal = node->state != NULL,
    };
}

void ph_host_link(struct ph_host *host)
{
    struct ph_event *event = ph_event_create(PH_EVENT_LINKED);
    struct ph_cluster_setup *setup = event->linked = ph_alloc(sizeof *setup);
    *setup = cluster_setup(host);
    if (!host->directory) {
        host->directory = ph_directory_create(host->hub.registry);
        setup->began_ms = host->began_ms;
        setup->directory = host->directory;
    }
    ph_host_post_system(host, event);
}

void ph_host_create(struct ph_node *node, const char *name, const struct ph_hub_options *options,
                    uint64_t seed, struct ph_host **result)
{
    struct ph_host *host = ph_alloc_lines(sizeof *host);
    host->activity = ph_activity_create();
    host->usage = ph_usage_create();
    host->results = ph_results_create();
    struct ph_prng prng;
    ph_prng_init(&prng, seed);
    bool spans = node->links.port || node->state;
    struct ph_registry *registry = ph_registry_create(ph_prng_next(&prng));
    host->node = node;
    host->generation = generation_of(node);
    host->began_ms = ph_now_ms();
    host->directory = spans ? ph_directory_create(registry) : NULL;
    struct ph_cluster_setup cluster = cluster_setup(host);
    cluster.meets_until_ms = meets_until_ms(node);
    cluster.expects = node->links.expects;
    const struct ph_hub_setup setup = {
        .name = name,
        .options = *options,
        .ports =
            {
                .exec = &ph_host_exec_port,
                .work = &work_port,
                .link = &ph_host_link_port,
                .journal = &journal_port,
                .trace = &trace_port,
                .context = host,
            },
        .node_name = node->name,
        .traits = &node->traits,
        .strategies = node->strategies,
        .registry = registry,
        .directory = host->directory,
        .cluster = spans ? &cluster : NULL,
        .clock = ph_incarnation_ms(host->generation),
        .kind_of = kind_of,
        .post = post,
        .history = ph_history_create(),
        .seed = ph_prng_next(&prng),
        .now_ms = host->began_ms,
        .restart_queue = &node->restart_queue,
    };
    ph_hub_init(&host->hub, &setup);
    ph_orders_await_join(&host->hub,
                         atomic_load_explicit(&node->joins_until_ms, memory_order_relaxed));
    host->hub.child_host.sched = node->sched;
    host->hub.child_host.timers = node->timers;
    host->hub.child_host.modules = node->modules;
    host->hub.child_host.monitor = node->monitor;
    host->hub.child_host.report = ph_host_report;
    host->hub.child_host.send = ph_host_send;
    host->hub.child_host.find_rcu = ph_host_find_rcu;
    host->hub.child_host.batch = &host->batch;
    host->batch.report = ph_host_report_many;
    host->hub.utc_offset = ph_utc_offset;
    ph_actor_init(&host->actor, &host_class);
    ph_queue_init(&host->queue);
    ph_queue_init(&host->taken);
    ph_queue_init(&host->put_off);
    ph_queue_init(&host->heartbeats);
    atomic_init(&host->refs, 1);
    host->alarm.fire = alarm_fired;
    host->alarm_ms = PH_NEVER;
    ph_waitlist_init(&host->changes);
    host->stats = ph_stats_create();
    ph_host_publish(host);
    *result = host;
}

int ph_hub_inspect(struct ph_hub *hub, ph_inspect_fn fn, struct ph_op **op)
{
    struct ph_event *event = ph_event_create(PH_EVENT_INSPECT);
    event->inspect = fn;
    event->op = ph_op_create();
    *op = event->op;
    return ph_host_post(ph_host_of(hub), event);
}

static void inspect_nothing(const struct ph_hub *hub, struct ph_text *out)
{
    (void)hub, (void)out;
}

struct ph_op *ph_hub_ping(struct ph_hub *hub)
{
    struct ph_event *event = ph_event_create(PH_EVENT_INSPECT);
    struct ph_op *op = event->op = ph_op_create();
    event->inspect = inspect_nothing;
    ph_host_post_system(ph_host_of(hub), event); /* a hub with a full queue is busy, not dead */
    return op;
}

int ph_hub_judge(struct ph_hub *hub, struct ph_ids *ids, struct ph_spec *line,
                 const struct ph_start_options *options, struct ph_op **op)
{
    struct ph_event *event = ph_event_create(PH_EVENT_JUDGE);
    event->start.ids = *ids;
    *ids = (struct ph_ids){0};
    event->start.spec = ph_spec_get(line);
    event->start.options = *options;
    event->op = ph_op_create();
    *op = event->op;
    return ph_host_post(ph_host_of(hub), event);
}

static void post_ids(struct ph_hub *hub, enum ph_event_type type, struct ph_ids *ids)
{
    struct ph_event *event = ph_event_create(type);
    event->start.ids = *ids;
    *ids = (struct ph_ids){0};
    ph_host_post_system(ph_host_of(hub), event);
}

void ph_hub_outdate(struct ph_hub *hub, struct ph_ids *ids)
{
    post_ids(hub, PH_EVENT_OUTDATED, ids);
}

void ph_hub_release_outdated(struct ph_hub *hub, struct ph_ids *ids)
{
    post_ids(hub, PH_EVENT_RELEASED, ids);
}

void ph_hub_note(struct ph_hub *hub, const char *type, const char *text)
{
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_NOTE);
    event->note.id = ph_copy_text("", 0);
    event->note.type = ph_copy_text(type, strlen(type));
    event->note.text = ph_copy_text(text, strlen(text));
    ph_host_post_system(ph_host_of(hub), event);
}
