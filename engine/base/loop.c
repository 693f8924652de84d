/* The event loop of the monitor, on epoll. A source without a descriptor (fd -1) has been
 * removed. */
#include "engine/base/loop.h"

#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "engine/base/limits.h"
#include "engine/base/waiter.h"
#include "engine/base/wheel.h"

int ph_loop_init(struct ph_loop *loop)
{
    *loop = (struct ph_loop){.next_ms = UINT64_MAX};
    loop->epoll = epoll_create1(EPOLL_CLOEXEC);
    return loop->epoll < 0 ? -errno : 0;
}

void ph_loop_fini(struct ph_loop *loop)
{
    close(loop->epoll);
}

int ph_loop_add(struct ph_loop *loop, struct ph_source *source, int fd, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = source};
    if (epoll_ctl(loop->epoll, EPOLL_CTL_ADD, fd, &event) < 0) {
        int rc = -errno;
        close(fd);
        source->fd = -1;
        return rc;
    }
    source->fd = fd;
    source->round = 0;
    return 0;
}

void ph_loop_modify(struct ph_loop *loop, struct ph_source *source, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = source};
    epoll_ctl(loop->epoll, EPOLL_CTL_MOD, source->fd, &event);
}

void ph_loop_remove(struct ph_loop *loop, struct ph_source *source)
{
    if (source->fd < 0)
        return;
    /* close() alone is not enough: epoll keeps the descriptor as long as another process has a copy
     * of it. */
    epoll_ctl(loop->epoll, EPOLL_CTL_DEL, source->fd, NULL);
    close(source->fd);
    source->fd = -1;
}

void ph_loop_pause(struct ph_loop *loop, struct ph_source *source)
{
    if (source->fd >= 0)
        epoll_ctl(loop->epoll, EPOLL_CTL_DEL, source->fd, NULL);
}

void ph_loop_resume(struct ph_loop *loop, struct ph_source *source, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = source};
    if (source->fd >= 0)
        epoll_ctl(loop->epoll, EPOLL_CTL_ADD, source->fd, &event);
}

void ph_alarm_set(struct ph_loop *loop, struct ph_alarm *alarm, uint64_t deadline_ms)
{
    alarm->deadline_ms = deadline_ms;
    if (deadline_ms < loop->next_ms)
        loop->next_ms = deadline_ms;
    if (alarm->link)
        return;
    alarm->next = loop->alarms;
    alarm->link = &loop->alarms;
    if (alarm->next)
        alarm->next->link = &alarm->next;
    loop->alarms = alarm;
}

void ph_alarm_limit(struct ph_loop *loop, struct ph_alarm *alarm, uint64_t after_ms,
                    uint64_t grace_ms)
{
    alarm->grace_ms = grace_ms;
    alarm->stalls = PH_STALLS_MAX;
    ph_alarm_set(loop, alarm, ph_deadline(ph_now_ms(), after_ms));
}

void ph_alarm_cancel(struct ph_alarm *alarm)
{
    if (!alarm->link)
        return;
    *alarm->link = alarm->next;
    if (alarm->next)
        alarm->next->link = alarm->link;
    alarm->link = NULL;
}

/* Removes an alarm that is due from the list and returns it. If there is none, notes when the next
 * one is due. A handler may set and cancel any alarm, so the search starts again after each one. */
static struct ph_alarm *take_due(struct ph_loop *loop, uint64_t now_ms)
{
    uint64_t next_ms = UINT64_MAX;
    for (struct ph_alarm *alarm = loop->alarms; alarm; alarm = alarm->next) {
        if (alarm->deadline_ms <= now_ms) {
            ph_alarm_cancel(alarm);
            return alarm;
        }
        if (alarm->deadline_ms < next_ms)
            next_ms = alarm->deadline_ms;
    }
    loop->next_ms = next_ms;
    return NULL;
}

static void allow_for_stall(struct ph_loop *loop, uint64_t now_ms)
{
    loop->stall_ms = now_ms;
    for (struct ph_alarm *alarm = loop->alarms; alarm; alarm = alarm->next) {
        uint64_t least_ms = ph_deadline(now_ms, alarm->grace_ms);
        if (alarm->stalls && alarm->deadline_ms < least_ms) {
            alarm->stalls--;
            alarm->deadline_ms = least_ms;
        }
    }
}

/* The thread blocks signals, so only a stop of the process interrupts its wait. Other stalls show
 * by an alarm that is late, or by handlers that took long. */
static void look_for_stall(struct ph_loop *loop, uint64_t woke_ms, bool interrupted)
{
    uint64_t now_ms = ph_now_ms();
    uint64_t since_ms = woke_ms < loop->next_ms ? woke_ms : loop->next_ms;
    if (since_ms < loop->stall_ms) /* `next_ms` may still be of the time before it */
        since_ms = loop->stall_ms;
    if (interrupted || now_ms >= ph_deadline(since_ms, PH_STALL_MS))
        allow_for_stall(loop, now_ms);
}

static void ring_alarms(struct ph_loop *loop, uint64_t until_ms)
{
    if (until_ms < loop->next_ms)
        return;
    struct ph_alarm *alarm;
    while ((alarm = take_due(loop, until_ms)))
        alarm->ring(alarm);
}

static int wait_time(const struct ph_loop *loop, uint64_t now_ms, int timeout_ms)
{
    if (loop->next_ms == UINT64_MAX)
        return timeout_ms;
    uint64_t left_ms = loop->next_ms > now_ms ? loop->next_ms - now_ms : 0;
    if (timeout_ms >= 0 && left_ms > (uint64_t)timeout_ms)
        return timeout_ms;
    /* A longer wait is split into several turns, which does no harm and keeps the number small. */
    return left_ms > 60000 ? 60000 : (int)left_ms;
}

/* Returns true if that ends the round. epoll puts a source that it has reported behind all other
 * ready ones, so those have had their turn when it comes again. */
static bool call_sources(struct ph_loop *loop, const struct epoll_event *events, int count)
{
    bool ends = count < PH_LOOP_BATCH;
    for (int i = 0; i < count; i++) {
        struct ph_source *source = events[i].data.ptr;
        ends |= source->round == loop->round;
        source->round = loop->round;
        if (source->fd >= 0)
            source->ready(source, events[i].events);
    }
    return ends;
}

void ph_loop_turn(struct ph_loop *loop, int timeout_ms)
{
    struct epoll_event events[PH_LOOP_BATCH];
    uint64_t began_ms = ph_now_ms();
    if (!loop->round_ms) {
        loop->round_ms = began_ms;
        loop->round++;
    }
    int count =
        epoll_wait(loop->epoll, events, PH_LOOP_BATCH, wait_time(loop, began_ms, timeout_ms));
    bool interrupted = count < 0 && errno == EINTR;
    uint64_t woke_ms = ph_now_ms();
    bool round_ends = call_sources(loop, events, count);
    look_for_stall(loop, woke_ms, interrupted);
    if (!round_ends)
        return;
    /* An alarm that became due later rings in the next round, when what came meanwhile is read. */
    uint64_t until_ms = count > 0 ? loop->round_ms : woke_ms;
    loop->round_ms = 0;
    ring_alarms(loop, until_ms);
}
