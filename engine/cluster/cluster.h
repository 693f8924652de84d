/*
 * The cluster half of a hub: it keeps a hub that runs on several nodes in agreement, and decides
 * which children this node starts, moves and stops. docs/cluster.md describes the guarantees.
 *
 * It is part of the hub's deterministic machine: only the hub's actor runs it, inside a step.
 * Frames, peers and passed deadlines come in as events; it acts through the link, journal and exec
 * ports. A hub whose node has neither links nor a journal has no cluster half (hub->cluster is
 * NULL).
 *
 * Files, from the links upward:
 *
 *   cluster.c              creation and end, and the frames that come in
 *   adopt.c                a hub that ran alone gets its cluster half
 *   due.c, reminders.c     what is to be done at the end of the step, or at some time
 *   roster.c, members.c    the members, past ones included, and the list of them for readers
 *   session.c, hello.c     sessions with members; departures.c: goodbyes that some have missed
 *   member.c               finding a member, sending to it, and whether it is reachable
 *   outbox.c               records collected for members, sent as frames
 *   wire_numbers.c         numbers on the wire that differ from those in the program
 *   heartbeat.c, reach.c   heartbeats: who is alive, and what it knows
 *   pace.c                 how often a large hub tells all members of changes
 *   view.c, decide.c       which members should form this side of the hub
 *   membership.c           the view, its changes, and agreement on who starts what
 *   meet.c, held_orders.c  a starting node waits until it has met the others
 *   quorum*.c              the quorum size, its votes, larger hubs to join, and that in the journal
 *   quorum_rule.c          the nodes that count for quorum_static.c and quorum_dynamic.c
 *   outsiders.c            children that a side may run which has yet to join
 *   titles.c               which of several hubs of one name may start a child
 *   resign.c               a node that leaves gives up its vote
 *   fence.c                quorum, lease and fence: may anything run here?
 *   options.c              the options that all members share
 *   directory*.c           intents and placements of all children, and a log of placements
 *   want.c, intents*.c     intents: written here, packed and read
 *   withdraw.c             keeps intents that a failed start would replace
 *   edit.c, ended_line.c   lines of a configuration: edited, or of children that have ended
 *   labels.c               tags and metadata that alter hooks have changed
 *   sync*.c                intents and placements: sent, acknowledged, repaired
 *   gossip.c               placements that other members pass on
 *   journal*.c, salvage.c  what the hub reads again after a restart of its node
 *   requests.c, drain.c    start, stop, restart, signal, pin and drain, on any node
 *   pending.c, outcomes.c  those that wait, and the answers of other nodes; asks.c: the questions
 *   leave*.c               a node hands its children over and leaves
 *   reconcile.c            compares intents with what runs, and acts on each difference
 *   routine.c              the same, quickly, for children without troubles
 *   placement.c            where a child is, and where it belongs (rendezvous.c)
 *   owner.c, allowed.c     its owner, by rules and strategies; guide.c: how it gets there
 *   spread*.c              children that are spread evenly
 *   balancer.c             children go where the load is low
 *   replica*.c             further instances of a child, one of which follows it
 *   launch.c, fit.c        starting a child here, and whether this node can run it
 *   children.c             reactions to events of local children
 *   moves.c, move*.c       moves of children between nodes
 *   consent.c              a child puts its move off
 *   retention.c            states that are kept after a hot move
 *   rivals.c, claim.c      two instances of one child meet: which one wins
 *   merge.c, conflict*.c   the state of the loser: joined with that of the winner, or stored
 *   messages.c, dispatch.c messages to children on other nodes (messages.h), and custom events
 *
 * Limits: PH_MEMBERS_MAX members, PH_RECONCILE_SLICE entries a step, PH_MAILBOX_MAX messages that
 * wait for one child. The room of a link and congestion.h limit what is queued for a member.
 */
#ifndef PH_ENGINE_CLUSTER_CLUSTER_H
#define PH_ENGINE_CLUSTER_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/cluster/state.h"

/* ---- Called by the rest of the hub ----------------------------------------------------------- */

/* What the node tells its hub when the hub begins. */
struct ph_cluster_setup {
    const char *node, *endpoint;
    /* Made from the node's incarnation, at whose start time the hub's clock begins. So two runs of
     * a node never use one version or epoch, even before the later one has heard from others. */
    uint64_t generation;
    uint64_t heartbeat_ms, dead_after_ms, lease_ms;
    uint64_t meets_until_ms; /* end of the wait for other nodes; 0: it starts alone */
    uint16_t expects;        /* how many of them it was told of */
    uint64_t seeds;          /* hash of where it looks for them; 0: the node has no links */
    bool journal; /* the node has a journal: JOURNAL events with its content come first */
    /* Of a hub that has run alone (adopt.h): when it began, and the directory that it gets. */
    uint64_t began_ms;
    struct ph_directory *directory;
};

void ph_cluster_create(struct ph_hub *, const struct ph_cluster_setup *);
void ph_cluster_destroy(struct ph_hub *);

void ph_cluster_on_peer(struct ph_hub *, struct ph_event *); /* PEER_UP and PEER_DOWN */
void ph_cluster_on_frame(struct ph_hub *, struct ph_event *);
void ph_cluster_on_view(struct ph_hub *, struct ph_event *);
void ph_cluster_on_drain(struct ph_hub *, struct ph_event *);
void ph_cluster_on_leave(struct ph_hub *, struct ph_event *);
void ph_cluster_on_moves(struct ph_hub *, struct ph_event *);
void ph_cluster_on_quorum(struct ph_hub *, struct ph_event *);
void ph_cluster_on_send(struct ph_hub *, struct ph_event *);
void ph_cluster_on_answer(struct ph_hub *, struct ph_event *);
void ph_cluster_on_conflict(struct ph_hub *, struct ph_event *);
void ph_cluster_on_journal(struct ph_hub *, struct ph_event *);

/* Work is done in slices, so that a step stays short: is there some, and do one slice. */
bool ph_cluster_has_work(const struct ph_hub *);
void ph_cluster_work(struct ph_hub *);

/* At the beginning of each step: checks the lease first, so that no event is handled after its
 * end. */
void ph_cluster_begin_step(struct ph_hub *);
/* At the end of each step: does what has become due in it, and sets the timer. */
void ph_cluster_end_step(struct ph_hub *);
/* At the end of a batch of steps: sends the records collected for the members. */
void ph_cluster_flush(struct ph_hub *);

/* A change of the view passes the gate as a VIEW event. Is one needed? Then create it. */
bool ph_cluster_wants_view(const struct ph_hub *);
struct ph_event *ph_cluster_view_event(struct ph_hub *);

void ph_cluster_snapshot(const struct ph_hub *, struct ph_status *);

/* Sends a custom event to the members it is for. Is this node in a comma-separated list of
 * nodes? */
void ph_cluster_dispatch(struct ph_hub *, const struct ph_event *);
bool ph_cluster_is_named(const struct ph_hub *, const char *nodes);

/* The hub ends, or leaves: starts to hand all children over. False: no node can take them. */
bool ph_cluster_hand_over(struct ph_hub *);
bool ph_cluster_is_away(const struct ph_hub *); /* it has left, and not joined again */
/* Does this node end without handing its children over, since all nodes end or its time is up? */
bool ph_cluster_is_abandoned(const struct ph_hub *);
/* The hub ends, and its children have stopped in order: stops what is left. */
void ph_cluster_stop_rest(struct ph_hub *);
/* Its time is up: nothing is handed over any more, and what comes back from a move is stopped. */
void ph_cluster_end_handover(struct ph_hub *);
/* The last local child has gone. May the hub end now? It waits until it has given up its vote, has
 * received all messages that were in transit to it, and its journal is complete. Each call
 * continues this work. */
bool ph_cluster_is_quiet(struct ph_hub *);
const char *ph_cluster_flush_awaits(const struct ph_hub *); /* a reachable member, or NULL */
void ph_cluster_goodbye(struct ph_hub *);                   /* after the end: tells all members */

/* This node has just started, and other nodes may run the children that it wants. Until it has met
 * them, or has waited long enough for an answer, it starts, stops and changes nothing. */
bool ph_cluster_is_to_meet(const struct ph_hub *);

/* In a read section: what the whole hub wants of that id. NULL: stopped, or no directory. */
struct ph_spec *ph_cluster_wanted_spec(const struct ph_hub *, const char *id, size_t length);
/* In a read section: it is not wanted, and once was. So it was stopped, or has ended. */
bool ph_cluster_was_stopped(const struct ph_hub *, const char *id, size_t length);
/* The child goes on with that spec, here or on another node, if it differs only in how it is kept.
 */
void ph_cluster_update_spec(struct ph_hub *, const char *id, size_t length, struct ph_spec *);

/* Handle one child of a request (jobs.c). The result is reported to the job now or later. */
void ph_cluster_start_one(struct ph_hub *, struct ph_job *, struct ph_table_place, const char *id,
                          size_t length);
void ph_cluster_stop_one(struct ph_hub *, struct ph_job *, const char *id, size_t length);
void ph_cluster_forward_one(struct ph_hub *, struct ph_job *, enum ph_event_type verb, int signal,
                            const char *id, size_t length);
/* Without a member it unpins. The entry is NULL if the id has none. False: it was refused. */
bool ph_cluster_pin_one(struct ph_hub *, struct ph_job *, const struct ph_member *,
                        struct ph_entry *, const char *id);
/* The child here is about to be restarted by a request. When two instances meet, the one that
 * follows the latest restart wins. One that will be refused does not count. */
void ph_cluster_note_restart(struct ph_hub *, struct ph_child *);
/* Retries the move of a local child now, or aborts it and removes the pin; then the child stays
 * here until the move is retried. Returns 0 or an error code, with the reason in `why`. */
int ph_cluster_retry_or_abort(struct ph_hub *, struct ph_child *, bool abort, const char **why);
/* The hub ends: requests that wait for other nodes fail. */
void ph_cluster_requests_end(struct ph_hub *);
/* The intents that this node has written so far, as a point to wait for. */
struct ph_commit_point ph_cluster_commit_point(const struct ph_hub *);
/* Is everything up to that point safe: known to another member (if there is one) and on the disk
 * (if there is a working journal)? The flag `durability_changed` of the jobs tells when to ask
 * again. */
bool ph_cluster_is_durable(const struct ph_hub *, struct ph_commit_point);
/* Why these intents will be neither on a disk nor known to another member; NULL: they will. */
const char *ph_cluster_not_durable(const struct ph_hub *, struct ph_commit_point);

/* The functions by which the supervisor reports events of local children. */
extern const struct ph_child_watch ph_cluster_watch;

/* Is the instance here only a replica, or a standby for a hot move, while the child runs elsewhere?
 */
bool ph_cluster_child_is_standby(const struct ph_child *);
/* The standby instance here is ready. */
void ph_cluster_child_prepared(struct ph_hub *, struct ph_child *);
/* The child here has joined the state of another instance (code 0), or has failed to and is
 * unchanged. */
void ph_cluster_child_merged(struct ph_hub *, struct ph_child *, int code, const char *why);
/* ---- For `migrations`, `conflicts` and `stats` (inspect functions) --------------------------- */

void ph_moves_inspect(const struct ph_hub *, struct ph_text *);
/* For `moves` and `flow`, which add up the answers of all nodes: each move is in one of them. */
void ph_moves_inspect_progress(const struct ph_hub *, struct ph_text *);
void ph_moves_inspect_flow(const struct ph_hub *, struct ph_text *);
void ph_conflicts_inspect(const struct ph_hub *, struct ph_text *);
void ph_cluster_inspect(const struct ph_hub *, struct ph_text *);

#endif
