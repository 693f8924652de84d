/*
 * The state of this process, and what the files of the program share: its errors and notes, its
 * clients, and what a signal cancels.
 *
 * Main's thread runs scripts and the configuration. The threads of signals and of sessions use only
 * the shared fields, and the functions marked "any thread".
 */
#ifndef PH_TUI_PROGRAM_STATE_H
#define PH_TUI_PROGRAM_STATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "ipc/command/run.h"
#include "ipc/command/session.h"
#include "tui/program/node_log.h"
#include "tui/program/options.h"
#include "tui/program/output.h"
#include "tui/program/reloads.h"
#include "tui/program/signals.h"

struct ph_program {
    /* Main's. */
    struct ph_options *options;
    struct ph_output_sink output;
    struct ph_run run; /* of the scripts; says errors before there is a client */
    struct ph_script **scripts;
    size_t script_count;
    struct ph_script *config;
    struct ph_configuration *lines; /* what it names; NULL before there is a node */
    bool config_creates_hubs;
    bool console;            /* a console instead of scripts */
    struct ph_text endpoint; /* of the node attached to */
    struct ph_node_log *log; /* NULL before there is a node, and with a console */
    /* That of the output, which writes what it gets. */
    int (*write_note)(struct ph_sink *, enum ph_note_kind, const char *, size_t);
    bool said_end; /* the log has said that the node ends, so it says when that is over */
    struct ph_node *node;
    struct ph_demo *demo;       /* NULL: there is none */
    struct ph_service *service; /* NULL: there is no service manager, or the node is not ready */
    struct ph_signals signals;
    pthread_t thread; /* main's */

    /* Shared. */
    struct ph_waiter *waiter;   /* main's bed in `prochub node` */
    struct ph_waiter *patience; /* of an orderly end; cancelled for good by ph_program_cancel */
    atomic_int signal;          /* the one that ends the program; 0: none came */
    atomic_bool reload, shutdown;
    pthread_mutex_t lock;
    struct ph_reloads reloads;
    struct ph_run *running; /* what a signal has to cancel */
    bool reading; /* scripts are being read: nothing has begun, a signal ends it at once */
};

/* The signal that ends the program, or 0. Any thread. */
int ph_program_signal(struct ph_program *);
/* A signal or `shutdown` cancels this run, also one that came before; NULL: none. */
void ph_program_set_running(struct ph_program *, struct ph_run *);
/* Cancels that run and wakes main. Any thread. */
void ph_program_cancel(struct ph_program *);

/* Says the error and returns its exit code. */
int ph_program_fail(struct ph_program *, const struct ph_error *);
/* Writes a line that scripts wait for. */
void ph_program_note(struct ph_program *, enum ph_log_level, const char *text);
/* Reads and checks the script at `path`, or that of the standard input. Returns an exit code. */
int ph_program_read(struct ph_program *, const char *path, struct ph_script **);

/* A client of the node of this process, or of the one that it is attached to. Any thread, as soon
 * as the node runs: the console has several clients. */
PH_MUST_CHECK int ph_program_open_client(struct ph_program *, struct ph_client **,
                                         struct ph_error *);
/* The command `shutdown`. Any thread. */
void ph_program_on_shutdown(void *program);

#endif
