#include "engine/child/keeper/mark.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/proctree.h"
#include "engine/child/keeper/keeper_wire.h"

enum { PATH_BYTES = 64, LIMITS_BYTES = 4096, ENVIRON_BYTES = 128 * 1024 };

static uint64_t with_salt(uint64_t mark, uint64_t salt)
{
    return ph_keeper_mark_salt(mark) == salt ? mark : 0;
}

/* Finds the token in `length` bytes of NUL-separated variables, which end in a NUL. */
static uint64_t find_token(const char *text, size_t length, uint64_t salt)
{
    static const char key[] = PH_KEEPER_TOKEN "=";
    const char *end = text + length;
    while (text < end) {
        if (strncmp(text, key, sizeof key - 1) == 0)
            return with_salt(strtoull(text + sizeof key - 1, NULL, 16), salt);
        text += strlen(text) + 1;
    }
    return 0;
}

static uint64_t token_of_environ(pid_t pid, uint64_t salt)
{
    char path[PATH_BYTES];
    snprintf(path, sizeof path, "/proc/%d/environ", (int)pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    char *text = ph_alloc(ENVIRON_BYTES + 1);
    size_t length = 0;
    ssize_t got;
    while (length < ENVIRON_BYTES && (got = read(fd, text + length, ENVIRON_BYTES - length)) > 0)
        length += (size_t)got;
    close(fd);
    uint64_t mark = find_token(text, length, salt);
    ph_free(text);
    return mark;
}

/* For a process of another user prlimit needs CAP_SYS_RESOURCE, which root often lacks in a
 * container. Everybody may read the file. */
static uint64_t limit_of_locks(pid_t pid)
{
    static const char key[] = "\nMax file locks";
    struct rlimit limit;
    char text[LIMITS_BYTES];
    if (prlimit(pid, RLIMIT_LOCKS, NULL, &limit) == 0)
        return limit.rlim_cur;
    const char *line =
        ph_proctree_read(pid, "limits", text, sizeof text) ? strstr(text, key) : NULL;
    return line ? strtoull(line + sizeof key - 1, NULL, 10) : 0;
}

uint64_t ph_mark_of(pid_t pid, uint64_t salt)
{
    uint64_t mark = with_salt(limit_of_locks(pid), salt);
    return mark ? mark : token_of_environ(pid, salt);
}
