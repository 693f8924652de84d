#include "bench/blobs.h"

#include <stdio.h>
#include <string.h>

#include "bench/peers.h"
#include "bench/pipeline.h"
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/base/prng.h"
#include "engine/base/text.h"
#include "engine/base/waiter.h"

enum { MIB = 1024 * 1024, UNDER_WAY_MIB = 64, ANSWER_MAX = 64, PATIENCE_MS = 60000 };

enum { CALLS = 64 };

/* Calls the same blobs each time. Returns a digest of the replies, which have the checksums of
 * their states. */
static uint64_t call_some(struct ph_stage *stage, const char *text)
{
    struct ph_op *calls[CALLS];
    uint64_t digest = 0;
    for (unsigned i = 0; i < CALLS; i++) {
        char id[PH_STAGE_ID_BYTES];
        snprintf(id, sizeof id, "w-%u", 1 + (unsigned)(ph_mix(0, i) % stage->setup->children));
        ph_bench_check(stage->setup, ph_call(stage->hub, id, text, strlen(text), &calls[i]), NULL);
    }
    for (unsigned i = 0; i < CALLS; i++) {
        ph_stage_wait(stage, ph_op_get(calls[i]));
        for (const char *at = ph_op_result(calls[i])->reply; *at; at++)
            digest = ph_mix(digest, (uint64_t)*at);
        ph_op_put(calls[i]);
    }
    return digest;
}

uint64_t ph_blobs_stir(struct ph_stage *stage)
{
    call_some(stage, "stir 8");
    return call_some(stage, "check");
}

void ph_blobs_verify(struct ph_stage *stage, uint64_t states)
{
    if (call_some(stage, "check") != states)
        ph_bench_fail(stage->setup, PH_EFAILED, "children have not kept their state");
}

/* Two nodes, and so many blobs, all of them on "a"; "b" never had any. */
static void open_blobs(struct ph_peers *peers, const struct ph_bench_setup *setup,
                       uint64_t children, const char *size)
{
    const char *const keys[] = {"module", "blob", "args", size, NULL};
    ph_peers_open(peers, setup, 1, NULL);
    ph_peers_drain(peers, "b", true);
    ph_stage_start_all(&peers->stage, children, keys);
    ph_peers_migrate(peers, children, "a", PH_MOVE_ANY); /* pins them */
    ph_peers_drain(peers, "b", false);
    ph_peers_settle(peers);
}

/* ---- The gap -------------------------------------------------------------------------------- */

struct caller {
    const struct ph_bench_setup *setup;
    struct ph_hub *hub;
    uint64_t answered_ns, gap_ns;
    char answer[ANSWER_MAX]; /* what every answer is; "": none came yet */
};

static void call(struct caller *caller)
{
    const struct ph_bench_setup *setup = caller->setup;
    struct ph_op *op;
    int rc = ph_call(caller->hub, "w-1", "check", strlen("check"), &op);
    if (rc)
        ph_bench_fail(setup, rc, "cannot call the blob: %s", ph_error_text(rc));
    rc = ph_op_wait(op, PATIENCE_MS, NULL);
    uint64_t now_ns = ph_now_ns();
    const struct ph_op_result *result = ph_op_result(op);
    if (rc == 0)
        rc = result->code;
    if (rc)
        ph_bench_fail(setup, rc, "the blob did not answer: %s", result->text);
    if (result->reply_length >= sizeof caller->answer)
        ph_bench_fail(setup, PH_EFAILED, "the blob gave a long answer");
    if (!*caller->answer)
        memcpy(caller->answer, result->reply, result->reply_length);
    else if (strncmp(caller->answer, result->reply, sizeof caller->answer) != 0)
        ph_bench_fail(setup, PH_EFAILED, "the blob is not what it was");
    else if (now_ns - caller->answered_ns > caller->gap_ns)
        caller->gap_ns = now_ns - caller->answered_ns;
    caller->answered_ns = now_ns;
    ph_op_put(op);
}

/* One move under calls; they go on until one was answered after it was over. Returns the gap in
 * ms. */
static double move_under_calls(struct ph_peers *peers, struct caller *caller, const char *node)
{
    call(caller);
    caller->gap_ns = 0;
    struct ph_op *op = ph_peers_begin_migrate(peers, 1, node, PH_MOVE_HOT);
    for (bool over = false; !over;) {
        over = ph_op_is_done(op);
        call(caller);
    }
    ph_stage_wait(&peers->stage, op);
    return (double)caller->gap_ns / 1e6;
}

static void put_percentiles(double *ms, uint64_t count, double *values)
{
    values[PH_BLOBS_P50] = ph_bench_percentile(ms, count, 50);
    values[PH_BLOBS_P99] = ph_bench_percentile(ms, count, 99);
    values[PH_BLOBS_MAX] = ph_bench_percentile(ms, count, 100);
}

void ph_blobs_gap(const struct ph_bench_setup *setup, const char *size, double *values)
{
    struct ph_peers peers;
    uint64_t count = setup->children;
    double *ms = ph_alloc(count * sizeof *ms);
    open_blobs(&peers, setup, 1, size);
    /* A blob that began anew then answers differently. */
    ph_bench_check(setup, ph_send(peers.stage.hub, "w-1", "stir 8", strlen("stir 8")), NULL);
    struct caller caller = {.setup = setup, .hub = peers.stage.hub};
    for (uint64_t i = 0; i < count; i++)
        ms[i] = move_under_calls(&peers, &caller, i % 2 ? "a" : "b");
    put_percentiles(ms, count, values);
    ph_free(ms);
}

void ph_blobs_bare_gap(const struct ph_bench_setup *setup, const char *size, double *values)
{
    uint64_t bytes = 0, count = setup->children;
    double *ms = ph_alloc(count * sizeof *ms);
    ph_assert(ph_parse_size(size, &bytes));
    ph_pipeline_trips(setup, bytes, count, ms);
    put_percentiles(ms, count, values);
    ph_free(ms);
}

/* ---- Many at once --------------------------------------------------------------------------- */

void ph_blobs_mass(const struct ph_bench_setup *setup, double *values)
{
    struct ph_peers peers;
    open_blobs(&peers, setup, setup->children, "1M");
    uint64_t states = ph_blobs_stir(&peers.stage);
    pid_t target = peers.others[0].pid;
    double before = ph_peers_resident_bytes(0), target_before = ph_peers_resident_bytes(target);
    ph_peers_forget_peak(setup, 0);
    ph_peers_forget_peak(setup, target);
    uint64_t start_ns = ph_now_ns();
    ph_peers_migrate(&peers, setup->children, "b", PH_MOVE_HOT);
    values[PH_BLOBS_RATE] = (double)setup->children / ph_stage_since(start_ns);
    values[PH_BLOBS_SOURCE] = (ph_peers_peak_bytes(0) - before) / MIB;
    values[PH_BLOBS_TARGET] =
        (ph_peers_peak_bytes(target) - target_before) / MIB - (double)setup->children;
    ph_blobs_verify(&peers.stage, states);
}

void ph_blobs_bare_mass(const struct ph_bench_setup *setup, double *values)
{
    uint64_t count = setup->children;
    double *ms = ph_alloc(count * sizeof *ms), whole_ms = 0;
    ph_pipeline_trips(setup, MIB, count, ms);
    for (uint64_t i = 0; i < count; i++)
        whole_ms += ms[i];
    values[PH_BLOBS_RATE] = (double)count * 1e3 / whole_ms;
    values[PH_BLOBS_SOURCE] = values[PH_BLOBS_TARGET] = UNDER_WAY_MIB;
    ph_free(ms);
}
