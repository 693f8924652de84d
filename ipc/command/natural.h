/* The natural order of texts, in which numbers count by their value: w-2 < w-10. Any thread. */
#ifndef PH_IPC_COMMAND_NATURAL_H
#define PH_IPC_COMMAND_NATURAL_H

#include "engine/prochub.h"

/* Only equal texts are equal. */
int ph_natural_compare(const char *a, const char *b);

/* Sorts the ids and drops duplicates. Meanwhile it needs 32 bytes for each, and a second list. */
void ph_natural_sort(struct ph_ids *);

#endif
