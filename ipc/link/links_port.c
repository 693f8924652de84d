/* What hubs ask of the links, on any thread: commands for the links' thread, and the figures that
 * it has published. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/loan.h"
#include "ipc/link/links_inside.h"

static void wake(struct ph_links *links)
{
    atomic_thread_fence(memory_order_seq_cst); /* pairs with the one in turn() */
    if (!atomic_load_explicit(&links->asleep, memory_order_relaxed) ||
        !atomic_exchange_explicit(&links->asleep, false, memory_order_relaxed))
        return;
    const uint64_t one = 1;
    ssize_t written = write(links->wake_fd, &one, sizeof one);
    (void)written; /* fails only if the counter is full, and then the thread is awake */
}

void ph_links_push(struct ph_links *links, struct command *command)
{
    ph_queue_push(&links->commands, &command->link);
    wake(links);
}

struct command *ph_links_new_command(enum command_type type)
{
    struct command *command = ph_alloc(sizeof *command);
    command->type = type;
    return command;
}

struct known_peer *ph_links_find_locked(struct ph_links *links, uint64_t peer)
{
    for (size_t i = 0; i < links->peer_count; i++)
        if (links->peers[i].peer.number == peer)
            return &links->peers[i];
    return NULL;
}

void ph_links_free_command(struct command *command)
{
    ph_text_fini(&command->frame);
    ph_loan_return(command->attachment);
    ph_free(command);
}

uint64_t ph_links_stream_bytes(const struct command *command)
{
    uint64_t attached = command->attachment ? command->attachment->text.length : 0;
    return command->class != PH_LINK_HEARTBEAT ? command->frame.length + attached : 0;
}

static void queue_send(struct ph_links *links, uint64_t peer, const char *hub,
                       enum ph_link_class class, struct ph_text *frame, struct ph_loan *attachment)
{
    struct command *command = ph_links_new_command(COMMAND_SEND);
    command->class = class;
    command->peer = peer;
    command->frame = ph_text_take(frame);
    command->attachment = attachment;
    pthread_mutex_lock(&links->lock);
    struct known_peer *known =
        strlen(hub) <= PH_NAME_MAX ? ph_links_find_locked(links, peer) : NULL;
    if (known)
        known->pending_bytes += ph_links_stream_bytes(command);
    pthread_mutex_unlock(&links->lock);
    if (!known) {
        ph_links_free_command(command);
        return;
    }
    memcpy(command->text, hub, strlen(hub));
    ph_queue_push(&links->commands, &command->link);
}

static void port_queue(void *context, uint64_t peer, const char *hub, enum ph_link_class class,
                       struct ph_text *frame)
{
    queue_send(context, peer, hub, class, frame, NULL);
}

static void port_send(void *context, uint64_t peer, const char *hub, enum ph_link_class class,
                      struct ph_text *frame)
{
    queue_send(context, peer, hub, class, frame, NULL);
    wake(context);
}

static void port_send_attached(void *context, uint64_t peer, const char *hub, struct ph_text *frame,
                               struct ph_loan *attachment)
{
    queue_send(context, peer, hub, PH_LINK_STREAM, frame, attachment);
    wake(context);
}

static uint64_t less_pending(const struct known_peer *known, uint64_t room)
{
    return room > known->pending_bytes ? room - known->pending_bytes : 0;
}

static uint64_t port_room(void *context, uint64_t peer)
{
    struct ph_links *links = context;
    pthread_mutex_lock(&links->lock);
    const struct known_peer *known = ph_links_find_locked(links, peer);
    uint64_t room = known ? less_pending(known, known->room) : 0;
    pthread_mutex_unlock(&links->lock);
    return room;
}

static struct ph_link_pace port_pace(void *context, uint64_t peer)
{
    struct ph_links *links = context;
    pthread_mutex_lock(&links->lock);
    const struct known_peer *known = ph_links_find_locked(links, peer);
    struct ph_link_pace pace = {0};
    if (known)
        pace = (struct ph_link_pace){less_pending(known, known->pace.headroom), known->pace.rate};
    pthread_mutex_unlock(&links->lock);
    return pace;
}

/* The figures of a link that has room may be old, but then its queue is short. */
static uint64_t port_backlog(void *context, uint64_t peer)
{
    struct ph_links *links = context;
    pthread_mutex_lock(&links->lock);
    const struct known_peer *known = ph_links_find_locked(links, peer);
    uint64_t bytes = known ? known->pending_bytes : 0;
    if (known && ph_links_is_full(known))
        bytes += known->stats.queued_bytes - known->stats.lent_bytes;
    pthread_mutex_unlock(&links->lock);
    return bytes;
}

static void port_reset(void *context, uint64_t peer)
{
    struct command *command = ph_links_new_command(COMMAND_RESET);
    command->peer = peer;
    ph_links_push(context, command);
}

static void port_call(void *context, const char *name, const char *endpoint)
{
    struct command *command = ph_links_new_command(COMMAND_CALL);
    ph_text_put(&command->frame, name);
    snprintf(command->text, sizeof command->text, "%s", endpoint);
    ph_links_push(context, command);
}

const struct ph_links_port ph_links_port_calls = {
    .send = port_send,
    .room = port_room,
    .pace = port_pace,
    .backlog = port_backlog,
    .reset = port_reset,
    .queue = port_queue,
    .send_attached = port_send_attached,
    .call = port_call,
};
