/* The settings that the directory keeps track of. See failure_list.h and line_settings.h. */
#include <string.h>

#include "engine/cluster/directory_inside.h"
#include "engine/cluster/failure_list.h"
#include "engine/cluster/line_settings.h"

/* Without printf, since each stop of a child may come here. */
struct ph_failure_id ph_failure_id_of(uint64_t hash)
{
    struct ph_failure_id id = {PH_FAILURE_PREFIX};
    for (unsigned i = 0; i < PH_FAILURE_DIGITS; i++)
        id.text[PH_FAILURE_ID_LENGTH - 1 - i] = "0123456789abcdef"[hash >> 4 * i & 15];
    return id;
}

static bool is_failure(const struct ph_entry *entry)
{
    uint64_t hash = ph_entry_setting(entry);
    struct ph_failure_id id = ph_failure_id_of(hash);
    return hash && entry->id_length == PH_FAILURE_ID_LENGTH &&
           memcmp(entry->id, id.text, PH_FAILURE_ID_LENGTH) == 0;
}

void ph_directory_set_setting(struct ph_directory *directory, struct ph_entry *entry,
                              uint64_t setting)
{
    struct ph_rare *rare = ph_entry_edit(entry);
    if (is_failure(entry)) {
        cds_list_del(&rare->failure);
        directory->failure_count--;
    }
    atomic_store_explicit(&rare->setting, setting, memory_order_relaxed);
    if (is_failure(entry)) {
        cds_list_add_tail(&rare->failure, &directory->failures);
        directory->failure_count++;
    }
    directory->has_lines |= ph_entry_may_be_line(entry);
}

bool ph_directory_has_lines(const struct ph_directory *directory)
{
    return directory->has_lines;
}

size_t ph_directory_failures(const struct ph_directory *directory)
{
    return directory->failure_count;
}

uint64_t ph_directory_oldest_failure(const struct ph_directory *directory)
{
    const struct ph_rare *rare =
        cds_list_first_entry(&directory->failures, struct ph_rare, failure);
    return atomic_load_explicit(&rare->setting, memory_order_relaxed);
}
