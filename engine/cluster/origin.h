/*
 * Where a child was that this node takes over. The history of a lost node is lost with it, so only
 * the record `child_taken_over` says that. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_ORIGIN_H
#define PH_ENGINE_CLUSTER_ORIGIN_H

#include "engine/base/limits.h"
#include "engine/cluster/entry.h"

struct ph_hub;

/* The last such text about a member, and what it says. Most children differ only in their time. */
struct ph_origin {
    uint64_t for_ms;
    uint32_t instance;
    enum ph_state state;
    size_t time_at; /* where the time begins in the text; 0: there was no text yet */
    char text[PH_NAME_MAX + 96];
};

/* Writes the record, if the child was on a node outside of the view. Returns the number of the
 * record, or 0. */
uint64_t ph_origin_record(struct ph_hub *, const struct ph_entry *);

#endif
