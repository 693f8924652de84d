/* The value of a setting is the hash of its job, or 0. See failed_jobs.h. */
#include "engine/cluster/failed_jobs.h"

#include "engine/cluster/inside.h"

#define NAME PH_MARK_SETTING "failed.000"

enum { CHOICES = 2, DIGITS = 3 };
_Static_assert(PH_FAILED_JOB_SLOTS == 1 << 4 * DIGITS, "the digits name every slot");

struct slot {
    char name[sizeof NAME];
    uint64_t hash, clock; /* 0: it is free */
};

/* Without printf, since each stop of a child comes here. */
static struct slot slot_of(const struct ph_hub *hub, uint64_t hash, unsigned choice)
{
    struct slot slot = {.name = NAME};
    for (unsigned i = 0; i < DIGITS; i++)
        slot.name[sizeof NAME - 2 - i] = "0123456789abcdef"[hash >> 4 * (DIGITS * choice + i) & 15];
    const struct ph_entry *entry =
        ph_directory_find_rcu(hub->directory, slot.name, sizeof NAME - 1);
    slot.hash = entry ? ph_entry_setting(entry) : 0;
    slot.clock = slot.hash ? entry->clock : 0;
    return slot;
}

static void set(struct ph_hub *hub, const struct slot *slot, uint64_t hash)
{
    struct ph_entry *entry = ph_directory_make(hub->directory, slot->name, sizeof NAME - 1);
    if (entry) /* else the directory is full */
        ph_cluster_want(hub, entry, NULL, hash);
}

bool ph_failed_jobs_has(struct ph_hub *hub, uint64_t hash)
{
    return slot_of(hub, hash, 0).hash == hash || slot_of(hub, hash, 1).hash == hash;
}

/* A failure that is known is written again, because another node may be dropping it. */
static void add(struct ph_hub *hub, uint64_t hash)
{
    struct slot first = slot_of(hub, hash, 0), second = slot_of(hub, hash, 1);
    bool takes_second = second.hash == hash || (first.hash != hash && second.clock < first.clock);
    set(hub, takes_second ? &second : &first, hash);
}

/* Two nodes may have chosen different slots at the same time. */
static void drop(struct ph_hub *hub, uint64_t hash)
{
    for (unsigned choice = 0; choice < CHOICES; choice++) {
        struct slot slot = slot_of(hub, hash, choice);
        if (slot.hash == hash)
            set(hub, &slot, 0);
    }
}

void ph_failed_jobs_note(struct ph_hub *hub, uint64_t hash, bool failed)
{
    (failed ? add : drop)(hub, hash);
}
