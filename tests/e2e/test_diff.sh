#!/usr/bin/env bash
# `diff` tells what `reload` would change, and `reload FILE` gives a node without -c its configuration.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

pid_of() { "$PROCHUB" attach --name "$1" -e "pids $2" | cut -f3; }
changes() { "$PROCHUB" attach --name "$1" -e "$2" | cut -f1,2,4; }

cat >"$DIR/one" <<'END'
start web -- sleep 1000
start api tags=a -- sleep 1001
start old -- sleep 1002
start job restart=temporary -- true
END
cat >"$DIR/two" <<'END'
start web -- sleep 2000
start api tags=b -- sleep 1001
start new-[1..2] -- sleep 1003
start job restart=temporary -- true
END
two=$'restart\tweb\t\nchanged\tapi\t\nnew\tnew-1\t\nnew\tnew-2\t\ngone\told\t'

# A node without a configuration takes one, by a path relative to whoever names it, and keeps it.
node n1 --listen 'tcp://127.0.0.1:*'
expect_code 4 attach diff
expect_code 4 attach reload
cd "$DIR" || fail "no $DIR"
expect $'new\tweb\t\nnew\tapi\t\nnew\told\t\nnew\tjob\t' changes n1 'diff one'
expect 0 attach count
expect_code 1 attach 'reload nowhere'
expect_code 4 attach diff
expect $'new\tweb\t\nnew\tapi\t\nnew\told\t\nnew\tjob\t' changes n1 'reload one'
expect '' changes n1 diff

# Another file is compared, but does not replace the configuration.
web=$(pid_of n1 web)
expect "$two" changes n1 'diff two'
expect_code 4 attach 'reload two'
[ "$(pid_of n1 web)" = "$web" ] || fail "a comparison has restarted web"

# `reload` prints what it did; JSON has its one object as ever.
cp two one
"$PROCHUB" attach -o json -e "reload $DIR/one" >json
has '^\{"t":"reloaded","node":"n1","changes":\[\{"t":"change","change":"restart","id":"web",' json
expect '' changes n1 diff

# A file that is broken is refused, and the event says where.
echo 'strat x' >>one
expect_code 1 attach reload
attach 'events where type = config_refused' >events
has 'config_refused.*one:5:1: usage: unknown command strat' events
cp two one

# What another node names stays, and a line that the hub has replaced needs force.
seed=$(sed -n 's/.*listen \(tcp[^,]*\),.*/\1/p' n1.log)
cp two three
node n2 --listen 'tcp://127.0.0.1:*' --join "$seed" -c three
eventually "$PROCHUB" attach --name n2 -e 'assert nodes = 2' -e 'assert settled = true'
printf 'start web -- sleep 3000\nstart api tags=b -- sleep 1001\n' >one
gone=$'stays\tjob\tn2\nstays\tnew-1\tn2\nstays\tnew-2\tn2'
expect $'restart\tweb\t\n'"$gone" changes n1 diff
expect $'restart\tweb\t\n'"$gone" changes n1 reload
expect '' changes n2 diff
has 'newer lines than this file.* for: web' err
expect $'restart\tweb\t' changes n2 'reload force=yes'
eventually "$PROCHUB" attach --name n1 -e 'assert settled = true'
grep -qz 2000 "/proc/$(pid_of n1 web)/cmdline" || fail "the forced line of web does not run"

# Options of the hub are listed as long as they differ, other commands each time: they run again.
cat >five <<'END'
hub create default migration=hot move.rate=7
start web -- sleep 3000
hub set sync.interval=9s
lock name=edit for='1s' reason='a b'
echo applied
END
echo 'start web -- sleep 3000' >four
node n4 -c four
cp five four
options=$'option\tmigration=hot\t\noption\tmove.rate=7\t\noption\tsync.interval=9000ms\t\n'
lock=$'runs\tlock name=edit for=1s \'reason=a b\'\t'
expect "$options$lock" changes n4 diff
expect "$options$lock" changes n4 reload
expect "$lock" changes n4 diff
# An option that is not named any more keeps its value, so that is no change.
echo 'hub create default' >four
expect $'gone\tweb\t' changes n4 diff
kill "$LAST"
eventually is_gone "$LAST"

# An edit may create a hub and use it, also in a file that was edited while the node was down.
printf 'start web -- sleep 3000\n' >four
node n3 -c four --state "$DIR/state"
printf 'hub create two\nuse two\nstart far -- sleep 1000\n' >>four
expect $'runs\thub create two\t\nnew\tfar\t' changes n3 diff
expect $'runs\thub create two\t\nnew\tfar\t' changes n3 reload
expect '' changes n3 diff
expect 1 "$PROCHUB" attach --name n3 --hub two -e count
kill "$LAST"
eventually is_gone "$LAST"
sed -i 's/far/near/' four
node n3 -c four --state "$DIR/state"
eventually "$PROCHUB" attach --name n3 --hub two -e 'assert count = 1' -e 'assert child near state = running'

# What `reload` will refuse has a row, and `diff` says why: a second line, and a program that becomes a module.
printf '%s\n' 'start a -- sleep 1000' 'start b module=echo' >six
node n6 -c six
printf '%s\n' 'start a module=echo' 'start b w-[1..2] module=echo' 'start w-1 module=echo' 'start b w-2 module=kv' >six
refused=$'refused\ta\t\nnew\tw-1\t\nnew\tw-2\t\nrefused\tb\t\nrefused\tw-2\t'
expect_code 0 on n6 diff
has 'six:1:1: warning: `reload` will refuse a: exists as another kind' err
has 'six:4:1: warning: `reload` will refuse w-2: an earlier line' err
expect "$refused" changes n6 diff
expect "$refused" changes n6 reload
expect_code 1 on n6 reload
cp err refusals
expect 3 grep -c refuse refusals

# Neither is refused after a `stop`, of a command or of the file.
expect_code 0 on n6 'stop a'
printf '%s\n' 'start a module=echo' 'start w-1 module=echo' 'stop b w-1' 'start b -- sleep 1000' 'start w-1 module=kv' >six
expect 0 grep -c refused <(changes n6 diff)
expect_code 0 on n6 reload

# A line with if_exists= runs each time and has a row for that, without its spec. Its child outlives it.
echo 'start a w-[1..2] if_exists=replace env.KEY=secret -- sleep 1000' >seven
node n7 -c seven
before=$(pid_of n7 a)
sed -i s/1000/2000/ seven
expect $'runs\tstart a w-[1..2] if_exists=replace\t' changes n7 diff
expect "$before" pid_of n7 a
expect $'runs\tstart a w-[1..2] if_exists=replace\t' changes n7 reload
[ "$(pid_of n7 a)" != "$before" ] || fail "the line has not replaced a"
: >seven
expect '' changes n7 reload
expect_code 0 on n7 'assert running = 3'
