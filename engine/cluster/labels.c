/* Labels are kept as a copy of the wanted spec with the tags and metadata replaced, whose `asked`
 * refers to the wanted one. If that differs from the present intent, the labels are outdated. See
 * labels.h. */
#include "engine/cluster/labels.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/limits.h"
#include "engine/cluster/directory.h"
#include "engine/hub/hub.h"
#include "engine/hub/registry.h"
#include "engine/spec/spec.h"

static bool same_labels(const struct ph_spec *a, const struct ph_spec *b)
{
    bool same = a->meta_count == b->meta_count && ph_spec_same_tags(a, b);
    for (size_t i = 0; same && i < a->meta_count; i++)
        same = strcmp(a->meta[i].key, b->meta[i].key) == 0 &&
               strcmp(a->meta[i].value, b->meta[i].value) == 0;
    return same;
}

static struct ph_spec *labeled_of(const struct ph_entry *entry)
{
    return atomic_load_explicit(&ph_entry_rare(entry)->labeled, memory_order_acquire);
}

struct ph_spec *ph_labels_shown_rcu(const struct ph_entry *entry)
{
    struct ph_spec *wanted = ph_entry_spec_rcu(entry), *labeled = labeled_of(entry);
    return wanted && labeled && labeled->asked == wanted ? labeled : wanted;
}

/* ---- Labeled specs --------------------------------------------------------------------------- */

/* Puts labels into a spec. Hooks can add or change metadata, but not remove them. */
static int put_labels(struct ph_spec *spec, const struct ph_spec *labels)
{
    struct ph_text tags = PH_TEXT_INIT;
    ph_spec_text(labels, "tags", &tags);
    int rc = ph_spec_set(spec, "tags", ph_text_str(&tags), NULL);
    for (size_t i = 0; rc == 0 && i < labels->meta_count; i++) {
        char key[sizeof "meta." + PH_KEY_MAX];
        snprintf(key, sizeof key, "meta.%s", labels->meta[i].key);
        rc = ph_spec_set(spec, key, labels->meta[i].value, NULL);
    }
    ph_text_fini(&tags);
    return rc;
}

/* Returns the wanted spec with these labels. Consecutive children often have the same ones and
 * share the spec. */
static struct ph_spec *dress(struct ph_hub *hub, struct ph_spec *wanted,
                             const struct ph_spec *labels)
{
    struct ph_spec *last = hub->hooks.labeled;
    if (last && last->asked == wanted && same_labels(last, labels))
        return ph_spec_get(last);
    struct ph_spec *spec = ph_spec_copy(wanted);
    if (put_labels(spec, labels)) {
        ph_spec_put(spec); /* the labels make it too long */
        return NULL;
    }
    spec->asked = ph_spec_get(wanted);
    ph_spec_put(last);
    hub->hooks.labeled = ph_spec_get(spec);
    return spec;
}

/* Labels end with a stop or another spec. Any other new intent has an equal spec, to which the
 * labels are transferred. */
void ph_labels_review(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_spec *wanted = ph_entry_spec_rcu(entry), *labeled = labeled_of(entry);
    if (!labeled)
        return;
    bool newer = entry->clock > ph_entry_rare(entry)->labeled_for;
    if (newer && (!wanted || ph_entry_more(entry)->anew > ph_entry_rare(entry)->labeled_for ||
                  (labeled->asked && !ph_spec_equal(labeled->asked, wanted))))
        ph_directory_label(hub->directory, entry, NULL);
    else if (wanted && labeled->asked != wanted &&
             entry->clock >= ph_entry_rare(entry)->labeled_for)
        ph_directory_label(hub->directory, entry, dress(hub, wanted, labeled));
}

/* Labels are those of the newest instance. */
static bool is_outdated(const struct ph_entry *entry, uint64_t epoch)
{
    return !epoch || epoch < entry->seen_epoch;
}

void ph_labels_note_own(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    struct ph_spec *wanted = ph_entry_spec_rcu(entry), *labeled = labeled_of(entry);
    struct ph_spec *spec = ph_child_spec_rcu(child), *asked = ph_spec_asked(spec);
    uint64_t epoch =
        atomic_load_explicit(&((struct ph_child *)(uintptr_t)child)->epoch, memory_order_relaxed);
    if (!wanted || is_outdated(entry, epoch) || (asked != wanted && !ph_spec_equal(asked, wanted)))
        return; /* it has not begun, or is about to be replaced */
    if (spec == asked || same_labels(spec, wanted)) {
        if (labeled)
            ph_directory_label(hub->directory, entry, NULL);
        return;
    }
    ph_entry_edit(entry)->labeled_epoch = epoch;
    ph_entry_edit(entry)->labeled_for = entry->clock;
    if (!labeled || labeled->asked != wanted || !same_labels(labeled, spec))
        ph_directory_label(hub->directory, entry, dress(hub, wanted, spec));
}

/* ---- Labels in frames ------------------------------------------------------------------------ */

uint64_t ph_labels_of(const struct ph_entry *entry, uint64_t epoch)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    return labeled_of(entry) && epoch == rare->labeled_epoch ? rare->labeled_for : 0;
}

/* Packs the tags as one text, then keys and values of the metadata. */
void ph_labels_pack(const struct ph_entry *entry, struct ph_text *out)
{
    const struct ph_spec *labels = labeled_of(entry);
    struct ph_text tags = PH_TEXT_INIT;
    ph_spec_text(labels, "tags", &tags);
    ph_pack_str(out, ph_text_str(&tags), tags.length);
    ph_pack_array(out, (uint32_t)labels->meta_count * 2);
    for (size_t i = 0; i < labels->meta_count; i++) {
        ph_pack_str(out, labels->meta[i].key, strlen(labels->meta[i].key));
        ph_pack_str(out, labels->meta[i].value, strlen(labels->meta[i].value));
    }
    ph_text_fini(&tags);
}

static void read_label(struct ph_unpack *in, struct ph_spec *spec, const char *name)
{
    size_t length;
    const char *value = ph_unpack_str(in, PH_SPEC_BYTES_MAX, &length);
    char *copy = ph_copy_text(value, length);
    if (!in->broken && (memchr(value, 0, length) || ph_spec_set(spec, name, copy, NULL)))
        ph_unpack_fail(in);
    ph_free(copy);
}

static struct ph_spec *unpack(struct ph_unpack *in)
{
    struct ph_spec *spec = ph_spec_create();
    read_label(in, spec, "tags");
    uint32_t count = ph_unpack_array(in, PH_SPEC_BYTES_MAX);
    if (count % 2)
        ph_unpack_fail(in);
    for (uint32_t i = 0; i < count / 2 && !in->broken; i++) {
        size_t length;
        char name[sizeof "meta." + PH_KEY_MAX];
        const char *key = ph_unpack_str(in, PH_KEY_MAX, &length);
        snprintf(name, sizeof name, "meta.%.*s", (int)length, key);
        read_label(in, spec, name);
    }
    return spec;
}

void ph_labels_read(struct ph_hub *hub, struct ph_entry *entry, uint64_t epoch, uint64_t wanted,
                    struct ph_unpack *frame)
{
    struct ph_spec *labels = wanted ? unpack(frame) : NULL;
    const struct ph_spec *labeled = entry ? labeled_of(entry) : NULL;
    if (!entry || is_outdated(entry, epoch) || frame->broken) {
        ph_spec_put(labels); /* no entry, or an outdated instance */
        return;
    }
    if (!labels && !labeled)
        return;
    if (labels) {
        ph_entry_edit(entry)->labeled_epoch = epoch;
        ph_entry_edit(entry)->labeled_for = wanted;
    }
    if (labels && labeled && same_labels(labels, labeled))
        ph_spec_put(labels);
    else
        ph_directory_label(hub->directory, entry, labels);
    ph_labels_review(hub, entry);
}
