/*
 * The options of a hub, as in `hub create NAME KEY=VALUE…`. They are shared by all nodes of the
 * hub, and hub_options.c has the table of them.
 */
#ifndef PH_ENGINE_SPEC_HUB_OPTIONS_H
#define PH_ENGINE_SPEC_HUB_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/prochub.h"

/* What the nodes of a hub do when the network between them is interrupted: each part runs all
 * children, or only a part with a majority, a given number or a given share of the nodes. */
enum ph_partition {
    PH_PARTITION_DIVERGE,
    PH_PARTITION_MAJORITY,
    PH_PARTITION_STATIC,
    PH_PARTITION_DYNAMIC,
};

/* How children are divided among the nodes. */
enum ph_distribution {
    PH_DISTRIBUTION_HASH,
    PH_DISTRIBUTION_GUIDED,
    PH_DISTRIBUTION_EVEN,
    PH_DISTRIBUTION_BALANCER,
};

/* Whether a child runs once or on several nodes, whether all of those instances work, and which of
 * them get a signal for their role (a set of bits). */
enum ph_redundancy_kind { PH_REDUNDANCY_SINGLE, PH_REDUNDANCY_REPLICA };
enum ph_replica_model { PH_REPLICA_ACTIVE_ACTIVE, PH_REPLICA_ACTIVE_PASSIVE };
enum ph_replica_signal { PH_SIGNAL_NONE, PH_SIGNAL_ACTIVE, PH_SIGNAL_PASSIVE, PH_SIGNAL_ALL };

/* How changed placements reach the members. */
enum ph_sync_kind { PH_SYNC_PUBSUB, PH_SYNC_GOSSIP };

/* How children move between nodes. */
enum ph_migration { PH_MIGRATION_COLD, PH_MIGRATION_HOT };

enum { PH_OPTIONS_SAID_MAX = 2048 };

struct ph_hub_options {
    uint64_t lock_timeout_ms;
    uint64_t shutdown_timeout_ms;
    uint64_t restart_rate; /* restarts per second on this node; 0: no limit */
    uint64_t remember;     /* children that were stopped or have ended, and are remembered */
    enum ph_distribution distribution;
    uint64_t balancer_history, balancer_decay; /* samples; thousandths */
    uint64_t balancer_push_interval_ms;
    enum ph_redundancy_kind redundancy;
    uint32_t replica_factor; /* UINT32_MAX: all nodes */
    enum ph_replica_model replica_model;
    enum ph_replica_signal replica_signal;
    uint64_t replica_stream_ms; /* 0: passive replicas get no state */
    enum ph_sync_kind sync;
    uint64_t gossip_recipients;
    uint64_t gossip_restricted_init; /* only accepted: gossip has no rounds that a node begins */
    uint64_t recovery_wait_ms;       /* see hub/recovery.h; 0: nothing is held back */
    enum ph_partition partition;
    uint64_t majority_initial_size; /* quorum size at the start */
    uint64_t majority_track_max;    /* 1: the size grows beyond the initial one */
    /* Nodes that a side needs, 0: not set; 1: also before the hub has had so many. */
    uint64_t static_size, static_startup_confirm;
    /* Share of the nodes that a side needs, 0: not set; how long a lost node is one of them. */
    uint64_t dynamic_percent, dynamic_window_ms;
    enum ph_migration migration;
    uint64_t hot_handover; /* 1: a moved child keeps its state; 0: it starts empty */
    uint64_t hot_confirm;  /* 1: the source keeps the state until the target confirms */
    /* Size from which a state is copied while the child runs; 0: never. */
    uint64_t hot_precopy;
    uint64_t hot_retention_ms;     /* how long the source keeps the state after a move */
    uint64_t hot_state_timeout_ms; /* time limit for saving the state */
    uint64_t hot_child_timeout_ms; /* time limit for starting the standby instance */
    uint64_t migrate_timeout_ms;   /* time limit for the target's answers */
    uint64_t move_rate;            /* moved children per second; 0: no limit */
    uint64_t move_in_flight;       /* moves in progress at a time */
    uint64_t consent_limit_ms, consent_interval_ms; /* see cluster/consent.h */
    uint64_t sync_interval_ms;     /* how long nodes may differ before that is resolved */
    uint64_t discover_interval_ms; /* interval of the search for nodes without a link */
    /* The options that were set explicitly, as lines KEY=VALUE, sorted by key. These lines are what
     * nodes exchange. They may contain keys of a later version, which this one passes on. */
    char said[PH_OPTIONS_SAID_MAX];
};

/* Sets all options: the defaults, then the given KEY=VALUE texts. PH_EUSAGE names the key and its
 * valid values. */
PH_MUST_CHECK int ph_hub_options_parse(struct ph_hub_options *, const char *const *texts,
                                       size_t count, struct ph_error *error);
/* Are these the complete options of a hub? PH_EUSAGE names the one that a strategy lacks. */
PH_MUST_CHECK int ph_hub_options_check(const struct ph_hub_options *, struct ph_error *error);
/* For a new hub: checks its name, and parses and checks its options. */
PH_MUST_CHECK int ph_hub_options_read(struct ph_hub_options *, const char *name,
                                      const char *const *texts, size_t count, struct ph_error *);
const char *ph_partition_name(enum ph_partition);

/* ---- Options of a running hub; any thread ---------------------------------------------------- */

/* Copies the options that are in effect now and, if `wanted` is not NULL, those that this node's
 * configuration asks for. */
void ph_hub_options_now(const struct ph_hub *, struct ph_hub_options *,
                        struct ph_hub_options *wanted);
enum ph_options_source {
    PH_OPTIONS_COMMAND,
    /* The complete configuration of this node: only what differs from its previous one is a
     * change. */
    PH_OPTIONS_CONFIGURED,
    /* Further keys of the configuration with which the hub has begun. They change nothing. */
    PH_OPTIONS_ADDED,
};

/* Changes options of the hub on all its nodes; `said` has their lines. The op completes when every
 * member has them, and counts the changes. */
PH_MUST_CHECK int ph_hub_set_options(struct ph_hub *, const char *said, enum ph_options_source,
                                     struct ph_op **op, struct ph_error *);

/* How often nodes without a link are searched for: the shortest discover.interval of the node's
 * hubs. */
uint64_t ph_node_discover_ms(struct ph_node *);

/* ---- Changing and comparing options ---------------------------------------------------------- */

/* Changes the options that the texts name. Changes all of them or, after an error as above,
 * none. */
PH_MUST_CHECK int ph_hub_options_change(struct ph_hub_options *, const char *const *texts,
                                        size_t count, struct ph_error *error);
/* The same with lines that another node has sent. Keys that this version does not know are kept. */
PH_MUST_CHECK int ph_hub_options_merge(struct ph_hub_options *, const char *said,
                                       struct ph_error *error);
/* Appends the lines of `said` that `before` does not contain. */
void ph_hub_options_news(const char *said, const char *before, struct ph_text *out);
/* Appends the lines that both contain. */
void ph_hub_options_common(const char *said, const char *other, struct ph_text *out);
/* The line of `said` with the key of an option, KEY=VALUE; NULL: that key was not set. */
const char *ph_hub_options_line(const struct ph_hub_options *, const char *option);
/* Returns how many options differ, and appends a description of them: "partition=majority instead
 * of diverge, …". */
unsigned ph_hub_options_differ(const struct ph_hub_options *, const struct ph_hub_options *before,
                               struct ph_text *out);
/* Appends all options for the command `config`. Each row has the key, value, default and unit,
 * separated by \x1f, and ends in \x1e. */
void ph_hub_options_print(const struct ph_hub_options *, struct ph_text *out);
/* Appends a line for each option with its form and default, for `help`. */
void ph_hub_options_help(struct ph_text *out);

/* The key of a row of the table, or NULL behind the last one. */
const struct ph_spec_key *ph_hub_option_at(size_t index);

#endif
