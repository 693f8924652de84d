#!/usr/bin/env bash
# A command that waits ends when what it waits for cannot come any more, and says why.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

node n1 --listen 'tcp://127.0.0.1:*' --dead-after 10m
n1=$LAST
seed=$(sed -n 's/.*listen \(tcp[^,]*\),.*/\1/p' "$DIR/n1.log")
node n2 --listen 'tcp://127.0.0.1:*' --join "$seed" --dead-after 10m
together() { on n1 'wait nodes = 2 and settled = true' || fail "two nodes"; }
together

# waiting NODE COMMAND...: they run there in the background, and the first one has answered.
waiting()
{
    local name=$1 words=()
    shift
    for command in "$@"; do
        words+=(-e "$command")
    done
    background waiting "$PROCHUB" attach --name "$name" "${words[@]}"
    waiting=$LAST
    eventually test -s "$DIR/waiting.out"
}

# ends_with CODE [REGEX]: those commands end by themselves, with that message.
ends_with()
{
    eventually is_gone "$waiting"
    expect_code "$1" wait "$waiting"
    [ $# = 1 ] || has "$2" "$DIR/waiting.log"
}

stop_the_hub()
{
    on n1 'hub stop default' || fail "hub stop"
    ends_with 3 'hub default has been stopped'
    on n1 'hub create default' >/dev/null
    together
}

# The end of a hub wakes those who wait, also if its last step changes nothing else.
on n1 'start far on=n2 -- sleep 1000' >/dev/null
for _ in {1..5}; do
    for command in 'wait children = 7 timeout=1h' 'status after=100000000'; do
        waiting n1 'echo begun' "$command"
        stop_the_hub
    done
done

# wait=exit ends with the hub of its node, while the job goes on elsewhere.
waiting n1 'start job on=n2 wait=exit -- sleep 1000'
stop_the_hub
on n1 'stop job' >/dev/null || fail "the job has not gone on"

# A node that has left does not take the job for ended.
waiting n1 'start job on=n2 wait=exit -- sleep 1000'
on n1 leave >/dev/null
ends_with 1 'job: this node has left the hub, and the job goes on'
on n1 "join $(sed -n 's/.*listen \(tcp[^,]*\),.*/\1/p' "$DIR/n2.log")" >/dev/null
together
on n1 'stop job' >/dev/null || fail "the job has not gone on"

# What another request runs under the id of a job is not the job, whether it ends or not.
node alone
for way in 'n1 n1' 'n1 n2' 'alone alone'; do
    read -r asked place <<<"$way"
    for other in 'restart=temporary -- true' '-- sleep 2000' 'every=1h -- true'; do
        waiting "$asked" "start job on=$place wait=exit -- sleep 1000"
        on "$asked" "start job on=$place if_exists=replace $other" >/dev/null
        ends_with 1 'job: another request changed its spec'
        on "$asked" 'stop job*' 'wait count(job*) = 0' >/dev/null
    done
done

# Neither if it has come and gone between two looks.
waiting n1 'start job on=n2 wait=exit -- sleep 1000'
freeze "$n1"
on n2 'start job on=n2 if_exists=replace wait=no restart=temporary -- true' >/dev/null
eventually on n2 'assert count(job*) = 0'
kill -CONT "$n1"
ends_with 1 'job: another request changed its spec'

# A job is followed through a restart and a move, also if it was started without a spec.
mkfifo "$DIR/go"
on n1 "start moved restart=temporary -- cat $DIR/go" 'stop moved' >/dev/null
waiting n1 'start moved wait=exit'
on n2 'restart moved' 'migrate moved to n1' 'migrate moved to n2' >/dev/null || fail "the job stays"
: >"$DIR/go"
ends_with 0

# What an alter hook makes of a job is no other spec.
printf '%s\n' '#!/bin/sh' 'cat >/dev/null' 'echo tags=made' 'echo env.CODE=0' >"$DIR/alter"
chmod +x "$DIR/alter"
for place in n1 n2; do
    on "$place" "hook add child_data_alter exec=$DIR/alter" >/dev/null
    expect_code 0 on n1 "start altered on=$place wait=exit env.CODE=1 -- sh -c 'exit \$CODE'"
done
