/* Reports to the hub about a running process, its watchdog and its health checks. */
#include <stdarg.h>
#include <stdio.h>
#include <sys/epoll.h>

#include "engine/base/base.h"
#include "engine/base/proctree.h"
#include "engine/base/wheel.h"
#include "engine/child/process/monitor_inside.h"
#include "engine/child/process/process.h"

/* For notes that an instance can cause again and again. Those that it causes only once go by
 * ph_kind_note, so that the limit does not hide them. */
void ph_process_note(struct ph_process *process, const char *type, const char *format, ...)
{
    uint64_t now_ms = ph_now_ms();
    if (now_ms - process->notes_since_ms > PH_PROCESS_NOTES_MS) {
        process->notes_since_ms = now_ms;
        process->notes = 0;
    }
    if (process->notes == PH_PROCESS_NOTES_MAX) {
        process->notes_suppressed++;
        return;
    }
    char text[320];
    va_list args;
    va_start(args, format);
    int length = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (process->notes_suppressed && length > 0 && (size_t)length < sizeof text)
        snprintf(text + length, sizeof text - (size_t)length, " (and %u more notes before)",
                 process->notes_suppressed);
    process->notes++;
    process->notes_suppressed = 0;
    ph_kind_note(process->child, type, text);
}

void ph_process_fail(struct ph_process *process, enum ph_exit_how how, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(process->failed, sizeof process->failed, format, args);
    va_end(args);
    process->failed_how = how;
    ph_spawn_kill(&process->monitor->keeper, &process->spawn);
}

/* Returns how long the program may be silent; 0: no limit. */
static uint64_t patience_ms(const struct ph_process *process)
{
    uint64_t shutdown_ms = process->spec->shutdown_ms;
    if (process->ending == PH_PROCESS_TOLD)
        return 0;
    return process->ending == PH_PROCESS_WINDS_UP && process->watchdog_ms &&
                   shutdown_ms > process->watchdog_ms
               ? shutdown_ms
               : process->watchdog_ms;
}

/* True: the file of the notify socket had been removed, and is there again. */
static bool renew_socket(struct ph_process *process)
{
    const char *path = process->notify_address;
    if (process->notify.fd < 0 || *path != '/' ||
        ph_socket_path_leads_to(path, &process->notify_file))
        return false;
    int fd = ph_notify_open_path(path, &process->notify_file);
    if (fd < 0)
        return false;
    ph_loop_remove(&process->monitor->loop, &process->notify);
    return ph_loop_add(&process->monitor->loop, &process->notify, fd, EPOLLIN) == 0;
}

void ph_process_watchdog_ring(struct ph_alarm *alarm)
{
    struct ph_process *process = ph_container_of(alarm, struct ph_process, watchdog);
    uint64_t shutdown_ms = process->spec->shutdown_ms, silent_ms = patience_ms(process);
    if (ph_now_ms() < process->extended_ms) {
        ph_alarm_set(&process->monitor->loop, alarm, process->extended_ms);
        return;
    }
    /* It is excused only once in each silence, or frequent copies would keep it alive. */
    if (process->protocol.state == PH_CHILD_PROTOCOL_COPY_ASKED && !process->excused &&
        shutdown_ms > silent_ms) {
        process->excused = true;
        ph_alarm_set(&process->monitor->loop, alarm,
                     ph_deadline(ph_now_ms(), shutdown_ms - silent_ms));
        return;
    }
    if (renew_socket(process)) /* it could not be heard */
        ph_process_watchdog_arm(process);
    else if (!ph_proctree_has_died(process->spawn.pid)) /* else the keeper tells how */
        ph_process_fail(process, PH_EXIT_FAILED, "watchdog: no WATCHDOG=1 for %llu ms",
                        (unsigned long long)patience_ms(process));
}

void ph_process_watchdog_arm(struct ph_process *process)
{
    uint64_t silence_ms = patience_ms(process);
    process->excused = false;
    if (!silence_ms)
        ph_alarm_cancel(&process->watchdog);
    else if (process->up && !*process->failed)
        ph_alarm_limit(&process->monitor->loop, &process->watchdog, silence_ms, silence_ms);
}

void ph_process_watchdog_ease(struct ph_process *process, enum ph_process_ending ending)
{
    if (ending != PH_PROCESS_STAYS && ending <= process->ending)
        return;
    process->ending = ending;
    ph_process_watchdog_arm(process);
}

void ph_process_watchdog_extend(struct ph_process *process, uint64_t more_ms)
{
    uint64_t until_ms = ph_now_ms() + more_ms;
    if (process->extended_ms < until_ms)
        process->extended_ms = until_ms;
}

void ph_process_ask_time(struct ph_process *process, uint64_t more_ms)
{
    uint32_t asked_ms = more_ms < UINT32_MAX ? (uint32_t)more_ms : UINT32_MAX;
    if (process->saving && process->check.spared_until_ms < ph_now_ms() + asked_ms)
        ph_check_spare(&process->check, ph_now_ms() + asked_ms);
    if (process->kill.link && process->kill.deadline_ms < ph_now_ms() + asked_ms)
        ph_alarm_set(&process->monitor->loop, &process->kill, ph_now_ms() + asked_ms);
    ph_kind_asks_time(process->child, process->instance, asked_ms);
}

void ph_process_tell_to_end(struct ph_process *process)
{
    if (process->ending == PH_PROCESS_TOLD)
        return; /* many programs take a second signal as the order to end without saving */
    ph_process_watchdog_ease(process, PH_PROCESS_TOLD);
    ph_child_protocol_expect_end(&process->protocol);
    ph_spawn_stop(&process->monitor->keeper, &process->spawn, process->spec->stop_signal,
                  process->spec->stop_main);
}

/* Relaxed: the report that it is up orders them. */
static void time_start(struct ph_process *process)
{
    uint64_t now_ms = ph_now_ms();
    uint64_t active_ms = process->stood_by ? process->begun_ms
                         : process->works  ? process->works_ms
                                           : now_ms;
    atomic_store_explicit(&process->start_ms, now_ms - process->begun_ms, memory_order_relaxed);
    atomic_store_explicit(&process->active_ms, now_ms - active_ms, memory_order_relaxed);
}

static void tell_up(struct ph_process *process)
{
    if (process->up)
        return;
    process->up = true;
    /* Relaxed: only shown to operators. */
    atomic_store_explicit(&process->ready, true, memory_order_relaxed);
    time_start(process);
    ph_process_watchdog_arm(process);
    if (process->passive) /* it has no socket to be asked by */
        ph_kind_prepared(process->child, process->instance);
    else
        ph_kind_up(process->child, process->instance);
    ph_child_protocol_pump(&process->protocol);
}

/* Has the program reported that it is ready, as far as its spec demands that? */
static bool is_ready(const struct ph_process *process)
{
    return (!process->spec->ready_notify || process->said_ready) &&
           (!process->spec->socket || process->works);
}

static bool is_well_enough(const struct ph_process *process)
{
    return process->well || !process->spec->check;
}

void ph_process_check_ready(struct ph_process *process)
{
    if (process->spawn.state != PH_SPAWN_RUNS)
        return;
    if (process->protocol.state == PH_CHILD_PROTOCOL_STANDBY && !process->stood_by) {
        process->stood_by = true;
        ph_kind_prepared(process->child, process->instance);
    }
    if (!is_ready(process))
        return;
    if (!*process->failed && !process->dismissed && process->ending != PH_PROCESS_TOLD)
        ph_check_begin(&process->check, process->spec);
    if (is_well_enough(process) && !process->alive.link && !*process->failed)
        tell_up(process);
}

/* ---- Health checks (check=…) ----------------------------------------------------------------- */

/* What people are told while the program is starting. */
static void note_unwell(struct ph_check *check, const char *why)
{
    struct ph_process *process = ph_container_of(check, struct ph_process, check);
    pthread_mutex_lock(&process->lock);
    snprintf(process->unwell, sizeof process->unwell, "%s", why);
    pthread_mutex_unlock(&process->lock);
}

static void is_well(struct ph_check *check)
{
    struct ph_process *process = ph_container_of(check, struct ph_process, check);
    process->well = true;
    note_unwell(check, "");
    ph_process_check_ready(process);
}

/* Stops a program after failed checks. It has the usual time, because it may still save data. */
static void is_unwell(struct ph_check *check, const char *why)
{
    struct ph_process *process = ph_container_of(check, struct ph_process, check);
    if (*process->failed || ph_proctree_has_died(process->spawn.pid))
        return;
    snprintf(process->failed, sizeof process->failed, "%s", why);
    process->failed_how = PH_EXIT_FAILED;
    ph_kind_note(process->child, "child_unhealthy", why);
    ph_process_tell_to_end(process);
    ph_alarm_limit(&process->monitor->loop, &process->kill, process->spec->shutdown_ms,
                   process->spec->shutdown_ms);
}

static void note_check(struct ph_check *check, const char *why)
{
    ph_process_note(ph_container_of(check, struct ph_process, check), "check_failed", "%s", why);
}

const struct ph_check_calls ph_process_check_calls = {
    .well = is_well,
    .unwell = is_unwell,
    .note = note_check,
    .yet = note_unwell,
};

void ph_process_kill_ring(struct ph_alarm *alarm)
{
    struct ph_process *process = ph_container_of(alarm, struct ph_process, kill);
    ph_spawn_kill(&process->monitor->keeper, &process->spawn);
}

void ph_process_check_end(struct ph_process *process)
{
    ph_check_end(&process->check);
    ph_alarm_cancel(&process->kill);
}

/* ---- Minimum time to run (alive=D) ----------------------------------------------------------- */

void ph_process_alive_begin(struct ph_process *process)
{
    enum { READ_MS = 100 }; /* after a stall the notice of its end may lie unread */
    uint64_t alive_ms = ph_spec_alive_ms(process->spec);
    process->overdue = false;
    if (alive_ms)
        ph_alarm_limit(&process->monitor->loop, &process->alive, alive_ms, READ_MS);
}

/* The keeper may be late with the report of an end, so the kernel is asked. If no report comes at
 * all, the start goes on, because only a report could end it. */
void ph_process_alive_ring(struct ph_alarm *alarm)
{
    enum { REPORT_MS = 10000 }; /* the keeper may take 5 s for the rest of the tree */
    struct ph_process *process = ph_container_of(alarm, struct ph_process, alive);
    if (process->overdue || !ph_proctree_has_died(process->spawn.pid)) {
        ph_process_check_ready(process);
        return;
    }
    process->overdue = true;
    ph_alarm_limit(&process->monitor->loop, alarm, REPORT_MS, REPORT_MS);
}

void ph_process_alive_end(struct ph_process *process, const struct ph_exit *exit)
{
    bool normal = (exit->how == PH_EXIT_CODE && exit->value == 0) ||
                  (!process->dismissed && ph_exit_is_normal(exit, process->spec));
    bool ended_well = normal && !*process->failed;
    if (process->alive.link && ended_well && ph_spec_is_job(process->spec) && is_ready(process) &&
        is_well_enough(process))
        tell_up(process);
}
