/* The hooks of hooks.h, and their names (docs/events.md). */
#ifndef PH_ENGINE_HUB_HOOK_NAMES_H
#define PH_ENGINE_HUB_HOOK_NAMES_H

#define PH_HOOK_MAP(X)                                                    \
    X(PH_HOOK_PRE_CHILDREN_START, "pre_children_start")                   \
    X(PH_HOOK_CHILD_DATA_ALTER, "child_data_alter")                       \
    X(PH_HOOK_POST_CHILDREN_START, "post_children_start")                 \
    X(PH_HOOK_PROCESS_STARTUPS, "process_startups")                       \
    X(PH_HOOK_REGISTRY_PID_INSERT, "registry_pid_insert")                 \
    X(PH_HOOK_REGISTRY_PID_REMOVE, "registry_pid_remove")                 \
    X(PH_HOOK_PID_UPDATE, "child_process_pid_update")                     \
    X(PH_HOOK_CHILD_FAILED, "child_failed")                               \
    X(PH_HOOK_CHILD_CONFLICT, "child_conflict")                           \
    X(PH_HOOK_PRIORITY_STATE, "priority_state_updated")                   \
    X(PH_HOOK_GATE_EXPIRED, "gate_expired")                               \
    X(PH_HOOK_POST_CLUSTER_JOIN, "post_cluster_join")                     \
    X(PH_HOOK_POST_CLUSTER_LEAVE, "post_cluster_leave")                   \
    X(PH_HOOK_POST_NODES_REDISTRIBUTION, "post_nodes_redistribution")     \
    X(PH_HOOK_PARTITIONED, "partitioned")                                 \
    X(PH_HOOK_QUORUM_REGAINED, "quorum_regained")                         \
    X(PH_HOOK_COORDINATOR_SHUTDOWN, "coordinator_shutdown")               \
    X(PH_HOOK_PRE_CLUSTER_JOIN, "pre_cluster_join")                       \
    X(PH_HOOK_PRE_CLUSTER_LEAVE, "pre_cluster_leave")                     \
    X(PH_HOOK_PRE_NODES_REDISTRIBUTION, "pre_nodes_redistribution")       \
    X(PH_HOOK_PRE_CHILDREN_REDISTRIBUTION, "pre_children_redistribution") \
    X(PH_HOOK_CHILDREN_MIGRATED, "children_migrated")                     \
    X(PH_HOOK_FORWARDED_MIGRATION, "forwarded_migration")                 \
    X(PH_HOOK_HANDOVER_DELIVERED, "handover_delivered")                   \
    X(PH_HOOK_DRAIN_COMPLETED, "drain_completed")                         \
    X(PH_HOOK_MIGRATION_DEFERRED, "migration_deferred")                   \
    X(PH_HOOK_SCOREBOARD_UPDATED, "scoreboard_updated")                   \
    X(PH_HOOK_PRE_RECOVERY, "pre_recovery")                               \
    X(PH_HOOK_POST_RECOVERY, "post_recovery")

enum ph_hook {
#define PH_HOOK_ENUM(name, text) name,
    PH_HOOK_MAP(PH_HOOK_ENUM)
#undef PH_HOOK_ENUM
        PH_HOOKS
};

/* The names from this one on were free for custom events in 0.1, whose listeners still get them. */
enum { PH_HOOK_FIRST_SHARED = PH_HOOK_PRE_CLUSTER_JOIN };

#endif
