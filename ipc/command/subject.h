/*
 * A subject is one child as commands see it, on whichever node it runs.
 *
 * On a node without links it is a child of the registry. On a node with links it is an entry of the
 * directory, which all nodes of the hub share: the spec, and the placements with the state that
 * their nodes report. Some data, such as the queue or the last exit, is known only on the node
 * where the child runs. It comes from the registry, if that is this node.
 *
 * A child can have several placements. A subject shows one at a time, the *current* one. The first
 * is a placement in the view. If there is none, it is one on a lost node, in the state `unknown`.
 * If there is none at all, the child is `starting`. An expression is true for a child if it is true
 * for one of the placements or replicas, so ph_subject_holds_rcu makes each the current one in
 * turn.
 *
 * A subject is for one thread, and valid in the read section in which it was opened. It allocates
 * nothing for each child, except one text that is reused.
 */
#ifndef PH_IPC_COMMAND_SUBJECT_H
#define PH_IPC_COMMAND_SUBJECT_H

#include "engine/base/text.h"
#include "engine/cluster/directory.h"
#include "engine/cluster/members.h"
#include "engine/hub/registry.h"
#include "ipc/language/expr.h"
#include "ipc/prochub.h"

struct ph_subject {
    const struct ph_hub *hub;
    const struct ph_members *members; /* NULL: the node has no links */
    const struct ph_entry *entry;     /* NULL: use only `child` */
    const struct ph_placement *placement;
    const struct ph_replica *replica; /* current instead of a placement, or NULL */
    enum ph_state state;              /* of the current one */
    /* Read once, when the child is selected: another thread may stop the child meanwhile. */
    const struct ph_spec *spec;
    /* The child on this node. For an entry it is searched when it is first needed. */
    const struct ph_child *child;
    bool looked;

    struct ph_text scratch; /* text of the last value */
    uint64_t now_ms;        /* for `uptime`; 0: the current time */
};

/* Has the hub redundancy=replica, on a node with links? */
bool ph_subjects_have_replicas(const struct ph_hub *);

/* Prepares the subject for children of the hub. In a read section. Keeps `scratch` and `now_ms`. */
void ph_subject_open_rcu(struct ph_subject *, const struct ph_hub *);
void ph_subject_fini(struct ph_subject *);

/* Selects the child with that id. False: no such child is wanted. */
bool ph_subject_find_rcu(struct ph_subject *, const char *id, size_t length);
/* The same for a child that has ended here and is remembered (engine/hub/past.h). */
bool ph_subject_find_past_rcu(struct ph_subject *, const char *id, size_t length);
/* Is that child not wanted any more, but still on a node in the view? Selects nothing. Without a
 * directory it is false, since such a child is found like any other. */
bool ph_subject_lingers_rcu(const struct ph_subject *, const char *id, size_t length);
/* Back from another placement to the one that is shown for the child. */
void ph_subject_reset_rcu(struct ph_subject *);
/* Selects a child of this node's registry. */
void ph_subject_set_child_rcu(struct ph_subject *, const struct ph_child *);

/* A walk over a list of ids that are looked up. All but `ids` begins as 0. */
struct ph_id_walk {
    const struct ph_ids *ids;
    size_t cursor, next;
    struct ph_ahead ahead;
};
/* Returns the next id, whose child is in the cache by now, or NULL. Before each PH_AHEAD_MAX of
 * them it ends the read section, begins another one, and opens the subject again. */
const char *ph_subject_next_id_rcu(struct ph_subject *, struct ph_id_walk *, size_t *length);

/* Selects each child of the hub in turn, or each on this node (`local`), and calls `fn` until it
 * returns false. The order is undefined. */
typedef bool (*ph_subject_fn)(void *arg, struct ph_subject *);
void ph_subject_each_rcu(struct ph_subject *, bool local, ph_subject_fn fn, void *arg);
/* The same for each child that is remembered here and not wanted any more. */
void ph_subject_each_past_rcu(struct ph_subject *, ph_subject_fn fn, void *arg);

const char *ph_subject_id(const struct ph_subject *, size_t *length);
const struct ph_spec *ph_subject_spec_rcu(const struct ph_subject *); /* never NULL */
const char *ph_subject_kind(const struct ph_subject *);

/* The child on this node if the current placement is here, else NULL. */
const struct ph_child *ph_subject_local_rcu(struct ph_subject *);

/* The name of the node of the current placement, or NULL. */
const char *ph_subject_node_rcu(const struct ph_subject *);
/* Has the child a placement on that node? */
bool ph_subject_is_on_rcu(const struct ph_subject *, const char *node);

/* The fields of a child in EXPR. The argument is a struct ph_subject, in a read section. */
extern const struct ph_resolver ph_child_resolver;

/* Is the expression true for one of the child's placements, or for a replica in the view? The
 * subject is as it was selected afterwards. */
bool ph_subject_holds_rcu(struct ph_subject *, const struct ph_expr *);
/* The same with the fields of another resolver, which reads the subject through `arg`. */
bool ph_subject_holds_by_rcu(struct ph_subject *, const struct ph_expr *,
                             const struct ph_resolver *, void *arg);

/* Makes the first or next placement the current one. Those on lost nodes count only if there are no
 * others. False: there is none (left), and the subject is as it was selected. */
bool ph_subject_first_rcu(struct ph_subject *);
bool ph_subject_next_rcu(struct ph_subject *);

/* The child's replica in the view that follows `after`; NULL for the first. NULL: there is none. */
const struct ph_replica *ph_subject_replica_rcu(const struct ph_subject *,
                                                const struct ph_replica *after);
/* Makes it the current one, until ph_subject_reset_rcu. */
void ph_subject_set_replica_rcu(struct ph_subject *, const struct ph_replica *);
bool ph_subject_is_replica(const struct ph_subject *);

/* The state of the current placement. `pid` and `since_ms` are 0 if they are not known on this
 * node. */
void ph_subject_info_rcu(struct ph_subject *, struct ph_child_info *info);

/* "active", or "passive" for such a replica. */
const char *ph_subject_mode(const struct ph_subject *);

/* Calls `fn` for each placement, and then for each replica in the view. */
void ph_subject_instances_rcu(const struct ph_subject *,
                              void (*fn)(void *arg, const struct ph_instance_item *), void *arg);

/* Prints an epoch as operators see it: "17.n1". */
void ph_subject_put_epoch(const struct ph_subject *, uint64_t epoch, struct ph_text *out);

#endif
