/*
 * Labels: the tags and metadata that alter hooks have given to a child, made known to all nodes.
 *
 * An intent contains the spec as it was requested. Alter hooks change the spec only for the
 * instance on their own node, with one exception: labels must be the same everywhere, because the
 * whole hub selects children by them. So the child's node sends the labels with its placement, and
 * all nodes show them instead of the requested ones. A node starts a child with these labels after
 * a move or a takeover, but for those that its hooks change. Hooks always begin with the requested
 * spec, so that nothing is altered twice.
 *
 * Labels end with a new spec or a stop. If two instances have different ones, those of the higher
 * epoch count. Members with protocol 1 neither send nor receive labels.
 *
 * The hub's actor only, except for ph_labels_shown_rcu.
 */
#ifndef PH_ENGINE_CLUSTER_LABELS_H
#define PH_ENGINE_CLUSTER_LABELS_H

#include <stdint.h>

#include "engine/base/pack.h"
#include "engine/cluster/entry.h"

struct ph_hub;

/* The wanted spec with its labels; NULL: the child is stopped. Any thread, in a read section. */
struct ph_spec *ph_labels_shown_rcu(const struct ph_entry *);

/* Takes over the labels of the child here. The second function adapts them when the intent has
 * changed. */
void ph_labels_note_own(struct ph_hub *, struct ph_entry *);
void ph_labels_review(struct ph_hub *, struct ph_entry *);

/* The clock of the intent that the labels of that instance belong to. 0: it has none, so there is
 * nothing to pack. */
uint64_t ph_labels_of(const struct ph_entry *, uint64_t epoch);
void ph_labels_pack(const struct ph_entry *, struct ph_text *out);

/* Reads the labels of an instance on another node. They belong to the intent with the clock
 * `wanted`; 0: there are none in the frame. Without an entry or an epoch they are skipped. */
void ph_labels_read(struct ph_hub *, struct ph_entry *, uint64_t epoch, uint64_t wanted,
                    struct ph_unpack *);

#endif
