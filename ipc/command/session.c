/* Creates and ends sessions, and prints their errors. */
#include "ipc/command/session.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"

static bool first_name(void *arg, struct ph_hub *hub)
{
    snprintf(arg, PH_NAME_MAX + 1, "%s", ph_hub_name(hub));
    return false;
}

static struct ph_hub *find_hub(struct ph_node *node, const char *name)
{
    char first[PH_NAME_MAX + 1] = "";
    if (!name)
        ph_node_each_hub(node, first_name, first);
    return ph_hub_get(node, name ? name : first);
}

void ph_session_init(struct ph_session *session, struct ph_node *node, const char *hub)
{
    *session = (struct ph_session){.node = node, .hub = find_hub(node, hub)};
    ph_waiter_init(&session->waiter);
}

void ph_session_fini(struct ph_session *session)
{
    if (session->hub)
        ph_hub_put(session->hub);
    ph_free(session->locks);
    ph_hub_lines_fini(&session->hub_lines);
}

struct ph_links *ph_session_links(const struct ph_session *session)
{
    struct ph_linking *linking = session->place.linking;
    return linking ? atomic_load_explicit(&linking->links, memory_order_acquire) : NULL;
}

struct ph_remote *ph_session_remote(const struct ph_session *session)
{
    struct ph_linking *linking = session->place.linking;
    return linking ? atomic_load_explicit(&linking->remote, memory_order_acquire) : NULL;
}

void ph_session_renew_hub(struct ph_session *session)
{
    struct ph_hub *now = session->hub ? ph_hub_get(session->node, ph_hub_name(session->hub)) : NULL;
    session->hub_stopped = session->hub && !now;
    if (!now)
        return;
    ph_hub_put(session->hub);
    session->hub = now;
}

void ph_session_expect_hub(struct ph_session *session, const char *name)
{
    if (session->hub)
        ph_hub_put(session->hub);
    session->hub = ph_hub_get(session->node, name);
    snprintf(session->coming, sizeof session->coming, "%s", session->hub ? "" : name);
}

int ph_session_hub(struct ph_session *session, struct ph_hub **hub)
{
    if (!session->hub)
        session->hub = find_hub(session->node, session->coming[0] ? session->coming : NULL);
    if (!session->hub && session->coming[0])
        return ph_session_error(session, NULL, PH_ENOTFOUND,
                                "the hub %s does not run: `hub create %s` starts it",
                                session->coming, session->coming);
    session->coming[0] = '\0';
    if (!session->hub)
        return ph_session_error(session, NULL, PH_ENOTFOUND,
                                "no hub is in use: make one with `hub create NAME`");
    if (session->hub_stopped)
        return ph_session_end_wait(session, PH_ENOTFOUND);
    *hub = session->hub;
    return 0;
}

int ph_session_await_change(struct ph_session *session, uint64_t version, uint64_t timeout_ms)
{
    uint64_t deadline_ms = ph_deadline(ph_now_ms(), timeout_ms);
    for (;;) {
        struct ph_status status;
        ph_status(session->hub, &status);
        if (status.version > version)
            return 0;
        /* Relaxed: it is set before the last snapshot is published. */
        if (atomic_load_explicit(&ph_host_of(session->hub)->gone, memory_order_relaxed))
            return PH_ENOTFOUND;
        uint64_t now_ms = ph_now_ms();
        int rc = ph_wait_change(session->hub, status.version,
                                deadline_ms > now_ms ? deadline_ms - now_ms : 0, &session->waiter);
        if (rc)
            return rc;
    }
}

int ph_session_end_wait(struct ph_session *session, int rc)
{
    if (rc != PH_ENOTFOUND)
        return ph_session_refuse(session, NULL, rc, NULL);
    return ph_session_error(session, NULL, rc,
                            "the hub %s has been stopped; `hubs` lists the others",
                            ph_hub_name(session->hub));
}

int ph_session_error(struct ph_session *session, const struct ph_word *word, int code,
                     const char *format, ...)
{
    char message[1024];
    va_list list;
    va_start(list, format);
    vsnprintf(message, sizeof message, format, list);
    va_end(list);
    if (!word && session->statement && session->statement->count)
        word = &session->statement->words[0];
    ph_say_error(
        session->sink, session->form,
        (struct ph_position){session->script, word ? word->line : 1, word ? word->column : 1}, code,
        message);
    return code;
}

int ph_session_refuse(struct ph_session *session, const struct ph_word *word, int code,
                      const struct ph_error *error)
{
    if (code == PH_ECANCELED && session->served)
        return code; /* whoever asked has gone, or takes it for a lost connection */
    if (code == PH_ECANCELED && ph_session_node_ends(session))
        return ph_session_error(session, word, PH_ECONNECTION, "node %s is ending",
                                ph_node_name(session->node));
    return ph_session_error(session, word, code, "%s",
                            error && error->text[0] ? error->text : ph_error_text(code));
}
