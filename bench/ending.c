#include "bench/ending.h"

#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/thread.h"

/* A signal that is ignored, as under nohup, would be kept while it is blocked: it is left alone. */
void ph_ending_hold(struct ph_ending *ending)
{
    static const int signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    sigset_t held;
    sigemptyset(&held);
    for (size_t i = 0; i < PH_COUNT_OF(signals); i++)
        if (!ph_signal_is_ignored(signals[i]))
            sigaddset(&held, signals[i]);
    ending->fd = signalfd(-1, &held, SFD_CLOEXEC);
    if (ending->fd >= 0)
        pthread_sigmask(SIG_BLOCK, &held, &ending->before);
}

bool ph_ending_has_come(const struct ph_ending *ending)
{
    return poll(&(struct pollfd){.fd = ending->fd, .events = POLLIN}, 1, 0) > 0;
}

void ph_ending_release(const struct ph_ending *ending)
{
    if (ending->fd < 0)
        return;
    close(ending->fd);
    pthread_sigmask(SIG_SETMASK, &ending->before, NULL);
}
