#include "bench/scratch.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/thread.h"

enum { DESCRIPTORS = 8 };

/* A signal that is ignored, as under nohup, would be kept while it is blocked: it is left alone. */
static int hold_signals(sigset_t *before)
{
    static const int ending[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    sigset_t held;
    sigemptyset(&held);
    for (size_t i = 0; i < PH_COUNT_OF(ending); i++)
        if (!ph_signal_is_ignored(ending[i]))
            sigaddset(&held, ending[i]);
    int fd = signalfd(-1, &held, SFD_CLOEXEC);
    if (fd >= 0)
        pthread_sigmask(SIG_BLOCK, &held, before);
    return fd;
}

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(path);
}

int ph_scratch_init(struct ph_scratch *scratch, struct ph_error *error)
{
    static const char name[] = "/prochub-bench.XXXXXX";
    const char *above = getenv("TMPDIR");
    if (!above || above[0] != '/' || strlen(above) + sizeof name > sizeof scratch->path)
        above = "/tmp";
    snprintf(scratch->path, sizeof scratch->path, "%s%s", above, name);
    scratch->signal_fd = hold_signals(&scratch->before);
    if (scratch->signal_fd >= 0 && mkdtemp(scratch->path))
        return 0;
    int rc = -errno;
    ph_scratch_release(scratch);
    return ph_error_set(error, rc, "cannot make a directory in %s: %s", above, ph_error_text(rc));
}

void ph_scratch_fini(const struct ph_scratch *scratch)
{
    if (scratch->signal_fd >= 0)
        ph_scratch_remove(scratch->path);
    ph_scratch_release(scratch);
}

void ph_scratch_release(const struct ph_scratch *scratch)
{
    if (scratch->signal_fd < 0)
        return;
    close(scratch->signal_fd);
    pthread_sigmask(SIG_SETMASK, &scratch->before, NULL);
}

void ph_scratch_remove(const char *path)
{
    nftw(path, remove_one, DESCRIPTORS, FTW_DEPTH | FTW_PHYS);
}
