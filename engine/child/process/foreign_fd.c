#include "engine/child/process/foreign_fd.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

struct closing {
    struct ph_blocking_job job;
    int fd;
};

/* -1: it is no socket. */
static int socket_option(int fd, int name)
{
    int value = 0;
    return getsockopt(fd, SOL_SOCKET, name, &value, &(socklen_t){sizeof value}) < 0 ? -1 : value;
}

/* None of these questions goes to the file system of the descriptor. */
static bool closes_at_once(int fd)
{
    struct linger linger = {0};
    int domain = socket_option(fd, SO_DOMAIN);
    if (domain < 0) /* a pipe, or a file in memory */
        return fcntl(fd, F_GETPIPE_SZ) >= 0 || fcntl(fd, F_GET_SEALS) >= 0;
    if (socket_option(fd, SO_ACCEPTCONN) > 0)
        return true;
    if (domain == AF_UNIX) /* unread messages may carry descriptors, which are closed with it */
        return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) == 0;
    getsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, &(socklen_t){sizeof linger});
    return !linger.l_onoff;
}

static void run(struct ph_blocking_job *job)
{
    close(ph_container_of(job, struct closing, job)->fd);
}

/* If the monitor ends while all threads hang, a descriptor that still waits stays open. */
static void forget(struct ph_blocking_job *job)
{
    ph_free(ph_container_of(job, struct closing, job));
}

void ph_foreign_fd_close(struct ph_blocking *closers, int fd)
{
    if (closes_at_once(fd)) {
        close(fd);
        return;
    }
    struct closing *closing = ph_alloc(sizeof *closing);
    *closing = (struct closing){.job = {.run = run, .done = forget, .lost = forget}, .fd = fd};
    ph_blocking_begin(closers, &closing->job);
}
