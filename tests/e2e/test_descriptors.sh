#!/usr/bin/env bash
# Children and connections cannot take the descriptors that a node needs: what does not fit is told why.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

cpu_ticks()
{
    sed 's/.*) //' "/proc/$NODE/stat" | awk '{ print $12 + $13 }'
}

# Half a second in which the node hardly runs: one that spins has none, however long one waits.
is_calm()
{
    local before i
    before=$(cpu_ticks)
    for ((i = 0; i < 50; i++)); do
        tick
    done
    [ $(($(cpu_ticks) - before)) -lt 15 ]
}

hooked()
{
    [ -s "$DIR/hooked" ]
}

background small prlimit --nofile=64:64 -- "$PROCHUB" node --name small --listen 'tcp://127.0.0.1:*'
NODE=$LAST
eventually grep -q "is ready" "$DIR/small.log"

# Far more children than there are descriptors: some run, the others are refused.
"$PROCHUB" attach -e 'start p-[1..100] -- sleep 1000' >"$DIR/out" 2>"$DIR/err" && fail "all were started"
has 'no descriptor is left for it: of the 64 .*LimitNOFILE=.*ulimit -n' "$DIR/err"
RUNNING=$(attach 'count where state = running')
[ "$RUNNING" -gt 10 ] || fail "only $RUNNING run"
expect 0 attach 'count where state != running'

# The node can still run a hook, and a child takes the place of others.
printf '#!/bin/sh\ncat >>%s/hooked\n' "$DIR" >"$DIR/hook"
chmod +x "$DIR/hook"
expect_code 0 attach "hook add registry_pid_remove exec=$DIR/hook" 'stop p-[1..5]' 'start again -- sleep 1000'
eventually hooked

# More who follow events than fit: they are told, and so is who comes after them.
refused()
{
    grep -l 'refused: this node has no descriptor left' "$DIR"/follow*.log
}
for i in $(seq 70); do
    background "follow$i" "$PROCHUB" attach -e 'events follow'
done
eventually refused
is_refused() # one more follower takes a place that has become free since
{
    background "follow$((++i))" "$PROCHUB" attach -e 'events follow'
    timeout 10 "$PROCHUB" attach -e status >"$DIR/out" 2>"$DIR/err"
    [ $? = 6 ]
}
eventually is_refused
has 'no descriptor left for one more connection' "$DIR/err"

# Callers of its links, who say nothing, take none of the others either, and the node does not spin.
PORT=$(sed -n 's/.* is ready, listen tcp:..127.0.0.1:\([0-9]*\),.*/\1/p' "$DIR/small.log")
background callers python3 -c '
import socket, sys, time
calls = [socket.create_connection(("127.0.0.1", int(sys.argv[1]))) for _ in range(100)]
print("called", flush=True)
time.sleep(1000)' "$PORT"
eventually grep -q called "$DIR/callers.out"
eventually is_calm
for pid in "${PIDS[@]}"; do
    [ "$pid" = "$NODE" ] || kill -TERM "$pid" 2>/dev/null
done
answers()
{
    timeout 10 "$PROCHUB" attach -e 'stop all'
}
eventually answers
expect 0 attach count

# A scrape that finds none waits for one, and the node does not spin.
node scraped --metrics '*'
NODE=$LAST
url=$(grep -o 'http://127\.0\.0\.1:[0-9]*/metrics' "$DIR/scraped.log")
port=${url##*:} && port=${port%/*}
prlimit --pid "$NODE" --nofile=3:
exec {scrape}<>"/dev/tcp/127.0.0.1/$port"
printf 'GET /metrics HTTP/1.0\r\n\r\n' >&$scrape
eventually is_calm
prlimit --pid "$NODE" --nofile=256:
timeout 20 cat <&$scrape >"$DIR/metrics"
has '^prochub_hub_up' "$DIR/metrics"

# So does one beyond the most that are served at once.
for i in {1..32}; do
    exec {idle}<>"/dev/tcp/127.0.0.1/$port"
done
expect_code 28 curl -s --noproxy '*' --max-time 0.3 "$url"
eventually is_calm
exec {idle}>&-
expect_code 0 curl -fs --noproxy '*' --max-time 20 "$url"

# A client that goes amid its request makes room at once.
for i in {1..40}; do
    printf 'GET /met' >"/dev/tcp/127.0.0.1/$port"
done
expect_code 0 curl -fs --noproxy '*' --max-time 8 "$url"

# However few are left when the node begins to listen, it works or says why not. It does not abort.
for limit in {12..30}; do
    code=0
    prlimit --nofile="$limit:$limit" -- "$PROCHUB" -e 'listen tcp://127.0.0.1:*' >"$DIR/out" 2>>"$DIR/few" || code=$?
    ((code < 128)) || fail "with $limit descriptors: $(tail -n 1 "$DIR/few")"
done
has 'too few descriptors are left for the links' "$DIR/few"
