/* Programs that run once: executables of hooks (ph_monitor_run_any) and commands of checks. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "engine/child/child.h"
#include "engine/child/keeper/bounds.h"
#include "engine/child/process/monitor_inside.h"
#include "engine/child/process/preparation.h"

enum { OUTPUT_MAX = 64 * 1024, DRAIN_READS = 64 };

struct ph_run {
    struct ph_monitor *monitor;
    struct ph_spawn spawn;
    struct ph_source source; /* its standard output */
    struct ph_alarm timeout;
    char *path, *input;
    char *argv[3]; /* the path, or a shell with the path as its command */
    size_t argc;
    char shell[8], option[3];
    char *id; /* id of the request's child, or NULL */
    struct ph_environ environ;
    struct ph_identity identity;
    uint64_t epoch;
    struct ph_run_request request; /* its texts are `path` and `input` */
    uint64_t began_ms;
    bool timed_out;
    char *output; /* at most OUTPUT_MAX bytes: the first of a hook, the last of a check */
    size_t output_length;
    struct ph_run *next; /* in the list of finished runs */
};

static struct ph_run *of_spawn(struct ph_spawn *spawn)
{
    return ph_container_of(spawn, struct ph_run, spawn);
}

/* ---- Output ---------------------------------------------------------------------------------- */

/* Drops the oldest output, so that `length` more bytes fit. Half of it goes at once, or each short
 * line would move all the others. */
static void make_room(struct ph_run *run, size_t length)
{
    _Static_assert((size_t)PH_MONITOR_READ_BYTES <= OUTPUT_MAX, "one read fits");
    if (length <= OUTPUT_MAX - run->output_length)
        return;
    size_t kept = length < OUTPUT_MAX / 2 ? OUTPUT_MAX / 2 : OUTPUT_MAX - length;
    memmove(run->output, run->output + run->output_length - kept, kept);
    run->output_length = kept;
}

static void keep_output(struct ph_run *run, const char *bytes, size_t length)
{
    if (!run->output)
        run->output = ph_alloc(OUTPUT_MAX);
    if (run->request.child) /* a check, whose last line is its reason */
        make_room(run, length);
    if (length > OUTPUT_MAX - run->output_length)
        length = OUTPUT_MAX - run->output_length; /* the rest is read and dropped */
    memcpy(run->output + run->output_length, bytes, length);
    run->output_length += length;
}

static bool read_output(struct ph_run *run)
{
    ssize_t got = read(run->source.fd, run->monitor->buffer, PH_MONITOR_READ_BYTES);
    if (got > 0) {
        keep_output(run, run->monitor->buffer, (size_t)got);
        return true;
    }
    if (got == 0 || (errno != EAGAIN && errno != EINTR))
        ph_loop_remove(&run->monitor->loop, &run->source);
    return false;
}

static void output_ready(struct ph_source *source, uint32_t events)
{
    (void)events;
    read_output(ph_container_of(source, struct ph_run, source));
}

/* ---- The keeper's calls ---------------------------------------------------------------------- */

/* Writes the input into a memfd, so that the monitor never waits for the program to read it. */
static int open_input(const struct ph_run *run)
{
    int fd = memfd_create("prochub-hook", MFD_CLOEXEC);
    size_t written = 0;
    while (fd >= 0 && written < run->request.length) {
        ssize_t got = write(fd, run->input + written, run->request.length - written);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0) {
            close(fd);
            return -errno;
        }
        written += (size_t)got;
    }
    if (fd < 0 || lseek(fd, 0, SEEK_SET) < 0)
        return -errno;
    return fd;
}

static int open_fds(struct ph_run *run, struct ph_packet *packet)
{
    int ends[2];
    int input = open_input(run);
    if (input < 0)
        return input;
    ph_packet_add_fd(packet, PH_KEEPER_STDIN, input);
    if (pipe2(ends, O_CLOEXEC) < 0)
        return -errno;
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    ph_packet_add_fd(packet, PH_KEEPER_STDOUT, ends[1]);
    int error = run->request.spec ? fcntl(ends[1], F_DUPFD_CLOEXEC, 0) : -1;
    if (error >= 0)
        ph_packet_add_fd(packet, PH_KEEPER_STDERR, error);
    return ph_loop_add(&run->monitor->loop, &run->source, ends[0], EPOLLIN);
}

static struct ph_program program_of(struct ph_run *run)
{
    const struct ph_spec *spec = run->request.spec;
    struct ph_program program = {.argv = run->argv,
                                 .argc = run->argc,
                                 .base = &run->monitor->environ,
                                 .bounds = ph_bounds_usual()};
    if (!spec)
        return program;
    program.cwd = spec->cwd;
    program.user = spec->user;
    program.group = spec->group;
    program.identity = run->identity;
    program.env = run->environ.pairs;
    program.env_count = run->environ.count;
    program.ignore_pipe = ph_spec_ignores_pipe(spec);
    program.bounds = ph_bounds_of(spec, run->monitor->own_nofile);
    program.id = run->id;
    program.epoch = run->epoch;
    program.passive = run->request.passive;
    return program;
}

/* The time counts from here on, since the wait behind other starts is not the command's fault. */
static int pack(struct ph_spawn *spawn, struct ph_packet *packet, struct ph_exit *failure)
{
    struct ph_run *run = of_spawn(spawn);
    struct ph_program program = program_of(run);
    uint64_t timeout_ms = run->request.timeout_ms;
    if (timeout_ms < UINT64_MAX - ph_now_ms())
        ph_alarm_limit(&run->monitor->loop, &run->timeout, timeout_ms, timeout_ms);
    int rc = open_fds(run, packet);
    if (rc < 0)
        return ph_exec_failure(failure, -rc, "cannot make descriptors for '%.100s': %s", run->path,
                               strerror(-rc));
    return ph_packet_build(packet, &program, spawn->mark, failure);
}

static void nothing_more(struct ph_spawn *spawn)
{
    (void)spawn;
}

static void explain(struct ph_spawn *spawn, enum ph_keeper_stage stage, int error,
                    struct ph_exit *failure)
{
    struct ph_program program = program_of(of_spawn(spawn));
    ph_program_explain(&program, stage, error, failure);
}

static void ended(struct ph_spawn *spawn, const struct ph_exit *exit)
{
    struct ph_run *run = of_spawn(spawn);
    for (int reads = 0; run->source.fd >= 0 && reads < DRAIN_READS; reads++) {
        if (!read_output(run))
            break;
    }
    ph_loop_remove(&run->monitor->loop, &run->source);
    ph_alarm_cancel(&run->timeout);
    struct ph_run_result result = {
        .exit = *exit,
        .timed_out = run->timed_out,
        .elapsed_ms = ph_now_ms() - run->began_ms,
        .output = run->output ? run->output : "",
        .output_length = run->output_length,
    };
    run->request.done(run->request.arg, &result);
    run->next = run->monitor->finished_runs;
    run->monitor->finished_runs = run;
}

static const struct ph_spawn_calls run_calls = {
    .pack = pack,
    .spawned = nothing_more,
    .explain = explain,
    .before_end = nothing_more,
    .ended = ended,
};

/* ---- Life ------------------------------------------------------------------------------------ */

static void time_is_over(struct ph_alarm *alarm)
{
    struct ph_run *run = ph_container_of(alarm, struct ph_run, timeout);
    run->timed_out = true;
    ph_spawn_kill(&run->monitor->keeper, &run->spawn);
}

static void set_command(struct ph_run *run)
{
    const struct ph_child *child = run->request.child;
    if (!child) {
        run->argv[run->argc++] = run->path;
        return;
    }
    memcpy(run->shell, "/bin/sh", sizeof "/bin/sh");
    memcpy(run->option, "-c", sizeof "-c");
    run->argv[run->argc++] = run->shell;
    run->argv[run->argc++] = run->option;
    run->argv[run->argc++] = run->path;
    ph_spec_get(run->request.spec);
    const struct ph_prepared *prepared = run->request.prepared;
    run->environ = ph_environ_copy(&prepared->environ);
    run->identity = ph_identity_copy(&prepared->identity);
    run->id = ph_copy_text(child->id, strlen(child->id));
    run->epoch =
        atomic_load_explicit(&((struct ph_child *)(uintptr_t)child)->epoch, memory_order_relaxed);
}

struct ph_run *ph_run_create(struct ph_monitor *monitor, const struct ph_run_request *request)
{
    struct ph_run *run = ph_alloc(sizeof *run);
    run->monitor = monitor;
    run->spawn.calls = &run_calls;
    run->spawn.brief = true;
    run->spawn.urgent = !request->child; /* a hook, whose hub counts the time from its request on */
    run->source = (struct ph_source){.fd = -1, .ready = output_ready};
    run->timeout.ring = time_is_over;
    run->request = *request;
    run->path = ph_copy_text(request->path, strlen(request->path));
    set_command(run);
    run->input = ph_copy_text(request->input, request->length);
    return run;
}

void ph_run_start(struct ph_run *run)
{
    run->began_ms = ph_now_ms();
    ph_spawn_start(&run->monitor->keeper, &run->spawn);
}

void ph_run_kill(struct ph_run *run)
{
    ph_spawn_kill(&run->monitor->keeper, &run->spawn);
}

void ph_run_free_finished(struct ph_monitor *monitor)
{
    while (monitor->finished_runs) {
        struct ph_run *run = monitor->finished_runs;
        monitor->finished_runs = run->next;
        ph_free(run->path);
        ph_free(run->id);
        ph_environ_fini(&run->environ);
        ph_identity_fini(&run->identity);
        ph_spec_put(run->request.spec);
        ph_free(run->input);
        ph_free(run->output);
        ph_free(run);
    }
}
