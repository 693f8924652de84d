#include "engine/cluster/reminders.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/wheel.h"
#include "engine/strategy/rendezvous.h"

void ph_reminders_fini(struct ph_reminders *reminders)
{
    for (unsigned i = 0; i < reminders->count; i++)
        ph_free(reminders->list[i].id);
    ph_free(reminders->list);
    *reminders = (struct ph_reminders){0};
}

static struct ph_reminder *find(const struct ph_reminders *reminders, const char *id, size_t length)
{
    uint32_t hash = (uint32_t)ph_name_hash(id, length);
    for (unsigned i = 0; i < reminders->count; i++) {
        struct ph_reminder *at = &reminders->list[i];
        if (at->hash == hash && at->length == length && memcmp(at->id, id, length) == 0)
            return at;
    }
    return NULL;
}

bool ph_reminders_have(const struct ph_reminders *reminders, const char *id, size_t length)
{
    return find(reminders, id, length);
}

uint64_t ph_reminders_next_ms(const struct ph_reminders *reminders)
{
    return reminders->count ? reminders->next_ms : PH_NEVER;
}

void ph_reminders_add(struct ph_reminders *reminders, const char *id, size_t length,
                      uint64_t when_ms)
{
    ph_assert(reminders->count < PH_REMINDERS_MAX);
    if (when_ms <= ph_reminders_next_ms(reminders))
        reminders->next_ms = when_ms;
    if (!reminders->list)
        reminders->list = ph_alloc(PH_REMINDERS_MAX * sizeof *reminders->list);
    struct ph_reminder *known = find(reminders, id, length);
    if (!known)
        reminders->list[reminders->count++] = (struct ph_reminder){
            .when_ms = when_ms,
            .hash = (uint32_t)ph_name_hash(id, length),
            .length = (uint32_t)length,
            .id = ph_copy_text(id, length),
        };
    else if (when_ms < known->when_ms)
        known->when_ms = when_ms;
}

void ph_reminders_take(struct ph_reminders *reminders, uint64_t now_ms,
                       void (*due)(void *arg, const char *id, size_t length), void *arg)
{
    if (now_ms < ph_reminders_next_ms(reminders))
        return;
    unsigned kept = 0;
    reminders->next_ms = PH_NEVER;
    for (unsigned i = 0; i < reminders->count; i++) {
        struct ph_reminder at = reminders->list[i];
        if (at.when_ms <= now_ms) {
            due(arg, at.id, at.length);
            ph_free(at.id);
            continue;
        }
        reminders->list[kept++] = at;
        if (at.when_ms < reminders->next_ms)
            reminders->next_ms = at.when_ms;
    }
    reminders->count = kept;
}
