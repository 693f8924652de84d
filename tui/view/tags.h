/*
 * The children that the operator has tagged, to act on them together.
 *
 * A tag holds the id and the instance that was on the screen, so that a child which has restarted
 * or moved since then can be told from the one that was meant. Tags outlive filters, orders and
 * lost connections. At most PH_TAGGED_MAX. A zeroed struct is empty. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_TAGS_H
#define PH_TUI_VIEW_TAGS_H

#include "tui/view/json.h"

enum { PH_TAGGED_MAX = 1000 };

struct ph_tags {
    struct ph_tag {
        char *id;
        uint64_t epoch;
    } list[PH_TAGGED_MAX];
    size_t count;
    bool pending; /* all matches of the filter are tagged as soon as they have come */
};

enum ph_tagged { PH_UNTAGGED, PH_TAGGED_SAME, PH_TAGGED_OTHER /* another instance runs now */ };

/* A child is a row of `top`. False: there is no room for it. */
bool ph_tags_add(struct ph_tags *, const struct ph_json *child);
void ph_tags_remove(struct ph_tags *, const struct ph_json *child);
enum ph_tagged ph_tags_find(const struct ph_tags *, const struct ph_json *child);
void ph_tags_clear(struct ph_tags *);
/* Replaces the tags of `to` by those of `from`, which is empty afterwards. */
void ph_tags_move(struct ph_tags *to, struct ph_tags *from);

#endif
