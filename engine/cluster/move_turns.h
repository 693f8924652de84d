/*
 * Turns: on a slow link the copies of large states (move.h) go one after the other. Side by side
 * each would take as long as all together, and what its child has changed meanwhile is sent during
 * the pause. The hub's actor only.
 *
 * The size of a state is known only after a save. One that has to wait is dropped, and its move
 * joins the *line* of its target. The child runs on, and is saved anew in its turn. That comes when
 * the copies before it are nearly through, and the target has room for one more.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_TURNS_H
#define PH_ENGINE_CLUSTER_MOVE_TURNS_H

#include <stdbool.h>
#include <stdint.h>
#include <urcu/list.h>

struct ph_hub;
struct ph_hub_timer;
struct ph_transfer;

/* What a target keeps of the copies of all sources. A single copy may be larger. */
enum { PH_COPIES_BYTES_MAX = 64 * 1024 * 1024 };

/* What people are told about a move. */
enum ph_copy_stage { PH_COPY_NONE, PH_COPY_IN_LINE, PH_COPY_GOING };

/* For one move. */
struct ph_turn {
    uint32_t bytes;      /* that the target needs room for until the end; 0: it has no turn */
    uint32_t unsent;     /* of those */
    uint64_t refused_ms; /* when the target first had no room for it; 0: never */
};

/* For one target. */
struct ph_turns {
    struct cds_list_head line;
    uint64_t bytes, unsent; /* of all moves that have their turn */
    uint64_t rate;          /* of their pieces in the last lap, in bytes a millisecond */
    uint64_t rate_until_ms, lap_began_ms, lap_bytes;
    uint64_t pause_ms; /* after its last refusal; 0: it has taken a copy since */
    uint64_t paused_until_ms;
};

void ph_turns_init(struct ph_turns *);
void ph_turns_look(struct ph_hub *, struct ph_hub_timer *); /* fires while a line is not empty */

/* Then no further hot move should begin: its standby instance would only wait. */
bool ph_turns_line_is_long(const struct ph_turns *);

/* The child was saved for a copy of `move->bytes`. False: the move has joined the line. */
bool ph_turn_take(struct ph_hub *, struct ph_transfer *);
void ph_turn_sent(struct ph_hub *, struct ph_transfer *, uint32_t bytes); /* a piece */
void ph_turn_accepted(struct ph_hub *, const struct ph_transfer *);       /* its first piece */
/* The target has no room. True: the move has joined the line. False: the state is to go whole. */
bool ph_turn_refused(struct ph_hub *, struct ph_transfer *);
void ph_turn_end(struct ph_hub *, struct ph_transfer *); /* also without a turn */

#endif
