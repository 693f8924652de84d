#!/usr/bin/env bash
# A start with wait=no is wanted before an orderly end begins, or else it is reported.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

# More than a job has in progress at a time, so the end cannot come late enough by chance.
MANY=10000
start="start c-[1..$MANY] module=counter wait=no"

# script OPTIONS...: a script with a node of its own; what it says is in script.log.
script()
{
    "$PROCHUB" --name own "$@" >/dev/null 2>"$DIR/script.log" || fail "exit code $?: $*"
}

# The journal has all children after each way to end.
for end in echo exit shutdown 'hub stop default'; do
    rm -rf "$DIR/state"
    script --state "$DIR/state" -e "$start" -e "$end"
    [ ! -s "$DIR/script.log" ] || fail "a warning with $end"
    script --state "$DIR/state" -e "assert count = $MANY"
done

# The cluster has all children after a member has ended or left.
node n1 --listen 'tcp://127.0.0.1:*'
seed=$(on n1 config | awk -F'\t' '$2 == "advertise" { print $3 }')
for end in echo leave; do
    script --listen 'tcp://127.0.0.1:*' --join "$seed" -e 'wait nodes = 2 and settled = true' \
        -e "$start on=n1" -e "$end"
    expect_code 0 on n1 "wait running = $MANY" 'stop all' 'wait nodes = 1 and count = 0'
done

# A lock does not hold the end up, and the start behind it is reported.
script --state "$DIR/locked" -e 'lock priority=11 for=1h' -e 'start x y module=counter wait=no'
grep -q 'drops a start: a lock has held it .*: 2, such as x' "$DIR/script.log" || fail "lock: no warning"

# Nor does a missing quorum.
script --listen 'tcp://127.0.0.1:*' --hub 'default:partition=majority,majority.initial_size=3' \
    -e 'start x y module=counter wait=no'
grep -q 'drops a start: the hub is stopping.*: 2, such as y' "$DIR/script.log" || fail "quorum: no warning"

# Without links and journal nothing outlives the script, so nothing is lost.
script -e "$start"
[ ! -s "$DIR/script.log" ] || fail "a lone script warns"
