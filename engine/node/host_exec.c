/*
 * The exec port of a hub. It passes the hub's decisions on to its children and hook handlers, and
 * makes events of what children report.
 */
#include "engine/node/host_exec.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/look.h"
#include "engine/child/modules.h"
#include "engine/child/process/monitor.h"
#include "engine/hub/hooks.h"
#include "engine/node/hook_runner.h"

/* ---- What children report ------------------------------------------------------------------ */

static struct ph_event *note_event(const struct ph_child *child,
                                   const struct ph_child_report *report)
{
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_NOTE);
    event->note.id = ph_copy_text(child->id, child->id_length);
    event->note.type = ph_copy_text(report->note, strlen(report->note));
    event->note.text = ph_copy_text(report->text, strlen(report->text));
    return event;
}

static struct ph_event *child_event(struct ph_child *child, const struct ph_child_report *report)
{
    static const enum ph_event_type types[] = {
        [PH_REPORT_UP] = PH_EVENT_CHILD_UP,
        [PH_REPORT_STANDBY] = PH_EVENT_CHILD_PREPARED,
        [PH_REPORT_ENDING] = PH_EVENT_CHILD_ENDING,
        [PH_REPORT_ASKS_TIME] = PH_EVENT_CHILD_ASKS_TIME,
        [PH_REPORT_DOWN] = PH_EVENT_CHILD_DOWN,
        [PH_REPORT_COPIED] = PH_EVENT_CHILD_COPIED,
        [PH_REPORT_SAVE_FAILED] = PH_EVENT_CHILD_NOT_SAVED,
        [PH_REPORT_CONSENTS] = PH_EVENT_CHILD_CONSENTS,
        [PH_REPORT_MERGED] = PH_EVENT_CHILD_MERGED,
        [PH_REPORT_SNAPSHOT] = PH_EVENT_CHILD_SNAPSHOT,
    };
    struct ph_event *event = ph_event_create(types[report->type]);
    event->child.child = child;
    event->child.instance = report->instance;
    event->child.more_ms = report->more_ms; /* or `bytes` */
    event->child.saved = report->state;
    event->child.hashes = report->hashes;
    if (report->exit) {
        event->child.exit = ph_alloc(sizeof *report->exit);
        *event->child.exit = *report->exit;
    }
    return event;
}

void ph_host_report(struct ph_child *child, struct ph_child_report *report)
{
    struct ph_hub *hub = ph_container_of(child->host, struct ph_hub, child_host);
    struct ph_event *event =
        report->type == PH_REPORT_NOTE ? note_event(child, report) : child_event(child, report);
    ph_host_post_system(ph_host_of(hub), event);
}

void ph_host_report_many(struct ph_child_host *host, struct ph_plain_reports *reports)
{
    struct ph_event *event = ph_event_create(PH_EVENT_REPORTS);
    event->reports = *reports;
    ph_host_post_system(ph_container_of(host, struct ph_host, hub.child_host), event);
}

struct ph_child *ph_host_find_rcu(struct ph_child_host *host, const char *id)
{
    struct ph_hub *hub = ph_container_of(host, struct ph_hub, child_host);
    struct ph_child *child = ph_registry_find_rcu(hub->registry, id, strlen(id));
    return child && ph_child_kind(child) == &ph_kind_module ? child : NULL;
}

int ph_host_send(struct ph_child_host *host, const char *id, const void *data, size_t length)
{
    return ph_send(ph_container_of(host, struct ph_hub, child_host), id, data, length);
}

/* ---- Calls of the hub ------------------------------------------------------------------------ */

/* A hub without OS processes does not wake the monitor when its lease changes. */
void ph_host_lease(void *context, uint64_t until_ms)
{
    struct ph_host *host = context;
    if (host->hub.child_host.has_processes)
        ph_monitor_lease_any(host->hub.child_host.monitor, host->hub.child_host.lease_number,
                             until_ms);
}

static void looked(void *arg, const char *id, uint64_t number, const char *why)
{
    struct ph_event *event = ph_event_create(PH_EVENT_LOOKED);
    event->note.id = ph_copy_text(id, strlen(id));
    event->note.number = number;
    event->note.text = why ? ph_copy_text(why, strlen(why)) : NULL;
    ph_host_post_system(arg, event);
}

static void exec_look(void *context, struct ph_spec *spec, const char *id, uint64_t number)
{
    struct ph_host *host = context;
    struct ph_modules *modules = host->hub.child_host.modules;
    struct ph_error error = {0};
    int has = spec->module ? ph_modules_have(modules, spec->module, &error) : 0;
    if (has) {
        looked(host, id, number, has < 0 ? error.text : NULL);
        return;
    }
    if (!host->looks)
        host->looks = ph_looks_create(looked, host);
    const struct ph_kind *kind = host->hub.kind_of(spec);
    bool alters = kind->look_before_alter && ph_hooks_wanted(&host->hub, PH_HOOK_CHILD_DATA_ALTER);
    ph_looks_begin(host->looks, alters ? kind->look_before_alter : kind->look, spec,
                   ph_modules_directory(modules), id, number);
}

void ph_host_close_looks(struct ph_host *host)
{
    ph_looks_close(host->looks);
    host->looks = NULL;
}

const struct ph_exec_port ph_host_exec_port = {
    .look = exec_look,
    .lease = ph_host_lease,
    .hook = ph_hookrun,
    .unhook = ph_hookrun_let_go,
};
