#!/usr/bin/env bash
# A second start of a node runs nothing beside the first one.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# A start waits for the node that is ending, whose child ends when the test lets it. A signal ends the wait.
mkfifo "$DIR/may_end"
cat >"$DIR/slow" <<END
tail -f /dev/null &
trap 'read line <$DIR/may_end; exit' TERM
echo >>$DIR/starts
wait
END
echo "start slow shutdown=1h -- sh $DIR/slow" >"$DIR/conf"
let_end() { timeout "$SOON" sh -c 'echo >"$0"' "$DIR/may_end"; }
has_started() { [ "$(wc -l <"$DIR/starts")" = "$1" ]; }
# waits NAME OPTION...: such a start says that it waits.
waits()
{
    background "$1" "$PROCHUB" node --name n1 -c "$DIR/conf" "${@:2}"
    eventually grep -q . "$DIR/$1.log"
    has "waits for the node of process $old," "$DIR/$1.log"
}
node n1 -c "$DIR/conf" --state "$DIR/state"
old=$LAST
eventually has_started 1
expect_code 0 on n1 shutdown
waits by_state --control none --state "$DIR/state"
kill -TERM "$LAST"
expect_code 0 wait "$LAST"
waits by_socket
expect_code 0 has_started 1
let_end
expect_code 0 wait "$old"
eventually has_started 2
kill -TERM "$LAST"
let_end
expect_code 0 wait "$LAST"
expect '' ls "$DIR/prochub"

# A socket that answers is not taken although its lock file was removed, and its node makes that again.
node n2
rm "$DIR/prochub/n2.sock.lock"
expect_code 4 timeout "$SOON" "$PROCHUB" node --name n2
expect_code 0 on n2 status
kill -HUP "$LAST"
eventually grep -q "process $LAST" "$DIR/prochub/n2.sock.lock"
