/* Children that a command has stopped, or that have ended, and that `start ID` still knows
 * (engine/hub/past.h), in the journal. Those of a configuration come from its file. */
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/journal.h"
#include "engine/spec/spec.h"
#include "engine/spec/spec_pack.h"

enum { STOPPED_SHOWN = 20 };

void ph_journal_past_changed(struct ph_hub *hub)
{
    struct ph_journal *journal = &hub->cluster->journal;
    if (!journal->on || journal->restoring)
        return;
    journal->noted++;
    if (ph_journal_is_written(journal))
        journal->past_noted++;
    else
        journal->written++;
}

/* Also if nothing is left to write, because the child was dropped before: a record counts the
 * change as durable. */
bool ph_journal_past_is_due(const struct ph_hub *hub)
{
    return hub->past.unsaved || hub->past.dropped.count || hub->cluster->journal.past_noted;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static void put_dropped(struct ph_past *past, struct ph_text *record)
{
    size_t cursor = 0, length;
    const char *id;
    ph_pack_array(record, (uint32_t)past->dropped.count);
    while ((id = ph_ids_next(&past->dropped, &cursor, &length)))
        ph_pack_str(record, id, length);
    ph_ids_fini(&past->dropped);
}

/* Fields: id, whether it was stopped, time of day, how it ended (0: not known, else enum
 * ph_exit_how and 1), exit code or signal, spec. */
static void put_child(const struct ph_hub *hub, struct ph_child *child, struct ph_text *record)
{
    const struct ph_exit *exit = ph_child_exit_rcu(child);
    uint64_t since_ms = atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    struct ph_text spec = PH_TEXT_INIT;
    bool ended = exit && !exit->waits;
    ph_spec_pack(ph_spec_asked(ph_child_spec_rcu(child)), &spec);
    ph_pack_str(record, child->id, child->id_length);
    ph_pack_bool(record, ph_child_state(child) == (enum ph_state)PH_CHILD_STOPPED);
    ph_pack_uint(record, since_ms + (uint64_t)hub->wall_offset_ms);
    ph_pack_uint(record, ended ? exit->how + 1u : 0);
    ph_pack_uint(record, ended && exit->value > 0 ? (uint64_t)exit->value : 0);
    ph_pack_bin(record, spec.data, spec.length);
    ph_text_fini(&spec);
}

void ph_journal_past_pack(struct ph_hub *hub, struct ph_text *record)
{
    struct ph_past *past = &hub->past;
    struct ph_text children = PH_TEXT_INIT;
    uint32_t count = 0;
    put_dropped(past, record);
    for (; past->unsaved && count < PH_INTENTS_MAX; count++) {
        put_child(hub, past->unsaved, &children);
        past->unsaved = ph_past_newer(past->unsaved);
    }
    ph_pack_array(record, count);
    ph_text_append(record, ph_text_str(&children), children.length);
    ph_text_fini(&children);
    if (past->unsaved)
        return;
    hub->cluster->journal.written += hub->cluster->journal.past_noted;
    hub->cluster->journal.past_noted = 0;
}

void ph_journal_past_again(struct ph_hub *hub)
{
    hub->past.unsaved = hub->past.first;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static struct ph_spec *read_spec(struct ph_unpack *record)
{
    struct ph_unpack in;
    size_t length;
    const void *bytes = ph_unpack_bin(record, PH_SPEC_PACKED_MAX, &length);
    ph_unpack_init(&in, bytes, length);
    struct ph_spec *spec = record->broken ? NULL : ph_spec_unpack(&in);
    if (!spec)
        ph_unpack_fail(record);
    return spec;
}

static void read_child(struct ph_hub *hub, struct ph_unpack *record)
{
    size_t length;
    const char *id = ph_unpack_str(record, PH_ID_MAX, &length);
    bool stopped = ph_unpack_bool(record);
    uint64_t since_ms = ph_unpack_uint(record, INT64_MAX);
    uint64_t how = ph_unpack_uint(record, PH_EXIT_EXEC + 1);
    int value = (int)ph_unpack_uint(record, INT32_MAX);
    struct ph_spec *spec = read_spec(record);
    if (!record->broken && !ph_id_is_valid(id, length))
        ph_unpack_fail(record);
    if (!record->broken) {
        struct ph_exit *exit = how ? ph_alloc(sizeof *exit) : NULL;
        if (exit)
            *exit = (struct ph_exit){.how = (enum ph_exit_how)(how - 1),
                                     .value = value,
                                     .now_ms = since_ms - (uint64_t)hub->wall_offset_ms};
        ph_past_add(hub, stopped ? PH_CHILD_STOPPED : PH_CHILD_DONE, id, length, spec, exit);
    }
    ph_spec_put(spec);
}

void ph_journal_past_read(struct ph_hub *hub, struct ph_unpack *record)
{
    size_t length;
    uint32_t count = ph_unpack_array(record, UINT32_MAX);
    hub->past.restores = true;
    for (uint32_t i = 0; i < count && !record->broken; i++) {
        const char *id = ph_unpack_str(record, PH_ID_MAX, &length);
        if (!record->broken)
            (void)ph_past_forget(hub, id, length);
    }
    count = ph_unpack_array(record, PH_INTENTS_MAX);
    for (uint32_t i = 0; i < count && !record->broken; i++)
        read_child(hub, record);
}

void ph_journal_past_end(struct ph_hub *hub)
{
    struct ph_text ids = PH_TEXT_INIT;
    size_t count = 0;
    hub->past.saves = true;
    hub->past.restores = false;
    ph_past_trim(hub, UINT64_MAX);
    for (const struct ph_child *at = hub->past.first; at && count <= STOPPED_SHOWN;
         at = ph_past_newer(at))
        if (ph_child_state(at) == (enum ph_state)PH_CHILD_STOPPED && ++count <= STOPPED_SHOWN)
            ph_text_printf(&ids, "%s%s", ids.length ? ", " : "", at->id);
    if (count)
        ph_hub_record(hub, "children_stopped", "", 0, "%s%s", ids.data,
                      count > STOPPED_SHOWN ? ", …" : "");
    ph_text_fini(&ids);
}
