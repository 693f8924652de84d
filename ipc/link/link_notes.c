#include "ipc/link/link_notes.h"

#include <stdio.h>
#include <string.h>

#include "engine/node/host.h"

enum {
    LASTING_MS = 2000,        /* a reason that comes again after that is said … */
    SEEN_MS = 30 * 1000,      /* … unless it was not seen for so long */
    SAID_MS = 10 * 60 * 1000, /* before the place of one that was said is given to another */
    HUB_AGAIN_MS = 250,       /* pause between two looks for a hub that can say them */
};

/* From when its place may be given to another one. */
static uint64_t spare_ms(const struct ph_link_note *note)
{
    if (note->state == PH_LINK_NOTE_FREE)
        return 0;
    return note->since_ms + (note->state == PH_LINK_NOTE_SEEN ? SEEN_MS : SAID_MS);
}

static void see_again(struct ph_link_notes *notes, struct ph_link_note *note, uint64_t now_ms)
{
    if (note->state != PH_LINK_NOTE_SEEN || now_ms < note->since_ms + LASTING_MS)
        return;
    if (now_ms < spare_ms(note)) {
        note->state = PH_LINK_NOTE_DUE;
        notes->has_due = true;
    }
    note->since_ms = now_ms;
}

void ph_link_notes_add(struct ph_link_notes *notes, const char *endpoint, const char *text,
                       uint64_t now_ms)
{
    struct ph_link_note *spare = notes->list;
    for (struct ph_link_note *note = notes->list; note < notes->list + PH_LINK_NOTES_MAX; note++) {
        bool is_its = strcmp(note->error.endpoint, endpoint) == 0;
        if (is_its && !text[0]) {
            *note = (struct ph_link_note){0};
        } else if (is_its && strncmp(note->error.text, text, sizeof note->error.text - 1) == 0) {
            see_again(notes, note, now_ms);
            return;
        }
        spare = spare_ms(note) < spare_ms(spare) ? note : spare;
    }
    if (!text[0] || spare_ms(spare) > now_ms)
        return;
    *spare = (struct ph_link_note){.since_ms = now_ms, .state = PH_LINK_NOTE_SEEN};
    snprintf(spare->error.endpoint, sizeof spare->error.endpoint, "%s", endpoint);
    snprintf(spare->error.text, sizeof spare->error.text, "%s", text);
}

static bool say_due(void *arg, struct ph_hub *hub)
{
    struct ph_link_notes *notes = arg;
    for (struct ph_link_note *note = notes->list; note < notes->list + PH_LINK_NOTES_MAX; note++) {
        if (note->state != PH_LINK_NOTE_DUE)
            continue;
        struct ph_text text = PH_TEXT_INIT;
        ph_text_printf(&text, "%s: %s", note->error.endpoint, note->error.text);
        ph_hub_note(hub, "link_failed", ph_text_str(&text));
        ph_text_fini(&text);
        note->state = PH_LINK_NOTE_SAID;
    }
    notes->has_due = false;
    return false;
}

int ph_link_notes_turn(struct ph_link_notes *notes, struct ph_node *node)
{
    if (notes->has_due)
        ph_node_each_hub(node, say_due, notes);
    return notes->has_due ? HUB_AGAIN_MS : -1;
}
