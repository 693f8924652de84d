#include "engine/child/process/monitor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/thread.h"
#include "engine/child/process/monitor_inside.h"
#include "engine/child/process/process.h"
#include "engine/child/saved_state.h"

enum {
    COMMANDS_PER_TURN = 1024,
    BUSY_MS = 1, /* wait while a producer is between the two steps of its push */
};

struct command {
    struct ph_queue_node link;
    void (*act)(struct ph_monitor *, struct command *);
    struct ph_process *process;
    struct ph_order order;
    struct ph_spec *spec; /* of a start; referenced */
    uint64_t epoch;       /* epoch of the child when the order was given */
    struct ph_run *run;
    uint32_t lease;
    uint64_t until_ms;
    enum ph_keeper_place place;
    int fd;
    struct ph_text *losses;
};

/* ---- Commands, on the monitor's thread ------------------------------------------------------- */

static void do_order(struct ph_monitor *monitor, struct command *command)
{
    (void)monitor;
    ph_process_obey(command->process, &command->order, command->spec, command->epoch);
}

static void do_mail(struct ph_monitor *monitor, struct command *command)
{
    struct ph_process *process = command->process;
    (void)monitor;
    /* Clear the flag before reading the mailbox, so that a later sender posts again. Acquire: pairs
     * with the release of a sender that did not post, because this command was already queued. */
    atomic_exchange_explicit(&process->mail_posted, false, memory_order_acq_rel);
    ph_child_protocol_pump(&process->protocol);
}

static void do_retire(struct ph_monitor *monitor, struct command *command)
{
    (void)monitor;
    ph_process_fds_drop(command->process);
    ph_text_fini(&command->process->load);
}

static void do_destroy(struct ph_monitor *monitor, struct command *command)
{
    (void)monitor;
    ph_process_free(command->process);
}

static void do_run(struct ph_monitor *monitor, struct command *command)
{
    (void)monitor;
    ph_run_start(command->run);
}

static void do_lease(struct ph_monitor *monitor, struct command *command)
{
    ph_keeper_client_lease(&monitor->keeper, command->lease, command->until_ms);
}

static void do_hold(struct ph_monitor *monitor, struct command *command)
{
    ph_keeper_client_hold(&monitor->keeper, command->place, command->fd);
}

static void do_look_at_logs(struct ph_monitor *monitor, struct command *command)
{
    (void)command;
    ph_logs_look(&monitor->logs);
}

static void do_await_logs(struct ph_monitor *monitor, struct command *command)
{
    monitor->logs_until_ms = command->until_ms;
    monitor->log_losses = command->losses;
}

static void do_quit(struct ph_monitor *monitor, struct command *command)
{
    (void)command;
    monitor->stop = true;
}

/* Runs queued commands. Returns the timeout for the next turn of the loop. */
static int take_commands(struct ph_monitor *monitor)
{
    struct ph_queue_node *node;
    for (int i = 0; i < COMMANDS_PER_TURN; i++) {
        enum ph_queue_result result = ph_queue_pop(&monitor->commands, &node);
        if (result == PH_QUEUE_BUSY)
            return BUSY_MS;
        if (result == PH_QUEUE_EMPTY)
            return -1;
        struct command *command = ph_container_of(node, struct command, link);
        command->act(monitor, command);
        ph_free(command);
    }
    return 0;
}

static void wake_ready(struct ph_source *source, uint32_t events)
{
    (void)events;
    uint64_t count;
    ssize_t got = read(source->fd, &count, sizeof count);
    (void)got; /* the queue is read in any case */
}

static void *monitor_main(void *arg)
{
    struct ph_monitor *monitor = arg;
    int wait_ms = 0;
    while (!monitor->stop) {
        ph_loop_turn(&monitor->loop, wait_ms);
        wait_ms = take_commands(monitor);
        ph_keeper_client_pump(&monitor->keeper);
        ph_run_free_finished(monitor);
    }
    ph_keeper_client_fini(&monitor->keeper);
    ph_logs_finish(&monitor->logs, 2 * PH_PROCESS_CLOSE_MS, monitor->logs_until_ms);
    while (take_commands(monitor) >= 0) {
        /* Commands that are queued, and those of owners whose processes have just ended. */
    }
    ph_run_free_finished(monitor);
    ph_blocking_finish(monitor->closers, PH_PROCESS_CLOSE_MS);
    ph_logs_fini(&monitor->logs, monitor->log_losses);
    ph_memory_groups_fini(&monitor->groups);
    return NULL;
}

/* ---- Commands, from any thread --------------------------------------------------------------- */

static struct command *new_command(void (*act)(struct ph_monitor *, struct command *),
                                   struct ph_process *process)
{
    struct command *command = ph_alloc(sizeof *command);
    command->act = act;
    command->process = process;
    return command;
}

static void post(struct ph_monitor *monitor, struct command *command)
{
    uint64_t one = 1;
    if (!ph_queue_push(&monitor->commands, &command->link))
        return;
    ssize_t written = write(monitor->wake_fd, &one, sizeof one);
    (void)written; /* if the counter is full, the monitor is awake */
}

void ph_process_order_any(struct ph_process *process, struct ph_order *order)
{
    const struct ph_child *child = process->child;
    struct command *command = new_command(do_order, process);
    command->order = *order;
    order->text = PH_TEXT_INIT;
    command->epoch = atomic_load_explicit(&child->epoch, memory_order_relaxed);
    if (order->type == PH_ORDER_START || order->type == PH_ORDER_PREPARE ||
        order->type == PH_ORDER_UPDATE)
        command->spec = ph_spec_get(ph_child_spec_rcu(child));
    if (order->saved_state)
        ph_saved_state_get(order->saved_state);
    post(process->monitor, command);
}

int ph_process_deliver_any(struct ph_process *process, struct ph_message_box *box)
{
    if (ph_mailbox_put(&process->mail, box) == PH_MAILBOX_FULL)
        return PH_ELIMIT;
    /* Release: pairs with the acquire in do_mail, which then finds the box. */
    if (!atomic_exchange_explicit(&process->mail_posted, true, memory_order_acq_rel))
        post(process->monitor, new_command(do_mail, process));
    return 0;
}

uint64_t ph_process_handled_any(const struct ph_process *process)
{
    return atomic_load_explicit(&process->handled, memory_order_relaxed);
}

uint32_t ph_process_queue_any(const struct ph_process *process)
{
    return ph_mailbox_count(&process->mail);
}

void ph_process_retire_any(struct ph_process *process)
{
    post(process->monitor, new_command(do_retire, process));
}

void ph_process_destroy_any(struct ph_process *process)
{
    if (process)
        post(process->monitor, new_command(do_destroy, process));
}

void ph_monitor_run_any(struct ph_monitor *monitor, const struct ph_run_request *request)
{
    struct command *command = new_command(do_run, NULL);
    command->run = ph_run_create(monitor, request);
    post(monitor, command);
}

void ph_monitor_lease_any(struct ph_monitor *monitor, uint32_t lease, uint64_t until_ms)
{
    struct command *command = new_command(do_lease, NULL);
    command->lease = lease;
    command->until_ms = until_ms;
    post(monitor, command);
}

void ph_monitor_hold_any(struct ph_monitor *monitor, enum ph_keeper_place place, int fd)
{
    struct command *command = new_command(do_hold, NULL);
    command->place = place;
    command->fd = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 0);
    post(monitor, command);
}

void ph_monitor_look_at_logs_any(struct ph_monitor *monitor)
{
    post(monitor, new_command(do_look_at_logs, NULL));
}

void ph_monitor_await_logs_any(struct ph_monitor *monitor, uint64_t until_ms,
                               struct ph_text *losses)
{
    struct command *command = new_command(do_await_logs, NULL);
    command->until_ms = until_ms;
    command->losses = losses;
    post(monitor, command);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void close_loop(struct ph_monitor *monitor)
{
    if (monitor->files)
        ph_blocking_close(monitor->files);
    if (monitor->closers)
        ph_blocking_close(monitor->closers);
    ph_loop_remove(&monitor->loop, &monitor->wake);
    ph_loop_fini(&monitor->loop);
}

static int open_loop(struct ph_monitor *monitor)
{
    int rc = ph_loop_init(&monitor->loop);
    if (rc < 0)
        return rc;
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    rc = fd < 0 ? -errno : 0;
    if (rc == 0)
        rc = ph_loop_add(&monitor->loop, &monitor->wake, fd, EPOLLIN);
    if (rc == 0)
        rc = ph_blocking_create(&monitor->loop, &monitor->files);
    if (rc == 0)
        rc = ph_blocking_create(&monitor->loop, &monitor->closers);
    if (rc < 0)
        close_loop(monitor);
    return rc;
}

int ph_monitor_create(const char *keeper_path, bool sole_parent, struct ph_monitor **result,
                      struct ph_error *error)
{
    if (keeper_path && strlen(keeper_path) >= PH_KEEPER_PATH_BYTES)
        return ph_error_set(error, -ENAMETOOLONG, "path of prochub-keeper: too long");
    struct ph_monitor *monitor = ph_alloc(sizeof *monitor);
    monitor->wake = (struct ph_source){.fd = -1, .ready = wake_ready};
    ph_queue_init(&monitor->commands);
    int rc = open_loop(monitor);
    if (rc < 0)
        goto err_free;
    monitor->wake_fd = monitor->wake.fd;
    monitor->buffer = ph_alloc(PH_MONITOR_READ_BYTES);
    ph_logs_init(&monitor->logs, &monitor->loop, monitor->files);
    ph_environ_init(&monitor->environ);
    monitor->own_nofile = ph_fds_limit(); /* before the keeper's start raises it */
    ph_keeper_client_init(&monitor->keeper, &monitor->loop, keeper_path, sole_parent);
    rc = ph_thread_start(&monitor->thread, "ph-monitor", monitor_main, monitor, 0);
    if (rc < 0)
        goto err_fini;
    *result = monitor;
    return 0;

err_fini:
    ph_keeper_client_fini(&monitor->keeper);
    ph_environ_fini(&monitor->environ);
    ph_free(monitor->buffer);
    close_loop(monitor);
err_free:
    ph_free(monitor);
    return ph_error_set(error, rc, "cannot start the monitor of OS processes: %s%s", strerror(-rc),
                        ph_limit_cure(rc));
}

void ph_monitor_stop(struct ph_monitor *monitor)
{
    post(monitor, new_command(do_quit, NULL));
    pthread_join(monitor->thread, NULL);
}

void ph_monitor_destroy(struct ph_monitor *monitor)
{
    if (!monitor)
        return;
    ph_monitor_stop(monitor);
    ph_environ_fini(&monitor->environ);
    ph_free(monitor->buffer);
    close_loop(monitor);
    ph_free(monitor);
}

static uint64_t figure(const atomic_ullong *counter)
{
    return atomic_load_explicit(counter, memory_order_relaxed);
}

void ph_monitor_stats_any(const struct ph_monitor *monitor, struct ph_monitor_stats *stats)
{
    const struct ph_keeper_client *keeper = &monitor->keeper;
    *stats = (struct ph_monitor_stats){
        .spawned = figure(&keeper->spawned),
        .reaped = figure(&keeper->reaped),
        .alive = figure(&keeper->alive),
        .keeper_starts = figure(&keeper->starts),
        .strays_killed = figure(&keeper->strays_killed),
        .notify_invalid = figure(&monitor->notify_invalid),
        .log_bytes = figure(&monitor->log_bytes),
    };
}
