/* The lock file of holder.h. Whether the holder lives is found out by a pidfd. */
#include "engine/child/keeper/holder.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "engine/base/proctree.h"
#include "engine/base/waiter.h"

enum { PAUSE_MS = 5 };

static const char key[] = ", process ";

/* The process that the file names; 0: it names none. */
static pid_t read_holder(int fd)
{
    char text[128];
    ssize_t length = pread(fd, text, sizeof text - 1, 0);
    text[length > 0 ? length : 0] = '\0';
    const char *at = strstr(text, key);
    return at ? (pid_t)atol(at + sizeof key - 1) : 0;
}

static int lock_file(int fd)
{
    uint64_t deadline_ms = ph_now_ms() + PH_HOLDER_MS;
    while (flock(fd, LOCK_EX | LOCK_NB) < 0) {
        if (errno != EWOULDBLOCK)
            return -errno;
        pid_t holder = read_holder(fd);
        if (holder <= 0 || !ph_proctree_has_died(holder))
            return -EWOULDBLOCK;
        if (ph_now_ms() >= deadline_ms)
            return -ETIMEDOUT;
        poll(NULL, 0, PAUSE_MS);
    }
    return 0;
}

int ph_holder_take(int fd, const char *who)
{
    char text[128];
    int rc = lock_file(fd);
    if (rc < 0)
        return rc;
    int length = snprintf(text, sizeof text, "%s%s%d\n", who, key, (int)getpid());
    if (ftruncate(fd, 0) == 0 && pwrite(fd, text, (size_t)length, 0) != length)
        rc = ftruncate(fd, 0);
    (void)rc; /* the lock is what matters, also on a full disk */
    return 0;
}

/* Unlike a word in the file, a lock needs no room on the disk and does not outlive a crash. It is a
 * read lock, because on NFS the flock itself appears as a write lock. */
void ph_holder_note_end(int fd)
{
    struct flock mark = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_len = 1};
    (void)fcntl(fd, F_OFD_SETLK, &mark); /* without it a new start is refused, which is safe */
}

pid_t ph_holder_ending(const char *path)
{
    struct flock mark = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return 0;
    bool ends = fcntl(fd, F_OFD_GETLK, &mark) == 0 && mark.l_type == F_RDLCK;
    pid_t holder = ends ? read_holder(fd) : 0;
    close(fd);
    return holder > 0 && !ph_proctree_has_died(holder) ? holder : 0;
}
