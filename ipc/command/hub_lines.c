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

void ph_hub_lines_fini(struct ph_hub_lines *lines)
{
    ph_free(lines->list);
}

void ph_hub_lines_put(struct ph_hub_lines *lines, const char *hub,
                      const struct ph_hub_options *options)
{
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

struct ph_hub_options *ph_hub_lines_find(const struct ph_hub_lines *lines, const char *hub)
{
    struct ph_hub_line *line = find(lines, hub);
    return line ? &line->options : NULL;
}

void ph_hub_lines_keep(const struct ph_hub_lines *lines, const char *hub,
                       const struct ph_hub_options *wanted, struct ph_text *said)
{
    const struct ph_hub_line *line = find(lines, hub);
    if (line)
        ph_hub_options_common(wanted->said, line->options.said, said);
}

/* Values are compared, not their spelling: would the earlier lines undo the option? */
bool ph_hub_line_contradicts(const struct ph_hub_options *earlier, const char *option)
{
    struct ph_hub_options with = *earlier;
    if (ph_hub_options_change(&with, &option, 1, NULL))
        return false;
    struct ph_hub_options undone = with;
    struct ph_text ignored = PH_TEXT_INIT;
    bool differ = ph_hub_options_merge(&undone, earlier->said, NULL) == 0 &&
                  ph_hub_options_differ(&undone, &with, &ignored) > 0;
    ph_text_fini(&ignored);
    return differ;
}
