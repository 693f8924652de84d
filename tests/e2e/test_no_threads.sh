#!/usr/bin/env bash
# A program that can start no thread at all. Sanitizers do not run under these limits.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

starved=(prlimit --nproc=1 "$PROCHUB")
# That does not bind root. A thread's stack is as large as RLIMIT_STACK, which then does not fit.
[ $EUID != 0 ] || starved=(prlimit --stack=$((4 << 30)) --as=$((2 << 30)) "$PROCHUB")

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

# said_by_console TEXT COMMAND...: runs it on a terminal until that text appears.
said_by_console()
{
    TERM=xterm background console python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' \
        sh -c 'echo $$ >"$HOME/console.pid"; stty rows 24 cols 120; exec "$@"' sh "${@:2}"
    eventually grep -aq -- "$1" "$DIR/console.out"
    is_gone "$LAST" || kill -TERM "$(<"$DIR/console.pid")" 2>/dev/null
    eventually is_gone "$LAST"
}

# A console says what it lacks, too.
said_by_console TasksMax= "${starved[@]}" attach
said_by_console 'alert: .*TasksMax=' "${starved[@]}" attach --plain
said_by_console 'ulimit -n' prlimit --nofile=12 "$PROCHUB" attach
