/* Packs and reads records of intents. Entries often share a spec, so each spec is packed once per
 * record, and a reader reuses the specs that it has read recently. See intents.h. */
#include "engine/cluster/intents.h"

#include <string.h>

#include <xxhash.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/base/series.h"
#include "engine/cluster/journal.h"
#include "engine/cluster/withdraw.h"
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

void ph_intents_add(struct ph_intents *intents, const struct ph_entry *entry)
{
    const uint64_t numbers[PH_INTENT_NUMBERS] = {
        [PH_INTENT_CLOCK] = entry->clock,
        [PH_INTENT_AUTHOR] = ph_entry_version(entry).author,
        [PH_INTENT_SPEC] = spec_index(intents, ph_entry_spec_rcu(entry)),
        [PH_INTENT_SETTING] =
            ph_entry_spec_rcu(entry) ? ph_entry_title(entry) : ph_entry_setting(entry),
        [PH_INTENT_PIN_CLOCK] = ph_entry_more(entry)->pinned.clock,
        [PH_INTENT_PIN_AUTHOR] = ph_entry_more(entry)->pinned.author,
        [PH_INTENT_PIN] = ph_entry_pin(entry),
    };
    ph_pack_str(&intents->entries, entry->id, entry->id_length);
    if (intents->series)
        ph_pack_changes(&intents->entries, intents->before, numbers, PH_INTENT_NUMBERS);
    else
        for (unsigned i = 0; i < PH_INTENT_NUMBERS; i++)
            ph_pack_uint(&intents->entries, numbers[i]);
    intents->count++;
}

void ph_intents_pack(struct ph_intents *intents, struct ph_text *body)
{
    ph_pack_array(body, intents->spec_count);
    for (uint32_t i = 0; i < intents->spec_count; i++) {
        const struct ph_packed_spec *spec = ph_spec_packed(intents->specs[i]);
        ph_pack_bin(body, spec->bytes, spec->length);
    }
    if (intents->series)
        ph_pack_nil(body);
    ph_pack_array(body, intents->count);
    ph_text_append(body, ph_text_str(&intents->entries), intents->entries.length);
    ph_text_fini(&intents->entries);
    *intents = (struct ph_intents){.count = 0};
}

bool ph_intents_tell(struct ph_member *member, const struct ph_entry *entry)
{
    if (!member->told) {
        member->told = ph_alloc(sizeof *member->told);
        member->told->series = member->protocol >= PH_PROTOCOL_BATCHES;
    }
    bool fits = ph_intents_room(member->told);
    if (fits)
        ph_intents_add(member->told, entry);
    return fits;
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

struct reader {
    struct ph_spec *specs[PH_INTENTS_MAX];
    uint32_t spec_count;
    bool series;
    uint64_t numbers[PH_INTENT_NUMBERS]; /* of the intent that was read last */
};

/* Reads what follows the id. False: it is malformed. */
static bool read_intent(struct reader *reader, struct ph_unpack *frame, struct ph_intent *intent)
{
    uint64_t *numbers = reader->numbers;
    if (reader->series)
        ph_unpack_changes(frame, numbers, PH_INTENT_NUMBERS);
    else
        for (unsigned i = 0; i < PH_INTENT_NUMBERS; i++)
            numbers[i] = ph_unpack_uint(frame, UINT64_MAX);
    if (frame->broken || numbers[PH_INTENT_SPEC] > reader->spec_count ||
        (numbers[PH_INTENT_CLOCK] | numbers[PH_INTENT_PIN_CLOCK]) > UINT64_MAX / 2)
        return false;
    *intent = (struct ph_intent){
        .version = {.clock = numbers[PH_INTENT_CLOCK], .author = numbers[PH_INTENT_AUTHOR]},
        .spec = numbers[PH_INTENT_SPEC] ? reader->specs[numbers[PH_INTENT_SPEC] - 1] : NULL,
        .setting = numbers[PH_INTENT_SETTING],
        .pinned = {.clock = numbers[PH_INTENT_PIN_CLOCK], .author = numbers[PH_INTENT_PIN_AUTHOR]},
        .pin = numbers[PH_INTENT_PIN],
    };
    return true;
}

static void take_intent(struct ph_hub *hub, struct ph_entry *entry, struct ph_intent intent)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!entry)
        return;
    if (intent.version.clock > hub->last_epoch)
        hub->last_epoch = intent.version.clock;
    if (intent.pinned.clock > hub->last_epoch)
        hub->last_epoch = intent.pinned.clock;
    bool setting = !intent.spec && (intent.setting || ph_entry_setting(entry));
    if (entry->id_length > sizeof PH_MARK_SETTING &&
        strncmp(entry->id, PH_MARK_SETTING, sizeof PH_MARK_SETTING - 1) == 0)
        setting = false; /* who starts the job next reads it */
    if (ph_withdraw_lift(entry, &intent))
        ph_cluster_push(cluster, entry);
    if (!ph_directory_want(cluster->directory, entry, &intent, hub->now_ms))
        return;
    if (ph_entry_spec_rcu(entry))
        ph_titles_note(hub, ph_entry_title(entry));
    ph_journal_note(hub, entry);
    if (cluster->journal.restoring) /* the child ran before this node's restart */
        ph_entry_ran(entry);
    if (setting)
        ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
    else
        ph_cluster_touch(hub, entry);
}

/* Reads some of the `left` intents before it applies them, so that their entries are fetched from
 * memory together. Returns how many. */
static size_t take_some(struct ph_hub *hub, struct reader *reader, struct ph_unpack *frame,
                        size_t left)
{
    struct ph_intent intents[PH_AHEAD_MAX];
    struct ph_ahead ahead;
    size_t count = 0;
    for (; count < left && count < PH_AHEAD_MAX; count++) {
        ahead.ids[count] = ph_unpack_str(frame, PH_ID_MAX, &ahead.lengths[count]);
        if (!is_id(ahead.ids[count], ahead.lengths[count]) ||
            !read_intent(reader, frame, &intents[count])) {
            ph_unpack_fail(frame);
            break;
        }
    }
    ahead.count = count;
    ph_directory_prefetch(hub->directory, &ahead);
    for (size_t i = 0; i < count; i++)
        take_intent(hub, ph_directory_make_ahead(hub->directory, &ahead, i), intents[i]);
    return count;
}

void ph_intents_read_from(struct ph_hub *hub, uint32_t protocol, struct ph_unpack *frame)
{
    struct reader reader = {.spec_count = 0};
    uint32_t specs = ph_unpack_array(frame, PH_INTENTS_MAX);
    struct ph_spec *spec;
    /* Each is referenced, because reading more specs may drop it from the list of known ones. */
    while (reader.spec_count < specs && (spec = read_spec(hub->cluster, frame)))
        reader.specs[reader.spec_count++] = ph_spec_get(spec);
    reader.series = protocol >= PH_PROTOCOL_BATCHES && ph_unpack_nil(frame);
    size_t left = ph_unpack_array(frame, reader.series ? PH_SERIES_MAX : PH_INTENTS_MAX);
    while (left && !frame->broken)
        left -= take_some(hub, &reader, frame, left);
    for (uint32_t i = 0; i < reader.spec_count; i++)
        ph_spec_put(reader.specs[i]);
}

void ph_intents_read(struct ph_hub *hub, struct ph_unpack *record)
{
    ph_intents_read_from(hub, PH_PROTOCOL_EXTRAS, record);
}

void ph_intents_fini(struct ph_cluster *cluster)
{
    for (unsigned i = 0; i < PH_SPECS_KNOWN; i++) {
        ph_text_fini(&cluster->specs[i].bytes);
        ph_spec_put(cluster->specs[i].spec);
    }
}
