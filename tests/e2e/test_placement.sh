#!/usr/bin/env bash
# Placement as a user meets it: labels and weights of nodes, rules of children, and their errors.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

# nodes_of TARGET: the node of each child, sorted.
nodes_of()
{
    ask n1 "children $1" '" ".join(sorted(c["nodes"][0] for c in v))'
}

rule "a node without links follows rules, too, and says what is wrong with one"
node alone --label ssd
on alone 'start here module=echo on=label:ssd'
exits_on 4 alone 'start there module=echo on=n7'
grep -q 'no node matches on=n7' "$dir/out" "$dir/err" || fail "no reason"
exits_on 4 alone 'start pair-[1..2] each=yes module=echo on=%{alone,n7}'
exits_on 2 alone 'start there module=echo spread=zone'
on alone 'start later module=echo on=n7 retry=1m'
same backoff "$(ask alone 'child later' 'v["state"]')"
exits 2 "$prochub" --label 'a b' -e status

rule "labels and weights are known on every node"
printf 'node label=zone=b\nnode label=ssd weight=2\n' >"$dir/n2.conf"
start_node n1 --label zone=a
start_node n2 -c "$dir/n2.conf"
start_node n3 --label zone=c --label spot
settled n1 n2 n3
same 'n1 1 zone=a; n2 2 zone=b ssd; n3 1 zone=c spot' "$(ask n3 nodes \
    '"; ".join(sorted(" ".join([n["name"], str(n["weight"])] + n["labels"]) for n in v))')"

rule "plan promises no move to nodes that have given a child up"
on n1 'start frail module=crash max_restarts=0 retry=1h'
has_left()
{
    [ "$(nodes_of frail)" != "$1" ]
}
for _ in 1 2; do
    from=$(nodes_of frail)
    on n1 'send frail crash'
    eventually "$patience" has_left "$from"
    settled n1 n2 n3
done
same 1 "$(ask n1 "plan drain $(nodes_of frail)" 'v["homeless"]')"
on n1 'stop frail'

rule "processes start where their rules say, and a group spreads over the zones"
program service sleep
on n1 "start db-[1..3] on=label:ssd -- $dir/bin/service 1000" \
    "start web-[1..6] spread=label:zone -- $dir/bin/service 1000"
same 'n2 n2 n2' "$(nodes_of 'db-*')"
same 'n1 n1 n2 n2 n3 n3' "$(nodes_of 'web-*')"
runs service 9 || fail "$(program_count service) processes of 9 children"

rule "plan lists no move of a child that was given up and stays"
moves=$(ask n1 'plan join n4' 'v["moves"]')
on n1 'start dead-[1..60] max_restarts=0 -- sleep 1000' 'signal dead-* KILL' \
    'wait count(where state = failed and id =~ ^dead) = 60'
settled n1 n2 n3
same "$moves" "$(ask n1 'plan join n4' 'v["moves"]')"
on n1 'stop dead-*'

rule "plan knows the rules"
same 3 "$(ask n1 'plan leave n2' 'v["homeless"]')"
same 3 "$(ask n1 'plan drain n2' 'v["homeless"]')"
same 0 "$(ask n1 'plan join n4 label=zone=a' 'v["moves"]')"
same 1 "$(ask n1 'plan join n4 label=zone=d' 'v["moves"]')"

rule "plan counts what is still on a drained node, and a child says why"
on n1 'migrations pause'
at n1 -e 'drain n3' >/dev/null 2>&1 &
drain=$!
own $drain
is_draining()
{
    at n1 -e nodes | grep -q draining
}
eventually "$patience" is_draining
same 2 "$(ask n1 'plan leave n3' 'v["moves"]')"
ask n1 "child $(ask n1 'children node:n3' 'v[0]["id"]')" 'v["why"]' >"$dir/why"
says 'moves are paused' "$dir/why"
on n1 'undrain n3' 'migrations resume'
eventually "$patience" gone $drain
settled n1 n2 n3

rule "a child says that its rules forbid the node of its pin"
why_is()
{
    [ "$(ask n1 "child $1" 'v["why"]')" = "$2" ]
}
on n1 'start tied module=echo on=n1,n3' 'migrate tied to n1' 'start tied module=echo on=n3 if_exists=replace'
eventually "$patience" why_is tied \
    'the distribution gives it to n3, since it is pinned to n1, which its rules do not allow; it has on=n3'

rule "a child says that a drained node keeps it"
on n1 'stop tied' 'start kept module=echo on=n3'
at n1 -e 'drain n3' >/dev/null 2>&1 &
drain=$!
own $drain
eventually "$patience" why_is kept 'n3 is drained, but keeps it since no other node can take it; it has on=n3'
on n1 'stop kept' 'undrain n3'
eventually "$patience" gone $drain
settled n1 n2 n3

rule "children wait for their node, say so, and return with it"
node_leave n2
settled n1 n3
same 'n1 n1 n1 n3 n3 n3' "$(nodes_of 'web-*')"
same 'no node matches on=label:ssd' "$(ask n3 'child db-1' 'v["reason"]')"
runs service 6 || fail "$(program_count service) processes of 6 children"
start_node n2 -c "$dir/n2.conf"
settled n1 n2 n3
eventually "$patience" runs service 9
same 'n2 n2 n2' "$(nodes_of 'db-*')"

rule "a child that waits for the alter hook of its target has its place there, and moves once"
on n1 'stop all' 'start c-[1..450] module=counter spread=node'
printf '#!/bin/sh\ncat >/dev/null\n' >"$dir/alter"
chmod +x "$dir/alter"
for name in n2 n3; do
    on $name "hook add child_data_alter exec=$dir/alter"
done
settled n1 n2 n3
on n1 'drain n1'
settled n1 n2 n3
same '' "$(ask n1 'moves' '" ".join(m["id"] for m in v if m["id"][0] == "c" and m["from"] != "n1")')"
