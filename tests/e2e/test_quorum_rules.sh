#!/usr/bin/env bash
# partition=static and partition=dynamic with the real program: what stops, and what commands say.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

# says TEXT: the last command has printed it.
says()
{
    grep -qF -- "$1" "$dir/out" "$dir/err" || fail "nothing says '$1'"
}

program service sleep
start_nodes n1 n2 n3
on n1 "start s-[1..6] -- $dir/bin/service 1000"
settled n1 n2 n3

rule "a strategy without its number names the cure"
exits_on 2 n1 'hub set partition=static'
says 'add static.size=N'
exits_on 2 n1 'hub create shop partition=dynamic'
says 'add dynamic.percent=P'

rule "a static quorum stops everything below its size, until that is lowered"
on n1 'hub set partition=static static.size=3 static.startup_confirm=true'
on n2 quorum
json 'v[0]["strategy"] == "static" and v[0]["needed"] == 3 and not v[0]["partitioned"]'
on n1 'plan leave n3'
json 'v[0]["ends_quorum"]'
exits 0 "$prochub" attach "ipc://$dir/n1.d/c.sock" -e 'plan leave n3'
says '`hub set static.size=2`'
node_kill n3
eventually 10 runs service 0
on n1 'wait count(where state = starting) > 0'
on n1 "pids $(ask n1 'children where state = starting' 'v[0]["id"]')"
says 'has no instance: '
exits_on 4 n1 'quorum reset'
says 'hub set static.size=2'
for more in static.size=20 'partition=majority majority.initial_size=30'; do
    exits_on 4 n1 "hub set $more"
    says 'on a node that has one'
done
on n1 'hub set static.size=2'
settled n1 n2
eventually 10 runs service 6

rule "a dynamic quorum returns when the lost nodes are older than the window"
on n1 'hub set partition=dynamic dynamic.percent=60 dynamic.window=1h'
node_kill n2
eventually 10 runs service 0
on n1 status
json 'v[0]["partitioned"] and v[0]["quorum_seen"] == 1 and v[0]["quorum_needed"] == 2'
on n1 'assert quorum_seen = 1 and quorum_needed = 2 and quorum_seen < quorum_needed'
on n1 'hub set dynamic.window=1s'
eventually 10 runs service 6

rule "a stop on a fenced node is accepted, with a warning that other nodes may run the child"
on n1 'stop s-1'
[ ! -s "$dir/err" ] || fail "a node with a quorum warns"
start_node n2
settled n1 n2
on n1 'hub set partition=static static.size=2'
node_kill n2
on n1 'wait partitioned = true' 'stop s-2'
grep -q 'this node is partitioned' "$dir/err" || fail "no warning"

rule "the cure that plan names lets the last node of a majority go on"
start_node n2
settled n1 n2
on n1 'hub set partition=majority majority.initial_size=3'
exits 0 "$prochub" attach "ipc://$dir/n1.d/c.sock" -e 'plan leave n2'
says '`quorum reset 1`'
on n1 'quorum reset 1'
on n2 shutdown
on n1 'wait nodes = 1 and running = 4 and partitioned = false'
