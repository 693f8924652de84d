/* Entries share their terms (intent_version.h). A small cache finds those that were used lately;
 * others may exist twice, which only costs memory. */
#include "engine/base/prng.h"
#include "engine/base/slab.h"
#include "engine/cluster/directory_inside.h"
#include "engine/spec/spec.h"

const struct ph_terms ph_no_terms = {.spec = NULL};

static struct ph_terms **cached(struct ph_directory *directory, const struct ph_terms *terms)
{
    uint64_t hash = ph_mix((uintptr_t)terms->spec ^ terms->author, terms->title_or_ms);
    return &directory->terms[hash % PH_TERMS_CACHED];
}

static bool is_equal(const struct ph_terms *a, const struct ph_terms *b)
{
    return a->spec == b->spec && a->author == b->author && a->title_or_ms == b->title_or_ms;
}

static struct ph_terms *share(struct ph_directory *directory, const struct ph_terms *wanted)
{
    struct ph_terms **slot = cached(directory, wanted);
    if (!*slot || !is_equal(*slot, wanted)) {
        *slot = ph_slab_alloc(directory->slabs, sizeof **slot);
        (*slot)->spec = wanted->spec ? ph_spec_get(wanted->spec) : NULL;
        (*slot)->author = wanted->author;
        (*slot)->title_or_ms = wanted->title_or_ms;
    }
    (*slot)->users++;
    return *slot;
}

void ph_directory_leave_terms(struct ph_directory *directory, struct ph_terms *terms)
{
    if (terms == &ph_no_terms || --terms->users)
        return;
    if (*cached(directory, terms) == terms)
        *cached(directory, terms) = NULL;
    ph_directory_discard_spec(directory, terms->spec);
    ph_directory_discard(directory, terms, ph_slab_free);
}

void ph_directory_set_terms(struct ph_directory *directory, struct ph_entry *entry,
                            const struct ph_terms *wanted)
{
    struct ph_terms *before = ph_rcu_load(&entry->terms);
    ph_rcu_publish(&entry->terms, share(directory, wanted));
    ph_directory_leave_terms(directory, before);
}
