/* The borders of fds.h, computed from the present limit at each call, because it may be changed at
 * run time. */
#include "engine/base/fds.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

size_t ph_fds_limit(void)
{
    struct rlimit limit;
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 1024;
}

static size_t border(enum ph_fds_user user)
{
    /* The part of the limit above the user's border: one fourth, one eighth, one sixteenth. */
    static const size_t left_to_others[PH_FDS_USERS] = {
        [PH_FDS_CHILDREN] = 4, [PH_FDS_CLIENTS] = 8, [PH_FDS_LINKS] = 16};
    size_t limit = ph_fds_limit(), part = left_to_others[user];
    return limit - (part ? limit / part : 0);
}

bool ph_fds_fit(int fd, enum ph_fds_user user)
{
    return fd >= 0 && (size_t)fd < border(user);
}

/* Searches from the top, where the free numbers are unless the node is nearly full. */
bool ph_fds_are_free(enum ph_fds_user user, size_t count)
{
    for (size_t fd = border(user); fd > 0 && count > 0; fd--)
        count -= fcntl((int)(fd - 1), F_GETFD) < 0;
    return count == 0;
}

int ph_fds_spare(void)
{
    return eventfd(0, EFD_CLOEXEC);
}

bool ph_fds_have_room(enum ph_fds_user user)
{
    int fd = ph_fds_spare();
    if (fd >= 0)
        close(fd);
    return ph_fds_fit(fd, user);
}
