#!/usr/bin/env bash
# No step of a hub does much, whatever happens to many children at once: 100,000 of them, 50,000 of which
# move. What is bounded is the work: how often a step comes to an entry of the hub's directory. How long a
# step takes is the machine's affair, too (`prochub bench steps`); that is reported.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

n=$(scaled 100000)
# A step looks at a slice of the children, each a few times. All at once would be as many as there are.
most=2000

# steps NODE WHAT
steps()
{
    on "$1" stats
    report "$1, $2: longest step $(value 'v[0]["step_max_ns"] // 1000') us ($(value 'v[0]["step_max_type"]')), by processor time $(value 'v[0]["step_max_cpu_ns"] // 1000') us ($(value 'v[0]["step_max_cpu_type"]')), p50 $(value 'v[0]["step_p50_ns"] // 1000') us"
    at_most "$(value 'v[0]["step_max_entries"]')" $most entries "$1, $2: most work of a step ($(value 'v[0]["step_max_entries_type"]'))"
}

rule "steps while $n children start over two nodes"
start_nodes n1 n2
settled n1 n2
on n1 "start w-[1..$n] module=counter timeout=120s"
settled n1 n2
steps n1 'start'
steps n2 'start'

rule "steps while half of the children move"
on n1 'drain n2'
report "drain of $(value 'v[0]["changed"]') children: $took ms"
settled n1 n2
steps n1 'move'
steps n2 'move'

rule "steps while a third node joins and gets its share"
start_node n3
on n1 'undrain n2'
settled n1 n2 n3
steps n1 'join'
steps n3 'join'

rule "steps while a node's children are taken over"
node_kill n3
settled n1 n2
steps n1 'takeover'
steps n2 'takeover'

rule "steps while all children are stopped"
on n2 'stop all'
settled n1 n2
steps n1 'stop'
steps n2 'stop'
