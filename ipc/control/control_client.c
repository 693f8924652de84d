/* The client side of the control socket. For each statement it sends one run frame, and then passes
 * on output until the exit frame arrives (frame.h). A cancel frame may follow at any time, from
 * another thread. */
#include "ipc/control/control_client.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "ipc/command/log_colours.h"
#include "ipc/command/session.h"
#include "ipc/control/control.h"
#include "ipc/control/control_socket.h"
#include "ipc/control/frame.h"

struct remote_client {
    struct ph_client client;
    int fd;
    pthread_mutex_t lock; /* guards the flags, and the order of the frames that are sent */
    bool running, sending;
    bool canceled; /* before a statement: do not start it; during one: the node is told */
    struct ph_text input;
    size_t taken; /* bytes of `input` that are handled */
};

static int send_cancel(struct remote_client *remote)
{
    struct ph_text frame = PH_TEXT_INIT;
    ph_frame_end(&frame, ph_frame_begin(&frame, PH_FRAME_CANCEL));
    ssize_t sent = send(remote->fd, frame.data, frame.length, MSG_NOSIGNAL | MSG_DONTWAIT);
    bool whole = sent == (ssize_t)frame.length;
    ph_text_fini(&frame);
    return whole ? 0 : PH_ECONNECTION;
}

/* Sends the statement unless it was cancelled before. The lock is released while sending, so that a
 * cancellation never has to wait. If one arrives meanwhile, its frame is sent after the
 * statement. */
static int begin(struct remote_client *remote, const struct ph_text *frame)
{
    pthread_mutex_lock(&remote->lock);
    int rc = remote->canceled ? PH_ECANCELED : remote->client.lost ? PH_ECONNECTION : 0;
    remote->canceled = false;
    remote->running = remote->sending = rc == 0;
    pthread_mutex_unlock(&remote->lock);
    if (rc < 0)
        return rc;
    int sent = ph_frame_write(remote->fd, frame->data, frame->length);
    pthread_mutex_lock(&remote->lock);
    remote->sending = false;
    if (remote->canceled && send_cancel(remote) < 0)
        shutdown(remote->fd, SHUT_RDWR);
    pthread_mutex_unlock(&remote->lock);
    /* If the node has refused the connection, its reason is still to be read. So an error here is
     * ignored, and the caller finds the closed connection after that. */
    (void)sent;
    return 0;
}

/* Ends the statement. `lost`: the connection is useless, because output of this statement may still
 * arrive. Returns whether the statement was cancelled. */
static bool end(struct remote_client *remote, bool lost)
{
    pthread_mutex_lock(&remote->lock);
    bool canceled = remote->canceled;
    remote->running = false;
    remote->canceled = false;
    remote->client.lost |= lost;
    pthread_mutex_unlock(&remote->lock);
    return canceled;
}

/* Reads until a frame is complete. Returns its length, or 0 if the connection is lost. */
static size_t next_frame(struct remote_client *remote)
{
    for (;;) {
        struct ph_text *input = &remote->input;
        const char *bytes = ph_text_str(input) + remote->taken;
        size_t available = input->length - remote->taken;
        size_t length = ph_frame_length(bytes, available);
        if (length == SIZE_MAX)
            return 0;
        if (length && length <= available)
            return length;
        if (remote->taken) {
            memmove(input->data, bytes, available);
            input->length = available;
            remote->taken = 0;
        }
        char piece[16 * 1024];
        ssize_t got = recv(remote->fd, piece, sizeof piece, 0);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return 0;
        ph_text_append(input, piece, (size_t)got);
    }
}

/* Handles one frame. True: it was the last one of the statement. */
static bool handle(const char *frame, size_t length, struct ph_sink *sink, int *rc, bool *lost)
{
    *lost = false;
    const char *body = frame + PH_FRAME_HEADER;
    size_t body_length = length - PH_FRAME_HEADER;
    switch ((enum ph_frame_type)frame[4]) {
    case PH_FRAME_OUTPUT:
        *rc = sink->data(sink, body, body_length);
        return *rc < 0;
    case PH_FRAME_ERROR:
        sink->note(sink, PH_NOTE_ERROR, body, body_length);
        return false;
    case PH_FRAME_EXIT:
        *lost = ph_frame_read_exit(body, body_length, rc) < 0;
        return true;
    case PH_FRAME_RUN:
    case PH_FRAME_CANCEL:
    case PH_FRAME_CREDIT:
        break;
    }
    *lost = true;
    return true;
}

static int say_lost(struct ph_sink *sink, enum ph_form form, const char *script,
                    const struct ph_statement *statement, int rc)
{
    const struct ph_word *word = &statement->words[0];
    ph_say_error(sink, form, (struct ph_position){script, word->line, word->column}, rc,
                 rc == PH_ECANCELED ? ph_error_text(rc) : "the connection to the node is lost");
    return rc;
}

static void remote_cancel(struct ph_client *client)
{
    struct remote_client *remote = ph_container_of(client, struct remote_client, client);
    pthread_mutex_lock(&remote->lock);
    bool again = remote->canceled;
    remote->canceled = true;
    /* A second cancellation closes the connection, because the node does not answer. */
    if (remote->running && (again || (!remote->sending && send_cancel(remote) < 0)))
        shutdown(remote->fd, SHUT_RDWR);
    pthread_mutex_unlock(&remote->lock);
}

/* The output of the statement cannot be written. Ends it and drops the rest, so that a script can
 * go on after `try`. Returns false if the connection is lost, or the node is silent. */
static bool skip_rest(struct remote_client *remote)
{
    const struct timeval patience = {.tv_sec = 2}, none = {0};
    bool exits = false;
    remote_cancel(&remote->client);
    setsockopt(remote->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    for (size_t length; !exits && (length = next_frame(remote)) >= PH_FRAME_HEADER;) {
        exits = remote->input.data[remote->taken + 4] == PH_FRAME_EXIT;
        remote->taken += length;
    }
    setsockopt(remote->fd, SOL_SOCKET, SO_RCVTIMEO, &none, sizeof none);
    return exits;
}

static int remote_run(struct ph_client *client, const char *script,
                      const struct ph_statement *statement, enum ph_form form, struct ph_sink *sink)
{
    struct remote_client *remote = ph_container_of(client, struct remote_client, client);
    struct ph_text frame = PH_TEXT_INIT;
    struct ph_log_colours colours;
    bool lost = false, exited = false;
    sink = ph_log_colours_begin(&colours, sink, statement, &form);
    ph_frame_put_run(&frame, script, statement, form);
    bool fits = frame.length <= PH_CONTROL_FRAME_MAX;
    int rc = fits ? begin(remote, &frame) : PH_ELIMIT;
    ph_text_fini(&frame);
    if (!fits) {
        ph_say_error(
            sink, form,
            (struct ph_position){script, statement->words[0].line, statement->words[0].column}, rc,
            "a command over a control socket takes at most 1 MiB");
        return rc;
    }
    if (rc < 0)
        return say_lost(sink, form, script, statement, rc);
    for (bool last = false; !last;) {
        size_t length = next_frame(remote);
        lost = length < PH_FRAME_HEADER;
        if (lost)
            break;
        const char *piece = remote->input.data + remote->taken;
        exited = piece[4] == PH_FRAME_EXIT;
        last = handle(piece, length, sink, &rc, &lost);
        remote->taken += length;
    }
    if (!exited && !lost && rc != PH_ECANCELED)
        exited = skip_rest(remote);
    bool canceled = end(remote, !exited || lost);
    if (lost)
        return say_lost(sink, form, script, statement, canceled ? PH_ECANCELED : PH_ECONNECTION);
    return rc;
}

static void remote_reset(struct ph_client *client)
{
    (void)end(ph_container_of(client, struct remote_client, client), false);
}

static void remote_close(struct ph_client *client)
{
    struct remote_client *remote = ph_container_of(client, struct remote_client, client);
    close(remote->fd);
    pthread_mutex_destroy(&remote->lock);
    ph_text_fini(&remote->input);
    ph_free(remote);
}

static int connect_to(const char *endpoint, struct ph_error *error)
{
    struct sockaddr_un address;
    int rc = ph_control_address(endpoint, &address, error);
    if (rc < 0)
        return rc;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return ph_error_set(error, PH_ECONNECTION, "no socket: %s", strerror(errno));
    if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
        return fd;
    int cause = errno;
    close(fd);
    return ph_error_set(error, PH_ECONNECTION,
                        cause == ENOENT || cause == ECONNREFUSED
                            ? "no node answers at %s (%s): start one with `prochub node`, or name "
                              "another endpoint"
                            : "cannot connect to %s: %s",
                        endpoint, strerror(cause));
}

int ph_client_connect(const char *endpoint, struct ph_client **client, struct ph_error *error)
{
    int fd = connect_to(endpoint, error);
    if (fd < 0)
        return fd;
    struct remote_client *remote = ph_alloc(sizeof *remote);
    remote->client = (struct ph_client){
        .run = remote_run, .cancel = remote_cancel, .reset = remote_reset, .close = remote_close};
    remote->fd = fd;
    pthread_mutex_init(&remote->lock, NULL);
    *client = &remote->client;
    return 0;
}
