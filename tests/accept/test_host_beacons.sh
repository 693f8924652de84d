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

beacons_of_n1()
{
    on_host 1 "$prochub" attach -o json -e stats | value "v[0]['links']['beacon']['$1']" /dev/stdin
}

# n1_hears_more_than COUNT: its own beacons count, too.
n1_hears_more_than()
{
    [ "$(beacons_of_n1 heard)" -gt "$1" ]
}

rule "a node that advertises a name uses the device of the route"
on_host 2 ip route add ${beacon%:*} dev eth0
beacon_node 1 --listen tcp://10.0.0.1:7600
beacon_node 2 --listen tcp://10.0.0.2:7600 --advertise tcp://n2.test:7600
wait_on 1 'wait nodes = 2 timeout=20s'
node_end n2
on_host 2 ip route del ${beacon%:*} dev eth0

rule "a beacon that cannot be sent is told once, and not counted"
on_host 1 ip link del eth0
eventually 30 says_on 1 "$beacon: beacons cannot be sent there"
sent=$(beacons_of_n1 sent)
eventually 30 grep -q 'beacons cannot be sent there' "$dir/n1.err"
same "$sent" "$(beacons_of_n1 sent)"

rule "a device that is made anew carries beacons in both directions"
heard=$(beacons_of_n1 heard)
ip link add port1 up master bridge0 type veth peer name eth0 netns host1
on_host 1 ip addr add 10.0.0.1/24 dev eth0
on_host 1 ip link set eth0 up
eventually 20 n1_hears_more_than "$heard"
! says_on 1 'beacons cannot be sent' || fail "the reason has outlasted the failure"
same 1 "$(grep -c 'beacons cannot be sent there' "$dir/n1.err")"

rule "an address that comes after the start takes the beacons to its device"
on_host 2 ip addr del 10.0.0.2/24 dev eth0
beacon_node 2 --listen tcp://0.0.0.0:7601 --advertise tcp://10.0.0.2:7601
on_host 2 ip addr add 10.0.0.2/24 dev eth0
wait_on 2 'wait nodes = 2 timeout=30s'
