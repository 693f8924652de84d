/* Nodes whose heartbeat, dead-after and lease are changed one after the other. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { LONG_MS = 100000 };

static const struct ph_times usual = {.heartbeat_ms = 500, .lease_ms = 2500, .dead_after_ms = 3000};
static const struct ph_times slow = {
    .heartbeat_ms = 5000, .lease_ms = 25000, .dead_after_ms = 30000};

static void begin_unlinked(struct fake_cluster *c, unsigned node, struct ph_times times)
{
    fc_begin(c, node, c->options);
    fc_hub(c, node)->hub.cluster->dead_after_ms = times.dead_after_ms;
    ph_times_init(fc_hub(c, node)->hub.cluster, times);
}

static void begin_with(struct fake_cluster *c, unsigned node, struct ph_times times)
{
    begin_unlinked(c, node, times);
    fc_link_all(c);
    fc_run(c, LONG_MS);
}

static void restart_with(struct fake_cluster *c, unsigned node, struct ph_times times)
{
    fc_end(c, node);
    fc_run(c, LONG_MS + 4000); /* the last slow heartbeat may be older than a short lease */
    begin_with(c, node, times);
}

static uint64_t fences_of(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster->fences;
}

static struct fake_cluster *create(const char *options)
{
    struct fake_cluster *c = fc_create_settled(3, options);
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    return c;
}

/* Up and down again. The longer times apply when all nodes have them. */
static void change_disturbs_no_child(void **state)
{
    static const char *const options[] = {"", "partition=majority"};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct fake_cluster *c = create(options[i]);
        for (unsigned turn = 0; turn < 6; turn++) {
            struct fake_hub *stays = fc_hub(c, (turn + 1) % 3);
            uint64_t fences = stays->hub.cluster->fences;
            restart_with(c, turn % 3, turn < 3 ? slow : usual);
            assert_int_equal(stays->hub.cluster->heartbeat_ms,
                             (turn == 2 ? slow : usual).heartbeat_ms);
            assert_int_equal(stays->hub.cluster->fences, fences);
            assert_int_equal(fake_count_records(stays, "node_down"), 0);
        }
        fc_destroy(c);
    }
}

/* The node with the shortest times has left. It returns, and a lock keeps it from joining. The
 * others have to follow its heartbeat all the same, or it would take them for dead. */
static void node_that_waits_at_a_lock_gets_its_heartbeat(void **state)
{
    (void)state;
    struct fake_cluster *c = create("");
    for (unsigned node = 1; node < 3; node++)
        restart_with(c, node, slow);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), LONG_MS), 0);
    fc_run(c, LONG_MS);
    for (unsigned node = 1; node < 3; node++)
        fake_lock(fc_hub(c, node), "people", 10, 2 * LONG_MS);
    c->doubled = 0;
    fc_join(c, 0);
    fc_run(c, LONG_MS);
    assert_int_equal(fc_hub(c, 1)->hub.cluster->heartbeat_ms, usual.heartbeat_ms);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* The others take its children over after their own dead-after. */
static void longer_lease_doubles_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create("partition=majority");
    restart_with(c, 0, slow);
    c->doubled = 0;
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_local(c, 1) + fc_local(c, 2), 30);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* n2 restarts and changes sides. It does not remember the long lease that it gave to n1, so n3 has
 * to wait for the dead-after of n2, not only for its own. */
static void longer_lease_of_a_restarted_node_is_outwaited(void **state)
{
    (void)state;
    struct fake_cluster *c = create("partition=majority majority.initial_size=3");
    restart_with(c, 0, slow);
    restart_with(c, 1, slow);
    fc_split(c, 1 << 2);
    fc_run(c, LONG_MS);
    c->doubled = 0;
    fc_kill(c, 1, true);
    fc_heal(c);
    fc_split(c, 1 << 0);
    begin_unlinked(c, 1, slow);
    fc_link(c, 1, 2);
    fc_run(c, LONG_MS);
    assert_int_equal(fc_local(c, 1) + fc_local(c, 2), 30);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* Its replacement has never heard of it, and sends slow heartbeats. */
static void lost_node_leaves_no_short_lease(void **state)
{
    (void)state;
    struct fake_cluster *c = create("partition=majority");
    restart_with(c, 0, slow);
    restart_with(c, 1, slow);
    uint64_t fences = fences_of(c, 0);
    fc_kill(c, 2, true);
    fc_run(c, LONG_MS);
    begin_with(c, 3, slow);
    begin_with(c, 4, slow);
    assert_int_equal(fences_of(c, 0), fences);
    fc_destroy(c);
}

/* n1 would go on listing n3, and n2 take itself for the one with a broken link. */
static void longer_dead_after_costs_no_member(void **state)
{
    (void)state;
    for (unsigned lost = 1; lost < 3; lost++) {
        struct fake_cluster *c = create("partition=majority");
        struct ph_times patient = usual;
        patient.dead_after_ms = slow.dead_after_ms;
        restart_with(c, 0, patient);
        uint64_t fences = fences_of(c, 0) + fences_of(c, 3 - lost);
        fc_kill(c, lost, true);
        fc_run(c, LONG_MS);
        assert_int_equal(fences_of(c, 0) + fences_of(c, 3 - lost), fences);
        fc_destroy(c);
    }
}

/* The node that is left out joins n1 and leaves it again all the time. That is no reason for n1 to
 * wait with its own decision. */
static void longer_dead_after_holds_no_view_up(void **state)
{
    (void)state;
    struct fake_cluster *c = create("");
    struct ph_times patient = usual;
    patient.dead_after_ms = slow.dead_after_ms;
    begin_with(c, 3, usual);
    restart_with(c, 0, patient);
    for (unsigned node = 1; node < 3; node++) {
        fc_cut(c, node, 3);
        fc_cut(c, 3, node);
    }
    fc_run(c, LONG_MS);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fc_hub(c, node)->hub.cluster->in_view, 3);
    fc_destroy(c);
}

/* No heartbeat can renew it in time. */
static void useless_lease_fences_only_its_node(void **state)
{
    (void)state;
    struct fake_cluster *c = create("partition=majority");
    struct ph_times hasty = usual;
    hasty.lease_ms = 300;
    uint64_t fences = fences_of(c, 0);
    begin_with(c, 3, hasty);
    assert_int_equal(fences_of(c, 0), fences);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(change_disturbs_no_child),
        cmocka_unit_test(node_that_waits_at_a_lock_gets_its_heartbeat),
        cmocka_unit_test(longer_lease_doubles_no_child),
        cmocka_unit_test(longer_lease_of_a_restarted_node_is_outwaited),
        cmocka_unit_test(lost_node_leaves_no_short_lease),
        cmocka_unit_test(longer_dead_after_costs_no_member),
        cmocka_unit_test(longer_dead_after_holds_no_view_up),
        cmocka_unit_test(useless_lease_fences_only_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
