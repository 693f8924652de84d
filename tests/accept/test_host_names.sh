#!/usr/bin/env bash
# Nodes that name each other's hosts: names with several addresses, a host that moves to another address,
# and a name server that does not answer. Each host is a network namespace, as in test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"

network 2
own_names 'files dns'
names 'fd00::1 n1.test'
for host in 1 2; do
    on_host $host ip addr add fd00::$host/64 dev eth0 nodad
done
times=(--heartbeat "${heartbeat_ms}ms" --dead-after "${dead_after_ms}ms" --lease "${lease_ms}ms")

rule "the addresses of a name are tried in turn, and looked up again: nothing listens at the IPv6 one"
on_host 1 "$prochub" keygen keys >/dev/null
host_node 1 n1 --keys keys --listen tcp://10.0.0.1:7600 "${times[@]}"
on_host 1 "$prochub" attach -e 'invite n2' >"$dir/line" 2>"$dir/err"
on_host 2 "$prochub" keygen keys "$(cat "$dir/line")" >/dev/null
host_node 2 n2 --keys keys --listen tcp://0.0.0.0:7600 --advertise tcp://n2.test:7600 \
    --join tcp://n1.test:7600 "${times[@]}"
eventually 20 says_on 2 "no address of that host answers"
names 'fd00::1 n1.test' '10.0.0.1 n1.test' '10.0.0.2 n2.test'
wait_on 1 'wait nodes = 2 timeout=30s' 'start w-[1..20] module=counter' 'send w-7 inc 5'
wait_on 2 'wait settled = true timeout=30s'

rule "a name server that does not answer delays nothing else"
wait_on 1 'join tcp://unknown.test:7600'
eventually 60 says_on 1 unknown.test
wait_on 1 'assert nodes = 2'
[ -z "$(on_host 1 "$prochub" attach -e 'events where type = node_down')" ] || fail "n2 was lost meanwhile"

rule "a host that has moved is found at its new address, while both nodes run"
on_host 2 ip addr del 10.0.0.2/24 dev eth0
wait_on 1 'wait nodes = 1 timeout=30s'
on_host 2 ip addr add 10.0.0.22/24 dev eth0
names '10.0.0.1 n1.test' '10.0.0.22 n2.test'
wait_on 1 'wait nodes = 2 timeout=60s' 'wait settled = true timeout=60s'
wait_on 2 'wait settled = true timeout=60s'
[ "$(on_host 2 "$prochub" attach -e 'call w-7 get')" = 5 ] || fail "a child has lost its state"

rule "without keys no name is looked up"
exits 4 on_host 1 "$prochub" node --name n3 --listen 'tcp://127.0.0.1:*' --join tcp://n2.test:7600
says 'prochub keygen'
