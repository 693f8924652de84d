#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"

enum { LATENCY_MS = 1, HEARTBEAT_MS = 500, DEAD_AFTER_MS = 3000, LEASE_MS = 2500 };
enum { HEADROOM_MS = 100 };

/* ---- Events that steps post ---------------------------------------------------------------- */

void fc_post_event(struct ph_hub *hub, struct ph_event *event)
{
    struct fc_node *node = ph_container_of(hub, struct fc_node, fake.hub);
    struct fc_post *last = ph_alloc(sizeof *last);
    last->event = event;
    *node->posts_last = last;
    node->posts_last = &last->next;
}

static struct ph_event *take_post(struct fc_node *node)
{
    struct fc_post *first = node->posts;
    if (!first)
        return NULL;
    struct ph_event *event = first->event;
    node->posts = first->next;
    if (!node->posts)
        node->posts_last = &node->posts;
    ph_free(first);
    return event;
}

/* ---- Bulk work ----------------------------------------------------------------------------- */

static void await_grace(void *context)
{
    struct fc_node *node = context;
    node->awaits_grace = node->has_reader;
    if (!node->awaits_grace)
        fc_post_event(&node->fake.hub, ph_event_create(PH_EVENT_WORK_DONE));
}

void fc_end_reading(struct fake_cluster *cluster, unsigned index)
{
    struct fc_node *node = cluster->nodes[index];
    node->has_reader = false;
    if (node->awaits_grace)
        await_grace(node);
}

/* A machine with one processor, all of whose figures are the node's `load`. */
static void measure(void *context)
{
    struct fc_node *node = context;
    struct ph_event *event = ph_event_create(PH_EVENT_LOAD);
    node->machine.all_ticks += 100;
    node->machine.busy_ticks += node->load;
    node->machine.processors = 1;
    node->machine.runnable = node->load / 25;
    node->machine.memory_kib = 100;
    node->machine.available_kib = 100 - node->load;
    event->load = node->machine;
    fc_post_event(&node->fake.hub, event);
}

static const struct ph_work_port work_port = {.await_grace = await_grace, .measure = measure};

/* ---- The journal --------------------------------------------------------------------------- */

static void port_journal(void *context, enum ph_journal_verb verb, struct ph_journal_mark mark,
                         struct ph_text *record)
{
    struct fc_node *node = context;
    fakedisk_call(&node->cluster->disks[node->index], verb, mark, record);
}

static const struct ph_journal_port journal_port = {.call = port_journal};

static void read_journal(struct fc_node *node)
{
    struct ph_event *event;
    for (size_t i = 0; (event = fakedisk_read(&node->cluster->disks[node->index], i)); i++)
        fc_post_event(&node->fake.hub, event);
}

static bool sync_disk(struct fake_cluster *cluster, unsigned index)
{
    bool stalls = cluster->stalled >> index & 1;
    struct ph_event *event = stalls ? NULL : fakedisk_sync(&cluster->disks[index]);
    if (event)
        fc_post_event(&cluster->nodes[index]->fake.hub, event);
    return event != NULL;
}

/* ---- Pipes --------------------------------------------------------------------------------- */

static void drop_frame(struct fc_frame *frame)
{
    ph_text_fini(&frame->text);
    ph_text_fini(&frame->attachment);
    ph_free(frame);
}

static void empty_pipe(struct fc_pipe *pipe)
{
    while (pipe->first) {
        struct fc_frame *frame = pipe->first;
        pipe->first = frame->next;
        drop_frame(frame);
    }
    pipe->last = &pipe->first;
}

static struct fc_frame *take_frame(struct fc_pipe *pipe)
{
    struct fc_frame *frame = pipe->first;
    pipe->first = frame->next;
    if (!pipe->first)
        pipe->last = &pipe->first;
    return frame;
}

static struct fc_pipe *pipe_to(struct fc_node *node, uint64_t peer)
{
    for (unsigned to = 0; to < FC_NODES; to++)
        if (node->cluster->pipes[node->index][to].peer == peer)
            return &node->cluster->pipes[node->index][to];
    return NULL;
}

static uint64_t bytes_of(const struct fc_frame *frame)
{
    return frame->class == PH_LINK_HEARTBEAT ? 0 : frame->text.length + frame->attachment.length;
}

/* The frame is carried when those before it have arrived. */
static void wait_in_line(const struct fc_pipe *pipe, struct fc_frame *frame)
{
    for (const struct fc_frame *at = pipe->first; at; at = at->next)
        frame->due_ms = at->due_ms > frame->due_ms ? at->due_ms : frame->due_ms;
    frame->due_ms += bytes_of(frame) / pipe->rate;
}

static void put_frame(struct fake_cluster *cluster, struct fc_pipe *pipe, enum ph_link_class class,
                      struct ph_text *text, const struct ph_loan *attachment)
{
    struct fc_frame *frame = ph_alloc(sizeof *frame), **before = pipe->last;
    bool overtakes = class == PH_LINK_HEARTBEAT && (pipe->stream_ms || pipe->rate);
    frame->session = pipe->session;
    frame->due_ms =
        cluster->now_ms + LATENCY_MS + pipe->late_ms + (overtakes ? 0 : pipe->stream_ms);
    frame->class = class;
    frame->text = *text;
    *text = (struct ph_text)PH_TEXT_INIT;
    if (attachment)
        ph_text_append(&frame->attachment, attachment->text.data, attachment->text.length);
    if (pipe->rate && !overtakes)
        wait_in_line(pipe, frame);
    if (overtakes)
        for (before = &pipe->first; *before && (*before)->due_ms <= frame->due_ms;)
            before = &(*before)->next;
    frame->next = *before;
    *before = frame;
    if (!frame->next)
        pipe->last = &frame->next;
}

static void send_frame(struct fc_node *node, uint64_t peer, enum ph_link_class class,
                       struct ph_text *text, const struct ph_loan *attachment)
{
    struct fake_cluster *cluster = node->cluster;
    struct fc_pipe *pipe = pipe_to(node, peer);
    unsigned char type = (unsigned char)text->data[0];
    assert_in_range(type, 0, PH_FRAMES - 1);
    ph_assert(text->length <= PH_FRAME_BYTES_MAX);
    cluster->sent[type]++;
    cluster->sent_bytes[type] += text->length;
    bool lost = !pipe || (pipe->cut && class == PH_LINK_HEARTBEAT);
    if (!lost && cluster->drop[type]) {
        cluster->drop[type]--;
        lost = true;
        ph_text_clear(&cluster->lost);
        ph_text_append(&cluster->lost, text->data, text->length);
    }
    if (!lost)
        put_frame(cluster, pipe, class, text, attachment);
    ph_text_fini(text);
}

static void port_send(void *context, uint64_t peer, enum ph_link_class class, struct ph_text *text)
{
    send_frame(context, peer, class, text, NULL);
}

static void port_send_attached(void *context, uint64_t peer, struct ph_text *text,
                               struct ph_loan *attachment)
{
    struct fc_node *node = context;
    node->cluster->attached_bytes += attachment->text.length;
    send_frame(node, peer, PH_LINK_STREAM, text, attachment);
    ph_loan_return(attachment);
}

static uint64_t port_room(void *context, uint64_t peer)
{
    const struct fc_pipe *pipe = pipe_to(context, peer);
    struct fake_cluster *cluster = ((struct fc_node *)context)->cluster;
    if (!pipe || pipe->full || (pipe->narrow && !cluster->turns))
        return 0;
    cluster->turns -= pipe->narrow;
    return pipe->behind ? PH_ROOM_BEHIND : pipe->flood ? PH_ROOM_FLOODED : UINT64_MAX;
}

static struct ph_link_pace port_pace(void *context, uint64_t peer)
{
    const struct fc_pipe *pipe = pipe_to(context, peer);
    if (!pipe || !pipe->rate)
        return (struct ph_link_pace){.headroom = pipe ? UINT64_MAX : 0};
    uint64_t enough = (uint64_t)pipe->rate * HEADROOM_MS, queued = pipe->flood;
    for (const struct fc_frame *at = pipe->first; at; at = at->next)
        queued += bytes_of(at);
    return (struct ph_link_pace){enough > queued ? enough - queued : 0, pipe->rate};
}

static uint64_t port_backlog(void *context, uint64_t peer)
{
    const struct fc_pipe *pipe = pipe_to(context, peer);
    uint64_t bytes = pipe ? pipe->flood : 0;
    for (const struct fc_frame *at = pipe ? pipe->first : NULL; at; at = at->next)
        bytes += at->class == PH_LINK_MAIL ? at->text.length : 0;
    return bytes;
}

/* The own end is gone; the other one hears of it with the next session. */
static void port_reset(void *context, uint64_t peer)
{
    struct fc_node *node = context;
    struct fc_pipe *pipe = pipe_to(node, peer);
    if (!pipe)
        return;
    pipe->peer = pipe->session = 0;
    empty_pipe(pipe);
}

static const struct ph_link_port link_port = {
    .send = port_send,
    .room = port_room,
    .pace = port_pace,
    .backlog = port_backlog,
    .reset = port_reset,
    .send_attached = port_send_attached,
};

static void tell_down(struct fake_cluster *cluster, unsigned node, unsigned of,
                      enum ph_peer_end why)
{
    struct fc_pipe *pipe = &cluster->pipes[node][of];
    uint64_t peer = pipe->peer;
    pipe->peer = pipe->session = 0;
    empty_pipe(pipe);
    if (!peer || !cluster->nodes[node])
        return;
    struct ph_event *event = ph_event_create(PH_EVENT_PEER_DOWN);
    event->peer.peer.number = peer;
    event->peer.why = why;
    fc_post_event(&cluster->nodes[node]->fake.hub, event);
}

static unsigned number_of(const struct fake_cluster *cluster, unsigned node)
{
    return node + 1 + cluster->renamed[node] * FC_NODES;
}

static void tell_up(struct fake_cluster *cluster, unsigned node, unsigned of, uint64_t session)
{
    struct fc_pipe *pipe = &cluster->pipes[node][of];
    tell_down(cluster, node, of, PH_PEER_LOST);
    pipe->peer = ++cluster->numbers;
    pipe->session = session;
    struct ph_event *event = ph_event_create(PH_EVENT_PEER_UP);
    event->peer.peer.number = pipe->peer;
    event->peer.peer.protocol = cluster->protocols[node] < cluster->protocols[of]
                                    ? cluster->protocols[node]
                                    : cluster->protocols[of];
    snprintf(event->peer.peer.name, sizeof event->peer.peer.name, "n%u", number_of(cluster, of));
    snprintf(event->peer.peer.endpoint, sizeof event->peer.peer.endpoint, "tcp://n%u:1", of + 1);
    fc_post_event(&cluster->nodes[node]->fake.hub, event);
}

void fc_link(struct fake_cluster *cluster, unsigned a, unsigned b)
{
    uint64_t session = ++cluster->numbers;
    cluster->pipes[a][b].linked = cluster->pipes[b][a].linked = true;
    tell_up(cluster, a, b, session);
    tell_up(cluster, b, a, session);
}

static bool have_session(const struct fake_cluster *cluster, unsigned a, unsigned b)
{
    const struct fc_pipe *there = &cluster->pipes[a][b], *back = &cluster->pipes[b][a];
    return there->session && there->session == back->session;
}

void fc_link_all(struct fake_cluster *cluster)
{
    for (unsigned a = 0; a < FC_NODES; a++)
        for (unsigned b = 0; b < a; b++)
            if (cluster->nodes[a] && cluster->nodes[b] && !have_session(cluster, a, b))
                fc_link(cluster, a, b);
}

/* A link without one session of both ends begins a new one. */
static void renew_link(struct fake_cluster *cluster, unsigned a, unsigned b)
{
    struct fc_pipe *there = &cluster->pipes[a][b], *back = &cluster->pipes[b][a];
    if (!cluster->nodes[a] || !cluster->nodes[b] || there->cut || back->cut)
        return;
    if (there->linked && !have_session(cluster, a, b))
        fc_link(cluster, a, b);
}

void fc_heal(struct fake_cluster *cluster)
{
    for (unsigned a = 0; a < FC_NODES; a++)
        for (unsigned b = 0; b < FC_NODES; b++)
            cluster->pipes[a][b].cut = false;
}

void fc_inject(struct fake_cluster *cluster, unsigned from, unsigned to, struct ph_text *frame)
{
    put_frame(cluster, &cluster->pipes[from][to], PH_LINK_STREAM, frame, NULL);
}

/* ---- Life ---------------------------------------------------------------------------------- */

void fc_begin(struct fake_cluster *cluster, unsigned index, const char *options)
{
    struct fc_node *node = ph_alloc(sizeof *node);
    char name[16], endpoint[24];
    node->cluster = cluster;
    node->index = index;
    node->posts_last = &node->posts;
    struct ph_registry *registry = ph_registry_create(200 + index);
    node->directory = ph_directory_create(registry);
    node->fake.now_ms = cluster->now_ms;
    snprintf(name, sizeof name, "n%u", number_of(cluster, index));
    snprintf(endpoint, sizeof endpoint, "tcp://n%u:1", index + 1);
    const struct ph_cluster_setup half = {
        .node = name,
        .endpoint = endpoint,
        .generation = ph_incarnation(cluster->now_ms, 0) + ++cluster->numbers,
        .heartbeat_ms = HEARTBEAT_MS,
        .dead_after_ms = DEAD_AFTER_MS,
        .lease_ms = LEASE_MS,
        .meets_until_ms = cluster->expects ? cluster->now_ms + 2 * DEAD_AFTER_MS : 0,
        .expects = cluster->expects,
        .journal = cluster->keeps,
    };
    const struct ph_hub_setup setup = {
        .name = "fake",
        .traits = cluster->traits[index].weight ? &cluster->traits[index] : NULL,
        .strategies = cluster->strategies,
        .options = fake_options(options),
        .ports =
            {
                .exec = &fc_exec_port,
                .work = &work_port,
                .link = &link_port,
                .journal = &journal_port,
                .trace = &fake_trace_port,
                .context = node,
            },
        .registry = registry,
        .history = ph_history_create(),
        .directory = node->directory,
        .cluster = &half,
        .kind_of = fc_kind_of,
        .post = fc_post_event,
        .seed = 300 + index,
        .now_ms = cluster->now_ms,
    };
    ph_hub_init(&node->fake.hub, &setup);
    cluster->nodes[index] = node;
    if (cluster->keeps)
        read_journal(node);
}

static void end_node(struct fake_cluster *cluster, unsigned index)
{
    struct fc_node *node = cluster->nodes[index];
    struct ph_event *event;
    fake_fini(&node->fake);
    while ((event = take_post(node)))
        ph_event_destroy(event);
    ph_directory_destroy(node->directory);
    ph_free(node->heard);
    ph_free(node);
    cluster->nodes[index] = NULL;
}

void fc_kill(struct fake_cluster *cluster, unsigned index, bool silent)
{
    end_node(cluster, index);
    fakedisk_crash(&cluster->disks[index], 0);
    for (unsigned other = 0; other < FC_NODES; other++) {
        struct fc_pipe *pipe = &cluster->pipes[index][other];
        empty_pipe(pipe);
        pipe->peer = pipe->session = 0;
        pipe->linked = cluster->pipes[other][index].linked = false;
        if (!silent)
            tell_down(cluster, other, index, PH_PEER_REFUSED);
    }
}

void fc_refuse(struct fake_cluster *cluster, unsigned node, unsigned of)
{
    empty_pipe(&cluster->pipes[of][node]);
    cluster->pipes[of][node].linked = cluster->pipes[node][of].linked = false;
    tell_down(cluster, node, of, PH_PEER_REFUSED);
}

struct fake_cluster *fc_create(unsigned nodes, const char *options)
{
    struct fake_cluster *cluster = ph_alloc(sizeof *cluster);
    cluster->now_ms = FC_MS;
    cluster->options = options;
    for (unsigned a = 0; a < FC_NODES; a++) {
        cluster->protocols[a] = PH_PROTOCOL_MAX;
        for (unsigned b = 0; b < FC_NODES; b++)
            cluster->pipes[a][b].last = &cluster->pipes[a][b].first;
    }
    for (unsigned index = 0; index < nodes; index++)
        fc_begin(cluster, index, options);
    return cluster;
}

struct fake_cluster *fc_create_settled(unsigned nodes, const char *options)
{
    struct fake_cluster *cluster = fc_create(nodes, options);
    fc_link_all(cluster);
    fc_settle(cluster);
    return cluster;
}

void fc_destroy(struct fake_cluster *cluster)
{
    for (unsigned index = 0; index < FC_NODES; index++)
        if (cluster->nodes[index])
            end_node(cluster, index);
    for (unsigned a = 0; a < FC_NODES; a++)
        for (unsigned b = 0; b < FC_NODES; b++)
            empty_pipe(&cluster->pipes[a][b]);
    for (unsigned index = 0; index < FC_NODES; index++)
        fakedisk_fini(&cluster->disks[index]);
    ph_text_fini(&cluster->lost);
    ph_free(cluster);
}

/* ---- Time ---------------------------------------------------------------------------------- */

static bool work_node(struct fake_cluster *cluster, struct fc_node *node)
{
    struct ph_event *event;
    bool worked = false;
    if (node->paused_ms > cluster->now_ms)
        return false;
    node->fake.now_ms = cluster->now_ms;
    while ((event = take_post(node))) {
        ph_hub_submit(&node->fake.hub, event, cluster->now_ms);
        worked = true;
    }
    if (worked) /* as on a real node, the events that wait together share the outbox */
        ph_hub_end_batch(&node->fake.hub);
    if (!ph_hub_has_work(&node->fake.hub, cluster->now_ms) || node->slice_ms > cluster->now_ms)
        return worked;
    if (node->fake.hub.slice_max) { /* each takes a millisecond */
        node->slice_ms = cluster->now_ms + 1;
        ph_hub_work(&node->fake.hub, cluster->now_ms);
        ph_hub_end_batch(&node->fake.hub);
    } else {
        fake_work(&node->fake);
    }
    return true;
}

static void deliver(struct fake_cluster *cluster, unsigned from, unsigned to,
                    struct fc_frame *frame)
{
    struct fc_pipe *back = &cluster->pipes[to][from];
    if (cluster->nodes[to] && back->peer && back->session == frame->session) {
        struct ph_event *event = ph_event_create(PH_EVENT_FRAME);
        event->frame.peer = back->peer;
        event->frame.bytes = ph_text_take(&frame->text);
        event->frame.attachment = ph_text_take(&frame->attachment);
        fc_post_event(&cluster->nodes[to]->fake.hub, event);
    }
    drop_frame(frame);
}

static bool pump_pipe(struct fake_cluster *cluster, unsigned from, unsigned to)
{
    struct fc_pipe *pipe = &cluster->pipes[from][to];
    bool moved = false;
    renew_link(cluster, from, to);
    while (pipe->first && !pipe->cut && pipe->first->due_ms <= cluster->now_ms) {
        deliver(cluster, from, to, take_frame(pipe));
        moved = true;
    }
    return moved;
}

/* All that is to be done now. */
static void pump(struct fake_cluster *cluster)
{
    for (bool again = true; again;) {
        again = false;
        for (unsigned from = 0; from < FC_NODES; from++)
            for (unsigned to = 0; to < FC_NODES; to++)
                again |= from != to && pump_pipe(cluster, from, to);
        for (unsigned index = 0; index < FC_NODES; index++)
            if (cluster->nodes[index])
                again |= work_node(cluster, cluster->nodes[index]) | sync_disk(cluster, index);
    }
}

static uint64_t next_ms(struct fake_cluster *cluster)
{
    uint64_t next = PH_NEVER;
    for (unsigned from = 0; from < FC_NODES; from++) {
        if (cluster->nodes[from]) {
            uint64_t deadline = ph_hub_next_deadline(&cluster->nodes[from]->fake.hub);
            uint64_t paused_ms = cluster->nodes[from]->paused_ms;
            if (cluster->nodes[from]->slice_ms > cluster->now_ms)
                deadline = cluster->nodes[from]->slice_ms;
            deadline = deadline < paused_ms ? paused_ms : deadline;
            next = deadline < next ? deadline : next;
        }
        for (unsigned to = 0; to < FC_NODES; to++) {
            const struct fc_pipe *pipe = &cluster->pipes[from][to];
            if (pipe->first && !pipe->cut && pipe->first->due_ms < next)
                next = pipe->first->due_ms;
        }
    }
    return next;
}

void fc_run(struct fake_cluster *cluster, uint64_t ms)
{
    uint64_t end_ms = cluster->now_ms + ms, next;
    pump(cluster);
    while ((next = next_ms(cluster)) <= end_ms) {
        if (next > cluster->now_ms)
            cluster->now_ms = next;
        pump(cluster);
        ph_rcu_barrier(); /* frees at once (sim/rcu.c), so that AddressSanitizer sees a later use */
    }
    cluster->now_ms = end_ms;
    for (unsigned index = 0; index < FC_NODES; index++)
        if (cluster->nodes[index])
            cluster->nodes[index]->fake.now_ms = end_ms;
}
