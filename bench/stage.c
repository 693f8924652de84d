#include "bench/stage.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/prng.h"
#include "engine/node/node.h"

enum { PATIENCE_MS = 120000 };

const char *const ph_stage_counter[] = {"module", "counter", NULL};

void ph_stage_open(struct ph_stage *stage, const struct ph_bench_setup *setup, unsigned workers,
                   const struct ph_module *module)
{
    const struct ph_node_config config = {
        .name = "bench",
        .keeper_path = setup->keeper_path,
        .workers = workers,
        .seed = 1,
    };
    struct ph_error error = {0};
    stage->setup = setup;
    int rc = ph_node_create(&config, &stage->node, &error);
    if (rc == 0 && module)
        rc = ph_module_add(stage->node, module, &error);
    if (rc == 0)
        rc = ph_hub_create(stage->node, "bench", NULL, 0, &stage->hub, &error);
    ph_bench_check(setup, rc, &error);
}

void ph_stage_close(struct ph_stage *stage)
{
    ph_hub_put(stage->hub);
    ph_node_destroy(stage->node);
}

struct ph_spec *ph_stage_spec(const struct ph_bench_setup *setup, const char *const *keys,
                              const char *const *argv)
{
    struct ph_spec *spec = ph_spec_create();
    struct ph_error error = {0};
    for (size_t i = 0; keys[i]; i += 2)
        ph_bench_check(setup, ph_spec_set(spec, keys[i], keys[i + 1], &error), &error);
    for (size_t i = 0; argv && argv[i]; i++)
        ph_bench_check(setup, ph_spec_add_arg(spec, argv[i], &error), &error);
    return spec;
}

void ph_stage_wait(struct ph_stage *stage, struct ph_op *op)
{
    int rc = ph_op_wait(op, PATIENCE_MS, NULL);
    const struct ph_op_result *result = ph_op_result(op);
    if (rc == 0)
        rc = result->code;
    if (rc)
        ph_bench_fail(stage->setup, rc, "a request of the benchmark failed: %s", result->text);
    ph_op_put(op);
}

void ph_stage_start(struct ph_stage *stage, struct ph_ids *ids, struct ph_spec *spec)
{
    struct ph_op *op;
    struct ph_error error = {0};
    ph_bench_check(stage->setup, ph_start(stage->hub, ids, spec, NULL, &op, &error), &error);
    ph_stage_wait(stage, op);
}

void ph_stage_start_all(struct ph_stage *stage, uint64_t count, const char *const *keys)
{
    struct ph_ids ids = ph_stage_ids(stage->setup, count);
    struct ph_spec *spec = ph_stage_spec(stage->setup, keys, NULL);
    ph_stage_start(stage, &ids, spec);
    ph_spec_put(spec);
}

void ph_stage_start_each(struct ph_stage *stage, uint64_t count, const char *const *keys)
{
    const struct ph_bench_setup *setup = stage->setup;
    struct ph_ids ids = ph_stage_ids(setup, count);
    struct ph_spec **specs = ph_alloc(count * sizeof(struct ph_spec *));
    struct ph_error error = {0};
    struct ph_op *op;
    for (uint64_t i = 0; i < count; i++) {
        char number[24];
        snprintf(number, sizeof number, "%llu", (unsigned long long)i + 1);
        specs[i] = ph_stage_spec(setup, keys, NULL);
        ph_bench_check(setup, ph_spec_set(specs[i], "meta.number", number, &error), &error);
    }
    ph_bench_check(setup, ph_start_each(stage->hub, &ids, specs, NULL, &op, &error), &error);
    for (uint64_t i = 0; i < count; i++)
        ph_spec_put(specs[i]);
    ph_free(specs);
    ph_stage_wait(stage, op);
}

void ph_stage_wait_fewer(struct ph_stage *stage, uint64_t children)
{
    uint64_t deadline_ms = ph_now_ms() + PATIENCE_MS;
    struct ph_waiter *waiter = ph_waiter_create();
    struct ph_status status;
    ph_status(stage->hub, &status);
    while (status.children >= children && ph_now_ms() < deadline_ms) {
        int rc = ph_wait_change(stage->hub, status.version, PATIENCE_MS, waiter);
        ph_status(stage->hub, &status);
        if (rc)
            break;
    }
    ph_waiter_destroy(waiter);
    if (status.children >= children)
        ph_bench_fail(stage->setup, PH_ETIMEOUT, "%llu children did not end",
                      (unsigned long long)status.children);
}

struct ph_ids ph_stage_ids(const struct ph_bench_setup *setup, uint64_t count)
{
    struct ph_ids ids = {0};
    struct ph_error error = {0};
    char range[64];
    snprintf(range, sizeof range, "w-[1..%llu]", (unsigned long long)count);
    ph_bench_check(setup, ph_ids_add_range(&ids, range, &error), &error);
    return ids;
}

double ph_stage_since(uint64_t start_ns)
{
    return (double)(ph_now_ns() - start_ns) / 1e9;
}

double ph_stage_short_seconds(const struct ph_bench_setup *setup)
{
    return setup->seconds < 0.5 ? setup->seconds : 0.5;
}

double ph_stage_resident_bytes(void)
{
    unsigned long long total, resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (!file)
        return 0;
    if (fscanf(file, "%llu %llu", &total, &resident) != 2)
        resident = 0;
    fclose(file);
    return (double)resident * (double)sysconf(_SC_PAGESIZE);
}

char *ph_stage_shuffled_ids(uint64_t count)
{
    uint32_t *numbers = ph_alloc(count * sizeof *numbers);
    char *ids = ph_alloc(count * PH_STAGE_ID_BYTES);
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (uint64_t i = 0; i < count; i++) {
        uint64_t other = ph_prng_below(&prng, i + 1);
        numbers[i] = numbers[other];
        numbers[other] = (uint32_t)(i + 1);
    }
    for (uint64_t i = 0; i < count; i++)
        snprintf(ids + i * PH_STAGE_ID_BYTES, PH_STAGE_ID_BYTES, "w-%u", numbers[i]);
    ph_free(numbers);
    return ids;
}
