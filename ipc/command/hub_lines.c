#include "ipc/command/hub_lines.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/limits.h"
#include "engine/spec/hub_options.h"

struct ph_hub_line {
    char hub[PH_NAME_MAX + 1];
    struct ph_hub_options options;
};

static struct ph_hub_line *find(const struct ph_hub_lines *lines, const char *hub)
{
    for (size_t i = 0; i < lines->count; i++)
        if (strcmp(lines->list[i].hub, hub) == 0)
            return &lines->list[i];
    return NULL;
}

static bool changes_nothing(const struct ph_hub_options *line, const struct ph_hub_options *before)
{
    struct ph_hub_options after = *before;
    struct ph_text ignored = PH_TEXT_INIT;
    bool same = ph_hub_options_merge(&after, line->said, NULL) == 0 &&
                ph_hub_options_differ(&after, before, &ignored) == 0;
    ph_text_fini(&ignored);
    return same;
}

void ph_hub_lines_fini(struct ph_hub_lines *lines)
{
    ph_free(lines->list);
}

void ph_hub_lines_put(struct ph_hub_lines *lines, const char *hub,
                      const struct ph_hub_options *options)
{
    ph_hub_lines_forget(lines, hub);
    if (lines->count == PH_HUBS_MAX) /* no further hub can be created */
        return;
    lines->list = ph_realloc(lines->list, (lines->count + 1) * sizeof *lines->list);
    struct ph_hub_line *line = &lines->list[lines->count++];
    snprintf(line->hub, sizeof line->hub, "%s", hub);
    line->options = *options;
}

void ph_hub_lines_forget(struct ph_hub_lines *lines, const char *hub)
{
    struct ph_hub_line *line = find(lines, hub);
    if (line)
        memmove(line, &lines->list[--lines->count], sizeof *line);
}

const struct ph_hub_options *ph_hub_lines_find(const struct ph_hub_lines *lines, const char *hub)
{
    const struct ph_hub_line *line = find(lines, hub);
    return line ? &line->options : NULL;
}

bool ph_hub_line_agrees(const struct ph_hub_options *later, const struct ph_hub_options *first,
                        const struct ph_hub *hub)
{
    struct ph_hub_options now;
    if (changes_nothing(later, first))
        return true;
    if (!hub)
        return false;
    ph_hub_options_now(hub, &now, NULL);
    return ph_hub_options_merge(&now, first->said, NULL) == 0 && changes_nothing(later, &now);
}
