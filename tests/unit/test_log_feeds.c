#include "ipc/command/log_feeds.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "tests/lib/eventually.h"
#include "tests/lib/realnode.h"

/* A session that follows one node, which `serve` plays. */
struct asker {
    struct ph_node *node;
    struct ph_hub *hub;
    struct ph_session session;
    struct ph_script *script;
    struct ph_args args;
    struct ph_log_feeds *feeds;
    struct ph_log_lines lines;
};

static int say(const struct ph_remote_question *question, const char *text)
{
    return question->sink->data(question->sink, text, strlen(text));
}

/* The node "old" ignores probes. Any other answers the first one only. */
static int serve(struct ph_remote *remote, const struct ph_remote_question *question)
{
    (void)remote;
    bool confirms = strcmp(question->node, "old") != 0;
    int rc = confirms ? say(question, "sent 0\n") : 0;
    rc = rc ? rc : say(question, "\n");
    while (rc == 0 && !(confirms && atomic_load_explicit(question->probes, memory_order_relaxed)))
        rc = ph_waiter_sleep(question->waiter, UINT64_MAX);
    rc = rc ? rc : say(question, "sent 1\n");
    while (rc == 0)
        rc = ph_waiter_sleep(question->waiter, UINT64_MAX);
    return rc;
}

static int set_up(void **state)
{
    static const char text[] = "logs all follow";
    static struct asker asker;
    struct ph_script_error error;
    asker = (struct asker){.node = real_node_with((struct ph_node_config){.workers = 1})};
    asker.hub = real_hub(asker.node, "h", "");
    ph_session_init(&asker.session, asker.node, "h");
    asker.session.place.ask = serve;
    assert_int_equal(ph_script_parse("t", text, strlen(text), &asker.script, &error), 0);
    assert_int_equal(ph_command_read(ph_script_at(asker.script, 0), false, &asker.args, &error), 0);
    asker.feeds = ph_log_feeds_create(&asker.session, &asker.args);
    *state = &asker;
    return 0;
}

static int tear_down(void **state)
{
    struct asker *asker = *state;
    ph_log_feeds_destroy(asker->feeds);
    ph_log_lines_fini(&asker->lines);
    ph_args_fini(&asker->args);
    ph_script_destroy(asker->script);
    ph_session_fini(&asker->session);
    real_end(asker->hub, asker->node);
    return 0;
}

static bool is_drained(void *arg)
{
    struct asker *asker = arg;
    (void)ph_log_feeds_take(asker->feeds, &asker->lines);
    return ph_log_feeds_are_drained(asker->feeds);
}

static void follow(struct asker *asker, const char *node)
{
    ph_log_feeds_add(asker->feeds, node);
    assert_false(ph_log_feeds_are_drained(asker->feeds));
    assert_true(eventually(is_drained, asker, REAL_SOON_MS));
}

/* A node that gives no receipts is waited for only until its stored lines have come. */
static void older_node_owes_no_receipt(void **state)
{
    struct asker *asker = *state;
    follow(asker, "old");
    ph_log_feeds_probe(asker->feeds);
    assert_true(ph_log_feeds_are_drained(asker->feeds));
    assert_true(is_drained(asker));
}

/* A receipt answers its own probe, and no later one. */
static void receipt_counts_for_one_probe(void **state)
{
    struct asker *asker = *state;
    follow(asker, "new");
    ph_log_feeds_probe(asker->feeds);
    assert_false(ph_log_feeds_are_drained(asker->feeds));
    assert_true(eventually(is_drained, asker, REAL_SOON_MS));
    ph_log_feeds_probe(asker->feeds);
    assert_false(is_drained(asker));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(older_node_owes_no_receipt),
        TEST(receipt_counts_for_one_probe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
