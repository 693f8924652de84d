/*
 * migrate, curve: children moved from one node to others, over links on loopback.
 *
 * One request for each target; done when all children run there and are forgotten here. The ceiling
 * is the bare pipeline of as many records with as much state. With --mode hot `migrate` also has
 * how long a child with more state does not answer, and what many of them need (blobs.h).
 */
#include <stdio.h>

#include "bench/blobs.h"
#include "bench/peers.h"
#include "bench/pipeline.h"
#include "bench/traffic.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/base/waiter.h"

/* The children that go to one of the other nodes. */
static struct ph_ids share_of(const struct ph_peers *peers, unsigned other)
{
    const struct ph_bench_setup *setup = peers->stage.setup;
    unsigned first = 1 + (unsigned)(setup->children * other / peers->count);
    unsigned last = (unsigned)(setup->children * (other + 1) / peers->count);
    struct ph_ids ids = {0};
    char range[64];
    snprintf(range, sizeof range, "w-[%u..%u]", first, last);
    ph_bench_check(setup, first <= last ? ph_ids_add_range(&ids, range, NULL) : 0, NULL);
    return ids;
}

/* Returns the seconds from the first request until the last one is complete. */
static double move_all(struct ph_peers *peers, enum ph_move_mode mode)
{
    struct ph_op *moves[PH_PEERS_OTHERS_MAX];
    struct ph_ids shares[PH_PEERS_OTHERS_MAX];
    unsigned targets = peers->count;
    const struct ph_bench_setup *setup = peers->stage.setup;
    for (unsigned i = 0; i < targets; i++)
        shares[i] = share_of(peers, i);
    uint64_t start_ns = ph_now_ns();
    for (unsigned i = 0; i < targets; i++) {
        const char node[] = {(char)('b' + i), '\0'};
        int rc = ph_migrate(peers->stage.hub, &shares[i], node, mode, &moves[i], NULL);
        ph_bench_check(setup, rc, NULL);
    }
    struct ph_traffic *traffic = setup->move.load ? ph_traffic_start(&peers->stage) : NULL;
    for (unsigned i = 0; i < targets; i++)
        ph_stage_wait(&peers->stage, moves[i]);
    double seconds = ph_stage_since(start_ns);
    if (traffic)
        ph_traffic_end(traffic);
    return seconds;
}

static void verify_places(struct ph_peers *peers)
{
    struct ph_status status;
    ph_peers_settle(peers);
    ph_status(peers->stage.hub, &status);
    if (status.local || status.by_state[PH_STATE_RUNNING] != peers->stage.setup->children)
        ph_bench_fail(peers->stage.setup, PH_EFAILED, "not all children run on the other nodes");
}

static void measure(const struct ph_bench_setup *setup, enum ph_move_mode mode, double *values)
{
    char size[24];
    const char *const keys[] = {"module", "blob", "args", size, NULL};
    struct ph_peers peers;
    snprintf(size, sizeof size, "%llu", (unsigned long long)setup->move.state_bytes);
    ph_peers_open(&peers, setup, setup->move.nodes - 1, NULL);
    if (setup->move.each)
        ph_stage_start_each(&peers.stage, setup->children, keys);
    else
        ph_stage_start_all(&peers.stage, setup->children, keys);
    /* Some start on the others: all of them are here before the clock starts. */
    ph_peers_migrate(&peers, setup->children, "a", mode);
    ph_peers_settle(&peers);
    uint64_t states = ph_blobs_stir(&peers.stage);
    values[0] = (double)setup->children / move_all(&peers, mode);
    verify_places(&peers);
    ph_blobs_verify(&peers.stage, states);
}

static void measure_cold(const struct ph_bench_setup *setup, double *values)
{
    measure(setup, PH_MOVE_COLD, values);
}

static void measure_hot(const struct ph_bench_setup *setup, double *values)
{
    measure(setup, PH_MOVE_HOT, values);
}

static void measure_ceiling(const struct ph_bench_setup *setup, double *values)
{
    values[0] = (double)setup->children / ph_pipeline_run(setup, (unsigned)setup->move.state_bytes);
}

#define GAP_OF(size, argument)                                                    \
    static void gap_of_##size(const struct ph_bench_setup *setup, double *values) \
    {                                                                             \
        ph_blobs_gap(setup, argument, values);                                    \
    }                                                                             \
    static void bare_##size(const struct ph_bench_setup *setup, double *values)   \
    {                                                                             \
        ph_blobs_bare_gap(setup, argument, values);                               \
    }

/* The same when no copy goes ahead of the state. */
#define WHOLE_GAP_OF(size, argument)                                                    \
    static void whole_gap_of_##size(const struct ph_bench_setup *setup, double *values) \
    {                                                                                   \
        struct ph_bench_setup whole = *setup;                                           \
        whole.hub_option = "hot.precopy=0";                                             \
        ph_blobs_gap(&whole, argument, values);                                         \
    }

GAP_OF(kib, "1K")
GAP_OF(mib, "1M")
GAP_OF(mib_64, "64M")
GAP_OF(mib_4, "4M")
WHOLE_GAP_OF(mib_4, "4M")
WHOLE_GAP_OF(mib_64, "64M")

#define GAP_CASE(text, measured, bare, times)                                                      \
    {                                                                                              \
        .figures = {[PH_BLOBS_P50] = {"hot, " text ": gap, p50 of", "ms", true},                   \
                    [PH_BLOBS_P99] = {"hot, " text ": gap, p99 of", "ms", true},                   \
                    [PH_BLOBS_MAX] = {"hot, " text ": gap, max of", "ms", true}},                  \
        .ours = (measured), .ceiling = (bare), .children = (times), .at_most = true, .mode = "hot" \
    }

#define MOVE_CASE(how, count, bytes, node_count, called)                           \
    {                                                                              \
        .figures = {{.name = #how, .unit = "children/s"}}, .ours = measure_##how,  \
        .ceiling = measure_ceiling, .children = (count), .mode = #how,             \
        .move = {.state_bytes = (bytes), .nodes = (node_count), .load = (called)}, \
    }
/* Children; their state, the nodes, and whether they are called meanwhile. */
#define BOTH_WAYS(...) MOVE_CASE(cold, __VA_ARGS__), MOVE_CASE(hot, __VA_ARGS__)

static const struct ph_bench_case cases[] = {
    BOTH_WAYS(100000, 64, 2, false),
    GAP_CASE("1 KiB", gap_of_kib, bare_kib, 500),
    GAP_CASE("1 MiB", gap_of_mib, bare_mib, 200),
    GAP_CASE("4 MiB", gap_of_mib_4, bare_mib_4, 50),
    GAP_CASE("4 MiB, no copy", whole_gap_of_mib_4, bare_mib_4, 50),
    GAP_CASE("64 MiB", gap_of_mib_64, bare_mib_64, 10),
    GAP_CASE("64 MiB, no copy", whole_gap_of_mib_64, bare_mib_64, 10),
    {.figures = {[PH_BLOBS_RATE] = {.name = "hot, 1 MiB each", .unit = "MiB/s"},
                 [PH_BLOBS_SOURCE] = {.name = "hot, 1 MiB each: source's memory",
                                      .unit = "MiB",
                                      .cost = true},
                 [PH_BLOBS_TARGET] = {.name = "hot, 1 MiB each: target's memory",
                                      .unit = "MiB",
                                      .cost = true}},
     .ours = ph_blobs_mass,
     .ceiling = ph_blobs_bare_mass,
     .children = 512,
     .at_most = true,
     .mode = "hot"},
};

const struct ph_bench_suite ph_bench_migrate = {
    .name = "migrate",
    .summary = "children moved from one node to another, cold or with --mode hot",
    .cases = cases,
    .case_count = PH_COUNT_OF(cases),
    .linked = true,
};

static const struct ph_bench_case curve[] = {
    BOTH_WAYS(100000, 64, 2, false),     BOTH_WAYS(10000, 64, 2, false),
    BOTH_WAYS(1000000, 64, 2, false),    BOTH_WAYS(50000, 4 << 10, 2, false),
    BOTH_WAYS(4000, 64 << 10, 2, false), BOTH_WAYS(250, 1 << 20, 2, false),
    BOTH_WAYS(100000, 64, 3, false),     BOTH_WAYS(100000, 64, 5, false),
    BOTH_WAYS(100000, 64, 2, true),
};

const struct ph_bench_suite ph_bench_curve = {
    .name = "curve",
    .summary = "moves by children, size of state, nodes and load; not part of `all`",
    .cases = curve,
    .case_count = PH_COUNT_OF(curve),
    .all_modes = true,
    .apart = true,
    .linked = true,
};
