#include "engine/child/look.h"

#include <linux/securebits.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/waiter.h"
#include "engine/child/keeper/identity.h"
#include "engine/spec/spec.h"

/* ---- What a look says ------------------------------------------------------------------------ */

static struct ph_spec *spec_of(const char *program, const char *key, const char *value)
{
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_add_arg(spec, program, NULL), 0);
    if (key)
        assert_int_equal(ph_spec_set(spec, key, value, NULL), 0);
    return spec;
}

/* `says` NULL: nothing is missing. */
static void assert_look(const char *program, const char *key, const char *value, const char *says)
{
    struct ph_error error = {0};
    struct ph_spec *spec = spec_of(program, key, value);
    int rc = ph_kind_process.look(spec, NULL, &error);
    ph_spec_put(spec);
    assert_int_equal(rc != 0, says != NULL);
    assert_string_equal(error.text, says ? says : "");
}

/* In the words of a start that fails for the same reason. */
static void look_says_what_a_start_would(void **state)
{
    (void)state;
    assert_look("/bin/sh", NULL, NULL, NULL);
    assert_look("sh", "cwd", "/", NULL);
    assert_look("bin/sh", "cwd", "/", NULL);
    assert_look("/no/such/program", NULL, NULL,
                "cannot execute '/no/such/program': No such file or directory");
    assert_look("/etc/passwd", NULL, NULL, "cannot execute '/etc/passwd': Permission denied");
    assert_look("/etc", NULL, NULL, "cannot execute '/etc': Permission denied");
    assert_look("sh", "env.PATH", "/no/where",
                "cannot execute 'sh': not found in PATH (/no/where)");
    assert_look("sh", "cwd", "/no/where",
                "cannot change to directory '/no/where': No such file or directory");
    assert_look("sh", "cwd", "/etc/passwd",
                "cannot change to directory '/etc/passwd': Not a directory");
    assert_look("sh", "user", "nobody-of-that-name", "no user 'nobody-of-that-name'");
}

/* A program is not stopped on its node for one that has no descriptors for it. */
static void look_needs_free_descriptors(void **state)
{
    struct rlimit before;
    (void)state;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){8, before.rlim_max});
    assert_look("/bin/sh", NULL, NULL,
                "no descriptor is left for it: of the 8 that the node may have, a quarter is not "
                "for children; " PH_FDS_CURE);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){32, before.rlim_max});
    assert_look("/bin/sh", NULL, NULL, NULL);
    setrlimit(RLIMIT_NOFILE, &before);
}

/* A program is not stopped for a node that cannot grant its bounds. */
static void look_knows_the_bounds_that_the_node_can_grant(void **state)
{
    char says[200];
    struct rlimit before;
    (void)state;
    assert_int_equal(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}), 0);
    assert_int_equal(getrlimit(RLIMIT_NICE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NICE, &(struct rlimit){0, before.rlim_max}), 0);
    assert_look("sh", "limit.core", "0", NULL);
    assert_look("sh", "limit.core", "0:1",
                "cannot set limit.core: the node's hard limit is 0, and it needs CAP_SYS_RESOURCE "
                "to go beyond it");
    snprintf(says, sizeof says,
             "cannot set nice=-20: the node has %d, and needs CAP_SYS_NICE to go below it",
             getpriority(PRIO_PROCESS, 0));
    assert_look("sh", "nice", "19", NULL);
    assert_look("sh", "nice", "-20", says);
}

/* A node that may not write the log file is unfit. A link may be the node's own output. */
static void look_needs_a_log_file_that_can_be_written(void **state)
{
    (void)state;
    assert_look("sh", "log", "/proc/version",
                "cannot open log file '/proc/version': Permission denied");
    assert_look("sh", "log", "/proc/mounts", NULL);
}

static int become_nobody(void **state)
{
    (void)state;
    return getuid() == 0 ? seteuid(65534) : 0;
}

static int become_oneself(void **state)
{
    (void)state;
    return seteuid(getuid());
}

/* Modes bar a user at any step of a path, unless it is the owner or in the group, or an ACL exists.
 */
static void modes_bar_another_user(void **state)
{
    static const uint16_t acl[] = {2,  0,          /* version; then tag, rights and id of each */
                                   1,  7, 0,    0, /* owner */
                                   2,  1, 4711, 0, /* a named user */
                                   4,  0, 0,    0, /* group */
                                   16, 1, 0,    0, /* mask */
                                   32, 0, 0,    0 /* others */};
    char dir[] = "/dev/shm/ph-look.XXXXXX", below[64];
    gid_t group = getegid() + 1;
    const struct ph_identity other = {
        .changes = true, .uid = 4711, .groups = &group, .group_count = 1};
    (void)state;
    assert_non_null(mkdtemp(dir));
    snprintf(below, sizeof below, "%s/program", dir);
    assert_true(ph_identity_is_barred(&other, dir));
    assert_true(ph_identity_is_barred(&other, below));
    assert_false(ph_identity_is_barred(&(struct ph_identity){.changes = true}, dir));
    bool keeps_rights = prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP) == 0; /* only root may */
    assert_int_equal(ph_identity_is_barred(&other, dir), !keeps_rights);
    prctl(PR_SET_SECUREBITS, 0);
    assert_int_equal(chmod(dir, 0701), 0);
    assert_false(ph_identity_is_barred(&other, below));
    assert_int_equal(chmod(dir, 0710), 0);
    assert_true(ph_identity_is_barred(&other, dir));
    bool has_acl = setxattr(dir, "system.posix_acl_access", acl, sizeof acl, 0) == 0;
    assert_int_equal(ph_identity_is_barred(&other, dir), !has_acl);
    removexattr(dir, "system.posix_acl_access");
    assert_int_equal(chmod(dir, 0710), 0);
    group = getegid();
    assert_false(ph_identity_is_barred(&other, dir));
    assert_int_equal(rmdir(dir), 0);
}

/* The directory and the program are looked at with the rights of the child's user. */
static void look_has_the_rights_of_the_user(void **state)
{
    char dir[] = "/dev/shm/ph-look.XXXXXX", program[64], says[200];
    struct ph_error errors[2] = {0};
    (void)state;
    assert_non_null(mkdtemp(dir));
    snprintf(program, sizeof program, "%s/sh", dir);
    assert_int_equal(symlink("/bin/sh", program), 0);
    struct ph_spec *specs[] = {spec_of("sh", "cwd", dir), spec_of(program, NULL, NULL)};
    for (size_t i = 0; i < PH_COUNT_OF(specs); i++) {
        assert_int_equal(ph_spec_set(specs[i], "user", "daemon", NULL), 0);
        assert_int_equal(ph_kind_process.look(specs[i], NULL, &errors[i]), PH_EFAILED);
        ph_spec_put(specs[i]);
        snprintf(says, sizeof says, "'%s': Permission denied", i ? program : dir);
        assert_non_null(strstr(errors[i].text, geteuid() == 0 ? says : "cannot become user"));
    }
    assert_int_equal(unlink(program), 0);
    assert_int_equal(rmdir(dir), 0);
}

static void assert_module(const char *module, const char *directory, const char *says)
{
    struct ph_error error = {0};
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_set(spec, "module", module, NULL), 0);
    assert_true(ph_kind_module.may_lack(spec));
    assert_int_equal(ph_kind_module.look(spec, directory, &error), PH_ENOTFOUND);
    assert_string_equal(error.text, says);
    ph_spec_put(spec);
}

/* What is built in no node lacks; others are files of the node's directory. */
static void module_is_looked_for_in_its_directory(void **state)
{
    struct ph_spec *counter = ph_spec_create();
    (void)state;
    assert_int_equal(ph_spec_set(counter, "module", "counter", NULL), 0);
    assert_false(ph_kind_module.may_lack(counter));
    ph_spec_put(counter);
    assert_module("good", NULL, "no module named 'good'");
    assert_module("good", "/no/where", "/no/where/good.so: no such module file");
}

/* ---- Threads --------------------------------------------------------------------------------- */

enum { LOOKS = 40 };

/* Looks for "/hangs" do not return until the gate is open. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool open;
    unsigned entered, inside, told, told_why, no_thread;
} gate = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

static int look(const struct ph_spec *spec, const char *modules_dir, struct ph_error *error)
{
    assert_string_equal(modules_dir, "/modules");
    pthread_mutex_lock(&gate.lock);
    gate.entered++;
    gate.inside++;
    pthread_cond_broadcast(&gate.changed);
    while (strcmp(spec->argv[0], "/hangs") == 0 && !gate.open)
        pthread_cond_wait(&gate.changed, &gate.lock);
    gate.inside--;
    pthread_cond_broadcast(&gate.changed);
    pthread_mutex_unlock(&gate.lock);
    return strcmp(spec->argv[0], "/lacks") == 0 ? ph_error_set(error, PH_EFAILED, "lacking") : 0;
}

static void looked(void *arg, const char *id, uint64_t number, const char *why)
{
    assert_ptr_equal(arg, &gate);
    assert_string_equal(id, "a");
    assert_in_range(number, 1, LOOKS);
    pthread_mutex_lock(&gate.lock);
    gate.told++;
    gate.no_thread += why && strstr(why, "no thread");
    gate.told_why += why && strcmp(why, "lacking") == 0;
    pthread_cond_broadcast(&gate.changed);
    pthread_mutex_unlock(&gate.lock);
}

static void begin(struct ph_looks *looks, const char *program, unsigned count)
{
    for (unsigned i = 1; i <= count; i++) {
        struct ph_spec *spec = spec_of(program, NULL, NULL);
        ph_looks_begin(looks, look, spec, "/modules", "a", i);
        ph_spec_put(spec);
    }
}

static void set_gate(bool open)
{
    pthread_mutex_lock(&gate.lock);
    gate.open = open;
    pthread_cond_broadcast(&gate.changed);
    pthread_mutex_unlock(&gate.lock);
}

static void wait_until(const unsigned *figure, unsigned value)
{
    pthread_mutex_lock(&gate.lock);
    while (*figure != value)
        pthread_cond_wait(&gate.changed, &gate.lock);
    pthread_mutex_unlock(&gate.lock);
}

/* Those that hang hold up no others; who closes them does not wait, and is told nothing more. */
static void look_that_hangs_holds_up_no_other(void **state)
{
    (void)state;
    struct ph_looks *looks = ph_looks_create(looked, &gate);
    begin(looks, "/hangs", LOOKS);
    wait_until(&gate.inside, LOOKS);
    begin(looks, "/fine", LOOKS);
    begin(looks, "/lacks", LOOKS);
    wait_until(&gate.told, 2 * LOOKS);
    wait_until(&gate.told_why, LOOKS);
    ph_looks_close(looks);
    set_gate(true);
    wait_until(&gate.inside, 0);
    assert_int_equal(gate.told, 2 * LOOKS);
    ph_looks_close(NULL);
}

/* The checks that are inside, after the next change or a millisecond. */
static unsigned inside_soon(void)
{
    uint64_t until_ns = ph_now_ns() + 1000000;
    const struct timespec until = {(time_t)(until_ns / 1000000000), (long)(until_ns % 1000000000)};
    pthread_mutex_lock(&gate.lock);
    pthread_cond_clockwait(&gate.changed, &gate.lock, CLOCK_MONOTONIC, &until);
    unsigned inside = gate.inside;
    pthread_mutex_unlock(&gate.lock);
    return inside;
}

/* Asks with one spec until a second check is inside, and returns how often. */
static unsigned ask_until_second_look(struct ph_looks *looks)
{
    struct ph_spec *spec = spec_of("/hangs", NULL, NULL);
    unsigned asked = 0;
    for (unsigned inside = 0; inside < 2;) {
        for (unsigned i = 1; i <= LOOKS; i++, asked++)
            ph_looks_begin(looks, look, spec, "/modules", "a", i);
        assert_in_range(asked, 1, 20000 * LOOKS);
        inside = inside_soon();
    }
    ph_spec_put(spec);
    return asked;
}

/* A check that hangs is shared only for a moment. Later children get another one. */
static void children_of_one_spec_share_a_look(void **state)
{
    (void)state;
    set_gate(false);
    gate.entered = gate.told = 0;
    struct ph_looks *looks = ph_looks_create(looked, &gate);
    unsigned asked = ask_until_second_look(looks);
    set_gate(true);
    wait_until(&gate.told, asked);
    assert_in_range(gate.entered, 2, asked / 4);
    ph_looks_close(looks);
}

/* It would wait for a thread until another child asks. */
static void look_without_a_thread_fails_at_once(void **state)
{
    pthread_attr_t usual, huge;
    (void)state;
    struct ph_looks *looks = ph_looks_create(looked, &gate);
    unsigned told = gate.told, refused = gate.no_thread;
    pthread_getattr_default_np(&usual);
    pthread_attr_init(&huge);
    pthread_attr_setstacksize(&huge, (size_t)1 << 60);
    pthread_setattr_default_np(&huge);
    begin(looks, "/fine", 2);
    pthread_setattr_default_np(&usual);
    assert_int_equal(gate.no_thread, refused + 2);
    begin(looks, "/fine", 1);
    wait_until(&gate.told, told + 3);
    assert_int_equal(gate.no_thread, refused + 2);
    pthread_attr_destroy(&huge);
    pthread_attr_destroy(&usual);
    ph_looks_close(looks);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(look_says_what_a_start_would),
        cmocka_unit_test(look_needs_free_descriptors),
        cmocka_unit_test_setup_teardown(look_knows_the_bounds_that_the_node_can_grant,
                                        become_nobody, become_oneself),
        cmocka_unit_test_setup_teardown(look_needs_a_log_file_that_can_be_written, become_nobody,
                                        become_oneself),
        cmocka_unit_test(modes_bar_another_user),
        cmocka_unit_test(look_has_the_rights_of_the_user),
        cmocka_unit_test(module_is_looked_for_in_its_directory),
        cmocka_unit_test(look_that_hangs_holds_up_no_other),
        cmocka_unit_test(children_of_one_spec_share_a_look),
        cmocka_unit_test(look_without_a_thread_fails_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
