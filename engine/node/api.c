/*
 * The requests of prochub.h: each checks its parameters, makes an event of them and posts it to the
 * hub. Any thread.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/cluster.h"
#include "engine/node/host.h"
#include "engine/node/job_yield.h"
#include "engine/node/node.h"
#include "engine/spec/id_set.h"
#include "engine/spec/specs.h"

const char *ph_state_name(enum ph_state state)
{
    static const char *const names[] = {
#define PH_STATE_ROW(name, text) [name] = text,
        PH_STATE_MAP(PH_STATE_ROW)
#undef PH_STATE_ROW
            [PH_CHILD_STOPPED] = "stopped",
        [PH_CHILD_DONE] = "done",
    };
    return names[(unsigned)state < PH_COUNT_OF(names) ? state : PH_STATE_UNKNOWN];
}

/* Posts an event, with an op if the caller wants one. `ids`: the children that it is for. */
static int post_for(struct ph_hub *hub, struct ph_event *event, const char *verb,
                    const struct ph_ids *ids, struct ph_op **op)
{
    if (op) {
        event->op = ph_op_create();
        *op = event->op;
    }
    if (op && ids)
        ph_op_describe(*op, verb, ids, ph_host_of(hub)->node->name);
    int rc = ph_host_post(ph_host_of(hub), event);
    if (rc && op) {
        ph_op_put(*op);
        *op = NULL;
    }
    return rc;
}

static int post(struct ph_hub *hub, struct ph_event *event, struct ph_op **op)
{
    return post_for(hub, event, NULL, NULL, op);
}

static const struct ph_kind *kind_of(const struct ph_spec *spec)
{
    return spec->module ? &ph_kind_module : &ph_kind_process;
}

int ph_hub_check_kind(struct ph_hub *hub, const struct ph_spec *spec, struct ph_error *error)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    bool alone = !members || members->in_view < 2;
    ph_rcu_exit();
    return alone ? kind_of(spec)->check(&hub->child_host, spec, error) : 0;
}

static int check_spec(struct ph_hub *hub, const struct ph_spec *spec, struct ph_error *error)
{
    int rc = ph_spec_check(spec, error);
    return rc || spec->configured ? rc : ph_hub_check_kind(hub, spec, error);
}

static struct ph_event *start_event(struct ph_ids *ids, struct ph_spec *spec,
                                    const struct ph_start_options *options)
{
    struct ph_event *event = ph_event_create(PH_EVENT_START);
    event->start.ids = *ids;
    *ids = (struct ph_ids){0};
    event->start.spec = ph_spec_get(spec);
    event->start.kind = kind_of(spec);
    if (options)
        event->start.options = *options;
    return event;
}

static int post_start(struct ph_hub *hub, struct ph_event *event, struct ph_op **op,
                      struct ph_error *error)
{
    int rc = post_for(hub, event, "start", &event->start.ids, op);
    return rc ? ph_error_set(error, rc, "too many requests wait in the hub's queue") : 0;
}

static int check_start(const struct ph_ids *ids, const struct ph_start_options *options,
                       struct ph_error *error)
{
    if (!ids->count)
        return ph_error_set(error, PH_EUSAGE, "no ids: say what the children are called");
    if (options && (unsigned)options->if_exists > PH_IF_EXISTS_KEEP)
        return ph_error_set(error, PH_EUSAGE, "if_exists %d: use a value of enum ph_if_exists",
                            (int)options->if_exists);
    return 0;
}

int ph_start(struct ph_hub *hub, struct ph_ids *ids, struct ph_spec *spec,
             const struct ph_start_options *options, struct ph_op **op, struct ph_error *error)
{
    int rc = check_start(ids, options, error);
    if (rc == 0)
        rc = check_spec(hub, spec, error);
    return rc ? rc : post_start(hub, start_event(ids, spec, options), op, error);
}

int ph_start_each(struct ph_hub *hub, struct ph_ids *ids, struct ph_spec *const *specs,
                  const struct ph_start_options *options, struct ph_op **op, struct ph_error *error)
{
    int rc = check_start(ids, options, error);
    for (size_t i = 0; i < ids->count && rc == 0; i++)
        rc = check_spec(hub, specs[i], error);
    if (rc)
        return rc;
    struct ph_specs *copy = ph_specs_create(specs, ids->count);
    struct ph_event *event = start_event(ids, specs[0], options);
    event->start.specs = copy;
    return post_start(hub, event, op, error);
}

static int target(struct ph_hub *hub, enum ph_event_type type, struct ph_ids *ids, int number,
                  struct ph_op **op)
{
    struct ph_event *event = ph_event_create(type);
    event->target.ids = *ids;
    *ids = (struct ph_ids){0};
    event->target.signal = number;
    return post_for(hub, event, ph_event_name(type), &event->target.ids, op);
}

int ph_stop(struct ph_hub *hub, struct ph_ids *ids, struct ph_op **op)
{
    return ph_hub_stop_selected(hub, ids, NULL, op);
}

int ph_hub_stop_selected(struct ph_hub *hub, struct ph_ids *ids, struct ph_id_set *missing,
                         struct ph_op **op)
{
    struct ph_event *event = ph_event_create(PH_EVENT_STOP);
    event->target.ids = *ids;
    *ids = (struct ph_ids){0};
    event->target.missing = missing;
    return post_for(hub, event, ph_event_name(PH_EVENT_STOP), &event->target.ids, op);
}

int ph_restart(struct ph_hub *hub, struct ph_ids *ids, struct ph_op **op)
{
    return target(hub, PH_EVENT_RESTART, ids, 0, op);
}

int ph_hub_bring_back(struct ph_hub *hub, struct ph_ids *ids, const struct ph_return *how,
                      struct ph_op **op)
{
    enum ph_event_type verb = how->verb;
    struct ph_event *event = ph_event_create(verb);
    struct ph_ids *named = verb == PH_EVENT_START ? &event->start.ids : &event->target.ids;
    *named = *ids;
    *ids = (struct ph_ids){0};
    if (verb == PH_EVENT_START) {
        event->start.specs = how->recalled;
        event->start.may_return = how->may_return;
        event->start.options = how->options;
    } else {
        event->target.recalled = how->recalled;
        event->target.may_return = how->may_return;
        event->target.at_a_time =
            (int)(how->at_a_time < PH_JOB_WINDOW ? how->at_a_time : PH_JOB_WINDOW);
    }
    return post_for(hub, event, ph_event_name(verb), named, op);
}

int ph_start_again(struct ph_hub *hub, struct ph_ids *ids, struct ph_op **op)
{
    return ph_hub_bring_back(hub, ids, &(struct ph_return){.verb = PH_EVENT_START}, op);
}

int ph_forget(struct ph_hub *hub, struct ph_ids *ids, struct ph_op **op)
{
    return target(hub, PH_EVENT_FORGET, ids, 0, op);
}

static int find_absent(struct ph_hub *hub, const struct ph_ids *ids, struct ph_id_set **set)
{
    struct ph_ids absent = {0};
    size_t cursor = 0, length;
    int rc = 0;
    for (const char *id; rc == 0 && (id = ph_ids_next(ids, &cursor, &length));) {
        ph_rcu_enter();
        bool wanted = ph_job_is_wanted_rcu(hub, id, length);
        ph_rcu_exit();
        rc = wanted ? 0 : ph_ids_add(&absent, id, length);
    }
    if (rc == 0)
        *set = ph_id_set_create(&absent);
    ph_ids_fini(&absent);
    return rc;
}

int ph_restart_in_turn(struct ph_hub *hub, struct ph_ids *ids, uint32_t at_a_time,
                       struct ph_op **op)
{
    struct ph_return how = {.verb = PH_EVENT_RESTART, .at_a_time = at_a_time};
    int rc = ids->count > 1 ? find_absent(hub, ids, &how.may_return) : 0;
    return rc ? rc : ph_hub_bring_back(hub, ids, &how, op);
}

int ph_signal(struct ph_hub *hub, struct ph_ids *ids, int signal_number, struct ph_op **op)
{
    if (signal_number < 0 || signal_number >= NSIG)
        return PH_EUSAGE;
    return target(hub, PH_EVENT_SIGNAL, ids, signal_number, op);
}

int ph_moves_retry(struct ph_hub *hub, struct ph_ids *ids, struct ph_op **op)
{
    return target(hub, PH_EVENT_RETRY_MOVE, ids, 0, op);
}

int ph_moves_abort(struct ph_hub *hub, struct ph_ids *ids, struct ph_op **op)
{
    return target(hub, PH_EVENT_RETRY_MOVE, ids, 1, op);
}

/* ---- Messages ------------------------------------------------------------------------------ */

/* The reason why a child in this state takes no messages, or 0. */
static int refusal(struct ph_child *child)
{
    switch (ph_child_state(child)) {
    case PH_STATE_FAILED:
        return PH_EGAVEUP;
    case PH_STATE_STOPPING:
        return ph_route_refuses(&child->route) ? PH_ESTOPPING : 0;
    case PH_STATE_STARTING:
    case PH_STATE_RUNNING:
    case PH_STATE_BACKOFF:
    case PH_STATE_MOVING:
    case PH_STATE_UNKNOWN:
    case PH_STATES:
        break;
    }
    return 0;
}

/* Puts a message into the mailbox of a child on this node. PH_ENOTFOUND if the child is not here,
 * or if the message must go through the hub to keep the order. In the second case `*route` is
 * set. */
static int deliver(struct ph_hub *hub, const char *id, struct ph_message_box *box, uint32_t *route)
{
    int rc = PH_ENOTFOUND;
    ph_rcu_enter();
    struct ph_child *child = ph_registry_find_rcu(hub->registry, id, strlen(id));
    if (child && ph_child_is_replica(child))
        child = NULL;
    if (child)
        rc = refusal(child);
    if (child && rc == 0 && (*route = ph_route_enter(&child->route)))
        rc = PH_ENOTFOUND;
    else if (child && rc == 0)
        rc = ph_child_kind(child)->deliver(child, box);
    ph_rcu_exit();
    return rc;
}

static int make_box(enum ph_message_type type, const void *data, size_t length,
                    struct ph_message_box **box)
{
    if (length > PH_MESSAGE_BYTES_MAX)
        return PH_ELIMIT;
    *box = ph_message_box_create(type, data, length);
    return *box ? 0 : -ENOMEM;
}

/* The reason why a child takes no messages, as far as the directory knows: for a child on another
 * node, or one whose messages must go through the hub. 0: there is none. */
static int refusal_rcu(struct ph_hub *hub, const char *id)
{
    const struct ph_directory *directory = ph_hub_directory(hub);
    const struct ph_entry *entry =
        directory ? ph_directory_find_rcu(directory, id, strlen(id)) : NULL;
    const struct ph_spec *spec = entry ? ph_entry_spec_rcu(entry) : NULL;
    enum ph_state state = PH_STATE_UNKNOWN;
    if (!spec)
        return PH_ENOTFOUND;
    const struct ph_kind *kind = hub->kind_of(spec);
    if (kind->takes_messages && !kind->takes_messages(spec))
        return PH_EUNSUPPORTED;
    const struct ph_members *members = ph_members_rcu(hub);
    const struct ph_placement *at = ph_entry_shown_rcu(members, entry, &state);
    if (at && state == PH_STATE_FAILED)
        return PH_EGAVEUP;
    return at && at->member < members->count && members->list[at->member].congested ? PH_ELIMIT : 0;
}

/* Passes a message to the hub, which knows where the child is. Takes the box on success only. */
static int send_on(struct ph_hub *hub, const char *id, struct ph_message_box *box, uint32_t route)
{
    ph_rcu_enter();
    int rc = refusal_rcu(hub, id);
    ph_rcu_exit();
    if (rc)
        return rc;
    if (atomic_load_explicit(&ph_host_of(hub)->gone, memory_order_relaxed))
        return PH_ESTOPPING;
    struct ph_event *event = ph_event_create(PH_EVENT_SEND);
    event->send.id = ph_copy_text(id, strlen(id));
    event->send.box = box;
    event->send.route = route;
    return ph_host_post_sparing(ph_host_of(hub), event);
}

/* Takes back the count of a message that was to go through the hub, but was refused. */
static void leave_route(struct ph_hub *hub, const char *id, uint32_t route)
{
    ph_rcu_enter();
    struct ph_child *child = ph_registry_find_rcu(hub->registry, id, strlen(id));
    if (child && route)
        ph_route_leave(&child->route, route);
    ph_rcu_exit();
}

/* Sends a message that is ready. One that cannot be sent is destroyed, and a call is answered. */
static int send_box(struct ph_hub *hub, const char *id, struct ph_message_box *box)
{
    uint32_t route = 0;
    int rc = deliver(hub, id, box, &route);
    if (rc == PH_ENOTFOUND)
        rc = send_on(hub, id, box, route);
    if (rc) {
        leave_route(hub, id, route);
        ph_message_box_destroy(box, rc, "");
    }
    return rc;
}

int ph_send(struct ph_hub *hub, const char *id, const void *data, size_t length)
{
    struct ph_message_box *box;
    int rc = make_box(PH_MESSAGE_CAST, data, length, &box);
    return rc ? rc : send_box(hub, id, box);
}

int ph_call(struct ph_hub *hub, const char *id, const void *data, size_t length, struct ph_op **op)
{
    struct ph_message_box *box;
    int rc = make_box(PH_MESSAGE_CALL, data, length, &box);
    if (rc)
        return rc;
    struct ph_op *made = ph_op_create();
    box->op = made;
    rc = send_box(hub, id, box);
    if (rc || !op)
        ph_op_put(made);
    else
        *op = made;
    return rc;
}

static void copy_name(char *to, const char *from)
{
    size_t length = from ? strnlen(from, PH_NAME_MAX) : 0;
    if (length == PH_NAME_MAX)
        length = ph_utf8_cut(from, length);
    if (length)
        memcpy(to, from, length);
    to[length] = 0;
}

/* ---- Nodes ---------------------------------------------------------------------------------- */

static bool is_member(struct ph_hub *hub, const char *node)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    bool known = members ? ph_members_find(members, node, strlen(node)) != PH_NO_MEMBER
                         : strcmp(node, ph_host_of(hub)->node->name) == 0;
    ph_rcu_exit();
    return known;
}

static int refuse_node(const char *node, struct ph_error *error)
{
    return ph_error_set(error, PH_ENOTFOUND, "no node named '%.64s' is known; `nodes` lists them",
                        node);
}

static struct ph_event *pin_event(struct ph_ids *ids)
{
    struct ph_event *event = ph_event_create(PH_EVENT_PIN);
    event->place.ids = *ids;
    *ids = (struct ph_ids){0};
    return event;
}

int ph_migrate(struct ph_hub *hub, struct ph_ids *ids, const char *node, enum ph_move_mode mode,
               struct ph_op **op, struct ph_error *error)
{
    if ((unsigned)mode >= PH_MOVE_MODES)
        return ph_error_set(error, PH_EUSAGE,
                            "mode %d: use PH_MOVE_ANY, PH_MOVE_HOT or PH_MOVE_COLD", (int)mode);
    if (!ph_name_is_valid(node) || !is_member(hub, node))
        return refuse_node(node, error);
    struct ph_event *event = pin_event(ids);
    copy_name(event->place.node, node);
    event->place.mode = mode;
    int rc = post_for(hub, event, "migrate", &event->place.ids, op);
    return rc ? ph_error_set(error, rc, "too many requests wait in the hub's queue") : 0;
}

int ph_unpin(struct ph_hub *hub, struct ph_ids *ids, struct ph_op **op)
{
    return ph_hub_unpin_selected(hub, ids, NULL, op);
}

int ph_hub_unpin_selected(struct ph_hub *hub, struct ph_ids *ids, struct ph_id_set *missing,
                          struct ph_op **op)
{
    struct ph_event *event = pin_event(ids);
    event->place.missing = missing;
    return post_for(hub, event, "unpin", &event->place.ids, op);
}

static bool is_drained(struct ph_hub *hub, const char *node)
{
    ph_rcu_enter();
    bool drained = ph_hub_directory(hub) && ph_drain_holds_rcu(ph_hub_directory(hub), node);
    ph_rcu_exit();
    return drained;
}

static int drain(struct ph_hub *hub, const char *node, bool on, uint64_t deadline_ms,
                 struct ph_op **op, struct ph_error *error)
{
    if (!ph_name_is_valid(node) || !(is_member(hub, node) || (!on && is_drained(hub, node))))
        return refuse_node(node, error);
    struct ph_event *event = ph_event_create(PH_EVENT_DRAIN);
    copy_name(event->place.node, node);
    event->place.on = on;
    event->place.deadline_ms = deadline_ms;
    struct ph_op *own = NULL; /* only a drain with an op is followed to its end, and its hook */
    int rc = post(hub, event, op ? op : &own);
    ph_op_put(own);
    return rc ? ph_error_set(error, rc, "too many requests wait in the hub's queue") : 0;
}

int ph_drain(struct ph_hub *hub, const char *node, bool on, struct ph_op **op,
             struct ph_error *error)
{
    return drain(hub, node, on, 0, op, error);
}

int ph_drain_within(struct ph_hub *hub, const char *node, uint64_t deadline_ms, struct ph_op **op,
                    struct ph_error *error)
{
    return drain(hub, node, true, deadline_ms ? deadline_ms : 1, op, error);
}

int ph_leave(struct ph_hub *hub, struct ph_op **op)
{
    return post(hub, ph_event_create(PH_EVENT_LEAVE), op);
}

int ph_join(struct ph_hub *hub, struct ph_op **op)
{
    struct ph_event *event = ph_event_create(PH_EVENT_LEAVE);
    event->place.on = true;
    return post(hub, event, op);
}

int ph_moves(struct ph_hub *hub, enum ph_moves_order order, struct ph_op **op)
{
    if ((unsigned)order > PH_MOVES_CANCEL)
        return PH_EUSAGE;
    struct ph_event *event = ph_event_create(PH_EVENT_MOVES);
    event->place.order = order;
    return post(hub, event, op);
}

int ph_quorum_reset(struct ph_hub *hub, uint64_t size, struct ph_op **op)
{
    struct ph_event *event = ph_event_create(PH_EVENT_QUORUM);
    event->place.size = size;
    return post(hub, event, op);
}

static int post_conflict(struct ph_hub *hub, uint64_t number, bool drop, struct ph_op **op)
{
    struct ph_event *event = ph_event_create(PH_EVENT_CONFLICT);
    event->conflict.number = number;
    event->conflict.drop = drop;
    return post(hub, event, op);
}

int ph_conflict_read(struct ph_hub *hub, uint64_t number, struct ph_op **op)
{
    return post_conflict(hub, number, false, op);
}

int ph_conflict_drop(struct ph_hub *hub, uint64_t number, struct ph_op **op)
{
    return post_conflict(hub, number, true, op);
}

/* ---- Lookup ---------------------------------------------------------------------------------- */

int ph_lookup(const struct ph_hub *hub, const char *id, struct ph_child_info *info)
{
    size_t length = strlen(id);
    ph_rcu_enter();
    const struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
    if (child) {
        /* The caller's id is in the cache, unlike the child's. It may be the one in `info`. */
        memmove(info->id, id, length + 1);
        ph_child_figures_rcu(child, info);
    }
    ph_rcu_exit();
    return child ? 0 : PH_ENOTFOUND;
}

/* ---- The gate ------------------------------------------------------------------------------ */

static int lock_event(const struct ph_lock_options *options, struct ph_event **result)
{
    if (options->level > PH_PRIORITY_USER_MAX ||
        (options->name && !ph_name_is_valid(options->name)))
        return PH_EUSAGE;
    struct ph_event *event = ph_event_create(PH_EVENT_LOCK);
    copy_name(event->lock.name, options->name);
    copy_name(event->lock.reason, options->reason);
    event->lock.level = options->level;
    event->lock.for_ms = options->for_ms;
    event->lock.discard = options->discard;
    *result = event;
    return 0;
}

int ph_lock(struct ph_hub *hub, const struct ph_lock_options *options, struct ph_op **op)
{
    static const struct ph_lock_options defaults = {0};
    struct ph_event *event;
    int rc = lock_event(options ? options : &defaults, &event);
    return rc ? rc : post(hub, event, op);
}

int ph_hub_unlock_own(struct ph_hub *hub, const char *name, uint64_t taken_ms, struct ph_op **op)
{
    if (name && !ph_name_is_valid(name))
        return PH_EUSAGE; /* an empty name would mean all locks */
    struct ph_event *event = ph_event_create(PH_EVENT_UNLOCK);
    copy_name(event->lock.name, name);
    event->lock.taken_ms = taken_ms;
    return post(hub, event, op);
}

int ph_hub_list_held(struct ph_hub *hub, uint64_t arrival, struct ph_op **op)
{
    struct ph_event *event = ph_event_create(PH_EVENT_LIST_HELD);
    event->first_arrival = arrival;
    return post(hub, event, op);
}

int ph_unlock(struct ph_hub *hub, const char *name, struct ph_op **op)
{
    return ph_hub_unlock_own(hub, name, 0, op);
}

static int check_nodes(struct ph_hub *hub, const struct ph_dispatch_options *options,
                       struct ph_error *error)
{
    if (options->members != PH_MEMBERS_NODES)
        return 0;
    if (options->nodes && !*options->nodes)
        return ph_error_set(error, PH_EUSAGE, "the list of nodes is empty: name at least one");
    for (const char *at = options->nodes; at && *at;) {
        char name[PH_NAME_MAX + 1] = "";
        size_t length = strcspn(at, ",");
        memcpy(name, at, length < PH_NAME_MAX ? length : PH_NAME_MAX);
        if (length > PH_NAME_MAX || !is_member(hub, name))
            return ph_error_set(error, PH_ENOTFOUND, "no node named '%.*s' in this hub",
                                (int)length, at);
        at += length + (at[length] == ',');
    }
    return 0;
}

static int check_congestion(struct ph_hub *hub, const struct ph_dispatch_options *options,
                            struct ph_error *error)
{
    int rc = 0;
    if (!ph_hub_directory(hub))
        return 0;
    ph_rcu_enter();
    const char *node = ph_members_congested(ph_members_rcu(hub), options->members,
                                            options->nodes ? options->nodes : "");
    if (node)
        rc = ph_error_set(error, PH_ELIMIT,
                          "node '%s' has %d MiB of events and messages to read: try again later",
                          node, PH_UNREAD_BYTES_MAX >> 20);
    ph_rcu_exit();
    return rc;
}

int ph_dispatch(struct ph_hub *hub, const char *name, const char *payload,
                const struct ph_dispatch_options *options, struct ph_op **op,
                struct ph_error *error)
{
    static const struct ph_dispatch_options defaults = {0};
    options = options ? options : &defaults;
    if (!ph_name_is_valid(name))
        return ph_error_set(error, PH_EUSAGE, "event '%s': use " PH_NAME_RULE, name);
    if (options->priority > PH_PRIORITY_USER_MAX)
        return ph_error_set(error, PH_EUSAGE, "priority %u: use 0 to %d", options->priority,
                            PH_PRIORITY_USER_MAX);
    if ((unsigned)options->members > PH_MEMBERS_NODES)
        return ph_error_set(error, PH_EUSAGE, "members %d: use a value of enum ph_audience",
                            (int)options->members);
    if (payload && strlen(payload) > PH_MESSAGE_BYTES_MAX)
        return ph_error_set(error, PH_ELIMIT, "the payload is larger than %d bytes",
                            PH_MESSAGE_BYTES_MAX);
    int rc = check_nodes(hub, options, error);
    struct ph_event *lock = NULL;
    if (rc == 0)
        rc = check_congestion(hub, options, error);
    if (rc == 0 && options->lock && (rc = lock_event(options->lock, &lock)))
        return ph_error_set(error, rc, "bad lock of a dispatch");
    if (rc)
        return rc;
    struct ph_event *event = ph_event_create_dispatch(name);
    event->dispatch.payload = payload ? ph_copy_text(payload, strlen(payload)) : NULL;
    event->dispatch.members = options->members;
    const char *nodes = options->nodes ? options->nodes : "";
    if (options->members == PH_MEMBERS_NODES)
        event->dispatch.nodes = ph_copy_text(nodes, strlen(nodes));
    event->dispatch.lock = lock;
    event->gated.priority = options->priority;
    event->gated.discard = options->discard;
    rc = post(hub, event, op);
    return rc ? ph_error_set(error, rc, "too many requests wait in the hub's queue") : 0;
}

/* ---- Hooks --------------------------------------------------------------------------------- */

int ph_hook_check(const struct ph_hook_options *options, struct ph_error *error)
{
    if (!options || !options->hook || !ph_name_is_valid(options->hook))
        return ph_error_set(error, PH_EUSAGE, "hook '%s': use the name of a hook or of an event",
                            options && options->hook ? options->hook : "");
    if (options->id && !ph_name_is_valid(options->id))
        return ph_error_set(error, PH_EUSAGE, "handler name '%s': use " PH_NAME_RULE, options->id);
    if (!options->exec == !options->function)
        return ph_error_set(error, PH_EUSAGE, "a hook needs an executable or a function");
    if (options->exec && options->exec[0] != '/')
        return ph_error_set(error, PH_EUSAGE, "exec=%s: use an absolute path", options->exec);
    return 0;
}

static struct ph_event *hook_event(const struct ph_hook_options *options)
{
    struct ph_event *event = ph_event_create(PH_EVENT_HOOK_ADD);
    copy_name(event->hook.hook, options->hook);
    copy_name(event->hook.id, options->id);
    event->hook.priority = options->priority;
    event->hook.timeout_ms = options->timeout_ms;
    event->hook.exec = options->exec ? ph_copy_text(options->exec, strlen(options->exec)) : NULL;
    event->hook.function = options->function;
    event->hook.arg = options->arg;
    return event;
}

int ph_hook_add(struct ph_hub *hub, const struct ph_hook_options *options, struct ph_op **op,
                struct ph_error *error)
{
    int rc = ph_hook_check(options, error);
    if (rc)
        return rc;
    rc = post(hub, hook_event(options), op);
    return rc ? ph_error_set(error, rc, "the hub does not take the request") : 0;
}

int ph_hook_edit(struct ph_hub *hub, const char *id, const struct ph_hook_options *options)
{
    struct ph_event *event = hook_event(options);
    event->hook.edits = ph_copy_text(id, strlen(id));
    return post(hub, event, NULL);
}

int ph_hook_remove(struct ph_hub *hub, const char *id, struct ph_op **op)
{
    if (!id || !ph_name_is_valid(id))
        return PH_EUSAGE;
    struct ph_event *event = ph_event_create(PH_EVENT_HOOK_REMOVE);
    copy_name(event->hook.id, id);
    return post(hub, event, op);
}
