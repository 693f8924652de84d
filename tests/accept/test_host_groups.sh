#!/usr/bin/env bash
# Names as in a container cluster: one for all nodes, and names that are late or unknown for a while.
# Each host is a network namespace, as in test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"
need ss

network 4
own_names files
for host in 1 2 3 4; do
    on_host $host "$prochub" keygen keys >/dev/null
done
for host in 1 2 3 4; do
    for other in 1 2 3 4; do
        cp "$dir/host$other/keys/node.pub" "$dir/host$host/keys/allowed/n$other.pub"
    done
done

end_nodes()
{
    local host
    for host in "$@"; do
        kill "${node_pid[n$host]}"
        wait "${node_pid[n$host]}" || fail "n$host has not ended well"
    done
}

rule "one name stands for all nodes, although the resolver gives each its neighbour first"
far=('' 10 11 130 131)
names 10.0.0.{10,11,130,131}' all.test'
for host in 1 2 3 4; do
    on_host $host ip addr add "10.0.0.${far[host]}/24" dev eth0
    on_host $host ip route replace 10.0.0.0/24 dev eth0 src "10.0.0.${far[host]}"
    host_node $host "n$host" --keys keys --listen "tcp://10.0.0.${far[host]}:7600" --join tcp://all.test:7600
done
hosts_settled default 1 2 3 4

rule "a node with keys knows its own address, where it would refuse itself"
names '10.0.0.10 self.test'
wait_on 1 'join tcp://self.test:7600'
eventually 20 says_on 1 'self.test:7600: that is this node itself'
end_nodes 1 2 3 4

named_node()
{
    host_node "$1" "n$1" --keys keys --listen tcp://0.0.0.0:7600 --advertise "tcp://n$1.test:7600" \
        --join tcp://n1.test:7600,tcp://n2.test:7600,tcp://n3.test:7600
}

# is_connected HOST ADDRESS
is_connected()
{
    [ -n "$(on_host "$1" ss -tnH state established dst "$2:7600")" ]
}

rule "nodes whose names have led to each other's addresses link once the names are right"
names '10.0.0.2 n1.test' '10.0.0.3 n2.test' '10.0.0.1 n3.test'
for host in 1 2 3; do
    named_node $host
done
for host in 1 2 3; do
    eventually 20 is_connected $host "10.0.0.$(((host + 1) % 3 + 1))"
done
eventually 20 says_on 1 'n3.test:7600: that is this node itself'
names '10.0.0.1 n1.test' '10.0.0.2 n2.test' '10.0.0.3 n3.test'
hosts_settled default 1 2 3

rule "a node that returns is called at its last address while its name is unknown"
names '10.0.0.1 n1.test' '10.0.0.3 n3.test'
end_nodes 2
named_node 2
hosts_settled default 1 2 3
