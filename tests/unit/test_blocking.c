#include "engine/base/blocking.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "tests/lib/no_threads.h"

enum { HANGING = 20, OTHERS = 20, LONG_MS = 20000 };

/* Jobs that hang until the gate is open, and others. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool open;
    unsigned lost;
} gate = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

static struct task {
    struct ph_blocking_job job;
    bool hangs, ran, done;
} tasks[HANGING + OTHERS];

static void run(struct ph_blocking_job *job)
{
    struct task *task = ph_container_of(job, struct task, job);
    pthread_mutex_lock(&gate.lock);
    while (task->hangs && !gate.open)
        pthread_cond_wait(&gate.changed, &gate.lock);
    pthread_mutex_unlock(&gate.lock);
    task->ran = true;
}

static void done(struct ph_blocking_job *job)
{
    ph_container_of(job, struct task, job)->done = true;
}

static void lost(struct ph_blocking_job *job)
{
    (void)job;
    pthread_mutex_lock(&gate.lock);
    gate.lost++;
    pthread_cond_broadcast(&gate.changed);
    pthread_mutex_unlock(&gate.lock);
}

static bool others_are_done(void)
{
    for (size_t i = HANGING; i < HANGING + OTHERS; i++) {
        if (!tasks[i].done)
            return false;
    }
    return true;
}

/* The others get threads of their own; those that hang are left behind by the end of the pool, and
 * freed when they come back. */
static void jobs_that_hang_hold_up_no_other(void **state)
{
    struct ph_loop loop;
    struct ph_blocking *pool;
    (void)state;
    assert_int_equal(ph_loop_init(&loop), 0);
    assert_int_equal(ph_blocking_create(&loop, &pool), 0);
    for (size_t i = 0; i < HANGING + OTHERS; i++) {
        tasks[i] =
            (struct task){.job = {.run = run, .done = done, .lost = lost}, .hangs = i < HANGING};
        ph_blocking_begin(pool, &tasks[i].job);
    }
    while (!others_are_done())
        ph_loop_turn(&loop, LONG_MS);
    ph_blocking_close(pool);
    ph_loop_fini(&loop);
    pthread_mutex_lock(&gate.lock);
    assert_int_equal(gate.lost, 0);
    gate.open = true;
    pthread_cond_broadcast(&gate.changed);
    while (gate.lost < HANGING)
        pthread_cond_wait(&gate.changed, &gate.lock);
    pthread_mutex_unlock(&gate.lock);
    for (size_t i = 0; i < HANGING; i++)
        assert_true(tasks[i].ran && !tasks[i].done);
}

/* Whoever waits for all jobs has had their `done`. */
static void finish_waits_for_all(void **state)
{
    struct ph_loop loop;
    struct ph_blocking *pool;
    struct task task = {.job = {.run = run, .done = done, .lost = lost}};
    (void)state;
    assert_int_equal(ph_loop_init(&loop), 0);
    assert_int_equal(ph_blocking_create(&loop, &pool), 0);
    ph_blocking_begin(pool, &task.job);
    ph_blocking_finish(pool, LONG_MS);
    assert_true(task.ran && task.done);
    ph_blocking_close(pool);
    ph_loop_fini(&loop);
}

/* A restart that failed instead would count against max_restarts, and give its service up. */
static void job_waits_for_a_thread(void **state)
{
    struct ph_loop loop;
    struct ph_blocking *pool;
    struct task task = {.job = {.run = run, .done = done, .lost = lost}};
    (void)state;
    assert_int_equal(ph_loop_init(&loop), 0);
    assert_int_equal(ph_blocking_create(&loop, &pool), 0);
    size_t usual = refuse_threads();
    ph_blocking_begin(pool, &task.job);
    bool finished = ph_blocking_finish(pool, 0);
    allow_threads(usual);
    assert_false(finished);
    assert_true(ph_blocking_finish(pool, LONG_MS));
    assert_true(task.ran && task.done);
    ph_blocking_close(pool);
    ph_loop_fini(&loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jobs_that_hang_hold_up_no_other),
        cmocka_unit_test(finish_waits_for_all),
        cmocka_unit_test(job_waits_for_a_thread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
