#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "engine/base/base.h"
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

/* A script in a variable, which needs a moment to end. */
static const char slow_daemon[] =
    "env.DAEMON=left=9999; trap 'echo told; left=10' TERM; echo ready; "
    "while [ $((left -= 1)) -gt 0 ]; do sleep 0.01; done; echo saved";

static bool is_told(void *arg)
{
    return strstr(place_output(arg).text, "told\n") != NULL;
}

/* The shell dies of the signal at once. Its daemon ends only when that shell has been reaped. */
static void group_has_time_to_end(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "sh", "-c",
           "exec 2>/dev/null; sh -c 'trap \"while kill -0 $PPID; do sleep 0.01; done; sleep 0.1; "
           "echo saved; exit\" TERM; echo ready; while :; do sleep 0.01; done'; true");
    assert_true(eventually(is_ready, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    assert_int_equal(place_await_down(&place).exit.value, SIGTERM);
    assert_string_equal(place_output(&place).text, "ready\nsaved\n");
    place_destroy(&place);
}

/* The subshell above the daemon ignores the signal. */
static void daemon_below_a_deaf_shell_has_its_time(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, slow_daemon, "--", "sh", "-c",
           "exec 2>/dev/null; (trap '' TERM; env --default-signal=TERM sh -c \"$DAEMON\"; true) & "
           "wait");
    assert_true(eventually(is_ready, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "ready\ntold\nsaved\n");
    place_destroy(&place);
}

/* As the command of su, it has lost its marks and has a session of its own. It gets the signal
 * once, although its own parent ends first. */
static void other_groups_are_told_next(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, slow_daemon, "--", "sh", "-c",
           "exec 2>/dev/null; prlimit --locks=unlimited: env -u PROCHUB_TOKEN "
           "setsid sh -c 'sh -c \"$DAEMON\"; true'; true");
    assert_true(eventually(is_ready, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "ready\ntold\nsaved\n");
    place_destroy(&place);
}

/* One helper ignores the signal, and the other one is forked after it. No kill is ordered here. */
static void helpers_that_will_not_react_are_not_waited_for(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "stop_signal=INT", "--", "sh", "-c",
           "trap 'env --default-signal=INT sleep 1000 & sleep 0.05; exit' INT; sleep 1000 & "
           "sleep 0.05; echo ready; wait");
    assert_true(eventually(is_ready, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_CODE);
    place_destroy(&place);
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

/* umask, niceness and limits are set. A limit that cannot be set fails the start. */
static void bounds_are_set(void **state)
{
    static const char script[] = "umask; nice; ulimit -Sn; ulimit -Hn; ulimit -c";
    struct place place;
    place_init(&place, *state);
    ASSERT_PRINTS(&place, "0027\n7\n500\n600\n0\n", script, "umask=027", "nice=7",
                  "limit.nofile=500:600", "limit.core=0");
    LAUNCH(&place, "limit.nofile=infinity", "--", "true"); /* more than the kernel allows */
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_non_null(strstr(now.exit.text, "cannot set nice= or a limit. of 'true'"));
    place_destroy(&place);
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
    write_file(fixture->file, "A=1\nB\n");
    snprintf(why, sizeof why, "environment file '%s', line 2: write NAME=VALUE", fixture->file);
    LAUNCH(&place, key, "--", "true");
    assert_string_equal(place_await_down(&place).exit.text, why);
    unlink(fixture->file);
    LAUNCH(&place, key, "--", "true");
    assert_int_equal(place_await_down(&place).exit.value, ENOENT);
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
        TEST(helpers_that_will_not_react_are_not_waited_for),
        TEST(descendant_without_a_mark_may_notify),
        TEST(rest_of_a_group_is_killed),
        TEST(stop_signal_comes_once),
        TEST(bounds_are_set),
        TEST(configured_children_have_the_bounds_of_the_node),
        TEST(a_group_is_taken_on),
        TEST(an_environment_comes_from_a_file),
        TEST(standard_input_may_stay_open),
        TEST(output_can_be_opened_by_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
