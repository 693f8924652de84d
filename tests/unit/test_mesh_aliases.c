/* Seeds that are other names of a node's endpoint. */
#include "ipc/link/mesh.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "tests/lib/numbered.h"
#include "tests/lib/simwire.h"

/* A seed that leads to ourselves by another name is called no more; operators are told. */
static void seed_that_leads_to_ourselves_is_given_up(void **state)
{
    (void)state;
    struct sim_net *net = sim_create(15);
    sim_start(net, 0, NULL, NULL);
    net->aliases[0] = "tcp://127.0.0.1:1001";
    sim_join(net, 0, 1);
    sim_run(net, 1000);
    assert_string_equal(net->nodes[0].trouble, "that is this node itself");
    assert_int_equal(sim_refused(net, 0, PH_MESH_OWN), 1);
    assert_int_equal(ph_mesh_next_deadline(net->nodes[0].mesh), UINT64_MAX);
    sim_destroy(net);
}

static bool are_linked(void *net)
{
    return sim_live(net, 0) == 1 && sim_live(net, 1) == 1;
}

/* Two nodes call each other by other names at about the same time, as with host names in --join.
 * Without losses they link at once. */
static void nodes_that_call_each_other_by_other_names_link(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 400; seed++) {
        struct sim_net *net = sim_create(seed);
        net->aliases[0] = "tcp://127.0.0.1:1004";
        net->aliases[1] = "tcp://127.0.0.1:1005";
        net->late = seed % 2 ? 300 : 0;
        net->late_ms = 5;
        net->loss = seed % 3 ? 0 : 200;
        sim_start(net, 0, NULL, NULL);
        sim_start(net, 1, NULL, NULL);
        sim_join(net, 0, 5);
        sim_run(net, seed % 5);
        sim_join(net, 1, 4);
        if (!sim_until(net, net->loss ? 60000 : 500, are_linked, net))
            fail_msg("seed %u: no session", (unsigned)seed);
        sim_destroy(net);
    }
}

/* A seed that is another name of a node's endpoint brings one session, over the endpoint that the
 * node gives; when the node has moved, the seed is called again. */
static void seed_by_another_name_finds_the_node_again(void **state)
{
    (void)state;
    struct sim_net *net = sim_create(26);
    net->aliases[1] = "tcp://127.0.0.1:1005";
    sim_start(net, 0, NULL, NULL);
    sim_start(net, 1, NULL, NULL);
    sim_join(net, 0, 5);
    sim_run(net, 100);
    assert_string_equal(sim_told(net, 0, sim_peer(net, 0, "n1"))->peer.endpoint,
                        "tcp://127.0.0.1:1001");
    assert_int_equal(net->nodes[0].peer_count, 1);
    uint64_t old = sim_peer(net, 0, "n1");
    sim_kill(net, 1);
    numbered_heartbeat(net, 0, old);
    sim_run(net, 1000);
    sim_start_at(net, 1, "n1", NULL, "tcp://127.0.0.1:1006");
    sim_run(net, 12000);
    assert_string_equal(sim_told(net, 0, sim_peer(net, 0, "n1"))->peer.endpoint,
                        "tcp://127.0.0.1:1006");
    assert_int_equal(sim_live(net, 0), 1);
    sim_destroy(net);
}

/* The seed has led to n2 for a while. Then somebody says that n1 is there. */
static void seed_that_has_led_to_another_node_hides_none(void **state)
{
    (void)state;
    struct sim_net *net = sim_create(27);
    net->aliases[2] = "tcp://127.0.0.1:1001";
    sim_start(net, 0, NULL, NULL);
    sim_start(net, 2, NULL, NULL);
    sim_join(net, 0, 1);
    sim_run(net, 100);
    net->aliases[2] = NULL;
    sim_start(net, 1, NULL, NULL);
    ph_mesh_meet(net->nodes[0].mesh, "n1", "tcp://127.0.0.1:1001", 1000, net->now_ms);
    sim_run(net, 100);
    assert_int_not_equal(sim_peer(net, 0, "n1"), 0);
    sim_destroy(net);
}

/* It was called for a short while as an address of a seed, and then a peer has named it. */
static void node_that_is_named_later_is_called_on(void **state)
{
    (void)state;
    struct sim_net *net = sim_create(29);
    sim_start(net, 0, NULL, NULL);
    ph_mesh_meet(net->nodes[0].mesh, "", "tcp://127.0.0.1:1001", 1000, net->now_ms);
    ph_mesh_meet(net->nodes[0].mesh, "n1", "tcp://127.0.0.1:1001", 60000, net->now_ms);
    sim_run(net, 10000);
    sim_start(net, 1, NULL, NULL);
    assert_true(sim_until(net, 10000, are_linked, net));
    sim_destroy(net);
}

/* A name for several nodes leads to n1 at first, and to n2 later. Its channel is the first one. */
static void shared_seed_is_called_again(void **state)
{
    (void)state;
    struct sim_net *net = sim_create(30);
    net->aliases[1] = "tcp://127.0.0.1:1005";
    for (unsigned node = 0; node < 3; node++)
        sim_start(net, node, NULL, NULL);
    sim_join(net, 0, 5);
    ph_mesh_resolved(net->nodes[0].mesh, 1, "tcp://127.0.0.1:1001", net->now_ms);
    sim_run(net, 200000);
    assert_int_equal(net->nodes[0].peer_count, 1);
    net->aliases[2] = net->aliases[1];
    net->aliases[1] = NULL;
    sim_run(net, 70000);
    assert_int_equal(sim_live(net, 0), 2);
    assert_int_equal(net->nodes[0].peer_count, 2);
    sim_destroy(net);
}

/* An address of a shared seed that fails is not called on, unless a node is known to be there. */
static void guessed_address_has_one_try(void **state)
{
    (void)state;
    for (unsigned named = 0; named < 2; named++) {
        struct sim_net *net = sim_create(31);
        sim_start(net, 0, NULL, NULL);
        struct ph_mesh *mesh = net->nodes[0].mesh;
        sim_join(net, 0, 5);
        ph_mesh_resolved(mesh, 1, "tcp://127.0.0.1:1001", net->now_ms);
        if (named)
            ph_mesh_meet(mesh, "n1", "tcp://127.0.0.1:1001", 1000, net->now_ms);
        ph_mesh_explain(mesh, 2, "no key fits", false);
        sim_run(net, 10);
        sim_start(net, 1, NULL, NULL);
        assert_int_equal(sim_until(net, 20000, are_linked, net), named);
        sim_destroy(net);
    }
}

/* The answers to n1 go astray, as with a wrong --advertise. */
static void caller_that_does_not_answer_is_told_of(void **state)
{
    (void)state;
    struct sim_net *net = sim_create(28);
    sim_start(net, 0, NULL, NULL);
    sim_start(net, 1, NULL, NULL);
    net->cut[0][1] = true;
    sim_join(net, 1, 0);
    sim_run(net, 11000);
    assert_non_null(strstr(net->nodes[0].trouble, "--advertise"));
    sim_destroy(net);
}

static bool count_frames_of_n0(void *count, struct sim_node *from, unsigned to, void *bytes,
                               size_t length)
{
    (void)to, (void)bytes, (void)length;
    *(unsigned *)count += from->index == 0;
    return true;
}

/* Two nodes that announce each other's endpoint are called at the usual pace, and linked once that
 * is mended. */
static void announcements_in_a_circle_are_followed_with_pauses(void **state)
{
    (void)state;
    for (unsigned seeds = 1; seeds <= 2; seeds++) {
        unsigned frames = 0;
        struct sim_net *net = sim_create(32);
        net->aliases[1] = "tcp://127.0.0.1:1002";
        net->aliases[2] = "tcp://127.0.0.1:1001";
        net->delay_ms = 1;
        net->tap = count_frames_of_n0;
        net->arg = &frames;
        for (unsigned node = 0; node < 3; node++)
            sim_start(net, node, NULL, NULL);
        for (unsigned seed = 1; seed <= seeds; seed++)
            sim_join(net, 0, seed);
        sim_run(net, 60000);
        assert_in_range(frames, 20, 150);
        net->aliases[1] = net->aliases[2] = NULL;
        sim_run(net, 12000);
        assert_int_equal(sim_live(net, 0), 2);
        sim_destroy(net);
    }
}

/* A `join` beyond the seeds is called on after a failure, also if a shared seed has its address. */
static void endpoint_that_was_asked_for_outlasts_a_failure(void **state)
{
    (void)state;
    enum { NEVER, BEFORE, AFTER };
    for (unsigned guessed = NEVER; guessed <= AFTER; guessed++) {
        struct sim_net *net = sim_create(33);
        sim_start(net, 0, NULL, NULL);
        struct ph_mesh *mesh = net->nodes[0].mesh;
        sim_join(net, 0, 5);
        if (guessed == BEFORE)
            ph_mesh_resolved(mesh, 1, "tcp://127.0.0.1:1001", net->now_ms);
        ph_mesh_meet(mesh, "", "tcp://127.0.0.1:1001", PH_MESH_FORGET_MS, net->now_ms);
        if (guessed == AFTER)
            ph_mesh_resolved(mesh, 1, "tcp://127.0.0.1:1001", net->now_ms);
        ph_mesh_explain(mesh, 2, "no key fits", false);
        sim_run(net, 10);
        sim_start(net, 1, NULL, NULL);
        assert_true(sim_until(net, 20000, are_linked, net));
        sim_destroy(net);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(seed_that_leads_to_ourselves_is_given_up),
        cmocka_unit_test(nodes_that_call_each_other_by_other_names_link),
        cmocka_unit_test(seed_by_another_name_finds_the_node_again),
        cmocka_unit_test(seed_that_has_led_to_another_node_hides_none),
        cmocka_unit_test(node_that_is_named_later_is_called_on),
        cmocka_unit_test(shared_seed_is_called_again),
        cmocka_unit_test(guessed_address_has_one_try),
        cmocka_unit_test(caller_that_does_not_answer_is_told_of),
        cmocka_unit_test(announcements_in_a_circle_are_followed_with_pauses),
        cmocka_unit_test(endpoint_that_was_asked_for_outlasts_a_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
