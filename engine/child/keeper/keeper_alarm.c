/* The alarm that continues a stopped keeper. A stop (SIGSTOP) cannot be caught or blocked, but the
 * kernel ends it when a timer sends SIGCONT. That works also if the node is stopped or dead. */
#include <signal.h>

#include "engine/child/keeper/keeper.h"

enum { PERIOD_MS = 1000, APART_MS = 100 };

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
    int ms = within_ms >= 0 && within_ms < PERIOD_MS ? within_ms : PERIOD_MS;
    for (size_t i = 0; i < keeper->alarm_count; i++, ms += APART_MS) {
        const struct itimerspec times = {
            .it_value = {ms / 1000, ms % 1000 * 1000000L + 1}, /* 0 would turn it off */
            .it_interval = {.tv_sec = PERIOD_MS / 1000},
        };
        timer_settime(keeper->alarms[i], 0, &times, NULL);
    }
}
