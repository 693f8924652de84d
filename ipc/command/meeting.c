/* See meeting.h. */
#include "ipc/command/meeting.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/cluster/cluster.h"
#include "engine/node/host.h"
#include "engine/node/host_status.h"
#include "ipc/command/command_run.h"
#include "ipc/language/target_word.h"

enum { NAME_WAIT_MS = 5000 };

static bool is_to_meet(struct ph_session *session, uint64_t *version)
{
    return !session->place.configuration && ph_host_is_to_meet(ph_host_of(session->hub), version);
}

static int await_meeting(struct ph_session *session, uint64_t timeout_ms)
{
    uint64_t version, deadline_ms = ph_deadline(ph_now_ms(), timeout_ms);
    int rc = 0;
    while (rc == 0 && is_to_meet(session, &version)) {
        uint64_t now_ms = ph_now_ms();
        rc = now_ms < deadline_ms ? ph_session_await_change(session, version, deadline_ms - now_ms)
                                  : PH_ETIMEOUT;
    }
    if (rc == PH_ETIMEOUT)
        return ph_session_error(session, NULL, rc,
                                "nothing was done: this node has not met the others yet, and does "
                                "not know their children; `nodes` shows how far it is");
    return rc < 0 ? ph_session_end_wait(session, rc) : 0;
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
    uint64_t version;
    if (!is_to_meet(session, &version) || !selects(args, count))
        return 0;
    if (ph_args_waits(args))
        return await_meeting(session, ph_args_timeout(args, UINT64_MAX));
    ph_session_warn(session, NULL,
                    "this node has not met the others yet, and selects only the children that it "
                    "knows: leave out wait=no to select all");
    return 0;
}

int ph_meeting_await_ids(struct ph_session *session, const struct ph_args *args,
                         const struct ph_ids *ids)
{
    uint64_t version;
    size_t cursor = 0;
    struct ph_child_info info;
    if (!is_to_meet(session, &version) || !ph_args_waits(args))
        return 0;
    for (const char *id; (id = ph_ids_next(ids, &cursor, NULL));)
        if (ph_lookup(session->hub, id, &info) == PH_ENOTFOUND)
            return await_meeting(session, ph_args_timeout(args, UINT64_MAX));
    return 0;
}

int ph_meeting_await_specs(struct ph_session *session, const struct ph_args *args)
{
    uint64_t version;
    struct ph_error unused; /* the start reports it */
    if (!is_to_meet(session, &version) || !ph_args_waits(args))
        return 0;
    for (size_t i = 0; i < (args->specs ? args->spec_count : 1); i++)
        if (ph_hub_check_kind(session->hub, args->specs ? args->specs[i] : args->spec, &unused))
            return await_meeting(session, ph_args_timeout(args, UINT64_MAX));
    return 0;
}

int ph_meeting_await_name(struct ph_session *session, const struct ph_args *args)
{
    return await_meeting(session, ph_args_timeout(args, NAME_WAIT_MS));
}

int ph_meeting_await_node(struct ph_session *session, const struct ph_args *args, const char *node)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(session->hub);
    bool unknown = members && ph_members_find(members, node, strlen(node)) == PH_NO_MEMBER;
    ph_rcu_exit();
    return unknown ? ph_meeting_await_name(session, args) : 0;
}
