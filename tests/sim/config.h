/*
 * What a seed stands for, before time begins.
 */
#ifndef PH_TESTS_SIM_CONFIG_H
#define PH_TESTS_SIM_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/cluster/times.h"

struct sim;
struct sim_node;

/* What is special about a world. So many thousandths of the seeds have it; --world LIST adds
 * some. */
#define SIM_WORLD_MAP(X)                                                                          \
    X(SIM_QUIET, "quiet", 200)       /* nodes end and come back, and nothing else goes wrong */   \
    X(SIM_LINES, "lines", 150)       /* at its birth each node asks for the same children */      \
    X(SIM_JOBS, "jobs", 150)         /* some children end well as soon as they run */             \
    X(SIM_DISCARDS, "discards", 150) /* some locks discard what they do not let through */        \
    X(SIM_OLD, "old", 50)            /* some nodes speak the first protocol alone */              \
    X(SIM_OPTIONS, "options", 100)   /* some nodes come with other options of the hub */          \
    X(SIM_UNABLE, "unable", 150)     /* some nodes cannot run some children */                    \
    X(SIM_SHRINKS, "shrinks", 150)   /* at last all but two nodes leave, one after the other */   \
    X(SIM_SECOND, "second", 150)     /* some nodes speak no protocol above the second */          \
    X(SIM_GROWS, "grows", 0)       /* always a majority whose size begins at 1, so with titles */ \
    X(SIM_SERVICES, "services", 0) /* half of the children are programs without a state */        \
    X(SIM_LEAVES, "leaves", 0)     /* hubs leave by the command, and join again */                \
    X(SIM_STATIC, "static", 0) /* partition=static with more than half, confirmed at the start */ \
    X(SIM_DYNAMIC, "dynamic", 0)   /* partition=dynamic */                                        \
    X(SIM_REPLICAS, "replicas", 0) /* redundancy=replica */                                       \
    X(SIM_BALANCER, "balancer", 0) /* distribution=balancer */                                    \
    X(SIM_GOSSIP, "gossip", 0)     /* sync=gossip */                                              \
    X(SIM_PLACED, "placed", 0)     /* nodes have labels and weights, and children have rules */   \
    X(SIM_CONSENT, "consent", 0)   /* children put their moves off */                             \
    X(SIM_STRATEGIES, "strategies", 0) /* any combination of the others from `static` on */       \
    X(SIM_RECOVERY, "recovery", 0)     /* a hook holds the first starts of each hub back */       \
    X(SIM_NEEDS, "needs", 0)           /* children have after=, retry= and every= */              \
    X(SIM_OPERATORS, "operators", 0)   /* requests for many children, for moves, for options */   \
    X(SIM_ALTER, "alter", 0)           /* alter hooks delay starts */                             \
    X(SIM_BUSY, "busy", 0)     /* hubs get a processor late, and send after a batch of steps */   \
    X(SIM_CLOGS, "clogs", 0)   /* a stream stands still for seconds, while heartbeats pass */     \
    X(SIM_UNEVEN, "uneven", 0) /* some links are slow; some nodes are not told of an end */       \
    X(SIM_SLICES, "slices", 0) /* a step deals with one to three children */                      \
    X(SIM_LOOKS, "looks", 0)   /* no child waits for a look that nothing will cause */            \
    X(SIM_TIMES, "times", 0)   /* nodes have heartbeats and leases of their own */                \
    X(SIM_BREAKS, "breaks", 0) /* sessions end while both nodes go on */

/* Bytes of all their names, with commas. Those of the rules are fewer. */
#define SIM_WORLD_NAME(name, text, chance) text ","
enum { SIM_LIST_TEXT = sizeof(SIM_WORLD_MAP(SIM_WORLD_NAME)) };
#undef SIM_WORLD_NAME

enum sim_world {
#define SIM_WORLD_ENUM(name, text, chance) name,
    SIM_WORLD_MAP(SIM_WORLD_ENUM)
#undef SIM_WORLD_ENUM
        SIM_WORLDS
};

/* Everything that is drawn from the seed before time begins. Rates are thousandths. */
struct sim_config {
    unsigned nodes, ids;
    unsigned worlds;       /* a bit for each enum sim_world */
    unsigned rules;        /* … and for each enum sim_rule */
    bool majority, strict; /* strict: a quorum counts from all nodes, so no two sides have one */
    uint64_t percent, window_ms; /* of the world `dynamic` */
    unsigned factor, recipients; /* of `replicas` and `gossip`; factor 0: all */
    bool passive;                /* of `replicas` */
    enum { SIM_BY_HASH, SIM_BY_TABLE, SIM_EVEN, SIM_GUIDED } distribution; /* of `placed` */
    uint64_t stream_ms;
    uint64_t recovery_ms; /* recovery.wait; 0 in other worlds than `recovery` */
    uint64_t heartbeat_ms, dead_after_ms, lease_ms, migrate_timeout_ms, move_rate, in_flight;
    uint64_t hot_child_ms, hot_state_ms, hot_retention_ms;
    uint64_t attached_from;        /* see engine/cluster/attachment.h; 0: as usual */
    bool paced;                    /* see engine/cluster/move_pacing.h */
    bool cramped;                  /* some nodes have room for one copy, see move_turns.h */
    uint64_t hot_precopy, ballast; /* ballast: bytes of each state, see tests/lib/ballast.h */
    bool hot, hot_confirm;
    uint64_t window_bytes, chunk_bytes, queue_bytes;
    unsigned slice;    /* see ph_hub_slice; 0: as usual */
    uint64_t slice_us; /* the longest time that one takes then */
    uint64_t steps;
    /* The wire. */
    unsigned loss, twice, late, corrupt;
    uint64_t delay_us, late_us;
    bool coarse; /* nodes begin in turn and join the first; their clocks agree within 30 ms */
    bool silent; /* nobody is told that a node's process is gone */
    /* Children. */
    unsigned start_fails, crashes, save_fails, stuck, like_processes;
    uint64_t start_us;
    /* Faults and requests come on average once in. */
    uint64_t fault_us, request_us;
    unsigned kinds; /* of faults: a bit for each */
    bool drifts, lost_disks, pauses_long, core_only;
    bool absence;        /* a split that lasts longer than anything is remembered for */
    bool clash;          /* another node has the name of the first one */
    bool mixed;          /* some nodes speak other protocols */
    bool journals;       /* nodes keep what is wanted on a disk */
    uint64_t sync_us;    /* how long that takes, about */
    uint64_t calm_steps; /* of moves and messages when all is healed; 0: none */
};

/* Faults that are planted, and what they wait for. */
struct sim_planted {
    uint64_t saves, starts;     /* so many instances were to save, to come up or to stand by */
    bool next_save, next_start; /* the next one fails */
};

/* What must hold for who is healthy: see healthy.c. A 0: not until the engine keeps it. --rule LIST
 * checks just these. */
#define SIM_RULE_MAP(X)                                                                  \
    X(SIM_SINGLE, "single", 1)   /* no second instance while nobody is cut off */        \
    X(SIM_ELDER, "elder", 1)     /* of two that meet the one that has the work stays */  \
    X(SIM_GOES_ON, "goes-on", 1) /* nothing ends that nobody has asked to end */         \
    X(SIM_STAYS, "stays", 1)     /* nothing moves unless who may have it has changed */  \
    X(SIM_QUORUM, "quorum", 1)   /* no fence while more than half are there */           \
    X(SIM_FITS, "fits", 1)       /* nothing holds still for a node that cannot run it */ \
    X(SIM_PROMPT, "prompt", 1)   /* what nobody runs is soon taken over */               \
    X(SIM_ANSWERS, "answers", 1) /* a refusal names what has happened */

enum sim_rule {
#define SIM_RULE_ENUM(name, text, on) name,
    SIM_RULE_MAP(SIM_RULE_ENUM)
#undef SIM_RULE_ENUM
        SIM_RULES
};

/* Which protocols a node speaks. */
enum sim_protocol {
    SIM_PROTOCOL_OURS,
    SIM_PROTOCOL_NEWER,  /* one more than this tree, and hellos with a field more: understood */
    SIM_PROTOCOL_FIRST,  /* 1 alone, as a node that was not upgraded yet: understood */
    SIM_PROTOCOL_SECOND, /* 1 and 2, which have no batches: understood */
    SIM_PROTOCOL_HIGHER, /* only later ones: refused, with a reason */
    SIM_PROTOCOL_HEADER, /* another header: not even read */
};

static inline bool sim_has(const struct sim_config *config, enum sim_world world)
{
    return config->worlds >> world & 1;
}

/* Do some nodes speak the first protocol alone? */
static inline bool sim_has_old(const struct sim_config *config)
{
    return config->mixed || sim_has(config, SIM_OLD);
}

/* What operators choose; the rest is drawn. */
struct sim_choice {
    uint64_t steps;  /* 0: drawn */
    unsigned nodes;  /* 0: drawn */
    unsigned worlds; /* beside those that are drawn */
    unsigned rules;  /* 0: all that do not wait */
};

/* Everything from the seed. */
void sim_draw(struct sim_config *, uint64_t seed, const struct sim_choice *);
/* What a node has in its present life. The times of the configuration are the longest. */
struct ph_times sim_draw_times(struct sim_node *);
/* Their bits in a list like "quiet,lines"; 0: there is no such one. */
unsigned sim_read_worlds(const char *list);
unsigned sim_read_rules(const char *list);
void sim_print_worlds(unsigned worlds, char text[SIM_LIST_TEXT]);
void sim_print_rules(unsigned rules, char text[SIM_LIST_TEXT]);
/* A run in which the canary's bug comes up, and is one. */
void sim_make_canary(struct sim_config *);
/* For operators. */
void sim_note_config(struct sim *);

#endif
