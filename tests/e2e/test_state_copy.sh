#!/usr/bin/env bash
# --state-copy brings the children back after the loss of the disk, and no empty node destroys the copy.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

state=$DIR/state
copy=$DIR/mount/n1

begin()
{
    node n1 --state "$state" --state-copy "$DIR/mount"
}

has_event()
{
    attach "events where type = $1" | grep -q -- "$2"
}

is_copied()
{
    cmp "$state/hub-default.journal" "$copy/hub-default.journal"
}

end_by()
{
    kill "-$1" "$LAST"
    wait "$LAST" 2>/dev/null
}

# Without what earlier cases have left.
begin_anew()
{
    rm -rf "$state" "$copy"
    node n1 --state "$state" --state-copy "$DIR/mount" "$@"
}

expect_code 2 "$PROCHUB" --state-copy "$DIR/mount" -e count
has 'state-copy without state' "$DIR/err"

# A mount that is missing is reported, disturbs nothing, and is used when it is there.
begin
expect_code 0 attach 'start c-[1..3] module=counter'
eventually has_event copy_failed "cannot make $copy"
has 'the journal is not copied' "$DIR/n1.log"
"$PROCHUB" attach -o json -e stats | grep -q '"journal_copy_failed":1' || fail "stats do not show the failure"
mkdir "$DIR/mount"
eventually has_event copy_kept again
expect_code 0 attach 'stop c-2'
eventually is_copied

# A failure that a later copy has mended is not reported at the end.
end_by TERM
expect_code 0 is_copied
expect_code 1 grep 'may lack' "$DIR/n1.log"
begin
eventually is_copied

# The disk is lost. The node comes up empty, and leaves the copy alone, also at its end.
end_by KILL
rm -r "$state"
cp -r "$copy" "$DIR/before"
begin
eventually has_event copy_failed 'the copy of another state directory'
expect_code 0 attach 'start other module=counter'
end_by TERM
diff -r "$DIR/before" "$copy" || fail "the copy has changed"
has 'may lack the last changes: .* another state directory' "$DIR/n1.log"

# As the message says. The last change before an orderly end is copied without the pause.
cp "$copy"/* "$state"
begin
expect_code 0 attach 'wait count(where state = running) = 2' 'child c-1' 'child c-3'
expect_code 0 attach 'start last module=counter'
! has_event copy_failed . || fail "the restored directory is not the origin of its copy"
end_by TERM
expect_code 0 is_copied
expect_code 1 grep 'may lack' "$DIR/n1.log"

# The directory is there, but its journal is missing, cut or damaged. Only the start after that makes copies.
journal=$state/hub-default.journal
cp "$journal" "$DIR/whole"
lose_1() { rm "$journal"; }
lose_2() { truncate -s -5 "$journal"; }
lose_3() { dd if=/dev/zero of="$journal" bs=1 seek=24 count=8 conv=notrunc status=none; }
for number in 1 2 3; do
    cp "$DIR/whole" "$journal"
    cp "$DIR/whole" "$copy/hub-default.journal"
    "lose_$number"
    node n1 --state "$state"
    expect_code 0 attach count
    end_by TERM
    begin
    eventually has_event copy_set_aside "$copy/hub-default.journal.$number"
    end_by TERM
    expect_code 0 is_copied
    expect_code 0 cmp "$DIR/whole" "$copy/hub-default.journal.$number"
done
begin
expect_code 0 attach count
end_by TERM
expect_code 1 test -e "$copy/hub-default.journal.4"

# An older directory has the same origin, and no flaw.
cp -a "$state" "$DIR/older"
begin
expect_code 0 attach 'start newer module=counter'
end_by TERM
cp "$journal" "$DIR/newer"
rm -r "$state" && mv "$DIR/older" "$state"
begin
eventually has_event copy_set_aside "$copy/hub-default.journal.4"
expect_code 0 cmp "$DIR/newer" "$copy/hub-default.journal.4"

# A folder that is made anew gets the hubs that do not change, too.
expect_code 0 attach 'hub create idle' 'use idle' 'start sleeper module=counter'
eventually cmp "$state/hub-idle.journal" "$copy/hub-idle.journal"
eventually is_copied
mv "$copy" "$DIR/removed"
expect_code 0 attach 'stop last'
eventually cmp "$state/hub-idle.journal" "$copy/hub-idle.journal"
end_by TERM

# After a restore the node knows which children its configuration named, and stops the one whose line is gone.
printf 'start kept module=counter\nstart dropped module=counter\n' >"$DIR/conf"
node n1 --state "$state" --state-copy "$DIR/mount" -c "$DIR/conf"
eventually grep -q default/dropped "$copy/configuration"
eventually is_copied
end_by KILL
rm "$state"/* && cp "$copy"/* "$state"
echo 'start kept module=counter' >"$DIR/conf"
node n1 --state "$state" -c "$DIR/conf"
expect_code 0 attach 'wait count(dropped) = 0' 'child kept'
expect_code 1 grep 'stopped earlier' "$DIR/n1.log"

# That list is written again if it was removed, and a line whose child a command has stopped is named.
rm "$state/configuration"
end_by TERM
has default/kept "$state/configuration"
node n1 --state "$state" -c "$DIR/conf"
expect_code 0 attach 'stop kept'
end_by TERM
node n1 --state "$state" -c "$DIR/conf"
eventually grep -q 'stopped earlier.*: kept$' "$DIR/n1.log"
end_by TERM

# A copy would take the place of the journal that is in use.
node n1 --state "$copy" --state-copy "$DIR/mount"
eventually has_event copy_failed 'is a state directory'
expect 4 attach count
end_by TERM

# A journal that is overwritten in place, by less or by more, is not copied. The next change writes it again.
for size in 0 9000; do
    begin_anew
    expect_code 0 attach 'start c-[1..3] module=counter'
    eventually is_copied
    cp "$copy/hub-default.journal" "$DIR/good"
    mv "$DIR/mount" "$DIR/away"
    expect_code 0 attach 'stop c-3'
    head -c "$size" /dev/zero >"$state/hub-default.journal"
    mv "$DIR/away" "$DIR/mount"
    eventually has_event copy_failed 'not as the node has written it'
    expect_code 0 cmp -n "$(stat -c %s "$DIR/good")" "$DIR/good" "$copy/hub-default.journal"
    expect_code 1 attach 'stop c-2'
    expect_code 0 has_event journal_failed 'another program has changed it'
    end_by TERM
    expect_code 0 is_copied
    begin
    expect_code 0 attach 'wait count = 1' 'child c-1'
    end_by TERM
done

# The only node with a copy hands its children over and ends. They can be restored when the heir is lost.
begin_anew --listen 'tcp://127.0.0.1:*'
first=$LAST
expect_code 0 attach 'start c-[1..3] module=counter'
expect_code 1 test -e "$copy/hub-default.journal.handed-over"
node n2 --state "$DIR/heir" --listen 'tcp://127.0.0.1:*' --join "$(grep -om1 'tcp://[0-9.:]*' "$DIR/n1.log")"
expect_code 0 on n1 'wait nodes = 2' 'wait settled = true'
eventually is_copied
LAST=$first end_by TERM
expect_code 0 is_copied

# That holds after a second handover, too, before which no copy with the children was made.
heir=$LAST
mv "$DIR/mount" "$DIR/away"
node n1 --state "$state" --state-copy "$DIR/mount" --listen 'tcp://127.0.0.1:*'
expect_code 0 on n1 'wait nodes = 2' 'wait settled = true'
eventually grep -q "cannot make $copy" "$DIR/n1.log"
mv "$DIR/away" "$DIR/mount"
end_by TERM
expect_code 0 is_copied
LAST=$heir end_by KILL
expect_code 0 cp "$copy/hub-default.journal.handed-over" "$state/hub-default.journal"
begin
expect_code 0 on n1 'wait count(where state = running) = 3'
end_by TERM

# The last copy of a stopped hub is made when the mount is back, and the failure is then not reported at the end.
begin_anew
expect_code 0 attach 'hub create b'
eventually is_copied
mv "$DIR/mount" "$DIR/away"
expect_code 0 attach 'use b' 'start late module=counter' 'use default' 'hub stop b'
expect_code 0 attach 'hub create c'
eventually grep -q 'hub c: the journal is not copied' "$DIR/n1.log" # its turn is after that of b
mv "$DIR/away" "$DIR/mount"
eventually cmp "$state/hub-b.journal" "$copy/hub-b.journal"
end_by TERM
expect_code 1 grep 'may lack' "$DIR/n1.log"

# The list of configured children is not copied ahead of the journal, so an edit applies after a restore.
printf 'start kept module=counter\nstart dropped module=counter\n' >"$DIR/conf"
begin_anew -c "$DIR/conf"
eventually grep -q default/dropped "$copy/configuration"
eventually is_copied
eventually mkdir "$copy/hub-default.journal.new"
echo 'start kept module=counter' >"$DIR/conf"
expect_code 0 attach reload
end_by TERM
rmdir "$copy/hub-default.journal.new"
rm "$state"/* && cp "$copy"/* "$state"
node n1 --state "$state" --state-copy "$DIR/mount" -c "$DIR/conf"
expect_code 0 attach 'wait count(dropped) = 0' 'child kept'

# A failed copy of that list is reported, and tried again.
eventually mkdir "$copy/configuration.new"
echo 'start added module=counter' >>"$DIR/conf"
expect_code 0 attach reload
eventually has_event copy_failed "$copy/configuration"
rmdir "$copy/configuration.new"
eventually has_event copy_kept again
has default/added "$copy/configuration"

# A stopped hub cannot say that its copy fails and holds the list back, so the other hubs do.
expect_code 0 attach 'hub create b'
eventually test -e "$copy/hub-b.journal"
eventually mkdir "$copy/hub-b.journal.new"
expect_code 0 attach 'use b' 'start late module=counter' 'use default' 'hub stop b'
echo 'start held module=counter' >>"$DIR/conf"
expect_code 0 attach reload
eventually has_event copy_failed "configured children waits for a stopped hub: $copy/hub-b.journal"
expect_code 1 grep default/held "$copy/configuration"
rmdir "$copy/hub-b.journal.new"
eventually grep -q default/held "$copy/configuration"
copy_works() { "$PROCHUB" attach -o json -e stats | grep -q '"journal_copy_failed":0'; }
eventually copy_works
end_by TERM

# A session still holds a stopped hub, whose successor has changed the journal. That holds nothing back.
echo 'start first module=counter' >"$DIR/conf"
begin_anew -c "$DIR/conf"
n1=$LAST
background holder "$PROCHUB" attach -e 'echo holds' -e 'sleep 1h'
eventually grep -q holds "$DIR/holder.out"
expect_code 0 attach 'hub stop default' 'hub create default'
mv "$state/hub-default.journal" "$DIR/gone" # so that it is renewed
expect_code 0 attach 'try start last module=counter'
eventually has_event journal_kept again
eventually is_copied
eventually rm -r "$copy"
echo 'start second module=counter' >>"$DIR/conf"
expect_code 0 attach reload
eventually grep -q default/second "$copy/configuration"
LAST=$n1
end_by TERM
