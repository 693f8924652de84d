/* The copies of journals while their directory hangs. tests/e2e/test_state_copy.sh has the rest. */
#include "engine/node/state_copy.h"

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/lib/eventually.h"

enum { SOON_MS = 20000 };

static const struct ph_journal_stamp any_file;
static atomic_uint failures, successes;

static void count_news(void *arg, enum ph_copy_news news, const char *text)
{
    (void)arg;
    (void)text;
    atomic_fetch_add(news == PH_COPY_FAILS ? &failures : &successes, 1);
}

/* Reading its origin blocks, as on a dead mount. The test runs in a directory of its own. */
static struct ph_state_copy *start_hanging(const char *node)
{
    char path[64];
    const struct ph_state_copy_setup setup = {
        .state_dir = ".", .copy_dir = ".", .node = node, .patience_ms = 50};
    struct ph_state_copy *copy;
    snprintf(path, sizeof path, "%s/origin", node);
    assert_int_equal(mkdir(node, 0700), 0);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(close(open("hub-a.journal", O_WRONLY | O_CREAT | O_CLOEXEC, 0600)), 0);
    assert_int_equal(ph_state_copy_start(&setup, &copy), 0);
    atomic_store(&failures, 0);
    atomic_store(&successes, 0);
    return copy;
}

static bool has_failed(void *arg)
{
    (void)arg;
    return atomic_load(&failures) > 0;
}

static bool has_succeeded(void *arg)
{
    (void)arg;
    return atomic_load(&successes) == 1;
}

static bool exists(void *path)
{
    return access(path, F_OK) == 0;
}

/* The reader finds an empty origin, and later ones find none. */
static void release(const char *origin)
{
    int fd = open(origin, O_WRONLY | O_CLOEXEC);
    assert_int_equal(unlink(origin), 0);
    assert_int_equal(close(fd), 0);
}

/* Changes do not wait for it. It is reported once, also without a change, and so is its end. */
static void hanging_copy_is_reported(void **state)
{
    (void)state;
    struct ph_state_copy *copy = start_hanging("n1");
    struct ph_copied_journal *journal = ph_state_copy_add(copy, "a", any_file, count_news, NULL);
    assert_true(eventually(has_failed, NULL, SOON_MS));
    ph_state_copy_note_change(journal, any_file);
    assert_int_equal(atomic_load(&failures), 1);
    release("n1/origin");
    assert_true(eventually(has_succeeded, NULL, SOON_MS));
    assert_int_equal(access("n1/hub-a.journal", F_OK), 0);
    ph_state_copy_remove(journal);
    ph_state_copy_end(copy, NULL);
}

static bool both_have_failed(void *arg)
{
    (void)arg;
    return atomic_load(&failures) == 2;
}

/* One thread copies the journals of all hubs. */
static void journal_behind_a_hanging_one_is_reported(void **state)
{
    (void)state;
    struct ph_state_copy *copy = start_hanging("n3");
    struct ph_copied_journal *first = ph_state_copy_add(copy, "a", any_file, count_news, NULL);
    assert_true(eventually(has_failed, NULL, SOON_MS));
    struct ph_copied_journal *second = ph_state_copy_add(copy, "b", any_file, count_news, NULL);
    assert_true(eventually(both_have_failed, NULL, SOON_MS));
    ph_state_copy_remove(first);
    ph_state_copy_remove(second);
    release("n3/origin");
    ph_state_copy_end(copy, NULL);
}

/* The late last copy for the former hub is newer than the journal that the new one has found. */
static void hub_that_is_created_again_sets_nothing_aside(void **state)
{
    (void)state;
    struct ph_state_copy *copy = start_hanging("n4");
    struct ph_copied_journal *journal = ph_state_copy_add(copy, "a", any_file, count_news, NULL);
    assert_true(eventually(has_failed, NULL, SOON_MS));
    ph_state_copy_remove(journal);
    journal = ph_state_copy_add(copy, "a", any_file, count_news, NULL);
    FILE *renewed = fopen("renewed", "we");
    assert_int_equal(fputc('x', renewed), 'x');
    assert_int_equal(fclose(renewed), 0);
    assert_int_equal(rename("renewed", "hub-a.journal"), 0);
    assert_true(eventually(both_have_failed, NULL, SOON_MS));
    release("n4/origin");
    assert_true(eventually(has_succeeded, NULL, SOON_MS));
    assert_int_equal(access("n4/hub-a.journal.1", F_OK), -1);
    ph_state_copy_remove(journal);
    ph_state_copy_end(copy, NULL);
}

/* The caller is told. The thread goes on alone, and tells nobody. */
static void end_does_not_wait_for_a_hanging_copy(void **state)
{
    (void)state;
    struct ph_state_copy *copy = start_hanging("n2");
    struct ph_copied_journal *journal = ph_state_copy_add(copy, "a", any_file, count_news, NULL);
    assert_true(eventually(has_failed, NULL, SOON_MS));
    ph_state_copy_remove(journal);
    struct ph_error error = {0};
    ph_state_copy_end(copy, &error);
    assert_int_equal(error.code, PH_ETIMEOUT);
    release("n2/origin");
    assert_true(eventually(exists, (char[]){"n2/hub-a.journal"}, SOON_MS));
    assert_int_equal(atomic_load(&successes), 0);
}

static struct ph_state_copy *start_patient(const char *node)
{
    const struct ph_state_copy_setup setup = {
        .state_dir = ".", .copy_dir = ".", .node = node, .patience_ms = SOON_MS};
    struct ph_state_copy *copy;
    assert_int_equal(mkdir(node, 0700), 0);
    assert_int_equal(close(open("hub-a.journal", O_WRONLY | O_CREAT | O_CLOEXEC, 0600)), 0);
    assert_int_equal(close(open("hub-b.journal", O_WRONLY | O_CREAT | O_CLOEXEC, 0600)), 0);
    assert_int_equal(ph_state_copy_start(&setup, &copy), 0);
    atomic_store(&failures, 0);
    return copy;
}

/* A file that does not match its stamp is no failure while its writer replaces it. */
static void rewritten_journal_is_not_reported(void **state)
{
    (void)state;
    struct ph_state_copy *copy = start_patient("n5");
    assert_int_equal(mkfifo("n5/origin", 0600), 0);
    const struct ph_journal_stamp outdated = {.bytes = 1, .end_hash = 1};
    struct ph_copied_journal *first = ph_state_copy_add(copy, "a", outdated, count_news, NULL);
    struct ph_copied_journal *second = ph_state_copy_add(copy, "b", any_file, count_news, NULL);
    ph_state_copy_expect_rewrite(first);
    release("n5/origin");
    assert_true(eventually(exists, (char[]){"n5/hub-b.journal"}, SOON_MS));
    assert_int_equal(access("n5/hub-a.journal", F_OK), -1);
    ph_state_copy_note_change(first, any_file);
    ph_state_copy_remove(first);
    ph_state_copy_remove(second);
    ph_state_copy_end(copy, NULL);
    assert_int_equal(access("n5/hub-a.journal", F_OK), 0);
    assert_int_equal(atomic_load(&failures), 0);
}

/* Whoever opens that file to write waits until the descriptor is closed, as on a slow mount. */
static int hold(const char *path)
{
    int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(signal(SIGIO, SIG_IGN) != SIG_ERR);
    assert_int_equal(fcntl(fd, F_SETLEASE, F_RDLCK), 0);
    return fd;
}

static bool is_awaited(void *held)
{
    return fcntl(*(int *)held, F_GETLEASE) == F_UNLCK;
}

/* A journal that is rewritten during its copy does not wait for the next round, in which the same
 * could happen again. */
static void rewritten_journal_is_copied_in_the_same_round(void **state)
{
    (void)state;
    struct ph_state_copy *copy = start_patient("n6");
    int held_a = hold("n6/hub-a.journal.new"), held_b = hold("n6/hub-b.journal.new");
    const struct ph_journal_stamp outdated = {.bytes = 1, .end_hash = 1};
    struct ph_copied_journal *first = ph_state_copy_add(copy, "a", outdated, count_news, NULL);
    struct ph_copied_journal *second = ph_state_copy_add(copy, "b", any_file, count_news, NULL);
    assert_true(eventually(is_awaited, &held_a, SOON_MS));
    ph_state_copy_note_change(first, any_file);
    assert_int_equal(close(held_a), 0);
    assert_true(eventually(is_awaited, &held_b, SOON_MS));
    assert_int_equal(access("n6/hub-a.journal", F_OK), 0);
    assert_int_equal(close(held_b), 0);
    ph_state_copy_remove(first);
    ph_state_copy_remove(second);
    ph_state_copy_end(copy, NULL);
    assert_int_equal(atomic_load(&failures), 0);
}

/* A list that is saved again during each round is copied all the same. */
static void new_save_does_not_hold_the_list_back(void **state)
{
    (void)state;
    struct ph_state_copy *copy = start_patient("n7");
    struct ph_copied_journal *first = ph_state_copy_add(copy, "a", any_file, count_news, NULL);
    assert_true(eventually(exists, (char[]){"n7/hub-a.journal"}, SOON_MS));
    int held_b = hold("n7/hub-b.journal.new"), held_a = hold("n7/hub-a.journal.new");
    assert_int_equal(close(open("configuration", O_WRONLY | O_CREAT | O_CLOEXEC, 0600)), 0);
    ph_state_copy_note_configuration(copy);
    struct ph_copied_journal *second = ph_state_copy_add(copy, "b", any_file, count_news, NULL);
    assert_true(eventually(is_awaited, &held_b, SOON_MS));
    for (unsigned round = 0; round < 2; round++) { /* the first may have found the folder new */
        ph_state_copy_note_configuration(copy);
        ph_state_copy_note_change(first, any_file);
        assert_int_equal(close(held_b), 0);
        assert_true(eventually(is_awaited, &held_a, SOON_MS));
        held_b = hold("n7/hub-b.journal.new");
        ph_state_copy_note_change(second, any_file);
        assert_int_equal(close(held_a), 0);
        assert_true(eventually(is_awaited, &held_b, SOON_MS));
        held_a = hold("n7/hub-a.journal.new");
    }
    assert_int_equal(access("n7/configuration", F_OK), 0);
    assert_int_equal(close(held_a), 0);
    assert_int_equal(close(held_b), 0);
    ph_state_copy_remove(first);
    ph_state_copy_remove(second);
    ph_state_copy_end(copy, NULL);
    assert_int_equal(unlink("configuration"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hanging_copy_is_reported),
        cmocka_unit_test(journal_behind_a_hanging_one_is_reported),
        cmocka_unit_test(hub_that_is_created_again_sets_nothing_aside),
        cmocka_unit_test(end_does_not_wait_for_a_hanging_copy),
        cmocka_unit_test(rewritten_journal_is_not_reported),
        cmocka_unit_test(rewritten_journal_is_copied_in_the_same_round),
        cmocka_unit_test(new_save_does_not_hold_the_list_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
