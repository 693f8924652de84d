#include "engine/cluster/entry.h"

#include "engine/base/alloc.h"

const struct ph_rare ph_nothing_rare = {0};

struct ph_rare *ph_entry_edit(struct ph_entry *entry)
{
    struct ph_rare *rare = ph_rcu_load(&entry->rare);
    if (!rare) {
        rare = ph_alloc(sizeof *rare);
        ph_rcu_publish(&entry->rare, rare);
    }
    return rare;
}
