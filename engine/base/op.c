/* An op: counters that can be read while the request is in progress, and a result that is published
 * once. op.h describes who holds references. */
#include "engine/base/op.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"

enum { OUTCOME_SAME, OUTCOME_CHANGED, OUTCOME_SKIPPED }; /* or the negative code of a failure */
enum { NONE = UINT16_MAX, REASON_MAX = 1024 };
enum { FAILURES_KEPT = PH_FAILURES_MAX + 16 }; /* beyond those that are listed, only new reasons */

/* The outcome of one child, in front of its id. */
struct __attribute__((packed)) head {
    int16_t outcome;
    uint16_t slot;    /* in `nodes`, or NONE */
    uint16_t failure; /* the kept one that has its text, or NONE */
    uint32_t pid;
};

_Static_assert((int)FAILURES_KEPT < NONE && (int)PH_MEMBERS_MAX < NONE, "both fit a head");

struct ph_op *ph_op_create(void)
{
    struct ph_op *op = ph_alloc(sizeof *op);
    atomic_init(&op->refs, 2);
    ph_waitlist_init(&op->waiters);
    op->unfinished = (struct ph_op_result){
        .code = PH_ETIMEOUT,
        .text = "not done yet",
        .reply = "",
    };
    return op;
}

struct ph_op *ph_op_get(struct ph_op *op)
{
    if (op)
        atomic_fetch_add_explicit(&op->refs, 1, memory_order_relaxed);
    return op;
}

static void destroy(struct ph_op *op)
{
    for (size_t i = 0; i < op->failure_count; i++) {
        ph_free((char *)(uintptr_t)op->failures[i].id);
        ph_free((char *)(uintptr_t)op->failures[i].text);
    }
    ph_free(op->failures);
    ph_free(op->nodes);
    ph_text_fini(&op->text);
    ph_text_fini(&op->reply);
    ph_text_fini(&op->outcomes);
    ph_text_fini(&op->spared);
    ph_waitlist_fini(&op->waiters);
    ph_free(op);
}

void ph_op_put(struct ph_op *op)
{
    /* acq_rel: the thread that frees the op must see everything that the others did with it. */
    if (op && atomic_fetch_sub_explicit(&op->refs, 1, memory_order_acq_rel) == 1)
        destroy(op);
}

/* An id has a byte of length in `ids`, and a head in its place here. */
static size_t outcome_bytes(const struct ph_ids *ids)
{
    return ids->length + ids->count * (sizeof(struct head) - 1);
}

/* False if the slot has another name: its member has made room for a new one meanwhile. */
static bool name_slot(struct ph_op *op, uint16_t slot, const char *node)
{
    if (slot >= op->node_count)
        op->nodes = ph_realloc(op->nodes, (slot + 1u) * sizeof *op->nodes);
    while (slot >= op->node_count)
        op->nodes[op->node_count++][0] = '\0';
    if (!op->nodes[slot][0])
        snprintf(op->nodes[slot], sizeof *op->nodes, "%s", node);
    return strcmp(op->nodes[slot], node) == 0;
}

void ph_op_describe(struct ph_op *op, const char *verb, const struct ph_ids *ids, const char *node)
{
    op->verb = verb;
    op->children = ids->count;
    op->outcome_bytes = outcome_bytes(ids);
    (void)name_slot(op, 0, node);
}

size_t ph_op_bytes(const struct ph_op *op)
{
    size_t listed = op->children < FAILURES_KEPT ? op->children : FAILURES_KEPT;
    size_t nodes = PH_MEMBERS_MAX, failure_bytes = listed * (PH_ID_MAX + REASON_MAX + 2);
    size_t spared_bytes = 0;
    if (ph_op_is_done(op)) {
        spared_bytes = op->spared.length;
        listed = op->failure_count;
        nodes = op->node_count;
        failure_bytes = op->failure_bytes;
    }
    return sizeof *op + op->outcome_bytes + nodes * sizeof *op->nodes +
           listed * sizeof *op->failures + failure_bytes + spared_bytes;
}

void ph_op_expect(struct ph_op *op, const struct ph_ids *ids)
{
    if (op && !op->outcomes.data)
        ph_text_reserve(&op->outcomes, outcome_bytes(ids));
}

static struct head *last_head(struct ph_op *op)
{
    return (struct head *)(op->outcomes.data + op->last_outcome);
}

static inline void list_outcome(struct ph_op *op, const char *id, int outcome)
{
    size_t length = strlen(id) + 1;
    op->last_outcome = op->outcomes.length;
    char *at = ph_text_extend(&op->outcomes, sizeof(struct head) + length);
    memcpy(at + sizeof(struct head), id, length);
    *last_head(op) = (struct head){
        .outcome = (int16_t)(outcome < INT16_MIN ? PH_EFAILED : outcome),
        .slot = NONE,
        .failure = NONE,
    };
}

static void count_outcome(struct ph_op *op, _Atomic uint64_t *counter, const char *id, int outcome)
{
    /* Only the completer writes. */
    atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + 1,
                          memory_order_relaxed);
    if (id)
        list_outcome(op, id, outcome);
}

void ph_op_changed(struct ph_op *op, const char *id)
{
    if (op)
        count_outcome(op, &op->changed, id, OUTCOME_CHANGED);
}

void ph_op_same(struct ph_op *op, const char *id)
{
    if (op)
        count_outcome(op, &op->same, id, OUTCOME_SAME);
}

void ph_op_skip(struct ph_op *op, const char *id)
{
    if (op)
        list_outcome(op, id, OUTCOME_SKIPPED);
}

void ph_op_spare(struct ph_op *op, const char *id)
{
    if (op)
        ph_text_append(&op->spared, id, strlen(id) + 1);
}

void ph_op_fail(struct ph_op *op, const char *id, int code, const char *text)
{
    if (!op)
        return;
    count_outcome(op, &op->failed, id, code < 0 ? code : PH_EFAILED);
    /* So many failures mostly have few reasons. */
    for (size_t at = PH_FAILURES_MAX - 1; at < op->failure_count; at++) {
        if (strncmp(op->failures[at].text, text, REASON_MAX) == 0) {
            last_head(op)->failure = (uint16_t)at;
            return;
        }
    }
    if (op->failure_count == FAILURES_KEPT)
        return;
    size_t id_length = strlen(id), text_length = strnlen(text, REASON_MAX);
    op->failure_bytes += id_length + text_length + 2;
    last_head(op)->failure = (uint16_t)op->failure_count;
    if (op->failure_count == op->failure_capacity) {
        op->failure_capacity = op->failure_capacity ? op->failure_capacity * 2 : 4;
        op->failures = ph_realloc(op->failures, op->failure_capacity * sizeof *op->failures);
    }
    op->failures[op->failure_count++] = (struct ph_op_failure){
        .id = ph_copy_text(id, id_length),
        .code = code,
        .text = ph_copy_text(text, text_length),
    };
}

void ph_op_place(struct ph_op *op, const struct ph_op_place *place)
{
    if (!op || !place->node || (place->slot && !name_slot(op, place->slot, place->node)))
        return;
    last_head(op)->slot = place->slot;
    last_head(op)->pid = (uint32_t)place->pid;
}

void ph_op_set_reply(struct ph_op *op, const void *data, size_t length)
{
    if (!op)
        return;
    ph_text_clear(&op->reply);
    ph_text_append(&op->reply, data, length);
}

/* The code of a request in which only single children failed. */
static int code_of_counts(const struct ph_op *op)
{
    const struct ph_op_result *result = &op->result;
    if (result->failed == 0)
        return 0;
    if (result->changed + result->same > 0)
        return PH_EPARTIAL;
    return op->failures[0].code;
}

void ph_op_complete(struct ph_op *op, int code, const char *text)
{
    if (!op)
        return;
    struct ph_op_result *result = &op->result;
    result->changed = atomic_load_explicit(&op->changed, memory_order_relaxed);
    result->same = atomic_load_explicit(&op->same, memory_order_relaxed);
    result->failed = atomic_load_explicit(&op->failed, memory_order_relaxed);
    result->failures = op->failures;
    result->failure_count =
        op->failure_count < PH_FAILURES_MAX ? op->failure_count : PH_FAILURES_MAX;
    result->code = code ? code : code_of_counts(op);
    if (text)
        ph_text_put(&op->text, text);
    else if (op->failure_count && result->code)
        ph_text_put(&op->text, op->failures[0].text);
    result->text = ph_text_str(&op->text);
    result->reply = ph_text_str(&op->reply);
    result->reply_length = op->reply.length;
    /* Pairs with the acquire in ph_op_is_done: a thread that sees `done` also sees the result. */
    atomic_store_explicit(&op->done, true, memory_order_release);
    ph_waitlist_wake(&op->waiters);
    if (op->done_fn)
        op->done_fn(op->done_arg, op);
    ph_op_put(op);
}

bool ph_op_is_done(const struct ph_op *op)
{
    return atomic_load_explicit(&((struct ph_op *)(uintptr_t)op)->done, memory_order_acquire);
}

const struct ph_op_result *ph_op_result(struct ph_op *op)
{
    if (ph_op_is_done(op))
        return &op->result;
    op->unfinished.changed = atomic_load_explicit(&op->changed, memory_order_relaxed);
    op->unfinished.same = atomic_load_explicit(&op->same, memory_order_relaxed);
    op->unfinished.failed = atomic_load_explicit(&op->failed, memory_order_relaxed);
    return &op->unfinished;
}

void ph_op_each(const struct ph_op *op, bool (*fn)(void *arg, const struct ph_op_outcome *),
                void *arg)
{
    size_t length = ph_op_is_done(op) ? op->outcomes.length : 0;
    for (size_t at = 0; at < length;) {
        const struct head *head = (const struct head *)(op->outcomes.data + at);
        struct ph_op_outcome outcome = {
            .id = op->outcomes.data + at + sizeof *head,
            .text = "",
            .changed = head->outcome == OUTCOME_CHANGED,
            .skipped = head->outcome == OUTCOME_SKIPPED,
            .node = head->slot < op->node_count ? op->nodes[head->slot] : "",
            .pid = head->pid,
        };
        if (head->outcome < 0) {
            outcome.code = head->outcome;
            outcome.text = head->failure == NONE ? ph_error_text(outcome.code)
                                                 : op->failures[head->failure].text;
        }
        if (!fn(arg, &outcome))
            return;
        at += sizeof *head + strlen(outcome.id) + 1;
    }
}

static int wait_with(struct ph_op *op, uint64_t deadline_ms, struct ph_waiter *waiter)
{
    struct ph_wait_entry entry;
    int rc = 0;
    ph_waitlist_join(&op->waiters, &entry, waiter);
    while (!ph_op_is_done(op) && rc == 0)
        rc = ph_waiter_sleep(waiter, deadline_ms);
    ph_waitlist_leave(&op->waiters, &entry);
    return ph_op_is_done(op) ? 0 : rc;
}

int ph_op_wait(struct ph_op *op, uint64_t timeout_ms, struct ph_waiter *waiter)
{
    if (ph_op_is_done(op))
        return 0;
    uint64_t now = ph_now_ms();
    uint64_t deadline = timeout_ms > UINT64_MAX - now ? UINT64_MAX : now + timeout_ms;
    if (waiter)
        return wait_with(op, deadline, waiter);
    struct ph_waiter own;
    ph_waiter_init(&own);
    return wait_with(op, deadline, &own);
}
