#!/usr/bin/env bash
# A node stands still for longer than the time limits of its children and hooks. None is blamed.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"

cat >"$dir/pinger.py" <<'END'
import os, socket, sys, time
notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
notify.setblocking(False)
while True:
    try:
        notify.sendto(b'WATCHDOG=1', os.environ['NOTIFY_SOCKET'].replace('@', '\0', 1))
    except BlockingIOError:
        pass
    with open(sys.argv[1], 'a') as beats:
        print(os.getpid(), file=beats)
    time.sleep(0.1)
END

has_beats()
{
    [ "$(wc -l <"$dir/beats")" -ge "$1" ]
}

await_beats()
{
    eventually 30 has_beats $(($(wc -l <"$dir/beats") + $1))
}

# resume [BEATS]: the node has been stopped by a program of its own, at the moment that matters. So many
# tenths of a second later it goes on.
resume()
{
    eventually 30 grep -q '^State:.*stopped' "/proc/$pid/status"
    await_beats "${1:-30}"
    kill -CONT "$pid"
}

node n1
pid=${node_pid[n1]}
at n1 -e "start pinger watchdog=4s -- python3 $dir/pinger.py $dir/beats" >/dev/null || fail "no pinger"
eventually 30 has_beats 1

rule "a program that is stopping, and blocks on its output meanwhile, is not killed"
cat >"$dir/loud.sh" <<END
tail -f /dev/null &
trap 'kill -STOP $pid; seq 40000; touch $dir/clean; exit' TERM
touch $dir/armed
wait
END
at n1 -e "start loud shutdown=2s -- sh $dir/loud.sh" >/dev/null || fail "loud does not start"
eventually 30 test -e "$dir/armed"
at n1 -e 'stop loud' >/dev/null &
resume 50 # longer than the watchdog
wait $! || fail "the stop has failed"
[ -e "$dir/clean" ] || fail "it was killed before its clean-up"

rule "also if the stall is over before the time of the program"
rm "$dir/armed" "$dir/clean"
mkfifo "$dir/go"
exec 7<>"$dir/go"
sed -i "s|seq 40000;|seq 40000; read _ <$dir/go;|" "$dir/loud.sh"
at n1 -e "start slow shutdown=5s -- sh $dir/loud.sh" >/dev/null || fail "slow does not start"
eventually 30 test -e "$dir/armed"
at n1 -e 'stop slow' >/dev/null &
resume
await_beats 22
echo >&7
wait $! || fail "the stop has failed"
[ -e "$dir/clean" ] || fail "it was killed before its clean-up"

rule "the answer of a hook counts"
printf '#!/bin/sh\nkill -STOP %s\ncat >/dev/null\nseq 40000 >&2\n' "$pid" >"$dir/hook"
chmod +x "$dir/hook"
at n1 -e "hook add child_data_alter exec=$dir/hook timeout=2s" -e 'start late module=counter' >/dev/null &
resume
wait $! || fail "the start has failed"

rule "nothing was blamed, and the watchdog has let its program live"
same '' "$(at n1 -e 'events where type = child_killed or type = hook_failed or type = child_exited')"
same 1 "$(sort -u "$dir/beats" | wc -l)"
node_end n1
