/* sync=gossip: who passes placements on, and what happens if one of them does not. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/rows.h"

enum { NODES = 8 };

static struct fake_cluster *create(const struct ph_relay *relay, char id[16])
{
    struct fake_cluster *c = fc_create(0, "sync=gossip gossip.recipients=2");
    c->strategies.relay = relay;
    for (unsigned node = 0; node < NODES; node++)
        fc_add(c, node);
    fc_start_one(c, id);
    fc_run(c, 2000);
    memset(c->sent, 0, sizeof c->sent);
    return c;
}

/* The nodes that know of the present instance on n1. */
static unsigned count_informed(struct fake_cluster *c, const char *id)
{
    unsigned count = 0;
    for (unsigned node = 0; node < NODES; node++) {
        const struct ph_entry *entry =
            ph_directory_find_rcu(c->nodes[node]->directory, id, strlen(id));
        struct ph_placed placed;
        ph_placement_read_rcu(ph_entry_first_rcu(entry), &placed);
        count +=
            placed.state == PH_STATE_RUNNING && placed.epoch == fake_child(fc_hub(c, 0), id)->epoch;
    }
    return count;
}

/* One frame for each member, of which the origin sends two, and none directly afterwards. */
static void change_travels_along_the_tree(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create(NULL, id);
    fc_crash(c, 0, id);
    fc_run(c, 1);
    assert_int_equal(count_informed(c, id), 3);
    fc_run(c, 2);
    assert_int_equal(count_informed(c, id), NODES);
    fc_run(c, 5000);
    assert_int_equal(c->sent[PH_FRAME_GOSSIP], NODES - 1);
    assert_int_equal(c->sent[PH_FRAME_PLACEMENTS], 0);
    fc_destroy(c);
}

/* The members behind a lost frame get the rows from their origin, within three heartbeats. */
static void lost_gossip_is_made_up_for(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create(NULL, id);
    c->drop[PH_FRAME_GOSSIP] = 1;
    fc_crash(c, 0, id);
    fc_run(c, 100);
    assert_in_range(count_informed(c, id), 4, NODES - 1);
    fc_run(c, 1400);
    assert_int_equal(count_informed(c, id), NODES);
    assert_in_range(c->sent[PH_FRAME_PLACEMENTS], 1, 4);
    fc_destroy(c);
}

/* Whichever member dies while it should pass rows on. */
static void dead_relay_hides_nothing(void **state)
{
    (void)state;
    for (unsigned dead = 1; dead < NODES; dead++) {
        char id[16];
        struct fake_cluster *c = create(NULL, id);
        struct ph_op *start = fake_start(fc_hub(c, 0), "x-[1..50]", "");
        fc_run(c, 1);
        fc_kill(c, dead, true);
        assert_int_equal(fc_wait(c, start, 10000), 0);
        fc_settle(c);
        fc_assert_listed_everywhere(c, "x-[1..50]");
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* The answer to a hello can be a snapshot, and be slower than gossip. This one is from before the
 * child began. */
static void late_snapshot_takes_nothing_back(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create(NULL, id);
    for (unsigned node = 1; node < NODES; node++) {
        struct ph_text frame = PH_TEXT_INIT;
        ph_frame_start(&fc_hub(c, 0)->hub, &frame, PH_FRAME_PLACEMENTS,
                       fc_hub(c, node)->hub.cluster->generation);
        ph_pack_uint(&frame, PH_ROWS_SNAPSHOT);
        ph_pack_bool(&frame, true); /* it begins */
        ph_pack_bool(&frame, true); /* and ends */
        ph_pack_uint(&frame, 0);
        ph_pack_uint(&frame, 0);
        ph_pack_array(&frame, 0);
        fc_inject(c, 0, node, &frame);
    }
    uint64_t starts = fc_starts(c);
    fc_run(c, 1);
    fc_assert_listed_everywhere(c, id);
    fc_settle(c);
    assert_int_equal(fc_starts(c), starts);
    fc_destroy(c);
}

/* On and off at run time; a hub in which all would be recipients sends directly. */
static void gossip_follows_the_options(void **state)
{
    (void)state;
    static const char *const lines[] = {"sync=pubsub\n", "sync=gossip\n", "gossip.recipients=7\n"};
    char id[16];
    struct fake_cluster *c = create(NULL, id);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(fc_set(c, i, lines[i]), 0);
        fc_run(c, 2000);
        fc_settle(c);
        c->sent[PH_FRAME_GOSSIP] = 0;
        fc_crash(c, 0, id);
        fc_run(c, 1000);
        assert_int_equal(count_informed(c, id), NODES);
        assert_int_equal(c->sent[PH_FRAME_GOSSIP] > 0, i == 1);
    }
    fc_destroy(c);
}

static uint32_t one_before(uint32_t place, uint32_t recipients)
{
    (void)recipients;
    return place - 1;
}

/* An embedder's table gives the shape: here one more member knows with each hop. */
static void own_relay_makes_a_chain(void **state)
{
    (void)state;
    static const struct ph_relay chain = {.parent = one_before};
    char id[16];
    struct fake_cluster *c = create(&chain, id);
    fc_crash(c, 0, id);
    for (unsigned informed = 2; informed <= NODES; informed++) {
        fc_run(c, 1);
        assert_int_equal(count_informed(c, id), informed);
    }
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(change_travels_along_the_tree),
        cmocka_unit_test(lost_gossip_is_made_up_for),
        cmocka_unit_test(dead_relay_hides_nothing),
        cmocka_unit_test(late_snapshot_takes_nothing_back),
        cmocka_unit_test(gossip_follows_the_options),
        cmocka_unit_test(own_relay_makes_a_chain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
