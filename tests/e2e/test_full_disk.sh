#!/usr/bin/env bash
# What a node leaves on a disk that takes no more. A limit of the size of its files stands for that.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

ANY='tcp://127.0.0.1:*'
PAD=$(printf '%3000s' '' | tr ' ' x)

kill_node()
{
    kill -KILL "$LAST"
    wait "$LAST" 2>/dev/null
}

has_event()
{
    on "$1" "events where type = $2" | grep -q .
}

# Edits that the journal lacks are applied at the next start. The list of lines would still fit.
configure()
{
    printf '%s\n' "start pad module=counter meta.a=$PAD meta.b=$PAD" \
        "start web module=counter meta.release=$1" "${@:2}" >"$DIR/conf"
}
configure first 'start retired module=counter'
node alone --state "$DIR/alone" -c "$DIR/conf"
expect_code 0 on alone 'wait running = 3'
prlimit --pid "$LAST" --fsize=4096:
configure second 'start extra module=counter'
on alone reload >/dev/null 2>&1
eventually has_event alone journal_failed

# The renewals that fail leave no file, which would hold all the room that there is.
kill -TERM "$LAST"
wait "$LAST"
[ ! -e "$DIR/alone/hub-default.journal.new" ] || fail "the unfinished journal stays"
has default/extra "$DIR/alone/configuration"
node alone --state "$DIR/alone" -c "$DIR/conf"
has_second() { on alone 'registry web' | grep -q second; }
eventually has_second
expect_code 0 on alone 'wait count(retired) = 0'
kill_node

# `leave` empties the journal all the same, or the node would return with the children of the hub.
node stays --listen "$ANY"
node goes --state "$DIR/goes" --listen "$ANY" --join "$(grep -om1 'tcp://[0-9.:]*' "$DIR/stays.log")"
expect_code 0 on goes 'wait nodes = 2' 'start a-[1..5] module=counter'
prlimit --pid "$LAST" --fsize=0:
expect_code 0 on goes 'start b module=counter'
eventually has_event goes journal_failed
expect_code 0 on goes leave
eventually test ! -s "$DIR/goes/hub-default.journal"
# It is written again once there is room.
prlimit --pid "$LAST" --fsize=unlimited:
eventually has_event goes journal_kept
expect_code 0 on goes 'start own module=counter'
kill_node
node goes --state "$DIR/goes"
expect 1 on goes 'wait child own state = running' count
expect 6 on stays count

# A script whose output is lost goes on after `try`.
on stays 'try children' 'try stop b' >/dev/full 2>"$DIR/err"
expect 5 on stays count
