/*
 * Shares the file descriptors that a node may open (RLIMIT_NOFILE) between their users, so that
 * children, clients and links never take the last one. Any thread.
 *
 * The kernel always gives the lowest free number. A user that closes every descriptor above its own
 * border therefore leaves the numbers above it to the others, and nobody has to count. The borders
 * are:
 *
 *   3/4 of the limit     children
 *   7/8                  clients of the control socket, hooks
 *   15/16                links
 *   the whole limit      the node itself: journal, keeper, …
 */
#ifndef PH_ENGINE_BASE_FDS_H
#define PH_ENGINE_BASE_FDS_H

#include <stdbool.h>
#include <stddef.h>

enum ph_fds_user { PH_FDS_CHILDREN, PH_FDS_CLIENTS, PH_FDS_LINKS, PH_FDS_ALL, PH_FDS_USERS };

/* May the user keep a descriptor with this number? PH_FDS_ALL is the node itself. */
bool ph_fds_fit(int fd, enum ph_fds_user);
/* Would the next descriptor that is opened be below the user's border? */
bool ph_fds_have_room(enum ph_fds_user);
/* Are so many numbers below it unused? Opens none. Takes a system call for each used one that it
 * passes, so it is not for a thread that others wait for. */
bool ph_fds_are_free(enum ph_fds_user, size_t count);

/* RLIMIT_NOFILE of this process. */
size_t ph_fds_limit(void);

/* The advice for operators in messages about this limit. */
#define PH_FDS_CURE "raise LimitNOFILE= of its service, or `ulimit -n`"
/* Why a child cannot start: a format that takes ph_fds_limit(). */
#define PH_FDS_NONE_FOR_CHILD                                                                \
    "no descriptor is left for it: of the %zu that the node may have, a quarter is not for " \
    "children; " PH_FDS_CURE

/* Opens a descriptor only to hold it in reserve. When no other is left, a server closes it, accepts
 * one waiting client and refuses it. Otherwise that client would wait for ever, and poll would
 * return at once again and again, because its connection stays pending. */
int ph_fds_spare(void);

#endif
