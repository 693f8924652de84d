/*
 * Writes and reads the journal. See journal.h for its contents and states.
 *
 * All writes are calls of the journal port, which answers them in order with JOURNAL events. A
 * renewal is a sequence of such calls, one slice per step: RENEW, COPY for each record that was
 * kept from another version, COPY for the entries, then the options and the HUB record, and
 * REPLACE.
 */
#include "engine/cluster/journal.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/cluster/heirs.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/options.h"

static struct ph_journal *journal_of(const struct ph_hub *hub)
{
    return &hub->cluster->journal;
}

enum {
    CALLS_MAX = 64,   /* unanswered calls */
    STEP_RECORDS = 8, /* of intents: together as many as one frame brings */
    RETRY_MS = 1000,
    RENEW_BYTES = 1024 * 1024,
    /* A journal that is twice as long as its contents is renewed even below RENEW_BYTES, but not
     * too often. */
    SHRINK_MS = 10000,
    SHRINK_BYTES = 16 * 1024,
    ENTRY_BYTES = 64,        /* estimate for a journal that was read */
    SALVAGE_SLICE = 16,      /* records per step */
    DAMAGED_HEAD_BYTES = 12, /* header of a record on disk */
    /* The hub's clock begins at the time of day, or at the limit that the previous generation has
     * reserved on disk, whichever is higher. Small steps keep the clock close to the time of day,
     * so that a generation without a journal also begins above all earlier ones. */
    CLOCK_STEP = 1000,
};

/* Kinds of records. The numbers are fixed. */
enum { RECORD_INTENTS = 0, RECORD_HUB = 1, RECORD_OPTIONS = 2, RECORD_PAST = 3, RECORD_HEIRS = 4 };

bool ph_journal_is_of_intents(const struct ph_text *record)
{
    return record->length && record->data[0] == RECORD_INTENTS; /* packed as one byte */
}

/* ---- Calls of the port ----------------------------------------------------------------------- */

static void call(struct ph_hub *hub, enum ph_journal_verb verb, struct ph_text *record)
{
    struct ph_journal *journal = journal_of(hub);
    const struct ph_journal_mark mark = {.call = ++journal->calls, .changes = journal->written};
    hub->ports.journal->call(hub->ports.context, verb, mark, record);
}

/* INTENTS: see intents.h. */
static void write_intents(struct ph_hub *hub, enum ph_journal_verb verb, struct ph_intents *intents)
{
    struct ph_text record = PH_TEXT_INIT;
    ph_pack_uint(&record, RECORD_INTENTS);
    ph_intents_pack(intents, &record);
    call(hub, verb, &record);
}

/* HUB: limit of the hub's clock, quorum size and its clock, number of nodes in the view, members
 * (name, endpoint, generation, may it still want something), voters and so on (quorum.h), titles
 * (titles.h), and fields that later versions add. */
static void write_hub(struct ph_hub *hub, enum ph_journal_verb verb)
{
    const struct ph_cluster *cluster = hub->cluster;
    struct ph_text record = PH_TEXT_INIT;
    ph_pack_uint(&record, RECORD_HUB);
    ph_pack_uint(&record, cluster->journal.reserved_clock);
    ph_pack_uint(&record, cluster->quorum_max);
    ph_pack_uint(&record, cluster->quorum_clock);
    ph_pack_uint(&record, cluster->in_view);
    ph_pack_array(&record, cluster->count - 1u);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        ph_pack_str(&record, member->info.name, strlen(member->info.name));
        ph_pack_str(&record, member->info.endpoint, strlen(member->info.endpoint));
        ph_pack_uint(&record, member->info.generation);
        ph_pack_bool(&record, ph_member_may_want(member));
    }
    const struct ph_text *rest = &cluster->journal.hub_rest;
    bool titles = rest->length || ph_titles_digest(cluster);
    ph_quorum_pack(cluster, &record, titles);
    if (titles)
        ph_titles_pack(cluster, &record);
    if (rest->length)
        ph_text_append(&record, rest->data, rest->length);
    call(hub, verb, &record);
}

static void write_options(struct ph_hub *hub, enum ph_journal_verb verb)
{
    struct ph_text record = PH_TEXT_INIT;
    ph_pack_uint(&record, RECORD_OPTIONS);
    ph_options_save(hub, &record);
    call(hub, verb, &record);
}

static void append_past(struct ph_hub *hub)
{
    struct ph_text record = PH_TEXT_INIT;
    ph_pack_uint(&record, RECORD_PAST);
    ph_journal_past_pack(hub, &record);
    call(hub, PH_JOURNAL_APPEND, &record);
}

static void append_heirs(struct ph_hub *hub)
{
    struct ph_text record = PH_TEXT_INIT;
    ph_pack_uint(&record, RECORD_HEIRS);
    ph_heirs_pack(hub, &record);
    call(hub, PH_JOURNAL_APPEND, &record);
}

static uint64_t hub_digest(const struct ph_cluster *cluster)
{
    uint64_t digest = ph_quorum_digest(cluster) ^ ph_titles_digest(cluster);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        digest = ph_mix(digest, member->info.generation * 2 + ph_member_may_want(member));
    }
    return ph_mix(digest, cluster->in_view + 1u);
}

/* ---- Changes --------------------------------------------------------------------------------- */

static struct ph_entry *take_noted(struct ph_journal *journal)
{
    struct ph_entry *entry = ph_fifo_take(&journal->changed);
    if (!entry)
        return NULL;
    entry->noted = false;
    journal->written++;
    return entry;
}

/* Writes one record, and returns the bytes of its specs. */
static size_t append_some(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    struct ph_intents intents = {.count = 0};
    while (journal->changed.count && ph_intents_fit(&intents, ph_fifo_peek(&journal->changed, 0)))
        ph_intents_add(&intents, take_noted(journal));
    size_t bytes = intents.spec_bytes;
    write_intents(hub, PH_JOURNAL_APPEND, &intents);
    return bytes;
}

/* Keeps pace with a mass request, so that its entries are still in the cache. */
static void append_noted(struct ph_hub *hub)
{
    size_t bytes = 0;
    for (unsigned left = STEP_RECORDS;
         left && journal_of(hub)->changed.count && bytes < PH_INTENTS_BYTES; left--)
        bytes += append_some(hub);
}

static bool hub_changed(const struct ph_hub *hub)
{
    const struct ph_journal *journal = journal_of(hub);
    return hub->last_epoch >= journal->reserved_clock || hub_digest(hub->cluster) != journal->told;
}

static void append_hub(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    journal->reserved_clock = hub->last_epoch + CLOCK_STEP;
    journal->told = hub_digest(hub->cluster);
    write_hub(hub, PH_JOURNAL_APPEND);
    if (journal->size_told != ph_quorum_digest(hub->cluster))
        journal->size_call = journal->calls;
    journal->size_told = ph_quorum_digest(hub->cluster);
}

/* ---- Renewal --------------------------------------------------------------------------------- */

static void begin_renewal(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    journal->renewing = true;
    journal->walked = journal->idle = false;
    journal->walk = (struct ph_cursor){0};
    journal->salvage_at = 0;
    journal->renewed_ms = hub->now_ms;
    ph_journal_past_again(hub); /* appended to both files */
    call(hub, PH_JOURNAL_RENEW, NULL);
}

static void copy_entries(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    struct ph_intents intents = {.count = 0};
    struct ph_cursor next = journal->walk;
    struct ph_entry *entry;
    for (unsigned looks = ph_hub_slice(hub, PH_INTENTS_MAX); looks; looks--) {
        journal->walked = !ph_directory_walk(hub->directory, &next, &entry, 1);
        if (journal->walked || !ph_intents_fit(&intents, entry))
            break;
        if (entry->clock || ph_entry_more(entry)->pinned.clock)
            ph_intents_add(&intents, entry);
        journal->walk = next;
    }
    if (intents.count)
        write_intents(hub, PH_JOURNAL_COPY, &intents);
    if (journal->walked)
        write_options(hub, PH_JOURNAL_COPY);
}

static void write_salvaged(struct ph_hub *hub, enum ph_journal_verb verb,
                           const struct ph_salvaged *salvaged)
{
    struct ph_text record = PH_TEXT_INIT;
    if (!salvaged->record.length)
        return;
    ph_text_append(&record, salvaged->record.data, salvaged->record.length);
    call(hub, verb, &record);
}

static void copy_salvage(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    for (unsigned i = 0; i < SALVAGE_SLICE && journal->salvage_at < journal->salvage.count; i++)
        write_salvaged(hub, PH_JOURNAL_COPY, &journal->salvage.list[journal->salvage_at++]);
}

static void finish_renewal(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    journal->renewing = false;
    journal->renewed_entries = ph_directory_entries(hub->directory);
    write_hub(hub, PH_JOURNAL_COPY);
    call(hub, PH_JOURNAL_REPLACE, NULL);
    journal->replaced_call = journal->calls;
}

/* Estimates how long a new journal would be. */
static uint64_t bytes_needed(const struct ph_hub *hub)
{
    const struct ph_journal *journal = journal_of(hub);
    uint64_t entries = ph_directory_entries(hub->directory);
    if (entries >= journal->renewed_entries)
        return journal->renewed_bytes;
    return journal->renewed_bytes / journal->renewed_entries * entries;
}

/* Is a renewal due? Not during another one, nor while the disk fails, which has its own timer.
 * Reasons are damage, a journal that has outgrown its renewed length, or one that is much longer
 * than its present contents. */
static bool is_due(const struct ph_hub *hub)
{
    const struct ph_journal *journal = journal_of(hub);
    if (journal->renewing || journal->failed || journal->emptied ||
        journal->done < journal->replaced_call)
        return false;
    return journal->flawed || journal->bytes > 2 * journal->renewed_bytes + journal->renew_bytes ||
           (hub->now_ms >= journal->renewed_ms + SHRINK_MS &&
            journal->bytes > 2 * bytes_needed(hub) + SHRINK_BYTES);
}

static void retry_fired(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    (void)timer;
    begin_renewal(hub);
}

/* ---- Answers --------------------------------------------------------------------------------- */

/* The disk lacks what is wanted until a renewal succeeds. Nothing is written before that, so the
 * waiting entries are dropped from the list. Their requests are answered (ph_journal_has). */
static void await_renewal(struct ph_journal *journal)
{
    journal->failed = journal->idle = true;
    journal->renewing = false;
    journal->done = journal->voided = journal->calls; /* answers that are under way do not count */
    while (take_noted(journal)) {
        /* The renewal copies all entries, and so these as well. */
    }
    journal->written += journal->past_noted;
    journal->past_noted = 0;
}

static void retry_later(struct ph_hub *hub)
{
    await_renewal(journal_of(hub));
    ph_wheel_add(&hub->wheel, &journal_of(hub)->retry.timer, hub->now_ms + RETRY_MS);
}

/* Handles a fault of the disk. */
static void fail(struct ph_hub *hub, const char *why)
{
    struct ph_journal *journal = journal_of(hub);
    if (!journal->failed || journal->refilling)
        ph_hub_record(hub, "journal_failed", "", 0,
                      "%s; what is wanted from now on is lost with this node", why);
    journal->refilling = false;
    retry_later(hub);
}

/* The new journal has replaced the old one, and contains what the disk lacked. */
static void renewed(struct ph_hub *hub, uint64_t bytes)
{
    struct ph_journal *journal = journal_of(hub);
    journal->renewed_bytes = bytes;
    journal->flawed = false;
    if (journal->failed && !journal->refilling)
        ph_hub_record(hub, "journal_kept", "", 0, "all that is wanted is on the disk again");
    journal->failed = journal->refilling = false;
}

/* A member that waits for this disk hears of its progress at once. */
static void tell_leaving_members(struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->info.in_view &&
            ph_journal_owes(cluster, cluster->members[slot]))
            ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
}

static void answered(struct ph_hub *hub, const struct ph_event *event)
{
    struct ph_journal *journal = journal_of(hub);
    if (event->journal.done.call <= journal->voided) {
        /* The port may have dropped a renewal that has begun since, so that one is no try. */
        if (event->journal.code && !journal->idle) {
            journal->retried_at_end = false;
            fail(hub, event->journal.text);
        }
        return;
    }
    if (journal->done < journal->size_call && hub->cluster->titles.apply)
        ph_due_at_end(hub->cluster, PH_DUE_REVIEW); /* titles may be given now */
    tell_leaving_members(hub->cluster);
    journal->done = event->journal.done.call;
    if (event->journal.code) {
        fail(hub, event->journal.text);
    } else {
        if (event->journal.renewed)
            renewed(hub, event->journal.bytes);
        if (!journal->failed) /* after a fault only a renewal makes changes durable */
            journal->persisted = event->journal.done.changes;
        journal->bytes = event->journal.bytes;
    }
    hub->jobs.durability_changed = true;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static void read_member(struct ph_hub *hub, struct ph_unpack *record)
{
    char name[PH_NAME_MAX + 1], endpoint[PH_ENDPOINT_MAX + 1];
    ph_unpack_name(record, name, sizeof name);
    ph_unpack_name(record, endpoint, sizeof endpoint);
    uint64_t generation = ph_unpack_uint(record, UINT64_MAX);
    bool may_want = ph_unpack_bool(record);
    if (record->broken)
        return;
    ph_member_restore_own(hub, name, endpoint, generation, may_want);
}

static void read_hub(struct ph_hub *hub, struct ph_unpack *record)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t clock = ph_unpack_uint(record, UINT64_MAX / 2);
    uint64_t size = ph_unpack_uint(record, PH_MEMBERS_MAX);
    uint64_t size_clock = ph_unpack_uint(record, UINT64_MAX / 2);
    uint64_t nodes = ph_unpack_uint(record, PH_MEMBERS_MAX);
    uint32_t count = ph_unpack_array(record, PH_MEMBERS_MAX);
    if (record->broken)
        return;
    if (clock > hub->last_epoch)
        hub->last_epoch = clock;
    ph_cluster_note_quorum(cluster, size, size_clock);
    cluster->journal.await_nodes = nodes;
    for (uint32_t i = 0; i < count && !record->broken; i++)
        read_member(hub, record);
    ph_quorum_unpack(cluster, record);
    ph_titles_unpack(cluster, record);
    if (record->broken)
        return;
    ph_text_clear(&cluster->journal.hub_rest);
    if (record->at < record->end)
        ph_text_append(&cluster->journal.hub_rest, record->at, (size_t)(record->end - record->at));
    record->at = record->end;
}

/* Keeps a record that cannot be read. Its checksum was right, so another version has written it. */
static void keep_unread(struct ph_hub *hub, const struct ph_text *bytes, bool intents)
{
    struct ph_salvage *salvage = &journal_of(hub)->salvage;
    if (!intents || !ph_salvage_intents(hub, salvage, bytes, ph_intents_read))
        ph_salvage_keep(salvage, bytes);
}

static void tell_unread(struct ph_hub *hub)
{
    const struct ph_salvage *salvage = &journal_of(hub)->salvage;
    size_t children = 0;
    for (size_t i = 0; i < salvage->count; i++)
        children += salvage->list[i].clock != 0;
    if (salvage->count)
        ph_hub_record(hub, "journal_refused", "", 0,
                      "%zu children and %zu records of another version make no sense to this one: "
                      "they are kept for that",
                      children, salvage->count - children);
}

static void read_record(struct ph_hub *hub, const struct ph_text *bytes)
{
    struct ph_unpack record;
    ph_unpack_init(&record, bytes->data, bytes->length);
    uint64_t kind = ph_unpack_uint(&record, UINT64_MAX);
    journal_of(hub)->has_records = true;
    if (kind == RECORD_HUB)
        read_hub(hub, &record);
    else if (kind == RECORD_OPTIONS)
        ph_options_restore(hub, &record);
    else if (kind == RECORD_INTENTS)
        journal_of(hub)->intents_read += ph_intents_read_from(hub, PH_PROTOCOL_EXTRAS, &record);
    else if (kind == RECORD_PAST)
        ph_journal_past_read(hub, &record);
    else if (kind == RECORD_HEIRS)
        ph_heirs_read(hub, &record);
    if (ph_unpack_end(&record) < 0)
        keep_unread(hub, bytes, kind == RECORD_INTENTS);
}

static void read_flaw(struct ph_hub *hub, const struct ph_event *event)
{
    struct ph_journal *journal = journal_of(hub);
    const struct ph_text *bytes = &event->journal.record;
    struct ph_text who = PH_TEXT_INIT;
    if (event->journal.flaw == PH_FLAW_TORN) {
        ph_hub_record(hub, "journal_torn", "", 0, "%s", event->journal.text);
        return;
    }
    journal->flawed = true;
    journal->lost |= event->journal.flaw == PH_FLAW_LOST;
    if (bytes->length > DAMAGED_HEAD_BYTES)
        ph_salvage_tell(bytes->data + DAMAGED_HEAD_BYTES, bytes->length - DAMAGED_HEAD_BYTES, &who);
    ph_hub_record(hub, "journal_damaged", "", 0, "%s%s%s", event->journal.text,
                  who.length ? ": what was wanted of " : "", ph_text_str(&who));
    ph_text_fini(&who);
}

/* A node that is meant to join others calls those that its journal names, too: its seeds may have
 * been retired. */
static void call_members(struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!cluster->meets_until_ms || !hub->ports.link->call)
        return;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (ph_member_may_want(member))
            hub->ports.link->call(hub->ports.context, member->info.name, member->info.endpoint);
    }
}

/* Sets how long starts wait for the nodes that the journal names, because these may run its
 * children. */
static void await_others(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool linked = cluster->members[0]->info.endpoint[0];
    if (!linked && cluster->journal.await_nodes > 1)
        ph_hub_record(hub, "unlinked", "", 0,
                      "it was one of %llu nodes, and the others may run its children, too",
                      (unsigned long long)cluster->journal.await_nodes);
    if (cluster->journal.lost && cluster->journal.await_nodes < 2)
        cluster->journal.await_nodes = 2; /* the lost records may have named members */
    if (linked && cluster->journal.await_nodes > 1)
        cluster->journal.await_until_ms = hub->now_ms + PH_JOURNAL_AWAIT * cluster->dead_after_ms;
}

static void recall_drain(struct ph_hub *hub)
{
    const char *name = hub->cluster->members[0]->info.name;
    if (ph_drain_holds_rcu(hub->directory, name))
        ph_hub_record(hub, "drained", "", 0, "it takes no children until `undrain %s` in this hub",
                      name);
}

static void read_all(struct ph_hub *hub, const struct ph_event *event)
{
    struct ph_journal *journal = journal_of(hub);
    journal->restoring = false;
    journal->bytes = journal->renewed_bytes = event->journal.bytes;
    journal->restored_clock = hub->last_epoch;
    journal->renewed_ms = hub->now_ms;
    journal->renewed_entries = journal->intents_read;
    if (journal->renewed_entries < journal->bytes / ENTRY_BYTES)
        journal->renewed_entries = journal->bytes / ENTRY_BYTES;
    ph_salvage_sort(hub, &journal->salvage);
    tell_unread(hub);
    ph_options_restored(hub);
    ph_journal_past_end(hub);
    if (ph_directory_entries(hub->directory))
        ph_hub_record(hub, "journal_read", "", 0, "%llu children are wanted",
                      (unsigned long long)ph_directory_wanted_count(hub->directory));
    if (event->journal.code)
        fail(hub, event->journal.text);
    recall_drain(hub);
    call_members(hub);
    await_others(hub);
    /* An earlier version names no heirs. But only an emptied journal has no HUB record. */
    if (journal->heirs.count || (journal->has_records && !journal->await_nodes))
        ph_cluster_meet_heirs(hub);
    ph_due_at_end(hub->cluster, PH_DUE_OWNERS | PH_DUE_REVIEW);
}

static void note_copy(struct ph_hub *hub, enum ph_copy_news news, const char *text)
{
    static const char *const types[] = {
        [PH_COPY_FAILS] = "copy_failed",
        [PH_COPY_WORKS] = "copy_kept",
        [PH_COPY_SET_ASIDE] = "copy_set_aside",
    };
    if (news != PH_COPY_SET_ASIDE)
        journal_of(hub)->copy_failed = news == PH_COPY_FAILS;
    ph_hub_record(hub, types[news], "", 0, "%s", text);
}

void ph_cluster_on_journal(struct ph_hub *hub, struct ph_event *event)
{
    if (event->journal.of_copy) {
        note_copy(hub, event->journal.of_copy, event->journal.text);
        return;
    }
    if (event->journal.flaw)
        read_flaw(hub, event);
    else if (event->journal.record.length)
        read_record(hub, &event->journal.record);
    if (event->journal.last)
        read_all(hub, event);
    else if (!event->journal.record.length && !event->journal.flaw)
        answered(hub, event);
}

/* See journal.h. Intents that are newer than the journal do not wait: they come from nodes that
 * were met. */
bool ph_journal_holds(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_journal *journal = &cluster->journal;
    if (journal->restoring)
        return true;
    if (hub->now_ms >= journal->await_until_ms || cluster->in_view >= journal->await_nodes ||
        entry->clock > journal->restored_clock)
        return false;
    ph_due_scan_at(cluster, journal->await_until_ms);
    return true;
}

/* ---- Start and end --------------------------------------------------------------------------- */

void ph_journal_begin(struct ph_hub *hub, bool on)
{
    struct ph_journal *journal = journal_of(hub);
    journal->on = journal->restoring = on;
    journal->renew_bytes = RENEW_BYTES;
    journal->retry.fire = retry_fired;
}

void ph_journal_fini(struct ph_journal *journal)
{
    ph_salvage_fini(&journal->salvage);
    ph_text_fini(&journal->hub_rest);
    ph_ids_fini(&journal->heirs);
    ph_fifo_fini(&journal->changed);
}

bool ph_journal_has(const struct ph_journal *journal, uint64_t noted)
{
    return journal->persisted >= noted || journal->failed || journal->emptied;
}

static bool has_unwritten(const struct ph_hub *hub)
{
    return journal_of(hub)->changed.count || ph_journal_past_is_due(hub) || hub_changed(hub) ||
           ph_options_are_unsaved(hub);
}

bool ph_journal_has_work(const struct ph_hub *hub)
{
    const struct ph_journal *journal = journal_of(hub);
    return ph_journal_is_written(journal) && !journal->emptied &&
           journal->calls - journal->done < CALLS_MAX &&
           (has_unwritten(hub) || journal->renewing || is_due(hub));
}

void ph_journal_work(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    if (!ph_journal_has_work(hub))
        return;
    if (hub_changed(hub))
        append_hub(hub);
    if (ph_options_are_unsaved(hub))
        write_options(hub, PH_JOURNAL_APPEND);
    if (ph_journal_past_is_due(hub))
        append_past(hub);
    append_noted(hub);
    if (is_due(hub))
        begin_renewal(hub);
    else if (journal->renewing && journal->salvage_at < journal->salvage.count)
        copy_salvage(hub);
    else if (journal->renewing && !journal->walked)
        copy_entries(hub);
    else if (journal->renewing && !ph_journal_past_is_due(hub))
        finish_renewal(hub);
}

/* Empties the journal: the children belong to other nodes now. Unknown records are kept, because
 * they may concern this node alone. */
static void empty(struct ph_hub *hub)
{
    const struct ph_salvage *salvage = &journal_of(hub)->salvage;
    call(hub, PH_JOURNAL_EMPTY, NULL);
    if (!hub->cluster->leave_asked)
        append_heirs(hub);
    for (size_t i = 0; i < salvage->count; i++)
        if (!salvage->list[i].clock)
            write_salvaged(hub, PH_JOURNAL_APPEND, &salvage->list[i]);
    ph_journal_past_again(hub); /* this node alone remembers them */
    while (ph_journal_past_is_due(hub))
        append_past(hub);
}

enum heir { HEIR_NONE, HEIR_SILENT, HEIR_ANSWERED };

/* After `leave` the node goes on by itself, so its journal is emptied also if the members that stay
 * are drained, or if there are none. */
static bool goes_on_alone(const struct ph_hub *hub)
{
    return hub->cluster->leave_asked && !hub->stopping;
}

/* May the journal stay although other nodes go on? Not after `leave`, when the node goes on by
 * itself. Nor under a quorum: the node would return with a vote that the others count no more. */
static bool may_be_kept(const struct ph_hub *hub)
{
    return !hub->cluster->leave_asked && !ph_cluster_needs_quorum(hub);
}

/* A disk that hangs must not keep this node from ending. */
static bool is_writing(const struct ph_hub *hub, const struct ph_member *member)
{
    return (member->flags & PH_HEARTBEAT_WRITES) && hub->now_ms < journal_of(hub)->heirs_until_ms;
}

static void begin_wait_for_heirs(struct ph_hub *hub)
{
    uint64_t limit_ms = hub->options.shutdown_timeout_ms / 4, wait_ms = hub->cluster->dead_after_ms;
    journal_of(hub)->heirs_until_ms = hub->now_ms + (wait_ms < limit_ms ? wait_ms : limit_ms);
}

/* Has a member said that it stays, knowing that this node leaves? Otherwise two nodes that end
 * without hearing each other would both empty their journals. If the disk of a member fails, this
 * journal may be the last good one. */
static enum heir best_heir(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    enum heir best = HEIR_NONE;
    for (uint16_t slot = 1; slot < cluster->count && best != HEIR_ANSWERED; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool fails = (member->flags & PH_HEARTBEAT_DISK_FAILS) && may_be_kept(hub);
        bool stays = member->info.in_view && !member->leaving;
        if ((goes_on_alone(hub) ? stays : ph_member_may_own(member)) && !fails)
            best = member->answered && !is_writing(hub, member) ? HEIR_ANSWERED : HEIR_SILENT;
    }
    return best;
}

/* The disk may work again, and the hub would end before the next retry. True: that is under way. */
static bool tries_a_last_time(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    if (!hub->stopping || journal->emptied)
        return false;
    if (journal->renewing || journal->done < journal->calls)
        return true;
    if (journal->retried_at_end)
        return false;
    journal->retried_at_end = true;
    ph_wheel_cancel(&hub->wheel, &journal->retry.timer);
    begin_renewal(hub);
    return true;
}

/* Without a change nobody would notice that the file was removed. */
static void probe_at_end(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    if (!hub->stopping || journal->probed_at_end || !ph_journal_is_written(journal))
        return;
    journal->probed_at_end = true;
    call(hub, PH_JOURNAL_LOOK, NULL);
}

bool ph_journal_has_ended(struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    struct ph_journal *journal = journal_of(hub);
    bool heirs =
        cluster->in_view > 1 && (ph_members_rcu(hub)->owners.count > 0 || goes_on_alone(hub));
    if (!journal->on)
        return true;
    if (journal->failed && !goes_on_alone(hub))
        return !tries_a_last_time(hub);
    if (heirs && cluster->push.acked < cluster->push.queued)
        return false;
    if (!heirs) /* the leave may be called off, and asked for again */
        journal->heirs_until_ms = 0;
    else if (!journal->heirs_until_ms)
        begin_wait_for_heirs(hub);
    enum heir heir = heirs && !journal->emptied ? best_heir(hub) : HEIR_NONE;
    if (heir == HEIR_SILENT)
        return false;
    if (heir == HEIR_ANSWERED || (goes_on_alone(hub) && !journal->emptied)) {
        journal->emptied = true;
        journal->renewing = false;
        empty(hub);
        write_options(hub, PH_JOURNAL_APPEND); /* keeps the options of this node's configuration */
        if (journal->failed)
            retry_later(hub);
    } else if (!journal->emptied) {
        probe_at_end(hub);
    }
    return journal->failed ||
           (journal->done == journal->calls && (journal->emptied || !has_unwritten(hub)));
}

bool ph_journal_stays(const struct ph_hub *hub)
{
    const struct ph_journal *journal = journal_of(hub);
    return journal->on && (!journal->emptied || journal->failed);
}

void ph_journal_refill(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    journal->heirs_until_ms = 0;
    if (!journal->emptied)
        return;
    journal->emptied = false;
    journal->refilling = !journal->failed;
    await_renewal(journal);
    ph_wheel_cancel(&hub->wheel, &journal->retry.timer);
    begin_renewal(hub);
}

void ph_journal_begin_anew(struct ph_hub *hub)
{
    struct ph_journal *journal = journal_of(hub);
    while (take_noted(journal)) {
        /* The intents were forgotten. */
    }
    journal->persisted = journal->written;
    journal->emptied = false;
    journal->told = journal->heirs_until_ms = 0;
}

void ph_journal_inspect(const struct ph_journal *journal, struct ph_text *out)
{
    if (!journal->on)
        return;
    ph_text_printf(out, "journal_bytes\x1f%llu\x1e", (unsigned long long)journal->bytes);
    ph_text_printf(out, "journal_behind\x1f%llu\x1e",
                   (unsigned long long)(journal->noted - journal->persisted));
    ph_text_printf(out, "journal_failed\x1f%d\x1e", journal->failed);
    ph_text_printf(out, "journal_copy_failed\x1f%d\x1e", journal->copy_failed);
}
