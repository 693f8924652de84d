#include "bench/traffic.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/base/waiter.h"

enum { CALL_NS = 20000, BYTE_NS = 4, WAITING_MAX = 16384 };

struct ph_traffic {
    struct ph_stage *stage;
    pthread_t thread;
    atomic_bool over;
    struct ph_op *calls[WAITING_MAX]; /* a ring, by the number of the call */
};

static void call(struct ph_traffic *traffic, uint64_t number)
{
    struct ph_stage *stage = traffic->stage;
    struct ph_op **op = &traffic->calls[number % WAITING_MAX];
    char id[PH_STAGE_ID_BYTES];
    if (*op)
        ph_stage_wait(stage, *op);
    snprintf(id, sizeof id, "w-%u", 1 + (unsigned)(ph_mix(1, number) % stage->setup->children));
    ph_bench_check(stage->setup, ph_call(stage->hub, id, "check", strlen("check"), op), NULL);
}

/* Each millisecond it makes the calls that have become due. */
static void *keep_calling(void *arg)
{
    struct ph_traffic *traffic = arg;
    const struct timespec pause = {.tv_nsec = 1000000};
    uint64_t state_ns = traffic->stage->setup->move.state_bytes * BYTE_NS;
    uint64_t each_ns = state_ns > CALL_NS ? state_ns : CALL_NS, start_ns = ph_now_ns();
    for (uint64_t number = 0; !atomic_load(&traffic->over);) {
        if (start_ns + number * each_ns <= ph_now_ns())
            call(traffic, number++);
        else
            nanosleep(&pause, NULL);
    }
    return NULL;
}

struct ph_traffic *ph_traffic_start(struct ph_stage *stage)
{
    struct ph_traffic *traffic = ph_alloc(sizeof *traffic);
    traffic->stage = stage;
    if (pthread_create(&traffic->thread, NULL, keep_calling, traffic))
        ph_bench_fail(stage->setup, PH_EFAILED, "cannot start a thread");
    return traffic;
}

void ph_traffic_end(struct ph_traffic *traffic)
{
    atomic_store(&traffic->over, true);
    pthread_join(traffic->thread, NULL);
    for (size_t i = 0; i < WAITING_MAX && traffic->calls[i]; i++)
        ph_stage_wait(traffic->stage, traffic->calls[i]);
    ph_free(traffic);
}
