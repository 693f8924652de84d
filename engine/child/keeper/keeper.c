/* The main loop of prochub-keeper. It waits for packets of the node, for signals, and for the ends
 * of leases. When the node ends, its socket or a signal tells, and the keeper kills everything and
 * ends as well. */
#include "engine/child/keeper/keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "engine/base/alloc.h"

enum {
    PACKETS_PER_TURN = 16,
    RETRY_MS = 50, /* pause between attempts to kill a tree */
};

/* ---- Commands -------------------------------------------------------------------------------- */

static void carry_out(struct ph_keeper *keeper, const struct ph_keeper_command *command)
{
    if (command->type == PH_KEEPER_LEASE) {
        ph_keeper_lease_set(keeper, command->lease, command->until_ms);
        return;
    }
    struct ph_tree *tree = ph_tree_find(keeper, command->mark);
    bool valid = command->signal_number > 0 && command->signal_number < NSIG;
    bool kills = command->type == PH_KEEPER_KILL ||
                 (command->type == PH_KEEPER_SIGNAL && command->signal_number == SIGKILL);
    if (tree && kills)
        ph_tree_kill(keeper, tree);
    if (!tree || tree->ending || !valid)
        return;
    if (command->type == PH_KEEPER_STOP || command->type == PH_KEEPER_STOP_MAIN)
        ph_tree_stop(keeper, tree, command->type == PH_KEEPER_STOP_MAIN, command->signal_number);
    else if (command->type == PH_KEEPER_SIGNAL)
        kill(tree->pid, command->signal_number);
}

static size_t take_fds(struct msghdr *message, int fds[PH_KEEPER_FDS_MAX])
{
    struct cmsghdr *control = CMSG_FIRSTHDR(message);
    if (!control || control->cmsg_level != SOL_SOCKET || control->cmsg_type != SCM_RIGHTS)
        return 0;
    size_t count = (control->cmsg_len - CMSG_LEN(0)) / sizeof(int);
    memcpy(fds, CMSG_DATA(control), count * sizeof(int));
    return count;
}

/* Replaces the descriptor that is held in that place. Returns how many of the new ones are kept. */
static size_t hold(struct ph_keeper *keeper, uint32_t place, const int *fds, size_t count)
{
    if (place >= PH_HOLDS)
        return 0;
    if (keeper->held[place] >= 0)
        close(keeper->held[place]);
    keeper->held[place] = count ? fds[0] : -1;
    return count ? 1 : 0;
}

static void dispatch(struct ph_keeper *keeper, size_t length, const int *fds, size_t count)
{
    struct ph_keeper_command command;
    size_t held = 0;
    if (length >= sizeof command) {
        memcpy(&command, keeper->packet, sizeof command);
        if (command.type == PH_KEEPER_SPAWN) {
            ph_keeper_spawn(keeper, keeper->packet, length, fds, count);
            return;
        }
        if (command.type == PH_KEEPER_HOLD)
            held = hold(keeper, command.place, fds, count);
        else
            carry_out(keeper, &command);
    }
    for (size_t i = held; i < count; i++)
        close(fds[i]);
}

enum take { TAKE_ONE, TAKE_NONE, TAKE_END };

static enum take take_packet(struct ph_keeper *keeper)
{
    union {
        struct cmsghdr align;
        char bytes[CMSG_SPACE(PH_KEEPER_FDS_MAX * sizeof(int))];
    } control;
    struct iovec part = {.iov_base = keeper->packet, .iov_len = PH_KEEPER_PACKET_MAX};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    ssize_t got = recvmsg(keeper->socket, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (got < 0)
        return errno == EAGAIN || errno == EINTR ? TAKE_NONE : TAKE_END;
    if (got == 0)
        return TAKE_END;
    int fds[PH_KEEPER_FDS_MAX];
    size_t count = take_fds(&message, fds);
    keeper->packet[got] = '\0';
    dispatch(keeper, (size_t)got, fds, count);
    return TAKE_ONE;
}

static bool take_packets(struct ph_keeper *keeper)
{
    enum take take = TAKE_ONE;
    for (int i = 0; i < PACKETS_PER_TURN && take == TAKE_ONE; i++)
        take = take_packet(keeper);
    return take != TAKE_END;
}

/* ---- Life ------------------------------------------------------------------------------------ */

/* Reads the signals. Returns true if one says that the node's thread has ended. */
static bool take_signals(struct ph_keeper *keeper)
{
    struct signalfd_siginfo info[16];
    bool end = false;
    ssize_t got;
    while ((got = read(keeper->signals, info, sizeof info)) > 0) {
        for (size_t i = 0; i < (size_t)got / sizeof info[0]; i++)
            end |= info[i].ssi_signo == SIGTERM && getppid() != keeper->node;
    }
    return end;
}

/* Timeout for poll. */
static int wait_ms(const struct ph_keeper *keeper)
{
    int lease_ms = ph_keeper_leases_wait_ms(keeper);
    if (keeper->collect_due)
        return 0;
    if (keeper->ending && (lease_ms < 0 || lease_ms > RETRY_MS))
        return RETRY_MS;
    return lease_ms;
}

/* No signal tells of the end of a deeper descendant, and packets may keep poll from timing out. */
static bool must_sweep(const struct ph_keeper *keeper)
{
    return keeper->sweep_due ||
           (keeper->ending && ph_keeper_now_ms() - keeper->swept_ms >= RETRY_MS);
}

/* Returns how many are launched now. */
static size_t fill_polled(struct ph_keeper *keeper)
{
    struct pollfd *polled = keeper->polled;
    polled[0] = (struct pollfd){.fd = keeper->socket,
                                .events = (short)(POLLIN | (keeper->report_count ? POLLOUT : 0))};
    polled[1] = (struct pollfd){.fd = keeper->signals, .events = POLLIN};
    for (size_t i = 0; i < keeper->launching_count; i++)
        polled[2 + i] = (struct pollfd){.fd = keeper->launching[i]->launch_fd, .events = POLLIN};
    return keeper->launching_count;
}

static void run(struct ph_keeper *keeper)
{
    for (;;) {
        size_t launched = fill_polled(keeper);
        const struct pollfd *polled = keeper->polled;
        ph_keeper_alarm_set(keeper, ph_keeper_leases_wait_ms(keeper));
        int ready = poll(keeper->polled, 2 + launched, wait_ms(keeper));
        if (ready > 0)
            ph_launches_look(keeper, polled + 2, launched);
        if (ready > 0 && (polled[1].revents & POLLIN) && take_signals(keeper))
            return;
        ph_keeper_collect(keeper);
        if (ready > 0 && (polled[0].revents & ~POLLOUT) && !take_packets(keeper))
            return;
        /* After the packets, one of which may have renewed a lease. */
        ph_keeper_leases_enforce(keeper);
        if (ready == 0 || must_sweep(keeper))
            ph_keeper_sweep(keeper);
        if (!ph_keeper_flush(keeper))
            return;
    }
}

static bool has_socket(void)
{
    int type = 0;
    socklen_t length = sizeof type;
    return getsockopt(PH_KEEPER_FD, SOL_SOCKET, SO_TYPE, &type, &length) == 0 &&
           type == SOCK_SEQPACKET;
}

/* Closes all descriptors but the socket pair, because the node's program may have leaked some. */
static int tidy_fds(void)
{
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0)
        return -1;
    for (int fd = 0; fd <= 2; fd++) {
        if (dup2(null, fd) < 0)
            return -1;
    }
    syscall(SYS_close_range, PH_KEEPER_FD + 1, ~0U, 0);
    return fcntl(PH_KEEPER_FD, F_SETFD, FD_CLOEXEC);
}

static int open_signals(void)
{
    sigset_t all, wanted;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    struct sigaction standard = {.sa_handler = SIG_DFL};
    sigaction(SIGCHLD, &standard, NULL); /* if it were ignored, exit codes would be lost */
    sigemptyset(&wanted);
    sigaddset(&wanted, SIGCHLD);
    sigaddset(&wanted, SIGTERM);
    return signalfd(-1, &wanted, SFD_CLOEXEC | SFD_NONBLOCK);
}

static int prepare(struct ph_keeper *keeper, pid_t node)
{
    if (tidy_fds() < 0)
        return -1;
    setsid(); /* so that Ctrl-C in the node's terminal does not reach it */
    keeper->socket = PH_KEEPER_FD;
    keeper->self = getpid();
    keeper->node = node;
    ph_keeper_leases_init(keeper);
    for (size_t place = 0; place < PH_HOLDS; place++)
        keeper->held[place] = -1;
    keeper->packet = ph_alloc(PH_KEEPER_PACKET_MAX + 1);
    keeper->polled = ph_alloc(2 * sizeof *keeper->polled);
    keeper->signals = open_signals();
    if (keeper->signals < 0)
        return -1;
    ph_keeper_alarm_init(keeper);
    /* A second way to notice the end of the node, in case another process has a copy of the
     * socket. */
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    return prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || getppid() != node ? -1 : 0;
}

int main(int argc, char **argv)
{
    if (argc != 2 || !has_socket()) {
        fputs("prochub-keeper: started by prochub to hold its OS processes; not for people\n",
              stderr);
        return 2;
    }
    struct ph_keeper *keeper = ph_alloc(sizeof *keeper);
    if (prepare(keeper, (pid_t)atol(argv[1])) < 0)
        return 1;
    ph_keeper_report(keeper, &(struct ph_keeper_report){.type = PH_KEEPER_HELLO,
                                                        .pid = keeper->self,
                                                        .value = PH_KEEPER_VERSION});
    if (ph_keeper_flush(keeper))
        run(keeper);
    close(keeper->socket);
    ph_keeper_kill_all(keeper);
    _exit(0); /* only now are the descriptors closed that are held for the node */
}
