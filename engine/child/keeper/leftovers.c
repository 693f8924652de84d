/* Kills what a dead keeper has left behind. Its children have become children of this process,
 * which is a subreaper, too. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/proctree.h"
#include "engine/base/waiter.h"
#include "engine/child/keeper/keeper_client.h"
#include "engine/child/keeper/mark.h"

enum { DEADLINE_MS = 5000 };

/* Does the process come from the keeper? The program may have other children, which must not be
 * touched, unless the node's configuration says that there are none. */
static bool is_ours(pid_t pid, const struct ph_leftovers *leftovers)
{
    if (leftovers->all || ph_mark_of(pid, leftovers->salt))
        return true;
    pid_t session = getsid(pid);
    for (size_t i = 0; i < leftovers->session_count; i++) {
        if (leftovers->sessions[i] == session)
            return true;
    }
    return false;
}

static bool reap(pid_t pid)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG) == 0 && info.si_pid == pid;
}

/* Has one of them been reaped by another thread, as in process 1? It could not be recognised then,
 * and its own children may have come after the list was read. */
static bool has_lost_one(const struct ph_pids *before)
{
    struct ph_pids now = {0};
    ph_proctree_children(getpid(), &now);
    bool lost =
        now.count < before->count ||
        (before->count && memcmp(now.pid, before->pid, before->count * sizeof *now.pid) != 0);
    ph_pids_fini(&now);
    return lost;
}

/* Kills and reaps the keeper's former children once. Returns whether there may be more. */
static bool round_of_kills(const struct ph_leftovers *leftovers, size_t *killed)
{
    struct ph_pids children = {0};
    bool more = false;
    ph_proctree_children(getpid(), &children);
    for (size_t i = 0; i < children.count; i++) {
        pid_t pid = children.pid[i];
        if (!is_ours(pid, leftovers))
            continue;
        more = true; /* also if it is reaped now: its own children appear in the next round */
        if (reap(pid))
            continue;
        if (kill(pid, SIGKILL) == 0)
            (*killed)++;
    }
    more = more || has_lost_one(&children);
    ph_pids_fini(&children);
    return more;
}

size_t ph_leftovers_kill(const struct ph_leftovers *leftovers)
{
    uint64_t deadline_ms = ph_now_ms() + DEADLINE_MS;
    size_t killed = 0;
    while (round_of_kills(leftovers, &killed) && ph_now_ms() < deadline_ms)
        poll(NULL, 0, 1);
    return killed;
}
