/* The file of a journal: opening it with whatever a crash has left, appending to it, and replacing
 * it. See journal_file.h for its format. */
#include "engine/node/journal_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <xxhash.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/node/journal_scan.h"

/* Formats 3, 5 and 9 must never exist: a single flipped bit would make one of them of this
 * format. */
static const char magic[8] = {'P', 'H', 'J', 'R', 'N', 'L', '1', '\n'};

enum {
    HEAD_BYTES = PH_JOURNAL_HEAD_BYTES,
    FAMILY_BYTES = 6, /* the part of the magic that all formats share */
    FILE_MODE = 0600,
    STAMPED_BYTES = 4096,
    GATHERED_BYTES = 256 * 1024, /* larger writes save nothing more */
    DAMAGED_MAX = 99,            /* files that are kept */
};

/* ---- Bytes ----------------------------------------------------------------------------------- */

static void put_number(unsigned char *bytes, uint64_t value, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        bytes[i] = (unsigned char)(value >> (8 * i));
}

static int write_whole(int fd, const void *bytes, size_t length)
{
    const char *at = bytes;
    while (length) {
        ssize_t done = write(fd, at, length);
        if (done < 0 && errno == EINTR)
            continue;
        if (done < 0)
            return -errno;
        at += done;
        length -= (size_t)done;
    }
    return 0;
}

static char *beside(const char *path, const char *suffix)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "%s%s", path, suffix);
    return text.data;
}

int ph_journal_sync_directory(const char *path)
{
    const char *slash = strrchr(path, '/');
    char *directory = slash ? ph_copy_text(path, (size_t)(slash - path) + 1) : ph_copy_text(".", 1);
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 || fsync(fd) < 0 ? -errno : 0;
    if (fd >= 0)
        close(fd);
    ph_free(directory);
    return rc;
}

bool ph_journal_is_removed(int fd, const char *path)
{
    struct stat opened, named;
    if (fstat(fd, &opened) < 0)
        return false;
    if (!path)
        return opened.st_nlink == 0;
    if (stat(path, &named) < 0)
        return errno == ENOENT || errno == ENOTDIR || opened.st_nlink == 0;
    return named.st_dev != opened.st_dev || named.st_ino != opened.st_ino;
}

/* Tells one working directory from another, if the path depends on it. */
static uint64_t base_of(const char *path)
{
    struct stat here;
    return *path != '/' && stat(".", &here) == 0
               ? XXH3_64bits_withSeed(&here.st_ino, sizeof here.st_ino, here.st_dev)
               : 0;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static void tell(const struct ph_journal_reader *reader, enum ph_journal_flaw flaw,
                 struct ph_text *bytes, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

static void tell(const struct ph_journal_reader *reader, enum ph_journal_flaw flaw,
                 struct ph_text *bytes, const char *format, ...)
{
    char text[PATH_MAX + 200];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    reader->flaw(reader->arg, flaw, bytes, text);
}

int ph_journal_find(const char *path, bool (*test)(const struct ph_text *record))
{
    struct ph_journal_scan scan;
    struct stat status;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    int rc = fstat(fd, &status) < 0 ? -errno : 0;
    uint64_t size = rc ? 0 : (uint64_t)status.st_size, place;
    ph_journal_scan_init(&scan, fd, sizeof magic, size);
    while (rc == 0 && scan.at < size) {
        struct ph_text record = PH_TEXT_INIT;
        enum ph_journal_found found = ph_journal_scan_next(&scan, &record, &place);
        rc = found == PH_FOUND_RECORD || found == PH_FOUND_MENDED ? test(&record) : scan.code;
        ph_text_fini(&record);
        if (found == PH_FOUND_TAIL)
            break;
    }
    ph_journal_scan_fini(&scan);
    close(fd);
    return rc;
}

static int copy_tail(const struct ph_journal_file *file, uint64_t size, const char *path)
{
    char piece[65536];
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, FILE_MODE);
    int rc = fd < 0 ? -errno : 0;
    ssize_t got = 0;
    for (uint64_t at = file->bytes; rc == 0 && at < size; at += (uint64_t)got) {
        got = pread(file->fd, piece, sizeof piece, (off_t)at);
        rc = got < 0 ? -errno : got == 0 ? -EIO : write_whole(fd, piece, (size_t)got);
    }
    if (fd >= 0)
        close(fd);
    return rc;
}

/* Moves what follows the last complete record to another file, for operators. If the disk cannot be
 * written, it remains until the journal is replaced. */
static void cut_tail(struct ph_journal_file *file, uint64_t size,
                     const struct ph_journal_reader *reader)
{
    unsigned long long tail = size - file->bytes;
    char *path = beside(file->path, ".torn");
    if (!file->fault)
        file->fault = copy_tail(file, size, path);
    if (!file->fault && ftruncate(file->fd, (off_t)file->bytes) < 0)
        file->fault = -errno;
    if (file->fault)
        tell(reader, PH_FLAW_TORN, NULL, "the last %llu bytes of %s were not whole", tail,
             file->path);
    else
        tell(reader, PH_FLAW_TORN, NULL, "the last %llu bytes of %s were not whole: they are in %s",
             tail, file->path, path);
    ph_free(path);
}

/* Gives a damaged file a second name, so that it is kept when a new one replaces it. The files of
 * earlier damages keep theirs. */
static void keep_damaged(struct ph_journal_file *file)
{
    if (file->damaged && ph_journal_is_removed(file->fd, file->path))
        return;
    for (unsigned number = 1; file->damaged && !file->kept && number <= DAMAGED_MAX; number++) {
        struct ph_text path = PH_TEXT_INIT;
        ph_text_printf(&path, "%s.damaged", file->path);
        if (number > 1)
            ph_text_printf(&path, ".%u", number);
        (void)!link(file->path, path.data);
        file->kept = access(path.data, F_OK) == 0 && !ph_journal_is_removed(file->fd, path.data);
        ph_text_fini(&path);
    }
}

static void tell_hole(struct ph_journal_file *file, const struct ph_journal_reader *reader,
                      uint64_t from, uint64_t to, struct ph_text *bytes)
{
    file->damaged = true;
    keep_damaged(file);
    tell(reader, PH_FLAW_LOST, bytes, "%s: %llu bytes from byte %llu on are damaged%s", file->path,
         (unsigned long long)(to - from), (unsigned long long)from,
         file->kept ? " (the file as it was is kept, with .damaged in its name)" : "");
}

static void tell_mended(const struct ph_journal_file *file, const struct ph_journal_reader *reader,
                        uint64_t place)
{
    tell(reader, PH_FLAW_MENDED, NULL, "%s: a bit of byte %llu had changed: it was put right",
         file->path, (unsigned long long)place);
}

static int refuse_damaged(const struct ph_journal_file *file, uint64_t place, int code,
                          struct ph_error *error)
{
    if (code != PH_ELIMIT)
        return ph_error_set(error, code, "%s: %s", file->path, ph_error_text(code));
    return ph_error_set(
        error, PH_EREFUSED,
        "%s: nothing that follows byte %llu can be read: put a copy in its place, or "
        "move it away to begin with what other nodes know",
        file->path, (unsigned long long)place);
}

static int read_records(struct ph_journal_file *file, uint64_t size,
                        const struct ph_journal_reader *reader, struct ph_error *error)
{
    struct ph_journal_scan scan;
    struct ph_text bytes;
    uint64_t place;
    enum ph_journal_found found;
    ph_journal_scan_init(&scan, file->fd, file->bytes, size);
    while ((found = ph_journal_scan_next(&scan, &bytes, &place)) <= PH_FOUND_HOLE) {
        if (found == PH_FOUND_HOLE)
            tell_hole(file, reader, place, scan.at, &bytes);
        else
            reader->record(reader->arg, &bytes);
        if (found == PH_FOUND_MENDED)
            tell_mended(file, reader, place);
    }
    file->bytes = scan.at;
    int rc = found == PH_FOUND_FAULT ? refuse_damaged(file, place, scan.code, error) : 0;
    ph_journal_scan_fini(&scan);
    if (found == PH_FOUND_TAIL)
        cut_tail(file, size, reader);
    return rc;
}

static int refuse_other(const struct ph_journal_file *file, const char *start, size_t length,
                        struct ph_error *error)
{
    if (length < sizeof magic || memcmp(start, magic, FAMILY_BYTES) != 0)
        return ph_error_set(error, PH_EREFUSED,
                            "%s is no journal of prochub: move it away to begin anew", file->path);
    return ph_error_set(error, PH_EREFUSED,
                        "%s is a journal of format %.*s: another version of prochub wrote it, and "
                        "prochub " PH_VERSION " reads format 1. Start the node with that version, "
                        "or move the file away to begin anew",
                        file->path, (int)strcspn(start + FAMILY_BYTES, "\n"), start + FAMILY_BYTES);
}

/* Returns the index of the byte of the magic in which one bit has changed, the size of the magic if
 * all are correct, or -1 if there are more differences. */
static int compare_magic(const char *start, size_t length)
{
    int changed = sizeof magic;
    for (size_t i = 0; i < length; i++) {
        int bits = __builtin_popcount((unsigned char)(start[i] ^ magic[i]));
        if (bits > 1 || (bits && changed != sizeof magic))
            return -1;
        changed = bits ? (int)i : changed;
    }
    return changed;
}

/* Checks the start of the file. Returns 0 if it is a journal, 1 if it is new or was not finished,
 * or an error. */
static int look(const struct ph_journal_file *file, uint64_t *size,
                const struct ph_journal_reader *reader, struct ph_error *error)
{
    char start[sizeof magic + 1] = "";
    struct stat status;
    if (file->fd < 0)
        return 1;
    if (fstat(file->fd, &status) < 0)
        return ph_error_set(error, -errno, "%s: %s", file->path, ph_error_text(-errno));
    *size = (uint64_t)status.st_size;
    ssize_t got = pread(file->fd, start, sizeof magic, 0);
    if (got < 0)
        return ph_error_set(error, -errno, "%s: %s", file->path, ph_error_text(-errno));
    int changed = compare_magic(start, (size_t)got);
    if (changed < 0)
        return refuse_other(file, start, (size_t)got, error);
    if (changed < (int)sizeof magic)
        tell_mended(file, reader, (uint64_t)changed);
    return (size_t)got < sizeof magic;
}

static int begin(int fd, const char *path)
{
    int rc = ftruncate(fd, 0) < 0 ? -errno : write_whole(fd, magic, sizeof magic);
    if (rc == 0 && fdatasync(fd) < 0)
        rc = -errno;
    return rc ? rc : ph_journal_sync_directory(path);
}

/* Opens the file for writing, or else for reading. A missing file that cannot be created is not an
 * error, because it contains nothing. */
static int open_old(struct ph_journal_file *file, struct ph_error *error)
{
    file->fd = open(file->path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, FILE_MODE);
    if (file->fd >= 0)
        return 0;
    file->fault = -errno;
    file->fd = open(file->path, O_RDONLY | O_CLOEXEC);
    if (file->fd >= 0 || errno == ENOENT)
        return 0;
    return ph_error_set(error, file->fault, "%s: %s", file->path, ph_error_text(file->fault));
}

/* Removes a new file that was not completed. */
static void remove_new(const struct ph_journal_file *file)
{
    char *path = beside(file->path, ".new");
    unlink(path);
    ph_free(path);
}

/* Gives a renewal up. On a full disk its file has taken all the room that there was. */
static void drop_new(struct ph_journal_file *file)
{
    if (file->new_fd < 0)
        return;
    if (base_of(file->path) == file->base)
        remove_new(file);
    close(file->new_fd);
    file->new_fd = -1;
}

int ph_journal_file_open(struct ph_journal_file *file, const char *path,
                         const struct ph_journal_reader *reader, struct ph_error *error)
{
    uint64_t size = 0;
    *file = (struct ph_journal_file){.path = ph_copy_text(path, strlen(path)), .new_fd = -1};
    file->base = base_of(path);
    int rc = open_old(file, error);
    if (rc == 0)
        rc = look(file, &size, reader, error);
    file->bytes = sizeof magic;
    if (rc >= 0)
        remove_new(file);
    if (rc == 1 && !file->fault)
        file->fault = begin(file->fd, path);
    if (rc == 0)
        rc = read_records(file, size, reader, error);
    if (rc >= 0)
        return 0;
    ph_journal_file_close(file);
    return rc;
}

void ph_journal_file_close(struct ph_journal_file *file)
{
    if (file->fd >= 0)
        close(file->fd);
    drop_new(file);
    ph_text_fini(&file->gathered);
    ph_free(file->path);
    *file = (struct ph_journal_file){.fd = -1, .new_fd = -1};
}

/* ---- Writing --------------------------------------------------------------------------------- */

static bool is_resized(const struct ph_journal_file *file)
{
    struct stat status;
    return fstat(file->fd, &status) == 0 && (uint64_t)status.st_size != file->bytes;
}

static void gather(struct ph_journal_file *file, const struct ph_text *record)
{
    unsigned char head[HEAD_BYTES];
    put_number(head, record->length, 4);
    put_number(head + 4, XXH3_64bits(record->data, record->length), 8);
    ph_text_append(&file->gathered, (const char *)head, sizeof head);
    ph_text_append(&file->gathered, record->data, record->length);
}

static int write_gathered(const struct ph_journal_file *file, int fd)
{
    return write_whole(fd, file->gathered.data, file->gathered.length);
}

/* Records without the magic before them would keep the node from starting. So the size is checked
 * before the first one after a sync. */
static int append(struct ph_journal_file *file, const struct ph_text *record)
{
    int rc = file->fault;
    gather(file, record);
    if (!rc)
        rc = !file->unsynced && is_resized(file) ? PH_EREFUSED : write_gathered(file, file->fd);
    else if (file->new_fd >= 0)
        rc = 0; /* the new file will contain the record */
    if (rc)
        file->fault = rc; /* nothing may follow an incomplete record */
    if (rc == 0 && file->new_fd >= 0)
        rc = write_gathered(file, file->new_fd);
    file->bytes += file->gathered.length;
    file->new_bytes += file->gathered.length;
    file->unsynced = true;
    return rc;
}

static int renew(struct ph_journal_file *file)
{
    char *path = beside(file->path, ".new");
    if (file->new_fd >= 0)
        close(file->new_fd);
    file->new_fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, FILE_MODE);
    int rc = file->new_fd < 0 ? -errno : write_whole(file->new_fd, magic, sizeof magic);
    file->new_bytes = sizeof magic;
    ph_free(path);
    return rc;
}

static int copy(struct ph_journal_file *file, const struct ph_text *record)
{
    gather(file, record);
    file->new_bytes += file->gathered.length;
    return file->new_fd < 0 ? -EBADF : write_gathered(file, file->new_fd);
}

static int replace(struct ph_journal_file *file)
{
    char *path = beside(file->path, ".new");
    int rc = file->new_fd < 0 ? -EBADF : 0;
    keep_damaged(file); /* the disk may have refused that so far */
    if (rc == 0 && (fdatasync(file->new_fd) < 0 || rename(path, file->path) < 0))
        rc = -errno;
    if (rc == 0)
        rc = ph_journal_sync_directory(file->path);
    if (rc == 0) {
        if (file->fd >= 0)
            close(file->fd);
        file->fd = file->new_fd;
        file->new_fd = -1;
        file->fault = 0;
        file->damaged = file->kept = false;
        file->bytes = file->new_bytes;
        file->unsynced = false;
    }
    ph_free(path);
    return rc;
}

static bool is_moved(const struct ph_journal_file *file)
{
    return ph_journal_is_removed(file->fd, base_of(file->path) == file->base ? file->path : NULL);
}

/* This needs no room, so it is tried after a fault, too, unless the file has been moved away. */
static void cut_failed(const struct ph_journal_file *file)
{
    if (is_moved(file))
        return;
    if (file->kept && unlink(file->path) == 0) /* a cut would empty its second name, too */
        (void)!ph_journal_sync_directory(file->path);
    else if (ftruncate(file->fd, 0) == 0)
        (void)fdatasync(file->fd);
}

static int empty(struct ph_journal_file *file)
{
    bool may_lack_magic = is_resized(file);
    drop_new(file);
    file->bytes = sizeof magic;
    file->unsynced = true;
    file->emptyings++;
    if (file->fault) {
        cut_failed(file);
        return file->fault;
    }
    if (may_lack_magic)
        return begin(file->fd, file->path);
    return ftruncate(file->fd, sizeof magic) < 0 ? -errno : 0;
}

static int check_place(struct ph_journal_file *file)
{
    if (!file->fault && is_moved(file))
        file->fault = -ENOENT;
    if (!file->fault && is_resized(file))
        file->fault = PH_EREFUSED;
    return file->fault;
}

static int carry_out(struct ph_journal_file *file, enum ph_journal_verb verb,
                     const struct ph_text *record)
{
    switch (verb) {
    case PH_JOURNAL_APPEND:
        return append(file, record);
    case PH_JOURNAL_RENEW:
        return renew(file);
    case PH_JOURNAL_COPY:
        return copy(file, record);
    case PH_JOURNAL_REPLACE:
        return replace(file);
    case PH_JOURNAL_EMPTY:
        return empty(file);
    case PH_JOURNAL_LOOK:
        return check_place(file);
    }
    return -EINVAL;
}

int ph_journal_file_call(struct ph_journal_file *file, enum ph_journal_verb verb,
                         const struct ph_text *record)
{
    int rc = carry_out(file, verb, record);
    ph_text_clear(&file->gathered);
    if (rc)
        drop_new(file);
    return rc;
}

bool ph_journal_file_defer(struct ph_journal_file *file, enum ph_journal_verb verb,
                           const struct ph_text *record)
{
    bool defers = (verb == PH_JOURNAL_APPEND || verb == PH_JOURNAL_COPY) &&
                  file->gathered.length + record->length < GATHERED_BYTES;
    if (defers)
        gather(file, record);
    return defers;
}

int ph_journal_file_sync(struct ph_journal_file *file)
{
    if (!file->unsynced)
        return 0;
    file->unsynced = false;
    if (file->fault)
        return 0;
    if (fdatasync(file->fd) < 0)
        return -errno;
    return check_place(file);
}

/* ---- Stamps ---------------------------------------------------------------------------------- */

/* 0: there are no such bytes. */
static uint64_t hash_before(int fd, uint64_t end)
{
    char piece[STAMPED_BYTES];
    size_t length = end < sizeof piece ? (size_t)end : sizeof piece;
    ssize_t got = pread(fd, piece, length, (off_t)(end - length));
    return got > 0 ? XXH3_64bits(piece, (size_t)got) : 0;
}

void ph_journal_file_stamp(const struct ph_journal_file *file, struct ph_journal_stamp *stamp)
{
    uint64_t end_hash = hash_before(file->fd, file->bytes);
    if (!file->fault && !is_resized(file))
        *stamp = (struct ph_journal_stamp){
            .bytes = file->bytes, .end_hash = end_hash, .emptyings = file->emptyings};
}

bool ph_journal_matches_stamp(int fd, const struct ph_journal_stamp *stamp)
{
    return hash_before(fd, stamp->bytes) == stamp->end_hash;
}
