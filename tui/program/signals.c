#include "tui/program/signals.h"

#include <errno.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/thread.h"
#include "engine/base/waiter.h"

enum { ECHO_MS = 1000, PATIENCE_S = 2 };

static const int taken[] = {SIGINT, SIGTERM, SIGHUP, SIGCHLD, SIGUSR1, SIGUSR2};
static const int of_console[] = {SIGWINCH, SIGQUIT, SIGTSTP, SIGCONT};

static void add(sigset_t *set, const int *numbers, size_t count)
{
    for (size_t i = 0; i < count; i++)
        sigaddset(set, numbers[i]);
}

static void fill_taken(sigset_t *set)
{
    sigemptyset(set);
    add(set, taken, sizeof taken / sizeof taken[0]);
    if (getpid() == 1 && !ph_signal_is_ignored(SIGQUIT)) /* the kernel would drop it */
        sigaddset(set, SIGQUIT);
}

void ph_signals_init(struct ph_signals *signals, bool insists)
{
    siginfo_t info;
    *signals = (struct ph_signals){
        .insists = insists,
        .adopts = getpid() == 1 || waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0};
}

static void reap_orphans(const struct ph_signals *signals)
{
    while (signals->adopts && waitpid(-1, NULL, WNOHANG) > 0)
        continue;
}

void ph_signals_block_for_console(void)
{
    sigset_t set;
    sigemptyset(&set);
    add(&set, of_console, sizeof of_console / sizeof of_console[0]);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
}

void ph_signals_block_suspend(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTSTP);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
}

void ph_signals_block(void)
{
    sigset_t set;
    fill_taken(&set);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    struct sigaction ignore = {.sa_handler = SIG_IGN};
    sigaction(SIGPIPE, &ignore, NULL);
    sigaction(SIGXFSZ, &ignore, NULL); /* a file that may not grow is an error like a full disk */
}

/* timeout(1) signals the process and then its group, and a wrapper passes on the Ctrl-C that both
 * have got. That must not count as impatience, unlike a second Ctrl-C. */
static bool is_echo(struct ph_signals *signals, const siginfo_t *info)
{
    uint64_t now_ms = ph_now_ms();
    int number = info->si_signo;
    if (number == signals->last && info->si_code == SI_USER && now_ms < signals->last_ms + ECHO_MS)
        return true;
    signals->last = number;
    signals->last_ms = now_ms;
    return false;
}

static void *take_signals(void *arg)
{
    struct ph_signals *signals = arg;
    const struct timespec patience = {.tv_sec = PATIENCE_S};
    sigset_t set;
    int unanswered = 0;
    fill_taken(&set);
    reap_orphans(signals);
    for (;;) {
        siginfo_t info;
        int number = unanswered ? sigtimedwait(&set, &info, &patience) : sigwaitinfo(&set, &info);
        bool late = number < 0 && errno == EAGAIN;
        /* Acquire: pairs with the release in ph_signals_stop. */
        if (atomic_load_explicit(&signals->stop, memory_order_acquire))
            return NULL;
        if (number == SIGQUIT)
            _exit(128 + SIGQUIT);
        bool ends = number == SIGINT || number == SIGTERM;
        if (late)
            signals->fn(signals->arg, unanswered);
        else if (number == SIGCHLD)
            reap_orphans(signals);
        else if (number == SIGHUP || (ends && !is_echo(signals, &info)))
            signals->fn(signals->arg, number);
        if (signals->insists && (ends || (number == SIGHUP && !ph_signal_is_ignored(SIGHUP))))
            unanswered = number;
    }
}

static void leave_to_kernel(void)
{
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP};
    sigset_t set;
    sigemptyset(&set);
    add(&set, ends, sizeof ends / sizeof ends[0]);
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
}

int ph_signals_start(struct ph_signals *signals, void (*fn)(void *arg, int signal_number),
                     void *arg)
{
    atomic_init(&signals->stop, false);
    signals->fn = fn;
    signals->arg = arg;
    int rc = -pthread_create(&signals->thread, NULL, take_signals, signals);
    signals->has_thread = rc == 0;
    if (rc)
        leave_to_kernel();
    return rc;
}

void ph_signals_stop(struct ph_signals *signals)
{
    if (!signals->has_thread)
        return;
    /* Release: pairs with the acquire in take_signals. */
    atomic_store_explicit(&signals->stop, true, memory_order_release);
    pthread_kill(signals->thread, SIGUSR2);
    pthread_join(signals->thread, NULL);
}
