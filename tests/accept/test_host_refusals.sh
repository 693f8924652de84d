#!/usr/bin/env bash
# When a refused connection means that a node has ended. Each host is a network namespace, as in test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"
. "$PH_SOURCE_DIR/tests/lib/host_faults.sh"

network 3
for host in 1 2 3; do
    invited_node "$host" --hub strict:partition=majority,majority.initial_size=3
done
hosts_settled strict 1 2 3

rule "a node whose port a firewall refuses stops its children before the others start them"
start_holders strict 12
holders strict >"$dir/all"
grep -q ' n3 ' "$dir/all" || fail "n3 runs nothing"
grep -v ' n3 ' "$dir/all" >"$dir/before"
filter 3 'tcp dport 7600 reject with tcp reset'
hosts_settled strict 1 2
wait_on 1 'use strict' "wait count(where state = running) = 12 timeout=${patience}s"
holders_kept strict "$dir/before"
grep -q 'hub strict has lost node n3: ' "$dir/n1.err" || fail "n3 was taken for ended"
lose_nothing 3
hosts_settled strict 1 2 3
power_cut n1 n2 n3

rule "the end of a node is noticed before dead-after, also if its host refuses only after a second"
host_node 1 n1 --keys keys --listen tcp://10.0.0.1:7601 --dead-after 1h
host_node 2 n2 --keys keys --listen tcp://10.0.0.2:7601 --dead-after 1h --join tcp://10.0.0.1:7601
hosts_settled default 1 2
on_host 2 nft 'add table ip faults; add set ip faults seen { type inet_service; flags dynamic; }'
filter 2 'tcp flags syn tcp sport != @seen add @seen { tcp sport } drop'
node_kill n2
wait_on 1 'wait nodes = 1 timeout=30s'
