/*
 * The identity of a program: what the user database says about its user= and group=.
 *
 * The database may be a server that does not answer, and the monitor passes the lease on. So an
 * identity is looked up once for each instance, on another thread (preparation.h), and the commands
 * of its checks get a copy. Any thread.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_IDENTITY_H
#define PH_ENGINE_CHILD_KEEPER_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "engine/child/keeper/environ.h"
#include "engine/child/kind.h"

/* All zero: that of the node. */
struct ph_identity {
    uid_t uid;
    gid_t gid;
    gid_t *groups;
    uint32_t group_count;
    bool changes;                /* the above have to be set */
    struct ph_environ variables; /* HOME, USER, LOGNAME and SHELL of a user= */
};

/* Either name may be NULL; a `group` without `user` becomes the only group. May wait for the user
 * database. On failure returns a negative code and fills `failure` as PH_EXIT_EXEC. */
PH_MUST_CHECK int ph_identity_find(const char *user, const char *group, struct ph_identity *,
                                   struct ph_exit *failure);
struct ph_identity ph_identity_copy(const struct ph_identity *);
void ph_identity_fini(struct ph_identity *);

/* Is it certain that a program of another user than the node's may not enter that directory, or
 * execute that file? Only modes on local file systems are certain, and only without an access
 * control list. May wait for files. */
bool ph_identity_is_barred(const struct ph_identity *, const char *path);

#endif
