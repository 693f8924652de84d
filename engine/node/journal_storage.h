/*
 * A journal in an embedder's storage, with the calls of journal_file.h. One thread at a time.
 *
 * Records wait in memory: those of APPEND until the next sync, those of a renewal until its
 * REPLACE.
 */
#ifndef PH_ENGINE_NODE_JOURNAL_STORAGE_H
#define PH_ENGINE_NODE_JOURNAL_STORAGE_H

#include "engine/node/journal_file.h"
#include "engine/strategies.h"

struct ph_journal_storage;

/* Reads the hub's records. The table must outlive the journal. */
PH_MUST_CHECK int ph_journal_storage_open(const struct ph_storage *, const char *hub,
                                          const struct ph_journal_reader *,
                                          struct ph_journal_storage **, struct ph_error *);
void ph_journal_storage_close(struct ph_journal_storage *);

PH_MUST_CHECK int ph_journal_storage_call(struct ph_journal_storage *, enum ph_journal_verb,
                                          const struct ph_text *record);
PH_MUST_CHECK int ph_journal_storage_sync(struct ph_journal_storage *);
uint64_t ph_journal_storage_bytes(const struct ph_journal_storage *); /* of all stored records */

#endif
