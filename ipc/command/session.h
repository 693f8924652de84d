/*
 * A session is the state of one client on a node: the hub in use, the locks that it holds, and the
 * current statement. Each client creates one, and commands print their results through it.
 */
#ifndef PH_IPC_COMMAND_SESSION_H
#define PH_IPC_COMMAND_SESSION_H

#include "engine/node/node.h"
#include "ipc/command/command.h"
#include "ipc/command/config_sink.h"
#include "ipc/command/hub_lines.h"
#include "ipc/output/row.h"
#include "ipc/prochub.h"

struct ph_configuration;
struct ph_links;
struct ph_remote;
struct ph_settings;

/* A statement for another node (ipc/control/remote.h). */
struct ph_remote_question {
    const char *node, *hub;
    const char *script; /* its name, for messages */
    const struct ph_statement *statement;
    enum ph_form form;
    struct ph_sink *sink;
    struct ph_waiter *waiter; /* cancels the statement */
    uint64_t deadline_ms;     /* 0: as long as the node is linked */
    /* Who raises it wakes `waiter`, and `probes` of the session there follows. May be NULL. */
    const _Atomic uint64_t *probes;
};

/* A request to apply the configuration again, and its result. */
struct ph_reload {
    bool compares;    /* only find the changes (`diff`) */
    const char *file; /* becomes the configuration; NULL: the file that the node has */
    bool force;       /* also lines that the hub has replaced by others */

    int code;                     /* exit code */
    bool refused;                 /* the file is broken, and nothing was changed */
    bool cut_short;               /* by the end of the node, perhaps before it began */
    struct ph_config_notes notes; /* errors, warnings and remarks */
    struct ph_text changes;       /* rows (changes.h) */
    struct ph_error keys;         /* why the keys were not read again; `code` is not about them */
};

/* The links of the node of a program, which may start while there are sessions. They stay until the
 * last session has ended. */
struct ph_linking {
    /* Release by the thread that starts them, acquire by sessions. NULL: there are none yet. */
    _Atomic(struct ph_links *) links;
    _Atomic(struct ph_remote *) remote; /* runs statements on other nodes; set first */
    /* Starts them. Any thread. PH_EEXISTS: the node listens already. */
    int (*listen)(void *arg, const struct ph_listen_options *, struct ph_error *);
    void *arg;
};

/* What a session knows about its program. All members may be NULL; they are not copied. */
struct ph_session_place {
    struct ph_settings *settings; /* for `config` and `node` */
    struct ph_linking *linking;
    /* Runs a statement there: ph_remote_run. A pointer, because ipc/control/ is above this
     * folder. */
    int (*ask)(struct ph_remote *, const struct ph_remote_question *);
    struct ph_configuration *lines; /* what the node's configuration names; NULL: it has none */
    const char *main_file;          /* name of its script, which sources the others */
    bool configuration;             /* the statements are the node's configuration */
    bool looks;                     /* its first pass (configuration.h) */
    bool again;                     /* the configuration has run before */
    bool force;                     /* of struct ph_reload */
    bool attached;                  /* the statements come from another process */
    bool reads; /* only commands with PH_COMMAND_READS, and no values of env. variables */
    /* Applies the configuration again, or compares it, and waits for that. NULL: it cannot. */
    void (*reload)(void *arg, struct ph_reload *);
    void *reload_arg;
    void (*shutdown)(void *arg); /* ends the node; for any thread, may be repeated */
    void *arg;
};

/* Takes what `children` and `logs` would print, for the library. A negative code ends the list. */
struct ph_session_items {
    int (*child)(struct ph_session_items *, const char *id);
    int (*line)(struct ph_session_items *, const char *id, size_t id_length,
                const struct ph_log_line *);
};

struct ph_session {
    struct ph_node *node;
    struct ph_hub *hub;      /* in use, with a reference; NULL: the node has none */
    bool hub_stopped;        /* before this statement, so ph_session_hub fails */
    struct ph_waiter waiter; /* cancelled by the client's `cancel` */
    enum ph_form form;
    struct ph_sink *sink;
    const char *script; /* name of the current script */
    const struct ph_statement *statement;
    /* In a configuration: the hub in use, if it does not run. The file may yet create it. */
    char coming[PH_NAME_MAX + 1];
    /* In the first pass: do the children of the statement have just its line, as it was applied? */
    enum { PH_SAME_UNKNOWN, PH_SAME_ALL, PH_SAME_NOT } same;
    bool follows_gap;              /* as in struct ph_client */
    struct ph_hub_lines hub_lines; /* of this pass, if the configuration has run before */
    struct ph_own_lock {
        char hub[PH_NAME_MAX + 1], name[PH_NAME_MAX + 1];
        uint64_t taken_ms;
    } * locks; /* that this session has taken, oldest first */
    size_t lock_count;
    struct ph_session_place place;
    struct ph_session_items *items; /* NULL: they are printed */
    /* Runs for another node: what is not here is PH_EGONE, and no further node is asked. */
    bool served;
    _Atomic uint64_t probes; /* how often that node has asked whether all output was sent */
    atomic_bool node_ends;   /* set before the waiter is cancelled for that reason */
};

/* After a cancellation, which orders the flag: is the end of the node its reason? */
static inline bool ph_session_node_ends(struct ph_session *session)
{
    return atomic_load_explicit(&session->node_ends, memory_order_relaxed);
}

/* The links of the node, and its way to run statements on others. NULL: it has none. */
struct ph_links *ph_session_links(const struct ph_session *);
struct ph_remote *ph_session_remote(const struct ph_session *);

/* Before a statement: another session may have stopped the hub in use, or created it again. */
void ph_session_renew_hub(struct ph_session *);

/* `hub` NULL: the first one of the node. */
void ph_session_init(struct ph_session *, struct ph_node *, const char *hub);
void ph_session_fini(struct ph_session *);

/* Selects a hub that need not run yet. */
void ph_session_expect_hub(struct ph_session *, const char *name);
/* The hub in use, or an error that says how to create one. */
PH_MUST_CHECK int ph_session_hub(struct ph_session *, struct ph_hub **hub);
/* As ph_wait_change for that hub, but PH_ENOTFOUND if it is stopped meanwhile. Prints nothing. */
PH_MUST_CHECK int ph_session_await_change(struct ph_session *, uint64_t version,
                                          uint64_t timeout_ms);
/* Prints the error `rc` of such a wait, and returns it. */
int ph_session_end_wait(struct ph_session *, int rc);

/* Prints an error at the position of `word`, or of the statement, in the form of the session:
 * "SCRIPT:LINE:COLUMN: CLASS: message" or a JSON object (docs/commands.md). Returns `code`. */
int ph_session_error(struct ph_session *, const struct ph_word *word, int code, const char *format,
                     ...) __attribute__((format(printf, 4, 5)));

/* Prints why a request was refused: the text of the error, or the meaning of the code. Returns the
 * code. */
int ph_session_refuse(struct ph_session *, const struct ph_word *, int code,
                      const struct ph_error *);

#endif
