#include "engine/child/process/memcopy.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"

bool ph_memcopy_size(int fd, uint64_t *size)
{
    struct stat status;
    if (fcntl(fd, F_GET_SEALS) < 0 || fstat(fd, &status) < 0)
        return false;
    *size = (uint64_t)status.st_size;
    return true;
}

/* Without a descriptor of its own the copy cannot outlast the caller's. A long step is better than
 * a lost state. */
static int read_at_once(struct ph_memcopy *copy, int fd)
{
    int rc;
    copy->fd = fd;
    while ((rc = ph_memcopy_step(copy)) > 0)
        continue;
    copy->fd = -1;
    copy->total = copy->done;
    if (rc < 0)
        ph_memcopy_end(copy);
    return rc;
}

int ph_memcopy_read_from(struct ph_memcopy *copy, int fd, size_t max)
{
    uint64_t size = 0;
    if (!ph_memcopy_size(fd, &size))
        return -EINVAL;
    if (size > max)
        return -EFBIG;
    char *data = ph_try_alloc((size_t)size + 1);
    if (!data)
        return -ENOMEM;
    int own = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    *copy = (struct ph_memcopy){
        .fd = own, .text = {.data = data, .capacity = (size_t)size + 1}, .total = (size_t)size};
    return own < 0 ? read_at_once(copy, fd) : 0;
}

int ph_memcopy_write(struct ph_memcopy *copy, const char *name, struct ph_text *text)
{
    int fd = memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0)
        return -errno;
    *copy = (struct ph_memcopy){.fd = fd, .writes = true, .text = *text, .total = text->length};
    *text = PH_TEXT_INIT;
    return 0;
}

/* A read that returns 0 is the end, too: the file has become shorter. */
int ph_memcopy_step(struct ph_memcopy *copy)
{
    size_t left = copy->total - copy->done;
    size_t piece = left < PH_MEMCOPY_PIECE ? left : PH_MEMCOPY_PIECE;
    ssize_t moved = 0;
    if (piece && copy->writes)
        moved = pwrite(copy->fd, copy->text.data + copy->done, piece, (off_t)copy->done);
    else if (piece)
        moved = pread(copy->fd, copy->text.data + copy->done, piece, (off_t)copy->done);
    if (moved < 0)
        return errno == EINTR ? 1 : -errno;
    copy->done += (size_t)moved;
    if (!copy->writes)
        copy->text.length = copy->done;
    return moved > 0 && copy->done < copy->total;
}

void ph_memcopy_end(struct ph_memcopy *copy)
{
    if (copy->fd >= 0)
        close(copy->fd);
    ph_text_fini(&copy->text);
    *copy = (struct ph_memcopy){.fd = -1};
}
