#include "ipc/api/metrics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "engine/base/fds.h"
#include "engine/cluster/cluster.h"
#include "engine/node/node.h"
#include "ipc/command/node_list.h"
#include "ipc/link/links.h"

/* A name that ends in _total is a counter, MOVE_DURATION a histogram, the others are gauges. */
#define FAMILY_MAP(X)                                                                          \
    X(INFO, "prochub_node_info", "Name and version of the node.")                              \
    X(UPTIME, "prochub_node_uptime_seconds", "Time since the node started.")                   \
    X(HUB_UP, "prochub_hub_up", "Whether the hub answered this scrape.")                       \
    X(WANTED, "prochub_children_wanted", "Children that are wanted in the whole hub.")         \
    X(CHILDREN, "prochub_children", "Children of the whole hub by state.")                     \
    X(LOCAL, "prochub_children_local", "Children on this node.")                               \
    X(MIGRATING, "prochub_children_migrating", "Children that are not yet where they belong.") \
    X(ENTRIES, "prochub_directory_entries", "Wanted and stopped children, and settings.")      \
    X(STARTS, "prochub_starts_total", "Starts of children on this node.")                      \
    X(RESTARTS, "prochub_restarts_total", "Restarts of children on this node.")                \
    X(GAVE_UP, "prochub_given_up_total", "Children that this node has given up.")              \
    X(JOB_RUNS, "prochub_job_runs_total", "Runs of jobs that have ended on this node.")        \
    X(NODES, "prochub_nodes", "Members in the view, with this one.")                           \
    X(SETTLED, "prochub_settled", "Whether nothing starts or moves, and all nodes agree.")     \
    X(PARTITIONED, "prochub_partitioned", "Whether this node lacks a quorum.")                 \
    X(CONFLICTS, "prochub_conflicts", "States in the conflict store.")                         \
    X(TAKEOVERS, "prochub_takeovers_total",                                                    \
      "Children started again after their node was lost, restarted or fenced.")                \
    X(MOVES, "prochub_moves_total", "Children that have moved to or from this node.")          \
    X(MOVE_ABORTS, "prochub_move_aborts_total", "Moves that were called off.")                 \
    X(MOVE_DURATION, "prochub_move_duration_seconds", "Duration of moves from this node.")     \
    X(EVENTS, "prochub_events_total", "Events in the history of the hub.")                     \
    X(STEPS, "prochub_steps_total", "Steps of the hub.")                                       \
    X(STEP_TIME, "prochub_step_seconds_total", "Time that the hub has spent in steps.")        \
    X(QUEUE, "prochub_queue_requests", "Requests in the queue of the hub.")                    \
    X(GATE_LEVEL, "prochub_gate_level", "Priority below which events are held; 0 is open.")    \
    X(GATE_LOCKS, "prochub_gate_locks", "Live locks.")                                         \
    X(GATE_HELD, "prochub_gate_held_events", "Events that wait behind the gate.")              \
    X(GATE_EVENTS, "prochub_gate_events_total", "Events that did not pass the gate at once.")  \
    X(GATE_EXPIRED, "prochub_gate_expired_total", "Locks whose time ran out.")                 \
    X(JOURNAL, "prochub_journal_bytes", "Size of the journal.")                                \
    X(JOURNAL_BEHIND, "prochub_journal_unsaved_changes", "Changes that are not on disk yet.")  \
    X(JOURNAL_FAILED, "prochub_journal_failed", "Whether the journal cannot be written.")      \
    X(COPY_FAILED, "prochub_journal_copy_failed", "Whether the journal cannot be copied.")     \
    X(HOOK_CALLS, "prochub_hook_calls_total", "Calls of a handler.")                           \
    X(HOOK_FAILURES, "prochub_hook_failures_total", "Calls that failed or timed out.")         \
    X(HOOK_DROPPED, "prochub_hook_dropped_total", "Calls that did not fit the queue.")         \
    X(HOOK_WAITING, "prochub_hook_waiting_calls", "Calls that run or wait.")                   \
    X(PEER_UP, "prochub_peer_up", "Whether another member is in the view.")                    \
    X(PEER_RTT, "prochub_peer_round_trip_seconds", "Round trip to another member.")            \
    X(LINKS, "prochub_links", "Nodes with an open session.")                                   \
    X(LINK_BYTES, "prochub_link_bytes_total", "Traffic of all links.")                         \
    X(LINK_QUEUED, "prochub_link_queued_bytes", "Bytes that peers have not acknowledged.")     \
    X(LINK_RESENT, "prochub_link_retransmits_total", "Frames that were sent again.")           \
    X(LINK_REFUSED, "prochub_link_refused_total", "Frames and connections that were refused.") \
    X(CPU, "process_cpu_seconds_total", "Processor time, without that of OS children.")        \
    X(RESIDENT, "process_resident_memory_bytes", "Memory, without that of OS children.")       \
    X(VIRTUAL, "process_virtual_memory_bytes", "Size of the address space.")                   \
    X(FDS_MAX, "process_max_fds", "Limit of open descriptors.")

enum family {
#define FAMILY_ENUM(family, name, help) family,
    FAMILY_MAP(FAMILY_ENUM)
#undef FAMILY_ENUM
        FAMILIES
};

static const struct {
    const char *name, *help;
} families[] = {
#define FAMILY_ROW(family, name, help) [family] = {name, help},
    FAMILY_MAP(FAMILY_ROW)
#undef FAMILY_ROW
};

/* The format wants all samples of a family together, but they are collected hub by hub. */
struct scrape {
    struct ph_text samples[FAMILIES];
    struct ph_links *links;
    struct ph_meta scope; /* the first label of the next samples, if it has a key */
    /* All hubs are asked before one is waited for, so that each has the whole time. */
    struct question {
        char hub[PH_NAME_MAX + 1];
        struct ph_op *op;
        bool posted;
    } questions[PH_HUBS_MAX];
    size_t asked;
};

/* ---- Samples -------------------------------------------------------------------------------- */

static void put_label(struct ph_text *out, const char *before, struct ph_meta label)
{
    ph_text_printf(out, "%s%s=", before, label.key);
    ph_text_json(out, label.value, strlen(label.value)); /* names have no control characters */
}

/* Writes a sample up to its value. */
static struct ph_text *begin(struct scrape *scrape, enum family family, const char *suffix,
                             struct ph_meta label)
{
    struct ph_text *out = &scrape->samples[family];
    ph_text_printf(out, "%s%s", families[family].name, suffix);
    if (scrape->scope.key)
        put_label(out, "{", scrape->scope);
    if (label.key)
        put_label(out, scrape->scope.key ? "," : "{", label);
    ph_text_put(out, scrape->scope.key || label.key ? "} " : " ");
    return out;
}

static const struct ph_meta no_label = {0};

static void end_count(struct ph_text *out, uint64_t count)
{
    ph_text_printf(out, "%llu\n", (unsigned long long)count);
}

/* Without %f, which would write a comma in the locale of some embedders. */
static void end_seconds(struct ph_text *out, uint64_t us)
{
    ph_text_printf(out, "%llu.%06u\n", (unsigned long long)us / 1000000, (unsigned)(us % 1000000));
}

static void put(struct scrape *scrape, enum family family, uint64_t count)
{
    end_count(begin(scrape, family, "", no_label), count);
}

static void put_by(struct scrape *scrape, enum family family, const char *key, const char *value,
                   uint64_t count)
{
    end_count(begin(scrape, family, "", (struct ph_meta){key, value}), count);
}

static void put_histogram(struct scrape *scrape, enum family family,
                          const struct ph_histogram *histogram)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < PH_HISTOGRAM_BUCKETS; i++) {
        unsigned ms = ph_histogram_bound_ms(i);
        char bound[24] = "+Inf";
        if (i < PH_HISTOGRAM_BUCKETS - 1)
            snprintf(bound, sizeof bound, "%u.%03u", ms / 1000, ms % 1000);
        count += histogram->buckets[i];
        end_count(begin(scrape, family, "_bucket", (struct ph_meta){"le", bound}), count);
    }
    end_seconds(begin(scrape, family, "_sum", no_label), histogram->sum_ms * 1000);
    end_count(begin(scrape, family, "_count", no_label), count);
}

/* ---- What only the hub's actor may read ------------------------------------------------------ */

struct inside {
    uint64_t moved_in, moved_out, move_aborts, takeovers, entries, runs_ok, runs_failed;
    struct ph_histogram move_times;
    uint64_t journal_bytes, journal_behind;
    bool journal, journal_failed, copy_failed;
    size_t handler_count;
    struct handler {
        char id[PH_NAME_MAX + 1];
        uint64_t calls, failures, dropped, waiting;
    } handlers[];
};

/* In a step of the hub: the reply is a struct inside. */
static void copy_inside(const struct ph_hub *hub, struct ph_text *reply)
{
    const struct ph_cluster *cluster = hub->cluster;
    struct inside inside = {0};
    if (cluster)
        inside = (struct inside){
            .moved_in = cluster->moves.moved_in,
            .moved_out = cluster->moves.moved_out,
            .move_aborts = cluster->moves.aborts,
            .takeovers = cluster->takeovers,
            .entries = ph_directory_entries(cluster->directory),
            .move_times = cluster->moves.times,
            .journal = cluster->journal.on,
            .journal_bytes = cluster->journal.bytes,
            .journal_behind = cluster->journal.noted - cluster->journal.persisted,
            .journal_failed = cluster->journal.failed,
            .copy_failed = cluster->journal.copy_failed,
        };
    inside.runs_ok = hub->past.runs_ok;
    inside.runs_failed = hub->past.runs_failed;
    ph_text_append(reply, &inside, sizeof inside);
    for (const struct ph_hook_handler *at = hub->hooks.handlers; at; at = at->next) {
        struct handler handler = {"", at->calls, at->failures, at->dropped, at->waiting};
        memcpy(handler.id, at->id, sizeof handler.id);
        ph_text_append(reply, &handler, sizeof handler);
        inside.handler_count++;
    }
    memcpy(reply->data, &inside, sizeof inside);
}

static void put_inside(struct scrape *scrape, const struct inside *inside)
{
    put_by(scrape, JOB_RUNS, "outcome", "ok", inside->runs_ok);
    put_by(scrape, JOB_RUNS, "outcome", "failed", inside->runs_failed);
    put_by(scrape, MOVES, "direction", "in", inside->moved_in);
    put_by(scrape, MOVES, "direction", "out", inside->moved_out);
    put(scrape, MOVE_ABORTS, inside->move_aborts);
    put(scrape, TAKEOVERS, inside->takeovers);
    put(scrape, ENTRIES, inside->entries);
    put_histogram(scrape, MOVE_DURATION, &inside->move_times);
    if (inside->journal) {
        put(scrape, JOURNAL, inside->journal_bytes);
        put(scrape, JOURNAL_BEHIND, inside->journal_behind);
        put(scrape, JOURNAL_FAILED, inside->journal_failed);
        put(scrape, COPY_FAILED, inside->copy_failed);
    }
    for (size_t i = 0; i < inside->handler_count; i++) {
        const struct handler *handler = &inside->handlers[i];
        put_by(scrape, HOOK_CALLS, "handler", handler->id, handler->calls);
        put_by(scrape, HOOK_FAILURES, "handler", handler->id, handler->failures);
        put_by(scrape, HOOK_DROPPED, "handler", handler->id, handler->dropped);
        put_by(scrape, HOOK_WAITING, "handler", handler->id, handler->waiting);
    }
}

static void ask_hub(struct scrape *scrape, struct ph_hub *hub)
{
    struct question *question = &scrape->questions[scrape->asked++];
    snprintf(question->hub, sizeof question->hub, "%s", ph_hub_name(hub));
    question->posted = ph_hub_inspect(hub, copy_inside, &question->op) == 0;
}

static void put_answer(struct scrape *scrape, const struct question *question, uint64_t deadline_ms)
{
    uint64_t now_ms = ph_now_ms(), left_ms = now_ms < deadline_ms ? deadline_ms - now_ms : 0;
    struct ph_op *op = question->op;
    bool up = question->posted && ph_op_wait(op, left_ms, NULL) == 0 && ph_op_result(op)->code == 0;
    scrape->scope = (struct ph_meta){"hub", question->hub};
    put(scrape, HUB_UP, up);
    if (up)
        put_inside(scrape, (const void *)ph_op_result(op)->reply);
    ph_op_put(op);
}

/* ---- What any thread may read ---------------------------------------------------------------- */

static void put_status(struct scrape *scrape, const struct ph_hub *hub)
{
    struct ph_status status;
    ph_status(hub, &status);
    for (enum ph_state state = 0; state < PH_STATES; state++)
        put_by(scrape, CHILDREN, "state", ph_state_name(state), status.by_state[state]);
    put(scrape, WANTED, status.children);
    put(scrape, LOCAL, status.local);
    put(scrape, MIGRATING, status.migrating);
    put(scrape, STARTS, status.starts);
    put(scrape, RESTARTS, status.restarts);
    put(scrape, GAVE_UP, status.gave_up);
    put(scrape, NODES, status.nodes);
    put(scrape, SETTLED, status.settled);
    put(scrape, PARTITIONED, status.partitioned);
    put(scrape, CONFLICTS, status.conflicts);
    put(scrape, EVENTS, status.events);
    put(scrape, GATE_LEVEL, status.level);
    put(scrape, GATE_LOCKS, status.locks);
    put(scrape, GATE_HELD, status.held);
    put_by(scrape, GATE_EVENTS, "outcome", "held", status.held_total);
    put_by(scrape, GATE_EVENTS, "outcome", "discarded", status.discarded);
    put_by(scrape, GATE_EVENTS, "outcome", "refused", status.refused);
    put(scrape, GATE_EXPIRED, status.expired);
}

static void put_steps(struct scrape *scrape, struct ph_host *host)
{
    struct ph_stats_sum sum;
    ph_stats_read(host->stats, &sum);
    put(scrape, STEPS, sum.steps);
    end_seconds(begin(scrape, STEP_TIME, "", no_label), sum.ns / 1000);
    /* Relaxed: the figure is only displayed. */
    put(scrape, QUEUE, atomic_load_explicit(&host->queued, memory_order_relaxed));
}

static bool put_peer(void *scrape, const struct ph_node_item *peer)
{
    if (!peer->self && strcmp(peer->state, "no-hub") != 0)
        put_by(scrape, PEER_UP, "peer", peer->name, peer->in_view);
    if (peer->rtt_us != UINT64_MAX)
        end_seconds(begin(scrape, PEER_RTT, "", (struct ph_meta){"peer", peer->name}),
                    peer->rtt_us);
    return true;
}

static bool put_hub(void *arg, struct ph_hub *hub)
{
    struct scrape *scrape = arg;
    scrape->scope = (struct ph_meta){"hub", ph_hub_name(hub)};
    put_status(scrape, hub);
    put_steps(scrape, ph_host_of(hub));
    ph_node_list(hub, scrape->links, put_peer, scrape);
    ask_hub(scrape, hub);
    return true;
}

static void put_links(struct scrape *scrape)
{
    struct ph_mesh_stats stats = {0};
    ph_links_stats(scrape->links, 0, &stats);
    put(scrape, LINKS, stats.peers);
    put_by(scrape, LINK_BYTES, "direction", "in", stats.bytes_in);
    put_by(scrape, LINK_BYTES, "direction", "out", stats.bytes_out);
    put(scrape, LINK_QUEUED, stats.queued_bytes);
    put(scrape, LINK_RESENT, stats.retransmits);
    for (enum ph_mesh_refusal why = 0; why < PH_MESH_REFUSALS; why++)
        put_by(scrape, LINK_REFUSED, "reason", ph_mesh_refusal_name(why), stats.refused[why]);
}

static void put_memory(struct scrape *scrape)
{
    uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
    char line[128], *rest;
    FILE *file = fopen("/proc/self/statm", "re");
    if (!file)
        return;
    if (fgets(line, sizeof line, file)) {
        put(scrape, VIRTUAL, strtoull(line, &rest, 10) * page_bytes);
        put(scrape, RESIDENT, strtoull(rest, NULL, 10) * page_bytes);
    }
    fclose(file);
}

static void put_node(struct scrape *scrape, const struct ph_node *node)
{
    struct timespec used;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    end_seconds(begin(scrape, CPU, "", no_label),
                (uint64_t)used.tv_sec * 1000000 + (uint64_t)used.tv_nsec / 1000);
    end_seconds(begin(scrape, UPTIME, "", no_label), ph_node_uptime_ms(node) * 1000);
    put(scrape, FDS_MAX, ph_fds_limit());
    put_memory(scrape);
    if (scrape->links)
        put_links(scrape);
    scrape->scope = (struct ph_meta){"node", ph_node_name(node)};
    put_by(scrape, INFO, "version", PH_VERSION, 1);
}

static const char *type_of(enum family family)
{
    if (family == MOVE_DURATION)
        return "histogram";
    return strstr(families[family].name, "_total") ? "counter" : "gauge";
}

void ph_metrics_write(struct ph_node *node, struct ph_links *links, struct ph_text *out)
{
    struct scrape scrape = {.links = links};
    put_node(&scrape, node);
    ph_node_each_hub(node, put_hub, &scrape);
    uint64_t deadline_ms = ph_now_ms() + PH_METRICS_WAIT_MS;
    for (size_t i = 0; i < scrape.asked; i++)
        put_answer(&scrape, &scrape.questions[i], deadline_ms);
    for (enum family family = 0; family < FAMILIES; family++) {
        const char *name = families[family].name;
        if (scrape.samples[family].length)
            ph_text_printf(out, "# HELP %s %s\n# TYPE %s %s\n%s", name, families[family].help, name,
                           type_of(family), scrape.samples[family].data);
        ph_text_fini(&scrape.samples[family]);
    }
}
