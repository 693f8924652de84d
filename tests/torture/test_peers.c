/* What other threads do while a node gets its links and its peers. */
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/extras.h"
#include "engine/base/rcu.h"
#include "engine/base/thread.h"
#include "engine/cluster/held_orders.h"
#include "engine/cluster/members.h"
#include "engine/node/configured.h"
#include "engine/node/job_yield.h"
#include "engine/node/node.h"
#include "tests/lib/eventually.h"
#include "tests/lib/realnode.h"

enum { ROUNDS = 4, STAYING = 1, PASSING_PER_HUB = 20 };

/* Links that deliver nothing. The peer STAYING comes amid others that come and go. */
struct links {
    struct ph_node *node;
    atomic_uint created; /* number of hubs so far; relaxed, so that it orders nothing */
    atomic_bool greeted[PH_HUBS_MAX]; /* that hub has sent to STAYING; relaxed */
};

static void note(void *context, uint64_t peer, const char *hub, enum ph_link_class class,
                 struct ph_text *frame)
{
    struct links *links = context;
    (void)class;
    if (peer == STAYING)
        atomic_store_explicit(&links->greeted[strtoul(hub, NULL, 10)], true, memory_order_relaxed);
    ph_text_fini(frame);
}

static uint64_t no_bytes(void *context, uint64_t peer)
{
    (void)context, (void)peer;
    return 0;
}

static void bind_links(struct links *links)
{
    static const struct ph_links_port port = {
        .send = note, .queue = note, .room = no_bytes, .backlog = no_bytes};
    ph_node_bind_links(links->node, (struct ph_links_port_binding){&port, links, 0, 1},
                       "tcp://127.0.0.1:3", ph_node_incarnation(links->node));
}

static bool is_set(void *flag)
{
    return atomic_load_explicit((atomic_bool *)flag, memory_order_relaxed);
}

static void *report_peers(void *arg)
{
    struct links *links = arg;
    const struct ph_peer staying = {STAYING, PH_PROTOCOL_MAX, "staying", "tcp://127.0.0.1:1"};
    struct ph_peer passing = {STAYING, PH_PROTOCOL_MAX, "passing", "tcp://127.0.0.1:2"};
    for (unsigned hub = 0; hub < PH_HUBS_MAX; hub++) {
        while (atomic_load_explicit(&links->created, memory_order_relaxed) < hub)
            sched_yield();
        if (hub == PH_HUBS_MAX / 2)
            ph_node_peer_up(links->node, &staying);
        for (unsigned i = 0; i < PASSING_PER_HUB; i++) {
            passing.number++;
            ph_node_peer_up(links->node, &passing);
            ph_node_peer_down(links->node, passing.number, PH_PEER_CLOSED);
        }
    }
    return NULL;
}

static bool all_have_greeted(void *arg)
{
    struct links *links = arg;
    for (unsigned i = 0; i < PH_HUBS_MAX; i++) {
        if (!atomic_load_explicit(&links->greeted[i], memory_order_relaxed))
            return false;
    }
    return true;
}

static void create_amid_peers(void)
{
    struct links links = {.node = real_node(1)};
    bind_links(&links);
    pthread_t reporter;
    assert_int_equal(ph_thread_start(&reporter, "reporter", report_peers, &links, 0), 0);
    for (unsigned i = 0; i < PH_HUBS_MAX; i++) {
        char name[8];
        snprintf(name, sizeof name, "%u", i);
        ph_hub_put(real_hub(links.node, name, ""));
        atomic_fetch_add_explicit(&links.created, 1, memory_order_relaxed);
    }
    pthread_join(reporter, NULL);
    assert_true(eventually(all_have_greeted, &links, REAL_SOON_MS));
    ph_node_peer_down(links.node, STAYING, PH_PEER_CLOSED);
    ph_node_destroy(links.node);
}

/* Each hub hears of a peer, whether that came before, during or after its creation. */
static void each_hub_greets_a_peer(void **state)
{
    (void)state;
    for (unsigned round = 0; round < ROUNDS; round++)
        create_amid_peers();
}

/* As a trace may do, so the join must not wait for the creation. */
static void join_meanwhile(void *node, struct ph_hub *hub)
{
    (void)hub;
    ph_node_expect_others(node);
}

static void say_if_awaits_seed(const struct ph_hub *hub, struct ph_text *reply)
{
    ph_text_put(reply, ph_orders_await_seed(hub) ? "waits" : "alone");
}

/* Otherwise its `drain` or `hub set` would run before it has met the other nodes. */
static void hub_hears_of_a_join_during_its_creation(void **state)
{
    (void)state;
    struct links links = {.node = real_node_with((struct ph_node_config){.dead_after_ms = 60000})};
    const struct ph_new_hub wanted = {.name = "0", .prepare = join_meanwhile, .arg = links.node};
    struct ph_hub *hub;
    struct ph_op *op;
    bind_links(&links);
    assert_int_equal(ph_hub_create_from(links.node, &wanted, &hub, NULL), 0);
    assert_int_equal(ph_hub_inspect(hub, say_if_awaits_seed, &op), 0);
    assert_int_equal(ph_op_wait(op, REAL_SOON_MS, NULL), 0);
    assert_string_equal(ph_op_result(op)->reply, "waits");
    ph_op_put(op);
    real_end(hub, links.node);
}

struct asker {
    struct ph_hub *hub;
    struct ph_spec *line; /* of its children */
    atomic_bool begun;
    unsigned wrong; /* number of answers */
};

static bool has_members(const struct ph_hub *hub)
{
    ph_rcu_enter();
    bool has = ph_members_rcu(hub) != NULL;
    ph_rcu_exit();
    return has;
}

static bool is_seen_to_run(const struct asker *asker, const char *id)
{
    const struct ph_hub *hub = asker->hub;
    size_t length = strlen(id);
    ph_rcu_enter();
    bool wanted = ph_job_is_wanted_rcu(hub, id, length);
    ph_rcu_exit();
    return wanted && ph_line_runs(hub, id, length) && ph_line_holds(hub, id, length, asker->line) &&
           !ph_line_has_ended(hub, id, length, false) && !ph_line_is_forgotten(hub, id);
}

static void *ask_until_linked(void *arg)
{
    struct asker *asker = arg;
    bool linked = false;
    for (unsigned i = 0; !linked; i++) {
        char id[16];
        snprintf(id, sizeof id, "c-%u", i % 1000);
        linked = has_members(asker->hub);
        asker->wrong += !is_seen_to_run(asker, id);
        atomic_store_explicit(&asker->begun, true, memory_order_relaxed);
    }
    return NULL;
}

/* At `listen` the hub enters its children into a new directory. `reload` and `restart` must not ask
 * that before it is complete. */
static void children_are_seen_throughout_listen(void **state)
{
    (void)state;
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct links links = {.node = real_node(1)};
        struct asker asker = {.hub = real_hub(links.node, "0", ""),
                              .line = real_spec("module=counter")};
        pthread_t thread;
        real_start(asker.hub, "c-[0..9999]", real_spec("module=counter"));
        assert_int_equal(ph_thread_start(&thread, "asker", ask_until_linked, &asker, 0), 0);
        assert_true(eventually(is_set, &asker.begun, REAL_SOON_MS));
        bind_links(&links);
        pthread_join(thread, NULL);
        ph_spec_put(asker.line);
        real_end(asker.hub, links.node);
        assert_int_equal(asker.wrong, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_hub_greets_a_peer),
        cmocka_unit_test(hub_hears_of_a_join_during_its_creation),
        cmocka_unit_test(children_are_seen_throughout_listen),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
