#!/usr/bin/env bash
# What a program has to end, and what it leaves behind for the next start.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

node n1 --listen 'tcp://127.0.0.1:*'
node alone

for node in n1 alone; do
    # The socket of a child goes when it is stopped or done, although the child is remembered.
    socket="listen=ipc://$DIR/$node.socket"
    expect_code 0 on "$node" "start web $socket -- sleep 1000" 'stop web' 'start web' 'stop web' \
        "start job $socket wait=exit -- true" "start next $socket -- sleep 1000" 'stop next'
    eventually test ! -e "$DIR/$node.socket"

    # A child that cannot be started again is still remembered.
    : >"$DIR/env"
    expect_code 0 on "$node" "start app env_file=$DIR/env -- sleep 1000" 'stop app'
    rm "$DIR/env"
    expect_code 1 on "$node" 'start app'
    : >"$DIR/env"
    expect_code 0 on "$node" 'wait child app state = stopped' 'start app' 'stop app'
done

# The next instance gets a socket that listens, also if the last one has shut it down.
cat >"$DIR/shuts.py" <<'END'
import signal, socket
listener = socket.socket(fileno=3)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print("listens", listener.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN), flush=True)
signal.sigwait([signal.SIGTERM])
listener.shutdown(socket.SHUT_RDWR)
END
has_said() { [ "$(on "$1" "logs $2" | grep -c "^$3")" = "${4:-1}" ]; }
expect_code 0 on alone "start shuts listen=tcp://127.0.0.1:* -- python3 $DIR/shuts.py"
eventually has_said alone shuts 'listens 1'
expect_code 0 on alone 'restart shuts'
eventually has_said alone shuts 'listens 1' 2

# A socket whose path was removed is made anew.
expect_code 0 on alone "start cleaned listen=ipc://$DIR/cleaned.socket -- sleep 1000"
rm "$DIR/cleaned.socket"
expect_code 0 on alone 'restart cleaned'
[ -S "$DIR/cleaned.socket" ] || fail "nobody can connect after the restart"

# A daemon of another user, with a session of its own and no environment, ends with its child. Without
# CAP_SYS_RESOURCE the keeper cannot ask the kernel for its mark.
if [ "$(id -u)" = 0 ]; then
    background weak setpriv --bounding-set -sys_resource "$PROCHUB" node --name weak
    eventually grep -q "is ready" "$DIR/weak.log"
    expect_code 0 on weak "start daemon user=nobody -- sh -c \
'(setsid env -i sh -c \"echo pid \\\$\\\$; exec sleep 1000\" &); echo detached; exec sleep 1000'"
    eventually has_said weak daemon pid
    eventually has_said weak daemon detached
    PIDS+=("$(on weak 'logs daemon' | sed -n 's/^pid //p')")
    expect_code 0 on weak 'stop daemon'
    is_gone "${PIDS[-1]}" || fail "the daemon outlives its child"
    unset 'PIDS[-1]'
fi

# A node of the user `daemon` keeps the capabilities to change users from programs of another one.
if [ "$(id -u)" = 0 ]; then
    given=+setuid,+setgid,+kill,+net_bind_service
    chmod go+x "$DIR"
    install -d -o daemon "$DIR/able"
    cp "$PROCHUB" "$PH_BUILD_DIR/prochub-keeper" "$DIR/able" # that user may not read the build
    background able setpriv --reuid daemon --regid daemon --clear-groups --inh-caps $given --ambient-caps $given \
        env -C / XDG_RUNTIME_DIR="$DIR/able" "$DIR/able/prochub" node --control "ipc://$DIR/able/control"
    eventually grep -q "is ready" "$DIR/able.log"
    for kept in nobody:400 daemon:4e0; do
        expect_code 0 "$PROCHUB" attach "ipc://$DIR/able/control" \
            -e "start ${kept%:*} user=${kept%:*} wait=exit -- grep -q '^CapPrm:.0*${kept#*:}\$' /proc/self/status"
    done
fi

# A program that is being ended for its checks has not started, however long it lives.
cat >"$DIR/sick" <<END
trap '' TERM
exec sleep 1000
END
expect_code 1 on alone "start sick alive=3s shutdown=4s restart=temporary check.every=10ms check.failures=1 \
check='exec:mkdir $DIR/once' -- sh $DIR/sick"
on alone 'events where id = sick' | grep -q 'child_unhealthy.*1 failure in a row' || fail "its stop is not told"

# It has its `shutdown=` after the stop signal, also if it closes its socket, and after a slow save.
# The program answers so many requests.
cat >"$DIR/slow.py" <<'END'
import os, select, signal, socket, sys
line = socket.socket(fileno=int(os.environ["PROCHUB_SOCKET"]))
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
for _, request in zip(range(int(sys.argv[2])), line.makefile("rb")):
    select.select([], [], [], 3 if request == b"save\n" else 0)
    line.sendall(b"ok\n")
signal.sigwait([signal.SIGTERM])
line.shutdown(socket.SHUT_RDWR)
select.select([], [], [], 3)
open(sys.argv[1], "w").close()
END
expect_code 0 on n1 "start slow socket=yes shutdown=5500ms -- python3 $DIR/slow.py $DIR/cleaned 2" 'migrate slow to n1'
expect_code 0 on alone "start closes socket=yes shutdown=1m -- python3 $DIR/slow.py $DIR/closed 1" 'stop closes'
[ -e "$DIR/closed" ] || fail "it was killed for closing its socket"

# The target of a move looks for the program as a start does, and for the directory of the log.
mkdir "$DIR/bin" "$DIR/logs"
cp /bin/sleep "$DIR/bin/nap"
echo "PATH=$DIR/bin" >"$DIR/env"
expect_code 0 on n1 "start nap env_file=$DIR/env -- nap 1000" "start logger log=$DIR/logs/out -- sleep 1000" \
    'migrate nap logger to n1'
node n2 --listen 'tcp://127.0.0.1:*' --join "$(on n1 config | awk -F'\t' '$2 == "advertise" { print $3 }')"
expect_code 0 on n1 'wait nodes = 2' 'wait settled = true' 'migrate slow nap to n2 mode=cold timeout=1m'
[ -e "$DIR/cleaned" ] || fail "it was killed before it had cleaned up"
expect_code 0 on n1 'stop slow wait=no' 'signal slow KILL'
before=$(on n1 'pids logger')
mv "$DIR/logs" "$DIR/elsewhere"
on n1 'migrate logger to n2' >/dev/null 2>&1 && fail "it has moved without a place for its log"
expect "$before" on n1 'pids logger'

# What a program has said before it failed on the target of a move is kept.
expect_code 0 on n1 "start picky check='exec:rmdir $DIR/first/up' check.every=1h \
    -- sh -c 'mkdir $DIR/first || { echo one; echo two; exit 1; }; mkdir $DIR/first/up; exec sleep 1000'"
other=$([ "$(on n1 'children picky' | cut -f3)" = n1 ] && echo n2 || echo n1)
on n1 "migrate picky to $other mode=cold timeout=10s" >/dev/null 2>&1 && fail "it has moved"
has_kept() { on n1 'tail picky match=one' | cut -f2,5 | grep -qx "$other.one"; }
eventually has_kept

# A pinned job is replaced where it is, so it begins only once.
for node in n1 n2; do
    expect_code 0 on n1 'start pinned restart=temporary -- sleep 1000' "migrate pinned to $node" \
        'start pinned restart=temporary if_exists=replace -- sleep 1001' "assert child pinned node = $node" \
        'assert migrating = 0' 'stop pinned'
done

# An aborted move keeps no child on a node where it may not start.
expect_code 0 on n1 'stop all' 'start held -- sleep 1000' 'wait settled = true' 'migrations pause'
home=$(on n1 'children held' | cut -f3)
background drain on n1 "drain $home"
expect_code 0 on "$home" 'wait migrating = 1' 'migrations abort held' "undrain $home" 'migrations resume' \
    "start held not_on=$home if_exists=replace -- sleep 1000"
