/* The types of a hub's events (event.h). */
#ifndef PH_ENGINE_HUB_EVENT_TYPES_H
#define PH_ENGINE_HUB_EVENT_TYPES_H

#include "engine/base/limits.h"
#include "engine/hub/gate.h"

/* Type, name and priority. An event whose priority is below the gate's level has to wait. */
#define PH_EVENT_MAP(X)                                              \
    X(PH_EVENT_START, "start", PH_PRIORITY_LOCKED)                   \
    X(PH_EVENT_STOP, "stop", PH_PRIORITY_LOCKED)                     \
    X(PH_EVENT_RESTART, "restart", PH_PRIORITY_LOCKED)               \
    X(PH_EVENT_SIGNAL, "signal", PH_PRIORITY_LOCKED)                 \
    X(PH_EVENT_DISPATCH, "dispatch", 0)                              \
    X(PH_EVENT_LOCK, "lock", PH_PRIORITY_SYSTEM)                     \
    X(PH_EVENT_UNLOCK, "unlock", PH_PRIORITY_SYSTEM)                 \
    X(PH_EVENT_HOOK_ADD, "hook_add", PH_PRIORITY_SYSTEM)             \
    X(PH_EVENT_HOOK_REMOVE, "hook_remove", PH_PRIORITY_SYSTEM)       \
    X(PH_EVENT_HOOK_DONE, "hook_done", PH_PRIORITY_SYSTEM)           \
    X(PH_EVENT_CHILD_UP, "child_up", PH_PRIORITY_SYSTEM)             \
    X(PH_EVENT_CHILD_PREPARED, "child_prepared", PH_PRIORITY_SYSTEM) \
    X(PH_EVENT_CHILD_DOWN, "child_down", PH_PRIORITY_SYSTEM)         \
    X(PH_EVENT_CHILD_ENDING, "child_ending", PH_PRIORITY_SYSTEM)     \
    X(PH_EVENT_CHILD_ASKS_TIME, "child_slow", PH_PRIORITY_SYSTEM)    \
    X(PH_EVENT_CHILD_NOT_SAVED, "child_kept", PH_PRIORITY_SYSTEM)    \
    X(PH_EVENT_CHILD_COPIED, "child_copied", PH_PRIORITY_SYSTEM)     \
    X(PH_EVENT_CHILD_MERGED, "child_merged", PH_PRIORITY_SYSTEM)     \
    X(PH_EVENT_REPORTS, "reports", PH_PRIORITY_SYSTEM)               \
    X(PH_EVENT_CHILD_NOTE, "child_note", PH_PRIORITY_SYSTEM)         \
    X(PH_EVENT_WORK_DONE, "work_done", PH_PRIORITY_SYSTEM)           \
    X(PH_EVENT_INSPECT, "inspect", PH_PRIORITY_SYSTEM)               \
    X(PH_EVENT_JUDGE, "judge", PH_PRIORITY_SYSTEM)                   \
    X(PH_EVENT_PREPARED, "prepared", PH_PRIORITY_SYSTEM)             \
    X(PH_EVENT_OUTDATED, "outdated", PH_PRIORITY_SYSTEM)             \
    X(PH_EVENT_RELEASED, "released", PH_PRIORITY_SYSTEM)             \
    X(PH_EVENT_TICK, "tick", PH_PRIORITY_SYSTEM)                     \
    X(PH_EVENT_JOB, "job", PH_PRIORITY_SYSTEM)                       \
    X(PH_EVENT_LINKED, "linked", PH_PRIORITY_SYSTEM)                 \
    X(PH_EVENT_PEER_UP, "peer_up", PH_PRIORITY_SYSTEM)               \
    X(PH_EVENT_PEER_DOWN, "peer_down", PH_PRIORITY_SYSTEM)           \
    X(PH_EVENT_FRAME, "frame", PH_PRIORITY_SYSTEM)                   \
    X(PH_EVENT_NAME_TAKEN, "name_taken", PH_PRIORITY_SYSTEM)         \
    X(PH_EVENT_VIEW, "view", 0)                                      \
    X(PH_EVENT_PIN, "pin", PH_PRIORITY_LOCKED)                       \
    X(PH_EVENT_DRAIN, "drain", PH_PRIORITY_LOCKED)                   \
    X(PH_EVENT_LEAVE, "leave", PH_PRIORITY_SYSTEM)                   \
    X(PH_EVENT_RETRY_MOVE, "steer", PH_PRIORITY_LOCKED)              \
    X(PH_EVENT_MOVES, "moves", PH_PRIORITY_SYSTEM)                   \
    X(PH_EVENT_QUORUM, "quorum", PH_PRIORITY_SYSTEM)                 \
    X(PH_EVENT_SEND, "send", PH_PRIORITY_SYSTEM)                     \
    X(PH_EVENT_ANSWER, "answer", PH_PRIORITY_SYSTEM)                 \
    X(PH_EVENT_CONFLICT, "conflict", PH_PRIORITY_SYSTEM)             \
    X(PH_EVENT_JOURNAL, "journal", PH_PRIORITY_SYSTEM)               \
    X(PH_EVENT_OPTIONS, "options", PH_PRIORITY_SYSTEM)               \
    X(PH_EVENT_SHUTDOWN, "shutdown", PH_PRIORITY_SYSTEM)             \
    X(PH_EVENT_LOOKED, "looked", PH_PRIORITY_SYSTEM)                 \
    X(PH_EVENT_FORGET, "forget", PH_PRIORITY_LOCKED)                 \
    X(PH_EVENT_CHILD_SNAPSHOT, "child_snapshot", PH_PRIORITY_SYSTEM) \
    X(PH_EVENT_LOAD, "load", PH_PRIORITY_SYSTEM)                     \
    X(PH_EVENT_CHILD_CONSENTS, "child_consents", PH_PRIORITY_SYSTEM) \
    X(PH_EVENT_LIST_HELD, "list_held", PH_PRIORITY_SYSTEM)

enum ph_event_type {
#define PH_EVENT_ENUM(name, text, priority) name,
    PH_EVENT_MAP(PH_EVENT_ENUM)
#undef PH_EVENT_ENUM
        PH_EVENT_TYPES
};

const char *ph_event_name(enum ph_event_type);

#endif
