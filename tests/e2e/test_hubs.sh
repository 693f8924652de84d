#!/usr/bin/env bash
# A configuration and its hubs: one is stopped, is left, refuses, or is made by the file.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

FILE=$DIR/prochub.conf
end_node() { kill "-${2:-TERM}" "$1"; wait "$1" 2>/dev/null; }
pid_of() { on "$1" "use $2" "pids $3" | tail -n 1; }

# The first hub stays the first one, also while it does not run.
printf '%s\n' 'hub create a' 'start web module=counter' 'hub create b' 'use b' 'start web module=kv' >"$FILE"
node n1 -c "$FILE"
N1=$LAST
before=$(pid_of n1 b web)
expect_code 0 on n1 'hub stop a'
has 'further commands are for the hub b' "$DIR/err"
expect_code 0 on n1 reload
expect_code 0 on n1 'assert child web module = counter' 'hub stop a' 'hub create a' reload
expect_code 0 on n1 'assert child web module = counter'
expect "$before" pid_of n1 b web

# Commands for a hub that is missing reach no other one, also with -k.
expect_code 3 "$PROCHUB" attach --name n1 --hub nosuch -k -e 'start stray module=kv'
expect_code 3 "$PROCHUB" attach --name n1 -k -e 'use nosuch' -e 'start stray module=kv' \
    -e 'hub set remember=7777' -e 'use b' -e 'start meant module=kv' \
    -e 'use $UNDEFINED' -e 'stop meant' -e 'use b' -e 'let c use' -e '$c nosuch' -e 'stop meant'
expect_code 0 on n1 'use a' 'assert count(stray) = 0' 'use b' 'assert count(stray) = 0' 'stop meant'
for hub in a b; do
    ! on n1 "use $hub" config | grep 7777 || fail "the options of $hub have changed"
done
echo 'use nosuch' >"$DIR/elsewhere"
expect_code 0 "$PROCHUB" attach --name n1 -k -e 'use b' -e 'try use nosuch' \
    -e "try source $DIR/elsewhere" -e 'assert count(web) = 1'

# A request that the gate holds fails when its hub ends.
expect_code 0 on n1 'use b' 'lock priority=50'
background held on n1 'use b' 'start late module=kv timeout=1h'
HELD=$LAST
expect_code 0 on n1 'use b' 'wait held = 1' 'hub stop b'
eventually is_gone "$HELD"
has 'stopping' "$DIR/held.log"

# The child of a removed line is not forgotten because a lock has discarded its stop.
echo 'hub create a' >"$FILE"
expect_code 0 on n1 'lock name=wall priority=50 discard'
expect_code 1 on n1 reload
expect_code 0 on n1 'assert count(web) = 1' 'unlock name=wall' reload 'assert count(web) = 0'
end_node "$N1"

# A line that is removed after a crash in the run that has applied it, in a hub that the file makes.
for round in new again; do
    printf '%s\n' 'hub create shop' 'start bad module=kv' 'wait nodes = 2 timeout=1h' >"$FILE"
    background n2 "$PROCHUB" node --name n2 -c "$FILE" --state "$DIR/n2"
    eventually on n2 'assert count(bad) = 1' "start $round module=kv" # which syncs the journal
    end_node "$LAST" KILL
    printf '%s\n' 'hub create shop' 'assert count(bad) = 0' >"$FILE"
    node n2 -c "$FILE" --state "$DIR/n2"
    expect_code 0 on n2 "wait count($round) = 1" 'assert count(bad) = 0'
    ! grep -q 'is false' "$DIR/n2.log" || fail "the child of a removed line has outlived the next line"
    end_node "$LAST"
done

# A node that has left starts no line anew.
printf '%s\n' 'start web module=kv' 'start off module=kv' >"$FILE"
options=(-c "$FILE" --listen 'tcp://127.0.0.1:*' --heartbeat 100ms --dead-after 4s --lease 3s)
node n3 "${options[@]}" --state "$DIR/n3"
N3=$LAST
options+=(--state "$DIR/n4" --join "$(on n3 config | awk -F'\t' '$2 == "advertise" { print $3 }')")
node n4 "${options[@]}"
expect_code 0 on n4 'wait nodes = 2' 'wait settled = true' 'stop off' leave reload 'assert count = 0' leave

# One that has stopped its hub keeps a stop in mind, and begins with that if the others are missing.
expect_code 0 on n4 "join ${options[-1]}" 'wait nodes = 2' 'wait settled = true' 'hub stop default'
end_node "$LAST"
end_node "$N3"
node n4 "${options[@]}"
expect_code 0 on n4 'wait child web state = running' 'wait child off state = stopped'
end_node "$LAST"

# A node asks about a removed line only after the `join` of its file.
echo 'start shared module=kv' >"$FILE"
node n7 -c "$FILE" --listen 'tcp://127.0.0.1:*'
join="join $(on n7 config | awk -F'\t' '$2 == "advertise" { print $3 }')"
printf '%s\n' 'start shared module=kv' "$join" >"$DIR/other.conf"
node n8 -c "$DIR/other.conf" --listen 'tcp://127.0.0.1:*' --state "$DIR/n8"
expect_code 0 on n8 'wait nodes = 2' 'wait settled = true' 'migrate shared to n7'
end_node "$LAST" KILL
sed -i 1d "$DIR/other.conf"
node n8 -c "$DIR/other.conf" --listen 'tcp://127.0.0.1:*' --state "$DIR/n8"
has 'shared is gone from the configuration, and stays: node n7 names it' "$DIR/n8.log"

# A `leave` raises the generation of a hub, and its successor gets a higher one all the same.
node n9 --listen 'tcp://127.0.0.1:*'
N9=$LAST
join="join $(on n9 config | awk -F'\t' '$2 == "advertise" { print $3 }')"
node n10 --listen 'tcp://127.0.0.1:*' --join "${join#join }"
expect_code 0 on n9 'hub create again' 'use again' 'start c-[1..12] module=counter'
settles=('wait nodes = 2' 'wait settled = true timeout=20s')
expect_code 0 on n10 'hub create again' 'use again' 'wait nodes = 2' leave "$join" 'wait nodes = 2' \
    'hub stop again' 'hub create again' 'use again' "${settles[@]}"

# The hubs that a node has had do not make its next one look younger: the options of the older one count.
for i in {1..20}; do printf '%s\n' "hub create h$i" "hub stop h$i"; done >"$DIR/many"
expect_code 0 "$PROCHUB" attach --name n9 "$DIR/many"
expect_code 0 on n9 'hub create aged migration=hot'
expect_code 0 on n10 'hub create aged migration=cold' 'use aged' "${settles[@]}"
on n10 'use aged' events | grep -q 'options_taken.*migration=hot' || fail "the younger hub has won"
end_node "$LAST"
end_node "$N9"

# Nobody can leave to a node that is lost.
node n5 --listen 'tcp://127.0.0.1:*'
N5=$LAST
node n6 --listen 'tcp://127.0.0.1:*' --join "$(on n5 config | awk -F'\t' '$2 == "advertise" { print $3 }')"
expect_code 0 on n6 'wait nodes = 2' 'wait settled = true'
end_node "$N5" KILL
expect_code 4 on n6 'wait nodes = 1' leave
expect_code 0 on n6 'quorum reset' leave
