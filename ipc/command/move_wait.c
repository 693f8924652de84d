#include "ipc/command/move_wait.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/op.h"
#include "ipc/command/command_run.h"
#include "ipc/command/subject.h"

enum { PROGRESS_MS = 1000, STALL_MS = 5 * PROGRESS_MS };

struct search {
    struct ph_way way;
    char id[PH_ID_MAX + 1], node[PH_NAME_MAX + 1]; /* of a child that has yet to go that way */
};

static bool find_straggler(void *arg, struct ph_subject *subject)
{
    struct search *search = arg;
    const char *node = ph_subject_node_rcu(subject), *to = search->way.to;
    size_t length;
    if (!node || !subject->entry)
        return true;
    bool lags = to ? strcmp(node, to) != 0 &&
                         ph_pin_is_to(ph_entry_pin(subject->entry), ph_name_hash(to, strlen(to)))
                   : strcmp(node, search->way.from) == 0;
    if (!lags)
        return true;
    snprintf(search->id, sizeof search->id, "%s", ph_subject_id(subject, &length));
    snprintf(search->node, sizeof search->node, "%s", node);
    return false;
}

static void name_straggler(struct ph_session *session, struct ph_way way)
{
    struct search search = {.way = way};
    struct ph_subject subject = {0};
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, session->hub);
    ph_subject_each_rcu(&subject, false, find_straggler, &search);
    ph_rcu_exit();
    ph_subject_fini(&subject);
    if (*search.id)
        ph_session_note(session, "no child has moved for %d s; `child %s` says why that is on %s",
                        STALL_MS / 1000, search.id, search.node);
}

uint64_t ph_session_watch_moves(struct ph_session *session, struct ph_op *op, struct ph_way way,
                                uint64_t timeout_ms)
{
    uint64_t seen = 0, seen_ms = 0, waited_ms = 0;
    while (!ph_session_is_json(session) && timeout_ms - waited_ms > PROGRESS_MS &&
           ph_op_wait(op, PROGRESS_MS, &session->waiter) == PH_ETIMEOUT) {
        uint64_t changed = ph_op_result(op)->changed;
        waited_ms += PROGRESS_MS;
        if (changed != seen && session->form == PH_FORM_TABLE)
            ph_session_note(session, "%s: %llu moved", way.to ? way.to : way.from,
                            (unsigned long long)changed);
        if (changed != seen)
            seen_ms = waited_ms;
        seen = changed;
        if (waited_ms - seen_ms == STALL_MS)
            name_straggler(session, way);
    }
    return waited_ms;
}

int ph_session_report_moves(struct ph_session *session, struct ph_op *op, struct ph_way way,
                            const char *type, uint64_t timeout_ms)
{
    if (!op)
        return ph_session_under_way(session, type, false);
    uint64_t waited_ms = ph_session_watch_moves(session, op, way, timeout_ms);
    uint64_t left_ms = timeout_ms == UINT64_MAX ? UINT64_MAX : timeout_ms - waited_ms;
    return ph_session_report_rest(session, op, type, false, waited_ms, left_ms);
}
