#!/usr/bin/env bash
# A move waits for a link that is full of messages. Its child works on, and `child` names the reason.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

why_is()
{
    [ "$(ask n1 'child c' 'v["why"]')" = "$1" ]
}

dead_after_ms=600000 lease_ms=500000
start_nodes n1 n2
settled n1 n2
on n1 'start c module=counter' 'start sink module=echo' 'migrate c to n1' 'migrate sink to n2' \
    'call c inc' 'wait settled = true'

rule "the child stays while the other node reads nothing"
kill -STOP "${node_pid[n2]}"
"$python" -c 'print(("send sink " + "x" * 50000 + "\n") * 500)' >"$dir/burst"
at n1 "$dir/burst" >/dev/null
on n1 'migrate c to n2 wait=no'
eventually "$patience" why_is 'it is pinned to n2, where it is not yet: its move waits for the backlog on the link'
same 2 "$(at n1 -e 'call c inc')"

rule "it moves with its state once the backlog is read"
kill -CONT "${node_pid[n2]}"
on n1 "wait count(node:n2) = 2 timeout=${patience}s"
same 2 "$(at n1 -e 'call c get')"
