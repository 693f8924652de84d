#include "tui/console/keymap.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "tui/view/page.h"

static unsigned pages_of(const char *view)
{
    unsigned pages = 0;
    for (unsigned i = 0; i < PH_PAGES; i++)
        if (strcmp(view, "all") == 0 || strcmp(view, ph_page_at(i)->name) == 0)
            pages |= 1u << i;
    return pages;
}

static void unbind(struct ph_keymap *map, int key, unsigned pages)
{
    for (size_t i = map->count; i-- > 0;) {
        struct ph_bound_key *bound = &map->list[i];
        if (bound->key != key || (bound->pages &= ~pages))
            continue;
        ph_free(bound->name);
        ph_free(bound->command);
        *bound = map->list[--map->count];
    }
}

void ph_keymap_fini(struct ph_keymap *map)
{
    while (map->count)
        unbind(map, map->list[0].key, ~0u);
}

int ph_keymap_bind(struct ph_keymap *map, const char *text, struct ph_error *error)
{
    char view[32], name[32];
    int used = 0;
    if (sscanf(text, "%31s %31s %n", view, name, &used) != 2 || !pages_of(view))
        return ph_error_set(error, PH_EUSAGE,
                            "write: bind VIEW KEY COMMAND; a view is all, children, logs, ...");
    int key = ph_keys_parse(name, strlen(name));
    if (key == PH_KEY_NONE)
        return ph_error_set(error, PH_EUSAGE, "%s is no key; write x, ^X, F2, Enter, Space, ...",
                            name);
    if (key == ':' || key == PH_CTRL('c') || key == PH_CTRL('l'))
        return ph_error_set(error, PH_EREFUSED, "%s cannot be bound: it has to work always", name);
    unbind(map, key, pages_of(view));
    if (!text[used])
        return 0;
    if (map->count == PH_KEYMAP_MAX)
        return ph_error_set(error, PH_ELIMIT, "at most %d keys can be bound", PH_KEYMAP_MAX);
    map->list[map->count++] =
        (struct ph_bound_key){pages_of(view), key, ph_copy_text(name, strlen(name)),
                              ph_copy_text(text + used, strlen(text + used))};
    return 0;
}

const char *ph_keymap_find(const struct ph_keymap *map, int key, unsigned page)
{
    for (size_t i = 0; i < map->count; i++)
        if (map->list[i].key == key && map->list[i].pages & 1u << page)
            return map->list[i].command;
    return NULL;
}
