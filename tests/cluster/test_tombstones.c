/* The operator is told of tombstones that are kept for an absent node, and of the cure. */
#include "engine/cluster/tombstones.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/directory_inside.h"
#include "tests/lib/fakecluster.h"

enum { PURGED_MS = 70000 };

/* Adds tombstones to the first node directly, since so many starts and stops would take long. */
static void bury(struct fake_cluster *c, unsigned count)
{
    struct ph_directory *directory = c->nodes[0]->directory;
    const struct ph_intent stop = {.version = {.clock = 1, .author = 1}};
    while (count--) {
        char id[32];
        int length =
            snprintf(id, sizeof id, "z-%llu", (unsigned long long)ph_directory_entries(directory));
        struct ph_entry *entry = ph_directory_make(directory, id, (size_t)length);
        assert_true(ph_directory_want(directory, entry, &stop, c->now_ms));
    }
}

static size_t warnings_after(struct fake_cluster *c, uint64_t ms)
{
    fc_run(c, ms);
    return fake_count_records(fc_hub(c, 0), "tombstones_kept");
}

static void reset_quorum(struct fake_cluster *c)
{
    struct ph_op *op;
    fake_submit(fc_hub(c, 0), fake_event(fc_hub(c, 0), PH_EVENT_QUORUM, &op));
    assert_int_equal(fc_wait(c, op, 1000), 0);
}

static void lose(struct fake_cluster *c, unsigned node)
{
    fc_kill(c, node, false);
    fc_settle(c);
}

/* The warning comes when many have outlived their minute, and again only when they have doubled. */
static void many_tombstones_for_an_absent_node_are_told(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    lose(c, 1);
    bury(c, PH_TOMBSTONES_MANY - 1);
    assert_int_equal(warnings_after(c, PURGED_MS), 0);
    bury(c, 1);
    assert_int_equal(warnings_after(c, 5000), 1);
    assert_string_equal(fake_last(fc_hub(c, 0), "tombstones_kept", "")->text,
                        "100000 stopped children are remembered for the absent node n2: bring it "
                        "back, or run `quorum reset` if it is gone for good");
    bury(c, PH_TOMBSTONES_MANY - 1);
    assert_int_equal(warnings_after(c, 5000), 1);
    bury(c, 1);
    assert_int_equal(warnings_after(c, 5000), 2);
    reset_quorum(c);
    assert_int_equal(warnings_after(c, PURGED_MS), 2);
    assert_int_equal(ph_directory_entries(c->nodes[0]->directory), 0);

    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    lose(c, 1);
    bury(c, PH_TOMBSTONES_MANY);
    assert_int_equal(warnings_after(c, 50000), 2);
    assert_int_equal(warnings_after(c, 20000), 3);
    fc_destroy(c);
}

static void assert_refused(struct fake_cluster *c, struct ph_op *op, const char *text)
{
    assert_int_not_equal(fc_wait(c, op, 1000), 0);
    assert_string_equal(ph_op_result(op)->text, text);
}

/* A full directory names absent nodes only if there are some, and the cure makes room. */
static void full_directory_names_the_absent_node(void **state)
{
    (void)state;
    static const char told[] =
        "the directory is full, since 1 stopped children are remembered for the absent node n3 and "
        "1 more: bring them back, or run `quorum reset` if all are gone for good";
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start(c, 0, "old");
    c->nodes[0]->directory->entries = 2 * (uint64_t)PH_CHILDREN_MAX;
    assert_refused(c, fake_start(fc_hub(c, 0), "new", ""), "the directory is full");
    assert_refused(c, fc_drain(c, 0, "n2", true), "the directory is full");
    lose(c, 2);
    fc_run(c, 5000);
    lose(c, 1);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "old"), 1000), 0);
    fc_run(c, PURGED_MS);
    assert_refused(c, fake_start(fc_hub(c, 0), "new", ""), told);
    reset_quorum(c);
    fc_run(c, 5000);
    fc_start(c, 0, "new");
    fc_destroy(c);
}

/* The price of the cure: a forgotten node that returns with its disk revives a stopped child. */
static void forgotten_node_brings_stopped_children_back(void **state)
{
    (void)state;
    for (unsigned wiped = 0; wiped < 2; wiped++) {
        struct fake_cluster *c = fc_create(0, "");
        c->keeps = true;
        fc_begin(c, 0, "");
        fc_begin(c, 1, "");
        fc_link_all(c);
        fc_settle(c);
        fc_start(c, 0, "old");
        fc_run(c, 100);
        lose(c, 1);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "old"), 1000), 0);
        reset_quorum(c);
        fc_run(c, PURGED_MS);
        if (wiped)
            fakedisk_lose(&c->disks[1]);
        fc_begin(c, 1, "");
        fc_link_all(c);
        fc_settle(c);
        assert_int_equal(fc_where(c, "old") == FC_NOWHERE, wiped);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_tombstones_for_an_absent_node_are_told),
        cmocka_unit_test(full_directory_names_the_absent_node),
        cmocka_unit_test(forgotten_node_brings_stopped_children_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
