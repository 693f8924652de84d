/* Packs a program with its environment and user, and explains why one could not be started. */
#include "engine/child/keeper/program.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/child/keeper/bounds.h"
#include "engine/child/keeper/capability.h"

static const char default_path[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

_Static_assert(1 + PH_FDSTORE_MAX + 1 <= PH_KEEPER_EXTRA_FDS,
               "a listener, what is stored and the socket fit a packet");

enum {
    PATH_BYTES = 4096,
    LINE_BYTES = 256 /* the kernel reads no more of a script's first line */
};

/* The head of a packet is at the start of its bytes, which ph_alloc has aligned. */
static struct ph_keeper_spawn *head_of(struct ph_packet *packet)
{
    return (struct ph_keeper_spawn *)(void *)packet->bytes;
}

static const char *find_pair(const struct ph_pair *pairs, size_t count, const char *key)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(pairs[i].key, key) == 0)
            return pairs[i].value;
    }
    return NULL;
}

/* ---- Packets --------------------------------------------------------------------------------- */

void ph_packet_init(struct ph_packet *packet)
{
    *packet = (struct ph_packet){.bytes = ph_alloc(PH_KEEPER_PACKET_MAX)};
}

void ph_packet_empty(struct ph_packet *packet)
{
    for (size_t i = 0; i < packet->fd_count; i++)
        close(packet->fds[i]);
    packet->fd_count = 0;
    packet->length = 0;
    memset(packet->bytes, 0, sizeof(struct ph_keeper_spawn));
}

void ph_packet_fini(struct ph_packet *packet)
{
    ph_packet_empty(packet);
    ph_free(packet->bytes);
}

void ph_packet_add_fd(struct ph_packet *packet, int flag, int fd)
{
    ph_assert(packet->fd_count < PH_KEEPER_FDS_MAX);
    packet->fds[packet->fd_count++] = fd;
    head_of(packet)->flags |= (uint32_t)flag;
}

void ph_packet_add_extra(struct ph_packet *packet, int fd)
{
    ph_assert(packet->fd_count < PH_KEEPER_FDS_MAX);
    packet->fds[packet->fd_count++] = fd;
    head_of(packet)->extra++;
}

/* Appends bytes. Also counts those that do not fit, so that ph_packet_build needs to check the
 * length only once, at the end. */
static void put_bytes(struct ph_packet *packet, const void *bytes, size_t length)
{
    if (packet->length + length <= PH_KEEPER_PACKET_MAX)
        memcpy(packet->bytes + packet->length, bytes, length);
    packet->length += length;
}

static void put_text(struct ph_packet *packet, const char *text)
{
    put_bytes(packet, text, strlen(text) + 1);
}

static void put_pair(struct ph_packet *packet, const char *key, const char *value)
{
    put_bytes(packet, key, strlen(key));
    put_bytes(packet, "=", 1);
    put_text(packet, value);
    head_of(packet)->envc++;
}

static void put_user(struct ph_packet *packet, const struct ph_identity *identity)
{
    struct ph_keeper_spawn *head = head_of(packet);
    if (!identity->changes)
        return;
    head->flags |= PH_KEEPER_USER;
    head->uid = identity->uid;
    head->gid = identity->gid;
    head->groups = identity->group_count;
    for (uint32_t i = 0; i < identity->group_count; i++) {
        uint32_t group = identity->groups[i];
        put_bytes(packet, &group, sizeof group);
    }
}

/* ---- The program's path ---------------------------------------------------------------------- */

static bool is_executable(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0;
}

/* Writes the path of a file as the program finds it: a relative one starts at the program's own
 * directory. Returns false if the path is too long. */
static bool resolve(const struct ph_program *program, const char *name, char path[PATH_BYTES])
{
    bool below = program->cwd && *name != '/';
    int used =
        snprintf(path, PATH_BYTES, "%s%s%s", below ? program->cwd : "", below ? "/" : "", name);
    return used < PATH_BYTES;
}

/* Searches the directories of `search` for the program. An empty one means its own directory. */
static bool search_path(const struct ph_program *program, const char *search, char *found,
                        size_t size)
{
    const char *name = program->argv[0];
    char path[PATH_BYTES];
    for (const char *dir = search; dir;) {
        const char *end = strchr(dir, ':');
        int length = end ? (int)(end - dir) : (int)strlen(dir);
        int used = snprintf(found, size, "%.*s%s%s", length, dir, length ? "/" : "./", name);
        if (used > 0 && (size_t)used < size && resolve(program, found, path) && is_executable(path))
            return true;
        dir = end ? end + 1 : NULL;
    }
    return false;
}

int ph_program_find(const struct ph_program *program, char *found, size_t size,
                    struct ph_exit *failure)
{
    const char *name = program->argv[0];
    if (strchr(name, '/')) {
        snprintf(found, size, "%s", name);
        return 0;
    }
    const char *search = find_pair(program->env, program->env_count, "PATH");
    if (!search)
        search = find_pair(program->base->pairs, program->base->count, "PATH");
    if (!search)
        search = default_path;
    if (!*name || !search_path(program, search, found, size))
        return ph_exec_failure(failure, ENOENT, "cannot execute '%.60s': not found in PATH (%.90s)",
                               name, search);
    return 0;
}

static int put_path(struct ph_packet *packet, const struct ph_program *program,
                    struct ph_exit *failure)
{
    char found[PATH_BYTES];
    const char *path = program->path;
    if (!path && strchr(program->argv[0], '/'))
        path = program->argv[0]; /* of any length */
    int rc = path ? 0 : ph_program_find(program, found, sizeof found, failure);
    if (rc == 0)
        put_text(packet, path ? path : found);
    return rc;
}

/* ---- The environment ------------------------------------------------------------------------- */

/* Is it a variable that prochub sets itself? Then that of the spec is left out. */
static bool is_ours(const struct ph_program *program, const char *key)
{
    if (strncmp(key, "PROCHUB_", 8) == 0 &&
        (!strcmp(key + 8, "ID") || !strcmp(key + 8, "EPOCH") || !strcmp(key + 8, "TOKEN") ||
         !strcmp(key + 8, "ROLE") || (!strcmp(key + 8, "SOCKET") && program->socket)))
        return true;
    if (!strcmp(key, "LISTEN_FDS") || !strcmp(key, "LISTEN_PID") || !strcmp(key, "LISTEN_FDNAMES"))
        return program->listen_fds;
    if (!strcmp(key, "NOTIFY_SOCKET"))
        return program->notify_address;
    return (!strcmp(key, "WATCHDOG_USEC") || !strcmp(key, "WATCHDOG_PID")) && program->watchdog_ms;
}

static void put_base(struct ph_packet *packet, const struct ph_program *program)
{
    const struct ph_environ *base = program->base, *user = &program->identity.variables;
    for (size_t i = 0; i < base->count; i++) {
        const char *key = base->pairs[i].key;
        if (!find_pair(program->env, program->env_count, key) &&
            !find_pair(user->pairs, user->count, key))
            put_pair(packet, key, base->pairs[i].value);
    }
    for (size_t i = 0; i < user->count; i++) {
        if (!find_pair(program->env, program->env_count, user->pairs[i].key))
            put_pair(packet, user->pairs[i].key, user->pairs[i].value);
    }
    if (!find_pair(base->pairs, base->count, "PATH") &&
        !find_pair(program->env, program->env_count, "PATH"))
        put_pair(packet, "PATH", default_path);
}

static void put_number(struct ph_packet *packet, const char *key, uint64_t number)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRIu64, number);
    put_pair(packet, key, text);
}

static void put_ours(struct ph_packet *packet, const struct ph_program *program, uint64_t mark)
{
    char token[24];
    snprintf(token, sizeof token, "%016" PRIx64, mark);
    put_pair(packet, PH_KEEPER_TOKEN, token);
    if (program->id) {
        put_pair(packet, "PROCHUB_ID", program->id);
        put_number(packet, "PROCHUB_EPOCH", program->epoch);
        put_pair(packet, "PROCHUB_ROLE", program->passive ? "passive" : "active");
    }
    if (program->notify_address)
        put_pair(packet, "NOTIFY_SOCKET", program->notify_address);
    if (program->watchdog_ms) {
        put_number(packet, "WATCHDOG_USEC", program->watchdog_ms * 1000);
        put_pair(packet, "WATCHDOG_PID", PH_KEEPER_NO_PID);
    }
    if (program->listen_fds) {
        put_number(packet, "LISTEN_FDS", program->listen_fds);
        put_pair(packet, "LISTEN_PID", PH_KEEPER_NO_PID);
        put_pair(packet, "LISTEN_FDNAMES", program->listen_names);
    }
    if (program->socket)
        put_number(packet, "PROCHUB_SOCKET", PH_KEEPER_STANDARD_FDS + program->listen_fds);
}

static void put_environ(struct ph_packet *packet, const struct ph_program *program, uint64_t mark)
{
    put_base(packet, program);
    for (size_t i = 0; i < program->env_count; i++) {
        if (!is_ours(program, program->env[i].key))
            put_pair(packet, program->env[i].key, program->env[i].value);
    }
    put_ours(packet, program, mark);
}

/* ---- All together ---------------------------------------------------------------------------- */

int ph_packet_build(struct ph_packet *packet, const struct ph_program *program, uint64_t mark,
                    struct ph_exit *failure)
{
    struct ph_keeper_spawn *head = head_of(packet);
    head->command = (struct ph_keeper_command){.type = PH_KEEPER_SPAWN, .mark = mark};
    head->lease = program->lease;
    head->bounds = program->bounds;
    head->flags |= program->ignore_pipe ? PH_KEEPER_IGNORE_PIPE : 0;
    packet->length = sizeof *head;
    put_user(packet, &program->identity);
    size_t texts = packet->length;
    int rc = put_path(packet, program, failure);
    if (rc < 0)
        return rc;
    put_text(packet, program->cwd ? program->cwd : "");
    for (size_t i = 0; i < program->argc; i++)
        put_text(packet, program->argv[i]);
    head->argc = (uint32_t)program->argc;
    put_environ(packet, program, mark);
    head->bytes = (uint32_t)(packet->length - texts);
    if (packet->length > PH_KEEPER_PACKET_MAX)
        return ph_exec_failure(failure, E2BIG,
                               "arguments and environment of '%.60s' take more "
                               "than %d bytes",
                               program->argv[0], PH_KEEPER_PACKET_MAX);
    return 0;
}

uid_t ph_packet_uid(const struct ph_packet *packet)
{
    const struct ph_keeper_spawn *head =
        (const struct ph_keeper_spawn *)(const void *)packet->bytes;
    return head->flags & PH_KEEPER_USER ? head->uid : geteuid();
}

void ph_packet_own_pipes(const struct ph_packet *packet)
{
    const struct ph_keeper_spawn *head =
        (const struct ph_keeper_spawn *)(const void *)packet->bytes;
    size_t others = head->extra + (head->flags & PH_KEEPER_GROUP ? 1 : 0);
    for (size_t i = 0; i + others < packet->fd_count && head->flags & PH_KEEPER_USER; i++)
        (void)!fchown(packet->fds[i], head->uid, (gid_t)-1);
}

static int not_allowed(const struct ph_program *program, int error, struct ph_exit *failure)
{
    bool group = program->group;
    return ph_exec_failure(
        failure, error, "cannot become %s '%.60s'%s%.60s%s: %s",
        program->user ? "user" : "a member of", program->user ? program->user : program->group,
        group && program->user ? " of group '" : "", group && program->user ? program->group : "",
        group && program->user ? "'" : "", strerror(error));
}

static int look_for_user(const struct ph_program *program, struct ph_exit *failure)
{
    if (!program->identity.changes || geteuid() == 0)
        return 0;
    bool other = ph_capability_needed_for(program->identity.uid);
    if (ph_capability_lacks(CAP_SETGID) || (other && ph_capability_lacks(CAP_SETUID)))
        return not_allowed(program, EPERM, failure);
    if (other && ph_capability_lacks(CAP_KILL))
        return ph_exec_failure(failure, EPERM,
                               "could not stop a program of another user: give the node CAP_KILL");
    return 0;
}

/* Why the program may not enter that directory or execute that file: an errno; 0 if it may, or if
 * only a start can tell. */
static int refusal(const struct ph_program *program, bool final, const char *path)
{
    if (final && ph_identity_is_barred(&program->identity, path))
        return EACCES;
    int error = access(path, X_OK) < 0 ? errno : 0;
    /* Another user may have rights that the node lacks. */
    return error == EACCES && program->identity.changes && geteuid() != 0 ? 0 : error;
}

static int look_for_directory(const struct ph_program *program, bool final, struct ph_exit *failure)
{
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "%s/.", program->cwd); /* "/." makes sure that it is a directory */
    int error = refusal(program, final, path);
    return error ? ph_exec_failure(failure, error, "cannot change to directory '%.120s': %s",
                                   program->cwd, strerror(error))
                 : 0;
}

static int look_for_file(const struct ph_program *program, bool final, struct ph_exit *failure)
{
    char found[PATH_BYTES], path[PATH_BYTES];
    struct stat status;
    int rc = ph_program_find(program, found, sizeof found, failure);
    if (rc < 0 || strlen(program->argv[0]) >= sizeof found || !resolve(program, found, path))
        return rc; /* if the path is too long, only a start can tell */
    int error = stat(path, &status) == 0 && !S_ISREG(status.st_mode)
                    ? EACCES
                    : refusal(program, final, path);
    return error ? ph_exec_failure(failure, error, "cannot execute '%.120s': %s", program->argv[0],
                                   strerror(error))
                 : 0;
}

int ph_program_look(const struct ph_program *program, bool final, struct ph_exit *failure)
{
    int rc = final ? ph_bounds_look(&program->bounds, failure) : 0;
    if (rc == 0)
        rc = look_for_user(program, failure);
    if (rc == 0 && program->cwd)
        rc = look_for_directory(program, final, failure);
    return rc < 0 ? rc : look_for_file(program, final, failure);
}

/* Reads which interpreter the first line of a script names. As for the kernel, the name ends at a
 * blank or at the end of the line, so the carriage return of a DOS line belongs to it. */
static bool read_interpreter(const char *path, char name[LINE_BYTES])
{
    char line[LINE_BYTES] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t length = fd < 0 ? -1 : read(fd, line, sizeof line - 1);
    if (fd >= 0)
        close(fd);
    if (length < 2 || strncmp(line, "#!", 2) != 0)
        return false;
    const char *begin = line + 2 + strspn(line + 2, " \t");
    snprintf(name, LINE_BYTES, "%.*s", (int)strcspn(begin, " \t\n"), begin);
    return *name;
}

/* The kernel says "No such file" of a program that exists, if its interpreter does not. */
static void explain_missing(const struct ph_program *program, struct ph_exit *failure)
{
    const char *name = program->argv[0];
    char found[PATH_BYTES], path[PATH_BYTES], wanted[PATH_BYTES], interpreter[LINE_BYTES];
    bool exists = ph_program_find(program, found, sizeof found, failure) == 0 &&
                  resolve(program, found, path) && is_executable(path);
    if (!exists || !read_interpreter(path, interpreter) || !resolve(program, interpreter, wanted) ||
        access(wanted, F_OK) == 0) {
        ph_exec_failure(failure, ENOENT, "cannot execute '%.120s': %s%s", name, strerror(ENOENT),
                        exists ? " (its interpreter is missing)" : "");
        return;
    }
    size_t length = strcspn(interpreter, "\r");
    bool dos = interpreter[length];
    ph_exec_failure(failure, ENOENT, "'%.80s' needs '%.*s%s', which does not exist%s", name,
                    (int)(length < 60 ? length : 60), interpreter, dos ? "\\r" : "",
                    dos ? ": DOS line ends?" : "");
}

void ph_program_explain(const struct ph_program *program, enum ph_keeper_stage stage, int error,
                        struct ph_exit *failure)
{
    const char *path = program->argv[0];
    const char *why = strerror(error);
    switch (stage) {
    case PH_STAGE_DIRECTORY:
        ph_exec_failure(failure, error, "cannot change to directory '%.120s': %s", program->cwd,
                        why);
        return;
    case PH_STAGE_USER:
        not_allowed(program, error, failure);
        return;
    case PH_STAGE_BOUNDS:
        ph_bounds_explain(&program->bounds, error, failure);
        return;
    case PH_STAGE_GROUP:
        ph_exec_failure(failure, error, "cannot put '%.100s' into its cgroup: %s", path, why);
        return;
    case PH_STAGE_EXEC:
        if (error == ENOENT)
            explain_missing(program, failure);
        else
            ph_exec_failure(failure, error, "cannot execute '%.120s': %s", path, why);
        return;
    case PH_STAGE_CLONE:
        ph_exec_failure(failure, error, "cannot start a process for '%.60s': %s%s", path, why,
                        error == EAGAIN ? "; raise TasksMax= of the node's service, or `ulimit -u`"
                                        : "");
        return;
    case PH_STAGE_LEASE:
        /* Not the program's fault: another attempt may succeed. */
        *failure =
            (struct ph_exit){.how = PH_EXIT_FAILED, .value = PH_EREFUSED, .lease_over = true};
        snprintf(failure->text, sizeof failure->text,
                 "its node's lease ran out before it was started");
        return;
    case PH_STAGE_PACKET:
    case PH_STAGE_SESSION:
    case PH_STAGE_OUTPUT:
    case PH_STAGE_NONE:
    case PH_STAGES:
        break;
    }
    ph_exec_failure(failure, error, "cannot prepare '%.100s' (step %d): %s", path, (int)stage, why);
}
