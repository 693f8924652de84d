/* How much of a mass move a hub does in one run, with two real nodes. Steps of the test look at it
 * from inside, so that nothing depends on the speed of a thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "engine/node/node.h"
#include "ipc/link/links.h"
#include "tests/lib/eventually.h"
#include "tests/lib/link_loop.h"
#include "tests/lib/realnode.h"

enum { CHILDREN = 8000 };
#define IDS "w-[1..8000]"

static struct side {
    struct ph_node *node;
    struct ph_links *links;
    struct ph_hub *hub;
} source, target;

static struct ph_loop_wire *wire;
static atomic_bool held, released;
static _Atomic uint64_t seen; /* children that a step has found */

static void count_children_at_note(void *arg, const struct ph_hub *hub,
                                   const struct ph_record *record)
{
    (void)arg;
    if (strcmp(record->type, "behind") == 0)
        atomic_store(&seen, hub->snapshot.children);
}

static struct side begin(const char *name, const char *listen, const char *seed)
{
    const struct ph_links_config config = {
        .listen = listen,
        .joins = &seed,
        .join_count = seed != NULL,
        .transport = ph_link_loop(),
        .transport_context = wire,
    };
    struct side side = {
        .node = real_node_with((struct ph_node_config){
            .name = name, .dead_after_ms = 2 * REAL_SOON_MS, .trace = count_children_at_note}),
    };
    assert_int_equal(ph_links_start(side.node, &config, &side.links, NULL), 0);
    side.hub = real_hub(side.node, "backlog", "");
    return side;
}

static void end(struct side *side)
{
    struct ph_op *op;
    assert_int_equal(ph_hub_stop(side->hub, &op, NULL), 0);
    assert_int_equal(real_finish(op), 0);
    ph_hub_put(side->hub);
    ph_links_leave(side->links);
    ph_links_stop(side->links);
    ph_node_destroy(side->node);
}

static bool has_settled(void *hub)
{
    struct ph_status status;
    ph_status(hub, &status);
    return status.nodes == 2 && status.settled;
}

static struct ph_op *move_all(const char *to)
{
    struct ph_ids ids = real_ids(IDS);
    struct ph_op *op;
    assert_int_equal(ph_migrate(source.hub, &ids, to, PH_MOVE_COLD, &op, NULL), 0);
    return op;
}

static int set_up(void **state)
{
    (void)state;
    held = released = false;
    seen = UINT64_MAX;
    wire = ph_loop_wire_create();
    source = begin("a", "loop://a", NULL);
    target = begin("b", "loop://b", "loop://a");
    assert_true(eventually(has_settled, source.hub, REAL_SOON_MS));
    real_start(source.hub, IDS, real_spec("module=counter"));
    /* A node that has saved no state yet would save only a few at a time. */
    assert_int_equal(real_finish(move_all("b")), 0);
    assert_int_equal(real_finish(move_all("a")), 0);
    assert_true(eventually(has_settled, source.hub, REAL_SOON_MS));
    assert_true(eventually(has_settled, target.hub, REAL_SOON_MS));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    real_stop(source.hub, IDS);
    end(&target);
    end(&source);
    ph_loop_wire_destroy(wire);
    return 0;
}

static bool is_set(void *flag)
{
    return atomic_load((atomic_bool *)flag);
}

static void hold(const struct ph_hub *hub, struct ph_text *reply)
{
    (void)hub, (void)reply;
    atomic_store(&held, true);
    (void)eventually(is_set, &released, REAL_SOON_MS);
}

static void step(const struct ph_hub *hub, ph_inspect_fn fn)
{
    struct ph_event *event = ph_event_create(PH_EVENT_INSPECT);
    event->inspect = fn;
    event->op = ph_op_create();
    ph_op_put(event->op);
    ph_host_post_system(ph_host_of(hub), event);
}

static bool all_are_moving(void *hub)
{
    struct ph_status status;
    ph_status(hub, &status);
    return status.by_state[PH_STATE_MOVING] == CHILDREN;
}

/* A report waits only for the first frames of a backlog. */
static void target_begins_a_part_at_a_time(void **state)
{
    (void)state;
    step(target.hub, hold);
    assert_true(eventually(is_set, &held, REAL_SOON_MS));
    struct ph_op *moves = move_all("b");
    assert_true(eventually(all_are_moving, source.hub, REAL_SOON_MS));
    ph_hub_note(target.hub, "behind", "");
    atomic_store(&released, true);
    assert_int_equal(real_finish(moves), 0);
    assert_in_range(atomic_load(&seen), 0, 4 * PH_PEERS_ORDERS);
}

/* Follows itself, so that the hub's own work has only its turn at the start of a run. */
static void count_first_moves(const struct ph_hub *hub, struct ph_text *reply)
{
    (void)reply;
    atomic_store(&seen, hub->snapshot.by_state[PH_STATE_MOVING]);
    if (!hub->snapshot.by_state[PH_STATE_MOVING])
        step(hub, count_first_moves);
}

/* A move brings a report and an answer, and a run has room for as many as it asks for. */
static void source_begins_what_a_run_can_finish(void **state)
{
    (void)state;
    step(source.hub, count_first_moves);
    assert_int_equal(real_finish(move_all("b")), 0);
    assert_in_range(atomic_load(&seen), 1, PH_HUB_BATCH + PH_RECONCILE_SLICE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(target_begins_a_part_at_a_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(source_begins_what_a_run_can_finish, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
