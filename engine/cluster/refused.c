#include "engine/cluster/refused.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/queue.h"
#include "engine/cluster/inside.h"

enum { BOXES_PER_STEP = 1024 };

/* The messages of one child, in either form. */
struct ph_refusal {
    struct ph_refusal *next;
    struct ph_routed_messages messages;
    struct ph_queue boxes;
    int code;
    const char *why;
};

static struct ph_refusal *add(struct ph_refused *refused, int code, const char *why)
{
    struct ph_refusal *refusal = ph_alloc(sizeof *refusal);
    *refusal = (struct ph_refusal){.code = code, .why = why};
    ph_routed_messages_init(&refusal->messages);
    ph_queue_init(&refusal->boxes);
    *(refused->first ? &refused->last->next : &refused->first) = refusal;
    refused->last = refusal;
    return refusal;
}

/* A message that was dropped before has no box. */
static bool take(struct ph_refusal *refusal, struct ph_message_box **box)
{
    struct ph_routed_message message;
    struct ph_queue_node *node;
    if (refusal->messages.first)
        refusal->messages.first->more = 0; /* nobody waits for these numbers */
    if (ph_routed_messages_take(&refusal->messages, &message))
        *box = message.box;
    else if (ph_queue_pop(&refusal->boxes, &node) == PH_QUEUE_OK)
        *box = ph_container_of(node, struct ph_message_box, link);
    else
        return false;
    return true;
}

static void destroy_next(struct ph_hub *hub, bool silently)
{
    struct ph_refused *refused = &hub->cluster->mail.refused;
    struct ph_refusal *refusal = refused->first;
    struct ph_message_box *box;
    if (!take(refusal, &box)) {
        refused->first = refusal->next;
        ph_free(refusal);
    } else if (box) {
        if (silently)
            ph_calls_silence(box->op);
        hub->cluster->mail.dropped++;
        ph_message_box_destroy(box, refusal->code, refusal->why);
    }
}

void ph_refused_work(struct ph_hub *hub)
{
    struct ph_refused *refused = &hub->cluster->mail.refused;
    while (refused->first && ph_allowance_take(&refused->allowance, hub, BOXES_PER_STEP))
        destroy_next(hub, false);
}

void ph_refused_add(struct ph_hub *hub, struct ph_routed_messages *messages, int code,
                    const char *why)
{
    if (!messages->first)
        return;
    ph_routed_messages_put_first(&add(&hub->cluster->mail.refused, code, why)->messages, messages);
    ph_refused_work(hub);
}

void ph_refused_add_boxes(struct ph_hub *hub, struct ph_queue *boxes, int code, const char *why)
{
    if (ph_queue_is_empty(boxes))
        return;
    (void)ph_queue_take_all(boxes, &add(&hub->cluster->mail.refused, code, why)->boxes);
    ph_refused_work(hub);
}

void ph_refused_end(struct ph_hub *hub)
{
    while (hub->cluster->mail.refused.first)
        destroy_next(hub, true);
}
