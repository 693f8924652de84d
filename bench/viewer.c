#include "bench/viewer.h"

#include <errno.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "bench/scratch.h"
#include "engine/base/text.h"
#include "engine/base/waiter.h"
#include "ipc/control/control.h"
#include "ipc/control/control_access.h"

enum { ANSWER_MS = 60000 };

/* The console is this program, or the one beside a keeper that was named. */
static void find_console(const struct ph_bench_setup *setup, struct ph_text *path)
{
    const char *slash = setup->keeper_path ? strrchr(setup->keeper_path, '/') : NULL;
    if (slash)
        ph_text_printf(path, "%.*s/prochub", (int)(slash - setup->keeper_path), setup->keeper_path);
    if (slash && access(path->data, X_OK) == 0)
        return;
    ph_text_clear(path);
    ph_text_put(path, "/proc/self/exe");
}

static void spawn(struct ph_viewer *viewer, const char *path, const char *verb,
                  const char *endpoint)
{
    static const char *const environment[] = {"TERM=xterm-256color", "LANG=C.UTF-8",
                                              "XDG_CONFIG_HOME=/nonexistent", NULL};
    struct termios raw = {0};
    cfmakeraw(&raw);
    cfsetspeed(&raw, B38400);
    viewer->pid = forkpty(&viewer->fd, NULL, &raw, &(struct winsize){.ws_row = 24, .ws_col = 80});
    if (viewer->pid < 0)
        ph_bench_fail(viewer->setup, -errno, "no pseudo-terminal: %s", strerrordesc_np(errno));
    if (viewer->pid > 0)
        return;
    execle(path, path, verb, endpoint, NULL, environment);
    _exit(127);
}

/* Appends what is written next. False: nothing was until the deadline. */
static bool take(struct ph_viewer *viewer, uint64_t deadline_ms, struct ph_text *out)
{
    char bytes[16384];
    uint64_t now_ms = ph_now_ms();
    if (poll(&(struct pollfd){.fd = viewer->fd, .events = POLLIN}, 1,
             deadline_ms > now_ms ? (int)(deadline_ms - now_ms) : 0) <= 0)
        return false;
    ssize_t count = read(viewer->fd, bytes, sizeof bytes);
    if (count <= 0)
        ph_bench_fail(viewer->setup, PH_EFAILED, "the program on the terminal has ended");
    ph_text_append(out, bytes, (size_t)count);
    return true;
}

static double seconds_of(clockid_t clock)
{
    struct timespec used = {0};
    clock_gettime(clock, &used);
    return (double)used.tv_sec + (double)used.tv_nsec / 1e9;
}

void ph_viewer_open(struct ph_viewer *viewer, struct ph_stage *stage, bool console)
{
    struct ph_text path = PH_TEXT_INIT;
    struct ph_error error = {0};
    char endpoint[PH_SCRATCH_PATH_BYTES + 16];
    *viewer = (struct ph_viewer){.setup = stage->setup};
    if (!console) {
        spawn(viewer, "/bin/cat", "-u", "-");
        return;
    }
    snprintf(endpoint, sizeof endpoint, "ipc://%s/node", stage->setup->directory);
    ph_bench_check(stage->setup,
                   ph_control_open(stage->node, endpoint, &(struct ph_control_access){0},
                                   &(struct ph_control_owner){0}, &viewer->control, &error),
                   &error);
    ph_bench_check(stage->setup, ph_control_serve(viewer->control, &error), &error);
    find_console(stage->setup, &path);
    spawn(viewer, path.data, "attach", endpoint);
    ph_text_fini(&path);
    ph_viewer_press(viewer, "", "ALERTS");
}

void ph_viewer_close(struct ph_viewer *viewer)
{
    kill(viewer->pid, SIGKILL);
    waitpid(viewer->pid, NULL, 0);
    close(viewer->fd);
    if (viewer->control)
        ph_control_stop(viewer->control);
}

void ph_viewer_press(struct ph_viewer *viewer, const char *key, const char *text)
{
    struct ph_text written = PH_TEXT_INIT;
    uint64_t deadline_ms = ph_now_ms() + ANSWER_MS;
    dprintf(viewer->fd, "%s", viewer->control ? key : text);
    while (!strstr(ph_text_str(&written), text))
        if (!take(viewer, deadline_ms, &written))
            ph_bench_fail(viewer->setup, PH_ETIMEOUT, "the terminal does not show \"%s\"", text);
    ph_text_fini(&written);
}

double ph_viewer_read(struct ph_viewer *viewer, double seconds)
{
    struct ph_text written = PH_TEXT_INIT;
    uint64_t deadline_ms = ph_now_ms() + (uint64_t)(seconds * 1000);
    while (take(viewer, deadline_ms, &written))
        continue;
    double bytes = (double)written.length;
    ph_text_fini(&written);
    return bytes;
}

double ph_viewer_cpu_seconds(const struct ph_viewer *viewer)
{
    clockid_t clock;
    ph_bench_check(viewer->setup, -clock_getcpuclockid(viewer->pid, &clock), NULL);
    return seconds_of(clock) + seconds_of(CLOCK_PROCESS_CPUTIME_ID);
}
