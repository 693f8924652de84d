/* An idle child that is created anew on another node learns how far its senders count. */
#include "tests/lib/fakecluster_ids.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* `app` gets two messages on n2, where it waits for `db`, or is given up afterwards. */
static void send_to_idle_child(struct fake_cluster *c, unsigned sender, char *db, char app[16])
{
    char spec[40] = "max_restarts=0";
    if (db) {
        snprintf(spec, sizeof spec, "after=%s", id_at(c, 0, "db", db));
        c->nodes[0]->slow = true;
        fake_start(fc_hub(c, 0), db, "");
        fc_run(c, 1000);
    }
    fake_start(fc_hub(c, 0), id_at(c, 1, "app", app), spec);
    fc_run(c, 1000);
    fc_send(c, sender, app, "before");
    fc_send(c, sender, app, "before");
    fc_run(c, 100);
    if (!db)
        fc_crash(c, 1, app);
    c->nodes[0]->slow = false;
}

static void expect_no_wait(struct fake_cluster *c, unsigned sender, const char *app)
{
    assert_true(fc_settle_some(c, 7, 3, 1000));
    fc_send(c, sender, app, "after");
    fc_run(c, 100);
    assert_int_equal(fc_heard(c, app, "before"), 2);
    assert_int_equal(fc_heard(c, app, "after"), 1);
    fc_destroy(c);
}

/* A drain has such a child created anew on another node. It runs there, and moves back. The
 * sender's next message must not wait for its earlier ones. */
static void child_that_is_created_anew_keeps_count_of_its_messages(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 6; round++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char db[16], app[16];
        bool waits = round % 2;
        send_to_idle_child(c, round / 2, waits ? db : NULL, app);
        assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 2000), 0);
        if (waits)
            fake_up(fc_hub(c, 0), db);
        fc_run(c, 1000);
        assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", false), 2000), 0);
        fc_run_until_at(c, app, 1);
        expect_no_wait(c, round / 2, app);
    }
}

/* With a pin to the other node it moves on before it has heard how far its senders count. */
static void so_does_one_that_moves_on_at_once(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 6; round++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char app[16];
        send_to_idle_child(c, round / 2, NULL, app);
        fc_pin(c, 0, app, round % 2 ? "n1" : "n3");
        fc_run(c, 200);
        assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 2000), 0);
        fc_run_until_at(c, app, round % 2 ? 0 : 2);
        expect_no_wait(c, round / 2, app);
    }
}

/* The message of n2 is given up while the child comes to n2 by a detour. It is still handled. */
static void late_message_reaches_a_child_that_was_created_anew(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char app[16];
    fake_start(fc_hub(c, 0), id_at(c, 1, "app", app), "max_restarts=0");
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, app, "n1"), 2000), 0);
    fc_settle(c);
    c->pipes[1][0].stream_ms = 45000;
    fc_send(c, 1, app, "late");
    fc_run(c, 10);
    fc_pin(c, 0, app, "n3");
    fc_run_until_at(c, app, 2);
    fc_pin(c, 2, app, "n2");
    fc_run_until_at(c, app, 1);
    c->pipes[1][0].stream_ms = 1;
    fc_run(c, 35000);
    fc_crash(c, 1, app);
    fc_drain(c, 2, "n2", true);
    fc_run(c, 2000);
    assert_int_equal(fc_heard(c, app, "late"), 0);
    fc_run(c, 20000);
    assert_int_equal(fc_heard(c, app, "late"), 1);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_that_is_created_anew_keeps_count_of_its_messages),
        cmocka_unit_test(so_does_one_that_moves_on_at_once),
        cmocka_unit_test(late_message_reaches_a_child_that_was_created_anew),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
