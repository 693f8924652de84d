#!/usr/bin/env bash
# When a node counts as ended, so that nobody waits for its lease. Each host is a network namespace, as in
# test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"
. "$PH_SOURCE_DIR/tests/lib/host_faults.sh"

strict=(--hub strict:partition=majority,majority.initial_size=3)
third=(--keys keys --listen tcp://0.0.0.0:7600 --advertise tcp://three:7600 --join tcp://10.0.0.1:7600 "${strict[@]}")

network 4
own_names files
names '10.0.0.3 three'
invited_node 1 "${strict[@]}"
invited_node 2 "${strict[@]}"
on_host 3 "$prochub" keygen keys "$(on_host 1 "$prochub" attach -e 'invite n3' 2>"$dir/err")" >/dev/null
host_node 3 n3 "${third[@]}"
hosts_settled strict 1 2 3
start_holders strict 12
holders strict >"$dir/all"
grep -q ' n3 ' "$dir/all" || fail "n3 runs nothing"
grep -v ' n3 ' "$dir/all" >"$dir/before"

for packets in 'tcp dport 7600' 'iifname eth0 meta l4proto tcp'; do
    rule "a node behind a firewall that resets ($packets) stops its children before the others start them"
    filter 3 "$packets reject with tcp reset"
    hosts_settled strict 1 2
    wait_on 1 'use strict' "wait count(where state = running) = 12 timeout=${patience}s"
    holders_kept strict "$dir/before"
    lose_nothing 3
    hosts_settled strict 1 2 3
done

rule "a copy of a node that gets its host name disturbs nothing, and takes its place when it has ended"
holders strict >"$dir/all"
cp -r "$dir/host3/keys" "$dir/host4"
names '10.0.0.4 three'
run_on 4 "$prochub" node --name n3 "${third[@]}" >/dev/null 2>"$dir/copy.err" &
node_pid[copy]=$!
own $!
eventually 20 says_on 1 'tcp://three:7600: a second node claims it'
holders_kept strict "$dir/all"
node_kill n3
on_host 4 "$prochub" attach --name n3 -e 'use strict' -e "wait nodes = 3 timeout=${patience}s" >"$dir/out"
wait_on 1 'use strict' "wait settled = true timeout=${patience}s"
holders_kept strict "$dir/before"
power_cut n1 n2 copy

rule "the end of a node is noticed before dead-after, also if its host refuses only after a second"
host_node 1 n1 --keys keys --listen tcp://10.0.0.1:7601 --dead-after 1h
host_node 2 n2 --keys keys --listen tcp://10.0.0.2:7601 --dead-after 1h --join tcp://10.0.0.1:7601
hosts_settled default 1 2
on_host 2 nft 'add table ip faults; add set ip faults seen { type inet_service; flags dynamic; }'
filter 2 'tcp flags syn tcp sport != @seen add @seen { tcp sport } drop'
node_kill n2
wait_on 1 'wait nodes = 1 timeout=30s'
