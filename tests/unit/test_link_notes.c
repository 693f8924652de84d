/* Which reasons for missing links are said, and how many. */
#include "ipc/link/link_notes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { MINUTE_MS = 60 * 1000 };

/* Two callers of one address take turns, and a session makes the reasons news again. */
static void reason_is_said_once_until_a_session(void **state)
{
    (void)state;
    struct ph_link_notes notes = {0};
    for (uint64_t minute = 0; minute < 60; minute++) {
        ph_link_notes_add(&notes, "a", "one", minute * MINUTE_MS);
        ph_link_notes_add(&notes, "a", "two", minute * MINUTE_MS);
        ph_link_notes_add(&notes, "b", "one", minute * MINUTE_MS);
    }
    assert_int_equal(notes.unsaid, 3);
    ph_link_notes_add(&notes, "a", "", 0);
    assert_int_equal(notes.unsaid, 1);
    ph_link_notes_add(&notes, "a", "one", 0);
    assert_int_equal(notes.unsaid, 2);
}

/* A flood fills the list once in ten minutes. */
static void flood_is_bounded(void **state)
{
    (void)state;
    struct ph_link_notes notes = {0};
    for (unsigned second = 0; second <= 600; second++) {
        char key[16];
        snprintf(key, sizeof key, "%u", second);
        ph_link_notes_add(&notes, "a", key, second * UINT64_C(1000));
    }
    assert_int_equal(notes.unsaid, PH_LINK_NOTES_MAX);
    assert_string_equal(notes.list[0].error.text, "600");
    assert_string_equal(notes.list[1].error.text, "1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reason_is_said_once_until_a_session),
        cmocka_unit_test(flood_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
