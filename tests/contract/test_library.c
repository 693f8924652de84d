/* The shared library with one node, as an embedder uses it. */
#include <dirent.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/contract/library.h"

static void finish(struct ph_op *op, const char *reply)
{
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    assert_int_equal(ph_op_result(op)->code, 0);
    assert_string_equal(ph_op_result(op)->reply, reply);
    ph_op_put(op);
}

/* NULL stands for the defaults, or is refused where something has to be said. */
static void null_options_are_fine(void **state)
{
    (void)state;
    struct embedded one = {0};
    struct ph_op *op;
    assert_int_equal(ph_node_create(NULL, &one.node, NULL), 0);
    assert_int_equal(ph_hub_create(one.node, "h", NULL, 0, &one.hub, NULL), 0);
    assert_int_equal(ph_lock(one.hub, NULL, &op), 0);
    finish(op, "lock-1");
    assert_int_equal(ph_dispatch(one.hub, "news", NULL, NULL, &op, NULL), 0);
    finish(op, "held");
    finish(ph_hub_ping(one.hub), "");
    assert_int_equal(ph_hook_add(one.hub, NULL, NULL, NULL), PH_EUSAGE);
    assert_int_equal(ph_wait_change(one.hub, UINT64_MAX, 1, NULL), PH_ETIMEOUT);
    assert_null(ph_node_endpoint(one.node, PH_PORT_METRICS));
    assert_int_equal(ph_node_metrics(one.node, NULL, NULL), 0);
    assert_memory_equal(ph_node_endpoint(one.node, PH_PORT_METRICS), "http://127.0.0.1:", 17);
    assert_int_equal(ph_node_metrics(one.node, NULL, NULL), PH_EEXISTS);
    assert_int_equal(ph_node_join(one.node, "tcp://127.0.0.1:1", NULL), PH_EREFUSED);
    assert_int_equal(ph_node_refresh(one.node, NULL), 0);
    assert_int_equal(ph_shell_open(one.hub, &one.shell), 0);
    assert_int_equal(ph_shell_run(one.shell, "start e module=echo ; config", NULL, NULL), 0);
    assert_int_equal(ph_call(one.hub, "e", "x", 1, NULL), 0);
    end(&one);
}

static bool see_outcome(void *seen, const struct ph_op_outcome *outcome)
{
    SEE(seen, "%s %d %d %s;", outcome->id, outcome->changed, outcome->code, outcome->text);
    return true;
}

static bool count_unknown(void *count, const struct ph_op_outcome *outcome)
{
    *(int *)count += outcome->code == PH_ENOTFOUND && *outcome->text;
    return true;
}

/* Every child of a request has a result, also beyond the failures that an op lists. */
static void each_child_has_its_result(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    struct ph_spec *spec = ph_spec_create();
    struct ph_ids ids = {0};
    struct ph_op *op;
    char seen[SEEN_BYTES] = "";
    int unknown = 0;
    run(one.shell, "start c-1 module=counter ; start c-2 module=echo", NULL);
    assert_int_equal(ph_spec_set(spec, "module", "counter", NULL), 0);
    assert_int_equal(ph_ids_add_range(&ids, "c-[1..3]", NULL), 0);
    assert_int_equal(ph_start(one.hub, &ids, spec, NULL, &op, NULL), 0);
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    ph_op_each(op, see_outcome, seen);
    assert_non_null(strstr(seen, "c-1 0 0 ;c-2 0 -4099 "));
    assert_non_null(strstr(seen, ph_op_result(op)->failures[0].text));
    assert_non_null(strstr(seen, ";c-3 1 0 ;"));
    ph_op_put(op);
    assert_int_equal(ph_ids_add_range(&ids, "c-[1..20003]", NULL), 0);
    assert_int_equal(ph_stop(one.hub, &ids, &op), 0);
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    ph_op_each(op, count_unknown, &unknown);
    assert_int_equal(unknown, 20000);
    ph_op_put(op);
    ph_spec_put(spec);
    end(&one);
}

/* A query selects and sorts like the command, and can do nothing else. */
static void query_is_that_of_the_command(void **state)
{
    (void)state;
    static const char *const wrong[] = {"a ; stop all", "a\nstop all", "$PATH", "'a", "sort=size"};
    struct embedded one = embed("n1", NULL);
    run(one.shell, "start a b module=kv tags=x meta.k='v w' ; start c d module=kv ; stop d", NULL);
    expect_children(one.hub, "tag:x sort=-id limit=1", "b running on n1 #x k=v w;");
    expect_children(one.hub, "where state = stopped", "d stopped on n1;");
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct ph_error error = {0};
        assert_int_equal(ph_children(one.hub, wrong[i], see_child, NULL, &error), PH_EUSAGE);
        assert_non_null(strstr(error.text, "query"));
    }
    assert_int_equal(ph_count(one.hub), 3);
    run(one.shell, "start job wait=exit -- echo once", NULL);
    expect_logs(one.hub, "job", "job 1 once;");
    assert_int_equal(ph_logs(one.hub, "nobody", see_line, NULL, NULL), PH_ENOTFOUND);
    end(&one);
}

static bool is_readable(struct ph_watch *watch, int timeout_ms)
{
    struct pollfd ready = {.fd = ph_watch_fd(watch), .events = POLLIN};
    return poll(&ready, 1, timeout_ms) == 1;
}

static bool see_event(void *seen, const struct ph_record *event)
{
    SEE(seen, "%s%s;", event->type, event->cause == event->seq - 1 ? " because of that" : "");
    return true;
}

/* The descriptor is readable for events and for ops, which change no status, and else not. */
static void watch_wakes_a_poll_loop(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    struct ph_watch *watch;
    struct ph_op *op;
    char seen[SEEN_BYTES] = "";
    uint64_t seq = 0;
    assert_int_equal(ph_watch_create(one.hub, &watch), 0);
    assert_true(is_readable(watch, 0));
    ph_watch_clear(watch);
    assert_false(is_readable(watch, 0));
    assert_int_equal(ph_lock(one.hub, NULL, NULL), 0);
    assert_true(is_readable(watch, SOON_MS));
    assert_int_equal(ph_events(one.hub, &seq, see_event, seen), 0);
    assert_non_null(strstr(seen, "gate_level because of that;"));
    run(one.shell, "start e module=echo", NULL);
    for (int i = 0; i < 2000; i++) {
        assert_int_equal(ph_call(one.hub, "e", "x", 1, &op), 0);
        ph_watch_op(watch, op);
        do {
            assert_true(is_readable(watch, SOON_MS));
            ph_watch_clear(watch);
        } while (!ph_op_is_done(op));
        finish(op, "x");
    }
    ph_watch_destroy(watch);
    end(&one);
}

static bool count_event(void *count, const struct ph_record *event)
{
    *(uint64_t *)count += strcmp(event->type, "news") == 0;
    return true;
}

/* Each event is either delivered or counted as missed. */
static void slow_reader_learns_what_it_missed(void **state)
{
    (void)state;
    enum { EVENTS = 20000 };
    struct embedded one = embed("n1", NULL);
    char payload[4000] = "";
    uint64_t seq = 0, count = 0;
    memset(payload, 'x', sizeof payload - 1);
    run(one.shell, "dispatch first", NULL);
    ph_events(one.hub, &seq, count_event, &count);
    for (int i = 0; i < EVENTS; i++)
        assert_int_equal(ph_dispatch(one.hub, "news", payload, NULL, NULL, NULL), 0);
    finish(ph_hub_ping(one.hub), "");
    uint64_t missed = ph_events(one.hub, &seq, count_event, &count);
    assert_in_range(missed, 1, EVENTS - 1);
    assert_int_equal(missed + count, EVENTS);
    uint64_t last = seq;
    seq = count = 0; /* as after a call that found the history empty */
    missed = ph_events(one.hub, &seq, count_event, &count);
    assert_int_equal(missed + count, last);
    end(&one);
}

static bool cancel(void *shell, const char *bytes, size_t length)
{
    (void)bytes, (void)length;
    ph_shell_cancel(shell);
    return true;
}

static bool refuse(void *arg, const char *bytes, size_t length)
{
    (void)arg, (void)bytes, (void)length;
    return false;
}

static void try_shell(struct ph_shell *shell)
{
    const struct ph_shell_options cancels = {.output = cancel, .arg = shell};
    const struct ph_shell_options plain = {.form = "tsv"}, refuses = {.output = refuse};
    struct ph_error error = {0};
    run(shell, "let who e ; start $who module=echo ; exit", NULL);
    assert_int_equal(ph_shell_run(shell, "count\nchild nobody", &plain, &error), PH_ENOTFOUND);
    assert_memory_equal(error.text, "script:2:7: not-found:", 22);
    assert_int_equal(ph_shell_run(shell, "shutdown", NULL, NULL), PH_EREFUSED);
    assert_int_equal(ph_shell_run(shell, "reload", NULL, NULL), PH_EREFUSED);
    assert_int_equal(ph_shell_run(shell, "echo go ; sleep 1h", &cancels, NULL), PH_ECANCELED);
    assert_int_equal(ph_shell_run(shell, "events follow", &refuses, NULL), PH_ECANCELED);
    assert_int_equal(ph_shell_run(shell, "wait count = 9 timeout=100ms", NULL, NULL), PH_ETIMEOUT);
    run(shell, "call $who hello", "hello\n");
}

/* A cancellation ends one script, whether it comes before it or during its last statement. */
static void try_cancellations(struct ph_shell *shell)
{
    const struct ph_shell_options cancels = {.output = cancel, .arg = shell};
    static const char *const scripts[] = {"count", "echo last", "echo last ; exit"};
    for (size_t i = 0; i < sizeof scripts / sizeof *scripts; i++) {
        assert_int_equal(ph_shell_run(shell, scripts[i], &cancels, NULL), PH_ECANCELED);
        assert_int_equal(ph_shell_run(shell, "wait count = 9 timeout=10ms", NULL, NULL),
                         PH_ETIMEOUT);
    }
    ph_shell_cancel(shell);
    assert_int_equal(ph_shell_run(shell, "sleep 1h", NULL, NULL), PH_ECANCELED);
    assert_int_equal(ph_shell_run(shell, "wait count = 9 timeout=10ms", NULL, NULL), PH_ETIMEOUT);
}

/* A shell outlives `exit`, errors and cancellations, here and over a control socket. */
static void shell_runs_script_after_script(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    const struct ph_control_options options = {.endpoint = "ipc://./control.sock"};
    struct ph_shell *far;
    try_shell(one.shell);
    try_cancellations(one.shell);
    assert_int_equal(ph_node_control(one.node, &options, NULL), 0);
    assert_int_equal(ph_shell_connect(ph_node_endpoint(one.node, PH_PORT_CONTROL), &far, NULL), 0);
    try_shell(far);
    try_cancellations(far);
    end(&one);
    assert_int_equal(ph_shell_run(far, "count", NULL, NULL), PH_ECONNECTION); /* and no SIGPIPE */
    ph_shell_close(far);
}

static unsigned long long signal_set(const char *thread, const char *name)
{
    char line[512];
    snprintf(line, sizeof line, "/proc/%s/status", thread);
    FILE *file = fopen(line, "re");
    unsigned long long set = ~0ull; /* of a thread that has ended */
    while (file && fgets(line, sizeof line, file))
        if (strncmp(line, name, strlen(name)) == 0)
            set = strtoull(line + strlen(name), NULL, 16);
    if (file)
        fclose(file);
    return set & 0x7fffffff; /* the C library has signals of its own above these */
}

/* The library takes no signal, and a fork of the embedder does not disturb the node. */
static void process_stays_the_embedders(void **state)
{
    (void)state;
    unsigned long long caught = signal_set("self", "SigCgt:"),
                       ignored = signal_set("self", "SigIgn:");
    struct embedded one = embed("n1", NULL);
    assert_int_equal(ph_node_metrics(one.node, NULL, NULL), 0);
    run(one.shell, "start p stdin=open -- cat", NULL);
    assert_int_equal(signal_set("self", "SigCgt:"), caught);
    assert_int_equal(signal_set("self", "SigIgn:"), ignored);
    DIR *threads = opendir("/proc/self/task");
    for (struct dirent *thread; (thread = readdir(threads));)
        if (*thread->d_name != '.' && strtol(thread->d_name, NULL, 10) != getpid())
            assert_true(signal_set(thread->d_name, "SigBlk:") >> (SIGTERM - 1) & 1);
    closedir(threads);
    pid_t pid = fork();
    if (pid == 0)
        _exit(execlp("true", "true", NULL));
    assert_int_equal(waitpid(-1, NULL, 0), pid);
    run(one.shell, "assert child p restarts = 0 ; restart p", NULL);
    end(&one);
}

static int hide_path(void **state)
{
    const char *path = getenv("PATH");
    *state = path ? strdup(path) : NULL;
    return setenv("PATH", "/no/such/directory", 1);
}

static int restore_path(void **state)
{
    int rc = *state ? setenv("PATH", *state, 1) : unsetenv("PATH");
    free(*state);
    return rc;
}

/* In a build tree prochub-keeper is beside the library, and neither beside this program nor where
 * an installation has it. PATH is hidden, so that an installed one cannot step in. */
static void keeper_is_found_beside_the_library(void **state)
{
    (void)state;
    struct embedded one = {0};
    assert_int_equal(ph_node_create(NULL, &one.node, NULL), 0);
    assert_int_equal(ph_hub_create(one.node, "h", NULL, 0, &one.hub, NULL), 0);
    assert_int_equal(ph_shell_open(one.hub, &one.shell), 0);
    run(one.shell, "start p stdin=open -- /bin/cat ; assert child p state = running", NULL);
    end(&one);
}

/* A number that its enum does not have is refused, and the caller keeps its ids. */
static void unknown_enum_values_are_refused(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    struct ph_spec *spec = ph_spec_create();
    struct ph_ids ids = {0};
    assert_int_equal(ph_spec_set(spec, "module", "counter", NULL), 0);
    assert_int_equal(ph_ids_add(&ids, "c", 1), 0);
    for (int far = 0; far < 2; far++) {
        const struct ph_start_options start = {.if_exists = far ? ~0u : PH_IF_EXISTS_KEEP + 1};
        const struct ph_dispatch_options to = {.members = far ? ~0u : PH_MEMBERS_NODES + 1};
        assert_int_equal(ph_migrate(one.hub, &ids, "n1", far ? ~0u : PH_MOVE_MODES, NULL, NULL),
                         PH_EUSAGE);
        assert_int_equal(ph_start(one.hub, &ids, spec, &start, NULL, NULL), PH_EUSAGE);
        assert_int_equal(ph_start_each(one.hub, &ids, &spec, &start, NULL, NULL), PH_EUSAGE);
        assert_int_equal(ph_moves(one.hub, far ? ~0u : PH_MOVES_CANCEL + 1, NULL), PH_EUSAGE);
        assert_int_equal(ph_dispatch(one.hub, "news", NULL, &to, NULL, NULL), PH_EUSAGE);
        assert_string_equal(ph_state_name(far ? ~0u : PH_STATES + 2), "unknown");
    }
    assert_int_equal(ids.count, 1);
    ph_ids_fini(&ids);
    ph_spec_put(spec);
    end(&one);
}

struct latecomer {
    struct ph_node *node;
    int rc;
};

static int create_late(void *arg, const struct ph_hook_call *call)
{
    struct latecomer *late = arg;
    struct ph_hub *hub = NULL;
    (void)call;
    late->rc = ph_hub_create(late->node, "late", NULL, 0, &hub, NULL);
    ph_hub_put(hub);
    return 0;
}

/* Nobody would stop it. After the stop the node takes hubs again. */
static void no_hub_is_created_amid_a_stop(void **state)
{
    (void)state;
    struct embedded one = embed("n1", NULL);
    struct latecomer late = {.node = one.node};
    const struct ph_hook_options hook = {
        .hook = "coordinator_shutdown", .function = create_late, .arg = &late};
    assert_int_equal(ph_hook_add(one.hub, &hook, NULL, NULL), 0);
    finish(ph_hub_ping(one.hub), "");
    ph_shell_close(one.shell);
    ph_hub_put(one.hub);
    assert_true(ph_node_stop(one.node));
    assert_int_equal(late.rc, PH_ESTOPPING);
    create_late(&late, NULL);
    assert_int_equal(late.rc, 0);
    ph_node_destroy(one.node);
}

struct stoppers {
    struct ph_node *node;
    pthread_barrier_t ready;
};

static void *stop_node(void *arg)
{
    struct stoppers *stoppers = arg;
    pthread_barrier_wait(&stoppers->ready);
    return ph_node_stop(stoppers->node) ? arg : NULL;
}

/* As when a signal and the main loop both end an application. */
static void two_threads_may_stop_a_node(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 20; round++) {
        struct stoppers stoppers;
        pthread_t other;
        void *result;
        assert_int_equal(ph_node_create(NULL, &stoppers.node, NULL), 0);
        assert_int_equal(ph_node_metrics(stoppers.node, NULL, NULL), 0);
        assert_int_equal(pthread_barrier_init(&stoppers.ready, NULL, 2), 0);
        assert_int_equal(pthread_create(&other, NULL, stop_node, &stoppers), 0);
        assert_non_null(stop_node(&stoppers));
        assert_int_equal(pthread_join(other, &result), 0);
        assert_non_null(result);
        pthread_barrier_destroy(&stoppers.ready);
        ph_node_destroy(stoppers.node);
    }
}

static void *look_up(void *hub)
{
    struct ph_child_info info;
    return ph_lookup(hub, "e", &info) == 0 ? hub : NULL;
}

static void *look_up_and_leave(void *hub)
{
    void *found = look_up(hub);
    ph_thread_leave();
    return found;
}

static void *come_back(void *hub)
{
    return look_up_and_leave(hub) ? look_up(hub) : NULL;
}

/* The library keeps no pointer into a thread that has ended, with or without ph_thread_leave. The
 * thread's own variables lie in its stack, which is unreadable afterwards. */
static void thread_may_just_end(void **state)
{
    (void)state;
    enum { STACK_BYTES = 4 << 20 };
    void *(*const bodies[])(void *) = {look_up, look_up_and_leave, come_back};
    for (size_t i = 0; i < sizeof bodies / sizeof *bodies; i++) {
        struct embedded one = embed("n1", NULL);
        pthread_attr_t attributes;
        pthread_t thread;
        void *found, *stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
                                   MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
        assert_ptr_not_equal(stack, MAP_FAILED);
        run(one.shell, "start e module=echo", NULL);
        pthread_attr_init(&attributes);
        assert_int_equal(pthread_attr_setstack(&attributes, stack, STACK_BYTES), 0);
        assert_int_equal(pthread_create(&thread, &attributes, bodies[i], one.hub), 0);
        assert_int_equal(pthread_join(thread, &found), 0);
        pthread_attr_destroy(&attributes);
        assert_non_null(found);
        assert_int_equal(mprotect(stack, STACK_BYTES, PROT_NONE), 0);
        end(&one); /* waits for a grace period, which looks at every reader */
        munmap(stack, STACK_BYTES);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(process_stays_the_embedders),
        cmocka_unit_test(null_options_are_fine),
        cmocka_unit_test(unknown_enum_values_are_refused),
        cmocka_unit_test(each_child_has_its_result),
        cmocka_unit_test(query_is_that_of_the_command),
        cmocka_unit_test(watch_wakes_a_poll_loop),
        cmocka_unit_test(slow_reader_learns_what_it_missed),
        cmocka_unit_test(shell_runs_script_after_script),
        cmocka_unit_test(no_hub_is_created_amid_a_stop),
        cmocka_unit_test(two_threads_may_stop_a_node),
        cmocka_unit_test(thread_may_just_end),
        cmocka_unit_test_setup_teardown(keeper_is_found_beside_the_library, hide_path,
                                        restore_path),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
