/*
 * The history of a hub: a ring of event records, each with a sequence number and the number of the
 * record that caused it.
 *
 * The hub's actor writes. Any thread may read within an RCU read section (ph_rcu_enter), and never
 * waits for the writer. Records are stored in chunks, which are filled from front to back;
 * `committed` tells readers how far. When there are PH_HISTORY_CHUNKS chunks, a new one replaces
 * the oldest, which is freed after a grace period. So a record needs no allocation of its own.
 */
#ifndef PH_ENGINE_HUB_HISTORY_H
#define PH_ENGINE_HUB_HISTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/prochub.h"

struct ph_history;

struct ph_history *ph_history_create(void);
void ph_history_destroy(struct ph_history *); /* nobody may use it any more */

/* Hub's actor: copies `record` and returns its sequence number. Texts of more than 4,000 bytes, and
 * types and ids of more than 255, are cut. A cause that is not an earlier record is ignored. */
uint64_t ph_history_append(struct ph_history *, const struct ph_record *record);

/* The same for a caller that knows the lengths of the texts. Any that is too long is cut. */
struct ph_record_sizes {
    uint8_t type, id;
    uint32_t text;
};
struct ph_record_sizes ph_record_measure(const struct ph_record *);
uint64_t ph_history_append_sized(struct ph_history *, const struct ph_record *,
                                 struct ph_record_sizes);

/* Any thread: the newest sequence number; 0: no record. */
uint64_t ph_history_last(const struct ph_history *);

/* Any thread, in a read section: calls `fn` for the records after number `after`, oldest first,
 * until it returns false. A record is valid until the end of the read section. Returns the number
 * of the oldest stored record, so that the caller sees whether it has missed some. */
uint64_t ph_history_each_rcu(const struct ph_history *, uint64_t after,
                             bool (*fn)(void *arg, const struct ph_record *), void *arg);

#endif
