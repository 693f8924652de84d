/* Heartbeats list whom their sender reaches only until the receiver has that list. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { HASH_BYTES = 9 };

static struct ph_member *member_at(struct fake_cluster *c, unsigned node, const char *name)
{
    return ph_member_by_name(fc_hub(c, node)->hub.cluster, name);
}

/* The mean size of the heartbeats of a settled hub. */
static uint64_t idle_bytes(unsigned nodes, uint32_t protocol)
{
    struct fake_cluster *c = fc_create(nodes, "");
    for (unsigned node = 0; node < nodes; node++)
        c->protocols[node] = protocol;
    fc_link_all(c);
    fc_settle(c);
    fc_run(c, 2000);
    c->sent[PH_FRAME_HEARTBEAT] = c->sent_bytes[PH_FRAME_HEARTBEAT] = 0;
    fc_run(c, 2000);
    uint64_t bytes = c->sent_bytes[PH_FRAME_HEARTBEAT] / c->sent[PH_FRAME_HEARTBEAT];
    fc_destroy(c);
    return bytes;
}

/* A member whose frames come, but which has echoed no heartbeat for long, does not hear this node.
 */
static void deaf_member_is_not_reached(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    const struct ph_cluster *cluster = fc_hub(c, 0)->hub.cluster;
    struct ph_member *member = member_at(c, 0, "n2");
    assert_true(ph_member_is_heard(cluster, member, c->now_ms));
    member->heard_ms = c->now_ms + 10 * cluster->dead_after_ms;
    assert_false(ph_member_is_heard(cluster, member, member->heard_ms));
    fc_destroy(c);
}

/* Otherwise the traffic of a node would grow with the square of the hub. */
static void idle_heartbeat_does_not_grow_with_the_hub(void **state)
{
    (void)state;
    assert_in_range(idle_bytes(12, 6), 1, idle_bytes(3, 6) + HASH_BYTES / 2);
}

/* A member with protocol 5 would refuse a heartbeat without the list. */
static void older_member_gets_every_list(void **state)
{
    (void)state;
    assert_in_range(idle_bytes(12, 5) - idle_bytes(3, 5), 8 * HASH_BYTES, 10 * HASH_BYTES);
}

/* The first heartbeats with a new list are lost. The next one has it, too. */
static void new_list_is_repeated_until_it_is_echoed(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_run(c, 2000);
    c->drop[PH_FRAME_HEARTBEAT] = UINT32_MAX;
    fc_kill(c, 2, false);
    fc_run(c, 700);
    assert_int_equal(member_at(c, 0, "n2")->hears_count, 2);
    c->drop[PH_FRAME_HEARTBEAT] = 0;
    for (unsigned ms = 0; ms < 600; ms++) {
        fc_run(c, 1);
        assert_int_not_equal(member_at(c, 0, "n2")->hears_ms, 0);
    }
    assert_int_equal(member_at(c, 0, "n2")->hears_count, 1);
    fc_destroy(c);
}

/* The list is forgotten (time 0), or a late heartbeat has brought an old one back after a new
 * session on one side. Also on both sides at once. The next heartbeat shows it, the cure follows at
 * once, and no node is taken for dead. */
static void lost_or_old_list_is_sent_again(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 4; run++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        fc_run(c, 2000);
        struct ph_member *pair[] = {member_at(c, 0, "n2"), member_at(c, 1, "n1")};
        for (unsigned side = 0; side <= run % 2; side++) {
            pair[side]->hears_count = 0;
            pair[side]->hears_ms = run / 2;
        }
        for (unsigned ms = 0; !(pair[1]->flags & PH_HEARTBEAT_LACKS_REACH); ms++) {
            assert_in_range(ms, 0, 520);
            fc_run(c, 1);
        }
        fc_run(c, 30);
        assert_int_equal(pair[0]->hears_count, 2);
        assert_int_equal(pair[1]->hears_count, 2);
        fc_run(c, 10000);
        for (unsigned node = 0; node < 3; node++)
            assert_int_equal(fake_count_records(fc_hub(c, node), "node_down"), 0);
        assert_true(pair[0]->flags & pair[1]->flags & PH_HEARTBEAT_SAME_REACH);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(idle_heartbeat_does_not_grow_with_the_hub),
        cmocka_unit_test(deaf_member_is_not_reached),
        cmocka_unit_test(older_member_gets_every_list),
        cmocka_unit_test(new_list_is_repeated_until_it_is_echoed),
        cmocka_unit_test(lost_or_old_list_is_sent_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
