#include "tests/lib/numbered.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"

/* Whole periods are copied and compared, because a sanitizer makes each single byte slow. */
enum { PERIOD = 256 };

static void make_period(uint32_t number, unsigned char *period, size_t length)
{
    for (size_t i = 0; i < length && i < PERIOD; i++)
        period[i] = (unsigned char)(number * 31 + (unsigned)i);
}

void numbered_fill(void *bytes, size_t length, uint32_t number)
{
    make_period(number, bytes, length);
    for (size_t done = PERIOD; done < length; done *= 2)
        memcpy((char *)bytes + done, bytes, done < length - done ? done : length - done);
}

bool numbered_is_whole(const void *bytes, size_t length, uint32_t number)
{
    unsigned char period[PERIOD];
    make_period(number, period, length);
    if (length <= PERIOD)
        return memcmp(bytes, period, length) == 0;
    return memcmp(bytes, period, PERIOD) == 0 &&
           memcmp(bytes, (const char *)bytes + PERIOD, length - PERIOD) == 0;
}

void numbered_check(const void *message, size_t length)
{
    struct numbered_head head;
    assert_true(length >= sizeof head);
    memcpy(&head, message, sizeof head);
    if (!numbered_is_whole((const char *)message + sizeof head, length - sizeof head, head.number))
        fail_msg("message %u is damaged", head.number);
}

void numbered_take(void *arg, struct sim_node *node, uint64_t peer, const char *hub,
                   size_t hub_length, const void *bytes, size_t length)
{
    struct numbered_inbox *inbox = &((struct numbered_inbox *)arg)[node->index];
    struct numbered_head head;
    (void)peer;
    numbered_check(bytes, length);
    memcpy(&head, bytes, sizeof head);
    if (hub_length == 4 && memcmp(hub, "beat", 4) == 0) {
        uint64_t late = node->net->now_ms - head.sent_ms;
        inbox->worst_heartbeat_ms =
            late > inbox->worst_heartbeat_ms ? late : inbox->worst_heartbeat_ms;
        inbox->heartbeats++;
        return;
    }
    assert_int_equal(hub_length, 6);
    assert_memory_equal(hub, "stream", 6);
    assert_int_equal(head.number, inbox->expected[head.from]);
    inbox->expected[head.from]++;
    inbox->streams++;
    inbox->bytes += length;
}

void numbered_send(struct sim_net *net, unsigned from, unsigned to, uint32_t number, size_t length)
{
    char name[8];
    struct numbered_head head = {.number = number, .from = from, .sent_ms = net->now_ms};
    unsigned char *bytes = ph_alloc(length + sizeof head);
    memcpy(bytes, &head, sizeof head);
    numbered_fill(bytes + sizeof head, length, number);
    snprintf(name, sizeof name, "n%u", to);
    sim_send(net, from, sim_peer(net, from, name), "stream", PH_LINK_STREAM, bytes,
             length + sizeof head);
    ph_free(bytes);
}

void numbered_heartbeat(struct sim_net *net, unsigned from, uint64_t peer)
{
    struct numbered_head head = {.from = from, .sent_ms = net->now_ms};
    sim_send(net, from, peer, "beat", PH_LINK_HEARTBEAT, &head, sizeof head);
}

struct sim_net *numbered_cluster(unsigned count, uint64_t seed, struct numbered_inbox *inboxes)
{
    struct sim_net *net = sim_create(seed);
    memset(inboxes, 0, SIM_NODES_MAX * sizeof *inboxes);
    net->frame = numbered_take;
    net->arg = inboxes;
    for (unsigned i = 0; i < count; i++)
        sim_start(net, i, NULL, "test");
    for (unsigned i = 1; i < count; i++)
        sim_join(net, i, 0);
    sim_run(net, 100);
    for (unsigned i = 0; i < count; i++)
        assert_int_equal(sim_live(net, i), count - 1);
    return net;
}
