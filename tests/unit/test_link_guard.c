/* The guard of accepted connections, with a real connection and virtual time. */
#include "ipc/link/link_guard.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"

enum { BEGIN_MS = 5000, CHANNEL = 7 };

struct line {
    struct ph_link_guard guard;
    int caller, accepted;
};

static int set_up(void **state)
{
    struct line *line = ph_alloc(sizeof *line);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    line->caller = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(line->caller, (struct sockaddr *)&address, size), 0);
    line->accepted = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    close(listener);
    ph_link_guard_init(&line->guard, address.sin_port);
    ph_link_guard_accepted(&line->guard, line->accepted);
    *state = line;
    return 0;
}

static int tear_down(void **state)
{
    struct line *line = *state;
    ph_link_guard_fini(&line->guard);
    close(line->caller);
    close(line->accepted);
    ph_free(line);
    return 0;
}

static void send_too_much(const struct line *line)
{
    char bytes[8192] = {0};
    for (size_t sent = 0; sent <= PH_GUARD_BYTES; sent += sizeof bytes) {
        assert_int_equal(send(line->caller, bytes, sizeof bytes, 0), sizeof bytes);
        assert_int_equal(recv(line->accepted, bytes, sizeof bytes, MSG_WAITALL), sizeof bytes);
    }
}

/* A verified peer causes no checks while its frames come, but cannot send without end either. */
static void trust_ends_without_frames(void **state)
{
    struct line *line = *state;
    ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS);
    send_too_much(line);
    assert_int_equal(ph_link_guard_look(&line->guard, BEGIN_MS), PH_GUARD_TRUST_MS);
    assert_int_equal(line->guard.cut, 0);
    ph_link_guard_look(&line->guard, BEGIN_MS + PH_GUARD_TRUST_MS);
    assert_int_equal(line->guard.cut, 1);
}

/* A new connection is checked soon, even with the descriptor of a trusted one. */
static void new_connection_is_not_trusted(void **state)
{
    struct line *line = *state;
    ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS);
    ph_link_guard_look(&line->guard, BEGIN_MS);
    ph_link_guard_accepted(&line->guard, line->accepted);
    send_too_much(line);
    ph_link_guard_look(&line->guard, BEGIN_MS + PH_GUARD_CALM_MS);
    assert_int_equal(line->guard.cut, 1);
}

/* A lack of descriptors must not cost a link that works, however long it has been silent. */
static void session_keeps_its_descriptor(void **state)
{
    struct line *line = *state;
    ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS);
    ph_link_guard_look(&line->guard, BEGIN_MS + 2 * PH_GUARD_TRUST_MS);
    ph_link_guard_cut_last(&line->guard);
    assert_int_equal(line->guard.cut, 0);
    ph_link_guard_accepted(&line->guard, line->accepted);
    ph_link_guard_cut_last(&line->guard);
    assert_int_equal(line->guard.cut, 1);
}

/* The caller closes its end, or resets it, and the accepted one is told. Returns what the guard
 * makes of that. */
static uint32_t end_caller(struct line *line, bool resets)
{
    const struct linger linger = {.l_onoff = resets};
    struct pollfd polled = {.fd = line->accepted, .events = POLLIN};
    assert_int_equal(setsockopt(line->caller, SOL_SOCKET, SO_LINGER, &linger, sizeof linger), 0);
    close(line->caller);
    line->caller = -1;
    assert_int_equal(poll(&polled, 1, 60000), 1);
    close(line->accepted); /* as libzmq does before it reports the end */
    uint32_t channel = ph_link_guard_closed(&line->guard, line->accepted);
    line->accepted = -1;
    return channel;
}

/* The kernel closes the connection of a process that ends. */
static void close_names_the_peer(void **state)
{
    struct line *line = *state;
    assert_true(ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS));
    assert_false(ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS));
    assert_int_equal(end_caller(line, false), CHANNEL);
}

/* A firewall resets the connection of a process that runs. */
static void reset_names_no_peer(void **state)
{
    struct line *line = *state;
    assert_true(ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS));
    assert_int_equal(end_caller(line, true), 0);
}

/* Without a copy of the descriptor nobody can tell a close from a reset. */
static void end_without_a_copy_names_no_peer(void **state)
{
    struct line *line = *state;
    int fd = line->accepted;
    close(fd);
    line->accepted = -1;
    assert_true(ph_link_guard_trust(&line->guard, fd, CHANNEL, BEGIN_MS));
    assert_int_equal(ph_link_guard_closed(&line->guard, fd), 0);
}

/* A peer that sends on a new connection outlives its former one. */
static void close_of_a_former_connection_names_no_peer(void **state)
{
    struct line *line = *state;
    assert_true(ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS));
    ph_link_guard_accepted(&line->guard, line->caller);
    assert_true(ph_link_guard_trust(&line->guard, line->caller, CHANNEL, BEGIN_MS));
    assert_int_equal(end_caller(line, false), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(trust_ends_without_frames, set_up, tear_down),
        cmocka_unit_test_setup_teardown(new_connection_is_not_trusted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(session_keeps_its_descriptor, set_up, tear_down),
        cmocka_unit_test_setup_teardown(close_names_the_peer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(reset_names_no_peer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(end_without_a_copy_names_no_peer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(close_of_a_former_connection_names_no_peer, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
