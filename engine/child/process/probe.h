/*
 * One health check of a program over TCP.
 *
 * `tcp://ADDRESS:PORT` succeeds if the program accepts a connection, `http://…` if the status of a
 * GET request is 2xx or 3xx. Addresses are numeric, and the socket does not block: the monitor's
 * loop reports its events.
 *
 * An HTTP connection outlives its verdict, also that of a time-out, because a server that writes to
 * a closed one may die of SIGPIPE. What still comes is dropped. Limited to two sockets, of which a
 * new probe takes the older one, to 1 MiB for each, and in time: see enum ph_probe_stage. Monitor's
 * thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_PROBE_H
#define PH_ENGINE_CHILD_PROCESS_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/loop.h"

enum ph_probe_answer {
    PH_PROBE_WELL,
    PH_PROBE_BADLY,
    PH_PROBE_NOT_ASKED, /* this node was unable to connect; the program may be well */
};

enum { PH_PROBE_HEAD = sizeof "HTTP/1.1 200" - 1 };

enum ph_probe_stage {
    PH_PROBE_CLOSED,
    PH_PROBE_CONNECTING,
    PH_PROBE_ASKED,       /* until the status line or the time-out */
    PH_PROBE_OVERDUE,     /* after the time-out: until the status line, for a minute at most */
    PH_PROBE_ANSWERED,    /* for 0.1 s after the status line */
    PH_PROBE_HALF_CLOSED, /* then for as long as the time-out */
};

struct ph_probe_connection {
    struct ph_probe *probe;
    enum ph_probe_stage stage;
    struct ph_source source;
    struct ph_alarm late; /* the end of the stage */
    size_t got;           /* number of bytes in `head` */
    size_t bytes;         /* of the whole answer so far */
    bool line_is_empty;   /* within an interim answer */
    char head[PH_PROBE_HEAD + 1];
};

struct ph_probe {
    struct ph_loop *loop;
    /* Called once for each probe that was not cancelled, maybe before ph_probe_ask returns. `why`
     * is the reason for a failure. */
    void (*done)(struct ph_probe *, enum ph_probe_answer, const char *why);
    const char *target; /* of the running probe; borrowed until `done` */
    uint64_t timeout_ms;
    struct ph_probe_connection connections[2];
    bool newest; /* index of the last probe's connection */
};

void ph_probe_init(struct ph_probe *, struct ph_loop *,
                   void (*done)(struct ph_probe *, enum ph_probe_answer, const char *why));
/* Starts a probe; none may await its verdict. `target` is a valid `check` of a spec, but not exec:…
 */
void ph_probe_ask(struct ph_probe *, const char *target, uint64_t timeout_ms);
/* A running probe gets no verdict. Its answer is still awaited, for another time-out. */
void ph_probe_call_off(struct ph_probe *);
void ph_probe_close(struct ph_probe *); /* the program has ended: closes the sockets */

#endif
