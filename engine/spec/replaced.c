/*
 * The specs that another one has replaced. Their hashes are stored in the newer spec, so that an
 * old configuration can be recognised.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/spec/spec.h"

enum { DIGITS = 16 };

void ph_spec_note_replaced(struct ph_spec *spec, const struct ph_spec *before)
{
    const char *earlier = before->replaced ? before->replaced : "";
    size_t most = (PH_SPEC_REPLACED_MAX - 1) * (DIGITS + 1), length = strlen(earlier);
    struct ph_text hashes = PH_TEXT_INIT;
    ph_text_printf(&hashes, "%016llx,", (unsigned long long)ph_spec_hash(before));
    ph_text_append(&hashes, earlier, length < most ? length : most);
    ph_free(spec->replaced);
    spec->replaced = ph_copy_text(hashes.data, hashes.length);
    ph_text_fini(&hashes);
}

bool ph_spec_has_replaced(const struct ph_spec *spec, uint64_t hash)
{
    char digits[DIGITS + 2];
    snprintf(digits, sizeof digits, "%016llx,", (unsigned long long)hash);
    return spec->replaced && strstr(spec->replaced, digits);
}

uint64_t ph_spec_replaced_hash(const struct ph_spec *spec, size_t index)
{
    size_t at = index * (DIGITS + 1);
    bool has = spec->replaced && at < strlen(spec->replaced);
    return has ? strtoull(spec->replaced + at, NULL, 16) : 0;
}
