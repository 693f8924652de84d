#!/usr/bin/env bash
# `start` and `restart` of children that were stopped on another node.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

# The pause of a node below must not count as its death.
node n1 --listen 'tcp://127.0.0.1:*' --dead-after 1m
SEED=$(on n1 config | awk -F'\t' '$2 == "advertise" { print $3 }')
node n2 --listen 'tcp://127.0.0.1:*' --join "$SEED" --dead-after 1m
N2=$LAST
for node in n1 n2; do on "$node" 'wait nodes = 2' 'wait settled = true' || fail "$node is alone"; done

# A stopped child comes back as it was from every node, not only from the one that remembers it.
for from in n1 n2; do
    for id in back-1 back-2 back-3 back-4; do
        on n1 "start $id module=counter tags=old" "stop $id" >/dev/null || fail "$id does not start"
        on "$from" "start $id" >/dev/null || fail "$from does not start $id again"
        [ "$(on "$from" 'count tag:old')" = 1 ] || fail "$id came back otherwise"
        on "$from" "stop $id" "forget $id" >/dev/null || on n1 "forget $id" >/dev/null
    done
done

# So do several, each with its own spec, among running ones and more than one question to a node holds.
many='many-[1..1500] "back\\slash" back-ä'
for again in "start $many no-such" "restart $many no-such" "restart $many no-such at_a_time=100"; do
    on n1 'start many-[1..1500] module=counter each=yes tags=old meta.number=%i' \
        'start "back\\slash" back-ä module=counter tags=old on=n2' "stop $many" \
        'start many-7 module=counter tags=old' >/dev/null || fail "many do not start"
    on n1 "$again" >/dev/null 2>"$DIR/errors" && fail "no-such has started"
    expect 1 grep -c . "$DIR/errors"
    expect 1502 on n1 'count tag:old'
    expect 1 on n1 'count many-1499 where meta.number = 1499'
    on n1 'stop tag:old' >/dev/null
    for node in n1 n2; do on "$node" 'forget all' >/dev/null; done
done

# A spec that comes back is checked as a new one is, wherever it was remembered.
for node in n1 n2; do
    on n1 "start x module=counter on=$node after=y" 'stop x' 'start y module=counter after=x' >/dev/null
    on n1 'start x' >/dev/null 2>"$DIR/errors" && fail "x from $node has closed a circle"
    has 'x -> y -> x' "$DIR/errors"
    on n1 'stop y' >/dev/null
done
on n1 'start x module=counter' 'migrate x to n2' 'stop x' 'hub set distribution=guided' >/dev/null
on n1 'start x' >/dev/null 2>"$DIR/errors" && fail "x has started without on="
has 'each child needs its nodes' "$DIR/errors"
on n1 'hub set distribution=hash' >/dev/null || fail "the distribution stays guided"

# A node that does not answer in time is named.
freeze "$N2"
on n1 'start x timeout=100ms' >/dev/null 2>"$DIR/errors" && fail "x has started"
kill -CONT "$N2"
has 'node n2 has not said which children were stopped there \(timed out\)' "$DIR/errors"
