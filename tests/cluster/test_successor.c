/* A hub that has ended, and the next one of its name. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct fake_cluster *create_with_children(void)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    fc_begin(c, 0, "");
    fc_settle(c);
    fc_start(c, 0, "c-[1..2000]");
    return c;
}

/* It lives on while somebody holds it, but its successor has the file. Here a request wakes it when
 * a renewal would be due. */
static void stopped_hub_does_not_renew_its_journal(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_children();
    const struct ph_journal *journal = &fc_hub(c, 0)->hub.cluster->journal;
    assert_int_equal(fc_wait(c, fc_begin_end(c, 0), 5000), 0);
    uint64_t calls = journal->calls;
    assert_int_equal(journal->done, calls);
    fc_run(c, 30000);
    assert_true(fc_wait(c, fake_stop(fc_hub(c, 0), "c-1"), 1000) < 0);
    fc_run(c, 1000);
    assert_int_equal(journal->calls, calls);
    fc_destroy(c);
}

/* It hears nobody any more, but must not call them dead: it would reset the links of its node. */
static void stopped_hub_loses_no_member(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    assert_int_equal(fc_wait(c, fake_lock(fc_hub(c, 0), "brief", 1, 2000), 1000), 0);
    assert_int_equal(fc_wait(c, fc_begin_end(c, 0), 1000), 0);
    uint64_t session = c->pipes[0][1].session;
    fc_run(c, 30000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "node_down"), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "partitioned"), 0);
    assert_int_equal(c->pipes[0][1].session, session);
    fc_destroy(c);
}

/* A node that is late reads the goodbye and the next hello before it changes its view. */
static void goodbye_before_a_new_hello_is_no_loss(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_op *leave = fc_leave(c, 0);
    for (unsigned ms = 0; ms < 5000 && !c->sent[PH_FRAME_BYE]; ms++)
        fc_run(c, 1);
    c->nodes[1]->paused_ms = c->now_ms + 200;
    assert_int_equal(fc_wait(c, leave, 50), 0);
    (void)fc_join(c, 0);
    fc_run(c, 300);
    fc_settle(c);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "node_down"), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "node_left"), 1);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stopped_hub_does_not_renew_its_journal),
        cmocka_unit_test(stopped_hub_loses_no_member),
        cmocka_unit_test(goodbye_before_a_new_hello_is_no_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
