/*
 * Copies of a state directory's journals in another directory, for the day when all disks of a
 * cluster are lost. Any thread.
 *
 * A thread of its own copies each journal that has changed, as a whole, so a slow or dead mount
 * delays nothing else. It then pauses ten times as long as that took, from 1 s to 1 min. The
 * copies of a node are in the folder of its name, and each replaces the last one by a rename.
 *
 * The file `origin` has the same random text in both places. Copies with another origin are never
 * replaced: a node that has lost its disk would otherwise destroy them with an empty journal.
 * Nor is a copy that the journal does not begin with at the node's start, as after damage or with
 * an older directory: it gets the ending .1, .2 and so on. A file that does not match the stamp
 * which its writer gave last is not copied.
 *
 * When a journal was emptied, the copies of the nodes that have its children may be late or fail.
 * So its former copy gets the ending .handed-over, and stays until a later one with children gets
 * it.
 */
#ifndef PH_ENGINE_NODE_STATE_COPY_H
#define PH_ENGINE_NODE_STATE_COPY_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/hub/ports.h"
#include "engine/node/journal_file.h"
#include "engine/prochub.h"

struct ph_state_copy;
struct ph_copied_journal;

struct ph_state_copy_setup {
    const char *state_dir, *copy_dir, *node; /* copied */
    uint64_t token;       /* becomes the origin of a state directory without one */
    uint64_t patience_ms; /* a copy that takes longer is reported */
};

/* Starts its threads, and touches no file. Returns 0 or -errno. */
PH_MUST_CHECK int ph_state_copy_start(const struct ph_state_copy_setup *, struct ph_state_copy **);
/* Makes the last copies, but waits for them only for `patience_ms`. Sets the error, which may be
 * NULL, if a copy has remained behind its journal. NULL is allowed. */
void ph_state_copy_end(struct ph_state_copy *, struct ph_error *);

/* Must not block. */
typedef void (*ph_copy_news_fn)(void *arg, enum ph_copy_news, const char *text);

/* The file `configuration` is copied, too, if there is one, but never ahead of a journal. Its
 * failures are news for all journals, and so is a removed journal that holds it back. */
void ph_state_copy_note_configuration(struct ph_state_copy *);

/* The journal of that hub is copied from now on, the first time at once. Before the hub writes to
 * it, because it is compared with its former copy as it is now. */
struct ph_copied_journal *ph_state_copy_add(struct ph_state_copy *, const char *hub,
                                            struct ph_journal_stamp, ph_copy_news_fn, void *arg);
/* Before the journal is replaced or emptied: its stamp may be outdated until the next change. */
void ph_state_copy_expect_rewrite(struct ph_copied_journal *);
void ph_state_copy_note_change(struct ph_copied_journal *, struct ph_journal_stamp);
/* There are no news after this, but a last copy if one is due. That is tried until it works, the
 * journal is lost, or the hub is added again. */
void ph_state_copy_remove(struct ph_copied_journal *);

#endif
