#!/usr/bin/env bash
# A program that can start no thread at all. Sanitizers need the addresses that this takes away.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# RLIMIT_NPROC does not bind root. A thread's stack is as large as RLIMIT_STACK, which does not fit.
starved=(prlimit --stack=$((4 << 30)) --as=$((2 << 30)) "$PROCHUB")

# A node says what it lacks.
expect_code 1 "${starved[@]}" -e count
has 'TasksMax=' "$DIR/err"
expect_code 1 "${starved[@]}" node --name starved
has 'TasksMax=' "$DIR/err"

# An operator can still stop what has used the threads up, and can end a command that waits.
node n
expect_code 0 attach 'start greedy module=counter'
expect_code 0 "${starved[@]}" attach -e 'stop greedy' -e 'assert count = 0'
background waiting "${starved[@]}" attach -e 'echo begun' -e 'sleep 1h'
eventually grep -q begun "$DIR/waiting.out"
kill -TERM "$LAST"
eventually is_gone "$LAST"
expect_code 143 wait "$LAST"
