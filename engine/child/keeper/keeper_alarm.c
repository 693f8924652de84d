/* The alarm that continues a stopped keeper. A stop (SIGSTOP) cannot be caught or blocked, but the
 * kernel ends it when a timer sends SIGCONT. That works also if the node is stopped or dead. */
#include <signal.h>

#include "engine/child/keeper/keeper.h"

enum { PERIOD_S = 1, NS_PER_MS = 1000000 };

/* The kernel repeats a timer only if its signal is delivered. */
static void take_signal(int number)
{
    (void)number;
}

void ph_keeper_alarm_init(struct ph_keeper *keeper)
{
    struct sigaction action = {.sa_handler = take_signal, .sa_flags = SA_RESTART};
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGCONT};
    sigset_t wanted;
    sigemptyset(&wanted);
    sigaddset(&wanted, SIGCONT);
    sigaction(SIGCONT, &action, NULL);
    sigprocmask(SIG_UNBLOCK, &wanted, NULL);
    while (keeper->alarm_count < PH_KEEPER_ALARMS &&
           timer_create(CLOCK_MONOTONIC, &event, &keeper->alarms[keeper->alarm_count]) == 0)
        keeper->alarm_count++;
}

/* A stop discards a SIGCONT that is pending, and its timer then stands still. So another one
 * follows. */
void ph_keeper_alarm_set(const struct ph_keeper *keeper, int within_ms)
{
    struct itimerspec times = {.it_value.tv_sec = PERIOD_S, .it_interval.tv_sec = PERIOD_S};
    if (within_ms >= 0 && within_ms < PERIOD_S * 1000) /* not 0, which would turn it off */
        times.it_value = (struct timespec){.tv_nsec = (long)within_ms * NS_PER_MS + 1};
    for (size_t i = 0; i < keeper->alarm_count; i++, times.it_value.tv_sec += PERIOD_S)
        timer_settime(keeper->alarms[i], 0, &times, NULL);
}
