/*
 * Jobs: requests for many children, and their results so far. Part of the hub: only for its actor.
 *
 * A job is done in slices (engine/node/jobs.c). Each of its children reports one outcome with
 * ph_job_settle, in the same step or much later. A job is always in one of these lists:
 *
 *   runnable   it has more ids to look at; jobs take turns with their slices
 *   parked     it waits for outcomes: of PH_JOB_WINDOW children in progress (PH_JOB_MOVES if they
 *              move), or of the last ones; a start also waits for the hub's first quorum
 *   settled    all children have reported: the job ends with the present step
 *   undurable  it has ended, but is answered only when its changes are durable
 *
 * A job without ids only delays the answer to a request, such as `undrain`, in that way.
 *
 * A step may read all ids of a job in a row, but looks at the children of only a few. Listing or
 * sorting them all, and the end of a rollback, are a job's *chores*: they are done in parts, in
 * place of its slices.
 *
 * A start with `rollback` that fails for one child becomes runnable again, to take back what it has
 * done (job_rollback.c). job_order.h says what holds if two jobs name the same child.
 */
#ifndef PH_ENGINE_HUB_JOB_H
#define PH_ENGINE_HUB_JOB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <urcu/list.h>

#include "engine/base/op.h"
#include "engine/hub/event.h"

struct ph_child;
struct ph_hub;
struct ph_job_past;
struct ph_job_versions;

/* Counts this node's intents, and the changes for its journal. A request is answered when
 * everything up to its commit point is durable. */
struct ph_commit_point {
    uint64_t pushed, noted;
    bool record; /* the change is no intent but a record of the journal, like the quorum size */
};

struct ph_job {
    struct ph_job *next, **link; /* in one of the lists above */
    bool parked;
    uint64_t number;              /* rises with each job */
    struct cds_list_head walking; /* in the list of that name, or in none */
    enum ph_event_type verb;
    struct ph_op *op;
    struct ph_ids ids;
    size_t cursor;
    uint32_t hash; /* of the present id in the table */
    bool walked;   /* every id has been looked at */
    bool is_early; /* it has come before the meeting, when neither nodes nor order were known */
    bool has_had_turn;
    /* Positions in `ids` at which the job waits until all before have reported: see
     * ph_after_sort. */
    size_t *pauses;
    size_t pause_count, next_pause;
    /* Does a part of the chore, and resets this with the last one. NULL: there is none. */
    void (*chore)(struct ph_hub *, struct ph_job *);
    struct ph_sorting *sorting; /* of the chore that sorts */
    uint64_t listed;            /* of the chore that lists: see ph_registry_each_part */
    uint32_t under_way;
    uint64_t cause; /* sequence number of the request's record */

    struct ph_spec *spec;   /* start: the spec; with `known` that of the present child */
    bool known;             /* start without a spec: each child gets the one that it had */
    struct ph_specs *specs; /* start: the specs of all ids, or NULL; `spec` is the present one */
    /* With `known`, or for a restart, `specs` has what other nodes remember. This is the present
     * id's, borrowed, or NULL. */
    struct ph_spec *recalled;
    struct ph_id_set *may_return; /* of the same two: see struct ph_return */
    struct ph_id_set *missing;    /* see ph_hub_stop_selected; NULL: any id may be */
    /* Spec that the last child had, and the one that replaced it. */
    struct ph_spec *replaced, *successor;
    const struct ph_kind *kind;
    struct ph_start_options options;
    struct ph_ids changed_ids;  /* start: the first PH_JOB_IDS_LISTED children that run now … */
    size_t changed_count;       /* … and the number of all */
    struct ph_ids begun_ids;    /* what to stop if the start is rolled back, … */
    struct ph_ids replaced_ids; /* … and what to start again … */
    struct ph_specs *replaced_specs; /* … with these; NULL: none */
    struct ph_job_past *pasts;       /* … and what to remember as it was */
    uint64_t failed;                 /* children so far */
    uint64_t left_out;               /* children whose turn came after the end */
    /* See engine/cluster/job_versions.h. NULL: none. */
    struct ph_job_versions *versions;
    bool rolling_back;
    bool aborted;       /* a rolling restart has failed: the remaining ids are skipped */
    bool cut_off;       /* the remaining ids fail, and nothing is rolled back */
    uint32_t at_a_time; /* of a restart: so many are under way, and a failure is the end; 0: no */
    size_t turns;       /* children that it has begun with */
    bool has_started;   /* a restart has started a stopped child */
    int signal;
    char node[PH_NAME_MAX + 1];          /* pin: the node; "": unpin */
    enum ph_move_mode mode;              /* pin: how to move the child */
    bool has_pinned;                     /* pin: the node was a valid target for an earlier child */
    struct ph_commit_point commit_point; /* what must be durable before the answer */
    /* Where the child is that reports next, if its reporter knows. Otherwise `locate` finds out. */
    struct ph_op_place place;
    void (*locate)(struct ph_hub *, struct ph_job *, const char *id);
};

enum { PH_JOB_IDS_LISTED = 100 }; /* the most ids that a hook gets */

struct ph_jobs {
    struct ph_job *runnable, **runnable_last; /* the next one to run first */
    struct ph_job *parked;                    /* jobs that wait for outcomes or a quorum */
    struct ph_job *settled, **settled_last;   /* jobs that have ended in this step */
    struct ph_job *undurable;                 /* jobs that have ended, but are not durable yet */
    struct cds_list_head walking;             /* jobs that have ids left, the oldest first */
    struct ph_id_map *notes;                  /* for those, see job_order.h; NULL: none */
    struct cds_list_head versions;            /* of all jobs that have them */
    uint64_t created;
    bool durability_changed; /* more has become durable in this step */
    bool quorum_came;        /* the first quorum was reached in this step */
    bool cut_off;            /* from ph_jobs_cut_off until the node has left: new jobs are, too */
    bool has_lines;          /* ph_directory_has_lines, as the present slice began */
    bool rolls_back;         /* the present slice is one of a rollback */
    bool stops_all;          /* the hub ends, and a job was created that stops all children */
    bool in_order; /* they may have an order, so the cluster half leaves them to that job */
};

void ph_jobs_init(struct ph_jobs *);
/* The node leaves its cluster, so what the jobs have yet to do would be done to another hub. */
void ph_jobs_cut_off(struct ph_jobs *);

/* The outcome for one child of a job. PH_OUTCOME_CHANGED with a text means that the child is not
 * ready yet, for that reason: a job with pauses treats that as a failure. */
enum ph_outcome { PH_OUTCOME_CHANGED, PH_OUTCOME_SAME, PH_OUTCOME_FAILED };
void ph_job_settle(struct ph_hub *, struct ph_job *, const char *id, enum ph_outcome, int code,
                   const char *text);
/* The child fails because a later job has the word. A rolling restart goes on with the next one.
 * In a rollback it keeps its outcome, and is noted as spared. */
void ph_job_pass_over(struct ph_hub *, struct ph_job *, const char *id, const char *why);
/* The child does not exist: a failure, except for a stop of one that did when it was selected. */
void ph_job_settle_absent(struct ph_hub *, struct ph_job *, const char *id);
/* In place of an outcome, for the remaining children of an aborted job. */
void ph_job_skip(struct ph_hub *, struct ph_job *, const char *id);
/* Right before these: the outcome is of this child, on this node. */
void ph_job_place_here(struct ph_job *, const struct ph_child *);
/* Records a child that a rollback has to stop, also if its start fails now, because it would be
 * started again; or to start with the spec that is `replaced`, unless that is NULL. Returns false
 * if there is no memory for it: the child has then failed. */
bool ph_job_note_begun(struct ph_hub *, struct ph_job *, const char *id, size_t length,
                       struct ph_spec *replaced);
/* For a settled job. True: it has something to take back, and is runnable again. */
bool ph_job_roll_back(struct ph_hub *, struct ph_job *);
void ph_job_drop_pasts(struct ph_job *);

/* Creates a job in its list. The ids are moved. */
struct ph_job *ph_job_create(struct ph_hub *, enum ph_event_type verb, struct ph_ids *ids);
void ph_job_destroy(struct ph_hub *, struct ph_job *); /* of a job that is in no list */

/* Adds a job to the list where it belongs, removes it, or moves it after a change. Thousands of
 * jobs may be parked, and none of them costs time until its turn. */
void ph_job_link(struct ph_hub *, struct ph_job *);
void ph_job_unlink(struct ph_hub *, struct ph_job *);
void ph_job_relink(struct ph_hub *, struct ph_job *);
/* All before the next pause have reported: it goes on behind it. */
void ph_job_pass_pauses(struct ph_job *);
bool ph_job_is_runnable(const struct ph_hub *, const struct ph_job *);
/* Every child has reported: moves the job to the settled ones. */
void ph_job_end(struct ph_hub *, struct ph_job *);
/* For a request without children that has succeeded in this step: a job without ids takes the op,
 * which may be NULL, and completes it when the changes are durable. */
void ph_job_answer_when_durable(struct ph_hub *, enum ph_event_type verb, struct ph_op *);

#endif
