/*
 * A journal on disk: a file of records that grows, and is sometimes replaced by a new one. One
 * thread at a time. Calls block as long as the disk does.
 *
 * The file begins with "PHJRNL1\n". Each record has its length (32 bits), the XXH3 of its bytes (64
 * bits, both numbers little-endian) and the bytes.
 *
 * What was synced survives a crash of the machine. Of later writes a part may be in the file. What
 * follows the last complete record is therefore moved to PATH.torn. Damage in the middle costs only
 * the records that it affects (journal_scan.h), and the damaged file is kept as PATH.damaged. A new
 * file is called PATH.new until it is complete and synced, and is then renamed.
 *
 * A file that can be read but not written is opened, too. `fault` then says why, until a new file
 * has replaced it.
 */
#ifndef PH_ENGINE_NODE_JOURNAL_FILE_H
#define PH_ENGINE_NODE_JOURNAL_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/hub/ports.h"

struct ph_journal_file {
    char *path;
    uint64_t base;  /* of a relative path, which means nothing after an embedder's chdir */
    int fd, new_fd; /* new_fd -1: the file is not being replaced */
    uint64_t bytes, new_bytes;
    uint64_t emptyings; /* since it was opened */
    int fault;          /* error that prevents writing, or 0 */
    bool unsynced;
    struct ph_text gathered; /* records with their heads, for the next write */
    bool damaged, kept;      /* damage was found; the file has its second name */
};

/* What tells a journal's file, also after it has grown, from one that was cut or overwritten. All
 * files match a stamp of zeros. */
struct ph_journal_stamp {
    uint64_t bytes;
    uint64_t end_hash; /* of the last of these bytes */
    uint64_t emptyings;
};

/* Gets the contents of a journal, in their order. */
struct ph_journal_reader {
    void (*record)(void *arg, struct ph_text *record); /* moved */
    /* `text` describes the flaw and its place, for operators. `bytes` are those of an unreadable
     * place (moved), or NULL. */
    void (*flaw)(void *arg, enum ph_journal_flaw, struct ph_text *bytes, const char *text);
    void *arg;
};

/* Opens and reads a journal. Creates the file if there is none. PH_EREFUSED if it is no journal of
 * this format or too damaged: the file is then not changed. Otherwise -errno. The error names the
 * file, and says what to do. */
PH_MUST_CHECK int ph_journal_file_open(struct ph_journal_file *, const char *path,
                                       const struct ph_journal_reader *, struct ph_error *);
void ph_journal_file_close(struct ph_journal_file *);

/* Does what `verb` says. An APPEND is durable after the next sync. Returns 0, -errno, or
 * PH_EREFUSED if somebody has changed the file's size. After an error only a RENEW is possible. */
PH_MUST_CHECK int ph_journal_file_call(struct ph_journal_file *, enum ph_journal_verb,
                                       const struct ph_text *record);
/* In place of a call that is followed at once by another one with that verb: keeps the record, so
 * that both need one write. False: the call has to be made. */
bool ph_journal_file_defer(struct ph_journal_file *, enum ph_journal_verb,
                           const struct ph_text *record);
/* -ENOENT: somebody has removed or moved the file, so no restart would find the records.
 * PH_EREFUSED as above. */
PH_MUST_CHECK int ph_journal_file_sync(struct ph_journal_file *);

/* Leaves the stamp as it is if the file has a fault, or a size other than what was written. */
void ph_journal_file_stamp(const struct ph_journal_file *, struct ph_journal_stamp *);
/* Any thread. */
bool ph_journal_matches_stamp(int fd, const struct ph_journal_stamp *);

/* Only reads. Returns 1 if the journal has a record that passes the test, 0, or an error. */
int ph_journal_find(const char *path, bool (*test)(const struct ph_text *record));

/* Syncs the directory of a path, without which a new name may be lost in a crash. Returns 0 or
 * -errno. */
PH_MUST_CHECK int ph_journal_sync_directory(const char *path);
/* Has an open file lost that name, also to another file? NULL: its last name. */
bool ph_journal_is_removed(int fd, const char *path);

#endif
