/*
 * Requests for children on any node: start, stop, restart, signal, move. Keeps what this node waits
 * for, and answers other nodes. Part of a hub's cluster half (cluster.h); the hub's actor only.
 *
 * A start, a stop or a move to a node is not sent to anybody: it writes an intent, and each node
 * acts on it. The request is complete when the placements show the result. Placements cannot show
 * everything, such as a signal or a start that fails. In these cases the node with the child is
 * asked, or reports by itself. Its answers are called *outcomes*. They are sent after the placement
 * updates that they refer to, so that the node that receives an outcome also sees its effect.
 *
 * Bounded: PH_JOB_WINDOW requests per job (PH_JOB_MOVES moves), PH_JOB_SLICE outcomes per frame.
 */
#ifndef PH_ENGINE_CLUSTER_REQUESTS_H
#define PH_ENGINE_CLUSTER_REQUESTS_H

#include "engine/cluster/inside.h"

/* Bytes of the text of an outcome; requests or outcomes in one frame. */
enum { PH_OUTCOME_TEXT_MAX = 300, PH_REQUESTS_MAX = 4 * PH_JOB_WINDOW };

/* In the token of a request that only the asked node can complete: no start, stop or pin. */
#define PH_TO_ONE_NODE (UINT64_C(1) << 63)

/* A request for one child whose result has yet to show in the placements, or to be told. */
struct ph_pending {
    struct ph_pending *next;          /* next request for the same entry */
    struct ph_pending *after, **link; /* list of all requests */
    struct ph_entry *entry;
    struct ph_job *job;
    enum ph_event_type verb;
    uint64_t token;       /* see token_of */
    struct ph_spec *spec; /* referenced; start: the one asked for; stop elsewhere: the last one */
    /* Of an instance. start: the one that its node was last asked about; stop: the one it saw. */
    uint64_t epoch;
    union {
        uint64_t backoff_ms; /* start: since when that one was `backoff` or `starting`, or 0 */
        uint64_t until_ms;   /* restart in turn: how long the child may wait for others */
    };
    const char *cut_off; /* why it fails at the next look at its entry, or NULL */
    uint16_t member;     /* node that was asked, or target of a pin; PH_NO_MEMBER: none */
    bool replaces;       /* start: the child had another spec */
    bool lost_session;   /* start: one has ended meanwhile, perhaps with the outcome in it */
    bool lost_node;      /* stop: `member` has left the view, so this node remembers the child */
    uint8_t past;        /* stop: as what, an enum ph_child_past */
};

/* The entry's intent or placements have changed: completes the requests that waited for that. */
void ph_cluster_settle(struct ph_hub *, struct ph_entry *);
void ph_cluster_settle_by(struct ph_hub *, struct ph_entry *,
                          struct ph_survey); /* if that is known */
/* The newest instance of a child that is not wanted is on that member, or has ended there. */
void ph_cluster_stops_follow(const struct ph_entry *, uint16_t member, uint64_t epoch);
void ph_cluster_requests_lost(struct ph_hub *, uint16_t member); /* the member has left the view */
/* The session has ended: requests to that member, and their answers, may be lost. */
void ph_cluster_session_lost(struct ph_hub *, uint16_t member);
void ph_cluster_session_begun(struct ph_hub *);
/* At each tick: looks at the starts whose child has ended, and whose outcome has not come. */
void ph_cluster_review_outcomes(struct ph_hub *);
/* The starts that wait for the child here wait for its entry instead, wherever it comes up. */
void ph_cluster_detach_starts(struct ph_hub *, struct ph_entry *);
/* The child here has come up: the starts that wait for it wait for its replicas, too. */
void ph_cluster_await_replicas(struct ph_hub *, struct ph_child *);
/* Completes all requests of that kind for the entry; code 0: successfully. */
void ph_cluster_end_waiting(struct ph_hub *, struct ph_entry *, enum ph_event_type verb, int code,
                            const char *why);
/* The hub ends: requests that go on without this node fail. Their intents stay. */
void ph_cluster_leave_requests(struct ph_hub *);
void ph_cluster_requests_fini(struct ph_hub *);

/* Queues a request for the child on that member. Its outcome comes with the token. */
void ph_cluster_ask(struct ph_member *, enum ph_event_type verb, int signal,
                    const struct ph_entry *, uint64_t token);
/* For a start of a child that may have been given up, and is being offered to another node: if it
 * fails there, its own node starts it. Nothing waits for that. */
void ph_cluster_start_on_return(struct ph_hub *, const struct ph_entry *);

/* Sends the outcomes whose placement updates were sent. Without a session they are dropped. */
void ph_cluster_flush_outcomes(struct ph_hub *, struct ph_member *);
bool ph_cluster_has_full_outcomes(const struct ph_member *); /* is a full frame ready? */
void ph_cluster_drop_outcomes(struct ph_member *);

void ph_cluster_check_drains(struct ph_hub *);
void ph_cluster_leave_drains(struct ph_hub *); /* this node leaves: the drains go on without it */

/* The child here has ended by itself and its intent is about to change to `stopped`. Tells the node
 * that wanted it how its start went, before that node sees the change and takes it for a stop. */
void ph_cluster_tell_ended(struct ph_hub *, struct ph_entry *, int code, const char *why);

/* Tells the author of the entry's intent that the child has come up, see implied.h. */
void ph_cluster_tell_started(struct ph_member *, const struct ph_entry *);

#endif
