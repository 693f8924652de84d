#!/usr/bin/env bash
# What a node kept is there: written by the first version, on a damaged disk, on one that takes nothing.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

events()
{
    "$PROCHUB" attach -e "events where type = $1" | cut -f7-
}

kill_node()
{
    kill -KILL "$LAST"
    wait "$LAST" 2>/dev/null
}

# A directory that the first version wrote opens whole, and is written on.
cp -r "$PH_SOURCE_DIR/tests/data/state-1" "$DIR/state"
chmod -R u+rwX "$DIR/state"
node old --state "$DIR/state" --hub default --hub aux
expect 41 attach count
expect_code 3 "$PROCHUB" attach -e 'child web-7'
expect 1 sh -c "\"$PROCHUB\" attach -o json -e 'registry web-8' | grep -c red"
expect_code 0 attach 'wait child job state = running'
expect 2 attach 'use aux' count
expect $'1\t0\t[]' attach 'start more module=counter'
expect "" events journal_damaged
kill_node
node old --state "$DIR/state" --hub default --hub aux
expect 42 attach count

# What a command has stopped stays stopped, is named, and `start ID` brings it back as it was.
expect $'1\t0\t[]' attach "start web tags=blue -- sleep 1000"
expect $'1\t[]' attach 'stop web'
kill_node
node old --state "$DIR/state" --hub default --hub aux
eventually grep -q 'does not start what a command has stopped: web$' "$DIR/old.log"
expect 42 attach count
expect $'1\t0\t[]' attach 'start web'
expect 1 attach 'count where id = web and tag = blue and state = running'
expect $'1\t[]' attach 'stop web'

# Some bytes are not what they were: they cost the one record that they are in, with its place and its child.
expect $'1\t0\t[]' attach 'start victim module=counter'
expect $'1\t0\t[]' attach 'start after module=counter'
expect $'1\t[]' attach 'stop last'
kill_node
journal=$DIR/state/hub-default.journal
at=$(grep -abo victim "$journal" | tail -n 1 | cut -d: -f1)
printf 'XYZ' | dd of="$journal" bs=1 seek="$((at + 2))" conv=notrunc 2>/dev/null
node old --state "$DIR/state" --hub default --hub aux
expect 42 attach count
expect_code 0 attach 'child after'
expect 0 attach 'count last'
has "hub-default.journal: [0-9]+ bytes from byte [0-9]+ on are damaged.*viXYZm" <(events journal_damaged)
[ -s "$journal.damaged" ] || fail "the damaged journal is gone"
kill_node
node old --state "$DIR/state" --hub default --hub aux
expect 42 attach count
expect "" events journal_damaged

# A second damage leaves the file of the first one alone.
expect_code 0 attach 'start second-victim module=counter'
expect_code 0 attach 'start follower module=counter'
expect_code 0 attach 'stop follower'
kill_node
at=$(grep -abo second-victim "$journal" | tail -n 1 | cut -d: -f1)
printf 'XYZ' | dd of="$journal" bs=1 seek="$((at + 2))" conv=notrunc 2>/dev/null
node old --state "$DIR/state" --hub default --hub aux
expect 42 attach count
grep -qa viXYZm "$journal.damaged" && grep -qa seXYZd "$journal.damaged.2" || fail "a damaged journal is gone"

# A removed journal is reported, and written again. So is a removed directory, once it exists.
node gone --state "$DIR/gone"
is_kept() { [ "$(on gone 'events where type = journal_kept' | grep -c journal_kept)" = "$1" ]; }
expect_code 0 on gone 'start one module=counter'
rm "$DIR/gone/hub-default.journal"
expect_code 1 on gone 'start two module=counter'
eventually is_kept 1
mv "$DIR/gone" "$DIR/going" && rm -r "$DIR/going"
expect_code 1 on gone 'start three module=counter'
mkdir "$DIR/gone"
eventually is_kept 2
expect_code 4 "$PROCHUB" --name other --state "$DIR/gone" -e count
has 'another node uses it' "$DIR/err"
kill_node
node gone --state "$DIR/gone"
expect 3 on gone count

# So is a directory whose copy has taken its place: the old files are still open, but nobody would read them.
mv "$DIR/gone" "$DIR/moved" && cp -a "$DIR/moved" "$DIR/gone"
expect_code 1 on gone 'stop three'
eventually is_kept 1
expect_code 4 "$PROCHUB" --name gone --state "$DIR/gone" -e count
kill_node
node gone --state "$DIR/gone"
expect 2 on gone count

# A directory that another node has taken meanwhile is left alone.
mv "$DIR/gone" "$DIR/going" && rm -r "$DIR/going"
expect_code 0 "$PROCHUB" --name other --state "$DIR/gone" -e 'start theirs module=counter'
theirs() { (cd "$DIR/gone" && cksum -- *); }
before=$(theirs)
expect_code 1 on gone 'start four module=counter'
expect_code 4 on gone 'hub create more'
has 'another node has used it' "$DIR/err"
echo 'start five module=counter' >"$DIR/five.conf"
on gone "reload $DIR/five.conf" >"$DIR/out" 2>&1
has 'configuration cannot be written' "$DIR/out"
expect "$before" theirs
expect_code 5 on gone 'wait count = 0 timeout=1500ms' # longer than the pause between its tries
expect_code 0 is_kept 0
kill_node
expect 1 "$PROCHUB" --name other --state "$DIR/gone" -e count

# An orderly end writes what is missing, whether the loss was noticed or not.
for noticed in 0 1; do
    node last --state "$DIR/last$noticed"
    expect_code 0 on last 'start one module=counter'
    mv "$DIR/last$noticed" "$DIR/lost$noticed"
    [ $noticed = 0 ] || expect_code 1 on last 'start two module=counter'
    mkdir "$DIR/last$noticed"
    kill -TERM "$LAST"
    wait "$LAST"
    expect $((1 + noticed)) "$PROCHUB" --name last --state "$DIR/last$noticed" -e count
done

# So it does with the list of configured children: without it the removal of a line goes unnoticed.
echo 'start a module=counter' >"$DIR/list.conf"
node list --state "$DIR/list" -c "$DIR/list.conf"
mkdir "$DIR/list/configuration.new"
echo 'start b module=counter' >>"$DIR/list.conf"
on list reload >"$DIR/out" 2>&1
has 'configuration cannot be written' "$DIR/out"
rmdir "$DIR/list/configuration.new"
kill -TERM "$LAST"
wait "$LAST"
sed -i 2d "$DIR/list.conf"
node list --state "$DIR/list" -c "$DIR/list.conf"
expect_code 0 on list 'wait count = 1'
kill_node

# A node that could not write its node file accepts a copy of its directory all the same.
# Without a TMPDIR, since TSan writes a file there at its start.
background full env TMPDIR="$DIR/none" bash -c 'ulimit -Sf 0; exec "$@" >/dev/null 2>&1' - "$PROCHUB" node --name last --state "$DIR/last1"
eventually on last count
mv "$DIR/last1" "$DIR/small" && cp -a "$DIR/small" "$DIR/last1"
prlimit --pid "$LAST" --fsize=unlimited:
is_whole() { on last events | grep -q journal_kept; }
eventually is_whole
expect_code 0 on last 'stop one'
kill_node
expect 1 "$PROCHUB" --name last --state "$DIR/last1" -e count

# A new hub takes an empty directory again before it keeps anything there.
node anew --state "$DIR/anew"
mv "$DIR/anew" "$DIR/former" && mkdir "$DIR/anew"
expect_code 0 on anew 'hub create more'
eventually test -e "$DIR/anew/node"
expect_code 4 "$PROCHUB" --name other --state "$DIR/anew" -e count
kill_node

# A member that returns by itself says why it runs nothing, and that the others may run its children.
node stays --listen 'tcp://127.0.0.1:*'
endpoint=$(grep -o 'tcp://[0-9.:]*' "$DIR/stays.log" | head -n 1)
node back --state "$DIR/back" --listen 'tcp://127.0.0.1:*' --join "$endpoint"
expect_code 0 on back 'wait nodes = 2' 'start a module=counter' 'drain back'
kill_node
node back --state "$DIR/back"
eventually grep -q 'begins without --listen: it was one of 2 nodes' "$DIR/back.log"
eventually grep -q 'begins drained: .* `undrain back`' "$DIR/back.log"
expect_code 0 on back 'undrain back' 'wait child a state = running'
kill_node
node back --state "$DIR/back"
expect "" on back 'events where type = drained or type = unlinked'

# A disk that is full or read-only keeps no node from what it has.
cat >"$DIR/inside" <<'EOS'
set -e
run() { "$PROCHUB" --name q --state "$DIR/disk/state" "$@"; }
mkdir "$DIR/disk"
mount -t tmpfs -o size=1m none "$DIR/disk"
run -e 'start a-[1..5] module=counter' >/dev/null
cat /dev/zero >"$DIR/disk/filler" 2>/dev/null || true
echo "full $(run -e count)"
rm "$DIR/disk/filler"
mount -o remount,ro "$DIR/disk"
echo "read-only $(run -e count) $(run -e 'wait settled = true' -e 'events where type = journal_failed' | grep -c Read-only)"
mount -o remount,rw "$DIR/disk"
run -e 'start a-6 module=counter' >/dev/null
echo "again $(run -e count)"
EOS
export PROCHUB DIR
if unshare -rm true 2>/dev/null; then
    expect $'full 5\nread-only 5 1\nagain 6' unshare -rm sh "$DIR/inside"
else
    echo "skipped: no mount namespace here, so no disk to fill"
fi
