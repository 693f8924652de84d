#include "bench/scratch.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/error.h"

enum { DESCRIPTORS = 8 };

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(path);
}

int ph_scratch_make(char path[PH_SCRATCH_PATH_BYTES], struct ph_error *error)
{
    static const char name[] = "/prochub-bench.XXXXXX";
    const char *above = getenv("TMPDIR");
    if (!above || above[0] != '/' || strlen(above) + sizeof name > PH_SCRATCH_PATH_BYTES)
        above = "/tmp";
    snprintf(path, PH_SCRATCH_PATH_BYTES, "%s%s", above, name);
    if (mkdtemp(path))
        return 0;
    int rc = -errno;
    return ph_error_set(error, rc, "cannot make a directory in %s: %s", above, ph_error_text(rc));
}

void ph_scratch_remove(const char *path)
{
    nftw(path, remove_one, DESCRIPTORS, FTW_DEPTH | FTW_PHYS);
}
