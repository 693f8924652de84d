/* The probe of an address, with a real port that refuses, and virtual time. */
#include "ipc/link/link_probe.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"

enum { BEGIN_MS = 5000, PATIENCE_MS = 60000 };

struct bench {
    struct ph_probe probe;
    int epoll_fd, port; /* the port is bound, and does not listen */
};

static void expect_refusal(struct bench *bench, uint64_t now_ms)
{
    struct epoll_event event;
    enum ph_probe_result result = ph_probe_turn(&bench->probe, bench->epoll_fd, 0, now_ms);
    if (bench->probe.connecting) {
        assert_int_equal(epoll_wait(bench->epoll_fd, &event, 1, PATIENCE_MS), 1);
        result = ph_probe_turn(&bench->probe, bench->epoll_fd, 0, now_ms);
    }
    assert_int_equal(result, PH_PROBE_REFUSED);
}

/* The probe was refused at BEGIN_MS, while the connection of the peer was open. */
static int set_up(void **state)
{
    struct bench *bench = ph_alloc(sizeof *bench);
    struct ph_endpoint endpoint = {.length = sizeof(struct sockaddr_in)};
    struct sockaddr *address = (struct sockaddr *)&endpoint.address;
    *(struct sockaddr_in *)&endpoint.address =
        (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    bench->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    bench->port = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(bench->port, address, endpoint.length), 0);
    assert_int_equal(getsockname(bench->port, address, &endpoint.length), 0);
    bench->probe.peer_may_run = true;
    ph_probe_start(&bench->probe, &endpoint, false, BEGIN_MS);
    expect_refusal(bench, BEGIN_MS);
    *state = bench;
    return 0;
}

static int tear_down(void **state)
{
    struct bench *bench = *state;
    ph_probe_stop(&bench->probe);
    close(bench->port);
    close(bench->epoll_fd);
    ph_free(bench);
    return 0;
}

/* The close of a dead process may be late, and nothing else asks the old address of a host again.
 */
static void close_after_a_refusal_repeats_the_probe(void **state)
{
    struct bench *bench = *state;
    ph_probe_peer_closed(&bench->probe, BEGIN_MS + PH_PROBE_MS);
    expect_refusal(bench, BEGIN_MS + PH_PROBE_MS);
    assert_false(bench->probe.peer_may_run);
}

/* A node behind a firewall closes its connection when it gives up the session. */
static void close_long_after_a_refusal_proves_nothing(void **state)
{
    struct bench *bench = *state;
    ph_probe_peer_closed(&bench->probe, BEGIN_MS + PH_PROBE_MS + 1);
    assert_true(bench->probe.peer_may_run);
}

/* A firewall that was there once must not hide a later death. */
static void new_connection_forgets_the_refusal(void **state)
{
    struct bench *bench = *state;
    ph_probe_stop(&bench->probe);
    ph_probe_peer_closed(&bench->probe, BEGIN_MS + PH_PROBE_MS + 1);
    assert_false(bench->probe.peer_may_run);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(close_after_a_refusal_repeats_the_probe, set_up, tear_down),
        cmocka_unit_test_setup_teardown(close_long_after_a_refusal_proves_nothing, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(new_connection_forgets_the_refusal, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
