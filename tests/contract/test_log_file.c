#include "engine/child/process/logs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/child/process/log_file.h"
#include "tests/lib/eventually.h"
#include "tests/lib/place.h"

/* The log file of log=FILE: it is created again after a move, and rotated when it is full. */

struct logged {
    struct ph_loop loop;
    struct ph_blocking *threads;
    struct ph_logs logs;
    struct ph_log *log;
    char path[128];
    bool opened, closed;
    int failures, error;
};

static void opened(void *owner, int rc)
{
    assert_int_equal(rc, 0);
    ((struct logged *)owner)->opened = true;
}

static void failed(void *owner, const char *path, const char *what, int error)
{
    struct logged *logged = owner;
    (void)what;
    assert_string_equal(path, logged->path);
    logged->failures++;
    logged->error = error;
}

static void drained(void *owner)
{
    (void)owner;
}

static void closed(void *owner)
{
    ((struct logged *)owner)->closed = true;
}

static const struct ph_log_calls calls = {
    .opened = opened, .failed = failed, .drained = drained, .closed = closed};

/* Waits until the threads have done what was asked. */
static void settle(struct logged *logged)
{
    ph_blocking_finish(logged->threads, SOON_MS);
}

static void begin(struct logged *logged, const struct fixture *fixture, uint64_t max, uint64_t keep)
{
    *logged = (struct logged){0};
    snprintf(logged->path, sizeof logged->path, "%s/log", fixture->dir);
    assert_int_equal(ph_loop_init(&logged->loop), 0);
    assert_int_equal(ph_blocking_create(&logged->loop, &logged->threads), 0);
    ph_logs_init(&logged->logs, &logged->loop, logged->threads);
    logged->log = ph_log_open(&logged->logs, logged->path, max, keep, &calls, logged);
    settle(logged);
    assert_true(logged->opened);
}

static void end_with_losses(struct logged *logged, struct ph_text *losses)
{
    ph_log_close(logged->log);
    settle(logged);
    assert_true(logged->closed);
    ph_logs_fini(&logged->logs, losses);
    ph_blocking_close(logged->threads);
    ph_loop_fini(&logged->loop);
}

static void end(struct logged *logged)
{
    end_with_losses(logged, NULL);
}

static void put(struct logged *logged, const char *text)
{
    ph_log_write(logged->log, text, strlen(text));
    settle(logged);
}

static void look(struct logged *logged)
{
    ph_logs_look(&logged->logs);
    settle(logged);
}

/* Reads and removes FILE, or FILE.NUMBER. Returns "-" if it does not exist. */
static const char *take(const struct logged *logged, int number)
{
    static char text[256];
    char path[160];
    snprintf(path, sizeof path, number ? "%s.%d" : "%s", logged->path, number);
    FILE *file = fopen(path, "re");
    text[file ? fread(text, 1, sizeof text - 1, file) : 0] = '\0';
    if (!file)
        return "-";
    fclose(file);
    assert_int_equal(unlink(path), 0);
    return text;
}

enum { SHARED_LINES = 1000, SHARED_KEEP = 250 };

static void *write_lines(void *path)
{
    struct ph_log_file file = {.path = path, .max = 20, .keep = SHARED_KEEP};
    if (ph_log_file_open(&file) < 0)
        return path;
    for (int i = 0; i < SHARED_LINES; i++)
        ph_log_file_write(&file, "x\n", 2);
    ph_log_file_close(&file);
    return NULL;
}

/* The pool has several threads once a file has been slow. */
static void threads_that_share_a_file_lose_none_of_it(void **state)
{
    struct logged logged;
    pthread_t other;
    void *failed_path;
    off_t bytes = 0;
    snprintf(logged.path, sizeof logged.path, "%s/log", ((struct fixture *)*state)->dir);
    assert_int_equal(pthread_create(&other, NULL, write_lines, logged.path), 0);
    assert_null(write_lines(logged.path));
    assert_int_equal(pthread_join(other, &failed_path), 0);
    assert_null(failed_path);
    for (int number = 0; number <= SHARED_KEEP; number++) {
        char path[160];
        struct stat status;
        snprintf(path, sizeof path, number ? "%s.%d" : "%s", logged.path, number);
        bytes += stat(path, &status) == 0 ? status.st_size : 0;
        (void)unlink(path);
    }
    assert_int_equal(bytes, 2 * 2 * SHARED_LINES);
}

/* As a reader may hold it. */
static void foreign_lock_stops_no_rotation(void **state)
{
    struct logged logged;
    begin(&logged, *state, 4, 1);
    int fd = open(logged.path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(fcntl(fd, F_OFD_SETLK, &(struct flock){.l_type = F_RDLCK}), 0);
    put(&logged, "one\ntwo\n");
    assert_string_equal(take(&logged, 1), "one\n");
    assert_string_equal(take(&logged, 0), "two\n");
    close(fd);
    end(&logged);
}

/* A moved or removed file is created again at the next check. Until then the old one is used. */
static void moved_files_are_made_again(void **state)
{
    struct logged logged;
    char moved[160];
    begin(&logged, *state, 0, 5);
    snprintf(moved, sizeof moved, "%s.1", logged.path);
    put(&logged, "one\n");
    assert_int_equal(rename(logged.path, moved), 0);
    put(&logged, "two\n");
    look(&logged);
    put(&logged, "three\n");
    assert_string_equal(take(&logged, 1), "one\ntwo\n");
    assert_string_equal(take(&logged, 0), "three\n");
    look(&logged);
    put(&logged, "four\n");
    assert_string_equal(take(&logged, 0), "four\n");
    end(&logged);
}

/* logrotate removes the old file once it has compressed it, with all that was added meanwhile.
 * But a write does not create a removed file, or `rm -r` of its directory would fail. */
static void output_leaves_only_a_replaced_file_at_once(void **state)
{
    struct logged logged;
    char moved[160];
    begin(&logged, *state, 0, 5);
    snprintf(moved, sizeof moved, "%s.1", logged.path);
    put(&logged, "one\n");
    assert_int_equal(rename(logged.path, moved), 0);
    assert_int_equal(mknod(logged.path, S_IFREG | 0600, 0), 0);
    put(&logged, "two\n");
    assert_string_equal(take(&logged, 1), "one\n");
    assert_string_equal(take(&logged, 0), "two\n");
    put(&logged, "three\n");
    assert_int_equal(access(logged.path, F_OK), -1);
    end(&logged);
}

static bool is_back(void *arg)
{
    struct logged *logged = arg;
    ph_loop_turn(&logged->loop, 10);
    return access(logged->path, F_OK) == 0;
}

/* A removed file is created again by the timer, without SIGHUP or new output. */
static void removed_files_come_back_by_themselves(void **state)
{
    struct logged logged;
    begin(&logged, *state, 0, 5);
    take(&logged, 0);
    assert_true(eventually(is_back, &logged, SOON_MS));
    take(&logged, 0);
    end(&logged);
}

/* If the new file cannot be created, the old one gets the output, and one failure is reported. */
static void old_file_goes_on_while_there_is_no_new_one(void **state)
{
    struct logged logged;
    struct fixture *fixture = *state;
    char away[96];
    snprintf(away, sizeof away, "%s-away", fixture->dir);
    begin(&logged, fixture, 0, 5);
    assert_int_equal(rename(fixture->dir, away), 0);
    look(&logged);
    look(&logged);
    put(&logged, "still here\n");
    assert_int_equal(logged.failures, 1);
    assert_int_equal(logged.error, ENOENT);
    assert_int_equal(rename(away, fixture->dir), 0);
    look(&logged);
    assert_string_equal(take(&logged, 0), "still here\n");
    end(&logged);
}

/* A file that came back and is lost again is a new failure. */
static void each_loss_of_the_file_is_reported(void **state)
{
    struct logged logged;
    struct fixture *fixture = *state;
    char away[96];
    snprintf(away, sizeof away, "%s-away", fixture->dir);
    begin(&logged, fixture, 0, 5);
    for (int loss = 1; loss <= 2; loss++) {
        assert_int_equal(rename(fixture->dir, away), 0);
        look(&logged);
        assert_int_equal(rename(away, fixture->dir), 0);
        look(&logged);
        assert_int_equal(logged.failures, loss);
    }
    take(&logged, 0);
    end(&logged);
}

/* A rotation that fails again and again is one failure, although the file is in its place. */
static void lasting_failure_to_rotate_is_reported_once(void **state)
{
    struct logged logged;
    char older[160];
    begin(&logged, *state, 4, 1);
    snprintf(older, sizeof older, "%s.1", logged.path);
    assert_int_equal(mkdir(older, 0700), 0);
    put(&logged, "one\ntwo\n");
    look(&logged);
    put(&logged, "six\nten\n");
    assert_int_equal(rmdir(older), 0);
    assert_int_equal(logged.failures, 1);
    assert_string_equal(take(&logged, 0), "one\ntwo\nsix\nten\n");
    end(&logged);
}

/* A rotation that finds the directory gone does not hold the output up, however often it is due. */
static void rotation_without_a_directory_goes_on(void **state)
{
    struct logged logged;
    struct fixture *fixture = *state;
    char away[96];
    snprintf(away, sizeof away, "%s-away", fixture->dir);
    begin(&logged, fixture, 4, 5);
    assert_int_equal(rename(fixture->dir, away), 0);
    put(&logged, "one\ntwo\n");
    put(&logged, "six\nten\n");
    assert_int_equal(rename(away, fixture->dir), 0);
    assert_int_equal(logged.failures, 1);
    assert_int_equal(logged.error, ENOENT);
    assert_string_equal(take(&logged, 0), "one\ntwo\nsix\nten\n");
    end(&logged);
}

/* Output that follows a gap does not continue the line before the gap. */
static void line_that_a_full_disk_cut_is_ended(void **state)
{
    struct logged logged;
    struct rlimit before;
    begin(&logged, *state, 0, 5);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){6, before.rlim_max});
    put(&logged, "one\ntwo\n");
    put(&logged, "lost\n");
    setrlimit(RLIMIT_FSIZE, &before);
    put(&logged, "four\n");
    assert_int_equal(logged.failures, 1);
    assert_string_equal(take(&logged, 0), "one\ntw\nfour\n");
    end(&logged);
}

/* No file is larger than the limit, no line is split, and `keep` old files remain. */
static void files_are_rotated_between_lines(void **state)
{
    struct logged logged;
    begin(&logged, *state, 12, 2);
    put(&logged, "aaaa\nbb");
    put(&logged, "bb\ncccc\ndddd\neeee\n");
    put(&logged, "ffff\ngggg\n");
    assert_string_equal(take(&logged, 0), "gggg\n");
    assert_string_equal(take(&logged, 1), "eeee\nffff\n");
    assert_string_equal(take(&logged, 2), "cccc\ndddd\n");
    assert_string_equal(take(&logged, 3), "-");
    end(&logged);
}

/* A rotation whose last rename has failed leaves such a gap. The next try drops no further file. */
static void rotation_fills_a_gap_and_keeps_what_is_older(void **state)
{
    struct logged logged;
    begin(&logged, *state, 4, 3);
    put(&logged, "one\ntwo\nsix\nten\n");
    assert_string_equal(take(&logged, 1), "six\n");
    put(&logged, "end\n");
    assert_string_equal(take(&logged, 3), "one\n");
    assert_string_equal(take(&logged, 2), "two\n");
    assert_string_equal(take(&logged, 1), "ten\n");
    assert_string_equal(take(&logged, 0), "end\n");
    end(&logged);
}

/* A private log stays private, after a rotation and after its removal. */
static void new_files_keep_owner_and_mode(void **state)
{
    struct logged logged;
    struct stat status;
    uid_t owner = geteuid() ? geteuid() : 65534;
    begin(&logged, *state, 4, 1);
    assert_int_equal(chown(logged.path, owner, (gid_t)-1), 0);
    assert_int_equal(chmod(logged.path, 0420), 0);
    put(&logged, "one\ntwo\n");
    assert_string_equal(take(&logged, 1), "one\n");
    assert_string_equal(take(&logged, 0), "two\n");
    look(&logged);
    assert_int_equal(stat(logged.path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0620);
    assert_int_equal(status.st_uid, owner);
    end(&logged);
}

/* A line without an end is cut, so that it does not fill the disk. */
static void endless_lines_are_cut(void **state)
{
    struct logged logged;
    begin(&logged, *state, 4, 1);
    put(&logged, "0123");
    put(&logged, "4567");
    put(&logged, "89");
    assert_string_equal(take(&logged, 1), "01234567");
    assert_string_equal(take(&logged, 0), "89");
    end(&logged);
}

/* A symbolic link to a file is not renamed. */
static void links_are_not_rotated(void **state)
{
    struct logged logged;
    struct fixture *fixture = *state;
    struct stat status;
    char path[128];
    snprintf(path, sizeof path, "%s/log", fixture->dir);
    assert_int_equal(symlink(fixture->file, path), 0);
    begin(&logged, fixture, 4, 1);
    put(&logged, "one\ntwo\n");
    assert_int_equal(lstat(path, &status), 0);
    assert_true(S_ISLNK(status.st_mode));
    assert_string_equal(take(&logged, 0), "one\ntwo\n");
    end(&logged);
}

/* Each of two writers counts the lines of the other, and goes on in the file that it has begun. */
static void writers_share_a_rotated_file(void **state)
{
    struct logged loud, quiet;
    begin(&loud, *state, 12, 1);
    begin(&quiet, *state, 12, 1);
    put(&quiet, "q1\n");
    put(&loud, "loud1\n");
    put(&loud, "loud2\n");
    put(&quiet, "q2\n");
    assert_string_equal(take(&loud, 1), "q1\nloud1\n");
    assert_string_equal(take(&loud, 0), "loud2\nq2\n");
    end(&quiet);
    end(&loud);
}

/* Losses add up over the logs of a path, files beyond the table share a sum, and rotation is none.
 */
static void losses_are_summed_for_each_file(void **state)
{
    struct logged logged;
    struct ph_text losses = PH_TEXT_INIT, wanted = PH_TEXT_INIT;
    char path[160];
    begin(&logged, *state, 4, 0);
    put(&logged, "one\ntwo\nthree\n");
    for (int i = 0; i < PH_LOG_LOSSES_MAX + 2; i++) {
        snprintf(path, sizeof path, "%s.none/%d", logged.path, i);
        for (int instance = 0; instance < 2; instance++) {
            struct ph_log *log = ph_log_open(&logged.logs, path, 0, 0, &calls, NULL);
            ph_log_write(log, "lost\n", 5);
            ph_log_close(log);
            settle(&logged);
        }
        if (i < PH_LOG_LOSSES_MAX)
            ph_text_printf(&wanted, "10 bytes of output were not written to log file '%s'%c", path,
                           0);
    }
    ph_text_printf(&wanted, "20 bytes of output were not written to other log files%c", 0);
    end_with_losses(&logged, &losses);
    assert_int_equal(losses.length, wanted.length);
    assert_memory_equal(losses.data, wanted.data, wanted.length);
    ph_text_fini(&losses);
    ph_text_fini(&wanted);
}

/* Output that is lost takes no old file with it. */
static void failed_writes_rotate_nothing(void **state)
{
    struct logged logged;
    struct rlimit before;
    begin(&logged, *state, 4, 1);
    put(&logged, "one\n");
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, before.rlim_max});
    put(&logged, "two\nsix\nten\n");
    setrlimit(RLIMIT_FSIZE, &before);
    assert_string_equal(take(&logged, 1), "one\n");
    end(&logged);
}

/* A lack of descriptors stands for one of inodes. */
static void file_keeps_its_name_without_a_next_one(void **state)
{
    struct logged logged;
    struct rlimit before;
    begin(&logged, *state, 4, 5);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, before.rlim_max});
    put(&logged, "one\ntwo\nsix\n");
    setrlimit(RLIMIT_NOFILE, &before);
    assert_int_equal(logged.failures, 1);
    assert_string_equal(take(&logged, 0), "one\ntwo\nsix\n");
    end(&logged);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(moved_files_are_made_again),
        TEST(output_leaves_only_a_replaced_file_at_once),
        TEST(foreign_lock_stops_no_rotation),
        TEST(threads_that_share_a_file_lose_none_of_it),
        TEST(removed_files_come_back_by_themselves),
        TEST(old_file_goes_on_while_there_is_no_new_one),
        TEST(each_loss_of_the_file_is_reported),
        TEST(lasting_failure_to_rotate_is_reported_once),
        TEST(rotation_without_a_directory_goes_on),
        TEST(line_that_a_full_disk_cut_is_ended),
        TEST(files_are_rotated_between_lines),
        TEST(rotation_fills_a_gap_and_keeps_what_is_older),
        TEST(writers_share_a_rotated_file),
        TEST(new_files_keep_owner_and_mode),
        TEST(endless_lines_are_cut),
        TEST(links_are_not_rotated),
        TEST(losses_are_summed_for_each_file),
        TEST(failed_writes_rotate_nothing),
        TEST(file_keeps_its_name_without_a_next_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
