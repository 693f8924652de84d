/*
 * The latest output of an OS process: lines in a ring buffer of limited size.
 *
 * The output comes in pieces from two streams. The unfinished line of a stream is stored separately
 * until its line feed comes, it has PH_LOG_LINE_MAX bytes (then it is cut between two
 * characters and marked partial) or the stream is flushed. If there is no room the oldest lines are
 * dropped and counted. Memory is allocated as needed, up to the capacity. Without a lock: that is
 * the owner's task.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_LOGRING_H
#define PH_ENGINE_CHILD_PROCESS_LOGRING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/child/process/monitor.h"

enum { PH_LOG_LINE_MAX = 8 * 1024, PH_LOG_STREAMS = 2 };

struct ph_logring {
    char *bytes;
    size_t size;     /* allocated */
    size_t capacity; /* limit for `size` */
    size_t first, used;
    uint64_t next_seq; /* of the next line; 0 stands for 1 */
    uint64_t lines;    /* in the ring */
    /* The line behind the last copy, so that the next piece needs no search. Its place counts the
     * dropped bytes, too. */
    uint64_t resume_seq, resume_at, dropped_bytes;
    struct ph_logtail {
        char *bytes; /* the unfinished line, PH_LOG_LINE_MAX */
        size_t length;
    } tails[PH_LOG_STREAMS];
};

/* Sets the capacity in bytes. A zeroed ring has none, and only counts lines. If the capacity
 * shrinks, lines that do not fit any more are dropped. */
void ph_logring_set_capacity(struct ph_logring *, size_t capacity);
void ph_logring_fini(struct ph_logring *);

/* Adds bytes of stdout (`error` false) or stderr. */
void ph_logring_write(struct ph_logring *, bool error, const char *bytes, size_t length,
                      int64_t wall_ms);
/* Completes the unfinished lines, because an instance has ended. */
void ph_logring_flush(struct ph_logring *, int64_t wall_ms);

uint64_t ph_logring_last(const struct ph_logring *);    /* seq of the newest line; 0: none yet */
uint64_t ph_logring_dropped(const struct ph_logring *); /* number of dropped lines */

/* Copies the newest `limit` lines (0: all) with seq > `after` into `out`, oldest first, as many as
 * fit into `bytes` (at least PH_LOGCOPY_MIN). Each is a struct ph_logcopy, its text and padding.
 * Returns the bytes used. `*more`: newer lines did not fit. */
struct ph_logcopy {
    uint64_t seq;
    int64_t wall_ms;
    uint32_t length;
    bool error, partial;
};
enum { PH_LOGCOPY_MIN = sizeof(struct ph_logcopy) + PH_LOG_LINE_MAX + 8 };

size_t ph_logring_copy(struct ph_logring *, uint64_t after, size_t limit, char *out, size_t bytes,
                       bool *more);
/* The size of a copied line with a text of that length. */
size_t ph_logcopy_bytes(size_t length);

#endif
