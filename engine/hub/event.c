/* The table of event types, and for each type a function that frees what its events own. */
#include "engine/hub/event.h"

#include <stddef.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/op.h"
#include "engine/base/pool.h"
#include "engine/spec/id_set.h"
#include "engine/spec/specs.h"

static const struct {
    const char *name;
    uint8_t priority;
} types[] = {
#define PH_EVENT_ROW(type, text, default_priority) \
    [type] = {.name = text, .priority = default_priority},
    PH_EVENT_MAP(PH_EVENT_ROW)
#undef PH_EVENT_ROW
};

const char *ph_event_name(enum ph_event_type type)
{
    return types[type].name;
}

/* An event ends behind the member that its type uses. Only frequent types are listed: clearing and
 * caching bytes that nobody reads is a good part of what such an event costs. 0: a complete one. */
#define PH_EVENT_SIZE(member) \
    (offsetof(struct ph_event, member) + sizeof((struct ph_event *)0)->member)
static const uint16_t sizes[PH_EVENT_TYPES] = {
    [PH_EVENT_DISPATCH] = PH_EVENT_SIZE(dispatch), [PH_EVENT_SEND] = PH_EVENT_SIZE(send),
    [PH_EVENT_CHILD_UP] = PH_EVENT_SIZE(child),    [PH_EVENT_CHILD_DOWN] = PH_EVENT_SIZE(child),
    [PH_EVENT_FRAME] = PH_EVENT_SIZE(frame),       [PH_EVENT_JOB] = PH_EVENT_SIZE(op),
    [PH_EVENT_TICK] = PH_EVENT_SIZE(op),
};

static size_t size_of(enum ph_event_type type)
{
    return sizes[type] ? sizes[type] : sizeof(struct ph_event);
}

struct ph_event *ph_event_create(enum ph_event_type type)
{
    struct ph_event *event = memset(ph_pool_take(size_of(type)), 0, size_of(type));
    event->type = type;
    event->gated.priority = types[type].priority;
    return event;
}

struct ph_event *ph_event_create_dispatch(const char *name)
{
    size_t length = strlen(name);
    struct ph_event *event = ph_pool_take(PH_EVENT_SIZE(dispatch));
    memset(event, 0, offsetof(struct ph_event, dispatch.name));
    event->type = PH_EVENT_DISPATCH;
    event->gated.priority = types[PH_EVENT_DISPATCH].priority;
    length = length < PH_NAME_MAX ? length : PH_NAME_MAX;
    event->dispatch.name_length = (uint8_t)length;
    ph_copy_short(event->dispatch.name, name, length);
    event->dispatch.name[length] = '\0';
    return event;
}

static void release_dispatch(struct ph_event *event)
{
    ph_free(event->dispatch.payload);
    ph_free(event->dispatch.nodes);
    if (event->dispatch.lock)
        ph_event_destroy(event->dispatch.lock);
}

static void release_start(struct ph_event *event)
{
    ph_specs_destroy(event->start.specs);
    ph_id_set_destroy(event->start.may_return);
    ph_ids_fini(&event->start.ids);
    ph_spec_put(event->start.spec);
}

static void release_target(struct ph_event *event)
{
    ph_specs_destroy(event->target.recalled);
    ph_id_set_destroy(event->target.may_return);
    ph_id_set_destroy(event->target.missing);
    ph_ids_fini(&event->target.ids);
}

static void release_place(struct ph_event *event)
{
    ph_id_set_destroy(event->place.missing);
    ph_ids_fini(&event->place.ids);
}

static void release_hook(struct ph_event *event)
{
    ph_free(event->hook.exec);
    ph_free(event->hook.edits);
}

static void release_hook_done(struct ph_event *event)
{
    ph_free(event->hook_done.text);
    ph_spec_put(event->hook_done.spec);
    for (uint32_t i = 0; event->hook_done.earlier_specs && i < event->hook_done.earlier; i++)
        ph_spec_put(event->hook_done.earlier_specs[i]);
    ph_free(event->hook_done.earlier_specs);
}

static void release_linked(struct ph_event *event)
{
    ph_free(event->linked);
}

static void release_frame(struct ph_event *event)
{
    ph_text_fini(&event->frame.bytes);
    ph_text_fini(&event->frame.attachment);
}

static void release_answer(struct ph_event *event)
{
    ph_free(event->answer.text);
    ph_text_fini(&event->answer.reply);
}

static void release_journal(struct ph_event *event)
{
    ph_free(event->journal.text);
    ph_text_fini(&event->journal.record);
}

static void release_note(struct ph_event *event)
{
    ph_free(event->note.id);
    ph_free(event->note.type);
    ph_free(event->note.text);
}

static void release_send(struct ph_event *event)
{
    ph_free(event->send.id);
    if (event->send.box)
        ph_message_box_destroy(event->send.box, PH_ESTOPPING, "the hub is stopping");
}

static void release_child(struct ph_event *event)
{
    ph_free(event->child.exit);
    ph_text_fini(&event->child.saved);
    ph_block_hashes_fini(&event->child.hashes);
}

static void release_reports(struct ph_event *event)
{
    ph_plain_reports_fini(&event->reports);
}

static void release_options(struct ph_event *event)
{
    ph_free(event->options.said);
}

/* NULL: events of that type own nothing */
static void (*const releases[PH_EVENT_TYPES])(struct ph_event *) = {
    [PH_EVENT_START] = release_start,          [PH_EVENT_STOP] = release_target,
    [PH_EVENT_RESTART] = release_target,       [PH_EVENT_SIGNAL] = release_target,
    [PH_EVENT_RETRY_MOVE] = release_target,    [PH_EVENT_FORGET] = release_target,
    [PH_EVENT_DISPATCH] = release_dispatch,    [PH_EVENT_HOOK_ADD] = release_hook,
    [PH_EVENT_HOOK_REMOVE] = release_hook,     [PH_EVENT_HOOK_DONE] = release_hook_done,
    [PH_EVENT_CHILD_DOWN] = release_child,     [PH_EVENT_CHILD_NOT_SAVED] = release_child,
    [PH_EVENT_CHILD_COPIED] = release_child,   [PH_EVENT_CHILD_MERGED] = release_child,
    [PH_EVENT_CHILD_NOTE] = release_note,      [PH_EVENT_LOOKED] = release_note,
    [PH_EVENT_FRAME] = release_frame,          [PH_EVENT_PIN] = release_place,
    [PH_EVENT_DRAIN] = release_place,          [PH_EVENT_QUORUM] = release_place,
    [PH_EVENT_MOVES] = release_place,          [PH_EVENT_SEND] = release_send,
    [PH_EVENT_ANSWER] = release_answer,        [PH_EVENT_JOURNAL] = release_journal,
    [PH_EVENT_OPTIONS] = release_options,      [PH_EVENT_JUDGE] = release_start,
    [PH_EVENT_LINKED] = release_linked,        [PH_EVENT_REPORTS] = release_reports,
    [PH_EVENT_CHILD_SNAPSHOT] = release_child, [PH_EVENT_OUTDATED] = release_start,
    [PH_EVENT_RELEASED] = release_start,
};

static __attribute__((noinline)) void destroy_any(struct ph_event *event)
{
    if (event->op)
        ph_op_complete(event->op, PH_ESTOPPING, "the hub is stopping");
    if (releases[event->type])
        releases[event->type](event);
    ph_pool_give(event, size_of(event->type));
}

void ph_event_destroy(struct ph_event *event)
{
    /* Custom events come by the million, and most own a payload at most. */
    if (event->type == PH_EVENT_DISPATCH && !event->op && !event->dispatch.nodes &&
        !event->dispatch.lock) {
        ph_free(event->dispatch.payload);
        ph_pool_give(event, PH_EVENT_SIZE(dispatch));
    } else {
        destroy_any(event);
    }
}
