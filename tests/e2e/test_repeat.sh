#!/usr/bin/env bash
# Jobs that run again and again (`every=`), from a configuration, over an edit and a restart of the node.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

conf=$DIR/conf
field() { "$PROCHUB" attach -o json -e "child $1" | sed -n "s/.*\"$2\":\"\\([^\"]*\\)\".*/\\1/p"; }
runs() { cat "$DIR/$1" 2>/dev/null | wc -l; }
has_run() { [ "$(runs "$1")" -ge "$2" ]; }
waits() { [ "$(attach "count where id = $1 and state = backoff")" = 1 ]; }

# An interval runs at once and again; a crontab's line waits, and says for what.
cat >"$conf" <<END
start tick every=200ms -- sh -c 'echo >>$DIR/tick; exit 3'
start yearly every='0 0 1 1 *' -- sh -c 'echo >>$DIR/yearly'
start long every=1h -- sleep 1000
END
node n -c "$conf" --state "$DIR/state"
eventually has_run tick 3
waits yearly || fail "the yearly job does not wait"
attach children >"$DIR/children"
has '^yearly.*next run 20[0-9][0-9]-(12-31|01-01)T' "$DIR/children"
expect 'exited with code 3' field tick last_exit

# `restart` runs it now, and leaves the time of the next run as it is.
next=$(field yearly next_run)
[ -n "$next" ] || fail "the yearly job has no next run"
expect_code 0 attach 'restart yearly'
eventually waits yearly
expect 1 runs yearly
expect "$next" field yearly next_run
expect 'exited with code 0' field yearly last_exit

# An edit of the time disturbs no run.
long=$(attach 'pids long' | cut -f3)
sed -i 's/every=1h/every=2h/' "$conf"
expect $'changed\tlong\tdefault\t' attach reload
[ "$(attach 'pids long' | cut -f3)" = "$long" ] || fail "an edit of its time has restarted the job"

# `stop` ends the schedule, also over a restart of the node; `start` resumes it.
expect_code 0 attach 'stop tick'
stopped=$(runs tick)
kill -KILL "$LAST"
eventually is_gone "$LAST"
node n -c "$conf" --state "$DIR/state"
eventually waits yearly
expect 1 runs yearly
expect "$next" field yearly next_run
expect 'exited with code 0' field yearly last_exit
expect "$stopped" runs tick
expect_code 0 attach 'start tick wait=no'
eventually has_run tick $((stopped + 2))

# A job that succeeds before its check does has failed to start, and the message says why.
expect_code 1 attach 'start brief wait=exit check=exec:false -- true'
has 'brief: ended before it was ready: exited with code 0' "$DIR/err"

# What is no time is refused, and the message shows the right form.
expect_code 2 attach "start x every='0 25 * * *' -- true"
has "every=0 25 \* \* \*: use 0 to 23 for the hour" "$DIR/err"
expect_code 2 attach 'start x every=1h wait=exit -- true'
expect_code 2 attach 'start tick wait=exit'

# A run that is moved begins again, and its normal end on the target counts, also within `alive=`.
node a --listen 'tcp://127.0.0.1:*'
expect_code 0 on a "start brief every=1h exit_ok=3 alive=1s -- sh -c 'echo >>$DIR/brief; test -e $DIR/go || { : >$DIR/waits; exec sleep 1000; }; exit 3'" \
    'migrate brief to a'
node b --listen 'tcp://127.0.0.1:*' --join "$(grep -o 'tcp://[0-9.:]*' "$DIR/a.log" | head -n 1)"
eventually test -e "$DIR/waits"
: >"$DIR/go"
expect_code 0 on a 'wait nodes = 2' 'migrate brief to b' 'wait child brief state = backoff'
expect 2 runs brief
