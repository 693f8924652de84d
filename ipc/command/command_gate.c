/* The commands lock, unlock, locks, queue and dispatch, which all concern the gate of a hub. */
#include "ipc/command/command_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/hub/locks.h"
#include "engine/node/host.h"
#include "ipc/command/meeting.h"

enum { GATE_TIMEOUT_MS = 30000 };

/* ---- lock, unlock --------------------------------------------------------------------------- */

static void remember_lock(struct ph_session *session, const char *name)
{
    session->locks = ph_realloc(session->locks, (session->lock_count + 1) * sizeof *session->locks);
    struct ph_own_lock *lock = &session->locks[session->lock_count++];
    snprintf(lock->hub, sizeof lock->hub, "%s", ph_hub_name(session->hub));
    snprintf(lock->name, sizeof lock->name, "%s", name);
    lock->taken_ms = ph_now_ms();
}

/* Without a name: all of that hub. */
static void forget_locks(struct ph_session *session, const char *hub, const char *name)
{
    size_t kept = 0;
    for (size_t i = 0; i < session->lock_count; i++) {
        const struct ph_own_lock *lock = &session->locks[i];
        if (strcmp(lock->hub, hub) != 0 || (name && strcmp(lock->name, name) != 0))
            memmove(&session->locks[kept++], lock, sizeof *lock);
    }
    session->lock_count = kept;
}

int ph_command_lock(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub = session->hub;
    struct ph_op *op;
    uint64_t priority = PH_PRIORITY_LOCKED, for_ms = 0;
    ph_args_number(args, "priority", &priority);
    ph_args_number(args, "for", &for_ms);
    const char *reason = ph_args_text(args, "reason");
    struct ph_lock_options options = {
        .name = ph_args_text(args, "name"),
        .reason = reason ? reason : "lock",
        .level = (uint8_t)priority,
        .for_ms = for_ms,
        .discard = ph_args_flag(args, "discard"),
    };
    int rc = ph_lock(hub, &options, &op);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    rc = ph_session_wait(session, op, GATE_TIMEOUT_MS);
    if (rc == 0) {
        const char *name = ph_op_result(op)->reply;
        struct ph_hub_options now;
        ph_hub_options_now(hub, &now, NULL);
        remember_lock(session, name);
        rc = ph_session_answer(
            session, name, "lock",
            PH_VALUES(PH_STR("name", name), PH_NUMBER("priority", UINT, priority),
                      PH_NUMBER("left_ms", DURATION, for_ms ? for_ms : now.lock_timeout_ms)));
    }
    ph_op_put(op);
    return rc;
}

static int unlock(struct ph_session *session, struct ph_hub *hub, const char *name,
                  uint64_t taken_ms)
{
    struct ph_op *op;
    const char *one = !taken_ms && strcmp(name, "all") == 0 ? NULL : name;
    int rc = ph_hub_unlock_own(hub, one, taken_ms, &op);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    rc = ph_session_wait(session, op, GATE_TIMEOUT_MS);
    uint64_t changed = ph_op_result(op)->changed;
    ph_op_put(op);
    /* A lock that has expired is gone, too. Only if the wait was cut short is the result unknown,
     * and the lock stays in the list. */
    if (rc == 0 || rc == PH_ENOTFOUND)
        forget_locks(session, ph_hub_name(hub), one);
    if (rc < 0)
        return rc;
    return ph_session_answer(session, NULL, "unlocked",
                             PH_VALUES(PH_STR("name", name), PH_NUMBER("changed", UINT, changed)));
}

int ph_command_unlock(struct ph_session *session, const struct ph_args *args)
{
    const char *name = ph_args_text(args, "name");
    if (name)
        return unlock(session, session->hub, name, 0);
    if (session->lock_count == 0)
        return ph_session_error(session, NULL, PH_ENOTFOUND,
                                "this session holds no lock: unlock name=NAME, or name=all; "
                                "`locks` lists them");
    const struct ph_own_lock newest = session->locks[session->lock_count - 1];
    struct ph_hub *hub = ph_hub_get(session->node, newest.hub);
    if (!hub) {
        forget_locks(session, newest.hub, NULL);
        return ph_session_error(session, NULL, PH_ENOTFOUND, "%s has ended with the hub %s",
                                newest.name, newest.hub);
    }
    int rc = unlock(session, hub, newest.name, newest.taken_ms);
    ph_hub_put(hub);
    return rc;
}

/* ---- locks, queue --------------------------------------------------------------------------- */

static void inspect_locks(const struct ph_hub *hub, struct ph_text *out)
{
    for (const struct ph_lock *lock = hub->gate.locks; lock; lock = lock->next) {
        ph_field_put(out, lock->name);
        ph_field_uint(out, lock->level);
        ph_field_put(out, lock->reason);
        ph_field_uint(out, hub->now_ms - lock->since_ms);
        ph_field_uint(out, lock->deadline_ms == UINT64_MAX   ? UINT64_MAX
                           : lock->deadline_ms > hub->now_ms ? lock->deadline_ms - hub->now_ms
                                                             : 0);
        ph_field_put(out, lock->discard ? "yes" : "");
        ph_field_put(out, lock->user ? "yes" : "");
        ph_field_row(out);
    }
}

int ph_command_locks(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "name", .type = PH_COLUMN_TEXT},
        {.key = "priority", .type = PH_COLUMN_UINT},
        {.key = "reason", .type = PH_COLUMN_TEXT},
        {.key = "age_ms", .type = PH_COLUMN_DURATION},
        {.key = "left_ms", .type = PH_COLUMN_NULLABLE},
        {.key = "discard", .type = PH_COLUMN_BOOL},
        {.key = "user", .type = PH_COLUMN_BOOL},
    };
    (void)args;
    return ph_session_table(session, "lock", columns, PH_COUNT_OF(columns), inspect_locks);
}

/* The part of the list that is still to be read. It ends with what had arrived at its beginning. */
struct arrivals {
    uint64_t from, until;
};

static void put_page(const struct ph_held_page *page, struct arrivals *left, struct ph_text *out)
{
    left->until = page->next_arrival < left->until ? page->next_arrival : left->until;
    for (size_t i = 0; i < page->count && page->rows[i].arrival < left->until; i++) {
        ph_field_uint(out, page->rows[i].arrival);
        ph_field_put(out, page->rows[i].name);
        ph_field_uint(out, page->rows[i].priority);
        ph_field_uint(out, page->rows[i].age_ms);
        ph_field_row(out);
    }
    bool full = page->count == PH_COUNT_OF(page->rows);
    left->from = full ? page->rows[page->count - 1].arrival + 1 : left->until;
}

static int read_page(struct ph_session *session, struct ph_hub *hub, struct arrivals *left,
                     struct ph_text *out)
{
    struct ph_op *op;
    int rc = ph_hub_list_held(hub, left->from, &op);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    rc = ph_session_wait(session, op, GATE_TIMEOUT_MS);
    if (rc == 0)
        put_page((const void *)ph_op_result(op)->reply, left, out);
    ph_op_put(op);
    return rc;
}

int ph_command_queue(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "seq", .type = PH_COLUMN_UINT},
        {.key = "event", .type = PH_COLUMN_TEXT},
        {.key = "priority", .type = PH_COLUMN_UINT},
        {.key = "age_ms", .type = PH_COLUMN_DURATION},
    };
    (void)args;
    struct ph_hub *hub;
    struct ph_text text = PH_TEXT_INIT;
    int rc = ph_session_hub(session, &hub);
    for (struct arrivals left = {0, UINT64_MAX}; rc == 0 && left.from < left.until;)
        rc = read_page(session, hub, &left, &text);
    if (rc == 0)
        rc = ph_session_fields(session, "queued", columns, PH_COUNT_OF(columns), &text);
    ph_text_fini(&text);
    return rc;
}

/* ---- dispatch ------------------------------------------------------------------------------- */

static enum ph_audience members_of(const char *to, const char **nodes)
{
    *nodes = NULL;
    if (!to || strcmp(to, "global") == 0)
        return PH_MEMBERS_GLOBAL;
    if (strcmp(to, "local") == 0)
        return PH_MEMBERS_LOCAL;
    if (strcmp(to, "external") == 0)
        return PH_MEMBERS_EXTERNAL;
    *nodes = to;
    return PH_MEMBERS_NODES;
}

int ph_command_dispatch(struct ph_session *session, const struct ph_args *args)
{
    const char *event = args->words[0]->text;
    uint64_t priority = 0;
    struct ph_hub *hub = session->hub;
    struct ph_op *op;
    struct ph_error error = {0};
    ph_args_number(args, "priority", &priority);
    struct ph_dispatch_options options = {
        .priority = (uint8_t)priority,
        .discard = ph_args_flag(args, "discard"),
    };
    options.members = members_of(ph_args_text(args, "to"), &options.nodes);
    const char *payload = ph_args_text(args, "payload");
    int rc = ph_dispatch(hub, event, payload ? payload : "", &options, &op, &error);
    if (rc == PH_ENOTFOUND) {
        if ((rc = ph_meeting_await_name(session, args)) < 0)
            return rc;
        rc = ph_dispatch(hub, event, payload ? payload : "", &options, &op, &error);
    }
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, &error);
    rc = ph_session_wait(session, op, GATE_TIMEOUT_MS);
    const char *outcome = ph_op_result(op)->reply;
    if (rc == 0)
        rc = ph_session_answer(session, outcome, "dispatched",
                               PH_VALUES(PH_STR("event", event), PH_STR("outcome", outcome)));
    ph_op_put(op);
    return rc;
}
