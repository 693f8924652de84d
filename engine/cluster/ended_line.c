/* One setting for each hash: number 0 is that of what runs, the replaced lines follow. The number
 * PH_ENDED_LINE_ONCE is set for a job without `every=`, and says how it came to its end.
 * PH_ENDED_LINE_HASH has the hash of the whole line, unless that is the one of what runs. */
#include "engine/cluster/ended_line.h"

#include "engine/cluster/inside.h"
#include "engine/cluster/line_settings.h"

/* The name of a setting: the hash of the id, the number, and as much of the id as fits. */
#define NAME_FORMAT PH_MARK_SETTING "%016llx.%x %.*s"
enum { ID_AT = PH_LINE_SETTING_ID_AT, ID_ROOM = PH_ID_MAX - ID_AT };
_Static_assert(PH_ENDED_LINE_HASH < 16, "the number has one digit");

enum { ONCE_DONE = 1, ONCE_STOPPED = 2 };

static struct ph_text name_of(const char *id, size_t length, unsigned number)
{
    struct ph_text name = PH_TEXT_INIT;
    ph_text_printf(&name, NAME_FORMAT, (unsigned long long)ph_name_hash(id, length), number,
                   (int)(length < ID_ROOM ? length : ID_ROOM), id);
    return name;
}

static const struct ph_entry *find(const struct ph_hub *hub, const char *id, size_t length,
                                   unsigned number)
{
    struct ph_text name = name_of(id, length, number);
    const struct ph_entry *setting = ph_directory_find_rcu(hub->directory, name.data, name.length);
    ph_text_fini(&name);
    return setting;
}

static uint64_t get(const struct ph_hub *hub, const char *id, size_t length, unsigned number)
{
    const struct ph_entry *setting = find(hub, id, length, number);
    return setting ? ph_entry_setting(setting) : 0;
}

static uint64_t value_of(struct ph_line_to_keep kept, unsigned number)
{
    if (!kept.line)
        return 0;
    if (number < PH_ENDED_LINE_ONCE)
        return number ? ph_lineage_of(kept.line).replaced[number - 1]
                      : ph_spec_runs_hash(kept.line);
    if (number == PH_ENDED_LINE_HASH) {
        uint64_t hash = ph_spec_hash(kept.line);
        return hash == ph_spec_runs_hash(kept.line) ? 0 : hash;
    }
    if (!ph_spec_runs_once(kept.line))
        return 0;
    return kept.cut_short ? ONCE_STOPPED : ONCE_DONE;
}

struct ph_entry *ph_ended_line_setting(struct ph_hub *hub, const char *id, size_t length,
                                       struct ph_line_to_keep kept, unsigned number,
                                       uint64_t *value)
{
    *value = value_of(kept, number);
    if (!*value && !get(hub, id, length, number))
        return NULL;
    struct ph_text name = name_of(id, length, number);
    struct ph_entry *setting = ph_directory_make(hub->directory, name.data, name.length);
    ph_text_fini(&name);
    return setting;
}

/* The entry has neither a spec nor a value. It may be the setting 0 of a line. */
static void review_dropped(struct ph_hub *hub, const struct ph_entry *entry)
{
    const char *id = entry->id + ID_AT;
    size_t length = entry->id_length - (size_t)ID_AT;
    const struct ph_child *child = ph_past_find(hub, id, length);
    if (child && ph_spec_asked(ph_child_spec_rcu(child))->configured &&
        find(hub, id, length, 0) == entry)
        (void)ph_past_forget(hub, id, length);
}

static bool outdates(const struct ph_spec *wanted, const struct ph_child *child)
{
    return child && ph_child_is_past(child) &&
           (wanted->configured || !ph_spec_equal(ph_spec_asked(ph_child_spec_rcu(child)), wanted));
}

void ph_ended_line_review(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (spec && outdates(spec, ph_ref_load_rare(&entry->published)))
        (void)ph_past_forget(hub, entry->id, entry->id_length);
    else if (!spec && ph_entry_may_be_line(entry) && !ph_entry_setting(entry))
        review_dropped(hub, entry);
}

static uint64_t clock_of(const struct ph_entry *setting)
{
    return __atomic_load_n(&setting->clock, __ATOMIC_RELAXED);
}

/* For the numbers that are written last. If one is older than number 0, an earlier version has left
 * it behind. */
static uint64_t get_newer(const struct ph_hub *hub, const char *id, size_t length, unsigned number)
{
    const struct ph_entry *setting = find(hub, id, length, number);
    const struct ph_entry *runs = setting ? find(hub, id, length, 0) : NULL;
    return runs && clock_of(setting) > clock_of(runs) ? ph_entry_setting(setting) : 0;
}

struct ph_ended_line ph_ended_line_find(const struct ph_hub *hub, const char *id, size_t length)
{
    struct ph_ended_line line = {.runs = ph_hub_directory(hub) ? get(hub, id, length, 0) : 0};
    if (!line.runs)
        return line;
    uint64_t once = get_newer(hub, id, length, PH_ENDED_LINE_ONCE);
    uint64_t hash = get_newer(hub, id, length, PH_ENDED_LINE_HASH);
    line.once = once != 0;
    line.cut_short = once == ONCE_STOPPED;
    line.lineage.hash = hash ? hash : line.runs;
    for (unsigned i = 0; i < PH_SPEC_REPLACED_MAX; i++) {
        line.lineage.replaced[i] = get(hub, id, length, i + 1);
        if (!line.lineage.replaced[i])
            break;
    }
    line.lineage.line = !ph_lineage_follows_lines(&line.lineage);
    return line;
}
