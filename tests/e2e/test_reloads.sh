#!/usr/bin/env bash
# A node that lives long is reloaded and joined again and again, and nothing of that fails or piles up.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# Lines whose effect lasts run once. One that says something else is still refused.
cc -shared -fPIC -I "$PH_SOURCE_DIR/engine" -o "$DIR/greeter.so" "$PH_SOURCE_DIR/docs/examples/greeter.c" || fail "cc"
cat >"$DIR/conf" <<END
listen 'tcp://127.0.0.1:*'
module load $DIR/greeter.so
start g module=greeter
END
node n1 -c "$DIR/conf"
expect "" on n1 diff
expect "" on n1 reload
expect_code 4 on n1 "module load $DIR/greeter.so"
sed -i 's/127.0.0.1/127.0.0.2/' "$DIR/conf"
expect_code 1 on n1 reload
has 'listens already' "$DIR/err"

# A peer that has come back at many endpoints. Nothing listens at the former ones.
node n2 --listen 'tcp://127.0.0.1:*'
endpoint=$(grep -o 'tcp://[0-9.:]*' "$DIR/n2.log" | head -n 1)
for ((i = 2; i <= 66; i++)); do
    echo "join ${endpoint/127.0.0.1/127.0.0.$i}"
done >"$DIR/joins"
expect_code 0 "$PROCHUB" attach --name n1 "$DIR/joins"
expect_code 0 on n1 "join $endpoint" 'wait nodes = 2'

# The list on the disk drops lines that are long gone, but not one whose child has a tombstone: that starts again.
mkdir -m 700 "$DIR/state"
seq -f '0000000000000001 default/former-%g' 10000 >"$DIR/state/configuration"
echo 'start back module=counter' >"$DIR/lines"
node n3 --state "$DIR/state" -c "$DIR/lines"
expect 10001 grep -c . "$DIR/state/configuration"
expect 600 stat -c %a "$DIR/state/configuration"
: >"$DIR/lines"
expect_code 0 on n3 reload 'wait settled = true' reload
expect '0000000000000001 default/back' cat "$DIR/state/configuration"
echo 'start back module=counter' >"$DIR/lines"
expect_code 0 on n3 reload 'wait child back state = running'

# A node that has links, and is alone, does not know which tombstones the others have.
mkdir -m 700 "$DIR/apart"
seq -f '0000000000000001 default/former-%g' 10001 >"$DIR/apart/configuration"
node n4 --state "$DIR/apart" -c "$DIR/lines" --listen 'tcp://127.0.0.1:*'
expect_code 0 on n4 'wait settled = true' reload
expect 10002 grep -c . "$DIR/apart/configuration"

# A line starts what an earlier `stop` of the same file has ended, at each run and also in another way.
printf '%s\n' 'start first module=counter' 'try stop w' 'start w calm module=counter' 'start t module=echo' 'stop t' \
    'start t module=counter' >"$DIR/again.conf"
node again -c "$DIR/again.conf"
expect_code 0 on again 'wait running = 4' 'call first inc' 'call w inc' 'call calm inc' 'call t inc'
expect_code 0 on again reload 'wait running = 4'
expect $'1\n0\n1\n0' on again 'call first get' 'call w get' 'call calm get' 'call t get'
expect_code 0 on again 'stop w calm' reload 'assert child w state = stopped and child calm state = stopped'

# Such lines keep the order of `after=`.
printf '%s\n' 'try stop db web' 'start web after=db module=echo' 'start db module=echo' >"$DIR/order.conf"
node order -c "$DIR/order.conf"
expect_code 0 on order 'wait running = 2' reload 'wait running = 2'
started() { on order 'events where type = child_started' | grep -ow 'db\|web' | xargs; }
expect 'db web db web' started

# An include that is there but cannot be used stops nothing, also after `try`. A missing one does.
# An empty path counts as missing.
mkdir "$DIR/parts.d"
printf '%s\n' 'try source extra' "try source ''" 'source parts.d/*.conf' >"$DIR/parts.conf"
echo 'start extra module=echo' >"$DIR/extra"
echo 'start part module=echo' >"$DIR/parts.d/a.conf"
node parts -c "$DIR/parts.conf"
echo 'start more modul=echo' >>"$DIR/extra"
expect_code 1 on parts reload
has 'extra:2:' "$DIR/err"
rm "$DIR/extra"
mv "$DIR/parts.d" "$DIR/parts.away"
ln -s parts.d "$DIR/parts.d" # unlike a lack of rights this holds for root, too
expect_code 1 on parts reload
has 'parts.d/\*.conf: .*symbolic links' "$DIR/err"
expect 2 on parts count
node loop -c "$DIR/parts.conf" # a node begins all the same
has 'symbolic links' "$DIR/loop.log"
mv -T "$DIR/parts.d" "$DIR/loop"
mv "$DIR/parts.away" "$DIR/parts.d"
expect_code 0 on parts reload 'wait children = 1'

# A glob passes over the directories of others, but not over one that has had a file of it.
mkdir -p "$DIR"/apps/{a,b,c,foreign}
printf '%s\n' 'source apps/*/svc.conf' 'source apps//*.more' 'source apps/*/*.more' \
    'try source apps/c/optional' >"$DIR/apps.conf"
echo 'start top module=echo' >"$DIR/apps/top.more"
echo 'start c module=echo' >"$DIR/apps/c/optional"
echo 'start a module=echo' >"$DIR/apps/a/svc.conf"
echo 'start b module=echo' >"$DIR/apps/b/b.more"
chmod 0 "$DIR/apps/foreign"
weak=()
[ "$(id -u)" != 0 ] || weak=(setpriv --bounding-set -dac_override,-dac_read_search)
background apps "${weak[@]}" "$PROCHUB" node --name apps -c "$DIR/apps.conf"
eventually grep -q 'is ready' "$DIR/apps.log"
# refused_at DIRECTORY MODE NAME
refused_at()
{
    chmod "$2" "$DIR/$1"
    for command in reload diff reload; do
        on apps "$command" >"$DIR/out" 2>"$DIR/err" && fail "$command with mode $2 of $1"
        has "$3: .ermission denied" "$DIR/err"
    done
    chmod 700 "$DIR/$1"
    expect 4 on apps count
    expect "" on apps reload
}
refused_at apps/a 0 apps/a/svc.conf
refused_at apps/b 100 apps/b/b.more
refused_at apps/c 0 apps/c/optional
refused_at apps 0 'apps/\*/svc.conf'
rm "$DIR/apps/a/svc.conf"
expect_code 0 on apps reload 'wait children = 3'
echo 'start only-compared module=echo' >"$DIR/apps/a/svc.conf"
expect_code 0 on apps diff
chmod 0 "$DIR/apps/a"
expect "" on apps reload
chmod 700 "$DIR"/apps/{a,foreign}

# A file that `try` may miss holds back no edit in the next one.
mkdir "$DIR/tried.d"
ln -s nothing "$DIR/tried.d/a.conf"
echo 'start t module=echo' >"$DIR/tried.d/b.conf"
echo 'try source tried.d/*.conf' >"$DIR/tried.conf"
node tried -c "$DIR/tried.conf"
echo 'start t module=counter' >"$DIR/tried.d/b.conf"
expect_code 0 on tried reload 'wait child t module = counter'

# A line counts for other nodes once its file is read, also while an earlier one waits.
: >"$DIR/slow.conf"
node slow -c "$DIR/slow.conf"
printf '%s\n' 'wait count(gate) = 1' 'start late module=echo' >"$DIR/slow.conf"
background reloading on slow reload
names_it() { [ "$(on slow 'configured late')" = late ]; }
eventually names_it
expect_code 0 on slow 'start gate module=echo' 'wait count(late) = 1'

# A reload that fails in part shows the changes, too.
printf '%s\n' 'start fresh module=echo' 'call nobody get' >"$DIR/parts.conf"
expect_code 1 on parts reload
has 'gone.*part' "$DIR/out"
has 'new.*fresh' "$DIR/out"

# The lines after a `use` that has failed belong to no other hub.
printf '%s\n' 'hub create default' 'hub create x' 'use xx' 'start lost module=echo' 'use x' 'start found module=echo' \
    >"$DIR/use.conf"
node use -c "$DIR/use.conf"
expect $'0\n1' on use count 'use x' count
has 'use.conf:4:.*hub xx does not run' "$DIR/use.log"

# A `use` of a hub that the next start would not have gets one warning. The hubs of the program get none.
warnings() { on "$@" 2>&1 | grep -o 'hubs.conf:[0-9:]* warning: no earlier line creates the hub [a-z]*'; }
printf '%s\n' 'hub create x' 'use x' 'use given' >"$DIR/hubs.conf"
node hubs --hub given -c "$DIR/hubs.conf"
expect '' warnings hubs diff reload
printf '%s\n' 'use given' 'try use x' 'use x' 'hub create x' 'use x' >"$DIR/hubs.conf"
for command in diff reload; do
    expect 'hubs.conf:3:5: warning: no earlier line creates the hub x' warnings hubs $command
    expect_code 0 on hubs $command
done
echo 'use default' >"$DIR/use.conf"
expect '' eval 'on use diff 2>&1 | grep warning'

# So does a line that needs a hub above the first `hub create`, also from --check, unless the node has one by then.
early() { "$@" 2>&1 | grep -o '[a-z]*.conf:[0-9:]* warning: this line needs a hub'; }
check_order() { early "$PROCHUB" node -c "$DIR/above.conf" --check "$@"; }
echo 'hub create x' >"$DIR/above.conf"
node above -c "$DIR/above.conf"
printf '%s\n' 'try hub set remember=3' 'hook add ping exec=/bin/true' 'hub create x' | tee "$DIR/hubs.conf" >"$DIR/above.conf"
for asker in check_order 'early on above diff' 'early on above reload'; do
    expect 'above.conf:2:1: warning: this line needs a hub' eval "$asker"
done
expect '' check_order --hub given
expect '' early on hubs diff
sed -i 's/^try //' "$DIR/above.conf"
expect 'above.conf:1:1: warning: this line needs a hub' check_order
sed -i '2a start a module=echo' "$DIR/above.conf"
expect '' check_order

# A repeated key gets one warning from the start, from `diff` and from `reload`, although they read the file twice.
echo 'start a module=echo tags=x tags=y' >"$DIR/repeat.conf"
node repeat -c "$DIR/repeat.conf"
expect 1 grep -c 'tags= is given more than once' "$DIR/repeat.log"
sed -i s/=y/=z/ "$DIR/repeat.conf"
for command in diff reload; do
    expect 1 grep -c 'tags= is given more than once' <(on repeat $command 2>&1)
done

# The event of a broken file names its first error, not a warning before it.
printf '%s\n' 'start b -- sleep $NOT_SET' 'start c -- sleep $NOR_THIS' >>"$DIR/repeat.conf"
expect_code 1 on repeat reload
expect_code 0 on repeat 'events where type = config_refused'
has 'config_refused.*repeat.conf:2:.*NOT_SET' "$DIR/out"

# Of two lines for one hub the first counts, at the start and at each reload: no option changes in between.
option() { on twice "use ${2:-default}" config | grep -P "^[a-z]+\t$1\t" | cut -f3; }
printf '%s\n' 'hub create default partition=diverge' 'source drop-in' >"$DIR/twice.conf"
echo 'hub create default partition=majority' >"$DIR/drop-in"
node twice -c "$DIR/twice.conf" --listen 'tcp://127.0.0.1:*'
expect $'refused\thub create default\tdefault\t' on twice diff
has 'drop-in:1:1: warning: `reload` will refuse hub create default: an earlier line.*that line counts' "$DIR/err"
for _ in 1 2; do
    expect_code 1 on twice reload
    has 'drop-in:1:12: refused: hub create default: an earlier line' "$DIR/err"
    expect diverge option partition
done
expect 0 grep -c 'new options' "$DIR/twice.log"

# A second line that asks for nothing else is accepted, and an edit of the first one is applied.
sed -i s/diverge/majority/ "$DIR/twice.conf"
echo 'hub create default' >>"$DIR/drop-in"
expect $'option\tpartition=majority\tdefault\t' on twice reload
expect_code 0 on twice reload
expect majority option partition

# A line that cannot create its hub is not the first, nor is one whose hub the file has stopped.
printf '%s\n' 'try hub create x partition=static' 'hub create x' 'hub stop x' 'hub create x partition=majority' \
    >"$DIR/drop-in"
expect 0 grep -c refused <(on twice diff)
expect_code 0 on twice reload
expect majority option partition x

# A later line sets the keys that no earlier one names, and `diff` foresees no refusal, also behind a `hub set`.
printf '%s\n' 'hub create default remember=7' 'hub set restart.rate=9' 'hub create default restart.rate=9' \
    >"$DIR/drop-in"
for command in diff reload; do
    expect_code 0 on twice $command
    ! grep refuse "$DIR/out" "$DIR/err" || fail "$command refuses a line that contradicts nothing"
done
expect 7 option remember

# Of a line that contradicts any earlier one, only that key is refused.
echo 'hub create default remember=8 migration=hot' >>"$DIR/drop-in"
expect_code 1 on twice reload
has 'drop-in:4:12: refused: .* another remember=' "$DIR/err"
expect 7 option remember
expect hot option migration

# A later line without news does not make the first one undo a `hub set` of a command.
echo 'hub create default' >"$DIR/drop-in"
expect_code 0 on twice reload 'hub set partition=diverge' reload
expect diverge option partition

# Lines with different keys or spellings are one configuration: unchanged, it leaves a `hub set` alone.
printf '%s\n' 'hub create default remember=7 lock.timeout=60s' 'hub create default lock.timeout=1m restart.rate=9' \
    >"$DIR/drop-in"
expect_code 0 on twice reload 'hub set remember=50 restart.rate=60 lock.timeout=5s'
before=$(on twice config)
expect "" on twice diff reload reload
expect "$before" on twice config

# A key that has left these lines is new when it comes back.
sed -i 's/ restart.rate=9/ #&/' "$DIR/drop-in"
expect "" on twice reload
sed -i 's/ #//' "$DIR/drop-in"
expect $'option\trestart.rate=9\tdefault\t' on twice reload
expect 9 option restart.rate

# A later line that the start has accepted is not new either, unless it was written while the node was down.
mkdir -m 700 "$DIR/kept"
printf '%s\n' 'hub create default remember=7' 'hub create default remember=7 partition=diverge' >"$DIR/kept.conf"
node first -c "$DIR/kept.conf" --state "$DIR/kept"
expect_code 0 on first 'hub set partition=majority migration=hot'
expect "" on first diff
expect_code 0 on first shutdown
wait "$LAST"
echo 'hub create default remember=7 migration=cold' >>"$DIR/kept.conf"
node first -c "$DIR/kept.conf" --state "$DIR/kept"
expect $'option\tmigration=cold\tdefault\t' on first reload
expect 1 grep -cP '\tpartition\tmajority' <(on first config)

# A reload says once that a lock holds its lines, which are applied when that ends.
echo 'start done module=echo' >"$DIR/held.conf"
node held -c "$DIR/held.conf"
expect_code 0 on held 'wait count(done) = 1'
printf '%s\n' 'start done module=echo' 'start one module=echo' 'start two module=echo' >"$DIR/held.conf"
expect_code 0 on held 'lock name=deploy priority=20 for=1h' reload
cp "$DIR/err" "$DIR/said"
expect 1 grep -c 'the lock deploy of the hub default holds' "$DIR/said"
has 'lines from .*held.conf:2 on' "$DIR/said"
expect_code 0 on held 'assert count = 1' 'unlock name=deploy' 'wait running = 3'

# A reload that the end of the node cuts short does not blame the file. Here it waits to stop a child.
held=$LAST
sed -i '$d' "$DIR/held.conf"
expect_code 0 on held 'lock priority=100 for=1h'
background cut "$PROCHUB" attach --name held -e reload
expect_code 0 on held 'wait held > 0'
kill -TERM "$held"
expect_code 1 wait "$LAST"
wait "$held" || fail "the node has ended with $?"
has 'the node ends before the configuration is applied' "$DIR/cut.log"
has 'reload: cut short by the end of the node' "$DIR/held.log"
expect '' grep broken "$DIR/held.log"

# After `shutdown`, a reload that has waited behind another one does not run.
echo 'start done module=echo' >"$DIR/queued.conf"
node queued -c "$DIR/queued.conf"
queued=$LAST
printf '%s\n' 'start more module=echo' 'wait count = 99 timeout=1h' >>"$DIR/queued.conf"
background reloader "$PROCHUB" attach --name queued -e reload
expect_code 0 on queued 'wait count = 2'
kill -HUP "$queued"
expect_code 0 on queued shutdown
eventually is_gone "$queued"

# An edit that a lock holds until the node ends is applied at its next start.
edit() { echo "start a alive=0 $*" >"$DIR/edited.conf"; }
edited() { node edited -c "$DIR/edited.conf" --state "$DIR/edited.state"; }
runs_with() { on edited 'child a' | grep -q "running.*sleep $1"; }
edit -- sleep 1001
edited
expect_code 0 on edited 'wait running = 1' 'lock priority=20 for=1h'
edit -- sleep 1002
expect_code 0 on edited reload shutdown
wait "$LAST"
edited
eventually runs_with 1002
expect '' on edited diff

# One that the lock has let through counts as applied, also if its child never comes up. So it can be undone.
edit ready=notify -- sleep 1003
expect_code 0 on edited 'lock name=brief priority=20 for=1h' reload 'unlock name=brief' \
    'wait child a state = starting' shutdown
wait "$LAST"
edit -- sleep 1002
edited
eventually runs_with 1002

# An edit that is taken back while a lock holds it does not stay in force.
edit -- sleep 1004
expect_code 0 on edited 'lock name=brief priority=20 for=1h' reload
edit -- sleep 1002
expect_code 0 on edited reload 'unlock name=brief' 'wait held = 0' 'wait running = 1'
eventually runs_with 1002

# One that the hub refuses after the lock is tried again. Here it closes a circle.
edit after=b -- sleep 1005
expect_code 0 on edited 'start b after=a -- sleep 1000' 'lock name=brief priority=20 for=1h' reload \
    'unlock name=brief' 'stop b' reload
eventually runs_with 1005

# If it was mended during the lock, its refusal takes nothing back, and the file can return to before.
edit -- sleep 1005
expect_code 0 on edited reload 'start b after=a -- sleep 1000' 'lock name=brief priority=20 for=1h'
edit after=b -- sleep 1007
expect_code 0 on edited reload
edit -- sleep 1008
expect_code 0 on edited reload 'unlock name=brief' 'stop b'
eventually runs_with 1008
edit -- sleep 1005
expect_code 0 on edited reload
eventually runs_with 1005

# A new line that was refused is tried again, although its child was known before.
echo 'start b alive=0 -- sleep 1001' >>"$DIR/edited.conf"
expect_code 1 on edited 'lock name=brief priority=20 for=1h discard' reload
expect_code 0 on edited 'unlock name=brief' reload 'wait child b state = running'

# The child of a removed line stays down if the node ends while a lock holds its stop.
edited_pid=$LAST
edit -- sleep 1005
expect_code 0 on edited 'lock priority=100 for=1h'
background dropper "$PROCHUB" attach --name edited -e reload
expect_code 0 on edited 'wait held > 0'
kill -TERM "$edited_pid"
wait "$edited_pid" || fail "the node has ended with $?"
edited
expect_code 0 on edited 'wait child a state = running' 'wait count = 1'

# An edit that is applied, but cannot be saved, can be taken back.
mv "$DIR/edited.state" "$DIR/edited.away"
edit -- sleep 1006
on edited reload >/dev/null 2>&1 # fails if the disk has answered by then
eventually runs_with 1006
edit -- sleep 1005
on edited reload >/dev/null 2>&1 # fails if the disk has answered by then
eventually runs_with 1005

# A node whose configuration says `shutdown` ends in order, although its script is cancelled.
echo shutdown >"$DIR/brief.conf"
expect_code 0 "$PROCHUB" node --name brief -c "$DIR/brief.conf" -e 'echo late'
