/*
 * Requests of other threads about the options of running hubs. See hub_options.h.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "engine/spec/hub_options.h"

/* Lines of a configuration are compared with what it said before. */
static bool changes_nothing(const struct ph_hub *hub, const char *said, bool configured)
{
    struct ph_hub_options now, wanted;
    struct ph_text changes = PH_TEXT_INIT;
    struct ph_error error = {0};
    ph_hub_options_now(hub, &now, &wanted);
    const struct ph_hub_options *before = configured ? &wanted : &now;
    struct ph_hub_options next = *before;
    bool same = ph_hub_options_merge(&next, said, &error) == 0 &&
                ph_hub_options_differ(&next, before, &changes) == 0;
    ph_text_fini(&changes);
    return same;
}

int ph_hub_set_options(struct ph_hub *hub, const char *said, enum ph_options_source source,
                       struct ph_op **op, struct ph_error *error)
{
    struct ph_event *event = ph_event_create(PH_EVENT_OPTIONS);
    event->options.said = ph_copy_text(said, strlen(said));
    event->options.configured = source == PH_OPTIONS_CONFIGURED;
    event->options.adds = source == PH_OPTIONS_ADDED;
    event->options.same =
        event->options.adds || changes_nothing(hub, said, event->options.configured);
    event->op = ph_op_create();
    *op = event->op;
    int rc = ph_host_post(ph_host_of(hub), event);
    if (rc == 0)
        return 0;
    ph_op_put(*op);
    return ph_error_set(error, rc, "too many requests wait in the hub's queue");
}

enum { DISCOVER_MS = 10000 /* interval of a node without a hub */ };

static bool shorten(void *arg, struct ph_hub *hub)
{
    uint64_t *shortest_ms = arg;
    struct ph_hub_options options;
    ph_hub_options_now(hub, &options, NULL);
    if (options.discover_interval_ms < *shortest_ms)
        *shortest_ms = options.discover_interval_ms;
    return true;
}

uint64_t ph_node_discover_ms(struct ph_node *node)
{
    uint64_t shortest_ms = UINT64_MAX;
    ph_node_each_hub(node, shorten, &shortest_ms);
    return shortest_ms == UINT64_MAX ? DISCOVER_MS : shortest_ms;
}
