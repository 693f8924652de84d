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

enum { PIECE_BYTES = 4096, ANSWER_BYTES_MAX = 1024 * 1024, REST_MS = 100 };

/* An answer that is not over is cut by a reset: after a plain close the server's next write would
 * raise SIGPIPE. */
void ph_probe_call_off(struct ph_probe *probe)
{
    const struct linger reset = {.l_onoff = 1};
    if (probe->judged && probe->source.fd >= 0)
        (void)setsockopt(probe->source.fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    ph_alarm_cancel(&probe->late);
    ph_loop_remove(probe->loop, &probe->source);
}

static void finish(struct ph_probe *probe, enum ph_probe_answer answer, const char *why)
{
    ph_probe_call_off(probe);
    probe->done(probe, answer, why);
}

/* If this node lacks descriptors, memory or ports, the program has not failed. */
static void fail(struct ph_probe *probe, int error)
{
    bool own = error == EMFILE || error == ENFILE || error == ENOMEM || error == ENOBUFS ||
               error == EADDRNOTAVAIL;
    finish(probe, own ? PH_PROBE_NOT_ASKED : PH_PROBE_BADLY, strerror(error));
}

static void is_late(struct ph_alarm *alarm)
{
    struct ph_probe *probe = ph_container_of(alarm, struct ph_probe, late);
    char why[64];
    if (probe->judged) {
        ph_probe_call_off(probe);
        return;
    }
    snprintf(why, sizeof why, "no answer within %llu ms", (unsigned long long)probe->timeout_ms);
    finish(probe, PH_PROBE_BADLY, why);
}

/* ---- HTTP ------------------------------------------------------------------------------------ */

static const char *status_of(const struct ph_probe *probe)
{
    bool http = strncmp(probe->head, "HTTP/1.", sizeof "HTTP/1." - 1) == 0 && probe->head[8] == ' ';
    return http ? probe->head + sizeof "HTTP/1.1 " - 1 : NULL;
}

/* The socket stays open for the rest of the answer, since a reset ends some servers and makes
 * others log an error. But not for long: a server may serve nobody else until it is closed. */
static void judge(struct ph_probe *probe)
{
    char why[64];
    const char *status = status_of(probe);
    if (!status) {
        finish(probe, PH_PROBE_BADLY, "the answer is not HTTP/1.1");
        return;
    }
    snprintf(why, sizeof why, "HTTP status %.3s", status);
    probe->judged = true;
    ph_alarm_limit(probe->loop, &probe->late, REST_MS, REST_MS);
    probe->done(probe, *status == '2' || *status == '3' ? PH_PROBE_WELL : PH_PROBE_BADLY, why);
}

/* Returns true when `head` has the final status. An interim answer (1xx) ends with an empty
 * line. */
static bool take_byte(struct ph_probe *probe, char byte)
{
    if (probe->got < PH_PROBE_HEAD) {
        probe->head[probe->got++] = byte;
        probe->line_is_empty = false;
        return probe->got == PH_PROBE_HEAD && !(status_of(probe) && *status_of(probe) == '1');
    }
    if (byte == '\n' && probe->line_is_empty)
        probe->got = 0;
    if (byte != '\r')
        probe->line_is_empty = byte == '\n';
    return false;
}

static void answer_ready(struct ph_source *source, uint32_t events)
{
    struct ph_probe *probe = ph_container_of(source, struct ph_probe, source);
    char piece[PIECE_BYTES];
    (void)events;
    ssize_t got = recv(source->fd, piece, sizeof piece, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    probe->bytes += got > 0 ? (size_t)got : 0;
    bool over = got <= 0 || probe->bytes > ANSWER_BYTES_MAX;
    if (over && probe->judged) {
        probe->judged = got != 0; /* at its end there is nothing to cut */
        ph_probe_call_off(probe);
        return;
    }
    if (got < 0)
        fail(probe, errno);
    else if (over)
        finish(probe, PH_PROBE_BADLY, "the connection was closed without an answer");
    if (over || probe->judged)
        return;
    for (ssize_t i = 0; i < got; i++) {
        if (take_byte(probe, piece[i])) {
            judge(probe);
            return;
        }
    }
}

/* Sends the request at once, because it fits into the buffer of a new socket. */
static void request(struct ph_probe *probe, const char *path)
{
    struct ph_text text = PH_TEXT_INIT;
    const char *host = probe->target + sizeof "http://" - 1;
    ph_text_printf(&text,
                   "GET %s HTTP/1.1\r\nHost: %.*s\r\nUser-Agent: prochub\r\nAccept: */*\r\n"
                   "Connection: close\r\n\r\n",
                   *path ? path : "/", (int)(path - host), host);
    ssize_t sent = send(probe->source.fd, text.data, text.length, MSG_NOSIGNAL);
    int error = sent < 0 ? errno : EMSGSIZE;
    bool whole = sent == (ssize_t)text.length;
    ph_text_fini(&text);
    if (!whole) {
        fail(probe, error);
        return;
    }
    probe->source.ready = answer_ready;
    ph_loop_modify(probe->loop, &probe->source, EPOLLIN);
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

static void connected(struct ph_source *source, uint32_t events)
{
    struct ph_probe *probe = ph_container_of(source, struct ph_probe, source);
    struct ph_endpoint endpoint;
    const char *path;
    int error = 0;
    socklen_t length = sizeof error;
    (void)events;
    if (getsockopt(source->fd, SOL_SOCKET, SO_ERROR, &error, &length) < 0)
        error = errno;
    if (error || is_alone(source->fd))
        fail(probe, error ? error : ECONNREFUSED);
    else if (ph_endpoint_parse_http(probe->target, &endpoint, &path) == 0)
        request(probe, path);
    else
        finish(probe, PH_PROBE_WELL, "");
}

static int begin(struct ph_probe *probe)
{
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
    int rc = ph_loop_add(probe->loop, &probe->source, fd, EPOLLOUT);
    return rc < 0 || error == EINPROGRESS ? rc : -error;
}

void ph_probe_ask(struct ph_probe *probe, const char *target, uint64_t timeout_ms)
{
    ph_probe_call_off(probe); /* the rest of the last answer */
    probe->target = target;
    probe->timeout_ms = timeout_ms;
    probe->got = probe->bytes = 0;
    probe->judged = false;
    memset(probe->head, 0, sizeof probe->head);
    probe->source.ready = connected;
    ph_alarm_limit(probe->loop, &probe->late, timeout_ms, timeout_ms);
    int rc = begin(probe);
    if (rc < 0)
        fail(probe, -rc);
}

void ph_probe_init(struct ph_probe *probe, struct ph_loop *loop,
                   void (*done)(struct ph_probe *, enum ph_probe_answer, const char *why))
{
    *probe = (struct ph_probe){.loop = loop, .done = done, .source = {.fd = -1}};
    probe->late.ring = is_late;
}
