/* The thread of the links. It owns the transport, the mesh and discovery. Other threads give it
 * commands through a queue, and read the figures that it publishes under a lock. */
#include "ipc/link/links.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"
#include "engine/node/node.h"
#include "engine/spec/endpoint.h"
#include "engine/strategy/rendezvous.h"
#include "ipc/link/link_zmq.h"
#include "ipc/link/links_inside.h"

enum {
    COMMANDS_PER_TURN = 1024,
    BUSY_MS = 1, /* pause if another thread is just adding a command */
    LEAVE_WAIT_MS = 2000,
    STATS_EVERY_MS = 100,
    PACE_EVERY_MS = 1000,
};

/* ---- Keys, on the links' thread ---------------------------------------------------------------
 */

/* Not through the queue of commands, because a new peer needs the keys before the list of nodes
 * that it is to call. */
static void send_keys(struct ph_links *links, uint64_t peer)
{
    struct ph_text frame = PH_TEXT_INIT;
    if (!links->share.keys)
        return;
    ph_keys_share_put(&links->share, &frame);
    ph_mesh_send(links->mesh, peer, "", PH_LINK_STREAM, &frame, ph_now_ms());
}

/* Passes a changed list on to the disk and to all peers. */
static void spread_keys(struct ph_links *links)
{
    uint64_t peers[PH_MESH_PEERS_MAX];
    size_t count = 0;
    ph_keys_share_changed(&links->share);
    pthread_mutex_lock(&links->lock);
    for (; count < links->peer_count && count < PH_MESH_PEERS_MAX; count++)
        peers[count] = links->peers[count].peer.number;
    pthread_mutex_unlock(&links->lock);
    while (count)
        send_keys(links, peers[--count]);
}

/* ---- The mesh's port, on the links' thread --------------------------------------------------- */

static void mesh_open(void *context, uint32_t channel, const char *endpoint, const char *name)
{
    struct ph_links *links = context;
    /* The endpoint may come from a peer. It is held to the same rules as one that the operator
     * configures. */
    if (links->transport->check(endpoint, links->share.keys, NULL) == 0)
        links->transport->open(links->carrier, channel, endpoint, name);
}

static void mesh_close(void *context, uint32_t channel)
{
    struct ph_links *links = context;
    if (links->carrier)
        links->transport->close(links->carrier, channel);
}

static void mesh_doubt(void *context, uint32_t channel)
{
    struct ph_links *links = context;
    if (links->transport->doubt)
        links->transport->doubt(links->carrier, channel);
}

static bool mesh_may_run(void *context, uint32_t channel)
{
    struct ph_links *links = context;
    return links->transport->may_run && links->transport->may_run(links->carrier, channel);
}

static void mesh_transmit(void *context, uint32_t channel, const void *bytes, size_t length)
{
    struct ph_links *links = context;
    links->transport->transmit(links->carrier, channel, bytes, length);
}

static void mesh_peer_up(void *context, const struct ph_peer *peer)
{
    struct ph_links *links = context;
    pthread_mutex_lock(&links->lock);
    if (links->peer_count == links->peer_room) {
        links->peer_room = links->peer_room ? 2 * links->peer_room : 16;
        links->peers = ph_realloc(links->peers, links->peer_room * sizeof *links->peers);
    }
    links->peers[links->peer_count++] = (struct known_peer){
        .peer = *peer,
        .room = ph_mesh_room(links->mesh, peer->number),
        .pace = ph_mesh_pace(links->mesh, peer->number),
    };
    pthread_mutex_unlock(&links->lock);
    send_keys(links, peer->number);
    ph_node_peer_up(links->node, peer);
}

static void forget_peer(struct ph_links *links, uint64_t peer)
{
    pthread_mutex_lock(&links->lock);
    struct known_peer *known = ph_links_find_locked(links, peer);
    if (known) {
        size_t after = links->peer_count - (size_t)(known - links->peers) - 1;
        memmove(known, known + 1, after * sizeof *known);
        links->peer_count--;
    }
    pthread_mutex_unlock(&links->lock);
}

static void mesh_peer_down(void *context, uint64_t peer, enum ph_peer_end why)
{
    struct ph_links *links = context;
    forget_peer(links, peer);
    ph_node_peer_down(links->node, peer, why);
}

static void mesh_frame(void *context, uint64_t peer, const char *hub, size_t hub_length,
                       struct ph_text *frame, struct ph_text *attachment)
{
    struct ph_links *links = context;
    if (hub_length) {
        ph_node_frame(links->node, peer, hub, hub_length, frame, attachment);
        return;
    }
    const char *bytes = ph_text_str(frame);
    size_t length = frame->length;
    if (ph_keys_share_is(&links->share, bytes, length)) {
        if (ph_keys_share_take(&links->share, bytes, length))
            spread_keys(links);
        return;
    }
    pthread_mutex_lock(&links->serving);
    if (links->service)
        links->service(links->service_arg, peer, bytes, length);
    pthread_mutex_unlock(&links->serving);
}

static void mesh_end_packet(void *context)
{
    struct ph_links *links = context;
    ph_node_end_packet(links->node);
}

static void mesh_error(void *context, const char *endpoint, const char *text, bool usual)
{
    struct ph_links *links = context;
    uint64_t now_ms = ph_now_ms();
    if (!usual)
        ph_link_notes_add(&links->notes, endpoint, text, now_ms);
    pthread_mutex_lock(&links->lock);
    ph_link_errors_set(&links->errors, endpoint, text, now_ms);
    pthread_mutex_unlock(&links->lock);
}

static void mesh_name_conflict(void *context, const char *name, const char *endpoint, bool refused)
{
    struct ph_links *links = context;
    char text[2 * PH_ENDPOINT_MAX];
    snprintf(text, sizeof text, "another node named '%s' answers at %s", name, endpoint);
    mesh_error(context, endpoint, text, false);
    if (refused)
        ph_node_name_taken(links->node);
}

static const struct ph_mesh_port mesh_port = {
    .open = mesh_open,
    .close = mesh_close,
    .doubt = mesh_doubt,
    .may_run = mesh_may_run,
    .transmit = mesh_transmit,
    .peer_up = mesh_peer_up,
    .peer_down = mesh_peer_down,
    .frame = mesh_frame,
    .end_packet = mesh_end_packet,
    .name_conflict = mesh_name_conflict,
    .link_error = mesh_error,
};

/* ---- The links' thread ---------------------------------------------------------------------- */

static void note_room_locked(struct ph_links *links, struct known_peer *known, bool all)
{
    known->room = ph_mesh_room(links->mesh, known->peer.number);
    known->pace = ph_mesh_pace(links->mesh, known->peer.number);
    if (all || ph_links_is_full(known))
        ph_mesh_stats(links->mesh, known->peer.number, &known->stats);
}

static void do_send(struct ph_links *links, struct command *command, uint64_t now_ms)
{
    uint64_t bytes = ph_links_stream_bytes(command);
    if (command->attachment)
        ph_mesh_send_attached(links->mesh, command->peer, command->text, &command->frame,
                              command->attachment, now_ms);
    else
        ph_mesh_send(links->mesh, command->peer, command->text, command->class, &command->frame,
                     now_ms);
    command->attachment = NULL;
    pthread_mutex_lock(&links->lock);
    struct known_peer *known = ph_links_find_locked(links, command->peer);
    if (known) {
        known->pending_bytes -= bytes;
        note_room_locked(links, known, false);
    }
    pthread_mutex_unlock(&links->lock);
}

static void do_command(struct ph_links *links, struct command *command, uint64_t now_ms)
{
    switch (command->type) {
    case COMMAND_SEND:
        do_send(links, command, now_ms);
        break;
    case COMMAND_RESET:
        mesh_peer_down(links, command->peer, PH_PEER_LOST);
        ph_mesh_reset(links->mesh, command->peer, now_ms);
        break;
    case COMMAND_JOIN:
        if (ph_mesh_join(links->mesh, command->text, now_ms) != 0)
            mesh_error(links, command->text, "too many nodes", false);
        break;
    case COMMAND_CALL:
        ph_mesh_meet(links->mesh, ph_text_str(&command->frame), command->text, PH_MESH_FORGET_MS,
                     now_ms);
        break;
    case COMMAND_KEYS:
        spread_keys(links);
        break;
    case COMMAND_LEAVE:
        ph_mesh_leave(links->mesh, now_ms);
        break;
    case COMMAND_QUIT:
        links->quit = true;
        break;
    }
    ph_links_free_command(command);
}

/* Handles queued commands. Returns how long the transport may wait; -1: for ever. */
static int take_commands(struct ph_links *links)
{
    struct ph_queue_node *node;
    uint64_t now_ms = ph_now_ms();
    for (int i = 0; i < COMMANDS_PER_TURN; i++) {
        enum ph_queue_result result = ph_queue_pop(&links->commands, &node);
        if (result == PH_QUEUE_BUSY)
            return BUSY_MS;
        if (result == PH_QUEUE_EMPTY)
            return -1;
        do_command(links, ph_container_of(node, struct command, link), now_ms);
    }
    return 0;
}

/* Publishes the room of each peer, which changes with every acknowledgement. The other figures are
 * only for display, and are updated less often. Returns the milliseconds until they are due; -1:
 * they are up to date. */
static int publish(struct ph_links *links, uint64_t now_ms)
{
    bool all = now_ms - links->told_ms >= STATS_EVERY_MS;
    bool left = ph_mesh_has_left(links->mesh);
    pthread_mutex_lock(&links->lock);
    for (size_t i = 0; i < links->peer_count; i++)
        note_room_locked(links, &links->peers[i], all);
    if (all)
        ph_mesh_stats(links->mesh, 0, &links->totals);
    if (all && links->discovery)
        ph_discovery_get_stats(links->discovery, &links->beacons);
    if (left && !links->has_left) {
        links->has_left = true;
        pthread_cond_broadcast(&links->parted);
    }
    pthread_mutex_unlock(&links->lock);
    if (all)
        links->told_ms = now_ms;
    return all ? -1 : (int)(links->told_ms + STATS_EVERY_MS - now_ms);
}

static int mesh_wait(const struct ph_links *links, uint64_t now_ms)
{
    uint64_t deadline_ms = ph_mesh_next_deadline(links->mesh);
    if (deadline_ms == UINT64_MAX)
        return -1;
    uint64_t wait_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 0;
    return wait_ms > 60000 ? 60000 : (int)wait_ms;
}

/* Adopts the pause between attempts to find nodes from the options of the hubs, which can
 * change. */
static void pace_looking(struct ph_links *links, uint64_t now_ms)
{
    if (now_ms < links->paced_ms + PACE_EVERY_MS)
        return;
    links->paced_ms = now_ms;
    uint64_t every_ms = ph_node_discover_ms(links->node);
    ph_mesh_call_every(links->mesh, every_ms);
    if (links->discovery)
        ph_discovery_say_every(links->discovery, every_ms);
}

static void turn(struct ph_links *links)
{
    int wait_ms = take_commands(links);
    if (links->quit)
        return; /* nobody wakes the thread any more */
    uint64_t now_ms = ph_now_ms();
    pace_looking(links, now_ms);
    if (links->discovery)
        wait_ms = ph_sooner_ms(wait_ms, ph_discovery_turn(links->discovery, links->mesh, now_ms));
    ph_mesh_tick(links->mesh, now_ms);
    wait_ms = ph_sooner_ms(wait_ms, ph_keys_share_turn(&links->share, links->node, now_ms));
    wait_ms = ph_sooner_ms(wait_ms, ph_link_notes_turn(&links->notes, links->node));
    wait_ms = ph_sooner_ms(wait_ms, publish(links, now_ms));
    wait_ms = links->quit ? 0 : ph_sooner_ms(wait_ms, mesh_wait(links, now_ms));
    if (wait_ms != 0) {
        atomic_store_explicit(&links->asleep, true, memory_order_relaxed);
        atomic_thread_fence(memory_order_seq_cst); /* pairs with the one in wake() */
        if (!ph_queue_is_empty(&links->commands))
            wait_ms = 0;
    }
    int extra_fd = links->discovery ? ph_discovery_fd(links->discovery) : -1;
    links->transport->wait(links->carrier, links->mesh, extra_fd, wait_ms);
    atomic_store_explicit(&links->asleep, false, memory_order_relaxed);
}

static void *links_main(void *arg)
{
    struct ph_links *links = arg;
    while (!links->quit)
        turn(links);
    while (take_commands(links) >= 0) {
        /* Commands that arrived together with COMMAND_QUIT. */
    }
    return NULL;
}

/* ---- Life ----------------------------------------------------------------------------------- */

static uint64_t random_number(void)
{
    uint64_t number = 0;
    if (getrandom(&number, sizeof number, 0) != sizeof number)
        number = (uint64_t)ph_wall_ms() ^ (uint64_t)getpid() << 48;
    return number ? number : 1;
}

/* The node's own endpoint does not count, so all nodes can have the same list of seeds. A host name
 * may stand for any number of nodes, like a beacon. */
static uint16_t count_expected(const struct ph_links *links, const struct ph_links_config *config)
{
    char host[PH_ENDPOINT_MAX + 1], port[PH_PORT_TEXT];
    size_t count = config->beacon ? PH_MEMBERS_MAX : 0;
    for (size_t i = 0; i < config->join_count; i++) {
        const char *seed = config->joins[i];
        if (strcmp(seed, links->endpoint) != 0 &&
            (!config->listen || strcmp(seed, config->listen) != 0))
            count += ph_endpoint_split(seed, host, port) ? PH_MEMBERS_MAX : 1;
    }
    return count < PH_MEMBERS_MAX ? (uint16_t)count : PH_MEMBERS_MAX;
}

/* The order of the seeds does not count. */
static uint64_t hash_seeds(const struct ph_links_config *config)
{
    uint64_t hash = config->beacon ? ph_name_hash(config->beacon, strlen(config->beacon)) : 0;
    for (size_t i = 0; i < config->join_count; i++)
        hash += ph_name_hash(config->joins[i], strlen(config->joins[i]));
    return hash | 1;
}

static uint64_t incarnation_of(const struct ph_links *links, const struct ph_links_config *config)
{
    return config->incarnation ? config->incarnation : ph_node_incarnation(links->node);
}

static int create_mesh(struct ph_links *links, const struct ph_links_config *config,
                       struct ph_error *error)
{
    struct ph_mesh_setup setup = {
        .name = ph_node_name(links->node),
        .endpoint = links->endpoint,
        .cluster = config->cluster,
        .incarnation = incarnation_of(links, config),
        .nonce = random_number(),
        .seed = random_number(),
        .now_ms = ph_now_ms(),
        .window_bytes = config->window_bytes,
        .queue_bytes_max = config->queue_bytes_max,
        .port = &mesh_port,
        .context = links,
    };
    return ph_mesh_create(&setup, &links->mesh, error);
}

static int start_discovery(struct ph_links *links, const struct ph_links_config *config,
                           struct ph_error *error)
{
    if (!config->beacon)
        return 0;
    return ph_discovery_create(
        &(struct ph_discovery_setup){
            .address = config->beacon,
            .cluster = config->cluster ? config->cluster : "",
            .name = ph_node_name(links->node),
            .endpoint = links->endpoint,
            .keyed = links->share.keys,
            .seed = random_number(),
            .link_error = mesh_error,
            .context = links,
        },
        &links->discovery, error);
}

/* Has prochub-keeper hold the listening socket. Other nodes conclude from a closed port that all
 * children of this node have ended. If the node dies, the port therefore has to stay open until the
 * keeper has ended the last process. */
static void hold_port(const struct ph_links *links, bool on)
{
    if (links->transport->listener)
        ph_monitor_hold_any(links->node->monitor, PH_HOLD_PORT,
                            on ? links->transport->listener(links->carrier) : -1);
}

/* Starts the transport, and sets the endpoint that other nodes are told. */
static int start_carrier(struct ph_links *links, const struct ph_links_config *config,
                         struct ph_error *error)
{
    const struct ph_transport_setup setup = {
        .listen = config->listen ? config->listen : "tcp://127.0.0.1:*",
        .keys = config->keys,
        .wake_fd = links->wake_fd,
        .context = config->transport_context,
    };
    if (config->advertise) {
        int rc = links->transport->check(config->advertise, config->keys, error);
        if (rc != 0)
            return rc;
    }
    int rc = links->transport->start(&setup, &links->carrier, links->endpoint, error);
    if (rc == 0 && config->advertise)
        snprintf(links->endpoint, sizeof links->endpoint, "%s", config->advertise);
    if (rc == 0)
        hold_port(links, true);
    return rc;
}

/* The hubs of the node come to know of the links before these can find a peer. */
static int start_thread(struct ph_links *links, const struct ph_links_config *config,
                        struct ph_error *error)
{
    const struct ph_links_port_binding binding = {
        .port = &ph_links_port_calls,
        .context = links,
        .expects = count_expected(links, config),
        .seeds = hash_seeds(config),
    };
    uint64_t incarnation = incarnation_of(links, config);
    ph_node_bind_links(links->node, binding, links->endpoint, incarnation);
    int rc = ph_thread_start(&links->thread, "ph-links", links_main, links, 0);
    if (rc == 0)
        return 0;
    ph_node_bind_links(links->node, (struct ph_links_port_binding){0}, "", incarnation);
    return ph_error_set(error, rc, "no thread for the links: %s", strerror(-rc));
}

static int start_parts(struct ph_links *links, const struct ph_links_config *config,
                       struct ph_error *error)
{
    int rc = start_carrier(links, config, error);
    if (rc == 0)
        rc = create_mesh(links, config, error);
    if (rc == 0)
        rc = start_discovery(links, config, error);
    for (size_t i = 0; i < config->join_count && rc >= 0; i++)
        rc = ph_links_join(links, config->joins[i], error);
    return rc >= 0 ? start_thread(links, config, error) : rc;
}

/* Frees everything that start_parts has created, except the thread. */
static void free_links(struct ph_links *links)
{
    while (take_commands(links) >= 0) {
        /* Commands of a start that has failed. */
    }
    ph_discovery_destroy(links->discovery);
    /* Before the mesh, which would close its channels with their last frames unsent. */
    if (links->carrier) {
        hold_port(links, false);
        links->transport->stop(links->carrier);
        links->carrier = NULL;
    }
    ph_mesh_destroy(links->mesh);
    ph_keys_share_fini(&links->share);
    pthread_cond_destroy(&links->parted);
    pthread_mutex_destroy(&links->serving);
    pthread_mutex_destroy(&links->lock);
    close(links->wake_fd);
    ph_free(links->peers);
    ph_free(links);
}

int ph_links_start(struct ph_node *node, const struct ph_links_config *config,
                   struct ph_links **out, struct ph_error *error)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (fd < 0)
        return ph_error_set(error, -errno, "no descriptor for the links: %s", strerror(errno));
    struct ph_links *links = ph_alloc(sizeof *links);
    links->node = node;
    links->transport = config->transport ? config->transport : ph_link_zmq();
    links->wake_fd = fd;
    links->share.keys = config->keys;
    ph_queue_init(&links->commands);
    ph_cond_init(&links->parted);
    pthread_mutex_init(&links->lock, NULL);
    pthread_mutex_init(&links->serving, NULL);
    int rc = start_parts(links, config, error);
    if (rc != 0) {
        free_links(links);
        return rc;
    }
    *out = links;
    return 0;
}

void ph_links_leave(struct ph_links *links)
{
    ph_links_push(links, ph_links_new_command(COMMAND_LEAVE));
    uint64_t until_ms = ph_now_ms() + LEAVE_WAIT_MS;
    pthread_mutex_lock(&links->lock);
    while (!links->has_left &&
           ph_cond_wait_until(&links->parted, &links->lock, until_ms) != ETIMEDOUT)
        continue;
    pthread_mutex_unlock(&links->lock);
}

void ph_links_stop(struct ph_links *links)
{
    if (!links)
        return;
    ph_links_push(links, ph_links_new_command(COMMAND_QUIT));
    pthread_join(links->thread, NULL);
    free_links(links);
}

/* ---- Any thread ----------------------------------------------------------------------------- */

const char *ph_links_endpoint(const struct ph_links *links)
{
    return links->endpoint;
}

int ph_links_check(const struct ph_links *links, const char *endpoint, struct ph_error *error)
{
    return links->transport->check(endpoint, links->share.keys, error);
}

bool ph_links_has_seed(const struct ph_links *links, const char *endpoint)
{
    return ph_seed_set_has(&links->joins, ph_name_hash(endpoint, strlen(endpoint)));
}

int ph_links_join(struct ph_links *links, const char *endpoint, struct ph_error *error)
{
    int rc = ph_links_check(links, endpoint, error);
    if (rc != 0)
        return rc;
    rc = ph_seed_set_add(&links->joins, ph_name_hash(endpoint, strlen(endpoint)));
    struct command *command = ph_links_new_command(rc == PH_ELIMIT ? COMMAND_CALL : COMMAND_JOIN);
    memcpy(command->text, endpoint, strlen(endpoint));
    ph_links_push(links, command);
    return rc == PH_LINKS_KNOWN || strcmp(endpoint, links->endpoint) == 0 ? PH_LINKS_KNOWN : 0;
}

struct ph_keys *ph_links_keys(const struct ph_links *links)
{
    return links->share.keys; /* set before any other thread knows the links */
}

void ph_links_keys_changed(struct ph_links *links)
{
    ph_links_push(links, ph_links_new_command(COMMAND_KEYS));
}

uint64_t ph_links_find_peer(struct ph_links *links, const char *name)
{
    uint64_t peer = 0;
    pthread_mutex_lock(&links->lock);
    for (size_t i = 0; i < links->peer_count && !peer; i++)
        if (strcmp(links->peers[i].peer.name, name) == 0)
            peer = links->peers[i].peer.number;
    pthread_mutex_unlock(&links->lock);
    return peer;
}

void ph_links_stats(struct ph_links *links, uint64_t peer, struct ph_mesh_stats *stats)
{
    pthread_mutex_lock(&links->lock);
    const struct known_peer *known = peer ? ph_links_find_locked(links, peer) : NULL;
    if (peer)
        *stats = known ? known->stats : (struct ph_mesh_stats){0};
    else
        *stats = links->totals;
    pthread_mutex_unlock(&links->lock);
}

bool ph_links_beacon_stats(struct ph_links *links, struct ph_discovery_stats *stats)
{
    pthread_mutex_lock(&links->lock);
    *stats = links->beacons;
    pthread_mutex_unlock(&links->lock);
    return links->discovery != NULL;
}

/* The refusal of a key ends with that key. It is kept under the caller's address and not under an
 * endpoint, so no session removes it. */
static bool is_outdated(const struct ph_links *links, const char *text)
{
    size_t length = strlen(text);
    char name[PH_NAME_MAX + 1];
    struct ph_key key;
    return links->share.keys && length > PH_KEY_TEXT &&
           ph_key_read(text + length - PH_KEY_TEXT, PH_KEY_TEXT, &key) &&
           ph_keys_name_of(links->share.keys, &key, name);
}

void ph_links_each_error(struct ph_links *links,
                         bool (*fn)(void *arg, const char *endpoint, const char *text), void *arg)
{
    struct ph_link_errors *copy = ph_alloc(sizeof *copy);
    pthread_mutex_lock(&links->lock);
    *copy = links->errors;
    pthread_mutex_unlock(&links->lock);
    for (size_t i = 0; i < copy->count; i++) {
        const struct ph_link_error *error = &copy->list[i];
        if (ph_now_ms() < error->until_ms && !is_outdated(links, error->text) &&
            !fn(arg, error->endpoint, error->text))
            break;
    }
    ph_free(copy);
}

void ph_links_on_service(struct ph_links *links, ph_links_service fn, void *arg)
{
    pthread_mutex_lock(&links->serving);
    links->service = fn;
    links->service_arg = arg;
    pthread_mutex_unlock(&links->serving);
}

void ph_links_service_send(struct ph_links *links, uint64_t peer, struct ph_text *frame)
{
    ph_links_port_calls.send(links, peer, "", PH_LINK_STREAM, frame);
}
