/*
 * console: what the real console writes to its terminal, how soon it answers a key, and what it
 * costs together with the node that it watches.
 *
 * The ceiling is the same node under the same load with `cat` on the terminal.
 */
#include <stdio.h>

#include "bench/viewer.h"
#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"

enum {
    CHANGES_PER_MS = 20,
    BATCH = 200,
    KEYS_MAX = 1000,
    KEYS_IN_A_ROW = 8,
    /* In multiples of --seconds. Samples come seconds apart, so a look has to be long. */
    SETTLE = 8,
    LOOK = 30,
};

/* A thread that restarts children by chance, at a steady rate. */
struct churn {
    struct ph_stage *stage;
    struct ph_waiter *waiter;
    pthread_t thread;
    uint64_t began_ms, changes;
};

static void restart_some(struct ph_stage *stage, struct ph_prng *prng, uint64_t count)
{
    struct ph_ids ids = {0};
    struct ph_op *op;
    uint64_t stride = stage->setup->children / count;
    for (uint64_t i = 0; i < count; i++) {
        char id[32];
        int length = snprintf(id, sizeof id, "w-%llu",
                              (unsigned long long)(1 + i * stride + ph_prng_below(prng, stride)));
        ph_bench_check(stage->setup, ph_ids_add(&ids, id, (size_t)length), NULL);
    }
    ph_bench_check(stage->setup, ph_restart(stage->hub, &ids, &op), NULL);
    ph_stage_wait(stage, op);
}

static void *run_churn(void *arg)
{
    struct churn *churn = arg;
    uint64_t children = churn->stage->setup->children, batch = children < BATCH ? children : BATCH;
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    do {
        restart_some(churn->stage, &prng, batch);
        churn->changes += batch;
    } while (ph_waiter_sleep(churn->waiter, churn->began_ms + churn->changes / CHANGES_PER_MS) !=
             PH_ECANCELED);
    return NULL;
}

static void start_churn(struct churn *churn, struct ph_stage *stage)
{
    *churn = (struct churn){.stage = stage, .waiter = ph_waiter_create(), .began_ms = ph_now_ms()};
    ph_bench_check(stage->setup, ph_thread_start(&churn->thread, "ph-churn", run_churn, churn, 0),
                   NULL);
}

/* Returns the changes per second that were reached. */
static double stop_churn(struct churn *churn)
{
    ph_waiter_cancel(churn->waiter);
    pthread_join(churn->thread, NULL);
    ph_waiter_destroy(churn->waiter);
    return (double)churn->changes * 1000 / (double)(ph_now_ms() - churn->began_ms + 1);
}

struct cost {
    double bytes_per_second, cpu_percent;
};

static struct cost look(struct ph_viewer *viewer)
{
    ph_viewer_read(viewer, SETTLE * viewer->setup->seconds);
    uint64_t began_ns = ph_now_ns();
    double cpu = ph_viewer_cpu_seconds(viewer),
           bytes = ph_viewer_read(viewer, LOOK * viewer->setup->seconds);
    double seconds = ph_stage_since(began_ns);
    return (struct cost){bytes / seconds, 100 * (ph_viewer_cpu_seconds(viewer) - cpu) / seconds};
}

static void show_children(struct ph_viewer *viewer)
{
    ph_viewer_press(viewer, "2", "w-1");
}

/* ---- Scenes --------------------------------------------------------------------------------- */

static void keys(struct ph_stage *stage, struct ph_viewer *viewer, double *values)
{
    double samples[KEYS_MAX];
    size_t count = 0;
    struct churn churn;
    show_children(viewer);
    start_churn(&churn, stage);
    for (uint64_t began_ns = ph_now_ns();
         count < KEYS_MAX && (!count || ph_stage_since(began_ns) < LOOK * stage->setup->seconds);
         count++) {
        ph_viewer_read(viewer, 0.01);
        uint64_t pressed_ns = ph_now_ns();
        ph_viewer_press(viewer, count / KEYS_IN_A_ROW % 2 ? "k" : "j", ">");
        samples[count] = ph_stage_since(pressed_ns) * 1000;
    }
    stop_churn(&churn);
    values[0] = ph_bench_percentile(samples, count, 99);
    values[1] = ph_bench_percentile(samples, count, 50);
}

static void idle(struct ph_stage *stage, struct ph_viewer *viewer, double *values)
{
    (void)stage;
    struct cost overview = look(viewer);
    show_children(viewer);
    struct cost children = look(viewer);
    values[0] = overview.bytes_per_second;
    values[1] = children.bytes_per_second;
    values[2] = overview.cpu_percent;
    values[3] = children.cpu_percent;
}

static void busy(struct ph_stage *stage, struct ph_viewer *viewer, double *values)
{
    struct churn churn;
    start_churn(&churn, stage);
    values[0] = look(viewer).bytes_per_second;
    show_children(viewer);
    values[1] = look(viewer).bytes_per_second;
    values[2] = stop_churn(&churn);
}

static void processes(struct ph_stage *stage, struct ph_viewer *viewer, double *values)
{
    (void)stage;
    show_children(viewer);
    values[0] = (look(viewer).cpu_percent + look(viewer).cpu_percent) / 2;
}

static void play(const struct ph_bench_setup *setup,
                 void (*scene)(struct ph_stage *, struct ph_viewer *, double *), bool console,
                 double *values)
{
    static const char *const no_keys[] = {NULL}, *const sleeper[] = {"sleep", "100000", NULL};
    struct ph_stage stage;
    struct ph_viewer viewer;
    if (setup->children <= KEYS_IN_A_ROW)
        ph_bench_fail(setup, PH_EUSAGE, "the cursor needs more than %d children", KEYS_IN_A_ROW);
    ph_stage_open(&stage, setup, 0, NULL);
    struct ph_ids ids = ph_stage_ids(setup, setup->children);
    ph_stage_start(&stage, &ids,
                   scene == processes ? ph_stage_spec(setup, no_keys, sleeper)
                                      : ph_stage_spec(setup, ph_stage_counter, NULL));
    ph_viewer_open(&viewer, &stage, console);
    scene(&stage, &viewer, values);
    ph_viewer_close(&viewer);
    if (scene == processes)
        ph_stage_close(&stage);
}

#define BOTH(scene)                                                                 \
    static void scene##_ours(const struct ph_bench_setup *setup, double *values)    \
    {                                                                               \
        play(setup, scene, true, values);                                           \
    }                                                                               \
    static void scene##_ceiling(const struct ph_bench_setup *setup, double *values) \
    {                                                                               \
        play(setup, scene, false, values);                                          \
    }

BOTH(keys)
BOTH(idle)
BOTH(busy)
BOTH(processes)

static const struct ph_bench_case cases[] = {
    {.figures = {{"key to paint p99", "ms", true}, {"key to paint p50", "ms", true}},
     .ours = keys_ours,
     .ceiling = keys_ceiling,
     .children = 1000000},
    {.figures = {{"idle overview", "B/s", true},
                 {"idle children", "B/s", true},
                 {"idle overview CPU", "%", true},
                 {"idle children CPU", "%", true}},
     .ours = idle_ours,
     .ceiling = idle_ceiling,
     .children = 100000},
    {.figures = {{"busy overview", "B/s", true},
                 {"busy children", "B/s", true},
                 {"busy load", "restarts/s", false}},
     .ours = busy_ours,
     .ceiling = busy_ceiling,
     .children = 100000},
    {.figures = {{"sampled processes CPU", "%", true}},
     .ours = processes_ours,
     .ceiling = processes_ceiling,
     .children = 1000},
};

const struct ph_bench_suite ph_bench_console = {
    .name = "console",
    .summary =
        "the console on a terminal: key to paint, bytes written, processor time; not in `all`",
    .cases = cases,
    .case_count = PH_COUNT_OF(cases),
    .apart = true,
    .files = true,
};
