#!/usr/bin/env bash
# Three hosts with addresses of their own on one network, each a network namespace: two of them linked by
# what the README says, then what only happens between machines.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"
. "$PH_SOURCE_DIR/tests/lib/host_faults.sh"

network 3

rule "the commands of the README link two hosts, and move a child with its state"
readme_hosts
wait_on 2 'wait nodes = 2 timeout=30s'
on_host 1 "$prochub" attach -o json -e 'child visits' >"$dir/out"
json 'v[0]["nodes"] == ["n2"] and v[0]["state"] == "running"'

rule "a third host is invited by the second one, and known to the first"
on_host 2 "$prochub" attach -e 'invite n3' >"$dir/line"
on_host 3 "$prochub" keygen keys "$(cat "$dir/line")" >/dev/null
host_node 3 n3 --keys keys --listen tcp://10.0.0.3:7600 --join tcp://10.0.0.2:7600
wait_on 1 'wait nodes = 3 timeout=30s'
wait_on 3 'wait settled = true timeout=30s'

rule "it had the key of the first one before it called there"
same 0 "$(refusals 1 handshake)"

rule "a state of 2 MiB moves over a network with small packets"
mtu 600
wait_on 1 'start blob module=blob args=2M' 'migrate blob to n3 mode=hot timeout=60s'
[[ $(on_host 2 "$prochub" attach -e 'call blob check') == "ok 2097152 "* ]] || fail "it arrived otherwise"

mtu 1500

rule "who has no key, one of its own making, or another node's name, is refused and counted"
on_host 3 "$prochub" keygen other >/dev/null
cp "$dir/host3/keys/allowed/n1.pub" "$dir/host3/other/allowed/"
host_node 3 n4 --keys other --listen tcp://10.0.0.3:7601 --join tcp://10.0.0.1:7600
eventually 20 refused 1 key
cp -r "$dir/host3/keys" "$dir/host3/copy"
host_node 3 n5 --keys copy --listen tcp://10.0.0.3:7602 --join tcp://10.0.0.1:7600
eventually 20 says_on 1 "its key is that of 'n3'"
exits 4 on_host 3 "$prochub" node --name n6 --listen tcp://10.0.0.3:7603
says 'prochub keygen'
wait_on 1 'assert nodes = 3'
node_end n4
node_end n5

rule "a caller that offers no key at all is counted"
before=$(refusals 1 handshake)
on_host 3 "$python" -c 'import socket
caller = socket.create_connection(("10.0.0.1", 7600), timeout=20)
caller.sendall(b"\xff" + bytes(8) + b"\x7f\3\0NULL" + bytes(48))
while caller.recv(4096):
    pass'
eventually 20 refused 1 handshake "$before"

rule "one address has 256 connections at most, and leaves room for others"
cat >"$dir/many.py" <<'END'
import contextlib, socket, sys
held = []
for _ in range(300):
    with contextlib.suppress(ConnectionResetError):
        held.append(socket.create_connection(("10.0.0.1", 7600)))
print("held", flush=True)
sys.stdin.read()
END
mkfifo "$dir/hold"
on_host 3 "$python" "$dir/many.py" <"$dir/hold" >"$dir/held" &
own $!
exec {hold}>"$dir/hold"
eventually 20 grep -q held "$dir/held"
eventually 20 refused 1 limit
wait_on 1 'assert nodes = 3'
exec {hold}>&-

rule "a host that hears the others, and is not heard, is replaced; then it comes back"
for host in 1 2; do
    lose 3 $host 100
done
wait_on 1 'wait nodes = 2 timeout=30s' 'wait settled = true timeout=30s'
for host in 1 2; do
    lose_nothing $host
done
wait_on 1 'wait nodes = 3 timeout=60s' 'wait settled = true timeout=60s'

rule "a host that vanishes without a word is replaced"
ip link set port3 down
wait_on 1 'wait nodes = 2 timeout=30s' 'wait settled = true timeout=30s' 'assert child blob state = running'
ip link set port3 up
wait_on 1 'wait nodes = 3 timeout=60s' 'wait settled = true timeout=60s'

rule "a revoked key is not heard any more, by any node"
on_host 2 "$prochub" attach -e 'key revoke n3' >/dev/null
wait_on 1 'wait nodes = 2 timeout=30s'
wait_on 2 'wait nodes = 2 timeout=30s'

rule "nodes find each other by datagrams on the network, over IPv4 and IPv6"
for beacon in 239.255.7.7:7700 '[ff02::7]:7700' 10.0.0.255:7700; do
    for host in 1 2; do
        node_end "n$host"
        host_node $host "n$host" --keys keys --beacon "$beacon" --listen "tcp://10.0.0.$host:7600"
    done
    wait_on 1 'wait nodes = 2 timeout=20s'
done
