#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

bool fc_is_fenced(const struct fake_cluster *c, unsigned node)
{
    return c->nodes[node]->fake.hub.fenced;
}

uint64_t fc_fences(const struct fake_cluster *c)
{
    uint64_t fences = 0;
    for (unsigned node = 0; node < FC_NODES; node++)
        fences += c->nodes[node] ? c->nodes[node]->fake.hub.cluster->fences : 0;
    return fences;
}

uint64_t fc_size(const struct fake_cluster *c, unsigned node)
{
    return fc_members(c, node)->quorum_max;
}

void fc_assert_sizes(const struct fake_cluster *c, uint64_t size)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->nodes[node])
            assert_int_equal(fc_size(c, node), size);
}

struct ph_op *fc_begin_end(struct fake_cluster *c, unsigned node)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_SHUTDOWN, &op);
    fc_post_event(&fc_hub(c, node)->hub, event);
    return op;
}

uint64_t fc_end(struct fake_cluster *c, unsigned node)
{
    uint64_t begun_ms = c->now_ms;
    struct ph_op *op = fc_begin_end(c, node);
    assert_int_equal(fc_wait(c, op, 60000), 0);
    uint64_t took_ms = c->now_ms - begun_ms;
    fc_run(c, 1);
    fc_kill(c, node, false);
    return took_ms;
}

void fc_run_as_one(struct fake_cluster *c, uint64_t ms)
{
    fc_run(c, ms);
    assert_int_equal(c->doubled, 0);
}

unsigned fc_sides(const struct fake_cluster *c)
{
    unsigned found = 0;
    uint64_t views[FC_NODES];
    for (unsigned node = 0; node < FC_NODES; node++) {
        if (!c->nodes[node] || c->nodes[node]->fake.hub.stopped || fc_is_fenced(c, node))
            continue;
        bool seen = false;
        for (unsigned i = 0; i < found; i++)
            seen |= views[i] == fc_members(c, node)->view;
        if (!seen)
            views[found++] = fc_members(c, node)->view;
    }
    return found;
}
