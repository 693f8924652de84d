/*
 * Children of the journal whose lines were edited or removed while the node was down. Their former
 * programs must not run once more, so this node starts none of them until the hub has its line,
 * another node names it, or the whole configuration has been applied.
 *
 * Part of a hub's cluster half (cluster.h); the hub's actor only. Memory grows with those lines.
 */
#ifndef PH_ENGINE_CLUSTER_OUTDATED_H
#define PH_ENGINE_CLUSTER_OUTDATED_H

#include <stdbool.h>
#include <stddef.h>

struct ph_entry;
struct ph_event;
struct ph_hub;

struct ph_outdated {
    struct ph_id_map *children; /* NULL: none */
    bool applied;               /* the configuration has posted all its requests */
};

/* For ph_hub_outdate and ph_hub_release_outdated (host.h). */
void ph_cluster_on_outdated(struct ph_hub *, struct ph_event *);
void ph_cluster_on_released(struct ph_hub *, struct ph_event *);

/* The hub is about to apply the line of that child. It need not have a cluster half. */
void ph_outdated_release(struct ph_hub *, const char *id, size_t length);

/* Must the start of the child wait? Then the next look is arranged. */
bool ph_outdated_holds(struct ph_hub *, const struct ph_entry *);

void ph_outdated_fini(struct ph_outdated *);

#endif
