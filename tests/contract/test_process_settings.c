#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "engine/base/base.h"
#include "engine/base/proctree.h"
#include "engine/child/keeper/bounds.h"
#include "tests/lib/daemon_victim.h"
#include "tests/lib/eventually.h"
#include "tests/lib/place.h"

/* The settings of a program: user, limits, environment, standard descriptors, and which of its
 * processes get the stop signal. */

/* Checks the output of a shell script that is started with that spec. */
#define ASSERT_PRINTS(place, wanted, script, ...)             \
    do {                                                      \
        LAUNCH(place, __VA_ARGS__, "--", "sh", "-c", script); \
        place_await_down(place);                              \
        assert_string_equal(place_news(place).text, wanted);  \
    } while (0)

static bool is_ready(void *arg)
{
    return strstr(place_output(arg).text, "ready\n") != NULL;
}

/* The stop signal is for the process group, or with stop_mode=main only for the main process. */
static void stop_mode_says_who_is_told(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "sh", "-c",
           "exec 2>/dev/null; sleep 1000 & trap 'wait $!; echo $?; exit 0' TERM; echo ready; wait");
    assert_true(eventually(is_ready, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "ready\n143\n");
    place_destroy(&place);
    place_init(&place, *state);
    LAUNCH(&place, "stop_mode=main", "--", "sh", "-c",
           "exec 2>/dev/null; sleep 1000 & trap 'kill -USR1 $!; wait $!; echo $?; exit 0' TERM; "
           "echo ready; wait");
    assert_true(eventually(is_ready, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "ready\n138\n");
    place_destroy(&place);
}

/* A script in a variable. It saves until the test opens the gate, which is a file. */
static const char slow_daemon[] = "env.DAEMON=trap \"${ON_TERM:-:}; echo told\" TERM; echo ready; "
                                  "until [ -e $GATE ]; do sleep 0.01; done; echo saved";

struct stop {
    struct fixture *fixture;
    int main_pid;
    const char *awaited;
    struct place place;
};

static bool is_told(void *arg)
{
    return strstr(place_output(arg).text, "told\n") != NULL;
}

static bool has_printed(void *arg)
{
    struct stop *stop = arg;
    return strstr(place_output(&stop->place).text, stop->awaited) != NULL;
}

static void await_output(struct stop *stop, const char *text)
{
    stop->awaited = text;
    assert_true(eventually(has_printed, stop, SOON_MS));
}

/* `setting` is one more word of the spec. */
static void launch_script(struct stop *stop, struct fixture *fixture, const char *setting,
                          const char *script)
{
    char gate[128], quiet[512];
    snprintf(gate, sizeof gate, "env.GATE=%s", fixture->file);
    snprintf(quiet, sizeof quiet, "exec 2>/dev/null; %s", script);
    stop->fixture = fixture;
    place_init(&stop->place, fixture);
    LAUNCH(&stop->place, slow_daemon, gate, setting, "--", "sh", "-c", quiet);
    place_await_up(&stop->place);
    stop->main_pid = place_pid(&stop->place);
}

/* Opens the gate when the keeper has had its chance to kill the daemon or to tell it again: the end
 * of another process is reported after a look at all trees whose main process has ended. */
static void assert_saves(struct stop *stop, const char *output)
{
    struct place other;
    assert_true(eventually(pid_is_gone, &stop->main_pid, SOON_MS));
    place_init(&other, stop->fixture);
    LAUNCH(&other, "--", "true");
    place_await_down(&other);
    place_destroy(&other);
    fclose(fopen(stop->fixture->file, "we"));
    place_await_down(&stop->place);
    assert_string_equal(place_output(&stop->place).text, output);
    place_destroy(&stop->place);
}

/* The script dies of the stop signal at once. Its daemon gets it, too, and has its time. */
static void assert_daemon_saves(struct fixture *fixture, const char *script)
{
    struct stop stop;
    launch_script(&stop, fixture, "stop_signal=TERM", script);
    await_output(&stop, "ready\n");
    place_order(&stop.place, PH_ORDER_STOP);
    await_output(&stop, "told\n");
    assert_saves(&stop, "ready\ntold\nsaved\n");
}

/* The daemon is in the group of its shell. */
static void group_has_time_to_end(void **state)
{
    assert_daemon_saves(*state, "sh -c \"$DAEMON\"; true");
}

/* The subshell above the daemon ignores the signal. */
static void daemon_below_a_deaf_shell_has_its_time(void **state)
{
    assert_daemon_saves(*state,
                        "(trap '' TERM; env --default-signal=TERM sh -c \"$DAEMON\"; true) & wait");
}

/* As the command of su, it has lost its marks and has a session of its own. It gets the signal
 * once, although its own parent ends first. */
static void other_groups_are_told_next(void **state)
{
    assert_daemon_saves(*state, "prlimit --locks=unlimited: env -u PROCHUB_TOKEN "
                                "setsid sh -c 'sh -c \"$DAEMON\"; true'; true");
}

/* The daemon never becomes a child of the keeper. */
static void other_group_below_a_deaf_shell_is_told(void **state)
{
    assert_daemon_saves(
        *state, "(trap '' TERM; env --default-signal=TERM setsid sh -c \"$DAEMON\"; true) & wait");
}

static bool is_down_amid_signals(void *arg)
{
    struct stop *stops = arg;
    place_signal(&stops[1].place, SIGCONT);
    return place_is_down(&stops[0].place);
}

/* No SIGCHLD tells of the end of this daemon, and the keeper is never idle. */
static void end_is_seen_by_a_busy_keeper(void **state)
{
    struct stop stops[2];
    launch_script(&stops[0], *state, "shutdown=1h",
                  "(trap '' TERM; env --default-signal=TERM sh -c \"$DAEMON\"; exec sleep 1000) & "
                  "wait");
    launch_script(&stops[1], *state, "shutdown=1h", "exec sleep 1000");
    await_output(&stops[0], "ready\n");
    place_order(&stops[0].place, PH_ORDER_STOP);
    await_output(&stops[0], "told\n");
    fclose(fopen(stops[0].fixture->file, "we"));
    assert_true(eventually(is_down_amid_signals, stops, SOON_MS));
    place_destroy(&stops[0].place);
    place_end(&stops[1].place);
}

/* A worker in a group of its own, as those of PostgreSQL, is left to its master while that runs. */
static void other_groups_are_told_from_the_top_down(void **state)
{
    struct stop stop;
    launch_script(&stop, *state,
                  "env.WORKER=trap 'echo worker; exit' TERM; echo ready; "
                  "while :; do sleep 0.01; done",
                  "setsid sh -c 'setsid sh -c \"$WORKER\" & eval \"$DAEMON\"'; true");
    await_output(&stop, "ready\nready\n");
    place_order(&stop.place, PH_ORDER_STOP);
    await_output(&stop, "told\n");
    assert_saves(&stop, "ready\nready\ntold\nsaved\nworker\n");
}

/* It is younger than the stop, but older than the signal that its group gets. */
static void job_of_a_group_that_is_told_later_has_its_time(void **state)
{
    struct stop stop;
    launch_script(&stop, *state, "env.JOB=sh -c \"$DAEMON\"",
                  "trap 'kill -USR1 $!' TERM; "
                  "setsid sh -c 'trap \"$JOB\" USR1; echo armed; while :; do sleep 0.01; done' & "
                  "while :; do sleep 0.01; done");
    await_output(&stop, "armed\n");
    place_order(&stop.place, PH_ORDER_STOP);
    await_output(&stop, "ready\n");
    assert_int_equal(kill(stop.main_pid, SIGKILL), 0);
    await_output(&stop, "told\n");
    assert_saves(&stop, "armed\nready\ntold\nsaved\n");
}

/* Its parent has ended before the stop. When the main process ends, it ignores further signals. */
static void orphan_has_its_time(void **state)
{
    struct stop stop;
    launch_script(&stop, *state, "env.ON_TERM=trap '' TERM",
                  "trap : TERM; (sh -c \"$DAEMON\" &); echo ready; while :; do sleep 0.01; done");
    await_output(&stop, "ready\nready\n");
    place_order(&stop.place, PH_ORDER_STOP);
    await_output(&stop, "told\n");
    place_signal(&stop.place, SIGUSR1);
    assert_saves(&stop, "ready\nready\ntold\nsaved\n");
}

/* It answers the signal by saving in a new group, as `exec timeout` does. */
static void daemon_that_leaves_its_group_is_not_told_again(void **state)
{
    struct stop stop;
    launch_script(&stop, *state,
                  "env.MOVER=trap 'exec setsid sh -c \"$DAEMON\"' TERM; echo armed; "
                  "while :; do sleep 0.01; done",
                  "trap : TERM; sh -c \"$MOVER\" & while :; do sleep 0.01; done");
    await_output(&stop, "armed\n");
    place_order(&stop.place, PH_ORDER_STOP);
    await_output(&stop, "ready\n");
    place_signal(&stop.place, SIGUSR1);
    assert_saves(&stop, "armed\nready\nsaved\n");
}

static bool has_come(void *arg)
{
    return ph_proctree_now_ms() >= *(uint64_t *)arg;
}

/* Among many children a stop may not see an orphan. This one is missed because it is deaf then. */
static void stray_that_the_stop_has_missed_has_its_time(void **state)
{
    struct stop stop;
    launch_script(&stop, *state,
                  "env.LATE=trap 'exec env --default-signal=TERM setsid sh -c \"$DAEMON\"' USR2; "
                  "trap '' TERM; echo armed; while :; do sleep 0.01; done",
                  "trap 'kill -USR2 $!' TERM; sh -c \"$LATE\" & while :; do sleep 0.01; done");
    await_output(&stop, "armed\n");
    uint64_t old_ms = ph_proctree_now_ms() + 30; /* the age from which the keeper counts it */
    assert_true(eventually(has_come, &old_ms, SOON_MS));
    place_order(&stop.place, PH_ORDER_STOP);
    await_output(&stop, "ready\n");
    place_signal(&stop.place, SIGUSR1);
    await_output(&stop, "told\n");
    assert_saves(&stop, "armed\nready\ntold\nsaved\n");
}

/* No kill is ordered here, so a stop that waits for anything of the script never ends. */
static void assert_stops(struct fixture *fixture, const char *setting, const char *script)
{
    struct stop stop;
    launch_script(&stop, fixture, setting, script);
    await_output(&stop, "ready\n");
    place_order(&stop.place, PH_ORDER_STOP);
    place_await_down(&stop.place);
    place_destroy(&stop.place);
}

/* One helper ignores the signal, and the other one is forked after it. */
static void helpers_that_will_not_react_are_not_waited_for(void **state)
{
    assert_stops(*state, "stop_signal=INT",
                 "trap exit USR1; "
                 "trap 'env --default-signal=INT sh -c \"kill -USR1 $$; exec sleep 1000\" &' INT; "
                 "sh -c 'echo ready; exec sleep 1000' & while :; do wait; done");
}

/* A helper dies of the signal, and its parent neither hears that nor reaps it. */
static void zombie_is_not_waited_for(void **state)
{
    assert_stops(*state, "stop_signal=TERM",
                 "(trap '' TERM; env --default-signal=TERM sh -c 'echo ready; exec sleep 1000' & "
                 "exec sleep 1000) & wait");
}

/* It shows as a zombie, and may be saving. Another time of birth means another process. */
static void process_runs_without_its_first_thread(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "python3", "-c",
           "import ctypes, signal, threading; threading.Thread(target=signal.pause).start(); "
           "ctypes.CDLL(None).pthread_exit(None)");
    place_await_up(&place);
    int pid = place_pid(&place);
    assert_true(eventually(pid_is_gone, &pid, SOON_MS));
    assert_true(ph_proctree_runs(pid, ph_proctree_born_ms(pid)));
    assert_false(ph_proctree_runs(pid, ph_proctree_born_ms(pid) + 10));
    place_end(&place);
}

static void hear(int signal_number)
{
    (void)signal_number;
}

/* WINCH is the graceful stop of Apache. Unlike TERM, it does nothing to those without a handler. */
static void winch_is_ignored_unless_it_is_caught(void **state)
{
    (void)state;
    signal(SIGWINCH, hear);
    assert_false(ph_proctree_ignores(getpid(), SIGWINCH));
    signal(SIGWINCH, SIG_IGN);
    assert_true(ph_proctree_ignores(getpid(), SIGWINCH));
    signal(SIGWINCH, SIG_DFL);
    assert_true(ph_proctree_ignores(getpid(), SIGWINCH));
}

/* The mark is lost under su and runuser. */
static void descendant_without_a_mark_may_notify(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "ready=notify",
           "env.CODE=import os, signal, socket; socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)"
           ".sendto(b'READY=1', '\\0' + os.environ['NOTIFY_SOCKET'][1:]); signal.pause()",
           "--", "sh", "-c",
           "prlimit --locks=unlimited: env -u PROCHUB_TOKEN python3 -c \"$CODE\"; true");
    place_await_up(&place);
    place_end(&place);
}

/* The kill after `shutdown=`, and `signal ID KILL`, reach what is left of the group. */
static void rest_of_a_group_is_killed(void **state)
{
    for (int by_signal = 0; by_signal < 2; by_signal++) {
        struct place place;
        place_init(&place, *state);
        LAUNCH(
            &place, "--", "sh", "-c",
            "exec 2>/dev/null; sh -c 'trap \"while kill -0 $PPID; do sleep 0.01; done; echo told\" "
            "TERM; echo ready; while :; do sleep 0.01; done'; true");
        assert_true(eventually(is_ready, &place, SOON_MS));
        place_order(&place, PH_ORDER_STOP);
        assert_true(eventually(is_told, &place, SOON_MS));
        if (by_signal)
            place_signal(&place, SIGKILL);
        else
            place_order(&place, PH_ORDER_KILL);
        place_await_down(&place);
        place_destroy(&place);
    }
}

/* A stop that follows a cold move. The shell runs its traps in the order of the signals' numbers.
 */
static void stop_signal_comes_once(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "stop_mode=main", "stop_signal=HUP", "--", "sh", "-c",
           "trap 'echo told' HUP; trap exit TERM; echo ready; while :; do sleep 0.01; done");
    assert_true(eventually(is_ready, &place, SOON_MS));
    place_order(&place, PH_ORDER_SAVE);
    assert_true(eventually(is_told, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    place_signal(&place, SIGTERM);
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "ready\ntold\n");
    place_destroy(&place);
}

/* umask, niceness and limits are set. A limit that cannot be set fails the start, and is named. */
static void bounds_are_set(void **state)
{
    static const char script[] = "umask; nice; ulimit -Sn; ulimit -Hn; ulimit -c";
    struct place place;
    place_init(&place, *state);
    ASSERT_PRINTS(&place, "0027\n7\n500\n600\n0\n", script, "umask=027", "nice=7",
                  "limit.nofile=500:600", "limit.core=0");
    LAUNCH(&place, "limit.core=0", "limit.nofile=4000000000", "--", "true");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_non_null(strstr(now.exit.text, "cannot set limit.nofile=4000000000: fs.nr_open is "));
    place_destroy(&place);
}

/* The kernel refuses an infinite number of descriptors, so its maximum is asked for. */
static void infinite_descriptors_are_the_most_of_the_kernel(void **state)
{
    char most[24];
    (void)state;
    FILE *file = fopen("/proc/sys/fs/nr_open", "re");
    assert_non_null(file);
    assert_non_null(fgets(most, sizeof most, file));
    fclose(file);
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_set(spec, "limit.nofile", "infinity", NULL), 0);
    struct ph_keeper_bounds bounds = ph_bounds_of(spec, 0);
    ph_spec_put(spec);
    assert_int_equal(bounds.limit[RLIMIT_NOFILE].soft, strtoull(most, NULL, 10));
    assert_int_equal(bounds.limit[RLIMIT_NOFILE].hard, strtoull(most, NULL, 10));
}

/* A child of a configuration inherits from the node what its spec does not set. */
static void configured_children_have_the_bounds_of_the_node(void **state)
{
    static const char script[] = "umask; ulimit -Sn; kill -PIPE $$; echo lives";
    struct fixture *fixture = *state;
    struct place place;
    struct rlimit before, own;
    ph_monitor_destroy(fixture->monitor);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    own = (struct rlimit){.rlim_cur = 1500, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &own), 0);
    mode_t mask = umask(037);
    assert_int_equal(ph_monitor_create(PH_KEEPER_PATH, false, &fixture->monitor, NULL), 0);
    place_init(&place, fixture);
    ASSERT_PRINTS(&place, "0022\n1024\n", script, "nice=0");
    place.configured = true;
    ASSERT_PRINTS(&place, "0037\n1500\nlives\n", script, "nice=0");
    ASSERT_PRINTS(&place, "0022\n1024\n", script, "umask=022", "limit.nofile=1024",
                  "sigpipe=default");
    place_destroy(&place);
    umask(mask);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
}

/* `group=` replaces the user's own group, and needs no `user=`. */
static void a_group_is_taken_on(void **state)
{
    struct place place;
    place_init(&place, *state);
    if (geteuid() == 0) {
        ASSERT_PRINTS(&place, "0 12345 12345\n", "echo $(id -u) $(id -g) $(id -G)", "group=12345");
        ASSERT_PRINTS(&place, "nobody daemon daemon\n", "echo $(id -un) $(id -gn) $(id -Gn)",
                      "user=nobody", "group=daemon");
        ASSERT_PRINTS(&place, "nobody nobody\n", "echo $(id -un) $USER", "user=65534");
    }
    LAUNCH(&place, "group=nosuchgroup", "--", "true");
    assert_string_equal(place_await_down(&place).exit.text, "no group 'nosuchgroup'");
    place_destroy(&place);
}

/* ---- The environment ------------------------------------------------------------------------- */

static void write_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

/* An env_file is read at each start. Variables of the spec override it. */
static void an_environment_comes_from_a_file(void **state)
{
    static const char script[] = "echo \"$A|$B|$C|$D|$E\"";
    struct fixture *fixture = *state;
    struct place place;
    char key[128], why[200];
    snprintf(key, sizeof key, "env_file=%s", fixture->file);
    place_init(&place, fixture);
    write_file(fixture->file, "# for the shop\n\nA=1\r\nexport B = two words \n"
                              "C=\"say \\\"hi\\\" $A\"\nD='a #b'\nE=5\nE=6=7");
    ASSERT_PRINTS(&place, "1|two words|say \"hi\" $A|a #b|6=7\n", script, key);
    ASSERT_PRINTS(&place, "0|two words|say \"hi\" $A|a #b|6=7\n", script, key, "env.A=0");
    write_file(fixture->file, "\ufeffA=saved on Windows\r\n");
    ASSERT_PRINTS(&place, "saved on Windows||||\n", script, key);
    write_file(fixture->file, "A=1\nB\n");
    snprintf(why, sizeof why, "environment file '%s', line 2: write NAME=VALUE", fixture->file);
    LAUNCH(&place, key, "--", "true");
    assert_string_equal(place_await_down(&place).exit.text, why);
    unlink(fixture->file);
    LAUNCH(&place, key, "--", "true");
    assert_int_equal(place_await_down(&place).exit.value, ENOENT);
    place_destroy(&place);
}

/* A variable that is set again keeps its first place and gets its last value. */
static void variables_keep_their_order(void **state)
{
    static const char script[] = "tr '\\0' '\\n' </proc/$$/environ | grep '^.='";
    struct fixture *fixture = *state;
    struct place place;
    char key[128];
    snprintf(key, sizeof key, "env_file=%s", fixture->file);
    place_init(&place, fixture);
    write_file(fixture->file, "Z=1\nB=2\nZ=3\nM=4\nZ=5\nB=6\n");
    ASSERT_PRINTS(&place, "Z=5\nB=7\nM=4\nA=8\n", script, key, "env.B=7", "env.A=8");
    place_destroy(&place);
}

/* Lines of an env_file may end with CR and begin with a byte order mark; a CR in a value stays. */
static void an_environment_file_may_come_from_any_editor(void **state)
{
    static const char script[] = "echo \"$A|$B|$C\" | tr '\\r' R";
    static const char *const files[][2] = {
        {"# c\rA=1\r\rB='2'\r", "1|2|\n"},
        {"A=1\rB=2", "1|2|\n"},
        {"A=1\n\ufeffB=2\n\ufeff# c\n", "1|2|\n"},
        {"A=x\ry\nB='x\rC=3'\n", "xRy|xRC=3|\n"},
    };
    struct fixture *fixture = *state;
    struct place place;
    char key[128];
    snprintf(key, sizeof key, "env_file=%s", fixture->file);
    place_init(&place, fixture);
    for (size_t i = 0; i < PH_COUNT_OF(files); i++) {
        write_file(fixture->file, files[i][0]);
        ASSERT_PRINTS(&place, files[i][1], script, key);
    }
    write_file(fixture->file, "A=1\rB");
    LAUNCH(&place, key, "--", "true");
    assert_non_null(strstr(place_await_down(&place).exit.text, "line 2: write NAME=VALUE"));
    place_destroy(&place);
}

/* ---- Standard descriptors -------------------------------------------------------------------- */

/* With stdin=open the standard input never ends, for programs that exit at its end. */
static void standard_input_may_stay_open(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "--", fixture->self, "listens");
    assert_int_equal(place_await_down(&place).exit.value, 1);
    LAUNCH(&place, "stdin=open", "--", fixture->self, "listens");
    assert_int_equal(place_await_down(&place).exit.value, 2);
    place_destroy(&place);
}

/* A program can open /dev/stdout and /dev/stderr by name, also as another user. */
static void output_can_be_opened_by_name(void **state)
{
    static const char script[] = "echo out > /dev/stdout; echo err > /dev/stderr";
    struct place place;
    place_init(&place, *state);
    ASSERT_PRINTS(&place, "out\nerr\n", script, "stderr=split");
    if (geteuid() == 0)
        ASSERT_PRINTS(&place, "out\nerr\n", script, "user=nobody");
    place_destroy(&place);
}

int main(int argc, char **argv)
{
    daemon_victim_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(stop_mode_says_who_is_told),
        TEST(group_has_time_to_end),
        TEST(daemon_below_a_deaf_shell_has_its_time),
        TEST(other_groups_are_told_next),
        TEST(other_group_below_a_deaf_shell_is_told),
        TEST(end_is_seen_by_a_busy_keeper),
        TEST(other_groups_are_told_from_the_top_down),
        TEST(job_of_a_group_that_is_told_later_has_its_time),
        TEST(orphan_has_its_time),
        TEST(daemon_that_leaves_its_group_is_not_told_again),
        TEST(stray_that_the_stop_has_missed_has_its_time),
        TEST(helpers_that_will_not_react_are_not_waited_for),
        TEST(zombie_is_not_waited_for),
        TEST(process_runs_without_its_first_thread),
        cmocka_unit_test(winch_is_ignored_unless_it_is_caught),
        TEST(descendant_without_a_mark_may_notify),
        TEST(rest_of_a_group_is_killed),
        TEST(stop_signal_comes_once),
        TEST(bounds_are_set),
        cmocka_unit_test(infinite_descriptors_are_the_most_of_the_kernel),
        TEST(configured_children_have_the_bounds_of_the_node),
        TEST(a_group_is_taken_on),
        TEST(an_environment_comes_from_a_file),
        TEST(variables_keep_their_order),
        TEST(an_environment_file_may_come_from_any_editor),
        TEST(standard_input_may_stay_open),
        TEST(output_can_be_opened_by_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
