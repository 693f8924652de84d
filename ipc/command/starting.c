#include "ipc/command/starting.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/child/process/monitor.h"
#include "engine/node/host.h"
#include "engine/spec/spec.h"
#include "ipc/command/command_run.h"

enum { LOOK_MS = 500, SAID = 10 };

/* Calls `fn` for those that are in that state, until it returns false. */
static void each_in(struct ph_hub *hub, const struct ph_ids *ids, enum ph_state state,
                    bool (*fn)(void *arg, struct ph_subject *, const struct ph_child_info *),
                    void *arg)
{
    struct ph_subject subject = {0};
    struct ph_child_info info;
    struct ph_id_walk walk = {.ids = ids};
    size_t length;
    const char *id;
    bool goes_on = true;
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    while (goes_on && (id = ph_subject_next_id_rcu(&subject, &walk, &length))) {
        if (!ph_subject_find_rcu(&subject, id, length))
            continue;
        ph_subject_info_rcu(&subject, &info);
        if (info.state == state)
            goes_on = fn(arg, &subject, &info);
    }
    ph_rcu_exit();
    ph_subject_fini(&subject);
}

static bool is_any(void *any, struct ph_subject *subject, const struct ph_child_info *info)
{
    (void)subject;
    (void)info;
    *(bool *)any = true;
    return false;
}

static bool is_late(void *late, struct ph_subject *subject, const struct ph_child_info *info)
{
    (void)subject;
    /* 0: no node has said yet that it starts the child. */
    *(bool *)late = info->since_ms && ph_age_ms(info->since_ms, ph_now_ms()) >= PH_START_TIMEOUT_MS;
    return !*(bool *)late;
}

/* Has one been `starting` for as long as a start waits, while none is still to end? */
static bool is_stuck(struct ph_hub *hub, const struct ph_ids *ids)
{
    bool stops = false, late = false;
    each_in(hub, ids, PH_STATE_STOPPING, is_any, &stops);
    if (!stops)
        each_in(hub, ids, PH_STATE_STARTING, is_late, &late);
    return late;
}

struct said {
    struct ph_session *session;
    size_t count;
};

/* What a program on this node still owes. */
static void put_what_is_missing_rcu(const struct ph_child *child, const struct ph_spec *spec,
                                    struct ph_text *out)
{
    struct ph_process *process = child ? ph_child_process_rcu(child) : NULL;
    struct ph_process_info info = {0};
    if (process)
        ph_process_inspect_any(process, &info);
    if (info.unwell[0])
        ph_text_printf(out, ", its check fails: %s", info.unwell);
    else if (process && spec->ready_notify && !info.ready)
        ph_text_put(out, ", and has not sent READY=1");
    else if (process && spec->socket && !info.ready && !ph_spec_alive_ms(spec))
        ph_text_put(out, ", and has not answered on PROCHUB_SOCKET");
}

static bool say_one(void *arg, struct ph_subject *subject, const struct ph_child_info *info)
{
    struct said *said = arg;
    struct ph_text why = PH_TEXT_INIT;
    const char *node = ph_subject_node_rcu(subject);
    const struct ph_child *child = ph_subject_local_rcu(subject);
    if (!child && node)
        ph_text_printf(&why, " on %s: `child %s` says more", node, info->id);
    put_what_is_missing_rcu(child, ph_subject_spec_rcu(subject), &why);
    ph_session_note(said->session, "%s is still starting%s", info->id, ph_text_str(&why));
    ph_text_fini(&why);
    return ++said->count < SAID;
}

int ph_session_await_up(struct ph_session *session, struct ph_op *op, const struct ph_ids *ids,
                        const char *type, uint64_t timeout_ms)
{
    uint64_t begun_ms = ph_now_ms();
    struct said said = {.session = session};
    struct ph_hub *hub = session->hub;
    bool unlimited = timeout_ms == UINT64_MAX;
    /* No instance of this request can be late before that, only one that it has yet to replace. */
    int rc = ph_op_wait(op, unlimited ? PH_START_TIMEOUT_MS : timeout_ms, &session->waiter);
    while (unlimited && rc == PH_ETIMEOUT && !is_stuck(hub, ids))
        rc = ph_op_wait(op, LOOK_MS, &session->waiter);
    if (rc == PH_ETIMEOUT && !ph_session_is_json(session))
        each_in(hub, ids, PH_STATE_STARTING, say_one, &said);
    return ph_session_report_rest(session, op, type, strcmp(type, "started") == 0,
                                  ph_now_ms() - begun_ms, 0);
}
