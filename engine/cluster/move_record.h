/* The records by which the two nodes of a move (move.h) ask and answer. docs/wire.md has their
 * fields. */
#ifndef PH_ENGINE_CLUSTER_MOVE_RECORD_H
#define PH_ENGINE_CLUSTER_MOVE_RECORD_H

#include "engine/cluster/inside.h"

enum {
    PH_MOVE_TEXT_MAX = 200,
    PH_MOVE_RECORDS_MAX = 65536,
};

/* What the source asks for. The target's answer repeats it. */
enum ph_move_verb {
    PH_MOVE_PREPARE,
    PH_MOVE_TAKE,
    PH_MOVE_CANCEL,
    PH_MOVE_COPY,  /* a piece of the state, while the child runs */
    PH_MOVE_PATCH, /* as TAKE, for a state that the target has a copy of */
    PH_MOVE_ASK,   /* can the target run the child? Needs PH_PROTOCOL_EXTRAS */
    PH_MOVE_BATCH, /* many requests, or answers, in one record: see move_batch.h */
    PH_MOVE_VERBS
};

/* Extra numbers of a record. OBEYS and BORN: the claim of the instance (rivals.h). HANDED_ON: a
 * node cannot run the child, which the target may not know yet. LEFT: the source leaves and no node
 * can run the child, so the target keeps it and its state for a later start. PLACES and WAITS:
 * see `places` and `waits` in move.h. */
enum {
    PH_MOVE_OBEYS,
    PH_MOVE_BORN,
    PH_MOVE_HANDED_ON,
    PH_MOVE_LEFT,
    PH_MOVE_PLACES,
    PH_MOVE_WAITS,
    PH_MOVE_EXTRAS
};

/* What an answer refers to. */
struct ph_move_subject {
    enum ph_move_verb verb;
    uint64_t number;
    const char *id;
    size_t length;
};

struct ph_move_subject ph_move_about(const struct ph_entry *, enum ph_move_verb, uint64_t number);
/* Answers a request: code 0, or an error and the reason. */
void ph_move_answer(struct ph_member *, struct ph_move_subject, int code, const char *why);

#endif
