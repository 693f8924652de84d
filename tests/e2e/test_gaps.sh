#!/usr/bin/env bash
# An answer that is incomplete says so, and only such a one.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# says REGEX COMMAND: n1 succeeds with such a note.
says() { expect_code 0 on n1 "$2" && has "$1" "$DIR/err"; }
is_quiet() { expect_code 0 on n1 "$1" && { [ ! -s "$DIR/err" ] || fail "$1: $(cat "$DIR/err")"; }; }
# has_gap REGEX COMMAND: the JSON form has a gap with such a count.
has_gap()
{
    expect_code 0 "$PROCHUB" attach --name n1 -o jsonl -e "$2"
    has "^\{\"t\":\"gap\",\"lost\":$1\}$" "$DIR/out"
}

# Under ThreadSanitizer a node of a busy machine has been silent for over 3 s.
node n1 --listen 'tcp://127.0.0.1:*' --dead-after 15s
seed=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")
node n2 --listen 'tcp://127.0.0.1:*' --join "$seed" --dead-after 15s
n2=$LAST
expect_code 0 on n1 'wait nodes = 2' 'wait settled' 'start bad module=crash max_restarts=0 on=n2' \
    'send bad crash' 'wait failed = 1'
tick
early=$(date -u +%FT%T.%3NZ)

# Questions that reach into the dropped events of a node are told so, and not before it drops any.
reaching=('events node=n2 since=0 where id = bad' 'events node=n2 since=-1h where id = bad'
    'history bad' 'timeline where trouble' "timeline at=$early" 'flow at=-1ms' "moves at=$early")
for question in "${reaching[@]}"; do
    is_quiet "$question"
done
seq -f 'dispatch filler to=local payload=%04000g' 1200 >"$DIR/fillers"
expect_code 0 "$PROCHUB" attach --name n2 <"$DIR/fillers"
tick
expect_code 0 on n1 'start new module=echo on=n2' 'dispatch a to=local'
for question in "${reaching[@]}"; do
    says '^[0-9]+ events are no longer kept$' "$question"
    expect_code 0 "$PROCHUB" attach --name n1 -o jsonl -e "$question"
    [[ $question = events* ]] || ! grep -q '"gap"' "$DIR/out" || fail "$question has a new kind of row"
done
has_gap '[0-9]+' "${reaching[0]}"
has_gap '[0-9]+' "${reaching[1]}"

# The others are not, also if the rows of another node make up the number.
for question in 'events node=n2' 'events node=n2 n=5' 'events node=n2 since=-1ms' 'history new' \
    timeline 'timeline n=0' 'timeline n=1 where type = a' flow moves 'moves at=-1ms'; do
    is_quiet "$question"
done

# A number beyond the last event is one of an earlier run.
says 'last event of node n2 is [0-9]+: numbers begin anew' 'events node=n2 since=99999999'
has_gap null 'events since=99999999'
is_quiet "events since=$(on n1 'events n=1' | cut -f1)"

# Each line of `tail` is shown or counted, also if they are more than a node gives at once.
seq -f %04000g 200 >"$DIR/lines"
expect_code 0 on n1 "start p-[1..90] on=n2 log_bytes=1M -- sh -c 'cat $DIR/lines; exec sleep 1000'"
all_written() { [ "$(on n1 'logs p-* n=1' | grep -c '0200$')" = 90 ]; }
eventually all_written
shown_and_counted() { echo $(($(wc -l <"$DIR/out") + $(awk '{ n += $1 } END { print n + 0 }' "$DIR/err"))); }
says 'earlier lines are too much for one look' 'tail p-* n=100000 match=0000'
[ "$(shown_and_counted)" = 18000 ] || fail "tail accounts for $(shown_and_counted) lines"
is_quiet 'tail p-* n=1000'

# So is each line of `logs` from another node.
says '^[0-9]+ lines are too much for one look' 'logs p-* n=1000'
[ "$(shown_and_counted)" = 18000 ] || fail "logs accounts for $(shown_and_counted) lines"
! grep -qvE '^p-[0-9]+ +\| 0+[0-9]{3}$' "$DIR/out" || fail "a line is damaged"

# Only a node that answers can say that it has no such event.
expect_code 0 on n1 'stop all'
expect_code 3 on n1 'causes 99999999 node=n2'
expect_code 3 on n1 'causes 1 node=nosuch'
freeze "$n2"
expect_code 6 on n1 'causes 1 node=n2'
kill -KILL "$n2"
expect_code 0 on n1 'wait nodes = 1'
expect_code 6 on n1 'causes 1 node=n2'
