/*
 * One of the console's threads, and its client.
 *
 * The thread opens the client when it needs it, and again after the connection was lost, each time
 * in the same hub. Any other thread may cancel the current command. The mutex ensures that the
 * client still exists at that moment. To end the thread, the caller cancels repeatedly until the
 * thread has ended, because a single cancellation could arrive between two commands.
 */
#ifndef PH_TUI_CONSOLE_CONNECTION_H
#define PH_TUI_CONSOLE_CONNECTION_H

#include <pthread.h>
#include <stdbool.h>

#include "engine/base/limits.h"
#include "engine/base/thread.h"
#include "tui/console/console.h"
#include "tui/view/data.h"

struct ph_connection {
    ph_console_open open;
    void *arg;
    char hub[PH_NAME_MAX + 1]; /* that a new client uses; "": as `open` leaves it */
    pthread_t thread;
    bool has_thread;          /* only for the UI thread */
    pthread_mutex_t lock;     /* guards `client` */
    struct ph_client *client; /* NULL: not open */
};

void ph_connection_init(struct ph_connection *, ph_console_open open, void *arg);
void ph_connection_fini(struct ph_connection *);

/* Starts the thread, unless it runs already. False: there is none to be had now. */
bool ph_connection_start(struct ph_connection *, void *(*run)(void *), void *arg);
#define PH_CONSOLE_NO_THREAD "the console can start no thread: " PH_THREADS_CURE

/* Only for the thread of the connection. Opens the client if it is not open. */
PH_MUST_CHECK int ph_connection_open(struct ph_connection *, struct ph_error *);
void ph_connection_close(struct ph_connection *);
/* Runs one command and collects its JSON lines in `data`. Closes the client if the connection is
 * lost. */
void ph_connection_run(struct ph_connection *, const char *command, struct ph_data *data);

/* Cancels the current command. For any thread. */
void ph_connection_cancel(struct ph_connection *);
/* Cancels until the thread has ended. False: it has not ended within a second. */
bool ph_connection_join(struct ph_connection *);

#endif
