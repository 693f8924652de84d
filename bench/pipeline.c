#include "bench/pipeline.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <xxhash.h>

#include "bench/stage.h"
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/pack.h"
#include "engine/base/rcu.h"
#include "engine/base/waiter.h"
#include <urcu/rculfhash.h>

enum { BATCH = 1000, IN_FLIGHT = 4, BUCKETS_MIN = 1024 };

struct record {
    struct cds_lfht_node node;
    uint64_t epoch, number;
    char id[PH_STAGE_ID_BYTES];
    char module[16], args[16];
    unsigned char state[PH_PIPELINE_STATE_MAX];
};

struct batch {
    uint32_t bytes; /* that follow */
    uint32_t count;
    uint64_t rest_bytes; /* then the states, as far as they do not fit the records */
};

static struct cds_lfht *create_table(uint64_t count)
{
    unsigned long buckets = BUCKETS_MIN;
    while (buckets < count)
        buckets *= 2;
    return cds_lfht_new_flavor(buckets, buckets, buckets, 0, &urcu_memb_flavor, NULL);
}

static void add(struct cds_lfht *table, struct record *record)
{
    ph_rcu_enter();
    cds_lfht_add(table, (unsigned long)XXH3_64bits(record->id, strlen(record->id)), &record->node);
    ph_rcu_exit();
}

static bool transmit(int fd, const void *bytes, size_t size)
{
    const char *at = bytes;
    while (size) {
        ssize_t sent = send(fd, at, size, MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR)
            continue;
        if (sent <= 0)
            return false;
        at += sent;
        size -= (size_t)sent;
    }
    return true;
}

static bool receive(int fd, void *bytes, size_t size)
{
    ssize_t got;
    do
        got = recv(fd, bytes, size, MSG_WAITALL);
    while (got < 0 && errno == EINTR);
    return got == (ssize_t)size;
}

/* ---- The receiving process ------------------------------------------------------------------- */

static bool decode(struct ph_unpack *frame, struct record *record)
{
    size_t length;
    ph_unpack_name(frame, record->id, sizeof record->id);
    ph_unpack_name(frame, record->module, sizeof record->module);
    ph_unpack_name(frame, record->args, sizeof record->args);
    record->epoch = ph_unpack_uint(frame, UINT64_MAX);
    record->number = ph_unpack_uint(frame, UINT64_MAX);
    const void *state = ph_unpack_bin(frame, sizeof record->state, &length);
    memcpy(record->state, state, length);
    return !frame->broken;
}

/* Takes batches until the other end is closed. */
static void take_all(int fd, uint64_t count)
{
    struct cds_lfht *table = create_table(count);
    char *bytes = NULL;
    struct batch batch;
    while (receive(fd, &batch, sizeof batch)) {
        bytes = ph_realloc(bytes, batch.bytes);
        if (!receive(fd, bytes, batch.bytes))
            return;
        struct ph_unpack frame;
        struct record *records = ph_alloc(batch.count * sizeof *records + batch.rest_bytes);
        if (batch.rest_bytes && !receive(fd, records + batch.count, batch.rest_bytes))
            return;
        ph_unpack_init(&frame, bytes, batch.bytes);
        for (uint32_t i = 0; i < batch.count; i++) {
            if (!decode(&frame, &records[i]))
                return;
            add(table, &records[i]);
        }
        if (!transmit(fd, &batch.count, sizeof batch.count))
            return;
    }
}

/* ---- The sending process --------------------------------------------------------------------- */

static size_t rest_of(unsigned state_bytes)
{
    return state_bytes > PH_PIPELINE_STATE_MAX ? state_bytes - PH_PIPELINE_STATE_MAX : 0;
}

static void encode(struct ph_text *out, const struct record *record, unsigned state_bytes)
{
    ph_pack_str(out, record->id, strlen(record->id));
    ph_pack_str(out, record->module, strlen(record->module));
    ph_pack_str(out, record->args, strlen(record->args));
    ph_pack_uint(out, record->epoch);
    ph_pack_uint(out, record->number);
    ph_pack_bin(out, record->state, state_bytes - rest_of(state_bytes));
}

/* The rests of all states lie behind the records. */
static struct record *make_records(uint64_t count, size_t rest, struct cds_lfht *table)
{
    struct record *records = ph_alloc(count * (sizeof *records + rest));
    memset(records + count, 1, count * rest);
    for (uint64_t i = 0; i < count; i++) {
        struct record *record = &records[i];
        snprintf(record->id, sizeof record->id, "w-%u", (unsigned)(i + 1));
        snprintf(record->module, sizeof record->module, "counter");
        record->epoch = UINT64_C(1) << 40;
        record->number = i;
        memset(record->state, (int)i, sizeof record->state);
        add(table, record);
    }
    return records;
}

/* An acknowledged batch is taken out. */
static bool drop_batch(int fd, struct cds_lfht *table, struct record *records, uint64_t *dropped)
{
    uint32_t count;
    if (!receive(fd, &count, sizeof count))
        return false;
    for (uint32_t i = 0; i < count; i++) {
        ph_rcu_enter();
        cds_lfht_del(table, &records[*dropped + i].node);
        ph_rcu_exit();
    }
    *dropped += count;
    return true;
}

static bool give_all(int fd, struct cds_lfht *table, struct record *records, uint64_t count,
                     unsigned state_bytes)
{
    struct ph_text bytes = PH_TEXT_INIT;
    uint64_t sent = 0, dropped = 0;
    bool alive = true;
    while (alive && sent < count) {
        struct batch batch = {.count = count - sent < BATCH ? (uint32_t)(count - sent) : BATCH};
        ph_text_clear(&bytes);
        for (uint32_t i = 0; i < batch.count; i++)
            encode(&bytes, &records[sent + i], state_bytes);
        batch.bytes = (uint32_t)bytes.length;
        batch.rest_bytes = batch.count * rest_of(state_bytes);
        alive =
            transmit(fd, &batch, sizeof batch) && transmit(fd, bytes.data, bytes.length) &&
            transmit(fd, (char *)(records + count) + sent * rest_of(state_bytes), batch.rest_bytes);
        sent += batch.count;
        if (alive && sent - dropped >= (uint64_t)IN_FLIGHT * BATCH)
            alive = drop_batch(fd, table, records, &dropped);
    }
    while (alive && dropped < count)
        alive = drop_batch(fd, table, records, &dropped);
    ph_text_fini(&bytes);
    return alive;
}

/* ---- Both ------------------------------------------------------------------------------------ */

/* The other process, which runs `serve` and ends when the descriptor that is returned is
 * closed. */
static int fork_other(const struct ph_bench_setup *setup, void (*serve)(int fd, uint64_t arg),
                      uint64_t arg, pid_t *pid)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds))
        ph_bench_fail(setup, -errno, "cannot make a socket: %s", ph_error_text(-errno));
    *pid = fork();
    if (*pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        close(fds[0]);
        ph_rcu_join_thread();
        serve(fds[1], arg);
        _exit(0);
    }
    if (*pid < 0)
        ph_bench_fail(setup, -errno, "cannot make a process: %s", ph_error_text(-errno));
    close(fds[1]);
    return fds[0];
}

static void end_other(const struct ph_bench_setup *setup, int fd, pid_t pid, bool done)
{
    close(fd);
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
    if (!done)
        ph_bench_fail(setup, PH_EFAILED, "the pipeline's other process has ended");
}

double ph_pipeline_run(const struct ph_bench_setup *setup, unsigned state_bytes)
{
    uint64_t count = setup->children;
    pid_t pid;
    int fd = fork_other(setup, take_all, count, &pid);
    ph_rcu_join_thread();
    struct cds_lfht *table = create_table(count);
    struct record *records = make_records(count, rest_of(state_bytes), table);
    uint64_t start_ns = ph_now_ns();
    bool done = give_all(fd, table, records, count, state_bytes);
    double seconds = ph_stage_since(start_ns);
    end_other(setup, fd, pid, done);
    return seconds;
}

static void answer_trips(int fd, uint64_t bytes)
{
    char *state = ph_alloc(bytes);
    while (receive(fd, state, bytes) && transmit(fd, state, 1)) {
    }
}

void ph_pipeline_trips(const struct ph_bench_setup *setup, size_t bytes, uint64_t times, double *ms)
{
    pid_t pid;
    int fd = fork_other(setup, answer_trips, bytes, &pid);
    char *state = ph_alloc(bytes), byte;
    memset(state, 1, bytes);
    /* The first one touches the other's memory. */
    bool done = transmit(fd, state, bytes) && receive(fd, &byte, 1);
    for (uint64_t i = 0; done && i < times; i++) {
        uint64_t start_ns = ph_now_ns();
        done = transmit(fd, state, bytes) && receive(fd, &byte, 1);
        ms[i] = ph_stage_since(start_ns) * 1e3;
    }
    ph_free(state);
    end_other(setup, fd, pid, done);
}
