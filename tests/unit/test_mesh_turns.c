/* Several hubs share the stream from n1 to n0, on a line that is slower than they are. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "ipc/link/mesh_inside.h"
#include "tests/lib/simwire.h"

enum { KIB = 1024, MIB = 1024 * KIB, BYTES_PER_MS = 10 * KIB };
enum hub { NODE, A, B, C, HUBS };
static const char *const names[HUBS] = {"", "a", "bb", "c"};

struct head {
    uint32_t hub, attached_bytes;
    uint32_t before[HUBS]; /* messages that each hub had sent */
};

struct pair {
    struct sim_net *net;
    uint64_t peer;
    uint32_t sent[HUBS], got[HUBS];
    uint32_t overtaken; /* messages that came after a later one */
};

static void take(void *arg, struct sim_node *node, uint64_t peer, const char *hub,
                 size_t hub_length, const void *bytes, size_t length)
{
    struct pair *pair = arg;
    struct head head;
    (void)peer;
    assert_true(length >= sizeof head);
    memcpy(&head, bytes, sizeof head);
    assert_int_equal(hub_length, strlen(names[head.hub]));
    assert_memory_equal(hub, names[head.hub], hub_length);
    assert_int_equal(node->attachment.length, head.attached_bytes);
    assert_int_equal(pair->got[head.hub], head.before[head.hub]);
    for (unsigned other = 0; other < HUBS; other++) {
        assert_true(head.hub != NODE || pair->got[other] >= head.before[other]);
        pair->overtaken += pair->got[other] > head.before[other];
    }
    pair->got[head.hub]++;
}

static void begin(struct pair *pair, struct ph_mesh_setup limits)
{
    struct sim_net *net = sim_create(5);
    *pair = (struct pair){.net = net};
    net->setup = limits;
    net->frame = take;
    net->arg = pair;
    sim_start(net, 0, NULL, NULL);
    sim_start(net, 1, NULL, NULL);
    sim_join(net, 1, 0);
    sim_run(net, 100);
    net->bytes_per_ms = BYTES_PER_MS;
    pair->peer = sim_peer(net, 1, "n0");
}

static struct ph_text next_message(struct pair *pair, enum hub hub, size_t length,
                                   uint32_t attached_bytes)
{
    struct head head = {.hub = hub, .attached_bytes = attached_bytes};
    struct ph_text frame = PH_TEXT_INIT;
    memcpy(head.before, pair->sent, sizeof head.before);
    pair->sent[hub]++;
    ph_text_append(&frame, &head, sizeof head);
    memset(ph_text_extend(&frame, length), 0, length);
    return frame;
}

static void send_some(struct pair *pair, enum hub hub, enum ph_link_class class, unsigned count,
                      size_t length)
{
    while (count--) {
        struct ph_text frame = next_message(pair, hub, length, 0);
        ph_mesh_send(pair->net->nodes[1].mesh, pair->peer, names[hub], class, &frame,
                     pair->net->now_ms);
    }
}

static void send_attached(struct pair *pair, enum hub hub, uint32_t attached_bytes)
{
    struct ph_lendable lendable = {0};
    memset(ph_text_extend(&lendable.text, attached_bytes), 0, attached_bytes);
    struct ph_text frame = next_message(pair, hub, 1, attached_bytes);
    ph_mesh_send_attached(pair->net->nodes[1].mesh, pair->peer, names[hub], &frame,
                          ph_lend(&lendable), pair->net->now_ms);
    ph_lendable_discard(&lendable);
}

static bool has_all(void *arg)
{
    const struct pair *pair = arg;
    return memcmp(pair->got, pair->sent, sizeof pair->got) == 0;
}

static uint64_t room(const struct pair *pair)
{
    return ph_mesh_room(pair->net->nodes[1].mesh, pair->peer);
}

/* Its goodbye would come after dead-after, and the session would end for all hubs. A question of
 * the node that waits for the backlog does not hold it up either. */
static void quiet_hub_passes_the_backlog_of_another(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){0});
    send_some(&pair, A, PH_LINK_MAIL, 500, 100 * (size_t)KIB);
    sim_run(pair.net, 1000);
    send_some(&pair, NODE, PH_LINK_STREAM, 1, 10);
    send_some(&pair, B, PH_LINK_STREAM, 3, 10);
    sim_run(pair.net, 500);
    assert_int_equal(pair.got[B], 3);
    assert_in_range(pair.got[A], 1, 200);
    assert_true(sim_until(pair.net, 10000, has_all, &pair));
    sim_destroy(pair.net);
}

/* The size of their messages does not matter. */
static void busy_hubs_share_the_line(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){0});
    send_some(&pair, A, PH_LINK_MAIL, 30, 640 * (size_t)KIB);
    send_some(&pair, B, PH_LINK_STREAM, 300 * 16, 4 * (size_t)KIB);
    sim_run(pair.net, 2000);
    assert_in_range(pair.got[A], 10, 20);
    assert_in_range(pair.got[B] / 160, pair.got[A] - 1, pair.got[A] + 1);
    sim_destroy(pair.net);
}

/* The messages of the node itself do not renew the turn of a hub. */
static void turn_ends_amid_messages_of_the_node(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){0});
    for (unsigned i = 0; i < 500; i++) {
        send_some(&pair, A, PH_LINK_MAIL, 1, 30 * (size_t)KIB);
        send_some(&pair, NODE, PH_LINK_STREAM, 1, 10);
    }
    send_some(&pair, B, PH_LINK_STREAM, 1, 10);
    sim_run(pair.net, 200);
    assert_int_equal(pair.got[B], 1);
    sim_destroy(pair.net);
}

/* Returns how many messages were overtaken. `take` checks each one. */
static uint32_t send_at_random(unsigned hubs, uint64_t seed)
{
    struct pair pair;
    struct ph_prng prng;
    ph_prng_init(&prng, seed);
    begin(&pair, (struct ph_mesh_setup){0});
    pair.net->loss = 10;
    for (unsigned i = 0; i < 300; i++) {
        enum hub hub = (enum hub)ph_prng_below(&prng, hubs);
        uint32_t length = 1 + (uint32_t)ph_prng_below(&prng, i % 3 ? KIB : 200 * KIB);
        if (hub != NODE && i % 4 == 0)
            send_attached(&pair, hub, length);
        else
            send_some(&pair, hub, i % 2 ? PH_LINK_MAIL : PH_LINK_STREAM, 1, length);
        sim_run(pair.net, ph_prng_below(&prng, 3));
    }
    assert_true(sim_until(pair.net, 60000, has_all, &pair));
    sim_destroy(pair.net);
    return pair.overtaken;
}

/* Each hub keeps its order and its attachments, and a message of the node passes none. */
static void turns_keep_each_order(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++)
        assert_true(send_at_random(HUBS, seed) > 0);
}

/* With one hub nothing needs to pass. */
static void single_hub_and_its_node_keep_one_order(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++)
        assert_int_equal(send_at_random(2, seed), 0);
}

/* Then rows and moves go on, but they cannot fill the queue themselves. */
static void lasting_flood_leaves_room(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){.window_bytes = MIB});
    send_some(&pair, A, PH_LINK_MAIL, 500, 100 * (size_t)KIB);
    sim_run(pair.net, PH_MESH_BACKLOG_MS - 100);
    assert_int_equal(room(&pair), 0);
    sim_run(pair.net, 200);
    assert_int_equal(room(&pair), PH_ROOM_FLOODED);
    send_some(&pair, A, PH_LINK_STREAM, 4, MIB);
    assert_int_equal(room(&pair), 0);
    assert_true(sim_until(pair.net, 10000, has_all, &pair));
    send_some(&pair, A, PH_LINK_MAIL, 50, 100 * (size_t)KIB);
    sim_run(pair.net, 10);
    assert_int_equal(room(&pair), 0);
    sim_destroy(pair.net);
}

/* More would end the session. */
static void flood_near_the_limit_leaves_no_room(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){.window_bytes = MIB, .queue_bytes_max = 16 * (size_t)MIB});
    pair.net->bytes_per_ms = 100;
    send_some(&pair, A, PH_LINK_MAIL, 14, MIB);
    sim_run(pair.net, PH_MESH_BACKLOG_MS + 100);
    assert_true(room(&pair) >= PH_ROOM_BEHIND);
    send_some(&pair, A, PH_LINK_MAIL, 3, MIB / 2);
    assert_true(room(&pair) < PH_ROOM_URGENT);
    sim_destroy(pair.net);
}

/* The receiver is told once that the small messages of a packet are complete. */
static void small_messages_share_a_packet(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){0});
    send_some(&pair, A, PH_LINK_STREAM, 3, 10);
    send_some(&pair, B, PH_LINK_STREAM, 2, 10);
    assert_true(sim_until(pair.net, 100, has_all, &pair));
    assert_int_equal(pair.net->nodes[0].packets, 1);
    sim_destroy(pair.net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quiet_hub_passes_the_backlog_of_another),
        cmocka_unit_test(busy_hubs_share_the_line),
        cmocka_unit_test(turn_ends_amid_messages_of_the_node),
        cmocka_unit_test(turns_keep_each_order),
        cmocka_unit_test(single_hub_and_its_node_keep_one_order),
        cmocka_unit_test(lasting_flood_leaves_room),
        cmocka_unit_test(flood_near_the_limit_leaves_no_room),
        cmocka_unit_test(small_messages_share_a_packet),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
