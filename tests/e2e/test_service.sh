#!/usr/bin/env bash
# A node as a service: what its manager hears, its deadline, process 1, closed descriptors.
source "$PH_SOURCE_DIR/tests/lib/e2e.sh"

background manager python3 -uc '
import socket, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(sys.argv[1])
while True:
    print(manager.recv(4096).decode())' "$DIR/notify"
eventually test -S "$DIR/notify"
heard=$DIR/manager.out
has_heard() { [ "$(grep -c -- "$2" "$heard")" -ge "$1" ]; }
pid_of() { attach "pids $1" | cut -f3; }

# READY does not wait for a child that never is, and children know nothing of the manager.
cat >"$DIR/conf" <<END
hub create default shutdown.timeout=100s
start never ready=notify stdin=open -- cat
start plain alive=0 stdin=open -- cat
END
background one env NOTIFY_SOCKET="$DIR/notify" WATCHDOG_USEC=150000 "$PROCHUB" node -c "$DIR/conf"
one=$LAST
eventually has_heard 1 READY=1
expect 2 attach count
eventually has_heard 1 '^STATUS=2 children, 1 starting, 1 running$'
expect_code 1 grep -zE '^(NOTIFY_SOCKET|WATCHDOG)' "/proc/$(pid_of plain)/environ"

# The watchdog is fed under a lock, and while a reload waits.
attach 'lock priority=100' >/dev/null
echo 'wait locked = false timeout=1h' >>"$DIR/conf"
kill -HUP $one
eventually has_heard 1 RELOADING=1
eventually has_heard $(($(grep -c WATCHDOG=1 "$heard") + 3)) WATCHDOG=1
! has_heard 2 READY=1 || fail "ready before the reload has ended"
attach 'unlock name=all' >/dev/null
eventually has_heard 2 READY=1

echo nonsense >>"$DIR/conf"
expect_code 1 attach reload
eventually has_heard 1 '^STATUS=.*the last reload failed'
kill -TERM $one
expect_code 0 wait $one
eventually has_heard 1 '^EXTEND_TIMEOUT_USEC=125000000$'
order=$(cut -d= -f1 "$heard" | grep -v 'STATUS\|WATCHDOG' | xargs)
reload="RELOADING MONOTONIC_USEC READY"
[ "$order" = "READY $reload $reload STOPPING EXTEND_TIMEOUT_USEC" ] || fail "heard: $order"

# A watchdog that is meant for another process is not fed. Closed descriptors do no harm.
fed=$(grep -c WATCHDOG=1 "$heard")
background two env NOTIFY_SOCKET="$DIR/notify" WATCHDOG_USEC=1000 WATCHDOG_PID=1 \
    sh -c 'exec "$0" node --hub default:shutdown.timeout=100ms <&- >&- 2>&-' "$PROCHUB"
two=$LAST
eventually has_heard 4 READY=1

# What does not let go is forced.
attach "start stubborn shutdown=1h stdin=open -- sh -c 'trap \"\" TERM; : >$DIR/deaf; cat'" >/dev/null
eventually test -e "$DIR/deaf"
stubborn=$(pid_of stubborn)
kill -TERM $two
eventually has_heard 2 STOPPING=1
expect "$fed" grep -c WATCHDOG=1 "$heard"

# Meanwhile process 1: it reaps a child that it has not started, and obeys SIGTERM.
mkfifo "$DIR/go"
background init unshare --user --map-root-user --pid --fork --kill-child --mount-proc \
    sh -c 'cat "$1/go" & exec "$0" node --name init -e "start p stdin=open -- cat"' "$PROCHUB" "$DIR"
outer=$LAST
eventually grep -q 'is ready.*pid 1$' "$DIR/init.log"
init=$(pgrep -P $outer)
eventually pgrep -P "$init" -x cat
orphan=$(pgrep -P "$init" -x cat)
: >"$DIR/go"
eventually test ! -e "/proc/$orphan"
expect_code 0 "$PROCHUB" attach --name init -e 'signal p KILL' -e 'wait child p restarts = 1'
kill -TERM "$init"
expect_code 0 wait $outer

SOON=60 eventually is_gone $two
expect_code 0 wait $two
eventually is_gone "$stubborn"

# A node that is ended during its first configuration says so, and asks for time, too.
printf '%s\n' 'start a module=counter' 'wait count = 2 timeout=1h' >"$DIR/waits"
background early env NOTIFY_SOCKET="$DIR/notify" "$PROCHUB" node --name early -c "$DIR/waits"
eventually on early 'assert count = 1'
kill -TERM "$LAST"
expect_code 0 wait "$LAST"
has 'node early ends: Terminated' "$DIR/early.log"
has 'node early has ended' "$DIR/early.log"
eventually has_heard 3 EXTEND_TIMEOUT_USEC
