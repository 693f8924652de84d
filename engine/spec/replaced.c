/*
 * The specs that another one has replaced. Their hashes are stored in the newer spec, so that an
 * old configuration can be recognised. A mark behind them says that it is an edit of the latest
 * one, with which an instance goes on. Older versions copy the mark into later specs, so it repeats
 * the hash that it is about.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/spec/spec.h"

enum { DIGITS = 16 };
#define EDIT_MARK "="

void ph_spec_note_replaced(struct ph_spec *spec, const struct ph_spec *before)
{
    const char *earlier = before->replaced ? before->replaced : "";
    size_t most = (PH_SPEC_REPLACED_MAX - 1) * (DIGITS + 1), length = strcspn(earlier, EDIT_MARK);
    struct ph_text hashes = PH_TEXT_INIT;
    ph_text_printf(&hashes, "%016llx,", (unsigned long long)ph_spec_hash(before));
    ph_text_append(&hashes, earlier, length < most ? length : most);
    ph_free(spec->replaced);
    spec->replaced = ph_copy_text(hashes.data, hashes.length);
    ph_text_fini(&hashes);
}

void ph_spec_mark_edit(struct ph_spec *spec, bool edit)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_append(&text, spec->replaced, strcspn(spec->replaced, EDIT_MARK));
    if (edit)
        ph_text_printf(&text, EDIT_MARK "%.*s", DIGITS, spec->replaced);
    ph_free(spec->replaced);
    spec->replaced = ph_copy_text(text.data, text.length);
    ph_text_fini(&text);
}

bool ph_spec_is_edit(const struct ph_spec *spec)
{
    const char *mark = spec->replaced ? strstr(spec->replaced, EDIT_MARK) : NULL;
    return mark && strncmp(mark + 1, spec->replaced, DIGITS) == 0;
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
