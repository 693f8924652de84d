/* Writes the events of a hub into its history and to its trace port. The hub's actor only. */
#ifndef PH_ENGINE_HUB_RECORD_H
#define PH_ENGINE_HUB_RECORD_H

#include <string.h>

#include "engine/hub/history.h"

struct ph_hub;

/* Adds a record, and returns its sequence number. `cause`: the number of an earlier record, or 0.
 */
uint64_t ph_hub_record(struct ph_hub *, const char *type, const char *id, uint64_t cause,
                       const char *format, ...) __attribute__((format(printf, 5, 6)));

/* The same with a finished text. Formatting takes longer than the record itself, so the children of
 * a batch share one text. */
uint64_t ph_hub_record_text(struct ph_hub *, const char *type, const char *id, uint64_t cause,
                            const char *text);

/* Adds a record, and sets its sequence number and its time. */
void ph_hub_append(struct ph_hub *, struct ph_record *);
void ph_hub_append_sized(struct ph_hub *, struct ph_record *, struct ph_record_sizes);

/* For records that come by the million. `key` is the id in a child or an entry (table.h), and
 * `type` a literal, so that neither has to be measured. */
static inline __attribute__((always_inline)) uint64_t
ph_hub_record_key(struct ph_hub *hub, const char *type, const char *key, uint64_t cause,
                  const char *text)
{
    struct ph_record record = {.cause = cause, .type = type, .id = key, .text = text};
    const struct ph_record_sizes sizes = {(uint8_t)strlen(type), (uint8_t)key[-1],
                                          *text ? (uint32_t)strlen(text) : 0};
    ph_hub_append_sized(hub, &record, sizes);
    return record.seq;
}

#endif
