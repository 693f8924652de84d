/* Frames of intents and placements for many children: few and small, and checked like all others.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/series.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/rows.h"
#include "engine/spec/spec_pack.h"
#include "tests/lib/fakecluster.h"

enum { MANY = 1000 };

static struct ph_cluster *half(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster;
}

static void assert_none_refused(struct fake_cluster *c, unsigned nodes)
{
    for (unsigned node = 0; node < nodes; node++)
        assert_int_equal(half(c, node)->refused_frames + half(c, node)->resyncs, 0);
}

/* A node that joins learns of many children from a few frames, with a few bytes beside each id. */
static void many_children_need_few_frames(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, 0, "a-[1..1000]");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a-[1..1000]", "n1"), 5000), 0);
    fc_settle(c);
    fc_kill(c, 1, false);
    fc_begin(c, 1, "");
    memset(c->sent, 0, sizeof c->sent);
    memset(c->sent_bytes, 0, sizeof c->sent_bytes);
    fc_link_all(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..1000]");
    assert_in_range(c->sent[PH_FRAME_INTENTS], 4, 10);
    assert_in_range(c->sent[PH_FRAME_PLACEMENTS], 4, 10);
    assert_in_range(c->sent_bytes[PH_FRAME_INTENTS], MANY, 10 * MANY);
    assert_in_range(c->sent_bytes[PH_FRAME_PLACEMENTS], MANY, 10 * MANY);
    fc_destroy(c);
}

/* A series ends early when its children have too many different specs. */
static void many_specs_need_more_frames(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    for (unsigned i = 1; i <= 80; i++) {
        char id[16], keys[32];
        snprintf(id, sizeof id, "a-%u", i);
        snprintf(keys, sizeof keys, "tags=t%u", i);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, keys), 1000), 0);
    }
    fc_link_all(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..80]");
    assert_none_refused(c, 2);
    fc_destroy(c);
}

/* Members get the same bytes only if they lack the same rows and speak the same protocol. */
static void each_member_gets_its_own_rows(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(4, "");
    c->protocols[3] = PH_PROTOCOL_EXTRAS;
    fc_link_all(c);
    fc_settle(c);
    fc_run(c, 1200); /* until all agree on the owners, for which they need each other's rows */
    c->pipes[0][2].full = c->pipes[0][3].full = true; /* these two lack more than the first */
    fc_start(c, 0, "a-[1..200]");
    c->pipes[0][1].full = true;
    fc_start(c, 0, "a-[201..400]");
    for (unsigned node = 1; node < 4; node++) {
        c->pipes[0][node].full = false;
        half(c, 0)->members[node]->sync.congested_ms = 0; /* all go on in the same step */
    }
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..400]");
    assert_none_refused(c, 4);
    fc_destroy(c);
}

/* One child that starts is shown at once; many after a moment, even if none of them comes up. */
static void rows_of_a_mass_start_wait_a_moment(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 1000), 0);
    fc_settle(c);
    fc_run(c, 1200); /* until both agree on the owners */
    c->nodes[0]->slow = true;
    fake_start(fc_hub(c, 0), "one", "");
    fc_run(c, 4);
    assert_int_equal(ph_directory_placed(half(c, 1)->directory, 1), 1);
    fc_run(c, 200);
    fake_start(fc_hub(c, 0), "a-[1..100]", "");
    fc_run(c, 21);
    assert_int_equal(ph_directory_placed(half(c, 1)->directory, 1), 1);
    assert_true(ph_hub_next_deadline(&fc_hub(c, 0)->hub) <= c->now_ms + 6);
    fc_run(c, 8);
    assert_int_equal(ph_directory_placed(half(c, 1)->directory, 1), 101);
    fc_destroy(c);
}

/* Starts and stops on another node are complete by their rows alone. */
static void rows_stand_for_outcomes(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, 0, "a-[1..100]");
    assert_true(fc_local(c, 1) > 0);
    fc_assert_listed_everywhere(c, "a-[1..100]");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..100]"), 20), 0);
    assert_int_equal(fc_local(c, 1), 0);
    assert_int_equal(c->sent[PH_FRAME_OUTCOMES], 0);
    fc_destroy(c);
}

/* A child that came up has started, even if it fails before its row can be sent. */
static void a_replaced_row_leaves_an_outcome(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    unsigned owner = (unsigned)fc_owner(c, 0, "a"), asker = 1 - owner;
    c->pipes[owner][asker].full = true;
    struct ph_op *op = fake_start(fc_hub(c, asker), "a", "max_restarts=0");
    assert_int_equal(fc_wait(c, op, 1000), 1);
    fc_crash(c, owner, "a");
    fc_run(c, 10);
    c->pipes[owner][asker].full = false;
    assert_int_equal(fc_wait(c, op, 1000), 0);
    fc_run(c, 100);
    assert_int_equal(fc_starts(c), 1);
    fc_destroy(c);
}

static bool note_age(void *arg, const struct ph_record *record)
{
    long *ages = arg;
    if (strcmp(record->type, "child_taken_over") == 0)
        assert_int_equal(sscanf(record->text, "from n2, where instance 1 was running for %9ld ms",
                                &ages[*record->id - 'a']),
                         1);
    return true;
}

/* Each record of a takeover has the age of its own child. */
static void a_takeover_tells_each_age(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    long ages[2] = {0};
    fc_start(c, 0, "a-[1..10]");
    fc_run(c, 1000);
    fc_start(c, 0, "b-[1..10]");
    fc_kill(c, 1, false);
    fc_settle(c);
    ph_history_each_rcu(fc_hub(c, 0)->hub.history, 0, note_age, ages);
    assert_in_range(ages[0] - ages[1], 1000, 1020);
    fc_destroy(c);
}

/* A frame of equal records, whose numbers are 0 but for one. */
struct sample {
    enum ph_hub_frame type;
    unsigned count, place;
    uint64_t number;
    const char *id, *reason;
    bool refused;
};

static struct ph_text frame_of(struct fake_cluster *c, const struct sample *sample)
{
    struct ph_text frame = PH_TEXT_INIT;
    uint64_t before[64] = {0}, numbers[64] = {0}, log_hi = half(c, 0)->members[1]->sync.log_hi;
    numbers[sample->place] = sample->number;
    ph_frame_start(&fc_hub(c, 1)->hub, &frame, sample->type, half(c, 0)->generation);
    ph_pack_uint(&frame, 0);
    if (sample->type == PH_FRAME_INTENTS) {
        ph_pack_array(&frame, 0);
        ph_pack_nil(&frame);
    } else {
        ph_pack_bool(&frame, false);
        ph_pack_bool(&frame, true);
        ph_pack_uint(&frame, log_hi);
        ph_pack_uint(&frame, log_hi + 1);
    }
    ph_pack_array(&frame, sample->count);
    for (unsigned i = 0; i < sample->count; i++) {
        ph_pack_str(&frame, sample->id, strlen(sample->id));
        ph_pack_changes(&frame, before, numbers, PH_COUNT_OF(numbers));
        if (sample->reason)
            ph_pack_str(&frame, sample->reason, strlen(sample->reason));
    }
    return frame;
}

static bool is_refused(struct fake_cluster *c, const struct sample *sample, size_t missing)
{
    uint64_t before = half(c, 0)->refused_frames;
    struct ph_text frame = frame_of(c, sample);
    frame.length -= missing;
    fc_inject(c, 1, 0, &frame);
    fc_run(c, 2);
    return half(c, 0)->refused_frames > before;
}

/* Numbers out of range, bad ids, too many records and cut frames are refused; unknown places not.
 */
static void malformed_series_are_refused(void **state)
{
    (void)state;
    static const struct sample samples[] = {
        {PH_FRAME_INTENTS, 1024, 63, UINT64_MAX, "a", NULL, false},
        {PH_FRAME_INTENTS, 1025, 0, 0, "a", NULL, true},
        {PH_FRAME_INTENTS, 1, 0, 0, "a b", NULL, true},
        {PH_FRAME_INTENTS, 1, PH_INTENT_SPEC, 1, "a", NULL, true},
        {PH_FRAME_INTENTS, 1, PH_INTENT_CLOCK, UINT64_MAX, "a", NULL, true},
        {PH_FRAME_INTENTS, 1, PH_INTENT_PIN_CLOCK, UINT64_C(1) << 63, "a", NULL, true},
        {PH_FRAME_PLACEMENTS, 1024, PH_ROW_NUMBERS, 7, "a", NULL, false},
        {PH_FRAME_PLACEMENTS, 2, PH_ROW_REASON, 3, "a", "why", false},
        {PH_FRAME_PLACEMENTS, 1025, 0, 0, "a", NULL, true},
        {PH_FRAME_PLACEMENTS, 1, 0, 0, "", NULL, true},
        {PH_FRAME_PLACEMENTS, 1, PH_ROW_STATE, 8, "a", NULL, true},
        {PH_FRAME_PLACEMENTS, 1, PH_ROW_EPOCH, UINT64_MAX, "a", NULL, true},
        {PH_FRAME_PLACEMENTS, 1, PH_ROW_PID, UINT64_C(1) << 32, "a", NULL, true},
        {PH_FRAME_PLACEMENTS, 1, PH_ROW_REASON, 4, "a", "why", true},
        {PH_FRAME_PLACEMENTS, 1, PH_ROW_LABELED, 1, "a", NULL, true},
    };
    struct fake_cluster *c = fc_create_settled(2, "");
    for (size_t i = 0; i < PH_COUNT_OF(samples); i++)
        for (size_t missing = 0; missing < 6; missing++)
            if (is_refused(c, &samples[i], missing) != (samples[i].refused || missing))
                fail_msg("sample %zu without its last %zu bytes", i, missing);
    fc_destroy(c);
}

/* Sends n1 an intent for the child `a` with these bytes as its spec. */
static void tell_spec(struct fake_cluster *c, struct ph_version version, const struct ph_text *spec)
{
    struct ph_text frame = PH_TEXT_INIT;
    const uint64_t numbers[PH_INTENT_NUMBERS] = {version.clock, version.author, 1};
    ph_frame_start(&fc_hub(c, 1)->hub, &frame, PH_FRAME_INTENTS, half(c, 0)->generation);
    ph_pack_uint(&frame, 0);
    ph_pack_array(&frame, 1);
    ph_pack_bin(&frame, spec->data, spec->length);
    ph_pack_array(&frame, 1);
    ph_pack_str(&frame, "a", 1);
    for (unsigned i = 0; i < PH_INTENT_NUMBERS; i++)
        ph_pack_uint(&frame, numbers[i]);
    fc_inject(c, 1, 0, &frame);
    fc_run(c, 2);
}

/* Only the very bytes that the node has are not unpacked. Any others are checked, and count. */
static void repeated_spec_is_not_unpacked_again(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_text bytes = PH_TEXT_INIT;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a", "meta.k=1"), 100), 0);
    const struct ph_entry *entry = ph_directory_find_rcu(fc_hub(c, 0)->hub.directory, "a", 1);
    struct ph_version version = ph_entry_version(entry);
    ph_spec_pack(ph_entry_spec_rcu(entry), &bytes);
    tell_spec(c, version, &bytes);
    assert_int_equal(half(c, 0)->specs_next + half(c, 0)->refused_frames, 0);
    bytes.data[bytes.length - 2] = '\0';
    tell_spec(c, version, &bytes);
    assert_int_equal(half(c, 0)->refused_frames, 1);
    bytes.data[bytes.length - 2] = '2';
    version.author += 2; /* another node wrote it in the same millisecond */
    tell_spec(c, version, &bytes);
    assert_string_equal(ph_spec_meta(ph_entry_spec_rcu(entry), "k"), "2");
    ph_text_fini(&bytes);
    fc_destroy(c);
}

/* N1 and N3 have long had all intents, which N2 gets one frame after the other. A comparison would
 * have both send them again. */
static void slow_mass_request_causes_no_repair(void **state)
{
    (void)state;
    char ids[32];
    struct fake_cluster *c = fc_create_settled(3, "");
    for (unsigned i = 0; i < 10; i++) {
        snprintf(ids, sizeof ids, "a%u-[1..250]", i);
        c->pipes[0][1].stream_ms = 500 * i;
        fake_start(fc_hub(c, 0), ids, "on=n1");
        fc_run(c, 1);
    }
    fc_run(c, 5000);
    assert_int_equal(fc_local(c, 0), 2500);
    assert_none_refused(c, 3);
    fc_destroy(c);
}

/* All hashes change between any two heartbeats, but always differ by the same intent. */
static void lost_intent_is_repaired_amid_others(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(3, "");
    c->drop[PH_FRAME_INTENTS] = 2;
    fake_start(fc_hub(c, 0), "lost", "on=n1");
    for (unsigned i = 0; i < 10; i++) {
        fc_run(c, 500);
        snprintf(id, sizeof id, "a-%u", i);
        fake_start(fc_hub(c, 2), id, "");
    }
    const struct ph_entry *entry = ph_directory_find_rcu(c->nodes[1]->directory, "lost", 4);
    assert_true(entry && entry->clock);
    fc_destroy(c);
}

/* The bytes of a row never change, because nodes of other versions read them. */
static void rows_keep_their_bytes(void **state)
{
    (void)state;
    static const char *const expected[] = {
        [1] = "\xa1w\x01\x1e\x05\x06\x07\x04\xa2no\x08\x09",
        [2] = "\xa1w\x01\x1e\x05\x06\x07\x04\xa2no\x08\x09\x94\x0a\x1b\x0b\x0c",
        [3] = "\xa1w\xcd\x1f\xff\x3c\x06\x02\x08\x0a\x0c\x0e\x10\x12\x14\x16\x18\x04\xa2no",
    };
    const struct ph_placement_row row = {"w", "no", 1, {30, 3, 1, 4, 5, 6, 7, 8, 9, 10, 11, 12, 2}};
    for (uint32_t protocol = 1; protocol < PH_COUNT_OF(expected); protocol++) {
        struct ph_text bytes = PH_TEXT_INIT;
        struct ph_placement_row read;
        struct ph_unpack in;
        ph_row_pack(&(struct ph_row_codec){.protocol = protocol}, &row, &bytes);
        assert_string_equal(bytes.data, expected[protocol]);
        ph_unpack_init(&in, bytes.data, bytes.length);
        ph_row_unpack(&(struct ph_row_codec){.protocol = protocol}, &in, &read);
        assert_int_equal(ph_unpack_end(&in), 0);
        if (protocol >= PH_PROTOCOL_EXTRAS)
            assert_memory_equal(read.numbers, row.numbers, sizeof row.numbers);
        ph_text_fini(&bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_children_need_few_frames),
        cmocka_unit_test(many_specs_need_more_frames),
        cmocka_unit_test(each_member_gets_its_own_rows),
        cmocka_unit_test(rows_of_a_mass_start_wait_a_moment),
        cmocka_unit_test(rows_stand_for_outcomes),
        cmocka_unit_test(a_replaced_row_leaves_an_outcome),
        cmocka_unit_test(a_takeover_tells_each_age),
        cmocka_unit_test(malformed_series_are_refused),
        cmocka_unit_test(repeated_spec_is_not_unpacked_again),
        cmocka_unit_test(slow_mass_request_causes_no_repair),
        cmocka_unit_test(lost_intent_is_repaired_amid_others),
        cmocka_unit_test(rows_keep_their_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
