#!/usr/bin/env bash
# A node behind a router that translates addresses, and new keys for it while the hub runs. Each host is a
# network namespace, as in test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"
need nft

# Host 3 is the router. Host 2 is behind it, at an address to which host 1 has no route.
network 3
ip link set port2 netns host3
on_host 3 ip addr add 10.0.1.1/24 dev port2
on_host 3 ip link set port2 up
on_host 3 sysctl -q net.ipv4.ip_forward=1
on_host 3 nft 'add table ip nat
    add chain ip nat inward { type nat hook prerouting priority dstnat; }
    add chain ip nat outward { type nat hook postrouting priority srcnat; }
    add rule ip nat inward iifname eth0 tcp dport 7700 dnat to 10.0.1.2:7600
    add rule ip nat outward oifname eth0 snat to 10.0.0.3'
on_host 2 ip addr flush dev eth0
on_host 2 ip addr add 10.0.1.2/24 dev eth0
on_host 2 ip route add default via 10.0.1.1
behind=(--listen tcp://10.0.1.2:7600 --advertise tcp://10.0.0.3:7700 --join tcp://10.0.0.1:7600)

rule "a node that advertises the forwarded port joins, and takes a child with its state"
invited_node 1
on_host 2 "$prochub" keygen keys "$(on_host 1 "$prochub" attach -e 'invite n2' 2>"$dir/err")" >/dev/null
host_node 2 n2 --keys keys "${behind[@]}"
hosts_settled default 1 2
wait_on 1 'start c module=counter' 'migrate c to n1' 'call c inc 5' 'migrate c to n2 mode=hot'
same 5 "$(on_host 2 "$prochub" attach -e 'call c get')"

rule "its keys are replaced as docs/security.md says, and the child keeps its state"
on_host 2 "$prochub" keygen new >/dev/null
wait_on 1 "key allow n2 $(<"$dir/host2/new/node.pub")"
cp "$dir"/host2/keys/allowed/*.pub "$dir/host2/new/allowed/"
node_end n2
host_node 2 n2 --keys new "${behind[@]}"
hosts_settled default 1 2
old=$(<"$dir/host2/keys/node.pub")
allowed=$(<"$dir/host1/keys/allowed/n2.pub")
echo "${allowed/"$old"/revoked $old}" >"$dir/host1/keys/allowed/n2.pub"
wait_on 1 reload
eventually 20 grep -qF "revoked $old" "$dir/host2/new/allowed/n2.pub"
same 5 "$(on_host 1 "$prochub" attach -e 'call c get')"

rule "the old keys are refused from then on"
node_end n2
host_node 2 n2 --keys keys "${behind[@]}"
eventually 20 says_on 1 "its key may not link here: $old"
wait_on 1 'assert nodes = 1'
