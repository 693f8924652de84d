#include "ipc/api/metrics_server.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/thread.h"
#include "engine/child/process/listen.h"
#include "ipc/api/metrics.h"
#include "ipc/api/mhd.h"
#include "ipc/command/session.h"
#include "ipc/command/settings.h"

enum { PAUSE_MS = 100 };

struct ph_metrics_server {
    struct ph_node *node;
    struct ph_linking *linking;
    struct ph_listen socket;
    struct ph_mhd mhd;
    struct MHD_Daemon *daemon;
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
    const struct ph_mhd *mhd = &((struct ph_metrics_server *)server)->mhd;
    struct ph_text body = PH_TEXT_INIT;
    unsigned status = answer(server, method, path, &body);
    struct MHD_Response *response =
        mhd->create_response_from_buffer(body.length, body.data, MHD_RESPMEM_MUST_COPY);
    ph_text_fini(&body);
    if (!response)
        return MHD_NO;
    mhd->add_response_header(response, "Content-Type", "text/plain; version=0.0.4; charset=utf-8");
    mhd->add_response_header(response, "Allow", "GET, HEAD");
    enum MHD_Result queued = mhd->queue_response(connection, status, response);
    mhd->destroy_response(response);
    return queued;
}
/* NOLINTEND(readability-function-size,readability-non-const-parameter) */

/* Clients never take the descriptors that journal and links need. */
static enum MHD_Result on_accept(void *arg, const struct sockaddr *address, socklen_t length)
{
    (void)arg, (void)address, (void)length;
    return ph_fds_have_room(PH_FDS_CLIENTS) ? MHD_YES : MHD_NO;
}

/* Without a descriptor libmicrohttpd tries to accept again and again, and only reports each try. */
static void on_error(void *arg, const char *format, va_list values)
{
    (void)arg, (void)format, (void)values;
    if (!ph_fds_have_room(PH_FDS_ALL))
        poll(NULL, 0, PAUSE_MS);
}

static ino_t inode_of(int fd)
{
    struct stat file;
    return fstat(fd, &file) == 0 ? file.st_ino : 0;
}

static int start_daemon(struct ph_metrics_server *server)
{
    ino_t inode = inode_of(server->socket.fd);
    sigset_t before;
    ph_thread_block_signals(&before);
    server->daemon = server->mhd.start_daemon(
        MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC | MHD_USE_ERROR_LOG, 0, on_accept, NULL,
        on_request, server, MHD_OPTION_EXTERNAL_LOGGER, on_error, NULL, MHD_OPTION_LISTEN_SOCKET,
        server->socket.fd, MHD_OPTION_CONNECTION_LIMIT, (unsigned)PH_METRICS_CLIENTS_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)PH_METRICS_IDLE_S, MHD_OPTION_END);
    ph_thread_restore_signals(&before);
    if (server->daemon)
        return 0;
    /* libmicrohttpd closes the socket on some of its failures, and does not say which it was. */
    if (inode_of(server->socket.fd) != inode) {
        ph_free(server->socket.endpoint);
        server->socket = (struct ph_listen){.fd = -1};
    }
    if (!ph_fds_have_room(PH_FDS_ALL))
        return -EMFILE;
    return ph_threads_try(1) ? -EAGAIN : PH_EFAILED;
}

int ph_metrics_server_start(struct ph_node *node, struct ph_linking *linking, const char *address,
                            struct ph_metrics_server **result, struct ph_error *error)
{
    char endpoint[PH_ENDPOINT_MAX + 1];
    struct ph_mhd mhd;
    int rc = ph_settings_metrics_endpoint(address, endpoint, error);
    if (rc >= 0)
        rc = ph_mhd_load(&mhd, error);
    if (rc < 0)
        return rc;
    struct ph_metrics_server *server = ph_alloc(sizeof *server);
    *server =
        (struct ph_metrics_server){.node = node, .linking = linking, .socket.fd = -1, .mhd = mhd};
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
    if (server->daemon) {
        /* It gives the socket back, which is closed below. */
        server->mhd.quiesce_daemon(server->daemon);
        server->mhd.stop_daemon(server->daemon);
    }
    ph_listen_close(&server->socket);
    ph_free(server);
}
