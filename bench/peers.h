/*
 * What the suites of clusters play on: a stage whose node, "a", is linked with others, each in a
 * process of its own, over ZeroMQ on loopback.
 *
 * The others are forked before this process has threads. They do as the hub does; only when asked,
 * they tell when something was true there. They end with this process.
 */
#ifndef PH_BENCH_PEERS_H
#define PH_BENCH_PEERS_H

#include <pthread.h>
#include <sys/types.h>

#include "bench/stage.h"

struct ph_links;

enum { PH_PEERS_OTHERS_MAX = 4 };

struct ph_peers {
    struct ph_stage stage; /* of node "a" */
    struct ph_links *links;
    struct {
        pid_t pid;
        int fd;
    } others[PH_PEERS_OTHERS_MAX]; /* nodes "b", "c", … */
    unsigned count;
    pthread_t watcher; /* fails the measurement if one of them ends */
};

/* What node "a" does besides; its trace is called as in struct ph_node_config. */
struct ph_peers_trace {
    void (*fn)(void *arg, const struct ph_hub *, const struct ph_record *);
    void *arg;
};

/* Opens "a" and `others` more; all of them are one hub, settled, afterwards. `trace` may be NULL.
 */
void ph_peers_open(struct ph_peers *, const struct ph_bench_setup *, unsigned others,
                   const struct ph_peers_trace *trace);

/* Waits until "a" holds the hub for settled: nodes, placements and digests agree. */
void ph_peers_settle(struct ph_peers *);

/* Asks another node to tell when it sees so many children running in the hub (`ask`), and waits for
 * that: ph_now_ns() of that moment. One question at a time. */
void ph_peers_ask(struct ph_peers *, unsigned other, uint64_t running);
uint64_t ph_peers_answer(struct ph_peers *, unsigned other);

/* SIGKILL; returns when the process is gone. Only once. */
void ph_peers_kill(struct ph_peers *, unsigned other);

/* Lets nothing run on that node, or lets it again. */
void ph_peers_drain(struct ph_peers *, const char *node, bool on);

/* Moves `children` ids "w-N" to that node and pins them there; `begin` does not wait for it. */
void ph_peers_migrate(struct ph_peers *, uint64_t children, const char *node, enum ph_move_mode);
struct ph_op *ph_peers_begin_migrate(struct ph_peers *, uint64_t children, const char *node,
                                     enum ph_move_mode);

/* Memory of a node's process that is resident now, and the most that was since `forget_peak`.
 * `pid` 0: this process. */
double ph_peers_resident_bytes(pid_t pid);
double ph_peers_peak_bytes(pid_t pid);
void ph_peers_forget_peak(const struct ph_bench_setup *, pid_t pid);

/* Waits until so many children run, in the hub or (`local`) on "a". */
void ph_peers_wait_running(struct ph_stage *, uint64_t running, bool local);

#endif
