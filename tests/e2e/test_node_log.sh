#!/usr/bin/env bash
# What a node says on standard error: its start and end, and what went wrong, in three forms.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

TIME='[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]{12}Z'

# ends PID: it ends gracefully.
ends()
{
    kill -TERM "$1"
    wait "$1" || fail "SIGTERM is a graceful end"
}

# A healthy node says when it starts and ends, and nothing else. The ready line is as it always was.
printf 'start web -- sleep 1000\nstart job restart=temporary -- true\n' >"$DIR/config"
node calm -c "$DIR/config"
calm=$LAST
eventually sh -c "'$PROCHUB' attach --name calm -e 'events where type = child_exited' | grep -q job"
ends "$calm"
expect "prochub: node calm is ready, control ipc://$DIR/prochub/calm.sock, pid $calm" \
    head -n 1 "$DIR/calm.log"
expect "notice - node calm has started with the configuration $DIR/config
notice - node calm ends: Terminated
notice - node calm has ended" sh -c "tail -n +2 '$DIR/calm.log' | sed -E 's/^$TIME //'"

# Crashes, the end of all attempts and restarts have lines; a storm has one and its number.
node n1 --listen 'tcp://127.0.0.1:*'
n1=$LAST
seed=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")
attach 'start bad max_restarts=30 backoff=1ms backoff_max=1ms -- sh -c "exit 7"' >/dev/null
attach "start good wait=exit exit_ok=3 -- sh -c 'exit 3'" >/dev/null
attach 'start web -- sleep 1000' 'restart web' >/dev/null
eventually grep -qE "^$TIME error bad was given up: " "$DIR/n1.log"
has "^$TIME warning bad ended by itself: exited with code 7\$" "$DIR/n1.log"
has "^$TIME notice web was restarted: instance 2\$" "$DIR/n1.log"
! grep -q ' good ' "$DIR/n1.log" || fail "an end that exit_ok= allows is a warning"
expect '' attach 'timeline where trouble and id = good'
expect_code 1 attach 'start zero wait=exit exit_ok=3 -- true'
expect_code 0 attach 'timeline where trouble and id = zero'
has 'not allowed by exit_ok=' "$DIR/out"
# All 31 crashes are counted, in a line for each five seconds that they took.
crashes()
{
    sed -nE 's/.* bad ended by itself: exited with code 7( \(([0-9]+) more\))?$/\2/p' "$DIR/n1.log" |
        awk '{ sum += $0 == "" ? 1 : $0 } END { print sum }'
}
all_are_counted()
{
    [ "$(crashes)" = 31 ]
}
eventually all_are_counted
[ "$(grep -c ' bad ended by itself' "$DIR/n1.log")" -lt 10 ] || fail "a line for each crash"

# Many children that crash at once leave room for what hubs have to say, and are counted.
attach 'start many-[1..200] restart=temporary -- sh -c "exit 7"' >/dev/null
eventually grep -qE 'warning - events that only `events` lists: [0-9]+$' "$DIR/n1.log"
[ "$(grep -c ' many-.* ended by itself' "$DIR/n1.log")" -lt 200 ] || fail "a flood of lines"

# Nodes that come and go are said by the others, moves by their number. Each line of the form json is an
# object, that of the form journal has a priority.
attach 'start m-[1..40] module=counter' >/dev/null
node n2 --listen 'tcp://127.0.0.1:*' --join "$seed" --log-format json
n2=$LAST
eventually grep -qE "^$TIME notice - hub default was joined by node n2\$" "$DIR/n1.log"
eventually grep -q 'children that came from other nodes: [1-9]' "$DIR/n2.log"
ends "$n2"
eventually grep -qE "^$TIME notice - hub default was left by node n2\$" "$DIR/n1.log"
python3 - "$DIR/n2.log" <<'PYTHON' || fail "lines of the form json"
import json, sys
lines = [json.loads(line) for line in open(sys.argv[1])]
assert all(list(line) == ["time", "level", "type", "hub", "id", "text"] for line in lines)
assert any(line["text"].startswith("node n2 is ready, listen ") for line in lines)
assert [line["hub"] for line in lines if line["type"] == "node_up"] == ["default"]
PYTHON
ends "$n1"

# The level, also from a configuration; errors of its lines are lines of the log.
printf 'node log-format=journal log-level=error\nstart web on_failure=x -- true\n' >"$DIR/config"
expect_code 2 "$PROCHUB" node --name n3 -c "$DIR/config"
printf 'node log-format=journal log-level=error\nstart bad max_restarts=0 alive=1h -- false\n' >"$DIR/config"
node n3 -c "$DIR/config"
ends "$LAST"
has '^<5>node n3 is ready, ' "$DIR/n3.log"
has '^<3>bad: was given up: ' "$DIR/n3.log"
has "^<3>$DIR/config:2:1: failed: bad: " "$DIR/n3.log"
expect 3 grep -c '' "$DIR/n3.log"
expect_code 2 "$PROCHUB" node --log-format xml
has 'text, json or journal' "$DIR/err"

# A hub does not wait for a reader: its children run while standard error is full.
mkfifo "$DIR/full"
exec {full}<>"$DIR/full"
echo 'hub set remember=5' >"$DIR/n4.conf"
"$PROCHUB" node --name n4 -c "$DIR/n4.conf" --log-level info </dev/null >/dev/null 2>"$DIR/full" {TICK}>&- {full}>&- &
n4=$!
PIDS+=("$n4")
until [[ ${line:-} = *"n4 has started"* ]]; do
    read -rt "$SOON" line <&"$full" || fail "n4 does not start"
done
head -c 65536 /dev/zero | timeout 1 dd of="$DIR/full" oflag=nonblock bs=4096 2>/dev/null
expect_code 0 attach 'start s-[1..100] -- sleep 1000'
expect 100 attach count
# Nor does the answer to a reload, which the thread writes that hears the signals.
expect_code 0 timeout -s KILL "$SOON" "$PROCHUB" attach --name n4 -e reload
ends "$n4"

# The form json also holds for a file that cannot be parsed, and for a second signal.
echo "start 'x" >"$DIR/broken"
expect_code 2 "$PROCHUB" node -c "$DIR/broken" --log-format json
has '^\{.*"level":"error".*is not closed' "$DIR/err"
node hasty --log-format json -e "start deaf shutdown=1h stdin=open -- sh -c 'trap \"\" TERM; : >$DIR/deaf; cat'"
eventually test -e "$DIR/deaf"
kill -TERM "$LAST"
eventually grep -q 'hasty ends' "$DIR/hasty.log"
insists() { kill -TERM "$LAST"; is_gone "$LAST"; }
eventually insists
has '^\{.*"text":"a second signal' "$DIR/hasty.log"
