/*
 * The last line that was seen of each child of one node, to recognise those that come again.
 *
 * It knows PH_LOG_MARKS_MAX children. Then it forgets those that have been silent longest, and
 * takes all their lines up to the newest forgotten one for seen. For one thread.
 */
#ifndef PH_IPC_COMMAND_LOG_MARKS_H
#define PH_IPC_COMMAND_LOG_MARKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/child/process/monitor.h"

enum { PH_LOG_MARKS_MAX = 4096 };

/* Begins with all zero. */
struct ph_log_marks {
    struct ph_log_mark *list; /* sorted by the hash of the id */
    size_t count;
    int64_t forgotten_ms;
};

void ph_log_marks_set(struct ph_log_marks *, const char *id, size_t length,
                      const struct ph_log_line *);
/* Was the line seen? */
bool ph_log_marks_cover(const struct ph_log_marks *, const char *id, size_t length,
                        const struct ph_log_line *);
void ph_log_marks_fini(struct ph_log_marks *);

#endif
