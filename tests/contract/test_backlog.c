/* Two real nodes of which one has more to do than it can. Steps of the test hold it up or look at
 * it from inside, so that nothing depends on the speed of a thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/state.h"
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

static const char *children; /* the ids that the test has started */
static struct ph_loop_wire *wire;
static atomic_bool held, released;
static _Atomic uint64_t seen; /* children that a step has found */

static _Atomic uint64_t floods;    /* events of that name, on both nodes */
static _Atomic uint64_t posted_ms; /* when the last step of a backlog was */

static void count(void *arg, const struct ph_hub *hub, const struct ph_record *record)
{
    (void)arg;
    if (strcmp(record->type, "behind") == 0)
        atomic_store(&seen, hub->snapshot.children);
    if (strcmp(record->type, "flood") == 0)
        atomic_fetch_add(&floods, 1);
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
            .name = name, .dead_after_ms = 2 * REAL_SOON_MS, .trace = count}),
    };
    assert_int_equal(ph_links_start(side.node, &config, &side.links, NULL), 0);
    side.hub = real_hub(side.node, "backlog", "");
    return side;
}

static void end(struct side *side)
{
    ph_hub_put(side->hub);
    assert_true(ph_node_stop(side->node));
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
    struct ph_ids ids = real_ids(children);
    struct ph_op *op;
    assert_int_equal(ph_migrate(source.hub, &ids, to, PH_MOVE_COLD, &op, NULL), 0);
    return op;
}

static int begin_with(const char *ids)
{
    children = ids;
    held = released = false;
    seen = UINT64_MAX;
    floods = 0;
    wire = ph_loop_wire_create();
    source = begin("a", "loop://a", NULL);
    target = begin("b", "loop://b", "loop://a");
    assert_true(eventually(has_settled, source.hub, REAL_SOON_MS));
    real_start(source.hub, ids, real_spec("module=counter"));
    /* A node that has saved no state yet would save only a few at a time. */
    assert_int_equal(real_finish(move_all("b")), 0);
    assert_int_equal(real_finish(move_all("a")), 0);
    assert_true(eventually(has_settled, source.hub, REAL_SOON_MS));
    assert_true(eventually(has_settled, target.hub, REAL_SOON_MS));
    return 0;
}

static int set_up_many(void **state)
{
    (void)state;
    return begin_with(IDS);
}

static int set_up(void **state)
{
    (void)state;
    return begin_with("w-[1..2]");
}

static int tear_down(void **state)
{
    (void)state;
    real_stop(source.hub, children);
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

/* Takes 50 us, until a heartbeat has been read that is younger than all these steps. */
static void look_for_heartbeat(const struct ph_hub *hub, struct ph_text *reply)
{
    (void)reply;
    if (hub->cluster->members[1]->heartbeat_sent_ms > atomic_load(&posted_ms))
        atomic_store(&seen, 1);
    for (uint64_t end_ns = ph_now_ns() + 50000; atomic_load(&seen) != 1 && ph_now_ns() < end_ns;)
        continue;
}

/* Otherwise a node would lose its lease behind some seconds of requests. */
static void heartbeats_pass_a_backlog(void **state)
{
    (void)state;
    step(target.hub, hold);
    assert_true(eventually(is_set, &held, REAL_SOON_MS));
    for (unsigned i = 0; i < 200000; i++)
        step(target.hub, look_for_heartbeat);
    atomic_store(&posted_ms, ph_now_ms());
    atomic_store(&released, true);
    assert_int_equal(real_finish(ph_hub_ping(target.hub)), 0);
    assert_int_equal(atomic_load(&seen), 1);
}

static void lower_the_limit(const struct ph_hub *hub, struct ph_text *reply)
{
    (void)reply;
    hub->cluster->mail.unread_max = 65536;
}

static bool has_flooded(void *count)
{
    return atomic_load(&floods) == *(uint64_t *)count;
}

static bool takes_a_message(void *id)
{
    return ph_send(source.hub, id, "inc", 3) == 0;
}

/* Callers learn that a node does not keep up. All that was accepted arrives. */
static void congested_node_is_refused(void **state)
{
    (void)state;
    const struct ph_dispatch_options here = {.members = PH_MEMBERS_LOCAL};
    struct ph_error error = {0};
    struct ph_ids one = real_ids("w-1");
    struct ph_op *op;
    uint64_t expected = 0;
    assert_int_equal(ph_migrate(source.hub, &one, "b", PH_MOVE_COLD, &op, NULL), 0);
    assert_int_equal(real_finish(op), 0);
    assert_true(eventually(has_settled, source.hub, REAL_SOON_MS));
    step(source.hub, lower_the_limit);
    step(target.hub, hold);
    assert_true(eventually(is_set, &held, REAL_SOON_MS));
    for (; expected < 10000 && !ph_dispatch(source.hub, "flood", "", NULL, &op, &error);
         expected += 2)
        assert_int_equal(real_finish(op), 0);
    int away = ph_send(source.hub, "w-1", "inc", 3), near = ph_send(source.hub, "w-2", "inc", 3);
    int local = ph_dispatch(source.hub, "other", "", &here, NULL, NULL);
    atomic_store(&released, true);
    assert_int_equal(error.code, PH_ELIMIT);
    assert_non_null(strstr(error.text, "node 'b'"));
    assert_int_equal(away, PH_ELIMIT);
    assert_int_equal(near, 0);
    assert_int_equal(local, 0);
    assert_true(eventually(has_flooded, &expected, REAL_SOON_MS));
    assert_true(eventually(takes_a_message, "w-1", REAL_SOON_MS));
}

static bool link_is_full(void *peer)
{
    struct ph_mesh_stats stats;
    ph_links_stats(source.links, *(uint64_t *)peer, &stats);
    return stats.queued_bytes >= 32 << 20;
}

static bool link_has_room(void *peer)
{
    const struct ph_links_port_binding *links = &source.node->links;
    return links->port->room(links->context, *(uint64_t *)peer) > 0;
}

/* Mail of another hub fills the link, long before this one has sent its own share. The room that a
 * lasting flood leaves is not for more mail. */
static void backlog_of_another_hub_counts(void **state)
{
    (void)state;
    static const char megabyte[1 << 20];
    const struct ph_links_port_binding *links = &source.node->links;
    uint64_t peer = ph_links_find_peer(source.links, "b"), accepted = 0;
    struct ph_op *op;
    step(source.hub, lower_the_limit);
    ph_loop_wire_cut(wire, "loop://a", "loop://b", true);
    for (unsigned i = 0; i < 32; i++) {
        struct ph_text frame = PH_TEXT_INIT;
        ph_text_append(&frame, megabyte, sizeof megabyte);
        links->port->send(links->context, peer, "other", PH_LINK_MAIL, &frame);
    }
    assert_true(eventually(link_is_full, &peer, REAL_SOON_MS));
    assert_true(eventually(link_has_room, &peer, REAL_SOON_MS));
    for (; accepted < 1000 && !ph_dispatch(source.hub, "flood", "", NULL, &op, NULL); accepted++)
        assert_int_equal(real_finish(op), 0);
    ph_loop_wire_cut(wire, "loop://a", "loop://b", false);
    assert_in_range(accepted, 1, 100);
    accepted *= 2; /* on both nodes */
    assert_true(eventually(has_flooded, &accepted, REAL_SOON_MS));
}

static bool answers(void *id)
{
    struct ph_op *op;
    return ph_call(source.hub, id, "get", 3, &op) == 0 && real_finish(op) == 0;
}

/* Another hub ends the session, as it does with a member that it counts as dead. */
static void reset_by_another_hub_fails_a_call(void **state)
{
    (void)state;
    const struct ph_links_port_binding *links = &source.node->links;
    struct ph_ids one = real_ids("w-1");
    struct ph_op *op;
    assert_int_equal(ph_migrate(source.hub, &one, "b", PH_MOVE_COLD, &op, NULL), 0);
    assert_int_equal(real_finish(op), 0);
    assert_true(eventually(has_settled, source.hub, REAL_SOON_MS));
    ph_loop_wire_cut(wire, "loop://a", "loop://b", true);
    assert_int_equal(ph_call(source.hub, "w-1", "get", 3, &op), 0);
    assert_int_equal(real_finish(ph_hub_ping(source.hub)), 0);
    links->port->reset(links->context, ph_links_find_peer(source.links, "b"));
    int rc = real_finish(op);
    ph_loop_wire_cut(wire, "loop://a", "loop://b", false);
    assert_int_equal(rc, PH_ECONNECTION);
    assert_true(eventually(answers, "w-1", REAL_SOON_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(target_begins_a_part_at_a_time, set_up_many, tear_down),
        cmocka_unit_test_setup_teardown(source_begins_what_a_run_can_finish, set_up_many,
                                        tear_down),
        cmocka_unit_test_setup_teardown(heartbeats_pass_a_backlog, set_up, tear_down),
        cmocka_unit_test_setup_teardown(congested_node_is_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(backlog_of_another_hub_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(reset_by_another_hub_fails_a_call, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
