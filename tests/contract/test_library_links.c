/* The shared library with linked nodes. */
#include "tests/contract/results.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "tests/lib/eventually.h"
#include "tests/lib/no_threads.h"

static bool see_node(void *seen, const struct ph_node_item *node)
{
    SEE(seen, "%s %s %d;", node->name, node->state, (int)node->children);
    return true;
}

/* Lists, lookups and logs answer for another node, whose end hands its children over. */
static void lists_cover_the_whole_hub(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    struct ph_child_item *child;
    char seen[SEEN_BYTES] = "";
    run(one.shell,
        "wait nodes = 2 ; wait settled = true ; drain n1\n"
        "start c module=counter tags=a,b meta.zone=west ; send c inc 5 ; call c get\n"
        "start p stdin=open -- sh -c 'printf \"\\377\\tx\\nlast\\n\"; exec cat'\n"
        "wait settled = true",
        NULL);
    expect_children(one.hub, NULL, "c running on n2 #a #b zone=west;p running on n2;");
    expect_children(one.hub, "scope=local", "");
    assert_int_equal(ph_find(one.hub, "nobody", &child), PH_ENOTFOUND);
    assert_int_equal(ph_find(one.hub, "p", &child), 0);
    assert_true(child->info.pid > 0);
    assert_memory_equal(child->spec, "stdin=open -- sh", 16);
    ph_child_item_destroy(child);
    expect_logs(one.hub, "p follow", "p 1 \377\tx;p 2 last;");
    expect_logs(one.hub, "p n=1", "p 2 last;");
    expect_logs(two.hub, NULL, "p 1 \377\tx;p 2 last;");
    ph_nodes(one.hub, see_node, seen);
    assert_string_equal(seen, "n1 draining 0;n2 up 2;");
    run(one.shell, "migrate c to n2 ; undrain n1 ; wait settled = true", NULL);
    end(&two);
    run(one.shell, "call c get", "5\n");
    end(&one);
}

/* As from `to=$N` with an empty variable. */
static void dispatch_to_an_empty_name_is_refused(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    const struct ph_dispatch_options to = {.members = PH_MEMBERS_NODES, .nodes = ""};
    assert_int_equal(ph_dispatch(one.hub, "news", NULL, &to, NULL, NULL), PH_EUSAGE);
    end(&one);
}

/* Zero is the default of each member of the options. */
static void dispatch_needs_no_names(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const struct ph_dispatch_options to = {.members = PH_MEMBERS_NODES};
    struct ph_op *op;
    run(one.shell, "hook add news exec=/bin/true", NULL);
    assert_int_equal(ph_dispatch(one.hub, "news", NULL, &to, &op, NULL), 0);
    assert_int_equal(ph_op_wait(op, 20000, NULL), 0);
    assert_string_equal(ph_op_result(op)->reply, "passed");
    ph_op_put(op);
    end(&one);
}

/* A refusal leaves the node as it was: it may listen and join later, with its children. */
static void node_listens_after_a_refusal(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL), two = embed("n2", &(struct ph_listen_options){0});
    const struct ph_listen_options open = {.listen = "tcp://0.0.0.0:*"}, keys = {.keys = "missing"};
    struct ph_error error = {0};
    run(one.shell, "start c module=counter ; send c inc 7", NULL);
    assert_int_equal(ph_node_listen(one.node, &open, &error), PH_EREFUSED);
    assert_non_null(strstr(error.text, "keygen"));
    assert_true(ph_node_listen(one.node, &keys, NULL) < 0);
    assert_null(ph_node_endpoint(one.node, PH_PORT_LINKS));
    assert_int_equal(ph_node_listen(one.node, NULL, NULL), 0);
    assert_int_equal(ph_node_listen(one.node, NULL, NULL), PH_EEXISTS);
    assert_int_equal(ph_node_join(one.node, ph_node_endpoint(two.node, PH_PORT_LINKS), NULL), 0);
    run(two.shell, "wait nodes = 2 ; wait count = 1 ; wait settled = true", NULL);
    run(two.shell, "call c get", "7\n");
    run(one.shell, "start later-[1..20] module=counter", NULL);
    end(&one);
    end(&two);
}

/* libzmq would abort the program. */
static void listen_without_threads_is_refused(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    struct ph_error error = {0};
    size_t usual = refuse_threads();
    int rc = ph_node_listen(one.node, NULL, &error);
    allow_threads(usual);
    assert_true(rc < 0);
    assert_non_null(strstr(error.text, "TasksMax="));
    assert_int_equal(ph_node_listen(one.node, NULL, NULL), 0);
    end(&one);
}

/* liburcu would abort the program, but only at the first node: so this test comes first. */
static void node_without_threads_is_refused(void **state)
{
    (void)state;
    struct ph_node *node;
    struct ph_error error = {0};
    size_t usual = refuse_threads();
    int rc = ph_node_create(NULL, &node, &error);
    allow_threads(usual);
    assert_true(rc < 0);
    assert_non_null(strstr(error.text, "TasksMax="));
}

/* The advice is not another port, and a later attempt works. */
static void metrics_without_threads_are_refused(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    struct ph_error error = {0};
    size_t usual = refuse_threads();
    int rc = ph_node_metrics(one.node, NULL, &error);
    allow_threads(usual);
    assert_true(rc < 0);
    assert_non_null(strstr(error.text, "TasksMax="));
    assert_int_equal(ph_node_metrics(one.node, NULL, NULL), 0);
    end(&one);
}

static bool see_instance(void *seen, const struct ph_instance_item *instance)
{
    SEE(seen, "%s %s%s%s;", instance->node, ph_state_name(instance->state),
        instance->active ? " active" : "", instance->replica ? " replica" : "");
    return true;
}

/* Also from the node of the replica, whose messages go to the primary. */
static void instances_list_the_primary_first(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    char seen[SEEN_BYTES] = "";
    run(one.shell,
        "wait nodes = 2 ; wait settled = true\n"
        "hub set redundancy=replica replica.model=active_passive\n"
        "start c module=counter ; migrate c to n1",
        NULL);
    run(two.shell, "wait child c node = n1 ; wait settled = true ; call c inc 3", NULL);
    ph_instances(two.hub, "c", see_instance, seen);
    ph_instances(two.hub, "nobody", see_instance, seen);
    assert_string_equal(seen, "n1 running active;n2 running replica;");
    run(one.shell, "call c get", "3\n");
    end(&two);
    end(&one);
}

static double no_load(const struct ph_load *history, size_t count, double decay)
{
    (void)history, (void)count, (void)decay;
    return 0;
}

static size_t choose_n3(const char *id, const struct ph_candidate *nodes, size_t count)
{
    (void)id;
    while (--count && strcmp(nodes[count].name, "n3") != 0)
        continue;
    return count;
}

static uint32_t three_of_r(const char *id, uint32_t factor)
{
    return strcmp(id, "r") == 0 ? 3 : factor;
}

static uint64_t all_nodes(const struct ph_quorum_options *options, uint64_t nodes)
{
    (void)options;
    return nodes;
}

static uint64_t never_counts(const struct ph_quorum_options *options, bool left)
{
    (void)options, (void)left;
    return 0;
}

static atomic_bool relayed;

static uint32_t in_a_chain(uint32_t place, uint32_t recipients)
{
    (void)recipients;
    atomic_store(&relayed, true);
    return place - 1;
}

/* Each table of ph_node_config takes the place of the built-in one. */
static void own_strategies_decide(void **state)
{
    (void)state;
    const struct ph_strategies own = {
        .balancer = &(struct ph_balancer){.score = no_load, .choose = choose_n3},
        .redundancy = &(struct ph_redundancy){.copies = three_of_r},
        .quorum = &(struct ph_quorum_rule){.needed = all_nodes, .counts_ms = never_counts},
        .relay = &(struct ph_relay){.parent = in_a_chain},
    };
    struct embedded one = embed_with("n1", &(struct ph_listen_options){0}, &own);
    const struct ph_listen_options joins = {.join = ph_node_endpoint(one.node, PH_PORT_LINKS)};
    struct embedded two = embed_with("n2", &joins, &own), three = embed_with("n3", &joins, &own);
    char seen[SEEN_BYTES] = "";
    run(one.shell,
        "wait nodes = 3 ; wait settled = true\n"
        "hub set distribution=balancer redundancy=replica replica.model=active_passive"
        " replica.factor=1 sync=gossip gossip.recipients=1 partition=dynamic"
        " dynamic.percent=10\n"
        "wait settled = true ; start r c-[1..20] module=counter ; wait settled = true\n"
        "wait count(where node = n3) = 21",
        NULL);
    run(one.shell, "quorum", "false\t3\t3\t3\tdynamic\n");
    ph_instances(one.hub, "c-1", see_instance, seen);
    assert_string_equal(seen, "n3 running active;");
    ph_instances(one.hub, "r", see_instance, seen);
    assert_non_null(strstr(seen, "n1 running replica;"));
    assert_non_null(strstr(seen, "n2 running replica;"));
    assert_true(atomic_load(&relayed));
    end(&three);
    end(&two);
    end(&one);
}

/* A child that has lost its place with the node's quorum says why it does not start. */
static void fenced_node_says_why_nothing_starts(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    struct ph_child_item *child;
    run(one.shell,
        "wait nodes = 2 ; wait settled = true ; hub set partition=static static.size=2\n"
        "start c module=echo ; migrate c to n1 ; wait settled = true",
        NULL);
    end(&two);
    run(one.shell, "wait partitioned = true ; wait child c state = starting", NULL);
    assert_int_equal(ph_find(one.hub, "c", &child), 0);
    assert_string_equal(child->reason, "this node is partitioned, and runs nothing: see `quorum`");
    ph_child_item_destroy(child);
    end(&one);
}

/* `child ID` says on each node that an aborted move holds the child, until the move is retried. */
static void child_tells_of_its_aborted_move(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    run(one.shell, "start c-1 module=echo ; migrate c-1 to n1 ; migrations pause", NULL);
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    run(one.shell, "wait nodes = 2 ; wait settled = true ; unpin c-1 ; wait migrating = 1", NULL);
    prints(one.shell, "json", "child c-1", "gives it to n2, where it is not yet; moves are paused");
    run(one.shell, "migrations abort c-1 ; migrations resume", NULL);
    const char *held = "gives it to n2, where it is not yet: its move was aborted, and waits for "
                       "`migrations retry ID`\"";
    prints(one.shell, "json", "child c-1", held);
    prints(two.shell, "json", "wait count(node:n1) = 1 ; child c-1", held);
    run(one.shell, "migrations retry c-1 ; wait count(node:n2) = 1 ; wait settled = true", NULL);
    prints(one.shell, "json", "child c-1", "\"why\":\"the distribution gives it to n2\"");
    end(&two);
    end(&one);
}

/* A module that answers calls with all casts that its instance has got, and ends when it may. */
static sem_t is_ending, may_end;
static char told[SEEN_BYTES];

static int begin_listening(struct ph_context *context, const char *args, void **state)
{
    (void)context, (void)args, (void)state;
    *told = '\0';
    return 0;
}

static int listen_and_tell(struct ph_context *context, void *state, const struct ph_message *got)
{
    (void)state;
    if (got->type == PH_MESSAGE_CALL)
        ph_reply(context, told, strlen(told));
    else
        SEE(told, "%s", got->data);
    return 0;
}

static void end_slowly(struct ph_context *context, void *state)
{
    (void)context, (void)state;
    sem_post(&is_ending);
    sem_wait(&may_end);
}

static const struct ph_module listener = {.abi = PH_MODULE_ABI,
                                          .size = sizeof listener,
                                          .name = "listener",
                                          .init = begin_listening,
                                          .handle = listen_and_tell,
                                          .terminate = end_slowly};

/* On its own node, with and without links. A child that does not start again takes none. */
static void messages_outlast_a_restart(void **state)
{
    (void)state;
    for (unsigned linked = 0; linked < 2; linked++) {
        struct embedded one = embed("n1", linked ? &(struct ph_listen_options){0} : NULL);
        sem_init(&is_ending, 0, 0);
        sem_init(&may_end, 0, 0);
        assert_int_equal(ph_module_add(one.node, &listener, NULL), 0);
        run(one.shell, "start x module=listener shutdown=1m ; restart x wait=no", NULL);
        sem_wait(&is_ending);
        run(one.shell, "send x a ; send x b", NULL);
        sem_post(&may_end);
        run(one.shell, "call x get", "ab\n");
        run(one.shell, "stop x wait=no", NULL);
        sem_wait(&is_ending);
        int rc = ph_send(one.hub, "x", "c", 1);
        sem_post(&may_end);
        assert_int_equal(rc, PH_ESTOPPING);
        end(&one);
        sem_destroy(&is_ending);
        sem_destroy(&may_end);
    }
}

/* The program answers with its pid, and goes on after its stop signal. */
static void program_that_ends_gets_no_messages(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    struct ph_op *call;
    char pid[32];
    run(one.shell,
        "start p socket=yes shutdown=1m -- bash -c 'trap \"\" TERM; "
        "while read -r _ <&$PROCHUB_SOCKET; do echo ok $$ >&$PROCHUB_SOCKET; done; sleep 99'\n"
        "restart p wait=no ; wait child p state = stopping ; signal p STOP",
        NULL);
    /* The signal comes after the order to stop, so its effect shows that this was obeyed. */
    assert_true(eventually(is_stopped, &(int){(int)pid_of(one.hub, "p")}, SOON_MS));
    run(one.shell, "signal p CONT", NULL);
    assert_int_equal(ph_call(one.hub, "p", "who", 3, &call), 0);
    assert_int_equal(ph_op_wait(call, 200, NULL), PH_ETIMEOUT);
    run(one.shell, "signal p KILL", NULL);
    assert_int_equal(ph_op_wait(call, SOON_MS, NULL), 0);
    run(one.shell, "wait child p state = running", NULL);
    snprintf(pid, sizeof pid, "%llu", pid_of(one.hub, "p"));
    assert_int_equal(ph_op_result(call)->code, 0);
    assert_string_equal(ph_op_result(call)->reply, pid);
    ph_op_put(call);
    run(one.shell, "stop p wait=no ; wait child p state = stopping ; signal p KILL", NULL);
    end(&one);
}

/* It still knows of the children of the other node. */
static void ended_hub_refuses_requests(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    struct ph_ids ids = ids_of("c");
    struct ph_op *op;
    run(one.shell, "wait nodes = 2 ; wait settled = true ; start c module=counter on=n2", NULL);
    assert_int_equal(ph_signal(one.hub, &ids, 9999, NULL), PH_EUSAGE);
    assert_int_equal(ph_hook_remove(one.hub, NULL, NULL), PH_EUSAGE);
    assert_int_equal(ph_hub_stop(one.hub, &op, NULL), 0);
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    ph_op_put(op);
    assert_int_equal(ph_send(one.hub, "c", "inc", 3), PH_ESTOPPING);
    assert_int_equal(ph_stop(one.hub, &ids, &op), 0);
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    assert_int_equal(ph_op_result(op)->code, PH_ESTOPPING);
    ph_op_put(op);
    run(two.shell, "call c get", "0\n");
    end(&one);
    end(&two);
}

/* A frame wakes its hub. If it waited for the hub's next heartbeat, these would take minutes. */
static void calls_wait_for_no_heartbeat(void **state)
{
    (void)state;
    struct embedded one = embed("n1", &(struct ph_listen_options){0});
    const char *endpoint = ph_node_endpoint(one.node, PH_PORT_LINKS);
    struct embedded two = embed("n2", &(struct ph_listen_options){.join = endpoint});
    run(one.shell, "wait nodes = 2 ; wait settled = true ; drain n1 ; start c module=counter",
        NULL);
    uint64_t deadline_ms = eventually_now_ms() + SOON_MS;
    for (unsigned i = 0; i < 1000; i++) {
        run(one.shell, "call c get", "0\n");
        assert_true(eventually_now_ms() < deadline_ms);
    }
    end(&one);
    end(&two);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(node_without_threads_is_refused),
        cmocka_unit_test(lists_cover_the_whole_hub),
        cmocka_unit_test(dispatch_needs_no_names),
        cmocka_unit_test(dispatch_to_an_empty_name_is_refused),
        cmocka_unit_test(node_listens_after_a_refusal),
        cmocka_unit_test(listen_without_threads_is_refused),
        cmocka_unit_test(metrics_without_threads_are_refused),
        cmocka_unit_test(instances_list_the_primary_first),
        cmocka_unit_test(own_strategies_decide),
        cmocka_unit_test(fenced_node_says_why_nothing_starts),
        cmocka_unit_test(child_tells_of_its_aborted_move),
        cmocka_unit_test(messages_outlast_a_restart),
        cmocka_unit_test(program_that_ends_gets_no_messages),
        cmocka_unit_test(ended_hub_refuses_requests),
        cmocka_unit_test(calls_wait_for_no_heartbeat),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
