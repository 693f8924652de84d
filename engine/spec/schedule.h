/*
 * When a job runs again (`every=`): after a fixed time, or at the times that five fields of a
 * crontab name. Pure functions, any thread; the time zone is a function of the caller.
 *
 * The fields are minute, hour, day, month and weekday, as in crontab(5): numbers, ranges, lists,
 * steps, names of months and weekdays; `@daily` and its kin stand for all five. A day counts when
 * the day or the weekday fits if both are restricted, and when both fit otherwise.
 *
 * When the clock changes by less than three hours, as for daylight saving, times follow Debian's
 * cron: what falls into the skipped time runs right after it, and what falls into the repeated time
 * runs once. Where the minute or the hour begins with `*`, the clock alone counts.
 */
#ifndef PH_ENGINE_SPEC_SCHEDULE_H
#define PH_ENGINE_SPEC_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

struct ph_text;

enum { PH_EVERY_MIN_MS = 100 };

struct ph_schedule {
    uint64_t interval_ms; /* 0: the fields hold */
    uint64_t minutes;     /* bit sets */
    uint64_t hours, days, months, weekdays;
    bool both_days; /* the day or the weekday begins with `*` */
    bool fixed;     /* neither the minute nor the hour does */
};

/* Seconds to add to that time in UTC (since 1970) for the time that clocks show. */
typedef int64_t (*ph_utc_offset_fn)(int64_t utc_s);

/* False: the text makes no sense, or names a day that never comes. */
bool ph_schedule_parse(const char *text, struct ph_schedule *);
/* For a text that has been checked, as that of a spec. It spares the search for such a day. */
struct ph_schedule ph_schedule_of(const char *text);
bool ph_schedule_is_valid(const char *text);
/* Appends what to use instead of a text that is not valid. */
void ph_schedule_advise(const char *text, struct ph_text *cure);

/* The first time to run after `last_ms` (since 1970, in UTC). INT64_MAX: none for years. */
int64_t ph_schedule_next(const struct ph_schedule *, int64_t last_ms, ph_utc_offset_fn);

/* A run begins or ends now, and earlier times are over: from when the next one counts. A fixed time
 * keeps its rhythm. */
int64_t ph_schedule_pass(const struct ph_schedule *, int64_t last_ms, int64_t now_ms);

#endif
