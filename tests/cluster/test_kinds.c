/* A child is stopped, and one of another kind gets its id. The fakes fail the test if an instance
 * begins with the spec of another kind. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/op.h"

enum { N1, N2 };

static const char other_kind[] = "args=module";

static void assert_runs_anew(struct fake_cluster *c, struct ph_op *start, const char *id)
{
    assert_int_equal(fc_wait(c, start, 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), N1);
    const struct ph_child *child = fake_child(fc_hub(c, N1), id);
    assert_string_equal(ph_child_spec_rcu(child)->args, "module");
    assert_ptr_equal(ph_child_kind(child), fc_kind_of(ph_child_spec_rcu(child)));
}

/* Its node gets only the second intent. */
static struct ph_op *replace_unseen(struct fake_cluster *c, const char *id)
{
    c->drop[PH_FRAME_INTENTS] = 1;
    (void)fake_stop(fc_hub(c, N2), id);
    fc_run(c, 2);
    assert_int_equal(c->drop[PH_FRAME_INTENTS], 0);
    return fake_start(fc_hub(c, N2), id, other_kind);
}

/* The old child ends first. */
static void child_is_replaced_without_its_stop(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    assert_runs_anew(c, replace_unseen(c, id), id);
    assert_int_equal(fc_hub(c, N1)->hub.cluster->takeovers, 0);
    fc_destroy(c);
}

/* It is a first start, although a child with that id has run. */
static void failure_of_the_new_child_is_reported(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    c->nodes[N1]->fails = c->nodes[N2]->fails = id;
    assert_int_equal(fc_wait(c, replace_unseen(c, id), 1000), PH_EFAILED);
    fc_settle(c);
    assert_null(fake_child(fc_hub(c, N1), id));
    fc_destroy(c);
}

/* The new child belongs where a replica of the old one is still ending. */
static void old_replica_is_not_promoted(void **state)
{
    (void)state;
    for (unsigned asked = N1; asked <= N2; asked++) {
        struct fake_cluster *c = fc_create_settled(2, "redundancy=replica");
        char id[16];
        unsigned number = 0;
        do
            snprintf(id, sizeof id, "c-%u", ++number);
        while (fc_owner(c, N1, id) != N1);
        assert_int_equal(fc_wait(c, fc_drain(c, N1, "n1", true), 5000), 0);
        fc_start(c, N1, id);
        assert_int_equal(fc_wait(c, fc_pin(c, N1, id, "n2"), 5000), 0);
        assert_int_equal(fc_wait(c, fc_drain(c, N1, "n1", false), 5000), 0);
        fc_settle(c);
        assert_int_equal(fc_replicas(c, id, true), 1u << N1);
        c->nodes[N1]->lingers = true;
        (void)fake_stop(fc_hub(c, asked), id);
        fc_run(c, 100);
        struct ph_op *start = fake_start(fc_hub(c, asked), id, other_kind);
        fc_run(c, 100);
        c->nodes[N1]->lingers = false;
        fc_crash(c, N1, id);
        assert_runs_anew(c, start, id);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_is_replaced_without_its_stop),
        cmocka_unit_test(failure_of_the_new_child_is_reported),
        cmocka_unit_test(old_replica_is_not_promoted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
