#!/usr/bin/env bash
# What a node says about seeds that it cannot link with. Each host is a network namespace, as in test_hosts.sh.
. "${PH_SOURCE_DIR:?}/tests/lib/own_network.sh"
. "$PH_SOURCE_DIR/tests/lib/host_faults.sh"

network 3

rule "a seed that drops all packets, or has no route, is told from a closed port, and none causes a warning"
invited_node 1
lose 2 1 100
invited_node 2
wait_on 2 'join tcp://10.9.9.9:7600' 'join tcp://10.0.0.3:7600'
eventually 20 says_on 2 'tcp://10.9.9.9:7600: nothing answers there'
eventually 20 says_on 2 'tcp://10.0.0.3:7600: nothing listens there'
eventually 20 says_on 2 'tcp://10.0.0.1:7600: nothing answers there'
lose_nothing 1
wait_on 2 'wait nodes = 2 timeout=30s'
! says_on 2 'tcp://10.0.0.1:7600: ' || fail "the reason has outlasted the link"
same '' "$(on_host 2 "$prochub" attach -e 'events where type = link_failed')"

rule "a node that allows no other key says so, and links once it does"
on_host 3 "$prochub" keygen keys >/dev/null
wait_on 1 "key allow n3 $(cat "$dir/host3/keys/node.pub")"
host_node 3 n3 --keys keys --listen tcp://0.0.0.0:7600 --advertise tcp://10.0.0.3:7600 \
    --join tcp://127.0.0.1:7600,tcp://10.0.0.1:7600
eventually 20 says_on 3 'tcp://127.0.0.1:7600: that is this node itself'
eventually 20 says_on 3 'tcp://10.0.0.1:7600: this node allows the key of no other one'
eventually 20 grep -q 'no link with tcp://10.0.0.1:7600: this node allows' "$dir/n3.err"
wait_on 3 "key allow n1 $(cat "$dir/host1/keys/node.pub")" 'wait nodes = 3 timeout=30s'
