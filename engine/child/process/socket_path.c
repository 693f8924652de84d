#include "engine/child/process/socket_path.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* Is the path a socket of this type that nobody reads any more? */
static bool is_stale(const struct sockaddr_un *name, int type)
{
    struct stat status;
    if (lstat(name->sun_path, &status) < 0 || !S_ISSOCK(status.st_mode))
        return false;
    int fd = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool stale = fd >= 0 && connect(fd, (const struct sockaddr *)name, sizeof *name) < 0 &&
                 errno == ECONNREFUSED;
    if (fd >= 0)
        close(fd);
    return stale;
}

/* Lets everybody connect, whatever the umask of the node, and notes which file the socket is. The
 * file is opened first, because chmod would follow a link that somebody has put in its place. */
static int open_to_all(const char *path, struct ph_socket_file *file)
{
    struct stat status;
    char opened[32];
    int rc = 0, fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    snprintf(opened, sizeof opened, "/proc/self/fd/%d", fd);
    if (fstat(fd, &status) < 0)
        rc = -errno;
    else if (!S_ISSOCK(status.st_mode))
        rc = -EADDRINUSE;
    else if (chmod(opened, 0666) < 0)
        rc = -errno;
    close(fd);
    if (rc == 0)
        *file = (struct ph_socket_file){.device = status.st_dev, .inode = status.st_ino};
    return rc;
}

int ph_socket_path_bind(int fd, const char *path, struct ph_socket_file *file)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    int type = SOCK_STREAM;
    socklen_t size = sizeof type;
    if (strlen(path) >= sizeof name.sun_path)
        return -ENAMETOOLONG;
    memcpy(name.sun_path, path, strlen(path));
    getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size);
    int rc = bind(fd, (const struct sockaddr *)&name, sizeof name);
    if (rc < 0 && errno == EADDRINUSE && is_stale(&name, type)) {
        unlink(path);
        rc = bind(fd, (const struct sockaddr *)&name, sizeof name);
    }
    return rc < 0 ? -errno : open_to_all(path, file);
}

bool ph_socket_path_leads_to(const char *path, const struct ph_socket_file *file)
{
    struct stat status;
    return lstat(path, &status) == 0 && status.st_dev == file->device &&
           status.st_ino == file->inode;
}

void ph_socket_path_remove(const char *path, const struct ph_socket_file *file)
{
    if (ph_socket_path_leads_to(path, file))
        unlink(path);
}
