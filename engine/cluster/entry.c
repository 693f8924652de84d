#include "engine/cluster/entry.h"

#include "engine/base/slab.h"

const struct ph_rare ph_nothing_rare = {.anew = 0};

struct ph_rare *ph_entry_edit(struct ph_entry *entry)
{
    struct ph_rare *rare = ph_rcu_load(&entry->rare);
    if (!rare) {
        rare = ph_slab_alloc(ph_slabs_of(entry), sizeof *rare);
        ph_rcu_publish(&entry->rare, rare);
    }
    return rare;
}

bool ph_rare_is_empty(const struct ph_rare *rare)
{
    return !rare->mail && !rare->anew && !rare->retained && !rare->moved_to && !rare->retry_ms &&
           !rare->fit && !rare->merge && !ph_rcu_load(&rare->labeled) &&
           !ph_rcu_load(&rare->unfits) &&
           !atomic_load_explicit(&rare->setting, memory_order_relaxed);
}
