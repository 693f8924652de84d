#include "engine/child/keeper/capability.h"

#include <sys/syscall.h>
#include <unistd.h>

struct sets {
    struct __user_cap_header_struct head;
    struct __user_cap_data_struct words[_LINUX_CAPABILITY_U32S_3];
};

static bool read_sets(struct sets *sets)
{
    *sets = (struct sets){.head.version = _LINUX_CAPABILITY_VERSION_3};
    return syscall(SYS_capget, &sets->head, sets->words) == 0;
}

bool ph_capability_lacks(int capability)
{
    struct sets sets;
    return read_sets(&sets) &&
           !(sets.words[CAP_TO_INDEX(capability)].effective & CAP_TO_MASK(capability));
}

bool ph_capability_needed_for(uid_t uid)
{
    return uid != geteuid() && uid != getuid();
}

int ph_capability_drop_all(void)
{
    struct sets sets;
    /* A sandbox may forbid capset, so it is only called if there is something to give up. */
    if (!read_sets(&sets) || !(sets.words[0].permitted | sets.words[1].permitted))
        return 0;
    for (int i = 0; i < _LINUX_CAPABILITY_U32S_3; i++)
        sets.words[i].permitted = sets.words[i].effective = 0;
    return (int)syscall(SYS_capset, &sets.head, sets.words);
}
