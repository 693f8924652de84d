# own_network.sh: runs the test again in a network and mount namespace of its own, with the libraries for
# hosts. Source it first.
# shellcheck shell=bash
if [ -z "${PH_HOSTS:-}" ]; then
    [ "$(id -u)" = 0 ] || as_root=--map-root-user
    exec env PH_HOSTS=1 unshare --net --mount ${as_root:-} --fork --kill-child bash "$0"
fi
. "$PH_SOURCE_DIR/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"
. "$PH_SOURCE_DIR/tests/lib/hosts.sh"
