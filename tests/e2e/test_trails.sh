#!/usr/bin/env bash
# Who follows logs gets each line once: of a burst, of a job's end, of a child that moves, and of a
# node that was away.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

FAST=(--heartbeat 100 --dead-after 6s --lease 5s)
node n1 --listen 'tcp://127.0.0.1:*' "${FAST[@]}"
n1=$LAST
seed=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")
second()
{
    node n2 --listen 'tcp://127.0.0.1:*' --join "$seed" "${FAST[@]}"
    n2=$LAST
    on n1 'wait nodes = 2 and settled = true' || fail "two nodes"
}
second

# follow NAME COMMAND [OPTION...]: on n1, until its first line has come.
follow()
{
    background "$1" "$PROCHUB" attach --name n1 "${@:3}" -e "$2"
    follower=$LAST
    eventually grep -q begun "$DIR/$1.out"
}

mkfifo "$DIR/go"
printf '%s\n' 'echo begun' "cat $DIR/go" 'seq -f %0200g "$1"' >"$DIR/job"

# All of a burst that fits the ring, also if the job has ended while the reader was behind.
for target in 'job' 'jo*'; do
    for place in n1 n2; do
        on n1 "start job on=$place restart=temporary log_bytes=16M -- sh $DIR/job 9000" >/dev/null
        rm -f "$DIR/pipe"
        mkfifo "$DIR/pipe"
        background reader sh -c "exec '$PROCHUB' attach --name n1 -e 'logs $target n=1 follow' >$DIR/pipe"
        exec {pipe}<"$DIR/pipe"
        read -r _ <&"$pipe"
        : >"$DIR/go"
        on n1 'wait count = 0' || fail "the job goes on"
        timeout "$SOON" sed 's/.* //' <&"$pipe" | cmp - <(seq -f %0200g 9000) >&2 ||
            fail "logs $target of a job on $place"
        exec {pipe}<&-
        on "$place" 'forget job' >/dev/null
    done
done

# Several children are followed until they have stopped, not only until they are told to.
# The child takes a second to stop: longer than a follower without children waits for last lines.
printf '%s\n' 'sleep 1000 &' "trap 'sleep 1; echo bye; exit' TERM" 'echo begun' wait >"$DIR/slow"
for place in n1 n2; do
    on n1 "start slow on=$place -- sh $DIR/slow" >/dev/null
    follow slow 'logs slo* follow'
    on n1 'stop slow' >/dev/null
    eventually is_gone "$follower"
    expect_code 0 wait "$follower"
    has 'bye$' "$DIR/slow.out"
    on "$place" 'forget slow' >/dev/null
done

# Ended children are shown if they are named.
on n1 'start a b j-[1..2] on=n1 wait=exit -- echo hello' >/dev/null
expect $'a | hello\nb | hello\nj-2 | hello' sh -c "'$PROCHUB' attach --name n1 -e 'logs a b j-[2..3]' | sort"

# One child is followed from node to node, as one JSON array.
on n1 "start w -- sh -c 'echo begun \$\$; exec sleep 1000'" 'migrate w to n2' >/dev/null
follow moved 'logs w follow' -o json
for place in n1 n2; do
    lines=$(grep -o begun "$DIR/moved.out" | wc -l)
    on n1 "migrate w to $place" >/dev/null
    eventually sh -c "[ \$(grep -o begun '$DIR/moved.out' | wc -l) -gt $lines ]"
done
kill -INT "$follower"
wait "$follower"
expect '3 3' python3 -c 'import json, sys
lines = [line["text"] for line in json.load(open(sys.argv[1]))]
print(len(lines), len(set(lines)))' "$DIR/moved.out"
has 'w is on node n1 now' "$DIR/moved.log"
on n1 'stop w' >/dev/null

# What a node writes while the link is down comes afterwards, and nothing twice.
on n1 'start stay on=n1 -- sleep 1000' \
    "start far on=n2 -- sh -c 'sh $DIR/job 1; cat $DIR/go; echo away; exec sleep 1000'" >/dev/null
follow away 'logs stay far follow'
: >"$DIR/go"
eventually grep -q '01$' "$DIR/away.out"
freeze "$n1"
on n2 'wait nodes = 1' || fail "n1 stays"
: >"$DIR/go"
eventually sh -c "'$PROCHUB' attach --name n2 -e 'logs far' | grep -q away"
kill -CONT "$n1"
eventually grep -q away "$DIR/away.out"
expect 3 grep -c . "$DIR/away.out"

# The end of a node is no interruption, and it is followed again when it is back.
on n1 'wait nodes = 2 and settled = true' || fail "two nodes"
all=$follower
follow single 'logs far follow'
background waiter "$PROCHUB" attach --name n2 -e 'echo begun' -e 'events follow'
waiter=$LAST
eventually grep -q node_up "$DIR/waiter.out"
kill -TERM "$n2"
for pid in "$follower" "$waiter"; do
    eventually is_gone "$pid"
    wait "$pid"
    [ $? = 6 ] || fail "the end of n2 is not a lost connection"
done
eventually is_gone "$n2"
second
eventually sh -c "[ \$(grep -c begun '$DIR/away.out') = 2 ]"
kill -INT "$all"

# When the hub stops, several children are followed until they have ended.
node lone
on lone 'hub create h' 'use h' "start slow -- sh $DIR/slow" >/dev/null || fail "no child"
background slow "$PROCHUB" attach --name lone -e 'use h' -e 'logs slo* follow'
follower=$LAST
eventually grep -q begun "$DIR/slow.out"
on lone 'hub stop h' >/dev/null
eventually is_gone "$follower"
expect_code 0 wait "$follower"
has 'bye$' "$DIR/slow.out"
