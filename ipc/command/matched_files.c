/* See matched_files.h. */
#include "ipc/command/matched_files.h"

#include <errno.h>
#include <fnmatch.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "engine/base/alloc.h"

struct ph_matched_files {
    pthread_mutex_t lock; /* guards the rest */
    char **paths;
    size_t count;
};

struct ph_matched_files *ph_matched_files_create(void)
{
    struct ph_matched_files *files = ph_alloc(sizeof *files);
    pthread_mutex_init(&files->lock, NULL);
    return files;
}

void ph_matched_files_destroy(struct ph_matched_files *files)
{
    for (size_t i = 0; i < files->count; i++)
        ph_free(files->paths[i]);
    pthread_mutex_destroy(&files->lock);
    ph_free(files->paths);
    ph_free(files);
}

struct ph_matched_files *ph_matched_files_copy(struct ph_matched_files *files)
{
    struct ph_matched_files *copy = ph_matched_files_create();
    pthread_mutex_lock(&files->lock);
    copy->paths = ph_alloc((files->count + 1) * sizeof *copy->paths);
    for (size_t i = 0; i < files->count; i++)
        copy->paths[copy->count++] = ph_copy_text(files->paths[i], strlen(files->paths[i]));
    pthread_mutex_unlock(&files->lock);
    return copy;
}

/* A copy without double slashes, between which a wildcard of fnmatch(3) would find a name. */
static char *squeezed(const char *path)
{
    char *copy = ph_alloc(strlen(path) + 1), *end = copy;
    for (; *path; path++)
        if (path[0] != '/' || path[1] != '/')
            *end++ = *path;
    return copy;
}

static int compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Why a glob has missed the file; 0: it is gone. One that is there lies in a directory that cannot
 * be listed. */
static int why_missed(const char *path)
{
    struct stat file;
    if (stat(path, &file) == 0)
        return S_ISDIR(file.st_mode) ? 0 : -EACCES;
    return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
}

/* The first `known` files are those of earlier updates, and the rest is sorted. Drops the earlier
 * ones that are there twice now, or gone. */
static int sift(struct ph_matched_files *files, size_t known, const char *pattern,
                struct ph_text *missed)
{
    size_t kept = 0, found = files->count - known;
    int first = 0;
    for (size_t i = 0; i < known; i++) {
        char *path = files->paths[i];
        bool matches = fnmatch(pattern, path, FNM_PATHNAME | FNM_PERIOD) == 0;
        bool again = bsearch(&path, files->paths + known, found, sizeof path, compare) != NULL;
        int rc = matches && !again ? why_missed(path) : 0;
        if (rc && !first) {
            first = rc;
            ph_text_put(missed, path);
        }
        if (again || (matches && !rc))
            ph_free(path);
        else
            files->paths[kept++] = path;
    }
    memmove(files->paths + kept, files->paths + known, found * sizeof *files->paths);
    files->count = kept + found;
    return first;
}

int ph_matched_files_update(struct ph_matched_files *files, const char *pattern, char *const *paths,
                            size_t count, struct ph_text *missed)
{
    char *plain = squeezed(pattern);
    pthread_mutex_lock(&files->lock);
    size_t known = files->count;
    files->paths = ph_realloc(files->paths, (known + count + 1) * sizeof *files->paths);
    for (size_t i = 0; i < count; i++)
        files->paths[files->count++] = squeezed(paths[i]);
    qsort(files->paths + known, count, sizeof *files->paths, compare);
    int rc = sift(files, known, plain, missed);
    pthread_mutex_unlock(&files->lock);
    ph_free(plain);
    return rc;
}
