/* What a node keeps on disk: files that are torn, replaced, full or somebody else's. */
#include "engine/node/state_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/prng.h"
#include "engine/node/journal_file.h"
#include "engine/node/journal_scan.h"
#include "tests/lib/eventually.h"

enum { SOON_MS = 20000, ANSWERS = 16, MAGIC_BYTES = 8 };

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
    const char *const names[] = {
        "journal", "journal.new",   "journal.torn",      "journal.damaged", "lock",
        "node",    "hub-a.journal", "hub-a.journal.new", "hub-b.journal"};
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

/* ---- The directory ------------------------------------------------------------------------- */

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
        TEST(failed_new_journal_is_removed),
        TEST(emptied_journal_begins_anew),
        TEST(resized_file_is_a_fault),
        TEST(journal_that_cannot_be_written_is_read),
        TEST(other_files_are_refused),
        TEST(journal_of_another_format_is_left_alone),
        TEST(calls_are_answered_in_order),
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
