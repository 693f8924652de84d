#!/usr/bin/env bash
# A program that can start no thread at all. Sanitizers do not run under these limits.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

starved=(prlimit --nproc=1: "$PROCHUB")
relief=--nproc=$(ulimit -u):
if [ $EUID = 0 ]; then
    # That does not bind root. A thread's stack is as large as RLIMIT_STACK, which then does not fit.
    starved=(prlimit --stack=$((512 << 20)) --as=$((512 << 20)): "$PROCHUB")
    relief=--as=unlimited:
fi

# A node says what it lacks.
expect_code 1 "${starved[@]}" -e count
has 'TasksMax=' "$DIR/err"
expect_code 1 "${starved[@]}" node --name starved
has 'TasksMax=' "$DIR/err"

# A client still works, and a signal ends it.
node n
expect_code 0 attach 'start greedy module=counter'
expect_code 0 "${starved[@]}" attach -e 'stop greedy' -e 'assert count = 0'
background waiting "${starved[@]}" attach -e 'echo begun' -e 'sleep 1h'
eventually grep -q begun "$DIR/waiting.out"
kill -TERM "$LAST"
eventually is_gone "$LAST"
expect_code 143 wait "$LAST"

# The failures of a check do not count while the node has no tasks left, since its shell may have none.
background short prlimit --stack=$((512 << 20)) "$PROCHUB" node --name short
eventually grep -q 'is ready' "$DIR/short.log"
expect_code 0 on short "start c check='exec:test ! -e $DIR/sick' check.every=20ms check.failures=1 -- sleep 1000"
shortage=--nproc=1:
[ $EUID != 0 ] || shortage=--as=$(awk '/^VmSize/ { printf "%.0f", ($2 + 256 * 1024) * 1024 }' "/proc/$LAST/status"):
prlimit --pid "$LAST" "$shortage"
: >"$DIR/sick"
eventually grep -q 'not counted at the limit of tasks' "$DIR/short.log"
expect_code 1 grep 'is being stopped' "$DIR/short.log"
prlimit --pid "$LAST" "$relief"
eventually grep -q 'is being stopped' "$DIR/short.log"
kill -TERM "$LAST"
eventually is_gone "$LAST"

# open_console COMMAND...: runs it on a terminal.
open_console()
{
    TERM=xterm background console python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' \
        sh -c 'echo $$ >"$HOME/console.pid"; stty rows 24 cols 120; exec "$@"' sh "$@"
}

shows()
{
    eventually grep -aq -- "$1" "$DIR/console.out"
}

# recovers SHOWN_BEFORE SHOWN_AFTER [OPTION]
recovers()
{
    open_console "${starved[@]}" attach "${@:3}"
    shows "$1"
    prlimit --pid "$(<"$DIR/console.pid")" "$relief"
    shows "$2"
    kill -TERM "$(<"$DIR/console.pid")"
    eventually is_gone "$LAST"
}

# A console says what it lacks, too, and goes on when it gets threads.
recovers TasksMax= LIVE
recovers 'alert: .*TasksMax=' 'over: .*TasksMax=' --plain

open_console prlimit --nofile=12 "$PROCHUB" attach
shows 'ulimit -n'
eventually is_gone "$LAST"
