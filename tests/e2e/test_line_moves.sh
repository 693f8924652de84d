#!/usr/bin/env bash
# A line that goes from the configuration of one node to that of another, over a slow link.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

heartbeat_ms=1000 lease_ms=20000 dead_after_ms=30000
echo 'start z on=n2 module=counter' >"$dir/n1.conf"
: >"$dir/n2.conf"
start_behind n2 -c "$dir/n2.conf"
start_behind n1 -c "$dir/n1.conf"
on n2 'wait child z state = running'
settled n1 n2

rule "when a reload has dropped a line, it is new to the other node"
link n1 'delay 200'
link n2 'delay 200'
cp "$dir/n1.conf" "$dir/n2.conf"
: >"$dir/n1.conf"
on n1 reload
on n2 reload "wait child z state = running timeout=20s"

rule "also to a node that is slower than a third one, and still sees the child run"
link n1 'delay 0'
: >"$dir/n2.conf"
on n2 reload
echo 'start y on=n1 module=counter' >"$dir/n1.conf"
start_node n3
on n1 reload
settled n1 n2 n3
link n2 'delay 300'
cp "$dir/n1.conf" "$dir/n2.conf"
: >"$dir/n1.conf"
on n1 reload
on n2 reload
on n1 "wait child y state = running timeout=20s"
