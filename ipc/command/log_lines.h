/*
 * The output lines of several children: collected, sorted by time, and encoded for other nodes.
 *
 * At most PH_LOG_LINES_BYTES are kept; further lines are only counted. Lines of the same
 * millisecond stay in the order in which they were added. For one thread.
 */
#ifndef PH_IPC_COMMAND_LOG_LINES_H
#define PH_IPC_COMMAND_LOG_LINES_H

#include "engine/base/text.h"
#include "engine/child/process/monitor.h"

enum { PH_LOG_LINES_BYTES = 64 * 1024 * 1024 };

struct ph_log_entry {
    size_t at;     /* offset of the id in `bytes`; the text follows it */
    size_t number; /* position in the order of adding */
    size_t id_length;
    struct ph_log_line line; /* without `text` */
};

struct ph_log_lines {
    struct ph_text bytes;
    struct ph_log_entry *entries;
    size_t count, capacity;
    uint64_t dropped; /* lines that did not fit */
};

void ph_log_lines_add(struct ph_log_lines *, const char *id, size_t id_length,
                      const struct ph_log_line *); /* copied */
void ph_log_lines_sort(struct ph_log_lines *);
void ph_log_lines_clear(struct ph_log_lines *);
/* Removes the first `count` lines. */
void ph_log_lines_drop(struct ph_log_lines *, size_t count);
void ph_log_lines_fini(struct ph_log_lines *);

/* Gets line `index` and returns its id, which has no NUL at its end. Both texts are borrowed. */
const char *ph_log_lines_at(const struct ph_log_lines *, size_t index, size_t *id_length,
                            struct ph_log_line *);

/* Encodes a line for another node: "TIME SEQ FLAGS ID", a tab, the text and a line feed.
 * ph_log_lines_unpack adds such lines, and skips invalid ones. */
void ph_log_line_pack(struct ph_text *out, const char *id, const struct ph_log_line *);
void ph_log_lines_unpack(struct ph_log_lines *, const char *bytes, size_t length);

/* Encodes that all lines were sent which had been written when that many probes had come: "sent
 * PROBES" and a line feed. It has no tab, so ph_log_lines_unpack skips it in every version. */
void ph_log_receipt_pack(struct ph_text *out, uint64_t probes);
/* False: the bytes are something else than one receipt. */
bool ph_log_receipt_unpack(const char *bytes, size_t length, uint64_t *probes);

#endif
