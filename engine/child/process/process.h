/*
 * The record of a child's OS process: what the monitor knows between the orders of the owner and
 * the reports of the keeper. Only for the files of the monitor; monitor.h is the interface.
 *
 * Only the monitor's thread writes it. Other threads read the log ring and the status text under
 * `lock`, which is held for a copy of at most PH_PROCESS_COPY_BYTES.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_PROCESS_H
#define PH_ENGINE_CHILD_PROCESS_PROCESS_H

#include <pthread.h>
#include <stdatomic.h>

#include "engine/base/loop.h"
#include "engine/base/waiter.h"
#include "engine/child/child.h"
#include "engine/child/keeper/keeper_client.h"
#include "engine/child/mailbox.h"
#include "engine/child/process/check.h"
#include "engine/child/process/child_protocol.h"
#include "engine/child/process/fdstore.h"
#include "engine/child/process/listen.h"
#include "engine/child/process/logring.h"
#include "engine/child/process/memcopy.h"
#include "engine/child/process/monitor.h"
#include "engine/child/process/notify.h"
#include "engine/child/process/preparation.h"

enum {
    PH_PROCESS_COPY_BYTES = 64 * 1024,
    PH_PROCESS_NOTES_MAX = 5, /* notes in PH_PROCESS_NOTES_MS; the rest is counted */
    PH_PROCESS_NOTES_MS = 10000,
    PH_PROCESS_CLOSE_MS = 2000, /* longest wait until the last output is in the log file */
};

/* One of the two output streams of a process. */
struct ph_output {
    struct ph_source source;
    struct ph_process *process;
    bool error;
};

enum ph_process_stage {
    PH_PROCESS_IDLE,
    PH_PROCESS_PREPARES, /* its files are being read or opened */
    PH_PROCESS_LOADS,    /* the state is being copied into a memfd */
    PH_PROCESS_RUNS,     /* the keeper starts or runs the program */
    PH_PROCESS_CLOSES,   /* the program has ended; its last output is being written */
    PH_PROCESS_SAVES,    /* … its memfd is being read */
};

/* How far the end of an instance has come. A program that saves its state or shuts down may send no
 * WATCHDOG=1, and must not be killed for that. */
enum ph_process_ending {
    PH_PROCESS_STAYS,
    /* It sent STOPPING=1, or was told to save its state, which has no time limit in a hot move. It
     * may be silent for as long as a stop may take. */
    PH_PROCESS_WINDS_UP,
    PH_PROCESS_TOLD, /* it got the stop signal; the hub has the timeout */
};

struct ph_process {
    /* Immutable. */
    struct ph_monitor *monitor;
    struct ph_child *child; /* outlives its instances; this record may outlive it */

    /* Monitor's thread: for all instances. */
    struct ph_listen listener;
    struct ph_fdstore store;
    struct ph_text load;    /* state for the next instance; data is NULL: none */
    uint8_t missed_loads;   /* instances in a row that have ended before they had read it */
    bool in_line, line_cut; /* the log file's last line is open; an earlier instance left it so */

    /* Monitor's thread: the present instance, unless `stage` is IDLE. */
    enum ph_process_stage stage;
    struct ph_spawn spawn;
    struct ph_spec *spec;
    uint32_t instance, fd_count; /* fd_count: LISTEN_FDS … */
    uint64_t epoch;
    struct ph_output outputs[PH_LOG_STREAMS];
    struct ph_source notify;
    char notify_address[PH_NOTIFY_ADDRESS_BYTES];
    struct ph_socket_file notify_file;  /* if the address is a path */
    struct ph_preparation *preparation; /* while that runs, or NULL */
    struct ph_prepared prepared;
    const struct ph_log_calls *log_calls;
    struct ph_log *log;      /* NULL: no log file */
    struct ph_alarm closing; /* deadline of CLOSES */
    uint64_t group;          /* mark of its memory_group.h; 0: none */
    uid_t uid;               /* user of the program */
    uint64_t signals;        /* for a program that is not executed yet: bit N - 1 for signal N */
    bool said_ready, up;     /* READY=1 came; that it is up was told to the hub */
    struct ph_alarm alive;   /* until it rings the program does not count as started (`alive=`) */
    uint64_t log_before;     /* last seq of the previous instance */
    bool overdue;            /* `alive` has found it dead, and waits for the keeper's report */
    bool dismissed;          /* the owner has ordered its end */
    struct ph_check check;
    bool well;            /* a health check has succeeded */
    struct ph_alarm kill; /* kills a program that does not stop after failed checks */
    bool excused;         /* a copy has put the watchdog off, and no sign of life came since */
    uint64_t watchdog_ms, extended_ms; /* the interval; the time before which it does not ring */
    struct ph_alarm watchdog;
    enum ph_process_ending ending;
    char failed[200]; /* why the monitor kills the program; "": it does not */
    enum ph_exit_how failed_how;
    bool passive;         /* it stands by, until it is activated */
    bool speaks;          /* the last instance had socket=yes: a stored memfd is no state */
    bool stood_by, works; /* that was reported to the hub; it has accepted the active role */
    struct ph_saved_state *saved_state; /* state to merge, referenced; or NULL */
    struct ph_child_protocol protocol;  /* closed without socket=yes */
    struct ph_text fd_names;
    bool saving, saves; /* the hub has asked for its state; it has ended, and that is to be taken */
    struct ph_memcopy copy;
    struct ph_alarm copying;
    struct ph_exit exit;               /* how it ended */
    uint64_t works_ms;                 /* when it has accepted the active role */
    uint64_t begun_ms, notes_since_ms; /* of its start or activation; of the count of `notes` */
    uint32_t notes, notes_suppressed;

    /* Monitor's thread from a start to its `down`, otherwise the owner's. */
    struct ph_message_box *unsent; /* the message before those in `mail`, or NULL */

    /* Any thread. */
    struct ph_mailbox mail;
    atomic_bool ready, mail_posted;    /* a command to read `mail` is queued */
    atomic_ullong handled;             /* messages that the present or last instance was given */
    atomic_ullong start_ms, active_ms; /* see ph_process_start_ms_any */
    atomic_bool stores_state;          /* `store` has PH_FD_STATE */
    atomic_int pid;
    pthread_mutex_t lock; /* guards ring, status and unwell */
    struct ph_logring ring;
    char status[PH_NOTIFY_STATUS_MAX + 1];
    char unwell[160]; /* how the last check failed, until the first one that succeeds */
    struct ph_waitlist log_waiters;
    atomic_uint refs; /* one of the owner, and one of each log reader */
};

/* Monitor's thread: carries out an order. `spec` is moved; `epoch` is the child's at that time. */
void ph_process_obey(struct ph_process *, struct ph_order *, struct ph_spec *spec, uint64_t epoch);
void ph_process_free(struct ph_process *);
/* process_notify.c: opens the socket if the spec needs one. */
PH_MUST_CHECK int ph_process_notify_open(struct ph_process *, struct ph_exit *failure);
void ph_process_notify_close(struct ph_process *);
/* Handles received datagrams, at most `limit`. */
void ph_process_notify_drain(struct ph_process *, int limit);
/* process_report.c: reports once that the instance stands by or is up, if it is. */
void ph_process_check_ready(struct ph_process *);
void ph_process_alive_begin(struct ph_process *); /* it was executed: `alive=` counts from now */
void ph_process_alive_ring(struct ph_alarm *);
/* Ends the health checks. */
void ph_process_check_end(struct ph_process *);
void ph_process_kill_ring(struct ph_alarm *);
extern const struct ph_check_calls ph_process_check_calls;
/* The program has ended. A job that succeeds before `alive=` has passed counts as started. */
void ph_process_alive_end(struct ph_process *, const struct ph_exit *);
/* Kills the process tree. The text becomes the reason in its exit. */
void ph_process_fail(struct ph_process *, enum ph_exit_how how, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void ph_process_note(struct ph_process *, const char *type, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void ph_process_watchdog_arm(struct ph_process *); /* anew, after a sign of life */
/* Sets the watchdog for that stage of the end, or extends its present deadline. */
void ph_process_watchdog_ease(struct ph_process *, enum ph_process_ending);
void ph_process_watchdog_extend(struct ph_process *, uint64_t more_ms);
void ph_process_ask_time(struct ph_process *, uint64_t more_ms); /* for a save or a stop */
void ph_process_tell_to_end(struct ph_process *);                /* sends the stop signal, once */
void ph_process_watchdog_ring(struct ph_alarm *);

/* process_fds.c: stores or removes descriptors for a datagram; takes stored ones from `sender`. */
void ph_process_fds_take(struct ph_process *, const struct ph_notify *, struct ph_notify_sender *);
/* Adds the listening socket and the stored descriptors to the packet, after the output. */
PH_MUST_CHECK int ph_process_fds_open(struct ph_process *, struct ph_packet *,
                                      struct ph_exit *failure);
PH_MUST_CHECK int ph_process_listen(struct ph_process *, struct ph_exit *failure);
void ph_process_unlisten(struct ph_process *); /* closes the listening socket and stored copies */
void ph_process_fds_drop(struct ph_process *); /* closes it and all stored descriptors */

/* process_state.c: copies the stored state in pieces. NONE: there is no state, or no room for it.
 * `failure` is set if loading has FAILED, `state` if saving is DONE. */
enum ph_process_copy {
    PH_PROCESS_COPY_NONE,
    PH_PROCESS_COPY_GOES_ON,
    PH_PROCESS_COPY_DONE,
    PH_PROCESS_COPY_FAILED,
};
enum ph_process_copy ph_process_state_load(struct ph_process *, struct ph_exit *failure);
enum ph_process_copy ph_process_state_load_piece(struct ph_process *, struct ph_exit *failure);
enum ph_process_copy ph_process_state_save(struct ph_process *, struct ph_text *state);
enum ph_process_copy ph_process_state_save_piece(struct ph_process *, struct ph_text *state);
/* Can the stored state be saved? True also if there is none. Otherwise `why` is the reason. */
PH_MUST_CHECK bool ph_process_state_can_save(struct ph_process *, char *why, size_t size);

#endif
