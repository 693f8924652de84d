/* Options of a hub as a record: what was said of them, in one order, whoever said it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/spec/hub_options.h"

static struct ph_hub_options parse(const char *const *texts, size_t count)
{
    struct ph_hub_options options;
    struct ph_error error = {0};
    if (ph_hub_options_parse(&options, texts, count, &error))
        fail_msg("%s", error.text);
    return options;
}

/* Strategies and times that nobody has set are those of ProcessHub. */
static void defaults_are_those_of_the_reference(void **state)
{
    (void)state;
    struct ph_hub_options options = parse(NULL, 0);
    assert_int_equal(options.redundancy, PH_REDUNDANCY_SINGLE);
    assert_int_equal(options.migration, PH_MIGRATION_COLD);
    assert_int_equal(options.sync, PH_SYNC_PUBSUB);
    assert_int_equal(options.partition, PH_PARTITION_DIVERGE);
    assert_int_equal(options.distribution, PH_DISTRIBUTION_HASH);
    assert_int_equal(options.replica_factor, 2);
    assert_int_equal(options.replica_model, PH_REPLICA_ACTIVE_ACTIVE);
    assert_int_equal(options.replica_signal, PH_SIGNAL_NONE);
    assert_int_equal(options.discover_interval_ms, 10000);
    assert_int_equal(options.lock_timeout_ms, 60000);
    assert_int_equal(options.migrate_timeout_ms, 15000);
    assert_int_equal(options.shutdown_timeout_ms, 60000);
}

/* The same record comes of the same words in any order; the last word on a key counts. */
static void record_has_one_order(void **state)
{
    (void)state;
    static const char *const one[] = {"partition=majority", "move.rate=5", "migration=hot"};
    static const char *const other[] = {"migration=hot", "move.rate=500", "partition=majority",
                                        "move.rate=5"};
    struct ph_hub_options a = parse(one, PH_COUNT_OF(one));
    struct ph_hub_options b = parse(other, PH_COUNT_OF(other));
    assert_string_equal(a.said, "migration=hot\nmove.rate=5\npartition=majority\n");
    assert_string_equal(a.said, b.said);
    assert_int_equal(b.move_rate, 5);
}

/* A spelling that the first version does not know is noted in one that it does; others stay. */
static void every_version_can_read_the_record(void **state)
{
    (void)state;
    static const char *const texts[] = {"hot.confirm=Yes", "hot.precopy=1MB", "lock.timeout=1m30s",
                                        "sync.interval=20s"};
    struct ph_hub_options options = parse(texts, PH_COUNT_OF(texts));
    assert_string_equal(options.said, "hot.confirm=true\nhot.precopy=1048576\n"
                                      "lock.timeout=90000\nsync.interval=20s\n");
}

/* A key that is the beginning of another one is a key of its own. */
static void keys_are_compared_whole(void **state)
{
    (void)state;
    struct ph_hub_options options = parse(NULL, 0);
    struct ph_error error = {0};
    assert_int_equal(
        ph_hub_options_merge(&options, "move.rate.more=1\nmove.rate=2\nmove=3\n", &error), 0);
    assert_string_equal(options.said, "move=3\nmove.rate=2\nmove.rate.more=1\n");
    assert_int_equal(options.move_rate, 2);
}

/* Operators are told of a key that does not exist; what another node says of it is kept. */
static void unknown_keys_are_kept_of_nodes_only(void **state)
{
    (void)state;
    static const char *const texts[] = {"move.rate=7", "zeta=1"};
    struct ph_hub_options options = parse(NULL, 0);
    struct ph_error error = {0};
    assert_int_equal(ph_hub_options_change(&options, texts, 2, &error), PH_EUSAGE);
    assert_int_equal(options.move_rate, 0); /* all or none */
    assert_string_equal(options.said, "");
    assert_int_equal(ph_hub_options_merge(&options, "move.rate=7\nzeta=1", &error), 0);
    assert_string_equal(options.said, "move.rate=7\nzeta=1\n");
}

/* A value that this version does not have changes nothing and names the key. */
static void unknown_values_change_nothing(void **state)
{
    (void)state;
    struct ph_hub_options options = parse(NULL, 0);
    struct ph_error error = {0};
    assert_int_equal(ph_hub_options_merge(&options, "move.rate=7\nsync=rumour\n", &error),
                     PH_EUSAGE);
    assert_non_null(strstr(error.text, "sync=rumour"));
    assert_int_equal(options.move_rate, 0);
    assert_int_equal(ph_hub_options_merge(&options, "migration=x\n", &error), PH_EUSAGE);
    assert_string_equal(error.text, "migration=x: use cold hot ");
    assert_int_equal(ph_hub_options_merge(&options, "no pair\n", &error), PH_EUSAGE);
}

/* A record is bounded, whoever fills it. */
static void record_is_bounded(void **state)
{
    (void)state;
    struct ph_hub_options options = parse(NULL, 0);
    struct ph_error error = {0};
    char line[64];
    int rc = 0;
    for (unsigned i = 0; i < 1000 && rc == 0; i++) {
        snprintf(line, sizeof line, "zeta.%u=%u\n", i, i);
        rc = ph_hub_options_merge(&options, line, &error);
    }
    assert_int_equal(rc, PH_ELIMIT);
    assert_true(strlen(options.said) < PH_OPTIONS_SAID_MAX);
    assert_true(strlen(options.said) > PH_OPTIONS_SAID_MAX - 32);
}

/* Only what a configuration did not say before is news. */
static void news_are_lines_that_were_not_there(void **state)
{
    (void)state;
    struct ph_text news = PH_TEXT_INIT;
    ph_hub_options_news("a=1\nb=2\nc=3\n", "b=2\nc=30\nd=4\n", &news);
    assert_string_equal(ph_text_str(&news), "a=1\nc=3\n");
    ph_text_fini(&news);
}

/* Operators read both values, and the same one written in another way is no difference. */
static void differences_are_said_with_both_values(void **state)
{
    (void)state;
    static const char *const now[] = {"partition=majority", "lock.timeout=60000",
                                      "hot.confirm=false", "migrate.timeout=2s"};
    struct ph_hub_options options = parse(now, PH_COUNT_OF(now)), before = parse(NULL, 0);
    struct ph_text text = PH_TEXT_INIT;
    assert_int_equal(ph_hub_options_differ(&options, &before, &text), 3);
    assert_string_equal(ph_text_str(&text), "hot.confirm=false instead of true, "
                                            "migrate.timeout=2000ms instead of 15000ms, "
                                            "partition=majority instead of diverge");
    ph_text_fini(&text);
}

/* With or without the leading zero, and to a thousandth. */
static void fraction_has_the_usual_spellings(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        unsigned thousandths;
    } cases[] = {{"balancer.decay=.5", 500},   {"balancer.decay=1", 1000},
                 {"balancer.decay=1.0", 1000}, {"balancer.decay=0.05", 50},
                 {"balancer.decay=0", 0},      {"balancer.decay=0.12345", 123}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(parse(&cases[i].text, 1).balancer_decay, cases[i].thousandths);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(defaults_are_those_of_the_reference),
        cmocka_unit_test(record_has_one_order),
        cmocka_unit_test(every_version_can_read_the_record),
        cmocka_unit_test(keys_are_compared_whole),
        cmocka_unit_test(unknown_keys_are_kept_of_nodes_only),
        cmocka_unit_test(unknown_values_change_nothing),
        cmocka_unit_test(record_is_bounded),
        cmocka_unit_test(news_are_lines_that_were_not_there),
        cmocka_unit_test(differences_are_said_with_both_values),
        cmocka_unit_test(fraction_has_the_usual_spellings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
