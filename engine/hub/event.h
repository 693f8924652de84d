/*
 * Events: the input of a hub. They reach it through its queue, one at a time.
 *
 * The thread that creates an event owns it until it posts it, then the hub's actor, which frees it
 * with ph_event_destroy. An event owns what it points to, unless the field says otherwise.
 */
#ifndef PH_ENGINE_HUB_EVENT_H
#define PH_ENGINE_HUB_EVENT_H

#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/base/queue.h"
#include "engine/base/text.h"
#include "engine/child/report.h"
#include "engine/hub/event_types.h"
#include "engine/hub/peer.h"
#include "engine/hub/ports.h"
#include "engine/prochub.h"

struct ph_hub;

/* Writes information about the hub into `reply`, within a step. Must not keep pointers. */
typedef void (*ph_inspect_fn)(const struct ph_hub *, struct ph_text *reply);

struct ph_event {
    struct ph_queue_node link;
    struct ph_gated gated; /* priority and the gate's own fields */
    uint64_t now_ms;       /* time at which the hub handles it */
    enum ph_event_type type;
    struct ph_op *op; /* gets the result; may be NULL */
    union {
        struct {
            struct ph_ids ids;
            struct ph_spec *spec;
            struct ph_specs *specs;       /* one for each id, or NULL; see also ph_hub_bring_back */
            struct ph_id_set *may_return; /* without a spec, see there */
            const struct ph_kind *kind;
            struct ph_start_options options;
        } start;
        struct {
            bool losses, passes; /* only remove lost members; it passes every lock */
        } view;
        struct {
            struct ph_ids ids;
            struct ph_specs *recalled;    /* of a restart, see ph_hub_bring_back */
            struct ph_id_set *may_return; /* the same */
            struct ph_id_set *missing;    /* of a stop, see ph_hub_stop_selected */
            int signal, at_a_time;        /* the latter of a restart; 0: no limit */
        } target; /* stop, restart, signal; retry move: `signal` 1 aborts it instead */
        struct {
            char name[PH_NAME_MAX + 1]; /* "": lock: the gate chooses one; unlock: all locks */
            char reason[PH_NAME_MAX + 1];
            uint8_t level;
            bool discard;
            uint64_t for_ms;   /* 0: the hub's lock.timeout */
            uint64_t taken_ms; /* unlock: not a lock that was taken after that; 0: any */
        } lock;                /* and unlock */
        struct {
            char *payload, *nodes;
            struct ph_event *lock; /* lock to take in the same step, or NULL */
            enum ph_audience members;
            uint8_t name_length;
            char name[PH_NAME_MAX + 1];
        } dispatch;
        struct {
            char hook[PH_NAME_MAX + 1], id[PH_NAME_MAX + 1];
            int priority;
            uint64_t timeout_ms;
            char *exec;
            char *edits; /* id of the handler that gets these options; NULL: a new one does */
            ph_hook_fn function;
            void *arg;
        } hook; /* add, remove */
        struct {
            uint64_t handler, elapsed_ms; /* number of the handler that was called; its time */
            int code;
            char *text;           /* reason of a failure, or NULL */
            struct ph_spec *spec; /* altered spec of an alter call, or NULL */
            /* The three above are about the last call. So many before it have succeeded: */
            uint32_t earlier;
            struct ph_spec **earlier_specs; /* one like `spec` for each of them, or NULL */
        } hook_done;
        struct {
            struct ph_child *child; /* borrowed: it exists until its `down` was handled */
            uint32_t instance;
            union {
                uint32_t more_ms; /* of CHILD_ASKS_TIME */
                uint32_t bytes;   /* of CHILD_ENDING: the size of the state */
            };
            struct ph_exit *exit; /* end (NULL: exit code 0), or why a save or merge failed */
            /* Owned: the saved or copied state, or the one that a failed start did not load. */
            struct ph_text saved;
            struct ph_block_hashes hashes; /* hashes of the state's blocks, or none; owned */
        } child;
        struct ph_plain_reports reports;
        struct ph_cluster_setup *linked; /* owned; what it points to outlives the hub */
        struct {
            struct ph_peer peer; /* down: only the number is set */
            enum ph_peer_end why;
        } peer;
        struct {
            uint64_t peer;
            struct ph_text bytes, attachment; /* owned */
        } frame;
        struct {
            struct ph_ids ids;          /* pin */
            struct ph_id_set *missing;  /* unpin, see ph_hub_unpin_selected */
            char node[PH_NAME_MAX + 1]; /* "": unpin */
            enum ph_move_mode mode;     /* pin */
            bool on;                    /* drain; leave: join again */
            bool expects;               /* leave, with `on`: only wait for others, if alone */
            uint64_t deadline_ms;       /* drain: from now; 0: none */
            uint64_t size;              /* quorum */
            enum ph_moves_order order;  /* moves */
        } place;
        struct {
            char *id;
            struct ph_message_box *box; /* owned; a call has its op in it */
            uint32_t route;             /* key from ph_route_enter; 0: the message is not counted */
        } send;
        struct {
            uint64_t peer, generation, token; /* whose call is answered, and which one */
            int code;
            char *text;
            struct ph_text reply; /* owned */
        } answer;
        struct {
            char *id, *type, *text; /* looked: why this node cannot run it; NULL: it can */
            uint64_t number;        /* number of the check */
        } note;
        struct {
            char *said;      /* lines of struct ph_hub_options; owned */
            bool configured; /* the lines are this node's complete configuration */
            bool adds;       /* … or a further part of it, which is only noted */
            bool same;       /* they change nothing on this node */
        } options;
        struct {
            uint64_t number; /* 0: all */
            bool drop;       /* false: the op's reply is the stored state */
        } conflict;
        struct {
            struct ph_text record;     /* record that was read, or empty: the answer of a call */
            enum ph_journal_flaw flaw; /* what is wrong with it; LOST: `record` has the bytes */
            bool last;                 /* all records have been read */
            int code;                  /* 0, or the error of a call or of the journal … */
            char *text;   /* … as a text, or a description of the flaw; NULL; owned */
            bool renewed; /* the calls that are done include a REPLACE */
            enum ph_copy_news of_copy;   /* `text` says more */
            struct ph_journal_mark done; /* the newest call that is done */
            uint64_t bytes;              /* present size of the journal */
        } journal;
        struct ph_machine_load load;
        ph_inspect_fn inspect;
        uint64_t first_arrival; /* list_held */
    };
};

/* Creates a zeroed event with the priority of its type. */
struct ph_event *ph_event_create(enum ph_event_type type);
/* The same for a custom event. A name that is too long is cut. */
struct ph_event *ph_event_create_dispatch(const char *name);

static inline bool ph_event_only_reads(const struct ph_event *event)
{
    return event->type == PH_EVENT_INSPECT || event->type == PH_EVENT_JUDGE ||
           event->type == PH_EVENT_LIST_HELD;
}

/* Frees an event and what it owns. An op that is still in it fails with PH_ESTOPPING. */
void ph_event_destroy(struct ph_event *);

#endif
