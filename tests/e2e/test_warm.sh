#!/usr/bin/env bash
# Replicas do not harm real programs that are healthy.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

node n1 --listen 'tcp://127.0.0.1:*' --hub default:redundancy=replica,replica.signal=active
N1=$LAST
node n2 --listen 'tcp://127.0.0.1:*' --hub default:redundancy=replica,replica.signal=active \
    --join "$(on n1 config | awk -F'\t' '$2 == "advertise" { print $3 }')"
for node in n1 n2; do on "$node" 'wait nodes = 2' 'wait settled = true' || fail "$node is alone"; done

# A copy may take longer than the watchdog allows. Without signs of life, copies are no excuse.
cat >"$DIR/copier.py" <<'END'
import os, select, socket, sys
slow, line = sys.argv[1] == "slow", socket.socket(fileno=int(os.environ["PROCHUB_SOCKET"]))
requests, notify = line.makefile("rwb", 0), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
def tell(text):
    notify.sendto(text, os.environ["NOTIFY_SOCKET"].replace("@", "\0", 1))
while True:
    if slow:
        tell(b"WATCHDOG=1")
    if not select.select([line], [], [], 0.1)[0]:
        continue
    request = requests.readline()
    if slow and request == b"copy\n":
        select.select([], [], [], 3)
        requests.write(b"error too slow\n")
    elif not request.startswith(b"state"):
        select.select([], [], [], 0.19 if request == b"copy\n" else 0)
        requests.write(b"ok\n")
END
expect_code 0 on n1 'hub set replica.model=active_passive replica.stream=200ms' \
    "start slow socket=yes watchdog=2s shutdown=1m wait=no -- python3 $DIR/copier.py slow" \
    "start mute socket=yes watchdog=500ms shutdown=2s wait=no -- python3 $DIR/copier.py mute"
has_had() { on n1 "timeline n=1000 where id = $1 and type = $2" | grep -q .; }
eventually has_had mute child_exited
eventually has_had slow stream_failed
! has_had slow child_exited || fail "the watchdog has ended a copy"
expect_code 0 on n1 'stop all' 'hub set replica.model=active_active'

# An active replica that does not catch SIGUSR1 does not get it.
expect_code 0 on n1 "start plain -- sleep 1000" 'wait settled = true' "migrate plain to n1" 'wait settled = true'
replica=$(on n2 "children plain scope=local" | grep -c .)
[ "$replica" = 1 ] || fail "n2 has no replica"
kill -KILL "$N1"
expect_code 0 on n2 "wait child plain node = n2 and child plain state = running" "signal plain TERM" \
    "wait child plain restarts > 0"
on n2 "history plain" >"$DIR/history"
has replica_promoted "$DIR/history"
! grep -q SIGUSR1 "$DIR/history" || fail "its promotion has killed it"
