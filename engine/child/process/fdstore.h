/*
 * The named descriptors that a program has stored with its node (FDSTORE=1), oldest first.
 *
 * They outlive the program and are passed to its next instance. The spec's fdstore=N limits their
 * number. Of the name "state" only the newest is kept. Like systemd, the store drops a descriptor
 * whose peer is gone, but only when room is needed or before an instance starts: a hangup may
 * pass, as that of a FIFO between two writers does. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_FDSTORE_H
#define PH_ENGINE_CHILD_PROCESS_FDSTORE_H

#include <stdbool.h>
#include <stddef.h>

#include "engine/base/text.h"
#include "engine/child/process/foreign_fd.h"

#define PH_FD_STATE "state" /* name of the descriptor whose content is the state */

enum { PH_FD_NAME_MAX = 255 };

struct ph_stored {
    int fd;
    bool watched; /* dropped when its peer is gone */
    char *name;
};

struct ph_fdstore {
    struct ph_blocking *closers;
    struct ph_stored *stored;
    size_t count;
};

/* A valid name has 1 to 255 printable ASCII characters and no colon. */
bool ph_fdstore_name_is_valid(const char *name);

/* Drops the descriptors whose peer is gone. One poll looks at all. */
void ph_fdstore_sweep(struct ph_fdstore *);

/* Stores `fd`, or closes it. Returns NULL, also if the same descriptor is already stored, or the
 * reason for a refusal (static text). */
const char *ph_fdstore_put(struct ph_fdstore *, size_t limit, const char *name, int fd,
                           bool watched);

/* Drops the descriptors with that name. */
void ph_fdstore_remove(struct ph_fdstore *, const char *name);

/* Drops the copies of the socket `fd`, which may be -1. */
void ph_fdstore_remove_socket(struct ph_fdstore *, int fd);

/* Drops the descriptors whose peer is gone, then the newest ones beyond `limit`, the state last.
 * Returns the number of the latter, and appends their names to `names`, with colons between. */
size_t ph_fdstore_trim(struct ph_fdstore *, size_t limit, struct ph_text *names);

/* The newest descriptor with that name, which the store still owns; -1: none. */
int ph_fdstore_find(const struct ph_fdstore *, const char *name);

/* Drops all descriptors. */
void ph_fdstore_clear(struct ph_fdstore *);

#endif
