#include "ipc/link/link_abort.h"

#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/fds.h"

static bool leads_to(int fd, const struct ph_endpoint *peer)
{
    struct ph_endpoint found = {.length = sizeof found.address};
    char one[PH_ENDPOINT_MAX + 1], other[PH_ENDPOINT_MAX + 1];
    if (getpeername(fd, (struct sockaddr *)&found.address, &found.length) < 0 ||
        found.address.ss_family != peer->address.ss_family)
        return false;
    ph_endpoint_format(&found, one);
    ph_endpoint_format(peer, other);
    return strcmp(one, other) == 0;
}

static void set_resets(int fd, bool resets)
{
    const struct linger linger = {.l_onoff = resets};
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
}

void ph_link_hold(struct ph_link_hold *hold, int fd, const struct ph_endpoint *peer)
{
    ph_link_abort(hold);
    if (!leads_to(fd, peer)) /* closing the copy of a file would end the locks on it */
        return;
    hold->copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    hold->held = hold->copy >= 0;
    if (!hold->held)
        set_resets(fd, true);
    else if (!leads_to(hold->copy, peer))
        ph_link_release(hold);
    else if (!ph_fds_fit(hold->copy, PH_FDS_LINKS))
        ph_link_abort(hold);
    else /* late news of an earlier connection with this number may have set it to reset */
        set_resets(hold->copy, false);
}

void ph_link_abort(struct ph_link_hold *hold)
{
    if (hold->held)
        set_resets(hold->copy, true);
    ph_link_release(hold);
}

void ph_link_release(struct ph_link_hold *hold)
{
    if (hold->held)
        close(hold->copy);
    hold->held = false;
}
