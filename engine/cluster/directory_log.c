/* The log is a doubly linked list in the order of the numbers. Removed children are also in a
 * second list, so that they are found without a search when all members know of them. See
 * directory_log.h. */
#include "engine/cluster/directory_log.h"

#include "engine/base/slab.h"
#include "engine/cluster/directory_inside.h"

enum { REMOVALS_OF_A_READER = 512 /* the others follow later */ };

static struct ph_departure *departure_of(struct ph_own *own)
{
    ph_ref departure = ph_entry_more(ph_own_entry(own))->departure;
    return departure ? ph_deref(departure) : NULL;
}

static void drop_departure(struct ph_entry *entry)
{
    struct ph_more *more = ph_entry_edit_more(entry);
    ph_slab_free(ph_deref(more->departure));
    more->departure = 0;
}

static void log_unlink(struct ph_directory *directory, struct ph_own *own)
{
    struct ph_own *before = ph_deref(own->before), *next = ph_deref(own->next);
    for (unsigned i = 0; i < directory->reader_count; i++)
        if (directory->cursor[directory->readers[i]] == own)
            directory->cursor[directory->readers[i]] = next;
    if (before)
        before->next = own->next;
    else
        directory->log_first = next;
    if (next)
        next->before = own->before;
    else
        directory->log_last = before;
}

static void log_append(struct ph_directory *directory, struct ph_own *own)
{
    own->number = ++directory->log_hi;
    own->next = 0;
    own->before = ph_ref_of(directory->log_last);
    if (directory->log_last)
        directory->log_last->next = ph_ref_of(own);
    else
        directory->log_first = own;
    directory->log_last = own;
    for (unsigned i = 0; i < directory->reader_count; i++)
        if (!directory->cursor[directory->readers[i]])
            directory->cursor[directory->readers[i]] = own;
}

static void gone_unlink(struct ph_directory *directory, struct ph_departure *gone)
{
    *(gone->before ? &gone->before->next : &directory->gone_first) = gone->next;
    *(gone->next ? &gone->next->before : &directory->gone_last) = gone->before;
    gone->own = NULL;
}

static void gone_append(struct ph_directory *directory, struct ph_own *own)
{
    struct ph_departure *gone = departure_of(own);
    gone->own = own;
    gone->next = NULL;
    gone->before = directory->gone_last;
    *(gone->before ? &gone->before->next : &directory->gone_first) = gone;
    directory->gone_last = gone;
}

static uint64_t epoch_of(const struct ph_placement *placement)
{
    return placement ? atomic_load_explicit(&placement->epoch, memory_order_relaxed) : 0;
}

static struct ph_departure *depart(struct ph_entry *entry, const struct ph_placement *last)
{
    struct ph_more *more = ph_entry_edit_more(entry);
    if (more->departure)
        return ph_deref(more->departure);
    struct ph_departure *departure = ph_slab_alloc(ph_slabs_of(entry), sizeof *departure);
    departure->epoch = epoch_of(last);
    more->departure = ph_ref_of(departure);
    return departure;
}

void ph_directory_log_change(struct ph_directory *directory, struct ph_entry *entry,
                             const struct ph_placement *placement)
{
    struct ph_own *own = &entry->own;
    struct ph_departure *departure = departure_of(own);
    if (departure && departure->own)
        gone_unlink(directory, departure);
    if (own->number)
        log_unlink(directory, own);
    log_append(directory, own);
    if (!placement || !ph_placement_is_listed(placement)) {
        depart(entry, placement);
        if (!ph_entry_unfit_rcu(entry, 0) && !ph_entry_replica_rcu(entry, 0))
            gone_append(directory, own);
    } else if (departure && departure->epoch != epoch_of(placement)) {
        drop_departure(entry); /* it was of an earlier instance */
    }
}

void ph_directory_log_moved(struct ph_entry *entry, uint64_t epoch, uint64_t to,
                            uint64_t generation)
{
    if (!entry->own.number)
        return;
    struct ph_departure *departure = depart(entry, ph_entry_placement(entry, 0));
    departure->moved_epoch = epoch;
    departure->moved_to = to;
    departure->moved_generation = generation;
}

uint64_t ph_directory_log_hi(const struct ph_directory *directory)
{
    return directory->log_hi;
}

uint64_t ph_directory_log_floor(const struct ph_directory *directory)
{
    return directory->log_floor;
}

static bool reads_log(const struct ph_directory *directory, uint16_t member)
{
    for (unsigned i = 0; i < directory->reader_count; i++)
        if (directory->readers[i] == member)
            return true;
    return false;
}

void ph_directory_log_seek(struct ph_directory *directory, uint16_t member, uint64_t number)
{
    struct ph_own *first = directory->log_first, *last = directory->log_last;
    if (!reads_log(directory, member))
        directory->readers[directory->reader_count++] = member;
    directory->sought[member] = 0;
    if (!last || last->number <= number)
        directory->cursor[member] = NULL;
    else if (first->number > number)
        directory->cursor[member] = first;
    else {
        directory->cursor[member] = last;
        directory->sought[member] = number;
    }
}

bool ph_directory_log_find(struct ph_directory *directory, uint16_t member, unsigned limit)
{
    struct ph_own **next = &directory->cursor[member];
    uint64_t *sought = &directory->sought[member];
    for (; *sought && limit; limit--) {
        struct ph_own *before = ph_deref((*next)->before);
        if (before && before->number > *sought)
            *next = before;
        else
            *sought = 0;
    }
    return !*sought;
}

/* The number up to which the member needs no entry any more. */
static uint64_t passed_by(const struct ph_directory *directory, uint16_t member)
{
    const struct ph_own *next = directory->cursor[member];
    if (directory->sought[member])
        return directory->sought[member];
    return next ? next->number - 1 : UINT64_MAX;
}

static bool may_forget(const struct ph_directory *directory, uint64_t passed)
{
    return directory->gone_first && directory->gone_first->own->number <= passed;
}

bool ph_directory_log_purge(struct ph_directory *directory, unsigned limit)
{
    uint64_t passed = UINT64_MAX;
    for (unsigned i = 0; i < directory->reader_count; i++) {
        uint64_t by = passed_by(directory, directory->readers[i]);
        if (by < passed)
            passed = by;
    }
    struct ph_slab_batch batch;
    ph_slab_batch_begin(&batch);
    for (; limit && may_forget(directory, passed); limit--) {
        struct ph_own *own = directory->gone_first->own;
        directory->log_floor = own->number;
        gone_unlink(directory, departure_of(own));
        log_unlink(directory, own);
        drop_departure(ph_own_entry(own));
        *own = (struct ph_own){0};
        ph_directory_trim(directory, ph_own_entry(own));
    }
    ph_slab_batch_end(&batch);
    return may_forget(directory, passed);
}

void ph_directory_log_close(struct ph_directory *directory, uint16_t member)
{
    for (unsigned i = 0; i < directory->reader_count; i++)
        if (directory->readers[i] == member)
            directory->readers[i--] = directory->readers[--directory->reader_count];
    directory->cursor[member] = NULL;
    directory->sought[member] = 0;
    ph_directory_log_purge(directory, REMOVALS_OF_A_READER);
}

bool ph_directory_log_next(struct ph_directory *directory, uint16_t member,
                           struct ph_log_entry *next)
{
    struct ph_own *own = directory->cursor[member];
    if (!own || directory->sought[member])
        return false;
    const struct ph_placement *placement = ph_entry_placement(ph_own_entry(own), 0);
    *next = (struct ph_log_entry){
        .number = own->number,
        .entry = ph_own_entry(own),
        .placement = placement,
        .epoch = epoch_of(placement),
    };
    const struct ph_departure *departure = departure_of(own);
    if (departure) {
        next->epoch = departure->moved_to ? departure->moved_epoch : departure->epoch;
        next->moved_to = departure->moved_to;
        next->moved_generation = departure->moved_generation;
    }
    directory->cursor[member] = ph_deref(own->next);
    directory->touched++;
    return true;
}

const struct ph_placement *ph_directory_log_peek(const struct ph_directory *directory,
                                                 uint16_t member)
{
    struct ph_own *own = directory->cursor[member];
    return own ? ph_entry_placement(ph_own_entry(own), 0) : NULL;
}

const struct ph_entry *ph_directory_log_peek_gone(const struct ph_directory *directory,
                                                  uint16_t member)
{
    struct ph_own *own = directory->cursor[member];
    return own && !ph_directory_log_peek(directory, member) ? ph_own_entry(own) : NULL;
}

void ph_directory_log_follow(struct ph_directory *directory, uint16_t member, uint16_t other)
{
    directory->cursor[member] = directory->cursor[other];
}

bool ph_directory_log_at_end(const struct ph_directory *directory, uint16_t member)
{
    return directory->cursor[member] == NULL;
}
