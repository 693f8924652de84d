#include "ipc/language/moment.h"

#include <string.h>
#include <time.h>

#include "engine/base/text.h"
#include "engine/base/waiter.h"

enum { DAY_MS = 24 * 3600 * 1000 };

/* Reads HH:MM[:SS[.mmm]] and returns the rest, or NULL. */
static const char *read_clock(const char *text, int64_t *day_ms)
{
    struct tm tm = {0};
    uint64_t fraction = 0;
    text = strptime(text, "%H:%M", &tm);
    if (text && *text == ':')
        text = strptime(text, ":%S", &tm);
    if (text && *text == '.' && strnlen(text, 4) == 4 && ph_parse_digits(text + 1, 3, &fraction))
        text += 4;
    *day_ms = ((tm.tm_hour * 60 + tm.tm_min) * 60 + tm.tm_sec) * 1000 + (int64_t)fraction;
    return text;
}

/* The offset is asked for twice, because the first guess may lie beyond a change of summer time. */
static int64_t from_local(int64_t local_ms)
{
    int64_t guess_s = local_ms / 1000 - ph_utc_offset(local_ms / 1000);
    return local_ms - ph_utc_offset(guess_s) * 1000;
}

static bool parse_time_of_day(const char *text, int64_t now_ms, int64_t *wall_ms)
{
    int64_t day_ms, local_ms = now_ms + ph_utc_offset(now_ms / 1000) * 1000;
    const char *rest = read_clock(text, &day_ms);
    if (!rest || *rest)
        return false;
    int64_t today_ms = local_ms - local_ms % DAY_MS + day_ms;
    *wall_ms = from_local(today_ms > local_ms ? today_ms - DAY_MS : today_ms);
    return true;
}

static bool parse_date(const char *text, int64_t *wall_ms)
{
    struct tm tm = {0};
    int64_t day_ms;
    const char *rest = strptime(text, "%Y-%m-%dT", &tm);
    if (!rest || !(rest = read_clock(rest, &day_ms)) || (*rest && strcmp(rest, "Z") != 0))
        return false;
    int day = tm.tm_mday;
    int64_t written_ms = (int64_t)timegm(&tm) * 1000 + day_ms;
    if (tm.tm_mday != day || written_ms < DAY_MS) /* timegm turns 30 February into March */
        return false;
    *wall_ms = *rest ? written_ms : from_local(written_ms);
    return true;
}

bool ph_moment_parse(const char *text, int64_t now_ms, int64_t *wall_ms)
{
    uint64_t ago_ms;
    if (*text != '-')
        return parse_date(text, wall_ms) || parse_time_of_day(text, now_ms, wall_ms);
    if (!ph_parse_duration(text + 1, &ago_ms))
        return false;
    *wall_ms = now_ms - (int64_t)ago_ms;
    return true;
}
