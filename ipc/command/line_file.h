/*
 * The file in the state directory that lists the children of the configuration (configuration.h).
 *
 * It has a line `HASH HUB/ID` for each child. After those comes a line for each one that had been
 * stopped, or had ended, when the node ended; earlier versions stop reading there. Any thread.
 */
#ifndef PH_IPC_COMMAND_LINE_FILE_H
#define PH_IPC_COMMAND_LINE_FILE_H

#include <stdint.h>
#include <stdio.h>

#include "engine/prochub.h"

struct ph_line_file_calls {
    void (*line)(void *arg, const char *hub, const char *id, uint64_t hash);
    void (*ended)(void *arg, const char *hub, const char *id);
};

/* Reads up to the first line that is not valid. A missing file is empty. 0 or -errno. */
PH_MUST_CHECK int ph_line_file_read(const char *path, const struct ph_line_file_calls *, void *arg);

/* Replaces the file by what `fill` puts, all or nothing. 0 or -errno. */
PH_MUST_CHECK int ph_line_file_write(const char *path, void (*fill)(void *arg, FILE *), void *arg);
void ph_line_file_put(FILE *, const char *key, uint64_t hash); /* `key` is HUB/ID */
void ph_line_file_put_ended(FILE *, const char *key);

#endif
