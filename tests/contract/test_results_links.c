/* Results of children on another node, and results that another node keeps. */
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "tests/contract/results.h"

static void has_kept(struct ph_hub *hub, const char *name, struct ph_op_outcome outcome)
{
    struct ph_op *op;
    assert_int_equal(ph_op_find(hub, name, &op, NULL), 0);
    has_outcome(op, &outcome);
    ph_op_put(op);
}

static struct ph_op_outcome changed(const char *id, const char *node, uint64_t pid)
{
    return (struct ph_op_outcome){.id = id, .changed = true, .node = node, .pid = pid};
}

static bool is_on_n2(void *count, const struct ph_op_outcome *outcome)
{
    *(int *)count += outcome->code < 0 && strcmp(outcome->node, "n2") == 0;
    return true;
}

/* Of so many failures some are heard of before the child's placement, or after its end. */
static void fail_many_on_n2(struct embedded *one)
{
    struct ph_op *op;
    int count = 0;
    run(one->shell, "try start f-[1..2000] module=blob args=nonsense request=r", NULL);
    assert_int_equal(ph_op_find(one->hub, "r", &op, NULL), 0);
    ph_op_each(op, is_on_n2, &count);
    assert_int_equal(count, 2000);
    ph_op_put(op);
}

/* Each kind of outcome names the node that has the child, not the one that was asked. */
static void results_name_the_node_of_each_child(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    run(one.shell, "wait nodes = 2 ; wait settled = true ; drain n1 ; wait settled = true", NULL);
    run(one.shell, "start p stdin=open request=r -- cat", NULL);
    has_kept(one.hub, "r", changed("p", "n2", pid_of(two.hub, "p")));
    run(one.shell, "restart p request=r", NULL);
    has_kept(one.hub, "r", changed("p", "n2", pid_of(two.hub, "p")));
    run(one.shell, "start p stdin=open request=r -- cat", NULL);
    has_kept(one.hub, "r",
             (struct ph_op_outcome){.id = "p", .node = "n2", .pid = pid_of(two.hub, "p")});
    run(one.shell, "stop p request=r", NULL);
    has_kept(one.hub, "r", changed("p", "n2", 0));
    fail_many_on_n2(&one);

    run(one.shell, "start a b each=yes module=%{echo,blob} args=%{,nonsense} wait=no request=r",
        "");
    refuse(two.shell, "result r node=n1", PH_EPARTIAL, "1 of 2 failed", NULL);
    prints(two.shell, "tsv", "result r node=n1", "a\tchanged\tn2\t");
    prints(two.shell, "tsv", "result r node=n1", "b\tfailed\tn2\t");
    prints(two.shell, "tsv", "requests node=n1", "r\tstart\tfailed\t2\t1\t0\t1\t");
    refuse(two.shell, "result r", PH_ENOTFOUND, "node=NODE asks", "");
    refuse(two.shell, "result other node=n1", PH_ENOTFOUND, "n1 knows no request other", "");

    run(two.shell, "undrain n1 ; wait settled = true ; migrate a to n2", NULL);
    run(two.shell, "migrate a to n1 wait=no request=move", "");
    has_kept(two.hub, "move", changed("a", "n1", 0));
    end(&one);
    end(&two);
}

static int post_call(void *called, const struct ph_hook_call *call)
{
    return strstr(call->json, "\"member\":\"n1\",") ? eventfd_write(*(int *)called, 1) : PH_EFAILED;
}

/* A drain is followed to its end also if its caller takes no op. */
static void drain_without_an_op_has_its_hook(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    struct pollfd called = {.fd = eventfd(0, EFD_CLOEXEC), .events = POLLIN};
    const struct ph_hook_options hook = {
        .hook = "drain_completed", .function = post_call, .arg = &called.fd};
    run(one.shell, "wait nodes = 2 ; start c-[1..9] module=echo ; wait settled = true", NULL);
    assert_int_equal(ph_hook_add(one.hub, &hook, NULL, NULL), 0);
    assert_int_equal(ph_drain(one.hub, "n1", true, NULL, NULL), 0);
    assert_int_equal(poll(&called, 1, SOON_MS), 1);
    run(one.shell, "count node:n2", "9\n");
    end(&one);
    end(&two);
    close(called.fd);
}

/* The lock holds the restart up until `job` is stopped. `old` was stopped before, and is meant. */
static void restart_in_turn_leaves_out_what_was_stopped_since(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    struct ph_ids ids = ids_of("job");
    struct ph_op *op;
    assert_int_equal(ph_ids_add_range(&ids, "old", NULL), 0);
    run(one.shell,
        "wait nodes = 2 ; wait settled = true ; start old job module=echo on=n1\n"
        "stop old ; wait settled = true ; lock name=hold priority=11",
        NULL);
    assert_int_equal(ph_restart_in_turn(one.hub, &ids, 1, &op), 0);
    run(two.shell, "stop job", NULL);
    run(one.shell, "unlock name=hold", NULL);
    HAS_OUTCOME(op, .id = "old", .changed = true, .node = "n1");
    ph_op_put(op);
    run(one.shell, "assert count(job) = 0", NULL);
    end(&one);
    end(&two);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_name_the_node_of_each_child),
        cmocka_unit_test(restart_in_turn_leaves_out_what_was_stopped_since),
        cmocka_unit_test(drain_without_an_op_has_its_hook),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
