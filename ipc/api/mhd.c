/* See mhd.h. */
#include "ipc/api/mhd.h"

#include <dlfcn.h>
#include <errno.h>

#include "engine/base/error.h"
#include "engine/base/fds.h"

/* The version that microhttpd.h describes. script/debian/control names its package. */
#define LIBRARY "libmicrohttpd.so.12"

#define FIND(name) (mhd->name = (typeof(mhd->name))dlsym(library, "MHD_" #name))

int ph_mhd_load(struct ph_mhd *mhd, struct ph_error *error)
{
    void *library = dlopen(LIBRARY, RTLD_NOW | RTLD_LOCAL);
    if (library && FIND(start_daemon) && FIND(quiesce_daemon) && FIND(stop_daemon) &&
        FIND(create_response_from_buffer) && FIND(add_response_header) && FIND(queue_response) &&
        FIND(destroy_response))
        return 0;
    const char *reason = dlerror();
    if (!ph_fds_have_room(PH_FDS_ALL))
        return ph_error_set(error, -EMFILE, "metrics: %s%s", reason, ph_limit_cure(-EMFILE));
    return ph_error_set(error, PH_EFAILED, "metrics: %s; install libmicrohttpd12", reason);
}
