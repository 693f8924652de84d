/*
 * The protocol on the socket of a program that takes messages (PROCHUB_SOCKET, docs/processes.md):
 * the node sends a request and the program answers, one at a time. Only `consent` comes unasked.
 *
 * A table [STATE][ANSWER] of functions. A program that sends an invalid line, or an answer without
 * a request, is killed. The next message is taken from the owner only after the last one was
 * answered, so messages that a program did not get stay in its mailbox. Limited are the length of a
 * line, the size of a saved state, the work in one turn of the loop, and the rate of `consent`
 * lines. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_CHILD_PROTOCOL_H
#define PH_ENGINE_CHILD_PROCESS_CHILD_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/loop.h"
#include "engine/child/kind.h"
#include "engine/child/process/line.h"

enum ph_child_protocol_state {
    PH_CHILD_PROTOCOL_CLOSED,
    PH_CHILD_PROTOCOL_STANDBY_ASKED, /* "role passive" was sent */
    PH_CHILD_PROTOCOL_STANDBY,
    PH_CHILD_PROTOCOL_LOAD_ASKED, /* its state is being sent, followed by "load" */
    PH_CHILD_PROTOCOL_WORK_ASKED, /* "role active" was sent */
    PH_CHILD_PROTOCOL_WORKS,
    PH_CHILD_PROTOCOL_MESSAGE_ASKED, /* `box` was sent */
    PH_CHILD_PROTOCOL_EPOCH_ASKED,   /* "role active" was sent again, with a higher epoch */
    PH_CHILD_PROTOCOL_COPY_ASKED,
    PH_CHILD_PROTOCOL_MERGE_ASKED, /* a state to merge is being sent, followed by "merge" */
    PH_CHILD_PROTOCOL_SAVE_ASKED,
    PH_CHILD_PROTOCOL_SAVED, /* its state was received, and the socket closed */
    PH_CHILD_PROTOCOL_FAILED,
    PH_CHILD_PROTOCOL_STATES,
};

struct ph_child_protocol;

/* Callbacks, which must not close the connection. */
struct ph_child_protocol_calls {
    void (*standby)(struct ph_child_protocol *);
    void (*works)(struct ph_child_protocol *);
    /* Returns the next message, which the connection then owns, or NULL. */
    struct ph_message_box *(*next)(struct ph_child_protocol *);
    /* The program has saved its state: take it out of ph_child_protocol.saved. */
    void (*saved)(struct ph_child_protocol *);
    void (*not_saved)(struct ph_child_protocol *, const char *why);
    void (*deferred)(struct ph_child_protocol *, const char *why);
    void (*consents)(struct ph_child_protocol *); /* at most once for each `deferred` */
    void (*insists)(struct ph_child_protocol *);  /* `later` is not granted: it is asked again */
    /* The program continues. Its state is in ph_child_protocol.saved, unless `why` is set. */
    void (*copied)(struct ph_child_protocol *, const char *why);
    /* The program has merged the state (code 0), or continues unchanged. */
    void (*merged)(struct ph_child_protocol *, int code, const char *why);
    /* The program must be killed. `how`: PH_EXIT_EXEC if it cannot load its state, otherwise
     * PH_EXIT_FAILED. */
    void (*failed)(struct ph_child_protocol *, enum ph_exit_how how, const char *why);
    /* The program has answered a cast with an error. */
    void (*refused)(struct ph_child_protocol *, const char *why);
};

struct ph_child_protocol {
    const struct ph_child_protocol_calls *calls;
    struct ph_loop *loop;
    struct ph_source source;
    enum ph_child_protocol_state state;
    uint64_t epoch, told;  /* epoch of the active role: the present one, and the last one sent */
    bool wants_save;       /* "save" is to be sent when no request is open */
    bool wants_copy;       /* the same for "copy" */
    bool forced, insists;  /* that save may not be put off; the program was told so */
    bool began_forced;     /* `forced` since it was requested */
    bool defers;           /* it has put a save off, and not consented since */
    bool just_asked;       /* nothing was read since the last request, so no line answers it */
    bool unread;           /* the program has ended without reading all of the last request */
    bool ending;           /* no more requests are sent */
    bool dismissed;        /* it has got its stop signal */
    struct ph_alarm hung;  /* timeout for the exit of a program that has closed its end */
    struct ph_alarm busy;  /* ends the wait of a save for a program that `defers` */
    unsigned unasked;      /* `consent` lines since the last answer or pause */
    struct ph_alarm pause; /* while it is set, the socket is not watched */

    struct ph_message_box *box; /* the message that was not answered yet */
    bool box_begun;             /* a part of it was sent */
    bool box_extended;          /* set by the owner: the program has asked for time since */
    bool box_returned;          /* the instance before has left it unread */
    struct ph_text out;         /* lines to send, from out_at on */
    size_t out_at;
    bool blocked;         /* the socket is full: wait for EPOLLOUT */
    struct ph_text load;  /* state to load, until the program has taken the active role */
    bool loaded;          /* it has accepted `load` */
    const char *state_at; /* rest of a state that is sent in pieces … */
    size_t state_left;
    const char *state_verb; /* … and the verb that follows it; NULL: none is sent */
    const void *merge;      /* state to merge when no request is open; borrowed; or NULL */
    size_t merge_length;
    struct ph_text in; /* incomplete line; its first in_seen bytes have no line feed */
    size_t in_seen;
    struct ph_text saved; /* state that the program has saved */
};

/* `calls` must exist as long as the connection. */
void ph_child_protocol_init(struct ph_child_protocol *, struct ph_loop *,
                            const struct ph_child_protocol_calls *calls);

/* Opens the connection on the node's end of a new socket pair, and takes over the descriptor.
 * Returns 0 or -errno; then the descriptor is closed. */
PH_MUST_CHECK int ph_child_protocol_open(struct ph_child_protocol *, int fd);
/* Asks the program to take the passive role, or the active one after loading `state` (moved; may be
 * empty). ph_child_protocol_work may also follow ph_child_protocol_stand_by. */
void ph_child_protocol_stand_by(struct ph_child_protocol *);
void ph_child_protocol_work(struct ph_child_protocol *, struct ph_text *state, uint64_t epoch);
/* Sets a higher epoch, which is sent when no request is open. */
void ph_child_protocol_renew(struct ph_child_protocol *, uint64_t epoch);
/* Sends the next request, if there is one and none is open. */
void ph_child_protocol_pump(struct ph_child_protocol *);
/* Requests the state, when no other request is open. Returns false if the program is not active.
 * If one that `defers` is still busy shortly before `limit_ms`, `deferred` is called instead. */
PH_MUST_CHECK bool ph_child_protocol_save(struct ph_child_protocol *, bool forced,
                                          uint64_t limit_ms);
/* If that request was not sent yet, it never is, and `not_saved` or `deferred` is called. */
void ph_child_protocol_cancel_save(struct ph_child_protocol *);
void ph_child_protocol_force_save(struct ph_child_protocol *); /* makes that request `forced` */
/* The program was told to end, and has its time for that also if it closes its socket. */
void ph_child_protocol_expect_end(struct ph_child_protocol *);
/* Requests a copy of the state, when no other request is open. */
void ph_child_protocol_copy(struct ph_child_protocol *);
/* Requests a merge with that state, when no other request is open. The state is borrowed until
 * `merged` or ph_child_protocol_close. Only one at a time. */
void ph_child_protocol_merge(struct ph_child_protocol *, const void *state, size_t length);
/* The program has ended: reads its last answers, and sends no more requests. */
void ph_child_protocol_hear_out(struct ph_child_protocol *);
/* The program has ended: was a save requested that it has not read? */
bool ph_child_protocol_missed_save(struct ph_child_protocol *);
/* The program has ended: has it left `load` unread? */
bool ph_child_protocol_missed_load(struct ph_child_protocol *);
/* The program has ended: did it have the active role, and no request that it should end? */
bool ph_child_protocol_was_at_work(struct ph_child_protocol *);
/* Closes the connection. An open message is returned if the program has not read it, and
 * otherwise failed. NULL: there is none to return. `saved` stays. */
struct ph_message_box *ph_child_protocol_close(struct ph_child_protocol *);

#endif
