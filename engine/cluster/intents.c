/* Packs and reads records of intents. Entries often share a spec, so each spec is packed once per
 * record, and a reader reuses the specs that it has read recently. See intents.h. */
#include "engine/cluster/intents.h"

#include <string.h>

#include <xxhash.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/cluster/journal.h"
#include "engine/spec/spec_pack.h"

/* ---- Writing --------------------------------------------------------------------------------- */

static uint32_t spec_index(struct ph_intents *intents, const struct ph_spec *spec)
{
    if (!spec)
        return 0;
    for (uint32_t i = intents->spec_count; i > 0; i--)
        if (intents->specs[i - 1] == spec)
            return i;
    intents->specs[intents->spec_count] = spec;
    return ++intents->spec_count;
}

/* Fields per entry: id, clock, author, number of its spec (0: stopped), setting; clock and author
 * of its pin, the pin. */
void ph_intents_add(struct ph_intents *intents, const struct ph_entry *entry_const)
{
    struct ph_entry *entry = (struct ph_entry *)(uintptr_t)entry_const;
    ph_pack_str(&intents->entries, entry->id, entry->id_length);
    ph_pack_uint(&intents->entries, entry->version.clock);
    ph_pack_uint(&intents->entries, entry->version.author);
    ph_pack_uint(&intents->entries, spec_index(intents, ph_entry_spec_rcu(entry)));
    ph_pack_uint(&intents->entries, ph_entry_setting(entry));
    ph_pack_uint(&intents->entries, entry->pinned.clock);
    ph_pack_uint(&intents->entries, entry->pinned.author);
    ph_pack_uint(&intents->entries, atomic_load_explicit(&entry->pin, memory_order_relaxed));
    intents->count++;
}

void ph_intents_pack(struct ph_intents *intents, struct ph_text *body)
{
    struct ph_text spec = PH_TEXT_INIT;
    ph_pack_array(body, intents->spec_count);
    for (uint32_t i = 0; i < intents->spec_count; i++) {
        ph_text_clear(&spec);
        ph_spec_pack(intents->specs[i], &spec);
        ph_pack_bin(body, spec.data, spec.length);
    }
    ph_pack_array(body, intents->count);
    ph_text_append(body, ph_text_str(&intents->entries), intents->entries.length);
    ph_text_fini(&spec);
    ph_text_fini(&intents->entries);
    *intents = (struct ph_intents){.count = 0};
}

/* ---- For members of older protocols --------------------------------------------------------- */

static void put_spec_for(uint32_t protocol, struct ph_unpack *record, struct ph_text *frame)
{
    size_t length;
    struct ph_unpack in;
    struct ph_text bytes = PH_TEXT_INIT;
    const void *whole = ph_unpack_bin(record, PH_SPEC_PACKED_MAX, &length);
    ph_unpack_init(&in, whole, length);
    struct ph_spec *spec = ph_spec_unpack(&in);
    ph_assert(spec); /* this node has packed it */
    ph_spec_pack_for(protocol, spec, &bytes);
    ph_pack_bin(frame, bytes.data, bytes.length);
    ph_spec_put(spec);
    ph_text_fini(&bytes);
}

void ph_intents_put_for(uint32_t protocol, const struct ph_text *record, struct ph_text *frame)
{
    struct ph_unpack in;
    if (protocol >= PH_PROTOCOL_EXTRAS) {
        ph_text_append(frame, record->data, record->length);
        return;
    }
    ph_unpack_init(&in, record->data, record->length);
    uint32_t count = ph_unpack_array(&in, PH_INTENTS_MAX);
    ph_pack_array(frame, count);
    for (uint32_t i = 0; i < count; i++)
        put_spec_for(protocol, &in, frame);
    ph_text_append(frame, (const char *)in.at, (size_t)(in.end - in.at));
}

int ph_intents_check_protocol(const struct ph_hub *hub, uint32_t protocol, const char *what,
                              struct ph_error *error)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; cluster && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (ph_member_is_linked(member) && member->protocol < protocol)
            return ph_error_set(error, PH_EREFUSED,
                                "%s: node '%s' is of an older version, which does not know that: "
                                "upgrade it first, or leave it out",
                                what, member->info.name);
    }
    return 0;
}

int ph_intents_check(const struct ph_hub *hub, const struct ph_spec *spec, struct ph_error *error)
{
    const char *key;
    uint32_t protocol = ph_spec_protocol(spec, &key);
    return ph_intents_check_protocol(hub, protocol, key, error);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static struct ph_spec *known_spec(struct ph_cluster *cluster, uint64_t hash, const void *bytes,
                                  size_t length)
{
    for (unsigned i = 0; i < PH_SPECS_KNOWN; i++) {
        struct ph_known_spec *known = &cluster->specs[i];
        if (known->spec && known->hash == hash && known->bytes.length == length &&
            memcmp(known->bytes.data, bytes, length) == 0)
            return known->spec;
    }
    return NULL;
}

/* Reads a spec, or finds it among those read recently. Borrowed from that list. */
static struct ph_spec *read_spec(struct ph_cluster *cluster, struct ph_unpack *frame)
{
    size_t length;
    struct ph_unpack in;
    const void *bytes = ph_unpack_bin(frame, PH_SPEC_PACKED_MAX, &length);
    uint64_t hash = XXH3_64bits(bytes, length);
    struct ph_spec *spec = known_spec(cluster, hash, bytes, length);
    if (spec || frame->broken)
        return spec;
    ph_unpack_init(&in, bytes, length);
    spec = ph_spec_unpack(&in);
    if (!spec || ph_unpack_end(&in) < 0) {
        ph_spec_put(spec);
        ph_unpack_fail(frame);
        return NULL;
    }
    struct ph_known_spec *known = &cluster->specs[cluster->specs_next++ % PH_SPECS_KNOWN];
    ph_spec_put(known->spec);
    ph_text_clear(&known->bytes);
    ph_text_append(&known->bytes, bytes, length);
    known->hash = hash;
    known->spec = spec;
    return spec;
}

/* Ids of children, and of hub-wide settings (`drain NODE`, `moves order`, marks.c). The latter
 * contain a blank, so that they never equal the id of a child. */
static bool is_id(const char *id, size_t length)
{
    return ph_id_is_valid(id, length) || (length > 6 && memcmp(id, "drain ", 6) == 0) ||
           (length == sizeof PH_MOVES_SETTING - 1 && memcmp(id, PH_MOVES_SETTING, length) == 0);
}

static void read_intent(struct ph_hub *hub, struct ph_unpack *frame, struct ph_spec **specs,
                        uint32_t spec_count)
{
    struct ph_cluster *cluster = hub->cluster;
    size_t length;
    struct ph_intent intent;
    const char *id = ph_unpack_str(frame, PH_ID_MAX, &length);
    intent.version.clock = ph_unpack_uint(frame, UINT64_MAX / 2);
    intent.version.author = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t index = ph_unpack_uint(frame, spec_count);
    intent.setting = ph_unpack_uint(frame, UINT64_MAX);
    intent.pinned.clock = ph_unpack_uint(frame, UINT64_MAX / 2);
    intent.pinned.author = ph_unpack_uint(frame, UINT64_MAX);
    intent.pin = ph_unpack_uint(frame, UINT64_MAX);
    if (!frame->broken && !is_id(id, length))
        ph_unpack_fail(frame);
    if (frame->broken)
        return;
    intent.spec = index ? specs[index - 1] : NULL;
    struct ph_entry *entry = ph_directory_make(cluster->directory, id, length);
    if (!entry)
        return;
    if (intent.version.clock > hub->last_epoch)
        hub->last_epoch = intent.version.clock;
    if (intent.pinned.clock > hub->last_epoch)
        hub->last_epoch = intent.pinned.clock;
    bool setting = intent.setting || ph_entry_setting(entry);
    if (length > sizeof PH_MARK_SETTING &&
        strncmp(id, PH_MARK_SETTING, sizeof PH_MARK_SETTING - 1) == 0)
        setting = false; /* who starts the job next reads it */
    if (!ph_directory_want(cluster->directory, entry, &intent, hub->now_ms))
        return;
    ph_journal_note(hub, entry);
    if (cluster->journal.restoring) /* the child ran before this node's restart */
        ph_entry_ran(entry);
    if (setting)
        ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
    else
        ph_cluster_touch(hub, entry);
}

void ph_intents_read(struct ph_hub *hub, struct ph_unpack *frame)
{
    struct ph_spec *specs[PH_INTENTS_MAX];
    uint32_t spec_count = ph_unpack_array(frame, PH_INTENTS_MAX);
    for (uint32_t i = 0; i < spec_count && !frame->broken; i++) {
        specs[i] = read_spec(hub->cluster, frame);
        if (specs[i])
            ph_spec_get(specs[i]); /* reading more specs may drop this one from the list */
        else
            spec_count = i;
    }
    uint32_t count = ph_unpack_array(frame, PH_INTENTS_MAX);
    for (uint32_t i = 0; i < count && !frame->broken; i++)
        read_intent(hub, frame, specs, spec_count);
    for (uint32_t i = 0; i < spec_count; i++)
        ph_spec_put(specs[i]);
}

void ph_intents_fini(struct ph_cluster *cluster)
{
    for (unsigned i = 0; i < PH_SPECS_KNOWN; i++) {
        ph_text_fini(&cluster->specs[i].bytes);
        ph_spec_put(cluster->specs[i].spec);
    }
}
