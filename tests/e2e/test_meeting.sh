#!/usr/bin/env bash
# Commands of a node that has not met the others yet find the children and nodes of the hub.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

linked=(--listen 'tcp://127.0.0.1:*')
cc -shared -fPIC -I "$PH_SOURCE_DIR/engine" -o "$DIR/greeter.so" "$PH_SOURCE_DIR/docs/examples/greeter.c" || fail "cc"
node a "${linked[@]}"
a=$LAST
seed=$(on a config | awk -F'\t' '$2 == "advertise" { print $3 }')
guests=0

# guest COMMAND [CODE]: the first command of a new node. Node a answers only when that is about to
# run.
guest()
{
    local name=guest$((++guests))
    kill -STOP "$a"
    background "$name" "$PROCHUB" --name "$name" "${linked[@]}" --join "$seed" \
        -e 'echo asks' -e "$1" -e 'wait settled'
    eventually grep -qs asks "$DIR/$name.out"
    kill -CONT "$a"
    wait "$LAST"
    [ $? = "${2:-0}" ] || fail "$1: $(cat "$DIR/$name.log")"
}

for target in 'w-*' tag:web all node:a 'where state = running'; do
    expect_code 0 on a 'wait nodes = 1' 'start w-[1..20] module=counter tags=web on=a'
    guest "stop $target"
    expect 0 on a 'wait settled' 'count all'
done

expect_code 0 on a 'start c module=counter on=a' 'call c inc'
guest 'restart c*'
expect 0 on a 'call c get'
guest 'send c inc'
guest 'call c inc'
expect 2 on a 'call c get'
guest 'migrate c to a'
guest 'undrain a'
guest 'dispatch news to=a'
expect_code 0 on a 'stop c'
guest 'start c'
expect 1 on a 'wait settled' 'count c*'

# A start is judged by the nodes, children and options of the hub.
expect_code 0 on a 'start db module=counter on=a' 'start web module=counter on=a after=db' 'call db inc'
guest 'start db module=counter on=typo if_exists=replace' 4
has 'no node matches' "$DIR/guest$guests.log"
guest 'start db module=counter on=typo if_exists=replace wait=no'
guest 'start db module=counter on=a after=web if_exists=replace' 4
has 'db -> web -> db' "$DIR/guest$guests.log"
expect 1 on a 'call db get'
guest 'start patient module=echo on=late wait=no'
expect 1 on a 'count patient'
expect_code 0 on a 'stop patient' 'hub set distribution=guided'
guest 'start anywhere module=echo' 4
expect_code 0 on a 'hub set distribution=hash' "module load $DIR/greeter.so"
guest 'start g module=greeter on=a'
guest 'start h module=nobodys' 3

# A stop keeps their order.
expect_code 0 on a 'stop g db web' 'start db on=a -- sleep 1000' \
    "start web on=a after=db shutdown=200ms check='exec:test -e $DIR/deaf' -- sh -c 'trap \"\" TERM; : >$DIR/deaf; exec sleep 1000'" \
    'wait child web state = running'
guest 'stop db web'
stopped() { on a 'events where type = child_stopped' | grep -ow 'db\|web' | tail -n 2 | xargs; }
expect 'web db' stopped

# After `leave` and `join` it is the same.
node b "${linked[@]}" --join "$seed"
expect_code 0 on b 'wait count(c) = 1' leave
kill -STOP "$a"
expect_code 5 on b "join $seed" 'stop c* timeout=50ms'
has 'nothing was done: this node has not met the others' "$DIR/err"
expect_code 5 on b 'call c get timeout=50ms'
expect_code 5 on b 'migrate c to nobody timeout=50ms'
expect_code 0 on b 'stop x* wait=no'
has 'selects only the children that it knows' "$DIR/err"
kill -CONT "$a"
expect_code 0 on b 'stop c*'
expect 0 on a 'wait settled' 'count all'

# Starts that wait for a first quorum keep their order. A refusal is in the log, since nobody may wait for it.
majority=(--hub default:partition=majority,majority.initial_size=2)
node m "${linked[@]}" "${majority[@]}"
expect_code 0 on m 'start z wait=no module=echo after=y' 'start y wait=no module=echo after=z'
node n "${linked[@]}" "${majority[@]}" --join "$(on m config | awk -F'\t' '$2 == "advertise" { print $3 }')"
expect_code 0 on m 'wait child z state = running' 'assert count(y) = 0'
eventually grep -q 'y was not started or replaced: after: a circle' "$DIR/m.log"

# Without a hub there is no meeting to wait for.
expect_code 0 on b 'hub stop default'
for command in 'migrate c to a' 'stop c*' 'start c' 'call c get' 'drain a' 'undrain a' 'dispatch news to=a'; do
    expect_code 3 on b "$command"
done
