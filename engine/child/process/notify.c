#include "engine/child/process/notify.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/text.h"

/* Reads microseconds. The largest number means "infinity" in systemd, and becomes 0. */
static bool read_usec(struct ph_notify *notify, const char *value, const char *why, uint64_t *usec)
{
    if (!ph_parse_uint(value, UINT64_MAX, usec)) {
        notify->skipped = why;
        return false;
    }
    if (*usec == UINT64_MAX)
        *usec = 0;
    return true;
}

static void take_watchdog_usec(struct ph_notify *notify, const char *value)
{
    notify->has_watchdog_usec |= read_usec(
        notify, value, "WATCHDOG_USEC= is not a number of microseconds", &notify->watchdog_usec);
}

static void take_extend_usec(struct ph_notify *notify, const char *value)
{
    read_usec(notify, value, "EXTEND_TIMEOUT_USEC= is not a number of microseconds",
              &notify->extend_usec);
}

static void take_status(struct ph_notify *notify, const char *value)
{
    size_t length = strlen(value);
    if (length > PH_NOTIFY_STATUS_MAX)
        length = ph_utf8_cut(value, PH_NOTIFY_STATUS_MAX);
    memcpy(notify->status, value, length);
    notify->status[length] = '\0';
    notify->has_status = true;
}

static void take_fd_name(struct ph_notify *notify, const char *value)
{
    if (ph_fdstore_name_is_valid(value))
        memcpy(notify->fd_name, value, strlen(value) + 1);
    else
        notify->skipped = "FDNAME= is no name: 1 to 255 printable ASCII characters without a colon";
}

static void take_main_pid(struct ph_notify *notify, const char *value)
{
    (void)value;
    notify->has_main_pid = true;
}

/* Reads a line that is only a flag. */
static bool take_flag(struct ph_notify *notify, const char *line)
{
    const struct {
        const char *line;
        bool *flag;
    } flags[] = {
        {"READY=1", &notify->ready},       {"STOPPING=1", &notify->stopping},
        {"WATCHDOG=1", &notify->watchdog}, {"WATCHDOG=trigger", &notify->trigger},
        {"FDSTORE=1", &notify->store},     {"FDSTOREREMOVE=1", &notify->remove},
        {"FDPOLL=0", &notify->unwatched},
    };
    for (size_t i = 0; i < PH_COUNT_OF(flags); i++) {
        if (strcmp(line, flags[i].line) != 0)
            continue;
        *flags[i].flag = true;
        return true;
    }
    return false;
}

/* Unknown keys are ignored, as the protocol demands. */
static void take_line(struct ph_notify *notify, const char *line)
{
    static const struct {
        const char *key;
        void (*take)(struct ph_notify *, const char *value);
    } keys[] = {
        {"STATUS=", take_status},
        {"FDNAME=", take_fd_name},
        {"MAINPID=", take_main_pid},
        {"WATCHDOG_USEC=", take_watchdog_usec},
        {"EXTEND_TIMEOUT_USEC=", take_extend_usec},
    };
    if (*line == '=' || !strchr(line, '='))
        notify->skipped = "a line is not KEY=VALUE";
    else if (!take_flag(notify, line))
        for (size_t i = 0; i < PH_COUNT_OF(keys); i++)
            if (strncmp(line, keys[i].key, strlen(keys[i].key)) == 0)
                keys[i].take(notify, line + strlen(keys[i].key));
}

const char *ph_notify_parse(const char *bytes, size_t length, struct ph_notify *notify)
{
    char text[PH_NOTIFY_BYTES + 1];
    *notify = (struct ph_notify){0};
    if (length == 0)
        return "it is empty";
    if (length > PH_NOTIFY_BYTES)
        return "it is longer than 4096 bytes";
    if (memchr(bytes, '\0', length - 1)) /* the last byte may be a NUL: sizeof "READY=1" */
        return "it holds a NUL";
    memcpy(text, bytes, length);
    text[length] = '\0';
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); line; line = strsep(&rest, "\n")) {
        if (*line)
            take_line(notify, line);
    }
    if (notify->remove && !*notify->fd_name) {
        notify->remove = false;
        notify->skipped = "FDSTOREREMOVE=1 comes without FDNAME=";
    }
    return NULL;
}

/* The kernel adds the credentials of senders. */
static int make_socket(void)
{
    int on = 1;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    setsockopt(fd, SOL_SOCKET, SO_PASSCRED, &on, sizeof on);
    return fd;
}

int ph_notify_open_path(const char *path, struct ph_socket_file *file)
{
    int fd = make_socket();
    int rc = fd < 0 ? fd : ph_socket_path_bind(fd, path, file);
    if (fd >= 0 && rc < 0)
        close(fd);
    return rc < 0 ? rc : fd;
}

int ph_notify_open(uint64_t mark, char address[PH_NOTIFY_ADDRESS_BYTES])
{
    uint64_t random = 0;
    int fd = make_socket();
    if (fd < 0)
        return fd;
    if (getrandom(&random, sizeof random, 0) < 0)
        random = mark;
    int length = snprintf(address, PH_NOTIFY_ADDRESS_BYTES,
                          "@prochub/notify/%016" PRIx64 "/%016" PRIx64, mark, random);
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    memcpy(name.sun_path + 1, address + 1, (size_t)length - 1);
    socklen_t bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)length);
    if (bind(fd, (const struct sockaddr *)&name, bytes) < 0) {
        int rc = -errno;
        close(fd);
        return rc;
    }
    return fd;
}

void ph_notify_close_fds(struct ph_notify_sender *sender, struct ph_blocking *closers)
{
    while (sender->fd_count)
        ph_foreign_fd_close(closers, sender->fds[--sender->fd_count]);
}

/* The kernel passes all descriptors in one header, and no more than fit. */
static void take_fds(struct ph_notify_sender *sender, const struct cmsghdr *header)
{
    sender->fd_count = (header->cmsg_len - CMSG_LEN(0)) / sizeof(int);
    memcpy(sender->fds, CMSG_DATA(header), sender->fd_count * sizeof(int));
}

static void read_control(struct msghdr *message, struct ph_notify_sender *sender)
{
    sender->pid = 0;
    sender->uid = (uid_t)-1;
    sender->fd_count = 0;
    for (struct cmsghdr *header = CMSG_FIRSTHDR(message); header;
         header = CMSG_NXTHDR(message, header)) {
        if (header->cmsg_level != SOL_SOCKET)
            continue;
        if (header->cmsg_type == SCM_RIGHTS)
            take_fds(sender, header);
        if (header->cmsg_type == SCM_CREDENTIALS) {
            struct ucred credentials;
            memcpy(&credentials, CMSG_DATA(header), sizeof credentials);
            sender->pid = credentials.pid;
            sender->uid = credentials.uid;
        }
    }
}

ssize_t ph_notify_receive(int fd, char *bytes, struct ph_notify_sender *sender)
{
    union {
        struct cmsghdr align;
        char bytes[CMSG_SPACE(sizeof(struct ucred)) + CMSG_SPACE(PH_NOTIFY_FDS_MAX * sizeof(int))];
    } control;
    struct iovec part = {.iov_base = bytes, .iov_len = PH_NOTIFY_BYTES};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    ssize_t got = recvmsg(fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC | MSG_TRUNC);
    if (got < 0)
        return -errno;
    read_control(&message, sender);
    sender->fds_cut = message.msg_flags & MSG_CTRUNC;
    return got;
}
