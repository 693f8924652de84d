#!/usr/bin/env bash
# Nodes that begin together with one list of seeds.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

# The last node has a heartbeat to come, also on a slow machine.
heartbeat_ms=60000 lease_ms=200000 dead_after_ms=240000
declare -A endpoint=()
seeds=()
for name in n1 n2 n3; do
    endpoint[$name]=tcp://127.0.0.1:$(free_port)
    seeds+=(--join "${endpoint[$name]}")
done

rule "two new nodes wait for the third one of their seeds, and no longer than it takes"
for name in n1 n2; do
    start_node $name --listen "${endpoint[$name]}" "${seeds[@]}"
done
for name in n1 n2; do
    on $name 'wait nodes = 2 timeout=20s'
    exits_on 5 $name 'wait settled = true timeout=500ms'
done
start_node n3 --listen "${endpoint[n3]}" "${seeds[@]}"
for name in n1 n2 n3; do
    on $name 'wait settled = true timeout=20s'
done
