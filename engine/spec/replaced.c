/* A mark behind the hashes says that the spec is an edit of the latest one, with which an instance
 * goes on. Older versions copy the mark into later specs, so it repeats the hash that it is about.
 */
#include "engine/spec/replaced.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/spec/spec.h"

enum { DIGITS = 16, MOST = PH_SPEC_REPLACED_MAX };
#define EDIT_MARK "="
#define AD_HOC_MARK EDIT_MARK "0000000000000000" /* older versions take it for no mark */
/* Among the hashes of a command's spec, the last line follows this one. It has the form of a hash,
 * so that older versions pass it on. */
#define LINES_FOLLOW UINT64_MAX

/* MOST: it is not there. */
static size_t index_of(const struct ph_lineage *lineage, uint64_t hash)
{
    size_t at = 0;
    while (at < MOST && lineage->replaced[at] != hash)
        at++;
    return at;
}

struct ph_lineage ph_lineage_of(const struct ph_spec *spec)
{
    struct ph_lineage lineage = {.hash = ph_spec_hash(spec), .line = spec->configured};
    size_t count = spec->replaced ? strcspn(spec->replaced, EDIT_MARK) / (DIGITS + 1) : 0;
    for (size_t i = 0; i < count && i < MOST; i++)
        lineage.replaced[i] = strtoull(spec->replaced + i * (DIGITS + 1), NULL, 16);
    return lineage;
}

struct ph_lineage ph_lineage_after(const struct ph_lineage *before, const struct ph_spec *spec)
{
    struct ph_lineage next = {.hash = ph_spec_hash(spec), .line = spec->configured};
    bool ends_lines = before->line && !next.line;
    uint64_t all[MOST + 2] = {0};
    size_t count = 0;
    if (ends_lines)
        all[count++] = LINES_FOLLOW;
    if (ends_lines || before->hash != next.hash)
        all[count++] = before->hash;
    for (size_t i = 0; i < MOST; i++) {
        uint64_t hash = before->replaced[i];
        if (hash == LINES_FOLLOW ? !next.line && !ends_lines : !next.line || hash != next.hash)
            all[count++] = hash;
    }
    if (all[MOST - 1] == LINES_FOLLOW) { /* the oldest command makes room for the last line */
        all[MOST - 2] = LINES_FOLLOW;
        all[MOST - 1] = all[MOST];
    }
    memcpy(next.replaced, all, sizeof next.replaced);
    return next;
}

bool ph_lineage_follows_lines(const struct ph_lineage *lineage)
{
    return index_of(lineage, LINES_FOLLOW) < MOST;
}

bool ph_lineage_has_replaced(const struct ph_lineage *lineage, uint64_t hash)
{
    return index_of(lineage, hash) < MOST;
}

bool ph_lineage_outdates(const struct ph_lineage *lineage, uint64_t hash, uint64_t applied)
{
    size_t at = index_of(lineage, hash), last_line = index_of(lineage, LINES_FOLLOW) + 1;
    if (at == MOST || applied == lineage->hash)
        return false;
    return at <= last_line || applied != lineage->replaced[last_line];
}

void ph_spec_set_replaced(struct ph_spec *spec, const struct ph_lineage *lineage)
{
    struct ph_text hashes = PH_TEXT_INIT;
    for (size_t i = 0; i < MOST && lineage->replaced[i]; i++)
        ph_text_printf(&hashes, "%016llx,", (unsigned long long)lineage->replaced[i]);
    ph_free(spec->replaced);
    spec->replaced = hashes.length ? ph_copy_text(hashes.data, hashes.length) : NULL;
    ph_text_fini(&hashes);
}

void ph_spec_note_replaced(struct ph_spec *spec, const struct ph_spec *before)
{
    const struct ph_lineage former = ph_lineage_of(before), next = ph_lineage_after(&former, spec);
    ph_spec_set_replaced(spec, &next);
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

void ph_spec_mark_ad_hoc(struct ph_spec *spec)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "%s" AD_HOC_MARK, spec->replaced);
    ph_free(spec->replaced);
    spec->replaced = ph_copy_text(text.data, text.length);
    ph_text_fini(&text);
}

bool ph_spec_is_ad_hoc(const struct ph_spec *spec)
{
    return spec->replaced && strstr(spec->replaced, AD_HOC_MARK);
}

bool ph_spec_adopts(const struct ph_spec *next, const struct ph_spec *before)
{
    return next && before && next->configured && !before->configured;
}
