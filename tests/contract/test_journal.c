/* The file of a journal: torn, damaged, replaced or somebody else's. */
#include "engine/node/journal_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/prng.h"
#include "engine/node/journal_scan.h"

enum { MAGIC_BYTES = 8 };

struct fixture {
    char dir[64], path[96];
    struct ph_journal_file file;
    struct ph_text read;               /* records that were read, each ended by a comma */
    struct ph_text flaws;              /* … and what was said of others, a line each … */
    unsigned flawed[PH_FLAW_LOST + 1]; /* … and how many of each */
    struct ph_error error;
};

static void note_record(void *arg, struct ph_text *record)
{
    struct fixture *f = arg;
    ph_text_append(&f->read, record->data, record->length);
    ph_text_put(&f->read, ",");
    ph_text_fini(record);
}

static void note_flaw(void *arg, enum ph_journal_flaw flaw, struct ph_text *bytes, const char *text)
{
    struct fixture *f = arg;
    f->flawed[flaw]++;
    ph_text_printf(&f->flaws, "%s\n", text);
    if (bytes)
        ph_text_fini(bytes);
}

static int set_up(void **state)
{
    struct fixture *f = ph_alloc(sizeof *f);
    snprintf(f->dir, sizeof f->dir, "/tmp/prochub-journal-XXXXXX");
    assert_non_null(mkdtemp(f->dir));
    snprintf(f->path, sizeof f->path, "%s/journal", f->dir);
    f->file.fd = f->file.new_fd = -1;
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    char command[128];
    ph_journal_file_close(&f->file);
    ph_text_fini(&f->read);
    ph_text_fini(&f->flaws);
    const char *const names[] = {"journal", "journal.new", "journal.torn", "journal.damaged"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(command, sizeof command, "%s/%s", f->dir, names[i]);
        remove(command);
    }
    assert_int_equal(rmdir(f->dir), 0);
    ph_free(f);
    return 0;
}

static int open_file(struct fixture *f)
{
    ph_journal_file_close(&f->file);
    ph_text_clear(&f->read);
    ph_text_clear(&f->flaws);
    memset(f->flawed, 0, sizeof f->flawed);
    const struct ph_journal_reader reader = {.record = note_record, .flaw = note_flaw, .arg = f};
    return ph_journal_file_open(&f->file, f->path, &reader, &f->error);
}

static int do_call(struct fixture *f, enum ph_journal_verb verb, const char *record)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_put(&text, record);
    int rc = ph_journal_file_call(&f->file, verb, &text);
    ph_text_fini(&text);
    return rc;
}

static void append(struct fixture *f, const char *record)
{
    assert_int_equal(do_call(f, PH_JOURNAL_APPEND, record), 0);
}

static void assert_reads(struct fixture *f, const char *records)
{
    assert_int_equal(open_file(f), 0);
    assert_string_equal(ph_text_str(&f->read), records);
}

/* ---- Files --------------------------------------------------------------------------------- */

/* What was appended is read in order, by any later opening; a new file has nothing. */
static void records_come_back_in_order(void **state)
{
    struct fixture *f = *state;
    assert_reads(f, "");
    append(f, "one");
    append(f, "two");
    assert_int_equal(ph_journal_file_sync(&f->file), 0);
    assert_reads(f, "one,two,");
    append(f, "three");
    assert_reads(f, "one,two,three,");
    assert_int_equal(f->flaws.length, 0);
}

/* An embedder may leave the directory from which it has named the journal. */
static void moved_file_is_told_from_a_changed_directory(void **state)
{
    struct fixture *f = *state;
    char before[PATH_MAX];
    assert_non_null(getcwd(before, sizeof before));
    assert_int_equal(chdir(f->dir), 0);
    snprintf(f->path, sizeof f->path, "journal");
    assert_reads(f, "");
    assert_int_equal(chdir(before), 0);
    append(f, "one");
    assert_int_equal(ph_journal_file_sync(&f->file), 0);
    assert_int_equal(chdir(f->dir), 0);
    assert_int_equal(rename("journal", "journal.torn"), 0);
    append(f, "two");
    assert_int_equal(ph_journal_file_sync(&f->file), -ENOENT);
    assert_int_equal(chdir(before), 0);
}

/* Wherever a crash cuts the file, what was whole before is there, and it can be written again. */
static void file_cut_anywhere_keeps_what_is_whole(void **state)
{
    struct fixture *f = *state;
    assert_reads(f, "");
    append(f, "one");
    uint64_t first = f->file.bytes;
    append(f, "two");
    for (uint64_t cut = f->file.bytes - 1; cut > first; cut--) {
        assert_int_equal(truncate(f->path, (off_t)cut), 0);
        assert_reads(f, "one,");
        assert_non_null(strstr(ph_text_str(&f->flaws), "journal.torn"));
        append(f, "two");
        assert_reads(f, "one,two,");
        assert_int_equal(f->flaws.length, 0);
    }
    for (off_t cut = 7; cut >= 0; cut--) { /* it was not even begun */
        assert_int_equal(truncate(f->path, cut), 0);
        assert_reads(f, "");
    }
}

static void change(const struct fixture *f, uint64_t at, const void *bytes, size_t length)
{
    int fd = open(f->path, O_RDWR);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, bytes, length, (off_t)at), length);
    assert_int_equal(close(fd), 0);
}

static void flip(const struct fixture *f, uint64_t bit)
{
    unsigned char byte;
    int fd = open(f->path, O_RDWR);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, &byte, 1, (off_t)(bit / 8)), 1);
    byte ^= (unsigned char)(1u << (bit % 8));
    assert_int_equal(pwrite(fd, &byte, 1, (off_t)(bit / 8)), 1);
    assert_int_equal(close(fd), 0);
}

/* One flipped bit, wherever it is, is put right and told by its place. */
static void flipped_bit_costs_nothing(void **state)
{
    struct fixture *f = *state;
    char place[32];
    assert_reads(f, "");
    append(f, "one");
    append(f, "two");
    append(f, "three");
    for (uint64_t bit = 0; bit < 8 * f->file.bytes; bit++) {
        flip(f, bit);
        assert_reads(f, "one,two,three,");
        assert_int_equal(f->flawed[PH_FLAW_MENDED], 1);
        snprintf(place, sizeof place, "byte %llu ", (unsigned long long)(bit / 8));
        assert_non_null(strstr(ph_text_str(&f->flaws), place));
        flip(f, bit);
    }
    assert_reads(f, "one,two,three,");
    assert_int_equal(f->flaws.length, 0);
}

/* A damaged place costs the record that it is in, is told by its place, and the file as it was is
 * there when a new one has taken its place. */
static void damage_costs_one_record(void **state)
{
    struct fixture *f = *state;
    char damaged[128], place[64];
    struct stat before, beside;
    assert_reads(f, "");
    append(f, "one");
    uint64_t second = f->file.bytes;
    append(f, "two");
    uint64_t third = f->file.bytes;
    append(f, "three");
    assert_int_equal(stat(f->path, &before), 0);
    for (uint64_t at = second; at + 2 <= third; at++) {
        int fd = open(f->path, O_RDONLY);
        unsigned char were[2];
        assert_int_equal(pread(fd, were, 2, (off_t)at), 2);
        assert_int_equal(close(fd), 0);
        change(f, at, "\xa5\x5a", 2);
        assert_reads(f, "one,three,");
        assert_int_equal(f->flawed[PH_FLAW_LOST], 1);
        snprintf(place, sizeof place, "15 bytes from byte %llu on", (unsigned long long)second);
        assert_non_null(strstr(ph_text_str(&f->flaws), place));
        change(f, at, were, 2);
    }
    assert_int_equal(do_call(f, PH_JOURNAL_RENEW, ""), 0);
    assert_int_equal(do_call(f, PH_JOURNAL_REPLACE, ""), 0);
    snprintf(damaged, sizeof damaged, "%s.damaged", f->path);
    assert_int_equal(stat(damaged, &beside), 0);
    assert_int_equal(beside.st_ino, before.st_ino);
}

/* An impossible length reserves no memory; what no whole record follows is cut off. */
static void absurd_length_is_the_end(void **state)
{
    struct fixture *f = *state;
    assert_reads(f, "");
    append(f, "one");
    FILE *stream = fopen(f->path, "a");
    assert_non_null(stream);
    static const char absurd[] = "\xff\xff\xff\xff 8 bytes and more";
    assert_int_equal(fwrite(absurd, sizeof absurd, 1, stream), 1);
    assert_int_equal(fclose(stream), 0);
    assert_reads(f, "one,");
    assert_int_equal(f->flawed[PH_FLAW_TORN], 1);
}

/* A file of nothing but rubbish is refused, and not before it was searched as far as is
 * commit_point; it is as it was. */
static void rubbish_without_end_is_refused(void **state)
{
    struct fixture *f = *state;
    struct stat after;
    const off_t size = PH_JOURNAL_HOLE_MAX + 4096;
    assert_reads(f, "");
    append(f, "one");
    uint64_t whole = f->file.bytes;
    assert_int_equal(truncate(f->path, (off_t)whole + size), 0); /* noughts: no disk is used */
    assert_int_equal(open_file(f), PH_EREFUSED);
    assert_non_null(strstr(f->error.text, f->path));
    assert_non_null(strstr(f->error.text, "move it away"));
    assert_int_equal(stat(f->path, &after), 0);
    assert_int_equal(after.st_size, (off_t)whole + size);
    assert_int_equal(truncate(f->path, (off_t)whole + size - 8192), 0);
    assert_reads(f, "one,");
}

/* ---- Any damage ---------------------------------------------------------------------------- */

enum { ROUNDS = 400, RECORDS = 40, RECORD_MOST = 90 };

struct written {
    char text[RECORD_MOST + 1];
    uint64_t from, to; /* in the file */
};

static void write_some(struct fixture *f, struct ph_prng *prng, struct written records[RECORDS])
{
    unlink(f->path);
    assert_reads(f, "");
    for (unsigned i = 0; i < RECORDS; i++) {
        int head = snprintf(records[i].text, sizeof records[i].text, "%u", i);
        unsigned length = (unsigned)head + (unsigned)ph_prng_below(prng, RECORD_MOST - 2);
        memset(records[i].text + head, 'a' + (int)(i % 26), length - (unsigned)head);
        records[i].text[length] = '\0';
        records[i].from = f->file.bytes;
        append(f, records[i].text);
        records[i].to = f->file.bytes;
    }
}

/* Overwrites some bytes: which records does that touch? */
static void damage(struct fixture *f, struct ph_prng *prng, const struct written records[RECORDS],
                   bool touched[RECORDS])
{
    unsigned char rubbish[40];
    size_t length = 1 + ph_prng_below(prng, sizeof rubbish);
    uint64_t space = f->file.bytes - MAGIC_BYTES - length;
    uint64_t at = MAGIC_BYTES + ph_prng_below(prng, space);
    for (size_t i = 0; i < length; i++)
        rubbish[i] = (unsigned char)ph_prng_below(prng, 256);
    change(f, at, rubbish, length);
    for (unsigned i = 0; i < RECORDS; i++)
        touched[i] |= at < records[i].to && at + length > records[i].from;
}

/* What no damage touches is read, in its order; of the rest nothing comes that was not written. */
static void assert_sound(const struct fixture *f, const struct written records[RECORDS],
                         const bool touched[RECORDS], unsigned round)
{
    const char *at = ph_text_str(&f->read);
    for (unsigned i = 0; i < RECORDS; i++) {
        size_t length = strlen(records[i].text);
        bool comes = strncmp(at, records[i].text, length) == 0 && at[length] == ',';
        if (!comes && !touched[i])
            fail_msg("round %u: record %u is whole and was not read", round, i);
        at += comes ? length + 1 : 0;
    }
    if (*at)
        fail_msg("round %u: what was never written is read: %.40s", round, at);
}

/* Bits, bytes and ends are lost anywhere, several times: only what was touched is gone. */
static void damage_anywhere_costs_what_it_touches(void **state)
{
    struct fixture *f = *state;
    struct written records[RECORDS];
    struct ph_prng prng;
    char damaged[128];
    snprintf(damaged, sizeof damaged, "%s.damaged", f->path);
    ph_prng_init(&prng, 9);
    for (unsigned round = 0; round < ROUNDS; round++) {
        bool touched[RECORDS] = {false};
        write_some(f, &prng, records);
        for (uint64_t times = ph_prng_below(&prng, 4); times; times--)
            damage(f, &prng, records, touched);
        uint64_t cut = f->file.bytes - ph_prng_below(&prng, 300);
        assert_int_equal(truncate(f->path, (off_t)cut), 0);
        for (unsigned i = 0; i < RECORDS; i++)
            touched[i] |= records[i].to > cut;
        assert_int_equal(open_file(f), 0);
        assert_sound(f, records, touched, round);
        unlink(damaged);
    }
}

/* ---- Renewal ------------------------------------------------------------------------------- */

/* The new one has the copies and what was appended meanwhile, and takes the place of the old. */
static void new_journal_takes_the_place_of_the_old(void **state)
{
    struct fixture *f = *state;
    assert_reads(f, "");
    append(f, "old");
    assert_int_equal(do_call(f, PH_JOURNAL_RENEW, ""), 0);
    assert_int_equal(do_call(f, PH_JOURNAL_COPY, "copy"), 0);
    append(f, "meanwhile");
    assert_int_equal(do_call(f, PH_JOURNAL_REPLACE, ""), 0);
    append(f, "after");
    assert_reads(f, "copy,meanwhile,after,");
}

/* A crash before that leaves the old one, with all that was appended. */
static void unfinished_new_journal_counts_for_nothing(void **state)
{
    struct fixture *f = *state;
    char left[128];
    assert_reads(f, "");
    append(f, "old");
    assert_int_equal(do_call(f, PH_JOURNAL_RENEW, ""), 0);
    assert_int_equal(do_call(f, PH_JOURNAL_COPY, "copy"), 0);
    append(f, "meanwhile");
    assert_reads(f, "old,meanwhile,");
    snprintf(left, sizeof left, "%s.new", f->path);
    assert_int_equal(access(left, F_OK), -1);
}

static bool defer(struct fixture *f, enum ph_journal_verb verb, const char *record)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_put(&text, record);
    bool deferred = ph_journal_file_defer(&f->file, verb, &text);
    ph_text_fini(&text);
    return deferred;
}

/* They reach each file that they would have reached one by one, and only once. */
static void deferred_records_go_with_the_next_call(void **state)
{
    struct fixture *f = *state;
    for (int replaces = 0; replaces <= 1; replaces++) {
        assert_int_equal(open_file(f), 0);
        assert_false(defer(f, PH_JOURNAL_RENEW, ""));
        assert_int_equal(do_call(f, PH_JOURNAL_RENEW, ""), 0);
        assert_true(defer(f, PH_JOURNAL_COPY, "c1") && defer(f, PH_JOURNAL_COPY, "c2"));
        assert_int_equal(do_call(f, PH_JOURNAL_COPY, "c3"), 0);
        assert_true(defer(f, PH_JOURNAL_APPEND, "a1"));
        append(f, "a2");
        assert_int_equal(do_call(f, replaces ? PH_JOURNAL_REPLACE : PH_JOURNAL_LOOK, ""), 0);
        append(f, "a3");
        assert_int_equal(ph_journal_file_sync(&f->file), 0); /* which checks the size */
        assert_reads(f, replaces ? "c1,c2,c3,a1,a2,a3," : "a1,a2,a3,");
    }
}

/* On a full disk it would hold all the room that there is. */
static void failed_new_journal_is_removed(void **state)
{
    struct fixture *f = *state;
    char left[128];
    assert_reads(f, "");
    assert_true(unlink(f->path) == 0 && mkdir(f->path, 0700) == 0);
    assert_int_equal(do_call(f, PH_JOURNAL_RENEW, ""), 0);
    assert_int_not_equal(do_call(f, PH_JOURNAL_REPLACE, ""), 0);
    snprintf(left, sizeof left, "%s.new", f->path);
    assert_int_equal(access(left, F_OK), -1);
}

/* Emptied, it has what is appended afterwards. */
static void emptied_journal_begins_anew(void **state)
{
    struct fixture *f = *state;
    assert_reads(f, "");
    append(f, "old");
    assert_int_equal(do_call(f, PH_JOURNAL_EMPTY, ""), 0);
    append(f, "new");
    assert_reads(f, "new,");
}

/* A file that somebody has cut fails at the next look, sync or record, and can still be emptied. */
static void resized_file_is_a_fault(void **state)
{
    struct fixture *f = *state;
    assert_reads(f, "");
    assert_int_equal(truncate(f->path, 0), 0);
    assert_int_equal(do_call(f, PH_JOURNAL_LOOK, ""), PH_EREFUSED);
    assert_reads(f, "");
    append(f, "one");
    assert_int_equal(truncate(f->path, 0), 0);
    assert_int_equal(ph_journal_file_sync(&f->file), PH_EREFUSED);
    assert_reads(f, "");
    assert_int_equal(truncate(f->path, 0), 0);
    assert_int_equal(do_call(f, PH_JOURNAL_APPEND, "two"), PH_EREFUSED);
    assert_reads(f, "");
    assert_int_equal(truncate(f->path, 0), 0);
    assert_int_equal(do_call(f, PH_JOURNAL_EMPTY, ""), 0);
    append(f, "three");
    assert_reads(f, "three,");
}

/* For root nothing is read-only: it becomes nobody for a while. */
static void become_nobody(const struct fixture *f)
{
    const uid_t nobody = 65534;
    if (geteuid() != 0)
        return;
    assert_int_equal(chown(f->dir, nobody, (gid_t)-1), 0);
    assert_int_equal(chown(f->path, nobody, (gid_t)-1), 0);
    assert_int_equal(seteuid(nobody), 0);
}

/* One that can be read and not written is read; why is told, and a new one ends it. */
static void journal_that_cannot_be_written_is_read(void **state)
{
    struct fixture *f = *state;
    assert_reads(f, "");
    append(f, "one");
    assert_int_equal(chmod(f->path, 0400), 0);
    become_nobody(f);
    assert_reads(f, "one,");
    assert_int_equal(f->file.fault, -EACCES);
    assert_int_equal(do_call(f, PH_JOURNAL_APPEND, "two"), -EACCES);
    assert_int_equal(do_call(f, PH_JOURNAL_RENEW, ""), 0);
    assert_int_equal(do_call(f, PH_JOURNAL_COPY, "one"), 0);
    append(f, "two");
    assert_int_equal(do_call(f, PH_JOURNAL_REPLACE, ""), 0);
    append(f, "three");
    assert_reads(f, "one,two,three,");
    assert_int_equal(seteuid(getuid()), 0);
}

/* A file that is no journal is not touched, and named. */
static void other_files_are_refused(void **state)
{
    struct fixture *f = *state;
    char text[16] = "";
    FILE *stream = fopen(f->path, "w");
    assert_non_null(stream);
    assert_true(fputs("my dear diary", stream) >= 0);
    assert_int_equal(fclose(stream), 0);
    assert_int_equal(open_file(f), PH_EREFUSED);
    assert_non_null(strstr(f->error.text, f->path));
    assert_non_null(strstr(f->error.text, "move it away"));
    stream = fopen(f->path, "r");
    assert_non_null(stream);
    assert_non_null(fgets(text, sizeof text, stream));
    assert_int_equal(fclose(stream), 0);
    assert_string_equal(text, "my dear diary");
}

/* One of a later format neither; it says which, and what to do. */
static void journal_of_another_format_is_left_alone(void **state)
{
    struct fixture *f = *state;
    char text[16] = "";
    FILE *stream = fopen(f->path, "w");
    assert_non_null(stream);
    assert_true(fputs("PHJRNL27\nwhatever", stream) >= 0);
    assert_int_equal(fclose(stream), 0);
    assert_int_equal(open_file(f), PH_EREFUSED);
    assert_non_null(strstr(f->error.text, "format 27"));
    assert_non_null(strstr(f->error.text, "Start the node with that version"));
    stream = fopen(f->path, "r");
    assert_non_null(stream);
    assert_non_null(fgets(text, sizeof text, stream));
    assert_int_equal(fclose(stream), 0);
    assert_string_equal(text, "PHJRNL27\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
        TEST(records_come_back_in_order),
        TEST(moved_file_is_told_from_a_changed_directory),
        TEST(file_cut_anywhere_keeps_what_is_whole),
        TEST(flipped_bit_costs_nothing),
        TEST(damage_costs_one_record),
        TEST(absurd_length_is_the_end),
        TEST(rubbish_without_end_is_refused),
        TEST(damage_anywhere_costs_what_it_touches),
        TEST(new_journal_takes_the_place_of_the_old),
        TEST(unfinished_new_journal_counts_for_nothing),
        TEST(deferred_records_go_with_the_next_call),
        TEST(failed_new_journal_is_removed),
        TEST(emptied_journal_begins_anew),
        TEST(resized_file_is_a_fault),
        TEST(journal_that_cannot_be_written_is_read),
        TEST(other_files_are_refused),
        TEST(journal_of_another_format_is_left_alone),
#undef TEST
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
