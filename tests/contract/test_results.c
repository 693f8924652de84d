/* Specs, metadata and results of each child, and results that are fetched later, on one node. */
#include <stdlib.h>

#include "tests/contract/results.h"

static int set_up(void **state)
{
    static struct embedded one;
    one = embed("n1", NULL);
    *state = &one;
    return 0;
}

static int tear_down(void **state)
{
    end(*state);
    return 0;
}

/* Sends a stop of children that do not exist, waits for it, and tries to keep it. */
static int keep_stop(struct ph_hub *hub, const char *range, const char *name)
{
    struct ph_ids ids = ids_of(range);
    struct ph_op *op;
    assert_int_equal(ph_stop(hub, &ids, &op), 0);
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    int rc = ph_op_keep(hub, op, name, NULL);
    ph_op_put(op);
    return rc;
}

static int find(struct ph_hub *hub, const char *name)
{
    struct ph_op *op = NULL;
    int rc = ph_op_find(hub, name, &op, NULL);
    ph_op_put(op);
    return rc;
}

/* One request has children of both kinds. The result keeps the pid that each had at its start. */
static void each_child_has_its_spec_node_and_pid(void **state)
{
    struct embedded *one = *state;
    struct ph_spec *specs[] = {module_spec("echo"), program_spec("cat")};
    struct ph_ids ids = ids_of("c-[1..2]");
    struct ph_op *op;
    assert_int_equal(ph_spec_set(specs[0], "meta.zone", "east", NULL), 0);
    assert_int_equal(ph_spec_set(specs[1], "meta.zone", "west", NULL), 0);
    assert_int_equal(ph_start_each(one->hub, &ids, specs, NULL, &op, NULL), 0);
    assert_int_equal(ph_op_keep(one->hub, op, "both", NULL), 0);
    HAS_OUTCOME(op, .id = "c-1", .changed = true, .node = "n1");
    ph_op_put(op);
    expect_children(one->hub, NULL, "c-1 running on n1 zone=east;c-2 running on n1 zone=west;");
    unsigned long long pid = pid_of(one->hub, "c-2");
    run(one->shell, "restart c-2 request=again", NULL);
    assert_int_equal(ph_op_find(one->hub, "both", &op, NULL), 0);
    HAS_OUTCOME(op, .id = "c-2", .changed = true, .node = "n1", .pid = pid);
    ph_op_put(op);
    assert_int_equal(ph_op_find(one->hub, "again", &op, NULL), 0);
    HAS_OUTCOME(op, .id = "c-2", .changed = true, .node = "n1", .pid = pid_of(one->hub, "c-2"));
    ph_op_put(op);
    ph_spec_put(specs[0]);
    ph_spec_put(specs[1]);
}

/* A list gives each id its own value, and one of another length is found before anything runs. */
static void list_has_a_value_for_each_id(void **state)
{
    struct embedded *one = *state;
    run(one->shell,
        "start a w-[1..2] each=yes module=%{echo,kv,counter} meta.v=<%{x%,%}y,,%n/%i%%}>", NULL);
    expect_children(one->hub, NULL,
                    "a running on n1 v=<x,}y>;w-1 running on n1 v=<>;"
                    "w-2 running on n1 v=<w-2/2%>;");
    run(one->shell, "count where module = kv", "1\n");
    refuse(one->shell, "stop all ; start b c each=yes module=%{echo,kv,kv}", PH_EUSAGE,
           "the list has 3 values for 2 ids", "");
    refuse(one->shell, "let B b ; start c $B d each=yes module=%{echo,kv}", PH_EUSAGE,
           "the list has 2 values for 3 ids", "");
    refuse(one->shell, "start b each=yes module=%{echo", PH_EUSAGE, "lacks its }", "");
    refuse(one->shell, "start b each=yes module=%{echo%", PH_EUSAGE, "lacks its }", "");
    assert_int_equal(ph_count(one->hub), 3);
}

/* `result` waits, may be repeated, and ends as the request would have. */
static void result_is_fetched_later(void **state)
{
    struct embedded *one = *state;
    run(one->shell, "start a module=echo ; start b module=kv ; lock priority=20", NULL);
    run(one->shell, "start a b c module=echo wait=no request=deploy", "");
    refuse(one->shell, "result deploy timeout=0", PH_ETIMEOUT, "0 of 3 children have a result", "");
    prints(one->shell, "tsv", "requests", "deploy\tstart\trunning\t3\t0\t0\t0\t");
    for (int i = 0; i < 2; i++)
        refuse(one->shell, "unlock name=all ; result deploy", PH_EPARTIAL, "1 of 3 failed", NULL);
    prints(one->shell, "jsonl", "result deploy",
           "{\"t\":\"outcome\",\"id\":\"a\",\"outcome\":\"same\",\"node\":\"n1\",\"pid\":null,"
           "\"class\":null,\"reason\":null}\n"
           "{\"t\":\"outcome\",\"id\":\"b\",\"outcome\":\"failed\",\"node\":\"n1\",\"pid\":null,"
           "\"class\":\"refused\",\"reason\":\"already exists with another spec");
    prints(one->shell, "tsv", "requests", "deploy\tstart\tfailed\t3\t1\t1\t1\t");
    prints(one->shell, "tsv", "stop a wait=no request=deploy ; result deploy", "a\tchanged\tn1\t");
    prints(one->shell, "tsv", "start a wait=no request=r ; result r", "a\tchanged\tn1\t");
    prints(one->shell, "tsv", "migrate a to n1 request=r ; result r", "a\tsame\tn1\t");
    prints(one->shell, "tsv", "try start b d module=echo on_failure=rollback request=r ; result r",
           "d\trolled-back\tn1\t");
}

/* `hold` never gets ready, and fails the start when it is stopped. By then `b` has another spec. */
static void spared_child_is_not_listed_as_rolled_back(void **state)
{
    struct embedded *one = *state;
    run(one->shell,
        "start a b hold each=yes ready=%{none,none,notify} stdin=open on_failure=rollback "
        "wait=no request=r -- cat\n"
        "wait child a state = running ; wait child b state = running\n"
        "start b if_exists=replace stdin=open -- cat - ; stop hold",
        NULL);
    prints(one->shell, "tsv", "try result r", "a\trolled-back\t");
    prints(one->shell, "tsv", "try result r", "b\tchanged\t");
    run(one->shell, "assert count(a) = 0 ; assert count(b) = 1", NULL);
}

/* A rolling restart that ends early names the children that it has left alone. They have not
 * failed. */
static void aborted_rolling_restart_has_a_row_for_each_child(void **state)
{
    struct embedded *one = *state;
    run(one->shell,
        "start a c d module=echo ; start db module=crash max_restarts=0\n"
        "start b module=echo after=db ; send db crash ; wait child db state = failed",
        NULL);
    refuse(one->shell, "restart a b c d at_a_time=1 request=r", PH_EPARTIAL, "after that: 2", NULL);
    refuse(one->shell, "result r", PH_EPARTIAL, "1 of 4 failed",
           "a\tchanged\tn1\t\t\t\n"
           "b\tfailed\tn1\t\trefused\twaits for db (failed); not restarted after that: 2\n"
           "c\tskipped\tn1\t\t\t\n"
           "d\tskipped\tn1\t\t\t\n");
    prints(one->shell, "tsv", "requests", "r\trestart\tfailed\t4\t1\t0\t1\t");
}

/* A bad name is found before the script runs. Only requests for children are kept. */
static void bad_and_unknown_names_are_refused(void **state)
{
    struct embedded *one = *state;
    struct ph_op *ping = ph_hub_ping(one->hub);
    refuse(one->shell, "start a module=echo ; stop a request=a/b", PH_EUSAGE,
           "1:30: usage: request=a/b: use 1 to 64", "");
    refuse(one->shell, "result nothing", PH_ENOTFOUND, "n1 knows no request nothing", "");
    refuse(one->shell, "result r node=n9", PH_ENOTFOUND, "no node n9", "");
    assert_int_equal(find(one->hub, NULL), PH_EUSAGE);
    assert_int_equal(keep_stop(one->hub, "a", ""), PH_EUSAGE);
    assert_int_equal(ph_op_keep(one->hub, ping, "ping", NULL), PH_EUSAGE);
    ph_op_put(ping);
}

/* 1,000 are kept, and the names of 1,000 more, which have expired. */
static void oldest_of_too_many_results_expires(void **state)
{
    struct embedded *one = *state;
    char name[16];
    for (int i = 0; i <= 2000; i++) {
        snprintf(name, sizeof name, "r%d", i);
        assert_int_equal(keep_stop(one->hub, "nobody", name), 0);
    }
    assert_int_equal(find(one->hub, "r1001"), 0);
    assert_int_equal(find(one->hub, "r1000"), PH_EGONE);
    assert_int_equal(find(one->hub, "r0"), PH_ENOTFOUND);
    refuse(one->shell, "result r1", PH_ENOTFOUND, "r1 has expired", "");
}

/* Sends a stop of `count` ids of the greatest length, and tries to keep it without waiting. */
static int keep_long_stop(struct ph_hub *hub, size_t count, const char *name)
{
    char id[257] = {(char)255};
    struct ph_ids ids = {malloc(count * sizeof id), count * sizeof id, count * sizeof id, count};
    struct ph_op *op;
    memset(id + 1, 'x', 255);
    for (size_t i = 0; i < count; i++)
        memcpy(ids.bytes + i * sizeof id, id, sizeof id);
    assert_int_equal(ph_stop(hub, &ids, &op), 0);
    int rc = ph_op_keep(hub, op, name, NULL);
    ph_op_put(op);
    return rc;
}

/* Also while the requests wait behind a lock. The results of 100,000 such ids take 25 MiB. */
static void results_are_bounded_in_bytes(void **state)
{
    struct embedded *one = *state;
    run(one->shell, "lock priority=20 for=1h", NULL);
    assert_int_equal(keep_long_stop(one->hub, 100000, "first"), 0);
    assert_int_equal(keep_long_stop(one->hub, 100000, "second"), 0);
    assert_int_equal(find(one->hub, "first"), 0);
    assert_int_equal(keep_long_stop(one->hub, 100000, "third"), 0);
    assert_int_equal(find(one->hub, "first"), PH_EGONE);
    assert_int_equal(keep_long_stop(one->hub, 260000, "third"), PH_ELIMIT);
    assert_int_equal(find(one->hub, "third"), PH_ENOTFOUND);
    assert_int_equal(find(one->hub, "second"), 0);
}

static bool count_explained(void *count, const struct ph_op_outcome *outcome)
{
    *(int *)count += strcmp(outcome->text, "no such child") == 0 && !*outcome->node;
    return true;
}

/* A result lists 1,000 failures. Further ones with the same reason have its text, too. */
static void many_failures_keep_their_reason(void **state)
{
    struct embedded *one = *state;
    struct ph_op *op;
    int explained = 0;
    assert_int_equal(keep_stop(one->hub, "c-[1..1500]", "r"), 0);
    assert_int_equal(ph_op_find(one->hub, "r", &op, NULL), 0);
    ph_op_each(op, count_explained, &explained);
    assert_int_equal(explained, 1500);
    ph_op_put(op);
}

static bool see_last_reason(void *seen, const struct ph_op_outcome *outcome)
{
    snprintf(seen, SEEN_BYTES, "%s: %s", outcome->id, outcome->text);
    return true;
}

/* So has a new reason that comes after them, and the summary says that there are several. */
static void later_reason_is_kept(void **state)
{
    struct embedded *one = *state;
    struct ph_op *op;
    char seen[SEEN_BYTES] = "";
    run(one->shell, "start c-[1..1500] module=counter", NULL);
    run(one->shell, "start c-[1..1500] z module=blob args=bad wait=no request=r", NULL);
    assert_int_equal(ph_op_find(one->hub, "r", &op, NULL), 0);
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    assert_int_equal(ph_op_result(op)->failure_count, 1000);
    ph_op_each(op, see_last_reason, seen);
    assert_non_null(strstr(seen, "z: "));
    assert_non_null(strstr(seen, "args"));
    struct ph_error error = {0};
    assert_int_equal(ph_shell_run(one->shell, "result r", NULL, &error), PH_EREFUSED);
    assert_non_null(strstr(error.text, "1501 of 1501 failed: "));
    assert_non_null(strstr(error.text, " (1 for other reasons)"));
    ph_op_put(op);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_child_has_its_spec_node_and_pid),
        TEST(list_has_a_value_for_each_id),
        TEST(result_is_fetched_later),
        TEST(spared_child_is_not_listed_as_rolled_back),
        TEST(aborted_rolling_restart_has_a_row_for_each_child),
        TEST(bad_and_unknown_names_are_refused),
        TEST(oldest_of_too_many_results_expires),
        TEST(results_are_bounded_in_bytes),
        TEST(many_failures_keep_their_reason),
        TEST(later_reason_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
