#include "bench/measure.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/ending.h"
#include "bench/scratch.h"
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"

enum { PROGRESS_MS = 1000 };

/* What a measuring process sends back; smaller than PIPE_BUF, so one write. */
struct answer {
    int code;
    double values[PH_BENCH_FIGURES_MAX];
    struct ph_error error;
};

/* The values of all rounds of one figure. */
struct series {
    double ours[PH_BENCH_ROUNDS_MAX], ceiling[PH_BENCH_ROUNDS_MAX], ratio[PH_BENCH_ROUNDS_MAX];
};

pid_t ph_bench_fork(void)
{
    pid_t pid = fork();
    if (pid == 0 && !ph_alloc_start_purging())
        fprintf(stderr, "prochub bench: memory is given back by those who free it\n");
    return pid;
}

static _Noreturn void answer_and_exit(const struct ph_bench_setup *setup,
                                      const struct answer *answer)
{
    ssize_t written = write(setup->answer_fd, answer, sizeof *answer);
    _exit(written == (ssize_t)sizeof *answer ? 0 : 1);
}

void ph_bench_fail(const struct ph_bench_setup *setup, int code, const char *format, ...)
{
    struct answer answer = {.code = code};
    va_list args;
    va_start(args, format);
    vsnprintf(answer.error.text, sizeof answer.error.text, format, args);
    va_end(args);
    answer_and_exit(setup, &answer);
}

void ph_bench_check(const struct ph_bench_setup *setup, int rc, const struct ph_error *error)
{
    if (rc)
        ph_bench_fail(setup, rc, "%s", error && error->text[0] ? error->text : ph_error_text(rc));
}

static _Noreturn void measure_and_exit(ph_bench_fn fn, const struct ph_bench_setup *setup,
                                       const char *directory, int fd)
{
    struct ph_bench_setup here = *setup;
    struct answer answer = {0};
    here.answer_fd = fd;
    here.directory = directory;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    ph_ending_release(setup->ending);
    fn(&here, answer.values);
    answer_and_exit(&here, &answer);
}

static void tell_progress(const struct ph_bench_setup *setup)
{
    if (setup->progress)
        setup->progress(setup->progress_arg, setup->round);
}

/* Waits until `fd` can be read. False: a signal has come, and the measuring process is killed. */
static bool await_answer(const struct ph_bench_setup *setup, int fd, pid_t pid)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN},
                           {.fd = setup->ending->fd, .events = POLLIN}};
    int ready;
    while ((ready = poll(fds, PH_COUNT_OF(fds), PROGRESS_MS)) == 0 || (ready < 0 && errno == EINTR))
        tell_progress(setup);
    if (fds[1].revents)
        kill(pid, SIGKILL);
    return !fds[1].revents;
}

static void read_answer(const struct ph_bench_setup *setup, int fd, pid_t pid,
                        struct answer *answer)
{
    size_t length = 0;
    ssize_t got;
    while (await_answer(setup, fd, pid) &&
           (got = read(fd, (char *)answer + length, sizeof *answer - length)) != 0) {
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            break;
        length += (size_t)got;
    }
    int status = 0;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (length == sizeof *answer && status == 0)
        return;
    answer->code = PH_EFAILED;
    if (WIFSIGNALED(status))
        ph_error_set(&answer->error, PH_EFAILED, "the measuring process died of signal %d",
                     WTERMSIG(status));
    else
        ph_error_set(&answer->error, PH_EFAILED, "the measuring process ended with code %d",
                     WEXITSTATUS(status));
}

static int run_forked(ph_bench_fn fn, const struct ph_bench_setup *setup, const char *directory,
                      double *values, struct ph_error *error)
{
    int fds[2];
    struct answer answer = {0};
    if (pipe(fds))
        return ph_error_set(error, -errno, "cannot make a pipe: %s", ph_error_text(-errno));
    fflush(NULL); /* what is buffered must not be written twice */
    pid_t pid = ph_bench_fork();
    if (pid == 0) {
        close(fds[0]);
        measure_and_exit(fn, setup, directory, fds[1]);
    }
    int code = -errno;
    close(fds[1]);
    if (pid > 0)
        read_answer(setup, fds[0], pid, &answer);
    close(fds[0]);
    if (pid < 0)
        return ph_error_set(error, code, "cannot make a process: %s", ph_error_text(code));
    memcpy(values, answer.values, sizeof answer.values);
    if (answer.code)
        *error = answer.error;
    return answer.code;
}

static int run_apart(ph_bench_fn fn, const struct ph_bench_setup *setup, double *values,
                     struct ph_error *error)
{
    char directory[PH_SCRATCH_PATH_BYTES] = "";
    int rc = setup->files ? ph_scratch_make(directory, error) : 0;
    if (rc)
        return rc;
    rc = run_forked(fn, setup, directory, values, error);
    if (setup->files)
        ph_scratch_remove(directory);
    return rc;
}

static int compare(const void *left, const void *right)
{
    double a = *(const double *)left, b = *(const double *)right;
    return (a > b) - (a < b);
}

double ph_bench_percentile(double *samples, size_t count, unsigned percent)
{
    qsort(samples, count, sizeof *samples, compare);
    return samples[percent < 100 ? count * percent / 100 : count - 1];
}

/* Sorts. */
static double median(double *values, unsigned count)
{
    qsort(values, count, sizeof *values, compare);
    unsigned middle = count / 2;
    return count % 2 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
}

static void sum_up(struct series *series, unsigned rounds, struct ph_bench_result *result)
{
    result->value = median(series->ours, rounds);
    result->min = series->ours[0];
    result->max = series->ours[rounds - 1];
    result->ceiling = median(series->ceiling, rounds);
    result->ceiling_min = series->ceiling[0];
    result->ceiling_max = series->ceiling[rounds - 1];
    result->ratio = median(series->ratio, rounds);
}

static double part_of(double ours, double ceiling, bool cost)
{
    double whole = cost ? ours : ceiling;
    return whole > 0 ? (cost ? ceiling : ours) / whole : 0;
}

int ph_bench_measure(const struct ph_bench_case *which, const struct ph_bench_setup *setup,
                     unsigned rounds, struct ph_bench_result *results, struct ph_error *error)
{
    struct series series[PH_BENCH_FIGURES_MAX];
    struct ph_bench_setup now = *setup;
    for (unsigned round = 0; round < rounds; round++) {
        double ours[PH_BENCH_FIGURES_MAX], ceiling[PH_BENCH_FIGURES_MAX];
        now.round = round;
        tell_progress(&now);
        int rc = run_apart(which->ours, &now, ours, error);
        if (rc == 0)
            rc = run_apart(which->ceiling, &now, ceiling, error);
        if (rc)
            return rc;
        for (size_t i = 0; i < PH_BENCH_FIGURES_MAX; i++) {
            series[i].ours[round] = ours[i];
            series[i].ceiling[round] = ceiling[i];
            series[i].ratio[round] = part_of(ours[i], ceiling[i], which->figures[i].cost);
        }
    }
    for (size_t i = 0; i < PH_BENCH_FIGURES_MAX && which->figures[i].name; i++)
        sum_up(&series[i], rounds, &results[i]);
    return 0;
}
