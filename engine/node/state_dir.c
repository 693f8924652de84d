/*
 * The state directory: its lock, the node file, and the thread that does the calls of all journals.
 *
 * A failed call stops its journal: the thread drops all further calls of that hub until a RENEW
 * begins a new file. The hub is told first, so that it sends the RENEW with everything that must be
 * in there.
 */
#include "engine/node/state_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <xxhash.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/base/thread.h"
#include "engine/child/keeper/holder.h"
#include "engine/hub/peer.h"
#include "engine/node/journal_storage.h"

enum { NODE_FILE_MAX = 256, PROGRAM_MAX = 32, COPY_PATIENCE_MS = 10000 };

struct call {
    struct call *next;
    struct ph_journal_writer *writer;
    enum ph_journal_verb verb;
    struct ph_journal_mark mark;
    struct ph_text record;
};

struct ph_journal_writer {
    struct ph_state_dir *dir;
    struct ph_journal_owner owner;
    struct ph_journal_file file;        /* only for the thread, once the journal is open */
    struct ph_journal_storage *storage; /* in the place of `file`; or NULL */
    struct ph_copied_journal *copied;   /* NULL: it has no copies */
    struct ph_journal_stamp stamp;      /* for those: the file when it was last sound */
    struct ph_journal_writer *next_touched;
    bool touched, failed; /* only for the thread; failed: drop all calls before a RENEW */
    struct ph_journal_answer answer;
    uint64_t waiting; /* number of unanswered calls; under the directory's lock */
};

/* The contents of the node file. */
struct identity {
    char name[PH_NAME_MAX + 1]; /* "": there is no node file */
    uint64_t incarnation;
    /* Latest version of prochub that used the directory; "": unknown. */
    char program[PROGRAM_MAX + 1];
};

struct ph_state_dir {
    char *path; /* NULL: `storage` has the journals */
    struct ph_storage storage;
    struct ph_state_copy *copy; /* NULL: there is none */
    int lock_fd;
    struct identity identity;
    uint64_t incarnation_left; /* in the node file after the start, which may not have written it */
    /* The node file could not be written, and is written when the disk allows it; only for the
     * thread. */
    bool unwritten;
    pthread_mutex_t lock; /* protects the calls and their numbers */
    pthread_cond_t work, done;
    struct call *first, **last;
    bool stopping;
    pthread_t thread;
};

/* ---- The thread ------------------------------------------------------------------------------ */

static int reclaim(struct ph_state_dir *dir);
static int write_node(const struct ph_state_dir *dir);

static int call_file(struct ph_journal_writer *writer, const struct call *call)
{
    const struct call *next = call->next;
    if (next && next->writer == writer && next->verb == call->verb &&
        ph_journal_file_defer(&writer->file, call->verb, &call->record))
        return 0;
    if (writer->copied && (call->verb == PH_JOURNAL_REPLACE || call->verb == PH_JOURNAL_EMPTY))
        ph_state_copy_expect_rewrite(writer->copied);
    int rc = call->verb == PH_JOURNAL_RENEW ? reclaim(writer->dir) : 0;
    return rc ? rc : ph_journal_file_call(&writer->file, call->verb, &call->record);
}

static void do_call(struct call *call, struct ph_journal_writer **touched)
{
    struct ph_journal_writer *writer = call->writer;
    if (!writer->touched) {
        writer->touched = true;
        writer->answer = (struct ph_journal_answer){0};
        writer->next_touched = *touched;
        *touched = writer;
    }
    /* Otherwise the hub is told of the error first. */
    if (call->verb == PH_JOURNAL_RENEW && !writer->answer.code)
        writer->failed = false;
    if (writer->failed && call->verb == PH_JOURNAL_EMPTY && !writer->storage)
        (void)call_file(writer, call); /* the hub awaits a renewal, and no answer */
    if (writer->failed)
        return;
    writer->answer.done = call->mark;
    writer->answer.renewed |= call->verb == PH_JOURNAL_REPLACE;
    writer->answer.code = writer->storage
                              ? ph_journal_storage_call(writer->storage, call->verb, &call->record)
                              : call_file(writer, call);
    writer->failed = writer->answer.code != 0;
}

static void answer(struct ph_journal_writer *writer)
{
    struct ph_journal_answer *answer = &writer->answer;
    char text[512];
    writer->touched = false;
    if (answer->done.call == 0)
        return; /* all calls were dropped */
    if (answer->code == 0)
        answer->code = writer->storage ? ph_journal_storage_sync(writer->storage)
                                       : ph_journal_file_sync(&writer->file);
    answer->bytes = ph_journal_bytes(writer);
    if (answer->code == 0 && writer->copied) {
        ph_journal_file_stamp(&writer->file, &writer->stamp);
        ph_state_copy_note_change(writer->copied, writer->stamp);
    }
    if (answer->code) {
        bool resized = !writer->storage && answer->code == PH_EREFUSED;
        writer->failed = true;
        snprintf(text, sizeof text, "%s: %s", writer->storage ? "the storage" : writer->file.path,
                 resized ? "another program has changed it" : ph_error_text(answer->code));
        answer->text = text;
    } else if (writer->dir->unwritten) {
        writer->dir->unwritten = write_node(writer->dir) != 0;
    }
    writer->owner.done(writer->owner.arg, answer);
}

static void do_calls(struct call *calls)
{
    struct ph_journal_writer *touched = NULL, *next;
    for (struct call *call = calls; call; call = call->next)
        do_call(call, &touched);
    for (; touched; touched = next) {
        next = touched->next_touched;
        answer(touched);
    }
}

/* Frees calls that are done. Their journals may then be closed. */
static void forget_calls_locked(struct ph_state_dir *dir, struct call *calls)
{
    for (struct call *next; calls; calls = next) {
        next = calls->next;
        calls->writer->waiting--;
        ph_text_fini(&calls->record);
        ph_free(calls);
    }
    pthread_cond_broadcast(&dir->done);
}

static void *run(void *arg)
{
    struct ph_state_dir *dir = arg;
    pthread_mutex_lock(&dir->lock);
    while (dir->first || !dir->stopping) {
        struct call *calls = dir->first;
        if (!calls) {
            pthread_cond_wait(&dir->work, &dir->lock);
            continue;
        }
        dir->first = NULL;
        dir->last = &dir->first;
        pthread_mutex_unlock(&dir->lock);
        do_calls(calls);
        pthread_mutex_lock(&dir->lock);
        forget_calls_locked(dir, calls);
    }
    pthread_mutex_unlock(&dir->lock);
    return NULL;
}

/* ---- The directory --------------------------------------------------------------------------- */

static char *path_of(const struct ph_state_dir *dir, const char *name)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "%s/%s", dir->path, name);
    return text.data;
}

static int fault(const struct ph_state_dir *dir, int code, struct ph_error *error)
{
    return ph_error_set(error, code, "state directory %s: %s", dir->path, ph_error_text(code));
}

/* Is it an error of a full disk, or of one that can only be read? */
static bool is_full(int code)
{
    return code == -ENOSPC || code == -EDQUOT || code == -EFBIG;
}

static bool is_read_only(int code)
{
    return code == -EROFS || code == -EACCES || code == -EPERM;
}

/* Opens the file to lock. If it cannot be written it is opened for reading, and if it cannot be
 * created the directory itself is locked. */
static int open_lock(const struct ph_state_dir *dir)
{
    char *path = path_of(dir, "lock");
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : fd;
    if (is_full(rc) || is_read_only(rc)) {
        fd = open(path, O_RDONLY | O_CLOEXEC);
        if (fd < 0 && errno == ENOENT)
            fd = open(dir->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        rc = fd < 0 ? rc : fd;
    }
    ph_free(path);
    return rc;
}

static int take(struct ph_state_dir *dir, struct ph_error *error)
{
    struct stat status;
    if (mkdir(dir->path, 0700) < 0 && errno != EEXIST) {
        int rc = -errno;
        if (stat(dir->path, &status) < 0)
            return fault(dir, rc, error);
    }
    dir->lock_fd = open_lock(dir);
    if (dir->lock_fd < 0)
        return fault(dir, dir->lock_fd, error);
    int rc = ph_holder_take(dir->lock_fd, "a node");
    if (rc == -EWOULDBLOCK || rc == -ETIMEDOUT)
        return ph_error_set(
            error, PH_EREFUSED, "state directory %s: another node uses it%s", dir->path,
            rc == -ETIMEDOUT ? ", or has died and left processes that do not end" : "");
    return rc ? fault(dir, rc, error) : 0;
}

/* ---- The node file --------------------------------------------------------------------------- */

/* Finds the value of a line "KEY VALUE"; "": there is none. */
static void read_line(const char *text, const char *key, char *value, size_t size)
{
    size_t length = strlen(key);
    for (const char *line = text; line; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, key, length) != 0 || line[length] != ' ')
            continue;
        snprintf(value, size, "%.*s", (int)strcspn(line + length + 1, "\n"), line + length + 1);
        return;
    }
    *value = '\0';
}

/* Is the checksum correct? It is in the last line, and covers everything before. */
static bool is_checked(const char *text)
{
    const char *line = strstr(text, "\ncheck ");
    char wanted[PROGRAM_MAX + 1];
    if (!line)
        return false;
    snprintf(wanted, sizeof wanted, "\ncheck %016" PRIx64 "\n",
             (uint64_t)XXH3_64bits(text, (size_t)(line - text) + 1));
    return strcmp(line, wanted) == 0;
}

/* Corrects a single flipped bit. A file of the first version has no checksum, and is used as it
 * is. */
static void mend(char *text)
{
    size_t length = strlen(text);
    for (size_t bit = 0; bit < 8 * length && !is_checked(text); bit++) {
        text[bit / 8] ^= (char)(1 << bit % 8);
        if (is_checked(text))
            return;
        text[bit / 8] ^= (char)(1 << bit % 8);
    }
}

static int refuse_node(const struct ph_state_dir *dir, const char *text, struct ph_error *error)
{
    char format[PROGRAM_MAX + 1], program[PROGRAM_MAX + 1];
    read_line(text, "prochub node", format, sizeof format);
    read_line(text, "program", program, sizeof program);
    bool named = strverscmp(program, PH_VERSION) > 0;
    if (!*format || strcmp(format, "1") == 0)
        return ph_error_set(error, PH_EREFUSED,
                            "%s/node is no node file of prochub, or damaged: remove it if the "
                            "directory is this node's, else move the directory away",
                            dir->path);
    return ph_error_set(error, PH_EREFUSED,
                        "%s/node has format %s: %s%s wrote it, and prochub " PH_VERSION
                        " reads format 1. Start the node with that version, or move the directory "
                        "away to begin anew",
                        dir->path, format, named ? "prochub " : "another version of prochub",
                        named ? program : "");
}

/* Reads the node file. Its lines are "prochub node 1", name, incarnation, program and check. The
 * last two may be missing. */
static int read_node(const struct ph_state_dir *dir, struct identity *identity,
                     struct ph_error *error)
{
    char text[NODE_FILE_MAX] = "";
    char *path = path_of(dir, "node");
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : 0;
    ssize_t got = rc ? 0 : read(fd, text, sizeof text - 1);
    if (got < 0)
        rc = -errno;
    if (fd >= 0)
        close(fd);
    ph_free(path);
    if (rc)
        return rc == -ENOENT ? 0 : fault(dir, rc, error);
    mend(text);
    if (sscanf(text, "prochub node 1\nname %64s\nincarnation %" SCNu64 "\n", identity->name,
               &identity->incarnation) != 2)
        return refuse_node(dir, text, error);
    read_line(text, "program", identity->program, sizeof identity->program);
    return 0;
}

/* Writes the node file under another name, syncs and renames it, so that a crash leaves either the
 * old or the new one. */
static int write_node(const struct ph_state_dir *dir)
{
    struct ph_text text = PH_TEXT_INIT;
    char *path = path_of(dir, "node"), *new_path = path_of(dir, "node.new");
    ph_text_printf(&text, "prochub node 1\nname %s\nincarnation %" PRIu64 "\nprogram %s\n",
                   dir->identity.name, dir->identity.incarnation, dir->identity.program);
    ph_text_printf(&text, "check %016" PRIx64 "\n", (uint64_t)XXH3_64bits(text.data, text.length));
    int fd = open(new_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : 0;
    if (rc == 0 && write(fd, text.data, text.length) != (ssize_t)text.length)
        rc = errno ? -errno : -EIO;
    if (rc == 0 && (fsync(fd) < 0 || rename(new_path, path) < 0))
        rc = -errno;
    if (fd >= 0)
        close(fd);
    if (rc == 0)
        rc = ph_journal_sync_directory(path);
    ph_text_fini(&text);
    ph_free(new_path);
    ph_free(path);
    return rc;
}

static int identify(struct ph_state_dir *dir, const char *node, uint64_t incarnation,
                    struct ph_error *error)
{
    struct identity *identity = &dir->identity;
    int rc = read_node(dir, identity, error);
    bool known = *identity->name;
    if (rc)
        return rc;
    if (known && strcmp(identity->name, node) != 0)
        return ph_error_set(error, PH_EREFUSED,
                            "state directory %s is that of node %s: use --name %s, or another "
                            "directory",
                            dir->path, identity->name, identity->name);
    uint64_t before = identity->incarnation;
    identity->incarnation = ph_incarnation_after(identity->incarnation, incarnation);
    snprintf(identity->name, sizeof identity->name, "%s", node);
    if (strverscmp(identity->program, PH_VERSION) < 0)
        snprintf(identity->program, sizeof identity->program, "%s", PH_VERSION);
    rc = write_node(dir);
    dir->incarnation_left = rc ? before : identity->incarnation;
    dir->unwritten = is_full(rc) || (known && is_read_only(rc));
    return rc && !dir->unwritten ? fault(dir, rc, error) : 0;
}

/* The lock may be on the directory itself, see open_lock. */
static bool has_lost_lock(const struct ph_state_dir *dir)
{
    char *path = path_of(dir, "lock");
    bool lost =
        ph_journal_is_removed(dir->lock_fd, path) && ph_journal_is_removed(dir->lock_fd, dir->path);
    ph_free(path);
    return lost;
}

/* Has no other node begun in the directory that is at the path now? 0, -EBUSY, or the error of its
 * node file. */
static int check_unused(const struct ph_state_dir *dir)
{
    struct identity found = {0};
    int rc = read_node(dir, &found, NULL);
    bool own = found.incarnation == dir->identity.incarnation ||
               found.incarnation == dir->incarnation_left;
    return rc == 0 && *found.name && !own ? -EBUSY : rc;
}

bool ph_state_dir_is_taken(const struct ph_state_dir *dir)
{
    return dir && dir->path && has_lost_lock(dir) && check_unused(dir) == -EBUSY;
}

/* The directory was emptied, removed or replaced while the node ran. It is used again once it
 * exists, unless another node has used it since. It is not created, because a mount may be missing.
 */
static int reclaim(struct ph_state_dir *dir)
{
    if (!has_lost_lock(dir))
        return 0;
    int fd = open_lock(dir);
    if (fd < 0)
        return fd;
    int rc = check_unused(dir);
    if (rc == 0)
        rc = ph_holder_take(fd, "a node");
    if (rc == 0 && dup3(fd, dir->lock_fd, O_CLOEXEC) < 0) /* other threads read the number */
        rc = -errno;
    close(fd);
    dir->unwritten = rc == 0;
    return rc;
}

int ph_state_dir_lock(const struct ph_state_dir *dir)
{
    return dir->lock_fd;
}

static void destroy(struct ph_state_dir *dir)
{
    if (dir->lock_fd >= 0)
        close(dir->lock_fd);
    pthread_cond_destroy(&dir->done);
    pthread_cond_destroy(&dir->work);
    pthread_mutex_destroy(&dir->lock);
    ph_free(dir->path);
    ph_free(dir);
}

static struct ph_state_dir *create(void)
{
    struct ph_state_dir *dir = ph_alloc(sizeof *dir);
    dir->lock_fd = -1;
    dir->last = &dir->first;
    pthread_mutex_init(&dir->lock, NULL);
    pthread_cond_init(&dir->work, NULL);
    pthread_cond_init(&dir->done, NULL);
    return dir;
}

static int lacks_thread(int code, struct ph_error *error)
{
    return ph_error_set(error, code, "cannot start a thread for the journals: %s%s",
                        ph_error_text(code), ph_limit_cure(code));
}

/* Destroys the directory if there is an error, or has been one (`rc`). */
static int start(struct ph_state_dir *dir, int rc, struct ph_state_dir **opened,
                 struct ph_error *error)
{
    if (rc == 0 && (rc = ph_thread_start(&dir->thread, "ph-state", run, dir, 0)))
        rc = lacks_thread(rc, error);
    if (rc)
        destroy(dir);
    else
        *opened = dir;
    return rc;
}

int ph_state_dir_open(const char *path, const char *node, uint64_t incarnation,
                      struct ph_state_dir **opened, struct ph_error *error)
{
    struct ph_state_dir *dir = create();
    dir->path = ph_copy_text(path, strlen(path));
    int rc = take(dir, error);
    if (rc == 0)
        rc = identify(dir, node, incarnation, error);
    return start(dir, rc, opened, error);
}

int ph_state_dir_open_storage(const struct ph_storage *storage, struct ph_state_dir **opened,
                              struct ph_error *error)
{
    if (!storage->read || !storage->append || !storage->replace)
        return ph_error_set(error, PH_EUSAGE, "storage: fill read, append and replace");
    struct ph_state_dir *dir = create();
    dir->storage = *storage;
    return start(dir, 0, opened, error);
}

int ph_state_dir_copy_to(struct ph_state_dir *dir, const char *path, struct ph_error *error)
{
    const struct ph_state_copy_setup setup = {
        .state_dir = dir->path,
        .copy_dir = path,
        .node = dir->identity.name,
        .token = dir->identity.incarnation,
        .patience_ms = COPY_PATIENCE_MS,
    };
    int rc = ph_state_copy_start(&setup, &dir->copy);
    return rc ? lacks_thread(rc, error) : 0;
}

void ph_state_dir_note_configuration(struct ph_state_dir *dir)
{
    if (dir && dir->copy)
        ph_state_copy_note_configuration(dir->copy);
}

uint64_t ph_state_dir_incarnation(const struct ph_state_dir *dir)
{
    return dir->identity.incarnation;
}

void ph_state_dir_close(struct ph_state_dir *dir, struct ph_error *uncopied)
{
    if (!dir)
        return;
    pthread_mutex_lock(&dir->lock);
    dir->stopping = true;
    pthread_cond_signal(&dir->work);
    pthread_mutex_unlock(&dir->lock);
    pthread_join(dir->thread, NULL);
    ph_state_copy_end(dir->copy, uncopied);
    destroy(dir);
}

/* ---- Journals -------------------------------------------------------------------------------- */

static int open_file(struct ph_journal_writer *writer, const char *hub, struct ph_error *error)
{
    struct ph_text path = PH_TEXT_INIT;
    ph_text_printf(&path, "%s/hub-%s.journal", writer->dir->path, hub);
    int rc = ph_journal_file_open(&writer->file, path.data, &writer->owner.reader, error);
    ph_text_fini(&path);
    return rc;
}

int ph_journal_open(struct ph_state_dir *dir, const char *hub, const struct ph_journal_owner *owner,
                    struct ph_journal_writer **opened, struct ph_error *error)
{
    if (ph_state_dir_is_taken(dir))
        return ph_error_set(error, PH_EREFUSED,
                            "state directory %s: another node has used it since this one began: "
                            "put this node's directory back, or an empty one in its place",
                            dir->path);
    struct ph_journal_writer *writer = ph_alloc(sizeof *writer);
    writer->dir = dir;
    writer->owner = *owner;
    int rc = dir->path ? open_file(writer, hub, error)
                       : ph_journal_storage_open(&dir->storage, hub, &owner->reader,
                                                 &writer->storage, error);
    if (rc) {
        ph_free(writer);
        return rc;
    }
    if (dir->path && !writer->file.fault && has_lost_lock(dir))
        writer->file.fault = -ENOENT; /* the RENEW that follows takes the directory again */
    writer->failed = writer->file.fault != 0;
    *opened = writer;
    return 0;
}

void ph_journal_begin_copies(struct ph_journal_writer *writer, const char *hub)
{
    const struct ph_journal_owner *owner = &writer->owner;
    if (!writer->dir->copy)
        return;
    ph_journal_file_stamp(&writer->file, &writer->stamp);
    writer->copied =
        ph_state_copy_add(writer->dir->copy, hub, writer->stamp, owner->copied, owner->arg);
}

uint64_t ph_journal_bytes(const struct ph_journal_writer *writer)
{
    return writer->storage ? ph_journal_storage_bytes(writer->storage) : writer->file.bytes;
}

int ph_journal_fault(const struct ph_journal_writer *writer, struct ph_text *why)
{
    if (writer->file.fault)
        ph_text_printf(why, "%s: %s", writer->file.path, ph_error_text(writer->file.fault));
    return writer->file.fault;
}

void ph_journal_call(struct ph_journal_writer *writer, enum ph_journal_verb verb,
                     struct ph_journal_mark mark, struct ph_text *record)
{
    struct ph_state_dir *dir = writer->dir;
    struct call *call = ph_alloc(sizeof *call);
    call->writer = writer;
    call->verb = verb;
    call->mark = mark;
    if (record) {
        call->record = ph_text_take(record);
    }
    pthread_mutex_lock(&dir->lock);
    writer->waiting++;
    *dir->last = call;
    dir->last = &call->next;
    pthread_cond_signal(&dir->work);
    pthread_mutex_unlock(&dir->lock);
}

void ph_journal_close(struct ph_journal_writer *writer)
{
    if (!writer)
        return;
    struct ph_state_dir *dir = writer->dir;
    pthread_mutex_lock(&dir->lock);
    while (writer->waiting)
        pthread_cond_wait(&dir->done, &dir->lock);
    pthread_mutex_unlock(&dir->lock);
    if (writer->copied)
        ph_state_copy_remove(writer->copied);
    if (writer->storage)
        ph_journal_storage_close(writer->storage);
    else
        ph_journal_file_close(&writer->file);
    ph_free(writer);
}
