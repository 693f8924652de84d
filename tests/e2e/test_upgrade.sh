#!/usr/bin/env bash
# A cluster is upgraded node by node from the first version, and back again: in every mixture of the two
# all children are there once, keep what they hold, and can be started and stopped from every node. The
# same for a state directory. The old program is built from the repository's history (old_program.sh).
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"
. "$PH_SOURCE_DIR/tests/lib/old_program.sh"

rule "the old program is built from the repository's history"
build_old
new_prochub=$prochub
nodes=(n1 n2 n3)
counters=40
processes=12

# version VERSION COMMAND…: runs it with that version of the program.
version()
{
    local program=${1}_prochub
    shift
    prochub=${!program} "$@"
}

# Each process holds a lock for as long as it lives: one that finds it taken runs twice, and says so.
program keep dash
program keepsleep sleep
cat >"$dir/keep" <<END
exec 9>>$dir/\$PROCHUB_ID.lock
flock -n 9 || echo "\$PROCHUB_ID" >>$dir/twice
exec $dir/bin/keepsleep 1000
END
: >"$dir/twice"

# numbers NODE: what the counters hold, in order of their ids.
numbers()
{
    local commands=() i
    for ((i = 1; i <= counters; i++)); do
        commands+=(-e "call c-$i get timeout=${patience}s")
    done
    at "$1" -o tsv "${commands[@]}" | tr '\n' ' '
}

# answers NODE: each version of `attach` is understood there, also about children that are elsewhere.
answers()
{
    local client i questions=(status nodes children 'stats' 'events' 'conflicts')
    for i in 1 2 3 4 5; do
        questions+=("child p-$i" "history p-$i" "logs p-$i" "child c-$i")
    done
    for client in old new; do
        version "$client" on "$1" "${questions[@]}"
        version "$client" exits_on 3 "$1" 'child nobody'
    done
}

# all_is_well: nothing was lost, reset or doubled, and every node starts, asks, signals, restarts and
# stops children anywhere.
all_is_well()
{
    local name next wanted
    wanted=$(seq -s ' ' "$counters")
    settled "${nodes[@]}"
    for name in "${nodes[@]}"; do
        same "$wanted " "$(numbers "$name")"
        same $((counters + processes)) "$(ask "$name" count 'v["count"]')"
        answers "$name"
    done
    for name in "${nodes[@]}"; do
        on "$name" "start new-$name-[1..9] module=counter" "call new-$name-7 inc" \
            "start job-$name-[1..3] -- $dir/bin/keepsleep 1000"
    done
    for name in "${nodes[@]}"; do
        next=n$((${name#n} % 3 + 1))
        on "$name" "signal job-$next-[1..3] CONT" "restart job-$next-[1..3]" "stop job-$next-[1..3]" \
            "stop new-$next-[1..9]"
    done
    settled "${nodes[@]}"
    agree "${nodes[@]}"
    same $processes "$(program_count keepsleep)"
    same "" "$(cat "$dir/twice")"
}

# replace NODE VERSION: it leaves, and comes back as that version.
replace()
{
    local name=$1 to=$2
    rule "$partition: $name goes on as the $to version"
    node_leave "$name"
    version "$to" start_node "$name" --hub "default:partition=$partition" --state "$dir/$name.$partition"
    all_is_well
}

for partition in diverge majority; do
    rule "$partition: three nodes of the old version"
    for name in "${nodes[@]}"; do
        version old start_node "$name" --hub "default:partition=$partition" --state "$dir/$name.$partition"
    done
    settled "${nodes[@]}"
    for name in "${nodes[@]}"; do
        commands=()
        for ((i = ${name#n}; i <= counters; i += 3)); do
            commands+=("start c-$i module=counter" "call c-$i inc $i timeout=${patience}s")
        done
        on "$name" "${commands[@]}"
    done
    on n1 "start p-[1..$processes] -- $dir/bin/keep $dir/keep"
    all_is_well
    for name in "${nodes[@]}"; do
        replace "$name" new
    done
    for name in "${nodes[@]}"; do
        replace "$name" old
    done
    on n1 'stop all'
    settled "${nodes[@]}"
    for name in "${nodes[@]}"; do
        node_leave "$name"
    done
done

# seen NODE: what is wanted, as people see it.
seen()
{
    at "$1" -o json -e children | value \
        'sorted((c["id"], c["state"], c["tags"], c["meta"], c["module"]) for c in v[0])' /dev/stdin
    ask "$1" 'child b' 'v["spec"]'
}

rule "a state directory goes from the old version to the new one and back"
version old node s --state "$dir/s.state"
on s 'start a-[1..50] module=counter tags=blue meta.owner=me restart=transient' 'stop a-[1..10]' \
    "start b env.X='1 2' shutdown=2s -- $dir/bin/keepsleep 1000"
wanted=$(seen s)
for step in new old new; do
    node_kill s
    version "$step" node s --state "$dir/s.state"
    on s 'wait settled = true' "start by-$step module=counter" "stop by-$step" 'restart b' count
    json 'v[4]["count"] == 41'
    same "$wanted" "$(seen s)"
done

rule "the logs of several children leave a node of the old version out, and say so"
node_order=()
version new start_node l1
version old start_node l2
settled l1 l2
on l1 "start say-[1..2] -- sh -c 'echo hello; exec $dir/bin/keepsleep 1000'" 'migrate say-1 to l1' \
    'migrate say-2 to l2'
has_said()
{
    exits_on 4 l1 'logs all'
    grep -q hello "$dir/out"
}
eventually "$patience" has_said
says 'node l2 is too old for the logs of several children'
"$prochub" attach "ipc://$dir/l1.d/c.sock" -e 'logs all follow' >"$dir/follow" 2>&1 &
own $!
eventually "$patience" grep -q 'node l2 is too old' "$dir/follow"
on l1 'stop all'
node_leave l2
node_leave l1

rule "a repeated job goes on after a node of the old version, which runs it once"
node_order=()
version new start_node j1
on j1 "start tick-[1..9] every=1h -- sh -c 'echo >>$dir/ticks'" 'wait count(where state = backoff) = 9'
version old start_node j2
settled j1 j2
on j2 'start late module=counter' 'call late inc'
node_leave j2
settled j1
on j1 "wait count(where state = backoff) = 9 timeout=${patience}s"
same 9 "$(ask j1 'registry tick-*' 'sum("every=1h" in c["spec"] for c in v)')"
ticks=$(wc -l <"$dir/ticks")
[ "$ticks" -le 18 ] || fail "9 jobs have run $ticks times in no hour"
