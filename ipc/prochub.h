/*
 * The second half of the public header: links, sockets, lists and the command language. The build
 * joins it with engine/prochub.h into the one <prochub.h> that is installed.
 */
#ifndef PROCHUB_IPC_H
#define PROCHUB_IPC_H

#include "engine/prochub.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Ports: how others reach a node. Each is opened once, and closed with the node. --------- */

/* The node settings of the same names (prochub-config(5)); NULL: the default. */
struct ph_listen_options {
    const char *listen; /* "tcp://ADDRESS:PORT"; NULL: a free port on loopback */
    const char *join;   /* endpoints of other nodes, joined by commas */
    const char *keys, *advertise, *cluster, *beacon;
    uint64_t reserved[8];
};

/* Links the node with others: hubs of one name become one hub. Call it before the first hub, which
 * then starts nothing until it has met the nodes of `join`. */
PH_MUST_CHECK int ph_node_listen(struct ph_node *, const struct ph_listen_options *,
                                 struct ph_error *error);

/* Adds a node to link with, which is called until it answers. */
PH_MUST_CHECK int ph_node_join(struct ph_node *, const char *endpoint, struct ph_error *error);

/* Makes a directory of keys, as `prochub keygen` does. `invitation` may be NULL. */
enum { PH_PUBLIC_KEY_SIZE = 44 };
PH_MUST_CHECK int ph_keygen(const char *directory, const char *invitation,
                            char public_key[PH_PUBLIC_KEY_SIZE], struct ph_error *error);

struct ph_control_options {
    const char *endpoint; /* "ipc://PATH"; NULL: where `prochub attach` finds it */
    const char *group;    /* who else may use it */
    const char *readers;  /* a group or "all": who may use a second socket, which only reads */
    /* Both are called on a thread of the node, which must not stop or destroy the node. */
    void (*shutdown)(void *arg); /* a client asks for the end; NULL: it is refused */
    void (*moved)(void *arg, const char *endpoint); /* the socket's directory was removed */
    void *arg;
    uint64_t reserved[8];
};

/* Opens the control socket, for the console and for commands. Owner of the node only. */
PH_MUST_CHECK int ph_node_control(struct ph_node *, const struct ph_control_options *,
                                  struct ph_error *error);

/* Serves Prometheus metrics over HTTP at "[ADDRESS:]PORT". Without an address that is loopback;
 * the port "*", or NULL, is a free one. It loads libmicrohttpd.so.12, and is PH_EFAILED without
 * that. Owner of the node only. */
PH_MUST_CHECK int ph_node_metrics(struct ph_node *, const char *address, struct ph_error *error);

/* Where a port was opened, or NULL if it was not. Valid as long as the node. */
enum ph_port { PH_PORT_LINKS, PH_PORT_CONTROL, PH_PORT_METRICS };
const char *ph_node_endpoint(struct ph_node *, enum ph_port);

/* For SIGHUP: opens log files again, makes removed sockets again, and reads the allowed keys. An
 * error is about the keys, which then stay as they were. Owner of the node only. */
PH_MUST_CHECK int ph_node_refresh(struct ph_node *, struct ph_error *error);

/* ---- Lists of the whole hub ----------------------------------------------------------------- */

/* A list calls `fn` on the calling thread for each item, until it returns false. The item is valid
 * during the call, in which `fn` may wait and use the library. No text of an item is NULL. */

struct ph_meta {
    const char *key, *value;
};

struct ph_child_item {
    struct ph_child_info info; /* `queue` and `handled` are 0 for a child on another node */
    const char *node;          /* "": it has no place yet */
    const char *module;        /* "": an OS process */
    const char *spec;          /* as the command `start` takes it */
    const char *reason;        /* why it has failed or waits */
    const char *const *tags;
    size_t tag_count;
    const struct ph_meta *meta;
    size_t meta_count;
};

/* A copy of what is known about a child, wherever it runs. Never waits. The state of a child that
 * is only remembered is PH_STATES or more; ph_state_name knows it. */
PH_MUST_CHECK int ph_find(struct ph_hub *, const char *id, struct ph_child_item **child);
void ph_child_item_destroy(struct ph_child_item *); /* NULL is fine */

/* `query` has the words of the command `children`: "tag:web sort=-restarts where state = running".
 * NULL: all. Never call it in a handler. */
PH_MUST_CHECK int ph_children(struct ph_hub *, const char *query,
                              bool (*fn)(void *arg, const struct ph_child_item *), void *arg,
                              struct ph_error *error);

struct ph_instance_item {
    const char *node;
    enum ph_state state;
    bool active, replica;          /* a replica gets no messages, and has no epoch */
    uint64_t epoch, pid, instance; /* as in ph_child_info */
};

/* The instances of a child on all nodes, its replicas last. */
void ph_instances(struct ph_hub *, const char *id,
                  bool (*fn)(void *arg, const struct ph_instance_item *), void *arg);

struct ph_log_item {
    const char *id;
    uint64_t seq;     /* counts the lines of the child on its node */
    int64_t wall_ms;  /* since 1970 */
    const char *text; /* as written, without the line feed; NUL-terminated beyond `length` */
    size_t length;
    bool error;   /* from standard error, with stderr=split */
    bool partial; /* the next item continues the line */
};

/* What OS processes wrote, on any node. `query` has the words of the command `logs`: "web-* n=10".
 * Waits for the other nodes, and with `follow` for new lines. Never call it in a handler. */
PH_MUST_CHECK int ph_logs(struct ph_hub *, const char *query,
                          bool (*fn)(void *arg, const struct ph_log_item *), void *arg,
                          struct ph_error *error);

struct ph_node_item {
    const char *name, *endpoint;
    const char *state; /* as the command `nodes` prints it: "up", "down", … */
    uint64_t children, uptime_ms;
    uint64_t since_ms; /* when it entered its state, on this node's clock */
    uint64_t rtt_us;   /* round trip; UINT64_MAX: unknown */
    bool self, in_view, draining;
    uint32_t weight;    /* 0: unknown */
    const char *labels; /* joined by commas */
    double load;        /* 0 to 1 under distribution=balancer, else -1 */
    bool leader;        /* of the balancer */
};

/* The members of the hub, this node first. */
void ph_nodes(struct ph_hub *, bool (*fn)(void *arg, const struct ph_node_item *), void *arg);

/* The events that this node has recorded after number `*seq` (0: all that are kept), oldest first.
 * `*seq` becomes that of the last one that `fn` got. Returns how many were missed because the
 * history had dropped them, also from 0. Never waits. */
uint64_t ph_events(struct ph_hub *, uint64_t *seq, bool (*fn)(void *arg, const struct ph_record *),
                   void *arg);

/* ---- Waiting in an event loop --------------------------------------------------------------- */

/* A descriptor for poll(2) that becomes readable when the hub has a new status or new events, or
 * when a watched op is done. Clear it first, then look: so no change is missed. A new watch is
 * readable. It holds a reference to its hub. For one thread at a time. */
struct ph_watch;
PH_MUST_CHECK int ph_watch_create(struct ph_hub *, struct ph_watch **watch);
int ph_watch_fd(const struct ph_watch *);
void ph_watch_op(struct ph_watch *, struct ph_op *); /* referenced until a clear finds it done */
void ph_watch_clear(struct ph_watch *);
void ph_watch_destroy(struct ph_watch *); /* NULL is fine */

/* ---- The command language ------------------------------------------------------------------- */

/* A shell runs scripts (prochub-commands(7)), and keeps variables and the hub in use between them.
 * For one thread at a time, never in a handler. Close it before its node is destroyed. */
struct ph_shell;

struct ph_shell_options {
    const char *form; /* "table", "wide", "json", "jsonl" or "tsv"; NULL: "jsonl" */
    bool keep_going;  /* do not stop at the first command that fails */
    /* Gets the output in pieces; false cancels the script. NULL: it is dropped. */
    bool (*output)(void *arg, const char *bytes, size_t length);
    void *arg;
    uint64_t reserved[8];
};

/* A shell on a hub of this process / on the node behind a control socket; NULL: the only one. */
PH_MUST_CHECK int ph_shell_open(struct ph_hub *, struct ph_shell **shell);
PH_MUST_CHECK int ph_shell_connect(const char *endpoint, struct ph_shell **shell,
                                   struct ph_error *error);

/* Runs a script to its end. A failure has the code of its class, and as its text the last line that
 * `prochub` would have written on standard error. */
PH_MUST_CHECK int ph_shell_run(struct ph_shell *, const char *script,
                               const struct ph_shell_options *, struct ph_error *error);

/* Any thread: ends the script that runs, or else the next one, with PH_ECANCELED. */
void ph_shell_cancel(struct ph_shell *);
void ph_shell_close(struct ph_shell *); /* NULL is fine */

#ifdef __cplusplus
}
#endif

#endif
