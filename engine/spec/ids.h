/* What the engine does with lists of ids beyond prochub.h. Any thread, for a list of its own. */
#ifndef PH_ENGINE_SPEC_IDS_H
#define PH_ENGINE_SPEC_IDS_H

#include "engine/prochub.h"

/* Makes room for that many bytes in all, since the copy of a long list takes longer than a step of
 * a hub. Without the memory nothing happens: ph_ids_add reports a lack. */
void ph_ids_expect(struct ph_ids *, size_t bytes);

/* Adds copies of all ids of another list, or none: PH_ELIMIT, -ENOMEM. */
PH_MUST_CHECK int ph_ids_add_all(struct ph_ids *, const struct ph_ids *others);

#endif
