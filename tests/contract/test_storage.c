/* An embedder's storage in the place of the state directory. */
#include "tests/contract/library.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

enum { RECORDS_MAX = 4096 };

/* The list of one hub. */
struct table {
    pthread_mutex_t lock;
    struct ph_stored_record records[RECORDS_MAX];
    size_t count, bytes, replaces;
    int fault; /* the result of each function */
};

static void forget(struct table *table)
{
    while (table->count)
        free((void *)(uintptr_t)table->records[--table->count].data);
    table->bytes = 0;
}

static int read_all(void *arg, const char *hub, void (*take)(void *, struct ph_stored_record),
                    void *reader)
{
    struct table *table = arg;
    assert_string_equal(hub, "default");
    for (size_t i = 0; i < table->count; i++)
        take(reader, table->records[i]);
    return table->fault;
}

static int put(struct table *table, bool replaces, const struct ph_stored_record *records,
               size_t count)
{
    pthread_mutex_lock(&table->lock);
    int rc = table->count + count > RECORDS_MAX ? -ENOSPC : table->fault;
    if (rc == 0 && replaces) {
        forget(table);
        table->replaces++;
    }
    for (size_t i = 0; rc == 0 && i < count; i++) {
        size_t length = records[i].length;
        table->records[table->count++] =
            (struct ph_stored_record){memcpy(malloc(length), records[i].data, length), length};
        table->bytes += length;
    }
    pthread_mutex_unlock(&table->lock);
    return rc;
}

static int append(void *arg, const char *hub, const struct ph_stored_record *records, size_t count)
{
    (void)hub;
    return put(arg, false, records, count);
}

static int replace(void *arg, const char *hub, const struct ph_stored_record *records, size_t count)
{
    (void)hub;
    return put(arg, true, records, count);
}

static void set_fault(struct table *table, int fault)
{
    pthread_mutex_lock(&table->lock);
    table->fault = fault;
    pthread_mutex_unlock(&table->lock);
}

static int set_up(void **state)
{
    struct table *table = *state = calloc(1, sizeof *table);
    return pthread_mutex_init(&table->lock, NULL);
}

static int tear_down(void **state)
{
    forget(*state);
    free(*state);
    return 0;
}

static struct ph_node *create_node(struct table *table)
{
    const struct ph_storage storage = {
        .read = read_all, .append = append, .replace = replace, .arg = table};
    const struct ph_node_config config = {
        .name = "n1", .keeper_path = PH_KEEPER_PATH, .storage = &storage};
    struct ph_node *node;
    assert_int_equal(ph_node_create(&config, &node, NULL), 0);
    return node;
}

static struct embedded embed_on(struct table *table)
{
    struct embedded made = {.node = create_node(table)};
    assert_int_equal(ph_hub_create(made.node, "default", NULL, 0, &made.hub, NULL), 0);
    assert_int_equal(ph_shell_open(made.hub, &made.shell), 0);
    return made;
}

/* A second node on what the storage has at this moment, as after a crash of the first. */
static void assert_restored(struct table *table, const char *script)
{
    void *copy;
    assert_int_equal(set_up(&copy), 0);
    pthread_mutex_lock(&table->lock);
    assert_int_equal(put(copy, false, table->records, table->count), 0);
    pthread_mutex_unlock(&table->lock);
    struct embedded next = embed_on(copy);
    run(next.shell, script, NULL);
    end(&next);
    tear_down(&copy);
}

/* A request is answered only when the storage has it. */
static void answered_changes_outlive_the_node(void **state)
{
    struct embedded n1 = embed_on(*state);
    run(n1.shell, "start c-[1..100] module=counter\nstop c-7", NULL);
    assert_restored(*state, "wait count(where state = running) = 99\nassert count(c-7*) = 10");
    end(&n1);
}

/* An application does not take a stored child for a missing one, however soon it asks. */
static void new_hub_knows_its_stored_children(void **state)
{
    struct embedded n1 = embed_on(*state);
    run(n1.shell, "start c-[1..3000] module=counter", NULL);
    end(&n1);
    for (unsigned round = 0; round < 5; round++) {
        struct ph_op *op;
        n1 = embed_on(*state);
        assert_int_equal(ph_call(n1.hub, "c-3000", "get", 3, &op), 0);
        assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
        assert_string_equal(ph_op_result(op)->reply, "0");
        ph_op_put(op);
        end(&n1);
    }
}

static int count_call(void *arg, const struct ph_hook_call *call)
{
    (void)call;
    atomic_fetch_add((atomic_uint *)arg, 1);
    return 0;
}

/* Handlers that are added later would miss those that have started by then. */
static void first_hooks_see_every_stored_child(void **state)
{
    atomic_uint altered = 0, inserted = 0;
    const struct ph_hook_options hooks[] = {
        {.hook = "child_data_alter", .function = count_call, .arg = &altered},
        {.hook = "registry_pid_insert", .id = "table", .function = count_call, .arg = &inserted},
        {0},
    };
    const char *const options[] = {"migration=hot", NULL};
    struct embedded n1 = embed_on(*state);
    run(n1.shell, "start c-[1..3000] module=counter", NULL);
    end(&n1);
    n1.node = create_node(*state);
    assert_int_equal(ph_hub_create_with(n1.node, "default", options, hooks, &n1.hub, NULL), 0);
    assert_int_equal(ph_shell_open(n1.hub, &n1.shell), 0);
    run(n1.shell, "wait running = 3000\nhook remove table", NULL);
    assert_int_equal(altered, 3000);
    assert_int_equal(inserted, 3000);
    end(&n1);
}

/* The hub would leave such a handler out without a word. */
static void bad_first_hook_makes_no_hub(void **state)
{
    static const struct {
        const char *first_id, *id, *hook;
        int code;
    } cases[] = {
        {"a", "b", "no name", PH_EUSAGE},
        {"a", "a", "note", PH_EEXISTS},
        {NULL, "hook-1", "note", PH_EEXISTS},
    };
    struct ph_node *node = create_node(*state);
    struct ph_hub *hub;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct ph_hook_options hooks[] = {
            {.hook = "note", .id = cases[i].first_id, .function = count_call},
            {.hook = cases[i].hook, .id = cases[i].id, .function = count_call},
            {0},
        };
        assert_int_equal(ph_hub_create_with(node, "default", NULL, hooks, &hub, NULL),
                         cases[i].code);
    }
    const char *const options[] = {"migration=hot", "no=option", NULL};
    assert_int_equal(ph_hub_create_with(node, "default", options, NULL, &hub, NULL), PH_EUSAGE);
    assert_null(ph_hub_get(node, "default"));
    ph_node_destroy(node);
}

static int read_none(void *arg, const char *hub, void (*take)(void *, struct ph_stored_record),
                     void *reader)
{
    (void)arg, (void)hub, (void)take, (void)reader;
    return 0;
}

static void create_on_start(void *arg, const struct ph_hub *hub, const struct ph_record *record)
{
    struct ph_hub *made;
    (void)hub;
    if (strcmp(record->type, "child_started") == 0 &&
        ph_hub_create(*(struct ph_node **)arg, "second", NULL, 0, &made, NULL) == 0)
        ph_hub_put(made);
}

/* The worker of the hubs does not wait for itself. */
static void trace_may_create_a_hub(void **state)
{
    struct embedded n1 = {0};
    const struct ph_storage storage = {
        .read = read_none, .append = append, .replace = replace, .arg = *state};
    const struct ph_node_config config = {.keeper_path = PH_KEEPER_PATH,
                                          .storage = &storage,
                                          .trace = create_on_start,
                                          .trace_arg = &n1.node};
    alarm(SOON_MS / 1000);
    assert_int_equal(ph_node_create(&config, &n1.node, NULL), 0);
    assert_int_equal(ph_hub_create(n1.node, "default", NULL, 0, &n1.hub, NULL), 0);
    assert_int_equal(ph_shell_open(n1.hub, &n1.shell), 0);
    run(n1.shell, "start a module=echo\nuse second\nstart b module=echo", NULL);
    alarm(0);
    end(&n1);
}

static void assert_not_kept(struct ph_shell *shell, const char *script)
{
    assert_int_not_equal(ph_shell_run(shell, script, NULL, NULL), 0);
}

static bool goes_on(void *arg, const char *bytes, size_t length)
{
    (void)arg;
    return !memmem(bytes, length, "journal_kept", strlen("journal_kept"));
}

/* The output ends the command that follows the events. */
static void await_kept(struct ph_shell *shell)
{
    const struct ph_shell_options options = {.form = "tsv", .output = goes_on};
    alarm(SOON_MS / 1000);
    (void)!ph_shell_run(shell, "events follow where type = journal_kept", &options, NULL);
    alarm(0);
}

/* Requests say so meanwhile. */
static void failed_storage_gets_everything_later(void **state)
{
    struct table *table = *state;
    struct embedded n1 = embed_on(table);
    run(n1.shell, "start before module=counter\nstart gone module=counter", NULL);
    set_fault(table, -EIO);
    assert_not_kept(n1.shell, "start during module=counter");
    assert_not_kept(n1.shell, "stop gone");
    set_fault(table, 0);
    await_kept(n1.shell);
    run(n1.shell, "start after module=counter", NULL);
    assert_restored(
        table, "wait count(where state = running) = 3\nchild before\nchild during\nchild after");
    end(&n1);
}

/* The list does not grow with the number of changes. */
static void long_list_is_replaced(void **state)
{
    struct table *table = *state;
    struct embedded n1 = embed_on(table);
    char script[2200];
    for (unsigned round = 0; round < 20; round++) {
        snprintf(script, sizeof script,
                 "start c-[1..100] each=yes module=counter if_exists=replace meta.round=%u "
                 "meta.long=%%i%02000u",
                 round, 0);
        run(n1.shell, script, NULL);
    }
    assert_restored(table, "wait count(where meta.round = 19) = 100");
    end(&n1);
    assert_int_not_equal(table->replaces, 0);
    assert_in_range(table->bytes, 200000, 2000000);
}

/* It is never taken for an empty list. */
static void unreadable_storage_makes_no_hub(void **state)
{
    struct table *table = *state;
    struct ph_error error = {0};
    struct ph_hub *hub;
    struct ph_node *node = create_node(table);
    table->fault = -ECONNREFUSED;
    assert_int_equal(ph_hub_create(node, "default", NULL, 0, &hub, &error), -ECONNREFUSED);
    assert_string_equal(error.text, "the storage cannot read hub default: Connection refused");
    table->fault = 0;
    ph_node_destroy(node);
    assert_int_equal(table->count + table->replaces, 0);
}

/* Without all functions, or together with a directory. */
static void wrong_configuration_is_refused(void **state)
{
    (void)state;
    struct ph_storage storage = {.read = read_all, .append = append};
    struct ph_node_config config = {.name = "n1", .storage = &storage};
    struct ph_node *node;
    assert_int_equal(ph_node_create(&config, &node, NULL), PH_EUSAGE);
    storage.replace = replace;
    config.state_dir = "state";
    assert_int_equal(ph_node_create(&config, &node, NULL), PH_EUSAGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(answered_changes_outlive_the_node, set_up, tear_down),
        cmocka_unit_test_setup_teardown(new_hub_knows_its_stored_children, set_up, tear_down),
        cmocka_unit_test_setup_teardown(first_hooks_see_every_stored_child, set_up, tear_down),
        cmocka_unit_test_setup_teardown(bad_first_hook_makes_no_hub, set_up, tear_down),
        cmocka_unit_test_setup_teardown(trace_may_create_a_hub, set_up, tear_down),
        cmocka_unit_test_setup_teardown(failed_storage_gets_everything_later, set_up, tear_down),
        cmocka_unit_test_setup_teardown(long_list_is_replaced, set_up, tear_down),
        cmocka_unit_test_setup_teardown(unreadable_storage_makes_no_hub, set_up, tear_down),
        cmocka_unit_test(wrong_configuration_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
