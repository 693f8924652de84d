/*
 * Starts a program in prochub-keeper.
 *
 * The keeper forks and goes on. The new process prepares itself by plain system calls and executes
 * the program. If a step fails, it reports the step through a pipe (keeper_launch.c).
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/keeper/capability.h"
#include "engine/child/keeper/keeper.h"

_Static_assert((int)RLIM_NLIMITS <= (int)PH_KEEPER_LIMITS, "all resources have a place");

enum { OWN_PIDS = 2 };

/* What the new process needs. */
struct launch {
    struct ph_keeper_spawn spawn;
    const uint32_t *groups;
    const char *path, *cwd;
    char **argv, **envp;
    int fds[PH_KEEPER_STANDARD_FDS]; /* descriptors for 0, 1 and 2; -1: keep /dev/null */
    int group;                       /* cgroup.procs of its cgroup, or -1 */
    const int *extra;                /* descriptors for 3, 4, … */
    pid_t keeper;
    char *own_pids[OWN_PIDS]; /* places in environment texts for the new pid, or NULL */
    int failure_fd;           /* write end of the pipe for a failure */
};

/* ---- In the new process: plain system calls only --------------------------------------------- */

static void reset_signals(const struct launch *launch)
{
    struct sigaction standard = {.sa_handler = SIG_DFL}, ignored = {.sa_handler = SIG_IGN};
    const unsigned long kernels[4] = {0}; /* the kernel's struct sigaction, with SIG_DFL */
    for (int number = 1; number < NSIG; number++) {
        /* The C library refuses to change its own two signals. posix_spawn, which started the
         * keeper, leaves them ignored, so the kernel is called directly. */
        if (sigaction(number, &standard, NULL) < 0)
            syscall(SYS_rt_sigaction, number, kernels, NULL, sizeof(uint64_t));
    }
    if (launch->spawn.flags & PH_KEEPER_IGNORE_PIPE)
        sigaction(SIGPIPE, &ignored, NULL);
}

static int take_user(const struct launch *launch)
{
    static const int for_the_node[] = {CAP_SETUID, CAP_SETGID, CAP_KILL};
    const struct ph_keeper_spawn *spawn = &launch->spawn;
    if (!(spawn->flags & PH_KEEPER_USER))
        return 0;
    /* The kernel takes capabilities away only from a process that was root's. */
    for (size_t i = 0; i < PH_COUNT_OF(for_the_node); i++)
        if (ph_capability_needed_for(spawn->uid) && ph_capability_withhold(for_the_node[i]) < 0)
            return -1;
    /* Direct system calls, because the C library would also handle other threads. */
    if (syscall(SYS_setgroups, (size_t)spawn->groups, launch->groups) < 0 ||
        syscall(SYS_setresgid, spawn->gid, spawn->gid, spawn->gid) < 0 ||
        syscall(SYS_setresuid, spawn->uid, spawn->uid, spawn->uid) < 0)
        return -1;
    return 0;
}

static int set_limits(const struct launch *launch)
{
    const struct ph_keeper_bounds *bounds = &launch->spawn.bounds;
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur > bounds->nofile) {
        limit.rlim_cur = bounds->nofile; /* the node has raised its own limit */
        setrlimit(RLIMIT_NOFILE, &limit);
    }
    for (int i = 0; i < PH_KEEPER_LIMITS; i++) {
        limit =
            (struct rlimit){.rlim_cur = bounds->limit[i].soft, .rlim_max = bounds->limit[i].hard};
        if (bounds->limits & 1U << i && setrlimit((__rlimit_resource_t)i, &limit) < 0)
            return -1;
    }
    if (getrlimit(RLIMIT_LOCKS, &limit) == 0) {
        limit.rlim_cur = launch->spawn.command.mark; /* the mark, see keeper_wire.h */
        setrlimit(RLIMIT_LOCKS, &limit);
    }
    return 0;
}

static int set_bounds(const struct launch *launch)
{
    const struct ph_keeper_bounds *bounds = &launch->spawn.bounds;
    if (bounds->mask != PH_KEEPER_OWN_MASK)
        umask(bounds->mask);
    if (bounds->nice != PH_KEEPER_OWN_NICE && setpriority(PRIO_PROCESS, 0, bounds->nice) < 0)
        return -1;
    return set_limits(launch);
}

/* Moves the descriptors to 3, 4, … They are copied to high numbers first, because one may be in the
 * place of another. */
static int take_extra_fds(const struct launch *launch)
{
    int moved[PH_KEEPER_EXTRA_FDS];
    int count = (int)launch->spawn.extra;
    for (int i = 0; i < count; i++) {
        moved[i] = fcntl(launch->extra[i], F_DUPFD_CLOEXEC, PH_KEEPER_STANDARD_FDS + count);
        if (moved[i] < 0)
            return -1;
    }
    for (int i = 0; i < count; i++) {
        if (dup2(moved[i], PH_KEEPER_STANDARD_FDS + i) < 0)
            return -1;
    }
    syscall(SYS_close_range, (unsigned)(PH_KEEPER_STANDARD_FDS + count), ~0U, CLOSE_RANGE_CLOEXEC);
    return 0;
}

static int take_fds(const struct launch *launch)
{
    for (int fd = 0; fd < PH_KEEPER_STANDARD_FDS; fd++) {
        if (launch->fds[fd] >= 0 && dup2(launch->fds[fd], fd) < 0)
            return -1;
    }
    return take_extra_fds(launch);
}

static void write_pid(char *at, long pid)
{
    char digits[12];
    int count = 0;
    do {
        digits[count++] = (char)('0' + pid % 10);
        pid /= 10;
    } while (pid > 0);
    while (count > 0)
        *at++ = digits[--count];
    *at = '\0';
}

static enum ph_keeper_stage become(struct launch *launch)
{
    sigset_t none;
    if (setsid() < 0)
        return PH_STAGE_SESSION;
    if (launch->group >= 0 && write(launch->group, "0", 1) < 0)
        return PH_STAGE_GROUP;
    if (take_fds(launch) < 0)
        return PH_STAGE_OUTPUT;
    if (set_bounds(launch) < 0)
        return PH_STAGE_BOUNDS;
    if (take_user(launch) < 0)
        return PH_STAGE_USER;
    /* After the change of user, which clears the setting. The keeper may have died just before, so
     * its pid is checked, too. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != launch->keeper)
        _exit(1);
    if (*launch->cwd && chdir(launch->cwd) < 0)
        return PH_STAGE_DIRECTORY;
    for (int i = 0; i < OWN_PIDS; i++) {
        if (launch->own_pids[i])
            write_pid(launch->own_pids[i], getpid());
    }
    reset_signals(launch);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execve(launch->path, launch->argv, launch->envp);
    return PH_STAGE_EXEC;
}

static void child_main(struct launch *launch)
{
    /* Move the pipe above the numbers of the program's descriptors. */
    int above = PH_KEEPER_STANDARD_FDS + (int)launch->spawn.extra;
    int fd = fcntl(launch->failure_fd, F_DUPFD_CLOEXEC, above);
    struct ph_launch_failure failure = {.stage = PH_STAGE_OUTPUT};
    if (fd >= 0)
        failure.stage = (int32_t)become(launch);
    failure.error = errno;
    (void)!write(fd >= 0 ? fd : launch->failure_fd, &failure, sizeof failure);
    _exit(127);
}

/* ---- In the keeper --------------------------------------------------------------------------- */

/* Splits NUL-terminated texts into an array of `count` pointers and a NULL. */
static char **split(char **text, const char *end, uint32_t count)
{
    char **words = ph_alloc(((size_t)count + 1) * sizeof *words);
    for (uint32_t i = 0; i < count; i++) {
        if (*text >= end) {
            ph_free(words);
            return NULL;
        }
        words[i] = *text;
        *text += strlen(*text) + 1;
    }
    return words;
}

/* Finds the variables in which the new process writes its pid: WATCHDOG_PID=0000000000. */
static void find_own_pids(struct launch *launch)
{
    static const char *const keys[OWN_PIDS] = {"WATCHDOG_PID=", "LISTEN_PID="};
    for (char **text = launch->envp; *text; text++) {
        for (int i = 0; i < OWN_PIDS; i++) {
            size_t length = strlen(keys[i]);
            if (strncmp(*text, keys[i], length) == 0 &&
                strcmp(*text + length, PH_KEEPER_NO_PID) == 0)
                launch->own_pids[i] = *text + length;
        }
    }
}

static bool is_sound(const struct ph_keeper_spawn *spawn, size_t length)
{
    return (spawn->flags & ~(uint32_t)PH_KEEPER_FLAGS) == 0 && spawn->lease < PH_KEEPER_LEASES &&
           spawn->extra <= PH_KEEPER_EXTRA_FDS && spawn->groups <= PH_KEEPER_GROUPS_MAX &&
           spawn->bytes > 0 && spawn->bytes <= PH_KEEPER_PACKET_MAX && spawn->argc > 0 &&
           spawn->argc < spawn->bytes && spawn->envc < spawn->bytes &&
           length == sizeof *spawn + spawn->groups * sizeof(uint32_t) + spawn->bytes;
}

/* Reads a packet. It ends in a NUL (take_packet), so no text can extend beyond its end. */
static bool parse(struct launch *launch, char *packet, size_t length)
{
    if (length < sizeof launch->spawn)
        return false;
    memcpy(&launch->spawn, packet, sizeof launch->spawn);
    if (!is_sound(&launch->spawn, length))
        return false;
    launch->groups = (const uint32_t *)(const void *)(packet + sizeof launch->spawn);
    char *text = packet + sizeof launch->spawn + launch->spawn.groups * sizeof(uint32_t);
    const char *end = text + launch->spawn.bytes;
    char **head = split(&text, end, 2);
    if (!head)
        return false;
    launch->path = head[0];
    launch->cwd = head[1];
    ph_free(head);
    launch->argv = split(&text, end, launch->spawn.argc);
    launch->envp = launch->argv ? split(&text, end, launch->spawn.envc) : NULL;
    if (!launch->envp)
        return false;
    find_own_pids(launch);
    return true;
}

static bool assign_fds(struct launch *launch, const int *fds, size_t count)
{
    static const uint32_t flags[] = {PH_KEEPER_STDIN, PH_KEEPER_STDOUT, PH_KEEPER_STDERR};
    size_t used = 0;
    for (size_t i = 0; i < PH_COUNT_OF(flags); i++) {
        bool wanted = launch->spawn.flags & flags[i];
        if (wanted && used == count)
            return false;
        launch->fds[i] = wanted ? fds[used++] : -1;
    }
    bool grouped = launch->spawn.flags & PH_KEEPER_GROUP;
    if (grouped && used == count)
        return false;
    launch->group = grouped ? fds[used++] : -1;
    launch->extra = fds + used;
    return count - used == launch->spawn.extra;
}

static void fail(struct ph_keeper *keeper, const struct launch *launch, enum ph_keeper_stage stage,
                 int error)
{
    ph_keeper_report(keeper, &(struct ph_keeper_report){.type = PH_KEEPER_SPAWN_FAILED,
                                                        .mark = launch->spawn.command.mark,
                                                        .stage = stage,
                                                        .value = error});
}

static void spawn(struct ph_keeper *keeper, struct launch *launch)
{
    if (ph_keeper_lease_is_over(keeper, launch->spawn.lease)) {
        fail(keeper, launch, PH_STAGE_LEASE, ETIME);
        return;
    }
    int ends[2];
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) < 0) {
        fail(keeper, launch, PH_STAGE_OUTPUT, errno);
        return;
    }
    launch->keeper = keeper->self;
    launch->failure_fd = ends[1];
    pid_t pid = fork();
    if (pid == 0)
        child_main(launch);
    int error = errno;
    close(ends[1]); /* before the next fork, whose process would inherit it */
    if (pid < 0) {
        close(ends[0]);
        fail(keeper, launch, PH_STAGE_CLONE, error);
        return;
    }
    uint64_t mark = launch->spawn.command.mark;
    struct ph_tree *tree = ph_tree_add(keeper, mark, pid);
    keeper->salt = ph_keeper_mark_salt(mark);
    tree->lease = launch->spawn.lease;
    ph_launch_begin(keeper, tree, ends[0]);
    ph_keeper_report(keeper, &(struct ph_keeper_report){.type = PH_KEEPER_FORKED, .mark = mark});
}

void ph_keeper_spawn(struct ph_keeper *keeper, char *packet, size_t length, const int *fds,
                     size_t count)
{
    struct launch launch = {0};
    if (length >= sizeof launch.spawn.command)
        memcpy(&launch.spawn.command, packet, sizeof launch.spawn.command);
    uint64_t mark = launch.spawn.command.mark;
    uint32_t slot = ph_keeper_mark_slot(mark);
    bool free_slot = slot >= keeper->slot_count || !keeper->slots[slot];
    if (free_slot && parse(&launch, packet, length) && assign_fds(&launch, fds, count))
        spawn(keeper, &launch);
    else
        fail(keeper, &launch, PH_STAGE_PACKET, EPROTO);
    for (size_t i = 0; i < count; i++)
        close(fds[i]);
    ph_free(launch.argv);
    ph_free(launch.envp);
}
