#!/usr/bin/env bash
# A file that was edited while its node was down: no program of the journal runs that it has changed or dropped.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

conf=$DIR/conf
# line ID VERSION: a service that notes each of its starts.
line() { echo "start $1 alive=0 -- sh -c 'echo $1 $2 >>$DIR/starts; exec sleep 1000'"; }
begin()
{
    : >"$DIR/starts"
    node n --state "$DIR/state" -c "$conf"
}
end()
{
    kill -TERM "$LAST"
    eventually is_gone "$LAST"
}
have_started() { [ "$(wc -l <"$DIR/starts")" -ge "$1" ]; }
started()
{
    expect_code 0 attach "wait running = $#"
    eventually have_started $#
    expect "$(printf '%s\n' "$@")" sort "$DIR/starts"
}
# The later lines wait for a program that the journal starts, and the dropped one for the `join`.
pause="wait child db state = running"
seed="try join ipc://$DIR/nobody"

{ line db 1; line app 1; line old 1; } >"$conf"
begin
started 'app 1' 'db 1' 'old 1'
end
{ line db 1; echo "$pause"; echo "$seed"; line app 2; } >"$conf"
begin
started 'app 2' 'db 1'

# The journal has the new line already, as from another node. Its child is there for what follows.
cp "$DIR/state/configuration" "$DIR/list"
{ line db 1; line app 3; } >"$conf"
expect_code 0 attach reload
end
cp "$DIR/list" "$DIR/state/configuration"
{ line db 1; echo "$pause"; line app 3; echo 'wait child app state = running'; line last 1; } >"$conf"
begin
started 'app 3' 'db 1' 'last 1'

# The hub is told of many edited children in parts. Those in the first and the last one wait alike.
cp "$conf" "$DIR/few"
end
{ cat "$DIR/few"; echo 'start m-[1..1200] module=echo'; line z 1; line b 1; } >"$conf"
begin
expect_code 0 attach 'wait running = 1205'
end
{ cat "$DIR/few"; echo 'start m-[1..1200] module=counter'; line z 2; line b 2; } >"$conf"
begin
expect_code 0 attach 'wait running = 1205' 'wait settled'
eventually have_started 5
expect "$(printf '%s\n' 'app 3' 'b 2' 'db 1' 'last 1' 'z 2')" sort "$DIR/starts"
end
cp "$DIR/few" "$conf"
begin
expect_code 0 attach 'wait count = 3'

# A file with a fault stops nothing, so the child of the journal begins when the file has run.
end
{ line db 1; line app 3; echo 'start last env.X=$UNSET_VARIABLE -- sleep 1000'; } >"$conf"
begin
started 'app 3' 'db 1' 'last 1'

# Without its include the file may mean something else. It changes no child, and starts those that are new.
end
with_include() { printf '%s\n' 'let V 1' "source $DIR/site" "start v alive=0 -- sh -c 'echo v \$0 >>$DIR/starts; exec sleep 1000' \$V" "$@"; }
with_include "$(line app 3)" >"$conf"
echo 'let V 2' >"$DIR/site"
begin
started 'app 3' 'v 2'
end
mv "$DIR/site" "$DIR/site.away"
with_include "$(line app 4)" "$(line new 1)" >"$conf"
begin
started 'app 3' 'new 1' 'v 2'
mv "$DIR/site.away" "$DIR/site"
expect_code 0 attach reload
eventually have_started 4
expect 'app 4' tail -n +4 "$DIR/starts"

# A child that has begun without the include gets its values later.
end
rm "$DIR/state/hub-default.journal"
mv "$DIR/site" "$DIR/site.away"
begin
started 'app 4' 'new 1' 'v 1'
mv "$DIR/site.away" "$DIR/site"
expect_code 0 attach reload
eventually have_started 4
expect 'v 2' tail -n +4 "$DIR/starts"

# An include that an earlier line writes is not missing.
end
rm "$DIR/site"
{
    echo "start writer restart=temporary alive=0 wait=exit if_exists=replace -- sh -c 'echo let V 2 >$DIR/site'"
    with_include "$(line app 5)" "$(line new 1)"
} >"$conf"
begin
eventually grep -qx 'app 5' "$DIR/starts"

# A list that cannot be read is named.
end
rm "$DIR/state/configuration"
mkdir "$DIR/state/configuration"
begin
has 'state/configuration cannot be read' "$DIR/n.log"
rmdir "$DIR/state/configuration"

# Another node names the dropped line, so its child is there for what follows.
end
echo 'start kept-[1..20] module=echo' | tee "$conf" >"$DIR/other"
begin_both()
{
    background o "$PROCHUB" node --name o --listen 'tcp://127.0.0.1:*' --state "$DIR/o" -c "$DIR/other"
    other=$LAST
    eventually on o 'assert nodes = 1'
    node n --listen 'tcp://127.0.0.1:*' --state "$DIR/n" -c "$conf" \
        --join "$(on o nodes | grep -o 'tcp://[0-9.:]*' | head -n 1)"
    expect_code 0 on n 'wait nodes = 2 and running = 20 and settled = true'
}
begin_both
kill -KILL "$other" "$LAST"
eventually is_gone "$other"
eventually is_gone "$LAST"
echo 'wait running = 20' >"$conf"
begin_both
