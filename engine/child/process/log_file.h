/*
 * The log file of an OS process (log=FILE): writing, rotating and reopening it.
 *
 * If the path leads to another file or to none, because logrotate has moved it or somebody has
 * removed it, ph_log_file_look opens the path again. So does a write, if another file is there. As
 * long as that fails, output goes to the old file. With a size limit FILE is renamed to FILE.1,
 * FILE.1 to FILE.2 …, between two lines. A line that is larger than the limit is cut at twice the
 * limit. A new file gets the owner and mode of the one before.
 *
 * Every call may wait for the disk, and for ever on a mount that does not answer. So logs.h makes
 * them on threads, one at a time for each file.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_LOG_FILE_H
#define PH_ENGINE_CHILD_PROCESS_LOG_FILE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/prochub.h"

struct ph_log_file {
    int fd; /* -1: not open */
    char *path;
    uint64_t max, keep; /* size limit (0: none), and number of old files */
    bool rotates;
    bool blocks;  /* `fd` is a pipe, socket or terminal that it shares with the node */
    bool is_pipe; /* or one of those */
    uint64_t size;
    bool in_line; /* the last line has no line feed yet */
    /* The last write has failed; no new file could be made; the full file could not be renamed.
     * Each is noted once while it lasts. */
    bool broken, stale, stuck;
    /* The last noted failure, for the caller to report and to clear. */
    const char *failed; /* what failed: "open", "write", "rotate"; or NULL */
    int error;
    /* The bytes that were written or that no reader wants, and the time of the last write. These
     * may be read while a call runs; relaxed, since they publish nothing. */
    atomic_ullong settled_bytes, written_ms;
};

/* Opens or creates the file at `path`. Returns 0 or -errno. A named pipe without a reader is no
 * error: it is opened once it has one. */
PH_MUST_CHECK int ph_log_file_open(struct ph_log_file *);
/* Reopens the file if it was moved or removed. */
void ph_log_file_look(struct ph_log_file *);
/* Output that cannot be written is lost. What follows it begins on a new line. */
void ph_log_file_write(struct ph_log_file *, const char *bytes, size_t length);
void ph_log_file_close(struct ph_log_file *);

#endif
