/*
 * Anything at all as the way in which nodes come to know each other: hellos and refusals with
 * names, endpoints, tokens and sessions that fit or do not, in any order, while time passes and
 * channels come and go.
 *
 * An input is a list of steps of STEP bytes. The first byte chooses what happens, the others the
 * fields. Whatever is said, a session opens only for a frame that returns a token of this node.
 */
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "ipc/link/mesh.h"
#include "ipc/link/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { STEP = 9, TOKENS = 64, CHANNELS_MAX = 1 << 20, TURNS_MAX = 8 };

static const char *const names[] = {"here", "a", "b", "c"};
static const char *const endpoints[] = {"tcp://127.0.0.1:1", "tcp://127.0.0.1:2",
                                        "tcp://127.0.0.1:3", "tcp://b.test:4"};
static const char *const clusters[] = {"", "x"};

struct end {
    struct ph_mesh *mesh;
    uint64_t now_ms;
    uint64_t tokens[TOKENS]; /* the last ones that were sent */
    unsigned token_count;
    uint64_t echo; /* of the frame that arrives; 0: none */
    uint32_t channel;
};

static void on_open(void *context, uint32_t channel, const char *endpoint, const char *name)
{
    struct end *end = context;
    ph_assert(channel > end->channel && channel < CHANNELS_MAX);
    ph_assert(strlen(endpoint) <= PH_ENDPOINT_MAX && strlen(name) <= PH_NAME_MAX);
    end->channel = channel;
}

static void on_close(void *context, uint32_t channel)
{
    ph_assert(channel <= ((struct end *)context)->channel);
}

static void on_transmit(void *context, uint32_t channel, const void *bytes, size_t length)
{
    struct end *end = context;
    struct ph_wire_header header;
    struct ph_wire_hello hello;
    (void)channel;
    ph_assert(ph_wire_read(bytes, length, &header) == PH_WIRE_GOOD);
    if (header.class != PH_WIRE_HELLO)
        return;
    ph_assert(
        ph_wire_read_hello((const char *)bytes + PH_WIRE_HEADER, header.body_length, &hello) == 0);
    end->tokens[end->token_count++ % TOKENS] = hello.token;
}

static void on_up(void *context, const struct ph_peer *peer)
{
    const struct end *end = context;
    bool proven = false;
    for (unsigned i = 0; i < TOKENS; i++)
        proven |= end->echo && end->tokens[i] == end->echo;
    ph_assert(proven && peer->number && strcmp(peer->name, "here") != 0);
}

static void on_down(void *context, uint64_t peer, enum ph_peer_end why)
{
    (void)context;
    (void)why;
    ph_assert(peer);
}

static void on_frame(void *context, uint64_t peer, const char *hub, size_t hub_length,
                     struct ph_text *bytes, struct ph_text *attachment)
{
    (void)attachment;
    (void)context;
    (void)peer;
    (void)hub;
    (void)hub_length;
    (void)bytes;
    ph_assert(false); /* nobody has sent one */
}

static void on_clash(void *context, const char *name, const char *endpoint, bool refused)
{
    (void)context;
    (void)refused;
    ph_assert(strlen(name) <= PH_NAME_MAX && strlen(endpoint) <= PH_ENDPOINT_MAX);
}

static const struct ph_mesh_port port = {
    .open = on_open,
    .close = on_close,
    .transmit = on_transmit,
    .peer_up = on_up,
    .peer_down = on_down,
    .frame = on_frame,
    .name_conflict = on_clash,
};

static const char *pick(const char *const *list, size_t count, uint8_t byte)
{
    return list[byte % count];
}

static void set_text(char *to, size_t size, const char *text)
{
    snprintf(to, size, "%s", text);
}

/* One of the tokens that were sent, or a wrong one, or none. */
static uint64_t echo_of(const struct end *end, uint8_t byte)
{
    return byte & 0x80 ? byte : end->tokens[byte % TOKENS];
}

static void say(struct end *end, const uint8_t *step, struct ph_text *frame,
                struct ph_wire_header h)
{
    ph_wire_seal(frame->data, frame->length, h);
    const char *sender = step[8] & 1 ? NULL : pick(names, PH_COUNT_OF(names), step[1]);
    if (step[8] & 2)
        ph_mesh_receive_from(end->mesh, sender, frame->data, frame->length, end->now_ms);
    else
        ph_mesh_receive(end->mesh, frame->data, frame->length, end->now_ms);
    end->echo = 0;
    ph_text_fini(frame);
}

static void say_hello(struct end *end, const uint8_t *step)
{
    struct ph_text frame = PH_TEXT_INIT;
    struct ph_wire_hello hello = {
        .protocol_min = step[7] & 3,
        .protocol_max = step[7] >> 2 & 3,
        .incarnation = step[4],
        .token = 100 + step[5],
        .echo = echo_of(end, step[6]),
        .asks = step[7] & 16,
        .up = step[7] & 32,
    };
    set_text(hello.name, sizeof hello.name, pick(names, PH_COUNT_OF(names), step[1]));
    set_text(hello.endpoint, sizeof hello.endpoint,
             pick(endpoints, PH_COUNT_OF(endpoints), step[2]));
    set_text(hello.cluster, sizeof hello.cluster,
             pick(clusters, PH_COUNT_OF(clusters), step[7] >> 6));
    end->echo = hello.echo;
    ph_wire_begin(&frame);
    ph_wire_put_hello(&frame, &hello);
    say(end, step, &frame,
        (struct ph_wire_header){
            .class = PH_WIRE_HELLO, .source = 1 + step[3] % 5, .session = step[4]});
}

static void say_refusal(struct end *end, const uint8_t *step)
{
    struct ph_text frame = PH_TEXT_INIT;
    struct ph_wire_refuse refuse = {.echo = echo_of(end, step[6]), .name_conflict = step[7] & 1};
    set_text(refuse.endpoint, sizeof refuse.endpoint,
             pick(endpoints, PH_COUNT_OF(endpoints), step[2]));
    ph_wire_begin(&frame);
    ph_wire_put_refuse(&frame, &refuse);
    say(end, step, &frame,
        (struct ph_wire_header){
            .class = PH_WIRE_REFUSE, .source = 1 + step[3] % 5, .destination = step[4] & 1});
}

static void take_step(struct end *end, const uint8_t *step)
{
    const char *endpoint = pick(endpoints, PH_COUNT_OF(endpoints), step[2]);
    uint32_t channel = 1 + step[3] % (end->channel + 1);
    int rc = 0;
    switch (step[0] % 10) {
    case 0:
        rc = ph_mesh_join(end->mesh, endpoint, end->now_ms);
        break;
    case 1:
        ph_mesh_meet(end->mesh, pick(names, PH_COUNT_OF(names), step[1]), endpoint, 30000,
                     end->now_ms);
        break;
    case 2:
        ph_mesh_connected(end->mesh, channel, end->now_ms);
        break;
    case 3:
        ph_mesh_refused(end->mesh, channel, end->now_ms);
        break;
    case 4:
        say_refusal(end, step);
        break;
    case 5:
        end->now_ms += step[3] * 50U;
        break;
    default:
        say_hello(end, step);
        break;
    }
    ph_assert(rc == 0 || rc == PH_ELIMIT);
    /* What is due may make something else due, but not for ever. */
    for (int turn = 0; turn == 0 || ph_mesh_next_deadline(end->mesh) <= end->now_ms; turn++) {
        ph_assert(turn < TURNS_MAX);
        ph_mesh_tick(end->mesh, end->now_ms);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct end end = {.now_ms = 1000};
    const struct ph_mesh_setup setup = {
        .name = names[0],
        .endpoint = endpoints[0],
        .nonce = 1,
        .seed = 4711,
        .now_ms = end.now_ms,
        .port = &port,
        .context = &end,
    };
    ph_assert(ph_mesh_create(&setup, &end.mesh, NULL) == 0);
    for (; size >= STEP; data += STEP, size -= STEP)
        take_step(&end, data);
    ph_mesh_destroy(end.mesh);
    return 0;
}
