#!/usr/bin/env bash
# A node between pipes and terminals: those that are read to their end, and those that nobody reads.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# A configuration from a pipe is not read again: it would be empty, and all children would be gone.
node piped -c <(echo 'start a module=counter')
expect_code 1 on piped reload
has 'only once' "$DIR/err"
expect_code 1 on piped diff
expect 1 on piped count
node empty -c /dev/null
expect_code 0 on empty reload

# The node would open its own input for that of the caller, and find all children gone.
node bare
for command in diff reload; do
    expect_code 4 on bare "$command /dev/stdin"
    has 'write the text to a file' "$DIR/err"
done
expect_code 4 "$PROCHUB" diff --name piped <(echo 'start a module=counter')
expect_code 0 "$PROCHUB" node --name own -e 'reload /dev/stdin' -e 'assert count(a) = 1' -e shutdown \
    <<<'start a module=counter'

# Neither does a pipe that the file sources pass for an empty file.
echo 'start a module=counter' >"$DIR/sources"
exec {lines}< <(cat "$DIR/sources")
node sources -c "$DIR/sources"
echo "source /dev/fd/$lines" >"$DIR/sources"
expect_code 1 on sources reload
has 'cannot source a pipe' "$DIR/err"
expect 1 on sources count
expect hi "$PROCHUB" -e 'source /dev/stdin' < <(echo 'echo hi')

# A pipe that is being read does not hold up the end: neither a silent one, nor one that goes on.
mkfifo "$DIR/silent"
reads_silent() { [ -n "$(find "/proc/$1/fd" -lname "$DIR/silent")" ]; }
for command in diff reload; do
    node "$command"
    reader=$LAST
    background asks "$PROCHUB" attach --name "$command" -e "$command $DIR/silent"
    eventually reads_silent "$reader"
    kill -TERM "$reader"
    eventually is_gone "$reader"
    eventually is_gone "$LAST"
    expect_code 1 grep broken "$DIR/asks.log"
done
background endless "$PROCHUB" -e "source $DIR/silent"
reader=$LAST
eventually reads_silent "$reader"
exec {writer}>"$DIR/silent"
kill -TERM "$reader"
writes_until_gone() { (echo >&"$writer"); is_gone "$reader"; }
PAUSE_MS_MAX=10 eventually writes_until_gone
exec {writer}>&-

# A terminal that nobody reads holds up neither the hub nor the end. Each round makes a long line.
background deaf python3 -c '
import os, pty, sys
master, slave = pty.openpty()
os.set_inheritable(master, True)
os.dup2(slave, 2)
os.execv(sys.argv[1], sys.argv[1:])' "$PROCHUB" node --name deaf --log-format json
deaf=$LAST
eventually on deaf status
long=$(printf 'x%.0s' {1..200})
for round in {1..48}; do
    expect_code 1 timeout "$SOON" "$PROCHUB" attach --name deaf -e "start $long$round -- /$long"
done
expect_code 0 timeout "$SOON" "$PROCHUB" attach --name deaf -e 'start a module=counter'
kill -TERM "$deaf"
eventually is_gone "$deaf"

# A standard output that is full or closed holds up no reload. The output of -e waits, but not after SIGTERM.
echo 'echo configured' >"$DIR/echoes"
mkfifo "$DIR/full"
background full sh -c 'exec "$0" node --name full -c "$1/echoes" >"$1/full"' "$PROCHUB" "$DIR"
exec {full}<>"$DIR/full"
eventually grep -q 'is ready' "$DIR/full.log"
read -r _ <&"$full"
head -c 65536 /dev/zero >&"$full"
expect_code 0 timeout "$SOON" "$PROCHUB" attach --name full -e reload
has 'is dropped: standard output: nobody reads it' "$DIR/full.log"
background script sh -c 'exec "$0" node --name script -e "start a module=counter" -e "echo hi" >"$1/full"' \
    "$PROCHUB" "$DIR"
eventually on script 'assert count = 1'
kill -TERM "$LAST"
eventually is_gone "$LAST"
exec {full}>&-
expect_code 0 on full reload
