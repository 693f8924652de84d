/* One setting for each hash: number 0 is that of what runs, the replaced lines follow. */
#include "engine/cluster/ended_line.h"

#include <stdio.h>

#include "engine/cluster/inside.h"

enum { NAME_BYTES = sizeof PH_MARK_SETTING + 16 + 1 + 10 };

static size_t name_of(uint64_t child, unsigned number, char name[NAME_BYTES])
{
    return (size_t)snprintf(name, NAME_BYTES, PH_MARK_SETTING "%016llx.%u",
                            (unsigned long long)child, number);
}

static uint64_t get(const struct ph_hub *hub, uint64_t child, unsigned number)
{
    char name[NAME_BYTES];
    size_t length = name_of(child, number, name);
    const struct ph_entry *setting = ph_directory_find_rcu(hub->directory, name, length);
    return setting ? ph_entry_setting(setting) : 0;
}

static void set(struct ph_hub *hub, uint64_t child, unsigned number, uint64_t hash)
{
    char name[NAME_BYTES];
    size_t length = name_of(child, number, name);
    struct ph_entry *setting = ph_directory_make(hub->directory, name, length);
    if (setting) /* else the directory is full, and only the tombstone tells */
        ph_cluster_want(hub, setting, NULL, hash);
}

/* Without a spec all are dropped. An equal hash is written again, because another node may be
 * dropping it. */
static void set_all(struct ph_hub *hub, uint64_t child, const struct ph_spec *spec)
{
    set(hub, child, 0, spec ? ph_spec_runs_hash(spec) : 0);
    for (unsigned i = 0; i < PH_SPEC_REPLACED_MAX; i++) {
        uint64_t hash = spec ? ph_spec_replaced_hash(spec, i) : 0;
        if (!hash && !get(hub, child, i + 1))
            return;
        set(hub, child, i + 1, hash);
    }
}

void ph_ended_line_keep(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (spec && spec->configured)
        set_all(hub, ph_entry_hash(entry), spec);
}

void ph_ended_line_review(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (spec && spec->configured && ph_ref_load(&entry->published))
        (void)ph_past_forget(hub, entry->id, entry->id_length);
}

struct ph_ended_line ph_ended_line_find(const struct ph_hub *hub, const char *id, size_t length)
{
    uint64_t child = ph_name_hash(id, length);
    struct ph_ended_line line = {.runs = hub->cluster ? get(hub, child, 0) : 0};
    for (unsigned i = 0; line.runs && i < PH_SPEC_REPLACED_MAX; i++)
        if (!(line.replaced[i] = get(hub, child, i + 1)))
            break;
    return line;
}

bool ph_ended_line_forget(struct ph_hub *hub, const char *id, size_t length)
{
    uint64_t child = ph_name_hash(id, length);
    bool kept = hub->cluster && get(hub, child, 0);
    if (kept)
        set_all(hub, child, NULL);
    return kept;
}
