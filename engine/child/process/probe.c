#include "engine/child/process/probe.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "engine/base/base.h"
#include "engine/base/text.h"
#include "engine/base/waiter.h"
#include "engine/spec/endpoint.h"

enum {
    PIECE_BYTES = 4096,
    ANSWER_BYTES_MAX = 1024 * 1024,
    ANSWERED_MS = 100,
    OVERDUE_MS = 60000,
};

static void hang_up(struct ph_probe_connection *connection)
{
    connection->stage = PH_PROBE_CLOSED;
    ph_alarm_cancel(&connection->late);
    ph_loop_remove(connection->probe->loop, &connection->source);
}

/* Ends a connection before the server does. After a reset its next write fails without SIGPIPE,
 * unless it has seen a half-close. */
static void cut(struct ph_probe_connection *connection)
{
    const struct linger reset = {.l_onoff = 1};
    if (connection->stage >= PH_PROBE_ASKED && connection->stage < PH_PROBE_HALF_CLOSED)
        (void)setsockopt(connection->source.fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    hang_up(connection);
}

static void enter(struct ph_probe_connection *connection, enum ph_probe_stage stage, uint64_t ms)
{
    connection->stage = stage;
    ph_alarm_limit(connection->probe->loop, &connection->late, ms, ms);
}

static void finish(struct ph_probe_connection *connection, enum ph_probe_answer answer,
                   const char *why)
{
    hang_up(connection);
    connection->probe->done(connection->probe, answer, why);
}

/* If this node lacks descriptors, memory or ports, the program has not failed. */
static void fail(struct ph_probe_connection *connection, int error)
{
    bool own = error == EMFILE || error == ENFILE || error == ENOMEM || error == ENOBUFS ||
               error == EADDRNOTAVAIL;
    finish(connection, own ? PH_PROBE_NOT_ASKED : PH_PROBE_BADLY, strerror(error));
}

/* A server may serve nobody else until it reads the end of file, hence the half-close. It does not
 * come earlier, since others take it for the end of the client, and abort the request. */
static void is_late(struct ph_alarm *alarm)
{
    struct ph_probe_connection *connection =
        ph_container_of(alarm, struct ph_probe_connection, late);
    struct ph_probe *probe = connection->probe;
    char why[64];
    snprintf(why, sizeof why, "no answer within %llu ms", (unsigned long long)probe->timeout_ms);
    if (connection->stage == PH_PROBE_CONNECTING) {
        finish(connection, PH_PROBE_BADLY, why);
    } else if (connection->stage == PH_PROBE_ASKED) {
        enter(connection, PH_PROBE_OVERDUE, OVERDUE_MS);
        probe->done(probe, PH_PROBE_BADLY, why);
    } else if (connection->stage == PH_PROBE_ANSWERED) {
        (void)shutdown(connection->source.fd, SHUT_WR);
        enter(connection, PH_PROBE_HALF_CLOSED, probe->timeout_ms);
    } else {
        cut(connection);
    }
}

/* ---- HTTP ------------------------------------------------------------------------------------ */

static const char *status_of(const struct ph_probe_connection *connection)
{
    const char *head = connection->head;
    bool http = strncmp(head, "HTTP/1.", sizeof "HTTP/1." - 1) == 0 && head[8] == ' ';
    return http ? head + sizeof "HTTP/1.1 " - 1 : NULL;
}

/* An answer that is overdue has had its verdict. */
static void judge(struct ph_probe_connection *connection)
{
    struct ph_probe *probe = connection->probe;
    const char *status = status_of(connection);
    bool awaited = connection->stage == PH_PROBE_ASKED;
    bool well = status && (*status == '2' || *status == '3');
    char why[64] = "the answer is not HTTP/1.1";
    if (status)
        snprintf(why, sizeof why, "HTTP status %.3s", status);
    enter(connection, PH_PROBE_ANSWERED, ANSWERED_MS);
    if (awaited)
        probe->done(probe, well ? PH_PROBE_WELL : PH_PROBE_BADLY, why);
}

/* Returns true when `head` has the final status. An interim answer (1xx) ends with an empty
 * line. */
static bool take_byte(struct ph_probe_connection *connection, char byte)
{
    if (connection->got < PH_PROBE_HEAD) {
        connection->head[connection->got++] = byte;
        connection->line_is_empty = false;
        return connection->got == PH_PROBE_HEAD &&
               !(status_of(connection) && *status_of(connection) == '1');
    }
    if (byte == '\n' && connection->line_is_empty)
        connection->got = 0;
    if (byte != '\r')
        connection->line_is_empty = byte == '\n';
    return false;
}

/* `got` is the result of the last recv: an error, the end, or too much. */
static void end_answer(struct ph_probe_connection *connection, ssize_t got)
{
    if (connection->stage == PH_PROBE_ASKED && got < 0)
        fail(connection, errno);
    else if (connection->stage == PH_PROBE_ASKED)
        finish(connection, PH_PROBE_BADLY, "the connection was closed without an answer");
    else if (got > 0)
        cut(connection);
    else
        hang_up(connection);
}

static void answer_ready(struct ph_source *source, uint32_t events)
{
    struct ph_probe_connection *connection =
        ph_container_of(source, struct ph_probe_connection, source);
    char piece[PIECE_BYTES];
    (void)events;
    ssize_t got = recv(source->fd, piece, sizeof piece, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    connection->bytes += got > 0 ? (size_t)got : 0;
    if (got <= 0 || connection->bytes > ANSWER_BYTES_MAX) {
        end_answer(connection, got);
        return;
    }
    for (ssize_t i = 0; i < got && connection->stage < PH_PROBE_ANSWERED; i++) {
        if (take_byte(connection, piece[i])) {
            judge(connection);
            return;
        }
    }
}

/* Sends the request at once, because it fits into the buffer of a new socket. A fragment is not
 * for the server. */
static void request(struct ph_probe_connection *connection, const char *path)
{
    struct ph_text text = PH_TEXT_INIT;
    const char *host = connection->probe->target + sizeof "http://" - 1;
    ph_text_printf(&text,
                   "GET %.*s HTTP/1.1\r\nHost: %.*s\r\nUser-Agent: prochub\r\nAccept: */*\r\n"
                   "Connection: close\r\n\r\n",
                   *path ? (int)strcspn(path, "#") : 1, *path ? path : "/", (int)(path - host),
                   host);
    ssize_t sent = send(connection->source.fd, text.data, text.length, MSG_NOSIGNAL);
    int error = sent < 0 ? errno : EMSGSIZE;
    bool whole = sent == (ssize_t)text.length;
    ph_text_fini(&text);
    if (!whole) {
        fail(connection, error);
        return;
    }
    connection->stage = PH_PROBE_ASKED;
    connection->source.ready = answer_ready;
    ph_loop_modify(connection->probe->loop, &connection->source, EPOLLIN);
}

/* ---- The connection -------------------------------------------------------------------------- */

/* Is the socket connected to itself? That happens if nobody listens on the port, and the kernel
 * chooses the same port for this end. */
static bool is_alone(int fd)
{
    struct sockaddr_storage here = {0}, there = {0};
    socklen_t here_length = sizeof here, there_length = sizeof there;
    return getsockname(fd, (struct sockaddr *)&here, &here_length) == 0 &&
           getpeername(fd, (struct sockaddr *)&there, &there_length) == 0 &&
           here_length == there_length && memcmp(&here, &there, here_length) == 0;
}

/* These errors come only after the server has taken the connection. */
static bool was_taken(int error)
{
    return error == ECONNRESET || error == EPIPE;
}

static void connected(struct ph_source *source, uint32_t events)
{
    struct ph_probe_connection *connection =
        ph_container_of(source, struct ph_probe_connection, source);
    struct ph_endpoint endpoint;
    const char *path;
    int error = 0;
    socklen_t length = sizeof error;
    (void)events;
    if (getsockopt(source->fd, SOL_SOCKET, SO_ERROR, &error, &length) < 0)
        error = errno;
    bool http = ph_endpoint_parse_http(connection->probe->target, &endpoint, &path) == 0;
    if (error ? http || !was_taken(error) : is_alone(source->fd))
        fail(connection, error ? error : ECONNREFUSED);
    else if (http)
        request(connection, path);
    else
        finish(connection, PH_PROBE_WELL, "");
}

static int begin(struct ph_probe_connection *connection)
{
    const struct ph_probe *probe = connection->probe;
    struct ph_endpoint endpoint;
    const char *path;
    if (ph_endpoint_parse(probe->target, false, &endpoint, NULL) &&
        ph_endpoint_parse_http(probe->target, &endpoint, &path))
        return -EINVAL;
    int fd = socket(endpoint.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    int error =
        connect(fd, (const struct sockaddr *)&endpoint.address, endpoint.length) < 0 ? errno : 0;
    int rc = ph_loop_add(probe->loop, &connection->source, fd, EPOLLOUT);
    return rc < 0 || error == EINPROGRESS || was_taken(error) ? rc : -error;
}

void ph_probe_init(struct ph_probe *probe, struct ph_loop *loop,
                   void (*done)(struct ph_probe *, enum ph_probe_answer, const char *why))
{
    *probe = (struct ph_probe){.loop = loop, .done = done};
    for (size_t i = 0; i < PH_COUNT_OF(probe->connections); i++)
        probe->connections[i] = (struct ph_probe_connection){
            .probe = probe, .source = {.fd = -1}, .late = {.ring = is_late}};
}

void ph_probe_ask(struct ph_probe *probe, const char *target, uint64_t timeout_ms)
{
    if (probe->connections[probe->newest].stage != PH_PROBE_CLOSED)
        probe->newest = !probe->newest;
    struct ph_probe_connection *connection = &probe->connections[probe->newest];
    cut(connection);
    probe->target = target;
    probe->timeout_ms = timeout_ms;
    connection->got = connection->bytes = 0;
    memset(connection->head, 0, sizeof connection->head);
    connection->source.ready = connected;
    enter(connection, PH_PROBE_CONNECTING, timeout_ms);
    int rc = begin(connection);
    if (rc < 0)
        fail(connection, -rc);
}

void ph_probe_call_off(struct ph_probe *probe)
{
    struct ph_probe_connection *connection = &probe->connections[probe->newest];
    if (connection->stage == PH_PROBE_CONNECTING)
        hang_up(connection);
    else if (connection->stage == PH_PROBE_ASKED)
        enter(connection, PH_PROBE_OVERDUE, probe->timeout_ms);
}

void ph_probe_close(struct ph_probe *probe)
{
    for (size_t i = 0; i < PH_COUNT_OF(probe->connections); i++)
        cut(&probe->connections[i]);
}
