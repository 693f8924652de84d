#!/usr/bin/env bash
# Programs that are saved for a move: a state that was given arrives, and one that cannot move is
# reported. They are built on the class of the Python example.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

cp "$PH_SOURCE_DIR/docs/examples/counter_child.py" "$dir"
cat >"$dir/kinds.py" <<'END'
import os, signal, socket, sys
from counter_child import Child, Counter

FIFO = os.path.dirname(__file__) + "/unwell"

def notify(text, *fds):
    sender = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    sender.connect(os.environ["NOTIFY_SOCKET"].replace("@", "\0", 1))
    socket.send_fds(sender, [text], fds)

class Unwell(Counter):
    """Saves until its check has failed three times."""
    def save(self):
        os.mkfifo(FIFO)
        fifo = os.open(FIFO, os.O_RDWR)
        for _ in range(3):
            os.read(fifo, 1)
        os.remove(FIFO)
        return super().save()

class Failing(Counter):
    """Fails after its answer."""
    def save(self):
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        return super().save()
    def run(self):
        super().run()
        notify(b"WATCHDOG=trigger")
        signal.pause()

class Storing(Child):
    """Has no `save`."""
    def call(self, text):
        notify(b"FDSTORE=1\nFDNAME=state", os.memfd_create("state"))
        return b""

class Unloadable(Counter):
    def load(self, state):
        raise ValueError("a bug in load")

class Dying(Counter):
    def load(self, state):
        sys.exit("a bug in load")

class Busy(Counter):
    """Is in the message `wait` until its FIFO is written."""
    def cast(self, text):
        if text != b"wait":
            return super().cast(text)
        if "NOTIFY_SOCKET" in os.environ:
            notify(b"EXTEND_TIMEOUT_USEC=600000000\nSTATUS=waits")
        os.mkfifo(FIFO)
        open(FIFO).read()
        os.remove(FIFO)

class Reluctant(Busy):
    """Puts moves off once it has counted, until it is forced or has had the message `agree`."""
    agrees = False
    def answer(self, verb, text, state):
        self.agrees |= text == b"agree"
        refuses = verb == "save" and not text and self.count and not self.agrees
        return b"later\n" if refuses else super().answer(verb, text, state)

class Lingering(Counter):
    """Asks for time in each message, and does not end by itself."""
    def call(self, text):
        notify(b"EXTEND_TIMEOUT_USEC=600000000")
        return super().call(text)
    def run(self):
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        super().run()
        signal.pause()

class Wordy(Child):
    def call(self, text):
        raise ValueError("\u00e9" * 200)

class Binary(Child):
    WANTED = (bytes(range(256)) + b" \\0101\\\\0 \\n ") * 4000
    state = b""
    def call(self, text):
        was, self.state = self.state, self.WANTED
        return str(was == self.WANTED).encode()
    def save(self):
        return self.state
    def load(self, state):
        self.state = state

globals()[sys.argv[1]]().run()
END

# moves KIND [KEY…]: such a child gets a call on one node, and another one on the other; prints the reply.
moves()
{
    local kind=$1 from
    shift
    on n1 "start $kind socket=yes shutdown=1m $* -- python3 $dir/kinds.py $kind" "call $kind inc 5"
    from=$(ask n1 "children $kind" 'v[0]["nodes"][0]')
    on n1 "migrate $kind to n$((3 - ${from#n})) timeout=${patience}s"
    at n1 -e "call $kind get"
}

start_nodes n1 n2
settled n1 n2

rule "a check that fails during the save costs no state"
same 5 "$(moves Unwell check.every=50ms check.failures=1 \
    "check='exec:! test -p $dir/unwell || ! printf x 1<>$dir/unwell'")"

rule "nor does a failure after the answer"
same 5 "$(moves Failing watchdog=1h)"

rule "any bytes arrive"
same True "$(moves Binary)"
same 0 "$(ask n1 timeline 'sum(e["type"] == "state_lost" for e in v)')"

rule "a child without 'save' moves, and a stored state that stays behind is reported"
same '' "$(moves Storing fdstore=1)"
on n1 timeline
json "[e['id'] for e in v[0] if e['type'] == 'state_lost'] == ['Storing']"

rule "a state that neither node can load is reported by its source"
has_lost()
{
    at "$1" -e "events where type = state_lost and id = $kind" | grep -q 'a bug in load'
}
for kind in Unloadable Dying; do
    on n1 "start $kind socket=yes -- python3 $dir/kinds.py $kind" "call $kind inc"
    from=$(ask n1 "children $kind" 'v[0]["nodes"][0]')
    on n1 "migrate $kind to n$((3 - ${from#n})) wait=no"
    eventually "$patience" has_lost "$from"
    has_lost "n$((3 - ${from#n}))" && fail "the target has reported a loss, too"
    on n1 "stop $kind"
done

rule "a child says why it is not on the node of its pin"
on n1 'migrate Binary to n2' 'drain n2'
same 'the distribution gives it to n1, since it is pinned to n2, which is drained' \
    "$(ask n1 'child Binary' 'v["why"]')"

rule "a program that ends before its first answer is quoted"
exits_on 1 n1 "start early socket=yes max_restarts=0 -- sh -c 'echo no such module; exit 1'"
says 'no such module'

rule "one that does not answer is named"
why='is still starting, and has not answered on PROCHUB_SOCKET'
for seconds in 1 4 16; do # on a slow machine the time-out may come before the first launch
    exits 5 at n1 -e "start mute-[1..20] socket=yes timeout=${seconds}s -- sleep 1000"
    ! grep -qF "$why" "$dir/err" || break
    at n1 -e 'stop mute-*' >/dev/null
done
says "$why"
at n1 -e 'stop all' -e 'undrain n2' >/dev/null

rule "a long error is cut between two characters"
exits_on 1 n1 "start Wordy socket=yes -- python3 $dir/kinds.py Wordy" 'call Wordy x'
says ": $(printf 'é%.0s' {1..99})\""

# counts ID KIND KEY…: such a child runs on n1, and has counted to 5.
counts()
{
    on n1 "start $1 socket=yes ${*:3} -- python3 $dir/kinds.py $2" "migrate $1 to n1" "call $1 inc 5"
}

keep_busy()
{
    on n1 "send $1 wait"
    eventually "$patience" test -p "$dir/unwell"
}

has_event()
{
    at n1 -e "events where type = $1 and id = $2" | grep -q "${3-}"
}

# goes_on ID NODE: its message ends, and it has its count on that node.
goes_on()
{
    timeout "$patience" sh -c ': >"$1"' - "$dir/unwell" || fail "$1 was killed"
    on n1 "wait child $1 node = $2 and child $1 state = running timeout=${patience}s"
    same 5 "$(at n1 -e "call $1 get")"
}

rule "time that a program has asked for amid a message holds for a save that comes later"
counts asks Busy shutdown=2s fdstore=1
keep_busy asks
eventually "$patience" eval 'at n1 -e "child asks" | grep -q waits'
exits_on 5 n1 'migrate asks to n2 timeout=3s'
goes_on asks n2

rule "but not when that message is over"
counts lingers Lingering shutdown=2s fdstore=1
on n1 "migrate lingers to n2 timeout=${patience}s" 'stop lingers wait=no'

rule "one that has put its move off is not killed for a long message"
on n1 'hub set consent.interval=100ms consent.limit=1h'
counts reluctant Reluctant shutdown=4s
on n1 'migrate reluctant to n2 wait=no'
eventually "$patience" has_event move_deferred reluctant
keep_busy reluctant
eventually "$patience" eval 'at n1 -e migrations | grep -q "deferred.*busy with a message"'
on n1 'send reluctant agree'
goes_on reluctant n2

rule "a deadline that passes during that message forces the save which waits behind it"
on n1 'stop all'
counts stubborn Reluctant shutdown=10m
on n1 'migrate stubborn to n2 wait=no'
eventually "$patience" has_event move_deferred stubborn
keep_busy stubborn
on n1 'send stubborn wait' 'wait child stubborn state = moving'
exits_on 5 n1 'hub set migrate.timeout=1s' 'drain n1 deadline=1ms'
on n1 'hub set migrate.timeout=1m'
: >"$dir/unwell"
on n1 "wait child stubborn node = n2 and running = 1 timeout=${patience}s" 'undrain n1'
eventually "$patience" test -p "$dir/unwell"
goes_on stubborn n2
has_event move_forced stubborn || fail "it was forced silently"

rule "a stored state that a given-up child leaves behind is reported, an empty store is not"
on n1 'stop all'
for id in stores empty; do
    on n1 "start $id socket=yes fdstore=1 max_restarts=0 -- python3 $dir/kinds.py Storing" "migrate $id to n1"
done
on n1 'call stores x' 'signal all KILL' 'wait failed = 2' 'drain n1' 'undrain n1' 'stop all'
has_event state_lost stores 'stored state' || fail "no loss was reported"
! has_event state_lost empty || fail "nothing was stored"

rule "one whose hot move is called off before it was asked to save is not disturbed"
counts hot Busy shutdown=10m
keep_busy hot
on n1 'hub set migration=hot hot.state_timeout=100ms' 'migrate hot to n2 wait=no'
eventually "$patience" has_event move_aborted hot 'busy with a message'
on n1 'migrate hot to n1 wait=no' 'migrations pause' 'hub set migration=cold' 'wait child hot state = running'
goes_on hot n1
on n1 'stop all' 'migrations resume'

rule "nor is one whose target is lost by then"
counts left Busy shutdown=10m
keep_busy left
on n1 'migrate left to n2 wait=no' 'wait child left state = moving'
node_kill n2
eventually "$patience" has_event move_aborted left 'the node was lost'
goes_on left n1
