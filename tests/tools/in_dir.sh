#!/bin/sh
# in_dir.sh DIR COMMAND...: runs a test in a fresh directory of its own, which stays for a look
# afterwards. DIR.path beside it comes first in its PATH.
set -eu

dir=$1
shift
if [ -e "$dir" ] && [ ! -d "$dir" ]; then
    echo "in_dir.sh: $dir is no directory" >&2
    exit 1
fi
rm -rf "$dir"
mkdir -p "$dir"
cd "$dir"

# The `python3` of a version manager is a script that takes longer than most programs of the tests.
if [ -x /usr/bin/python3 ]; then
    mkdir -p "$dir.path"
    ln -sf /usr/bin/python3 "$dir.path"
    PATH=$dir.path:$PATH
fi

# Nodes go on calling the port of one that has ended, and the kernel may give it to a test that runs
# beside this one. So each test has a loopback of its own, if this user may make one.
# PH_DOWNLOADS marks a test that needs Debian's archive.
if [ -z "${PH_DOWNLOADS:-}" ] && unshare --net ip link set lo up 2>/dev/null; then
    set -- unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
fi

# gcc 12's ThreadSanitizer does not start where the kernel randomises more than 30 bits of addresses.
bits=$(cat /proc/sys/vm/mmap_rnd_bits 2>/dev/null || echo 0)
if [ -n "${TSAN_OPTIONS:-}" ] && [ "$bits" -gt 30 ] && setarch -R true 2>/dev/null; then
    exec setarch -R "$@"
fi
exec "$@"
