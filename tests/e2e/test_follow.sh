#!/usr/bin/env bash
# Those who watch: waits, events, status after a version; what they cost and how they end.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

node n1
node=$LAST

# `events follow` shows what comes, as it comes, and ends with its reader or its node.
background follow "$PROCHUB" attach -o jsonl -e 'events follow where type = mark'
attach 'dispatch mark payload=1' >/dev/null
eventually grep -q '"type":"mark"' "$DIR/follow.out"
expect_code 0 attach 'start w-[1..500] module=echo' 'dispatch mark payload=2' 'stop all'
eventually sh -c "[ \$(wc -l <\"$DIR/follow.out\") = 2 ]"

# since=SEQ gives what came after it.
last=$(attach 'events n=1' | cut -f1)
attach 'dispatch x' 'dispatch y' >/dev/null
expect $'x\ny' sh -c "\"$PROCHUB\" attach -e 'events since=$last' | cut -f3"
expect_code 0 attach 'events since=-5m'
expect_code 2 attach 'events since=yesterday'

# n= counts the events that the condition selects.
expect $'1\n2' sh -c "\"$PROCHUB\" attach -e 'events n=3 where type = mark' | cut -f7"
expect 2 sh -c "\"$PROCHUB\" attach -e 'events n=1 where type = mark' | cut -f7"

# A word that a state or kind never is gets a warning, since the check would always hold.
expect_code 0 attach 'assert count(where state = faild) = 0' 'count where kind != proces'
has 'state is never faild' "$DIR/err"
has 'kind is never proces' "$DIR/err"
expect_code 0 attach 'count where state = done or state =~ fail or kind = module'
[ ! -s "$DIR/err" ] || fail "a warning: $(cat "$DIR/err")"

# A session whose hub another one stops is told so, also while it waits. The name is taken until then.
attach 'hub create z' >/dev/null
background stale "$PROCHUB" attach -e 'use z' -e 'watch count'
eventually grep -qx 0 "$DIR/stale.out"
background waiter "$PROCHUB" attach -e 'use z' -e 'echo ready' -e 'wait children = 5 timeout=1h'
background follower "$PROCHUB" attach -e 'use z' -e 'echo ready' -e 'events follow'
eventually grep -qx ready "$DIR/waiter.out"
eventually grep -qx ready "$DIR/follower.out"
"$PROCHUB" attach -e 'use z' -e "start slow shutdown=1h stop_signal=CONT -- sleep 1000" >/dev/null
background stopper "$PROCHUB" attach -e 'hub stop z'
"$PROCHUB" attach -e 'use z' -e 'wait stopping = 1' >/dev/null
expect_code 4 attach 'hub create z'
"$PROCHUB" attach -e 'use z' -e 'signal slow KILL' >/dev/null
for session in stale waiter follower; do
    eventually grep -q 'hub z has been stopped' "$DIR/$session.log"
done

# status after=VERSION waits for a newer picture.
version=$("$PROCHUB" attach -o json -e status | sed 's/.*"version":\([0-9]*\).*/\1/')
expect_code 5 attach "status after=$version timeout=50ms"
background newer "$PROCHUB" attach -o json -e "status after=$version"
newer=$LAST
attach 'start a module=echo' >/dev/null
wait "$newer" || fail "status after"
has '"t":"status"' "$DIR/newer.out"

# Many open waits cost nothing while nothing changes.
WAITS=${PH_WAITS:-100}
for ((i = 0; i < WAITS; i++)); do
    background "wait$i" "$PROCHUB" attach -e 'wait child last state = running timeout=1h'
done
cpu()
{
    sed 's/.*) //' "/proc/$node/stat" | awk '{ print $12 + $13 }'
}
eventually sh -c "[ \$(ls /proc/$node/task | wc -l) -ge $WAITS ]"
expect_code 5 attach 'wait count = 99 timeout=500ms'
before=$(cpu)
expect_code 5 attach 'wait count = 99 timeout=2s'
used=$(($(cpu) - before))
[ "$used" -le 10 ] || fail "$WAITS waits cost $used ticks in 2 s"
attach 'start last module=echo' >/dev/null
for ((i = 0; i < WAITS; i++)); do
    eventually is_gone "${PIDS[-$((i + 1))]}"
done

# An interrupted wait ends at once, with 130; the node goes on.
background interrupted "$PROCHUB" attach -e 'wait count = 99 timeout=1h'
waiting=$LAST
eventually sh -c "ls -l /proc/$waiting/fd | grep -q socket"
kill -INT "$waiting"
wait "$waiting"
[ $? = 130 ] || fail "interrupted"

# The node's end ends who follows.
background wait "$PROCHUB" attach -e 'wait count = 99 timeout=1h'
waiting=$LAST
eventually sh -c "ls -l /proc/$waiting/fd | grep -q socket"
kill -TERM "$node"
wait "$waiting"
code=$?
[ $code = 6 ] || fail "a wait that the end of its node cuts short gives $code"
eventually is_gone "$node" # a second signal would end it without care
