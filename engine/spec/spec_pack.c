/* Packs a spec key by key, by walking the key table. spec_pack.h describes the format. */
#include "engine/spec/spec_pack.h"

#include <string.h>

#include <xxhash.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/limits.h"
#include "engine/spec/spec_field.h"

/* Each text counts at least 1 byte towards the spec's limit (its NUL), so there cannot be more. */
enum { TEXTS_MAX = PH_SPEC_BYTES_MAX };

static void put_pair(struct ph_text *out, uint32_t *count, const char *key, const char *value)
{
    ph_pack_str(out, key, strlen(key));
    ph_pack_str(out, value, strlen(value));
    *count += 1;
}

static void put_pairs(const struct ph_spec *spec, const struct ph_spec_key *row,
                      struct ph_text *out, uint32_t *count)
{
    char key[2 * PH_KEY_MAX];
    size_t pairs_count, prefix = strlen(row->name);
    const struct ph_pair *pairs = ph_spec_pairs_in(spec, row, &pairs_count);
    memcpy(key, row->name, prefix + 1);
    for (size_t i = 0; i < pairs_count; i++) {
        size_t length = strlen(pairs[i].key);
        ph_assert(prefix + length < sizeof key);
        memcpy(key + prefix, pairs[i].key, length + 1);
        put_pair(out, count, key, pairs[i].value);
    }
}

static void put_row(const struct ph_spec *spec, const struct ph_spec_key *row, struct ph_text *out,
                    uint32_t *count)
{
    struct ph_text value = PH_TEXT_INIT;
    if (ph_spec_is_default(spec, row))
        return;
    if (row->type == PH_KEY_PAIR)
        put_pairs(spec, row, out, count);
    else if (row->type == PH_KEY_TEXT)
        put_pair(out, count, row->name, ph_spec_text_in(spec, row));
    else if (ph_spec_put_value(spec, row, &value))
        put_pair(out, count, row->name, ph_text_str(&value));
    ph_text_fini(&value);
}

/* Members of the first version know no `every=`, and would run such a job all the time: they run it
 * once, and show that it has failed. */
static void put_for_first(const struct ph_spec *spec, struct ph_text *out, uint32_t *count)
{
    if (spec->every)
        put_pair(out, count, "max_restarts", "0");
}

void ph_spec_pack_for(uint32_t protocol, const struct ph_spec *spec, struct ph_text *out)
{
    struct ph_text pairs = PH_TEXT_INIT;
    uint32_t count = 0;
    /* Such a member also stores keys that it does not know. */
    bool keeps = protocol >= PH_PROTOCOL_EXTRAS;
    uint64_t rows = ph_spec_rows(spec);
    for (const struct ph_spec_key *row; (row = ph_spec_next_row(&rows));)
        if (keeps || ph_spec_key_protocol(row, spec) <= protocol)
            put_row(spec, row, &pairs, &count);
    if (!keeps)
        put_for_first(spec, &pairs, &count);
    for (size_t i = 0; keeps && i < spec->foreign_count; i++)
        put_pair(&pairs, &count, spec->foreign[i].key, spec->foreign[i].value);
    ph_pack_array(out, count * 2);
    ph_text_append(out, ph_text_str(&pairs), pairs.length);
    ph_text_fini(&pairs);
    ph_pack_array(out, (uint32_t)spec->argc);
    for (size_t i = 0; i < spec->argc; i++)
        ph_pack_str(out, spec->argv[i], strlen(spec->argv[i]));
}

void ph_spec_pack(const struct ph_spec *spec, struct ph_text *out)
{
    ph_spec_pack_for(PH_PROTOCOL_MAX, spec, out);
}

uint32_t ph_spec_protocol(const struct ph_spec *spec, const char **key)
{
    const char *why = spec->foreign_count ? spec->foreign[0].key : "";
    uint32_t protocol = spec->foreign_count ? PH_PROTOCOL_EXTRAS : PH_PROTOCOL_MIN;
    uint64_t rows = ph_spec_rows(spec);
    for (const struct ph_spec_key *row; (row = ph_spec_next_row(&rows));) {
        if (row->aside || ph_spec_key_protocol(row, spec) <= protocol ||
            ph_spec_is_default(spec, row))
            continue;
        protocol = ph_spec_key_protocol(row, spec);
        why = row->name;
    }
    if (key)
        *key = why;
    return protocol;
}

static struct ph_packed_spec *create_packed(const struct ph_spec *spec)
{
    struct ph_text bytes = PH_TEXT_INIT;
    ph_spec_pack(spec, &bytes);
    struct ph_packed_spec *packed = ph_alloc_raw(sizeof *packed + bytes.length);
    packed->protocol = ph_spec_protocol(spec, NULL);
    packed->length = (uint32_t)bytes.length;
    memcpy(packed->bytes, ph_text_str(&bytes), bytes.length);
    ph_text_fini(&bytes);
    return packed;
}

const struct ph_packed_spec *ph_spec_packed(const struct ph_spec *spec_const)
{
    struct ph_spec *spec = (struct ph_spec *)(uintptr_t)spec_const;
    /* Acquire: pairs with the exchange below, because several hubs may share a spec. */
    struct ph_packed_spec *known = atomic_load_explicit(&spec->packed, memory_order_acquire);
    if (known)
        return known;
    struct ph_packed_spec *made = create_packed(spec);
    if (atomic_compare_exchange_strong_explicit(&spec->packed, &known, made, memory_order_acq_rel,
                                                memory_order_acquire))
        return made;
    ph_free(made);
    return known;
}

bool ph_spec_packs_to(const struct ph_spec *spec, const void *bytes, size_t length)
{
    struct ph_text own = PH_TEXT_INIT;
    ph_spec_pack(spec, &own);
    bool same = own.length == length && memcmp(own.data, bytes, length) == 0;
    ph_text_fini(&own);
    return same;
}

static uint64_t hash_of(const struct ph_spec *spec, bool but_supervision)
{
    struct ph_text said = PH_TEXT_INIT;
    uint32_t count = 0;
    uint64_t rows = ph_spec_rows(spec);
    for (const struct ph_spec_key *row; (row = ph_spec_next_row(&rows));) {
        if (!row->aside && !(but_supervision && ph_spec_key_is_supervision(row)))
            put_row(spec, row, &said, &count);
    }
    for (size_t i = 0; i < spec->argc; i++)
        ph_pack_str(&said, spec->argv[i], strlen(spec->argv[i]));
    uint64_t hash = XXH3_64bits(ph_text_str(&said), said.length);
    ph_text_fini(&said);
    return hash;
}

uint64_t ph_spec_hash(const struct ph_spec *spec)
{
    return hash_of(spec, false);
}

uint64_t ph_spec_runs_hash(const struct ph_spec *spec)
{
    return hash_of(spec, true);
}

/* Appends a text with its NUL, and returns its place in `texts`. A NUL inside is an error. */
static size_t read_text(struct ph_unpack *in, struct ph_text *texts)
{
    size_t length, at = texts->length;
    const char *text = ph_unpack_str(in, PH_SPEC_BYTES_MAX, &length);
    if (memchr(text, 0, length))
        ph_unpack_fail(in);
    ph_text_append(texts, text, length);
    ph_text_append(texts, "", 1);
    return at;
}

/* A value that ph_spec_set refuses may be one of a later version, so it is stored as it is. */
static void read_pair(struct ph_unpack *in, struct ph_spec *spec, struct ph_text *texts)
{
    ph_text_clear(texts);
    (void)read_text(in, texts);
    size_t value_at = read_text(in, texts);
    const char *key = texts->data, *value = key + value_at;
    if (!in->broken && ph_spec_set(spec, key, value, NULL) && ph_spec_keep(spec, key, value, NULL))
        ph_unpack_fail(in);
}

static void read_word(struct ph_unpack *in, struct ph_spec *spec, struct ph_text *texts)
{
    ph_text_clear(texts);
    (void)read_text(in, texts);
    if (!in->broken && ph_spec_add_arg(spec, texts->data, NULL))
        ph_unpack_fail(in);
}

struct ph_spec *ph_spec_unpack(struct ph_unpack *in)
{
    struct ph_spec *spec = ph_spec_create();
    struct ph_text texts = PH_TEXT_INIT;
    uint32_t count = ph_unpack_array(in, TEXTS_MAX);
    if (count % 2)
        ph_unpack_fail(in);
    for (uint32_t i = 0; i < count / 2 && !in->broken; i++)
        read_pair(in, spec, &texts);
    count = ph_unpack_array(in, TEXTS_MAX);
    for (uint32_t i = 0; i < count && !in->broken; i++)
        read_word(in, spec, &texts);
    ph_text_fini(&texts);
    if (!in->broken && ph_spec_check(spec, NULL))
        ph_unpack_fail(in);
    if (!in->broken)
        return spec;
    ph_spec_put(spec);
    return NULL;
}
