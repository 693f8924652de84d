/* Opens, locks, restores and removes the socket of a node (control_socket.h). */
#include "ipc/control/control_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/child/keeper/holder.h"

/* ---- Endpoints ------------------------------------------------------------------------------ */

enum { PLACES = 3 };

/* The login session of a user ends with its directory, and another user's stays in the environment
 * of `su` and `sudo -E`. */
static bool is_own_directory(const char *path)
{
    struct stat there;
    return path && path[0] == '/' && stat(path, &there) == 0 && there.st_uid == geteuid();
}

/* Writes the endpoint in default place number `place`. False: there is none now. */
static bool put_place(unsigned place, const char *name, struct ph_text *endpoint)
{
    const char *runtime = getenv("XDG_RUNTIME_DIR"), *home = getenv("HOME");
    ph_text_clear(endpoint);
    if (place == 0 && is_own_directory(runtime))
        ph_text_printf(endpoint, "ipc://%s/prochub/%s.sock", runtime, name);
    else if (place == 1 && geteuid() == 0)
        ph_text_printf(endpoint, "ipc:///run/prochub/%s.sock", name);
    else if (place == 2 && home && home[0] == '/')
        ph_text_printf(endpoint, "ipc://%s/.prochub/%s.sock", home, name);
    return endpoint->length;
}

static int no_place(struct ph_error *error)
{
    return ph_error_set(error, PH_EUSAGE,
                        "no place for a control socket: set XDG_RUNTIME_DIR or HOME, or name "
                        "one with --control ipc://PATH");
}

int ph_control_endpoint(const char *name, struct ph_text *endpoint, struct ph_error *error)
{
    for (unsigned place = 0; place < PLACES; place++)
        if (put_place(place, name, endpoint))
            return 0;
    return no_place(error);
}

void ph_control_readers_endpoint(const char *endpoint, struct ph_text *readers)
{
    static const char suffix[] = ".sock";
    size_t length = strlen(endpoint), end = sizeof suffix - 1;
    bool has = length > end && strcmp(endpoint + length - end, suffix) == 0;
    ph_text_printf(readers, "%.*s.read%s", (int)(has ? length - end : length), endpoint,
                   has ? suffix : "");
}

int ph_control_address(const char *endpoint, struct sockaddr_un *address, struct ph_error *error)
{
    static const char scheme[] = "ipc://";
    size_t skip = sizeof scheme - 1;
    if (strncmp(endpoint, scheme, skip) != 0 || !endpoint[skip])
        return ph_error_set(error, PH_EUSAGE, "'%.200s' is no endpoint: it is written ipc://PATH",
                            endpoint);
    size_t length = strlen(endpoint + skip);
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    if (length >= sizeof address->sun_path)
        return ph_error_set(error, PH_EUSAGE,
                            "the path of a control socket takes at most %zu bytes, this one has "
                            "%zu: %.200s",
                            sizeof address->sun_path - 1, length, endpoint + skip);
    memcpy(address->sun_path, endpoint + skip, length + 1);
    return 0;
}

/* ---- The listening end ---------------------------------------------------------------------- */

static int system_error(struct ph_error *error, const char *what, const char *path)
{
    int rc = -errno;
    return ph_error_set(error, rc, "%s %s: %s", what, path, strerror(-rc));
}

static int make_directory(const struct ph_control_socket *control, struct ph_error *error)
{
    const char *path = control->address.sun_path;
    mode_t mode = ph_control_access_directory(&control->access);
    char directory[sizeof(((struct sockaddr_un *)0)->sun_path)];
    snprintf(directory, sizeof directory, "%s", path);
    char *slash = strrchr(directory, '/');
    if (!slash || slash == directory)
        return 0;
    *slash = '\0';
    /* The umask may take away what the others need. */
    if (mkdir(directory, mode) == 0 ? chmod(directory, mode) == 0 : errno == EEXIST)
        return 0;
    return system_error(error, "cannot make the directory", directory);
}

/* Reads who holds the lock, for example "node n1, process 4711". */
static void read_holder(int fd, char *holder, size_t size)
{
    ssize_t length = pread(fd, holder, size - 1, 0);
    holder[length > 0 ? length : 0] = '\0';
    holder[strcspn(holder, "\n")] = '\0';
    for (char *c = holder; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
}

/* Is the locked file still the one at that path? */
static bool is_same_file(int fd, const char *path)
{
    struct stat opened, there;
    return fstat(fd, &opened) == 0 && stat(path, &there) == 0 && opened.st_ino == there.st_ino &&
           opened.st_dev == there.st_dev;
}

static int refuse_lock(const struct ph_control_socket *socket, int fd, int rc,
                       struct ph_error *error)
{
    const char *path = socket->address.sun_path;
    char holder[128];
    read_holder(fd, holder, sizeof holder);
    if (rc == -EWOULDBLOCK)
        return ph_error_set(error, PH_EEXISTS,
                            "%s belongs to %s, which runs: choose another --name or --control",
                            path, *holder ? holder : "another node");
    if (rc == -ETIMEDOUT)
        return ph_error_set(error, PH_EEXISTS,
                            "%s belongs to %s, which runs in another container, or has died and "
                            "left processes that do not end",
                            path, holder);
    return ph_error_set(error, rc, "cannot lock %s: %s", socket->lock_path, strerror(-rc));
}

static int take_lock(struct ph_control_socket *socket, const char *name, struct ph_error *error)
{
    char who[PH_NAME_MAX + 8];
    snprintf(who, sizeof who, "node %s", name);
    for (;;) {
        int fd = open(socket->lock_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
        if (fd < 0)
            return system_error(error, "cannot open", socket->lock_path);
        int rc = ph_holder_take(fd, who);
        if (rc < 0) {
            rc = refuse_lock(socket, fd, rc, error);
            close(fd);
            return rc;
        }
        if (is_same_file(fd, socket->lock_path)) {
            socket->lock_fd = fd;
            return 0;
        }
        close(fd); /* the last holder removed the file after it was opened here */
    }
}

bool ph_control_answers(const struct sockaddr_un *address)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return false;
    /* EAGAIN: the node is alive, but has many waiting connections. */
    bool listens =
        connect(fd, (const struct sockaddr *)address, sizeof *address) == 0 || errno == EAGAIN;
    close(fd);
    return listens;
}

/* The lock does not prove that the socket is stale: the lock file of its node may have been
 * removed. */
static int remove_stale(const struct sockaddr_un *address, struct ph_error *error)
{
    const char *path = address->sun_path;
    struct stat there;
    if (lstat(path, &there) < 0)
        return errno == ENOENT ? 0 : system_error(error, "cannot look at", path);
    if (!S_ISSOCK(there.st_mode))
        return ph_error_set(error, PH_EEXISTS, "%s is there and is no socket: it is left alone",
                            path);
    if (ph_control_answers(address))
        return ph_error_set(error, PH_EEXISTS,
                            "%s belongs to a program that runs: choose another --name or --control",
                            path);
    return unlink(path) == 0 ? 0 : system_error(error, "cannot remove the old socket", path);
}

static int open_socket(struct ph_control_socket *control, struct ph_error *error)
{
    const char *path = control->address.sun_path;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return system_error(error, "no socket for", path);
    /* The file gets the mode of the descriptor when bind creates it. So there is no moment in which
     * other users could connect. */
    bool bound = fchmod(fd, 0600) == 0 &&
                 bind(fd, (struct sockaddr *)&control->address, sizeof control->address) == 0;
    int rc = bound ? ph_control_access_open(&control->access, path, error) : 0;
    if (bound && rc == 0 && listen(fd, SOMAXCONN) == 0 && lstat(path, &control->file) == 0) {
        control->fd = fd;
        return 0;
    }
    if (rc == 0)
        rc = system_error(error, "cannot listen at", path);
    if (bound)
        unlink(path);
    close(fd);
    return rc;
}

static int open_at(struct ph_control_socket *control, const char *endpoint, const char *name,
                   struct ph_error *error)
{
    *control = (struct ph_control_socket){.fd = -1, .lock_fd = -1, .access = control->access};
    int rc = ph_control_address(endpoint, &control->address, error);
    if (rc < 0)
        return rc;
    snprintf(control->lock_path, sizeof control->lock_path, "%s.lock", control->address.sun_path);
    rc = make_directory(control, error);
    if (rc == 0)
        rc = take_lock(control, name, error);
    if (rc < 0)
        return rc;
    rc = remove_stale(&control->address, error);
    if (rc == 0)
        rc = open_socket(control, error);
    if (rc == 0)
        return 0;
    unlink(control->lock_path);
    close(control->lock_fd);
    return rc;
}

/* Tries one place after the other, unless a node of that name has the socket there. */
static int open_by_default(struct ph_control_socket *control, const char *name,
                           struct ph_error *error)
{
    struct ph_text endpoint = PH_TEXT_INIT;
    int rc = no_place(error);
    for (unsigned place = 0; place < PLACES && rc < 0 && rc != PH_EEXISTS; place++)
        if (put_place(place, name, &endpoint))
            rc = open_at(control, endpoint.data, name, error);
    if (rc < 0 && rc != PH_EEXISTS && endpoint.length && error) {
        const struct ph_error why = *error;
        ph_error_set(error, rc, "%s; name another place with --control ipc://PATH", why.text);
    }
    control->by_default = true;
    ph_text_fini(&endpoint);
    return rc;
}

int ph_control_socket_open(struct ph_control_socket *control, const char *endpoint,
                           const char *name, const struct ph_control_access *access,
                           struct ph_error *error)
{
    control->access = *access;
    return endpoint ? open_at(control, endpoint, name, error)
                    : open_by_default(control, name, error);
}

bool ph_control_socket_is_there(const struct ph_control_socket *control)
{
    struct stat there;
    return lstat(control->address.sun_path, &there) == 0 && there.st_ino == control->file.st_ino &&
           there.st_dev == control->file.st_dev;
}

bool ph_control_socket_relock(struct ph_control_socket *control, const char *name)
{
    int before = control->lock_fd;
    if (is_same_file(before, control->lock_path) || take_lock(control, name, NULL) < 0)
        return false;
    close(before);
    return true;
}

static int renew_here(struct ph_control_socket *control, const char *name, struct ph_error *error)
{
    struct ph_control_socket before = *control;
    int rc = make_directory(control, error);
    /* The lock file may have been removed together with the socket, and another node may have taken
     * the path since. */
    bool locked = is_same_file(control->lock_fd, control->lock_path);
    if (rc == 0 && !locked)
        rc = take_lock(control, name, error);
    if (rc < 0)
        return rc;
    rc = remove_stale(&control->address, error);
    if (rc == 0)
        rc = open_socket(control, error);
    if (rc == 0)
        close(before.fd);
    if (!locked)
        close(before.lock_fd);
    return rc;
}

int ph_control_socket_renew(struct ph_control_socket *control, const char *name,
                            struct ph_error *error)
{
    struct ph_control_socket elsewhere = {.access = control->access};
    int rc = renew_here(control, name, error);
    if (rc == 0 || !control->by_default || open_by_default(&elsewhere, name, error) < 0)
        return rc;
    close(control->fd);
    close(control->lock_fd);
    *control = elsewhere;
    return 0;
}

void ph_control_socket_close(struct ph_control_socket *control)
{
    /* A file that was replaced belongs to another node and is left alone. */
    if (ph_control_socket_is_there(control))
        unlink(control->address.sun_path);
    close(control->fd);
}

void ph_control_socket_unlock(struct ph_control_socket *control)
{
    if (is_same_file(control->lock_fd, control->lock_path))
        unlink(control->lock_path);
    close(control->lock_fd);
}

static pid_t ending_at(const char *endpoint)
{
    struct sockaddr_un address;
    char lock_path[sizeof address.sun_path + 8];
    if (ph_control_address(endpoint, &address, NULL) < 0)
        return 0;
    snprintf(lock_path, sizeof lock_path, "%s.lock", address.sun_path);
    return ph_holder_ending(lock_path);
}

pid_t ph_control_socket_ending(const char *endpoint, const char *name)
{
    struct ph_text usual = PH_TEXT_INIT;
    pid_t holder = 0;
    if (endpoint)
        return ending_at(endpoint);
    for (unsigned place = 0; place < PLACES && !holder; place++)
        if (put_place(place, name, &usual))
            holder = ending_at(usual.data);
    ph_text_fini(&usual);
    return holder;
}
