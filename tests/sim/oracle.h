/*
 * What the oracle remembers. Only the files of the checks look in here.
 *
 * The log of each life of a hub: every row of it by its number, as it stood at the end of a step.
 * A member's copy at (generation, number) is held against it.
 */
#ifndef PH_TESTS_SIM_ORACLE_H
#define PH_TESTS_SIM_ORACLE_H

#include "tests/sim/checks.h"

struct sim_row {
    uint64_t number, epoch;
    uint32_t instance;
    bool gone;
    enum ph_state state;
};

struct sim_rows {
    struct sim_row *rows;
    size_t count, capacity;
};

/* Of one life of a hub. */
struct sim_log {
    struct sim_log *next;
    unsigned node;
    uint64_t generation;
    struct sim_rows rows[SIM_IDS_MAX];
    uint64_t *ends; /* numbers at which steps ended, rising */
    size_t end_count, end_capacity;
};

/* An intent, seen when its author had written it. */
struct sim_written {
    struct ph_version version;
    unsigned id, node;
    uint64_t life, written_us;
    bool stopped;
    bool by_exit; /* the end of an instance wrote it, not a request */
};

enum sim_group { SIM_NO_GROUP, SIM_OVER_NODES, SIM_OVER_ZONES, SIM_THE_REST, SIM_GROUPS };

/* What the place of a child depends on, in the eyes of a hub: see reasons.c. */
struct sim_terms {
    uint64_t hash; /* 0: it is not wanted */
    enum sim_group group;
};

/* Where a child came to rest. It counts until the next reason to move. */
struct sim_home {
    const struct sim_node *node;
    uint64_t since_us;
};

/* What a hub had at the end of its last step. */
struct sim_seen {
    uint64_t clogged_us; /* until when a stream from or to its node stands still */
    struct ph_version version[SIM_IDS_MAX];
    struct ph_version purged[SIM_IDS_MAX]; /* of the last tombstone that it has forgotten */
    struct ph_version pinned[SIM_IDS_MAX];
    struct {
        uint64_t generation, hi;
    } logs[PH_MEMBERS_MAX];
    bool leased, fenced;
    uint64_t fenced_us; /* its last step while it was */
    bool met;           /* in this life it has had others in its view */
    uint64_t began_us;
    uint64_t epoch, view, basis;
    bool unfit[SIM_IDS_MAX]; /* it has said that it cannot run it */
    struct sim_terms terms[SIM_IDS_MAX];
    unsigned steps;
    struct sim_log *log;
    /* For bounds.c, by node, on the hub's clock: when a heartbeat could last get there; when it was
     * last a member. 0: never. */
    uint64_t reached_ms[SIM_NODES_MAX], member_ms[SIM_NODES_MAX];
};

/* What the last instance of an id left for the next one. What is lost with a node, falls to others
 * by a change of the view, or is asked for anew begins without it. */
struct sim_saved {
    bool waits;
    uint64_t upheavals; /* how many there were then */
    struct ph_version written;
};

/* A message, by its number. */
struct sim_message {
    bool sent, counts, handled; /* see mail.c */
    bool last_words; /* its hub was ending and had no child left: it may be gone before it sends */
    uint8_t id, node;
    uint64_t sent_us, losses, lost_of; /* how many there were then */
    uint64_t ended; /* epoch of an instance that some node saw then, and had ended unsaved; 0 */
    bool given_way; /* some node saw then an instance that had given way */
};

/* What was asked of a child. */
struct sim_asked {
    uint64_t count, any_us;
    uint64_t last_us;   /* to start, stop or restart it */
    uint64_t begun_us;  /* when a hub last began such a start: its node may have been paused */
    uint64_t pinned_us; /* when a node last learned of another pin */
    uint64_t fit_us;    /* when a node said that it cannot run it, or can again */
    uint64_t terms_us;  /* when a node last learned of other terms */
    uint64_t held_us;   /* when it last began to wait for the recovery of a node */
};

/* Who can reach whom: see groups.c. */
struct sim_side {
    struct ph_view_set nodes; /* empty: the node is on no closed and sound side */
    uint64_t lives, since_us;
};

struct sim_oracle {
    struct sim_seen seen[SIM_NODES_MAX];
    struct sim_instance *acting[SIM_IDS_MAX][SIM_NODES_MAX]; /* the last ones */
    uint64_t gave_way[SIM_IDS_MAX][SIM_NODES_MAX];    /* epoch of the last one that did … */
    uint64_t gave_way_to[SIM_IDS_MAX][SIM_NODES_MAX]; /* … and of the one it did for */
    struct sim_written *written;
    size_t written_count, written_capacity;
    struct ph_version commit_point[SIM_IDS_MAX];
    bool promised_stop[SIM_IDS_MAX];
    struct sim_saved saved[SIM_IDS_MAX];
    uint64_t upheavals;                    /* changes of any view or fence, ends of hubs */
    struct ph_version newest[SIM_IDS_MAX]; /* that was written */
    uint64_t crashed_us;                   /* when a hub ended last */
    uint64_t clogged_us;                   /* until when a stream stands still */
    uint64_t unheard_us; /* until when a slow link has hidden the end or the start of a hub */
    struct sim_message *messages;
    size_t message_capacity;
    uint64_t losses, lost_of[SIM_IDS_MAX];
    uint64_t started[SIM_IDS_MAX]; /* epoch of the last instance that began; that ended unsaved … */
    uint64_t unsaved[SIM_IDS_MAX], anew[SIM_IDS_MAX];  /* … and was not followed by a restart */
    uint64_t last_handled[SIM_IDS_MAX][SIM_NODES_MAX]; /* the highest number, by its sender */
    struct sim_side sides[SIM_NODES_MAX];
    uint64_t sides_us; /* when to look at them again */
    uint64_t recount_steps;
    struct sim_asked asked[SIM_IDS_MAX];
    uint64_t came_us[SIM_IDS_MAX];   /* when it came from another node; 0: it did not */
    uint64_t owners_us;              /* when a hub last changed whom children may belong to */
    uint64_t orphan_us[SIM_IDS_MAX]; /* since when nobody runs what all want; 0: somebody does */
    unsigned hubs_most;              /* that were there at a time */
    uint64_t group_us[SIM_GROUPS];   /* when the terms of one of its children last changed */
    struct sim_home homes[SIM_IDS_MAX];
    struct sim_log *logs;
};

/* Makes room for one more. */
void *sim_grow(void *array, size_t count, size_t *capacity, size_t bytes);

struct ph_entry *sim_entry_of(const struct sim_hub *, unsigned id); /* or NULL */

/* states.c: the hub's view or fence may have changed; an instance begins. */
void sim_note_upheaval(const struct sim_hub *);
void sim_check_state(const struct sim_instance *);

/* logs.c: what the hub's own log says now; what it knows of the others'. */
void sim_logs_note(struct sim_hub *);
void sim_logs_check(struct sim_hub *);
void sim_logs_destroy(struct sim_oracle *);

/* bounds.c: a node without a static or dynamic quorum runs nothing. */
void sim_check_bounds(struct sim *);

/* recount.c: looks at everything that this hub keeps. */
void sim_recount(struct sim_hub *);
/* second_look.c: in the world `looks`, a hub that plans no look has missed none. */
void sim_check_looks(struct sim_hub *);

/* healthy.c: what a step has changed; an intent that says that the child is stopped. */
void sim_check_owners(struct sim_hub *);
void sim_check_pinned(const struct sim_hub *, unsigned id, struct ph_version);
void sim_check_unfit(struct sim_hub *, unsigned id, const struct ph_entry *);
/* Was it asked for not long ago? */
bool sim_was_asked(const struct sim *, unsigned id);
void sim_check_hubs(struct sim *); /* one more has begun */
void sim_check_unwanted(const struct sim_hub *, unsigned id);
/* One acts, and another one does, too. */
void sim_check_twin(const struct sim_instance *, const struct sim_instance *other);
/* Of two instances that meet one gives way. */
void sim_check_elder(const struct sim_instance *loser, const struct sim_instance *winner);
/* One that begins with what `from` has left. */
void sim_check_moved(const struct sim_instance *, const struct sim_instance *from);
void sim_check_orphans(struct sim *);

/* reasons.c: after each step of a hub; every 100 ms. */
void sim_note_terms(const struct sim_hub *);
void sim_note_homes(struct sim *);
/* When the child last had a reason to move. The hub says which group it is in. */
uint64_t sim_reason_us(const struct sim_hub *, unsigned id);

/* mail.c: does a message wait on that hub behind others that were all handled? */
void sim_mail_check_waits(const struct sim_hub *);
/* Something that may cost a message for that id. */
void sim_mail_lost_of(struct sim *, unsigned id);
struct sim_message *sim_message_of(struct sim_oracle *, uint64_t number);

#endif
