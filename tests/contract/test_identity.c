/* The user of a program is looked up in a database that may be slow. */
#include <pwd.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/lib/eventually.h"
#include "tests/lib/place.h"

static atomic_uint lookups;
static pthread_mutex_t database = PTHREAD_MUTEX_INITIALIZER; /* held: it does not answer */

int wrap_getpwnam(const char *, struct passwd *, char *, size_t,
                  struct passwd **) __asm__("__wrap_getpwnam_r");

/* Knows every name as the user of this test. */
int wrap_getpwnam(const char *name, struct passwd *entry, char *bytes, size_t size,
                  struct passwd **found)
{
    atomic_fetch_add_explicit(&lookups, 1, memory_order_relaxed);
    pthread_mutex_lock(&database);
    pthread_mutex_unlock(&database);
    snprintf(bytes, size, "%s", name);
    *entry = (struct passwd){.pw_name = bytes, .pw_uid = geteuid(), .pw_gid = getegid()};
    *found = entry;
    return 0;
}

static bool is_asked(void *arg)
{
    (void)arg;
    return atomic_load_explicit(&lookups, memory_order_relaxed) > 0;
}

/* Other programs start and end while a lookup waits. */
static void slow_lookup_holds_up_no_other_program(void **state)
{
    struct place slow, other;
    place_init(&slow, *state);
    place_init(&other, *state);
    atomic_store_explicit(&lookups, 0, memory_order_relaxed);
    pthread_mutex_lock(&database);
    LAUNCH(&slow, "user=remote", "--", "sleep", "1000");
    bool asked = eventually(is_asked, NULL, SOON_MS);
    LAUNCH(&other, "--", "true");
    bool ended = eventually(place_is_down, &other, SOON_MS);
    pthread_mutex_unlock(&database);
    place_await_up(&slow);
    place_end(&slow);
    place_await_down(&other);
    place_destroy(&other);
    assert_true(asked);
    assert_true(ended);
}

/* The command of a check has the user of its instance, without another lookup. */
static void check_has_the_identity_of_its_instance(void **state)
{
    struct place place;
    place_init(&place, *state);
    atomic_store_explicit(&lookups, 0, memory_order_relaxed);
    LAUNCH(&place, "user=remote", "check=exec:test \"$USER\" = remote", "--", "sleep", "1000");
    place_await_up(&place);
    place_end(&place);
    assert_int_equal(atomic_load_explicit(&lookups, memory_order_relaxed), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slow_lookup_holds_up_no_other_program),
        TEST(check_has_the_identity_of_its_instance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
