/*
 * Converts a spec to the bytes that nodes exchange, and back. The format is MessagePack: an array
 * of keys and values as texts, in the spellings of the command language and only where they differ
 * from the defaults, then an array of the words of argv. Any thread.
 *
 * Equal specs give equal bytes. Input is checked like that of an operator, with one exception: keys
 * and values that this version does not know may come from a later one. They are stored
 * (ph_spec_keep) and sent again. Members with protocol 1 would refuse a frame with such a key, so
 * it is left out for them.
 */
#ifndef PH_ENGINE_SPEC_SPEC_PACK_H
#define PH_ENGINE_SPEC_SPEC_PACK_H

#include "engine/base/limits.h"
#include "engine/base/pack.h"
#include "engine/spec/spec.h"

/* A packed spec is never larger. Each text has a header of up to 3 bytes where the spec's own limit
 * counts a NUL, and the key of a pair has a prefix of 5 bytes. */
enum { PH_SPEC_PACKED_MAX = 4 * PH_SPEC_BYTES_MAX };

void ph_spec_pack(const struct ph_spec *, struct ph_text *out);

/* The same bytes for a spec that is in use. They are made once, and last as long as that use. */
struct ph_packed_spec {
    uint32_t protocol; /* see ph_spec_protocol */
    uint32_t length;
    char bytes[];
};
const struct ph_packed_spec *ph_spec_packed(const struct ph_spec *);
/* Are these its bytes? Keeps none, since most specs of other nodes are never sent from here. */
bool ph_spec_packs_to(const struct ph_spec *, const void *bytes, size_t length);
/* Leaves out what a member with that protocol could not read. */
void ph_spec_pack_for(uint32_t protocol, const struct ph_spec *, struct ph_text *out);

/* The protocol that a member must speak to know everything in the spec, or, for keys that this
 * version does not know itself, to store and pass them on. `*key` is a key that needs this
 * protocol. It is borrowed, and `key` may be NULL. */
uint32_t ph_spec_protocol(const struct ph_spec *, const char **key);

/* Reads a spec. Returns NULL, and marks the input as broken, if it is not valid. */
struct ph_spec *ph_spec_unpack(struct ph_unpack *);

#endif
