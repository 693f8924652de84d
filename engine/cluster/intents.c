/* Packs records of intents. Entries often share a spec, so each spec is packed once per record. See
 * intents.h. */
#include "engine/cluster/intents.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/base/series.h"
#include "engine/spec/spec_pack.h"

/* ---- Writing --------------------------------------------------------------------------------- */

/* The number of a spec in the record; 0: it has none yet. */
static uint32_t number_of(const struct ph_intents *intents, const struct ph_spec *spec)
{
    uint32_t number = intents->spec_count;
    while (number && intents->specs[number - 1] != spec)
        number--;
    return number;
}

bool ph_intents_fit(const struct ph_intents *intents, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (intents->count == (intents->series ? PH_SERIES_SENT : PH_INTENTS_MAX) ||
        intents->spec_count == PH_INTENTS_MAX)
        return false;
    return intents->spec_bytes < PH_INTENTS_BYTES || !spec || number_of(intents, spec);
}

static uint32_t spec_index(struct ph_intents *intents, const struct ph_spec *spec)
{
    uint32_t number = spec ? number_of(intents, spec) : 0;
    if (!spec || number)
        return number;
    intents->specs[intents->spec_count] = spec;
    intents->spec_bytes += spec->bytes;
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

/* Fields of INTENTS: number to acknowledge (0: none), and the record. */
void ph_intents_send(struct ph_hub *hub, struct ph_member *member, uint64_t number,
                     const struct ph_text *record)
{
    struct ph_text frame = PH_TEXT_INIT;
    member->sync.intents_sent++;
    ph_frame_start(hub, &frame, PH_FRAME_INTENTS, member->info.generation);
    ph_pack_uint(&frame, number);
    ph_intents_put_for(member->protocol, record, &frame);
    ph_member_send(hub, member, PH_LINK_STREAM, &frame);
}

void ph_cluster_send_told(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_text body = PH_TEXT_INIT;
    if (!member->sync.told)
        return;
    ph_intents_pack(member->sync.told, &body);
    if (ph_member_is_linked(member))
        ph_intents_send(hub, member, 0, &body);
    ph_text_fini(&body);
    ph_free(member->sync.told);
    member->sync.told = NULL;
}

bool ph_intents_tell(struct ph_member *member, const struct ph_entry *entry)
{
    if (!member->sync.told) {
        member->sync.told = ph_alloc(sizeof *member->sync.told);
        member->sync.told->series = member->protocol >= PH_PROTOCOL_BATCHES;
    }
    bool fits = ph_intents_fit(member->sync.told, entry);
    if (fits)
        ph_intents_add(member->sync.told, entry);
    return fits;
}

void ph_intents_tell_surely(struct ph_hub *hub, struct ph_member *member,
                            const struct ph_entry *entry)
{
    while (!ph_intents_tell(member, entry))
        ph_cluster_send_told(hub, member);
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
