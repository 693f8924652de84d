#include "engine/child/process/foreign_fd.h"

#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

struct closing {
    struct ph_blocking_job job;
    int fd;
};

/* A time without limit may read as a negative one. */
static bool lingers(int fd)
{
    struct linger linger = {0};
    int listens = 0;
    getsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, &(socklen_t){sizeof linger});
    if (!linger.l_onoff || !linger.l_linger)
        return false;
    getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){sizeof listens});
    return !listens;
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
    if (!lingers(fd)) {
        close(fd);
        return;
    }
    struct closing *closing = ph_alloc(sizeof *closing);
    *closing = (struct closing){.job = {.run = run, .done = forget, .lost = forget}, .fd = fd};
    ph_blocking_begin(closers, &closing->job);
}
