#!/usr/bin/env bash
# Which children a command acts on, when some are stopped, have ended or run on another node.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

node n1 --listen 'tcp://127.0.0.1:*'
expect_code 0 on n1 "start job wait=exit -- sh -c 'echo ran >>$DIR/runs'" 'start w-[1..3] module=counter tags=w' 'stop w-3'
untouched() { on n1 'assert child w-3 state = stopped and child job state = done' && expect ran cat "$DIR/runs"; }

# A condition also holds for children that are named, and selects stopped ones only if it asks for them.
for command in 'restart job w-[1..3] where state = failed' 'forget job w-3 where state = failed' \
    'restart where state != running' 'restart all where tag = w' 'restart where state != stopped' \
    'restart where not state = done'; do
    expect_code 0 on n1 "$command"
    untouched || fail "$command has touched them"
done
expect 2 on n1 'count where state != stopped'
expect_code 2 on n1 'start all where tag = none'
has 'takes no condition' "$DIR/err"
untouched || fail "start has not heeded its condition"
expect_code 0 on n1 'restart where not state != stopped or id = job' 'assert child w-3 state = running' 'stop w-3' \
    'restart w-3 where tag = w' 'assert child w-3 state = running'
expect ran cat "$DIR/runs"
expect_code 2 on n1 'migrations where id = w-1'

# Options count also for children that start as they were.
cp /bin/sleep "$DIR/program"
expect_code 0 on n1 "start lost -- $DIR/program 1000" 'stop lost w-3'
rm "$DIR/program"
expect_code 4 on n1 'start w-1 if_exists=fail'
on n1 'start w-3 lost on_failure=rollback' >/dev/null 2>&1 && fail "a missing program has started"
expect_code 0 on n1 'assert child w-3 state = stopped and child lost state = stopped'

# For memory, m is no minute.
expect_code 0 on n1 'start small -- sleep 1000'
is_sampled() { on n1 'top small where memory > 600k' | grep -q small; }
eventually is_sampled
expect '' on n1 'top small where memory > 10m'

node n2 --listen 'tcp://127.0.0.1:*' --join "$(on n1 config | awk -F'\t' '$2 == "advertise" { print $3 }')"
for node in n1 n2; do on "$node" 'wait nodes = 2' 'wait settled = true' || fail "$node is alone"; done

# No condition can be tested on a child that another node remembers.
expect_code 0 on n1 'start far module=counter on=n2' 'stop far'
expect_code 3 on n1 'restart far where state = failed'
expect 0 on n1 'count far'

expect_code 0 on n1 'assert count(where queue > 0) = 0'
has 'children on other nodes have no queue here' "$DIR/err"

# A plan begins where the children are.
expect_code 0 on n1 'start m-[1..40] module=counter' 'drain n2' 'migrations pause' 'undrain n2'
expect_code 0 "$PROCHUB" attach --name n1 -o json -e 'plan drain n2'
has '"moves":0[,}]' "$DIR/out"

# `unlock` releases only what this session has locked.
expect_code 0 on n1 'hub create other' 'use other' 'lock name=deploy'
expect_code 0 on n1 'lock name=deploy' 'use other' unlock 'assert locked' 'use default' 'assert not locked'
background first on n1 'lock name=short for=10ms' 'wait not locked' 'echo over' 'wait holder = short' unlock
FIRST=$LAST
eventually grep -q over "$DIR/first.out"
expect_code 0 on n1 'lock name=short'
wait "$FIRST" && fail "the lock of another session was released"
has 'another one has its name' "$DIR/first.log"
expect_code 0 on n1 'unlock name=short'

# A custom event says nothing about the hub, whatever its name.
expect_code 0 on n1 'dispatch partitioned' 'dispatch node_down payload=ghost'
past() { "$PROCHUB" attach --name n1 -o json -e 'sleep 2ms' -e "$1 at=-1ms"; }
expect_code 0 past status
has '"partitioned":false' "$DIR/out"
! past nodes | grep -q ghost || fail "a custom event has made a node"
expect '' on n1 'timeline where trouble and type = partitioned'
! grep -q 'cut off' "$DIR/n1.log" "$DIR/n2.log" || fail "a custom event is logged as a partition"
