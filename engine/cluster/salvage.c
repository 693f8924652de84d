/* Splits records of intents without knowing the keys of their specs. Relies on the layout that
 * ph_intents_add and ph_intents_pack write, which never changes. See salvage.h. */
#include "engine/cluster/salvage.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/cluster/intents.h"

enum { TOLD_MAX = 5 };

/* The fields of an intent, in the order of ph_intents_add. */
enum { CLOCK, AUTHOR, SPEC, SETTING, PIN_CLOCK, PIN_AUTHOR, PIN, NUMBERS };
struct raw_intent {
    const char *id;
    size_t id_length;
    uint64_t numbers[NUMBERS];
};

struct raw_spec {
    const void *bytes;
    size_t length;
};

static bool read_raw(struct ph_unpack *in, struct raw_intent *raw)
{
    raw->id = ph_unpack_str(in, PH_ID_MAX, &raw->id_length);
    for (unsigned i = 0; i < NUMBERS; i++)
        raw->numbers[i] = ph_unpack_uint(in, UINT64_MAX);
    return !in->broken;
}

static uint32_t read_specs(struct ph_unpack *in, struct raw_spec specs[PH_INTENTS_MAX])
{
    uint32_t count = ph_unpack_array(in, PH_INTENTS_MAX);
    for (uint32_t i = 0; i < count; i++)
        specs[i].bytes = ph_unpack_bin(in, UINT32_MAX, &specs[i].length);
    return count;
}

/* ---- The list -------------------------------------------------------------------------------- */

static struct ph_salvaged *add(struct ph_salvage *salvage)
{
    if (salvage->count == salvage->capacity) {
        salvage->capacity = salvage->capacity ? 2 * salvage->capacity : 16;
        salvage->list = ph_realloc(salvage->list, salvage->capacity * sizeof *salvage->list);
    }
    salvage->list[salvage->count] = (struct ph_salvaged){.record = PH_TEXT_INIT};
    return &salvage->list[salvage->count++];
}

void ph_salvage_fini(struct ph_salvage *salvage)
{
    for (size_t i = 0; i < salvage->count; i++)
        ph_text_fini(&salvage->list[i].record);
    ph_free(salvage->list);
    *salvage = (struct ph_salvage){.count = 0};
}

void ph_salvage_keep(struct ph_salvage *salvage, const struct ph_text *record)
{
    ph_text_append(&add(salvage)->record, record->data, record->length);
}

/* ---- Records of intents ---------------------------------------------------------------------- */

/* Packs a record with a single intent, and its spec as the original bytes. */
static void pack_one(uint64_t kind, const struct raw_intent *raw, const struct raw_spec *spec,
                     struct ph_text *out)
{
    ph_pack_uint(out, kind);
    ph_pack_array(out, spec != NULL);
    if (spec)
        ph_pack_bin(out, spec->bytes, spec->length);
    ph_pack_array(out, 1);
    ph_pack_str(out, raw->id, raw->id_length);
    for (unsigned i = 0; i < NUMBERS; i++)
        ph_pack_uint(out, i == SPEC ? spec != NULL : raw->numbers[i]);
}

static bool is_read(struct ph_hub *hub, const struct ph_text *record, ph_salvage_reader read)
{
    struct ph_unpack in;
    ph_unpack_init(&in, record->data, record->length);
    ph_unpack_skip(&in);
    read(hub, &in);
    return ph_unpack_end(&in) == 0;
}

bool ph_salvage_intents(struct ph_hub *hub, struct ph_salvage *salvage,
                        const struct ph_text *record, ph_salvage_reader read)
{
    struct raw_spec specs[PH_INTENTS_MAX];
    struct raw_intent raw;
    struct ph_unpack in;
    ph_unpack_init(&in, record->data, record->length);
    uint64_t kind = ph_unpack_uint(&in, UINT64_MAX);
    uint32_t spec_count = read_specs(&in, specs);
    uint32_t count = ph_unpack_array(&in, PH_INTENTS_MAX);
    for (uint32_t i = 0; i < count && read_raw(&in, &raw); i++) {
        struct ph_text one = PH_TEXT_INIT;
        uint64_t spec = raw.numbers[SPEC];
        if (spec > spec_count)
            return false;
        pack_one(kind, &raw, spec ? &specs[spec - 1] : NULL, &one);
        if (is_read(hub, &one, read)) {
            ph_text_fini(&one);
            continue;
        }
        struct ph_salvaged *item = add(salvage);
        item->record = one;
        item->hash = ph_name_hash(raw.id, raw.id_length);
        item->clock = raw.numbers[CLOCK];
    }
    return !in.broken;
}

void ph_salvage_tell(const void *bytes, size_t length, struct ph_text *out)
{
    struct raw_spec specs[PH_INTENTS_MAX];
    struct raw_intent raw;
    struct ph_unpack in;
    ph_unpack_init(&in, bytes, length);
    ph_unpack_skip(&in);
    read_specs(&in, specs);
    uint32_t count = ph_unpack_array(&in, PH_INTENTS_MAX), told = 0;
    for (uint32_t i = 0; i < count && read_raw(&in, &raw); i++)
        if (ph_id_is_valid(raw.id, raw.id_length) && told++ < TOLD_MAX)
            ph_text_printf(out, "%s%.*s", told > 1 ? ", " : "", (int)raw.id_length, raw.id);
    if (told > TOLD_MAX)
        ph_text_printf(out, " and %u more", told - TOLD_MAX);
}

/* ---- Outdated records ------------------------------------------------------------------------ */

static int compare(const void *a, const void *b)
{
    uint64_t one = ((const struct ph_salvaged *)a)->hash;
    uint64_t other = ((const struct ph_salvaged *)b)->hash;
    return (one > other) - (one < other);
}

static size_t find(const struct ph_salvage *salvage, uint64_t hash)
{
    size_t from = 0, to = salvage->count;
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (salvage->list[middle].hash < hash)
            from = middle + 1;
        else
            to = middle;
    }
    return from;
}

void ph_salvage_outdate(struct ph_salvage *salvage, const struct ph_entry *entry)
{
    for (size_t i = find(salvage, ph_entry_hash(entry));
         i < salvage->count && salvage->list[i].hash == ph_entry_hash(entry); i++)
        if (salvage->list[i].clock && salvage->list[i].clock <= entry->clock)
            ph_text_fini(&salvage->list[i].record);
}

/* The entry of the child that a record is about, or NULL. */
static const struct ph_entry *known(struct ph_hub *hub, const struct ph_text *record)
{
    struct raw_spec specs[PH_INTENTS_MAX];
    struct raw_intent raw;
    struct ph_unpack in;
    ph_unpack_init(&in, record->data, record->length);
    ph_unpack_skip(&in);
    read_specs(&in, specs);
    ph_unpack_array(&in, 1);
    return read_raw(&in, &raw) ? ph_directory_find_rcu(hub->directory, raw.id, raw.id_length)
                               : NULL;
}

void ph_salvage_sort(struct ph_hub *hub, struct ph_salvage *salvage)
{
    if (!salvage->count)
        return;
    qsort(salvage->list, salvage->count, sizeof *salvage->list, compare);
    ph_rcu_enter();
    for (size_t i = 0; i < salvage->count; i++) {
        const struct ph_entry *entry =
            salvage->list[i].clock ? known(hub, &salvage->list[i].record) : NULL;
        if (entry)
            ph_salvage_outdate(salvage, entry);
    }
    ph_rcu_exit();
}
