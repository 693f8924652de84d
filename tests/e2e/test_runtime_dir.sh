#!/usr/bin/env bash
# The control socket and the runtime directory of a login session, which goes at the logout, or is
# another user's. Root's other place is /run/prochub, so its test has a /run of its own.
if [ "$(id -u)" = 0 ] && [ "${1:-}" != inside ]; then
    unshare -m --propagation private true || { echo "skipped: no mount namespaces" && exit 0; }
    exec unshare -m --propagation private "$0" inside
fi
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"
if [ "$(id -u)" = 0 ]; then
    mount -t tmpfs none /run || fail "no /run for the test"
    other=/run/prochub
else
    other=$HOME/.prochub
fi
export XDG_RUNTIME_DIR=$DIR/session

# After the logout the node has its socket at the next place, says so, and attach finds it.
mkdir -m 700 "$XDG_RUNTIME_DIR"
node stays
has "control ipc://$XDG_RUNTIME_DIR/prochub/stays.sock" "$DIR/stays.log"
rm -r "$XDG_RUNTIME_DIR"
kill -HUP "$LAST"
eventually attach count
has "gone: it is now ipc://$other/stays.sock" "$DIR/stays.log"
kill "$LAST"
eventually is_gone "$LAST"
[ -z "$(ls "$other")" ] || fail "the socket stayed behind"

# A socket that cannot be made again is reported, each time anew.
node fixed --control "ipc://$DIR/place/fixed.sock"
said() { [ "$(grep -c 'control socket is gone: ' "$DIR/fixed.log")" = "$1" ]; }
for round in 1 2; do
    rm -r "$DIR/place"
    : >"$DIR/place"
    kill -HUP "$LAST"
    eventually said $round
    rm "$DIR/place"
    kill -HUP "$LAST"
    eventually "$PROCHUB" attach "ipc://$DIR/place/fixed.sock" -e count
done
kill "$LAST"
eventually is_gone "$LAST"

# A variable that names no directory ends no start.
node none
has "control ipc://$other/none.sock" "$DIR/none.log"
expect 0 attach count
kill "$LAST"
eventually is_gone "$LAST"

# Nor does a directory that another user has left there.
[ "$(id -u)" = 0 ] || exit 0
mkdir -m 700 "$XDG_RUNTIME_DIR"
chown 65534 "$XDG_RUNTIME_DIR"
node root
has "control ipc://$other/root.sock" "$DIR/root.log"
[ ! -e "$XDG_RUNTIME_DIR/prochub" ] || fail "a directory of root for another user"
