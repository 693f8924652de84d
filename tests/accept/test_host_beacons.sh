#!/usr/bin/env bash
# The device by which a node sends and hears beacons. Each host is a network namespace, as in test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"

network 2
own_names files
names '10.0.0.2 n2.test'
beacon=239.255.7.7:7700
for host in 1 2; do
    on_host $host "$prochub" keygen keys >/dev/null
done
cp "$dir/host1/keys/node.pub" "$dir/host2/keys/allowed/n1.pub"
cp "$dir/host2/keys/node.pub" "$dir/host1/keys/allowed/n2.pub"
# The default route of host 2 leads to another network.
ip link add elsewhere up type veth peer name eth1 netns host2
on_host 2 ip addr add 10.0.1.2/24 dev eth1
on_host 2 ip link set eth1 up
on_host 2 ip route add default dev eth1

# beacon_node HOST OPTION…
beacon_node()
{
    host_node "$1" "n$1" --keys keys --beacon $beacon "${@:2}"
}

rule "a node that advertises a name uses the device at which it listens"
beacon_node 1 --listen tcp://10.0.0.1:7600
beacon_node 2 --listen tcp://10.0.0.2:7600 --advertise tcp://n2.test:7600
wait_on 1 'wait nodes = 2 timeout=20s'
node_end n2
