/*
 * What all parts of a hub use: its history, its clock, and the results of requests.
 */
#include "engine/hub/hub.h"

#include <stdarg.h>
#include <string.h>

#include "engine/base/alloc.h"

void ph_hub_append_sized(struct ph_hub *hub, struct ph_record *record, struct ph_record_sizes sizes)
{
    record->now_ms = hub->now_ms;
    record->seq = ph_history_append_sized(hub->history, record, sizes);
    hub->snapshot.events = record->seq;
    hub->ports.trace->record(hub->ports.context, record);
}

void ph_hub_append(struct ph_hub *hub, struct ph_record *record)
{
    ph_hub_append_sized(hub, record, ph_record_measure(record));
}

uint64_t ph_hub_record_text(struct ph_hub *hub, const char *type, const char *id, uint64_t cause,
                            const char *text)
{
    struct ph_record record = {
        .cause = cause,
        .type = type,
        .id = id,
        .text = text,
    };
    ph_hub_append(hub, &record);
    return record.seq;
}

uint64_t ph_hub_record(struct ph_hub *hub, const char *type, const char *id, uint64_t cause,
                       const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    ph_format(text, sizeof text, format, args);
    va_end(args);
    return ph_hub_record_text(hub, type, id, cause, text);
}

void ph_hub_finish_op(struct ph_hub *hub, struct ph_op *op, int code, const char *text)
{
    if (!op)
        return;
    op->finish_code = code;
    op->finish_text = text ? ph_copy_text(text, strlen(text)) : NULL;
    op->next = NULL;
    *hub->done_last = op;
    hub->done_last = &op->next;
}

void ph_hub_answer(struct ph_hub *hub, struct ph_event *event, int code, const char *text)
{
    ph_hub_finish_op(hub, event->op, code, text);
    event->op = NULL;
}

bool ph_hub_allows_for_stall(struct ph_hub *hub, struct ph_hub_timer *timer, uint64_t limit_ms,
                             uint8_t *stalls)
{
    uint64_t until_ms = ph_deadline(hub->woke_ms, limit_ms);
    if (!hub->woke_ms || until_ms <= hub->now_ms || *stalls >= PH_STALLS_MAX)
        return false;
    ++*stalls;
    ph_wheel_add(&hub->wheel, &timer->timer, until_ms);
    return true;
}

uint64_t ph_hub_clock(struct ph_hub *hub)
{
    uint64_t time = hub->keeps_time ? hub->epoch_offset_ms + hub->now_ms : 0;
    hub->last_epoch = hub->last_epoch < time ? time : hub->last_epoch + 1;
    return hub->last_epoch;
}
