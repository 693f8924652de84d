#!/usr/bin/env bash
# A node where scripts and containers put it: under timeout(1), after helpers, with whatever output it is given.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

is_taken() { grep -Eq '^ShdPnd:\s+0+$' "/proc/$1/status"; }

# timeout(1) sends its signal twice. The child needs its stop signal, and ends when the test lets it.
mkfifo "$DIR/may_end"
cat >"$DIR/careful" <<END
trap 'read line <$DIR/may_end; : >$DIR/clean; exit' TERM
: >$DIR/trapped
cat
END
node twice -e "start careful stdin=open shutdown=1h -- sh $DIR/careful"
eventually test -e "$DIR/trapped"
kill -USR1 "$LAST" # is ignored
python3 - "$LAST" <<'END' || fail "the signals were not sent"
import os, re, signal, sys, time
pid, began = int(sys.argv[1]), time.monotonic()
os.kill(pid, signal.SIGTERM)
while not re.search(r"ShdPnd:\s+0+\n", open(f"/proc/{pid}/status").read()):
    pass  # or the second one would be merged with the first
if time.monotonic() - began < 0.1:  # after a pause of the machine it would be a second signal indeed
    os.kill(pid, signal.SIGTERM)
END
eventually is_taken "$LAST"
timeout 20 sh -c "echo >$DIR/may_end" || fail "the child was killed"
expect_code 0 wait "$LAST"
expect_code 0 test -e "$DIR/clean"

# Helpers of an entry point are reaped when they end, and are not taken for what a dead keeper has left.
mkfifo "$DIR/first" "$DIR/second"
background entry sh -c 'cat "$1/first" & echo $! >"$1/first.pid"; cat "$1/second" & echo $! >"$1/second.pid"
    exec "$0" node --name entry -e "start p stdin=open -- cat"' "$PROCHUB" "$DIR"
entry=$LAST
eventually grep -q 'is ready' "$DIR/entry.log"
PIDS+=("$(cat "$DIR/second.pid")")
: >"$DIR/first"
eventually test ! -e "/proc/$(cat "$DIR/first.pid")"
kill -KILL "$(pgrep -P "$entry" -x prochub-keeper)"
expect_code 0 on entry 'wait child p restarts = 1'
expect_code 0 kill -0 "$(cat "$DIR/second.pid")"

# The error of an interrupted client has the code with which it exits.
background json "$PROCHUB" attach --name entry -o json -e 'start never ready=notify stdin=open -- cat'
expect_code 0 on entry 'wait count(never) = 1'
kill -TERM "$LAST"
expect_code 143 wait "$LAST"
has '"exit":143,' "$DIR/json.log"

# One signal ends the client of a node that does not answer.
background client "$PROCHUB" attach --name entry -e 'events follow'
eventually grep -q child_ "$DIR/client.out"
freeze "$entry"
kill -TERM "$LAST"
eventually is_gone "$LAST"
expect_code 143 wait "$LAST"
kill -CONT "$entry"

# The node's own output may be a socket, as under systemd, or a file that the node writes to as well.
python3 - "$PROCHUB" <<'END' >"$DIR/from_socket"
import socket, subprocess, sys
ours, its = socket.socketpair()
node = subprocess.Popen([sys.argv[1], "-e", "start a restart=temporary wait=exit log=/dev/stdout -- seq 10000"], stdout=its)
its.close()
sys.stdout.buffer.write(ours.makefile("rb").read())
node.wait()
END
expect 10000 grep -cx '[0-9]*' "$DIR/from_socket"
"$PROCHUB" -e 'start a restart=temporary wait=exit log=/dev/stdout -- echo of the child' -e 'echo of the node itself' \
    >"$DIR/shared"
has '^of the child$' "$DIR/shared"
has '^of the node itself$' "$DIR/shared"
expect_code 1 "$PROCHUB" -e "start a log=$DIR/prochub/entry.sock -- true"

# That file is appended to after a truncation, and a pipe or socket gets whole lines in each write.
node cut
expect_code 0 on cut 'start a restart=temporary wait=exit log=/dev/stdout -- seq 1000'
eventually grep -qx 1000 "$DIR/cut.out"
: >"$DIR/cut.out"
expect_code 0 on cut 'start b restart=temporary wait=exit log=/dev/stdout -- echo hi'
eventually test -s "$DIR/cut.out"
expect 3 stat -c %s "$DIR/cut.out"
seq -f %099g 60 >"$DIR/lines"
python3 - "$PROCHUB" "$DIR/lines" <<'END' || fail "a line was torn"
import socket, subprocess, sys
ours, its = socket.socketpair(type=socket.SOCK_SEQPACKET)  # keeps the writes apart
start = f"start a restart=temporary wait=exit log=/dev/stdout -- dd status=none bs=6000 if={sys.argv[2]}"
node = subprocess.Popen([sys.argv[1], "-e", start], stdout=its)
its.close()
writes = [write for write in iter(lambda: ours.recv(1 << 16), b"") if len(write) > 1000]
sys.exit(node.wait() or [len(write) for write in writes] != [4000, 2000])
END

# Standard error is full from the start.
mkfifo "$DIR/full"
exec {full}<>"$DIR/full"
head -c 65536 /dev/zero >&"$full"
"$PROCHUB" node --name full </dev/null 2>"$DIR/full" {TICK}>&- &
PIDS+=("$!")
eventually on full status
kill -TERM "$!"
eventually is_gone "$!"

# The longest host name, and a /proc that does not show the node.
long=$(printf 'h%.0s' {1..64})
background foreign unshare --user --map-root-user --uts --pid --fork --kill-child \
    sh -c 'hostname "$1" && exec "$0" node --control none' "$PROCHUB" "$long"
eventually grep -q "node $long is ready" "$DIR/foreign.log"
eventually grep -q 'another pid namespace' "$DIR/foreign.log"
expect_code 1 grep 'pid namespace' "$DIR/entry.log"
kill -TERM "$(pgrep -P "$LAST")"

# SIGQUIT ends a node at once on a terminal, and as process 1. A shell's background job would ignore it.
on_terminal='
import os, pty, signal, sys
signal.signal(signal.SIGQUIT, signal.SIG_DFL)
os.setpgid(0, 0)
master, slave = pty.openpty()
os.set_inheritable(master, True)
os.dup2(slave, 0)
os.dup2(slave, 1)
os.execv(sys.argv[1], sys.argv[1:])'
ulimit -c 0
background quit python3 -c "$on_terminal" "$PROCHUB" node --name quit
eventually grep -q 'is ready' "$DIR/quit.log"
kill -TSTP "$LAST" # Ctrl-Z does not suspend it, since it would lose its children
expect_code 0 timeout "$SOON" "$PROCHUB" attach --name quit -e status
kill -QUIT "$LAST"
eventually is_gone "$LAST"
background quit1 unshare --user --map-root-user --pid --fork --kill-child --mount-proc \
    python3 -c "$on_terminal" "$PROCHUB" node --name quit1
eventually grep -q 'is ready.*pid 1$' "$DIR/quit1.log"
kill -QUIT "$(pgrep -P "$LAST")"
eventually is_gone "$LAST"
expect_code 131 wait "$LAST"
