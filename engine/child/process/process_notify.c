#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/proctree.h"
#include "engine/child/keeper/mark.h"
#include "engine/child/process/monitor_inside.h"
#include "engine/child/process/process.h"

enum { DATAGRAMS_PER_TURN = 16, ANCESTORS_MAX = 16 };

/* For a process that has lost its mark, as those of su and runuser do. */
static bool descends_from(pid_t pid, pid_t main)
{
    for (int i = 0; i < ANCESTORS_MAX && pid > 1 && pid != main; i++)
        pid = ph_proctree_parent(pid);
    return pid == main;
}

/* The program may have changed its user since its start, as setpriv does. */
static bool runs_as(pid_t pid, uid_t uid)
{
    char path[32];
    struct stat status;
    snprintf(path, sizeof path, "/proc/%d", (int)pid);
    return stat(path, &status) == 0 && status.st_uid == uid;
}

/* Does the sender belong to the process tree? If it has already ended (systemd-notify in a shell
 * script), only its user is checked. */
static bool is_of_tree(const struct ph_process *process, const struct ph_notify_sender *sender)
{
    if (sender->pid <= 0)
        return false;
    if (sender->pid == process->spawn.pid)
        return true;
    uint64_t mark = ph_mark_of(sender->pid, ph_keeper_mark_salt(process->spawn.mark));
    if (mark)
        return mark == process->spawn.mark;
    if (process->spawn.pid > 0 && descends_from(sender->pid, process->spawn.pid))
        return true;
    return kill(sender->pid, 0) < 0 && errno == ESRCH &&
           (sender->uid == process->uid || sender->uid == 0 ||
            runs_as(process->spawn.pid, sender->uid));
}

static void refuse(struct ph_process *process, const struct ph_notify_sender *sender,
                   const char *what, const char *why)
{
    atomic_fetch_add_explicit(&process->monitor->notify_invalid, 1, memory_order_relaxed);
    ph_process_note(process, "notify_invalid", "%s from pid %d ignored: %s", what, (int)sender->pid,
                    why);
}

static void take_status(struct ph_process *process, const char *status)
{
    pthread_mutex_lock(&process->lock);
    memcpy(process->status, status, sizeof process->status);
    pthread_mutex_unlock(&process->lock);
}

static void restart_watchdog(struct ph_process *process)
{
    process->extended_ms = 0;
    ph_process_watchdog_arm(process);
}

static void take_watchdog(struct ph_process *process, const struct ph_notify *notify)
{
    if (notify->has_watchdog_usec)
        process->watchdog_ms = (notify->watchdog_usec + 999) / 1000;
    if (notify->has_watchdog_usec || notify->watchdog)
        restart_watchdog(process);
    if (notify->trigger && !*process->failed)
        ph_process_fail(process, PH_EXIT_FAILED,
                        "watchdog: the program asked for it (WATCHDOG=trigger)");
}

/* Extends the watchdog and the time for a stop. A start has no time limit. */
static void take_more_time(struct ph_process *process, uint64_t more_ms)
{
    ph_process_watchdog_extend(process, more_ms);
    process->protocol.box_extended = true;
    if (process->ending != PH_PROCESS_STAYS)
        ph_process_ask_time(process, more_ms);
}

static void take_datagram(struct ph_process *process, const struct ph_notify *notify,
                          struct ph_notify_sender *sender)
{
    ph_process_fds_take(process, notify, sender);
    if (notify->has_status)
        take_status(process, notify->status);
    if (notify->ready && !process->said_ready && process->extended_ms)
        restart_watchdog(process); /* that time was meant for the start */
    process->said_ready |= notify->ready;
    if (process->said_ready)
        ph_process_check_ready(process);
    if (notify->stopping) {
        ph_process_note(process, "notify_stopping", "the program says that it is stopping");
        ph_process_watchdog_ease(process, PH_PROCESS_WINDS_UP);
    }
    if (notify->has_main_pid)
        ph_process_note(process, "notify_ignored",
                        "MAINPID= ignored: the main process stays the "
                        "one that was started");
    take_watchdog(process, notify);
    if (notify->extend_usec)
        take_more_time(process, notify->extend_usec / 1000);
}

static bool receive(struct ph_process *process)
{
    char bytes[PH_NOTIFY_BYTES];
    struct ph_notify_sender sender;
    struct ph_notify notify;
    ssize_t got = ph_notify_receive(process->notify.fd, bytes, &sender);
    if (got < 0)
        return got == -EINTR;
    const char *why = is_of_tree(process, &sender) ? ph_notify_parse(bytes, (size_t)got, &notify)
                                                   : "it is not of this child";
    if (why)
        refuse(process, &sender, "datagram", why);
    else if (notify.skipped)
        refuse(process, &sender, "line", notify.skipped);
    if (!why)
        take_datagram(process, &notify, &sender);
    ph_notify_close_fds(&sender, process->monitor->closers);
    return true;
}

void ph_process_notify_drain(struct ph_process *process, int limit)
{
    for (int i = 0; i < limit && process->notify.fd >= 0; i++) {
        if (!receive(process))
            return;
    }
}

static void notify_ready(struct ph_source *source, uint32_t events)
{
    (void)events;
    ph_process_notify_drain(ph_container_of(source, struct ph_process, notify), DATAGRAMS_PER_TURN);
}

/* The path that the spec wants, or NULL. */
static const char *wanted_path(const struct ph_process *process)
{
    const struct ph_environ *variables = &process->prepared.environ;
    for (size_t i = 0; i < variables->count; i++)
        if (strcmp(variables->pairs[i].key, "NOTIFY_SOCKET") == 0)
            return variables->pairs[i].value[0] == '/' ? variables->pairs[i].value : NULL;
    return NULL;
}

int ph_process_notify_open(struct ph_process *process, struct ph_exit *failure)
{
    if (!process->spec->ready_notify && !process->spec->watchdog_ms && !process->spec->fdstore)
        return 0;
    const char *path = wanted_path(process);
    int fd = path ? ph_notify_open_path(path, &process->notify_file)
                  : ph_notify_open(process->spawn.mark, process->notify_address);
    if (fd >= 0 && path)
        snprintf(process->notify_address, sizeof process->notify_address, "%s", path);
    process->notify.ready = notify_ready;
    int rc = fd < 0 ? fd : ph_loop_add(&process->monitor->loop, &process->notify, fd, EPOLLIN);
    if (rc < 0)
        return ph_exec_failure(failure, -rc, "cannot make a notify socket%s%.100s for '%.60s': %s",
                               path ? " " : "", path ? path : "", process->spec->argv[0],
                               strerror(-rc));
    /* Senders cannot be judged before the keeper has told the pid of the program. */
    ph_loop_pause(&process->monitor->loop, &process->notify);
    return 0;
}

void ph_process_notify_close(struct ph_process *process)
{
    if (process->notify.fd >= 0 && process->notify_address[0] == '/')
        ph_socket_path_remove(process->notify_address, &process->notify_file);
    ph_loop_remove(&process->monitor->loop, &process->notify);
}
