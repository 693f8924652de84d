#!/usr/bin/env bash
# Twenty nodes with keys on twenty hosts, each a network namespace as in test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"

hosts=({1..20})
counters=200
processes=40

# each_counter HOST MESSAGE: the distinct replies.
each_counter()
{
    seq -f "call c-%g $2" $counters | on_host "$1" "$prochub" attach -o tsv | sort -u
}

join_hosts()
{
    local host
    for host in "$@"; do
        invited_node "$host" --workers 1 --hub default:partition=majority --dead-after 6s --lease 5s
    done
}

network ${#hosts[@]}

rule "three hosts have children"
join_hosts 1 2 3
hosts_settled default 1 2 3
wait_on 1 "start c-[1..$counters] module=counter"
start_holders default $processes
same 7 "$(each_counter 2 'inc 7')"

rule "seventeen more know only the first; each takes a share, and no state is lost"
join_hosts "${hosts[@]:3}"
hosts_settled default "${hosts[@]}"
on_host 20 "$prochub" attach -o json -e children >"$dir/out"
json 'len({c["nodes"][0] for c in v[0]}) == 20'
same 7 "$(each_counter 20 get)"

rule "a child moves hot over all hosts"
for host in "${hosts[@]}"; do
    wait_on 1 "migrate c-1 to n$host mode=hot" 'call c-1 inc'
done
same 27 "$(on_host 9 "$prochub" attach -e 'call c-1 get')"

rule "five hosts vanish: their children run elsewhere, and no other is touched"
holders default | grep -vE ' n(1[6-9]|20) ' >"$dir/before"
for host in "${hosts[@]:15}"; do
    ip link set "port$host" down
done
hosts_settled default "${hosts[@]:0:15}"
wait_on 1 "wait count(where state = running) = $((counters + processes)) timeout=${patience}s"
holders_kept default "$dir/before"

rule "they come back"
for host in "${hosts[@]:15}"; do
    ip link set "port$host" up
done
hosts_settled default "${hosts[@]}"
eventually 20 runs holder $processes
holders_kept default "$dir/before"
