#include "engine/child/keeper/keeper_client.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/fds.h"
#include "engine/base/proctree.h"
#include "engine/base/waiter.h"

enum {
    HELLO_MS = 10000, /* a busy machine starts programs slowly */
    GRACE_MS = 10000, /* time for the keeper to kill all trees at the end */
    REPORTS_PER_TURN = 256,
};

static const struct ph_exit node_has_ended = {
    .how = PH_EXIT_SIGNAL, .value = SIGKILL, .text = "the node has ended"};

static void count_up(atomic_ullong *counter, uint64_t by)
{
    atomic_fetch_add_explicit(counter, by, memory_order_relaxed);
}

/* ---- Slots ----------------------------------------------------------------------------------- */

static void grow_slots(struct ph_keeper_client *client)
{
    size_t count = client->slot_count ? client->slot_count * 2 : 64;
    client->slots = ph_realloc(client->slots, count * sizeof(struct ph_spawn *));
    client->uses = ph_realloc(client->uses, count * sizeof *client->uses);
    client->free_slots = ph_realloc(client->free_slots, count * sizeof *client->free_slots);
    for (size_t i = count; i > client->slot_count; i--) {
        client->slots[i - 1] = NULL;
        client->uses[i - 1] = 0;
        client->free_slots[client->free_count++] = (uint32_t)(i - 1);
    }
    client->slot_count = count;
}

static bool take_slot(struct ph_keeper_client *client, struct ph_spawn *spawn)
{
    if (client->free_count == 0 && client->slot_count == PH_KEEPER_SLOTS_MAX)
        return false;
    if (client->free_count == 0)
        grow_slots(client);
    uint32_t slot = client->free_slots[--client->free_count];
    uint64_t use = client->uses[slot]++ & ((1u << PH_KEEPER_USE_BITS) - 1);
    client->slots[slot] = spawn;
    spawn->mark = client->salt << PH_KEEPER_SALT_SHIFT | use << PH_KEEPER_SLOT_BITS | slot;
    return true;
}

static void leave_slot(struct ph_keeper_client *client, struct ph_spawn *spawn)
{
    uint32_t slot = ph_keeper_mark_slot(spawn->mark);
    client->slots[slot] = NULL;
    client->free_slots[client->free_count++] = slot;
    spawn->mark = 0;
}

static struct ph_spawn *find_spawn(const struct ph_keeper_client *client, uint64_t mark)
{
    uint32_t slot = ph_keeper_mark_slot(mark);
    struct ph_spawn *spawn = slot < client->slot_count ? client->slots[slot] : NULL;
    return spawn && spawn->mark == mark ? spawn : NULL;
}

/* ---- Queue ----------------------------------------------------------------------------------- */

static void enqueue(struct ph_keeper_client *client, struct ph_spawn *spawn)
{
    struct ph_spawn_queue *queue = &client->queues[spawn->urgent];
    spawn->next = NULL;
    spawn->link = queue->last;
    *queue->last = spawn;
    queue->last = &spawn->next;
    spawn->state = PH_SPAWN_QUEUED;
}

static void dequeue(struct ph_keeper_client *client, struct ph_spawn *spawn)
{
    *spawn->link = spawn->next;
    if (spawn->next)
        spawn->next->link = spawn->link;
    else
        client->queues[spawn->urgent].last = spawn->link;
    spawn->link = NULL;
}

/* NULL: both queues are empty. */
static struct ph_spawn *next_queued(const struct ph_keeper_client *client)
{
    struct ph_spawn *other = client->queues[!client->urgent_was_last].first;
    return other ? other : client->queues[client->urgent_was_last].first;
}

/* The next one may be sent. */
static void take_forked(struct ph_keeper_client *client, struct ph_spawn *spawn)
{
    client->in_flight -= !spawn->forked;
    spawn->forked = true;
}

static void end_spawn(struct ph_keeper_client *client, struct ph_spawn *spawn,
                      const struct ph_exit *exit)
{
    if (spawn->state == PH_SPAWN_RUNS)
        spawn->calls->before_end(spawn);
    if (spawn->state == PH_SPAWN_QUEUED)
        dequeue(client, spawn);
    if (spawn->state == PH_SPAWN_SENT)
        take_forked(client, spawn);
    if (spawn->state == PH_SPAWN_RUNS)
        atomic_fetch_sub_explicit(&client->alive, 1, memory_order_relaxed);
    if (client->packed == spawn) {
        client->packed = NULL;
        ph_packet_empty(&client->packet);
    }
    leave_slot(client, spawn);
    spawn->state = PH_SPAWN_IDLE;
    spawn->pid = 0;
    spawn->calls->ended(spawn, exit);
}

static void end_queue(struct ph_keeper_client *client, const struct ph_exit *exit)
{
    while (next_queued(client))
        end_spawn(client, next_queued(client), exit);
}

void ph_spawn_start(struct ph_keeper_client *client, struct ph_spawn *spawn)
{
    ph_assert(spawn->state == PH_SPAWN_IDLE);
    if (client->closed) {
        spawn->calls->ended(spawn, &node_has_ended);
        return;
    }
    if (take_slot(client, spawn)) {
        enqueue(client, spawn);
        return;
    }
    struct ph_exit full = {.how = PH_EXIT_EXEC, .value = PH_ELIMIT};
    snprintf(full.text, sizeof full.text, "more than %d processes on one node",
             PH_KEEPER_SLOTS_MAX);
    spawn->calls->ended(spawn, &full);
}

/* ---- Sending --------------------------------------------------------------------------------- */

static bool start_keeper(struct ph_keeper_client *client)
{
    struct ph_exit failure;
    int fd = -1;
    if (client->source.fd >= 0)
        return true;
    if (ph_keeper_launch(client, &fd, &failure) < 0) {
        end_queue(client, &failure);
        return false;
    }
    int rc = ph_loop_add(client->loop, &client->source, fd, EPOLLIN);
    if (rc < 0) {
        ph_keeper_reap(client, 0);
        ph_exec_failure(&failure, -rc, "cannot watch prochub-keeper: %s", strerror(-rc));
        end_queue(client, &failure);
        return false;
    }
    count_up(&client->starts, 1);
    ph_alarm_limit(client->loop, &client->hello, HELLO_MS, HELLO_MS);
    return true;
}

/* Sends a packet. Returns 0 or -errno. -EAGAIN: the socket is full, and the loop tells when it has
 * room. */
static int send_packet(struct ph_keeper_client *client, const void *bytes, size_t length,
                       const int *fds, size_t fd_count)
{
    union {
        struct cmsghdr align;
        char bytes[CMSG_SPACE(PH_KEEPER_FDS_MAX * sizeof(int))];
    } control = {0};
    struct iovec part = {.iov_base = (void *)(uintptr_t)bytes, .iov_len = length};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    if (fd_count) {
        message.msg_control = &control;
        message.msg_controllen = CMSG_SPACE(fd_count * sizeof(int));
        struct cmsghdr *header = CMSG_FIRSTHDR(&message);
        header->cmsg_level = SOL_SOCKET;
        header->cmsg_type = SCM_RIGHTS;
        header->cmsg_len = CMSG_LEN(fd_count * sizeof(int));
        memcpy(CMSG_DATA(header), fds, fd_count * sizeof(int));
    }
    if (sendmsg(client->source.fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT) >= 0)
        return 0;
    if (errno != EAGAIN && errno != ENOBUFS && errno != ETOOMANYREFS)
        return -errno;
    client->blocked = true;
    ph_loop_modify(client->loop, &client->source, EPOLLIN | EPOLLOUT);
    return -EAGAIN;
}

/* Errors are ignored here, because the end of the socket tells when the keeper has died. */
static bool send_commands(struct ph_keeper_client *client)
{
    while (client->command_first < client->command_count) {
        if (send_packet(client, &client->commands[client->command_first], sizeof *client->commands,
                        NULL, 0) < 0)
            return false;
        client->command_first++;
    }
    client->command_first = client->command_count = 0;
    return true;
}

static bool send_leases(struct ph_keeper_client *client)
{
    for (uint32_t lease = 1; client->leases_due && lease < PH_KEEPER_LEASES; lease++) {
        const struct ph_keeper_command command = {
            .type = PH_KEEPER_LEASE, .lease = lease, .until_ms = client->leases[lease]};
        if (client->leases[lease] == client->leases_told[lease])
            continue;
        if (send_packet(client, &command, sizeof command, NULL, 0) < 0)
            return false;
        client->leases_told[lease] = client->leases[lease];
    }
    client->leases_due = false;
    return true;
}

static bool send_holds(struct ph_keeper_client *client)
{
    for (uint32_t place = 0; place < PH_HOLDS; place++) {
        const struct ph_keeper_command command = {.type = PH_KEEPER_HOLD, .place = place};
        const int *fd = &client->holds[place];
        if (!client->holds_due[place])
            continue;
        if (send_packet(client, &command, sizeof command, fd, *fd >= 0) < 0)
            return false;
        client->holds_due[place] = false;
    }
    return true;
}

/* Has the packet left enough descriptors for others? It has opened some, and the kernel always
 * gives the lowest free number, so all of them are below the next one. */
static bool fits(const struct ph_spawn *spawn)
{
    return ph_fds_have_room(spawn->brief ? PH_FDS_CLIENTS : PH_FDS_CHILDREN);
}

static bool pack_next(struct ph_keeper_client *client)
{
    struct ph_spawn *spawn = next_queued(client);
    struct ph_exit failure = {0};
    if (client->packed)
        return true;
    ph_packet_empty(&client->packet);
    client->packed = spawn;
    int rc = spawn->calls->pack(spawn, &client->packet, &failure);
    if (rc == 0 && fits(spawn))
        return true;
    if (rc == 0 || failure.value == EMFILE)
        ph_exec_failure(&failure, EMFILE, PH_FDS_NONE_FOR_CHILD, ph_fds_limit());
    end_spawn(client, spawn, &failure);
    return false;
}

static bool send_next(struct ph_keeper_client *client)
{
    const struct ph_packet *packet = &client->packet;
    struct ph_spawn *spawn = client->packed;
    struct ph_exit failure;
    int rc = send_packet(client, packet->bytes, packet->length, packet->fds, packet->fd_count);
    if (rc == -EMSGSIZE) {
        ph_exec_failure(&failure, EMSGSIZE, "arguments and environment do not fit a socket packet");
        end_spawn(client, spawn, &failure);
        return true;
    }
    if (rc < 0)
        return false;
    client->packed = NULL;
    ph_packet_empty(&client->packet);
    dequeue(client, spawn);
    spawn->state = PH_SPAWN_SENT;
    spawn->forked = false;
    client->urgent_was_last = spawn->urgent;
    client->in_flight++;
    return true;
}

void ph_keeper_client_pump(struct ph_keeper_client *client)
{
    if (next_queued(client) && !start_keeper(client))
        return;
    if (client->source.fd < 0 || !client->greeted || client->blocked || !send_leases(client) ||
        !send_holds(client) || !send_commands(client))
        return;
    while (next_queued(client) && client->in_flight < PH_KEEPER_IN_FLIGHT) {
        if (pack_next(client) && !send_next(client))
            return;
    }
}

void ph_keeper_client_lease(struct ph_keeper_client *client, uint32_t lease, uint64_t until_ms)
{
    if (lease == 0 || lease >= PH_KEEPER_LEASES)
        return;
    client->leases[lease] = until_ms;
    client->leases_due = true;
}

void ph_keeper_client_hold(struct ph_keeper_client *client, enum ph_keeper_place place, int fd)
{
    if (client->holds[place] >= 0)
        close(client->holds[place]);
    client->holds[place] = fd;
    client->holds_due[place] = true;
}

/* ---- Commands -------------------------------------------------------------------------------- */

static void queue_command(struct ph_keeper_client *client, struct ph_spawn *spawn,
                          enum ph_keeper_command_type type, int signal_number)
{
    if (client->command_count == client->command_capacity) {
        client->command_capacity = client->command_capacity ? client->command_capacity * 2 : 64;
        client->commands =
            ph_realloc(client->commands, client->command_capacity * sizeof *client->commands);
    }
    client->commands[client->command_count++] = (struct ph_keeper_command){
        .type = type, .signal_number = signal_number, .mark = spawn->mark};
}

/* Tells the keeper, if it has the program. One that is still queued ends, unless this is only a
 * signal. */
static void order(struct ph_keeper_client *client, struct ph_spawn *spawn,
                  enum ph_keeper_command_type type, int signal_number)
{
    const struct ph_exit exit = {
        .how = PH_EXIT_SIGNAL, .value = signal_number, .text = "stopped before it was started"};
    if (spawn->state == PH_SPAWN_SENT || spawn->state == PH_SPAWN_RUNS)
        queue_command(client, spawn, type, signal_number);
    else if (spawn->state == PH_SPAWN_QUEUED && type != PH_KEEPER_SIGNAL)
        end_spawn(client, spawn, &exit);
}

void ph_spawn_signal(struct ph_keeper_client *client, struct ph_spawn *spawn, int signal_number)
{
    order(client, spawn, PH_KEEPER_SIGNAL, signal_number);
}

void ph_spawn_stop(struct ph_keeper_client *client, struct ph_spawn *spawn, int signal_number,
                   bool main)
{
    order(client, spawn, main ? PH_KEEPER_STOP_MAIN : PH_KEEPER_STOP, signal_number);
}

void ph_spawn_kill(struct ph_keeper_client *client, struct ph_spawn *spawn)
{
    order(client, spawn, PH_KEEPER_KILL, SIGKILL);
}

/* ---- The keeper's death ---------------------------------------------------------------------- */

static void collect_sessions(const struct ph_keeper_client *client, struct ph_pids *sessions)
{
    for (size_t i = 0; i < client->slot_count; i++) {
        if (client->slots[i] && client->slots[i]->state == PH_SPAWN_RUNS)
            ph_pids_add(sessions, client->slots[i]->pid);
    }
}

static void forget_keeper(struct ph_keeper_client *client)
{
    for (size_t lease = 0; lease < PH_KEEPER_LEASES; lease++)
        client->leases_told[lease] = UINT64_MAX; /* the state of a new keeper */
    client->leases_due = true;
    for (size_t place = 0; place < PH_HOLDS; place++)
        client->holds_due[place] = client->holds[place] >= 0;
    ph_loop_remove(client->loop, &client->source);
    ph_alarm_cancel(&client->hello);
    client->command_first = client->command_count = 0;
    client->keeper_reaped = client->keeper_strays = 0;
    client->greeted = false;
    client->blocked = false;
}

static void end_sent(struct ph_keeper_client *client, const struct ph_exit *exit)
{
    for (size_t i = 0; i < client->slot_count; i++) {
        struct ph_spawn *spawn = client->slots[i];
        if (spawn && (spawn->state == PH_SPAWN_SENT || spawn->state == PH_SPAWN_RUNS))
            end_spawn(client, spawn, exit);
    }
}

/* Cleans up after a keeper that has died or is told to end. Its children are killed first, so that
 * nothing of a spawned process runs any more when its end is reported. */
static void lose_keeper(struct ph_keeper_client *client, int grace_ms, const struct ph_exit *exit)
{
    struct ph_pids sessions = {0};
    bool greeted = client->greeted;
    forget_keeper(client);
    ph_keeper_reap(client, grace_ms);
    collect_sessions(client, &sessions);
    const struct ph_leftovers leftovers = {
        .all = client->sole_parent,
        .salt = client->salt,
        .sessions = sessions.pid,
        .session_count = sessions.count,
    };
    count_up(&client->strays_killed, ph_leftovers_kill(&leftovers));
    ph_pids_fini(&sessions);
    end_sent(client, exit);
    if (!greeted)
        end_queue(client, exit); /* the next keeper would fail in the same way */
}

static void keeper_died(struct ph_keeper_client *client)
{
    struct ph_exit exit = {
        .how = PH_EXIT_FAILED, .value = PH_EFAILED, .text = "prochub-keeper died"};
    if (!client->greeted)
        ph_exec_failure(&exit, PH_EABI, "'%.120s' is not the prochub-keeper of this version",
                        client->started);
    lose_keeper(client, 0, &exit);
}

static void no_hello(struct ph_alarm *alarm)
{
    keeper_died(ph_container_of(alarm, struct ph_keeper_client, hello));
}

/* ---- Reports --------------------------------------------------------------------------------- */

static void translate_end(const struct ph_keeper_report *report, struct ph_exit *exit)
{
    *exit = (struct ph_exit){
        .how = report->how == PH_ENDED_CODE ? PH_EXIT_CODE : PH_EXIT_SIGNAL,
        .value = report->value,
        .core = report->how == PH_ENDED_CORE,
        .unasked = report->unasked,
        .lease_over = report->lease_over && report->how != PH_ENDED_CODE,
    };
    if (report->survivors)
        snprintf(exit->text, sizeof exit->text, "%" PRIu32 " leftover processes cannot be killed",
                 report->survivors);
    else if (exit->lease_over)
        snprintf(exit->text, sizeof exit->text, "its node's lease ran out");
    else if (report->leftovers)
        snprintf(exit->text, sizeof exit->text, "%" PRIu32 " leftover process%s killed",
                 report->leftovers, report->leftovers == 1 ? "" : "es");
}

static void take_spawned(struct ph_keeper_client *client, struct ph_spawn *spawn, pid_t pid)
{
    if (spawn->state != PH_SPAWN_SENT)
        return;
    take_forked(client, spawn);
    spawn->state = PH_SPAWN_RUNS;
    spawn->pid = pid;
    count_up(&client->spawned, 1);
    count_up(&client->alive, 1);
    spawn->calls->spawned(spawn);
}

static void take_totals(struct ph_keeper_client *client, const struct ph_keeper_report *report)
{
    if (report->reaped < client->keeper_reaped || report->strays_killed < client->keeper_strays)
        return;
    count_up(&client->reaped, report->reaped - client->keeper_reaped);
    count_up(&client->strays_killed, report->strays_killed - client->keeper_strays);
    client->keeper_reaped = report->reaped;
    client->keeper_strays = report->strays_killed;
}

static void take_spawn_report(struct ph_keeper_client *client,
                              const struct ph_keeper_report *report)
{
    struct ph_spawn *spawn = find_spawn(client, report->mark);
    struct ph_exit exit = {0};
    if (!spawn || spawn->state == PH_SPAWN_QUEUED)
        return;
    switch ((enum ph_keeper_report_type)report->type) {
    case PH_KEEPER_HELLO:
        return;
    case PH_KEEPER_FORKED:
        if (spawn->state == PH_SPAWN_SENT)
            take_forked(client, spawn);
        return;
    case PH_KEEPER_SPAWNED:
        take_spawned(client, spawn, report->pid);
        return;
    case PH_KEEPER_SPAWN_FAILED:
        spawn->calls->explain(spawn, report->stage < PH_STAGES ? report->stage : PH_STAGE_NONE,
                              report->value, &exit);
        break;
    case PH_KEEPER_ENDED:
        translate_end(report, &exit);
        break;
    default:
        return;
    }
    end_spawn(client, spawn, &exit);
}

/* Handles a report. Returns false if it does not come from a keeper of this version. */
static bool take_report(struct ph_keeper_client *client, const struct ph_keeper_report *report)
{
    if (client->greeted) {
        take_totals(client, report);
        take_spawn_report(client, report);
        return true;
    }
    client->greeted = report->type == PH_KEEPER_HELLO && report->value == PH_KEEPER_VERSION;
    if (client->greeted)
        ph_alarm_cancel(&client->hello);
    return client->greeted;
}

static void read_reports(struct ph_keeper_client *client)
{
    for (int i = 0; i < REPORTS_PER_TURN; i++) {
        struct ph_keeper_report report;
        ssize_t got = recv(client->source.fd, &report, sizeof report, MSG_DONTWAIT);
        if (got < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        if (got != (ssize_t)sizeof report || !take_report(client, &report)) {
            keeper_died(client);
            return;
        }
    }
}

static void source_ready(struct ph_source *source, uint32_t events)
{
    struct ph_keeper_client *client = ph_container_of(source, struct ph_keeper_client, source);
    if (events & EPOLLOUT) {
        client->blocked = false;
        ph_loop_modify(client->loop, source, EPOLLIN);
    }
    if (events & ~(uint32_t)EPOLLOUT)
        read_reports(client);
}

/* ---- Life ------------------------------------------------------------------------------------ */

void ph_keeper_client_init(struct ph_keeper_client *client, struct ph_loop *loop, const char *path,
                           bool sole_parent)
{
    *client = (struct ph_keeper_client){
        .loop = loop,
        .source = {.fd = -1, .ready = source_ready},
        .hello = {.ring = no_hello},
        .pidfd = -1,
        .sole_parent = sole_parent,
    };
    for (size_t i = 0; i < PH_COUNT_OF(client->queues); i++)
        client->queues[i].last = &client->queues[i].first;
    for (size_t lease = 0; lease < PH_KEEPER_LEASES; lease++)
        client->leases[lease] = client->leases_told[lease] = UINT64_MAX;
    for (size_t place = 0; place < PH_HOLDS; place++)
        client->holds[place] = -1;
    if (path)
        snprintf(client->path, sizeof client->path, "%s", path);
    uint32_t random = 0;
    if (getrandom(&random, sizeof random, 0) != (ssize_t)sizeof random)
        random = (uint32_t)getpid() * 2654435761u;
    client->salt = 1 + random % 0x7ffffe; /* at most 23 bits, and not 0 */
    ph_packet_init(&client->packet);
}

void ph_keeper_client_fini(struct ph_keeper_client *client)
{
    client->closed = true;
    end_queue(client, &node_has_ended);
    if (client->source.fd >= 0)
        lose_keeper(client, GRACE_MS, &node_has_ended);
    for (size_t place = 0; place < PH_HOLDS; place++)
        if (client->holds[place] >= 0)
            close(client->holds[place]);
    ph_packet_fini(&client->packet);
    ph_free(client->slots);
    ph_free(client->uses);
    ph_free(client->free_slots);
    ph_free(client->commands);
}
