/* A constant set of ids. For one thread at a time. */
#ifndef PH_ENGINE_SPEC_ID_SET_H
#define PH_ENGINE_SPEC_ID_SET_H

#include <stdbool.h>

#include "engine/prochub.h"

struct ph_id_set;

struct ph_id_set *ph_id_set_create(struct ph_ids *ids); /* they are moved */
void ph_id_set_destroy(struct ph_id_set *);
bool ph_id_set_has(const struct ph_id_set *, const char *id);

#endif
