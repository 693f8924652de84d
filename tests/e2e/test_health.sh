#!/usr/bin/env bash
# When a child has started, when it is healthy, and in which order children come and go: with real
# programs, on one node.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# A program that ends at once has started, unless it has to live for a while: then the command that
# started or restarted it says how it ended, and what it said last.
expect_code 0 "$PROCHUB" -e 'start web -- sh -c "echo port in use; exit 1"'
expect_code 1 "$PROCHUB" -e 'start web alive=1h -- sh -c "echo port in use; exit 1"'
has 'exited with code 1: port in use' "$DIR/err"
cat >"$DIR/once" <<'END'
[ ! -e "$1" ] || { echo port in use; exit 1; }
: >"$1"
exec sleep 1000
END
expect_code 1 "$PROCHUB" -e "start web alive=2s -- sh $DIR/once $DIR/port" -e 'restart web'
has 'exited with code 1: port in use' "$DIR/err"
expect_code 0 "$PROCHUB" -e 'start job alive=1h restart=temporary -- true'

# Restarts count also if no instance comes up.
expect_code 0 "$PROCHUB" -e 'try start web alive=1h max_restarts=2 backoff=1ms -- false' \
    -e 'wait child web state = failed' -e 'assert child web restarts = 2 and restarts = 2'

# What was given up is tried again, and runs when what it needs is back.
node n1
expect_code 0 attach "start app max_restarts=0 retry=20ms -- sh -c 'test -e $DIR/db || exit 1; exec sleep 1000'" \
    'wait child app state = failed'
has_given_up() { grep -q 'gave up after 0 restarts' <(attach 'child app'); }
eventually has_given_up
: >"$DIR/db"
expect_code 0 attach 'wait child app state = running'

# A start or restart of one whose check never succeeds ends, and says why. Without timeout= that takes as
# long as a start waits, which is awaited at the end of this test.
never="check='exec:echo no queue; exit 1' check.every=10ms -- sleep 1000"
why='never is still starting, its check fails: exited with code 1: no queue'

# says_why VERB [OPTIONS]: on a slow machine the time-out may come before the first check has ended.
says_why()
{
    local ms
    for ((ms = 300; ms < SOON * 1000; ms *= 4)); do
        expect_code 5 attach "$1 never timeout=${ms}ms ${2:-}"
        ! grep -q "$why" "$DIR/err" || return 0
        [ "$1" = restart ] || expect_code 0 attach 'stop never'
    done
    fail "$1 does not say why it has timed out"
}
says_why start "$never"
says_why restart
# Each check is a process, and those of that half minute need not be thousands.
expect_code 0 attach 'stop never' "start never wait=no ${never/10ms/500ms}"
expect_code 0 attach "start overdue wait=no check='exec:test -e $DIR/overdue.up' check.every=500ms \
    -- sh -c 'test ! -e $DIR/overdue.may || : >$DIR/overdue.up; exec sleep 1000'"
background never "$PROCHUB" attach --name n1 -e 'restart never'

# A check that succeeds makes a child running; one that fails restarts it, with the reason.
rm "$DIR/db"
expect_code 5 attach "start api timeout=300ms check='exec:echo no db; test -e $DIR/db' check.every=10ms -- sleep 1000"
expect_code 0 attach 'wait child api state = starting'
: >"$DIR/db"
expect_code 0 attach 'wait child api state = running'
rm "$DIR/db"
expect_code 0 attach 'wait child api state = starting'
has 'check: 3 failures in a row, the last: exited with code 1: no db' <(attach 'history api')
: >"$DIR/db"
expect_code 0 attach 'wait child api restarts = 1'

# A program that ends after a failed check is spared by its watchdog, and gets the time that it asks for. It ends
# when a second one, stopped by a command with a longer time, has been killed.
cat >"$DIR/slow" <<'END'
import os, signal, socket, sys, time
notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
notify.connect(os.environ["NOTIFY_SOCKET"].replace("@", "\0", 1))
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
notify.send(b"READY=1")
while not signal.sigtimedwait({signal.SIGTERM}, 0.05):
    notify.send(b"WATCHDOG=1")
notify.send(b"EXTEND_TIMEOUT_USEC=60000000")
open(sys.argv[1] + ".told", "w").close()
while not os.path.exists(sys.argv[1] + ".may"):
    time.sleep(0.01)
open(sys.argv[1] + ".clean", "w").close()
END
: >"$DIR/up"
expect_code 0 attach "start slow restart=temporary ready=notify watchdog=4s shutdown=4s check='exec:test -e $DIR/up' check.every=10ms -- python3 $DIR/slow $DIR/slow" \
    "start deaf shutdown=4500ms check='exec:test -e $DIR/deaf' -- sh -c 'trap \"\" TERM; : >$DIR/deaf; exec sleep 1000'"
rm "$DIR/up"
eventually test -e "$DIR/slow.told"
expect_code 0 attach 'stop deaf'
: >"$DIR/slow.may"
eventually test -e "$DIR/slow.clean"

# Order: what needs another one waits for it, holds up no command, and is stopped before it.
rm "$DIR/db"
expect_code 0 attach 'stop api app'
cat >"$DIR/leaver" <<'END'
/bin/sleep 1000 &
trap 'echo "$PROCHUB_ID" >>"$1"; exit 0' TERM
: >"$1.$PROCHUB_ID"; wait
END
expect_code 0 attach "start db wait=no check='exec:test -e $DIR/db' check.every=10ms -- sh $DIR/leaver $DIR/left" \
    "start app after=db check='exec:test -e $DIR/left.app' -- sh $DIR/leaver $DIR/left" 'assert child app state = backoff'
has 'waits for db' <(attach 'child app')
expect_code 4 attach 'start db2 after=app,db3 -- true' 'start db3 after=db2 -- true'
has 'db3 -> db2 -> db3' "$DIR/err"
eventually test -e "$DIR/left.db" # its trap is set by then
: >"$DIR/db"
expect_code 0 attach 'wait child app state = running' 'stop db app'
expect $'app\ndb' cat "$DIR/left"

# A restart in turn leaves the rest alone when one does not come up.
expect_code 0 attach "start v-[1..3] alive=3s max_restarts=0 -- sh -c 'test ! -e $DIR/broken && exec sleep 1000'"
expect_code 0 attach "start w-[1..3] check='exec:test ! -e $DIR/broken' check.every=10ms -- sleep 1000" \
    'restart w-* at_a_time=1'
expect_code 2 attach 'restart w-* at_a_time=0'
: >"$DIR/broken"
expect_code 1 attach 'restart v-* at_a_time=1'
has 'not restarted after that: 2' "$DIR/err"
expect 2 attach 'count v-* where state = running'

# The second checks of programs that have started together are not due together. Their intervals lie
# between 1 and 8 s.
mkdir "$DIR/times"
expect_code 0 attach "start t-[1..16] check='exec:date +%s%3N >>$DIR/times/\$PROCHUB_ID' check.every=8s -- sleep 1000"
intervals() { awk 'FNR == 1 { first = $1 } FNR == 2 { print $1 - first }' "$DIR"/times/* | sort -n; }
all_checked_again() { [ "$(intervals | wc -l)" = 16 ]; }
eventually all_checked_again
expect_code 0 test $(($(intervals | tail -n 1) - $(intervals | head -n 1))) -gt 1000

# The restart from above.
expect_code 0 attach 'stop w-* v-* t-*'
SOON=$((SOON + 30))
eventually grep -q "$why" "$DIR/never.log"
eventually grep -q 'timeout: not done after' "$DIR/never.log"

# A restart is not judged by the instance that it replaces, here for as long as a lock delays it.
: >"$DIR/overdue.may"
expect_code 0 attach 'assert child overdue state = starting' 'lock priority=11 for=700ms' 'restart overdue'
