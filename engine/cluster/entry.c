#include "engine/cluster/entry.h"

#include "engine/base/slab.h"

/* Records of one size share slabs. Lying between the entries, these would slow mass moves down. */
_Static_assert(sizeof(struct ph_more) < offsetof(struct ph_entry, id) + PH_REF_WORD,
               "no larger than an entry whose id has one character");

const struct ph_rare ph_nothing_rare = {.mail = NULL};

const struct ph_more ph_nothing_more = {.rare = (struct ph_rare *)(uintptr_t)&ph_nothing_rare};

/* Not inlined, so that the later edits of a move do not pay for its registers. */
static __attribute__((noinline)) struct ph_more *add_more(struct ph_entry *entry)
{
    struct ph_more *more = ph_slab_alloc(ph_slabs_of(entry), sizeof *more);
    atomic_init(&more->rare, ph_rcu_load(&ph_nothing_more.rare));
    ph_rcu_publish(&entry->more, more);
    return more;
}

struct ph_more *ph_entry_edit_more(struct ph_entry *entry)
{
    struct ph_more *more = ph_rcu_load(&entry->more);
    return more == &ph_nothing_more ? add_more(entry) : more;
}

struct ph_rare *ph_entry_edit(struct ph_entry *entry)
{
    struct ph_more *more = ph_entry_edit_more(entry);
    struct ph_rare *rare = ph_rcu_load(&more->rare);
    if (rare == &ph_nothing_rare) {
        rare = ph_slab_alloc(ph_slabs_of(entry), sizeof *rare);
        ph_rcu_publish(&more->rare, rare);
    }
    return rare;
}

bool ph_rare_is_empty(const struct ph_rare *rare)
{
    return !rare->mail && !rare->edited_from && !rare->moved_to && !rare->retry_ms && !rare->fit &&
           !rare->seat && !rare->deferred_ms && !rare->merge && !rare->stream && !rare->awaits_ms &&
           !rare->save_ms && !rare->start_ms && !rare->resumed_ms && !rare->unprepared &&
           !rare->copy_stage && !ph_rcu_load(&rare->labeled) && !ph_rcu_load(&rare->unfits) &&
           !atomic_load_explicit(&rare->setting, memory_order_relaxed);
}
