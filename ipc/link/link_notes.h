/*
 * Says with the event `link_failed` why nodes do not link, so that the node's log has it.
 *
 * A call is repeated every few seconds. A reason is said when it comes again, since one refusal is
 * usual while keys spread; and only once for an endpoint, until that has had a session. Anybody on
 * the network can cause new ones, so at most PH_LINK_NOTES_MAX are said in ten minutes.
 *
 * Only for the links' thread.
 */
#ifndef PH_IPC_LINK_LINK_NOTES_H
#define PH_IPC_LINK_LINK_NOTES_H

#include "ipc/link/link_errors.h"

enum { PH_LINK_NOTES_MAX = 32 };

struct ph_link_notes {
    struct ph_link_note {
        struct ph_link_error error;
        uint64_t since_ms;
        enum { PH_LINK_NOTE_FREE, PH_LINK_NOTE_SEEN, PH_LINK_NOTE_DUE, PH_LINK_NOTE_SAID } state;
    } list[PH_LINK_NOTES_MAX];
    bool has_due;
};

/* `text` is "" once there is a session. */
void ph_link_notes_add(struct ph_link_notes *, const char *endpoint, const char *text,
                       uint64_t now_ms);
/* Has the first hub of the node say what is new. Returns the milliseconds until the next turn; -1:
 * none is needed. */
int ph_link_notes_turn(struct ph_link_notes *, struct ph_node *);

#endif
