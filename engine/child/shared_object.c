/* Opens and closes shared objects. A file is checked before dlopen, because a broken one could end
 * the process. */
#include "engine/child/shared_object.h"

#include <dirent.h>
#include <dlfcn.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/error.h"
#include "engine/base/text.h"

enum { HEADERS_MAX = 128 };

/* The loader's list is read after dlopen has returned, when its own lock is free again. Recursive
 * like that one, because a constructor may load a module. */
static pthread_mutex_t loading = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;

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

static int check_file(int fd, const char *path, struct ph_error *error)
{
    struct stat info;
    ElfW(Ehdr) header;
    if (fstat(fd, &info) < 0 || !S_ISREG(info.st_mode))
        return ph_error_set(error, PH_EFAILED, "%s: not a regular file", path);
    if (!read_at(fd, &header, sizeof header, 0) || !is_shared_object(&header))
        return ph_error_set(error, PH_EFAILED, "%s: not a shared object of this machine", path);
    if (!is_whole(fd, &header, (uint64_t)info.st_size))
        return ph_error_set(error, PH_EFAILED,
                            "%s: its end is missing (is it still being written?)", path);
    return 0;
}

/* Checks a file without ever waiting, not even for a FIFO. */
static int check_path(const char *path, struct ph_error *error)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return ph_error_set(error, PH_ENOTFOUND, "%s: no such module file", path);
    if (fd < 0)
        return ph_error_set(error, PH_EFAILED, "%s: %s", path, strerror(errno));
    int rc = check_file(fd, path, error);
    close(fd);
    return rc;
}

/* ---- Has it started a thread? ---------------------------------------------------------------- */

/* The ids of the threads of this process, each between blanks. Without /proc there are none. */
static void list_threads(struct ph_text *ids)
{
    DIR *threads = opendir("/proc/self/task");
    if (!threads)
        return;
    for (const struct dirent *thread; (thread = readdir(threads));)
        ph_text_printf(ids, " %s ", thread->d_name);
    closedir(threads);
}

/* The node may start threads of its own at any time. Their names begin with "ph-". */
static bool is_foreign(const char *id)
{
    char path[64], name[sizeof "ph-"] = "";
    snprintf(path, sizeof path, "/proc/self/task/%s/comm", id);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool named = read(fd, name, sizeof name - 1) > 0;
    close(fd);
    return named && strcmp(name, "ph-") != 0;
}

static bool has_new_thread(const struct ph_text *before)
{
    struct ph_text now = PH_TEXT_INIT;
    bool found = false;
    char *rest = NULL, word[32];
    list_threads(&now);
    for (char *id = now.data ? strtok_r(now.data, " ", &rest) : NULL; id && !found;
         id = strtok_r(NULL, " ", &rest)) {
        snprintf(word, sizeof word, " %s ", id);
        found = !strstr(ph_text_str(before), word) && is_foreign(id);
    }
    ph_text_fini(&now);
    return found;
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

/* ---- Opening --------------------------------------------------------------------------------- */

/* A new thread inherits the name of this one, which must not make it pass for one of the node. */
static void *open_under_other_name(const char *path)
{
    char name[16] = "";
    prctl(PR_GET_NAME, name);
    prctl(PR_SET_NAME, "module");
    void *handle = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    prctl(PR_SET_NAME, name);
    return handle;
}

int ph_shared_object_open(const char *path, struct ph_shared_object *object, struct ph_error *error)
{
    struct ph_text place = PH_TEXT_INIT, threads = PH_TEXT_INIT;
    int rc = check_path(path, error);
    if (rc)
        return rc;
    /* Without a '/' dlopen would search the system's directories. */
    ph_text_printf(&place, "%s%s", strchr(path, '/') ? "" : "./", path);
    pthread_mutex_lock(&loading);
    list_threads(&threads);
    object->handle = open_under_other_name(ph_text_str(&place));
    if (object->handle) /* other code may have started the thread */
        object->stays = may_have_run_code(object->handle) && has_new_thread(&threads);
    else
        rc = ph_error_set(error, PH_EFAILED, "cannot load a module: %s", dlerror());
    pthread_mutex_unlock(&loading);
    ph_text_fini(&place);
    ph_text_fini(&threads);
    return rc;
}

void ph_shared_object_close(const struct ph_shared_object *object)
{
    if (object->stays)
        return;
    pthread_mutex_lock(&loading);
    dlclose(object->handle);
    pthread_mutex_unlock(&loading);
}
