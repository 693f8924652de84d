#include "tui/view/tags.h"

#include <string.h>

#include "engine/base/alloc.h"

static size_t index_of(const struct ph_tags *tags, const struct ph_json *child)
{
    const char *id = ph_json_str(child, "id");
    size_t index = 0;
    while (index < tags->count && strcmp(tags->list[index].id, id) != 0)
        index++;
    return index;
}

bool ph_tags_add(struct ph_tags *tags, const struct ph_json *child)
{
    const char *id = ph_json_str(child, "id");
    size_t index = index_of(tags, child);
    if (index == PH_TAGGED_MAX)
        return false;
    if (index == tags->count)
        tags->list[tags->count++].id = ph_copy_text(id, strlen(id));
    tags->list[index].epoch = ph_json_uint(child, "epoch", 0);
    return true;
}

void ph_tags_remove(struct ph_tags *tags, const struct ph_json *child)
{
    size_t index = index_of(tags, child);
    if (index == tags->count)
        return;
    ph_free(tags->list[index].id);
    memmove(tags->list + index, tags->list + index + 1,
            (--tags->count - index) * sizeof *tags->list);
}

enum ph_tagged ph_tags_find(const struct ph_tags *tags, const struct ph_json *child)
{
    size_t index = index_of(tags, child);
    if (index == tags->count)
        return PH_UNTAGGED;
    uint64_t epoch = tags->list[index].epoch;
    return epoch == ph_json_uint(child, "epoch", epoch) ? PH_TAGGED_SAME : PH_TAGGED_OTHER;
}

void ph_tags_clear(struct ph_tags *tags)
{
    tags->pending = false;
    while (tags->count)
        ph_free(tags->list[--tags->count].id);
}

void ph_tags_move(struct ph_tags *to, struct ph_tags *from)
{
    ph_tags_clear(to);
    *to = *from;
    from->count = 0;
    from->pending = false;
}
