#include "engine/cluster/message_list.h"

#include "engine/base/alloc.h"

enum { RANGES_SEARCHED = 64 /* so many senders may flood one child at a time */ };

void ph_routed_messages_init(struct ph_routed_messages *messages)
{
    *messages = (struct ph_routed_messages){.last = &messages->first};
}

static bool extend_range(struct ph_routed_message *range, const struct ph_routed_message *dropped)
{
    for (unsigned i = 0; range && i < RANGES_SEARCHED; i++, range = range->next)
        if (range->origin == dropped->origin && range->stream == dropped->stream &&
            range->number + range->more + 1 == dropped->number) {
            range->more++;
            return true;
        }
    return false;
}

void ph_routed_messages_add(struct ph_routed_messages *messages,
                            const struct ph_routed_message *message)
{
    if (!message->box && extend_range(messages->ranges, message))
        return;
    struct ph_routed_message *copy = ph_alloc(sizeof *copy);
    *copy = *message;
    copy->next = NULL;
    *messages->last = copy;
    messages->last = &copy->next;
    messages->count++;
    if (message->box)
        messages->ranges = NULL;
    else if (!messages->ranges)
        messages->ranges = copy;
}

bool ph_routed_messages_take(struct ph_routed_messages *messages, struct ph_routed_message *message)
{
    struct ph_routed_message *first = messages->first;
    if (!first)
        return false;
    *message = *first;
    message->more = 0;
    if (first->more) {
        first->number++;
        first->more--;
        return true;
    }
    if (messages->ranges == first)
        messages->ranges = first->next;
    messages->first = first->next;
    if (!messages->first)
        messages->last = &messages->first;
    messages->count--;
    ph_free(first);
    return true;
}

void ph_routed_messages_put_first(struct ph_routed_messages *messages,
                                  struct ph_routed_messages *earlier)
{
    if (!earlier->first)
        return;
    *earlier->last = messages->first;
    if (!messages->first)
        messages->last = earlier->last;
    messages->first = earlier->first;
    messages->count += earlier->count;
    ph_routed_messages_init(earlier);
}
