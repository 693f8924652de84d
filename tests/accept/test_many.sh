#!/usr/bin/env bash
# 100,000 module children by a script on stdin: what it prints, when it prints it, and how much memory a
# child costs.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"

n=$(scaled 100000)
# What takes so long does not come to an end with the square of the children.
patience=60
is_plain || patience=240
printf 'start w-[1..%s] module=counter\nwait count = %s\nsend w-7 inc 5\ncall w-7 get\nstop all\nassert count = 0\n' \
    "$n" "$n" >"$dir/script"

rule "the script of the issue prints what it should"
exits 0 "$prochub" -o json <"$dir/script"
silent
json 'len(v) == 6'
json "v[0] == {'t': 'started', 'changed': $n, 'same': 0, 'failed': []}"
json 'v[1]["t"] == "wait" and v[1]["met"] is True and v[1]["waited_ms"] >= 0'
json 'v[2]["t"] == "sent" and v[2]["id"] == "w-7"'
json 'v[3] == {"t": "reply", "id": "w-7", "reply": "5"}'
json "v[4] == {'t': 'stopped', 'changed': $n, 'failed': []}"
json 'v[5]["t"] == "assert" and v[5]["holds"] is True'

# The lines of output that are there while the program still sleeps.
early='
import select, subprocess, sys, time
program, script, patience = sys.argv[1:]
run = subprocess.Popen([program, "-o", "json", script], stdout=subprocess.PIPE, bufsize=0)
last, worst, output = time.monotonic(), 0, b""
while output.count(b"\n") < 6:
    if not select.select([run.stdout], [], [], int(patience))[0]:
        run.kill()
        sys.exit("no more output than: " + output.decode())
    output += run.stdout.read(65536)
    now = time.monotonic()
    worst, last = max(worst, now - last), now
asleep = run.poll() is None
run.kill()
run.wait()
print(round(worst * 1000) if asleep else "it has ended")'

rule "the output of each command is there when it is done, not when the script is"
{ cat "$dir/script"; echo 'sleep 1h'; } >"$dir/sleeper"
worst=$("$python" -c "$early" "$prochub" "$dir/sleeper" "$patience")
[[ $worst =~ ^[0-9]+$ ]] || fail "$worst"
report "slowest command of the script over $n children: $worst ms"

bytes_per_child()
{
    echo $((($(rss_kib "${node_pid[n1]}") - before) * 1024 / n))
}

# settles BYTES WHAT: freed memory stays resident for an RCU grace period and jemalloc's decay, so one
# sample would count up to a second set of children. Sanitizers keep freed memory on purpose.
settles()
{
    ! is_plain || eventually 20 is_within "$1"
    report "$2: $(bytes_per_child) bytes per child"
}

is_within()
{
    bytes_per_child >"$dir/out"
    [ "$(<"$dir/out")" -le "$1" ]
}

rule "a running node takes at most 400 bytes for a child"
node n1 --workers 2 # the memory of each further worker would count as that of the children
at n1 -e 'start warm-[1..100] module=counter' -e 'stop all' >/dev/null
before=$(rss_kib "${node_pid[n1]}")
exits 0 at n1 -o json -e "start w-[1..$n] module=counter"
json "v[0]['changed'] == $n"
! is_plain || at_most "$(bytes_per_child)" 440 bytes "a counter child right after its start"
settles 400 "counters with their state"
first=$(bytes_per_child)

rule "starting what runs already changes nothing"
exits 0 at n1 -o json -e "start w-[1..$n] module=counter"
json "v[0] == {'t': 'started', 'changed': 0, 'same': $n, 'failed': []}"
report "start of $n children that run: $took ms"

rule "what asks about all children answers"
exits 0 at n1 -o json -e 'children limit=10 sort=-restarts' -e 'count where state = running' \
    -e "children w-[$((n - 1))..$n]"
json "len(v[0]) == 10 and v[1]['count'] == $n and [c['id'] for c in v[2]] == ['w-$((n - 1))', 'w-$n']"
report "list, count and range: $took ms"

rule "memory comes back: further rounds take hardly more than the first"
for _ in 1 2 3; do
    at n1 -e 'stop all' -e "start w-[1..$n] module=counter" >/dev/null
done
settles $((first * 6 / 5)) "after three more rounds"

rule "a node without children gives most of their memory back to the system"
at n1 -e 'stop all' >/dev/null
settles $((first / 2)) "after the stop"
node_end n1

# cost/reload holds the instructions. This limit is ten times the usual time, so no load reaches it.
rule "a reload of 10,000 services without a change does not grow with their square"
services=$(scaled 10000)
for ((i = 1; i <= services; i++)); do
    echo "start s-$i tags=t$((i % 17)) meta.port=$i module=counter"
done >"$dir/conf"
node n2 -c "$dir/conf"
at n2 -e reload >/dev/null
least=1000000
for _ in 1 2 3 4 5; do # other programs cost this one time, too: the least counts
    before=$(cpu_ticks "${node_pid[n2]}")
    at n2 -e reload -e reload >/dev/null
    used=$((($(cpu_ticks "${node_pid[n2]}") - before) * 1000 / $(getconf CLK_TCK) / 2))
    [ $used -ge $least ] || least=$used
done
if is_plain; then
    at_most $least 1000 ms "processor time of a reload of $services services"
else
    report "a reload of $services services under a sanitizer: $least ms"
fi
node_end n2
