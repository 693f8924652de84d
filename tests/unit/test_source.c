/* The thread of the console that fetches rows, with a client whose node has been restarted. */
#include "tui/console/source.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "ipc/command/client.h"
#include "tests/lib/eventually.h"
#include "tests/lib/no_threads.h"

enum { PATIENCE_MS = 20000 };

struct restarted {
    struct ph_client client;
    atomic_int fetches;
    int awaited;
};

/* The second fetch meets the dead connection. The watcher is not served. */
static int run(struct ph_client *client, const char *script, const struct ph_statement *statement,
               enum ph_form form, struct ph_sink *sink)
{
    (void)script, (void)form, (void)sink;
    if (strcmp(statement->words[0].text, "nodes") != 0)
        return PH_ECONNECTION;
    return ++ph_container_of(client, struct restarted, client)->fetches == 2 ? PH_ECONNECTION : 0;
}

static void do_nothing(struct ph_client *client)
{
    (void)client;
}

static int open_client(void *restarted, struct ph_client **client, struct ph_error *error)
{
    (void)error;
    *client = restarted;
    return 0;
}

static bool has_fetched(void *arg)
{
    struct restarted *restarted = arg;
    return restarted->fetches == restarted->awaited;
}

/* Otherwise the rows of the former node would stay until the next change. */
static void fetch_on_a_dead_connection_is_repeated(void **state)
{
    (void)state;
    struct restarted restarted = {
        .client = {.run = run, .cancel = do_nothing, .reset = do_nothing, .close = do_nothing}};
    struct ph_wants wants = {0};
    int event_fd = eventfd(0, EFD_CLOEXEC);
    struct ph_source *source = ph_source_create(open_client, &restarted.client, "", event_fd, 100);
    ph_want(&wants, PH_SLOT_NODES, PH_ON_CHANGE, "nodes");
    for (restarted.awaited = 1; restarted.awaited <= 3; restarted.awaited += 2) {
        ph_source_ask(source, &wants, PH_ON_CHANGE);
        assert_true(eventually(has_fetched, &restarted, PATIENCE_MS));
    }
    ph_source_destroy(source);
    ph_wants_fini(&wants);
    close(event_fd);
}

/* Each `use` starts new threads, so a console that has run for days can lack them. */
static void missing_threads_are_reported_and_started_later(void **state)
{
    (void)state;
    struct restarted restarted = {
        .client = {.run = run, .cancel = do_nothing, .reset = do_nothing, .close = do_nothing},
        .awaited = 1};
    struct ph_wants wants = {0};
    struct ph_model model;
    int event_fd = eventfd(0, EFD_CLOEXEC);
    struct ph_source *source = ph_source_create(open_client, &restarted.client, "", event_fd, 100);
    size_t usual = refuse_threads();
    source = ph_source_switch(source, "");
    bool started = ph_source_start(source);
    allow_threads(usual);
    assert_false(started);
    ph_model_init(&model);
    ph_source_take(source, &wants, &model);
    assert_non_null(strstr(ph_text_str(&model.problem), "TasksMax="));
    ph_want(&wants, PH_SLOT_NODES, PH_ON_CHANGE, "nodes");
    ph_source_ask(source, &wants, PH_ON_CHANGE);
    assert_true(ph_source_start(source));
    assert_true(eventually(has_fetched, &restarted, PATIENCE_MS));
    ph_source_destroy(source);
    ph_model_fini(&model);
    ph_wants_fini(&wants);
    close(event_fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fetch_on_a_dead_connection_is_repeated),
        cmocka_unit_test(missing_threads_are_reported_and_started_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
