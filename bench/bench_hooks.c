/*
 * hooks: children are started by one request, and a C function is called for each of them.
 *
 * The ceiling is the same start without a handler.
 */
#include <stdatomic.h>

#include "bench/stage.h"
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/waiter.h"

enum { WAIT_MS = 120000 };

struct tally {
    _Atomic uint64_t left;
    struct ph_waiter done;
};

static int count_call(void *arg, const struct ph_hook_call *call)
{
    struct tally *tally = arg;
    int rc = call->alter ? ph_spec_set(call->alter, "meta.seen", "yes", NULL) : 0;
    /* Relaxed: only the number is read. */
    if (atomic_fetch_sub_explicit(&tally->left, 1, memory_order_relaxed) == 1)
        ph_waiter_wake(&tally->done);
    return rc;
}

/* Children a second, until all run and the handler of `hook`, if any, has had all calls. */
static double start_rate(const struct ph_bench_setup *setup, const char *hook)
{
    struct tally *tally = ph_alloc(sizeof *tally); /* not freed: the stage stays open */
    const struct ph_hook_options handler = {.hook = hook, .function = count_call, .arg = tally};
    struct ph_stage stage;
    struct ph_op *op;
    atomic_init(&tally->left, setup->children);
    ph_waiter_init(&tally->done);
    ph_stage_open(&stage, setup, 0, NULL);
    if (hook) {
        ph_bench_check(setup, ph_hook_add(stage.hub, &handler, &op, NULL), NULL);
        ph_stage_wait(&stage, op);
    }
    struct ph_spec *spec = ph_stage_spec(setup, ph_stage_counter, NULL);
    struct ph_ids ids = ph_stage_ids(setup, setup->children);
    uint64_t start_ns = ph_now_ns();
    ph_stage_start(&stage, &ids, spec);
    if (hook)
        ph_bench_check(setup, ph_waiter_sleep(&tally->done, ph_now_ms() + WAIT_MS), NULL);
    return (double)setup->children / ph_stage_since(start_ns);
}

static void measure_told(const struct ph_bench_setup *setup, double *values)
{
    values[0] = start_rate(setup, "process_startups");
}

static void measure_altered(const struct ph_bench_setup *setup, double *values)
{
    values[0] = start_rate(setup, "child_data_alter");
}

static void measure_ceiling(const struct ph_bench_setup *setup, double *values)
{
    values[0] = start_rate(setup, NULL);
}

static const struct ph_bench_case cases[] = {
    {.figures = {{.name = "started and told", .unit = "children/s"}},
     .ours = measure_told,
     .ceiling = measure_ceiling,
     .children = 100000},
    {.figures = {{.name = "altered and started", .unit = "children/s"}},
     .ours = measure_altered,
     .ceiling = measure_ceiling,
     .children = 100000},
};

const struct ph_bench_suite ph_bench_hooks = {
    .name = "hooks",
    .summary = "children started by one request, with a call of a C function for each",
    .cases = cases,
    .case_count = PH_COUNT_OF(cases),
};
