#!/usr/bin/env bash
# A start with wait=no is wanted before an orderly end begins. What an end drops is reported.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

# So many that the end does not come late enough by chance.
MANY=12000
starts()
{
    printf "start %s-[1..$((MANY / 3))] module=counter wait=no $*\n" a b c
}

# script OPTIONS...: a script with a node of its own; what it says is in script.log.
script()
{
    "$PROCHUB" --name own "$@" >/dev/null 2>"$DIR/script.log" || fail "exit code $?: $*"
}

# The journal has all children after each way to end.
for end in echo exit shutdown 'hub stop default'; do
    rm -rf "$DIR/state"
    script --state "$DIR/state" -e "$(starts)" -e "$end"
    [ ! -s "$DIR/script.log" ] || fail "a warning with $end"
    script --state "$DIR/state" -e "assert count = $MANY"
done

# The cluster has all children after a member has ended or left.
node n1 --listen 'tcp://127.0.0.1:*'
seed=$(on n1 config | awk -F'\t' '$2 == "advertise" { print $3 }')
member()
{
    script --listen 'tcp://127.0.0.1:*' --join "$seed" -e 'wait nodes = 2 and settled = true' "$@"
}
member -e "$(starts on=n1)"
expect_code 0 on n1 "wait running = $MANY timeout=$((3 * SOON))s" 'stop all' \
    'wait nodes = 1 and count = 0'
# Only a start that waits for the other node is slower than a leave: one of more children than a job
# has in progress at a time.
member -e "start c-[1..$((2 * MANY))] module=counter on=n1 wait=no" -e leave
expect_code 0 on n1 "wait count = $((2 * MANY)) timeout=${SOON}s" 'stop all'

# A rolling restart only gets to begin. Its first child does not come up, so the others are left out.
touch "$DIR/once"
expect_code 0 on n1 "start r1 r2 r3 on=n1 check='exec:test -e $DIR/once' -- sleep 1000"
rm "$DIR/once"
member -e 'restart r1 r2 r3 at_a_time=1 wait=no' -e leave
has 'drops a request: restart: this node has left .*left out: 2, such as r3$' "$DIR/script.log"
expect_code 0 on n1 'stop all'

# So does a migrate of more children than may be under way.
expect_code 0 on n1 "start m-[1..$((2 * MANY))] module=counter on=n1,n3" 'hub set move.rate=1'
node n3 --listen 'tcp://127.0.0.1:*' --join "$seed"
script --listen 'tcp://127.0.0.1:*' --join "$seed" -e "wait nodes = 3 and count = $((2 * MANY))" \
    -e 'migrate all to n3 wait=no' -e leave
has 'drops a request: migrate: this node has left .*left out: [0-9]+, such as m-' "$DIR/script.log"

# A lock does not hold the end up, and the start behind it is reported.
script --state "$DIR/locked" -e 'lock priority=11 for=1h' -e 'start x y module=counter wait=no'
grep -q 'drops a start: a lock has held it .*: 2, such as x' "$DIR/script.log" || fail "lock: no warning"

# Nor does a missing quorum.
no_quorum=default:partition=majority,majority.initial_size=3
script --listen 'tcp://127.0.0.1:*' --hub "$no_quorum" -e 'start x y module=counter wait=no'
grep -q 'drops a start: the hub is stopping.*: 2, such as y' "$DIR/script.log" || fail "quorum: no warning"

# Many starts that are dropped take two lines, and each counts once.
script --listen 'tcp://127.0.0.1:*' --hub "$no_quorum" \
    -e "$(printf 'start c%d-[1..2] module=counter wait=no\n' {1..100})"
expect 2 grep -c '' "$DIR/script.log"
has 'drops a start: .* \(99 more\)$' "$DIR/script.log"

# The lines of a configuration are not lost: the next start of the node applies them.
echo 'start x module=counter wait=no' >"$DIR/lines"
node n2 --listen 'tcp://127.0.0.1:*' --hub "$no_quorum" --config "$DIR/lines"
expect_code 0 on n2 shutdown
eventually is_gone "$LAST"
expect 0 grep -c 'drops a start' "$DIR/n2.log"

# Without links and journal nothing outlives the script, so nothing is lost.
script -e "$(starts)"
[ ! -s "$DIR/script.log" ] || fail "a lone script warns"
