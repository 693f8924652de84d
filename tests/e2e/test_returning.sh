#!/usr/bin/env bash
# Nodes with one configuration and a state directory end and return, each time at a new port. So the
# seed of the second one works only once.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

cat >"$DIR/conf" <<END
start web off alive=0 -- sleep 1000
start once restart=temporary -- sh -c 'echo ran >>$DIR/runs'
END
declare -A pid
up()
{
    node "$1" --listen 'tcp://127.0.0.1:*' --state "$DIR/$1" -c "$DIR/conf" "${@:2}"
    pid[$1]=$LAST
}
down()
{
    kill "-${2:-TERM}" "${pid[$1]}"
    eventually is_gone "${pid[$1]}"
}
endpoint_of() { sed -n 's/.*listen \(tcp[^,]*\),.*/\1/p' "$DIR/$1.log"; }
meet() { eventually on "$1" "assert nodes = $2" 'assert settled = true'; }
nothing_came_back()
{
    expect web sh -c "'$PROCHUB' attach --name $1 -e children | cut -f1"
    expect ran cat "$DIR/runs"
}

up n1
seed=$(endpoint_of n1)
up n2 --join "$seed"
meet n2 2
on n1 'stop off' 'migrate web to n2' >/dev/null || fail "stop and migrate"
eventually on n1 'assert count = 1'
web=$(on n1 'pids web')

# The first node has no seed. It calls those to which it has handed over, and starts nothing before.
down n1
up n1
meet n1 2
nothing_came_back n1
expect "$web" on n1 'pids web'

# After a crash a node calls the members that its journal names.
down n2 KILL
up n2 --join "$seed"
meet n2 2

# A node with other seeds is meant for another cluster: it calls none of its former one.
node other --listen 'tcp://127.0.0.1:*'
up mover --join "$(endpoint_of n1)"
meet mover 3
down mover
: >"$DIR/empty"
node mover --listen 'tcp://127.0.0.1:*' --state "$DIR/mover" --join "$(endpoint_of other)" -c "$DIR/empty"
meet mover 2
on n1 'assert nodes = 2' || fail "the two clusters have met"

# A hub that only a command has created is missed.
on n1 'hub create extra' >/dev/null || fail "hub create"

# The node that ended last stays away. What was stopped or had ended stays so.
down n1
down n2
up n1 --heartbeat 100ms --dead-after 4s --lease 3s
meet n1 1
nothing_came_back n1
has 'begins without node n2' "$DIR/n1.log"
has 'hub extra does not run here' "$DIR/n1.log"

# The drain of a retired node can be taken back when nobody knows that node any more.
seed=$(endpoint_of n1)
up n3 --join "$seed" --heartbeat 100ms --dead-after 4s --lease 3s
meet n3 2
on n1 'drain n3' >/dev/null || fail "drain"
down n3
up n4 --join "$seed" --heartbeat 100ms --dead-after 4s --lease 3s
meet n4 2
expect_code 0 on n4 'undrain n3'
expect_code 3 on n4 'undrain n3'
