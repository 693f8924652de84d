#include "ipc/link/link_notes.h"

#include <stdio.h>
#include <string.h>

#include "engine/node/host.h"

enum {
    KEPT_MS = 10 * 60 * 1000,
    HUB_AGAIN_MS = 250, /* pause between two looks for a hub that can say them */
};

void ph_link_notes_add(struct ph_link_notes *notes, const char *endpoint, const char *text,
                       uint64_t now_ms)
{
    struct ph_link_note *oldest = notes->list;
    for (struct ph_link_note *note = notes->list; note < notes->list + PH_LINK_NOTES_MAX; note++) {
        bool is_its = strcmp(note->error.endpoint, endpoint) == 0;
        if (is_its && !text[0]) {
            notes->unsaid -= note->unsaid;
            *note = (struct ph_link_note){0};
        } else if (is_its && strncmp(note->error.text, text, sizeof note->error.text - 1) == 0) {
            return;
        }
        oldest = note->until_ms < oldest->until_ms ? note : oldest;
    }
    if (!text[0] || oldest->until_ms > now_ms)
        return;
    notes->unsaid += !oldest->unsaid;
    *oldest = (struct ph_link_note){.until_ms = now_ms + KEPT_MS, .unsaid = true};
    snprintf(oldest->error.endpoint, sizeof oldest->error.endpoint, "%s", endpoint);
    snprintf(oldest->error.text, sizeof oldest->error.text, "%s", text);
}

static bool say_unsaid(void *arg, struct ph_hub *hub)
{
    struct ph_link_notes *notes = arg;
    for (struct ph_link_note *note = notes->list; note < notes->list + PH_LINK_NOTES_MAX; note++) {
        if (!note->unsaid)
            continue;
        struct ph_text text = PH_TEXT_INIT;
        ph_text_printf(&text, "%s: %s", note->error.endpoint, note->error.text);
        ph_hub_note(hub, "link_failed", ph_text_str(&text));
        ph_text_fini(&text);
        note->unsaid = false;
    }
    notes->unsaid = 0;
    return false;
}

int ph_link_notes_turn(struct ph_link_notes *notes, struct ph_node *node)
{
    if (notes->unsaid)
        ph_node_each_hub(node, say_unsaid, notes);
    return notes->unsaid ? HUB_AGAIN_MS : -1;
}
