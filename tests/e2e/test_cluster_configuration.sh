#!/usr/bin/env bash
# Three nodes with one configuration: a rolling edit changes each child once, and an old file changes
# nothing back.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

LINKS=(--listen 'tcp://127.0.0.1:*' --dead-after 10s) # n1 must not give up on a frozen n3 too soon
on() { "$PROCHUB" attach --name "$1" -e "$2"; }
pid_of() { on n1 "pids $1" | cut -f3; }
settled() { on n1 'assert settled = true'; }

printf 'start web -- sleep 1000\nstart old -- sleep 1001\nstart api -- sleep 1002\n' >"$DIR/conf1"
cp "$DIR/conf1" "$DIR/conf2"
cp "$DIR/conf1" "$DIR/conf3"
node n1 "${LINKS[@]}" -c "$DIR/conf1"
seed=$(sed -n 's/.*listen \(tcp[^,]*\),.*/\1/p' "$DIR/n1.log")
node n2 "${LINKS[@]}" --join "$seed" -c "$DIR/conf2"
node n3 "${LINKS[@]}" --join "$seed" -c "$DIR/conf3"
eventually on n1 'assert nodes = 3'
eventually settled
expect 3 on n1 count
web=$(pid_of web) api=$(pid_of api) old=$(pid_of old)

# The first node that is reloaded brings the new line; what it does not name any more the others do.
printf 'start web -- sleep 2000\nstart api -- sleep 1002\n' >"$DIR/conf1"
on n1 reload || fail "reload"
eventually settled
changed=$(pid_of web)
[ "$changed" != "$web" ] || fail "web was not restarted with its new line"
[ "$(pid_of api) $(pid_of old)" = "$api $old" ] || fail "another child was touched"

# A node that still has the old file changes nothing back.
on n2 reload || fail "reload"
eventually settled
[ "$(pid_of web)" = "$changed" ] || fail "an old file has restarted web"
on n2 'events where type = config_differs' >"$DIR/events"
has 'config_differs.web' "$DIR/events"

# With the last node what is gone is stopped, and nothing else.
for n in 2 3; do
    cp "$DIR/conf1" "$DIR/conf$n"
    on "n$n" reload || fail "reload"
done
eventually on n1 'assert count = 2'
[ "$(pid_of web) $(pid_of api)" = "$changed $api" ] || fail "the rest of the rolling edit has restarted something"

# Lines of these nodes from here on: the two above, and the arguments.
write()
{
    local n=$1 id
    shift
    printf 'start web -- sleep 2000\nstart api -- sleep 1002\n' >"$DIR/conf$n"
    for id in "$@"; do
        echo "start $id on=n2 alive=0 -- sleep 1003" >>"$DIR/conf$n"
    done
}
reload_with()
{
    local n
    for n in 1 2 3; do
        write "$n" "$@"
        on "n$n" reload >/dev/null || fail "reload"
    done
}
is_silent() { on "$1" "$2" >"$DIR/said" && [ ! -s "$DIR/said" ]; }
n3=$LAST

# No node remembers a child whose line is gone, and the line is new when it comes back.
reload_with x
on n1 'stop x' >/dev/null || fail "stop"
reload_with x
reload_with
for n in 1 2 3; do
    eventually is_silent "n$n" 'children where state = stopped'
done
reload_with x
eventually on n1 'assert count = 3'

# So is a line that goes from one file to another.
write 1 x z
on n1 reload >/dev/null || fail "reload"
eventually on n1 'assert running = 4'
write 1 x
on n1 reload >/dev/null || fail "reload"
write 2 x z
on n2 reload >"$DIR/said" || fail "reload"
has 'new.*z' "$DIR/said"
eventually on n1 'assert running = 4'
reload_with x

# A node does not name a line any more while it asks the others, who may be asking it. One that does
# not answer leaves the question open, and it is asked again without a reload.
write 1
write 2
write 3
on n2 reload >/dev/null 2>&1 || fail "reload"
on n3 reload >/dev/null 2>&1 || fail "reload"
freeze "$n3"
background asking "$PROCHUB" attach --name n1 -e reload
eventually is_silent n1 'configured x'
on n1 'assert nodes = 3' || fail "n1 has named x until it gave up on n3"
kill -KILL "$n3"
wait "$LAST" || fail "reload"
has 'x is gone .* until node n3 says' "$DIR/asking.log"
eventually on n1 'assert count = 2'
has 'x is gone from all configurations' "$DIR/n1.log"

# A node that starts with a line less asks the others when it has met them.
start_n3() { node n3 "${LINKS[@]}" --join "$seed" -c "$DIR/conf3" --state "$DIR/state"; }
start_n3
reload_with y
y=$(pid_of y)
kill "$LAST"
eventually is_gone "$LAST"
write 3
start_n3
has 'y is gone from the configuration, and stays: node n[12] names it' "$DIR/n3.log"
expect "$y" pid_of y

# Of more lines than one question holds, exactly those stay that another node names.
echo 'start m-[1..2500] module=counter' >>"$DIR/conf1"
echo 'start m-1 module=counter' >>"$DIR/conf2"
printf 'start m-%s module=counter\n' 100 2500 999 >>"$DIR/conf3"
for n in 1 2 3; do
    on "n$n" reload >/dev/null 2>&1 || fail "reload"
done
eventually on n1 'assert running = 2503'
sed -i '$d' "$DIR/conf1"
on n1 reload >/dev/null 2>"$DIR/said" || fail "reload"
expect 'm-1 m-100 m-2500 m-999' sh -c "'$PROCHUB' attach --name n1 -e 'children m-*' | cut -f1 | LC_ALL=C sort | xargs"
has 'm-1 is gone .* node n2 names it' "$DIR/said"
has 'm-999 is gone .* node n3 names it' "$DIR/said"
