/*
 * Programs that behave as daemons for systemd do, beside those of victim.h.
 */
#ifndef PH_TESTS_LIB_DAEMON_VICTIM_H
#define PH_TESTS_LIB_DAEMON_VICTIM_H

#include <poll.h>
#include <stdbool.h>

#include "tests/lib/victim.h"

enum { VICTIM_BARK_MS = 40, VICTIM_BUSY_MS = 3200 };

/* Work that leaves no time for WATCHDOG=1. */
static inline void daemon_victim_be_busy(void)
{
    struct timespec left = {.tv_sec = VICTIM_BUSY_MS / 1000,
                            .tv_nsec = VICTIM_BUSY_MS % 1000 * 1000000L};
    while (nanosleep(&left, &left) < 0)
        continue;
}

static inline bool daemon_victim_has_signal(int number)
{
    const struct timespec interval = {.tv_nsec = VICTIM_BARK_MS * 1000000L};
    sigset_t wanted;
    sigemptyset(&wanted);
    sigaddset(&wanted, number);
    return sigtimedwait(&wanted, NULL, &interval) == number;
}

/* closes: is healthy until SIGTERM, then busy, and ends with code 7. */
static inline void daemon_victim_closes(void)
{
    sigset_t term;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_BLOCK, &term, NULL);
    victim_text("READY=1");
    while (!daemon_victim_has_signal(SIGTERM))
        victim_text("WATCHDOG=1");
    victim_text("EXTEND_TIMEOUT_USEC=60000000");
    daemon_victim_be_busy();
    _exit(7);
}

/* leaves: says by itself that it ends, and takes its time. */
static inline void daemon_victim_leaves(void)
{
    victim_text("READY=1");
    victim_text("STOPPING=1");
    daemon_victim_be_busy();
    _exit(8);
}

/* A request of PROCHUB_SOCKET; false: the node has closed it. */
static inline bool daemon_victim_read_request(char *verb, size_t size)
{
    size_t length = 0;
    char byte = '\0';
    while (byte != '\n') {
        if (read(3, &byte, 1) != 1)
            return false;
        if (length < size - 1 && byte != '\n')
            verb[length++] = byte;
    }
    verb[length] = '\0';
    return true;
}

/* saves: is healthy between its requests, and takes its time for its state. */
static inline void daemon_victim_saves(void)
{
    char verb[32];
    for (;;) {
        struct pollfd polled = {.fd = 3, .events = POLLIN};
        if (poll(&polled, 1, VICTIM_BARK_MS) == 0) {
            victim_text("WATCHDOG=1");
            continue;
        }
        if (!daemon_victim_read_request(verb, sizeof verb))
            _exit(0);
        if (strcmp(verb, "save") == 0)
            daemon_victim_be_busy();
        if (write(3, "ok\n", 3) != 3)
            _exit(9);
    }
}

/* speaks DATAGRAM…: each with the NUL that ends it in C. */
static inline void daemon_victim_speaks(char **datagrams)
{
    for (; *datagrams; datagrams++)
        victim_notify(*datagrams, strlen(*datagrams) + 1);
    victim_wait();
}

/* listens: ends with 1 when its standard input has something to say or has ended, else with 2. */
static inline void daemon_victim_listens(void)
{
    struct pollfd polled = {.fd = 0, .events = POLLIN};
    _exit(poll(&polled, 1, VICTIM_BARK_MS) ? 1 : 2);
}

/* unblocks: makes its listening socket non-blocking; ends with 1 when it was already. */
static inline void daemon_victim_unblocks(void)
{
    int flags = fcntl(3, F_GETFL);
    _exit(flags & O_NONBLOCK || fcntl(3, F_SETFL, flags | O_NONBLOCK) < 0);
}

static inline void daemon_victim_main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "unblocks") == 0)
        daemon_victim_unblocks();
    if (argc > 1 && strcmp(argv[1], "listens") == 0)
        daemon_victim_listens();
    if (argc > 1 && strcmp(argv[1], "closes") == 0)
        daemon_victim_closes();
    if (argc > 1 && strcmp(argv[1], "leaves") == 0)
        daemon_victim_leaves();
    if (argc > 1 && strcmp(argv[1], "saves") == 0)
        daemon_victim_saves();
    if (argc > 1 && strcmp(argv[1], "speaks") == 0)
        daemon_victim_speaks(argv + 2);
}

#endif
