/* The hold on a connection, with a real one. The test closes `caller` as libzmq would. */
#include "ipc/link/link_abort.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/fds.h"

enum { PATIENCE_MS = 60000, CLOSED = 0 };

struct line {
    struct ph_link_hold hold;
    struct ph_endpoint peer;
    int caller, accepted;
};

static int set_up(void **state)
{
    struct line *line = ph_alloc(sizeof *line);
    struct sockaddr *address = (struct sockaddr *)&line->peer.address;
    assert_int_equal(ph_endpoint_parse("tcp://127.0.0.1:*", true, &line->peer, NULL), 0);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, address, line->peer.length), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, address, &line->peer.length), 0);
    line->caller = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(line->caller, address, line->peer.length), 0);
    line->accepted = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    close(listener);
    *state = line;
    return 0;
}

static int tear_down(void **state)
{
    struct line *line = *state;
    close(line->accepted);
    ph_free(line);
    return 0;
}

/* How the connection ends for the peer: CLOSED, or an errno. */
static int await_end(const struct line *line)
{
    char byte;
    struct pollfd polled = {.fd = line->accepted, .events = POLLIN};
    assert_int_equal(poll(&polled, 1, PATIENCE_MS), 1);
    return recv(line->accepted, &byte, 1, 0) < 0 ? errno : CLOSED;
}

/* The node learns only afterwards that libzmq has closed its descriptor. */
static void connection_that_was_given_up_is_reset(void **state)
{
    struct line *line = *state;
    ph_link_hold(&line->hold, line->caller, &line->peer);
    close(line->caller);
    ph_link_abort(&line->hold);
    assert_int_equal(await_end(line), ECONNRESET);
}

/* Late news of an earlier connection with the same number must not hide the end of the node. */
static void connection_that_is_held_again_is_closed(void **state)
{
    struct line *line = *state;
    ph_link_hold(&line->hold, line->caller, &line->peer);
    ph_link_abort(&line->hold);
    ph_link_hold(&line->hold, line->caller, &line->peer);
    ph_link_release(&line->hold);
    close(line->caller);
    assert_int_equal(await_end(line), CLOSED);
}

/* The number may belong to a connection to another node by now. */
static void another_connection_is_left_alone(void **state)
{
    struct line *line = *state;
    ((struct sockaddr_in *)&line->peer.address)->sin_port ^= 1;
    ph_link_hold(&line->hold, line->caller, &line->peer);
    ph_link_abort(&line->hold);
    close(line->caller);
    assert_int_equal(await_end(line), CLOSED);
}

/* Holds the connection while the process may open only so many more descriptors, and closes it. */
static void hold_with_room_for(struct line *line, int count)
{
    struct rlimit before, tight;
    int next = ph_fds_spare();
    close(next);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    tight = before;
    tight.rlim_cur = (rlim_t)next + (rlim_t)count;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &tight), 0);
    ph_link_hold(&line->hold, line->caller, &line->peer);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    close(line->caller);
}

/* A late failover is better than a child that runs twice. */
static void connection_without_a_copy_is_reset(void **state)
{
    hold_with_room_for(*state, 0);
    assert_int_equal(await_end(*state), ECONNRESET);
}

/* The last descriptors are those of the journal and the keeper. */
static void last_descriptor_is_not_taken(void **state)
{
    struct line *line = *state;
    int others[16]; /* so that a sixteenth of the limit is one */
    for (size_t i = 0; i < PH_COUNT_OF(others); i++)
        others[i] = ph_fds_spare();
    hold_with_room_for(line, 1);
    for (size_t i = 0; i < PH_COUNT_OF(others); i++)
        close(others[i]);
    assert_false(line->hold.held);
    assert_int_equal(await_end(line), ECONNRESET);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(connection_that_was_given_up_is_reset, set_up, tear_down),
        cmocka_unit_test_setup_teardown(connection_that_is_held_again_is_closed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(another_connection_is_left_alone, set_up, tear_down),
        cmocka_unit_test_setup_teardown(connection_without_a_copy_is_reset, set_up, tear_down),
        cmocka_unit_test_setup_teardown(last_descriptor_is_not_taken, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
