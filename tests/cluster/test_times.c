/* Nodes whose heartbeat, dead-after and lease are changed one after the other. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { SLOWER = 10, LONG_MS = 100000 };

/* Restarts the node with the usual times, multiplied. */
static void restart_with(struct fake_cluster *c, unsigned node, uint64_t factor)
{
    fc_end(c, node);
    fc_run(c, LONG_MS + 4000); /* the last slow heartbeat may be older than a short lease */
    fc_begin(c, node, c->options);
    struct ph_cluster *cluster = fc_hub(c, node)->hub.cluster;
    cluster->dead_after_ms *= factor;
    ph_times_init(cluster,
                  (struct ph_times){cluster->heartbeat_ms * factor, cluster->lease_ms * factor});
    fc_link_all(c);
    fc_run(c, LONG_MS);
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
            restart_with(c, turn % 3, turn < 3 ? SLOWER : 1);
            assert_int_equal(stays->hub.cluster->heartbeat_ms,
                             PH_HEARTBEAT_MS * (turn == 2 ? SLOWER : 1));
            assert_int_equal(stays->hub.cluster->fences, fences);
            assert_int_equal(fake_count_records(stays, "node_down"), 0);
        }
        fc_destroy(c);
    }
}

/* The others take its children over after their own dead-after. */
static void longer_lease_doubles_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create("partition=majority");
    restart_with(c, 0, SLOWER);
    c->doubled = 0;
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_local(c, 1) + fc_local(c, 2), 30);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(change_disturbs_no_child),
        cmocka_unit_test(longer_lease_doubles_no_child),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
