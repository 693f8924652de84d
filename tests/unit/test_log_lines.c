#include "ipc/command/log_lines.h"
#include "ipc/command/log_marks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "ipc/command/log_colours.h"

static void add(struct ph_log_lines *lines, const char *id, int64_t wall_ms, const char *text)
{
    const struct ph_log_line line = {.wall_ms = wall_ms, .text = text, .length = strlen(text)};
    ph_log_lines_add(lines, id, strlen(id), &line);
}

static void assert_lines(const struct ph_log_lines *lines, const char *wanted)
{
    char all[256] = "";
    for (size_t i = 0; i < lines->count; i++) {
        struct ph_log_line line;
        size_t length, used = strlen(all);
        const char *id = ph_log_lines_at(lines, i, &length, &line);
        snprintf(all + used, sizeof all - used, "%.*s:%.*s ", (int)length, id, (int)line.length,
                 line.text);
    }
    assert_string_equal(all, wanted);
}

/* Lines are sorted by time. Those of the same millisecond keep their order. */
static void lines_are_in_order_of_time(void **state)
{
    struct ph_log_lines lines = {0};
    (void)state;
    add(&lines, "a", 20, "two");
    add(&lines, "a", 30, "three");
    add(&lines, "b", 10, "one");
    add(&lines, "b", 30, "four");
    ph_log_lines_sort(&lines);
    assert_lines(&lines, "b:one a:two a:three b:four ");
    ph_log_lines_clear(&lines);
    assert_lines(&lines, "");
    ph_log_lines_fini(&lines);
}

/* A line for another node is encoded and decoded unchanged, with any bytes. Bad ones are
 * skipped. */
static void lines_survive_the_way_to_another_node(void **state)
{
    const struct ph_log_line sent = {
        .seq = 7, .wall_ms = -5, .error = true, .text = "a\tb\0c\r", .length = 6};
    struct ph_log_lines lines = {0};
    struct ph_log_line line;
    struct ph_text packed = PH_TEXT_INIT;
    size_t length;
    (void)state;
    ph_text_put(&packed, "nonsense\n\n1 2\ttext\n");
    ph_log_line_pack(&packed, "web-1", &sent);
    ph_log_lines_unpack(&lines, packed.data, packed.length);
    assert_int_equal(lines.count, 1);
    assert_memory_equal(ph_log_lines_at(&lines, 0, &length, &line), "web-1", 5);
    assert_int_equal(length, 5);
    assert_int_equal(line.seq, 7);
    assert_int_equal(line.wall_ms, -5);
    assert_true(line.error && !line.partial);
    assert_int_equal(line.length, sent.length);
    assert_memory_equal(line.text, sent.text, sent.length);
    ph_text_fini(&packed);
    ph_log_lines_fini(&lines);
}

struct said {
    struct ph_sink sink;
    struct ph_text text;
};

static int said_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    ph_text_append(&ph_container_of(sink, struct said, sink)->text, bytes, length);
    return 0;
}

/* Checks what a statement prints if a node sends `text`, in pieces of one byte. */
static void assert_shown(const char *statement, bool colours, const char *text, const char *wanted)
{
    struct said said = {.sink = {.data = said_data, .terminal = colours, .colours = colours}};
    struct ph_log_colours painted;
    struct ph_script_error error;
    struct ph_script *script;
    enum ph_form form = PH_FORM_TSV;
    assert_int_equal(ph_script_parse("-", statement, strlen(statement), &script, &error), 0);
    struct ph_sink *sink =
        ph_log_colours_begin(&painted, &said.sink, ph_script_at(script, 0), &form);
    assert_int_equal(form,
                     colours && strncmp(statement, "logs", 4) == 0 ? PH_FORM_TABLE : PH_FORM_TSV);
    for (; *text; text++)
        assert_int_equal(sink->data(sink, text, 1), 0);
    assert_string_equal(ph_text_str(&said.text), wanted);
    ph_text_fini(&said.text);
    ph_script_destroy(script);
}

/* Only the ids of `logs` for several children are coloured, and only on a terminal. */
static void ids_are_coloured_on_terminals(void **state)
{
    (void)state;
    assert_shown("logs web-*", true, "web-1 | a | b\nweb-1 | c\n",
                 "\x1b[34mweb-1 | \x1b[0ma | b\n\x1b[34mweb-1 | \x1b[0mc\n");
    assert_shown("logs web-*", false, "web-1 | a\n", "web-1 | a\n");
    assert_shown("logs web-1", true, "x | a\n", "x | a\n");
    assert_shown("count", true, "x | a\n", "x | a\n");
}

static bool covers(const struct ph_log_marks *marks, const char *id, int64_t wall_ms, uint64_t seq)
{
    return ph_log_marks_cover(marks, id, strlen(id),
                              &(struct ph_log_line){.wall_ms = wall_ms, .seq = seq});
}

/* A line is new if it is later than its child's last one. Of too many children the silent go. */
static void marks_tell_new_lines(void **state)
{
    struct ph_log_marks marks = {0};
    (void)state;
    for (int i = 1; i <= PH_LOG_MARKS_MAX + 2; i++) {
        char id[16];
        size_t length = (size_t)snprintf(id, sizeof id, "c-%d", i);
        ph_log_marks_set(&marks, id, length, &(struct ph_log_line){.wall_ms = i, .seq = 7});
    }
    assert_int_equal(marks.count, PH_LOG_MARKS_MAX);
    assert_true(covers(&marks, "c-9", 9, 7) && covers(&marks, "c-9", 8, 99));
    assert_false(covers(&marks, "c-9", 9, 8) || covers(&marks, "c-9", 10, 1));
    assert_true(covers(&marks, "c-2", 2, 7));
    assert_false(covers(&marks, "c-2", 3, 8) || covers(&marks, "other", 3, 1));
    ph_log_marks_fini(&marks);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_are_in_order_of_time),
        cmocka_unit_test(lines_survive_the_way_to_another_node),
        cmocka_unit_test(marks_tell_new_lines),
        cmocka_unit_test(ids_are_coloured_on_terminals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
