/* Reads the fields into bit sets, and looks for the next time by steps over the clock. */
#include "engine/spec/schedule.h"

#include <stdarg.h>
#include <string.h>
#include <strings.h>

#include "engine/base/base.h"
#include "engine/base/text.h"

enum {
    MINUTE_S = 60,
    HOUR_S = 3600,
    DAY_S = 24 * HOUR_S,
    CORRECTION_S = 3 * HOUR_S,  /* a larger change corrects the clock, and has no effect */
    SEARCH_S = 9 * 366 * DAY_S, /* a 29 February may be 8 years away */
};

/* ---- Reading --------------------------------------------------------------------------------- */

struct field {
    const char *what;
    unsigned min, max;
    const char *const *names; /* of `min` and those that follow; NULL: only numbers */
};

static const char *const month_names[] = {"january",   "february", "march",    "april",
                                          "may",       "june",     "july",     "august",
                                          "september", "october",  "november", "december"};
static const char *const day_names[] = {"sunday",   "monday", "tuesday",  "wednesday",
                                        "thursday", "friday", "saturday", "sunday"};

enum { MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELDS };

static const struct field fields[FIELDS] = {
    [MINUTE] = {.what = "minute", .max = 59},
    [HOUR] = {.what = "hour", .max = 23},
    [DAY] = {.what = "day", .min = 1, .max = 31},
    [MONTH] = {.what = "month", .min = 1, .max = 12, .names = month_names},
    [WEEKDAY] = {.what = "weekday", .max = 7, .names = day_names}, /* 0 and 7 are Sunday */
};

/* A number, or at least three letters of a name. `least`: the lowest value that is meant. */
static bool read_value(const struct field *field, const char **at, unsigned least, unsigned *value)
{
    size_t digits = strspn(*at, "0123456789"), length = strcspn(*at, "-/, \t");
    uint64_t number = 0;
    if (digits && digits == length) {
        if (digits > 2 || !ph_parse_digits(*at, digits, &number) || number < least ||
            number > field->max)
            return false;
        *value = (unsigned)number;
        *at += length;
        return true;
    }
    for (unsigned i = least; field->names && length >= 3 && i <= field->max; i++) {
        if (strncasecmp(*at, field->names[i - field->min], length) != 0)
            continue;
        *value = i;
        *at += length;
        return true;
    }
    return false;
}

static const char five_fields[] = "crontab's five fields in quotes: every='0 2 * * *'";

/* Appends what to use instead, if `cure` is not NULL. Returns false. */
__attribute__((format(printf, 2, 3))) static bool refuse(struct ph_text *cure, const char *format,
                                                         ...)
{
    char text[160];
    va_list args;
    va_start(args, format);
    ph_format(text, sizeof text, format, args);
    va_end(args);
    if (cure)
        ph_text_put(cure, text);
    return false;
}

static bool refuse_value(const struct field *field, struct ph_text *cure)
{
    if (!field->names)
        return refuse(cure, "%u to %u for the %s", field->min, field->max, field->what);
    return refuse(cure, "%u to %u, or names such as %.3s, for the %s", field->min, field->max,
                  field->names[1], field->what);
}

/* The end of a range that begins with `first`. */
static bool read_last(const struct field *field, const char **at, unsigned first, unsigned *last,
                      struct ph_text *cure)
{
    if (read_value(field, at, first, last))
        return true;
    if (!read_value(field, at, field->min, last))
        return refuse_value(field, cure);
    return refuse(cure, "two ranges for the %s, since none wraps around: %u-%u,%u-%u", field->what,
                  first, field->max, field->min, *last);
}

static bool read_step(const struct field *field, const char **at, uint64_t *step,
                      struct ph_text *cure)
{
    size_t digits = strspn(*at, "0123456789");
    if (!digits || digits > 2 || !ph_parse_digits(*at, digits, step) || !*step)
        return refuse(cure,
                      "a step from 1 to %u for the %s, or a time instead of the fields: every=2h",
                      field->max, field->what);
    *at += digits;
    return true;
}

/* One element of a list: `*`, `N` or `N-M`; the first and the last with a step. */
static bool read_range(const struct field *field, const char **at, uint64_t *set,
                       struct ph_text *cure)
{
    unsigned first = field->min, last = field->max;
    uint64_t step = 1;
    bool range = **at == '*';
    if (range) {
        ++*at;
    } else {
        if (!read_value(field, at, field->min, &first))
            return refuse_value(field, cure);
        last = first;
        range = **at == '-';
        if (range && (++*at, !read_last(field, at, first, &last, cure)))
            return false;
    }
    if (**at == '/') {
        ++*at;
        if (!read_step(field, at, &step, cure))
            return false;
        if (!range)
            return refuse(cure, "a range before the step of the %s: %u-%u/%u", field->what, first,
                          field->max, (unsigned)step);
    }
    for (uint64_t value = first; value <= last; value += step)
        *set |= UINT64_C(1) << value;
    return true;
}

static bool read_field(const struct field *field, const char **at, uint64_t *set,
                       struct ph_text *cure)
{
    do {
        if (!read_range(field, at, set, cure))
            return false;
    } while (**at == ',' && *++*at);
    return !**at || strchr(" \t", **at) || refuse_value(field, cure);
}

static size_t count_words(const char *text)
{
    size_t count = 0;
    for (; *(text += strspn(text, " \t")); count++)
        text += strcspn(text, " \t");
    return count;
}

static const char *spell_out(const char *text)
{
    static const char *const names[][2] = {{"@hourly", "0 * * * *"},   {"@daily", "0 0 * * *"},
                                           {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
                                           {"@monthly", "0 0 1 * *"},  {"@yearly", "0 0 1 1 *"},
                                           {"@annually", "0 0 1 1 *"}};
    for (size_t i = 0; i < PH_COUNT_OF(names); i++)
        if (strcasecmp(text, names[i][0]) == 0)
            return names[i][1];
    return text;
}

static bool read_fields(const char *text, struct ph_schedule *schedule, struct ph_text *cure)
{
    uint64_t sets[FIELDS] = {0};
    bool star[FIELDS];
    const char *at = spell_out(text);
    if (count_words(at) != FIELDS)
        return refuse(cure, "a time such as 1h, or %s", five_fields);
    for (size_t i = 0; i < FIELDS; i++) {
        at += strspn(at, " \t");
        star[i] = *at == '*';
        if (!read_field(&fields[i], &at, &sets[i], cure))
            return false;
    }
    sets[WEEKDAY] |= sets[WEEKDAY] >> 7;
    *schedule = (struct ph_schedule){
        .minutes = sets[MINUTE],
        .hours = sets[HOUR],
        .days = sets[DAY],
        .months = sets[MONTH],
        .weekdays = sets[WEEKDAY],
        .both_days = star[DAY] || star[WEEKDAY],
        .fixed = !star[MINUTE] && !star[HOUR],
    };
    return true;
}

static int64_t no_offset(int64_t utc_s)
{
    (void)utc_s;
    return 0;
}

static bool read_schedule(const char *text, struct ph_schedule *schedule, struct ph_text *cure)
{
    if (ph_parse_duration(text, &schedule->interval_ms))
        return schedule->interval_ms >= PH_EVERY_MIN_MS ||
               refuse(cure, "a time of at least %dms, or %s", PH_EVERY_MIN_MS, five_fields);
    if (!read_fields(text, schedule, cure))
        return false;
    return ph_schedule_next(schedule, 0, no_offset) != INT64_MAX ||
           refuse(cure, "a day that the month has: this date never comes");
}

bool ph_schedule_parse(const char *text, struct ph_schedule *schedule)
{
    struct ph_schedule read = {0};
    bool valid = read_schedule(text, &read, NULL);
    if (valid)
        *schedule = read;
    return valid;
}

struct ph_schedule ph_schedule_of(const char *text)
{
    struct ph_schedule schedule = {0};
    bool valid =
        ph_parse_duration(text, &schedule.interval_ms) || read_fields(text, &schedule, NULL);
    ph_assert(valid);
    return schedule;
}

bool ph_schedule_is_valid(const char *text)
{
    struct ph_schedule schedule;
    return ph_schedule_parse(text, &schedule);
}

void ph_schedule_advise(const char *text, struct ph_text *cure)
{
    (void)read_schedule(text, &(struct ph_schedule){0}, cure);
}

/* ---- The next time --------------------------------------------------------------------------- */

static bool has(uint64_t set, int64_t value)
{
    return set >> value & 1;
}

/* The day and the month of a number of days since 1970 (Hinnant, "chrono-Compatible Low-Level Date
 * Algorithms"). */
static void date_of(int64_t days, int64_t *day, int64_t *month)
{
    int64_t shifted = days + 719468; /* since 1 March 0000: the leap day comes last */
    int64_t of_era = shifted - (shifted >= 0 ? shifted : shifted - 146096) / 146097 * 146097;
    int64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    int64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    int64_t from_march = (5 * of_year + 2) / 153;
    *day = of_year - (153 * from_march + 2) / 5 + 1;
    *month = from_march < 10 ? from_march + 3 : from_march - 9;
}

static bool is_day(const struct ph_schedule *schedule, int64_t days)
{
    int64_t day, month;
    date_of(days, &day, &month);
    bool by_day = has(schedule->days, day);
    bool by_weekday = has(schedule->weekdays, ((days + 4) % 7 + 7) % 7);
    return has(schedule->months, month) &&
           (schedule->both_days ? by_day && by_weekday : by_day || by_weekday);
}

/* Does the job run when clocks show that time? Otherwise `*skip`: so many seconds later it may. */
static bool fits(const struct ph_schedule *schedule, int64_t shown_s, int64_t *skip)
{
    int64_t days = (shown_s >= 0 ? shown_s : shown_s - DAY_S + 1) / DAY_S;
    int64_t second = shown_s - days * DAY_S;
    *skip = MINUTE_S;
    if (!is_day(schedule, days))
        *skip = DAY_S - second;
    else if (!has(schedule->hours, second / HOUR_S))
        *skip = HOUR_S - second % HOUR_S;
    else
        return has(schedule->minutes, second % HOUR_S / MINUTE_S);
    return false;
}

/* Have clocks shown this time before, because they were put back? */
static bool is_repeated(int64_t utc_s, ph_utc_offset_fn offset)
{
    int64_t back_s = offset(utc_s - CORRECTION_S) - offset(utc_s);
    return back_s > 0 && back_s < CORRECTION_S && offset(utc_s - back_s) == offset(utc_s) + back_s;
}

/* Were clocks put forward now, over a time at which the job runs? */
static bool has_skipped(const struct ph_schedule *schedule, int64_t utc_s, ph_utc_offset_fn offset)
{
    int64_t now_s = offset(utc_s), before_s = offset(utc_s - MINUTE_S), skip;
    if (now_s - before_s >= CORRECTION_S)
        return false;
    for (int64_t at_s = before_s; at_s < now_s; at_s += MINUTE_S)
        if (fits(schedule, utc_s + at_s, &skip))
            return true;
    return false;
}

/* The next day that may fit. Of a month that does not, the days that each month has are skipped. */
static int64_t day_after(const struct ph_schedule *schedule, int64_t days)
{
    enum { SHORTEST_MONTH = 28 };
    int64_t day, month;
    date_of(days, &day, &month);
    bool skips = !has(schedule->months, month) && day < SHORTEST_MONTH;
    return days + 1 + (skips ? SHORTEST_MONTH - day : 0);
}

/* Goes on to shortly before the next day that fits. It needs no time zone, which is slow to ask:
 * none is more than a day from UTC. */
static int64_t near_next_day(const struct ph_schedule *schedule, int64_t utc_s, int64_t end_s)
{
    int64_t days = utc_s / DAY_S - 1;
    while (days * DAY_S < end_s && !is_day(schedule, days))
        days = day_after(schedule, days);
    int64_t near_s = (days - 1) * DAY_S;
    return near_s > utc_s ? near_s : utc_s;
}

int64_t ph_schedule_next(const struct ph_schedule *schedule, int64_t last_ms,
                         ph_utc_offset_fn offset)
{
    if (schedule->interval_ms)
        return last_ms + (int64_t)schedule->interval_ms;
    int64_t first_s = (last_ms / 1000 / MINUTE_S + 1) * MINUTE_S, skip;
    for (int64_t utc_s = first_s; utc_s < first_s + SEARCH_S; utc_s += skip) {
        utc_s = near_next_day(schedule, utc_s, first_s + SEARCH_S);
        int64_t offset_s = offset(utc_s);
        bool runs = fits(schedule, utc_s + offset_s, &skip);
        if (schedule->fixed)
            runs = runs ? !is_repeated(utc_s, offset) : has_skipped(schedule, utc_s, offset);
        if (runs)
            return utc_s * 1000;
        if (offset(utc_s + skip) != offset_s)
            skip = MINUTE_S; /* so that no step leads over a change of the clock */
    }
    return INT64_MAX;
}

int64_t ph_schedule_pass(const struct ph_schedule *schedule, int64_t last_ms, int64_t now_ms)
{
    int64_t interval_ms = (int64_t)schedule->interval_ms;
    if (!interval_ms || last_ms <= 0 || last_ms > now_ms)
        return now_ms;
    return now_ms - (now_ms - last_ms) % interval_ms;
}
