/* Reads /proc. A file that cannot be read usually means that the process has just ended, which is
 * no error. */
#include "engine/base/proctree.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "engine/base/alloc.h"

enum { PATH_BYTES = 64, READ_BYTES = 4096, DESCENDANTS_MAX = 65536 };
enum {
    STAT_STATE = 3,
    STAT_PARENT = 4,
    STAT_FLAGS = 9,
    STAT_THREADS = 20,
    STAT_START = 22,
    STAT_IGNORED = 33,
    STAT_CAUGHT = 34
}; /* fields of /proc/PID/stat */

void ph_pids_fini(struct ph_pids *pids)
{
    ph_free(pids->pid);
    *pids = (struct ph_pids){0};
}

void ph_pids_add(struct ph_pids *pids, pid_t pid)
{
    if (pids->count == pids->capacity) {
        pids->capacity = pids->capacity ? pids->capacity * 2 : 64;
        pids->pid = ph_realloc(pids->pid, pids->capacity * sizeof *pids->pid);
    }
    pids->pid[pids->count++] = pid;
}

bool ph_pids_has(const struct ph_pids *pids, pid_t pid)
{
    for (size_t i = 0; i < pids->count; i++)
        if (pids->pid[i] == pid)
            return true;
    return false;
}

/* Reads numbers such as "12 345 6 ". A number may be split between two reads. */
static void parse_numbers(int fd, struct ph_pids *pids)
{
    char buffer[READ_BYTES];
    pid_t number = 0;
    ssize_t got;
    while ((got = read(fd, buffer, sizeof buffer)) > 0) {
        for (ssize_t i = 0; i < got; i++) {
            if (isdigit((unsigned char)buffer[i])) {
                number = number * 10 + (buffer[i] - '0');
                continue;
            }
            if (number > 0)
                ph_pids_add(pids, number);
            number = 0;
        }
    }
    if (number > 0)
        ph_pids_add(pids, number);
}

static bool children_of_thread(pid_t process, long thread, struct ph_pids *children)
{
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "/proc/%d/task/%ld/children", (int)process, thread);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    parse_numbers(fd, children);
    close(fd);
    return true;
}

static bool children_of_threads(pid_t parent, struct ph_pids *children)
{
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "/proc/%d/task", (int)parent);
    DIR *tasks = opendir(path);
    if (!tasks)
        return true; /* the process is gone, and has no children */
    bool known = false;
    for (struct dirent *entry = readdir(tasks); entry; entry = readdir(tasks)) {
        if (isdigit((unsigned char)entry->d_name[0]) &&
            children_of_thread(parent, atol(entry->d_name), children))
            known = true;
    }
    closedir(tasks);
    return known;
}

bool ph_proctree_read(pid_t pid, const char *name, char *text, size_t size)
{
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    text[0] = '\0';
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    ssize_t got = read(fd, text, size - 1);
    close(fd);
    text[got > 0 ? got : 0] = '\0';
    return got > 0;
}

/* A number of /proc/PID/stat, or the letter of the state; 0: it is gone. */
static uint64_t stat_field(pid_t pid, int wanted)
{
    char text[1024];
    /* The second field is a name, which may contain anything, including brackets. */
    const char *at = ph_proctree_read(pid, "stat", text, sizeof text) ? strrchr(text, ')') : NULL;
    for (int field = 2; at && field < wanted; field++)
        at = strchr(at + 1, ' ');
    if (at && wanted == STAT_STATE)
        return (unsigned char)at[1];
    return at ? strtoull(at, NULL, 10) : 0;
}

pid_t ph_proctree_parent(pid_t pid)
{
    return (pid_t)stat_field(pid, STAT_PARENT);
}

uint64_t ph_proctree_born_ms(pid_t pid)
{
    return stat_field(pid, STAT_START) * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
}

/* A process also shows as a zombie if only its first thread has ended. */
bool ph_proctree_runs(pid_t pid, uint64_t born_ms)
{
    uint64_t state = stat_field(pid, STAT_STATE);
    return state && (state != 'Z' || stat_field(pid, STAT_THREADS) > 1) &&
           ph_proctree_born_ms(pid) == born_ms;
}

bool ph_proctree_has_died(pid_t pid)
{
    int fd = (int)syscall(SYS_pidfd_open, pid, 0);
    if (fd < 0)
        return errno == ESRCH;
    struct pollfd polled = {.fd = fd, .events = POLLIN};
    bool died = poll(&polled, 1, 0) == 1;
    close(fd);
    return died;
}

bool ph_proctree_ignores(pid_t pid, int signal_number)
{
    if (signal_number == SIGWINCH || signal_number == SIGURG || signal_number == SIGCHLD ||
        signal_number == SIGCONT) /* these are ignored by default */
        return !(stat_field(pid, STAT_CAUGHT) >> (signal_number - 1) & 1);
    return signal_number < 32 && stat_field(pid, STAT_IGNORED) >> (signal_number - 1) & 1;
}

bool ph_proctree_has_executed(pid_t pid)
{
    enum { FORKED_WITHOUT_EXEC = 0x40 }; /* PF_FORKNOEXEC, which ps shows as flag 1 */
    return !(stat_field(pid, STAT_FLAGS) & FORKED_WITHOUT_EXEC);
}

uint64_t ph_proctree_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static void scan_all(pid_t parent, struct ph_pids *children)
{
    DIR *processes = opendir("/proc");
    if (!processes)
        return;
    for (struct dirent *entry = readdir(processes); entry; entry = readdir(processes)) {
        pid_t pid = (pid_t)atol(entry->d_name);
        if (pid > 0 && ph_proctree_parent(pid) == parent)
            ph_pids_add(children, pid);
    }
    closedir(processes);
}

void ph_proctree_children(pid_t parent, struct ph_pids *children)
{
    if (!children_of_threads(parent, children))
        scan_all(parent, children);
}

void ph_proctree_descendants(pid_t top, struct ph_pids *below)
{
    ph_proctree_children(top, below);
    for (size_t i = 0; i < below->count && below->count < DESCENDANTS_MAX; i++)
        ph_proctree_children(below->pid[i], below);
}
