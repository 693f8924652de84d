#!/usr/bin/env bash
# One hub has one set of options: a node that comes with others takes the hub's and says so, `hub set`
# changes them on all nodes, and a configuration that says something new is such a `hub set`.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

# option NODE KEY: its value there.
option()
{
    ask "$1" config "[s[\"value\"] for s in v if s[\"scope\"] == \"default\" and s[\"key\"] == \"$2\"][0]"
}

# everywhere KEY VALUE NODE…
everywhere()
{
    local key=$1 value=$2 name
    shift 2
    for name in "$@"; do
        same "$value" "$(option "$name" "$key")"
    done
}

program service sleep
start_nodes n1 n2 n3
on n1 "start s-[1..12] -- $dir/bin/service 1000"
settled n1 n2 n3

rule "a node that comes back with other options runs nothing beside the others"
before=$(ask n1 'children' '" ".join(str(c["pid"]) for c in v if c["nodes"] == ["n1"])')
node_leave n3
start_node n3 --hub default:partition=majority,move.rate=100000
settled n1 n2 n3
runs service 12 || fail "$(program_count service) processes of 12 children"
same "$before" "$(ask n1 'children' '" ".join(str(c["pid"]) for c in v if c["nodes"] == ["n1"])')"
everywhere partition diverge n1 n2 n3

rule "… and says so: on standard error, in status and in an event"
grep -q 'prochub: hub default .*partition=diverge instead of majority' "$dir/n3.err" ||
    fail "standard error says nothing of it"
same 'partition=diverge instead of majority, move.rate=0 instead of 100000' \
    "$(ask n3 status '", ".join(sorted(v["options_taken"].split(", "), reverse=True))')"
same None "$(ask n1 status 'v["options_taken"]')"
same 1 "$(ask n3 'events where type = options_taken' 'len(v)')"

rule "hub set changes options on all nodes before it returns, and nothing is restarted"
pids=$(program_pids service | sort)
on n2 'hub set partition=majority lock.timeout=5s'
json 'v[0] == {"t": "hub_set", "name": "default", "changed": 2}'
everywhere partition majority n1 n2 n3
everywhere lock.timeout 5000 n1 n2 n3
for name in n1 n2 n3; do
    on $name quorum
    json 'v[0]["strategy"] == "majority" and v[0]["needed"] == 2 and not v[0]["partitioned"]'
done
same "$pids" "$(program_pids service | sort)"
on n1 'hub set default partition=majority'
json 'v[0]["changed"] == 0'

rule "what cannot be set is refused with its place and changes nothing"
exits_on 2 n1 'hub set lock.timeout=soon'
exits_on 2 n1 'hub set lock.timeot=5s'
exits_on 2 n1 'hub set'
exits_on 3 n1 'hub set shop lock.timeout=6s'
exits_on 2 n1 'hub set lock.timeout=6s partition=static'
exits_on 4 n1 'hub set lock.timeout=6s partition=static static.size=4 static.startup_confirm=true'
everywhere lock.timeout 5000 n1 n2 n3

rule "who comes later has them, too"
start_node n4
settled n1 n2 n3 n4
everywhere partition majority n4
everywhere lock.timeout 5000 n4
node_leave n4
settled n1 n2 n3

rule "with a state directory a configuration that says something new is a hub set"
start_node n4 --state "$dir/n4.state" --hub default:move.rate=50000
settled n1 n2 n3 n4
everywhere move.rate 0 n1 n4
node_leave n4
start_node n4 --state "$dir/n4.state" --hub default:move.rate=50000
settled n1 n2 n3 n4
everywhere move.rate 0 n1 n4
node_leave n4
start_node n4 --state "$dir/n4.state" --hub default:move.rate=60000
settled n1 n2 n3 n4
everywhere move.rate 60000 n1 n2 n3 n4
node_leave n4
settled n1 n2 n3

rule "so is the hub line of a configuration that is read again, and only what is new in it"
echo 'hub create default move.in_flight=100' >"$dir/conf"
start_node n4 -c "$dir/conf"
settled n1 n2 n3 n4
everywhere move.in_flight 16384 n1 n4
on n1 'hub set move.in_flight=300'
echo 'hub create default move.in_flight=100 migrate.timeout=20s' >"$dir/conf"
kill -HUP "${node_pid[n4]}"
eventually 20 grep -q 'the configuration ran$' "$dir/n4.err"
everywhere migrate.timeout 20000 n1 n2 n3 n4
everywhere move.in_flight 300 n1 n2 n3 n4

rule "a node alone has options that can be set, too"
node alone
on alone 'hub set lock.timeout=7s'
same 7000 "$(option alone lock.timeout)"

rule "hub set right after a join keeps the other options, in each hub of the node"
node old --listen 'tcp://127.0.0.1:*' --dead-after 30s --hub default --hub shop --hub later
node new --listen 'tcp://127.0.0.1:*' --dead-after 30s --hub default --hub shop
seed=$(ask old nodes 'v[0]["endpoint"]')
on old 'hub set shop move.rate=7' 'hub set later move.rate=7'
freeze "${node_pid[old]}"
on new "join $seed" 'hub create later'
for hub in shop later; do
    exits 5 at new -e "hub set $hub lock.timeout=5s timeout=200ms" # it stays in the queue
done
on new 'hub set shop move.rate=0 timeout=20s' # what changes nothing here does not wait
kill -CONT "${node_pid[old]}"
has_both()
{
    on old "use $1" config
    [ "$(value '{("lock.timeout", "5000"), ("move.rate", "7")} <= {(s["key"], s["value"]) for s in v[-1]}')" = True ]
}
eventually 20 has_both shop
eventually 20 has_both later

rule "orders that wait for a silent member take a time-out"
on new 'wait nodes = 2 timeout=20s'
freeze "${node_pid[old]}"
exits 5 at new -e 'undrain new timeout=200ms'
exits 5 at new -e 'migrations resume timeout=200ms'

rule "a node ends in order while a line of its configuration waits for the others"
printf 'echo waiting\nhub set move.rate=5\n' >"$dir/conf"
for by in signal command; do
    "$prochub" node --name late --control "ipc://$dir/late.d/c.sock" --listen 'tcp://127.0.0.1:*' \
        --dead-after 1m --join "$seed" -c "$dir/conf" >"$dir/$by" 2>&1 &
    late=$!
    own $late
    eventually 20 grep -q waiting "$dir/$by"
    if [ $by = signal ]; then kill -TERM $late; else on late shutdown; fi
    wait $late || fail "$by: exit code $?: $(cat "$dir/$by")"
done
kill -CONT "${node_pid[old]}"
