#include "engine/child/keeper/identity.h"

#include <errno.h>
#include <grp.h>
#include <linux/magic.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/text.h"
#include "engine/child/keeper/capability.h"
#include "engine/child/keeper/exec_failure.h"
#include "engine/child/keeper/keeper_wire.h"

enum { USER_BYTES = 64 * 1024 };

struct user {
    struct passwd entry;
    bool known;
    const char *group; /* NULL: the user's own */
    gid_t gid;
    gid_t groups[PH_KEEPER_GROUPS_MAX];
    int group_count;
    char bytes[USER_BYTES]; /* memory for the texts of `entry` */
};

static int find_user(const char *name, struct user *user, struct ph_exit *failure)
{
    struct passwd *found = NULL;
    uint64_t number;
    int error = getpwnam_r(name, &user->entry, user->bytes, USER_BYTES, &found);
    if (!found && ph_parse_uint(name, UINT32_MAX - 1, &number))
        error = getpwuid_r((uid_t)number, &user->entry, user->bytes, USER_BYTES, &found);
    if (!found)
        return ph_exec_failure(failure, error ? error : PH_ENOTFOUND, "no user '%s'%s%s", name,
                               error ? ": " : "", error ? strerror(error) : "");
    user->known = true;
    user->gid = user->entry.pw_gid;
    return 0;
}

/* Finds a group by name or by number, because in containers a group may have no name. */
static int find_group(const char *name, struct user *user, struct ph_exit *failure)
{
    struct group entry, *found = NULL;
    uint64_t number;
    char *bytes = ph_alloc(USER_BYTES);
    int error = getgrnam_r(name, &entry, bytes, USER_BYTES, &found);
    bool known = found || ph_parse_uint(name, UINT32_MAX - 1, &number);
    user->gid = found ? entry.gr_gid : (gid_t)number;
    user->group = name;
    ph_free(bytes);
    if (known)
        return 0;
    return ph_exec_failure(failure, error ? error : PH_ENOTFOUND, "no group '%.100s'%s%s", name,
                           error ? ": " : "", error ? strerror(error) : "");
}

static int find_all(const char *name, const char *group, struct user *user, struct ph_exit *failure)
{
    int rc = name ? find_user(name, user, failure) : 0;
    if (rc == 0 && group)
        rc = find_group(group, user, failure);
    if (rc < 0)
        return rc;
    user->groups[0] = user->gid;
    user->group_count = user->known ? PH_KEEPER_GROUPS_MAX : 1;
    if (user->known &&
        getgrouplist(user->entry.pw_name, user->gid, user->groups, &user->group_count) < 0)
        return ph_exec_failure(failure, PH_ELIMIT, "user '%s' is in more than %d groups", name,
                               PH_KEEPER_GROUPS_MAX);
    return 0;
}

/* Must the user or groups be changed? Root always sets them. Any other user may not, and need not
 * if the node already runs as them. */
static bool changes(const struct user *user)
{
    bool other_user = user->known && geteuid() != user->entry.pw_uid;
    bool other_group = user->group && getegid() != user->gid;
    return other_user || other_group || (geteuid() == 0 && (user->known || user->group));
}

static gid_t *copy_groups(const gid_t *groups, size_t count)
{
    return count ? memcpy(ph_alloc(count * sizeof *groups), groups, count * sizeof *groups) : NULL;
}

static struct ph_identity identity_of(const struct user *user)
{
    struct ph_identity identity = {
        .uid = user->known ? user->entry.pw_uid : geteuid(),
        .gid = user->gid,
        .groups = copy_groups(user->groups, (size_t)user->group_count),
        .group_count = (uint32_t)user->group_count,
        .changes = changes(user),
    };
    const char *const variables[][2] = {{"HOME", user->entry.pw_dir},
                                        {"USER", user->entry.pw_name},
                                        {"LOGNAME", user->entry.pw_name},
                                        {"SHELL", user->entry.pw_shell}};
    for (size_t i = 0; i < PH_COUNT_OF(variables); i++)
        if (variables[i][1])
            ph_environ_set(&identity.variables, variables[i][0], variables[i][1]);
    return identity;
}

int ph_identity_find(const char *user, const char *group, struct ph_identity *identity,
                     struct ph_exit *failure)
{
    if (!user && !group) {
        *identity = (struct ph_identity){0};
        return 0;
    }
    struct user *found = ph_alloc(sizeof *found);
    int rc = find_all(user, group, found, failure);
    if (rc == 0)
        *identity = identity_of(found);
    ph_free(found);
    return rc;
}

struct ph_identity ph_identity_copy(const struct ph_identity *identity)
{
    struct ph_identity copy = *identity;
    copy.groups = copy_groups(identity->groups, identity->group_count);
    copy.variables = ph_environ_copy(&identity->variables);
    return copy;
}

void ph_identity_fini(struct ph_identity *identity)
{
    ph_free(identity->groups);
    ph_environ_fini(&identity->variables);
    *identity = (struct ph_identity){0};
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* A file server or a FUSE program may allow more than the mode says, and so may an ACL. */
static bool mode_decides(const char *path)
{
    static const uint32_t local[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,
                                     F2FS_SUPER_MAGIC, TMPFS_MAGIC,     OVERLAYFS_SUPER_MAGIC};
    struct statfs system;
    if (getxattr(path, "system.posix_acl_access", NULL, 0) >= 0 ||
        (errno != ENODATA && errno != EOPNOTSUPP) || statfs(path, &system) < 0)
        return false;
    for (size_t i = 0; i < PH_COUNT_OF(local); i++)
        if ((uint32_t)system.f_type == local[i])
            return true;
    return false;
}

static bool mode_bars(const struct ph_identity *identity, const char *path)
{
    struct stat status;
    if (stat(path, &status) < 0)
        return false;
    mode_t allowing = S_IXOTH | (status.st_uid == identity->uid ? S_IXUSR : 0);
    for (uint32_t i = 0; i < identity->group_count; i++) /* its own group is among them */
        allowing |= status.st_gid == identity->groups[i] ? S_IXGRP : 0;
    return !(status.st_mode & allowing) && mode_decides(path);
}

/* The names on the way are checked as they are written. What a link leads through is left out. */
bool ph_identity_is_barred(const struct ph_identity *identity, const char *path)
{
    if (!identity->changes || identity->uid == 0 || !ph_capability_needed_for(identity->uid))
        return false;
    if (ph_capability_passes_on(CAP_DAC_OVERRIDE) || ph_capability_passes_on(CAP_DAC_READ_SEARCH))
        return false;
    char *way = ph_copy_text(path, strlen(path));
    bool barred = *path != '/' && mode_bars(identity, ".");
    for (char *end = way + strlen(way); end && !barred; end = strrchr(way, '/')) {
        *end = '\0';
        barred = mode_bars(identity, way);
    }
    ph_free(way);
    return barred;
}
