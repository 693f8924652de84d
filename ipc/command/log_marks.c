#include "ipc/command/log_marks.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/strategy/rendezvous.h"

struct ph_log_mark {
    uint64_t hash, seq;
    int64_t wall_ms;
};

/* The index of the mark with that hash, or where it belongs. */
static size_t place_of(const struct ph_log_marks *marks, uint64_t hash)
{
    size_t low = 0, high = marks->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (marks->list[middle].hash < hash)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void forget_oldest(struct ph_log_marks *marks)
{
    struct ph_log_mark *oldest = marks->list, *end = marks->list + marks->count;
    for (struct ph_log_mark *at = oldest; at < end; at++)
        oldest = at->wall_ms < oldest->wall_ms ? at : oldest;
    marks->forgotten_ms = oldest->wall_ms;
    memmove(oldest, oldest + 1, (size_t)(end - oldest - 1) * sizeof *oldest);
    marks->count--;
}

void ph_log_marks_set(struct ph_log_marks *marks, const char *id, size_t length,
                      const struct ph_log_line *line)
{
    uint64_t hash = ph_name_hash(id, length);
    size_t at = place_of(marks, hash);
    if (at == marks->count || marks->list[at].hash != hash) {
        if (marks->count == PH_LOG_MARKS_MAX)
            forget_oldest(marks);
        at = place_of(marks, hash);
        marks->list = ph_realloc(marks->list, (marks->count + 1) * sizeof *marks->list);
        memmove(marks->list + at + 1, marks->list + at, (marks->count - at) * sizeof *marks->list);
        marks->count++;
    }
    marks->list[at] = (struct ph_log_mark){hash, line->seq, line->wall_ms};
}

/* The time counts first, since a child that begins anew numbers its lines from 1. */
bool ph_log_marks_cover(const struct ph_log_marks *marks, const char *id, size_t length,
                        const struct ph_log_line *line)
{
    uint64_t hash = ph_name_hash(id, length);
    size_t at = place_of(marks, hash);
    if (at == marks->count || marks->list[at].hash != hash)
        return line->wall_ms <= marks->forgotten_ms;
    const struct ph_log_mark *mark = &marks->list[at];
    return line->wall_ms == mark->wall_ms ? line->seq <= mark->seq : line->wall_ms < mark->wall_ms;
}

void ph_log_marks_fini(struct ph_log_marks *marks)
{
    ph_free(marks->list);
}
