/* The contract of links over ZeroMQ, on loopback. Node 1 is reached through a fault proxy. */
#include "ipc/link/link_zmq.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zmq.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/waiter.h"
#include "engine/node/node.h"
#include "engine/spec/endpoint.h"
#include "ipc/link/link_channels.h"
#include "tests/contract/link_nodes.h"
#include "tests/lib/eventually.h"
#include "tests/lib/proxy.h"

enum { BEHIND_PROXY = 1 };

struct zmq_net {
    struct link_nodes nodes;
    struct proxy *proxy; /* NULL until a node is deafened */
    char advertise[64];
};

static void *create(void)
{
    struct zmq_net *net = ph_alloc(sizeof *net);
    net->proxy = proxy_start();
    snprintf(net->advertise, sizeof net->advertise, "tcp://127.0.0.1:%u", proxy_port(net->proxy));
    return net;
}

static void destroy(void *context)
{
    struct zmq_net *net = context;
    link_nodes_end_all(&net->nodes);
    proxy_stop(net->proxy);
    ph_free(net);
}

/* A port that was free a moment ago: where a node that listens there is, has to be known before. */
static void choose_port(struct link_nodes *nodes, unsigned index)
{
    struct ph_node *node = NULL;
    struct ph_links *links = NULL;
    assert_int_equal(
        ph_node_create(&(struct ph_node_config){.name = "probe", .workers = 1}, &node, NULL), 0);
    assert_int_equal(ph_links_start(node, &(struct ph_links_config){0}, &links, NULL), 0);
    snprintf(nodes->listen[index], sizeof nodes->listen[index], "%s", ph_links_endpoint(links));
    ph_links_stop(links);
    ph_node_destroy(node);
}

static void start(void *context, unsigned index, const char *name, const char *cluster, int join)
{
    struct zmq_net *net = context;
    struct ph_links_config config = {.cluster = cluster};
    if (!net->nodes.listen[index][0])
        choose_port(&net->nodes, index);
    if (index == BEHIND_PROXY) {
        proxy_command(net->proxy, "target %s", net->nodes.listen[index] + strlen("tcp://"));
        proxy_command(net->proxy, "heal"); /* the process is there: its port is open again */
        config.advertise = net->advertise;
    }
    link_nodes_start(&net->nodes, index, name, join, config);
}

static void end(void *context, unsigned index, bool goodbye)
{
    struct zmq_net *net = context;
    link_nodes_end(&net->nodes, index, goodbye);
    if (index == BEHIND_PROXY)
        proxy_command(net->proxy, "refuse");
}

static void deafen(void *context, unsigned index, bool deaf)
{
    struct zmq_net *net = context;
    assert_int_equal(index, BEHIND_PROXY);
    proxy_command(net->proxy, deaf ? "cut" : "heal");
}

/* ---- The port -------------------------------------------------------------------------------- */

struct starter {
    struct ph_node *node;
    struct ph_links *links;
    char listen[PH_ENDPOINT_MAX + 1];
    struct ph_error error;
    int rc;
};

static void create_node(struct starter *starter, const char *name)
{
    struct ph_node_config config = {.name = name, .workers = 1, .seed = 1};
    *starter = (struct starter){.rc = 1, .listen = "tcp://127.0.0.1:*"};
    assert_int_equal(ph_node_create(&config, &starter->node, NULL), 0);
}

static void *start_links(void *arg)
{
    struct starter *starter = arg;
    const struct ph_links_config config = {.listen = starter->listen};
    starter->rc = ph_links_start(starter->node, &config, &starter->links, &starter->error);
    return NULL;
}

static void end_starter(struct starter *starter)
{
    ph_links_stop(starter->links);
    ph_node_destroy(starter->node);
}

/* A socket that listens on loopback, or one that is to call it. */
static int make_socket(const char *endpoint)
{
    struct ph_endpoint parsed;
    assert_int_equal(ph_endpoint_parse("tcp://127.0.0.1:*", true, &parsed, NULL), 0);
    int on = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    if (endpoint)
        return fd;
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&parsed.address, parsed.length), 0);
    assert_int_equal(listen(fd, 16), 0);
    return fd;
}

static void call(int fd, const char *endpoint)
{
    struct ph_endpoint parsed;
    assert_int_equal(ph_endpoint_parse(endpoint, false, &parsed, NULL), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&parsed.address, parsed.length), 0);
}

/* How many bytes are said to a caller at first; 0: it is cut off. */
static ssize_t hear(int fd)
{
    char bytes[16];
    struct pollfd polled = {.fd = fd, .events = POLLIN};
    assert_int_equal(poll(&polled, 1, 20000), 1);
    ssize_t got = recv(fd, bytes, sizeof bytes, 0);
    return got < 0 ? 0 : got;
}

/* prochub-keeper has the port of a dead node as long as its processes live, and says nothing there:
 * who starts that node again waits for it. */
static void a_port_that_is_given_up_is_waited_for(void **state)
{
    struct starter starter;
    struct ph_endpoint taken = {.length = sizeof taken.address};
    pthread_t thread;
    (void)state;
    create_node(&starter, "n1");
    int keeper = make_socket(NULL);
    assert_int_equal(getsockname(keeper, (struct sockaddr *)&taken.address, &taken.length), 0);
    ph_endpoint_format(&taken, starter.listen);
    assert_int_equal(pthread_create(&thread, NULL, start_links, &starter), 0);
    int caller = accept(keeper, NULL, NULL); /* it has found the port taken, and listens */
    assert_true(caller >= 0);
    close(keeper);
    close(caller);
    pthread_join(thread, NULL);
    assert_int_equal(starter.rc, 0);
    assert_string_equal(ph_links_endpoint(starter.links), starter.listen);
    end_starter(&starter);
}

/* A live node greets its callers, so nobody waits for its port. */
static void the_port_of_a_live_node_is_refused_at_once(void **state)
{
    struct starter first, second;
    (void)state;
    create_node(&first, "n1");
    create_node(&second, "n2");
    start_links(&first);
    assert_int_equal(first.rc, 0);
    snprintf(second.listen, sizeof second.listen, "%s", ph_links_endpoint(first.links));
    start_links(&second);
    assert_int_equal(second.rc, -EADDRINUSE);
    assert_non_null(strstr(second.error.text, second.listen));
    assert_null(strstr(second.error.text, "does not answer")); /* it did */
    end_starter(&second);
    end_starter(&first);
}

struct callers {
    int fds[8];
    bool ended[8];
};

/* One may be taken in the place of the descriptor that is held to turn others away. */
static bool all_but_one_are_cut_off(void *arg)
{
    struct callers *callers = arg;
    size_t count = 0;
    char bytes[16];
    for (size_t i = 0; i < PH_COUNT_OF(callers->fds); i++) {
        ssize_t got = callers->ended[i] ? 0 : recv(callers->fds[i], bytes, 16, MSG_DONTWAIT);
        callers->ended[i] = got == 0 || (got < 0 && errno != EAGAIN);
        count += callers->ended[i];
    }
    return count >= PH_COUNT_OF(callers->fds) - 1;
}

static bool is_greeted(void *endpoint)
{
    int fd = make_socket(endpoint);
    call(fd, endpoint);
    ssize_t got = hear(fd);
    close(fd);
    return got > 0;
}

/* Without a descriptor left, callers are cut off instead of being tried again and again. */
static void callers_without_a_descriptor_are_turned_away(void **state)
{
    struct starter starter;
    struct callers callers = {0};
    struct rlimit before, tight;
    (void)state;
    create_node(&starter, "n1");
    start_links(&starter);
    assert_int_equal(starter.rc, 0);
    const char *endpoint = ph_links_endpoint(starter.links);
    for (size_t i = 0; i < PH_COUNT_OF(callers.fds); i++)
        callers.fds[i] = make_socket(endpoint);
    int next = ph_fds_spare();
    close(next);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    tight = before;
    tight.rlim_cur = (rlim_t)next;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &tight), 0);
    for (size_t i = 0; i < PH_COUNT_OF(callers.fds); i++)
        call(callers.fds[i], endpoint);
    bool cut_off = eventually(all_but_one_are_cut_off, &callers, 20000);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_true(cut_off);
    /* One that comes while the last ones are turned away may share their lot once. */
    assert_true(eventually(is_greeted, (void *)(uintptr_t)endpoint, 20000));
    for (size_t i = 0; i < PH_COUNT_OF(callers.fds); i++)
        close(callers.fds[i]);
    end_starter(&starter);
}

static bool has_called(void *arg)
{
    const struct starter *starter = arg;
    struct ph_mesh_stats stats;
    ph_links_stats(starter->links, 0, &stats);
    return stats.frames_out > 1;
}

static bool knows_other(void *arg)
{
    const struct starter *starter = arg;
    return ph_links_find_peer(starter->links, "n2") != 0;
}

/* One that could not be called for want of descriptors is called when there are some again. */
static void a_peer_is_called_when_there_are_descriptors_again(void **state)
{
    struct starter starter, other;
    struct rlimit before, tight;
    (void)state;
    create_node(&starter, "n1");
    create_node(&other, "n2");
    start_links(&starter);
    start_links(&other);
    int next = ph_fds_spare();
    close(next);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    tight = before;
    tight.rlim_cur = (rlim_t)next;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &tight), 0);
    assert_int_equal(ph_links_join(starter.links, ph_links_endpoint(other.links), NULL), 0);
    assert_true(eventually(has_called, &starter, 20000));
    assert_false(knows_other(&starter));
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_true(eventually(knows_other, &starter, 20000));
    end_starter(&other);
    end_starter(&starter);
}

/* While this is set, libzmq pauses for an hour between two attempts to connect. */
static atomic_bool long_pauses;
/* While this is set, it sends its first ping after a second, and hardly waits for the answer. */
static atomic_bool early_pings;
/* While this is set, a closed socket that would wait 100 ms for its frames waits an hour. */
static atomic_bool long_linger;

int real_setsockopt(void *, int, const void *, size_t) __asm__("__real_zmq_setsockopt");
int wrap_setsockopt(void *, int, const void *, size_t) __asm__("__wrap_zmq_setsockopt");

int wrap_setsockopt(void *socket, int option, const void *value, size_t size)
{
    static const int hour_ms = 3600 * 1000, ping_ms = 1000, pong_ms = 10;
    bool pause = option == ZMQ_RECONNECT_IVL || option == ZMQ_RECONNECT_IVL_MAX;
    if (pause && long_pauses)
        value = &hour_ms;
    if (option == ZMQ_HEARTBEAT_IVL && early_pings)
        value = &ping_ms;
    if (option == ZMQ_HEARTBEAT_TIMEOUT && early_pings)
        value = &pong_ms;
    if (option == ZMQ_LINGER && long_linger && *(const int *)value >= 100)
        value = &hour_ms;
    return real_setsockopt(socket, option, value, size);
}

static bool note_error(void *found, const char *endpoint, const char *text)
{
    (void)endpoint, (void)text;
    *(bool *)found = true;
    return false;
}

static bool has_error(void *arg)
{
    const struct starter *starter = arg;
    bool found = false;
    ph_links_each_error(starter->links, note_error, &found);
    return found;
}

/* It was called in vain while it was away. Its own call is answered without the rest of the pause.
 */
static void a_node_that_returns_is_answered_at_once(void **state)
{
    struct starter starter, other;
    (void)state;
    create_node(&starter, "n1");
    create_node(&other, "n2");
    start_links(&starter);
    start_links(&other);
    snprintf(other.listen, sizeof other.listen, "%s", ph_links_endpoint(other.links));
    ph_links_stop(other.links);
    long_pauses = true;
    assert_int_equal(ph_links_join(starter.links, other.listen, NULL), 0);
    assert_true(eventually(has_error, &starter, 20000));
    long_pauses = false;
    start_links(&other);
    assert_int_equal(other.rc, 0);
    assert_int_equal(ph_links_join(other.links, ph_links_endpoint(starter.links), NULL), 0);
    assert_true(eventually(knows_other, &starter, 20000));
    end_starter(&other);
    end_starter(&starter);
}

/* ---- How a connection ends ------------------------------------------------------------------- */

enum { CLOSED = 0, PATIENCE_MS = 20000 };

/* A socket that listens. It and its connections do not wait for ever. */
static int listen_at(char endpoint[PH_ENDPOINT_MAX + 1])
{
    const struct timeval patience = {.tv_sec = PATIENCE_MS / 1000};
    struct ph_endpoint own = {.length = sizeof own.address};
    int listener = make_socket(NULL);
    assert_int_equal(setsockopt(listener, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&own.address, &own.length), 0);
    ph_endpoint_format(&own, endpoint);
    return listener;
}

/* Accepts one connection, stops listening, and makes the handshake of ZMTP 3.1 as a ROUTER. */
static int greet_caller(int listener)
{
    static const char greeting[64] = "\xff\0\0\0\0\0\0\0\0\x7f\3\1NULL";
    static const char ready[] = "\4\x1c\5READY\x0bSocket-Type\0\0\0\6ROUTER";
    unsigned char theirs[256];
    int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    close(listener);
    assert_int_equal(send(fd, greeting, sizeof greeting, 0), sizeof greeting);
    assert_int_equal(recv(fd, theirs, sizeof greeting + 2, MSG_WAITALL), sizeof greeting + 2);
    size_t length = theirs[sizeof greeting + 1]; /* of its READY */
    assert_int_equal(recv(fd, theirs, length, MSG_WAITALL), length);
    assert_int_equal(send(fd, ready, sizeof ready - 1, 0), sizeof ready - 1);
    return fd;
}

/* Starts a node, and has it call the test. Returns that end of the connection. */
static int be_called(struct starter *starter)
{
    char endpoint[PH_ENDPOINT_MAX + 1];
    int listener = listen_at(endpoint);
    create_node(starter, "n1");
    start_links(starter);
    assert_int_equal(starter->rc, 0);
    assert_int_equal(ph_links_join(starter->links, endpoint, NULL), 0);
    return greet_caller(listener);
}

/* Reads the connection to its end, and closes it. Returns CLOSED, or an errno. */
static int await_end(int fd)
{
    char bytes[512];
    uint64_t until_ms = ph_now_ms() + PATIENCE_MS;
    ssize_t got;
    while ((got = recv(fd, bytes, sizeof bytes, 0)) > 0)
        assert_true(ph_now_ms() < until_ms);
    int end = got < 0 ? errno : CLOSED;
    close(fd);
    return end;
}

/* Peers take a close for the end of the node, but the answer may only be late. */
static void a_ping_without_an_answer_ends_in_a_reset(void **state)
{
    struct starter starter;
    (void)state;
    early_pings = true;
    int fd = be_called(&starter);
    early_pings = false;
    int end = await_end(fd);
    end_starter(&starter);
    assert_int_equal(end, ECONNRESET);
}

struct lone_channel {
    struct ph_channels channels;
    struct ph_curve curve;
    int peer;
};

static bool frame_arrives(void *arg)
{
    struct lone_channel *lone = arg;
    char byte;
    ph_channels_transmit(&lone->channels, 1, "frame", 5);
    return recv(lone->peer, &byte, 1, MSG_DONTWAIT) == 1;
}

static void connect_lone(struct lone_channel *lone)
{
    char endpoint[PH_ENDPOINT_MAX + 1];
    *lone = (struct lone_channel){.channels = {.context = zmq_ctx_new(),
                                               .curve = &lone->curve,
                                               .epoll_fd = epoll_create1(0)}};
    int listener = listen_at(endpoint);
    ph_channels_open(&lone->channels, 1, endpoint, "");
    lone->peer = greet_caller(listener);
    assert_true(eventually(frame_arrives, lone, PATIENCE_MS));
}

/* After ph_channels_fini. */
static void release_lone(struct lone_channel *lone)
{
    zmq_ctx_term(lone->channels.context);
    close(lone->channels.epoll_fd);
}

/* As at the end of a session, and even before the node has read the news of the connection. */
static void a_channel_that_is_dropped_ends_in_a_reset(void **state)
{
    struct lone_channel lone;
    (void)state;
    connect_lone(&lone);
    ph_channels_close(&lone.channels, 1);
    int end = await_end(lone.peer);
    ph_channels_fini(&lone.channels);
    release_lone(&lone);
    assert_int_equal(end, ECONNRESET);
}

/* A goodbye may wait behind more frames than the kernel takes, which is 4 MiB by default. */
static void frames_that_wait_at_the_end_are_still_sent(void **state)
{
    enum { FRAMES = 256, FRAME_BYTES = 64 * 1024 };
    static char bytes[FRAME_BYTES];
    struct lone_channel lone;
    size_t arrived = 0;
    (void)state;
    connect_lone(&lone);
    for (int i = 0; i < FRAMES; i++)
        ph_channels_transmit(&lone.channels, 1, bytes, sizeof bytes);
    long_linger = true;
    ph_channels_fini(&lone.channels);
    long_linger = false;
    for (ssize_t got; (got = recv(lone.peer, bytes, sizeof bytes, 0)) > 0;)
        arrived += (size_t)got;
    close(lone.peer);
    release_lone(&lone);
    assert_true(arrived > (size_t)FRAMES * FRAME_BYTES);
}

/* A reset would discard the last frames. */
static void a_node_that_ends_closes_its_connection(void **state)
{
    struct starter starter;
    char byte;
    (void)state;
    int fd = be_called(&starter);
    assert_int_equal(recv(fd, &byte, 1, 0), 1);
    end_starter(&starter);
    assert_int_equal(await_end(fd), CLOSED);
}

int main(void)
{
    static const struct link_net ops = {
        .create = create,
        .destroy = destroy,
        .start = start,
        .end = end,
        .deafen = deafen,
        .find = link_nodes_find,
        .send = link_nodes_send,
        .room = link_nodes_room,
        .reset = link_nodes_reset,
        .trouble = link_nodes_trouble,
        .until = link_nodes_until,
    };
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_port_that_is_given_up_is_waited_for),
        cmocka_unit_test(the_port_of_a_live_node_is_refused_at_once),
        cmocka_unit_test(callers_without_a_descriptor_are_turned_away),
        cmocka_unit_test(a_peer_is_called_when_there_are_descriptors_again),
        cmocka_unit_test(a_node_that_returns_is_answered_at_once),
        cmocka_unit_test(a_ping_without_an_answer_ends_in_a_reset),
        cmocka_unit_test(a_channel_that_is_dropped_ends_in_a_reset),
        cmocka_unit_test(frames_that_wait_at_the_end_are_still_sent),
        cmocka_unit_test(a_node_that_ends_closes_its_connection),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return link_contract_run(&ops) + failed;
}
