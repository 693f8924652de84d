#!/usr/bin/env bash
# Who may use a node's control sockets: its user, a group, and readers, who change nothing and see no
# secrets. Run by root, the others are other users; else this user takes their sockets.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

MINE=$DIR/run/n1.sock
GROUP=$(id -gn)
[ "$(id -u)" != 0 ] || GROUP=users
chmod 711 "$DIR"

# as GROUP COMMAND...: another user, who is in that group only.
as()
{
    local group=$1
    shift
    if [ "$(id -u)" = 0 ]; then
        setpriv --reuid 65534 --regid "$group" --clear-groups "$@"
    else
        "$@"
    fi
}

# reads COMMAND...: what a reader gets.
reads()
{
    local words=()
    for command in "$@"; do
        words+=(-e "$command")
    done
    as nogroup "$PROCHUB" attach "ipc://$DIR/run/n1.read.sock" "${words[@]}"
}

node n1 --control "ipc://$MINE" --control-group "$GROUP" --readers all

# The group does everything, others do not even connect.
as "$GROUP" "$PROCHUB" attach "ipc://$MINE" -e 'start web env.TOKEN=hidden tags=a -- /bin/sleep 1000' \
    -e 'start w-[1..5] module=counter' >/dev/null || fail "the group cannot use the socket"
[ "$(stat -c %a:%G "$MINE")" = "660:$GROUP" ] || fail "mode of the socket: $(stat -c %a:%G "$MINE")"
if [ "$(id -u)" = 0 ]; then
    expect_code 6 as nogroup "$PROCHUB" attach "ipc://$MINE" -e status
fi

# Readers see what there is, but no value of a variable.
for command in status hubs nodes children 'children where state = running' 'child web' 'count all' \
    'pids web' 'owner web' registry 'logs web' 'history web' 'events n=50' stats modules config \
    'plan join n2' migrations conflicts quorum locks queue hooks 'wait count = 6' 'assert count = 6' \
    'use default'; do
    reads "$command" >>"$DIR/seen" || fail "readers may not: $command"
done
has 'env.TOKEN=\.\.\.' "$DIR/seen"
grep -q hidden "$DIR/seen" && fail "readers see a secret"
"$PROCHUB" attach "ipc://$MINE" -e 'child web' | grep -q 'env.TOKEN=hidden' || fail "the node's user does not"

# Nor of children on other nodes.
FAST=(--heartbeat 100 --dead-after 4s --lease 3s --listen 'tcp://127.0.0.1:*')
mkdir -m 711 "$DIR/two"
node a1 --control "ipc://$DIR/two/a1.sock" --readers all "${FAST[@]}"
SEED=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/a1.log")
node a2 --control "ipc://$DIR/two/a2.sock" "${FAST[@]}" --join "$SEED"
"$PROCHUB" attach "ipc://$DIR/two/a1.sock" -e 'wait nodes = 2' -e 'wait settled = true' \
    -e 'start p-[1..8] env.TOKEN=hidden -- /bin/sleep 1000' -e 'wait settled = true' >/dev/null || fail "a1"
for id in p-1 p-2 p-3 p-4 p-5 p-6 p-7 p-8; do
    as nogroup "$PROCHUB" attach "ipc://$DIR/two/a1.read.sock" -e "child $id" -e "history $id" >>"$DIR/far" ||
        fail "readers may not see $id"
done
grep -q '	a2	' "$DIR/far" || fail "no child is on a2"
grep -q hidden "$DIR/far" && fail "readers see a secret of another node"

# They change nothing.
"$PROCHUB" attach "ipc://$MINE" -e 'events n=1' >"$DIR/before"
for command in 'start x module=counter' 'stop web' 'restart web' 'signal web TERM' 'send w-1 inc' \
    'call w-1 get' 'reload' 'diff /etc/passwd' 'forget all' 'hub create h' 'hub set remember=1' \
    'hub stop default' 'module load /x.so' shutdown 'migrate web to n1' 'unpin web' 'drain n1' \
    'undrain n1' 'migrations pause' 'conflict show 1' 'conflict drop all' 'listen tcp://127.0.0.1:*' \
    'join tcp://127.0.0.1:1' keys 'invite n2' 'key allow n2 x' 'key revoke n2' leave 'quorum reset 1' lock \
    'unlock name=all' 'dispatch news' 'hook add news exec=/bin/true' 'hook remove h'; do
    expect_code 4 reads "$command"
    has 'this connection only reads' "$DIR/err"
done
"$PROCHUB" attach "ipc://$MINE" -e 'events n=1' >"$DIR/after"
cmp "$DIR/before" "$DIR/after" >&2 || fail "a reader has changed something"

# Their console shows the children.
cat >"$DIR/console.py" <<'END'
import contextlib, os, pty, select, signal, sys, time
pid, terminal = pty.fork()
if pid == 0:
    os.environ["TERM"] = "xterm"
    os.execvp(sys.argv[1], sys.argv[1:])
seen, end = b"", time.monotonic() + 20
while b"w-5" not in seen and time.monotonic() < end:
    if select.select([terminal], [], [], 1)[0]:
        seen += os.read(terminal, 65536)
    if b"w-5" not in seen and b"children" in seen.lower():
        os.write(terminal, b"2")
os.write(terminal, b"Q")
# The terminal stays until the console has ended: a hang-up can wedge the leak check at its exit.
signal.signal(signal.SIGALRM, lambda *_: os.kill(pid, signal.SIGKILL))
signal.alarm(20)
with contextlib.suppress(OSError):
    while os.read(terminal, 65536):
        pass
status = os.waitpid(pid, 0)[1]
sys.exit(0 if b"w-5" in seen and status == 0 else 1)
END
chmod 644 "$DIR/console.py"
python=/usr/bin/python3 # which others can run, too
[ -x "$python" ] || python=$(python3 -c 'import sys; print(sys.executable)')
as nogroup "$python" "$DIR/console.py" "$PROCHUB" attach "ipc://$DIR/run/n1.read.sock" ||
    fail "a reader's console shows no children, or does not end"

# At the default places everybody finds the socket that is for him.
mkdir -m 711 "$DIR/session"
XDG_RUNTIME_DIR=$DIR/session node n3 --readers all
export XDG_RUNTIME_DIR=$DIR/session
expect 0 as nogroup "$PROCHUB" attach -e count
"$PROCHUB" attach -e 'start w module=counter' >/dev/null || fail "the node's user finds another socket"
expect 1 as nogroup "$PROCHUB" attach --name n3 -e count

# A socket that the others cannot reach is refused, with the reason.
mkdir -m 700 "$DIR/closed"
expect_code 4 "$PROCHUB" node --name n2 --control "ipc://$DIR/closed/n2.sock" --readers all
has 'others cannot reach' "$DIR/err"
expect_code 3 "$PROCHUB" node --name n2 --control "ipc://$DIR/run/n2.sock" --control-group no-such-group
has "there is no group 'no-such-group'" "$DIR/err"
