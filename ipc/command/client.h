/*
 * A client runs statements on a node: in this process, or through the control socket of another
 * process (ph_client_connect).
 *
 * The script runner and the console use a client without knowing which kind it is. For one thread
 * at a time, except `cancel`.
 */
#ifndef PH_IPC_COMMAND_CLIENT_H
#define PH_IPC_COMMAND_CLIENT_H

#include "ipc/language/script.h"
#include "ipc/output/row.h"

struct ph_node;
struct ph_session;
struct ph_session_place;

struct ph_client {
    /* Runs one statement, which has no variables and is not a client command. Output and errors go
     * to the sink. `script` is the name of the script, for messages. Returns 0 or a negative
     * code. */
    int (*run)(struct ph_client *, const char *script, const struct ph_statement *, enum ph_form,
               struct ph_sink *);
    /* Cancels the current statement, or else the next one; it returns PH_ECANCELED. For any thread,
     * and may be repeated. */
    void (*cancel)(struct ph_client *);
    /* Drops a cancellation that no statement has taken. */
    void (*reset)(struct ph_client *);
    void (*close)(struct ph_client *);
    /* In the first pass over a configuration: the last statement was a `start`, and its children
     * are as it says. */
    bool same;
    bool follows_gap; /* the next statement follows a `source` that could not read its file */
    bool lost; /* its connection has ended, maybe by a repeated cancellation: open a new client */
};

/* Reads and runs one statement in a session. Errors are printed to the sink. */
PH_MUST_CHECK int ph_session_run(struct ph_session *, const char *script,
                                 const struct ph_statement *, enum ph_form, struct ph_sink *);

/* Creates a client with its own session on a node in this process. */
PH_MUST_CHECK int ph_client_local(struct ph_node *, const char *hub, struct ph_client **);
/* Sets what the session knows about the program. Before the first statement. */
void ph_client_set_place(struct ph_client *, const struct ph_session_place *);
/* First pass at the start of a node: these hubs will exist, and the first one is in use. */
void ph_client_expect_hubs(struct ph_client *, const struct ph_ids *names);
/* Steps of a run of the node's configuration in this client's session: see configuration.h. */
PH_MUST_CHECK int ph_client_stop_gone(struct ph_client *, enum ph_form, struct ph_sink *);
void ph_client_retry_gone(struct ph_client *, enum ph_form, struct ph_sink *);
PH_MUST_CHECK int ph_client_end_configuration(struct ph_client *, enum ph_form, struct ph_sink *);

#endif
