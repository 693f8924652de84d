#!/usr/bin/env bash
# The `hook add` lines of a configuration: their handlers are there before any child or node, and
# follow edits. And what an alter hook that is late, or is another one, leaves of a child.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# program NAME LINE...: an executable script.
program()
{
    local name=$1
    shift
    printf '%s\n' '#!/bin/sh' "$@" >"$DIR/$name"
    chmod +x "$DIR/$name"
}

end_node()
{
    kill -TERM "$1"
    eventually is_gone "$1"
}

handlers()
{
    on n1 hooks | cut -f1,5 | sed "s|\t$DIR/|=|" | sort | xargs
}

program old 'cat >/dev/null' 'echo tags=old' 'echo meta.by=old'
program new 'cat >/dev/null' 'echo tags=new'
program other 'cat >/dev/null' 'echo meta.zone=2'

# Children of the journal, and those of earlier lines, are altered: in a hub of the command line, and
# in one that the file creates. The second pass reaches the hook lines only when the children run.
{
    echo 'start a-[1..9] module=counter ; wait running = 9'
    echo 'hub create shop ; use shop ; start b-[1..9] module=counter ; wait running = 9'
    echo "let dir $DIR"
    echo 'hook add child_data_alter exec=$dir/old'
    echo 'use default ; hook add child_data_alter exec=$dir/old id=alter'
} >"$DIR/conf"
for _ in first again; do
    node n1 -c "$DIR/conf" --state "$DIR/state"
    on n1 'wait running = 9' 'use shop' 'wait running = 9' >/dev/null || fail "children"
    expect $'9\n9' sh -c "'$PROCHUB' attach --name n1 -e 'count tag:old' -e 'use shop' -e 'count tag:old' | grep -x 9"
    end_node "$LAST"
done

# A hub that a command creates again has them, too, ahead of the children of its journal.
node n1 -c "$DIR/conf" --state "$DIR/state"
expect_code 0 on n1 'hub stop shop' 'hub create shop' 'use shop' 'wait running = 9' 'assert count(tag:old) = 9'
end_node "$LAST"

# It lacks those that the file removes, unless a later line adds them again.
printf '%s\n' "hook add ping exec=$DIR/old id=a" "hook add pong exec=$DIR/old id=b" "hook add pang exec=$DIR/old id=c" \
    'hook remove a ; hook remove b' "hook add pong exec=$DIR/old id=b" \
    "hub create shop ; use shop ; hook add pang exec=$DIR/old id=c ; hook remove c" \
    'start done module=echo' >"$DIR/conf"
node n1 --hub default -c "$DIR/conf"
eventually on n1 'use shop' 'assert count(done) = 1'
expect $'b\nc' cut -f1 <(on n1 'hub stop default' 'hub create default' 'use default' hooks)
end_node "$LAST"

# During a reload it gets those of the new file.
printf '%s\n' 'hub create shop ; use shop' "hook add ping exec=$DIR/old id=old" >"$DIR/conf"
node n1 --hub default -c "$DIR/conf"
reloaded=$LAST
expect_code 0 on n1 'hub stop shop'
printf '%s\n' 'start begun module=echo ; wait count(go) = 1' 'hub create shop ; use shop' \
    "hook add pong exec=$DIR/new id=new" >"$DIR/conf"
background reloader "$PROCHUB" attach --name n1 -e reload
expect_code 0 on n1 'wait count(begun) = 1' 'hub create shop' 'use shop' hooks
has pong "$DIR/out"
! grep -q ping "$DIR/out" || fail "the hub has the handler of a deleted line"
expect_code 0 on n1 'start go module=echo'
wait "$LAST" || fail "the reload has failed"
end_node "$reloaded"

# A reload replaces the handlers of edited lines, and removes those of deleted ones. It leaves alone
# the others, and those of commands.
printf '%s\n' "hook add ping exec=$DIR/old id=named" "hook add pong exec=$DIR/old" \
    "hook add stay exec=$DIR/old id=stays" >"$DIR/conf"
node n1 -c "$DIR/conf" --listen 'tcp://127.0.0.1:*'
seed=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")
on n1 "hook add mine exec=$DIR/old id=mine" >/dev/null
sed -i '/p[io]ng/s|/old|/new|' "$DIR/conf"
expect_code 0 on n1 diff
expect 'hook-2=old mine=old named=old stays=old' handlers
expect_code 0 on n1 reload
expect 'hook-2=new mine=old named=new stays=old' handlers
on n1 "hook add pong exec=$DIR/new id=twin" >/dev/null
echo 'hook add ping exec=relative id=named' >"$DIR/conf"
expect_code 1 on n1 reload
expect 'hook-2=new mine=old named=new stays=old twin=new' handlers
echo "hook add stay exec=$DIR/old id=stays" >"$DIR/conf"
expect_code 0 on n1 diff
has 'hook remove named' "$DIR/out"
expect_code 0 on n1 reload
expect 'mine=old stays=old twin=new' handlers
expect '' on n1 'events where type = hook_removed and text =~ stays'

# An id may go to another line, and a new line does not take the place of a deleted one.
printf '%s\n' "hook add ping exec=$DIR/old id=a" "hook add ping exec=$DIR/new id=b" >"$DIR/conf"
expect_code 0 on n1 reload
printf '%s\n' "hook add ping exec=$DIR/new" "hook add ping exec=$DIR/other id=c" \
    "hook add pong exec=$DIR/old id=b" >"$DIR/conf"
expect_code 0 on n1 reload
expect 'ping new ping other pong old' sh -c "'$PROCHUB' attach --name n1 -e hooks |
    grep -v 'mine\|twin' | cut -f2,5 | sed 's|$DIR/||' | xargs"

# Children that wait for an alter hook get it as it is edited. The stop of one does not wait for the
# calls of the others.
mkfifo "$DIR/go"
program held 'cat >/dev/null' "cat $DIR/go" 'echo tags=new'
echo "hook add child_data_alter exec=$DIR/held id=alter timeout=1h" >"$DIR/conf"
on n1 reload 'start q-[1..9] module=counter wait=no' 'wait starting = 9' >/dev/null || fail "queue"
background stopper "$PROCHUB" attach --name n1 -e 'stop q-9'
on n1 'wait count = 8' || fail "no stop"
stopper=$LAST
: >"$DIR/go"
eventually is_gone "$stopper"
wait "$stopper" || fail "the stop has failed"
sed -i 's|/held|/new|' "$DIR/conf"
expect_code 0 on n1 reload
: >"$DIR/go"
expect_code 0 on n1 'wait count(tag:new) = 8' 'stop all' 'hook remove alter'

# The long call of a deleted handler does not hold up a reload, which names it. An idle one goes at once.
printf '%s\n' "hook add ping exec=$DIR/held timeout=1h" "hook add idle exec=$DIR/old id=idle" >"$DIR/conf"
expect_code 0 on n1 reload 'dispatch ping'
: >"$DIR/conf"
expect_code 0 timeout 25 "$PROCHUB" attach --name n1 -e reload
has '^the handler hook-[0-9]+ gets no more calls' "$DIR/err"
has '^hook-[0-9]+=held mine=old twin=new$' <(handlers)
: >"$DIR/go"

# A node that ends while the reload of an empty file waits for a handler does so in order.
printf '%s\n' "hook add ping exec=$DIR/held id=busy timeout=1h" "hook add idle exec=$DIR/old id=idle" \
    'start done module=echo' >"$DIR/emptied"
node emptied -c "$DIR/emptied"
emptied=$LAST
expect_code 0 on emptied 'wait count(done) = 1' 'dispatch ping'
: >"$DIR/emptied"
kill -HUP "$emptied"
eventually eval '[ "$(on emptied hooks | cut -f1)" = busy ]'
kill -TERM "$emptied"
eventually grep -q 'emptied:1:1: ' "$DIR/emptied.log"
: <>"$DIR/go" # does not wait for a call that the node has ended already
wait "$emptied" || fail "the node has ended with $?"

# A node hears of its own join, wherever the line stands.
program joined "cat >>$DIR/joins"
printf '%s\n' 'wait nodes = 2' "hook add post_cluster_join exec=$DIR/joined" >"$DIR/conf2"
node n2 -c "$DIR/conf2" --listen 'tcp://127.0.0.1:*' --join "$seed"
eventually grep -q '"member":"n1"' "$DIR/joins"

# A node that begins without a quorum is partitioned before it has read a line. Its handler is told.
program alarm "cat >>$DIR/alarms"
printf '%s\n' 'hub create default partition=majority majority.initial_size=3' \
    "hook add partitioned exec=$DIR/alarm" >"$DIR/alone"
node alone -c "$DIR/alone" --listen 'tcp://127.0.0.1:*'
eventually grep -qs '"needed":2' "$DIR/alarms"
end_node "$LAST"
expect 1 grep -c . "$DIR/alarms"

# Tags and metadata stay with a child that moves to other handlers, unless these change them.
on n1 'wait nodes = 2 and settled = true' 'drain n2' "hook add child_data_alter exec=$DIR/old id=alter" \
    'start m-[1..3] module=counter tags=asked meta.by=asked' 'undrain n2' 'wait settled = true' 'migrate m-* to n1' >/dev/null ||
    fail "start"
on n2 "hook add child_data_alter exec=$DIR/other id=alter" 'migrate m-1 to n2' 'hook remove alter' \
    "hook add child_data_alter exec=$DIR/new" 'migrate m-2 to n2' >/dev/null || fail "moves"
expect_code 0 on n2 'assert child m-1 tag = old and child m-1 meta.by = old' \
    'assert child m-2 tag = new and child m-2 meta.by = old'
program back 'cat >/dev/null' 'echo tags=asked' 'echo meta.by=asked'
expect_code 0 on n1 'restart m-3' "hook add child_data_alter exec=$DIR/back id=back" 'restart m-3' \
    'assert child m-3 tag = asked and child m-3 meta.by = asked' 'hook remove back'

# One late call costs only its own child the hook. One that hangs each time is not waited for.
program slow "! grep -q '\"id\":\"\\(s-2\\|h-[0-9]*\\)\"' || exec sleep 1000" 'echo tags=altered'
on n1 'hook remove alter' "hook add child_data_alter exec=$DIR/slow id=slow timeout=3s" 'drain n2' >/dev/null
expect_code 0 on n1 'start s-[1..5] module=counter' 'assert count(where tag = altered and id =~ ^s) = 4'
expect_code 0 on n1 'hook remove slow' "hook add child_data_alter exec=$DIR/slow timeout=1s" \
    'start h-[1..500] module=counter timeout=60s'
