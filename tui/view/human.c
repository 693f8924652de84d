#include "tui/view/human.h"

#include <stdio.h>
#include <time.h>

#include "engine/base/base.h"
#include "engine/base/waiter.h"

enum { DAY_MS = 24 * 3600 * 1000 };

static struct tm local_time(int64_t wall_ms)
{
    struct tm tm = {0};
    time_t local = wall_ms / 1000 + ph_utc_offset(wall_ms / 1000);
    gmtime_r(&local, &tm);
    return tm;
}

const char *ph_human_count(uint64_t value, char *out)
{
    char digits[24];
    int length = snprintf(digits, sizeof digits, "%llu", (unsigned long long)value);
    int at = 0;
    for (int i = 0; i < length; i++) {
        if (i && (length - i) % 3 == 0)
            out[at++] = ',';
        out[at++] = digits[i];
    }
    out[at] = '\0';
    return out;
}

const char *ph_human_short(uint64_t value, char *out)
{
    static const struct {
        uint64_t unit;
        const char *name;
    } units[] = {{1000000000, "G"}, {1000000, "M"}, {1000, "k"}};
    for (size_t i = 0; i < PH_COUNT_OF(units); i++) {
        if (value < units[i].unit * (units[i].unit == 1000 ? 10 : 1))
            continue;
        bool whole = value % units[i].unit == 0;
        snprintf(out, PH_HUMAN_MAX, "%.*f%s", whole ? 0 : 1, (double)value / (double)units[i].unit,
                 units[i].name);
        return out;
    }
    snprintf(out, PH_HUMAN_MAX, "%llu", (unsigned long long)value);
    return out;
}

const char *ph_human_duration(uint64_t ms, char *out)
{
    unsigned long long s = ms / 1000;
    if (ms < 1000)
        snprintf(out, PH_HUMAN_MAX, "%llu ms", (unsigned long long)ms);
    else if (s < 60)
        snprintf(out, PH_HUMAN_MAX, "%llu.%llu s", s, (unsigned long long)(ms % 1000 / 100));
    else if (s < 3600)
        snprintf(out, PH_HUMAN_MAX, "%llum%02llus", s / 60, s % 60);
    else if (s < 86400)
        snprintf(out, PH_HUMAN_MAX, "%lluh%02llum", s / 3600, s % 3600 / 60);
    else
        snprintf(out, PH_HUMAN_MAX, "%llud%02lluh", s / 86400, s % 86400 / 3600);
    return out;
}

const char *ph_human_bytes(uint64_t bytes, char *out)
{
    const char *unit = "BkMGTPE";
    double value = (double)bytes;
    for (; value >= 1000; unit++)
        value /= 1024;
    snprintf(out, PH_HUMAN_MAX, "%.*f%c", value < 9.95 && *unit != 'B', value, *unit);
    return out;
}

const char *ph_human_clock(int64_t wall_ms, char *out)
{
    struct tm tm = local_time(wall_ms);
    size_t length = strftime(out, PH_HUMAN_MAX, "%T", &tm);
    snprintf(out + length, PH_HUMAN_MAX - length, ".%03d", (int)(wall_ms % 1000));
    return out;
}

const char *ph_human_since(int64_t wall_ms, int64_t now_ms, char *out)
{
    struct tm tm = local_time(wall_ms);
    strftime(out, PH_HUMAN_MAX, now_ms - wall_ms < DAY_MS ? "%T" : "%b %d", &tm);
    return out;
}
