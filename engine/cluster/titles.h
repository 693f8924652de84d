/*
 * Titles: which hub may start a child, of hubs with one name that were founded separately.
 *
 * Such hubs have separate quorums, and exchange intents before they unite. So under a
 * majority each intent names a *title*, a number of the hub that first wanted the child. Intents
 * spread freely, but only a node that *holds* the title starts the child. All holders of a title
 * count by one line of quorums, so only one side of them runs:
 *
 *   making   a node that wants a new child, and holds no title, makes one
 *   giving   a holder gives its titles to the members of its view, once the size that counts them
 *            is settled and on its disk
 *   keeping  the voters at that time are the *trustees*. A holder needs a lease from a majority of
 *            them, also as the guest of another hub, until the next size is settled
 *   losing   a holder that gets a quorum without such a majority gives up its titles, since the
 *            rest of its hub may go on
 *   taking   a title that no member holds is taken if no member knows a *stranger*: a node that may
 *            run or return, and is no trustee. `quorum reset` takes all titles
 *
 * Where titles do not apply, nodes hold all of them and write title 0: without a size that grows,
 * at majority.initial_size, and beside a member whose protocol has none. But a node takes none
 * from the time at which it learns of partition=majority until it has switched to that.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_TITLES_H
#define PH_ENGINE_CLUSTER_TITLES_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/limits.h"

struct ph_text;
struct ph_unpack;
struct ph_hub;
struct ph_cluster;
struct ph_member;
struct ph_entry;

/* The titles that intents here have named. */
struct ph_titles {
    uint32_t count, held; /* the first `held` numbers are held */
    uint64_t trustees;    /* their number, this node included */
    uint64_t view;        /* the view, while its size is settled; else 0 */
    uint64_t lacked_ms;   /* when the latest title that is not held was noted */
    uint64_t waited_ms;   /* last event of ph_titles_report_wait */
    unsigned flags;       /* for heartbeats */
    bool apply;
    bool other_strategy; /* at the last review it was not partition=majority */
    bool gives;          /* the settled size is on the disk */
    bool unrecorded;     /* the journal was written without titles, so all are held */
    bool reported;       /* an event has said that children wait */
    uint32_t numbers[PH_TITLES_MAX];
};

/* The title for a new intent of this node. A child that is wanted already keeps its own. */
uint32_t ph_titles_choose(struct ph_hub *, const struct ph_entry *);
/* An intent with that title has arrived. */
void ph_titles_note(struct ph_hub *, uint32_t title);
/* Must the start of the child wait for its title? Getting a title causes a scan. */
bool ph_titles_forbid(struct ph_hub *, const struct ph_entry *);
/* A child without a title waits for a node that has ended. Reported once for each such loss, and
 * not for a quick restart. */
void ph_titles_report_wait(struct ph_hub *, const struct ph_member *, const struct ph_entry *);
/* Not before the disk has the size: this node could return from it with a quorum of its own. */
bool ph_titles_allow_moves(const struct ph_cluster *);

/* Votes of trustees that a lease needs, including that of this node; has the member such a vote? */
uint64_t ph_titles_needed(const struct ph_cluster *);
bool ph_titles_has_vote(const struct ph_cluster *, const struct ph_member *);

/* Before the lease is computed: gives up titles that this side must not keep. */
void ph_titles_review(struct ph_hub *, bool has_quorum);
/* After ph_quorum_settle, with its result. */
void ph_titles_settle(struct ph_hub *, bool settled);
void ph_titles_take_all(struct ph_hub *);
void ph_titles_forget(struct ph_cluster *); /* this node has left the hub */

/* The end of a heartbeat: titles for a member that lacks some. */
void ph_titles_give(const struct ph_cluster *, const struct ph_member *, struct ph_text *frame);
void ph_titles_receive(struct ph_hub *, const struct ph_member *, struct ph_unpack *frame);

/* The end of the journal's HUB record. The digest changes with it; 0: there is nothing to keep. */
uint64_t ph_titles_digest(const struct ph_cluster *);
void ph_titles_pack(const struct ph_cluster *, struct ph_text *record);
void ph_titles_unpack(struct ph_cluster *, struct ph_unpack *record);

#endif
