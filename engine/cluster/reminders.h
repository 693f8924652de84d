/*
 * The ids whose entries are to be looked at again, each at a time of its own. So a child that waits
 * or retries costs no scan of all others. A reminder has a copy of the id, since the entry may be
 * removed meanwhile. The list is short, and searched from its front. Only the hub's actor uses it.
 */
#ifndef PH_ENGINE_CLUSTER_REMINDERS_H
#define PH_ENGINE_CLUSTER_REMINDERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PH_REMINDERS_MAX = 1024 };

struct ph_reminder {
    uint64_t when_ms;
    uint32_t hash, length;
    char *id;
};

/* Zeros are an empty list. */
struct ph_reminders {
    struct ph_reminder *list; /* PH_REMINDERS_MAX; NULL: there has been none */
    unsigned count;
    uint64_t next_ms; /* the earliest time, if there is any */
};

void ph_reminders_fini(struct ph_reminders *); /* it is empty afterwards */

bool ph_reminders_have(const struct ph_reminders *, const char *id, size_t length);
/* An id has one reminder, with the earliest time that was asked for. The list must not be full. */
void ph_reminders_add(struct ph_reminders *, const char *id, size_t length, uint64_t when_ms);
uint64_t ph_reminders_next_ms(const struct ph_reminders *); /* PH_NEVER: there is none */
/* Removes those whose time has come, and calls `due` for each, which must not add any. */
void ph_reminders_take(struct ph_reminders *, uint64_t now_ms,
                       void (*due)(void *arg, const char *id, size_t length), void *arg);

#endif
