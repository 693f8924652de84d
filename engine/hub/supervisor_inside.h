/*
 * Declarations that only the files of the supervisor use: supervisor.c, moving.c, launch.c and
 * restart.c.
 */
#ifndef PH_ENGINE_HUB_SUPERVISOR_INSIDE_H
#define PH_ENGINE_HUB_SUPERVISOR_INSIDE_H

#include "engine/hub/repeat.h"
#include "engine/hub/supervisor.h"

enum { PH_KILL_WAIT_MS = 5000 /* time after a kill until waiting requests get an error */ };

/* A request that waits for the outcome of the child's present change: a job, or a member of the
 * cluster. */
struct ph_super_waiting {
    struct ph_super_waiting *next;
    struct ph_job *job; /* NULL: */
    uint16_t member;
    uint64_t token;
};

/* The supervision record. Only children that are changing or have had trouble have one, so most of
 * a million children do not. */
struct ph_supervision {
    struct ph_hub_timer deadline; /* first */
    struct ph_child *child;
    struct ph_job *job; /* the oldest request that waits, if it is a job; mostly the only one */
    struct ph_super_waiting *waiting; /* the others, newest first */
    struct ph_spec *next_spec;        /* spec for the next launch */
    struct ph_text unused; /* state that the last instance could not load, for the next one */
    uint64_t *restarts;    /* times of the restarts that count, oldest first */
    uint32_t restart_count, restart_capacity;
    uint32_t failures;               /* in a row, for the back-off */
    uint32_t retries;                /* tries since the child was given up, for `retry=` */
    struct cds_list_head after_link; /* in a list of after.h */
    uint64_t mark;                   /* of a job with `every=`: see repeat.h */
    int64_t set_back_ms;  /* … the time of day when the clock was found far behind that; or 0 */
    int64_t next_ms;      /* it waits for that time of day; 0: it does not */
    bool restored;        /* `unused` is what a crash has brought back, so a restart drops it */
    bool by_hub_end;      /* the end of the hub has begun its stop */
    bool anew;            /* it was restarted on request, and has not been up since */
    uint8_t was_past;     /* how it was remembered, until it is up; 0: it was not */
    bool retrying;        /* it has an instance although it is `failed`: see ph_super_is_tried */
    bool after_waits;     /* the child is in the list of after.h */
    bool barred;          /* backoff: see ph_super_is_barred */
    bool accepted;        /* the start was answered with success, and no instance has run since */
    bool altering;        /* the alter hooks have its spec … */
    bool updated;         /* … and it has got other options since */
    bool again;           /* stopping: launch it again afterwards */
    bool killed;          /* stopping: the kill was sent */
    bool hangs;           /* stopping: it has outlived that, and counts in the hub's `hanging` */
    bool restarting;      /* this launch is a restart by the supervisor */
    bool waits_again;     /* after a failed move: it had no instance, or a fence came since */
    bool resumes;         /* this launch only follows a move or merge that has failed */
    bool saving;          /* moving: its instance has not ended yet */
    bool hot;             /* moving: it is a hot move */
    bool unready;         /* moving: it was still starting … */
    bool came_up : 1;     /* … and its instance has reported since that it runs */
    bool was_failed : 1;  /* moving: it had been given up */
    bool planned : 1;     /* the restart of `restart_ms` is yet to come */
    bool stop_waits;      /* moving: what waits for it now wants its end */
    bool standby;         /* starting: as a standby instance */
    bool promoted;        /* starting, stopping: the instance has run as a replica */
    bool unloading;       /* moving: PH_ORDER_UNLOAD was given */
    uint8_t stalls;       /* of the node, that its end was given more time for */
    uint64_t grace_ms;    /* time that the end may take, with all that the child has asked for */
    uint64_t launched_ms; /* when the last instance was started, if the record existed then */
    uint64_t restart_ms;  /* time of the last restart, or of the one that is planned */
    uint64_t turn_ms;     /* backoff: its turn in the restart queue; 0: it waits for none */
    union {
        uint64_t running_since_ms; /* moving: for an instance that goes on */
        uint64_t retry_at_ms;      /* with `was_failed`: time of its next try, or PH_NEVER */
    };
};

typedef void (*ph_super_transition)(struct ph_hub *, struct ph_child *, struct ph_super_call *);

/* ---- launch.c -------------------------------------------------------------------------------- */

struct ph_supervision *ph_super_record_of(struct ph_child *); /* creates one if needed */
/* Frees the record of a child that runs and has had no trouble lately. */
void ph_super_maybe_forget(struct ph_child *);
/* Does the record of a child that has no instance hold nothing for the next one? */
static inline bool ph_super_is_blank(const struct ph_supervision *supervision)
{
    return !supervision->next_spec && !supervision->unused.data && !supervision->restarting &&
           !supervision->accepted && !supervision->stop_waits && !supervision->next_ms;
}
/* Stores how the last instance ended, for other threads to read; moved. */
void ph_super_publish_exit(struct ph_hub *, struct ph_child *, struct ph_exit *);
void ph_super_fire_hook(struct ph_hub *, enum ph_hook, const struct ph_child *, const char *reason);
/* Starts an instance. The alter hooks have ended. */
void ph_super_start_instance(struct ph_hub *, struct ph_child *);
void ph_super_set_state(struct ph_hub *, struct ph_child *, enum ph_state);
void ph_super_set_deadline(struct ph_hub *, struct ph_child *, uint64_t delay_ms);
void ph_super_clear_deadline(struct ph_hub *, struct ph_child *);
/* It was told to end: after the time that its spec gives, the deadline fires. */
void ph_super_give_grace(struct ph_hub *, struct ph_child *);
/* An instance has ended or was saved, as it was told. A module child that took half of its time for
 * that has probably waited for a worker, behind many others. */
void ph_super_note_end(struct ph_hub *, const struct ph_child *);
/* The deadline has fired: kills it, and says after how long. A module child gets more time while
 * such others are ending, up to shutdown.timeout: it may not have had its turn, and a kill would
 * cost its state. */
void ph_super_kill_late(struct ph_hub *, struct ph_child *);
/* Who asks waits for the outcome / is told it / is refused. */
void ph_super_await(struct ph_child *, const struct ph_super_call *);
void ph_super_settle(struct ph_hub *, struct ph_child *, enum ph_outcome, int code,
                     const char *text);
void ph_super_refuse(struct ph_hub *, struct ph_child *, struct ph_super_call *, const char *why);
void ph_super_launch(struct ph_hub *, struct ph_child *);
/* Launches a child after a delay. Removes it if the node has lost its quorum meanwhile. */
void ph_super_relaunch(struct ph_hub *, struct ph_child *);
/* A child that was given up is not `failed` any more, and has all its restarts again. */
void ph_super_end_try(struct ph_supervision *);
/* Somebody wants it to run now: what it did before no longer counts against it. */
void ph_super_count_anew(struct ph_supervision *);
/* The child is being stopped: tells those who wait for its start why. */
void ph_super_fail_starts(struct ph_hub *, struct ph_child *);
void ph_super_begin_stop(struct ph_hub *, struct ph_child *, struct ph_super_call *, bool again);
/* For a child that is stopping: does it start again then? If so, its mailbox stays open,
 * unless it hangs. */
void ph_super_set_again(struct ph_child *, bool again);
void ph_super_retire(struct ph_hub *, struct ph_child *);
/* The same, and the child is remembered (past.h). */
void ph_super_retire_as(struct ph_hub *, struct ph_child *, enum ph_child_past state);
void ph_super_record_stop(struct ph_hub *, const struct ph_child *, const char *how);
/* Removes a child because it may not run here. Only a fence is recorded in the history. */
void ph_super_lose_place(struct ph_hub *, struct ph_child *);

/* ---- restart.c ------------------------------------------------------------------------------- */

/* Does the restart policy want another instance after that end? */
bool ph_restart_is_wanted(const struct ph_spec *, const struct ph_exit *);
/* The child has got another spec in place of `before`. If it waits after a crash, plans its next
 * launch by that. */
void ph_restart_follow_edit(struct ph_hub *, struct ph_child *, const struct ph_spec *before);
/* Makes a child that was given up `failed` again after a move, with its next try as planned. */
void ph_restart_stay_failed(struct ph_hub *, struct ph_child *);
/* An instance has ended by itself after that time: restarts the child, gives it up, removes it or
 * leaves it to another node. `exit` is moved. */
void ph_restart_recover(struct ph_hub *, struct ph_child *, struct ph_exit *, uint64_t life_ms);
/* A child that was being stopped is down. If the hub's end has stopped a job that had just
 * succeeded, its run counts, or it would be repeated after a restart of the node. True: the child
 * is removed. */
bool ph_restart_end_last_run(struct ph_hub *, struct ph_child *, struct ph_super_call *);
/* Leaves the child to another node, if this one cannot run it and another one may. Then `exit` is
 * moved, and the child waits here until it has been moved. One that was given up and only tried
 * again is moved as it is, `failed`, so for that the result is false. */
bool ph_restart_hand_on(struct ph_hub *, struct ph_child *, struct ph_exit *, uint64_t life_ms);

#endif
