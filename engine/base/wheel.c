/* The timing wheel of wheel.h. When the time reaches a slot of a higher level, the slot *turns*:
 * its timers are spread over the lower levels. Bitmaps of used slots let the time jump over empty
 * ones. */
#include "engine/base/wheel.h"

#include <stddef.h>
#include <string.h>

#include "engine/base/base.h"

enum { LEVEL_BITS = 8, SLOT_MASK = PH_WHEEL_SLOTS - 1, SCAN_MAX = 64 };

#define REACH_MS (UINT64_C(1) << (LEVEL_BITS * PH_WHEEL_LEVELS))

/*
 * Why timers with the same deadline expire in the order in which they were armed: the level of a
 * timer follows from how far ahead its deadline is, so of two equal deadlines the one on the higher
 * level was armed earlier. Each list keeps the order of arming. A slot that turns puts its timers
 * in front of those that the lower slots already contain.
 *
 * When the time enters a slot of level 1 or above, that slot turns and becomes empty. A timer that
 * is in the slot of the present time was therefore added later, and is due one full round (256
 * slots) from now.
 */

/* ---- Lists ---- */

static void list_init(struct ph_wheel_list *list)
{
    list->first = NULL;
    list->last = &list->first;
}

/* Inserts `timer` at the place that `link` points to. */
static void list_insert(struct ph_wheel_list *list, struct ph_wheel_timer **link,
                        struct ph_wheel_timer *timer)
{
    timer->next = *link;
    timer->link = link;
    *link = timer;
    if (timer->next)
        timer->next->link = &timer->next;
    else
        list->last = &timer->next;
}

/* The timer before `timer`, or NULL if it is the first. */
static struct ph_wheel_timer *list_before(const struct ph_wheel_list *list,
                                          const struct ph_wheel_timer *timer)
{
    if (timer->link == &list->first)
        return NULL;
    return ph_container_of(timer->link, struct ph_wheel_timer, next);
}

static struct ph_wheel_timer *list_newest(const struct ph_wheel_list *list)
{
    if (!list->first)
        return NULL;
    return ph_container_of(list->last, struct ph_wheel_timer, next);
}

/* Moves all timers to the front of `into`. */
static void list_take(struct ph_wheel_list *list, struct ph_wheel_list *into)
{
    if (!list->first)
        return;
    *list->last = into->first;
    if (into->first)
        into->first->link = list->last;
    else
        into->last = list->last;
    into->first = list->first;
    into->first->link = &into->first;
    list_init(list);
}

/* ---- Slots ---- */

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static unsigned slot_index(uint64_t time_ms, unsigned level)
{
    return (unsigned)(time_ms >> (LEVEL_BITS * level)) & SLOT_MASK;
}

static void mark(struct ph_wheel *wheel, unsigned level, unsigned index)
{
    wheel->used[level][index / 64] |= UINT64_C(1) << (index % 64);
}

static void unmark(struct ph_wheel *wheel, unsigned level, unsigned index)
{
    wheel->used[level][index / 64] &= ~(UINT64_C(1) << (index % 64));
}

/* The list for a deadline that has not passed. Marks its slot as used. */
static struct ph_wheel_list *list_for(struct ph_wheel *wheel, uint64_t deadline_ms)
{
    uint64_t ahead = deadline_ms - wheel->now_ms;
    if (ahead >= REACH_MS) {
        wheel->far_turn_ms = least(wheel->far_turn_ms, deadline_ms / REACH_MS * REACH_MS);
        return &wheel->far;
    }
    unsigned level = 0;
    while (ahead >> (LEVEL_BITS * (level + 1)))
        level++;
    unsigned index = slot_index(deadline_ms, level);
    mark(wheel, level, index);
    return &wheel->slot[level][index];
}

/* Inserts a timer into the due ones, behind those with the same deadline. */
static void insert_due(struct ph_wheel *wheel, struct ph_wheel_timer *timer)
{
    struct ph_wheel_timer *before = list_newest(&wheel->due);
    while (before && before->deadline_ms > timer->deadline_ms)
        before = list_before(&wheel->due, before);
    list_insert(&wheel->due, before ? &before->next : &wheel->due.first, timer);
}

/* The distance (1 to 256) from `from` to the next used slot of a level; 0: no slot is used. */
static unsigned next_used(const struct ph_wheel *wheel, unsigned level, unsigned from)
{
    const uint64_t *used = wheel->used[level];
    _Static_assert(PH_WHEEL_SLOTS == 4 * 64, "a level has four words");
    if (!(used[0] | used[1] | used[2] | used[3]))
        return 0;
    for (unsigned distance = 1; distance <= PH_WHEEL_SLOTS;) {
        unsigned index = (from + distance) & SLOT_MASK;
        uint64_t word = used[index / 64] >> (index % 64);
        if (word)
            return distance + (unsigned)__builtin_ctzll(word);
        distance += 64 - index % 64;
    }
    return 0;
}

/* When the next used slot of a level turns; PH_NEVER: no slot is used. */
static uint64_t next_turn(const struct ph_wheel *wheel, unsigned level)
{
    unsigned distance = next_used(wheel, level, slot_index(wheel->now_ms, level));
    if (!distance)
        return PH_NEVER;
    unsigned shift = LEVEL_BITS * level;
    return ((wheel->now_ms >> shift) + distance) << shift;
}

/* ---- Time ---- */

/* Sets the time to `now_ms` and turns every slot that begins then. Lower levels come first, so that
 * the older timers of the higher levels end up in front. */
static void begin_turn(struct ph_wheel *wheel, uint64_t now_ms)
{
    wheel->now_ms = now_ms;
    wheel->turns = true;
    for (unsigned level = 1; level < PH_WHEEL_LEVELS; level++) {
        if (now_ms & ((UINT64_C(1) << (LEVEL_BITS * level)) - 1))
            break;
        unmark(wheel, level, slot_index(now_ms, level));
        list_take(&wheel->slot[level][slot_index(now_ms, level)], &wheel->turning);
    }
    if (now_ms >= wheel->far_turn_ms) {
        wheel->far_turn_ms = PH_NEVER;
        list_take(&wheel->far, &wheel->turning);
    }
}

/* Spreads the turning timers over the lower levels, in front of those that are there. Returns false
 * if they are more than `*left`. */
static bool end_turn(struct ph_wheel *wheel, unsigned *left)
{
    for (struct ph_wheel_timer *timer; (timer = list_newest(&wheel->turning)); --*left) {
        if (!*left)
            return false;
        wheel->turning.last = timer->link;
        *timer->link = NULL;
        struct ph_wheel_list *lower = list_for(wheel, timer->deadline_ms);
        list_insert(lower, &lower->first, timer);
    }
    unsigned index = slot_index(wheel->now_ms, 0);
    unmark(wheel, 0, index);
    list_take(&wheel->slot[0][index], &wheel->due);
    wheel->turns = false;
    return true;
}

void ph_wheel_init(struct ph_wheel *wheel, uint64_t now_ms)
{
    memset(wheel, 0, sizeof *wheel);
    wheel->now_ms = now_ms;
    for (unsigned level = 0; level < PH_WHEEL_LEVELS; level++) {
        for (unsigned index = 0; index < PH_WHEEL_SLOTS; index++)
            list_init(&wheel->slot[level][index]);
    }
    list_init(&wheel->due);
    list_init(&wheel->far);
    list_init(&wheel->turning);
    wheel->spread_max = PH_WHEEL_SPREAD_MAX;
    wheel->far_turn_ms = PH_NEVER;
}

void ph_wheel_add(struct ph_wheel *wheel, struct ph_wheel_timer *timer, uint64_t deadline_ms)
{
    ph_wheel_cancel(wheel, timer);
    timer->deadline_ms = deadline_ms;
    wheel->armed++;
    /* Amid a turn, older timers of the present time are not in `due` yet. */
    if (deadline_ms < wheel->now_ms || (deadline_ms == wheel->now_ms && !wheel->turns)) {
        insert_due(wheel, timer);
        return;
    }
    struct ph_wheel_list *list = list_for(wheel, deadline_ms);
    list_insert(list, list->last, timer);
}

/* Corrects the end of the list whose last timer is being removed. A timer does not know its list,
 * so the possible ones are searched. */
static void leave_end(struct ph_wheel *wheel, const struct ph_wheel_timer *timer)
{
    if (wheel->due.last == &timer->next) {
        wheel->due.last = timer->link;
        return;
    }
    for (unsigned level = 0; level < PH_WHEEL_LEVELS; level++) {
        unsigned index = slot_index(timer->deadline_ms, level);
        struct ph_wheel_list *list = &wheel->slot[level][index];
        if (list->last != &timer->next)
            continue;
        list->last = timer->link;
        if (timer->link == &list->first)
            unmark(wheel, level, index);
        return;
    }
    struct ph_wheel_list *list = wheel->far.last == &timer->next ? &wheel->far : &wheel->turning;
    ph_assert(list->last == &timer->next);
    list->last = timer->link;
}

void ph_wheel_cancel(struct ph_wheel *wheel, struct ph_wheel_timer *timer)
{
    if (!timer->link)
        return;
    ph_assert(*timer->link == timer);
    if (timer->next)
        timer->next->link = timer->link;
    else
        leave_end(wheel, timer);
    *timer->link = timer->next;
    timer->next = NULL;
    timer->link = NULL;
    wheel->armed--;
}

static void disarm_all(const struct ph_wheel_list *list)
{
    for (struct ph_wheel_timer *timer = list->first, *next; timer; timer = next) {
        next = timer->next;
        timer->next = NULL;
        timer->link = NULL;
    }
}

void ph_wheel_clear(struct ph_wheel *wheel)
{
    for (unsigned level = 0; level < PH_WHEEL_LEVELS; level++)
        for (unsigned index = 0; index < PH_WHEEL_SLOTS; index++)
            disarm_all(&wheel->slot[level][index]);
    disarm_all(&wheel->due);
    disarm_all(&wheel->far);
    disarm_all(&wheel->turning);
    ph_wheel_init(wheel, wheel->now_ms);
}

bool ph_wheel_is_armed(const struct ph_wheel_timer *timer)
{
    return timer->link != NULL;
}

/* When the next used slot of any level turns. */
static uint64_t first_turn(const struct ph_wheel *wheel)
{
    uint64_t next = wheel->far_turn_ms;
    for (unsigned level = 0; level < PH_WHEEL_LEVELS; level++)
        next = least(next, next_turn(wheel, level));
    return next;
}

struct ph_wheel_timer *ph_wheel_expire(struct ph_wheel *wheel, uint64_t now_ms)
{
    for (unsigned left = wheel->spread_max; !wheel->due.first;) {
        if (!wheel->turns) {
            uint64_t next = first_turn(wheel);
            if (next > now_ms || next == PH_NEVER) {
                wheel->now_ms = now_ms > wheel->now_ms ? now_ms : wheel->now_ms;
                return NULL;
            }
            begin_turn(wheel, next);
        }
        if (!end_turn(wheel, &left))
            return NULL;
    }
    struct ph_wheel_timer *timer = wheel->due.first;
    ph_wheel_cancel(wheel, timer);
    return timer;
}

/* The earliest deadline of a slot's timers, or `turn_ms` if there are too many to search. */
static uint64_t earliest(const struct ph_wheel_list *list, uint64_t turn_ms)
{
    uint64_t deadline_ms = PH_NEVER;
    unsigned scanned = 0;
    for (const struct ph_wheel_timer *timer = list->first; timer; timer = timer->next) {
        if (++scanned > SCAN_MAX)
            return turn_ms;
        deadline_ms = least(deadline_ms, timer->deadline_ms);
    }
    return deadline_ms;
}

uint64_t ph_wheel_next(const struct ph_wheel *wheel)
{
    if (wheel->due.first)
        return wheel->due.first->deadline_ms;
    if (wheel->turns)
        return wheel->now_ms;
    uint64_t next = earliest(&wheel->far, wheel->far_turn_ms);
    for (unsigned level = 0; level < PH_WHEEL_LEVELS; level++) {
        uint64_t turn_ms = next_turn(wheel, level);
        if (turn_ms >= next) /* no timer is due before its slot turns */
            continue;
        const struct ph_wheel_list *list = &wheel->slot[level][slot_index(turn_ms, level)];
        /* a slot of level 0 has one deadline only */
        next = least(next, level ? earliest(list, turn_ms) : turn_ms);
    }
    return next;
}
