/*
 * The heirs of a node: the members that stayed when it ended and emptied its journal. They know
 * what it has forgotten, such as that a service of its configuration was stopped. So the emptied
 * journal names them, and at its next start the node waits for them (meet.c), also if it has no
 * seed. It calls them, too, unless its seeds have changed: then it may be meant for another
 * cluster. They are forgotten when the wait is over.
 *
 * At most PH_MEMBERS_MAX. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_HEIRS_H
#define PH_ENGINE_CLUSTER_HEIRS_H

#include <stdbool.h>

#include "engine/base/pack.h"
#include "engine/base/text.h"

struct ph_cluster;
struct ph_hub;

/* The body of the record: the hash of the seeds, and an array of names and endpoints. */
void ph_heirs_pack(const struct ph_hub *, struct ph_text *record);
void ph_heirs_read(struct ph_hub *, struct ph_unpack *record);

/* Is one of them not in the view? */
bool ph_heirs_are_missing(struct ph_cluster *);
/* The wait is over. Records those who have not come, unless another node knows as much. */
void ph_heirs_forget(struct ph_hub *, bool informed);
/* Has the wait ended without one of them, or without what they knew? */
bool ph_heirs_were_missed(const struct ph_hub *);

#endif
