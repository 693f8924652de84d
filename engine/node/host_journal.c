/*
 * Reads a hub's journal when the hub is created, and posts its records as the hub's first events.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/node/host.h"
#include "engine/node/node.h"

/* The records of a journal, collected before they are posted. */
struct reading {
    struct ph_queue events;
};

static void keep(struct reading *reading, struct ph_event *event, struct ph_text *bytes)
{
    if (bytes)
        event->journal.record = *bytes;
    ph_queue_push(&reading->events, &event->link);
}

static void journal_read(void *arg, struct ph_text *record)
{
    keep(arg, ph_event_create(PH_EVENT_JOURNAL), record);
}

static void journal_flaw(void *arg, enum ph_journal_flaw flaw, struct ph_text *bytes,
                         const char *text)
{
    struct ph_event *event = ph_event_create(PH_EVENT_JOURNAL);
    event->journal.flaw = flaw;
    event->journal.text = ph_copy_text(text, strlen(text));
    keep(arg, event, bytes);
}

/* The hub runs from its first event on, and must find its journal open then. */
static void tell_read(struct ph_host *host, struct reading *reading)
{
    struct ph_queue_node *node;
    while (ph_queue_pop(&reading->events, &node) == PH_QUEUE_OK)
        ph_host_post_system(host, ph_container_of(node, struct ph_event, link));
}

static void journal_done(void *arg, const struct ph_journal_answer *answer)
{
    struct ph_event *event = ph_event_create(PH_EVENT_JOURNAL);
    event->journal.done = answer->done;
    event->journal.code = answer->code;
    event->journal.text = answer->text ? ph_copy_text(answer->text, strlen(answer->text)) : NULL;
    event->journal.renewed = answer->renewed;
    event->journal.bytes = answer->bytes;
    ph_host_post_system(arg, event);
}

static void journal_copied(void *arg, enum ph_copy_news news, const char *text)
{
    struct ph_event *event = ph_event_create(PH_EVENT_JOURNAL);
    event->journal.of_copy = news;
    event->journal.text = ph_copy_text(text, strlen(text));
    ph_host_post_system(arg, event);
}

int ph_host_read_journal(struct ph_host *host, struct ph_error *error)
{
    if (!host->node->state)
        return 0;
    struct reading reading;
    const struct ph_journal_owner owner = {
        .reader = {.record = journal_read, .flaw = journal_flaw, .arg = &reading},
        .done = journal_done,
        .copied = journal_copied,
        .arg = host,
    };
    ph_queue_init(&reading.events);
    /* No other thread knows the host yet. */
    atomic_store_explicit(&host->reading, true, memory_order_relaxed);
    atomic_fetch_add_explicit(&host->node->reading, 1, memory_order_relaxed);
    int rc = ph_journal_open(host->node->state, host->hub.name, &owner, &host->journal, error);
    tell_read(host, &reading); /* also after an error: the events are freed with the host */
    return rc;
}

void ph_host_end_journal(struct ph_host *host)
{
    if (!host->node->state)
        return;
    struct ph_text why = PH_TEXT_INIT;
    struct ph_event *event = ph_event_create(PH_EVENT_JOURNAL);
    event->journal.last = true;
    event->journal.code = ph_journal_fault(host->journal, &why);
    event->journal.text = why.data;
    event->journal.bytes = ph_journal_bytes(host->journal);
    ph_journal_begin_copies(host->journal, host->hub.name);
    ph_host_post_system(host, event);
}
