/* Children with large specs: no step copies more than a few of them, and none is left out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/series.h"
#include "tests/lib/fakecluster.h"

enum { N1, N2, N3 };

/* Starts a-1, a-2, … or gives them new specs, each with its own of nearly the largest size. */
static void start_large(struct fake_cluster *c, unsigned node, unsigned count, const char *keys)
{
    static char spec[PH_SPEC_BYTES_MAX];
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    for (unsigned i = 1; i <= count; i++) {
        char id[16];
        snprintf(id, sizeof id, "a-%u", i);
        snprintf(spec, sizeof spec, "args=%0*u %s", PH_SPEC_BYTES_MAX - 1024, i, keys);
        assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, node), id, spec, replace), 100), 0);
    }
}

/* N1 takes a step of usual size in each millisecond, and sends at most so many specs in one. */
static void assert_steps_send(struct fake_cluster *c, unsigned specs)
{
    uint64_t at_first = c->sent_bytes[PH_FRAME_INTENTS];
    for (unsigned ms = 0; ms < 50; ms++) {
        uint64_t before = c->sent_bytes[PH_FRAME_INTENTS];
        fc_run(c, ms ? 1 : 0);
        assert_in_range(c->sent_bytes[PH_FRAME_INTENTS] - before, 0, specs * PH_SPEC_BYTES_MAX);
    }
    assert_true(c->sent_bytes[PH_FRAME_INTENTS] - at_first > 32 * PH_SPEC_BYTES_MAX);
}

/* However many pins wait. */
static void step_sends_few_large_specs(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    start_large(c, N1, 2 * PH_SERIES_SENT, "");
    fc_settle(c);
    fc_hub(c, N1)->hub.slice_max = PH_SERIES_MAX;
    struct ph_op *pin = fc_pin(c, N1, "a-[1..512]", "n1");
    assert_steps_send(c, 4);
    assert_int_equal(fc_wait(c, pin, 5000), 0);
    fc_destroy(c);
}

/* Moves overtake the queue of pins, and pass on their intents by themselves. */
static void step_of_moves_sends_few_large_specs(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    start_large(c, N1, 128, "");
    fc_settle(c);
    fc_hub(c, N1)->hub.slice_max = PH_SERIES_MAX;
    struct ph_op *pin = fc_pin(c, N1, "a-[1..128]", "n2");
    assert_steps_send(c, 8);
    assert_int_equal(fc_wait(c, pin, 5000), 0);
    fc_destroy(c);
}

/* The node that would start the child must not hear that it has gone before it knows why. */
static void end_behind_a_queue_of_pins_causes_no_start(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    start_large(c, N2, 128, "on=n2");
    assert_int_equal(
        fc_wait(c, fake_start_with(fc_hub(c, N1), id, "restart=transient", replace), 100), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, N1, id, "n2"), 100), 0);
    assert_int_equal(fc_wait(c, fc_moves(c, N1, PH_MOVES_PAUSE), 100), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, N1, id, NULL), 100), 0);
    uint64_t starts = fc_starts(c);
    fc_hub(c, N2)->hub.slice_max = PH_SERIES_MAX;
    fc_pin(c, N2, "a-[1..128]", "n2");
    fc_run(c, 5);
    fc_exit(c, N2, id, 0);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    assert_int_equal(fc_starts(c), starts);
    fc_destroy(c);
}

/* Nor that it is not wanted any more before it knows that it has failed. */
static void failure_behind_a_queue_of_pins_holds_back_its_dependents(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char job[16], after[32];
    fc_start_one(c, job);
    snprintf(after, sizeof after, "after=%s on=n1", job);
    start_large(c, N2, 128, "on=n2");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N1), job), 100), 0);
    c->nodes[N2]->slow = true;
    fake_start(fc_hub(c, N1), job, "restart=temporary on=n2");
    fc_run_until_at(c, job, N2);
    fake_start(fc_hub(c, N1), "app", after);
    fc_run(c, 100);
    uint64_t starts = fc_starts(c);
    fc_hub(c, N2)->hub.slice_max = PH_SERIES_MAX;
    fc_pin(c, N2, "a-[1..128]", "n2");
    fc_run(c, 5);
    fc_exit(c, N2, job, 1);
    fc_run(c, 5000);
    assert_int_equal(fc_where(c, job), FC_NOWHERE);
    assert_int_equal(fc_starts(c), starts);
    fc_destroy(c);
}

/* A node that joins gets all of them, but not at once. */
static void step_of_a_repair_sends_few_large_specs(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    start_large(c, N1, 128, "on=n1");
    fc_hub(c, N1)->hub.slice_max = PH_SERIES_MAX;
    fc_link(c, N1, N2);
    assert_steps_send(c, 4);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..128]");
    fc_destroy(c);
}

/* Children that share a spec share its copy in a frame, also if it has the largest size. */
static void largest_spec_is_not_sent_for_each_child(void **state)
{
    (void)state;
    static char spec[PH_SPEC_BYTES_MAX];
    struct fake_cluster *c = fc_create_settled(2, "");
    snprintf(spec, sizeof spec, "args=%0*u", PH_SPEC_BYTES_MAX - 6, 1);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N1), "a-[1..512]", spec), 1000), 0);
    assert_in_range(c->sent_bytes[PH_FRAME_INTENTS], 0, 32 * PH_SPEC_BYTES_MAX);
    fc_destroy(c);
}

static void assert_records_are_small(const struct fakedisk *disk)
{
    for (size_t i = 0; i < disk->persisted.count; i++)
        assert_in_range(disk->persisted.records[i].length, 0, 3 * PH_SPEC_BYTES_MAX);
}

/* Both those that are appended and those of a renewal, which follows a fault of the disk. */
static void record_of_the_journal_has_few_large_specs(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    fc_begin(c, N1, "");
    start_large(c, N1, 64, "");
    fc_hub(c, N1)->hub.cluster->journal.renew_bytes = UINT32_MAX;
    assert_int_equal(fc_wait(c, fc_pin(c, N1, "a-[1..64]", "n1"), 1000), 0);
    assert_records_are_small(&c->disks[N1]);
    c->disks[N1].fails = true;
    fc_wait(c, fake_start(fc_hub(c, N1), "b", ""), 100);
    c->disks[N1].fails = false;
    fc_run(c, 2000);
    assert_int_equal(fake_count_records(fc_hub(c, N1), "journal_kept"), 1);
    assert_records_are_small(&c->disks[N1]);
    fc_kill(c, N1, true);
    fc_begin(c, N1, "");
    fc_settle(c);
    assert_int_equal(fc_local(c, N1), 65);
    fc_destroy(c);
}

/* N3 takes a replacement back before N2, which runs the children, has heard of it. N2 passes each
 * spec on to N1 before it says that the child is up. */
static void outdated_start_is_no_success(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(3, "");
    start_large(c, N1, 8, "on=n2");
    fc_settle(c);
    c->pipes[N1][N2].late_ms = 200;
    fc_cut(c, N3, N1);
    struct ph_op *start = fake_start_with(fc_hub(c, N1), "a-[1..8]", "on=n2", replace);
    fc_run(c, 5);
    start_large(c, N3, 8, "on=n2");
    assert_int_equal(fc_wait(c, start, 400), PH_ESUPERSEDED);
    assert_int_equal(ph_op_result(start)->failed, 8);
    assert_string_equal(fc_failure(start), "another request changed its spec");
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(step_sends_few_large_specs),
        cmocka_unit_test(step_of_moves_sends_few_large_specs),
        cmocka_unit_test(end_behind_a_queue_of_pins_causes_no_start),
        cmocka_unit_test(failure_behind_a_queue_of_pins_holds_back_its_dependents),
        cmocka_unit_test(step_of_a_repair_sends_few_large_specs),
        cmocka_unit_test(largest_spec_is_not_sent_for_each_child),
        cmocka_unit_test(record_of_the_journal_has_few_large_specs),
        cmocka_unit_test(outdated_start_is_no_success),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
