/* Which threads a hub wakes at the end of a run, in which order, and what wakes the hub. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/extras.h"
#include "engine/base/op.h"
#include "engine/node/node.h"
#include "tests/lib/eventually.h"
#include "tests/lib/realnode.h"

enum { PEER = 1, HELD_UP_MS = 10000 };

struct scene {
    struct probe probe; /* first: as a module's handlers */
    struct ph_node *node;
    struct ph_hub *hub;
    struct ph_waiter waiter;
    atomic_bool holds, let_go;
    atomic_bool first;    /* the thread that has to come first was woken */
    atomic_bool in_order; /* that was so when the later one had its turn */
    atomic_bool later;
};

static bool is_set(void *flag)
{
    return *(atomic_bool *)flag;
}

/* On the hub's thread, which wakes nobody while it waits here. */
static void come_later(struct scene *scene)
{
    if (scene->later)
        return;
    scene->in_order = eventually(is_set, &scene->first, HELD_UP_MS);
    scene->later = true;
}

static void hold_at_mark(void *arg, const struct ph_hub *hub, const struct ph_record *record)
{
    struct scene *scene = arg;
    (void)hub;
    if (strcmp(record->type, "hold") != 0)
        return;
    scene->holds = true;
    eventually(is_set, &scene->let_go, REAL_SOON_MS);
}

static void send_later(void *context, uint64_t peer, const char *hub, enum ph_link_class class,
                       struct ph_text *frame)
{
    (void)peer, (void)hub, (void)class;
    ph_text_fini(frame);
    come_later(context);
}

static uint64_t no_bytes(void *context, uint64_t peer)
{
    (void)context, (void)peer;
    return 0;
}

/* What is posted until `finish` is handled in one run of the hub. */
static void begin(struct scene *scene, bool linked)
{
    static const struct ph_links_port port = {
        .send = send_later, .queue = send_later, .room = no_bytes, .backlog = no_bytes};
    scene->node = real_node_with(
        (struct ph_node_config){.workers = 1, .trace = hold_at_mark, .trace_arg = scene});
    if (linked)
        ph_node_bind_links(scene->node, (struct ph_links_port_binding){&port, scene, 0, 1},
                           "tcp://127.0.0.1:1", ph_node_incarnation(scene->node));
    scene->hub = real_hub(scene->node, "h", "");
    assert_int_equal(
        ph_dispatch(scene->hub, "hold", NULL, &(struct ph_dispatch_options){0}, NULL, NULL), 0);
    assert_true(eventually(is_set, &scene->holds, REAL_SOON_MS));
}

static void finish(struct scene *scene)
{
    scene->let_go = true;
    assert_true(eventually(is_set, &scene->later, REAL_SOON_MS));
    assert_true(scene->in_order);
}

static int note_init(struct probe *probe, struct ph_context *context)
{
    (void)context;
    ((struct scene *)probe)->first = true;
    return 0;
}

static void answer_later(void *arg, struct ph_op *op)
{
    (void)op;
    come_later(arg);
}

/* A child begins while its hub is still busy with the answers of that run. */
static void workers_come_before_callers(void **state)
{
    (void)state;
    struct scene scene = {.probe.init = note_init};
    struct ph_ids ids = real_ids("c");
    struct ph_spec *spec = real_probe_spec(&scene.probe, "");
    struct ph_op *start;
    begin(&scene, false);
    assert_int_equal(ph_start(scene.hub, &ids, spec, NULL, &start, NULL), 0);
    struct ph_op *ping = ph_hub_ping(scene.hub);
    ping->done_arg = &scene;
    ping->done_fn = answer_later;
    finish(&scene);
    assert_int_equal(real_finish(ping), 0);
    assert_int_equal(real_finish(start), 0);
    ph_spec_put(spec);
    real_end(scene.hub, scene.node);
}

static void note_news(struct ph_waiter *waiter)
{
    ph_container_of(waiter, struct scene, waiter)->first = true;
}

/* Who waits for a change is told before the links get the frames of that run, here a hello. */
static void watchers_come_before_links(void **state)
{
    (void)state;
    struct scene scene = {.waiter.roused = note_news};
    struct ph_wait_entry entry;
    begin(&scene, true);
    struct ph_waitlist *changes = &ph_host_of(scene.hub)->changes;
    ph_waitlist_join(changes, &entry, &scene.waiter);
    ph_node_peer_up(scene.node, &(struct ph_peer){PEER, PH_PROTOCOL_MAX, "p", "tcp://127.0.0.1:2"});
    finish(&scene);
    ph_waitlist_leave(changes, &entry);
    real_end(scene.hub, scene.node);
}

/* Stands for a hub, and counts its frames. */
struct reader {
    struct ph_host host;
    atomic_uint runs, frames;
};

static bool read_frames(struct ph_actor *actor)
{
    struct reader *reader = ph_container_of(actor, struct reader, host.actor);
    for (struct ph_event *event; (event = ph_host_next_event(&reader->host)); reader->frames++)
        ph_event_destroy(event);
    reader->runs++;
    return false;
}

static void init_reader(struct reader *reader, struct ph_node *node, char name)
{
    static const struct ph_actor_class class = {.lane = PH_LANE_SYSTEM, .run = read_frames};
    reader->host = (struct ph_host){.hub.name = {name}, .node = node, .next = node->hubs};
    ph_actor_init(&reader->host.actor, &class);
    ph_queue_init(&reader->host.queue);
    ph_queue_init(&reader->host.taken);
    ph_queue_init(&reader->host.put_off);
    node->hubs = &reader->host;
}

static bool has_run(void *reader)
{
    return ((struct reader *)reader)->runs > 0;
}

static void pass_frame(struct ph_node *node, const char *hub)
{
    struct ph_text frame = PH_TEXT_INIT, attachment = PH_TEXT_INIT;
    ph_text_put(&frame, "frame");
    assert_true(ph_node_frame(node, PEER, hub, 1, &frame, &attachment));
}

/* Hubs run in the order of their waking, so the run of `last` shows that no earlier one is due. */
static void await_earlier_runs(struct ph_sched *sched, struct reader *last)
{
    last->runs = 0;
    ph_sched_wake(sched, &last->host.actor);
    assert_true(eventually(has_run, last, REAL_SOON_MS));
}

/* A hub reads all frames of a packet in one run. One that has got none stays asleep. */
static void packet_wakes_its_hubs_once(void **state)
{
    (void)state;
    struct ph_node node = {.lock = PTHREAD_MUTEX_INITIALIZER};
    struct reader a = {0}, b = {0}, last = {0};
    assert_int_equal(ph_sched_create(1, 0, &node.sched), 0);
    init_reader(&a, &node, 'a');
    init_reader(&b, &node, 'b');
    init_reader(&last, &node, 'z');
    pass_frame(&node, "a");
    await_earlier_runs(node.sched, &last);
    pass_frame(&node, "b");
    pass_frame(&node, "a");
    ph_node_end_packet(&node);
    await_earlier_runs(node.sched, &last);
    assert_true(a.runs == 1 && a.frames == 2 && b.runs == 1 && b.frames == 1);
    pass_frame(&node, "b");
    ph_node_end_packet(&node);
    ph_sched_destroy(node.sched);
    assert_true(a.runs == 1 && b.runs == 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(workers_come_before_callers),
        cmocka_unit_test(watchers_come_before_links),
        cmocka_unit_test(packet_wakes_its_hubs_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
