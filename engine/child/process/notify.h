/*
 * The receiver of sd_notify(3): one datagram socket for each process that needs it.
 *
 * The address is abstract (nothing remains in the file system) and hard to guess, unless the spec
 * names a path. A program in another network namespace can only reach a path. The kernel adds
 * the sender's credentials. A datagram has at most PH_NOTIFY_BYTES and consists of lines KEY=VALUE.
 * As in systemd, an invalid line is skipped and the others are valid, and a NUL is only allowed at
 * the end. Invalid lines and datagrams are counted. Received descriptors that are not stored
 * (FDSTORE=1) are closed, which is also the answer to BARRIER=1.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_NOTIFY_H
#define PH_ENGINE_CHILD_PROCESS_NOTIFY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "engine/child/process/fdstore.h"
#include "engine/child/process/socket_path.h"
#include "engine/prochub.h"

enum {
    PH_NOTIFY_BYTES = 4096,
    PH_NOTIFY_STATUS_MAX = 255,
    PH_NOTIFY_ADDRESS_BYTES = 108, /* of a unix socket */
    PH_NOTIFY_FDS_MAX = 253,       /* the kernel's limit for one datagram */
};

/* The content of a datagram. */
struct ph_notify {
    bool ready, stopping, watchdog, trigger; /* trigger: WATCHDOG=trigger */
    bool has_status, has_main_pid, has_watchdog_usec;
    const char *skipped;              /* why a line was skipped (static text), or NULL */
    bool store, remove, unwatched;    /* FDSTORE=1, FDSTOREREMOVE=1, FDPOLL=0 */
    char fd_name[PH_FD_NAME_MAX + 1]; /* FDNAME=; "": none */
    uint64_t watchdog_usec;           /* 0: ends the watchdog */
    uint64_t extend_usec;             /* EXTEND_TIMEOUT_USEC=; 0: none */
    char status[PH_NOTIFY_STATUS_MAX + 1];
};

/* Returns NULL, or why the whole datagram is invalid (static text). */
const char *ph_notify_parse(const char *bytes, size_t length, struct ph_notify *);

/* Opens a socket at an abstract address, which is written for NOTIFY_SOCKET ("@…"). Returns the
 * descriptor or -errno. */
PH_MUST_CHECK int ph_notify_open(uint64_t mark, char address[PH_NOTIFY_ADDRESS_BYTES]);
/* The same at a path. */
PH_MUST_CHECK int ph_notify_open_path(const char *path, struct ph_socket_file *);

struct ph_notify_sender {
    pid_t pid; /* 0: unknown */
    uid_t uid;
    int fds[PH_NOTIFY_FDS_MAX]; /* received descriptors, which the caller must close */
    size_t fd_count;
    bool fds_cut; /* it has sent more, which the kernel has closed */
};

/* Closes the remaining descriptors. */
void ph_notify_close_fds(struct ph_notify_sender *, struct ph_blocking *closers);

/* Receives one datagram into `bytes` (PH_NOTIFY_BYTES). Returns its length, which is larger than
 * PH_NOTIFY_BYTES if it was cut, or -errno (-EAGAIN: there is none). */
ssize_t ph_notify_receive(int fd, char *bytes, struct ph_notify_sender *sender);

#endif
