/* What ProcessHub's tests of a single node check, through the shared library.
 * docs/from-processhub.md says which test stands for which. */
#include <stdatomic.h>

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

static int code_of(struct ph_op *op)
{
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    int code = ph_op_result(op)->code;
    ph_op_put(op);
    return code;
}

/* No ids are an error. A new child and one that exists both have their node and pid. */
static void start_children_reports_each_child(void **state)
{
    struct embedded *one = *state;
    const struct ph_start_options fail = {.if_exists = PH_IF_EXISTS_FAIL};
    struct ph_spec *spec = program_spec("cat");
    struct ph_ids ids = {0};
    struct ph_op *op;
    assert_int_equal(ph_start(one->hub, &ids, spec, NULL, &op, NULL), PH_EUSAGE);
    ids = ids_of("unawaited");
    assert_int_equal(ph_start(one->hub, &ids, spec, NULL, NULL, NULL), 0);
    run(one->shell, "wait child unawaited state = running", NULL);
    ids = ids_of("c-[1..2]");
    assert_int_equal(ph_start(one->hub, &ids, spec, NULL, &op, NULL), 0);
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    HAS_OUTCOME(op, .id = "c-1", .changed = true, .node = "n1", .pid = pid_of(one->hub, "c-1"));
    HAS_OUTCOME(op, .id = "c-2", .changed = true, .node = "n1", .pid = pid_of(one->hub, "c-2"));
    assert_int_equal(code_of(op), 0);
    ids = ids_of("c-[1..2]");
    assert_int_equal(ph_start(one->hub, &ids, spec, &fail, &op, NULL), 0);
    HAS_OUTCOME(op, .id = "c-2", .code = PH_EEXISTS, .node = "n1", .pid = pid_of(one->hub, "c-2"));
    HAS_OUTCOME(op, .id = "c-1", .code = PH_EEXISTS, .node = "n1", .pid = pid_of(one->hub, "c-1"));
    assert_int_equal(code_of(op), PH_EEXISTS);
    ph_spec_put(spec);
}

/* The second time it exists already, which is an error only on demand. */
static void id_given_twice_starts_once(void **state)
{
    struct embedded *one = *state;
    refuse(one->shell, "start a a module=echo if_exists=fail", PH_EPARTIAL, "a: already exists",
           NULL);
    run(one->shell, "start b b module=echo", "1\t1\t[]\n");
    assert_int_equal(ph_count(one->hub), 2);
}

/* A time-out ends the wait, not the request. */
static void await_may_time_out_and_be_repeated(void **state)
{
    struct embedded *one = *state;
    run(one->shell, "lock priority=20", NULL);
    refuse(one->shell, "start a module=echo timeout=0 request=r", PH_ETIMEOUT, "goes on", NULL);
    run(one->shell, "unlock ; result r ; result r", NULL);
}

/* A child that never ran has a result, although nothing else is left of it. */
static void failed_start_has_id_node_and_reason(void **state)
{
    struct embedded *one = *state;
    refuse(one->shell, "start a b module=blob args=nonsense request=r", PH_EFAILED, "args", NULL);
    prints(one->shell, "jsonl", "result r",
           "\"id\":\"b\",\"outcome\":\"failed\",\"node\":\"n1\",\"pid\":null,\"class\":\"failed\","
           "\"reason\":\"");
    refuse(one->shell, "start a module=nothing", PH_ENOTFOUND, "nothing", "");
}

/* The result still says which child had started and which had failed. */
static void rollback_leaves_the_registry_empty(void **state)
{
    struct embedded *one = *state;
    prints(one->shell, "tsv",
           "try start good bad each=yes module=blob args=%{1k,nonsense} on_failure=rollback "
           "request=r ; result r",
           "good\trolled-back\tn1\t");
    prints(one->shell, "tsv", "requests", "r\tstart\tfailed\t2\t1\t0\t1\t");
    run(one->shell, "registry", "");
}

/* A stopped child has its node and no pid. An unknown one fails at once. */
static void stop_children_reports_each_child(void **state)
{
    struct embedded *one = *state;
    struct ph_ids ids = ids_of("c-1");
    struct ph_op *op;
    run(one->shell, "start c-[1..2] stdin=open -- cat", NULL);
    assert_int_equal(ph_stop(one->hub, &ids, NULL), 0);
    run(one->shell, "wait count = 1", NULL);
    ids = ids_of("c-[2..3]");
    assert_int_equal(ph_stop(one->hub, &ids, &op), 0);
    HAS_OUTCOME(op, .id = "c-2", .changed = true, .node = "n1");
    HAS_OUTCOME(op, .id = "c-3", .code = PH_ENOTFOUND, .node = "");
    assert_int_equal(code_of(op), PH_EPARTIAL);
}

/* Every way to look a child up agrees, and an unknown one is not found. */
static void lookups_show_spec_node_pid_and_metadata(void **state)
{
    struct embedded *one = *state;
    struct ph_child_item *child;
    char pid[32];
    assert_int_equal(ph_find(one->hub, "p", &child), PH_ENOTFOUND);
    refuse(one->shell, "pids p", PH_ENOTFOUND, "p", "");
    run(one->shell, "start p stdin=open tags=t meta.k=v -- cat", NULL);
    expect_children(one->hub, "scope=local", "p running on n1 #t k=v;");
    expect_children(one->hub, "scope=global tag:t where meta.k = v", "p running on n1 #t k=v;");
    prints(one->shell, "jsonl", "registry", "\"meta\":{\"k\":\"v\"}");
    prints(one->shell, "jsonl", "registry", "-- cat\"");
    snprintf(pid, sizeof pid, "p\tn1\t%llu\t", pid_of(one->hub, "p"));
    prints(one->shell, "tsv", "pids p", pid);
    prints(one->shell, "jsonl", "nodes", "\"self\":true");
}

/* Bad options create no hub, and one that does not exist cannot be stopped. */
static void hub_is_alive_from_its_start_to_its_stop(void **state)
{
    struct embedded *one = *state;
    struct ph_hub *hub;
    struct ph_op *op;
    const char *wrong = "partition=nonsense";
    assert_int_equal(ph_hub_create(one->node, "h", &wrong, 1, &hub, NULL), PH_EUSAGE);
    assert_null(ph_hub_get(one->node, "h"));
    refuse(one->shell, "hub stop h", PH_ENOTFOUND, "h", "");
    assert_int_equal(ph_hub_create(one->node, "h", NULL, 0, &hub, NULL), 0);
    assert_int_equal(code_of(ph_hub_ping(hub)), 0);
    assert_int_equal(ph_hub_stop(hub, &op, NULL), 0);
    assert_int_equal(code_of(op), 0);
    ph_hub_put(hub);
    assert_null(ph_hub_get(one->node, "h"));
}

/* From the answer to `lock` until the answer to `unlock`. */
static void status_tells_of_a_lock(void **state)
{
    struct embedded *one = *state;
    run(one->shell,
        "assert locked = false ; lock ; assert locked = true ; unlock ; assert locked = false",
        NULL);
}

static int count_call(void *calls, const struct ph_hook_call *call)
{
    (void)call;
    atomic_fetch_add((atomic_int *)calls, 1);
    return 0;
}

static int add_hook(struct ph_hub *hub, const char *id, atomic_int *calls)
{
    const struct ph_hook_options options = {
        .hook = "registry_pid_insert", .id = id, .function = count_call, .arg = calls};
    struct ph_op *op;
    assert_int_equal(ph_hook_add(hub, &options, &op, NULL), 0);
    return code_of(op);
}

/* Each handler has a name of its own, and its removal leaves the others alone. */
static void hook_fires_from_its_registration_to_its_removal(void **state)
{
    struct embedded *one = *state;
    atomic_int first = 0, second = 0;
    assert_int_equal(add_hook(one->hub, "first", &first), 0);
    assert_int_equal(add_hook(one->hub, "second", &second), 0);
    assert_int_equal(add_hook(one->hub, "first", &second), PH_EEXISTS);
    run(one->shell, "start a module=echo ; hook remove first", NULL);
    run(one->shell, "start b module=echo ; hook remove second", NULL);
    refuse(one->shell, "hook remove first", PH_ENOTFOUND, "", "");
    assert_int_equal(first, 1);
    assert_int_equal(second, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(start_children_reports_each_child),
        TEST(id_given_twice_starts_once),
        TEST(await_may_time_out_and_be_repeated),
        TEST(failed_start_has_id_node_and_reason),
        TEST(rollback_leaves_the_registry_empty),
        TEST(stop_children_reports_each_child),
        TEST(lookups_show_spec_node_pid_and_metadata),
        TEST(hub_is_alive_from_its_start_to_its_stop),
        TEST(status_tells_of_a_lock),
        TEST(hook_fires_from_its_registration_to_its_removal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
