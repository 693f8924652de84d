#!/usr/bin/env bash
# A configuration is applied by difference: at the start, at SIGHUP, and after a restart with --state.
# Each check counts pids: what has not changed in the file is the same process as before.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

conf=$DIR/conf

pid_of() { attach "pids $1" | cut -f3; }
runs() { [ "$(attach "count where id = $1 and state = running")" = 1 ]; }
is_new() { runs "$1" && [ "$(pid_of "$1")" != "$2" ]; }
is_stopped() { [ "$(attach "count $1")" = 0 ]; }
reload()
{
    local before
    before=$(grep -c 'reload: the configuration ran' "$DIR/n.log")
    kill -HUP "$LAST"
    eventually eval "[ \$(grep -c 'reload: the configuration ran' '$DIR/n.log') -gt $before ]"
}

# One program that is missing, one that is slow to be ready: the others run, and the node stays.
cat >"$conf" <<'END'
start web -- sleep 1000
start api tags=a -- sleep 1001
start broken -- /nowhere/server
start slow ready=notify timeout=1s -- sleep 1002
start old -- sleep 1003
END
node n -c "$conf" --state "$DIR/state"
has "conf:3:1: failed: broken: cannot execute '/nowhere/server'" "$DIR/n.log"
eventually runs web
eventually runs old
expect 1 attach 'count where id = slow and state = starting'
web=$(pid_of web) api=$(pid_of api)

# What is new starts, what is gone stops, what runs another program is restarted with it; another tag
# restarts nothing.
cat >"$conf" <<'END'
start web -- sleep 2000
start api tags=b -- sleep 1001
start new -- sleep 1004
END
reload
eventually runs new
eventually is_stopped old
eventually is_new web "$web"
expect 1 attach 'count tag:b'
[ "$(pid_of api)" = "$api" ] || fail "another tag has restarted api"

# What an operator has stopped stays stopped, as long as its line is the same.
web=$(pid_of web)
attach 'stop api' >/dev/null
reload
expect 0 attach 'count api'
[ "$(pid_of web)" = "$web" ] || fail "a reload without a change has restarted web"

# A broken file changes nothing.
cp "$conf" "$DIR/good"
echo 'strat x' >>"$conf"
kill -HUP "$LAST"
eventually grep -q 'the configuration is broken' "$DIR/n.log"
[ "$(pid_of web)" = "$web" ] || fail "a broken file has touched web"
cp "$DIR/good" "$conf"

# An edit while the node is down.
kill "$LAST"
eventually is_gone "$LAST"
sed -i 's/sleep 2000/sleep 3000/; /new/d' "$conf"
node n -c "$conf" --state "$DIR/state"
eventually runs web
grep -qz 3000 "/proc/$(pid_of web)/cmdline" || fail "web runs with the line of before"
eventually is_stopped new
expect 0 attach 'count api'

# Back to the line of before: the node that has brought the new one may take it back.
web=$(pid_of web)
sed -i 's/sleep 3000/sleep 2000/' "$conf"
reload
eventually is_new web "$web"

# Who was stopped before the node started is known, and named.
has 'not started: api' "$DIR/n.log"
expect 1 attach 'count where id = api and state = stopped'
attach 'start api' >/dev/null
eventually runs api

# A missing include or variable is no edit: nothing stops, and `reload` says why.
api=$(pid_of api)
cp "$conf" "$DIR/good"
for line in 'source nowhere.conf' 'start api -- sleep $NOWHERE'; do
    sed '/api/d' "$DIR/good" >"$conf"
    echo "$line" >>"$conf"
    expect_code 1 attach reload
    has 'conf:[0-9]+:[0-9]+: .*(nowhere|NOWHERE)' "$DIR/err"
    [ "$(pid_of api)" = "$api" ] || fail "a broken line has touched api: $line"
done

# A line that is removed and comes back starts its child again.
sed '/api/d' "$DIR/good" >"$conf"
expect $'gone\tapi\tdefault\t' attach reload
expect 0 attach 'count api'
cp "$DIR/good" "$conf"
expect $'new\tapi\tdefault\t' attach reload
eventually runs api

# What is gone has ended before what is new starts, and other options reach a running child.
cat >"$conf" <<END
start web -- sleep 2000
start first -- sh -c 'tail -f /dev/null & trap "seq 2000000 >/dev/null; echo ended >>$DIR/order; exit" TERM; : >$DIR/armed; wait'
END
expect_code 0 attach reload
eventually runs first
eventually test -e "$DIR/armed"
web=$(pid_of web)
cat >"$conf" <<END
start web shutdown=9s log=$DIR/web.log check=exec:true -- sleep 2000
start second -- sh -c 'echo started >>$DIR/order; exec sleep 1000'
END
expect_code 0 attach reload
eventually runs second
expect $'ended\nstarted' cat "$DIR/order"
[ "$(pid_of web)" = "$web" ] || fail "other options have restarted web"
eventually [ -e "$DIR/web.log" ]

# Two lines for one child: the first one holds, and nothing restarts.
second=$(pid_of second)
echo 'start second -- sleep 1001' >>"$conf"
expect_code 1 attach reload
has 'second: an earlier line' "$DIR/err"
[ "$(pid_of second)" = "$second" ] || fail "a second line has restarted its child"

# A circle is refused: `reload` prints it, and fails.
cat >"$conf" <<END
start web after=second shutdown=9s log=$DIR/web.log check=exec:true -- sleep 2000
start second after=web -- sh -c 'echo started >>$DIR/order; exec sleep 1000'
END
expect_code 1 attach reload
has 'not all of the configuration was applied' "$DIR/err"
has 'conf:2:1: refused: .*a circle.*second -> web -> second' "$DIR/err"
[ "$(pid_of second)" = "$second" ] || fail "a circle has touched second"

# `try` tolerates that. A program that cannot be started is applied all the same, and tried again.
sed -i 's/^start second/try &/' "$conf"
echo 'start missing -- /nowhere/server' >>"$conf"
expect_code 0 attach reload
has 'conf:3:1: failed: missing: cannot execute' "$DIR/err"

# A configuration that reloads itself ends all the same.
echo 'reload' >>"$conf"
expect_code 1 attach reload
has 'a configuration cannot reload itself' "$DIR/err"
kill "$LAST"
eventually is_gone "$LAST"

# Errors reach whoever asked for a reload, also when the node writes for a journal.
echo 'start web -- sleep 2000' >"$conf"
node n -c "$conf" --log-format journal
echo 'source nowhere.conf' >>"$conf"
expect_code 1 attach reload
has 'conf:2:8: not-found: .*nowhere' "$DIR/err"
has '^<3>.*conf:2:8: not-found: .*nowhere' "$DIR/n.log"
runs web || fail "a missing include has stopped web"
kill "$LAST"
eventually is_gone "$LAST"

# A node without a quorum is ready although a child that is gone cannot be stopped before: the nodes
# that it needs may be started after it.
majority='default:partition=majority,majority.initial_size'
printf 'start web -- sleep 2000\nstart b -- sleep 2001\n' >"$conf"
node n -c "$conf" --state "$DIR/alone" --listen 'tcp://127.0.0.1:*' --hub "$majority=1"
kill "$LAST"
eventually is_gone "$LAST"
sed -i '/start b/d' "$conf"
node n -c "$conf" --state "$DIR/alone" --listen 'tcp://127.0.0.1:*' --hub "$majority=2" \
    --heartbeat 50ms --dead-after 400ms --lease 200ms
# It cannot ask whether they name the child, so that stays open.
has 'b is gone .* until this node can ask' "$DIR/n.log"
expect $'stays\tb\tdefault\t' attach reload
expect "" attach 'configured b'
# With a quorum it ends, and only it, although the file has been broken since.
echo 'start web module=$unset' >"$conf"
expect_code 1 attach reload
expect_code 0 attach 'hub set majority.initial_size=1' 'quorum reset'
eventually grep -q 'b is gone from all configurations' "$DIR/n.log"
eventually is_stopped b
eventually runs web
kill "$LAST"
eventually is_gone "$LAST"

# Settings of the node change with its next start. Until then an edit of them is shown.
printf 'node label=ssd,zone=a weight=2 workers=2\n' >"$conf"
node n -c "$conf" --workers 1
printf 'node label=zone=a weight=2 workers=3\nnode label=ssd\n' >"$conf"
expect "" attach diff
printf 'node label=hdd weight=2\n' >"$conf"
expect $'node\tlabel=hdd\t\tn' attach diff
expect_code 1 attach reload
printf 'node label=ssd\n' >"$conf"
expect $'node\tlabel=ssd\t\tn\nnode\tweight=\t\tn' attach reload
has 'label changes only with a restart of the node: until then it is ssd,zone=a' "$DIR/err"
kill "$LAST"
eventually is_gone "$LAST"

# `after=` holds whatever the order of the lines, at a start and at a reload.
chain()
{
    local id
    for id in "app$1 after=db$1" "db$1 after=disk$1"; do
        echo "start $id -- sleep 1000"
        printf "start ${id%% *}-%s module=counter\n" {1..100}
    done
    echo "start disk$1 ready=notify -- sleep 1000"
}
waits() { [ "$(attach "children where state = backoff" | cut -f1 | LC_ALL=C sort | xargs)" = "$1" ]; }
chain 1 >"$conf"
node n -c "$conf"
eventually waits 'app1 db1'
chain 2 >>"$conf"
expect_code 0 attach reload
eventually waits 'app1 app2 db1 db2'
