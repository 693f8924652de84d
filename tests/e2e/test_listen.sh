#!/usr/bin/env bash
# Two nodes that began alone, with children of their own, become one hub: `listen` and `join`.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

FAST=(--heartbeat 100 --dead-after 4s --lease 3s)

node n1 "${FAST[@]}"
on n1 'start both module=counter' 'send both inc 5' 'start a-[1..300] module=counter' \
    'send a-7 inc 3' 'start web -- /bin/sleep 1000' >/dev/null || fail "start on n1"
node n2 "${FAST[@]}"
N2=$LAST
on n2 'start both module=counter' 'send both inc 7' 'start b-[1..300] module=counter' \
    'send b-7 inc 4' >/dev/null || fail "start on n2"

# What cannot be is refused, says what to do, and changes nothing.
expect_code 4 on n2 'join tcp://127.0.0.1:1'
has "first .listen 'tcp://127" "$DIR/err"
expect_code 4 on n1 'listen tcp://192.0.2.1:7600'
has 'prochub keygen' "$DIR/err"
expect_code 2 on n1 'listen tcp://127.0.0.1:* keys=keys'
expect_code 2 on n1 'listen nowhere'
expect '' on n1 'events where type = linked'

# The children keep running, with their processes, and no message is lost or refused meanwhile.
on n1 'pids web' >"$DIR/before"
for ((i = 0; i < 3000; i++)); do
    echo 'send a-1 inc'
done >"$DIR/sends"
background sends "$PROCHUB" attach --name n1 "$DIR/sends"
SENDS=$LAST
eventually on n1 'assert events > 0'
N1_AT=$(on n1 'listen tcp://127.0.0.1:*') || fail "listen on n1"
[[ $N1_AT =~ ^tcp://127\.0\.0\.1:[0-9]+$ ]] || fail "listen printed '$N1_AT'"
wait "$SENDS" || fail "a message was refused while the node began to listen"
expect 3000 on n1 'call a-1 get'
on n1 'pids web' >"$DIR/after"
cmp "$DIR/before" "$DIR/after" >&2 || fail "the process is another one"
expect_code 4 on n1 'listen tcp://127.0.0.1:*'
has "listens already, at $N1_AT" "$DIR/err"
on n1 config >"$DIR/out" && has "^node	advertise	$N1_AT		listen$" "$DIR/out"

# Both become one hub with the children of both. Of two instances the one that began first stays. No
# message is lost while children move to where they belong now.
for ((i = 0; i < 6000; i++)); do
    echo "send a-$((i % 60 + 101)) inc"
done >"$DIR/sends"
background sends "$PROCHUB" attach --name n1 "$DIR/sends"
SENDS=$LAST
on n2 'listen tcp://127.0.0.1:*' "join $N1_AT" 'wait nodes = 2' 'wait settled = true' >/dev/null ||
    fail "join"
wait "$SENDS" || fail "a message was refused while children moved"
for id in 101 120 140 160; do
    expect 100 on n1 "call a-$id get" # only a call from the same node is ordered after the messages
    expect 100 on n2 "call a-$id get"
done
for name in n1 n2; do
    on "$name" 'wait settled = true' || fail "$name does not settle"
    expect 602 on "$name" count
    expect 3 on "$name" 'call a-7 get'
    expect 4 on "$name" 'call b-7 get'
    expect 5 on "$name" 'call both get'
done

# What a node wanted before it listened is wanted by the hub: the other one takes it over.
kill -KILL "$N2"
on n1 'wait nodes = 1' 'wait settled = true' 'wait count(where state = running) = 602' >/dev/null ||
    fail "the children of n2 were lost"
on n1 'stop b-*' >/dev/null && expect 302 on n1 count
