/*
 * sync: how soon another node sees what changed here. One child after the other is started here
 * until the other node shows it as running; and many children by one request, until the other node
 * shows all of them. And a stop of many that run on the other node, until this one shows none.
 *
 * The ceilings: the round trip of one small message to another process over TCP and back; and the
 * bare pipeline of as many records.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/peers.h"
#include "bench/pipeline.h"
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/waiter.h"

enum { P50, P99 };

static void put_percentiles(double *us, uint64_t count, double *values)
{
    values[P50] = ph_bench_percentile(us, count, 50);
    values[P99] = ph_bench_percentile(us, count, 99);
}

/* All children are to run here: the other node only looks on. */
static void open_watched(struct ph_peers *peers, const struct ph_bench_setup *setup)
{
    ph_peers_open(peers, setup, 1, NULL);
    ph_peers_drain(peers, "b", true);
}

/* ---- One change ------------------------------------------------------------------------------ */

/* Starts child number `number` and returns how many microseconds the other node took to
 * show it. */
static double start_one(struct ph_peers *peers, struct ph_spec *spec, uint64_t number)
{
    const struct ph_bench_setup *setup = peers->stage.setup;
    char id[32];
    struct ph_ids ids = {0};
    struct ph_op *op;
    struct ph_error error = {0};
    int length = snprintf(id, sizeof id, "w-%llu", (unsigned long long)number);
    ph_bench_check(setup, ph_ids_add(&ids, id, (size_t)length), NULL);
    ph_peers_ask(peers, 0, number);
    uint64_t start_ns = ph_now_ns();
    ph_bench_check(setup, ph_start(peers->stage.hub, &ids, spec, NULL, &op, &error), &error);
    uint64_t seen_ns = ph_peers_answer(peers, 0);
    ph_stage_wait(&peers->stage, op);
    return seen_ns > start_ns ? (double)(seen_ns - start_ns) / 1e3 : 0;
}

static void measure_change(const struct ph_bench_setup *setup, double *values)
{
    struct ph_peers peers;
    double *us = ph_alloc(setup->children * sizeof *us);
    open_watched(&peers, setup);
    struct ph_spec *spec = ph_stage_spec(setup, ph_stage_counter, NULL);
    for (uint64_t i = 0; i < setup->children; i++)
        us[i] = start_one(&peers, spec, i + 1);
    put_percentiles(us, setup->children, values);
}

/* Two ends of a TCP connection over loopback. */
static int connect_pair(int ends[2])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int on = 1, door = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ends[0] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ends[1] = -1;
    if (bind(door, (struct sockaddr *)&address, size) == 0 && listen(door, 1) == 0 &&
        getsockname(door, (struct sockaddr *)&address, &size) == 0 &&
        connect(ends[0], (struct sockaddr *)&address, size) == 0)
        ends[1] = accept(door, NULL, NULL);
    int rc = ends[1] < 0 ? -errno : 0;
    close(door);
    for (int i = 0; rc == 0 && i < 2; i++)
        if (setsockopt(ends[i], IPPROTO_TCP, TCP_NODELAY, &on, sizeof on))
            rc = -errno;
    return rc;
}

static _Noreturn void echo_all(int fd)
{
    char byte[64];
    ssize_t got;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    while ((got = recv(fd, byte, sizeof byte, MSG_WAITALL)) > 0)
        if (send(fd, byte, (size_t)got, MSG_NOSIGNAL) != got)
            break;
    _exit(0);
}

static void measure_round_trip(const struct ph_bench_setup *setup, double *values)
{
    char bytes[64] = {0};
    int ends[2], rc = connect_pair(ends);
    if (rc)
        ph_bench_fail(setup, rc, "cannot connect: %s", ph_error_text(rc));
    pid_t pid = fork();
    if (pid == 0)
        echo_all(ends[1]);
    if (pid < 0)
        ph_bench_fail(setup, -errno, "cannot make a process: %s", ph_error_text(-errno));
    double *us = ph_alloc(setup->children * sizeof *us);
    for (uint64_t i = 0; i < setup->children; i++) {
        uint64_t start_ns = ph_now_ns();
        if (send(ends[0], bytes, sizeof bytes, MSG_NOSIGNAL) != sizeof bytes ||
            recv(ends[0], bytes, sizeof bytes, MSG_WAITALL) != sizeof bytes)
            ph_bench_fail(setup, PH_EFAILED, "the other process has ended");
        us[i] = ph_stage_since(start_ns) * 1e6;
    }
    put_percentiles(us, setup->children, values);
}

/* ---- Many rows ------------------------------------------------------------------------------- */

static void measure_rows(const struct ph_bench_setup *setup, double *values)
{
    struct ph_peers peers;
    open_watched(&peers, setup);
    struct ph_spec *spec = ph_stage_spec(setup, ph_stage_counter, NULL);
    struct ph_ids ids = ph_stage_ids(setup, setup->children);
    ph_peers_ask(&peers, 0, setup->children);
    uint64_t start_ns = ph_now_ns();
    ph_stage_start(&peers.stage, &ids, spec);
    uint64_t seen_ns = ph_peers_answer(&peers, 0);
    values[0] = (double)setup->children / ((double)(seen_ns - start_ns) / 1e9);
}

static void measure_stops(const struct ph_bench_setup *setup, double *values)
{
    struct ph_peers peers;
    struct ph_op *op;
    ph_peers_open(&peers, setup, 1, NULL);
    ph_peers_drain(&peers, "a", true);
    ph_stage_start_all(&peers.stage, setup->children, ph_stage_counter);
    ph_peers_settle(&peers);
    struct ph_ids ids = ph_stage_ids(setup, setup->children);
    uint64_t start_ns = ph_now_ns();
    ph_bench_check(setup, ph_stop(peers.stage.hub, &ids, &op), NULL);
    ph_stage_wait(&peers.stage, op);
    values[0] = (double)setup->children / ph_stage_since(start_ns);
}

static void measure_pipeline(const struct ph_bench_setup *setup, double *values)
{
    values[0] = (double)setup->children / ph_pipeline_run(setup, 0);
}

static const struct ph_bench_case cases[] = {
    {.figures = {[P50] = {.name = "a start seen elsewhere, p50 of", .unit = "us", .cost = true},
                 [P99] = {.name = "a start seen elsewhere, p99 of", .unit = "us", .cost = true}},
     .ours = measure_change,
     .ceiling = measure_round_trip,
     .children = 1000},
    {.figures = {{.name = "started here, seen elsewhere", .unit = "children/s"}},
     .ours = measure_rows,
     .ceiling = measure_pipeline,
     .children = 100000},
    {.figures = {{.name = "stopped elsewhere, seen here", .unit = "children/s"}},
     .ours = measure_stops,
     .ceiling = measure_pipeline,
     .children = 100000},
};

const struct ph_bench_suite ph_bench_sync = {
    .name = "sync",
    .summary = "how soon another node sees what changed",
    .cases = cases,
    .case_count = PH_COUNT_OF(cases),
    .linked = true,
};
