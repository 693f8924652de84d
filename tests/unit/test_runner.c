/* The thread of the console that runs typed commands, with a client that opens when the test says.
 */
#include "tui/console/runner.h"

#include <poll.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/prochub.h"
#include "ipc/command/client.h"
#include "tests/lib/no_threads.h"

enum { PATIENCE_MS = 60000 };

struct slow_client {
    struct ph_client client;
    sem_t may_open;
    int statements;
};

static int count_statement(struct ph_client *client, const char *script,
                           const struct ph_statement *statement, enum ph_form form,
                           struct ph_sink *sink)
{
    (void)script, (void)statement, (void)form, (void)sink;
    ph_container_of(client, struct slow_client, client)->statements++;
    return 0;
}

static void do_nothing(struct ph_client *client)
{
    (void)client;
}

static int open_slowly(void *arg, struct ph_client **client, struct ph_error *error)
{
    struct slow_client *slow = arg;
    (void)error;
    *client = &slow->client;
    return sem_wait(&slow->may_open);
}

static int await_code(struct ph_runner *runner, int event_fd)
{
    struct ph_text output = PH_TEXT_INIT;
    struct ph_runner_result result = {0};
    while (!result.done) {
        struct pollfd polled = {.fd = event_fd, .events = POLLIN};
        eventfd_t count;
        assert_int_equal(poll(&polled, 1, PATIENCE_MS), 1);
        assert_int_equal(eventfd_read(event_fd, &count), 0);
        ph_runner_take(runner, &output, &result);
    }
    ph_text_fini(&output);
    return result.code;
}

/* The console shows a command as running before the thread has begun it. */
static void early_cancel_ends_that_command_only(void **state)
{
    (void)state;
    struct slow_client slow = {.client = {.run = count_statement,
                                          .cancel = do_nothing,
                                          .reset = do_nothing,
                                          .close = do_nothing}};
    int event_fd = eventfd(0, EFD_CLOEXEC);
    assert_int_equal(sem_init(&slow.may_open, 0, 0), 0);
    struct ph_runner *runner = ph_runner_create(open_slowly, &slow, event_fd);
    ph_runner_start(runner, "stop w");
    ph_runner_cancel(runner);
    assert_int_equal(sem_post(&slow.may_open), 0);
    assert_int_equal(await_code(runner, event_fd), 130);
    assert_int_equal(slow.statements, 0);
    ph_runner_start(runner, "stop w");
    assert_int_equal(await_code(runner, event_fd), 0);
    assert_int_equal(slow.statements, 1);
    ph_runner_destroy(runner);
    sem_destroy(&slow.may_open);
    close(event_fd);
}

/* A node that does not answer: `use` waits until it is canceled. */
struct mute_client {
    struct ph_client client;
    sem_t asked, canceled;
};

static int await_cancel(struct ph_client *client, const char *script,
                        const struct ph_statement *statement, enum ph_form form,
                        struct ph_sink *sink)
{
    struct mute_client *mute = ph_container_of(client, struct mute_client, client);
    (void)script, (void)statement, (void)form, (void)sink;
    sem_post(&mute->asked);
    sem_wait(&mute->canceled);
    return PH_ECANCELED;
}

static void post_cancel(struct ph_client *client)
{
    sem_post(&ph_container_of(client, struct mute_client, client)->canceled);
}

static int open_given(void *arg, struct ph_client **client, struct ph_error *error)
{
    (void)error;
    *client = arg;
    return 0;
}

/* The runner chooses the hub before the command runs. */
static void cancel_ends_the_choice_of_the_hub(void **state)
{
    (void)state;
    struct mute_client mute = {
        .client = {
            .run = await_cancel, .cancel = post_cancel, .reset = do_nothing, .close = do_nothing}};
    int event_fd = eventfd(0, EFD_CLOEXEC);
    assert_int_equal(sem_init(&mute.asked, 0, 0) | sem_init(&mute.canceled, 0, 0), 0);
    struct ph_runner *runner = ph_runner_create(open_given, &mute.client, event_fd);
    ph_runner_use(runner, "h");
    ph_runner_start(runner, "count");
    assert_int_equal(sem_wait(&mute.asked), 0);
    ph_runner_cancel(runner);
    assert_int_equal(await_code(runner, event_fd), 130);
    ph_runner_destroy(runner);
    sem_destroy(&mute.asked);
    sem_destroy(&mute.canceled);
    close(event_fd);
}

static int lose_connection(struct ph_client *client, const char *script,
                           const struct ph_statement *statement, enum ph_form form,
                           struct ph_sink *sink)
{
    (void)script, (void)statement, (void)form, (void)sink;
    int rc = client->lost ? PH_ECONNECTION : PH_ECANCELED;
    client->lost = true;
    return rc;
}

static void forget_loss(struct ph_client *client)
{
    client->lost = false;
}

/* A second Ctrl-C ends the connection to a node that does not answer. The next command must not
 * fail for that. */
static void client_that_a_cancel_ended_is_replaced(void **state)
{
    (void)state;
    struct ph_client client = {
        .run = lose_connection, .cancel = do_nothing, .reset = do_nothing, .close = forget_loss};
    int event_fd = eventfd(0, EFD_CLOEXEC);
    struct ph_runner *runner = ph_runner_create(open_given, &client, event_fd);
    for (int i = 0; i < 2; i++) {
        ph_runner_start(runner, "count");
        assert_int_equal(await_code(runner, event_fd), 130);
    }
    ph_runner_destroy(runner);
    close(event_fd);
}

static int open_local(void *node, struct ph_client **client, struct ph_error *error)
{
    (void)error;
    return ph_client_local(node, NULL, client);
}

/* The node's client has no statement that could take a Ctrl-C during `sleep`, or after it. */
static void cancel_of_sleep_spares_the_next_command(void **state)
{
    (void)state;
    struct ph_node *node;
    struct ph_hub *hub;
    struct pollfd echoed = {.fd = eventfd(0, EFD_CLOEXEC), .events = POLLIN};
    assert_int_equal(ph_node_create(NULL, &node, NULL), 0);
    assert_int_equal(ph_hub_create(node, "h", NULL, 0, &hub, NULL), 0);
    struct ph_runner *runner = ph_runner_create(open_local, node, echoed.fd);
    ph_runner_start(runner, "echo begun ; sleep 1h");
    assert_int_equal(poll(&echoed, 1, PATIENCE_MS), 1);
    ph_runner_cancel(runner);
    assert_int_equal(await_code(runner, echoed.fd), 130);
    ph_runner_cancel(runner);
    ph_runner_start(runner, "wait count = 9 timeout=10ms");
    assert_int_equal(await_code(runner, echoed.fd), PH_CLASS_TIMEOUT);
    ph_runner_destroy(runner);
    close(echoed.fd);
    ph_hub_put(hub);
    ph_node_destroy(node);
}

/* The console stays, and works when threads can be had again. */
static void command_without_a_thread_fails(void **state)
{
    (void)state;
    struct slow_client slow = {.client = {.run = count_statement,
                                          .cancel = do_nothing,
                                          .reset = do_nothing,
                                          .close = do_nothing}};
    int event_fd = eventfd(0, EFD_CLOEXEC);
    size_t usual = refuse_threads();
    assert_true(ph_runner_destroy(ph_runner_create(open_given, &slow.client, event_fd)));
    struct ph_runner *runner = ph_runner_create(open_given, &slow.client, event_fd);
    ph_runner_start(runner, "stop w");
    allow_threads(usual);
    assert_int_equal(await_code(runner, event_fd), PH_CLASS_FAILED);
    ph_runner_start(runner, "stop w");
    assert_int_equal(await_code(runner, event_fd), 0);
    assert_int_equal(slow.statements, 1);
    ph_runner_destroy(runner);
    close(event_fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(early_cancel_ends_that_command_only),
        cmocka_unit_test(cancel_ends_the_choice_of_the_hub),
        cmocka_unit_test(client_that_a_cancel_ended_is_replaced),
        cmocka_unit_test(cancel_of_sleep_spares_the_next_command),
        cmocka_unit_test(command_without_a_thread_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
