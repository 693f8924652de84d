/*
 * The server of the control socket. The accepting thread reads the frames of all clients, and
 * passes each statement to the thread of its client.
 *
 * States of a client: it waits for a statement; `pending`, a statement was read; `busy` until its
 * exit code is sent; `closing`, after which no statement starts; `ended`, the thread can be joined.
 * Only the accepting thread frees a client, because epoll events may still refer to it.
 */
#include "ipc/control/control.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/thread.h"
#include "engine/child/keeper/holder.h"
#include "engine/node/node.h"
#include "ipc/command/client.h"
#include "ipc/command/session.h"
#include "ipc/control/control_access.h"
#include "ipc/control/control_socket.h"
#include "ipc/control/frame.h"

enum {
    STACK_BYTES = 256 * 1024,
    READ_BYTES = 16 * 1024,
    EVENTS = 64,
    PAUSE_MS = 1000,     /* pause in accepting if there is no descriptor left */
    STOP_MS = 500,       /* time for statements to end when the node stops */
    LATE_STOP_MS = 5000, /* the same if their socket has room */
    LOOK_MS = 5000,      /* how often the file of the socket is checked */
};

struct client {
    struct ph_control *control;
    struct client *next; /* list of the accepting thread */
    int fd;
    pthread_t thread;
    struct ph_session session;
    struct ph_sink sink;

    /* Only for the accepting thread. */
    struct ph_text input;
    bool paused; /* not read: the input is full, or the client has disconnected */

    /* Under `lock`. */
    pthread_mutex_t lock;
    pthread_cond_t cond;
    struct ph_frame_run run;
    bool pending; /* `run` waits for the client's thread */
    bool busy;    /* `run` is pending or running */
    /* Another statement waits in the input: wake the accepting thread at the end. */
    bool deferred;
    bool closing;        /* end the thread after the current statement */
    const char *refusal; /* reason to send before the connection is closed */
    bool ended;          /* the thread is done and can be joined */
};

struct ph_control {
    struct ph_node *node;
    struct ph_control_socket socket;
    int epoll_fd, wake_fd;
    int spare_fd; /* of the accepting thread, see accept_one() */
    pthread_t thread;
    bool has_thread;
    struct client *clients; /* list of the accepting thread */
    unsigned client_count;
    bool accepting;
    bool is_missing;     /* the socket could not be made again, and that was said */
    uint64_t look_at_ms; /* time of the next check of the socket's file */
    atomic_bool stop, renew, told_shutdown;
    struct ph_control_owner owner;
    struct ph_session_place place; /* of each session */
    pthread_mutex_t lock;          /* guards changes of `socket` */
};

static void wake(struct ph_control *control)
{
    uint64_t one = 1;
    ssize_t written = write(control->wake_fd, &one, sizeof one);
    (void)written; /* fails only if the counter is full, which wakes the thread as well */
}

/* ---- A client's thread ----------------------------------------------------------------------- */

static int send_frame(struct client *client, enum ph_frame_type type, const char *bytes,
                      size_t length)
{
    struct ph_text frame = PH_TEXT_INIT;
    int rc = 0;
    do {
        size_t piece = length < PH_FRAME_DATA_MAX ? length : PH_FRAME_DATA_MAX;
        ph_text_clear(&frame);
        size_t start = ph_frame_begin(&frame, type);
        ph_text_append(&frame, bytes, piece);
        ph_frame_end(&frame, start);
        rc = ph_frame_write(client->fd, frame.data, frame.length);
        bytes += piece;
        length -= piece;
    } while (length && rc == 0);
    ph_text_fini(&frame);
    return rc;
}

static int sink_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct client *client = ph_container_of(sink, struct client, sink);
    return send_frame(client, PH_FRAME_OUTPUT, bytes, length);
}

static int sink_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes, size_t length)
{
    (void)kind;
    struct client *client = ph_container_of(sink, struct client, sink);
    return send_frame(client, PH_FRAME_ERROR, bytes, length);
}

static void run_statement(struct client *client)
{
    int rc = ph_session_run(&client->session, client->run.script, &client->run.statement,
                            client->run.form, &client->sink);
    unsigned char code[PH_FRAME_EXIT_BYTES];
    if (rc == PH_ECANCELED && ph_session_node_ends(&client->session))
        rc = PH_ECONNECTION;
    ph_frame_put_exit(code, rc);
    /* The accepting thread notices if the client is gone. */
    rc = send_frame(client, PH_FRAME_EXIT, (const char *)code, sizeof code);
    (void)rc;
}

/* Waits for the next statement. False: the client is closing. */
static bool next_statement(struct client *client)
{
    pthread_mutex_lock(&client->lock);
    while (!client->pending && !client->closing)
        pthread_cond_wait(&client->cond, &client->lock);
    bool go = client->pending && !client->closing;
    client->pending = false;
    pthread_mutex_unlock(&client->lock);
    return go;
}

static void end_statement(struct client *client)
{
    pthread_mutex_lock(&client->lock);
    ph_frame_run_fini(&client->run);
    client->busy = false;
    bool tell = client->deferred;
    client->deferred = false;
    /* A cancellation ends with its statement. It is reset under the lock, so that one for the next
     * statement is not lost. */
    if (!client->closing)
        ph_waiter_reset(&client->session.waiter);
    pthread_mutex_unlock(&client->lock);
    if (tell)
        wake(client->control);
}

static void say_refusal(struct client *client)
{
    pthread_mutex_lock(&client->lock);
    const char *refusal = client->refusal;
    pthread_mutex_unlock(&client->lock);
    if (!refusal)
        return;
    int rc = send_frame(client, PH_FRAME_ERROR, refusal, strlen(refusal));
    (void)rc; /* the client may be gone already */
}

static void *serve(void *arg)
{
    struct client *client = arg;
    while (next_statement(client)) {
        run_statement(client);
        end_statement(client);
    }
    say_refusal(client);
    shutdown(client->fd, SHUT_RDWR);
    pthread_mutex_lock(&client->lock);
    client->ended = true;
    pthread_mutex_unlock(&client->lock);
    wake(client->control);
    return NULL;
}

/* ---- The acceptor: clients come and go ------------------------------------------------------- */

/* Closes a client: cancels its statement and lets its thread end. The accepting thread joins it
 * later. */
static void close_client(struct client *client, const char *refusal)
{
    pthread_mutex_lock(&client->lock);
    if (!client->refusal)
        client->refusal = refusal;
    client->closing = true;
    ph_waiter_cancel(&client->session.waiter);
    pthread_cond_signal(&client->cond);
    pthread_mutex_unlock(&client->lock);
}

static void watch(struct client *client, bool read)
{
    struct epoll_event event = {.events = EPOLLRDHUP | (read ? EPOLLIN : 0u), .data.ptr = client};
    epoll_ctl(client->control->epoll_fd, EPOLL_CTL_MOD, client->fd, &event);
    client->paused = !read;
}

static void free_client(struct client *client)
{
    ph_frame_run_fini(&client->run);
    ph_session_fini(&client->session);
    ph_text_fini(&client->input);
    pthread_cond_destroy(&client->cond);
    pthread_mutex_destroy(&client->lock);
    close(client->fd);
    ph_free(client);
}

static void shutdown_once(void *arg)
{
    struct ph_control *control = arg;
    /* Relaxed: it only picks the caller. */
    if (!atomic_exchange_explicit(&control->told_shutdown, true, memory_order_relaxed))
        control->owner.shutdown(control->owner.arg);
}

static struct client *create_client(struct ph_control *control, int fd)
{
    struct client *client = ph_alloc(sizeof *client);
    client->control = control;
    client->fd = fd;
    client->sink = (struct ph_sink){.data = sink_data, .note = sink_note};
    pthread_mutex_init(&client->lock, NULL);
    pthread_cond_init(&client->cond, NULL);
    ph_session_init(&client->session, control->node, NULL);
    client->session.place = control->place;
    return client;
}

/* Sends the reason to a connection that is refused, without waiting, and closes it. */
static void turn_away(int fd, const char *reason)
{
    struct ph_text frame = PH_TEXT_INIT;
    size_t start = ph_frame_begin(&frame, PH_FRAME_ERROR);
    ph_text_put(&frame, reason);
    ph_frame_end(&frame, start);
    ssize_t sent = send(fd, frame.data, frame.length, MSG_NOSIGNAL | MSG_DONTWAIT);
    (void)sent; /* the reason may be lost */
    ph_text_fini(&frame);
    close(fd);
}

static bool peer_is_welcome(const struct ph_control_access *access, int fd)
{
    struct ucred peer;
    socklen_t length = sizeof peer;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &length) < 0)
        return false;
    return access->users != PH_CONTROL_OWNER || peer.uid == geteuid() || peer.uid == 0;
}

static void admit(struct ph_control *control, int fd)
{
    if (!ph_fds_fit(fd, PH_FDS_CLIENTS)) {
        turn_away(fd, "refused: this node has no descriptor left for one more connection; end some "
                      "that follow events or logs, or " PH_FDS_CURE "\n");
        return;
    }
    if (!peer_is_welcome(&control->socket.access, fd)) {
        turn_away(fd, "refused: this node belongs to another user\n");
        return;
    }
    bool reads = control->socket.access.reads;
    if (control->client_count >= (reads ? PH_CONTROL_READERS_MAX : PH_CONTROL_CLIENTS_MAX)) {
        turn_away(fd, reads ? "refused: 256 connections of readers to this node are open\n"
                            : "refused: 2048 connections to this node are open\n");
        return;
    }
    struct client *client = create_client(control, fd);
    struct epoll_event event = {.events = EPOLLIN | EPOLLRDHUP, .data.ptr = client};
    if (epoll_ctl(control->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0 ||
        ph_thread_start(&client->thread, "ph-client", serve, client, STACK_BYTES) < 0) {
        client->fd = dup(fd);
        turn_away(fd,
                  "refused: no memory or thread for one more connection; " PH_THREADS_CURE "\n");
        free_client(client);
        return;
    }
    client->next = control->clients;
    control->clients = client;
    control->client_count++;
}

static void listen_again(struct ph_control *control, bool on)
{
    struct epoll_event event = {.events = on ? EPOLLIN : 0u, .data.ptr = &control->socket};
    epoll_ctl(control->epoll_fd, EPOLL_CTL_MOD, control->socket.fd, &event);
    control->accepting = on;
}

/* Accepts one connection. If there is no descriptor left, the spare one makes room to accept the
 * connection and tell it so. */
static int accept_one(struct ph_control *control)
{
    if (control->spare_fd < 0)
        control->spare_fd = ph_fds_spare();
    int fd = accept4(control->socket.fd, NULL, NULL, SOCK_CLOEXEC);
    if (fd >= 0 || errno != EMFILE || control->spare_fd < 0)
        return fd;
    close(control->spare_fd);
    fd = accept4(control->socket.fd, NULL, NULL, SOCK_CLOEXEC);
    int error = errno;
    if (fd >= 0)
        admit(control, fd); /* refuses it, because it does not fit */
    control->spare_fd = ph_fds_spare();
    errno = fd >= 0 ? ECONNABORTED : error;
    return -1;
}

static void accept_all(struct ph_control *control)
{
    for (;;) {
        int fd = accept_one(control);
        if (fd >= 0) {
            admit(control, fd);
            continue;
        }
        if (errno == EINTR || errno == ECONNABORTED)
            continue;
        /* No descriptors: epoll would report the waiting connections again and again, so accepting
         * pauses. */
        if (errno != EAGAIN)
            listen_again(control, false);
        return;
    }
}

/* Joins and frees the clients whose threads have ended. */
static void reap(struct ph_control *control)
{
    for (struct client **link = &control->clients; *link;) {
        struct client *client = *link;
        pthread_mutex_lock(&client->lock);
        bool ended = client->ended;
        pthread_mutex_unlock(&client->lock);
        if (!ended) {
            link = &client->next;
            continue;
        }
        *link = client->next;
        control->client_count--;
        pthread_join(client->thread, NULL);
        free_client(client);
    }
}

/* ---- The acceptor: frames -------------------------------------------------------------------- */

enum taken { TAKEN, LATER, MALFORMED };

static enum taken take_run(struct client *client, const char *body, size_t length)
{
    enum taken taken = TAKEN;
    pthread_mutex_lock(&client->lock);
    if (client->busy) {
        client->deferred = true;
        taken = LATER;
    } else if (ph_frame_read_run(body, length, &client->run) < 0) {
        taken = MALFORMED;
    } else {
        client->busy = client->pending = true;
        pthread_cond_signal(&client->cond);
    }
    pthread_mutex_unlock(&client->lock);
    return taken;
}

static enum taken take_frame(struct client *client, const char *frame, size_t length)
{
    if (frame[4] == PH_FRAME_RUN)
        return take_run(client, frame + PH_FRAME_HEADER, length - PH_FRAME_HEADER);
    if (frame[4] != PH_FRAME_CANCEL || length != PH_FRAME_HEADER)
        return MALFORMED;
    pthread_mutex_lock(&client->lock);
    if (client->busy)
        ph_waiter_cancel(&client->session.waiter);
    pthread_mutex_unlock(&client->lock);
    return TAKEN;
}

/* Handles all complete frames, up to a statement that has to wait for the current one. */
static void take_frames(struct client *client)
{
    struct ph_text *input = &client->input;
    size_t at = 0;
    enum taken taken = TAKEN;
    while (taken == TAKEN) {
        size_t length = ph_frame_length(ph_text_str(input) + at, input->length - at);
        if (length == SIZE_MAX)
            taken = MALFORMED;
        if (length == 0 || length == SIZE_MAX || length > input->length - at)
            break;
        taken = take_frame(client, input->data + at, length);
        at += taken == TAKEN ? length : 0;
    }
    if (at)
        memmove(input->data, input->data + at, input->length - at);
    input->length -= at;
    if (taken == MALFORMED) {
        watch(client, false);
        close_client(client, "refused: this is not the protocol of prochub's control socket (see "
                             "docs/wire.md); the connection is closed\n");
        return;
    }
    bool full = input->length >= PH_CONTROL_FRAME_MAX + PH_FRAME_HEADER;
    if (full != client->paused)
        watch(client, !full);
}

static void hang_up(struct client *client)
{
    epoll_ctl(client->control->epoll_fd, EPOLL_CTL_DEL, client->fd, NULL);
    client->paused = true;
    /* A thread that is writing to the socket gets an error now. */
    shutdown(client->fd, SHUT_RDWR);
    close_client(client, NULL);
}

static void read_client(struct client *client, uint32_t events)
{
    char piece[READ_BYTES];
    if (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) {
        hang_up(client);
        return;
    }
    ssize_t got = recv(client->fd, piece, sizeof piece, MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (got <= 0) {
        hang_up(client);
        return;
    }
    ph_text_append(&client->input, piece, (size_t)got);
    take_frames(client);
}

/* A client's thread has finished a statement or has ended: continue with the input that waited for
 * it. */
static void on_wake(struct ph_control *control)
{
    uint64_t count;
    ssize_t got = read(control->wake_fd, &count, sizeof count);
    (void)got; /* only resets the counter */
    reap(control);
    for (struct client *client = control->clients; client; client = client->next)
        if (client->input.length)
            take_frames(client);
    if (!control->accepting)
        listen_again(control, true);
}

static int watch_fd(struct ph_control *control, int fd, void *what)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = what};
    return epoll_ctl(control->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;
}

void ph_control_where(const struct ph_control *control, struct ph_text *endpoint)
{
    ph_text_printf(endpoint, "ipc://%s", control->socket.address.sun_path);
}

static void tell_move(struct ph_control *control)
{
    struct ph_text endpoint = PH_TEXT_INIT;
    ph_control_where(control, &endpoint);
    if (control->owner.moved)
        control->owner.moved(control->owner.arg, endpoint.data);
    ph_text_fini(&endpoint);
}

/* prochub-keeper holds the lock as long as processes of this node run. It holds no lock for
 * readers: the node's name is taken by the other one. */
static void hold_lock(const struct ph_control *control)
{
    if (!control->socket.access.reads)
        ph_monitor_hold_any(control->node->monitor, PH_HOLD_CONTROL, control->socket.lock_fd);
}

static void look_after_lock(struct ph_control *control)
{
    pthread_mutex_lock(&control->lock);
    bool is_new = ph_control_socket_relock(&control->socket, ph_node_name(control->node));
    pthread_mutex_unlock(&control->lock);
    if (is_new)
        hold_lock(control);
}

static bool note_failure(void *error, struct ph_hub *hub)
{
    ph_hub_note(hub, "control_failed", ((const struct ph_error *)error)->text);
    return false;
}

/* Creates the socket again if its file was removed. That may fail for some time, for example if the
 * directory belongs to a login session that has ended. Then the next check tries again. */
static void look_after_socket(struct ph_control *control)
{
    struct ph_error error;
    uint64_t now = ph_now_ms();
    /* Relaxed: ph_control_renew wakes this thread after it has set the flag. */
    if (!atomic_exchange_explicit(&control->renew, false, memory_order_relaxed) &&
        now < control->look_at_ms)
        return;
    control->look_at_ms = now + LOOK_MS;
    if (ph_control_socket_is_there(&control->socket)) {
        look_after_lock(control);
        return;
    }
    int lock_fd = control->socket.lock_fd;
    struct sockaddr_un before = control->socket.address;
    epoll_ctl(control->epoll_fd, EPOLL_CTL_DEL, control->socket.fd, NULL);
    pthread_mutex_lock(&control->lock);
    int rc = ph_control_socket_renew(&control->socket, ph_node_name(control->node), &error);
    pthread_mutex_unlock(&control->lock);
    if (rc < 0 && !control->is_missing)
        ph_node_each_hub(control->node, note_failure, &error);
    control->is_missing = rc < 0;
    if (control->socket.lock_fd != lock_fd)
        hold_lock(control);
    if (rc == 0)
        rc = watch_fd(control, control->socket.fd, &control->socket);
    control->accepting = true;
    if (rc == 0 && strcmp(before.sun_path, control->socket.address.sun_path) != 0)
        tell_move(control);
}

static void *accept_clients(void *arg)
{
    struct ph_control *control = arg;
    struct epoll_event events[EVENTS];
    /* Acquire: pairs with the exchange in ph_control_close. */
    while (!atomic_load_explicit(&control->stop, memory_order_acquire)) {
        int count =
            epoll_wait(control->epoll_fd, events, EVENTS, control->accepting ? LOOK_MS : PAUSE_MS);
        bool woken = false;
        for (int i = 0; i < count; i++) {
            if (events[i].data.ptr == control)
                woken = true;
            else if (events[i].data.ptr == &control->socket)
                accept_all(control);
            else
                read_client(events[i].data.ptr, events[i].events);
        }
        /* Last, because it frees clients that the events above may refer to. */
        if (woken)
            on_wake(control);
        else if (count == 0 && !control->accepting)
            listen_again(control, true);
        look_after_socket(control);
    }
    return NULL;
}

/* ---- Start and stop -------------------------------------------------------------------------- */

static int watch_socket(struct ph_control *control)
{
    int rc;
    control->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (control->epoll_fd < 0)
        return -errno;
    control->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (control->wake_fd < 0) {
        rc = -errno;
        goto err_close_epoll;
    }
    rc = watch_fd(control, control->wake_fd, control);
    if (rc == 0)
        rc = watch_fd(control, control->socket.fd, &control->socket);
    if (rc == 0)
        return 0;
    close(control->wake_fd);
err_close_epoll:
    close(control->epoll_fd);
    return rc;
}

static void close_spare(const struct ph_control *control)
{
    if (control->spare_fd >= 0)
        close(control->spare_fd);
}

static struct ph_session_place place_of(struct ph_control *control, bool reads)
{
    const struct ph_session_place none = {0};
    const struct ph_session_place *given = control->owner.place ? control->owner.place : &none;
    return (struct ph_session_place){
        .settings = given->settings,
        .linking = given->linking,
        .ask = given->ask,
        .lines = given->lines,
        .reload = given->reload,
        .reload_arg = given->reload_arg,
        .shutdown = control->owner.shutdown ? shutdown_once : NULL,
        .arg = control,
        .reads = reads,
        .attached = true,
    };
}

int ph_control_open(struct ph_node *node, const char *endpoint,
                    const struct ph_control_access *access, const struct ph_control_owner *owner,
                    struct ph_control **result, struct ph_error *error)
{
    struct ph_control *control = ph_alloc(sizeof *control);
    control->node = node;
    control->accepting = true;
    control->look_at_ms = ph_now_ms() + LOOK_MS;
    control->owner = *owner;
    control->place = place_of(control, access->reads);
    pthread_mutex_init(&control->lock, NULL);
    int rc = ph_control_socket_open(&control->socket, endpoint, ph_node_name(node), access, error);
    if (rc < 0)
        goto err_free;
    control->spare_fd = ph_fds_spare();
    rc = watch_socket(control);
    if (rc < 0) {
        ph_error_set(error, rc, "cannot watch %s: %s", control->socket.address.sun_path,
                     ph_error_text(rc));
        goto err_close_socket;
    }
    hold_lock(control);
    *result = control;
    return 0;
err_close_socket:
    close_spare(control);
    ph_control_socket_close(&control->socket);
    ph_control_socket_unlock(&control->socket);
err_free:
    pthread_mutex_destroy(&control->lock);
    ph_free(control);
    return rc;
}

int ph_control_serve(struct ph_control *control, struct ph_error *error)
{
    if (!control)
        return 0;
    int rc = ph_thread_start(&control->thread, "ph-control", accept_clients, control, 0);
    control->has_thread = rc == 0;
    return rc ? ph_error_set(error, rc, "cannot watch %s: %s", control->socket.address.sun_path,
                             ph_error_text(rc))
              : 0;
}

void ph_control_renew(struct ph_control *control)
{
    if (!control)
        return;
    atomic_store_explicit(&control->renew, true, memory_order_relaxed);
    wake(control);
}

static struct timespec after_ms(long ms)
{
    struct timespec time;
    clock_gettime(CLOCK_REALTIME, &time);
    time.tv_nsec += ms % 1000 * 1000000;
    time.tv_sec += ms / 1000 + time.tv_nsec / 1000000000;
    time.tv_nsec %= 1000000000;
    return time;
}

static bool has_room(int fd)
{
    struct pollfd polled = {.fd = fd, .events = POLLOUT};
    return poll(&polled, 1, 0) == 1;
}

/* Cancels all statements and waits for their threads. A client whose socket is full is cut off
 * after STOP_MS. With any other one the thread is only late, perhaps with the answer to `shutdown`.
 */
static void end_clients(struct ph_control *control)
{
    const struct timespec soon = after_ms(STOP_MS), latest = after_ms(LATE_STOP_MS);
    for (struct client *client = control->clients; client; client = client->next) {
        atomic_store_explicit(&client->session.node_ends, true, memory_order_relaxed);
        close_client(client, NULL);
    }
    while (control->clients) {
        struct client *client = control->clients;
        control->clients = client->next;
        if (pthread_timedjoin_np(client->thread, NULL, &soon) != 0 &&
            !(has_room(client->fd) && pthread_timedjoin_np(client->thread, NULL, &latest) == 0)) {
            shutdown(client->fd, SHUT_RDWR);
            pthread_join(client->thread, NULL);
        }
        free_client(client);
    }
}

void ph_control_note_end(struct ph_control *control)
{
    if (!control)
        return;
    pthread_mutex_lock(&control->lock);
    ph_holder_note_end(control->socket.lock_fd);
    pthread_mutex_unlock(&control->lock);
}

void ph_control_close(struct ph_control *control)
{
    /* Release: pairs with the acquire in accept_clients. */
    if (!control || atomic_exchange_explicit(&control->stop, true, memory_order_release))
        return;
    wake(control);
    if (control->has_thread)
        pthread_join(control->thread, NULL);
    end_clients(control);
    ph_control_socket_close(&control->socket);
}

void ph_control_stop(struct ph_control *control)
{
    if (!control)
        return;
    ph_control_close(control);
    ph_monitor_hold_any(control->node->monitor, PH_HOLD_CONTROL, -1);
    ph_control_socket_unlock(&control->socket);
    close(control->wake_fd);
    close(control->epoll_fd);
    close_spare(control);
    pthread_mutex_destroy(&control->lock);
    ph_free(control);
}
