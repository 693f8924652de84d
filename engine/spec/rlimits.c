#include "engine/spec/rlimits.h"

#include <string.h>
#include <sys/resource.h>

#include "engine/base/base.h"
#include "engine/base/text.h"
#include "engine/base/units.h"

static const struct {
    const char *name;
    int resource;
    bool bytes;
} names[] = {
    {"as", RLIMIT_AS, true},
    {"core", RLIMIT_CORE, true},
    {"cpu", RLIMIT_CPU, false},
    {"data", RLIMIT_DATA, true},
    {"fsize", RLIMIT_FSIZE, true},
    {"memlock", RLIMIT_MEMLOCK, true},
    {"memory", PH_RLIMIT_MEMORY, true},
    {"msgqueue", RLIMIT_MSGQUEUE, true},
    {"nice", RLIMIT_NICE, false},
    {"nofile", RLIMIT_NOFILE, false},
    {"nproc", RLIMIT_NPROC, false},
    {"rss", RLIMIT_RSS, true},
    {"rtprio", RLIMIT_RTPRIO, false},
    {"rttime", RLIMIT_RTTIME, false},
    {"sigpending", RLIMIT_SIGPENDING, false},
    {"stack", RLIMIT_STACK, true},
};

enum { VALUE_MAX = 32 };

static bool read_one(const char *text, size_t length, bool bytes, uint64_t *limit)
{
    char value[VALUE_MAX + 1];
    if (length > VALUE_MAX)
        return false;
    memcpy(value, text, length);
    value[length] = '\0';
    if (strcmp(value, "infinity") == 0 || strcmp(value, "unlimited") == 0) {
        *limit = UINT64_MAX;
        return true;
    }
    return bytes ? ph_parse_size(value, limit) : ph_parse_uint(value, UINT64_MAX, limit);
}

static size_t find(const char *name)
{
    size_t i = 0;
    while (i < PH_COUNT_OF(names) && strcmp(names[i].name, name) != 0)
        i++;
    return i;
}

bool ph_rlimit_is_name(const char *name)
{
    return find(name) < PH_COUNT_OF(names);
}

const char *ph_rlimit_name(int resource)
{
    for (size_t i = 0; i < PH_COUNT_OF(names); i++)
        if (names[i].resource == resource)
            return names[i].name;
    return "";
}

bool ph_rlimit_parse(const char *name, const char *value, struct ph_rlimit *limit)
{
    size_t i = find(name), length = strcspn(value, ":");
    const char *hard = value[length] ? value + length + 1 : value;
    if (i == PH_COUNT_OF(names) || !read_one(value, length, names[i].bytes, &limit->soft) ||
        !read_one(hard, strlen(hard), names[i].bytes, &limit->hard))
        return false;
    limit->resource = names[i].resource;
    if (limit->resource == PH_RLIMIT_MEMORY && (hard != value || !limit->hard))
        return false;
    return limit->soft <= limit->hard;
}
