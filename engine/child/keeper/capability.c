#include "engine/child/keeper/capability.h"

#include <linux/securebits.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

bool ph_capability_lacks(int capability)
{
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct words[_LINUX_CAPABILITY_U32S_3] = {0};
    return syscall(SYS_capget, &head, words) == 0 &&
           !(words[CAP_TO_INDEX(capability)].effective & CAP_TO_MASK(capability));
}

bool ph_capability_needed_for(uid_t uid)
{
    return uid != geteuid() && uid != getuid();
}

bool ph_capability_passes_on(int capability)
{
    bool is_root = getuid() == 0 || geteuid() == 0;
    bool cleared = is_root && !(prctl(PR_GET_SECUREBITS) & SECBIT_NO_SETUID_FIXUP);
    return !cleared && !ph_capability_lacks(capability);
}

int ph_capability_withhold(int capability)
{
    unsigned long which = (unsigned long)capability;
    /* A sandbox may forbid the change, so it is only made if there is something to give up. */
    if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, which, 0UL, 0UL) != 1)
        return 0;
    return prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_LOWER, which, 0UL, 0UL);
}
