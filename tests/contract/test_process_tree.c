#include "engine/child/keeper/keeper_client.h"
#include "engine/child/process/monitor.h"

#include <sys/wait.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/process/preparation.h"
#include "tests/lib/eventually.h"
#include "tests/lib/place.h"
#include "tests/lib/victim.h"

enum { MANY = 300 };

/* ---- Trees ----------------------------------------------------------------------------------- */

/* A daemon that has left its parent, session and environment is killed with its process tree. */
static void a_daemonised_descendant_dies_with_its_tree(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    int pids[3];
    place_init(&place, *state);
    LAUNCH(&place, "--", fixture->self, "daemon", fixture->file);
    fixture_await_pids(fixture, pids, 2);
    assert_false(pid_is_gone(&pids[0]) || pid_is_gone(&pids[1]));
    place_order(&place, PH_ORDER_KILL);
    struct place now = place_await_down(&place);
    assert_true(pid_is_gone(&pids[0]) && pid_is_gone(&pids[1])); /* before the end was reported */
    assert_string_equal(now.exit.text, "1 leftover process killed");
    unlink(fixture->file);
    LAUNCH(&place, "--", fixture->self, "forker", fixture->file);
    now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_CODE);
    size_t count = fixture_read_pids(fixture, pids, 3);
    assert_true(count >= 1);
    for (size_t i = 0; i < count; i++)
        assert_true(pid_is_gone(&pids[i]));
    ph_process_destroy_any(place.process);
}

/* The end of one process tree does not affect the daemon of another. */
static void trees_are_told_apart(void **state)
{
    struct fixture *fixture = *state;
    struct place one, other;
    int pids[2];
    place_init(&one, *state);
    place_init(&other, *state);
    LAUNCH(&one, "--", fixture->self, "daemon", fixture->file);
    fixture_await_pids(fixture, pids, 2);
    for (int i = 0; i < 10; i++) {
        LAUNCH(&other, "--", "sh", "-c", "setsid sleep 1000 & sleep 1000 & exit 0");
        place_await_down(&other);
    }
    assert_false(pid_is_gone(&pids[0]) || pid_is_gone(&pids[1]));
    place_end(&one);
    assert_true(pid_is_gone(&pids[0]) && pid_is_gone(&pids[1]));
    ph_process_destroy_any(other.process);
}

/* If the keeper is killed, all instances are reported as down and no process remains. The next
 * start has a new keeper. Other children of this program are not affected. */
static void the_keepers_death_leaves_nothing(void **state)
{
    struct fixture *fixture = *state;
    struct ph_monitor_stats stats;
    struct place daemon, plain;
    int pids[2];
    pid_t own = fork();
    if (own == 0)
        victim_wait();
    place_init(&daemon, *state);
    place_init(&plain, *state);
    LAUNCH(&daemon, "--", fixture->self, "daemon", fixture->file);
    LAUNCH(&plain, "--", "sleep", "1000");
    place_await_up(&plain);
    fixture_await_pids(fixture, pids, 2);
    kill(keeper_pid(), SIGKILL);
    struct place now = place_await_down(&plain);
    assert_int_equal(now.exit.how, PH_EXIT_FAILED);
    assert_string_equal(now.exit.text, "prochub-keeper died");
    place_await_down(&daemon);
    assert_true(pid_is_gone(&pids[0]) && pid_is_gone(&pids[1]));
    LAUNCH(&plain, "--", "true");
    assert_int_equal(place_await_down(&plain).exit.how, PH_EXIT_CODE);
    ph_monitor_stats_any(fixture->monitor, &stats);
    assert_int_equal(stats.keeper_starts, 2);
    assert_int_equal(stats.alive, 0);
    assert_int_equal(waitpid(own, NULL, WNOHANG), 0);
    kill(own, SIGKILL);
    assert_int_equal(waitpid(own, NULL, 0), own);
    ph_process_destroy_any(daemon.process);
    ph_process_destroy_any(plain.process);
}

/* Runs this executable as a node with two processes, whose pids go into `file`. */
static void be_a_node(char *self, char *file)
{
    struct ph_error error = {0};
    struct fixture own = {0};
    struct place daemon, plain;
    char key[128];
    snprintf(key, sizeof key, "env.FILE=%s", file);
    if (ph_monitor_create(PH_KEEPER_PATH, false, &own.monitor, &error) != 0)
        _exit(1);
    place_init(&daemon, &own);
    place_init(&plain, &own);
    LAUNCH(&daemon, "--", self, "daemon", file);
    LAUNCH(&plain, key, "--", "sh", "-c", "echo $$ >>$FILE; exec sleep 1000");
    victim_wait();
}

/* If the node is killed, the keeper kills all process trees and exits. */
static void the_nodes_death_leaves_nothing(void **state)
{
    struct fixture *fixture = *state;
    int pids[3];
    pid_t node = fork();
    if (node == 0) {
        execl(fixture->self, fixture->self, "node", fixture->file, (char *)NULL);
        _exit(1);
    }
    fixture_await_pids(fixture, pids, 3);
    kill(node, SIGKILL);
    assert_int_equal(waitpid(node, NULL, 0), node);
    for (size_t i = 0; i < PH_COUNT_OF(pids); i++)
        assert_true(eventually(pid_is_gone, &pids[i], SOON_MS));
    int keeper = keeper_pid(); /* it may be a child of this process now, which is a subreaper */
    if (keeper)
        assert_true(eventually(pid_is_gone, &keeper, SOON_MS));
    while (waitpid(-1, NULL, WNOHANG) > 0) {
    }
}

/* ---- Many ------------------------------------------------------------------------------------ */

/* 200 starts and exits leak no descriptor. */
static void restarts_leak_no_descriptors(void **state)
{
    struct place place;
    size_t fds = 0;
    place_init(&place, *state);
    for (int i = 0; i < 201; i++) {
        LAUNCH(&place, "watchdog=60s", "stderr=split", "--", "true");
        place_await_down(&place);
        if (i == 0)
            fds = count_fds();
    }
    assert_int_equal(count_fds(), fds);
    ph_process_destroy_any(place.process);
}

/* If many processes are killed at once, each is reported as down once, and can start again. */
static void many_killed_at_once_come_down_once_each(void **state)
{
    struct fixture *fixture = *state;
    struct place *places = ph_alloc(MANY * sizeof *places);
    for (int i = 0; i < MANY; i++) {
        place_init(&places[i], fixture);
        LAUNCH(&places[i], "--", "sleep", "1000");
    }
    for (int i = 0; i < MANY; i++)
        place_await_up(&places[i]);
    for (int i = 0; i < MANY; i++)
        kill(place_pid(&places[i]), SIGKILL);
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(place_await_down(&places[i]).exit.value, SIGKILL);
        LAUNCH(&places[i], "--", "sleep", "1000");
    }
    for (int i = 0; i < MANY; i++)
        place_await_up(&places[i]);
    for (int i = 0; i < MANY; i++)
        place_order(&places[i], PH_ORDER_KILL);
    for (int i = 0; i < MANY; i++) {
        assert_int_equal(place_await_down(&places[i]).downs, 2);
        ph_process_destroy_any(places[i].process);
    }
    ph_free(places);
}

static void write_script(const struct fixture *fixture, const char *text)
{
    int fd = open(fixture->file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0700);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
}

/* A program that cannot be opened, as on a mount that does not answer, blocks no other one. Here a
 * lease on the file (fcntl) blocks it. */
static void a_hanging_program_holds_up_no_other(void **state)
{
    struct fixture *fixture = *state;
    struct place hanging, killed, other;
    write_script(fixture, "#!/bin/sh\nexit 6\n");
    signal(SIGIO, SIG_IGN); /* sent to this process when another one waits for the lease */
    int file = open(fixture->file, O_RDONLY | O_CLOEXEC);
    assert_int_equal(fcntl(file, F_SETLEASE, F_WRLCK), 0);
    place_init(&hanging, fixture);
    place_init(&killed, fixture);
    place_init(&other, fixture);
    LAUNCH(&hanging, "--", fixture->file);
    LAUNCH(&killed, "--", fixture->file);
    LAUNCH(&other, "--", "sleep", "1000");
    place_await_up(&other);
    place_order(&other, PH_ORDER_STOP);
    assert_int_equal(place_await_down(&other).exit.value, SIGTERM);
    place_order(&killed, PH_ORDER_KILL);
    assert_int_equal(place_await_down(&killed).exit.value, SIGKILL);
    assert_false(place_is_up(&hanging));
    assert_int_equal(fcntl(file, F_SETLEASE, F_UNLCK), 0);
    close(file);
    assert_int_equal(place_await_down(&hanging).exit.value, 6);
    place_destroy(&hanging);
    place_destroy(&killed);
    place_destroy(&other);
}

/* ph_monitor_destroy ends the running processes and reports that. */
static void destroy_ends_what_is_left(void **state)
{
    struct ph_error error = {0};
    struct fixture own = *(struct fixture *)*state;
    struct place place;
    assert_int_equal(ph_monitor_create(PH_KEEPER_PATH, false, &own.monitor, &error), 0);
    place_init(&place, &own);
    place.destroy_when_down = true;
    LAUNCH(&place, "--", "sleep", "1000");
    place_await_up(&place);
    int pid = place_pid(&place);
    ph_monitor_destroy(own.monitor);
    assert_int_equal(place_snapshot(&place).downs, 1);
    assert_true(pid_is_gone(&pid));
}

/* ---- Runs ------------------------------------------------------------------------------------ */

struct run {
    pthread_mutex_t lock;
    unsigned done;
    struct ph_run_result result;
    char output[256];
};

static void run_done(void *arg, const struct ph_run_result *result)
{
    struct run *run = arg;
    pthread_mutex_lock(&run->lock);
    run->done++;
    run->result = *result;
    snprintf(run->output, sizeof run->output, "%.*s", (int)result->output_length, result->output);
    pthread_mutex_unlock(&run->lock);
}

static bool is_done(void *arg)
{
    struct run *run = arg;
    pthread_mutex_lock(&run->lock);
    bool done = run->done > 0;
    pthread_mutex_unlock(&run->lock);
    return done;
}

static struct run run_once(struct fixture *fixture, const char *path, uint64_t timeout_ms)
{
    struct run run = {.lock = PTHREAD_MUTEX_INITIALIZER};
    ph_monitor_run_any(fixture->monitor, &(struct ph_run_request){.path = path,
                                                                  .input = "the input",
                                                                  .length = 9,
                                                                  .timeout_ms = timeout_ms,
                                                                  .done = run_done,
                                                                  .arg = &run});
    assert_true(eventually(is_done, &run, SOON_MS));
    return run;
}

/* An executable gets its input, and its output is returned. After a timeout its tree is killed. */
static void an_executable_is_run_once(void **state)
{
    struct fixture *fixture = *state;
    write_script(fixture, "#!/bin/sh\necho got $(cat)\nexit 4\n");
    struct run run = run_once(fixture, fixture->file, 10000);
    assert_string_equal(run.output, "got the input\n");
    assert_int_equal(run.result.exit.how, PH_EXIT_CODE);
    assert_int_equal(run.result.exit.value, 4);
    write_script(fixture, "#!/bin/sh\necho $$\nsetsid sleep 1000\n");
    int pid = 0;
    /* On a slow machine the time-out may come before the script has printed its pid. */
    for (uint64_t ms = 300; pid == 0 && ms < SOON_MS / 2; ms *= 4) {
        run = run_once(fixture, fixture->file, ms);
        assert_true(run.result.timed_out);
        assert_true(run.result.elapsed_ms >= ms && run.result.elapsed_ms - ms < 4700);
        pid = atoi(run.output);
    }
    assert_true(pid > 1 && pid_is_gone(&pid));
    run = run_once(fixture, "/no/such/hook", 10000);
    assert_int_equal(run.result.exit.how, PH_EXIT_EXEC);
    write_script(fixture, "#!/bin/sh\nhead -c 1000000 /dev/zero\n");
    run = run_once(fixture, fixture->file, 10000);
    assert_int_equal(run.result.output_length, 64 * 1024);
    assert_int_equal(run.result.exit.value, 0);
}

static bool has_come(void *ms)
{
    return ph_now_ms() >= *(uint64_t *)ms;
}

static bool all_are_done(void *arg)
{
    struct run *run = arg;
    pthread_mutex_lock(&run->lock);
    bool done = run->done == PH_KEEPER_IN_FLIGHT;
    pthread_mutex_unlock(&run->lock);
    return done;
}

/* A keeper that stands still is like one that works off a mass start. It goes on by itself after a
 * second, so only the order of the ends is judged. */
static void wait_behind_other_starts_does_not_count(void **state)
{
    enum { TIMEOUT_MS = 100 };
    struct fixture *fixture = *state;
    struct run before = {.lock = PTHREAD_MUTEX_INITIALIZER};
    struct run last = {.lock = PTHREAD_MUTEX_INITIALIZER};
    struct ph_run_request request = {
        .path = "/bin/true", .input = "", .timeout_ms = SOON_MS, .done = run_done, .arg = &before};
    (void)run_once(fixture, "/bin/true", SOON_MS); /* so that there is a keeper */
    int keeper = keeper_pid();
    assert_true(keeper > 0);
    kill(keeper, SIGSTOP);
    for (unsigned i = 0; i < PH_KEEPER_IN_FLIGHT; i++)
        ph_monitor_run_any(fixture->monitor, &request);
    request.timeout_ms = TIMEOUT_MS;
    request.arg = &last;
    ph_monitor_run_any(fixture->monitor, &request);
    uint64_t late_ms = ph_now_ms() + TIMEOUT_MS + 200;
    (void)eventually(has_come, &late_ms, SOON_MS);
    bool ended_in_line = is_done(&last) && !is_done(&before);
    kill(keeper, SIGCONT);
    assert_true(eventually(is_done, &last, SOON_MS));
    assert_true(eventually(all_are_done, &before, SOON_MS));
    assert_false(ended_in_line);
}

/* The executable of a hook passes a long line of other programs. Pids tell the order of the starts;
 * their distance from the first one does so also if they wrap around. */
static void a_hook_does_not_wait_for_a_mass_start(void **state)
{
    enum { LINE = 4 * PH_KEEPER_IN_FLIGHT };
    static struct run runs[LINE + 1];
    struct fixture *fixture = *state;
    struct place place;
    write_script(fixture, "#!/bin/sh\necho $$\n");
    place_init(&place, fixture);
    LAUNCH(&place, "--", "sleep", "1000");
    place_await_up(&place);
    const struct ph_run_request hook = {
        .path = fixture->file, .input = "", .timeout_ms = SOON_MS, .done = run_done};
    struct ph_run_request check = hook;
    check.path = "echo $$";
    check.child = &place.child;
    check.spec = ph_child_spec_rcu(&place.child);
    check.prepared = &(struct ph_prepared){0};
    int keeper = keeper_pid();
    assert_true(keeper > 0);
    kill(keeper, SIGSTOP);
    for (unsigned i = 0; i <= LINE; i++) {
        struct ph_run_request request = i < LINE ? check : hook;
        runs[i] = (struct run){.lock = PTHREAD_MUTEX_INITIALIZER};
        request.arg = &runs[i];
        ph_monitor_run_any(fixture->monitor, &request);
    }
    kill(keeper, SIGCONT);
    for (unsigned i = 0; i <= LINE; i++)
        assert_true(eventually(is_done, &runs[i], SOON_MS));
    unsigned first = (unsigned)place_pid(&place);
    unsigned last = (unsigned)strtoul(runs[LINE - 1].output, NULL, 10);
    place_order(&place, PH_ORDER_KILL);
    (void)place_await_down(&place);
    place_destroy(&place);
    assert_in_range((unsigned)strtoul(runs[LINE].output, NULL, 10) - first, 1, last - first);
}

int main(int argc, char **argv)
{
    victim_main(argc, argv);
    if (argc > 2 && strcmp(argv[1], "node") == 0)
        be_a_node(argv[0], argv[2]);
    const struct CMUnitTest tests[] = {
        TEST(a_daemonised_descendant_dies_with_its_tree),
        TEST(trees_are_told_apart),
        TEST(the_keepers_death_leaves_nothing),
        TEST(the_nodes_death_leaves_nothing),
        TEST(restarts_leak_no_descriptors),
        TEST(many_killed_at_once_come_down_once_each),
        TEST(a_hanging_program_holds_up_no_other),
        TEST(destroy_ends_what_is_left),
        TEST(an_executable_is_run_once),
        TEST(wait_behind_other_starts_does_not_count),
        TEST(a_hook_does_not_wait_for_a_mass_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
