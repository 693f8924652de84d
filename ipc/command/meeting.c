/* See meeting.h. */
#include "ipc/command/meeting.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/cluster/cluster.h"
#include "engine/node/host_status.h"
#include "ipc/command/command_run.h"
#include "ipc/language/target_word.h"

enum { FIND_MS = 5000 };

/* Returns 0 or an error of ph_session_await_change. */
static int await_meeting(struct ph_session *session, uint64_t timeout_ms)
{
    uint64_t version, deadline_ms = ph_deadline(ph_now_ms(), timeout_ms);
    while (!session->place.configuration &&
           ph_host_is_to_meet(ph_host_of(session->hub), &version)) {
        uint64_t now_ms = ph_now_ms();
        int rc = now_ms < deadline_ms
                     ? ph_session_await_change(session, version, deadline_ms - now_ms)
                     : PH_ETIMEOUT;
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* Does the target depend on which children exist? */
static bool selects(const struct ph_args *args, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct ph_target_word word;
        struct ph_script_error unused; /* ph_target_init reports it */
        if (ph_target_word_read(args->words[i], &word, &unused) < 0)
            return false;
        if (word.form != PH_TARGET_ID && word.form != PH_TARGET_RANGE)
            return true;
    }
    return args->expr != NULL;
}

int ph_meeting_await_target(struct ph_session *session, const struct ph_args *args, size_t count)
{
    int rc = selects(args, count) ? await_meeting(session, ph_args_timeout(args, UINT64_MAX)) : 0;
    if (rc == PH_ETIMEOUT)
        return ph_session_error(session, NULL, rc,
                                "nothing was done: this node has not met the others yet, and does "
                                "not know their children; `nodes` shows how far it is");
    return rc < 0 ? ph_session_end_wait(session, rc) : 0;
}

void ph_meeting_await_node(struct ph_session *session, const struct ph_args *args, const char *node)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(session->hub);
    bool unknown = members && ph_members_find(members, node, strlen(node)) == PH_NO_MEMBER;
    ph_rcu_exit();
    if (unknown)
        (void)await_meeting(session, ph_args_timeout(args, FIND_MS));
}

bool ph_meeting_may_find(struct ph_session *session, const struct ph_args *args, int code)
{
    return code == PH_ENOTFOUND && await_meeting(session, ph_args_timeout(args, FIND_MS)) == 0;
}
