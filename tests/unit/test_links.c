#include "ipc/link/links.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/node/node.h"
#include "engine/spec/endpoint.h"
#include "ipc/link/discovery.h"
#include "tests/lib/eventually.h"
#include "tests/lib/link_loop.h"

/* ---- Endpoints ------------------------------------------------------------------------------ */

/* Endpoints are read or refused with a text that says what is wrong. */
static void endpoints_are_read_or_refused_with_a_reason(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool listen;
        const char *out; /* NULL: refused */
    } cases[] = {
        {"tcp://127.0.0.1:4711", false, "tcp://127.0.0.1:4711"},
        {"tcp://localhost:1", false, "tcp://127.0.0.1:1"},
        {"tcp://[::1]:65535", false, "tcp://[::1]:65535"},
        {"tcp://[0:0::1]:7", false, "tcp://[::1]:7"},
        {"tcp://127.0.0.1:*", true, "tcp://127.0.0.1:0"},
        {"tcp://127.0.0.1:*", false, NULL},
        {"tcp://127.0.0.1:0", false, NULL},
        {"tcp://127.0.0.1:65536", false, NULL},
        {"tcp://127.0.0.1:-1", false, NULL},
        {"tcp://127.0.0.1:1x", false, NULL},
        {"tcp://127.0.0.1", false, NULL},
        {"tcp://127.0.0.1:", false, NULL},
        {"tcp://:1", false, NULL},
        {"tcp://[::1", false, NULL},
        {"tcp://::1:5", false, NULL},
        {"tcp://example.org:1", false, NULL},
        {"udp://127.0.0.1:1", false, NULL},
        {"ipc:///tmp/x", false, NULL},
        {"tcp://", false, NULL},
        {"", false, NULL},
        {"tcp://11111111111111111111111111111111111111111111111111111111:1", false, NULL},
    };
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct ph_endpoint endpoint;
        struct ph_error error = {0};
        char text[PH_ENDPOINT_MAX + 1];
        int rc = ph_endpoint_parse(cases[i].text, cases[i].listen, &endpoint, &error);
        assert_int_equal(rc, cases[i].out ? 0 : PH_EUSAGE);
        if (!cases[i].out) {
            assert_true(error.text[0]);
            continue;
        }
        ph_endpoint_format(&endpoint, text);
        assert_string_equal(text, cases[i].out);
    }
}

/* The error for wrong brackets or a zone says what to write instead. */
static void slips_in_addresses_name_their_cure(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"tcp://::1:5", "write it in brackets"},
        {"tcp://[127.0.0.1]:5", "write it without brackets"},
        {"tcp://[fe80::1%d0]:5", "use an address that needs no %"},
    };
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct ph_endpoint endpoint;
        struct ph_error error = {0};
        assert_int_equal(ph_endpoint_parse(cases[i][0], false, &endpoint, &error), PH_EUSAGE);
        assert_non_null(strstr(error.text, cases[i][1]));
    }
}

/* What has a letter in its last part is the name of a host, which the links look up. */
static void names_of_hosts_are_told_from_addresses(void **state)
{
    (void)state;
    static const struct {
        const char *text, *host, *port; /* host NULL: it has none */
    } cases[] = {
        {"tcp://n1:7600", "n1", "7600"},      {"tcp://db-1.example.org:1", "db-1.example.org", "1"},
        {"tcp://10.0.0.1:7600", NULL, NULL},  {"tcp://10.0.0:7600", NULL, NULL},
        {"tcp://localhost:7600", NULL, NULL}, {"tcp://[::1]:7600", NULL, NULL},
        {"tcp://example.org", NULL, NULL},    {"tcp://example.org:0", NULL, NULL},
        {"tcp://example.org:x", NULL, NULL},  {"tcp://example.org:65536", NULL, NULL},
        {"tcp://:7600", NULL, NULL},          {"tcp:7600", NULL, NULL},
        {"tcp://exam ple.org:1", NULL, NULL}, {"udp://example.org:1", NULL, NULL},
    };
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        char host[PH_ENDPOINT_MAX + 1], port[PH_PORT_TEXT];
        assert_int_equal(ph_endpoint_split(cases[i].text, host, port), cases[i].host != NULL);
        if (!cases[i].host)
            continue;
        assert_string_equal(host, cases[i].host);
        assert_string_equal(port, cases[i].port);
    }
}

/* Only 127.0.0.0/8 and ::1 are this machine; anything else needs keys. */
static void links_without_keys_stay_on_this_machine(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool loopback;
    } cases[] = {
        {"tcp://127.0.0.1:1", true},
        {"tcp://127.9.8.7:1", true},
        {"tcp://[::1]:1", true},
        {"tcp://0.0.0.0:1", false},
        {"tcp://128.0.0.1:1", false},
        {"tcp://[::]:1", false},
        {"tcp://10.0.0.1:1", false},
        {"tcp://[fe80::1]:1", false},
        {"tcp://255.255.255.255:1", false},
        {"tcp://[::ffff:127.0.0.1]:1", false},
    };
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct ph_endpoint endpoint;
        struct ph_error error = {0};
        assert_int_equal(ph_endpoint_parse(cases[i].text, false, &endpoint, NULL), 0);
        int rc = ph_endpoint_check_reach(&endpoint, cases[i].text, &error);
        assert_int_equal(rc, cases[i].loopback ? 0 : PH_EREFUSED);
        assert_true(cases[i].loopback || strstr(error.text, "keys"));
    }
}

/* ---- Starting ------------------------------------------------------------------------------- */

static struct ph_node *new_node(const char *name)
{
    struct ph_node *node = NULL;
    struct ph_node_config config = {.name = name, .workers = 1, .seed = 1};
    assert_int_equal(ph_node_create(&config, &node, NULL), 0);
    return node;
}

static void refuse_start(struct ph_links_config config, int code, const char *part)
{
    struct ph_node *node = new_node("n0");
    struct ph_links *links = NULL;
    struct ph_error error = {0};
    assert_int_equal(ph_links_start(node, &config, &links, &error), code);
    assert_null(links);
    if (!strstr(error.text, part))
        fail_msg("'%s' is not in '%s'", part, error.text);
    assert_null(node->links.port);
    ph_node_destroy(node);
}

/* A configuration that cannot work is refused as a whole, with a text, and leaves nothing. */
static void bad_configurations_are_refused(void **state)
{
    (void)state;
    static const char *const far[] = {"loop://a", "tcp://127.0.0.1:1"};
    struct ph_loop_wire *wire = ph_loop_wire_create();
    struct ph_links_config loop = {
        .transport = ph_link_loop(), .transport_context = wire, .listen = "loop://*"};
    struct ph_links_config config = loop;
    config.listen = "tcp://127.0.0.1:*";
    refuse_start(config, PH_EUSAGE, "loop://NAME");
    config = loop;
    config.cluster = "a b";
    refuse_start(config, PH_EUSAGE, "'a b' is no name of a cluster");
    config = loop;
    config.joins = far;
    config.join_count = 2;
    refuse_start(config, PH_EUSAGE, "'tcp://127.0.0.1:1' is no endpoint");
    config = loop;
    config.advertise = "here";
    refuse_start(config, PH_EUSAGE, "'here' is no endpoint");
    config = loop;
    config.beacon = "somewhere";
    refuse_start(config, PH_EUSAGE, "has no port");
    config.beacon = "192.168.1.255:7";
    refuse_start(config, PH_EREFUSED, "keys");
    ph_loop_wire_destroy(wire);
}

/* An endpoint that is in use is refused; a repeated join is told from a new one. */
static void second_listener_is_refused_and_joins_are_counted(void **state)
{
    (void)state;
    struct ph_loop_wire *wire = ph_loop_wire_create();
    struct ph_links_config config = {
        .transport = ph_link_loop(), .transport_context = wire, .listen = "loop://here"};
    struct ph_node *node = new_node("n0");
    struct ph_links *links = NULL;
    struct ph_error error = {0};
    assert_int_equal(ph_links_start(node, &config, &links, &error), 0);
    assert_string_equal(ph_links_endpoint(links), "loop://here");
    assert_string_equal(node->listen, "loop://here");
    refuse_start(config, -EADDRINUSE, "another node listens at loop://here");
    for (int i = 0; i < PH_LINKS_JOINS_MAX; i++) {
        char endpoint[32];
        snprintf(endpoint, sizeof endpoint, "loop://%d", i);
        assert_int_equal(ph_links_join(links, endpoint, &error), 0);
    }
    assert_int_equal(ph_links_join(links, "loop://more", &error), 0);
    assert_int_equal(ph_links_join(links, "loop://7", &error), PH_LINKS_KNOWN);
    assert_int_equal(ph_links_find_peer(links, "n1"), 0);
    struct ph_mesh_stats stats = {.peers = 7};
    ph_links_stats(links, 4711, &stats);
    assert_int_equal(stats.peers, 0);
    ph_links_leave(links);
    ph_links_stop(links);
    ph_node_destroy(node);
    ph_loop_wire_destroy(wire);
}

/* ---- The service function ------------------------------------------------------------------- */

struct serving {
    atomic_bool called, withdrawn;
    bool withdrawn_early; /* while the function still ran */
};

static bool is_set(void *flag)
{
    return atomic_load((atomic_bool *)flag);
}

static void serve_slowly(void *arg, uint64_t peer, const void *bytes, size_t length)
{
    enum { CHANCE_MS = 200 };
    struct serving *serving = arg;
    (void)peer, (void)bytes, (void)length;
    atomic_store(&serving->called, true);
    serving->withdrawn_early = eventually(is_set, &serving->withdrawn, CHANCE_MS);
}

static bool has_peer(void *links)
{
    return ph_links_find_peer(links, "n0") != 0;
}

/* A node that ends frees the function's argument next, while other nodes may still be asking. */
static void withdrawal_waits_for_the_service_function(void **state)
{
    (void)state;
    struct ph_loop_wire *wire = ph_loop_wire_create();
    struct ph_node *nodes[] = {new_node("n0"), new_node("n1")};
    const struct ph_links_config config = {
        .transport = ph_link_loop(), .transport_context = wire, .listen = "loop://*"};
    struct serving serving = {0};
    struct ph_links *links[2];
    struct ph_text frame = PH_TEXT_INIT;
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(ph_links_start(nodes[i], &config, &links[i], NULL), 0);
    struct ph_links *server = links[0], *client = links[1];
    ph_links_on_service(server, serve_slowly, &serving);
    assert_int_equal(ph_links_join(client, ph_links_endpoint(server), NULL), 0);
    assert_true(eventually(has_peer, client, 60000));
    ph_text_put(&frame, "question");
    ph_links_service_send(client, ph_links_find_peer(client, "n0"), &frame);
    assert_true(eventually(is_set, &serving.called, 60000));
    ph_links_on_service(server, NULL, NULL);
    atomic_store(&serving.withdrawn, true);
    for (size_t i = 0; i < 2; i++) {
        ph_links_stop(links[i]);
        ph_node_destroy(nodes[i]);
    }
    ph_loop_wire_destroy(wire);
    assert_false(serving.withdrawn_early);
}

/* ---- The beacon ----------------------------------------------------------------------------- */

/* A datagram is read as it was written; a changed or cut one is malformed or says something else,
 * and never leads out of its bytes. */
static void beacons_are_read_within_bounds(void **state)
{
    (void)state;
    struct ph_prng prng;
    struct ph_discovery_beacon beacon;
    struct ph_text text = PH_TEXT_INIT;
    ph_prng_init(&prng, 1);
    ph_discovery_write(&text, "test", "n1", "tcp://127.0.0.1:4711");
    assert_int_equal(ph_discovery_read(text.data, text.length, &beacon), 0);
    assert_string_equal(beacon.cluster, "test");
    assert_string_equal(beacon.name, "n1");
    assert_string_equal(beacon.endpoint, "tcp://127.0.0.1:4711");
    for (size_t length = 0; length < text.length; length++)
        assert_int_equal(ph_discovery_read(text.data, length, &beacon), PH_EUSAGE);
    for (int i = 0; i < 20000; i++) {
        char changed[128];
        memcpy(changed, text.data, text.length);
        changed[ph_prng_below(&prng, text.length)] ^= (char)(1 + ph_prng_below(&prng, 255));
        if (ph_discovery_read(changed, text.length, &beacon) == 0)
            assert_true(strlen(beacon.name) <= 64 && strlen(beacon.endpoint) <= 128);
    }
    ph_text_fini(&text);
}

enum { FOUND = 3 };

struct found {
    struct ph_node *nodes[FOUND];
    struct ph_links *links[FOUND];
};

static bool all_found(void *arg)
{
    const struct found *found = arg;
    for (int i = 0; i < FOUND; i++) {
        struct ph_mesh_stats stats;
        ph_links_stats(found->links[i], 0, &stats);
        if (stats.peers != FOUND - 1)
            return false;
    }
    return true;
}

static bool junk_is_counted(void *arg)
{
    const struct found *found = arg;
    struct ph_discovery_stats stats;
    assert_true(ph_links_beacon_stats(found->links[0], &stats));
    return stats.malformed > 0;
}

static void send_junk(unsigned port)
{
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), on = 1;
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr.s_addr = inet_addr("127.255.255.255")};
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &on, sizeof on), 0);
    assert_int_equal(sendto(fd, "junk", 4, 0, (struct sockaddr *)&address, sizeof address), 4);
    close(fd);
}

/* A UDP port that is free. */
static unsigned free_port(void)
{
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    close(fd);
    return ntohs(address.sin_port);
}

static void find_each_other(const char *group, bool junk)
{
    unsigned port = free_port();
    struct found found;
    struct ph_loop_wire *wire = ph_loop_wire_create();
    char beacon[64];
    snprintf(beacon, sizeof beacon, "%s:%u", group, port);
    for (int i = 0; i < FOUND; i++) {
        char name[16];
        struct ph_error error = {0};
        struct ph_links_config config = {.transport = ph_link_loop(),
                                         .transport_context = wire,
                                         .listen = "loop://*",
                                         .beacon = beacon};
        snprintf(name, sizeof name, "n%d", i);
        found.nodes[i] = new_node(name);
        if (ph_links_start(found.nodes[i], &config, &found.links[i], &error))
            fail_msg("%s", error.text);
    }
    assert_true(eventually(all_found, &found, 60000));
    if (junk) {
        send_junk(port);
        assert_true(eventually(junk_is_counted, &found, 60000));
    }
    for (int i = 0; i < FOUND; i++) {
        ph_links_leave(found.links[i]);
        ph_links_stop(found.links[i]);
        ph_node_destroy(found.nodes[i]);
    }
    ph_loop_wire_destroy(wire);
}

/* Nodes with the same beacon find each other without a seed; what is no beacon is counted. */
static void nodes_find_each_other_by_their_beacons(void **state)
{
    (void)state;
    find_each_other("239.255.71.17", false);
    find_each_other("127.255.255.255", true);
}

struct told {
    unsigned count;
    char endpoint[PH_ENDPOINT_MAX + 1];
};

/* All that is told has to be about one endpoint. */
static void note_told(void *context, const char *endpoint, const char *text, bool usual)
{
    struct told *told = context;
    assert_non_null(strstr(text, "the name of this one"));
    assert_false(usual);
    if (told->count++)
        assert_string_equal(endpoint, told->endpoint);
    snprintf(told->endpoint, sizeof told->endpoint, "%s", endpoint);
}

/* Virtual time may not go on until the first node has heard all that was sent. */
static void await_beacons(struct ph_discovery *const *nodes, size_t count, uint64_t now_ms)
{
    struct ph_discovery_stats stats = {0};
    uint64_t sent = 0;
    for (size_t i = count; i-- > 0;) {
        ph_discovery_get_stats(nodes[i], &stats);
        sent += stats.sent;
    }
    while (stats.heard < sent) {
        struct pollfd polled = {.fd = ph_discovery_fd(nodes[0]), .events = POLLIN};
        assert_int_equal(poll(&polled, 1, 60000), 1);
        ph_discovery_turn(nodes[0], NULL, now_ms);
        ph_discovery_get_stats(nodes[0], &stats);
    }
}

/* Of several nodes with its name a node tells one, and none whose beacons end soon, as those of a
 * former run do. */
static void lasting_beacons_with_the_own_name_are_told(void **state)
{
    (void)state;
    static const char *const endpoints[] = {"loop://own", "loop://former", "loop://a", "loop://b"};
    static const uint64_t from_ms[] = {0, 0, 40000, 42000},
                          until_ms[] = {60000, 2000, 60000, 60000};
    struct ph_discovery *nodes[PH_COUNT_OF(endpoints)];
    struct told told[PH_COUNT_OF(endpoints)] = {0};
    char address[64];
    snprintf(address, sizeof address, "239.255.71.17:%u", free_port());
    for (size_t i = 0; i < PH_COUNT_OF(nodes); i++) {
        const struct ph_discovery_setup setup = {.address = address,
                                                 .cluster = "",
                                                 .name = "n1",
                                                 .endpoint = endpoints[i],
                                                 .link_error = note_told,
                                                 .context = &told[i]};
        assert_int_equal(ph_discovery_create(&setup, &nodes[i], NULL), 0);
    }
    for (uint64_t now_ms = 0; now_ms < until_ms[0]; now_ms += 100) {
        for (size_t i = 0; i < PH_COUNT_OF(nodes); i++)
            if (from_ms[i] <= now_ms && now_ms < until_ms[i])
                ph_discovery_turn(nodes[i], NULL, now_ms);
        await_beacons(nodes, PH_COUNT_OF(nodes), now_ms);
    }
    assert_string_equal(told[0].endpoint, "loop://a");
    for (size_t i = 0; i < PH_COUNT_OF(nodes); i++)
        ph_discovery_destroy(nodes[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(endpoints_are_read_or_refused_with_a_reason),
        cmocka_unit_test(slips_in_addresses_name_their_cure),
        cmocka_unit_test(names_of_hosts_are_told_from_addresses),
        cmocka_unit_test(links_without_keys_stay_on_this_machine),
        cmocka_unit_test(bad_configurations_are_refused),
        cmocka_unit_test(second_listener_is_refused_and_joins_are_counted),
        cmocka_unit_test(withdrawal_waits_for_the_service_function),
        cmocka_unit_test(beacons_are_read_within_bounds),
        cmocka_unit_test(nodes_find_each_other_by_their_beacons),
        cmocka_unit_test(lasting_beacons_with_the_own_name_are_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
