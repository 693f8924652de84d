/* The state of a process without socket=yes: a memfd that it has stored under the name "state". It
 * is read when the process is saved, and created from a state to load. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "engine/child/process/process.h"

/* ---- Loading --------------------------------------------------------------------------------- */

static enum ph_process_copy cannot_load(int rc, struct ph_exit *failure)
{
    ph_exec_failure(failure, -rc, "cannot make a memfd of its state: %s", strerror(-rc));
    return PH_PROCESS_COPY_FAILED;
}

static void store(struct ph_process *process)
{
    /* Without a limit this cannot fail. The start makes room, see ph_process_fds_open. */
    (void)ph_fdstore_put(&process->store, SIZE_MAX, PH_FD_STATE, process->copy.fd, true);
    process->copy.fd = -1;
    ph_memcopy_end(&process->copy);
}

enum ph_process_copy ph_process_state_load_piece(struct ph_process *process,
                                                 struct ph_exit *failure)
{
    int rc = ph_memcopy_step(&process->copy);
    if (rc > 0)
        return PH_PROCESS_COPY_GOES_ON;
    if (rc < 0)
        return cannot_load(rc, failure);
    store(process);
    return PH_PROCESS_COPY_DONE;
}

enum ph_process_copy ph_process_state_load(struct ph_process *process, struct ph_exit *failure)
{
    if (!process->load.data || !process->spec->fdstore || process->spec->socket)
        return PH_PROCESS_COPY_NONE;
    int rc = ph_memcopy_write(&process->copy, PH_FD_STATE, &process->load);
    return rc < 0 ? cannot_load(rc, failure) : ph_process_state_load_piece(process, failure);
}

/* ---- Saving ---------------------------------------------------------------------------------- */

static const char *why_not(int rc)
{
    if (rc == -EINVAL)
        return "it is no file in memory";
    return rc == -EFBIG ? "it is larger than 256 MiB" : strerror(-rc);
}

static enum ph_process_copy cannot_save(struct ph_process *process, int rc)
{
    char why[200];
    snprintf(why, sizeof why, "the stored state cannot be read: %s", why_not(rc));
    ph_kind_note(process->child, "state_lost", why);
    ph_memcopy_end(&process->copy);
    return PH_PROCESS_COPY_FAILED;
}

enum ph_process_copy ph_process_state_save_piece(struct ph_process *process, struct ph_text *state)
{
    int rc = ph_memcopy_step(&process->copy);
    if (rc > 0)
        return PH_PROCESS_COPY_GOES_ON;
    if (rc < 0)
        return cannot_save(process, rc);
    *state = ph_text_take(&process->copy.text);
    ph_memcopy_end(&process->copy);
    return PH_PROCESS_COPY_DONE;
}

bool ph_process_state_can_save(struct ph_process *process, char *why, size_t size)
{
    uint64_t bytes = 0;
    int fd = ph_fdstore_find(&process->store, PH_FD_STATE);
    if (fd < 0)
        return true;
    int rc = !ph_memcopy_size(fd, &bytes) ? -EINVAL : bytes > PH_STATE_BYTES_MAX ? -EFBIG : 0;
    snprintf(why, size, "the descriptor stored as 'state' cannot be read: %s", why_not(rc));
    return rc == 0;
}

enum ph_process_copy ph_process_state_save(struct ph_process *process, struct ph_text *state)
{
    int fd = ph_fdstore_find(&process->store, PH_FD_STATE);
    if (fd < 0)
        return PH_PROCESS_COPY_NONE;
    int rc = ph_memcopy_read_from(&process->copy, fd, PH_STATE_BYTES_MAX);
    return rc < 0 ? cannot_save(process, rc) : ph_process_state_save_piece(process, state);
}
