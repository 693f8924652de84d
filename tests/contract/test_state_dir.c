/* The state directory: the thread of its journals, its lock and its node file. */
#include "engine/node/state_dir.h"

#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "tests/lib/eventually.h"

enum { SOON_MS = 20000, ANSWERS = 16 };

struct fixture {
    char dir[64];
    struct ph_text read; /* records that were read, each ended by a comma */
    struct ph_error error;
};

static void note_record(void *arg, struct ph_text *record)
{
    ph_text_printf(&((struct fixture *)arg)->read, "%s,", ph_text_str(record));
    ph_text_fini(record);
}

static void note_flaw(void *arg, enum ph_journal_flaw flaw, struct ph_text *bytes, const char *text)
{
    (void)arg;
    (void)flaw;
    (void)bytes;
    fail_msg("%s", text);
}

static int set_up(void **state)
{
    struct fixture *f = ph_alloc(sizeof *f);
    snprintf(f->dir, sizeof f->dir, "/tmp/prochub-state-XXXXXX");
    assert_non_null(mkdtemp(f->dir));
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    static const char *const names[] = {"lock", "node", "hub-a.journal", "hub-b.journal"};
    struct fixture *f = *state;
    for (size_t i = 0; i < PH_COUNT_OF(names); i++) {
        char path[128];
        snprintf(path, sizeof path, "%s/%s", f->dir, names[i]);
        remove(path);
    }
    assert_int_equal(rmdir(f->dir), 0);
    ph_text_fini(&f->read);
    ph_free(f);
    return 0;
}

struct answers {
    pthread_mutex_t lock;
    struct ph_journal_answer list[ANSWERS];
    char text[200];
    unsigned count;
};

static void note_answer(void *arg, const struct ph_journal_answer *answer)
{
    struct answers *answers = arg;
    pthread_mutex_lock(&answers->lock);
    if (answers->count < ANSWERS)
        answers->list[answers->count++] = *answer;
    if (answer->text)
        snprintf(answers->text, sizeof answers->text, "%s", answer->text);
    pthread_mutex_unlock(&answers->lock);
}

static struct ph_journal_answer last_answer(struct answers *answers)
{
    struct ph_journal_answer last = {0};
    pthread_mutex_lock(&answers->lock);
    if (answers->count)
        last = answers->list[answers->count - 1];
    pthread_mutex_unlock(&answers->lock);
    return last;
}

struct awaited {
    struct answers *answers;
    uint64_t call;
};

static bool is_answered(void *arg)
{
    struct awaited *awaited = arg;
    return last_answer(awaited->answers).done.call >= awaited->call;
}

static void write_record(struct ph_journal_writer *writer, uint64_t call, const char *text)
{
    struct ph_text record = PH_TEXT_INIT;
    ph_text_put(&record, text);
    ph_journal_call(writer, PH_JOURNAL_APPEND,
                    (struct ph_journal_mark){.call = call, .changes = 10 * call}, &record);
}

static struct ph_state_dir *open_dir(struct fixture *f, const char *node, uint64_t incarnation)
{
    struct ph_state_dir *dir = NULL;
    if (ph_state_dir_open(f->dir, node, incarnation, &dir, &f->error))
        return NULL;
    return dir;
}

static struct ph_journal_writer *open_journal(struct fixture *f, struct ph_state_dir *dir,
                                              const char *hub, struct answers *answers)
{
    struct ph_journal_writer *writer;
    const struct ph_journal_owner owner = {
        .reader = {.record = note_record, .flaw = note_flaw, .arg = f},
        .done = note_answer,
        .arg = answers,
    };
    pthread_mutex_init(&answers->lock, NULL);
    assert_int_equal(ph_journal_open(dir, hub, &owner, &writer, &f->error), 0);
    return writer;
}

/* Calls are answered in order, when they are on the disk; each hub has a journal of its own. */
static void calls_are_answered_in_order(void **state)
{
    struct fixture *f = *state;
    struct answers a = {.count = 0}, b = {.count = 0};
    struct ph_state_dir *dir = open_dir(f, "n1", 7);
    assert_non_null(dir);
    struct ph_journal_writer *for_a = open_journal(f, dir, "a", &a);
    struct ph_journal_writer *for_b = open_journal(f, dir, "b", &b);
    for (uint64_t call = 1; call <= 100; call++) {
        write_record(for_a, call, "x");
        if (call % 10 == 0)
            write_record(for_b, call / 10, "y");
    }
    ph_journal_close(for_a);
    ph_journal_close(for_b);
    assert_int_equal(last_answer(&a).done.call, 100);
    assert_int_equal(last_answer(&a).done.changes, 1000);
    assert_int_equal(last_answer(&b).done.call, 10);
    assert_int_equal(last_answer(&a).bytes, 8 + 100 * 13);
    for (unsigned i = 1; i < a.count; i++)
        assert_true(a.list[i].done.call > a.list[i - 1].done.call);
    ph_state_dir_close(dir, NULL);
}

/* Calls that wait together share their writes, but only with those of the same hub and verb. */
static void waiting_calls_reach_their_own_files(void **state)
{
    struct fixture *f = *state;
    struct answers a = {.count = 0}, b = {.count = 0};
    struct ph_text expected = PH_TEXT_INIT;
    struct ph_state_dir *dir = open_dir(f, "n1", 7);
    assert_non_null(dir);
    struct ph_journal_writer *for_a = open_journal(f, dir, "a", &a);
    struct ph_journal_writer *for_b = open_journal(f, dir, "b", &b);
    ph_journal_call(for_a, PH_JOURNAL_RENEW, (struct ph_journal_mark){1, 0}, NULL);
    for (uint64_t call = 2; call <= 1000; call++) {
        struct ph_text record = PH_TEXT_INIT;
        bool copies = call % 7 < 2;
        ph_text_printf(&record, "%llu", (unsigned long long)call);
        if (!copies)
            ph_text_printf(&expected, "%s,", record.data);
        ph_journal_call(for_a, copies ? PH_JOURNAL_COPY : PH_JOURNAL_APPEND,
                        (struct ph_journal_mark){call, 0}, &record);
        if (call % 10 == 0)
            write_record(for_b, call / 10, "y");
    }
    ph_journal_close(for_a);
    ph_journal_close(for_b);
    assert_int_equal(last_answer(&b).bytes, 8 + 100 * 13);
    ph_journal_close(open_journal(f, dir, "a", &(struct answers){.count = 0}));
    assert_string_equal(ph_text_str(&f->read), expected.data);
    ph_text_fini(&expected);
    ph_state_dir_close(dir, NULL);
}

/* A failure is told once, with the file and why; what follows is dropped until a renewal. */
static void failure_is_told_and_a_renewal_ends_it(void **state)
{
    struct fixture *f = *state;
    struct answers a = {.count = 0};
    struct rlimit before, tight = {0};
    struct ph_state_dir *dir = open_dir(f, "n1", 7);
    assert_non_null(dir);
    struct ph_journal_writer *writer = open_journal(f, dir, "a", &a);
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    tight = (struct rlimit){.rlim_cur = 10, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &tight), 0);
    write_record(writer, 1, "too much");
    assert_true(eventually(is_answered, &(struct awaited){&a, 1}, SOON_MS));
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_not_equal(last_answer(&a).code, 0);
    assert_non_null(strstr(a.text, "hub-a.journal"));
    write_record(writer, 2, "dropped");
    ph_journal_call(writer, PH_JOURNAL_RENEW, (struct ph_journal_mark){3, 30}, NULL);
    ph_journal_call(writer, PH_JOURNAL_REPLACE, (struct ph_journal_mark){4, 40}, NULL);
    assert_true(eventually(is_answered, &(struct awaited){&a, 4}, SOON_MS));
    assert_int_equal(last_answer(&a).code, 0);
    assert_true(last_answer(&a).renewed);
    for (unsigned i = 0; i < a.count; i++)
        assert_int_not_equal(a.list[i].done.call, 2);
    ph_journal_close(writer);
    ph_state_dir_close(dir, NULL);
}

/* One node at a time, and always the same; its incarnation rises whatever the clock says. */
static void directory_is_one_nodes(void **state)
{
    struct fixture *f = *state;
    struct ph_state_dir *dir = open_dir(f, "n1", UINT64_C(5) << 32);
    assert_non_null(dir);
    uint64_t first = ph_state_dir_incarnation(dir);
    assert_int_equal(first, UINT64_C(5) << 32);
    assert_null(open_dir(f, "n1", UINT64_C(6) << 32));
    assert_non_null(strstr(f->error.text, "another node uses it"));
    ph_state_dir_close(dir, NULL);
    assert_null(open_dir(f, "n2", UINT64_C(6) << 32));
    assert_non_null(strstr(f->error.text, "that of node n1"));
    dir = open_dir(f, "n1", UINT64_C(3) << 32 | 42); /* the clock was set back */
    assert_non_null(dir);
    assert_int_equal(ph_state_dir_incarnation(dir), UINT64_C(6) << 32 | 42); /* new random bits */
    ph_state_dir_close(dir, NULL);
}

static void put_node_file(const struct fixture *f, const char *text)
{
    char path[96];
    snprintf(path, sizeof path, "%s/node", f->dir);
    FILE *stream = fopen(path, "w");
    assert_non_null(stream);
    assert_true(fputs(text, stream) >= 0);
    assert_int_equal(fclose(stream), 0);
}

static void read_node_file(const struct fixture *f, char text[256])
{
    char path[96];
    snprintf(path, sizeof path, "%s/node", f->dir);
    memset(text, 0, 256);
    FILE *stream = fopen(path, "r");
    assert_non_null(stream);
    assert_true(fread(text, 1, 255, stream) > 0);
    assert_int_equal(fclose(stream), 0);
}

/* Up to the line with its checksum. */
static void assert_node_file(const struct fixture *f, const char *expected)
{
    char text[256];
    read_node_file(f, text);
    char *check = strstr(text, "check ");
    if (check)
        *check = '\0';
    assert_string_equal(text, expected);
}

/* One flipped bit of the node file costs neither its name nor its incarnation. */
static void flipped_bit_changes_no_identity(void **state)
{
    struct fixture *f = *state;
    char text[256];
    struct ph_state_dir *dir = open_dir(f, "n1", UINT64_C(5) << 32);
    assert_non_null(dir);
    ph_state_dir_close(dir, NULL);
    read_node_file(f, text);
    for (size_t bit = 0; bit < 8 * strlen(text); bit += 5) {
        text[bit / 8] ^= (char)(1 << bit % 8);
        put_node_file(f, text);
        text[bit / 8] ^= (char)(1 << bit % 8);
        dir = open_dir(f, "n1", 7);
        if (!dir)
            fail_msg("bit %zu: %s", bit, f->error.text);
        assert_int_equal(ph_state_dir_incarnation(dir), UINT64_C(6) << 32 | 7);
        ph_state_dir_close(dir, NULL);
    }
}

/* A node file of something else is refused, and named. */
static void other_directories_are_refused(void **state)
{
    struct fixture *f = *state;
    put_node_file(f, "something else\n");
    assert_null(open_dir(f, "n1", 7));
    assert_non_null(strstr(f->error.text, "move the directory away"));
    assert_node_file(f, "something else\n");
}

/* So is one of a later format: which, who wrote it, and what to do. */
static void node_file_of_another_format_is_left_alone(void **state)
{
    struct fixture *f = *state;
    static const char later[] = "prochub node 2\nname n1\nprogram 12.4.0\n";
    put_node_file(f, later);
    assert_null(open_dir(f, "n1", 7));
    assert_non_null(strstr(f->error.text, "format 2"));
    assert_non_null(strstr(f->error.text, "prochub 12.4.0 wrote it"));
    assert_node_file(f, later);
}

/* The latest version that has used it is remembered, also by an older one. */
static void node_file_names_the_latest_version(void **state)
{
    struct fixture *f = *state;
    put_node_file(f, "prochub node 1\nname n1\nincarnation 4294967296\n");
    struct ph_state_dir *dir = open_dir(f, "n1", 7);
    assert_non_null(dir);
    ph_state_dir_close(dir, NULL);
    assert_node_file(f,
                     "prochub node 1\nname n1\nincarnation 8589934599\nprogram " PH_VERSION "\n");
    put_node_file(f, "prochub node 1\nname n1\nincarnation 4294967296\nprogram 12.4.0\n");
    dir = open_dir(f, "n1", 7);
    assert_non_null(dir);
    ph_state_dir_close(dir, NULL);
    assert_node_file(f, "prochub node 1\nname n1\nincarnation 8589934599\nprogram 12.4.0\n");
}

/* A disk that is full keeps no node from its directory; its file is written when there is room. */
static void full_disk_keeps_nobody_out(void **state)
{
    struct fixture *f = *state;
    struct answers a = {.count = 0};
    struct rlimit before, tight = {0};
    put_node_file(f, "prochub node 1\nname n1\nincarnation 4294967296\n");
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    tight = (struct rlimit){.rlim_cur = 0, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &tight), 0);
    struct ph_state_dir *dir = open_dir(f, "n1", 7);
    struct ph_journal_writer *writer = dir ? open_journal(f, dir, "a", &a) : NULL;
    struct ph_text why = PH_TEXT_INIT;
    int fault = writer ? ph_journal_fault(writer, &why) : 0;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_non_null(writer);
    assert_int_equal(ph_state_dir_incarnation(dir), UINT64_C(2) << 32 | 7);
    assert_int_equal(fault, -EFBIG);
    assert_non_null(strstr(ph_text_str(&why), "hub-a.journal"));
    ph_text_fini(&why);
    ph_journal_call(writer, PH_JOURNAL_RENEW, (struct ph_journal_mark){1, 10}, NULL);
    ph_journal_call(writer, PH_JOURNAL_REPLACE, (struct ph_journal_mark){2, 20}, NULL);
    ph_journal_close(writer);
    ph_state_dir_close(dir, NULL);
    assert_int_equal(last_answer(&a).code, 0);
    assert_node_file(f,
                     "prochub node 1\nname n1\nincarnation 8589934599\nprogram " PH_VERSION "\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
        TEST(calls_are_answered_in_order),
        TEST(waiting_calls_reach_their_own_files),
        TEST(failure_is_told_and_a_renewal_ends_it),
        TEST(directory_is_one_nodes),
        TEST(other_directories_are_refused),
        TEST(node_file_of_another_format_is_left_alone),
        TEST(node_file_names_the_latest_version),
        TEST(flipped_bit_changes_no_identity),
        TEST(full_disk_keeps_nobody_out),
#undef TEST
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
