/*
 * Which nodes can run a child. A node announces that it cannot if the program, user, directory or
 * module is missing, or if a start has failed. Part of a hub's cluster half (cluster.h); the hub's
 * actor only, except for functions that end in _rcu.
 *
 * The announcement goes into the node's log of placements, and all members keep it with the child's
 * entry (struct ph_unfit). A child belongs to the first node of its order without such an
 * announcement; if there is none, it stays where it is. But which node *starts* a child that runs
 * nowhere does not depend on it (ph_cluster_starter): otherwise two nodes with different
 * information could both start it. If the starter cannot run the child, it hands the child on by a
 * move, with state and messages.
 *
 * Before a running child is stopped for a move, its target *checks* whether it can run it. Checks
 * read files, which may hang, so the exec port does them outside of the hub. A node that cannot run
 * a child repeats the check after growing pauses, PAUSE_MAX_MS at most, and takes the announcement
 * back when nothing is missing. After a failed start a check proves little, since only another
 * start can tell. Then the announcement holds for 2 s, and four times as long after each further
 * failure.
 */
#ifndef PH_ENGINE_CLUSTER_FIT_H
#define PH_ENGINE_CLUSTER_FIT_H

#include "engine/cluster/inside.h"

/* What this node remembers about a child that it may be unable to run. Few entries have one. */
struct ph_fit {
    struct ph_hub_timer timer; /* next check, or removal of this record */
    struct ph_entry *entry;
    uint64_t wanted;       /* clock of the intent that all of this is about, see ph_entry_wanted */
    uint64_t look;         /* number of the check in progress; 0: none */
    uint64_t look_wanted;  /* `wanted` when that check began */
    uint64_t until_ms;     /* the announcement holds until then */
    uint64_t asked_number; /* number of the move that waits for the check; 0: none */
    uint16_t asked_by;     /* slot of that move's source */
    uint32_t failures;     /* failed starts on this node, in a row */
    uint32_t lacks;        /* checks that found something missing, in a row */
    uint32_t refusals;     /* moves refused after the child was paused, in a row */
    bool fresh;   /* no instance of the intent has run yet: the start fails if no node can run it */
    bool waits;   /* the child waits here until another node takes it */
    bool gave_up; /* the announcement is that of ph_fit_gives_up */
    bool by_all;  /* … and the child has since been given up everywhere */
    bool starved; /* the last start failed for lack of processes or memory */
    bool shell;   /* the last start failed although its instance ran: a shell found no program */
};

/* ---- This node ------------------------------------------------------------------------------- */

/* An instance here has ended in this way, after that time. True: this node cannot run the child and
 * another one may, so the child waits here until it is moved. */
bool ph_fit_hands_on(struct ph_hub *, struct ph_child *, struct ph_exit *, uint64_t generation_ms);
/* This node has given up the child after too many restarts. Returns true if another node has not:
 * then that one tries next. The announcement stands for a day, or until the intent changes or no
 * node is left to try, because this node could find out that it can run the child again only by
 * another crash, and an instance that runs elsewhere is not stopped for that. It ends sooner if
 * the child was given up everywhere and has recovered, and this node is needed. */
bool ph_fit_gives_up(struct ph_hub *, struct ph_child *, const char *why);
/* The instance here could not start. Was it the first one of its intent, on any node? */
bool ph_fit_never_ran(struct ph_hub *, const struct ph_child *);
/* Announces that this node cannot run the child, after a failed start. */
void ph_fit_refuse(struct ph_hub *, struct ph_entry *, const char *why);
/* The child runs here: takes the announcement back. */
void ph_fit_runs(struct ph_hub *, struct ph_entry *);
/* Does the child wait here for a node that can run it? It is moved there, or tried here if there is
 * none. */
bool ph_fit_is_stranded(const struct ph_entry *);
/* The intent, or announcements about it, may have changed. */
void ph_fit_review(struct ph_hub *, struct ph_entry *);
/* The reason why this node has announced that it cannot run the child, or NULL. */
const char *ph_fit_refusal(const struct ph_entry *);
/* For a child that was given up here: can it not run here, and will a check or `retry=` start it
 * once it can? Otherwise only a start finds that out. */
bool ph_fit_may_stay_failed(const struct ph_entry *);
/* An instance here has outlived its kill. No other can start, so an announcement stands until it
 * has ended. */
bool ph_fit_hangs(const struct ph_entry *);
/* A check has ended. */
void ph_fit_looked(struct ph_hub *, struct ph_event *);

/* ---- Moves ----------------------------------------------------------------------------------- */

/* Does the child need anything that a node may lack? Otherwise no check is necessary. */
bool ph_fit_needs_look(const struct ph_hub *, const struct ph_entry *);
/* May an announcement about it stand for long, since something is missing or it was given up? */
bool ph_fit_may_last(const struct ph_hub *, const struct ph_entry *);
/* A member asks whether it can move the child here. It is answered when the check has ended. */
void ph_fit_ask(struct ph_hub *, struct ph_member *, struct ph_entry *, uint64_t number);
/* Returns the pause in ms before the next attempt to move the child: after the member said that it
 * cannot run it, and after it refused the child that was paused for it. */
uint64_t ph_fit_told(struct ph_hub *, struct ph_entry *, const struct ph_member *);
uint64_t ph_fit_sent_back(struct ph_hub *, struct ph_entry *);
void ph_fit_forget_refusals(struct ph_entry *); /* the next such pause is the shortest */
/* It cannot or may not start on this node, so its move is a start or a takeover. */
bool ph_fit_is_down_here(const struct ph_child *);
/* The target is still starting the child after migrate.timeout. May it go on, since this node could
 * not run the child anyway? */
bool ph_fit_lets_start(const struct ph_hub *, const struct ph_transfer *);

#endif
