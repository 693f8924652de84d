/* The screen as text: every page at several sizes against tests/golden, and what keys do to it.
 * GENERATE=1 writes the golden files anew. */
#include <locale.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "tests/lib/canned.h"
#include "tui/console/screen.h"

enum { NOW_MS = 1000000 };

/* Lets the model take rows: one JSON line, or several separated by newlines. */
__attribute__((format(printf, 3, 4))) static void feed(struct ph_screen *screen, enum ph_slot slot,
                                                       const char *format, ...)
{
    char text[16384];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    struct ph_data *data = ph_data_create(screen->wants.slot[slot].tag);
    char *next = text;
    for (char *line; (line = strsep(&next, "\n"));)
        if (*line)
            assert_int_equal(ph_data_add(data, line, strlen(line)), 0);
    ph_model_take(&screen->model, slot, data);
    ph_screen_update(screen, screen->rows, screen->cols);
}

static void feed_status(struct ph_screen *screen, unsigned events, unsigned children, bool locked)
{
    feed(screen, PH_SLOT_STATUS,
         "{\"t\":\"status\",\"version\":%u,\"node\":\"n1\",\"hub\":\"default\",\"nodes\":1,"
         "\"children\":%u,\"running\":%u,\"backoff\":2,\"failed\":1,\"restarts\":7,\"level\":%d,"
         "\"holder\":%s,\"reason\":%s,\"lock_left_ms\":%s,\"held\":%d,\"events\":%u,"
         "\"locks\":2,\"settled\":%s,\"uptime_ms\":11000000}",
         events, children, children - 3, locked ? 10 : 0, locked ? "\"deploy\"" : "null",
         locked ? "\"lock\"" : "null", locked ? "42000" : "null", locked ? 49 : 0, events,
         locked ? "false" : "true");
}

/* One node with two locks. */
static void feed_locks(struct ph_screen *screen)
{
    feed_status(screen, 100, 1204, true);
    feed(screen, PH_SLOT_NODES, "{\"name\":\"n1\",\"state\":\"up\"}");
    feed(screen, PH_SLOT_LOCKS, "%s\n%s",
         "{\"name\":\"deploy\",\"priority\":10,\"reason\":\"lock\",\"left_ms\":42000}",
         "{\"name\":\"nightly\",\"priority\":5,\"reason\":\"backup\",\"left_ms\":null}");
}

static void feed_children(struct ph_screen *screen, unsigned first, unsigned count)
{
    struct ph_text rows = PH_TEXT_INIT;
    for (unsigned i = first; i < first + count; i++)
        ph_text_printf(&rows, "{\"id\":\"worker-%05u\",\"state\":\"running\",\"epoch\":1}\n", i);
    feed(screen, PH_SLOT_CHILDREN, "%s{\"t\":\"total\",\"count\":1000}", rows.data);
    ph_text_fini(&rows);
}

static void feed_answer(struct ph_screen *screen, enum ph_slot slot, const char *command)
{
    struct ph_text rows = PH_TEXT_INIT;
    canned_answer(command, &rows);
    feed(screen, slot, "%s", ph_text_str(&rows));
    ph_text_fini(&rows);
}

/* Answers all that is wanted as the canned hub does. One answer may lead to a later want. */
static void feed_cluster(struct ph_screen *screen)
{
    for (enum ph_slot slot = 0; slot < PH_SLOTS; slot++) {
        const char *command = slot ? ph_text_str(&screen->wants.slot[slot].command) : "status";
        if (*command)
            feed_answer(screen, slot, command);
    }
}

static void open_screen(struct ph_screen *screen)
{
    ph_screen_init(screen);
    screen->model.zero_ms = 1795348800000 - NOW_MS; /* 2026-11-22T12:00Z */
    screen->model.now_ms = NOW_MS;
}

static void press(struct ph_screen *screen, const char *keys)
{
    for (; *keys; keys++)
        if (ph_screen_key(screen, *keys) & PH_EFFECT_FETCH)
            ph_screen_update(screen, screen->rows, screen->cols);
}

/* ---- Golden files ---- */

static void dump(const struct ph_screen *screen, int rows, int cols, bool ascii,
                 struct ph_text *out)
{
    struct ph_grid grid;
    struct ph_cursor cursor;
    ph_grid_init(&grid, rows, cols, ascii);
    ph_screen_draw(screen, &grid, &cursor);
    ph_text_clear(out);
    ph_grid_dump(&grid, out);
    ph_grid_fini(&grid);
}

static bool shows(const struct ph_screen *screen, const char *part)
{
    struct ph_text text = PH_TEXT_INIT;
    dump(screen, screen->rows, screen->cols, true, &text);
    bool found = strstr(text.data, part);
    ph_text_fini(&text);
    return found;
}

static void check_view(const char *name, const char *keys, void (*more)(struct ph_screen *))
{
    static const int sizes[][2] = {{24, 80}, {10, 40}, {40, 120}};
    struct ph_text text = PH_TEXT_INIT;
    for (size_t i = 0; i < PH_COUNT_OF(sizes); i++) {
        struct ph_screen screen;
        char file[64];
        open_screen(&screen);
        ph_screen_update(&screen, sizes[i][0], sizes[i][1]);
        for (const char *key = keys; *key; key++) {
            press(&screen, (char[]){*key, 0});
            feed_cluster(&screen);
        }
        if (more)
            more(&screen);
        dump(&screen, screen.rows, screen.cols, true, &text);
        snprintf(file, sizeof file, "%s_%dx%d", name, screen.cols, screen.rows);
        golden_assert(file, text.data);
        ph_screen_fini(&screen);
    }
    ph_text_fini(&text);
}

/* A hub with replicas, one of which fails. */
static void feed_replicas(struct ph_screen *screen)
{
    feed_answer(screen, PH_SLOT_STATUS, "replicas status");
    feed_answer(screen, PH_SLOT_CHILDREN, "replicas top");
    feed_answer(screen, PH_SLOT_REPLICAS, "replicas failing");
}

/* In ASCII: one node with its locks, and the pages of a cluster with the cursor on a failure. */
static void pages_look_as_drawn(void **state)
{
    (void)state;
    check_view("overview", "1", feed_locks);
    check_view("overview_nodes", "1", NULL);
    check_view("children", "2", NULL);
    check_view("children_nodes", "2p  G", NULL);
    check_view("children_replicas", "2p", feed_replicas);
    check_view("events", "4f", NULL);
    check_view("nodes", "7jjj", NULL);
    check_view("moves", "3jj", NULL);
    check_view("help", "2?", NULL);
}

/* ---- What keys do ---- */

struct fixture {
    struct ph_screen screen;
};

static int set_up(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    open_screen(&fixture->screen);
    feed_status(&fixture->screen, 100, 1000, false);
    ph_screen_update(&fixture->screen, 24, 80);
    *state = fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    ph_screen_fini(&fixture->screen);
    free(fixture);
    return 0;
}

static const char *want_of(const struct ph_screen *screen, enum ph_slot slot)
{
    return ph_text_str(&screen->wants.slot[slot].command);
}

/* Only a window of the list is asked for, and the end of the list is a window, too. */
static void children_are_fetched_by_the_window(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    assert_string_equal(want_of(screen, PH_SLOT_CHILDREN), "top limit=36 offset=0 sort=id");
    press(screen, "G");
    assert_string_equal(want_of(screen, PH_SLOT_CHILDREN), "top limit=36 offset=976 sort=id");
    press(screen, "ssr");
    assert_string_equal(want_of(screen, PH_SLOT_CHILDREN), "top limit=36 offset=0 sort=-node");
}

/* A word is looked for in ids; what has an operator is an expression. Both go to the node. */
static void filters_are_the_nodes_work(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2/web\r");
    assert_string_equal(want_of(screen, PH_SLOT_CHILDREN),
                        "top limit=36 offset=0 sort=id where id =~ 'web'");
    press(screen, "/state != running\r");
    assert_string_equal(want_of(screen, PH_SLOT_CHILDREN),
                        "top limit=36 offset=0 sort=id where state != running");
    press(screen, "/\r");
    assert_string_equal(want_of(screen, PH_SLOT_CHILDREN), "top limit=36 offset=0 sort=id");
}

/* The style of the first cell of a text on the screen. */
static unsigned style_of(const struct ph_screen *screen, const char *part)
{
    struct ph_grid grid;
    struct ph_cursor cursor;
    size_t length = strlen(part), same = 0;
    ph_grid_init(&grid, screen->rows, screen->cols, true);
    ph_screen_draw(screen, &grid, &cursor);
    const struct ph_cell *at = grid.cells, *end = at + grid.rows * grid.cols;
    for (; at < end && same < length; at++)
        same = at->rune == (uint32_t)part[same] ? same + 1 : at->rune == (uint32_t)*part;
    assert_int_equal(same, length);
    unsigned style = (at - length)->style;
    ph_grid_fini(&grid);
    return style;
}

/* The preview and the details show it in the colour of its state, while the primary runs. */
static void a_replica_in_trouble_is_marked(void **state)
{
    static const char child[] =
        "{\"t\":\"child\",\"id\":\"worker-00000\",\"state\":\"running\",\"placements\":["
        "{\"node\":\"n1\",\"state\":\"running\",\"epoch\":\"1.n1\"},"
        "{\"node\":\"n2\",\"state\":\"backoff\",\"epoch\":null},"
        "{\"node\":\"n3\",\"state\":\"running\",\"epoch\":null},"
        "{\"node\":\"n4\",\"state\":\"failed\",\"epoch\":null}]}";
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    feed_children(screen, 0, 3);
    feed(screen, PH_SLOT_PREVIEW, "%s", child);
    assert_int_equal(style_of(screen, "backoff on n2"), PH_STYLE_WARN);
    assert_int_equal(style_of(screen, "failed on n4"), PH_STYLE_BAD);
    assert_false(shows(screen, "running on"));
    press(screen, "p\n");
    feed(screen, PH_SLOT_DETAIL, "%s", child);
    assert_true(shows(screen, "placements.1.state"));
    assert_int_equal(style_of(screen, "backoff  "), PH_STYLE_WARN);
}

/* The alert leads to its children. What counts primaries lists only those. */
static void a_failing_replica_is_an_alert(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    assert_string_equal(want_of(screen, PH_SLOT_REPLICAS), "");
    feed_replicas(screen);
    assert_non_null(strstr(want_of(screen, PH_SLOT_UNWELL), "and primary and state != running"));
    assert_int_equal(style_of(screen, "1 with a failing replica: cart, replica fa"), PH_STYLE_BAD);
    press(screen, "j\r");
    assert_string_equal(screen->wants.whole.data, "top sort=id where unwell and state = running");
    press(screen, "7");
    feed_answer(screen, PH_SLOT_NODES, "nodes");
    press(screen, "\r");
    assert_string_equal(screen->wants.whole.data, "top sort=id where node = 'n1' and primary");
}

/* The row under the cursor stays the same child when others come in above it. */
static void the_cursor_sticks_to_its_child(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    feed_children(screen, 100, 30);
    ph_screen_update(screen, 24, 80);
    press(screen, "jjj");
    assert_string_equal(ph_json_str(screen->wants.row, "id"), "worker-00103");
    feed_children(screen, 98, 30);
    ph_screen_update(screen, 24, 80);
    assert_string_equal(ph_json_str(screen->wants.row, "id"), "worker-00103");
}

/* Nothing is stopped without consent, and Cancel is what Enter means at first. */
static void stopping_asks_first(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2K");
    assert_int_equal(screen->overlay, PH_OVERLAY_NONE);
    feed_children(screen, 5, 3);
    ph_screen_update(screen, 24, 80);
    press(screen, "K");
    assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
    assert_string_equal(ph_text_str(&screen->question.command), "stop 'worker-00005'");
    assert_false(ph_screen_key(screen, '\r') & PH_EFFECT_RUN);
    press(screen, "K\t");
    assert_true(ph_screen_key(screen, '\r') & PH_EFFECT_RUN);
    assert_string_equal(ph_text_str(&screen->command), "stop 'worker-00005'");
    assert_true(screen->running);
    ph_screen_done(screen, 0, 12);
    assert_string_equal(ph_text_str(&screen->message), "ok  12 ms  ");
}

/* A move is given its node, then asked about; a pin is taken away after a question. */
static void moving_asks_where_and_then_whether(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    feed_children(screen, 5, 3);
    ph_screen_update(screen, 24, 80);
    press(screen, "Mn2\r");
    assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
    assert_string_equal(ph_text_str(&screen->question.command), "migrate 'worker-00005' to n2");
    press(screen, "n");
    press(screen, "U\t");
    assert_true(ph_screen_key(screen, '\r') & PH_EFFECT_RUN);
    assert_string_equal(ph_text_str(&screen->command), "unpin 'worker-00005'");
}

/* All moves are held up and go on with one key; others try the one under the cursor again, or call
 * it off. All of them ask. */
static void moves_are_held_retried_and_aborted_with_consent(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "3");
    feed_cluster(screen);
    ph_screen_update(screen, 24, 80);
    press(screen, "W");
    assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
    assert_string_equal(ph_text_str(&screen->question.command), "migrations pause");
    assert_true(shows(screen, "It works on 3 children."));
    press(screen, "nX");
    assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
    assert_string_equal(ph_text_str(&screen->question.command), "migrations abort 'cart-4'");
    assert_int_equal(screen->question.children, 1);
    press(screen, "nR");
    assert_string_equal(ph_text_str(&screen->question.command), "migrations retry 'cart-4'");
    feed(screen, PH_SLOT_STATUS, "%s", "{\"t\":\"status\",\"migrating\":16384,\"paused\":true}");
    assert_true(shows(screen, "16.4k or more left"));
    press(screen, "nW");
    assert_string_equal(ph_text_str(&screen->question.command), "migrations resume");
}

/* On a node: its children, the plan of a drain at once, the drain itself after a question, and back
 * again. */
static void nodes_are_planned_at_once_and_drained_with_consent(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "7");
    assert_string_equal(want_of(screen, PH_SLOT_NODES), "nodes");
    press(screen, "D");
    assert_int_equal(screen->overlay, PH_OVERLAY_NONE);
    feed_cluster(screen);
    ph_screen_update(screen, 24, 80);
    assert_true(ph_screen_key(screen, 'P') & PH_EFFECT_RUN);
    assert_string_equal(ph_text_str(&screen->command), "plan drain 'n1'");
    ph_screen_done(screen, 0, 1);
    press(screen, "D");
    assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
    assert_string_equal(ph_text_str(&screen->question.command), "drain 'n1'");
    feed_cluster(screen);
    assert_true(shows(screen, "| It moves 4 children: 4 to n3."));
    press(screen, "njD");
    assert_string_equal(ph_text_str(&screen->question.command), "undrain 'n2'");
    press(screen, "n\r");
    assert_int_equal(screen->page, 1);
    assert_string_equal(want_of(screen, PH_SLOT_CHILDREN),
                        "top limit=36 offset=0 sort=id where node = 'n2'");
}

/* Those of the node at the cursor; one with the defaults has no such pane. */
static void nodes_show_what_placement_goes_by(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "7");
    feed(screen, PH_SLOT_NODES, "%s\n%s",
         "{\"name\":\"n1\",\"labels\":[\"ssd\",\"zone=a\"],\"weight\":3,\"load_percent\":12,"
         "\"leader\":true}",
         "{\"name\":\"n2\",\"labels\":[],\"weight\":1,\"load_percent\":null}");
    assert_true(shows(screen, "labels ssd,zone=a  weight 3  balancer load 12%  leader"));
    press(screen, "j");
    assert_false(shows(screen, "PLACEMENT"));
}

/* A signal can be changed before the question is asked. */
static void signals_are_edited_first(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    feed_children(screen, 5, 3);
    ph_screen_update(screen, 24, 80);
    press(screen, "S");
    ph_screen_key(screen, PH_CTRL('w'));
    press(screen, "HUP\r\t");
    feed(screen, PH_SLOT_QUESTION, "{\"name\":\"n1\",\"children\":1}");
    assert_string_equal(ph_text_str(&screen->question.command), "signal 'worker-00005' HUP");
    assert_true(ph_screen_key(screen, '\r') & PH_EFFECT_RUN);
}

/* The command line completes, remembers, and keeps a pasted line end from running anything: each
 * pasted line stays a line. */
static void the_line_completes_and_remembers(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, ":sta\t");
    assert_string_equal(ph_text_str(&screen->line.hint), "start  status  stats");
    press(screen, "r\t");
    assert_string_equal(ph_text_str(&screen->line.text), "start ");
    ph_screen_key(screen, PH_KEY_PASTE_BEGIN);
    press(screen, "x\ry\r");
    ph_screen_key(screen, PH_KEY_PASTE_END);
    assert_int_equal(screen->prompt, PH_PROMPT_COMMAND);
    assert_true(ph_screen_key(screen, '\r') & PH_EFFECT_RUN);
    assert_string_equal(ph_text_str(&screen->command), "start x\ny");
    ph_screen_done(screen, 0, 1);
    press(screen, ":");
    ph_screen_key(screen, PH_KEY_UP);
    assert_string_equal(ph_text_str(&screen->line.text), "start x\ny");
}

/* Text that is pasted into a view is no key: not even one that quits. */
static void pasted_text_is_no_key(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    ph_screen_key(screen, PH_KEY_PASTE_BEGIN);
    for (const char *c = "2Q:stop all\r"; *c; c++)
        assert_int_equal(ph_screen_key(screen, *c), 0);
    ph_screen_key(screen, PH_KEY_PASTE_END);
    assert_int_equal(screen->page, 0);
    assert_int_equal(screen->prompt, PH_PROMPT_NONE);
    press(screen, "2");
    assert_int_equal(screen->page, 1);
}

/* Commands typed while another runs run behind it, in order, and none of their outputs is lost. */
static void commands_wait_for_their_turn(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    struct ph_text text = PH_TEXT_INIT;
    press(screen, ":sleep 1h\r");
    assert_string_equal(ph_text_str(&screen->command), "sleep 1h");
    press(screen, ":count\r:nodes\r");
    assert_string_equal(ph_text_str(&screen->command), "sleep 1h");
    dump(screen, 24, 80, true, &text);
    assert_non_null(strstr(text.data, "next: count"));
    assert_true(ph_screen_done(screen, 130, 5) & PH_EFFECT_RUN);
    assert_string_equal(ph_text_str(&screen->command), "count");
    ph_text_put(&screen->output, "1000\n");
    assert_true(ph_screen_done(screen, 0, 5) & PH_EFFECT_RUN);
    assert_string_equal(ph_text_str(&screen->command), "nodes");
    assert_false(ph_screen_done(screen, 0, 5) & PH_EFFECT_RUN);
    assert_non_null(strstr(ph_text_str(&screen->output), ":sleep 1h  failed (130)"));
    assert_non_null(strstr(ph_text_str(&screen->output), "1000"));
    ph_text_fini(&text);
}

/* What a typed command would do to many is asked about, with their number as soon as the node has
 * counted them; a named child is not. */
static void typed_commands_on_many_ask(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    struct ph_text text = PH_TEXT_INIT;
    press(screen, ":stop web-*\r");
    assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
    assert_string_equal(want_of(screen, PH_SLOT_QUESTION), "top by=node web-*");
    feed(screen, PH_SLOT_QUESTION, "%s", "{\"name\":\"n1\",\"children\":12}");
    dump(screen, 24, 80, true, &text);
    assert_non_null(strstr(text.data, "It works on 12 children."));
    press(screen, "\r");
    assert_false(screen->running);
    press(screen, ":stop web-1\r");
    assert_true(screen->running);
    ph_screen_done(screen, 0, 1);
    screen->yes = true;
    press(screen, ":stop all\r");
    assert_true(screen->running);
    ph_text_fini(&text);
}

static uint64_t three(void *arg)
{
    (void)arg;
    return 3;
}

/* Who leaves a console whose node has children ends them: that is asked about, however it is said.
 */
static void leaving_own_children_asks(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    static const char *const ways[] = {"Q", ":quit\r", ":exit 3\r", ":shutdown\r"};
    struct ph_text text = PH_TEXT_INIT;
    screen->own_children = three;
    for (size_t i = 0; i < PH_COUNT_OF(ways); i++) {
        press(screen, ways[i]);
        assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
        dump(screen, 24, 80, true, &text);
        assert_non_null(strstr(text.data, "It ends node n1 and its 3 children."));
        press(screen, "\r");
        assert_int_equal(screen->overlay, PH_OVERLAY_NONE);
    }
    press(screen, "Q\t");
    assert_true(ph_screen_key(screen, '\r') & PH_EFFECT_QUIT);
    screen->yes = true;
    assert_true(ph_screen_key(screen, 'Q') & PH_EFFECT_QUIT);
    screen->yes = false;
    screen->own_children = NULL; /* somebody else's node stays */
    assert_true(ph_screen_key(screen, 'Q') & PH_EFFECT_QUIT);
    ph_text_fini(&text);
}

/* The name of a key's action works on the command line: every key is a command. */
static void actions_are_commands(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, ":view events\r");
    assert_int_equal(screen->page, 3);
    press(screen, ":filter type = lock_set\r");
    assert_string_equal(want_of(screen, PH_SLOT_EVENTS), "timeline n=13 where type = lock_set");
    press(screen, ":");
    press(screen, "quit");
    assert_true(ph_screen_key(screen, '\r') & PH_EFFECT_QUIT);
}

/* The log page shows the child that is under the cursor of the children. */
static void logs_are_of_the_selected_child(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    feed_children(screen, 5, 3);
    ph_screen_update(screen, 24, 80);
    press(screen, "jl");
    assert_int_equal(screen->page, 5);
    assert_string_equal(want_of(screen, PH_SLOT_LOG), "tail n=20 'worker-00006'");
    press(screen, "2");
    feed_children(screen, 5, 3);
    press(screen, "  l/it's\r");
    assert_string_equal(want_of(screen, PH_SLOT_LOG),
                        "tail n=20 match=\"it's\" 'worker-00006' 'worker-00007'");
    press(screen, "6");
    assert_string_equal(want_of(screen, PH_SLOT_LOG), "tail n=20 all");
}

/* A line of a log has all the room there is, and the rest of it comes from the side. */
static void log_lines_are_not_cut_short(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    struct ph_text text = PH_TEXT_INIT;
    press(screen, "2");
    feed_children(screen, 5, 3);
    ph_screen_update(screen, 24, 80);
    press(screen, "l");
    feed_cluster(screen);
    ph_screen_update(screen, 24, 80);
    dump(screen, 24, 80, true, &text);
    assert_non_null(strstr(text.data, "0123456789 0123456789 0123456789 0123456789 end"));
    assert_null(strstr(text.data, "beyond the edge"));
    ph_screen_key(screen, PH_KEY_RIGHT);
    dump(screen, 24, 80, true, &text);
    assert_non_null(strstr(text.data, "beyond the edge"));
    ph_screen_key(screen, PH_KEY_LEFT);
    dump(screen, 24, 80, true, &text);
    assert_non_null(strstr(text.data, "api 0123456789"));
    press(screen, "w");
    assert_true(shows(screen, "the edge"));
    ph_text_fini(&text);
}

/* A lost connection says so and keeps the last snapshot. */
static void a_lost_connection_is_said(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    struct ph_text text = PH_TEXT_INIT;
    struct ph_data *data = ph_data_create(0);
    data->code = PH_ECONNECTION;
    ph_text_put(&data->error, "no node answers");
    ph_model_take(&screen->model, PH_SLOT_STATUS, data);
    dump(screen, 24, 80, true, &text);
    assert_non_null(strstr(ph_text_str(&text), "DISCONNECTED"));
    assert_non_null(strstr(ph_text_str(&text), "no node answers"));
    assert_non_null(strstr(ph_text_str(&text), "Children 1,000"));
    ph_text_fini(&text);
}

/* Nothing scrolls under a reader: a move or a search fixes the time, and G follows again. */
static void a_log_stands_still_for_its_reader(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "6");
    feed_cluster(screen);
    press(screen, "sget\r");
    assert_string_equal(want_of(screen, PH_SLOT_LOG),
                        "tail n=4000 at=2099-11-22T14:01:38.155Z all");
    feed_cluster(screen);
    press(screen, "n");
    assert_true(shows(screen, ">14:01:33.000 n2 api GET /cart/7"));
    press(screen, "n");
    assert_true(shows(screen, "no further get"));
    press(screen, "G");
    assert_string_equal(want_of(screen, PH_SLOT_LOG), "tail n=20 all");
}

/* For some seconds after a key the rows keep their places, and only their values change. */
static void the_order_is_held_for_a_reader(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2:sort cpu\r");
    feed_children(screen, 5, 2);
    press(screen, "j");
    assert_int_equal(screen->wants.slot[PH_SLOT_CHILDREN].pace, PH_ONCE);
    assert_string_equal(want_of(screen, PH_SLOT_HELD), "top 'worker-00005' 'worker-00006'");
    feed(screen, PH_SLOT_HELD, "{\"id\":\"worker-00005\",\"cpu_percent\":77}");
    assert_true(shows(screen, "77%") && shows(screen, "> worker-00006  is gone"));
    press(screen, "K");
    assert_int_equal(screen->overlay, PH_OVERLAY_NONE);
    screen->model.now_ms += 3000;
    ph_screen_update(screen, 24, 80);
    assert_int_equal(screen->wants.slot[PH_SLOT_CHILDREN].pace, PH_LIVE);
}

/* Many children and the quorum need their number typed, and haste does not get past the count. */
static void grave_commands_need_a_number(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, ":stop all\r\t\r");
    feed(screen, PH_SLOT_QUESTION,
         "{\"name\":\"n1\",\"children\":60}\n{\"name\":\"n2\",\"children\":41}");
    assert_true(shows(screen, "It works on 101 children. 60 on n1, 41 on n2."));
    press(screen, "100\r");
    assert_false(screen->running);
    press(screen, ":shutdown\r");
    feed_cluster(screen);
    assert_true(shows(screen, "It ends the quorum") && shows(screen, "3 nodes now, 3 needed."));
    press(screen, "12\r");
    assert_true(screen->running);
}

/* If the child restarts while the dialog is open, the choice falls back to Cancel. */
static void consent_is_for_one_instance(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    feed_children(screen, 5, 2);
    press(screen, "aj\r\t");
    assert_string_equal(ph_text_str(&screen->question.command), "stop 'worker-00005'");
    feed(screen, PH_SLOT_AFFECTED, "{\"id\":\"worker-00005\",\"epoch\":2}");
    press(screen, "\r");
    assert_false(screen->running);
}

/* In the past every page asks only for that moment, also in its wide layout. */
static void every_page_is_rewound(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    ph_screen_update(screen, 48, 160);
    press(screen, "{[[]");
    for (char page = '1'; page <= '7'; page++) {
        press(screen, (char[]){page, 0});
        feed_cluster(screen);
        for (enum ph_slot slot = 0; slot < PH_SLOTS; slot++)
            if (*want_of(screen, slot) && slot != PH_SLOT_CAUSES)
                assert_non_null(strstr(want_of(screen, slot), " at=2026-11-22T11:58:59.000Z"));
    }
    press(screen, "}}");
    assert_int_equal(screen->model.at_ms, 0);
}

/* Tab knows fields and values; Enter on a group narrows the filter to it. */
static void queries_are_completed_and_narrowed(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    press(screen, "2");
    feed_cluster(screen);
    press(screen, "/mem\t> 1G o\tsta\t= f\ta\ttag=fr\t\rb");
    feed_cluster(screen);
    press(screen, "j\r");
    assert_string_equal(
        screen->wants.whole.data,
        "top sort=id where node = 'n2' and ( memory > 1G or state = failed and tag=front )");
}

/* A key that the operator has bound asks like any other, and what is wrong is refused by name. */
static void bound_keys_ask_as_well(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    static const char *const wrong[] = {":bind nowhere x count\r",
                                        ":bind all F99 count\r",
                                        ":bind all : count\r",
                                        ":sort size\r",
                                        "@soon\r",
                                        ":step 5\r",
                                        ":wrap\r"};
    press(screen, "2:bind children x signal ID HUP\r");
    feed_children(screen, 5, 2);
    press(screen, "x");
    assert_int_equal(screen->overlay, PH_OVERLAY_CONFIRM);
    assert_string_equal(ph_text_str(&screen->question.command), "signal 'worker-00005' HUP");
    press(screen, "n*x");
    assert_true(shows(screen, "the tags are still being set"));
    press(screen, ":bind all x\r");
    for (size_t i = 0; i < PH_COUNT_OF(wrong); i++) {
        press(screen, "x");
        assert_true(shows(screen, "x means nothing here"));
        press(screen, wrong[i]);
        assert_int_equal(screen->message_kind, PH_MESSAGE_BAD);
    }
}

/* Any key in any state at any size: it draws, and no cell outside the grid is touched. */
static void random_keys_at_random_sizes_are_survived(void **state)
{
    struct ph_screen *screen = &((struct fixture *)*state)->screen;
    static const int keys[] = {PH_CLICK(2, 9),
                               PH_CLICK(5, 70),
                               PH_KEY_RIGHT,
                               27,
                               27,
                               '\r',
                               '\t',
                               PH_KEY_PAGE_DOWN,
                               PH_KEY_PAGE_UP,
                               PH_KEY_UP,
                               PH_KEY_LEFT,
                               PH_KEY_BACKSPACE,
                               0xe9,
                               0x4e2d,
                               PH_KEY_PASTE_BEGIN,
                               PH_KEY_PASTE_END};
    struct ph_text text = PH_TEXT_INIT;
    uint64_t seed = 11;
    for (int i = 0; i < 20000; i++) {
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        unsigned effect = ph_screen_key(screen, i % 3 ? ' ' + (int)((seed >> 33) % 95)
                                                      : keys[(seed >> 33) % PH_COUNT_OF(keys)]);
        int rows = (int)(seed >> 40) % 60, cols = (int)(seed >> 48) % 200;
        if (effect & PH_EFFECT_RUN) {
            ph_text_put(&screen->output, "one\ntwo\nthree\n");
            ph_screen_done(screen, (int)(seed % 3), 5);
        }
        ph_screen_update(screen, rows, cols);
        if (i % 7 == 0)
            feed_children(screen, (unsigned)i, 20);
        if (i % 5 == 0)
            feed_cluster(screen);
        if (i % 11 == 0)
            feed(screen, PH_SLOT_DETAIL, "{\"t\":\"child\",\"id\":\"x\",\"state\":\"failed\"}");
        dump(screen, rows, cols, i % 2, &text);
    }
    ph_text_fini(&text);
}

#define WITH_SCREEN(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    setlocale(LC_CTYPE, "C.UTF-8");
    setenv("TZ", "UTC", 1);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_look_as_drawn),
        WITH_SCREEN(children_are_fetched_by_the_window),
        WITH_SCREEN(filters_are_the_nodes_work),
        WITH_SCREEN(a_replica_in_trouble_is_marked),
        WITH_SCREEN(a_failing_replica_is_an_alert),
        WITH_SCREEN(the_cursor_sticks_to_its_child),
        WITH_SCREEN(stopping_asks_first),
        WITH_SCREEN(moving_asks_where_and_then_whether),
        WITH_SCREEN(moves_are_held_retried_and_aborted_with_consent),
        WITH_SCREEN(nodes_are_planned_at_once_and_drained_with_consent),
        WITH_SCREEN(nodes_show_what_placement_goes_by),
        WITH_SCREEN(signals_are_edited_first),
        WITH_SCREEN(the_line_completes_and_remembers),
        WITH_SCREEN(pasted_text_is_no_key),
        WITH_SCREEN(commands_wait_for_their_turn),
        WITH_SCREEN(typed_commands_on_many_ask),
        WITH_SCREEN(leaving_own_children_asks),
        WITH_SCREEN(actions_are_commands),
        WITH_SCREEN(logs_are_of_the_selected_child),
        WITH_SCREEN(log_lines_are_not_cut_short),
        WITH_SCREEN(a_lost_connection_is_said),
        WITH_SCREEN(a_log_stands_still_for_its_reader),
        WITH_SCREEN(the_order_is_held_for_a_reader),
        WITH_SCREEN(grave_commands_need_a_number),
        WITH_SCREEN(consent_is_for_one_instance),
        WITH_SCREEN(every_page_is_rewound),
        WITH_SCREEN(queries_are_completed_and_narrowed),
        WITH_SCREEN(bound_keys_ask_as_well),
        WITH_SCREEN(random_keys_at_random_sizes_are_survived),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
