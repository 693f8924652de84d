/* The directory: entries in the registry's table for lookups, and an array of them for walks. See
 * directory.h. */
#include "engine/cluster/directory.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/slab.h"
#include "engine/base/tsan.h"
#include "engine/cluster/directory_inside.h"
#include "engine/cluster/stream.h"
#include "engine/hub/registry.h"
#include "engine/spec/replaced.h"
#include "engine/spec/spec.h"
#include "engine/spec/spec_pack.h"

_Static_assert(offsetof(struct ph_entry, id) - offsetof(struct ph_entry, published) ==
                   offsetof(struct ph_entry_end, id),
               "an entry ends as the registry expects");

/* ---- Creation and removal -------------------------------------------------------------------- */

struct ph_directory *ph_directory_create(struct ph_registry *registry)
{
    struct ph_directory *directory = ph_alloc(sizeof *directory);
    directory->registry = registry;
    directory->table = ph_registry_table(registry);
    directory->slabs = ph_slabs_create();
    CDS_INIT_LIST_HEAD(&directory->failures);
    return directory;
}

static void discard_placement(struct ph_directory *directory, struct ph_entry *entry,
                              struct ph_placement *placement)
{
    atomic_store_explicit(&placement->listed, false, memory_order_relaxed);
    ph_directory_discard(directory, ph_ref_load_rare(&placement->detail), ph_slab_free);
    if (placement == &entry->room)
        placement->grace = ph_directory_next_grace(directory);
    else
        ph_directory_discard(directory, placement, ph_slab_free);
}

bool ph_directory_has_order(const struct ph_directory *directory)
{
    return directory->has_order;
}

void ph_directory_label(struct ph_directory *directory, struct ph_entry *entry,
                        struct ph_spec *labeled)
{
    struct ph_spec *before =
        atomic_load_explicit(&ph_entry_rare(entry)->labeled, memory_order_relaxed);
    if (!before && !labeled)
        return;
    atomic_store_explicit(&ph_entry_edit(entry)->labeled, labeled, memory_order_release);
    ph_directory_discard_spec(directory, before);
}

static void free_entry(struct ph_directory *directory, struct ph_entry *entry)
{
    struct ph_placement *placement = ph_entry_first_rcu(entry);
    while (placement) {
        struct ph_placement *next = ph_placement_next_rcu(placement);
        discard_placement(directory, entry, placement);
        placement = next;
    }
    for (struct ph_unfit *unfit = ph_entry_first_unfit_rcu(entry); unfit;) {
        struct ph_unfit *next = ph_unfit_next_rcu(unfit);
        ph_directory_discard(directory, unfit, ph_free);
        unfit = next;
    }
    ph_directory_forget_replicas(directory, entry);
    ph_stream_free(ph_entry_rare(entry)->stream);
    ph_free(ph_entry_rare(entry)->fit);
    ph_directory_leave_terms(directory, ph_rcu_load(&entry->terms));
    ph_directory_label(directory, entry, NULL);
    struct ph_more *more = ph_rcu_load(&entry->more);
    if (ph_entry_has_rare(entry))
        ph_directory_discard(directory, ph_rcu_load(&more->rare), ph_slab_free);
    ph_directory_discard(directory, ph_deref(more->departure), ph_slab_free);
    if (more != &ph_nothing_more)
        ph_directory_discard(directory, more, ph_slab_free);
    ph_directory_discard(directory, entry, ph_slab_free);
}

void ph_directory_destroy(struct ph_directory *directory)
{
    if (!directory)
        return;
    for (size_t i = 0; i < directory->all_count; i++)
        free_entry(directory, ph_deref(*ph_directory_slot(directory, i)));
    ph_directory_reclaim(directory);
    ph_rcu_barrier();
    ph_slabs_close(directory->slabs);
    ph_fifo_fini(&directory->tombstones);
    for (size_t i = 0; i < PH_DIRECTORY_CHUNKS; i++)
        ph_free(directory->chunks[i]);
    ph_free(directory);
}

/* ---- Reading ------------------------------------------------------------------------------- */

struct ph_entry *ph_directory_find_rcu(const struct ph_directory *directory, const char *id,
                                       size_t length)
{
    return ph_entry_of_key(ph_table_find_rcu(directory->table, id, length));
}

void ph_directory_each_rcu(const struct ph_directory *directory,
                           bool (*fn)(void *arg, struct ph_entry *), void *arg)
{
    struct ph_table_cursor cursor = {0};
    for (const char *key; (key = ph_table_next_rcu(directory->table, &cursor));) {
        struct ph_entry *entry = ph_entry_of_key(key);
        if (entry && ph_entry_spec_rcu(entry) && !fn(arg, entry))
            return;
    }
}

static uint64_t pid_of(const struct ph_placement *placement)
{
    const struct ph_placement_detail *detail = ph_ref_load_rare(&placement->detail);
    return detail ? detail->pid : 0;
}

void ph_placement_read_rcu(const struct ph_placement *placement_const, struct ph_placed *placed)
{
    struct ph_placement *placement = (struct ph_placement *)(uintptr_t)placement_const;
    /* Relaxed: the fields are independent figures, and need not match each other. */
    *placed = (struct ph_placed){
        .state = (enum ph_state)atomic_load_explicit(&placement->state, memory_order_relaxed),
        .epoch = atomic_load_explicit(&placement->epoch, memory_order_relaxed),
        .pid = pid_of(placement),
        .since_ms = atomic_load_explicit(&placement->since_ms, memory_order_relaxed),
        .instance = atomic_load_explicit(&placement->instance, memory_order_relaxed),
        .restarts = atomic_load_explicit(&placement->restarts, memory_order_relaxed),
    };
}

/* ---- Entries ------------------------------------------------------------------------------- */

static void remember(struct ph_directory *directory, struct ph_entry *entry)
{
    ph_ref **chunk = &directory->chunks[directory->all_count / PH_DIRECTORY_CHUNK];
    if (!*chunk)
        *chunk = ph_alloc(PH_DIRECTORY_CHUNK * sizeof **chunk);
    entry->index = (uint32_t)directory->all_count++;
    *ph_directory_slot(directory, entry->index) = ph_ref_of(entry);
}

/* The last entry takes the free slot. Walks go from the last slot to the first one, so they may see
 * that entry twice, but miss none. */
static void forget(struct ph_directory *directory, struct ph_entry *entry)
{
    struct ph_entry *last = ph_deref(*ph_directory_slot(directory, --directory->all_count));
    size_t unused = directory->all_count / PH_DIRECTORY_CHUNK + 1; /* one spare chunk is kept */
    last->index = entry->index;
    *ph_directory_slot(directory, entry->index) = ph_ref_of(last);
    if (unused + 1 < PH_DIRECTORY_CHUNKS) {
        ph_free(directory->chunks[unused + 1]);
        directory->chunks[unused + 1] = NULL;
    }
}

/* Changes a figure that only the hub's actor writes. Relaxed, because it orders nothing. */
static void add(_Atomic uint64_t *count, int64_t difference)
{
    uint64_t before = atomic_load_explicit(count, memory_order_relaxed);
    atomic_store_explicit(count, before + (uint64_t)difference, memory_order_relaxed);
}

struct ph_entry *ph_directory_make_at(struct ph_directory *directory, struct ph_table_place place,
                                      const char *id, size_t length)
{
    struct ph_entry *entry = ph_entry_of_key(place.key);
    if (entry)
        return entry;
    /* room for as many tombstones as children */
    if (ph_directory_entries(directory) >= 2 * (uint64_t)PH_CHILDREN_MAX)
        return NULL;
    entry = ph_slab_alloc(directory->slabs, offsetof(struct ph_entry, id) + length + 1);
    entry->room.grace = atomic_load_explicit(&directory->graces_over, memory_order_relaxed);
    entry->is_entry = true;
    entry->id_length = (uint8_t)length;
    memcpy(entry->id, id, length);
    atomic_init(&entry->terms, (struct ph_terms *)(uintptr_t)&ph_no_terms);
    atomic_init(&entry->more, (struct ph_more *)(uintptr_t)&ph_nothing_more);
    entry->shown = PH_STATES;
    ph_registry_add_entry(directory->registry, place, entry, entry->id);
    remember(directory, entry);
    add(&directory->entries, 1);
    return entry;
}

struct ph_entry *ph_directory_make(struct ph_directory *directory, const char *id, size_t length)
{
    return ph_directory_make_at(directory, ph_table_seek(directory->table, id, length), id, length);
}

unsigned ph_directory_walk(struct ph_directory *directory, struct ph_cursor *cursor,
                           struct ph_entry **entries, unsigned limit)
{
    unsigned count = 0;
    if (!cursor->begun || cursor->left > directory->all_count)
        cursor->left = directory->all_count;
    cursor->begun = true;
    while (count < limit && cursor->left)
        entries[count++] = ph_deref(*ph_directory_slot(directory, --cursor->left));
    directory->touched += count;
    return count;
}

/* ---- Nodes that cannot run a child ----------------------------------------------------------- */

static void take_unfit(struct ph_directory *directory, struct ph_entry *entry,
                       struct ph_unfit *unfit)
{
    _Atomic(struct ph_unfit *) *link = &ph_entry_edit(entry)->unfits;
    struct ph_unfit *at;
    while ((at = atomic_load_explicit(link, memory_order_relaxed)) != unfit)
        link = &at->next;
    atomic_store_explicit(link, ph_unfit_next_rcu(unfit), memory_order_release);
    ph_directory_discard(directory, unfit, ph_free);
}

static void put_unfit(struct ph_directory *directory, struct ph_entry *entry,
                      const struct ph_unfit_note *note)
{
    size_t length = strlen(note->why);
    struct ph_unfit *unfit = ph_alloc(sizeof *unfit + length + 1);
    unfit->member = note->member;
    unfit->node = note->node;
    unfit->wanted = note->wanted;
    unfit->since_ms = note->now_ms;
    unfit->round = directory->round[note->member];
    memcpy(unfit->why, note->why, length);
    atomic_init(&unfit->next, ph_entry_first_unfit_rcu(entry));
    PH_TSAN_RELEASE(unfit);
    atomic_store_explicit(&ph_entry_edit(entry)->unfits, unfit, memory_order_release);
}

bool ph_directory_note_unfit(struct ph_directory *directory, struct ph_entry *entry,
                             const struct ph_unfit_note *note)
{
    struct ph_unfit *known = (struct ph_unfit *)(uintptr_t)ph_entry_unfit_rcu(entry, note->member);
    bool unfit = note->wanted && note->wanted >= ph_entry_wanted(entry);
    if (!known && !unfit)
        return false;
    if (known && unfit && known->wanted == note->wanted && strcmp(known->why, note->why) == 0) {
        known->round = directory->round[note->member];
        return false;
    }
    if (known)
        take_unfit(directory, entry, known);
    if (unfit)
        put_unfit(directory, entry, note);
    if (note->member == 0)
        ph_directory_log_change(directory, entry, ph_entry_placement(entry, 0));
    return true;
}

/* Removes notes from void rounds, or those about an older intent. */
static void drop_unfits(struct ph_directory *directory, struct ph_entry *entry, bool by_round)
{
    struct ph_unfit *next;
    for (struct ph_unfit *at = ph_entry_first_unfit_rcu(entry); at; at = next) {
        uint16_t member = at->member;
        next = ph_unfit_next_rcu(at);
        if (by_round ? at->round >= directory->valid_from[member]
                     : at->wanted >= ph_entry_wanted(entry))
            continue;
        take_unfit(directory, entry, at);
        if (member == 0)
            ph_directory_log_change(directory, entry, ph_entry_placement(entry, 0));
    }
}

void ph_directory_drop_unfits(struct ph_directory *directory, struct ph_entry *entry)
{
    drop_unfits(directory, entry, true);
}

/* ---- Intents ------------------------------------------------------------------------------- */

static uint64_t mix(uint64_t a, uint64_t b)
{
    uint64_t z = a * UINT64_C(0x9e3779b97f4a7c15) ^ b;
    z = (z ^ (z >> 29)) * UINT64_C(0xbf58476d1ce4e5b9);
    return z ^ (z >> 32);
}

/* What the entry adds to the hashes. A tombstone adds nothing, so that hashes stay equal when one
 * member has removed it and another one has not. */
static uint64_t fingerprint(const struct ph_entry *entry, uint64_t hash)
{
    uint64_t setting = ph_entry_setting(entry);
    if (!ph_entry_spec_rcu(entry) && !setting)
        return 0;
    uint64_t pinned = mix(ph_entry_more(entry)->pinned.clock, ph_entry_more(entry)->pinned.author);
    return mix(mix(mix(hash, entry->clock), ph_entry_version(entry).author), pinned);
}

static void put_tombstone(struct ph_directory *directory, struct ph_entry *entry)
{
    entry->in_tombstones = true;
    ph_fifo_put(&directory->tombstones, entry);
}

bool ph_entry_is_tombstone(const struct ph_entry *entry)
{
    return !ph_entry_spec_rcu(entry) && !ph_entry_setting(entry);
}

/* Does the intent only repeat the known one? That happens with protocol 1: a member returns the
 * spec without the keys that it could not be sent, and ph_cluster_disown changes the author to the
 * next number. */
static bool is_told_again(const struct ph_entry *entry, const struct ph_intent *intent)
{
    return entry->clock && intent->version.clock == entry->clock &&
           intent->version.author - ph_entry_version(entry).author <= 1;
}

/* Does the spec lack keys that the other one has? Specs from members with protocol 1 do. */
static bool says_less(const struct ph_spec *spec, const struct ph_spec *other)
{
    return spec && other && spec != other &&
           ph_spec_packed(spec)->protocol < ph_spec_packed(other)->protocol;
}

/* Instances that follow a replacement win over older ones (rivals.h). If it is known only by an
 * edit of it, this node has missed it, and takes the earliest time at which it may have been. */
static void note_change(struct ph_entry *entry, const struct ph_spec *wanted, uint64_t clock)
{
    const struct ph_spec *before = ph_entry_spec_rcu(entry);
    const struct ph_rare *rare = ph_entry_rare(entry);
    uint64_t origin = ph_version_origin(ph_entry_version(entry));
    bool replaces = wanted && (!before || ph_spec_replaces(wanted, before));
    bool edit = wanted && ph_spec_is_edit(wanted);
    if (replaces) {
        struct ph_more *more = ph_entry_edit_more(entry);
        uint64_t earliest = (more->anew > entry->clock ? more->anew : entry->clock) + 1;
        more->anew = edit && earliest < clock ? earliest : clock;
        more->replaced = origin;
    }
    bool goes_on = wanted && !replaces &&
                   (ph_spec_equal(wanted, before) ? ph_spec_adopts(wanted, before) : edit);
    if (!goes_on && rare->edited_from)
        ph_entry_edit(entry)->edited_from = 0;
    else if (goes_on && !rare->edited_from && (rare->stream || ph_entry_more(entry)->retained))
        ph_entry_edit(entry)->edited_from = origin;
}

bool ph_entry_is_edit_of(const struct ph_entry *entry, uint64_t clock)
{
    uint64_t from = ph_entry_rare(entry)->edited_from;
    return from && from <= clock && clock <= entry->clock;
}

/* Is it the first start after a stop? An edit may follow a start that was missed, and so may a row
 * that is younger than the stop. Older rows are left over from lost nodes. */
static bool follows_stop(const struct ph_entry *entry, const struct ph_spec *wanted)
{
    if (!entry->clock || ph_entry_spec_rcu(entry) || ph_spec_is_edit(wanted))
        return false;
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at))
        if (atomic_load_explicit(&at->epoch, memory_order_relaxed) > entry->clock)
            return false;
    return true;
}

/* The next child of an id is a new one, unless its row has overtaken the stop, or the start. That
 * is asked at both: a move that the stop has crossed leaves an instance younger than the stop. */
static bool is_new_child(const struct ph_entry *entry, const struct ph_intent *intent)
{
    return (!intent->spec || follows_stop(entry, intent->spec)) &&
           entry->seen_epoch <= intent->version.clock;
}

static void take_want(struct ph_directory *directory, struct ph_entry *entry,
                      const struct ph_intent *intent, uint64_t now_ms)
{
    struct ph_spec *before = ph_entry_spec_rcu(entry), *wanted = intent->spec;
    bool again = is_told_again(entry, intent), known = entry->clock != 0;
    if (again && says_less(wanted, before))
        wanted = before;
    if (known && !again)
        note_change(entry, wanted, intent->version.clock);
    entry->first = !known;
    entry->ran = entry->ran && !is_new_child(entry, intent);
    entry->written &= intent->version.clock == entry->clock;
    __atomic_store_n(&entry->clock, intent->version.clock, __ATOMIC_RELAXED);
    const struct ph_terms terms = {
        .spec = wanted,
        .author = intent->version.author,
        .title_or_ms = wanted ? (uint32_t)intent->setting : now_ms,
    };
    ph_directory_set_terms(directory, entry, &terms);
    directory->has_order |= wanted && wanted->after;
    uint64_t setting = wanted ? 0 : intent->setting;
    if (setting != ph_entry_setting(entry))
        ph_directory_set_setting(directory, entry, setting);
    add(&directory->wanted, (wanted != NULL) - (before != NULL));
}

static void set_stopped_ms(struct ph_directory *directory, struct ph_entry *tombstone, uint64_t ms)
{
    const struct ph_terms terms = {.author = ph_entry_version(tombstone).author, .title_or_ms = ms};
    ph_directory_set_terms(directory, tombstone, &terms);
}

static void set_pin(struct ph_entry *entry, struct ph_version version, uint64_t pin)
{
    struct ph_more *more = ph_entry_edit_more(entry);
    more->pinned = version;
    atomic_store_explicit(&more->pin, pin, memory_order_relaxed);
}

bool ph_directory_drop_old_pin(const struct ph_entry *entry, struct ph_intent *intent)
{
    bool begins = intent->spec && ph_entry_is_tombstone(entry) && entry->clock &&
                  entry->clock < intent->version.clock;
    if (!begins || intent->pinned.clock || !ph_entry_pin(entry) ||
        ph_entry_more(entry)->pinned.clock >= intent->version.clock)
        return false;
    intent->pinned = ph_entry_more(entry)->pinned;
    intent->pinned.author++; /* just above that pin, so that one of the new child outranks it */
    intent->pin = 0;
    return true;
}

bool ph_directory_want(struct ph_directory *directory, struct ph_entry *entry,
                       const struct ph_intent *intent, uint64_t now_ms)
{
    int order = ph_version_compare(intent->version, ph_entry_version(entry));
    bool wants = order > 0 || (order == 0 && says_less(ph_entry_spec_rcu(entry), intent->spec));
    bool pins = ph_version_compare(intent->pinned, ph_entry_more(entry)->pinned) > 0;
    directory->touched++;
    if (!wants && !pins)
        return false;
    uint64_t hash = ph_entry_hash(entry), old = fingerprint(entry, hash);
    if (wants)
        take_want(directory, entry, intent, now_ms);
    if (!ph_entry_spec_rcu(entry))
        directory->stop_ms = now_ms;
    if (pins)
        set_pin(entry, intent->pinned, intent->pin);
    uint64_t change = old ^ fingerprint(entry, hash);
    directory->hash ^= change;
    directory->bucket[ph_hash_bucket(hash)] ^= change;
    if (ph_entry_is_tombstone(entry) && !entry->in_tombstones) {
        if (!wants)
            set_stopped_ms(directory, entry, now_ms);
        put_tombstone(directory, entry);
    }
    drop_unfits(directory, entry, false);
    return true;
}

static void take_out(struct ph_directory *directory, struct ph_entry *entry,
                     struct ph_placement *placement)
{
    if (placement != &entry->room) {
        struct ph_placement *before = &entry->room;
        while (ph_placement_next_rcu(before) != placement)
            before = ph_placement_next_rcu(before);
        ph_ref_publish(&before->next, ph_placement_next_rcu(placement));
    }
    add(&directory->placed[placement->member], -1);
    discard_placement(directory, entry, placement);
}

void ph_directory_forget(struct ph_directory *directory, struct ph_entry *entry)
{
    const struct ph_intent nothing = {.version = {.clock = UINT64_MAX},
                                      .pinned = {.clock = UINT64_MAX}};
    bool taken = ph_directory_want(directory, entry, &nothing, 0);
    ph_assert(taken); /* no other version is that high */
    __atomic_store_n(&entry->clock, 0, __ATOMIC_RELAXED);
    set_pin(entry, (struct ph_version){0}, 0);
    entry->ran = false;
    ph_directory_forget_replicas(directory, entry);
    if (ph_entry_more(entry)->anew)
        ph_entry_edit_more(entry)->anew = 0;
    while (ph_entry_first_rcu(entry))
        ph_directory_place(directory, entry, ph_entry_first_rcu(entry)->member, NULL, NULL);
}

/* That a child has moved, or that a node cannot run it, may be heard before the intent arrives, and
 * is not said again. */
static bool is_needed(const struct ph_entry *entry, uint64_t before_ms)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    if (rare->moved_to && rare->moved_ms >= before_ms)
        return true;
    return !ph_entry_is_tombstone(entry) || ph_entry_first_rcu(entry) ||
           ph_entry_first_unfit_rcu(entry) || entry->has_child || ph_entry_more(entry)->pending ||
           ph_entry_move(entry) || rare->merge || ph_entry_more(entry)->retained ||
           ph_entry_more(entry)->parting || rare->mail || rare->fit || rare->seat || rare->stream ||
           ph_entry_has_replicas(entry) || entry->own.number || entry->queued || entry->pushing ||
           entry->noted || entry->waiting || entry->waits_pinned;
}

bool ph_directory_has_stops(const struct ph_directory *directory, uint64_t from_ms)
{
    return directory->tombstones.count && directory->stop_ms >= from_ms;
}

const struct ph_entry *ph_directory_next_to_purge(const struct ph_directory *directory, size_t turn)
{
    return ph_fifo_peek(&directory->tombstones, turn);
}

bool ph_directory_purge(struct ph_directory *directory, uint64_t before_ms, unsigned limit)
{
    for (unsigned i = 0; i < limit && directory->tombstones.count; i++) {
        struct ph_entry *entry = ph_fifo_peek(&directory->tombstones, 0);
        const struct ph_entry *next = ph_fifo_peek(&directory->tombstones, 1);
        bool young = ph_entry_is_tombstone(entry) && ph_tombstone_ms(entry) >= before_ms;
        /* An entry that was stopped again has a new time, but its old place in the list. It must
         * not hold up the older ones behind it, so it goes to the end. */
        if (young && (!next || (ph_entry_is_tombstone(next) &&
                                ph_tombstone_ms(next) >= ph_tombstone_ms(entry))))
            return false;
        ph_fifo_take(&directory->tombstones);
        entry->in_tombstones = false;
        if (young) {
            put_tombstone(directory, entry);
        } else if (ph_entry_is_tombstone(entry) && is_needed(entry, before_ms)) {
            set_stopped_ms(directory, entry, before_ms); /* still in use: looked at again later */
            put_tombstone(directory, entry);
        } else if (ph_entry_is_tombstone(entry)) {
            forget(directory, entry);
            add(&directory->entries, -1);
            ph_registry_remove_entry(directory->registry, entry->id);
            free_entry(directory, entry);
        }
    }
    return directory->tombstones.count != 0;
}

/* ---- Placements ---------------------------------------------------------------------------- */

bool ph_directory_is_void(const struct ph_directory *directory,
                          const struct ph_placement *placement)
{
    return placement->round < directory->valid_from[placement->member];
}

struct ph_placement *ph_directory_placement(const struct ph_directory *directory,
                                            const struct ph_entry *entry, uint16_t member)
{
    struct ph_placement *placement = ph_entry_placement(entry, member);
    return placement && !ph_directory_is_void(directory, placement) ? placement : NULL;
}

uint32_t ph_directory_next_round(struct ph_directory *directory, uint16_t member)
{
    return ++directory->round[member];
}

void ph_directory_void_before(struct ph_directory *directory, uint16_t member, uint32_t round)
{
    directory->valid_from[member] = round;
}

/* A reader that still has the last placement in the room must not find another member there. */
static bool has_room(const struct ph_directory *directory, const struct ph_entry *entry)
{
    uint32_t over = atomic_load_explicit(&directory->graces_over, memory_order_acquire);
    return !ph_placement_is_listed(&entry->room) && (int32_t)(over - entry->room.grace) >= 0;
}

static bool same_text(const char *a, const char *b)
{
    return a == b || (a && b && strcmp(a, b) == 0);
}

static bool is_same(const struct ph_placement *placement, const struct ph_placed *placed,
                    const char *reason)
{
    struct ph_placed have;
    if (atomic_load_explicit(&placement->state, memory_order_relaxed) != placed->state)
        return false;
    ph_placement_read_rcu(placement, &have);
    return have.epoch == placed->epoch && have.pid == placed->pid &&
           have.instance == placed->instance && have.restarts == placed->restarts &&
           placement->born == placed->claim.born &&
           ph_placement_claim(placement).obeys == placed->claim.obeys &&
           same_text(ph_placement_reason_rcu(placement), reason);
}

static struct ph_placement_detail *create_detail(struct ph_slabs *slabs,
                                                 const struct ph_placed *placed, const char *reason)
{
    if (!placed->pid && !placed->claim.obeys && !reason)
        return NULL;
    size_t bytes = reason ? strlen(reason) + 1 : 0;
    struct ph_placement_detail *detail = ph_slab_alloc(slabs, sizeof *detail + bytes);
    detail->pid = placed->pid;
    detail->obeys = placed->claim.obeys;
    detail->has_reason = reason != NULL;
    if (reason)
        memcpy(detail->reason, reason, bytes);
    return detail;
}

static void fill(struct ph_directory *directory, struct ph_placement *placement,
                 const struct ph_placed *placed, const char *reason)
{
    atomic_store_explicit(&placement->epoch, placed->epoch, memory_order_relaxed);
    atomic_store_explicit(&placement->since_ms, placed->since_ms, memory_order_relaxed);
    atomic_store_explicit(&placement->instance, placed->instance, memory_order_relaxed);
    atomic_store_explicit(&placement->restarts, placed->restarts, memory_order_relaxed);
    placement->born = placed->claim.born;
    if (pid_of(placement) != placed->pid ||
        ph_placement_claim(placement).obeys != placed->claim.obeys ||
        !same_text(ph_placement_reason_rcu(placement), reason)) {
        ph_directory_discard(directory, ph_ref_load_rare(&placement->detail), ph_slab_free);
        ph_ref_publish(&placement->detail, create_detail(directory->slabs, placed, reason));
    }
    atomic_store_explicit(&placement->state, (uint8_t)placed->state, memory_order_relaxed);
}

/* A placement is filled before it is listed: the room still has the figures of the last one. */
static struct ph_placement *put_in(struct ph_directory *directory, struct ph_entry *entry,
                                   uint16_t member, const struct ph_placed *placed,
                                   const char *reason)
{
    struct ph_placement *placement = &entry->room;
    if (!has_room(directory, entry)) {
        placement = ph_slab_alloc(directory->slabs, sizeof *placement);
        atomic_init(&placement->next, ph_ref_of(ph_placement_next_rcu(&entry->room)));
    }
    placement->member = member;
    placement->round = directory->round[member];
    atomic_init(&placement->detail, 0);
    fill(directory, placement, placed, reason);
    /* Release: a reader that finds it sees all of it. */
    atomic_store_explicit(&placement->listed, true, memory_order_release);
    if (placement != &entry->room)
        ph_ref_publish(&entry->room.next, placement);
    add(&directory->placed[member], 1);
    return placement;
}

bool ph_directory_place(struct ph_directory *directory, struct ph_entry *entry, uint16_t member,
                        const struct ph_placed *placed, const char *reason)
{
    struct ph_placement *placement = ph_entry_placement(entry, member);
    directory->touched++;
    if (placed)
        ph_entry_saw(entry, placed->epoch);
    if (placed && placed->state == PH_STATE_RUNNING)
        ph_entry_arrived(entry, placed->epoch);
    ph_directory_trim(directory, entry);
    if (!placed && ph_entry_is_tombstone(entry) && !entry->in_tombstones)
        put_tombstone(directory, entry); /* even if nothing else is known */
    if (!placed && !placement)
        return false;
    if (!placed) {
        take_out(directory, entry, placement);
    } else if (!placement) {
        placement = put_in(directory, entry, member, placed, reason);
    } else {
        uint32_t round = directory->round[member];
        bool same = placement->round == round && is_same(placement, placed, reason);
        placement->round = round;
        if (same)
            return false;
        fill(directory, placement, placed, reason);
    }
    if (member == 0)
        ph_directory_log_change(directory, entry, placement);
    return true;
}

void ph_directory_restate(struct ph_directory *directory, struct ph_entry *entry,
                          const struct ph_placement *placement, const struct ph_child *child)
{
    struct ph_placement *own = (struct ph_placement *)(uintptr_t)placement;
    uint64_t since_ms = atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    uint32_t restarts = atomic_load_explicit(&child->restarts, memory_order_relaxed);
    directory->touched++;
    atomic_store_explicit(&own->since_ms, since_ms, memory_order_relaxed);
    atomic_store_explicit(&own->restarts, restarts, memory_order_relaxed);
    atomic_store_explicit(&own->state, (uint8_t)ph_child_state(child), memory_order_relaxed);
    ph_directory_log_change(directory, entry, own);
}

/* ---- Counts and hashes ----------------------------------------------------------------------- */

static uint64_t read_count(const _Atomic uint64_t *count)
{
    return atomic_load_explicit((_Atomic uint64_t *)(uintptr_t)count, memory_order_relaxed);
}

uint64_t ph_directory_wanted_count(const struct ph_directory *directory)
{
    return read_count(&directory->wanted);
}

uint64_t ph_directory_entries(const struct ph_directory *directory)
{
    return read_count(&directory->entries);
}

/* The list also has entries that were started again, and those that are not wanted include the
 * settings. */
uint64_t ph_directory_tombstones(const struct ph_directory *directory)
{
    uint64_t unwanted = read_count(&directory->entries) - read_count(&directory->wanted);
    return directory->tombstones.count < unwanted ? directory->tombstones.count : unwanted;
}

uint64_t ph_directory_placed(const struct ph_directory *directory, uint16_t member)
{
    return read_count(&directory->placed[member]);
}

uint64_t ph_directory_touched(const struct ph_directory *directory)
{
    return directory->touched;
}

uint64_t ph_directory_hash(const struct ph_directory *directory)
{
    return directory->hash;
}

uint64_t ph_directory_bucket(const struct ph_directory *directory, unsigned bucket)
{
    return directory->bucket[bucket];
}
