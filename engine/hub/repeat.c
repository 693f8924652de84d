#include "engine/hub/repeat.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/hub/supervisor_inside.h"
#include "engine/spec/schedule.h"
#include "engine/spec/spec.h"

enum {
    LOOK_MS = 60000,             /* the longest time between two looks at the wall clock */
    CORRECTION_MS = 3 * 3600000, /* a last run that far ahead: the clock was wrong */
    DOUBT_MS = 3600000,          /* for so long it may be the present clock that is wrong */
};

/* Parts of a mark: the time of day, how the last run has ended, and the exit code or signal. */
enum { TIME_SHIFT = 16, HOW_SHIFT = 8 };

/* How the last run has ended. Fixed: on disk and between nodes. */
enum { RUN_NONE = 0, RUN_UNDER_WAY = 1, RUN_ENDED = 2 /* and enum ph_exit_how */ };

static int64_t utc(int64_t utc_s)
{
    (void)utc_s;
    return 0;
}

static int64_t time_of_day(const struct ph_hub *hub)
{
    return (int64_t)hub->now_ms + hub->wall_offset_ms;
}

static int64_t next_after(const struct ph_hub *hub, const struct ph_schedule *schedule,
                          int64_t base_ms)
{
    return ph_schedule_next(schedule, base_ms, hub->utc_offset ? hub->utc_offset : utc);
}

/* ---- Marks ----------------------------------------------------------------------------------- */

static int64_t since(uint64_t mark)
{
    return (int64_t)(mark >> TIME_SHIFT);
}

static unsigned how(uint64_t mark)
{
    return mark >> HOW_SHIFT & 0xff;
}

static uint64_t make_mark(int64_t since_ms, unsigned ended, int value)
{
    return (uint64_t)since_ms << TIME_SHIFT | (uint64_t)ended << HOW_SHIFT |
           ((unsigned)value & 0xff);
}

static void set_mark(struct ph_hub *hub, struct ph_child *child, int64_t since_ms, unsigned ended,
                     int value)
{
    uint64_t mark = make_mark(since_ms, ended, value);
    struct ph_supervision *supervision = child->supervision;
    supervision->set_back_ms = 0;
    if (supervision->mark == mark)
        return;
    supervision->mark = mark;
    hub->watch->marked(hub, child, mark);
}

/* The mark of a child that has just come here may be known from other nodes, or from the disk. */
static uint64_t mark_of(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_supervision *supervision = child->supervision;
    if (!supervision->mark)
        supervision->mark = hub->watch->mark(hub, child);
    return supervision->mark;
}

/* ---- Waiting --------------------------------------------------------------------------------- */

/* Is the last run so far ahead that a clock was wrong? A fixed time need not be waited twice. */
static bool is_ahead(const struct ph_schedule *schedule, int64_t by_ms)
{
    return by_ms > CORRECTION_MS ||
           (schedule->interval_ms && by_ms > (int64_t)schedule->interval_ms);
}

/* The time from which the next run is counted. If the last run is too far ahead, that is the moment
 * when this was noticed. The mark gets it only after DOUBT_MS: a clock that is set right again, as
 * by NTP after a boot, would make it look as if a run had been missed. A frequent job
 * can bear that, and would starve on a node that keeps restarting. */
static int64_t base_of(struct ph_hub *hub, struct ph_child *child,
                       const struct ph_schedule *schedule)
{
    struct ph_supervision *supervision = child->supervision;
    uint64_t mark = supervision->mark;
    int64_t now_ms = time_of_day(hub);
    if (now_ms >= since(mark))
        supervision->set_back_ms = 0;
    int64_t base_ms = supervision->set_back_ms ? supervision->set_back_ms : since(mark);
    if (is_ahead(schedule, base_ms - now_ms))
        base_ms = supervision->set_back_ms = now_ms;
    bool frequent = schedule->interval_ms && schedule->interval_ms <= DOUBT_MS;
    if (supervision->set_back_ms && (frequent || now_ms >= base_ms + DOUBT_MS))
        set_mark(hub, child, base_ms, how(mark), (int)(mark & 0xff));
    return base_ms;
}

/* The time of day for the mark of a run. That of a fixed time does not follow a clock that is a
 * little behind it, as after a step back or a move: the time of the last run would come again. */
static int64_t time_to_mark(const struct ph_hub *hub, const struct ph_child *child,
                            const struct ph_schedule *schedule)
{
    const struct ph_supervision *supervision = child->supervision;
    int64_t now_ms = time_of_day(hub), last_ms = since(supervision->mark);
    bool corrected = supervision->set_back_ms || is_ahead(schedule, last_ms - now_ms);
    return schedule->fixed && last_ms > now_ms && !corrected ? last_ms : now_ms;
}

bool ph_repeat_waits(const struct ph_child *child)
{
    return child->supervision && child->supervision->next_ms &&
           ph_child_state(child) == PH_STATE_BACKOFF;
}

/* Has it waited for a time, and no request has asked for a run since? */
static bool is_between_runs(const struct ph_child *child)
{
    return ph_repeat_waits(child) && how(child->supervision->mark) != RUN_UNDER_WAY;
}

/* Another node may have run the job while this one counted as dead. */
static void take_later_run(struct ph_hub *hub, struct ph_child *child)
{
    uint64_t theirs = is_between_runs(child) ? hub->watch->mark(hub, child) : 0;
    if (how(theirs) >= RUN_ENDED && since(theirs) > since(child->supervision->mark)) {
        child->supervision->mark = theirs;
        child->supervision->set_back_ms = 0;
    }
}

int64_t ph_repeat_next(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_schedule schedule = ph_schedule_of(ph_child_spec_rcu(child)->every);
    take_later_run(hub, child);
    uint64_t mark = mark_of(hub, child);
    int64_t now_ms = time_of_day(hub);
    if (how(mark) == RUN_UNDER_WAY || (!mark && schedule.interval_ms))
        return 0;
    if (!mark)
        set_mark(hub, child, now_ms, RUN_NONE, 0);
    int64_t next_ms = next_after(hub, &schedule, base_of(hub, child, &schedule));
    return next_ms > now_ms ? next_ms : 0;
}

bool ph_repeat_is_held(const struct ph_hub *hub, const struct ph_child *child)
{
    return is_between_runs(child) && hub->watch->mark_may_be_stale(hub, child);
}

static bool gets_new_times(const struct ph_spec *spec, const struct ph_spec *next)
{
    return spec->every && next->every && strcmp(spec->every, next->every) != 0 &&
           !ph_schedule_of(next->every).interval_ms;
}

void ph_repeat_changes(struct ph_hub *hub, struct ph_child *child, const struct ph_spec *next)
{
    if (!child->supervision)
        return;
    if (!next->every)
        child->supervision->mark = 0;
    if (gets_new_times(ph_child_spec_rcu(child), next) && ph_repeat_next(hub, child)) {
        uint64_t mark = child->supervision->mark;
        set_mark(hub, child, time_of_day(hub), how(mark), (int)(mark & 0xff));
    }
}

uint64_t ph_repeat_edit(const struct ph_hub *hub, uint64_t mark, const struct ph_spec *spec,
                        const struct ph_spec *next)
{
    if (!mark || how(mark) == RUN_UNDER_WAY || !gets_new_times(spec, next))
        return mark;
    struct ph_schedule schedule = ph_schedule_of(spec->every);
    int64_t now_ms = time_of_day(hub);
    bool due = next_after(hub, &schedule, since(mark)) <= now_ms;
    return due || since(mark) > now_ms ? mark : make_mark(now_ms, how(mark), (int)(mark & 0xff));
}

void ph_repeat_share(struct ph_hub *hub, const struct ph_child *child)
{
    if (child->supervision && child->supervision->mark)
        hub->watch->marked(hub, child, child->supervision->mark);
}

uint64_t ph_repeat_left(const struct ph_hub *hub, int64_t next_ms)
{
    int64_t left_ms = next_ms - time_of_day(hub);
    return left_ms < LOOK_MS ? (uint64_t)left_ms : LOOK_MS;
}

struct ph_exit *ph_repeat_exit(const struct ph_hub *hub, const struct ph_child *child,
                               int64_t next_ms)
{
    const struct ph_exit *last = ph_child_exit_rcu(child);
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    uint64_t mark = child->supervision->mark;
    if (last && !last->waits) {
        *exit = *last;
    } else if (how(mark) >= RUN_ENDED) {
        exit->how = (enum ph_exit_how)(how(mark) - RUN_ENDED);
        exit->value = (int)(mark & 0xff);
        exit->now_ms = (uint64_t)(since(mark) - hub->wall_offset_ms);
    } else {
        exit->waits = true;
    }
    exit->next_ms = next_ms;
    return exit;
}

/* ---- Runs ------------------------------------------------------------------------------------ */

/* A run begins or ends, and the times before that are over. */
static void mark_run(struct ph_hub *hub, struct ph_child *child, unsigned ended, int value)
{
    struct ph_schedule schedule = ph_schedule_of(ph_child_spec_rcu(child)->every);
    int64_t last_ms = since(mark_of(hub, child));
    int64_t now_ms = time_to_mark(hub, child, &schedule);
    set_mark(hub, child, ph_schedule_pass(&schedule, last_ms, now_ms), ended, value);
}

void ph_repeat_begins(struct ph_hub *hub, struct ph_child *child)
{
    if (how(mark_of(hub, child)) != RUN_UNDER_WAY)
        mark_run(hub, child, RUN_UNDER_WAY, 0);
}

void ph_repeat_ends(struct ph_hub *hub, struct ph_child *child, const struct ph_exit *exit)
{
    mark_run(hub, child, RUN_ENDED + (unsigned)exit->how, exit->value);
}
