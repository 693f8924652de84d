#include "engine/child/process/process.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/proctree.h"
#include "engine/child/keeper/bounds.h"
#include "engine/child/process/monitor_inside.h"
#include "engine/child/process/process_output.h"
#include "engine/child/process/process_protocol.h"
#include "engine/child/saved_state.h"

enum {
    LAST_DATAGRAMS = 1024, /* more than a socket holds: systemd sets max_dgram_qlen to 512 */
    MISSED_LOADS_MAX = 5,
};

/* ---- The keeper's calls ---------------------------------------------------------------------- */

static struct ph_process *of_spawn(struct ph_spawn *spawn)
{
    return ph_container_of(spawn, struct ph_process, spawn);
}

static struct ph_program program_of(const struct ph_process *process)
{
    const struct ph_spec *spec = process->spec;
    return (struct ph_program){
        .argv = spec->argv,
        .argc = spec->argc,
        .path = process->prepared.path,
        .cwd = spec->cwd,
        .user = spec->user,
        .group = spec->group,
        .identity = process->prepared.identity,
        .env = process->prepared.environ.pairs,
        .env_count = process->prepared.environ.count,
        .base = &process->monitor->environ,
        .id = process->child->id,
        .epoch = process->epoch,
        .passive = process->passive,
        .notify_address = process->notify.fd >= 0 ? process->notify_address : NULL,
        .watchdog_ms = spec->watchdog_ms,
        .lease = process->child->host->lease_number,
        .listen_fds = process->fd_count,
        .listen_names = ph_text_str(&process->fd_names),
        .socket = spec->socket,
        .ignore_pipe = ph_spec_ignores_pipe(spec),
        .bounds = ph_bounds_of(spec, process->monitor->own_nofile),
    };
}

static int join_group(struct ph_process *process, struct ph_packet *packet, struct ph_exit *failure)
{
    uint64_t memory = ph_bounds_memory(process->spec);
    struct ph_error error = {0};
    if (memory == UINT64_MAX)
        return 0;
    int fd = ph_memory_group_make(&process->monitor->groups, process->spawn.mark, memory, &error);
    if (fd < 0)
        return ph_exec_failure(failure, fd, "%s", error.text);
    process->group = process->spawn.mark;
    ph_packet_add_fd(packet, PH_KEEPER_GROUP, fd);
    return 0;
}

/* Its tree is gone. Says in the exit if it has used too much memory. */
static void leave_group(struct ph_process *process, struct ph_exit *exit)
{
    if (process->group && ph_memory_group_end(&process->monitor->groups, process->group))
        snprintf(exit->text, sizeof exit->text, "out of memory: limit.memory=%llu bytes",
                 (unsigned long long)ph_bounds_memory(process->spec));
    process->group = 0;
}

static int pack(struct ph_spawn *spawn, struct ph_packet *packet, struct ph_exit *failure)
{
    struct ph_process *process = of_spawn(spawn);
    int rc = ph_process_notify_open(process, failure);
    if (rc == 0)
        rc = ph_process_output_open(process, packet, failure);
    if (rc < 0)
        return rc;
    rc = join_group(process, packet, failure);
    if (rc == 0)
        rc = ph_process_fds_open(process, packet, failure);
    if (rc == 0)
        rc = ph_process_protocol_open(process, packet, failure);
    if (rc < 0)
        return rc;
    struct ph_program program = program_of(process);
    rc = ph_packet_build(packet, &program, process->spawn.mark, failure);
    process->uid = ph_packet_uid(packet);
    ph_packet_own_pipes(packet);
    return rc;
}

static void spawned(struct ph_spawn *spawn)
{
    struct ph_process *process = of_spawn(spawn);
    atomic_store_explicit(&process->pid, spawn->pid, memory_order_relaxed);
    for (; process->signals; process->signals &= process->signals - 1)
        ph_spawn_signal(&process->monitor->keeper, spawn, __builtin_ctzll(process->signals) + 1);
    ph_loop_resume(&process->monitor->loop, &process->notify, EPOLLIN);
    ph_process_alive_begin(process);
    ph_process_check_ready(process);
}

static void explain(struct ph_spawn *spawn, enum ph_keeper_stage stage, int error,
                    struct ph_exit *failure)
{
    struct ph_program program = program_of(of_spawn(spawn));
    ph_program_explain(&program, stage, error, failure);
}

static void load(struct ph_process *process, struct ph_text *state)
{
    ph_text_fini(&process->load);
    process->load = ph_text_take(state);
}

/* Keeps the state only if the instance could not start, has missed it, or is to be saved before it
 * works; then its `down` returns it. */
static void keep_load(struct ph_process *process)
{
    if (process->exit.how != PH_EXIT_EXEC && !process->saving && !process->missed_loads)
        ph_text_fini(&process->load);
    else if (process->protocol.load.data)
        load(process, &process->protocol.load);
}

/* Frees the resources of an instance, before its end is reported and the next one may start. */
static void release(struct ph_process *process)
{
    keep_load(process);
    ph_process_output_close(process);
    ph_process_protocol_close(process);
    ph_process_notify_close(process);
    ph_alarm_cancel(&process->alive);
    ph_process_check_end(process);
    ph_probe_close(&process->check.probe);
    ph_alarm_cancel(&process->watchdog);
    atomic_store_explicit(&process->pid, 0, memory_order_relaxed);
    atomic_store_explicit(&process->ready, false, memory_order_relaxed);
    if (process->preparation)
        ph_prepare_call_off(process->preparation);
    process->preparation = NULL;
    ph_prepared_fini(&process->prepared);
    ph_spec_put(process->spec);
    process->spec = NULL;
}

static void told_saved(struct ph_process *process, struct ph_text *state)
{
    process->stage = PH_PROCESS_IDLE;
    ph_kind_down_saved(process->child, process->instance, state, &(struct ph_block_hashes){0});
}

static void told_down(struct ph_process *process)
{
    process->stage = PH_PROCESS_IDLE;
    ph_text_fini(&process->protocol.saved); /* a stop has overtaken the save */
    struct ph_text unused = ph_text_take(&process->load);
    ph_kind_down(process->child, process->instance, &process->exit, &unused);
}

/* Gives up the copy into a memfd, if there is one, and keeps the state. */
static void end_loading(struct ph_process *process)
{
    if (process->copy.writes)
        load(process, &process->copy.text);
    ph_alarm_cancel(&process->copying);
    ph_memcopy_end(&process->copy);
}

/* Ends an instance that never ran. */
static void end(struct ph_process *process, const struct ph_exit *exit)
{
    end_loading(process);
    process->exit = *exit;
    process->missed_loads = 0;
    release(process);
    ph_process_log_leave(process);
    told_down(process);
}

/* ---- Copying the stored state ---------------------------------------------------------------- */

/* The loop handles other events between two pieces. */
static void next_piece(struct ph_process *process)
{
    ph_alarm_set(&process->monitor->loop, &process->copying, ph_now_ms() + 1);
}

static void run(struct ph_process *process)
{
    process->stage = PH_PROCESS_RUNS;
    if (!process->spec->socket) {
        if (process->load.length) /* it would have been copied into a store */
            ph_kind_note(process->child, "state_lost", "its spec has no fdstore=N any more");
        ph_text_fini(&process->load);
    }
    ph_spawn_start(&process->monitor->keeper, &process->spawn);
}

static void go_on_loading(struct ph_process *process, enum ph_process_copy copy,
                          const struct ph_exit *failure)
{
    if (copy == PH_PROCESS_COPY_GOES_ON)
        next_piece(process);
    else if (copy == PH_PROCESS_COPY_FAILED)
        end(process, failure);
    else
        run(process);
}

static void go_on_saving(struct ph_process *process, enum ph_process_copy copy,
                         struct ph_text *state)
{
    if (copy == PH_PROCESS_COPY_GOES_ON) {
        next_piece(process);
        return;
    }
    if (copy != PH_PROCESS_COPY_NONE)
        ph_process_fds_drop(process);
    if (copy == PH_PROCESS_COPY_DONE)
        told_saved(process, state);
    else
        told_down(process);
}

static void load_stored(struct ph_process *process)
{
    struct ph_exit failure;
    process->stage = PH_PROCESS_LOADS;
    go_on_loading(process, ph_process_state_load(process, &failure), &failure);
}

static void save_stored(struct ph_process *process)
{
    struct ph_text state = PH_TEXT_INIT;
    process->stage = PH_PROCESS_SAVES;
    go_on_saving(process, ph_process_state_save(process, &state), &state);
}

static void copy_piece(struct ph_alarm *alarm)
{
    struct ph_process *process = ph_container_of(alarm, struct ph_process, copying);
    struct ph_text state = PH_TEXT_INIT;
    struct ph_exit failure;
    if (process->stage == PH_PROCESS_LOADS)
        go_on_loading(process, ph_process_state_load_piece(process, &failure), &failure);
    else
        go_on_saving(process, ph_process_state_save_piece(process, &state), &state);
}

/* ---- The end of an instance ------------------------------------------------------------------ */

static void tell_end(struct ph_process *process)
{
    struct ph_text state;
    if (process->saves && process->speaks && ph_process_protocol_take_saved(process, &state)) {
        if (!state.length && ph_fdstore_find(&process->store, PH_FD_STATE) >= 0)
            ph_kind_note(process->child, "state_lost",
                         "the descriptor 'state' does not move: with socket=yes a program "
                         "answers `save` with its state");
        ph_process_fds_drop(process);
        told_saved(process, &state);
    } else if (process->saves && !process->speaks) {
        save_stored(process);
    } else {
        told_down(process);
    }
}

static void log_closed(void *owner)
{
    struct ph_process *process = owner;
    process->log = NULL;
    ph_alarm_cancel(&process->closing);
    tell_end(process);
}

static void closes_too_long(struct ph_alarm *alarm)
{
    struct ph_process *process = ph_container_of(alarm, struct ph_process, closing);
    ph_process_note(process, "log_failed", "the log file does not take the last output");
    ph_process_log_leave(process);
    tell_end(process);
}

static bool takes_time_to_start(const struct ph_spec *spec)
{
    return ph_spec_alive_ms(spec) || spec->check || spec->ready_notify || spec->socket;
}

/* It has refused its state, or ends without an answer to it. One that was never executed returns
 * the state, see keep_load. */
static bool fails_to_load(const struct ph_process *process)
{
    if (process->exit.how == PH_EXIT_EXEC)
        return process->protocol.state == PH_CHILD_PROTOCOL_FAILED;
    return process->protocol.load.length && !process->protocol.loaded && !process->missed_loads;
}

/* A service that fails before it has read its state leaves it to the next instance. That has a
 * limit, because the part that it has read may be what ends it. */
static void count_missed_load(struct ph_process *process)
{
    bool missed = process->exit.unasked && !ph_spec_is_job(process->spec) &&
                  ph_child_protocol_missed_load(&process->protocol);
    process->missed_loads =
        missed && process->missed_loads < MISSED_LOADS_MAX ? process->missed_loads + 1 : 0;
}

/* Is it a job that has succeeded before an order could reach it? It must not run again. A failure
 * may come from what ends the node. The keeper knows nothing of an order on the socket. */
static bool has_finished(struct ph_process *process, const struct ph_exit *exit)
{
    return exit->unasked && ph_spec_is_job(process->spec) &&
           (!process->speaks || ph_child_protocol_was_at_work(&process->protocol)) &&
           exit->how == PH_EXIT_CODE && ph_exit_is_normal(exit, process->spec);
}

static void ended(struct ph_spawn *spawn, const struct ph_exit *exit)
{
    struct ph_process *process = of_spawn(spawn);
    if (has_finished(process, exit))
        process->dismissed = process->saving = false;
    /* A state that the program has given in full stays good, however it ends after that. */
    bool whole = !*process->failed || process->protocol.state == PH_CHILD_PROTOCOL_SAVED;
    process->saves = process->saving && whole && !process->monitor->keeper.closed;
    ph_process_alive_end(process, exit);
    bool too_early = takes_time_to_start(process->spec) && !process->up && !process->dismissed;
    process->exit = *exit;
    leave_group(process, &process->exit);
    if (*process->failed) {
        process->exit = (struct ph_exit){.how = process->failed_how, .value = PH_EFAILED};
        memcpy(process->exit.text, process->failed, sizeof process->failed);
    }
    process->exit.unasked = !process->dismissed &&
                            (!process->saving || ph_child_protocol_missed_save(&process->protocol));
    count_missed_load(process);
    process->exit.unloadable = process->exit.unasked && fails_to_load(process);
    release(process);
    if (too_early)
        ph_process_last_words(process, &process->exit);
    if (!process->log) {
        tell_end(process);
        return;
    }
    process->stage = PH_PROCESS_CLOSES;
    ph_alarm_limit(&process->monitor->loop, &process->closing, PH_PROCESS_CLOSE_MS,
                   PH_PROCESS_CLOSE_MS);
}

static void before_end(struct ph_spawn *spawn)
{
    struct ph_process *process = of_spawn(spawn);
    bool failed = *process->failed;
    ph_process_notify_drain(process, LAST_DATAGRAMS); /* one that has failed may store, too */
    if (!failed)
        ph_child_protocol_hear_out(&process->protocol);
}

static const struct ph_spawn_calls process_calls = {
    .pack = pack,
    .spawned = spawned,
    .explain = explain,
    .before_end = before_end,
    .ended = ended,
};

/* ---- Files, before the start ----------------------------------------------------------------- */

static void take_prepared(void *owner, struct ph_prepared *prepared, const struct ph_exit *failure)
{
    struct ph_process *process = owner;
    process->preparation = NULL;
    process->prepared = *prepared;
    *prepared = (struct ph_prepared){0};
    if (failure)
        end(process, failure);
    else if (process->spec->log)
        ph_process_log_open(process);
    else
        load_stored(process);
}

/* Only the start of an instance fails with its log file. After a later change of its options the
 * file is tried again, as one that was removed. */
static void log_opened(void *owner, int rc)
{
    struct ph_process *process = owner;
    struct ph_exit failure;
    if (rc < 0)
        ph_exec_failure(&failure, -rc, "cannot open log file '%.120s': %s", process->spec->log,
                        strerror(-rc));
    if (process->stage != PH_PROCESS_PREPARES) {
        if (rc < 0)
            ph_process_note(process, "log_failed", "%s", failure.text);
    } else if (rc < 0) {
        ph_process_log_leave(process);
        end(process, &failure);
    } else {
        load_stored(process);
    }
}

static const struct ph_log_calls log_calls = {
    .opened = log_opened,
    .failed = ph_process_log_failed,
    .drained = ph_process_log_drained,
    .closed = log_closed,
};

/* ---- Life ------------------------------------------------------------------------------------ */

static void start(struct ph_process *process, const struct ph_order *order, struct ph_spec *spec,
                  uint64_t epoch)
{
    ph_assert(process->stage == PH_PROCESS_IDLE);
    process->spec = spec;
    process->instance = order->instance;
    process->epoch = epoch;
    process->begun_ms = ph_now_ms();
    process->said_ready = false;
    process->signals = 0;
    process->up = process->dismissed = process->well = false;
    process->log_before = ph_logring_last(&process->ring);
    process->watchdog_ms = spec->watchdog_ms;
    process->extended_ms = 0;
    process->ending = PH_PROCESS_STAYS;
    process->failed[0] = '\0';
    process->saving = false;
    ph_check_spare(&process->check, 0);
    process->passive = order->type == PH_ORDER_PREPARE;
    process->speaks = spec->socket;
    process->stood_by = process->works = false;
    atomic_store_explicit(&process->handled, 0, memory_order_relaxed);
    if (!spec->socket)
        ph_process_mail_clear(process, PH_EUNSUPPORTED, "the child takes no messages any more");
    pthread_mutex_lock(&process->lock);
    process->status[0] = process->unwell[0] = '\0';
    pthread_mutex_unlock(&process->lock);
    process->stage = PH_PROCESS_PREPARES;
    process->preparation = ph_prepare(process->monitor->files, spec, &process->monitor->environ,
                                      take_prepared, process);
}

static bool is_not_yet_run(const struct ph_process *process)
{
    return process->stage == PH_PROCESS_PREPARES || process->stage == PH_PROCESS_LOADS;
}

/* Ends an instance that is stopped before it runs. It never does. A state that was to be stored
 * stays for the next one, as the memfd would, unless a save takes it. */
static void call_off(struct ph_process *process, int signal_number)
{
    const struct ph_exit exit = {
        .how = PH_EXIT_SIGNAL, .value = signal_number, .text = "stopped before it was started"};
    bool stays =
        (process->spec->fdstore || process->load.length) && !process->speaks && !process->saving;
    end_loading(process);
    struct ph_text state = stays ? ph_text_take(&process->load) : PH_TEXT_INIT;
    end(process, &exit);
    load(process, &state);
}

static void stop(struct ph_process *process)
{
    process->dismissed = true;
    ph_process_check_end(process);
    process->saving = process->protocol.wants_save = false;
    if (is_not_yet_run(process))
        call_off(process, process->spec->stop_signal);
    else if (process->stage == PH_PROCESS_RUNS)
        ph_process_tell_to_end(process);
}

static void kill_all(struct ph_process *process)
{
    process->dismissed = true;
    ph_process_check_end(process);
    if (is_not_yet_run(process))
        call_off(process, SIGKILL);
    else if (process->stage == PH_PROCESS_RUNS)
        ph_spawn_kill(&process->monitor->keeper, &process->spawn);
}

static void send_signal(struct ph_process *process, int number)
{
    if (number && (is_not_yet_run(process) || process->spawn.state == PH_SPAWN_QUEUED))
        process->signals |= UINT64_C(1) << (number - 1) % 64;
    else
        ph_spawn_signal(&process->monitor->keeper, &process->spawn, number);
}

static void save(struct ph_process *process, bool forced)
{
    char why[200];
    bool runs = process->stage == PH_PROCESS_RUNS;
    if (is_not_yet_run(process)) {
        process->saving = true;
        call_off(process, process->spec->stop_signal);
        return;
    }
    if (runs && process->spec->socket && ph_process_protocol_save(process, forced))
        return;
    if (runs && !ph_process_state_can_save(process, why, sizeof why)) {
        ph_kind_not_saved(process->child, process->instance, why);
        return;
    }
    stop(process);
    process->saving = process->stage == PH_PROCESS_RUNS;
}

static void unload(struct ph_process *process)
{
    ph_assert(process->stage == PH_PROCESS_IDLE);
    if (process->speaks)
        told_down(process);
    else if (process->load.data) /* see call_off */
        go_on_saving(process, PH_PROCESS_COPY_DONE, &process->load);
    else
        save_stored(process);
}

/* An instance that ends gives no answer: its `down` is the answer. */
static void merge(struct ph_process *process, struct ph_saved_state *saved_state)
{
    bool runs = process->stage == PH_PROCESS_RUNS;
    if (runs && !process->speaks)
        ph_kind_merged(process->child, process->instance, PH_EUNSUPPORTED,
                       "an OS process without socket=yes cannot merge states");
    if (!runs || !process->speaks || !process->works || process->saved_state) {
        ph_saved_state_put(saved_state);
        return;
    }
    process->saved_state = saved_state;
    ph_child_protocol_merge(&process->protocol, saved_state->state, saved_state->length);
}

static void activate(struct ph_process *process, struct ph_text *state, uint64_t epoch)
{
    struct ph_exit failure;
    if (state->length)
        load(process, state);
    if (process->protocol.state != PH_CHILD_PROTOCOL_STANDBY) { /* it works already, or ends */
        ph_child_protocol_renew(&process->protocol, epoch);
        if (process->stage == PH_PROCESS_RUNS && process->up) {
            process->passive = false;
            ph_kind_up(process->child, process->instance);
        }
        return;
    }
    process->passive = false;
    process->begun_ms = ph_now_ms();
    if (ph_process_listen(process, &failure) < 0)
        ph_process_fail(process, failure.how, "%s", failure.text);
    else
        ph_child_protocol_work(&process->protocol, &process->load, epoch);
}

/* The time that the program has lived counts for the new `alive=`. */
static void update_alive(struct ph_process *process, const struct ph_spec *old)
{
    uint64_t before_ms = ph_spec_alive_ms(old), after_ms = ph_spec_alive_ms(process->spec);
    if (process->alive.link && !process->overdue && before_ms != after_ms)
        ph_alarm_set(&process->monitor->loop, &process->alive,
                     process->alive.deadline_ms - before_ms + after_ms);
}

/* Without an instance the next one gets the new spec when it starts. A socket that it will not get
 * is closed now. */
static void update(struct ph_process *process, struct ph_spec *spec)
{
    struct ph_spec *old = process->spec;
    if (!old) {
        if (!ph_listen_is_for(&process->listener, spec->listen))
            ph_process_unlisten(process);
        ph_spec_put(spec);
        return;
    }
    bool checked = process->check.spec != NULL;
    ph_check_update(&process->check, spec);
    process->spec = spec;
    update_alive(process, old);
    if (!process->preparation) /* its log file is open, or being opened */
        ph_process_output_update(process, old);
    if (process->stage == PH_PROCESS_PREPARES && !process->preparation && !process->log)
        load_stored(process); /* it need not wait for the old log file */
    if (checked || process->up)
        ph_process_check_ready(process);
    ph_spec_put(old);
}

void ph_process_obey(struct ph_process *process, struct ph_order *order, struct ph_spec *spec,
                     uint64_t epoch)
{
    switch (order->type) {
    case PH_ORDER_START:
    case PH_ORDER_PREPARE:
        start(process, order, spec, epoch);
        break;
    case PH_ORDER_LOAD:
        load(process, &order->text);
        break;
    case PH_ORDER_ACTIVATE:
        activate(process, &order->text, epoch);
        break;
    case PH_ORDER_RENEW:
        ph_child_protocol_renew(&process->protocol, epoch);
        break;
    case PH_ORDER_SNAPSHOT:
        ph_child_protocol_copy(&process->protocol);
        break;
    case PH_ORDER_UPDATE:
        update(process, spec);
        break;
    case PH_ORDER_STOP:
        stop(process);
        break;
    case PH_ORDER_KILL:
        kill_all(process);
        break;
    case PH_ORDER_SAVE:
    case PH_ORDER_COPY: /* processes cannot copy a state while they run */
        save(process, order->forced);
        break;
    case PH_ORDER_CANCEL_SAVE:
        ph_child_protocol_cancel_save(&process->protocol);
        break;
    case PH_ORDER_FORCE_SAVE:
        ph_child_protocol_force_save(&process->protocol);
        break;
    case PH_ORDER_UNLOAD:
        unload(process);
        break;
    case PH_ORDER_MERGE:
        merge(process, order->saved_state);
        break;
    case PH_ORDER_SIGNAL:
        send_signal(process, order->signal_number);
        break;
    }
    ph_text_fini(&order->text);
}

struct ph_process *ph_process_create(struct ph_child *child)
{
    struct ph_process *process = ph_alloc(sizeof *process);
    process->monitor = child->host->monitor;
    process->child = child;
    process->spawn.calls = &process_calls;
    process->notify.fd = -1;
    process->listener.fd = -1;
    process->store.closers = process->monitor->closers;
    process->copy.fd = -1;
    process->copying.ring = copy_piece;
    process->closing.ring = closes_too_long;
    process->log_calls = &log_calls;
    for (size_t i = 0; i < PH_LOG_STREAMS; i++)
        process->outputs[i].source.fd = -1;
    process->alive.ring = ph_process_alive_ring;
    process->watchdog.ring = ph_process_watchdog_ring;
    process->kill.ring = ph_process_kill_ring;
    ph_check_init(&process->check, process->monitor, child, &process->prepared, &process->passive,
                  &ph_process_check_calls);
    ph_child_protocol_init(&process->protocol, &process->monitor->loop, &ph_process_protocol_calls);
    pthread_mutex_init(&process->lock, NULL);
    ph_waitlist_init(&process->log_waiters);
    atomic_init(&process->refs, 1);
    return process;
}

void ph_process_hold_rcu(struct ph_process *process)
{
    /* Relaxed: the owner's reference, which is dropped after a grace period, keeps the record. */
    atomic_fetch_add_explicit(&process->refs, 1, memory_order_relaxed);
}

void ph_process_release_any(struct ph_process *process)
{
    /* acq_rel: every other use happens before the last holder frees the record. */
    if (atomic_fetch_sub_explicit(&process->refs, 1, memory_order_acq_rel) != 1)
        return;
    ph_logring_fini(&process->ring);
    ph_waitlist_fini(&process->log_waiters);
    pthread_mutex_destroy(&process->lock);
    ph_free(process);
}

void ph_process_free(struct ph_process *process)
{
    ph_assert(process->spawn.state == PH_SPAWN_IDLE);
    ph_alarm_cancel(&process->copying);
    ph_memcopy_end(&process->copy);
    ph_process_fds_drop(process);
    ph_process_mail_clear(process, PH_EGONE, "the child was stopped before it read the message");
    ph_text_fini(&process->protocol.saved);
    ph_text_fini(&process->load);
    ph_text_fini(&process->fd_names);
    ph_waitlist_wake(&process->log_waiters); /* the child is gone, so readers of its log can stop */
    ph_process_release_any(process);
}

/* ---- Information ----------------------------------------------------------------------------- */

static uint64_t cpu_ms(int pid)
{
    char text[512];
    unsigned long user = 0, system = 0;
    ph_proctree_read(pid, "stat", text, sizeof text);
    const char *name_end = strrchr(text, ')'); /* the name may contain any character */
    /* Fields 3 to 13 are skipped; then come utime and stime in clock ticks. */
    if (!name_end || sscanf(name_end + 1, " %*c %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %lu %lu",
                            &user, &system) != 2)
        return 0;
    return (uint64_t)(user + system) * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
}

static uint64_t rss_bytes(int pid)
{
    char text[128];
    unsigned long resident = 0;
    ph_proctree_read(pid, "statm", text, sizeof text);
    if (sscanf(text, "%*s %lu", &resident) != 1)
        return 0;
    return (uint64_t)resident * (uint64_t)sysconf(_SC_PAGESIZE);
}

uint64_t ph_process_pid_any(const struct ph_process *process_const)
{
    struct ph_process *process = (struct ph_process *)(uintptr_t)process_const;
    return (uint64_t)atomic_load_explicit(&process->pid, memory_order_relaxed);
}

uint64_t ph_process_start_ms_any(const struct ph_process *process, bool after_standby)
{
    return atomic_load_explicit(after_standby ? &process->active_ms : &process->start_ms,
                                memory_order_relaxed);
}

/* Is the signal in a mask of /proc/PID/status? `line` is how that begins. */
static bool is_in_mask(const char *status, const char *line, int signal_number)
{
    const char *at = strstr(status, line);
    return at && strtoull(at + strlen(line), NULL, 16) >> (signal_number - 1) & 1;
}

/* While a process is in sigwait, the signals that it waits for are not shown as blocked. */
bool ph_process_handles_signal_any(const struct ph_process *process, int signal_number)
{
    char text[4096];
    int pid = (int)ph_process_pid_any(process);
    ph_proctree_read(pid, "status", text, sizeof text);
    if (is_in_mask(text, "\nSigCgt:", signal_number) ||
        is_in_mask(text, "\nSigBlk:", signal_number))
        return true;
    ph_proctree_read(pid, "wchan", text, sizeof text);
    return strstr(text, "sigtimedwait") != NULL;
}

void ph_process_inspect_any(const struct ph_process *process, struct ph_process_info *info)
{
    struct ph_process *locked = (struct ph_process *)(uintptr_t)process; /* for the mutex */
    _Static_assert(sizeof process->status <= sizeof info->status, "a status fits its copy");
    _Static_assert(sizeof process->unwell == sizeof info->unwell, "a reason fits its copy");
    *info = (struct ph_process_info){
        .pid = atomic_load_explicit(&process->pid, memory_order_relaxed),
        .ready = atomic_load_explicit(&process->ready, memory_order_relaxed),
    };
    pthread_mutex_lock(&locked->lock);
    info->log_seq = ph_logring_last(&process->ring);
    info->log_dropped = ph_logring_dropped(&process->ring);
    memcpy(info->status, process->status, sizeof process->status);
    memcpy(info->unwell, process->unwell, sizeof process->unwell);
    pthread_mutex_unlock(&locked->lock);
    if (info->pid == 0)
        return;
    info->cpu_ms = cpu_ms(info->pid);
    info->rss_bytes = rss_bytes(info->pid);
}
