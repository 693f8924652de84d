/* Two records of a hub's options are joined to the same result, in whichever order they meet. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/prng.h"
#include "engine/cluster/option_record.h"

static struct ph_option_record set(struct ph_option_record record, const char *lines,
                                   uint64_t clock)
{
    struct ph_hub_options next;
    struct ph_error error = {0};
    assert_int_equal(ph_option_record_read(&record, &next, &error), 0);
    assert_int_equal(ph_hub_options_merge(&next, lines, &error), 0);
    ph_option_record_set(&record, &next, lines, clock);
    record.version.clock = clock;
    return record;
}

static struct ph_option_record configured(const char *lines, uint64_t holders)
{
    struct ph_option_record record = set((struct ph_option_record){0}, lines, 0);
    record.version.clock = holders;
    record.of_several = holders == PH_CLOCK_OF_SEVERAL;
    return record;
}

static struct ph_option_record join(struct ph_option_record ours, struct ph_option_record theirs)
{
    struct ph_option_record joined;
    assert_true(ph_option_record_join(&ours, &theirs, (struct ph_option_version){0}, &joined));
    return joined;
}

/* The record as a program without clocks sends or stores it. */
static struct ph_option_record without_clocks(struct ph_option_record record)
{
    struct ph_unpack in;
    ph_unpack_init(&in, "\x90", 1);
    ph_option_record_unpack_clocks(&record, &in);
    assert_int_equal(ph_unpack_end(&in), 0);
    return record;
}

/* The result needs a version that beats both, for members that take records as a whole. */
static void sets_of_different_keys_both_count(void **state)
{
    (void)state;
    struct ph_option_record hub = configured("remember=1\n", PH_CLOCK_OF_SEVERAL);
    struct ph_option_record joined =
        join(set(hub, "move.rate=5\nremember=2\n", 10), set(hub, "move.rate=6\n", 20));
    assert_string_equal(joined.said, "move.rate=6\nremember=2\n");
    assert_true(joined.version.clock > 20);
    assert_int_equal(join(hub, joined).version.clock, joined.version.clock);
}

/* A node that was alone and has had a `hub set` overrides no line of a hub's configuration. Nor
 * does it lose its own to nodes that say nothing. */
static void configuration_of_several_beats_a_later_one(void **state)
{
    (void)state;
    struct ph_option_record hub = configured("migration=hot\n", PH_CLOCK_OF_SEVERAL);
    struct ph_option_record lone = configured("migration=cold\nremember=1\n", PH_CLOCK_OF_ONE);
    assert_string_equal(join(hub, lone).said, "migration=hot\n");
    lone = set(lone, "move.rate=5\n", 10);
    assert_string_equal(join(hub, lone).said, "migration=hot\nmove.rate=5\nremember=1\n");
    assert_string_equal(join(lone, hub).said, "migration=hot\nmove.rate=5\nremember=1\n");
}

/* Nobody has checked whether a hub's strategy runs with the earlier size of a lone node. Members
 * change each key by itself: one may apply a `partition` line late that the others have already. */
static void strategy_fixes_its_options_against_a_lone_node(void **state)
{
    (void)state;
    struct ph_option_record hub = configured("static.size=2\n", PH_CLOCK_OF_SEVERAL);
    struct ph_option_record lone = set(configured("", PH_CLOCK_OF_ONE), "static.size=3\n", 20);
    assert_string_equal(join(set(hub, "partition=static\n", 30), lone).said,
                        "partition=static\nstatic.size=2\n");
    assert_string_equal(join(set(hub, "partition=static\n", 10), lone).said,
                        "partition=static\nstatic.size=3\n");
    assert_string_equal(
        join(set(hub, "partition=static\n", 30), set(hub, "static.size=3\n", 20)).said,
        "partition=static\nstatic.size=3\n");
}

/* Otherwise a lone node with an older change would count as the later side ever after. */
static void version_of_an_edit_rises_with_its_first_join(void **state)
{
    (void)state;
    struct ph_option_record hub = configured("", PH_CLOCK_OF_SEVERAL);
    struct ph_option_record edited = set(hub, "remember=2\n", 30);
    struct ph_option_record lone = configured("migration=hot\n", PH_CLOCK_OF_ONE);
    edited.version.clock = PH_CLOCK_OF_FIRST_SET;
    assert_string_equal(join(join(edited, hub), set(lone, "move.rate=7\n", 20)).said,
                        "move.rate=7\nremember=2\n");
}

/* Its clock does not say which lines were set, and its configuration must not beat a later hub. */
static void earlier_record_without_clocks_sets_nothing(void **state)
{
    (void)state;
    struct ph_option_record hub = configured("migration=hot\n", PH_CLOCK_OF_SEVERAL);
    struct ph_option_record old = set(configured("migration=cold\n", 0), "remember=5\n", 10);
    hub = set(hub, "move.rate=7\n", 20);
    assert_string_equal(join(without_clocks(old), hub).said, hub.said);
}

/* Any of its lines may be later than ours, but not than an edit with a low version. */
static void later_record_without_clocks_beats_older_changes(void **state)
{
    (void)state;
    struct ph_option_record hub = configured("move.rate=1\n", PH_CLOCK_OF_SEVERAL);
    struct ph_option_record ours = set(hub, "move.rate=2\n", 10);
    struct ph_option_record theirs = without_clocks(set(hub, "move.rate=3\n", 20));
    assert_string_equal(join(join(ours, theirs), ours).said, "move.rate=3\n");
    ours = set(ours, "remember=2\n", 30);
    ours.version.clock = 11;
    assert_string_equal(join(ours, theirs).said, "move.rate=3\nremember=2\n");
}

/* An earlier program sends back what it was sent before the join. */
static void echo_without_clocks_undoes_no_join(void **state)
{
    (void)state;
    struct ph_option_record hub = configured("remember=1\n", PH_CLOCK_OF_SEVERAL);
    struct ph_option_record sent = set(hub, "move.rate=6\n", 20);
    struct ph_option_record ours = join(sent, set(hub, "remember=2\n", 10));
    struct ph_option_record joined = join(ours, without_clocks(sent));
    assert_string_equal(joined.said, "move.rate=6\nremember=2\n");
    assert_int_equal(joined.version.clock, ours.version.clock);
}

/* Numbers behind those of the lines are for later programs. */
static void clocks_survive_their_encoding(void **state)
{
    (void)state;
    struct ph_option_record sent = configured("migration=hot\n", PH_CLOCK_OF_SEVERAL);
    sent = set(sent, "move.rate=6\n", 20);
    struct ph_option_record read = configured(sent.said, PH_CLOCK_OF_ONE);
    struct ph_text bytes = PH_TEXT_INIT;
    struct ph_unpack in;
    sent.floor = 7;
    sent.clocks[2] = UINT64_MAX;
    ph_option_record_pack_clocks(&sent, &bytes);
    ph_unpack_init(&in, bytes.data, bytes.length);
    ph_option_record_unpack_clocks(&read, &in);
    assert_int_equal(ph_unpack_end(&in), 0);
    sent.clocks[2] = 0;
    assert_memory_equal(read.clocks, sent.clocks, sizeof read.clocks);
    assert_true(read.of_several && read.floor == 7);
    ph_text_fini(&bytes);
}

/* Each option can be set, so each needs a place for its clock. */
static void all_options_have_a_clock(void **state)
{
    (void)state;
    struct ph_option_record record;
    assert_null(ph_hub_option_at(PH_COUNT_OF(record.clocks)));
}

static struct ph_option_record draw(struct ph_prng *prng, uint64_t author)
{
    static const char *const keys[] = {"move.rate", "remember", "static.size", "partition"};
    static const char *const values[][2] = {{"0", "1"}, {"diverge", "majority"}};
    struct ph_option_record record = configured("remember=9\n", PH_CLOCK_OF_SEVERAL);
    record.version.author = author;
    for (uint64_t clock = PH_CLOCK_OF_FIRST_SET; clock < 6; clock++) {
        char line[32];
        uint64_t key = ph_prng_below(prng, PH_COUNT_OF(keys)), value = ph_prng_below(prng, 2);
        snprintf(line, sizeof line, "%s=%s\n", keys[key],
                 values[key == PH_COUNT_OF(keys) - 1][value]);
        if (ph_prng_below(prng, 2))
            record = set(record, line, 4 * clock + author);
    }
    return record;
}

/* Few keys and values, so that many are equal. */
static void order_of_joins_does_not_matter(void **state)
{
    (void)state;
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (unsigned round = 0; round < 500; round++) {
        struct ph_option_record a = draw(&prng, 1), b = draw(&prng, 2), c = draw(&prng, 3);
        struct ph_option_record all = join(join(a, b), c), other = join(join(c, b), a);
        assert_string_equal(all.said, other.said);
        assert_memory_equal(all.clocks, other.clocks, sizeof all.clocks);
        other = join(b, all);
        assert_string_equal(all.said, other.said);
        assert_int_equal(all.version.clock, other.version.clock);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sets_of_different_keys_both_count),
        cmocka_unit_test(configuration_of_several_beats_a_later_one),
        cmocka_unit_test(strategy_fixes_its_options_against_a_lone_node),
        cmocka_unit_test(version_of_an_edit_rises_with_its_first_join),
        cmocka_unit_test(earlier_record_without_clocks_sets_nothing),
        cmocka_unit_test(later_record_without_clocks_beats_older_changes),
        cmocka_unit_test(echo_without_clocks_undoes_no_join),
        cmocka_unit_test(clocks_survive_their_encoding),
        cmocka_unit_test(all_options_have_a_clock),
        cmocka_unit_test(order_of_joins_does_not_matter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
