#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "engine/child/process/notify.h"
#include "tests/lib/daemon_victim.h"
#include "tests/lib/eventually.h"
#include "tests/lib/place.h"

/* What daemons for systemd rely on: sd_notify(3), systemd.kill(5), systemd.exec(5). */

enum { MORE_MS = 60000 };

/* ---- The watchdog ---------------------------------------------------------------------------- */

static bool has_asked(void *arg)
{
    return place_snapshot(arg).more_ms > 0;
}

/* After the stop signal the watchdog does not kill a program, and it may ask for more time. */
static void watchdog_rests_while_a_program_stops(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "watchdog=3s", "shutdown=1m", "ready=notify", "--", fixture->self, "closes");
    place_await_up(&place);
    place_order(&place, PH_ORDER_STOP);
    assert_true(eventually(has_asked, &place, SOON_MS));
    struct place now = place_await_down(&place);
    assert_int_equal(now.more_ms, MORE_MS);
    assert_int_equal(now.exit.how, PH_EXIT_CODE);
    assert_int_equal(now.exit.value, 7);
    assert_false(now.exit.unasked);
    place_destroy(&place);
}

/* The hub can tell the end of a job from one that its order to save has caused. */
static void end_without_an_order_says_so(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "true");
    assert_true(place_await_down(&place).exit.unasked);
    place_destroy(&place);
}

/* A program that stops by itself is killed if it is silent for longer than a stop may take. */
static void watchdog_is_patient_with_who_is_stopping(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "watchdog=3s", "shutdown=1m", "ready=notify", "--", fixture->self, "leaves");
    assert_int_equal(place_await_down(&place).exit.value, 8);
    LAUNCH(&place, "watchdog=100ms", "shutdown=300ms", "ready=notify", "--", fixture->self,
           "speaks", "READY=1\nSTOPPING=1");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_FAILED);
    assert_string_equal(now.exit.text, "watchdog: no WATCHDOG=1 for 300 ms");
    place_destroy(&place);
}

/* The watchdog does not kill a program while it saves its state. */
static void watchdog_is_patient_with_who_saves(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "watchdog=3s", "shutdown=1m", "socket=yes", "--", fixture->self, "saves");
    place_await_up(&place);
    place_order(&place, PH_ORDER_SAVE);
    struct place now = place_await_down(&place);
    assert_string_equal(now.exit.text, "");
    assert_int_equal(now.saves, 1);
    place_destroy(&place);
}

/* WATCHDOG=trigger ends a program, with or without a watchdog. */
static void trigger_needs_no_watchdog(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "speaks", "READY=1", "WATCHDOG=trigger");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_FAILED);
    assert_string_equal(now.exit.text, "watchdog: the program asked for it (WATCHDOG=trigger)");
    place_destroy(&place);
}

/* ---- Datagrams ------------------------------------------------------------------------------- */

/* A program in another network namespace cannot reach an abstract address, but a path that the spec
 * names. The path exists as long as the program; one that was left there is replaced. */
static void spec_may_name_the_socket(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char key[128];
    const char *path = key + strlen("env.NOTIFY_SOCKET=");
    snprintf(key, sizeof key, "env.NOTIFY_SOCKET=%s/notify", fixture->dir);
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    memcpy(name.sun_path, path, strlen(path));
    int left = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(left, (const struct sockaddr *)&name, sizeof name), 0);
    place_init(&place, fixture);
    LAUNCH(&place, "ready=notify", key, "--", "true");
    assert_non_null(strstr(place_await_down(&place).exit.text, "Address already in use"));
    close(left);
    LAUNCH(&place, "ready=notify", key, "--", "sh", "-c",
           "unshare -n true && exec unshare -n \"$0\" \"$@\"; exec \"$0\" \"$@\"", fixture->self,
           "speaks", "READY=1");
    place_await_up(&place);
    place_end(&place);
    assert_int_equal(access(path, F_OK), -1);
}

static bool exists(void *path)
{
    return access(path, F_OK) == 0;
}

/* A program is not killed for a silence that a removed socket explains, but for the next one. */
static void watchdog_renews_a_removed_socket(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char key[128], *path = key + strlen("env.NOTIFY_SOCKET=");
    snprintf(key, sizeof key, "env.NOTIFY_SOCKET=%s/notify", fixture->dir);
    place_init(&place, fixture);
    LAUNCH(&place, "watchdog=1s", key, "--", "sleep", "1000");
    place_await_up(&place);
    assert_int_equal(unlink(path), 0);
    assert_true(eventually(exists, path, SOON_MS));
    assert_non_null(strstr(place_await_down(&place).exit.text, "watchdog"));
    assert_false(exists(path));
    place_destroy(&place);
}

/* An invalid line does not affect the others. A NUL at the end of a datagram is allowed. */
static void odd_lines_are_skipped_alone(void **state)
{
    static const char *const datagrams[] = {
        "READY=1",
        "READY=1\nhello",
        "=\nREADY=1",
        "FDNAME=a:b\nREADY=1",
        "WATCHDOG_USEC=soon\nREADY=1",
        "READY=1\nEXTEND_TIMEOUT_USEC=-1",
        "FDSTOREREMOVE=1\nREADY=1",
    };
    struct fixture *fixture = *state;
    struct ph_monitor_stats stats;
    struct place place;
    place_init(&place, fixture);
    for (size_t i = 0; i < PH_COUNT_OF(datagrams); i++) {
        LAUNCH(&place, "ready=notify", "--", fixture->self, "speaks", datagrams[i]);
        place_await_up(&place);
        place_order(&place, PH_ORDER_KILL);
        place_await_down(&place);
    }
    ph_monitor_stats_any(fixture->monitor, &stats);
    assert_int_equal(stats.notify_invalid, PH_COUNT_OF(datagrams) - 1);
    place_destroy(&place);
}

static bool says_quiet(void *arg)
{
    struct ph_process_info info;
    ph_process_inspect_any(((struct place *)arg)->process, &info);
    return strcmp(info.status, "quiet") == 0;
}

/* A long status is cut between two characters. */
static void long_status_keeps_whole_characters(void **state)
{
    (void)state;
    char message[PH_NOTIFY_BYTES];
    struct ph_notify notify;
    int length = snprintf(message, sizeof message, "STATUS=%*s€", PH_NOTIFY_STATUS_MAX - 2, "");
    assert_null(ph_notify_parse(message, (size_t)length, &notify));
    assert_int_equal(strlen(notify.status), PH_NOTIFY_STATUS_MAX - 2);
}

/* WATCHDOG_USEC=0 ends the watchdog. */
static void watchdog_can_be_switched_off(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "watchdog=300ms", "ready=notify", "--", fixture->self, "speaks",
           "READY=1\nWATCHDOG_USEC=0\nSTATUS=quiet");
    place_await_up(&place);
    assert_true(eventually(says_quiet, &place, SOON_MS));
    struct place other;
    place_init(&other, fixture);
    LAUNCH(&other, "watchdog=600ms", "--", "sleep", "1000");
    place_await_down(&other); /* its timeout has passed, and that of the first one long before */
    assert_false(place_is_down(&place));
    place_destroy(&other);
    place_end(&place);
}

/* ---- Signals --------------------------------------------------------------------------------- */

/* A program that was halted by SIGSTOP continues for the stop signal, and can exit normally. */
static void halted_programs_go_on_to_end(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "closes");
    place_await_up(&place);
    int pid = place_pid(&place);
    place_signal(&place, SIGSTOP);
    assert_true(eventually(is_stopped, &pid, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    assert_int_equal(place_await_down(&place).exit.value, 7);
    place_destroy(&place);
}

/* SIGPIPE ends a program, unless its spec has sigpipe=ignore. */
static void sigpipe_is_as_the_spec_says(void **state)
{
    static const char script[] = "trap '' USR1; (sleep 0; kill -PIPE $$); exit 5";
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "--", "sh", "-c", script);
    assert_int_equal(place_await_down(&place).exit.value, SIGPIPE);
    LAUNCH(&place, "sigpipe=ignore", "--", "sh", "-c", script);
    assert_int_equal(place_await_down(&place).exit.value, 5);
    LAUNCH(&place, "sigpipe=default", "--", "sh", "-c", script);
    assert_int_equal(place_await_down(&place).exit.value, SIGPIPE);
    place_destroy(&place);
}

/* A program starts with no signal ignored, not even one that the C library reserves. */
static void no_signal_is_ignored(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "--", "grep", "SigIgn", "/proc/self/status");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "SigIgn:\t0000000000000000\n");
    place_destroy(&place);
}

/* Each instance gets a blocking socket, even if the last one has set O_NONBLOCK. */
static void listening_socket_blocks_again(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    for (int i = 0; i < 2; i++) {
        LAUNCH(&place, "listen=tcp://127.0.0.1:*", "--", fixture->self, "unblocks");
        assert_int_equal(place_await_down(&place).exit.value, 0);
    }
    place_destroy(&place);
}

/* More time holds if it is asked for before the program is up, or before STOPPING=1. */
static void more_time_is_not_forgotten(void **state)
{
    struct fixture *fixture = *state;
    struct place early, stopping, other;
    place_init(&early, fixture);
    place_init(&stopping, fixture);
    place_init(&other, fixture);
    LAUNCH(&early, "watchdog=300ms", "ready=notify", "alive=200ms", "--", fixture->self, "speaks",
           "READY=1\nEXTEND_TIMEOUT_USEC=60000000", "READY=1");
    LAUNCH(&stopping, "watchdog=300ms", "shutdown=400ms", "ready=notify", "--", fixture->self,
           "speaks", "READY=1\nEXTEND_TIMEOUT_USEC=60000000", "STOPPING=1");
    place_await_up(&early);
    assert_true(eventually(place_has_note, &stopping, SOON_MS));
    LAUNCH(&other, "watchdog=800ms", "--", "sleep", "1000");
    place_await_down(&other); /* its timeout has passed, and theirs long before */
    assert_false(place_is_down(&early));
    assert_false(place_is_down(&stopping));
    place_destroy(&other);
    place_end(&early);
    place_end(&stopping);
}

/* More time ends with the next WATCHDOG=1, and with the instance. */
static void more_time_is_used_up(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "watchdog=100ms", "ready=notify", "--", fixture->self, "speaks",
           "READY=1\nEXTEND_TIMEOUT_USEC=60000000", "WATCHDOG=1");
    assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_FAILED);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "speaks", "EXTEND_TIMEOUT_USEC=60000000",
           "WATCHDOG=trigger");
    place_await_down(&place);
    LAUNCH(&place, "watchdog=100ms", "--", "sleep", "1000");
    assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_FAILED);
    place_destroy(&place);
}

/* Time for the start ends with the first READY=1, and any extension with a new interval. */
static void more_time_ends_with_the_start_or_a_new_interval(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "watchdog=100ms", "ready=notify", "--", fixture->self, "speaks",
           "EXTEND_TIMEOUT_USEC=600000000", "READY=1");
    assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_FAILED);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "speaks",
           "READY=1\nEXTEND_TIMEOUT_USEC=600000000", "WATCHDOG_USEC=100000");
    assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_FAILED);
    place_destroy(&place);
}

int main(int argc, char **argv)
{
    daemon_victim_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(watchdog_rests_while_a_program_stops),
        TEST(end_without_an_order_says_so),
        TEST(watchdog_is_patient_with_who_is_stopping),
        TEST(watchdog_is_patient_with_who_saves),
        TEST(trigger_needs_no_watchdog),
        TEST(spec_may_name_the_socket),
        TEST(watchdog_renews_a_removed_socket),
        TEST(odd_lines_are_skipped_alone),
        cmocka_unit_test(long_status_keeps_whole_characters),
        TEST(watchdog_can_be_switched_off),
        TEST(halted_programs_go_on_to_end),
        TEST(sigpipe_is_as_the_spec_says),
        TEST(no_signal_is_ignored),
        TEST(listening_socket_blocks_again),
        TEST(more_time_is_not_forgotten),
        TEST(more_time_is_used_up),
        TEST(more_time_ends_with_the_start_or_a_new_interval),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
