/*
 * Signals as calls: one thread takes the program's signals and tells a function of them.
 *
 * The signals are blocked in main before the first thread, so nobody else gets them. While the
 * console runs they are the console's (tui/console/console.h) and this thread does not.
 */
#ifndef PH_TUI_PROGRAM_SIGNALS_H
#define PH_TUI_PROGRAM_SIGNALS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct ph_signals {
    pthread_t thread;
    bool has_thread;
    atomic_bool stop;
    void (*fn)(void *arg, int signal_number);
    void *arg;
    /* The program has children that it has not started, and reaps them: it is process 1, or the
     * script that has become this program had started some. */
    bool adopts;
    bool insists;
    int last; /* SIGINT or SIGTERM, and when it came; for the thread */
    uint64_t last_ms;
};

/* Before any thread: blocks SIGINT SIGTERM SIGHUP SIGCHLD SIGUSR1 SIGUSR2, ignores SIGPIPE. Process
 * 1 also takes SIGQUIT, and exits at once. */
void ph_signals_block(void);
/* Before any thread, if a console will run: blocks SIGWINCH SIGQUIT SIGTSTP SIGCONT. */
void ph_signals_block_for_console(void);
/* Before any thread: Ctrl-Z does nothing. A node that is stopped loses its children. */
void ph_signals_block_suspend(void);

/* Before the program starts a child. `insists`: a signal that ends it is told again after 2 s, for
 * a client whose node or reader does not answer. */
void ph_signals_init(struct ph_signals *, bool insists);

/* `fn` is called on the thread for SIGINT SIGTERM SIGHUP, but not for one of the first two that a
 * program repeats at once. Returns -errno if there is no thread: then they end the program. */
int ph_signals_start(struct ph_signals *, void (*fn)(void *arg, int signal_number), void *arg);
void ph_signals_stop(struct ph_signals *);

#endif
