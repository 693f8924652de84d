#!/usr/bin/env bash
# The commands that show the whole hub from any node, now and at a moment of the past.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

on() { "$PROCHUB" attach --name "$1" "${@:3}" -e "$2"; }
act() { on n1 "$1" >/dev/null || fail "$1"; }
# columns LIST COMMAND: those columns of what n1 answers, on one line.
columns() { on n1 "$2" | cut -f "$1" | tr '\t' ' ' | paste -sd,; }
shows() { [ "$(columns "$2" "$3")" = "$1" ]; }
# Events have whole milliseconds, so a moment keeps its distance from those before and after it.
moment() { tick && date -u +%FT%T.%3NZ && tick; }
# Nodes go on calling the port of a lost one, and the kernel may give it to a node of the next hub.
end_nodes()
{
    local pid
    kill -TERM "${PIDS[@]}" 2>/dev/null
    for pid in "${PIDS[@]}"; do
        eventually is_gone "$pid"
    done
    PIDS=()
}

node n1 --listen 'tcp://127.0.0.1:*'
seed=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")
node n2 --listen 'tcp://127.0.0.1:*' --join "$seed"
node n3 --listen 'tcp://127.0.0.1:*' --join "$seed"
n3=$LAST
act 'wait nodes = 3 ; wait settled = true'
empty=$(moment)

# CPU and memory are those of the whole tree, on whichever node: the shell itself only waits.
printf 'ballast = b"x" * (64 << 20)\nwhile True: pass\n' >"$DIR/hog.py"
act "start hog shutdown=200ms tags=a,b -- sh -c 'python3 $DIR/hog.py; true' ; start calm tags=b -- sleep 1000"
act 'start m-1 module=counter ; migrate hog m-1 to n2'
eventually shows 'hog n2' 1,2 'top where memory > 60M and cpu > 2%'
eventually shows 'hog,calm,m-1' 1 'top sort=-memory'
expect 'calm,hog,m-1' columns 1 'top sort=memory'
expect ' 1,a 1,b 2' columns 1,2 'top by=tag'
expect '{"t":"total","count":3}' on n1 'top limit=0' -o jsonl
act 'stop hog calm'
is_busy() { act 'send m-1 inc ; send m-1 inc' && shows m-1 1 'top where rate > 0'; }
eventually is_busy

# A log goes on across a move, and separators in it stay text.
echo 'first' >"$DIR/word"
act 'drain n1 ; drain n3'
act "start talk shutdown=200ms -- sh -c 'cat $DIR/word; exec sleep 1000' ; migrate talk to n2"
eventually shows 'n2 first' 2,5 'tail talk match=FIRST'
on_n2=$(moment)
printf 'not first\036\037\n' >"$DIR/word"
act 'undrain n1 ; undrain n3 ; migrate talk to n3'
eventually shows 'n2 first,n3 not first\\x1E\\x1F' 2,5 'tail talk match=first'
expect 'n2 first' columns 2,5 "tail talk match=first at=$on_n2"

# The flow counts more moves than are listed, also between two other nodes.
act 'start w-[1..1500] module=counter ; migrate w-* to n2 ; wait settled = true'
from_n2_to_n3() { on n1 "flow $*" | awk '$1 == "n2" && $2 == "n3" { print $3 }'; }
before=$(from_n2_to_n3)
unmoved=$(moment)
act 'migrate w-* to n3 ; wait settled = true'
expect $((before + 1500)) from_n2_to_n3
expect "$before" from_n2_to_n3 "at=$unmoved"
expect 'n2 n3 done' columns 2-4 'moves n=1'

act 'start bad module=crash max_restarts=0 ; migrate bad to n2 ; send bad crash'
act 'wait child bad state = failed ; lock name=deploy ; hook add x exec=/bin/true id=h'
expect 'bad,w-1500' columns 1 'top first=failures sort=-id limit=2'
expect 'n2 child_exited,n2 child_failed' columns 2,4 'timeline n=2 where trouble and id = bad'
seq=$(columns 3 'timeline n=1 where type = child_failed')
expect 'child_started,child_exited,child_failed' columns 4 "causes $seq node=n2"
night=$(moment)

expect '' columns 1 "top at=$empty"
expect 'm-1 n2 running,talk n2 running' columns 1-3 "top at=$on_n2"
expect 'n1 draining 0,n2 up 2,n3 draining 0' columns 1,2,4 "nodes at=$on_n2"

# The past is known although the child has been stopped, and a node has died with its history.
act 'unlock name=deploy ; hook remove h ; stop bad ; start late-[1..30] module=echo ; wait settled = true'
kill -KILL "$n3"
act 'wait nodes = 2 ; wait settled = true ; wait running = 1532'
expect_code 0 on n1 nodes -o jsonl
has '"name":"n3".*"state":"down".*"children":0,' "$DIR/out"
expect '' columns 1 "top at=$empty where id =~ late or not reason =~ presumed"
expect 'n2 2,n3 1501' columns 1,2 "top by=node at=$night where prefix != late"
has 'history of n3 at that time is missing' "$DIR/err"
expect 'bad n2 failed' columns 1-3 "top at=$night where unwell"
expect '3 1 10 deploy' columns 3,8,12,13 "status at=$night"
expect 'h x' columns 1,2 "hooks at=$night"

# Children that move in the millisecond of their start were not there before it.
quick=
for i in {1..50}; do quick+="start quick-$i module=echo ; migrate quick-$i to n$((i % 2 + 1)) ; "; done
act "$quick stop quick-*"
expect '' columns 1 "top at=$night where prefix = quick"
expect '' columns 1 "hooks at=$(moment)"
expect talk columns 1 "top at=$(moment) where id = talk and reason =~ '^taken over from n3'"
expect "$(columns 1-3 top)" columns 1-3 "top at=$(moment)"
expect $((before + 1500)) from_n2_to_n3

for wrong in 'top at=yesterday' 'top sort=size' 'top by=size' 'top w-1 at=-1s' 'causes x' \
    'top where cpu > much' 'activity step=0' 'activity step=90s' 'status at=-1s after=1'; do
    expect_code 2 on n1 "$wrong"
done
expect_code 3 on n1 'causes 99999999'

# A lost node keeps its children in `nodes` while no other one may take them over.
end_nodes
strict=(--listen 'tcp://127.0.0.1:*' --hub default:partition=static,static.size=2)
node stays "${strict[@]}"
node dies "${strict[@]}" --join "$(grep -om1 'tcp://[0-9.:]*' "$DIR/stays.log")"
expect_code 0 on stays 'wait nodes = 2 ; start w-[1..5] module=echo ; migrate all to dies'
kill -KILL "$LAST"
expect_code 0 on stays 'wait nodes = 1 and unknown = 5 ; nodes' -o jsonl
has '"name":"dies".*"state":"down".*"children":5,' "$DIR/out"
end_nodes

brisk=(--listen 'tcp://127.0.0.1:*' --heartbeat 100ms --dead-after 6s --lease 5s)
start_second()
{
    node back-b "${brisk[@]}" --join "$(grep -om1 'tcp://[0-9.:]*' "$DIR/back-a.log")"
    expect_code 0 on back-a 'wait nodes = 2 ; wait settled = true'
}
# past LIST COMMAND [MOMENT]: as `columns`, on back-a, for that moment or this one.
past() { on back-a "$2 at=${3:-$(moment)}" | cut -f "$1" | tr '\t' ' ' | paste -sd,; }

# A node that restarts takes the records of a stop and an undrain with it.
node back-a "${brisk[@]}"
start_second
expect_code 0 on back-a 'start g module=echo ; migrate g to back-a ; migrate g to back-b ; stop g'
expect_code 0 on back-a 'drain back-b'
expect_code 0 on back-b 'undrain back-b'
kill "$LAST" && wait "$LAST"
start_second
expect '' past 1 top
expect 'back-a up,back-b up' past 1,2 nodes

# The instance that gives way after a freeze is not the end of its child.
expect_code 0 on back-a 'start d-[1..12] module=counter ; wait settled = true'
kill -STOP "$LAST"
expect_code 0 on back-a 'wait nodes = 1 and running = 12'
kill -CONT "$LAST"
expect_code 0 on back-a 'migrations pause ; wait nodes = 2'
eventually eval "on back-a 'timeline where type = child_duplicate' | grep -q d-"
expect_code 0 on back-a 'wait settled = true'
expect '12 12' past 4,6 status

# A lock that is released does not hold the gate any more.
expect_code 0 on back-a 'lock name=a priority=5 ; lock name=c priority=5 ; unlock name=a'
locked=$(moment)
expect '5 c' past 12,13 status
expect_code 0 on back-a 'unlock name=c'
expect '5 ' past 12,13 status "$locked"
end_nodes

# The restarts of `activity` are those of crashes, also before `alive=`, and not the runs of a job.
node loop
on loop 'start bad alive=1m max_restarts=1 backoff=1ms wait=no -- false ; wait failed = 1' >/dev/null
on loop 'start job every=100ms -- true' >/dev/null
eventually eval "on loop 'history job' | grep 'instance 3'"
restarts() { on loop 'activity step=1m' -o jsonl | sed 's/.*"restarts":\[\([^]]*\).*/\1/' | tr , +; }
expect 1 echo $(($(restarts)))

# A moment whose events a mass operation has pushed out is answered with a warning.
node full --listen 'tcp://127.0.0.1:*'
on full 'lock name=old priority=1 for=1h ; migrations pause' >/dev/null
long=$(printf 'x%.0s' {1..200})
on full "start $long-[1..12000] module=echo" >/dev/null
before_stop=$(moment)
expect_code 0 on full "nodes at=$before_stop"
[ ! -s "$DIR/err" ] || fail "$(cat "$DIR/err")"
on full "stop all ; start $long-[1..12000] module=echo" >/dev/null
for verb in 'top by=node' nodes status; do
    expect_code 0 on full "$verb at=$before_stop"
    has 'history is whole only since' "$DIR/err"
done
expect_code 0 on full "hooks at=$before_stop"
has 'events are no longer kept' "$DIR/err"

# What was set before the dropped events still holds after them.
full=$(moment)
settings() { on full "status at=$full" -o jsonl | grep -o '"paused.*"holder":[^,]*'; }
expect '"paused":true,"level":1,"holder":"old"' settings
on full 'unlock name=old ; migrations resume' >/dev/null
expect '"paused":true,"level":1,"holder":null' settings

# A lock that has expired holds the gate no more, also with the longest name and at the same level.
on full "lock name=${long:0:64} priority=1 for=300ms ; lock name=other priority=1 for=1h" >/dev/null
has_expired() { on full 'events where type = gate_expired' | grep -q xxx; }
eventually has_expired
full=$(moment)
on full 'unlock name=other' >/dev/null
[[ $(settings) =~ \"level\":1,\"holder\":(null|\"other\")$ ]] || fail "the gate was $(settings)"
