/* See mesh_queue.h. */
#include "ipc/link/mesh_queue.h"

#include <string.h>

#include "engine/base/alloc.h"

enum { TURN_BYTES = 64 * 1024 };

/* Where the subqueue of that hub is linked; the end of the list if there is none. */
static struct ph_mesh_subqueue **find(struct ph_mesh_queue *queue, const char *hub)
{
    struct ph_mesh_subqueue **at = &queue->subqueues;
    while (*at && strcmp((*at)->hub, hub) != 0)
        at = &(*at)->next;
    return at;
}

void ph_mesh_queue_put(struct ph_mesh_queue *queue, const char *hub,
                       struct ph_mesh_message *message)
{
    struct ph_mesh_subqueue **at = find(queue, hub), *subqueue = *at;
    if (!subqueue) {
        size_t length = strlen(hub);
        *at = subqueue = ph_alloc(sizeof *subqueue + length + 1);
        subqueue->end = &subqueue->first;
        subqueue->hub_length = length;
        memcpy(subqueue->hub, hub, length + 1);
    }
    message->number = queue->numbers++;
    *subqueue->end = message;
    subqueue->end = &message->next;
}

/* Puts the first subqueue last. */
static void end_turn(struct ph_mesh_queue *queue)
{
    struct ph_mesh_subqueue *subqueue = queue->subqueues, **end = &queue->subqueues;
    queue->subqueues = subqueue->next;
    while (*end)
        end = &(*end)->next;
    subqueue->next = NULL;
    *end = subqueue;
    subqueue->turn_bytes =
        subqueue->turn_bytes > TURN_BYTES ? subqueue->turn_bytes - TURN_BYTES : 0;
}

static bool has_oldest(const struct ph_mesh_queue *queue, const struct ph_mesh_subqueue *subqueue)
{
    const struct ph_mesh_subqueue *other = queue->subqueues;
    while (other && other->first->number >= subqueue->first->number)
        other = other->next;
    return !other;
}

/* The node's own subqueue comes first if it has the oldest message, and only then. */
static void choose(struct ph_mesh_queue *queue)
{
    struct ph_mesh_subqueue **at = find(queue, ""), *own = *at;
    if (own && has_oldest(queue, own)) {
        *at = own->next;
        own->next = queue->subqueues;
        queue->subqueues = own;
        return;
    }
    while (queue->subqueues &&
           (queue->subqueues == own || queue->subqueues->turn_bytes >= TURN_BYTES))
        end_turn(queue);
}

/* Frees the first message, and its subqueue if that is empty then. */
static void drop_first(struct ph_mesh_queue *queue)
{
    struct ph_mesh_subqueue *subqueue = queue->subqueues;
    struct ph_mesh_message *message = subqueue->first;
    subqueue->first = message->next;
    ph_text_fini(&message->bytes);
    ph_loan_return(message->loan);
    ph_free(message);
    if (subqueue->first)
        return;
    queue->subqueues = subqueue->next;
    ph_free(subqueue);
}

void ph_mesh_queue_pop(struct ph_mesh_queue *queue)
{
    struct ph_mesh_subqueue *subqueue = queue->subqueues;
    bool attachment = subqueue->first->loan;
    subqueue->turn_bytes += subqueue->first->at;
    drop_first(queue);
    if (!attachment)
        choose(queue);
}

void ph_mesh_queue_fini(struct ph_mesh_queue *queue)
{
    while (queue->subqueues)
        drop_first(queue);
}
