/*
 * An op: a request in progress and, later, its result.
 *
 * It is reference counted: one reference belongs to the caller, another one to whoever completes
 * the request (the completer). The completer counts outcomes and lists failures, on one thread at a
 * time. ph_op_complete then publishes the result and wakes the waiting threads. Nothing changes
 * after that. Every function accepts NULL, which means that nobody waits for the result.
 */
#ifndef PH_ENGINE_BASE_OP_H
#define PH_ENGINE_BASE_OP_H

#include <stdatomic.h>
#include <stdbool.h>

#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/base/waiter.h"
#include "engine/prochub.h"

/* Where a child is at the time of its outcome. */
struct ph_op_place {
    const char *node; /* NULL: nowhere. Borrowed; not read if `slot` is 0 */
    uint16_t slot;    /* of that node among the members; 0: this node */
    uint64_t pid;
};

struct ph_op {
    atomic_uint refs;
    atomic_bool done;  /* release by ph_op_complete, acquire by readers */
    atomic_bool begun; /* a start has passed the gate and become a job; relaxed */
    struct ph_waitlist waiters;
    _Atomic uint64_t changed, same, failed; /* readable while the request is in progress */
    struct ph_op_result result;             /* valid as soon as `done` is set */
    struct ph_op_result unfinished;         /* what ph_op_result returns until then */
    struct ph_text text, reply;
    struct ph_text outcomes;        /* for each child a head (op.c), then its id with the NUL */
    struct ph_text spared;          /* the ids that a rollback has left alone, with NULs */
    char (*nodes)[PH_NAME_MAX + 1]; /* names of the slots that outcomes refer to */
    size_t node_count;
    _Atomic uint64_t forced; /* of a drain: children that were left at its deadline */
    /* Of a request for children, constant once it is posted: its verb (else NULL), their number,
     * and the size of their outcomes. */
    const char *verb;
    size_t children, outcome_bytes;
    struct ph_op_failure *failures;
    size_t failure_count, failure_capacity, failure_bytes;
    size_t last_outcome; /* position of the newest one in `outcomes` */
    /* Called once, when the op is done; NULL: no callback. */
    void (*done_fn)(void *arg, struct ph_op *);
    void *done_arg;
    /* The hub's list of ops that complete as soon as its status snapshot is published, with the
     * code and the text of each. */
    struct ph_op *next;
    int finish_code;
    char *finish_text;
};

/* A new op with two references: the caller's and the completer's. */
struct ph_op *ph_op_create(void);
struct ph_op *ph_op_get(struct ph_op *);

/* Before a request for children is posted: says what it is, and the name of this node. `verb` is
 * static. */
void ph_op_describe(struct ph_op *, const char *verb, const struct ph_ids *, const char *node);
/* Any thread: the memory of such an op. Until it is done, the most that it can come to
 * without `spared`. */
size_t ph_op_bytes(const struct ph_op *);

/* Makes room for the outcomes of these children, so that no step of a hub has to copy them. */
void ph_op_expect(struct ph_op *, const struct ph_ids *);
/* Count an outcome. `id` is NULL if the request is not about children. */
void ph_op_changed(struct ph_op *, const char *id);
void ph_op_same(struct ph_op *, const char *id);
/* Lists a child that the request has left alone. It is in none of the counts. */
void ph_op_skip(struct ph_op *, const char *id);
/* Notes a child that the rollback leaves alone. Its outcome stays. */
void ph_op_spare(struct ph_op *, const char *id);
/* Counts a failure, and lists the first PH_FAILURES_MAX. The texts are copied. */
void ph_op_fail(struct ph_op *, const char *id, int code, const char *text);
/* Adds the place to the outcome that was counted last. */
void ph_op_place(struct ph_op *, const struct ph_op_place *);
/* Sets the reply, which is copied. */
void ph_op_set_reply(struct ph_op *, const void *data, size_t length);

/* Ends the request and releases the completer's reference. With `code` 0 the code follows from the
 * counts: 0 without failures, PH_EPARTIAL if some children succeeded, otherwise the code of the
 * first failure. */
void ph_op_complete(struct ph_op *, int code, const char *text);

#endif
