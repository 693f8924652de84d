/* The console of the real program in a terminal: what a person sees, and what stays when it ends.
 */
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "tests/lib/eventually.h"
#include "tests/lib/vt.h"

static const char *const usual[] = {"TERM=xterm-256color", "LANG=C.UTF-8", "HOME=/nonexistent",
                                    NULL};
static const char *const embedded[] = {"--name", "n1", NULL};

static int set_up(void **state)
{
    struct vt *vt = malloc(sizeof *vt);
    vt_start(vt, 24, 80, usual, embedded);
    vt_await(vt, "LIVE");
    *state = vt;
    return 0;
}

/* A terminal in which the test starts the program itself. */
static int set_up_closed(void **state)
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

/* ---- What is seen ---- */

/* The first screen is the overview of the node; quitting leaves nothing behind. */
static void it_opens_and_quits(void **state)
{
    struct vt *vt = *state;
    assert_true(vt->alternate);
    vt_await(vt, "n1/default [1Overview]");
    vt_await(vt, "Gate open");
    vt_send(vt, "Q");
    int status = vt_await_end(vt);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    vt_assert_restored(vt);
}

/* What is typed after a colon runs, and its effect is on the screen. */
static void typed_commands_run(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":start x module=echo\r");
    vt_await(vt, "Children 1 ");
    vt_send(vt, ":sta\t");
    vt_await(vt, "start  ");
    vt_send(vt, "\x1b");
    vt_await_gone(vt, ":sta ");
    vt_send(vt, ":nonsense\r");
    vt_await(vt, "failed (2)");
    vt_send(vt, ":stop x\r");
    vt_await(vt, "Children 0 ");
    vt_send(vt, ":exit 7\r");
    int status = vt_await_end(vt);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 7);
    vt_assert_restored(vt);
}

/* Keys 1 to 7 show seven views, and ? their keys. */
static void digits_choose_the_view(void **state)
{
    static const char *const titles[] = {"[1Overview]", "[2Children]", "[3Moves]", "[4Events]",
                                         "[5Hooks]",    "[6Logs]",     "[7Nodes]"};
    struct vt *vt = *state;
    for (size_t i = 0; i < PH_COUNT_OF(titles); i++) {
        char key[2] = {(char)('7' - (int)i), 0};
        vt_send(vt, key);
        vt_await(vt, titles[PH_COUNT_OF(titles) - 1 - i]);
    }
    vt_send(vt, "2?");
    vt_await(vt, "HELP for Children");
    vt_send(vt, "q");
    vt_await_gone(vt, "HELP");
}

/* The node filters and sorts; the count is its count. */
static void children_are_listed_filtered_and_sorted(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":start w-[1..500] module=counter\r2");
    vt_await(vt, "500 of 500");
    vt_await(vt, "> w-1 ");
    vt_send(vt, "G");
    vt_await(vt, "> w-500 ");
    vt_send(vt, "/w-49\r");
    vt_await(vt, "11 of 500");
    vt_await(vt, "> w-49 ");
    vt_send(vt, "r");
    vt_await(vt, "> w-499 ");
    vt_send(vt, "/state = failed\r");
    vt_await(vt, "no child matches");
    vt_send(vt, "/no such field = 1\r");
    vt_await(vt, "? of 500");
    vt_send(vt, "/\r");
    vt_await(vt, "500 of 500");
}

/* Stopping asks; Enter alone cancels. The detail of a child opens and closes. */
static void stopping_needs_consent(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":start x module=echo\r2");
    vt_await(vt, "> x ");
    vt_send(vt, "\r");
    vt_await(vt, "child x ");
    vt_await(vt, "module=echo");
    vt_send(vt, "\x1b");
    vt_await_gone(vt, "child x ");
    vt_send(vt, "K");
    vt_await(vt, "stop 'x'");
    vt_await(vt, "It works on 1 child.");
    vt_send(vt, "\r");
    vt_await(vt, "canceled");
    vt_await(vt, "1 of 1");
    vt_send(vt, "K\t\r");
    vt_await(vt, "0 of 0");
}

/* A console's own node ends with it, so leaving asks when there are children; --yes does not. */
static void leaving_children_needs_consent(void **state)
{
    struct vt *vt = *state;
    static const char *const sure[] = {"--name", "n1", "--yes", NULL};
    vt_start(vt, 24, 80, usual, embedded);
    vt_await(vt, "LIVE");
    vt_send(vt, ":start x module=echo\r");
    vt_await(vt, "Children 1 ");
    vt_send(vt, ":stop all\r");
    vt_await(vt, "It works on 1 child.");
    vt_send(vt, "\r");
    vt_await(vt, "canceled");
    vt_send(vt, "Q");
    vt_await(vt, "It ends node n1 and its 1 child.");
    vt_send(vt, "\r");
    vt_await_gone(vt, "It ends node");
    vt_send(vt, "Q");
    vt_await(vt, "It ends node");
    vt_send(vt, "\t\r");
    assert_int_equal(vt_await_end(vt), 0);
    vt_stop(vt);
    vt_start(vt, 24, 80, usual, sure);
    vt_await(vt, "LIVE");
    vt_send(vt, ":start x module=echo\r");
    vt_await(vt, "Children 1 ");
    vt_send(vt, "Q");
    assert_int_equal(vt_await_end(vt), 0);
    vt_stop(vt);
}

static void press_until(struct vt *vt, const char *key, const char *text)
{
    uint64_t deadline = ph_now_ms() + 20000;
    while (!vt_shows(vt, text) && ph_now_ms() < deadline) {
        vt_send(vt, key);
        vt_pump(vt, 20);
    }
    assert_true(vt_shows(vt, text));
}

/* Pasted text never acts as keys, whether the terminal marks it (xterm, tmux) or not (the Linux
 * console); on a `:` line it stays text. */
static void pasted_text_does_not_act(void **state)
{
    struct vt *vt = *state;
    static const char *const cases[][3] = {
        {"TERM=xterm-256color", "\x1b[200~", "\x1b[201~"},
        {"TERM=tmux-256color", "\x1b[200~", "\x1b[201~"},
        {"TERM=linux", "", ""},
    };
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        const char *const environment[] = {cases[i][0], "LANG=C.UTF-8", "HOME=/nonexistent", NULL};
        char text[64];
        vt_start(vt, 24, 80, environment, embedded);
        vt_await(vt, "LIVE");
        assert_non_null(memmem(vt->raw, vt->raw_length, "\x1b[?2004h", 8));
        snprintf(text, sizeof text, "%sthe Queen\r%s", cases[i][1], cases[i][2]);
        vt_send(vt, text);
        vt_await(vt, "pasted text is ignored");
        press_until(vt, "2", "[2Children]"); /* right behind a burst it is still the burst's */
        vt_send(vt, "1:");
        vt_await(vt, "Tab=complete");
        snprintf(text, sizeof text, "%sstart x module=echo\rQ\r%s", cases[i][1], cases[i][2]);
        vt_send(vt, text);
        vt_await(vt, ":start x module=echo ; Q");
        assert_true(vt_shows(vt, "Children 0 "));
        vt_stop(vt);
    }
}

/* A raised gate shows who holds it and counts down without any news from the node. */
static void a_lock_counts_down(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":lock name=deploy for=23s\r");
    vt_await(vt, "Gate at level 10  held by deploy");
    vt_await(vt, "opens in 1"); /* not one certain second: late frames can skip it */
    vt_send(vt, ":unlock name=deploy\r");
    vt_await(vt, "Gate open");
}

/* Events come newest first, with what led to them. */
static void events_are_streamed(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, "4:start x module=echo\r");
    vt_await(vt, "child_started");
    vt_send(vt, ":stop x\r");
    vt_await(vt, "child_stopped");
    vt_await(vt, "cause  ");
}

/* ---- Cost ---- */

/* While nothing changes nothing is written. */
static void an_idle_console_is_silent(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":start w-[1..100] module=counter\r2");
    vt_await(vt, "100 of 100");
    uint64_t deadline = ph_now_ms() + 20000;
    while (vt_pump(vt, 1500) && ph_now_ms() < deadline)
        continue;
    assert_int_equal(vt_pump(vt, 2500), 0);
}

/* Waits until the screen is another one. */
static bool changes_within(struct vt *vt, uint64_t ms)
{
    char *before = strdup(vt_text(vt));
    uint64_t deadline = ph_now_ms() + ms;
    while (strcmp(before, vt_text(vt)) == 0 && ph_now_ms() < deadline)
        vt_pump(vt, 100);
    bool changed = strcmp(before, vt_text(vt)) != 0;
    free(before);
    return changed;
}

/* The nodes are looked at also when nothing happens: links and times go on. */
static void nodes_are_live(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, "7");
    vt_await(vt, "RTT    UPTIME");
    for (unsigned i = 0; i < 3; i++) /* the first may still be the new view */
        assert_true(changes_within(vt, 20000));
}

/* A burst of sizes is one frame or few. */
static void a_burst_of_sizes_is_few_frames(void **state)
{
    struct vt *vt = *state;
    vt_pump(vt, 300);
    size_t before = vt->raw_length;
    for (int i = 0; i < 60; i++)
        vt_resize(vt, 20 + i % 10, 70 + i % 20);
    vt_pump(vt, 1000);
    assert_true(vt->raw_length - before < 15000);
}

/* ---- Sizes and terminals ---- */

/* Any size is survived, and no cell is stale: Ctrl-L changes nothing. */
static void every_size_is_survived(void **state)
{
    struct vt *vt = *state;
    uint64_t seed = 5;
    vt_send(vt, ":start w-[1..300] module=counter\r");
    for (int i = 0; i < 150; i++) {
        char key[2] = {"1234562?qjkG"[i % 12], 0};
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        vt_resize(vt, 1 + (int)((seed >> 33) % 60), 1 + (int)((seed >> 45) % 200));
        vt_send(vt, key);
        vt_pump(vt, i % 4 ? 0 : 60);
    }
    vt_resize(vt, 1, 1);
    vt_pump(vt, 100);
    vt_resize(vt, 30, 100);
    vt_send(vt, "qq2");
    vt_await(vt, "300 of 300");
    while (vt_pump(vt, 1500))
        continue;
    char *before = strdup(vt_text(vt));
    vt_send(vt, "\x0c");
    vt_pump(vt, 500);
    assert_string_equal(vt_text(vt), before);
    free(before);
}

/* A sequence like "\x1b[0;31m" that sets one of the eight colours. */
static bool raw_has_colour(const struct vt *vt)
{
    for (size_t i = 0; i + 2 < vt->raw_length; i++) {
        char sequence[32] = "";
        if (vt->raw[i] != '\x1b' || vt->raw[i + 1] != '[')
            continue;
        size_t left = vt->raw_length - i - 2;
        memcpy(sequence, vt->raw + i + 2, left < 31 ? left : 31);
        size_t length = strspn(sequence, "0123456789;");
        char *next = sequence;
        if (sequence[length] != 'm')
            continue;
        sequence[length] = '\0';
        for (char *part; next && (part = strsep(&next, ";"));) {
            if (strlen(part) == 2 && part[0] == '3' && part[1] < '8')
                return true;
        }
    }
    return false;
}

static void open_with(struct vt *vt, const char *term, const char *lang, const char *more)
{
    const char *const environment[] = {term, lang, "HOME=/nonexistent", more, NULL};
    vt_start(vt, 24, 80, environment, embedded);
}

static void fail_a_child(struct vt *vt)
{
    vt_send(vt, ":start x module=crash restart=temporary\r");
    vt_await(vt, "Children 1 ");
}

/* NO_COLOR and terminals without colours: the same words, no colours. */
static void monochrome_needs_no_colours(void **state)
{
    struct vt *vt = *state;
    static const char *const cases[][2] = {{"TERM=xterm-256color", "NO_COLOR=1"},
                                           {"TERM=vt100", "X=1"}};
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        open_with(vt, cases[i][0], "LANG=C.UTF-8", cases[i][1]);
        vt_await(vt, "LIVE");
        fail_a_child(vt);
        vt_send(vt, "2");
        vt_await(vt, "1 of 1");
        assert_false(raw_has_colour(vt));
        vt_send(vt, "Q");
        vt_await(vt, "and its 1 child.");
        vt_send(vt, "\t\r");
        assert_int_equal(vt_await_end(vt), 0);
        vt_assert_restored(vt);
        vt_stop(vt);
    }
    open_with(vt, "TERM=xterm-256color", "LANG=C.UTF-8", NULL);
    vt_await(vt, "LIVE");
    fail_a_child(vt);
    vt_send(vt, "2");
    vt_await(vt, "1 of 1");
    assert_true(raw_has_colour(vt));
    vt_stop(vt);
}

/* Without UTF-8 every byte is ASCII. */
static void other_locales_get_ascii(void **state)
{
    struct vt *vt = *state;
    open_with(vt, "TERM=xterm", "LANG=C", NULL);
    vt_await(vt, "LIVE");
    fail_a_child(vt);
    vt_send(vt, "2?");
    vt_await(vt, "HELP");
    for (size_t i = 0; i < vt->raw_length; i++)
        assert_true((unsigned char)vt->raw[i] < 0x80);
    vt_stop(vt);
}

/* A terminal that cannot move its cursor gets lines. */
static void a_dumb_terminal_gets_lines(void **state)
{
    struct vt *vt = *state;
    open_with(vt, "TERM=dumb", "LANG=C.UTF-8", NULL);
    vt_await(vt, "prochub>");
    vt_send(vt, "start x module=echo\n");
    /* The terminal echoes at once: what is typed before the prompt would stand before it. */
    vt_await(vt, "changed  1\nsame     0\nfailed   []\nprochub>");
    vt_send(vt, "count\n");
    vt_await(vt, "prochub> count\n1\nprochub>");
    vt_send(vt, "stop all\n");
    vt_await(vt, "Type yes to run it:");
    vt_send(vt, "no\n");
    vt_await(vt, "canceled: nothing was done\nprochub>");
    vt_send(vt, "hub create b ; use b ; start y restart=permanent max_restarts=0 -- false\n");
    vt_await(vt, "alert: 1 failed");
    vt_send(vt, "exit 3\n");
    vt_await(vt, "This ends the node and its 2 children.");
    vt_send(vt, "yes\n");
    int status = vt_await_end(vt);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 3);
    assert_null(memchr(vt->raw, '\x1b', vt->raw_length));
    vt_stop(vt);
}

/* ---- What stays ---- */

/* However it ends, the terminal is as before. */
static void every_end_restores_the_terminal(void **state)
{
    struct vt *vt = *state;
    static const int numbers[] = {SIGSEGV, SIGABRT, SIGBUS,  SIGFPE, SIGILL,
                                  SIGTERM, SIGHUP,  SIGQUIT, SIGINT};
    for (size_t i = 0; i < PH_COUNT_OF(numbers); i++) {
        vt_start(vt, 24, 80, usual, embedded);
        vt_await(vt, "LIVE");
        assert_true(vt->alternate && !vt->cursor);
        kill(vt->pid, numbers[i]);
        int status = vt_await_end(vt);
        if (WIFSIGNALED(status))
            assert_int_equal(WTERMSIG(status), numbers[i]);
        else
            assert_int_not_equal(WEXITSTATUS(status), 0);
        vt_assert_restored(vt);
        vt_stop(vt);
    }
}

/* ncurses saves the cursor for some scrolls. A terminal with one place for that returns to its
 * first screen with the visibility and the attributes of that moment, unless they are set again. */
static void a_saved_cursor_does_not_outlast_it(void **state)
{
    struct vt *vt = *state;
    static const char scroll[] = "\x1b[7m\0337\x1b[m";
    static const int numbers[] = {SIGTERM, SIGABRT};
    for (size_t i = 0; i < PH_COUNT_OF(numbers); i++) {
        vt_start(vt, 24, 80, usual, embedded);
        vt_await(vt, "LIVE");
        vterm_input_write(vt->vterm, scroll, strlen(scroll));
        kill(vt->pid, numbers[i]);
        vt_await_end(vt);
        vt_assert_restored(vt);
        vt_stop(vt);
    }
}

/* A console that was started with SIGHUP ignored goes on after one. */
static void ignored_hangup_does_not_end_it(void **state)
{
    struct vt *vt = *state;
    signal(SIGHUP, SIG_IGN);
    vt_start(vt, 24, 80, usual, embedded);
    signal(SIGHUP, SIG_DFL);
    vt_await(vt, "LIVE");
    kill(vt->pid, SIGHUP);
    vt_pump(vt, 300);
    vt_send(vt, "2");
    vt_await(vt, "[2Children]");
}

/* Without a job control shell Ctrl-Z comes straight back; the screen is whole. */
static void suspending_comes_back_whole(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, "\x1a");
    vt_pump(vt, 300);
    vt_send(vt, "2");
    vt_await(vt, "[2Children]");
    assert_true(vt->alternate);
}

/* Ctrl-C ends a command that waits, and twice the console. */
static void control_c_ends_what_runs(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":sleep 1h\r");
    vt_await(vt, "running  (Ctrl-C ends it)");
    vt_send(vt, "2");
    vt_await(vt, "[2Children]");
    vt_send(vt, "\x03");
    vt_await(vt, "failed (130)");
    vt_send(vt, "\x03");
    vt_pump(vt, 50);
    vt_send(vt, "\x03");
    int status = vt_await_end(vt);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    vt_assert_restored(vt);
}

/* ---- Another process's node ---- */

struct far {
    struct vt vt;
    pid_t pid, peer;
    const char *options[2]; /* of the node, or NULL */
    char dir[32], path[64], endpoint[80];
};

static void spawn_program(const char *const *argv, pid_t *pid)
{
    char path[512];
    const char *build = getenv("PH_BUILD_DIR");
    snprintf(path, sizeof path, "%s/prochub", build ? build : "build");
    assert_int_equal(posix_spawn(pid, path, NULL, NULL, (char *const *)(uintptr_t)argv, environ),
                     0);
}

static void start_node(struct far *far)
{
    const char *argv[] = {"prochub",     "node",          "--name",        "far", "--control",
                          far->endpoint, far->options[0], far->options[1], NULL};
    spawn_program(argv, &far->pid);
}

static void end_node(pid_t *pid)
{
    if (*pid <= 0)
        return;
    kill(*pid, SIGKILL);
    waitpid(*pid, NULL, 0);
    *pid = 0;
}

static bool answers(void *arg)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "%s", ((struct far *)arg)->path);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool connected = connect(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    close(fd);
    return connected;
}

static struct vt *start_and_attach(struct far *far)
{
    const char *const arguments[] = {"attach", far->endpoint, NULL};
    start_node(far);
    assert_true(eventually(answers, far, 20000));
    vt_start(&far->vt, 24, 80, usual, arguments);
    return &far->vt;
}

static int set_up_far(void **state)
{
    struct far *far = calloc(1, sizeof *far);
    *state = far;
    snprintf(far->dir, sizeof far->dir, "/tmp/console-XXXXXX");
    if (!mkdtemp(far->dir))
        return -1;
    snprintf(far->path, sizeof far->path, "%s/far.sock", far->dir);
    snprintf(far->endpoint, sizeof far->endpoint, "ipc://%s", far->path);
    return 0;
}

static int tear_down_far(void **state)
{
    char lock[80];
    struct far *far = *state;
    vt_stop(&far->vt);
    end_node(&far->pid);
    end_node(&far->peer);
    snprintf(lock, sizeof lock, "%s.lock", far->path);
    unlink(far->path);
    unlink(lock);
    rmdir(far->dir);
    free(far);
    return 0;
}

/* A node that dies is said to be gone, what was known stays, and a new one is found by itself. */
static void a_lost_node_is_found_again(void **state)
{
    struct far *far = *state;
    struct vt *vt = start_and_attach(far);
    vt_await(vt, "far/default");
    vt_await(vt, "LIVE");
    vt_send(vt, ":start w-[1..7] module=echo\r");
    vt_await(vt, "Children 7 ");
    end_node(&far->pid);
    vt_await(vt, "DISCONNECTED");
    assert_true(vt_shows(vt, "Children 7 "));
    start_node(far);
    vt_await(vt, "LIVE");
    vt_await(vt, "Children 0 ");
    vt_send(vt, ":start x module=echo\r2");
    vt_await(vt, "> x ");
    vt_send(vt, "Q");
    assert_int_equal(vt_await_end(vt), 0);
    vt_assert_restored(vt);
}

/* Otherwise a line that was typed for one hub would run in another. */
static void hub_stays_when_another_comes_first(void **state)
{
    struct far *far = *state;
    struct vt *vt = start_and_attach(far);
    vt_await(vt, "far/default");
    end_node(&far->pid);
    vt_await(vt, "DISCONNECTED");
    far->options[0] = "--hub=first";
    far->options[1] = "--hub=default";
    start_node(far);
    vt_await(vt, "LIVE");
    assert_true(vt_shows(vt, "far/default"));
}

/* A node that did not answer for some time is looked at again soon, not only after nine times that.
 */
static void a_node_that_hung_is_looked_at_again(void **state)
{
    struct far *far = *state;
    struct vt *vt = start_and_attach(far);
    vt_await(vt, "LIVE");
    vt_send(vt, "7");
    vt_await(vt, "RTT    UPTIME");
    assert_int_equal(kill(far->pid, SIGSTOP), 0);
    vt_await(vt, "NO ANSWER"); /* so a question is under way */
    assert_int_equal(kill(far->pid, SIGCONT), 0);
    vt_await(vt, "LIVE"); /* its answer, … */
    while (changes_within(vt, 200)) {
    }
    assert_true(changes_within(vt, 15000)); /* … and that of the next one */
}

/* The past is fetched once, so no fetch is under way that could notice the silence. */
static void silence_is_noticed_between_fetches(void **state)
{
    struct far *far = *state;
    struct vt *vt = start_and_attach(far);
    vt_await(vt, "LIVE");
    vt_send(vt, "2[");
    vt_await(vt, "no children then");
    assert_int_equal(kill(far->pid, SIGSTOP), 0);
    vt_await(vt, "NO ANSWER");
    assert_int_equal(kill(far->pid, SIGCONT), 0);
    vt_await(vt, "AS OF");
}

/* Rows that wait for another node are not live, and the node that answers is not blamed. */
static void rows_behind_a_hanging_peer_are_stale(void **state)
{
    struct far *far = *state;
    char join[64];
    far->options[0] = "--listen=tcp://127.0.0.1:*";
    far->options[1] = "--dead-after=10m";
    struct vt *vt = start_and_attach(far);
    vt_await(vt, "LIVE");
    vt_send(vt, ":nodes\r");
    vt_await(vt, "tcp://127.0.0.1:");
    vt_await(vt, ":nodes  ok");
    const char *endpoint = strstr(vt_text(vt), "tcp://");
    snprintf(join, sizeof join, "--join=%.*s", (int)strcspn(endpoint, " \n"), endpoint);
    spawn_program((const char *[]){"prochub", "node", "--name=peer", "--control=ipc://peer.sock",
                                   join, far->options[0], far->options[1], NULL},
                  &far->peer);
    vt_send(vt, ":wait nodes = 2 ; start w-[1..3] module=echo\r2");
    vt_await(vt, "3 of 3");
    assert_int_equal(kill(far->peer, SIGSTOP), 0);
    vt_await(vt, "STALE");
    assert_int_equal(kill(far->peer, SIGCONT), 0);
    vt_await(vt, "LIVE");
}

/* An attached client keeps a Ctrl-C that came between two statements for its next one, which is the
 * console's question for the hub in use. */
static void control_c_hides_no_use(void **state)
{
    struct far *far = *state;
    struct vt *vt = start_and_attach(far);
    vt_await(vt, "far/default");
    vt_send(vt, ":hub create b ; use b ; let x re ; echo the$x ; sleep 1h\r");
    vt_await(vt, "there");
    vt_send(vt, "\x03");
    vt_await(vt, "far/b ");
}

/* The hub of --hub is asked for before the console takes the terminal. */
static void signals_end_the_wait_for_a_mute_node(void **state)
{
    struct far *far = *state;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct pollfd mute = {.fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), .events = POLLIN};
    snprintf(address.sun_path, sizeof address.sun_path, "%s", far->path);
    assert_int_equal(bind(mute.fd, (const struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(mute.fd, 1), 0);
    for (const int *number = (const int[]){SIGINT, SIGHUP, 0}; *number; number++) {
        vt_stop(&far->vt);
        vt_start(&far->vt, 24, 80, usual,
                 (const char *[]){"attach", far->endpoint, "--hub=h", NULL});
        assert_int_equal(poll(&mute, 1, 20000), 1);
        int accepted = accept4(mute.fd, NULL, NULL, SOCK_CLOEXEC);
        assert_int_equal(kill(far->vt.pid, *number), 0);
        assert_int_equal(WEXITSTATUS(vt_await_end(&far->vt)), 128 + *number);
        close(accepted);
    }
    close(mute.fd);
}

/* As from --hub="$HUB" without that variable. */
static void empty_hub_is_the_first_one(void **state)
{
    struct far *far = *state;
    start_node(far);
    assert_true(eventually(answers, far, 20000));
    vt_start(&far->vt, 24, 80, usual, (const char *[]){"attach", far->endpoint, "--hub=", NULL});
    vt_await(&far->vt, "far/default");
}

#define IN_TERMINAL(test) cmocka_unit_test_setup_teardown(test, set_up_closed, tear_down)
#define IN_CONSOLE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_CONSOLE(it_opens_and_quits),
        IN_CONSOLE(typed_commands_run),
        IN_CONSOLE(digits_choose_the_view),
        IN_CONSOLE(children_are_listed_filtered_and_sorted),
        IN_CONSOLE(stopping_needs_consent),
        IN_TERMINAL(leaving_children_needs_consent),
        IN_TERMINAL(pasted_text_does_not_act),
        IN_CONSOLE(a_lock_counts_down),
        IN_CONSOLE(events_are_streamed),
        IN_CONSOLE(an_idle_console_is_silent),
        IN_CONSOLE(nodes_are_live),
        IN_CONSOLE(a_burst_of_sizes_is_few_frames),
        IN_CONSOLE(every_size_is_survived),
        IN_TERMINAL(monochrome_needs_no_colours),
        IN_TERMINAL(other_locales_get_ascii),
        IN_TERMINAL(a_dumb_terminal_gets_lines),
        IN_TERMINAL(every_end_restores_the_terminal),
        IN_TERMINAL(a_saved_cursor_does_not_outlast_it),
        IN_TERMINAL(ignored_hangup_does_not_end_it),
        IN_CONSOLE(suspending_comes_back_whole),
        IN_CONSOLE(control_c_ends_what_runs),
        cmocka_unit_test_setup_teardown(signals_end_the_wait_for_a_mute_node, set_up_far,
                                        tear_down_far),
        cmocka_unit_test_setup_teardown(empty_hub_is_the_first_one, set_up_far, tear_down_far),
        cmocka_unit_test_setup_teardown(control_c_hides_no_use, set_up_far, tear_down_far),
        cmocka_unit_test_setup_teardown(silence_is_noticed_between_fetches, set_up_far,
                                        tear_down_far),
        cmocka_unit_test_setup_teardown(rows_behind_a_hanging_peer_are_stale, set_up_far,
                                        tear_down_far),
        cmocka_unit_test_setup_teardown(a_lost_node_is_found_again, set_up_far, tear_down_far),
        cmocka_unit_test_setup_teardown(hub_stays_when_another_comes_first, set_up_far,
                                        tear_down_far),
        cmocka_unit_test_setup_teardown(a_node_that_hung_is_looked_at_again, set_up_far,
                                        tear_down_far),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
