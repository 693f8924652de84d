/*
 * Intents as records: packed for other members and for the journal, and read from both. The hub's
 * actor only, inside a step.
 */
#ifndef PH_ENGINE_CLUSTER_INTENTS_H
#define PH_ENGINE_CLUSTER_INTENTS_H

#include "engine/cluster/inside.h"

enum {
    PH_INTENTS_MAX = PH_JOB_SLICE,
    PH_INTENTS_BYTES = 64 * 1024, /* about so many are sent to a member in one step */
};

/* The numbers of an intent, in their order in a record and their places in a series; fixed. */
enum {
    PH_INTENT_CLOCK,
    PH_INTENT_AUTHOR,
    PH_INTENT_SPEC, /* number of its spec in the record; 0: stopped */
    PH_INTENT_SETTING,
    PH_INTENT_PIN_CLOCK,
    PH_INTENT_PIN_AUTHOR,
    PH_INTENT_PIN,
    PH_INTENT_NUMBERS,
};

/* Entries that are gathered for one record, and the specs that they share. Begins zeroed. */
struct ph_intents {
    struct ph_text entries;
    uint32_t count;
    const struct ph_spec *specs[PH_INTENTS_MAX];
    uint32_t spec_count;
    size_t spec_bytes; /* their texts together */
    /* Set by the caller, if only members of protocol 3 read the record: see series.h. */
    bool series;
    uint64_t before[PH_INTENT_NUMBERS];
};

/* Is there room for that entry? Not for another spec once the specs have PH_INTENTS_BYTES. An empty
 * list has room for any. */
bool ph_intents_fit(const struct ph_intents *, const struct ph_entry *);
/* Adds the intent of an entry, for which there must be room. */
void ph_intents_add(struct ph_intents *, const struct ph_entry *);
/* Appends the record (specs, then entries), and empties the list. */
void ph_intents_pack(struct ph_intents *, struct ph_text *record);

/* Sends a record to a linked member, which acknowledges `number` unless that is 0. */
void ph_intents_send(struct ph_hub *, struct ph_member *, uint64_t number,
                     const struct ph_text *record);

/* Sends an intent to a member before all other frames of this step, because the member may not have
 * received it yet from the node that wrote it. False: no more fit in this step. */
bool ph_intents_tell(struct ph_member *, const struct ph_entry *);
/* The same, but if no more fit, those before it are sent at once. */
void ph_intents_tell_surely(struct ph_hub *, struct ph_member *, const struct ph_entry *);

/* Appends a record in a form that a member with that protocol can read. Protocol 1 refuses a frame
 * with a key that it does not know, so such keys are left out of the specs. */
void ph_intents_put_for(uint32_t protocol, const struct ph_text *record, struct ph_text *frame);

/* Do all linked members speak that protocol, which introduced `what`? Otherwise PH_EREFUSED, with a
 * text that names `what` and such a member. To be asked before a request that needs the whole
 * hub. */
PH_MUST_CHECK int ph_intents_check_protocol(const struct ph_hub *, uint32_t protocol,
                                            const char *what, struct ph_error *);
/* The same for all keys of a spec. */
PH_MUST_CHECK int ph_intents_check(const struct ph_hub *, const struct ph_spec *,
                                   struct ph_error *);

/* Reads a record and applies every intent that is newer than the known one. If a part is malformed,
 * reading fails there; the intents before it are applied. */
void ph_intents_read(struct ph_hub *, struct ph_unpack *record);
/* The same for the record of a member, which from protocol 3 on may be a series. Returns how
 * many intents it has. */
size_t ph_intents_read_from(struct ph_hub *, uint32_t protocol, struct ph_unpack *record);
void ph_intents_fini(struct ph_cluster *); /* frees the recently read specs */

#endif
