#!/usr/bin/env bash
# The metrics of one node, and their port.
source "$PH_SOURCE_DIR/tests/lib/e2e.sh"
source "$PH_SOURCE_DIR/tests/lib/metrics.sh"

node n1 --metrics '*' --hub default --hub other
attach 'start w-[1..5] module=crash max_restarts=1' 'send w-1 crash' 'send w-1 crash' \
    'wait child w-1 state = failed' 'hook add news exec=/bin/false id=bad' 'dispatch news' \
    'lock priority=100' 'dispatch news' >/dev/null || fail "the script failed"
# A run counts once, however often it is tried.
attach 'use other' 'start good restart=temporary wait=no -- true' 'start mute every=1h ready=notify wait=no -- true' \
    'start odd restart=temporary exit_ok=1 wait=no -- false' 'start bad every=1h wait=no -- false' \
    'start flaky every=1h restart=transient max_restarts=2 wait=no -- false' >/dev/null || fail "no jobs"
while read -r sample; do
    eventually shows n1 "prochub_$sample"
done <<'END'
children{hub="default",state="running"} 4
children{hub="default",state="failed"} 1
children{hub="other",state="running"} 0
restarts_total{hub="default"} 1
given_up_total{hub="default"} 1
job_runs_total{hub="default",outcome="failed"} 0
job_runs_total{hub="other",outcome="ok"} 2
job_runs_total{hub="other",outcome="failed"} 3
hub_up{hub="default"} 1
gate_level{hub="default"} 100
gate_held_events{hub="default"} 1
hook_failures_total{hub="default",handler="bad"} 1
END
has '^process_resident_memory_bytes [1-9][0-9]{6}' "$DIR/metrics"
expect_code 0 promtool check metrics <"$DIR/metrics"

status() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' "$@"; }
expect 404 status "${url%metrics}"
expect 405 status -d x "$url"

# Half a request holds nobody up, not even the end of the node.
port=${url##*:} && port=${port%/*}
exec {half}<>"/dev/tcp/127.0.0.1/$port"
printf 'GET /met' >&$half
expect 200 status "$url"

for taken in "$port" ":$port" "localhost:$port" "http://127.0.0.1:$port"; do
    ! "$PROCHUB" --metrics "$taken" -e count 2>"$DIR/err" || fail "$taken is served twice"
    has "cannot listen at .*:$port: " "$DIR/err"
done
expect_code 2 "$PROCHUB" --metrics yes -e count
has 'ADDRESS:PORT' "$DIR/err"

# Only metrics need libmicrohttpd. Here its file is empty, and then another library.
mkdir "$DIR/lib"
for content in /dev/null "$(ldd "$PROCHUB" | awk '/libsodium/ { print $3 }')"; do
    cat "$content" >"$DIR/lib/libmicrohttpd.so.12" || fail "no library to copy"
    LD_LIBRARY_PATH=$DIR/lib expect_code 0 "$PROCHUB" -e count
    LD_LIBRARY_PATH=$DIR/lib expect_code 1 "$PROCHUB" --metrics '*' -e count
    has 'metrics: .*libmicrohttpd.so.12: .*; install libmicrohttpd12$' "$DIR/err"
done

# Unless it is asked for, there is no port.
node n2
expect_code 1 grep "pid=$LAST," <(ss -Hltnp)
