#!/usr/bin/env bash
# Three hosts under constant traffic, while their links are cut, slowed and mended at random. The nodes
# have two hubs: `default` goes on on both sides of a cut, and has counters that merge; `strict` needs a
# majority, and has processes. PH_SECONDS=600 is the long form; PH_SEED chooses the faults.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"
. "$PH_SOURCE_DIR/tests/lib/host_faults.sh"

hosts=(1 2 3)
counters=9
processes=12
seconds=${PH_SECONDS:-60}
RANDOM=${PH_SEED:-1}

# ---- Traffic ----

# traffic HOST: increments the counters in turn, and notes each call before it and after its answer.
traffic()
{
    local id calls=0
    while [ ! -e "$dir/enough" ] && [ $SECONDS -lt $((seconds + 600)) ]; do
        id=sum-$((calls++ % counters + 1))
        echo "$id" >>"$dir/asked"
        if on_host "$1" "$prochub" attach -e "call $id inc timeout=5s" >/dev/null 2>>"$dir/calls.err"; then
            echo "$id" >>"$dir/answered"
        else
            echo "$id" >>"$dir/unanswered"
        fi
    done
}

# calls FILE [ID]: how many are noted there.
calls()
{
    grep -cx "${2:-.*}" "$dir/$1" || true
}

has_calls()
{
    [ "$(calls asked)" -ge "$1" ]
}

# go_on CALLS: until the hosts have made so many more.
go_on()
{
    eventually 300 has_calls $(($(calls asked) + $1))
}

# Each answered call has counted, and nothing has counted twice.
counts_are_true()
{
    local i least count most
    for ((i = 1; i <= counters; i++)); do
        least=$(calls answered "sum-$i")
        count=$(on_host 1 "$prochub" attach -e "call sum-$i get")
        most=$(calls asked "sum-$i")
        ((least <= count && count <= most)) || fail "sum-$i is $count after $most calls and $least answers"
    done
}

# ---- Faults of $host, whose neighbours are $next and $last ----

# may_restart NODES: a pattern of those whose processes the fault may cost.
may_restart()
{
    sed -i "/ $1 /d" "$dir/before"
}

# Nothing may be noticed but the delay, also by a child that moves meanwhile.
slow()
{
    local id=sum-$((1 + RANDOM % counters)) unanswered
    unanswered=$(calls unanswered)
    delay "$host" $((20 + RANDOM % 130))
    wait_on "$next" "migrate $id to n$host mode=hot" "migrate $id to n$last mode=hot"
    go_on 60
    same "$unanswered" "$(calls unanswered)"
}

# TCP may pause for longer than a lease.
lossy()
{
    may_restart 'n.'
    delay "$host" $((RANDOM % 50))
    lose "$host" "$next" $((5 + RANDOM % 20))
    lose "$last" "$host" $((5 + RANDOM % 20))
    go_on 60
}

# The other two take over.
unheard()
{
    may_restart "n$host"
    lose "$host" "$next" 100
    lose "$host" "$last" 100
    hosts_settled strict "$next" "$last"
    wait_on "$next" 'use strict' "wait count(where state = running) = $processes timeout=${patience}s"
    go_on $((RANDOM % 200))
}

cut_off()
{
    lose "$next" "$host" 100
    lose "$last" "$host" 100
    unheard
}

# One node reaches both ends of the cut, and goes on with one of them.
cut_pair()
{
    may_restart "n[$host$next]"
    lose "$host" "$next" 100
    lose "$next" "$host" 100
    wait_on "$last" 'use strict' "wait nodes = 2 timeout=${patience}s"
}

mend()
{
    local host
    for host in "${hosts[@]}"; do
        lose_nothing "$host"
        delay "$host" 0
    done
    # Calls between all hosts show that the connections have recovered; `settled` may be older.
    go_on 100
    hosts_settled strict "${hosts[@]}"
    hosts_settled default "${hosts[@]}"
}

# ---- The test ----

network 3
for host in "${hosts[@]}"; do
    delay_line "$host"
    invited_node "$host" --hub default --hub strict:partition=majority,majority.initial_size=3
done
hosts_settled default "${hosts[@]}"
hosts_settled strict "${hosts[@]}"
wait_on 1 "start sum-[1..$counters] module=counter args=merge=sum"
start_holders strict $processes
touch "$dir"/{asked,answered,unanswered}
callers=()
for host in "${hosts[@]}"; do
    traffic "$host" &
    own $!
    callers+=($!)
done

# Each kind comes once, so that a short run has all of them.
faults=(slow lossy unheard cut_off cut_pair)
for ((round = 0; round < ${#faults[@]} || SECONDS < seconds; round++)); do
    fault=${faults[round]:-${faults[RANDOM % ${#faults[@]}]}}
    host=$((1 + RANDOM % 3)) next=$((host % 3 + 1)) last=$((next % 3 + 1))
    rule "round $round: $fault, host $host"
    holders strict >"$dir/before"
    $fault
    mend
    eventually 20 runs holder $processes
    holders_kept strict "$dir/before"
    counts_are_true
done

rule "at rest the counts are true, and the nodes end as ever"
touch "$dir/enough"
wait "${callers[@]}"
for pid in "${callers[@]}"; do
    unset "owned[$pid]"
done
counts_are_true
report "$round faults, $(calls asked) calls, $(calls unanswered) of them without an answer"
for host in "${hosts[@]}"; do
    node_end "n$host"
done
