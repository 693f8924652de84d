/* Opens and closes shared objects. A file is checked before dlopen, because a broken one could end
 * the process. */
#include "engine/child/shared_object.h"

#include <dlfcn.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/text.h"

enum { HEADERS_MAX = 128 };

struct ph_shared_object {
    struct ph_shared_object *next;
    void *handle;
    struct stat file; /* when it was opened */
    uint64_t users;
    bool stays;
    char name[]; /* that dlopen was given */
};

static struct {
    pthread_mutex_t lock; /* held during dlopen and dlclose, as the loader's own lock is */
    struct ph_shared_object *first;
} objects = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* ---- Is a file a whole shared object? ------------------------------------------------------- */

/* dlopen maps and reads what the program headers describe. If the file is shorter, because it is
 * still being copied, this ends the process with SIGBUS. So the headers are checked first. This is
 * no guarantee: a file that changes while it is loaded still causes a crash. */

static bool read_at(int fd, void *bytes, size_t length, uint64_t offset)
{
    return offset <= INT64_MAX && pread(fd, bytes, length, (off_t)offset) == (ssize_t)length;
}

static bool is_shared_object(const ElfW(Ehdr) * header)
{
    return memcmp(header->e_ident, ELFMAG, SELFMAG) == 0 &&
           header->e_ident[EI_CLASS] == (sizeof(void *) == 8 ? ELFCLASS64 : ELFCLASS32) &&
           header->e_type == ET_DYN && header->e_phentsize == sizeof(ElfW(Phdr)) &&
           header->e_phnum > 0 && header->e_phnum <= HEADERS_MAX;
}

/* Are all segments within the file? */
static bool is_whole(int fd, const ElfW(Ehdr) * header, uint64_t size)
{
    ElfW(Phdr) segments[HEADERS_MAX];
    if (!read_at(fd, segments, header->e_phnum * sizeof segments[0], header->e_phoff))
        return false;
    for (size_t i = 0; i < header->e_phnum; i++) {
        const ElfW(Phdr) *segment = &segments[i];
        if (segment->p_type == PT_LOAD &&
            (segment->p_offset > size || segment->p_filesz > size - segment->p_offset))
            return false;
    }
    return true;
}

static int check_file(int fd, const char *path, struct stat *info, struct ph_error *error)
{
    ElfW(Ehdr) header;
    if (fstat(fd, info) < 0 || !S_ISREG(info->st_mode))
        return ph_error_set(error, PH_EFAILED, "%s: not a regular file", path);
    if (!read_at(fd, &header, sizeof header, 0) || !is_shared_object(&header))
        return ph_error_set(error, PH_EFAILED, "%s: not a shared object of this machine", path);
    if (!is_whole(fd, &header, (uint64_t)info->st_size))
        return ph_error_set(error, PH_EFAILED,
                            "%s: its end is missing (is it still being written?)", path);
    return 0;
}

/* Checks a file without ever waiting, not even for a FIFO. */
static int check_path(const char *path, struct stat *info, struct ph_error *error)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return ph_error_set(error, PH_ENOTFOUND, "%s: no such module file", path);
    if (fd < 0)
        return ph_error_set(error, PH_EFAILED, "%s: %s", path, strerror(errno));
    int rc = check_file(fd, path, info, error);
    close(fd);
    return rc;
}

/* ---- The objects that are mapped ------------------------------------------------------------- */

static struct ph_shared_object *find_locked(const struct stat *file)
{
    struct ph_shared_object *at = objects.first;
    while (at && (at->file.st_dev != file->st_dev || at->file.st_ino != file->st_ino))
        at = at->next;
    return at;
}

static bool was_written_to(const struct ph_shared_object *object, const struct stat *file)
{
    return object->file.st_size != file->st_size ||
           object->file.st_mtim.tv_sec != file->st_mtim.tv_sec ||
           object->file.st_mtim.tv_nsec != file->st_mtim.tv_nsec;
}

static bool is_taken_locked(const char *name)
{
    const struct ph_shared_object *at = objects.first;
    while (at && strcmp(at->name, name) != 0)
        at = at->next;
    return at != NULL;
}

/* For a name that it knows, dlopen returns the old object without a look at the file. So the path
 * is spelled anew, as DIR/./NAME.so, which is as good for $ORIGIN and for a debugger. Without any
 * '/' dlopen would search the system's directories. */
static void spell_locked(const char *path, struct ph_text *name)
{
    const char *slash = strrchr(path, '/'), *base = slash ? slash + 1 : path;
    unsigned dots = !slash;
    do {
        ph_text_clear(name);
        ph_text_append(name, path, (size_t)(base - path));
        for (unsigned i = 0; i < dots; i++)
            ph_text_put(name, "./");
        ph_text_put(name, base);
        dots++;
    } while (is_taken_locked(ph_text_str(name)));
}

/* Of an object that was just opened. The libraries that it has brought along follow it in the
 * loader's list. One constructor is that of the compiler's start files. */
static bool may_have_run_code(void *handle)
{
    const struct link_map *map;
    if (dlinfo(handle, RTLD_DI_LINKMAP, (void *)&map) != 0 || map->l_next)
        return true;
    const ElfW(Dyn) *at = map->l_ld;
    while (at->d_tag != DT_NULL && at->d_tag != DT_INIT_ARRAYSZ)
        at++;
    return at->d_tag == DT_NULL || at->d_un.d_val != sizeof(ElfW(Addr));
}

/* NULL: see dlerror. */
static struct ph_shared_object *add_locked(const char *path, const struct stat *file)
{
    struct ph_text name = PH_TEXT_INIT;
    struct ph_shared_object *object = NULL;
    spell_locked(path, &name);
    void *handle = dlopen(ph_text_str(&name), RTLD_NOW | RTLD_LOCAL);
    if (handle) {
        object = ph_alloc(sizeof *object + name.length + 1);
        object->next = objects.first;
        object->handle = handle;
        object->file = *file;
        object->stays = may_have_run_code(handle);
        memcpy(object->name, ph_text_str(&name), name.length + 1);
        objects.first = object;
    }
    ph_text_fini(&name);
    return object;
}

static int open_locked(const char *path, const struct stat *file, struct ph_shared_object **result,
                       struct ph_error *error)
{
    struct ph_shared_object *object = find_locked(file);
    if (object && was_written_to(object, file))
        return ph_error_set(error, PH_EFAILED,
                            "%s: was changed while it is in use: replace it by mv or install",
                            path);
    if (!object)
        object = add_locked(path, file);
    if (!object)
        return ph_error_set(error, PH_EFAILED, "cannot load a module: %s", dlerror());
    object->users++;
    *result = object;
    return 0;
}

int ph_shared_object_open(const char *path, struct ph_shared_object **object,
                          struct ph_error *error)
{
    struct stat file = {0};
    int rc = check_path(path, &file, error);
    if (rc)
        return rc;
    pthread_mutex_lock(&objects.lock);
    rc = open_locked(path, &file, object, error);
    pthread_mutex_unlock(&objects.lock);
    return rc;
}

const void *ph_shared_object_symbol(const struct ph_shared_object *object, const char *name)
{
    return dlsym(object->handle, name);
}

void ph_shared_object_close(struct ph_shared_object *object)
{
    pthread_mutex_lock(&objects.lock);
    if (--object->users == 0 && !object->stays) {
        struct ph_shared_object **link = &objects.first;
        while (*link != object)
            link = &(*link)->next;
        *link = object->next;
        dlclose(object->handle);
        ph_free(object);
    }
    pthread_mutex_unlock(&objects.lock);
}
