/* The kind of children that are OS processes: connects a child to its process record. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/child/child.h"
#include "engine/child/keeper/bounds.h"
#include "engine/child/keeper/program.h"
#include "engine/child/process/memory_group.h"
#include "engine/child/process/monitor.h"
#include "engine/spec/spec.h"

enum { START_FDS = 8 }; /* enough for the pipes, sockets and log file of one start */

struct process_child {
    struct ph_process *process;
};

static struct ph_process *process_of(const struct ph_child *child)
{
    return ((struct process_child *)ph_child_tail(child))->process;
}

struct ph_process *ph_child_process_rcu(const struct ph_child *child)
{
    return ph_child_kind(child) == &ph_kind_process ? process_of(child) : NULL;
}

static int kind_check(const struct ph_child_host *host, const struct ph_spec *spec,
                      struct ph_error *error)
{
    (void)host;
    /* Only a start shows whether the program can be executed. */
    return ph_bounds_memory(spec) == UINT64_MAX ? 0 : ph_memory_groups_look(error);
}

static bool kind_may_lack(const struct ph_spec *spec)
{
    (void)spec;
    return true;
}

/* The file itself is made by the start. The rights behind a link prove nothing, since it may be
 * /dev/stdout, which the node shares. */
static int look_at_log(const char *path, bool final, struct ph_exit *failure)
{
    struct stat status;
    const char *slash = strrchr(path, '/');
    char *directory = slash ? ph_copy_text(path, (size_t)(slash - path) + 1) : NULL;
    int code = 0;
    if (final && lstat(path, &status) == 0 && S_ISREG(status.st_mode))
        code = faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) < 0 ? errno : 0;
    else if (stat(path, &status) == 0)
        code = S_ISDIR(status.st_mode) ? EISDIR : 0;
    else if (faccessat(AT_FDCWD, directory ? directory : ".", W_OK | X_OK, AT_EACCESS) < 0)
        code = errno;
    ph_free(directory);
    return code ? ph_exec_failure(failure, code, "cannot open log file '%.120s': %s", path,
                                  strerror(code))
                : 0;
}

/* `final`: no hook changes the spec before the start. */
static int look_at(const struct ph_spec *spec, bool final, struct ph_error *error)
{
    struct ph_environ base;
    struct ph_exit failure;
    if (!ph_fds_are_free(PH_FDS_CHILDREN, START_FDS))
        return ph_error_set(error, PH_EFAILED, PH_FDS_NONE_FOR_CHILD, ph_fds_limit());
    ph_environ_init(&base);
    struct ph_program program = {
        .argv = spec->argv,
        .argc = spec->argc,
        .cwd = spec->cwd,
        .user = spec->user,
        .group = spec->group,
        .env = spec->env,
        .env_count = spec->env_count,
        .base = &base,
        .bounds = ph_bounds_of(spec, 0),
    };
    int rc = spec->env_file ? ph_environ_read(&base, spec->env_file, &failure) : 0;
    if (rc == 0)
        rc = ph_identity_find(spec->user, spec->group, &program.identity, &failure);
    if (rc == 0)
        rc = ph_program_look(&program, final, &failure);
    if (rc == 0 && spec->log)
        rc = look_at_log(spec->log, final, &failure);
    ph_identity_fini(&program.identity);
    ph_environ_fini(&base);
    if (rc == 0 && ph_bounds_memory(spec) != UINT64_MAX)
        return ph_memory_groups_look(error);
    return rc ? ph_error_set(error, PH_EFAILED, "%s", failure.text) : 0;
}

static int kind_look(const struct ph_spec *spec, const char *modules_dir, struct ph_error *error)
{
    (void)modules_dir;
    return look_at(spec, true, error);
}

static int kind_look_before_alter(const struct ph_spec *spec, const char *modules_dir,
                                  struct ph_error *error)
{
    (void)modules_dir;
    return look_at(spec, false, error);
}

static void kind_init(struct ph_child *child)
{
    struct process_child *self = ph_child_tail(child);
    self->process = ph_process_create(child);
}

static void kind_retire(struct ph_child *child)
{
    ph_process_retire_any(process_of(child));
}

static void kind_fini(struct ph_child *child)
{
    ph_process_destroy_any(process_of(child));
    ph_child_free(child);
}

static bool takes_messages(const struct ph_spec *spec)
{
    return spec->socket;
}

/* Tells the keeper the lease of a hub before its first process. */
static void note_process(struct ph_child_host *host)
{
    if (host->has_processes)
        return;
    host->has_processes = true;
    /* Relaxed: only this thread writes it. */
    ph_monitor_lease_any(host->monitor, host->lease_number, ph_lease_end_ms(&host->lease));
}

static int kind_order(struct ph_child *child, struct ph_order *order)
{
    bool socket = takes_messages(ph_child_spec_rcu(child));
    if (order->type == PH_ORDER_START || order->type == PH_ORDER_PREPARE)
        note_process(child->host);
    if (order->type != PH_ORDER_RENEW || socket)
        ph_process_order_any(process_of(child), order);
    return 0;
}

static bool kind_handles_signal(const struct ph_child *child, int signal_number)
{
    return ph_process_handles_signal_any(process_of(child), signal_number);
}

static bool kind_stores_state(const struct ph_child *child)
{
    return ph_process_stores_state_any(process_of(child));
}

static uint64_t kind_start_ms(const struct ph_child *child, bool after_standby)
{
    return ph_process_start_ms_any(process_of(child), after_standby);
}

static void kind_forward(struct ph_child *child, struct ph_queue *into)
{
    ph_process_forward(process_of(child), into);
}

static void kind_resume(struct ph_child *child)
{
    (void)child; /* prochub-keeper kills processes when the lease is over */
}

static int kind_deliver(struct ph_child *child, struct ph_message_box *box)
{
    if (!takes_messages(ph_child_spec_rcu(child)))
        return PH_EUNSUPPORTED;
    return ph_process_deliver_any(process_of(child), box);
}

static void kind_inspect(const struct ph_child *child, struct ph_child_info *info)
{
    info->pid = ph_process_pid_any(process_of(child));
    info->handled = ph_process_handled_any(process_of(child));
    info->queue = ph_process_queue_any(process_of(child));
}

const struct ph_kind ph_kind_process = {
    .name = "process",
    .keeps_state = true,
    .child_bytes = sizeof(struct process_child),
    .check = kind_check,
    .may_lack = kind_may_lack,
    .look = kind_look,
    .look_before_alter = kind_look_before_alter,
    .init = kind_init,
    .retire = kind_retire,
    .fini = kind_fini,
    .order = kind_order,
    .takes_messages = takes_messages,
    .can_prepare = takes_messages,
    .handles_signal = kind_handles_signal,
    .stores_state = kind_stores_state,
    .start_ms = kind_start_ms,
    .forward = kind_forward,
    .resume = kind_resume,
    .deliver = kind_deliver,
    .inspect = kind_inspect,
};
