#include "engine/child/process/monitor.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/kcmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/fds.h"
#include "engine/base/limits.h"
#include "tests/lib/eventually.h"
#include "tests/lib/place.h"
#include "tests/lib/victim.h"

/* ---- Starts and ends ------------------------------------------------------------------------- */

/* Every way to end is told once, with its value. */
static void ends_are_told_with_their_value(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "sh", "-c", "exit 0");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_CODE);
    assert_int_equal(now.exit.value, 0);
    assert_int_equal(now.ups, 1);
    LAUNCH(&place, "--", "/bin/sh", "-c", "exit 3");
    now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_CODE);
    assert_int_equal(now.exit.value, 3);
    LAUNCH(&place, "--", "/bin/sh", "-c", "kill -USR1 $$");
    now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_SIGNAL);
    assert_int_equal(now.exit.value, SIGUSR1);
    ph_process_destroy_any(place.process);
}

/* stop sends the stop signal, signal any one, kill ends what ignores them. */
static void stop_signal_and_kill_reach_the_process(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    int pid;
    place_init(&place, *state);
    LAUNCH(&place, "--", "sleep", "1000");
    place_await_up(&place);
    place_order(&place, PH_ORDER_STOP);
    assert_int_equal(place_await_down(&place).exit.value, SIGTERM);
    LAUNCH(&place, "stop_signal=INT", "--", "sleep", "1000");
    place_order(&place, PH_ORDER_STOP); /* may come before it runs */
    assert_int_equal(place_await_down(&place).exit.value, SIGINT);
    LAUNCH(&place, "--", "sleep", "1000");
    place_await_up(&place);
    place_signal(&place, SIGUSR2);
    assert_int_equal(place_await_down(&place).exit.value, SIGUSR2);
    LAUNCH(&place, "--", fixture->self, "stubborn", fixture->file);
    fixture_await_pids(fixture, &pid, 1);
    place_await_up(&place);
    place_order(&place, PH_ORDER_STOP);
    place_signal(&place, 0); /* refused by the keeper, harmless */
    assert_int_equal(place_pid(&place), pid);
    struct place now = place_end(&place);
    assert_int_equal(now.exit.value, SIGKILL);
    assert_true(pid_is_gone(&pid));
}

static void write_script(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, 0755), 0);
}

/* A script whose interpreter does not exist says which one, instead of denying the script. */
static void script_names_its_missing_interpreter(void **state)
{
    static const struct {
        const char *text, *says;
    } scripts[] = {
        {"#!/bin/sh\r\nexit 0\r\n",
         "'./script' needs '/bin/sh\\r', which does not exist: DOS line ends?"},
        {"#! /no/such/shell -e\n", "'./script' needs '/no/such/shell', which does not exist"},
    };
    struct fixture *fixture = *state;
    struct place place;
    char cwd[96], path[96];
    place_init(&place, fixture);
    snprintf(cwd, sizeof cwd, "cwd=%s", fixture->dir);
    snprintf(path, sizeof path, "%s/script", fixture->dir);
    for (size_t i = 0; i < PH_COUNT_OF(scripts); i++) {
        write_script(path, scripts[i].text);
        LAUNCH(&place, cwd, "--", "./script");
        struct place now = place_await_down(&place);
        assert_int_equal(now.exit.value, ENOENT);
        assert_string_equal(now.exit.text, scripts[i].says);
        assert_int_equal(unlink(path), 0);
    }
    ph_process_destroy_any(place.process);
}

/* A relative directory in PATH starts at `cwd=`, as `.venv/bin` does for a shell. */
static void relative_path_starts_at_cwd(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char cwd[96], path[96];
    place_init(&place, fixture);
    snprintf(cwd, sizeof cwd, "cwd=%s", fixture->dir);
    snprintf(path, sizeof path, "%s/own-tool", fixture->dir);
    write_script(path, "#!/bin/sh\nexit 7\n");
    LAUNCH(&place, cwd, "env.PATH=/bin:.", "--", "own-tool");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_CODE);
    assert_int_equal(now.exit.value, 7);
    assert_int_equal(unlink(path), 0);
    ph_process_destroy_any(place.process);
}

/* What cannot be executed says which path and why, and leaves nothing. */
static void exec_failures_name_path_and_reason(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "/no/such/program");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_int_equal(now.exit.value, ENOENT);
    assert_string_equal(now.exit.text,
                        "cannot execute '/no/such/program': No such file or directory");
    LAUNCH(&place, "--", "no-such-program");
    now = place_await_down(&place);
    assert_int_equal(now.exit.value, ENOENT);
    assert_non_null(strstr(now.exit.text, "'no-such-program': not found in PATH"));
    LAUNCH(&place, "--", "/etc/passwd");
    assert_int_equal(place_await_down(&place).exit.value, EACCES);
    LAUNCH(&place, "cwd=/no/such/dir", "--", "true");
    now = place_await_down(&place);
    assert_string_equal(now.exit.text,
                        "cannot change to directory '/no/such/dir': No such file or directory");
    LAUNCH(&place, "user=nobody-of-that-name", "--", "true");
    now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_non_null(strstr(now.exit.text, "no user 'nobody-of-that-name'"));
    assert_int_equal(now.ups, 0);
    assert_int_equal(place_pid(&place), 0);
    ph_process_destroy_any(place.process);
}

/* A keeper that is not there, or is something else, is said with its path. */
static void a_missing_keeper_is_named(void **state)
{
    (void)state;
    static const char *const paths[] = {"/no/such/keeper", "/bin/true"};
    for (size_t i = 0; i < PH_COUNT_OF(paths); i++) {
        struct ph_error error = {0};
        struct fixture fixture = {0};
        struct place place;
        assert_int_equal(ph_monitor_create(paths[i], false, &fixture.monitor, &error), 0);
        place_init(&place, &fixture);
        LAUNCH(&place, "--", "true");
        struct place now = place_await_down(&place);
        assert_int_equal(now.exit.how, PH_EXIT_EXEC);
        assert_non_null(strstr(now.exit.text, paths[i]));
        ph_process_destroy_any(place.process);
        ph_monitor_destroy(fixture.monitor);
    }
}

/* A program finds clean descriptors, signals, session and its own environment. */
static void a_program_starts_clean(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    int leaked = open("/dev/null", O_RDONLY); /* without O_CLOEXEC, as a host program may do */
    setenv("SECRET", "x", 1);
    signal(SIGPIPE, SIG_IGN);
    place_init(&place, *state);
    LAUNCH(&place, "watchdog=60s", "--", fixture->self, "inspect");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text,
                        "fd 0\nfd 1\nfd 2\nblocked 0 ignored 0 leader 1\nwatchdog 1\n");
    ph_process_destroy_any(place.process);
    place_init(&place, *state);
    LAUNCH(&place, "env.GREETING=hi there", "cwd=/", "--", "sh", "-c",
           "echo $GREETING $PROCHUB_ID $PROCHUB_EPOCH ${SECRET-none} ${PROCHUB_TOKEN:+token} "
           "$(ulimit -Sn) $PWD; cat");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "hi there it 7 none token 1024 /\n");
    ph_process_destroy_any(place.process);
    signal(SIGPIPE, SIG_DFL);
    close(leaked);
}

/* The user of the spec is taken on, with its groups and its HOME, by whoever may: root. */
static void a_user_is_taken_on(void **state)
{
    struct place place;
    place_init(&place, *state);
    const char *user = geteuid() == 0 ? "user=nobody" : "user=root";
    LAUNCH(&place, user, "--", "sh", "-c", "echo $(id -un) $(id -Gn) $HOME");
    struct place now = place_await_down(&place);
    if (geteuid() == 0)
        assert_string_equal(place_output(&place).text, "nobody nogroup /nonexistent\n");
    else
        assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    ph_process_destroy_any(place.process);
}

/* ---- Output ---------------------------------------------------------------------------------- */

/* stderr is joined or kept apart; the last unfinished line counts too. */
static void output_is_kept_as_lines(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "sh", "-c", "echo one; echo two >&2; printf three");
    place_await_down(&place);
    struct lines lines = place_output(&place);
    assert_string_equal(lines.text, "one\ntwo\nthree\n");
    assert_int_equal(lines.errors, 0);
    LAUNCH(&place, "stderr=split", "--", "sh", "-c", "echo four >&2");
    place_await_down(&place);
    lines = place_output(&place);
    assert_int_equal(lines.count, 4); /* over all instances */
    assert_int_equal(lines.errors, 1);
    ph_process_destroy_any(place.process);
}

/* A log file gets the bytes; one that cannot be opened is a note, not a failure. */
static void a_log_file_is_appended(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char key[128], text[64] = "";
    snprintf(key, sizeof key, "log=%s", fixture->file);
    place_init(&place, *state);
    for (int i = 0; i < 2; i++) {
        LAUNCH(&place, key, "--", "echo", "hello");
        place_await_down(&place);
    }
    FILE *file = fopen(fixture->file, "re");
    assert_non_null(file);
    assert_int_equal(fread(text, 1, sizeof text - 1, file), 12);
    fclose(file);
    assert_string_equal(text, "hello\nhello\n");
    LAUNCH(&place, "log=/no/such/dir/log", "--", "true");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_string_equal(now.exit.text,
                        "cannot open log file '/no/such/dir/log': No such file or directory");
    ph_process_destroy_any(place.process);
}

/* The file gets everything, also when the program is faster than the disk. */
static void log_file_is_complete(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    struct stat status;
    char key[128];
    snprintf(key, sizeof key, "log=%s", fixture->file);
    place_init(&place, *state);
    LAUNCH(&place, key, "--", "sh", "-c", "yes $(printf %079d 0) | head -n 100000");
    place_await_down(&place);
    assert_int_equal(stat(fixture->file, &status), 0);
    assert_int_equal(status.st_size, 8000000);
    ph_process_destroy_any(place.process);
}

static bool has_flooded(void *arg)
{
    struct ph_process_info info;
    ph_process_inspect_any(((struct place *)arg)->process, &info);
    return info.log_seq > 2000000 && info.log_dropped > 1000000;
}

/* A flood is read on, bounded in memory, and others start and end meanwhile. */
static void a_flood_does_not_starve_others(void **state)
{
    struct place flood, other;
    place_init(&flood, *state);
    place_init(&other, *state);
    LAUNCH(&flood, "--", "yes");
    assert_true(eventually(has_flooded, &flood, 6 * SOON_MS)); /* slow under ThreadSanitizer */
    for (int i = 0; i < 5; i++) {
        LAUNCH(&other, "--", "echo", "hello");
        place_await_down(&other);
    }
    assert_int_equal(place_output(&other).count, 5);
    assert_int_equal(place_snapshot(&flood).downs, 0);
    struct lines lines = {0};
    ph_process_log_any(flood.process, 0, 3, lines_add, &lines);
    assert_string_equal(lines.text, "y\ny\ny\n");
    place_end(&flood);
    ph_process_destroy_any(other.process);
}

/* A reader of the log is woken by lines and by the end. */
static void log_readers_are_woken(void **state)
{
    struct place place;
    struct ph_waiter waiter;
    struct ph_wait_entry entry;
    place_init(&place, *state);
    ph_waiter_init(&waiter);
    ph_waitlist_join(ph_process_log_waiters(place.process), &entry, &waiter);
    LAUNCH(&place, "--", "echo", "hello");
    assert_int_equal(ph_waiter_sleep(&waiter, ph_now_ms() + SOON_MS), 0);
    place_await_down(&place);
    ph_waitlist_leave(ph_process_log_waiters(place.process), &entry);
    ph_process_destroy_any(place.process);
}

/* A program that closes everything it has goes on and can be ended. */
static void closed_descriptors_are_no_end(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    int pid;
    place_init(&place, *state);
    LAUNCH(&place, "--", fixture->self, "closed", fixture->file);
    fixture_await_pids(fixture, &pid, 1);
    place_await_up(&place);
    assert_int_equal(place_snapshot(&place).downs, 0);
    assert_int_equal(place_pid(&place), pid);
    place_end(&place);
    assert_true(pid_is_gone(&pid));
}

/* ---- Readiness and watchdog ------------------------------------------------------------------ */

static bool is_at_work(void *arg)
{
    struct ph_process_info info;
    ph_process_inspect_any(((struct place *)arg)->process, &info);
    return info.ready && strcmp(info.status, "at work") == 0;
}

/* ready=notify: up comes with READY=1, not with the start. */
static void readiness_comes_with_the_datagram(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "ready");
    place_await_up(&place);
    assert_true(eventually(is_at_work, &place, SOON_MS));
    assert_true(eventually(place_has_note, &place, SOON_MS));
    place_end(&place);
    place_init(&place, *state);
    LAUNCH(&place, "ready=notify", "--", "true");
    assert_int_equal(place_await_down(&place).ups, 0);
    for (uint32_t i = 1; i <= 40; i++) { /* said so, then ended: whatever is seen first */
        LAUNCH(&place, "ready=notify", "--", fixture->self, "quick");
        struct place now = place_await_down(&place);
        assert_int_equal(now.ups, i);
        assert_int_equal(now.exit.value, 5);
    }
    ph_process_destroy_any(place.process);
}

/* alive=D: up comes when the program has lived that long; one that ends before was not up, and its
 * last words say why. */
static void a_program_has_to_live_for_a_while(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "sh", "-c", "echo of the instance before");
    place_await_down(&place);
    LAUNCH(&place, "alive=1h", "--", "sh", "-c", "echo port in use; echo; exit 3");
    struct place now = place_await_down(&place);
    assert_int_equal(now.ups, 1);
    assert_int_equal(now.exit.value, 3);
    assert_string_equal(now.exit.text, "port in use");
    LAUNCH(&place, "alive=1h", "--", "true");
    now = place_await_down(&place);
    assert_int_equal(now.ups, 1);
    assert_string_equal(now.exit.text, "");
    uint64_t began_ms = ph_now_ms();
    LAUNCH(&place, "alive=300ms", "--", "sleep", "1000");
    place_await_up(&place);
    assert_true(ph_now_ms() - began_ms >= 300);
    place_end(&place);
}

/* A job that has ended well before that time has done what it was started for. */
static void a_job_may_end_well_at_once(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "alive=1h", "restart=transient", "--", "true");
    assert_int_equal(place_await_down(&place).ups, 1);
    LAUNCH(&place, "alive=1h", "restart=temporary", "--", "false");
    assert_int_equal(place_await_down(&place).ups, 1);
    ph_process_destroy_any(place.process);
}

static bool has_pid(void *arg)
{
    return place_pid(arg) > 0;
}

/* Launches a program that is `starting`. Its keeper gets no timers, so that a stop of it lasts. */
static void launch_starting(struct place *place, struct fixture *fixture)
{
    struct rlimit usual;
    assert_int_equal(getrlimit(RLIMIT_SIGPENDING, &usual), 0);
    assert_int_equal(setrlimit(RLIMIT_SIGPENDING, &(struct rlimit){0, usual.rlim_max}), 0);
    place_init(place, fixture);
    LAUNCH(place, "alive=1h", "--", "sleep", "1000");
    assert_true(eventually(has_pid, place, SOON_MS));
    assert_int_equal(setrlimit(RLIMIT_SIGPENDING, &usual), 0);
}

static void kill_behind_stopped_keeper(struct place *place, int signal_number)
{
    int pid = place_pid(place), keeper = keeper_pid();
    assert_true(keeper > 0);
    assert_int_equal(kill(keeper, SIGSTOP), 0);
    assert_int_equal(waitpid(keeper, NULL, WUNTRACED), keeper);
    assert_int_equal(kill(pid, signal_number), 0);
    assert_true(eventually(pid_is_gone, &pid, SOON_MS));
}

static void set_alive(struct place *place, const char *time)
{
    struct ph_error error;
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_set(spec, "alive", time, &error), 0);
    atomic_store(&place->child.spec, spec);
    place_order(place, PH_ORDER_UPDATE);
    ph_spec_put(spec);
}

static void let_alive_pass(struct place *place)
{
    set_alive(place, "1ms");
}

/* A program that is dead when alive=D has passed was not up, however late the keeper says so. */
static void a_late_keeper_is_no_sign_of_life(void **state)
{
    struct place dead, living;
    launch_starting(&dead, *state);
    launch_starting(&living, *state);
    kill_behind_stopped_keeper(&dead, SIGKILL);
    let_alive_pass(&dead);
    let_alive_pass(&living);
    place_await_up(&living);
    kill(keeper_pid(), SIGCONT);
    assert_int_equal(place_await_down(&dead).ups, 0);
    place_destroy(&dead);
    place_end(&living);
}

static bool has_set_its_trap(void *fixture)
{
    return access(((struct fixture *)fixture)->file, F_OK) == 0;
}

/* A move or the next start of the node would run it again. That is right if it has ended by the
 * order, or has failed: whatever ends the node may have killed it. */
static void job_that_has_succeeded_is_not_taken_for_stopped(void **state)
{
    static const enum ph_order_type orders[] = {PH_ORDER_SAVE, PH_ORDER_STOP};
    static const int signals[] = {0, SIGTERM, SIGKILL};
    struct fixture *fixture = *state;
    for (size_t i = 0; i < PH_COUNT_OF(orders) * PH_COUNT_OF(signals); i++) {
        struct place job, living;
        int number = signals[i / PH_COUNT_OF(orders)];
        launch_starting(&living, fixture);
        place_init(&job, fixture);
        LAUNCH(&job, "alive=1h", "restart=temporary", "--", "sh", "-c",
               "sleep 1000 & trap 'exit 0' TERM; : >\"$0\"; wait", fixture->file);
        assert_true(eventually(has_set_its_trap, fixture, SOON_MS) &&
                    eventually(has_pid, &job, SOON_MS));
        assert_int_equal(unlink(fixture->file), 0);
        if (number)
            kill_behind_stopped_keeper(&job, number);
        place_order(&job, orders[i % PH_COUNT_OF(orders)]);
        let_alive_pass(&living);
        place_await_up(&living); /* so the monitor has read the order */
        kill(keeper_pid(), SIGCONT);
        assert_int_equal(place_await_down(&job).exit.unasked, number == SIGTERM);
        place_destroy(&job);
        place_end(&living);
    }
}

/* The same with a socket. A job that ends because it has read `save` has not finished. */
static void job_with_a_socket_has_succeeded_unless_it_was_saved(void **state)
{
    /* A shell misses a signal that comes as its `read` begins, so it expects that in `wait`. */
    static const char script[] = "sleep 1000 3>&- & trap 'exit 0' TERM; "
                                 "read -r role <&3; echo ok >&3; eval \"$0\"";
    for (unsigned i = 0; i < 3; i++) {
        struct place job, living;
        bool ends_first = i < 2;
        launch_starting(&living, *state);
        place_init(&job, *state);
        LAUNCH(&job, "socket=yes", "restart=temporary", "--", "sh", "-c", script,
               ends_first ? "wait" : "read -r save <&3");
        place_await_up(&job);
        if (ends_first)
            kill_behind_stopped_keeper(&job, SIGTERM);
        place_order(&job, i ? PH_ORDER_SAVE : PH_ORDER_STOP);
        let_alive_pass(&living);
        place_await_up(&living); /* so the monitor has read the order */
        kill(keeper_pid(), SIGCONT);
        assert_int_equal(place_await_down(&job).exit.unasked, ends_first);
        place_destroy(&job);
        place_end(&living);
    }
}

/* Its own end would be lost, and a job that has succeeded would run again. */
static void dead_program_misses_no_watchdog(void **state)
{
    struct fixture *fixture = *state;
    struct place dead, living;
    char later[32];
    launch_starting(&living, fixture);
    uint64_t begun_ms = ph_now_ms();
    place_init(&dead, fixture);
    LAUNCH(&dead, "watchdog=3s", "ready=notify", "--", fixture->self, "healthy");
    place_await_up(&dead);
    kill_behind_stopped_keeper(&dead, SIGKILL);
    snprintf(later, sizeof later, "%ums", (unsigned)(ph_now_ms() - begun_ms) + 3500);
    set_alive(&living, later);
    place_await_up(&living); /* so the watchdog has rung */
    kill(keeper_pid(), SIGCONT);
    assert_int_equal(place_await_down(&dead).exit.how, PH_EXIT_SIGNAL);
    place_destroy(&dead);
    place_end(&living);
}

/* A start does not wait for ever for a keeper that reports nothing. */
static void a_silent_keeper_holds_no_start_for_ever(void **state)
{
    enum { LONGEST_MS = (1 + PH_STALLS_MAX) * 10000 }; /* each stall begins the 10 s again */
    struct place dead;
    launch_starting(&dead, *state);
    kill_behind_stopped_keeper(&dead, SIGKILL);
    let_alive_pass(&dead);
    bool went_on = eventually(place_is_up, &dead, LONGEST_MS + SOON_MS);
    kill(keeper_pid(), SIGCONT);
    place_await_down(&dead);
    place_destroy(&dead);
    assert_true(went_on);
}

/* Invalid datagrams and lines are counted and noted; the valid one after them still counts. */
static void invalid_datagrams_are_counted(void **state)
{
    struct fixture *fixture = *state;
    struct ph_monitor_stats stats;
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "babble");
    place_await_up(&place);
    ph_monitor_stats_any(fixture->monitor, &stats);
    assert_int_equal(stats.notify_invalid, 7);
    struct place now = place_snapshot(&place);
    assert_string_equal(now.note_type, "notify_invalid");
    assert_true(now.notes <= 5);
    place_end(&place);
}

/* A missed WATCHDOG=1 kills the tree and says why; one that comes in time does not. */
static void a_missed_watchdog_kills(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "watchdog=100ms", "--", "sleep", "1000");
    struct place now = place_await_down(&place);
    assert_int_equal(now.ups, 1);
    assert_int_equal(now.exit.how, PH_EXIT_FAILED);
    assert_string_equal(now.exit.text, "watchdog: no WATCHDOG=1 for 100 ms");
    uint64_t lived_ms = 0;
    /* A program that the machine holds up misses its watchdog, and is rightly killed early. */
    for (int i = 0; i < 2 && lived_ms < 900; i++) {
        uint64_t began_ms = ph_now_ms();
        LAUNCH(&place, "watchdog=400ms", "ready=notify", "--", fixture->self, "healthy");
        assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_FAILED);
        lived_ms = ph_now_ms() - began_ms;
    }
    assert_true(lived_ms >= 900); /* 600 ms of barks and one interval */
    ph_process_destroy_any(place.process);
}

/* ---- Descriptors ----------------------------------------------------------------------------- */

struct holding {
    int fd; /* of ours */
    bool wanted;
};

/* Has process `pid` the open file that is our `fd`? */
static bool has_file(int pid, int fd)
{
    for (int theirs = 0; theirs < 64; theirs++)
        if (syscall(SYS_kcmp, getpid(), pid, KCMP_FILE, fd, theirs) == 0)
            return true;
    return false;
}

static bool keeper_holds(void *arg)
{
    const struct holding *holding = arg;
    int pid = keeper_pid();
    return pid && has_file(pid, holding->fd) == holding->wanted;
}

/* What a node gives to its keeper stays there, also with the next keeper; children never get it. */
static void the_keeper_holds_what_it_is_given(void **state)
{
    struct fixture *fixture = *state;
    struct holding holding = {.fd = open("/dev/null", O_RDONLY | O_CLOEXEC), .wanted = true};
    struct place place;
    place_init(&place, *state);
    ph_monitor_hold_any(fixture->monitor, PH_HOLD_PORT, holding.fd);
    LAUNCH(&place, "--", "sleep", "1000");
    place_await_up(&place);
    assert_true(keeper_holds(&holding));
    assert_false(has_file(place_pid(&place), holding.fd));
    kill(keeper_pid(), SIGKILL);
    place_await_down(&place);
    LAUNCH(&place, "--", "sleep", "1000");
    place_await_up(&place);
    assert_true(keeper_holds(&holding));
    ph_monitor_hold_any(fixture->monitor, PH_HOLD_PORT, -1);
    holding.wanted = false;
    assert_true(eventually(keeper_holds, &holding, SOON_MS));
    close(holding.fd);
    place_end(&place);
}

/* A child that would take of what the node keeps for itself is told which limit to raise. */
static void a_child_leaves_descriptors_to_the_node(void **state)
{
    struct rlimit before, tight;
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "true");
    place_await_down(&place); /* the keeper runs now */
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    tight = before;
    int next = ph_fds_spare();
    close(next);
    tight.rlim_cur = (rlim_t)next * 4 / 3; /* a child may take none from `next` on */
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &tight), 0);
    LAUNCH(&place, "--", "true");
    struct place now = place_await_down(&place);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_int_equal(now.exit.value, EMFILE);
    assert_non_null(strstr(now.exit.text, "no descriptor is left for it"));
    assert_non_null(strstr(now.exit.text, "LimitNOFILE"));
    LAUNCH(&place, "--", "true");
    assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_CODE);
    ph_process_destroy_any(place.process);
}

int main(int argc, char **argv)
{
    victim_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(ends_are_told_with_their_value),
        TEST(stop_signal_and_kill_reach_the_process),
        TEST(exec_failures_name_path_and_reason),
        TEST(script_names_its_missing_interpreter),
        TEST(relative_path_starts_at_cwd),
        TEST(a_missing_keeper_is_named),
        TEST(a_program_starts_clean),
        TEST(a_user_is_taken_on),
        TEST(output_is_kept_as_lines),
        TEST(a_log_file_is_appended),
        TEST(log_file_is_complete),
        TEST(a_flood_does_not_starve_others),
        TEST(log_readers_are_woken),
        TEST(closed_descriptors_are_no_end),
        TEST(readiness_comes_with_the_datagram),
        TEST(a_program_has_to_live_for_a_while),
        TEST(a_job_may_end_well_at_once),
        TEST(a_late_keeper_is_no_sign_of_life),
        TEST(dead_program_misses_no_watchdog),
        TEST(job_that_has_succeeded_is_not_taken_for_stopped),
        TEST(job_with_a_socket_has_succeeded_unless_it_was_saved),
        TEST(a_silent_keeper_holds_no_start_for_ever),
        TEST(invalid_datagrams_are_counted),
        TEST(a_missed_watchdog_kills),
        TEST(the_keeper_holds_what_it_is_given),
        TEST(a_child_leaves_descriptors_to_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
