/*
 * Nodes of one hub on virtual time: real hubs with their cluster half, joined by pipes of the test.
 *
 * No mesh, no threads, no clock. What a hub sends waits one millisecond in a pipe and becomes an
 * event of the other hub. Of a session, streams arrive in order and once; while a pipe is cut they
 * wait, and heartbeats are lost. A session ends when a hub resets it, or the test kills a node;
 * healed pipes without one begin a new one. Children are recorded: they are up at once, end when
 * they are told to, and their state is a text that grows with each node where it was. Those with
 * the arguments `program` need something that a node may lack, as OS processes do, with `loaded` a
 * module: nodes look before they take them. Those with `module` change only by messages.
 *
 * Nodes are numbered from 0 and called n1, n2, …. What the helpers return is borrowed.
 */
#ifndef PH_TESTS_LIB_FAKECLUSTER_H
#define PH_TESTS_LIB_FAKECLUSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/cluster/inside.h"
#include "tests/lib/fakecluster_children.h"
#include "tests/lib/fakedisk.h"
#include "tests/lib/fakehub.h"

enum { FC_NODES = FC_NODES_MAX /* set by the build */, FC_MS = 1000000 /* when the time begins */ };

struct fc_post {
    struct fc_post *next;
    struct ph_event *event;
};

/* What a child was told. */
struct fc_message {
    char id[24], text[64];
    uint64_t order; /* among those of all nodes, from 1 */
};

struct fc_node {
    struct fake_hub fake; /* first: its helpers take it */
    struct fake_cluster *cluster;
    unsigned index;
    struct ph_directory *directory;
    struct fc_post *posts, **posts_last; /* events that were posted in steps */
    const char *fails;                   /* id that cannot be started here; NULL: none … */
    bool fails_all;                      /* … but all */
    bool starves, loads_not;             /* none can be forked / load a state; no look finds it */
    bool mute, hangs;                    /* children read no messages; looks and hooks hang */
    size_t looks;                        /* how many there were */
    uint64_t paused_ms, slice_ms; /* until then it is stopped; with slice_max: does no slice */
    bool slow, crowded; /* starts are not answered; other states take all room from the next save */
    bool lingers;       /* children that are to stop or be killed do not end */
    bool busy;          /* children are not saved, … */
    const char *lazy;   /* … or the one of that id; NULL: none */
    bool has_reader, awaits_grace;  /* no grace period ends before fc_end_reading */
    bool deaf, defers, defers_some; /* no merge is answered; all, or d…, put their moves off */
    size_t joins, asked;            /* merges that were asked for; moves that were put off */
    size_t starts, prepares;        /* of instances, ever; how many of them stood by first */
    size_t copies;                  /* that went ahead of a state */
    size_t snapshots;               /* for replicas */
    const char *save_fails;         /* why those and saves fail; NULL: they do not */
    unsigned load;                  /* of its machine, in percent */
    struct ph_machine_load machine;
    struct fc_message *heard;
    size_t heard_count, heard_room;
};

struct fc_frame {
    struct fc_frame *next;
    uint64_t session, due_ms;
    enum ph_link_class class;
    struct ph_text text, attachment;
};

/* From one node to another. */
struct fc_pipe {
    uint64_t peer, session; /* of the sender's end; 0: it has none */
    uint64_t late_ms;       /* on top of the usual millisecond, … */
    uint64_t stream_ms; /* … and what streams are late on top of that: heartbeats overtake them */
    uint32_t rate;      /* bytes a millisecond, with heartbeats beside them; 0: no limit */
    uint32_t flood;     /* bytes of mail on its link; its room is PH_ROOM_FLOODED then */
    bool linked;        /* a new session begins when there is none */
    bool cut, behind;   /* behind: its room is PH_ROOM_BEHIND */
    bool full;          /* it says that it has no room: rows, moves and merges wait */
    bool narrow;        /* the same, except in the cluster's `turns`: see narrow.h */
    struct fc_frame *first, **last;
};

struct fake_cluster {
    uint64_t now_ms, numbers, hearings, turns;
    const char *options;
    uint16_t expects;                /* nodes that begin were told of so many others */
    bool merges;                     /* children join states; else they refuse */
    struct fc_node *nodes[FC_NODES]; /* NULL: dead */
    struct fc_pipe pipes[FC_NODES][FC_NODES];
    bool keeps;                        /* nodes that begin have a journal, … */
    struct fakedisk disks[FC_NODES];   /* … there; they outlive the nodes */
    unsigned stalled;                  /* bit set of nodes: nothing is synced */
    uint32_t protocols[FC_NODES];      /* the highest that each speaks, from its next session on */
    struct ph_traits traits[FC_NODES]; /* of nodes that begin; weight 0: none */
    unsigned renamed[FC_NODES];        /* each value gives the node that begins another name */
    struct ph_strategies strategies;   /* of nodes that begin */
    uint64_t doubled;                  /* starts of a child while another node had an instance */
    unsigned drop[PH_FRAMES];          /* how many frames of a type are still to be lost, … */
    struct ph_text lost;               /* … and the last one of them */
    uint64_t sent[PH_FRAMES];          /* frames of each type, … */
    uint64_t sent_bytes[PH_FRAMES], attached_bytes; /* … and their bytes */
    size_t ballast;                                 /* of each state: see ballast.h; 0: none */
};

struct fake_cluster *fc_create(unsigned nodes, const char *options); /* not linked yet */
struct fake_cluster *fc_create_settled(unsigned nodes, const char *options);
void fc_destroy(struct fake_cluster *);

/* ---- Nodes and pipes ----------------------------------------------------------------------- */

/* A node begins (again): not linked; its generation is higher than the one before. */
void fc_begin(struct fake_cluster *, unsigned node, const char *options);
/* It dies, with what its disk has not synced; the others are told that its process is gone, or
 * (`silent`) find out. */
void fc_kill(struct fake_cluster *, unsigned node, bool silent);
/* Only `node` is told that the process of the other one is gone. */
void fc_refuse(struct fake_cluster *, unsigned node, unsigned of);
void fc_link(struct fake_cluster *, unsigned a, unsigned b);
void fc_link_all(struct fake_cluster *);
void fc_cut(struct fake_cluster *, unsigned from, unsigned to); /* one direction */
/* Their session breaks, with all that is under way, and another one begins at once. */
void fc_break(struct fake_cluster *, unsigned a, unsigned b);
/* Cuts / heals both directions of every pair between the nodes of a bit set and the others. */
void fc_split(struct fake_cluster *, unsigned side);
void fc_heal(struct fake_cluster *);
void fc_end_reading(struct fake_cluster *, unsigned node);
/* A frame that comes to `to` from `from` as if it had been sent; the text is moved. */
void fc_inject(struct fake_cluster *, unsigned from, unsigned to, struct ph_text *frame);

/* ---- Time ---------------------------------------------------------------------------------- */

void fc_run(struct fake_cluster *, uint64_t ms);
/* Runs until every living node of the set says that it has settled among so many nodes: false when
 * that does not come within `ms`. */
bool fc_settle_some(struct fake_cluster *, unsigned set, unsigned nodes, uint64_t ms);
/* The same for all that live, one view of them all; fails the test otherwise. */
void fc_settle(struct fake_cluster *);
/* Prints what the nodes say and what they recorded last. */
void fc_dump(const struct fake_cluster *);

/* ---- Requests: begun, not waited for -------------------------------------------------------- */

struct fake_hub *fc_hub(struct fake_cluster *, unsigned node);
struct ph_op *fc_pin(struct fake_cluster *, unsigned node, const char *ids, const char *to);
/* The same, in that way. */
struct ph_op *fc_pin_mode(struct fake_cluster *, unsigned node, const char *ids, const char *to,
                          enum ph_move_mode);
struct ph_op *fc_drain(struct fake_cluster *, unsigned node, const char *of, bool on);
struct ph_op *fc_drain_within(struct fake_cluster *, unsigned node, const char *of, uint64_t ms);
struct ph_op *fc_moves(struct fake_cluster *, unsigned node, enum ph_moves_order);
struct ph_op *fc_leave(struct fake_cluster *, unsigned node);
struct ph_op *fc_join(struct fake_cluster *, unsigned node); /* after it has left */
/* The instance there exits with that code, or with 1, and its state is lost. */
void fc_exit(struct fake_cluster *, unsigned node, const char *id, int code);
void fc_crash(struct fake_cluster *, unsigned node, const char *id);
void fc_send(struct fake_cluster *, unsigned node, const char *id, const char *text);
struct ph_op *fc_call(struct fake_cluster *, unsigned node, const char *id, const char *text);
void fc_start(struct fake_cluster *, unsigned node, const char *ids); /* waits; has to go well */
/* The same with one that belongs to the first node, until all have settled; returns its id. */
const char *fc_start_one(struct fake_cluster *, char id[16]);
/* Runs until the op is done; its code, or 1 when that does not come within `ms`. */
int fc_wait(struct fake_cluster *, struct ph_op *, uint64_t ms);
/* Why the first child of an op failed; "" when none did. */
const char *fc_failure(struct ph_op *);

/* ---- Looking ------------------------------------------------------------------------------- */

enum { FC_NOWHERE = -1, FC_DOUBLED = -2 };

/* The node where an instance of the child is, whatever the hubs say. Replicas do not count. */
int fc_where(const struct fake_cluster *, const char *id);
/* Runs until it is there; fails the test when that takes longer than a move. */
void fc_run_until_at(struct fake_cluster *, const char *id, int node);
/* The same as that node's hub says, and in which state it says it is. */
int fc_listed(const struct fake_cluster *, unsigned node, const char *id, enum ph_state *);
/* The nodes with a replica that works, or else stands by, as a bit set. */
unsigned fc_replicas(const struct fake_cluster *, const char *id, bool works);
/* Where it belongs by the members that node knows. */
int fc_owner(const struct fake_cluster *, unsigned node, const char *id);
/* The state text of the instance: "born n1", after moves "born n1 n3". */
const char *fc_state(const struct fake_cluster *, const char *id);
uint64_t fc_local(const struct fake_cluster *, unsigned node); /* children there */
uint64_t fc_starts(const struct fake_cluster *);               /* on all living nodes */
unsigned fc_heard(const struct fake_cluster *, const char *id, const char *text);
const struct ph_members *fc_members(const struct fake_cluster *, unsigned node);
/* Does every living node list every id at the node where it is, running? Fails the test if not. */
void fc_assert_listed_everywhere(const struct fake_cluster *, const char *ids);
/* No move is under way, and no message. */
void fc_assert_at_rest(struct fake_cluster *);

/* Queues an event for a hub; for the files of this library. */
void fc_post_event(struct ph_hub *, struct ph_event *);

#endif
