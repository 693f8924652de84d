#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"

void fc_add(struct fake_cluster *c, unsigned node)
{
    fc_begin(c, node, c->options);
    fc_link_all(c);
    fc_settle(c);
}

int fc_set(struct fake_cluster *c, unsigned node, const char *lines)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_OPTIONS, &op);
    event->options.said = ph_copy_text(lines, strlen(lines));
    fc_post_event(&fc_hub(c, node)->hub, event);
    return fc_wait(c, op, 2000);
}

void fc_listen(struct fake_cluster *c, unsigned node, const char *hook, ph_hook_fn fn, void *arg)
{
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_HOOK_ADD, NULL);
    snprintf(event->hook.hook, sizeof event->hook.hook, "%s", hook);
    event->hook.function = fn;
    event->hook.arg = arg;
    fake_submit(fc_hub(c, node), event);
}

int fc_count_call(void *counter, const struct ph_hook_call *call)
{
    (void)call;
    ++*(unsigned *)counter;
    return 0;
}

const char *fc_put_id(char id[16], unsigned number)
{
    snprintf(id, 16, "c-%u", number);
    return id;
}

void fc_start_many(struct fake_cluster *c, unsigned count, const char *spec)
{
    char ids[32];
    snprintf(ids, sizeof ids, "c-[1..%u]", count);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), ids, spec), 10000), 0);
    fc_settle(c);
}

void fc_stop_many(struct fake_cluster *c, unsigned count)
{
    char ids[32];
    snprintf(ids, sizeof ids, "c-[1..%u]", count);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), ids), 10000), 0);
    for (unsigned node = 0; node < FC_NODES; node++)
        assert_true(!c->nodes[node] || fc_local(c, node) == 0);
    fc_settle(c);
}

unsigned fc_count_on(const struct fake_cluster *c, unsigned count, int node)
{
    unsigned found = 0;
    for (unsigned i = 1; i <= count; i++)
        found += fc_where(c, fc_id(i)) == node;
    return found;
}

static unsigned listed_replicas(const struct fake_cluster *c, unsigned node, const char *id,
                                bool work)
{
    const struct ph_members *members = fc_members(c, node);
    const struct ph_entry *entry = ph_directory_find_rcu(c->nodes[node]->directory, id, strlen(id));
    unsigned nodes = 0;
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(entry); at;
         at = ph_replica_next_rcu(at))
        if (members->list[at->member].in_view && at->report.passive != work)
            nodes |= 1u << (strtoul(members->list[at->member].name + 1, NULL, 10) - 1);
    return nodes;
}

void fc_assert_copies(const struct fake_cluster *c, unsigned count, unsigned copies, bool work)
{
    for (unsigned i = 1; i <= count; i++) {
        const char *id = fc_id(i);
        unsigned replicas = fc_replicas(c, id, work);
        fc_assert_listed_everywhere(c, id);
        if ((unsigned)__builtin_popcount(replicas) != copies - 1 || fc_replicas(c, id, !work))
            fail_msg("%s has replicas on %#x, and others on %#x", id, replicas,
                     fc_replicas(c, id, !work));
        for (unsigned node = 0; node < FC_NODES; node++)
            if (c->nodes[node])
                assert_int_equal(listed_replicas(c, node, id, work), replicas);
    }
}

uint64_t fc_unsaved(const struct fake_cluster *cluster, unsigned node)
{
    const struct ph_hub *hub = &cluster->nodes[node]->fake.hub;
    return hub->snapshot.children - (hub->fenced ? hub->snapshot.by_state[PH_STATE_MOVING] : 0);
}
