/*
 * The members of a hub as readers see them: a list that is immutable but for its memo (allowed.h).
 * The hub's actor publishes a new one on each change; any thread reads it inside a read section.
 *
 * A member has a *slot*, a small number that placements refer to. This node has slot 0. A slot
 * belongs to one node name until that node is gone and the list is full; the generation tells one
 * run of that node's hub from the next.
 *
 * state_of in membership.c lists the states of a member and their conditions.
 */
#ifndef PH_ENGINE_CLUSTER_MEMBERS_H
#define PH_ENGINE_CLUSTER_MEMBERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/cluster/directory.h"
#include "engine/prochub.h"
#include "engine/spec/hub_options.h"
#include "engine/spec/rules.h"
#include "engine/strategies.h"
#include "engine/strategy/rendezvous.h"

/* name, text shown to users */
#define PH_MEMBER_STATE_MAP(X)                                                          \
    X(PH_MEMBER_JOINING, "joining") /* linked, exchanging intents and placements */     \
    X(PH_MEMBER_UP, "up")                                                               \
    X(PH_MEMBER_SUSPECT, "suspect") /* silent, but not for long enough to be removed */ \
    X(PH_MEMBER_LEAVING, "leaving") /* in the view, and handing its children over */    \
    X(PH_MEMBER_DOWN, "down")       /* removed from the view, or not reachable */       \
    X(PH_MEMBER_LEFT, "left")       /* said goodbye; kept for its name only */

enum ph_member_state {
#define PH_MEMBER_STATE_ENUM(name, text) name,
    PH_MEMBER_STATE_MAP(PH_MEMBER_STATE_ENUM)
#undef PH_MEMBER_STATE_ENUM
        PH_MEMBER_STATES
};

/* The values of the setting `drain NODE`; fixed. */
enum { PH_DRAIN_OFF, PH_DRAIN_ON, PH_DRAIN_OVERDUE };
enum { PH_DRAIN_ID_BYTES = sizeof "drain " + PH_NAME_MAX };
/* Writes the id of that setting, and returns its length. */
size_t ph_drain_id(char id[PH_DRAIN_ID_BYTES], const char *node);
/* Is that node drained? It need not be a member any more. */
bool ph_drain_holds_rcu(const struct ph_directory *, const char *node);

enum { PH_LOAD_FULL = 1000 };

const char *ph_member_state_name(enum ph_member_state);

/* One member, as readers see it. */
struct ph_member_info {
    /* By roster.c, hello.c, session.c, member.c, leave.c: */
    char name[PH_NAME_MAX + 1];
    char endpoint[PH_ENDPOINT_MAX + 1]; /* "" for a node without links */
    uint64_t name_hash;
    uint64_t generation;
    uint64_t peer;       /* number of the session with it; 0: none, or this node */
    uint64_t started_ms; /* approximate start of its hub, on this node's clock */
    bool self;

    /* By membership.c: */
    bool in_view;           /* its placements count, and children may be placed there */
    bool draining, overdue; /* the deadline of that drain has passed */
    enum ph_member_state state;
    uint64_t since_ms;       /* begin of its state */
    struct ph_traits traits; /* of its generation in the view */

    /* By balancer.c: */
    uint16_t load; /* its last score, up to PH_LOAD_FULL */
    bool has_load; /* that is from a scoreboard, and no estimate of this node */

    /* By congestion.c: */
    bool congested; /* it has too many messages and events of this node to read */

    /* By members.c: */
    bool leaving; /* it hands its children over; `state` may not say so yet */
    bool old;     /* it speaks protocol 1, and takes no children of other nodes */
};

/* The published list. */
struct ph_members {
    uint16_t count; /* slots 0 to count - 1 are in use */
    uint16_t in_view;
    uint64_t view;    /* hash of the names and generations in the view */
    uint64_t version; /* number of this list, rising */
    bool partitioned;
    bool congested;  /* a member is */
    bool has_traits; /* all in the view have them, so weights and rules apply */
    enum ph_distribution distribution;
    /* A balancer, replicas or `table` have a say in who owns a child. */
    bool steered;
    uint16_t leader;         /* slot of the balancer's leader, or PH_NO_MEMBER */
    uint32_t replica_factor; /* 0: children have no replicas */
    enum ph_replica_model replica_model;
    bool streams;         /* replica.stream is set */
    bool ranks_replicas;  /* they follow the preference of distribution=guided */
    bool keeps_primaries; /* see ph_replica_keeps_primary_rcu */
    bool relieves;        /* an older child goes for one that its rules tie down; see spread.h */
    const struct ph_distributor *table; /* an embedder's, in the place of the hash; or NULL */
    struct ph_placer placer;            /* with both functions */
    const struct ph_balancer *balancer;
    const struct ph_redundancy *redundancy;
    /* Nodes in the view; votes needed, 0: no quorum strategy. */
    uint32_t quorum_seen, quorum_needed;
    uint32_t quorum_max;                 /* current quorum size */
    uint32_t quorum_needed_left;         /* votes needed after one node leaves in an orderly way */
    struct ph_owners owners;             /* nodes that may own children, for ph_owner_of */
    uint16_t owner_slot[PH_MEMBERS_MAX]; /* slot of owners.nodes[i] */
    struct ph_rule_memo *memo;           /* behind the list, or NULL; see allowed.h */
    struct ph_member_info list[];
};

/* In a read section: the current list, valid until the section ends. Any thread. NULL: the hub has
 * no cluster half, or has not finished making it (ph_hub_directory). */
const struct ph_members *ph_members_rcu(const struct ph_hub *);

/* In a read section: the slot of the node with that name, or PH_NO_MEMBER. */
uint16_t ph_members_find(const struct ph_members *, const char *name, size_t length);

/* In a read section: the name of a congested member that a dispatch would go to, or NULL. */
const char *ph_members_congested(const struct ph_members *, enum ph_audience, const char *nodes);

/* In a read section: has the node with that name hash announced that it cannot run the child? */
static inline bool ph_entry_is_unfit_on(const struct ph_entry *entry, uint64_t node)
{
    const struct ph_unfit *at = ph_entry_first_unfit_rcu(entry);
    while (at && at->node != node)
        at = ph_unfit_next_rcu(at);
    return at != NULL;
}

/* In a read section: may that member run the child by the rules of its spec, and by what it has
 * announced (fit.h)? `entry` may be NULL. */
static inline bool ph_member_may_run(const struct ph_member_info *info, const struct ph_spec *spec,
                                     const struct ph_entry *entry)
{
    return ph_rules_allow(spec, info->name, &info->traits) &&
           !(entry && ph_entry_is_unfit_on(entry, info->name_hash));
}

static inline uint64_t ph_entry_spread_to(const struct ph_entry *entry)
{
    return atomic_load_explicit(&ph_entry_rare(entry)->spread_to, memory_order_relaxed);
}

/* In a read section: the slot of the node that owns a child, which need not exist yet. It is the
 * pinned node if that one may own children, else the first node of the rendezvous order that has
 * not announced that it cannot run the child (fit.h). Rules of its spec and spread.h narrow the
 * choice, balancer.h and replicas.h change it. PH_NO_MEMBER: there is no owner, because all nodes
 * drain or none may run the child. `entry` may be NULL. */
uint16_t ph_members_owner(const struct ph_members *, uint64_t id_hash, const struct ph_entry *);
/* The same for an id that has no child, if one without rules were started now. */
uint16_t ph_members_new_owner(const struct ph_members *, const char *id, const struct ph_entry *);
/* The same for a child with rules, and the node that it was spread to (0: none). */
uint16_t ph_members_ruled_owner(const struct ph_members *, const char *id, uint64_t id_hash,
                                const struct ph_entry *, const struct ph_spec *,
                                uint64_t spread_to);
/* What the strategies make of `first`, the owner without them. Only if `steered`. */
uint16_t ph_members_steered_owner(const struct ph_members *, const struct ph_entry *,
                                  const struct ph_spec *, uint16_t first);
/* May the strategies give the child another owner on other members, for a moment? */
bool ph_members_may_differ(const struct ph_members *, const struct ph_entry *);
/* A copy with room for one more member, for the caller to change and free. */
struct ph_members *ph_members_copy(const struct ph_members *);
/* Fills `owners`, `owner_slot` and `has_traits` from the list. `may_own` is by slot. */
void ph_members_list_owners(struct ph_members *, const bool *may_own);

/* In a read section: the placement that represents a child: preferably one that runs in the view,
 * then any in the view, then one on a lost node. NULL: there is none. `*state` is the state to
 * show. */
const struct ph_placement *ph_entry_shown_rcu(const struct ph_members *, const struct ph_entry *,
                                              enum ph_state *state);

#endif
