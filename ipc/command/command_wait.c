/* The commands wait and assert, which evaluate conditions (condition.h). */
#include "ipc/command/command_run.h"

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/node/host.h"
#include "ipc/command/condition.h"
#include "ipc/command/wait_pause.h"

/* `wait` sleeps until the hub has a new status snapshot, so it costs nothing while nothing changes.
 * On a busy hub it also pauses after each evaluation (wait_pause.h). */
enum {
    WAIT_TIMEOUT_MS = 30000,
    TIMED_MS = 100, /* pause if the condition uses fields that change without a snapshot */
    CATCH_UP_MS = 5000,
    LOOK_MS = 1000, /* `timeout=0` only looks, but not at a snapshot from before the last request */
};

static uint64_t pause_of(struct ph_session *session, uint64_t began_ns)
{
    /* Relaxed: the number only influences the pause. */
    unsigned waits = atomic_load_explicit(&session->node->waits, memory_order_relaxed);
    return ph_wait_pause_ms(&session->node->waits_booked_ns, waits, began_ns, ph_now_ns());
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* A request with `wait=no` may still be in the hub's queue, and the snapshot be from before it. */
static void catch_up(struct ph_session *session, uint64_t timeout_ms)
{
    struct ph_op *op = ph_hub_ping(session->hub);
    int rc = ph_op_wait(op, earlier(timeout_ms, CATCH_UP_MS), &session->waiter);
    (void)rc; /* a hub that stalls or ends is judged by its last snapshot */
    ph_op_put(op);
}

/* Sleeps for the pause, and then until there is a newer snapshot. Returns 0, PH_ETIMEOUT at the
 * deadline, or another error that ends the wait. */
static int until_change(struct ph_session *session, const struct ph_condition *condition,
                        uint64_t pause_ms, uint64_t deadline_ms)
{
    uint64_t now_ms = ph_now_ms();
    int rc = ph_waiter_sleep(&session->waiter, earlier(now_ms + pause_ms, deadline_ms));
    if (rc == PH_ECANCELED)
        return rc;
    now_ms = ph_now_ms();
    if (now_ms >= deadline_ms)
        return PH_ETIMEOUT;
    uint64_t left_ms = deadline_ms == UINT64_MAX ? UINT64_MAX : deadline_ms - now_ms;
    uint64_t sleep_ms = condition->timed ? earlier(left_ms, TIMED_MS) : left_ms;
    rc = ph_session_await_change(session, condition->status.version, sleep_ms);
    return rc == PH_ETIMEOUT ? 0 : rc; /* evaluates once more, also at the deadline */
}

static int wait_for(struct ph_session *session, struct ph_condition *condition,
                    const struct ph_expr *expr, uint64_t timeout_ms)
{
    uint64_t now_ms = ph_now_ms();
    uint64_t deadline_ms = timeout_ms > UINT64_MAX - now_ms ? UINT64_MAX : now_ms + timeout_ms;
    catch_up(session, timeout_ms ? timeout_ms : LOOK_MS);
    for (;;) {
        uint64_t before_ns = ph_now_ns();
        if (ph_condition_holds(condition, expr))
            return 0;
        if (ph_now_ms() >= deadline_ms)
            return PH_ETIMEOUT;
        uint64_t pause_ms = pause_of(session, before_ns);
        int rc = until_change(session, condition, pause_ms, deadline_ms);
        if (rc < 0 && rc != PH_ETIMEOUT)
            return rc;
    }
}

static int say_false(struct ph_session *session, struct ph_condition *condition,
                     const struct ph_expr *expr, int code, uint64_t waited_ms)
{
    struct ph_text seen = PH_TEXT_INIT;
    ph_condition_explain(condition, expr, &seen);
    if (code == PH_ETIMEOUT)
        ph_session_error(session, NULL, code, "after %llu ms: %s", (unsigned long long)waited_ms,
                         ph_text_str(&seen));
    else
        ph_session_error(session, NULL, code, "%s", ph_text_str(&seen));
    ph_text_fini(&seen);
    return code;
}

int ph_command_wait(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub = session->hub;
    struct ph_condition condition;
    uint64_t started_ms = ph_now_ms();
    ph_condition_init(&condition, hub);
    atomic_fetch_add_explicit(&session->node->waits, 1, memory_order_relaxed);
    int rc = wait_for(session, &condition, args->expr, ph_args_timeout(args, WAIT_TIMEOUT_MS));
    atomic_fetch_sub_explicit(&session->node->waits, 1, memory_order_relaxed);
    uint64_t waited_ms = ph_now_ms() - started_ms;
    if (rc == 0 || rc == PH_ETIMEOUT) {
        int said = ph_session_answer(session, NULL, "wait",
                                     PH_VALUES(PH_NUMBER("met", BOOL, rc == 0),
                                               PH_NUMBER("waited_ms", DURATION, waited_ms)));
        rc = rc < 0 ? say_false(session, &condition, args->expr, rc, waited_ms) : said;
    } else {
        ph_session_end_wait(session, rc);
    }
    ph_condition_fini(&condition);
    return rc;
}

int ph_command_assert(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub = session->hub;
    struct ph_condition condition;
    ph_condition_init(&condition, hub);
    catch_up(session, CATCH_UP_MS);
    bool holds = ph_condition_holds(&condition, args->expr);
    int rc = ph_session_answer(session, NULL, "assert", PH_VALUES(PH_NUMBER("holds", BOOL, holds)));
    if (!holds)
        rc = say_false(session, &condition, args->expr, PH_EFAILED, 0);
    ph_condition_fini(&condition);
    return rc;
}
