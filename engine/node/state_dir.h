/*
 * The state directory of a node, and the thread that writes to it. Everything in it survives a
 * crash.
 *
 *   lock              held while a node uses the directory
 *   node              the node's name, the incarnation of its last start, and the latest version of
 *                     prochub that has used the directory
 *   hub-NAME.journal  the intents of that hub (journal_file.h, cluster/journal.h)
 *   configuration     the children that the program's configuration named last; written by it
 *   origin            ties it to its copies (state_copy.h), if it has any
 *
 * With an embedder's storage there is only the thread, and no directory (journal_storage.h).
 *
 * One thread writes for all hubs, so that no other thread ever waits for the disk. It takes all
 * calls that have accumulated, does them in order, syncs once and answers. Their number is limited
 * by the hubs (cluster/journal.c). `lock` is held only briefly, never during a call.
 *
 * A full or read-only disk does not prevent a node from starting with what can be read. What could
 * not be written is written when the disk has space. A journal that is removed, moved or resized
 * counts as a fault of the disk at its next change.
 */
#ifndef PH_ENGINE_NODE_STATE_DIR_H
#define PH_ENGINE_NODE_STATE_DIR_H

#include <stdint.h>

#include "engine/base/text.h"
#include "engine/hub/ports.h"
#include "engine/node/journal_file.h"
#include "engine/node/state_copy.h"
#include "engine/strategies.h"

struct ph_state_dir;
struct ph_journal_writer;

/* Opens and locks the directory for a node, and starts the thread. Creates it if it is missing
 * (mode 0700). `incarnation` is the lowest one that the node may get. The directory raises it above
 * all earlier ones: see ph_state_dir_incarnation. PH_EREFUSED if another node uses or owns the
 * directory, otherwise -errno. */
PH_MUST_CHECK int ph_state_dir_open(const char *path, const char *node, uint64_t incarnation,
                                    struct ph_state_dir **, struct ph_error *);
/* The same without a directory. The table is copied. PH_EUSAGE if it lacks a function. */
PH_MUST_CHECK int ph_state_dir_open_storage(const struct ph_storage *, struct ph_state_dir **,
                                            struct ph_error *);
/* Before the first journal is opened: all are copied to that directory. */
PH_MUST_CHECK int ph_state_dir_copy_to(struct ph_state_dir *, const char *path, struct ph_error *);
/* The file `configuration` has been written, and is due for a copy. NULL is allowed. */
void ph_state_dir_note_configuration(struct ph_state_dir *);
/* Any thread, waits for the disk: was the directory moved or removed, and has another node begun at
 * its path? Nothing may be written there then. NULL is allowed. */
bool ph_state_dir_is_taken(const struct ph_state_dir *);
uint64_t ph_state_dir_incarnation(const struct ph_state_dir *);
/* The descriptor of the directory's lock, for prochub-keeper, which holds a copy. */
int ph_state_dir_lock(const struct ph_state_dir *);
/* Closes the directory. No journal may be open. NULL is allowed. Waits for the disk. Sets
 * `uncopied` as ph_state_copy_end does. */
void ph_state_dir_close(struct ph_state_dir *, struct ph_error *uncopied);

/* The result of all calls up to `done`. Called on the directory's thread, and must not block. */
struct ph_journal_answer {
    struct ph_journal_mark done;
    int code;         /* 0, or the error of the call `done` */
    const char *text; /* the error as a text for operators; borrowed */
    bool renewed;     /* the calls included a REPLACE */
    uint64_t bytes;   /* present size of the journal */
};

struct ph_journal_owner {
    struct ph_journal_reader reader; /* gets the records in ph_journal_open */
    void (*done)(void *arg, const struct ph_journal_answer *);
    ph_copy_news_fn copied; /* only needed after ph_state_dir_copy_to */
    void *arg;
};

/* Opens and reads the journal of a hub. Errors as in ph_journal_file_open, and PH_EREFUSED if the
 * directory is taken. */
PH_MUST_CHECK int ph_journal_open(struct ph_state_dir *, const char *hub,
                                  const struct ph_journal_owner *, struct ph_journal_writer **,
                                  struct ph_error *);
/* Begins its copies, if the directory has any. The owner may get news of them at once. */
void ph_journal_begin_copies(struct ph_journal_writer *, const char *hub);
/* Only before the first call: the size of the journal, and the error that prevents writing, or 0.
 * `why` gets the error as a text for operators. All calls are then dropped until a RENEW. */
uint64_t ph_journal_bytes(const struct ph_journal_writer *);
int ph_journal_fault(const struct ph_journal_writer *, struct ph_text *why);
/* Any thread: queues a call. The record is moved. */
void ph_journal_call(struct ph_journal_writer *, enum ph_journal_verb, struct ph_journal_mark,
                     struct ph_text *record);
/* Waits until all calls are done, and closes the journal. NULL is allowed. */
void ph_journal_close(struct ph_journal_writer *);

#endif
