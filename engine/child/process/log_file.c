#include "engine/child/process/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/waiter.h"

/* ---- One file -------------------------------------------------------------------------------- */

static void fail(struct ph_log_file *log, bool *noted, const char *what, int error)
{
    if (!*noted) {
        log->failed = what;
        log->error = error;
    }
    *noted = true;
}

/* The node's own descriptor that the path names, or -1. */
static int standard_fd(const char *path)
{
    static const char *const names[] = {"/dev/stdout", "/dev/fd/1", "/proc/self/fd/1",
                                        "/dev/stderr", "/dev/fd/2", "/proc/self/fd/2"};
    for (size_t i = 0; i < PH_COUNT_OF(names); i++)
        if (strcmp(path, names[i]) == 0)
            return i < PH_COUNT_OF(names) / 2 ? STDOUT_FILENO : STDERR_FILENO;
    return -1;
}

/* O_NONBLOCK, because a named pipe without a reader must not block the thread. */
enum { OPEN_FLAGS = O_WRONLY | O_APPEND | O_CREAT | O_NOCTTY | O_NONBLOCK | O_CLOEXEC };

/* Creates the file that follows the open one, with its owner and mode, since a log may be private.
 * A group that cannot be given passes its rights to no other, and the old file may have been made
 * read-only. Returns -1 if there is a file or a link: what that names must get no other owner. */
static int create_next(const struct ph_log_file *log)
{
    struct stat old;
    if (log->fd < 0 || fstat(log->fd, &old) < 0 || !S_ISREG(old.st_mode))
        return -1;
    int fd = open(log->path, OPEN_FLAGS | O_EXCL, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return -1;
    bool grouped =
        fchown(fd, old.st_uid, old.st_gid) == 0 || fchown(fd, (uid_t)-1, old.st_gid) == 0;
    (void)fchmod(fd, S_IWUSR | (old.st_mode & (S_IRWXU | (grouped ? S_IRWXG : 0) | S_IRWXO)));
    return fd;
}

/* Returns a descriptor or -errno; -ENXIO only for a named pipe without a reader. */
static int open_path(const struct ph_log_file *log)
{
    struct stat status;
    const char *path = log->path;
    int fd = create_next(log);
    if (fd < 0)
        fd = open(path, OPEN_FLAGS, 0644);
    int rc = fd < 0 ? -errno : fd;
    return rc == -ENXIO && stat(path, &status) == 0 && !S_ISFIFO(status.st_mode) ? -EOPNOTSUPP : rc;
}

/* Opens the path. The old file is only closed if this succeeds.
 *
 * The node's own output is shared where it cannot be opened again, as a socket or the pipe of
 * another user. So is a file, where the node's next line would overwrite those of the child. */
static int open_again(struct ph_log_file *log)
{
    struct stat status;
    int own = standard_fd(log->path);
    bool to_file = own >= 0 && fstat(own, &status) == 0 && S_ISREG(status.st_mode);
    int fd = to_file ? -1 : open_path(log);
    bool shares = fd < 0 && own >= 0;
    if (shares && (fd = fcntl(own, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)) < 0)
        return -errno;
    if (fd < 0)
        return fd;
    if (to_file)
        fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_APPEND); /* somebody may truncate it */
    log->blocks = shares && !to_file;
    log->is_pipe = log->blocks || (fstat(fd, &status) == 0 && S_ISFIFO(status.st_mode));
    if (log->fd >= 0)
        close(log->fd);
    log->fd = fd;
    /* Only regular files are rotated, not devices and links such as /dev/stdout. */
    log->rotates = log->max && lstat(log->path, &status) == 0 && S_ISREG(status.st_mode);
    log->size = log->rotates ? (uint64_t)status.st_size : 0;
    log->in_line = log->broken = log->stale = log->stuck = false;
    return 0;
}

static bool is_in_place(const struct ph_log_file *log)
{
    struct stat there, here;
    return log->fd >= 0 && stat(log->path, &there) == 0 && fstat(log->fd, &here) == 0 &&
           there.st_dev == here.st_dev && there.st_ino == here.st_ino;
}

void ph_log_file_look(struct ph_log_file *log)
{
    if (is_in_place(log)) {
        log->stale = false;
        return;
    }
    int rc = open_again(log);
    if (rc < 0 && rc != -ENXIO)
        fail(log, &log->stale, "open", -rc);
}

/* The reader of a pipe may pause. Once it has been given up, no more is waited for until it reads
 * again. */
static bool awaits_reader(const struct ph_log_file *log)
{
    enum { PATIENCE_MS = 5000 };
    struct pollfd ready = {.fd = log->fd, .events = POLLOUT};
    return !log->broken && poll(&ready, 1, PATIENCE_MS) != 0;
}

/* As write with O_NONBLOCK, which a shared descriptor must not get. A pipe takes PIPE_BUF bytes in
 * one piece, so whole lines of that size do not mix with those of other children. */
static ssize_t write_some(const struct ph_log_file *log, const char *bytes, size_t length)
{
    struct pollfd ready = {.fd = log->fd, .events = POLLOUT};
    if (log->blocks && poll(&ready, 1, 0) <= 0) {
        errno = EAGAIN;
        return -1;
    }
    if (log->is_pipe && length > PIPE_BUF) {
        const char *end = memrchr(bytes, '\n', PIPE_BUF);
        length = end ? (size_t)(end - bytes) + 1 : PIPE_BUF;
    }
    return write(log->fd, bytes, length);
}

/* Returns how many bytes were written, or -errno. */
static ssize_t write_patiently(struct ph_log_file *log, const char *bytes, size_t length)
{
    for (;;) {
        ssize_t written = write_some(log, bytes, length);
        int error = written < 0 ? errno : 0;
        if (error == EINTR || (error == EAGAIN && awaits_reader(log)))
            continue;
        if (written < 0) {
            fail(log, &log->broken, "write", error);
            return -error;
        }
        log->broken = false;
        log->size += (uint64_t)written;
        log->in_line = bytes[written - 1] != '\n';
        atomic_store_explicit(&log->written_ms, ph_now_ms(), memory_order_relaxed);
        return written;
    }
}

static void settle(struct ph_log_file *log, size_t length)
{
    atomic_fetch_add_explicit(&log->settled_bytes, length, memory_order_relaxed);
}

static void write_all(struct ph_log_file *log, const char *bytes, size_t length)
{
    while (length > 0) {
        ssize_t written = write_patiently(log, bytes, length);
        if (written == -EPIPE || written == -ECONNRESET)
            settle(log, length); /* a reader such as `head` has all that it wants */
        if (written < 0)
            return;
        settle(log, (size_t)written);
        bytes += written;
        length -= (size_t)written;
    }
}

/* ---- Rotation -------------------------------------------------------------------------------- */

static void name_older(const struct ph_log_file *log, uint64_t number, char name[PATH_MAX])
{
    int used = snprintf(name, PATH_MAX, "%s", log->path);
    if (number && used < PATH_MAX)
        snprintf(name + used, (size_t)(PATH_MAX - used), ".%llu", (unsigned long long)number);
}

/* The first number without a file, or else the last one. Files behind a gap stay, or each try of a
 * rotation that fails halfway would drop one more of them. */
static uint64_t free_number(const struct ph_log_file *log)
{
    char name[PATH_MAX];
    struct stat status;
    for (uint64_t number = 1; number < log->keep; number++) {
        name_older(log, number, name);
        if (lstat(name, &status) < 0)
            return number;
    }
    return log->keep;
}

/* No new file could be made, as on a disk without inodes. The child's next start needs one. */
static bool take_name_back(const struct ph_log_file *log)
{
    char older[PATH_MAX];
    name_older(log, 1, older);
    return log->keep && access(log->path, F_OK) < 0 && rename(older, log->path) == 0;
}

/* Renames FILE.2 to FILE.3, FILE.1 to FILE.2 and FILE to FILE.1. The oldest file is replaced. */
static void shift_files(struct ph_log_file *log)
{
    char from[PATH_MAX], to[PATH_MAX];
    int rc = 0;
    if (!is_in_place(log)) { /* somebody else has moved it */
        ph_log_file_look(log);
        return;
    }
    for (uint64_t number = free_number(log); number > 0 && rc == 0; number--) {
        name_older(log, number - 1, from);
        name_older(log, number, to);
        rc = rename(from, to) < 0 && errno != ENOENT ? -errno : 0;
    }
    if (log->keep == 0)
        rc = unlink(log->path) < 0 && errno != ENOENT ? -errno : 0;
    if (rc < 0)
        fail(log, &log->stuck, "rotate", -rc);
    else if ((rc = open_again(log)) < 0)
        fail(log, take_name_back(log) ? &log->stuck : &log->stale, "rotate", -rc);
}

/* Children that share the file may have different threads, and renames of two would replace a full
 * file. The lock is on a byte beyond all data. False: another one has it. */
static bool lock_rotation(const struct ph_log_file *log, short type)
{
    struct flock lock = {.l_type = type, .l_start = INT64_MAX - 1, .l_len = 1};
    if (fcntl(log->fd, F_OFD_SETLK, &lock) == 0 || errno != EAGAIN)
        return true;
    /* Other programs may lock the whole file for long. */
    return fcntl(log->fd, F_OFD_GETLK, &lock) == 0 && lock.l_start != INT64_MAX - 1;
}

static void rotate(struct ph_log_file *log)
{
    log->size = 0; /* without a new file this one goes on, until the next try after `max` bytes */
    if (!lock_rotation(log, F_WRLCK))
        return;
    shift_files(log);
    (void)lock_rotation(log, F_UNLCK);
}

/* Returns how many bytes go into the present file: whole lines, unless one is too long. */
static size_t fitting(const struct ph_log_file *log, const char *bytes, size_t length)
{
    uint64_t room = log->max > log->size ? log->max - log->size : 0;
    if (!log->rotates || length <= room)
        return length;
    const char *end = memrchr(bytes, '\n', (size_t)room);
    if (end)
        return (size_t)(end - bytes) + 1;
    if (log->size > 0 && !log->in_line)
        return 0;
    end = memchr(bytes, '\n', length);
    size_t line = end ? (size_t)(end - bytes) + 1 : length;
    uint64_t most = 2 * log->max > log->size ? 2 * log->max - log->size : 0;
    return line < most ? line : (size_t)most;
}

/* Other children may write to the same file, and rotate it. */
static void catch_up(struct ph_log_file *log)
{
    struct stat status;
    ph_log_file_look(log);
    if (!log->stale && !log->stuck && fstat(log->fd, &status) == 0)
        log->size = (uint64_t)status.st_size;
}

/* Has another file taken the path? An empty path waits for the next look: logrotate and `rm -r`
 * fail if the file is created amid their work. */
static bool is_replaced(const struct ph_log_file *log)
{
    struct stat there, here;
    if (log->is_pipe || fstat(log->fd, &here) < 0 || !S_ISREG(here.st_mode))
        return false;
    return stat(log->path, &there) == 0 &&
           (there.st_dev != here.st_dev || there.st_ino != here.st_ino);
}

void ph_log_file_write(struct ph_log_file *log, const char *bytes, size_t length)
{
    if (length > 0 && log->rotates && !log->stale)
        catch_up(log);
    else if (length > 0 && !log->stale && is_replaced(log))
        (void)open_again(log); /* the file may not have its owner yet; a look reports what lasts */
    if (length > 0 && log->broken && log->in_line)
        (void)write_patiently(log, "\n", 1); /* the rest of that line was lost */
    if (log->fd < 0 && !log->stale)
        settle(log, length); /* a named pipe without a reader */
    while (length > 0 && log->fd >= 0) {
        size_t now = fitting(log, bytes, length);
        write_all(log, bytes, now);
        if (now > 0 && log->broken)
            return; /* the file is not full, and a rotation would only drop an old one */
        bytes += now;
        length -= now;
        if (length > 0)
            rotate(log);
    }
}

/* ---- Life ------------------------------------------------------------------------------------ */

int ph_log_file_open(struct ph_log_file *log)
{
    log->fd = -1;
    int rc = open_again(log);
    log->stale = rc < 0 && rc != -ENXIO; /* the caller reports that */
    return log->stale ? rc : 0;
}

void ph_log_file_close(struct ph_log_file *log)
{
    if (log->fd >= 0)
        close(log->fd);
    log->fd = -1;
}
