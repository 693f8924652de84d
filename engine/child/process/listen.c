#include "engine/child/process/listen.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/spec/endpoint.h"

/* A program may wake its threads in accept(2) by shutdown(2), which applies to all copies. */
static bool is_shut_down(const struct ph_listen *listener)
{
    struct pollfd look = {.fd = listener->fd, .events = POLLRDHUP};
    return listener->bound && poll(&look, 1, 0) > 0;
}

/* A cleaner of temporary files may have removed it. */
static bool has_lost_file(const struct ph_listen *listener)
{
    const char *path = ph_endpoint_path(listener->endpoint);
    return listener->bound && path && !ph_socket_path_leads_to(path, &listener->file);
}

bool ph_listen_is_for(const struct ph_listen *listener, const char *endpoint)
{
    return listener->fd >= 0 && endpoint && strcmp(listener->endpoint, endpoint) == 0;
}

bool ph_listen_serves(const struct ph_listen *listener, const char *endpoint)
{
    return ph_listen_is_for(listener, endpoint) && !is_shut_down(listener) &&
           !has_lost_file(listener);
}

int ph_listen_make(struct ph_listen *listener, const char *endpoint)
{
    struct ph_endpoint parsed;
    if (listener->fd >= 0)
        return 0;
    int family = AF_UNIX, on = 1;
    if (!ph_endpoint_path(endpoint)) {
        if (ph_endpoint_parse(endpoint, true, &parsed, NULL) < 0)
            return -EINVAL;
        family = parsed.address.ss_family;
    }
    int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    *listener = (struct ph_listen){
        .fd = fd, .endpoint = ph_copy_text(endpoint, strlen(endpoint)), .bound = false};
    return 0;
}

static int bind_address(const struct ph_listen *listener)
{
    struct ph_endpoint parsed;
    if (ph_endpoint_parse(listener->endpoint, true, &parsed, NULL) < 0)
        return -EINVAL;
    return bind(listener->fd, (const struct sockaddr *)&parsed.address, parsed.length) < 0 ? -errno
                                                                                           : 0;
}

int ph_listen_bind(struct ph_listen *listener)
{
    if (listener->bound)
        return 0;
    const char *path = ph_endpoint_path(listener->endpoint);
    int rc =
        path ? ph_socket_path_bind(listener->fd, path, &listener->file) : bind_address(listener);
    if (rc == 0 && listen(listener->fd, SOMAXCONN) < 0)
        rc = -errno;
    listener->bound = rc == 0;
    return rc;
}

void ph_listen_describe(const struct ph_listen *listener, char text[PH_ENDPOINT_MAX + 1])
{
    struct ph_endpoint bound = {.length = sizeof bound.address};
    if (ph_endpoint_path(listener->endpoint) ||
        getsockname(listener->fd, (struct sockaddr *)&bound.address, &bound.length) < 0)
        snprintf(text, PH_ENDPOINT_MAX + 1, "%s", listener->endpoint);
    else
        ph_endpoint_format(&bound, text);
}

void ph_listen_close(struct ph_listen *listener)
{
    if (listener->fd < 0)
        return;
    const char *path = ph_endpoint_path(listener->endpoint);
    if (listener->bound && path)
        ph_socket_path_remove(path, &listener->file);
    close(listener->fd);
    ph_free(listener->endpoint);
    *listener = (struct ph_listen){.fd = -1};
}
