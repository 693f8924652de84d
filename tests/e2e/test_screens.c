/* The screens of the real program, cell by cell: against golden files, in two terminal emulators,
 * and under random input. PH_CONSOLE_ROUNDS and PH_CONSOLE_SEED vary the last. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/base/waiter.h"
#include "tests/lib/canned.h"
#include "tests/lib/vt.h"

enum { DEADLINE_MS = 20000, GENERATE_MS = 700 };

#define SYNC_END "\x1b[?2026l"

static const char *const usual[] = {"TERM=xterm-256color", "LANG=C.UTF-8", "TZ=UTC",
                                    "HOME=/nonexistent", NULL};

/* Each begins where the one before has ended. */
static const struct {
    const char *name, *keys;
} views[] = {
    {"overview", "1"}, {"children", "2"},
    {"moves", "3"},    {"events", "4"},
    {"hooks", "5"},    {"logs", "6"},
    {"nodes", "7"},    {"menu", "2a"},
    {"question", "K"}, {"past", "n@2020-11-22T03:12\r"},
    {"groups", "0b"},
};

struct fixture {
    struct vt vt;
    pid_t node;
    char dir[32], endpoint[64];
};

static int set_up(void **state)
{
    struct fixture *fixture = *state = calloc(1, sizeof *fixture);
    snprintf(fixture->dir, sizeof fixture->dir, "/tmp/screens-XXXXXX");
    assert_non_null(mkdtemp(fixture->dir));
    snprintf(fixture->endpoint, sizeof fixture->endpoint, "ipc://%s/node", fixture->dir);
    fixture->node = canned_serve(fixture->endpoint + strlen("ipc://"));
    return 0;
}

/* Runs a command of a tmux server that belongs to this test, and returns its output. */
static const char *tmux(struct fixture *fixture, const char *verb, const char *argument)
{
    char line[1024];
    snprintf(line, sizeof line,
             "LC_ALL=C.UTF-8 TZ=UTC HOME=/nonexistent tmux -u -f /dev/null -S %s/tmux %s %s 2>&1",
             fixture->dir, verb, argument);
    FILE *output = popen(line, "r");
    assert_non_null(output);
    fixture->vt.text[fread(fixture->vt.text, 1, VT_TEXT_MAX - 1, output)] = '\0';
    pclose(output);
    return fixture->vt.text;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    char socket[64];
    vt_stop(&fixture->vt);
    tmux(fixture, "kill-server", "");
    kill(fixture->node, SIGKILL);
    waitpid(fixture->node, NULL, 0);
    snprintf(socket, sizeof socket, "%s/tmux", fixture->dir);
    unlink(socket);
    unlink(fixture->endpoint + strlen("ipc://"));
    rmdir(fixture->dir);
    free(fixture);
    return 0;
}

/* ---- Golden files ---- */

static void await_golden(struct vt *vt, const char *view)
{
    char name[64];
    uint64_t deadline = ph_now_ms() + (getenv("GENERATE") ? GENERATE_MS : DEADLINE_MS);
    snprintf(name, sizeof name, "terminal/%s_%dx%d", view, vt->cols, vt->rows);
    while (!golden_matches(name, vt_text(vt)) && ph_now_ms() < deadline)
        vt_pump(vt, 5);
    golden_assert(name, vt_text(vt));
}

/* Every view at every size is as in its file, with wide characters and hostile log lines. */
static void every_view_looks_as_drawn(void **state)
{
    static const int sizes[][2] = {{20, 5}, {40, 10}, {80, 24}, {160, 48}, {250, 70}};
    struct fixture *fixture = *state;
    struct vt *vt = &fixture->vt;
    for (size_t size = 0; size < PH_COUNT_OF(sizes); size++) {
        vt_start(vt, sizes[size][1], sizes[size][0], usual,
                 (const char *[]){"attach", fixture->endpoint, NULL});
        vt_await(vt, "LIVE");
        for (size_t i = 0; i < PH_COUNT_OF(views); i++) {
            vt_send(vt, views[i].keys);
            await_golden(vt, views[i].name);
        }
        assert_null(memmem(vt->raw, vt->raw_length, "\x1b]0;", 4));
        vt_stop(vt);
    }
}

/* A second emulator, with another terminal description, shows the same seven views. */
static void tmux_shows_the_same(void **state)
{
    struct fixture *fixture = *state;
    char name[64];
    tmux(fixture, "new-session -d -x 160 -y 48 \"$PH_BUILD_DIR/prochub\" attach",
         fixture->endpoint);
    for (size_t i = 0; i < 7; i++) {
        uint64_t deadline = ph_now_ms() + DEADLINE_MS;
        snprintf(name, sizeof name, "terminal/%s_160x48", views[i].name);
        tmux(fixture, "send-keys", views[i].keys);
        while (!golden_matches(name, tmux(fixture, "capture-pane", "-p")))
            if (ph_now_ms() > deadline)
                fail_msg("this is not %s:\n%s", name, fixture->vt.text);
    }
}

/* ---- Random input ---- */

/* The text, and the look of each cell. A blank shows neither a colour nor boldness. */
static void photograph(struct vt *vt, struct ph_text *out)
{
    ph_text_clear(out);
    ph_text_put(out, vt_text(vt));
    for (int at = 0; at < vt->rows * vt->cols; at++) {
        VTermScreenCell cell = {0};
        vterm_screen_get_cell(vt->screen, (VTermPos){at / vt->cols, at % vt->cols}, &cell);
        bool ink = cell.chars[0] > ' ';
        int colour = ink && VTERM_COLOR_IS_INDEXED(&cell.fg) ? cell.fg.indexed.idx : 0;
        if (cell.chars[0] != (uint32_t)-1)
            ph_text_append(out,
                           &(char){(char)('0' + cell.attrs.reverse + 2 * !!cell.attrs.underline +
                                          4 * (ink && cell.attrs.bold) + 8 * colour)},
                           1);
    }
}

/* Feeds whole frames until one that paints all anew. `before` gets the screen just before that one,
 * so data that arrives meanwhile cannot disturb the comparison. */
static void feed_until_repaint(struct fixture *fixture, struct ph_text *before)
{
    struct vt *vt = &fixture->vt;
    uint64_t deadline = ph_now_ms() + DEADLINE_MS;
    for (bool repaint = false; !repaint;) {
        const char *end = memmem(vt->raw, vt->raw_length, SYNC_END, strlen(SYNC_END));
        assert_true(ph_now_ms() < deadline && !vt->ended);
        if (!end) {
            vt_pump(vt, 2);
            continue;
        }
        size_t length = (size_t)(end - vt->raw) + strlen(SYNC_END);
        repaint = memmem(vt->raw, length, "\x1b[2J", 4);
        if (repaint)
            photograph(vt, before);
        vterm_input_write(vt->vterm, vt->raw, length);
        memmove(vt->raw, vt->raw + length, vt->raw_length -= length);
    }
}

/* No key is among them that leaves the console, writes a file or consents to anything. */
static void press_by_chance(struct vt *vt, struct ph_prng *prng)
{
    static const char letters[] = "12222345667jjjkgGsrb!=pfwi *ulhatnN[]{00-+?qqKRD\r";
    static const char *const others[] = {
        "\x1b[6~",
        "\x1b[5~",
        "\x1b[<0;20;3M",
        "\x1b[<0;9;6M",
        "\x1b[<65;9;6M",
        "/注\r",
        "/\r",
        "/cpu > (\r",
        "\r",
        "\r",
        "\x1b[200~Q注文\rQ\x1b[201~",
        "/\x1b[200~注文注文é\xe2\x80\xae\x1b[201~",
    };
    uint64_t choice = ph_prng_below(prng, strlen(letters) + PH_COUNT_OF(others));
    vt_send(vt, choice < strlen(letters) ? (char[]){letters[choice], 0}
                                         : others[choice - strlen(letters)]);
}

static uint64_t number_from(const char *variable, uint64_t fallback)
{
    return getenv(variable) ? strtoull(getenv(variable), NULL, 10) : fallback;
}

static void start_churn(struct vt *vt)
{
    vt_start(vt, 24, 80, usual, (const char *[]){"--name", "n1", "--fps", "30", NULL});
    vt_await(vt, "LIVE");
    vt_send(vt, "\x1b[?2026;2$y:start w-[1..200] 注文注文注文-[1..30] module=counter ; start noise "
                "-- sh -c 'while sleep 0.02; do "
                "printf \"\\033[31m\\377\\t注文注文注文注文注文注文注文注文注文注文注文注文 "
                "%090d\\n\" $$; done' ; start w-0 backoff=5ms backoff_max=50ms max_restarts=1000 "
                "max_seconds=1s -- false\r");
    vt_await(vt, "Children 232");
    vt->raw_length = 0;
    vt->by_hand = true;
}

/* Whatever keys, pastes, sizes and changes came, no cell is stale: Ctrl-L changes nothing. */
static void a_repaint_changes_nothing(void **state)
{
    struct fixture *fixture = *state;
    struct vt *vt = &fixture->vt;
    struct ph_text before = PH_TEXT_INIT, after = PH_TEXT_INIT;
    struct ph_prng prng;
    ph_prng_init(&prng, number_from("PH_CONSOLE_SEED", 1));
    start_churn(vt);
    for (uint64_t round = number_from("PH_CONSOLE_ROUNDS", 120); round > 0; round--) {
        if (round % 5 == 0) {
            vt_resize(vt, 1 + (int)ph_prng_below(&prng, 60),
                      2 + (vt->cols - 1 + (int)ph_prng_below(&prng, 198)) % 199);
            feed_until_repaint(fixture, &before);
        }
        for (int i = 0; i < 4; i++) {
            press_by_chance(vt, &prng);
            vt_pump(vt, 3);
        }
        vt_send(vt, "\x0c");
        feed_until_repaint(fixture, &before);
        photograph(vt, &after);
        if (strcmp(before.data, after.data) != 0)
            fprintf(stderr, "before:\n%s\nafter:\n%s\n", before.data, after.data);
        assert_int_equal(strcmp(before.data, after.data), 0);
    }
    ph_text_fini(&before);
    ph_text_fini(&after);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_view_looks_as_drawn, set_up, tear_down),
        cmocka_unit_test_setup_teardown(tmux_shows_the_same, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_repaint_changes_nothing, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
