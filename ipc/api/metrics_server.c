#include "ipc/api/metrics_server.h"

#include <errno.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/thread.h"
#include "engine/child/process/listen.h"
#include "ipc/api/metrics.h"
#include "ipc/command/session.h"
#include "ipc/command/settings.h"

enum { PAUSE_MS = 100 };

struct ph_metrics_server {
    struct ph_node *node;
    struct ph_linking *linking;
    struct ph_listen socket;
    struct MHD_Daemon *daemon;
    pthread_t thread;
    bool serves; /* the thread was started */
};

/* Writes the body, and returns the status. */
static unsigned answer(struct ph_metrics_server *server, const char *method, const char *path,
                       struct ph_text *body)
{
    bool reads = strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0;
    if (!reads || strcmp(path, "/metrics") != 0) {
        ph_text_put(body, "prochub answers only GET /metrics\n");
        return reads ? MHD_HTTP_NOT_FOUND : MHD_HTTP_METHOD_NOT_ALLOWED;
    }
    /* Acquire: pairs with the release of the thread that starts the links. */
    struct ph_links *links = atomic_load_explicit(&server->linking->links, memory_order_acquire);
    ph_metrics_write(server->node, links, body);
    return MHD_HTTP_OK;
}

/* NOLINTBEGIN(readability-function-size,readability-non-const-parameter): libmicrohttpd's type */
static enum MHD_Result on_request(void *server, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_bytes, void **request)
{
    (void)version, (void)upload, (void)upload_bytes, (void)request;
    struct ph_text body = PH_TEXT_INIT;
    unsigned status = answer(server, method, path, &body);
    struct MHD_Response *response =
        MHD_create_response_from_buffer(body.length, body.data, MHD_RESPMEM_MUST_COPY);
    ph_text_fini(&body);
    if (!response)
        return MHD_NO;
    MHD_add_response_header(response, "Content-Type", "text/plain; version=0.0.4; charset=utf-8");
    MHD_add_response_header(response, "Allow", "GET, HEAD");
    enum MHD_Result queued = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return queued;
}
/* NOLINTEND(readability-function-size,readability-non-const-parameter) */

/* False: there is no descriptor, so the connection still waits. */
static bool accept_one(struct ph_metrics_server *server)
{
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    struct sockaddr *peer = (struct sockaddr *)&address;
    int fd = accept4(server->socket.fd, peer, &length, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0)
        return errno == EAGAIN || errno == ECONNABORTED;
    /* Clients never take the descriptors that journal and links need. */
    if (ph_fds_fit(fd, PH_FDS_CLIENTS))
        MHD_add_connection(server->daemon, fd, peer, length); /* closes it if that fails */
    else
        close(fd);
    return true;
}

static bool is_full(struct MHD_Daemon *daemon)
{
    return MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS)->num_connections >=
           PH_METRICS_CLIENTS_MAX;
}

static int wait_ms(struct MHD_Daemon *daemon, bool pauses)
{
    MHD_UNSIGNED_LONG_LONG ms;
    if (MHD_get_timeout(daemon, &ms) != MHD_YES)
        return pauses ? PAUSE_MS : -1;
    return pauses && ms > PAUSE_MS ? PAUSE_MS : (int)ms;
}

/* Accepts in place of libmicrohttpd, which without a descriptor tries again without a pause. Ends
 * when the socket is shut down. */
static void *serve(void *arg)
{
    struct ph_metrics_server *server = arg;
    struct MHD_Daemon *daemon = server->daemon;
    int clients = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    for (bool pauses = false;;) {
        struct pollfd fds[] = {
            {.fd = server->socket.fd, .events = pauses || is_full(daemon) ? 0 : POLLIN},
            {.fd = clients, .events = POLLIN},
        };
        poll(fds, PH_COUNT_OF(fds), wait_ms(daemon, pauses));
        if (fds[0].revents & POLLHUP)
            return NULL;
        pauses = fds[0].revents & POLLIN && !accept_one(server);
        MHD_run(daemon);
    }
}

static int start_daemon(struct ph_metrics_server *server)
{
    if (fcntl(server->socket.fd, F_SETFL, O_NONBLOCK) < 0)
        return -errno;
    server->daemon = MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET, 0, NULL, NULL,
                                      on_request, server, MHD_OPTION_CONNECTION_TIMEOUT,
                                      (unsigned)PH_METRICS_IDLE_S, MHD_OPTION_END);
    if (!server->daemon)
        return ph_fds_have_room(PH_FDS_ALL) ? PH_EFAILED : -EMFILE;
    int rc = ph_thread_start(&server->thread, "ph-metrics", serve, server, 0);
    server->serves = rc == 0;
    return rc;
}

int ph_metrics_server_start(struct ph_node *node, struct ph_linking *linking, const char *address,
                            struct ph_metrics_server **result, struct ph_error *error)
{
    char endpoint[PH_ENDPOINT_MAX + 1];
    int rc = ph_settings_metrics_endpoint(address, endpoint, error);
    if (rc < 0)
        return rc;
    struct ph_metrics_server *server = ph_alloc(sizeof *server);
    *server = (struct ph_metrics_server){.node = node, .linking = linking, .socket.fd = -1};
    rc = ph_listen_make(&server->socket, endpoint);
    if (rc == 0)
        rc = ph_listen_bind(&server->socket);
    if (rc == 0)
        rc = start_daemon(server);
    if (rc < 0) {
        const char *cure = ph_limit_cure(rc);
        ph_metrics_server_stop(server);
        return ph_error_set(error, rc, "metrics: cannot listen at %s: %s%s", endpoint,
                            ph_error_text(rc), *cure ? cure : "; choose another port");
    }
    *result = server;
    return 0;
}

void ph_metrics_server_url(const struct ph_metrics_server *server, struct ph_text *out)
{
    char endpoint[PH_ENDPOINT_MAX + 1];
    ph_listen_describe(&server->socket, endpoint);
    ph_text_printf(out, "http://%s/metrics", endpoint + strlen("tcp://"));
}

void ph_metrics_server_stop(struct ph_metrics_server *server)
{
    if (!server)
        return;
    if (server->serves) {
        shutdown(server->socket.fd, SHUT_RDWR);
        pthread_join(server->thread, NULL);
    }
    if (server->daemon)
        MHD_stop_daemon(server->daemon);
    ph_listen_close(&server->socket);
    ph_free(server);
}
