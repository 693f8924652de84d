/* An operator at the real program: the three stories of docs/console.md with their keys, and what
 * the console hands to files and other programs. Files are written to the test's own directory. */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/lib/canned.h"
#include "tests/lib/eventually.h"
#include "tests/lib/vt.h"

static int set_up(void **state)
{
    *state = calloc(1, sizeof(struct vt));
    return 0;
}

static int tear_down(void **state)
{
    vt_stop(*state);
    free(*state);
    return 0;
}

static void open_with(struct vt *vt, const char *variable, const char *option, const char *awaited)
{
    const char *const environment[] = {"TERM=xterm-256color", "LANG=C.UTF-8", "HOME=/nonexistent",
                                       "PATH=/usr/bin:/bin",  variable,       NULL};
    vt_start(vt, 24, 80, environment, (const char *[]){option, NULL});
    vt_await(vt, awaited);
}

static void step(struct vt *vt, const char *keys, const char *awaited)
{
    vt_send(vt, keys);
    vt_await(vt, awaited);
}

static bool has_written(const struct vt *vt, const char *bytes)
{
    return memmem(vt->raw, vt->raw_length, bytes, strlen(bytes));
}

static void assert_file_has(const char *path, const char *text)
{
    struct ph_text file = PH_TEXT_INIT;
    assert_true(read_whole(path, &file));
    if (!strstr(ph_text_str(&file), text))
        fail_msg("%s lacks %s:\n%s", path, text, ph_text_str(&file));
    ph_text_fini(&file);
}

static void mend_the_service(struct vt *vt)
{
    vt_await(vt, "1 failed, newest: web, exited with code 1");
    step(vt, "\r", "port 80 needs root, try 8080");
    step(vt, "E", "web 80");
    step(vt, "80\r", "It works on 1 child.");
    step(vt, "\t\r", "> web          ● running");
}

static void drain_a_node(struct vt *vt)
{
    step(vt, "7", "PLAN for a drain");
    step(vt, "D", "│ It moves ");
    step(vt, "\t\r", " left, about ");
    vt_await(vt, ":drain 'n1'  ok");
    step(vt, "B", "│ undrain 'n1'");
    step(vt, "\t\r", ":undrain 'n1'  ok");
}

static void look_at_the_night(struct vt *vt)
{
    step(vt, "4!", "child_failed     web");
    step(vt, "schild_failed\r", "── child_failed");
    step(vt, "t", "AS OF");
    step(vt, "2g", "> web          ! failed");
    step(vt, "K", "this is the past");
    step(vt, "01", "failed 0");
}

/* In the demo a service is mended, a node is drained and the past is looked at, by the screen
 * alone. */
static void the_three_stories_come_true(void **state)
{
    struct vt *vt = *state;
    open_with(vt, NULL, "--demo", "Nodes 3");
    mend_the_service(vt);
    drain_a_node(vt);
    look_at_the_night(vt);
    vt_send(vt, "Q");
    assert_int_equal(vt_await_end(vt), 0);
    vt_assert_restored(vt);
}

/* All that a filter shows is tagged, stopped and brought back, and the recording is that script. */
static void tagged_children_stop_and_return(void **state)
{
    struct vt *vt = *state;
    open_with(vt, NULL, "--name=n1", "LIVE");
    step(vt, ":record script\r:start a-[1..2] b module=echo\r2/a-\r", "2 of 3");
    step(vt, "*", "2 tagged");
    step(vt, ":restart a-2\r", "~a-2");
    step(vt, "K", "1 of them restarted or moved after you chose");
    vt_await(vt, "Undo with B: start 'a-1' and so on");
    step(vt, "\t\r", "a-2  is gone");
    step(vt, "B\t\r", "2 of 3");
    step(vt, ":stop nobody\r", "failed (3)");
    step(vt, ":record off\r", "record: written");
    assert_file_has("script",
                    "restart a-2\nstop 'a-1' 'a-2'\nstart 'a-1' 'a-2'\n# failed: stop nobody\n");
}

/* An export has all rows, not only the visible ones. It replaces no file, and runs no second
 * command. */
static void rows_go_to_files_and_the_pager(void **state)
{
    struct vt *vt = *state;
    open_with(vt, "PAGER=cat >paged; kill -INT 0", "--name=n1", "LIVE");
    step(vt, ":start w-[1..6000] module=echo\r2", "6,000 of 6,000");
    step(vt, "erows.jsonl\r", "export: written");
    step(vt, ":screen save rows.jsonl\r", "File exists");
    assert_file_has("rows.jsonl", "\"id\":\"w-6000\"");
    step(vt, ":screen save screen\r", "screen: written");
    assert_file_has("screen", "> w-1 ");
    step(vt, "y", "copy: w-1");
    assert_true(has_written(vt, "\x1b]52;c;dy0x\a"));
    step(vt, "/id = x ; stop all\renever\r", "the filter has an error");
    step(vt, ":start p -- sh -c 'printf \"a\\033b\\n\"; exec sleep 1000'\r6", "a\\x1Bb");
    step(vt, "|", "pager: closed");
    assert_file_has("paged", "a\\x1bb");
    step(vt, "1", "Children 6,001");
}

/* The operator's file binds keys and asks for the mouse, which even a crash switches off again. */
static void settings_bind_keys_and_the_mouse(void **state)
{
    struct vt *vt = *state;
    mkdir("prochub", 0700);
    FILE *file = fopen("prochub/console", "w");
    fputs("# mine\nmouse on\nbind all F2 count\nstart x module=echo\n", file);
    fclose(file);
    open_with(vt, "XDG_CONFIG_HOME=/proc/self/cwd", "--name=n1", "(line 4 of prochub/console)");
    step(vt, "\x1bOQ", "ms  0");
    step(vt, ":start w-[1..9] module=echo\r", "Children 9");
    step(vt, "\x1b[<0;27;1M\x1b[<0;27;1m", "> w-1");
    step(vt, "\x1b[<0;5;6M\x1b[<0;5;6m", "> w-3");
    step(vt, "\x1b[<65;5;6M", "> w-4");
    step(vt, "\x1b[<0;5;3M", "sort id desc");
    assert_true(has_written(vt, "\x1b[?1000h") && !has_written(vt, "\x1b[?1000l"));
    assert_false(has_written(vt, "\x1b[?2026h")); /* this terminal has not said that it can */
    kill(vt->pid, SIGABRT);
    vt_await_end(vt);
    assert_true(has_written(vt, "\x1b[?1000l"));
}

/* A screen reader gets plain lines, and hears of a failure and of its end without asking. */
static void a_screen_reader_hears_alerts(void **state)
{
    struct vt *vt = *state;
    open_with(vt, "ACCESSIBLE=1", "--name=n1", "prochub>");
    step(vt, "start x module=crash max_restarts=0 ; send x crash\n",
         "alert: 1 failed, newest: x, ");
    step(vt, "restart x\n", "over: 1 failed");
    assert_false(has_written(vt, "\x1b"));
}

/* `shutdown` ends the node of a plain console, too. Its signal races with its result. */
static void shutdown_ends_the_plain_console(void **state)
{
    struct vt *vt = *state;
    for (int round = 0; round < 10; round++) {
        vt_stop(vt);
        open_with(vt, "ACCESSIBLE=1", "--yes", "prochub>");
        vt_send(vt, "shutdown\n");
        assert_int_equal(vt_await_end(vt), 0);
    }
}

/* A configuration that waits does not hold up a `shutdown` from elsewhere. */
static void shutdown_ends_a_console_that_is_not_open(void **state)
{
    struct vt *vt = *state;
    FILE *file = fopen("slow", "we");
    assert_non_null(file);
    fprintf(file,
            "node control=ipc://slow.sock\n"
            "start k -- '%s/prochub' attach ipc://slow.sock -e shutdown\n"
            "sleep 1h\n",
            getenv("PH_BUILD_DIR"));
    assert_int_equal(fclose(file), 0);
    open_with(vt, "HOME=/nonexistent", "--config=slow", "");
    assert_int_equal(vt_await_end(vt), 0);
}

/* The node does not wait for an operator who has left a pager open. */
static void a_pager_ends_with_the_console(void **state)
{
    struct vt *vt = *state;
    static const struct {
        const char *pager;
        int signal;
    } cases[] = {
        {"PAGER=echo paging; sleep 1000 | cat", SIGTERM},
        {"PAGER=echo paging; sleep 1000 | cat", SIGHUP},
        {"PAGER=echo paging; exec sleep 1000", SIGTERM},
        {"PAGER=stty -echo </dev/tty; echo paging; sleep 1000", SIGTERM},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        vt_stop(vt);
        open_with(vt, cases[i].pager, "--name=n1", "LIVE");
        step(vt, "2|", "paging");
        kill(vt->pid, cases[i].signal);
        assert_int_equal(WEXITSTATUS(vt_await_end(vt)), 128 + cases[i].signal);
        vt_assert_restored(vt);
    }
}

/* False: nobody reads yet. */
static bool feeds_pipe(void *line)
{
    int fd = open("pipe", O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    return fd >= 0 && write(fd, line, strlen(line)) > 0 && close(fd) == 0;
}

/* Ctrl-C ends a `source` that waits for a writer, and a later one gets what is written. */
static void source_of_a_pipe_can_be_canceled(void **state)
{
    struct vt *vt = *state;
    char line[] = "start v module=echo\n";
    assert_int_equal(mkfifo("pipe", 0600), 0);
    open_with(vt, "HOME=/nonexistent", "--name=n1", "LIVE");
    step(vt, ":start w module=echo ; source pipe\r", "Children 1");
    vt_send(vt, "\x03");
    vt_await_gone(vt, "Ctrl-C ends it");
    vt_send(vt, ":source pipe\r");
    assert_true(eventually(feeds_pipe, line, 20000));
    vt_await(vt, "Children 2");
}

#define IN_TERMINAL(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

/* A file that cannot be written is told at once, and is not in the way of the next try. The limit
 * of their size leaves room for a frame of the screen. */
static void full_disk_is_told_and_leaves_no_file(void **state)
{
    enum { ROOM = 8192 };
    struct vt *vt = *state;
    struct rlimit before;
    char line[ROOM / 2];
    open_with(vt, NULL, "--name=n1", "LIVE");
    step(vt, ":start w-[1..1000] module=echo\r2", "1,000 of 1,000");
    assert_int_equal(prlimit(vt->pid, RLIMIT_FSIZE, NULL, &before), 0);
    assert_int_equal(prlimit(vt->pid, RLIMIT_FSIZE, &(struct rlimit){ROOM, before.rlim_max}, NULL),
                     0);
    step(vt, ":export rows\r", "File too large");
    step(vt, ":record gap\r", "commands are recorded");
    snprintf(line, sizeof line, ":let x %03000d\r", 0);
    for (int i = 0; i < 3; i++)
        vt_send(vt, line);
    vt_await(vt, "record: the file could not be written");
    assert_int_equal(prlimit(vt->pid, RLIMIT_FSIZE, &before, NULL), 0);
    step(vt, ":export rows\r", "export: written");
    assert_true(unlink("gap") == 0 && unlink("rows") == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_TERMINAL(the_three_stories_come_true),
        IN_TERMINAL(tagged_children_stop_and_return),
        IN_TERMINAL(rows_go_to_files_and_the_pager),
        IN_TERMINAL(settings_bind_keys_and_the_mouse),
        IN_TERMINAL(a_screen_reader_hears_alerts),
        IN_TERMINAL(shutdown_ends_the_plain_console),
        IN_TERMINAL(shutdown_ends_a_console_that_is_not_open),
        IN_TERMINAL(a_pager_ends_with_the_console),
        IN_TERMINAL(source_of_a_pipe_can_be_canceled),
        IN_TERMINAL(full_disk_is_told_and_leaves_no_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
