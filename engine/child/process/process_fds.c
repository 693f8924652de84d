/* The listening socket and the stored descriptors of a process. They belong to the node, survive
 * restarts, and are passed to each instance. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/fds.h"
#include "engine/child/process/process.h"

/* Relaxed: nothing else is read through the flag. */
static void publish_state(struct ph_process *process)
{
    atomic_store_explicit(&process->stores_state,
                          ph_fdstore_find(&process->store, PH_FD_STATE) >= 0, memory_order_relaxed);
}

bool ph_process_stores_state_any(const struct ph_process *process)
{
    return atomic_load_explicit(&process->stores_state, memory_order_relaxed);
}

/* ---- From the program ------------------------------------------------------------------------ */

/* May the node keep `fd`? That depends on its number, so it takes over that of a dead one. */
static bool find_room(struct ph_fdstore *store, int *fd)
{
    if (ph_fds_fit(*fd, PH_FDS_CHILDREN))
        return true;
    ph_fdstore_sweep(store);
    int lowest = fcntl(*fd, F_DUPFD_CLOEXEC, 0);
    if (lowest >= 0) {
        close(*fd);
        *fd = lowest;
    }
    return ph_fds_fit(*fd, PH_FDS_CHILDREN);
}

static void store_fds(struct ph_process *process, const struct ph_notify *notify,
                      struct ph_notify_sender *sender)
{
    const char *name = *notify->fd_name ? notify->fd_name : "stored";
    const char *refused = NULL;
    size_t count = 0;
    for (size_t i = 0; i < sender->fd_count; i++) {
        bool fits = find_room(&process->store, &sender->fds[i]);
        const char *why = fits ? ph_fdstore_put(&process->store, process->spec->fdstore, name,
                                                sender->fds[i], !notify->unwatched)
                               : "the node has none to spare: " PH_FDS_CURE;
        if (!fits)
            ph_foreign_fd_close(process->store.closers, sender->fds[i]);
        refused = why ? why : refused;
        count += why != NULL;
    }
    sender->fd_count = 0;
    if (refused)
        ph_process_note(process, "fd_refused", "%zu descriptor%s '%.100s' refused: %s", count,
                        count == 1 ? "" : "s", name, refused);
    if (sender->fds_cut)
        ph_process_note(process, "fd_refused",
                        "descriptors '%.100s' refused: the node could not receive them: %s", name,
                        PH_FDS_CURE);
}

void ph_process_fds_take(struct ph_process *process, const struct ph_notify *notify,
                         struct ph_notify_sender *sender)
{
    if (notify->remove)
        ph_fdstore_remove(&process->store, notify->fd_name);
    if (notify->store)
        store_fds(process, notify, sender);
    publish_state(process);
}

/* ---- To the program -------------------------------------------------------------------------- */

static int add_copy(struct ph_process *process, struct ph_packet *packet, const char *name, int fd)
{
    int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (copy < 0)
        return -errno;
    ph_packet_add_extra(packet, copy);
    ph_text_printf(&process->fd_names, "%s%s", process->fd_count++ ? ":" : "", name);
    return 0;
}

static int add_all(struct ph_process *process, struct ph_packet *packet)
{
    const struct ph_fdstore *store = &process->store;
    int rc = 0;
    if (process->listener.fd >= 0) {
        /* The last instance may have set O_NONBLOCK, which applies to all copies. */
        fcntl(process->listener.fd, F_SETFL, 0);
        rc = add_copy(process, packet, "listen", process->listener.fd);
    }
    for (size_t i = 0; rc == 0 && i < store->count; i++)
        rc = add_copy(process, packet, store->stored[i].name, store->stored[i].fd);
    return rc;
}

int ph_process_listen(struct ph_process *process, struct ph_exit *failure)
{
    char where[PH_ENDPOINT_MAX + 1];
    if (!process->spec->listen || process->listener.bound)
        return 0;
    int rc = ph_listen_bind(&process->listener);
    if (rc < 0)
        return ph_exec_failure(failure, -rc, "cannot listen on '%.100s': %s", process->spec->listen,
                               strerror(-rc));
    ph_listen_describe(&process->listener, where);
    ph_kind_note(process->child, "listening", where);
    return 0;
}

void ph_process_unlisten(struct ph_process *process)
{
    ph_fdstore_remove_socket(&process->store, process->listener.fd);
    ph_listen_close(&process->listener);
}

static int make_listener(struct ph_process *process, struct ph_exit *failure)
{
    const char *endpoint = process->spec->listen;
    if (!endpoint)
        return 0;
    int rc = ph_listen_make(&process->listener, endpoint);
    if (rc < 0)
        return ph_exec_failure(failure, -rc, "cannot make a socket for '%.100s': %s", endpoint,
                               strerror(-rc));
    return process->passive && process->speaks ? 0 : ph_process_listen(process, failure);
}

static void trim_store(struct ph_process *process)
{
    struct ph_text names = PH_TEXT_INIT;
    char why[300];
    size_t limit = process->spec->fdstore;
    bool had_state = ph_fdstore_find(&process->store, PH_FD_STATE) >= 0;
    size_t count = ph_fdstore_trim(&process->store, limit, &names);
    if (count) {
        snprintf(why, sizeof why, "fdstore=%zu has no room for %zu stored descriptor%s: %.200s",
                 limit, count, count == 1 ? "" : "s", ph_text_str(&names));
        ph_kind_note(process->child, "fd_dropped", why);
    }
    if (had_state && !limit)
        ph_kind_note(process->child, "state_lost", "its spec has no fdstore=N any more");
    ph_text_fini(&names);
}

int ph_process_fds_open(struct ph_process *process, struct ph_packet *packet,
                        struct ph_exit *failure)
{
    ph_text_clear(&process->fd_names);
    process->fd_count = 0;
    if (!ph_listen_serves(&process->listener, process->spec->listen))
        ph_process_unlisten(process);
    trim_store(process);
    publish_state(process);
    int rc = make_listener(process, failure);
    if (rc < 0)
        return rc;
    rc = add_all(process, packet);
    if (rc < 0)
        return ph_exec_failure(failure, -rc, "cannot hand descriptors to '%.100s': %s",
                               process->spec->argv[0], strerror(-rc));
    return 0;
}

void ph_process_fds_drop(struct ph_process *process)
{
    ph_listen_close(&process->listener);
    ph_fdstore_clear(&process->store);
    publish_state(process);
}
