/* Which reasons for missing links are said, and how many. */
#include "ipc/link/link_notes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static size_t due(const struct ph_link_notes *notes)
{
    size_t count = 0;
    for (size_t i = 0; i < PH_LINK_NOTES_MAX; i++)
        count += notes->list[i].state == PH_LINK_NOTE_DUE;
    return count;
}

/* As from a node that calls again after 3 s. */
static void add_twice(struct ph_link_notes *notes, const char *endpoint, const char *text,
                      uint64_t second)
{
    ph_link_notes_add(notes, endpoint, text, second * 1000);
    ph_link_notes_add(notes, endpoint, text, second * 1000 + 3000);
}

/* Two callers of one address take turns, and a session makes the reasons news again. */
static void reason_is_said_once_until_a_session(void **state)
{
    (void)state;
    struct ph_link_notes notes = {0};
    for (uint64_t second = 0; second < 3600; second += 6) {
        add_twice(&notes, "a", "one", second);
        add_twice(&notes, "a", "two", second);
        add_twice(&notes, "b", "one", second);
    }
    assert_int_equal(due(&notes), 3);
    ph_link_notes_add(&notes, "a", "", 0);
    assert_int_equal(due(&notes), 1);
    add_twice(&notes, "a", "one", 3600);
    assert_int_equal(due(&notes), 2);
}

/* Refusals in quick succession, or one in each minute, do not last. */
static void passing_reason_is_not_said(void **state)
{
    (void)state;
    struct ph_link_notes notes = {0};
    for (uint64_t ms = 0; ms < 600000; ms += 60000) {
        ph_link_notes_add(&notes, "a", "one", ms);
        ph_link_notes_add(&notes, "a", "one", ms + 1000);
    }
    assert_int_equal(due(&notes), 0);
}

/* A flood fills the list once in ten minutes. */
static void flood_is_bounded(void **state)
{
    (void)state;
    struct ph_link_notes notes = {0};
    for (unsigned second = 0; second <= 603; second++) {
        char key[16];
        snprintf(key, sizeof key, "%u", second);
        add_twice(&notes, "a", key, second);
    }
    assert_string_equal(notes.list[0].error.text, "600");
    assert_string_equal(notes.list[PH_LINK_NOTES_MAX - 1].error.text, "31");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reason_is_said_once_until_a_session),
        cmocka_unit_test(passing_reason_is_not_said),
        cmocka_unit_test(flood_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
