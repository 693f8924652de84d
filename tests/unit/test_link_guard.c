/* The guard of accepted connections, with a real connection and virtual time. */
#include "ipc/link/link_guard.h"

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

/* A connection that a peer has given up must not hide the end of its next one. */
static void peer_is_heard_on_its_last_connection(void **state)
{
    struct line *line = *state;
    int next = line->caller;
    assert_false(ph_link_guard_hears(&line->guard, CHANNEL));
    ph_link_guard_trust(&line->guard, line->accepted, CHANNEL, BEGIN_MS);
    ph_link_guard_accepted(&line->guard, next);
    ph_link_guard_trust(&line->guard, next, CHANNEL, BEGIN_MS);
    assert_true(ph_link_guard_hears(&line->guard, CHANNEL));
    assert_false(ph_link_guard_hears(&line->guard, CHANNEL + 1));
    ph_link_guard_closed(&line->guard, next);
    assert_false(ph_link_guard_hears(&line->guard, CHANNEL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(trust_ends_without_frames, set_up, tear_down),
        cmocka_unit_test_setup_teardown(new_connection_is_not_trusted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(session_keeps_its_descriptor, set_up, tear_down),
        cmocka_unit_test_setup_teardown(peer_is_heard_on_its_last_connection, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
