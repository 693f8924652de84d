#include "engine/child/process/fdstore.h"

#include <fcntl.h>
#include <linux/kcmp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "engine/base/alloc.h"

bool ph_fdstore_name_is_valid(const char *name)
{
    size_t length = strlen(name);
    for (size_t i = 0; i < length; i++) {
        if (name[i] < ' ' || name[i] > '~' || name[i] == ':')
            return false;
    }
    return length > 0 && length <= PH_FD_NAME_MAX;
}

static void drop(struct ph_fdstore *store, size_t at)
{
    ph_foreign_fd_close(store->closers, store->stored[at].fd);
    ph_free(store->stored[at].name);
    store->count--;
    memmove(&store->stored[at], &store->stored[at + 1],
            (store->count - at) * sizeof *store->stored);
}

void ph_fdstore_sweep(struct ph_fdstore *store)
{
    if (!store->count)
        return;
    struct pollfd *polled = ph_alloc(store->count * sizeof *polled);
    for (size_t i = 0; i < store->count; i++)
        polled[i].fd = store->stored[i].watched ? store->stored[i].fd : -1;
    for (size_t i = poll(polled, store->count, 0) > 0 ? store->count : 0; i > 0; i--) {
        if (polled[i - 1].revents & (POLLHUP | POLLERR))
            drop(store, i - 1);
    }
    ph_free(polled);
}

/* Do both refer to the same open file? False if the kernel does not support kcmp. */
static bool is_same(int a, int b)
{
    pid_t self = getpid();
    return syscall(SYS_kcmp, self, self, KCMP_FILE, a, b) == 0;
}

static bool has(const struct ph_fdstore *store, const char *name, int fd)
{
    for (size_t i = 0; i < store->count; i++) {
        if (strcmp(store->stored[i].name, name) == 0 && is_same(store->stored[i].fd, fd))
            return true;
    }
    return false;
}

/* A file has no peer, and a poll of it may wait for its mount. */
static bool is_file(int fd)
{
    struct statx status;
    return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &status) == 0 &&
           S_ISREG(status.stx_mode);
}

static void append(struct ph_fdstore *store, const char *name, int fd, bool watched)
{
    store->stored = ph_realloc(store->stored, (store->count + 1) * sizeof *store->stored);
    store->stored[store->count++] =
        (struct ph_stored){.fd = fd, .watched = watched, .name = ph_copy_text(name, strlen(name))};
}

const char *ph_fdstore_put(struct ph_fdstore *store, size_t limit, const char *name, int fd,
                           bool watched)
{
    if (limit && has(store, name, fd)) {
        ph_foreign_fd_close(store->closers, fd);
        return NULL;
    }
    if (limit && strcmp(name, PH_FD_STATE) == 0)
        ph_fdstore_remove(store, name);
    if (store->count >= limit)
        ph_fdstore_sweep(store);
    if (store->count >= limit) {
        ph_foreign_fd_close(store->closers, fd);
        return limit ? "the store is full" : "its spec has no fdstore=N";
    }
    append(store, name, fd, watched && !is_file(fd));
    return NULL;
}

void ph_fdstore_remove(struct ph_fdstore *store, const char *name)
{
    for (size_t i = store->count; i > 0; i--) {
        if (strcmp(store->stored[i - 1].name, name) == 0)
            drop(store, i - 1);
    }
}

/* The number by which the kernel knows a socket, also without kcmp; 0: it is none. */
static uint64_t cookie_of(int fd)
{
    uint64_t cookie = 0;
    getsockopt(fd, SOL_SOCKET, SO_COOKIE, &cookie, &(socklen_t){sizeof cookie});
    return cookie;
}

void ph_fdstore_remove_socket(struct ph_fdstore *store, int fd)
{
    uint64_t cookie = fd < 0 ? 0 : cookie_of(fd);
    for (size_t i = cookie ? store->count : 0; i > 0; i--) {
        if (cookie_of(store->stored[i - 1].fd) == cookie)
            drop(store, i - 1);
    }
}

size_t ph_fdstore_trim(struct ph_fdstore *store, size_t limit, struct ph_text *names)
{
    size_t dropped = 0;
    ph_fdstore_sweep(store);
    while (store->count > limit) {
        size_t at = store->count - 1;
        if (at > 0 && strcmp(store->stored[at].name, PH_FD_STATE) == 0)
            at--;
        ph_text_printf(names, "%s%s", dropped++ ? ":" : "", store->stored[at].name);
        drop(store, at);
    }
    return dropped;
}

int ph_fdstore_find(const struct ph_fdstore *store, const char *name)
{
    for (size_t i = store->count; i > 0; i--) {
        if (strcmp(store->stored[i - 1].name, name) == 0)
            return store->stored[i - 1].fd;
    }
    return -1;
}

void ph_fdstore_clear(struct ph_fdstore *store)
{
    while (store->count)
        drop(store, store->count - 1);
    ph_free(store->stored);
    store->stored = NULL;
}
