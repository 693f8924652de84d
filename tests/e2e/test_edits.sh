#!/usr/bin/env bash
# A program that goes on with the new values of its line: its check and its log file follow the edit.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

conf=$DIR/conf
edit()
{
    sed -i "$1" "$conf"
    expect_code 0 attach reload
}
failures() { attach "history $1" | grep -c check_failed; }
has_failed() { [ "$(failures "$1")" -ge "$2" ]; }

touch "$DIR/well" "$DIR/other"
cat >"$conf" <<END
start hung alive=0 check='exec:test -e $DIR/well' check.every=100ms check.failures=999 -- sleep 1000
start fine alive=0 check='exec:test -e $DIR/other' check.every=20ms check.failures=1 -- sleep 1000
start talks alive=0 log=$DIR/first -- sh -c 'while sleep 0.05; do echo line; done'
END
node n -c "$conf"
expect_code 0 attach 'wait running = 3'

# A program that hangs at the time of an edit is restarted, although its check never succeeds again.
rm "$DIR/well"
eventually has_failed hung 1
edit s/check.failures=999/check.failures=3/
expect_code 0 attach 'wait child hung state = starting'

# A new check that is wrong ends no healthy program.
edit "s|$DIR/other|$DIR/typo|"
eventually has_failed fine 3
expect_code 0 attach 'assert child fine state = running' 'assert child fine restarts = 0'

# A log file in a directory that is made too late.
edit "s|$DIR/first|$DIR/logs/second|"
has_complained() { attach 'history talks' | grep -q "log_failed.*cannot open log file '$DIR/logs/second'"; }
eventually has_complained
mkdir "$DIR/logs"
eventually grep -qs line "$DIR/logs/second"
expect 1 grep -c log_failed <(attach 'history talks')
