/*
 * Consent: a child that is asked for its state may put its move off. It goes on where it is, and is
 * asked again each consent.interval, or when it says that it is ready. After consent.limit the move
 * is *forced*: the child is told that it cannot refuse. So it is when the deadline of its node's
 * drain has passed, and after half of shutdown.timeout on a node that leaves. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_CONSENT_H
#define PH_ENGINE_CLUSTER_CONSENT_H

#include "engine/cluster/inside.h"

/* The child is about to be asked. Is the move forced? */
bool ph_consent_forces(struct ph_hub *, struct ph_entry *);
/* The child has put its move off. The next question may wait behind a long message, and the move be
 * forced by then. */
void ph_consent_look(struct ph_hub *, struct ph_entry *);
/* The child has put its move off. Returns the time until it is asked again. */
uint64_t ph_consent_defer(struct ph_hub *, struct ph_entry *, const char *why);
/* The child is ready, and is asked at once. If it refuses then, it waits the whole interval, so
 * that it cannot keep two nodes busy. */
void ph_consent_on_given(struct ph_hub *, struct ph_event *);

/* Is the entry's pause the one after a refusal of its child? */
static inline bool ph_consent_pauses(const struct ph_entry *entry)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    return rare->deferred_ms && rare->retry_ms == rare->refused_until_ms;
}

/* Ends that pause when the move is forced, which is sooner once the node leaves. */
void ph_consent_limit_pause(const struct ph_hub *, struct ph_entry *);

/* The child is where it belongs: its next move begins at once, and has the whole limit again. */
static inline void ph_consent_forget(struct ph_entry *entry)
{
    if (!ph_entry_rare(entry)->deferred_ms)
        return;
    if (ph_consent_pauses(entry))
        ph_entry_edit(entry)->retry_ms = 0;
    ph_entry_edit(entry)->deferred_ms = 0;
}

#endif
