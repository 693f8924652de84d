#include "engine/child/process/process_protocol.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/wheel.h"
#include "engine/child/process/monitor_inside.h"
#include "engine/child/saved_state.h"

static struct ph_process *of_protocol(struct ph_child_protocol *protocol)
{
    return ph_container_of(protocol, struct ph_process, protocol);
}

static void protocol_standby(struct ph_child_protocol *protocol)
{
    ph_process_check_ready(of_protocol(protocol));
}

static void protocol_works(struct ph_child_protocol *protocol)
{
    of_protocol(protocol)->works = true;
    of_protocol(protocol)->works_ms = ph_now_ms();
    ph_process_check_ready(of_protocol(protocol));
}

/* Returns the next message for an instance that is up. */
static struct ph_message_box *protocol_next(struct ph_child_protocol *protocol)
{
    struct ph_process *process = of_protocol(protocol);
    struct ph_message_box *box = process->unsent;
    if (!process->up || process->dismissed || *process->failed) /* it was told to end */
        return NULL;
    process->unsent = NULL;
    if (!box)
        box = ph_mailbox_take(&process->mail);
    /* Relaxed: only a counter. */
    atomic_fetch_add_explicit(&process->handled, box != NULL, memory_order_relaxed);
    return box;
}

static void protocol_saved(struct ph_child_protocol *protocol)
{
    struct ph_process *process = of_protocol(protocol);
    ph_check_end(&process->check);
    ph_process_tell_to_end(process);
    ph_kind_ending(process->child, process->instance, (uint32_t)protocol->saved.length);
}

/* The program continues. False: it was told to stop in the meantime. */
static bool end_saving(struct ph_process *process)
{
    if (!process->saving)
        return false;
    process->saving = false;
    ph_process_watchdog_ease(process, PH_PROCESS_STAYS);
    ph_check_spare(&process->check, 0);
    return true;
}

static void protocol_not_saved(struct ph_child_protocol *protocol, const char *why)
{
    struct ph_process *process = of_protocol(protocol);
    if (end_saving(process))
        ph_kind_not_saved(process->child, process->instance, why);
}

static void protocol_deferred(struct ph_child_protocol *protocol, const char *why)
{
    struct ph_process *process = of_protocol(protocol);
    if (end_saving(process))
        ph_kind_deferred(process->child, process->instance, why);
}

/* The time for the save may have gone into the first answer. */
static void protocol_insists(struct ph_child_protocol *protocol)
{
    struct ph_process *process = of_protocol(protocol);
    uint64_t more_ms = process->spec->shutdown_ms;
    if (process->saving)
        ph_process_ask_time(process, more_ms);
    if (process->saving && !protocol->began_forced) /* otherwise the hub has recorded it */
        ph_kind_note(process->child, "move_forced", "its time ran out while it was being asked");
}

static void protocol_consents(struct ph_child_protocol *protocol)
{
    struct ph_process *process = of_protocol(protocol);
    ph_kind_consents(process->child, process->instance);
}

/* The sign of life that a copy has put off gets a moment, but only once in each silence. */
static void end_copying(struct ph_process *process)
{
    enum { MOMENT_MS = 100 };
    uint64_t now_ms = ph_now_ms(), ring_ms = process->watchdog.deadline_ms;
    uint64_t until_ms = now_ms + (process->excused ? process->watchdog_ms : MOMENT_MS);
    if (!process->watchdog.link || (process->excused ? until_ms >= ring_ms : until_ms <= ring_ms))
        return;
    process->excused = true;
    ph_alarm_set(&process->monitor->loop, &process->watchdog, until_ms);
}

static void protocol_copied(struct ph_child_protocol *protocol, const char *why)
{
    struct ph_process *process = of_protocol(protocol);
    end_copying(process);
    if (why)
        ph_kind_no_snapshot(process->child, process->instance, why);
    else
        ph_kind_snapshot(process->child, process->instance, &protocol->saved);
}

static void protocol_merged(struct ph_child_protocol *protocol, int code, const char *why)
{
    struct ph_process *process = of_protocol(protocol);
    ph_saved_state_put(process->saved_state);
    process->saved_state = NULL;
    ph_kind_merged(process->child, process->instance, code, why);
}

static void protocol_failed(struct ph_child_protocol *protocol, enum ph_exit_how how,
                            const char *why)
{
    if (how == PH_EXIT_FAILED)
        ph_kind_note(of_protocol(protocol)->child, "socket_failed", why);
    ph_process_fail(of_protocol(protocol), how, "%s", why);
}

static void protocol_refused(struct ph_child_protocol *protocol, const char *why)
{
    ph_process_note(of_protocol(protocol), "message_refused", "%s", why);
}

const struct ph_child_protocol_calls ph_process_protocol_calls = {
    .standby = protocol_standby,
    .works = protocol_works,
    .next = protocol_next,
    .saved = protocol_saved,
    .not_saved = protocol_not_saved,
    .deferred = protocol_deferred,
    .consents = protocol_consents,
    .insists = protocol_insists,
    .copied = protocol_copied,
    .merged = protocol_merged,
    .failed = protocol_failed,
    .refused = protocol_refused,
};

int ph_process_protocol_open(struct ph_process *process, struct ph_packet *packet,
                             struct ph_exit *failure)
{
    int pair[2];
    if (!process->spec->socket)
        return 0;
    int rc = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0 ? -errno : 0;
    if (rc == 0) {
        ph_packet_add_extra(packet, pair[1]);
        rc = ph_child_protocol_open(&process->protocol, pair[0]);
    }
    if (rc < 0)
        return ph_exec_failure(failure, -rc, "cannot make a socket for '%.100s': %s",
                               process->spec->argv[0], strerror(-rc));
    if (process->passive)
        ph_child_protocol_stand_by(&process->protocol);
    else
        ph_child_protocol_work(&process->protocol, &process->load, process->epoch);
    return 0;
}

/* What is left of the time that the program has asked for amid its present message. It cannot know
 * that a save waits behind that, and ask again. */
static uint64_t time_for_message_ms(const struct ph_process *process, uint64_t now_ms)
{
    bool same = process->protocol.box && process->protocol.box_extended;
    return same && process->extended_ms > now_ms ? process->extended_ms - now_ms : 0;
}

bool ph_process_protocol_save(struct ph_process *process, bool forced)
{
    uint64_t now_ms = ph_now_ms(), shutdown_ms = process->spec->shutdown_ms;
    uint64_t asked_ms = time_for_message_ms(process, now_ms);
    if (!ph_child_protocol_save(&process->protocol, forced,
                                asked_ms > shutdown_ms ? asked_ms : shutdown_ms))
        return false;
    process->saving = true;
    ph_process_watchdog_ease(process, PH_PROCESS_WINDS_UP);
    ph_check_spare(&process->check, ph_deadline(now_ms, shutdown_ms));
    if (asked_ms)
        ph_process_ask_time(process, asked_ms);
    return true;
}

void ph_process_protocol_close(struct ph_process *process)
{
    struct ph_message_box *back = ph_child_protocol_close(&process->protocol);
    if (back)
        process->unsent = back;
    ph_saved_state_put(process->saved_state);
    process->saved_state = NULL;
}

bool ph_process_protocol_take_saved(struct ph_process *process, struct ph_text *state)
{
    *state = ph_text_take(&process->protocol.saved);
    return state->data;
}

void ph_process_mail_clear(struct ph_process *process, int code, const char *text)
{
    if (process->unsent)
        ph_message_box_destroy(process->unsent, code, text);
    process->unsent = NULL;
    ph_mailbox_clear(&process->mail, code, text);
}

/* Without an instance the hub reads the mailbox. */
void ph_process_forward(struct ph_process *process, struct ph_queue *into)
{
    if (process->unsent)
        ph_queue_push(into, &process->unsent->link);
    process->unsent = NULL;
    ph_mailbox_forward(&process->mail, into);
    /* The child may have ended for good, which those who follow its log check now. */
    ph_waitlist_wake(&process->log_waiters);
}
