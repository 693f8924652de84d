/* Reads records of intents, and applies them. The specs that were read recently are used again. See
 * intents.h. */
#include "engine/cluster/intents.h"

#include <string.h>

#include <xxhash.h>

#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/series.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/ended_line.h"
#include "engine/cluster/job_versions.h"
#include "engine/cluster/journal.h"
#include "engine/cluster/routine.h"
#include "engine/cluster/withdraw.h"
#include "engine/spec/spec_pack.h"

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

/* Unpacks a spec, or finds it among those read recently. Borrowed from that list. NULL: it is
 * malformed. */
static struct ph_spec *unpack_spec(struct ph_cluster *cluster, const void *bytes, size_t length)
{
    struct ph_unpack in;
    uint64_t hash = XXH3_64bits(bytes, length);
    struct ph_spec *spec = known_spec(cluster, hash, bytes, length);
    if (spec)
        return spec;
    ph_unpack_init(&in, bytes, length);
    spec = ph_spec_unpack(&in);
    if (!spec || ph_unpack_end(&in) < 0) {
        ph_spec_put(spec);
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

/* A spec of the record. It is unpacked when the first intent needs it. */
struct listed_spec {
    const void *bytes;
    size_t length;
    struct ph_spec *spec; /* referenced, since the list of known ones may drop it; or NULL */
};

struct reader {
    struct listed_spec specs[PH_INTENTS_MAX];
    uint32_t spec_count;
    bool series;
    uint64_t numbers[PH_INTENT_NUMBERS]; /* of the intent that was read last */
};

/* A pin or a repair repeats the intent that the entry has, and with it the spec. */
static struct ph_spec *repeated_spec(const struct listed_spec *listed, const struct ph_entry *entry,
                                     uint64_t clock)
{
    struct ph_spec *spec = entry && entry->clock == clock ? ph_entry_spec_rcu(entry) : NULL;
    return spec && ph_spec_packs_to(spec, listed->bytes, listed->length) ? spec : NULL;
}

/* False: it is malformed. */
static bool find_spec(struct ph_cluster *cluster, struct listed_spec *listed,
                      const struct ph_entry *entry, struct ph_intent *intent)
{
    intent->spec =
        listed->spec ? listed->spec : repeated_spec(listed, entry, intent->version.clock);
    if (!intent->spec)
        intent->spec = unpack_spec(cluster, listed->bytes, listed->length);
    if (intent->spec && !listed->spec)
        listed->spec = ph_spec_get(intent->spec);
    return intent->spec;
}

/* Reads what follows the id, except for the spec. False: it is malformed. */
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
    if (ph_withdraw_lift(entry, &intent)) {
        ph_cluster_push(cluster, entry);
        ph_journal_note_lift(&cluster->journal);
    }
    if (ph_directory_drop_old_pin(entry, &intent))
        ph_cluster_push(cluster, entry);
    if (!ph_directory_want(cluster->directory, entry, &intent, hub->now_ms))
        return;
    if (ph_entry_spec_rcu(entry))
        ph_titles_note(hub, ph_entry_title(entry));
    ph_ended_line_review(hub, entry);
    if (!cds_list_empty(&hub->jobs.versions))
        ph_job_versions_follow(hub, entry);
    ph_journal_note(hub, entry);
    if (cluster->journal.restoring) /* the child ran before this node's restart */
        ph_entry_ran(entry);
    if (setting)
        ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
    else
        ph_routine_touch(hub, entry);
}

/* Reads some of the `left` intents before it applies them, so that their entries are fetched from
 * memory together. Returns how many. */
static size_t take_some(struct ph_hub *hub, struct reader *reader, struct ph_unpack *frame,
                        size_t left)
{
    struct ph_intent intents[PH_AHEAD_MAX];
    uint8_t specs[PH_AHEAD_MAX];
    struct ph_entries_ahead ahead;
    struct ph_ahead *ids = &ahead.ids;
    size_t count = 0;
    for (; count < left && count < PH_AHEAD_MAX; count++) {
        ids->ids[count] = ph_unpack_str(frame, PH_ID_MAX, &ids->lengths[count]);
        if (!is_id(ids->ids[count], ids->lengths[count]) ||
            !read_intent(reader, frame, &intents[count])) {
            ph_unpack_fail(frame);
            break;
        }
        specs[count] = (uint8_t)reader->numbers[PH_INTENT_SPEC];
    }
    ids->count = count;
    ph_directory_find_many(hub->directory, &ahead);
    for (size_t i = 0; i < count; i++) {
        if (specs[i] &&
            !find_spec(hub->cluster, &reader->specs[specs[i] - 1], ahead.entries[i], &intents[i])) {
            ph_unpack_fail(frame);
            break;
        }
        take_intent(hub, ph_entries_make_next(hub->directory, &ahead, i), intents[i]);
    }
    return count;
}

size_t ph_intents_read_from(struct ph_hub *hub, uint32_t protocol, struct ph_unpack *frame)
{
    struct reader reader = {.spec_count = ph_unpack_array(frame, PH_INTENTS_MAX)};
    for (uint32_t i = 0; i < reader.spec_count; i++)
        reader.specs[i].bytes = ph_unpack_bin(frame, PH_SPEC_PACKED_MAX, &reader.specs[i].length);
    reader.series = protocol >= PH_PROTOCOL_BATCHES && ph_unpack_nil(frame);
    size_t count = ph_unpack_array(frame, reader.series ? PH_SERIES_MAX : PH_INTENTS_MAX);
    for (size_t left = count; left && !frame->broken;)
        left -= take_some(hub, &reader, frame, left);
    for (uint32_t i = 0; i < reader.spec_count; i++)
        ph_spec_put(reader.specs[i].spec);
    return count;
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
