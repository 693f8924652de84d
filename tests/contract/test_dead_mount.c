#include "tests/lib/dead_mount.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/child/process/logs.h"
#include "tests/lib/eventually.h"
#include "tests/lib/place.h"
#include "tests/lib/victim.h"

/* A mount that does not answer holds up the children that need it, and no others. */

struct dead {
    struct fixture *fixture;
    char dir[96], log[128], env_file[128], path[128];
    int mount;
};

static void begin(struct dead *dead, struct fixture *fixture)
{
    dead->fixture = fixture;
    snprintf(dead->dir, sizeof dead->dir, "%s/dead", fixture->dir);
    snprintf(dead->log, sizeof dead->log, "log=%s/x", dead->dir);
    snprintf(dead->env_file, sizeof dead->env_file, "env_file=%s/x", dead->dir);
    snprintf(dead->path, sizeof dead->path, "env.PATH=%s:/bin", dead->dir);
    assert_int_equal(mkdir(dead->dir, 0700), 0);
    dead->mount = dead_mount_begin(dead->dir);
    assert_true(dead->mount >= 0);
}

static void end(struct dead *dead)
{
    dead_mount_end(dead->mount, dead->dir);
    assert_int_equal(rmdir(dead->dir), 0);
}

static void assert_others_live(struct dead *dead)
{
    struct place other;
    char log[128];
    snprintf(log, sizeof log, "log=%s", dead->fixture->file);
    place_init(&other, dead->fixture);
    LAUNCH(&other, log, "--", "sleep", "1000");
    place_await_up(&other);
    place_order(&other, PH_ORDER_STOP);
    assert_int_equal(place_await_down(&other).exit.value, SIGTERM);
    place_destroy(&other);
}

/* Whether log file, variables or program lie there: the child waits, and can be stopped. */
static void child_that_needs_a_dead_mount_waits_alone(void **state)
{
    struct dead dead;
    begin(&dead, *state);
    const char *const keys[] = {dead.log, dead.env_file, dead.path};
    for (size_t i = 0; i < 3; i++) {
        struct place hanging;
        place_init(&hanging, dead.fixture);
        LAUNCH(&hanging, keys[i], "--", "true");
        assert_others_live(&dead);
        assert_false(place_is_up(&hanging) || place_is_down(&hanging));
        place_order(&hanging, PH_ORDER_STOP);
        struct place now = place_await_down(&hanging);
        assert_string_equal(now.exit.text, "stopped before it was started");
        place_destroy(&hanging);
    }
    end(&dead);
}

/* When it is moved away, the state that it was to begin with comes back. */
static void waiting_child_gives_its_state_back(void **state)
{
    struct place place;
    struct dead dead;
    struct ph_text load = PH_TEXT_INIT;
    begin(&dead, *state);
    place_init(&place, dead.fixture);
    ph_text_put(&load, "41");
    place_load(&place, &load);
    LAUNCH(&place, dead.env_file, "fdstore=1", "--", "true");
    place_order(&place, PH_ORDER_SAVE);
    struct place now = place_await_down(&place);
    assert_string_equal(ph_text_str(&now.unused), "41");
    place_destroy(&place);
    end(&dead);
}

/* It gets as far as it can when the mount answers, with an error here. */
static void child_goes_on_when_the_mount_answers(void **state)
{
    struct place place;
    struct dead dead;
    begin(&dead, *state);
    place_init(&place, dead.fixture);
    LAUNCH(&place, dead.log, "--", "true");
    assert_others_live(&dead);
    end(&dead);
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_non_null(strstr(now.exit.text, "cannot open log file"));
    place_destroy(&place);
}

static bool has_spoken(void *arg)
{
    return place_output(arg).count > 0;
}

/* A program whose log goes there may end, and its end is reported, though its output cannot be
 * written. */
static void end_does_not_wait_for_a_dead_log(void **state)
{
    struct place place;
    struct dead dead;
    struct ph_error error;
    begin(&dead, *state);
    place_init(&place, dead.fixture);
    LAUNCH(&place, "--", "sh", "-c",
           "sleep 1000 & trap 'echo last; exit 0' TERM; echo first; wait");
    assert_true(eventually(has_spoken, &place, SOON_MS));
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_set(spec, "log", dead.log + strlen("log="), &error), 0);
    atomic_store(&place.child.spec, spec);
    place_order(&place, PH_ORDER_UPDATE);
    ph_spec_put(spec);
    place_order(&place, PH_ORDER_STOP);
    assert_others_live(&dead);
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_CODE);
    assert_string_equal(now.note_type, "log_failed");
    assert_string_equal(place_output(&place).text, "first\nlast\n");
    place_destroy(&place);
    end(&dead);
}

/* ---- The log itself -------------------------------------------------------------------------- */

struct owner {
    int rc;
    bool drained;
};

static void opened(void *owner, int rc)
{
    ((struct owner *)owner)->rc = rc;
}

static void failed(void *owner, const char *path, const char *what, int error)
{
    (void)owner;
    (void)path;
    (void)what;
    (void)error;
}

static void drained(void *owner)
{
    ((struct owner *)owner)->drained = true;
}

static void closed(void *owner)
{
    (void)owner;
}

/* What waits in memory is bounded: the log says when it is full, and when it is not any more. */
static void log_of_a_dead_mount_says_that_it_is_full(void **state)
{
    static const struct ph_log_calls calls = {
        .opened = opened, .failed = failed, .drained = drained, .closed = closed};
    static const char piece[PH_LOG_WAITING_MAX / 4];
    struct owner owner = {.rc = 1};
    struct ph_blocking *threads;
    struct ph_loop loop;
    struct ph_logs logs;
    struct dead dead;
    begin(&dead, *state);
    assert_int_equal(ph_loop_init(&loop), 0);
    assert_int_equal(ph_blocking_create(&loop, &threads), 0);
    ph_logs_init(&logs, &loop, threads);
    /* The open fails, too, if its thread comes only after the mount is gone. */
    snprintf(dead.log, sizeof dead.log, "log=%s/x/y", dead.dir);
    struct ph_log *log = ph_log_open(&logs, dead.log + strlen("log="), 0, 0, &calls, &owner);
    for (int i = 0; i < 5; i++) {
        assert_false(ph_log_is_full(log));
        ph_log_write(log, piece, sizeof piece);
    }
    assert_true(ph_log_is_full(log));
    end(&dead);
    ph_blocking_finish(threads, SOON_MS);
    assert_true(owner.rc < 0 && owner.drained);
    assert_false(ph_log_is_full(log));
    ph_log_close(log);
    ph_blocking_finish(threads, SOON_MS);
    ph_logs_fini(&logs, NULL);
    ph_blocking_close(threads);
    ph_loop_fini(&loop);
}

int main(int argc, char **argv)
{
    victim_main(argc, argv);
    if (!dead_mount_allow()) {
        puts("skipped: this user may not mount");
        return 0;
    }
    const struct CMUnitTest tests[] = {
        TEST(child_that_needs_a_dead_mount_waits_alone), TEST(waiting_child_gives_its_state_back),
        TEST(child_goes_on_when_the_mount_answers),      TEST(end_does_not_wait_for_a_dead_log),
        TEST(log_of_a_dead_mount_says_that_it_is_full),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
